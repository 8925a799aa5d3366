/* Edits a line at a terminal with libedit, while the session stays alive.
 *
 * This file uses libedit's own interface. Its emulation of readline keeps a pointer into a buffer that moves when the
 * line exceeds 1 KiB, and then writes to freed memory. */
#ifdef HAVE_CONFIG_H
#include "config.h"
#endif
#include "client/shell/zkcli.h"

#ifdef HAVE_LIBEDIT
#include <errno.h>
#include <histedit.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>
#include <wchar.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "os/screen.h"

/* The editor lasts until the process exits, because closing it would discard the input for the user's shell. */
static struct {
    struct shell *shell;
    EditLine *line;
    History *history;
    char *prompt;
    bool is_reading;
} editor;

/* --- callbacks of libedit --- */

static char *give_prompt(EditLine *)
{
    return editor.prompt;
}

/* Serves the session until a character arrives. Returns 1, or 0 at the end of the input and after a signal. */
static int read_character(EditLine *, wchar_t *character)
{
    mbstate_t state = {0};
    while (shell_await_input(editor.shell)) {
        char byte;
        ssize_t n = read(STDIN_FILENO, &byte, 1);
        if (n < 0 && (errno == EINTR || errno == EAGAIN)) continue;
        if (n <= 0) break;

        /* An incomplete sequence is dropped, but the byte that has ended it can begin the next character. */
        bool is_inside = !mbsinit(&state);
        size_t used = mbrtowc(character, &byte, 1, &state);
        if (used == (size_t)-1 && is_inside) {
            state = (mbstate_t){0};
            used = mbrtowc(character, &byte, 1, &state);
        }
        if (used <= 1) return 1;
        if (used == (size_t)-1) state = (mbstate_t){0};
    }
    *character = L'\0';
    return 0;
}

/* Prints the names in rows that fit the terminal. */
static void print_choices(const struct completion *c)
{
    enum { GAP = 2, SHOWN_MOST = 200 };
    size_t shown = c->count < SHOWN_MOST ? c->count : SHOWN_MOST, width = 0;
    for (size_t i = 0; i < shown; i++)
        if (strlen(c->choices[i]) > width) width = strlen(c->choices[i]);

    size_t columns = screen_width(stdout) / (width + GAP);
    printf("\n");
    for (size_t i = 0; i < shown; i++) {
        bool ends_row = columns <= 1 || (i + 1) % columns == 0 || i + 1 == shown;
        terminal_print(stdout, "%-*s%s", ends_row ? 0 : (int)(width + GAP), c->choices[i], ends_row ? "\n" : "");
    }
    if (shown < c->count) printf("and %zu more\n", c->count - shown);
    fflush(stdout);
}

static unsigned char complete(EditLine *line, int)
{
    const LineInfo *info = el_line(line);
    char *typed = xasprintf("%.*s", (int)(info->cursor - info->buffer), info->buffer);
    struct completion c = completion_new(editor.shell, typed);
    free(typed);

    unsigned char action = CC_REFRESH_BEEP;
    if (*c.addition) {
        if (el_insertstr(line, c.addition) == 0) action = CC_REFRESH;
    } else if (c.count > 1) {
        print_choices(&c);
        el_set(line, EL_REFRESH);
        action = CC_NORM;
    }
    completion_free(&c);
    return action;
}

/* --- public functions --- */

static void bind_keys(EditLine *line)
{
    static const struct {
        const char *key, *function;
    } keys[] = {{"^I", "zkcli-complete"},      {"^R", "em-inc-search-prev"},     {"\\e[3~", "ed-delete-next-char"},
                {"\\e[1~", "ed-move-to-beg"},  {"\\e[7~", "ed-move-to-beg"},     {"\\e[H", "ed-move-to-beg"},
                {"\\e[4~", "ed-move-to-end"},  {"\\e[8~", "ed-move-to-end"},     {"\\e[F", "ed-move-to-end"},
                {"\\e[1;5C", "em-next-word"},  {"\\e[5C", "em-next-word"},       {"\\e\\e[C", "em-next-word"},
                {"\\e[1;5D", "ed-prev-word"},  {"\\e[5D", "ed-prev-word"},       {"\\e\\e[D", "ed-prev-word"},
                {"^W", "ed-delete-prev-word"}, {"\\e[2~", "em-toggle-overwrite"}};
    el_set(line, EL_ADDFN, "zkcli-complete", "complete a command or a path", complete);
    el_set(line, EL_ADDFN, "rl_complete", "complete a command or a path", complete); /* its usual name in ~/.editrc */
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) el_set(line, EL_BIND, keys[i].key, keys[i].function, NULL);
}

bool editor_open(struct shell *sh)
{
    editor.line = el_init("zkcli", stdin, stdout, stderr);
    editor.history = history_init();
    if (!editor.line || !editor.history) return false;

    HistEvent event;
    editor.shell = sh;
    history(editor.history, &event, H_SETSIZE, HISTORY_LINES_KEPT);
    el_set(editor.line, EL_HIST, history, editor.history);
    el_set(editor.line, EL_EDITOR, "emacs");
    el_set(editor.line, EL_PROMPT, give_prompt);
    el_set(editor.line, EL_GETCFN, read_character);
    bind_keys(editor.line);

    /* A terminal without echo belongs to a program that edits lines itself, such as Emacs. */
    struct termios modes;
    if (tcgetattr(STDIN_FILENO, &modes) == 0 && !(modes.c_lflag & ECHO)) el_set(editor.line, EL_EDITMODE, 0);
    el_source(editor.line, NULL); /* ~/.editrc */
    return true;
}

void editor_remember(const char *line)
{
    HistEvent event;
    history(editor.history, &event, H_ENTER, line);
}

static void set_prompt(void)
{
    free(editor.prompt);
    editor.prompt = shell_prompt(editor.shell);
}

char *editor_read(void)
{
    int len = 0;
    set_prompt();
    editor.is_reading = true;
    el_set(editor.line, EL_PREP_TERM, 1); /* before the prompt, or the terminal itself could take the first key */
    const char *text = el_gets(editor.line, &len);
    editor.is_reading = false;
    if (!text || len <= 0 || signal_seen() != 0) return NULL;

    /* libedit restores only 1,024 characters of the typed line after a visit to the history. The rest becomes NUL. */
    if (strlen(text) < (size_t)len) {
        terminal_line(stderr, "the line was not run, because a part of it is lost or contains NUL; enter it again, or "
                              "pass it on standard input");
        return xstrdup("");
    }
    return xasprintf("%.*s", text[len - 1] == '\n' ? len - 1 : len, text);
}

bool editor_is_reading(void)
{
    return editor.is_reading;
}

void editor_redraw(void)
{
    set_prompt(); /* the session's state may have changed */
    el_set(editor.line, EL_REFRESH);
}
#endif
