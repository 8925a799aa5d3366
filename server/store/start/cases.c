/* The table of the states in which a start can find its folders. */
#include "store/start/cases.h"

#include "base/xalloc.h"
#include "store/start/advice.h"

/* The first row applies whose findings `with` are all present, and whose findings `without` are all absent. */
static const struct folder_case {
    unsigned with, without;
    enum folder_action action;
    void (*explain)(struct bytes *b, const struct folder_survey *s);
} cases[] = {
    /* The content of the folders does not fit the configuration. Apache ZooKeeper refuses these states. */
    {FOUND_LOG_IN_DATA_DIR | FOUND_ANY_LOG, 0, FOLDER_REFUSE, advise_on_log_in_both},
    {FOUND_LOG_IN_DATA_DIR, 0, FOLDER_REFUSE, advise_on_log_in_data_dir},
    {FOUND_SNAPSHOTS_IN_LOG_DIR | FOUND_INNER_DB, 0, FOLDER_REFUSE, advise_on_snapshots_in_log_dir},
    {FOUND_SNAPSHOTS_MISSING, 0, FOLDER_REFUSE, advise_on_missing_snapshots},

    /* A name is unusable or ambiguous. The remedies for different logs include their snapshots. */
    {FOUND_UNUSABLE, 0, FOLDER_REFUSE, advise_on_unusable_name},
    {FOUND_MOVING_DB | FOUND_INNER_DB, 0, FOLDER_REFUSE, advise_on_interrupted_move},
    {FOUND_RIVAL_SNAPSHOT, FOUND_DIFFERENT, FOLDER_REFUSE, advise_on_two_snapshots},

    /* The outer log adds no transaction. An older one may be a backup that the user has meant to restore. */
    {FOUND_SAME, 0, FOLDER_DROP_OUTER, NULL},
    {FOUND_OUTER_DAMAGED | FOUND_DETACHED_WAL, 0, FOLDER_DROP_OUTER, NULL},
    {FOUND_OUTER_DAMAGED, 0, FOLDER_KEEP_OUTER, NULL},
    {FOUND_OUTER_OLDER, 0, FOLDER_KEEP_OUTER, NULL},

    /* wal.link remains if the user replaces version-2/log.*, and must not undo that restore. */
    {FOUND_DETACHED_WAL, 0, FOLDER_KEEP_OUTER, NULL},

    /* log.db-wal remains without log.db if a start was interrupted while it deleted the outer log. */
    {FOUND_INNER_DB | FOUND_OUTER_WAL, FOUND_OUTER_DB | FOUND_OWN_LINK | FOUND_OUTER_NEWER, FOLDER_KEEP_OUTER, NULL},

    /* A backup of `log.db*` was copied back, and only the database went through a link. */
    {FOUND_OWN_LINK | FOUND_INNER_DB | FOUND_OUTER_WAL, FOUND_INNER_WAL, FOLDER_TAKE_WAL, NULL},

    /* The outer log has transactions that version-2 lacks. SQLite does not allow the rename of a file in use. */
    {FOUND_OPEN_DB, 0, FOLDER_REFUSE, advise_on_open_log},
    {FOUND_DIFFERENT, 0, FOLDER_REFUSE, advise_on_two_logs},
    {FOUND_INNER_DAMAGED, 0, FOLDER_REFUSE, advise_on_two_logs},
    {FOUND_OUTER_BASELESS, 0, FOLDER_REFUSE, advise_on_two_logs},
    {FOUND_OUTER_NEWER, 0, FOLDER_KEEP_INNER, NULL},
    {FOUND_OUTER_RESET, 0, FOLDER_KEEP_INNER, NULL},

    /* version-2 has no database. A write-ahead log damages any database other than its own. */
    {FOUND_OUTER_DB | FOUND_INNER_WAL, 0, FOLDER_REFUSE, advise_on_lone_inner_wal},
    {FOUND_NO_DATABASE, 0, FOLDER_REFUSE, advise_on_no_database},
    {FOUND_USERS_LINK, 0, FOLDER_REFUSE, advise_on_linked_log},
    {FOUND_OUTER_DB, 0, FOLDER_MOVE_OUTER, NULL},
    {FOUND_MOVING_DB, 0, FOLDER_FINISH_MOVE, NULL},
    {FOUND_OUTER_WAL, 0, FOLDER_REFUSE, advise_on_lone_wal},
    {FOUND_INNER_WAL, FOUND_INNER_DB, FOLDER_REFUSE, advise_on_lone_wal},

    {0, 0, FOLDER_USE_INNER, NULL},
};

enum folder_action folder_decide(const struct folder_survey *s, char **why)
{
    const struct folder_case *c = cases;
    while ((s->found & (c->with | c->without)) != c->with) c++;

    if (c->action == FOLDER_REFUSE && why) {
        struct bytes text = {0};
        c->explain(&text, s);
        fail_with(why, "%s", bytes_text(&text));
        bytes_free(&text);
    }
    return c->action;
}
