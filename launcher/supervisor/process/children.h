/* The servers of a supervisor: their processes, their channels, and the writes that they leave unfinished. */
#ifndef LAUNCHER_CHILDREN_H
#define LAUNCHER_CHILDREN_H

#include <event2/bufferevent.h>

#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/members/kind.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/view.h"
#include "launcher/supervisor/process/supervisor.h"

/* The descriptor of the server's end of its channel, and the environment variable that contains it. */
#define CHANNEL_VARIABLE "PSEUDO_CLUSTER_FD"
/* The environment variable with the descriptor on which the fork server receives requests. */
#define FORKS_VARIABLE "PSEUDO_CLUSTER_FORKS"
enum { CHANNEL_FD = 3 };

struct server {
    struct supervisor *of;
    const struct member *member;
    enum server_state state; /* as of the last executed output of the core */
    struct view view;
    pid_t pid;                   /* 0 without a process */
    int64_t begun_us;            /* when the process was requested, or 0; its first events may come before its pid */
    struct {
        int64_t recovery_us, write_us, request_us;
    } armed; /* when it has last received a fault that waits for each of these */
    struct bufferevent *channel; /* NULL without a process */
    struct member_adapter *member_adapter; /* translates for a server without a channel; else NULL */
    bool ended;                            /* a process has exited; wait_status is from waitpid() */
    int wait_status;
    int64_t last_message;                 /* id of the last control message sent to it */
    struct link_state told[MEMBERS_MOST]; /* the network faults it was sent, by the index of the peer */
    enum certificate_fault told_certificate[CERTIFICATE_USES]; /* see ops_certificate.c */
    uint64_t disk_stamp;     /* data_files_stamp() when disk_zxid was read; 0 while it runs and is not paused */
    int64_t disk_zxid;       /* the last zxid in its files */
    int64_t unread_us;       /* when its process ended, until unfinished.c has read its log; 0 afterwards */
    json_t *writes;          /* the last writes in its log, as it has reported them; or NULL */
    char *last_words;        /* the last line of its log at exit, or why it is unreachable; or NULL */
    struct setting_map undo; /* reverts a `restart --set`, until the server serves with it */
    bool stale;              /* its process was started with a previous list of members */
    int64_t members_version; /* version of its list of members, as last reported; from its files until then */

    char *copy_error;       /* why the copy of its lost writes has failed, until that is reported */
    json_t *tried_settings; /* of its source at the last attempt to start it (setup/conf_text.h); NULL before */
    bool has_bad_source;    /* member_reload() has failed for tried_settings */

    /* The state of data_health.c. */
    struct {
        json_t *reason;    /* the fields of the event `load-failed`, or NULL */
        uint64_t stamp;    /* of the files for which the reason is valid */
        struct job *check; /* NULL unless a check of the files is pending */
    } data;
};

/* Returns the position of the server in supervisor.servers, and in each array "by index". */
static inline size_t server_index(const struct server *v)
{
    return (size_t)(v - v->of->servers);
}

static inline member_set server_bit(const struct server *v)
{
    return member_bit((int)server_index(v));
}

/* --- children.c --- */

/* Starts the process of a server, or the monitoring of an attached one. Only jobs.c calls this and the next function.
 */
void server_spawn(struct server *v);
/* Applies an action of supervise.h to the process, and records the event. */
void server_send_signal(struct server *v, enum supervise_action action, enum supervise_event e);
/* Reports that its process could not start. Takes ownership of why. */
void server_fail_spawn(struct server *v, char *why);

void server_request_status(struct server *v, int64_t id);
void children_reap(struct supervisor *s);

/* Whether its process exited because of a disk error. */
bool server_disk_failed(const struct server *v);

/* Whether its process exited because of its configuration, or a file that the configuration names. */
bool server_rejected_settings(const struct server *v);

/* Returns why a start of this server would fail, if it is not running and the cause is known. */
enum obstacle server_obstacle(const struct server *v);

/* Stores the pid of its new process and records the event. */
void server_started(struct server *v, pid_t pid);
/* Starts its process with this end of the channel. Returns NULL, or the error text, which the caller frees. */
char *server_execute(struct server *v, int channel);
/* Starts a process whose descriptor CHANNEL_FD is this end of a channel; -1: none. Returns the pid, or -1 with *why. */
pid_t child_start(char **command, const char *log, int channel, char **why);

/* --- forkserver.c: one zkserver process that forks all servers of a boot --- */

/* Starts a fork server if n servers are enough to save time by it. */
void forks_begin(struct supervisor *s, size_t n);
/* Requests a server process; its pid is known when forks_end() returns. False if there is no fork server. */
bool forkserver_request(struct server *v, int channel);
/* Ends the requests and waits for the pids. */
void forks_end(struct supervisor *s);

/* --- channel.c --- */

/* Takes ownership of the supervisor's end of the channel. */
void channel_open(struct server *v, int fd);
/* Reads what is left in the channel, then closes it. */
void channel_close(struct server *v);

/* --- unfinished.c --- */

/* The process of a server has ended. Adds `applied` to the event, the last transaction whose results the clients of the
 * server have received. */
void unfinished_exited(struct server *v, int64_t at_us, json_t *event);
/* Reads the log of a server that has ended, unless this was done, and reports its unfinished writes. */
void unfinished_read(struct server *v);
/* Does it for all servers, but not during an outage that will end soon. */
void unfinished_end_iteration(struct supervisor *s);
/* Stores the last writes in the log of a server, with its status; they remain when it ends. NULL: it reports none. */
void last_writes_take(struct server *v, json_t *writes);
/* Returns the last writes in its log, which are borrowed; NULL if they are unknown. */
json_t *last_writes(const struct server *v);

#endif
