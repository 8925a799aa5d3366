/* Inserts the texts of the logs into the findings, after it has replaced what a ticket should not reveal. This is the
 * last step, so hiding cannot change a conclusion. Texts from a log reach the answer only through the records, so
 * nothing that is replaced here can appear in any output. The wording of a line decides what stays (wordings.h). */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/postmortem/infer/story.h"

/* Returns the number of a value. Values are numbered from 1, in the order of their first use. */
static int64_t alias_of(struct map *aliases, uint64_t value)
{
    if (!map_get(aliases, value)) map_put(aliases, value, (void *)(uintptr_t)(aliases->count + 1));
    return (int64_t)(uintptr_t)map_get(aliases, value);
}

/* Keeps the first byte, which is the id of a server. */
static int64_t hide_session(struct map *sessions, int64_t session)
{
    return session ? (int64_t)((uint64_t)session >> 56 << 56 | (uint64_t)alias_of(sessions, (uint64_t)session)) : 0;
}

static struct slice alias_text(struct logs *logs, struct map *aliases, const char *noun, uint64_t key)
{
    return logs_take_text(logs, xasprintf("%s-%d", noun, (int)alias_of(aliases, key)));
}

/* The class of an exception stays. Different messages get different aliases, so that they remain separate findings. */
static const char *hide_exception(struct logs *logs, struct map *messages, const char *exception)
{
    int class_length = (int)strcspn(exception, ": ");
    if (!exception[class_length]) return exception;

    int alias = (int)alias_of(messages, (uintptr_t)exception);
    return (const char *)logs_take_text(logs, xasprintf("%.*s: message-%d", class_length, exception, alias)).p;
}

/* Replaces the ids of sessions that the analysis has copied from the records. */
static void hide_copied_sessions(struct story *s, struct map *aliases)
{
    for (size_t i = 0; i < s->n_findings; i++) s->findings[i].session = hide_session(aliases, s->findings[i].session);

    struct map by_alias = {0};
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&s->sessions, &at));) {
        struct session_verdict *verdict = slot->value;
        verdict->id = hide_session(aliases, verdict->id);
        map_put(&by_alias, (uint64_t)verdict->id, verdict);
    }
    map_free(&s->sessions);
    s->sessions = by_alias;
}

static void hide_story(struct story *s, int64_t *session)
{
    struct logs *logs = s->logs;
    struct map sessions = {0}, addresses = {0}, messages = {0};
    assert(logs->options.hides && !logs->options.quotes);
    for (struct log_record *r = logs->records; r && r < logs->records + logs->n_records; r++) {
        struct apache_line *line = &r->line;
        if (line->has_session) line->session = hide_session(&sessions, line->session);
        if (line->text.len > 0 && line->privacy == TEXT_ADDRESS)
            line->text = alias_text(logs, &addresses, "address", (uintptr_t)line->text.p);
        else if (line->text.len > 0 && line->privacy != TEXT_PUBLIC)
            line->text = alias_text(logs, &messages, "message", text_likeness((const char *)line->text.p));
        if (r->reason) r->reason = hide_exception(logs, &messages, r->reason);
    }
    hide_copied_sessions(s, &sessions);
    *session = hide_session(&sessions, *session);
    logs_note(logs, "hidden",
              xasprintf("--hide has masked addresses and host names (%zu), session ids (%zu), unrecognised log "
                        "messages (%zu), file names, and exception messages (which can contain paths)",
                        addresses.count, sessions.count, messages.count));
    map_free(&sessions);
    map_free(&addresses);
    map_free(&messages);
}

/* --- placeholders --- */

static void put_quoted_error(struct bytes *b, const struct log_record *r)
{
    struct bytes wording = {0};
    apache_line_put(&wording, &r->line);
    if (!r->reason || !strstr(r->reason, bytes_text(&wording)))
        bytes_printf(b, "\"%s\"%s", bytes_text(&wording), r->reason ? ", because of " : "");
    if (r->reason) bytes_printf(b, "\"%s\"", r->reason);
    bytes_free(&wording);
}

static void fill_placeholders(const struct logs *logs, struct finding *f)
{
    struct bytes b = {0};
    char *rest = f->text;
    for (char *mark; (mark = strchr(rest, PLACEHOLDER_MARK)); rest++) {
        bytes_put(&b, rest, (size_t)(mark - rest));
        size_t index = strtoul(mark + 2, &rest, 10);
        assert(index < logs->n_records && *rest == ';');

        const struct log_record *r = &logs->records[index];
        switch ((enum placeholder_kind)mark[1]) {
        case QUOTE_TEXT: bytes_printf(&b, "%s", record_text(r)); break;
        case QUOTE_FAILURE: bytes_printf(&b, "%s", record_failure_text(r)); break;
        case QUOTE_ERROR: put_quoted_error(&b, r); break;
        case QUOTE_SESSION: bytes_printf(&b, "0x%" PRIx64, (uint64_t)f->session); break;
        }
    }
    bytes_printf(&b, "%s", rest);
    free(f->text);
    f->text = bytes_text(&b);
}

void story_finish(struct story *s, int64_t *session)
{
    if (s->logs->options.hides) hide_story(s, session);
    for (size_t i = 0; i < s->n_findings; i++) fill_placeholders(s->logs, &s->findings[i]);
}
