/* Reads the configurations of a cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/cluster/setup/read/read.h"

static void take_newer(struct site *s, struct conf *conf)
{
    if (conf->membership.version <= s->list.version) return;
    membership_free(&s->list);
    s->list = conf->membership;
    conf->membership = (struct membership){0};
}

static void copy_list(struct membership *to, const struct membership *from)
{
    struct membership_problem wrong;
    char *text = membership_text(from);
    if (from->n_servers) membership_get(to, slice_str(text), &wrong);
    free(text);
}

static void read_conf(struct site *s, struct member *to, const char *cfg, int id, bool is_generated)
{
    struct failure f = failure_new();
    struct conf conf;
    struct start_place place = conf_files_place(&s->files, s->at, id, is_generated);
    if (start_place_read(&place, &conf, cfg, &f.text) == 0) {
        if (to == &s->own[site_id(s, 0)]) s->listed = conf.membership.n_servers ? conf.membership.n_servers : 1;
        member_take(to, &conf, id, &place, &f);
        if (to == &s->own[id]) copy_list(&s->lists[id], &conf.membership);
        if (to == &s->own[id] && conf.list_slip && !s->list_slip) s->list_slip = xstrdup(conf.list_slip);
        take_newer(s, &conf);
    }
    to->id = id;
    to->problem = failure_take_message(&f);
    to->ours = is_generated;
    start_place_free(&place);
    conf_free(&conf);
}

/* The caller frees the path. */
static char *path_at(const char *at, const char *inside)
{
    return strcmp(at, ".") == 0 || *inside == '/' ? xstrdup(inside) : xasprintf("%s/%s", at, inside);
}

/* Reads all zooN.cfg of a folder. Returns false if the folder does not exist. */
static bool read_folder(struct site *s, struct member *to, const char *at, const char *inside)
{
    char *dir = path_at(at, inside);
    struct folder_list files = folder_list(dir);
    bool exists = files.error == 0;
    int lowest = site_id(s, 0);
    for (size_t i = 0; i < files.n; i++) {
        if (strncmp(files.names[i], "zoo", 3) != 0) continue;
        const char *digits = files.names[i] + 3;
        int64_t number = 0;
        if (!decimal_get(digits, strspn(digits, "0123456789"), SERVER_ID_MOST, &number)) continue;

        char name[32];
        int id = (int)number;
        snprintf(name, sizeof name, "zoo%d.cfg", id);
        if (id < lowest || strcmp(files.names[i], name) != 0) continue;

        char *cfg = path_at(dir, name);
        bool is_generated = false;
        conf_exists(dir, id, &is_generated);
        read_conf(s, &to[id], cfg, id, is_generated);
        free(cfg);
    }
    folder_list_free(&files);
    free(dir);
    return exists;
}

/* Lets the server's parser combine --set and the environment. confs_verify() reports an invalid setting. */
static char *read_client_host(const struct topology *t)
{
    if (t->listen) return xstrdup(t->listen);

    struct bytes b = {0};
    bytes_printf(&b, "dataDir=data\nclientPort=1\n");
    setting_map_put(&b, &t->settings);

    struct conf conf;
    bool is_parsed = conf_parse(&conf, "", (const char *)b.data, b.len, NULL) == 0;
    bool is_valid = is_parsed && conf_take_id(&conf, 1, NULL) == 0;
    char *host = xstrdup(is_valid ? conf.client_address : "");
    conf_free(&conf);
    bytes_free(&b);
    return host;
}

void site_read(struct site *s, const struct cluster *c, const char *at)
{
    *s = (struct site){.files = conf_files_of(c), .at = at, .name = cluster_confs_name(c)};
    s->client_host = read_client_host(&c->topology);
    for (int id = 0; id < SERVER_IDS; id++) s->paths[id] = conf_files_path(&s->files, id);

    /* A file that the user has named is never overwritten, even if it is the copy of a generated one. */
    for (size_t i = 0; i < s->files.n; i++) {
        int id = s->files.ids[i];
        char *cfg = path_at(at, s->paths[id]);
        read_conf(s, &s->own[id], cfg, id, false);
        free(cfg);
    }
    if (s->files.n == 0) read_folder(s, s->own, at, OWN_CONFS);

    s->has_copies = read_folder(s, s->copies, at, COPIED_CONFS);
}

void site_free(struct site *s)
{
    conf_files_free(&s->files);
    free(s->name);
    free(s->client_host);
    free(s->list_slip);
    for (int id = 0; id < SERVER_IDS; id++) {
        free(s->paths[id]);
        member_free(&s->own[id]);
        member_free(&s->copies[id]);
        membership_free(&s->lists[id]);
    }
    membership_free(&s->list);
}

int site_id(const struct site *s, size_t position)
{
    return conf_files_id(&s->files, position);
}

bool site_has_conf(const struct member *element)
{
    return element->cfg || element->problem;
}

bool site_is_users(const struct site *s, int id)
{
    return id < SERVER_IDS && site_has_conf(&s->own[id]) && !s->own[id].ours;
}

int site_first_users(const struct site *s)
{
    for (int id = 0; id < SERVER_IDS; id++)
        if (site_is_users(s, id)) return id;
    return NO_SERVER;
}

static void add_settings(json_t *settings, const struct member *m, const char *file)
{
    char *path = member_path(m, file), *text = conf_text(path);
    json_t *more = settings_parse(slice_str(text));
    json_object_update(settings, more);
    json_decref(more);
    free(text);
    free(path);
}

json_t *settings_read(const struct member *m)
{
    json_t *settings = json_object();
    add_settings(settings, m, member_source(m));

    /* Without reconfiguration, only the user changes the dynamic file, so its lines belong to the settings. */
    const char *list = settings_get(settings, DYNAMIC_FILE_KEY), *reconfig = settings_get(settings, "reconfigEnabled");
    bool reconfigures = reconfig && strcasecmp(reconfig, "true") == 0;
    if (list && !reconfigures) {
        char *path = start_place_resolve(&m->place, list);
        add_settings(settings, m, path);
        free(path);
        json_object_del(settings, DYNAMIC_FILE_KEY);
    }
    return settings;
}
