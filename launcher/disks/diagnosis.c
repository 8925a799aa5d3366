/* Checks the files of a stopped server. The store has the check for zkserver, and this file has that for Apache. */
#include "launcher/disks/diagnosis.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/disks/data_files.h"
#include "launcher/terminal/fields.h"
#include "os/files/file.h"
#include "store/apache/unpack.h"
#include "store/check/check.h"
#include "wire/apache_files.h"

enum { MAGIC_SIZE = 4, KNOWN_VERSION = 2, TXN_ZXID_AT = 12, UNPACKED_MOST = 1 << 30 };

/* --- Apache ZooKeeper --- */

static bool has_other_version(struct cursor c, const char *magic)
{
    const uint8_t *found = cursor_take(&c, MAGIC_SIZE);
    const int32_t version = cursor_i32(&c);
    return !c.bad && memcmp(found, magic, MAGIC_SIZE) == 0 && version != KNOWN_VERSION;
}

static enum store_health check_snapshot(const char *path)
{
    struct bytes file = {0};
    const char *problem = NULL;
    bool is_read = file_read(&file, path, FILE_ANY_SIZE) == 0;
    const enum unpacked unpacked = is_read ? unpack(&file, UNPACKED_MOST, &problem) : UNPACK_MISSING;

    enum store_health health = unpacked == UNPACK_DAMAGED ? STORE_DAMAGED : STORE_UNKNOWN;
    if (unpacked == UNPACK_DONE && !has_other_version(cursor_over(file.data, file.len), "ZKSN")) {
        const uint8_t *elements;
        size_t length;
        struct zxid_digest digest;
        health = apache_snapshot_get(file.data, file.len, &elements, &length, &digest) ? STORE_DAMAGED : STORE_WHOLE;
    }
    bytes_free(&file);
    return health;
}

/* Raises *intact to the last transaction before the damage. */
static enum store_health check_log(const char *path, int64_t *intact)
{
    struct file_map file;
    struct slice txn;
    if (!data_file_map(path, &file)) return STORE_UNKNOWN;

    struct apache_log log;
    apache_log_open(&log, file.p, file.len);
    while (apache_log_next(&log, &txn)) {
        struct cursor c = cursor_slice(txn);
        cursor_take(&c, TXN_ZXID_AT);
        const int64_t zxid = cursor_i64(&c);
        if (zxid > *intact) *intact = zxid;
    }

    enum store_health health = log.problem ? STORE_DAMAGED : STORE_WHOLE;
    if (has_other_version(cursor_over(file.p, file.len), "ZKLG")) health = STORE_UNKNOWN;
    data_file_unmap(file);
    return health;
}

/* Apache loads the newest valid snapshot, and then each log that can have a later transaction. It takes a cut for the
 * end of a log. Source: FileSnap.java, FileTxnLog.java, FileTxnSnapLog.java (3.8.0). */
static void check_apache_files(struct disk_place place, const struct apache_files *snapshots,
                               const struct apache_files *logs, struct store_verdict *v)
{
    size_t at = snapshots->n;
    v->health = STORE_DAMAGED;
    while (at > 0 && v->health == STORE_DAMAGED) v->health = check_snapshot(snapshots->list[--at].path);
    if (v->health != STORE_WHOLE) {
        v->part = STORE_PART_SNAPSHOT;
        v->file = snapshots->n ? xstrdup(snapshots->list[snapshots->n - 1].path) : apache_folder(place.data_dir);
        return;
    }

    const int64_t loaded = snapshots->list[at].zxid;
    v->part = STORE_PART_LOG;
    v->intact_zxid = loaded;
    for (size_t i = 0; i < logs->n && v->health == STORE_WHOLE; i++) {
        bool is_covered = i + 1 < logs->n && logs->list[i + 1].zxid <= loaded;
        if (!is_covered) v->health = check_log(logs->list[i].path, &v->intact_zxid);
        if (v->health != STORE_WHOLE) v->file = xstrdup(logs->list[i].path);
    }
}

static void check_apache(struct disk_place place, struct store_verdict *v)
{
    struct apache_files snapshots, logs;
    bool is_listed = data_files_of_apache(&snapshots, place.data_dir, "snapshot.");
    is_listed &= data_files_of_apache(&logs, place.log_dir, "log.");

    *v = (struct store_verdict){.health = is_listed ? STORE_WHOLE : STORE_UNKNOWN};
    if (is_listed && snapshots.n + logs.n > 0) check_apache_files(place, &snapshots, &logs, v);
    apache_files_free(&snapshots);
    apache_files_free(&logs);
}

/* --- public functions --- */

json_t *damage_diagnose(struct disk_place place)
{
    struct store_verdict v = {0};
    if (place.format == DISK_APACHE)
        check_apache(place, &v);
    else
        store_check(place.data_dir, place.log_dir, &v);

    json_t *fields = json_object();
    if (v.health == STORE_DAMAGED)
        FIELDS_SET(fields, TRACE_LOAD_FAILED, (part, v.part == STORE_PART_LOG ? "log" : "snapshot"), (file, v.file),
                   (intact, v.intact_zxid > 0 ? v.intact_zxid : 0), (can_salvage, v.can_salvage));
    store_verdict_clear(&v);
    return fields;
}

char *damage_text(const json_t *fields)
{
    const char *part = FIELD(fields, TRACE_LOAD_FAILED, part);
    if (!*part) return xstrdup("it cannot load its data");
    if (strcmp(part, "snapshot") == 0) return xstrdup("a snapshot that it needs is damaged or missing");
    if (!FIELD(fields, TRACE_LOAD_FAILED, intact)) return xstrdup("its log is damaged");
    return xasprintf("its log is damaged after zxid %s", FIELD_TEXT(fields, TRACE_LOAD_FAILED, intact));
}
