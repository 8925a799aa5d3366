/* Keeps the records of the servers' last starts, in memory and in files. */
#include "launcher/cluster/setup/records/start_record.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/protocol/fields.h"
#include "os/files/text.h"

enum { RECORD_FORMAT = 1 };

/* The fields of a record's file. */
struct record_file {
    int64_t format, id;
    const char *data_dir, *log_dir, *source;
    json_t *settings, *generated;
};

static char *record_path(const struct cluster *c, int id)
{
    return xasprintf("%s/run/zoo%d.started", c->dir, id);
}

static void set_text(char **text, const char *to)
{
    free(*text);
    *text = *to ? xstrdup(to) : NULL;
}

static void set_settings(json_t **settings, json_t *to)
{
    json_decref(*settings);
    *settings = json_is_object(to) ? json_copy(to) : NULL;
}

static bool describes(const struct start_record *r, const struct member *m)
{
    return r->source && strcmp(r->source, member_source(m)) == 0;
}

/* The file is created only after a server has run, so a temporary ensemble needs none. */
static void update_file(const struct cluster *c, int id)
{
    if (start_record_of(c, id)->stored) start_record_store(c, id);
}

void start_records_new(struct cluster *c)
{
    c->records = xcalloc(SERVER_IDS, sizeof *c->records);
}

void start_records_free(struct cluster *c)
{
    for (int id = 0; c->records && id < SERVER_IDS; id++) {
        struct start_record *r = &c->records[id];
        free(r->data_dir);
        free(r->log_dir);
        free(r->source);
        json_decref(r->settings);
        json_decref(r->generated);
        json_decref(r->stored);
    }
    free(c->records);
    c->records = NULL;
}

struct start_record *start_record_of(const struct cluster *c, int id)
{
    assert(c->records && id >= 0 && id < SERVER_IDS);
    struct start_record *r = &c->records[id];
    if (r->is_loaded) return r;

    char *path = record_path(c, id);
    json_t *file = r->stored = json_load_file(path, 0, NULL);
    r->is_loaded = true;
    free(path);
    if (FIELD(file, record_file, format) != RECORD_FORMAT || FIELD(file, record_file, id) != id) return r;

    set_text(&r->data_dir, FIELD(file, record_file, data_dir));
    set_text(&r->log_dir, FIELD(file, record_file, log_dir));
    set_text(&r->source, FIELD(file, record_file, source));
    set_settings(&r->settings, FIELD(file, record_file, settings));
    set_settings(&r->generated, FIELD(file, record_file, generated));
    return r;
}

json_t *start_record_settings(const struct cluster *c, const struct member *m)
{
    const struct start_record *r = start_record_of(c, m->id);
    return describes(r, m) ? r->settings : NULL;
}

void start_record_store(const struct cluster *c, int id)
{
    struct start_record *r = start_record_of(c, id);
    json_t *file =
        OBJECT(record_file, (format, RECORD_FORMAT), (id, id), (data_dir, r->data_dir), (log_dir, r->log_dir),
               (source, r->source), (settings, json_copy(r->settings)), (generated, json_copy(r->generated)));
    char *text = json_equal(file, r->stored) ? NULL : json_dumps(file, JSON_COMPACT);
    json_decref(r->stored);
    r->stored = file;
    if (!text) return;

    /* The settings can contain passwords. After a failure, the next call tries again. */
    char *path = record_path(c, id);
    if (!file_replace(path, text, strlen(text), 0600)) {
        fprintf(stderr, "cannot write %s: %s\n", path, strerror(errno));
        json_object_clear(r->stored);
    }
    free(path);
    free(text);
}

void start_record_started(const struct cluster *c, const struct member *m, json_t *settings)
{
    struct start_record *r = start_record_of(c, m->id);
    if (!describes(r, m)) set_settings(&r->generated, NULL);
    set_text(&r->source, member_source(m));
    set_text(&r->data_dir, m->data_dir);
    set_text(&r->log_dir, m->log_dir);
    set_settings(&r->settings, settings);
}

void start_record_generated(const struct cluster *c, const struct member *m, struct slice text)
{
    if (m->own) return;

    struct start_record *r = start_record_of(c, m->id);
    json_decref(r->generated);
    r->generated = settings_parse(text);
    set_settings(&r->settings, r->generated);
    set_text(&r->source, m->cfg);
    update_file(c, m->id);
}

void start_record_changed(const struct cluster *c, const struct member *m, const struct setting_map *changes)
{
    if (m->own) return;

    struct start_record *r = start_record_of(c, m->id);
    json_t *both[] = {r->settings, r->generated};
    for (size_t k = 0; k < sizeof both / sizeof *both; k++) {
        for (size_t i = 0; i < changes->n; i++) {
            const struct setting *s = &changes->items[i];
            if (setting_is_removal(s))
                json_object_del(both[k], setting_plain_key(s->key));
            else
                json_object_set_new(both[k], setting_plain_key(s->key), word_json(s->value));
        }
    }
    update_file(c, m->id);
}

void start_record_emptied(const struct cluster *c, int id)
{
    struct start_record *r = start_record_of(c, id);
    set_text(&r->data_dir, "");
    set_text(&r->log_dir, "");
    update_file(c, id);
}
