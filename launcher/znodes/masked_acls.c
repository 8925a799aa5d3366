/* Finds and replaces the ACLs in which a server has masked a digest. */
#include "launcher/znodes/masked_acls.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/znodes/znode_text.h"
#include "tree/acl.h"

static bool is_masked(struct vector acl)
{
    struct cursor at = vector_elements(acl);
    for (int32_t i = 0; i < acl.count; i++) {
        struct acl_entry e;
        jute_get_acl_entry(&at, &e);
        bool has_mask = e.who.id.len >= 2 && memcmp(e.who.id.p + e.who.id.len - 2, ":x", 2) == 0;
        if (has_mask && slice_equal(e.who.scheme, SLICE_OF("digest"))) return true;
    }
    return false;
}

void masked_acls_note(struct masked_acls *m, const struct tree *t, const struct znode *n)
{
    if (znode_acl_is_open(n) || !is_masked(znode_acl(t, n)) || m->n++ > 0) return;
    struct bytes path = {0};
    znode_path(n, &path);
    m->path = bytes_text(&path);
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

struct opening {
    struct masked_acls *masked;
    struct state *state;
};

/* A new ACL changes neither the address of a znode nor its links, so the walk can continue. */
static void open_znode(void *arg, const struct znode *n, int depth)
{
    struct opening *o = arg;
    size_t before = o->masked->n;
    (void)depth;
    masked_acls_note(o->masked, o->state->tree, n);
    if (o->masked->n == before) return;

    struct bytes path = {0}, txn = {0};
    znode_path(n, &path);
    txn_header_put(&txn, &(struct txn_header){0, 0, ++o->state->zxid, 0, OP_SET_ACL});
    set_acl_txn_put(&txn, &(struct set_acl_txn){bytes_slice(&path), ACL_WORLD_ALL, znode_aversion(n)});
    tree_apply(o->state->tree, bytes_slice(&txn), NULL, NULL, NULL);
    bytes_free(&txn);
    bytes_free(&path);
}

void masked_acls_open(struct masked_acls *m, struct state *s)
{
    znode_walk(tree_find(s->tree, SLICE_OF("/")), open_znode, &(struct opening){m, s});
}

void masked_acls_put(struct bytes *b, const struct masked_acls *m)
{
    bytes_printf(b, "%zu %s of ", m->n, m->n == 1 ? "ACL is masked, that" : "ACLs are masked, such as that");
    line_put(b, m->path, strlen(m->path));
}

void masked_acls_free(struct masked_acls *m)
{
    free(m->path);
    *m = (struct masked_acls){0};
}
