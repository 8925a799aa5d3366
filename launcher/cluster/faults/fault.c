/* Finds faults, and has what their descriptions use. */
#include "launcher/cluster/faults/fault.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"

const struct session_cause fault_cuts_sessions[] = {{.cause = "server-cut",
                                                     .did = "disconnected the client's server from other servers",
                                                     .then = ", so the client's pings did not reach the leader"},
                                                    {0}};

const struct fault *fault_find(const char *verb)
{
    for (size_t i = 0; fault_list[i]; i++)
        if (strcmp(fault_list[i]->verb.name, verb) == 0) return fault_list[i];
    return NULL;
}

void fault_put_number(json_t *faults, const char *field, int64_t value)
{
    json_object_del(faults, field);
    if (value) json_object_set_new(faults, field, json_integer((json_int_t)value));
}

json_t *fault_options_of(const struct option_row *params, const json_t *request)
{
    json_t *options = json_object();
    for (const struct option_row *p = params; p && p->name; p++) {
        json_t *value = json_incref(json_object_get(request, p->key));
        if (!value) value = param_preset(p);
        if (value) json_object_set_new(options, p->key, value);
    }
    return options;
}

bool fault_lasts(const struct fault *f)
{
    return f->describe || f->describe_all;
}

/* Returns true if the object has one of the fields. */
static bool find_fields(json_t *faults, const char *fields, bool remove)
{
    bool any = false;
    if (json_object_size(faults) == 0) return false;
    for (const char *field = fields; field && *field; field += *field == ' ') {
        char name[64];
        int len = (int)strcspn(field, " ");
        snprintf(name, sizeof name, "%.*s", len, field);
        any |= json_object_get(faults, name) != NULL;
        if (remove) json_object_del(faults, name);
        field += len;
    }
    return any;
}

static const char *fields_of(const struct fault *f)
{
    return f->fields ? f->fields : f->verb.name;
}

bool fault_is_in(const struct fault *f, const json_t *faults)
{
    return find_fields((json_t *)faults, fields_of(f), false) || find_fields((json_t *)faults, f->clients_field, false);
}

void fault_remove(const struct fault *f, json_t *faults, bool of_process)
{
    find_fields(faults, of_process ? f->process_fields : fields_of(f), true);
}

const struct fault *fault_fatal(const json_t *faults, const char **why)
{
    for (size_t i = 0; fault_list[i]; i++)
        if (fault_list[i]->fatal && (*why = fault_list[i]->fatal(faults))) return fault_list[i];
    return NULL;
}

char *fault_later(const json_t *faults)
{
    json_t *lines = json_array();
    for (size_t i = 0; fault_list[i]; i++)
        if (fault_list[i]->acts_later && fault_is_in(fault_list[i], faults)) fault_list[i]->describe(lines, faults);
    const char *what = field_string(json_array_get(lines, 0), "what");
    char *later = *what ? xstrdup(what) : NULL;
    json_decref(lines);
    return later;
}

void fault_store(const struct fault *f, json_t *faults, const json_t *request)
{
    if (f->store)
        f->store(faults, request);
    else
        json_object_set_new(faults, f->verb.name, fault_options_of(f->verb.params, request));
}

const char *fault_check_jitter(json_t *request)
{
    bool longer = FIELD(request, slow_request, jitter_us) > FIELD(request, slow_request, delay_us);
    return longer ? "--jitter cannot be longer than --delay" : NULL;
}

void fault_headline(struct bytes *b, const struct fault *f, const char *who, const json_t *request)
{
    if (f->headline) {
        f->headline(b, who, request);
        return;
    }
    json_t *faults = json_object(), *lines = json_array();
    fault_store(f, faults, request);
    if (fault_is_in(f, faults)) f->describe(lines, faults);
    const char *what = field_string(json_array_get(lines, 0), "what");
    bytes_printf(b, "%s: %s; %s", f->verb.name, who, *what ? what : "removed");
    json_decref(lines);
    json_decref(faults);
}

void fault_line(json_t *lines, const char *cause, const char *what)
{
    json_array_append_new(lines, OBJECT(status_broken, (cause, cause), (what, what)));
}

void fault_line_take(json_t *lines, const char *cause, struct bytes *b)
{
    bytes_u8(b, 0);
    fault_line(lines, cause, (const char *)b->data);
    bytes_free(b);
}

void fault_line_all(json_t *lines, const char *cause, const char *what, const bool at[MEMBERS_MOST], const int *ids)
{
    json_t *servers = json_array();
    for (size_t i = 0; i < MEMBERS_MOST; i++)
        if (at[i]) json_array_append_new(servers, json_integer(ids[i]));
    json_array_append_new(lines, OBJECT(status_broken, (cause, cause), (what, what), (servers, servers)));
}

void fault_random_delay(struct rnd *rnd, json_t *request)
{
    enum { DELAY_MOST_US = 200 * 1000 };
    uint64_t delay = rnd_below(rnd, DELAY_MOST_US), jitter = rnd_below(rnd, delay + 1);
    FIELD_SET(request, slow_request, delay_us, delay);
    FIELD_SET(request, slow_request, jitter_us, jitter);
}

void fault_brief(json_t *lines, const char *format, ...)
{
    char text[128];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    FIELD_SET(json_array_get(lines, json_array_size(lines) - 1), status_broken, brief, text);
}

json_t *fault_briefs(const json_t *faults)
{
    json_t *all = json_array(), *line;
    for (size_t i = 0; fault_list[i]; i++) {
        const struct fault *f = fault_list[i];
        if (!f->describe || !fault_is_in(f, faults)) continue;
        json_t *lines = json_array();
        size_t k;
        f->describe(lines, faults);
        json_array_foreach(lines, k, line)
        {
            const char *brief = field_string(line, "brief");
            json_array_append_new(all, json_string(*brief ? brief : f->verb.name));
        }
        json_decref(lines);
    }
    return all;
}
