/* Fits text into a terminal. Commands are recognised in the text, because messages arrive as strings from other
 * processes. */
#include "base/text/fit.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"

enum { INDENT = 2, TAB = 8, LABEL_WORDS_MOST = 3 };

/* The rest of such a line is a path, which may contain blanks. */
#define FOLDER_LABEL "folder   "

/* A part of a line. */
struct span {
    const char *begin, *end;
};

/* --- measures --- */

/* Returns true for the main ranges of East Asian characters and emoji, which take two columns. */
static bool is_wide(uint32_t c)
{
    static const uint32_t ranges[][2] = {{0x1100, 0x115f}, {0x2e80, 0xa4cf},   {0xac00, 0xd7a3},  {0xf900, 0xfaff},
                                         {0xff00, 0xff60}, {0x1f300, 0x1faff}, {0x20000, 0x3fffd}};
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++)
        if (c >= ranges[i][0] && c <= ranges[i][1]) return true;
    return false;
}

/* Returns the number of columns of a text. A tab counts as if the text began a line. */
static size_t columns_of(const char *p, const char *end)
{
    size_t columns = 0;
    while (p < end) {
        size_t len = utf8_sequence((const uint8_t *)p, (size_t)(end - p));
        if (*p == '\t')
            columns += TAB - columns % TAB;
        else
            columns += len > 1 && is_wide(utf8_code_point((const uint8_t *)p, len)) ? 2 : 1;
        p += len ? len : 1;
    }
    return columns;
}

static bool begins_with(const char *text, const char *beginning)
{
    return strncmp(text, beginning, strlen(beginning)) == 0;
}

static const char *after_blanks(const char *p)
{
    return p + strspn(p, " ");
}

/* --- commands --- */

/* Returns the end of a word for a shell, which may contain blanks in single quotes. */
static const char *shell_word_end(const char *p)
{
    for (; *p && *p != ' '; p++) {
        const char *closing = *p == '\'' ? strchr(p + 1, '\'') : NULL;
        if (closing)
            p = closing;
        else if (*p == '\\' && p[1])
            p++;
    }
    return p;
}

/* Returns true if the text begins with one of the programs that messages suggest, and an argument. */
static bool calls_program(const char *text)
{
    static const char *const own[] = {"pseudo-cluster", "zkserver", "zkcli"};
    static const char *const others[] = {"rm -", "sh -c ", "ip link ", "kill -", "cd "};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (begins_with(text, others[i])) return true;
    if (begins_with(text, "kill ")) return isdigit((unsigned char)text[strlen("kill ")]);

    /* Our programs may have a path, which may be quoted. */
    const char *end = shell_word_end(text), *name = text;
    if (*end != ' ' || end[1] == ' ') return false;
    for (const char *p = text; p < end; p++)
        if (*p == '/') name = p + 1;
    size_t len = strcspn(name, "' ");
    for (size_t i = 0; i < sizeof own / sizeof *own; i++)
        if (len == strlen(own[i]) && begins_with(name, own[i])) return true;
    return false;
}

/* Returns the end of the command that begins here: the end of the line, or a semicolon. Returns NULL for other text,
 * such as a sentence about the program. A command has punctuation only in quotes. */
static const char *command_end(const char *p)
{
    if (!calls_program(p)) return NULL;
    for (;;) {
        const char *end = shell_word_end(p);
        if (end[-1] == ';') return end - 1;
        if (strchr(":,`", end[-1]) || *p == '[') return NULL;
        p = after_blanks(end);
        if (!*p) return end;
    }
}

/* Returns true if the text is empty, or a few words such as "to fix:". */
static bool is_label(const char *p, const char *end)
{
    size_t words = 0;
    for (p = after_blanks(p); p < end; words++) {
        const char *word_end = p + strcspn(p, " ");
        p = after_blanks(word_end);
        if (p < end && strchr(":;", word_end[-1])) return false;
    }
    return words <= LABEL_WORDS_MOST;
}

/* Returns the first command of a line; its `begin` is NULL if there is none. A command follows a colon, or fills the
 * rest of a line that has at most a label. */
static struct span find_command(const char *line)
{
    const char *first = after_blanks(line);
    if (begins_with(first, "usage: ")) return (struct span){0};

    for (const char *p = first, *previous_end = NULL; *p; p = after_blanks(previous_end)) {
        bool follows_colon = previous_end && previous_end[-1] == ':';
        bool begins_column = !previous_end || (p - previous_end > 1 && is_label(line, p));
        const char *end = follows_colon || begins_column ? command_end(p) : NULL;
        if (end && (follows_colon || *end != ';')) return (struct span){p, end};
        previous_end = p + strcspn(p, " ");
    }
    return (struct span){0};
}

/* Appends a command on a line of its own, without a newline. */
static void put_command(struct bytes *b, struct span command, size_t width)
{
    size_t column = INDENT + columns_of(command.begin, command.end) <= width ? INDENT : 0;
    bytes_printf(b, "%*s", (int)column, "");

    for (const char *p = command.begin, *end; p < command.end; p = after_blanks(end)) {
        end = shell_word_end(p);
        if (end > command.end) end = command.end;

        size_t gap = p > command.begin, columns = columns_of(p, end), at = (column + gap) % width;
        if (at + columns > width && columns <= width) gap += width - at;
        bytes_printf(b, "%*s%.*s", (int)gap, "", (int)(end - p), p);
        column += gap + columns;
    }
}

/* --- prose and rows --- */

static bool begins_with_unit(const char *text)
{
    static const char *const units[] = {"us", "ms", "s", "min", "h", "%", "KB", "MB", "GB"};
    size_t len = strcspn(text, " ,;:.)");
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (len == strlen(units[i]) && begins_with(text, units[i])) return true;
    return false;
}

/* Returns the end of the next word. Words that belong together count as one if they fit into `room` columns. */
static const char *word_end(const char *p, size_t room)
{
    const char *end = p + strcspn(p, " "), *last = NULL;
    if (end == p) return end;

    const char *opening = p + (*p == '(');
    if (*opening == '`') last = strchr(opening + 1, '`');
    if (*p == '(' && end[-1] != ')' && end[0] && isdigit((unsigned char)end[1])) last = end + 1; /* "(exit 3)" */
    if (*opening == '[') last = strchr(opening + 1, ']');
    if (isdigit((unsigned char)end[-1]) && *end && begins_with_unit(end + 1)) last = end + 1;

    const char *group_end = last ? last + strcspn(last, " ") : end;
    return columns_of(p, group_end) <= room ? group_end : end;
}

/* Returns the column at which a line continues: that of its last cell in the left half of the terminal. */
static size_t hang_of(const char *line, size_t width)
{
    const char *first = after_blanks(line);
    size_t hang = (size_t)(first - line) + INDENT;
    for (const char *gap = strstr(first, "  "); gap; gap = strstr(after_blanks(gap), "  ")) {
        size_t column = columns_of(line, after_blanks(gap));
        if (column > width / 2) break;
        hang = column;
    }
    return hang <= width / 2 ? hang : width / 2;
}

/* Appends a line without a command, and without a final newline. */
static void put_prose(struct bytes *b, const char *line, size_t width)
{
    size_t hang = hang_of(line, width), column = 0;
    for (const char *end = line, *p; *(p = after_blanks(end));) {
        size_t gap = (size_t)(p - end);
        end = word_end(p, width - hang);
        size_t columns = columns_of(p, end);

        /* A long word, such as a path, gets less indentation. */
        if (column + gap + columns > width) {
            if (column > 0) bytes_u8(b, '\n');
            column = 0;
            gap = hang;
            if (gap + columns > width) gap = INDENT + columns <= width ? INDENT : 0;
        }
        bytes_printf(b, "%*s%.*s", (int)gap, "", (int)(end - p), p);
        column += gap + columns;
    }
}

/* Appends one line without a final newline. */
static void put_line(struct bytes *b, const char *line, size_t width)
{
    for (;;) {
        struct span command = find_command(line);
        bool is_alone = !command.begin || (*command.end != ';' && is_label(line, command.begin));
        if (is_alone && columns_of(line, line + strlen(line)) <= width) {
            bytes_printf(b, "%s", line);
            return;
        }
        if (begins_with(line, FOLDER_LABEL)) {
            bytes_printf(b, "folder\n%s", line + strlen(FOLDER_LABEL));
            return;
        }
        if (!command.begin) {
            put_prose(b, line, width);
            return;
        }

        char *sentence = xasprintf("%.*s", (int)(command.begin - line), line);
        put_prose(b, sentence, width);
        if (*after_blanks(sentence)) bytes_u8(b, '\n');
        free(sentence);
        put_command(b, command, width);

        /* The line break replaces a semicolon after the command. */
        line = after_blanks(command.end + (*command.end == ';'));
        if (!*line) return;
        bytes_u8(b, '\n');
    }
}

/* --- public functions --- */

void fit_text(struct bytes *b, struct slice text, size_t width)
{
    if (text.len <= 0) return;
    if (width == 0) {
        bytes_put(b, text.p, (size_t)text.len);
        return;
    }

    char *copy = xasprintf("%.*s", SLICE_ARG(text));
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        put_line(b, line, width);
        if (rest) bytes_u8(b, '\n');
    }
    free(copy);
}

bool fit_has_command(const char *line)
{
    return find_command(line).begin != NULL;
}

size_t fit_beginning(const char *line, size_t width)
{
    const char *fitting = line;
    for (const char *p; *(p = after_blanks(fitting));) {
        const char *end = word_end(p, width);
        if (columns_of(line, end) > width) break;
        fitting = end;
    }
    return (size_t)(fitting - line);
}
