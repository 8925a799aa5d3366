/* Creates the reports of a scenario in the formats TAP 13 and JUnit XML, and escapes the texts of assertions.
 *
 * Sources: the TAP 14 specification at testanything.org (escapes, YAML blocks); GitLab's documentation of unit test
 * reports (it shows the text of a failure, and only the first of several tests with the same name); Jenkins' JUnit
 * plugin (it shows the message, and the text below it); XML 1.0, 2.2 and YAML 1.2, 5.1 (valid characters). */
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/system/secrets.h"
#include "launcher/testing/scenario/scenario.h"
#include "os/files/text.h"

/* Returns a copy that is valid in both formats, which the caller frees. Escapes control characters, invalid UTF-8, and
 * the two characters that XML does not allow. Newlines and tabs are kept. */
static char *plain(const char *text)
{
    struct bytes shown = {0}, b = {0};
    terminal_put(&shown, text, strlen(text));
    for (const char *p = bytes_text(&shown); *p; p++) {
        bool none = strncmp(p, "\xef\xbf\xbe", 3) == 0 || strncmp(p, "\xef\xbf\xbf", 3) == 0;
        if (none) bytes_printf(&b, (uint8_t)p[2] == 0xbe ? "\\ufffe" : "\\uffff");
        if (none) p += 2;
        if (!none && *p != '\r') bytes_u8(&b, (uint8_t)*p);
    }
    bytes_free(&shown);
    return bytes_text(&b);
}

/* A character and its replacement. */
struct escape {
    char c;
    const char *as;
};

static void put_escaped(struct bytes *b, const char *text, const struct escape *escapes, size_t n)
{
    char *all = plain(text);
    for (const char *p = all; *p; p++) {
        size_t i = 0;
        while (i < n && escapes[i].c != *p) i++;
        if (i < n)
            bytes_printf(b, "%s", escapes[i].as);
        else
            bytes_u8(b, (uint8_t)*p);
    }
    free(all);
}

/* Returns the reason of a failure, which the caller frees. */
static char *reason(const struct scenario_test *t)
{
    if (t->why) return xstrdup(t->why);
    return t->exit ? xasprintf("exit code %d", t->exit) : xasprintf("it is %s", t->is);
}

/* --- TAP --- */

/* Appends the description of a test on one line. '#' is escaped, because it would begin a directive. */
static void put_description(struct bytes *b, const char *text)
{
    static const struct escape escapes[] = {{'\\', "\\\\"}, {'#', "\\#"}, {'\n', "\\\\n"}, {'\t', " "}};
    put_escaped(b, text, escapes, sizeof escapes / sizeof *escapes);
}

static void put_yaml(struct bytes *b, const char *text)
{
    static const struct escape escapes[] = {{'\\', "\\\\"}, {'"', "\\\""}, {'\n', "\\n"}, {'\t', "\\t"}};
    put_escaped(b, text, escapes, sizeof escapes / sizeof *escapes);
}

static void put_comments(struct bytes *b, const char *lines)
{
    char *all = plain(lines);
    for (struct slice rest = slice_str(all), line; text_line(&rest, &line);)
        bytes_printf(b, "# %.*s\n", SLICE_ARG(line));
    free(all);
}

void scenario_tap(struct bytes *b, const struct scenario_test *tests, size_t n)
{
    /* Perl's `prove` before 3.48 rejects version 14, and readers of 14 accept 13. */
    bytes_printf(b, "TAP version 13\n1..%zu\n", n);
    for (size_t i = 0; i < n; i++) {
        const struct scenario_test *t = &tests[i];
        bytes_printf(b, "%sok %zu - ", t->passed ? "" : "not ", i + 1);
        put_description(b, t->name);
        if (t->passed && t->skipped) {
            bytes_printf(b, " # SKIP ");
            put_description(b, t->skipped);
        }
        bytes_printf(b, "\n");

        if (!t->passed) {
            char *why = reason(t);
            bytes_printf(b, "  ---\n  message: \"");
            put_yaml(b, why);
            bytes_printf(b, "\"\n  severity: fail\n  ...\n");
            free(why);
        }
        if (t->notes) put_comments(b, t->notes);
    }
}

/* --- JUnit --- */

static void put_xml(struct bytes *b, const char *text)
{
    static const struct escape escapes[] = {{'&', "&amp;"},  {'<', "&lt;"},   {'>', "&gt;"},
                                            {'"', "&quot;"}, {'\n', "&#10;"}, {'\t', "&#9;"}};
    char *masked = secrets_masked(text);
    put_escaped(b, masked, escapes, sizeof escapes / sizeof *escapes);
    free(masked);
}

struct named {
    const char *name;
    size_t at;
};

static int by_name(const void *pa, const void *pb)
{
    const struct named *a = pa, *b = pb;
    int order = strcmp(a->name, b->name);
    return order ? order : (a->at > b->at) - (a->at < b->at);
}

/* Numbers the tests with the same name, from 1. The caller frees the array. */
static size_t *count_names(const struct scenario_test *tests, size_t n)
{
    struct named *all = xcalloc(n + 1, sizeof *all);
    size_t *nth = xcalloc(n + 1, sizeof *nth);
    for (size_t i = 0; i < n; i++) all[i] = (struct named){tests[i].name, i};
    qsort(all, n, sizeof *all, by_name);
    for (size_t i = 0; i < n; i++) {
        bool again = i > 0 && strcmp(all[i].name, all[i - 1].name) == 0;
        nth[all[i].at] = again ? nth[all[i - 1].at] + 1 : 1;
    }
    free(all);
    return nth;
}

static void put_failure(struct bytes *b, const struct scenario_test *t)
{
    char *why = reason(t);
    bytes_printf(b, "      <failure type=\"assertion\" message=\"");
    put_xml(b, why);
    bytes_printf(b, "\">");
    put_xml(b, t->name);
    bytes_printf(b, "&#10;");
    put_xml(b, why);
    if (t->details) {
        bytes_printf(b, "&#10;");
        put_xml(b, t->details);
    }
    bytes_printf(b, "</failure>\n");
    free(why);
}

static void put_case(struct bytes *b, const char *suite, const struct scenario_test *t, size_t nth)
{
    bytes_printf(b, "    <testcase classname=\"");
    put_xml(b, suite);
    bytes_printf(b, "\" name=\"");
    put_xml(b, t->name);
    if (nth > 1) bytes_printf(b, " (%zu)", nth);
    bytes_printf(b, "\" time=\"%.3f\"", (double)t->took_us / 1e6);
    if (t->passed && !t->skipped && !t->notes) {
        bytes_printf(b, "/>\n");
        return;
    }

    bytes_printf(b, ">\n");
    if (t->skipped) {
        bytes_printf(b, "      <skipped message=\"");
        put_xml(b, t->skipped);
        bytes_printf(b, "\"/>\n");
    } else if (!t->passed) {
        put_failure(b, t);
    }
    if (t->notes) {
        bytes_printf(b, "      <system-out>");
        put_xml(b, t->notes);
        bytes_printf(b, "</system-out>\n");
    }
    bytes_printf(b, "    </testcase>\n");
}

void scenario_junit(struct bytes *b, const char *name, const char *engine, int64_t took_us,
                    const struct scenario_test *tests, size_t n)
{
    size_t failed = 0, skipped = 0, *nth = count_names(tests, n);
    for (size_t i = 0; i < n; i++) failed += !tests[i].passed;
    for (size_t i = 0; i < n; i++) skipped += tests[i].skipped != NULL;
    bytes_printf(b, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n  <testsuite name=\"");
    put_xml(b, name);
    bytes_printf(b, "\" tests=\"%zu\" failures=\"%zu\" errors=\"0\" skipped=\"%zu\" time=\"%.3f\">\n", n, failed,
                 skipped, (double)took_us / 1e6);
    if (engine) {
        bytes_printf(b, "    <properties>\n      <property name=\"engine\" value=\"");
        put_xml(b, engine);
        bytes_printf(b, "\"/>\n    </properties>\n");
    }
    for (size_t i = 0; i < n; i++) put_case(b, name, &tests[i], nth[i]);
    bytes_printf(b, "  </testsuite>\n</testsuites>\n");
    free(nth);
}
