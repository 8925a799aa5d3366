/* Prints the answer as text that fits on two screens. Each entry has a rank, and a lower rank is more important. The
 * text contains all entries up to the highest rank with which it fits. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/wrap.h"
#include "launcher/tools/postmortem/answer/answer.h"
#include "launcher/tools/postmortem/answer/evidence.h"
#include "launcher/tools/postmortem/answer/message_list.h"

/* INDENT: the column after the name of an author. REPEATED_FROM: a message that is no problem by itself gets its advice
 * from this count on, unless a client has logged it. */
enum { LINES_MOST = 50, OUTAGES_LISTED = 12, OUTAGES_IN_DETAIL = 3, INDENT = 9, REPEATED_FROM = 3 };

/* The rank of the first entry of each list. The rank grows by RANK_NEXT with each entry of another kind, and by
 * RANK_SIMILAR with each entry that is like an earlier one. The rank of causes grows more slowly. */
enum {
    RANK_ALWAYS = 0,
    RANK_NOTE = 2,
    RANK_ADVICE = 3,
    RANK_OTHER_PROBLEM = 4,
    RANK_UNEXPLAINED = 6,
    RANK_UNKNOWN = 7,
    RANK_TIMELINE = 8,
    RANK_FILE = 20,
    RANK_SECOND_OUTAGE = 22,
    RANK_ROUTINE = 30,
    RANK_NEXT = 3,
    RANK_SIMILAR = 14,
    RANK_LAST = 300
};

struct screen {
    const struct story *story;
    struct why_scene scene;
    struct why_outages found;
    const struct outage *outages; /* those of `found` */
    size_t longest[OUTAGES_LISTED], n_longest;
    struct log_timeline timeline;
    json_t *limits;
    bool denies_expiry;

    /* One attempt to fill the screens. */
    struct bytes text;
    size_t rank_most, omitted;
    const char *heading; /* is printed before the next entry, or NULL */
    json_t *remedies;    /* those that have been printed, as keys */
};

/* Returns true if the entry is to be printed, after it has printed the pending heading. */
static bool begin_entry(struct screen *x, size_t rank)
{
    x->omitted += rank > x->rank_most;
    if (rank > x->rank_most) return false;

    if (x->heading && x->text.len > 0) bytes_u8(&x->text, '\n');
    if (x->heading) put_wrapped(&x->text, x->heading, 0, 2);
    x->heading = NULL;
    return true;
}

static void put_labelled(struct screen *x, int indent, const char *label, const char *text)
{
    if (!text) return;
    bytes_printf(&x->text, "%*s%s", indent, "", label);
    put_wrapped(&x->text, text, indent + (int)strlen(label), indent + 2);
}

static void put_place(struct bytes *b, const struct story *s, const struct log_record *r)
{
    bytes_printf(b, "%s:%" PRIu32, s->logs->files[r->file], r->number);
}

/* Appends the name of a server, of a client, or of no author (0), and a text. */
static void put_by_author(struct screen *x, int author, const char *text)
{
    if (author && author < FIRST_CLIENT)
        bytes_printf(&x->text, "  zoo%-3d ", story_id(x->story, author));
    else
        bytes_printf(&x->text, author ? "  client " : "  other  ");
    put_wrapped(&x->text, text, INDENT, INDENT);
}

/* --- outages and other problems --- */

/* Returns the position of an outage in the order of their lengths, or a position that has no rank. */
static size_t length_place(const struct screen *x, size_t index)
{
    for (size_t i = 0; i < x->n_longest; i++)
        if (x->longest[i] == index) return i;
    return RANK_LAST;
}

static void put_outage_row(struct screen *x, const struct outage *o, const struct event_line *cause)
{
    struct bytes length = {0};
    if (o->until_us == FOREVER || (o->may_be_shorter && o->may_begin_earlier))
        bytes_printf(&length, o->until_us == FOREVER ? "end unknown" : "unknown");
    else
        why_put_length(&length, o->until_us - o->since_us, o->may_be_shorter, o->may_be_longer,
                       x->story->has_fractions);
    bytes_printf(&x->text, "  %s  %-16s ", DATE(o->since_us), bytes_text(&length));
    bytes_free(&length);

    const char *brief = cause ? FIELD(cause, inferred_event, brief) : "cause unknown";
    if (!*brief && cause->sid != NO_SERVER) bytes_printf(&x->text, "zoo%d: ", story_id(x->story, (int)cause->sid));
    bytes_printf(&x->text, "%s\n", *brief ? brief : cause_listed(FIELD(cause, inferred_event, finding)));
}

static void put_outage_list(struct screen *x)
{
    bytes_printf(&x->text, "%zu outages; --since and --until select one of them\n", x->found.n);
    for (size_t k = 0; k < x->found.n; k++) {
        size_t place = length_place(x, k);
        if (begin_entry(x, place < OUTAGES_IN_DETAIL ? RANK_ALWAYS : place * RANK_NEXT))
            put_outage_row(x, &x->outages[k], x->found.all[k].cause);
    }
}

static void put_remedies(struct screen *x, const char *label, const json_t *texts, size_t rank)
{
    for (size_t i = 0; i < json_array_size(texts); i++) {
        const char *text = json_string_value(json_array_get(texts, i));
        if (json_object_get(x->remedies, text) || !begin_entry(x, rank + 2 * i * RANK_NEXT)) continue;
        json_object_set_new(x->remedies, text, json_true());
        put_labelled(x, 0, label, text);
    }
}

/* Returns the longest delay that a cause states, or else its duration. */
static int64_t weight_of(const struct why_cause *c)
{
    if (!c->event || !FIELD_HAS(c->event, inferred_event, until)) return 0;
    int64_t lasted_us = FIELD_OR(c->event, inferred_event, until, FOREVER) - c->event->at_us;
    return FIELD_OR(c->event, inferred_event, lasted_us, lasted_us);
}

struct weighed_cause {
    size_t index;
    int64_t weight;
};

static int compare_weights(const void *a, const void *b)
{
    const struct weighed_cause *x = a, *y = b;
    if (x->weight != y->weight) return x->weight < y->weight ? 1 : -1;
    return (x->index > y->index) - (x->index < y->index);
}

/* Appends the summary with its causes and its remedies. The longest cause of each kind outranks the repeated ones. */
static void put_why(struct screen *x, const struct why *w, size_t rank)
{
    x->heading = w->summary;
    if (!begin_entry(x, rank)) return;
    why_put_lines(&x->text, w->lines, 2);

    struct weighed_cause *order = xcalloc(w->n + 1, sizeof *order);
    for (size_t i = 0; i < w->n; i++) order[i] = (struct weighed_cause){i, weight_of(&w->causes[i])};
    qsort(order, w->n, sizeof *order, compare_weights);

    size_t *ranks = xcalloc(w->n + 1, sizeof *ranks);
    struct map counts = {0}; /* by code and failure */
    for (size_t i = 0; i < w->n; i++) {
        const struct why_cause *c = &w->causes[order[i].index];
        const char *failure = c->event ? FIELD(c->event, inferred_event, detail) : "";
        uint64_t key = hash_bytes(hash_bytes(0, c->code, strlen(c->code)), failure, strlen(failure));
        size_t longer = (size_t)(uintptr_t)map_get(&counts, key);
        ranks[order[i].index] = rank + (longer ? 1 + longer * RANK_NEXT : counts.count);
        map_put(&counts, key, (void *)(uintptr_t)(longer + 1));
    }

    for (size_t i = 0; i < w->n; i++)
        if (begin_entry(x, ranks[i])) why_put_cause(&x->text, &w->causes[i], &x->scene);
    map_free(&counts);
    free(ranks);
    free(order);

    put_remedies(x, "not known: ", w->unknown, rank + RANK_UNKNOWN);
    put_remedies(x, "advice: ", w->advice, rank + RANK_ADVICE);
}

/* --- lines --- */

static void put_message(struct screen *x, const struct warning_group *g)
{
    struct listed_message m = message_of_group(x->story, g);
    const char *reason = g->first->reason;
    struct bytes text = {0};
    if (!g->is_explained && !m.is_level_assumed) bytes_printf(&text, "%s: ", line_level_name(m.level));
    bytes_printf(&text, "\"%s\"", m.text);
    if (reason && !strstr(m.text, reason)) bytes_printf(&text, ", caused by \"%s\"", reason);

    /* Lines of the level INFO form one group whatever follows their wording. */
    if (g->n > 1) bytes_printf(&text, m.level == LEVEL_INFO ? ", the first of %zu similar lines" : ", %zu times", g->n);
    if (!g->is_explained && m.first_us)
        bytes_printf(&text, " %s %s", m.last_us == m.first_us ? "at" : "from", DATE(m.first_us));
    if (!g->is_explained && m.last_us > m.first_us) bytes_printf(&text, " to %s", DATE(m.last_us));
    bytes_printf(&text, " (");
    put_place(&text, x->story, g->first);
    bytes_printf(&text, ")");
    put_by_author(x, m.author, bytes_text(&text));
    bytes_free(&text);
    free(m.text);
}

/* Appends the explained or the unexplained groups. The first group with a meaning is followed by that meaning. */
static void put_messages(struct screen *x, bool is_explained, size_t rank)
{
    struct map counts = {0}; /* by meaning, or else by message */
    const struct story *s = x->story;
    for (const struct warning_group *g = s->warnings; g && g < s->warnings + s->n_warnings; g++) {
        if (g->is_explained != is_explained) continue;
        const struct meaning *m = record_meaning(g->first);
        uint64_t key = m ? (uintptr_t)m : g->first->message.likeness;
        size_t earlier = (size_t)(uintptr_t)map_get(&counts, key);
        size_t own = counts.count * RANK_NEXT + earlier * RANK_SIMILAR;
        map_put(&counts, key, (void *)(uintptr_t)(earlier + 1));
        if (!begin_entry(x, rank + own)) continue;
        put_message(x, g);
        if (!m || earlier) continue;

        bool is_harmless = is_explained && m->severity == MEANING_HARMLESS;
        bool is_minor = is_explained && m->severity != MEANING_PROBLEM;
        put_labelled(x, INDENT, is_harmless ? "usually harmless: " : "meaning: ", m->text);
        if (!is_minor || g->n >= REPEATED_FROM || is_of_client(g->first)) put_labelled(x, INDENT, "check: ", m->check);
    }
    map_free(&counts);
}

static void put_timeline(struct screen *x)
{
    x->heading = "merged lines of the servers, shortened";
    for (size_t i = 0, shown = 0; i < x->timeline.n; i++) {
        const struct timeline_step *step = &x->timeline.steps[i];
        size_t rank = RANK_TIMELINE + (step->first->line.kind == LINE_VOTE ? RANK_SIMILAR + i : shown++);
        if (!begin_entry(x, rank)) continue;

        struct bytes text = {0};
        bool has_times = !x->story->logs->is_timeless;
        int64_t lasted_us = step->last->at_us - step->first->at_us;
        if (has_times) bytes_printf(&text, "%s ", CLOCK(step->first->at_us));
        bytes_printf(&text, "%s", step->text);
        if (has_times && lasted_us > JVM_START_US) bytes_printf(&text, ", repeatedly for %s", SPAN(lasted_us));
        bytes_printf(&text, " (");
        put_place(&text, x->story, step->first);
        bytes_printf(&text, ")");
        put_by_author(x, step->first->author, bytes_text(&text));
        bytes_free(&text);
    }
}

/* --- the input --- */

static bool is_ended_session(const struct session_verdict *v, const struct story *s)
{
    return v->end && story_is_asked(s, v->end->at_us, v->end->at_us);
}

static size_t count_ended_sessions(const struct story *s)
{
    size_t ended = 0, at = 0;
    for (struct map_slot *slot; (slot = map_next(&s->sessions, &at));) ended += is_ended_session(slot->value, s);
    return ended;
}

bool answer_denies_expiry(const struct story *s, const struct question *q)
{
    json_t *limits = limits_json(s);
    bool is_complete = json_array_size(limits) == 0;
    json_decref(limits);
    return count_ended_sessions(s) == 0 && !shows_expiry(s) && (q->lists_sessions || is_complete);
}

static void put_input(struct screen *x, const struct question *q)
{
    const struct story *s = x->story;
    x->heading = "";
    for (size_t i = 0; i < json_array_size(x->limits); i++)
        if (begin_entry(x, i * RANK_NEXT))
            put_labelled(x, 0, "these logs cannot show ", json_string_value(json_array_get(x->limits, i)));
    for (size_t i = 0; i < json_array_size(s->logs->notes); i++)
        if (begin_entry(x, RANK_NOTE + i * RANK_NEXT)) answer_put_note(&x->text, s->logs, i);

    size_t ended = count_ended_sessions(s);
    if (x->denies_expiry && begin_entry(x, RANK_ALWAYS)) bytes_printf(&x->text, NO_EXPIRY_TEXT "\n");
    if (ended > 1 && !q->lists_sessions && begin_entry(x, RANK_ALWAYS))
        bytes_printf(&x->text, "%zu sessions ended: --sessions lists them with their causes\n", ended);

    for (int id = 1, n = 0; id < s->logs->n_authors; id++) {
        if (!is_listed_author(s, id)) continue;
        if (n == 0 && begin_entry(x, RANK_ALWAYS)) {
            struct slice release = release_text(s);
            bytes_printf(&x->text, "logs%s%.*s", release.len ? " of ZooKeeper " : "", SLICE_ARG(release));
            if (!s->logs->is_timeless) bytes_printf(&x->text, " from %s to %s", DATE(s->begin_us), DATE(s->end_us));
            bytes_printf(&x->text, "\n");
        }
        /* The servers of a usual ensemble are listed together or not at all. */
        if (begin_entry(x, RANK_FILE + (size_t)(n++ / 6) * RANK_SIMILAR))
            put_by_author(x, id, s->logs->authors[id].files ? s->logs->authors[id].files : "is missing");
    }
}

/* --- all --- */

/* Returns the number of lines. */
static size_t fill_screens(struct screen *x, const struct question *q, size_t rank_most)
{
    const struct why_outages *found = &x->found;
    bool has_causes = found->n + found->rest.n > 0;
    bytes_clear(&x->text);
    json_object_clear(x->remedies);
    x->rank_most = rank_most;
    x->omitted = 0;
    x->heading = NULL;

    if (found->n > 1) put_outage_list(x);
    for (size_t i = 0; i < x->n_longest && i < OUTAGES_IN_DETAIL; i++)
        put_why(x, &found->all[x->longest[i]].why, i * RANK_SECOND_OUTAGE);
    if (found->rest.n > 0 || (found->n == 0 && found->rest.well))
        put_why(x, &found->rest, found->n ? RANK_OTHER_PROBLEM : RANK_ALWAYS);

    x->heading = has_causes ? "warnings and errors that the causes above do not explain"
                            : "the logs have these warnings and errors";
    put_messages(x, false, has_causes ? RANK_UNEXPLAINED : RANK_ALWAYS);
    put_timeline(x);
    x->heading = has_causes ? "log messages that are routine or belong to the problems above"
                            : "log messages that are routine, or expected after a start or a lost connection";
    put_messages(x, true, found->n ? RANK_ROUTINE : RANK_TIMELINE);
    put_input(x, q);

    if (x->omitted) bytes_printf(&x->text, "this text omits details; --report FILE and --json have all of them\n");
    if (q->again) bytes_printf(&x->text, "\nagain on this machine:\n  %s\n", q->again);

    size_t lines = 0;
    for (size_t i = 0; i < x->text.len; i++) lines += x->text.data[i] == '\n';
    return lines;
}

void answer_put_note(struct bytes *b, const struct logs *logs, size_t index)
{
    bytes_printf(b, "note: ");
    put_wrapped(b, FIELD(json_array_get(logs->notes, index), note_fields, text), 6, 2);
}

void answer_text(struct bytes *b, const struct story *s, const struct events_log *log, const struct question *q)
{
    struct screen x = {s, answer_scene(log), .limits = limits_json(s), .remedies = json_object()};
    why_outages_find(&x.found, &x.scene, s->interval.from_us, s->interval.until_us);
    x.denies_expiry = answer_denies_expiry(s, q);
    x.outages = answer_first_outage(s);
    x.n_longest = answer_longest(s, x.found.n, x.longest, OUTAGES_LISTED);
    x.timeline = log_timeline_find(s);

    size_t fits = RANK_ALWAYS, too_long = RANK_LAST;
    while (fits + 1 < too_long) {
        size_t middle = (fits + too_long) / 2;
        *(fill_screens(&x, q, middle) <= LINES_MOST ? &fits : &too_long) = middle;
    }
    fill_screens(&x, q, fits);
    bytes_put(b, x.text.data, x.text.len);

    bytes_free(&x.text);
    json_decref(x.remedies);
    json_decref(x.limits);
    log_timeline_free(&x.timeline);
    why_outages_free(&x.found);
}
