/* Runs a command beside the screen of `watch`, and reads its output. */
#include "launcher/tools/watch/watch_child.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/system/platform.h"
#include "launcher/system/spawn.h"
#include "os/clock.h"
#include "os/process/child.h"

/* The time in which `traffic` can close its sessions and delete its znodes. */
enum { EXIT_WITHIN_US = 3 * 1000 * 1000 };

bool watch_child_begin(struct watch_child *c, const char *dir, const char *line, char **why)
{
    int ends[2];
    if (!spawn_pipe(ends, why)) return false;

    char *program = platform_own_path(), **argv = xcalloc(strlen(line) + 4, sizeof *argv);
    size_t n = 0;
    argv[n++] = program ? program : xstrdup("pseudo-cluster");
    argv[n++] = xstrdup("-C");
    argv[n++] = xstrdup(dir);
    while ((argv[n] = take_word(&line))) n++;

    /* In its own group, the command gets no signal from the terminal, so it always exits in the same orderly way. */
    pid_t pid = spawn(&(struct spawn){.argv = argv,
                                      .in = SPAWN_DEV_NULL,
                                      .out = ends[1],
                                      .err = ends[1],
                                      .own_group = true,
                                      .ignores_none = true,
                                      .dies_with_parent = true},
                      why);
    while (n > 0) free(argv[--n]);
    free(argv);
    close(ends[1]);
    if (pid < 0) {
        close(ends[0]);
        return false;
    }

    fcntl(ends[0], F_SETFL, O_NONBLOCK);
    *c = (struct watch_child){.pid = pid, .output = ends[0]};
    return true;
}

static void reap(struct watch_child *c)
{
    child_wait(c->pid);
    close(c->output);
    bytes_free(&c->unread);
    *c = (struct watch_child){0};
}

char *watch_child_line(struct watch_child *c)
{
    enum { PIECE = 1024 };
    while (c->pid) {
        struct slice unread = bytes_slice(&c->unread);
        const uint8_t *end = unread.p ? memchr(unread.p, '\n', (size_t)unread.len) : NULL;
        if (end) {
            char *line = xasprintf("%.*s", (int)(end - unread.p), (const char *)unread.p);
            bytes_consume(&c->unread, (size_t)(end - unread.p) + 1);
            return line;
        }

        ssize_t n = read(c->output, bytes_room(&c->unread, PIECE), PIECE);
        if (n < 0) break;
        bytes_grew(&c->unread, (size_t)n);
        if (n == 0) reap(c);
    }
    return NULL;
}

void watch_child_stop(const struct watch_child *c)
{
    if (c->pid) kill(c->pid, SIGTERM);
}

void watch_child_end(struct watch_child *c)
{
    enum { POLL_MS = 100 };
    watch_child_stop(c);
    for (int64_t until_us = clock_us() + EXIT_WITHIN_US; c->pid && clock_us() < until_us;) {
        poll(&(struct pollfd){.fd = c->output, .events = POLLIN}, 1, POLL_MS);
        free(watch_child_line(c));
    }
    if (!c->pid) return;

    kill(c->pid, SIGKILL);
    reap(c);
}
