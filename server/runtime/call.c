/* The commands in messages. */
#include "runtime/call.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"

static char *program; /* a path, or a name that the shell finds in $PATH */

static char *absolute(const char *path)
{
    char *here = *path != '/' ? getcwd(NULL, 0) : NULL;
    if (strncmp(path, "./", 2) == 0) path += 2;
    char *whole = here ? xasprintf("%s/%s", here, path) : xstrdup(path);
    free(here);
    return whole;
}

void call_begin(const char *argv0)
{
    free(program);
    program = strchr(argv0, '/') ? absolute(argv0) : xstrdup(argv0);
}

static void put_folder(struct bytes *b)
{
    char *here = getcwd(NULL, 0);
    if (!here) return;
    bytes_printf(b, "cd ");
    put_word(b, here);
    bytes_printf(b, " && ");
    free(here);
}

char *call_text(const char *verb, const struct conf *conf)
{
    struct bytes b = {0};
    if (conf && (*conf->data_dir != '/' || *conf->data_log_dir != '/')) put_folder(&b);
    put_word(&b, program ? program : "zkserver");
    bytes_printf(&b, " %s", verb);
    if (conf) {
        char *path = absolute(conf->path);
        bytes_u8(&b, ' ');
        put_word(&b, path);
        free(path);
    }
    return bytes_text(&b);
}

char *call_launcher_restart(const char *folder, long id)
{
    const char *slash = program ? strrchr(program, '/') : NULL;
    char *beside = slash ? xasprintf("%.*s/pseudo-cluster", (int)(slash - program), program) : NULL;

    struct bytes b = {0};
    put_word(&b, beside && access(beside, X_OK) == 0 ? beside : "pseudo-cluster");
    bytes_printf(&b, " -C ");
    put_word(&b, folder);
    bytes_printf(&b, " restart zoo%ld", id);
    free(beside);
    return bytes_text(&b);
}
