/* Files with znodes, for `export` and `import`. `export` writes this format:
 *
 *   {"format": "pseudo-cluster znodes", "version": 1, "zxid": "0x100000004", "from": "zoo2", "time": 1795193257044,
 *    "znodes": [
 *   {"path": "/app", "data": "text", "acl": ["world:anyone:cdrwa"], "kind": "persistent", "stat": {...}},
 *   {"path": "/bin", "base64": "AAEC", "acl": ["digest:joe:hash=:r"], "kind": "ttl", "ttl": 5000}]}
 *
 * Only path is required. By default, data is null, acl is world:anyone:cdrwa and kind is persistent. `import` ignores
 * owner. It reads the counters in stat for --versions, and for the next sequence number (sequences.h). If the export
 * omits the root, the field "root_sequence" beside "znodes" contains its counter, unless the children imply it.
 *
 * `import` also reads what people write by hand: a list of such znodes, an object of paths and data, and a folder of
 * files. docs/reference/import.md describes these forms. Their missing parents are created. */
#ifndef LAUNCHER_ZNODE_FILE_H
#define LAUNCHER_ZNODE_FILE_H

#include "base/map.h"
#include "launcher/znodes/state.h"

#define ZNODES_FORMAT "pseudo-cluster znodes"
enum { ZNODES_VERSION = 1 };

struct masked_acls;

/* Exports a znode and its descendants. file may be "-" for standard output. *n is the number of exported znodes,
 * *left_out that of skipped ephemeral znodes. masked counts the exported ACLs that are masked, unless it is NULL.
 * Returns an exit code, with *why on failure. */
int znode_file_write(const char *file, const struct state *s, const char *from, const char *path, bool ephemerals,
                     size_t *n, size_t *left_out, struct masked_acls *masked, char **why);

/* An ACL. Znodes with the same ACL share it. */
struct file_acl {
    struct file_acl *next; /* next ACL with the same hash */
    struct bytes raw;      /* the ACL as a vector<ACL> */
    size_t place;          /* index of the first znode that has it */
};

enum counter { COUNTER_VERSION, COUNTER_CVERSION, COUNTER_AVERSION, COUNTER_CHILDREN, COUNTER_SEQUENCE, COUNTERS };

/* The counters in the field stat. */
struct file_counters {
    int32_t values[COUNTERS];
    bool is_given[COUNTERS];
};

struct file_znode {
    char *path;
    /* It is created only if it does not exist: a parent that the file does not contain, or a folder */
    bool implied;
    /* The file states these fields. An existing znode keeps a field that the file does not state. */
    bool has_data, has_acl;
    bool is_from_backup; /* another program has written it, so its name may be the only sign of a sequence number */
    struct slice data; /* owned */
    const struct file_acl *acl;
    int32_t mode; /* enum create_mode */
    int64_t ttl;
    struct file_counters counters;
    size_t place; /* index in the file, from 0 */
};

enum znode_form { ZNODES_EXPORTED, ZNODES_LIST, ZNODES_BY_PATH, ZNODES_FOLDER };

struct znode_file {
    enum znode_form form;
    char *folder;            /* only for ZNODES_FOLDER */
    struct file_znode *list; /* parents before children */
    size_t n;
    struct map acls;  /* by hash */
    char *wrong_stat; /* the first error in a field stat, with its znode; or NULL */
    /* The counter of the root, for a file that does not contain the root; 0 if it is unknown */
    int32_t root_sequence;
};

/* Reads a file ("-": standard input) in UTF-8 or UTF-16, or a folder, and checks every znode. Returns -1 on failure;
 * *why contains the znode and the reason. */
int znode_file_read(struct znode_file *f, const char *file, char **why);
/* Does the same for a text in UTF-8, which is freed. file: the name for messages. */
int znode_file_parse(struct znode_file *f, const char *file, struct bytes *text, char **why);
void znode_file_free(struct znode_file *f);
/* Returns the name of a znode in messages, with its place in the file: "znodes[3] /app". The caller frees it. */
char *znode_file_name(const struct znode_file *f, const struct file_znode *z);

#endif
