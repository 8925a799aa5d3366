/* The folders and settings with which each server last started. `up` and `restart` compare the files with this record
 * (changes/restart.h). The file run/zooID.started keeps it while the cluster is down. */
#ifndef LAUNCHER_START_RECORD_H
#define LAUNCHER_START_RECORD_H

#include "launcher/cluster/cluster.h"

/* A field is NULL if it is unknown. The settings are those of conf_text.h. */
struct start_record {
    char *data_dir, *log_dir; /* the folders that must contain the server's data */
    char *source;             /* the path of the file that the next two fields describe: member_source() */
    json_t *settings;         /* at the last successful start, with the launcher's later changes */
    json_t *generated;        /* as the launcher has written them */
    json_t *stored;           /* the content of the record's file */
    bool is_loaded;
};

/* Creates and frees c->records. */
void start_records_new(struct cluster *c);
void start_records_free(struct cluster *c);

/* Returns the record of the server with this id, which the cluster owns. A missing or damaged file gives an empty one.
 */
struct start_record *start_record_of(const struct cluster *c, int id);
/* Returns the recorded settings, which are borrowed. Returns NULL if the member has not started from its source. */
json_t *start_record_settings(const struct cluster *c, const struct member *m);
/* Writes the record's file if the record has changed. Logs a failure, which must not stop a server. */
void start_record_store(const struct cluster *c, int id);

/* Records a successful start with these settings of the source. */
void start_record_started(const struct cluster *c, const struct member *m, json_t *settings);

/* These record the launcher's own actions, so that they are not reported as edits. It has written the member's whole
 * configuration, changed these lines of it (conf_change()), or removed the member's data. */
void start_record_generated(const struct cluster *c, const struct member *m, struct slice text);
void start_record_changed(const struct cluster *c, const struct member *m, const struct setting_map *changes);
void start_record_emptied(const struct cluster *c, int id);

#endif
