/* Formats tables and the lines of `status`. */
#include "launcher/cli/table.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/cli/table_fit.h"
#include "launcher/cluster/availability.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/strays.h"
#include "launcher/cluster/view.h"
#include "launcher/cluster/votes.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/program.h"
#include "launcher/system/text.h"
#include "launcher/terminal/width.h"
#include "launcher/terminal/wrap.h"
#include "os/clock.h"

void table_put(struct bytes *out, const char *const *cells, size_t columns, size_t rows)
{
    enum { ALIGNED_MOST = 500 }; /* a longer cell does not widen its column */
    size_t *widths = xcalloc(columns, sizeof *widths);
    struct bytes *escaped = xcalloc(rows * columns, sizeof *escaped);
    for (size_t i = 0; i < rows * columns; i++) {
        line_put(&escaped[i], cells[i], strlen(cells[i]));
        size_t len = escaped[i].len;
        if (len > widths[i % columns] && len <= ALIGNED_MOST) widths[i % columns] = len;
    }
    for (size_t r = 0; r < rows; r++) {
        struct bytes *row = &escaped[r * columns];
        bytes_printf(out, "  ");
        for (size_t c = 0; c + 1 < columns; c++) bytes_printf(out, "%-*s  ", (int)widths[c], bytes_text(&row[c]));
        bytes_printf(out, "%s\n", bytes_text(&row[columns - 1]));
    }
    for (size_t i = 0; i < rows * columns; i++) bytes_free(&escaped[i]);
    free(escaped);
    free(widths);
}

void table_put_for_output(struct bytes *out, const char *const *cells, size_t columns, size_t rows)
{
    size_t width = width_of_output();
    if (width == 0) {
        table_put(out, cells, columns, rows);
        return;
    }

    char **escaped = xcalloc(rows * columns, sizeof *escaped);
    for (size_t i = 0; i < rows * columns; i++) {
        struct bytes text = {0};
        line_put(&text, cells[i], strlen(cells[i]));
        escaped[i] = bytes_text(&text);
    }
    table_fit(out, (const char *const *)escaped, columns, rows, width);

    for (size_t i = 0; i < rows * columns; i++) free(escaped[i]);
    free(escaped);
}

struct text_table text_table_begin(const char *headings)
{
    struct text_table t = {0};
    char *words = xstrdup(headings), *rest = words;
    for (const char *word; (word = strsep(&rest, " "));) text_table_add(&t, xstrdup(word));
    t.columns = t.n;
    free(words);
    return t;
}

void text_table_add(struct text_table *t, char *text)
{
    t->cells = xrealloc(t->cells, (t->n + 1) * sizeof *t->cells);
    t->cells[t->n++] = text;
}

bool text_table_end(struct text_table *t, struct bytes *out)
{
    bool has_rows = t->n > t->columns;
    if (has_rows) table_put_for_output(out, (const char *const *)t->cells, t->columns, t->n / t->columns);

    while (t->n > 0) free(t->cells[--t->n]);
    free(t->cells);
    return has_rows;
}

void relaxed_put(struct bytes *out, const struct cluster_status *cluster)
{
    size_t relaxed = 0;
    servers_each(server, cluster) relaxed += server->skips_fsync;
    if (relaxed == 0) return;
    bytes_printf(out, relaxed == cluster->n ? ", without fsync" : ", %zu without fsync", relaxed);
}

bool server_count_put(struct bytes *out, const struct cluster_status *cluster)
{
    /* An attached server that is unreachable may still run. */
    size_t up = 0;
    servers_each(server, cluster) up += cluster->attached || !server_is_gone(server);

    if (up < cluster->n) bytes_printf(out, "%zu of ", up);
    bytes_printf(out, "%zu server%s", cluster->n, plural(cluster->n));
    return up == cluster->n;
}

void headline_put(struct bytes *out, const struct cluster_status *cluster)
{
    int64_t leader = cluster->leader;
    bool all_up = server_count_put(out, cluster);
    bytes_printf(out, all_up ? ", " : " up, ");
    if (cluster->n == 1 && leader != NO_SERVER && cluster->servers[0].role == ROLE_STANDALONE) {
        bytes_printf(out, "standalone");
    } else if (cluster_follows_another(cluster)) {
        bytes_printf(out, "the leader is another server");
    } else if (leader != NO_SERVER) {
        bool outside = cluster->leader_outside;
        bytes_printf(out, "leader zoo%" PRId64 "%s, epoch %" PRId64, leader,
                     outside ? " (not run by pseudo-cluster)" : "", cluster->epoch);
    } else {
        bytes_printf(out, "no leader: ");
        if (votes_too_few_run(&cluster->votes) || votes_too_few_joined(&cluster->votes)) {
            votes_put_shortage(out, &cluster->votes);
        } else {
            votes_put_running(out, &cluster->votes);
            bytes_printf(out, ", which is enough to elect a leader");
        }
    }
    relaxed_put(out, cluster);
    struct bytes strays = {0};
    if (strays_put(&strays, cluster)) bytes_printf(out, "; %.*s", SLICE_ARG(bytes_slice(&strays)));
    bytes_free(&strays);
    int64_t since_us = cluster->stopped_us;
    enum outage_cause cause = cluster->stopped_cause;
    if (since_us > 0) {
        bytes_printf(out, "\nwrites have been unavailable for ");
        put_duration(out, clock_us() - since_us + cluster->stopped_slept_us);
        bytes_printf(out, ": %s", outage_cause_text(cause));
    }
    bytes_printf(out, "\n");
}

enum column {
    COLUMN_ID,
    COLUMN_ROLE,
    COLUMN_STATE,
    COLUMN_CLIENT,
    COLUMN_QUORUM,
    COLUMN_ELECTION,
    COLUMN_PID,
    COLUMN_ZXID,
    COLUMN_SESSIONS,
    COLUMN_ZNODES,
    COLUMN_ENGINE,
    COLUMN_VERSION,
    COLUMNS
};

static bool is_shown(const struct cluster_status *cluster, enum column column)
{
    bool runs_apache = false;
    servers_each(server, cluster) runs_apache |= strcmp(server->engine, "apache") == 0;

    switch (column) {
    case COLUMN_QUORUM:
    case COLUMN_ELECTION:
    case COLUMN_PID: return !cluster->attached;
    case COLUMN_SESSIONS:
    case COLUMN_ZNODES:
    case COLUMN_VERSION: return cluster->attached;
    case COLUMN_ENGINE: return cluster->attached || runs_apache;
    default: return true;
    }
}

/* A number below `least` is unknown. */
static char *number_cell(int64_t number, int64_t least)
{
    return number < least ? xstrdup("-") : xasprintf("%" PRId64, number);
}

/* Returns the text of a cell, which the caller frees. */
static char *cell(const struct server_status *server, enum column column)
{
    switch (column) {
    case COLUMN_ID: return number_cell(server->id, 0);
    case COLUMN_ROLE: return xstrdup(role_name(server->role));
    case COLUMN_STATE: return xasprintf("%s%s", server->state_text, server->is_member ? "" : ", not a member");
    case COLUMN_CLIENT: return xstrdup(server->client);
    case COLUMN_QUORUM: return number_cell(server->quorum_port, 1);
    case COLUMN_ELECTION: return number_cell(server->election_port, 1);
    case COLUMN_PID: return number_cell(server->pid, 1);
    case COLUMN_ZXID: return xasprintf("0x%" PRIx64, (uint64_t)server->zxid);
    case COLUMN_SESSIONS: return number_cell(server->sessions, 0);
    case COLUMN_ZNODES: return number_cell(server->znodes, 0);
    case COLUMN_ENGINE: return xstrdup(*server->engine ? server->engine : "-");
    default: return xstrdup(*server->version ? server->version : "-");
    }
}

static void put_server_table(struct bytes *out, const struct cluster_status *cluster)
{
    static const char *const headings[COLUMNS] = {"ID",  "ROLE", "STATE",    "CLIENT", "QUORUM", "ELECTION",
                                                  "PID", "ZXID", "SESSIONS", "ZNODES", "ENGINE", "VERSION"};
    enum column shown[COLUMNS];
    size_t columns = 0, n = 0;
    for (enum column c = 0; c < COLUMNS; c++)
        if (is_shown(cluster, c)) shown[columns++] = c;

    char **cells = xcalloc((cluster->n + 1) * columns, sizeof *cells);
    for (size_t i = 0; i < columns; i++) cells[n++] = xstrdup(headings[shown[i]]);
    servers_each(server, cluster)
        for (size_t i = 0; i < columns; i++) cells[n++] = cell(server, shown[i]);
    table_put_for_output(out, (const char *const *)cells, columns, cluster->n + 1);

    while (n > 0) free(cells[--n]);
    free(cells);
}

void servers_put(struct bytes *out, const struct cluster_status *cluster)
{
    put_server_table(out, cluster);
    servers_each(server, cluster) {
        if (server_has_further_error(server))
            bytes_printf(out, "\n%s %s: %s\n", server->name, server->damage ? "logs" : server->state_text,
                         server->last_words);
        if (server->damage)
            bytes_printf(out, "\n%s does not start: %s\n  %s\n", server->name,
                         FIELD(server->damage, status_damage, text), FIELD(server->damage, status_damage, file));
    }

    struct bytes groups = {0};
    votes_put_groups(&groups, &cluster->votes, "  ");
    if (groups.len) bytes_printf(out, "\nquorum\n%.*s", (int)groups.len, (const char *)groups.data);
    bytes_free(&groups);

    const json_t *faults = cluster->faults;
    if (json_array_size(faults)) bytes_printf(out, "\nfaults\n");
    for (size_t i = 0; i < json_array_size(faults); i++) {
        bytes_printf(out, "  ");
        put_wrapped(out, json_string_value(json_array_get(faults, i)), 2, 8);
    }
}

/* Appends the URL of each server's admin page or metrics: "admin    http://127.0.0.1:40001/commands".
 * is_brief: only the first URL. */
static void pages_put(struct bytes *out, const struct cluster_status *cluster, bool metrics, bool is_brief)
{
    const char *label = metrics ? "metrics" : "admin";
    servers_each(server, cluster) {
        const char *url = metrics ? server->metrics : server->admin;
        if (!*url) continue;
        if (is_brief) {
            bytes_printf(out, "%-9s%s (zoo%d; `status` lists all)\n", label, url, (int)server->id);
            return;
        }
        bytes_printf(out, "%-9s%s\n", label, url);
        label = "";
    }
}

static void endpoints_put(struct bytes *out, const struct cluster_status *cluster, bool is_brief)
{
    const char *tls = cluster->tls;
    bytes_printf(out, "\nconnect  %s\n", cluster->connect);
    if (*cluster->headless) {
        bytes_printf(out, "names    zooN" HOSTNAMES_DOMAIN
                          " (these names resolve only in the environment that `env` prints)\n");
        bytes_printf(out, "         %s for all servers that run\n", cluster->headless);
    }
    if (*tls) {
        bytes_printf(out, "tls      %s; CA ", tls);
        put_word(out, cluster->dir);
        bytes_printf(out, "/" SECURITY_FOLDER "/ca.pem\n");
        bytes_printf(out, "         client certificate and key " SECURITY_FOLDER "/client.pem\n");
    }
    pages_put(out, cluster, false, is_brief);
    pages_put(out, cluster, true, is_brief);
}

void addresses_put(struct bytes *out, const struct cluster_status *cluster)
{
    endpoints_put(out, cluster, false);
}

void connect_put(struct bytes *out, const struct cluster_status *cluster, const char *call)
{
    /* The output of `up` must fit on a screen of 80x24 with its headline. */
    enum { DETAILED_SERVERS_MOST = 3 };
    bool is_brief = cluster->n > DETAILED_SERVERS_MOST;
    endpoints_put(out, cluster, is_brief);
    bytes_printf(out, "try      %1$s kill leader\n         %1$s ui\n", call);
    if (*cluster->tls || cluster->authenticates) {
        bytes_printf(out, "         %1$s cli\n         %1$s env --client python\n", call);
        return;
    }
    if (is_brief) {
        bytes_printf(out, "         %1$s watch\n         %1$s cli\n", call);
        return;
    }
    char *zkcli = program_call("zkcli");
    bytes_printf(out, "         %s watch\n         %s -server ", call, zkcli);
    put_word(out, cluster->connect);
    bytes_u8(out, '\n');
    free(zkcli);
}
