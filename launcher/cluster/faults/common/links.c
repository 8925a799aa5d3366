/* Determines what passes through a network with faults. */
#include "launcher/cluster/faults/common/links.h"

#include <inttypes.h>

#include "base/share.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"

struct client_pace client_pace_of(const json_t *options)
{
    return (struct client_pace){.share = FIELD_OR(options, clients_request, share, SHARE_ALL),
                                .requests = FIELD(options, slow_clients_request, requests),
                                .delay_us = FIELD(options, slow_clients_request, delay_us),
                                .jitter_us = FIELD(options, slow_clients_request, jitter_us),
                                .pace = {.rate = FIELD(options, slow_clients_request, rate),
                                         .slice = FIELD(options, slow_clients_request, slice),
                                         .gap_us = FIELD(options, slow_clients_request, gap_us)},
                                .limit = FIELD(options, slow_clients_request, limit),
                                .end_us = FIELD(options, slow_clients_request, end_us),
                                .silent = FIELD(options, slow_clients_request, silent)};
}

bool client_pace_blocks(const struct client_pace *p)
{
    enum { ANSWER_BYTES = 256 }; /* enough for opening a session and one write */
    return p->silent || (p->limit > 0 && p->limit < ANSWER_BYTES);
}

/* Returns the percentage of connections on which a client gets no responses. */
static int64_t blocked_share(const struct links *l, size_t a)
{
    const struct client_pace *p = &l->pace[a];
    int64_t silent = client_pace_blocks(p) ? p->share : 0;
    return l->cuts_clients[a] > silent ? l->cuts_clients[a] : silent;
}

bool links_take_clients(const struct links *l, size_t a)
{
    return !l->refuses[a] && blocked_share(l, a) < SHARE_ALL;
}

bool links_block_some(const struct links *l, size_t a)
{
    return blocked_share(l, a) > 0 && links_take_clients(l, a);
}

bool links_cut(const struct links *l, size_t from, size_t to)
{
    return from != to && (l->mute[from] || l->deaf[to] || l->parted[from][to] || l->deposed[from] || l->deposed[to]);
}

bool links_closed(const struct links *l, size_t from, size_t to)
{
    return links_cut(l, from, to) || (from != to && l->leaderless[from] && l->leaderless[to]);
}

bool links_joined(const struct links *l, size_t a, size_t b)
{
    return !links_cut(l, a, b) && !links_cut(l, b, a);
}

uint64_t links_beyond(const int *side, size_t n, size_t server)
{
    uint64_t others = 0;
    for (size_t i = 0; i < n; i++) others |= (uint64_t)(side[i] && side[i] != side[server]) << i;
    return side[server] ? others : 0;
}

struct link_state links_between(const struct links *l, size_t a, size_t b)
{
    return (struct link_state){.in_cut = links_closed(l, b, a),
                               .out_cut = links_closed(l, a, b),
                               .delay_us = l->delay_us[a] + l->delay_us[b],
                               .jitter_us = l->jitter_us[a] + l->jitter_us[b]};
}

/* --- descriptions --- */

void latency_put(struct bytes *b, int64_t delay_us, int64_t jitter_us)
{
    bytes_printf(b, "latency +");
    put_duration(b, delay_us);
    if (jitter_us) bytes_printf(b, " \xc2\xb1");
    if (jitter_us) put_duration(b, jitter_us);
}

const char *links_put_cut(struct bytes *b, const json_t *faults, int64_t leader)
{
    bool in = numbers_contain(FIELD(faults, status_faults, cut_in), leader),
         out = numbers_contain(FIELD(faults, status_faults, cut_out), leader);
    if (!in && !out) return NULL;
    bytes_printf(b, "%s leader zoo%" PRId64,
                 in && out ? "it is disconnected from"
                 : in      ? "it receives no packets from"
                           : "its packets do not reach",
                 leader);
    return "cut";
}

const char *links_put_latency(struct bytes *b, const json_t *faults, const json_t *of_leader, int64_t leader)
{
    int64_t us = FIELD(faults, status_faults, delay_us) + FIELD(of_leader, status_faults, delay_us);
    if (!us) return NULL;
    bytes_printf(b, "packets between it and zoo%" PRId64 " take ", leader);
    put_duration(b, us);
    return "slow";
}

void links_status(const struct links *l, size_t self, const int *ids, json_t *faults)
{
    json_t *in = json_array(), *out = json_array();
    for (size_t i = 0; i < l->n; i++) {
        if (ids[i] != NO_SERVER && links_cut(l, i, self)) json_array_append_new(in, json_integer(ids[i]));
        if (ids[i] != NO_SERVER && links_cut(l, self, i)) json_array_append_new(out, json_integer(ids[i]));
    }
    if (json_array_size(in)) FIELD_SET(faults, status_faults, cut_in, json_incref(in));
    if (json_array_size(out)) FIELD_SET(faults, status_faults, cut_out, json_incref(out));
    json_decref(in);
    json_decref(out);
}

void links_hide(json_t *faults)
{
    json_object_del(faults, "isolated");
    json_object_del(faults, "parted");
    json_object_del(faults, "leaderless");
}
