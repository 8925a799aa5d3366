/* The values of --groups and --weights: lists that give servers a group or a weight. Pure. */
#ifndef LAUNCHER_VOTE_LIST_H
#define LAUNCHER_VOTE_LIST_H

#include <stdbool.h>
#include <stddef.h>

struct vote_entry {
    long id, value; /* value: the server's group, from 1, or its weight */
};

/* The entries are in the order of the option. Zero-initialised: the option was not given. */
struct vote_list {
    struct vote_entry *items;
    size_t n;
};

/* Replace the list by the groups "1:2:3,4:5", or by the weights "3,1,5=2". Return false and empty the list if the text
 * is invalid. */
bool vote_list_parse_groups(struct vote_list *list, const char *text);
bool vote_list_parse_weights(struct vote_list *list, const char *text);

/* Return the list in the same syntax, or NULL if it is empty. The caller frees the text. */
char *vote_list_groups_text(const struct vote_list *list);
char *vote_list_weights_text(const struct vote_list *list);

/* Returns the value of the server's last entry, or 1 if it has none. */
long vote_list_get(const struct vote_list *list, int id);

/* Frees the entries. The list is then empty. */
void vote_list_free(struct vote_list *list);

#endif
