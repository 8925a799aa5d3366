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
#ifdef HAVE_LIBEDIT
#include <editline/readline.h>
#endif

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "client/shell/zkcli.h"
#include "os/clock.h"

enum { FIRST_WAIT = 300 }; /* ms */

#ifdef HAVE_LIBEDIT
static struct shell *editing; /* global, because the line editor's callbacks have no argument */
static bool prompt_shown;
#endif

/* Waits briefly for the connection, so that the first prompt shows the session as connected. */
static void first_wait(struct shell *sh)
{
    int64_t until = clock_ms() + FIRST_WAIT;
    for (int64_t left = FIRST_WAIT; zk_state(sh->zk) == ZK_STATE_CONNECTING && left > 0; left = until - clock_ms())
        shell_iterate(sh, false, (int)left);
}

/* Serves the session until standard input is readable. Returns false if the shell is to end or a signal arrived. */
static bool input_wait(struct shell *sh)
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

/* Returns the prompt. It shows only the first of several servers, to leave space for the line. */
static char *prompt_make(const struct shell *sh)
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
        char *prompt = sh->interactive ? prompt_make(sh) : xstrdup("");
        printf("%s", prompt);
        fflush(stdout);
        free(prompt);
        if (!input_wait(sh)) break;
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
static void line_edited(char *line)
{
    prompt_shown = false;
    rl_callback_handler_remove();
    if (!line) {
        printf("\n");
        editing->quit = true;
        return;
    }
    completion_trim(line);
    if (line[strspn(line, " \t")] != '\0') {
        add_history(line);
        shell_history_keep(line);
    }
    shell_line(editing, line);
    free(line);
    if (signal_seen() == SIGINT) signal_clear(); /* the signal has ended the command */
}

/* Handles a signal at the prompt: Ctrl-C drops the line, any other signal ends the shell. */
static void line_drop(void)
{
    int number = signal_seen();
    prompt_shown = false;
    rl_replace_line("", 0);
    rl_callback_handler_remove();
    printf("%s\n", number == SIGINT ? "^C" : "");
    if (number != SIGINT) {
        editing->quit = true;
        editing->status = number != 0 ? STATUS_SIGNAL + number : editing->status;
    }
    signal_clear();
}

static void lines_edited(struct shell *sh)
{
    editing = sh;
    rl_catch_signals = 0;
    rl_readline_name = "zkcli";
    completion_init(sh);
    shell_history_load();
    while (!sh->quit) {
        char *prompt = prompt_make(sh);
        rl_callback_handler_install(prompt, line_edited);
        prompt_shown = true;
        while (prompt_shown && input_wait(sh)) rl_callback_read_char();
        if (prompt_shown) line_drop();
        free(prompt);
    }
    rl_callback_handler_remove();
    editing = NULL;
}
#endif

void shell_lines(struct shell *sh)
{
    if (sh->interactive) {
        say(sh, "Connecting to %s\nWelcome to ZooKeeper!\n", sh->hosts);
        first_wait(sh);
    }
#ifdef HAVE_LIBEDIT
    if (sh->interactive) {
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
    if (editing && prompt_shown) fputs("\n", to);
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
    if (!editing || !prompt_shown) return;
    char *prompt = prompt_make(editing); /* the session's state may have changed */
    rl_set_prompt(prompt);
    rl_forced_update_display();
    free(prompt);
#endif
}
