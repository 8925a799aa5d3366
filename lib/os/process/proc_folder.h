/* The folder in which Linux describes its processes, for code that all systems compile. That code must also work if it
 * cannot open a file there, as in a container without the folder. */
#ifndef PROCESS_PROC_FOLDER_H
#define PROCESS_PROC_FOLDER_H

/* macOS has no such folder. No file can exist below /dev/null, so each access fails there. */
#ifdef __APPLE__
#define PROC_FOLDER "/dev/null"
#else
#define PROC_FOLDER "/proc"
#endif

#endif
