/* The exhaustive search over small ensembles. A leader gets three requests: two writes and a change of the members, or
 * one write and two changes. Then servers or links fail. The search runs the real cores through each combination of:
 *
 * - the order of the requests, and for each request whether it waits until the previous one has had time to commit
 * - the late member: none, or any learner, which has elected the leader and synchronises only after the last request
 * - the packets that each learner receives. Links are FIFO, so a learner receives a prefix of its packets. Therefore
 *   this includes each possible subset of members that receives each proposal and each commit
 * - the survivors: each set of two or more servers, which restart, lose their links, or stay connected to the leader.
 *   They recover alone, and then the other servers return
 *
 * The simulator's rule for quorums is off, so a lost write is detected only by its consequences: a server lacks or
 * replaces a transaction that any server has applied. If the survivors are a majority of each configuration, they must
 * also have a leader that commits its proposals in time.
 *
 * Two things are not enumerated. Messages take a fixed time, so each recovery has one order of votes. And a recovery
 * runs only once for equal survivors (survivors_key()). The seeds and the sweep vary these. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/sim/sim_check.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_fault.h"
#include "tests/sim/sim_link.h"
#include "tests/sim/sim_members.h"
#include "tests/sim/sim_run.h"
#include "wire/proto.h"

enum {
    REQUESTS = 3,
    COMMIT_US = 20000,    /* enough for a commit, and for a synchronisation after it */
    RECOVERY_US = 500000, /* enough for an election that waits for a silent voter */
    CHOICES_MAX = 256,
};

/* The first voters are the servers from 1 on, and the last of them leads. Observers and unlisted servers follow. */
struct member_change {
    const char *name;
    int voters, observers, spares;
    const char *to, *then; /* the voters after the first and the second change, as digits; then may be NULL */
    bool demotes;          /* the other servers become observers instead of leaving */
};

static const struct member_change member_changes[] = {
    {"add", 3, 0, 1, "1234", NULL, false},
    {"remove", 4, 0, 0, "234", NULL, false},
    {"remove-leader", 4, 0, 0, "123", NULL, false},
    {"replace", 3, 0, 1, "134", NULL, false},
    {"replace-leader", 3, 0, 1, "124", NULL, false},
    {"promote", 3, 1, 0, "1234", NULL, false},
    {"swap-roles", 3, 1, 0, "134", NULL, true},
    {"demote", 3, 0, 0, "3", NULL, true},
    {"3-to-5", 3, 0, 2, "12345", NULL, false},
    {"5-to-3", 5, 0, 0, "345", NULL, false},
    {"5-to-3-without-leader", 5, 0, 0, "123", NULL, false},
    {"replace-twice", 3, 0, 1, "134", "234", false},
};

/* What happens to the survivors when the other servers die. */
enum survival { SURVIVORS_RESTART, SURVIVORS_LOSE_LINKS, SURVIVORS_KEEP_LINKS, SURVIVALS };

struct search {
    const struct member_change *change;
    int n_servers;

    /* The current schedule. `stops` has an element for each packet that reaches a learner, in the order of time. */
    int position;   /* of the only change among the writes, or of the only write among the changes */
    unsigned waits; /* bit i: request i + 1 waits for request i */
    int late;       /* sid of the late member, or 0 */
    bool stops[CHOICES_MAX];
    int n_choices;
    unsigned survivors; /* a bit for each server's index; 0 before the recovery */
    enum survival survival;

    /* The current run. */
    struct world *w;
    int next_choice;
    unsigned stopped; /* the learners that receive nothing more */

    /* For each survivors_key() that has been run: the highest number of transactions that had to be kept. */
    struct map recovered;
    uint64_t schedules, recoveries;
};

static unsigned set_of(const char *digits)
{
    unsigned set = 0;
    for (; *digits != '\0'; digits++) set |= 1u << (*digits - '1');
    return set;
}

/* --- the requests --- */

/* Returns whether a learner's state can depend on this packet, so that the search must also try to stop before it. */
static bool is_choice(struct slice frame)
{
    struct cursor at = cursor_slice(frame);
    switch (cursor_i32(&at)) {
    case PKT_PROPOSAL:
    case PKT_COMMIT:
    case PKT_COMMIT_AND_ACTIVATE:
    case PKT_INFORM:
    case PKT_INFORM_AND_ACTIVATE:
    case PKT_NEWLEADER:
    case PKT_UPTODATE: return true;
    default: return false;
    }
}

/* Implements world.omits. A learner that has stopped receives nothing from any server, but it still sends. */
static bool omits(void *arg, struct end *e, struct slice frame)
{
    struct search *s = arg;
    unsigned learner = 1u << e->server->index;
    if (s->stopped & learner) return true;
    if (!is_choice(frame)) return false;

    if (s->next_choice == CHOICES_MAX) abort();
    if (s->next_choice == s->n_choices) s->stops[s->n_choices++] = false;
    if (!s->stops[s->next_choice++]) return false;

    trace_server(e->server, "receives nothing more");
    s->stopped |= learner;
    for (int i = 0; i < s->n_servers; i++) cut_set(s->w, i, e->server->index, i != e->server->index);
    return true;
}

/* Advances to the next combination of received packets, depth first. Returns false after the last one. */
static bool next_stops(struct search *s)
{
    while (s->n_choices > 0 && s->stops[s->n_choices - 1]) s->n_choices--;
    if (s->n_choices > 0) s->stops[s->n_choices - 1] = true;
    return s->n_choices > 0;
}

static bool clients_are_ready(const struct world *w)
{
    return w->clients[0]->state == CLIENT_READY && check_is_idle(w);
}

/* Creates an ensemble whose servers all serve, with the operator connected to the leader. */
static void start_ensemble(struct search *s, enum trace_mode trace)
{
    const struct member_change *c = s->change;
    struct sim_plan plan = {.voters = c->voters,
                            .observers = c->observers,
                            .spares = c->spares,
                            .changes = true,
                            .no_quorum_rule = true,
                            .tick_ms = 100,
                            .init_limit = 10,
                            .sync_limit = 5,
                            .snap_count = 100000,
                            .net_base_us = MS(1),
                            .disk_base_us = MS(2),
                            .connect_timeout_us = SECONDS(1),
                            .window = REQUESTS,
                            .session_ms = 1000};
    struct world *w = s->w = world_new(1, &plan, (struct trace){.mode = trace, .events_only = true});
    for (int i = 0; i < c->voters + c->observers; i++) server_boot(&w->servers[i]);
    world_run(w, COMMIT_US);
    for (int i = 0; i < w->n_servers; i++) server_boot(&w->servers[i]);
    run_until(w, all_serve, patience(w), rule_name(RULE_SERVES_AGAIN));

    w->clients[0]->scripted = true;
    sim_client_connect(w->clients[0], &w->servers[c->voters - 1]);
    run_until(w, clients_are_ready, patience(w), rule_name(RULE_SERVES_AGAIN));
}

/* Lets the late member find the leader again, and holds back its first packet until links_wake(). */
static void hold_late_member(struct search *s)
{
    struct world *w = s->w;
    struct sim_server *late = world_server(w, s->late);
    link_reset(server_end(late, LINK_LEADER, s->change->voters));
    while (world_step(w, w->now + RECOVERY_US)) {
        struct end *e = server_end(late, LINK_LEADER, s->change->voters);
        if (!e || !e->peer) continue;
        link_stall(e->peer, w->now + SECONDS(1));
        return;
    }
}

static void send_requests(struct search *s)
{
    const struct member_change *c = s->change;
    struct world *w = s->w;
    const char *voters = c->to;
    for (int i = 0; i < REQUESTS; i++) {
        struct sim_request op = {.type = OP_CREATE, .n_subs = 1, .subs = {{.type = OP_CREATE, .rights = RIGHTS_OPEN}}};
        snprintf(op.subs[0].path, sizeof op.subs[0].path, "/w%d", i);
        bool changes = (i == s->position) == !c->then;
        if (changes) {
            op.type = OP_RECONFIG;
            (c->demotes ? members_whole : members_only)(&op.subs[0], set_of(voters));
            voters = c->then;
        }
        sim_client_request(w->clients[0], op);
        if (s->waits >> i & 1) world_run(w, w->now + COMMIT_US);
    }
}

/* Runs the schedule up to the moment of the failure. */
static void run_requests(struct search *s, enum trace_mode trace)
{
    start_ensemble(s, trace);
    struct world *w = s->w;
    if (s->late != 0 && !w->violation) hold_late_member(s);

    s->next_choice = 0;
    s->stopped = 0;
    w->omits = omits;
    w->omits_arg = s;
    send_requests(s);
    if (s->late != 0) links_wake(w);
    world_run(w, w->now + 2 * COMMIT_US);
    w->omits = NULL;
}

/* --- the recovery --- */

/* Returns a hash of the state on which the recovery of a server depends: its files, and its memory unless it
 * restarts. */
static uint64_t server_key(const struct sim_server *server, bool restarts)
{
    struct core_status st;
    core_status(server->core, &st);
    const struct disk *d = &server->disk;
    int64_t state[] = {server->sid, st.logged, restarts ? d->committed : st.zxid, d->accepted_epoch, d->current_epoch};
    uint64_t key = hash_bytes(0, state, sizeof state);
    key = hash_bytes(key, server->members, strlen(server->members));
    return server->proposed ? hash_bytes(key, server->proposed, strlen(server->proposed)) : key;
}

/* Returns a hash of the survivors' states. `keys` contains the results of server_key(). */
static uint64_t survivors_key(const struct search *s, const uint64_t *keys)
{
    unsigned reconnecting = s->survival == SURVIVORS_KEEP_LINKS ? s->stopped & s->survivors : 0;
    int64_t common[] = {s->position, s->survival, reconnecting};
    uint64_t key = hash_bytes(0, common, sizeof common);
    for (int i = 0; i < s->n_servers; i++)
        if (s->survivors >> i & 1) key = hash_u64(key ^ keys[i]);
    return key;
}

static bool is_majority(unsigned of, unsigned set)
{
    return 2 * __builtin_popcount(of & set) > __builtin_popcount(of);
}

static bool survivors_must_lead(const struct search *s)
{
    const struct member_change *c = s->change;
    if (c->then && !is_majority(set_of(c->then), s->survivors)) return false;
    return is_majority((1u << c->voters) - 1, s->survivors) && is_majority(set_of(c->to), s->survivors);
}

static bool leader_commits(const struct world *w)
{
    int64_t sid = check_leader(w);
    if (sid < 0) return false;
    struct core_status st;
    core_status(w->servers[sid - 1].core, &st);
    return st.zxid >= st.logged;
}

static void run_recovery(struct search *s)
{
    struct world *w = s->w;

    /* A link that has lost packets cannot continue. */
    sim_client_vanish(w->clients[0]);
    for (int i = 0; i < s->n_servers; i++)
        if (s->survival != SURVIVORS_KEEP_LINKS || (s->stopped >> i & 1)) links_reset_peers(&w->servers[i]);
    for (int i = 0; i < s->n_servers; i++)
        if (s->survival == SURVIVORS_RESTART || !(s->survivors >> i & 1)) server_kill(&w->servers[i]);
    cuts_heal(w);
    for (int i = 0; i < s->n_servers; i++)
        if (s->survivors >> i & 1) server_boot(&w->servers[i]);
    world_run(w, w->now + RECOVERY_US);

    if (survivors_must_lead(s)) run_until(w, leader_commits, patience(w), "a majority of each configuration commits");

    for (int i = 0; i < s->n_servers && !w->violation; i++) server_boot(&w->servers[i]);
    run_until(w, check_is_idle, patience(w), rule_name(RULE_SERVES_AGAIN));
    if (!w->violation) check_trees(w);
}

/* --- the search --- */

/* Runs the current schedule again, and prints its trace. */
static void print_trace(struct search *s)
{
    run_requests(s, TRACE_PRINT);
    if (s->survivors != 0) run_recovery(s);
    world_free(s->w);
}

/* Frees the world. Returns false after printing the trace if a rule was violated. */
static bool end_run(struct search *s)
{
    bool good = !s->w->violation;
    world_free(s->w);
    if (!good) print_trace(s);
    return good;
}

/* Runs one schedule of the requests, and each recovery from it that has not been run. */
static bool search_recoveries(struct search *s)
{
    uint64_t keys[2][SERVERS_MAX]; /* without and with a restart */
    s->survivors = 0;
    s->schedules++;
    run_requests(s, TRACE_OFF);
    uintptr_t committed = check_count(s->w);
    for (int i = 0; i < s->n_servers && !s->w->violation; i++) {
        keys[0][i] = server_key(&s->w->servers[i], false);
        keys[1][i] = server_key(&s->w->servers[i], true);
    }
    if (!end_run(s)) return false;

    unsigned leader = 1u << (s->change->voters - 1);
    for (unsigned choice = 0; choice < (unsigned)SURVIVALS << s->n_servers; choice++) {
        s->survival = choice % SURVIVALS;
        s->survivors = choice / SURVIVALS;
        if (__builtin_popcount(s->survivors) < 2) continue;
        if (s->survival == SURVIVORS_KEEP_LINKS && !(s->survivors & leader)) continue;
        uint64_t key = survivors_key(s, keys[s->survival == SURVIVORS_RESTART]);
        if ((uintptr_t)map_get(&s->recovered, key) >= committed) continue;
        map_put(&s->recovered, key, (void *)committed);

        s->recoveries++;
        run_requests(s, TRACE_OFF);
        run_recovery(s);
        if (!end_run(s)) return false;
    }
    return true;
}

static struct search *running;

/* Prints the trace up to a failed assertion, which then ends the process. */
static void on_abort(int sig)
{
    signal(sig, SIG_DFL);
    print_trace(running);
}

static bool search_change(const struct member_change *c, bool late_members)
{
    struct search s = {.change = c, .n_servers = c->voters + c->observers + c->spares};
    running = &s;
    signal(SIGABRT, on_abort);

    /* Late members come first, because --no-late-members finds the other defects in less time. */
    bool good = true;
    for (s.late = late_members ? s.n_servers : 0; good && s.late >= 0; s.late--) {
        if (s.late == c->voters) continue; /* the leader */
        for (unsigned order = 0; good && order < REQUESTS << (REQUESTS - 1); order++) {
            s.position = (int)(order % REQUESTS);
            s.waits = order / REQUESTS;
            do good = search_recoveries(&s);
            while (good && next_stops(&s));
        }
    }

    signal(SIGABRT, SIG_DFL);
    running = NULL;
    printf("%s: schedules %" PRIu64 ", recoveries %" PRIu64 ", %s\n", c->name, s.schedules, s.recoveries,
           good ? "no violation" : "stopped at the violation above");
    map_free(&s.recovered);
    return good;
}

int search_run(const char *name, bool late_members)
{
    enum { N = sizeof member_changes / sizeof member_changes[0] };
    int searched = 0, failed = 0;
    for (size_t i = 0; i < N; i++) {
        if (strcmp(name, "all") != 0 && strcmp(name, member_changes[i].name) != 0) continue;
        searched++;
        failed += !search_change(&member_changes[i], late_members);
    }
    if (searched > 0) return failed;

    fprintf(stderr, "no change is named '%s'. Choose all, or one of:", name);
    for (size_t i = 0; i < N; i++) fprintf(stderr, " %s", member_changes[i].name);
    fputc('\n', stderr);
    return -1;
}
