/* The content of the timeline of `watch`: the incidents of the present run, and notes such as the output of a key's
 * command. The incidents are those of `timeline` and of the web page. Pure.
 *
 * Times are in microseconds, by the clock of events. */
#ifndef LAUNCHER_WATCH_HISTORY_H
#define LAUNCHER_WATCH_HISTORY_H

#include "launcher/history/incidents/incidents.h"

/* The oldest notes are deleted first. So are the events, of which at least EVENTS_KEPT stay. */
enum { WATCH_NOTES = 512 };

struct watch_note {
    int64_t at_us;
    char *text;
    bool is_command; /* it names the command of a key, which can cause an incident */
};

/* An incident, a note, or an incident with the note of the key that has caused it. */
struct watch_entry {
    int64_t at_us; /* identifies the entry: it is higher than that of the previous one */
    const struct incident *incident;
    const struct watch_note *note;
};

/* Stands for the index of an entry. */
#define NO_ENTRY SIZE_MAX

/* A zero-initialised history is empty. */
struct watch_history {
    struct events_log log;
    struct watch_entry *entries; /* oldest first; valid from watch_history_update() until the next change */
    size_t n_entries;
    /* The entry of the latest election, recovery or lasting outage. Otherwise that of the latest incident, or NO_ENTRY
     */
    size_t major;

    /* The remaining fields are private. */
    struct incidents incidents;
    size_t events_room, outages_room;
    size_t settled; /* no event is inserted before this index */
    struct watch_note notes[WATCH_NOTES];
    size_t n_notes;
    bool has_changed;
};

/* Begins with the last run of a recorded log, and takes ownership of the log's content. */
void watch_history_load(struct watch_history *h, struct events_log *recorded);
/* Adds an event, unless the recorded log has contained it. The caller keeps its reference. */
void watch_history_add(struct watch_history *h, const struct event_line *event);
/* Adds a note. Copies the text. */
void watch_history_note(struct watch_history *h, int64_t at_us, const char *text, bool is_command);
/* Computes the entries if something was added. */
void watch_history_update(struct watch_history *h);
void watch_history_free(struct watch_history *h);

/* Returns the index of the last entry that is not later than at_us; 0 if there is none. */
size_t watch_history_find(const struct watch_history *h, int64_t at_us);

#endif
