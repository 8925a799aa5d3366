/* Words a routine and its differences. */
#include "launcher/tools/drill/routine_text.h"

#include <inttypes.h>

#include "client/zk.h"

/* The limits of a description: the parts of one kind, and the bytes of a path. */
struct extent {
    size_t parts, path_bytes;
    const char *separator;
};

static const struct extent brief = {2, 40, ", "}, lines = {30, 200, "\n"};

/* The rules that a description shows, in its order, each with the noun for its further parts. */
static const struct {
    enum routine_rule rule;
    const char *others;
} shown[] = {{RULE_SESSIONS, ""},
             {RULE_NAME, "ephemeral znodes"},
             {RULE_WATCH, "watches"},
             {RULE_SENDERS, ""},
             {RULE_WRITERS, "written paths"}};

bool routine_is_empty(const struct routine *r)
{
    for (size_t i = 0; i < r->n; i++)
        if (r->items[i].rule != RULE_TURNS && routine_item_is_expected(&r->items[i])) return false;
    return true;
}

int64_t routine_total(const struct routine *r, enum routine_rule rule)
{
    int64_t total = 0;
    for (size_t i = 0; i < r->n; i++)
        if (r->items[i].rule == rule && routine_item_is_expected(&r->items[i])) total += r->items[i].least;
    return total;
}

/* Appends the path of an item, or its pattern if it stands for several. The middle of a long one is left out. */
static void put_path(struct bytes *b, const struct routine_item *item, size_t most)
{
    bool is_one = item->most == 1 && (item->rule == RULE_NAME || item->rule == RULE_WATCH);
    if (item->rule == RULE_EMPTY) is_one = item->least == 1;
    const char *path = is_one ? item->example : item->key;
    size_t len = strlen(path), head = most / 2, tail = len - head;
    if (len <= most) {
        bytes_put(b, path, len);
        return;
    }

    /* The cuts lie between characters of UTF-8. */
    while (head > 0 && (path[head] & 0xc0) == 0x80) head--;
    while ((path[tail] & 0xc0) == 0x80) tail++;
    bytes_printf(b, "%.*s...%s", (int)head, path, path + tail);
}

static void put_part(struct bytes *b, const struct routine_item *item, size_t path_bytes)
{
    int64_t n = item->least;
    switch (item->rule) {
    case RULE_SESSIONS: bytes_printf(b, "%" PRId64 " session%s", n, plural(n)); return;
    case RULE_SENDERS: bytes_printf(b, "regular requests from %" PRId64 " session%s", n, plural(n)); return;
    case RULE_WRITERS: bytes_printf(b, "regular writes from %" PRId64 " session%s to ", n, plural(n)); break;
    case RULE_WATCH:
        if (n == 1) bytes_printf(b, "a watch on ");
        if (n > 1) bytes_printf(b, "%" PRId64 " watches on ", n);
        break;
    default:
        if (n == 1) bytes_printf(b, "the ephemeral znode ");
        if (n > 1) bytes_printf(b, "%" PRId64 " ephemeral znodes ", n);
        break;
    }
    put_path(b, item, path_bytes);
}

static void put_routine(struct bytes *b, const struct routine *r, const struct extent *extent)
{
    size_t start = b->len;
    for (size_t k = 0; k < sizeof shown / sizeof *shown; k++) {
        /* A single further part is shown, because its count would be as long. */
        size_t n_parts = 0, n_shown = routine_count(r, shown[k].rule);
        if (n_shown > extent->parts + 1) n_shown = extent->parts;

        int64_t n_others = 0;
        for (const struct routine_item *item = r->items; item < r->items + r->n; item++) {
            if (item->rule != shown[k].rule || !routine_item_is_expected(item)) continue;
            if (n_parts++ >= n_shown) {
                n_others += item->rule == RULE_WRITERS ? 1 : item->least;
                continue;
            }

            if (b->len > start) bytes_printf(b, "%s", extent->separator);
            put_part(b, item, extent->path_bytes);
        }
        if (n_others) bytes_printf(b, "%s%" PRId64 " more %s", extent->separator, n_others, shown[k].others);
    }
    if (b->len == start) bytes_printf(b, "nothing that lasts");
}

void routine_put_brief(struct bytes *b, const struct routine *r)
{
    put_routine(b, r, &brief);
}

void routine_put_lines(struct bytes *b, const struct routine *r)
{
    put_routine(b, r, &lines);
}

void routine_put_path(struct bytes *b, const struct routine_item *item)
{
    put_path(b, item, lines.path_bytes);
}

static void put_refusal(struct bytes *b, const struct routine_item *kind, int32_t error)
{
    bytes_printf(b, "each `");
    routine_put_path(b, kind);
    bytes_printf(b, "` is refused with %s", zk_error_text(error));
}

void routine_put_idleness(struct bytes *b, const struct routine *r, bool has_load)
{
    const struct routine_item *refused = NULL;
    for (const struct routine_item *item = r->items; item < r->items + r->n; item++)
        if (item->error && item->succeeded == 0 && (!refused || item->sent > refused->sent)) refused = item;

    bytes_printf(b, "no work was seen");
    if (refused) {
        bytes_printf(b, ": ");
        put_refusal(b, refused, refused->error);
    } else if (has_load) {
        bytes_printf(b, ". Make sure that --load reaches the service, and use --check");
    } else {
        bytes_printf(b, ". To make the service work, use --load and --check");
    }
}

/* --- differences --- */

bool routine_is_child(const char *pattern, const char *parent)
{
    size_t len = (size_t)(strrchr(pattern, '/') - pattern);
    return len == 0 ? strcmp(parent, "/") == 0 : strlen(parent) == len && strncmp(pattern, parent, len) == 0;
}

/* Returns the one znode that is missing under a parent, or NULL if its name is unknown. */
static const struct routine_item *find_missing(const struct routine_difference *d, const struct routine *before,
                                               const struct routine *after)
{
    const struct routine_item *missing = NULL;
    for (const struct routine_item *name = before->items; name < before->items + before->n; name++) {
        if (name->rule != RULE_NAME || !routine_is_child(name->key, d->item->key)) continue;
        if (routine_counterpart(after, name).most >= name->least) continue;
        if (missing || name->most > 1) return NULL;
        missing = name;
    }
    return d->found == d->expected - 1 ? missing : NULL;
}

static void put_ephemerals(struct bytes *b, const struct routine_difference *d, const struct routine *before,
                           const struct routine *after, bool was_killed)
{
    const struct routine_item *missing = d->expected == 1 ? d->item : NULL;
    if (d->item->rule == RULE_EPHEMERALS) missing = find_missing(d, before, after);
    routine_put_path(b, missing ? missing : d->item);
    if (missing)
        bytes_printf(b, was_killed ? " has vanished with the session of the killed process" : " was not created again");
    else
        bytes_printf(b, " has %" PRId64 " ephemeral znode%s instead of %" PRId64, d->found, plural(d->found),
                     d->expected);
}

void routine_put_difference(struct bytes *b, const struct routine_difference *d, const struct routine *before,
                            const struct routine *after, bool was_killed)
{
    switch (d->item->rule) {
    case RULE_SILENT: bytes_printf(b, "a session has sent no ping or request since it connected"); break;
    case RULE_NAME:
    case RULE_EPHEMERALS: put_ephemerals(b, d, before, after, was_killed); break;
    case RULE_SESSIONS:
        bytes_printf(b, "the service has %" PRId64 " connected session%s instead of %" PRId64, d->found,
                     plural(d->found), d->expected);
        break;
    case RULE_WATCH:
        bytes_printf(b, "no session watches ");
        routine_put_path(b, d->item);
        bytes_printf(b, " any more");
        break;
    case RULE_WATCHERS:
        bytes_printf(b, "only %" PRId64 " of %" PRId64 " instances watch%s ", d->found, d->expected,
                     d->found == 1 ? "es" : "");
        routine_put_path(b, d->item);
        break;
    case RULE_EMPTY:
        bytes_printf(b, d->found == 1 ? "the ephemeral znode " : "the ephemeral znodes ");
        routine_put_path(b, d->item);
        bytes_printf(b, " %s no data", d->found == 1 ? "has" : "have");
        break;
    case RULE_RESULTS: put_refusal(b, d->item, d->error); break;
    case RULE_TURNS:
        bytes_printf(b, "%" PRId64 " instances send writes to ", d->found);
        routine_put_path(b, d->item);
        bytes_printf(b, " in turns");
        break;
    default:
        if (d->found == 0)
            bytes_printf(b, "the service has stopped its regular ");
        else
            bytes_printf(b, "%" PRId64 " of %" PRId64 " sessions ha%s stopped sending ", d->expected - d->found,
                         d->expected, d->expected - d->found == 1 ? "s" : "ve");
        bytes_printf(b, d->item->rule == RULE_WRITERS ? "writes to " : "requests");
        routine_put_path(b, d->item);
        break;
    }
}
