/* Recognises a chosen client by the first bytes of its connection, and selects its faults. */
#include "launcher/cluster/network/relayed_client.h"

#include "launcher/cluster/faults/common/one_client.h"
#include "launcher/protocol/status_fields.h"

/* Returns the beginning of a buffer, which is enough for the session in a connect request or response. */
static struct slice first_bytes(struct evbuffer *in)
{
    enum { ENOUGH = 32 };
    size_t len = evbuffer_get_length(in) < ENOUGH ? evbuffer_get_length(in) : ENOUGH;
    return slice_of(evbuffer_pullup(in, (ev_ssize_t)len), len);
}

/* Returns the last fault of a list that applies to the connection, or NULL. */
static const json_t *fault_in(const json_t *list, struct relayed_client *c)
{
    const json_t *found = NULL;
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct chosen_client rule = one_client_rule(json_array_get(list, i));
        if (chosen_client_has(&rule, &c->identity)) found = json_array_get(list, i);
        chosen_client_clear(&rule);
    }
    return found;
}

void relayed_client_choose(struct relayed_client *c, const struct links *l, size_t server)
{
    if (!c->requested) return;
    const json_t *blocked = fault_in(l->blocked[server], c), *slowed = fault_in(l->slowed[server], c);
    c->cut = FIELD_HAS(blocked, status_client, cut);
    c->refused = FIELD_HAS(blocked, status_client, refuse);
    c->slow = slowed != NULL;
    c->pace = client_pace_of(slowed);
}

bool relayed_client_requests(struct relayed_client *c, struct evbuffer *in, const struct links *l, size_t server)
{
    if (c->requested) return !c->cut && !c->refused;
    bool complete = client_identity_take_request(&c->identity, first_bytes(in));
    if (!complete && (l->blocked[server] || l->slowed[server])) return false;
    c->requested = true;
    relayed_client_choose(c, l, server);
    return !c->cut && !c->refused;
}

void relayed_client_receives(struct relayed_client *c, struct evbuffer *in)
{
    if (!c->answered) client_identity_take_response(&c->identity, first_bytes(in));
    c->answered = true;
}
