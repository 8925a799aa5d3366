/* Text tables whose columns are as wide as their widest cell. */
#ifndef LAUNCHER_TABLE_H
#define LAUNCHER_TABLE_H

#include "base/bytes.h"
#include "launcher/cluster/cluster_status.h"

/* Appends rows with the given number of cells. Rows are indented by two blanks, and cells are separated by two. The
 * last column is not padded. Control characters in a cell are escaped. */
void table_put(struct bytes *out, const char *const *cells, size_t columns, size_t rows);
/* Does the same for a table with headings that goes to standard output. It is fitted into a terminal (table_fit.h). */
void table_put_for_output(struct bytes *out, const char *const *cells, size_t columns, size_t rows);

/* A table that is filled cell by cell, and owns its cells. */
struct text_table {
    char **cells;
    size_t n, columns;
};

/* Begins a table with these headings, which are separated by blanks. */
struct text_table text_table_begin(const char *headings);
/* Adds the next cell, and takes ownership of its text. */
void text_table_add(struct text_table *t, char *text);
/* Appends the table to `out`, and frees it. Returns false and appends nothing if the table has only its headings. */
bool text_table_end(struct text_table *t, struct bytes *out);

/* Appends ", without fsync" if servers acknowledge writes without fsync (forceSync=no). */
void relaxed_put(struct bytes *out, const struct cluster_status *cluster);

/* Appends a line with the number of servers and the leader. */
void headline_put(struct bytes *out, const struct cluster_status *cluster);
/* Appends "3 servers", or "2 of 3 servers" if one is down or paused. Returns false in the second case. */
bool server_count_put(struct bytes *out, const struct cluster_status *cluster);

/* Appends the servers of a status as a table, followed by the last log lines of crashed servers and the active
 * faults. */
void servers_put(struct bytes *out, const struct cluster_status *cluster);

/* Appends the addresses for clients and the URLs of the servers' pages. */
void addresses_put(struct bytes *out, const struct cluster_status *cluster);

/* Does the same, and suggests commands. */
void connect_put(struct bytes *out, const struct cluster_status *cluster, const char *call);

#endif
