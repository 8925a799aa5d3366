/* Changes the bytes that launcher/disks/damage_site.h has chosen. */
#include "launcher/cluster/file_damage.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/remedy.h"
#include "store/dir.h"
#include "store/layout.h"
#include "store/server_files.h"

static bool fail(const char *path, char **why)
{
    *why = xasprintf("cannot damage %s: %s; %s", path, strerror(errno), file_remedy(errno));
    return false;
}

/* Replaces a file by a copy if a save, another server or a backup has the same file. */
static bool make_private(const char *path, bool is_wal, char **why)
{
    struct stat st;
    if (lstat(path, &st) != 0) return fail(path, why);

    char *folder = dir_parent(path), *link = xasprintf("%s/" WAL_LINK, folder);
    char *copy = xasprintf("%s/" LOG_FILE ".tmp", folder);
    const nlink_t own_names = dir_same(path, link) ? 2 : 1;
    bool ok = S_ISREG(st.st_mode) && st.st_nlink <= own_names;

    /* The record of the durable frames is valid only for this inode, so a start would miss the damage in a copy. */
    if (!ok && is_wal) {
        *why = xasprintf("%s has a link elsewhere, which would be damaged as well; remove that link", path);
    } else if (!ok) {
        ok = dir_copy(path, copy, why) == 0 && dir_move(copy, path, why) == 0;
        if (!ok) dir_unlink(copy);
    }
    free(folder);
    free(link);
    free(copy);
    return ok;
}

static bool change(const struct damage_site *site, bool cuts, char **why)
{
    int fd = open(site->path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return fail(site->path, why);

    /* The bit is always cleared, so that a second call cannot restore it. */
    const uint8_t byte = (uint8_t)(site->byte & (site->byte - 1));
    bool ok = cuts ? ftruncate(fd, site->offset) == 0 : pwrite(fd, &byte, 1, site->offset) == 1;
    if (!ok) fail(site->path, why);
    close(fd);
    return ok;
}

struct disk_place member_engine_disk(const struct member *m)
{
    return (struct disk_place){m->data_dir, m->log_dir, m->engine == ENGINE_APACHE ? DISK_APACHE : DISK_SQLITE};
}

bool damage_inflict(const struct member *m, enum store_part part, bool cuts, struct damage_site *site, char **why)
{
    struct layout_locks locks;
    *site = (struct damage_site){0};
    bool ok = layout_lock(&locks, m->data_dir, m->log_dir, why) == 0;
    if (ok) ok = damage_find_site(member_engine_disk(m), part, cuts, site, why);
    if (ok) ok = make_private(site->path, site->is_wal, why);
    if (ok) ok = change(site, cuts, why);
    layout_unlock(&locks);
    return ok;
}
