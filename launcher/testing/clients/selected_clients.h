/* The sessions that the filter session:ID, owner:PATH or client:PID of a condition selects. */
#ifndef LAUNCHER_SELECTED_CLIENTS_H
#define LAUNCHER_SELECTED_CLIENTS_H

#include "base/map.h"
#include "launcher/cluster/members/sessions.h"

enum match { MATCH_MAYBE, MATCH_NO, MATCH_YES };

/* Zero-initialised: all sessions. */
struct selected_clients {
    struct client_word word;
    int64_t session;       /* the selected one; 0 if the filter does not select a single session */
    struct map of_process; /* session -> enum match, as a pointer, for client:PID and client:NAME */
};

/* Finds the selected clients. Returns false if there is no evidence that they have ever existed, because a condition
 * about a mistyped id would check nothing. */
bool selected_clients_find(struct selected_clients *s, struct client_word word, const struct sessions *sessions,
                           const struct request_counts *counts);
void selected_clients_free(struct selected_clients *s);

/* Returns MATCH_MAYBE if the filter names a process, and the process of the session is unknown. */
enum match selected_clients_match(const struct selected_clients *s, int64_t session);

/* Returns the reason for a failure of selected_clients_find(), which the caller frees. With suggests_wait, the advice
 * for a process is `wait requests`. That needs servers that count requests, and a failure of another condition. */
char *selected_clients_missing(struct client_word word, const char *call, bool suggests_wait);
/* Returns the reason for MATCH_MAYBE, which the caller frees. */
char *selected_clients_doubt(int64_t session);

#endif
