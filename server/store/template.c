/* The template of an empty log.db. Its bytes are built once, in memory, and written where a log.db is needed. A member
 * that is forked from a process with a ready template writes a few pages instead of running SQL. */
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "store/dir.h"
#include "store/faults.h"
#include "store/store_private.h"
#include "wire/proto.h"

/* The two bytes of the database header that select WAL mode,
 * https://www.sqlite.org/fileformat2.html#the_database_header. */
enum { WRITE_VERSION_AT = 18, READ_VERSION_AT = 19, VERSION_WAL = 2 };

static struct bytes blanks[2]; /* one for servers that sync, one for relaxed servers */

/* The mark tells a later server that syncs that it must first rebuild log.db. */
static const char mark_relaxed[] = "INSERT INTO meta VALUES('unforced', 1);";

bool template_keep(struct bytes *template, sqlite3 *db)
{
    sqlite3_int64 len = 0;
    unsigned char *all = sqlite3_serialize(db, "main", &len, 0);
    bool ok = all && len > READ_VERSION_AT;
    if (ok) {
        all[WRITE_VERSION_AT] = all[READ_VERSION_AT] = VERSION_WAL;
        bytes_put(template, all, (size_t)len);
    }
    sqlite3_free(all);
    return ok;
}

void store_warm_up(void)
{
    if (blanks[false].len > 0) return;

    /* These shorten the start: a connection allocates no pages in advance, and SQLite does not count its memory. */
    sqlite3_config(SQLITE_CONFIG_PAGECACHE, NULL, 0, 0);
    sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);

    sqlite3 *db = db_open(":memory:", SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, NULL);
    bool is_made = db && template_make(db, false, NULL) == 0 && template_keep(&blanks[false], db);
    if (is_made && db_exec(db, mark_relaxed, "make it", NULL) == 0) template_keep(&blanks[true], db);
    sqlite3_close(db);
}

static int make(const char *path, bool relaxed, char **why)
{
    sqlite3 *db = db_open(path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, why);
    int rc = db ? template_make(db, relaxed, why) : -1;
    if (rc == 0) rc = relaxed ? db_disable_sync(db, why) : db_sync(db, why);
    sqlite3_close(db);
    return rc;
}

static int copy(const char *path, bool relaxed, char **why)
{
    const struct bytes *template = &blanks[relaxed];
    sqlite3_file *file = db_file_open(path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_SUBJOURNAL, why);
    if (!file) return -1;
    int rc = file->pMethods->xWrite(file, template->data, (int)template->len, 0);
    if (rc == SQLITE_OK) rc = relaxed ? disk_forgo_sync(file) : file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
    if (rc != SQLITE_OK) db_error(NULL, rc, path, "make it", why);
    db_file_close(file);
    return rc == SQLITE_OK ? 0 : -1;
}

/* The file is written under a temporary name, synced and renamed, so that a log.db is always complete. log_open() syncs
 * the folder. */
int template_place(const char *path, bool relaxed, char **why)
{
    char *aside = xasprintf("%s.tmp", path);
    int rc = dir_remove(aside, why);
    if (rc == 0) rc = (blanks[relaxed].len > 0 ? copy : make)(aside, relaxed, why);
    if (rc == 0) rc = dir_move(aside, path, why);
    if (rc != 0) dir_unlink(aside);
    free(aside);
    return rc;
}

int template_make(sqlite3 *db, bool relaxed, char **why)
{
    enum { OPCODE_FROM = -20, OPCODE_TO = 200 };
    struct bytes sql = {0};
    bytes_printf(&sql,
                 "PRAGMA page_size=4096; PRAGMA synchronous=OFF; PRAGMA journal_mode=OFF; BEGIN;"
                 "CREATE TABLE log(zxid INTEGER PRIMARY KEY, session INTEGER, cxid INTEGER, time INTEGER, type INTEGER,"
                 " path TEXT, record BLOB NOT NULL, sum INTEGER);"
                 "CREATE TABLE meta(key TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;"
                 "INSERT INTO meta VALUES('format', %d), ('base', 0), ('committed', 0), ('accepted_epoch', -1),"
                 " ('current_epoch', -1);"
                 "CREATE VIEW history AS SELECT printf('0x%%llx', zxid) AS zxid, printf('0x%%llx', session) AS session,"
                 " cxid, strftime('%%Y-%%m-%%dT%%H:%%M:%%fZ', time / 1000.0, 'unixepoch') AS time, CASE type",
                 LOG_FORMAT);
    for (int32_t op = OPCODE_FROM; op < OPCODE_TO; op++) {
        const char *name = opcode_name(op);
        if (strcmp(name, "unknown") != 0) bytes_printf(&sql, " WHEN %d THEN '%s'", op, name);
    }
    bytes_printf(&sql, " ELSE type END AS type, path, length(record) AS size FROM log;");

    /* WAL mode comes last. A later write would reach the file only in the checkpoint of sqlite3_close(), which does not
     * report a failure. */
    bytes_printf(&sql, "%s COMMIT; PRAGMA journal_mode=WAL;", relaxed ? mark_relaxed : "");
    int rc = db_exec(db, bytes_text(&sql), "make it", why);
    bytes_free(&sql);
    return rc;
}
