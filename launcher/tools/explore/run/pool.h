/* The runs that take place at the same time. The pool starts their ensembles ahead of time, and limits their number. */
#ifndef LAUNCHER_POOL_H
#define LAUNCHER_POOL_H

#include "launcher/system/capacity.h"
#include "launcher/tools/explore/explore.h"
#include "launcher/tools/explore/plan/schedule.h"

struct pool_slot {
    bool used;
    struct run run;
    struct task task; /* set when the run starts */
};

struct pool {
    const struct explore_options *o;
    long jobs; /* at first that of the options; 1 if runs disturb each other */
    int exit;  /* EXIT_DONE, or the reason why everything must end */
    char *why; /* the message for that, or NULL */
    struct pool_slot *slots;
    size_t n_slots;
    /* Private. */
    struct run_setup setup; /* that of the options, possibly with the ensemble `newest_first` */
    struct cluster_handle_options newest_first;
    struct load first, last; /* before the first run, and at the last measurement */
    long spare;              /* number of runs that may start beyond `jobs` until the next measurement */
};

/* The purpose of the runs. */
struct pool_work {
    void *arg;
    /* Returns the number of runs that are due. */
    size_t (*due)(void *arg);
    /* Sets the task of a slot, and calls run_start(). */
    void (*start)(void *arg, struct pool_slot *s);
    /* Takes a run that is over. The pool frees it afterwards. */
    void (*take)(void *arg, struct pool_slot *s);
};

void pool_open(struct pool *p, const struct explore_options *o);
/* Stops all runs, and waits until their ensembles are gone. */
void pool_close(struct pool *p);
/* Ends everything, unless an earlier failure has done so. Takes ownership of why, which may be NULL. */
void pool_fail(struct pool *p, int exit, char *why);

/* Gives the next runs Apache's order of children (child_order.h). Returns false if they have it already, or if the user
 * has chosen the other order. */
bool pool_use_apache_order(struct pool *p);

/* Advances the runs, passes on those that are over, and starts those that are due. */
void pool_step(struct pool *p, const struct pool_work *work);
/* Waits a few milliseconds. Returns false if everything must end. */
bool pool_wait(struct pool *p);

#endif
