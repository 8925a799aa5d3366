/* The routine of a service: what the ensemble sees of it while nothing happens, over all its instances. Pure.
 *
 * A sample lists what was seen at one moment. A routine is the summary of the samples of some seconds. After a fault,
 * routine_compare() finds the steady parts of the earlier routine that are not back. */
#ifndef LAUNCHER_ROUTINE_H
#define LAUNCHER_ROUTINE_H

#include "base/bytes.h"
#include "base/map.h"

enum { INSTANCES_MOST = 32 };

/* The duration of the samples of a routine. Requests that are at most half as far apart are always regular. */
enum { ROUTINE_US = 4000 * 1000 };

/* Each row: identifier, name for --json. The first difference in this order names a failure. */
#define ROUTINE_RULES(R)                                                                                               \
    R(SILENT, "silent")         /* no session is connected without a ping or a request */                              \
    R(SESSIONS, "sessions")     /* the number of sessions */                                                           \
    R(TURNS, "turns")           /* at most one instance writes this very znode */                                      \
    R(EPHEMERALS, "ephemerals") /* the number of ephemeral znodes under a parent */                                    \
    R(EMPTY, "data")            /* no ephemeral znode with a pattern stays without data */                             \
    R(RESULTS, "results")       /* a kind of request that is still sent regularly succeeds */                          \
    R(WATCH, "watch")           /* a path is watched */                                                                \
    R(WATCHERS, "watchers")     /* each of several instances watches this very path */                                 \
    R(WRITERS, "writers")       /* at least this number of sessions write a path regularly */                          \
    R(SENDERS, "senders")       /* at least this number of sessions send requests regularly */                         \
    R(NAME, "ephemerals")       /* the ephemeral znodes with one pattern, if the number under their parent varies */   \
    /* The following rules only support the others, and are never a difference. */                                     \
    R(KIND, "kinds")      /* an operation with a pattern, over all instances */                                        \
    R(TRAFFIC, "traffic") /* all requests together, and those that succeed */                                          \
    R(JOBS, "jobs")       /* the pairs of a session and a path with regular requests */                                \
    R(EMPTY_PATH, "")     /* this very ephemeral znode has no data */                                                  \
    R(DATA_WATCHERS, "")  /* like WATCHERS, but without the watches on children */                                     \
    R(COVERED, "")        /* like WATCHERS, with an instance that need not watch the children */

#define RULE_ENUM(id, name) RULE_##id,
enum routine_rule { ROUTINE_RULES(RULE_ENUM) RULES };
const char *routine_rule_name(enum routine_rule rule);
/* Returns true if the rule counts the senders of requests. The other rules describe a state. */
bool routine_rule_is_about_requests(enum routine_rule rule);

/* --- samples --- */

struct sighting;

/* Zero-initialised is valid and empty. */
struct routine_sample {
    int64_t at_us;
    int instances;                    /* of the service */
    int sessions[INSTANCES_MOST + 1]; /* by instance */
    struct sighting *all;
    size_t n, cap;
    struct map index;
};

/* In these functions, an instance is a number from 1, or 0 if it is unknown. They copy the path. */
void sample_add_session(struct routine_sample *s, int instance);
void sample_add_silent_session(struct routine_sample *s);
void sample_add_ephemeral(struct routine_sample *s, struct slice path, int instance, bool is_empty);
/* Call it after all ephemeral znodes were added. The instance is 0 for a path that not each instance has to watch. */
void sample_add_watch(struct routine_sample *s, struct slice path, int instance, bool is_on_children);
/* Add requests that have arrived since the previous sample. creates: the write is a create. */
void sample_add_request(struct routine_sample *s, int64_t session, struct slice path);
void sample_add_write(struct routine_sample *s, int64_t session, int instance, struct slice path, bool creates);
/* Adds the requests of an operation of request_op(), and the answers. error: of one that was refused, or 0. */
void sample_add_results(struct routine_sample *s, int32_t op, struct slice path, int64_t sent, int64_t succeeded,
                        int32_t error);
void sample_free(struct routine_sample *s);

/* --- routines --- */

struct routine_item {
    enum routine_rule rule;
    uint64_t id; /* the hash of the rule and the key */

    /* The pattern of a path (path_words_put()), or "". RULE_EPHEMERALS has that of the parent, and RULE_TURNS and
     * RULE_EMPTY_PATH have the path. For RULE_KIND and RULE_RESULTS, the operation precedes the pattern, as in "set
     * /offsets". */
    char *key;
    char *example; /* one path that was seen, or "" */

    /* For a state: its range in the samples. For requests: the number of regular senders, and that of all senders. */
    int64_t least, most;
    int64_t latest; /* for a state: its value in the last sample */

    /* For RULE_KIND. */
    int32_t op, error; /* error: of a request that was refused, or 0 */
    int64_t sent, succeeded;
};

/* Zero-initialised is valid and empty. */
struct routine {
    struct routine_item *items; /* sorted by rule and key */
    size_t n;
    struct map index; /* id -> item */
    bool is_steady;   /* the sessions, ephemeral znodes and watches are the same in all samples */
    int leader;       /* the instance that appears to lead, or 0 */

    /* The range of the number of sessions in the samples, by instance. The index 0 has the unknown ones. */
    struct {
        int least, most;
    } sessions[INSTANCES_MOST + 1];
    int64_t spare_sessions;  /* set by the caller: a later routine may lack this number of sessions */
    bool needs_each_watcher; /* set by the caller: a later routine also needs the watch of an election's winner */
};

/* Summarises at least one sample. The oldest one comes first. The caller calls routine_free(). */
struct routine routine_of(const struct routine_sample *samples, size_t n);
void routine_free(struct routine *r);

/* Excuses a later routine from the watches with this pattern. */
void routine_forget_watch(struct routine *r, const char *pattern);

/* Returns true if the item is steady or regular, so that a later routine must have it. */
bool routine_item_is_expected(const struct routine_item *item);
/* Returns the number of expected items of a rule. */
size_t routine_count(const struct routine *r, enum routine_rule rule);
/* Returns true if each sample has a session. */
bool routine_has_lasting_session(const struct routine *r);
/* Returns true if the sessions together send requests regularly, even if each of them is short. */
bool routine_has_traffic(const struct routine *r);
/* Returns true if there is an ephemeral znode, a watch outside /zookeeper, or a regular request that succeeds. */
bool routine_has_work(const struct routine *r);
/* Returns the counterpart of an item in another routine. If there is none, the numbers of the result are 0. */
struct routine_item routine_counterpart(const struct routine *r, const struct routine_item *item);

/* Returns true if a sample has an ephemeral znode with the pattern of this path. */
bool routine_has_ephemeral(const struct routine *r, struct slice path);
/* Returns true if a sample has a request of this kind, such as "set /offsets". */
bool routine_has_kind(const struct routine *r, const char *kind);

/* --- requests that may belong to a recovery --- */

/* The highest number of regular senders for each item, in several routines. Zero-initialised is valid and empty. */
struct usual_requests {
    struct map senders;
};

void usual_requests_add(struct usual_requests *usual, const struct routine *r);
/* The caller calls usual_requests_free(). */
struct usual_requests usual_requests_copy(const struct usual_requests *usual);
void usual_requests_free(struct usual_requests *usual);

/* Removes the regular requests from a routine that are neither usual nor in the later routine, which may be NULL.
 * Returns true if unusual ones remain. */
bool routine_limit_requests(struct routine *r, const struct usual_requests *usual, const struct routine *later);

/* --- the comparison --- */

/* The pointers are borrowed from the two routines. */
struct routine_difference {
    const struct routine_item *item; /* of the earlier routine, or of the later one if only that has it */
    int64_t expected, found;
    int32_t error;   /* for RULE_RESULTS */
    bool is_certain; /* no sample has the expected value. Otherwise the samples do not yet show that it is back */
    bool is_present; /* the last sample shows the difference; always false for requests */
};

struct routine_differences {
    struct routine_difference *all; /* in the order of the rules; the caller frees it */
    size_t n;
};

/* is_lazy: the service connects only on demand, so it may have fewer sessions. */
struct routine_differences routine_compare(const struct routine *before, const struct routine *after, bool is_lazy);

#endif
