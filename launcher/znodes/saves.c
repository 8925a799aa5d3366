/* Saves states and restores them on all servers. */
#include "launcher/znodes/saves.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/clean/clean.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/modes.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"
#include "launcher/system/fork_guard.h"
#include "launcher/terminal/advice.h"
#include "launcher/znodes/znode_text.h"
#include "os/files/folder.h"
#include "os/files/lock.h"
#include "store/dir.h"
#include "store/image.h"
#include "store/layout.h"
#include "store/ledger_file.h"

#define SAVES "saves"
#define NOTE  "save.json"
/* A save has this prefix while a new one takes its name. */
#define REPLACED ".old-"
/* This file exists during a reset. It contains the name of the save and the epoch of the new logs. */
#define RESET_NOTE "run/reset"

enum { CHUNK = 128 * 1024 };

/* --- files --- */

static char *save_path(const struct cluster *c, const char *name)
{
    char *inside = xasprintf(SAVES "/%s", name), *path = cluster_path(c, inside);
    free(inside);
    return path;
}

static bool more_of_tree(void *arg, struct bytes *b)
{
    return tree_snapshot_chunk(arg, b, CHUNK);
}

/* The description of a save. */
struct save_note {
    struct hex zxid;
    int64_t znodes;
    const char *from;
    int64_t time;
    const char *name;
};

static int write_note(const struct state *s, const char *dir, const char *from, char **why)
{
    char *path = xasprintf("%s/" NOTE, dir);
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    json_t *note = OBJECT(save_note, (zxid, s->zxid), (znodes, state_znodes(s)), (from, from),
                          (time, (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000));
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    int rc = fd >= 0 && json_dumpfd(note, fd, JSON_COMPACT) == 0 && fsync(fd) == 0 ? 0 : -1;
    if (rc) *why = xasprintf("cannot write %s: %s", path, strerror(errno));
    if (fd >= 0) close(fd);
    if (!rc) rc = dir_sync(dir, why);
    json_decref(note);
    free(path);
    return rc;
}

/* Returns the path that a save has while it is being replaced. */
static char *replaced_path(const struct cluster *c, const char *name)
{
    return xasprintf("%s/" SAVES "/" REPLACED "%s", c->dir, name);
}

/* Gives a save its name back if the command that was replacing it has been killed. */
static void restore_replaced(const struct cluster *c, const char *name)
{
    char *dir = save_path(c, name), *replaced = replaced_path(c, name);
    if (access(dir, F_OK) != 0) (void)rename(replaced, dir);
    free(dir);
    free(replaced);
}

static json_t *read_note(const struct cluster *c, const char *name)
{
    char *dir = save_path(c, name), *path = xasprintf("%s/" NOTE, dir);
    restore_replaced(c, name);
    json_t *note = json_load_file(path, 0, NULL);
    free(dir);
    free(path);
    if (json_is_object(note) && field_number(note, "zxid", -1) >= 0) return note;
    json_decref(note);
    return NULL;
}

/* --- reset --- */

struct replacement {
    const struct cluster *c;
    size_t n;          /* number of servers */
    char *name, *save; /* save: path of its folder */
    /* Epochs: the new one must be higher than floor and highest; highest and lowest are those of the servers */
    int64_t floor, highest, lowest;
    struct image image;
    bool read;           /* the readers are open */
    bool noted, touched; /* noted: RESET_NOTE exists; touched: the servers' data have been changed */
    /* For each server. The readers keep deleted files open, so that the reset does not wait until the file system has
     * freed them. */
    struct {
        char *data_dir, *log_dir, *data_version_2, *log_version_2;
        struct disk_reader reader;
    } * of;
};

int save_reset(const struct cluster *c, const char *name, int64_t floor, char **why)
{
    struct replacement *r = replacement_begin(c, name, floor, 0, why);
    int result = r ? replacement_install(r, why) : -1;
    replacement_end(r, false);
    return result;
}

/* Returns true if no server uses fsync. The reset then does not need it either. */
static bool is_relaxed(const struct cluster *c)
{
    bool relaxed = true;
    for (size_t i = 0; i < c->n; i++) relaxed &= c->members[i].relaxed;
    return relaxed;
}

/* A removed member is left out, because a later member may have its folder. */
static void find_members(struct replacement *r)
{
    const struct cluster *c = r->c;
    r->of = xcalloc(c->n + 1, sizeof *r->of);
    r->n = 0;
    for (size_t i = 0; i < c->n; i++) {
        if (c->members[i].membership == MEMBER_GONE) continue;
        r->of[r->n].data_dir = cluster_path(c, c->members[i].data_dir);
        r->of[r->n].log_dir = cluster_path(c, c->members[i].log_dir);
        r->of[r->n].data_version_2 = layout_folder(r->of[r->n].data_dir);
        r->of[r->n].log_version_2 = layout_folder(r->of[r->n].log_dir);
        r->n++;
    }
}

/* Reads the epochs that the servers have accepted or reported to clients, including those of servers that are down. */
static void read_epochs(struct replacement *r)
{
    r->lowest = r->n ? INT64_MAX : 0;
    for (size_t i = 0; i < r->n; i++) {
        struct disk_reader *at = &r->of[i].reader;
        int64_t highest = 0;
        if (r->read ? disk_refresh(at, NULL) : disk_open(at, DISK_OF(&r->of[i]), DISK_BOUNDED, NULL)) {
            const struct store_extent *e = &at->summary.extent;
            int64_t seen[] = {e->accepted_epoch, e->current_epoch, zxid_epoch(e->last)};
            for (size_t k = 0; k < 3; k++)
                if (seen[k] > highest) highest = seen[k];
            disk_rest(at);
        }
        if (highest > r->highest) r->highest = highest;
        if (highest < r->lowest) r->lowest = highest;
    }
    r->read = true;
}

/* Appends a transaction that has a zxid but changes nothing: an error transaction with the code "ok". */
static void put_nothing(struct bytes *b, int64_t zxid)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    txn_header_put(b, &(struct txn_header){0, 0, zxid, (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000, OP_ERROR});
    error_txn_put(b, &(struct error_txn){ZK_OK});
}

struct forcing {
    const struct image_part *parts;
    size_t n;
    int rc;
    char *why;
};

static void *force_parts(void *forcing)
{
    struct forcing *f = forcing;
    f->rc = image_force(f->parts, f->n, &f->why);
    return NULL;
}

/* Syncs the new files to disk. If the servers' epochs are not known yet, reads them in the meantime. */
static int force(struct replacement *r, const struct image_part *parts, size_t n, char **why)
{
    struct forcing f = {.parts = parts, .n = n};
    pthread_t thread;
    bool apart = !r->read && pthread_create(&thread, NULL, force_parts, &f) == 0;
    if (!apart) force_parts(&f);
    if (apart) read_epochs(r);
    if (apart) pthread_join(thread, NULL);
    if (f.rc) *why = f.why;
    return f.rc;
}

/* Writes RESET_NOTE and returns its descriptor; -1 with *why on failure. The caller syncs it before the first data are
 * deleted. */
static int note_reset(const struct cluster *c, const char *name, int64_t epoch, char **why)
{
    char *path = cluster_path(c, RESET_NOTE), *text = xasprintf("%s\n%" PRId64 "\n", name, epoch);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    ssize_t len = (ssize_t)strlen(text);
    bool ok = fd >= 0 && write(fd, text, (size_t)len) == len;
    if (!ok) *why = xasprintf("cannot write %s: %s", path, strerror(errno));
    if (!ok && fd >= 0) close(fd);
    free(path);
    free(text);
    return ok ? fd : -1;
}

/* Writes RESET_NOTE, and a new log for each server next to its current one. */
static int draft(struct replacement *r, char **why)
{
    char *note = cluster_path(r->c, RESET_NOTE), *run = cluster_path(r->c, "run");
    struct image_part *parts = xcalloc(r->n + 2, sizeof *parts);
    struct image *image = &r->image;
    struct bytes record = {0};
    size_t n = 0;
    image->epoch = r->highest > r->floor ? r->highest : r->floor;
    if (image->epoch < zxid_epoch(image->zxid)) image->epoch = zxid_epoch(image->zxid);
    image->record_zxid = zxid_make(++image->epoch, 1);
    put_nothing(&record, image->record_zxid);
    image->record = bytes_slice(&record);
    int file = note_reset(r->c, r->name, image->epoch, why), rc = file >= 0 ? 0 : -1;
    r->noted |= rc == 0;
    if (rc == 0) parts[n++] = (struct image_part){note, file};
    if (rc == 0) parts[n++] = (struct image_part){run, -1};
    if (rc == 0) rc = image_log(image, why);
    for (size_t i = 0; i < r->n && rc == 0; i++) {
        rc = image_draft(image, r->of[i].data_dir, r->of[i].log_dir, &file, why);
        if (rc == 0) parts[n++] = (struct image_part){r->of[i].log_dir, file};
    }
    if (rc == 0 && !image->relaxed) {
        rc = force(r, parts, n, why);
    } else {
        for (size_t i = 0; i < n; i++)
            if (parts[i].file >= 0) close(parts[i].file);
    }
    bytes_free(&record);
    free(parts);
    free(note);
    free(run);
    return rc;
}

struct replacement *replacement_begin(const struct cluster *c, const char *name, int64_t floor, int64_t known,
                                      char **why)
{
    json_t *note = *name ? read_note(c, name) : NULL;
    struct replacement *r = xcalloc(1, sizeof *r);
    r->c = c;
    r->name = xstrdup(name);
    r->save = save_path(c, name);
    r->floor = floor;
    r->highest = known;
    r->image = (struct image){
        .dir = *name ? r->save : NULL, .relaxed = is_relaxed(c), .zxid = note ? field_number(note, "zxid", -1) : 0};
    find_members(r);
    bool there = !*name || note;
    json_decref(note);
    if (!there) *why = save_missing(c, name);
    if (there && !(*why = save_mismatch(c))) {
        if (!known) read_epochs(r);
        if (draft(r, why) == 0) return r;
    }
    replacement_end(r, false);
    return NULL;
}

static int place(struct replacement *r, char **why)
{
    char *problem = NULL;
    struct image_part *parts = xcalloc(4 * r->n + 1, sizeof *parts);
    int rc = 0;
    size_t n = 0;
    for (size_t i = 0; i < r->n && rc == 0; i++) {
        const char *data_dir = r->of[i].data_dir, *log_dir = r->of[i].log_dir;
        rc = image_place(&r->image, data_dir, log_dir, &problem);
        parts[n++] = (struct image_part){data_dir, -1};
        parts[n++] = (struct image_part){r->of[i].data_version_2, -1};
        if (strcmp(data_dir, log_dir) == 0) continue;
        parts[n++] = (struct image_part){log_dir, -1};
        parts[n++] = (struct image_part){r->of[i].log_version_2, -1};
    }
    if (rc == 0 && !r->image.relaxed) rc = image_force(parts, n, &problem);
    if (rc)
        *why = advice_after(xasprintf("%s; the reset is not complete; to complete it, run", problem),
                            advice_new(r->c->call, "up"));
    free(problem);
    free(parts);
    return rc;
}

/* Deletes RESET_NOTE. A sync is not needed: if a power failure restores the file, save_finish_reset() detects this with
 * all_have(). */
static int delete_reset(const struct cluster *c, char **why)
{
    char *path = cluster_path(c, RESET_NOTE);
    int rc = unlink(path);
    if (rc) *why = xasprintf("cannot remove %s: %s", path, strerror(errno));
    free(path);
    return rc;
}

/* Fails if another process uses the folders of any server, because place() changes one server after the other. */
static int check_folders(const struct replacement *r, char **why)
{
    int rc = 0;
    for (size_t i = 0; i < r->n && rc == 0; i++) {
        struct layout_locks locks;
        rc = layout_lock(&locks, r->of[i].data_dir, r->of[i].log_dir, why);
        layout_unlock(&locks);
    }
    return rc;
}

int replacement_install(struct replacement *r, char **why)
{
    if (check_folders(r, why) != 0) return -1;

    read_epochs(r);
    /* Since the draft was written, there was an election, or a server that is down has a later epoch than the
     * others. */
    if (r->highest >= r->image.epoch && draft(r, why) != 0) return -1;
    r->touched = true;
    ledger_file_note(r->c->dir, strcmp(r->name, SAVE_CONTINUED) == 0 ? LEDGER_DATA_CONTINUED : LEDGER_DATA_RESET);
    return place(r, why) == 0 ? delete_reset(r->c, why) : -1;
}

static void delete_members(struct replacement *r)
{
    for (size_t i = 0; i < r->n; i++) {
        disk_close(&r->of[i].reader);
        free(r->of[i].data_dir);
        free(r->of[i].log_dir);
        free(r->of[i].data_version_2);
        free(r->of[i].log_version_2);
    }
    free(r->of);
}

static void *release(void *replacement)
{
    struct replacement *r = replacement;
    fork_guard_enter();
    delete_members(r);
    fork_guard_leave();
    bytes_free(&r->image.log);
    free(r->name);
    free(r->save);
    free(r);
    return NULL;
}

void replacement_end(struct replacement *r, bool apart)
{
    char *why = NULL;
    pthread_t thread;
    if (!r) return;
    for (size_t i = 0; i < r->n && r->noted && !r->touched; i++) image_drop_draft(r->of[i].log_dir);
    if (r->noted && !r->touched && delete_reset(r->c, &why) != 0) fprintf(stderr, "%s\n", why);
    free(why);
    if (apart && pthread_create(&thread, NULL, release, r) == 0)
        pthread_detach(thread);
    else
        release(r);
}

/* Returns true if the log of each server begins in this epoch or a later one. */
static bool all_have(const struct cluster *c, int64_t epoch)
{
    struct replacement r = {.c = c};
    find_members(&r);
    read_epochs(&r);
    bool all = r.lowest >= epoch;
    delete_members(&r);
    return all;
}

int save_finish_reset(const struct cluster *c, char **why)
{
    char name[128] = "", epoch[32] = "", *path = cluster_path(c, RESET_NOTE);
    FILE *f = fopen(path, "r");
    free(path);
    if (!f) return 0;
    if (!fgets(name, sizeof name, f)) *name = '\0';
    if (!fgets(epoch, sizeof epoch, f)) *epoch = '\0';
    fclose(f);
    /* The crash occurred while the file was being written, before any data were deleted. */
    if (!strchr(name, '\n')) return delete_reset(c, why);
    name[strcspn(name, "\n")] = '\0';
    /* If all servers have the new epoch, the reset was complete. Its file is deleted last and without a sync, so a
     * power failure can restore it. Data that were written after the reset must be kept. */
    bool done = strchr(epoch, '\n') && all_have(c, strtoll(epoch, NULL, 10));
    char *refusal = done ? NULL : save_refusal(c, name);
    if (refusal) {
        fail_with(why, "an interrupted reset cannot be completed: %s. `reset` can choose another state", refusal);
        free(refusal);
        return -1;
    }

    int rc = done ? delete_reset(c, why) : save_reset(c, name, 0, why);
    if (rc == 0 && *name == '.') save_delete(c, name); /* a temporary save of a command that has exited */
    return rc;
}

int save_begin_with(const struct cluster *c, const char *name, char **why)
{
    made_open(c->dir); /* an error is reported when the file cannot be created */
    int fd = note_reset(c, name, INT64_MAX, why);
    if (fd >= 0) close(fd);
    return fd >= 0 ? 0 : -1;
}

int save_reset_stopped(const struct cluster *c, const char *name, int64_t floor, char **why)
{
    char *lock = cluster_path(c, LOCK_PATH);
    int fd = open(lock, O_RDWR | O_CREAT | O_CLOEXEC, 0600), exit = EXIT_FAILED;
    if (fd < 0 || !lock_exclusively(fd)) {
        *why = errno == EWOULDBLOCK
                   ? xasprintf("another command is starting or stopping the cluster in %s; try again", c->dir)
                   : xasprintf("cannot lock %s: %s", lock, strerror(errno));
    } else if (save_reset(c, name, floor, why) == 0) {
        exit = EXIT_DONE;
    }
    if (fd >= 0) close(fd);
    free(lock);
    return exit;
}

/* --- saves --- */

bool save_name_is_valid(const char *name)
{
    for (const char *p = name; *p; p++)
        if (!isalnum((unsigned char)*p) && !strchr("._-", *p)) return false;
    return *name && *name != '.' && strlen(name) <= 64;
}

bool save_exists(const struct cluster *c, const char *name)
{
    json_t *note = read_note(c, name);
    json_decref(note);
    return note != NULL;
}

/* Deletes the files of a save, and its folder if no file of the user is in it. Returns false with errno on failure. */
static bool delete_save_files(const struct cluster *c, const char *path)
{
    char *inside = xasprintf(SAVES "%s", strrchr(path, '/'));
    struct failure f = failure_new();
    bool ok = unlink(path) == 0 || clean_folder(c->dir, inside, &f); /* a save can be a link */
    failure_clear(&f);
    free(inside);
    return ok;
}

/* Deletes a save that has been replaced. The user's files in it move to the new save. */
static bool delete_replaced(const struct cluster *c, const char *replaced, const char *final)
{
    if (!delete_save_files(c, replaced)) return false;

    struct folder_list rest = folder_list(replaced);
    for (size_t i = 0; i < rest.n; i++) {
        char *from = xasprintf("%s/%s", replaced, rest.names[i]), *to = xasprintf("%s/%s", final, rest.names[i]);
        if (access(to, F_OK) != 0) (void)rename(from, to);
        free(from);
        free(to);
    }
    folder_list_free(&rest);
    return rmdir(replaced) == 0 || errno == ENOENT;
}

/* Gives the draft the name of the save. An existing save is deleted only when the new one is durable. */
static int place_save(const struct cluster *c, const char *name, const char *draft, char **why)
{
    char *all = cluster_path(c, SAVES), *final = save_path(c, name), *replaced = replaced_path(c, name);
    restore_replaced(c, name);

    /* A file with the name of the save belongs to the user. */
    struct stat st;
    bool is_file = lstat(final, &st) == 0 && S_ISREG(st.st_mode);
    errno = EEXIST;
    bool is_free = !is_file && delete_replaced(c, replaced, final) && (rename(final, replaced) == 0 || errno == ENOENT);
    int result = is_free && rename(draft, final) == 0
                     ? dir_sync(all, why)
                     : fail_with(why, "cannot rename %s to %s: %s", draft, final, strerror(errno));

    if (result == 0) made_note(c->dir, MADE_FILLED, final);
    if (result == 0) delete_replaced(c, replaced, final);
    if (result != 0) restore_replaced(c, name);
    free(all);
    free(final);
    free(replaced);
    return result;
}

int save_write(const struct cluster *c, const char *name, const struct state *s, const char *from, char **why)
{
    char *all = cluster_path(c, SAVES), *draft = xasprintf("%s/.new-%s", all, name);
    int result = -1;
    struct tree_snapshot *snap = tree_snapshot_begin(s->tree);
    made_open(c->dir);
    if (mkdir(all, PRIVATE_FOLDER) == 0) made_note(c->dir, MADE_FOLDER, SAVES);
    if (!delete_save_files(c, draft) || mkdir(draft, PRIVATE_FOLDER) != 0) {
        *why = xasprintf("cannot create the folder %s: %s", draft, strerror(errno));
    } else {
        made_note(c->dir, MADE_FILLED, draft);
        if (image_write(draft, s->zxid, more_of_tree, snap, why) == 0 && write_note(s, draft, from, why) == 0)
            result = place_save(c, name, draft, why);
    }
    if (result) delete_save_files(c, draft);
    tree_snapshot_end(snap);
    free(all);
    free(draft);
    return result;
}

json_t *saves_list(const struct cluster *c)
{
    json_t *list = json_array();
    char *all = cluster_path(c, SAVES);
    struct folder_list saves = folder_list(all);
    for (size_t i = 0; i < saves.n; i++)
        if (strncmp(saves.names[i], REPLACED, strlen(REPLACED)) == 0)
            restore_replaced(c, saves.names[i] + strlen(REPLACED));
    folder_list_free(&saves);

    saves = folder_list(all);
    for (size_t i = 0; i < saves.n; i++) {
        json_t *note = save_name_is_valid(saves.names[i]) ? read_note(c, saves.names[i]) : NULL;
        if (!note) continue;
        FIELD_SET(note, save_note, name, saves.names[i]);
        json_array_append_new(list, note);
    }
    folder_list_free(&saves);
    free(all);
    return list;
}

static bool has_only_empty_disks(const struct cluster *c)
{
    bool is_empty = c->n > 0;
    for (size_t i = 0; i < c->n && is_empty; i++) {
        char *data_dir = cluster_path(c, c->members[i].data_dir), *log_dir = cluster_path(c, c->members[i].log_dir);
        is_empty = disk_summarize((struct disk_place){data_dir, log_dir, DISK_ANY_FORMAT}).extent.last <= 0;
        free(data_dir);
        free(log_dir);
    }
    return is_empty;
}

char *save_missing(const struct cluster *c, const char *name)
{
    struct bytes b = {0};
    json_t *list = saves_list(c);
    bytes_printf(&b, "there is no save '%s'", name);
    for (size_t i = 0; i < json_array_size(list); i++)
        bytes_printf(&b, "%s%s", i ? ", " : "; existing saves: ", field_string(json_array_get(list, i), "name"));
    if (!json_array_size(list)) {
        bytes_printf(&b, "; create one: ");
        struct advice save = {0};
        if (has_only_empty_disks(c)) advice_then(&save, c->call, "up"); /* `save` refuses emptied disks */
        advice_then(&save, c->call, "save %s", name);
        advice_put(&b, save);
    }
    json_decref(list);
    return bytes_text(&b);
}

char *save_mismatch(const struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        char *data_dir = cluster_path(c, m->data_dir), *log_dir = cluster_path(c, m->log_dir);
        bool apache = m->engine == ENGINE_APACHE ||
                      disk_find_format((struct disk_place){data_dir, log_dir, DISK_ANY_FORMAT}) == DISK_APACHE;
        free(data_dir);
        free(log_dir);
        if (apache)
            return xasprintf("zoo%d runs Apache ZooKeeper, so its data cannot be replaced; `reset` and `import "
                             "--apache` work only if all servers run zkserver",
                             m->id);
    }

    struct failure f = failure_new();
    cluster_check_replaceable(c, &f);
    return failure_take_message(&f);
}

char *save_refusal(const struct cluster *c, const char *name)
{
    char *why = save_mismatch(c);
    if (why || !*name) return why;

    json_t *note = read_note(c, name);
    if (!note) return save_missing(c, name);

    char *dir = save_path(c, name), *damage = NULL;
    if (image_verify(dir, field_number(note, "zxid", -1), &damage) != 0) {
        why = xasprintf("the save '%s' cannot be loaded, so nothing was changed: %s. Restore its files, or save the "
                        "state again. To edit znodes, use `export` and `import --replace`",
                        name, damage);
    }
    json_decref(note);
    free(damage);
    free(dir);
    return why;
}

bool save_delete(const struct cluster *c, const char *name)
{
    char *path = save_path(c, name), *replaced = replaced_path(c, name);
    bool gone = save_exists(c, name) && delete_replaced(c, replaced, path) && delete_save_files(c, path);
    free(replaced);
    free(path);
    return gone;
}
