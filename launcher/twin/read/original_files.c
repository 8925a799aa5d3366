/* Finds the files of an original in the paths of --like, and passes each to the reader for its format. */
#include <ctype.h>
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/slips.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/cluster/setup/read/conf_search.h"
#include "launcher/twin/bash/bash.h"
#include "launcher/twin/read/original_container.h"
#include "launcher/twin/read/yaml.h"
#include "os/files/file.h"
#include "os/files/folder.h"
#include "os/files/text.h"

static bool ends_with(const char *text, const char *end)
{
    size_t n = strlen(text), m = strlen(end);
    return n >= m && strcasecmp(text + n - m, end) == 0;
}

static bool is_yaml(const char *name)
{
    return ends_with(name, ".yaml") || ends_with(name, ".yml") || ends_with(name, ".json");
}

/* Returns true for a YAML file. If the name has none of the usual extensions, as that of a pipe, the content decides.
 */
static bool has_yaml(const struct original *o, const char *path)
{
    static const char *const beginnings[] = {"apiVersion:", "kind:", "services:", "include:", "---", "{\""};
    if (is_yaml(path)) return true;
    if (ends_with(path, ".cfg") || ends_with(path, ".properties")) return false;

    struct bytes text;
    bool found = false, is_read = original_read_text(o, &text, path, "file", NULL) == 0;
    for (struct slice rest = bytes_slice(&text), line; is_read && !found && text_line(&rest, &line);) {
        found = slice_equal(line, SLICE_OF("{"));
        for (size_t i = 0; i < sizeof beginnings / sizeof *beginnings; i++)
            found |= strncmp((const char *)line.p, beginnings[i], strlen(beginnings[i])) == 0;
    }
    text_free(&text);
    return found;
}

/* Returns true for a YAML file that is neither a part of the folder's Compose project nor a leftover of it. */
static bool is_other_yaml(const char *name)
{
    const char *rest = name + (strncmp(name, "docker-", 7) == 0 ? 7 : 0);
    return is_yaml(name) && strncmp(rest, "compose.y", 9) != 0 && strncmp(rest, "compose.override.", 17) != 0;
}

/* Returns true for the file that zkServer.sh uses. */
static bool is_usual(const char *name)
{
    return strcmp(name, "zoo.cfg") == 0;
}

/* Returns true for zoo.cfg.2191 and zoo.cfg-2, but not for zoo.cfg.bak or zoo.cfg.dynamic.100000000. */
static bool is_numbered_conf(const char *name)
{
    const char *suffix = strstr(name, ".cfg");
    if (!suffix || strncmp(name, "zoo", 3) != 0) return false;
    suffix += strlen(".cfg");
    suffix += strspn(suffix, "._-");
    return *suffix && suffix[strspn(suffix, "0123456789")] == '\0';
}

/* Returns true for zoo1.cfg, zookeeper.properties, ..., but not for the sample of a release. */
static bool is_conf(const char *name)
{
    bool zoo = strncmp(name, "zoo", 3) == 0 || strncmp(name, "zk", 2) == 0;
    return zoo && !strstr(name, "sample") && (ends_with(name, ".cfg") || ends_with(name, ".properties"));
}

static bool is_kubernetes(const json_t *documents)
{
    size_t i = 0;
    while (json_is_null(json_array_get(documents, i))) i++; /* a template of Helm can have an empty result */
    const json_t *first = json_array_get(documents, i);
    return json_object_get(first, "kind") && !json_object_get(first, "services");
}

/* Returns the documents of a YAML file, a new reference. Returns NULL with *why on failure. */
static json_t *read_documents(const struct original *o, const char *path, const char *name, char **why)
{
    char *problem = NULL;
    struct bytes text;
    bool is_read = original_read_text(o, &text, path, "YAML file", why) == 0;
    json_t *all = is_read ? yaml_read(bytes_slice(&text), &problem) : NULL;
    if (problem) *why = xasprintf("%s: %s", name, problem);
    free(problem);
    text_free(&text);
    return all;
}

/* Adds the ZooKeeper servers of a YAML file, the first of the paths; the others override it. Returns false with *why if
 * the text is not YAML. If it has no such server, adds nothing. */
static bool read_yaml(struct original *o, const json_t *paths, const char *name, char **why)
{
    json_t *all = read_documents(o, yaml_item(paths, 0), name, why);
    bool ok = all != NULL, kubernetes = ok && is_kubernetes(all);
    for (size_t i = 1; ok && kubernetes && i < json_array_size(paths); i++) {
        json_t *more = read_documents(o, yaml_item(paths, i), yaml_item(paths, i), why);
        ok = json_array_extend(all, more) == 0;
        json_decref(more);
    }
    ok = ok && (kubernetes ? kubernetes_put(o, all, name, why) : compose_put(o, all, paths, name, why));
    json_decref(all);
    return ok;
}

/* Returns true if the file has a setting that each server needs. Any text file can be parsed as properties. */
static bool is_server(const struct original_conf *c)
{
    bool lists = false;
    for (size_t i = 0; i < c->n; i++) lists |= strncmp(c->lines[i].key, "server.", 7) == 0;
    return lists || original_find(c, "dataDir") || original_find(c, "clientPort");
}

static char *read_in_folder(const void *folder, const char *name)
{
    struct bytes text;
    char *path = xasprintf("%s/%s", (const char *)folder, name);
    char *content = text_read(&text, path, name, NULL) == 0 ? xasprintf("%.*s", SLICE_ARG(bytes_slice(&text))) : NULL;
    text_free(&text);
    free(path);
    return content;
}

static bool read_conf(struct original *o, const char *path, const char *name, char **why)
{
    struct original_conf *c = original_add(o);
    if (!original_put_file(o, c, path, name, why)) return false;
    if (!is_server(c)) {
        *why = xasprintf("%s is not a zoo.cfg: it contains no dataDir, clientPort or server.N line", name);
        char *problem = NULL;
        for (size_t i = 0; i < c->n && !problem; i++)
            if ((problem = conf_invisible_problem(c->lines[i].key)))
                fail_with(why, "%s: %s", c->lines[i].place, problem);
        free(problem);
        return false;
    }
    if (file_is_stream(path)) return true;

    char *folder = original_folder_of(path);
    original_put_java_env(o, c, "", read_in_folder, folder);
    free(folder);
    return true;
}

static bool read_file(struct original *o, const char *path, const char *name, char **why)
{
    if (!has_yaml(o, path)) return read_conf(o, path, name, why);
    char *folder = original_folder_of(path), *same = strchr(path, '/') ? xstrdup(path) : xasprintf("./%s", path);
    json_t *paths = compose_files(folder);
    if (strcmp(yaml_item(paths, 0), same) != 0) {
        json_array_clear(paths);
        json_array_append_new(paths, json_string_nocheck(path));
    }
    bool ok = read_yaml(o, paths, name, why);
    json_decref(paths);
    free(same);
    free(folder);
    return ok;
}

/* Compares names, and numbers in them by value: zoo2 comes before zoo10. */
static int by_name(const void *a, const void *b)
{
    const char *x = *(char *const *)a, *y = *(char *const *)b;
    while (*x && *x == *y) {
        x++;
        y++;
    }
    size_t n = strspn(x, "0123456789"), m = strspn(y, "0123456789");
    return n && m && n != m ? (n < m ? -1 : 1) : (int)(unsigned char)*x - (int)(unsigned char)*y;
}

/* Lists the visible names in a folder in natural order, zoo2 before zoo10. */
static struct folder_list list_visible(const char *path)
{
    struct folder_list l = folder_list(path);
    size_t kept = 0;
    for (size_t i = 0; i < l.n; i++) {
        if (*l.names[i] == '.')
            free(l.names[i]);
        else
            l.names[kept++] = l.names[i];
    }
    l.names[l.n = kept] = NULL;
    qsort(l.names, l.n, sizeof *l.names, by_name);
    return l;
}

static bool is_folder(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

/* Keeps the error of a YAML file for the final message, because a folder may contain YAML files for other programs. */
static void keep_doubt(struct original *o, char **why)
{
    if (!o->doubt)
        o->doubt = *why;
    else
        free(*why);
    *why = NULL;
}

/* Reads the project that `docker compose` finds in a folder. Returns false if there is none. */
static bool read_project(struct original *o, const char *path, const char *name)
{
    json_t *paths = compose_files(path);
    bool found = json_array_size(paths) > 0;
    char *why = NULL, *shown = xasprintf("%s%s", name, found ? strrchr(yaml_item(paths, 0), '/') + 1 : "");
    if (found && !read_yaml(o, paths, shown, &why)) keep_doubt(o, &why);
    free(shown);
    json_decref(paths);
    return found;
}

/* Reads the files of a folder for which fits() returns true. */
static bool read_files(struct original *o, const char *path, const char *name, char *const *names,
                       bool (*fits)(const char *), char **why)
{
    bool ok = true;
    for (; ok && *names; names++) {
        char *inside = xasprintf("%s/%s", path, *names), *shown = xasprintf("%s%s", name, *names);
        if (fits(*names) && !is_folder(inside)) ok = read_file(o, inside, shown, why);
        if (!ok && is_yaml(*names)) {
            keep_doubt(o, why);
            ok = true;
        }
        free(inside);
        free(shown);
    }
    return ok;
}

/* Reads the YAML files of a folder. A workload may use the ConfigMaps of another file. */
static bool read_yaml_files(struct original *o, const char *path, const char *name, char *const *names,
                            bool (*fits)(const char *), char **why)
{
    json_t *maps = json_object();
    for (size_t i = 0; names[i]; i++) {
        char *inside = xasprintf("%s/%s", path, names[i]), *ignored = NULL;
        json_t *all = fits(names[i]) && !is_folder(inside) ? read_documents(o, inside, names[i], &ignored) : NULL;
        kubernetes_collect_maps(maps, all);
        json_decref(all);
        free(ignored);
        free(inside);
    }
    o->maps = maps;
    bool ok = read_files(o, path, name, names, fits, why);
    o->maps = NULL;
    json_decref(maps);
    return ok;
}

static const char *file_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (file_is_stream(path)) return strcmp(path, "-") == 0 ? "stdin" : path;
    return slash && slash[1] ? slash + 1 : path;
}

/* Stores the paths of the files that `up FOLDER` would run, and returns their number. `up` identifies the servers on
 * this machine, but an original has only the names of its files. */
static size_t choose_members(const struct conf_search *found, const char *usual, char **paths)
{
    size_t numbered = 0;
    bool has_usual = false, is_usual_member = false;
    for (const struct found_conf *f = found->items; f < found->items + found->n; f++) {
        if (f->kind != FOUND_MEMBER) continue;
        numbered += conf_last_number(file_name(f->path)) >= 0;
        has_usual |= is_usual(file_name(f->path));
        is_usual_member |= strcmp(f->path, usual) == 0;
    }

    /* With too few files, the folder is that of one server, and its other files are probably old versions. */
    size_t needed = conf_search_needed(found), n = 0;
    if ((found->n_members < needed && has_usual) || (numbered < needed && is_usual_member)) return 0;

    /* If each server has a file with its number, a file without a number is their template. */
    for (const struct found_conf *f = found->items; f < found->items + found->n; f++) {
        bool is_template = numbered >= needed && conf_last_number(file_name(f->path)) < 0;
        if (f->kind == FOUND_MEMBER && !is_template) paths[n++] = f->path;
    }
    qsort(paths, n, sizeof *paths, by_name);
    return n;
}

/* Returns true if a file name contains the first `len` characters of a host as a word. */
static bool has_word(const char *name, const char *host, size_t len)
{
    bool is_named = false;
    for (const char *at = name; len && *at && !is_named; at++) {
        bool begins_word = at == name || !isalnum((unsigned char)at[-1]);
        is_named = begins_word && strncasecmp(at, host, len) == 0 && !isalnum((unsigned char)at[len]);

        /* A further number is a date, as in zk101-2024.cfg or 2024-zk101.cfg. */
        is_named = is_named && !strpbrk(at + len, "0123456789") && strcspn(name, "0123456789") >= (size_t)(at - name);
    }
    return is_named;
}

/* Returns true if a file has the name of the host in a server line, with or without its domain. */
static bool names_host(const char *name, const char *line)
{
    bool has_domain = !isdigit((unsigned char)*line);
    return has_word(name, line, strcspn(line, ":")) || (has_domain && has_word(name, line, strcspn(line, ".:")));
}

static json_t *settings_of(const char *path)
{
    char *text = conf_text(path);
    json_t *settings = settings_parse(slice_str(text));
    free(text);
    return settings;
}

static bool is_server_key(const char *key)
{
    return strncmp(key, "server.", strlen("server.")) == 0;
}

/* Returns true if the number is the id of a server that the file lists, or the client port of the file. */
static bool has_number(json_t *settings, long number)
{
    /* The ids in a dynamicConfigFile are not read here. */
    bool has = settings_get(settings, "dynamicConfigFile") && number <= SERVER_ID_MOST;
    settings_each_key(key, settings) {
        const char *value = settings_get(settings, key), *client = strchr(value, ';');
        if (is_server_key(key))
            has |= conf_last_number(key) == number || (client && conf_last_number(client) == number);
        else if (strcmp(key, "clientPort") == 0 || strcmp(key, "secureClientPort") == 0)
            has |= conf_last_number(value) == number;
    }
    return has;
}

/* Returns true if the file has the name of a host that it lists. */
static bool names_listed_host(const char *name, json_t *settings)
{
    bool is_named = false;
    settings_each_key(key, settings) is_named |= is_server_key(key) && names_host(name, settings_get(settings, key));
    return is_named;
}

/* Returns true if the other file has each server of the first one, with the same id and host. A server may call itself
 * 0.0.0.0. */
static bool has_servers_of(json_t *first, json_t *other)
{
    static const char own[] = "0.0.0.0:";
    bool has = true;
    settings_each_key(key, first) {
        if (!is_server_key(key)) continue;
        const char *a = settings_get(first, key), *b = settings_get(other, key);
        bool is_own = b && (strncmp(a, own, strlen(own)) == 0 || strncmp(b, own, strlen(own)) == 0);
        has &= is_own || (b && strncasecmp(a, b, strcspn(a, ":") + 1) == 0);
    }
    return has;
}

/* Returns true if a file beside a zoo.cfg belongs to one server. number: the one in its name. */
static bool is_member_file(const char *path, long number, const char *usual_path)
{
    const char *name = file_name(path);
    json_t *settings = settings_of(path), *usual = settings_of(usual_path);
    bool is_numbered = has_number(settings, number), is_named = names_listed_host(name, settings);
    bool is_same_ensemble = has_servers_of(settings, usual) && has_servers_of(usual, settings);
    json_decref(settings);
    json_decref(usual);

    /* A copy from a host has the name of that host. zoo1.cfg is a member, even if its host is called zoo1. */
    const char *extension = strrchr(name, '.');
    bool ends_with_number = extension && extension > name && isdigit((unsigned char)extension[-1]);
    if (is_named && is_same_ensemble) return is_numbered && ends_with_number;
    return is_numbered || is_named;
}

/* Returns the path of the zoo.cfg in the folder of a file, or NULL. */
static const char *usual_beside(const struct conf_search *found, const char *path)
{
    size_t folder = (size_t)(file_name(path) - path);
    for (const struct found_conf *f = found->items; f < found->items + found->n; f++)
        if (strncmp(f->path, path, folder) == 0 && is_usual(f->path + folder)) return f->path;
    return NULL;
}

/* Returns the number in a file name. That of a date such as 2024-01-02 is its year, because its day can be an id. */
static long number_in(const char *name)
{
    for (const char *at = name; (at = strstr(at, "20")); at++) {
        bool is_year = (at == name || !isdigit((unsigned char)at[-1])) && strspn(at, "0123456789") == 4;
        if (is_year && at[4] && strchr("-_.", at[4]) && strspn(at + 5, "0123456789") == 2) return strtol(at, NULL, 10);
    }
    return conf_last_number(name);
}

/* Old copies of a zoo.cfg, such as zoo-2024.cfg or zk101-backup.cfg, are no members. */
static void skip_copies(struct conf_search *found)
{
    for (struct found_conf *f = found->items; f < found->items + found->n; f++) {
        long number = number_in(file_name(f->path));
        const char *usual = f->kind == FOUND_MEMBER && number >= 0 ? usual_beside(found, f->path) : NULL;
        if (!usual || is_member_file(f->path, number, usual)) continue;
        f->kind = FOUND_SAMPLE;
        found->n_members--;
    }
}

/* Reads the members that the search of `up FOLDER` finds, if there are any. */
static bool read_members(struct original *o, const char *folder, char **why)
{
    struct conf_search found = {0};
    conf_search_add_folder(&found, folder);
    skip_copies(&found);
    char **paths = xcalloc(found.n + 1, sizeof *paths);
    const char *usual = "";
    size_t prefix = strcmp(folder, ".") == 0 ? 0 : strlen(folder);
    for (const struct found_conf *f = found.items; f < found.items + found.n; f++)
        if (is_usual(f->path + prefix + strspn(f->path + prefix, "/"))) usual = f->path;
    size_t n = choose_members(&found, usual, paths);

    /* If zoo.cfg is a member itself, choose_members() takes it alone or not at all. */
    o->skips_usual |= n > 0 && *usual;

    bool ok = true;
    for (size_t i = 0; ok && i < n; i++) {
        const char *inside = paths[i] + prefix;
        ok = read_conf(o, paths[i], inside + strspn(inside, "/"), why);
    }
    free(paths);
    conf_search_free(&found);
    return ok;
}

/* Searches a folder for the members that `up FOLDER` would run, then for zoo.cfg, then for other files of this kind,
 * then for YAML files, then its subfolders: conf/ of a deployment or confs/ of a cluster, or else a folder for each
 * server. YAML files take precedence over the members in subfolders, because containers usually mount those. */
static bool read_folder(struct original *o, const char *path, const char *name, int depth, char **why)
{
    enum { DEPTH_MOST = 3 };
    size_t before = o->n;
    struct folder_list files = list_visible(path);
    char **names = files.names;
    bool has_conf = false, ok = true;
    for (size_t i = 0; i < files.n; i++) has_conf |= is_conf(names[i]);

    if (depth == 0 && has_conf) ok = read_members(o, path, why);
    if (ok && o->n == before) ok = read_files(o, path, name, names, is_usual, why);
    if (ok && o->n == before) ok = read_files(o, path, name, names, is_conf, why);
    if (ok && o->n == before) ok = read_files(o, path, name, names, is_numbered_conf, why);
    bool project = ok && o->n == before && read_project(o, path, name);
    if (ok && o->n == before) ok = read_yaml_files(o, path, name, names, project ? is_other_yaml : is_yaml, why);
    if (ok && o->n == before && depth == 0 && !has_conf) ok = read_members(o, path, why);

    bool deeper = o->n == before && depth < DEPTH_MOST;
    for (int others = 0; others < 2 && !(others && o->n > before); others++) {
        for (size_t i = 0; ok && deeper && names[i]; i++) {
            char *inside = xasprintf("%s/%s", path, names[i]), *shown = xasprintf("%s%s/", name, names[i]);
            bool usual = strcmp(names[i], "conf") == 0 || strcmp(names[i], "confs") == 0;
            if (usual != others && is_folder(inside)) ok = read_folder(o, inside, shown, depth + 1, why);
            free(inside);
            free(shown);
        }
    }
    folder_list_free(&files);
    return ok;
}

/* Stores the texts of the pipes, because the readers open a file several times. */
static bool read_streams(struct original *o, const struct twin_source *source, char **why)
{
    o->streams = json_object();
    for (size_t i = 0; i < source->n && !*why; i++) {
        const char *path = source->paths[i];
        if (!file_is_stream(path)) continue;

        struct bytes text;
        bool is_read = original_read_text(o, &text, path, "zoo.cfg or YAML file", why) == 0;
        struct slice all = bytes_slice(&text);
        if (is_read && all.len <= 0)
            fail_with(why, "%s is empty; check the command that writes to this pipe", file_name(path));
        else if (is_read)
            json_object_set_new_nocheck(o->streams, path, json_stringn_nocheck((const char *)all.p, (size_t)all.len));
        text_free(&text);
    }
    return !*why;
}

/* Reads YAML files as one project, or other files as the configurations of one ensemble. */
static bool read_several(struct original *o, const struct twin_source *source, char **why)
{
    json_t *paths = json_array();
    bool yaml = has_yaml(o, source->paths[0]), ok = true;
    for (size_t i = 0; ok && i < source->n; i++) {
        const char *path = source->paths[i];
        json_array_append_new(paths, json_string_nocheck(path));
        if (!file_is_stream(path) && access(path, R_OK) != 0)
            fail_with(why, "cannot read %s: %s", path, strerror(errno));
        else if (is_folder(path) || has_yaml(o, path) != yaml)
            fail_with(why, "%s: if --like is repeated, its values must all be YAML files, or all be zoo.cfg files",
                      path);
        ok = !*why && (yaml || read_conf(o, path, path, why));
    }
    ok = ok && (!yaml || read_yaml(o, paths, file_name(source->paths[0]), why));
    json_decref(paths);
    return ok;
}

bool original_read(struct original *o, const struct twin_source *source, char **why)
{
    const char *path = source->paths[0];
    assert(source->n > 0);
    if (!read_streams(o, source, why)) return false;

    bool ok = source->n > 1     ? read_several(o, source, why)
              : is_folder(path) ? read_folder(o, path, "", 0, why)
                                : read_file(o, path, file_name(path), why);
    if (o->work >= BASH_WORK_MOST)
        original_add_gap(o, path, "the configuration of the containers that were skipped",
                         "the file is too complex to read completely; use a file with only the ZooKeeper containers",
                         false);
    if (!ok || o->n) return ok && original_choose(o, source->service, why);
    *why = xasprintf("%s contains no configuration of ZooKeeper: neither a zoo.cfg (zoo*.cfg, zk*.cfg, "
                     "zoo*.properties, zoo.cfg.N), nor a container that runs "
                     "ZooKeeper, nor a ConfigMap with zoo.cfg%s%s%s",
                     path, o->doubt ? " (" : "", o->doubt ? o->doubt : "", o->doubt ? ")" : "");
    return false;
}
