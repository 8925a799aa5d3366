/* The commands in messages, which work when they are pasted into a shell in any folder. */
#ifndef SERVER_CALL_H
#define SERVER_CALL_H

#include "conf/conf.h"

/* Stores how this program was called. Call it once, before the working folder changes. */
void call_begin(const char *argv0);

/* Returns "zkserver VERB CONF" with absolute paths, quoted for a shell. The caller frees it. If the configuration has
 * relative folders, the command first changes to the current folder. conf may be NULL. */
char *call_text(const char *verb, const struct conf *conf);

/* Returns "pseudo-cluster -C FOLDER restart zooID", quoted for a shell. The caller frees it. */
char *call_launcher_restart(const char *folder, long id);

#endif
