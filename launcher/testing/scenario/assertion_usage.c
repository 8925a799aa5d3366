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
#include "launcher/system/exits.h"
#include "launcher/testing/scenario/assertion_value.h"
#include "wire/proto.h"

/* --- filters --- */

/* Returns the name of the type with this bit of usage_filter.types; NULL after the last one. */
static const char *type_name(enum usage_kind counts, size_t bit)
{
    if (counts == USAGE_WATCH) return bit < WATCH_KINDS ? watch_kind_name((enum watch_kind)bit) : NULL;
    return counts == USAGE_REQUESTS && request_op_at(bit) != OP_ERROR ? request_op_word(request_op_at(bit)) : NULL;
}

/* Returns the bits of a type or of a group of types; 0 if there is none with this name. */
static uint32_t types_named(enum usage_kind counts, const char *name)
{
    uint32_t types = 0;
    for (size_t bit = 0; type_name(counts, bit); bit++) {
        const char *group = request_op_writes(request_op_at(bit)) ? "write" : "read";
        bool is_in_group = counts == USAGE_REQUESTS && strcmp(name, group) == 0;
        if (is_in_group || strcmp(name, type_name(counts, bit)) == 0) types |= UINT32_C(1) << bit;
    }
    return types;
}

static char *take_types(struct usage_filter *f, const char *list)
{
    struct bytes why = {0};
    char *copy = xstrdup(list), *rest = copy;
    for (const char *name; !why.len && (name = strsep(&rest, ","));) {
        f->types |= types_named(f->counts, name);
        if (types_named(f->counts, name)) continue;
        bytes_printf(&why, "unknown type '%s'; the types are %s", name,
                     f->counts == USAGE_WATCH ? "" : "read, write, ");
        for (size_t bit = 0; type_name(f->counts, bit); bit++)
            bytes_printf(&why, "%s%s", bit ? ", " : "", type_name(f->counts, bit));
    }
    free(copy);
    return why.len ? bytes_text(&why) : NULL;
}

static char *take_path(struct usage_filter *f, const char *path)
{
    f->path = path;
    if (strcmp(strrchr(path, '/'), "/*") != 0) return value_check_path(path);
    return xasprintf("'%s' needs no wildcard; a path such as /a includes the descendants of /a", path);
}

static char *take_client(struct usage_filter *f, struct client_word client)
{
    int64_t session;
    f->client = client;
    if (client.by == CLIENT_BY_SESSION && !parse_session(client.value, &session))
        return xasprintf("a session id is a number such as 0x100a5c2f3e80000, not '%s'", client.value);
    if (client.by == CLIENT_BY_OWNER) return value_check_path(client.value);
    return *client.value ? NULL : xstrdup("client: needs the pid or the name of a process");
}

bool is_usage_filter(const char *word)
{
    return *word == '/' || strchr(word, ':');
}

char *usage_filter_take(struct usage_filter *f, const char *word)
{
    const struct client_word client = client_word_of(word);
    bool is_path = *word == '/';
    bool is_type = f->counts != USAGE_EPHEMERAL && strncmp(word, "type:", strlen("type:")) == 0;
    bool is_mark = f->counts == USAGE_REQUESTS && strncmp(word, "since:", strlen("since:")) == 0;

    bool is_repeated =
        (is_path && f->path) || (client.by && f->client.by) || (is_type && f->types) || (is_mark && f->mark);
    if (is_repeated) return xasprintf("'%s' is the second filter of its kind; a condition can have only one", word);

    if (is_path) return take_path(f, word);
    if (client.by) return take_client(f, client);
    if (is_type) return take_types(f, word + strlen("type:"));
    if (is_mark) return request_mark_check(f->mark = word + strlen("since:"));
    return xasprintf("unknown filter '%s'; this condition accepts /PATH, session:ID, owner:PATH, client:PID%s%s", word,
                     f->counts != USAGE_EPHEMERAL ? ", type:TYPE" : "",
                     f->counts == USAGE_REQUESTS ? ", since:MARK" : "");
}

/* --- the selected clients --- */

enum match { MATCH_MAYBE, MATCH_NO, MATCH_YES };

struct counting {
    const struct usage_filter *filter;
    const struct cluster_status *status;
    struct sessions sessions;
    struct request_counts counts;
    int64_t session;       /* the selected one; 0 if the filter does not select a single session */
    struct map of_process; /* session -> enum match, as a pointer, for client:PID and client:NAME */
    struct usage_count *result;
    struct usage_list counted; /* the examples; only text and number are set */
};

/* Records whether a session belongs to the selected process. Returns true if it does. */
static bool learn_process(struct counting *c, int64_t session, int64_t pid, const char *name)
{
    bool is_selected = client_word_names(c->filter->client, pid, name);
    if (is_selected || (pid && !map_get(&c->of_process, (uint64_t)session)))
        map_put(&c->of_process, (uint64_t)session, (void *)(uintptr_t)(is_selected ? MATCH_YES : MATCH_NO));
    return is_selected;
}

/* Finds the selected clients. Returns false if there is no evidence that they have ever existed, because a condition
 * about a mistyped id would check nothing. */
static bool find_clients(struct counting *c)
{
    bool exists = false;
    c->session = client_word_session(c->filter->client, &c->sessions);
    connections_each(connection, &c->sessions)
        exists |= learn_process(c, connection->session, connection->pid, connection->process) ||
                  connection->session == c->session;
    usage_each(process, &c->counts.processes)
        exists |= learn_process(c, process->session, process->number, (const char *)process->text.p);
    if (!c->session) return exists;
    return exists || usage_list_of(&c->counts.requests, c->session).n > 0 ||
           usage_list_of(&c->sessions.ephemerals, c->session).n > 0;
}

static enum match match_session(const struct counting *c, int64_t session)
{
    if (c->filter->client.by == CLIENT_BY_PROCESS)
        return (enum match)(uintptr_t)map_get(&c->of_process, (uint64_t)session);
    return !c->session || session == c->session ? MATCH_YES : MATCH_NO;
}

/* Returns the connection of the selected session, or NULL. */
static const struct connection *selected_connection(const struct counting *c)
{
    connections_each(connection, &c->sessions)
        if (c->session && connection->session == c->session) return connection;
    return NULL;
}

/* --- counting --- */

/* Widens the range by a number, or without a limit by INT64_MAX. Takes ownership of the reason. */
static void doubt(struct counting *c, int64_t more, char *reason)
{
    struct usage_count *r = c->result;
    r->most = more > INT64_MAX - r->most ? INT64_MAX : r->most + more;
    if (r->doubt)
        free(reason);
    else
        r->doubt = reason;
}

/* Matches the paths of an item, which are several for a multi. *shown is the path for the examples. */
static enum match match_path(const struct usage_filter *f, const struct usage_item *item, struct slice *shown)
{
    enum match match = MATCH_NO;
    const char *path = (const char *)item->text.p, *end = path + item->text.len;
    *shown = slice_str(path);
    if (!f->path) return MATCH_YES;

    for (; path < end; path += strlen(path) + 1) {
        *shown = slice_str(path);
        if (path_is_within(*shown, slice_str(f->path))) return MATCH_YES;
        if ((item->flags & USAGE_SHORTENED) && path_is_within(slice_str(f->path), *shown)) match = MATCH_MAYBE;
    }
    return match;
}

static bool has_type(const struct usage_filter *f, const struct usage_item *item)
{
    size_t bit = f->counts == USAGE_WATCH ? (size_t)item->type : 0;
    if (!f->types) return true;
    while (f->counts == USAGE_REQUESTS && request_op_at(bit) != item->type && type_name(f->counts, bit)) bit++;
    return f->types >> bit & 1;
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
    enum match session = match_session(c, item->session), path = match_path(c->filter, item, &shown);
    if (session == MATCH_NO || path == MATCH_NO || !has_type(c->filter, item)) return;

    if (session == MATCH_MAYBE) {
        doubt(c, item->number,
              xasprintf("the process of the session 0x%" PRIx64 " is unknown; select the client with session:ID",
                        (uint64_t)item->session));
    } else if (path == MATCH_MAYBE) {
        doubt(c, item->number,
              xasprintf("the clients have used so many paths that a server has counted requests only for %.*s as a "
                        "whole; use that path, or run `reset`",
                        SLICE_ARG(shown)));
    } else {
        c->result->least += item->number;
        if (c->result->most < INT64_MAX) c->result->most += item->number;
        add_example(c, item, shown);
    }
}

/* Returns true if the status does not show all servers that clients can use. */
static bool has_other_servers(const struct cluster_status *status)
{
    return status->attached || status->voters > (int64_t)status->n;
}

static void count_requests(struct counting *c)
{
    usage_each(item, &c->counts.requests) count_item(c, item);

    const struct connection *only = selected_connection(c);
    if (only && only->is_first && connection_is_counted(only, &c->counts)) return;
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

static void count_watches(struct counting *c)
{
    const struct sessions *s = &c->sessions;
    usage_each(item, &s->watches)
        if (!c->filter->types || is_complete(s, item->server)) count_item(c, item);

    connections_each(connection, s)
        if (connection->at->state != LISTING_COMPLETE && match_session(c, connection->session) != MATCH_NO)
            doubt(c, INT64_MAX,
                  xasprintf("a client is connected to %s, which lists only its data watches, like Apache ZooKeeper",
                            connection->at->server->name));

    if (selected_connection(c)) return;
    for (const struct server_listing *l = s->listings; l < s->listings + s->n_listings; l++)
        if (l->state == LISTING_PAUSED || l->state == LISTING_FAILED)
            doubt(c, INT64_MAX,
                  xasprintf("%s %s", l->server->name,
                            l->state == LISTING_PAUSED ? "is paused" : "did not list its clients"));
    if (has_other_servers(c->status))
        doubt(c, INT64_MAX, xstrdup("servers that pseudo-cluster has not started do not list all watches"));
}

/* Only the leader is sure to have applied each write that was acknowledged. */
static void count_ephemerals(struct counting *c)
{
    const struct server_listing *leader = sessions_of_leader(&c->sessions);
    if (!leader) {
        doubt(c, INT64_MAX,
              xstrdup(c->status->leader ? "the leader did not list them; Apache ZooKeeper needs `dump` in "
                                          "4lw.commands.whitelist"
                                        : "there is no leader"));
        return;
    }
    usage_each(item, &c->sessions.ephemerals)
        if (item->server == leader->server->id) count_item(c, item);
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

static char *no_client_text(struct client_word client, const char *call)
{
    const char *what = "no session of the process";
    if (client.by == CLIENT_BY_SESSION) what = "no session";
    if (client.by == CLIENT_BY_OWNER) what = "no owner of";
    return xasprintf("the condition cannot be checked, because %s %s is known; list the clients: %s sessions", what,
                     client.value, call);
}

int usage_count(struct usage_count *count, const struct usage_filter *f, const struct cluster *cluster,
                const struct cluster_status *status, char **why)
{
    struct counting c = {.filter = f, .status = status, .result = count};
    int exit = EXIT_DONE;
    *count = (struct usage_count){0};
    if (f->client.by || f->counts != USAGE_REQUESTS) sessions_read(&c.sessions, cluster, status);
    if (f->client.by || f->counts == USAGE_REQUESTS) request_counts_read(&c.counts, status->dir);

    if (f->client.by && !find_clients(&c)) {
        *why = no_client_text(f->client, cluster->call);
        exit = EXIT_FAILED;
    } else if (f->mark && request_counts_subtract(&c.counts, status->dir, f->mark, why) != 0) {
        exit = EXIT_REFUSED;
    } else if (f->counts == USAGE_REQUESTS) {
        count_requests(&c);
    } else if (f->counts == USAGE_WATCH) {
        count_watches(&c);
    } else {
        count_ephemerals(&c);
    }
    count->examples = examples_text(&c.counted, f->counts == USAGE_REQUESTS);

    usage_list_free(&c.counted);
    map_free(&c.of_process);
    request_counts_free(&c.counts);
    sessions_free(&c.sessions);
    return exit;
}

void usage_count_free(struct usage_count *count)
{
    free(count->doubt);
    free(count->examples);
}
