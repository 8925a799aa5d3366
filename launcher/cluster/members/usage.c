/* Reads and adds up the records of what clients cost. */
#include "launcher/cluster/members/usage.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/file.h"
#include "os/files/folder.h"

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
    if (x->flags != y->flags) return x->flags - y->flags;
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
        if (has_twin) item[1].number += item->number;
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

int usage_file_read(const char *dir, const char *name, int64_t server, struct usage_list *const lists[USAGE_KINDS])
{
    struct bytes content = {0};
    char *path = xasprintf("%s/" USAGE_FOLDER "/%s", dir, name);
    int error = file_read(&content, path, INT32_MAX);

    struct usage_record r;
    for (struct slice rest = bytes_slice(&content), text; !error && usage_record_next(&rest, &r, &text);) {
        if (r.kind >= USAGE_KINDS || !lists[r.kind]) continue;
        bool has_number = r.kind == USAGE_REQUESTS || r.kind == USAGE_PROCESS || r.kind == USAGE_CONNECTION;
        usage_list_add(lists[r.kind],
                       (struct usage_item){server, r.session, has_number ? r.number : 1, r.type, r.flags, text});
    }
    bytes_free(&content);
    free(path);
    return error;
}

/* --- requests --- */

void request_counts_read(struct request_counts *c, const char *dir)
{
    *c = (struct request_counts){0};
    struct usage_list own = {0};
    struct usage_list *const lists[USAGE_KINDS] = {
        [USAGE_REQUESTS] = &c->requests, [USAGE_PROCESS] = &c->processes, [USAGE_OWN_SESSION] = &own};

    /* The folder is listed, because the requests to a server that was removed still count. */
    char *folder = xasprintf("%s/" USAGE_FOLDER, dir);
    struct folder_list files = folder_list(folder);
    if (files.error && files.error != ENOENT) usage_list_add(&c->uncounted, (struct usage_item){0});
    for (size_t i = 0; i < files.n; i++) {
        char *suffix;
        int64_t server = strtoll(files.names[i], &suffix, 10);
        bool is_unreadable = strcmp(suffix, USAGE_COUNTS) == 0 && usage_file_read(dir, files.names[i], 0, lists) != 0;
        if (is_unreadable || strcmp(suffix, USAGE_UNCOUNTED) == 0)
            usage_list_add(&c->uncounted, (struct usage_item){.server = server});
    }
    folder_list_free(&files);
    free(folder);

    usage_list_merge(&own);
    for (size_t i = 0; i < c->requests.n; i++)
        if (usage_list_of(&own, c->requests.items[i].session).n > 0) c->requests.items[i].number = 0;
    usage_list_merge(&c->requests);
    usage_list_free(&own);
}

void request_counts_free(struct request_counts *c)
{
    usage_list_free(&c->requests);
    usage_list_free(&c->processes);
    usage_list_free(&c->uncounted);
}

/* --- marks: a mark is a file with the negative counts of its moment --- */

char *request_mark_check(const char *name)
{
    enum { NAME_MOST = 64 };
    size_t len = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-");
    if (len > 0 && len <= NAME_MOST && !name[len]) return NULL;
    return xasprintf("the name of a mark has 1 to %d letters, digits, '_' or '-', not '%s'", NAME_MOST, name);
}

int request_counts_mark(const struct request_counts *c, const char *dir, const char *name, char **why)
{
    struct bytes records = {0};
    usage_each(item, &c->requests) {
        const struct usage_record r = {USAGE_REQUESTS, (uint8_t)item->flags, (int16_t)item->type,
                                       .session = item->session, .number = -item->number};
        usage_record_put(&records, r, item->text);
    }

    char *folder = xasprintf("%s/" USAGE_FOLDER, dir), *path = xasprintf("%s/%s" MARK_SUFFIX, folder, name);
    char *part = xasprintf("%s.%ld", path, (long)getpid());
    FILE *file = folder_create(folder) == 0 ? fopen(part, "we") : NULL;
    bool is_written = file && fwrite(bytes_text(&records), 1, records.len, file) == records.len;
    if (file && fclose(file) != 0) is_written = false;
    if (!is_written || rename(part, path) != 0) {
        *why = xasprintf("cannot write %s: %s", path, strerror(errno));
        unlink(part);
    }

    free(part);
    free(path);
    free(folder);
    bytes_free(&records);
    return *why ? -1 : 0;
}

int request_counts_subtract(struct request_counts *c, const char *dir, const char *name, char **why)
{
    char *file = xasprintf("%s" MARK_SUFFIX, name);
    int error = usage_file_read(dir, file, 0, (struct usage_list *[USAGE_KINDS]){[USAGE_REQUESTS] = &c->requests});
    free(file);
    usage_list_merge(&c->requests);

    if (error == ENOENT)
        *why = xasprintf("there is no mark '%s'; set it with `sessions --mark %s`. `up` and `reset` delete all marks",
                         name, name);
    else if (error)
        *why = xasprintf("cannot read the mark '%s': %s", name, strerror(error));
    return error ? -1 : 0;
}
