/* Words the notes of a drill, and keeps the first one of each topic. */
#include "launcher/tools/drill/drill_notes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/tools/drill/drill_plan.h"
#include "launcher/tools/drill/routine_text.h"
#include "launcher/tools/drill/znode_changes.h"

constexpr int32_t QUOTED_BYTES_MOST = 200;

/* Frees the text. */
static json_t *note_line(enum drill_topic topic, struct bytes *text)
{
    json_t *line = OBJECT(drill_private_line, (topic, topic), (note, bytes_text(text)));
    bytes_free(text);
    return line;
}

/* Appends the beginning of a line that a program of the user has printed. */
static void put_quoted(struct bytes *b, struct slice line)
{
    int32_t len = line.len < QUOTED_BYTES_MOST ? line.len : QUOTED_BYTES_MOST;
    while (len > 0 && len < line.len && (line.p[len] & 0xc0) == 0x80) len--;
    line_put(b, line.p, (size_t)len);
    if (len < line.len) bytes_printf(b, "...");
}

/* --- in a lane --- */

json_t *note_of_uncounted_requests(const struct sampler *s)
{
    if (!s->lacks_requests || s->has_other_servers) return NULL;

    struct bytes b = {0};
    bytes_printf(&b, "the rules for its requests and writes were omitted after some faults");
    return note_line(TOPIC_SIZE_OF_RULES, &b);
}

json_t *note_of_unfired_watches(const struct sampler *s)
{
    struct bytes b = {0};
    for (const struct drill_fault *f = drill_faults; f < drill_faults + DRILL_FAULTS; f++)
        if (f->fires_watches && drill_plan_selects(s->testbed->options, f))
            bytes_printf(&b, "%s%s", b.len ? " and " : "", f->name);

    if (b.len == 0 || s->lacks_requests || !watches_are_limited(s)) {
        bytes_free(&b);
        return NULL;
    }
    bytes_printf(&b, " could fire only watches on children");
    return note_line(TOPIC_SIZE_OF_WATCHES, &b);
}

json_t *note_of_fewer_watches(const struct strike *strike, const struct trial_judgement *j)
{
    const struct routine *before = strike->routine;
    for (const struct routine_item *item = before->items; item < before->items + before->n; item++) {
        if (item->rule != RULE_WATCH) continue;

        /* The rules decide about a pattern without any watch. */
        int64_t found = routine_counterpart(&j->after, item).most;
        if (found == 0 || found >= item->least) continue;

        struct bytes b = {0};
        bytes_printf(&b, "after %s, ", strike->trial->fault->name);
        routine_put_path(&b, item);
        bytes_printf(&b, " had %" PRId64 " watch%s instead of %" PRId64, found, found == 1 ? "" : "es", item->least);
        return note_line(TOPIC_FEWER_WATCHES, &b);
    }
    return NULL;
}

static void put_instance(struct bytes *b, const struct drill_options *o, int instance)
{
    if (instance && o->instances > 1)
        bytes_printf(b, "instance %d", instance);
    else
        bytes_printf(b, "the service");
}

json_t *note_of_further_session(const struct strike *strike, int instance)
{
    const struct sampler *s = strike->sampler;
    const struct sampled_session *newest = NULL;
    for (const struct sampled_session *one = s->connected; one < s->connected + s->n_connected; one++) {
        bool is_candidate = one->instance == instance && map_get(&s->lasting, (uint64_t)one->id);
        if (is_candidate && (!newest || one->since_us >= newest->since_us)) newest = one;
    }

    struct bytes b = {0};
    bytes_printf(&b, "after %s, ", strike->trial->fault->name);
    put_instance(&b, s->testbed->options, instance);
    bytes_printf(&b, " kept a further session");
    if (newest) bytes_printf(&b, " (its newest is 0x%" PRIx64 ")", (uint64_t)newest->id);
    return note_line(TOPIC_FURTHER_SESSION, &b);
}

json_t *note_of_stack_trace(const struct drill_options *o, int instance, struct slice line)
{
    struct bytes b = {0};
    put_instance(&b, o, instance);
    bytes_printf(&b, " printed a stack trace before the first fault: ");
    put_quoted(&b, line);
    return note_line(TOPIC_STACK_TRACE, &b);
}

json_t *note_of_failed_load(int status, struct slice line)
{
    struct bytes b = {0};
    bytes_printf(&b, "each run of --load has failed, for example with status %d%s", status, line.len > 0 ? ": " : "");
    put_quoted(&b, line);
    return note_line(TOPIC_LOAD, &b);
}

/* --- in the command --- */

bool drill_notes_take(struct drill_notes *notes, const json_t *line)
{
    if (FIELD(line, drill_private_line, has_load_succeeded)) {
        notes->has_load_succeeded = true;
        return true;
    }

    int64_t topic = FIELD(line, drill_private_line, topic);
    if (!FIELD_HAS(line, drill_private_line, topic) || topic < 0 || topic >= DRILL_TOPICS) return false;
    if (!notes->texts[topic]) notes->texts[topic] = xstrdup(FIELD(line, drill_private_line, note));
    return true;
}

char *note_of_untried_faults(json_t *reasons)
{
    /* The faults with the same reason share it. */
    json_t *groups = json_object(), *value;
    const char *key;
    json_object_foreach(reasons, key, value)
    {
        const char *earlier = json_string_value(json_object_get(groups, json_string_value(value)));
        json_object_set_new_nocheck(groups, json_string_value(value),
                                    json_sprintf("%s%s%s", earlier ? earlier : "", earlier ? ", " : "", key));
    }

    struct bytes b = {0};
    json_object_foreach(groups, key, value)
        bytes_printf(&b, "%s%s (%s)", b.len ? "; " : "not tried: ", json_string_value(value), key);
    json_decref(groups);
    return b.len ? bytes_text(&b) : NULL;
}

void drill_notes_set_withdrawn(struct drill_notes *notes, json_t *trials)
{
    struct bytes b = {0};
    for (void *at = json_object_iter(trials); at; at = json_object_iter_next(trials, at))
        bytes_printf(&b, "%s%s", b.len ? ", " : "not tried, because no such request came during a wait of 8 s: ",
                     json_object_iter_key(at));
    if (b.len) notes->texts[TOPIC_WITHDRAWN] = bytes_text(&b);
}

json_t *drill_notes_end(struct drill_notes *notes)
{
    char *rules = notes->texts[TOPIC_SIZE_OF_RULES], *watches = notes->texts[TOPIC_SIZE_OF_WATCHES];
    if (rules || watches) {
        notes->texts[TOPIC_SIZE_OF_RULES] =
            xasprintf("the service uses too many paths for the counts of the servers. So %s%s%s", rules ? rules : "",
                      rules && watches ? ", and " : "", watches ? watches : "");
        notes->texts[TOPIC_SIZE_OF_WATCHES] = NULL;
        free(rules);
        free(watches);
    }

    json_t *all = json_array();
    for (int topic = 0; topic < DRILL_TOPICS; topic++) {
        bool is_refuted = topic == TOPIC_LOAD && notes->has_load_succeeded;
        if (notes->texts[topic] && !is_refuted) json_array_append_new(all, json_string_nocheck(notes->texts[topic]));
        free(notes->texts[topic]);
    }
    *notes = (struct drill_notes){0};
    return all;
}
