/* Reads the settings that an original gives to its JVM: on a command line, or in java.env. Source: bin/zkServer.sh and
 * bin/zkEnv.sh (3.9). */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "conf/portability.h"
#include "launcher/twin/read/original.h"
#include "launcher/twin/read/yaml.h"
#include "os/files/assignments.h"
#include "wire/properties.h"

/* --- command lines --- */

/* Returns the key that a system property has in zoo.cfg, or NULL if it does not concern ZooKeeper. */
static const char *key_of_property(const char *property)
{
    static const char prefix[] = "zookeeper.";
    static const char *const others[] = {"jute.maxbuffer", "readonlymode.enabled", "java.security.",
                                         "znode.container."};
    if (strncmp(property, prefix, sizeof prefix - 1) == 0) return property + sizeof prefix - 1;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strncmp(property, others[i], strlen(others[i])) == 0) return property;
    return NULL;
}

static void put_property(struct original_conf *c, const struct property *p, const char *name)
{
    const char *key = key_of_property(p->key);
    if (!key) return;

    const struct conf_option *option = conf_option_find(key);
    const struct original_line *other = original_find(c, key);
    char *place = xasprintf("%s: -D%s", name, p->key);
    if (option && !(option->flags & CONF_PROPERTY))
        original_drop(c, key, p->value, place, "ZooKeeper reads this setting only from zoo.cfg");
    else if (!other)
        original_put(c, key, p->value, place);
    else if (strcmp(other->value, p->value) != 0)
        original_drop(c, key, p->value, place,
                      "another line of the copied configuration takes precedence over this JVM option");
    else
        free(place);

    /* With the prefix, a property such as zookeeper.jute.maxbuffer has no effect. */
    bool is_read = (!option || option->flags & CONF_PROPERTY) && (key == p->key || !conf_is_bare_property(key));
    if (is_read) original_confirm(c, key, p->value);
}

void original_put_flags(struct original_conf *c, const char *flags, const char *name)
{
    struct properties props = {0};
    char *words = xstrdup(flags);
    for (char *p = words; *p; p++)
        if (*p == '"' || *p == '\'') *p = ' ';
    properties_take_flags(&props, words);

    for (size_t i = 0; i < props.count; i++) put_property(c, &props.items[i], name);
    for (size_t i = 0; i < props.n_replaced; i++) put_property(c, &props.replaced[i], name);
    properties_free(&props);
    free(words);
}

/* --- java.env --- */

/* The variables of the scripts begin empty, because the environment of this process is not that of the original. */
struct java_env {
    struct original *o;
    char *file;        /* the place of the script that is read */
    json_t *variables; /* their values by name */
    json_t *files;     /* the place of the last assignment to each variable */
};

static const char *get_variable(void *arg, const char *name)
{
    const struct java_env *e = arg;
    return json_string_value(json_object_get(e->variables, name));
}

static void set_variable(void *arg, const char *name, const char *value)
{
    struct java_env *e = arg;
    json_object_set_new(e->variables, name, json_string_nocheck(value));
    json_object_set_new(e->files, name, json_string_nocheck(e->file));
}

/* The gap has only the first word, because the rest of the line may contain a password. */
static void add_skipped(void *arg, int line, struct slice text)
{
    struct java_env *e = arg;
    char *words = xasprintf("%.*s", SLICE_ARG(text)), *place = xasprintf("%s:%d", e->file, line);
    const char *first = words + (strncmp(words, "export ", 7) == 0 ? 7 : 0);
    char *what = xasprintf("the effect of `%.*s`", (int)strcspn(first, "= \t"), first);
    original_add_gap(e->o, place, what,
                     "only a shell can evaluate this line; if it changes an option of the JVM, add the setting with "
                     "--set",
                     false);
    free(what);
    free(place);
    free(words);
}

void original_put_java_env(struct original *o, struct original_conf *c, const char *prefix, original_neighbour *read,
                           const void *arg)
{
    struct java_env e = {.o = o, .variables = json_object(), .files = json_object()};
    for (const char *const *name = assignments_files; *name; name++) {
        char *text = read(arg, *name);
        if (!text) continue;
        e.file = xasprintf("%s%s", prefix, *name);
        assignments_read(slice_str(text), &(struct assignments_scope){get_variable, set_variable, add_skipped, &e});
        o->work += strlen(text);
        free(e.file);
        free(text);
    }

    /* JVMFLAGS comes last on the command line, so it takes precedence. */
    original_put_flags(c, yaml_text(e.variables, CONF_FLAGS), yaml_text(e.files, CONF_FLAGS));
    original_put_flags(c, yaml_text(e.variables, CONF_SERVER_FLAGS), yaml_text(e.files, CONF_SERVER_FLAGS));
    json_decref(e.variables);
    json_decref(e.files);
}
