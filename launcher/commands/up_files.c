/* Implements `up FOLDER` and `up FILE...`, and suggests them if a plain `up` does not use the user's files. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cluster/setup/conf_choice.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/commands/up_private.h"
#include "launcher/system/program.h"
#include "launcher/terminal/talk.h"
#include "store/dir.h"

/* --- up FOLDER --- */

/* Returns why the operands contain no member. The caller frees the text. */
static char *no_member_text(const struct conf_search *found, const char *operand)
{
    if (found->n == 0) return xasprintf("%s contains no configuration (*.cfg); name the files of the servers", operand);

    /* A file that cannot be read has a more precise cause. */
    const char *path = found->items[0].path;
    struct member m;
    char *problem = NULL;
    if (member_read(&m, path, 1, &problem) == 0)
        problem = xasprintf(
            "%s is %s, and no other file describes an ensemble; to run a standalone server, give `up` only its file",
            path, found->items[0].kind == FOUND_SAMPLE ? "a sample" : "standalone (it has no server.N lines)");
    member_free(&m);
    return problem;
}

/* Collects the files of the operands. Returns NULL, or an error message that the caller frees. */
static char *search(struct conf_search *found, char **operands, int n)
{
    struct stat st = {0};
    for (int i = 0; i < n; i++) {
        if (stat(operands[i], &st) != 0 || access(operands[i], R_OK) != 0)
            return xasprintf("cannot read %s: %s", operands[i], strerror(errno));

        if (S_ISDIR(st.st_mode))
            conf_search_add_folder(found, operands[i]);
        else if (S_ISREG(st.st_mode))
            conf_search_add_file(found, operands[i]);
        else
            return xasprintf("%s is not a regular file, but a server reads its file at each start", operands[i]);
    }

    bool is_single_file = n == 1 && S_ISREG(st.st_mode);
    return found->n_members || is_single_file ? NULL : no_member_text(found, operands[0]);
}

static void report_unused(struct cluster *c, const struct conf_search *found, const struct conf_files *files)
{
    for (const struct found_conf *f = found->items; f < found->items + found->n; f++) {
        bool is_used = false;
        for (size_t i = 0; i < files->n && !is_used; i++) {
            char *path = cluster_path(c, files->paths[i]);
            is_used = dir_same(path, f->path);
            free(path);
        }
        if (f->kind == FOUND_MEMBER && !is_used)
            cluster_add_notice(c, xasprintf("%s is not used, because each server has another file", f->path));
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
        free(usual);
    }
    return are;
}

int up_take_files(struct cluster *c, struct conf_files *files, char **operands, int n)
{
    struct conf_search found = {0};
    char *why = search(&found, operands, n);
    bool ok = !why && conf_choose(files, &found, c, &why);
    if (ok) report_unused(c, &found, files);
    conf_search_free(&found);
    if (!ok) return talk_fail(EXIT_FAILED, why);

    if (are_usual(c, files)) conf_files_free(files);
    c->files = files;

    /* The options and members of other files must not change the ports or the members of these. */
    if (conf_files_are_new(c) || cluster_replaces_users_confs(c)) c->topology.said = c->topology.resets = true;
    return EXIT_DONE;
}

/* --- a plain `up` --- */

static const char *first_member(const struct conf_search *found)
{
    size_t i = 0;
    while (found->items[i].kind != FOUND_MEMBER) i++;
    return found->items[i].path;
}

/* Appends the operand with which `up` finds the same files: their folder, or "." if they are in several. */
static void put_operand(struct bytes *b, const struct conf_search *found)
{
    char *folder = conf_folder(first_member(found));
    bool is_common = strcmp(folder, ".") != 0 && *folder != '-';
    for (size_t i = 0; i < found->n; i++) {
        char *other = conf_folder(found->items[i].path);
        if (found->items[i].kind == FOUND_MEMBER) is_common &= strcmp(other, folder) == 0;
        free(other);
    }

    put_word(b, is_common ? folder : ".");
    if (is_common) bytes_u8(b, '/');
    free(folder);
}

void up_suggest_files(const struct cluster *c)
{
    if (c->files || cluster_has_users_conf(c, cluster_id_at(c, 0))) return;

    struct conf_search found = {.is_for_hint = true};
    conf_search_add_folder(&found, ".");

    if (found.n_members > 1) {
        struct bytes b = {0};
        char *program = program_call("pseudo-cluster");
        bytes_printf(
            &b, "this cluster does not use %s and your other configurations; to run those instead: %s down && %s up ",
            first_member(&found), c->call, program);
        put_operand(&b, &found);
        fflush(stdout);
        terminal_line(stderr, "pseudo-cluster: %s", bytes_text(&b));
        bytes_free(&b);
        free(program);
    }
    conf_search_free(&found);
}
