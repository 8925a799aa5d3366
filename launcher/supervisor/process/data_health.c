/* Receives or finds the reason why a server cannot load its data. */
#include "launcher/supervisor/process/data_health.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/file_damage.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/disks/data_files.h"
#include "launcher/disks/diagnosis.h"
#include "launcher/supervisor/process/control.h"
#include "os/clock.h"

enum { POLL_US = 2000 };

struct data_check {
    struct member member; /* a copy for the thread */
    pthread_t thread;
    bool has_thread;
    struct event *poll;
    json_t *result;
    atomic_bool has_result;
};

/* --- the check --- */

static void *run_check(void *arg)
{
    struct data_check *check = arg;
    check->result = damage_diagnose(member_engine_disk(&check->member));
    check->has_result = true;
    return NULL;
}

static bool proves_damage(const json_t *reason)
{
    return FIELD_HAS(reason, TRACE_LOAD_FAILED, part);
}

static void end_check(struct server *v)
{
    struct data_check *check = v->data.check;
    if (check->has_thread) pthread_join(check->thread, NULL);
    v->data.check = NULL;

    if (proves_damage(check->result)) {
        json_decref(v->data.reason);
        v->data.reason = json_incref(check->result);
    }
    if (v->data.reason) send_own(v->of, TRACE_LOAD_FAILED, clock_us(), v->member->id, json_copy(v->data.reason));

    json_decref(check->result);
    event_free(check->poll);
    member_free(&check->member);
    free(check);
    supervisor_end_iteration_soon(v->of);
}

static void on_poll(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct server *v = arg;
    if (v->data.check->has_result) end_check(v);
}

void data_health_check(struct server *v)
{
    struct data_check *check = v->data.check = xcalloc(1, sizeof *check);
    v->data.stamp = data_files_stamp(DISK_OF(v->member));
    member_copy(&check->member, v->member);
    check->has_thread = pthread_create(&check->thread, NULL, run_check, check) == 0;
    if (!check->has_thread) run_check(check);

    check->poll = event_new(v->of->base, -1, EV_PERSIST, on_poll, v);
    event_add(check->poll, &(struct timeval){.tv_usec = POLL_US});
}

/* --- the reason --- */

void data_health_clear(struct server *v)
{
    if (v->data.check) end_check(v);
    json_decref(v->data.reason);
    v->data.reason = NULL;
}

void data_health_take_report(struct server *v, const json_t *event)
{
    data_health_clear(v);
    v->data.reason = json_deep_copy(event);
    v->data.stamp = data_files_stamp(DISK_OF(v->member));
}

void data_health_take_crash(struct server *v)
{
    const struct member_kind *kind = member_kind(v->member->engine);
    if (!kind->failed_to_load || !kind->failed_to_load(v->member->log)) return;

    data_health_clear(v);
    v->data.reason = json_object();
    data_health_check(v);
}

enum obstacle data_health_obstacle(const struct server *v)
{
    bool has_reason = v->data.reason && !supervise_alive(v->state) && v->member->membership != MEMBER_GONE;
    if (!has_reason || v->data.stamp != data_files_stamp(DISK_OF(v->member))) return OBSTACLE_NONE;
    return proves_damage(v->data.reason) ? OBSTACLE_DAMAGED : OBSTACLE_UNREADABLE;
}

bool server_is_damaged(const struct server *v)
{
    return data_health_obstacle(v) == OBSTACLE_DAMAGED;
}

static bool has_undamaged_quorum(const struct supervisor *s)
{
    member_set undamaged = s->cluster->unlisted;
    for (size_t i = 0; i < s->n; i++)
        if (!server_is_damaged(&s->servers[i])) undamaged |= member_bit((int)i);
    return is_quorum(&s->cluster->quorum, undamaged);
}

json_t *server_damage_json(const struct server *v)
{
    if (!server_is_damaged(v)) return NULL;

    const json_t *reason = v->data.reason;
    char *text = damage_text(reason);
    json_t *damage = OBJECT(
        status_damage, (part, FIELD(reason, TRACE_LOAD_FAILED, part)), (file, FIELD(reason, TRACE_LOAD_FAILED, file)),
        (intact, FIELD(reason, TRACE_LOAD_FAILED, intact)), (text, text), (can_copy, has_undamaged_quorum(v->of)),
        (can_move, member_has_managed_data(v->member)), (can_salvage, FIELD(reason, TRACE_LOAD_FAILED, can_salvage)));
    free(text);
    return damage;
}
