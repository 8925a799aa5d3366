/* Builds and prints the commands that messages suggest. */
#include "launcher/terminal/advice.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/protocol/event_line.h"

static void add_to_list(struct advice *a, const char *argument)
{
    json_t *last = json_array_get(a->commands, json_array_size(a->commands) - 1);
    json_array_append_new(last, word_json(argument));
}

static void add_argument(struct advice *a, const char *argument)
{
    add_to_list(a, argument);
    bytes_u8(&a->text, ' ');
    put_word(&a->text, argument);
    bytes_text(&a->text);
}

/* The call is printed as the user has spelled it. */
static void begin_command(struct advice *a, const char *call)
{
    bytes_printf(&a->text, "%s%s", a->commands ? " && " : "", call);
    bytes_text(&a->text);
    if (!a->commands) a->commands = json_array();
    json_array_append_new(a->commands, json_array());

    for (char *word; (word = take_word(&call)); free(word)) add_to_list(a, word);
}

/* Formats ever longer beginnings of the format. The text that a word adds is its argument. */
__attribute__((format(printf, 2, 0))) static void add_formatted(struct advice *a, const char *format, va_list ap)
{
    size_t format_done = 0, text_done = 0;
    while (format_done < strlen(format)) {
        format_done += strcspn(format + format_done, " ");
        char *beginning = xasprintf("%.*s", (int)format_done, format);
        va_list copy;
        va_copy(copy, ap);
        char *text = xvasprintf(beginning, copy);
        va_end(copy);

        add_argument(a, text + text_done);
        format_done++;
        text_done = strlen(text) + 1;
        free(beginning);
        free(text);
    }
}

void advice_vthen(struct advice *a, const char *call, const char *format, va_list ap)
{
    begin_command(a, call);
    add_formatted(a, format, ap);
}

void advice_then(struct advice *a, const char *call, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    advice_vthen(a, call, format, ap);
    va_end(ap);
}

struct advice advice_new(const char *call, const char *format, ...)
{
    struct advice a = {0};
    va_list ap;
    va_start(ap, format);
    advice_vthen(&a, call, format, ap);
    va_end(ap);
    return a;
}

struct advice advice_parse(const char *call, const char *quoted)
{
    struct advice a = {0};
    begin_command(&a, call);
    for (char *word; (word = take_word(&quoted)); free(word)) add_argument(&a, word);
    return a;
}

void advice_add(struct advice *a, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    add_formatted(a, format, ap);
    va_end(ap);
}

void advice_free(struct advice *a)
{
    json_decref(a->commands);
    bytes_free(&a->text);
    *a = (struct advice){0};
}

const char *advice_text(const struct advice *a)
{
    return a->commands ? (const char *)a->text.data : "";
}

void advice_put(struct bytes *b, struct advice a)
{
    bytes_printf(b, "%s", advice_text(&a));
    advice_free(&a);
}

void advice_put_line(struct bytes *b, const char *label, struct advice a)
{
    bytes_printf(b, "%s: %s\n", label, advice_text(&a));
    advice_free(&a);
}

char *advice_after(char *message, struct advice a)
{
    char *whole = xasprintf("%s: %s", message, advice_text(&a));
    free(message);
    advice_free(&a);
    return whole;
}
