/* Finds conf/ beside bin/, and reads the variables of a deployment. */
#include "os/files/deployment.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "os/files/assignments.h"
#include "os/files/text.h"

bool deployment_has_folder(const char *top, const char *name)
{
    struct stat st;
    char *path = xasprintf("%s/%s", top, name);
    bool is = stat(path, &st) == 0 && S_ISDIR(st.st_mode);
    free(path);
    return is;
}

bool deployment_is_complete(const char *top)
{
    return deployment_has_folder(top, "conf");
}

/* Returns the path of the program: argv0, or the first match in $PATH if argv0 has no slash. */
static char *program_path(const char *argv0)
{
    const char *at = !strchr(argv0, '/') ? getenv("PATH") : NULL;
    while (at) {
        size_t len = strcspn(at, ":");
        char *path = len > 0 ? xasprintf("%.*s/%s", (int)len, at, argv0) : xasprintf("./%s", argv0);
        if (access(path, X_OK) == 0) return path;
        free(path);
        at = at[len] == ':' ? at + len + 1 : NULL;
    }
    return xstrdup(argv0);
}

/* Returns the current folder as the shell shows it, with symbolic links. */
static char *current_folder(void)
{
    const char *shown = getenv("PWD");
    struct stat a, b;
    bool valid = shown && *shown == '/' && stat(shown, &a) == 0 && stat(".", &b) == 0 && a.st_dev == b.st_dev &&
                 a.st_ino == b.st_ino;
    char *actual = valid ? NULL : getcwd(NULL, 0);
    return valid ? xstrdup(shown) : actual ? actual : xstrdup("/");
}

/* Removes the last component, and any "." and ".." before it, without following links. */
static void go_up(char *path)
{
    for (int up = 1; up > 0 && strcmp(path, "/") != 0;) {
        char *slash = strrchr(path, '/');
        const char *name = slash + 1;
        up += strcmp(name, "..") == 0 ? 1 : *name == '\0' || strcmp(name, ".") == 0 ? 0 : -1;
        slash[slash == path] = '\0';
    }
}

/* A POSIX shell cannot choose argv[0], so packaging/script.sh uses a variable. Child processes must not inherit it. */
void deployment_take_script(char **argv)
{
    static const char variable[] = "PSEUDO_CLUSTER_SCRIPT";
    const char *script = getenv(variable);
    if (script && *script) argv[0] = xstrdup(script);
    unsetenv(variable);
}

bool deployment_is_called(const char *argv0, const char *name)
{
    const char *slash = strrchr(argv0, '/'), *own = slash ? slash + 1 : argv0;
    size_t len = strlen(name);
    return strncmp(own, name, len) == 0 && (own[len] == '\0' || strcmp(own + len, ".sh") == 0);
}

char *deployment_around(const char *argv0)
{
    char *path = program_path(argv0), *here = *path != '/' ? current_folder() : NULL;
    char *whole = here ? xasprintf("%s/%s", here, path) : xstrdup(path);
    free(path);
    free(here);
    go_up(whole); /* the program */
    go_up(whole); /* bin/ */
    return whole;
}

char *deployment_of(const char *argv0, const char *script)
{
    if (!deployment_is_called(argv0, script)) return NULL;
    char *whole = deployment_around(argv0);
    if (deployment_is_complete(whole) || !deployment_is_complete(".")) return whole;
    free(whole);
    return current_folder();
}

void deployment_enter(const char *top)
{
    const char *set = getenv(DEPLOYMENT_FOLDER);
    char *conf = xasprintf("%s/conf", top);
    if (!set || *set == '\0') setenv(DEPLOYMENT_FOLDER, deployment_is_complete(top) ? conf : ".", 1);
    free(conf);
}

/* --- variables --- */

static struct deployment_variable *find_variable(const struct deployment_env *e, const char *name)
{
    for (size_t i = 0; i < e->n; i++)
        if (strcmp(e->items[i].name, name) == 0) return &e->items[i];
    return NULL;
}

const char *deployment_env_get(const struct deployment_env *e, const char *name)
{
    const struct deployment_variable *v = find_variable(e, name);
    return v ? v->value : getenv(name);
}

void deployment_env_set(struct deployment_env *e, const char *name, const char *value)
{
    char *copy = xstrdup(value);
    struct deployment_variable *v = find_variable(e, name);
    if (!v) {
        e->items = xrealloc(e->items, (e->n + 1) * sizeof *e->items);
        v = &e->items[e->n++];
        *v = (struct deployment_variable){.name = xstrdup(name)};
    }

    free(v->value);
    v->value = copy;
}

/* The argument of the functions in an assignments_scope. */
struct env_file {
    struct deployment_env *env;
    char *path;
};

static const char *get_variable(void *file, const char *name)
{
    return deployment_env_get(((struct env_file *)file)->env, name);
}

static void set_variable(void *file, const char *name, const char *value)
{
    deployment_env_set(((struct env_file *)file)->env, name, value);
}

static void skipped(void *arg, int line, struct slice text)
{
    const struct env_file *file = arg;
    struct bytes *problems = &file->env->problems;
    bytes_printf(problems, "%s:%d: ignored, because only assignments are read: ", file->path, line);
    line_put(problems, text.p, (size_t)text.len);
    bytes_u8(problems, '\n');
}

/* Returns true for a character that looks like a space or is invisible, but does not separate words. */
static bool is_false_space(uint32_t c)
{
    return c == 0xa0 || (c >= 0x2000 && c <= 0x200d) || c == 0x202f || c == 0x205f || c == 0x2060 || c == 0x3000 ||
           c == 0xfeff;
}

/* Reports the first such character of each line outside a comment. Text from a web page often contains them. */
static void report_false_spaces(const struct env_file *file, struct slice text)
{
    int line = 1;
    bool is_done = false;
    for (const uint8_t *p = text.p, *end = p + text.len; p < end; p++) {
        if (*p == '\n' || (*p == '\r' && p[1] != '\n')) {
            line++;
            is_done = false;
        }
        is_done |= *p == '#' && (p == text.p || p[-1] <= ' ');

        size_t n = utf8_sequence(p, (size_t)(end - p));
        uint32_t c = n ? utf8_code_point(p, n) : *p; /* an invalid byte is taken for Latin-1 */
        if (n > 1) p += n - 1;
        if (is_done || !is_false_space(c)) continue;

        bytes_printf(&file->env->problems,
                     "%s:%d: a no-break space or a similar character (U+%04X) does not separate flags, so a flag "
                     "beside it can be lost; replace it with an ordinary space\n",
                     file->path, line, (unsigned)c);
        is_done = true;
    }
}

static void read_file(struct deployment_env *e, const char *folder, const char *name)
{
    struct env_file file = {e, xasprintf("%s/%s", folder, name)};
    struct bytes text = {0};
    char *why = NULL;
    if (access(file.path, F_OK) == 0) {
        if (text_read(&text, file.path, name, &why) == 0) {
            report_false_spaces(&file, bytes_slice(&text));
            assignments_read(bytes_slice(&text),
                             &(struct assignments_scope){get_variable, set_variable, skipped, &file});
        } else {
            bytes_printf(&e->problems, "%s\n", why);
        }
    }

    text_free(&text);
    free(why);
    free(file.path);
}

void deployment_env_read(struct deployment_env *e, const char *folder)
{
    for (const char *const *name = assignments_files; *name; name++) read_file(e, folder, *name);
}

void deployment_env_export(const struct deployment_env *e)
{
    for (size_t i = 0; i < e->n; i++) setenv(e->items[i].name, e->items[i].value, 1);
    if (e->problems.len) fwrite(e->problems.data, 1, e->problems.len, stderr);
}

void deployment_env_free(struct deployment_env *e)
{
    for (size_t i = 0; i < e->n; i++) {
        free(e->items[i].name);
        free(e->items[i].value);
    }
    free(e->items);
    bytes_free(&e->problems);
    *e = (struct deployment_env){0};
}

void deployment_variables(const char *folder)
{
    struct deployment_env e = {0};
    deployment_env_read(&e, folder);
    deployment_env_export(&e);
    deployment_env_free(&e);
}
