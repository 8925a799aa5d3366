/* Reading and replacing small text files: settings, ids, users and scripts. */
#ifndef FILES_TEXT_H
#define FILES_TEXT_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/bytes.h"

enum { TEXT_MOST = 1 << 20 };

/* Reads a whole file without its byte-order mark, and converts UTF-16 to UTF-8. A zero byte follows the text and is not
 * part of its length. kind names the expected file in messages, such as "zoo.cfg". Returns 0, or -1 with one line in
 * *why: the place, the cause and the fix. errno is then the system's error, or 0 if the content is wrong, for example
 * too large. Call text_free() in both cases. */
int text_read(struct bytes *text, const char *path, const char *kind, char **why);
/* Replaces the file at path, or creates it. After a crash, either the old or the new content is there, complete. The
 * file gets the owner and mode of the file `like` if that exists. Returns 0, or -1 with one line in *why. */
int text_replace(const char *path, struct slice text, const char *like, char **why);
/* Replaces or creates a file that other processes may be reading: they see the old or the new content. Does not sync.
 * Returns false with errno on failure. */
bool file_replace(const char *path, const void *data, size_t len, mode_t mode);
/* Like file_replace(), but several processes may write at once, and the last one wins. A crash can leave a temporary
 * file, which no later call deletes. */
bool file_replace_concurrently(const char *path, const void *data, size_t len, mode_t mode);
/* Removes a file durably. A missing file is not an error. Returns 0, or -1 with one line in *why. */
int text_remove(const char *path, char **why);
/* Removes the next line from *rest and returns it in *line without its line end. Returns false if there is none. */
bool text_line(struct slice *rest, struct slice *line);
/* Overwrites the text, which may contain passwords, and frees it. */
void text_free(struct bytes *text);

#endif
