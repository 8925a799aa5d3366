/* Writes a file that the user has named: a report, an export or a recording. No other code writes such a file.
 *
 *   the name is          result
 *   "-"                  the text goes to the standard output
 *   a symbolic link      its target is written, and the link stays
 *   a pipe or a device   the text goes into it
 *   a regular file       it changes only when the new text is complete, and keeps its mode, owner, ACL and hard links
 *
 * If a rename would lose one of these, the file is overwritten in place. An error then restores the old content, but
 * SIGKILL or a power failure during the copy does not.
 *
 * The functions return 0, or -1 with a message in *why. */
#ifndef LAUNCHER_OUTPUT_FILE_H
#define LAUNCHER_OUTPUT_FILE_H

#include <stdio.h>

#include "base/bytes.h"

/* Whether missing folders in the name are an error. */
enum output_folders { OUTPUT_FOLDERS_EXIST, OUTPUT_FOLDERS_CREATE };

struct output_file {
    FILE *stream;     /* the caller writes to it, and need not check for errors */
    const char *name; /* borrowed */
    char *target;     /* the regular file without symbolic links; NULL if the stream leads directly to the name */
    char *draft;      /* the name of the stream if there is a target; NULL if it has none */
    bool is_new;      /* the target does not exist */
};

/* Checks that the file can be written, and changes nothing. A command calls it before its work, so that a wrong name
 * costs no time. */
int output_file_check(const char *name, enum output_folders folders, char **why);
/* Returns true if writing would replace the content of a regular file. The command's own output is continued. */
bool output_file_replaces_content(const char *name);

/* Opens the file. For a named pipe, it waits for a reader. After success, call one of the next two functions. */
int output_file_open(struct output_file *f, const char *name, enum output_folders folders, char **why);
/* Completes the file. */
int output_file_close(struct output_file *f, char **why);
/* Leaves a regular file as it was before output_file_open(). */
void output_file_discard(struct output_file *f);

/* Opens, writes and completes a file. */
int output_file_write(const char *name, enum output_folders folders, const struct bytes *text, char **why);

#endif
