/* Simulates changes of the ensemble's members. */
#include "tests/sim/sim_members.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "tests/sim/sim_fault.h"
#include "tests/sim/sim_quorum.h"
#include "wire/proto.h"

/* Encoding of a reconfiguration in struct sub: flags is one of these values, version is a server's index or a set of
 * voters, and ttl is the offset of the ports. */
enum { ASK_JOIN, ASK_JOIN_AS_OBSERVER, ASK_LEAVE, ASK_WHOLE, ASK_ONLY };

void members_choose(struct sim_plan *p, uint64_t seed, bool always)
{
    struct rnd r = {hash_u64(seed ^ 0x6d656d62657273)};
    bool possible = !p->standalone && p->n_groups == 0 && !p->read_only && !p->hermits;
    if (!(rnd_below(&r, 5) == 0 && possible) && !always) return;
    p->standalone = p->read_only = p->hermits = false;
    p->n_groups = 0;
    p->spares = 1 + (int)rnd_below(&r, 2);
    while (p->voters + p->observers + p->spares > SERVERS_MAX) p->spares--;
    p->changes = true;
    p->keep_quorum = false;
    p->wait_ms = 0;                     /* an observer that waits may be needed for a quorum */
    p->faults &= ~(1u << FAULT_WANDER); /* wandering clients would stay with servers that may be removed */
}

/* --- a server's files --- */

static void put_line(struct bytes *b, int index, bool observer, int64_t ports)
{
    bytes_printf(b, "server.%d=127.0.0.1:%d:%d:%s;%d", index + 1, (int)(2888 + index + ports),
                 (int)(3888 + index + ports), observer ? "observer" : "participant", (int)(2181 + index + ports));
}

char *members_first_text(const struct sim_server *s)
{
    const struct world *w = s->world;
    const struct sim_plan *p = &w->plan;
    struct bytes b = {0};
    if (p->standalone) return xstrdup("");
    for (int i = 0; i < p->voters + p->observers; i++) {
        if (i + 1 == s->omitted) continue;
        put_line(&b, i, i >= p->voters, 0);
        bytes_u8(&b, '\n');
    }
    if (s->index >= p->voters + p->observers) {
        put_line(&b, s->index, s->index % 2 == 0, 0);
        bytes_u8(&b, '\n');
    }
    sim_quorum_text(p, &b);
    bytes_printf(&b, "version=0");
    char *text = xasprintf("%.*s", SLICE_ARG(bytes_slice(&b)));
    bytes_free(&b);
    return text;
}

void members_boot(struct sim_server *s)
{
    /* A server that is not listed needs an earlier list to start (runtime/members_files.h). */
    if (!s->listing) s->listing = xstrdup(s->members);
    bool unlisted = strcmp(s->listing, s->members) != 0;
    s->config.config_text = s->listing;
    s->config.next_text = unlisted ? s->members : s->proposed;
    s->config.next_is_active = unlisted;
    if (!unlisted) return;
    free(s->proposed);
    s->proposed = NULL;
}

void members_forget(struct sim_server *s)
{
    free(s->members);
    free(s->proposed);
    free(s->listing);
    s->members = s->proposed = s->listing = NULL;
}

void members_rewrite(struct sim_server *s, int omitted)
{
    if (omitted == s->omitted) return;
    trace_server(s, "gets a list %s zoo%d", omitted != 0 ? "without" : "with", s->world->plan.moving);
    members_forget(s);
    s->omitted = omitted;
    s->members = members_first_text(s);
}

/* Checks that the configuration which the server activates is the first one or was committed. */
static void check_activation(struct sim_server *s)
{
    struct world *w = s->world;
    bool committed = zxid_counter(s->members_version) == 0;
    for (int i = 0; i < w->n_lineups; i++) committed |= w->lineups[i].zxid == s->members_version;
    if (!committed)
        violation(w, "only committed changes of the members are activated", "zoo%" PRId64 " activates 0x%" PRIx64,
                  s->sid, (uint64_t)s->members_version);
}

void members_carry_out(struct sim_server *s)
{
    struct update *u = &s->update;
    for (size_t i = 0; i < u->n_members; i++) {
        const struct members_op *op = &u->members[i];
        char *text = xasprintf("%.*s", SLICE_ARG(buf_slice(op->text)));
        free(op->hold ? s->members : s->proposed);
        *(op->hold ? &s->members : &s->proposed) = text;
        if (op->hold) {
            s->members_version = strtoll(strstr(text, "version=") + strlen("version="), NULL, 16);
            check_activation(s);
        }
        char own_line[32];
        snprintf(own_line, sizeof own_line, "server.%d=", s->index + 1);
        if (op->hold && strstr(text, own_line)) {
            free(s->listing);
            s->listing = xstrdup(text);
        }
        if (s->proposed && strcmp(s->proposed, s->members) == 0) {
            free(s->proposed);
            s->proposed = NULL;
        }
        buf_unref(op->text);
    }
    u->n_members = 0;
}

/* --- the operator --- */

void members_next(struct sim_client *c, struct sub *s)
{
    struct world *w = c->world;
    const struct lineup *now = &w->lineups[w->n_lineups - 1];
    *s = (struct sub){.type = OP_RECONFIG, .path = "members", .version = (int32_t)world_below(w, w->n_servers)};
    s->ttl = world_once_in(w, 4) ? 1000 * world_below(w, 3) : 0;
    int64_t dice = world_below(w, 10);
    bool voter = now->votes[s->version];
    if (dice < 4)
        s->flags = voter ? ASK_LEAVE : ASK_JOIN;
    else if (dice < 6)
        s->flags = voter ? ASK_JOIN_AS_OBSERVER : ASK_LEAVE;
    else if (dice < 8)
        s->flags = ASK_JOIN;
    else
        s->flags = ASK_WHOLE;
    if (s->flags == ASK_WHOLE) s->version = 1 + (int32_t)world_below(w, (INT64_C(1) << w->n_servers) - 1);
}

void members_whole(struct sub *s, unsigned voters)
{
    *s = (struct sub){.type = OP_RECONFIG, .path = "members", .flags = ASK_WHOLE, .version = (int32_t)voters};
}

void members_only(struct sub *s, unsigned voters)
{
    members_whole(s, voters);
    s->flags = ASK_ONLY;
}

void members_put_request(const struct world *w, struct bytes *b, const struct sub *s)
{
    struct bytes text = {0};
    bool whole = s->flags == ASK_WHOLE || s->flags == ASK_ONLY;
    if (whole) {
        for (int i = 0; i < w->n_servers; i++) {
            bool votes = s->version >> i & 1;
            if (!votes && s->flags == ASK_ONLY) continue;
            if (text.len > 0) bytes_u8(&text, ',');
            put_line(&text, i, !votes, s->ttl);
        }
    } else if (s->flags == ASK_LEAVE) {
        bytes_printf(&text, "%d", s->version + 1);
    } else {
        put_line(&text, s->version, s->flags == ASK_JOIN_AS_OBSERVER, s->ttl);
    }
    struct slice asked = bytes_slice(&text);
    jute_put_string(b, s->flags == ASK_JOIN || s->flags == ASK_JOIN_AS_OBSERVER ? asked : SLICE_NULL);
    jute_put_string(b, s->flags == ASK_LEAVE ? asked : SLICE_NULL);
    jute_put_string(b, whole ? asked : SLICE_NULL);
    bytes_i64(b, -1);
    bytes_free(&text);
}

void members_judge(struct sim_client *c, int32_t xid, const struct sub *s, int32_t err)
{
    bool voterless = s->flags == ASK_WHOLE && (s->version & ((1 << c->world->n_servers) - 1)) == 0;
    bool known = err == 0 || err == ZK_RECONFIG_IN_PROGRESS || err == ZK_NEW_CONFIG_NO_QUORUM ||
                 (err == ZK_MARSHALLING_ERROR && voterless) || err == ZK_BAD_ARGUMENTS || err == ZK_SESSION_EXPIRED ||
                 err == ZK_SESSION_MOVED;
    if (!known) violation(c->world, rule_name(RULE_ERRORS), "the operator's xid %d got %s", xid, zk_error_name(err));
}

/* --- the current members --- */

void members_apply(struct world *w, int64_t zxid, struct slice text)
{
    if (w->n_lineups == w->cap_lineups) {
        w->cap_lineups = 2 * w->cap_lineups + 8;
        w->lineups = xrealloc(w->lineups, (size_t)w->cap_lineups * sizeof *w->lineups);
    }
    struct lineup *l = &w->lineups[w->n_lineups++];
    *l = (struct lineup){.zxid = zxid};
    char *copy = xasprintf("%.*s", SLICE_ARG(text)), *at = NULL;
    for (char *line = strtok_r(copy, "\n", &at); line; line = strtok_r(NULL, "\n", &at)) {
        int sid;
        if (sscanf(line, "server.%d=", &sid) != 1 || sid < 1 || sid > SERVERS_MAX) continue;
        l->votes[sid - 1] = strstr(line, ":participant") != NULL;
    }
    free(copy);
    struct bytes who = {0};
    for (int i = 0; i < w->n_servers; i++)
        if (l->votes[i]) bytes_printf(&who, " zoo%d", i + 1);
    trace_line(w, "world", "from 0x%" PRIx64 " on%.*s vote", (uint64_t)zxid, SLICE_ARG(bytes_slice(&who)));
    bytes_free(&who);
}

static bool is_majority(const struct lineup *l, const bool in[SERVERS_MAX])
{
    int have = 0, all = 0;
    for (int i = 0; i < SERVERS_MAX; i++) {
        all += l->votes[i];
        have += l->votes[i] && in[i];
    }
    return 2 * have > all;
}

/* Returns whether the voters of lineup `old` can still elect a leader. Servers that have stored a later configuration
 * as active take no part in that, and the election also needs a majority of the next voters. */
static bool can_elect(const struct world *w, int old)
{
    bool unaware[SERVERS_MAX] = {false};
    for (int i = 0; i < w->n_servers; i++) unaware[i] = w->servers[i].members_version < w->lineups[old + 1].zxid;
    for (int i = old; i < w->n_lineups; i++)
        if (!is_majority(&w->lineups[i], unaware)) return false;
    return true;
}

static bool is_majority_without_moving(const struct sim_plan *p, const bool in[SERVERS_MAX])
{
    struct lineup shorter = {0};
    for (int i = 0; i < p->voters; i++) shorter.votes[i] = i + 1 != p->moving;
    return is_majority(&shorter, in);
}

bool members_are_quorum(const struct world *w, int64_t zxid, const bool in[SERVERS_MAX])
{
    if (w->plan.no_quorum_rule) return true;
    if (w->plan.moving != 0 && is_majority_without_moving(&w->plan, in)) return true;
    if (!w->plan.changes) return sim_is_quorum(&w->plan, in);
    int at = w->n_lineups - 1;
    while (at > 0 && w->lineups[at].zxid > zxid) at--;
    for (int i = at + 1; i < w->n_lineups; i++)
        if (is_majority(&w->lineups[i], in)) return true;

    bool lacking[SERVERS_MAX];
    for (int i = 0; i < SERVERS_MAX; i++) lacking[i] = !in[i];
    for (int old = at - 1; old >= 0 && can_elect(w, old); old--)
        if (is_majority(&w->lineups[old], lacking)) return false;

    bool changes = at > 0 && w->lineups[at].zxid == zxid;
    return is_majority(&w->lineups[at], in) && (!changes || is_majority(&w->lineups[at - 1], in));
}

bool members_vote(const struct world *w, const struct sim_server *s)
{
    return !w->plan.changes || w->lineups[w->n_lineups - 1].votes[s->index];
}
