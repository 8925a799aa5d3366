/* Takes the samples of a routine from the servers of a testbed, and follows the sessions and processes of the service.
 *
 * The ensemble is private, so each session belongs to the service unless it is one of the launcher or of --load. A
 * check runs only between two looks, and its processes are gone afterwards, so its sessions are in no sample. */
#ifndef LAUNCHER_SAMPLER_H
#define LAUNCHER_SAMPLER_H

#include "launcher/tools/drill/handovers.h"
#include "launcher/tools/drill/testbed.h"

struct sampled_session {
    int64_t id;
    int instance; /* 0: unknown */
    pid_t pid;    /* 0: unknown */

    int64_t since_us;  /* the first look since which it has been connected */
    int64_t silent_us; /* the first look since which it has sent nothing on its connection; 0 if it has */
};

/* The caller sets `testbed`, and the rest is zero. It belongs to one ensemble. */
struct sampler {
    struct testbed *testbed;
    struct routine_sample *samples; /* the oldest first; they cover ROUTINE_US as soon as the series is that long */
    size_t n_samples;
    bool has_baseline;          /* the series has had its first look, which gives no sample */
    bool is_hurried;            /* set by the caller: the looks follow each other closely */
    struct handovers handovers; /* during the series */
    bool follows_reads;         /* set by the caller, and reset with the series */
    struct map reads;           /* the keys are the sampler_key_of_read() of each read since then */

    /* The last look. */
    int64_t at_us, took_us;
    int ended; /* an instance that has exited and is not started again, or 0 */
    struct sampled_session *connected;
    size_t n_connected;
    struct usage_list watches, ephemerals; /* those that count in a sample; the lists are not merged */
    struct map live;                       /* the keys are the sessions that have not ended */
    bool is_unsettled; /* an instance is restarting, or a session may still expire, reconnect, or send its first ping */

    /* All looks. */
    int64_t timeout_us;             /* the longest timeout of a session, or 0 */
    int64_t hung_us;                /* the last look at a session that was silent for most of its timeout, or 0 */
    int64_t restarted_us;           /* the last look that found a new process of an instance, or 0 */
    pid_t pids[INSTANCES_MOST + 1]; /* the last process of each instance */
    struct map load;                /* the keys are the known sessions of --load */
    bool is_shortened;              /* a session has requested a longer timeout than it has got */
    bool lacks_requests;            /* a server does not count requests, or no longer records their exact paths */
    bool has_other_servers;         /* they run Apache ZooKeeper */
    struct map lasting;             /* the keys are the sessions that were connected in two successive looks */
    struct map instances;           /* session -> its struct instance in the testbed */
    struct map counts; /* the hash of a counter of requests -> its last value; the next key has its successes */
    int64_t valid_us;  /* the last look at which all servers answered */
};

/* Waits for a moment, and looks at the servers. Returns false after testbed_fail(). */
bool sampler_look(struct sampler *s);
/* Adds the sample of the last look to the series, and takes ownership of it. sampler_look() calls it. */
void sampler_take(struct sampler *s, struct routine_sample sample);
/* Returns the key of a request that shows what a watch reports, or 0 for another operation. `get` and `exists` have the
 * same key. */
uint64_t sampler_key_of_read(int64_t session, int32_t op, struct slice path);
/* Returns the key of the reads that show what this watch reports. */
uint64_t sampler_key_of_watch(const struct usage_item *watch);
/* Returns the instance of a session, or 0 if it is unknown. */
int sampler_instance_of(const struct sampler *s, int64_t session);
/* Returns true if a look has found that the session belongs to --load. */
bool sampler_is_of_load(const struct sampler *s, int64_t session);
/* Returns the patterns of all paths for which the service has sent a `set` on this ensemble, as the keys of a new
 * object. The samples do not suffice, because they omit the start and the faults. */
json_t *sampler_find_set_patterns(const struct sampler *s);
/* Keeps the samples, but omits the time and the requests since the last look, for example those of a check. */
void sampler_skip_gap(struct sampler *s);
/* Drops the samples, because something has disturbed the service. */
void sampler_restart(struct sampler *s);
/* Returns true if the samples are enough for a routine. */
bool sampler_is_complete(const struct sampler *s);
/* Returns the routine of the samples, which is empty if there are none. The caller calls routine_free(). */
struct routine sampler_routine(const struct sampler *s);
/* Frees the content, so that the sampler can serve for another ensemble. */
void sampler_clear(struct sampler *s);

#endif
