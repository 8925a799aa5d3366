/* Reads the lessons, and marks the clusters that are for them. */
#include "launcher/page/lessons.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/page/pages.h"

json_t *lessons(void)
{
    const struct page *p = pages;
    while (strcmp(p->name, "lessons.json") != 0) p++;
    json_t *all = json_loadb((const char *)p->data, p->len, 0, NULL);
    assert(json_is_array(all));
    return all;
}

static char *mark_of(const char *dir)
{
    return xasprintf("%s/lessons", dir);
}

bool lessons_mark(const char *dir)
{
    char *path = mark_of(dir);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    free(path);
    return fd >= 0 && close(fd) == 0;
}

bool lessons_are_for(const char *dir)
{
    char *path = mark_of(dir);
    bool marked = access(path, F_OK) == 0;
    free(path);
    return marked;
}

int lessons_lock(const char *dir)
{
    char *path = mark_of(dir);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    free(path);

    /* A file system without locks still runs the lesson. */
    if (fd >= 0) flock(fd, LOCK_EX);
    return fd;
}
