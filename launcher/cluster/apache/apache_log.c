/* The last line of a Java stack trace does not say what happened, so this finds the line that does. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/apache/apache_process.h"
#include "launcher/system/text.h"

/* Returns the class in a line about a class that was not found, which the caller frees, or NULL. */
static char *missing_class(const char *line)
{
    static const char *const marks[] = {"NoClassDefFoundError: ", "ClassNotFoundException: "};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        const char *at = strstr(line, marks[i]);
        if (!at) continue;
        at += strlen(marks[i]);
        char *name = xasprintf("%.*s", (int)strcspn(at, " \n"), at);
        for (char *p = name; *p; p++)
            if (*p == '/') *p = '.';
        return name;
    }
    return NULL;
}

static bool is_exception(const char *line)
{
    return strncmp(line, "Caused by: ", 11) == 0 || (*line != '\t' && strstr(line, "Exception: "));
}

static FILE *open_tail(const char *path)
{
    enum { TAIL = 64 << 10 };
    FILE *f = fopen(path, "r");
    if (f && fseek(f, -TAIL, SEEK_END) != 0) rewind(f);
    return f;
}

bool apache_log_failed_to_load(const char *path)
{
    FILE *f = open_tail(path);
    if (!f) return false;

    bool was_loading = false;
    for (char line[1024]; fgets(line, sizeof line, f);) {
        bool begins_trace = *line != '\t' && strstr(line, "Exception") && !strstr(line, "Caused by: ");
        if (begins_trace || strstr(line, "Reading configuration from")) was_loading = false;
        if (*line == '\t' && strstr(line, ".loadDataBase(")) was_loading = true;
    }
    fclose(f);
    return was_loading;
}

char *apache_log_reason(const char *path)
{
    char line[1024], *class = NULL, *reason = NULL, *no_memory = NULL;
    FILE *f = open_tail(path);
    if (!f) return NULL;
    while (fgets(line, sizeof line, f)) {
        line[strcspn(line, "\n")] = '\0';
        char *found = missing_class(line);
        const char *error = strstr(line, "java.lang.OutOfMemoryError");
        if (found) {
            free(class);
            class = found;
        } else if (strstr(line, "Reading configuration from")) {
            /* The earlier lines belong to another process. */
            free(class);
            free(reason);
            free(no_memory);
            class = reason = no_memory = NULL;
        } else if (error) {
            if (!no_memory) no_memory = xstrdup(error);
        } else if (is_exception(line)) {
            free(reason);
            reason = xstrdup(line);
        }
    }
    fclose(f);
    if (class) {
        free(reason);
        reason = xasprintf("the class %s is not on the class path; add its jar to $ZOOKEEPER_HOME/lib", class);
        free(class);
    }
    if (no_memory) {
        /* The other errors are its consequences. */
        free(reason);
        reason = xasprintf("the JVM has run out of memory (%s). For a larger heap, run `down`, and then `up` with "
                           "a higher limit, such as SERVER_JVMFLAGS=-Xmx2g",
                           no_memory);
        free(no_memory);
    }
    return reason ? reason : last_line(path);
}
