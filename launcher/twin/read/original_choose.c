/* Selects the configurations of one ensemble among all that the files contain. Pure. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/twin/read/original.h"

bool original_lists_servers(const struct original_conf *c)
{
    for (size_t i = 0; i < c->n && !c->list_unknown; i++)
        if (strncmp(c->lines[i].key, "server.", 7) == 0) return true;
    return false;
}

bool original_same_ids(const struct original_conf *a, const struct original_conf *b)
{
    size_t n = 0, m = 0;
    for (size_t i = 0; i < a->n; i++) {
        if (strncmp(a->lines[i].key, "server.", 7) != 0) continue;
        n++;
        if (!original_find(b, a->lines[i].key)) return false;
    }
    for (size_t i = 0; i < b->n; i++) m += strncmp(b->lines[i].key, "server.", 7) == 0;
    return n == m;
}

/* --- ensembles --- */

static bool has_owner(const char *owner, const char *wanted)
{
    return owner && wanted && strcmp(owner, wanted) == 0;
}

/* Returns the length of HOST:PORT in a server line. Returns 0 if the address does not identify the server, such as the
 * 0.0.0.0 that a container uses for itself. */
static size_t address_length(const char *value)
{
    static const char *const own[] = {"0.0.0.0", "localhost", "127.", "[::"};
    size_t host = strcspn(value, ":"), len = host + (value[host] ? 1 + strcspn(value + host + 1, ":") : 0);
    for (size_t i = 0; i < sizeof own / sizeof *own; i++)
        if (strncmp(value, own[i], strlen(own[i])) == 0) return 0;
    return memchr(value, '?', len) ? 0 : len;
}

/* Returns false if addresses can be compared, and all of them differ. */
static bool share_an_address(const struct original_conf *a, const struct original_conf *b)
{
    bool compared = false;
    for (size_t i = 0; i < a->n; i++) {
        const struct original_line *l = &a->lines[i], *other = original_line_of(b, l->key);
        size_t len = other && strncmp(l->key, "server.", 7) == 0 ? address_length(l->value) : 0;
        if (!len || !address_length(other->value)) continue;
        if (len == address_length(other->value) && strncmp(l->value, other->value, len) == 0) return true;
        compared = true;
    }
    return !compared;
}

/* Returns true if the server may have a list of servers that could not be read. */
static bool has_open_list(const struct original *o, const struct original_conf *c)
{
    bool open = c->list_unknown || c->count > 1 || o->missing;
    for (size_t i = 0; i < o->n_gaps; i++) open |= o->gaps[i].decisive && has_owner(o->gaps[i].owner, c->owner);
    return open && !original_lists_servers(c);
}

/* twin_plan() checks the lists of files without an owner. */
static bool are_one_ensemble(const struct original *o, const struct original_conf *a, const struct original_conf *b)
{
    bool lists_a = original_lists_servers(a), lists_b = original_lists_servers(b);
    if (!a->owner || !b->owner) return true;
    if (lists_a && lists_b) return original_same_ids(a, b) && share_an_address(a, b);
    if (!lists_a && !lists_b && has_owner(a->owner, b->owner) && a->pods == b->pods) return true;
    return a->pods <= 1 && b->pods <= 1 && (lists_a || has_open_list(o, a)) && (lists_b || has_open_list(o, b));
}

/* --- selection --- */

/* Frees the configurations that are not kept. */
static void keep_only(struct original *o, const bool *kept)
{
    size_t n = 0;
    for (size_t i = 0; i < o->n; i++) {
        if (kept[i])
            o->confs[n++] = o->confs[i];
        else
            original_conf_free(&o->confs[i]);
    }
    o->n = n;
    assert(n > 0);
}

static void drop_gaps_of_others(struct original *o)
{
    size_t n = 0;
    for (size_t i = 0; i < o->n_gaps; i++) {
        bool kept = !o->gaps[i].owner;
        for (size_t k = 0; k < o->n && !kept; k++) kept = has_owner(o->gaps[i].owner, o->confs[k].owner);
        if (kept)
            o->gaps[n++] = o->gaps[i];
        else
            original_gap_free(&o->gaps[i]);
    }
    o->n_gaps = n;
}

/* A ConfigMap replaces the variables of containers that get their zoo.cfg in a way that was not understood. */
static void use_config_maps(struct original *o, bool *kept)
{
    const struct original_conf *container = NULL;
    for (size_t i = 0; i < o->n && !container; i++)
        if (o->confs[i].evidence != EVIDENCE_CONFIG_MAP) container = &o->confs[i];
    for (size_t i = 0; i < o->n; i++) {
        struct original_conf *c = &o->confs[i];
        kept[i] = c->evidence == EVIDENCE_CONFIG_MAP;
        if (!kept[i] || !container || !c->n) continue;
        c->pods = container->pods;
        original_add_gap(o, c->lines[0].place, "whether and how the container uses this ConfigMap", container->remedy,
                         false);
    }
}

/* Keeps the configurations with the best evidence, and that of the named service. */
static void keep_servers(struct original *o, const char *service, bool *kept)
{
    bool has[EVIDENCE_NAMES + 1] = {false}, named = false;
    for (size_t i = 0; i < o->n; i++) {
        has[o->confs[i].evidence] = true;
        named |= o->confs[i].evidence != EVIDENCE_CONFIG_MAP && has_owner(o->confs[i].owner, service);
    }
    if (has[EVIDENCE_CONFIG_MAP] && !has[EVIDENCE_FILE] && !named) {
        use_config_maps(o, kept);
        return;
    }
    for (size_t i = 0; i < o->n; i++) {
        const struct original_conf *c = &o->confs[i];
        bool guessed = c->evidence == EVIDENCE_NAMES;
        kept[i] = c->evidence <= EVIDENCE_VARIABLES || (guessed && !has[EVIDENCE_FILE] && !has[EVIDENCE_VARIABLES]) ||
                  (has_owner(c->owner, service) && (guessed || !named));
        if (!kept[i] && guessed && !service)
            original_add_gap(
                o, c->owner, "its program",
                "this container does not seem to run a ZooKeeper server; if it does, select it with --service", false);
    }
}

/* Returns the owners of one member of each ensemble, separated by commas. The caller frees the result. */
static char *ensemble_names(const struct original *o)
{
    enum { NAMED_MOST = 8 };
    const struct original_conf *named[NAMED_MOST];
    struct bytes b = {0};
    for (size_t i = 0, n = 0; i < o->n && n < NAMED_MOST; i++) {
        size_t k = 0;
        while (k < n && !are_one_ensemble(o, named[k], &o->confs[i])) k++;
        if (k < n || !o->confs[i].owner) continue;
        bytes_printf(&b, "%s%s", n ? ", " : "", o->confs[i].owner);
        named[n++] = &o->confs[i];
    }
    return bytes_text(&b);
}

/* Returns true if a line of `a` has the same address in `b`, or if its host is the service of `b`. */
static bool overlaps(const struct original_conf *a, const struct original_conf *b)
{
    for (const struct original_line *l = a->lines; l < a->lines + a->n; l++) {
        const size_t len = strncmp(l->key, "server.", 7) == 0 ? address_length(l->value) : 0;
        if (!len) continue;

        const struct original_line *other = original_line_of(b, l->key);
        if (other && address_length(other->value) == len && strncmp(l->value, other->value, len) == 0) return true;

        const size_t host = strcspn(l->value, ":");
        if (b->owner && strlen(b->owner) == host && strncmp(l->value, b->owner, host) == 0) return true;
    }
    return false;
}

/* Returns a server line of `a` that `b` lacks or has with another address, or NULL. */
static const struct original_line *find_deviation(const struct original_conf *a, const struct original_conf *b)
{
    for (const struct original_line *l = a->lines; l < a->lines + a->n; l++) {
        if (strncmp(l->key, "server.", 7) != 0) continue;
        const struct original_line *other = original_line_of(b, l->key);
        if (!other) return l;

        const size_t len = address_length(l->value), others_len = address_length(other->value);
        if (len && others_len && (len != others_len || strncmp(l->value, other->value, len) != 0)) return l;
    }
    return NULL;
}

/* Fails if a service that is not kept has servers in common with `first`, so that one of their lists has a slip. */
static void refuse_slip(const struct original *o, size_t first, const bool *kept, const char *names, char **why)
{
    /* Two lists with a wrong host may have no address in common, but each shares one with a third list. */
    size_t second = first + 1;
    while (second < o->n && !kept[second]) second++;

    for (size_t i = 0; i < o->n && !*why; i++) {
        const struct original_conf *a = &o->confs[first], *b = &o->confs[i];
        if (kept[i] || !original_lists_servers(a) || !original_lists_servers(b)) continue;
        bool is_related = overlaps(a, b) || overlaps(b, a) || (second < o->n && overlaps(&o->confs[second], b));
        if (!is_related) continue;

        if (!find_deviation(a, b)) {
            a = b;
            b = &o->confs[first];
        }
        const struct original_line *line = find_deviation(a, b);
        if (!line) continue;

        const struct original_line *other = original_line_of(b, line->key);
        fail_with(why,
                  "the lists of servers of %s and %s differ: %s is %s in %s, but %s in %s; use the same list in all "
                  "services, or choose one list with --service NAME: %s",
                  a->owner, b->owner, line->key, line->value, line->place, other ? other->value : "missing",
                  other ? other->place : b->owner, names);
    }
}

static bool keep_ensemble(const struct original *o, const char *service, bool *kept, char **why)
{
    size_t first = 0, others = 0, namesakes = 0;
    while (service && first < o->n && !has_owner(o->confs[first].owner, service)) first++;
    for (size_t i = 0; first < o->n && i < o->n; i++) {
        kept[i] = are_one_ensemble(o, &o->confs[first], &o->confs[i]);
        others += !kept[i];
        namesakes += !kept[i] && has_owner(o->confs[i].owner, o->confs[first].owner);
    }
    char *names = ensemble_names(o);
    if (first == o->n)
        fail_with(why, "--service %s: no such service runs ZooKeeper; %s%s", service,
                  *names ? "choose one of these: " : "leave out --service for a zoo.cfg", names);
    else if (namesakes)
        fail_with(why, "several ensembles have the name %s; give only one of their files to --like",
                  o->confs[first].owner);
    else if (others && !service)
        refuse_slip(o, first, kept, names, why);
    if (!*why && others && !service)
        fail_with(why, "there are several ensembles or standalone servers; choose one with --service NAME: %s", names);
    free(names);
    return !*why;
}

bool original_choose(struct original *o, const char *service, char **why)
{
    assert(o->n > 0 && !o->owner);
    bool *kept = xcalloc(o->n, sizeof *kept);
    keep_servers(o, service, kept);
    keep_only(o, kept);
    bool ok = keep_ensemble(o, service, kept, why);
    if (ok) keep_only(o, kept);
    free(kept);
    drop_gaps_of_others(o);
    const struct original_conf *c = &o->confs[0];
    o->replicas = c->count > c->pods ? c->count : c->pods;
    /* If scripts compute the list of servers, it is assumed to contain all services. */
    if (o->replicas <= 1 && o->n > 1 && c->list_unknown) o->replicas = o->n;
    return ok;
}
