/* Reads the file that dynamicConfigFile names, which contains the list of servers. For conf.c only. Source:
 * QuorumPeerConfig.parseDynamicConfig; docs/apache/reconfig.md 1 and 8. */
#ifndef SERVER_CONF_DYNAMIC_H
#define SERVER_CONF_DYNAMIC_H

#include "conf/conf.h"
#include "wire/properties.h"

/* Adds a line server.N, group.N or weight.N. Returns 0, 1 if the key is none of these, or -1 with one line in *why. */
int conf_member_add(struct conf *c, const char *key, const char *value, int line, char **why);
/* Warns about each line server.N of a file that a later line replaces. */
void conf_warn_of_repeats(struct conf *c, const char *path, const struct properties *props);

/* Reads c->dynamic_file. Its name ends with the version of the list. Returns 0, or -1 with one line in *why. */
int conf_dynamic_read(struct conf *c, char **why);

/* The suffix of the file with the proposed list of servers, whose name begins with that of zoo.cfg. */
#define CONF_NEXT ".dynamic.next"
/* The first line of this file if its members are active although zoo.cfg does not name them. Other readers see a
 * comment. */
#define CONF_NEXT_ACTIVE "# active\n"
/* Reads this file into c->core.next_text if it exists. Returns 0, or -1 with one line in *why. */
int conf_next_read(struct conf *c, char **why);

#endif
