/* Matches addresses, ids and the membership of an ensemble. Formats: QuorumPeer.QuorumServer.toString(),
 * ZooKeeperServerConf.java. */
#include "launcher/cluster/members/roster.h"

#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "os/files/text.h"
#include "os/names/address.h"

/* --- matching --- */

/* Returns the host for clients. A line without one, or with one that means all addresses, has that for servers. */
static const char *client_host(const struct membership_server *l)
{
    return l->client_host && !address_is_wildcard(l->client_host) ? l->client_host : l->host;
}

/* Returns the only line with this client address; if there is none, the only line with this host. */
static const struct membership_server *line_of(const struct roster *r, const struct member *m)
{
    const struct membership_server *by_address = NULL, *by_host = NULL;
    size_t addresses = 0, hosts = 0;
    for (size_t i = 0; i < r->membership.n_servers; i++) {
        const struct membership_server *l = &r->membership.servers[i];
        if (l->client_port == m->client_port && strcmp(client_host(l), m->client_host) == 0) {
            by_address = l;
            addresses++;
        }
        if (strcmp(l->host, m->client_host) == 0) {
            by_host = l;
            hosts++;
        }
    }
    if (addresses == 1) return by_address;
    bool contradicts = by_host && by_host->client_port && by_host->client_port != m->client_port;
    return hosts == 1 && !contradicts ? by_host : NULL;
}

static bool has_known_ids(const struct roster *r)
{
    for (size_t i = 0; i < r->n; i++)
        if (r->list[i].from != ROSTER_OF_ORDER) return true;
    return false;
}

static bool id_taken(const struct roster *r, int id)
{
    for (size_t i = 0; i < r->n; i++)
        if (r->list[i].from != ROSTER_OF_ORDER && r->list[i].member.id == id) return true;
    return false;
}

/* Returns the number of addresses that have no match, and one of them. */
static size_t unmatched_servers(const struct roster *r, size_t *at)
{
    size_t n = 0;
    for (size_t i = 0; i < r->n; i++) {
        if (r->list[i].from != ROSTER_OF_ORDER) continue;
        *at = i;
        n++;
    }
    return n;
}

/* Does the same for the lines of the membership. */
static size_t unmatched_lines(const struct roster *r, size_t *at)
{
    size_t n = 0;
    for (size_t i = 0; i < r->membership.n_servers; i++) {
        if (id_taken(r, (int)r->membership.servers[i].sid)) continue;
        *at = i;
        n++;
    }
    return n;
}

/* A server that is down cannot report its id, and its line often has no client port. If only one address and one line
 * remain, they belong together. Among several, a guess could give a server the id of another one. */
static void match_last(struct roster *r)
{
    size_t server_at = 0, line_at = 0;
    if (unmatched_servers(r, &server_at) != 1 || unmatched_lines(r, &line_at) != 1) return;

    struct roster_server *s = &r->list[server_at];
    const struct membership_server *l = &r->membership.servers[line_at];
    if (l->client_port && l->client_port != s->member.client_port) return;
    s->from = ROSTER_OF_MEMBERSHIP;
    s->member.id = (int)l->sid;
    s->member.observer |= l->observer;
}

/* Adds servers that only the membership contains. If the id of a server that the user named is unknown, it adds none,
 * because one server could then be listed twice. */
static void add_unnamed(struct roster *r)
{
    for (size_t i = 0; i < r->n; i++)
        if (r->list[i].from == ROSTER_OF_ORDER) return;
    for (size_t i = 0; i < r->membership.n_servers && r->n < ROSTER_MOST; i++) {
        const struct membership_server *l = &r->membership.servers[i];
        if (id_taken(r, (int)l->sid) || !l->client_port) continue;
        roster_name(r, client_host(l), l->client_port);
        struct roster_server *s = &r->list[r->n - 1];
        s->from = ROSTER_OF_MEMBERSHIP;
        s->named = false;
        s->member.id = (int)l->sid;
        s->member.observer = l->observer;
    }
}

/* Removes servers that the user named twice, with different addresses. */
static void drop_twice(struct roster *r, char **twice)
{
    struct bytes b = {0};
    size_t kept = 0;
    for (size_t i = 0; i < r->n; i++) {
        struct roster_server *s = &r->list[i];
        struct member *m = &s->member, *other = NULL;
        for (size_t k = 0; k < kept; k++) {
            struct member *o = &r->list[k].member;
            bool known = s->from != ROSTER_OF_ORDER && r->list[k].from != ROSTER_OF_ORDER && o->id == m->id;
            if (known || (strcmp(o->client_host, m->client_host) == 0 && o->client_port == m->client_port)) other = o;
        }
        if (!other) {
            r->list[kept++] = *s;
            continue;
        }
        bytes_printf(&b, "%s%s:%u is ignored, because it has the same server id (zoo%d) as %s:%u", b.len ? "; " : "",
                     m->client_host, m->client_port, other->id, other->client_host, other->client_port);
        member_free(m);
        membership_free(&s->listed);
    }
    r->n = kept;
    if (b.len) bytes_u8(&b, 0);
    *twice = (char *)b.data;
}

static bool share_a_line(const struct membership *a, const struct membership *b)
{
    for (size_t i = 0; i < a->n_servers; i++) {
        const struct membership_server *x = &a->servers[i], *y = membership_find(b, x->sid);
        if (y && x->quorum_port == y->quorum_port && strcmp(x->host, y->host) == 0) return true;
    }
    return false;
}

/* Marks the servers whose list has nothing in common with that of most others. If no two lists have a common line, the
 * servers may reach each other through proxies, and none is marked. */
static void mark_other_ensembles(struct roster *r)
{
    const struct membership *usual = NULL;
    for (size_t i = 0, most = 1; i < r->n; i++) {
        size_t alike = 0;
        for (size_t k = 0; k < r->n; k++) alike += share_a_line(&r->list[i].listed, &r->list[k].listed);
        if (alike > most) usual = &r->list[i].listed;
        if (alike > most) most = alike;
    }
    for (size_t i = 0; usual && i < r->n; i++)
        r->list[i].member.other_ensemble = r->list[i].listed.n_servers && !share_a_line(&r->list[i].listed, usual);
}

/* Takes one line, and ignores it if it is invalid. Of several addresses, separated by '|', the first one is used. */
static void take_line(struct membership *m, char *line)
{
    const char *problem;
    char *value = strchr(line, '='), *other = strchr(line, '|'), *client = strchr(line, ';');
    long id = strncmp(line, "server.", 7) == 0 ? strtol(line + 7, NULL, 10) : NO_SERVER;
    if (!value || id < 0 || id > SERVER_ID_MOST) return;
    *value++ = '\0';
    if (other && client) memmove(other, client, strlen(client) + 1);
    if (other && !client) *other = '\0';
    membership_take(m, line, value, 0, &problem);
}

static void take_lines(struct membership *m, const char *text)
{
    for (struct slice rest = slice_str(text), line; text_line(&rest, &line);) {
        char *copy = xasprintf("%.*s", SLICE_ARG(line));
        take_line(m, copy);
        free(copy);
    }
}

static int by_id(const void *a, const void *b)
{
    return ((const struct roster_server *)a)->member.id - ((const struct roster_server *)b)->member.id;
}

/* --- public functions --- */

bool roster_name(struct roster *r, const char *host, uint16_t port)
{
    if (r->n == ROSTER_MOST) return false;
    struct roster_server *s = &r->list[r->n++];
    *s = (struct roster_server){.from = ROSTER_OF_ORDER, .named = true};
    s->member = (struct member){.engine = ENGINE_FOREIGN, .client_host = xstrdup(host), .client_port = port};
    return true;
}

bool roster_take_conf(struct roster *r, size_t at, const char *text)
{
    static const char id_label[] = "serverId=", list_label[] = "membership: \n";
    const char *id = strstr(text, id_label), *list = strstr(text, list_label);
    if (!id) return false;
    struct roster_server *s = &r->list[at];
    s->member.id = (int)strtol(id + sizeof id_label - 1, NULL, 10);
    /* A standalone server reports id 0, and no membership. */
    if (s->member.id >= (list ? 0 : 1) && s->member.id <= SERVER_ID_MOST) s->from = ROSTER_OF_ITSELF;
    if (list && !s->listed.n_servers) take_lines(&s->listed, list + sizeof list_label - 1);
    if (list) roster_take_membership(r, list + sizeof list_label - 1);
    return true;
}

void roster_take_membership(struct roster *r, const char *text)
{
    if (!r->membership.n_servers) take_lines(&r->membership, text);
}

void roster_complete(struct roster *r, char **twice)
{
    for (size_t i = 0; i < r->n; i++) {
        struct roster_server *s = &r->list[i];
        struct member *m = &s->member;
        const struct membership_server *l =
            s->from == ROSTER_OF_ITSELF ? membership_find(&r->membership, m->id) : line_of(r, m);
        if (!l) continue;
        if (s->from != ROSTER_OF_ITSELF) s->from = ROSTER_OF_MEMBERSHIP;
        m->id = (int)l->sid;
        m->observer |= l->observer;
    }
    mark_other_ensembles(r);
    drop_twice(r, twice);
    bool matched = has_known_ids(r);
    if (matched) match_last(r);
    int next = 1;
    for (size_t i = 0; i < r->n; i++) {
        if (r->list[i].from != ROSTER_OF_ORDER) continue;
        while (id_taken(r, next) || (matched && membership_find(&r->membership, next))) next++;
        r->list[i].member.id = next++;
    }
    add_unnamed(r);
    qsort(r->list, r->n, sizeof *r->list, by_id);
}

char *roster_unknown(const struct roster *r)
{
    /* The addresses without a match may be those of all remaining lines. */
    size_t at;
    if (unmatched_lines(r, &at) <= unmatched_servers(r, &at)) return NULL;

    struct bytes b = {0};
    /* If no id is known, the lines cannot be matched with the addresses that the user gave. */
    for (size_t i = 0; has_known_ids(r) && i < r->membership.n_servers; i++) {
        const struct membership_server *l = &r->membership.servers[i];
        if (!id_taken(r, (int)l->sid)) bytes_printf(&b, "%szoo%d (%s)", b.len ? ", " : "", (int)l->sid, l->host);
    }
    if (b.len) bytes_u8(&b, 0);
    return (char *)b.data;
}

void roster_free(struct roster *r)
{
    for (size_t i = 0; i < r->n; i++) {
        member_free(&r->list[i].member);
        membership_free(&r->list[i].listed);
    }
    membership_free(&r->membership);
    *r = (struct roster){0};
}
