/* The clients of `traffic`. traffic.c has their reads and writes, and traffic_lock.c the lock recipe.
 *
 * All znodes are below a container, which the servers delete when it is empty. They are ephemeral, so none remains if
 * the process is killed. */
#ifndef LAUNCHER_TRAFFIC_PRIVATE_H
#define LAUNCHER_TRAFFIC_PRIVATE_H

#include "launcher/system/awake.h"
#include "launcher/testing/workload/clients.h"
#include "launcher/tools/traffic/traffic.h"
#include "tree/acl.h"

enum { TRAFFIC_PATH_MOST = 96 };

struct traffic_client {
    struct traffic *of;
    size_t i;
    bool busy;                    /* an operation is in progress */
    bool prepared;                /* its znodes exist */
    bool failed;                  /* a request or the connection has failed since trying_us */
    int64_t begun_us;             /* start of the operation */
    int64_t trying_us;            /* start of the first operation since the last successful one; 0: none */
    char path[TRAFFIC_PATH_MOST]; /* its znode; with a lock, the one that represents its request for the lock, or "" */
    /* Only for the lock: */
    bool leftover; /* there may be znodes of failed attempts */
    bool retried;  /* the container was created again for this attempt */
    bool waiting;  /* a watch will report that the znode before its own has been deleted */
};

struct traffic {
    struct traffic_options o;
    struct clients *clients;
    struct traffic_client *list;
    char root[TRAFFIC_PATH_MOST / 2]; /* the container */
    struct sample now;
    struct awake awake;
    int64_t clock_us; /* the last result of traffic_clock_us() */
    int64_t slept_us;
};

/* Ends the operation of a client with the error of its last request. counter: the field of the sample that counts it if
 * it was successful. */
void traffic_end(struct traffic_client *c, int32_t err, int64_t *counter);
/* Sends the requests that create the znodes of a client. If one of them fails, the operation after it fails as well. */
void traffic_prepare(struct traffic_client *c);
/* Starts to acquire the lock. The operation ends when it has been released. */
void traffic_lock(struct traffic_client *c);

#endif
