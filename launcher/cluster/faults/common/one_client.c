/* Parses, stores and describes the client that a fault follows. */
#include "launcher/cluster/faults/common/one_client.h"

#include <inttypes.h>
#include <string.h>

#include "base/share.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/terminal/operands.h"

static int count_names(const json_t *request)
{
    return !!FIELD_HAS(request, clients_request, session) + !!FIELD_HAS(request, clients_request, owner) +
           !!FIELD_HAS(request, clients_request, pid) + !!FIELD_HAS(request, clients_request, service);
}

bool one_client_is_named(const json_t *request)
{
    return count_names(request) > 0;
}

char *one_client_take(json_t *request, size_t n, char *const *words)
{
    return (one_client_is_named(request) ? take_target_or_all : take_target)(request, n, words);
}

const char *one_client_check(const json_t *request)
{
    if (count_names(request) > 1)
        return "--session, --owner and --client cannot be combined, because each selects a client";
    bool some = FIELD_OR(request, clients_request, share, SHARE_ALL) < SHARE_ALL;
    return some && one_client_is_named(request) ? "--share cannot be combined with --session, --owner or --client"
                                                : NULL;
}

/* Returns the client of a request, a new reference. Before the supervisor has found the client, the result has only the
 * text, in the terms of the request. */
static json_t *chosen_of(const json_t *request)
{
    json_t *chosen = FIELD(request, clients_request, chosen);
    const char *session = FIELD_TEXT(request, clients_request, session),
               *owner = FIELD(request, clients_request, owner);
    if (chosen) return json_copy(chosen);

    struct bytes client = {0};
    if (*session)
        bytes_printf(&client, "session %s", session);
    else if (*owner)
        bytes_printf(&client, "the owner of %s", owner);
    else if (FIELD_HAS(request, clients_request, service))
        bytes_printf(&client, "service %s", FIELD(request, clients_request, service));
    else
        bytes_printf(&client, "process %" PRId64, FIELD(request, clients_request, pid));
    chosen = OBJECT(status_client, (client, bytes_text(&client)));
    bytes_free(&client);
    return chosen;
}

void one_client_put(struct bytes *b, const json_t *request, const char *who)
{
    json_t *chosen = chosen_of(request);
    bytes_printf(b, "%s on %s", FIELD(chosen, status_client, client), who);
    json_decref(chosen);
}

/* The previous faults share their lists with these ones (injected_request()), so the list is replaced. */
bool one_client_remove(json_t *faults, const char *field, const char *client)
{
    json_t *before = json_object_get(faults, field), *rest = json_array(), *one;
    size_t i;
    json_array_foreach(before, i, one)
    {
        if (strcmp(FIELD(one, status_client, client), client) != 0) json_array_append(rest, one);
    }
    bool removed = json_array_size(rest) < json_array_size(before);
    json_object_del(faults, field);
    if (json_array_size(rest) > 0) json_object_set(faults, field, rest);
    json_decref(rest);
    return removed;
}

void one_client_store(json_t *faults, const char *field, const json_t *request, json_t *options)
{
    json_t *chosen = chosen_of(request);
    one_client_remove(faults, field, FIELD(chosen, status_client, client));
    if (options) {
        json_object_update_missing(chosen, options);
        if (!json_object_get(faults, field)) json_object_set_new(faults, field, json_array());
        json_array_append(json_object_get(faults, field), chosen);
    }
    json_decref(options);
    json_decref(chosen);
}

void one_client_limit_reset(json_t *message, const json_t *request, int64_t now_us)
{
    if (!FIELD(request, drop_clients_request, refuse)) FIELD_SET(message, control_message, until_us, now_us);
}

struct chosen_client one_client_rule(const json_t *chosen)
{
    const json_t *spared = FIELD(chosen, status_client, spared);
    struct chosen_client c = {.pid = (pid_t)FIELD(chosen, status_client, pid)};
    if (!parse_session(FIELD_TEXT(chosen, status_client, session), &c.session)) c.session = 0;
    for (size_t i = 0; i < json_array_size(spared) && c.n_spared < SPARED_MOST; i++)
        c.n_spared += parse_session(json_string_value(json_array_get(spared, i)), &c.spared[c.n_spared]);
    return c;
}
