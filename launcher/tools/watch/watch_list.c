/* Draws the timeline of `watch`, and moves its selection. The cost depends only on the visible entries. */
#include "launcher/tools/watch/watch_list.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/cards/card.h"
#include "launcher/history/incidents/incident_show.h"

/* The columns of an entry's first row, and those of the lines of its card. */
enum { SIGN_COLUMN = 1, CLOCK_COLUMN = 3, TITLE_COLUMN = 13 };
enum { SUMMARY_COLUMN = 3, TIME_WIDTH = 11, LABEL_COLUMN = 13, TEXT_COLUMN = 26 };

/* The number of rows that an entry may use: only its title, or all that it needs. */
enum { FOLDED = 1, UNLIMITED = INT_MAX };

/* The arguments that all functions share. */
struct drawing {
    const struct watch_list *list;
    const struct watch_history *history;
    struct cells area;
    int64_t wall_offset_us;
    size_t major, selected; /* major: the latest election, recovery or lasting outage */
};

/* A row of the list. */
struct position {
    size_t entry;
    int row;
};

static const enum style styles[] = {[SEVERITY_PLAIN] = STYLE_PLAIN, [SEVERITY_GOOD] = STYLE_GOOD,
                                    [SEVERITY_WARN] = STYLE_WARN,   [SEVERITY_BAD] = STYLE_BAD,
                                    [SEVERITY_LEAD] = STYLE_LEAD,   [SEVERITY_MINOR] = STYLE_DIM};

static int least(int a, int b)
{
    return a < b ? a : b;
}

/* --- a card --- */

/* The parts of a card that are omitted, so that it fits. */
struct omissions {
    bool key;
    bool plain_events; /* those that are neither a warning nor an error */
    bool single_votes; /* the short form replaces them */
    size_t n_events;   /* the oldest ones of the remaining events */
};

static int put_line(struct cells *c, int row, const struct card_line *line, int64_t zero_us, bool has_label)
{
    enum { MS_BELOW_US = 99999950, MS_PRECISE_BELOW_US = 9999950 };
    char when[32];
    int64_t us = line->at_us - zero_us;
    if (us < MS_BELOW_US)
        snprintf(when, sizeof when, "%+*.*f ms", TIME_WIDTH - 3, us < MS_PRECISE_BELOW_US, (double)us / 1e3);
    else
        snprintf(when, sizeof when, "%+*.0f s", TIME_WIDTH - 2, (double)us / 1e6);

    if (line->kind != CARD_KEY) cells_put(c, row, 0, STYLE_DIM, when);
    if (has_label) cells_put(c, row, LABEL_COLUMN, STYLE_STRONG, line->label);
    int column = line->kind == CARD_KEY ? LABEL_COLUMN : TEXT_COLUMN;
    return cells_put_sentence(c, row, column, styles[line->severity], line->text);
}

static int put_omitted(struct cells *c, int row, size_t n_unlisted, size_t n_omitted)
{
    size_t n = n_unlisted + n_omitted;
    if (n == 0) return 0;

    const char *advice = n_omitted ? "select the incident to see" : "`timeline` lists";
    char *text = xasprintf("%zu more event%s; %s %s", n, n == 1 ? "" : "s", advice, n == 1 ? "it" : "them");
    cells_put(c, row, LABEL_COLUMN, STYLE_DIM, text);
    free(text);
    return 1;
}

static bool is_plain(const struct card_line *line)
{
    return line->severity != SEVERITY_WARN && line->severity != SEVERITY_BAD;
}

/* Returns the number of rows. */
static int put_card(struct cells *c, int first_row, const struct card *card, int64_t zero_us, struct omissions omit)
{
    int row = first_row;
    if (card->summary) row += cells_put_sentence(c, row, SUMMARY_COLUMN, STYLE_LEAD, card->summary);

    const char *label = "";
    size_t n_plain = 0, n_oldest = 0;
    for (const struct card_line *line = card->lines; line < card->lines + card->n; line++) {
        bool is_event = line->kind == CARD_EVENT;
        bool is_replaced = line->kind == (omit.single_votes ? CARD_VOTES : CARD_ALL_VOTES);
        if (is_replaced || (line->kind == CARD_KEY && omit.key)) continue;

        if (is_event && omit.plain_events && is_plain(line)) {
            n_plain++;
        } else if (is_event && n_oldest < omit.n_events) {
            n_oldest++;
        } else {
            row += put_line(c, row, line, zero_us, is_event || strcmp(line->label, label) != 0);
            label = line->label;
        }
    }
    return row - first_row + put_omitted(c, row, card->n_unlisted, n_plain + n_oldest);
}

static bool fits(const struct cells *c, const struct card *card, struct omissions omit, int room)
{
    struct cells none = cells_part(c, 0, 0);
    return put_card(&none, 0, card, 0, omit) <= room;
}

/* Returns the fewest omissions with which the card fits. The steps and the last warning always stay. */
static struct omissions fit_card(const struct cells *c, const struct card *card, int room)
{
    struct omissions omit = {0};
    if (fits(c, card, omit, room)) return omit;
    omit.key = true;
    if (fits(c, card, omit, room)) return omit;
    omit.plain_events = card->summary != NULL;
    if (fits(c, card, omit, room)) return omit;
    omit.single_votes = true;

    /* Each event needs at least one row. */
    size_t n = 0;
    for (const struct card_line *line = card->lines; line < card->lines + card->n; line++)
        n += line->kind == CARD_EVENT && !(omit.plain_events && is_plain(line));
    omit.n_events = n > (size_t)room ? n - (size_t)room : 0;
    while (omit.n_events + 1 < n && !fits(c, card, omit, room)) omit.n_events++;
    return omit;
}

/* --- an entry --- */

static void put_time_of_day(const struct drawing *d, struct cells *c, int row, int64_t at_us, enum style style)
{
    /* The recorded run has the corrections of the clock before the start of `watch`. */
    const struct events_log *log = &d->history->log;
    const struct events_run *run = log->n_runs ? &log->runs[log->n_runs - 1] : NULL;
    struct bytes clock = {0};
    put_clock(&clock, run && run->wall_us ? events_wall_us(run, at_us) : at_us + d->wall_offset_us);
    cells_put_most(c, row, CLOCK_COLUMN, (int)strlen("00:00:00"), style, bytes_text(&clock));
    bytes_free(&clock);
}

/* Draws the cause and the result of an incident in one row. The cause is shortened if both do not fit. */
static void put_title(const struct drawing *d, struct cells *c, int row, size_t index, bool is_open)
{
    enum { GAP = 2 };
    if (row < 0 || row >= c->height) return;

    const struct incident *i = d->history->entries[index].incident;
    bool is_selected = index == d->selected;
    enum style plain = is_selected ? STYLE_BAR : STYLE_PLAIN, strong = is_selected ? STYLE_BAR : STYLE_STRONG;
    if (is_selected) {
        cells_fill(c, row, STYLE_BAR, " ");
        cells_put(c, row, 0, STYLE_BAR, ">");
    }
    cells_put(c, row, SIGN_COLUMN, plain, is_open ? cells_symbol(c, "▾", "-") : cells_symbol(c, "▸", "+"));
    put_time_of_day(d, c, row, i->at_us, plain);

    struct bytes result = {0};
    enum style style = styles[card_put_result(&result, i, &d->history->log)];
    int room = c->width - TITLE_COLUMN - (result.len ? GAP + (int)result.len : 0), len = cells_width(i->what);
    const char *signal = strstr(i->what, " with SIG");
    if (len > room && signal) len -= cells_width(signal);
    int column = cells_put_most(c, row, TITLE_COLUMN, len > room ? room - 2 : len, is_open ? strong : plain, i->what);
    if (len > room) column = cells_put(c, row, column, plain, "..");
    cells_put(c, row, column + GAP, is_selected ? STYLE_BAR : style, bytes_text(&result));
    bytes_free(&result);
}

/* Draws an entry, and shortens the card of an incident if it needs more than `room` rows. Returns the number of rows,
 * which can still be higher. */
static int put_entry(const struct drawing *d, struct cells *c, int row, size_t index, int room)
{
    const struct watch_entry *entry = &d->history->entries[index];
    if (!entry->incident) {
        put_time_of_day(d, c, row, entry->at_us, STYLE_DIM);
        return cells_put_sentence(c, row, TITLE_COLUMN, STYLE_PLAIN, entry->note->text);
    }

    put_title(d, c, row, index, room > FOLDED);
    if (room <= FOLDED) return 1;

    const char *key = entry->note ? entry->note->text : NULL;
    struct card card = card_of(entry->incident, &d->history->log, key, cells_symbol(c, "→", "->"));
    int rows = 1 + put_card(c, row + 1, &card, entry->incident->at_us, fit_card(c, &card, room - 1));
    card_free(&card);
    return rows;
}

static int measure(const struct drawing *d, size_t index, int room)
{
    struct cells none = cells_part(&d->area, 0, 0);
    return put_entry(d, &none, 0, index, room);
}

/* --- the present --- */

/* Draws the last of the folded entries from `first` up to `end` that fit, at most `room` rows. Draws nothing if row is
 * NULL, else advances *row. Returns the number of rows. */
static int put_last_entries(struct drawing *d, int *row, size_t first, size_t end, int room)
{
    int rows = 0;
    size_t oldest = end;
    for (; oldest > first && rows < room; oldest--) {
        int height = measure(d, oldest - 1, FOLDED);
        if (rows + height > room && oldest < end) break;
        rows += height;
    }

    rows = least(rows, room);
    if (!row) return rows;
    struct cells part = cells_part(&d->area, *row, rows);
    for (int at = 0; oldest < end; oldest++) at += put_entry(d, &part, at, oldest, FOLDED);
    *row += rows;
    return rows;
}

static void put_open_entry(struct drawing *d, int *row, size_t index, int room)
{
    struct cells part = cells_part(&d->area, *row, room);
    *row += least(put_entry(d, &part, 0, index, room), room);
}

/* Returns the last entry with an incident before `end`, or NO_ENTRY. */
static size_t previous_incident(const struct watch_history *h, size_t end)
{
    while (end > 0 && !h->entries[end - 1].incident) end--;
    return end > 0 ? end - 1 : NO_ENTRY;
}

/* Returns the number of rows that the entries behind the major one get in any case. The last one is always visible. The
 * output of a command is visible for some seconds, even if it hides the last steps of the card. */
static int reserve_later_rows(struct drawing *d, int64_t now_us)
{
    enum { FRESH_US = 5 * 1000 * 1000 };
    const struct watch_history *h = d->history;
    size_t n = h->n_entries, fresh = n;
    while (fresh > d->major + 1 && h->entries[fresh - 1].note && now_us - h->entries[fresh - 1].at_us < FRESH_US)
        fresh--;
    if (fresh < n) return put_last_entries(d, NULL, fresh, n, d->area.height / 2);
    return d->major + 1 < n && d->area.height > 1 ? 1 : 0;
}

static void draw_present(struct drawing *d, int64_t now_us)
{
    size_t n = d->history->n_entries;
    int room = d->area.height, row = 0;
    if (d->major == NO_ENTRY) {
        put_last_entries(d, &row, 0, n, room);
        return;
    }

    int reserved = reserve_later_rows(d, now_us);
    int card_rows = least(measure(d, d->major, room - reserved), room - reserved);
    int later_rows = put_last_entries(d, NULL, d->major + 1, n, room - card_rows);

    /* The latest incident is open if it fits without any omission. */
    size_t latest = previous_incident(d->history, n);
    int spare = room - card_rows - later_rows;
    int latest_rows = latest != d->major ? measure(d, latest, UNLIMITED) : 0;
    bool opens_latest = latest_rows > 0 && latest_rows <= spare;
    if (opens_latest) spare -= latest_rows - 1;

    put_last_entries(d, &row, 0, d->major, spare);
    put_open_entry(d, &row, d->major, room - reserved);
    if (opens_latest) {
        put_last_entries(d, &row, d->major + 1, latest, room - row);
        put_open_entry(d, &row, latest, latest_rows);
    }
    put_last_entries(d, &row, (opens_latest ? latest : d->major) + 1, n, room - row);
}

/* --- after a selection --- */

/* Returns the index in open_us, or n_open. */
static size_t find_open(const struct watch_list *l, int64_t at_us)
{
    size_t i = 0;
    while (i < l->n_open && l->open_us[i] != at_us) i++;
    return i;
}

static int room_of(const struct drawing *d, size_t index)
{
    int64_t at_us = d->history->entries[index].at_us;
    bool is_new_major = index == d->major && at_us > d->list->known_us;
    return is_new_major || find_open(d->list, at_us) < d->list->n_open ? UNLIMITED : FOLDED;
}

static int height_of(const struct drawing *d, size_t index)
{
    return measure(d, index, room_of(d, index));
}

static bool is_before(struct position a, struct position b)
{
    return a.entry < b.entry || (a.entry == b.entry && a.row < b.row);
}

/* Moves up for a negative number of rows. Stops at the first row, and behind the last one. */
static struct position move(const struct drawing *d, struct position p, int rows)
{
    p.row += rows;
    while (p.row < 0 && p.entry > 0) p.row += height_of(d, --p.entry);
    if (p.row < 0) p.row = 0;

    for (int height; p.entry < d->history->n_entries && p.row >= (height = height_of(d, p.entry)); p.entry++)
        p.row -= height;
    if (p.entry == d->history->n_entries) p.row = 0;
    return p;
}

/* Returns the top with which an entry ends in the last row. */
static struct position top_that_ends_with(const struct drawing *d, size_t index)
{
    return move(d, (struct position){index + 1, 0}, -d->area.height);
}

/* Returns the nearest top with which an entry is visible, or as much of its beginning as fits. */
static struct position reveal(const struct drawing *d, struct position top, size_t index)
{
    const struct position title = {index, 0}, lowest = top_that_ends_with(d, index);
    if (is_before(top, lowest)) top = lowest;
    return is_before(title, top) ? title : top;
}

static bool is_visible(const struct drawing *d, struct position top, size_t index)
{
    return index >= top.entry && is_before((struct position){index, 0}, move(d, top, d->area.height));
}

/* Returns the stored top, unless a smaller screen has hidden the selection. */
static struct position top_of(const struct drawing *d)
{
    struct position top = {watch_history_find(d->history, d->list->top_us), d->list->top_row};
    top.row = least(top.row, height_of(d, top.entry) - 1);
    return d->selected == NO_ENTRY || is_visible(d, top, d->selected) ? top : reveal(d, top, d->selected);
}

static void toggle(struct watch_list *l, int64_t at_us)
{
    size_t found = find_open(l, at_us);
    bool opens = found == l->n_open;
    size_t folded = opens && l->n_open == WATCH_OPEN_MOST ? 0 : found;
    if (folded < l->n_open)
        memmove(&l->open_us[folded], &l->open_us[folded + 1], (--l->n_open - folded) * sizeof at_us);
    if (opens) l->open_us[l->n_open++] = at_us;
}

/* Returns the next incident in the direction of the key, or the selected one if there is none. */
static size_t neighbour(const struct drawing *d, enum list_key key)
{
    const struct watch_history *h = d->history;
    if (key == LIST_UP) {
        size_t previous = previous_incident(h, d->selected);
        return previous != NO_ENTRY ? previous : d->selected;
    }
    for (size_t next = d->selected + 1; next < h->n_entries; next++)
        if (h->entries[next].incident) return next;
    return d->selected;
}

/* Returns the first or the last visible incident, or NO_ENTRY if only notes are visible. */
static size_t visible_incident(const struct drawing *d, struct position top, bool wants_first)
{
    size_t found = NO_ENTRY;
    const struct position end = move(d, top, d->area.height);
    for (size_t i = top.entry; is_before((struct position){i, 0}, end); i++)
        if (d->history->entries[i].incident && (found == NO_ENTRY || !wants_first)) found = i;
    return found;
}

/* Scrolls by one page, with one row in common. The selection stays on the screen. */
static struct position turn_page(struct drawing *d, struct position top, bool is_up)
{
    int rows = d->area.height > 1 ? d->area.height - 1 : 1;
    struct position next = move(d, top, is_up ? -rows : rows), last = top_that_ends_with(d, d->history->n_entries - 1);
    if (!is_up && is_before(last, next)) next = is_before(top, last) ? last : top;

    bool is_at_end = !is_before(top, next) && !is_before(next, top);
    if (is_at_end || d->selected == NO_ENTRY || !is_visible(d, next, d->selected))
        d->selected = visible_incident(d, next, is_at_end == is_up);
    return next;
}

/* --- public functions --- */

static struct drawing drawing_of(const struct watch_list *l, const struct watch_history *h, const struct cells *area)
{
    struct drawing d = {.list = l, .history = h, .area = *area, .major = h->major, .selected = NO_ENTRY};
    size_t selected = l->selected_us ? watch_history_find(h, l->selected_us) : NO_ENTRY;
    if (selected != NO_ENTRY && h->entries[selected].incident) d.selected = selected;
    return d;
}

void watch_list_press(struct watch_list *l, const struct watch_history *h, const struct cells *area, enum list_key key)
{
    if (h->n_entries == 0 || area->height == 0) return;

    /* The election that the user sees stays open when a later one arrives. */
    struct drawing d = drawing_of(l, h, area);
    int64_t major_us = d.major != NO_ENTRY ? h->entries[d.major].at_us : 0;
    if (major_us > l->known_us) toggle(l, major_us);
    l->known_us = h->entries[h->n_entries - 1].at_us;

    struct position top = l->top_us ? top_of(&d) : top_that_ends_with(&d, h->n_entries - 1);
    if (key == LIST_PAGE_UP || key == LIST_PAGE_DOWN) {
        top = turn_page(&d, top, key == LIST_PAGE_UP);
    } else {
        if (d.selected == NO_ENTRY)
            d.selected = key == LIST_ENTER ? d.major : previous_incident(h, h->n_entries);
        else if (key != LIST_ENTER)
            d.selected = neighbour(&d, key);
        if (d.selected == NO_ENTRY) return;
        if (key == LIST_ENTER) toggle(l, h->entries[d.selected].at_us);

        /* A folded card makes room for earlier entries. */
        const struct position last = top_that_ends_with(&d, h->n_entries - 1);
        top = reveal(&d, is_before(last, top) ? last : top, d.selected);
    }

    l->selected_us = d.selected != NO_ENTRY ? h->entries[d.selected].at_us : 0;
    l->top_us = h->entries[top.entry].at_us;
    l->top_row = top.row;
}

void watch_list_draw(const struct watch_list *l, const struct watch_history *h, struct cells *area, int64_t now_us,
                     int64_t wall_offset_us)
{
    if (h->n_entries == 0 || area->height == 0) return;

    struct drawing d = drawing_of(l, h, area);
    d.wall_offset_us = wall_offset_us;
    if (!l->top_us) {
        draw_present(&d, now_us);
        return;
    }

    const struct position top = top_of(&d);
    int row = -top.row;
    for (size_t i = top.entry; i < h->n_entries && row < area->height; i++)
        row += put_entry(&d, area, row, i, room_of(&d, i));
}
