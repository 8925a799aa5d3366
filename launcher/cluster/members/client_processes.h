/* The processes that client:PID or client:NAME selects. Tests start services through scripts and build tools, so a pid
 * whose process has no session selects the descendants of that process. service:NAME selects the descendants of the
 * keeper of that service. */
#ifndef LAUNCHER_CLIENT_PROCESSES_H
#define LAUNCHER_CLIENT_PROCESSES_H

#include "base/map.h"
#include "launcher/cluster/members/sessions.h"

struct client_processes {
    struct client_word word;
    struct map descendants; /* the keys are pids; it is empty if the named process has a session */
};

/* Finds the selected processes. The counts add those that have no connection now, and may be empty. The caller calls
 * client_processes_free(). */
struct client_processes client_processes_find(struct client_word word, const struct sessions *sessions,
                                              const struct request_counts *counts);
void client_processes_free(struct client_processes *p);

/* Returns true if the process is selected. pid: 0 if it is unknown. */
bool client_processes_contain(const struct client_processes *p, int64_t pid, const char *name);

/* The sessions by their processes, and these by their ancestors, so that the cost for one service depends only on its
 * own sessions. Zero-initialised is valid and empty. */
struct process_index {
    struct map descendants, sessions; /* a pid -> its first link */
    struct process_link *links;
    size_t n_links;
};

/* The counts may be empty. The caller calls process_index_free(). */
struct process_index process_index_build(const struct sessions *sessions, const struct request_counts *counts);
void process_index_free(struct process_index *index);
/* Adds the known sessions of a struct status_service to the keys of a map, with this value. */
void process_index_find(const struct process_index *index, const json_t *service, struct map *found, const void *value);

/* Adds the sessions of the services in sessions->services to a map from the id of a session to the name of its service,
 * which is borrowed. It lacks the sessions whose processes are unknown. The other members of *sessions may be empty.
 * The caller calls map_free(). */
void service_sessions_find(struct map *names, const struct sessions *sessions, const struct request_counts *counts);

/* Records the processes of clients that have received SIGKILL. Their sockets can outlast the start of the next fault,
 * which must not count as the cause of their exit. */
void client_processes_note_killed(const char *dir);
/* Adds the pids of those processes to the keys of a map. */
void client_processes_read_killed(struct map *pids, const char *dir);

#endif
