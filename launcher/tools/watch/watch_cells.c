/* The screen of `watch` as an array of cells, computed from the model. Pure. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/xalloc.h"
#include "launcher/system/text.h"
#include "launcher/terminal/verb.h"
#include "launcher/terminal/wrap.h"
#include "launcher/tools/watch/watch.h"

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

static char *cell_text(const struct field *f, const struct watch_model *m, const struct watch_server *v,
                       enum style *style)
{
    struct bytes b = {0};
    *style = f->put(&b, m, v);
    return bytes_text(&b);
}

/* Writes text up to the edge of the screen, at most `most` columns. Returns the next column. Assumes that each
 * character is one column wide. */
static int put(struct cells *c, int row, int column, int most, enum style style, const char *text)
{
    int end = most < c->width - column ? column + most : c->width;
    while (*text && column < end && row >= 0 && row < c->height) {
        struct cell *cell = &c->at[row * c->width + column++];
        size_t len = 0;
        do {
            if (len < sizeof cell->ch - 1) cell->ch[len++] = *text;
            text++;
        } while (((unsigned char)*text & 0xc0) == 0x80);
        cell->ch[len] = '\0';
        if ((unsigned char)cell->ch[0] < ' ') cell->ch[0] = '?';
        cell->style = style;
    }
    return column;
}

static int put_servers_as_columns(const struct watch_model *m, struct cells *c, int row)
{
    int width = (c->width - LABEL) / (int)m->n;
    if (width > COLUMN_MOST) width = COLUMN_MOST;
    for (int f = 0; f < FIELDS; f++) {
        put(c, row + f, 1, LABEL - 1, STYLE_DIM, fields[f].label);
        for (size_t i = 0; i < m->n; i++) {
            enum style style;
            char *text = cell_text(&fields[f], m, &m->servers[i], &style);
            put(c, row + f, LABEL + (int)i * width, width - 1, style, text);
            free(text);
        }
    }
    return row + FIELDS;
}

/* Omits fields that do not fit. The list of faults also contains the partitions. */
static int put_servers_as_rows(const struct watch_model *m, struct cells *c, int row)
{
    for (int i = -1; i < (int)m->n; i++) {
        int column = 1;
        for (int f = 0; f < FIELDS; f++) {
            enum style style = STYLE_DIM;
            char *text = i < 0 ? xstrdup(fields[f].brief) : cell_text(&fields[f], m, &m->servers[i], &style);
            /* Truncates text that is too long. */
            int width = fields[f].width, len = (int)strlen(text) < width ? (int)strlen(text) : width;
            bool wide = column + width > c->width && f > 0;
            if (!wide) put(c, row, fields[f].right ? column + width - len : column, len, style, text);
            column += width + (f + 1 < FIELDS && !fields[f + 1].right ? 1 : 0);
            free(text);
        }
        row++;
    }
    return row;
}

/* --- faults, timeline and bars --- */

static int put_all(struct cells *c, int row, int column, enum style style, const char *text)
{
    return put(c, row, column, c->width, style, text);
}

/* Writes a sentence between a column and the right edge, in at most `most` rows. Returns the number of rows that the
 * whole sentence needs. */
static int put_sentence(struct cells *c, int row, int column, int most, enum style style, const char *text)
{
    /* In a narrower space, one sentence would fill the screen. It then stays on one row. */
    enum { WIDTH_LEAST = 20 };
    int width = c->width - column, rows = 0;
    struct bytes wrapped = {0};
    wrap_to_width(&wrapped, text, width < WIDTH_LEAST ? SIZE_MAX : (size_t)width);

    for (char *rest = bytes_text(&wrapped), *line; (line = strsep(&rest, "\n")); rows++)
        if (rows < most) put_all(c, row + rows, column, style, line);
    bytes_free(&wrapped);
    return rows;
}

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
    put_all(c, row, 1, STYLE_DIM, "FAULTS");
    if (n == 0) put_all(c, row++, LABEL, STYLE_DIM, "none");
    for (size_t i = 0; i < n && i < most; i++) {
        bool more = i + 1 == most && n > most;
        const char *fault = i < own ? bytes_text(&absent) : m->faults[i - own];
        char text[160];
        snprintf(text, sizeof text, more ? "%.100s, and %zu more" : "%.150s", fault, n - most);
        row += put_sentence(c, row, LABEL, c->height, STYLE_BAD, text);
    }
    bytes_free(&absent);
    return row;
}

/* Draws the throughput of the last half minute. An interval with errors is red, and one without any successful
 * operation is an x. */
static void put_bars(const struct watch_model *m, struct cells *c, int row, bool ascii)
{
    enum { BARS = WATCH_SAMPLES * 100000 / WATCH_BAR_US };
    static const char *const utf8[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"}, *const plain[] = {".", ":", "|"};
    int64_t levels = ascii ? sizeof plain / sizeof *plain : sizeof utf8 / sizeof *utf8;
    struct watch_bar bars[BARS];
    int64_t most = watch_traffic_bars(&m->traffic, m->now_us, bars, BARS);
    for (int i = 0; i < BARS; i++) {
        if (!bars[i].any) continue;
        int64_t level = bars[i].operations ? bars[i].operations * (levels - 1) / most : 0;
        const char *bar = !bars[i].operations ? "x" : ascii ? plain[level] : utf8[level];
        put_all(c, row, LABEL + i, bars[i].errors || !bars[i].operations ? STYLE_BAD : STYLE_GOOD, bar);
    }
}

static int put_traffic(const struct watch_model *m, struct cells *c, int row, bool ascii)
{
    enum { BARS_HEIGHT = 20 };
    if (!watch_traffic_runs(&m->traffic, m->now_us)) return row;
    struct bytes b = {0};
    watch_traffic_text(&m->traffic, m->now_us, &b);
    put_all(c, row, 1, STYLE_DIM, "TRAFFIC");
    put_all(c, row++, LABEL, STYLE_PLAIN, bytes_text(&b));
    bytes_free(&b);
    if (c->height >= BARS_HEIGHT) put_bars(m, c, row++, ascii);
    return row;
}

static const enum style severities[] = {
    [SEVERITY_PLAIN] = STYLE_PLAIN,   [SEVERITY_GOOD] = STYLE_GOOD, [SEVERITY_WARN] = STYLE_WARN,
    [SEVERITY_BAD] = STYLE_BAD,       [SEVERITY_LEAD] = STYLE_LEAD, [SEVERITY_MINOR] = STYLE_DIM,
    [SEVERITY_HEADING] = STYLE_STRONG};

static void put_timeline(const struct watch_model *m, struct cells *c, int row, bool ascii)
{
    enum { TEXT_COLUMN = 27 };
    int end = c->height - 1, room = end - row - 1;
    for (int i = 0; i < c->width; i++) put_all(c, row, i, STYLE_DIM, ascii ? "-" : "\xe2\x94\x80");
    put_all(c, row, 1, STYLE_DIM, " TIMELINE ");
    struct watch_line *lines = NULL;
    size_t n = watch_lines(m, room > 0 ? (size_t)room : 0, &lines);
    if (n == 0) put_all(c, row + 1, 1, STYLE_DIM, "no incident yet; press ? to list the keys");

    /* The newest events that fit completely are shown. The last one is shown even if it does not fit. */
    size_t oldest = n;
    for (; oldest > 0; oldest--) {
        room -= put_sentence(c, row, TEXT_COLUMN, 0, STYLE_PLAIN, lines[oldest - 1].text);
        if (room < 0 && oldest < n) break;
    }

    row++;
    for (size_t i = oldest; i < n; i++) {
        char when[64];
        bool first = strchr(lines[i].when, ':') != NULL;
        snprintf(when, sizeof when, "%12s", lines[i].when);
        put(c, row, 1, 12, first ? STYLE_PLAIN : STYLE_DIM, when);
        put(c, row, 15, 10, STYLE_STRONG, lines[i].names);
        row += put_sentence(c, row, TEXT_COLUMN, end - row, severities[lines[i].severity], lines[i].text);
    }
    watch_lines_free(lines, n);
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
    for (int i = 0; i < c->width; i++) put_all(c, 0, i, STYLE_BAR, " ");
    snprintf(clock, sizeof clock, "%02d:%02d:%02d", tm.tm_hour % 100, tm.tm_min % 100, tm.tm_sec % 100);
    alarm_text(alarm, sizeof alarm, m);
    /* The alarm must be complete, so the text before it is shortened if necessary. */
    int room = c->width - 1 - CLOCK - (*alarm ? GAP + (int)strlen(alarm) : 0);
    bar_text(text, sizeof text, m, true);
    if ((int)strlen(text) > room) bar_text(text, sizeof text, m, false);
    int column = put(c, 0, 1, room > 0 ? room : 0, STYLE_BAR, text) + GAP;
    if (*alarm)
        put(c, 0, column, c->width - column - CLOCK, STYLE_ALARM, alarm);
    else if (m->leader != NO_SERVER)
        put(c, 0, column, c->width - column - CLOCK - 1, STYLE_BAR, m->attached ? "read-only" : "writes available");
    if (c->width > 20) put_all(c, 0, c->width - 9, STYLE_BAR, clock);
}

/* Returns a key by its index: those of the verbs and of the clients, which an attached ensemble does not have, then
 * those that change nothing; NULL at the end. */
static const struct watch_key *key_at(const struct watch_model *m, size_t index)
{
    static const struct watch_key clients[] = {{'w', "", .help = "write once, to an ephemeral znode", .brief = "write"},
                                               {'t', "", .help = "start or stop traffic", .brief = "traffic"}};
    static const struct watch_key own[] = {{'?', "", .help = "back to the timeline", .brief = "help"},
                                           {'q', "", .help = "quit; the cluster keeps running", .brief = "quit"}};
    for (size_t i = 0; verb_table[i] && !m->attached; i++)
        for (const struct watch_key *k = verb_table[i]->keys; k && k->key; k++)
            if (k->help && index-- == 0) return k;
    for (size_t i = 0; i < sizeof clients / sizeof *clients && !m->attached; i++)
        if (index-- == 0) return &clients[i];
    return index < sizeof own / sizeof *own ? &own[index] : NULL;
}

/* Returns the width of a key in the last line, with the gap behind it. */
static int brief_width(const struct watch_key *k)
{
    return k->brief ? (int)(strlen("k ") + strlen(k->brief) + strlen("  ")) : 0;
}

static void put_keys(const struct watch_model *m, struct cells *c)
{
    enum { OWN_KEYS = 4 }; /* the last ones of key_at() */
    int row = c->height - 1, column = 1, needed = 0;
    const struct watch_key *k;

    /* A narrow screen omits the last keys of the verbs. */
    size_t n = 0;
    for (; (k = key_at(m, n)); n++) needed += brief_width(k);
    size_t n_verbs = n > OWN_KEYS ? n - OWN_KEYS : 0, n_shown = n_verbs;
    while (n_shown > 0 && needed > c->width) needed -= brief_width(key_at(m, --n_shown));

    for (int i = 0; i < c->width; i++) put_all(c, row, i, STYLE_PLAIN, " ");
    for (size_t i = 0; (k = key_at(m, i)); i++) {
        if (!k->brief || (i >= n_shown && i < n_verbs)) continue;
        column = put_all(c, row, column, STYLE_STRONG, (char[]){k->key, '\0'});
        column = put_all(c, row, column + 1, STYLE_DIM, k->brief) + 2;
    }
}

static void put_help(const struct watch_model *m, struct cells *c)
{
    enum { SECOND = 32 }; /* the column of the second key in a line */
    static const char *const lines[] = {
        "LAG       number of transactions by which the server lags behind the leader",
        "LATENCY   mean latency of the server's latest requests",
        "LINKS     cut: all packets are dropped; cut-in or cut-out: only incoming or",
        "          outgoing packets. The column also lists the server's other faults",
        "TRAFFIC   throughput of `traffic`, one bar per 0.5 s; red bars mean errors",
    };
    int n_keys = 0, n = (int)(sizeof lines / sizeof *lines);
    while (key_at(m, (size_t)n_keys)) n_keys++;
    int of_keys = (n_keys + 1) / 2, row = c->height - 1 - of_keys - 1 - n - 1;
    if (row < 1) row = 1;
    for (int r = row; r < c->height - 1; r++)
        for (int i = 0; i < c->width; i++) put_all(c, r, i, STYLE_PLAIN, " ");
    put_all(c, row++, 1, STYLE_STRONG, "Keys (the timeline shows the effect of each fault)");
    for (int i = 0; i < n_keys; i++) {
        const struct watch_key *k = key_at(m, (size_t)i);
        int column = put_all(c, row + i / 2, i % 2 ? SECOND : 1, STYLE_PLAIN, (char[]){k->key, '\0'});
        put_all(c, row + i / 2, column + 2, STYLE_PLAIN, k->help);
    }
    for (int i = 0; i < n; i++) put_all(c, row + of_keys + 1 + i, 1, STYLE_PLAIN, lines[i]);
}

/* --- public functions --- */

void cells_init(struct cells *c, int width, int height)
{
    *c = (struct cells){width > 0 ? width : 1, height > 0 ? height : 1, NULL};
    c->at = xcalloc((size_t)c->width * (size_t)c->height, sizeof *c->at);
}

void cells_free(struct cells *c)
{
    free(c->at);
    *c = (struct cells){0};
}

void watch_render(const struct watch_model *m, struct cells *c, bool ascii)
{
    for (int i = 0; i < c->width * c->height; i++) c->at[i] = (struct cell){" ", STYLE_PLAIN};
    bool columns = m->n && (c->width - LABEL) / (int)m->n >= COLUMN_LEAST && c->height >= COLUMNS_HEIGHT;
    int row = columns ? put_servers_as_columns(m, c, 2) : put_servers_as_rows(m, c, 2);
    row = put_faults(m, c, row + 1);
    row = put_traffic(m, c, row, ascii);
    if (m->help)
        put_help(m, c);
    else
        put_timeline(m, c, row, ascii);
    put_bar(m, c);
    put_keys(m, c);
}

char *cells_row(const struct cells *c, int row)
{
    struct bytes b = {0};
    int last = c->width;
    while (last > 0 && strcmp(c->at[row * c->width + last - 1].ch, " ") == 0) last--;
    for (int i = 0; i < last; i++) bytes_printf(&b, "%s", c->at[row * c->width + i].ch);
    return bytes_text(&b);
}
