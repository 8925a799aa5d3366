/* Records the injected faults in the history. Many files inject faults, so this one samples their effect on the links,
 * disks, clocks and processes. It reads nothing from the cores. */
#include "tests/sim/sim_history.h"

#include <stdlib.h>

#include "tests/sim/sim_link.h"
#include "tests/sim/sim_quorum.h"

enum { SAMPLE_US = 20 * 1000 };

/* --- servers with a fault since the last sample --- */

/* Returns whether the process, the disk or a connection of the server has had a fault. */
static bool has_own_fault(const struct sim_server *s, int64_t since)
{
    const struct disk *d = &s->disk;
    if (!s->core || s->boots != s->world->history->boots[s->index] || s->paused_until > since) return true;
    if (d->slow_until > since || d->failing_until > since || d->snap_held_until > since) return true;
    if (d->extra_us > 0) return true;
    if (s->foreign || s->got_gap || s->differs || s->omitted != 0) return true;

    /* A write that began during a fault may end long after the fault. */
    if (d->log_done.node.slot != 0 && d->log_done.node.key > s->world->now + MS(50)) return true;
    if (d->stalled_until > s->world->now + MS(50)) return true;

    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&s->ends, &at));) {
        const struct end *e = slot->value;
        if (e->stalled_until > since) return true;
    }
    return false;
}

/* Returns whether the clock has jumped, or has run at another rate than the plan allows. */
static bool has_wrong_clock(const struct sim_server *s, int64_t since)
{
    const struct world *w = s->world;
    int64_t passed = w->now - since, error = server_clock(s) - w->history->clock_us[s->index] - passed;
    return llabs(error) > passed * w->plan.drift_ppm / 1000000 + 2;
}

static bool is_disturbed(const struct world *w, int a, int b)
{
    return w->cut[a][b] || w->cut[b][a] || w->lag_us[a][b] > 0 || w->lag_us[b][a] > 0;
}

/* Removes servers from `healthy` until no cut or delay affects the remaining ones. A server with many such links is
 * removed first, so that an isolated server counts as one fault. */
static void remove_disturbed(const struct world *w, bool healthy[SERVERS_MAX])
{
    for (int i = 0; i < w->n_servers; i++)
        for (int k = 0; k < w->n_clients; k++) healthy[i] &= !is_disturbed(w, i, SERVERS_MAX + k);

    for (;;) {
        int worst = -1, most = 0;
        for (int i = 0; i < w->n_servers; i++) {
            int links = 0;
            for (int k = 0; k < w->n_servers && healthy[i]; k++) links += healthy[k] && is_disturbed(w, i, k);
            if (links <= most) continue;
            worst = i;
            most = links;
        }
        if (worst < 0) return;
        healthy[worst] = false;
    }
}

/* --- records --- */

static struct history_fault *fault_add(struct world *w, const char *kind, uint64_t servers, int64_t since)
{
    struct client_history *h = &w->history->recorded;
    size_t at = history_fault_add(h, kind, "", false, since);
    h->faults[at].servers = servers;
    h->faults[at].ended_us = w->now + 1;
    return &h->faults[at];
}

static void sample_fire(struct world *w, struct timer *t)
{
    struct sim_history *own = w->history;
    struct client_history *h = &own->recorded;
    int64_t since = own->sampled_at;
    bool healthy[SERVERS_MAX] = {false}, hastens_time = false;

    for (int i = 0; i < w->n_servers; i++) {
        const struct sim_server *s = &w->servers[i];
        bool wrong_clock = has_wrong_clock(s, since);
        healthy[i] = !wrong_clock && !has_own_fault(s, since);
        hastens_time |= wrong_clock;
        own->boots[i] = s->boots;
        own->clock_us[i] = server_clock(s);
    }
    remove_disturbed(w, healthy);
    own->sampled_at = w->now;
    timer_set(w, t, w->now + SAMPLE_US);

    /* The checker knows neither weights nor changes of the members. If the healthy servers may be too few, it gets a
     * fault of all servers. */
    uint64_t servers = 0;
    for (int i = 0; i < w->n_servers; i++) servers |= healthy[i] ? 0 : history_server_bit((int)w->servers[i].sid);
    if (servers == 0) return;
    if (w->plan.changes || !sim_is_quorum(&w->plan, healthy)) servers = HISTORY_ALL_SERVERS;

    struct history_fault *last = h->n_faults > 0 ? &h->faults[h->n_faults - 1] : NULL;
    bool continues = last && last->ended_us >= since && last->servers == servers && last->hastens_time == hastens_time;
    if (continues)
        last->ended_us = w->now + 1;
    else
        fault_add(w, "lasting", servers, since)->hastens_time = hastens_time;
}

void record_faults(struct world *w)
{
    struct sim_history *own = w->history;
    for (int i = 0; i < w->n_servers; i++) own->clock_us[i] = server_clock(&w->servers[i]);
    own->sampled_at = w->now;
    own->sample.fire = sample_fire;
    timer_set(w, &own->sample, w->now + SAMPLE_US);
}

void record_fault(struct world *w, const char *kind)
{
    if (w->history) fault_add(w, kind, HISTORY_ALL_SERVERS, w->now);
}

void record_control(const struct sim_server *s, const struct event *e)
{
    struct world *w = s->world;
    if (e->type == EV_STEP_DOWN) record_fault(w, "stepdown");
    if (e->type == EV_EXPIRE && w->history) fault_add(w, "expire", 0, w->now)->expires = e->id;
}
