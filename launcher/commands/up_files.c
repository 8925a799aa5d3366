/* Implements `up FOLDER` and `up FILE...`, and suggests them if a plain `up` does not use the user's files. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "conf/conf.h"
#include "launcher/cluster/setup/read/conf_search.h"
#include "launcher/commands/up_private.h"
#include "launcher/system/program.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/talk.h"
#include "os/files/text.h"
#include "store/dir.h"

/* --- up FOLDER --- */

/* Fails with the reason why the operands contain no member. */
static bool refuse_operand(const struct conf_search *found, const char *operand, struct failure *f)
{
    if (found->n == 0)
        return failure_set(f, EXIT_FAILED, "%s contains no configuration (*.cfg); name the files of the servers",
                           operand);

    /* A file that cannot be read has a more precise cause. */
    const char *path = found->items[0].path;
    struct member m;
    if (member_read(&m, path, 1, &(struct start_place){0}, f))
        failure_set(
            f, EXIT_FAILED,
            "%s is %s, and no other file describes an ensemble; to run a standalone server, give `up` only its file",
            path, found->items[0].kind == FOUND_SAMPLE ? "a sample" : "standalone (it has no server.N lines)");
    member_free(&m);

    struct conf conf;
    if (conf_read(&conf, path, NULL) == 0) conf_blame_slip(conf.list_slip, f);
    conf_free(&conf);
    return false;
}

/* Collects the files of the operands. */
static bool search(struct conf_search *found, char **operands, int n, struct failure *f)
{
    struct stat st = {0};
    for (int i = 0; i < n; i++) {
        if (stat(operands[i], &st) != 0 || access(operands[i], R_OK) != 0)
            return failure_set(f, EXIT_FAILED, "cannot read %s: %s", operands[i], strerror(errno));

        if (S_ISDIR(st.st_mode))
            conf_search_add_folder(found, operands[i]);
        else if (S_ISREG(st.st_mode))
            conf_search_add_file(found, operands[i]);
        else
            return failure_set(f, EXIT_FAILED, "%s is not a regular file, but a server reads its file at each start",
                               operands[i]);
    }

    bool is_single_file = n == 1 && S_ISREG(st.st_mode);
    bool lists_servers = found->n_members > 0;
    for (size_t i = 0; i < found->n; i++) lists_servers |= found->items[i].kind == FOUND_TEMPLATE;
    if (lists_servers || is_single_file) return true;
    return refuse_operand(found, operands[0], f);
}

static bool is_operand(const struct up *up, const char *path)
{
    for (int i = 0; i < up->n_paths; i++)
        if (strcmp(up->paths[i], path) == 0) return true;
    return false;
}

/* Reports the files that belong to no server. A folder may contain samples and other files without a report. */
static void report_unused(const struct up *up, const struct conf_search *found)
{
    static const char *const reasons[] = {[FOUND_MEMBER] = "each server has another file",
                                          [FOUND_TEMPLATE] = "it has no dataDir",
                                          [FOUND_STANDALONE] = "it has no server.N lines",
                                          [FOUND_SAMPLE] = "it has the name of a sample"};
    struct cluster *c = up->boot.cluster;
    const struct conf_files *files = &up->files;
    for (const struct found_conf *f = found->items; f < found->items + found->n; f++) {
        bool is_used = false;
        for (size_t i = 0; i < files->n && !is_used; i++) {
            char *path = cluster_path(c, files->paths[i]);
            is_used = dir_same(path, f->path);
            free(path);
        }
        if (f->problem)
            cluster_add_notice(c, xasprintf("%s is not used, and no server needs it: %s", f->path, f->problem));
        else if (!is_used && (f->kind == FOUND_MEMBER || is_operand(up, f->path)))
            cluster_add_notice(c, xasprintf("%s is not used, because %s", f->path, reasons[f->kind]));
    }
}

/* Returns true for confs/zoo1.cfg and so on, if a plain `up` uses them without overwriting them. */
static bool are_usual(const struct cluster *c, const struct conf_files *files)
{
    const struct cluster plain = {.dir = c->dir, .files = &(struct conf_files){.n = 0}};
    bool are = true;
    for (size_t i = 0; i < files->n; i++) {
        char *usual = conf_files_path(plain.files, (int)i + 1);
        are &= files->ids[i] == (int)i + 1 && strcmp(files->paths[i], usual) == 0 &&
               cluster_has_users_conf(&plain, (int)i + 1);
        are &= !files->folders[i];
        free(usual);
    }
    return are;
}

static int take_operands(struct up *up)
{
    struct cluster *c = up->boot.cluster;
    struct conf_files *files = &up->files;
    struct conf_search found = {0};
    struct failure f = failure_new();
    bool ok = search(&found, up->paths, up->n_paths, &f);
    if (ok) ok = conf_choose(files, &found, c, &f);
    if (ok) report_unused(up, &found);
    conf_search_free(&found);
    if (!ok) return talk_failure(&f);

    if (are_usual(c, files)) conf_files_free(files);
    files->operands = up->paths;
    files->n_operands = up->n_paths;
    c->files = files;
    up->has_source = true;

    /* The options and members of other files must not change the ports or the members of these. */
    if (conf_files_are_new(c) || cluster_replaces_users_confs(c)) c->topology.said = c->topology.resets = true;
    return EXIT_DONE;
}

/* The owner may start the servers of confs/ in another folder than the cluster's. The first `up` must then use the data
 * there. The plan reports each problem of these files. */
static void take_folders_of_confs(struct up *up)
{
    struct cluster *c = up->boot.cluster;
    char *previous = cluster_restart_words(c);
    bool is_first = !previous && up->boot.n == 0 && cluster_has_users_conf(c, 1);
    free(previous);
    if (!is_first) return;

    struct conf_search found = {0};
    char *confs = cluster_path(c, OWN_CONFS);
    conf_search_add_folder(&found, confs);
    struct failure ignored = failure_new();
    bool has_folders = false;
    if (found.n_members && conf_choose(&up->files, &found, c, &ignored))
        for (size_t i = 0; i < up->files.n; i++) has_folders |= up->files.folders[i] != NULL;
    if (has_folders) c->files = &up->files;

    conf_search_free(&found);
    free(confs);
    failure_clear(&ignored);
}

int up_take_files(struct up *up)
{
    if (up->n_paths) return take_operands(up);

    take_folders_of_confs(up);
    return EXIT_DONE;
}

void up_print_notices(const struct cluster *c)
{
    if (!c->notice) return;
    for (struct slice rest = slice_str(c->notice), line; text_line(&rest, &line);)
        terminal_line(stderr, "pseudo-cluster up: %.*s", SLICE_ARG(line));
}

/* --- a plain `up` --- */

static const char *first_member(const struct conf_search *found)
{
    size_t i = 0;
    while (found->items[i].kind != FOUND_MEMBER) i++;
    return found->items[i].path;
}

/* Returns the operand with which `up` finds the same files: the folder that contains all of them. The caller frees it.
 */
static char *common_folder(const struct conf_search *found)
{
    const char *first = first_member(found);
    size_t len = strlen(first);
    for (const struct found_conf *f = found->items; f < found->items + found->n; f++) {
        if (f->kind != FOUND_MEMBER) continue;
        while (len > 0 && (first[len - 1] != '/' || strncmp(f->path, first, len) != 0)) len--;
    }
    return len > 0 && *first != '-' ? xasprintf("%.*s", (int)len, first) : xstrdup(".");
}

void up_suggest_files(const struct cluster *c, const struct globals *g)
{
    /* A user who selects a cluster elsewhere does not expect it to run the files of this folder. */
    const char *variable = getenv("PSEUDO_CLUSTER_DIR");
    bool is_selected = g->name || g->dir || (variable && *variable);
    if (is_selected && !dir_same(c->dir, ".")) return;
    if (c->files || cluster_has_users_conf(c, cluster_id_at(c, 0))) return;

    struct conf_search found = {.is_for_hint = true};
    conf_search_add_folder(&found, ".");

    if (found.n_members > 1) {
        char *program = program_call("pseudo-cluster"), *operand = common_folder(&found);
        struct advice advice = advice_new(c->call, "down");
        advice_then(&advice, program, "up %s", operand);

        fflush(stdout);
        terminal_line(stderr,
                      "pseudo-cluster: this cluster does not use %s and your other configurations; to run those "
                      "instead: %s",
                      first_member(&found), advice_text(&advice));
        advice_free(&advice);
        free(operand);
        free(program);
    }
    conf_search_free(&found);
}
