/* Merges the records of requests, and selects those around a fault. */
#include "launcher/tools/run/run_record.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/testing/workload/traffic_options.h"
#include "os/files/file.h"
#include "wire/proto.h"

/* The values of run_record.sessions. */
static char of_test, of_traffic;

/* An excerpt has this many frames before the fault, and after it. */
enum { FRAMES_AROUND = 64 };

/* --- reading --- */

static int32_t frame_xid(struct slice frame)
{
    struct cursor c = cursor_slice(frame);
    return cursor_i32(&c);
}

static bool is_request_or_reply(const struct traced_frame *f)
{
    bool has_frame = f->kind == TRACED_REQUEST || f->kind == TRACED_REPLY || f->kind == TRACED_LOST;
    return has_frame && frame_xid(f->frame) >= XID_NOTIFICATION; /* pings and renewals of watches are below */
}

static void note_session(struct run_record *r, const struct traced_frame *f, const char *traffic_root)
{
    struct slice path = f->kind == TRACED_REQUEST && traffic_root ? request_path(f->frame) : SLICE_NULL;
    bool is_traffic = path.len > 0 && (size_t)path.len >= strlen(traffic_root) &&
                      memcmp(path.p, traffic_root, strlen(traffic_root)) == 0;
    if (f->session != 0 && (is_traffic || !map_get(&r->sessions, (uint64_t)f->session)))
        map_put(&r->sessions, (uint64_t)f->session, is_traffic ? &of_traffic : &of_test);
}

/* Adds the frames of a server. The last one is incomplete if the server was killed while it wrote. */
static void add_frames(struct run_record *r, struct slice file, int id, const char *traffic_root)
{
    for (struct cursor all = cursor_slice(file);;) {
        struct slice one;
        struct traced_frame f;
        jute_get_buffer(&all, &one);
        if (all.bad || one.len <= 0) return;
        struct cursor c = cursor_slice(one);
        if (!traced_frame_get(&c, &f)) return;
        note_session(r, &f, traffic_root);
        if (!is_request_or_reply(&f)) continue;
        f.conn = (int32_t)((uint32_t)f.conn << 8 | (uint32_t)id); /* each server numbers its connections from 1 */
        if (r->n == r->cap) r->frames = xrealloc(r->frames, (r->cap = 2 * r->cap + 64) * sizeof *r->frames);
        r->frames[r->n++] = f;
    }
}

/* Frames of one server with the same time keep the order of their file. */
static int frames_by_time(const void *pa, const void *pb)
{
    const struct traced_frame *a = pa, *b = pb;
    uintptr_t place_a = (uintptr_t)a->frame.p, place_b = (uintptr_t)b->frame.p;
    if (a->at_us != b->at_us) return a->at_us < b->at_us ? -1 : 1;
    return (place_a > place_b) - (place_a < place_b);
}

/* The paths do not identify a session before its first request, and some systems do not report its process. */
static void note_sessions_of_traffic(struct run_record *r, const char *folder, pid_t traffic)
{
    struct request_counts counts;
    request_counts_read_clients(&counts, folder);
    usage_each(process, &counts.processes)
        if (process->number == traffic) map_put(&r->sessions, (uint64_t)process->session, &of_traffic);
    request_counts_free(&counts);
}

void run_record_read(struct run_record *r, const char *folder, pid_t traffic)
{
    enum { IDS = 256 };
    *r = (struct run_record){.files = xcalloc(IDS, sizeof *r->files)};
    char *traffic_root = traffic ? xasprintf(TRAFFIC_ROOT, (long)traffic) : NULL;
    if (traffic) note_sessions_of_traffic(r, folder, traffic);
    for (int id = 0; id < IDS; id++) {
        char *path = xasprintf("%s/run/requests.%d", folder, id);
        struct bytes *file = &r->files[r->n_files];
        file_read(file, path, FILE_ANY_SIZE); /* most ids have no server */
        free(path);
        if (file->data) r->n_files++;
        if (file->len > 0) add_frames(r, bytes_slice(file), id, traffic_root);
    }
    free(traffic_root);
    if (r->n > 0) qsort(r->frames, r->n, sizeof *r->frames, frames_by_time);
}

void run_record_free(struct run_record *r)
{
    for (size_t i = 0; i < r->n_files; i++) bytes_free(&r->files[i]);
    free(r->files);
    free(r->frames);
    map_free(&r->sessions);
}

bool run_record_is_of_test(const struct run_record *r, int64_t session)
{
    const void *owner = map_get(&r->sessions, (uint64_t)session);
    return owner ? owner == &of_test : r->n == 0;
}

/* --- the requests around a fault --- */

/* Returns true if the verdict is about this frame. */
static bool is_hit(const struct traced_frame *f, const struct incident_verdict *v)
{
    if (v->effect == EFFECT_HIT) return f->kind == TRACED_LOST;
    return v->effect == EFFECT_WRITE && f->kind == TRACED_REQUEST && f->session == v->session &&
           frame_xid(f->frame) == v->cxid;
}

/* Returns the frame of the verdict that is nearest to its time, because some clients use an xid again; NULL if the
 * record has none. */
static const struct traced_frame *find_hit(const struct run_record *r, const struct incident_verdict *v)
{
    const struct traced_frame *best = NULL;
    for (size_t i = 0; i < r->n; i++) {
        const struct traced_frame *f = &r->frames[i];
        if (is_hit(f, v) && (!best || llabs(f->at_us - v->at_us) < llabs(best->at_us - v->at_us))) best = f;
    }
    return best;
}

/* Returns the first session of the test that sends only after this frame: the successor of an expired one. Returns 0 if
 * there is none. */
static int64_t next_session(const struct run_record *r, size_t from)
{
    struct map earlier = {0};
    int64_t next = 0;
    for (size_t i = 0; i < r->n && !next; i++) {
        int64_t session = r->frames[i].session;
        if (session == 0 || !run_record_is_of_test(r, session)) continue;
        if (i < from) map_put(&earlier, (uint64_t)session, &of_test);
        if (!map_get(&earlier, (uint64_t)session)) next = session;
    }
    map_free(&earlier);
    return next;
}

static void log_frame(struct request_log *l, const struct traced_frame *f)
{
    struct bytes b = {0};
    bytes_i32(&b, 0);
    traced_frame_put(&b, f);
    be32_put(b.data, (uint32_t)b.len - 4);
    request_log_add(l, bytes_slice(&b));
    bytes_free(&b);
}

void run_record_excerpt(struct run_excerpt *x, const struct run_record *r, const struct incident_verdict *v)
{
    const struct traced_frame *hit = find_hit(r, v);
    int64_t session = hit ? hit->session : v->session;
    size_t at = hit ? (size_t)(hit - r->frames) : 0, first;
    *x = (struct run_excerpt){0};
    if (session == 0) return;
    while (!hit && at < r->n && r->frames[at].at_us < v->at_us) at++;
    int64_t successor = v->cause == CAUSE_LOST_SESSION ? next_session(r, at) : 0;
    first = at;
    for (int n = 0; first > 0 && n < FRAMES_AROUND;) n += r->frames[--first].session == session;
    for (size_t i = first, after = 0; i < r->n && after < FRAMES_AROUND; i++) {
        const struct traced_frame *f = &r->frames[i];
        if (f->session != session && (!successor || f->session != successor)) continue;
        log_frame(&x->log, f);
        after += i > at;
        if (i < at) x->at = x->log.n;
        if (f == hit && x->log.n > 0) x->at = x->log.n - 1;
    }
    if (x->log.n == 0) return;
    bool was_waiting = !hit && x->at > 0 && !x->log.list[x->at - 1].is_event && x->log.list[x->at - 1].answer.len == 0;
    if (was_waiting) x->at--;
    if (hit || was_waiting) x->hit = &x->log.list[x->at];
}
