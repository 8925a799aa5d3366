/* Presents the groups of warnings and errors with their meanings. docs/tools/postmortem.md lists the fields. Pure. */
#ifndef LAUNCHER_MESSAGE_LIST_H
#define LAUNCHER_MESSAGE_LIST_H

#include "launcher/tools/postmortem/infer/story.h"

/* The facts about a group that an answer may show. */
struct listed_message {
    char *text; /* the caller frees it */
    int author; /* 0: neither a server nor a known client has certainly written it */
    enum line_level level;
    bool is_level_assumed;
    int64_t first_us, last_us; /* 0: the line has no timestamp of its own */
};

struct listed_message message_of_group(const struct story *s, const struct warning_group *g);

/* Adds the arrays `unexplained` and `explained` to the fields of the event about the logs. quotes: they contain the
 * cited lines themselves. */
void message_list_add(json_t *fields, const struct story *s, bool quotes);

#endif
