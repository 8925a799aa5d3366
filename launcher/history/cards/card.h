/* The card of an incident: the result and the steps of its election or recovery. `watch` and the web page only draw it.
 * Pure. */
#ifndef LAUNCHER_CARD_H
#define LAUNCHER_CARD_H

#include "launcher/history/events/sentence.h"
#include "launcher/history/incidents/incidents.h"

/* The kind of a line determines what a small screen omits. */
enum card_line_kind {
    CARD_STEP,
    CARD_KEY,       /* the key that has caused the incident */
    CARD_VOTES,     /* the votes of one server */
    CARD_ALL_VOTES, /* a short form that replaces all CARD_VOTES */
    CARD_EVENT      /* an event that is no routine step */
};

struct card_line {
    enum card_line_kind kind;
    int64_t at_us;  /* 0 if the step has not ended; only the page has such steps */
    char label[16]; /* the name of the step, or the servers of the event */
    char *text;
    enum severity severity;
};

struct card {
    char *summary;           /* "Election of epoch 2: zoo2 won because ..."; NULL without an election or a recovery */
    struct card_line *lines; /* sorted by time for a terminal, and in the order of the steps for the page */
    size_t n;
    size_t n_unlisted; /* the number of older events that the card omits, because it has too many */
};

/* --- for a terminal --- */

/* Returns true if the incident has an election or a recovery, or an outage that has not ended. */
bool card_is_major(const struct incident *i, const struct events_log *log);

/* Appends the result, such as "zoo2 leads epoch 2, outage 7 ms", or nothing. Returns its severity. */
enum severity card_put_result(struct bytes *b, const struct incident *i, const struct events_log *log);

/* Returns the steps, the votes and the other events. key: the text about the key that has caused the incident, or NULL.
 * arrow: the sign between two votes of a server. */
struct card card_of(const struct incident *i, const struct events_log *log, const char *key, const char *arrow);
void card_free(struct card *c);

/* --- for the page --- */

/* The page's server sets this variable for `timeline --json`, which then calls card_add_json(). */
#define CARDS_VARIABLE "PSEUDO_CLUSTER_CARDS"

/* Adds the fields of election.js and log_rows.js to the result of incident_json(). They are no part of the released
 * --json. i is one of the consecutive incidents from `first` to `last` that the page shows. */
void card_add_json(json_t *incident, const struct incident *i, const struct incident *first,
                   const struct incident *last, const struct events_log *log);

#endif
