/* Describes each condition and each filter once, with its types. The parser, the help of `assert` and the generated
 * methods of the fixtures come from these rows. condition_list.h lists the conditions. Pure. */
#ifndef LAUNCHER_CONDITION_ROWS_H
#define LAUNCHER_CONDITION_ROWS_H

#include <jansson.h>

#include "control/usage_record.h"
#include "launcher/testing/scenario/assertion_value.h"

/* The relation between the actual and the expected value. */
enum relation { RELATION_EQUAL, RELATION_OTHER, RELATION_LESS, RELATION_MOST, RELATION_MORE, RELATION_LEAST };

/* Parses "=", "==", "!=", "<", "<=", ">" or ">=". Returns false for other text. */
bool relation_parse(const char *text, enum relation *r);
const char *relation_text(enum relation r);
bool relation_holds(enum relation r, int64_t is, int64_t wanted);
/* Returns true if values of this type can be compared with this relation. */
bool relation_applies(enum relation r, enum value_type type);

/* --- filters --- */

enum filter_id {
    FILTER_PATH,
    FILTER_SESSION,
    FILTER_OWNER,
    FILTER_CLIENT,
    FILTER_SERVICE,
    FILTER_TYPE,
    FILTER_LOCK,
    FILTER_SINCE,
    FILTERS
};
#define FILTER_BIT(id) (1u << (id))
enum {
    ALL_FILTERS = FILTER_BIT(FILTERS) - 1,
    CLIENT_FILTERS = FILTER_BIT(FILTER_SESSION) | FILTER_BIT(FILTER_CLIENT) | FILTER_BIT(FILTER_SERVICE),
    USAGE_FILTERS = CLIENT_FILTERS | FILTER_BIT(FILTER_PATH) | FILTER_BIT(FILTER_OWNER)
};

/* Returns the filter that a word such as "type:get" or "/a" begins with, and its value in *value, which points into the
 * word. Returns FILTERS if that filter is not among `accepted`, a set of FILTER_BIT(). */
enum filter_id filter_of_word(unsigned accepted, const char *word, const char **value);
/* Returns the error message for a word that the condition `what` does not accept as a filter. The caller frees it. */
char *filter_rejection(const char *what, unsigned accepted, const char *word);
/* Checks a path in a condition. has_descendants: the condition includes the znodes below it. Returns NULL, or an error
 * message that the caller frees. */
char *condition_check_path(const char *path, bool has_descendants);
/* Returns true if the last name of a valid path is "*". */
bool path_ends_with_star(const char *path);
/* Returns a new array that describes the accepted filters for `help --json`. counts: as in struct condition_row. */
json_t *filters_json(unsigned accepted, enum usage_kind counts);

/* A value of the filter `type`. */
struct filter_type {
    const char *name; /* NULL after the last one */
    enum { SELECTS_ONE_TYPE, SELECTS_READS, SELECTS_WRITES } selects;
    int type; /* SELECTS_ONE_TYPE: an enum watch_kind, or a result of request_op() */
};
/* Returns the value with this index, from 0. There are fewer than 32. counts: USAGE_WATCH or USAGE_REQUESTS. */
struct filter_type filter_type_at(enum usage_kind counts, size_t index);

/* --- conditions --- */

enum condition_id {
#define CONDITION(ID, ...)         CONDITION_##ID,
#define LASTING_CONDITION(ID, ...) CONDITION_##ID,
#include "launcher/testing/scenario/condition_list.h"
    CONDITIONS
};

#define ALWAYS "always"

/* The word that follows the name of a condition. */
enum condition_subject { SUBJECT_NONE, SUBJECT_SERVER, SUBJECT_ZNODE };

struct condition_row {
    const char *name;
    const char *example; /* the words after the name */
    enum value_type type;
    enum condition_subject subject;
    enum usage_kind counts; /* the items that usage_count() counts for it, or USAGE_END */
    unsigned filters;       /* a set of FILTER_BIT() */
    bool has_descendants;   /* SUBJECT_ZNODE includes the znodes below it */
    bool can_be_always;     /* the word ALWAYS can precede it, which adds FILTER_SINCE */
    bool is_always_known;   /* the supervisor has the value without the help of a server or a file */
    bool is_about_past;     /* it counts what has happened since a mark */
    bool needs_only_events; /* it needs no status, so it can be checked after the cluster has stopped */
    bool is_about_servers;  /* it describes the servers alone, and no client, session or znode */
    const char *help;
};

extern const struct condition_row condition_rows[CONDITIONS];

/* Returns `is_about_servers` of the row with this name, and false if there is no such row. */
bool condition_is_about_servers(const char *name);

/* Appends the lists of the conditions, relations and filters for the help. */
void conditions_put_help(struct bytes *b);
/* Adds the field `conditions` to a command's object of `help --json`. */
void conditions_describe(json_t *command);

#endif
