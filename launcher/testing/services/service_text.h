/* The messages about services that have failed, or that the verdict covers only in part. */
#ifndef LAUNCHER_SERVICE_TEXT_H
#define LAUNCHER_SERVICE_TEXT_H

#include "launcher/testing/services/service_verdict.h"

/* Appends the message for a failure, a warning or a session that is still missing. A failure has several lines, of
 * which the last has no line feed. */
void service_put_verdict(struct bytes *b, const json_t *service, const struct service_verdict *verdict);
/* Appends the end of the output as further lines. exit: the event of an exit; NULL for the present end of the log. */
void service_put_output(struct bytes *b, const json_t *service, const json_t *exit);
/* Appends the first line of a message of service_put_verdict(), without the words about the output. */
void service_put_headline(struct bytes *b, const char *message);
/* Does the same for a text of services_wait(), without the label of a timeout and without the period. */
void service_put_brief(struct bytes *b, const char *message);
/* Returns the words that advise an option for this service, such as "spawn it with". */
const char *service_advice_verb(const json_t *service);
/* Appends a line with the remedy for a crash, if there is one. exit: the event of that crash. */
void service_put_crash_advice(struct bytes *b, const json_t *service, const json_t *exit);

/* Makes a last line fail with a message of several lines. Appends the message to an earlier error. */
void result_add_failure(json_t *end, int exit, const char *lines);

#endif
