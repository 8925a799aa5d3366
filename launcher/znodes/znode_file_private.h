/* Reading of znodes from files. znode_file_read.c parses JSON, znode_by_hand.c what only hand-written files have,
 * znode_backup.c the backups of other programs, and znode_folder.c folders. */
#ifndef LAUNCHER_ZNODE_FILE_PRIVATE_H
#define LAUNCHER_ZNODE_FILE_PRIVATE_H

#include <jansson.h>

#include "launcher/znodes/znode_file.h"

struct znode_file_reader {
    struct znode_file *f;
    const char *file;
    struct bytes text;
    const char *begin, *at, *end;
    json_t *head; /* all fields except znodes */
    bool has_rows;
    size_t room;
    const struct file_acl *open_acl; /* ACL of rows without one; NULL until there is such a row */
    /* Error in the first invalid row; reported only if the format of the file is correct */
    char *wrong;
    char *why;
};

/* Skips white space. Returns the next character, or -1 at the end. */
int reading_next(struct znode_file_reader *r);
/* Parses a JSON value. Returns a new reference, or NULL with r->why. */
json_t *reading_value(struct znode_file_reader *r);
/* Sets r->why to the problem with its line and column. Returns false. */
bool reading_fail(struct znode_file_reader *r, const char *problem);

/* Adds a znode without content. The result is valid until the next call. */
struct file_znode *reading_add(struct znode_file_reader *r);
/* Gives a znode the ACL world:anyone:cdrwa. */
void reading_open_acl(struct znode_file_reader *r, struct file_znode *z);
/* Checks the path of a znode. Returns NULL, or an error message (a literal). */
const char *reading_path_problem(const char *path);
/* Returns true for /zookeeper and /zookeeper/config. */
bool znode_is_made_by_servers(const char *path);
/* Reads the data, the ACL and the kind of a row. Returns NULL, or an error message that the caller frees. */
char *reading_content(struct znode_file *f, struct file_znode *z, const json_t *row);
/* Reads the counters in the field stat, which may be NULL. Returns an error message, which the caller frees, if the
 * next sequence number cannot be read. Stores any other error in f->wrong_stat, and returns NULL (versions.c). */
char *reading_counters(struct znode_file *f, struct file_znode *z, json_t *stat);
/* Reads the field root_sequence, which may be NULL. Returns NULL, or an error message that the caller frees. */
char *reading_root_sequence(struct znode_file *f, const json_t *value);
/* Stores the first error in a row; steals the message. */
void reading_wrong(struct znode_file_reader *r, const struct file_znode *z, char *problem);

/* Returns the data for a JSON value: the text of a string, nothing for null, and otherwise the value as JSON without
 * white space. from and to: the text of the value. */
struct slice data_of_value(const json_t *value, const char *from, const char *to);
/* If the field "data" of a row is not a text, replaces it by the text that data_of_value() returns. from: the text of
 * the row, which is valid JSON. */
void row_take_value(json_t *row, const char *from);
/* Reads an object of paths and data, from its first path on. Returns false with r->why if it is not valid JSON. */
bool read_by_path(struct znode_file_reader *r);
/* Adds the parents that the file does not contain. The znodes are sorted by path before and after it. Returns NULL, or
 * an error message that the caller frees if their paths are too long in total. */
char *add_missing_parents(struct znode_file_reader *r);

enum backup_row {
    BACKUP_NONE,   /* the value is the data itself */
    BACKUP_TAKEN,  /* the znode has its content, or r->wrong is set */
    BACKUP_SKIPPED /* the servers create this znode */
};
/* Reads the value of a path if it is an object that describes the znode. */
enum backup_row backup_take(struct znode_file_reader *r, struct file_znode *z, const json_t *value);

/* Reads the files below r->file. Returns false with r->why on failure. */
bool read_folder(struct znode_file_reader *r);

#endif
