/* Converts command lines of verbs to requests, and generates their help. */
#include "launcher/terminal/verb.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/shell/words.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/operands.h"

const struct verb *verb_find(const char *name)
{
    for (size_t i = 0; verb_table[i]; i++)
        if (strcmp(verb_table[i]->name, name) == 0) return verb_table[i];
    return NULL;
}

static const struct option_row *params_of(const struct verb *v)
{
    static const struct option_row none[] = {{0}};
    return v->params ? v->params : none;
}

static const char *operands_of(const struct verb *v)
{
    return v->operands ? v->operands : "TARGET";
}

static int timeout_of(const struct verb *v)
{
    enum { TIMEOUT_S = 30 };
    return v->timeout_s ? v->timeout_s : TIMEOUT_S;
}

/* --- parsing --- */

/* Fills the rows with its options, and terminates them. */
static void fill_rows(const struct verb *v, struct option_row *r, const char *timeout_help)
{
    static const struct option_row reverts = {"for",
                                              "for_ms",
                                              PARAM_TIME,
                                              .value = "TIME",
                                              .bare_is_seconds = true,
                                              .key_is_ms = true,
                                              .help = "revert the fault after this time, such as 500ms, 5s or 2m. A "
                                                      "number without a unit means seconds"};
    static const struct option_row no_wait = {
        "no-wait", "no_wait", PARAM_FLAG,
        .help = "return when the fault has begun, and do not wait for the reaction of the ensemble"};
    for (const struct option_row *p = params_of(v); p->name; p++) *r++ = *p;
    if (v->reverts_by) *r++ = reverts;
    if (v->blocks) *r++ = no_wait;
    *r++ = (struct option_row){
        "timeout",         "timeout_ms",        PARAM_TIME, .value = "TIME", .bare_is_seconds = true,
        .key_is_ms = true, .help = timeout_help};
    *r = (struct option_row){0};
}

const struct option_row *verb_rows(const struct verb *v)
{
    size_t n = 4; /* --for, --no-wait, --timeout, and the end */
    for (const struct option_row *p = params_of(v); p->name; p++) n++;

    struct option_row *rows = xcalloc(n, sizeof *rows);
    fill_rows(v, rows, xasprintf("wait at most this long for the command to complete (default: %ds)", timeout_of(v)));
    return rows;
}

const struct option_row *verb_operand_rows(const struct verb *v)
{
    static const struct option_row needed[] = {OPERAND("target", PARAM_TARGET), {0}};
    static const struct option_row optional[] = {OPTIONAL_OPERAND("target", PARAM_TARGET), {0}};
    static const struct option_row none[] = {{0}};
    if (v->operand_rows) return v->operand_rows;
    if (strcmp(operands_of(v), "TARGET") == 0) return needed;
    if (strcmp(operands_of(v), "[TARGET]") == 0) return optional;
    assert(!*operands_of(v));
    return none;
}

json_t *param_preset(const struct option_row *p)
{
    const char *colon = p->type == PARAM_CHOICE ? strchr(p->choices, ':') : NULL;
    if (colon) return json_string(colon + 1);
    if (p->needed || p->type == PARAM_PATH || p->type == PARAM_SERVER || p->type == PARAM_SESSION ||
        p->preset == PARAM_ABSENT)
        return NULL;
    return p->type == PARAM_FLAG ? json_false() : json_integer((json_int_t)p->preset);
}

json_t *verb_request(const struct verb *v)
{
    json_t *request = OBJECT(any_request, (cmd, v->name), (timeout_ms, (int64_t)timeout_of(v) * 1000));
    for (const struct option_row *p = params_of(v); p->name; p++) {
        json_t *value = param_preset(p);
        if (value) json_object_set_new(request, p->key, value);
    }
    return request;
}

/* Returns the option for which a user probably means an operand such as 50ms; NULL if there is none. */
static const char *option_for_time(const struct verb *v, const char *word)
{
    int64_t us;
    if (!parse_duration(word, 1, &us) || !isalpha((unsigned char)word[strlen(word) - 1])) return NULL;
    for (const struct option_row *p = params_of(v); p->name; p++)
        if (strcmp(p->name, "delay") == 0) return p->name;
    return v->reverts_by ? "for" : NULL;
}

char *verb_take_operands(const struct verb *v, json_t *request, size_t n, char *const *words, char *negative)
{
    char **operands = xcalloc(n + 1, sizeof *operands);
    memcpy(operands, words, n * sizeof *words);
    if (negative) operands[n++] = negative;
    char *why = (v->take ? v->take : take_target)(request, n, operands);
    const char *option = why && n > 1 ? option_for_time(v, operands[n - 1]) : NULL;
    char *shorter = option ? (v->take ? v->take : take_target)(request, n - 1, operands) : NULL;
    if (option && !shorter)
        fail_with(&why, "the time must be given with an option; write --%s %s", option, operands[n - 1]);
    free(shorter);
    free(operands);
    if (why) return why;
    for (const struct option_row *p = params_of(v); p->name; p++)
        if (p->needed && !json_object_get(request, p->key)) return xasprintf("--%s %s is missing", p->name, p->value);
    const char *wrong = v->check ? v->check(request) : NULL;
    return wrong ? xstrdup(wrong) : NULL;
}

void verb_skip_redundant(const struct verb *v, int *argc, char **argv)
{
    int kept = 1;
    for (int i = 1; i < *argc; i++) {
        bool is_redundant = false;
        for (const char *const *word = v->redundant; word && *word; word++) is_redundant |= strcmp(*word, argv[i]) == 0;
        if (!is_redundant) argv[kept++] = argv[i];
    }
    argv[kept] = NULL;
    *argc = kept;
}

char *verb_take_negative(int *argc, char **argv)
{
    for (int i = 1; i < *argc; i++) {
        char *word = argv[i];
        bool of_option = argv[i - 1][0] == '-' && !strchr(argv[i - 1], '='); /* --delay -5ms */
        if (word[0] != '-' || !isdigit((unsigned char)word[1]) || of_option) continue;
        memmove(&argv[i], &argv[i + 1], (size_t)(*argc - i) * sizeof *argv);
        (*argc)--;
        return word;
    }
    return NULL;
}

/* Parses the words of a command line from the web page. Returns NULL, or an error message that the caller frees. */
static char *take_words(const struct verb *v, json_t *request, int argc, char **argv)
{
    struct option options[OPTION_ROWS_MOST];
    char letters[OPTION_LETTERS_MOST + 1] = ":", *why = NULL;
    verb_skip_redundant(v, &argc, argv);
    char *negative = verb_take_negative(&argc, argv);
    struct option_row rows[OPTION_ROWS_MOST];
    fill_rows(v, rows, "");
    options_tables(rows, options, letters + 1);
#ifdef __APPLE__
    optind = optreset = 1;
#else
    optind = 0;
#endif
    for (int o; !why && (o = options_next(argc, argv, letters, options, &why)) != -1;)
        if (!why) why = options_take(rows, o, optarg, request);
    return why ? why : verb_take_operands(v, request, (size_t)(argc - optind), argv + optind, negative);
}

json_t *verb_parse(const char *line, char **why)
{
    struct words w;
    const char *wrong = words_split(&w, line);
    if (wrong) {
        *why = xstrdup(wrong);
        return NULL;
    }
    const struct verb *v = w.count ? verb_find(w.list[0]) : NULL;
    json_t *request = v ? verb_request(v) : NULL;

    /* take_words() removes words from the list, but all of them must be freed. */
    char **argv = xcalloc(w.count + 1, sizeof *argv);
    for (size_t i = 0; i < w.count; i++) argv[i] = w.list[i];
    *why = v ? take_words(v, request, (int)w.count, argv) : xstrdup("there is no such command");
    free(argv);
    words_free(&w);
    if (!*why) return request;
    json_decref(request);
    return NULL;
}

/* --- help --- */

void verb_put_usage(struct bytes *b, const struct verb *v)
{
    bytes_printf(b, "%s", operands_of(v));
    bool named = strstr(operands_of(v), "--") != NULL; /* the operands already include the options */
    for (const struct option_row *p = params_of(v); p->name && !named; p++) {
        bytes_printf(b, "%s%s--%s", b->len ? " " : "", p->needed ? "" : "[", p->name);
        if (p->value) bytes_printf(b, " %s", p->value);
        if (!p->needed) bytes_printf(b, "]");
    }
}

static void put_examples(struct bytes *b, const struct verb *v)
{
    bytes_printf(b, "Examples\n");
    for (const char *line = v->examples; *line; line += strcspn(line, "\n") + 1)
        bytes_printf(b, "  pseudo-cluster %.*s\n", (int)strcspn(line, "\n"), line);
}

void verb_put_notes(struct bytes *b, const struct verb *v)
{
    put_examples(b, v);
    if (strstr(operands_of(v), "TARGET") || strstr(operands_of(v), "SIDE"))
        bytes_printf(
            b, "\n"
               "TARGET is an id (2), a name (zoo2), leader, follower, follower:2 (the second follower), "
               "followers, observer, observers, random, all, or down (the servers that are not running). To "
               "select the server that "
               "a client is connected to, use session:0x..., owner:/path (the owner of an ephemeral znode) or "
               "client:PID. For `kill`, `stop`, `start`, `restart`, `pause` and `resume`, service:NAME is a "
               "service of `spawn`. Separate several targets with commas (1,leader). If TARGET is the only operand, "
               "spaces can separate ids (1 2) or words (leader zoo1).\n");
    bytes_printf(b, "\nExit codes: 0 done, 1 failed, 2 usage, 3 the cluster is not running, 4 there is no such target, "
                    "or its state does not "
                    "allow this, 5 timeout.\n");
}

/* The field `verb` in the output of `help --json`. */
struct verb_object {
    const char *name, *operands;
    bool method;
    json_t *needed, *request, *buttons;
    const char *asks, *reverts_by;
    bool gentle;
};

/* An element of its `buttons`. */
struct button_object {
    const char *group, *label, *words;
    int64_t when;
};

json_t *verb_json(const struct verb *v)
{
    json_t *needed = json_array(), *buttons = json_array(), *request = json_array();
    for (const char *field = v->takes ? v->takes : "target"; *field;
         field += strcspn(field, " "), field += *field == ' ')
        json_array_append_new(request, json_stringn(field, strcspn(field, " ")));
    for (const struct option_row *p = params_of(v); p->name; p++) {
        if (p->needed) json_array_append_new(needed, json_string(p->name));
        json_array_append_new(request, json_string(p->key));
    }
    for (const struct page_button *k = v->buttons; k && k->label; k++)
        json_array_append_new(
            buttons, OBJECT(button_object, (group, k->group), (label, k->label), (words, k->words), (when, k->when)));
    return OBJECT(verb_object, (name, v->name), (operands, operands_of(v)), (method, !(v->not_in & IN_FIXTURES)),
                  (needed, needed), (request, request), (buttons, buttons), (asks, v->asks),
                  (reverts_by, v->reverts_by), (gentle, v->gentle));
}
