/* Compares the histories in two transaction logs, and changes no file. */
#ifndef STORE_LOG_COMPARE_H
#define STORE_LOG_COMPARE_H

#include <stdint.h>

struct log_files {
    const char *db;
    const char *wal;    /* NULL: there is no write-ahead log */
    int64_t base, last; /* results: the log has the transactions with base < zxid <= last */
};

/* The history of the outer log in relation to that of the inner log (layout.h). */
enum log_relation {
    LOGS_SAME,
    LOGS_OUTER_OLDER,
    LOGS_OUTER_NEWER,
    LOGS_OUTER_RESET,   /* `reset` has written it, in an epoch after those of the inner log */
    LOGS_OUTER_DAMAGED, /* its readable part has no transaction that the inner log lacks */
    LOGS_INNER_DAMAGED,
    LOGS_DIFFER
};

/* These functions return 0, or -1 with a line in *why if a file cannot be read. Damage is no failure. */

int log_files_compare(struct log_files *outer, struct log_files *inner, enum log_relation *relation, char **why);
/* Sets only base and last, which are 0 if the log is damaged. */
int log_files_measure(struct log_files *log, char **why);

#endif
