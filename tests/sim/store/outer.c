/* Puts the files of a server where layouts 1 and 2 have them, or where a copy puts them. It uses no code of the store.
 */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "tests/sim/store/machine.h"

static void delete_links(struct fs *fs, const char *dir)
{
    const struct inode *folder = fs_find(fs, dir);
    size_t i = 0;
    for (const char *name; (name = inode_name(folder, i));) {
        char *path = xasprintf("%s/%s", dir, name);
        if (strncmp(name, "log.", strlen("log.")) == 0 || strncmp(name, "snapshot.", strlen("snapshot.")) == 0)
            fs_unlink(fs, path); /* another name takes its index */
        else
            i++;
        free(path);
    }
}

static void move_out(struct fs *fs, const char *dir)
{
    static const char log[] = "log.sqlite";
    delete_links(fs, dir);

    char *inner = xasprintf("%s/version-2", dir);
    for (const char *name; (name = inode_name(fs_find(fs, inner), 0));) {
        bool is_log = strncmp(name, log, strlen(log)) == 0;
        char *from = xasprintf("%s/%s", inner, name);
        char *to = is_log ? xasprintf("%s/log.db%s", dir, name + strlen(log)) : xasprintf("%s/%s", dir, name);
        if (strncmp(name, "wal.", strlen("wal.")) != 0) fs_link(fs, from, to);
        fs_unlink(fs, from);
        free(from);
        free(to);
    }
    fs_unlink(fs, inner);
    free(inner);
}

void outer_arrange(struct machine *m)
{
    struct fs *fs = m->process.fs;
    move_out(fs, m->data_dir);
    if (strcmp(m->log_dir, m->data_dir) != 0) move_out(fs, m->log_dir);

    if (world_once_in(m->process.server->world, 2)) {
        fs_create(fs, MACHINE_SNAPSHOTS, true);
        fs_create(fs, MACHINE_DATA "/watch-version-2", true);
    }
    inode_sync(fs_find(fs, m->data_dir));
    inode_sync(fs_find(fs, m->log_dir));
}

/* --- copies that have followed the links --- */

static void copy_file(struct fs *fs, const char *dir, const char *from, const char *to)
{
    char *source = xasprintf("%s/%s", dir, from), *target = xasprintf("%s/%s", dir, to);
    fs_unlink(fs, target);
    if (fs_find(fs, source)) {
        size_t size = inode_size(fs_find(fs, source));
        char *content = xmalloc(size + 1);
        inode_read(fs_find(fs, source), content, size, 0);
        fs_create(fs, target, false);
        if (size > 0) inode_write(fs_find(fs, target), content, size, 0);
        inode_sync(fs_find(fs, target));
        free(content);
    }
    free(source);
    free(target);
}

void outer_copy(struct machine *m)
{
    struct fs *fs = m->process.fs;
    copy_file(fs, m->log_dir, "version-2/log.sqlite", "log.db");
    copy_file(fs, m->log_dir, "version-2/log.sqlite-wal", "log.db-wal");
    inode_sync(fs_find(fs, m->log_dir));
}
