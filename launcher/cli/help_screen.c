/* Selects the parts of the help that fit the screen. */
#include "launcher/cli/help_screen.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/terminal/reflow.h"
#include "launcher/terminal/width.h"

/* A screen of 40 lines also shows the command that the user has typed, and the next prompt. */
enum { LINES_MOST = 38 };

/* The parts of a command's help, and which of them the short form contains. */
struct selection {
    const struct command *command;
    struct bytes details; /* the complete help */
    char *examples;       /* with their heading */
    char *targets;        /* the paragraph that explains TARGET, or "" */
    struct bytes description;
    size_t described; /* the length of the selected beginning of `description` */
    size_t n_rows;
    bool has_row[OPTION_ROWS_MOST];
};

/* --- the parts of a text --- */

/* Returns the length of the first paragraph, with its last newline. */
static size_t paragraph_length(const char *text)
{
    const char *gap = strstr(text, "\n\n");
    return gap ? (size_t)(gap - text) + 1 : strlen(text);
}

/* Returns the first line that begins with these words, or the end of the text. */
static const char *find_line(const char *text, const char *words)
{
    while (*text && strncmp(text, words, strlen(words)) != 0) {
        text += strcspn(text, "\n");
        text += *text == '\n';
    }
    return text;
}

/* Returns the paragraph that begins with these words, or "". The caller frees it. */
static char *copy_paragraph(const char *text, const char *words)
{
    const char *begin = find_line(text, words);
    return xasprintf("%.*s", (int)paragraph_length(begin), begin);
}

/* Returns the first sentence without its full stop. The caller frees it. */
static char *copy_first_sentence(const char *text)
{
    const char *end = strstr(text, ". ");
    while (end && end > text && end[-1] == '.') end = strstr(end + 1, ". "); /* "..." ends no sentence */
    size_t length = end ? (size_t)(end - text) : strlen(text);
    return xasprintf("%.*s", (int)length, text);
}

static size_t count_lines(const char *text)
{
    size_t n = 0;
    for (; *text; text++) n += *text == '\n';
    return n;
}

/* --- options --- */

static bool is_heading(const struct option_row *row)
{
    return !*row->name;
}

/* Returns true if the complete help describes this row as an option. */
static bool is_option(const struct option_row *row)
{
    return row->help && !is_heading(row);
}

/* Returns the option as users type it: its long form, if it has one. The caller frees it. */
static char *typed_name(const struct option_row *row)
{
    const char *comma = strchr(row->name, ',');
    const char *name = comma ? comma + 1 : row->name;
    return xasprintf("%s%s", name[1] ? "--" : "-", name);
}

static bool is_in_word(char c)
{
    return isalnum((unsigned char)c) || c == '-';
}

/* Returns true if the text contains the option as a whole word. */
static bool mentions(const char *text, const struct option_row *row)
{
    char *name = typed_name(row);
    const char *at = strstr(text, name);
    while (at && ((at > text && is_in_word(at[-1])) || is_in_word(at[strlen(name)]))) at = strstr(at + 1, name);
    free(name);
    return at != NULL;
}

/* Appends the first sentence of each selected option, below the heading of its group. */
static void put_selected_options(struct bytes *b, const struct selection *s)
{
    struct option_row rows[OPTION_ROWS_MOST + 1] = {{0}};
    char *sentences[OPTION_ROWS_MOST] = {0};
    size_t n = 0;
    const struct option_row *heading = NULL;
    for (size_t i = 0; i < s->n_rows; i++) {
        const struct option_row *row = &s->command->options[i];
        if (is_heading(row)) heading = row;
        if (!s->has_row[i]) continue;

        if (heading) rows[n++] = *heading;
        heading = NULL;
        sentences[i] = copy_first_sentence(row->help);
        rows[n] = *row;
        rows[n++].help = sentences[i];
    }

    if (n > 0) {
        bytes_u8(b, '\n');
        options_put_help(b, rows);
    }
    for (size_t i = 0; i < s->n_rows; i++) free(sentences[i]);
}

/* Appends the names of the options that are not selected. */
static void put_other_options(struct bytes *b, const struct selection *s)
{
    size_t begin = b->len;
    for (size_t i = 0; i < s->n_rows; i++) {
        const struct option_row *row = &s->command->options[i];
        if (s->has_row[i] || !is_option(row)) continue;

        char *name = typed_name(row);
        bytes_printf(b, "%s %s", b->len == begin ? "Other options: " : "", name);
        free(name);
    }
    if (b->len > begin) bytes_u8(b, '\n');
}

/* --- the short form of a command --- */

/* Appends the selected parts, wrapped for the terminal. */
static void put_selection(struct bytes *b, const struct selection *s)
{
    const struct command *c = s->command;
    struct bytes text = {0};
    bytes_printf(&text, "%s\n\n%s\n", c->summary, s->examples);
    bytes_printf(&text, "usage: pseudo-cluster %s%s%s\n", c->name, *c->args ? " " : "", c->args);
    if (*s->targets) {
        char *sentence = copy_first_sentence(s->targets);
        bytes_printf(&text, "\n%s.\n", sentence);
        free(sentence);
    }
    if (s->described > 0) bytes_printf(&text, "\n%.*s", (int)s->described, (const char *)s->description.data);

    put_selected_options(&text, s);
    bytes_u8(&text, '\n');
    put_other_options(&text, s);
    reflow(b, bytes_text(&text));
    bytes_printf(b, "`pseudo-cluster help %s` prints the complete help.\n", c->name);
    bytes_free(&text);
}

static bool fits(const struct selection *s)
{
    struct bytes text = {0};
    put_selection(&text, s);
    size_t lines = count_lines(bytes_text(&text));
    bytes_free(&text);
    return lines <= LINES_MOST;
}

/* Selects options in the order of their rows, until one does not fit. within: only those that this text mentions; NULL:
 * all. */
static void select_options(struct selection *s, const char *within)
{
    for (size_t i = 0; i < s->n_rows; i++) {
        const struct option_row *row = &s->command->options[i];
        if (s->has_row[i] || !is_option(row) || (within && !mentions(within, row))) continue;

        s->has_row[i] = true;
        s->has_row[i] = fits(s);
        if (!s->has_row[i]) return;
    }
}

/* Selects the next paragraph of the description. Returns false if there is none, or if it does not fit. */
static bool select_paragraph(struct selection *s)
{
    size_t before = s->described;
    const char *rest = bytes_text(&s->description) + before;
    size_t gap = strspn(rest, "\n");
    if (!rest[gap]) return false;

    s->described += gap + paragraph_length(rest + gap);
    if (!fits(s)) s->described = before;
    return s->described > before;
}

static void put_command(struct bytes *b, const struct command *c)
{
    struct selection s = {.command = c};
    command_put_details(&s.details, c);
    s.examples = copy_paragraph(bytes_text(&s.details), "Examples\n");
    s.targets = copy_paragraph(bytes_text(&s.details), "TARGET is ");
    while (c->options && c->options[s.n_rows].name) s.n_rows++;
    assert(s.n_rows <= OPTION_ROWS_MOST);

    /* A command without options has its examples and its exit codes in `help`. */
    bytes_printf(&s.description, "%.*s", (int)(find_line(c->help, "Examples\n") - c->help), c->help);
    if (c->put_rows) c->put_rows(&s.description);

    /* The parts get the free lines in the order of their importance. */
    select_options(&s, s.examples);
    select_paragraph(&s);
    select_options(&s, c->args);
    select_options(&s, NULL);
    while (select_paragraph(&s)) continue;
    put_selection(b, &s);

    bytes_free(&s.details);
    bytes_free(&s.description);
    free(s.examples);
    free(s.targets);
}

/* --- the short form of the overview --- */

/* Appends an overview that fits 24 lines. */
static void put_overview(struct bytes *b)
{
    static const char *const first_commands[] = {"up", "status", "kill", "restart", "watch", "ui", "run", "down", NULL};
    struct bytes text = {0};
    bytes_printf(&text, "Run a ZooKeeper ensemble on this machine, inject faults, and see how it reacts.\n\n"
                        "Examples\n"
                        "  pseudo-cluster up 3             # start three servers\n"
                        "  pseudo-cluster kill leader      # watch the election\n"
                        "  pseudo-cluster restart down     # start the killed server again\n"
                        "  pseudo-cluster run -- pytest    # test against a temporary ensemble\n\n"
                        "Commands to begin with\n");
    for (const char *const *name = first_commands; *name; name++)
        bytes_printf(&text, "  %-7s  %s\n", *name, command_find(*name)->summary);

    bytes_printf(&text, "\nMore help\n"
                        "  pseudo-cluster COMMAND --help   # examples and options of a command\n"
                        "  pseudo-cluster help faults      # partitions, slow links, full disks and more\n"
                        "  pseudo-cluster help all         # all commands, common options and exit codes\n");
    reflow(b, bytes_text(&text));
    bytes_free(&text);
}

void help_screen_print(const struct command *c)
{
    if (width_of_output() == 0) {
        command_help(c);
        return;
    }

    struct bytes text = {0};
    if (c)
        put_command(&text, c);
    else
        put_overview(&text);
    fwrite(text.data, 1, text.len, stdout);
    bytes_free(&text);
}
