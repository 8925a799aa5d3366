/* Installs the hooks that mark the phases of a test. */
#include "launcher/tools/explore/run/phases.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/xalloc.h"

extern const char hook_sitecustomize[], hook_phases[]; /* local.mk makes them from hooks/ */

static bool write_hook(const char *folder, const char *name, const char *text)
{
    char *path = xasprintf("%s/%s", folder, name);
    FILE *file = fopen(path, "w");
    bool is_written = file && fputs(text, file) >= 0;
    free(path);
    return file && fclose(file) == 0 && is_written;
}

/* Puts a value before the present one of a variable. Takes ownership of the value. */
static void prepend(const char *name, char *value, const char *separator)
{
    const char *old = getenv(name);
    char *all = old && *old ? xasprintf("%s%s%s", value, separator, old) : xstrdup(value);
    setenv(name, all, 1);
    free(all);
    free(value);
}

void phases_set_environment(const char *dir, const char *record)
{
    char *folder = xasprintf("%s/run/pseudo_cluster", dir); /* source_line.c skips the frames of this folder */
    mkdir(folder, 0700);
    setenv(MARKS_VARIABLE, record, 1);
    if (write_hook(folder, "sitecustomize.py", hook_sitecustomize)) prepend("PYTHONPATH", xstrdup(folder), ":");
    if (write_hook(folder, "phases.cjs", hook_phases))
        prepend("NODE_OPTIONS", xasprintf("--require \"%s/phases.cjs\"", folder), " ");
    free(folder);
}

void phases_mark_setup(const char *record)
{
    FILE *file = fopen(record, "a");
    if (!file) return;
    fputs("setup\n", file);
    fclose(file);
}
