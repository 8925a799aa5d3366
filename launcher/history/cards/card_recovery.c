/* Writes the steps and the result of a recovery. Servers with the same predicate share a sentence. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/cards/card_private.h"
#include "launcher/protocol/fields.h"

/* The sentences in one step of the page. */
enum { SENTENCES_MOST = 4 };

static const struct {
    const char *name[2]; /* by enum card_form */
    enum trace_kind end; /* the event that ends the step */
    const char *pending; /* the page's text until then */
} steps[CARD_RECOVERY_STEPS] = {
    [CARD_LOAD] = {{"Load", "Load"}, TRACE_LOADED, "A server loads its snapshot, and replays its log."},
    [CARD_FIND_LEADER] = {{"Find leader", "Find the leader"}, TRACE_ELECTED, "This step needs the votes of a quorum."},
    [CARD_SYNCHRONISE] = {{"Synchronise", "Synchronise"}, TRACE_SYNCED, "The leader sends DIFF, TRUNC or SNAP."},
    [CARD_SERVE] = {{"Serve", "Serve"}, TRACE_SERVING, "A server accepts writes only after its recovery."},
};

/* --- the facts --- */

struct event_range card_recovery_range(const struct card_story *s, int64_t sid)
{
    struct event_range range = {s->first, s->end};
    const struct event_line *start = card_last_event(range, sid, TRACE_STARTED);
    if (start) range.first = start;
    if (s->form == FORM_TERMINAL) return range;

    /* On the page, a recovery ends when the server serves or exits. That can happen in a later incident. */
    for (const struct incident *i = s->incident; i <= s->last; i++) {
        range.end = &s->log->events[i->end];
        for (const struct event_line *e = i == s->incident ? range.first : &s->log->events[i->first]; e < range.end;
             e++)
            if (e->sid == sid && (e->kind == TRACE_SERVING || e->kind == TRACE_EXITED))
                return (struct event_range){range.first, e + 1};
    }
    return range;
}

/* Returns the last event of this kind in the recovery of a server, or NULL. */
static const struct event_line *event_of(const struct card_story *s, int sid, enum trace_kind kind)
{
    return card_last_event(card_recovery_range(s, sid), sid, kind);
}

/* Stores the recovering servers, and returns their number. The order is that of the ids for a terminal, and that of the
 * events for the page. */
static size_t list_servers(int ids[MODEL_SIDS], const struct card_story *s)
{
    size_t n = 0;
    if (s->form == FORM_TERMINAL) {
        for (int sid = 0; sid < MODEL_SIDS; sid++)
            if (s->recovering.has[sid]) ids[n++] = sid;
        return n;
    }

    struct server_set unlisted = s->recovering;
    for (const struct event_line *e = s->first; e < s->end; e++) {
        if (e->kind != s->recovery_sign || !card_is_of_server(e) || !unlisted.has[e->sid]) continue;
        unlisted.has[e->sid] = false;
        ids[n++] = (int)e->sid;
    }
    return n;
}

/* A terminal counts from the first start, or else from the cause. The page counts from the first event in the range of
 * a recovering server. */
int64_t card_recovery_begin_us(const struct card_story *s)
{
    for (const struct event_line *e = s->first; e < s->end; e++) {
        if (s->form == FORM_TERMINAL) {
            if (e->kind == TRACE_STARTED) return e->at_us;
        } else if (card_is_of_server(e) && s->recovering.has[e->sid] && e >= card_recovery_range(s, e->sid).first) {
            return e->at_us;
        }
    }
    return s->incident->at_us;
}

int64_t card_recovery_us(const struct card_story *s)
{
    int64_t end_us = 0;
    for (int sid = 0; sid < MODEL_SIDS; sid++) {
        if (!s->recovering.has[sid]) continue;
        const struct event_line *serving = event_of(s, sid, TRACE_SERVING);
        if (!serving) return -1;
        if (serving->at_us > end_us) end_us = serving->at_us;
    }
    return end_us - card_recovery_begin_us(s);
}

/* --- sentences --- */

/* A sentence about one or several servers. */
struct shared_sentence {
    struct server_set servers;
    char *predicate;
    int64_t at_us; /* the latest time of these servers */
};

struct shared_sentences {
    struct shared_sentence *all;
    size_t n;
};

/* Adds a server to the sentence with this predicate, and takes ownership of the predicate. */
static void sentences_add(struct shared_sentences *list, int sid, int64_t at_us, char *predicate)
{
    size_t k = 0;
    while (k < list->n && strcmp(list->all[k].predicate, predicate) != 0) k++;
    if (k < list->n) {
        free(predicate);
    } else {
        list->all = xrealloc(list->all, ++list->n * sizeof *list->all);
        list->all[k] = (struct shared_sentence){.predicate = predicate};
    }

    list->all[k].servers.has[sid] = true;
    if (at_us > list->all[k].at_us) list->all[k].at_us = at_us;
}

static void sentences_free(struct shared_sentences *list)
{
    for (size_t k = 0; k < list->n; k++) free(list->all[k].predicate);
    free(list->all);
}

static void put_sentence(struct bytes *b, enum card_form form, const struct shared_sentence *sentence)
{
    card_put_names(b, form, &sentence->servers);
    bytes_printf(b, " %s", sentence->predicate);
}

/* Appends the first sentences as a paragraph of the page. */
static void put_paragraph(struct bytes *b, const struct shared_sentences *list)
{
    for (size_t k = 0; k < list->n && k < SENTENCES_MOST; k++) {
        if (k > 0) bytes_u8(b, ' ');
        put_sentence(b, FORM_PAGE, &list->all[k]);
        bytes_u8(b, '.');
    }
    if (list->n > SENTENCES_MOST) bytes_printf(b, " The incident's details list the other servers.");
}

/* --- steps --- */

/* Appends the role of a server that begins to serve. Only a standalone server can lead in epoch 0. */
static void put_role(struct bytes *b, const struct event_line *serving)
{
    const char *state = FIELD(serving, TRACE_SERVING, state);
    if (strcmp(state, "leading") == 0)
        bytes_printf(b, FIELD_OR(serving, TRACE_SERVING, epoch, -1) == 0 ? " as a standalone server" : " as leader");
    if (strcmp(state, "following") == 0) bytes_printf(b, " as follower");
    if (strcmp(state, "observing") == 0) bytes_printf(b, " as observer");
}

/* Returns the sentence of an event without its server, which the caller frees. It suits one server and several. */
static char *predicate_of(const struct card_story *s, const struct event_line *e)
{
    bool is_page = s->form == FORM_PAGE;
    struct bytes b = {0};
    struct card_sync sync;
    if (e->kind == TRACE_ELECTED) {
        int64_t leader = FIELD(e, TRACE_ELECTED, leader);
        if (is_page && leader == e->sid) return xstrdup("was elected");
        bytes_printf(&b, "found a quorum that votes for zoo%" PRId64, leader);
    } else if (e->kind == TRACE_SERVING) {
        bytes_printf(&b, "left recovery mode");
        if (is_page) put_role(&b, e);
    } else if (e->kind == TRACE_SYNCED && is_page) {
        if (!card_sync_find(&sync, s, card_recovery_range(s, e->sid), e->sid))
            return xstrdup("received the leader's history");
        card_put_sync(&b, &sync);
        json_decref(sync.discarded);
    } else {
        trace_sentence(&b, e, false, DETAIL_ALL);
    }
    return bytes_text(&b);
}

/* Adds a sentence for each recovering server with an event of this kind. Returns the time of the last event, or 0. */
static int64_t collect_sentences(struct shared_sentences *list, const struct card_story *s, enum trace_kind kind)
{
    int ids[MODEL_SIDS];
    size_t n = list_servers(ids, s);
    int64_t end_us = 0;
    for (size_t k = 0; k < n; k++) {
        const struct event_line *e = event_of(s, ids[k], kind);
        if (!e) continue;
        sentences_add(list, ids[k], e->at_us, predicate_of(s, e));
        if (e->at_us > end_us) end_us = e->at_us;
    }
    return end_us;
}

/* Adds a line for each sentence. During an election, such a line is less important than the steps of the election. */
static void add_terminal_step(struct card *c, const struct card_story *s, enum card_recovery_step step)
{
    struct shared_sentences list = {0};
    collect_sentences(&list, s, steps[step].end);
    for (size_t k = 0; k < list.n; k++) {
        struct bytes b = {0};
        put_sentence(&b, s->form, &list.all[k]);
        struct card_line line = {.kind = card_is_recovery(s) ? CARD_STEP : CARD_EVENT, .at_us = list.all[k].at_us};
        line.text = bytes_text(&b);
        card_add_line(c, s->form, steps[step].name[s->form], line);
    }
    sentences_free(&list);
}

/* Adds one line with all sentences, also if the step has not ended. */
static void add_page_step(struct card *c, const struct card_story *s, enum card_recovery_step step)
{
    struct shared_sentences list = {0};
    if (step == CARD_LOAD) collect_sentences(&list, s, TRACE_LOAD_FAILED);
    int64_t end_us = collect_sentences(&list, s, steps[step].end);

    /* An earlier step without an event will not happen. For example, a leader receives no history. */
    while (end_us && c->n > 0 && !c->lines[c->n - 1].at_us) free(c->lines[--c->n].text);

    struct bytes b = {0};
    put_paragraph(&b, &list);
    if (list.n == 0) bytes_printf(&b, "%s", steps[step].pending);
    card_add_line(c, s->form, steps[step].name[s->form],
                  (struct card_line){.kind = CARD_STEP, .at_us = end_us, .text = bytes_text(&b)});
    sentences_free(&list);
}

void card_add_recovery_steps(struct card *c, const struct card_story *s, enum card_recovery_step first,
                             enum card_recovery_step end)
{
    for (enum card_recovery_step step = first; step < end; step++) {
        if (s->form == FORM_PAGE)
            add_page_step(c, s, step);
        else
            add_terminal_step(c, s, step);
    }
}

/* --- the result --- */

void card_put_recovery_title(struct bytes *b, const struct card_story *s)
{
    bytes_printf(b, "Recovery of ");
    card_put_names(b, s->form, &s->recovering);
}

/* Returns the last action of `heal` on a server that has then loaded no data, or NULL. */
static const char *repair_of(const struct card_story *s, int sid)
{
    const struct event_line *loaded = card_first_event(card_recovery_range(s, sid), sid, TRACE_LOADED);
    if (!loaded || FIELD_OR(loaded, TRACE_LOADED, zxid, -1) != 0) return NULL;

    const char *repair = NULL;
    for (const struct event_line *e = s->first; e < s->end && e->at_us < loaded->at_us; e++) {
        bool is_heal = strcmp(FIELD(e, any_event, verb), "heal") == 0;
        if (is_heal && numbers_contain(FIELD(e, TRACE_FAULT, targets), sid)) repair = FIELD(e, TRACE_FAULT, text);
    }
    return repair;
}

/* Appends each different repair as a sentence, with a blank behind it. */
static void put_repairs(struct bytes *b, const struct card_story *s)
{
    int ids[MODEL_SIDS];
    size_t n = list_servers(ids, s);
    struct shared_sentences list = {0};
    for (size_t k = 0; k < n; k++) {
        const char *repair = repair_of(s, ids[k]);
        if (repair) sentences_add(&list, ids[k], 0, xstrdup(repair));
    }

    for (size_t k = 0; k < list.n; k++) bytes_printf(b, "`heal`: %s. ", list.all[k].predicate);
    sentences_free(&list);
}

static const char *result_of(const struct card_story *s, int sid)
{
    if (event_of(s, sid, TRACE_LOAD_FAILED)) return "exited, because the data on the disk cannot be loaded";

    const struct event_line *last = card_recovery_range(s, sid).end - 1;
    if (last->sid == sid && last->kind == TRACE_EXITED) return "exited during the recovery";
    return event_of(s, sid, TRACE_SERVING) ? "started to serve clients" : "cannot serve clients yet";
}

void card_put_recovery_result(struct bytes *b, const struct card_story *s)
{
    if (s->form == FORM_PAGE) put_repairs(b, s);

    if (card_recovery_us(s) >= 0) {
        if (s->form == FORM_PAGE)
            card_put_names(b, s->form, &s->recovering);
        else
            bytes_printf(b, s->n_recovering > 1 ? "they" : "it");
        bytes_printf(b, " started to serve clients after ");
        return;
    }
    if (s->form == FORM_TERMINAL) {
        bytes_printf(b, "a server accepts clients only after its recovery.");
        return;
    }

    int ids[MODEL_SIDS];
    size_t n = list_servers(ids, s);
    struct shared_sentences list = {0};
    for (size_t k = 0; k < n; k++) sentences_add(&list, ids[k], 0, xstrdup(result_of(s, ids[k])));
    put_paragraph(b, &list);
    sentences_free(&list);
}
