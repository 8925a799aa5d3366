/* Decides which servers may start now, so that the data choose the next leader, and not the speed of the starts.
 * start_rule.c states the rule. Servers are identified by index. Pure. */
#ifndef LAUNCHER_START_RULE_H
#define LAUNCHER_START_RULE_H

#include "launcher/disks/disk_choice.h"
#include "zab/quorum.h"

enum start_policy {
    START_KEEP_DATA,   /* a server stays down if it could help to elect a leader without an acknowledged write */
    START_ACCEPT_LOSS, /* each server starts, at the latest when the newer data have been loaded */
};

/* The ensemble before a start. Its voters have no leader. */
struct start_scene {
    const struct quorum *quorum;
    member_set voters;                    /* the servers that can become leader */
    member_set running, loading, paused;  /* the servers that have a process; each is in at most one set */
    member_set reaches[MEMBERS_MAX];      /* the servers with which each server exchanges packets */
    struct history_end ends[MEMBERS_MAX]; /* zero-initialised: all servers have equal data */
    int64_t acknowledged;                 /* a zxid that is known to be committed, or 0 */
    member_set abandoned;                 /* voters of an abandoned history that can win an election */
};

/* Each wanted server is in exactly one of the first three sets. */
struct start_decision {
    member_set start;     /* start or resume it now */
    member_set defer;     /* decide again when a server has loaded its data or has exited, or when there is a leader */
    member_set refuse;    /* only with START_KEEP_DATA */
    member_set contested; /* the servers of `refuse` whose start could elect an abandoned history */

    member_set complete; /* the voters that have each acknowledged write that any disk has */
    member_set empty;    /* the voters without data, if another voter has data */
    member_set winners;  /* the voters whose vote is the best; 0 if the data of a voter are unknown */
};

/* wanted: the servers to start or resume. They are not running or loading. */
struct start_decision start_decide(const struct start_scene *scene, member_set wanted, enum start_policy policy);

/* Returns running voters without the newest data that keep the wanted servers from starting. If they stop, and are then
 * wanted together with these servers, START_KEEP_DATA refuses none. Returns 0 if no server is refused, or if no such
 * stop helps. */
member_set start_find_rivals(const struct start_scene *scene, member_set wanted);

#endif
