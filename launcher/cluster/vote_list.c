/* Parses and prints the values of --groups and --weights. */
#include "launcher/cluster/vote_list.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/system/limits.h"
#include "launcher/system/text.h"

enum { WEIGHT_MOST = 1000000 };

/* Parses a number up to `most` and the following separator, which must be one of these; '\0' at the end of the text.
 * Returns false if there is no such number. */
static bool take_number(const char **p, const char *separators, long most, long *n, char *separator)
{
    char word[12];
    size_t len = strspn(*p, "0123456789");
    if (len == 0 || len >= sizeof word || ((*p)[len] && !strchr(separators, (*p)[len]))) return false;
    memcpy(word, *p, len);
    word[len] = '\0';
    *separator = (*p)[len];
    *p += len + (*separator != '\0');
    return parse_number(word, 0, most, n);
}

static void add(struct vote_list *list, long id, long value)
{
    list->items = xrealloc(list->items, (list->n + 1) * sizeof *list->items);
    list->items[list->n++] = (struct vote_entry){id, value};
}

bool vote_list_parse_groups(struct vote_list *list, const char *text)
{
    vote_list_free(list);
    char separator;
    for (long id, group = 1; take_number(&text, ":,", SERVER_ID_MOST, &id, &separator);) {
        add(list, id, group);
        if (!separator) return true;
        if (separator == ',') group++;
    }

    vote_list_free(list);
    return false;
}

bool vote_list_parse_weights(struct vote_list *list, const char *text)
{
    vote_list_free(list);
    char separator;
    for (long number; take_number(&text, ",=", WEIGHT_MOST, &number, &separator);) {
        /* A weight without an id belongs to the server whose id is its position. */
        bool has_id = separator == '=';
        long id = has_id ? number : (long)list->n + 1;
        if (has_id && !take_number(&text, ",", WEIGHT_MOST, &number, &separator)) break;

        add(list, id, number);
        if (!separator) return true;
    }

    vote_list_free(list);
    return false;
}

char *vote_list_groups_text(const struct vote_list *list)
{
    struct bytes b = {0};
    for (size_t i = 0; i < list->n; i++) {
        if (i > 0) bytes_u8(&b, list->items[i].value == list->items[i - 1].value ? ':' : ',');
        bytes_printf(&b, "%ld", list->items[i].id);
    }
    return list->n ? bytes_text(&b) : NULL;
}

char *vote_list_weights_text(const struct vote_list *list)
{
    bool is_positional = true;
    for (size_t i = 0; i < list->n; i++) is_positional &= list->items[i].id == (long)i + 1;

    struct bytes b = {0};
    for (size_t i = 0; i < list->n; i++) {
        if (i > 0) bytes_u8(&b, ',');
        if (!is_positional) bytes_printf(&b, "%ld=", list->items[i].id);
        bytes_printf(&b, "%ld", list->items[i].value);
    }
    return list->n ? bytes_text(&b) : NULL;
}

long vote_list_get(const struct vote_list *list, int id)
{
    for (size_t i = list->n; i-- > 0;)
        if (list->items[i].id == id) return list->items[i].value;
    return 1;
}

void vote_list_free(struct vote_list *list)
{
    free(list->items);
    *list = (struct vote_list){0};
}
