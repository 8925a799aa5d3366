/* Finds the reason why a run makes no progress: an open watch, a repeated request, or a stalled client. Pure. */
#include "launcher/tools/explore/judge/finding.h"
#include "launcher/tools/explore/plan/races.h"
#include "wire/proto.h"

bool finding_is_of_library(const struct logged *r)
{
    return logged_concerns(r, "/zookeeper/config");
}

bool finding_is_of_program(const struct logged *r)
{
    return !r->is_event && !r->in_fixture && r->op != OP_CLOSE_SESSION && !finding_is_of_library(r);
}

const struct logged *finding_open_watch(const struct request_log *l, int session, size_t end, bool of_znode)
{
    const struct logged *watch = NULL;
    for (size_t i = 0; i < end; i++) {
        const struct logged *r = &l->list[i];
        if (r->session != session) continue;
        if (logged_watches(r, of_znode) && !finding_is_of_library(r)) watch = r;
        if (r->is_event && watch && slice_equal(logged_path(r), logged_path(watch))) watch = NULL;
    }
    return watch;
}

const struct logged *finding_endless_request(const struct request_log *l)
{
    if (l->n == 0) return NULL;
    const struct logged *last = &l->list[l->n - 1];
    if (last->is_event) return NULL;
    return last->repeats >= POLL_REPEATS || (l->nth_most && last->nth > l->nth_most) ? last : NULL;
}

const struct logged *finding_wait(const struct request_log *l)
{
    const struct logged *endless = finding_endless_request(l);
    const struct logged *hit = l->hit ? request_log_lost(l) : request_log_late(l);
    return endless || !hit ? endless : finding_open_watch(l, hit->session, l->n, false);
}

const struct logged *finding_rejected_write(const struct request_log *l, const struct baseline *usual)
{
    static char yes;
    struct map harmless = {0};   /* the names of writes that are usually rejected, or that have succeeded in the end */
    struct map rejections = {0}; /* their number, by the name. A client may open a new session for each attempt */
    const struct logged *found = NULL;
    for (const struct request_log *u = usual->logs; u < usual->logs + usual->n_logs; u++)
        for (size_t i = 0; i < u->n; i++)
            if (logged_error(&u->list[i]) != 0) map_put(&harmless, request_name_key(u->list[i].name), &yes);
    for (size_t i = l->n; i-- > l->hit && !found;) {
        const struct logged *r = &l->list[i];
        if (!r->writes || map_get(&harmless, request_name_key(r->name))) continue;
        if (logged_succeeded(r)) map_put(&harmless, request_name_key(r->name), &yes);
        if (logged_error(r) == 0) continue;
        uintptr_t later = (uintptr_t)map_get(&rejections, request_name_key(r->name));
        map_put(&rejections, request_name_key(r->name), (void *)(later + 1));
        if (later >= POLL_REPEATS) found = r;
    }
    map_free(&rejections);
    map_free(&harmless);
    return found;
}

/* Returns the index of the next request or event; l->n if there is none. Requests that were already under way on a
 * broken connection are skipped, and so are those of the client library. */
static size_t next_activity(const struct request_log *l, size_t at)
{
    const struct logged *r = &l->list[at];
    do at++;
    while (at < l->n && ((r->lost && l->list[at].conn == r->conn) || finding_is_of_library(&l->list[at])));
    return at;
}

struct stall finding_stall(const struct evidence *e, const struct baseline *usual)
{
    const struct request_log *l = &e->log;
    const struct logged *hit = NULL;
    struct stall stall = {0};
    if (fault_has(e->point->fault, POINT_IS_LONG) || usual->pause_most_us == 0) return stall;
    for (size_t at = 0, next; at < l->n; at = next) {
        const struct logged *r = &l->list[at];
        if (r->lost) hit = r;
        next = next_activity(l, at);
        int64_t us = (next < l->n ? l->list[next].at_us : l->ended_us) - r->at_us;
        if (!hit || next == l->restart) continue; /* a new process may need long to start */
        if (us <= usual->pause_most_us || us <= (l->ended_us - hit->at_us) / 2) continue;
        bool is_back = r->back_us && r->back_us - r->at_us <= usual->pause_most_us;
        stall = (struct stall){r, us, r->lost && fault_has(e->point->fault, POINT_DISCONNECTS) && !is_back};
    }
    return stall;
}
