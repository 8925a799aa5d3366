/* Runs `log --server all` for `watch`, whenever the logs may have changed. */
#include "launcher/tools/watch/watch_logs.h"

#include <stdlib.h>

#include "base/xalloc.h"

/* After a reading, the next one waits for PAUSE_US, and for PAUSE_FACTOR times its duration. */
enum { PAUSE_US = 300 * 1000, PAUSE_FACTOR = 5 };

/* A reading would compete with a quick election for the processors. In microseconds. */
enum { ELECTION_US = 200 * 1000 };

/* During an outage, a leader can log proposals without a change of its zxid. In microseconds. */
enum { DURING_OUTAGE_US = 2 * 1000 * 1000 };

/* Returns a number that changes with each event and each applied transaction. */
static uint64_t stamp_of(const struct watch_model *m)
{
    enum { FACTOR = 1000003 };
    uint64_t stamp = m->history.log.n_events + 1;
    for (size_t i = 0; i < m->n; i++) stamp = (stamp * FACTOR) + (uint64_t)m->servers[i].zxid;
    return stamp;
}

static void take_output(struct watch_log_reader *r, struct watch_model *m)
{
    while (worker_read(&r->child, 0)) continue;
    if (!r->child.has_closed) return;

    free(m->logs);
    m->logs = xasprintf("%.*s", SLICE_ARG(bytes_slice(&r->child.unread)));
    worker_end(&r->child, 0);
    r->next_us = m->now_us + PAUSE_US + (PAUSE_FACTOR * (m->now_us - r->begun_us));
}

void watch_logs_poll(struct watch_log_reader *r, struct watch_model *m, const char *dir, bool is_visible)
{
    if (r->child.pid) take_output(r, m);

    bool is_electing = m->stopped_us && m->now_us - m->stopped_us < ELECTION_US;
    if (r->child.pid || !is_visible || is_electing || m->now_us < r->next_us) return;

    uint64_t stamp = stamp_of(m);
    bool may_have_proposals = m->stopped_us && m->leader != NO_SERVER && m->now_us - r->begun_us > DURING_OUTAGE_US;
    if (stamp == r->stamp && !may_have_proposals) return;

    r->stamp = stamp;
    r->begun_us = m->now_us;
    char *why = NULL, *line = xasprintf("log --server all -n %d", WATCH_LOG_ROWS);
    if (!worker_begin(&r->child, &(struct worker_spec){.line = line, .dir = dir, .reports_errors = true}, &why)) {
        free(m->logs);
        m->logs = why;
    }
    free(line);
}

void watch_logs_end(struct watch_log_reader *r)
{
    worker_end(&r->child, 0);
}
