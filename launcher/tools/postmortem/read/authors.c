/* Finds the server or the client that has written each part of the logs. */
#include <ctype.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/postmortem/read/logs.h"

/* COMPARED_MOST: the files in which a copy of a log without an id is searched. */
enum { SERVERS_MOST = APACHE_SIDS - 1, COMPARED_MOST = 8 };

/* The parts of one stream that have the same id. */
struct server_file {
    const struct log_part *first;
    int32_t id;
    int64_t from_us, until_us;
    int32_t wrong_id; /* the id of another server with which it has run, or NO_ID */
};

struct identification {
    struct logs *logs;
    struct server_file *files;
    size_t n_files;
    size_t *file_of_part;      /* 1 + index; 0: the part is not of a server */
    int32_t ids[SERVERS_MOST]; /* of all servers that the logs mention */
    int n_ids;
    int32_t numbers[SERVERS_MOST]; /* of these ids */
    bool has_too_many;
};

/* --- ids of parts --- */

/* Returns the length of a path up to the end of the last extension .log or .out in its file name, or 0. */
static size_t unrotated_length(const char *path)
{
    enum { EXTENSION_LENGTH = 4 };
    const char *slash = strrchr(path, '/');
    size_t length = 0;
    for (const char *p = slash ? slash : path; *p; p++) {
        bool has_extension = strncmp(p, ".log", EXTENSION_LENGTH) == 0 || strncmp(p, ".out", EXTENSION_LENGTH) == 0;
        if (has_extension && !isalpha((uint8_t)p[EXTENSION_LENGTH])) length = (size_t)(p - path) + EXTENSION_LENGTH;
    }
    return length;
}

/* Returns true if rotation may have made the files of two parts of one: zk1.log and zk1.log.2.gz. */
static bool are_rotated(const struct log_part *a, const struct log_part *b)
{
    if (!a->path || !b->path) return false;

    size_t length = unrotated_length(a->path);
    return length > 0 && length == unrotated_length(b->path) && strncmp(a->path, b->path, length) == 0;
}

static void take_id(struct log_part *part, const struct log_part *other)
{
    if (part->id != NO_ID || other->id == NO_ID) return;
    part->id = other->id;
    part->is_server = true;
}

/* A part without an id gets the one in the names of its threads, that of its stream, or that of a rotated file. */
static void complete_ids(struct logs *logs)
{
    struct map last = {0};
    for (size_t i = 0; i < logs->n_parts; i++) {
        struct log_part *part = &logs->parts[i], *before = map_get(&last, (uint64_t)part->stream);
        if (part->id == NO_ID && part->is_server && (!before || before->id == NO_ID)) part->id = part->weak_id;
        if (before) take_id(part, before);
        map_put(&last, (uint64_t)part->stream, part);
    }
    for (size_t i = 0; i < logs->n_parts; i++) {
        struct log_part *part = &logs->parts[i];
        take_id(part, map_get(&last, (uint64_t)part->stream));
        size_t at = 0;
        for (struct map_slot *slot; part->id == NO_ID && part->is_server && (slot = map_next(&last, &at));)
            if (are_rotated(part, slot->value)) take_id(part, slot->value);
    }
    map_free(&last);
}

static void group_parts(struct identification *x)
{
    struct map known = {0};
    for (size_t i = 0; i < x->logs->n_parts; i++) {
        struct log_part *part = &x->logs->parts[i];
        activity_sort(&part->activity);
        if (!part->is_server || part->activity.n == 0) continue;
        uint64_t key = (uint64_t)part->stream << 32 | (uint32_t)part->id;
        if (!map_get(&known, key)) {
            x->files = array_room(x->files, x->n_files, sizeof *x->files);
            x->files[x->n_files++] =
                (struct server_file){.first = part, .id = part->id, .from_us = FOREVER, .wrong_id = NO_ID};
            map_put(&known, key, (void *)(uintptr_t)x->n_files);
        }
        x->file_of_part[i] = (size_t)(uintptr_t)map_get(&known, key);
        struct server_file *f = &x->files[x->file_of_part[i] - 1];
        f->from_us = earlier_us(f->from_us, activity_next(&part->activity, 0));
        f->until_us = later_us(f->until_us, activity_last(&part->activity, FOREVER));
    }
    map_free(&known);
}

static struct server_file *file_of(const struct identification *x, const struct log_record *r)
{
    return x->file_of_part[r->author] ? &x->files[x->file_of_part[r->author] - 1] : NULL;
}

/* Returns the writer of a line: BY_SERVER, BY_CLIENT, or BY_ANY if that is not certain. Kafka and its ZooKeeper, or a
 * test and its embedded server, write to one file. */
static enum line_writer writer_of(const struct identification *x, const struct log_record *r)
{
    const struct log_part *part = &x->logs->parts[r->author];
    if (!file_of(x, r) || r->line.writer == BY_CLIENT || r->line.writer == BY_SOME_CLIENT) return BY_CLIENT;
    if (r->has_no_author) return BY_ANY;
    if (!part->is_client || !is_of_any_program(&r->line) || r->names_server || r->names_id) return BY_SERVER;
    return part->names_server ? BY_CLIENT : BY_ANY;
}

/* How two files compare in the time that both cover. */
enum overlap { OVERLAP_NONE, OVERLAP_SAME, OVERLAP_DIFFERENT };

/* Files are the same log if they have lines of interest at the same times. They differ if they have only other ones. */
static enum overlap compare_lines(const struct identification *x, const struct server_file *a,
                                  const struct server_file *b)
{
    struct log_span both = {later_us(a->from_us, b->from_us), earlier_us(a->until_us, b->until_us)};
    struct map seen = {0};
    size_t n_other = 0, n_common = 0;
    for (int pass = 0; pass < 2 && both.from_us <= both.until_us && !x->logs->is_timeless; pass++) {
        for (size_t i = 0; i < x->logs->n_records; i++) {
            const struct log_record *r = &x->logs->records[i];
            if (file_of(x, r) != (pass ? b : a) || r->at_us < both.from_us || r->at_us > both.until_us) continue;
            if (writer_of(x, r) != BY_SERVER) continue;
            if (pass == 0) map_put(&seen, (uint64_t)r->at_us, &seen);
            n_other += pass == 1;
            n_common += pass == 1 && map_get(&seen, (uint64_t)r->at_us);
        }
    }
    bool differ = seen.count > 0 && n_other > 0 && n_common == 0 && both.until_us - both.from_us >= ROTATION_US;
    map_free(&seen);
    return differ ? OVERLAP_DIFFERENT : n_common > 1 && n_common == n_other ? OVERLAP_SAME : OVERLAP_NONE;
}

/* Gives a log without an id the lowest one that no other log has, and that it does not mention as another server. */
static void assume_id(struct identification *x, struct server_file *f)
{
    bool is_used[APACHE_SIDS] = {false};
    for (size_t i = 0; i < x->n_files; i++) {
        const struct server_file *other = &x->files[i];
        if (other->id < 0 || other->id >= APACHE_SIDS) continue;
        is_used[other->id] = true;
        if (other->first->id == NO_ID &&
            (are_rotated(f->first, other->first) || (i < COMPARED_MOST && compare_lines(x, other, f) == OVERLAP_SAME)))
            f->id = other->id;
    }
    if (f->id != NO_ID) return;
    for (size_t i = 0; i < x->logs->n_records; i++) {
        const struct log_record *r = &x->logs->records[i];
        if (r->line.peer > 0 && r->line.peer < APACHE_SIDS && r->line.kind != LINE_VOTE && file_of(x, r) == f)
            is_used[r->line.peer] = true;
    }
    for (f->id = 1; f->id < SERVERS_MOST && is_used[f->id];) f->id++;
    logs_note(
        x->logs, "no-id",
        xasprintf("no server id was recognised in %s. This report calls its server zoo%d", f->first->name, f->id));
}

/* --- two files with the same id --- */

/* Returns the id that the same stream had before this file, or NO_ID. */
static int32_t former_id(const struct identification *x, const struct server_file *f)
{
    for (const struct server_file *other = x->files; other < f; other++)
        if (other->first->stream == f->first->stream && other->id != f->id && other->until_us <= f->from_us)
            return other->id;
    return NO_ID;
}

/* Resolves two files with one id and different lines: a server has restarted with a wrong myid, or the files
 * conflict. */
static void separate_files(struct identification *x, struct server_file *first, struct server_file *second)
{
    struct server_file *wrong = former_id(x, first) != NO_ID ? first : second;
    if (former_id(x, wrong) != NO_ID) {
        wrong->wrong_id = wrong->id;
        wrong->id = former_id(x, wrong);
        return;
    }
    x->logs->has_conflict = true;
    logs_note(x->logs, "other-ensemble",
              xasprintf("%s and %s have the same server id, but contain different lines for the same period. Either "
                        "two servers have "
                        "the same myid, or the files belong to different ensembles or days",
                        second->first->name, first->first->name));
}

/* Keeps only the starts and errors of a server with a wrong myid, because its votes seem to be those of the other
 * server. Its elections become the evidence. Returns false if the record is left out. */
static bool take_wrong_id(struct identification *x, const struct server_file *f, struct log_record *r)
{
    if (r->line.kind != LINE_ELECTION)
        return r->line.kind == LINE_START || r->line.kind == LINE_FATAL || r->line.kind == LINE_WARNING;
    struct slice text = logs_take_text(x->logs, xasprintf("myid=%d", f->wrong_id));
    r->line = (struct apache_line){.kind = LINE_SAME_ID, .privacy = TEXT_PUBLIC, .text = text};
    return true;
}

/* Compares a file with the earlier ones of its server. */
static void compare_file(struct identification *x, struct server_file *f)
{
    const struct server_file *nearest = NULL;
    int64_t gap_us = FOREVER;
    for (struct server_file *other = x->files; other < x->files + x->n_files; other++) {
        if (other == f || other->id != f->id) continue;
        struct log_span both = {later_us(other->from_us, f->from_us), earlier_us(other->until_us, f->until_us)};
        if (other->from_us < f->from_us && both.from_us - both.until_us < gap_us) {
            nearest = other;
            gap_us = both.from_us - both.until_us;
        }
        if (other > f || compare_lines(x, other, f) != OVERLAP_DIFFERENT) continue;
        separate_files(x, other, f);
        return;
    }
    if (nearest && gap_us > OTHER_DAY_US)
        logs_note(x->logs, "other-day",
                  xasprintf("%s begins %s after the end of %s. The report lacks the events between these two files",
                            f->first->name, SPAN(gap_us), nearest->first->name));
}

/* --- numbers of servers --- */

static void mention_id(struct identification *x, int32_t id)
{
    int at = 0;
    while (at < x->n_ids && x->ids[at] < id) at++;
    if (id == NO_ID || (at < x->n_ids && x->ids[at] == id)) return;
    x->has_too_many |= x->n_ids == SERVERS_MOST;
    if (x->n_ids == SERVERS_MOST) return;
    memmove(&x->ids[at + 1], &x->ids[at], (size_t)(x->n_ids++ - at) * sizeof *x->ids);
    x->ids[at] = id;
}

/* Events have servers from 1 to 255. A server with another id gets the highest number that is free. */
static void number_servers(struct identification *x)
{
    for (size_t i = 0; i < x->n_files; i++) mention_id(x, x->files[i].id);
    for (size_t i = 0; i < x->logs->n_records; i++) {
        /* Since 3.10, the end of a health check on the quorum port is logged with the id 0. */
        struct apache_line *l = &x->logs->records[i].line;
        if (l->kind == LINE_LOST_LEARNER && l->peer == 0) l->peer = NO_ID;
        mention_id(x, l->peer);
        mention_id(x, l->leader);
    }
    x->logs->lacks_files |= x->has_too_many;
    if (x->has_too_many)
        logs_note(
            x->logs, "too-many-servers",
            xasprintf(
                "the logs mention more than %d servers. The servers beyond that limit are left out of this report",
                SERVERS_MOST));

    /* The threads of a standalone server have the number 0, which is no id. */
    for (int i = 0; i < APACHE_SIDS; i++) x->logs->ids[i] = i;
    if (x->n_ids == 1 && x->ids[0] == 0 && x->n_files && x->files[0].first->weak_id == 0) {
        x->numbers[0] = 1;
        return;
    }

    bool is_taken[APACHE_SIDS] = {false};
    for (int i = 0; i < x->n_ids; i++)
        if (x->ids[i] > 0 && x->ids[i] <= SERVERS_MOST) is_taken[x->numbers[i] = x->ids[i]] = true;
    for (int i = x->n_ids, spare = SERVERS_MOST; i-- > 0;) {
        while (!x->numbers[i] && is_taken[spare]) spare--;
        if (!x->numbers[i]) x->numbers[i] = spare--;
        x->logs->ids[x->numbers[i]] = x->ids[i];
    }
}

/* Returns the number of a server, or 0 if there is none. */
static int32_t number_of(const struct identification *x, int64_t id)
{
    if (id > 0 && id <= SERVERS_MOST && x->logs->ids[id] == id) return (int32_t)id;
    for (int i = 0; i < x->n_ids; i++)
        if (x->ids[i] == id) return x->numbers[i];
    return 0;
}

/* Replaces the list of supporters by their numbers, separated by blanks. */
static void number_supporters(struct identification *x, struct apache_line *line)
{
    struct bytes text = {0};
    bool is_listed[APACHE_SIDS] = {true};
    for (const char *p = (const char *)line->text.p; *p;) {
        char *end = NULL;
        int32_t number = isdigit((uint8_t)*p) ? number_of(x, strtoll(p, &end, 10)) : 0;
        if (!is_listed[number]) bytes_printf(&text, "%d ", number);
        is_listed[number] = true;
        p = end ? end : p + 1;
    }
    line->text = logs_take_text(x->logs, bytes_text(&text));
}

/* --- authors --- */

/* has_all_lines: the author has written each line of the part, as far as the analysis needs to know. */
static void add_part(struct log_author *author, const struct log_part *part, bool is_new_file, bool has_all_lines)
{
    for (size_t i = 0; has_all_lines && i < part->activity.n; i++)
        activity_add(&author->activity, part->activity.spans[i].from_us, part->activity.spans[i].until_us);
    author->levels |= part->levels;
    author->is_wrapped |= part->is_wrapped;
    author->is_timeless |= part->is_timeless;
    author->is_foreign |= part->is_foreign;
    author->has_dates |= part->has_dates;
    author->has_fractions |= part->has_fractions;
    if (!is_new_file) return;
    char *files = author->files ? xasprintf("%s, %s", author->files, part->name) : xstrdup(part->name);
    free(author->files);
    author->files = files;
}

/* Creates the authors. Returns the client of each part, or 0; the caller frees the array. */
static int32_t *add_authors(struct identification *x)
{
    struct logs *logs = x->logs;
    int32_t *client_of_part = xcalloc(logs->n_parts + 1, sizeof *client_of_part);
    logs->authors = xcalloc(FIRST_CLIENT + logs->n_parts, sizeof *logs->authors);
    logs->n_authors = FIRST_CLIENT;
    for (size_t i = 0; i < logs->n_parts; i++) {
        const struct log_part *part = &logs->parts[i];
        const struct server_file *f = x->file_of_part[i] ? &x->files[x->file_of_part[i] - 1] : NULL;
        if (f && number_of(x, f->id))
            add_part(&logs->authors[number_of(x, f->id)], part, f->first == part && f->wrong_id == NO_ID,
                     !part->is_client || !part->has_server_wording);
        if (!part->is_client || part->activity.n == 0) continue;
        client_of_part[i] = logs->n_authors++;
        add_part(&logs->authors[client_of_part[i]], part, true, true);
    }
    return client_of_part;
}

/* Lines without times cannot be placed among others. If other logs have times, such a file gets an author of its own
 * at their begin, and only its warnings are kept. */
static void sort_out_timeless(struct logs *logs)
{
    int64_t begin_us = FOREVER;
    for (size_t i = 0; i < logs->n_parts; i++) {
        const struct log_part *part = &logs->parts[i];
        bool has_times = (part->is_server || part->is_client) && !part->is_timeless && part->activity.n > 0;
        if (has_times) begin_us = earlier_us(begin_us, part->activity.spans[0].from_us);
    }
    logs->is_timeless = begin_us == FOREVER;
    if (logs->is_timeless) return;

    for (size_t i = 0; i < logs->n_parts; i++) {
        struct log_part *part = &logs->parts[i];
        if (!part->is_timeless || !(part->is_server || part->is_client)) continue;
        logs_note(logs, "no-times",
                  xasprintf("%s has no timestamps, so this report lists only its warnings. To analyse this file, run "
                            "`postmortem` on this file alone",
                            part->name));
        part->is_server = false;
        part->is_client = true;
        part->id = part->weak_id = NO_ID;
        part->activity.n = 0;
        activity_add(&part->activity, begin_us, begin_us);
    }

    size_t n = 0;
    for (size_t i = 0; i < logs->n_records; i++) {
        struct log_record r = logs->records[i];
        if (logs->parts[r.author].is_timeless) {
            if (!record_keep_as_warning(&r)) continue;
            r.at_us = begin_us;
        }
        logs->records[n++] = r;
    }
    logs->n_records = n;
}

void logs_identify(struct logs *logs)
{
    sort_out_timeless(logs);
    struct identification x = {.logs = logs, .file_of_part = xcalloc(logs->n_parts + 1, sizeof(size_t))};
    complete_ids(logs);
    group_parts(&x);
    for (size_t i = 0; i < x.n_files && i < SERVERS_MOST; i++)
        if (x.files[i].id == NO_ID) assume_id(&x, &x.files[i]);
    number_servers(&x);
    for (size_t i = 0; i < x.n_files; i++)
        if (number_of(&x, x.files[i].id)) compare_file(&x, &x.files[i]);
    int32_t *client_of_part = add_authors(&x);
    for (struct log_record *r = logs->records; r && r < logs->records + logs->n_records; r++) {
        const struct server_file *f = file_of(&x, r);
        enum line_writer writer = writer_of(&x, r);
        bool is_shared = logs->parts[r->author].is_client, has_client = writer == BY_CLIENT;
        bool is_kept = f && (f->wrong_id == NO_ID || take_wrong_id(&x, f, r));
        /* The warnings without an author, and those of a process with a wrong id, lead to no conclusion, but the answer
         * lists them. */
        r->has_no_author = writer == BY_ANY;
        if (r->has_no_author || (!is_kept && !has_client)) is_kept = record_keep_as_warning(r);
        r->author = has_client ? client_of_part[r->author] : is_kept ? number_of(&x, f->id) : 0;
        /* In a shared file, only its own lines show that the server was running. */
        if (is_shared && writer == BY_SERVER) activity_add(&logs->authors[r->author].activity, r->at_us, r->at_us);
        r->line.peer = number_of(&x, r->line.peer);
        r->line.leader = number_of(&x, r->line.leader);
        if (r->line.kind == LINE_QUORUM) number_supporters(&x, &r->line);
        if (r->line.has_session) r->line.peer = number_of(&x, (int64_t)((uint64_t)r->line.session >> 56));
    }
    for (int i = 0; i < logs->n_authors; i++) activity_sort(&logs->authors[i].activity);
    free(client_of_part);
    free(x.file_of_part);
    free(x.files);
}
