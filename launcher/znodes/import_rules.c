/* The servers' limits for client requests, read from their configuration files. They allow checking a whole file before
 * the first write. The check uses the servers' own code (tree/acl.h). */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/znodes/import.h"
#include "wire/acl_text.h"

/* Size in bytes of a multi with one create, without path, data and ACL: request header, two multi headers, the lengths
 * of path and data, and flags. */
enum { REQUEST_FIXED = 4 + 4 + 9 + 4 + 4 + 4 + 9 };

static void take_conf(struct import_rules *r, const struct conf *conf, bool first)
{
    r->auth.sasl = conf->knows_sasl && (first || r->auth.sasl);
    r->auth.x509 = conf->knows_x509 && (first || r->auth.x509);
    r->skip_acl = conf->core.skip_acl && (first || r->skip_acl);
    r->auth.no_digest |= !conf->knows_digest;
    if (first) r->auth.digest_algorithm = xstrdup(conf->digest_algorithm);
    if (first && *conf->super_digest) r->auth.super_digest = xstrdup(conf->super_digest);
    if (!conf->core.extended_types && !r->no_ttl) r->no_ttl = xstrdup(conf->path);
    if (!first && conf->max_buffer >= r->max_buffer) return;
    r->max_buffer = conf->max_buffer;
    free(r->tightest);
    r->tightest = xstrdup(conf->path);
}

int import_rules_read(struct import_rules *r, struct cluster *c, const char *const *auths, size_t n_auths, char **why)
{
    *r = (struct import_rules){0};
    if (c->n == 0 && cluster_read_members(c, why) != 0) return EXIT_FAILED;
    for (size_t i = 0; i < c->n; i++) {
        struct conf conf;
        char *path = cluster_path(c, c->members[i].cfg);
        bool read = start_place_read(&c->members[i].place, &conf, path, why) == 0;
        if (read) take_conf(r, &conf, i == 0);
        conf_free(&conf);
        free(path);
        if (!read) return EXIT_FAILED;
    }
    auth_init(&r->ids, SLICE_OF("127.0.0.1"));
    for (size_t i = 0; i < n_auths; i++) {
        const char *colon = strchr(auths[i], ':');
        /* Invalid credentials are ignored here; the servers reject them. */
        auth_add(&r->auth, &r->ids, slice_of(auths[i], (size_t)(colon - auths[i])), slice_str(colon + 1));
    }
    return 0;
}

void import_rules_free(struct import_rules *r)
{
    free((void *)r->auth.digest_algorithm);
    free((void *)r->auth.super_digest);
    free(r->no_ttl);
    free(r->tightest);
    bytes_free(&r->ids);
    *r = (struct import_rules){0};
}

static void put_cause(struct bytes *b, const struct import_rules *r, struct vector acl)
{
    struct cursor at = vector_elements(acl);
    for (int32_t i = 0; i < acl.count; i++) {
        struct acl_entry e;
        jute_get_acl_entry(&at, &e);
        if (slice_equal(e.who.scheme, SLICE_OF("sasl")) && !r->auth.sasl)
            bytes_printf(b, "; the scheme sasl needs this line in the configurations: "
                            "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider");
        if (slice_equal(e.who.scheme, SLICE_OF("digest")) && r->auth.no_digest)
            bytes_printf(b, "; DigestAuthenticationProvider.enabled=false disables the scheme digest");
        if (slice_equal(e.who.scheme, SLICE_OF("auth"))) bytes_printf(b, "; the scheme auth needs --auth");
    }
}

static int check_acls(const struct import_rules *r, const struct znode_file *f, char **why)
{
    const struct file_acl *bad = NULL;
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&f->acls, &at));) {
        for (const struct file_acl *a = slot->value; a; a = a->next) {
            struct bytes fixed = {0};
            int32_t err =
                acl_fixup(&r->auth, vector_trusted(bytes_slice(&a->raw)), vector_trusted(bytes_slice(&r->ids)), &fixed);
            bytes_free(&fixed);
            if (err && (!bad || a->place < bad->place)) bad = a;
        }
    }
    if (!bad) return 0;
    struct bytes b = {0};
    struct vector acl = vector_trusted(bytes_slice(&bad->raw));
    const struct file_znode *z = f->list;
    while (z->place != bad->place) z++;
    char *name = znode_file_name(f, z);
    bytes_printf(&b, "%s: the servers reject its ACL ", name);
    free(name);
    acl_text_put(&b, acl);
    put_cause(&b, r, acl);
    *why = bytes_text(&b);
    return EXIT_FAILED;
}

int import_rules_check(const struct import_rules *r, const struct znode_file *f, char **why)
{
    for (size_t i = 0; i < f->n; i++) {
        const struct file_znode *z = &f->list[i];
        size_t size = REQUEST_FIXED + strlen(z->path) + (size_t)(z->data.len > 0 ? z->data.len : 0) + z->acl->raw.len;
        if (z->mode == MODE_TTL) size += sizeof z->ttl;
        if (size > (size_t)r->max_buffer) {
            char *name = znode_file_name(f, z);
            *why = xasprintf("%s: the request would have %zu bytes, but the servers accept at most %" PRId32
                             "; increase jute.maxbuffer in %s and the other configurations",
                             name, size, r->max_buffer, r->tightest);
            free(name);
            return EXIT_FAILED;
        }
        if (z->mode == MODE_TTL && r->no_ttl) {
            char *name = znode_file_name(f, z);
            *why = xasprintf("%s is a TTL znode, but TTL znodes are disabled; set extendedTypesEnabled=true in %s and "
                             "the other configurations",
                             name, r->no_ttl);
            free(name);
            return EXIT_FAILED;
        }
    }
    return check_acls(r, f, why);
}
