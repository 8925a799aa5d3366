/* Compares the two formats in a server's folders with the record of their import. */
#include "store/apache/since_import.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/apache/apache_dir.h"
#include "store/reader.h"
#include "store/sqlite/db.h"

#ifdef __APPLE__
#define MODIFIED_NS(st) ((st).st_mtimespec.tv_nsec)
#else
#define MODIFIED_NS(st) ((st).st_mtim.tv_nsec)
#endif

/* The line of the record. The number is its format, which includes the computation of the checksum. */
#define RECORD_START "import 1"

struct import_record {
    uint64_t zxid, sum, stamp;
};

/* The znodes in one of the formats. */
struct znodes_summary {
    uint64_t sum;
    int64_t newest_change; /* the highest zxid in a znode */
    int64_t last;          /* the last transaction, which can concern a session */
};

struct summing {
    struct bytes fields;
    struct znodes_summary summary;
};

struct own_loading {
    struct tree *tree;
    bool has_failed;
};

/* --- the znodes --- */

/* A server writes these znodes without a transaction, or when a session ends. */
static bool is_servers_znode(const char *path)
{
    if (strcmp(path, "/zookeeper") == 0 || strcmp(path, "/zookeeper/config") == 0) return true;
    bool is_quota = strncmp(path, "/zookeeper/quota/", strlen("/zookeeper/quota/")) == 0;
    return is_quota && strcmp(strrchr(path, '/'), "/zookeeper_stats") == 0;
}

static void add_znode(void *arg, const struct znode *n)
{
    struct summing *s = arg;
    bytes_clear(&s->fields);
    znode_path(n, &s->fields);
    if (znode_is_ephemeral(n) || is_servers_znode(bytes_text(&s->fields))) return;

    /* The end of a session changes the pzxid of a parent, but not its number of created children. */
    const int64_t numbers[] = {n->czxid, n->mzxid, n->version, znode_aversion(n), znode_cversion(n)};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) bytes_i64(&s->fields, numbers[i]);
    const struct slice data = znode_data(n);
    const uint64_t sum = db_sum(DB_SUM_START, s->fields.data, s->fields.len);
    s->summary.sum += data.len > 0 ? db_sum(sum, data.p, (size_t)data.len) : sum;

    if (n->mzxid > s->summary.newest_change) s->summary.newest_change = n->mzxid;
    if (znode_pzxid(n) > s->summary.newest_change) s->summary.newest_change = znode_pzxid(n);
}

static struct znodes_summary summarize(const struct tree *tree, int64_t last)
{
    struct summing s = {.summary.last = last};
    tree_each(tree, add_znode, &s);
    bytes_free(&s.fields);
    return s.summary;
}

static bool read_apache(struct znodes_summary *summary, const char *data_dir, const char *log_dir)
{
    struct apache_state state;
    const struct apache_reading how = {.data_dir = data_dir, .log_dir = log_dir, .at = APACHE_NEWEST};
    if (apache_dir_read(&state, &how, NULL) != 0) return false;

    *summary = summarize(state.tree, state.last);
    apache_state_free(&state);
    return true;
}

static void load_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    struct own_loading *l = arg;
    if (!l->has_failed) l->has_failed = tree_load(l->tree, elements, zxid) < 0;
}

static void load_record(void *arg, int64_t, int64_t, struct slice record)
{
    struct own_loading *l = arg;
    if (!l->has_failed) l->has_failed = !tree_apply(l->tree, record, NULL, NULL, NULL);
}

static bool read_own(struct znodes_summary *summary, const char *data_dir, const char *log_dir)
{
    struct store_reader *reader = reader_open(data_dir, log_dir, NULL);
    if (!reader) return false;

    struct own_loading l = {.tree = tree_new((uint64_t)getpid())};
    tree_digest_off(l.tree);
    const struct store_sink sink = {.arg = &l, .snapshot = load_snapshot, .record = load_record};
    const int64_t last = reader_extent(reader)->last;
    bool is_read = !reader_end_damage(reader) && reader_load(reader, last, &sink, NULL) == 0 && !l.has_failed;
    if (is_read) *summary = summarize(l.tree, last);

    tree_free(l.tree);
    reader_close(reader);
    return is_read;
}

/* --- the record --- */

static uint64_t stamp_file(uint64_t stamp, const struct apache_file *file)
{
    struct stat st;
    if (stat(file->path, &st) != 0) return stamp;

    /* A log is preallocated, so only its time shows a further transaction. */
    const int64_t traits[] = {file->zxid, st.st_size, st.st_mtime, MODIFIED_NS(st)};
    return db_sum(stamp, (const uint8_t *)traits, sizeof traits);
}

uint64_t import_stamp(const char *data_dir, const char *log_dir)
{
    struct apache_files snapshots, logs;
    apache_files_list(&snapshots, &logs, data_dir, log_dir, NULL);

    /* apache_disable_purge() renames older snapshots. */
    uint64_t stamp = DB_SUM_START;
    if (snapshots.n > 0) stamp = stamp_file(stamp, &snapshots.list[snapshots.n - 1]);
    for (size_t i = 0; i < logs.n; i++) stamp = stamp_file(stamp, &logs.list[i]);

    apache_files_free(&snapshots);
    apache_files_free(&logs);
    return stamp;
}

void import_record_write(const char *data_dir, uint64_t stamp, int64_t zxid, const struct tree *tree)
{
    char *line = xasprintf(RECORD_START " zxid=%" PRIx64 " znodes=%" PRIx64 " files=%" PRIx64 "\n", (uint64_t)zxid,
                           summarize(tree, zxid).sum, stamp);
    apache_guard_replace(data_dir, line);
    free(line);
}

/* Reads the number after a label, and moves *at behind it. */
static bool take_number(const char **at, const char *label, uint64_t *number)
{
    if (strncmp(*at, label, strlen(label)) != 0) return false;

    const char *digits = *at + strlen(label);
    char *end;
    errno = 0;
    *number = strtoull(digits, &end, 16);
    *at = end;
    return errno == 0 && end != digits;
}

static bool read_record(struct import_record *r, const char *data_dir)
{
    char *text = apache_guard_read(data_dir);
    const char *at = text;
    bool is_read = at && take_number(&at, RECORD_START " zxid=", &r->zxid) && take_number(&at, " znodes=", &r->sum) &&
                   take_number(&at, " files=", &r->stamp) && *at == '\n';
    free(text);
    return is_read;
}

/* --- the comparisons --- */

/* Returns whether Apache's files contain a zxid above the last one of zkserver. Loads no tree. */
static bool is_apache_ahead(const char *data_dir, const char *log_dir)
{
    struct store_reader *reader = reader_open(data_dir, log_dir, NULL);
    if (!reader) return false;
    const int64_t last = reader_extent(reader)->last;
    reader_close(reader);

    struct apache_files snapshots, logs;
    apache_files_list(&snapshots, &logs, data_dir, log_dir, NULL);
    struct apache_records *records = apache_records_new(&logs);
    apache_records_seek(records, last);
    int64_t zxid;
    struct slice txn;
    bool is_ahead = snapshots.n > 0 && snapshots.list[snapshots.n - 1].zxid > last;
    if (!is_ahead) is_ahead = apache_records_next(records, &zxid, &txn, NULL) == 1;

    apache_records_free(records);
    apache_files_free(&snapshots);
    apache_files_free(&logs);
    return is_ahead;
}

enum import_change import_change_of_apache(const char *data_dir, const char *log_dir)
{
    struct import_record record;
    struct znodes_summary apache, own;
    if (read_record(&record, data_dir)) {
        if (import_stamp(data_dir, log_dir) == record.stamp) return IMPORT_UNCHANGED;
        if (!read_apache(&apache, data_dir, log_dir)) return IMPORT_UNKNOWN;
        if (apache.sum == record.sum) return IMPORT_UNCHANGED;

        /* The znodes also differ if a cleanup has deleted some of Apache's files. */
        return apache.last > (int64_t)record.zxid ? IMPORT_CHANGED : IMPORT_UNKNOWN;
    }

    /* Without a record, only a change after the last transaction of zkserver proves that Apache's files are newer. */
    if (!is_apache_ahead(data_dir, log_dir)) return IMPORT_UNKNOWN;
    if (!read_apache(&apache, data_dir, log_dir) || !read_own(&own, data_dir, log_dir)) return IMPORT_UNKNOWN;
    if (apache.sum == own.sum) return IMPORT_UNCHANGED;
    return apache.newest_change > own.last ? IMPORT_CHANGED : IMPORT_UNKNOWN;
}

enum import_change import_change_of_own(const char *data_dir, const char *log_dir)
{
    struct import_record record;
    struct znodes_summary apache, own;
    if (!read_own(&own, data_dir, log_dir)) return IMPORT_UNKNOWN;
    if (read_record(&record, data_dir)) return own.sum == record.sum ? IMPORT_UNCHANGED : IMPORT_CHANGED;

    /* Without a record, the format with the newer change is taken for the one that has continued. */
    if (!read_apache(&apache, data_dir, log_dir)) return IMPORT_UNKNOWN;
    return apache.sum == own.sum || apache.newest_change > own.newest_change ? IMPORT_UNCHANGED : IMPORT_CHANGED;
}
