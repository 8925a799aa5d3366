/* Computes the content of a folder after a power failure. */
#include "disk_model.h"

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"

enum { SECTOR = 512, PAGE = 4096, NAMES_MAX = 64, CHANGES_MAX = 256 };

struct file_content {
    uint8_t *p;
    size_t len, cap;
};

/* A file with its current content, its content at the last sync, and the operations since then. */
struct model_file {
    struct file_content cached, synced;
    struct file_content lost; /* for each page, 1 if the disk will never get it */
    const struct journal_step **since;
    size_t n, cap;
    char *first_name;        /* its name, if the file existed at the beginning */
    struct model_file *next; /* next in the list of all files */
};

struct names {
    size_t n;
    struct {
        const char *name;
        struct model_file *inode;
    } of[NAMES_MAX];
};

struct disk_model {
    struct names live, synced;
    struct {
        const struct journal_step *step;
        struct model_file *made;
    } changes[CHANGES_MAX]; /* changes of names since the last sync of the folder */
    size_t n_changes;
    struct model_file *all;
    const struct journal_step *last;
};

static pthread_mutex_t journal_mutex = PTHREAD_MUTEX_INITIALIZER;

/* --- the list of operations --- */

static void add(struct journal *j, struct journal_step step)
{
    pthread_mutex_lock(&journal_mutex);
    if (j->n == j->cap) j->steps = xrealloc(j->steps, (j->cap = j->cap > 0 ? 2 * j->cap : 1024) * sizeof *j->steps);
    j->steps[j->n++] = step;
    pthread_mutex_unlock(&journal_mutex);
}

size_t journal_length(const struct journal *j)
{
    pthread_mutex_lock(&journal_mutex);
    size_t n = j->n;
    pthread_mutex_unlock(&journal_mutex);
    return n;
}

static struct model_file *add_inode(struct disk_model *m)
{
    struct model_file *f = xcalloc(1, sizeof *f);
    f->next = m->all;
    m->all = f;
    return f;
}

/* --- names --- */

static struct model_file *find(const struct names *names, const char *name)
{
    for (size_t i = 0; i < names->n; i++) {
        if (strcmp(names->of[i].name, name) == 0) return names->of[i].inode;
    }
    return NULL;
}

static void drop(struct names *names, const char *name)
{
    for (size_t i = 0; i < names->n; i++) {
        if (strcmp(names->of[i].name, name) != 0) continue;
        names->of[i] = names->of[--names->n];
        return;
    }
}

static void put(struct names *names, const char *name, struct model_file *inode)
{
    drop(names, name);
    if (names->n == NAMES_MAX) abort();
    names->of[names->n].name = name;
    names->of[names->n++].inode = inode;
}

static void change(struct names *names, const struct journal_step *step, struct model_file *made)
{
    struct model_file *f = find(names, step->name);
    if (step->what == FAULT_CREATE) put(names, step->name, made);
    if (step->what == FAULT_DELETE) drop(names, step->name);
    if (step->what != FAULT_RENAME || !f) return;
    drop(names, step->name);
    put(names, step->to, f);
}

/* --- content --- */

static void set_len(struct file_content *c, size_t len)
{
    if (len > c->cap) c->p = xrealloc(c->p, c->cap = 2 * len);
    if (len > c->len) memset(c->p + c->len, 0, len - c->len);
    c->len = len;
}

/* Applies the bytes [from, upto) of a write, except those on lost pages. */
static void carry_out(struct file_content *c, const struct file_content *lost, const struct journal_step *step,
                      size_t from, size_t upto)
{
    if (step->what == FAULT_TRUNCATE) {
        set_len(c, (size_t)step->at);
        return;
    }
    if (from >= upto) return;
    size_t at = (size_t)step->at + from, end = (size_t)step->at + upto;
    if (end > c->len) set_len(c, end);
    for (size_t next; at < end; at = next) {
        next = (at / PAGE + 1) * PAGE < end ? (at / PAGE + 1) * PAGE : end;
        if (lost && at / PAGE < lost->len && lost->p[at / PAGE]) continue;
        memcpy(c->p + at, step->data + (at - (size_t)step->at), next - at);
    }
}

static void keep_step(struct model_file *f, const struct journal_step *step)
{
    if (f->n == f->cap) f->since = xrealloc(f->since, (f->cap = f->cap > 0 ? 2 * f->cap : 16) * sizeof(void *));
    f->since[f->n++] = step;
    carry_out(&f->cached, NULL, step, 0, step->len);
}

static void sync_file(struct model_file *f)
{
    for (size_t i = 0; i < f->n; i++) carry_out(&f->synced, &f->lost, f->since[i], 0, f->since[i]->len);
    f->n = 0;
}

/* Marks all unsynced pages as lost. */
static void lose_pages(struct model_file *f)
{
    for (size_t i = 0; i < f->n; i++) {
        const struct journal_step *step = f->since[i];
        if (step->what != FAULT_WRITE || step->len == 0) continue;
        size_t first = (size_t)step->at / PAGE, last = ((size_t)step->at + step->len - 1) / PAGE;
        if (last >= f->lost.len) set_len(&f->lost, last + 1);
        memset(f->lost.p + first, 1, last + 1 - first);
    }
}

/* Returns a sector boundary within the write, or its beginning or end. */
static size_t torn_at(const struct journal_step *step, struct rnd *rnd)
{
    size_t first = SECTOR - (size_t)step->at % SECTOR,
           sectors = step->len > first ? (step->len - first) / SECTOR + 1 : 0;
    size_t n = (size_t)rnd_below(rnd, sectors + 2);
    size_t at = n == 0 ? 0 : first + (n - 1) * SECTOR;
    return at < step->len ? at : step->len;
}

/* Applies a random selection of a write's sectors. */
static void carry_out_some(struct file_content *c, const struct file_content *lost, const struct journal_step *step,
                           struct rnd *rnd)
{
    size_t from = 0, upto = SECTOR - (size_t)step->at % SECTOR;
    bool whole = rnd_below(rnd, 2) == 0;
    for (; from < step->len; from = upto, upto += SECTOR) {
        if (upto > step->len) upto = step->len;
        if (whole || rnd_below(rnd, 2) == 0) carry_out(c, lost, step, from, upto);
    }
    if (step->what == FAULT_TRUNCATE && whole) carry_out(c, lost, step, 0, 0);
}

static struct file_content what_is_left(const struct disk_model *m, const struct model_file *f, enum loss loss,
                                        struct rnd *rnd)
{
    const struct file_content *from = loss == LOSS_NONE ? &f->cached : &f->synced;
    struct file_content c = {.len = from->len, .cap = from->len + 1};
    c.p = xmalloc(c.cap);
    if (c.len > 0) memcpy(c.p, from->p, c.len);
    if (loss == LOSS_NONE) return c;
    /* No, all or some sectors of the unsynced writes reach the disk. */
    uint64_t fate = loss == LOSS_SOME ? rnd_below(rnd, 4) : 0;
    for (size_t i = 0; i < f->n && loss >= LOSS_TORN && fate != 3; i++) {
        const struct journal_step *step = f->since[i];
        if (loss == LOSS_SOME && fate > 0)
            carry_out_some(&c, &f->lost, step, rnd);
        else if (loss == LOSS_TORN && step == m->last && step->what == FAULT_WRITE)
            carry_out(&c, &f->lost, step, 0, torn_at(step, rnd));
        else
            carry_out(&c, &f->lost, step, 0, step->len);
    }
    return c;
}

/* --- files --- */

static void remove_files(const char *folder)
{
    DIR *d = opendir(folder);
    if (!d) abort();
    const struct dirent *e;
    while ((e = readdir(d))) {
        if (e->d_name[0] != '.') unlinkat(dirfd(d), e->d_name, 0);
    }
    closedir(d);
}

static void write_file(const char *folder, const char *name, const struct file_content *c)
{
    char *path = xasprintf("%s/%s", folder, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    if (fd < 0 || (c->len > 0 && write(fd, c->p, c->len) != (ssize_t)c->len)) abort();
    close(fd);
    free(path);
}

static void read_file(const char *folder, struct model_file *f)
{
    enum { PIECE = 64 * 1024 };
    char *path = xasprintf("%s/%s", folder, f->first_name);
    int fd = open(path, O_RDONLY);
    if (fd < 0) abort();
    for (ssize_t n = 1; n > 0;) {
        size_t len = f->synced.len;
        set_len(&f->synced, len + PIECE);
        n = read(fd, f->synced.p + len, PIECE);
        f->synced.len = len + (n > 0 ? (size_t)n : 0);
    }
    close(fd);
    free(path);
}

/* --- the model --- */

void journal_observe(void *arg, const struct fault_step *step)
{
    /* The model is one folder. For a store, that is version-2, so a sync of its parent has no effect. */
    char *inner = xasprintf("%s/version-2", step->path);
    bool is_of_parent = step->op == FAULT_SYNC_DIR && access(inner, F_OK) == 0;
    free(inner);
    if (is_of_parent) return;

    const char *slash = strrchr(step->path, '/'), *to = step->to ? strrchr(step->to, '/') : NULL;
    struct journal_step kept = {
        .what = (int)step->op, .failed = step->failed, .forgone = step->forgone, .len = step->len, .at = step->at};
    kept.name = xstrdup(slash ? slash + 1 : step->path);
    if (to) kept.to = xstrdup(to + 1);
    if (step->len > 0) kept.data = xmemdup(step->data, step->len);
    add(arg, kept);
}

void journal_note(struct journal *j, int what, int64_t value)
{
    add(j, (struct journal_step){.note = true, .what = what, .at = value});
}

void journal_free(struct journal *j)
{
    for (size_t i = 0; i < j->n; i++) {
        free(j->steps[i].name);
        free(j->steps[i].to);
        free(j->steps[i].data);
    }
    free(j->steps);
    *j = (struct journal){0};
}

struct disk_model *disk_model_new(void)
{
    return xcalloc(1, sizeof(struct disk_model));
}

struct disk_model *disk_model_of(const char *folder)
{
    struct disk_model *m = disk_model_new();
    DIR *d = opendir(folder);
    if (!d) abort();
    const struct dirent *e;
    while ((e = readdir(d))) {
        if (e->d_name[0] == '.') continue;
        struct model_file *f = add_inode(m);
        f->first_name = xstrdup(e->d_name);
        read_file(folder, f);
        f->cached = (struct file_content){xmemdup(f->synced.p, f->synced.len + 1), f->synced.len, f->synced.len + 1};
        put(&m->live, f->first_name, f);
    }
    closedir(d);
    m->synced = m->live;
    return m;
}

void disk_model_free(struct disk_model *m)
{
    for (struct model_file *f = m->all, *next; f; f = next) {
        next = f->next;
        free(f->cached.p);
        free(f->synced.p);
        free(f->lost.p);
        free(f->since);
        free(f->first_name);
        free(f);
    }
    free(m);
}

void disk_model_apply(struct disk_model *m, const struct journal_step *step)
{
    if (step->note) return;
    struct model_file *f = find(&m->live, step->name);
    m->last = step;
    switch ((enum fault_op)step->what) {
    case FAULT_WRITE:
    case FAULT_TRUNCATE:
        if (f) keep_step(f, step);
        return;
    case FAULT_SYNC:
        if (f && step->failed) lose_pages(f);
        if (f) sync_file(f);
        return;
    case FAULT_SYNC_DIR:
        m->synced = m->live;
        m->n_changes = 0;
        return;
    case FAULT_CREATE: f = add_inode(m); break;
    default: break;
    }
    if (m->n_changes == CHANGES_MAX) abort();
    m->changes[m->n_changes].step = step;
    m->changes[m->n_changes++].made = f;
    change(&m->live, step, f);
}

void disk_model_lose_power(const struct disk_model *m, enum loss loss, struct rnd *rnd, const char *folder)
{
    struct names names = m->synced;
    size_t kept = m->n_changes;
    if (loss == LOSS_ALL) kept = 0;
    if (loss == LOSS_SOME) kept = (size_t)rnd_below(rnd, m->n_changes + 1);
    for (size_t i = 0; i < kept; i++) change(&names, m->changes[i].step, m->changes[i].made);
    remove_files(folder);
    for (size_t i = 0; i < names.n; i++) {
        struct file_content c = what_is_left(m, names.of[i].inode, loss, rnd);
        write_file(folder, names.of[i].name, &c);
        free(c.p);
    }
}
