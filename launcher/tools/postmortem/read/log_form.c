/* Finds the source, the time and the message of a line. */
#include "launcher/tools/postmortem/read/log_form.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

/* How far into a line its time may begin, and the longest name of a source, in bytes. */
enum { TIME_WITHIN = 130, SOURCE_MOST = 120 };

/* Returns the length of the name of a host, container or file at the beginning. */
static int32_t name_length(struct slice s)
{
    int32_t n = 0;
    while (n < s.len && n < SOURCE_MOST && (isalnum(s.p[n]) || (s.p[n] && strchr("._-/@", s.p[n])))) n++;
    return n;
}

static bool begins_with_level(struct slice s)
{
    static const char *const levels[] = {"INFO", "WARN", "ERROR", "DEBUG", "TRACE", "FATAL"};
    for (size_t i = 0; i < sizeof levels / sizeof *levels; i++)
        if (s.len > 0 && s.p[0] == (uint8_t)levels[i][0] && slice_begins(s, levels[i])) return true;
    return false;
}

static struct slice without_colours(struct bytes *plain, struct slice line)
{
    if (!memchr(line.p, 0x1b, (size_t)line.len)) return line;
    bytes_clear(plain);
    for (int32_t i = 0; i < line.len; i++) {
        if (line.p[i] != 0x1b || i + 1 == line.len || line.p[i + 1] != '[') {
            bytes_u8(plain, line.p[i]);
            continue;
        }
        for (i += 2; i < line.len && (isdigit(line.p[i]) || line.p[i] == ';');) i++;
    }
    return plain->len ? bytes_slice(plain) : SLICE_OF("");
}

/* --- JSON lines. A parser that builds objects is too slow for a gigabyte, and rejects a truncated line. --- */

/* Returns the content of the string that begins at *at, with its escapes, and moves *at behind it. */
static struct slice next_string(struct slice line, int32_t *at)
{
    int32_t from = *at + 1, end = from;
    while (end < line.len && line.p[end] != '"') end += line.p[end] == '\\' ? 2 : 1;
    if (end > line.len) end = line.len;
    *at = end + 1;
    return slice_of(line.p + from, (size_t)(end - from));
}

/* Appends a string and a line end. */
static void put_unescaped(struct bytes *b, struct slice s)
{
    uint8_t *to = bytes_room(b, (size_t)s.len + 1), *first = to;
    for (int32_t i = 0; i < s.len; i++) {
        uint8_t c = s.p[i] == '\\' && i + 1 < s.len ? s.p[++i] : 0;
        if (c == 'u' && i + 4 < s.len) {
            long code =
                strtol((char[]){(char)s.p[i + 1], (char)s.p[i + 2], (char)s.p[i + 3], (char)s.p[i + 4], 0}, NULL, 16);
            *to++ = code > 0 && code < 0x7f ? (uint8_t)code : '?';
            i += 4;
        } else {
            *to++ = !c ? s.p[i] : c == 'n' || c == 'r' ? '\n' : c == 't' ? '\t' : c;
        }
    }
    *to++ = '\n';
    bytes_grew(b, (size_t)(to - first));
}

/* Returns true if a key is one of these names, or ends with one: "@message", "_source.message". */
static bool is_one_of(struct slice key, const char *const *names)
{
    for (; *names; names++) {
        int32_t at = key.len - (int32_t)strlen(*names);
        if (at >= 0 && (at == 0 || key.p[at - 1] == '.' || (at == 1 && (key.p[0] == '@' || key.p[0] == '_'))) &&
            strncasecmp((const char *)key.p + at, *names, (size_t)(key.len - at)) == 0)
            return true;
    }
    return false;
}

bool log_form_is_message(struct slice key)
{
    static const char *const names[] = {"log",  "line", "message", "msg", "textPayload", "formattedMessage",
                                        "_raw", "body", "content", NULL};
    return is_one_of(key, names);
}

/* The fields of a JSON record that are kept until the record ends, and are then combined. */
struct json_fields {
    struct slice message, thread, myid, nanoseconds;
    int source_rank;
};

/* Returns how well a field identifies a process: 0 if it is no source. */
static int rank_of_source(struct slice key)
{
    static const char *const hosts[] = {"container", "container_name", "container.name", "host",
                                        "host.name", "hostname",       "instance",       NULL};
    static const char *const pods[] = {"pod", "pod_name", "pod.name", "logStream", "logStreamName", NULL};
    return is_one_of(key, pods) ? 2 : is_one_of(key, hosts);
}

static void take_json_field(struct log_form *f, struct json_fields *fields, struct slice key, struct slice value)
{
    static const char *const traces[] = {"stack_trace",     "stackTrace", "exception", "throwable",
                                         "exception_class", "exc_info",   "thrown",    NULL};
    static const char *const times[] = {
        "time", "timestamp", "ts", "date", "timeMillis", "epochSecond", "__REALTIME_TIMESTAMP", NULL};
    static const char *const threads[] = {"thread", "thread_name", "threadName", "thread.name", NULL};
    static const char *const levels[] = {"level", "severity", "levelname", NULL};
    bool is_message = log_form_is_message(key);
    if (is_message && fields->message.len == 0) {
        fields->message = value;
    } else if (is_message || is_one_of(key, traces)) {
        if (!slice_equal(value, fields->message)) put_unescaped(&f->buffers.more, value);
    } else if (rank_of_source(key) > fields->source_rank && value.len <= SOURCE_MOST) {
        fields->source_rank = rank_of_source(key);
        f->source = value;
    } else if (is_one_of(key, times) && !f->has_time) {
        f->has_time = log_time_find_as(value, TIME_WITHIN, f->dates, &f->time) || log_time_digits(value, &f->time);
    } else if (is_one_of(key, levels)) {
        uint8_t capitals[8] = {0};
        for (int32_t i = 0; i < value.len && i < (int32_t)sizeof capitals; i++)
            capitals[i] = (uint8_t)toupper(value.p[i]);
        f->level = line_level_in(slice_of(capitals, sizeof capitals), &(struct slice){0});
    } else if (is_one_of(key, threads)) {
        fields->thread = value;
    } else if (slice_equal(key, SLICE_OF("myid"))) {
        fields->myid = value;
    } else if (slice_equal(key, SLICE_OF("nanoOfSecond"))) {
        fields->nanoseconds = value;
    }
}

static int32_t after_blanks(struct slice line, int32_t at)
{
    while (at < line.len && line.p[at] == ' ') at++;
    return at;
}

/* Takes the fields at any depth. A field "name" stands for the object that contains it: {"pod": {"name": "zk-0"}}. */
static void take_json_fields(struct log_form *f, struct json_fields *fields, struct slice line)
{
    struct slice outer = SLICE_OF("");
    for (int32_t at = 0; at < line.len;) {
        if (line.p[at] != '"') {
            at++;
            continue;
        }
        struct slice key = next_string(line, &at);
        at = after_blanks(line, at);
        if (at >= line.len || line.p[at] != ':' || (at = after_blanks(line, at + 1)) == line.len) continue;
        if (slice_equal(key, SLICE_OF("name"))) key = outer;
        if (line.p[at] == '{')
            outer = key;
        else if (line.p[at] == '"')
            take_json_field(f, fields, key, next_string(line, &at));
        else if (isdigit(line.p[at]) && !log_form_is_message(key))
            take_json_field(f, fields, key, slice_of(line.p + at, (size_t)name_length(slice_from(line, at))));
    }
}

/* Replaces f->text by the message in it, which is stored in `text`. The thread follows the first line of the message.
 */
static void parse_json_line(struct log_form *f, struct bytes *text)
{
    struct json_fields fields = {0};
    bytes_clear(text);
    bytes_clear(&f->buffers.more);
    take_json_fields(f, &fields, f->text);
    if (f->has_time && !f->time.has_fraction && fields.nanoseconds.len > 0) {
        int64_t ns = 0;
        for (int32_t i = 0; i < fields.nanoseconds.len && i < 9; i++) ns = ns * 10 + fields.nanoseconds.p[i] % 16;
        f->time.us += ns / 1000;
        f->time.has_fraction = true;
    }
    if (fields.message.len < 0 || !fields.message.p) fields.message = SLICE_OF("");
    const uint8_t *second = fields.thread.len + fields.myid.len > 0 ? slice_find(fields.message, "\\n") : NULL;
    int32_t first_len = second ? (int32_t)(second - fields.message.p) : fields.message.len;
    put_unescaped(text, slice_head(fields.message, first_len));
    if (fields.thread.len + fields.myid.len > 0) {
        text->len--;
        bytes_printf(text, " [%.*s] [myid:%.*s]\n", SLICE_ARG(fields.thread), SLICE_ARG(fields.myid));
    }
    if (second) put_unescaped(text, slice_from(fields.message, first_len));
    bytes_put(text, f->buffers.more.data, f->buffers.more.len);
    f->text = bytes_slice(text);
}

/* --- prefixes --- */

static void cut_source(struct log_form *f, int32_t from, int32_t length, int32_t text_from)
{
    f->source = slice_of(f->text.p + from, (size_t)length);
    f->text = slice_from(f->text, text_from);
}

/* Returns the length of a line number with its colon, as `grep -n` prints it, or 0. */
static int32_t line_number_length(struct slice s)
{
    int32_t n = 0;
    while (n < s.len && isdigit(s.p[n])) n++;
    bool is_hour = n == 2 && s.len > 5 && s.p[5] == ':' && isdigit(s.p[3]) && isdigit(s.p[4]) &&
                   !slice_begins(slice_from(s, 8), ":");
    return n > 0 && n < s.len && s.p[n] == ':' && !is_hour ? n + 1 : 0;
}

/* Removes "zoo1-1  | " of Compose, "[pod/zk-0/zookeeper] " of kubectl, or "zk1.log:12:" of grep. */
static void cut_prefix(struct log_form *f)
{
    if (slice_begins(f->text, "[pod/")) {
        int32_t n = name_length(slice_from(f->text, 1));
        cut_source(f, 1, n, n + 3);
        return;
    }
    int32_t n = name_length(f->text), bar = n;
    struct slice name = slice_of(f->text.p, (size_t)n);
    while (bar < f->text.len && f->text.p[bar] == ' ') bar++;
    if (n == 0 || bar == f->text.len || begins_with_level(name)) return;
    if (bar > n && f->text.p[bar] == '|' && !log_time_digits(name, &(struct log_time){0}))
        cut_source(f, 0, n, bar + 2);
    else if (f->text.p[n] == ':' && (slice_find(name, ".log") || slice_find(name, ".out")) &&
             !slice_find(name, "Exception"))
        cut_source(f, 0, n, n + 1 + line_number_length(slice_from(f->text, n + 1)));
}

/* Removes " host zookeeper[811]: " of journald and syslog, or " stdout F " of containerd, which follow a time. Without
 * a process id, two words of a message look the same, so the time must be that of syslog. */
static void cut_after_time(struct log_form *f, bool is_syslog)
{
    if (slice_begins(f->text, " stdout F ") || slice_begins(f->text, " stderr F ")) f->text = slice_from(f->text, 9);
    if (!slice_begins(f->text, " ")) return;
    f->text = slice_from(f->text, 1);
    if (slice_begins(f->text, "Caused by: ")) return;
    int32_t host = name_length(f->text);
    if (host == 0 || !isalnum(f->text.p[0]) || !slice_begins(slice_from(f->text, host), " ") ||
        begins_with_level(f->text))
        return;
    int32_t at = host + 1 + name_length(slice_from(f->text, host + 1));
    bool has_pid = slice_begins(slice_from(f->text, at), "[");
    if (!has_pid && !is_syslog) return;
    if (has_pid) at += 2 + name_length(slice_from(f->text, at + 1));
    if (at > host + 1 && slice_begins(slice_from(f->text, at), ": ")) cut_source(f, 0, host, at + 2);
}

/* Takes the first word as the source if only plain words precede a date, as stern and pdsh print them. */
static void take_words_before(struct log_form *f, const struct log_time *t)
{
    int32_t n = name_length(f->text);
    if (n == 0 || n >= t->from || !t->has_date || !isalpha(f->text.p[0]) || begins_with_level(f->text)) return;

    /* A paste may begin with the prompt of a shell, or with the end of an exception. */
    struct slice before = slice_head(f->text, t->from);
    if (slice_find(before, "$ ") || slice_find(before, "# ") || slice_find(before, "Exception")) return;
    if (f->source.len == 0 && (f->text.p[n] == ' ' || f->text.p[n] == ':')) f->source = slice_of(f->text.p, (size_t)n);
}

/* --- times --- */

/* A time with a zone is preferred, because the other times may be of any zone. */
static void offer_time(struct log_form *f, const struct log_time *t)
{
    int rank = 4 * t->has_fraction + 2 * t->has_date + t->has_zone;
    if (f->has_time && rank <= 4 * f->time.has_fraction + 2 * f->time.has_date + f->time.has_zone) return;
    f->time = *t;
    f->has_time = true;
}

/* Takes a time without separators, or "1234 [main] INFO", the milliseconds since the start that slf4j-simple logs. */
static void take_time_of_digits(struct log_form *f)
{
    struct log_time t;
    int64_t ms = 0;
    int32_t n = 0;
    for (; n < f->text.len && n < 9 && isdigit(f->text.p[n]); n++) ms = ms * 10 + f->text.p[n] - '0';
    if (log_time_digits(slice_from(f->text, slice_begins(f->text, "[")), &t))
        offer_time(f, &t);
    else if (n > 0 && slice_begins(slice_from(f->text, n), " ["))
        offer_time(f, &(struct log_time){.us = ms * 1000, .has_fraction = true});
}

static bool begins_with_weekday(struct slice s)
{
    static const char *const days[] = {"Mon ", "Tue ", "Wed ", "Thu ", "Fri ", "Sat ", "Sun "};
    for (size_t i = 0; i < sizeof days / sizeof *days; i++)
        if (slice_begins(s, days[i])) return true;
    return false;
}

/* Removes a time at the beginning, and what journald or containerd print after it. */
static void cut_leading_time(struct log_form *f)
{
    enum { SYSLOG_DATE = sizeof "Dec 23", UPTIME = sizeof "[ 1234.567890" - 1, UPTIME_FRACTION = sizeof ".567890" - 1 };
    struct log_time t;
    const uint8_t *bracket =
        slice_begins(f->text, "[") ? memchr(f->text.p, ']', (size_t)slice_head(f->text, UPTIME + 4).len) : NULL;
    if (bracket && bracket - f->text.p > UPTIME_FRACTION && bracket[-UPTIME_FRACTION] == '.' &&
        !memchr(f->text.p, ':', (size_t)(bracket - f->text.p))) {
        f->text = slice_from(f->text, (int32_t)(bracket - f->text.p) + 1);
        cut_after_time(f, true);
    } else if (log_time_find_as(f->text, TIME_WITHIN / 8, f->dates, &t) && t.from <= SYSLOG_DATE &&
               (t.from == 0 || !t.has_date || begins_with_weekday(f->text))) {
        offer_time(f, &t);

        /* Docker and kubectl print nanoseconds and no host. The time of syslog has at most microseconds. */
        enum { SEVENTH_DECIMAL = sizeof "2026-01-31T12:00:00.123456" - 1 };
        bool has_nanoseconds = t.end > SEVENTH_DECIMAL + 3 && isdigit(f->text.p[SEVENTH_DECIMAL]);
        f->text = slice_from(f->text, t.end);
        cut_after_time(f, t.from > 1 || (t.has_zone && !has_nanoseconds));
    }
}

/* Takes the time of the message itself. A prefix of an unknown form may have a coarser time before it. */
static void take_own_time(struct log_form *f)
{
    struct log_time t;
    bool is_precise = f->has_time && f->time.has_fraction && f->time.has_date;
    if (!log_time_find_as(f->text, is_precise ? TIME_WITHIN / 4 : TIME_WITHIN, f->dates, &t)) {
        if (!f->has_time) take_time_of_digits(f);
        return;
    }
    if (f->has_time && t.from > TIME_WITHIN / 4 && !t.has_fraction) return; /* it is a part of the message */
    take_words_before(f, &t);
    offer_time(f, &t);
    if (!(t.has_fraction && t.has_date) &&
        log_time_find_as(slice_from(f->text, t.end), TIME_WITHIN / 2, f->dates, &t) && t.has_fraction && t.has_date)
        offer_time(f, &t);
}

void log_form_parse(struct log_form *f, struct slice line)
{
    f->source = SLICE_OF("");
    f->has_time = false;
    f->level = LEVEL_NONE;
    f->line = f->text = without_colours(&f->buffers.plain, line);
    cut_prefix(f);
    cut_leading_time(f);
    /* The message of a collector may be the JSON of the application. */
    for (int depth = 0; depth < 2 && (slice_begins(f->text, "{\"") || slice_begins(f->text, "{ \"")); depth++) {
        parse_json_line(f, &f->buffers.texts[depth]);
        f->line = f->text;
    }
    take_own_time(f);
}

void log_form_free(struct log_form *f)
{
    bytes_free(&f->buffers.plain);
    bytes_free(&f->buffers.texts[0]);
    bytes_free(&f->buffers.texts[1]);
    bytes_free(&f->buffers.more);
}

/* Returns false if the text cannot contain a date such as 2026-01-31. This is much faster than a search for times. */
static bool may_have_date(struct slice text)
{
    for (int32_t at = 0; at + 3 < text.len; at++) {
        const uint8_t *dash = memchr(text.p + at, '-', (size_t)(text.len - at - 3));
        if (!dash) break;
        if (dash[3] == '-' && isdigit(dash[1])) return true;
        at = (int32_t)(dash - text.p);
    }
    return false;
}

int32_t log_form_glued(struct slice text)
{
    enum { SHORTEST_LINE = 24 };
    /* A process that shares its file with another one may begin an entry in the middle of a stack frame. */
    bool is_frame = is_stack_frame(text);
    if (!may_have_date(slice_from(text, is_frame ? 0 : SHORTEST_LINE))) return text.len;

    /* By has_fraction, because a collector may put its own coarse time before an entry. */
    bool has_entry[2] = {is_frame, is_frame};
    struct log_time t;
    for (int32_t at = 0; log_time_find(slice_from(text, at), text.len, &t); at += t.end) {
        struct slice after = slice_from(text, at + t.end);
        while (after.len > 0 && strchr(" ]-|", after.p[0])) after = slice_from(after, 1);
        if (!t.has_date || !(begins_with_level(after) || slice_begins(after, "[myid"))) continue;
        if (has_entry[t.has_fraction]) return at + t.from;
        has_entry[t.has_fraction] = true;
    }
    return text.len;
}
