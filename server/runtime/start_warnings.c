/* Sends the warnings of a start to the process that waits for the server, which prints them in the user's terminal. */
#include <stdio.h>

#include "runtime/server.h"
#include "runtime/server_private.h"

/* A file that is no zoo.cfg causes a warning for each line. */
enum { WARNINGS_MOST = 20 };

void start_warning_send(void *server, const char *text)
{
    struct zkserver *s = server;
    if (s->mutes_warnings) return;

    size_t sent = s->n_start_warnings++;
    if (sent > WARNINGS_MOST) return;
    if (sent == WARNINGS_MOST) text = "further warnings are only in the server's log";

    if (s->ready_fd >= 0) dprintf(s->ready_fd, SERVER_WARNING "%s\n", text);
    if (s->supervision) s->supervision->warning(s->supervision, text);
}
