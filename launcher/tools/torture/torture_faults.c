/* Selects, injects and removes faults. */
#include "launcher/tools/torture/torture_faults.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/rnd.h"
#include "base/xalloc.h"
#include "control/exit_code.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "os/clock.h"

enum {
    ACTIVE_MOST = 8,
    GAP_LEAST_MS = 200,
    GAP_MOST_MS = 1500,
    REST_MS = 3000, /* length of the occasional pauses without faults */
    VERB_TIMEOUT_MS = 60000,
    OUT_OF = 100,
    ID_NONE = -1,
    TARGET_MOST = 512,
};

enum fault_phase { PHASE_NONE, PHASE_ASKING, PHASE_DOING, PHASE_UNDOING };

/* A fault, from the status request that selects its target until it is removed. */
struct active {
    enum fault_phase phase;
    const struct fault *fault; /* NULL: the final heal */
    const struct random_fault *how;
    int id;                         /* id of the server; 0: all servers; ID_NONE: no particular server */
    char target[TARGET_MOST];       /* as in the command line: "zoo2", "1,3 / 2", a session id */
    struct cluster_handle ensemble; /* a connection of its own, because requests overlap */
    bool open;                      /* `ensemble` is open */
    bool settled;                   /* the supervisor has answered the request */
    size_t record;
    int64_t undo_us;
};

struct random_faults {
    const struct cluster *cluster;
    struct fault_choice choice;
    struct client_history *history;
    struct rnd rnd;
    struct active active[ACTIVE_MOST];
    int64_t next_us;
    bool healing;
    bool wait_for_all; /* the final heal, which waits for all servers, is in progress */
    bool healed;
    char *broken, *crash;
};

/* --- selection, begin and end of faults --- */

static bool is_hit(const struct random_faults *f, int64_t id)
{
    for (size_t i = 0; i < ACTIVE_MOST; i++) {
        const struct active *a = &f->active[i];
        if (a->phase >= PHASE_DOING && (a->id == 0 || a->id == id)) return true;
    }
    return false;
}

static const struct server_status *leading(const struct cluster_status *cluster)
{
    servers_each(v, cluster) {
        if (v->role == ROLE_LEADER) return v;
    }
    return NULL;
}

/* Selects the leader in 40 % of the calls, otherwise a random server. Returns NULL if that one already has a fault. */
static const struct server_status *choose_server(struct random_faults *f, const struct cluster_status *cluster)
{
    size_t drawn = (size_t)rnd_below(&f->rnd, cluster->n);
    const struct server_status *v = rnd_below(&f->rnd, OUT_OF) < 40 ? leading(cluster) : NULL;
    if (!v) v = &cluster->servers[drawn];
    return is_hit(f, v->id) ? NULL : v;
}

/* Assigns each server to a random side. No side is empty. */
static void choose_sides(struct random_faults *f, struct active *a, const struct cluster_status *cluster)
{
    size_t n = cluster->n, first = (size_t)rnd_below(&f->rnd, n);
    struct bytes sides[2] = {{0}};
    for (size_t i = 0; i < n; i++) {
        size_t side = i == first ? 0 : i == (first + 1) % n ? 1 : (size_t)rnd_below(&f->rnd, 2);
        bytes_printf(&sides[side], "%s%" PRId64, sides[side].len ? "," : "", cluster->servers[i].id);
    }
    snprintf(a->target, sizeof a->target, "%.*s / %.*s", SLICE_ARG(bytes_slice(&sides[0])),
             SLICE_ARG(bytes_slice(&sides[1])));
    for (size_t k = 0; k < 2; k++) bytes_free(&sides[k]);
}

/* Selects a random session that has not ended according to its client. Returns false if there is none. */
static bool choose_session(struct random_faults *f, struct active *a)
{
    const struct client_history *h = f->history;
    size_t n = h->n_sessions, from = n ? (size_t)rnd_below(&f->rnd, n) : 0;
    for (size_t i = 0; i < n; i++) {
        const struct history_session *s = &h->sessions[(from + i) % n];
        if (s->end != HISTORY_LIVES || !s->id) continue;
        snprintf(a->target, sizeof a->target, "0x%" PRIx64, (uint64_t)s->id);
        return true;
    }
    return false;
}

/* Selects the target of a fault and returns its description, which the caller frees. Returns NULL if the fault is
 * impossible at the moment. */
static char *choose_target(struct random_faults *f, struct active *a, const struct random_fault *k,
                           const struct cluster_status *cluster)
{
    bool any = false;
    for (size_t i = 0; i < ACTIVE_MOST; i++) any |= f->active[i].phase >= PHASE_DOING;
    const struct server_status *v = k->hits == HITS_SERVER    ? choose_server(f, cluster)
                                    : k->hits == HITS_LEADING ? leading(cluster)
                                                              : NULL;
    if (v && is_hit(f, v->id)) v = NULL;
    a->id = v ? (int)v->id : k->hits == HITS_ALL ? 0 : ID_NONE;
    snprintf(a->target, sizeof a->target, "%s", v ? v->name : k->hits == HITS_ALL ? "all" : "");
    switch (k->hits) {
    case HITS_SERVER:
    case HITS_LEADING: return v ? xasprintf("zoo%d (%s)", a->id, role_name(v->role)) : NULL;
    case HITS_ALL: return any ? NULL : xstrdup("all");
    case HITS_LEADER: return cluster->n > 1 ? xstrdup("the leader") : NULL;
    case HITS_SESSION: return choose_session(f, a) ? xstrdup(a->target) : NULL;
    case HITS_SIDES: break;
    }
    if (cluster->n < 2) return NULL;
    choose_sides(f, a, cluster);
    return xstrdup(a->target);
}

static int64_t between_ms(struct random_faults *f, long least, long most)
{
    return least + (int64_t)rnd_below(&f->rnd, (uint64_t)(most - least) + 1);
}

/* Returns the duration of a fault. Half of them are short; the others are long enough for timeouts and the election of
 * another leader. */
static int64_t lasting_ms(struct random_faults *f, const struct random_fault *k)
{
    long middle = k->least_ms + (k->most_ms - k->least_ms) / 4;
    return rnd_below(&f->rnd, 2) ? between_ms(f, k->least_ms, middle) : between_ms(f, middle, k->most_ms);
}

/* Limits simultaneous faults: with a single fault, the other servers can usually continue, so most faults are injected
 * alone. */
static bool too_many(struct random_faults *f)
{
    int n = 0;
    for (size_t i = 0; i < ACTIVE_MOST; i++) n += f->active[i].phase >= PHASE_DOING;
    if (f->choice.lasting) return n >= f->history->limits.tolerated;
    return n > 0 && rnd_below(&f->rnd, 3) > 0;
}

static void active_close(struct active *a)
{
    if (a->open) cluster_handle_close(&a->ensemble);
    a->open = false;
}

static bool active_request(struct random_faults *f, struct active *a, json_t *request)
{
    char *why = NULL;
    active_close(a);
    a->settled = false;
    if (cluster_handle_open_folder(&a->ensemble, f->cluster->dir, &why) != 0) {
        if (!f->broken)
            f->broken = why;
        else
            free(why);
        json_decref(request);
        return false;
    }
    a->open = true;
    return cluster_handle_send(&a->ensemble, request);
}

static bool ask_verb(struct random_faults *f, struct active *a)
{
    const char *words = a->how->words ? a->how->words : "";
    char *why = NULL, *line = xasprintf("%s %s %s", a->fault->verb.name, a->target, words);
    json_t *request = verb_parse(line, &why);
    assert(request);
    free(line);
    FIELD_SET(request, any_request, timeout_ms, VERB_TIMEOUT_MS);
    if (a->how->details) a->how->details(&f->rnd, request);
    return active_request(f, a, request);
}

static void begin(struct random_faults *f, struct active *a, const struct cluster_status *cluster)
{
    if (too_many(f)) return;
    if (f->choice.n == 0) return;
    const struct chosen_fault *k = &f->choice.wanted[rnd_below(&f->rnd, f->choice.n)];
    char *target = choose_target(f, a, k->how, cluster);
    if (!target) return;
    a->fault = k->fault;
    a->how = k->how;
    a->record = history_fault_add(f->history, k->how->name, target, k->how->deposes, clock_us());
    free(target);

    struct history_fault *record = &f->history->faults[a->record];
    if (a->id > 0) record->servers = history_server_bit(a->id);
    if (k->how->hits == HITS_SESSION) {
        record->servers = 0;
        record->expires = (int64_t)strtoull(a->target, NULL, 16);
    }

    bool is_undone = k->how->most_ms && !f->choice.lasting;
    a->undo_us = is_undone ? clock_us() + lasting_ms(f, k->how) * 1000 : INT64_MAX;
    if (ask_verb(f, a)) a->phase = PHASE_DOING;
}

static bool ask_undo(struct random_faults *f, struct active *a)
{
    int64_t lasted_us = clock_us() - f->history->faults[a->record].begun_us;
    return active_request(f, a,
                          OBJECT(heal_request, (cmd, a->fault->verb.reverts_by), (timeout_ms, VERB_TIMEOUT_MS),
                                 (target, a->id > 0 ? a->target : "all"), (only, a->fault->verb.name),
                                 (after_us, lasted_us)));
}

static void undo(struct random_faults *f, struct active *a)
{
    if (!a->how->most_ms) return; /* its response ends it */
    a->phase = ask_undo(f, a) ? PHASE_UNDOING : PHASE_NONE;
}

static void finish(struct random_faults *f, struct active *a)
{
    if (a->fault) f->history->faults[a->record].ended_us = clock_us();
    a->phase = PHASE_NONE;
    a->fault = NULL;
}

/* Starts all servers that are down, for whatever reason. `up` does not affect running servers. */
static void heal_all(struct random_faults *f, struct active *a)
{
    a->fault = NULL;
    a->id = 0;
    json_t *request = OBJECT(any_request, (cmd, "up"), (timeout_ms, VERB_TIMEOUT_MS));
    a->phase = active_request(f, a, request) ? PHASE_UNDOING : PHASE_NONE;
    if (a->phase == PHASE_NONE) f->healed = true;
}

/* --- requests to the supervisor --- */

/* Returns true if the server may have exited because of an injected disk fault, including one that was just removed. */
static bool may_end(const struct random_faults *f, const struct server_status *server)
{
    const char *why;
    bool broken = fault_fatal(server->faults, &why) != NULL;
    for (size_t i = 0; i < ACTIVE_MOST; i++) {
        const struct active *a = &f->active[i];
        bool fatal = a->phase >= PHASE_DOING && a->fault && a->fault->fatal;
        broken |= fatal && a->id == server->id;
    }
    return broken && server_exit_is_disk(server->exit);
}

static void note_crash(struct random_faults *f, const struct cluster_status *cluster)
{
    servers_each(v, cluster) {
        bool crashed = v->state == SERVER_CRASHED;
        if (crashed && !may_end(f, v) && !f->crash)
            f->crash = xasprintf("zoo%" PRId64 " %s: %s", v->id, v->state_text, v->last_words);
    }
}

static void take_status(struct random_faults *f, struct active *a, const json_t *end)
{
    const struct cluster_status cluster = cluster_status_in(end);
    a->phase = PHASE_NONE;
    note_crash(f, &cluster);
    if (cluster.leader > 0) history_leader_add(f->history, (struct history_leader){cluster.epoch, (int)cluster.leader});
    if (!f->healing && cluster.n > 0) begin(f, a, &cluster);
}

static void take_answer(struct random_faults *f, struct active *a, const json_t *end)
{
    bool refused = FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_REFUSED;
    switch (a->phase) {
    case PHASE_ASKING: take_status(f, a, end); break;
    case PHASE_DOING:
        if (refused) f->history->faults[a->record].refused = true;
        if (refused || !a->how->most_ms) finish(f, a);
        break;
    case PHASE_UNDOING:
        if (!a->fault) f->healed = true; /* this was the final heal */
        finish(f, a);
        break;
    case PHASE_NONE: break;
    }
}

static void active_listen(struct random_faults *f, struct active *a)
{
    bool timed_out = false;
    json_t *line = NULL;
    while (a->open && (line = cluster_handle_next(&a->ensemble, 0, &timed_out))) {
        if (FIELD_HAS(line, result_line, end)) {
            active_close(a);
            a->settled = true;
            take_answer(f, a, line);
        }
        json_decref(line);
    }
    if (!a->open || timed_out) return;
    if (!f->broken) f->broken = xstrdup("the supervisor exited");
    active_close(a);
    a->phase = PHASE_NONE;
}

/* --- the choice of faults --- */

/* Adds the faults with this name; NULL: all. Returns false if there is none. */
static bool choose(struct fault_choice *choice, const char *name)
{
    size_t before = choice->n;
    for (size_t i = 0; fault_list[i]; i++)
        for (const struct random_fault *r = fault_list[i]->at_random; r && r->name; r++) {
            if ((name && strcmp(r->name, name) != 0) || choice->n == RANDOM_FAULTS_MOST) continue;
            if (choice->lasting && (r->hits != HITS_SERVER || r->most_ms == 0)) continue;
            choice->wanted[choice->n++] = (struct chosen_fault){fault_list[i], r};
        }
    return choice->n > before;
}

/* Returns the names of all faults, "kill, pause, ...". The caller frees the text. */
static char *fault_names(bool lasting)
{
    struct fault_choice all = {.lasting = lasting};
    struct bytes b = {0};
    choose(&all, NULL);
    for (size_t i = 0; i < all.n; i++) bytes_printf(&b, "%s%s", i ? ", " : "", all.wanted[i].how->name);
    return bytes_text(&b);
}

int faults_choose(const char *text, bool lasting, struct fault_choice *choice, char **why)
{
    *choice = (struct fault_choice){.lasting = lasting};
    if (!text || strcmp(text, "all") == 0) {
        choose(choice, NULL);
        return 0;
    }
    char *copy = xstrdup(text), *rest = copy, *all = fault_names(lasting);
    int result = 0;
    for (char *word; result == 0 && (word = strsep(&rest, ","));) {
        if (choose(choice, word)) continue;
        *why = xasprintf("unknown %sfault '%s'; valid names: %s", lasting ? "lasting " : "", word, all);
        result = -1;
    }
    free(all);
    free(copy);
    return result;
}

/* --- public functions --- */

struct random_faults *faults_new(const struct cluster *cluster, const struct fault_choice *choice, uint64_t seed,
                                 struct client_history *h)
{
    struct random_faults *f = xcalloc(1, sizeof *f);
    *f = (struct random_faults){.cluster = cluster, .choice = *choice, .history = h, .rnd = {seed}};
    f->next_us = clock_us() + between_ms(f, GAP_LEAST_MS, GAP_MOST_MS) * 1000;
    return f;
}

void faults_free(struct random_faults *f)
{
    for (size_t i = 0; i < ACTIVE_MOST; i++) active_close(&f->active[i]);
    free(f->broken);
    free(f->crash);
    free(f);
}

size_t faults_fds(const struct random_faults *f)
{
    (void)f;
    return ACTIVE_MOST;
}

int faults_polls(const struct random_faults *f, struct pollfd *fds)
{
    int64_t now = clock_us(), until = now + 1000000;
    if (f->next_us < until) until = f->next_us;
    for (size_t i = 0; i < ACTIVE_MOST; i++) {
        const struct active *a = &f->active[i];
        fds[i] = (struct pollfd){.fd = a->open ? a->ensemble.control.fd : -1, .events = POLLIN};
        if (a->phase == PHASE_DOING && a->undo_us < until) until = a->undo_us;
    }
    return until > now ? (int)((until - now + 999) / 1000) : 0;
}

void faults_iterate(struct random_faults *f, const struct pollfd *fds)
{
    int64_t now = clock_us();
    struct active *spare = NULL;
    bool asking = false, any = false;
    for (size_t i = 0; i < ACTIVE_MOST; i++) {
        struct active *a = &f->active[i];
        if (a->open && fds[i].revents) active_listen(f, a);
        if (a->phase == PHASE_DOING && (now >= a->undo_us || f->healing)) undo(f, a);
        asking |= a->phase == PHASE_ASKING;
        any |= a->phase != PHASE_NONE;
        if (a->phase == PHASE_NONE) spare = a;
    }
    if (f->healing) {
        if (!any && !f->healed) heal_all(f, spare);
        f->next_us = INT64_MAX;
    } else if (now >= f->next_us) {
        f->next_us = now + between_ms(f, GAP_LEAST_MS, rnd_below(&f->rnd, 8) ? GAP_MOST_MS : REST_MS) * 1000;
        if (spare && !asking && active_request(f, spare, OBJECT(any_request, (cmd, "status"))))
            spare->phase = PHASE_ASKING;
    }
}

void faults_heal(struct random_faults *f)
{
    f->healing = true;
    f->next_us = clock_us();
}

bool faults_healed(const struct random_faults *f)
{
    return f->healed;
}

char *faults_now(const struct random_faults *f)
{
    struct bytes b = {0};
    for (size_t i = 0; i < ACTIVE_MOST; i++) {
        const struct active *a = &f->active[i];
        if (a->phase != PHASE_DOING && a->phase != PHASE_UNDOING) continue;
        if (!a->fault) continue;
        const struct history_fault *r = &f->history->faults[a->record];
        bytes_printf(&b, "%s%s %s", b.len ? ", " : "", r->target,
                     a->phase == PHASE_DOING ? a->how->done : "recovering");
    }
    return bytes_text(&b);
}

const char *faults_broken(const struct random_faults *f)
{
    return f->broken;
}

const char *faults_crash(const struct random_faults *f)
{
    return f->crash;
}
