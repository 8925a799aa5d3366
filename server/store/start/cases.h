/* Decides what a start does with the folders of a server. */
#ifndef STORE_CASES_H
#define STORE_CASES_H

#include "store/start/survey.h"

enum folder_action {
    FOLDER_REFUSE,
    FOLDER_USE_INNER,   /* the log is in version-2, or there is none */
    FOLDER_DROP_OUTER,  /* the outer log is redundant */
    FOLDER_KEEP_OUTER,  /* the outer log moves to a folder replaced-N */
    FOLDER_MOVE_OUTER,  /* the outer log moves into version-2 */
    FOLDER_FINISH_MOVE, /* such a move was interrupted */
    FOLDER_TAKE_WAL,    /* the outer write-ahead log moves to the inner database */
    FOLDER_KEEP_INNER   /* the inner log moves to a folder replaced-N, and the outer log takes its place */
};

/* Returns the action. For FOLDER_REFUSE, *why has the cause and the remedies. */
enum folder_action folder_decide(const struct folder_survey *s, char **why);

#endif
