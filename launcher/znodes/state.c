/* Reads the state of a server from its files. */
#include "launcher/znodes/state.h"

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
#include "launcher/cluster/control_client.h"
#include "launcher/cluster/targets.h"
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
                                        .observer = m->observer};
        struct source *made = &s->list[s->n];
        made->apache = store_has_apache(made->data_dir, made->log_dir) && !layout_has_log(made->log_dir);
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
    *s = (struct source){
        .id = NO_SERVER, .name = xstrdup(path), .data_dir = xstrdup(path), .log_dir = log_dir, .apache = !ours};
    return 0;
}

/* Chooses the leader. Without a leader, chooses any server that serves, even in read-only mode. */
static int choose_leader(const struct sources *s, const struct cluster *cluster, const struct source **chosen,
                         char **why)
{
    struct candidate all[MEMBERS_MOST];
    for (size_t i = 0; i < s->n; i++) all[i] = (struct candidate){.id = s->list[i].id};
    control_roles(cluster, all, s->n);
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
    if (!text && s->attached) return choose_leader(s, &s->cluster, chosen, why);
    if (!text) {
        *chosen = sources_furthest(s, true, why);
        return *chosen ? 0 : EXIT_FAILED;
    }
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

const struct source *sources_furthest(const struct sources *s, bool any, char **why)
{
    const struct source *best = NULL;
    struct store_extent furthest = {0};
    char *problem = NULL;
    member_set read = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct source *from = &s->list[i];
        struct store_extent e;
        if (!source_extent(from, &e, &problem)) continue;
        bool further = e.current_epoch != furthest.current_epoch ? e.current_epoch > furthest.current_epoch
                                                                 : e.last > furthest.last;
        if ((!from->observer || any) && (!best || further)) {
            best = from;
            furthest = e;
        }
        read |= member_bit((int)i);
    }
    if (best && (any || is_quorum(&s->quorum, read))) {
        free(problem);
        return best;
    }
    *why = best      ? xasprintf("only %d of %d voters have readable data, but a quorum is needed: %s",
                                 member_count(read & s->quorum.voters), member_count(s->quorum.voters), problem)
           : problem ? xstrdup(problem)
                     : xstrdup("there is no server");
    free(problem);
    return NULL;
}

/* For files of Apache ZooKeeper, the extent is known only after reading all of them. */
bool source_extent(const struct source *from, struct store_extent *e, char **why)
{
    struct state s = {0};
    struct store_reader *r = from->apache ? NULL : reader_open(from->data_dir, from->log_dir, why);
    bool ok = from->apache ? apache_read(&s, from->data_dir, from->log_dir, STATE_NEWEST, why) == 0 : r != NULL;
    if (ok) *e = from->apache ? s.extent : *reader_extent(r);
    state_free(&s);
    reader_close(r);
    return ok;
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

int64_t sources_agreed(const struct sources *s, int64_t epoch)
{
    struct voter_log last[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++) {
        struct store_extent e;
        if (source_extent(&s->list[i], &e, NULL) && e.current_epoch == epoch)
            last[n++] = (struct voter_log){member_bit((int)i), e.last};
    }
    qsort(last, n, sizeof *last, highest_first);
    member_set have = 0;
    for (size_t i = 0; i < n; i++) {
        have |= last[i].whose;
        if (is_quorum(&s->quorum, have)) return last[i].zxid;
    }
    return 0;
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

struct loading {
    struct tree *tree;
    bool failed;
    int64_t zxid;
};

static int check_reach(const struct store_extent *e, const struct source *from, int64_t *at, char **why)
{
    if (*at == STATE_NEWEST) *at = e->last;
    if (*at > e->last) {
        *why = xasprintf("%s has no transaction after zxid 0x%" PRIx64, from->name, (uint64_t)e->last);
    } else if (*at < e->oldest) {
        *why = xasprintf("the oldest zxid that %s can show is 0x%" PRIx64 ", so 0x%" PRIx64
                         " is not available: earlier transactions were purged (autopurge)",
                         from->name, (uint64_t)e->oldest, (uint64_t)*at);
    } else {
        return 0;
    }
    return EXIT_REFUSED;
}

static void expect(void *arg, size_t znodes)
{
    const struct loading *l = arg;
    tree_expect(l->tree, znodes);
}

static void load_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    struct loading *l = arg;
    l->zxid = zxid;
    if (tree_load(l->tree, elements, zxid) < 0) l->failed = true;
    progress_at(tree_count(l->tree), 0);
}

static void load_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    struct loading *l = arg;
    (void)committed;
    if (l->failed) return;
    l->zxid = zxid;
    if (!tree_apply(l->tree, record, NULL, NULL, NULL)) l->failed = true;
    progress_at(tree_count(l->tree), 0);
}

static int read_files(struct state *s, const struct source *from, int64_t at, char **why)
{
    s->reader = reader_open(from->data_dir, from->log_dir, why);
    if (!s->reader) return EXIT_FAILED;
    s->extent = *reader_extent(s->reader);
    int exit = check_reach(&s->extent, from, &at, why);
    if (exit) {
        state_free(s);
        return exit;
    }
    struct loading l = {.tree = tree_new((uint64_t)getpid())};
    const struct store_sink sink = {&l, load_snapshot, load_record, expect};
    s->tree = l.tree;
    tree_digest_off(l.tree);
    bool loaded = reader_load(s->reader, at, &sink, why) == 0;
    if (loaded && l.failed) {
        *why = xasprintf("%s: the stored data at zxid 0x%" PRIx64 " is invalid", from->name, (uint64_t)l.zxid);
    } else if (loaded) {
        s->zxid = tree_zxid(s->tree);
        bool whole = from->id != NO_SERVER || layout_has_log(from->log_dir) || is_folder(from->data_dir, "save.json");
        if (!whole)
            terminal_line(stderr,
                          "pseudo-cluster: there is no log.db in %s: transactions after the snapshot (zxid 0x%" PRIx64
                          ") may be missing",
                          from->log_dir, (uint64_t)s->zxid);
        return 0;
    }
    state_free(s);
    return EXIT_FAILED;
}

static int read_apache(struct state *s, const struct source *from, int64_t at, char **why)
{
    int exit = apache_read(s, from->data_dir, from->log_dir, at, why);
    progress_end();
    if (!exit && s->unlogged)
        terminal_line(stderr,
                      "pseudo-cluster: no log in %s contains the last transaction of the snapshot (zxid 0x%" PRIx64
                      "): later transactions may be missing",
                      from->log_dir, (uint64_t)s->zxid);
    return exit;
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
    int exit = remote_read(remote, s, why);
    s->remote = remote;
    if (exit) state_free(s);
    return exit;
}

int state_read(struct state *s, const struct source *from, int64_t at, char **why)
{
    *s = (struct state){0};
    progress_begin("reading %s", from->name);
    int exit = from->host     ? read_remote(s, from, at, why)
               : from->apache ? read_apache(s, from, at, why)
                              : read_files(s, from, at, why);
    progress_end();
    return exit;
}

void state_free(struct state *s)
{
    if (s->tree) tree_free(s->tree);
    reader_close(s->reader);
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
