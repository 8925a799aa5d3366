/* Proves that damaged files prevent the start of a server, for both engines. */
#ifndef LAUNCHER_DIAGNOSIS_H
#define LAUNCHER_DIAGNOSIS_H

#include <jansson.h>

#include "launcher/disks/disk_reader.h"

/* Reads all files that the start of a stopped server needs, and changes none. Returns a new object with the fields of
 * the event `load-failed`. The object is empty unless damage is proven. Any thread may call this function. */
json_t *damage_diagnose(struct disk_place place);
/* Does the same for files that Apache ZooKeeper has refused at its start. That refusal proves damage. */
json_t *damage_diagnose_refused(struct disk_place place);

/* Returns a text such as "its log is damaged after zxid 0x100000005" for these fields. The caller frees it. */
char *damage_text(const json_t *fields);

#endif
