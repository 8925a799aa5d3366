/* The findings that `explore --known` accepts. Pure.
 *
 * A line of the file has one or more names, separated by " | ", and may end with a comment. In a name, '*' matches any
 * text. A name in the form of --only, "set /a:reply lost", accepts that fault. A name as a headline prints it, "set /a,
 * reply lost", and any other pattern accept the whole defect: the fault, and the later ones of its entry. */
#ifndef LAUNCHER_KNOWN_H
#define LAUNCHER_KNOWN_H

#include "launcher/tools/explore/plan/points.h"

/* The most that is known about the faults that a line matches. */
enum known_use { KNOWN_UNMATCHED, KNOWN_PLANNED, KNOWN_HANDLED, KNOWN_FOUND };

enum acceptance { ACCEPTS_NOTHING, ACCEPTS_FAULT, ACCEPTS_DEFECT };

struct known_line {
    char *text; /* without its comment */
    struct known_name {
        char *pattern;
        enum acceptance accepts;
    } * names;
    size_t n_names;
    enum known_use use;
};

/* Zero-initialised: nothing is accepted. */
struct known {
    struct known_line *lines;
    size_t n;
    struct bytes text; /* of the files */
};

/* Adds the lines of a file. Returns NULL, or an error message that the caller frees. */
char *known_parse(struct known *k, const char *file, const char *text);
/* Returns what the lines accept of a point, and raises the use of those that match it. */
enum acceptance known_match(struct known *k, const struct point *p, enum known_use use);
/* Appends the text of the first file, and the lines of the second one that it lacks. */
void known_put_union(struct bytes *b, const struct known *first, const struct known *second);
/* Adds a point to a line that known_parse() reads. All later requests with its name share one pattern. */
void known_put_name(struct bytes *line, const struct point *p);
void known_free(struct known *k);

#endif
