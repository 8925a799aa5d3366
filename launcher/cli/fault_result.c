/* Converts the last line of the answer to a fault command into text. */
#include "launcher/cli/fault_result.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cluster/control_client.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/cluster/votes.h"
#include "launcher/history/why/return.h"
#include "launcher/history/why/why_damage.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/outcome.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/wrap.h"

/* Appends the state of the targets: "zoo1 is follower, zoo2 is leader". */
static void put_targets(struct bytes *b, const json_t *end, const char *fixed)
{
    const json_t *servers = FIELD(end, result_line, servers);
    const char *comma = "";
    for (size_t i = 0; i < json_array_size(servers); i++) {
        const json_t *v = json_array_get(servers, i);
        if (!numbers_contain(FIELD(end, result_line, targets), FIELD(v, status_server, id))) continue;
        bytes_printf(b, "%szoo%" PRId64 " is %s", comma, FIELD(v, status_server, id),
                     fixed ? fixed : FIELD(v, status_server, role));
        comma = ", ";
    }
}

static void put_too_few(struct bytes *b, const json_t *end)
{
    const struct votes votes = votes_of(end);
    bytes_printf(b, "no quorum: ");
    votes_put_shortage(b, &votes);
    bytes_printf(b, ". Writes are unavailable");
}

/* Appends the commands that restore the quorum. */
static void put_remedy(struct bytes *b, const json_t *end, const struct cluster *c)
{
    const struct votes votes = votes_of(end);
    json_t *status = control_status(c);
    const struct cluster_status cluster = cluster_status_of(status);
    if (recovery_advice_put(b, &cluster, c->call)) {
        json_decref(status);
        return;
    }
    if (return_abandoned(&cluster) || return_restores(&cluster)) {
        advice_put_line(b, "find out how to keep the data", advice_new(c->call, "why"));
        json_decref(status);
        return;
    }

    const struct return_steps back =
        return_advise(&cluster, c->call, votes_too_few_run(&votes) ? RETURN_QUORUM : RETURN_NONE);
    for (size_t i = 0; i < back.n; i++) advice_put_line(b, "to fix", back.steps[i]);
    json_decref(status);
}

static void put_no_quorum(struct bytes *b, const json_t *end, const struct cluster *c)
{
    if (FIELD(end, result_line, voters) == 1) {
        bytes_printf(b, "the only server is not running\n");
    } else {
        put_too_few(b, end);
        bytes_printf(b, " and there is no leader\n");
    }
    put_remedy(b, end, c);
}

static void put_went_on(struct bytes *b, const json_t *end, const char *tense)
{
    int64_t leader = FIELD_OR(end, result_line, leader, -1);
    if (leader < 0) return;
    bytes_printf(b, "writes %s: leader zoo%" PRId64 " has a quorum (", tense, leader);
    const struct votes votes = votes_of(end);
    votes_put(b, &votes, votes.running);
    bytes_printf(b, ", %" PRId64 " needed)\n", votes.needed);
}

static void put_unavailable(struct bytes *b, const json_t *end)
{
    int64_t us = FIELD_OR(end, result_line, unavailable_us, -1);
    if (us < 0) return;
    put_unavailable_for(b, us);
    bytes_printf(b, "\n");
}

/* The other servers may not have detected the fault yet. */
static void put_paused(struct bytes *b, const json_t *end, const struct cluster *c)
{
    enum op_outcome outcome = op_outcome_in(end);
    int64_t leader = FIELD_OR(end, result_line, leader, -1);
    if (outcome == OUTCOME_UNTOUCHED) put_went_on(b, end, "continue");
    if (outcome == OUTCOME_PENDING) {
        bytes_printf(b, "the other servers detect the loss of the leader within syncLimit (");
        put_duration(b, FIELD(end, result_line, notice_ms) * 1000);
        bytes_printf(b, ") and then start an election\n");
        advice_put_line(b, "to wait for the new leader", advice_new(c->call, "wait leader"));
    }
    if (outcome != OUTCOME_NO_QUORUM) return;
    if (leader < 0) {
        put_no_quorum(b, end, c);
        return;
    }
    put_too_few(b, end);
    bytes_printf(b, ". Leader zoo%" PRId64 " steps down within syncLimit (", leader);
    put_duration(b, FIELD(end, result_line, notice_ms) * 1000);
    bytes_printf(b, ")\n");
    put_remedy(b, end, c);
}

static void put_writes(struct bytes *b, const json_t *end, const struct cluster *c)
{
    enum op_outcome outcome = op_outcome_in(end);
    if (outcome == OUTCOME_NO_QUORUM) put_no_quorum(b, end, c);
    if (outcome == OUTCOME_UNTOUCHED) put_went_on(b, end, "were not interrupted");
}

/* Appends a line such as "zoo1 is follower after 8 ms". */
static void put_roles(struct bytes *b, const json_t *end)
{
    bool no_quorum = op_outcome_in(end) == OUTCOME_NO_QUORUM;
    put_targets(b, end, no_quorum ? "up" : NULL);
    bytes_printf(b, " after ");
    put_duration(b, FIELD(end, result_line, took_us));
    bytes_printf(b, "\n");
}

static void put_again(struct bytes *b, const json_t *end, const struct cluster *c)
{
    put_roles(b, end);
    if (op_outcome_in(end) == OUTCOME_NO_QUORUM) put_no_quorum(b, end, c);
}

static void put_started(struct bytes *b, const json_t *end, const struct cluster *c)
{
    put_roles(b, end);
    if (op_outcome_in(end) != OUTCOME_NO_QUORUM) return;

    /* put_absent() names the missing servers. */
    const struct votes votes = votes_of(end);
    put_too_few(b, end);
    bytes_printf(b, "\n");
    if (!votes_too_few_run(&votes)) put_remedy(b, end, c);
}

/* Stores the ids of the undamaged servers that the command has left in this state. Returns their number. */
static size_t servers_in_state(const json_t *end, enum server_state state, int ids[MEMBERS_MOST])
{
    const json_t *servers = FIELD(end, result_line, servers);
    size_t n = 0;
    for (size_t i = 0; i < json_array_size(servers) && n < MEMBERS_MOST; i++) {
        const json_t *v = json_array_get(servers, i);
        if (FIELD(v, status_server, damage)) continue;
        if (server_state_parse(FIELD(v, result_server, state)) == state) ids[n++] = (int)FIELD(v, result_server, id);
    }
    return n;
}

static bool is_copy_at_risk(const json_t *end)
{
    const json_t *servers = FIELD(end, result_line, servers);
    for (size_t i = 0; i < json_array_size(servers); i++)
        if (FIELD(json_array_get(servers, i), result_server, has_lost_writes)) return true;
    return false;
}

static void put_damaged(struct bytes *b, const json_t *end, const char *call)
{
    const json_t *servers = FIELD(end, result_line, servers);
    int ids[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < json_array_size(servers) && n < MEMBERS_MOST; i++) {
        const json_t *v = json_array_get(servers, i);
        if (FIELD(v, status_server, damage)) ids[n++] = (int)FIELD(v, result_server, id);
    }
    if (n == 0) return;

    put_server_names(b, ids, n);
    bytes_printf(b, " %s still " STATE_DAMAGED "\n", n == 1 ? "is" : "are");
    advice_put_line(b, "find out how to repair the damaged data", advice_new(call, "why"));
}

/* Appends the servers that are in the state, if any, and the command line of the verb for them. */
static void put_still(struct bytes *b, const json_t *end, enum server_state state, const char *verb, const char *call)
{
    int ids[MEMBERS_MOST];
    size_t n = servers_in_state(end, state, ids);
    if (n == 0) return;

    put_server_names(b, ids, n);
    bytes_printf(b, " %s still %s\n", n == 1 ? "is" : "are", server_state_name(state));

    /* `why` can still undo the loss, but a start leaves the lost writes only in damaged-N. */
    if (is_copy_at_risk(end)) {
        advice_put_line(b, "find out how to keep the data", advice_new(call, "why"));
        return;
    }

    struct bytes target = {0};
    for (size_t i = 0; i < n; i++) bytes_printf(&target, "%s%d", i ? "," : "", ids[i]);
    bytes_printf(b, "to %s ", verb);
    advice_put_line(b, n == 1 ? "it" : "them", advice_new(call, "%s %s", verb, bytes_text(&target)));
    bytes_free(&target);
}

/* Appends the servers that the command has not brought back, and the commands for them. */
static void put_absent(struct bytes *b, const struct fault *f, const json_t *end, const struct cluster *c)
{
    enum op_outcome outcome = op_outcome_in(end);
    bool has_remedy = outcome == OUTCOME_STEP || (outcome == OUTCOME_NO_QUORUM && f->shows == SHOWS_ROLES);
    has_remedy |= f->shows == SHOWS_NOTE && strstr(FIELD(end, result_line, note), "\nto fix: ");
    if (has_remedy || outcome == OUTCOME_PENDING) return;

    put_damaged(b, end, c->call);
    put_still(b, end, SERVER_DOWN, "start", c->call);
    put_still(b, end, SERVER_PAUSED, "resume", c->call);

    /* Another start would probably crash for the same reason. */
    int ids[MEMBERS_MOST];
    size_t n = servers_in_state(end, SERVER_CRASHED, ids);
    if (n == 0) return;
    put_server_names(b, ids, n);
    bytes_printf(b, " %s crashed\n", n == 1 ? "has" : "have");
    advice_put_line(b, "find out why", advice_new(c->call, "why"));
}

static void put_result(struct bytes *b, enum fault_result shows, const json_t *end, const struct cluster *c)
{
    switch (shows) {
    case SHOWS_NOTE:
    case SHOWS_ADVICE: break;
    case SHOWS_WRITES: put_writes(b, end, c); break;
    case SHOWS_DETECTION: put_paused(b, end, c); break;
    case SHOWS_ROLES: put_again(b, end, c); break;
    case SHOWS_START: put_started(b, end, c); break;
    }
}

static void put_lasts(struct bytes *b, int64_t for_ms)
{
    if (!for_ms) return;
    bytes_printf(b, "the fault will be reverted after ");
    put_duration(b, for_ms * US_PER_MS);
    bytes_printf(b, "\n");
}

/* Appends the lines of a text, wrapped for a terminal. A line with a command stays whole, so that it can be copied. */
static void put_lines(struct bytes *b, char *text, const struct cluster *c)
{
    for (const char *line; (line = strsep(&text, "\n"));) {
        if (strstr(line, c->call))
            bytes_printf(b, "%s\n", line);
        else
            put_wrapped(b, line, 0, 2);
    }
}

void fault_result_put(struct bytes *b, const char *verb, const json_t *end, const struct cluster *c, int64_t for_ms)
{
    const char *note = FIELD(end, result_line, note);
    const struct fault *f = fault_find(verb);
    struct bytes result = {0};
    bool ends_with_note = f && f->shows == SHOWS_ADVICE;
    if (ends_with_note) put_unavailable(&result, end);
    if (*note)
        bytes_printf(&result, "%s\n", note);
    else if (f)
        put_result(&result, f->shows, end, c);

    if (!ends_with_note) put_unavailable(&result, end);
    if (f && f->lists_absent) put_absent(&result, f, end, c);
    put_lasts(&result, for_ms);

    put_lines(b, bytes_text(&result), c);
    bytes_free(&result);
}
