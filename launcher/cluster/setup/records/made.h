/* The record of the files and folders that the launcher has created in a cluster's folder. `down --clean` deletes only
 * these. A parent, a name or the spelling of a path proves nothing.
 *
 * Each line of MADE_LIST is "/2 KIND IDENTITY,MODIFIED NAME". NAME is the result of path_resolved(). IDENTITY is a
 * birth time, or else an inode number, so a folder of the user does not inherit the entry of a deleted one. MODIFIED is
 * the modification time, which `cp -a` preserves. Format 1 has only a NAME in each line, and its readers skip lines
 * that begin with a slash.
 *
 * The line "/2 home IDENTITY PATH" has the identity of run/ and the path of the cluster's folder. In a copy or after a
 * move, it becomes a line "/2 origin IDENTITY PATH". Readers skip a KIND that they do not support.
 *
 * In all functions, `dir` is the cluster's folder, and a relative `path` begins there. Failures are not reported,
 * because their only result is that `down --clean` keeps a file and lists it. */
#ifndef LAUNCHER_MADE_H
#define LAUNCHER_MADE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "launcher/cluster/member.h"

#define MADE_LIST "run/made"
/* The configuration of an Apache server's process, as a format for its id. */
#define APACHE_RUN_CONF "run/confs/zoo%d.apache.cfg"

enum made_kind {
    MADE_FOLDER,  /* a folder, but not its content */
    MADE_DATA,    /* a folder, and the files that a server writes in it (store/server_files.h), except for myid */
    MADE_FILLED,  /* a folder, and the files that clean/deletion_rule.c lists for it */
    MADE_FILE,    /* a file that is replaced when it is rewritten, so its entry has the identity of its folder */
    MADE_ONCE,    /* a file that is never rewritten: myid */
    MADE_BY_USER, /* run/, or a file in it, that existed before the record */
    MADE_APACHE,  /* a version-2 in which this cluster has run Apache ZooKeeper; alone, it permits no deletion */
    MADE_LOG,     /* the log of a service behind a link that leaves the cluster's folder; it permits no deletion */
    MADE_KINDS
};

struct made_entry {
    enum made_kind kind;
    char *name;
};

/* Another folder, from which the record was copied or moved. */
struct made_origin {
    int64_t identity; /* of its run/ */
    char *path;       /* "" if it is unknown */
};

struct made_record {
    struct made_entry *entries; /* in the order of their creation */
    size_t n;
    struct made_origin *origins;
    size_t n_origins;
    bool exists;       /* run/ belongs to a cluster */
    bool lists_apache; /* the file has a line for MADE_APACHE, which need not be valid */
    bool is_outdated;  /* the file has further lines, lines of format 1, or the identities of another folder */
};

/* Returns false with *why if the user has a folder run/ with a file that a cluster would replace. */
bool made_can_open(const char *dir, char **why);
/* Creates run/ and the record if they are missing. */
void made_open(const char *dir);
/* Returns true if the path is inside `dir`, or if it begins there and leaves through a link. Other folders are never
 * recorded, because the user's configurations share them with the user's own installation. */
bool made_covers(const char *dir, const char *path);
/* Records a path that the caller has just created. The entry replaces an earlier one for that path. Behind a link that
 * leaves `dir`, only data folders, their parents, their myid and MADE_LOG are recorded. */
void made_note(const char *dir, enum made_kind kind, const char *path);
/* Records that Apache's files in this data folder belong to the cluster. */
void made_note_apache(const char *dir, const char *folder);
/* Does that for both folders of a member that has run, if its engine is Apache ZooKeeper. */
void made_note_run(const char *dir, const struct member *m);
/* Appends an entry of an earlier record. */
void made_note_again(const char *dir, const struct made_entry *e);
/* Records a file that the caller or its child is about to create. Does nothing if the file exists. */
void made_expect(const char *dir, const char *path);
/* Gives the origins of an earlier record to a new one. */
void made_note_origins(const char *dir, const struct made_record *earlier);
/* Rewrites an outdated record. The caller must hold the lock of the supervisor. planned: the n members that are about
 * to start. */
void made_renew(const char *dir, const struct member *planned, size_t n);

/* Returns the entries whose file or folder still exists. A data folder that may contain the user's data has the kind
 * MADE_FOLDER. Call made_free() afterwards. */
struct made_record made_read(const char *dir);
void made_free(struct made_record *r);
/* Returns the entry of a path, or NULL. */
struct made_entry *made_find(const struct made_record *r, const char *dir, const char *path);
/* Returns true if the record has this kind for the path. */
bool made_is(const struct made_record *r, const char *dir, enum made_kind kind, const char *path);
/* Returns true if the data folder has files of Apache ZooKeeper on which this cluster has never run that engine. id:
 * the server that uses the folder. */
bool made_has_foreign_files(const struct made_record *r, const char *dir, const char *folder, int id);
bool made_is_folder(const struct made_entry *e);
/* Returns true if the record was copied or moved from the cluster in this folder. */
bool made_comes_from(const struct made_record *r, const char *folder);

/* Returns true if commands may delete or move the data in this folder: it is inside `dir`, or the launcher has created
 * it. Returns false if version-2 is a link to another place outside. */
bool made_manages(const char *dir, const char *path);
/* Returns true if that applies to both folders of the member, because a log is useless without its snapshots. */
bool member_has_managed_data(const struct member *m);

/* These create a folder with its parents, or replace a file atomically, and record what is new. The current directory
 * must be the cluster's folder. They return false with *why on failure. */
bool folder_make(const char *path, char **why);
bool file_write(const char *path, const struct bytes *text, char **why);
/* The umask applies to the mode. */
bool file_write_with_mode(const char *path, const struct bytes *text, mode_t mode, char **why);

#endif
