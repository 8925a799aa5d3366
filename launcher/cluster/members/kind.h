/* Kinds of servers: zkserver, Apache ZooKeeper, and servers that another program started. A table for each kind defines
 * how to start it, which adapter it needs, and which faults it does not support. No other code of the supervisor
 * depends on the kind.
 *
 * For Apache ZooKeeper and for servers of other people, an adapter in the supervisor implements the server's end of the
 * control channel (adapter.h). */
#ifndef LAUNCHER_KIND_H
#define LAUNCHER_KIND_H

#include <event2/event.h>

#include "launcher/cluster/cluster.h"
#include "launcher/cluster/faults/fault.h"

/* An adapter for a server that has no channel to the supervisor. It owns the server's end of a channel. It polls the
 * server with four-letter words, reports changes as the events that zkserver would send (control/trace_event.h), and
 * answers control messages. */
struct member_adapter {
    void (*end)(struct member_adapter *a); /* frees the adapter */
};

struct relayed_sessions;

/* Functions of the supervisor that an adapter calls. */
struct adapter_host {
    bool (*hurried)(void *arg); /* returns true if a change is expected soon; the adapter then polls more often */
    /* Applies the current faults to the server's client relay. Returns the number of connections in the share, in
     * percent, and resets them if drop */
    size_t (*clients)(void *arg, int64_t share, bool drop);
    /* Cuts the leader off from its followers until there is another leader or it starts an election itself */
    void (*depose)(void *arg);
    /* Resets the server's connections to the others. Returns the number of those that the supervisor forwards */
    size_t (*links)(void *arg);
    /* Lets the client relay pass its new connections to this object, which is borrowed; NULL ends that */
    void (*tap)(void *arg, struct relayed_sessions *sessions);
    bool (*is_paused)(void *arg);
    void *arg;
};

struct member_kind {
    const char *title; /* "Apache ZooKeeper" */
    bool is_jvm;       /* faults inside the process are impossible */
    /* Returns the reason why the program is not available on this machine, which the caller frees; NULL if it is
     * available. The function is NULL if the program is always available. */
    char *(*missing)(const char *home);
    /* Returns the command line of the server, which the caller frees with command_free(); NULL with *why on failure.
     * The function is NULL if another program starts the server. */
    char **(*command)(const struct member *m, const char *zkserver, char **why);
    /* Starts the adapter, which takes ownership of fd, the server's end of the channel. The function is NULL if the
     * server process itself uses the channel. */
    struct member_adapter *(*speak)(struct event_base *base, int fd, const struct member *m,
                                    const struct adapter_host *host);
    /* Returns the reason why the server does not support this, and an alternative; NULL if it is supported. The
     * function is NULL if everything is supported. */
    const char *(*cannot)(const struct member *m, enum ability what);
    /* Returns true if the adapter of its next process reports all sessions. The function is NULL if it never does. */
    bool (*relays_sessions)(const struct member *m);
    /* Returns the line of its log that gives the reason of a crash, which the caller frees; NULL if there is none. The
     * function is NULL if another program starts the server. */
    char *(*last_words)(const char *log);
    /* Returns true if its log shows that it has crashed while it loaded its data. The function is NULL if the server
     * reports that itself. */
    bool (*failed_to_load)(const char *log);
    /* Returns true if the content of its files was the cause. The function is NULL in the same case. */
    bool (*refused_files)(const char *log);
};

const struct member_kind *member_kind(enum engine e);
/* Returns the reason why a server with this engine cannot run on this machine, which the caller frees; NULL if it
 * can. home: as in struct member. */
char *member_kind_missing(enum engine e, const char *home);
/* Checks that the programs for all servers of the planned cluster are available, before any file is written. Returns
 * false with *why if one is missing. */
bool members_prepare(const struct cluster *c, char **why);

void command_free(char **command);

#endif
