/* Contains the rows of the conditions and filters, and converts them to help and JSON. */
#include "launcher/testing/scenario/condition_rows.h"

#include <string.h>

#include "base/xalloc.h"
#include "control/request_trace.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/option_fields.h"
#include "launcher/terminal/typed_path.h"
#include "wire/proto.h"

const struct condition_row condition_rows[CONDITIONS] = {
#define CONDITION(ID, CHECK, ...)                {__VA_ARGS__},
#define LASTING_CONDITION(ID, CHECK, JUDGE, ...) {__VA_ARGS__, .can_be_always = true},
#include "launcher/testing/scenario/condition_list.h"
};

bool condition_is_about_servers(const char *name)
{
    for (const struct condition_row *row = condition_rows; row < condition_rows + CONDITIONS; row++)
        if (strcmp(row->name, name) == 0) return row->is_about_servers;
    return false;
}

static const struct filter_row {
    enum filter_id id;
    enum usage_kind only;    /* the conditions for which the row describes its filter; USAGE_END: all */
    const char *name, *type; /* in `help --json` */
    const char *usage, *help;
} filter_rows[] = {
    {FILTER_PATH, USAGE_END, "path", "znode", "/PATH", "only this znode and its descendants"},
    {FILTER_SESSION, USAGE_END, "session", "session", "session:ID", "only this session"},
    {FILTER_OWNER, USAGE_END, "owner", "znode", "owner:PATH", "only the owner of this ephemeral znode or lock"},
    {FILTER_CLIENT, USAGE_END, "client", "process", "client:PID",
     "only the sessions of the process with this pid or name, or else of its descendants"},
    {FILTER_SERVICE, USAGE_END, "service", "text", "service:NAME", "only the sessions of this service of `spawn`"},
    {FILTER_TYPE, USAGE_WATCH, "type", "word", "type:TYPE,...", "only watches of these types"},
    {FILTER_TYPE, USAGE_REQUESTS, "type", "word", "type:TYPE,...", "only requests of these types"},
    {FILTER_LOCK, USAGE_END, "lock", "znode", "lock:PATH", "the lock that a writer must own"},
    {FILTER_SINCE, USAGE_END, "since", "text", "since:NAME", "only the time after `sessions --mark NAME`"},
    {0}};

/* --- relations --- */

const char *relation_text(enum relation r)
{
    static const char *const texts[] = {[RELATION_EQUAL] = "=", [RELATION_OTHER] = "!=", [RELATION_LESS] = "<",
                                        [RELATION_MOST] = "<=", [RELATION_MORE] = ">",   [RELATION_LEAST] = ">="};
    return texts[r];
}

bool relation_parse(const char *text, enum relation *r)
{
    if (strcmp(text, "==") == 0) text = "=";
    for (enum relation i = RELATION_EQUAL; i <= RELATION_LEAST; i++) {
        if (strcmp(text, relation_text(i)) != 0) continue;
        *r = i;
        return true;
    }
    return false;
}

bool relation_holds(enum relation r, int64_t is, int64_t wanted)
{
    switch (r) {
    case RELATION_EQUAL: return is == wanted;
    case RELATION_OTHER: return is != wanted;
    case RELATION_LESS: return is < wanted;
    case RELATION_MOST: return is <= wanted;
    case RELATION_MORE: return is > wanted;
    case RELATION_LEAST: return is >= wanted;
    }
    return false;
}

bool relation_applies(enum relation r, enum value_type type)
{
    bool is_ordered = type == VALUE_NUMBER || type == VALUE_DURATION;
    return is_ordered || r == RELATION_EQUAL || r == RELATION_OTHER;
}

/* --- filters --- */

enum filter_id filter_of_word(unsigned accepted, const char *word, const char **value)
{
    *value = word;
    if (*word == '/') return accepted & FILTER_BIT(FILTER_PATH) ? FILTER_PATH : FILTERS;

    for (const struct filter_row *f = filter_rows; f->name; f++) {
        size_t len = strlen(f->name);
        bool has_name = f->id != FILTER_PATH && strncmp(word, f->name, len) == 0 && word[len] == ':';
        if (!has_name || !(accepted & FILTER_BIT(f->id))) continue;
        *value = word + len + 1;
        return f->id;
    }
    return FILTERS;
}

/* Appends the accepted filters: "/PATH, session:ID". */
static void filters_put(struct bytes *b, unsigned accepted)
{
    for (const struct filter_row *f = filter_rows; f->name; f++) {
        if (!(accepted & FILTER_BIT(f->id))) continue;
        accepted &= ~FILTER_BIT(f->id);
        bytes_printf(b, "%s%s", f->usage, accepted ? ", " : "");
    }
}

char *filter_rejection(const char *what, unsigned accepted, const char *word)
{
    struct bytes b = {0};
    const char *value;
    enum filter_id id = filter_of_word(ALL_FILTERS, word, &value);
    bytes_printf(&b, "%s filter '%s'; %s accepts %s", id == FILTERS ? "unknown" : "unexpected", word, what,
                 accepted ? "" : "no filters");
    filters_put(&b, accepted);

    for (const struct condition_row *r = condition_rows; r < condition_rows + CONDITIONS; r++)
        if (id == FILTER_SINCE && r->can_be_always && strcmp(r->name, what) == 0)
            bytes_printf(&b, ". To check the time since the mark, write `" ALWAYS " %s`", what);
    return bytes_text(&b);
}

bool path_ends_with_star(const char *path)
{
    return strcmp(strrchr(path, '/'), "/*") == 0;
}

char *condition_check_path(const char *path, bool has_descendants)
{
    char *why = typed_path_check(path, PATH_OF_ZNODE);
    if (why || !has_descendants || !path_ends_with_star(path)) return why;
    return xasprintf("'%s' needs no wildcard; a path such as /a includes the descendants of /a", path);
}

struct filter_type filter_type_at(enum usage_kind counts, size_t index)
{
    if (counts == USAGE_WATCH) {
        const char *name = index < WATCH_KINDS ? watch_kind_name((enum watch_kind)index) : NULL;
        return (struct filter_type){name, .type = (int)index};
    }

    static const struct filter_type groups[] = {{"read", .selects = SELECTS_READS},
                                                {"write", .selects = SELECTS_WRITES}};
    size_t at = sizeof groups / sizeof *groups;
    if (index < at) return groups[index];

    for (size_t i = 0; request_op_at(i) != OP_ERROR; i++) {
        int32_t op = request_op_at(i);
        if (op == OP_CLOSE_SESSION) continue; /* it is not counted, so its number would always be 0 */
        if (at++ == index) return (struct filter_type){request_op_word(op), .type = op};
    }
    return (struct filter_type){0};
}

/* --- help --- */

void conditions_put_help(struct bytes *b)
{
    enum { LEFT_WIDTH = 25 };
    bytes_printf(b, "WHAT\n");
    for (const struct condition_row *r = condition_rows; r < condition_rows + CONDITIONS; r++) {
        int width = LEFT_WIDTH - (int)strlen(r->name);
        bytes_printf(b, "  %s %-*s", r->name, width, r->example);
        if ((int)strlen(r->example) >= width) bytes_printf(b, "\n  %*s ", LEFT_WIDTH, "");
        bytes_printf(b, "%s\n", r->help);
    }

    bytes_printf(
        b, "\nRELATION is = (default), !=, <, <=, > or >=.\n\n"
           "`always` can precede `znode`, `children` and `ephemerals`. The condition must then be true at the "
           "mark of since:NAME, or else at the last `up` or `reset`, and after each committed transaction since "
           "then.\n\n"
           "An `import` that restarts the servers counts as a `reset`: it deletes the marks, and the counts begin "
           "at 0. Only `lost-writes` keeps its count after `import --versions` without --replace.\n\n"
           "A path is the path on the server, so it includes the chroot or namespace of a client.\n\n"
           "Filters precede the relation:\n");
    for (const struct filter_row *f = filter_rows; f->name; f++) {
        bytes_printf(b, "  %-*s %s", LEFT_WIDTH, f->usage, f->help);
        for (size_t i = 0; f->id == FILTER_TYPE && filter_type_at(f->only, i).name; i++)
            bytes_printf(b, "%s %s", i ? "," : ":", filter_type_at(f->only, i).name);
        bytes_u8(b, '\n');
    }

    bytes_printf(b, "\nOnly these conditions accept filters, and `always` adds since:NAME:\n");
    for (const struct condition_row *r = condition_rows; r < condition_rows + CONDITIONS; r++) {
        if (!r->filters) continue;
        bytes_printf(b, "  %-*s ", LEFT_WIDTH, r->name);
        filters_put(b, r->filters);
        bytes_u8(b, '\n');
    }
}

/* --- description for programs --- */

/* Returns a new object with the same fields as an element of options_json(). */
static json_t *parameter_json(const char *name, const char *type, bool is_needed, const char *help)
{
    return OBJECT(option_object, (name, name), (type, type), (needed, is_needed), (repeats, false),
                  (help, NULL_UNLESS(help, help)));
}

static json_t *subject_json(enum condition_subject subject)
{
    if (subject == SUBJECT_SERVER) return parameter_json("server", "server", true, NULL);
    if (subject == SUBJECT_ZNODE) return parameter_json("path", "znode", true, NULL);
    return json_null();
}

static json_t *value_json(enum value_type type)
{
    static const struct {
        const char *name, *type;
    } values[] = {[VALUE_NUMBER] = {"count", "count"}, [VALUE_DURATION] = {"time", "time"},
                  [VALUE_WRITES] = {"writes", "word"}, [VALUE_LEADER] = {"leader", "leader"},
                  [VALUE_STATE] = {"state", "word"},   [VALUE_ROLE] = {"role", "word"},
                  [VALUE_DATA] = {"data", "data"}};
    json_t *value = parameter_json(values[type].name, values[type].type, type != VALUE_DATA, NULL);
    if (type == VALUE_DURATION) FIELD_SET(value, option_object, unit, "ms");

    json_t *words = json_array();
    for (int number = 0; number < VALUE_WORDS_MOST; number++)
        if (value_word(type, number)) json_array_append_new(words, json_string(value_word(type, number)));
    if (json_array_size(words) > 0) FIELD_SET(value, option_object, words, json_incref(words));
    json_decref(words);
    return value;
}

static json_t *filter_json(const struct filter_row *f)
{
    json_t *filter = parameter_json(f->name, f->type, f->id == FILTER_LOCK, f->help);
    if (f->id != FILTER_TYPE) return filter;

    json_t *words = json_array();
    for (size_t i = 0; filter_type_at(f->only, i).name; i++)
        json_array_append_new(words, json_string(filter_type_at(f->only, i).name));
    FIELD_SET(filter, option_object, words, words);
    FIELD_SET(filter, option_object, repeats, true);
    return filter;
}

json_t *filters_json(unsigned accepted, enum usage_kind counts)
{
    json_t *filters = json_array();
    for (const struct filter_row *f = filter_rows; f->name; f++) {
        bool applies = (accepted & FILTER_BIT(f->id)) && (f->only == USAGE_END || f->only == counts);
        if (applies) json_array_append_new(filters, filter_json(f));
    }
    return filters;
}

/* An element of `conditions` in the output of `help --json`. */
struct condition_object {
    const char *name, *help;
    json_t *subject, *value, *relations, *filters;
    bool can_be_unknown, can_be_always;
};

static json_t *row_json(const struct condition_row *row)
{
    json_t *relations = json_array(), *filters = filters_json(row->filters, row->counts);
    for (enum relation r = RELATION_EQUAL; r <= RELATION_LEAST; r++)
        if (relation_applies(r, row->type)) json_array_append_new(relations, json_string(relation_text(r)));

    return OBJECT(condition_object, (name, row->name), (help, row->help), (subject, subject_json(row->subject)),
                  (value, value_json(row->type)), (relations, relations), (filters, filters),
                  (can_be_unknown, !row->is_always_known), (can_be_always, row->can_be_always));
}

/* The field that `assert` and `wait` add to their objects in `help --json`. */
struct conditions_help {
    json_t *conditions;
};

void conditions_describe(json_t *command)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < CONDITIONS; i++) json_array_append_new(rows, row_json(&condition_rows[i]));
    FIELD_SET(command, conditions_help, conditions, rows);
}
