/* An extension is a tool that runs in the event loop of the supervisor, such as the server of the web page. The tool
 * registers it, so the supervisor does not depend on the tool. */
#ifndef LAUNCHER_EXTENSION_H
#define LAUNCHER_EXTENSION_H

#include <event2/event.h>
#include <jansson.h>
#include <sys/types.h>

/* An extension's access to the supervisor. It is a client like the commands. All pointers are borrowed. */
struct extension_host {
    struct event_base *base;
    const char *dir;                          /* absolute path of the cluster's folder */
    const char *call;                         /* command line prefix for suggested commands */
    int (*connect)(void *arg);                /* returns a new connection to the supervisor; -1 with errno on failure */
    const char *(*admin)(void *arg, long id); /* returns the URL of a server's AdminServer commands, or "" */
    void *arg;
};

struct extension {
    const char *request; /* the `cmd` of the requests that it answers */
    /* Called when the servers have been started. */
    void (*begin)(const struct extension_host *host);
    /* Returns the line for the command, a new reference; NULL with *why on failure, which the caller frees. */
    json_t *(*answer)(const struct extension_host *host, const json_t *request, char **why);
    /* Called for each child of the supervisor that has exited. wait_status is from waitpid(). */
    void (*reap)(pid_t pid, int wait_status);
    /* Called before the supervisor exits, even if `begin` was not called. */
    void (*end)(void);
};

/* Registers the extension of all supervisors that this process starts. */
void extension_register(const struct extension *e);
/* Calls `reap` of the registered extension, if there is one. */
void extension_reap(pid_t pid, int wait_status);

#endif
