/* Prints the help of options, and parses their values. */
#include "launcher/terminal/options.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/share.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/option_fields.h"
#include "launcher/terminal/typed_path.h"

/* ROW_FIRST: getopt_long() returns the sum of this and the index of the row. LEFT_MOST: longer names do not move the
 * texts of the others to the right. */
enum { ROW_FIRST = 2000, LEFT_MOST = 20 };

static bool is_stored(const struct option_row *r)
{
    return r->type != PARAM_OTHER || r->take;
}

/* Returns the long name, or "". */
static const char *long_of(const struct option_row *r)
{
    if (!r->name[0] || !r->name[1]) return "";
    return r->name[1] == ',' ? r->name + 2 : r->name;
}

static char letter_of(const struct option_row *r)
{
    if (r->letter) return r->letter;
    return r->name[0] && (!r->name[1] || r->name[1] == ',') ? r->name[0] : strcmp(r->name, "timeout") == 0 ? 't' : '\0';
}

/* --- help --- */

/* Prints the name as users type it: "-f, --follow", "--at ZXID". Returns its length. */
static int put_name(char *to, size_t size, const struct option_row *r)
{
    const char *value = r->value ? r->value : "", *name = long_of(r);
    char letter[] = {'-', r->name[0], '\0'};
    bool is_short = name != r->name;
    return snprintf(to, size, "%s%s%s%s%s%s", is_short ? letter : "", is_short && *name ? ", " : "", *name ? "--" : "",
                    name, *value && *value != '[' ? " " : "", value);
}

void options_put_help(struct bytes *b, const struct option_row *rows)
{
    char name[64];
    int width = 0;
    for (const struct option_row *r = rows; r->name; r++) {
        int own = r->help ? put_name(name, sizeof name, r) : 0;
        if (own > width && own <= LEFT_MOST) width = own;
    }
    if (*rows->name) bytes_printf(b, "Options\n");
    for (const struct option_row *r = rows; r->name; r++) {
        if (!r->help) continue;
        put_name(name, sizeof name, r);
        const char *preset = r->choices ? strchr(r->choices, ':') : NULL;
        if (preset && preset[1])
            bytes_printf(b, "  %-*s   %s (default: %s)\n", width, name, r->help, preset + 1);
        else if (r->type == PARAM_TIME && !r->bare_is_seconds)
            bytes_printf(b, "  %-*s   %s. A number without a unit means milliseconds\n", width, name, r->help);
        else if (*r->name)
            bytes_printf(b, "  %-*s   %s\n", width, name, r->help);
        else
            bytes_printf(b, "%s%s\n", r == rows ? "" : "\n", r->help);
    }
}

/* --- description for programs --- */

static json_t *choices_json(const char *choices)
{
    json_t *words = json_array();
    for (const char *word = choices; *word && *word != ':';) {
        size_t n = strcspn(word, " :");
        json_array_append_new(words, json_stringn(word, n));
        word += n + (word[n] == ' ');
    }
    return words;
}

static json_t *row_json(const struct option_row *r)
{
#define PARAM_NAME(NAME, TEXT) TEXT,
    static const char *const types[] = {PARAM_TYPES(PARAM_NAME)};
    json_t *row = OBJECT(option_object, (name, *long_of(r) ? long_of(r) : r->name), (type, types[r->type]),
                         (needed, r->needed), (repeats, r->repeats), (help, NULL_UNLESS(r->help, r->help)));
    if (r->type == PARAM_TIME) FIELD_SET(row, option_object, unit, r->bare_is_seconds ? "s" : "ms");
    if (r->type == PARAM_CHOICE) FIELD_SET(row, option_object, words, choices_json(r->choices));
    if (r->value && *r->value == '[') FIELD_SET(row, option_object, value_is_optional, true);
    return row;
}

json_t *options_json(const struct option_row *rows)
{
    json_t *all = json_array();
    for (const struct option_row *r = rows; r && r->name; r++)
        if (is_stored(r)) json_array_append_new(all, row_json(r));
    return all;
}

/* --- parsing --- */

void options_tables(const struct option_row *rows, struct option *longs, char *letters)
{
    size_t n = 0, l = 0;
    for (const struct option_row *r = rows; r->name; r++) {
        if (!is_stored(r)) continue;
        assert(n + 1 < OPTION_ROWS_MOST && l + 3 < OPTION_LETTERS_MOST);
        int takes = !r->value ? no_argument : *r->value == '[' ? optional_argument : required_argument;
        if (*long_of(r)) longs[n++] = (struct option){long_of(r), takes, NULL, ROW_FIRST + (int)(r - rows)};
        if (!letter_of(r)) continue;
        letters[l++] = letter_of(r);
        if (r->value) letters[l++] = ':';
    }
    longs[n] = (struct option){0};
    letters[l] = '\0';
}

/* Returns the message for a word that begins with "--" and is no option. The caller frees it. */
static char *unknown_long(const char *word, const struct option *longs)
{
    char *typed = xasprintf("%.*s", (int)strcspn(word + 2, "="), word + 2);
    const char *names[OPTION_ROWS_MOST * 2] = {0}, *near = NULL;
    for (size_t i = 0; longs[i].name; i++) {
        assert(i + 1 < sizeof names / sizeof *names);
        names[i] = longs[i].name;
        if (strcmp(names[i], typed) == 0) near = names[i];
        if (!near && strncmp(names[i], typed, strlen(typed)) == 0) near = names[i];
    }
    if (!near) near = nearest_word(typed, names);
    char *message = !near                      ? xasprintf("unknown option %s", word)
                    : strcmp(near, typed) == 0 ? xasprintf("option --%s takes no value", typed)
                                               : xasprintf("unknown option --%s; did you mean --%s?", typed, near);
    free(typed);
    return message;
}

int options_next(int argc, char **argv, const char *letters, const struct option *longs, char **wrong)
{
    int index = -1;
    opterr = 0;
    int option = getopt_long(argc, argv, letters, longs, &index);
    if (option == ':') {
        *wrong = xasprintf("option %s needs a value", argv[optind - 1]);
    } else if (option == '?' && optopt > 0 && optopt <= UCHAR_MAX) {
        *wrong = xasprintf("unknown option -%c", optopt);
    } else if (option == '?') {
        *wrong = unknown_long(argv[optind - 1], longs);
    } else if (index >= 0) {
        const char *word = argv[optind - (optarg == argv[optind - 1] ? 2 : 1)];
        if (strcspn(word + 2, "=") == strlen(longs[index].name)) return option;
        *wrong = unknown_long(word, longs);
        return '?';
    }
    return option;
}

/* Appends a time as users type it: "24h", "1s". */
static void put_typed(struct bytes *b, int64_t us)
{
    static const struct {
        const char *unit;
        int64_t us;
    } units[] = {
        {"h", INT64_C(3600) * US_PER_S}, {"m", INT64_C(60) * US_PER_S}, {"s", US_PER_S}, {"ms", US_PER_MS}, {"us", 1}};
    size_t i = 0;
    while (us % units[i].us != 0) i++;
    bytes_printf(b, "%" PRId64 "%s", us / units[i].us, units[i].unit);
}

/* Parses a number of bytes: "500", "50KB", "50KB/s", "1.5MB", "64k". K is 1000. */
static bool parse_bytes(const char *text, int64_t *bytes)
{
    static const struct {
        const char *unit;
        double bytes;
    } units[] = {{"", 1}, {"B", 1}, {"K", 1e3}, {"KB", 1e3}, {"M", 1e6}, {"MB", 1e6}, {"GB", 1e9}};
    char *end, unit[8] = "";
    if (!isdigit((unsigned char)*text) || strlen(text) > 16 || strpbrk(text, "xXeEpP")) return false;
    double number = strtod(text, &end);
    size_t len = strcspn(end, "/");
    if (len >= sizeof unit || (end[len] && strcmp(end + len, "/s") != 0)) return false;
    memcpy(unit, end, len);
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strcasecmp(unit, units[i].unit) != 0) continue;
        *bytes = (int64_t)(number * units[i].bytes);
        return true;
    }
    return false;
}

/* Returns true if the value is one of the words before the colon. */
static bool is_choice(const struct option_row *p, const char *value)
{
    size_t len = strlen(value);
    for (const char *word = p->choices; *word && *word != ':';) {
        size_t n = strcspn(word, " :");
        if (n == len && strncmp(word, value, n) == 0) return true;
        word += n + (word[n] == ' ');
    }
    return false;
}

static char *wrong_choice(const struct option_row *p, const char *value)
{
    struct bytes b = {0};
    bytes_printf(&b, "--%s takes ", p->name);
    for (const char *word = p->choices; *word && *word != ':';) {
        size_t n = strcspn(word, " :");
        bool last = word[n] != ' ';
        bytes_printf(&b, "%s%.*s", word == p->choices ? "" : last ? " or " : ", ", (int)n, word);
        word += n + !last;
    }
    bytes_printf(&b, ", not '%s'", value);
    return bytes_text(&b);
}

/* Parses "30%" or "30". */
static bool parse_share(const char *text, int64_t *percent)
{
    char *end;
    long n = strtol(text, &end, 10);
    *percent = n;
    return isdigit((unsigned char)*text) && (!*end || strcmp(end, "%") == 0) && n >= 1 && n <= SHARE_ALL;
}

/* Returns the message for a value that is no number of the row's type, or out of this range. */
static char *wrong_number(const struct option_row *r, int64_t least, int64_t most, const char *value)
{
    struct bytes b = {0};
    bytes_printf(&b, "%s%s takes ", *long_of(r) ? "--" : "-", *long_of(r) ? long_of(r) : r->name);
    if (r->type == PARAM_NUMBER) {
        bytes_printf(&b, "a number from %" PRId64 " to %" PRId64, least, most);
    } else if (r->type == PARAM_SHARE) {
        bytes_printf(&b, "a percentage from 1%% to 100%%");
    } else if (r->type == PARAM_BYTES) {
        bytes_printf(&b, "a number of bytes such as 500, 50KB or 1MB, up to 1GB");
    } else {
        bytes_printf(&b, "a time such as %s, ", r->bare_is_seconds ? "90s or 2m" : "50ms or 1.5s");
        bytes_printf(&b, least ? "from " : "up");
        if (least) put_typed(&b, least);
        bytes_printf(&b, " to ");
        put_typed(&b, most);
    }
    bytes_printf(&b, ", not '%s'", value);
    return bytes_text(&b);
}

char *option_parse_time(const struct option_row *r, const char *value, int64_t *us)
{
    int64_t least = r->least || r->most ? r->least : US_PER_MS;
    int64_t most = r->most ? r->most : INT64_C(86400) * US_PER_S;
    bool is_time = parse_duration(value, r->bare_is_seconds ? US_PER_S : US_PER_MS, us);
    return is_time && *us >= least && *us <= most ? NULL : wrong_number(r, least, most, value);
}

static char *store_time(const struct option_row *r, const char *value, json_t *request)
{
    int64_t us;
    char *why = option_parse_time(r, value, &us);
    if (why) return why;

    if (r->time_us) *r->time_us = us;
    if (r->number) *r->number = (long)(us / US_PER_MS);
    if (r->key) json_object_set_new(request, r->key, json_integer(r->key_is_ms ? us / US_PER_MS : us));
    return NULL;
}

static bool parse_amount(const struct option_row *r, const char *value, int64_t *n)
{
    if (r->type == PARAM_BYTES) return parse_bytes(value, n);
    if (r->type == PARAM_SHARE) return parse_share(value, n);

    long whole = 0;
    bool ok = parse_number(value, (long)r->least, (long)r->most, &whole);
    *n = whole;
    return ok;
}

static char *store_number(const struct option_row *r, const char *value, json_t *request)
{
    int64_t n = 0;
    if (!parse_amount(r, value, &n) || n < r->least || n > r->most) return wrong_number(r, r->least, r->most, value);

    if (r->number) *r->number = (long)n;
    if (r->key) json_object_set_new(request, r->key, json_integer((json_int_t)n));
    return NULL;
}

/* Returns NULL for a valid path. --path is a filter in each command, and other options name one znode. */
static char *wrong_path(const struct option_row *r, const char *value)
{
    char *problem = typed_path_check(value, strcmp(r->name, "path") == 0 ? PATH_AS_PREFIX : PATH_OF_ZNODE);
    char *why = problem ? xasprintf("--%s: %s", r->name, problem) : NULL;
    free(problem);
    return why;
}

static char *store_text(const struct option_row *r, const char *value, json_t *request)
{
    if (r->type == PARAM_CHOICE && !is_choice(r, value)) return wrong_choice(r, value);
    char *why = r->type == PARAM_PATH ? wrong_path(r, value) : NULL;
    if (why) return why;

    if (r->text) *r->text = value;
    if (!r->key) return NULL;

    if (r->repeats) {
        if (!json_object_get(request, r->key)) json_object_set_new(request, r->key, json_array());
        json_array_append_new(json_object_get(request, r->key), word_json(value));
    } else {
        json_object_set_new(request, r->key, word_json(value));
    }
    return NULL;
}

char *take_session_id(json_t *request, const char *key, const char *word)
{
    char hex[24];
    int64_t id;
    if (!parse_session(word, &id))
        return xasprintf("a session id is a number such as 0x100a5c2f3e80000, not '%s'", word);
    snprintf(hex, sizeof hex, "0x%" PRIx64, (uint64_t)id);
    json_object_set_new(request, key, json_string(hex));
    return NULL;
}

bool option_takes_milliseconds(const struct option_row *row)
{
    return row->type == PARAM_TIME && !row->bare_is_seconds;
}

const struct option_row *options_row(const struct option_row *rows, int option)
{
    const struct option_row *r = option >= ROW_FIRST ? &rows[option - ROW_FIRST] : rows;
    while (option < ROW_FIRST && (!is_stored(r) || letter_of(r) != option)) r++;
    return r;
}

char *options_take(const struct option_row *rows, int option, const char *value, json_t *request)
{
    const struct option_row *r = options_row(rows, option);
    if (r->take) return r->take(r, value);

    static const char prefix[] = "service:";
    if (r->takes_service && strncmp(value, prefix, strlen(prefix)) == 0) {
        json_object_set_new(request, "service", word_json(value + strlen(prefix)));
        return NULL;
    }

    switch (r->type) {
    case PARAM_FLAG:
        if (r->flag) *r->flag = true;
        if (r->key) json_object_set_new(request, r->key, json_true());
        return NULL;
    case PARAM_SESSION: return take_session_id(request, r->key, value);
    case PARAM_TIME: return store_time(r, value, request);
    case PARAM_NUMBER:
    case PARAM_BYTES:
    case PARAM_SHARE: return store_number(r, value, request);
    default: return store_text(r, value, request);
    }
}
