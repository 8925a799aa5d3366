/* ACLs: matching them with client identities, validating them, and the table in which a tree stores them. */
#include "tree/acl.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/secret.h"
#include "base/xalloc.h"
#include "tree/dn.h"
#include "tree/java_set.h"
#include "tree/tree_private.h"
#include "wire/java_text.h"
#include "wire/proto.h"
#include "wire/user_digest.h"

static const struct slice auth_scheme = {(const uint8_t *)"auth", 4};
static const struct slice digest_scheme = {(const uint8_t *)"digest", 6};
static const struct slice ip_scheme = {(const uint8_t *)"ip", 2};
static const struct slice sasl_scheme = {(const uint8_t *)"sasl", 4};
static const struct slice super_scheme = {(const uint8_t *)"super", 5};
static const struct slice x509_scheme = {(const uint8_t *)"x509", 4};

/* --- matching --- */

static bool is_world_anyone(struct identity who)
{
    return slice_equal(who.scheme, SLICE_OF("world")) && slice_equal(who.id, SLICE_OF("anyone"));
}

/* Parses a decimal number like Integer.parseInt. Returns -1 if it is invalid or not within [0, max]. */
static int parse_number(struct slice s, int max)
{
    int32_t i = 0, v = 0;
    bool minus = s.len > 0 && s.p[0] == '-';
    if (s.len > 0 && (s.p[0] == '+' || minus)) i++;
    if (i >= s.len) return -1;
    for (; i < s.len; i++) {
        if (s.p[i] < '0' || s.p[i] > '9') return -1;
        v = v * 10 + (s.p[i] - '0');
        if (v > max) return -1;
    }
    return minus && v > 0 ? -1 : v;
}

/* Returns the part of s before the first `by`. s becomes the part after it, or null if there is none. */
static struct slice slice_cut(struct slice *s, char by)
{
    const uint8_t *at = s->len > 0 ? memchr(s->p, by, (size_t)s->len) : NULL;
    struct slice before = *s;
    if (!at) {
        *s = SLICE_NULL;
    } else {
        before.len = (int32_t)(at - s->p);
        *s = slice_of(at + 1, (size_t)(s->len - before.len - 1));
    }
    return before;
}

/* An IPv4 address with 4 bytes or an IPv6 address with 16. */
struct ip {
    int len;
    uint8_t bytes[16];
};

static bool parse_ipv4(struct slice s, struct ip *ip)
{
    ip->len = 4;
    for (int i = 0; i < 4; i++) {
        if (slice_is_null(s)) return false;
        int v = parse_number(slice_cut(&s, '.'), 255);
        if (v < 0) return false;
        ip->bytes[i] = (uint8_t)v;
    }
    return slice_is_null(s);
}

/* Parses 1 to 4 hexadecimal digits. Returns -1 for anything else. */
static int parse_group(struct slice s)
{
    int v = 0;
    if (s.len < 1 || s.len > 4) return -1;
    for (int32_t i = 0; i < s.len; i++) {
        int ch = s.p[i] | 0x20, digit = ch >= 'a' ? ch - 'a' + 10 : s.p[i] - '0';
        if (digit < 0 || digit > 15 || (ch >= 'a') != (digit > 9)) return -1;
        v = v << 4 | digit;
    }
    return v;
}

enum { GROUPS = 8 };

/* Parses groups separated by colons. Returns their number, or -1. */
static int parse_groups(struct slice s, int groups[GROUPS])
{
    int n = 0;
    while (s.len > 0) {
        int v = parse_group(slice_cut(&s, ':'));
        if (v < 0 || n == GROUPS || s.len == 0) return -1;
        groups[n++] = v;
    }
    return n;
}

/* Parses eight groups, or fewer with one "::" for the zero groups. Zones, dotted IPv4 parts and brackets are not
 * accepted. */
static bool parse_ipv6(struct slice s, struct ip *ip)
{
    int before[GROUPS], behind[GROUPS], n, tail = 0;
    int32_t gap = 0;
    while (gap + 1 < s.len && (s.p[gap] != ':' || s.p[gap + 1] != ':')) gap++;
    bool shortened = gap + 1 < s.len;
    n = parse_groups(slice_of(s.p, (size_t)(shortened ? gap : s.len)), before);
    if (shortened) tail = parse_groups(slice_of(s.p + gap + 2, (size_t)(s.len - gap - 2)), behind);
    if (n < 0 || tail < 0 || (shortened ? n + tail >= GROUPS : n != GROUPS)) return false;
    *ip = (struct ip){.len = 16};
    for (int i = 0; i < n + tail; i++) {
        int at = i < n ? i : GROUPS - tail + i - n, v = i < n ? before[i] : behind[i - n];
        ip->bytes[2 * at] = (uint8_t)(v >> 8);
        ip->bytes[2 * at + 1] = (uint8_t)v;
    }
    return true;
}

static bool parse_ip(struct slice s, struct ip *ip)
{
    return parse_ipv4(s, ip) || parse_ipv6(s, ip);
}

/* Parses "10.0.0.0/8" or "fe80::/10": an address and the number of its leading bits to compare. */
static bool parse_ip_range(struct slice s, struct ip *ip, int *bits)
{
    struct slice text = slice_cut(&s, '/');
    if (!parse_ip(text, ip)) return false;
    *bits = slice_is_null(s) ? 8 * ip->len : parse_number(s, 8 * ip->len);
    return *bits >= 0;
}

static bool ip_matches(struct slice id, struct slice range)
{
    struct ip have, want;
    int bits;
    if (!parse_ip_range(range, &want, &bits) || !parse_ip(id, &have) || have.len != want.len) return false;
    for (int i = 0; bits > 0; i++, bits -= 8) {
        int mask = bits >= 8 ? 0xff : 0xff << (8 - bits);
        if ((have.bytes[i] ^ want.bytes[i]) & mask) return false;
    }
    return true;
}

static bool equals_text(struct slice s, const char *text)
{
    return text && slice_equal(s, slice_str(text));
}

/* Returns true if a client's id matches the id of an ACL entry with the same scheme. */
static bool matches(const struct auth_rules *rules, struct slice scheme, struct slice have, struct slice want)
{
    if (slice_equal(scheme, ip_scheme)) return ip_matches(have, want);
    if (slice_equal(scheme, digest_scheme)) return secret_equal(have, want);
    if (slice_equal(scheme, sasl_scheme))
        return slice_equal(have, SLICE_OF("super")) || slice_equal(have, want) || equals_text(want, rules->sasl_any);
    return slice_equal(have, want) || equals_text(have, rules->x509_super);
}

static bool scheme_is_known(const struct auth_rules *rules, struct slice scheme)
{
    return slice_equal(scheme, ip_scheme) || (!rules->no_digest && slice_equal(scheme, digest_scheme)) ||
           (rules->sasl && slice_equal(scheme, sasl_scheme)) || (rules->x509 && slice_equal(scheme, x509_scheme));
}

static bool any_matches(const struct auth_rules *rules, struct identity who, struct vector ids)
{
    if (!scheme_is_known(rules, who.scheme)) return false;
    struct cursor at = vector_elements(ids);
    for (int32_t i = 0; i < ids.count; i++) {
        struct identity have;
        jute_get_identity(&at, &have);
        if (slice_equal(have.scheme, who.scheme) && matches(rules, who.scheme, have.id, who.id)) return true;
    }
    return false;
}

/* --- validation --- */

/* Requires exactly one colon and a non-empty second part; trailing colons are ignored. */
static bool digest_id_is_valid(struct slice id)
{
    while (id.len > 0 && id.p[id.len - 1] == ':') id.len--;
    const uint8_t *colon = id.len > 0 ? memchr(id.p, ':', (size_t)id.len) : NULL;
    return colon && !memchr(colon + 1, ':', (size_t)(id.p + id.len - colon - 1));
}

/* Accepts a Kerberos principal, "service/host@realm", or any name without an @. Source: KerberosName.java. */
static bool sasl_id_is_valid(struct slice id)
{
    if (id.len < 0) return false;
    int ats = 0, slashes = 0;
    for (int32_t i = 0; i < id.len; i++) {
        if (id.p[i] == '@')
            ats++;
        else if (id.p[i] == '/')
            slashes += ats == 0 ? 1 : 2; /* the realm must not contain a slash */
    }
    return ats == 0 || (ats == 1 && slashes <= 1);
}

static bool id_is_valid(const struct auth_rules *rules, struct identity who)
{
    struct ip ip;
    int bits;
    if (!scheme_is_known(rules, who.scheme)) return false;
    if (slice_equal(who.scheme, digest_scheme)) return digest_id_is_valid(who.id);
    if (slice_equal(who.scheme, ip_scheme)) return parse_ip_range(who.id, &ip, &bits);
    return slice_equal(who.scheme, sasl_scheme) ? sasl_id_is_valid(who.id) : dn_is_valid(who.id);
}

/* Returns true if Java's code would fail with a NullPointerException on this null id. */
static bool fails_on_null(const struct auth_rules *rules, struct identity who)
{
    return slice_is_null(who.id) && (slice_equal(who.scheme, SLICE_OF("world")) || scheme_is_known(rules, who.scheme));
}

static int32_t put_tidied(const struct auth_rules *rules, const struct acl_entry *e, struct vector ids,
                          struct bytes *out, int32_t *count)
{
    if (!slice_equal(e->who.scheme, auth_scheme)) {
        if (fails_on_null(rules, e->who)) return ZK_MARSHALLING_ERROR;
        if (!is_world_anyone(e->who) && !id_is_valid(rules, e->who)) return ZK_INVALID_ACL;
        bytes_i32(out, e->perms);
        jute_put_string(out, e->who.scheme);
        java_string_put(out, e->who.id);
        ++*count;
        return ZK_OK;
    }
    int32_t before = *count;
    struct cursor at = vector_elements(ids);
    for (int32_t i = 0; i < ids.count; i++) {
        struct identity who;
        jute_get_identity(&at, &who);
        /* An address is not an authentication, and super is not a real scheme. */
        if (slice_equal(who.scheme, ip_scheme) || !scheme_is_known(rules, who.scheme)) continue;
        jute_put_acl_entry(out, (struct acl_entry){e->perms, who});
        ++*count;
    }
    return *count > before ? ZK_OK : ZK_INVALID_ACL;
}

struct placed_entry {
    struct acl_entry e;
    struct slice encoded;
    int32_t place;
};

static int by_slice(struct slice x, struct slice y)
{
    if (x.len != y.len) return x.len < y.len ? -1 : 1;
    return x.len > 0 ? memcmp(x.p, y.p, (size_t)x.len) : 0;
}

static int by_entry_then_place(const void *a, const void *b)
{
    const struct placed_entry *x = a, *y = b;
    if (x->e.perms != y->e.perms) return x->e.perms < y->e.perms ? -1 : 1;
    int order = by_slice(x->e.who.scheme, y->e.who.scheme);
    if (order == 0) order = by_slice(x->e.who.id, y->e.who.id);
    return order != 0 ? order : x->place < y->place ? -1 : 1;
}

/* Returns false if Java's comparison of the entries would fail with a NullPointerException. Java compares an entry with
 * those kept before it by perms, scheme and id, until two differ. It fails on a null scheme that follows an entry with
 * the same perms, and on a null id that follows an entry with the same perms and scheme. Null sorts first. */
static bool all_comparable(const struct placed_entry *entries, size_t n)
{
    for (size_t i = 0; i < n;) {
        size_t end = i;
        int32_t first = entries[i].place;
        bool of_perms = slice_is_null(entries[i].e.who.scheme); /* then compare with all entries of the same perms */
        for (; end < n && entries[end].e.perms == entries[i].e.perms &&
               (of_perms || slice_equal(entries[end].e.who.scheme, entries[i].e.who.scheme));
             end++) {
            if (entries[end].place < first) first = entries[end].place;
        }
        size_t nulls = 0;
        for (size_t k = i; k < end; k++) {
            struct slice looked_at = of_perms ? entries[k].e.who.scheme : entries[k].e.who.id;
            if (!slice_is_null(looked_at)) break;
            nulls++;
            if (entries[k].place > first) return false;
        }
        i += of_perms ? nulls : end - i;
    }
    return true;
}

/* Returns an array that tells for each entry whether an equal one precedes it; the caller frees it. It sorts the
 * entries, because a request may contain tens of thousands. */
static bool *find_repeated(struct vector acl, bool *comparable)
{
    size_t n = (size_t)acl.count;
    bool *repeated = xcalloc(n, sizeof *repeated);
    struct placed_entry *entries = xmalloc(n * sizeof *entries);
    struct cursor at = vector_elements(acl);
    for (size_t i = 0; i < n; i++) {
        const uint8_t *from = at.p;
        jute_get_acl_entry(&at, &entries[i].e);
        entries[i].encoded = slice_of(from, (size_t)(at.p - from));
        entries[i].place = (int32_t)i;
    }
    qsort(entries, n, sizeof *entries, by_entry_then_place);
    for (size_t i = 1; i < n; i++) {
        repeated[entries[i].place] = slice_equal(entries[i].encoded, entries[i - 1].encoded);
    }
    *comparable = all_comparable(entries, n);
    free(entries);
    return repeated;
}

/* --- identities --- */

/* Converts between a hash code and the hash of a java_key. The conversion is its own inverse. */
static uint32_t spread(uint32_t hash)
{
    return hash ^ hash >> 16;
}

/* Sorts the identities as Apache ZooKeeper lists them: by the buckets of a hash table with its initial size. `whoAmI`
 * and the ACL scheme auth show this order. Source: ServerCnxn.authInfo, Id.hashCode(). */
static void sort_identities(struct bytes *ids)
{
    struct vector all = vector_trusted(bytes_slice(ids));
    size_t n = (size_t)all.count;
    struct java_key *keys = xmalloc(n * sizeof *keys);
    struct cursor at = vector_elements(all);
    for (size_t i = 0; i < n; i++) {
        const uint8_t *from = at.p;
        struct identity who;
        jute_get_identity(&at, &who);
        uint32_t hash = 37 * (37 * 17 + spread(java_key_of(who.scheme).hash)) + spread(java_key_of(who.id).hash);
        keys[i] = (struct java_key){from, (int32_t)(at.p - from), spread(hash)};
    }
    java_keys_sort(keys, n, JAVA_BITS_DEFAULT);

    struct bytes sorted = {0};
    bytes_i32(&sorted, all.count);
    for (size_t i = 0; i < n; i++) bytes_put(&sorted, keys[i].p, (size_t)keys[i].len);
    bytes_free(ids);
    *ids = sorted;
    free(keys);
}

static int32_t add_identity(struct bytes *ids, struct identity who)
{
    if (bytes_waiting(ids) == 0) bytes_i32(ids, 0);
    struct vector have = vector_trusted(bytes_slice(ids));
    struct cursor at = vector_elements(have);
    for (int32_t i = 0; i < have.count; i++) {
        struct identity other;
        jute_get_identity(&at, &other);
        if (slice_equal(other.scheme, who.scheme) && slice_equal(other.id, who.id)) return ZK_OK;
    }
    /* The identities are sent to the leader with each request, so they must fit into a frame. */
    if (bytes_waiting(ids) + (size_t)who.scheme.len + (size_t)who.id.len + 8 > JUTE_MAXBUFFER) return ZK_AUTH_FAILED;
    jute_put_identity(ids, who);
    be32_put(ids->data + ids->head, (uint32_t)have.count + 1);
    sort_identities(ids);
    return ZK_OK;
}

/* --- public functions --- */

/* Inline for acl_allows(), which runs for every request. */
static inline bool ids_have_scheme(struct vector ids, struct slice scheme)
{
    struct cursor at = vector_elements(ids);
    for (int32_t i = 0; i < ids.count; i++) {
        struct identity who;
        jute_get_identity(&at, &who);
        if (slice_equal(who.scheme, scheme)) return true;
    }
    return false;
}

bool acl_allows(const struct auth_rules *rules, struct vector acl, int32_t perms, struct vector ids)
{
    if (acl.count <= 0 || ids_have_scheme(ids, super_scheme)) return true;
    struct cursor at = vector_elements(acl);
    for (int32_t i = 0; i < acl.count; i++) {
        struct acl_entry e;
        jute_get_acl_entry(&at, &e);
        if ((e.perms & perms) == 0) continue;
        if (is_world_anyone(e.who) || any_matches(rules, e.who, ids)) return true;
    }
    return false;
}

int32_t acl_fixup(const struct auth_rules *rules, struct vector acl, struct vector ids, struct bytes *out)
{
    if (acl.count <= 0) return ZK_INVALID_ACL;
    size_t from = bytes_waiting(out);
    int32_t count = 0, err = ZK_OK;
    bool comparable;
    bool *repeated = find_repeated(acl, &comparable);
    struct cursor at = vector_elements(acl);
    bytes_i32(out, 0);
    if (!comparable) err = ZK_MARSHALLING_ERROR;
    for (int32_t i = 0; i < acl.count && err == ZK_OK; i++) {
        struct acl_entry e;
        jute_get_acl_entry(&at, &e);
        if (!repeated[i]) err = put_tidied(rules, &e, ids, out, &count);
        /* Many auth entries and many identities can multiply to more than a peer accepts. */
        if (bytes_waiting(out) - from > JUTE_MAXBUFFER) err = ZK_INVALID_ACL;
    }
    free(repeated);
    if (err == ZK_OK)
        be32_put(out->data + out->head + from, (uint32_t)count);
    else
        out->len = out->head + from;
    return err;
}

int32_t auth_add(const struct auth_rules *rules, struct bytes *ids, struct slice scheme, struct slice data)
{
    if (slice_equal(scheme, ip_scheme)) return ZK_OK;
    if (rules->x509 && slice_equal(scheme, x509_scheme))
        return auth_has(vector_trusted(bytes_slice(ids)), x509_scheme) ? ZK_OK : ZK_AUTH_FAILED;
    if (rules->no_digest || !slice_equal(scheme, digest_scheme) || slice_is_null(data)) return ZK_AUTH_FAILED;
    struct bytes digest = {0};
    int32_t err = ZK_AUTH_FAILED;
    if (!user_digest_put(&digest, rules->digest_algorithm, data)) goto out;
    err = ZK_OK;
    if (rules->super_digest && secret_equal(bytes_slice(&digest), slice_str(rules->super_digest))) {
        err = add_identity(ids, (struct identity){super_scheme, SLICE_OF("")});
    }
    if (err == ZK_OK) err = add_identity(ids, (struct identity){digest_scheme, bytes_slice(&digest)});
out:
    bytes_free(&digest);
    return err;
}

int32_t auth_add_x509(const struct auth_rules *rules, struct bytes *ids, struct slice subject)
{
    int32_t err = ZK_OK;
    if (rules->x509_super && slice_equal(subject, slice_str(rules->x509_super)))
        err = add_identity(ids, (struct identity){super_scheme, subject});
    return err == ZK_OK ? add_identity(ids, (struct identity){x509_scheme, subject}) : err;
}

int32_t auth_add_sasl(const struct auth_rules *rules, struct bytes *ids, struct slice user)
{
    int32_t err = add_identity(ids, (struct identity){sasl_scheme, user});
    for (const char *const *s = rules->sasl_supers; s && *s && err == ZK_OK; s++)
        if (slice_equal(user, slice_str(*s))) err = add_identity(ids, (struct identity){super_scheme, SLICE_OF("")});
    return err;
}

bool auth_has(struct vector ids, struct slice scheme)
{
    return ids_have_scheme(ids, scheme);
}

void auth_init(struct bytes *ids, struct slice address)
{
    bytes_clear(ids);
    bytes_i32(ids, 1);
    jute_put_identity(ids, (struct identity){ip_scheme, address});
}

void acl_put_redacted(const struct auth_rules *rules, struct bytes *b, struct vector acl, struct vector ids)
{
    if (acl.count <= 0 || acl_allows(rules, acl, PERM_ADMIN, ids)) {
        jute_put_vector(b, acl);
        return;
    }
    struct cursor at = vector_elements(acl);
    bytes_i32(b, acl.count);
    for (int32_t i = 0; i < acl.count; i++) {
        struct acl_entry e;
        jute_get_acl_entry(&at, &e);
        const uint8_t *colon = e.who.id.len > 0 ? memchr(e.who.id.p, ':', (size_t)e.who.id.len) : NULL;
        if (!colon || !slice_equal(e.who.scheme, digest_scheme)) {
            jute_put_acl_entry(b, e);
            continue;
        }
        size_t user = (size_t)(colon - e.who.id.p);
        bytes_i32(b, e.perms);
        jute_put_string(b, e.who.scheme);
        bytes_i32(b, (int32_t)user + 2);
        bytes_put(b, e.who.id.p, user);
        bytes_put(b, ":x", 2);
    }
}

/* --- the ACL table: each distinct ACL is stored once, and znodes refer to it by number --- */

#define WORLD_ANYONE 0, 0, 0, 5, 'w', 'o', 'r', 'l', 'd', 0, 0, 0, 6, 'a', 'n', 'y', 'o', 'n', 'e'
static const uint8_t world_all_raw[] = {0, 0, 0, 1, 0, 0, 0, PERM_ALL, WORLD_ANYONE};
static const uint8_t world_read_raw[] = {0, 0, 0, 1, 0, 0, 0, PERM_READ, WORLD_ANYONE};
const struct vector ACL_WORLD_ALL = {1, {world_all_raw, sizeof world_all_raw}};
const struct vector ACL_WORLD_READ = {1, {world_read_raw, sizeof world_read_raw}};
/* Marks an ACL whose content is missing. No client can set it, because the schemes of a request are validated. */
static const uint8_t awaited_raw[] = {0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0};
static const struct vector ACL_AWAITED = {1, {awaited_raw, sizeof awaited_raw}};

/* A larger id in a snapshot could make the counter overflow. */
#define ACL_ID_MAX (INT64_MAX / 2)

struct acl_row {
    struct acl_row *next; /* the next row with the same hash */
    int64_t id;
    size_t uses;
    uint32_t number;
    int32_t len;
    uint8_t encoded[];
};

static uint64_t row_hash(const struct acl_table *a, struct slice encoded)
{
    return hash_bytes(a->seed, encoded.p, (size_t)encoded.len);
}

static uint32_t number_take(struct acl_table *a)
{
    if (a->n_free > 0) return a->free[--a->n_free];
    if (a->n_rows == a->cap) {
        assert(a->cap < UINT32_MAX / 2);
        a->cap = a->cap > 0 ? a->cap * 2 : 8;
        a->rows = xrealloc(a->rows, a->cap * sizeof(struct acl_row *));
        a->free = xrealloc(a->free, a->cap * sizeof *a->free);
    }
    if (a->n_rows == 0) a->rows[a->n_rows++] = NULL; /* ACL_NUMBER_OPEN has no row */
    return a->n_rows++;
}

static struct acl_row *row_add(struct acl_table *a, int64_t id, struct slice encoded)
{
    struct acl_row *row = xmalloc(sizeof *row + (size_t)encoded.len);
    *row = (struct acl_row){.id = id, .number = number_take(a), .len = encoded.len};
    a->rows[row->number] = row;
    memcpy(row->encoded, encoded.p, (size_t)encoded.len);
    row->next = map_put(&a->by_hash, row_hash(a, encoded), row);
    map_put(&a->by_id, (uint64_t)id, row);
    if (id > a->last) a->last = id;
    a->size += sizeof row->id + (size_t)row->len;
    return row;
}

static struct slice row_slice(const struct acl_row *row)
{
    return slice_of(row->encoded, (size_t)row->len);
}

static struct acl_row *row_find(const struct acl_table *a, struct slice encoded)
{
    struct acl_row *row = map_get(&a->by_hash, row_hash(a, encoded));
    while (row && !slice_equal(row_slice(row), encoded)) row = row->next;
    return row;
}

bool acl_table_has(const struct acl_table *a, struct vector acl)
{
    return row_find(a, acl.raw) != NULL;
}

uint32_t acl_table_intern(struct acl_table *a, struct vector acl)
{
    if (acl.count < 0 || slice_equal(acl.raw, ACL_WORLD_ALL.raw)) return ACL_NUMBER_OPEN;
    struct acl_row *row = row_find(a, acl.raw);
    if (!row) row = row_add(a, a->last + 1, acl.raw);
    row->uses++;
    return row->number;
}

void acl_table_use(struct acl_table *a, uint32_t number)
{
    if (number != ACL_NUMBER_OPEN) a->rows[number]->uses++;
}

/* A fuzzy snapshot contains its ACLs before its znodes, so an ACL that was created during the snapshot is missing. The
 * replay of the transaction that created it sets it. */
bool acl_table_use_id(struct acl_table *a, int64_t id, uint32_t *number)
{
    *number = ACL_NUMBER_OPEN;
    if (id == ACL_OPEN) return true;
    if (!map_get(&a->by_id, (uint64_t)id) && !acl_table_load(a, id, ACL_AWAITED)) return false;
    struct acl_row *row = map_get(&a->by_id, (uint64_t)id);
    row->uses++;
    *number = row->number;
    return true;
}

bool acl_table_awaits(const struct acl_table *a, uint32_t number)
{
    return slice_equal(acl_table_get(a, number).raw, ACL_AWAITED.raw);
}

static void row_drop(struct acl_table *a, struct acl_row *row)
{
    uint64_t hash = row_hash(a, row_slice(row));
    struct acl_row *first = map_get(&a->by_hash, hash);
    if (first == row) {
        if (row->next)
            map_put(&a->by_hash, hash, row->next);
        else
            map_del(&a->by_hash, hash);
    } else {
        while (first->next != row) first = first->next;
        first->next = row->next;
    }
    map_del(&a->by_id, (uint64_t)row->id);
    a->rows[row->number] = NULL;
    a->free[a->n_free++] = row->number;
    a->size -= sizeof row->id + (size_t)row->len;
    free(row);
}

void acl_table_release(struct acl_table *a, uint32_t number)
{
    if (number == ACL_NUMBER_OPEN) return;
    struct acl_row *row = a->rows[number];
    assert(row && row->uses > 0);
    if (--row->uses == 0) row_drop(a, row);
}

bool acl_table_load(struct acl_table *a, int64_t id, struct vector acl)
{
    if (id < 1 || id > ACL_ID_MAX || acl.count < 0 || map_get(&a->by_id, (uint64_t)id)) return false;
    row_add(a, id, acl.raw);
    return true;
}

void acl_table_purge(struct acl_table *a)
{
    size_t n = 0, at = 0;
    struct acl_row **unused = xmalloc((a->by_id.count + 1) * sizeof(struct acl_row *));
    for (struct map_slot *s; (s = map_next(&a->by_id, &at));) {
        struct acl_row *row = s->value;
        if (row->uses == 0) unused[n++] = row;
    }
    while (n > 0) row_drop(a, unused[--n]);
    free(unused);
}

struct vector acl_table_get(const struct acl_table *a, uint32_t number)
{
    return number == ACL_NUMBER_OPEN ? ACL_WORLD_ALL : vector_trusted(row_slice(a->rows[number]));
}

int64_t acl_table_id(const struct acl_table *a, uint32_t number)
{
    return number == ACL_NUMBER_OPEN ? ACL_OPEN : a->rows[number]->id;
}

void acl_table_put(const struct acl_table *a, struct bytes *b)
{
    bytes_i32(b, (int32_t)a->by_id.count);
    size_t at = 0;
    for (struct map_slot *s; (s = map_next(&a->by_id, &at));) {
        const struct acl_row *row = s->value;
        bytes_i64(b, row->id);
        bytes_put(b, row->encoded, (size_t)row->len);
    }
}

void acl_table_free(struct acl_table *a)
{
    size_t at = 0;
    for (struct map_slot *s; (s = map_next(&a->by_id, &at));) free(s->value);
    map_free(&a->by_id);
    map_free(&a->by_hash);
    free(a->rows);
    free(a->free);
    *a = (struct acl_table){.seed = a->seed};
}
