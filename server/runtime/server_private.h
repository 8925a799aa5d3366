/* The parts of one server. Only for the files that create it (assemble.c), load its data (load.c), run its loop
 * (iteration.c) and stop it (server.c), and for restore.c, members.c, certs.c and admin.c. */
#ifndef SERVER_PRIVATE_H
#define SERVER_PRIVATE_H

#include "admin/admin_state.h"
#include "admin/metrics.h"
#include "conf/conf.h"
#include "net/net.h"
#include "runtime/security.h"
#include "runtime/supervision.h"
#include "store/store.h"

struct actions;
struct admin;
struct certs;

struct zkserver {
    struct conf *conf;
    struct security security;
    struct certs *certs;
    struct loop *loop;
    struct core *core;
    struct store *store;
    struct net *net;
    struct supervision *supervision; /* NULL without a supervisor */
    struct admin_state admin_state;
    struct admin *admin;
    struct metrics_clock clock;
    struct load_progress {
        int64_t from_us, log_us, records;
        int64_t snapshot; /* its zxid, or -1 */
        int64_t zxid;     /* of the last record, or else of the snapshot */
    } load;
    uint64_t flushing; /* a ticket that is being written and its start time; 0 if there is none */
    int64_t flushing_us, snapping_us;
    struct waiter *woken, *terminated, *interrupted, *hung_up, *dumped, *purge;
    int wake_pipe[2];
    int ready_fd;
    char *pid_path;
    int pid_fd;
    /* The last ticket on disk, and the last one that the core has been informed of. */
    uint64_t persisted, told_persisted;
    bool members_unfiled; /* writing the list of members has failed */
    bool hosts_observers; /* a follower that serves observers */
    bool stopping;
    int exit_code;
    struct bytes text; /* reusable buffer for log lines */
    int64_t offended_us;
    int64_t offences; /* rejected peers since offended_us, including those that were not logged */
    struct refusal_count {
        int64_t since_us, n;
    } refusals[REASON_COUNT]; /* the refused clients of the present second */
    size_t n_start_warnings;
    bool mutes_warnings; /* start_warning_send() drops the present warnings */
    bool is_apache_imported; /* the files of Apache ZooKeeper in dataDir have no change that the import lacks */
};

/* Logs an event of the kind TRACE_CLIENT_REFUSED, and sends it to the supervisor (refusals.c). */
void refusal_report(struct zkserver *s, const struct trace_event *e);

/* Sends a warning to the process that has started the server (start_warnings.c). It fits log_copy_warnings(). */
void start_warning_send(void *server, const char *text);

/* Logs and reports why the server ends, and stops the loop. Always returns -1. */
int server_fail(struct zkserver *s, int exit_code, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* server_open() creates the core with the data from disk and opens the ports; server_start() starts to serve. Both
 * return 0, or -1 after server_fail(). */
int server_open(struct zkserver *s, uint64_t seed, struct store_epochs *epochs);
/* Calls store_open() with the settings of the server. */
struct store *server_open_store(const struct zkserver *s, char **why);
int server_start(struct zkserver *s, const struct store_epochs *epochs);
/* Reports the addresses of the server to its supervisor, if it has one. */
void server_report_ready(struct zkserver *s);
/* Closes the ports first, so that clients reconnect to other servers, then writes pending data to disk. The core is
 * kept. */
void server_close(struct zkserver *s);

/* Installs a snapshot that an operator wants to restore (actions.h). Call it at the end of a loop iteration if
 * admin_state.restore_waits is set. */
void restore_install(struct zkserver *s);

/* Create the core and the network from the configuration, without binding ports. */
void assemble_core(struct zkserver *s, uint64_t seed);
void assemble_net(struct zkserver *s, uint64_t seed);

/* Changes of the members (members.c). members_open() runs once at the start. members_carry_out() applies the changes in
 * an update: first to the files, then to connections and ports. */
void members_open(struct zkserver *s);
void members_carry_out(struct zkserver *s, const struct update *u);
/* Opens the port for observers while this server follows, and closes it afterwards (observerMasterPort). */
void members_host_observers(struct zkserver *s);
/* Passes the addresses of the members to the network. */
void members_connect(struct zkserver *s);
/* Returns this server's share of the limit for requests in progress. */
int32_t members_outstanding_max(const struct conf *c);

/* Sends the reason to the supervisor if the data have prevented the start. The store must be closed. */
void load_report_failure(struct zkserver *s);
/* Loads the data from disk into the core. Returns 0, or -1 after server_fail(). */
int load_disk(struct zkserver *s, struct store_epochs *epochs);
/* Reports the result of load_disk() as the event `loaded`. */
void load_report(struct zkserver *s);

/* Sends an event to the supervisor, counts it in the metrics, and logs it. */
void iteration_report(struct zkserver *s, const struct trace_event *f);

/* Starts the disk threads and the pipe by which they wake the loop. Returns 0, or -1 after server_fail(). */
int iteration_open(struct zkserver *s);

/* Carries out the updates of a loop iteration in the order of struct update: first the disk, then the network. */
void iteration_end(struct zkserver *s);

/* Runs loop iterations until the server stops. */
void iteration_repeat(struct zkserver *s);

/* Frees the pipe. Call it after the store was closed. */
void iteration_close(struct zkserver *s);

/* --- certificates that change while the server runs (certs.c) --- */

/* Checks once per second whether the key store, the trust store or a password file has changed, and then loads them for
 * new connections. Errors are logged, and the old certificates stay in use. All arguments are borrowed. Returns NULL if
 * both options are off. */
struct certs *certs_watch(struct loop *l, const struct security *s, const struct conf *c);
/* w may be NULL. */
void certs_free(struct certs *w);

/* --- the HTTP servers for admin pages and metrics (admin.c) --- */

/* Starts the HTTP servers that the configuration enables. l, v and n are borrowed. Never fails; errors are logged. */
struct admin *admin_new(struct loop *l, struct admin_state *v, struct net *n);
/* a may be NULL. */
void admin_free(struct admin *a);

/* Ends all pending answers before the core and the network are replaced. Call admin_use() with the new network
 * afterwards. */
void admin_pause(struct admin *a);
void admin_use(struct admin *a, struct net *n);
struct actions *admin_actions(struct admin *a);

/* Return the address of the pages, such as "http://127.0.0.1:8080/commands", or "" if there are none. */
const char *admin_pages_url(const struct admin *a);
const char *admin_metrics_url(const struct admin *a);
/* Returns the address on which the admin pages listen. Its len is 0 if there are none. */
const struct address *admin_pages_address(const struct admin *a);

/* Handles a four-letter word; see net_config.word. */
enum net_word admin_word(struct admin *a, int64_t asker, struct slice bytes, struct bytes *answer);

#endif
