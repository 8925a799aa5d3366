/* Reads commands from a terminal or a pipe, while the session stays alive and watch events are printed. */
#ifdef HAVE_CONFIG_H
#include "config.h"
#endif
#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "client/shell/zkcli.h"
#include "os/clock.h"

enum { FIRST_WAIT = 300 }; /* ms */

/* Waits briefly for the connection, so that the first prompt shows the session as connected. */
static void first_wait(struct shell *sh)
{
    int64_t until = clock_ms() + FIRST_WAIT;
    for (int64_t left = FIRST_WAIT; zk_state(sh->zk) == ZK_STATE_CONNECTING && left > 0; left = until - clock_ms())
        shell_iterate(sh, false, (int)left);
}

bool shell_await_input(struct shell *sh)
{
    while (!sh->quit && signal_seen() == 0) {
        if (shell_iterate(sh, true, -1)) return true;
    }
    return false;
}

/* Runs one line of a script. The first one may begin with a byte-order mark. */
static void line_take(struct shell *sh, char *line, size_t len, bool *begun)
{
    bool big_endian;
    size_t mark = *begun ? 0 : utf8_mark((const uint8_t *)line, len);
    if (!*begun && utf16_begins((const uint8_t *)line, len, &big_endian)) {
        sh->status =
            print_error(sh, STATUS_USAGE, "USAGE", "standard input is encoded in UTF-16; save the script as UTF-8");
        sh->quit = true;
        return;
    }
    *begun = true;
    while (len > mark && line[len - 1] == '\r') line[--len] = '\0';
    shell_line(sh, line + mark);
}

static void lines_take(struct shell *sh, struct bytes *in, bool *begun)
{
    while (!sh->quit && signal_seen() == 0 && bytes_waiting(in) > 0) {
        struct slice s = bytes_slice(in);
        uint8_t *end = memchr(in->data + in->head, '\n', (size_t)s.len);
        if (!end) return;
        *end = '\0';
        line_take(sh, (char *)in->data + in->head, (size_t)(end - s.p), begun);
        bytes_consume(in, (size_t)(end - s.p) + 1);
    }
}

/* The prompt shows only the first of several servers, to leave space for the line. */
char *shell_prompt(const struct shell *sh)
{
    const char *more = strchr(sh->hosts, ','), *root = strchr(sh->hosts, '/');
    int first = (int)strcspn(sh->hosts, ",");
    return xasprintf("[zk: %.*s%s%s(%s) %zu] ", first, sh->hosts, more ? ",.." : "", more && root ? root : "",
                     sh->zk ? zk_state_name(zk_state(sh->zk)) : "CLOSED", sh->history_count);
}

static void lines_plain(struct shell *sh)
{
    struct bytes in = {0};
    for (bool more = true, begun = false; more && !sh->quit;) {
        char *prompt = sh->interactive ? shell_prompt(sh) : xstrdup("");
        printf("%s", prompt);
        fflush(stdout);
        free(prompt);
        if (!shell_await_input(sh)) break;
        ssize_t n = read(STDIN_FILENO, bytes_room(&in, 4096), 4096);
        if (n < 0 && (errno == EINTR || errno == EAGAIN)) continue;
        more = n > 0;
        if (more)
            bytes_grew(&in, (size_t)n);
        else if (bytes_waiting(&in) > 0)
            bytes_u8(&in, '\n'); /* the last line has no line end */
        lines_take(sh, &in, &begun);
    }
    bytes_free(&in);
    if (signal_seen() != 0) sh->status = STATUS_SIGNAL + signal_seen();
}

#ifdef HAVE_LIBEDIT
static void line_edited(struct shell *sh, char *line)
{
    completion_trim(line);
    if (line[strspn(line, " \t")] != '\0') {
        editor_remember(line);
        shell_history_keep(line);
    }
    shell_line(sh, line);
    if (signal_seen() == SIGINT) signal_clear(); /* the signal has ended the command */
}

/* Ctrl-C drops the line. Any other signal and the end of the input end the shell. */
static void line_drop(struct shell *sh)
{
    int number = signal_seen();
    printf("%s\n", number == SIGINT ? "^C" : "");
    if (number != SIGINT) {
        sh->quit = true;
        sh->status = number != 0 ? STATUS_SIGNAL + number : sh->status;
    }
    signal_clear();
}

static void lines_edited(struct shell *sh)
{
    shell_history_load();
    while (!sh->quit) {
        char *line = editor_read();
        if (line)
            line_edited(sh, line);
        else
            line_drop(sh);
        free(line);
    }
}
#endif

void shell_lines(struct shell *sh)
{
    if (sh->interactive) {
        say(sh, "Connecting to %s\nWelcome to ZooKeeper!\n", sh->hosts);
        first_wait(sh);
    }
#ifdef HAVE_LIBEDIT
    if (sh->interactive && editor_open(sh)) {
        lines_edited(sh);
        return;
    }
#endif
    lines_plain(sh);
}

void shell_print_notice(FILE *to, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
#ifdef HAVE_LIBEDIT
    if (editor_is_reading()) fputs("\n", to);
#endif
    fflush(stdout);
    char *text = xvasprintf(format, ap);
    va_end(ap);

    /* Standard output has the watch events, which are data. */
    if (to == stdout)
        terminal_write(to, text, strlen(text));
    else
        terminal_text(to, text, strlen(text));
    free(text);
    fflush(to);
#ifdef HAVE_LIBEDIT
    if (editor_is_reading()) editor_redraw();
#endif
}
