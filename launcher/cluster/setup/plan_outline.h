/* The outline of a plan, which `up --dry-run` prints: servers, files and settings, each with its reason. Pure. */
#ifndef LAUNCHER_PLAN_OUTLINE_H
#define LAUNCHER_PLAN_OUTLINE_H

#include <jansson.h>

#include "launcher/cluster/setup/plan.h"

struct outline_file {
    char *path;
    const char *action, *reason;
};

struct plan_outline {
    const struct member *members; /* borrowed from the cluster */
    size_t n_members;
    struct outline_file *files;
    size_t n_files;
    struct setting_map settings; /* those that the launcher writes for all servers */
};

/* Returns the outline, which the caller frees with plan_outline_free(). */
struct plan_outline plan_outline_new(const struct plan *p, const struct cluster *c);
void plan_outline_free(struct plan_outline *o);

/* Returns "voter", "observer" or "standalone". */
const char *plan_role_name(const struct member *m);
/* Returns the source of the member's ports, in words. */
const char *plan_ports_reason(const struct member *m);

/* Returns the object of `up --dry-run --json` (docs/json.md), as a new reference. */
json_t *plan_outline_json(const struct plan_outline *o);

#endif
