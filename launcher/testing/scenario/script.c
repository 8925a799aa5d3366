/* Chooses the shell of a scenario, and writes the functions that the script calls. */
#include "launcher/testing/scenario/script.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/system/limits.h"
#include "launcher/system/platform.h"
#include "launcher/system/program.h"
#include "os/files/file.h"
#include "os/files/text.h"

#define FUNCTION_VARIABLE "PSEUDO_CLUSTER_FUNCTION"
#define BLANKS            " \t"

/* --- the shell --- */

static bool is_one_of(const char *word, const char *const *words)
{
    while (*words && strcmp(*words, word) != 0) words++;
    return *words != NULL;
}

static const char *base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

/* Returns the next word of *rest, or NULL at its end. */
static char *next_word(char **rest)
{
    if (*rest) *rest += strspn(*rest, BLANKS);
    return *rest && **rest ? strsep(rest, BLANKS) : NULL;
}

/* Chooses the shell for a script in the language of sh, and returns the number of words. dash treats `[[` as a missing
 * command, so a condition with it is false and the assertions behind it are skipped. bash in its POSIX mode runs both
 * languages. */
static size_t choose_sh(struct script *s)
{
    size_t n = 1;
    if (!(s->shell[0] = program_on_path("bash"))) {
        s->shell[0] = xstrdup("/bin/sh");
        return n;
    }
    s->shell[n++] = xstrdup("--posix");
    s->shell[n++] = xstrdup("-O");
    s->shell[n++] = xstrdup("xpg_echo");
    return n;
}

/* Chooses the shell by the text after "#!", which it modifies. Returns NULL, or an error message that the caller frees.
 */
static char *choose_shell(struct script *s, char *line)
{
    static const char *const shells[] = {"bash", "dash", "ash", "ksh", "mksh", "zsh", NULL};
    char *word = next_word(&line);
    if (word && strcmp(base_name(word), "env") == 0)
        while ((word = next_word(&line)) && *word == '-') continue;
    size_t n = 1;
    if (!word || strcmp(base_name(word), "sh") == 0) {
        n = choose_sh(s);
    } else if (!is_one_of(base_name(word), shells)) {
        return xasprintf("a fault script must be written for sh, bash, ksh or zsh, not for %s; write a shell script "
                         "that starts your program",
                         word);
    } else if (!(s->shell[0] = program_at(word)) && !(s->shell[0] = program_on_path(base_name(word)))) {
        return xasprintf("%s is not installed; install it, or change the #! line", word);
    }
    while ((word = next_word(&line))) {
        if (n == SCRIPT_SHELL_WORDS_MOST)
            return xstrdup("the #! line has too many options; move the options to a `set` command inside the script");
        if (strcmp(word, "-") != 0 && strcmp(word, "--") != 0) s->shell[n++] = xstrdup(word);
    }
    return NULL;
}

static bool has_command(const char *text)
{
    while (*(text += strspn(text, BLANKS "\n")) == '#') text += strcspn(text, "\n");
    return *text != '\0';
}

/* Turns each CR into LF if the text has only CR between its lines. In another text, such as one command that ends with
 * LF, a CR may be data. */
static void convert_cr_lines(struct bytes *text)
{
    size_t end = text->len;
    while (end > 0 && (text->data[end - 1] == '\n' || text->data[end - 1] == '\r')) end--;
    bool is_one_command = end < text->len && text->data[end] == '\n' && text->data[text->head] != '#';
    if (is_one_command || memchr(text->data, '\n', end)) return;

    for (size_t i = 0; i < end; i++)
        if (text->data[i] == '\r') text->data[i] = '\n';
}

#define MIXED_LINE_ENDS "ends with CR, but other lines end with LF; save the scenario with LF as its line ends"

/* Returns true if a command of pseudo-cluster follows a CR in the line. */
static bool has_command_after_cr(struct slice line)
{
    char *text = xasprintf("%.*s", SLICE_ARG(line)), *rest = text;
    bool has = false;
    for (strsep(&rest, "\r"); rest && !has;) {
        char *word = strsep(&rest, "\r");
        word += strspn(word, BLANKS);
        word[strcspn(word, BLANKS)] = '\0';
        has = command_find(word) || strcmp(word, "pseudo-cluster") == 0;
    }
    free(text);
    return has;
}

/* Returns why a shell would skip a part of the line, or NULL. */
static const char *line_problem(struct slice line)
{
    size_t len = (size_t)line.len, indent = 0;
    if (memchr(line.p, '\0', len)) return "the line contains a NUL byte; remove it, or save the scenario as UTF-8";

    while (indent < len && strchr(BLANKS, line.p[indent])) indent++;
    bool is_comment = indent < len && line.p[indent] == '#';
    return is_comment && has_command_after_cr(line) ? "the comment " MIXED_LINE_ENDS : NULL;
}

/* Reads the file without a byte order mark and with Unix line ends, because shells accept nothing else. */
static bool read_text(struct script *s, const char *file, char **why)
{
    struct bytes text;
    bool ok = text_read(&text, s->path, "scenario", why) == 0;
    struct stat st;
    bool is_converted = text.head > 0 || (stat(s->path, &st) == 0 && (size_t)st.st_size != text.len);
    s->needs_copy |= ok && text.len > 0 && (is_converted || memchr(text.data, '\r', text.len));
    if (ok && text.len > 0) convert_cr_lines(&text);

    size_t number = 1;
    for (struct slice rest = bytes_slice(&text), line; ok && text_line(&rest, &line); number++) {
        const char *problem = line_problem(line);
        if (problem) *why = xasprintf("%s:%zu: %s", file, number, problem);
        ok = !problem;
        bytes_put(&s->text, line.p, (size_t)line.len);
        bytes_u8(&s->text, '\n');
    }
    text_free(&text);
    return ok;
}

bool script_read(struct script *s, const char *file, char **why)
{
    /* A pipe can be read only once, so the shell gets a copy. */
    char *real = file_is_stream(file) ? NULL : realpath(file, NULL);
    *s = (struct script){.path = real ? real : xstrdup(file), .needs_copy = !real};
    if (!read_text(s, file, why)) return false;

    const char *text = bytes_text(&s->text);
    if (!has_command(text)) {
        *why = strchr(text, '\r')
                   ? xasprintf("%s: a comment " MIXED_LINE_ENDS, file)
                   : xasprintf("the scenario %s contains no command; add one, such as `kill leader`", file);
        return false;
    }

    bool names_shell = strncmp(text, "#!", 2) == 0;
    char *line = names_shell ? xasprintf("%.*s", (int)strcspn(text + 2, "\n"), text + 2) : xstrdup("");
    char *wrong = choose_shell(s, line);
    if (wrong) *why = xasprintf("%s:1: %s", file, wrong);
    free(wrong);
    free(line);
    return *why == NULL;
}

/* --- the functions --- */

/* Commands whose name the shell or the system uses as well. If the condition is true for the arguments, the script
 * means the other command. Without a condition, there is no function. */
static const struct homonym {
    const char *name, *condition;
} homonyms[] = {
    {"drill", NULL},
    {"env", NULL},
    {"export", NULL},
    {"ps", NULL},
    {"kill", "pseudo_cluster_names_process \"$@\""},
    {"wait", "pseudo_cluster_names_process \"$@\""},
    {"diff", "pseudo_cluster_names_file \"$@\""},
};

static void put_conditions(struct bytes *b)
{
    bytes_printf(
        b,
        "pseudo_cluster_names_process() {\n"
        "    case ${1-} in\n"
        "    -9 | -KILL | -SIGKILL)\n"
        "        case ${2-} in [1-9] | [1-9][,-]* | [a-z]*) [ \"$2\" = \"${!-}\" ] ;; *) return 0 ;; esac ;;\n"
        "    '' | %%* | -[0-9]* | -[A-Z][A-Z]* | -[lns]) return 0 ;;\n"
        "    --) case ${2-} in -[0-9]*) return 0 ;; esac; shift; pseudo_cluster_names_process \"$@\" ;;\n"
        "    *[!0-9]*) return 1 ;;\n"
        "    *) [ \"$1\" -gt %d ] || [ \"$1\" = \"${!-}\" ] ;;\n"
        "    esac\n"
        "}\n"
        "pseudo_cluster_names_file() (\n"
        "    for word; do if [ \"$word\" = - ] || { [ -e \"$word\" ] && [ ! -d \"$word\" ]; }; then exit 0; fi; done\n"
        "    exit 1\n"
        ")\n",
        MEMBERS_MOST);
}

/* Names of functions cannot contain hyphens, so the function for drop-clients is drop_clients. Names of aliases can.
 * The caller frees the result. */
static char *function_name(const char *command)
{
    char *name = xstrdup(command);
    for (char *p = name; *p; p++)
        if (*p == '-') *p = '_';
    return name;
}

/* place: the shell word for SCRIPT_CALL_VARIABLE. */
static void put_function(struct bytes *b, const char *command, const char *place)
{
    const struct homonym *h = homonyms, *end = homonyms + sizeof homonyms / sizeof *homonyms;
    while (h < end && strcmp(h->name, command) != 0) h++;
    if (h < end && !h->condition) return;

    char *name = function_name(command);
    bytes_printf(b, "%s() { ", name);
    if (h < end) bytes_printf(b, "if %s; then command %s \"$@\"; return $?; fi; ", h->condition, command);
    /* `return` prevents the shell from replacing its process, which script_join() relies on. */
    bytes_printf(b, FUNCTION_VARIABLE "=1 " SCRIPT_CALL_VARIABLE "=%s \"$PSEUDO_CLUSTER\" %s \"$@\" || return $?; }\n",
                 place, command);
    if (strcmp(name, command) != 0) bytes_printf(b, "alias %s=%s || :\n", command, name);
    free(name);
}

/* A shell expands no alias in the arguments of `try`, so the function replaces ours. The variable has one character for
 * each running `try`, because some shells have no local variables. The command is not part of a list with ||, because
 * that would disable -e inside a function. */
static void put_try_function(struct bytes *b)
{
    bytes_printf(b, "export " SCRIPT_TRY_VARIABLE "=\n"
                    "try() {\n"
                    "    case ${1-} in\n"
                    "    pseudo-cluster) set -- env " FUNCTION_VARIABLE "=1 \"$@\" ;;\n");
    for (size_t i = 0; commands[i]; i++) {
        char *name = function_name(commands[i]->name);
        if (strcmp(name, commands[i]->name) != 0)
            bytes_printf(b, "    %s) shift; set -- %s \"$@\" ;;\n", commands[i]->name, name);
        free(name);
    }
    bytes_printf(b, "    esac\n"
                    "    " SCRIPT_TRY_VARIABLE "=x$" SCRIPT_TRY_VARIABLE "\n"
                    "    \"$@\"\n"
                    "    set -- \"$?\"\n"
                    "    " SCRIPT_TRY_VARIABLE "=${" SCRIPT_TRY_VARIABLE "#x}\n"
                    "    return \"$1\"\n"
                    "}\n");
}

static void put_skip_function(struct bytes *b, const struct script *s)
{
    const char *skip = "printf '%s needs zkserver' \"${*:-the script}\" >\"$pseudo_cluster_skipped\"; exit 0";
    bytes_printf(b, "needs_zkserver() { %s; }\n", s->has_other_engine ? skip : ":");
}

static void put_functions(struct bytes *b, const struct script *s)
{
    bytes_printf(b, "# The commands of pseudo-cluster as functions, for scenarios.\n"
                    "if [ -n \"${BASH_VERSION-}\" ]; then shopt -s expand_aliases; fi\n"
                    "if [ -n \"${ZSH_VERSION-}\" ]; then setopt posix_builtins; fi\n"
                    "running() { [ -n \"$PSEUDO_CLUSTER_COMMAND\" ] && command kill -0 \"$PSEUDO_CLUSTER_COMMAND\" "
                    "2>/dev/null; }\n");
    put_skip_function(b, s);
    put_try_function(b);
    put_conditions(b);

    bool is_bash = strcmp(base_name(s->shell[0]), "bash") == 0;
    for (size_t i = 0; commands[i]; i++)
        put_function(b, commands[i]->name, is_bash ? "\"${BASH_LINENO[0]-} ${BASH_SOURCE[1]-}\"" : "0");

    /* A function would run in a subshell after `&`, and `$!` would not be the program. */
    bytes_printf(b, "alias pseudo-cluster='" SCRIPT_CALL_VARIABLE "=%s pseudo-cluster' || :\n",
                 is_bash ? "\"${LINENO-} ${BASH_SOURCE[0]-}\"" : "0");
}

/* --- running --- */

static char *skip_path(const char *folder)
{
    return xasprintf("%s/run/skipped", folder);
}

char *script_path_in(const struct script *s, const char *folder)
{
    return s->needs_copy ? xasprintf("%s/run/scenario.sh", folder) : xstrdup(s->path);
}

char **script_prepare(const struct script *s, const char *folder, char **why)
{
    /* The script gets its own path as $0, and no arguments. */
    static const char start[] =
        ". \"$1\"; pseudo_cluster_script=$2 pseudo_cluster_skipped=$3; set --; . \"$pseudo_cluster_script\"";
    char *functions = xasprintf("%s/run/verbs.sh", folder), *path = script_path_in(s, folder);
    char *rest[] = {xstrdup("-e"), xstrdup("-c"), xstrdup(start),    xstrdup(s->path),
                    functions,     path,          skip_path(folder), NULL};
    char **argv = xcalloc(SCRIPT_SHELL_WORDS_MOST + sizeof rest / sizeof *rest, sizeof *argv);
    size_t n = 0;
    for (; s->shell[n]; n++) argv[n] = xstrdup(s->shell[n]);
    memcpy(argv + n, rest, sizeof rest);
    struct bytes text = {0};
    put_functions(&text, s);
    bool ok = file_write(functions, &text, why);

    bytes_clear(&text);
    bytes_printf(&text, "%s", (const char *)s->text.data);
    if (ok && s->needs_copy) ok = file_write(path, &text, why);
    bytes_free(&text);
    if (ok) return argv;
    script_argv_free(argv);
    return NULL;
}

void script_argv_free(char **argv)
{
    for (size_t i = 0; argv[i]; i++) free(argv[i]);
    free(argv);
}

char *script_skip_reason(const char *folder)
{
    char *path = skip_path(folder);
    struct bytes text = {0};
    char *reason = file_read(&text, path, FILE_ANY_SIZE) == 0 ? xstrdup(bytes_text(&text)) : NULL;
    bytes_free(&text);
    free(path);
    return reason;
}

void script_join(void)
{
    if (!getenv(FUNCTION_VARIABLE)) return;
    unsetenv(FUNCTION_VARIABLE);
    platform_die_with_parent(getppid());
}
