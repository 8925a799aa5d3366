/* Runs scenario files. Lines that begin with a space are the trace, and '#' begins a comment. All other lines are
 * commands. '&' at the end of a line: do not wait for the reply.
 *
 *   ensemble VOTERS [OPTION...]  Must come first. Network latency 1 ms, group commit 2 ms, tick 100 ms.
 *     observers=N snap=N readonly=1 reconfig=1 groups=1,2/3,4,5 weights=1,1,2,1,0
 *     spares=N                   With reconfig=1: servers that are in no other server's configuration.
 *     masters=1                  Observers connect to followers.
 *   start|kill SERVER...
 *   slow SERVER TIME             Each write to its disk takes this much longer.
 *   pause SERVER TIME            A time is 50us, 500ms or 3s.
 *   crash SERVER N               Crash at the N-th point of carrying out the next update: before its disk operations,
 *                                before the output of each link, before each link is opened or closed.
 *   cut A B | cut A>B | isolate A | heal | heal A B | heal A>B
 *   reset A                      Reset all links to other servers. Data in transit are lost.
 *   leave SERVER...              Close only the connection to the leader. A cut hides that from the leader.
 *   lose SERVER...               Kill all servers and delete the data of these. They are the majority, so earlier
 *                                transactions are not checked any further.
 *   run TIME
 *   client C SERVER [writes]     Connect client C and wait for its session. writes: reject a read-only server, which
 *                                readonly=1 allows for other clients.
 *   create|set|delete|get|sync C PATH [DATA]
 *   writes C N PATH              N setData in sequence, without a trace.
 *   voters SERVER...             With reconfig=1: client 4 makes these the voters, and all others observers.
 *   members SERVER...            The same, but all others leave the ensemble.
 *   drop C                       Client C disappears.
 *   expect leader SERVER|none, expect following|looking|observing|read-only SERVER, expect settled,
 *   expect data SERVER PATH DATA|none */
#include "tests/sim/sim_run.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "tests/sim/sim_check.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_fault.h"
#include "tests/sim/sim_link.h"
#include "tests/sim/sim_members.h"
#include "tests/sim/sim_quorum.h"
#include "tests/sim/sim_world.h"
#include "tree/tree.h"
#include "wire/proto.h"

enum { WORDS_MAX = 12, PATIENCE_S = 20 };

struct scenario {
    struct world *w;
    struct bytes out;
    char *words[WORDS_MAX];
    int n;
    const char *wrong; /* error in the current command */
};

struct scenario_command {
    const char *name;
    int words; /* minimal number of words, including the command */
    void (*run)(struct scenario *s);
};

/* --- words --- */

/* Returns the value of an option, or NULL if it is not given. */
static const char *option_text(const struct scenario *s, const char *name)
{
    size_t len = strlen(name);
    for (int i = 1; i < s->n; i++)
        if (strncmp(s->words[i], name, len) == 0 && s->words[i][len] == '=') return s->words[i] + len + 1;
    return NULL;
}

static int option(const struct scenario *s, const char *name, int otherwise)
{
    const char *text = option_text(s, name);
    return text ? atoi(text) : otherwise;
}

static struct sim_server *server_of(struct scenario *s, const char *word)
{
    struct sim_server *found = world_server(s->w, atoi(word));
    if (!found) {
        s->wrong = "no such server";
        return &s->w->servers[0];
    }
    return found;
}

static struct sim_client *client_of(struct scenario *s, const char *word)
{
    int i = atoi(word);
    if (i < 1 || i > s->w->n_clients) {
        s->wrong = "no such client";
        i = 1;
    }
    return s->w->clients[i - 1];
}

static int64_t time_of(struct scenario *s, const char *word)
{
    char *unit;
    int64_t n = strtoll(word, &unit, 10);
    if (strcmp(unit, "us") == 0) return n;
    if (strcmp(unit, "ms") == 0) return MS(n);
    if (strcmp(unit, "s") != 0) s->wrong = "a time is 50us, 500ms or 3s";
    return SECONDS(n);
}

/* --- commands --- */

static void do_ensemble(struct scenario *s)
{
    struct sim_plan p = {
        .voters = atoi(s->words[1]),
        .observers = option(s, "observers", 0),
        .spares = option(s, "spares", 0),
        .masters = option(s, "masters", 0) != 0,
        .tick_ms = option(s, "tick", 100),
        .init_limit = 10,
        .sync_limit = 5,
        .snap_count = option(s, "snap", 100000),
        .net_base_us = MS(1),
        .disk_base_us = MS(2),
        .connect_timeout_us = SECONDS(1),
        .clients = 3,
        .window = WINDOW_MAX,
        .session_ms = option(s, "session", 1000),
        .read_only = option(s, "readonly", 0) != 0,
        .local = option(s, "readonly", 0) != 0,
        .changes = option(s, "reconfig", 0) != 0,
        .tap = true,
    };
    if (s->w || p.voters < 1 || p.voters + p.observers + p.spares > SERVERS_MAX) {
        s->wrong = "one ensemble, of at most 10";
        if (s->w) return;
        p.voters = 1;
    }
    if (!sim_quorum_parse(&p, option_text(s, "groups"), option_text(s, "weights"))) {
        s->wrong = "groups=1,2/3,4,5 names each voter once, weights=1,1,2,1,0 gives each one";
        p.n_groups = 0;
    }
    s->w = world_new(1, &p, (struct trace){.mode = TRACE_SINK, .events_only = true, .sink = &s->out});
    for (int i = 0; i < s->w->n_clients; i++) {
        s->w->clients[i]->scripted = true;
        sim_client_start(s->w->clients[i]);
    }
}

static void do_start(struct scenario *s)
{
    for (int i = 1; i < s->n; i++) server_boot(server_of(s, s->words[i]));
}

static void do_kill(struct scenario *s)
{
    for (int i = 1; i < s->n; i++) server_kill(server_of(s, s->words[i]));
}

static void do_crash(struct scenario *s)
{
    server_kill_midway(server_of(s, s->words[1]), atoi(s->words[2]), SECONDS(1000));
}

static void do_pause(struct scenario *s)
{
    server_pause(server_of(s, s->words[1]), s->w->now + time_of(s, s->words[2]));
}

static void do_slow(struct scenario *s)
{
    server_of(s, s->words[1])->disk.extra_us = time_of(s, s->words[2]);
}

/* "A B" means both directions, and "A>B" means one. */
static void set_cut(struct scenario *s, bool cut)
{
    char *other = strchr(s->words[1], '>');
    bool both = !other;
    if (both && s->n < 3) {
        s->wrong = "A B, or A>B";
        return;
    }
    if (!both) *other++ = '\0';
    int a = server_of(s, s->words[1])->index, b = server_of(s, both ? s->words[2] : other)->index;
    cut_set(s->w, a, b, cut);
    if (both) cut_set(s->w, b, a, cut);
}

static void do_cut(struct scenario *s)
{
    set_cut(s, true);
}

static void do_isolate(struct scenario *s)
{
    int a = server_of(s, s->words[1])->index;
    for (int i = 0; i < s->w->n_servers; i++) {
        if (i == a) continue;
        cut_set(s->w, a, i, true);
        cut_set(s->w, i, a, true);
    }
}

static void do_heal(struct scenario *s)
{
    if (s->n == 1) {
        cuts_heal(s->w);
        return;
    }
    set_cut(s, false);
    links_wake(s->w);
}

static void do_reset(struct scenario *s)
{
    links_reset_peers(server_of(s, s->words[1]));
}

static void do_leave(struct scenario *s)
{
    int64_t leader = check_leader(s->w);
    for (int i = 1; i < s->n; i++) {
        struct sim_server *learner = server_of(s, s->words[i]);
        struct end *e = server_end(learner, LINK_LEADER, leader);
        if (!e) {
            s->wrong = "it has no leader";
            return;
        }
        link_close(e);
        struct event closed = {.type = EV_LINK_DOWN, .kind = LINK_LEADER, .id = leader, .reason = REASON_CLOSED};
        server_step(learner, &closed);
    }
}

static void do_lose(struct scenario *s)
{
    for (int i = 0; i < s->w->n_servers; i++) {
        server_kill(&s->w->servers[i]);
        s->w->servers[i].foreign = true;
    }
    for (int i = 1; i < s->n; i++) {
        struct sim_server *loser = server_of(s, s->words[i]);
        disk_wipe(loser);
        loser->foreign = false;
    }
    world_begin_anew(s->w);
}

static void do_run(struct scenario *s)
{
    world_run(s->w, s->w->now + time_of(s, s->words[1]));
}

static bool sim_client_is_done(const struct sim_client *c)
{
    return c->state == CLIENT_READY && c->n_ops == 0;
}

static void wait_for(struct scenario *s, const struct sim_client *c)
{
    int64_t limit = s->w->now + SECONDS(PATIENCE_S);
    while (!sim_client_is_done(c) && world_step(s->w, limit)) continue;
    if (!sim_client_is_done(c)) s->wrong = "no answer";
}

static void do_client(struct scenario *s)
{
    struct sim_client *c = client_of(s, s->words[1]);
    c->content = s->w->plan.read_only && (s->n < 4 || strcmp(s->words[3], "writes") != 0);
    sim_client_connect(c, server_of(s, s->words[2]));
    if (strcmp(s->words[s->n - 1], "&") != 0) wait_for(s, c);
}

static void do_drop(struct scenario *s)
{
    sim_client_vanish(client_of(s, s->words[1]));
}

static void do_request(struct scenario *s)
{
    static const struct {
        const char *name;
        int32_t type;
    } types[] = {
        {"create", OP_CREATE}, {"set", OP_SET_DATA}, {"delete", OP_DELETE}, {"get", OP_GET_DATA}, {"sync", OP_SYNC}};
    bool wait = strcmp(s->words[s->n - 1], "&") != 0;
    int n = wait ? s->n : s->n - 1;
    struct sim_request op = {.n_subs = 1};
    struct sub *sub = &op.subs[0];
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++)
        if (strcmp(types[i].name, s->words[0]) == 0) op.type = sub->type = types[i].type;
    sub->version = -1;
    sub->rights = RIGHTS_OPEN;
    snprintf(sub->path, sizeof sub->path, "%s", s->words[2]);
    snprintf(sub->data, sizeof sub->data, "%s", n > 3 ? s->words[3] : "");
    struct sim_client *c = client_of(s, s->words[1]);
    if (!sim_client_request(c, op))
        s->wrong = "not connected";
    else if (wait)
        wait_for(s, c);
}

static void do_voters(struct scenario *s)
{
    bool wait = strcmp(s->words[s->n - 1], "&") != 0;
    struct sim_client *operator= s->w->clients[s->w->n_clients - 1];
    struct sim_request op = {.type = OP_RECONFIG, .n_subs = 1};
    unsigned voters = 0;
    for (int i = 1; i < s->n - !wait; i++) voters |= 1U << server_of(s, s->words[i])->index;
    (strcmp(s->words[0], "voters") == 0 ? members_whole : members_only)(&op.subs[0], voters);
    if (!s->w->plan.changes || !sim_client_request(operator, op))
        s->wrong = "client 4 of an ensemble with reconfig=1 is not connected";
    else if (wait)
        wait_for(s, operator);
}

static void do_writes(struct scenario *s)
{
    struct sim_client *c = client_of(s, s->words[1]);
    enum trace_mode mode = s->w->trace.mode;
    s->w->trace.mode = TRACE_OFF;
    for (int i = 0; i < atoi(s->words[2]) && !s->wrong && !s->w->violation; i++) {
        struct sim_request op = {.type = OP_SET_DATA, .n_subs = 1, .subs = {{.type = OP_SET_DATA, .version = -1}}};
        snprintf(op.subs[0].path, sizeof op.subs[0].path, "%s", s->words[3]);
        snprintf(op.subs[0].data, sizeof op.subs[0].data, "%d", i);
        if (!sim_client_request(c, op)) s->wrong = "not connected";
        if (c->n_ops >= WINDOW_MAX / 2) wait_for(s, c);
    }
    if (!s->wrong) wait_for(s, c);
    s->w->trace.mode = mode;
}

static void expect_data(struct scenario *s)
{
    struct sim_server *server = server_of(s, s->words[2]);
    if (s->wrong || s->n < 5 || !server->core) {
        s->wrong = "expect data SERVER PATH DATA, of a server that is up";
        return;
    }
    const struct znode *n = tree_find(zab_tree(core_zab(server->core)), slice_str(s->words[3]));
    bool none = strcmp(s->words[4], "none") == 0;
    if (none != (n == NULL) || (!none && !slice_equal(znode_data(n), slice_str(s->words[4]))))
        s->wrong = "it is not so";
}

static void expect_state(struct scenario *s)
{
    struct sim_server *server = server_of(s, s->words[2]);
    struct core_status st;
    if (!server->core) {
        s->wrong = "it is down";
        return;
    }
    core_status(server->core, &st);
    bool reads = strcmp(s->words[1], "read-only") == 0 && st.service == SERVICE_READ_ONLY;
    if (!reads && strcmp(peer_state_name(st.state), s->words[1]) != 0) s->wrong = "it is not so";
}

static void do_expect(struct scenario *s)
{
    if (strcmp(s->words[1], "settled") == 0) {
        if (!check_is_idle(s->w)) s->wrong = "it is not so";
        check_trees(s->w);
    } else if (s->n < 3) {
        s->wrong = "expect what?";
    } else if (strcmp(s->words[1], "leader") == 0) {
        int64_t want = strcmp(s->words[2], "none") == 0 ? -1 : atoi(s->words[2]);
        if (check_leader(s->w) != want) s->wrong = "it is not so";
    } else if (strcmp(s->words[1], "data") == 0) {
        expect_data(s);
    } else {
        expect_state(s);
    }
}

/* --- public functions --- */

static const struct scenario_command commands[] = {
    {"ensemble", 2, do_ensemble}, {"start", 2, do_start},    {"kill", 2, do_kill},       {"crash", 3, do_crash},
    {"pause", 3, do_pause},       {"cut", 2, do_cut},        {"isolate", 2, do_isolate}, {"heal", 1, do_heal},
    {"reset", 2, do_reset},       {"run", 2, do_run},        {"client", 3, do_client},   {"drop", 2, do_drop},
    {"create", 3, do_request},    {"set", 3, do_request},    {"delete", 3, do_request},  {"get", 3, do_request},
    {"sync", 3, do_request},      {"writes", 4, do_writes},  {"expect", 2, do_expect},   {"lose", 2, do_lose},
    {"voters", 2, do_voters},     {"members", 2, do_voters}, {"slow", 3, do_slow},       {"leave", 2, do_leave},
};

static char *read_file(const char *file)
{
    FILE *f = fopen(file, "r");
    if (!f) return NULL;
    struct bytes b = {0};
    enum { CHUNK = 4096 };
    for (size_t n; (n = fread(bytes_room(&b, CHUNK), 1, CHUNK, f)) > 0;) bytes_grew(&b, n);
    fclose(f);
    char *text = xasprintf("%.*s", (int)b.len, b.len > 0 ? (const char *)b.data : "");
    bytes_free(&b);
    return text;
}

/* Compares the trace with that of the file. */
static bool finish(struct scenario *s, const char *file, const char *before, bool rewrite)
{
    bool good = s->w && !s->w->violation;
    bytes_u8(&s->out, 0);
    const char *after = (const char *)s->out.data;
    if (!good) printf("%s: %s\n", file, s->w ? s->w->violation : "no ensemble");
    if (good && strcmp(before, after) != 0) {
        good = rewrite;
        if (!rewrite) {
            size_t at = 0, line = 1;
            for (; before[at] == after[at] && after[at] != '\0'; at++) line += after[at] == '\n';
            while (at > 0 && after[at - 1] != '\n' && before[at - 1] == after[at - 1]) at--;
            printf("%s:%zu: another trace\n  expected %.*s\n  got      %.*s\n", file, line,
                   (int)strcspn(before + at, "\n"), before + at, (int)strcspn(after + at, "\n"), after + at);
        }
    }
    if (rewrite) {
        FILE *f = fopen(file, "w");
        if (!f || fputs(after, f) < 0 || fclose(f) != 0) good = false;
    }
    if (s->w) {
        s->w->trace.mode = TRACE_OFF;
        world_free(s->w);
    }
    bytes_free(&s->out);
    return good;
}

static void run_line(struct scenario *s, const char *line)
{
    if (s->w && s->w->violation) return;
    char *copy = xstrdup(line), *save = NULL;
    s->n = 0;
    s->wrong = NULL;
    for (char *word = strtok_r(copy, " ", &save); word && s->n < WORDS_MAX; word = strtok_r(NULL, " ", &save))
        s->words[s->n++] = word;
    const struct scenario_command *found = NULL;
    for (size_t i = 0; i < sizeof commands / sizeof commands[0] && s->n > 0; i++)
        if (strcmp(commands[i].name, s->words[0]) == 0) found = &commands[i];
    if (!s->w && (!found || found->run != do_ensemble)) {
        struct sim_plan p = {.voters = 1};
        s->w = world_new(1, &p, (struct trace){.mode = TRACE_SINK, .events_only = true, .sink = &s->out});
        s->wrong = "begin with: ensemble N";
    } else if (!found || s->n < found->words) {
        s->wrong = "no such command";
    } else {
        found->run(s);
    }
    if (s->wrong) violation(s->w, s->wrong, "%s", line);
    free(copy);
}

/* Runs the commands of the file. Returns its text, which the caller frees, or NULL after printing the reason. */
static char *run_file(struct scenario *s, const char *file)
{
    char *text = read_file(file);
    if (!text) printf("%s: cannot be read\n", file);
    for (const char *line = text; line && *line != '\0';) {
        size_t len = strcspn(line, "\n");
        char *copy = xasprintf("%.*s", (int)len, line);
        if (copy[0] != ' ') {
            bytes_printf(&s->out, "%s\n", copy);
            if (copy[0] != '#' && copy[0] != '\0') run_line(s, copy);
        }
        free(copy);
        line += len + (line[len] == '\n');
    }
    return text;
}

bool scenario_run(const char *file, bool rewrite)
{
    struct scenario s = {0};
    char *text = run_file(&s, file);
    bool good = text && finish(&s, file, text, rewrite);
    free(text);
    return good;
}

struct world *scenario_world(const char *file)
{
    struct scenario s = {0};
    char *text = run_file(&s, file);
    if (text && (!s.w || s.w->violation)) {
        finish(&s, file, text, false);
        s.w = NULL;
    }
    if (s.w) s.w->trace = (struct trace){0};
    bytes_free(&s.out);
    free(text);
    return s.w;
}
