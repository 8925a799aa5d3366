/* The output of commands, as text or JSON. Source of the text form: StatPrinter.java, LsCommand.java. */
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/base64.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "client/hosts.h"
#include "client/shell/terminal.h"
#include "client/shell/zkcli.h"
#include "client/shell/zkcli_result.h"
#include "os/screen.h"

void say(struct shell *sh, const char *format, ...)
{
    if (sh->json) return;
    va_list ap;
    va_start(ap, format);
    terminal_vprint(stdout, format, ap);
    va_end(ap);
}

void print_note(struct shell *sh, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    char *text = xvasprintf(format, ap);
    va_end(ap);
    if (sh->json && sh->result) {
        json_t *notes = json_object_get(sh->result, FIELD_KEY(shell_result, notes));
        if (!notes) json_object_set_new(sh->result, FIELD_KEY(shell_result, notes), notes = json_array());
        json_array_append_new(notes, json_text_of(slice_str(text)));
    } else {
        fflush(stdout);
        terminal_line(stderr, "%s", text);
    }
    free(text);
}

static bool error_fields(struct shell *sh, const char *error, const char *text)
{
    if (!sh->json || !sh->result) return false;
    RESULT_SET(sh, error, slice_str(error));
    RESULT_SET(sh, message, slice_of(text, strlen(text) - (*text && text[strlen(text) - 1] == '\n')));
    return true;
}

int print_error(struct shell *sh, int status, const char *error, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    char *text = xvasprintf(format, ap);
    va_end(ap);
    if (!error_fields(sh, error, text)) {
        fflush(stdout);
        terminal_line(stderr, "%s", text);
    }
    free(text);
    return status;
}

void print_usage(struct shell *sh, const char *lines)
{
    if (error_fields(sh, "USAGE", lines)) return;
    fflush(stdout);
    screen_print(stderr, "%s\n", lines);
}

void json_field(struct shell *sh, const char *key, json_t *value)
{
    if (sh->json && sh->result)
        json_object_set_new(sh->result, key, value);
    else
        json_decref(value);
}

void json_text(struct shell *sh, const char *key, struct slice text)
{
    if (sh->json) json_field(sh, key, json_text_of(text));
}

void json_number(struct shell *sh, const char *key, int64_t value)
{
    if (sh->json) json_field(sh, key, json_integer(value));
}

void json_flag(struct shell *sh, const char *key, bool value)
{
    json_field(sh, key, json_boolean(value));
}

json_t *json_text_of(struct slice text)
{
    if (slice_is_null(text)) return json_null();
    json_t *whole = json_stringn((const char *)text.p, (size_t)text.len);
    if (whole) return whole;
    struct bytes fixed = {0};
    utf8_put_valid(&fixed, text.p, (size_t)text.len);
    struct slice s = bytes_slice(&fixed);
    json_t *value = json_stringn((const char *)s.p, (size_t)s.len);
    bytes_free(&fixed);
    return value ? value : json_string("");
}

/* Prints a time in the format of java.util.Date. */
static void print_date(struct shell *sh, const char *label, int64_t ms)
{
    time_t seconds = (time_t)(ms / 1000);
    struct tm tm;
    char text[64] = "?";
    if (localtime_r(&seconds, &tm)) strftime(text, sizeof text, "%a %b %d %H:%M:%S %Z %Y", &tm);
    say(sh, "%s = %s\n", label, text);
}

static json_t *json_hex(int64_t v)
{
    char text[24];
    snprintf(text, sizeof text, "0x%" PRIx64, (uint64_t)v);
    return json_string(text);
}

/* Returns a stat with the field names of ZooKeeper's jute. Zxids and sessions are hexadecimal. */
static json_t *json_stat(const struct zk_stat *s)
{
    json_t *o = json_object();
    json_object_set_new(o, "czxid", json_hex(s->czxid));
    json_object_set_new(o, "mzxid", json_hex(s->mzxid));
    json_object_set_new(o, "pzxid", json_hex(s->pzxid));
    json_object_set_new(o, "ctime", json_integer(s->ctime));
    json_object_set_new(o, "mtime", json_integer(s->mtime));
    json_object_set_new(o, "version", json_integer(s->version));
    json_object_set_new(o, "cversion", json_integer(s->cversion));
    json_object_set_new(o, "aversion", json_integer(s->aversion));
    json_object_set_new(o, "ephemeralOwner", json_hex(s->ephemeral_owner));
    json_object_set_new(o, "dataLength", json_integer(s->data_length));
    json_object_set_new(o, "numChildren", json_integer(s->num_children));
    return o;
}

void print_stat(struct shell *sh, const struct zk_stat *s, bool plain)
{
    if (sh->json) RESULT_SET(sh, stat, json_stat(s));
    if (!plain) return;
    say(sh, "cZxid = 0x%" PRIx64 "\n", (uint64_t)s->czxid);
    print_date(sh, "ctime", s->ctime);
    say(sh, "mZxid = 0x%" PRIx64 "\n", (uint64_t)s->mzxid);
    print_date(sh, "mtime", s->mtime);
    say(sh, "pZxid = 0x%" PRIx64 "\n", (uint64_t)s->pzxid);
    say(sh, "cversion = %" PRId32 "\ndataVersion = %" PRId32 "\naclVersion = %" PRId32 "\n", s->cversion, s->version,
        s->aversion);
    say(sh, "ephemeralOwner = 0x%" PRIx64 "\n", (uint64_t)s->ephemeral_owner);
    say(sh, "dataLength = %" PRId32 "\nnumChildren = %" PRId32 "\n", s->data_length, s->num_children);
}

void print_data(struct shell *sh, struct slice data)
{
    if (!sh->json) {
        if (slice_is_null(data))
            printf("null");
        else
            terminal_write(stdout, data.p, (size_t)data.len);
        printf("\n");
        return;
    }
    json_t *text = slice_is_null(data) ? json_null() : json_stringn((const char *)data.p, (size_t)data.len);
    if (text) {
        RESULT_SET(sh, data, text);
        return;
    }
    struct bytes b = {0};
    base64_put(&b, data);
    RESULT_SET(sh, data_base64, bytes_slice(&b));
    bytes_free(&b);
}

void print_base64(struct shell *sh, struct slice data)
{
    struct bytes b = {0};
    base64_put(&b, data);
    RESULT_SET(sh, data_base64, bytes_slice(&b));
    say(sh, "%.*s\n", SLICE_ARG(bytes_slice(&b)));
    bytes_free(&b);
}

/* Prints a table in the format of Netty's ByteBufUtil. */
void print_hex(struct shell *sh, struct slice data)
{
    enum { ROW = 16 };
    static const char line[] = "+--------+-------------------------------------------------+----------------+";
    if (data.len > 0)
        say(sh,
            "         +-------------------------------------------------+\n"
            "         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n%s\n",
            line);
    for (int32_t at = 0; at < data.len; at += ROW) {
        char hex[3 * ROW + 1] = "", text[ROW + 1] = "";
        for (int32_t i = 0; i < ROW; i++) {
            bool there = at + i < data.len;
            uint8_t c = there ? data.p[at + i] : ' ';
            snprintf(hex + 3 * i, 4, there ? " %02x" : "   ", c);
            text[i] = c < ' ' || c > '~' ? '.' : (char)c;
        }
        say(sh, "|%08" PRIx32 "|%s |%s|\n", (uint32_t)at, hex, text);
    }
    say(sh, "%s\n", data.len > 0 ? line : "");
}

void print_names(struct shell *sh, const char *key, char *const *names, size_t count)
{
    if (sh->json) {
        json_t *list = json_array();
        for (size_t i = 0; i < count; i++) json_array_append_new(list, json_text_of(slice_str(names[i])));
        json_field(sh, key, list);
        return;
    }
    printf("[");
    for (size_t i = 0; i < count; i++) terminal_print(stdout, "%s%s", i ? ", " : "", names[i]);
    printf("]\n");
}

static int name_compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

char **names_of(struct vector names, bool sorted, size_t *count)
{
    *count = names.count > 0 ? (size_t)names.count : 0;
    char **list = xcalloc(*count + 1, sizeof *list);
    if (*count == 0) return list;
    struct cursor c = vector_elements(names);
    for (size_t i = 0; i < *count; i++) {
        struct slice s;
        jute_get_string(&c, &s);
        list[i] = xasprintf("%.*s", SLICE_ARG(s));
    }
    if (sorted) qsort(list, *count, sizeof *list, name_compare);
    return list;
}

void names_free(char **names, size_t count)
{
    for (size_t i = 0; i < count; i++) free(names[i]);
    free(names);
}

bool path_check(struct shell *sh, const char *path, bool sequential)
{
    size_t at;
    const char *wrong = path_problem(path, sequential, &at);
    if (!wrong) return true;
    if (at == 0)
        print_error(sh, STATUS_FAILED, "BADPATH", "%s", wrong);
    else
        print_error(sh, STATUS_FAILED, "BADPATH", "Invalid path string \"%s\" caused by %s @%zu", path, wrong, at);
    return false;
}

bool number_take(struct shell *sh, const char *text, int64_t min, int64_t max, int64_t *out)
{
    char *end;
    errno = 0;
    long long v = strtoll(text, &end, 10);
    bool fine = errno == 0 && end != text && *end == '\0' && v >= min && v <= max;
    if (!fine)
        print_error(sh, STATUS_FAILED, "USAGE", "expected a number from %" PRId64 " to %" PRId64 ": %s", min, max,
                    text);
    *out = v;
    return fine;
}

bool version_take(struct shell *sh, const struct args *a, int32_t *version)
{
    int64_t v = -1;
    bool fine = !a->flag['v'] || number_take(sh, a->value['v'], INT32_MIN, INT32_MAX, &v);
    *version = (int32_t)v;
    return fine;
}

char *json_line(const json_t *v)
{
    return json_dumps(v, JSON_COMPACT | (terminal_is(stdout) ? JSON_ENSURE_ASCII : 0));
}
