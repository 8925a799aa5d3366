/* Counts the watches, ephemeral znodes or requests that a condition selects. An item of unknown origin widens the
 * range of the result, so that it never counts as 0. */
#include "launcher/testing/scenario/assertion_usage.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/text/typed.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "control/request_trace.h"
#include "launcher/protocol/services.h"
#include "launcher/system/exits.h"
#include "launcher/testing/clients/earlier_sessions.h"
#include "launcher/testing/clients/selected_clients.h"
#include "launcher/testing/scenario/condition_rows.h"
#include "wire/proto.h"

/* --- filters --- */

/* Returns the bit of a type in usage_filter.types; 0 if there is none with this name. */
static uint32_t type_named(enum usage_kind counts, const char *name)
{
    for (size_t i = 0; filter_type_at(counts, i).name; i++)
        if (strcmp(name, filter_type_at(counts, i).name) == 0) return UINT32_C(1) << i;
    return 0;
}

static char *take_types(struct usage_filter *f, const char *list)
{
    struct bytes why = {0};
    char *copy = xstrdup(list), *rest = copy;
    for (const char *name; !why.len && (name = strsep(&rest, ","));) {
        f->types |= type_named(f->counts, name);
        if (type_named(f->counts, name)) continue;
        bytes_printf(&why, "unknown type '%s'; the types are ", name);
        for (size_t i = 0; filter_type_at(f->counts, i).name; i++)
            bytes_printf(&why, "%s%s", i ? ", " : "", filter_type_at(f->counts, i).name);
    }
    free(copy);
    return why.len ? bytes_text(&why) : NULL;
}

static char *take_client(struct usage_filter *f, struct client_word client)
{
    int64_t session;
    f->client = client;
    if (client.by == CLIENT_BY_SESSION && !parse_session(client.value, &session))
        return xasprintf("a session id is a number such as 0x100a5c2f3e80000, not '%s'", client.value);
    if (client.by == CLIENT_BY_OWNER) return condition_check_path(client.value, false);
    if (client.by == CLIENT_BY_SERVICE) return service_name_problem(client.value);
    return *client.value ? NULL : xstrdup("client: needs the pid or the name of a process");
}

bool is_usage_filter(const char *word)
{
    return *word == '/' || strchr(word, ':');
}

static char *repeated(const char *word)
{
    return xasprintf("'%s' is the second filter of its kind; a condition can have only one", word);
}

char *usage_filter_take(struct usage_filter *f, const char *what, const char *word)
{
    const char *value;
    switch (filter_of_word(f->accepted, word, &value)) {
    case FILTER_PATH: return f->path ? repeated(word) : condition_check_path(f->path = value, true);
    case FILTER_SESSION:
    case FILTER_OWNER:
    case FILTER_SERVICE:
    case FILTER_CLIENT: return f->client.by ? repeated(word) : take_client(f, client_word_of(word));
    case FILTER_TYPE: return f->types ? repeated(word) : take_types(f, value);
    case FILTER_LOCK: return f->lock ? repeated(word) : condition_check_path(f->lock = value, true);
    case FILTER_SINCE: return f->mark ? repeated(word) : request_mark_check(f->mark = value);
    case FILTERS: break;
    }
    return filter_rejection(what, f->accepted, word);
}

/* --- the selected clients --- */

struct counting {
    const struct usage_filter *filter;
    const struct cluster_status *status;
    struct sessions sessions;
    struct request_counts counts;
    struct selected_clients clients;
    struct filter_type types[32]; /* the selected ones */
    size_t n_types;
    struct map checked; /* the keys of watch_key() for which a client has sent checkWatches */
    struct usage_count *result;
    struct usage_list counted; /* the examples; only text and number are set */
};

/* Returns the connection of the selected session, or NULL. */
static const struct connection *selected_connection(const struct counting *c)
{
    connections_each(connection, &c->sessions)
        if (c->clients.session && connection->session == c->clients.session) return connection;
    return NULL;
}

/* --- counting --- */

/* Widens the range by a number, or without a limit by INT64_MAX. Takes ownership of the reason. */
static void doubt(struct counting *c, int64_t more, char *reason)
{
    struct usage_count *r = c->result;
    r->most = more > INT64_MAX - r->most ? INT64_MAX : r->most + more;
    if (r->doubt && !r->is_transient) {
        free(reason);
        return;
    }
    free(r->doubt);
    r->doubt = reason;
    r->is_transient = false;
}

/* Removes the upper limit, for a reason that can end in a moment. Takes ownership of the reason. */
static void doubt_for_now(struct counting *c, char *reason)
{
    struct usage_count *r = c->result;
    r->most = INT64_MAX;
    if (r->doubt) {
        free(reason);
        return;
    }
    r->doubt = reason;
    r->is_transient = true;
}

static void doubt_listing(struct counting *c, const struct server_listing *l)
{
    if (l->state != LISTING_PAUSED && l->state != LISTING_FAILED) return;
    bool is_paused = l->server->state == SERVER_PAUSED;
    doubt_for_now(c, xasprintf("%s %s", l->server->name, is_paused ? "is paused" : "did not list its clients"));
}

/* Returns true if the filter selects the type of an item, or that of one of its operations. `read` and `write` apply to
 * the whole request. */
static bool has_type(const struct counting *c, int of_item, int of_part)
{
    for (const struct filter_type *t = c->types; t < c->types + c->n_types; t++) {
        bool is_selected = t->selects == SELECTS_ONE_TYPE
                               ? t->type == of_item || t->type == of_part
                               : request_op_writes(of_item) == (t->selects == SELECTS_WRITES);
        if (is_selected) return true;
    }
    return c->n_types == 0;
}

/* Matches the type and the path of an item. In a multi, one operation must match both. *shown is the path for messages.
 */
static enum match match_item(const struct counting *c, const struct usage_item *item, struct slice *shown)
{
    const char *top = c->filter->path;
    *shown = item->text;
    if (item->text.len == 0) return !top && has_type(c, item->type, item->type) ? MATCH_YES : MATCH_NO;

    enum match match = MATCH_NO;
    struct usage_part part;
    for (struct slice rest = item->text; match != MATCH_YES && usage_part_next(&rest, item->type, &part);) {
        bool is_within = !top || path_is_within(part.path, slice_str(top));
        bool may_be_within = top && (item->flags & USAGE_SHORTENED) && path_is_within(slice_str(top), part.path);
        if (!has_type(c, item->type, part.type) || (!is_within && !may_be_within)) continue;
        match = is_within ? MATCH_YES : MATCH_MAYBE;
        *shown = part.path;
    }
    return match;
}

static uint64_t watch_key(const struct usage_item *item)
{
    return hash_bytes(hash_u64((uint64_t)item->session), item->text.p, (size_t)item->text.len);
}

/* Sets the hint if a correct client can have this watch. */
static void explain_watch(struct counting *c, const struct usage_item *watch)
{
    if (map_get(&c->checked, watch_key(watch)))
        c->result->hint = "The client has sent checkWatches for a watched path. Java's removeWatches and Curator's "
                          "close() send only this request, which leaves the watch on the server. To count only real "
                          "leaks, make the client reconnect first (`drop-clients all`), or call removeAllWatches";
    else if (!c->result->hint && slice_equal(watch->text, SLICE_OF("/zookeeper/config")))
        c->result->hint = "Each Curator client watches /zookeeper/config. To leave that watch out, add the path of "
                          "your znodes to the condition";
}

static void add_example(struct counting *c, const struct usage_item *item, struct slice path)
{
    struct bytes name = {0};
    if (c->filter->counts == USAGE_WATCH) bytes_printf(&name, "%s ", watch_kind_name((enum watch_kind)item->type));
    if (c->filter->counts == USAGE_REQUESTS)
        bytes_printf(&name, "%s%s", request_op_word(item->type), path.len ? " " : "");
    if (item->flags & USAGE_SHORTENED && path.len) bytes_printf(&name, "below ");

    /* Requests for sequential znodes and the like would each be rare, so they are grouped. */
    if (c->filter->counts == USAGE_REQUESTS)
        path_pattern_put(&name, path, SLICE_OF(""));
    else
        terminal_put(&name, path.p, (size_t)path.len);
    usage_list_add(&c->counted, (struct usage_item){.number = item->number, .text = bytes_slice(&name)});
    bytes_free(&name);
}

static void count_item(struct counting *c, const struct usage_item *item)
{
    struct slice shown;
    enum match session = selected_clients_match(&c->clients, item->session), path = match_item(c, item, &shown);
    if (session == MATCH_NO || path == MATCH_NO) return;

    if (session == MATCH_MAYBE) {
        doubt(c, item->number, selected_clients_doubt(item->session));
    } else if (path == MATCH_MAYBE) {
        doubt(c, item->number,
              xasprintf("the clients have used so many paths that a server has counted requests only for %.*s as a "
                        "whole; use that path, or count from a later mark",
                        SLICE_ARG(shown)));
    } else {
        c->result->least += item->number;
        if (c->result->most < INT64_MAX) c->result->most += item->number;
        add_example(c, item, shown);
        if (c->filter->counts == USAGE_WATCH) explain_watch(c, item);
    }
}

/* Returns true if the status does not show all servers that clients can use. */
static bool has_other_servers(const struct cluster_status *status)
{
    return status->attached || status->voters > (int64_t)status->n;
}

static void count_requests(struct counting *c, const struct server_status *unconfirmed)
{
    usage_each(item, &c->counts.requests) count_item(c, item);

    const struct connection *only = selected_connection(c);
    bool has_one_server = only && only->is_first && only->at->state == LISTING_COMPLETE;
    if (has_one_server && connection_is_counted(only, &c->counts)) return;

    if (unconfirmed)
        doubt_for_now(c, xasprintf("%s has not confirmed that it has counted all requests", unconfirmed->name));
    if (has_other_servers(c->status))
        doubt(c, INT64_MAX, xstrdup("servers that pseudo-cluster has not started do not count requests"));
    usage_each(gap, &c->counts.uncounted)
        doubt(c, INT64_MAX,
              xasprintf("zoo%" PRId64 " has not counted all requests, because it has run Apache ZooKeeper or could not "
                        "write to " USAGE_FOLDER,
                        gap->server));
}

static bool is_complete(const struct sessions *s, int64_t server)
{
    for (const struct server_listing *l = s->listings; l < s->listings + s->n_listings; l++)
        if (l->server->id == server) return l->state == LISTING_COMPLETE;
    return false;
}

/* Returns the listing of the leader. Without one, widens the range and returns NULL. */
static const struct server_listing *need_leader(struct counting *c)
{
    const struct server_listing *leader = sessions_of_leader(&c->sessions);
    if (!leader)
        doubt_for_now(
            c, xstrdup(
                   c->status->leader != NO_SERVER
                       ? "the leader did not list its sessions; Apache ZooKeeper needs `dump` in 4lw.commands.whitelist"
                       : "there is no leader"));
    return leader;
}

/* Returns true if the session belongs to a client, and the filter may select it. */
static bool may_select(const struct counting *c, int64_t session)
{
    return selected_clients_match(&c->clients, session) != MATCH_NO && usage_list_of(&c->counts.own, session).n == 0;
}

/* No server lists a client that is between two connections, but it can reconnect to any server and restore its watches.
 */
static void doubt_disconnected(struct counting *c)
{
    need_leader(c);
    usage_each(item, &c->sessions.disconnected)
        if (may_select(c, item->session))
            doubt_for_now(c,
                          xasprintf("the session 0x%" PRIx64 " is alive, but its client is not connected; wait until "
                                    "it reconnects or expires%s",
                                    (uint64_t)item->session,
                                    c->filter->counts == USAGE_WATCH ? ", or select another client" : ""));
}

static void count_watches(struct counting *c)
{
    const struct sessions *s = &c->sessions;
    usage_each(item, &c->counts.requests)
        if (item->type == OP_CHECK_WATCHES) map_put(&c->checked, watch_key(item), c);
    usage_each(item, &s->watches)
        if (!c->filter->types || is_complete(s, item->server)) count_item(c, item);

    connections_each(connection, s) {
        if (!may_select(c, connection->session)) continue;
        if (connection->at->state != LISTING_COMPLETE)
            doubt(c, INT64_MAX,
                  xasprintf("a client is connected to %s, which lists only its data watches, like Apache ZooKeeper",
                            connection->at->server->name));
        if (connection->is_restoring)
            doubt_for_now(c, xasprintf("the session 0x%" PRIx64
                                       " has reconnected, but may not have restored its watches yet",
                                       (uint64_t)connection->session));
    }

    if (selected_connection(c)) return;
    for (size_t i = 0; i < s->n_listings; i++) doubt_listing(c, &s->listings[i]);
    doubt_disconnected(c);
    if (has_other_servers(c->status))
        doubt(c, INT64_MAX, xstrdup("servers that pseudo-cluster has not started do not list all watches"));
}

/* Only the leader is sure to have applied each write that was acknowledged. */
static void count_ephemerals(struct counting *c)
{
    const struct server_listing *leader = need_leader(c);
    if (!leader) return;
    usage_each(item, &c->sessions.ephemerals)
        if (item->server == leader->server->id) count_item(c, item);
}

static void count_connections(struct counting *c)
{
    const struct sessions *s = &c->sessions;
    connections_each(connection, s) {
        bool is_client = !connection->is_own && may_select(c, connection->session);
        if (is_client && connection->at->server->id == c->filter->server) c->result->least++;
    }
    c->result->most = c->result->least;

    for (const struct server_listing *l = s->listings; l < s->listings + s->n_listings; l++) {
        if (l->server->id != c->filter->server) continue;
        doubt_listing(c, l);
        if (l->server->state == SERVER_UNREACHABLE) doubt_for_now(c, xasprintf("%s is unreachable", l->server->name));

        /* A client cannot reconnect to a server that is down. */
        if (l->server->pid || c->status->attached) doubt_disconnected(c);
    }
}

/* --- the result --- */

static int by_frequency(const void *a, const void *b)
{
    const struct usage_item *x = a, *y = b;
    if (x->number != y->number) return x->number > y->number ? -1 : 1;
    return strcmp((const char *)x->text.p, (const char *)y->text.p);
}

static char *examples_text(struct usage_list *counted, bool shows_single)
{
    enum { SHOWN = 10 };
    struct bytes b = {0};
    usage_list_merge(counted);
    if (counted->n == 0) return NULL;
    qsort(counted->items, counted->n, sizeof *counted->items, by_frequency);

    int64_t rest = 0;
    usage_each(item, counted) {
        if (item >= counted->items + SHOWN) {
            rest += item->number;
            continue;
        }
        bytes_printf(&b, "%s%.*s", b.len ? ", " : "", SLICE_ARG(item->text));
        if (shows_single || item->number > 1) bytes_printf(&b, ": %" PRId64, item->number);
    }
    if (rest) bytes_printf(&b, ", and %" PRId64 " more", rest);
    return bytes_text(&b);
}

/* Counts the requests after the mark of the filter, or all of them. Returns an exit code. */
static int read_and_count_requests(struct counting *c, const struct cluster *cluster, char **why)
{
    const struct server_status *unconfirmed = sessions_find_unconfirmed(cluster, c->status);
    request_counts_free(&c->counts);
    if (!c->filter->mark)
        request_counts_read(&c->counts, c->status->dir);
    else if (request_counts_read_since(&c->counts, c->status->dir, c->filter->mark, why) != 0)
        return EXIT_REFUSED;

    count_requests(c, unconfirmed);
    return EXIT_DONE;
}

int usage_count(struct usage_count *count, const struct usage_filter *f, struct cluster_handle *ensemble,
                const struct cluster_status *status, char **why)
{
    const struct cluster *cluster = &ensemble->cluster;
    struct counting c = {.filter = f, .status = status, .result = count};
    int exit = EXIT_DONE;
    *count = (struct usage_count){0};
    for (size_t i = 0; f->types >> i; i++)
        if (f->types >> i & 1) c.types[c.n_types++] = filter_type_at(f->counts, i);
    if (f->client.by || f->counts != USAGE_REQUESTS) {
        sessions_read(&c.sessions, cluster, status);
        request_counts_read(&c.counts, status->dir);
    }

    /* A test that names a session waits for it, even if an earlier test has disconnected it. */
    bool names_session = f->client.by == CLIENT_BY_SESSION || f->client.by == CLIENT_BY_OWNER;
    bool needs_connections = f->counts == USAGE_WATCH || f->counts == USAGE_CONNECTION;
    if (needs_connections && !names_session) earlier_sessions_remove(&c.sessions, &c.counts, ensemble);

    if (f->client.by && !selected_clients_find(&c.clients, f->client, &c.sessions, &c.counts)) {
        bool are_counted = c.counts.uncounted.n == 0 && !has_other_servers(status);
        *why = selected_clients_missing(f->client, cluster->call, are_counted && f->counts != USAGE_REQUESTS);
        exit = EXIT_FAILED;
    } else if (f->counts == USAGE_REQUESTS) {
        exit = read_and_count_requests(&c, cluster, why);
    } else if (f->counts == USAGE_CONNECTION) {
        count_connections(&c);
    } else if (f->counts == USAGE_WATCH) {
        count_watches(&c);
    } else {
        count_ephemerals(&c);
    }
    count->examples = examples_text(&c.counted, f->counts == USAGE_REQUESTS);

    usage_list_free(&c.counted);
    selected_clients_free(&c.clients);
    map_free(&c.checked);
    request_counts_free(&c.counts);
    sessions_free(&c.sessions);
    return exit;
}

void usage_count_free(struct usage_count *count)
{
    free(count->doubt);
    free(count->examples);
}
