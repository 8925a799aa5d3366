/* The path of `up`, from the user's files to a folder in which the servers can start. It has four stages:
 *
 *   read/read.h     collects the facts: configurations, data folders, and the records of earlier starts (records/)
 *   plan/plan.h     makes each decision, with its refusals and warnings. Pure
 *   write/write.h   reserves the ports, and creates the files
 *   clean/clean.h   deletes what the launcher has created
 *
 * A stage includes only earlier stages. Each step that can fail follows terminal/failure.h. cluster_prepare() lists the
 * steps in their order. `add`, `remove` and `restart` use the same steps (cluster/changes). */
#ifndef LAUNCHER_CLUSTER_SETUP_H
#define LAUNCHER_CLUSTER_SETUP_H

#include "launcher/cluster/cluster.h"

struct plan_outline;

/* The members whose disks belong to an abandoned history, by index. history/losses/lineage.h defines these sets. It
 * lies in a higher layer, so the caller passes the function that finds them. */
struct abandoned_disks {
    member_set outranking, with_lost, conflicting;
};
typedef struct abandoned_disks find_abandoned_fn(const struct cluster *c);

/* Gives the cluster the options of the previous start, unless the command has its own. voters: the number in the
 * command, or 0. has_engine: the command has the option --engine. Sets *n to the number of servers with observers. */
bool cluster_choose(struct cluster *c, size_t voters, bool has_engine, size_t *n, struct failure *f);

/* Creates folders, configurations, dataDirs and myid files for n servers, and reserves their ports. The current
 * directory must be the cluster's folder. The user's own configurations are never changed. Options go into copies in
 * run/confs/, and another number of servers gets new configurations there. */
bool cluster_prepare(struct cluster *c, size_t n, find_abandoned_fn *find, struct ports *ports, struct failure *f);

/* Computes the plan of cluster_prepare(), with the same refusals and notices, and changes no file. */
bool cluster_plan(struct cluster *c, size_t n, find_abandoned_fn *find, struct plan_outline *outline,
                  struct failure *f);

/* Prepares one more member of a running cluster. After a failure, the members are unchanged. */
bool cluster_prepare_newcomer(struct cluster *c, const struct member *wanted, struct ports *ports, struct failure *f);

#endif
