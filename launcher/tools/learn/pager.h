/* Prints a lesson so that no text leaves the screen before the user has pressed Enter. If the input or the output is no
 * terminal, or if its height is unknown, all text is printed at once. */
#ifndef LAUNCHER_PAGER_H
#define LAUNCHER_PAGER_H

#include <stdbool.h>

#include "base/bytes.h"

/* Zero-initialised: the user has just answered a question. */
struct pager {
    size_t used;          /* the lines since the user's last input */
    struct bytes pending; /* the text that did not fit */
};

/* Prints a prompt and reads a line, which the caller frees. Returns NULL at the end of the input, and for "q". */
char *pager_ask(const char *prompt);

/* Prints the paragraphs of the text that fit, keeps the others, and frees the text. It never waits, because a pause
 * would change the result of a running lesson. */
void pager_add(struct pager *p, struct bytes *text);

/* Prints the pending text page by page, and then `last` on one page. It waits with the prompt whenever the screen is
 * full. Frees both texts. Returns false if the user quits. */
bool pager_finish(struct pager *p, struct bytes *last, const char *prompt);

#endif
