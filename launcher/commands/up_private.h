/* The parts of `pseudo-cluster up` (cmd_up.c) that have their own files. */
#ifndef LAUNCHER_UP_PRIVATE_H
#define LAUNCHER_UP_PRIVATE_H

#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/supervisor/boot.h"
#include "launcher/twin/setup.h"

/* One `up`, from its command line to its report. */
struct up {
    struct boot boot;
    struct topology topology; /* the options, until the cluster takes them */
    char **paths;             /* the operands that name files or folders */
    int n_paths;
    bool is_dry;
    struct conf_files files; /* the cluster borrows them */
    bool has_source;         /* the user has named files or another ensemble, so the cluster has no generic servers */
    json_t *fields;          /* further fields for the object of --json, or NULL */
};

/* These two give the cluster its servers. They return 0, or an exit code after printing the error.
 *
 * The first takes the user's configurations: those in up->paths, or else those in confs/. The second checks the options
 * for a twin, takes the members of the original if there is one, and reports the differences. */
int up_take_files(struct up *up);
int up_take_twin(struct up *up, struct twin_setup *twin, const struct command *self, const struct globals *g);

/* Prints the command that runs the configurations in the current folder, if the cluster uses generated ones. */
void up_suggest_files(const struct cluster *c, const struct globals *g);

/* Prints cluster.notice. A supervisor that this command launches sends these lines itself. */
void up_print_notices(const struct cluster *c);

/* Prints the plan without carrying it out. Returns an exit code. */
int up_dry_run(const struct globals *g, const struct up *up);

/* Keeps the signals for up_foreground() pending until it is called. */
void up_foreground_block_signals(void);
/* Prints the events of the running cluster like `watch --lines`. SIGINT, SIGTERM and SIGHUP stop the cluster. Returns
 * the exit code of `down` after such a signal, or 0 if another command has stopped the cluster. */
int up_foreground(struct globals *g);

#endif
