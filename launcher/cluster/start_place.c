/* Reads configurations and converts paths for a server with its own working folder or variables. */
#include "launcher/cluster/start_place.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "os/files/assignments.h"
#include "os/files/deployment.h"

static char *copy_text(const char *text)
{
    return text ? xstrdup(text) : NULL;
}

struct start_place start_place_new(const char *base, const char *folder, const char *env_folder)
{
    return (struct start_place){copy_text(base), copy_text(folder), copy_text(env_folder)};
}

struct start_place start_place_copy(const struct start_place *p)
{
    return start_place_new(p->base, p->folder, p->env_folder);
}

void start_place_free(struct start_place *p)
{
    free(p->base);
    free(p->folder);
    free(p->env_folder);
    *p = (struct start_place){0};
}

/* --- paths --- */

char *start_place_from_base(const struct start_place *p, const char *path)
{
    bool needs_base = *path != '/' && p->base && strcmp(p->base, ".") != 0;
    return needs_base ? xasprintf("%s/%s", p->base, path) : xstrdup(path);
}

/* Does the same, and returns an absolute path if the file exists. */
static char *absolute(const struct start_place *p, const char *path)
{
    char *whole = start_place_from_base(p, path), *real = realpath(whole, NULL);
    if (!real) return whole;

    free(whole);
    return real;
}

/* Removes the first name from a path if it is this one. */
static bool take_name(const char **path, const char *name)
{
    size_t len = strcspn(*path, "/");
    if (len != strlen(name) || strncmp(*path, name, len) != 0) return false;

    *path += len + strspn(*path + len, "/");
    return true;
}

char *start_place_resolve(const struct start_place *p, const char *path)
{
    if (!p->folder || *path == '/') return xstrdup(path);

    /* The folder contains no links, so a leading ".." removes its last name. */
    int len = (int)strlen(p->folder);
    for (;;) {
        if (take_name(&path, ".")) continue;
        if (len == 0 || !take_name(&path, "..")) break;
        while (len > 0 && p->folder[len - 1] != '/') len--;
        if (len > 0) len--;
    }

    if (len > 0) return xasprintf("%.*s%s%s", len, p->folder, *path ? "/" : "", path);
    if (*p->folder == '/') return xasprintf("/%s", path);
    return xstrdup(*path ? path : ".");
}

char *start_place_path(const struct start_place *p, const char *path)
{
    if (!p->folder || *path == '/') return xstrdup(path);

    if (*p->folder == '/') {
        char *base = absolute(p, "."), *whole = xasprintf("%s/%s", base, path);
        free(base);
        return whole;
    }

    /* A relative path stays valid if the user renames the cluster's folder. */
    size_t len = strlen(p->folder);
    if (strncmp(path, p->folder, len) == 0 && path[len] == '/') return xstrdup(path + len + 1);

    struct bytes b = {0};
    for (const char *name = p->folder; name; name = strchr(name + 1, '/')) bytes_printf(&b, "../");
    bytes_printf(&b, "%s", path);
    return bytes_text(&b);
}

/* --- variables --- */

char *start_place_env_file(const struct start_place *p, const char *name)
{
    if (!p->env_folder) return NULL;

    char *inside = strcmp(p->env_folder, ".") == 0 ? xstrdup(name) : xasprintf("%s/%s", p->env_folder, name);
    char *path = start_place_from_base(p, inside);
    bool exists = access(path, F_OK) == 0;
    free(path);
    if (exists) return inside;

    free(inside);
    return NULL;
}

static bool has_env_file(const struct start_place *p)
{
    bool has = false;
    for (const char *const *name = assignments_files; *name && !has; name++) {
        char *path = start_place_env_file(p, *name);
        has = path != NULL;
        free(path);
    }
    return has;
}

void start_place_variables(const struct start_place *p, struct deployment_env *env)
{
    *env = (struct deployment_env){0};
    if (!has_env_file(p)) return;

    /* The files often build paths from these two variables, which the owner's shell and zkServer.sh set. */
    char *folder = absolute(p, p->folder ? p->folder : "."), *env_folder = absolute(p, p->env_folder);
    deployment_env_set(env, "PWD", folder);
    deployment_env_set(env, DEPLOYMENT_FOLDER, env_folder);

    deployment_env_read(env, env_folder);
    free(env_folder);
    free(folder);
}

/* --- configurations --- */

/* text: NULL if the file is to be read. */
static int load(const struct start_place *p, struct conf *conf, const char *path, const struct slice *text, char **why)
{
    struct deployment_env env;
    start_place_variables(p, &env);
    char *folder = start_place_from_base(p, p->folder ? p->folder : ".");

    const struct conf_process process = {.folder = strcmp(folder, ".") == 0 ? NULL : folder,
                                         .server_flags = deployment_env_get(&env, CONF_SERVER_FLAGS),
                                         .flags = deployment_env_get(&env, CONF_FLAGS),
                                         .listen = deployment_env_get(&env, CONF_LISTEN)};
    int result = text ? conf_parse_for(conf, path, *text, &process, why) : conf_read_for(conf, path, &process, why);

    free(folder);
    deployment_env_free(&env);
    return result;
}

int start_place_read(const struct start_place *p, struct conf *conf, const char *path, char **why)
{
    return load(p, conf, path, NULL, why);
}

int start_place_parse(const struct start_place *p, struct conf *conf, const char *path, struct slice text, char **why)
{
    return load(p, conf, path, &text, why);
}

/* --- processes --- */

bool start_place_is_plain(const struct start_place *p)
{
    return !p->folder && !has_env_file(p);
}

bool start_place_enter(const struct start_place *p)
{
    struct deployment_env env;
    start_place_variables(p, &env);
    deployment_env_export(&env);
    deployment_env_free(&env);
    if (!p->folder) return true;

    char *folder = start_place_from_base(p, p->folder);
    bool ok = chdir(folder) == 0;
    free(folder);
    return ok;
}
