/* The messages about services that have failed, or that the verdict covers only in part. */
#ifndef LAUNCHER_SERVICE_TEXT_H
#define LAUNCHER_SERVICE_TEXT_H

#include "launcher/testing/services/service_verdict.h"

/* The advice in the message about a service without output. */
#define PYTHON_BUFFER_ADVICE ": for Python, set PYTHONUNBUFFERED=1"

/* Appends the message for a failure, a warning or a session that is still missing. A failure has several lines, of
 * which the last has no line feed. */
void service_put_verdict(struct bytes *b, const json_t *service, const struct service_verdict *verdict);
/* Appends the end of the output as further lines. exit: the event of an exit; NULL for the present end of the log. */
void service_put_output(struct bytes *b, const json_t *service, const json_t *exit);
/* Appends the first line of a message of service_put_verdict(), without the words about the output. */
void service_put_headline(struct bytes *b, const char *message);
/* Appends a line with the remedy for a crash, if there is one. exit: the event of that crash. */
void service_put_crash_advice(struct bytes *b, const json_t *service, const json_t *exit);

/* Makes a last line fail with a message of several lines. Appends the message to an earlier error. */
void result_add_failure(json_t *end, int exit, const char *lines);

#endif
