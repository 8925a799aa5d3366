/* The network as the injected faults change it (injected_affect()). Servers are identified by index. Pure.
 *
 * Isolation belongs to a server, and a partition to pairs of servers. A link is cut if any of them says so, and `heal`
 * of one server does not end the isolation of another. */
#ifndef LAUNCHER_LINKS_H
#define LAUNCHER_LINKS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/delay.h"
#include "launcher/system/limits.h"

/* Faults of the connections between a server and its clients; all but end_us affect responses only, unless `requests`
 * is set. */
struct client_pace {
    int64_t share; /* percentage of the connections that are affected */
    int64_t delay_us, jitter_us;
    bool requests; /* requests have the same latency */
    struct pace pace;
    int64_t limit;  /* a connection is closed after this number of bytes; 0: no limit */
    int64_t end_us; /* delay between the server closing a connection and the client seeing it closed */
    bool silent;    /* no responses are delivered */
};

/* Returns the faults that the options of `slow-clients` describe: those of a request, or the stored ones. */
struct client_pace client_pace_of(const json_t *options);
/* Returns true if an affected connection delivers too few responses for any work. */
bool client_pace_blocks(const struct client_pace *p);

struct links {
    size_t n;
    bool deaf[MEMBERS_MOST], mute[MEMBERS_MOST]; /* isolated: incoming or outgoing traffic is dropped */
    bool parted[MEMBERS_MOST][MEMBERS_MOST];     /* symmetric: the two servers are on different sides of a partition */
    /* Latency of its links to other servers, in both directions */
    int64_t delay_us[MEMBERS_MOST], jitter_us[MEMBERS_MOST];
    bool refuses[MEMBERS_MOST];         /* its client port refuses connections */
    int64_t cuts_clients[MEMBERS_MOST]; /* percentage of its client connections that carry no data */
    struct client_pace pace[MEMBERS_MOST];
    /* The lists of the faults that follow single clients (one_client.h), each a reference or NULL */
    json_t *blocked[MEMBERS_MOST], *slowed[MEMBERS_MOST];
    bool deposed[MEMBERS_MOST]; /* cut off until the others have elected another leader; not reported as a fault */
    /* `kill --outage`: these servers exchange no packets with each other, so that they elect no leader. Unlike after a
     * partition, their voters count as connected */
    bool leaderless[MEMBERS_MOST];
};

/* Returns true if a client that connects to a gets responses, possibly with a delay or at another attempt. */
bool links_take_clients(const struct links *l, size_t a);
/* Returns true if only some of the connections to a get no responses. */
bool links_block_some(const struct links *l, size_t a);

/* Returns true if a partition or an isolation cuts this direction. */
bool links_cut(const struct links *l, size_t from, size_t to);
/* Returns true if no data passes in this direction, for any reason. */
bool links_closed(const struct links *l, size_t from, size_t to);
/* Returns true if neither direction is cut. */
bool links_joined(const struct links *l, size_t a, size_t b);

/* Returns a bit for the index of each server on another side of a partition. side: by index; 0: on no side. */
uint64_t links_beyond(const int *side, size_t n, size_t server);

/* The state of the link between a server and one of its peers, from the server's side. */
struct link_state {
    bool in_cut, out_cut;
    int64_t delay_us, jitter_us;
};
struct link_state links_between(const struct links *l, size_t a, size_t b);

/* Appends "latency +50 ms ±5 ms". */
void latency_put(struct bytes *b, int64_t delay_us, int64_t jitter_us);

/* For `why`, about the packets between a server and its leader. Each function appends a text such as "it is
 * disconnected from leader zoo3", and returns the cause as in injected_report(); NULL if the packets are not affected.
 * faults, of_leader: of the servers, as in `status --json`. */
const char *links_put_cut(struct bytes *b, const json_t *faults, int64_t leader);
const char *links_put_latency(struct bytes *b, const json_t *faults, const json_t *of_leader, int64_t leader);

/* Adds cut_in and cut_out to a server's `faults`: the ids of the servers from and to which no packets pass. ids: by
 * index; 0: not a member. */
void links_status(const struct links *l, size_t self, const int *ids, json_t *faults);
/* Removes the fields of which these are the effect. */
void links_hide(json_t *faults);

#endif
