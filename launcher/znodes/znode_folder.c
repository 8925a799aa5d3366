/* Reads znodes from a folder: each file is a znode with the bytes of the file, and each folder one without data. */
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/znodes/znode_file_private.h"
#include "os/files/file.h"
#include "os/files/folder.h"
#include "store/server_files.h"

/* A folder that is being read, and those above it. */
struct open_folder {
    const struct open_folder *above;
    dev_t dev;
    ino_t ino;
};

/* path begins after the folder. */
static struct file_znode *add(struct znode_file_reader *r, const char *path)
{
    struct file_znode *z = reading_add(r);
    z->path = xstrdup(path);
    reading_open_acl(r, z);
    const char *problem = reading_path_problem(path);
    if (problem) reading_wrong(r, z, xasprintf("this name cannot be used in a znode path: it %s; rename it", problem));
    return z;
}

static bool fail(struct znode_file_reader *r, const char *path, const char *problem)
{
    r->why = xasprintf("%s%s: %s", r->file, path, problem);
    return false;
}

static bool read_data(struct znode_file_reader *r, const char *path, const char *name, off_t size)
{
    struct bytes b = {0};
    if (size > JUTE_MAXBUFFER_MAX) return fail(r, path, "the file is larger than any znode can be (16 MB)");
    struct file_znode *z = add(r, path);
    bytes_room(&b, (size_t)size + 1); /* a folder may have many small files */
    int error = file_read(&b, name, JUTE_MAXBUFFER_MAX);
    z->data = bytes_slice(&b);
    z->has_data = true;
    return error == 0 || fail(r, path, strerror(error));
}

static bool read_level(struct znode_file_reader *r, const char *path, const struct open_folder *above);

/* Returns the remedy if a file contains znodes in a server's format, so that its bytes are not their data; else NULL.
 */
static const char *servers_file(const char *path)
{
    if (fnmatch("*/snapshot.*.db", path, 0) == 0 || fnmatch("*/" LOG_LINK, path, 0) == 0 ||
        fnmatch("*/" LOG_FILE, path, 0) == 0 || fnmatch("*/" APACHE_BARRIER, path, 0) == 0)
        return "this is the data folder of zkserver; use `up --like SOURCE --data-from DIR`";
    if (fnmatch("*/version-2/snapshot.*", path, 0) == 0 || fnmatch("*/version-2/log.*", path, 0) == 0)
        return "this is the data folder of Apache ZooKeeper; use `import --apache DIR`";
    return NULL;
}

/* Files whose names begin with a dot are left out, because editors, version control and Kubernetes create them. */
static bool read_entry(struct znode_file_reader *r, const char *path, const char *entry,
                       const struct open_folder *above)
{
    struct stat st;
    if (*entry == '.') return true;
    char *below = xasprintf("%s/%s", path, entry), *name = xasprintf("%s%s", r->file, below);
    bool ok;
    if (stat(name, &st) != 0) {
        ok = fail(r, below, strerror(errno));
    } else if (S_ISDIR(st.st_mode)) {
        struct file_znode *z = add(r, below);
        z->implied = true;
        z->data = slice_of(xcalloc(1, 1), 0);
        ok = read_level(r, below, above);
    } else if (servers_file(name)) {
        ok = fail(r, below, servers_file(name));
    } else if (S_ISREG(st.st_mode)) {
        ok = read_data(r, below, name, st.st_size);
    } else {
        ok = fail(r, below, "is neither a file nor a folder; remove it");
    }
    free(below);
    free(name);
    return ok;
}

/* path: that of the folder's znode, or "" for the top. */
static bool read_level(struct znode_file_reader *r, const char *path, const struct open_folder *above)
{
    char *name = xasprintf("%s%s", r->file, path);
    struct stat st = {0};
    struct folder_list entries = folder_list(name);
    int error = stat(name, &st) == 0 ? entries.error : errno;
    bool ok = error == 0 || fail(r, path, strerror(error));
    free(name);

    const struct open_folder level = {above, st.st_dev, st.st_ino};
    for (const struct open_folder *l = above; l && ok; l = l->above)
        if (l->dev == level.dev && l->ino == level.ino)
            ok = fail(r, path, "this symbolic link points to one of its parent folders; remove the link");

    for (size_t i = 0; ok && i < entries.n; i++) ok = read_entry(r, path, entries.names[i], &level);
    folder_list_free(&entries);
    return ok;
}

bool read_folder(struct znode_file_reader *r)
{
    return read_level(r, "", NULL);
}
