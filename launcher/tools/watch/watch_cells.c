/* The screen of `watch` as an array of cells, computed from the model. Pure. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/xalloc.h"
#include "launcher/protocol/services.h"
#include "launcher/system/text.h"
#include "launcher/tools/watch/watch.h"
#include "launcher/tools/watch/watch_keys.h"

/* Servers are shown as columns if each gets at least COLUMN_LEAST characters and the screen has at least COLUMNS_HEIGHT
 * lines; otherwise as rows. */
enum { LABEL = 10, COLUMN_LEAST = 15, COLUMN_MOST = 22, COLUMNS_HEIGHT = 30 };

struct field {
    const char *label;
    const char *brief; /* label if servers are shown as rows */
    int width;         /* width if servers are shown as rows */
    bool right;
    enum style (*put)(struct bytes *b, const struct watch_model *m, const struct watch_server *v);
};

/* --- servers --- */

static enum style style_of(const struct watch_model *m, const struct watch_server *v)
{
    if (v->state == SERVER_SERVING) return STYLE_GOOD;
    bool is_mute = v->state == SERVER_PAUSED || v->state == SERVER_SILENT || v->state == SERVER_UNREACHABLE;
    return is_mute || watch_down(m, v) ? STYLE_BAD : STYLE_WARN;
}

static enum style put_server(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    bytes_printf(b, "zoo%d", v->id);
    if (watch_is_selected(m, v)) return STYLE_BAR;
    return v->id == m->leader ? STYLE_LEAD : STYLE_STRONG;
}

static enum style put_role(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    bytes_printf(b, "%s", role_name(v->role));
    return v->id == m->leader ? STYLE_LEAD : STYLE_PLAIN;
}

static enum style put_state(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    bytes_printf(b, "%s", v->state_text);
    return style_of(m, v);
}

static enum style put_epoch(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    bytes_printf(b, "%" PRId64, v->epoch);
    return m->epoch && v->epoch != m->epoch ? STYLE_WARN : STYLE_PLAIN;
}

static enum style put_zxid(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    bytes_printf(b, "0x%" PRIx64, (uint64_t)v->zxid);
    return watch_down(m, v) ? STYLE_DIM : STYLE_PLAIN;
}

static enum style put_count(struct bytes *b, int64_t n)
{
    if (n < 0)
        bytes_printf(b, "-");
    else
        bytes_printf(b, "%" PRId64, n);
    return n < 0 ? STYLE_DIM : STYLE_PLAIN;
}

static enum style put_lag(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    if (m->leader != NO_SERVER && v->id != m->leader && v->lag < 0 && !watch_down(m, v)) {
        bytes_printf(b, "epochs");
        return STYLE_WARN;
    }
    put_count(b, m->leader != NO_SERVER && v->id != m->leader && !watch_down(m, v) ? v->lag : -1);
    return v->lag > 0 ? STYLE_WARN : STYLE_PLAIN;
}

static enum style put_vote(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    if (v->vote == NO_SERVER || watch_down(m, v) || v->state == SERVER_PAUSED) return put_count(b, -1);
    bytes_printf(b, "zoo%" PRId64, v->vote);
    return STYLE_LEAD;
}

static enum style put_sessions(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    return put_count(b, watch_down(m, v) ? -1 : v->sessions);
}

static enum style put_clients(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    return put_count(b, watch_down(m, v) ? -1 : v->clients);
}

static enum style put_latency(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    if (v->latency_us < 0 || watch_down(m, v)) return put_count(b, -1);
    put_duration(b, v->latency_us);
    return v->latency_us > 100000 ? STYLE_WARN : STYLE_PLAIN;
}

static enum style put_links(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    (void)m;
    bytes_printf(b, "%s", v->links);
    return strcmp(v->links, "ok") == 0 ? STYLE_DIM : STYLE_BAD;
}

static enum style put_pid(struct bytes *b, const struct watch_model *m, const struct watch_server *v)
{
    (void)m;
    return put_count(b, v->pid ? v->pid : -1);
}

static const struct field fields[] = {
    {"SERVER", "SERVER", 7, false, put_server},
    {"ROLE", "ROLE", 9, false, put_role},
    {"STATE", "STATE", 13, false, put_state},
    {"EPOCH", "EPOCH", 6, true, put_epoch},
    {"ZXID", "ZXID", 13, true, put_zxid},
    {"LAG", "LAG", 7, true, put_lag},
    {"SESSIONS", "SESS", 6, true, put_sessions},
    {"LATENCY", "LATENCY", 9, true, put_latency},
    {"PID", "PID", 7, true, put_pid},
    {"LINKS", "LINKS", 24, false, put_links},
    {"CLIENTS", "CLIENTS", 8, true, put_clients},
};
enum { FIELDS = sizeof fields / sizeof *fields };

/* Without a leader, there is no lag, so the votes take its place. */
static const struct field *field_at(const struct watch_model *m, int index)
{
    static const struct field vote = {"VOTE", "VOTE", 7, true, put_vote};
    return fields[index].put == put_lag && m->leader == NO_SERVER && m->n > 1 ? &vote : &fields[index];
}

static char *cell_text(const struct field *f, const struct watch_model *m, const struct watch_server *v,
                       enum style *style)
{
    struct bytes b = {0};
    *style = f->put(&b, m, v);
    return bytes_text(&b);
}

static int put_servers_as_columns(const struct watch_model *m, struct cells *c, int row)
{
    int width = (c->width - LABEL) / (int)m->n;
    if (width > COLUMN_MOST) width = COLUMN_MOST;
    for (int f = 0; f < FIELDS; f++) {
        cells_put_most(c, row + f, 1, LABEL - 1, STYLE_DIM, field_at(m, f)->label);
        for (size_t i = 0; i < m->n; i++) {
            enum style style;
            char *text = cell_text(field_at(m, f), m, &m->servers[i], &style);
            cells_put_most(c, row + f, LABEL + (int)i * width, width - 1, style, text);
            free(text);
        }
    }
    for (size_t i = 0; i < m->n; i++)
        if (watch_is_selected(m, &m->servers[i])) cells_put(c, row, LABEL + (int)i * width - 1, STYLE_BAR, ">");
    return row + FIELDS;
}

/* Omits fields that do not fit. The list of faults also contains the partitions. */
static int put_servers_as_rows(const struct watch_model *m, struct cells *c, int row)
{
    for (int i = -1; i < (int)m->n; i++) {
        int column = 1;
        if (i >= 0 && watch_is_selected(m, &m->servers[i])) cells_put(c, row, 0, STYLE_BAR, ">");
        for (int f = 0; f < FIELDS; f++) {
            enum style style = STYLE_DIM;
            char *text = i < 0 ? xstrdup(field_at(m, f)->brief) : cell_text(field_at(m, f), m, &m->servers[i], &style);
            /* Truncates text that is too long. */
            int width = fields[f].width, len = (int)strlen(text) < width ? (int)strlen(text) : width;
            bool wide = column + width > c->width && f > 0;
            if (!wide) cells_put_most(c, row, fields[f].right ? column + width - len : column, len, style, text);
            column += width + (f + 1 < FIELDS && !fields[f + 1].right ? 1 : 0);
            free(text);
        }
        row++;
    }
    return row;
}

/* --- services --- */

/* Draws a service such as "a running (pid 4711)". Returns its width, also if the row is outside the cells. */
static int put_service(const struct watch_model *m, struct cells *c, int row, int column, size_t index)
{
    static const enum style styles[SERVICE_STATES + 1] = {
        [SERVICE_STARTING] = STYLE_WARN, [SERVICE_RUNNING] = STYLE_GOOD, [SERVICE_PAUSED] = STYLE_BAD,
        [SERVICE_STOPPING] = STYLE_WARN, [SERVICE_DOWN] = STYLE_BAD,     [SERVICE_CRASHED] = STYLE_BAD};
    const json_t *service = json_array_get(m->services, index);
    const char *name = FIELD(service, status_service, name);
    int64_t pid = FIELD(service, status_service, pid);
    char *state = service_state_text(service), *process = pid ? xasprintf(" (pid %" PRId64 ")", pid) : xstrdup("");
    int name_width = strlen(name) < NAME_COLUMNS ? (int)strlen(name) : NAME_COLUMNS;
    int width = name_width + 1 + (int)(strlen(state) + strlen(process));

    bool is_selected = watch_is_service_selected(m, index);
    if (is_selected) cells_put(c, row, column - 1, STYLE_BAR, ">");
    column = cells_put_name(c, row, column, is_selected ? STYLE_BAR : STYLE_STRONG, name);
    column = cells_put(c, row, column + 1, styles[service_state_of(service)], state);
    cells_put(c, row, column, STYLE_DIM, process);
    free(state);
    free(process);
    return width;
}

/* Draws the services from `first` on into all rows that they need. Returns the index of the first one that does not
 * fit, and the number of rows in *n_rows. */
static size_t put_page_of_services(const struct watch_model *m, struct cells *c, int most_rows, size_t first,
                                   int *n_rows)
{
    enum { GAP = 3, COUNT_WIDTH = 10 }; /* COUNT_WIDTH: of the number of the other services, in the last row */
    struct cells none = cells_part(c, 0, 0);
    int row = 0, column = LABEL;
    size_t i = first;
    for (; i < json_array_size(m->services); i++) {
        int width = put_service(m, &none, 0, 0, i);
        bool is_last_row = row + 1 == most_rows;
        if (column > LABEL && column + width > c->width - (is_last_row ? COUNT_WIDTH : 0)) {
            if (is_last_row) break;
            row++;
            column = LABEL;
        }
        column += put_service(m, c, row, column, i) + GAP;
    }
    *n_rows = row + 1;
    return i;
}

/* If the services do not fit, draws the page with the selected one. */
static int put_services(const struct watch_model *m, struct cells *c, int row)
{
    size_t n = json_array_size(m->services), selected = 0, first = 0, end;
    if (n == 0) return row;
    for (size_t i = 0; i < n; i++)
        if (watch_is_service_selected(m, i)) selected = i;

    int most_rows = c->height >= COLUMNS_HEIGHT ? 4 : 2, n_rows;
    struct cells none = cells_part(c, 0, 0), part = cells_part(c, row, most_rows);
    while ((end = put_page_of_services(m, &none, most_rows, first, &n_rows)) <= selected) first = end;
    put_page_of_services(m, &part, most_rows, first, &n_rows);
    cells_put(&part, 0, 1, STYLE_DIM, "SERVICES");
    if (end - first == n) return row + n_rows;

    char *others = xasprintf(" +%zu more", n - (end - first));
    cells_put(&part, most_rows - 1, c->width - (int)strlen(others), STYLE_DIM, others);
    free(others);
    return row + most_rows;
}

/* --- faults, timeline and bars --- */

/* Appends the servers that are down or paused, such as "zoo1 down, zoo2 paused". */
static void put_absent(struct bytes *b, const struct watch_model *m)
{
    for (size_t i = 0; i < m->n; i++) {
        const struct watch_server *v = &m->servers[i];
        if (watch_down(m, v) || v->state == SERVER_PAUSED)
            bytes_printf(b, "%szoo%d %s", b->len ? ", " : "", v->id, watch_down(m, v) ? "down" : "paused");
    }
}

static int put_faults(const struct watch_model *m, struct cells *c, int row)
{
    size_t most = c->height >= 30 ? 6 : c->height >= 20 ? 2 : 1;
    struct bytes absent = {0};
    put_absent(&absent, m);
    size_t own = absent.len > 0, n = own + m->n_faults;
    cells_put(c, row, 1, STYLE_DIM, "FAULTS");
    if (n == 0) cells_put(c, row++, LABEL, STYLE_DIM, "none");
    for (size_t i = 0; i < n && i < most; i++) {
        bool more = i + 1 == most && n > most;
        const char *fault = i < own ? bytes_text(&absent) : m->faults[i - own];
        char text[160];
        snprintf(text, sizeof text, more ? "%.100s, and %zu more" : "%.150s", fault, n - most);
        row += cells_put_sentence(c, row, LABEL, STYLE_BAD, text);
    }
    bytes_free(&absent);
    return row;
}

/* Draws the throughput of the last half minute. An interval with errors is red, and one without any successful
 * operation is an x. */
static void put_bars(const struct watch_model *m, struct cells *c, int row)
{
    enum { BARS = WATCH_SAMPLES * 100000 / WATCH_BAR_US };
    static const char *const utf8[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"}, *const plain[] = {".", ":", "|"};
    int64_t levels = c->ascii ? sizeof plain / sizeof *plain : sizeof utf8 / sizeof *utf8;
    struct watch_bar bars[BARS];
    int64_t most = watch_traffic_bars(&m->traffic, m->now_us, bars, BARS);
    for (int i = 0; i < BARS; i++) {
        if (!bars[i].any) continue;
        int64_t level = bars[i].operations ? bars[i].operations * (levels - 1) / most : 0;
        const char *bar = !bars[i].operations ? "x" : c->ascii ? plain[level] : utf8[level];
        cells_put(c, row, LABEL + i, bars[i].errors || !bars[i].operations ? STYLE_BAD : STYLE_GOOD, bar);
    }
}

static int put_traffic(const struct watch_model *m, struct cells *c, int row)
{
    enum { BARS_HEIGHT = 20 };
    if (!watch_traffic_runs(&m->traffic, m->now_us)) return row;
    struct bytes b = {0};
    watch_traffic_text(&m->traffic, m->now_us, &b);
    cells_put(c, row, 1, STYLE_DIM, "TRAFFIC");
    cells_put(c, row++, LABEL, STYLE_PLAIN, bytes_text(&b));
    bytes_free(&b);
    if (c->height >= BARS_HEIGHT) put_bars(m, c, row++);
    return row;
}

/* Returns the servers whose timeout will begin the next election, or NULL if no server waits for one. */
static const char *who_times_out(const struct watch_model *m)
{
    if (!m->stopped_us || !m->sync_limit_us || m->attached) return NULL;

    size_t n_paused = 0;
    for (const struct watch_server *v = m->servers; v < m->servers + m->n; v++) {
        n_paused += v->state == SERVER_PAUSED;
        if (v->role != ROLE_FOLLOWER || v->state == SERVER_PAUSED) continue;
        bool has_paused_leader = false;
        for (size_t i = 0; i < m->n; i++)
            has_paused_leader |= m->servers[i].id == v->leader && m->servers[i].state == SERVER_PAUSED;
        if (v->is_cut_off || has_paused_leader) return "the followers time out";
    }
    return m->leader != NO_SERVER && n_paused > 0 && m->running < m->needed ? "the leader times out" : NULL;
}

/* Counts down to the election after a silent fault. The timeout begins with the last packet, so it can end earlier. */
static int put_countdown(const struct watch_model *m, struct cells *c, int row)
{
    const char *who = who_times_out(m);
    if (!who) return row;

    int64_t left_us = m->stopped_us + m->sync_limit_us - m->now_us;
    struct bytes b = {0};
    if (left_us > 0)
        bytes_printf(&b, "within %.1f s, when %s (syncLimit: ", (double)left_us / 1e6, who);
    else
        bytes_printf(&b, "as soon as %s (syncLimit: ", who);
    put_duration(&b, m->sync_limit_us);
    bytes_u8(&b, ')');
    cells_put(c, row, 1, STYLE_DIM, "ELECTION");
    cells_put(c, row, LABEL, STYLE_WARN, bytes_text(&b));
    bytes_free(&b);
    return row + 1;
}

static void put_timeline(const struct watch_model *m, struct cells *c, int row, struct cells *list)
{
    const char *up_down = cells_symbol(c, "↑↓", "Up/Down"), *left_right = cells_symbol(c, "←→", "Left/Right");
    struct bytes hint = {0};
    if (m->list.top_us)
        bytes_printf(&hint, "Enter open/fold  PgUp/PgDn scroll  Esc back to the present");
    else
        bytes_printf(&hint, "%s select an incident", up_down);
    if (!m->list.top_us && !m->attached)
        bytes_printf(&hint, "  %s select a server%s", left_right, m->services && !c->ascii ? " or service" : "");
    cells_put_rule(c, row, "TIMELINE", bytes_text(&hint));
    bytes_free(&hint);

    if (m->history.n_entries == 0) cells_put(list, 0, 1, STYLE_DIM, "no incident yet; press ? to list the keys");
    watch_list_draw(&m->list, &m->history, list, m->now_us, m->wall_offset_us);
}

/* Draws a row of `log --server all`. The signs of the servers stand before the column `text_column`. */
static void put_log_row(struct cells *c, int row, const char *line, size_t text_column)
{
    cells_put(c, row, 1, STYLE_PLAIN, line);
    for (size_t i = 0; i < text_column && line[i]; i++) {
        if (line[i] == '+') cells_put(c, row, 1 + (int)i, STYLE_GOOD, "+");
        if (strchr("-!?", line[i])) cells_put(c, row, 1 + (int)i, STYLE_BAD, (char[]){line[i], '\0'});
    }
}

/* Draws the heading of the table and its last rows. Its legend stands in the rule. Without a table, the output is an
 * error message. */
static void put_logs(const char *output, struct cells *c)
{
    char *copy = xstrdup(output ? output : ""), *rest = copy;
    const char *first = strsep(&rest, "\n"), *text = strstr(first, " transaction"), *legend = "";
    bool has_table = text && strncmp(first, "zxid ", strlen("zxid ")) == 0;
    const char *rows[WATCH_LOG_ROWS];
    size_t n = 0;
    for (const char *line; has_table && (line = strsep(&rest, "\n"));) {
        if (strncmp(line, "0x", 2) == 0)
            rows[n++ % WATCH_LOG_ROWS] = line;
        else if (!*legend && *line != ' ')
            legend = line;
    }

    cells_put_rule(c, 0, "LOGS", legend);
    cells_put(c, 1, 1, STYLE_DIM, first);
    size_t room = (size_t)c->height - 2, oldest = n > room ? n - room : 0;
    for (size_t i = oldest; i < n; i++)
        put_log_row(c, 2 + (int)(i - oldest), rows[i % WATCH_LOG_ROWS], (size_t)(text - first));
    free(copy);
}

/* Returns the number of rows that the logs get of those below the rule of the timeline. */
static int rows_for_logs(const struct watch_model *m, int room)
{
    /* Beside a row for the votes of each server, an election needs CARD_ROWS. The logs grow only if earlier entries
     * have EARLIER_ROWS. */
    enum { CARD_ROWS = 9, EARLIER_ROWS = 3, ROWS_LEAST = 5, ROWS_MOST = 2 + WATCH_LOG_ROWS };
    int spare = room - CARD_ROWS - (int)m->n, rows = spare - EARLIER_ROWS;
    if (m->attached || m->help || m->n == 0 || spare < ROWS_LEAST) return 0;
    if (rows < ROWS_LEAST) return ROWS_LEAST;
    return rows < ROWS_MOST ? rows : ROWS_MOST;
}

/* Formats the name, the number of servers if `count`, and the leader. */
static void bar_text(char *text, size_t size, const struct watch_model *m, bool count)
{
    size_t n = (size_t)snprintf(text, size, "%.24s   ", m->name);
    if (count) n += (size_t)snprintf(text + n, size - n, "%zu server%s   ", m->n, plural(m->n));
    if (m->n == 1)
        snprintf(text + n, size - n, "%s", m->leader != NO_SERVER ? "serving" : "not serving");
    else if (m->leader != NO_SERVER)
        snprintf(text + n, size - n, "leader zoo%" PRId64 ", epoch %" PRId64, m->leader, m->epoch);
    else
        snprintf(text + n, size - n, "no leader, %s", m->votes);
}

/* Formats " no write for 12 ms "; "" if writes are available. */
static void alarm_text(char *text, size_t size, const struct watch_model *m)
{
    struct bytes b = {0};
    if (m->stopped_us) {
        bytes_printf(&b, m->attached && !m->probes ? " no leader for " : " no write for ");
        put_duration(&b, m->now_us - m->stopped_us + m->stopped_slept_us);
        bytes_printf(&b, " ");
    }
    snprintf(text, size, "%.*s", (int)b.len, (const char *)b.data);
    bytes_free(&b);
}

static void put_bar(const struct watch_model *m, struct cells *c)
{
    enum { CLOCK = 9, GAP = 3 };
    char text[256], alarm[64], clock[48];
    int64_t wall = m->now_us + m->wall_offset_us;
    time_t s = (time_t)(wall / 1000000);
    struct tm tm;
    localtime_r(&s, &tm);
    cells_fill(c, 0, STYLE_BAR, " ");
    snprintf(clock, sizeof clock, "%02d:%02d:%02d", tm.tm_hour % 100, tm.tm_min % 100, tm.tm_sec % 100);
    alarm_text(alarm, sizeof alarm, m);
    /* The alarm must be complete, so the text before it is shortened if necessary. */
    int room = c->width - 1 - CLOCK - (*alarm ? GAP + (int)strlen(alarm) : 0);
    bar_text(text, sizeof text, m, true);
    if ((int)strlen(text) > room) bar_text(text, sizeof text, m, false);
    int column = cells_put_most(c, 0, 1, room > 0 ? room : 0, STYLE_BAR, text) + GAP;
    if (*alarm)
        cells_put_most(c, 0, column, c->width - column - CLOCK, STYLE_ALARM, alarm);
    else if (m->leader != NO_SERVER)
        cells_put_most(c, 0, column, c->width - column - CLOCK - 1, STYLE_BAR,
                       m->attached ? "read-only" : "writes available");
    if (c->width > 20) cells_put(c, 0, c->width - 9, STYLE_BAR, clock);
}

/* --- public functions --- */

struct watch_layout watch_render(const struct watch_model *m, struct cells *c)
{
    /* Empty rows separate the parts if the screen has this many rows beside those of the servers. */
    enum { SPACIOUS_ROWS = 21 };
    for (int i = 0; i < c->width * c->height; i++) c->at[i] = (struct cell){" ", STYLE_PLAIN};
    bool columns = m->n && (c->width - LABEL) / (int)m->n >= COLUMN_LEAST && c->height >= COLUMNS_HEIGHT;
    int gap = c->height - (columns ? FIELDS : (int)m->n) - (m->services != NULL) >= SPACIOUS_ROWS;
    int row = columns ? put_servers_as_columns(m, c, 1 + gap) : put_servers_as_rows(m, c, 1 + gap);
    row = put_services(m, c, row + gap);
    row = put_faults(m, c, row);
    row = put_countdown(m, c, row);
    row = put_traffic(m, c, row);

    int room = c->height - row - 2, log_rows = rows_for_logs(m, room);
    struct watch_layout layout = {cells_part(c, row + 1, room - log_rows), log_rows > 0};
    struct cells logs = cells_part(c, c->height - 1 - log_rows, log_rows);
    if (layout.has_logs) put_logs(m->logs, &logs);
    if (m->help)
        watch_put_help(m, c, row);
    else
        put_timeline(m, c, row, &layout.list);
    put_bar(m, c);
    watch_put_footer(m, c);
    return layout;
}
