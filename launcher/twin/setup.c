/* Prepares the twin of `up --like`. */
#include "launcher/twin/setup.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "client/hosts.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/modes.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/twin/client_ports.h"
#include "launcher/twin/read/original_read.h"
#include "launcher/znodes/apache.h"
#include "launcher/znodes/saves.h"
#include "os/files/file.h"
#include "store/server_files.h"

/* Temporary save with the znodes for the first start. Users cannot choose this name. */
#define TWIN_SAVE ".like"

/* --- the cluster --- */

static bool has_data(const struct cluster *c)
{
    bool has = false;
    for (int id = 1; id <= MEMBERS_MOST && !has; id++) {
        char *path = xasprintf("%s/data/zoo%d", c->dir, id);
        has = server_files_exist(path, FILES_DATA | FILES_APACHE);
        free(path);
    }
    return has;
}

/* Refuses a cluster that is running, that the user has configured, or whose data would be replaced. */
static int check_cluster(struct cluster *c, char **why)
{
    json_t *status = NULL;
    char *confs = cluster_path(c, "confs");
    int reached = cluster_request_if_running(c, OBJECT(any_request, (cmd, "status")), &status, why);
    if (reached == 0) {
        json_decref(status);
        *why = advice_after(xasprintf("%s is running; choose another cluster with --name, or stop it first", c->name),
                            advice_new(c->call, "down"));
    } else if (reached == EXIT_NO_CLUSTER) {
        if (cluster_has_own_confs(c))
            *why = xasprintf("%s contains configurations that you wrote, which --like does not overwrite; choose "
                             "another cluster with --name",
                             confs);
        else if (has_data(c))
            *why = advice_after(
                xasprintf("%s already has data; start this cluster with `up` without --like, choose another cluster "
                          "with --name, or delete the data",
                          c->name),
                advice_new(c->call, "down --clean"));
    }
    free(confs);
    return *why ? (reached && reached != EXIT_NO_CLUSTER ? reached : EXIT_REFUSED) : 0;
}

/* --- data --- */

static int read_data(struct twin_setup *setup, const struct hosts *hosts, const struct original *o, struct state *s,
                     char **why)
{
    struct original_data d = {.hosts = hosts,
                              .path = setup->data_from ? setup->data_from : setup->source.paths[0],
                              .original = setup->data_from ? NULL : o,
                              .rate = setup->rate,
                              .auth = &setup->auth,
                              .ephemerals = setup->ephemerals};
    int exit = original_data_read(s, &d, why);
    if (exit) return exit;
    setup->data_name = d.name;
    setup->znodes = state_znodes(s);
    setup->left_out = d.left_out;
    setup->unreadable = d.unreadable;
    setup->masked = d.masked;

    const size_t opened = d.masked.n - d.masked.n_closed, closed = d.masked.n_closed;
    if (opened > 0)
        twin_note(
            &setup->twin, TWIN_DIFFERS, xstrdup(d.masked.opened_path),
            xasprintf("%zu masked ACL%s", opened, plural(opened)), xstrdup("world:anyone:cdrwa"),
            "no password matches a masked digest, so the znodes that the world may read get the open ACL; to copy "
            "their ACLs, read the original with --auth and the permission ADMIN");
    if (closed > 0)
        twin_note(
            &setup->twin, TWIN_DIFFERS, xstrdup(d.masked.closed_path),
            xasprintf("%zu masked ACL%s", closed, plural(closed)), xstrdup("closed to the world"),
            "no password matches a masked digest, so only the digest credentials of --auth get the permissions of "
            "these entries; to copy the ACLs, read the original with --auth and the permission ADMIN");
    return 0;
}

/* Writes the znodes to the dataDirs of servers that run Apache ZooKeeper. */
static int store_apache(struct cluster *c, const struct state *s, char **why)
{
    /* Errors are reported when the files are written. */
    char *data = cluster_path(c, "data");
    made_open(c->dir);
    if (mkdir(data, 0777) == 0) made_note(c->dir, MADE_FOLDER, data);
    free(data);

    const struct topology *t = &c->topology;
    int exit = 0;
    for (size_t i = 0; !exit && i < (t->n_members ? t->n_members : 1); i++) {
        char *inside = xasprintf("data/zoo%d", t->n_members ? t->members[i].id : 1), *path = cluster_path(c, inside);
        if (mkdir(path, PRIVATE_FOLDER) == 0) made_note(c->dir, MADE_DATA, inside);
        exit = apache_write(s, path, why);
        made_note_apache(c->dir, inside);
        free(inside);
        free(path);
    }
    return exit;
}

/* Stores the znodes, which the servers load before they start. */
static int store_data(const struct twin_setup *setup, struct cluster *c, const struct state *s, char **why)
{
    int apaches = 0;
    char *release = NULL;
    if (setup->engine && !engine_parse(setup->engine, &apaches, &release, why)) return EXIT_USAGE;
    free(release);
    bool all = apaches == ENGINE_ALL || (apaches > 0 && (size_t)apaches >= setup->twin.servers);
    if (apaches && !all) {
        *why = xstrdup("--data cannot be used with a mix of zkserver and Apache ZooKeeper; use --engine zkserver or "
                       "--engine apache");
        return EXIT_USAGE;
    }
    if (cluster_make_dir(c, why) != 0) return EXIT_FAILED;
    if (all) return store_apache(c, s, why);
    if (save_write(c, TWIN_SAVE, s, setup->data_name, why) != 0) return EXIT_FAILED;
    return save_begin_with(c, TWIN_SAVE, why) == 0 ? 0 : EXIT_FAILED;
}

/* --- the original --- */

/* Returns true if the text has the form HOST:PORT,..., so that the name of a missing file is never contacted. */
static bool is_address(const char *text)
{
    size_t colon = strcspn(text, ",/"); /* the last one of the first address, which may be ::1:2181 */
    while (colon > 0 && text[colon] != ':') colon--;
    return colon > 0 && ((text[colon + 1] >= '0' && text[colon + 1] <= '9') || strncmp(text + colon, "://", 3) == 0);
}

/* The znodes are read first, because they contain the configuration of the members, and only one session is opened. */
static int read_running(struct twin_setup *setup, const struct hosts *hosts, struct original *o, struct state *s,
                        char **why)
{
    bool reads = setup->data && !setup->data_from;
    int exit = setup->data ? read_data(setup, reads ? hosts : NULL, NULL, s, why) : 0;
    if (exit) return exit;
    const struct znode *n = reads ? tree_find(s->tree, SLICE_OF("/zookeeper/config")) : NULL;
    struct slice data = n ? znode_data(n) : SLICE_OF("");
    char *config = data.len > 0 ? xasprintf("%.*s", SLICE_ARG(data)) : NULL;
    struct running r = {hosts, (uint16_t)setup->admin_port, config, !reads};
    exit = original_running(o, &setup->twin, &r, why) ? 0 : EXIT_FAILED;
    free(config);
    return exit;
}

/* Reads the configuration, and the znodes if they are copied. */
static int read_original(struct twin_setup *setup, struct original *o, struct state *s, char **why)
{
    const char *first = setup->source.paths[0];
    bool is_file = file_is_stream(first) || access(first, F_OK) == 0;
    if (setup->source.n > 1 || setup->source.service || is_file) {
        if (!original_read(o, &setup->source, why)) return EXIT_REFUSED;
        return setup->data ? read_data(setup, NULL, o, s, why) : 0;
    }
    struct hosts hosts = {0};
    const char *wrong = is_address(first) ? hosts_parse(&hosts, first) : "there is no such file";
    if (!wrong) wrong = hosts_chroot_doubt(first);
    int exit = EXIT_USAGE;
    if (wrong)
        *why = xasprintf("%s: %s; --like takes a file, a folder, or the address of a running ensemble, HOST:PORT",
                         first, wrong);
    else
        exit = read_running(setup, &hosts, o, s, why);
    hosts_free(&hosts);
    return exit;
}

/* --- output --- */

static void put_data(struct bytes *b, const struct twin_setup *setup)
{
    if (!setup->data_name) return;
    bytes_printf(b, "%zu znodes from ", setup->znodes);
    line_put(b, setup->data_name, strlen(setup->data_name));
    if (setup->left_out)
        bytes_printf(b, "; %zu ephemeral znode%s left out (--ephemerals copies them)", setup->left_out,
                     setup->left_out == 1 ? " was" : "s were");
    if (setup->unreadable)
        bytes_printf(b, "; %zu znode%s could not be read because of the ACL (give credentials with --auth)",
                     setup->unreadable, plural(setup->unreadable));
    if (setup->masked.n > 0) {
        bytes_printf(b, "; ");
        masked_acls_put(b, &setup->masked);
        bytes_printf(b, ": %zu opened, %zu kept closed (give credentials with --auth)",
                     setup->masked.n - setup->masked.n_closed, setup->masked.n_closed);
    }
    bytes_u8(b, '\n');
}

void twin_setup_put(struct bytes *b, const struct twin_setup *setup)
{
    twin_put_summary(b, &setup->twin, &setup->source);
    put_data(b, setup);
    twin_put_rows(b, &setup->twin, TWIN_ROWS_ALL);
}

/* The fields that describe the original, besides those of twin_json(). */
struct twin_origin {
    const char *source;
    json_t *data;
};

/* The field `data`. */
struct twin_data_object {
    int64_t znodes, left_out, unreadable, masked_acls, closed_acls;
    const char *from;
};

json_t *twin_setup_json(const struct twin_setup *setup)
{
    json_t *all = twin_json(&setup->twin), *data = json_null();
    char *source = twin_source_name(&setup->source);
    FIELD_SET(all, twin_origin, source, source);
    free(source);
    if (setup->data_name) {
        data = OBJECT(twin_data_object, (znodes, setup->znodes), (left_out, setup->left_out),
                      (unreadable, setup->unreadable), (masked_acls, setup->masked.n),
                      (closed_acls, setup->masked.n_closed));
        FIELD_SET(data, twin_data_object, from, setup->data_name);
    }
    FIELD_SET(all, twin_origin, data, data);
    return all;
}

/* --- the options of `up` --- */

int twin_setup_prepare(struct twin_setup *setup, struct cluster *c)
{
    struct original o = {0};
    struct state s = {0};
    char *why = NULL;
    int exit = check_cluster(c, &why);
    interrupt_report(xstrdup("interrupted; nothing was started"));
    if (!exit) exit = read_original(setup, &o, &s, &why);
    if (!exit && !twin_plan(&setup->twin, &o, &c->topology, &why)) exit = EXIT_REFUSED;
    if (!exit) twin_plan_client_ports(&setup->twin, &o, &c->topology, setup->engine);
    if (!exit && setup->masked.n_closed > 0) {
        const struct setting *hash = setting_map_find(&c->topology.settings, "DigestAuthenticationProvider.digestAlg");
        masked_acls_grant(&s, &setup->auth, hash ? hash->value : NULL);
    }
    if (!exit && s.tree) exit = store_data(setup, c, &s, &why);
    interrupt_release();
    original_free(&o);
    state_free(&s);
    return exit ? talk_fail(exit, why) : 0;
}

void twin_setup_free(struct twin_setup *setup)
{
    remote_auth_free(&setup->auth);
    twin_free(&setup->twin);
    masked_acls_free(&setup->masked);
    free(setup->data_name);
}
