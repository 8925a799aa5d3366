/* Imports znodes from a file into a running ensemble. */
#include "launcher/znodes/import.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/terminal/progress.h"
#include "launcher/znodes/sequences.h"

/* Maximum number of pending requests. */
enum { AT_ONCE = 1000 };

/* The state of a znode in the file. */
struct entry_result {
    bool same_acl; /* it exists and has the ACL of the file */
    bool skipped;  /* it is ephemeral and is not imported */
    bool later;    /* its ACL is set after its descendants have been created */
    bool only_acl; /* it exists, and only its ACL changes */
};

struct importing {
    struct import *im;
    struct zk *zk;
    const struct znode_file *f;
    const struct import_rules *rules;
    struct entry_result *fates;
    struct present_znode *present; /* for each znode of the file */
    struct sequences sequences;
    size_t kept; /* number of existing znodes that need no write */
    char **why;
};

/* --- existing znodes --- */

struct pending_check {
    struct importing *of;
    size_t k, *open;
    int32_t *err;
};

static void on_acl(void *arg, const struct zk_reply *reply)
{
    struct pending_check *q = arg;
    const struct file_znode *z = &q->of->f->list[q->k];
    q->of->fates[q->k].same_acl = reply->err == ZK_OK && slice_equal(reply->acl.raw, bytes_slice(&z->acl->raw));
    (*q->open)--;
}

static void on_exists(void *arg, const struct zk_reply *reply)
{
    struct pending_check *q = arg;
    q->of->present[q->k] = present_znode_of(reply);
    if (reply->err != ZK_OK && reply->err != ZK_NO_NODE && reply->err != ZK_NO_AUTH) *q->err = reply->err;
    /* A read is cheaper than an unnecessary write. */
    if (reply->err == ZK_OK && q->of->im->mode == IMPORT_MERGE && q->of->f->list[q->k].has_acl)
        zk_get_acl(q->of->zk, q->of->f->list[q->k].path, on_acl, q);
    else
        (*q->open)--;
}

static int look(struct importing *i)
{
    struct pending_check *all = xcalloc(i->f->n + 1, sizeof *all);
    size_t open = 0;
    int32_t err = ZK_OK;
    int exit = 0;
    for (size_t k = 0; k < i->f->n && err == ZK_OK; k++) {
        all[k] = (struct pending_check){i, k, &open, &err};
        open++;
        zk_exists(i->zk, i->f->list[k].path, NULL, on_exists, &all[k]);
        while (open >= AT_ONCE) zk_step(i->zk, -1);
        progress_at(k, i->f->n);
    }
    while (open > 0) zk_step(i->zk, -1);
    free(all);
    if (err != ZK_OK) {
        *i->why = xasprintf("cannot read the ensemble: %s; nothing was written", zk_error_text(err));
        return EXIT_FAILED;
    }
    size_t n = 0;
    const char *first = NULL;
    for (size_t k = 0; k < i->f->n; k++) {
        if (!i->present[k].exists || i->f->list[k].implied || strcmp(i->f->list[k].path, "/") == 0) continue;
        if (!first) first = i->f->list[k].path;
        n++;
    }
    if (i->im->mode == IMPORT_NEW && n > 0) {
        *i->why = xasprintf("%s%s already %s; use --merge to overwrite %s, or --replace to replace all znodes", first,
                            n == 1 ? "" : " and others", n == 1 ? "exists" : "exist", n == 1 ? "it" : "them");
        exit = EXIT_REFUSED;
    }
    return exit;
}

int import_list_all(struct zk *zk, struct zk_walk *all, char **why)
{
    /* A client may be allowed to delete a znode without being allowed to list its children. Usually there are none. */
    *all = (struct zk_walk){.zk = zk, .requests = WALK_CHILDREN, .at_once = AT_ONCE, .skips_denied = true};
    for (zk_walk_add(all, "/"); !zk_walk_done(all); progress_at(all->sent, 0)) {
        while (zk_walk_send(all)) continue;
        zk_step(zk, -1);
    }
    if (!all->err) return 0;
    *why = xasprintf("cannot list %s: %s; nothing was changed", all->err_path, zk_error_text(all->err));
    zk_walk_free(all);
    return EXIT_FAILED;
}

/* --- parents --- */

static int by_key(const void *key, const void *entry)
{
    return strcmp(key, ((const struct file_znode *)entry)->path);
}

const struct file_znode *znode_file_find(const struct znode_file *f, const char *path)
{
    return f->n ? bsearch(path, f->list, f->n, sizeof *f->list, by_key) : NULL;
}

static bool is_there(struct importing *i, const char *path)
{
    struct zk_answer a = {0};
    zk_exists(i->zk, path, NULL, zk_answer_take, &a);
    int32_t err = zk_await(i->zk, &a);
    bool there = err == ZK_NO_AUTH || (err == ZK_OK && a.reply.stat.ephemeral_owner == 0);
    zk_answer_free(&a);
    return there;
}

bool acl_lets_create(const struct file_acl *list)
{
    struct vector acl = vector_trusted(bytes_slice(&list->raw));
    struct cursor at = vector_elements(acl);
    bool open = false;
    for (int32_t n = 0; n < acl.count; n++) {
        struct acl_entry e;
        jute_get_acl_entry(&at, &e);
        open |= slice_equal(e.who.scheme, SLICE_OF("world")) && (e.perms & PERM_CREATE);
    }
    return open;
}

char *znode_parent(const char *path)
{
    size_t slash = (size_t)(strrchr(path, '/') - path);
    return xasprintf("%.*s", slash ? (int)slash : 1, path);
}

/* Checks before the first write that the parent of each znode exists or is in the file, and is not ephemeral. */
static int check_parents(struct importing *i)
{
    char *asked = NULL; /* the last parent that was looked up; siblings are often adjacent */
    int exit = 0;
    for (size_t k = 0; k < i->f->n && !exit; k++) {
        const struct file_znode *z = &i->f->list[k];
        i->fates[k].skipped = z->mode == MODE_EPHEMERAL && !i->im->ephemerals;
        if (strcmp(z->path, "/") == 0) continue;
        char *path = znode_parent(z->path);
        const struct file_znode *parent = znode_file_find(i->f, path);
        bool fine = parent || strcmp(path, "/") == 0 || strcmp(path, "/zookeeper/quota") == 0;
        if (parent && !i->im->ephemerals && parent->mode == MODE_EPHEMERAL) fine = false;
        if (!fine && i->im->mode != IMPORT_REPLACE) fine = (asked && strcmp(asked, path) == 0) || is_there(i, path);
        if (!fine) {
            char *name = znode_file_name(i->f, z);
            *i->why = xasprintf("%s has no parent: %s is neither in the file nor in the ensemble", name, path);
            free(name);
            exit = EXIT_REFUSED;
        }
        /* A parent whose ACL does not allow creating children gets its ACL after they have been created. */
        if (parent && fine) i->fates[parent - i->f->list].later = !acl_lets_create(parent->acl);
        free(asked);
        asked = path;
    }
    free(asked);
    return exit;
}

int replace_check(const struct import *im, const struct znode_file *f, char **why)
{
    struct import alone = *im;
    alone.mode = IMPORT_REPLACE;
    struct importing i = {.im = &alone, .f = f, .why = why, .fates = xcalloc(f->n + 1, sizeof *i.fates)};
    int exit = check_parents(&i);
    free(i.fates);
    return exit;
}

/* --- writing --- */

bool znode_is_servers_own(const char *path)
{
    return strcmp(path, "/") == 0 || strcmp(path, "/zookeeper") == 0 || strcmp(path, "/zookeeper/config") == 0 ||
           strcmp(path, "/zookeeper/quota") == 0;
}

static bool put_znode(struct importing *i, struct znode_writer *w, size_t k)
{
    const struct file_znode *z = &i->f->list[k];
    struct entry_result *entry_result = &i->fates[k];
    struct vector acl = entry_result->later ? ACL_WORLD_ALL : vector_trusted(bytes_slice(&z->acl->raw));
    if (entry_result->skipped) {
        i->im->left_out++;
        return true;
    }
    if (i->present[k].exists || strcmp(z->path, "/") == 0) {
        /* Only --replace resets the fields that the file does not state. A multi cannot set an ACL. */
        bool resets = i->im->mode == IMPORT_REPLACE;
        entry_result->later = (z->has_acl || resets) && !entry_result->same_acl;
        if (z->has_data || resets)
            return writer_put(w, &(struct zk_op){.type = OP_SET_DATA, .path = z->path, .data = z->data, .version = -1});

        entry_result->only_acl = entry_result->later;
        i->kept += !entry_result->later;
        return true;
    }
    return writer_put(w, &(struct zk_op){.type = z->mode == MODE_TTL ? OP_CREATE_TTL : OP_CREATE,
                                         .path = z->path,
                                         .data = z->data,
                                         .acl = acl,
                                         .mode = z->mode == MODE_EPHEMERAL ? MODE_PERSISTENT : z->mode,
                                         .ttl = z->ttl,
                                         .counter = sequences_mark(&i->sequences, k)});
}

/* Resets the root to its initial state, because it cannot be deleted. */
static bool renew_root(struct importing *i, struct znode_writer *w)
{
    struct zk_answer data = {0}, acl = {0};
    zk_get(i->zk, "/", NULL, zk_answer_take, &data);
    zk_get_acl(i->zk, "/", zk_answer_take, &acl);
    bool has_data = zk_await(i->zk, &data) != ZK_OK || data.reply.data.len > 0;
    bool open = zk_await(i->zk, &acl) == ZK_OK && slice_equal(acl.reply.acl.raw, ACL_WORLD_ALL.raw);
    zk_answer_free(&data);
    zk_answer_free(&acl);
    if (has_data &&
        !writer_put(w, &(struct zk_op){.type = OP_SET_DATA, .path = "/", .data = SLICE_OF(""), .version = -1}))
        return false;
    return open || writer_put_acl(w, "/", ACL_WORLD_ALL, false);
}

/* Stores the numbers of changed znodes. If the import was not completed, sets the error message. */
static int tell(struct importing *i, const struct znode_writer *w, bool over)
{
    static const struct {
        int32_t type;
        const char *doing;
    } names[] = {{OP_SET_DATA, "set"}, {OP_DELETE, "delete"}, {OP_SET_ACL, "set the ACL of"}};
    const struct written *done = writer_done(w);
    int32_t err;
    const struct zk_op *failed = writer_failed(w, &err);
    const char *doing = "create";
    i->im->created = done->created;
    i->im->changed = done->changed;
    i->im->removed = done->removed;
    i->im->unknown = writer_unknown(w);
    if (over) return 0;
    struct bytes b = {0};
    char *unraised = failed ? sequences_failure(&i->sequences, failed->path, err) : NULL;
    if (unraised) {
        bytes_printf(&b, "%s", unraised);
        free(unraised);
    } else if (failed) {
        const struct file_znode *z = failed->type == OP_DELETE ? NULL : znode_file_find(i->f, failed->path);
        for (size_t k = 0; k < sizeof names / sizeof *names; k++)
            if (names[k].type == failed->type) doing = names[k].doing;
        bool is_lost = err == ZK_CONNECTION_LOSS;
        bytes_printf(&b, "%s %s %s", is_lost ? "no reply to the request to" : "cannot", doing, failed->path);
        if (z && i->f->form == ZNODES_EXPORTED) bytes_printf(&b, " (znodes[%zu])", z->place);
        bytes_printf(&b, ": %s", zk_error_text(err));
    } else {
        bytes_printf(&b, "interrupted");
    }
    bytes_printf(&b, "; done: %zu created, %zu changed, %zu removed", done->created, done->changed, done->removed);
    size_t all = i->f->n - i->kept, rest = all - i->im->left_out - done->created - done->changed;
    bytes_printf(&b, "; ");
    if (i->im->unknown)
        bytes_printf(&b, "the result of %zu operation%s is unknown, so up to ", i->im->unknown, plural(i->im->unknown));
    bytes_printf(&b, "%zu of the %zu znodes in the file were not written", rest, all);
    sequences_put_low(&b, &i->sequences, writer_is_waiting(w) ? NULL : i->zk, i->f);
    *i->why = bytes_text(&b);
    return failed ? EXIT_FAILED : EXIT_INTERRUPTED;
}

/* Raises the counters of the parents that have existed before the import, or those of the new ones. */
static bool put_passing(struct znode_writer *w, struct sequences *s, bool existing)
{
    bool ok = true;
    for (size_t k = 0; k < s->n && ok; k++)
        if (s->list[k].present.exists == existing) ok = writer_put_passing(w, &s->list[k]);
    return ok;
}

static int write_all(struct importing *i, char *const *others, size_t n_others)
{
    struct sequences *s = &i->sequences;
    size_t total = n_others + i->f->n;
    for (size_t k = 0; k < s->n; k++) {
        total += 2 * s->list[k].passing;
        if (s->list[k].is_closed) i->fates[s->list[k].znode - i->f->list].later = true;
    }
    struct znode_writer *w = writer_new(i->zk, (size_t)i->rules->max_buffer, total);

    /* Without marks, the ACL of an existing parent can make the import fail, and no znode has been written then. */
    bool ok = put_passing(w, s, true) && writer_wait(w);
    /* Deletes in reverse order, because children follow their parents. */
    for (size_t k = n_others; k-- > 0 && ok;)
        if (!znode_is_servers_own(others[k]))
            ok = writer_put(w, &(struct zk_op){.type = OP_DELETE, .path = others[k], .version = -1});
    if (n_others && ok && !znode_file_find(i->f, "/")) ok = renew_root(i, w);
    for (size_t k = 0; k < i->f->n && ok; k++) ok = put_znode(i, w, k);
    /* A new parent gets its children first, because the servers delete a container that has lost its last child. */
    ok = ok && put_passing(w, s, false);
    /* Sets the remaining ACLs in reverse order, because an ACL may forbid further changes below its znode. */
    for (size_t k = i->f->n; k-- > 0 && ok;)
        if (i->fates[k].later && !i->fates[k].skipped)
            ok = writer_put_acl(w, i->f->list[k].path, vector_trusted(bytes_slice(&i->f->list[k].acl->raw)),
                                i->fates[k].only_acl);
    int exit = tell(i, w, writer_wait(w) && ok);
    writer_free(w);
    if (!exit && !i->im->versions) sequences_verify(s, i->zk, i->im);
    return exit;
}

/* --- import --- */

int import_znodes(struct import *im, struct zk *zk, const struct znode_file *f, const struct import_rules *rules,
                  char **why)
{
    struct importing i = {.im = im, .zk = zk, .f = f, .rules = rules, .why = why};
    struct zk_walk others = {0};
    i.fates = xcalloc(f->n + 1, sizeof *i.fates);
    i.present = xcalloc(f->n + 1, sizeof *i.present);
    int exit = im->mode == IMPORT_REPLACE ? import_list_all(zk, &others, why) : look(&i);
    if (!exit) exit = check_parents(&i);
    if (!exit) exit = sequences_plan(&i.sequences, zk, f, im, rules, i.present, why);
    if (!exit) interrupt_note();
    if (!exit) exit = write_all(&i, others.paths, others.n);
    zk_walk_free(&others);
    sequences_free(&i.sequences);
    free(i.present);
    free(i.fates);
    return exit;
}
