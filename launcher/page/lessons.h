/* The lessons of `learn`, for the command and for the web page. */
#ifndef LAUNCHER_LESSONS_H
#define LAUNCHER_LESSONS_H

#include <jansson.h>
#include <stdbool.h>

/* Returns the lessons of lessons.json as an array; a new reference. */
json_t *lessons(void);

/* A lesson replaces the data of its cluster, so only clusters that `learn` has created are marked for lessons. dir: the
 * folder of the cluster. */
bool lessons_mark(const char *dir);
bool lessons_are_for(const char *dir);

/* Waits until no other lesson runs commands on this cluster. Returns a descriptor that keeps other lessons waiting
 * until the caller closes it, or -1 if the cluster is not marked for lessons. */
int lessons_lock(const char *dir);

#endif
