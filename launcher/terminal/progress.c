/* Progress line on a terminal, and handling of Ctrl-C. */
#include "launcher/terminal/progress.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/text/fit.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/system/exits.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "os/screen.h"

#define ERASE_LINE "\r\033[K"

enum { QUIET_US = 1000000, EVERY_MS = 200 };

/* A thread prints the line, so that its time advances while the main thread waits for a disk or a server. */
static struct {
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t over_now;
    bool runs, over;
    char what[160];
    int64_t since_us;
    atomic_size_t done, total;
} line = {.lock = PTHREAD_MUTEX_INITIALIZER, .over_now = PTHREAD_COND_INITIALIZER};

static volatile sig_atomic_t heard;
/* The messages are complete and owned, because a signal handler cannot format them. */
static char *volatile last_words;       /* NULL: Ctrl-C only sets `heard` */
static char *volatile replaced;         /* the message of interrupt_replace(), or NULL */
static volatile bool raises;            /* the process ends by the signal, as interrupt_report() describes */
static bool on_terminal;                /* standard error is a terminal, which may show a progress line */

static atomic_bool is_visible;

void progress_show(const char *format, ...)
{
    if (!isatty(STDERR_FILENO)) return;

    va_list args;
    va_start(args, format);
    char *text = xvasprintf(format, args);
    va_end(args);

    /* A line that wraps could not be erased. The last column stays free for the cursor. */
    flockfile(stderr);
    fputs(ERASE_LINE, stderr);
    terminal_write(stderr, text, fit_beginning(text, screen_width(stderr) - 1));
    fflush(stderr);
    atomic_store(&is_visible, true);
    funlockfile(stderr);
    free(text);
}

void progress_hide(void)
{
    if (atomic_exchange(&is_visible, false)) fputs(ERASE_LINE, stderr);
    fflush(stderr);
}

static void show(void)
{
    size_t done = atomic_load(&line.done), total = atomic_load(&line.total);
    char count[64] = "";
    if (total)
        snprintf(count, sizeof count, ": %zu of %zu znodes", done < total ? done : total, total);
    else if (done)
        snprintf(count, sizeof count, ": %zu znodes", done);
    progress_show("%.0f s  %s%s", (double)(clock_us() - line.since_us) / 1e6, line.what, count);
}

static void *run_line(void *arg)
{
    (void)arg;
    pthread_mutex_lock(&line.lock);
    while (!line.over) {
        struct timespec until;
        clock_gettime(CLOCK_REALTIME, &until);
        until.tv_nsec += EVERY_MS * 1000000;
        until.tv_sec += until.tv_nsec / 1000000000;
        until.tv_nsec %= 1000000000;
        if (pthread_cond_timedwait(&line.over_now, &line.lock, &until) != ETIMEDOUT) continue;
        if (clock_us() - line.since_us < QUIET_US) continue;
        show();
    }
    pthread_mutex_unlock(&line.lock);
    progress_hide();
    return NULL;
}

void progress_begin(const char *format, ...)
{
    va_list args;
    if (!isatty(STDERR_FILENO)) return;
    pthread_mutex_lock(&line.lock);
    va_start(args, format);
    vsnprintf(line.what, sizeof line.what, format, args);
    va_end(args);
    for (char *p = line.what; *p; p++) /* the text may contain a file name with control characters */
        if ((unsigned char)*p < ' ' || *p == 127) *p = '?';
    atomic_store(&line.done, 0);
    atomic_store(&line.total, 0);
    pthread_mutex_unlock(&line.lock);
    if (line.runs) return;
    line.over = false;
    line.since_us = clock_us();
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    line.runs = pthread_create(&line.thread, NULL, run_line, NULL) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

void progress_at(size_t done, size_t total)
{
    atomic_store_explicit(&line.done, done, memory_order_relaxed);
    atomic_store_explicit(&line.total, total, memory_order_relaxed);
}

bool progress_on(void)
{
    return line.runs;
}

void progress_end(void)
{
    if (!line.runs) return;
    pthread_mutex_lock(&line.lock);
    line.over = true;
    pthread_cond_signal(&line.over_now);
    pthread_mutex_unlock(&line.lock);
    pthread_join(line.thread, NULL);
    line.runs = false;
}

/* --- Ctrl-C --- */

/* Replaces a message of the signal handler. words may be NULL. */
static void prepare(char *volatile *message, const char *words)
{
    struct bytes fitted = {0};
    if (words) {
        char *text = xasprintf("pseudo-cluster: %s\n", words);
        fit_text(&fitted, slice_str(text), screen_width(stderr));
        free(text);
    }

    char *previous = *message;
    *message = words ? bytes_text(&fitted) : NULL;
    free(previous);
}

static bool say(const char *message)
{
    static const char clear[] = ERASE_LINE;
    bool said = !on_terminal || write(STDERR_FILENO, clear, sizeof clear - 1) > 0;
    return said && write(STDERR_FILENO, message, strlen(message)) > 0;
}

static void hear(int signal)
{
    const char *words = last_words;
    heard = 1;
    if (!words) return;
    bool said = say(replaced && raises ? replaced : words);
    if (!raises) _exit(said ? EXIT_INTERRUPTED : EXIT_FAILED);
    raise(signal); /* SA_RESETHAND has restored the default action, which follows when this function returns */
}

static void set_one(int signal, const struct sigaction *a)
{
    struct sigaction now;
    if (sigaction(signal, NULL, &now) == 0 && now.sa_handler != SIG_IGN) sigaction(signal, a, NULL);
}

static void set(void (*handler)(int))
{
    struct sigaction a = {.sa_handler = handler, .sa_flags = (int)SA_RESETHAND};
    sigemptyset(&a.sa_mask);
    on_terminal = isatty(STDERR_FILENO);
    set_one(SIGINT, &a);
    set_one(SIGTERM, &a);
}

static sigset_t mask_before_deferral;
static bool is_deferring;

void interrupt_defer(void)
{
    sigset_t deferred;
    sigemptyset(&deferred);
    sigaddset(&deferred, SIGINT);
    sigaddset(&deferred, SIGTERM);
    sigaddset(&deferred, SIGHUP);
    sigaddset(&deferred, SIGUSR1);
    sigprocmask(SIG_BLOCK, &deferred, &mask_before_deferral);
    is_deferring = true;
}

void interrupt_deliver(void)
{
    if (is_deferring) sigprocmask(SIG_SETMASK, &mask_before_deferral, NULL);
    is_deferring = false;
}

void interrupt_report(char *words)
{
    set(SIG_DFL);
    prepare(&last_words, words);
    free(words);
    raises = true;
    set(hear);
    interrupt_deliver();
}

void interrupt_replace(const char *words)
{
    prepare(&replaced, words);
}

void interrupt_print(const char *words)
{
    raises = false;
    prepare(&last_words, words);
    set(hear);
}

void interrupt_note(void)
{
    prepare(&last_words, NULL);
    set(hear);
}

void interrupt_release(void)
{
    set(SIG_DFL);
}

bool interrupted(void)
{
    return heard;
}
