/* Starts several servers with one zkserver process, which forks them. server/runtime/forkserver.c is the other side and
 * documents the messages. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "launcher/supervisor/process/children.h"
#include "launcher/system/platform.h"

void forks_begin(struct supervisor *s, size_t n)
{
    /* Space for the path of a server's configuration, which `ps` shows after the fork. */
    static char room[] = "                                        ";
    const struct timeval patience = {5, 0};
    char *why = NULL, *command[] = {(char *)s->zkserver, "start-foreground", room, NULL};
    int pair[2];
    if (n < 2 || s->forks.fd >= 0 || !platform_adopt_orphans()) return;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET, 0, pair) != 0) return;
    fcntl(pair[0], F_SETFD, FD_CLOEXEC);
    fcntl(pair[1], F_SETFD, FD_CLOEXEC);
    setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    setenv(FORKS_VARIABLE, getenv(CHANNEL_VARIABLE), 1);
    bool started = child_start(command, "/dev/null", pair[1], &why) > 0;
    unsetenv(FORKS_VARIABLE);
    free(why);
    close(pair[1]);
    s->forks.fd = pair[0];
    if (!started) forks_end(s);
}

static bool send_request(int fd, const char *cfg, const int with[2])
{
    union {
        struct cmsghdr head;
        char room[CMSG_SPACE(2 * sizeof(int))];
    } fds = {0};
    struct iovec text = {(char *)cfg, strlen(cfg)};
    struct msghdr m = {.msg_iov = &text, .msg_iovlen = 1, .msg_control = &fds, .msg_controllen = sizeof fds};
    struct cmsghdr *c = CMSG_FIRSTHDR(&m);
    c->cmsg_level = SOL_SOCKET;
    c->cmsg_type = SCM_RIGHTS;
    c->cmsg_len = CMSG_LEN(2 * sizeof(int));
    memcpy(CMSG_DATA(c), with, 2 * sizeof(int));
    return sendmsg(fd, &m, 0) == (ssize_t)text.iov_len;
}

bool forkserver_request(struct server *v, int channel)
{
    struct forks *f = &v->of->forks;
    int log = f->fd >= 0 ? open(v->member->log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666) : -1;
    bool ok = log >= 0 && send_request(f->fd, v->member->cfg, (int[]){channel, log});
    if (log >= 0) close(log);
    if (!ok) return false;
    f->asked[f->n].server = v;
    f->asked[f->n].starter = v->of->acting;
    f->asked[f->n++].channel = fcntl(channel, F_DUPFD_CLOEXEC, 0);
    return true;
}

/* If the fork server has not started a process, starts it directly. If zkserver cannot run at all, the server's log
 * then contains the reason. After the first timeout, no further response is waited for. */
void forks_end(struct supervisor *s)
{
    struct forks *f = &s->forks;
    bool answers = true;
    for (size_t i = 0; i < f->n; i++) {
        struct server *v = f->asked[i].server;
        int32_t pid = 0;
        answers = answers && read(f->fd, &pid, sizeof pid) == sizeof pid;
        const struct op *former = supervisor_act_for(s, f->asked[i].starter);
        char *why = NULL;
        if (answers && pid > 0)
            server_started(v, (pid_t)pid);
        else if ((why = server_execute(v, f->asked[i].channel)))
            server_fail_spawn(v, why);
        supervisor_act_for(s, former);
        close(f->asked[i].channel);
    }
    if (f->fd >= 0) close(f->fd);
    f->fd = -1;
    f->n = 0;
}
