/* Words a routine and its differences. Pure. */
#ifndef LAUNCHER_ROUTINE_TEXT_H
#define LAUNCHER_ROUTINE_TEXT_H

#include "launcher/tools/drill/routine.h"

/* Returns true if a later routine has nothing to bring back. */
bool routine_is_empty(const struct routine *r);
/* Returns the number of sessions, ephemeral znodes or watches that were there all the time. */
int64_t routine_total(const struct routine *r, enum routine_rule rule);
/* Returns true if the pattern of an item is that of a child of this parent. */
bool routine_is_child(const char *pattern, const char *parent);

/* Appends "1 session, the ephemeral znode /worker, a watch on /config". It fits into ten lines of a terminal. */
void routine_put_brief(struct bytes *b, const struct routine *r);
/* Appends more of the routine, with a line for each part. */
void routine_put_lines(struct bytes *b, const struct routine *r);

/* Appends the path of an item, or its pattern if it stands for several paths. */
void routine_put_path(struct bytes *b, const struct routine_item *item);

/* Appends why a routine without work proves little: the error of its requests, or else how to make the service work. */
void routine_put_idleness(struct bytes *b, const struct routine *r, bool has_load);

/* Appends "/worker was not created again". was_killed: the owner of a missing znode has been killed. */
void routine_put_difference(struct bytes *b, const struct routine_difference *d, const struct routine *before,
                            const struct routine *after, bool was_killed);

#endif
