/* The options that all commands share. */
#ifndef LAUNCHER_GLOBALS_H
#define LAUNCHER_GLOBALS_H

#include <stdbool.h>
#include <stdint.h>

/* Values of the options that can be given before or after the verb. */
struct globals {
    const char *dir;  /* -C, or NULL */
    const char *name; /* --name, or NULL */
    bool json;
    bool accepts_any_protocol; /* the command also works on a cluster that another build has started */
    int64_t for_ms;     /* --for: the duration of a fault; 0: until `heal` */
    int64_t started_us; /* start of the program, by the monotonic clock */
};

#endif
