/* The timeline of `watch`: a list of incidents and notes, in which the user can move. Pure.
 *
 * The list follows the present until the user selects an incident. It then shows the latest election or recovery with
 * its steps, and fits the other entries around it. After a selection, only keys move the list. */
#ifndef LAUNCHER_WATCH_LIST_H
#define LAUNCHER_WATCH_LIST_H

#include "launcher/tools/watch/watch_grid.h"
#include "launcher/tools/watch/watch_history.h"

/* If the user opens more incidents, the one that was opened first is folded. */
enum { WATCH_OPEN_MOST = 64 };

/* Entries are identified by their at_us. A zero-initialised list follows the present. */
struct watch_list {
    int64_t selected_us; /* 0: no entry is selected */
    int64_t top_us;      /* the first visible entry; 0: the list follows the present */
    int top_row;         /* the number of its rows that are scrolled out */
    int64_t open_us[WATCH_OPEN_MOST];
    size_t n_open;
    int64_t known_us; /* the last entry at the time of the last key; a later election is shown open */
};

enum list_key { LIST_UP, LIST_DOWN, LIST_PAGE_UP, LIST_PAGE_DOWN, LIST_ENTER };

/* Applies a key. area: has the size in which the list is drawn; its cells are not used. */
void watch_list_press(struct watch_list *l, const struct watch_history *h, const struct cells *area, enum list_key key);

/* Draws the entries into all rows of the area. wall_offset_us: Unix time minus the clock of events. */
void watch_list_draw(const struct watch_list *l, const struct watch_history *h, struct cells *area, int64_t now_us,
                     int64_t wall_offset_us);

#endif
