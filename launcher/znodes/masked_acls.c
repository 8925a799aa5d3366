/* Finds and replaces the ACLs in which a server has masked a digest. */
#include "launcher/znodes/masked_acls.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/znodes/znode_text.h"
#include "tree/acl.h"
#include "wire/user_digest.h"

static bool entry_is_masked(struct acl_entry e)
{
    bool has_mask = e.who.id.len >= 2 && memcmp(e.who.id.p + e.who.id.len - 2, ":x", 2) == 0;
    return has_mask && slice_equal(e.who.scheme, SLICE_OF("digest"));
}

static bool is_masked(struct vector acl)
{
    struct cursor at = vector_elements(acl);
    for (int32_t i = 0; i < acl.count; i++) {
        struct acl_entry e;
        jute_get_acl_entry(&at, &e);
        if (entry_is_masked(e)) return true;
    }
    return false;
}

static char *path_of(const struct znode *n)
{
    struct bytes path = {0};
    znode_path(n, &path);
    return bytes_text(&path);
}

void masked_acls_note(struct masked_acls *m, const struct tree *t, const struct znode *n)
{
    if (znode_acl_is_open(n) || !is_masked(znode_acl(t, n)) || m->n++ > 0) return;
    m->path = path_of(n);
}

void masked_acls_note_file(struct masked_acls *m, const struct znode_file *f, bool ephemerals)
{
    for (const struct file_znode *z = f->list; z && z < f->list + f->n; z++) {
        bool is_left_out = z->mode == MODE_EPHEMERAL && !ephemerals;
        struct slice acl = bytes_slice(&z->acl->raw);
        assert(acl.p); /* it has at least its count */
        if (!is_left_out && is_masked(vector_trusted(acl)) && m->n++ == 0) m->path = xstrdup(z->path);
    }
}

/* A new ACL changes neither the address of a znode nor its links, so a walk can continue. */
static void set_acl(struct state *s, const struct znode *n, struct vector acl)
{
    struct bytes txn = {0};
    char *path = path_of(n);
    txn_header_put(&txn, &(struct txn_header){0, 0, ++s->zxid, 0, OP_SET_ACL});
    set_acl_txn_put(&txn, &(struct set_acl_txn){slice_str(path), acl, znode_aversion(n)});
    tree_apply(s->tree, bytes_slice(&txn), NULL, NULL, NULL);
    bytes_free(&txn);
    free(path);
}

struct opening {
    struct masked_acls *masked;
    struct state *state;
};

static void open_znode(void *arg, const struct znode *n, int depth)
{
    struct opening *o = arg;
    struct masked_acls *m = o->masked;
    size_t before = m->n;
    (void)depth;
    masked_acls_note(m, o->state->tree, n);
    if (m->n == before) return;

    if (acl_allows(&(struct auth_rules){0}, znode_acl(o->state->tree, n), PERM_READ, VECTOR_EMPTY)) {
        if (!m->opened_path) m->opened_path = path_of(n);
        set_acl(o->state, n, ACL_WORLD_ALL);
    } else if (m->n_closed++ == 0) {
        m->closed_path = path_of(n);
    }
}

void masked_acls_open(struct masked_acls *m, struct state *s)
{
    znode_walk(tree_find(s->tree, SLICE_OF("/")), open_znode, &(struct opening){m, s});
}

struct granting {
    struct state *state;
    struct bytes *ids; /* "USER:HASH" */
    size_t n_ids;
};

static void grant_znode(void *arg, const struct znode *n, int depth)
{
    const struct granting *g = arg;
    const struct vector old = znode_acl(g->state->tree, n);
    (void)depth;
    if (!is_masked(old)) return;

    struct bytes acl = {0};
    int32_t count = 0, perms = 0;
    bytes_i32(&acl, 0);
    struct cursor at = vector_elements(old);
    for (int32_t i = 0; i < old.count; i++) {
        struct acl_entry e;
        jute_get_acl_entry(&at, &e);
        if (entry_is_masked(e)) {
            perms |= e.perms;
        } else {
            jute_put_acl_entry(&acl, e);
            count++;
        }
    }

    for (size_t i = 0; i < g->n_ids; i++, count++)
        jute_put_acl_entry(&acl, (struct acl_entry){perms, {SLICE_OF("digest"), bytes_slice(&g->ids[i])}});
    be32_put(acl.data, (uint32_t)count);
    set_acl(g->state, n, vector_trusted(bytes_slice(&acl)));
    bytes_free(&acl);
}

void masked_acls_grant(struct state *s, const struct remote_auth *auth, const char *algorithm)
{
    struct granting g = {.state = s, .ids = xcalloc(auth->n + 1, sizeof *g.ids)};
    for (const struct remote_credential *c = auth->list; c && c < auth->list + auth->n; c++)
        if (strcmp(c->scheme, "digest") == 0 && user_digest_put(&g.ids[g.n_ids], algorithm, slice_str(c->secret)))
            g.n_ids++;

    if (g.n_ids > 0) znode_walk(tree_find(s->tree, SLICE_OF("/")), grant_znode, &g);
    for (size_t i = 0; i < g.n_ids; i++) bytes_free(&g.ids[i]);
    free(g.ids);
}

void masked_acls_put(struct bytes *b, const struct masked_acls *m)
{
    bytes_printf(b, "%zu %s of ", m->n, m->n == 1 ? "ACL is masked, that" : "ACLs are masked, such as that");
    line_put(b, m->path, strlen(m->path));
}

void masked_acls_free(struct masked_acls *m)
{
    free(m->path);
    free(m->closed_path);
    free(m->opened_path);
    *m = (struct masked_acls){0};
}
