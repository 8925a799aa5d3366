/* Reads a text file in UTF-8 or UTF-16. */
#include "launcher/system/text_file.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "os/files/file.h"

enum { GIB_MOST = 2 }; /* the whole text is in memory */

/* Returns like file_read(). A regular file that exceeds the limit is not read. */
static int read_within_limit(struct bytes *b, const char *file, bool is_input)
{
    const size_t most = (size_t)GIB_MOST << 30;
    struct stat st;
    int rc = is_input ? fstat(STDIN_FILENO, &st) : stat(file, &st);
    if (rc == 0 && S_ISREG(st.st_mode) && (uint64_t)st.st_size > most) return EFBIG;
    return file_read(b, file, most);
}

int text_file_read(struct bytes *text, const char *file, char **why)
{
    static const uint8_t gzip[] = {0x1f, 0x8b};
    struct bytes b = {0};
    bool is_input = strcmp(file, "-") == 0;
    int error = read_within_limit(&b, file, is_input);
    if (error != 0) {
        const char *name = is_input ? "standard input" : file;
        *why = error == EFBIG ? xasprintf("%s: exceeds the limit of %d GiB; use several smaller files", name, GIB_MOST)
                              : xasprintf("%s: %s", name, strerror(error));
        bytes_free(&b);
        return -1;
    }
    if (b.len >= sizeof gzip && memcmp(b.data, gzip, sizeof gzip) == 0) {
        *why = xasprintf("%s: is compressed; unpack it first: gunzip -c FILE", file);
    } else if (!text_decode(&b)) {
        *why = xasprintf("%s: begins as UTF-16, but the rest is not valid UTF-16; save it as UTF-8", file);
    }
    const uint8_t *p = b.data ? b.data + b.head : NULL, *end = p ? b.data + b.len : NULL;
    const uint8_t *wrong = *why || !p ? NULL : utf8_find_invalid(p, (size_t)(end - p));
    if (wrong) {
        size_t line = 1;
        for (; p < wrong; p++) line += *p == '\n';
        *why = xasprintf("%s:%zu: the byte 0x%02x is not valid UTF-8; save the file as UTF-8", file, line, *wrong);
    }
    if (*why) {
        bytes_free(&b);
        return -1;
    }
    if (text->data) {
        bytes_put(text, p, (size_t)(end - p));
        bytes_free(&b);
    } else {
        if (b.head > 0) bytes_reserve_tail(&b, 0); /* removes the mark, which bytes_text() would return */
        *text = b;
    }
    return 0;
}
