/* Reads the state of a server from its files. */
#include "launcher/znodes/state.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/control_client.h"
#include "launcher/cluster/targets.h"
#include "launcher/disks/diagnosis.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/znodes/apache.h"
#include "launcher/znodes/remote.h"
#include "store/apache/apache_files.h"
#include "store/layout.h"
#include "store/links.h"
#include "store/server_files.h"

/* --- sources --- */

static void sources_of_attached(struct sources *s, const struct cluster *cluster)
{
    s->attached = true;
    for (s->n = 0; s->n < cluster->n; s->n++) {
        const struct member *m = &cluster->members[s->n];
        s->list[s->n] = (struct source){.id = m->id,
                                        .name = xasprintf("zoo%d", m->id),
                                        .observer = m->observer,
                                        .host = m->client_host,
                                        .port = m->client_port};
    }
}

static bool is_folder(const char *path, const char *inside)
{
    char *whole = xasprintf("%s/%s", path, inside);
    bool there = access(whole, F_OK) == 0;
    free(whole);
    return there;
}

/* Returns whether only Apache ZooKeeper has changed znodes since `zkserver import`. The files of zkserver, which
 * otherwise take precedence, then lack these writes. */
static bool has_apache_continued(const char *data_dir, const char *log_dir)
{
    return store_has_apache(data_dir, log_dir) && store_has_own(data_dir, log_dir) &&
           disk_find_newer((struct disk_place){data_dir, log_dir, DISK_APACHE}) == PRESENCE_YES &&
           disk_find_newer((struct disk_place){data_dir, log_dir, DISK_SQLITE}) == PRESENCE_NO;
}

int sources_of_cluster(struct sources *s, const struct globals *g, char **why)
{
    struct cluster *cluster = &s->cluster;
    *s = (struct sources){0};
    if (cluster_locate(cluster, g, why) != 0 || cluster_read_members(cluster, why) != 0) {
        cluster_free(cluster);
        *s = (struct sources){0};
        return -1;
    }
    s->list = xcalloc(cluster->n, sizeof *s->list);
    s->quorum = cluster->quorum;
    if (cluster->attached) {
        sources_of_attached(s, cluster);
        return 0;
    }
    for (s->n = 0; s->n < cluster->n; s->n++) {
        const struct member *m = &cluster->members[s->n];
        s->list[s->n] = (struct source){.id = m->id,
                                        .name = xasprintf("zoo%d", m->id),
                                        .data_dir = cluster_path(cluster, m->data_dir),
                                        .log_dir = cluster_path(cluster, m->log_dir),
                                        .cluster = cluster,
                                        .observer = m->observer,
                                        .is_weightless = m->group && m->weight == 0};
        if (has_apache_continued(s->list[s->n].data_dir, s->list[s->n].log_dir)) s->list[s->n].format = DISK_APACHE;
    }
    return 0;
}

bool source_is_folder(const char *text)
{
    struct stat st;
    char *why = NULL;
    if (strchr(text, '/')) return true;
    bool target = targets_choose(text, NULL, 0, NULL, &why) != -1;
    free(why);
    return !target && stat(text, &st) == 0 && S_ISDIR(st.st_mode);
}

char *source_has_no_past(const struct source *s)
{
    return xasprintf("%s is an external ensemble (added with `attach`), so only its current data can be read; leave "
                     "out --at and --common",
                     s->name);
}

int sources_authenticate(struct sources *s, struct remote_auth *auth, char **why)
{
    if (!s->attached && auth->n) {
        *why = xstrdup("--auth is only for an external ensemble (see `attach`); a local cluster needs no credentials, "
                       "because its data is read from disk");
        return EXIT_USAGE;
    }
    if (s->attached && !remote_auth_from_env(auth, why)) return EXIT_USAGE;
    for (size_t i = 0; i < s->n; i++) s->list[i].auth = auth;
    return 0;
}

/* Returns the reason why a folder without a log of zkserver must not be read, or NULL. The caller frees it. */
static char *explain_missing_log(const char *path, bool has_own_snapshots)
{
    char *link = xasprintf("%s/" LOG_LINK, path), *why = NULL;
    bool is_version_2 = file_name_matches("*" VERSION_2, path) || file_name_matches("*" VERSION_2 "/", path);
    bool has_link_only = links_examine(link, LOG_FILE) == OUTER_LINK && !is_folder(path, VERSION_2);
    if (has_link_only && !has_own_snapshots)
        why = xasprintf("%s is only a link into the folder " VERSION_2 ", which is missing; copy that folder", link);
    else if (is_version_2 && has_own_snapshots)
        why = xasprintf("%s contains snapshots but no log, so the newest writes would be missing; name the dataDir or "
                        "the server, or copy both folders " VERSION_2 " into one",
                        path);
    free(link);
    return why;
}

int source_of_folder(struct source *s, const char *path, char **why)
{
    /* The log may be in another folder. A folder version-2 can be given itself. */
    char *log_dir = layout_has_log(path) ? xstrdup(path) : apache_log_dir(path);
    bool ours = layout_has_log(log_dir) || store_has_own(path, log_dir);
    char *missing = layout_has_log(log_dir) ? NULL : explain_missing_log(path, ours);
    if (missing) {
        *why = missing;
        free(log_dir);
        return -1;
    }

    if (!ours && !apache_dir_has_data(path, log_dir)) {
        *why = access(path, R_OK | X_OK) != 0
                   ? xasprintf("cannot read %s: %s", path, strerror(errno))
                   : xasprintf("%s contains no data of a server: neither log.db nor version-2 with snapshots or logs%s",
                               path, is_folder(path, "data/zoo1") ? "; use its folder data/zoo1" : "");
        free(log_dir);
        return -1;
    }
    *s = (struct source){.id = NO_SERVER,
                         .name = xstrdup(path),
                         .data_dir = xstrdup(path),
                         .log_dir = log_dir,
                         .format = ours && !has_apache_continued(path, log_dir) ? DISK_SQLITE : DISK_APACHE};
    return 0;
}

static void read_roles(const struct sources *s, struct candidate *all)
{
    for (size_t i = 0; i < s->n; i++) all[i] = (struct candidate){.id = s->list[i].id};
    control_roles(&s->cluster, all, s->n);
}

bool sources_have_running_quorum(const struct sources *s)
{
    struct candidate all[MEMBERS_MOST];
    read_roles(s, all);

    member_set running = 0;
    for (size_t i = 0; i < s->n; i++)
        if (!all[i].down) running |= member_bit((int)i);
    return is_quorum(&s->quorum, running);
}

const struct source *sources_leader(const struct sources *s)
{
    struct candidate all[MEMBERS_MOST];
    read_roles(s, all);
    for (size_t i = 0; i < s->n; i++)
        if (all[i].role == ROLE_LEADER || all[i].role == ROLE_STANDALONE) return &s->list[i];
    return NULL;
}

/* Chooses the leader. Without a leader, chooses any server that serves, even in read-only mode. */
static int choose_leader(const struct sources *s, const struct cluster *cluster, const struct source **chosen,
                         char **why)
{
    struct candidate all[MEMBERS_MOST];
    read_roles(s, all);
    *chosen = NULL;
    for (size_t i = 0; i < s->n; i++) {
        bool leads = all[i].role == ROLE_LEADER || all[i].role == ROLE_STANDALONE;
        if (leads || (!*chosen && all[i].role != ROLE_NONE)) *chosen = &s->list[i];
    }
    if (*chosen) return 0;
    *why = advice_after(xasprintf("no server of %s is serving; find out why", cluster->name),
                        advice_new(cluster->call, "why"));
    return EXIT_REFUSED;
}

int sources_select(const struct sources *s, const char *target, member_set *selected, char **why)
{
    struct candidate all[MEMBERS_MOST];
    struct rnd rnd = {(uint64_t)getpid()};
    for (size_t i = 0; i < s->n; i++) all[i] = (struct candidate){.id = s->list[i].id, .able = true};
    bool has_only_ids = target[strspn(target, "zo0123456789,-")] == '\0';
    if (!has_only_ids && strcmp(target, "all") != 0) control_roles(&s->cluster, all, s->n);
    int wrong = targets_choose(target, all, s->n, &rnd, why);
    if (wrong) return wrong == -1 ? EXIT_USAGE : EXIT_REFUSED;

    *selected = 0;
    for (size_t i = 0; i < s->n; i++)
        if (all[i].chosen) *selected |= member_bit((int)i);
    return 0;
}

int sources_choose(const struct sources *s, const char *text, const struct source **chosen, struct source *made,
                   char **why)
{
    if (!text) return choose_leader(s, &s->cluster, chosen, why);
    if (source_is_folder(text)) {
        if (source_of_folder(made, text, why) != 0) return EXIT_REFUSED;
        *chosen = made;
        return 0;
    }
    member_set selected;
    int exit = sources_select(s, text, &selected, why);
    if (exit) return exit;
    if (member_count(selected) > 1) {
        *why = xasprintf("'%s' selects several servers; select only one", text);
        return EXIT_USAGE;
    }
    for (size_t i = 0; i < s->n; i++)
        if (selected == member_bit((int)i)) *chosen = &s->list[i];
    return 0;
}

/* --- the disks of sources --- */

/* A server that starts or purges during a read makes it fail with DISK_CHANGED. */
enum { READ_ATTEMPTS = 3 };

static struct disk_place place_of(const struct source *s)
{
    return (struct disk_place){s->data_dir, s->log_dir, s->format};
}

bool source_open(const struct source *s, struct disk_reader *d, char **why)
{
    if (!disk_open(d, place_of(s), DISK_UNBOUNDED, why)) return false;
    if (d->summary.status != DISK_EMPTY || is_folder(s->data_dir, ".")) return true;

    d->summary.status = DISK_UNREADABLE;
    d->problem = xasprintf("there is no folder %s; a server creates its dataDir at its first start", s->data_dir);
    fail_with(why, "%s", d->problem);
    return false;
}

struct disk_summary source_summarize(const struct source *s, char **why)
{
    struct disk_reader d;
    source_open(s, &d, NULL);
    if (d.problem) fail_with(why, "%s", d.problem);
    const struct disk_summary summary = d.summary;
    disk_close(&d);
    return summary;
}

static bool is_fit(const struct source *s, enum disk_use use, char **why)
{
    char *problem = NULL;
    enum disk_status status = DISK_CHANGED;
    progress_begin("checking %s", s->name);
    for (int i = 0; i < READ_ATTEMPTS && status == DISK_CHANGED; i++) status = disk_check(place_of(s), use, &problem);
    progress_end();

    if (status != DISK_OK) fail_with(why, "%s", problem);
    free(problem);
    return status == DISK_OK;
}

bool source_has_files(const struct source *s)
{
    return disk_find_format(place_of(s)) != DISK_ANY_FORMAT;
}

int source_check(const struct source *s, char **why)
{
    if (!s->host && !source_has_files(s)) {
        fail_with(why, "%s has no data in %s; restore its files, or choose another server", s->name, s->data_dir);
        return EXIT_FAILED;
    }

    /* For Apache's files, the read itself is the check. */
    if (s->host || disk_find_format(place_of(s)) == DISK_APACHE) return 0;
    return is_fit(s, DISK_TO_COPY_TREE, why) ? 0 : EXIT_FAILED;
}

void source_advise_repair(const struct source *s, char **why)
{
    if (!s->cluster || !why) return;

    json_t *status = control_status(s->cluster);
    const struct cluster_status now = cluster_status_of(status);
    const struct server_status *server = cluster_status_server(&now, s->id);
    bool has_supervisor = status != NULL, is_running = server && !server_is_down(server);
    json_decref(status);
    if (is_running) return;

    struct disk_place place = place_of(s);
    place.format = disk_find_format(place);
    json_t *damage = damage_diagnose(place);
    if (json_object_size(damage) > 0) {
        /* `heal` needs a supervisor. */
        struct advice heal = {0};
        if (!has_supervisor) advice_then(&heal, s->cluster->call, "up --no-start");
        advice_then(&heal, s->cluster->call, "heal");

        char *cause = damage_text(damage);
        free(*why);
        *why = advice_after(xasprintf("%s cannot start, because %s (%s); to repair it, or to list the writes that a "
                                      "repair would lose",
                                      s->name, cause, FIELD(damage, TRACE_LOAD_FAILED, file)),
                            heal);
        free(cause);
    }
    json_decref(damage);
}

/* Returns the newest candidate. Among equally new ones, it prefers one with which a server can start. An older disk is
 * no substitute for a damaged one, because it lacks writes. */
static int choose_startable(const struct sources *s, const struct history_end *ends, member_set candidates)
{
    const int newest = disk_choose_newest(ends, candidates);
    if (member_count(candidates) < 2) return newest;

    for (int i; (i = disk_choose_newest(ends, candidates)) >= 0; candidates &= ~member_bit(i)) {
        if (history_end_is_newer(ends[newest], ends[i])) break;

        /* The check for DISK_TO_SHOW has already read all files of Apache ZooKeeper. */
        bool is_checked = disk_find_format(place_of(&s->list[i])) != DISK_SQLITE;
        if (is_checked || is_fit(&s->list[i], DISK_TO_COPY_TREE, NULL)) return i;
    }
    return newest;
}

const struct source *sources_newest(const struct sources *s, enum disk_use use, bool needs_quorum, char **why)
{
    assert(s->n <= MEMBERS_MOST);
    struct history_end ends[MEMBERS_MOST] = {{0}};
    member_set fit = 0, empty = 0, unfit = 0, with_files = 0, cannot_lead = 0;
    char *problem = NULL;
    const struct source *last_unfit = NULL;
    for (size_t i = 0; i < s->n; i++) {
        const struct source *one = &s->list[i];
        if (one->observer && needs_quorum) continue;

        const struct disk_summary disk = source_summarize(one, &problem);
        ends[i] = history_end_of(&disk);
        if (disk.format != DISK_ANY_FORMAT) with_files |= member_bit((int)i);
        if (one->observer || one->is_weightless) cannot_lead |= member_bit((int)i);
        if (disk_is_known(&disk) && is_fit(one, use, &problem)) {
            fit |= member_bit((int)i);
            if (ends[i].zxid == 0) empty |= member_bit((int)i);
        } else if (disk.format != DISK_ANY_FORMAT) {
            unfit |= member_bit((int)i);
            last_unfit = one;
            bool may_lose_writes = use != DISK_TO_SHOW && !needs_quorum;
            if (may_lose_writes)
                terminal_line(stderr, "pseudo-cluster: skipped %s, which may have newer data: %s", one->name, problem);
        }
    }

    /* Missing files are not an empty tree, and must not replace an earlier copy. */
    bool accepts_empty = use == DISK_TO_SHOW || (s->may_lack_files && !with_files);
    member_set candidates = accepts_empty ? fit : fit & with_files;
    if (with_files & ~s->abandoned) candidates &= ~s->abandoned;
    if (candidates & with_files & ~cannot_lead) candidates &= ~cannot_lead;
    const int newest =
        use == DISK_TO_SHOW ? choose_startable(s, ends, candidates) : disk_choose_newest(ends, candidates);

    for (size_t i = 0; i < s->n && use != DISK_TO_SHOW; i++)
        if (s->abandoned & with_files & ~candidates & member_bit((int)i))
            terminal_line(stderr, "pseudo-cluster: skipped %s, whose data belong to an abandoned history",
                          s->list[i].name);

    /* An emptied or abandoned disk does not prove that a damaged one has no newer write. */
    if (unfit & ~s->abandoned) fit &= ~(empty | s->abandoned);
    bool is_found = newest >= 0 && (!needs_quorum || is_quorum(&s->quorum, fit));
    if (!is_found && last_unfit) source_advise_repair(last_unfit, &problem);
    if (newest < 0)
        fail_with(why, "%s",
                  problem ? problem : "no voter has data on its disk; restore the files, or start the cluster");
    else if (!is_found)
        fail_with(why, "only %d of %d voters have readable data, but a quorum is needed: %s",
                  member_count(fit & s->quorum.voters), member_count(s->quorum.voters), problem);
    free(problem);
    return is_found ? &s->list[newest] : NULL;
}

/* Searches an open disk for the last acknowledged write. */
static enum presence find_last_write(const struct sources *s, const struct disk_reader *disk)
{
    if (s->last_write_zxid == 0) return PRESENCE_UNKNOWN;
    if (disk_is_known(&disk->summary) && s->last_write_zxid > disk->summary.extent.last) return PRESENCE_NO;
    if (s->last_write_zxid <= disk->summary.covered) return PRESENCE_YES;
    return disk_find(disk, s->last_write_zxid, s->last_write_txn);
}

static bool has_leader(const struct sources *s, const struct source *server)
{
    struct candidate all[MEMBERS_MOST];
    read_roles(s, all);
    const enum role role = all[server - s->list].role;
    return role == ROLE_LEADER || role == ROLE_FOLLOWER || role == ROLE_STANDALONE;
}

bool sources_confirm_newest(const struct sources *s, const struct source *shown, char **why)
{
    if (has_leader(s, shown)) return true;

    struct disk_reader reader;
    source_open(shown, &reader, NULL);
    const struct history_end shown_end = history_end_of(&reader.summary);
    const enum presence last_write = find_last_write(s, &reader);
    disk_close(&reader);

    const struct source *suspect = NULL;
    member_set intact = 0;
    bool has_evidence = false;
    for (const struct source *one = s->list; one < s->list + s->n && !has_evidence; one++) {
        const member_set bit = member_bit((int)(one - s->list));
        if (one->observer || one->is_weightless || s->abandoned & bit || !source_has_files(one)) continue;

        const struct disk_summary disk = source_summarize(one, NULL);
        bool is_newer = history_end_is_newer(history_end_of(&disk), shown_end);
        if (!is_newer && last_write == PRESENCE_YES) continue;

        if (disk_is_known(&disk) && is_fit(one, DISK_TO_COPY_TREE, NULL)) {
            if (disk.extent.last > 0) intact |= bit;
            continue;
        }

        /* In a log of Apache ZooKeeper, damage can look like the end. */
        bool has_known_end = disk_is_known(&disk) && disk.format == DISK_SQLITE;
        has_evidence = is_newer || last_write == PRESENCE_NO;
        if (has_evidence || !has_known_end) suspect = one;
    }

    /* Each acknowledged write is on one disk of every quorum. */
    if (!suspect || (!has_evidence && is_quorum(&s->quorum, intact))) return true;

    char *problem = NULL;
    source_summarize(suspect, &problem);
    if (!problem && is_fit(suspect, DISK_TO_COPY_TREE, &problem)) return true; /* it was only changing */

    source_advise_repair(suspect, &problem);
    fail_with(why, "the newest writes may be only on a disk that cannot be read: %s", problem);
    free(problem);
    return false;
}

const struct source *sources_covering(const struct sources *s, const struct source *newest, int64_t at)
{
    /* While clients write, the other servers reach this end before they are read. */
    const struct disk_summary own = source_summarize(newest, NULL);
    const int64_t upto = at == DISK_WHOLE_LOG ? own.extent.last : at;
    if (own.covered == 0 && own.extent.oldest == 0) return newest;

    /* A server of another epoch can have transactions that were never committed. */
    struct disk_summary disks[MEMBERS_MOST] = {{0}};
    member_set same_history = 0;
    for (size_t i = 0; i < s->n; i++) {
        if (&s->list[i] != newest && s->abandoned & member_bit((int)i)) continue;

        disks[i] = &s->list[i] == newest ? own : source_summarize(&s->list[i], NULL);
        const struct store_extent *e = &disks[i].extent;
        if (e->current_epoch == own.extent.current_epoch || e->committed >= upto) same_history |= member_bit((int)i);
    }

    /* A damaged disk can still have an earlier tree, but not the whole log. */
    for (int i; (i = disk_choose_covering(disks, same_history, at, upto)) >= 0; same_history &= ~member_bit(i)) {
        const struct source *one = &s->list[i];
        if (one == newest || at != DISK_WHOLE_LOG || is_fit(one, DISK_TO_COPY_TREE, NULL)) return one;
    }
    return newest;
}

struct voter_log {
    member_set whose;
    int64_t zxid;
};

static int highest_first(const void *a, const void *b)
{
    int64_t x = ((const struct voter_log *)a)->zxid, y = ((const struct voter_log *)b)->zxid;
    return x < y ? 1 : x > y ? -1 : 0;
}

/* Returns the highest zxid that the logs of a quorum reach, or 0. Sorts the logs. */
static int64_t quorum_reach(const struct sources *s, struct voter_log *logs, size_t n)
{
    qsort(logs, n, sizeof *logs, highest_first);
    member_set have = 0;
    for (size_t i = 0; i < n; i++) {
        have |= logs[i].whose;
        if (is_quorum(&s->quorum, have)) return logs[i].zxid;
    }
    return 0;
}

int64_t sources_agreed(const struct sources *s, int64_t epoch)
{
    struct voter_log last[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++) {
        if (s->abandoned & member_bit((int)i)) continue;

        const struct disk_summary disk = disk_summarize(place_of(&s->list[i]));
        if (disk_is_known(&disk) && disk.extent.current_epoch == epoch)
            last[n++] = (struct voter_log){member_bit((int)i), disk.extent.last};
    }
    return quorum_reach(s, last, n);
}

/* Returns a zxid above which no write has been acknowledged until now. Usually it equals sources_agreed(). It is higher
 * while the servers change their epoch, and if a disk that is damaged, emptied or abandoned may have completed a
 * quorum.
 */
static int64_t acknowledged_at_most(const struct sources *s)
{
    struct voter_log last[MEMBERS_MOST];
    for (size_t i = 0; i < s->n; i++) {
        const member_set bit = member_bit((int)i);
        const struct disk_summary disk = disk_summarize(place_of(&s->list[i]));
        bool is_emptied = disk.extent.last == 0 && disk.extent.current_epoch <= 0;
        bool is_evidence = disk_is_known(&disk) && !is_emptied && !(s->abandoned & bit);
        last[i] = (struct voter_log){bit, is_evidence ? disk.extent.last : INT64_MAX};
    }

    /* A follower can lose an acknowledged write, for example in a power failure without fsync. */
    const int64_t reach = quorum_reach(s, last, s->n);
    return reach > s->last_write_zxid ? reach : s->last_write_zxid;
}

void source_free(struct source *s)
{
    free(s->name);
    free(s->data_dir);
    free(s->log_dir);
}

void sources_free(struct sources *s)
{
    for (size_t i = 0; i < s->n; i++) source_free(&s->list[i]);
    free(s->list);
    cluster_free(&s->cluster);
}

/* --- states --- */

static void print_warning(void *arg, const char *text)
{
    (void)arg;
    terminal_line(stderr, "pseudo-cluster: %s", text);
}

/* Returns an exit code with *why. *status is that of the last read. */
static int read_disk(struct state *s, const struct source *from, int64_t at, enum disk_status *status, char **why)
{
    bool is_open = source_open(from, &s->disk, why);
    *status = s->disk.summary.status;
    s->extent = s->disk.summary.extent;
    if (!is_open) return EXIT_FAILED;
    if (at != STATE_NEWEST && at < s->extent.oldest) {
        fail_with(why,
                  "the oldest zxid that %s can show is 0x%" PRIx64 ", so 0x%" PRIx64
                  " is not available: earlier transactions were purged, or a snapshot has replaced them",
                  from->name, (uint64_t)s->extent.oldest, (uint64_t)at);
        return EXIT_REFUSED;
    }

    struct disk_tree read;
    *status = disk_read_tree(&s->disk, at, print_warning, &read, why);
    if (*status != DISK_OK) return EXIT_FAILED;
    s->tree = read.tree;
    s->zxid = read.zxid;
    s->extent.committed = read.committed;
    s->unlogged = read.lacks_log;

    /* A zxid between two epochs names the state before it, unless the log may have a gap there. */
    bool is_between_epochs = at >= s->disk.summary.covered && at <= s->extent.last;
    if (at <= s->zxid || is_between_epochs) return 0;
    if (at > s->extent.last)
        fail_with(why, "%s has no transaction after zxid 0x%" PRIx64, from->name, (uint64_t)s->zxid);
    else
        fail_with(why, "%s has not logged zxid 0x%" PRIx64 ": its log is complete only after 0x%" PRIx64, from->name,
                  (uint64_t)at, (uint64_t)s->disk.summary.covered);
    return EXIT_REFUSED;
}

int state_read_files(struct state *s, const struct source *from, int64_t at, char **why)
{
    *s = (struct state){0};
    for (int attempt = 1;; attempt++) {
        enum disk_status status;
        const int exit = read_disk(s, from, at, &status, why);
        if (exit) state_free(s);
        if (status != DISK_CHANGED || attempt == READ_ATTEMPTS) return exit;
        free(*why);
        *why = NULL;
    }
}

static void warn_of_missing_log(const struct state *s, const struct source *from)
{
    if (s->disk.summary.format == DISK_APACHE)
        terminal_line(stderr,
                      "pseudo-cluster: no log in %s contains the last transaction of the snapshot (zxid 0x%" PRIx64
                      "): later transactions may be missing",
                      from->log_dir, (uint64_t)s->zxid);
    else if (from->id == NO_SERVER && !is_folder(from->data_dir, "save.json"))
        terminal_line(stderr,
                      "pseudo-cluster: there is no log.db in %s: transactions after the snapshot (zxid 0x%" PRIx64
                      ") may be missing",
                      from->log_dir, (uint64_t)s->zxid);
}

static int read_remote(struct state *s, const struct source *from, int64_t at, char **why)
{
    if (at != STATE_NEWEST) {
        *why = source_has_no_past(from);
        return EXIT_REFUSED;
    }
    struct remote *remote = remote_open(from->name, from->host, from->port, from->auth, why);
    if (!remote) return EXIT_REFUSED;
    remote_limit(remote, from->rate);
    const char *top = from->top ? from->top : "/";
    int exit = remote_read(remote, s, top, why);
    s->remote = remote;

    /* A result without its first znode would look like an empty tree. */
    const struct znode *first = exit ? NULL : tree_find(s->tree, slice_str(top));
    bool is_denied = first && state_unreadable(s, first);
    if (is_denied) {
        fail_with(why, "%s: the ACL of %s denies read access; give credentials with --auth", from->name, top);
        exit = EXIT_REFUSED;
    }
    if (exit) state_free(s);
    s->is_denied = is_denied;
    return exit;
}

int state_read(struct state *s, const struct source *from, int64_t at, char **why)
{
    *s = (struct state){0};
    progress_begin("reading %s", from->name);
    int exit = from->host ? read_remote(s, from, at, why) : state_read_files(s, from, at, why);
    progress_end();
    if (s->unlogged) warn_of_missing_log(s, from);
    return exit;
}

static bool has_running_server(const struct sources *s)
{
    struct candidate all[MEMBERS_MOST];
    read_roles(s, all);
    for (size_t i = 0; i < s->n; i++)
        if (!all[i].down) return true;
    return false;
}

int state_read_committed(struct state *s, const struct sources *all, const struct source *from, char **why)
{
    int64_t end = all->n > 1 ? acknowledged_at_most(all) : INT64_MAX;
    int exit = state_read(s, from, STATE_NEWEST, why);
    if (exit || s->zxid <= end) return exit;

    /* While clients write, a quorum has usually logged the rest during the read, so no second read is needed. */
    const struct store_extent *e = &s->disk.summary.extent;
    const int64_t bounds[] = {sources_agreed(all, e->current_epoch), e->committed, e->oldest};
    for (size_t i = 0; i < sizeof bounds / sizeof *bounds; i++)
        if (bounds[i] > end) end = bounds[i];

    /* The next start of a stopped ensemble can commit the whole log. */
    if (s->zxid <= end || !has_running_server(all)) return 0;

    state_free(s);
    return state_read(s, from, end, why);
}

void state_free(struct state *s)
{
    if (s->tree) tree_free(s->tree);
    disk_close(&s->disk);
    remote_close(s->remote);
    free(s->unreadable);
    *s = (struct state){0};
}

size_t state_znodes(const struct state *s)
{
    return tree_count(s->tree) - 1;
}

/* Applies the transaction that a server creates when a session ends. It also deletes the session's ephemeral znodes. */
static void close_session(struct state *s, int64_t session)
{
    struct timespec now;
    struct bytes b = {0};
    clock_gettime(CLOCK_REALTIME, &now);
    struct txn_header h = {session, 0, ++s->zxid, (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000, OP_CLOSE_SESSION};
    txn_header_put(&b, &h);
    close_session_txn_put(&b, &(struct close_session_txn){VECTOR_EMPTY});
    tree_apply(s->tree, bytes_slice(&b), NULL, NULL, NULL);
    bytes_free(&b);
}

void state_close_sessions(struct state *s)
{
    int64_t session;
    int32_t timeout;
    for (size_t at = 0; tree_session_next(s->tree, &at, &session, &timeout); at = 0) close_session(s, session);
    state_drop_orphans(s);
}

struct unused_log {
    const struct tree *tree;
    int64_t session;
};

static void find_orphan(void *arg, const struct znode *n)
{
    struct unused_log *o = arg;
    if (znode_is_ephemeral(n) && tree_session_timeout(o->tree, znode_owner(n)) < 0) o->session = znode_owner(n);
}

void state_drop_orphans(struct state *s)
{
    for (;;) {
        struct unused_log o = {s->tree, 0};
        tree_each(s->tree, find_orphan, &o);
        if (!o.session) return;
        close_session(s, o.session);
    }
}

bool parse_zxid(const char *text, int64_t *zxid)
{
    char *end;
    bool hex = text[0] == '0' && (text[1] == 'x' || text[1] == 'X');
    if (!isdigit((unsigned char)*text)) return false;
    errno = 0;
    unsigned long long v = strtoull(hex ? text + 2 : text, &end, hex ? 16 : 10);
    *zxid = (int64_t)v;
    return errno == 0 && *end == '\0' && v <= INT64_MAX && (!hex || isxdigit((unsigned char)text[2]));
}
