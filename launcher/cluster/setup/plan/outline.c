/* Lists the files and settings of a plan. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/plan/plan.h"
#include "launcher/protocol/fields.h"

static const char *const ports_reasons[] = {
    [PLAN_PORTS_FREE] = "any free ports",
    [PLAN_PORTS_CONF] = "ports of your configuration",
    [PLAN_PORTS_SCHEME] = "fixed ports",
    [PLAN_PORTS_FORMER] = "ports of the previous start",
    [PLAN_PORTS_THEIRS] = "ports of the running ensemble",
};

static const struct {
    const char *action, *reason;
} conf_reasons[] = {
    [PLAN_CONF_KEEP] = {"keep", "your own configuration files are never changed"},
    [PLAN_CONF_WRITE] = {"write", "generated files are rewritten at each start"},
    [PLAN_CONF_COPY] = {"write", "a copy of your configuration, changed by the options of this `up`"},
};

const char *plan_role_name(const struct member *m)
{
    if (m->standalone) return "standalone";
    return m->observer ? "observer" : "voter";
}

const char *plan_ports_reason(const struct member *m)
{
    return ports_reasons[m->ports];
}

static void add_file(struct plan_outline *o, const char *path, const char *action, const char *reason)
{
    o->files = xrealloc(o->files, (o->n_files + 1) * sizeof *o->files);
    o->files[o->n_files++] = (struct outline_file){xstrdup(path), action, reason};
}

static const char *conf_reason(const struct member *m)
{
    if (plan_lets_rewrite(m)) return "with reconfigEnabled=true, the server rewrites your file and adds a dynamic file";
    return conf_reasons[m->conf].reason;
}

static const struct {
    const char *action, *reason;
} data_reasons[] = {
    [DATA_IMPORT] = {"write", "a converted copy of Apache ZooKeeper's data"},
    [DATA_EARLIER_IMPORT] = {"keep", "the copy of an earlier import is never replaced"},
    [DATA_HANDOVER] = {"write", "a copy of the newest data, because the voters have changed"},
};

static void add_files(struct plan_outline *o, const struct plan *p, const struct cluster *c)
{
    static const char unfinished[] = "an earlier `remove` of this server was not completed";
    if (p->leaving.cfg) add_file(o, p->leaving.cfg, "delete", unfinished);
    if (p->leaving.cfg && !p->leaving_keeps_data) add_file(o, p->leaving.data_dir, "delete", unfinished);

    for (const struct member *m = c->members; m < c->members + c->n; m++)
        if (m->cfg) add_file(o, m->cfg, conf_reasons[m->conf].action, conf_reason(m));

    for (size_t i = 0; i < c->n; i++) {
        enum data_origin origin = p->origins[i];
        if (origin != DATA_IN_PLACE)
            add_file(o, c->members[i].data_dir, data_reasons[origin].action, data_reasons[origin].reason);
    }

    for (int id = 0; id < SERVER_IDS; id++) {
        if (!plan_drops_conf(p, c, id)) continue;
        char *path = xasprintf("%s/zoo%d.cfg", p->dir, id);
        add_file(o, path, "delete", "this server is not a member of the cluster");
        free(path);
    }

    if (c->topology.tls || c->topology.sasl || c->topology.kerberos)
        add_file(o, SECURITY_FOLDER, "write", "keys, certificates and passwords for --tls, --sasl and --kerberos");
}

static void add_settings(struct plan_outline *o, const struct cluster *c)
{
    struct setting_map all = {0};
    conf_add_settings(&all, c, 0);
    for (size_t i = 0; i < all.n; i++) {
        const struct setting *s = &all.items[i];
        if (s->reason) setting_map_set(&o->settings, s->key, s->value, s->origin, s->reason);
    }
    setting_map_free(&all);
}

struct plan_outline plan_outline_new(const struct plan *p, const struct cluster *c)
{
    struct plan_outline o = {.members = c->members, .n_members = c->n};
    add_files(&o, p, c);
    if (c->n && c->members[0].conf != PLAN_CONF_KEEP) add_settings(&o, c);
    return o;
}

void plan_outline_free(struct plan_outline *o)
{
    for (size_t i = 0; i < o->n_files; i++) free(o->files[i].path);
    free(o->files);
    setting_map_free(&o->settings);
}

/* --- JSON --- */

static json_t *port_json(uint16_t port)
{
    return port ? json_integer(port) : json_null();
}

/* An element of `servers` in the JSON of a plan. */
struct planned_server {
    int64_t id;
    const char *role, *engine;
    json_t *client, *quorum, *election;
    const char *ports;
    int64_t group, weight;
    const char *data, *working_folder;
};

static json_t *member_json(const struct member *m)
{
    json_t *row = OBJECT(planned_server, (id, m->id), (role, plan_role_name(m)), (engine, engine_name(m->engine)));
    FIELD_SET(row, planned_server, client, port_json(m->client_port));
    FIELD_SET(row, planned_server, quorum, port_json(m->quorum_port));
    FIELD_SET(row, planned_server, election, port_json(m->election_port));
    FIELD_SET(row, planned_server, ports, plan_ports_reason(m));
    if (m->group) FIELD_SET(row, planned_server, group, m->group);
    if (m->group) FIELD_SET(row, planned_server, weight, m->weight);
    if (m->data_dir) FIELD_SET(row, planned_server, data, m->data_dir);
    if (m->place.folder) FIELD_SET(row, planned_server, working_folder, m->place.folder);
    return row;
}

/* An element of `files`. */
struct planned_file {
    const char *path, *action, *reason;
};

/* An element of `settings`. */
struct planned_setting {
    const char *line, *reason;
};

/* The JSON of a plan. */
struct plan_object {
    json_t *servers, *files, *settings;
};

json_t *plan_outline_json(const struct plan_outline *o)
{
    json_t *servers = json_array(), *files = json_array(), *settings = json_array();
    for (size_t i = 0; i < o->n_members; i++) json_array_append_new(servers, member_json(&o->members[i]));

    for (size_t i = 0; i < o->n_files; i++) {
        const struct outline_file *f = &o->files[i];
        json_array_append_new(files, OBJECT(planned_file, (path, f->path), (action, f->action), (reason, f->reason)));
    }

    for (size_t i = 0; i < o->settings.n; i++) {
        const struct setting *s = &o->settings.items[i];
        char *line = setting_line(s);
        json_array_append_new(settings, OBJECT(planned_setting, (line, line), (reason, s->reason)));
        free(line);
    }
    return OBJECT(plan_object, (servers, servers), (files, files), (settings, settings));
}
