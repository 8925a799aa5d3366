/* Assembles the cards of an incident for the page, as JSON. The page formats only the durations. */
#include <stdbool.h>

#include "launcher/history/cards/card_private.h"
#include "launcher/history/requests/client_cause.h"
#include "launcher/protocol/fields.h"

/* The types Step and Card of election.js. Times are in microseconds since the beginning of the incident. */
struct page_step {
    const char *name;
    int64_t us;
    const char *text;
};

struct page_card {
    const char *label, *title;
    json_t *reason, *steps;
    int64_t since_us;
};

/* The fields that the page gets in addition to those of `timeline --json`. */
struct page_incident {
    json_t *card, *replay_card, *syncs, *remedies;
};

/* Returns the steps of a card, which it frees; a new reference. */
static json_t *steps_json(struct card *c, const struct incident *i)
{
    json_t *all = json_array();
    for (const struct card_line *line = c->lines; line < c->lines + c->n; line++)
        json_array_append_new(all, OBJECT(page_step, (name, line->label),
                                          (us, NULL_UNLESS(line->at_us, line->at_us - i->at_us)), (text, line->text)));
    card_free(c);
    return all;
}

/* Appends a text to a list, and frees the text. */
static void append_text(json_t *list, struct bytes *text)
{
    json_array_append_new(list, word_json(bytes_text(text)));
    bytes_free(text);
}

static json_t *election_json(const struct card_story *s)
{
    struct card c = {0};
    card_add_detection(&c, s);
    card_add_election_result(&c, s);

    struct bytes title = {0}, winner = {0};
    json_t *reason = json_array();
    card_put_election_title(&title, s);
    card_put_winner(&winner, s);
    append_text(reason, &winner);

    json_t *all = OBJECT(page_card, (label, "Election"), (title, bytes_text(&title)), (reason, reason),
                         (steps, steps_json(&c, s->incident)), (since_us, 0));
    bytes_free(&title);
    return all;
}

static json_t *recovery_json(const struct card_story *s, bool names_winner)
{
    struct card c = {0};
    card_add_recovery_steps(&c, s, CARD_LOAD, CARD_RECOVERY_STEPS);

    struct bytes title = {0}, result = {0}, rest = {0};
    json_t *reason = json_array();
    card_put_recovery_title(&title, s);
    card_put_recovery_result(&result, s);
    append_text(reason, &result);

    int64_t took_us = card_recovery_us(s);
    if (took_us >= 0) {
        json_array_append_new(reason, json_integer(took_us));
        bytes_u8(&rest, '.');
    }
    if (names_winner) {
        bytes_u8(&rest, ' ');
        card_put_winner(&rest, s);
    }
    append_text(reason, &rest);

    json_t *all =
        OBJECT(page_card, (label, "Recovery"), (title, bytes_text(&title)), (reason, reason),
               (steps, steps_json(&c, s->incident)), (since_us, card_recovery_begin_us(s) - s->incident->at_us));
    bytes_free(&title);
    return all;
}

/* Returns the remedies that the lines about services can need, by the key of their cause; a new reference. */
static json_t *remedies_json(void)
{
    static const enum client_cause causes[] = {CAUSE_LOST_SESSION, CAUSE_NO_NEW_SESSION, CAUSE_GAVE_UP};
    json_t *all = json_object();
    for (size_t k = 0; k < sizeof causes / sizeof *causes; k++)
        json_object_set_new(all, client_causes[causes[k]].key, json_string(client_causes[causes[k]].remedy));
    return all;
}

void card_add_json(json_t *incident, const struct incident *i, const struct incident *first,
                   const struct incident *last, const struct events_log *log)
{
    FIELD_SET(incident, page_incident, remedies, remedies_json());

    /* A replay shows only its own incident. If that has an election and a recovery, it explains the election. */
    struct card_story s = card_story_of(FORM_PAGE, i, log);
    bool has_winner = s.has_election && i->epoch > 0;
    if (has_winner)
        FIELD_SET(incident, page_incident, replay_card, election_json(&s));
    else if (s.n_recovering > 0)
        FIELD_SET(incident, page_incident, replay_card, recovery_json(&s, false));

    /* The live page prefers the recovery, and shows an election only when writes are available again. */
    s.last = last;
    if (s.n_recovering > 0)
        FIELD_SET(incident, page_incident, card, recovery_json(&s, has_winner && i->over));
    else if (has_winner && i->over)
        FIELD_SET(incident, page_incident, card, election_json(&s));
    if (i != last) return;

    s = card_story_of(FORM_PAGE, first, log);
    s.last = last;
    FIELD_SET(incident, page_incident, syncs, card_syncs_json(&s));
}
