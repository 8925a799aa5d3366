/* The causes and remedies of `why` for servers that cannot load their data. */
#ifndef LAUNCHER_WHY_DAMAGE_H
#define LAUNCHER_WHY_DAMAGE_H

#include "launcher/history/why/why.h"

/* Adds the cause for a server with the field `damage`. */
void why_add_damage(struct why *w, const struct why_scene *s, const struct server_status *row);
/* Returns true if there is no leader, and the plan of a recovery replaces the advice on two histories. */
bool why_has_plan(const struct why_scene *s);
/* Suggests the way back for all damaged servers. Returns true if it also brings back the other servers. */
bool why_repair_damage(struct why *w, const struct why_scene *s);
/* Adds the servers of a stopped cluster whose last start could not load the data. Returns false if there are none. */
bool why_failed_loads(struct why *w, const struct why_scene *s);

/* Appends the lines of recovery_advice_lines() for another command. Returns false if no recovery is needed. */
bool recovery_advice_put(struct bytes *b, const struct cluster_status *cluster, const char *call);

#endif
