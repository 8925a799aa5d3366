/* Recognises the configuration of a member of a running pseudo-cluster. Its supervisor reserves the member's ports, so
 * only pseudo-cluster can start that server. */
#ifndef SERVER_SUPERVISED_H
#define SERVER_SUPERVISED_H

#include "conf/conf.h"

/* Prints the command that starts the server, if the configuration belongs to a running cluster. */
void supervised_print_hint(const struct conf *c);

/* Returns true, after printing the reason, if a supervisor runs the server that uses this dataDir. */
bool supervised_refuse_restart(const struct conf *c);

#endif
