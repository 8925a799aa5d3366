/* Keeps the acknowledged writes if `up` starts other voters than the previous start had, for example `up 1` after
 * `up 3`.
 *
 * An election preserves a write only if each quorum contains a server that has stored it. That is true for the quorums
 * of one list of voters, but not for those of two lists. And a server that was left out in between may contain another
 * history with the same zxids. So the servers that need it get a copy of the files of the previous voter with the
 * newest history, which is the server that the previous voters would elect. Their own files move to DIR.previous,
 * or to damaged-N if they contain lost writes. An abandoned history is never the source of the copy. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/plan/plan.h"

/* --- whether a handover is needed --- */

/* Returns the member that has the same dataDir, or NULL. */
static const struct member *find_by_data(const struct cluster *c, const struct member *m)
{
    for (size_t i = 0; i < c->n; i++)
        if (strcmp(c->members[i].data_dir, m->data_dir) == 0) return &c->members[i];
    return NULL;
}

static bool votes_alike(const struct member *a, const struct member *b)
{
    if (a->observer || b->observer) return a->observer == b->observer;
    return a->group == b->group && (a->group == 0 || a->weight == b->weight);
}

/* Returns true if the quorums are the same as before, and no server brings data from an earlier start. */
static bool is_unchanged(const struct survey *s, const struct cluster *c)
{
    const struct cluster *before = &s->previous;
    for (size_t i = 0; i < before->n; i++)
        if (!before->members[i].observer && !find_by_data(c, &before->members[i])) return false;

    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i], *was = find_by_data(before, m);
        bool is_empty_observer = !was && m->observer && !disk_has_data(&s->members[i].disk);
        if (!is_empty_observer && !(was && votes_alike(m, was))) return false;
    }
    return true;
}

/* Returns true if the members have the dataDirs that the launcher chooses. */
static bool has_usual_folders(const struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++) {
        char usual[32];
        snprintf(usual, sizeof usual, "data/zoo%d", c->members[i].id);
        if (strcmp(c->members[i].data_dir, usual) != 0) return false;
    }
    return true;
}

static bool involves_apache(const struct survey *s, const struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++)
        if (c->members[i].engine == ENGINE_APACHE) return true;
    for (size_t i = 0; i < s->previous.n; i++)
        if (s->previous_disks[i].has_apache && !s->previous_disks[i].has_own) return true;
    return false;
}

/* Returns true if --import has this previous member's folder as a source. */
static bool is_imported(const struct plan *p, const struct cluster *c, size_t at)
{
    const struct member *was = &p->survey.previous.members[at];
    const char *source = p->site.own[was->id].data_dir;
    bool is_source = c->topology.imports && source && strcmp(source, was->data_dir) == 0;
    return is_source && !p->survey.previous_disks[at].has_own;
}

/* After an edit, the folders of a removed member can contain data that the interrupted `remove` did not mean. */
static void plan_leaving_data(struct plan *p, struct cluster *c)
{
    if (!p->leaving.cfg || p->leaving_keeps_data) return;

    const struct survey *s = &p->survey;
    bool is_doubtful = s->leaving_has_moved;
    for (size_t i = 0; i < c->n; i++) {
        const struct disk *other = &s->members[i].disk;
        is_doubtful |= disk_has_folder(other, &s->leaving.data) || disk_has_folder(other, &s->leaving.log);
    }
    if (!is_doubtful) return;

    p->leaving_keeps_data = true;
    cluster_add_notice(
        c, xasprintf("the data of the removed zoo%d are kept, because the folders in the configurations have changed",
                     p->leaving.id));
}

void plan_previous_data(struct plan *p, struct cluster *c)
{
    plan_leaving_data(p, c);

    const struct survey *s = &p->survey;
    const struct cluster *before = &s->previous;
    bool had_data = false, shares_data = false;
    for (size_t i = 0; i < before->n; i++) {
        had_data |= disk_has_data(&s->previous_disks[i]) && !is_imported(p, c, i);
        shares_data |= find_by_data(c, &before->members[i]) != NULL;
    }
    if (!had_data || is_unchanged(s, c)) return;

    /* Other folders of the user, and a new import, contain another ensemble, whose data must not be replaced. */
    bool has_same_folders = shares_data || (has_usual_folders(c) && has_usual_folders(before));
    bool is_new_import = c->topology.imports && !s->has_earlier_import;
    if (!has_same_folders || is_new_import)
        cluster_add_notice(c, xasprintf("the dataDirs have changed since the last start, so the servers start without "
                                        "the znodes that are stored in %s",
                                        before->members[0].data_dir));
    else if (involves_apache(s, c))
        cluster_add_notice(
            c, xstrdup("acknowledged writes may be lost, because the voters have changed and `up` cannot copy data "
                       "between Apache ZooKeeper servers; to change the members safely, use `add` and `remove`"));
    else
        p->needs_handover = true;
}

/* --- the donor and the receivers --- */

/* Returns the members that need a copy of the newest history. */
static member_set choose_receivers(const struct survey *s, const struct cluster *c, struct history_end newest)
{
    member_set returning = 0, behind = 0;
    for (size_t i = 0; i < c->n; i++) {
        const struct disk *d = &s->members[i].disk;
        const struct member *was = find_by_data(&s->previous, &c->members[i]);
        bool is_damaged = was && s->previous_disks[was - s->previous.members].problem;
        bool is_abandoned = was && s->previous_abandoned & member_bit((int)(was - s->previous.members));
        if (is_abandoned || (!was && disk_has_data(d)))
            returning |= member_bit((int)i);
        else if (is_damaged || history_end_is_newer(newest, d->end))
            behind |= member_bit((int)i);
    }

    /* A leader synchronises the servers that are only behind, unless they can elect one of their own. */
    struct quorum q;
    members_quorum(&q, c->members, c->n);
    return is_quorum(&q, behind) ? returning | (behind & q.voters) : returning;
}

bool plan_check_aside(const struct member *m, const struct disk *d, struct failure *f)
{
    bool is_data = d->data.aside != ASIDE_USABLE;
    enum aside_state state = is_data ? d->data.aside : d->log.aside;
    if (state == ASIDE_USABLE) return true;

    char *previous = data_folder_previous(is_data ? m->data_dir : m->log_dir);
    if (state == ASIDE_HAS_USERS_DATA)
        failure_set(f, EXIT_FAILED,
                    "%s is needed for the server's old data, but contains data that pseudo-cluster has not put there; "
                    "move that folder away",
                    previous);
    else
        failure_set(f, EXIT_FAILED, "%s leads out of the cluster's folder; move it away", previous);
    free(previous);
    return false;
}

/* Refuses the change if a damaged disk may have the only copy of an acknowledged write. intact: the other previous
 * voters with data. */
static bool check_damage(const struct survey *s, member_set intact, struct failure *f)
{
    struct quorum q;
    members_quorum(&q, s->previous.members, s->previous.n);
    for (size_t i = 0; i < s->previous.n && !is_quorum(&q, intact); i++) {
        if (!s->previous_disks[i].problem) continue;
        return failure_set(f, EXIT_FAILED,
                           "the voters cannot change, because zoo%d may have the newest data, and its files cannot be "
                           "copied: %s",
                           s->previous.members[i].id, s->previous_disks[i].problem);
    }
    return true;
}

/* Only the user can choose between two histories that both have acknowledged writes. A server that is left out keeps
 * its files, so it needs no choice. */
static bool check_conflict(const struct survey *s, const struct cluster *c, struct failure *f)
{
    for (size_t i = 0; i < s->previous.n; i++) {
        const struct member *m = &s->previous.members[i];
        if (!(s->previous_conflicting & member_bit((int)i)) || !find_by_data(c, m)) continue;
        failure_set(f, EXIT_FAILED,
                    "the voters cannot change, because each of two histories has acknowledged writes that the other "
                    "lacks; the abandoned history is on zoo%d. To choose a history, start the previous voters",
                    m->id);
        failure_advise(f, advice_new(c->call, "up"));
        return false;
    }
    return true;
}

bool plan_handover(struct plan *p, const struct cluster *c, struct failure *f)
{
    assert(p->needs_handover);
    const struct survey *s = &p->survey;
    struct history_end ends[MEMBERS_MOST] = {{0}};
    member_set intact = 0;
    for (size_t i = 0; i < s->previous.n; i++) {
        ends[i] = s->previous_disks[i].end;
        if (!s->previous.members[i].observer && ends[i].zxid > 0) intact |= member_bit((int)i);
    }
    if (!check_damage(s, intact, f)) return false;
    if (!check_conflict(s, c, f)) return false;

    const int chosen = disk_choose_newest(ends, intact & ~s->previous_abandoned);
    if (chosen < 0) return true;

    const struct member *donor = &s->previous.members[chosen];
    const struct history_end newest = ends[chosen];
    member_set receivers = choose_receivers(s, c, newest);
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        const struct disk *d = &s->members[i].disk;
        if (!(receivers & member_bit((int)i))) continue;
        if (disk_has_data(d) && !d->is_managed)
            return failure_set(f, EXIT_FAILED,
                               "the set of voters has changed, and zoo%d may be missing acknowledged writes that are "
                               "stored on zoo%d. Move the data out of %s, so that `up` can copy the newer data from %s",
                               m->id, donor->id, m->data_dir, donor->data_dir);
        if (!plan_check_aside(m, d, f)) return false;

        p->origins[i] = DATA_HANDOVER;
        p->donor = donor;
        p->donor_zxid = newest.zxid;
    }
    return true;
}
