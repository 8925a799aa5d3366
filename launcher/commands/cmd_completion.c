/* Implements `pseudo-cluster completion`: prints scripts for the shells, which are generated from the table of
 * commands, and the values for which the scripts ask while the user types. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "client/shell/words.h"
#include "client/zk.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/control_client.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/verb.h"
#include "launcher/znodes/saves.h"
#include "os/files/folder.h"

static struct {
    const char *line, *names_line;
} given;

static const struct option_row option_rows[] = {
    OPT_TEXT(
        "values", "LINE", &given.line,
        "print the argument values that can complete the command line LINE; the completion scripts use this option"),
    OPT_TEXT("names", "LINE", &given.names_line,
             "print the commands and options that can complete the command line LINE, with their descriptions"),
    {0}};

/* --- options of a command --- */

enum { OPTION_NAME_MOST = 32 };

/* Stores the names of an option as users type them: "-f" and "--follow". Returns their number; 0 for a heading and for
 * an option that the help omits. */
static size_t names_of(const struct option_row *r, char names[2][OPTION_NAME_MOST])
{
    size_t n = 0;
    const char *name = r->name;
    if (!r->help || !*name) return 0;
    if (!name[1] || name[1] == ',') snprintf(names[n++], OPTION_NAME_MOST, "-%c", *name);
    if (name[1] == ',') name += 2;
    if (name[1]) snprintf(names[n++], OPTION_NAME_MOST, "--%s", name);
    return n;
}

static void put_words(struct bytes *b, const struct command *c)
{
    char names[2][OPTION_NAME_MOST];
    bytes_printf(b, "--help --json --name");
    for (const struct option_row *r = c->options; r && r->name; r++)
        for (size_t i = 0, n = names_of(r, names); i < n; i++)
            if (names[i][1] == '-') bytes_printf(b, " %s", names[i]);
}

/* --- scripts for the shells --- */

static void put_command_names(struct bytes *b)
{
    for (size_t i = 0; commands[i]; i++) bytes_printf(b, " %s", commands[i]->name);
}

/* bash shows no descriptions, so its script contains the names, and starts the program only for values. */
static void put_bash(struct bytes *b)
{
    bytes_printf(b, "_pseudo_cluster() {\n"
                    "    local cur=${COMP_WORDS[COMP_CWORD]} verb= words i\n"
                    "    local line=${COMP_LINE:0:COMP_POINT}\n"
                    "    [ \"${COMP_WORDS[COMP_CWORD-1]}\" = -C ] && return\n"
                    "    [ \"$cur\" = = ] && cur=\n"
                    "    for ((i = 1; i < COMP_CWORD; i++)); do\n"
                    "        case ${COMP_WORDS[i]} in\n"
                    "        -C | --name) ((i++)); [ \"${COMP_WORDS[i]}\" = = ] && ((i++)) ;;\n"
                    "        -*) ;;\n"
                    "        *) verb=${COMP_WORDS[i]}; break ;;\n"
                    "        esac\n"
                    "    done\n"
                    "    case $verb in\n"
                    "    '') words='-C --name --json --help");
    put_command_names(b);
    bytes_printf(b, "' ;;\n");
    for (size_t i = 0; commands[i]; i++) {
        bytes_printf(b, "    %s) words='", commands[i]->name);
        put_words(b, commands[i]);
        bytes_printf(b, "' ;;\n");
    }
    bytes_printf(b, "    esac\n"
                    "    i=$(\"${COMP_WORDS[0]}\" completion --values \"$line\" 2>/dev/null) && words=$i\n"
                    "    COMPREPLY=($(compgen -W \"$words\" -- \"$cur\"))\n"
                    "}\n"
                    "complete -o default -F _pseudo_cluster pseudo-cluster\n");
}

/* The scripts for zsh and fish ask the program. If the first word is no program, they offer the commands. */
static void put_zsh(struct bytes *b)
{
    bytes_printf(b, "#compdef pseudo-cluster\n"
                    "_pseudo_cluster() {\n"
                    "    local line=\"${(j: :)words[1,CURRENT-1]} $PREFIX\" text\n"
                    "    local -a offers\n"
                    "    if text=$(${~words[1]} completion --values \"$line\" 2>/dev/null); then\n"
                    "        compset -P '--*='\n"
                    "        compadd -- ${(f)text}\n"
                    "    elif text=$(${~words[1]} completion --names \"$line\" 2>/dev/null); then\n"
                    "        offers=(${(f)${text//$'\\t'/:}})\n"
                    "        _describe word offers\n"
                    "    elif ((CURRENT == 2)); then\n"
                    "        compadd");
    put_command_names(b);
    bytes_printf(b, "\n"
                    "    else\n"
                    "        _files\n"
                    "    fi\n"
                    "}\n"
                    "if [[ ${funcstack[1]} == _pseudo-cluster ]]; then\n"
                    "    _pseudo_cluster\n"
                    "else\n"
                    "    compdef _pseudo_cluster pseudo-cluster\n"
                    "fi\n");
}

static void put_fish(struct bytes *b)
{
    bytes_printf(b, "function __pseudo_cluster_offer\n"
                    "    set -l words (commandline -opc)\n"
                    "    set -l line (commandline -cp | string collect)\n"
                    "    set -l option (string match -r -- '^--[^=]*=' (commandline -ct))\n"
                    "    if not type -q -- $words[1]\n"
                    "        printf '%%s\\n'");
    put_command_names(b);
    bytes_printf(b, "\n"
                    "    else if set -l values ($words[1] completion --values $line 2>/dev/null)\n"
                    "        printf '%%s\\n' \"$option\"$values\n"
                    "    else\n"
                    "        $words[1] completion --names $line 2>/dev/null\n"
                    "    end\n"
                    "end\n"
                    "complete -c pseudo-cluster -n 'set -g __pseudo_cluster_offers (__pseudo_cluster_offer)' -f "
                    "-a '$__pseudo_cluster_offers'\n");
}

/* --- values that depend on the clusters and their content --- */

enum { ZNODES_WITHIN_MS = 1000 };

/* The parsed command line. */
struct typed {
    struct globals g;
    const char *verb;   /* NULL if there is none yet */
    const char *before; /* the word before the cursor's word, or the option in "--option=value" */
    const char *value;  /* the beginning of the word, without "--option=" */
    size_t operands;    /* number of operands between the verb and the cursor */
};

/* Constant values of options and operands of commands that are not verbs. */
static const struct {
    const char *verb, *option; /* option: NULL for the operand with the index `operand` */
    size_t operand;
    const char *values;
} fixed[] = {
    {NULL, "--engine", 0, "zkserver apache"},
    {NULL, "--ports", 0, "auto"},
    {NULL, "--listen", 0, "127.0.0.1 0.0.0.0"},
    {NULL, "--shell", 0, "sh fish"},
    {"wait", NULL, 0, "serving leader role read-only znode children"},
    {"wait", NULL, 2, "leader follower observer standalone looking"},
    {"completion", NULL, 0, "bash zsh fish"},
};

/* Returns the constant values for the word at the cursor, separated by blanks, up to a colon; NULL if it has others. */
static const char *values_for(const struct typed *t)
{
    bool option = *t->before == '-';
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++) {
        bool fits = fixed[i].option
                        ? strcmp(t->before, fixed[i].option) == 0
                        : !option && t->verb && strcmp(t->verb, fixed[i].verb) == 0 && t->operands == fixed[i].operand;
        if (fits) return fixed[i].values;
    }
    const struct verb *v = t->verb ? verb_find(t->verb) : NULL;
    if (v && !option) {
        const struct option_row *operand = verb_operand_rows(v);
        for (size_t i = 0; i < t->operands && operand->name; i++) operand++;
        return operand->choices;
    }
    for (const struct option_row *p = v ? v->params : NULL; p && p->name; p++)
        if (strcmp(t->before + strspn(t->before, "-"), p->name) == 0) return p->choices;
    return NULL;
}

/* Parses the line. w: the complete words, with the program's name first. last: the incomplete word. */
static void take_apart(struct typed *t, const struct words *w, const char *last)
{
    t->before = "";
    for (size_t i = 1; i < w->count; i++) {
        const char *word = w->list[i];
        bool more = i + 1 < w->count, dir = strcmp(word, "-C") == 0, name = strcmp(word, "--name") == 0;
        t->before = word;
        if (strncmp(word, "--name=", 7) == 0) t->g.name = word + 7;
        if ((dir || name) && more) {
            *(dir ? &t->g.dir : &t->g.name) = w->list[++i];
            t->before = "";
        } else if (*word != '-' && !t->verb) {
            t->verb = word;
        } else if (*word != '-') {
            t->operands++;
        }
    }
    const char *equals = strncmp(last, "--", 2) == 0 ? strchr(last, '=') : NULL;
    t->value = equals ? equals + 1 : last;
    if (equals && strncmp(last, "--name=", 7) == 0) t->before = "--name";
    for (size_t i = 0; equals && i < sizeof fixed / sizeof *fixed; i++) {
        size_t len = (size_t)(equals - last);
        if (fixed[i].option && strlen(fixed[i].option) == len && strncmp(fixed[i].option, last, len) == 0)
            t->before = fixed[i].option;
    }
}

static void put_clusters(struct bytes *out)
{
    char *all = cluster_state_path("");
    if (!all) return;

    struct folder_list clusters = folder_list(all);
    for (size_t i = 0; i < clusters.n; i++)
        if (*clusters.names[i] != '.') bytes_printf(out, "%s\n", clusters.names[i]);
    folder_list_free(&clusters);
    free(all);
}

static bool put_saves(struct bytes *out, const struct globals *g)
{
    struct cluster c;
    char *why = NULL;
    if (cluster_locate(&c, g, &why) != 0) {
        free(why);
        return false;
    }
    json_t *all = saves_list(&c), *one;
    size_t i;
    json_array_foreach(all, i, one) bytes_printf(out, "%s\n", field_string(one, "name"));
    json_decref(all);
    cluster_free(&c);
    return true;
}

/* Returns the status of the cluster, a new reference; NULL if it is not running. */
static json_t *status_of(const struct globals *g)
{
    struct cluster c;
    char *why = NULL;
    if (cluster_locate(&c, g, &why) != 0) {
        free(why);
        return NULL;
    }
    json_t *status = control_status(&c);
    cluster_free(&c);
    return status;
}

/* Returns true if the command can wait for a step of a recovery, where a target is selected by its next role. */
static bool waits_for_steps(const char *verb)
{
    const struct verb *v = verb_find(verb);
    for (const struct option_row *p = v ? v->params : NULL; p && p->name; p++)
        if (strcmp(p->name, "at") == 0) return true;
    return false;
}

/* Appends the servers of the cluster; if it is not running, three likely names. Returns false if the command does not
 * take a server. */
static bool put_targets(struct bytes *out, const struct typed *t)
{
    const struct command *c = command_find(t->verb);
    bool takes = c && (strstr(c->args, "TARGET") || strstr(c->args, "SERVER") || strcmp(c->name, "logs") == 0);
    if (!takes) return false;
    json_t *status = status_of(&t->g);
    const struct cluster_status cluster = cluster_status_of(status);
    bytes_printf(out, "leader\nfollower\nfollowers\nobserver\nrandom\nall\ndown\n%s",
                 status ? "" : "zoo1\nzoo2\nzoo3\n");
    if (waits_for_steps(t->verb)) bytes_printf(out, "next-leader\nnext-follower\n");
    servers_each(server, &cluster) bytes_printf(out, "%s\n", server->name);
    json_decref(status);
    return true;
}

static bool put_znodes(struct bytes *out, const struct typed *t)
{
    const char *slash = strrchr(t->value, '/'), *literal;
    json_t *status = slash && *t->value == '/' ? status_of(&t->g) : NULL;
    if (!status) return false;
    struct zk_config config = {.hosts = FIELD(status, status_cluster, connect),
                               .tls = security_client(cluster_status_of(status).dir),
                               .timeout = ZNODES_WITHIN_MS,
                               .own = true};
    struct zk *zk = zk_open(&config, &literal);
    char *folder = slash == t->value ? xstrdup("/") : xasprintf("%.*s", (int)(slash - t->value), t->value);
    struct zk_answer answer = {0};
    if (zk) zk_children(zk, folder, NULL, zk_answer_take, &answer);
    if (zk && zk_await(zk, &answer) == 0) {
        struct cursor names = vector_elements(answer.reply.names);
        for (int32_t i = 0; i < answer.reply.names.count; i++) {
            struct slice name;
            jute_get_string(&names, &name);
            if (!memchr(name.p, '\n', (size_t)name.len))
                bytes_printf(out, "%.*s%.*s\n", (int)(slash - t->value) + 1, t->value, SLICE_ARG(name));
        }
    }
    zk_answer_free(&answer);
    if (zk) zk_close(zk, ZNODES_WITHIN_MS);
    free(folder);
    json_decref(status);
    return true;
}

/* Appends the values for the word at the cursor, one on each line. Returns false if it takes none. */
static bool put_values(struct bytes *out, const struct typed *t)
{
    const char *values = values_for(t);
    if (strcmp(t->before, "--name") == 0)
        put_clusters(out);
    else if (values && *t->value != '-')
        for (const char *p = values; *p && *p != ':'; p += strcspn(p, " :"), p += *p == ' ')
            bytes_printf(out, "%.*s\n", (int)strcspn(p, " :"), p);
    else if (!t->verb || *t->value == '-')
        return false;
    else if (strcmp(t->verb, "help") == 0)
        for (size_t k = 0; commands[k]; k++) bytes_printf(out, "%s\n", commands[k]->name);
    else if (strcmp(t->verb, "reset") == 0 || strcmp(t->before, "--delete") == 0)
        return put_saves(out, &t->g);
    else if (strcmp(t->verb, "cli") == 0)
        return put_znodes(out, t);
    else
        return put_targets(out, t);
    return true;
}

/* Appends the commands or options for the word at the cursor, with descriptions. Returns false for an operand. */
static bool put_names(struct bytes *out, const struct typed *t)
{
    char names[2][OPTION_NAME_MOST];
    const struct command *c = t->verb ? command_find(t->verb) : NULL;
    if (strcmp(t->before, "-C") == 0 || (t->verb && *t->value != '-')) return false;
    for (size_t i = 0; !t->verb && commands[i]; i++)
        bytes_printf(out, "%s\t%s\n", commands[i]->name, commands[i]->summary);
    const struct option_row *const tables[] = {c ? c->options : NULL, command_global_options};
    for (size_t k = 0; k < sizeof tables / sizeof *tables; k++)
        for (const struct option_row *r = tables[k]; r && r->name; r++)
            for (size_t i = 0, n = names_of(r, names); i < n; i++) bytes_printf(out, "%s\t%s\n", names[i], r->help);
    return true;
}

/* Prints what `put` offers for the last word of the line, which ends at the cursor. Returns an exit code. */
static int print_offers(const char *line, bool (*put)(struct bytes *out, const struct typed *t))
{
    struct words w;
    struct bytes out = {0};
    struct typed t = {.value = ""};
    size_t len = strlen(line);
    if (words_split(&w, line)) return EXIT_REFUSED;
    bool begun = len > 0 && line[len - 1] != ' ' && line[len - 1] != '\t' && w.count > 0;
    const char *last = begun ? w.list[--w.count] : "";
    take_apart(&t, &w, last);
    bool found = put(&out, &t);
    talk_data(&out);
    if (begun) w.count++;
    words_free(&w);
    return found ? EXIT_DONE : EXIT_REFUSED;
}

/* --- the command --- */

static int run_completion(const struct command *self, struct globals *g, int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*put)(struct bytes *b);
    } shells[] = {{"bash", put_bash}, {"zsh", put_zsh}, {"fish", put_fish}};
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    if (given.line) return print_offers(given.line, put_values);
    if (given.names_line) return print_offers(given.names_line, put_names);
    for (size_t i = 0; argc - optind == 1 && i < sizeof shells / sizeof *shells; i++) {
        if (strcmp(shells[i].name, argv[optind]) != 0) continue;
        struct bytes b = {0};
        shells[i].put(&b);
        talk_data(&b);
        return EXIT_DONE;
    }
    return command_usage(self, "specify a shell: bash, zsh or fish");
}

const struct command cmd_completion = {
    .name = "completion",
    .args = "bash | zsh | fish | --values LINE | --names LINE",
    .summary = "Print a script for command-line completion in bash, zsh or fish.",
    .help = "To install it:\n"
            "  bash   eval \"$(pseudo-cluster completion bash)\"   (in ~/.bashrc)\n"
            "  zsh    pseudo-cluster completion zsh > \"${fpath[1]}/_pseudo-cluster\"\n"
            "  fish   pseudo-cluster completion fish > ~/.config/fish/completions/pseudo-cluster.fish\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster completion bash\n"
             "  pseudo-cluster completion --values 'pseudo-cluster kill '\n"
             "\n"
             "Exit codes: 0 done, 2 usage, 4 there is no completion for LINE.\n",
    .operands = 1,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("shell", PARAM_CHOICE, .choices = "bash zsh fish")),
    .run = run_completion,
};
