/* The supervisor: one process per cluster that runs the servers, receives their events, and executes the requests of
 * commands.
 *
 * It has one event loop. Servers are child processes, each connected by a channel (a socket pair). Commands connect to
 * a unix socket; the command that started the supervisor has a socket pair. Events are sent to all commands that
 * listen. At the end of each loop iteration, ops_end_iteration() ends the operations whose conditions hold. */
#ifndef LAUNCHER_SUPERVISOR_H
#define LAUNCHER_SUPERVISOR_H

#include <event2/event.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/list.h"
#include "base/rnd.h"
#include "launcher/cluster/availability.h"
#include "launcher/cluster/cluster.h"
#include "launcher/cluster/faults/common/injected.h"
#include "launcher/cluster/network/relay.h"
#include "launcher/supervisor/core/lifecycle.h"
#include "launcher/supervisor/process/hooks.h"
#include "launcher/system/awake.h"

struct events;
struct kept_sessions;
struct lineage;
struct lineage_sides;
struct losses;
struct server;

/* The periodic probe of an attached ensemble: a session that is opened and closed. */
struct availability_check {
    struct zk_run *probe;
    struct event *due; /* start of the next probe, or deadline of this one */
    int64_t since_us;
};

/* The fork server while it exists, and the servers requested from it. */
struct forks {
    int fd; /* or -1 */
    size_t n;
    struct {
        struct server *server;
        int channel;
        const struct op *starter;
    } asked[MEMBERS_MOST];
};

/* The start of servers with equal data (first_leader.h). Zero-initialised: no server is held back. */
struct first_leader {
    int id;             /* of the intended leader */
    member_set awaited; /* the voters that begin at once, by index */
    member_set held;
};

/* The state of jobs.c. */
struct jobs {
    struct lifecycle_update update; /* the outputs that are being executed */
    bool is_executing;
    struct event *deadline;
};

/* The Kerberos KDC. Zero-initialised: the cluster has none. */
struct kdc {
    uint16_t port;    /* 0 if the cluster has none */
    pid_t pid;        /* 0 without a process */
    int64_t clock_ms; /* the offset of its clock */
};

struct supervisor {
    struct event_base *base;
    struct cluster *cluster;
    struct ports ports;
    struct kdc kdc;
    struct server *servers;
    size_t n;
    struct list clients;
    const struct supervisor_hooks *hooks;
    struct list ops;
    struct list former_ops; /* they have no caller, but the core still mentions them */
    struct list tasks;      /* of runner.c */
    struct list endings; /* faults that --for reverts */
    struct list services; /* of services.c, in the order of their spawn */
    int64_t service_id;   /* of the last one */
    struct kept_sessions *kept_sessions; /* NULL before the first service */
    struct rnd rnd;
    const char *zkserver;
    bool ephemeral;
    bool keep;    /* do not delete the folder of an ephemeral cluster */
    bool records; /* each server records the requests of its clients; see ops_requests.c */
    bool booting; /* the first operation has not ended yet */
    bool ending;  /* the servers are being stopped; the supervisor exits after them */
    int lock_fd, listen_fd;
    struct forks forks;
    struct first_leader first_leader;
    member_set first_started; /* by the last start that began while no server ran; one gets the default admin port */
    struct lifecycle lifecycle;
    struct jobs jobs;
    struct lineage_sides *sides; /* at the last reading of the disks for a start */
    struct quorum former_quorum; /* of the list of members before the last `add` or `remove` */
    struct lineage *lineage;     /* losses_open() allocates it, and `sides` */
    struct event *iteration_end, *listener, *sigchld, *sigterm, *sigint, *folder_due;
    /* Availability of writes: the state of servers, network and disks shows when they become unavailable
     * (availability.h), and an acknowledged write shows when they are available again. */
    bool measuring;                 /* waiting for a write to be acknowledged */
    int64_t outage_slept_us;        /* the time since outage_us that the clock of events has missed */
    int64_t outage_us;              /* while measuring: since when; the start of the outage if outage_cause is set */
    enum outage_cause outage_cause; /* why; all output shows this cause. OUTAGE_NONE while no reason is known */
    int64_t write_us;               /* when measuring last ended with an acknowledged write */
    int64_t unavailable_us;         /* total length of all outages that have ended */
    struct zk_run *probe;
    struct event *probe_again;
    int probe_failures;
    bool probe_is_closing;                        /* the last probe was acknowledged, and its session still exists */
    const struct server *probed;                  /* the server that `probe` is connected to */
    struct availability_check availability_check; /* of an attached ensemble */
    struct awake awake;                           /* detects that the machine has slept */
    int64_t status_id;                            /* id of the last status request */
    int64_t members_version; /* newest version reported by a server, if members change without restarts; else 0 */
    struct injected faults;
    struct links links; /* the network as these faults change it */
    struct relays relays;
    int64_t message_id;      /* id of the last control message */
    const struct op *acting; /* the operation that causes the present events, or NULL */
    int64_t op_serial;
    bool is_disturbed;     /* a command has caused an event since the boot, or since `heal --armed` */
    bool has_new_session;  /* a client has opened a session in the same time */
    int64_t judged_us;     /* the time of the last `heal --armed`, or 0 */
    int64_t test_began_us; /* the start of the current test on a shared ensemble, or 0 */
    json_t *deferred;      /* the periods whose scopes have not ended (struct fault_period), or NULL */
    struct events *events; /* the event log; NULL before and after the loop */
    struct losses *losses; /* the verdict on lost writes; NULL for an attached ensemble */
    const char *end_why;   /* the reason for the exit */
    char *hosts;           /* the content of HOSTNAMES_FILE, or NULL */
    char *boot_call;       /* command line prefix of the boot */

    struct bytes boot_warnings; /* of the servers of a temporary ensemble, one on each line */
};

static inline bool supervisor_deletes_folder(const struct supervisor *s)
{
    return s->ephemeral && !s->keep;
}

/* Makes the following events name this operation, or none. Returns the previous one, which the caller restores. */
const struct op *supervisor_act_for(struct supervisor *s, const struct op *o);

/* Stops all servers, then the event loop. why is logged. */
void supervisor_end(struct supervisor *s, const char *why);

/* Makes the functions named ..._end_iteration() run at the end of this loop iteration. */
void supervisor_end_iteration_soon(struct supervisor *s);

#endif
