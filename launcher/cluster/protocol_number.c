/* Writes and compares the number of the protocol. */
#include "launcher/cluster/protocol_number.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/control_client.h"
#include "launcher/terminal/advice.h"
#include "os/files/file.h"

enum { FILE_BYTES_MOST = 64 };

bool protocol_number_write(void)
{
    FILE *file = fopen(PROTOCOL_PATH, "w");
    if (!file) return false;

    bool is_written = fprintf(file, "%d %ld\n", PROTOCOL_NUMBER, (long)getpid()) > 0;
    return fclose(file) == 0 && is_written;
}

/* Appends a file of the cluster, or nothing if it cannot be read. */
static void put_file(struct bytes *b, const struct cluster *c, const char *inside)
{
    char *path = cluster_path(c, inside);
    file_read(b, path, FILE_BYTES_MOST);
    free(path);
}

/* The pid shows that the file is not that of a killed supervisor. A supervisor empties its lock file when it exits. */
static bool files_show_other_number(const struct cluster *c)
{
    struct bytes pid = {0}, found = {0};
    put_file(&pid, c, LOCK_PATH);
    put_file(&found, c, PROTOCOL_PATH);

    char *expected = xasprintf("%d %s", PROTOCOL_NUMBER, bytes_text(&pid));
    bool is_other = pid.len > 0 && strcmp(bytes_text(&found), expected) != 0;
    free(expected);
    bytes_free(&found);
    bytes_free(&pid);
    return is_other;
}

bool protocol_number_check(const struct cluster *c, char **why)
{
    /* While a supervisor starts or exits, its files are incomplete. So they count only if it listens before and after
     * they are read. The first reading saves the connections in the usual case. */
    bool is_other =
        files_show_other_number(c) && control_listens(c) && files_show_other_number(c) && control_listens(c);
    if (!is_other) return true;

    bool is_attached = attached_is(c);
    struct advice again = advice_new(c->call, "down");
    if (!is_attached) advice_then(&again, c->call, "up");
    *why = advice_after(xasprintf("another version of pseudo-cluster has started the cluster %s; %s", c->name,
                                  is_attached ? "to detach it, so that you can attach it again"
                                              : "to restart the cluster with its data"),
                        again);
    return false;
}
