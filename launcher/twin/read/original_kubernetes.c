/* Finds ZooKeeper servers in Kubernetes objects: a zoo.cfg in a ConfigMap, a custom resource, or containers. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/twin/bash/bash.h"
#include "launcher/twin/read/original_container.h"
#include "launcher/twin/read/words.h"
#include "launcher/twin/read/yaml.h"

/* Returns true if the text is a zoo.cfg, and not another file in the ConfigMap. */
static bool is_zoo_cfg(const char *name, const char *text)
{
    size_t len = strlen(name);
    bool script = (len > 3 && strcmp(name + len - 3, ".sh") == 0) || strncmp(text, "#!", 2) == 0 ||
                  strstr(text, "echo ") || strstr(text, "printf ") || strstr(text, "<<");
    return !script && (strstr(text, "tickTime") || strstr(text, "clientPort")) && strstr(text, "dataDir");
}

static bool put_config_map(struct original *o, const json_t *object, const char *file, char **why)
{
    const char *name;
    json_t *text;
    bool ok = true;
    json_object_foreach(json_object_get(object, "data"), name, text)
    {
        const char *conf = json_string_value(text);
        if (!ok || !conf || !is_zoo_cfg(name, conf)) continue;
        char *place = xasprintf("%s, %s", file, name);
        struct original_conf *c = original_add(o);
        c->evidence = EVIDENCE_CONFIG_MAP;
        ok = original_put_text(c, slice_str(conf), place, true, why);
        free(place);
    }
    return ok;
}

#define RESOLVED                                                                                                       \
    "use a file that contains the missing definition, such as the output of `helm template` or of "                    \
    "`kubectl get configmap,statefulset -o yaml`"

enum { ENTRY_WORK = 256 }; /* for each variable and file, because many containers can use one large ConfigMap */

/* The variables of a container. */
struct variables {
    const json_t *maps; /* the data of all ConfigMaps, by their names */
    json_t *all;        /* texts by name */
    json_t *hidden;     /* its keys are the names of variables with unknown values */
    json_t *gaps;       /* texts */
    bool decisive;      /* a gap may contain the list of servers */
    size_t *work;
};

/* Returns a text in which $(NAME) is replaced by an earlier variable, and $$ by $; a new reference. */
static json_t *with_variables(const struct variables *v, const char *text)
{
    enum { NAME_MOST = 256, GROWTH_MOST = 1 << 16 }; /* values can multiply */
    struct bytes b = {0};
    for (const char *p = text; *p;) {
        const char *end = strncmp(p, "$(", 2) == 0 ? memchr(p, ')', strnlen(p, NAME_MOST)) : NULL;
        char *other = end ? xasprintf("%.*s", (int)(end - p - 2), p + 2) : NULL;
        const json_t *known = other ? json_object_get(v->all, other) : NULL;
        if (b.len + json_string_length(known) > (size_t)(p - text) + GROWTH_MOST || *v->work >= BASH_WORK_MOST)
            known = NULL;
        *v->work += json_string_length(known);
        bytes_put(&b, known ? json_string_value(known) : p, known ? json_string_length(known) : 1);
        p = known ? end + 1 : p + 1 + (strncmp(p, "$$", 2) == 0);
        free(other);
    }
    json_t *result = json_stringn_nocheck(b.len ? (const char *)b.data : "", b.len);
    bytes_free(&b);
    return result;
}

static void add_gap(struct variables *v, const char *kind, const char *name, bool decisive)
{
    v->decisive |= decisive;
    char *text = xasprintf("%s %s", kind, name);
    json_array_append_new(v->gaps, json_string(text));
    free(text);
}

/* Adds the variables of an entry of `envFrom`. */
static void put_source(struct variables *v, const json_t *source)
{
    const json_t *of_map = json_object_get(source, "configMapRef"), *secret = json_object_get(source, "secretRef");
    const json_t *data = json_object_get(v->maps, yaml_text(of_map, "name"));
    const char *key;
    json_t *value;
    if (of_map && !json_is_object(data)) add_gap(v, "ConfigMap", yaml_text(of_map, "name"), true);
    if (secret) add_gap(v, "Secret", yaml_text(secret, "name"), false);
    json_object_foreach((json_t *)data, key, value)
    {
        if (*v->work >= BASH_WORK_MOST) return;
        char *name = xasprintf("%s%s", yaml_text(source, "prefix"), key);
        *v->work += ENTRY_WORK + strlen(name);
        if (json_is_string(value)) json_object_set(v->all, name, value);
        free(name);
    }
}

/* Adds an entry of `env`. A field of the pod, such as its name, is only known when it runs. */
static void put_entry(struct variables *v, const json_t *entry)
{
    const json_t *from = json_object_get(entry, "valueFrom"), *ref = json_object_get(from, "configMapKeyRef");
    const json_t *value = json_object_get(json_object_get(v->maps, yaml_text(ref, "name")), yaml_text(ref, "key"));
    const char *name = yaml_text(entry, "name");
    json_object_del(v->hidden, name);
    if (from && !json_is_string(value)) {
        json_object_set_new(v->hidden, name, json_true());
        json_object_del(v->all, name);
    }
    if (!from)
        json_object_set_new(v->all, name, with_variables(v, yaml_text(entry, "value")));
    else if (json_is_string(value))
        json_object_set_new(v->all, name, json_string(json_string_value(value)));
    else if (ref)
        add_gap(v, "ConfigMap", yaml_text(ref, "name"), strstr(name, "SERVERS") != NULL);
    else if (strncmp(name, "ZOO", 3) == 0 && !strstr(name, "_ID"))
        add_gap(v, "variable", name, strstr(name, "SERVERS") != NULL);
}

/* `env` has priority over `envFrom`. */
static struct variables container_variables(const json_t *maps, const json_t *container, size_t *work)
{
    struct variables v = {maps, json_object(), json_object(), json_array(), false, work};
    json_t *entry;
    size_t i;
    json_array_foreach(json_object_get(container, "envFrom"), i, entry) put_source(&v, entry);
    json_array_foreach(json_object_get(container, "env"), i, entry) put_entry(&v, entry);
    return v;
}

/* Returns the words of `command` or `args`, a new reference, or NULL if the container has none. */
static json_t *command_words(const struct variables *v, const json_t *list)
{
    json_t *words = json_array_size(list) ? json_array() : NULL;
    for (size_t i = 0; i < json_array_size(list); i++)
        json_array_append_new(words, with_variables(v, yaml_item(list, i)));
    return words;
}

/* Adds a key of a ConfigMap, which has this path in its volume, if the mount includes it. */
static void put_mounted_key(json_t *files, const json_t *mount, const char *path, json_t *content)
{
    const char *only = yaml_text(mount, "subPath"), *at = yaml_text(mount, "mountPath");
    if (!json_is_string(content) || (*only && strcmp(only, path) != 0)) return;
    bool joins = !*only && *at && at[strlen(at) - 1] != '/';
    char *target = xasprintf("%s%s%s", at, joins ? "/" : "", *only ? "" : path);
    json_array_append_new(files, json_pack("{s:s, s:O}", "target", target, "content", content));
    free(target);
}

/* Returns the files that a container gets from ConfigMaps. volumes: those of the pod, by name. */
static json_t *mounted_files(const json_t *maps, const json_t *volumes, const json_t *container, size_t *work)
{
    json_t *files = json_array(), *mount, *v;
    const char *key;
    size_t i, k;
    json_array_foreach(json_object_get(container, "volumeMounts"), i, mount)
    {
        const json_t *volume = json_object_get(volumes, yaml_text(mount, "name")),
                     *source = json_object_get(volume, "configMap");
        json_t *data = json_object_get(maps, yaml_text(source, "name")), *items = json_object_get(source, "items");
        *work +=
            (ENTRY_WORK + strlen(yaml_text(mount, "mountPath"))) * (json_array_size(items) + json_object_size(data));
        if (*work >= BASH_WORK_MOST) break;
        if (source ? !json_is_object(data) : json_object_get(volume, "secret") || json_object_get(volume, "projected"))
            json_array_append_new(files, json_pack("{s:s, s:o}", "target", yaml_text(mount, "mountPath"), "absent",
                                                   json_sprintf("volume %s", yaml_text(mount, "name"))));
        json_array_foreach(items, k, v)
            put_mounted_key(files, mount, yaml_text(v, "path"), json_object_get(data, yaml_text(v, "key")));
        json_object_foreach(json_array_size(items) ? NULL : data, key, v) put_mounted_key(files, mount, key, v);
    }
    return files;
}

/* What the containers of a workload have in common. */
struct pod {
    struct original *o;
    const char *file;
    const json_t *maps;
    json_t *volumes; /* by name */
    json_t *kept;    /* owns the parts of the containers */
};

static json_t *keep(struct pod *pod, json_t *part)
{
    json_array_append_new(pod->kept, part);
    return part;
}

/* Returns a container of the pod, and its variables in *v. Both are valid as long as the pod. */
static struct container read_container(struct pod *pod, const json_t *container, struct variables *v)
{
    *v = container_variables(pod->maps, container, &pod->o->work);
    keep(pod, v->gaps);
    return (struct container){.o = pod->o,
                              .file = pod->file,
                              .name = yaml_text(container, "name"),
                              .image = yaml_text(container, "image"),
                              .environment = keep(pod, v->all),
                              .hidden = keep(pod, v->hidden),
                              .files = keep(pod, mounted_files(pod->maps, pod->volumes, container, &pod->o->work)),
                              .entrypoint = keep(pod, command_words(v, json_object_get(container, "command"))),
                              .command = keep(pod, command_words(v, json_object_get(container, "args")))};
}

/* Reads the containers and the number of replicas of a StatefulSet or Deployment. */
static bool put_workload(struct original *o, const json_t *object, const json_t *maps, const char *file, char **why)
{
    const json_t *spec = json_object_get(object, "spec"),
                 *parts = json_object_get(json_object_get(spec, "template"), "spec");
    const json_t *first = json_object_get(parts, "initContainers");
    const char *replicas = yaml_text(spec, "replicas");
    char *workload =
        xasprintf("%s/%s", strcmp(yaml_text(object, "kind"), "Deployment") ? "statefulset" : "deployment", o->owner);
    char *exec = container_command("kubectl exec", "", workload);
    struct pod pod = {o, file, maps, json_object(), json_array()};
    struct container *inits = xcalloc(json_array_size(first) + 1, sizeof *inits);
    struct variables v;
    json_t *item;
    size_t i;
    bool ok = true;
    json_array_foreach(json_object_get(parts, "volumes"), i, item)
        json_object_set(pod.volumes, yaml_text(item, "name"), item);
    json_array_foreach(first, i, item) inits[i] = read_container(&pod, item, &v);
    json_array_foreach(json_object_get(parts, "containers"), i, item)
    {
        struct container of = read_container(&pod, item, &v);
        size_t before = o->n;
        of.inits = inits;
        of.n_inits = json_array_size(first);
        char *inside = container_command(exec, "-c", of.name), *whole = xasprintf("%s --", inside);
        of.exec = whole;
        of.pods = *replicas ? strtoul(replicas, NULL, 10) : 1;
        ok = ok && container_put(&of, why);
        free(whole);
        free(inside);
        for (size_t k = 0; o->n > before && k < json_array_size(v.gaps); k++)
            original_add_gap(o, file, yaml_item(v.gaps, k), RESOLVED, v.decisive);
    }
    free(exec);
    free(workload);
    free(inits);
    json_decref(pod.volumes);
    json_decref(pod.kept);
    return ok;
}

/* Adds the settings of a ZookeeperCluster, whose pods an operator creates. Most of them have the names of zoo.cfg. */
static void put_settings(struct original_conf *c, const json_t *settings, const char *file)
{
    const char *name;
    json_t *v;
    json_object_foreach((json_t *)settings, name, v)
    {
        const char *key = strcmp(name, "autoPurgeSnapRetainCount") == 0 ? "autopurge.snapRetainCount"
                          : strcmp(name, "autoPurgePurgeInterval") == 0 ? "autopurge.purgeInterval"
                                                                        : name;
        if (json_is_string(v)) original_put(c, key, json_string_value(v), xasprintf("%s, config: %s", file, name));
    }
}

/* Adds the servers of Stackable's operator, which are divided into role groups. */
static void put_role_groups(struct original *o, const json_t *servers, const char *file)
{
    struct original_conf *c = original_add(o);
    c->evidence = EVIDENCE_VARIABLES;
    c->remedy = xstrdup("give the zoo.cfg of the ConfigMap that the operator has created to --like");

    const char *name;
    json_t *group;
    json_object_foreach(json_object_get(servers, "roleGroups"), name, group)
    {
        const char *replicas = yaml_text(group, "replicas");
        c->pods += *replicas ? strtoul(replicas, NULL, 10) : 1;
    }

    static const char *const keys[] = {"tickTime", "initLimit", "syncLimit"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        const char *value = yaml_text(json_object_get(servers, "config"), keys[i]);
        if (*value) original_put(c, keys[i], value, xasprintf("%s, config: %s", file, keys[i]));
    }
    put_settings(c, json_object_get(json_object_get(servers, "configOverrides"), "zoo.cfg"), file);
    original_put_defaults(c, "clientPort=2181", "default of the operator");
    original_add_gap(o, file, "the defaults of the operator, and the settings of each role group", c->remedy, false);
}

static void put_custom(struct original *o, const json_t *object, const char *file)
{
    const json_t *spec = json_object_get(object, "spec");
    if (json_object_get(spec, "servers")) {
        put_role_groups(o, json_object_get(spec, "servers"), file);
        return;
    }

    size_t replicas = strtoul(yaml_text(spec, "replicas"), NULL, 10);
    const json_t *config = json_object_get(spec, "config");
    struct original_conf *c = original_add(o);
    c->pods = replicas ? replicas : 3; /* the operator's default */
    char *pod = xasprintf("%s-0", o->owner), *exec = container_command("kubectl exec", "", pod);
    c->evidence = EVIDENCE_VARIABLES; /* a ConfigMap can replace the operator's file */
    c->remedy = xasprintf(
        "copy the real file with `%s -- cat /data/conf/zoo.cfg > zoo.cfg`, and give that file to --like", exec);
    free(exec);
    free(pod);
    put_settings(c, config, file);
    put_settings(c, json_object_get(config, "additionalConfig"), file);

    const char *api = yaml_text(object, "apiVersion");
    if (*api && !strstr(api, "pravega.io/"))
        original_add_gap(o, file, "the defaults of this operator; those of Pravega's are used", c->remedy, false);

    /* Source: makeZkConfigString() and withDefaults() of pravega/zookeeper-operator. */
    original_put_defaults(c,
                          "tickTime=2000 initLimit=10 syncLimit=2 snapCount=10000 autopurge.purgeInterval=1 "
                          "standaloneEnabled=false reconfigEnabled=true skipACL=yes "
                          "4lw.commands.whitelist=cons,envi,conf,crst,srvr,stat,mntr,ruok",
                          "default of the operator");
}

static bool put_object(struct original *o, const json_t *object, const json_t *maps, const char *file, char **why)
{
    const char *kind = yaml_text(object, "kind");
    bool ok = true;
    o->owner = yaml_text(json_object_get(object, "metadata"), "name");
    if (has_word("StatefulSet Deployment", kind)) ok = put_workload(o, object, maps, file, why);
    if (strcmp(kind, "ZookeeperCluster") == 0) put_custom(o, object, file);
    if (strcmp(kind, "ConfigMap") == 0) ok = put_config_map(o, object, file, why);
    o->owner = NULL;
    return ok;
}

static const char *inside_of(const json_t *object)
{
    return strcmp(yaml_text(object, "kind"), "Template") == 0 ? "objects" : "items";
}

/* Does the same for all objects, also for those in lists and templates. */
static bool each_object(struct original *o, const json_t *objects, const json_t *maps, const char *file, char **why)
{
    json_t *object, *inner;
    size_t i, k;
    bool ok = true;
    json_array_foreach(objects, i, object)
    {
        ok = ok && put_object(o, object, maps, file, why);
        json_array_foreach(json_object_get(object, inside_of(object)), k, inner) ok =
            ok && put_object(o, inner, maps, file, why);
    }
    return ok;
}

void kubernetes_collect_maps(json_t *maps, const json_t *objects)
{
    json_t *object;
    size_t i;
    json_array_foreach(objects, i, object)
    {
        const char *name = yaml_text(json_object_get(object, "metadata"), "name");
        json_t *data = json_object_get(object, "data");
        const json_t *before = json_object_get(maps, name);
        if (strcmp(yaml_text(object, "kind"), "ConfigMap") == 0 && data)
            json_object_set(maps, name, before && !json_equal(before, data) ? json_null() : data);
        const json_t *inner = json_object_get(object, inside_of(object));
        if (inner) kubernetes_collect_maps(maps, inner);
    }
}

bool kubernetes_put(struct original *o, const json_t *objects, const char *file, char **why)
{
    json_t *maps = json_object();
    kubernetes_collect_maps(maps, objects);
    json_object_update_missing(maps, (json_t *)o->maps);
    bool ok = each_object(o, objects, maps, file, why);
    json_decref(maps);
    return ok;
}
