/* Recognises a container that runs ZooKeeper, and determines its settings: from its volumes, its variables, and the
 * files that its scripts write. A setting is certain only if all runs of the scripts agree on it. */
#include "launcher/twin/read/original_container.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/twin/bash/bash.h"
#include "launcher/twin/read/words.h"
#include "launcher/twin/read/yaml.h"
#include "os/files/image_variables.h"

#define OFFICIAL_CONF "/conf/zoo.cfg"

/* The scripts of other programs must not use up the work that is left for those of ZooKeeper. */
enum { RUNS_MOST = 1024, FOREIGN_RUNS_MOST = 16 };
enum { CONF_PATH_MOST = 256 };

/* A container while its scripts are read. */
struct reading {
    const struct container *of;
    struct bash script;
    struct original_conf conf; /* the union of the runs with the best end */
    enum bash_end end;         /* of these runs */
    size_t runs;               /* their number */
    size_t doubt;              /* the place of a command that can change any setting; 0: none */
};

/* --- images --- */

static bool has_image_of_zookeeper(const struct container *of)
{
    return name_matches(of->image, "*zookeeper") || name_matches(of->image, "*zookeeper[:@]*");
}

static bool has_variable(const struct container *of, const char *names)
{
    const char *name;
    json_t *v;
    json_object_foreach((json_t *)of->environment, name, v) if (has_word(names, name)) return true;
    return false;
}

/* A client can have the list of servers and the port, but it has no id. */
static bool is_named_like_a_server(const struct container *of)
{
    return has_image_of_zookeeper(of) || has_variable(of, "ZOO_MY_ID ZOO_SERVER_ID ZOOKEEPER_SERVER_ID ZOO_TICK_TIME");
}

static bool may_be_server(const struct container *of)
{
    return is_named_like_a_server(of) || has_variable(of, "ZOO_SERVERS ZOOKEEPER_CLIENT_PORT");
}

static enum image_kind kind_of_image(const struct container *of)
{
    if (strstr(of->image, "confluent")) return IMAGE_OTHER;
    if (strstr(of->image, "debezium")) return IMAGE_DEBEZIUM;
    if (strstr(of->image, "bitnami")) return IMAGE_BITNAMI;
    return name_matches(of->image, "zookeeper*") ? IMAGE_OFFICIAL : IMAGE_OTHER;
}

/* Returns true if the image is one whose defaults and variables original_variables.c describes. */
static bool is_described(const struct container *of, enum image_kind kind)
{
    static const char *const patterns[] = {"zookeeper",           "zookeeper[:@]*", "docker.io/zookeeper*",
                                           "*library/zookeeper*", "31z4/*",         "*confluent*"};
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], of->image, 0) == 0) return true;
    return kind != IMAGE_OTHER && kind != IMAGE_OFFICIAL;
}

/* Returns the variables that the image defines, a new reference. */
static json_t *image_defaults(const struct container *of)
{
    if (kind_of_image(of) != IMAGE_OFFICIAL) return NULL;
    json_t *all = json_pack("{s:s, s:s, s:s}", "ZOO_CONF_DIR", "/conf", "ZOOCFGDIR", "/conf", "ZOO_LOG_DIR", "/logs");
    for (const struct image_variable *v = image_variables; v->name; v++)
        json_object_set_new(all, v->name, json_string(v->preset));
    return all;
}

/* Returns the mounted script that replaces the entrypoint of the image, or NULL. */
static json_t *mounted_entrypoint(const struct container *of)
{
    for (size_t i = 0; i < json_array_size(of->files); i++) {
        const json_t *file = json_array_get(of->files, i);
        if (fnmatch("/*entrypoint.sh", yaml_text(file, "target"), FNM_PATHNAME) == 0)
            return json_object_get(file, "target");
    }
    return NULL;
}

/* Returns true if the entrypoint of the image `zookeeper` converts the variables before the command runs. */
static bool converts_first(const struct container *of)
{
    return kind_of_image(of) == IMAGE_OFFICIAL && !of->entrypoint && !mounted_entrypoint(of);
}

/* Returns a mounted file, or the zoo.cfg that the entrypoint has written. */
static char *read_file(const void *container, const char *path)
{
    const struct container *of = container;
    char *text = mounts_read(of, path);
    if (text || strcmp(path, OFFICIAL_CONF) != 0 || !converts_first(of)) return text;
    struct original_conf c = {0};
    struct bytes b = {0};
    for (const struct image_variable *v = image_variables; v->name; v++)
        original_put(&c, v->key, v->preset, xstrdup(""));
    variables_put(of, &c, of->environment, IMAGE_OFFICIAL);
    for (size_t i = 0; i < c.n; i++)
        if (!c.lines[i].unused) bytes_printf(&b, "%s=%s\n", c.lines[i].key, c.lines[i].value);
    of->o->work += 32 * json_object_size(of->environment);
    original_conf_free(&c);
    return bytes_text(&b);
}

/* --- the programs of images --- */

static const struct program {
    const char *name, *next; /* patterns of two consecutive words; a name without a slash matches in any folder */
    enum bash_role role;
    enum image_kind kind;
    size_t conf;  /* distance of the configuration from the name; 0: there is none */
    bool generic; /* the images of other servers have the same program */
} programs[] = {
    {"zkServer*", "start*", BASH_ROLE_SERVER, IMAGE_OTHER, 2, false},
    {"*.QuorumPeerMain", "*", BASH_ROLE_SERVER, IMAGE_OTHER, 1, false},
    {"start-zookeeper", "*", BASH_ROLE_SERVER, IMAGE_OTHER, 0, false},
    {"pulsar", "zookeeper", BASH_ROLE_SERVER, IMAGE_PULSAR, 0, false},
    {"zookeeper-server-start*", "-daemon", BASH_ROLE_SERVER, IMAGE_KAFKA, 2, false},
    {"zookeeper-server-start*", "*", BASH_ROLE_SERVER, IMAGE_KAFKA, 1, false},
    {"/etc/confluent/docker/run", "*", BASH_ROLE_SERVER, IMAGE_OTHER, 0, true},
    {"/opt/bitnami/scripts/zookeeper/run.sh", "*", BASH_ROLE_SERVER, IMAGE_OTHER, 0, false},
    {"/entrypoint.sh", "run.sh", BASH_ROLE_SERVER, IMAGE_OTHER, 0, true},
    {"zkGenConfig.sh", "*", BASH_ROLE_SETUP, IMAGE_KUBERNETES, 0, false},
    {"apply-config-from-env.py", "*", BASH_ROLE_SETUP, IMAGE_OTHER, 0, false},
    {"generate-zookeeper-config.sh", "*", BASH_ROLE_SETUP, IMAGE_OTHER, 0, false},
};

/* Returns the row for a command, or NULL. conf receives the path of its configuration, or "". */
static const struct program *find_program(const json_t *words, char conf[CONF_PATH_MOST])
{
    for (size_t w = 0; w < json_array_size(words); w++) {
        for (const struct program *p = programs; p < programs + sizeof programs / sizeof *programs; p++) {
            const char *word = yaml_item(words, w);
            size_t option = strcmp(yaml_item(words, w + 1), "--config") == 0 ? 2 : 0; /* of zkServer.sh */
            if (!(*p->name == '/' ? strcmp(word, p->name) == 0 : name_matches(word, p->name)) ||
                !name_matches(yaml_item(words, w + option + 1), p->next))
                continue;
            const char *file = p->conf ? yaml_item(words, w + option + p->conf) : "";
            bool joins = option && !strchr(file, '/');
            snprintf(conf, CONF_PATH_MOST, "%s%s%s", joins ? yaml_item(words, w + 2) : "", joins ? "/" : "",
                     joins && !*file ? "zoo.cfg" : file);
            return p;
        }
    }
    return NULL;
}

static enum bash_role role_of(const json_t *words)
{
    char conf[CONF_PATH_MOST];
    const struct program *p = find_program(words, conf);
    const char *first = yaml_item(words, 0);
    if (!p) return BASH_ROLE_UNKNOWN;
    if (name_matches(first, path_name(p->name)) ||
        has_word("java sh bash docker-entrypoint.sh entrypoint.sh", path_name(first)))
        return p->role;
    return p->role == BASH_ROLE_SERVER ? BASH_ROLE_WRAPPER : BASH_ROLE_UNKNOWN;
}

/* How a run starts the server. */
struct server_start {
    const json_t *words; /* NULL: it starts none, or the default command of the image does */
    enum image_kind kind;
    char conf[CONF_PATH_MOST]; /* the path in the command, or "" */
};

static struct server_start find_start(const struct reading *r)
{
    struct server_start start = {.kind = kind_of_image(r->of), .conf = ""};
    json_t *words;
    size_t i;
    json_array_foreach(r->script.programs, i, words)
    {
        const struct program *p = find_program(words, start.conf);
        assert(p); /* the script lists only the programs with a role */
        if (p->kind != IMAGE_OTHER && !strstr(r->of->image, "confluent")) start.kind = p->kind;
        if (p->role == BASH_ROLE_SERVER && (!p->generic || may_be_server(r->of))) start.words = words;
    }
    const char *folder = yaml_text(r->script.environment, "ZOOCFGDIR");
    if (!*start.conf && *folder) snprintf(start.conf, sizeof start.conf, "%s/zoo.cfg", folder);
    return start;
}

/* --- unknown parts --- */

/* Returns the path of the configuration in an image. */
static const char *usual_conf(const struct container *of, enum image_kind kind)
{
    if (strstr(of->image, "confluent")) return "/etc/kafka/zookeeper.properties";
    if (kind == IMAGE_BITNAMI) return "/opt/bitnami/zookeeper/conf/zoo.cfg";
    return kind == IMAGE_PULSAR ? "conf/zookeeper.conf" : OFFICIAL_CONF;
}

/* Sets the command that copies the real configuration, unless it is set. path: in the container, or "". */
static void set_remedy(struct reading *r, enum image_kind kind, const char *path)
{
    const char *usual = usual_conf(r->of, kind);
    if (r->conf.remedy) return;
    char *command = container_command(r->of->exec, "cat", *path && !strchr(path, *BASH_MARK) ? path : usual);
    r->conf.remedy = xasprintf("copy the real file with `%s > zoo.cfg`, and give that file to --like", command);
    free(command);
}

/* Adds a gap for a place in a script. The first word of its command follows the text `before`. */
static void add_gap(const struct reading *r, size_t place, const char *before, bool decisive)
{
    assert(place > 0 && place < r->script.n_places);
    const struct bash_place *p = &r->script.places[place];
    char *where = xasprintf("%s, %s", r->of->file, p->where), *what = xasprintf("%s`%s`", before, p->text);
    original_add_gap(r->of->o, where, what, r->conf.remedy, decisive);
    free(what);
    free(where);
}

/* Returns a copy of a text in which each mark is a '?'. */
static char *without_marks(const char *text)
{
    char *copy = xstrdup(text), *to = copy;
    for (const char *p = text; *p; p += *p == *BASH_MARK ? strnlen(p, BASH_MARK_BYTES) : 1)
        *to++ = *p == *BASH_MARK ? '?' : *p;
    *to = '\0';
    return copy;
}

static bool is_member_key(const char *key)
{
    return strncmp(key, "server.", 7) == 0 || strncmp(key, "group.", 6) == 0 || strncmp(key, "weight.", 7) == 0;
}

/* Moves the lines of a run to `to`, and replaces their marks. A line with an unknown key can be any setting. Of a
 * server line, a twin needs only the role, which follows the last colon. */
static void take_marked(struct reading *r, struct original_conf *to, struct original_conf *from)
{
    for (size_t i = 0; i < from->n; i++) {
        const struct original_line *old = &from->lines[i];
        size_t in_key = bash_unknown_at(&r->script, old->key), in_value = bash_unknown_at(&r->script, old->value);
        bool server = strncmp(old->key, "server.", 7) == 0;
        if (is_member_key(old->key) && (in_key || (in_value && !server))) {
            to->list_unknown = true;
            add_gap(r, in_key ? in_key : in_value, "the list of servers that the start script writes after ", true);
            continue;
        }
        if (in_key && !r->doubt) r->doubt = in_key;
        if (in_key) continue;
        char *value = without_marks(old->value);
        struct original_line *l =
            original_put(to, old->key, value,
                         in_value && !server ? xasprintf("%s, %s", r->of->file, r->script.places[in_value].where)
                                             : xstrdup(old->place));
        l->unused = old->unused;
        l->property = old->property;
        if (in_value && !server) l->certainty = LINE_UNKNOWN;
        if (in_value && server && !strpbrk(strrchr(old->value, *BASH_MARK), ":") && !strchr(old->value, ';'))
            l->certainty = LINE_DOUBTFUL;
        free(value);
    }
    for (size_t i = 0; i < from->n_dropped; i++) {
        const struct original_line *old = &from->dropped[i];
        char *key = without_marks(old->key), *value = without_marks(old->value);
        original_drop(to, key, value, xstrdup(old->place), old->unused);
        free(key);
        free(value);
    }
    to->list_unknown |= from->list_unknown;
    to->count = from->count;
    original_conf_free(from);
}

/* --- the settings of one run --- */

/* Returns how well a written file fits as the configuration: 0 (not at all) to 3. Its name may be unknown. */
static int conf_rank(const char *path, const char *text, const char *named)
{
    const char *extension = strrchr(path_name(path), '.');
    bool has_key = strstr(text, "dataDir=") || strstr(text, "tickTime=") || strstr(text, "clientPort=");
    if (strcmp(path, *named ? named : OFFICIAL_CONF) == 0) return 3;
    if (*named ? strcmp(path_name(path), path_name(named)) == 0 : is_conf_name(path)) return 2;
    return is_conf_name(path) || name_matches(path, "zoo*.cfg") ||
           (has_key && (!extension || has_word(".cfg .conf .properties", extension)));
}

/* Returns the path of the written file that the server reads, or NULL. *certain is false if that is a guess. */
static const char *written_conf(const struct reading *r, struct server_start start, const char *mounted, bool *certain)
{
    const char *path, *best = NULL;
    int best_rank = 0, ties = 0;
    json_t *text;
    json_object_foreach(r->script.files, path, text)
    {
        int rank = json_is_string(text) ? conf_rank(path, json_string_value(text), start.conf) : 0;
        ties = rank > best_rank ? 0 : ties + (rank == best_rank);
        if (rank > best_rank) best = path;
        if (rank > best_rank) best_rank = rank;
    }
    /* The server of the image `zookeeper` reads /conf. Only another container can reach that folder by another path. */
    bool fixed = (*start.conf == '/' || (!*start.conf && start.kind == IMAGE_OFFICIAL)) && !r->of->n_inits;
    *certain = !best || best_rank == 3 ||
               (best_rank == 2 && !ties && !(fixed && *best == '/') &&
                (!mounted || *best != '/' || strcmp(best, mounted) == 0));
    return best;
}

/* Adds the lines of a written file, and of the list of servers beside it. */
static bool put_written(const struct reading *r, struct original_conf *c, const char *conf, char **why)
{
    const json_t *files = r->script.files;
    const char *path;
    json_t *text;
    char *place = xasprintf("%s, %s: script", r->of->file, r->of->name);
    bool ok = !conf || original_put_text(c, slice_str(yaml_text(files, conf)), place, false, why);
    json_object_foreach((json_t *)files, path, text)
    {
        const struct original_line *dynamic = original_find(c, "dynamicConfigFile");
        if (!ok || !json_is_string(text)) continue;
        if (dynamic && strcmp(path_name(dynamic->value), path_name(path)) == 0)
            ok = original_put_text(c, slice_str(json_string_value(text)), place, false, why);
    }
    free(place);
    return ok;
}

struct neighbours {
    const struct reading *r;
    const char *conf; /* the path of the server's configuration in the container */
};

/* Returns a file that a script has written, or else the one that is mounted next to the configuration. */
static char *read_neighbour(const void *arg, const char *name)
{
    const struct neighbours *n = arg;
    const char *path;
    json_t *text;
    json_object_foreach(n->r->script.files, path, text)
    {
        if (json_is_string(text) && strcmp(path_name(path), name) == 0) return xstrdup(json_string_value(text));
    }

    char *mounted = xasprintf("%.*s%s", (int)(path_name(n->conf) - n->conf), n->conf, name);
    char *content = mounts_read(n->r->of, mounted);
    free(mounted);
    return content;
}

static void put_java_env(const struct reading *r, struct original_conf *c, const char *conf)
{
    char *prefix = xasprintf("%s, %s: ", r->of->file, r->of->name);
    original_put_java_env(r->of->o, c, prefix, read_neighbour, &(struct neighbours){r, conf});
    free(prefix);
}

/* Adds the settings from the variables, and a gap for each variable that a script computes. */
static void put_variables(struct reading *r, struct original_conf *c, const json_t *all, enum image_kind kind)
{
    const char *name;
    json_t *v;
    json_object_foreach((json_t *)all, name, v)
    {
        size_t place = json_is_string(v) ? bash_unknown_at(&r->script, json_string_value(v)) : 0;
        if (!place || json_object_get(r->of->hidden, name) || !variables_is_setting(name, kind)) continue;
        char *before = xasprintf("%s, which depends on ", name);
        c->list_unknown |= strstr(name, "SERVERS") != NULL;
        add_gap(r, place, before, strstr(name, "SERVERS") != NULL);
        free(before);
    }
    variables_put(r->of, c, all, kind);
}

/* The last of several options for a property takes precedence. */
static void put_arguments(const struct container *of, struct original_conf *c, const json_t *words)
{
    char *place = xasprintf("%s, %s: command", of->file, of->name);
    for (size_t w = json_array_size(words); w-- > 1;) original_put_flags(c, yaml_item(words, w), place);
    free(place);
}

static void put_script_options(const struct container *of, struct original_conf *c, const json_t *words)
{
    for (size_t w = 1; w < json_array_size(words); w++) variables_put_option(of, c, yaml_item(words, w));
    variables_put_defaults(c, IMAGE_KUBERNETES);
}

/* Determines the settings after a run. The images convert their variables only if there is no zoo.cfg, except for
 * Pulsar's. A script may add lines to either, or write the whole file. */
static bool put_run(struct reading *r, struct original_conf *result, struct server_start start, char **why)
{
    const struct container *of = r->of;
    struct original_conf c = {0}, written = {0};
    bool certain;
    char *mounted = mounts_find_conf(of, start.kind == IMAGE_PULSAR ? "conf/zookeeper.conf" : start.conf);
    const char *path = written_conf(r, start, mounted, &certain);
    set_remedy(r, start.kind, *start.conf ? start.conf : path ? path : mounted ? mounted : "");
    bool ok = put_written(r, &written, path, why);
    bool whole = original_find(&written, "dataDir") || (path && mounted && strcmp(path, mounted) == 0);
    if (ok && mounted && !whole) ok = mounts_put_conf(of, &c, mounted, why);
    if ((!whole && !mounted) || start.kind == IMAGE_PULSAR)
        put_variables(r, &c, converts_first(of) ? of->environment : r->script.environment, start.kind);
    if (name_matches(yaml_item(start.words, 0), "start-zookeeper")) put_script_options(of, &c, start.words);
    original_take_lines(&c, &written);
    put_arguments(of, &c, start.words);
    put_java_env(r, &c, mounted ? mounted : usual_conf(of, start.kind));
    variables_put_flags(of, &c, r->script.environment);
    const struct original_line *dynamic = whole ? original_find(&c, "dynamicConfigFile") : NULL;
    if (dynamic && !original_lists_servers(&c))
        original_add_gap(of->o, of->file, "the list in dynamicConfigFile", r->conf.remedy, true);
    take_marked(r, result, &c);
    result->evidence = whole || mounted ? EVIDENCE_FILE : start.words || path ? EVIDENCE_VARIABLES : EVIDENCE_NAMES;
    if (!certain)
        original_add_gap(of->o, of->file, "the configuration file that the server reads", r->conf.remedy, false);
    for (size_t i = 0; !certain && i < result->n; i++)
        if (result->lines[i].certainty == LINE_CERTAIN) result->lines[i].certainty = LINE_DOUBTFUL;
    if (!whole && !mounted && !is_described(of, start.kind) &&
        !name_matches(yaml_item(start.words, 0), "start-zookeeper")) {
        char *what = xasprintf("the zoo.cfg in the image %s", of->image);
        original_add_gap(of->o, of->file, what, r->conf.remedy, false);
        free(what);
    }
    of->o->work += 256 * result->n;
    free(mounted);
    return ok;
}

/* --- all runs --- */

static bool is_same_setting(const struct original_line *a, const struct original_line *b)
{
    if (strncmp(a->key, "server.", 7) != 0) return strcmp(a->value, b->value) == 0;
    return !strstr(a->value, ":observer") == !strstr(b->value, ":observer");
}

static void doubt_line(struct original_line *l, enum certainty least)
{
    if (l->certainty < least) l->certainty = least;
}

/* Adds the lines of a run to those of earlier runs, and frees them. A line on which the runs disagree keeps its first
 * value, and becomes doubtful. */
static void merge_run(struct reading *r, struct original_conf *run)
{
    struct original_conf *c = &r->conf;
    bool differs = r->runs && c->count != run->count;
    for (size_t i = 0; i < c->n; i++) {
        const struct original_line *other = original_line_of(run, c->lines[i].key);
        bool same = other && is_same_setting(&c->lines[i], other);
        differs |= !same && c->lines[i].certainty == LINE_CERTAIN;
        if (!same || other->certainty != LINE_CERTAIN) doubt_line(&c->lines[i], LINE_DOUBTFUL);
    }
    for (size_t i = 0; i < run->n; i++) {
        const struct original_line *other = &run->lines[i];
        if (original_line_of(c, other->key)) continue;
        struct original_line *l = original_put(c, other->key, other->value, xstrdup(other->place));
        l->unused = other->unused;
        l->certainty = other->certainty;
        l->property = other->property;
        if (r->runs) doubt_line(l, LINE_DOUBTFUL);
        differs |= r->runs > 0;
    }
    if (differs) add_gap(r, r->script.fork, "the condition at ", false);
    if (!r->runs) original_take_dropped(c, run);
    if (!r->runs++) c->count = run->count;
    if (run->evidence < c->evidence) c->evidence = run->evidence;
    c->list_unknown |= run->list_unknown;
    original_conf_free(run);
}

/* Reads the command of a container. A mounted entrypoint gets the default command of the image. */
static enum bash_end read_command(struct bash *s, const struct container *of)
{
    json_t *words = json_array(), *defaults = image_defaults(of);
    json_array_extend(words, (json_t *)of->entrypoint);
    if (!of->entrypoint) json_array_append(words, mounted_entrypoint(of));
    if (!of->entrypoint && !of->command && json_array_size(words) && defaults) {
        json_array_append_new(words, json_string("zkServer.sh"));
        json_array_append_new(words, json_string("start-foreground"));
    }
    json_array_extend(words, (json_t *)of->command);
    const struct bash_host host = {of->name, of->environment, of->hidden, defaults, read_file, role_of, of};
    enum bash_end end = bash_read(s, &host, words);
    json_decref(defaults);
    json_decref(words);
    return end;
}

/* Interprets the commands of the containers for one combination of unknown conditions, which is a run. The original
 * has started its server, so only the runs that come closest to a start are kept. Returns false with *why on failure.
 */
static bool read_run(struct reading *r, bool *used, char **why)
{
    bool blocked = false;
    for (size_t i = 0; i < r->of->n_inits; i++) blocked |= read_command(&r->script, &r->of->inits[i]) == BASH_END_FAILS;
    enum bash_end end = read_command(&r->script, r->of);
    struct server_start start = find_start(r);
    if (blocked) end = BASH_END_FAILS;
    if (end > BASH_END_FAILS && !r->doubt) r->doubt = r->script.doubt; /* an unknown program can be the server */
    if (end > r->end) {
        original_conf_free(&r->conf);
        r->conf.evidence = EVIDENCE_NAMES;
        r->end = end;
        r->runs = 0;
    }
    *used = end == r->end && (start.words || may_be_server(r->of));
    if (!*used) return true;
    struct original_conf run = {0};
    if (!r->doubt) r->doubt = r->script.doubt;
    bool ok = put_run(r, &run, start, why);
    merge_run(r, &run);
    return ok;
}

/* Returns true for a container whose command is understood and starts no server, such as a job with zkCli.sh. */
static bool is_helper(const struct reading *r, bool has_command)
{
    return has_command && r->end != BASH_END_STARTS && !r->doubt && r->conf.evidence != EVIDENCE_VARIABLES &&
           !(r->conf.evidence == EVIDENCE_FILE && json_object_size(r->script.files));
}

bool container_put(const struct container *of, char **why)
{
    struct reading r = {.of = of, .conf.evidence = EVIDENCE_NAMES};
    bool ok = true, more = true, has_command = of->entrypoint || of->command || mounted_entrypoint(of), used;
    size_t tried = 0;
    bash_begin(&r.script, &of->o->work);
    while (ok && more && tried++ < (r.runs || may_be_server(of) ? RUNS_MOST : FOREIGN_RUNS_MOST)) {
        ok = read_run(&r, &used, why);
        more = bash_next(&r.script, used);
    }
    bool complete = !more && of->o->work < BASH_WORK_MOST;
    if (r.runs && !(complete && is_helper(&r, has_command))) {
        if (r.doubt) add_gap(&r, r.doubt, "the effect of ", false);
        if (!complete)
            original_add_gap(of->o, of->file, "a script that is too long or has too many conditions", r.conf.remedy,
                             true);
        for (size_t i = 0; (r.doubt || !complete) && i < r.conf.n; i++) doubt_line(&r.conf.lines[i], LINE_DOUBTFUL);
        if (r.conf.evidence == EVIDENCE_NAMES && !has_command && is_named_like_a_server(of))
            r.conf.evidence = EVIDENCE_VARIABLES;
        struct original_conf *c = original_add(of->o);
        r.conf.owner = c->owner;
        r.conf.pods = of->pods;
        *c = r.conf;
    } else {
        original_conf_free(&r.conf);
    }
    bash_end(&r.script);
    return ok;
}

char *container_command(const char *before, const char *program, const char *word)
{
    struct bytes b = {0};
    bytes_printf(&b, "%s%s%s ", before, *before && *program ? " " : "", program);
    put_word(&b, word);
    return bytes_text(&b);
}
