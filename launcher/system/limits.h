/* Limits that several folders share. */
#ifndef LAUNCHER_LIMITS_H
#define LAUNCHER_LIMITS_H

#include "launcher/system/server_id.h"

/* Maximum number of servers in an ensemble. */
enum { MEMBERS_MOST = 64 };

/* Maximum length in bytes of a line between the supervisor and a server or a command. */
enum { LINE_MOST = 65536 };

#endif
