/* Handles the unlisted voters, which this launcher does not run. Their state is known only from the other servers. */
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/process/status.h"

int64_t leader_outside(const struct supervisor *s, int64_t *epoch)
{
    int64_t id = NO_SERVER;
    *epoch = -1;
    for (size_t i = 0; i < s->n && !s->cluster->attached; i++) {
        const struct view *w = &s->servers[i].view;
        bool follows = s->servers[i].state == SERVER_UP && w->serving && w->leader != NO_SERVER;
        if (!follows || w->epoch <= *epoch || server_by_id((struct supervisor *)s, w->leader)) continue;
        id = w->leader;
        *epoch = w->epoch;
    }
    return id;
}

member_set unlisted_connected(const struct supervisor *s)
{
    const struct cluster *c = s->cluster;
    if (!c->unlisted) return 0;

    int64_t epoch;
    const int64_t leader = leader_outside(s, &epoch);
    member_set connected = 0;
    for (int at = 0; at < MEMBERS_MOST; at++) {
        if (!(c->unlisted & member_bit(at))) continue;
        bool is_connected = c->unlisted_ids[at] == leader;
        for (const struct server *v = s->servers; v < s->servers + s->n; v++)
            is_connected |= v->state == SERVER_UP && view_has_learner(&v->view, c->unlisted_ids[at]);
        if (is_connected) connected |= member_bit(at);
    }
    return connected;
}

json_t *unlisted_json(const struct supervisor *s)
{
    const member_set connected = unlisted_connected(s);
    json_t *voters = json_array();
    for (int at = MEMBERS_MOST; at-- > 0;)
        if (s->cluster->unlisted & member_bit(at))
            json_array_append_new(voters, OBJECT(status_outside_voter, (id, s->cluster->unlisted_ids[at]),
                                                 (connected, (connected & member_bit(at)) != 0)));
    return voters;
}

int64_t leader_id(struct supervisor *s)
{
    int64_t epoch;
    const struct server *leader = leader_now(s);
    return leader ? leader->member->id : leader_outside(s, &epoch);
}

bool has_leader(struct supervisor *s)
{
    return leader_id(s) != NO_SERVER;
}

/* A server that does not answer may have been the leader, and the others have not detected that yet. */
bool leader_is_unattached(struct supervisor *s)
{
    if (!s->cluster->attached || leader_now(s)) return false;
    for (size_t i = 0; i < s->n; i++)
        if (!server_serves(&s->servers[i])) return false;
    return s->n > 0;
}

/* Returns the index of this leader in the quorum's configuration: one that no server of this launcher uses. */
static int place_outside(const struct supervisor *s)
{
    int at = MEMBERS_MAX - 1;
    while (at > (int)s->n && !(s->cluster->unlisted & member_bit(at))) at--;
    return at;
}

struct availability availability_outside(struct supervisor *s)
{
    struct availability_server servers[MEMBERS_MAX] = {{0}};
    int64_t epoch, id = leader_outside(s, &epoch);
    member_set reached = s->cluster->unlisted;
    if (leader_is_unattached(s)) return (struct availability){.cause = OUTAGE_NONE, .door = 0};
    if (id == NO_SERVER || s->n == MEMBERS_MAX)
        return (struct availability){.cause = leaderless_cause(&s->cluster->quorum, failing_disks(s)), .door = -1};
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        bool follows = v->state == SERVER_UP && v->view.serving && v->view.leader == id;
        if (follows) reached |= member_bit((int)i);
        servers[i] = (struct availability_server){.serves = follows,
                                                  .follows = follows,
                                                  .takes_clients = links_take_clients(&s->links, i),
                                                  .disk_works = server_disk_works(v)};
    }
    return availability_of(&s->cluster->quorum, servers, MEMBERS_MAX, place_outside(s), reached, s->cluster->unlisted);
}
