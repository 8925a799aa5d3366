/* The simulated counterparts of the system's functions. They work on the current process (process.h), and return
 * results and errors like the originals. */
#ifndef SIM_STORE_SYSTEM_H
#define SIM_STORE_SYSTEM_H

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

/* --- system.c --- */

int sim_open(const char *path, int flags, ...);
int sim_close(int fd);
ssize_t sim_read(int fd, void *to, size_t len);
ssize_t sim_write(int fd, const void *from, size_t len);
ssize_t sim_pread(int fd, void *to, size_t len, off_t at);
ssize_t sim_pwrite(int fd, const void *from, size_t len, off_t at);
int sim_ftruncate(int fd, off_t size);
int sim_fsync(int fd);
int sim_fstat(int fd, struct stat *st);
int sim_flock(int fd, int operation);
int sim_fcntl(int fd, int command, ...);
/* The only pipe is the one that wakes the event loop. */
int sim_pipe(int fds[2]);

int sim_statvfs(const char *path, struct statvfs *disk);
int sim_stat(const char *path, struct stat *st);
int sim_access(const char *path, int mode);
int sim_mkdir(const char *path, mode_t mode);
int sim_link(const char *from, const char *to);
int sim_symlink(const char *target, const char *path);
ssize_t sim_readlink(const char *path, char *to, size_t size);
int sim_lstat(const char *path, struct stat *st);
int sim_rmdir(const char *path);
int sim_rename(const char *from, const char *to);
int sim_unlink(const char *path);
/* Files have no times, so this only looks up the file. */
int sim_utimensat(int dir, const char *path, const struct timespec *times, int flags);

/* Each clock shows the true time of the world. */
int sim_clock_gettime(clockid_t clock, struct timespec *t);
pid_t sim_getpid(void);
/* Marks the process as dead, and returns. */
void sim_exit(int code);
/* Writes a line to the trace. */
int sim_fprintf(FILE *stream, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* --- threads.c --- */

int sim_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*run)(void *arg), void *arg);
int sim_pthread_join(pthread_t id, void **result);
int sim_pthread_mutex_lock(pthread_mutex_t *mutex);
int sim_pthread_mutex_unlock(pthread_mutex_t *mutex);
int sim_pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex);
int sim_pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *until);
int sim_pthread_cond_signal(pthread_cond_t *cond);

#endif
