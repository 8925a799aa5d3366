/* Writes the files with the list of members. */
#include "runtime/members_files.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "conf/change.h"
#include "conf/dynamic.h"

static char *list_path(const struct conf *c)
{
    return xasprintf("%s.dynamic.%" PRIx64, c->path, (uint64_t)c->membership.version);
}

/* `head` is written before the list. */
static int write_list(const struct conf *c, const char *path, const char *head, struct slice members, bool with_version,
                      char **why)
{
    struct bytes text = {0};
    bytes_printf(&text, "%s", head);
    conf_put_list(c, members, with_version, &text);
    int rc = text_replace(path, bytes_slice(&text), c->path, why);
    bytes_free(&text);
    return rc;
}

/* Reads the file again, because it may have changed since the server started. */
static int name_list(const struct conf *c, const char *list, char **why)
{
    struct bytes old, new = {0};
    char *whole = realpath(list, NULL);
    int rc = text_read(&old, c->path, "zoo.cfg", why);
    if (rc == 0) {
        conf_put_static(c, bytes_slice(&old), whole ? whole : list, &new);
        rc = text_replace(c->path, bytes_slice(&new), c->path, why);
    }
    text_free(&old);
    text_free(&new);
    free(whole);
    return rc;
}

static int write_next(const struct conf *c, char **why)
{
    /* An active list that zoo.cfg does not name has priority, because the log also contains a proposed one. */
    char *path = xasprintf("%s" CONF_NEXT, c->path);
    int rc;
    if (c->membership.version > c->filed_version)
        rc = write_list(c, path, CONF_NEXT_ACTIVE, slice_str(c->core.config_text), true, why);
    else if (c->core.next_text)
        rc = write_list(c, path, "", slice_str(c->core.next_text), true, why);
    else
        rc = text_remove(path, why);
    free(path);
    return rc;
}

int members_file(struct conf *c, enum members_step step, char **why)
{
    if (step == MEMBERS_NEXT) return write_next(c, why);
    if (c->membership.version == c->filed_version || !conf_is_listed(c)) return 0;
    char *list = list_path(c);
    int rc = step == MEMBERS_LIST ? write_list(c, list, "", slice_str(c->core.config_text), false, why)
                                  : name_list(c, list, why);
    if (rc == 0 && step == MEMBERS_NAMED) c->filed_version = c->membership.version;
    free(list);
    return rc;
}

int members_back_up(const struct conf *c, char **why)
{
    if (!c->core.reconfig || c->core.standalone || *c->dynamic_file != '\0') return 0;
    char *path = xasprintf("%s.bak", c->path);
    struct bytes text;
    int rc = text_read(&text, c->path, "zoo.cfg", why);
    if (rc == 0) rc = text_replace(path, bytes_slice(&text), c->path, why);
    text_free(&text);
    free(path);
    return rc;
}
