/* Writes the messages about the folders of a server, and the shell commands in them. */
#include "store/start/advice.h"

#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "store/dir.h"
#include "store/server_files.h"
#include "store/store_private.h"

/* Parts of commands. Unlike a pattern of the shell, find does not fail if no file matches. */
#define NEW_FOLDER       "\"$(mktemp -d replaced.XXXXXX)\""
#define FIND(dir, names) "find " dir "/ -maxdepth 1 -name '" names "'"
#define MOVE_FOUND       " -exec mv {} " NEW_FOLDER " \\;"
#define SNAPSHOTS        "snapshot.*.db"

/* --- commands --- */

/* A command runs in a subshell in dataLogDir, which keeps its paths short. */
struct shell_command {
    struct bytes *text;
    const char *dir;
};

static void put_absolute(struct bytes *b, const char *path)
{
    char here[PATH_MAX];
    char *whole = *path != '/' && getcwd(here, sizeof here) ? xasprintf("%s/%s", here, path) : xstrdup(path);
    put_word(b, whole);
    free(whole);
}

static struct shell_command shell_begin(struct bytes *b, const char *dir)
{
    bytes_printf(b, "`(cd ");
    put_absolute(b, dir);
    return (struct shell_command){b, dir};
}

static void shell_put_path(struct shell_command c, const char *path)
{
    size_t len = strlen(c.dir);
    bool is_inside = strncmp(path, c.dir, len) == 0 && (path[len] == '/' || path[len] == '\0');
    if (!is_inside) {
        put_absolute(c.text, path);
        return;
    }

    char *relative = xasprintf(".%s", path + len);
    put_word(c.text, relative);
    free(relative);
}

/* Appends a step, in which each @ stands for the next argument, a path. */
static void shell_step(struct shell_command c, const char *step, ...)
{
    va_list paths;
    va_start(paths, step);
    bytes_printf(c.text, " && ");
    for (const char *at = step; *at; at++) {
        if (*at == '@')
            shell_put_path(c, va_arg(paths, const char *));
        else
            bytes_u8(c.text, (uint8_t)*at);
    }
    va_end(paths);
}

static void shell_end(struct shell_command c)
{
    bytes_printf(c.text, ")`");
}

/* Appends a command that moves one file away. */
static void put_move_away(struct bytes *b, const struct folder_survey *s, const char *path)
{
    struct shell_command c = shell_begin(b, s->log_dir);
    shell_step(c, "mv @ " NEW_FOLDER, path);
    shell_end(c);
}

/* Moves the log of a folder away, in any layout. */
static void step_discard_log(struct shell_command c, const char *dir)
{
    char *inner = layout_folder(dir);
    if (access(inner, F_OK) == 0)
        shell_step(c, "find @/ @/ -maxdepth 1 \\( -name '" LOG_LINK "*' -o -name '" LOG_FILE "*' \\)" MOVE_FOUND, dir,
                   inner);
    else
        shell_step(c, "mv @/" LOG_LINK "* " NEW_FOLDER, dir);
    free(inner);
}

/* --- dataDir and dataLogDir --- */

static void step_fetch_snapshots(struct shell_command c, const struct folder_survey *s)
{
    char *from = layout_find_snapshots(s->log_dir);
    shell_step(c, "mkdir -p @/" VERSION_2 " && mv @/" SNAPSHOTS " @/" VERSION_2, s->data_dir, from, s->data_dir);
    free(from);
}

static void step_fetch_log(struct shell_command c, const struct folder_survey *s)
{
    if (layout_has_inner_log(s->data_dir))
        shell_step(c, "mkdir -p " VERSION_2 " && mv @/" VERSION_2 "/" LOG_FILE "* " VERSION_2, s->data_dir);
    else
        shell_step(c, "mv @/" LOG_LINK "* .", s->data_dir);
    if (s->found & FOUND_SNAPSHOTS_IN_LOG_DIR) step_fetch_snapshots(c, s);
}

void advise_on_log_in_both(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(b, "both dataDir %s and dataLogDir %s contain a transaction log. To use the log in dataDir, run ",
                 s->data_dir, s->log_dir);
    struct shell_command c = shell_begin(b, s->log_dir);
    step_discard_log(c, s->log_dir);
    step_fetch_log(c, s);
    shell_end(c);

    bytes_printf(b, ". To use the log in dataLogDir, run ");
    c = shell_begin(b, s->log_dir);
    step_discard_log(c, s->data_dir);
    if (s->found & FOUND_SNAPSHOTS_IN_LOG_DIR) step_fetch_snapshots(c, s);
    shell_end(c);
}

void advise_on_log_in_data_dir(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(
        b, "dataLogDir is %s, but the transaction log is in dataDir. Remove dataLogDir from the configuration, or run ",
        s->log_dir);
    struct shell_command c = shell_begin(b, s->log_dir);
    step_fetch_log(c, s);
    shell_end(c);
}

void advise_on_snapshots_in_log_dir(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(b, "dataDir is %s, but the snapshots are in dataLogDir. To move them, run ", s->data_dir);
    struct shell_command c = shell_begin(b, s->log_dir);
    step_fetch_snapshots(c, s);
    shell_end(c);
}

void advise_on_missing_snapshots(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(b,
                 "%s/" VERSION_2 " is missing, but the log in %s needs a snapshot with zxid 0x%" PRIx64
                 " or later. To keep the znodes, restore that folder. To start empty, run ",
                 s->data_dir, s->log_dir, (uint64_t)s->inner.base);
    struct shell_command c = shell_begin(b, s->log_dir);
    step_discard_log(c, s->log_dir);
    shell_end(c);
}

/* --- single files --- */

void advise_on_unusable_name(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(b,
                 "%s is a folder or a broken link. If it leads to another disk, mount that disk. To start without it, "
                 "run ",
                 s->unusable);
    put_move_away(b, s, s->unusable);
}

void advise_on_interrupted_move(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(b, "%s remains from an interrupted start, but %s exists. To use the first file, run ", s->db.moving,
                 s->db.inner);
    struct shell_command c = shell_begin(b, s->log_dir);
    shell_step(c, FIND(VERSION_2, LOG_FILE "*") " ! -name '*.moving'" MOVE_FOUND);
    shell_end(c);

    bytes_printf(b, ". To use the second, run ");
    c = shell_begin(b, s->log_dir);
    shell_step(c, "mv @*.moving " NEW_FOLDER, s->db.inner);
    shell_end(c);
}

void advise_on_two_snapshots(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(b, "the snapshots %s and %s differ. To use the first, run ", s->rival->outer, s->rival->inner);
    put_move_away(b, s, s->rival->inner);
    bytes_printf(b, ". To use the second, run ");
    put_move_away(b, s, s->rival->outer);
}

void advise_on_open_log(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(b, "%s must move into " VERSION_2 ", but another program", s->db.outer);
    if (s->user) bytes_printf(b, " (pid %ld)", s->user);
    bytes_printf(b, " has the file open; close that program, and start again");
}

void advise_on_no_database(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(b, "%s is not a database; %s", s->db.outer, db_damaged());
}

void advise_on_lone_inner_wal(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(b, "%s remains from a deleted log, and would damage %s. To use " LOG_LINK ", run ", s->wal.inner,
                 s->db.outer);
    put_move_away(b, s, s->wal.inner);
}

void advise_on_lone_wal(struct bytes *b, const struct folder_survey *s)
{
    bool is_outer = s->wal.source != NULL;
    bytes_printf(b,
                 "%s is missing or empty, but %s exists; restore the first file. To start without the transactions of "
                 "this log, run ",
                 is_outer ? s->db.outer : s->db.inner, is_outer ? s->wal.outer : s->wal.inner);
    struct shell_command c = shell_begin(b, s->log_dir);
    step_discard_log(c, s->log_dir);
    shell_end(c);
}

/* --- two logs --- */

/* The target of the link stays, because it may belong to the folder from which this one was copied. */
static void step_copy_linked_log(struct shell_command c, const struct folder_survey *s)
{
    if (s->wal.source && s->wal.state != OUTER_FILE)
        shell_step(c, "rm -f " LOG_LINK "-wal && cp @ " LOG_LINK "-wal", s->wal.source);
    else if (s->wal.state == OUTER_OTHER)
        shell_step(c, "rm " LOG_LINK "-wal");
    shell_step(c, "rm " LOG_LINK " && cp @ " LOG_LINK, s->db.source);
}

void advise_on_linked_log(struct bytes *b, const struct folder_survey *s)
{
    bytes_printf(b, "%s is a link to %s, but the log belongs in " VERSION_2 ". Run ", s->db.outer, s->db.source);
    struct shell_command c = shell_begin(b, s->log_dir);
    step_copy_linked_log(c, s);
    shell_end(c);
    bytes_printf(b, ", and start again. To keep the log on another disk, set dataLogDir afterwards");
}

/* Moves the snapshots of a folder away. `spared` is the path of one that stays, or NULL. */
static void step_discard_snapshots(struct shell_command c, const char *dir, const char *spared)
{
    int64_t *zxids;
    size_t n;
    snapshot_list(dir, &zxids, &n, NULL);
    free(zxids);
    if (n == 0) return;

    char *parent = spared ? dir_parent(spared) : NULL;
    shell_step(c, FIND("@", SNAPSHOTS), dir);
    if (parent && strcmp(parent, dir) == 0) bytes_printf(c.text, " ! -name %s", strrchr(spared, '/') + 1);
    bytes_printf(c.text, MOVE_FOUND);
    free(parent);
}

static void put_use_outer(struct bytes *b, const struct folder_survey *s)
{
    struct shell_command c = shell_begin(b, s->log_dir);
    if (s->found & FOUND_USERS_LINK) step_copy_linked_log(c, s);
    if (s->db.source) {
        shell_step(c, "mv @* " NEW_FOLDER, s->db.inner);
    } else {
        if (s->wal.has_inner) shell_step(c, "mv @-* " NEW_FOLDER, s->db.inner);
        if (s->wal.source) shell_step(c, "cp @ @", s->wal.source, s->wal.inner);
    }

    /* A later snapshot may belong to the other history. */
    char *base = folder_base_snapshot(s->data_dir, &s->outer), *inner = layout_folder(s->data_dir);
    step_discard_snapshots(c, s->data_dir, base);
    step_discard_snapshots(c, inner, base);
    shell_end(c);
    free(base);
    free(inner);
}

void advise_on_two_logs(struct bytes *b, const struct folder_survey *s)
{
    const struct file_places *file = s->db.source ? &s->db : &s->wal;
    bool is_inner_damaged = s->found & FOUND_INNER_DAMAGED;
    if (!file->source)
        bytes_printf(b, "the link %s was deleted, and its file %s does not fit " LOG_LINK, file->outer, file->inner);
    else if (is_inner_damaged)
        bytes_printf(b, "%s is damaged, and may have transactions that %s lacks", file->inner, file->outer);
    else
        bytes_printf(b, "both %s and %s contain transactions, and their histories differ", file->outer, file->inner);

    /* A reader of the log has not examined the snapshots, on which the commands depend. */
    if (!s->data_dir) {
        bytes_printf(b, "; start the server to see the remedies");
        return;
    }

    if (s->found & FOUND_OUTER_BASELESS) {
        bytes_printf(b, ". To use " LOG_LINK ", first restore its snapshot with zxid 0x%" PRIx64,
                     (uint64_t)s->outer.base);
    } else {
        bytes_printf(b, ". To use " LOG_LINK " (highest zxid 0x%" PRIx64 "), run ", (uint64_t)s->outer.last);
        put_use_outer(b, s);
    }
    if (is_inner_damaged) return;

    bytes_printf(b, ". To use the log in " VERSION_2 " (highest zxid 0x%" PRIx64 "), run ", (uint64_t)s->inner.last);
    struct shell_command c = shell_begin(b, s->log_dir);
    shell_step(c, "mv " LOG_LINK "* " NEW_FOLDER);
    step_discard_snapshots(c, s->data_dir, NULL);
    shell_end(c);
}

/* --- copies --- */

/* The command must work after later runs of the server, which create and purge snapshots. name: of the copied log. */
static void put_restoring(struct bytes *b, const char *data_dir, const char *log_dir, const char *folder,
                          const char *name, const struct log_files *log)
{
    struct shell_command c = shell_begin(b, log_dir);
    if (dir_same(data_dir, log_dir))
        shell_step(c, "mkdir -p " VERSION_2 " && find " VERSION_2 "/");
    else
        shell_step(c, "mkdir -p " VERSION_2 " @/" VERSION_2 " && find " VERSION_2 "/ @/" VERSION_2 "/", data_dir,
                   data_dir);
    bytes_printf(b, " -maxdepth 1 \\( -name '" LOG_FILE "*' -o -name " WAL_LINK " -o -name '" SNAPSHOTS
                    "' \\)" MOVE_FOUND);
    shell_step(c, "cp @/", folder);
    bytes_printf(b, "%s " VERSION_2 "/" LOG_FILE, name);
    if (log->base > 0) shell_step(c, "cp @/" SNAPSHOTS " @/" VERSION_2, folder, data_dir);

    /* The sqlite3 shell deletes the write-ahead log if the user reads the copy first. */
    if (log->wal) {
        shell_step(c, "find @/", folder);
        bytes_printf(b, " -maxdepth 1 -name '%s-wal' -exec cp {} " VERSION_2 "/" LOG_FILE "-wal \\;", name);
    }
    shell_end(c);
}

void advise_on_restoring(struct bytes *b, const char *data_dir, const char *log_dir, const char *folder,
                         const struct log_files *log)
{
    if (log->base > 0 && !server_files_exist(folder, FILES_SNAPSHOT)) {
        bytes_printf(b, "It cannot be restored without its snapshot with zxid 0x%" PRIx64, (uint64_t)log->base);
        return;
    }

    bytes_printf(b, "To restore it, run this while the server is stopped: ");
    put_restoring(b, data_dir, log_dir, folder, LOG_LINK, log);
}

char *restoring_script(const char *data_dir, const char *log_dir, const char *folder, int64_t base)
{
    if (base > 0 && !server_files_exist(folder, FILES_SNAPSHOT)) return NULL;

    /* `zkserver rebuild` moves version-2 as a whole. */
    bool is_inner = layout_has_inner_log(folder);
    const char *name = is_inner ? LOG_FILE : LOG_LINK;
    char *from = is_inner ? layout_folder(folder) : xstrdup(folder), *wal = xasprintf("%s/%s-wal", from, name);
    const struct log_files log = {.wal = access(wal, F_OK) == 0 ? wal : NULL, .base = base};

    struct bytes quoted = {0};
    put_restoring(&quoted, data_dir, log_dir, from, name, &log);
    char *script = xasprintf("%.*s", (int)quoted.len - 2, (const char *)quoted.data + 1);
    bytes_free(&quoted);
    free(wal);
    free(from);
    return script;
}

/* --- the files of two engines --- */

/* The conditions of find for the files of each engine. */
#define OWN_FILES "\\( -name '" LOG_FILE "*' -o -name '" LOG_LINK "*' -o -name 'wal.*' -o -name '" SNAPSHOTS "*' \\)"
#define APACHE_FILES                                                                                                   \
    "\\( -name 'log.*' -o -name 'snapshot.*' -o -name '*Epoch' \\) ! -name '" LOG_FILE "*' ! -name '*.db*'"

/* Begins a command that moves files to the same places in a new subfolder STEM.XXXXXX of dataDir and of dataLogDir. */
static struct shell_command begin_move(struct bytes *b, const char *data_dir, const char *log_dir, const char *stem,
                                       const char *files)
{
    struct shell_command c = shell_begin(b, log_dir);
    const bool are_separate = !dir_same(data_dir, log_dir);
    if (are_separate) {
        bytes_printf(b, " && for dir in . ");
        put_absolute(b, data_dir);
        bytes_printf(b, "; do cd \"$dir\"");
    }

    bytes_printf(b,
                 " && to=$(mktemp -d %s.XXXXXX) && mkdir -p " VERSION_2 " $to/" VERSION_2 " && find . " VERSION_2
                 "/ -maxdepth 1 %s -exec mv {} $to/{} \\;",
                 stem, files);
    if (are_separate) bytes_printf(b, " || exit; done");
    return c;
}

void advise_on_moving_own(struct bytes *b, const char *data_dir, const char *log_dir)
{
    shell_end(begin_move(b, data_dir, log_dir, "zkserver", OWN_FILES));
}

void advise_on_newer_apache(struct bytes *b, const char *data_dir, const char *log_dir, const char *import)
{
    bytes_printf(b,
                 "%s/" VERSION_2 " contains data of zkserver, and changes by Apache ZooKeeper that were not imported. "
                 "To use the data of Apache ZooKeeper, run ",
                 data_dir);
    struct shell_command c = begin_move(b, data_dir, log_dir, "zkserver", OWN_FILES);
    bytes_printf(b, " && %s", import);
    shell_end(c);

    bytes_printf(b, ". To use the data of zkserver, run ");
    shell_end(begin_move(b, data_dir, log_dir, "apache", APACHE_FILES));
    bytes_printf(b, ". Both commands move the other data to a subfolder");
}
