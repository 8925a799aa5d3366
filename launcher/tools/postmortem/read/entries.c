/* Turns the lines of a stream into records. An entry is a message with the lines that continue it: the stack trace, or
 * the rest of a wrapped line. Each entry with a known wording gets a record, and so does each warning and error. */
#include <ctype.h>

#include "base/xalloc.h"
#include "launcher/logs/wordings.h"
#include "launcher/tools/postmortem/read/logs_reader.h"

/* In bytes. WRAPPED_MOST: the longest line that is joined with the next one. LAYOUT_MOST: a thread and a class between
 * the level and the message. QUOTES_MOST: all kept lines; the lines about ordinary sessions get a tenth of it. */
enum { WRAPPED_MOST = 400, LAYOUT_MOST = 200, MESSAGE_MOST = 240, QUOTE_MOST = 700, QUOTES_MOST = 200 << 20 };
/* With more texts than this, the words with digits in further warnings are replaced, so that equal ones share a text.
 */
enum { EXACT_TEXTS_MOST = 200000 };
/* A line that differs from FREQUENT_FROM earlier ones only in words with digits shares their message, because a flood
 * of warnings would otherwise take twice the time. The lines of at most SHAPES_MOST such shapes are counted. */
enum { FREQUENT_FROM = 1000, SHAPES_MOST = 20000 };

struct message_shape {
    size_t lines;
    struct record_message shared; /* with a masked text; valid from FREQUENT_FROM lines on */
};

static struct log_record *entry_of(struct logs *logs, const struct log_stream *s)
{
    return s->entry ? &logs->records[s->entry - 1] : NULL;
}

/* --- warnings without a known wording --- */

static struct slice without_punctuation(struct slice text)
{
    while (text.len > 0 && text.p[0] && strchr(" \t-:|])", text.p[0])) text = slice_from(text, 1);
    return text;
}

/* Removes the class that a layout has after the message. */
static struct slice without_class(struct slice text)
{
    const uint8_t *class = slice_find(text, " (org.");
    return slice_head(text, class && class - text.p < MESSAGE_MOST ? (int32_t)(class - text.p) : MESSAGE_MOST);
}

/* Removes the time, the thread and the class that a layout has between the level and the message. */
static struct slice message_in(struct slice text)
{
    struct log_time t;
    text = without_punctuation(text);
    if (log_time_find(text, sizeof "[2026-01-31 ", &t)) text = without_punctuation(slice_from(text, t.end));

    /* The C client writes "@function@line: " before its message, and Spring Boot "pid --- [thread] class : ". */
    const char *separator = " - ";
    if (slice_begins(text, "@")) separator = ": ";
    if (slice_find(slice_head(text, LAYOUT_MOST), " --- [")) separator = " : ";
    const uint8_t *end = slice_find(slice_head(text, LAYOUT_MOST), separator);
    if (!end && slice_begins(text, "[")) end = slice_find(slice_head(text, LAYOUT_MOST), "] ");
    if (!end && slice_begins(text, "[")) end = slice_find(slice_head(text, LAYOUT_MOST), "]- ");
    if (!end && slice_begins(text, "(")) end = slice_find(slice_head(text, LAYOUT_MOST), ") ");
    if (end) text = without_punctuation(slice_from(text, (int32_t)(end - text.p)));
    return without_class(text);
}

/* Returns the length of the word with which the text begins, or 1 if it begins with another character. */
static int32_t word_length(struct slice text, bool *has_digit)
{
    int32_t n = 0;
    for (*has_digit = false; n < text.len && isalnum(text.p[n]); n++) *has_digit |= isdigit(text.p[n]) != 0;
    return n ? n : 1;
}

static uint64_t likeness_of(struct slice text)
{
    uint64_t key = 0, before_word = 0;
    bool has_digit = false;
    for (int32_t i = 0; i < text.len; i++) {
        uint8_t c = text.p[i];
        if ((unsigned)(c | 0x20) - 'a' < 26) {
            key = key * 33 + c;
        } else if ((unsigned)c - '0' < 10) {
            has_digit = true;
        } else {
            key = before_word = has_digit ? before_word : key;
            has_digit = false;
        }
    }
    return has_digit ? before_word : key;
}

uint64_t text_likeness(const char *text)
{
    return likeness_of(slice_str(text ? text : ""));
}

/* Returns a text of the logs with '#' in place of each word with digits. */
static struct slice masked_text(struct logs *logs, struct slice text)
{
    uint8_t masked[MESSAGE_MOST];
    int32_t len = 0;
    bool has_digit;
    for (struct slice rest = slice_head(text, MESSAGE_MOST); rest.len > 0;) {
        int32_t n = word_length(rest, &has_digit);
        memcpy(masked + len, has_digit ? (const uint8_t *)"#" : rest.p, has_digit ? 1 : (size_t)n);
        len += has_digit ? 1 : n;
        rest = slice_from(rest, n);
    }
    return logs_text(logs, slice_of(masked, (size_t)len));
}

static struct slice warning_text(struct logs *logs, struct slice text)
{
    return logs->texts.count < EXACT_TEXTS_MOST ? logs_text(logs, text) : masked_text(logs, text);
}

/* Ends the last entry. A flood of equal warnings gets one record for each second. */
static void end_entry(struct logs *logs, struct log_stream *s)
{
    const struct log_record *r = s->entry == logs->n_records ? entry_of(logs, s) : NULL;
    s->entry = 0;
    bool is_routine = r && r->line.kind == LINE_ROUTINE && r->level == LEVEL_INFO;
    if (!r || (r->line.kind != LINE_WARNING && r->line.kind != LINE_NOT_SERVING && !is_routine)) return;

    uint64_t key = hash_u64((uint64_t)r->message.likeness << 32 | r->message.reason_likeness) ^ (uint64_t)r->author;
    size_t known = (size_t)(uintptr_t)map_get(&logs->reader->repeated, key);
    struct log_record *first = known ? &logs->records[known - 1] : NULL;
    if (first && first->line.kind == r->line.kind && r->at_us >= first->at_us && r->at_us - first->at_us < FLOOD_US) {
        first->repeats++;
        logs->n_records--;
    } else {
        map_put(&logs->reader->repeated, key, (void *)(uintptr_t)logs->n_records);
    }
}

/* --- records --- */

static const char *quote_of(struct logs *logs, const struct apache_line *line, struct slice text)
{
    struct logs_reader *r = logs->reader;
    bool is_ordinary = line->has_session && line->writer == BY_SERVER && line->kind != LINE_EXPIRED;
    if (!logs->options.quotes || r->quoted_bytes > (is_ordinary ? QUOTES_MOST / 10 : QUOTES_MOST)) return NULL;
    /* The prefix of the first line contains its time. */
    struct slice whole =
        text.p == r->form.text.p ? slice_of(r->form.line.p, (size_t)(text.p + text.len - r->form.line.p)) : text;
    r->quoted_bytes += (size_t)slice_head(whole, QUOTE_MOST).len;
    return (const char *)logs_text(logs, slice_head(whole, QUOTE_MOST)).p;
}

static void set_line(struct logs *logs, struct log_record *r, const struct apache_line *line)
{
    struct log_part *part = &logs->parts[r->author];
    part->is_server |= line->writer == BY_SERVER;
    part->has_server_wording |= line->writer == BY_SERVER && line->kind != LINE_VERSION;
    part->is_client |= line->writer == BY_CLIENT;
    part->has_client_wording |= line->writer == BY_SOME_CLIENT;
    r->line = *line;
    r->line.text = line->kind == LINE_WARNING ? warning_text(logs, line->text) : logs_text(logs, line->text);
}

static struct log_record *add_record(struct logs *logs, struct log_stream *s, const struct apache_line *line,
                                     struct slice text)
{
    logs->records = array_room(logs->records, logs->n_records, sizeof *logs->records);
    struct log_record *r = &logs->records[logs->n_records];
    *r = (struct log_record){s->at_us,
                             (uint32_t)logs->n_records++,
                             (int32_t)s->part,
                             (uint32_t)logs->n_files - 1,
                             logs->reader->number,
                             .level = (uint8_t)s->level,
                             .quote = quote_of(logs, line, text)};
    set_line(logs, r, line);
    return r;
}

/* Lets an exception outrank the meaning of its message. */
static void add_reason_to_message(struct log_record *r, struct slice exception)
{
    struct record_message *m = &r->message;
    if (!m->text || exception.len == 0) return;

    const struct meaning *stated = meaning_find(exception, NULL);
    m->meaning = stated && r->line.kind == LINE_NOT_SERVING ? stated : meaning_weightier(m->meaning, stated);
    if (stated && stated->severity != MEANING_VAGUE) m->exception = EXCEPTION_KNOWN;
    if (m->exception == EXCEPTION_NONE) m->exception = EXCEPTION_UNKNOWN;
    m->reason_likeness = (uint32_t)hash_u64(text_likeness(r->reason));
}

/* Keeps the message of a routine line of the level INFO. Only its wording counts, because the rest may quote an error
 * that a client has received. */
static void set_routine_message(struct logs *logs, struct log_record *r, struct slice text)
{
    r->message.meaning = meaning_find(slice_str(wordings[r->line.wording - 1].pattern), NULL);
    r->message.text = (const char *)warning_text(logs, message_in(text)).p;
    r->message.likeness = r->line.wording;
}

/* Returns true if a line names its logger before the message or after it, and that is no class of ZooKeeper. */
static bool is_of_other_logger(struct slice text, int32_t message_at)
{
    /* A layout may abbreviate the packages, or keep only the last ones. */
    static const char *const packages[] = {"server.", "quorum.", "persistence.", "auth.", "admin.",
                                           "util.",   "common.", "watch.",       "jmx."};
    int32_t last = text.len;
    while (last > 0 && text.p[last - 1] != ' ') last--;
    struct slice logger = slice_begins(slice_from(text, last), "(") ? logger_in(slice_from(text, last)) : SLICE_OF("");
    if (logger.len == 0) logger = logger_in(slice_head(text, message_at));

    for (size_t i = 0; i < sizeof packages / sizeof *packages; i++)
        if (slice_begins(logger, packages[i])) return false;
    bool is_own = slice_find(logger, "keeper") || slice_find(logger, "a.z.") || names_server_class(text);
    return logger.len > 0 && !is_own && !slice_find(logger, "Exception");
}

/* Keeps the message of an entry, and finds its meaning. text: the line after its level. */
static void set_message(struct logs *logs, struct log_record *r, struct slice text)
{
    /* The wording and the peer stand for the digits that matter. */
    struct map *shapes = &logs->reader->shapes;
    uint64_t key = hash_u64(likeness_of(text)) ^ ((uint64_t)r->line.peer << 16 | r->line.wording);
    struct message_shape *shape = map_get(shapes, key);
    if (!shape && shapes->count < SHAPES_MOST) map_put(shapes, key, shape = xcalloc(1, sizeof *shape));
    if (shape && shape->lines++ >= FREQUENT_FROM) {
        r->message = shape->shared;
        return;
    }

    int32_t begin = text.len;
    const struct meaning *m = meaning_find(text, &begin);
    bool is_borrowed = m && meaning_is_of_server(m) && r->line.writer != BY_SERVER && is_of_other_logger(text, begin);
    r->message.meaning = is_borrowed ? NULL : m;

    /* A message may contain the separator of a layout, as "from /10.0.0.1 - max is 60" does. */
    struct slice shown = message_in(text);
    if (text.p + begin < shown.p) shown = without_class(slice_from(text, begin));
    r->message.text = (const char *)warning_text(logs, shown).p;
    r->message.likeness = (uint32_t)hash_u64(text_likeness(r->message.text));
    add_reason_to_message(r, exception_in(text));

    if (!shape || shape->lines < FREQUENT_FROM) return;
    shape->shared = r->message;
    shape->shared.text = (const char *)masked_text(logs, shown).p;
}

static void set_reason(struct logs *logs, struct log_record *r, struct slice exception)
{
    if (exception.len == 0) return;
    apache_line_add_failure(&r->line, exception);
    r->reason =
        (const char *)(r->line.kind == LINE_WARNING ? warning_text(logs, exception) : logs_text(logs, exception)).p;
    add_reason_to_message(r, exception);
}

/* --- the lines of an entry --- */

/* The frames show whether a learner has lost a leader that it followed, or one that it has never joined. */
static void take_frame(struct logs *logs, struct log_stream *s, struct slice text)
{
    struct log_record *entry = entry_of(logs, s);
    struct apache_line line;
    if (!entry || entry->line.kind != LINE_LOST_LEADER || !apache_line_parse(text, &line, &(struct line_author){0}) ||
        !line.is_reason)
        return;
    line.failure = entry->line.failure;
    set_line(logs, entry, &line);
}

static void take_exception(struct logs *logs, struct log_stream *s, struct slice text, struct slice exception)
{
    struct log_record *entry = entry_of(logs, s);
    struct apache_line line;
    /* A client that closes its session logs the end of its connection as an exception. */
    if (entry->line.kind == LINE_ROUTINE && entry->line.writer == BY_CLIENT) return;
    bool is_found = apache_line_parse(text, &line, &(struct line_author){0});
    bool is_explained = entry->line.kind == LINE_WARNING ||
                        (entry->line.kind == LINE_CLIENT_LOST && line.kind == LINE_CLIENT_EXPIRED) ||
                        (line.is_reason && entry->line.writer != BY_CLIENT && entry->line.kind != LINE_FATAL);
    if (is_found && is_explained) set_line(logs, entry, &line);
    set_reason(logs, entry, exception);
    if (entry->line.kind == LINE_CLIENT_LOST && entry->line.number == LOSS_MAY_EXPIRE &&
        entry->line.failure == FAILURE_SESSION_TIMEOUT && entry->line.session)
        entry->line.kind = LINE_CLIENT_GAVE_UP;

    /* An exception with a wording of its own gets a record, unless it is only the reason of its entry. */
    if (!is_found || line.kind == entry->line.kind) return;
    bool is_only_reason = entry->line.writer == BY_CLIENT ? is_of_any_program(&line) : entry->line.kind == LINE_FATAL;
    if (is_only_reason) return;
    bool names_id = entry->names_id;
    struct log_record *own = add_record(logs, s, &line, text);
    own->names_id = names_id;
    set_reason(logs, own, exception);
}

/* Parses a line. If it begins no entry and is of no interest, a terminal or a mail may have wrapped the line before.
 * Returns true if the result is that of both lines. */
static bool parse_unwrapped(struct logs_reader *r, struct slice text, bool begins_entry, struct apache_line *line,
                            struct line_author *author)
{
    bool is_found = apache_line_parse(text, line, author);
    if (begins_entry || is_found || r->wrapped.len + (size_t)text.len > WRAPPED_MOST) bytes_clear(&r->wrapped);
    if (is_found || text.len > WRAPPED_MOST || (!begins_entry && r->wrapped.len == 0)) return false;
    bytes_u8(&r->wrapped, ' ');
    bytes_put(&r->wrapped, text.p, (size_t)text.len);
    if (begins_entry || !apache_line_parse(bytes_slice(&r->wrapped), line, author)) return false;
    bytes_clear(&r->wrapped);
    return true;
}

/* Counts a line of plain text that continues the first line of an entry, at the column that its first word would have
 * reached there. */
static void count_continuation(struct logs_reader *r, int32_t entry_length, struct slice text)
{
    int32_t at = 0, column = entry_length + 1;
    while (at < text.len && (text.p[at] == '>' || text.p[at] == ' ')) at++; /* a quoted mail */
    for (; at < text.len && text.p[at] != ' '; at++) column++;
    r->continued[column < WRAP_COLUMNS ? column : WRAP_COLUMNS - 1]++;
}

/* Returns true for a warning whose first line ends before its message. */
static bool lacks_message(const struct log_record *r)
{
    const char *text = r->message.text;
    if (r->line.kind != LINE_WARNING || !text) return false;
    return !*text || (*text == '[' && !strchr(text, ' '));
}

static void take_wrapped_message(struct logs *logs, struct log_record *r, struct slice text)
{
    r->line.text = warning_text(logs, message_in(text));
    set_message(logs, r, text);
}

/* Returns true if an exception on a line without a level belongs to the entry before it. A message of the level INFO
 * has an exception only if it reports a loss. */
static bool continues_entry(struct logs *logs, const struct log_stream *s, int64_t at_us)
{
    const struct log_record *r = entry_of(logs, s);
    if (!r || (at_us && at_us - r->at_us >= REACTION_US)) return false;

    static const bool reports_loss[LINE_KINDS] = {
        [LINE_LEADER_STOP] = true,    [LINE_LEFT] = true,           [LINE_CONNECTION_ERROR] = true,
        [LINE_CLIENT_LOST] = true,    [LINE_CLIENT_SILENCE] = true, [LINE_CLIENT_SUSPENDED] = true,
        [LINE_CLIENT_EXPIRED] = true, [LINE_EFFECT] = true,         [LINE_ROUTINE] = true};
    return r->level != LEVEL_INFO || reports_loss[r->line.kind] || apache_line_awaits_failure(&r->line);
}

/* Returns true if a known message of a client precedes the exception, as in a paste without times and levels. */
static bool quotes_exception(struct slice text, struct slice exception)
{
    struct apache_line line;
    struct slice before = slice_head(text, (int32_t)(exception.p - text.p));
    return apache_line_parse(before, &line, &(struct line_author){0}) && line.kind == LINE_CLIENT_TRIES;
}

/* Returns true if a line without a level states a known problem, as the output of a script or of a Go program does. The
 * words of a server are too common for that, and so is a line that continues a warning. */
static bool states_problem(const struct log_stream *s, struct slice text)
{
    if (s->entry && s->level >= LEVEL_WARNING) return false;
    const struct meaning *m = meaning_find(text, NULL);
    return m && m->severity == MEANING_PROBLEM && !meaning_is_of_server(m);
}

void entry_take_line(struct logs *logs, struct log_stream *s, struct slice text, int64_t at_us)
{
    struct slice message, exception = SLICE_OF("");
    struct apache_line line;
    struct line_author author;
    bool is_frame = is_stack_frame(text);
    enum line_level level = is_frame ? LEVEL_NONE : line_level_in(text, &message);
    int32_t entry_length = logs->reader->entry_length;
    logs->reader->entry_length = 0;
    if (!level && (is_frame || slice_find(slice_head(text, LAYOUT_MOST), "\tat "))) {
        take_frame(logs, s, text);
        return;
    }
    if (!level || !at_us) exception = exception_in(text);
    if (level && exception.len > 0 && exception.p < message.p) level = LEVEL_NONE;
    /* The JVM prints an uncaught exception by itself, so it is no part of the entry before it. */
    bool is_uncaught =
        !level && exception.len > 0 && slice_find(slice_head(text, LAYOUT_MOST), "Exception in thread \"");
    if (is_uncaught) {
        level = LEVEL_ERROR;
        message = text;
    }
    if (!level && exception.len > 0 && continues_entry(logs, s, at_us) && !quotes_exception(text, exception)) {
        take_exception(logs, s, text, exception);
        return;
    }
    if (!level && text.p == logs->reader->form.text.p) level = logs->reader->form.level;
    bool begins_entry = level || at_us;
    if (begins_entry)
        logs->reader->entry_length = logs->reader->form.line.len;
    else if (entry_length && exception.len == 0)
        count_continuation(logs->reader, entry_length, text);
    bool follows_layout = entry_length && s->entry && lacks_message(entry_of(logs, s));
    bool is_wrapped = parse_unwrapped(logs->reader, text, begins_entry, &line, &author);
    if (begins_entry) {
        end_entry(logs, s);
        s->level = level;
    }
    stream_advance(logs, s, &author, line.kind, at_us)->levels |= 1u << level;
    /* An ordinary message may quote an error, for example in a setting or in the name of a znode. */
    if (line.kind == LINE_FATAL && line.writer == BY_ANY && level == LEVEL_INFO && line.failure) line.kind = LINE_OTHER;
    if (is_wrapped && s->entry) {
        set_line(logs, entry_of(logs, s), &line);
        return;
    }
    if (follows_layout && line.kind == LINE_OTHER && !begins_entry) {
        take_wrapped_message(logs, entry_of(logs, s), text);
        return;
    }

    /* An exception is listed even below a line of the level INFO, so that no all-clear stands above it. */
    bool is_exception = !level && exception.len > 0;
    bool is_stray = is_exception && !slice_find(exception, "java.lang.Exception: shutdown ");
    is_stray = is_stray || (!level && line.kind == LINE_OTHER && states_problem(s, text));
    bool is_alarming = level >= LEVEL_WARNING || (is_stray && line.kind != LINE_CLIENT_TRIES);
    if (line.kind == LINE_OTHER && !is_alarming) {
        /* Without levels, each line may be a new message. "... 5 more" is a part of a stack trace. */
        if (s->level == LEVEL_NONE && !slice_find(text, "... ")) end_entry(logs, s);
        return;
    }
    if (line.kind == LINE_OTHER)
        line = (struct apache_line){.kind = LINE_WARNING,
                                    .peer = NO_ID,
                                    .leader = NO_ID,
                                    .text = is_exception ? exception : message_in(message)};
    struct log_record *r = add_record(logs, s, &line, text);
    r->has_assumed_level = r->level < LEVEL_WARNING && is_alarming;
    if (r->has_assumed_level) r->level = LEVEL_ERROR;
    if (!at_us && (is_stray || is_uncaught)) r->time_source = TIME_OF_EARLIER_LINE;
    /* The remainder of a damaged line is no part of the warning before it. */
    if (!begins_entry && exception.len == 0 && line.writer == BY_SERVER && !line.is_reason) r->level = LEVEL_NONE;
    bool is_own_message = begins_entry || s->level == LEVEL_NONE || is_stray;
    if (is_own_message && level == LEVEL_INFO && line.kind == LINE_ROUTINE)
        set_routine_message(logs, r, message);
    else if (is_own_message && (level != LEVEL_INFO || line.kind == LINE_CLIENT_EXPIRED))
        set_message(logs, r, is_exception ? exception : message);
    bool may_state_reason = line.kind == LINE_FATAL || line.kind == LINE_CONNECTION_ERROR || line.kind == LINE_TLS;
    if (may_state_reason) set_reason(logs, r, exception_in(message));
    r->names_server = line.writer == BY_ANY && names_server_class(text);
    r->names_id = author.id != NO_ID;
    logs->parts[r->author].has_broker_warning |= is_of_any_program(&line) && slice_find(text, " (kafka.");
    s->entry = logs->n_records;
}
