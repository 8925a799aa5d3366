/* Runs a lesson of `learn` on a real ensemble. */
#ifndef LAUNCHER_LESSON_RUN_H
#define LAUNCHER_LESSON_RUN_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* Called after each command: its command line, its output, and its exit code. */
typedef void lesson_heard(void *arg, const char *command, const char *output, int exit);

/* Both functions run commands on the cluster in $PSEUDO_CLUSTER_DIR, and replace its data. */

/* Creates the situation of a lesson. Returns false if a command failed. */
bool lesson_prepare(const json_t *lesson, lesson_heard *heard, void *arg);

/* Runs the commands of a lesson. Returns {"as_described": whether the result is that of the text, "table": {"head",
 * "rows", "decides"}}; a new reference. "decides" is the index of the row that decided an election. for_programs: a
 * step `follow` adds "way", the object of its --json, instead of printing its own table. */
json_t *lesson_act(const json_t *lesson, bool for_programs, lesson_heard *heard, void *arg);

/* The result of a lesson or of one of its parts, in JSON. */
struct lesson_result {
    int64_t lesson;
    json_t *title, *steps;
    bool as_described;
    json_t *table, *way;
};

#endif
