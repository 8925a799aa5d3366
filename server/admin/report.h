/* Long answers to operators, produced in steps so that the server can handle other requests in between.
 *
 * A step handles about a thousand items (watches, connections, sessions) and takes one or two ms. The server's state
 * may change between steps, so an answer is not a consistent snapshot. All ephemerals of a session are in one step.
 *
 * Watched paths are collected in steps, sorted in one step, and written in steps. */
#ifndef SERVER_REPORT_H
#define SERVER_REPORT_H

#include "admin/admin_state.h"
#include "base/text/json_writer.h"

enum report_kind {
    REPORT_CONNECTIONS,      /* short form, for stat */
    REPORT_CONNECTIONS_FULL, /* long form, for cons */
    REPORT_WATCHES_BY_SESSION,
    REPORT_WATCHES_BY_PATH,
    REPORT_DUMP, /* sessions, ephemerals, connections */
};

struct admin_report;

/* Returns a report in the format of the four-letter words, or as fields of the open object of p. v and p are
 * borrowed. */
struct admin_report *report_new(const struct admin_state *v, enum report_kind kind, struct json_writer *p);
/* Appends the next part to out. Returns true if more follow; pass the same out again. */
bool report_step(struct admin_report *r, struct bytes *out);
/* r may be NULL. */
void report_free(struct admin_report *r);

#endif
