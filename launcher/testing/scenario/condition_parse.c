/* Parses the words of a condition, as its row describes them (condition_rows.h). */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/system/text.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/scenario/condition_private.h"
#include "os/files/file.h"

/* Reads the file that the value names. Returns NULL, or an error message that the caller frees. */
static char *read_data(struct condition *w)
{
    enum { DATA_MOST_MB = 64 };
    if (w->kind->type != VALUE_DATA || !w->text) return xstrdup("--file needs a condition such as: znode /a = FILE");

    int error = file_read(&w->data, w->text, (size_t)DATA_MOST_MB << 20);
    if (error == EFBIG) return xasprintf("%s is larger than %d MB", w->text, DATA_MOST_MB);
    return error ? xasprintf("cannot read %s: %s", w->text, strerror(error)) : NULL;
}

static bool read_value(struct condition *w, char **why)
{
    enum value_type type = w->kind->type;
    if (!relation_applies(w->relation, type)) {
        *why = xasprintf("%s can be compared only with = or !=, not with %s", w->what, relation_text(w->relation));
    } else if (w->options.value_is_file) {
        *why = read_data(w);
    } else if (w->text) {
        *why = value_parse(&w->value, type, w->text);
        bytes_printf(&w->data, "%s", w->text);
        if (!*why && type == VALUE_DURATION) talk_milliseconds(w->text, NULL);
    } else if (type != VALUE_DATA) {
        char *text = condition_text(w);
        *why = xasprintf("%s needs a value, for example: assert %s = %s", w->what, text, value_example(type));
        free(text);
    }
    return !*why;
}

/* Finds the row with this name. Returns false with *why if there is none. */
static bool read_name(struct condition *w, const char *name, char **why)
{
    const char *names[CONDITIONS + 2] = {[CONDITIONS] = ALWAYS};
    for (w->id = 0; w->id < CONDITIONS; w->id++) {
        w->kind = &condition_rows[w->id];
        w->what = names[w->id] = w->kind->name;
        if (strcmp(w->what, name) == 0) return true;
    }

    if (strcmp(name, "clients") == 0) {
        *why = xstrdup("clients is no condition; use `wait clients`");
        return false;
    }
    const char *near = nearest_word(name, names);
    *why = near ? xasprintf("unknown condition '%s'; did you mean %s?", name, near)
                : xasprintf("unknown condition '%s'", name);
    return false;
}

/* Returns true if the word at this index, which precedes the relation, is meant as a filter. */
static bool is_filter(const struct condition *w, int argc, char **argv, int at)
{
    if (w->kind->type != VALUE_DATA) return is_usage_filter(argv[at]);

    /* The expected data can look like a filter. Only an accepted filter can follow them. */
    const char *value;
    if (filter_of_word(w->filter.accepted, argv[at], &value) != FILTERS) return true;
    bool can_be_data = at + 1 == argc || filter_of_word(w->filter.accepted, argv[at + 1], &value) != FILTERS;
    return !can_be_data && is_usage_filter(argv[at]);
}

/* Takes the words after the value. Returns NULL, or an error message that the caller frees. */
static char *take_last_words(struct condition *w, int argc, char **argv)
{
    for (int at = 0; at < argc; at++) {
        const char *value, *word = argv[at];
        enum filter_id id = filter_of_word(ALL_FILTERS, word, &value);
        if (strncmp(word, "--", 2) == 0) return xasprintf("unexpected option %s", word);
        if (id == FILTERS)
            return xasprintf("unexpected argument '%s'; put a value that contains blanks in quotes", word);

        char *why = usage_filter_take(&w->filter, w->what, word);
        if (why) return why;
        if (id != FILTER_SINCE) return xasprintf("the filter '%s' must precede the relation and the value", word);
        w->last_filter = word;
    }
    return NULL;
}

char *condition_needs_server(const struct condition_row *kind, enum relation relation, const char *text)
{
    struct value value;
    const char *quote = relation == RELATION_EQUAL ? "" : "'";
    char *invalid = value_parse(&value, kind->type, text);
    struct bytes b = {0};
    bytes_printf(&b, "%s needs a server and a value, for example: assert %s ", kind->name, kind->name);
    if (invalid || strchr(text, ' ') || !relation_applies(relation, kind->type))
        bytes_printf(&b, "%s", kind->example);
    else
        bytes_printf(&b, "zoo1 %s%s%s %s", quote, relation_text(relation), quote, text);
    free(invalid);
    return bytes_text(&b);
}

/* Returns NULL if the words after the name contain a server. Otherwise returns an error message, which the caller
 * frees. A single number can be a server or a value. */
static char *check_has_server(const struct condition_row *kind, int argc, char **argv)
{
    if (argc > 1 || (argc == 1 && strncmp(argv[0], "zoo", 3) == 0)) return NULL;
    return condition_needs_server(kind, RELATION_EQUAL, argc > 0 ? argv[0] : "");
}

static bool parse_condition(struct condition *w, int argc, char **argv, char **why)
{
    w->is_always = argc > 0 && strcmp(argv[0], ALWAYS) == 0;
    int at = w->is_always ? 1 : 0;
    if (at == argc) {
        *why = xstrdup("a condition is missing");
        return false;
    }
    if (!read_name(w, argv[at++], why)) return false;

    const struct condition_row *kind = w->kind;
    if (w->is_always && !kind->can_be_always) {
        *why = xasprintf("`always` can precede only znode, children and ephemerals, not %s", w->what);
        return false;
    }
    if (kind->subject == SUBJECT_SERVER) *why = check_has_server(kind, argc - at, argv + at);
    if (kind->subject == SUBJECT_ZNODE && at == argc) *why = xasprintf("%s needs the path of a znode", w->what);
    if (*why) return false;
    if (kind->subject) w->of = argv[at++];
    if (kind->subject == SUBJECT_ZNODE) *why = condition_check_path(w->of, kind->has_descendants);
    if (*why) return false;

    w->filter.counts = kind->counts;
    w->filter.accepted = kind->filters | (w->is_always ? FILTER_BIT(FILTER_SINCE) : 0);
    w->filters = argv + at;
    for (; at < argc && is_filter(w, argc, argv, at); w->n_filters++) {
        *why = usage_filter_take(&w->filter, w->what, argv[at++]);
        if (*why) return false;
    }
    if ((kind->filters & FILTER_BIT(FILTER_LOCK)) && !w->filter.lock) {
        *why = xasprintf("%s needs the path of the lock, for example: assert %s %s", w->what, w->what, kind->example);
        return false;
    }

    if (at < argc && relation_parse(argv[at], &w->relation)) {
        at++;
        w->text = at < argc ? argv[at] : NULL;
        if (!w->text) {
            *why = xasprintf("%s %s needs a value", w->what, relation_text(w->relation));
            return false;
        }
        at++;
    } else if (at < argc) {
        w->text = argv[at++];
    }
    *why = take_last_words(w, argc - at, argv + at);
    return !*why && read_value(w, why);
}

struct condition *condition_parse(int argc, char **argv, struct condition_options options, char **why)
{
    struct condition *w = xcalloc(1, sizeof *w);
    w->options = options;
    if (parse_condition(w, argc, argv, why)) return w;
    condition_free(w);
    return NULL;
}

void condition_free(struct condition *w)
{
    znode_reader_close(&w->znode);
    bytes_free(&w->data);
    free(w);
}
