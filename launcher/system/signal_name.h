/* The names of signals in the status and in events. */
#ifndef LAUNCHER_SIGNAL_NAME_H
#define LAUNCHER_SIGNAL_NAME_H

/* Returns "SIGKILL" or "signal 40". The text lasts until the next call. */
const char *signal_name(int signal);

#endif
