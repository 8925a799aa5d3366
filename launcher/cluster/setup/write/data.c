/* Locks, creates and fills the data folders of the members. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/modes.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/setup/write/write.h"
#include "launcher/system/platform.h"
#include "launcher/system/text.h"
#include "os/files/folder.h"
#include "os/files/lock.h"
#include "store/apache/apache_files.h"
#include "store/dir.h"
#include "store/layout.h"
#include "store/links.h"
#include "store/quarantine.h"
#include "store/server_files.h"
#include "store/store.h"

/* The data that were set aside stay in place, because they can be the last copy of a write. */
enum { FILES_OF_SERVER = FILES_ALL & ~(FILES_ID | FILES_QUARANTINED) };

/* --- locks --- */

/* Returns -1 with ENOENT if no server has ever used the folder. */
static int open_lock(const char *folder, const char *name)
{
    char *path = xasprintf("%s/%s", folder, name);
    /* NFS grants an exclusive lock only for writing. The file of another user's server may be read-only. */
    int fd = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 && errno != ENOENT) fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    int error = errno;
    free(path);
    errno = error;
    return fd;
}

static bool is_among(const struct data_locks *l, int fd)
{
    struct stat st, held;
    if (fstat(fd, &st) != 0) return false;
    for (size_t i = 0; i < l->n; i++)
        if (fstat(l->fds[i], &held) == 0 && held.st_dev == st.st_dev && held.st_ino == st.st_ino) return true;
    return false;
}

static bool lock_one(struct data_locks *l, const char *folder, const char *name, struct failure *f)
{
    int fd = open_lock(folder, name);
    if (fd < 0 && (errno == ENOENT || errno == ENOTDIR)) return true;
    if (fd < 0) {
        dir_failed(&f->text, errno, "nothing was deleted, because %s/%s cannot be locked", folder, name);
        return false;
    }
    if (is_among(l, fd)) {
        close(fd);
        return true;
    }

    /* No server can run on a file system without locks, so other errors are ignored. */
    bool is_used = !lock_exclusively(fd) && errno == EWOULDBLOCK;
    l->fds = xrealloc(l->fds, (l->n + 1) * sizeof *l->fds);
    l->fds[l->n++] = fd;
    if (!is_used) return true;

    long pid = dir_server_pid(folder);
    failure_set(f, EXIT_FAILED, "nothing was deleted, because a running server uses %s; stop it%s", folder,
                pid ? " first" : "");
    if (pid) failure_advise(f, advice_new("kill", "%ld", pid));
    return false;
}

bool data_locks_take(struct data_locks *l, const char *folder, struct failure *f)
{
    if (!lock_one(l, folder, "lock", f)) return false;
    return lock_one(l, folder, VERSION_2, f);
}

void data_locks_release(struct data_locks *l)
{
    for (size_t i = 0; i < l->n; i++) close(l->fds[i]);
    free(l->fds);
    *l = (struct data_locks){0};
}

static long data_folder_user(const char *path)
{
    int fd = open_lock(path, "lock");
    if (fd < 0) return 0;
    bool is_used = flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    close(fd);
    if (!is_used) return 0;

    long pid = dir_server_pid(path);
    return pid ? pid : -1;
}

long member_folder_user(const struct member *m)
{
    long pid = data_folder_user(m->data_dir);
    return pid ? pid : data_folder_user(m->log_dir);
}

/* Only the listener on the client port can be that server. Its pid file or its configuration file identifies it. A
 * server in the foreground has no pid file. */
long member_unlocked_user(const struct member *m)
{
    char name[64];
    const long listener = platform_listener(m->client_port, name, sizeof name);
    if (listener == 0) return 0;

    char *data_dir = member_path(m, m->data_dir), *pid_file = xasprintf("%s/" PID_FILE, data_dir);
    char *line = last_line(pid_file), *cfg = platform_last_argument_path((pid_t)listener);
    long recorded = 0;
    bool is_recorded = line && parse_number(line, 1, INT_MAX, &recorded) && recorded == listener;
    bool has_cfg = cfg && (dir_same(cfg, m->cfg) || dir_same(cfg, member_source(m)));

    free(cfg);
    free(line);
    free(pid_file);
    free(data_dir);
    return is_recorded || has_cfg ? listener : 0;
}

/* --- making room --- */

bool data_folders_empty(const char *data_dir, const char *log_dir, struct failure *f)
{
    struct data_locks locks = {0};
    bool ok = data_locks_take(&locks, data_dir, f);
    if (ok) ok = data_locks_take(&locks, log_dir, f);
    if (ok) ok = server_files_delete(data_dir, FILES_OF_SERVER, &f->text) == 0;
    if (ok) ok = server_files_delete(log_dir, FILES_OF_SERVER, &f->text) == 0;
    data_locks_release(&locks);
    return ok;
}

bool member_move_data_aside(const struct member *m, struct failure *f)
{
    const char *folders[] = {m->data_dir, m->log_dir};
    char *previous[] = {data_folder_previous(m->data_dir), data_folder_previous(m->log_dir)};
    const bool is_new[] = {access(previous[0], F_OK) != 0, access(previous[1], F_OK) != 0};
    size_t n = dir_same(m->data_dir, m->log_dir) ? 1 : 2;

    bool ok = true;
    struct data_locks locks = {0};
    struct made_record record = made_read(".");
    for (size_t i = 0; i < n && ok; i++) ok = data_locks_take(&locks, folders[i], f);

    bool is_foreign = false;
    for (size_t i = 0; i < n; i++) is_foreign |= made_has_foreign_files(&record, ".", folders[i], m->id);

    size_t moved = 0;
    if (ok) ok = data_folders_empty(previous[0], previous[n - 1], f);
    for (size_t i = 0; i < n && ok; i++) {
        /* The move reports why the folder cannot be created. */
        if (server_files_exist(folders[i], FILES_DATA | FILES_APACHE)) mkdir(previous[i], PRIVATE_FOLDER);
        ok = server_files_move(folders[i], FILES_OF_SERVER, previous[i], &moved, &f->text) == 0;
    }
    data_locks_release(&locks);

    /* The data of the user remain the user's in their new place. */
    for (size_t i = 0; i < n && ok; i++) {
        enum made_kind kind = !is_foreign && made_is(&record, ".", MADE_DATA, folders[i]) ? MADE_DATA : MADE_FOLDER;
        if (is_new[i] || made_find(&record, ".", previous[i])) made_note(".", kind, previous[i]);
    }

    made_free(&record);
    free(previous[0]);
    free(previous[1]);
    return ok;
}

/* --- folders and myid --- */

static bool is_recorded(enum made_kind kind, const char *path)
{
    struct made_record record = made_read(".");
    bool is = made_is(&record, ".", kind, path);
    made_free(&record);
    return is;
}

static bool make_folders(const struct member *m, struct failure *f)
{
    /* One folder can be the parent of the other, so both are examined first. */
    bool is_data_new = access(m->data_dir, F_OK) != 0, is_log_new = access(m->log_dir, F_OK) != 0;
    if (!is_data_new && !is_log_new) return true;

    /* A log is useless without its snapshots, so the launcher owns the data in both folders or in none. */
    bool owns_data = is_data_new ? made_covers(".", m->data_dir) : is_recorded(MADE_DATA, m->data_dir);
    bool owns_log = is_log_new ? made_covers(".", m->log_dir) : is_recorded(MADE_DATA, m->log_dir);

    /* The server reports why it cannot create a dataLogDir elsewhere. */
    bool makes_log = *m->log_dir != '/' || owns_log;
    if (!folder_make(m->data_dir, &f->text)) return false;
    if (makes_log && !folder_make(m->log_dir, &f->text)) return false;
    if (!makes_log) folder_create(m->log_dir);

    if (is_data_new) chmod(m->data_dir, PRIVATE_FOLDER);
    if (is_log_new) chmod(m->log_dir, PRIVATE_FOLDER);
    if (owns_data && owns_log) {
        if (is_data_new) made_note(".", MADE_DATA, m->data_dir);
        if (is_log_new && !dir_same(m->data_dir, m->log_dir)) made_note(".", MADE_DATA, m->log_dir);
    }
    return true;
}

static bool write_myid(const struct member *m, const char *path, struct failure *f)
{
    /* Data without their myid can be the user's. A new myid would hide this doubt from made_read(), so it is stored. */
    bool is_doubtful = server_files_exist(m->data_dir, FILES_ALL) && is_recorded(MADE_FOLDER, m->data_dir);
    if (is_doubtful) made_note(".", MADE_FOLDER, m->data_dir);

    struct bytes id = {0};
    bytes_printf(&id, "%d\n", m->id);
    bool ok = file_write(path, &id, &f->text);
    if (ok) made_note(".", MADE_ONCE, path);
    bytes_free(&id);
    return ok;
}

bool write_folders(const struct member *m, struct failure *f)
{
    if (!make_folders(m, f)) return false;
    made_expect(".", m->log);

    /* The barrier remains if the user has deleted only the data of zkserver. */
    bool is_for_apache = m->engine == ENGINE_APACHE && !store_has_own(m->data_dir, m->log_dir);
    if (is_for_apache && apache_barrier_delete(m->data_dir, &f->text) != 0) return false;

    char *myid = xasprintf("%s/myid", m->data_dir);
    bool ok = access(myid, F_OK) == 0 || write_myid(m, myid, f);
    free(myid);
    return ok;
}

/* --- import --- */

/* The store's remarks have no argument for a context. */
static struct cluster *importing;

static void add_remark(const char *text)
{
    cluster_add_notice(importing, xasprintf("warning: %s", text));
}

bool write_imports(struct cluster *c, const struct plan *p, struct failure *f)
{
    importing = c;
    for (size_t i = 0; i < c->n; i++) {
        if (p->origins[i] != DATA_IMPORT) continue;

        const struct member *m = &c->members[i], *from = &p->site.own[m->id];
        const struct import_source *source = &p->survey.members[i].import;
        struct takeover t = {.data_dir = m->data_dir,
                             .log_dir = m->log_dir,
                             .apache_data_dir = from->data_dir,
                             .apache_log_dir = source->has_log_dir ? from->log_dir : from->data_dir,
                             .member = !m->standalone,
                             .no_logs = source->lacks_log,
                             .remark = add_remark};
        if (!make_folders(m, f)) return false;
        if (store_take_over(&t, &f->text) != 0) return false;

        cluster_add_notice(c,
                           xasprintf("zoo%d runs in %s, with a copy of Apache ZooKeeper's data in %s; `down --clean` "
                                     "deletes the copy",
                                     m->id, m->data_dir, from->data_dir));
    }
    return true;
}

/* --- handover --- */

static void add_store_report(void *cluster, const char *line)
{
    cluster_add_notice(cluster, xstrdup(line));
}

bool write_migrations(struct cluster *c, const struct plan *p, struct failure *f)
{
    bool ok = true;
    for (size_t i = 0; ok && i < p->survey.previous.n; i++) {
        const struct member *m = &p->survey.previous.members[i];
        if (m->observer || !disk_has_data(&p->survey.previous_disks[i])) continue;

        /* A migration can delete the evidence of a damage. */
        if (disk_check(DISK_OF(m), DISK_TO_COPY_TREE, NULL) == DISK_DAMAGED) continue;

        const struct store_config config = {
            .data_dir = m->data_dir, .data_log_dir = m->log_dir, .relaxed = true, .listener = {add_store_report, c}};
        struct layout_locks locks;
        char *warning;
        ok = layout_open(&config, &locks, &warning, &f->text) == 0;
        if (ok) links_close_log(m->log_dir);
        layout_unlock(&locks);
        free(warning);
    }
    return ok;
}

/* Copies the snapshots and the log of the donor into the folders of a member without data. */
static bool copy_files(const struct member *donor, const struct member *m, struct failure *f)
{
    if (!make_folders(m, f)) return false;
    if (!folder_make(m->log_dir, &f->text)) return false;
    if (layout_make("dataDir", m->data_dir, &f->text) != 0) return false;
    if (dir_sync(m->data_dir, &f->text) != 0) return false;

    /* Links and indexes can remain from data that the user has deleted. */
    if (server_files_delete(m->log_dir, FILES_DATA | FILES_SCRATCH, &f->text) != 0) return false;
    if (server_files_copy(donor->data_dir, FILES_SNAPSHOT, m->data_dir, &f->text) != 0) return false;

    /* After an interruption, a log without its write-ahead log would look complete. */
    if (server_files_copy(donor->log_dir, FILES_WAL, m->log_dir, &f->text) != 0) return false;
    return server_files_copy(donor->log_dir, FILES_LOG, m->log_dir, &f->text) == 0;
}

/* The next handover would delete the files in DIR.previous. */
static bool keep_lost_writes(struct cluster *c, const struct member *m, struct failure *f)
{
    char *name = quarantine_next_name(m->data_dir, m->log_dir);
    bool ok = quarantine_copy_stopped(m->data_dir, m->log_dir, name, &f->text) == 0;
    if (ok) {
        char *folder = cluster_path(c, m->log_dir);
        cluster_add_notice(c, xasprintf("zoo%d contains lost writes; a copy of them is in %s/%s", m->id, folder, name));
        free(folder);
    }
    free(name);
    return ok && data_folders_empty(m->data_dir, m->log_dir, f);
}

static bool moves_to_previous(const struct plan *p, size_t at)
{
    return disk_has_data(&p->survey.members[at].disk) && !(p->survey.with_lost & member_bit((int)at));
}

static bool receive_data(struct cluster *c, const struct plan *p, size_t at, struct failure *f)
{
    const struct member *m = &c->members[at];
    if (p->survey.with_lost & member_bit((int)at) && !keep_lost_writes(c, m, f)) return false;
    if (moves_to_previous(p, at) && !member_move_data_aside(m, f)) return false;
    if (copy_files(p->donor, m, f)) return true;

    /* An incomplete copy would look like damaged data. */
    struct failure ignored = failure_new();
    if (member_has_managed_data(m) && data_folders_empty(m->data_dir, m->log_dir, &ignored))
        start_record_emptied(c, m->id);
    failure_clear(&ignored);
    return false;
}

static void report_handover(struct cluster *c, const struct plan *p)
{
    int ids[MEMBERS_MOST];
    size_t n = 0;
    struct bytes aside = {0};
    for (size_t i = 0; i < c->n; i++) {
        if (p->origins[i] != DATA_HANDOVER) continue;
        ids[n++] = c->members[i].id;
        char *previous = data_folder_previous(c->members[i].data_dir);
        if (moves_to_previous(p, i))
            bytes_printf(&aside, "%s%s", aside.len ? ", " : "; the replaced data are in ", previous);
        free(previous);
    }

    struct bytes text = {0};
    bytes_printf(&text, "the voters have changed, so ");
    put_server_names(&text, ids, n);
    bytes_printf(&text, " got a copy of the newest data from zoo%d (zxid 0x%" PRIx64 ")%s", p->donor->id,
                 (uint64_t)p->donor_zxid, bytes_text(&aside));
    cluster_add_notice(c, bytes_text(&text));
    bytes_free(&aside);
}

bool write_handover(struct cluster *c, const struct plan *p, struct failure *f)
{
    if (!p->donor) return true;

    /* A server that was started by hand could change the files during the copy. */
    int lock = dir_lock("dataDir", p->donor->data_dir, &f->text);
    if (lock < 0) return false;

    bool ok = true;
    for (size_t i = 0; ok && i < c->n; i++)
        if (p->origins[i] == DATA_HANDOVER) ok = receive_data(c, p, i, f);
    close(lock);

    if (ok) report_handover(c, p);
    return ok;
}
