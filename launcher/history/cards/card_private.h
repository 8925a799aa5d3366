/* The facts from which a card is written, and the functions that write its parts. */
#ifndef LAUNCHER_CARD_PRIVATE_H
#define LAUNCHER_CARD_PRIVATE_H

#include "launcher/history/cards/card.h"

enum card_form {
    /* A line for each phrase, between the votes and the other events of one incident. */
    FORM_TERMINAL,
    /* Whole sentences for each step. The page draws the events beside the card, and follows a recovery into later
     * incidents. */
    FORM_PAGE
};

struct server_set {
    bool has[MODEL_SIDS];
};

/* Consecutive events of the log. */
struct event_range {
    const struct event_line *first, *end;
};

struct card_story {
    enum card_form form;
    const struct events_log *log;
    const struct incident *incident;
    const struct incident *last;          /* the last incident into which a recovery is followed */
    const struct event_line *first, *end; /* the events of `incident` */
    bool is_elected;                      /* it has an election with a result */
    bool has_election;                    /* with or without a result */
    bool is_first_boot;                   /* the servers start without data, so they recover nothing */
    struct server_set recovering;
    size_t n_recovering;
    enum trace_kind recovery_sign; /* the kind of event that has made a server one of `recovering` */
    int64_t until_us;              /* later events are no steps of the election */
};

/* --- card.c --- */

struct card_story card_story_of(enum card_form form, const struct incident *i, const struct events_log *log);
bool card_is_of_server(const struct event_line *event);
/* Returns true if a terminal shows the steps of a recovery instead of those of an election. */
bool card_is_recovery(const struct card_story *s);

/* Return the first and the last event of a server with this kind, or NULL. */
const struct event_line *card_first_event(struct event_range range, int64_t sid, enum trace_kind kind);
const struct event_line *card_last_event(struct event_range range, int64_t sid, enum trace_kind kind);

/* Appends the names of servers: "zoo1, zoo2" for a terminal, and "zoo1 and zoo2" for the page. */
void card_put_names(struct bytes *b, enum card_form form, const struct server_set *set);
/* Adds a line, and takes ownership of its text. For a terminal, it stands behind the lines that are not later. */
void card_add_line(struct card *c, enum card_form form, const char *label, struct card_line line);

/* --- card_election.c --- */

/* Adds the step "Detect". */
void card_add_detection(struct card *c, const struct card_story *s);
/* Adds the votes of each server, for a terminal. */
void card_add_votes(struct card *c, const struct card_story *s, const char *arrow);
/* Adds the steps that follow the votes. The page also gets one step for all votes. */
void card_add_election_result(struct card *c, const struct card_story *s);
/* Appends the title, "Election of epoch 2", and the sentence about the winner, "zoo2 won because ...". */
void card_put_election_title(struct bytes *b, const struct card_story *s);
void card_put_winner(struct bytes *b, const struct card_story *s);

/* --- card_recovery.c --- */

enum card_recovery_step { CARD_LOAD, CARD_FIND_LEADER, CARD_SYNCHRONISE, CARD_SERVE, CARD_RECOVERY_STEPS };

/* Returns the range that contains the recovery of a server. It begins with the server's last start in the incident. */
struct event_range card_recovery_range(const struct card_story *s, int64_t sid);
/* Adds the steps from `first` up to `end`. */
void card_add_recovery_steps(struct card *c, const struct card_story *s, enum card_recovery_step first,
                             enum card_recovery_step end);
/* Returns the time at which the recovery begins. */
int64_t card_recovery_begin_us(const struct card_story *s);
/* Returns the time from the begin of the recovery until all its servers have served clients, or -1 if one has not. */
int64_t card_recovery_us(const struct card_story *s);
/* Appends "Recovery of zoo1". */
void card_put_recovery_title(struct bytes *b, const struct card_story *s);
/* Appends the result. If the recovery is complete, the text ends with "after ", and the caller adds the duration. */
void card_put_recovery_result(struct bytes *b, const struct card_story *s);

/* --- card_sync.c --- */

/* A finished synchronisation of a server with its leader. */
struct card_sync {
    const struct event_line *synced;
    json_t *discarded;  /* the discarded writes that the events list, those with a path first; owned */
    int64_t n_discards; /* the number of all discarded transactions */
};

/* Finds the first synchronisation of a server in the range. Returns false if there is none. The fates of writes are
 * those in the incidents of the story. */
bool card_sync_find(struct card_sync *sync, const struct card_story *s, struct event_range range, int64_t sid);
/* Appends "discarded create /a, and received 2 transactions (TRUNC)". */
void card_put_sync(struct bytes *b, const struct card_sync *sync);
/* Returns the synchronisation of each server with its present leader, in all incidents of the story; a new
 * reference. */
json_t *card_syncs_json(const struct card_story *s);

/* --- card_events.c --- */

/* Adds the events that no step describes, for a terminal. */
void card_add_events(struct card *c, const struct card_story *s);

#endif
