/* Stores why the data of a stopped server prevent its start.
 *
 * zkserver reports the reason before it exits. For Apache ZooKeeper, and for a server that stays down after `damage`,
 * a job checks the files. The user can repair the files at any time, so a reason is valid only until they change. */
#ifndef LAUNCHER_DATA_HEALTH_H
#define LAUNCHER_DATA_HEALTH_H

#include "launcher/supervisor/process/children.h"

/* Takes the server's event `load-failed`. */
void data_health_take_report(struct server *v, const json_t *event);
/* Takes the result of damage_diagnose() for the present files, and reports it if it proves damage. */
void data_health_take_finding(struct server *v, const json_t *fields);
/* Called after a process has exited by itself with an exit code. */
void data_health_take_crash(struct server *v);
/* Begins a check of the files. v->data.check is set until its end. */
void data_health_check(struct server *v);
/* Deletes the reason. Called before the files are used or changed. */
void data_health_clear(struct server *v);

/* Returns OBSTACLE_DAMAGED if damage is proven, OBSTACLE_UNREADABLE after another failure to load the data, or else
 * OBSTACLE_NONE. */
enum obstacle data_health_obstacle(const struct server *v);
bool server_is_damaged(const struct server *v);
/* Returns the field `damage` of the server's status, a new reference; NULL unless damage is proven. */
json_t *server_damage_json(const struct server *v);

#endif
