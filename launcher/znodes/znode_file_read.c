/* Reads znodes from a JSON file or a folder. It parses one row at a time, because a JSON object for each of a million
 * znodes would need too much memory. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text/base64.h"
#include "base/xalloc.h"
#include "client/hosts.h"
#include "launcher/system/text_file.h"
#include "launcher/terminal/progress.h"
#include "launcher/znodes/znode_file_private.h"
#include "launcher/znodes/znode_text.h"
#include "wire/acl_text.h"

enum { ONE_VALUE = JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL | JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK };

/* --- a znode --- */

bool znode_is_made_by_servers(const char *path)
{
    return strcmp(path, "/zookeeper") == 0 || strcmp(path, "/zookeeper/config") == 0;
}

const char *reading_path_problem(const char *path)
{
    size_t at;
    const char *problem = path_problem(path, false, &at);
    return !problem && znode_is_made_by_servers(path) ? "is created by the servers and cannot be imported" : problem;
}

static char *read_data(struct file_znode *z, const json_t *row)
{
    const json_t *data = json_object_get(row, "data"), *base64 = json_object_get(row, "base64");
    z->data = SLICE_NULL;
    z->has_data = data || base64;
    if (data && base64) return xstrdup("has both data and base64");
    if (base64) {
        struct bytes b = {0};
        bool ok = json_is_string(base64) && base64_get(&b, json_string_value(base64), json_string_length(base64));
        bytes_room(&b, 1);
        if (ok)
            z->data = bytes_slice(&b);
        else
            bytes_free(&b);
        return ok ? NULL : xstrdup("base64 is invalid");
    }
    if (!data || json_is_null(data)) return NULL;
    if (!json_is_string(data)) return xstrdup("data is neither a string nor null");
    size_t len = json_string_length(data);
    z->data = slice_of(xmemdup(json_string_value(data), len + 1), len);
    return NULL;
}

static bool put_entry(struct bytes *b, const char *text)
{
    char *wrong = acl_entry_parse(b, text, strlen(text));
    bool ok = !wrong;
    free(wrong);
    return ok;
}

/* Returns the shared copy of an ACL; takes ownership of raw. Even a large file has only a few different ACLs. */
static const struct file_acl *keep_acl(struct znode_file *f, struct bytes *raw, size_t place)
{
    uint64_t hash = hash_bytes(1, raw->data, raw->len);
    struct file_acl *first = map_get(&f->acls, hash);
    for (struct file_acl *a = first; a; a = a->next) {
        if (!slice_equal(bytes_slice(&a->raw), bytes_slice(raw))) continue;
        bytes_free(raw);
        return a;
    }
    struct file_acl *made = xcalloc(1, sizeof *made);
    *made = (struct file_acl){.next = first, .raw = *raw, .place = place};
    map_put(&f->acls, hash, made);
    return made;
}

static char *read_acl(struct znode_file *f, struct file_znode *z, const json_t *list)
{
    size_t n = json_array_size(list);
    struct bytes raw = {0};
    char *wrong = list && n == 0 ? xstrdup("acl is not a list with at least one entry") : NULL;
    z->has_acl = list != NULL;
    bytes_i32(&raw, list ? (int32_t)n : 1);
    if (!list) put_entry(&raw, "world:anyone:cdrwa");
    for (size_t i = 0; i < n && !wrong; i++) {
        const char *text = json_string_value(json_array_get(list, i));
        if (!text || !put_entry(&raw, text))
            wrong = xasprintf(
                "acl[%zu] is not of the form scheme:id:perms, where perms consists of the letters c, d, r, w and a", i);
    }
    if (wrong)
        bytes_free(&raw);
    else
        z->acl = keep_acl(f, &raw, z->place);
    return wrong;
}

static char *read_kind(struct file_znode *z, const json_t *row)
{
    static const struct {
        const char *name;
        int32_t mode;
    } kinds[] = {{"persistent", MODE_PERSISTENT},
                 {"ephemeral", MODE_EPHEMERAL},
                 {"container", MODE_CONTAINER},
                 {"ttl", MODE_TTL}};
    const json_t *kind = json_object_get(row, "kind"), *ttl = json_object_get(row, "ttl");
    bool known = !kind;
    for (size_t i = 0; kind && i < sizeof kinds / sizeof *kinds; i++) {
        if (!json_is_string(kind) || strcmp(json_string_value(kind), kinds[i].name) != 0) continue;
        z->mode = kinds[i].mode;
        known = true;
    }
    if (!known) return xstrdup("the field kind must be persistent, ephemeral, container or ttl");
    if ((z->mode == MODE_TTL) != (ttl != NULL))
        return xstrdup("the field ttl is required if the kind is ttl, and is not allowed otherwise");
    z->ttl = json_integer_value(ttl);
    if (ttl && (z->ttl < 1 || z->ttl > TTL_MAX))
        return xasprintf("the field ttl must be between 1 and %lld ms", (long long)TTL_MAX);
    return NULL;
}

char *reading_content(struct znode_file *f, struct file_znode *z, const json_t *row)
{
    char *wrong = read_data(z, row);
    if (!wrong) wrong = read_acl(f, z, json_object_get(row, "acl"));
    return wrong ? wrong : read_kind(z, row);
}

/* Reads a znode from a JSON object. Returns NULL, or an error message that the caller frees. */
static char *read_znode(struct znode_file *f, struct file_znode *z, json_t *row)
{
    static const char *const known[] = {"path", "data", "base64", "acl", "kind", "ttl", "owner", "stat"};
    const char *key;
    json_t *value;
    if (!json_is_object(row)) return xstrdup("is not an object");
    json_object_foreach(row, key, value)
    {
        bool good = false;
        for (size_t i = 0; i < sizeof known / sizeof *known; i++) good |= strcmp(key, known[i]) == 0;
        if (!good) return xasprintf("has an unknown field '%s'", key);
    }
    const json_t *path = json_object_get(row, "path");
    if (!json_is_string(path)) return xstrdup("has no path");
    z->path = xstrdup(json_string_value(path));
    const char *problem =
        strlen(z->path) != json_string_length(path) ? "contains a zero byte" : reading_path_problem(z->path);
    if (problem) return xstrdup(problem);
    char *wrong = reading_counters(f, z, json_object_get(row, "stat"));
    return wrong ? wrong : reading_content(f, z, row);
}

/* Sorts parents before children, because a parent's path is a prefix of its children's paths. */
static int by_path(const void *a, const void *b)
{
    return strcmp(((const struct file_znode *)a)->path, ((const struct file_znode *)b)->path);
}

/* --- the file --- */

/* Parses a string that contains only ASCII and no escapes. *at must point to the opening quote. Returns the bytes
 * between the quotes, or NULL for another string. */
static const char *plain_text(const char **at, const char *end, size_t *len)
{
    const char *from = *at + 1, *p = from;
    if (*at == end || **at != '"') return NULL;
    while (p < end && (signed char)*p >= ' ' && *p != '"' && *p != '\\') p++;
    if (p == end || *p != '"') return NULL;
    *at = p + 1;
    *len = (size_t)(p - from);
    return from;
}

static char *copy_text(const char *from, size_t len)
{
    char *copy = xmemdup(from, len + 1); /* includes the closing quote, which is replaced by the terminator */
    copy[len] = '\0';
    return copy;
}

/* Parses a row that has only path and data, as most rows do. This takes a tenth of the time of a general JSON parser.
 * Returns false for other or invalid rows; nothing is consumed then. */
static bool read_plain_row(struct znode_file_reader *r, struct file_znode *z)
{
    const char *begin = r->at, *path = NULL, *data = NULL;
    size_t path_len = 0, data_len = 0;
    int c = reading_next(r) == '{' ? ',' : -1;
    while (c == ',') {
        size_t len, value_len;
        r->at++;
        reading_next(r);
        const char *key = plain_text(&r->at, r->end, &len), *value = NULL;
        if (key && len == 4 && reading_next(r) == ':') {
            r->at++;
            reading_next(r);
            value = plain_text(&r->at, r->end, &value_len);
        }
        c = value ? reading_next(r) : -1;
        if (value && !path && memcmp(key, "path", 4) == 0) {
            path = value;
            path_len = value_len;
        } else if (value && !data && memcmp(key, "data", 4) == 0) {
            data = value;
            data_len = value_len;
        } else {
            c = -1;
        }
    }
    if (c == '}' && path) z->path = copy_text(path, path_len);
    if (!z->path || r->wrong || reading_path_problem(z->path)) {
        free(z->path);
        z->path = NULL;
        r->at = begin;
        return false;
    }
    r->at++;
    z->has_data = data != NULL;
    if (data) z->data = slice_of(copy_text(data, data_len), data_len);
    reading_open_acl(r, z);
    return true;
}

static bool read_rows(struct znode_file_reader *r)
{
    struct znode_file *f = r->f;
    r->at++;
    for (int c = reading_next(r); c != ']'; c = reading_next(r)) {
        if (f->n && c != ',') return reading_fail(r, "',' or ']' expected");
        if (f->n) r->at++;
        reading_next(r);
        struct file_znode *z = reading_add(r);
        if (read_plain_row(r, z)) continue;
        const char *from = r->at;
        json_t *row = reading_value(r);
        if (!row) return false;
        if (f->form == ZNODES_LIST && json_is_object(row)) row_take_value(row, from);
        char *wrong = r->wrong ? NULL : read_znode(f, z, row);
        if (wrong) reading_wrong(r, z, wrong);
        json_decref(row);
    }
    r->at++;
    return true;
}

/* Reads a list of znodes that is not in an object: people write it by hand. */
static bool read_list(struct znode_file_reader *r)
{
    r->f->form = ZNODES_LIST;
    return read_rows(r) && (reading_next(r) == -1 || reading_fail(r, "unexpected text after the last ']'"));
}

/* Reads the file's object; its znodes are parsed row by row. Returns false with r->why if it is not valid JSON. */
static bool read_fields(struct znode_file_reader *r)
{
    int c = reading_next(r);
    if (c == '[') return read_list(r);
    if (c == '/' || c == '#') return reading_fail(r, "JSON has no comments; remove this line");
    if (c != '{') return reading_fail(r, c == -1 ? "the file is empty" : "'{' or '[' expected");
    r->at++;
    if (reading_next(r) == '"' && r->end - r->at > 1 && r->at[1] == '/') return read_by_path(r);
    for (c = reading_next(r); c != '}'; c = reading_next(r)) {
        if (json_object_size(r->head) + r->has_rows) {
            if (c != ',') return reading_fail(r, "',' or '}' expected");
            r->at++;
            c = reading_next(r);
        }
        if (c != '"') return reading_fail(r, "field name in quotes expected");
        json_t *name = reading_value(r);
        if (!name) return false;
        char *key = xstrdup(json_string_value(name));
        bool whole = strlen(key) == json_string_length(name);
        json_decref(name);
        bool rows = strcmp(key, "znodes") == 0, twice = rows ? r->has_rows : json_object_get(r->head, key) != NULL;
        bool ok = reading_next(r) != ':' ? reading_fail(r, "':' expected")
                  : !whole               ? reading_fail(r, "the field name contains a zero byte")
                                         : !twice || reading_fail(r, "duplicate field");
        if (ok) r->at++;
        if (ok && rows && reading_next(r) == '[') {
            ok = r->has_rows = read_rows(r);
        } else if (ok) {
            json_t *value = reading_value(r);
            ok = value != NULL;
            json_object_set_new(r->head, key, value);
        }
        free(key);
        if (!ok) return false;
    }
    r->at++;
    return reading_next(r) == -1 || reading_fail(r, "unexpected text after the last '}'");
}

struct file_znode *reading_add(struct znode_file_reader *r)
{
    struct znode_file *f = r->f;
    if (f->n == r->room) f->list = xrealloc(f->list, (r->room = r->room ? 2 * r->room : 64) * sizeof *f->list);
    struct file_znode *z = &f->list[f->n];
    *z = (struct file_znode){.place = f->n++, .data = SLICE_NULL};
    progress_at(f->n, 0);
    return z;
}

void reading_wrong(struct znode_file_reader *r, const struct file_znode *z, char *problem)
{
    char *name = r->wrong ? NULL : znode_file_name(r->f, z);
    if (name) r->wrong = xasprintf("%s%s%s: %s", r->f->folder ? "" : r->file, r->f->folder ? "" : ": ", name, problem);
    free(name);
    free(problem);
}

void reading_open_acl(struct znode_file_reader *r, struct file_znode *z)
{
    if (!r->open_acl) free(read_acl(r->f, z, NULL));
    if (!r->open_acl) r->open_acl = z->acl;
    z->acl = r->open_acl;
}

static char *check_head(const struct znode_file_reader *r)
{
    if (r->f->form != ZNODES_EXPORTED) return NULL;
    const json_t *format = json_object_get(r->head, "format"), *version = json_object_get(r->head, "version");
    void *first = json_object_iter((json_t *)r->head);
    if (!format && !r->has_rows && json_is_string(json_object_get(r->head, "path")))
        return xasprintf("%s: znodes with the field \"path\" must be in a list, for example [{\"path\": \"/app\"}]",
                         r->file);
    if (!format && !r->has_rows && first)
        return xasprintf("%s: \"%s\" is not a path; paths begin with '/', for example {\"/app/config\": \"text\"}",
                         r->file, json_object_iter_key(first));
    if (!json_is_string(format) || strcmp(json_string_value(format), ZNODES_FORMAT) != 0 || !r->has_rows)
        return xasprintf("%s: the file needs \"format\": \"" ZNODES_FORMAT "\" and a list \"znodes\"", r->file);
    /* Some editors change the number to 1.0 or "1". */
    double number = json_number_value(version);
    if (json_is_string(version) && strcmp(json_string_value(version), "1") == 0) number = 1;
    if (number == (double)ZNODES_VERSION) return NULL;
    return json_is_number(version)
               ? xasprintf("%s: version %g is not supported; this version of pseudo-cluster reads version %d", r->file,
                           number, ZNODES_VERSION)
               : xasprintf("%s: the file needs \"version\": %d", r->file, ZNODES_VERSION);
}

int reading_next(struct znode_file_reader *r)
{
    while (r->at < r->end && (*r->at == ' ' || *r->at == '\t' || *r->at == '\r' || *r->at == '\n')) r->at++;
    return r->at < r->end ? (unsigned char)*r->at : -1;
}

json_t *reading_value(struct znode_file_reader *r)
{
    json_error_t e;
    /* The text of a number is used as it is, so it may have any size. */
    size_t flags = r->f->form == ZNODES_BY_PATH ? ONE_VALUE | JSON_DECODE_INT_AS_REAL : ONE_VALUE;
    json_t *v = json_loadb(r->at, (size_t)(r->end - r->at), flags, &e);
    if (v) {
        r->at += e.position;
        return v;
    }
    if (e.position > 0 && e.position <= r->end - r->at) r->at += e.position - 1;
    reading_fail(r, e.text);
    return NULL;
}

bool reading_fail(struct znode_file_reader *r, const char *problem)
{
    size_t line = 1, column = 1;
    for (const char *p = r->begin; p < r->at; p++) {
        column = *p == '\n' ? 1 : column + 1;
        line += *p == '\n';
    }
    r->why = xasprintf("%s:%zu:%zu: %s", r->file, line, column, problem);
    return false;
}

static char *check_twice(const struct znode_file *f, const char *file)
{
    for (size_t i = 1; i < f->n; i++) {
        const struct file_znode *a = &f->list[i - 1], *b = &f->list[i];
        if (strcmp(a->path, b->path) != 0) continue;
        if (f->form == ZNODES_BY_PATH) return xasprintf("%s: %s occurs twice; remove one of them", file, b->path);
        const char *list = f->form == ZNODES_LIST ? "" : "znodes";
        return xasprintf("%s: %s[%zu] and %s[%zu] are both %s", file, list, a->place, list, b->place, b->path);
    }
    return NULL;
}

/* --- files --- */

/* Sorts the znodes after all have been read. Returns NULL, or an error message that the caller frees. */
static char *check_all(struct znode_file_reader *r)
{
    struct znode_file *f = r->f;
    char *why = r->wrong;
    r->wrong = NULL;
    if (why) return why;
    if (f->n > 1) qsort(f->list, f->n, sizeof *f->list, by_path);
    why = check_twice(f, r->file);
    if (!why && f->form != ZNODES_EXPORTED && f->n == 0) why = xasprintf("%s: contains no znodes", r->file);
    if (!why && f->form != ZNODES_EXPORTED) why = add_missing_parents(r);
    return why;
}

static int parse_folder(struct znode_file *f, const char *file, char **why)
{
    size_t len = strlen(file);
    while (len > 0 && file[len - 1] == '/') len--;
    f->form = ZNODES_FOLDER;
    f->folder = len ? xasprintf("%.*s", (int)len, file) : xstrdup("/.");
    struct znode_file_reader r = {.f = f, .file = f->folder};
    if (read_folder(&r)) r.why = check_all(&r);
    if (!r.why) return 0;
    *why = r.why;
    znode_file_free(f);
    return -1;
}

int znode_file_read(struct znode_file *f, const char *file, char **why)
{
    struct bytes text = {0};
    struct stat st;
    *f = (struct znode_file){0};
    progress_begin("reading %s", file);
    bool folder = strcmp(file, "-") != 0 && stat(file, &st) == 0 && S_ISDIR(st.st_mode);
    int rc = folder ? parse_folder(f, file, why) : text_file_read(&text, file, why);
    if (rc == 0 && !folder) rc = znode_file_parse(f, file, &text, why);
    progress_end();
    return rc;
}

int znode_file_parse(struct znode_file *f, const char *file, struct bytes *text, char **why)
{
    struct znode_file_reader r = {.f = f, .file = file, .text = *text, .head = json_object()};
    *f = (struct znode_file){0};
    *text = (struct bytes){0};
    r.begin = r.at = bytes_waiting(&r.text) ? (const char *)r.text.data + r.text.head : "";
    r.end = r.at + bytes_waiting(&r.text);
    if (read_fields(&r)) r.why = check_head(&r);
    if (!r.why) r.why = check_all(&r);
    char *wrong = r.why ? NULL : reading_root_sequence(f, json_object_get(r.head, "root_sequence"));
    if (wrong) r.why = xasprintf("%s: %s", file, wrong);
    free(wrong);
    free(r.wrong);
    json_decref(r.head);
    bytes_free(&r.text);
    if (!r.why) return 0;
    *why = r.why;
    znode_file_free(f);
    return -1;
}

char *znode_file_name(const struct znode_file *f, const struct file_znode *z)
{
    const char *path = z->path ? z->path : "", *blank = *path ? " " : "";
    switch (z->implied ? ZNODES_BY_PATH : f->form) {
    case ZNODES_EXPORTED: return xasprintf("znodes[%zu]%s%s", z->place, blank, path);
    case ZNODES_LIST: return xasprintf("[%zu]%s%s", z->place, blank, path);
    case ZNODES_FOLDER: return xasprintf("%s%s", f->folder, path);
    case ZNODES_BY_PATH: break;
    }
    return xstrdup(path);
}

void znode_file_free(struct znode_file *f)
{
    for (size_t i = 0; i < f->n; i++) {
        free(f->list[i].path);
        free((void *)f->list[i].data.p);
    }
    free(f->list);
    free(f->folder);
    free(f->wrong_stat);
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&f->acls, &at));) {
        for (struct file_acl *a = slot->value, *next; a; a = next) {
            next = a->next;
            bytes_free(&a->raw);
            free(a);
        }
    }
    map_free(&f->acls);
    *f = (struct znode_file){0};
}
