/* Finds requests whose order matters, and describes what another order does. */
#include "launcher/tools/explore/plan/races.h"

#include <stdlib.h>
#include <string.h>

#include "base/map.h"

/* --- the plan --- */

/* Adds a point, unless another log has led to the same one. */
static void add(struct plan *p, struct map *known, const struct request_log *l, const struct logged *r,
                const struct logged *until)
{
    struct point point = {.name = r->name,
                          .nth = r->nth,
                          .fault = POINT_LATE,
                          .until = until ? until->name : NULL,
                          .until_nth = until ? until->nth : 1};
    static char seen;
    char *text = point_text(&point);
    bool is_new = !map_put(known, hash_bytes(1, text, strlen(text)), &seen);
    free(text);
    if (is_new) plan_add(p, &point, l, r);
}

/* Returns true for the requests of a client that polls, except the first. A single repetition is no polling: it may set
 * a watch. */
static bool repeats_poll(const struct request_log *l, const struct logged *r)
{
    return r->polls || (r->repeats > 0 && r->next && l->list[r->next].repeats >= POLL_REPEATS);
}

/* Adds the points of one request. until: only those that wait for a certain request; otherwise only the one that waits
 * until the others are silent. To wait for their last conflicting request differs from that if it is a read, because
 * their next requests depend on its reply. */
static void add_points(struct plan *p, struct map *known, const struct request_log *l, const struct logged *r,
                       bool until)
{
    const struct logged *last = NULL;
    for (const struct logged *later = r + 1; later < l->list + l->n; later++) {
        if (repeats_poll(l, later) || !logged_conflict(r, later)) continue;
        if (until && last) add(p, known, l, r, last);
        last = later;
    }
    if (last && !(until && last->writes)) add(p, known, l, r, until ? last : NULL);
}

void plan_races(struct plan *p, const struct request_log *logs, size_t n, const struct plan_filter *filter,
                struct gaps *gaps)
{
    struct map known = {0};
    (void)gaps;
    for (int until = 0; until <= 1; until++)
        for (const struct request_log *l = logs; l < logs + n; l++)
            for (const struct logged *r = l->list; r && r < l->list + l->n; r++)
                if (!repeats_poll(l, r) && !r->in_fixture && plan_wants(filter, r)) add_points(p, &known, l, r, until);
    map_free(&known);
}

/* --- the description --- */

const struct logged *request_log_late(const struct request_log *l)
{
    for (size_t i = 0; i < l->n; i++)
        if (l->list[i].late) return &l->list[i];
    return NULL;
}

bool request_log_overlaps(const struct request_log *l)
{
    for (size_t i = 0; i < l->n; i++)
        for (size_t j = i + 1; j < l->n && l->list[j].session != l->list[i].session; j++)
            for (size_t k = j + 1; k < l->n; k++)
                if (l->list[k].session == l->list[i].session) return true;
    return false;
}

void race_put(struct bytes *b, const struct request_log *l)
{
    enum { ROWS = 16, WIDTH = 32 };
    const struct logged *late = request_log_late(l);
    int columns = 0, column_of[ROWS] = {0};
    size_t n = 0;
    const struct logged *rows[ROWS];
    for (const struct logged *r = l->list; r && r < l->list + l->n && n < ROWS; r++)
        if (r == late ||
            (r->repeats < POLL_REPEATS &&
             (logged_conflict(late, r) || (r->session == late->session && logged_concerns(r, logged_place(late))))))
            rows[n++] = r;
    bytes_printf(b, "    ");
    for (size_t i = 0; i < n; i++) {
        size_t same = 0;
        while (rows[same]->session != rows[i]->session) same++;
        column_of[i] = same < i ? column_of[same] : columns++;
        if (same == i) bytes_printf(b, "session %-*d", WIDTH - (int)strlen("session "), rows[i]->session);
    }
    while (b->data[b->len - 1] == ' ') b->len--;
    bytes_printf(b, "\n");
    for (size_t i = 0; i < n; i++) {
        bytes_printf(b, "    %*s", column_of[i] * WIDTH, "");
        logged_put(b, rows[i]);
        logged_put_answer(b, rows[i]);
        bytes_printf(b, rows[i] == late ? "    <- usually earlier\n" : "\n");
    }
}
