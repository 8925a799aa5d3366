/* Sets, shows and frees the values of options by their rows in the table. */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/secret.h"
#include "base/xalloc.h"
#include "conf/table.h"

int conf_option_check(const struct conf_option *o, const char *value, char **why)
{
    struct conf c = {0};
    if (o->type == CONF_REFUSED && strcasecmp(value, o->fallback) != 0)
        return fail_with(why, "not supported: %s", o->help);
    int rc = conf_option_set(&c, o, value, why, NULL);
    conf_options_free(&c);
    return rc;
}

/* Parses a number like Java's Integer.decode(): 0x and # begin a hexadecimal number, 0 an octal one. */
static bool decode(const char *value, long long *v)
{
    bool negative = *value == '-';
    const char *digits = value + (negative || *value == '+');
    bool hex = digits[0] == '#' || strncasecmp(digits, "0x", 2) == 0, octal = digits[0] == '0' && digits[1] != '\0';
    char *end;
    if (hex) digits += *digits == '#' ? 1 : 2;
    if (!isxdigit((unsigned char)*digits)) return false;
    errno = 0;
    *v = strtoll(digits, &end, hex ? 16 : octal ? 8 : 10);
    if (negative) *v = -*v;
    return *end == '\0' && errno == 0 && *v >= INT32_MIN && *v <= INT32_MAX;
}

static void doubt_value(char **doubt, const char *value, const char *is, const char *instead)
{
    if (doubt) *doubt = xasprintf("'%s' is %s; %s applies", value, is, instead);
}

/* Sets a number that is a Java property in Apache. */
static int set_property(struct conf *c, const struct conf_option *o, const char *value, char **why, char **doubt)
{
    int32_t *field = (int32_t *)(void *)((char *)c + o->offset);
    char nearest[16];
    long long v;
    if (!decode(value, &v)) {
        doubt_value(doubt, value, "not a number", o->fallback);
        return 0;
    }
    bool inside = v >= o->min && v <= o->max;
    if (!inside && (o->flags & CONF_BOUNDED) != 0)
        return fail_with(why, "invalid value '%s'; use a number from %d to %d (%s)", value, o->min, o->max, o->help);
    *field = (int32_t)(v < o->min ? o->min : v > o->max ? o->max : v);
    if (inside) return 0;

    snprintf(nearest, sizeof nearest, "%" PRId32, *field);
    doubt_value(doubt, value, v < o->min ? "too small" : "too large", nearest);
    return 0;
}

static int set_int(struct conf *c, const struct conf_option *o, const char *value, char **why, char **doubt)
{
    if ((o->flags & (CONF_PROPERTY | CONF_LENIENT)) != 0) return set_property(c, o, value, why, doubt);
    char *end;
    errno = 0;
    long long v = strtoll(value, &end, 10);
    if (end == value || *end != '\0' || errno != 0 || v < o->min || v > o->max) {
        if (o->min == o->max) return fail_with(why, "invalid value '%s'; use %d", value, o->min);
        return fail_with(why, "invalid value '%s'; use a number from %d to %d (%s)", value, o->min, o->max, o->help);
    }
    *(int32_t *)(void *)((char *)c + o->offset) = (int32_t)v;
    return 0;
}

static int set_counter(struct conf *c, const struct conf_option *o, const char *value, char **why)
{
    char *end;
    long long v = strtoll(value, &end, 10);
    if (end == value || *end != '\0' || v < 0 || v > UINT32_MAX)
        return fail_with(why, "invalid value '%s'; use a decimal number from 0 to %" PRIu32 " (%s)", value, UINT32_MAX,
                         o->help);
    *(uint32_t *)(void *)((char *)c + o->offset) = (uint32_t)v;
    return 0;
}

static int set_real(struct conf *c, const struct conf_option *o, const char *value, char **why, char **doubt)
{
    char *end, nearest[16];
    double v = strtod(value, &end), fitting = v < o->min ? o->min : v > o->max ? o->max : v;
    if (end == value || *end != '\0' || v != v)
        return fail_with(why, "invalid value '%s'; use a number from %d to %d, for example %s", value, o->min, o->max,
                         o->fallback);
    *(double *)(void *)((char *)c + o->offset) = fitting;
    if (fitting == v) return 0;

    snprintf(nearest, sizeof nearest, "%g", fitting);
    doubt_value(doubt, value, v < o->min ? "too small" : "too large", nearest);
    return 0;
}

/* A negative duration means 0. */
static int set_span(struct conf *c, const struct conf_option *o, const char *value, char **why)
{
    static const struct {
        const char *unit;
        int64_t ms;
    } units[] = {{"", 3600000}, {"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}, {"d", 86400000}};
    char *end;
    errno = 0;
    long long n = strtoll(value, &end, 10);
    for (size_t i = 0; i < sizeof units / sizeof *units && end != value && errno == 0; i++) {
        if (strcmp(end, units[i].unit) != 0 || n > INT64_MAX / 1000 / units[i].ms) continue;
        *(int64_t *)(void *)((char *)c + o->offset) = n > 0 ? n * units[i].ms : 0;
        return 0;
    }
    return fail_with(why, "invalid time '%s'; set the %s", value, o->help);
}

static int set_bool(struct conf *c, const struct conf_option *o, const char *value, char **why, char **doubt)
{
    bool words = o->type == CONF_YES || o->type == CONF_NO;
    bool on = words ? strcmp(value, "yes") == 0 : strcasecmp(value, "true") == 0,
         off = words ? strcmp(value, "no") == 0 : strcasecmp(value, "false") == 0,
         by_default = o->type == CONF_NO || o->type == CONF_FALSE;
    if (!on && !off && !words && (o->flags & CONF_PROPERTY) == 0)
        return fail_with(why, "invalid value '%s'; use true or false", value);
    *(bool *)((char *)c + o->offset) = by_default ? !off : on;
    if (on || off || !doubt) return 0;
    const char *yes = words ? "yes" : "true", *no = words ? "no" : "false";
    *doubt = xasprintf("only the value '%s' %s this setting; any other value is treated as '%s'", by_default ? no : yes,
                       by_default ? "disables" : "enables", by_default ? yes : no);
    return 0;
}

/* The choices are at the beginning of the help text: "a|b; ...". */
static bool is_choice(const char *help, const char *value)
{
    size_t n = strlen(value);
    for (const char *p = help;; p++) {
        size_t len = strcspn(p, "|;");
        if (len == n && strncasecmp(p, value, n) == 0) return true;
        p += len;
        if (*p != '|') return false;
    }
}

int conf_option_set(struct conf *c, const struct conf_option *o, const char *value, char **why, char **doubt)
{
    char **field = (char **)(void *)((char *)c + o->offset);
    switch (o->type) {
    case CONF_UNUSED:
    case CONF_REFUSED:
    case CONF_APACHE: return 0;
    case CONF_LIST: conf_list_add((struct conf_list *)(void *)((char *)c + o->offset), value); return 0;
    case CONF_INT: return set_int(c, o, value, why, doubt);
    case CONF_COUNTER: return set_counter(c, o, value, why);
    case CONF_REAL: return set_real(c, o, value, why, doubt);
    case CONF_SPAN: return set_span(c, o, value, why);
    case CONF_BOOL:
    case CONF_FALSE:
    case CONF_NO:
    case CONF_YES: return set_bool(c, o, value, why, doubt);
    case CONF_ADDRESS:
        free(*field);
        *field = conf_address(value);
        return 0;
    case CONF_CHOICE:
        if (*value == '\0' && (o->flags & CONF_PROPERTY) != 0) value = o->fallback;
        if (!is_choice(o->help, value))
            return fail_with(why, "invalid value '%s'; use %.*s", value, (int)strcspn(o->help, ";"), o->help);
        break;
    case CONF_STRING: break;
    }
    free(*field);
    *field = xstrdup(value);
    return 0;
}

char *conf_address(const char *value)
{
    size_t len = strlen(value);
    bool bracketed = len > 2 && value[0] == '[' && value[len - 1] == ']';
    return bracketed ? xasprintf("%.*s", (int)len - 2, value + 1) : xstrdup(value);
}

void conf_options_free(struct conf *c)
{
    size_t n;
    const struct conf_option *options = conf_options(&n);
    for (size_t i = 0; i < n; i++) {
        void *field = (char *)c + options[i].offset;
        if (options[i].type == CONF_LIST) conf_list_free(field);
        if (options[i].type < CONF_STRING || options[i].type > CONF_CHOICE) continue;
        char *text = *(char **)field;
        if ((options[i].flags & CONF_SECRET) != 0 && text) secret_clear(text, strlen(text));
        free(text);
    }
}

static void put_list(struct bytes *b, const struct conf_list *list)
{
    for (size_t i = 0; i < list->n; i++) bytes_printf(b, "%s%s", i > 0 ? "," : "", list->items[i]);
}

bool conf_value(const struct conf *c, const char *key, struct bytes *value)
{
    const struct conf_option *o = conf_option_find(key);
    if (!o) return false;
    const void *field = (const char *)c + o->offset;
    switch (o->type) {
    case CONF_INT:
        if (*o->fallback || *(const int32_t *)field != 0) bytes_printf(value, "%" PRId32, *(const int32_t *)field);
        return true;
    case CONF_COUNTER: bytes_printf(value, "%" PRIu32, *(const uint32_t *)field); return true;
    case CONF_REAL: bytes_printf(value, "%g", *(const double *)field); return true;
    case CONF_SPAN: bytes_printf(value, "%" PRId64 "ms", *(const int64_t *)field); return true;
    case CONF_BOOL:
    case CONF_FALSE: bytes_printf(value, "%s", *(const bool *)field ? "true" : "false"); return true;
    case CONF_NO:
    case CONF_YES: bytes_printf(value, "%s", *(const bool *)field ? "yes" : "no"); return true;
    case CONF_STRING:
    case CONF_ADDRESS:
    case CONF_CHOICE: {
        const char *text = *(char *const *)field;
        bytes_printf(value, "%s", o->flags & CONF_SECRET && *text ? "***" : text);
        return true;
    }
    case CONF_LIST: put_list(value, field); return true;
    case CONF_UNUSED:
    case CONF_REFUSED:
    case CONF_APACHE: break;
    }
    return false;
}

void conf_list_add(struct conf_list *list, const char *value)
{
    if (*value == '\0') return;
    list->items = xrealloc(list->items, (list->n + 2) * sizeof *list->items);
    list->items[list->n++] = xstrdup(value);
    list->items[list->n] = NULL;
}

void conf_list_free(struct conf_list *list)
{
    for (size_t i = 0; i < list->n; i++) free(list->items[i]);
    free(list->items);
}
