/* Implements `pseudo-cluster import`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/fault_command.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/engine.h"
#include "launcher/cluster/setup/clean/clean.h"
#include "launcher/cluster/view.h"
#include "launcher/history/disks/member_disks.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/progress.h"
#include "launcher/tools/data/reset.h"
#include "launcher/znodes/apache.h"
#include "launcher/znodes/masked_acls.h"
#include "launcher/znodes/replace.h"
#include "launcher/znodes/saves.h"
#include "launcher/znodes/versions.h"
#include "launcher/znodes/znode_text.h"
#include "os/clock.h"
#include "store/dir.h"
#include "store/ledger_file.h"

/* Temporary save for importing a whole state. Users cannot choose this name. */
#define IMPORTED ".import"
/* The stem of the backups of the previous znodes, while they are replaced in several steps. */
#define FORMER "run/replaced"
/* The side effects of installing a whole state. The argument names the exceptions. */
#define RESTARTED "the restart of the servers has removed all faults and marks, and reset the counts of `assert`%s\n"
enum { SESSION_MS = 30000, AUTHS_MOST = 16 };

/* An import of a JSON file. */
struct file_import {
    const struct globals *g;
    struct import im;
    const char *file, *auths[AUTHS_MOST];
    size_t n_auths;
    long timeout_ms;
    struct znode_file f;
    struct import_rules rules;
    struct cluster_handle ensemble;
    bool has_restarted;
    struct versions_result versions;
};

/* An import of data from Apache ZooKeeper. */
struct apache_import {
    const char *dir, *logs;
    bool no_logs, replace;
    long timeout_ms;
};

static struct {
    struct file_import job;
    struct apache_import apache;
    bool merge, replace;
} given = {.job.timeout_ms = 30000};

/* --- JSON --- */

/* Returns the path of the backup for an import of `file`; the caller frees it. The backup of a failed import can be the
 * only copy of some znodes, so it is skipped, unless it is `file`. */
static char *backup_path(const char *stem, const char *file)
{
    char *path = xasprintf("%s.json", stem);
    for (int number = 2; access(path, F_OK) == 0 && !dir_same(file, path); number++) {
        free(path);
        path = xasprintf("%s.%d.json", stem, number);
    }
    return path;
}

/* Adds to *why how to restore `backup`, and names the first backup if that is another one. */
static void advise_restoring(const struct cluster *cluster, const char *stem, const char *backup, char **why)
{
    char *first = xasprintf("%s.json", stem);
    char *purpose = dir_same(first, backup)
                        ? xstrdup("restore them")
                        : xasprintf("they can be incomplete, because an earlier import has failed too. The znodes from "
                                    "before that import are in %s. To undo only this import",
                                    first);
    char *told = advice_after(xasprintf("%s; the previous znodes were saved to %s; %s", *why, backup, purpose),
                              advice_new(cluster->call, "import --replace %s", backup));
    free(purpose);
    free(first);
    free(*why);
    *why = told;
}

/* Replaces the znodes as a client, because servers that run Apache ZooKeeper cannot load a new state. The previous
 * znodes are exported first, and this backup is deleted after success. */
static int replace_in_steps(struct file_import *job, struct zk *zk, char **why)
{
    struct sources sources;
    struct state s = {0};
    size_t n, left_out;
    if (sources_with_lineage(&sources, job->g, why) != 0) return EXIT_FAILED;
    char *stem = cluster_path(&sources.cluster, FORMER), *former = backup_path(stem, job->file);
    const struct source *from = sources_newest(&sources, DISK_TO_COPY_TREE, true, why);
    int exit = from ? state_read(&s, from, STATE_NEWEST, why) : EXIT_FAILED;
    interrupt_note();

    const bool is_restoring = dir_same(job->file, former);
    if (!exit && !is_restoring) exit = znode_file_write(former, &s, from->name, "/", true, &n, &left_out, NULL, why);
    if (!exit) {
        progress_begin("importing %s", job->file);
        exit = import_znodes(&job->im, zk, &job->f, &job->rules, why);
        const struct import *im = &job->im;
        bool changed = im->created || im->changed || im->removed || im->unknown;
        if (exit && (changed || is_restoring))
            advise_restoring(&job->ensemble.cluster, stem, former, why);
        else
            unlink(former);
    }
    free(former);
    free(stem);
    state_free(&s);
    sources_free(&sources);
    return exit;
}

static int authenticate(struct zk *zk, const char *const *auths, size_t n, char **why)
{
    for (size_t i = 0; i < n; i++) {
        const char *colon = strchr(auths[i], ':');
        char *scheme = xasprintf("%.*s", (int)(colon - auths[i]), auths[i]);
        struct zk_answer a = {0};
        zk_auth(zk, scheme, slice_str(colon + 1), zk_answer_take, &a);
        int32_t err = zk_await_within(zk, &a, SESSION_MS);
        zk_answer_free(&a);
        if (err != ZK_OK) *why = xasprintf("the servers rejected the %s credential: %s", scheme, zk_error_text(err));
        free(scheme);
        if (err != ZK_OK) return EXIT_FAILED;
    }
    return 0;
}

/* Returns true if no server has been started, as after `up --no-start`, and nothing is known to prevent a start. */
static bool awaits_start(const struct cluster *cluster)
{
    json_t *object = control_status(cluster);
    const struct cluster_status status = cluster_status_of(object);
    bool awaits = status.n > 0;
    for (const struct server_status *server = status.servers; server < status.servers + status.n; server++) {
        bool has_exited = server->exit >= 0 || *server->signal;
        awaits &= server_is_down(server) && !has_exited && server->obstacle == OBSTACLE_NONE;
    }
    json_decref(object);
    return awaits;
}

/* Returns the message for a client that has never had a session, and so has written nothing. The caller frees it. */
static char *explain_no_session(const struct cluster *cluster, const char *problem)
{
    if (awaits_start(cluster))
        return advice_after(xstrdup("no server is running, so nothing was imported; start the servers first"),
                            advice_new(cluster->call, "start all"));
    return advice_after(
        xasprintf("no server has accepted a session (%s), so nothing was imported; find out why", problem),
        advice_new(cluster->call, "why"));
}

/* Returns true if the leader applies the marks for counters. Any member forwards them. */
static bool leader_applies_marks(const struct cluster *cluster, struct zk *zk)
{
    /* During an election, the leader is known only after the session has been opened. */
    struct zk_answer opened = {0};
    bool has_apache = false;
    for (size_t i = 0; i < cluster->n; i++) has_apache |= cluster->members[i].engine == ENGINE_APACHE;
    if (has_apache) {
        zk_exists(zk, "/", NULL, zk_answer_take, &opened);
        zk_await(zk, &opened);
        zk_answer_free(&opened);
    }

    json_t *object = control_status(cluster);
    const struct cluster_status status = cluster_status_of(object);
    const struct server_status *leader = cluster_status_server(&status, status.leader);
    bool is_zkserver = leader ? engine_named(leader->engine) == ENGINE_ZKSERVER : !has_apache;
    bool applies = is_zkserver && !status.leader_outside;
    json_decref(object);
    return applies;
}

/* Imports the file as a client. If it is too large for one transaction but can be installed as a new state, does
 * nothing and sets *whole_state. */
static int import_by_client(struct file_import *job, const char *connect, bool *whole_state, char **why)
{
    /* Credentials would wait for a connection until their timeout. */
    if (job->n_auths > 0 && awaits_start(&job->ensemble.cluster)) {
        *why = explain_no_session(&job->ensemble.cluster, "all servers were down");
        return EXIT_FAILED;
    }

    const char *problem = NULL;
    struct zk_config config = {
        .hosts = connect, .tls = cluster_tls(&job->ensemble.cluster), .timeout = SESSION_MS, .own = true};
    struct zk *zk = zk_open(&config, &problem);
    if (!zk) {
        *why = xasprintf("cannot connect to %s: %s", connect, problem);
        return EXIT_FAILED;
    }
    int exit = authenticate(zk, job->auths, job->n_auths, why);
    if (!exit) job->im.has_marks = leader_applies_marks(&job->ensemble.cluster, zk);
    if (!exit && job->im.mode != IMPORT_REPLACE) {
        exit = import_znodes(&job->im, zk, &job->f, &job->rules, why);
    } else if (!exit && !(exit = replace_check(&job->im, &job->f, why))) {
        bool fits;
        exit = replace_at_once(&job->im, zk, &job->f, &job->rules, &fits, why);
        char *unfit = exit || fits ? NULL : save_mismatch(&job->ensemble.cluster);
        *whole_state = !exit && !fits && !unfit;
        if (unfit) exit = replace_in_steps(job, zk, why);
        free(unfit);
        bool is_replaced = exit ? fits && job->im.created > 0 : !*whole_state;
        if (is_replaced) ledger_file_note(job->ensemble.cluster.dir, LEDGER_TREE_REPLACED);
    }

    bool was_unreachable = zk_session_id(zk) == 0 && *zk_problem(zk);
    if (exit == EXIT_FAILED && was_unreachable) {
        free(*why);
        *why = explain_no_session(&job->ensemble.cluster, zk_problem(zk));
    }
    zk_close(zk, 1000);
    return exit;
}

/* Installs a state on all servers, through the temporary save r->name. Returns an exit code, with *why on failure. */
static int install(struct reset *r, const struct state *s, const char *from, char **why)
{
    struct cluster *cluster = r->cluster;
    interrupt_note();
    int exit = save_write(cluster, r->name, s, from, why) == 0 ? 0 : EXIT_FAILED;
    if (!exit && interrupted()) {
        *why = xstrdup("interrupted; nothing was changed");
        save_delete(cluster, r->name);
        return EXIT_INTERRUPTED;
    }
    /* From here on, the import cannot be interrupted. */
    if (!exit && (exit = reset_cluster(r, why)) == EXIT_FAILED) {
        char *told = advice_after(
            xasprintf(
                "%s; at the next start, the import takes effect either on all servers or on none; to start the servers",
                *why),
            advice_new(cluster->call, "up"));
        free(*why);
        *why = told;
    }
    /* If the reset was not completed, the next start needs the save to complete it. */
    if (exit != EXIT_FAILED) save_delete(cluster, r->name);
    return exit;
}

/* Lets the servers continue with their data after a failure, unless the supervisor has begun to replace the data. */
static void abandon(const struct reset *r, int exit, char **why)
{
    if (!r->end || exit == EXIT_REFUSED) reset_restart_servers(r, why);
}

/* Restarts the servers with a new state, which has the counters of the file if the user asked for them. is_replacing:
 * the state has only the znodes of the file. Otherwise it has the present znodes. */
static int install_whole_state(struct file_import *job, bool is_replacing, char **why)
{
    struct sources sources;
    struct state former = {0}, made = {0};
    if (sources_with_lineage(&sources, job->g, why) != 0) return EXIT_FAILED;
    sources.may_lack_files |= is_replacing;
    struct reset r = {.cluster = &sources.cluster,
                      .name = is_replacing ? IMPORTED : SAVE_CONTINUED,
                      .unseen = true,
                      .timeout_ms = job->timeout_ms};

    /* The present znodes must include each acknowledged write. If another command starts the servers meanwhile, they
     * begin the epoch of the new state, and the supervisor refuses the reset. */
    int exit = 0;
    if (!is_replacing) {
        interrupt_note();
        exit = reset_kill_servers(&r, why);
    }

    const struct source *from = exit ? NULL : sources_newest(&sources, DISK_TO_COPY_TREE, true, why);
    if (!exit) exit = from ? state_read(&former, from, STATE_NEWEST, why) : EXIT_FAILED;
    progress_begin("importing %s", job->file);

    struct state *next = is_replacing ? &made : &former;
    if (!exit && is_replacing) exit = replace_state(&job->im, &made, &former, &job->f, &job->rules, why);
    if (!exit && !is_replacing) former.zxid = replace_first_zxid(&former) + 1;
    if (!exit && job->im.versions) job->versions = versions_set(next, &job->f, &job->im);

    r.epoch = zxid_epoch(next->zxid);
    if (!exit) exit = install(&r, next, job->file, why);
    if (exit) abandon(&r, exit, why);
    job->has_restarted = !exit;
    reset_free(&r);
    state_free(&former);
    state_free(&made);
    sources_free(&sources);
    return exit;
}

static int import_with_versions(struct file_import *job, const char *connect, char **why)
{
    if (job->im.mode == IMPORT_REPLACE) {
        int exit = replace_check(&job->im, &job->f, why);
        return exit ? exit : install_whole_state(job, true, why);
    }

    bool is_large = false; /* only for --replace */
    int exit = import_by_client(job, connect, &is_large, why);
    if (exit) return exit;

    exit = install_whole_state(job, false, why);
    if (!exit) return 0;

    char *told = xasprintf("the znodes were imported, but setting their counters failed: %s", *why);
    free(*why);
    *why = told;
    return exit;
}

/* Returns an exit code, with *why if the counters cannot be set. */
static int check_versions(const struct file_import *job, char **why)
{
    char *problem = versions_problem(&job->f);
    if (problem) {
        *why = xasprintf("%s: %s", job->file, problem);
        free(problem);
        return EXIT_FAILED;
    }

    problem = save_mismatch(&job->ensemble.cluster);
    if (!problem) return 0;

    *why = xasprintf("--versions replaces the data of the servers, but %s", problem);
    free(problem);
    return EXIT_REFUSED;
}

/* Returns an exit code, with *why if --replace would delete the znodes of the cluster from which this one was copied.
 */
static int check_own_data(const struct file_import *job, char **why)
{
    struct failure f = failure_new();
    if (job->im.mode != IMPORT_REPLACE || cluster_check_replaceable(&job->ensemble.cluster, &f)) return 0;
    *why = failure_take_message(&f);
    return EXIT_REFUSED;
}

static void put_versions(struct bytes *b, const struct versions_result *v)
{
    bytes_printf(b, "the servers have restarted with the counters of %zu znode%s", v->n, plural(v->n));
    if (v->parent) {
        bytes_printf(b, "; the next sequence number below ");
        line_put(b, v->parent->path, strlen(v->parent->path));
        bytes_printf(b, " is %" PRId32, v->sequence);
    }
    bytes_u8(b, '\n');
}

static void put_lower_counters(struct bytes *b, const struct file_import *job)
{
    const struct import *im = &job->im;
    bytes_printf(b, "the next sequence number is lower than in the file for %zu %s ", im->lower.n,
                 im->lower.n == 1 ? "parent," : "parents, such as");
    line_put(b, im->lower.path, strlen(im->lower.path));
    bytes_printf(b, ": %s\n",
                 im->has_marks || job->has_restarted
                     ? "it cannot be raised for an empty container, or if an ACL forbids creating and deleting a child"
                     : "the leader runs Apache ZooKeeper");
}

/* The output of --json for a file of znodes. */
struct import_result {
    int64_t created, changed, removed, left_out, versions, lower_counters;
};

static void print_imported(const struct file_import *job)
{
    const struct import *im = &job->im;
    if (job->g->json) {
        json_t *line = OBJECT(import_result, (created, im->created), (changed, im->changed), (removed, im->removed),
                              (left_out, im->left_out));
        if (job->im.versions) FIELD_SET(line, import_result, versions, job->versions.n);
        if (im->lower.n > 0) FIELD_SET(line, import_result, lower_counters, im->lower.n);
        talk_json(line);
        json_decref(line);
        return;
    }
    struct bytes b = {0};
    line_put(&b, job->file, strlen(job->file));
    bytes_printf(&b, " imported in ");
    put_duration(&b, clock_us() - job->g->started_us);
    bytes_printf(&b, ": %zu created", im->created);
    if (im->changed) bytes_printf(&b, ", %zu changed", im->changed);
    if (im->removed) bytes_printf(&b, ", %zu others removed", im->removed);
    if (im->left_out)
        bytes_printf(&b, "; %zu ephemerals left out (--ephemerals imports them as persistent znodes)", im->left_out);
    bytes_u8(&b, '\n');
    if (im->lower.n > 0) put_lower_counters(&b, job);
    if (job->im.versions) put_versions(&b, &job->versions);
    if (job->has_restarted) bytes_printf(&b, RESTARTED, im->mode == IMPORT_REPLACE ? "" : ", except lost-writes");
    talk_print(&b);
}

/* It is no warning, because a test can use such an ACL to lock out all clients. */
static void note_masked_acls(const struct file_import *job)
{
    struct masked_acls masked = {0};
    masked_acls_note_file(&masked, &job->f, job->im.ephemerals);
    if (masked.n == 0) return;

    struct bytes b = {0};
    masked_acls_put(&b, &masked);
    terminal_line(stderr, "pseudo-cluster import: %s. No password matches a masked digest; export it with --auth",
                  bytes_text(&b));
    bytes_free(&b);
    masked_acls_free(&masked);
}

static int import_file(struct file_import *job)
{
    char *why = NULL;
    if (znode_file_read(&job->f, job->file, &why) != 0) return talk_fail(EXIT_FAILED, why);
    int exit = cluster_handle_open(&job->ensemble, job->g);
    if (exit) {
        znode_file_free(&job->f);
        return exit;
    }
    json_t *end = cluster_handle_status(&job->ensemble);
    const char *connect = cluster_status_in(end).connect;
    bool whole_state = false;
    progress_begin("importing %s", job->file);
    exit = import_rules_read(&job->rules, &job->ensemble.cluster, job->auths, job->n_auths, &why);
    if (!exit) exit = check_own_data(job, &why);
    if (!exit) exit = import_rules_check(&job->rules, &job->f, &why);
    if (!exit && job->im.versions) exit = check_versions(job, &why);
    if (!exit && job->im.versions) exit = import_with_versions(job, connect, &why);
    if (!exit && !job->im.versions) exit = import_by_client(job, connect, &whole_state, &why);
    if (!exit && whole_state) exit = install_whole_state(job, true, &why);
    progress_end();
    if (exit)
        talk_fail(exit, why);
    else
        print_imported(job);
    if (!exit) note_masked_acls(job);
    json_decref(end);
    import_rules_free(&job->rules);
    cluster_handle_close(&job->ensemble);
    znode_file_free(&job->f);
    return exit;
}

/* --- data of Apache ZooKeeper --- */

/* Returns the reason why the import requires --replace, which the caller frees; NULL if the ensemble contains no
 * data. */
static char *holds_something(const struct sources *sources)
{
    /* A server that cannot be read may be the only one with the znodes. */
    char *why = NULL;
    bool has_files = false;
    for (size_t i = 0; i < sources->n && !why; i++) {
        if (disk_find_format(DISK_OF(&sources->list[i])) != DISK_SQLITE) continue;
        has_files = true;
        source_check(&sources->list[i], &why);
    }
    if (!has_files) return NULL;

    struct state s;
    const struct source *from = why ? NULL : sources_newest(sources, DISK_TO_SHOW, false, &why);
    if (!from || state_read(&s, from, STATE_NEWEST, &why) != 0) {
        char *refusal = xasprintf("the ensemble has data that cannot be read (%s); --replace deletes them", why);
        free(why);
        return refusal;
    }

    struct state fresh = {.tree = tree_new(1)};
    size_t n = state_znodes(&s), none = state_znodes(&fresh);
    state_free(&fresh);
    state_free(&s);
    if (n <= none) return NULL;
    return xasprintf("the ensemble already has %zu znode%s; --replace deletes them", n - none, plural(n - none));
}

/* Kills the servers of an ensemble without data. Returns an exit code, with *why if it has data or cannot be reset. */
static int kill_if_empty(struct reset *r, const struct sources *sources, char **why)
{
    if ((*why = holds_something(sources)) || (*why = save_mismatch(r->cluster))) return EXIT_REFUSED;

    interrupt_note();
    int exit = reset_kill_servers(r, why);
    if (exit || !r->killed) return exit;

    /* A client may have written since the first check. */
    return (*why = holds_something(sources)) ? EXIT_REFUSED : 0;
}

/* The output of --json for the data of Apache ZooKeeper. */
struct import_apache_result {
    struct hex zxid;
    int64_t znodes, sessions, took_us;
};

static int import_apache(const struct globals *g, const struct apache_import *t)
{
    struct sources sources;
    struct state s = {0};
    char *why = NULL;
    if (sources_of_cluster(&sources, g, &why) != 0) return talk_fail(EXIT_FAILED, why);
    char *logs = t->logs ? xstrdup(t->logs) : apache_log_dir(t->dir);
    progress_begin("reading %s", t->dir);
    char *dir = xstrdup(t->dir);
    const struct source from = {.id = NO_SERVER, .name = dir, .data_dir = dir, .log_dir = logs, .format = DISK_APACHE};
    int exit = state_read_files(&s, &from, STATE_NEWEST, &why);
    progress_end();
    if (!exit && s.unlogged && !t->no_logs) {
        why = xasprintf(
            "no log in %s reaches zxid 0x%" PRIx64
            " (the end of the snapshot), so transactions after the snapshot would be lost. Give the dataLogDir with "
            "--logs DIR, or import only the snapshot with --no-logs",
            logs, (uint64_t)s.zxid);
        exit = EXIT_REFUSED;
    }
    if (!exit) state_drop_orphans(&s);
    int64_t epoch = s.extent.accepted_epoch > s.extent.current_epoch ? s.extent.accepted_epoch : s.extent.current_epoch;
    struct reset r = {.cluster = &sources.cluster, .name = IMPORTED, .epoch = epoch, .timeout_ms = t->timeout_ms};
    if (!exit && !t->replace) exit = kill_if_empty(&r, &sources, &why);
    progress_begin("importing %s", t->dir);
    if (!exit) exit = install(&r, &s, t->dir, &why);
    if (exit) abandon(&r, exit, &why);
    progress_end();
    free(logs);
    free(dir);
    if (exit) {
        talk_fail(exit, why);
    } else if (g->json) {
        json_t *line = OBJECT(import_apache_result, (zxid, s.zxid), (znodes, state_znodes(&s)),
                              (sessions, tree_session_count(s.tree)), (took_us, clock_us() - g->started_us));
        talk_json(line);
        json_decref(line);
    } else {
        struct bytes b = {0};
        line_put(&b, t->dir, strlen(t->dir));
        bytes_printf(&b, " imported in ");
        put_duration(&b, clock_us() - g->started_us);
        bytes_printf(&b, ": %zu znodes, %zu sessions, zxid 0x%" PRIx64 "%s\n", state_znodes(&s),
                     tree_session_count(s.tree), (uint64_t)s.zxid, r.end ? "" : "; the cluster is down");
        if (r.end) bytes_printf(&b, RESTARTED, "");
        talk_print(&b);
    }
    reset_free(&r);
    state_free(&s);
    sources_free(&sources);
    return exit;
}

/* --- the command --- */

static char *take_auth(const struct option_row *row, const char *value)
{
    struct file_import *job = &given.job;
    if (*value == ':' || !strchr(value, ':'))
        return xasprintf("--%s takes SCHEME:CREDENTIAL, for example digest:joe:secret", row->name);
    if (job->n_auths == AUTHS_MOST) return xasprintf("at most %d --%s", AUTHS_MOST, row->name);
    job->auths[job->n_auths++] = value;
    return NULL;
}

static const struct option_row option_rows[] = {
    OPT_HEADING("Options for JSON and folders"),
    OPT_FLAG("merge", &given.merge,
             "overwrite the data and the ACL of existing znodes, if the file states them; their type, such as "
             "container or TTL, stays the same"),
    OPT_FLAG("replace", &given.replace,
             "replace all znodes except /zookeeper, atomically. If there are more than 5000 znodes, all servers "
             "restart, as with `reset`"),
    OPT_LIST("auth", "SCHEME:CREDENTIAL", take_auth, NULL,
             "authenticate with these credentials, such as digest:joe:password, to access znodes with ACLs; can be "
             "repeated"),
    OPT_FLAG("ephemerals", &given.job.im.ephemerals,
             "copy ephemeral znodes as persistent ones (default: leave them out)"),
    OPT_FLAG("versions", &given.job.im.versions,
             "take version, cversion and aversion from the field stat, or the next sequence number from stat.sequence, "
             "to test an overflow. All servers restart"),
    OPT_HEADING("Options for Apache ZooKeeper"),
    OPT_FILE("apache", "DIR", &given.apache.dir,
             "import the dataDir of a stopped Apache ZooKeeper 3.4 to 3.10, with its sessions. If the cluster is "
             "running, its servers restart"),
    OPT_FILE(
        "logs", "DIR", &given.apache.logs,
        "folder of the transaction logs (default: dataLogDir from a zoo.cfg near the dataDir, otherwise the dataDir)"),
    OPT_FLAG("no-logs", &given.apache.no_logs, "import the snapshot even if its transaction logs are missing"),
    OPT_FLAG("replace", &given.replace, "replace the existing data of the ensemble"),
    OPT_MS("timeout", &given.job.timeout_ms,
           "wait at most this long if the import restarts the servers (default: 30s)"),
    {0}};

static int run_import(const struct command *self, struct globals *g, int argc, char **argv)
{
    struct file_import *job = &given.job;
    struct apache_import *t = &given.apache;
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    bool merge = given.merge, replace = given.replace;
    job->g = g;
    if (merge && replace) return command_usage(self, "--merge and --replace cannot be combined");
    if (t->dir && (merge || job->im.ephemerals))
        return command_usage(self, "--apache cannot be combined with --merge or --ephemerals");
    if (t->dir && job->im.versions) return command_usage(self, "--apache keeps the versions without --versions");
    if (!t->dir && (t->logs || t->no_logs)) return command_usage(self, "--logs and --no-logs need --apache");
    if (t->logs && t->no_logs) return command_usage(self, "--logs and --no-logs cannot be combined");
    if (argc - optind != (t->dir ? 0 : 1)) return command_usage(self, "either a file or --apache DIR is needed");
    if ((exit = cluster_refuse_attached(g, "import"))) return exit;
    t->replace = replace;
    t->timeout_ms = job->timeout_ms;
    job->im.mode = replace ? IMPORT_REPLACE : merge ? IMPORT_MERGE : IMPORT_NEW;
    job->file = argv[optind];
    interrupt_print("interrupted; nothing was changed");
    exit = t->dir ? import_apache(g, t) : import_file(job);
    interrupt_release();
    return exit;
}

const struct command cmd_import = {
    .name = "import",
    .args = "FILE.json | FOLDER | --apache DIR",
    .summary = "Import znodes from JSON or a folder, or the data of an Apache ZooKeeper.",
    .help =
        "FILE.json (- for standard input) contains the output of `export`, a list of znodes in the same format, or an "
        "object that maps paths to data. In a FOLDER, each file is a znode. If any znode is invalid, nothing is "
        "imported. Without --merge or --replace, nothing is imported if a znode already exists. "
        "docs/reference/import.md has the details.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster import all.json --merge\n"
             "  echo '{\"/app/port\": 8080}' | pseudo-cluster import -\n"
             "  pseudo-cluster import --apache /var/lib/zookeeper\n"
             "\n"
             "Exit codes: 0 done, 1 failed (the message says what was imported), 2 usage, 3 the cluster is not "
             "running, 4 refused, 5 timeout, 130 interrupted.\n",
    .operands = 1,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("file", PARAM_FILE)),
    .run = run_import,
};
