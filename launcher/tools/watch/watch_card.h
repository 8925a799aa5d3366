/* The text of an incident in `watch`: its result in a few words, and a card with its steps. The steps of an election
 * and of a recovery are those of the web page. Pure. */
#ifndef LAUNCHER_WATCH_CARD_H
#define LAUNCHER_WATCH_CARD_H

#include "launcher/history/events/sentence.h"
#include "launcher/tools/watch/watch_history.h"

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
    int64_t at_us;
    char label[16]; /* the name of the step, or the servers of the event */
    char *text;
    enum severity severity;
};

struct card {
    char *summary;           /* "Election of epoch 2: zoo2 won because ..."; NULL without an election or a recovery */
    struct card_line *lines; /* sorted by time */
    size_t n;
    size_t n_unlisted; /* the number of older events that the card omits, because it has too many */
};

/* Returns true if the incident has an election or a recovery, or an outage that has not ended. */
bool card_is_major(const struct incident *i, const struct events_log *log);

/* Appends the result, such as "zoo2 leads epoch 2, outage 7 ms", or nothing. Returns its severity. */
enum severity card_put_result(struct bytes *b, const struct incident *i, const struct events_log *log);

/* Describes the incident of an entry. arrow: the sign between two votes of a server. */
struct card card_of(const struct watch_entry *entry, const struct events_log *log, const char *arrow);
void card_free(struct card *c);

#endif
