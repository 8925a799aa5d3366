/* Parses sets of faults, and prints and parses the names of points. */
#include "launcher/tools/explore/plan/points.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/text/typed.h"
#include "base/xalloc.h"

fault_set faults_with(enum point_trait trait)
{
    fault_set set = 0;
    for (enum point_fault f = POINT_NONE; f < POINT_FAULT_COUNT; f++) set |= (fault_set)fault_has(f, trait) << f;
    return set;
}

/* Returns POINT_FAULT_COUNT if there is no such fault. */
static enum point_fault fault_named(const char *name)
{
    return *name ? point_fault_named(slice_str(name)) : POINT_FAULT_COUNT;
}

static char *unknown_fault(const char *word)
{
#define FAULT_NAME(id, name, ...) name,
    static const char *const names[] = {"all", "default", POINT_FAULTS(FAULT_NAME) NULL};
    const char *near = nearest_word(word, names);
    struct bytes b = {0};
    bytes_printf(&b, "unknown fault '%s'", word);
    if (near) bytes_printf(&b, "; did you mean '%s'?", near);
    for (size_t i = 0; names[i]; i++) bytes_printf(&b, "%s%s", i == 0 ? "; the faults are " : ", ", names[i]);
    return bytes_text(&b);
}

bool faults_parse(const char *text, fault_set *set, char **why)
{
    char *copy = xstrdup(text), *rest = copy;
    *set = 0;
    for (char *word; !*why && (word = strsep(&rest, ","));) {
        while (*word == ' ') word++;
        for (char *p = word; *p; p++)
            if (*p == '-') *p = ' '; /* a shell word without quotes: reply-lost */
        enum point_fault f = fault_named(word);
        if (strcmp(word, "all") == 0)
            *set |= ((1u << POINT_FAULT_COUNT) - 1) | FAULTS_LATE_LOCKS;
        else if (strcmp(word, "default") == 0)
            *set |= faults_with(POINT_IS_DEFAULT);
        else if (f < POINT_FAULT_COUNT)
            *set |= 1u << f | (f == POINT_LATE_WRITE ? FAULTS_LATE_LOCKS : 0);
        else
            *why = unknown_fault(word);
    }
    free(copy);
    return !*why;
}

/* --- names --- */

/* Between the fault "late" and the request for which another one waits. */
#define UNTIL " until "

static void put_nth(struct bytes *b, int64_t nth)
{
    int64_t tens = nth % 100, ones = nth % 10;
    const char *end = tens >= 11 && tens <= 13 ? "th" : ones == 1 ? "st" : ones == 2 ? "nd" : ones == 3 ? "rd" : "th";
    bytes_printf(b, ", %" PRId64 "%s", nth, end);
}

/* Returns the number at the end of "set /visits, 2nd", and removes it from *len; 0 if there is none. A name that itself
 * ends with a number is followed by ", 1st". */
static int64_t take_nth(const char *text, size_t *len)
{
    size_t comma = *len;
    while (comma > 0 && text[comma - 1] != ',') comma--;
    if (comma-- == 0 || text[comma + 1] != ' ') return 0;

    int64_t nth = strtoll(text + comma + 2, NULL, 10);
    struct bytes again = {0};
    put_nth(&again, nth);
    bool is_number = nth > 0 && slice_equal(bytes_slice(&again), slice_of(text + comma, *len - comma));
    bytes_free(&again);
    if (is_number) *len = comma;
    return is_number ? nth : 0;
}

static void put_request(struct bytes *b, const char *name, int64_t nth)
{
    size_t len = strlen(name);
    bytes_printf(b, "%s", name);
    if (nth > 1 || take_nth(name, &len) > 0) put_nth(b, nth);
}

static void put_point(struct bytes *b, const struct point *p, const char *separator)
{
    put_request(b, p->name, p->nth);
    bytes_printf(b, "%s%s", separator, fault_name(p->fault));
    if (!p->until) return;
    bytes_printf(b, UNTIL);
    put_request(b, p->until, p->until_nth);
}

void point_put(struct bytes *b, const struct point *p)
{
    put_point(b, p, ":");
}

void point_put_title(struct bytes *b, const struct point *p)
{
    put_point(b, p, ", ");
}

char *point_text(const struct point *p)
{
    struct bytes b = {0};
    point_put(&b, p);
    return bytes_text(&b);
}

static int64_t parse_nth(const char *text, size_t *len)
{
    int64_t nth = take_nth(text, len);
    return nth > 0 ? nth : 1;
}

/* Parses "set /visits:late until get /visits, 2nd". */
static bool parse_until(const char *text, const char *late, struct point *p)
{
    const char *until = late + strlen(":late" UNTIL);
    size_t len = (size_t)(late - text), until_len = strlen(until);
    int64_t nth = parse_nth(text, &len), until_nth = parse_nth(until, &until_len);
    if (len == 0 || until_len == 0) return false;
    *p = (struct point){.name = xasprintf("%.*s", (int)len, text),
                        .nth = nth,
                        .fault = POINT_LATE,
                        .until = xasprintf("%.*s", (int)until_len, until),
                        .until_nth = until_nth};
    return true;
}

struct point point_copy(const struct point *p)
{
    struct point copy = *p;
    copy.name = xstrdup(p->name);
    if (p->until) copy.until = xstrdup(p->until);
    return copy;
}

void point_free(struct point *p)
{
    free(p->name);
    free(p->until);
    *p = (struct point){0};
}

bool point_parse(const char *text, struct point *p)
{
    const char *late = strstr(text, ":late" UNTIL), *colon = strrchr(text, ':');
    if (!colon || colon == text) return false;

    /* A path can contain ":late until", so a fault at the end decides. */
    enum point_fault f = fault_named(colon + 1);
    if (f == POINT_FAULT_COUNT) return late && parse_until(text, late, p);
    size_t len = (size_t)(colon - text);
    int64_t nth = parse_nth(text, &len);
    *p = (struct point){.name = xasprintf("%.*s", (int)len, text), .nth = nth, .fault = f};
    return true;
}

bool point_is_title(const char *text)
{
    const char *comma = strrchr(text, ',');
    if (strstr(text, ", late" UNTIL)) return true;
    return comma && comma > text && comma[1] == ' ' && fault_named(comma + 2) != POINT_FAULT_COUNT;
}

uint64_t hash_without_numbers(uint64_t seed, struct slice text)
{
    uint64_t hash = hash_u64(seed);
    for (int32_t i = 0; i < text.len; i++)
        if (!isdigit(text.p[i])) hash = hash_u64(hash + text.p[i]);
    return hash;
}
