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

static void skipped(void *arg, int line, struct slice text)
{
    struct bytes shown = {0};
    if (!arg) return;
    line_put(&shown, text.p, (size_t)text.len);
    fprintf(stderr, "%s:%d: ignored, because only assignments are read: %.*s\n", (const char *)arg, line,
            SLICE_ARG(bytes_slice(&shown)));
    bytes_free(&shown);
}

static void take_file(const char *folder, const char *name, bool reports)
{
    char *path = xasprintf("%s/%s", folder, name), *why = NULL;
    struct bytes text = {0};
    if (access(path, F_OK) == 0) {
        if (text_read(&text, path, name, &why) == 0)
            assignments_take(bytes_slice(&text), skipped, reports ? path : NULL);
        else
            fprintf(stderr, "%s\n", why);
    }
    text_free(&text);
    free(why);
    free(path);
}

void deployment_variables(const char *folder, bool reports)
{
    char *copy = xstrdup(folder); /* the first file may set the variable that contains the folder */
    for (const char *const *name = assignments_files; *name; name++) take_file(copy, *name, reports);
    free(copy);
}
