/* Writes to mapped files on a full disk. */
#include "os/files/mapped.h"

#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { PAGE_MAX = 64 * 1024 };

static size_t page_size;
static const char *last_message; /* NULL if the process continues */
static int last_exit_code;
static _Thread_local volatile sig_atomic_t copies;
static struct mapped_guard *volatile guards;

bool file_is_mappable(int fd)
{
    void *at = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (at == MAP_FAILED) return false;
    munmap(at, 1);
    return true;
}

static bool make_page_private(void *page)
{
    uint8_t content[PAGE_MAX];
    if (page_size > sizeof content) return false;
    memcpy(content, page, page_size);
    if (mmap(page, page_size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == MAP_FAILED)
        return false;
    memcpy(page, content, page_size);
    copies++;
    return true;
}

/* Returns false if no guard covers the address. */
static bool replace_guarded_page(uint8_t *at)
{
    struct mapped_guard *g = guards;
    while (g && (uintptr_t)at - (uintptr_t)g->begin >= g->size) g = g->next;
    if (!g) return false;

    uint8_t *page = at - (uintptr_t)at % page_size;
    if (mmap(page, page_size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == MAP_FAILED)
        return false;
    ssize_t got = pread(g->fd, page, page_size, page - (uint8_t *)g->begin);
    (void)got; /* the rest of the page contains zeros */
    g->has_failed = true;
    return true;
}

/* Returns whether an access to a mapped page can have caused the signal. POSIX names no code for that. Linux uses
 * BUS_ADRERR, while gVisor and macOS on Apple's processors use BUS_ADRALN. */
static bool is_page_error(const siginfo_t *info)
{
    return info->si_code == BUS_ADRERR || info->si_code == BUS_ADRALN || info->si_code == BUS_OBJERR;
}

/* The failed write is repeated when this handler returns. */
static void on_bus_error(int signo, siginfo_t *info, void *context)
{
    (void)context;
    if (is_page_error(info)) {
        if (replace_guarded_page(info->si_addr)) return;

        /* If the file was truncated or the disk has failed, this read fails, too, and SIGBUS ends the process. */
        volatile uint8_t *at = info->si_addr;
        uint8_t readable = *at;
        (void)readable;
        if (last_message) {
            ssize_t written = write(STDERR_FILENO, last_message, strlen(last_message));
            (void)written; /* the log may be on the same disk */
            _exit(last_exit_code);
        }
        if (make_page_private((uint8_t *)info->si_addr - (uintptr_t)at % page_size)) return;
    }
    signal(signo, SIG_DFL);
    raise(signo);
}

void mapped_copy_when_full(void)
{
    struct sigaction action = {.sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO};
    page_size = (size_t)sysconf(_SC_PAGESIZE);
    sigaction(SIGBUS, &action, NULL);
}

void mapped_exit_when_full(const char *message, int exit_code)
{
    last_message = message;
    last_exit_code = exit_code;
    mapped_copy_when_full();
}

int mapped_copies(void)
{
    return copies;
}

void mapped_guard_begin(struct mapped_guard *g)
{
    mapped_copy_when_full();
    g->next = guards;
    guards = g;
}

void mapped_guard_end(struct mapped_guard *g)
{
    struct mapped_guard *volatile *link = &guards;
    while (*link != g) link = &(*link)->next;
    *link = g->next;
}
