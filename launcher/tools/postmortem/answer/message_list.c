/* Describes the groups of warnings. */
#include "launcher/tools/postmortem/answer/message_list.h"

#include <stdlib.h>

#include "launcher/protocol/fields.h"
#include "launcher/tools/postmortem/answer/evidence.h"

/* The limit of each list. A group needs about 3 KB of memory. */
enum { GROUPS_MOST = 10000 };

struct listed_message message_of_group(const struct story *s, const struct warning_group *g)
{
    /* Only the wording of a record is free of private text. */
    const struct log_record *r = g->first;
    struct bytes text = {0};
    if (r->message.text && !s->logs->options.hides)
        bytes_printf(&text, "%s", r->message.text);
    else
        record_put(&text, s->logs, r);

    enum line_level level = r->level < LEVEL_WARNING && !g->is_explained ? LEVEL_ERROR : r->level;
    bool has_time = !s->logs->authors[r->author].is_timeless && r->time_source == TIME_OWN;
    return (struct listed_message){.text = bytes_text(&text),
                                   .author = is_listed_author(s, r->author) && !r->has_no_author ? r->author : 0,
                                   .level = level,
                                   .is_level_assumed = r->has_assumed_level || level != r->level,
                                   .first_us = has_time ? r->at_us : 0,
                                   .last_us = has_time && g->last->time_source == TIME_OWN ? g->last->at_us : 0};
}

/* The explanation of a message. */
struct meaning_fields {
    const char *code, *severity, *text, *check;
};

static json_t *meaning_json(const struct meaning *m)
{
    if (!m) return json_null();
    return OBJECT(meaning_fields, (code, m->code), (severity, meaning_severity_name(m->severity)), (text, m->text),
                  (check, NULL_UNLESS(m->check, m->check)));
}

/* An element of `explained` or `unexplained`. */
struct group_fields {
    const char *level, *text, *caused_by;
    int64_t count, first, last, server, client;
    json_t *lines, *meaning;
    bool is_level_assumed;
};

static json_t *group_json(const struct story *s, const struct warning_group *g, bool quotes)
{
    struct listed_message m = message_of_group(s, g);
    int client = m.author >= FIRST_CLIENT ? m.author - FIRST_CLIENT + 1 : 0;
    json_t *one = OBJECT(group_fields, (level, line_level_name(m.level)), (text, m.text),
                         (caused_by, NULL_UNLESS(g->first->reason, g->first->reason)), (count, g->n),
                         (first, m.first_us), (last, m.last_us), (server, client ? 0 : m.author), (client, client),
                         (lines, evidence_json(s, &(struct evidence){{g->first, g->last}, 2}, quotes)),
                         (meaning, meaning_json(record_meaning(g->first))), (is_level_assumed, m.is_level_assumed));
    free(m.text);
    return one;
}

void message_list_add(json_t *fields, const struct story *s, bool quotes)
{
    json_t *unexplained = json_array(), *explained = json_array();
    json_int_t omitted = 0;
    for (size_t i = 0; i < s->n_warnings; i++) {
        json_t *list = s->warnings[i].is_explained ? explained : unexplained;
        if (json_array_size(list) < GROUPS_MOST)
            json_array_append_new(list, group_json(s, &s->warnings[i], quotes));
        else
            omitted++;
    }

    FIELD_SET(fields, TRACE_LOGS, unexplained, unexplained);
    FIELD_SET(fields, TRACE_LOGS, explained, explained);
    FIELD_SET(fields, TRACE_LOGS, omitted_groups, omitted);
}
