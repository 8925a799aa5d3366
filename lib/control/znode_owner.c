/* Selects the owner of a path from the ephemeral znodes of a tree. */
#include "control/znode_owner.h"

#include "base/xalloc.h"

enum {
    SEQUENCE_DIGITS = 10,         /* a server appends so many digits to the name of a sequential znode */
    TIMESTAMP_LEAST = 1000000000, /* the Unix time in seconds has ten digits */
    SHOWN = 3,
};

/* Returns the part of an ephemeral's path below the searched path, without the first slash. The result is null if the
 * ephemeral is not below that path. */
static struct slice below(struct slice path, struct slice ephemeral)
{
    int32_t len = path.len == 1 ? 0 : path.len; /* the path of the root is a slash */
    if (ephemeral.len <= len + 1 || memcmp(ephemeral.p, path.p, (size_t)len) != 0 || ephemeral.p[len] != '/')
        return SLICE_NULL;
    return slice_of(ephemeral.p + len + 1, (size_t)(ephemeral.len - len - 1));
}

int64_t znode_sequence(struct slice path, int32_t created)
{
    int64_t number = 0;
    if (path.len < SEQUENCE_DIGITS) return NO_SEQUENCE;
    for (int32_t i = path.len - SEQUENCE_DIGITS; i < path.len; i++) {
        if (path.p[i] < '0' || path.p[i] > '9') return NO_SEQUENCE;
        number = number * 10 + (path.p[i] - '0');
    }

    if (created < 0) {
        const uint8_t *before = path.p + path.len - SEQUENCE_DIGITS - 1;
        bool has_more_digits = path.len > SEQUENCE_DIGITS && *before >= '0' && *before <= '9';
        return has_more_digits || number >= TIMESTAMP_LEAST ? NO_SEQUENCE : number;
    }

    /* The counter stops at its maximum, so only that number can equal it. */
    return number < created || (number == INT32_MAX && created == INT32_MAX) ? number : NO_SEQUENCE;
}

static void keep_if_first(struct owner_search *s, struct slice ephemeral, int64_t session, int64_t sequence)
{
    if (s->session && s->sequence <= sequence) return;
    s->session = session;
    s->sequence = sequence;
    bytes_clear(&s->znode);
    bytes_put(&s->znode, ephemeral.p, (size_t)ephemeral.len);
}

void owner_search_add(struct owner_search *s, struct slice ephemeral, int64_t session, int32_t created)
{
    if (slice_equal(ephemeral, s->path)) keep_if_first(s, ephemeral, session, NO_SEQUENCE);
    struct slice name = below(s->path, ephemeral);
    if (slice_is_null(name)) return;

    bool is_child = !memchr(name.p, '/', (size_t)name.len);
    int64_t sequence = is_child ? znode_sequence(name, created) : NO_SEQUENCE;
    if (sequence != NO_SEQUENCE)
        keep_if_first(s, ephemeral, session, sequence);
    else if (s->n_others++ < SHOWN)
        bytes_printf(&s->others, "%s%.*s", s->others.len ? ", " : "", SLICE_ARG(ephemeral));
}

char *owner_search_problem(const struct owner_search *s)
{
    if (s->n_others == 0) return xstrdup("no session owns this path");
    return xasprintf("no session owns this path; name one of the ephemeral znodes below it: %.*s%s",
                     SLICE_ARG(bytes_slice(&s->others)), s->n_others > SHOWN ? " and more" : "");
}

void owner_search_free(struct owner_search *s)
{
    bytes_free(&s->znode);
    bytes_free(&s->others);
}
