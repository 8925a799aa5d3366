/* Checks conditions, with the event log, the status, a znode, or the transactions since a mark. */
#include "launcher/testing/scenario/assertion.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "control/request_trace.h"
#include "launcher/cli/recorded.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/cluster/view.h"
#include "launcher/history/incidents/incidents.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/text.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/clients/client_wait.h"
#include "launcher/testing/clients/crashed_clients.h"
#include "launcher/testing/clients/former_owner.h"
#include "launcher/testing/past/always.h"
#include "launcher/testing/past/expirations.h"
#include "launcher/testing/past/unlocked_writes.h"
#include "launcher/testing/scenario/condition_private.h"
#include "os/clock.h"

/* The parameters of each function that a row of condition_list.h names as its check. Such a function returns what
 * condition_check() does. */
struct check {
    struct globals *g;
    struct condition *w;
    const struct cluster_status *cluster; /* NULL if the row needs only events */
    struct assertion *a;
    char **why;
};

/* --- comparison --- */

static void judge_number(const struct condition *w, struct assertion *a, int64_t is)
{
    a->holds = relation_holds(w->relation, is, w->value.number);
    if (!a->is) a->is = xasprintf("%" PRId64, is);
}

/* Compares the value of an enum, or an id. name: its text. */
static void judge_word(const struct condition *w, struct assertion *a, int64_t is, const char *name)
{
    a->is = xstrdup(name);
    judge_number(w, a, is);
}

/* Returns true if the condition has the same result for each number from least to most. */
static bool is_decided(const struct condition *w, int64_t least, int64_t most)
{
    if (least == most) return true;
    if (w->options.needs_exact) return false;

    int64_t wanted = w->value.number;
    if (w->relation == RELATION_EQUAL || w->relation == RELATION_OTHER) return wanted < least || wanted > most;
    return relation_holds(w->relation, least, wanted) == relation_holds(w->relation, most, wanted);
}

/* Reports that the value depends on a server that does not answer. Returns EXIT_FAILED. */
static int fail_for_silence(const struct server_status *server, struct assertion *a, char **why)
{
    *why = xasprintf("the condition cannot be checked, because %s does not answer", server->name);
    a->is_transient = true;
    return EXIT_FAILED;
}

/* --- assertions about the event log --- */

/* A reset without a quorum belongs to the incident that it ends. */
static bool contains_reset(const struct incident *v, const struct events_log *log)
{
    for (size_t at = v->first; at < v->end; at++)
        if (strcmp(FIELD(&log->events[at], any_event, verb), "reset") == 0) return true;
    return false;
}

/* Returns the index of the incident with which the measured time begins: the last reset of the run, else its first
 * incident. The outage of a start or a reset is removed if it has ended. */
static size_t measured_since(struct incidents *in, const struct events_log *log)
{
    const struct events_run *run = &log->runs[log->n_runs - 1];
    size_t i = in->n;
    bool begins = false;
    while (!begins && i > 0 && in->all[i - 1].run == run) {
        i--;
        begins = strcmp(in->all[i].kind, "boot") == 0 || contains_reset(&in->all[i], log);
    }
    if (begins && in->all[i].over) in->all[i].stopped = false;
    return i;
}

/* A figure from the event log. */
struct measured {
    int64_t is;
    bool is_in_outage; /* the last outage has not ended */
    bool is_running;   /* the cluster has not been stopped */
};

/* Applies measure() to the incidents of the last run, which may be the current one, since its start or its last reset.
 * Returns an exit code; EXIT_FAILED with *why if events of that time are missing. */
static int with_incidents(struct globals *g, int64_t (*measure)(const struct incident *, size_t), struct measured *m,
                          char **why)
{
    struct cluster_handle ensemble;
    struct events_log log;
    struct incidents in;
    int code = recorded_open(g, &ensemble, &log, 0);
    if (code) return code;

    char *gap = events_gap(&log);
    if (gap) code = EXIT_FAILED;
    if (gap) *why = xasprintf("the condition cannot be checked, because the event log is incomplete: %s", gap);
    free(gap);

    incidents_find(&in, &log);
    size_t first = log.n_runs ? measured_since(&in, &log) : in.n;
    *m = (struct measured){.is = measure(in.all + first, in.n - first)};
    if (first < in.n) {
        const struct incident *last = &in.all[in.n - 1];
        m->is_in_outage = last->stopped && !last->over && incident_outage_us(last) < 0;
        m->is_running = last->run->ended_us == 0;
    }
    incidents_free(&in);
    events_log_free(&log);
    cluster_handle_close(&ensemble);
    return code;
}

static int64_t leader_changes(const struct incident *all, size_t n)
{
    int64_t changes = 0, leader = NO_SERVER;
    for (size_t i = 0; i < n; i++) {
        if (all[i].leader_after == NO_SERVER) continue;
        changes += leader != NO_SERVER && all[i].leader_after != leader;
        leader = all[i].leader_after;
    }
    return changes;
}

/* Returns the length of the outage; if it has not ended, until now. For an attached ensemble, adds the maximum delay of
 * its detection. Without probes, the length is OUTAGE_UNKNOWN. */
#define OUTAGE_UNKNOWN INT64_MAX

static int64_t outage_of(const struct incident *v)
{
    int64_t us = incident_outage_us(v);
    if (v->asked && us < 0 && v->over) return OUTAGE_UNKNOWN;
    return incident_unavailable_us(v, clock_us()) + v->within_us;
}

static int64_t longest_outage(const struct incident *all, size_t n)
{
    int64_t longest = 0;
    for (size_t i = 0; i < n; i++) {
        int64_t us = all[i].stopped ? outage_of(&all[i]) : 0;
        if (us > longest) longest = us;
    }
    return longest;
}

static int64_t last_outage(const struct incident *all, size_t n)
{
    while (n > 0 && !all[n - 1].stopped) n--;
    return n > 0 ? outage_of(&all[n - 1]) : 0;
}

static int check_leader_changes(const struct check *c)
{
    struct measured m;
    int code = with_incidents(c->g, leader_changes, &m, c->why);
    if (code) return code;

    judge_number(c->w, c->a, m.is);
    if (m.is_in_outage && !is_decided(c->w, m.is, INT64_MAX))
        c->a->warning =
            "writes are unavailable, so an election may still follow. To include it, use `wait leader` first";
    return EXIT_DONE;
}

static int judge_outage(struct globals *g, int64_t (*measure)(const struct incident *, size_t), struct condition *w,
                        struct assertion *a, char **why)
{
    struct measured m;
    struct bytes text = {0};
    int code = with_incidents(g, measure, &m, why);
    if (code) return code;
    if (m.is == OUTAGE_UNKNOWN) {
        *why = xstrdup(
            "there was no leader for some time, but the length of the write outage was not measured; to measure "
            "it, use `attach --probe`");
        return EXIT_FAILED;
    }

    if (m.is_in_outage) bytes_printf(&text, "at least ");
    if (m.is || m.is_in_outage)
        put_duration(&text, m.is);
    else
        bytes_printf(&text, "none");

    if (m.is_in_outage && !is_decided(w, m.is, INT64_MAX)) {
        *why = xasprintf("the condition cannot be checked, because the outage has not ended: %s; it is %s", a->text,
                         bytes_text(&text));
        a->is_transient = a->is_growing = m.is_running;
        bytes_free(&text);
        return EXIT_FAILED;
    }
    if (m.is_in_outage) a->hint = xstrdup("Writes are still unavailable");
    a->is = bytes_text(&text);
    judge_number(w, a, m.is);
    return EXIT_DONE;
}

static int check_longest_outage(const struct check *c)
{
    return judge_outage(c->g, longest_outage, c->w, c->a, c->why);
}

static int check_last_outage(const struct check *c)
{
    return judge_outage(c->g, last_outage, c->w, c->a, c->why);
}

/* --- assertions about the status --- */

/* Returns the response to a status request, which the caller frees. On failure prints a message, sets *code and returns
 * NULL. */
static json_t *ask_status(struct globals *g, int *code)
{
    struct cluster_handle ensemble;
    *code = cluster_handle_open(&ensemble, g);
    if (*code) return NULL;
    json_t *end = cluster_handle_status(&ensemble);
    cluster_handle_close(&ensemble);
    if (!FIELD(end, result_line, cluster)) {
        *code = talk_end(end);
        if (*code == EXIT_DONE) *code = EXIT_FAILED;
        return NULL;
    }
    return end;
}

/* Returns true if the server is a member, or has been one since the event log began. */
static bool is_known_server(struct globals *g, const struct cluster_status *cluster, int64_t id)
{
    struct cluster_handle ensemble;
    struct events_log log;
    bool has_other_members = cluster->attached || cluster->voters > (int64_t)cluster->n;
    if (has_other_members || id == cluster->leader || cluster_status_server(cluster, id)) return true;
    if (recorded_open(g, &ensemble, &log, 0) != EXIT_DONE) return false;

    bool is_known = false;
    for (size_t i = 0; i < log.n_events; i++) is_known |= log.events[i].sid == id;
    events_log_free(&log);
    cluster_handle_close(&ensemble);
    return is_known;
}

/* Returns EXIT_FAILED if there is a leader that does not answer, because its values may be outdated. */
static int require_leaders_answer(const struct check *c)
{
    const struct server_status *leader = cluster_status_server(c->cluster, c->cluster->leader);
    return leader && leader->state == SERVER_SILENT ? fail_for_silence(leader, c->a, c->why) : EXIT_DONE;
}

static int check_writes(const struct check *c)
{
    int code = require_leaders_answer(c);
    if (code) return code;

    bool are_available = c->cluster->stopped_us == 0;
    judge_word(c->w, c->a, are_available, writes_name(are_available));
    return EXIT_DONE;
}

static int check_epoch(const struct check *c)
{
    int code = require_leaders_answer(c);
    if (code) return code;

    if (c->cluster->leader == NO_SERVER) {
        *c->why = xstrdup("the condition cannot be checked, because there is no leader");
        c->a->is_transient = true;
        return EXIT_FAILED;
    }
    judge_number(c->w, c->a, c->cluster->epoch);
    return EXIT_DONE;
}

static int check_leader(const struct check *c)
{
    int code = require_leaders_answer(c);
    if (code) return code;

    /* `wait leader = zoo4` may precede `add`, but the opposite could never fail. */
    const struct condition *w = c->w;
    bool excludes_server = w->relation == RELATION_OTHER && w->value.number != NO_SERVER;
    if (excludes_server && !is_known_server(c->g, c->cluster, w->value.number)) {
        *c->why = xasprintf("there is no server %s", w->text);
        return EXIT_REFUSED;
    }

    int64_t leader = c->cluster->leader;
    c->a->is = leader != NO_SERVER ? xasprintf("zoo%" PRId64, leader) : xstrdup("none");
    judge_number(w, c->a, leader);
    if (leader == NO_SERVER && w->relation == RELATION_OTHER)
        c->a->warning = "there is no leader. To check for a new leader, use `wait leader` first: "
                        "wait(\"leader\") or untilLeader() in a fixture";
    return EXIT_DONE;
}

static int check_running(const struct check *c)
{
    int64_t running = 0;
    servers_each(server, c->cluster) {
        bool has_process = c->cluster->attached ? server->state != SERVER_UNREACHABLE : server->pid != 0;
        running += has_process && server->state != SERVER_PAUSED;
    }
    judge_number(c->w, c->a, running);
    return EXIT_DONE;
}

static int check_serving(const struct check *c)
{
    const struct server_status *silent = NULL;
    int64_t least = 0, n_silent = 0;
    servers_each(server, c->cluster) {
        if (server->state == SERVER_SILENT) {
            silent = server;
            n_silent++;
        } else {
            least += server->serving;
        }
    }

    if (silent && !is_decided(c->w, least, least + n_silent)) return fail_for_silence(silent, c->a, c->why);
    if (silent) c->a->is = xasprintf("at least %" PRId64, least);
    judge_number(c->w, c->a, least);
    return EXIT_DONE;
}

static int check_lost_writes(const struct check *c)
{
    const struct cluster_status *cluster = c->cluster;
    struct assertion *a = c->a;
    int64_t least = cluster->lost.count;
    if (!cluster->lost.is_exact && !is_decided(c->w, least, INT64_MAX)) {
        const char *reason =
            "the files and answers of the servers do not prove it (docs/reference/storage.md, \"Lost writes\")";
        if (cluster->lost.is_pending)
            reason = "a disk has been emptied or replaced, and no leader has been elected since";
        if (cluster->attached) reason = "the ensemble is attached";
        *c->why =
            xasprintf("the condition cannot be checked, because the number of lost writes is unknown: %s", reason);
        a->is_transient = cluster->lost.is_pending;
        return EXIT_FAILED;
    }

    if (!cluster->lost.is_exact) a->is = xasprintf("at least %" PRId64, least);
    judge_number(c->w, a, least);
    const json_t *last = json_array_get(cluster->lost.losses, json_array_size(cluster->lost.losses) - 1);
    if (last && !a->holds) a->hint = xasprintf("The last loss: %s", FIELD(last, status_loss, text));
    return EXIT_DONE;
}

/* Returns the server that the condition names, or NULL with *why. */
static const struct server_status *subject_server(const struct check *c)
{
    const struct condition *w = c->w;
    const char *id = strncmp(w->of, "zoo", 3) == 0 ? w->of + 3 : w->of;
    servers_each(server, c->cluster)
        if (strcmp(server->name + strlen("zoo"), id) == 0) return server;

    enum relation relation;
    if (relation_parse(w->of, &relation))
        *c->why = condition_needs_server(w->kind, relation, w->text ? w->text : "");
    else
        *c->why = xasprintf("there is no server %s", w->of);
    return NULL;
}

static int check_state(const struct check *c)
{
    const struct server_status *server = subject_server(c);
    if (!server) return EXIT_REFUSED;

    c->a->is = xstrdup(server->state_field);
    c->a->holds = value_is_state_of(&c->w->value, server) == (c->w->relation == RELATION_EQUAL);
    return EXIT_DONE;
}

static int check_role(const struct check *c)
{
    const struct server_status *server = subject_server(c);
    if (!server) return EXIT_REFUSED;
    if (server->state == SERVER_SILENT) return fail_for_silence(server, c->a, c->why);

    judge_word(c->w, c->a, server->role, role_name(server->role));
    return EXIT_DONE;
}

/* --- assertions about a znode --- */

/* Returns the data in quotes, which the caller frees. If it is binary, control characters are escaped. */
static char *data_text(struct slice data)
{
    struct bytes b = {0};
    bytes_u8(&b, '\'');
    if (data.len && (memchr(data.p, 0, (size_t)data.len) || utf8_find_invalid(data.p, (size_t)data.len)))
        terminal_put(&b, data.p, (size_t)data.len);
    else
        bytes_put(&b, data.p, (size_t)data.len);
    bytes_printf(&b, "'");
    return bytes_text(&b);
}

/* Does the same, but replaces the end of long data by its size. */
static char *short_data_text(struct slice data)
{
    enum { SHOWN = 200 };
    if (data.len <= SHOWN) return data_text(data);
    char *begin = data_text(slice_of(data.p, SHOWN)), *text = xasprintf("%s... (%" PRId32 " bytes)", begin, data.len);
    free(begin);
    return text;
}

static struct slice expected_data(const struct condition *w)
{
    return w->data.len > 0 ? bytes_slice(&w->data) : SLICE_OF("");
}

static struct slice data_of(const struct znode_value *znode)
{
    return znode->data.len > 0 ? bytes_slice(&znode->data) : SLICE_OF("");
}

enum { CONTEXT_BYTES = 30 };

/* Returns the data around an offset of at least CONTEXT_BYTES, which the caller frees. */
static char *excerpt_text(struct slice data, int32_t offset)
{
    int32_t from = offset - CONTEXT_BYTES, to = data.len - offset > CONTEXT_BYTES ? offset + CONTEXT_BYTES : data.len;
    char *part = data_text(slice_of(data.p + from, (size_t)(to - from)));
    char *text = xasprintf("...%s%s", part, to < data.len ? "..." : "");
    free(part);
    return text;
}

/* Points out the first difference if a long common prefix hides it. */
static void explain_difference(struct assertion *a, struct slice expected, struct slice actual)
{
    int32_t offset = 0;
    while (offset < expected.len && offset < actual.len && expected.p[offset] == actual.p[offset]) offset++;
    if (offset <= CONTEXT_BYTES) return;

    a->expected = excerpt_text(expected, offset);
    a->actual = excerpt_text(actual, offset);
    a->hint = xasprintf("The data differ at offset %" PRId32 ": expected %s, found %s", offset, a->expected, a->actual);
}

/* Returns true if the condition `znode` or `children` is true for this znode. */
static bool znode_holds(const struct condition *w, const struct znode_value *znode)
{
    /* No number is true for an absent znode. */
    if (w->id == CONDITION_CHILDREN)
        return znode->exists && relation_holds(w->relation, znode->n_children, w->value.number);
    if (!w->text) return znode->exists;

    bool is_same = w->value.is_absent ? !znode->exists : znode->exists && slice_equal(data_of(znode), expected_data(w));
    return is_same == (w->relation == RELATION_EQUAL);
}

static bool compares_data(const struct condition *w)
{
    return w->id == CONDITION_ZNODE && w->text && !w->value.is_absent;
}

/* Returns the hint for a condition `children` that is false only because the parent is absent. The caller frees it. */
static char *absent_parent_hint(const struct condition *w)
{
    struct bytes b = {0};
    bytes_printf(
        &b, "`children` is false while %s is absent. Create it first, or count its ephemeral znodes: %sephemerals %s",
        w->of, w->is_always ? ALWAYS " " : "", w->of);
    if (w->filter.mark) bytes_printf(&b, " since:%s", w->filter.mark);
    bytes_printf(&b, " '%s' %s", relation_text(w->relation), w->text);
    return bytes_text(&b);
}

static void judge_znode(const struct condition *w, struct assertion *a, const struct znode_value *znode)
{
    a->holds = znode_holds(w, znode);
    if (!znode->exists) {
        a->is = xstrdup(VALUE_ABSENT);
        if (a->holds && w->relation == RELATION_OTHER)
            a->warning = "the znode is absent. To check for other data, check first that the znode exists";
        if (a->holds && path_ends_with_star(w->of))
            a->warning = "* is a name here, and no wildcard. To check that a znode has no children, use `children`";
        if (w->id == CONDITION_CHILDREN && relation_holds(w->relation, 0, w->value.number))
            a->hint = absent_parent_hint(w);
    } else if (w->id == CONDITION_CHILDREN) {
        a->is = xasprintf("%" PRId64, znode->n_children);
    } else if (znode->unread_size) {
        a->is = xasprintf("present with %" PRId64 " bytes", znode->unread_size);
    } else {
        a->is = w->options.value_is_file ? short_data_text(data_of(znode)) : data_text(data_of(znode));
        if (!a->holds && w->relation == RELATION_EQUAL) explain_difference(a, expected_data(w), data_of(znode));
    }
}

static int check_znode(const struct check *c)
{
    struct condition *w = c->w;
    struct assertion *a = c->a;
    enum data_need needs = w->id == CONDITION_ZNODE ? NEEDS_SHORT_DATA : NEEDS_NO_DATA;
    if (compares_data(w)) needs = NEEDS_ALL_DATA;

    const struct znode_value *znode = znode_read(&w->znode, c->g, c->cluster, w->of, needs, w->until_us, c->why);
    if (!znode) return EXIT_FAILED;
    judge_znode(w, a, znode);

    if (a->holds && w->id == CONDITION_ZNODE && w->options.is_awaited) {
        a->hint = former_owner_text(c->g, c->cluster, znode->owner, &a->former_owner_ms);
        a->holds = !a->hint;
    }
    return EXIT_DONE;
}

/* --- assertions about what clients cost --- */

/* Completes the reason for an unknown value. Returns the exit code. */
static int explain_unknown(int code, char **why)
{
    if (code != EXIT_FAILED || !*why) return code;
    char *reason = *why;
    *why = xasprintf("the condition cannot be checked, because %s", reason);
    free(reason);
    return code;
}

static void judge_count(const struct condition *w, struct assertion *a, const struct usage_count *count)
{
    struct bytes is = {0};
    bool is_exact = count->least == count->most;
    a->holds = relation_holds(w->relation, count->least, w->value.number);
    a->has_count = true;
    a->warning = count->warning;
    a->count = is_exact ? count->least : -1;
    a->least = count->least;
    if (!is_exact) a->unknown = xstrdup(count->doubt);
    if (count->hint && count->least >= w->value.number) a->hint = xstrdup(count->hint);

    bytes_printf(&is, "%s%" PRId64, is_exact ? "" : "at least ", count->least);
    if (!a->holds && count->examples) bytes_printf(&is, " (%s)", count->examples);
    a->is = bytes_text(&is);
}

/* Judges the result of counting, which has ended with this exit code. Returns the exit code of the check. */
static int judge_counting(const struct condition *w, struct assertion *a, const struct usage_count *count, int code,
                          char **why)
{
    if (code == EXIT_DONE && !is_decided(w, count->least, count->most)) {
        *why = xasprintf("the number of %s is unknown: %s", w->what, count->doubt);
        a->is_transient = count->is_transient;
        code = EXIT_FAILED;
    }
    if (code == EXIT_DONE) judge_count(w, a, count);
    return explain_unknown(code, why);
}

static int check_usage(const struct check *c)
{
    struct cluster_handle ensemble;
    int code = cluster_handle_locate(&ensemble, c->g);
    if (code) return code;

    struct usage_count count;
    code = usage_count(&count, &c->w->filter, &ensemble, c->cluster, c->why);
    code = judge_counting(c->w, c->a, &count, code, c->why);
    usage_count_free(&count);
    cluster_handle_close(&ensemble);
    return code;
}

static int check_sessions(const struct check *c)
{
    const struct server_status *server = subject_server(c);
    if (!server) return EXIT_REFUSED;

    c->w->filter = (struct usage_filter){USAGE_CONNECTION, .server = server->id};
    return check_usage(c);
}

/* --- assertions about the time since a mark --- */

static bool is_about_past(const struct condition *w)
{
    return w->is_always || w->kind->is_about_past;
}

/* Runs a check that reads the transactions since the mark of the condition. */
static int with_past(const struct check *c,
                     int (*check)(struct condition *, const struct past *, struct assertion *, char **))
{
    struct cluster_handle ensemble;
    int code = cluster_handle_locate(&ensemble, c->g);
    if (code) return code;

    const struct past past = {c->g, &ensemble, c->cluster, c->w->filter.mark, c->w->until_us};
    code = check(c->w, &past, c->a, c->why);
    cluster_handle_close(&ensemble);
    return code;
}

static enum truth judge_past_znode(const void *condition, const struct observed *value)
{
    return znode_holds(condition, &value->znode) ? TRUTH_YES : TRUTH_NO;
}

static enum truth judge_past_count(const void *condition, const struct observed *value)
{
    const struct condition *w = condition;
    if (!is_decided(w, value->least, value->most)) return TRUTH_UNKNOWN;
    return relation_holds(w->relation, value->least, w->value.number) ? TRUTH_YES : TRUTH_NO;
}

static enum truth (*const judges[CONDITIONS])(const void *condition, const struct observed *value) = {
#define CONDITION(...)
#define LASTING_CONDITION(ID, CHECK, JUDGE, ...) [CONDITION_##ID] = &JUDGE,
#include "launcher/testing/scenario/condition_list.h"
};

static int check_always(struct condition *w, const struct past *past, struct assertion *a, char **why)
{
    if (compares_data(w) && path_is_within(slice_str(w->of), SLICE_OF("/zookeeper"))) {
        *why = xstrdup("servers change the data below /zookeeper without transactions");
        return explain_unknown(EXIT_FAILED, why);
    }

    struct always_result result;
    int code = always_check(&result, past, &(struct always_query){w->of, &w->filter, judges[w->id], w}, why);
    const struct usage_count count = {result.value.least, result.value.most,
                                      .doubt = "the process of a session is unknown"};
    if (code == EXIT_DONE && w->kind->counts) judge_count(w, a, &count);
    if (code == EXIT_DONE && !w->kind->counts) judge_znode(w, a, &result.value.znode);
    if (compares_data(w) && w->relation == RELATION_OTHER && result.was_absent)
        a->warning = "the znode has been absent. To check that it existed, use `always znode` without a value";
    if (code == EXIT_DONE && !a->holds) {
        a->story = counterexample_story(&result.first, past, &a->violation);
        a->is_final = a->is_past = true;
    }
    always_result_free(&result);
    return explain_unknown(code, why);
}

/* Judges a count of violations, which has ended with this exit code. Frees the count and the first violation. */
static int judge_violations(const struct condition *w, const struct past *past, struct usage_count *count,
                            struct counterexample *first, int code, struct assertion *a, char **why)
{
    code = judge_counting(w, a, count, code, why);

    /* The number cannot decrease. If it is too small, the first violation explains nothing. */
    bool wants_more = w->relation == RELATION_OTHER || w->relation == RELATION_MORE || count->least < w->value.number;
    a->is_final = code == EXIT_DONE && !a->holds && !wants_more;
    if (a->is_final && first->kind == COUNTEREXAMPLE_EXPIRY) expiry_find_zxid(first, past);
    if (a->is_final && first->kind != COUNTEREXAMPLE_NONE) a->story = counterexample_story(first, past, &a->violation);
    counterexample_free(first);
    usage_count_free(count);
    return code;
}

static int count_expirations(struct condition *w, const struct past *past, struct assertion *a, char **why)
{
    struct usage_count count;
    struct counterexample first;
    int code = expirations_count(&count, &first, past, w->filter.client, why);
    return judge_violations(w, past, &count, &first, code, a, why);
}

static int check_expirations(const struct check *c)
{
    return with_past(c, count_expirations);
}

static int count_unlocked_writes(struct condition *w, const struct past *past, struct assertion *a, char **why)
{
    struct usage_count count;
    struct counterexample first;
    int code = unlocked_writes_count(&count, &first, past, w->of, w->filter.lock, why);
    return judge_violations(w, past, &count, &first, code, a, why);
}

static int check_unlocked_writes(const struct check *c)
{
    return with_past(c, count_unlocked_writes);
}

/* --- the znodes of crashed clients --- */

/* Returns true for a condition about the present znodes. */
static bool is_about_znodes(const struct condition *w)
{
    return (w->kind->subject == SUBJECT_ZNODE || w->id == CONDITION_EPHEMERALS) && !is_about_past(w);
}

/* Returns true if a true condition about znodes would be false without this many of the znodes that it examines. */
static bool needs_znodes(const struct condition *w, const struct assertion *a, int64_t n_removed)
{
    if (w->id == CONDITION_ZNODE) return n_removed > 0 && !znode_holds(w, &(struct znode_value){0});

    int64_t count = w->id == CONDITION_CHILDREN ? w->znode.value.n_children : a->least;
    return !relation_holds(w->relation, count > n_removed ? count - n_removed : 0, w->value.number);
}

/* Adds a warning if a true condition about znodes depends on the ephemeral znodes of a client that has crashed. */
static void warn_of_crashed_owners(struct globals *g, const struct condition *w, const struct cluster_status *cluster,
                                   struct assertion *a)
{
    /* The search asks each server, and would delay a result that is already known. */
    servers_each(server, cluster)
        if (server->state == SERVER_SILENT) return;

    struct cluster_handle ensemble;
    bool can_need_znodes = w->relation == RELATION_OTHER || needs_znodes(w, a, INT64_MAX);
    if (!can_need_znodes || cluster_handle_locate(&ensemble, g) != EXIT_DONE) return;

    struct ephemeral_selection selection = {.depth = w->id == CONDITION_ZNODE ? EPHEMERAL_AT : EPHEMERAL_CHILDREN,
                                            .path = w->of};
    if (w->id == CONDITION_EPHEMERALS)
        selection = (struct ephemeral_selection){EPHEMERAL_WITHIN, w->filter.path, w->filter.client};

    int64_t n_left = 0;
    char *warning = crashed_owners_find(&ensemble, cluster, &selection, &n_left);
    if (warning && needs_znodes(w, a, n_left))
        a->crashes = warning;
    else
        free(warning);
    cluster_handle_close(&ensemble);
}

/* --- the check for each condition --- */

static int (*const checks[CONDITIONS])(const struct check *c) = {
#define CONDITION(ID, CHECK, ...)         &CHECK,
#define LASTING_CONDITION(ID, CHECK, ...) &CHECK,
#include "launcher/testing/scenario/condition_list.h"
};

/* Returns true if zoo0 can exist. Only the user's own configurations contain the id 0. */
static bool can_have_zoo0(const struct globals *g)
{
    struct cluster c;
    char *why = NULL;
    bool can = cluster_locate(&c, g, &why) != 0 || attached_is(&c) || cluster_has_users_conf(&c, 0);
    cluster_free(&c);
    free(why);
    return can;
}

static int check(struct globals *g, struct condition *w, struct assertion *a, char **why)
{
    if (w->kind->type == VALUE_LEADER && w->value.number == 0 && !can_have_zoo0(g)) {
        *why =
            xasprintf("unknown value '%s'; no server of this cluster has the id 0. For no leader, write none", w->text);
        return EXIT_USAGE;
    }

    if (w->kind->needs_only_events) return checks[w->id](&(struct check){g, w, NULL, a, why});

    int code;
    json_t *end = ask_status(g, &code);
    if (!end) return code;

    const struct cluster_status cluster = cluster_status_in(end);
    const struct check c = {g, w, &cluster, a, why};
    code = w->is_always ? with_past(&c, check_always) : checks[w->id](&c);

    if (code == EXIT_DONE && a->holds && is_about_znodes(w)) warn_of_crashed_owners(g, w, &cluster, a);
    json_decref(end);
    return code;
}

/* Returns true if a later transaction can change the result of a true condition about the past. */
static bool is_provisional(const struct condition *w, const struct assertion *a)
{
    return a->holds && is_about_past(w) && (w->is_always || !is_decided(w, a->count, INT64_MAX));
}

/* An election is much shorter than a reconnect, so a test can get here before its service has reacted to a fault. This
 * waits for the clients, and replaces the result of the check that began at checked_us. */
static int recheck_with_clients(struct globals *g, struct condition *w, int64_t checked_us, struct assertion *a,
                                char **why)
{
    struct cluster_handle ensemble;
    int code = cluster_handle_locate(&ensemble, g);
    if (code) return code;

    /* Any client can change a znode, but a session expires only because of its own client. */
    struct pending_verdict verdict = {.checked_us = checked_us, .until_us = w->until_us};
    if (w->id == CONDITION_EXPIRATIONS) {
        verdict.selected = w->filter.client;
        verdict.covers_ended = true;
    }

    char *uncovered = NULL, *crashes = NULL;
    if (clients_wait_for_verdict(&ensemble, &verdict, &uncovered, &crashes)) {
        /* The wait must not use up the time in which the leader can answer. */
        if (w->until_us < INT64_MAX) w->until_us += clock_us() - checked_us;
        assertion_free(a);
        a->text = condition_text(w);
        code = check(g, w, a, why);
    }
    a->uncovered = uncovered;
    a->crashes = crashes;
    cluster_handle_close(&ensemble);
    return code;
}

/* --- conditions --- */

void assertion_free(struct assertion *a)
{
    free(a->text);
    free(a->is);
    free(a->unknown);
    free(a->hint);
    free(a->uncovered);
    free(a->crashes);
    free(a->expected);
    free(a->actual);
    free(a->story);
    json_decref(a->violation);
    *a = (struct assertion){0};
}

char *assertion_value_text(const struct assertion *a)
{
    return a->story ? xasprintf("%s. %s", a->is, a->story) : xstrdup(a->is);
}

char *assertion_failure(const struct assertion *a)
{
    struct bytes b = {0};
    bytes_printf(&b, "%s; it %s %s", a->text, a->is_past ? "was" : "is", a->is);
    if (a->story) bytes_printf(&b, ". %s", a->story);
    if (a->hint) bytes_printf(&b, ". %s", a->hint);
    return bytes_text(&b);
}

void assertion_warn(const struct assertion *a)
{
    const char *const warnings[] = {a->warning, a->uncovered, a->crashes};
    for (size_t i = 0; a->holds && i < sizeof warnings / sizeof *warnings; i++)
        if (warnings[i]) talk_warning(NULL, "%s holds, but %s", a->text, warnings[i]);
}

/* The output of `assert --json`. */
struct assertion_object {
    const char *assert;
    bool holds;
    const char *is;
    int64_t count;
    const char *unknown, *expected, *actual, *story;
    json_t *violation;
};

json_t *assertion_json(const struct assertion *a)
{
    json_t *line = OBJECT(assertion_object, (assert, a->text), (holds, a->holds), (is, a->is));
    if (a->has_count) FIELD_SET(line, assertion_object, count, NULL_UNLESS(a->count >= 0, a->count));
    if (a->unknown) FIELD_SET(line, assertion_object, unknown, a->unknown);
    if (a->actual) FIELDS_SET(line, assertion_object, (expected, a->expected), (actual, a->actual));
    if (a->story) FIELDS_SET(line, assertion_object, (story, a->story), (violation, json_incref(a->violation)));
    return line;
}

char *condition_text(const struct condition *w)
{
    struct bytes b = {0};
    bytes_printf(&b, "%s%s", w->is_always ? ALWAYS " " : "", w->what);
    if (w->of) bytes_printf(&b, " %s", w->of);
    for (int i = 0; i < w->n_filters; i++) bytes_printf(&b, " %s", w->filters[i]);

    char *data = w->options.value_is_file ? short_data_text(expected_data(w)) : NULL;
    if (w->text) bytes_printf(&b, " %s %s", relation_text(w->relation), data ? data : w->text);
    if (w->last_filter) bytes_printf(&b, " %s", w->last_filter);
    free(data);
    return bytes_text(&b);
}

int condition_check(struct condition *w, struct globals *g, int64_t until_us, struct assertion *a, char **why)
{
    *a = (struct assertion){.text = condition_text(w)};
    w->until_us = until_us;
    int64_t checked_us = clock_us();
    int code = check(g, w, a, why);
    if (code == EXIT_DONE && is_provisional(w, a)) code = recheck_with_clients(g, w, checked_us, a, why);

    if (code == EXIT_FAILED && *why) {
        a->is = xstrdup("unknown");
        a->unknown = xstrdup(*why);
    }
    return code;
}

void condition_suggest_wait(const struct condition *w, struct globals *g, struct assertion *a)
{
    struct cluster_handle ensemble;
    if (!is_about_znodes(w) || cluster_handle_locate(&ensemble, g) != EXIT_DONE) return;

    /* A lost or repeated write also follows a reconnect, and no wait repairs it. */
    if (clients_may_be_recovering(&ensemble, clock_us() - ((int64_t)KNOWN_WITHIN_MS * US_PER_MS))) {
        char *first = a->hint;
        a->hint = xasprintf("%s%sA client is away or has just reconnected. To check an effect of its recovery, use "
                            "`wait` with this condition (`await` in Java and Go). If that fails, look for a write that "
                            "the client has lost or repeated",
                            first ? first : "", first ? ". " : "");
        free(first);
    }
    cluster_handle_close(&ensemble);
}
