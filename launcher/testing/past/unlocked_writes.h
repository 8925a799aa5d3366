/* The condition `writes-without-lock`: counts the committed transactions that have changed a znode or its descendants
 * while their session did not own a lock. */
#ifndef LAUNCHER_UNLOCKED_WRITES_H
#define LAUNCHER_UNLOCKED_WRITES_H

#include "launcher/testing/past/counterexample.h"
#include "launcher/testing/scenario/assertion_usage.h"

/* Counts the writes to `path`. *first is the first one, if there is any. Returns an exit code with *why, like
 * replay_since_mark(). In each case, the caller calls usage_count_free() and counterexample_free(). */
int unlocked_writes_count(struct usage_count *count, struct counterexample *first, const struct past *past,
                          const char *path, const char *lock, char **why);

#endif
