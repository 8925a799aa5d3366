/* The server's log: lines on stderr or stdout in the form "2026-11-20 13:00:00.123 [myid:1] INFO  text". */
#ifndef SERVER_LOG_H
#define SERVER_LOG_H

#include <stdbool.h>
#include <stdint.h>

/* DEBUG lines are written only if the environment contains ZOO_LOG_LEVEL=debug. */
enum log_level { LOG_DEBUG_LINE, LOG_INFO_LINE, LOG_WARN_LINE, LOG_ERROR_LINE };

/* The log is on stdout if the environment contains this variable, as in the image `zookeeper`. --from-env sets it. */
#define LOG_IMAGE_VARIABLE "ZKSERVER_FROM_ENV"

/* Writes all further lines to stdout, where the scripts of Apache ZooKeeper and Kafka have the log. */
void log_to_stdout(void);

/* Notes that the server was started as zkServer.sh. */
void log_note_script(void);
/* Returns true if the server stands in for Apache's script or image, whose users wait for certain lines in the log. */
bool log_is_awaited(void);
/* Sets the id in all further lines. Before this, they contain none. */
void log_set_id(int64_t myid);
/* Passes the text of each further warning to copy(), in addition to the log. NULL ends this. */
void log_copy_warnings(void (*copy)(void *arg, const char *text), void *arg);
/* Writes one line with a single write(). Control characters in the text become blanks. */
void log_line(enum log_level level, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
