/* The functions in which the shell waits for the session, for input and for signals. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "client/shell/zkcli.h"
#include "client/shell/zkcli_result.h"
#include "os/clock.h"

static volatile sig_atomic_t seen;
static bool typed;             /* the shell is interactive, so a signal ends only the current command */
static int bell[2] = {-1, -1}; /* a pipe, so that poll() also returns if a signal arrives just before it */

/* A second Ctrl-C during the handling of the first ends a script immediately. A second SIGTERM does not, because
 * timeout(1) sends it to the process and then to its group. */
static void signal_arrived(int number)
{
    int kept = errno;
    if (seen == SIGINT && number == SIGINT && !typed) _exit(STATUS_SIGNAL + number);
    seen = number;
    ssize_t n = write(bell[1], "", 1);
    (void)n;
    errno = kept;
}

void signals_init(const struct shell *sh)
{
    typed = sh->interactive;
    if (pipe(bell) != 0) bell[0] = bell[1] = -1;
    for (int i = 0; i < 2 && bell[i] >= 0; i++) {
        fcntl(bell[i], F_SETFD, FD_CLOEXEC);
        fcntl(bell[i], F_SETFL, O_NONBLOCK);
    }
    struct sigaction act = {.sa_handler = signal_arrived};
    sigemptyset(&act.sa_mask);
    sigaction(SIGINT, &act, NULL);
    sigaction(SIGTERM, &act, NULL);
    if (sh->interactive) sigaction(SIGHUP, &act, NULL);
    signal(SIGPIPE, SIG_IGN);
}

bool shell_iterate(struct shell *sh, bool input, int most)
{
    enum { BELL, INPUT, ZK, N = ZK + ZK_FDS };
    struct pollfd p[N] = {
        [BELL] = {.fd = bell[0], .events = POLLIN}, [INPUT] = {.fd = input ? STDIN_FILENO : -1, .events = POLLIN}};
    for (size_t i = ZK; i < N; i++) p[i].fd = -1;
    int wait = most;
    if (sh->zk) {
        zk_iterate(sh->zk, NULL);
        zk_pollfds(sh->zk, &p[ZK]);
        int due = zk_wait_max(sh->zk);
        if (due >= 0 && (wait < 0 || due < wait)) wait = due;
    }
    int n = poll(p, N, wait);
    if (n > 0 && p[BELL].revents != 0) {
        char drop[16];
        while (read(bell[0], drop, sizeof drop) > 0) continue;
    }
    if (sh->zk) zk_iterate(sh->zk, n > 0 ? &p[ZK] : NULL);
    return n > 0 && p[INPUT].revents != 0;
}

int signal_seen(void)
{
    return seen;
}

void signal_clear(void)
{
    seen = 0;
}

/* Reports on a terminal why a command waits. */
static void explain_wait(struct shell *sh)
{
    bool lost = zk_state(sh->zk) == ZK_STATE_CONNECTING && zk_problem(sh->zk)[0] != '\0';
    if (!lost || sh->json || !isatty(STDERR_FILENO)) return;
    zk_explain_problem(sh->zk);
    print_note(sh, "waiting for a server (Ctrl-C cancels); last attempt: %s", zk_problem(sh->zk));
}

int32_t shell_answer(struct shell *sh, struct zk_answer *answer)
{
    enum { EXPLAIN_AFTER = 1000 }; /* ms */
    int64_t explain = clock_ms() + EXPLAIN_AFTER;
    while (!answer->done && seen == 0) {
        int64_t left = explain - clock_ms();
        if (explain && left <= 0) explain_wait(sh);
        if (left <= 0) explain = 0;
        shell_iterate(sh, false, explain ? (int)left : -1);
    }
    sh->unknown = answer->reply.unknown;
    if (answer->done) return answer->reply.err;
    zk_drop_callbacks(sh->zk, answer);
    return ZK_OPERATION_TIMEOUT;
}

int shell_await(struct shell *sh, struct zk_answer *answer, const char *path)
{
    return shell_report(sh, shell_answer(sh, answer), path);
}

/* Source of the texts: CliWrapperException.java. */
int shell_report(struct shell *sh, int32_t err, const char *path)
{
    static const struct {
        int32_t err;
        const char *text;
    } texts[] = {
        {ZK_NO_NODE, "Node does not exist: "},
        {ZK_NODE_EXISTS, "Node already exists: "},
        {ZK_NOT_EMPTY, "Node not empty: "},
        {ZK_NO_CHILDREN_FOR_EPHEMERALS, "Ephemerals cannot have children: "},
        {ZK_NOT_READONLY, "Not a read-only call: "},
        {ZK_INVALID_ACL, "Acl is not valid : "},
        {ZK_NO_AUTH, "Insufficient permission : "},
        {ZK_BAD_ARGUMENTS, "Arguments are not valid : "},
        {ZK_BAD_VERSION, "version No is not valid : "},
        {ZK_QUOTA_EXCEEDED, "Quota has exceeded : "},
    };
    if (err == ZK_OK) return STATUS_OK;
    if (seen != 0)
        return print_error(sh, STATUS_SIGNAL + seen, "INTERRUPTED",
                           "interrupted; the request may or may not have been applied");
    RESULT_SET(sh, code, err);
    const char *error = zk_error_name(err);
    if (err == ZK_NOT_READONLY)
        print_note(sh, "the write was not applied: %s has no quorum and is read-only", zk_server(sh->zk));
    for (size_t i = 0; path && i < sizeof texts / sizeof *texts; i++) {
        if (texts[i].err == err) return print_error(sh, STATUS_FAILED, error, "%s%s", texts[i].text, path);
    }
    if (err == ZK_RECONFIG_IN_PROGRESS)
        return print_error(sh, STATUS_FAILED, "RECONFIGINPROGRESS",
                           "Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)");
    if (err == ZK_NEW_CONFIG_NO_QUORUM)
        return print_error(
            sh, STATUS_FAILED, "NEWCONFIGNOQUORUM",
            "No quorum of new config is connected and up-to-date with the leader of last committed config - "
            "try invoking reconfiguration after new servers are connected and synced");
    bool lost = err == ZK_CONNECTION_LOSS || err == ZK_SESSION_EXPIRED || err == ZK_AUTH_FAILED;
    if (err == ZK_CONNECTION_LOSS && sh->zk) zk_explain_problem(sh->zk);
    const char *last = sh->zk ? zk_problem(sh->zk) : "", *problem = err == ZK_CONNECTION_LOSS ? last : "";
    if (err == ZK_AUTH_FAILED && *last) print_note(sh, "%s", last);
    if (problem[0] != '\0' && sh->unknown)
        print_note(sh, "connection lost: %s; the request may or may not have been applied", problem);
    else if (problem[0] != '\0')
        print_note(sh, "none of the servers %s is available; last attempt: %s", sh->hosts, problem);
    return print_error(sh, lost ? STATUS_NO_SERVER : STATUS_FAILED, error, "KeeperErrorCode = %s%s%s",
                       zk_error_text(err), path && *path ? " for " : "", path ? path : "");
}
