/* Breaks lines between words. */
#include "launcher/terminal/wrap.h"

void wrap_word(struct wrap *w, size_t gap, const char *word, size_t len)
{
    size_t width = 0;
    for (size_t i = 0; i < len; i++) width += (word[i] & 0xc0) != 0x80; /* not the rest of a character of UTF-8 */

    size_t limit = w->width ? w->width : WRAP_COLUMNS;
    bool gains_room = w->has_word && w->column > w->hang;
    if (gains_room && w->column + gap + width > limit) {
        bytes_u8(w->to, '\n');
        w->column = 0;
        gap = w->hang;
    }

    bytes_printf(w->to, "%*s%.*s", (int)gap, "", (int)len, word);
    w->column += gap + width;
    w->has_word = true;
}

/* Appends the words from text up to end, with the spaces between them. */
static void wrap_words(struct wrap *w, const char *text, const char *end)
{
    for (size_t gap; text + (gap = strspn(text, " ")) < end;) {
        const char *word = text + gap, *space = memchr(word, ' ', (size_t)(end - word));
        text = space ? space : end;
        wrap_word(w, gap, word, (size_t)(text - word));
    }
}

void put_wrapped(struct bytes *b, const char *text, int at, int indent)
{
    if (!*text) return;
    wrap_words(&(struct wrap){.to = b, .column = (size_t)at, .hang = (size_t)indent}, text, text + strlen(text));
    bytes_u8(b, '\n');
}

void wrap_to_width(struct bytes *b, const char *text, size_t width)
{
    wrap_words(&(struct wrap){.to = b, .hang = 2, .width = width}, text, text + strlen(text));
}

void wrap_in_column(struct bytes *b, const char *text, size_t column, size_t width)
{
    struct wrap w = {.to = b, .column = column, .hang = column, .width = width ? width : SIZE_MAX};
    wrap_words(&w, text, text + strlen(text));
    bytes_u8(b, '\n');
}

void wrap_lines(struct bytes *b, const char *text)
{
    enum { PROSE = 2, HANG_MOST = WRAP_COLUMNS / 2 };
    while (*text) {
        const char *end = text + strcspn(text, "\n");
        size_t indent = strspn(text, " "), hang = indent == PROSE ? PROSE : indent + 2;
        wrap_words(&(struct wrap){.to = b, .hang = hang < HANG_MOST ? hang : HANG_MOST}, text, end);

        text = end;
        if (*text == '\n') bytes_u8(b, (uint8_t)*text++);
    }
}
