/* Decodes a file, and splits it into lines. */
#include "launcher/tools/postmortem/read/log_file.h"

#include <stdlib.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/tools/postmortem/read/log_export.h"

/* A longer line than LINE_MOST is passed on in pieces. An export is read into memory as a whole. */
enum { CHUNK_BYTES = 256 << 10, LINE_MOST = 512 << 10, EXPORT_MOST_MB = 500 };

struct line_splitter {
    struct logs *logs;
    struct text_decoder decoder;
    bool is_after_return; /* the last character was a carriage return */
    uint32_t ended_lines;
    struct bytes text; /* decoded, but not passed on yet */
};

/* Replaces CR LF and a single CR by LF, from a position on. */
static void unify_line_ends(struct line_splitter *s, size_t from)
{
    if (from == s->text.len || (!s->is_after_return && !memchr(s->text.data + from, '\r', s->text.len - from))) return;
    size_t to = from;
    for (size_t at = from; at < s->text.len; at++) {
        uint8_t c = s->text.data[at];
        if (c != '\n' || !s->is_after_return) s->text.data[to++] = c == '\r' ? '\n' : c;
        s->is_after_return = c == '\r';
    }
    s->text.len = to;
}

static void decode_chunk(struct line_splitter *s, const uint8_t *p, size_t len)
{
    size_t from = s->text.len;
    text_decoder_put(&s->decoder, &s->text, p, len);
    unify_line_ends(s, from);
}

/* Removes a byte-order mark, and the zeros that are left after a rotation by truncation. */
static struct slice without_marks(const uint8_t *p, size_t len)
{
    if (len == 0) return SLICE_OF("");
    size_t skipped = utf8_mark(p, len);
    static const uint8_t zeros[64];
    while (len - skipped >= sizeof zeros && memcmp(p + skipped, zeros, sizeof zeros) == 0) skipped += sizeof zeros;
    while (skipped < len && p[skipped] == 0) skipped++;
    return slice_of(p + skipped, len - skipped);
}

static void pass_line(struct line_splitter *s, const uint8_t *p, size_t len)
{
    struct slice line = without_marks(p, len);
    if (line.len > 0) logs_line(s->logs, line, s->ended_lines + 1);
}

static void pass_lines(struct line_splitter *s)
{
    if (s->text.len == 0) return;
    const uint8_t *p = s->text.data, *end = s->text.data + s->text.len;
    for (const uint8_t *lf; (lf = memchr(p, '\n', (size_t)(end - p))); p = lf + 1, s->ended_lines++)
        pass_line(s, p, (size_t)(lf - p));
    if (end - p > LINE_MOST) {
        pass_line(s, p, (size_t)(end - p));
        p = end;
    }
    memmove(s->text.data, p, (size_t)(end - p));
    s->text.len = (size_t)(end - p);
}

bool log_file_read(struct logs *logs, struct log_source *source, const char *name, char **why)
{
    struct line_splitter s = {.logs = logs};
    uint8_t *chunk = xmalloc(CHUNK_BYTES);
    size_t n = log_source_read(source, chunk, CHUNK_BYTES);
    decode_chunk(&s, chunk, n);
    enum log_export export = log_export_of(without_marks(s.text.data, s.text.len), logs->options.dates);
    logs_file_begin(logs, name);
    for (; n > 0 && s.text.len <= (size_t)EXPORT_MOST_MB << 20; decode_chunk(&s, chunk, n)) {
        if (export == EXPORT_NONE) pass_lines(&s);
        n = log_source_read(source, chunk, CHUNK_BYTES);
    }
    enum log_file_end end = source->is_damaged ? LOG_FILE_DAMAGED : LOG_FILE_COMPLETE;
    if (n > 0) {
        *why = xasprintf("%s is %s, and such a file must not exceed %d MB; export a shorter period, or export plain "
                         "text with the oldest line first",
                         name, log_export_text(export), EXPORT_MOST_MB);
    } else if (export != EXPORT_NONE) {
        if (!log_export_read(logs, export, without_marks(s.text.data, s.text.len))) end = LOG_FILE_DAMAGED;
    } else if (s.text.len > 0 && end == LOG_FILE_COMPLETE) {
        pass_line(&s, s.text.data, s.text.len);
        end = LOG_FILE_OPEN_LINE;
    }
    logs_file_end(logs, end);
    free(chunk);
    bytes_free(&s.text);
    return n == 0;
}
