/* Divides each file into the streams of its sources and the parts of its processes, and finds the time of each line. */
#include "launcher/tools/postmortem/read/logs.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/postmortem/read/logs_reader.h"

/* STREAMS_MOST: prefixes in one file; lines with further ones are treated as lines without a prefix. SEARCHED_LINES:
 * lines in which the names of ZooKeeper's classes are searched. MIXED_FROM: changes of the server from which a file
 * counts as interleaved. OTHER_FILES_NAMED: a folder can have thousands of files that are no logs. FRAME_MOST: in
 * bytes; a longer line may be several that a paste has joined. */
enum { STREAMS_MOST = 1000, SEARCHED_LINES = 2000, MIXED_FROM = 20, OTHER_FILES_NAMED = 10, FRAME_MOST = 200 };

void logs_note(struct logs *logs, const char *code, char *text)
{
    json_array_append_new(logs->notes, OBJECT(note_fields, (note, code), (text, text)));
    free(text);
}

struct slice logs_text(struct logs *logs, struct slice text)
{
    if (text.len <= 0) return SLICE_OF("");
    uint64_t hash = hash_bytes(0, text.p, (size_t)text.len);
    if (!map_get(&logs->texts, hash)) {
        struct bytes printable = {0};
        line_put(&printable, text.p, (size_t)text.len);
        while (printable.len > 0 && printable.data[printable.len - 1] == ' ') printable.len--;
        map_put(&logs->texts, hash, xasprintf("%.*s", SLICE_ARG(bytes_slice(&printable))));
        bytes_free(&printable);
    }
    return slice_str(map_get(&logs->texts, hash));
}

struct slice logs_take_text(struct logs *logs, char *text)
{
    struct slice copy = logs_text(logs, slice_str(text));
    free(text);
    return copy;
}

void record_put(struct bytes *b, const struct logs *logs, const struct log_record *r)
{
    struct apache_line line = r->line;
    line.peer = logs->ids[line.peer];
    line.leader = logs->ids[line.leader];
    bool is_renumbered = logs->ids[APACHE_SIDS - 1] != APACHE_SIDS - 1;
    if (line.kind == LINE_QUORUM && is_renumbered) line.text = SLICE_OF("...");
    apache_line_put(b, &line);
}

bool record_keep_as_warning(struct log_record *r)
{
    if (!r->message.text || r->level < LEVEL_WARNING) return false;
    r->line = (struct apache_line){LINE_WARNING, .peer = NO_ID, .leader = NO_ID, .text = slice_str(r->message.text)};
    return true;
}

/* --- streams and parts --- */

static struct log_part *part_begin(struct logs *logs, struct log_stream *s, int number, const char *name,
                                   const char *path)
{
    logs->parts = array_room(logs->parts, logs->n_parts, sizeof *logs->parts);
    s->part = logs->n_parts++;
    logs->parts[s->part] =
        (struct log_part){.stream = number, .name = name, .path = path, .id = NO_ID, .weak_id = NO_ID};
    return &logs->parts[s->part];
}

static struct log_part *part_follow(struct logs *logs, struct log_stream *s)
{
    return part_begin(logs, s, logs->parts[s->part].stream, logs->parts[s->part].name, logs->parts[s->part].path);
}

static struct log_stream *stream_of(struct logs *logs, struct slice source)
{
    struct logs_reader *r = logs->reader;
    uint64_t key = hash_bytes(0, source.p, (size_t)source.len);
    struct log_stream *s = map_get(&r->by_source, key);
    if (s) return s;
    if (source.len > 0 && r->by_source.count >= STREAMS_MOST) return stream_of(logs, SLICE_OF(""));
    s = xcalloc(1, sizeof *s);
    map_put(&r->by_source, key, s);
    char *name = source.len == 0       ? xstrdup(r->file)
                 : logs->options.hides ? xasprintf("%s (source %zu)", r->file, r->by_source.count)
                                       : xasprintf("%s (%.*s)", r->file, SLICE_ARG(source));
    part_begin(logs, s, ++r->streams, (const char *)logs_take_text(logs, name).p, source.len ? NULL : r->path);
    return s;
}

/* Selects the part for a line. Until a line contains an id, a new process may be any server. */
static struct log_part *part_for(struct logs *logs, struct log_stream *s, const struct line_author *author, bool is_new)
{
    struct log_part *part = &logs->parts[s->part];
    if (is_new && author->id == NO_ID && (part->id != NO_ID || part->weak_id != NO_ID)) return part_follow(logs, s);
    if (author->id == NO_ID || author->id == part->id) return part;
    size_t known = (size_t)(uintptr_t)map_get(&s->parts, (uint64_t)author->id);
    if (part->id != NO_ID && known) {
        s->changes++;
        s->part = known - 1;
        return &logs->parts[s->part];
    }
    if (!author->is_sure) {
        if (part->weak_id == NO_ID) part->weak_id = author->id;
        return part;
    }
    if (part->id != NO_ID) part = part_follow(logs, s);
    part->id = author->id;
    part->is_server = true;
    map_put(&s->parts, (uint64_t)author->id, (void *)(uintptr_t)(s->part + 1));
    return part;
}

struct log_part *stream_advance(struct logs *logs, struct log_stream *s, const struct line_author *author,
                                enum line_kind kind, int64_t at_us)
{
    /* A process logs "Reading configuration" first. The time goes back where the log of another server begins. */
    struct log_part *part = part_for(logs, s, author, kind == LINE_START || (at_us && at_us < s->at_us - REORDERED_US));
    if (!at_us) return part;
    s->at_us = at_us;
    part->has_dates |= s->has_dates;
    part->has_fractions |= s->has_fractions;
    activity_add(&part->activity, at_us, at_us);
    return part;
}

/* --- lines --- */

/* Removes the times of the lines so far, which were those of a script that starts the server. */
static void forget_times(struct logs *logs, struct log_stream *s)
{
    logs->parts[s->part].activity.n = 0;
    for (size_t i = logs->reader->first_record; s->at_us && !s->has_dates && i < logs->n_records; i++)
        if (logs->records[i].author == (int32_t)s->part) logs->records[i].at_us = 0;
    s->at_us = 0;
}

/* Returns the time of a line, or 0 if it has none of its own. Such a line may have the coarse time of journald. */
static int64_t time_of_line(struct logs *logs, struct log_stream *s, const struct log_form *f)
{
    if (!f->has_time || (s->has_fractions && !f->time.has_fraction)) return 0;
    if (s->has_dates && !f->time.has_date) return 0;
    if (f->time.has_fraction > s->has_fractions || f->time.has_date > s->has_dates) {
        forget_times(logs, s);
        s->has_fractions = f->time.has_fraction;
        s->has_dates = f->time.has_date;
    }
    logs->reader->has_ambiguous_date |= f->time.has_date && f->time.is_ambiguous;
    if (f->time.has_date) return f->time.us;
    if (!s->midnight_us) s->midnight_us = log_time_local(UNDATED_DAY_S) * SECOND_US;
    if (s->midnight_us + f->time.us < s->at_us - DAY_US / 2 && s->midnight_us < FOREVER / 2) s->midnight_us += DAY_US;
    return s->midnight_us + f->time.us;
}

static bool names_any(struct slice text, const char *const *names)
{
    while (*names && !slice_find(text, *names)) names++;
    return *names != NULL;
}

bool names_server_class(struct slice text)
{
    static const char *const of_server[] = {
        "zookeeper.server.", "QuorumPeer",        "NIOServerCnxn", "ZooKeeperServer",
        "QuorumCnxManager",  "RequestProcessor@", "o.a.z.s.",      NULL};
    return names_any(text, of_server);
}

/* A log without a known wording is recognised by the names of classes. */
static void search_classes(struct log_part *part, struct slice line, struct slice text)
{
    static const char *const of_client[] = {"zookeeper.ClientCnxn", "z.ClientCnxn",    "ClientCnxn$", "-SendThread(",
                                            "KeeperErrorCode",      "apache.curator.", "kazoo.",      "):ZOO_",
                                            ":ZOO_ERROR@",          "Coordination::",  NULL};
    static const char *const of_any[] = {"ookeeper", "ooKeeper", "ZOOKEEPER", "zkServer", ":2181", " zk: ", NULL};
    part->names_server = part->names_server || names_server_class(text);
    part->is_server |= part->names_server;
    if (part->is_client) return;
    part->names_client |= names_any(text, of_client);
    part->names_zookeeper |= names_any(text, of_any) || names_any(line, of_any);
}

/* zkserver logs its version at each start. */
static void detect_zkserver(struct logs *logs, struct slice line)
{
    if (logs->has_zkserver || !slice_find(line, "] INFO  zkserver ")) return;
    logs->has_zkserver = true;
    logs_note(logs, "zkserver",
              xasprintf("%s is a log of zkserver, and `postmortem` reads only the messages of Apache ZooKeeper; use "
                        "`timeline` for a cluster of pseudo-cluster",
                        logs->reader->file));
}

static void take_log_line(struct logs *logs, struct slice line, bool is_glued)
{
    detect_zkserver(logs, line);

    struct logs_reader *r = logs->reader;
    struct log_form *f = &r->form;
    log_form_parse(f, line);
    if (!r->stream || f->source.len > 0 || (f->has_time && !is_glued)) r->stream = stream_of(logs, f->source);
    struct log_stream *s = r->stream;
    int64_t at_us = time_of_line(logs, s, f);
    for (struct slice rest = f->text; rest.len > 0; at_us = 0) {
        const uint8_t *lf = memchr(rest.p, '\n', (size_t)rest.len);
        struct slice text = lf ? slice_of(rest.p, (size_t)(lf - rest.p)) : rest;
        if (text.len > 0) entry_take_line(logs, s, text, at_us);
        rest = slice_from(rest, text.len + 1);
    }
    if (s->lines++ < SEARCHED_LINES) search_classes(&logs->parts[s->part], f->line, f->text);
}

void logs_line(struct logs *logs, struct slice line, uint32_t number)
{
    struct log_stream *last = logs->reader->stream;
    logs->reader->has_lines = true;
    logs->reader->number = number;
    if (line.len > logs->reader->longest) logs->reader->longest = line.len;
    /* Stack traces can be most of a file. */
    if (last && last->lines > SEARCHED_LINES && is_stack_frame(line) && line.len < FRAME_MOST &&
        log_form_glued(line) == line.len) {
        entry_take_line(logs, last, line, 0);
        return;
    }
    for (int32_t at = 0, length; at < line.len; at += length) {
        struct slice rest = slice_from(line, at);
        length = line.p[0] == '{' ? rest.len : log_form_glued(rest);
        take_log_line(logs, slice_head(rest, length), at > 0);
    }
}

/* --- files --- */

void logs_begin(struct logs *logs, struct logs_options options)
{
    *logs = (struct logs){.options = options, .notes = json_array(), .reader = xcalloc(1, sizeof *logs->reader)};
    logs->reader->form.dates = options.dates;
}

void logs_file_begin(struct logs *logs, const char *name)
{
    struct logs_reader *r = logs->reader;
    r->path = (const char *)logs_text(logs, slice_str(name)).p;
    r->file =
        logs->options.hides ? (const char *)logs_take_text(logs, xasprintf("file %zu", logs->n_files + 1)).p : r->path;
    logs->files = array_room(logs->files, logs->n_files, sizeof *logs->files);
    logs->files[logs->n_files++] = r->file;
    r->first_part = logs->n_parts;
    r->first_record = logs->n_records;
    r->longest = r->entry_length = 0;
    memset(r->continued, 0, sizeof r->continued);
    r->has_lines = r->has_ambiguous_date = false;
}

/* Places a line before the first time of its part at that time, or at the next one of the file. */
static void place_untimed_lines(struct logs *logs)
{
    int64_t next_us = 0, midnight_us = log_time_local(UNDATED_DAY_S) * SECOND_US;
    for (size_t i = logs->n_records; i-- > logs->reader->first_record;) {
        struct log_record *r = &logs->records[i];
        struct log_part *part = &logs->parts[r->author];
        if (r->at_us) next_us = r->at_us;
        if (r->at_us) continue;

        part->is_timeless |= part->activity.n == 0 && !next_us;
        r->at_us = part->is_timeless  ? midnight_us + r->order * INT64_C(1000)
                   : part->activity.n ? part->activity.spans[0].from_us
                                      : next_us;
        r->time_source = part->is_timeless ? TIME_OWN : TIME_OF_LATER_LINE;
        activity_add(&part->activity, r->at_us, r->at_us);
    }
}

/* A line before the first timestamp may be much older than that time, so it must lead to no conclusion. It is kept only
 * for the list of messages. */
static void exclude_untimed_lines(struct logs *logs)
{
    size_t n = logs->reader->first_record;
    uint32_t first_line = 0;
    for (size_t i = n; i < logs->n_records; i++) {
        struct log_record r = logs->records[i];
        if (r.time_source != TIME_OF_LATER_LINE) {
            logs->records[n++] = r;
            continue;
        }

        if (!first_line) first_line = r.number;
        /* A paste may begin after the level of its first line. */
        if (r.level == LEVEL_NONE && r.message.meaning) {
            r.level = LEVEL_ERROR;
            r.has_assumed_level = true;
        }
        if (record_keep_as_warning(&r))
            logs->records[n++] = r;
        else
            logs->lacks_files = true;
    }
    logs->n_records = n;

    if (first_line)
        logs_note(logs, "borrowed-time",
                  xasprintf("%s:%" PRIu32 " has no complete timestamp. This report lists the warnings before the first "
                            "timestamp without a time, and draws no conclusion from that part of the log",
                            logs->reader->file, first_line));
}

/* Removes the record of a truncated line if its session id may be incomplete. */
static void drop_open_record(struct logs *logs)
{
    const struct log_stream *s = logs->reader->stream;
    const struct log_record *r = s && s->entry && s->entry == logs->n_records ? &logs->records[s->entry - 1] : NULL;
    if (r && r->number == logs->reader->number && r->line.has_session && r->line.writer == BY_SERVER &&
        r->line.kind != LINE_EXPIRED && r->line.kind != LINE_INVALID)
        logs->n_records--;
}

/* Frees the streams of the file. Returns true if one of them has the lines of several servers in turns. */
static bool end_streams(struct logs_reader *r)
{
    bool is_mixed = false;
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&r->by_source, &at));) {
        struct log_stream *s = slot->value;
        is_mixed |= s->changes >= MIXED_FROM;
        map_free(&s->parts);
    }
    map_free_values(&r->by_source);
    map_free(&r->repeated);
    r->stream = NULL;
    bytes_clear(&r->wrapped);
    return is_mixed;
}

/* Returns true if several messages continue on the next line because their next word would exceed the longest line. */
static bool has_wrapped_lines(const struct logs_reader *r)
{
    enum { WRAPPED_LEAST = 3 };
    size_t n = 0;
    for (int32_t column = r->longest + 1; column < WRAP_COLUMNS; column++) n += r->continued[column];
    return n >= WRAPPED_LEAST;
}

/* Keeps the warnings of a file that mentions ZooKeeper, but has no line of a server or of a known client. They lead to
 * no conclusion. Returns false if there are none. */
static bool keep_foreign_warnings(struct logs *logs)
{
    size_t n = logs->reader->first_record;
    for (size_t i = n; i < logs->n_records; i++) {
        struct log_record r = logs->records[i];
        struct log_part *part = &logs->parts[r.author];
        if (!part->names_zookeeper || !record_keep_as_warning(&r)) continue;
        part->is_foreign = part->is_client = true;
        logs->records[n++] = r;
    }
    logs->n_records = n;
    return n > logs->reader->first_record;
}

/* In a file that several servers write to in turns, only an id shows the author of a line. */
static void disown_unnamed_lines(struct logs *logs)
{
    for (size_t i = logs->reader->first_record; i < logs->n_records; i++)
        logs->records[i].has_no_author = !logs->records[i].names_id;
    logs_note(logs, "interleaved",
              xasprintf("%s mixes the logs of several servers. A line without a server id leads to no conclusion",
                        logs->reader->file));
}

void logs_file_end(struct logs *logs, enum log_file_end end)
{
    struct logs_reader *r = logs->reader;
    bool is_log = false;
    for (size_t i = r->first_part; i < logs->n_parts; i++) {
        struct log_part *part = &logs->parts[i];
        part->is_client |= part->is_server
                               ? part->has_broker_warning || (part->names_client && part->has_client_wording)
                               : part->names_client || (part->names_zookeeper && part->has_client_wording);
        /* A client that only loads the classes of the server, as Storm does, logs their names and their release. */
        if (part->is_client && !part->has_server_wording && part->id == NO_ID) part->is_server = false;
        part->is_wrapped = has_wrapped_lines(r);
        is_log |= part->is_server || part->is_client;
    }
    if (end == LOG_FILE_OPEN_LINE) drop_open_record(logs);
    if (!is_log && keep_foreign_warnings(logs)) {
        is_log = true;
        logs_note(logs, "unknown-program",
                  xasprintf("%s is not recognised as a log of ZooKeeper or of a known client, so this report lists "
                            "only the warnings in that file",
                            r->file));
    }
    place_untimed_lines(logs);
    exclude_untimed_lines(logs);
    logs->lacks_files |= end == LOG_FILE_DAMAGED;
    if (is_log && r->has_ambiguous_date)
        logs_note(logs, "dates",
                  xasprintf("the dates in %s are ambiguous; use --dates ymd, dmy or mdy to set the order of year, "
                            "month and day",
                            r->file));
    if (end_streams(r)) disown_unnamed_lines(logs);
    if (end == LOG_FILE_DAMAGED)
        logs_note(logs, "damaged",
                  xasprintf("%s is truncated or damaged; this report uses only the lines before the damage", r->file));
    else if (!r->has_lines)
        logs_note(logs, "empty", xasprintf("%s is empty", r->file));
    else if (!is_log && ++r->other_files <= OTHER_FILES_NAMED)
        logs_note(logs, "no-log",
                  xasprintf("%s is not recognised as a log of ZooKeeper or of a known client", r->file));
    else if (!is_log && r->other_files == OTHER_FILES_NAMED + 1)
        logs_note(logs, "no-log",
                  xstrdup("more files were not recognised as logs, but this report does not list them"));
    else if (is_log && end == LOG_FILE_OPEN_LINE)
        logs_note(logs, "open-line", xasprintf("%s may end in the middle of a line", r->file));
}

bool logs_have_author(const struct logs *logs)
{
    for (int i = 0; i < logs->n_authors; i++)
        if (logs->authors[i].files) return true;
    return false;
}

void logs_free(struct logs *logs)
{
    map_free_values(&logs->texts);
    for (size_t i = 0; i < logs->n_parts; i++) activity_free(&logs->parts[i].activity);
    for (int i = 0; i < logs->n_authors; i++) {
        free(logs->authors[i].files);
        activity_free(&logs->authors[i].activity);
    }
    map_free_values(&logs->reader->shapes);
    log_form_free(&logs->reader->form);
    bytes_free(&logs->reader->wrapped);

    free(logs->reader);
    free(logs->files);
    free(logs->parts);
    free(logs->authors);
    free(logs->records);
    json_decref(logs->notes);
}
