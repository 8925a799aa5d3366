/* Replaces the whole tree of an ensemble. */
#include "launcher/znodes/replace.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/terminal/progress.h"
#include "launcher/znodes/sequences.h"

/* Limits for replacing the tree in one transaction: number of operations, and of attempts if other clients write
 * concurrently. */
enum { ONCE_OPS = 5000, ONCE_TRIES = 5 };
/* Maximum time to wait for a response after Ctrl-C. */
enum { LAST_WAIT_MS = 5000 };

/* --- in one transaction --- */

struct once {
    struct import *im;
    struct zk *zk;
    const struct znode_file *f;
    size_t most; /* maximum size of the request in bytes */
    struct zk_op *ops;
    size_t n, removes, passing; /* the deletions are the first operations, and the passing children the last ones */
    struct sequences sequences;
    struct zk_answer data, acl; /* responses for the root */
};

/* Returns true if one transaction can replace the tree. It cannot set the ACL of the root, nor that of a znode which
 * then forbids creating its children. */
static bool file_fits(const struct import *im, const struct znode_file *f, size_t most)
{
    size_t size = 0;
    if (f->n > ONCE_OPS) return false;
    for (size_t i = 0; i < f->n; i++) {
        const struct file_znode *z = &f->list[i];
        if (z->mode == MODE_EPHEMERAL && !im->ephemerals) continue;
        size += strlen(z->path) + (size_t)(z->data.len > 0 ? z->data.len : 0) + z->acl->raw.len + 64;
        char *parent = znode_parent(z->path);
        const struct file_znode *above = z->path[1] ? znode_file_find(f, parent) : z;
        free(parent);
        if (above && above->path[1] && !acl_lets_create(above->acl)) return false;
        if (!z->path[1] && !slice_equal(bytes_slice(&z->acl->raw), ACL_WORLD_ALL.raw)) return false;
    }
    return size <= most;
}

/* Adds the passing children that are not optional, if the request has room for all of them. size: its bytes until now.
 * Otherwise raise_counters() follows the request, and needs the open ACL at each closed parent. */
static void put_passing(struct once *o, size_t size)
{
    const struct sequences *s = &o->sequences;
    size_t n = 0;
    bool has_closed = false;
    for (size_t k = 0; k < s->n; k++) {
        const struct sequence *q = &s->list[k];
        if (q->passing == 0 || q->is_optional) continue;
        n += 2 * q->passing;
        size += q->passing * (2 * (strlen(q->child) + 64));
        has_closed |= q->is_closed;
    }
    o->passing = has_closed || n > ONCE_OPS || size > o->most ? 0 : n;

    o->ops = xrealloc(o->ops, (o->n + o->passing + 1) * sizeof *o->ops);
    for (size_t k = 0; k < s->n; k++) {
        const struct sequence *q = &s->list[k];
        for (size_t i = 0; o->passing && !q->is_optional && i < q->passing; i++) {
            o->ops[o->n++] = sequence_create_op(q);
            o->ops[o->n++] = sequence_delete_op(q);
        }
        for (size_t i = o->removes; q->is_closed && i < o->n; i++)
            if (o->ops[i].path == q->path) o->ops[i].acl = ACL_WORLD_ALL;
    }
}

/* Builds the operations. Returns false if they exceed the size of a request. */
static bool put_ops(struct once *o, char *const *paths, size_t n_paths)
{
    size_t size = 0;
    o->im->left_out = 0;
    /* Deletes in reverse order, because children follow their parents. */
    for (size_t k = n_paths; k-- > 0;) {
        if (znode_is_servers_own(paths[k])) continue;
        size += strlen(paths[k]) + 32;
        o->ops[o->n++] = (struct zk_op){.type = OP_DELETE, .path = paths[k], .version = -1};
    }
    o->removes = o->n;
    if (o->data.reply.data.len > 0 && !znode_file_find(o->f, "/"))
        o->ops[o->n++] = (struct zk_op){.type = OP_SET_DATA, .path = "/", .data = SLICE_OF(""), .version = -1};
    for (size_t k = 0; k < o->f->n; k++) {
        const struct file_znode *z = &o->f->list[k];
        bool ephemeral = z->mode == MODE_EPHEMERAL;
        size += strlen(z->path) + (size_t)(z->data.len > 0 ? z->data.len : 0) + z->acl->raw.len + 64;
        if (ephemeral && !o->im->ephemerals) {
            o->im->left_out++;
            continue;
        }
        o->ops[o->n++] = (struct zk_op){.type = !z->path[1]           ? OP_SET_DATA
                                                : z->mode == MODE_TTL ? OP_CREATE_TTL
                                                                      : OP_CREATE,
                                        .path = z->path,
                                        .data = z->data,
                                        .acl = vector_trusted(bytes_slice(&z->acl->raw)),
                                        .mode = ephemeral ? MODE_PERSISTENT : z->mode,
                                        .ttl = z->ttl,
                                        .version = -1,
                                        .counter = sequences_mark(&o->sequences, k)};
    }
    put_passing(o, size);
    return size <= o->most;
}

static int send_ops(struct once *o, bool *again, char **why)
{
    struct zk_answer a = {0};
    struct zk_reply part;
    if (o->n == 0) return 0;
    interrupt_note();
    zk_multi(o->zk, o->ops, o->n, zk_answer_take, &a);
    while (!a.done && !interrupted()) zk_step(o->zk, 1000);
    int32_t err = zk_await_within(o->zk, &a, LAST_WAIT_MS);
    if (!a.done) {
        *why = xstrdup("interrupted before the servers answered; either all znodes were replaced or none; check the "
                       "result with `pseudo-cluster tree`");
        return EXIT_INTERRUPTED;
    }
    bool lost = err == ZK_CONNECTION_LOSS;
    const struct zk_op *bad = NULL;
    struct cursor at = zk_multi_results(&a.reply);
    for (size_t k = 0; !err && k < o->n && zk_multi_next(&at, &part); k++) {
        if (part.err == ZK_OK || part.err == ZK_RUNTIME_INCONSISTENCY) continue;
        err = part.err;
        bad = &o->ops[k];
    }
    zk_answer_free(&a);
    if (!err) {
        o->im->removed = o->removes;
        for (size_t k = o->removes; k < o->n; k++) o->im->changed += o->ops[k].type == OP_SET_DATA;
        o->im->created = o->n - o->removes - o->passing - o->im->changed;
        return 0;
    }
    /* Another client has created or deleted a znode since the list was read. */
    *again = err == ZK_NO_NODE || err == ZK_NOT_EMPTY || err == ZK_NODE_EXISTS;
    const struct file_znode *z = bad && bad >= o->ops + o->removes ? znode_file_find(o->f, bad->path) : NULL;
    char *place = z && o->f->form == ZNODES_EXPORTED ? xasprintf(" (znodes[%zu])", z->place) : xstrdup("");
    *why =
        xasprintf("cannot %s %s%s: %s; %s",
                  !bad                       ? "replace"
                  : bad->type == OP_DELETE   ? "delete"
                  : bad->type == OP_SET_DATA ? "set"
                                             : "create",
                  bad ? bad->path : "the znodes", place, zk_error_text(err),
                  lost ? "either all znodes were replaced or none; check the result with `pseudo-cluster tree`"
                  : err == ZK_NOT_EMPTY ? "the znode has children that you cannot read; use --auth. Nothing was changed"
                                        : "nothing was changed");
    free(place);
    return EXIT_FAILED;
}

static int try_once(struct once *o, bool *fits, bool *again, char **why)
{
    struct zk_walk all;
    *again = false;
    int exit = import_list_all(o->zk, &all, why);
    if (exit) return exit;
    zk_get(o->zk, "/", NULL, zk_answer_take, &o->data);
    zk_get_acl(o->zk, "/", zk_answer_take, &o->acl);
    int32_t err = zk_await(o->zk, &o->data);
    if (!err) err = zk_await(o->zk, &o->acl);
    o->ops = xcalloc(all.n + o->f->n + 1, sizeof *o->ops);
    o->n = o->removes = 0;
    *fits = !err && slice_equal(o->acl.reply.acl.raw, ACL_WORLD_ALL.raw) && put_ops(o, all.paths, all.n);
    if (*fits) exit = send_ops(o, again, why);
    while (!o->acl.done) zk_step(o->zk, -1);
    zk_answer_free(&o->data);
    zk_answer_free(&o->acl);
    zk_walk_free(&all);
    free(o->ops);
    return exit;
}

/* Sends the passing children that the transaction has not contained, and gives the closed parents their ACLs. */
static int raise_counters(struct once *o, char **why)
{
    const struct sequences *s = &o->sequences;
    struct znode_writer *w = writer_new(o->zk, o->most, 0);
    bool ok = true;
    for (size_t k = 0; k < s->n && ok; k++) {
        struct sequence *q = &s->list[k];
        if (q->is_optional || o->passing == 0) ok = writer_put_passing(w, q);
        if (ok && q->is_closed)
            ok = writer_put_acl(w, q->path, vector_trusted(bytes_slice(&q->znode->acl->raw)), false);
    }
    ok = writer_wait(w) && ok;

    int32_t err;
    bool has_failed = writer_failed(w, &err) != NULL, is_silent = writer_is_waiting(w);
    writer_free(w);
    if (ok) return 0;

    struct bytes b = {0};
    bytes_printf(&b,
                 "the znodes were replaced, but the parents of sequential znodes may lack their counters and ACLs "
                 "(%s); repeat the import",
                 has_failed ? zk_error_text(err) : "interrupted");
    sequences_put_low(&b, s, is_silent ? NULL : o->zk, o->f);
    *why = bytes_text(&b);
    return has_failed ? EXIT_FAILED : EXIT_INTERRUPTED;
}

int replace_at_once(struct import *im, struct zk *zk, const struct znode_file *f, const struct import_rules *rules,
                    bool *fits, char **why)
{
    struct once o = {.im = im, .zk = zk, .f = f, .most = (size_t)rules->max_buffer / 2};
    struct zk_answer count = {0};
    int exit = sequences_plan(&o.sequences, zk, f, im, rules, NULL, why);
    *fits = !exit && file_fits(im, f, o.most);
    if (!*fits) {
        sequences_free(&o.sequences);
        return exit;
    }
    zk_all_children_number(zk, "/", zk_answer_take, &count);
    int32_t err = zk_await(zk, &count);
    *fits = err == ZK_OK && (size_t)count.reply.number + f->n <= ONCE_OPS;
    zk_answer_free(&count);
    bool again = *fits;
    for (int i = 0; i < ONCE_TRIES && again && !interrupted(); i++) {
        free(*why);
        *why = NULL;
        exit = try_once(&o, fits, &again, why);
    }
    if (!exit && *fits && o.sequences.n > 0) exit = raise_counters(&o, why);
    if (!exit && *fits) sequences_verify(&o.sequences, zk, im);
    sequences_free(&o.sequences);
    return exit;
}

/* --- as a new state --- */

struct making {
    struct state *made;
    const struct import_rules *rules;
    struct bytes txn;
    int64_t now_ms;
};

struct rights_check {
    const struct tree *tree;
    const struct import_rules *rules;
    const struct znode *forbidden;
    size_t n;
};

static void check_right(void *arg, const struct znode *n)
{
    struct rights_check *r = arg;
    struct bytes path = {0};
    if (!n->parent) return;
    if (!n->parent->parent || slice_equal(znode_name(n), SLICE_OF("quota")) ||
        slice_equal(znode_name(n), SLICE_OF("config"))) {
        znode_path(n, &path);
        bool own = znode_is_servers_own(bytes_text(&path));
        bytes_free(&path);
        if (own) return;
    }
    r->n++;
    if (r->forbidden || znode_acl_is_open(n->parent) || r->rules->skip_acl) return;
    if (!acl_allows(&r->rules->auth, znode_acl(r->tree, n->parent), PERM_DELETE,
                    vector_trusted(bytes_slice(&r->rules->ids))))
        r->forbidden = n;
}

/* Applies the same permission checks as servers do for a client that deletes all znodes. Returns NULL, or an error
 * message that the caller frees. *n is the number of deleted znodes. */
static char *check_rights(const struct state *former, const struct import_rules *rules, size_t *n)
{
    struct rights_check r = {.tree = former->tree, .rules = rules};
    tree_each(former->tree, check_right, &r);
    *n = r.n;
    if (!r.forbidden) return NULL;
    struct bytes path = {0};
    znode_path(r.forbidden, &path);
    char *why = xasprintf("cannot delete %.*s: NoAuth; use --auth. Nothing was changed", SLICE_ARG(bytes_slice(&path)));
    bytes_free(&path);
    return why;
}

static void begin(struct making *m, int64_t session, int32_t type)
{
    bytes_clear(&m->txn);
    txn_header_put(&m->txn, &(struct txn_header){session, 0, ++m->made->zxid, m->now_ms, type});
}

static void apply(struct making *m)
{
    tree_apply(m->made->tree, bytes_slice(&m->txn), NULL, NULL, NULL);
}

static void take_sessions(struct making *m, const struct state *former)
{
    int64_t session;
    int32_t timeout;
    for (size_t at = 0; tree_session_next(former->tree, &at, &session, &timeout);) {
        begin(m, session, OP_CREATE_SESSION);
        create_session_txn_put(&m->txn, &(struct create_session_txn){timeout});
        apply(m);
    }
}

/* Resets the root to its initial data. Also creates and deletes a child, so that clients which watch the root's
 * children are notified even if the file contains no znodes. That child uses up no number. Returns true if the root had
 * data. */
static bool renew_root(struct making *m, const struct state *former)
{
    static const struct slice passing = SLICE_OF("/import");
    bool had = znode_data_size(tree_find(former->tree, SLICE_OF("/"))) > 0;
    if (had) {
        begin(m, 0, OP_SET_DATA);
        set_data_txn_put(&m->txn, &(struct set_data_txn){SLICE_OF("/"), SLICE_OF(""), 1});
        apply(m);
    }
    begin(m, 0, OP_CREATE);
    create_txn_put(&m->txn, &(struct create_txn){passing, SLICE_OF(""), ACL_WORLD_ALL, false, 0});
    apply(m);
    begin(m, 0, OP_DELETE);
    delete_txn_put(&m->txn, &(struct delete_txn){passing});
    apply(m);
    return had;
}

static void create(struct making *m, const struct file_znode *z)
{
    struct bytes fixed = {0};
    struct slice path = slice_str(z->path);

    /* A twin has no rules yet, so it keeps an ACL with an unknown scheme as it is. */
    struct vector acl = vector_trusted(bytes_slice(&z->acl->raw));
    if (acl_fixup(&m->rules->auth, acl, vector_trusted(bytes_slice(&m->rules->ids)), &fixed) == ZK_OK)
        acl = vector_trusted(bytes_slice(&fixed));

    if (!z->path[1]) {
        begin(m, 0, OP_SET_DATA);
        set_data_txn_put(&m->txn, &(struct set_data_txn){path, z->data, 1});
        apply(m);
        begin(m, 0, OP_SET_ACL);
        set_acl_txn_put(&m->txn, &(struct set_acl_txn){path, acl, 1});
    } else if (z->mode == MODE_TTL) {
        begin(m, 0, OP_CREATE_TTL);
        create_ttl_txn_put(&m->txn, &(struct create_ttl_txn){path, z->data, acl, -1, z->ttl});
    } else if (z->mode == MODE_CONTAINER) {
        begin(m, 0, OP_CREATE_CONTAINER);
        create_container_txn_put(&m->txn, &(struct create_container_txn){path, z->data, acl, -1});
    } else {
        begin(m, 0, OP_CREATE);
        create_txn_put(&m->txn, &(struct create_txn){path, z->data, acl, false, -1});
    }
    apply(m);
    bytes_free(&fixed);
}

int64_t replace_first_zxid(const struct state *former)
{
    const struct store_extent *e = &former->extent;
    int64_t epoch = zxid_epoch(former->zxid);
    if (e->accepted_epoch > epoch) epoch = e->accepted_epoch;
    if (e->current_epoch > epoch) epoch = e->current_epoch;
    return zxid_make(epoch + 1, 0);
}

int replace_state(struct import *im, struct state *made, const struct state *former, const struct znode_file *f,
                  const struct import_rules *rules, char **why)
{
    struct making m = {.made = made, .rules = rules};
    struct timespec now;
    if ((*why = check_rights(former, rules, &im->removed))) return EXIT_FAILED;
    clock_gettime(CLOCK_REALTIME, &now);
    m.now_ms = (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
    /* The new epoch makes all zxids higher than those that clients have seen, so watches detect the change. */
    *made = (struct state){.tree = tree_new((uint64_t)getpid()), .zxid = replace_first_zxid(former)};
    take_sessions(&m, former);
    im->changed = renew_root(&m, former);
    for (size_t k = 0; k < f->n; k++) {
        const struct file_znode *z = &f->list[k];
        if (z->mode == MODE_EPHEMERAL && !im->ephemerals) {
            im->left_out++;
            continue;
        }
        create(&m, z);
        if (z->path[1])
            im->created++;
        else
            im->changed = 1;
        progress_at(k, f->n);
    }
    if (!im->versions) sequences_raise_in(made->tree, f, im);
    bytes_free(&m.txn);
    return 0;
}
