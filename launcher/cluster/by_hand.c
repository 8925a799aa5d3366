/* Finds servers that were started by hand. No connection is attempted. */
#include "launcher/cluster/by_hand.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/setup/write/write.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"

/* Returns the process that uses the data of the member: 0 if there is none, and -1 if its pid is unknown. */
static long server_pid(const struct member *m)
{
    if (!m->data_dir || !m->log_dir) return 0; /* its configuration is invalid */

    const struct member here = {.data_dir = member_path(m, m->data_dir), .log_dir = member_path(m, m->log_dir)};
    long pid = member_folder_user(&here);
    if (pid == 0) pid = member_unlocked_user(m);
    free(here.data_dir);
    free(here.log_dir);
    return pid;
}

/* Returns the line about n servers, which the caller frees. */
static char *describe(const int *ids, const long *pids, size_t n)
{
    struct bytes text = {0};
    put_server_names(&text, ids, n);
    bytes_printf(&text, n == 1 ? " was started by hand and is running" : " were started by hand and are running");

    const char *them = n == 1 ? "it" : "them";
    for (size_t i = 0; i < n; i++) {
        if (pids[i] > 0) continue;
        bytes_printf(&text, "; stop %s where you started %s", them, them);
        return bytes_text(&text);
    }

    struct advice stop = advice_new("kill", "%ld", pids[0]);
    for (size_t i = 1; i < n; i++) advice_add(&stop, "%ld", pids[i]);
    bytes_printf(&text, "; to stop %s", them);
    return advice_after(bytes_text(&text), stop);
}

char *by_hand_text(const struct cluster *c)
{
    if (attached_is(c)) return NULL;

    /* After a failure, the members that could be read are still checked. */
    struct cluster files = {.dir = xstrdup(c->dir), .name = xstrdup(c->name), .call = xstrdup(c->call)};
    char *why = NULL;
    cluster_read_members(&files, &why);
    free(why);

    int ids[MEMBERS_MOST];
    long pids[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < files.n; i++) {
        const struct member *m = &files.members[i];
        long pid = server_pid(m);
        if (pid == 0) continue;
        ids[n] = m->id;
        pids[n++] = pid;
    }
    cluster_free(&files);
    return n > 0 ? describe(ids, pids, n) : NULL;
}
