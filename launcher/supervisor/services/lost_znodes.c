/* Turns the reports of the leader into readings for the comparison of each service. */
#include "launcher/supervisor/services/lost_znodes.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "control/ephemeral_fields.h"
#include "control/request_trace.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/supervisor/services/services.h"
#include "os/clock.h"
#include "wire/proto.h"

constexpr int READ_EVERY_US = 400000;
constexpr size_t COMPARISONS_KEPT = 50;
constexpr size_t PATHS_LISTED = 10;

/* --- results --- */

static json_t *comparison_json(const struct znode_return *r)
{
    static const char *const states[] = {[RETURN_PENDING] = "pending", [RETURN_MISSING] = ZNODES_MISSING,
                                         [RETURN_BACK] = "back",       [RETURN_TAKEN] = "taken",
                                         [RETURN_EXCUSED] = "excused", [RETURN_UNKNOWN] = "unknown"};
    bool lists_all = r->state != RETURN_MISSING && r->state != RETURN_TAKEN;
    json_t *paths = json_array();
    int64_t count = 0;
    for (size_t i = 0; i < r->n_lost; i++) {
        if (!lists_all && !r->lost[i].is_missing) continue;
        if (json_array_size(paths) < PATHS_LISTED) json_array_append_new(paths, word_json(r->lost[i].path));
        count++;
    }

    json_t *one = OBJECT(lost_znodes, (state, states[r->state]), (paths, paths), (count, count), (lost_us, r->lost_us),
                         (taker, r->taker));
    if (r->state == RETURN_TAKEN) FIELD_SET(one, lost_znodes, same_path, r->has_same_path);
    return one;
}

static bool is_open(const struct service *service)
{
    return service->znodes.open.n_lost > 0;
}

static void end_comparison(struct service *service)
{
    struct service_znodes *z = &service->znodes;
    int64_t ended_us = z->open.state == RETURN_BACK ? z->open.back_us : clock_us();
    json_array_append_new(z->ended, FIELD_SET(comparison_json(&z->open), lost_znodes, ended_us, ended_us));
    if (json_array_size(z->ended) > COMPARISONS_KEPT) json_array_remove(z->ended, 0);

    znode_return_free(&z->open);
    event_del(z->timer);
}

void lost_znodes_take_exit(struct service *service)
{
    if (service->znodes.open.state == RETURN_MISSING) end_comparison(service);
}

json_t *lost_znodes_json(const struct service *service)
{
    const json_t *ended = service->znodes.ended;
    if (is_open(service)) return comparison_json(&service->znodes.open);
    return json_copy(json_array_get(ended, json_array_size(ended) - 1));
}

json_t *lost_znodes_history(const struct service *service)
{
    json_t *all = json_copy(service->znodes.ended);
    if (is_open(service)) json_array_append_new(all, comparison_json(&service->znodes.open));
    return all;
}

/* --- sessions --- */

/* Returns the last event of a session that is a connection or has one of two further kinds. Without such an event, the
 * result has no line. */
static struct event_line last_event_of(const struct kept_session *session, enum trace_kind a, enum trace_kind b)
{
    for (size_t i = json_array_size(session->events); i-- > 0;) {
        const struct event_line event = event_line_of(json_array_get(session->events, i));
        bool connects = event.kind == TRACE_SESSION_OPENED || event.kind == TRACE_SESSION_RESUMED;
        if (connects || event.kind == a || event.kind == b) return event;
    }
    return (struct event_line){.kind = TRACE_KINDS};
}

/* Returns true if the service runs, and has a session that has not ended. */
static bool has_session(const struct service *service)
{
    if (service->state != SERVICE_RUNNING) return false;

    kept_sessions_each(session, service)
    {
        enum trace_kind kind = last_event_of(session, TRACE_SESSION_EXPIRED, TRACE_SESSION_CLOSED).kind;
        bool is_deleted = session->counts != NULL; /* by `reset` */
        if (!is_deleted && (kind == TRACE_SESSION_OPENED || kind == TRACE_SESSION_RESUMED)) return true;
    }
    return false;
}

/* --- readings --- */

/* Returns the znodes of a report, which the caller frees. They borrow their texts. */
static struct seen_znode *znodes_of(const struct supervisor *s, const json_t *report)
{
    const json_t *list = FIELD(report, ephemerals_report, ephemerals);
    struct seen_znode *all = xcalloc(json_array_size(list) + 1, sizeof *all);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *one = json_array_get(list, i);
        const struct kept_session *owner = kept_session_find(s, FIELD(one, ephemeral_fields, owner));
        all[i] = (struct seen_znode){.path = FIELD(one, ephemeral_fields, path),
                                     .session = FIELD(one, ephemeral_fields, owner),
                                     .created_us = FIELD(report, any_event, t) -
                                                   (FIELD(one, ephemeral_fields, age_ms) * US_PER_MS),
                                     .siblings = FIELD(one, ephemeral_fields, siblings),
                                     .service = owner ? service_name(owner->service) : NULL};
    }
    return all;
}

/* Sets `has_released` for the znodes of one session, from the requests that the servers have counted. */
static void find_releases(const struct kept_session *session, struct seen_znode *znodes, size_t n)
{
    struct usage_list requests = kept_session_deletions(session);
    usage_each(request, &requests) {
        struct usage_part part;
        for (struct slice rest = request->text; usage_part_next(&rest, request->type, &part);) {
            if (part.type != OP_DELETE || request->successes == 0) continue;

            char *deleted = xasprintf("%.*s", SLICE_ARG(part.path));
            for (struct seen_znode *z = znodes; z < znodes + n; z++) {
                size_t len = znode_parent_length(z->path);
                bool is_sibling = znode_parent_length(deleted) == len && strncmp(deleted, z->path, len) == 0;
                bool may_be_sibling =
                    (request->flags & USAGE_SHORTENED) && path_is_within(slice_str(z->path), part.path);

                /* Many services delete the znode of their previous session before they register. */
                bool is_repeated = request->successes > 1 || strcmp(deleted, z->path) != 0;
                z->has_released |= (is_sibling || may_be_sibling) && is_repeated;
            }
            free(deleted);
        }
    }
    usage_list_free(&requests);
}

static void step(struct service *service, const struct znode_reading *reading)
{
    struct service_znodes *z = &service->znodes;
    z->open.service = service_name(service);
    znode_return_step(&z->open, reading);
    if (z->open.state > RETURN_MISSING) end_comparison(service);
}

static void take_expiry(const struct kept_session *session, const json_t *report, struct znode_reading expiry,
                        struct seen_znode *znodes)
{
    struct service *service = session->service;
    const struct event_line last = last_event_of(session, TRACE_SESSION_LEFT, TRACE_SESSION_LEFT);
    expiry.disconnected_us = expiry.at_us - (FIELD(report, ephemerals_report, silent_ms) * US_PER_MS);
    if (last.kind == TRACE_SESSION_LEFT && last.at_us < expiry.disconnected_us) expiry.disconnected_us = last.at_us;
    if (znode_reading_has_young(&expiry)) find_releases(session, znodes, expiry.n);

    /* The session can have ended the previous comparison, because it had all znodes again. */
    if (is_open(service)) step(service, &expiry);
    if (!is_open(service)) step(service, &expiry);
    event_add(service->znodes.timer, &(struct timeval){.tv_usec = READ_EVERY_US});
}

/* Ends the comparison of a service whose znodes cannot be read. Znodes that were missing remain so. */
static void give_up(struct service *service)
{
    if (service->znodes.open.state == RETURN_MISSING) return;
    service->znodes.open.state = RETURN_UNKNOWN;
    end_comparison(service);
}

bool lost_znodes_take_answer(struct supervisor *s, const json_t *answer)
{
    const json_t *list = FIELD(answer, ephemerals_report, ephemerals);
    if (!list || list_empty(&s->services)) return list != NULL;

    kept_sessions_update(s);
    struct seen_znode *znodes = znodes_of(s, answer);
    struct znode_reading reading = {.at_us = FIELD(answer, any_event, t), .znodes = znodes, .n = json_array_size(list)};
    bool is_incomplete = FIELD(answer, ephemerals_report, is_incomplete);

    const struct kept_session *lost = kept_session_find(s, FIELD(answer, ephemerals_report, lost_session));
    struct service *asked = service_by_id(s, FIELD(answer, ephemerals_report, about));
    if (lost && is_incomplete) {
        if (!is_open(lost->service)) lost->service->znodes.open.lost_us = reading.at_us;
        give_up(lost->service);
    } else if (lost && reading.n > 0) {
        take_expiry(lost, answer, reading, znodes);
    } else if (asked && is_open(asked)) {
        reading.has_session = has_session(asked);
        if (is_incomplete)
            give_up(asked);
        else
            step(asked, &reading);
    }
    free(znodes);
    return true;
}

/* Ends the comparison if the service was stopped. Otherwise asks the leader for the znodes. */
static void on_timer([[maybe_unused]] evutil_socket_t fd, [[maybe_unused]] short what, void *arg)
{
    struct service *service = arg;
    const struct service_znodes *z = &service->znodes;
    if (!service_state_is_alive(service->state)) {
        end_comparison(service);
        return;
    }

    struct server *leader = leader_now(service->of);
    if (!leader || !leader->channel || service->of->outage_cause != OUTAGE_NONE) return;
    if (leader->member_adapter) {
        give_up(service);
        return;
    }

    struct bytes parents = {0};
    for (size_t i = 0; i < z->open.n_lost; i++)
        bytes_printf(&parents, "%.*s\n", (int)znode_parent_length(z->open.lost[i].path), z->open.lost[i].path);
    if (parents.len > EPHEMERALS_BYTES_MOST) {
        give_up(service);
    } else {
        /* server_message() would let commands wait for the answer. */
        json_t *message = OBJECT(ephemerals_request, (cmd, "ephemerals"), (about, service->id),
                                 (parents, text_hex_json(bytes_text(&parents))));
        char *line = json_dumps(message, JSON_COMPACT);
        evbuffer_add_printf(bufferevent_get_output(leader->channel), "%s\n", line);
        free(line);
        json_decref(message);
    }
    bytes_free(&parents);
}

void service_znodes_init(struct service *service)
{
    service->znodes = (struct service_znodes){.ended = json_array(),
                                              .timer = event_new(service->of->base, -1, EV_PERSIST, on_timer, service)};
}

void service_znodes_free(struct service *service)
{
    znode_return_free(&service->znodes.open);
    json_decref(service->znodes.ended);
    event_free(service->znodes.timer);
}
