/* usage: like_docker COMMAND...
 * Runs the command without the system calls that Docker's default profile forbids and that our programs or tests use.
 * As process 1, it reaps no orphan, like most commands of a container. tests/systems/run compiles it. */
#define _GNU_SOURCE
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { EXIT_NO_FILTER = 125, EXIT_NO_COMMAND = 127, EXIT_SIGNAL = 128 };

/* The flags of clone3() are not visible to a filter. After ENOSYS, the C library calls clone() instead. */
static const struct {
    unsigned call, error;
} forbidden[] = {
    {SYS_unshare, EPERM},    {SYS_setns, EPERM}, {SYS_mount, EPERM},          {SYS_umount2, EPERM},
    {SYS_pivot_root, EPERM}, {SYS_kcmp, EPERM},  {SYS_io_uring_setup, EPERM}, {SYS_clone3, ENOSYS},
};

/* Adds a filter that fails the call with the error. With flags, it fails only if its first argument has one of them. */
static bool forbid(unsigned call, unsigned flags, unsigned error)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args)),
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, flags, 0, flags != 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {.len = sizeof rules / sizeof *rules, .filter = rules};
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

static bool forbid_all(void)
{
    unsigned namespaces =
        CLONE_NEWCGROUP | CLONE_NEWIPC | CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWUSER | CLONE_NEWUTS;
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return false;

    for (size_t i = 0; i < sizeof forbidden / sizeof *forbidden; i++)
        if (!forbid(forbidden[i].call, 0, forbidden[i].error)) return false;
    return forbid(SYS_clone, namespaces, EPERM);
}

int main(int argc, char **argv)
{
    if (argc < 2) return EXIT_NO_COMMAND;
    if (!forbid_all()) {
        perror("seccomp");
        return EXIT_NO_FILTER;
    }

    pid_t command = fork();
    if (command == 0) {
        execvp(argv[1], argv + 1);
        perror(argv[1]);
        _exit(EXIT_NO_COMMAND);
    }

    int status;
    if (command < 0 || waitpid(command, &status, 0) < 0) return EXIT_NO_COMMAND;
    return WIFSIGNALED(status) ? EXIT_SIGNAL + WTERMSIG(status) : WEXITSTATUS(status);
}
