/* Compares the admin ports in the configurations of the members. */
#include "launcher/cluster/admin_port.h"

#include <string.h>

#include "conf/conf.h"

/* Returns false if the member has no admin pages, or if its configuration is invalid. The caller calls conf_free(). */
static bool read_admin(const struct member *m, struct conf *conf)
{
    bool is_read = start_place_read(&m->place, conf, m->run_cfg ? m->run_cfg : m->cfg, NULL) == 0;
    return is_read && conf_take_id(conf, m->id, NULL) == 0 && conf->admin_enabled;
}

static bool is_wildcard(const char *address)
{
    return strcmp(address, "0.0.0.0") == 0 || strcmp(address, "::") == 0;
}

static const char *address_of(const struct conf *conf)
{
    bool is_loopback = !*conf->admin_address || strcmp(conf->admin_address, "localhost") == 0;
    return is_loopback ? "127.0.0.1" : conf->admin_address;
}

static bool share_port(const struct conf *a, const struct conf *b)
{
    const char *x = address_of(a), *y = address_of(b);
    return a->admin_port == b->admin_port && (strcmp(x, y) == 0 || is_wildcard(x) || is_wildcard(y));
}

static bool precedes(const struct cluster *c, const struct member *a, const struct member *b, member_set preferred)
{
    const bool prefers_a = preferred & member_bit((int)(a - c->members));
    const bool prefers_b = preferred & member_bit((int)(b - c->members));
    return prefers_a == prefers_b ? a->id < b->id : prefers_a;
}

bool admin_port_is_of_other(const struct cluster *c, const struct member *m, member_set preferred)
{
    /* A generated configuration sets the port, so the usual start reads no file. */
    if (!member_has_users_conf(m)) return false;

    struct conf own;
    bool has_default = read_admin(m, &own) && !own.admin_port_given, is_taken = false;
    for (const struct member *other = c->members; has_default && !is_taken && other < c->members + c->n; other++) {
        if (other->id == m->id || other->membership != MEMBER_IN) continue;

        struct conf conf;
        const bool has_same_port = read_admin(other, &conf) && share_port(&own, &conf);
        is_taken = has_same_port && (conf.admin_port_given || precedes(c, other, m, preferred));
        conf_free(&conf);
    }
    conf_free(&own);
    return is_taken;
}
