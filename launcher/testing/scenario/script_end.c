/* The traps append the record "@LINE NAME FILE" to the file of the failures. NAME is that of the command, or empty. No
 * other text of the script is recorded, because each argument and each assignment can contain a secret. */
#include "launcher/testing/scenario/script_end.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "os/files/text.h"

static constexpr int SHELL_NOT_FOUND = 127;

/* The place is that of the innermost caller outside of our functions. The first argument is the depth of subshells
 * at which the caller is the script itself. The second one is the command, whose first word counts if it is a name.
 * The variables have our prefix, because `local` fails for a name that the script has made read-only. */
static const char bash_function[] =
    "pseudo_cluster_note_end() {\n"
    "    local pseudo_cluster_i=1 pseudo_cluster_name=${2%% *}\n"
    "    while [[ ${BASH_SOURCE[pseudo_cluster_i]-} = \"${BASH_SOURCE[0]}\" ]]; do ((pseudo_cluster_i++)); done\n"
    "    [[ $BASH_SUBSHELL = $1 && ${BASH_SOURCE[pseudo_cluster_i]-} ]] || return 0\n"
    "    [[ $pseudo_cluster_i = 1 ]] || pseudo_cluster_name=${pseudo_cluster_last:-${FUNCNAME[pseudo_cluster_i - 1]}}\n"
    "    case $pseudo_cluster_name in return | *[![:alnum:]_./-]*) pseudo_cluster_name= ;; esac\n"
    "    builtin printf '@%s %s %s\\n' \"${BASH_LINENO[pseudo_cluster_i - 1]}\" \"$pseudo_cluster_name\" \\\n"
    "        \"${BASH_SOURCE[pseudo_cluster_i]}\" >>\"$pseudo_cluster_failures\" || :\n"
    "}\n";

/* A pipeline gets no name, because BASH_COMMAND need not be the part that has failed. */
static const char bash_error_trap[] = "trap '{ case $- in *e*) pseudo_cluster_note_end 0 "
                                      "\"${PIPESTATUS[1]+|}$BASH_COMMAND\" ;; esac; } 2>/dev/null' ERR\n";

/* The substitution is empty, and keeps the status. A trap for EXIT would run after bash has lost the place, and one for
 * DEBUG would change the status of `exit` in a trap of the script. */
static const char bash_exit_alias[] =
    "alias exit='exit $(set -- \"$?\"; pseudo_cluster_note_end 1 exit 2>/dev/null || :; \\exit \"$1\")'\n";

/* zsh tells a trap only the names of functions. The first two calls are those of the trap. */
static const char zsh_traps[] =
    "pseudo_cluster_note_end() {\n"
    "    [[ $ZSH_SUBSHELL = 0 ]] || return 0\n"
    "    setopt local_options no_ksh_arrays\n"
    "    local pseudo_cluster_at= pseudo_cluster_name= pseudo_cluster_i=0\n"
    "    for pseudo_cluster_at in \"${funcfiletrace[@]}\"; do\n"
    "        [[ $((++pseudo_cluster_i)) -le 2 ]] ||\n"
    "            pseudo_cluster_name=${pseudo_cluster_last:-${funcstack[pseudo_cluster_i]}}\n"
    "        [[ ${pseudo_cluster_at%:*} = */run/verbs.sh ]] && continue\n"
    "        builtin printf '@%s %s %s\\n' \"${pseudo_cluster_at##*:}\" \"$pseudo_cluster_name\" \\\n"
    "            \"${pseudo_cluster_at%:*}\" >>\"$pseudo_cluster_failures\"\n"
    "        break\n"
    "    done\n"
    "    return 0\n"
    "}\n"
    "TRAPZERR() { if [[ -o err_exit ]]; then pseudo_cluster_note_end 2>/dev/null; fi; }\n";

void script_end_put_traps(struct bytes *b, const struct script *s)
{
    const char *name = strrchr(s->shell[0], '/') ? strrchr(s->shell[0], '/') + 1 : s->shell[0];
    const char *text = (const char *)s->text.data;

    /* Without -e, our trap could run inside a trap of the script, and would change the status of its `exit`. */
    bool allows_trap = !strstr(text, "trap ") || !strstr(text, "set +");
    if (strcmp(name, "zsh") == 0 && allows_trap) bytes_printf(b, "%s", zsh_traps);
    if (strcmp(name, "bash") != 0) return;

    /* With -E, a script's own trap would also run in functions and subshells. Another file can set it. */
    bytes_printf(b, "%s%s", bash_function, allows_trap ? bash_error_trap : "");
    if (!strstr(text, " ERR") && !script_may_read_file(s)) bytes_printf(b, "set -E\n");

    /* An alias would also replace the name of a function, and in older releases a pattern of `case`. */
    bool has_other_exit = strstr(text, "\nexit(") || strstr(text, "\nexit (") || strstr(text, "exit)");
    if (!has_other_exit) bytes_printf(b, "%s", bash_exit_alias);
}

/* The caller frees the result. */
static char *line_of(const struct script *s, long number)
{
    struct slice rest = bytes_slice(&s->text), line = SLICE_OF("");
    for (long i = 0; i < number && text_line(&rest, &line); i++) continue;
    return xasprintf("%.*s", SLICE_ARG(line));
}

/* Returns true if the name is no data. After `eval`, it can be the value of a variable. If the command was not
 * found, it can be a misplaced argument. line: "" if it is unknown. */
static bool may_show(const char *name, const char *line, int exit)
{
    return command_find(name) || (strstr(line, name) && !strstr(line, "eval") && exit != SHELL_NOT_FOUND);
}

/* Reads the record "LINE NAME FILE", and modifies it. */
static struct script_end end_at_place(const struct script *s, char *record, int exit)
{
    const char *number = strsep(&record, " "), *name = strsep(&record, " "), *file = record;
    if (!file) return (struct script_end){};
    if (strcmp(name, SCRIPT_LIST) == 0) name = "";

    const char *base = strrchr(file, '/');
    bool is_copy = s->needs_copy && base && strcmp(base, "/" SCRIPT_COPY) == 0;
    bool is_script = is_copy || strcmp(file, s->path) == 0;
    char *line = is_script ? line_of(s, strtol(number, NULL, 10)) : xstrdup("");
    if (!may_show(name, line, exit)) name = "";

    /* The path of another file can come from variables. */
    if (base) file = base + 1;
    if (!strstr((const char *)s->text.data, file)) file = "another file";
    struct script_end end = {.text = xasprintf("line %s%s%s%s%s", number, is_script ? "" : " of ",
                                               is_script ? "" : file, *name ? ": " : "", name),
                             .has_assertion = strcmp(name, "assert") == 0 || strstr(line, "assert")};
    free(line);
    return end;
}

/* The result owns the name. */
static struct script_end end_in_function(char *name)
{
    return (struct script_end){.text = name, .has_assertion = strcmp(name, "assert") == 0};
}

struct script_end script_end_read(const struct script *s, const char *folder, int exit)
{
    char *path = xasprintf("%s/run/" SCRIPT_FAILURES, folder), *function = NULL;
    struct script_end end = {};
    struct bytes records;
    bool has_records = text_read(&records, path, "file", NULL) == 0;

    /* A trap of the script can fail or call `exit` after the command that has ended the script. */
    for (struct slice rest = bytes_slice(&records), line; has_records && !end.text && text_line(&rest, &line);) {
        char *record = xasprintf("%.*s", SLICE_ARG(line));
        free(function);
        function = *record == '-' && strcmp(record + 1, SCRIPT_LIST) != 0 ? xstrdup(record + 1) : NULL;
        if (*record == '@') end = end_at_place(s, record + 1, exit);
        free(record);
    }

    text_free(&records);
    free(path);
    return function ? end_in_function(function) : end;
}
