/* Reads the backups of other programs, which map each path to an object with the data in base64 and the ACL. Sources:
 * the class JSONProxy of zk-shell, and the class Backup of zoocreeper. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/znodes/znode_file_private.h"
#include "launcher/znodes/znode_text.h"
#include "wire/acl_text.h"

static const struct backup {
    const char *program, *data;
    const char
        *mark; /* a field that distinguishes it from the user's own data; NULL: it has only the data and "acls" */
} backups[] = {{"zk-shell", "content", NULL}, {"zoocreeper", "data", "czxid"}};

static const struct backup *backup_of(const json_t *value)
{
    for (const struct backup *b = backups; b < backups + sizeof backups / sizeof *backups; b++)
        if (json_object_get(value, b->data) && json_is_array(json_object_get(value, "acls")) &&
            (b->mark ? json_object_get(value, b->mark) != NULL : json_object_size(value) == 2))
            return b;
    return NULL;
}

static bool has_any(const json_t *object, const char *const *names)
{
    while (*names && !json_object_get(object, *names)) names++;
    return *names != NULL;
}

/* Returns true for an object with the data of a znode and one of its other properties. */
static bool describes_a_znode(const json_t *value)
{
    static const char *const data[] = {"data", "content", "value", "base64", NULL};
    static const char *const properties[] = {"acl", "acls", "stat", "czxid", "mzxid", "ephemeralOwner", NULL};
    return has_any(value, data) && has_any(value, properties);
}

/* Returns an entry as "scheme:id:perms", a new reference, or null. zk-shell nests the scheme and the id in "id". */
static json_t *entry_text(const json_t *entry)
{
    const json_t *nested = json_object_get(entry, "id"), *who = json_is_object(nested) ? nested : entry;
    const char *scheme = json_string_value(json_object_get(who, "scheme")),
               *id = json_string_value(json_object_get(who, "id"));
    const json_t *perms = json_object_get(entry, "perms");
    double bits = json_number_value(perms);
    if (!scheme || !id || !json_is_number(perms) || bits < 0 || bits > 31) return json_null();
    struct bytes b = {0};
    bytes_printf(&b, "%s:%s:", scheme, id);
    acl_perms_put(&b, (int32_t)bits);
    json_t *text = json_string(bytes_text(&b));
    bytes_free(&b);
    return text;
}

/* Returns the row that `export` would write for the znode, a new reference. An empty ACL states no ACL. */
static json_t *row_of(const struct backup *b, const json_t *value)
{
    json_t *row = json_object(), *data = json_object_get(value, b->data), *acl = json_array(), *entry;
    size_t i;
    json_array_foreach(json_object_get(value, "acls"), i, entry) json_array_append_new(acl, entry_text(entry));
    if (!json_is_null(data)) FIELD_SET(row, znode_object, base64, json_incref(data));
    if (json_array_size(acl)) FIELD_SET(row, znode_object, acl, json_incref(acl));
    if (json_number_value(json_object_get(value, "ephemeralOwner")) != 0)
        FIELD_SET(row, znode_object, kind, "ephemeral");
    json_decref(acl);
    return row;
}

/* Reads the counters of a zoocreeper backup. Its numbers were decoded as reals. Returns like reading_counters(). */
static char *take_counters(struct znode_file *f, struct file_znode *z, const json_t *value)
{
    static const char *const names[] = {"version", "cversion", "aversion"};
    json_t *stat = json_object();
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        json_t *counter = json_object_get(value, names[i]);
        double number = json_number_value(counter);
        bool fits = json_is_number(counter) && number >= INT32_MIN && number <= INT32_MAX;
        bool is_cversion = counter && strcmp(names[i], "cversion") == 0;
        if (is_cversion && (!fits || number != (double)(json_int_t)number))
            json_object_set(stat, names[i], counter); /* reading_counters() rejects it */
        else if (fits)
            json_object_set_new(stat, names[i], json_integer((json_int_t)number));
    }
    char *wrong = reading_counters(f, z, stat);
    json_decref(stat);
    return wrong;
}

enum backup_row backup_take(struct znode_file_reader *r, struct file_znode *z, const json_t *value)
{
    const struct backup *b = backup_of(value);
    if (!b && !describes_a_znode(value)) return BACKUP_NONE;
    if (b && znode_is_made_by_servers(z->path)) return BACKUP_SKIPPED;
    json_t *row = b ? row_of(b, value) : NULL;
    char *wrong = row ? reading_content(r->f, z, row) : NULL;
    z->is_from_backup = true;
    if (b && !wrong) wrong = take_counters(r->f, z, value);
    if (wrong) reading_wrong(r, z, xasprintf("in this backup of %s, %s", b->program, wrong));
    if (!b)
        reading_wrong(
            r, z,
            xstrdup("this JSON object looks like a znode in the backup format of an unknown tool. Convert the file to "
                    "a list of {\"path\", \"data\", \"acl\"}. If the object is meant as a znode's data, write it as a "
                    "string"));
    free(wrong);
    json_decref(row);
    return BACKUP_TAKEN;
}
