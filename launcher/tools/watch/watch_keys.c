/* Maps the keys of `watch` to command lines, and lists them on the screen. */
#include "launcher/tools/watch/watch_keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/services.h"
#include "launcher/terminal/verb.h"

/* The keys that act on the selection. Without one, the descriptions of the verbs determine their targets. */
static const char selection_keys[] = "krpi";

static const struct watch_key client_keys[] = {{'w', "", .help = "write once, to an ephemeral znode", .brief = "write"},
                                               {'t', "", .help = "start or stop traffic", .brief = "traffic"},
                                               {0}};
static const struct watch_key own_keys[] = {{'?', "", .help = "back to the timeline", .brief = "help"},
                                            {'q', "", .help = "quit; the cluster keeps running", .brief = "quit"},
                                            {0}};

/* --- the selection --- */

/* A server or a service that can be selected. */
struct choice {
    char target[WATCH_TARGET_SIZE];
    bool is_paused;
};

static size_t count_choices(const struct watch_model *m)
{
    return m->attached ? 0 : m->n + json_array_size(m->services);
}

/* The services follow the servers. */
static struct choice choice_at(const struct watch_model *m, size_t index)
{
    struct choice choice = {0};
    if (index < m->n) {
        choice.is_paused = m->servers[index].state == SERVER_PAUSED;
        snprintf(choice.target, sizeof choice.target, "zoo%d", m->servers[index].id);
    } else {
        const json_t *service = json_array_get(m->services, index - m->n);
        choice.is_paused = service_state_of(service) == SERVICE_PAUSED;
        snprintf(choice.target, sizeof choice.target, SERVICE_PREFIX "%s", FIELD(service, status_service, name));
    }
    return choice;
}

/* Returns the index of the selection, or count_choices() if there is none, or if it was removed. */
static size_t find_selection(const struct watch_model *m)
{
    size_t index = 0;
    while (index < count_choices(m) && strcmp(choice_at(m, index).target, m->selected) != 0) index++;
    return index;
}

void watch_select_next(struct watch_model *m, bool forward)
{
    size_t n = count_choices(m), index = find_selection(m);
    if (n == 0) return;

    if (forward)
        index = index + 1 < n ? index + 1 : 0;
    else
        index = index > 0 ? index - 1 : n - 1;
    memcpy(m->selected, choice_at(m, index).target, sizeof m->selected);
}

static bool is_selected(const struct watch_model *m, size_t index)
{
    return *m->selected && strcmp(choice_at(m, index).target, m->selected) == 0;
}

bool watch_is_selected(const struct watch_model *m, const struct watch_server *v)
{
    return is_selected(m, (size_t)(v - m->servers));
}

bool watch_is_service_selected(const struct watch_model *m, size_t index)
{
    return is_selected(m, m->n + index);
}

/* Returns the verb of one of the selection_keys, or NULL if it does not apply to the selection. */
static const char *verb_for_selection(const struct watch_model *m, int key)
{
    size_t index = find_selection(m);
    bool is_paused = index < count_choices(m) && choice_at(m, index).is_paused;
    switch (key) {
    case 'k': return "kill";
    case 'r': return "restart";
    case 'p': return is_paused ? "resume" : "pause";
    default: return target_has_service(m->selected) ? NULL : "isolate";
    }
}

/* --- command lines --- */

/* Returns the servers that are down, or the paused ones: "1,3". The caller frees the text. */
static char *absent_ids(const struct watch_model *m, bool wants_down)
{
    struct bytes b = {0};
    for (const struct watch_server *v = m->servers; v < m->servers + m->n; v++)
        if (wants_down ? watch_down(m, v) : v->state == SERVER_PAUSED)
            bytes_printf(&b, "%s%d", b.len ? "," : "", v->id);
    return bytes_text(&b);
}

/* Returns the command line of a verb's key, which the caller frees; NULL if its condition is false. */
static char *line_of(const struct watch_model *m, const struct verb *v, const struct watch_key *k)
{
    char *ids = absent_ids(m, k->when == WHEN_GONE), *line = NULL;
    const char *words = *k->words == '$' ? ids : k->words;
    if (!k->when || (*ids != '\0') != (k->when == WHEN_NOT_PAUSED))
        line = xasprintf("%s%s%s", v->name, *words ? " " : "", words);
    free(ids);
    return line;
}

char *watch_key_command(const struct watch_model *m, int key, char **why)
{
    if (*m->selected && key > 0 && key <= 'z' && strchr(selection_keys, key)) {
        const char *verb = verb_for_selection(m, key);
        if (verb) return xasprintf("%s %s", verb, m->selected);
        *why = xasprintf("key %c: only a server can be isolated; select one with Left or Right", key);
        return NULL;
    }

    /* Several verbs can share a key. The first one with a target acts. */
    const struct verb *idle = NULL;
    for (size_t i = 0; verb_table[i]; i++) {
        for (const struct watch_key *k = verb_table[i]->keys; k && k->key; k++) {
            if (k->key != key) continue;
            idle = verb_table[i];
            char *line = line_of(m, idle, k);
            if (line) return line;
        }
    }
    if (idle) *why = xasprintf("key %c: there is no server to %s", key, idle->name);
    return NULL;
}

/* --- the footer --- */

enum { KEYS_MOST = 32, GAP = 2 };

struct footer {
    struct footer_key {
        char key[4];
        const char *brief; /* NULL if the key is omitted */
    } keys[KEYS_MOST];
    size_t n;
};

static void add_key(struct footer *f, const char *key, const char *brief)
{
    if (!brief || f->n == KEYS_MOST) return;
    snprintf(f->keys[f->n].key, sizeof f->keys[f->n].key, "%s", key);
    f->keys[f->n++].brief = brief;
}

static void add_keys(struct footer *f, const struct watch_key *keys)
{
    for (const struct watch_key *k = keys; k->key; k++) add_key(f, (char[]){k->key, '\0'}, k->brief);
}

/* Returns the word for the present effect of a verb's key, or NULL if the footer does not show the key. */
static const char *brief_of(const struct watch_model *m, const struct watch_key *k)
{
    if (!k->brief) return NULL;
    if (*m->selected && strchr(selection_keys, k->key)) return verb_for_selection(m, k->key);
    if (k->when != WHEN_NOT_PAUSED) return k->brief;

    for (size_t i = 0; i < m->n; i++)
        if (m->servers[i].state == SERVER_PAUSED) return "resume";
    return k->brief;
}

static int width_of(const struct footer *f)
{
    int width = -GAP;
    for (const struct footer_key *k = f->keys; k < f->keys + f->n; k++)
        if (k->brief) width += (int)(strlen(k->key) + 1 + strlen(k->brief)) + GAP;
    return width;
}

/* Omits keys until the footer fits. order: the first characters of the keys, the least important one first. */
static void fit_footer(struct footer *f, int room, const char *order)
{
    for (; *order && width_of(f) > room; order++)
        for (struct footer_key *k = f->keys; k < f->keys + f->n; k++)
            if (*k->key == *order) k->brief = NULL;
}

void watch_put_footer(const struct watch_model *m, struct cells *c)
{
    struct footer f = {0};
    for (size_t i = 0; verb_table[i] && !m->attached; i++)
        for (const struct watch_key *k = verb_table[i]->keys; k && k->key; k++)
            add_key(&f, (char[]){k->key, '\0'}, brief_of(m, k));
    if (!m->attached) add_keys(&f, client_keys);
    if (*m->selected) add_key(&f, "Esc", "back");
    add_keys(&f, own_keys);

    int row = c->height - 1, column = 1;
    cells_fill(c, row, STYLE_PLAIN, " ");
    if (*m->selected) {
        column = cells_put_name(c, row, column, STYLE_BAR, m->selected);
        column = cells_put(c, row, column, STYLE_PLAIN, ":") + 1;
    }

    /* The last cell of the screen stays empty. */
    fit_footer(&f, c->width - 1 - column, *m->selected ? "twE?hiprk" : "itwphrk");
    for (const struct footer_key *k = f.keys; k < f.keys + f.n; k++) {
        if (!k->brief) continue;
        column = cells_put(c, row, column, STYLE_STRONG, k->key);
        column = cells_put(c, row, column + 1, STYLE_DIM, k->brief) + GAP;
    }
}

/* --- the help --- */

/* Appends the keys with a help text to a list of n keys. Returns the new number. */
static size_t list_keys(const struct watch_key *list[KEYS_MOST], size_t n, const struct watch_key *keys)
{
    for (const struct watch_key *k = keys; k && k->key && n < KEYS_MOST; k++)
        if (k->help) list[n++] = k;
    return n;
}

void watch_put_help(const struct watch_model *m, struct cells *c, int row)
{
    enum { SECOND_COLUMN = 32, TERM_WIDTH = 13 };
    static const struct help_term {
        const char *term, *text;
        bool needs_faults; /* an attached ensemble does not have it */
    } terms[] = {
        {"Left, Right", "select a server or a service, on which k, r, p and i then act", true},
        {"Up, Down", "select an incident; Enter opens or folds it", false},
        {"PgUp, PgDn", "scroll the timeline", false},
        {"Esc", "clear the selections, and return to the present", false},
        {"", "", false},
        {"LAG", "number of transactions by which the server lags behind the leader", false},
        {"VOTE", "the server's candidate, while there is no leader", false},
        {"LATENCY", "mean latency of the server's latest requests", false},
        {"LINKS", "cut: all packets are dropped; cut-in or cut-out: only incoming or", true},
        {"", "outgoing packets. The column also lists the server's other faults", true},
        {"TRAFFIC", "throughput of `traffic`, one bar per 0.5 s; red bars mean errors", false},
    };
    enum { TERMS = sizeof terms / sizeof *terms };

    const struct watch_key *keys[KEYS_MOST];
    size_t n = 0;
    for (size_t i = 0; verb_table[i] && !m->attached; i++) n = list_keys(keys, n, verb_table[i]->keys);
    if (!m->attached) n = list_keys(keys, n, client_keys);
    n = list_keys(keys, n, own_keys);

    int key_rows = (int)(n + 1) / 2;
    if (row + 1 + key_rows + TERMS >= c->height) row = 1;
    for (int r = row; r < c->height - 1; r++) cells_fill(c, r, STYLE_PLAIN, " ");
    cells_put_rule(c, row++, "KEYS", "");
    for (size_t i = 0; i < n; i++) {
        int at = row + (int)(i / 2), column = i % 2 ? SECOND_COLUMN : 1;
        column = cells_put(c, at, column, STYLE_STRONG, (char[]){keys[i]->key, '\0'});
        cells_put(c, at, column + GAP, STYLE_PLAIN, keys[i]->help);
    }

    row += key_rows;
    for (const struct help_term *t = terms; t < terms + TERMS; t++) {
        if (t->needs_faults && m->attached) continue;
        cells_put(c, row, 1, STYLE_STRONG, t->term);
        cells_put(c, row++, 1 + TERM_WIDTH, STYLE_PLAIN, t->text);
    }
}
