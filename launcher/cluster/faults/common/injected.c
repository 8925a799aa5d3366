/* Stores the injected faults, and derives messages and descriptions from them. */
#include "launcher/cluster/faults/common/injected.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"

static void replace(json_t **old, json_t *new)
{
    json_decref(*old);
    *old = new;
}

bool injected_request(struct injected *all, const struct fault *f, size_t server, const json_t *request)
{
    json_t *before = all->faults[server];
    all->faults[server] = before ? json_copy(before) : json_object();
    fault_store(f, all->faults[server], request);
    bool changed = !before || !json_equal(before, all->faults[server]);
    json_decref(before);
    return changed;
}

void injected_heal(struct injected *all, size_t server, const char *only)
{
    for (size_t i = 0; fault_list[i]; i++) {
        const struct fault *f = fault_list[i];
        if (*only && strcmp(only, f->verb.name) != 0) continue;
        fault_remove(f, all->faults[server], false);
        if (!*only && f->clients_field) json_object_del(all->faults[server], f->clients_field);
        if (!f->forget || server == WHOLE_CLUSTER) continue;
        for (size_t k = 0; k < MEMBERS_MOST; k++)
            if (k != server && all->faults[k]) f->forget(all->faults[k], server);
    }
}

bool injected_any(const struct injected *all, size_t server)
{
    return json_object_size(all->faults[server]) > 0;
}

bool injected_only_at_clients(const struct injected *all, size_t server)
{
    for (size_t i = 0; fault_list[i]; i++)
        if (!fault_list[i]->clients_field && fault_is_in(fault_list[i], all->faults[server])) return false;
    return true;
}

/* --- messages --- */

static const char *message_of(const struct fault *f)
{
    return f->message ? f->message : f->verb.name;
}

static void put(const struct fault *f, json_t *message, const json_t *faults)
{
    if (f->put) {
        f->put(message, faults);
        return;
    }
    json_t *options = json_object_get(faults, f->verb.name);
    FIELD_SET(message, control_message, on, options != NULL);
    json_object_update(message, options);
}

/* Returns the message for a server with these faults; NULL: none. */
static json_t *message_for(const struct fault *f, const json_t *faults)
{
    json_t *message = OBJECT(control_message, (cmd, message_of(f)));
    for (size_t i = 0; fault_list[i]; i++)
        if (fault_lasts(fault_list[i]) && strcmp(message_of(fault_list[i]), message_of(f)) == 0)
            put(fault_list[i], message, faults);
    return message;
}

json_t *injected_message(struct injected *all, const struct fault *f, size_t server, bool always)
{
    size_t first = 0;
    if (!fault_lasts(f) || !*message_of(f)) return NULL;
    while (strcmp(message_of(fault_list[first]), message_of(f)) != 0) first++;
    json_t **sent = &all->sent[first][server];
    if (!*sent && !injected_any(all, server) && !always) return NULL;

    json_t *now = message_for(f, all->faults[server]);
    if (!*sent) *sent = message_for(f, NULL);
    bool same = json_equal(now, *sent);
    replace(sent, now);
    return same && !always ? NULL : json_copy(now);
}

void injected_resend(struct injected *all, size_t server)
{
    for (size_t i = 0; fault_list[i]; i++) replace(&all->sent[i][server], NULL);
}

void injected_exited(struct injected *all, size_t server)
{
    injected_resend(all, server);
    for (size_t i = 0; fault_list[i]; i++) fault_remove(fault_list[i], all->faults[server], true);
}

void injected_affect(const struct injected *all, struct links *l)
{
    for (size_t i = 0; fault_list[i]; i++)
        for (size_t server = 0; server < l->n && fault_list[i]->affect; server++)
            fault_list[i]->affect(l, server, all->faults[server]);
}

void injected_cut_after(const struct injected *all, uint64_t healed, struct links *l)
{
    struct injected *after = xcalloc(1, sizeof *after);
    for (size_t server = 0; server < l->n; server++) after->faults[server] = json_deep_copy(all->faults[server]);
    for (size_t server = 0; server < l->n; server++)
        if (healed >> server & 1) injected_heal(after, server, "");

    for (size_t server = 0; server < l->n; server++) {
        for (size_t i = 0; fault_list[i]; i++)
            if (fault_list[i]->cuts && fault_list[i]->affect) fault_list[i]->affect(l, server, after->faults[server]);
        json_decref(after->faults[server]);
    }
    free(after);
}

/* --- descriptions --- */

json_t *injected_status(const struct injected *all, const struct links *l, size_t server, const int *ids)
{
    json_t *faults = json_object();
    links_status(l, server, ids, faults);
    json_object_update(faults, all->faults[server]);
    links_hide(faults);
    return faults;
}

/* Completes the lines that describe a fault, and adds them to the report. servers: for lines that have none. */
static void add_lines(json_t *report, const struct fault *f, json_t *lines, json_t *servers)
{
    size_t i;
    json_t *line;
    json_array_foreach(lines, i, line)
    {
        const char *verb = FIELD_OR(line, status_broken, verb, f->verb.name);
        json_t *at = FIELD(line, status_broken, servers);
        json_array_append_new(report, OBJECT(status_broken, (cause, FIELD(line, status_broken, cause)), (verb, verb),
                                             (servers, json_incref(at ? at : servers)),
                                             (what, FIELD(line, status_broken, what))));
    }
    json_decref(lines);
    json_decref(servers);
}

json_t *injected_report(const struct injected *all, const struct links *l, const int *ids)
{
    json_t *report = json_array();
    for (size_t i = 0; fault_list[i]; i++) {
        json_t *lines = json_array();
        if (fault_list[i]->describe_all) fault_list[i]->describe_all(lines, l, ids);
        add_lines(report, fault_list[i], lines, json_array());
    }
    for (size_t server = 0; server <= WHOLE_CLUSTER; server++)
        for (size_t i = 0; fault_list[i]; i++) {
            const struct fault *f = fault_list[i];
            if (!f->describe || !fault_is_in(f, all->faults[server])) continue;
            json_t *lines = json_array();
            f->describe(lines, all->faults[server]);
            add_lines(report, f, lines, server < WHOLE_CLUSTER ? json_pack("[i]", ids[server]) : json_array());
        }
    return report;
}

json_t *injected_sentences(const json_t *report)
{
    json_t *sentences = json_array(), *fault;
    size_t i;
    json_array_foreach(report, i, fault)
    {
        const json_t *servers = FIELD(fault, status_broken, servers);
        const char *what = FIELD(fault, status_broken, what);
        char *one = json_array_size(servers) == 1
                        ? xasprintf("zoo%d: %s", (int)json_integer_value(json_array_get(servers, 0)), what)
                        : xstrdup(what);
        json_array_append_new(sentences, json_string(one));
        free(one);
    }
    return sentences;
}
