/* Reads, which are answered from this server's tree. Source: FinalRequestProcessor.java (3.8.0); docs/apache/client.md
 * 6, semantics.md 8, 11. */
#include "request/core_private.h"
#include "wire/java_text.h"

/* --- ephemerals --- */

static int32_t get_ephemerals(struct ask *a)
{
    struct path_request req;
    if (!path_request_get(&a->body, &req)) return ZK_MARSHALLING_ERROR;
    /* An empty prefix and "/" select all. */
    struct slice trimmed = req.path;
    while (trimmed.len > 0 && trimmed.p[trimmed.len - 1] <= ' ') trimmed.len--;
    while (trimmed.len > 0 && trimmed.p[0] <= ' ') trimmed = slice_of(trimmed.p + 1, (size_t)trimmed.len - 1);
    bool all = trimmed.len <= 0 || slice_equal(trimmed, SLICE_OF("/"));

    /* Apache filters a clone of the session's set. */
    struct path_list paths = {0};
    tree_list_ephemerals(a->tree, a->cl->session, &paths);
    if (is_weak(a->c->config, WEAK_CHILD_ORDER)) {
        java_keys_sort(paths.keys, paths.n, tree_ephemeral_bits(a->tree, a->cl->session));
        java_keys_sort(paths.keys, paths.n, java_bits_grown(JAVA_BITS_CLONE, paths.n));
    }

    size_t selected = 0;
    for (const struct java_key *key = paths.keys; key < paths.keys + paths.n; key++) {
        if (all || (key->len >= req.path.len && memcmp(key->p, req.path.p, (size_t)req.path.len) == 0))
            paths.keys[selected++] = *key;
    }
    java_keys_put(paths.keys, selected, a->out);
    path_list_free(&paths);
    return 0;
}

/* --- single reads --- */

static void read_set_watch(const struct ask *a, enum watch_table table, struct slice path)
{
    watch_add(a->c->watches, table, WATCH_ONCE, path, a->cl->to.id);
}

static void read_put_stat(struct bytes *b, const struct znode *n)
{
    struct zk_stat s;
    znode_stat(n, &s);
    jute_put_zk_stat(b, &s);
}

static int32_t exists(struct ask *a)
{
    struct path_watch_request req;
    if (!path_watch_request_get(&a->body, &req) || slice_is_null(req.path)) return ZK_MARSHALLING_ERROR;
    if (memchr(req.path.p, 0, (size_t)req.path.len)) return ZK_BAD_ARGUMENTS;
    const struct znode *n = tree_find(a->tree, req.path);
    if (n && !ask_allowed(a, n, PERM_READ)) return ZK_NO_AUTH;
    if (req.watch) read_set_watch(a, WATCH_DATA, req.path);
    if (!n) return ZK_NO_NODE;
    read_put_stat(a->out, n);
    return 0;
}

/* Reads path and watch flag of a request, and finds the znode if READ is allowed. */
static int32_t read_find_znode(struct ask *a, struct path_watch_request *req, const struct znode **n)
{
    if (!path_watch_request_get(&a->body, req) || slice_is_null(req->path)) return ZK_MARSHALLING_ERROR;
    *n = tree_find(a->tree, req->path);
    if (!*n) return ZK_NO_NODE;
    return ask_allowed(a, *n, PERM_READ) ? 0 : ZK_NO_AUTH;
}

static int32_t get_data(struct ask *a)
{
    struct path_watch_request req;
    const struct znode *n;
    int32_t err = read_find_znode(a, &req, &n);
    if (err != 0) return err;
    jute_put_string(a->out, znode_data(n));
    read_put_stat(a->out, n);
    if (req.watch) read_set_watch(a, WATCH_DATA, req.path);
    return 0;
}

static int32_t read_put_children(struct ask *a, bool with_stat)
{
    struct path_watch_request req;
    const struct znode *n;
    int32_t err = read_find_znode(a, &req, &n);
    if (err != 0) return err;
    if (is_weak(a->c->config, WEAK_CHILD_ORDER))
        znode_children_put_hashed(n, a->out);
    else
        znode_children_put(n, a->out);
    if (with_stat) read_put_stat(a->out, n);
    if (req.watch) read_set_watch(a, WATCH_CHILD, req.path);
    return 0;
}

static int32_t get_children(struct ask *a)
{
    return read_put_children(a, false);
}

static int32_t get_children2(struct ask *a)
{
    return read_put_children(a, true);
}

static int32_t get_acl(struct ask *a)
{
    struct path_request req;
    if (!path_request_get(&a->body, &req) || slice_is_null(req.path)) return ZK_MARSHALLING_ERROR;
    const struct znode *n = tree_find(a->tree, req.path);
    if (!n) return ZK_NO_NODE;
    if (!ask_allowed(a, n, PERM_READ | PERM_ADMIN)) return ZK_NO_AUTH;
    if (a->c->config->skip_acl)
        jute_put_vector(a->out, znode_acl(a->tree, n));
    else
        acl_put_redacted(&a->c->config->auth, a->out, znode_acl(a->tree, n), vector_trusted(buf_slice(a->cl->asker)));
    read_put_stat(a->out, n);
    return 0;
}

static int32_t ping(struct ask *a)
{
    (void)a;
    return 0;
}

static int32_t sync_path(struct ask *a)
{
    struct path_request req;
    if (!path_request_get(&a->body, &req)) return ZK_MARSHALLING_ERROR;
    java_string_put(a->out, req.path);
    return 0;
}

static int32_t count_children(struct ask *a)
{
    struct path_request req;
    if (!path_request_get(&a->body, &req) || slice_is_null(req.path)) return ZK_MARSHALLING_ERROR;
    const struct znode *n = tree_find(a->tree, req.path);
    if (!n) return ZK_NO_NODE;
    if (!ask_allowed(a, n, PERM_READ)) return ZK_NO_AUTH;
    /* For the path "" Apache also counts the root, under its other name "/". */
    bytes_i32(a->out, (int32_t)tree_descendants(a->tree, req.path) + (req.path.len == 0));
    return 0;
}

/* For a digest, only the user is returned; super has no name. */
static int32_t who_am_i(struct ask *a)
{
    struct vector ids = vector_trusted(buf_slice(a->cl->asker));
    struct cursor at = vector_elements(ids);
    bytes_i32(a->out, ids.count);
    for (int32_t i = 0; i < ids.count; i++) {
        struct identity who;
        jute_get_identity(&at, &who);
        const uint8_t *colon = who.id.len > 0 ? memchr(who.id.p, ':', (size_t)who.id.len) : NULL;
        if (slice_equal(who.scheme, SLICE_OF("digest")) && colon) who.id.len = (int32_t)(colon - who.id.p);
        if (slice_equal(who.scheme, SLICE_OF("super"))) who.id = SLICE_OF("");
        jute_put_identity(a->out, who);
    }
    return 0;
}

static int32_t multi_read(struct ask *a);

static answer_fn *answer_for(int32_t type)
{
    switch (type) {
    case OP_EXISTS: return exists;
    case OP_GET_DATA: return get_data;
    case OP_GET_CHILDREN: return get_children;
    case OP_GET_CHILDREN2: return get_children2;
    case OP_GET_ACL: return get_acl;
    case OP_PING: return ping;
    case OP_SYNC: return sync_path;
    case OP_GET_EPHEMERALS: return get_ephemerals;
    case OP_GET_ALL_CHILDREN_NUMBER: return count_children;
    case OP_MULTI_READ: return multi_read;
    case OP_WHO_AM_I: return who_am_i;
    case OP_SET_WATCHES: return answer_set_watches;
    case OP_SET_WATCHES2: return answer_set_watches2;
    case OP_ADD_WATCH: return answer_add_watch;
    case OP_REMOVE_WATCHES: return answer_remove_watches;
    case OP_CHECK_WATCHES: return answer_check_watches;
    default: return NULL;
    }
}

bool is_read(int32_t type)
{
    return answer_for(type) != NULL;
}

/* The same from these data, which are those at a zxid. Returns the error in the reply. */
static int32_t read_answer_from(struct core *c, struct client *cl, const struct request_header *h, struct cursor body,
                                const struct tree *tree, int64_t zxid)
{
    /* setWatches sends notifications before its reply, so the reply is built after the answer is known. */
    struct bytes response = {0};
    struct ask a = {c, cl, tree, body, &response, false};
    bool framed_late = h->type == OP_SET_WATCHES || h->type == OP_SET_WATCHES2;
    int32_t xid = h->type == OP_PING ? XID_PING : h->xid;
    if (framed_late) {
        int32_t err = answer_for(h->type)(&a);
        reply_header_only(c, cl, xid, zxid, err);
        return err;
    }
    size_t mark;
    a.out = reply_begin(c, cl, xid, zxid, 0, &mark);
    size_t header_end = bytes_waiting(a.out);
    int32_t err = answer_for(h->type)(&a);
    if (err != 0) {
        if (!a.keeps_body) a.out->len = a.out->head + header_end;
        be32_put(a.out->data + a.out->head + header_end - 4, (uint32_t)err);
    }
    reply_end(c, cl, a.out, mark);
    return err;
}

bool ask_allowed(const struct ask *a, const struct znode *n, int32_t perms)
{
    return a->c->config->skip_acl ||
           acl_allows(&a->c->config->auth, znode_acl(a->tree, n), perms, vector_trusted(buf_slice(a->cl->asker)));
}

/* --- multi read: each read succeeds or fails separately --- */

static bool multi_skip_read(int32_t type, struct cursor *body)
{
    struct path_watch_request req;
    struct cursor at = *body;
    if ((type != OP_GET_DATA && type != OP_GET_CHILDREN) || !path_watch_request_get(&at, &req)) return false;
    *body = at;
    return true;
}

/* Returns true if the request is well-formed and its operations are either all reads or all writes. */
static bool multi_read_is_valid(struct cursor body)
{
    int reads = 0, writes = 0;
    for (struct multi_header h; multi_header_get(&body, &h);) {
        struct slice path;
        int32_t made = h.type;
        if (h.done) return reads == 0 || writes == 0;
        if (multi_skip_read(h.type, &body))
            reads++;
        else if (multi_skip_write(&made, &body, &path) && made != OP_ERROR && (made != OP_CREATE_TTL || h.type == made))
            writes++;
        else
            return false;
    }
    return false;
}

enum { STAT_BYTES = 68 }; /* struct zk_stat */

/* Executes one read and ignores its watch flag. Subtracts the size of its data, or of the names of children, from
 * *left. Returns an error if it cannot be answered. */
static int32_t read_one(const struct ask *a, int32_t type, const struct path_watch_request *req, int64_t *left,
                        struct bytes *response)
{
    if (slice_is_null(req->path)) return ZK_MARSHALLING_ERROR;
    struct bytes one = {0}, unwatched = {0};
    path_watch_request_put(&unwatched, &(struct path_watch_request){req->path, false});
    struct ask sub = {a->c, a->cl, a->tree, cursor_slice(bytes_slice(&unwatched)), &one, false};
    int32_t err = answer_for(type)(&sub);
    size_t around = type == OP_GET_DATA ? sizeof(int32_t) + STAT_BYTES : sizeof(int32_t);
    if (err == 0) *left -= (int64_t)(one.len - around);
    if (*left >= 0) {
        multi_header_put(response, &(struct multi_header){err ? OP_ERROR : type, false, err});
        if (err != 0)
            bytes_i32(response, err);
        else
            bytes_put(response, one.data, one.len);
    }
    bytes_free(&one);
    bytes_free(&unwatched);
    return *left >= 0 ? 0 : ZK_BAD_ARGUMENTS;
}

/* Returns true if there are more operations than allowed. */
static bool multi_read_is_long(const struct ask *a)
{
    struct cursor body = a->body;
    struct path_watch_request req;
    int32_t n = 0, max = a->c->config->multi_read_ops;
    for (struct multi_header h; multi_header_get(&body, &h) && !h.done && path_watch_request_get(&body, &req);) n++;
    return max > 0 && n > max;
}

/* A malformed request is rejected. If an operation cannot be answered, the results before it are sent. */
static int32_t multi_read(struct ask *a)
{
    if (!multi_read_is_valid(a->body) || multi_lacks_acl(a->body)) return ZK_MARSHALLING_ERROR;
    if (multi_read_is_long(a)) return ZK_BAD_ARGUMENTS;
    a->keeps_body = true;
    int32_t err = 0;
    int64_t left = a->c->config->multi_read_bytes > 0 ? a->c->config->multi_read_bytes : INT64_MAX;
    for (struct multi_header h; err == 0 && multi_header_get(&a->body, &h) && !h.done;) {
        struct path_watch_request req;
        bool reads = h.type == OP_GET_DATA || h.type == OP_GET_CHILDREN;
        err = reads && path_watch_request_get(&a->body, &req) ? read_one(a, h.type, &req, &left, a->out)
                                                              : ZK_MARSHALLING_ERROR;
    }
    multi_header_put(a->out, &(struct multi_header){-1, true, -1});
    return err;
}

/* --- old reads --- */

/* For an injected fault, a client gets the data as they were before the last writes, as from a server that
 * has not applied them yet. */

void old_read_event(struct core *c, const struct event *e)
{
    enum { NOBODY = -1 };
    if (e->type == EV_READ_OLD) {
        c->old_reader = e->id;
        return;
    }
    if (c->old) tree_free(c->old);
    c->old = zab_tree_copy(c->zab);
    c->old_reader = NOBODY;
}

int64_t core_remembered(const struct core *c)
{
    return c->old ? tree_zxid(c->old) : -1;
}

/* Answers a read from the earlier data if that was requested. Returns false otherwise. */
static bool old_read_answer(struct core *c, struct client *cl, const struct request_header *h, struct cursor body)
{
    struct path_watch_request req;
    bool knows =
        h->type == OP_EXISTS || h->type == OP_GET_DATA || h->type == OP_GET_CHILDREN || h->type == OP_GET_CHILDREN2;
    struct cursor at = body;
    if (c->old_reader != cl->to.id || !knows || !path_watch_request_get(&at, &req) || slice_is_null(req.path))
        return false;
    int64_t zxid = tree_zxid(c->old);
    struct bytes unwatched = {0};
    path_watch_request_put(&unwatched, &(struct path_watch_request){req.path, false});
    int32_t err = read_answer_from(c, cl, h, cursor_slice(bytes_slice(&unwatched)), c->old, zxid);
    bytes_free(&unwatched);
    /* The watch would be set on the server that has the old data, which applies the other writes afterwards. */
    struct ask now = {c, cl, zab_tree(c->zab), body, NULL, false};
    if (req.watch) watch_since(&now, h->type, err, req.path, zxid);
    tree_free(c->old);
    c->old = NULL;
    return true;
}

void read_answer(struct core *c, struct client *cl, const struct request_header *h, struct cursor body)
{
    if (c->old && old_read_answer(c, cl, h, body)) return;
    read_answer_from(c, cl, h, body, zab_tree(c->zab), zab_zxid(c->zab));
}
