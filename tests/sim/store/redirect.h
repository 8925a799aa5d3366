/* Redirects the system calls of server/store and of iteration.c to the simulated system. The build of sim_store
 * includes this file before each of these sources, which are otherwise unchanged. */
#ifndef SIM_STORE_REDIRECT_H
#define SIM_STORE_REDIRECT_H

#include "tests/sim/store/system.h"

#undef fprintf /* a macro with _FORTIFY_SOURCE */
#define open                   sim_open
#define close                  sim_close
#define read                   sim_read
#define write                  sim_write
#define pread                  sim_pread
#define pwrite                 sim_pwrite
#define ftruncate              sim_ftruncate
#define fsync                  sim_fsync
#define fstat                  sim_fstat
#define fcntl                  sim_fcntl
#define pipe                   sim_pipe
#define access                 sim_access
#define mkdir                  sim_mkdir
#define link                   sim_link
#define symlink                sim_symlink
#define readlink               sim_readlink
#define lstat                  sim_lstat
#define rmdir                  sim_rmdir
#define rename                 sim_rename
#define unlink                 sim_unlink
#define utimensat              sim_utimensat
#define clock_gettime          sim_clock_gettime
#define getpid                 sim_getpid
#define fprintf                sim_fprintf
#define pthread_create         sim_pthread_create
#define pthread_join           sim_pthread_join
#define pthread_mutex_lock     sim_pthread_mutex_lock
#define pthread_mutex_unlock   sim_pthread_mutex_unlock
#define pthread_cond_wait      sim_pthread_cond_wait
#define pthread_cond_timedwait sim_pthread_cond_timedwait
#define pthread_cond_signal    sim_pthread_cond_signal
#define _exit                  sim_exit

/* These names are also the names of structs. */
#define stat(path, st)       sim_stat(path, st)
#define statvfs(path, st)    sim_statvfs(path, st)
#define flock(fd, operation) sim_flock(fd, operation)

#endif
