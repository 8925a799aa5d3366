/* The clients of a running cluster, with their watches and ephemeral znodes. A zkserver of the cluster reports them
 * through its supervisor. Other servers are sent the four-letter words `cons`, `wchc` and `dump`. */
#ifndef LAUNCHER_SESSIONS_H
#define LAUNCHER_SESSIONS_H

#include <sys/types.h>

#include "launcher/cluster/cluster.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/members/usage.h"

/* In the results of the requests `usage` and `counts`, beside the field `reported`. */
struct relayed_result {
    json_t *relayed; /* the ids of the servers whose relays have answered */
};

/* What a server has reported. */
struct server_listing {
    const struct server_status *server;
    enum {
        LISTING_EMPTY,  /* it has no clients, because it is down or has no role */
        LISTING_PAUSED, /* it was not asked, but may have clients */
        LISTING_FAILED, /* it has not listed its connections */
        LISTING_WORDS,  /* it has answered `cons`, or its relay has listed the connections */
        LISTING_COMPLETE
    } state;
    bool has_data_watches; /* `wchc` lists them together with the persistent ones, and omits child watches */
    bool has_ephemerals;   /* then a leader has listed the live sessions */
    bool is_of_relay;
};

/* A connection that has a session. */
struct connection {
    int64_t session, timeout_ms;
    const struct server_listing *at;
    char *from;    /* HOST:PORT of the client */
    bool is_first; /* the session is known to have had no other connection */
    bool is_own;   /* it has opened a session of the launcher */
    bool is_restoring; /* it has just reconnected, so some of its watches may be missing */
    bool is_silent;    /* it is known to have carried no ping and no request */
    bool is_shortened; /* its client is known to have requested a longer timeout */
    pid_t pid;     /* 0: unknown */
    char process[32];
};

struct sessions {
    struct connection *connections; /* in the order of the servers */
    size_t n;
    /* Both lists are merged. Each server lists the ephemeral znodes of all sessions, as far as it has applied them. */
    struct usage_list watches, ephemerals;
    struct usage_list live; /* merged; the sessions that have not ended, as far as each server has applied this */
    struct usage_list disconnected; /* merged; the live sessions for which no server has listed a connection */
    struct server_listing listings[MEMBERS_MOST];
    size_t n_listings;
    const json_t *services; /* of the status */
    int64_t leader;        /* its id, or NO_SERVER */
    int64_t test_began_us; /* the start of the current test on a shared ensemble, by the clock of events; or 0 */
    int64_t origin_us;     /* the time of the last `up` or `reset`, by the same clock; 0 if it is unknown */
};

#define connections_each(c, s)                                                                                         \
    for (const struct connection *c = (s)->connections; c && c < (s)->connections + (s)->n; c++)

/* Asks all running servers, with a timeout of a few seconds. *s borrows the status and must not be moved. The caller
 * calls sessions_free(). */
void sessions_read(struct sessions *s, const struct cluster *cluster, const struct cluster_status *status);
/* Does the same, but takes the connections of Apache ZooKeeper from its relay if possible, and sends `dump` to the port
 * behind the relay. So no fault for clients delays it, and it needs no whitelist. It lists no watches of that server.
 */
void sessions_read_with_relays(struct sessions *s, const struct cluster *cluster, const struct cluster_status *status);
void sessions_free(struct sessions *s);

/* Asks the servers whether the files contain all their requests. Returns one that may have clients and has not
 * confirmed it, or NULL. */
const struct server_status *sessions_find_unconfirmed(const struct cluster *cluster,
                                                      const struct cluster_status *status);

/* Returns the error message for the servers with LISTING_FAILED, which the caller frees; NULL if there are none. */
char *sessions_problem(const struct sessions *s);
/* Returns the listing of the leader if it contains the ephemeral znodes; otherwise NULL. */
const struct server_listing *sessions_of_leader(const struct sessions *s);
/* Returns true if the leader lists the session, or a server lists it as a local one. */
bool sessions_have_live(const struct sessions *s, int64_t session);
/* Returns true if the counts contain all requests of the session of this connection. */
bool connection_is_counted(const struct connection *c, const struct request_counts *counts);

/* --- words that select clients: session:ID, owner:PATH, client:PID, client:NAME, service:NAME --- */

struct client_word {
    enum { CLIENT_NONE, CLIENT_BY_SESSION, CLIENT_BY_OWNER, CLIENT_BY_PROCESS, CLIENT_BY_SERVICE } by;
    const char *value; /* borrowed */
};

/* Returns CLIENT_NONE in `by` for any other word. */
struct client_word client_word_of(const char *word);
/* Returns true if the word selects sessions by their processes. */
bool client_word_is_of_process(struct client_word w);
/* Returns the session that session:ID or owner:PATH (control/znode_owner.h) selects; 0 if there is none. */
int64_t client_word_session(struct client_word w, const struct sessions *s);
/* Returns an error message if this system cannot evaluate the word, which the caller frees; otherwise NULL. */
char *client_word_problem(struct client_word w, const char *call);
/* Returns true if the word is client:PID or client:NAME for this process. */
bool client_word_names(struct client_word w, int64_t pid, const char *process);

#endif
