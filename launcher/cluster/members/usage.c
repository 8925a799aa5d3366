/* Reads and adds up the records of what clients cost. */
#include "launcher/cluster/members/usage.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/system/platform.h"
#include "os/files/file.h"
#include "os/files/folder.h"
#include "os/files/text.h"
#include "wire/proto.h"

#define MARK_SUFFIX ".mark"

/* --- lists --- */

void usage_list_add(struct usage_list *l, struct usage_item item)
{
    struct bytes text = {0};
    if (item.text.len > 0) bytes_put(&text, item.text.p, (size_t)item.text.len);
    item.text = slice_of(xmemdup(bytes_text(&text), text.len + 1), text.len);
    bytes_free(&text);

    if (l->n == l->cap) l->items = xrealloc(l->items, (l->cap = 2 * l->cap + 16) * sizeof *l->items);
    l->items[l->n++] = item;
}

static int compare_items(const void *a, const void *b)
{
    const struct usage_item *x = a, *y = b;
    if (x->session != y->session) return x->session < y->session ? -1 : 1;
    if (x->server != y->server) return x->server < y->server ? -1 : 1;
    if (x->type != y->type) return x->type - y->type;

    /* The state of its znode does not change the place of a watch. */
    int flags = (x->flags & ~USAGE_ON_PERSISTENT) - (y->flags & ~USAGE_ON_PERSISTENT);
    if (flags) return flags;
    int order = memcmp(x->text.p, y->text.p, (size_t)(x->text.len < y->text.len ? x->text.len : y->text.len));
    return order ? order : x->text.len - y->text.len;
}

void usage_list_merge(struct usage_list *l)
{
    size_t kept = 0;
    if (l->n > 0) qsort(l->items, l->n, sizeof *l->items, compare_items);
    for (size_t i = 0; i < l->n; i++) {
        struct usage_item *item = &l->items[i];
        bool has_twin = i + 1 < l->n && compare_items(item, item + 1) == 0;
        if (has_twin) {
            item[1].number += item->number;
            item[1].successes += item->successes;
            if (!item[1].error) item[1].error = item->error;
        }
        if (has_twin || item->number == 0)
            free((void *)item->text.p);
        else
            l->items[kept++] = *item;
    }
    l->n = kept;
}

struct usage_list usage_list_of(const struct usage_list *l, int64_t session)
{
    size_t first = 0, n = 0;
    for (size_t end = l->n; first < end;) {
        size_t middle = first + (end - first) / 2;
        if (l->items[middle].session < session)
            first = middle + 1;
        else
            end = middle;
    }
    while (first + n < l->n && l->items[first + n].session == session) n++;
    return (struct usage_list){.items = n ? l->items + first : NULL, .n = n};
}

void usage_list_free(struct usage_list *l)
{
    usage_each(item, l) free((void *)item->text.p);
    free(l->items);
    *l = (struct usage_list){0};
}

const char *watch_kind_name(enum watch_kind kind)
{
    static const char *const names[WATCH_KINDS] = {"data", "child", "persistent", "recursive"};
    return names[kind];
}

/* --- files --- */

/* Returns the `number` of the item for a record. */
static int64_t number_of(const struct usage_record *r)
{
    switch (r->kind) {
    case USAGE_REQUESTS:
    case USAGE_PROCESS:
    case USAGE_ANCESTOR:
    case USAGE_ACTIVE:
    case USAGE_CONNECTION:
    case USAGE_MARKS:
    case USAGE_RELEASED:
    case USAGE_RELAYED:
    case USAGE_INNER_PORT:
    case USAGE_WITHHELD: return r->number;
    default: return 1;
    }
}

/* Like usage_file_read(), but skips the requests that precede the mark with this number. */
static int read_after_mark(const char *dir, const char *name, int64_t server, int64_t mark,
                           struct usage_list *const lists[USAGE_KINDS])
{
    struct bytes content = {0};
    char *path = xasprintf("%s/" USAGE_FOLDER "/%s", dir, name);
    int error = file_read(&content, path, INT32_MAX);

    struct usage_record r;
    int64_t marks = 0;
    for (struct slice rest = bytes_slice(&content), text; !error && usage_record_next(&rest, &r, &text);) {
        if (r.kind == USAGE_SEGMENT) marks = r.number;
        if (r.kind == USAGE_REQUESTS && marks < mark) continue;
        if (r.kind >= USAGE_KINDS || !lists[r.kind]) continue;
        usage_list_add(lists[r.kind], (struct usage_item){server, r.session, number_of(&r), r.type, r.flags, text,
                                                          r.successes, r.error});
    }
    bytes_free(&content);
    free(path);
    return error;
}

int usage_file_read(const char *dir, const char *name, int64_t server, struct usage_list *const lists[USAGE_KINDS])
{
    return read_after_mark(dir, name, server, 0, lists);
}

void usage_awaited_add(const char *dir, struct usage_record record)
{
    char *path = xasprintf("%s/" USAGE_FOLDER "/" USAGE_AWAITED, dir);
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    free(path);
    if (fd < 0) return;

    ssize_t written = write(fd, &record, sizeof record);
    (void)written;
    close(fd);
}

/* --- requests --- */

void usage_mark_uncounted(int server, bool is_relayed)
{
    /* An existing file can show a gap of an earlier process, which must remain. */
    static const char relayed[] = "relayed\n";
    char *path = xasprintf(USAGE_FOLDER "/%d" USAGE_UNCOUNTED, server);
    folder_create(USAGE_FOLDER);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | (is_relayed ? O_EXCL : O_TRUNC), 0600);
    free(path);
    if (fd < 0) return;

    ssize_t written = is_relayed ? write(fd, relayed, strlen(relayed)) : 0;
    (void)written; /* an empty file is the safe result */
    close(fd);
}

static bool is_marked_as_relayed(const char *folder, const char *name)
{
    struct stat st;
    char *path = xasprintf("%s/%s", folder, name);
    bool is_relayed = stat(path, &st) == 0 && st.st_size > 0;
    free(path);
    return is_relayed;
}

/* Returns the number of a mark in the file of a server; 0 if that file is younger than the mark. */
static int64_t mark_number(const struct usage_list *mark, int64_t server)
{
    usage_each(item, mark)
        if (item->session == server) return item->number;
    return 0;
}

/* Returns where the next reading of a file begins. */
static off_t *offset_in(struct usage_tail *tail, const char *name)
{
    uint64_t key = hash_bytes(0, name, strlen(name));
    if (!map_get(&tail->offsets, key)) map_put(&tail->offsets, key, xcalloc(1, sizeof(off_t)));
    return map_get(&tail->offsets, key);
}

/* A server keeps counting in a record, so the tail stores only its place. */
struct record_place {
    int64_t server;
    off_t offset;
    size_t size;
};

static void track_deletion(struct usage_tail *tail, const struct usage_record *r, struct slice text,
                           struct record_place place)
{
    bool has_delete = false;
    for (struct usage_part part; !has_delete && usage_part_next(&text, r->type, &part);)
        has_delete = part.type == OP_DELETE;
    if (!has_delete) return;

    uint64_t key = (uint64_t)r->session;
    if (!map_get(&tail->deletions_at, key)) map_put(&tail->deletions_at, key, xcalloc(1, sizeof(struct bytes)));
    bytes_put(map_get(&tail->deletions_at, key), &place, sizeof place);
}

/* Reads a file of counts with little memory: the requests of a session become one item without a path. It begins at
 * the position of the tail, and moves that behind the last record. Returns 0, or the errno of the failure. */
static int read_clients(const char *dir, const char *name, int64_t server, struct usage_tail *tail,
                        struct usage_list *const lists[USAGE_KINDS])
{
    enum { STEP = 64 << 10 };
    off_t *offset = offset_in(tail, name);
    char *path = xasprintf("%s/" USAGE_FOLDER "/%s", dir, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC), error = fd < 0 ? errno : 0;
    free(path);
    if (error) return error;

    struct map listed = {0};
    struct bytes unread = {0};
    int format = *offset ? COUNTS_FORMAT : -1;
    ssize_t n;
    while ((n = pread(fd, bytes_room(&unread, STEP), STEP, *offset + (off_t)bytes_waiting(&unread))) > 0) {
        bytes_grew(&unread, (size_t)n);
        struct usage_record r;
        struct slice rest = bytes_slice(&unread), text;
        if (format < 0) format = counts_format_of(rest);
        while (usage_record_next_in(format, &rest, &r, &text)) {
            if (r.kind == USAGE_REQUESTS && tail->tracks_deletions) {
                size_t size = usage_record_size(r.len), before = bytes_waiting(&unread) - (size_t)rest.len - size;
                track_deletion(tail, &r, text, (struct record_place){server, *offset + (off_t)before, size});
            }

            bool is_repeated = r.kind == USAGE_REQUESTS && map_put(&listed, (uint64_t)r.session, &listed);
            if (r.kind >= USAGE_KINDS || !lists[r.kind] || is_repeated) continue;

            struct usage_item item = {NO_SERVER, r.session, .number = r.kind == USAGE_REQUESTS ? 1 : number_of(&r)};
            if (r.kind == USAGE_PROCESS) item.text = text;
            usage_list_add(lists[r.kind], item);
        }
        *offset += (off_t)(bytes_waiting(&unread) - (size_t)rest.len);
        bytes_consume(&unread, bytes_waiting(&unread) - (size_t)rest.len);
    }

    error = n < 0 ? errno : 0;
    bytes_free(&unread);
    map_free(&listed);
    close(fd);
    return error;
}

struct usage_list *request_counts_list(struct request_counts *c, enum usage_kind kind)
{
    struct usage_list *const lists[USAGE_KINDS] = {
        [USAGE_REQUESTS] = &c->requests, [USAGE_PROCESS] = &c->processes, [USAGE_ANCESTOR] = &c->ancestors,
        [USAGE_ACTIVE] = &c->active,     [USAGE_OWN_SESSION] = &c->own,   [USAGE_RELEASED] = &c->released,
        [USAGE_WITHHELD] = &c->withheld, [USAGE_STATEFUL] = &c->stateful, [USAGE_RELAYED] = &c->relayed};
    return kind < USAGE_KINDS ? lists[kind] : NULL;
}

void request_counts_merge(struct request_counts *c)
{
    usage_list_merge(&c->own);
    usage_list_merge(&c->withheld);
    usage_list_merge(&c->released);
    usage_list_merge(&c->stateful);
    for (size_t i = 0; i < c->requests.n; i++)
        if (usage_list_of(&c->own, c->requests.items[i].session).n > 0) c->requests.items[i].number = 0;
    usage_list_merge(&c->requests);
}

/* Either mark or tail is NULL. */
static void read_counts(struct request_counts *c, const char *dir, const struct usage_list *mark,
                        struct usage_tail *tail)
{
    *c = (struct request_counts){0};
    struct usage_list *lists[USAGE_KINDS];
    for (enum usage_kind kind = 0; kind < USAGE_KINDS; kind++) lists[kind] = request_counts_list(c, kind);

    /* The folder is listed, because the requests to a server that was removed still count. */
    char *folder = xasprintf("%s/" USAGE_FOLDER, dir);
    struct folder_list files = folder_list(folder);
    c->lacks_sessions = files.error && files.error != ENOENT;
    if (c->lacks_sessions) usage_list_add(&c->uncounted, (struct usage_item){.server = NO_SERVER});
    for (size_t i = 0; i < files.n; i++) {
        char *suffix;
        int64_t server = strtoll(files.names[i], &suffix, 10);
        int error = 0;
        if (strcmp(suffix, USAGE_COUNTS) == 0 || strcmp(suffix, USAGE_OWN) == 0 || strcmp(suffix, USAGE_OF_RELAY) == 0)
            error = mark ? read_after_mark(dir, files.names[i], NO_SERVER, mark_number(mark, server), lists)
                         : read_clients(dir, files.names[i], server, tail, lists);
        if (!error && strcmp(suffix, USAGE_UNCOUNTED) != 0) continue;

        usage_list_add(&c->uncounted, (struct usage_item){.server = server});
        c->lacks_sessions |= error || !is_marked_as_relayed(folder, files.names[i]);
    }
    folder_list_free(&files);
    free(folder);
    request_counts_merge(c);
}

void request_counts_read(struct request_counts *c, const char *dir)
{
    read_counts(c, dir, &(struct usage_list){0}, NULL);
}

void usage_tail_read(struct usage_tail *tail, const char *dir, struct request_counts *added)
{
    read_counts(added, dir, NULL, tail);
}

struct usage_list usage_tail_deletions(const struct usage_tail *tail, const char *dir, int64_t session)
{
    struct usage_list requests = {0};
    const struct bytes *places = map_get(&tail->deletions_at, (uint64_t)session);
    struct bytes record = {0};
    int64_t server = NO_SERVER;
    int fd = -1;
    for (size_t at = 0; places && at < places->len; at += sizeof(struct record_place)) {
        struct record_place place;
        memcpy(&place, places->data + at, sizeof place);
        if (place.server != server) {
            if (fd >= 0) close(fd);
            char *path = xasprintf("%s/" USAGE_FOLDER "/%" PRId64 USAGE_COUNTS, dir, place.server);
            fd = open(path, O_RDONLY | O_CLOEXEC);
            server = place.server;
            free(path);
        }
        if (fd < 0) continue;

        uint8_t *room = bytes_room(&record, place.size);
        ssize_t n = pread(fd, room, place.size, place.offset);
        struct usage_record r;
        struct slice rest = slice_of(room, n > 0 ? (size_t)n : 0), text;
        if (usage_record_next(&rest, &r, &text))
            usage_list_add(&requests, (struct usage_item){NO_SERVER, r.session, r.number, r.type, r.flags, text,
                                                          r.successes, r.error});
    }

    if (fd >= 0) close(fd);
    bytes_free(&record);
    usage_list_merge(&requests);
    return requests;
}

void usage_tail_clear(struct usage_tail *tail)
{
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&tail->offsets, &at));) free(slot->value);
    map_free(&tail->offsets);

    at = 0;
    for (const struct map_slot *slot; (slot = map_next(&tail->deletions_at, &at));) {
        bytes_free(slot->value);
        free(slot->value);
    }
    map_free(&tail->deletions_at);
}

void request_counts_read_clients(struct request_counts *c, const char *dir)
{
    struct usage_tail tail = {0};
    usage_tail_read(&tail, dir, c);
    usage_tail_clear(&tail);
}

void request_counts_free(struct request_counts *c)
{
    usage_list_free(&c->requests);
    usage_list_free(&c->processes);
    usage_list_free(&c->ancestors);
    usage_list_free(&c->active);
    usage_list_free(&c->own);
    usage_list_free(&c->withheld);
    usage_list_free(&c->released);
    usage_list_free(&c->stateful);
    usage_list_free(&c->relayed);
    usage_list_free(&c->uncounted);
}

bool request_counts_has_exited(const struct request_counts *c, const struct usage_item *process)
{
    if (!process || platform_process_exists((pid_t)process->number, NULL)) return false;

    /* The next item can be the pid inside a sandbox, in which this command may run. Outside, another process has it. */
    const struct usage_item *inner = process + 1;
    bool has_inner = inner < c->processes.items + c->processes.n && inner->session == process->session;
    return !has_inner || !platform_process_exists((pid_t)inner->number, (const char *)inner->text.p);
}

/* --- marks: a mark is a file with a record USAGE_MARKS for each server, whose id is in `session` --- */

char *request_mark_check(const char *name)
{
    enum { NAME_MOST = 64 };
    size_t len = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-");
    if (len > 0 && len <= NAME_MOST && !name[len]) return NULL;
    return xasprintf("the name of a mark has 1 to %d letters, digits, '_' or '-', not '%s'", NAME_MOST, name);
}

/* Increments the number of marks in a server's file, and appends the record for it. This needs no message, so it works
 * while the server is paused or down. Returns 0, or the errno of the failure. */
static int mark_file(struct bytes *records, const char *path, int64_t server)
{
    int fd = open(path, O_RDWR | O_CLOEXEC), error = 0;
    if (fd < 0) return errno;

    /* Without this record, the server is just creating the file, and all its requests will follow the mark. */
    struct usage_record first = {0};
    if (read(fd, &first, sizeof first) < 0) error = errno;
    if (first.kind == USAGE_MARKS) {
        struct usage_record *shared = mmap(NULL, sizeof first, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        if (shared == MAP_FAILED) {
            error = errno;
        } else {
            first.session = server;
            first.number = __atomic_add_fetch(&shared->number, 1, __ATOMIC_SEQ_CST);
            usage_record_put(records, first, SLICE_OF(""));
            munmap(shared, sizeof first);
        }
    }
    close(fd);
    return error;
}

static char *mark_path(const char *dir, const char *name)
{
    return xasprintf("%s/" USAGE_FOLDER "/%s" MARK_SUFFIX, dir, name);
}

int request_mark_set(const char *dir, const char *name, char **why)
{
    struct bytes records = {0};
    char *folder = xasprintf("%s/" USAGE_FOLDER, dir), *path = mark_path(dir, name);
    folder_create(folder);
    struct folder_list files = folder_list(folder);
    int error = files.error;

    for (size_t i = 0; i < files.n && !error; i++) {
        char *suffix, *counts = xasprintf("%s/%s", folder, files.names[i]);
        int64_t server = strtoll(files.names[i], &suffix, 10);
        if (strcmp(suffix, USAGE_COUNTS) == 0) error = mark_file(&records, counts, server);
        free(counts);
    }
    if (!error && !file_replace_concurrently(path, bytes_text(&records), records.len, 0600)) error = errno;
    if (error) *why = xasprintf("cannot set the mark in %s: %s", folder, strerror(error));

    folder_list_free(&files);
    free(path);
    free(folder);
    bytes_free(&records);
    return error ? -1 : 0;
}

int request_mark_delete(const char *dir, const char *name, char **why)
{
    char *path = mark_path(dir, name);
    if (unlink(path) != 0 && errno != ENOENT) *why = xasprintf("cannot delete %s: %s", path, strerror(errno));
    free(path);
    return *why ? -1 : 0;
}

char *request_mark_problem(const char *name, int error)
{
    if (error != ENOENT) return xasprintf("cannot read the mark '%s': %s", name, strerror(error));
    return xasprintf("there is no mark '%s'; set it with `sessions --mark %s`. `up`, `reset` and an `import` that "
                     "restarts the servers delete all marks",
                     name, name);
}

int request_counts_read_since(struct request_counts *c, const char *dir, const char *name, char **why)
{
    struct usage_list mark = {0};
    char *file = xasprintf("%s" MARK_SUFFIX, name);
    int error = usage_file_read(dir, file, 0, (struct usage_list *[USAGE_KINDS]){[USAGE_MARKS] = &mark});
    read_counts(c, dir, &mark, NULL);
    usage_list_free(&mark);
    free(file);

    if (error) *why = request_mark_problem(name, error);
    return error ? -1 : 0;
}
