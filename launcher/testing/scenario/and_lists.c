/* Splits a script into words and operators, follows its compound commands, and inserts the checks. */
#include "launcher/testing/scenario/and_lists.h"

#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"

#define BLANKS    " \t"
#define WORD_ENDS BLANKS "\n;&|()<>"
#define CHECK     "; " AND_LIST_CHECK " $?"
#define KILL_KIND " \"$" AND_LIST_KILL "\""

/* The scan ends at deeper quotes and substitutions, which bounds its recursion. */
constexpr int NESTING_MOST = 200;

/* The compound commands that differ for the scan. */
enum compound { COMPOUND_OTHER, COMPOUND_PATTERNS /* of a `case` */, COMPOUND_BRANCH };

struct edit {
    const char *at;
    size_t n_removed;
    const char *text;
};

struct edits {
    struct edit *all;
    size_t n, cap;
};

struct scan {
    const char *at;
    int nesting;
    struct bytes delimiters; /* of the here-documents after this line: '-' or ' ', the word, and a line feed */
    struct edits checks, sources;
};

/* The line that the rule may cover. */
struct line {
    bool is_covered;
    bool may_signal; /* it begins with `kill`, and only the shell can tell whether the target is a process */
    bool has_left;   /* its further commands belong to another part of a compound command */
    bool leaves;     /* its latest command is `break`, `continue` or `return` */
    size_t depth;    /* the number of open compound commands at its start */
    size_t n_checks; /* before it */

    const char *list; /* the start of the present list, or NULL */
    bool has_and;     /* that list has && */
};

/* The commands of the script, or those of one substitution. */
struct commands {
    struct bytes open;     /* an enum compound for each one that has not ended */
    size_t function_depth; /* the length of `open` in the body of the outermost function, or 0 */
    enum { NEXT_COMMAND, NEXT_ARGUMENT, NEXT_NAME /* of a function */, NEXT_BODY } next;
    bool is_continued;     /* the last token was &&, || or | */
    const char *token_end; /* of the last token */
    struct line line;
};

/* --- text --- */

static void add_edit(struct edits *edits, struct edit edit)
{
    if (edits->n == edits->cap)
        edits->all = xrealloc(edits->all, (edits->cap = (2 * edits->cap) + 8) * sizeof *edits->all);
    edits->all[edits->n++] = edit;
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* Moves behind this text if it is next. */
static bool take(struct scan *s, const char *text)
{
    bool is_next = begins_with(s->at, text);
    if (is_next) s->at += strlen(text);
    return is_next;
}

/* words: separated by blanks. */
static bool is_among(struct slice word, const char *words)
{
    for (size_t len; (len = strcspn(words, " ")) > 0; words += len + (words[len] != '\0'))
        if (slice_equal(word, slice_of(words, len))) return true;
    return false;
}

/* --- words --- */

static void scan_commands(struct scan *s, bool is_script);
static void skip_part(struct scan *s, bool is_quoted);

/* Moves behind the next unescaped `end`. */
static void skip_plain(struct scan *s, char end, bool has_escapes)
{
    while (*s->at && *s->at != end) s->at += has_escapes && *s->at == '\\' && s->at[1] ? 2 : 1;
    s->at += *s->at != '\0';
}

/* Moves behind `end`, over quotes and substitutions. */
static void skip_until(struct scan *s, char end, bool is_quoted)
{
    while (*s->at && *s->at != end) skip_part(s, is_quoted);
    s->at += *s->at != '\0';
}

/* Moves behind the end of "((". Its "<<" begins no here-document. */
static void skip_arithmetic(struct scan *s)
{
    for (size_t depth = 2; *s->at && depth > 0; skip_part(s, false)) {
        depth += *s->at == '(';
        depth -= *s->at == ')';
    }
}

static void take_variable(struct scan *s)
{
    static const char name[] = "BASH_SOURCE";
    if (!begins_with(s->at, name)) return;

    /* The further elements name the callers of a function. */
    const char *rest = s->at + strlen(name);
    bool is_first = *rest != '[' || begins_with(rest, "[0]");
    if (is_first && *rest != '_') add_edit(&s->sources, (struct edit){s->at, strlen(name), AND_LIST_SOURCE});
}

/* Moves over one character, escape, quote or substitution. */
static void skip_part(struct scan *s, bool is_quoted)
{
    if (++s->nesting > NESTING_MOST) {
        s->at += strlen(s->at);
    } else if (take(s, "$((")) {
        skip_arithmetic(s);
    } else if (take(s, "$(")) {
        scan_commands(s, false);
    } else if (take(s, "${")) {
        take_variable(s);
        skip_until(s, '}', is_quoted);
    } else if (!is_quoted && take(s, "$'")) {
        skip_plain(s, '\'', true);
    } else if (!is_quoted && take(s, "'")) {
        skip_plain(s, '\'', false);
    } else if (take(s, "`")) {
        skip_plain(s, '`', true);
    } else if (take(s, "\"")) {
        skip_until(s, '"', true);
    } else if (take(s, "$")) {
        take_variable(s);
    } else {
        s->at += *s->at == '\\' && s->at[1] ? 2 : 1;
    }
    s->nesting--;
}

static struct slice take_word(struct scan *s)
{
    const char *start = s->at;
    while (*s->at && !strchr(WORD_ENDS, *s->at)) skip_part(s, false);
    return slice_of(start, (size_t)(s->at - start));
}

/* --- here-documents --- */

static void take_delimiter(struct scan *s)
{
    bytes_u8(&s->delimiters, take(s, "-") ? '-' : ' ');
    s->at += strspn(s->at, BLANKS);

    const struct slice word = take_word(s);
    for (int32_t i = 0; i < word.len; i++)
        if (!strchr("\\'\"\n", word.p[i])) bytes_u8(&s->delimiters, word.p[i]);
    bytes_u8(&s->delimiters, '\n');
}

static void skip_documents(struct scan *s)
{
    if (s->delimiters.len == 0) return;

    for (const char *delimiter = bytes_text(&s->delimiters); *delimiter && *s->at;) {
        size_t len = strcspn(delimiter, "\n");
        if (*delimiter == '-') s->at += strspn(s->at, "\t");
        if (strncmp(s->at, delimiter + 1, len) == 0) delimiter += len + 1;
        skip_plain(s, '\n', false);
    }
    bytes_clear(&s->delimiters);
}

/* --- lines --- */

/* Returns true if the argument makes `kill` the command of the shell, as in `kill -0 $pid && echo alive`. */
static bool names_process(const char *argument)
{
    static const char *const starts[] = {"%", "$!", "\"$!", "-0", "-s "};
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++)
        if (begins_with(argument, starts[i])) return true;

    /* SIGKILL can also be meant for a server. */
    bool is_signal = *argument == '-' && strspn(argument + 1, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") > 1;
    return is_signal && !begins_with(argument, "-KILL") && !begins_with(argument, "-SIGKILL");
}

static bool begins_with_verb(const char *line)
{
    size_t len = strcspn(line, WORD_ENDS);
    char *word = xasprintf("%.*s", (int)len, line);
    for (char *p = word; (p = strchr(p, '_'));) *p = '-';

    bool is_verb = strcmp(word, "wait") == 0 || strcmp(word, "assert") == 0 || fault_find(word);
    if (strcmp(word, "kill") == 0 && names_process(line + len + strspn(line + len, BLANKS))) is_verb = false;
    free(word);
    return is_verb;
}

static enum compound innermost(const struct commands *c)
{
    return c->open.len > 0 ? (enum compound)c->open.data[c->open.len - 1] : COMPOUND_OTHER;
}

static void begin_line(const struct scan *s, struct commands *c, bool is_script)
{
    bool is_free = is_script && !c->function_depth && c->next == NEXT_COMMAND && !c->is_continued &&
                   innermost(c) != COMPOUND_PATTERNS;
    c->line = (struct line){is_free && begins_with_verb(s->at), .depth = c->open.len, .n_checks = s->checks.n};

    if (!c->line.is_covered || !begins_with(s->at, "kill")) return;
    char next = s->at[strcspn(s->at, "$`&\n")];
    c->line.may_signal = next == '$' || next == '`';
}

/* Adds the check for the list that ends with the last token. In the background, it must be part of the same job. */
static void end_list(struct scan *s, struct commands *c, bool is_job)
{
    struct line *line = &c->line;
    if (c->open.len != line->depth) return;

    if (line->is_covered && line->has_and && !line->has_left) {
        const char *start = is_job ? "{ " : "", *end = is_job ? CHECK "; }" : CHECK;
        if (line->may_signal) {
            start = is_job ? "{ " AND_LIST_KILL "=; " : AND_LIST_KILL "=; ";
            end = is_job ? CHECK KILL_KIND "; }" : CHECK KILL_KIND;
        }
        add_edit(&s->checks, (struct edit){line->list, .text = start});
        add_edit(&s->checks, (struct edit){c->token_end, .text = end});
    }
    line->may_signal = false;
    line->list = NULL;
    line->has_and = false;
}

static void end_line(struct scan *s, struct commands *c)
{
    end_list(s, c, false);
    bool is_complete = !c->is_continued && c->open.len <= c->line.depth;
    if (!c->line.is_covered || !is_complete || c->line.leaves) s->checks.n = c->line.n_checks;
    if (c->next != NEXT_BODY) c->next = NEXT_COMMAND;
}

/* --- commands --- */

static void open_compound(struct commands *c, enum compound kind)
{
    bytes_u8(&c->open, (uint8_t)kind);
    if (c->next == NEXT_BODY && !c->function_depth) c->function_depth = c->open.len;
    c->next = NEXT_COMMAND;
}

static void close_compound(struct commands *c)
{
    c->open.len -= c->open.len > 0;
    if (c->open.len < c->function_depth) c->function_depth = 0;
    c->line.has_left |= c->open.len < c->line.depth;
    c->next = NEXT_ARGUMENT;
}

/* Moves behind the "()" of a function's definition if that is next. */
static bool take_empty_parentheses(struct scan *s)
{
    const char *open = s->at + strspn(s->at, BLANKS);
    if (*open != '(') return false;

    const char *close = open + 1 + strspn(open + 1, BLANKS);
    if (*close == ')') s->at = close + 1;
    return *close == ')';
}

static void scan_word(struct scan *s, struct commands *c)
{
    const struct slice word = take_word(s);
    if (memchr(word.p, '\n', (size_t)word.len)) c->line.is_covered = false;

    if (innermost(c) == COMPOUND_PATTERNS) {
        if (is_among(word, "esac")) close_compound(c);
    } else if (c->next == NEXT_ARGUMENT) {
        return;
    } else if (c->next == NEXT_NAME) {
        take_empty_parentheses(s);
        c->next = NEXT_BODY;
    } else if (is_among(word, "{ if while until for select case")) {
        open_compound(c, is_among(word, "case") ? COMPOUND_PATTERNS : COMPOUND_OTHER);
        if (is_among(word, "for select")) c->next = NEXT_ARGUMENT;
    } else if (is_among(word, "} fi done esac")) {
        close_compound(c);
    } else if (is_among(word, "then else elif do")) {
        c->line.has_left |= c->open.len <= c->line.depth;
    } else if (is_among(word, "function")) {
        c->next = NEXT_NAME;
    } else if (!is_among(word, "! time")) {
        c->line.leaves = is_among(word, "break continue return");
        c->next = word.p[word.len - 1] != '=' && take_empty_parentheses(s) ? NEXT_BODY : NEXT_ARGUMENT;
    }
}

/* Returns false if the parenthesis ends a substitution. */
static bool scan_closing(struct scan *s, struct commands *c)
{
    if (c->open.len == 0) return false;
    if (innermost(c) == COMPOUND_PATTERNS) {
        c->open.data[c->open.len - 1] = COMPOUND_BRANCH;
        c->next = NEXT_COMMAND;
        return true;
    }

    end_list(s, c, false);
    close_compound(c);
    return true;
}

/* Scans the operator that is next, and returns false if there is none. */
static bool scan_separator(struct scan *s, struct commands *c)
{
    if (take(s, "&&")) {
        c->line.has_and |= c->open.len == c->line.depth;
        c->is_continued = true;
    } else if (take(s, "||")) {
        c->line.is_covered = false;
        c->is_continued = true;
    } else if (take(s, "|&") || take(s, "|")) {
        c->is_continued = true;
    } else if (take(s, ";;&") || take(s, ";;") || take(s, ";&")) {
        end_list(s, c, false);
        c->line.has_left |= c->open.len <= c->line.depth;
        if (innermost(c) == COMPOUND_BRANCH) c->open.data[c->open.len - 1] = COMPOUND_PATTERNS;
    } else if (take(s, ";") || take(s, "&")) {
        end_list(s, c, s->at[-1] == '&');
    } else {
        return false;
    }
    c->next = NEXT_COMMAND;
    return true;
}

/* Moves behind the operator of a redirection if that is next. */
static bool take_redirection(struct scan *s)
{
    static const char *const operators[] = {"<<<", "&>", ">&", "<&", ">|", "<", ">"};
    for (size_t i = 0; i < sizeof operators / sizeof *operators; i++)
        if (take(s, operators[i])) return true;
    return false;
}

/* Scans a word or an operator. Returns false if it ends a substitution. */
static bool scan_token(struct scan *s, struct commands *c)
{
    if (!c->line.list) c->line.list = s->at;
    c->is_continued = false;

    if (!begins_with(s->at, "<<<") && take(s, "<<")) {
        take_delimiter(s);
    } else if (take_redirection(s)) {
        c->next = NEXT_ARGUMENT;
    } else if (take(s, "((")) {
        skip_arithmetic(s);
    } else if (take(s, "(")) {
        if (innermost(c) != COMPOUND_PATTERNS) open_compound(c, COMPOUND_OTHER);
    } else if (take(s, ")")) {
        if (!scan_closing(s, c)) return false;
    } else if (!scan_separator(s, c)) {
        scan_word(s, c);
    }
    c->token_end = s->at;
    return true;
}

static void scan_commands(struct scan *s, bool is_script)
{
    struct commands c = {0};
    begin_line(s, &c, is_script);
    while (*(s->at += strspn(s->at, BLANKS))) {
        if (*s->at == '#') {
            s->at += strcspn(s->at, "\n");
        } else if (take(s, "\\\n")) {
            c.line.is_covered = false;
        } else if (take(s, "\n")) {
            end_line(s, &c);
            skip_documents(s);
            begin_line(s, &c, is_script);
        } else if (!scan_token(s, &c) && !is_script) {
            break;
        }
    }
    end_line(s, &c);
    bytes_free(&c.open);
}

/* --- the result --- */

static int by_position(const void *a, const void *b)
{
    const struct edit *x = a, *y = b;
    return (x->at > y->at) - (x->at < y->at);
}

char *and_lists_add_checks(const char *script)
{
    struct scan s = {.at = script};
    scan_commands(&s, true);

    struct bytes result = {0};
    struct edits *edits = &s.checks;
    if (edits->n > 0) {
        for (size_t i = 0; i < s.sources.n; i++) add_edit(edits, s.sources.all[i]);
        qsort(edits->all, edits->n, sizeof *edits->all, by_position);

        for (const struct edit *edit = edits->all; edit < edits->all + edits->n; edit++) {
            bytes_printf(&result, "%.*s%s", (int)(edit->at - script), script, edit->text);
            script = edit->at + edit->n_removed;
        }
        bytes_printf(&result, "%s", script);
    }

    free(s.checks.all);
    free(s.sources.all);
    bytes_free(&s.delimiters);
    return result.len > 0 ? bytes_text(&result) : NULL;
}
