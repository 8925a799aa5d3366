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

/* Returns true for a line of a stack trace that shows a cause outside the content of the files. The system's messages
 * can be translated, so a failed system call is found by its class or its method. */
static bool blames_environment(const char *line)
{
    static const char *const signs[] = {
        "Error:",                /* the JVM lacks memory, a class or a native library */
        "Error\n",               /* the same without a message */
        "FileNotFoundException", /* a file cannot be opened or created */
        "java.nio.file.",
        "FileOutputStream.",
        "FileInputStream.read", /* the disk has failed. The end of a file is detected in a caller */
        "FileDescriptor.sync",
        "Unreasonable length", /* jute.maxbuffer is too low */
    };
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
        if (strstr(line, signs[i])) return true;
    return false;
}

struct last_trace {
    bool was_loading, blames_environment;
};

static struct last_trace read_last_trace(const char *path)
{
    struct last_trace trace = {0};
    FILE *f = open_tail(path);
    if (!f) return trace;

    for (char line[1024]; fgets(line, sizeof line, f);) {
        bool begins_trace = *line != '\t' && strstr(line, "Exception") && !strstr(line, "Caused by: ");
        if (strstr(line, "Reading configuration from")) trace = (struct last_trace){0};
        if (begins_trace) trace.was_loading = false;
        if (*line == '\t' && strstr(line, ".loadDataBase(")) trace.was_loading = true;

        /* The last exception can be the consequence of an earlier error, such as a snapshot that could not be read. */
        bool is_of_trace =
            *line == '\t' || begins_trace || strncmp(line, "Caused by: ", 11) == 0 || strncmp(line, "java.", 5) == 0;
        if (is_of_trace && blames_environment(line)) trace.blames_environment = true;
    }
    fclose(f);
    return trace;
}

bool apache_log_failed_to_load(const char *path)
{
    return read_last_trace(path).was_loading;
}

bool apache_log_refused_files(const char *path)
{
    const struct last_trace trace = read_last_trace(path);
    return trace.was_loading && !trace.blames_environment;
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
