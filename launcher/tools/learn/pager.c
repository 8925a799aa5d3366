/* Divides the text of a lesson into pages. */
#include "launcher/tools/learn/pager.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "client/shell/terminal.h"
#include "os/files/text.h"

/* Each prompt follows an empty line. */
enum { PROMPT_LINES = 2 };

static size_t count_lines(struct slice text)
{
    size_t n = 0;
    for (struct slice line; text_line(&text, &line);) n++;
    return n;
}

/* An empty page accepts any text, because a pause would gain no room. */
static bool fits(const struct pager *p, struct slice text)
{
    struct winsize size = {0};
    bool has_pages = isatty(STDIN_FILENO) && ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0;
    if (!has_pages || p->used == 0) return true;
    return p->used + count_lines(text) + PROMPT_LINES <= size.ws_row;
}

/* Returns the text before the next empty line. */
static struct slice first_paragraph(struct slice text)
{
    assert(text.p);
    for (struct slice rest = text, line; text_line(&rest, &line);)
        if (line.len == 0 && line.p > text.p) return slice_of(text.p, (size_t)(line.p - text.p));
    return text;
}

static void print(struct pager *p, struct slice text)
{
    terminal_text(stdout, text.p, (size_t)text.len);
    fflush(stdout);
    p->used += count_lines(text);
}

static void fill_page(struct pager *p)
{
    while (p->pending.len > 0) {
        struct slice paragraph = first_paragraph(bytes_slice(&p->pending));
        if (!fits(p, paragraph)) break;
        print(p, paragraph);
        bytes_consume(&p->pending, (size_t)paragraph.len);
    }
}

char *pager_ask(const char *prompt)
{
    printf("\n%s", prompt);
    fflush(stdout);

    char *line = NULL;
    size_t size = 0;
    if (getline(&line, &size, stdin) > 0) {
        char *end = strpbrk(line, "\r\n");
        if (end) *end = '\0';
        if (strcasecmp(line, "q") != 0) return line;
    } else {
        printf("\n");
    }
    free(line);
    return NULL;
}

void pager_add(struct pager *p, struct bytes *text)
{
    bytes_put(&p->pending, text->data, text->len);
    bytes_free(text);
    fill_page(p);
}

bool pager_finish(struct pager *p, struct bytes *last, const char *prompt)
{
    bool continues = true;
    while (continues && (p->pending.len > 0 || !fits(p, bytes_slice(last)))) {
        char *answer = pager_ask(prompt);
        continues = answer != NULL;
        free(answer);

        p->used = 0;
        if (continues) fill_page(p);
    }

    if (continues) print(p, bytes_slice(last));
    bytes_free(last);
    bytes_free(&p->pending);
    return continues;
}
