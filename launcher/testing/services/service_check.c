/* Requests one check after the other from the supervisor, and keeps the result that explains a failure best. */
#include "launcher/testing/services/service_check.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/text/typed.h"
#include "launcher/system/exits.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "os/files/text.h"

enum {
    FIRST_LEAST_US = 1000 * US_PER_MS,

    /* The pause after a check is as long as that check, within these bounds, so that the service gets processor time.
     */
    PAUSE_LEAST_US = 100 * US_PER_MS,
    PAUSE_MOST_US = 1000 * US_PER_MS,

    ANSWER_WITHIN_MS = 3000 /* after the limit; only a frozen keeper needs this time */
};

/* Steals the reference to the last line of the answer, which is NULL if the cluster has stopped. */
static void take_answer(struct service_check *c, json_t *end)
{
    json_t *result = json_incref(FIELD(end, check_answer, result));
    if (!result) result = OBJECT(health_result, (error, FIELD_OR(end, result_line, error, "the cluster has stopped")));
    json_decref(end);

    int64_t took_us = FIELD(result, health_result, took_us), pause_us = took_us;
    if (pause_us < PAUSE_LEAST_US) pause_us = PAUSE_LEAST_US;
    if (pause_us > PAUSE_MOST_US) pause_us = PAUSE_MOST_US;
    c->next_us = clock_us() + pause_us;
    if (FIELD_OR(result, health_result, exit, EXIT_FAILED) == EXIT_DONE) c->state = HEALTH_PASSED;
    if (FIELD_HAS(result, health_result, error)) c->state = HEALTH_FAILED;

    /* The limit can also end a check that has just begun. The previous result then explains more. */
    bool has_just_begun = took_us < FIELD(c->result, health_result, took_us) + FIRST_LEAST_US;
    if (c->result && FIELD(result, health_result, timed_out) && has_just_begun) {
        json_decref(result);
        return;
    }
    json_decref(c->result);
    c->result = result;
}

static void begin_check(struct service_check *c, const struct cluster *cluster, int64_t id, int64_t until_us)
{
    int64_t now_us = clock_us();
    if (!c->result && until_us < now_us + FIRST_LEAST_US) until_us = now_us + FIRST_LEAST_US;

    char *why = NULL;
    c->is_running = control_open(&c->control, cluster, &why) == 0;
    if (c->is_running) {
        int64_t timeout_ms = until_us == INT64_MAX ? 0 : ((until_us - now_us) / US_PER_MS) + ANSWER_WITHIN_MS;
        control_request(&c->control, OBJECT(check_service_request, (cmd, "check-service"), (timeout_ms, timeout_ms),
                                            (id, id), (until_us, until_us)));
    } else {
        take_answer(c, OBJECT(result_line, (error, why)));
    }
    free(why);
}

/* timeout_ms: as for control_next(). */
static void read_answer(struct service_check *c, int timeout_ms)
{
    bool timed_out = false;
    json_t *line;
    while ((line = control_next(&c->control, timeout_ms, &timed_out)) && !FIELD_HAS(line, result_line, end))
        json_decref(line);
    if (!line && timed_out) return;

    control_close(&c->control);
    c->is_running = false;
    take_answer(c, line);
}

void service_check_poll(struct service_check *c, const struct cluster *cluster, int64_t id, int64_t until_us)
{
    if (c->is_running) read_answer(c, 0);
    if (c->is_running || c->state != HEALTH_PENDING) return;

    int64_t now_us = clock_us();
    if (c->result && now_us >= until_us)
        c->state = HEALTH_FAILED;
    else if (now_us >= c->next_us)
        begin_check(c, cluster, id, until_us);
}

void service_check_once(struct service_check *c, const struct cluster *cluster, int64_t id, int64_t until_us)
{
    service_check_clear(c);
    begin_check(c, cluster, id, until_us);
    if (c->is_running) read_answer(c, -1);
    if (c->state == HEALTH_PENDING) c->state = HEALTH_FAILED;
}

void service_check_clear(struct service_check *c)
{
    if (c->is_running) control_close(&c->control);
    json_decref(c->result);
    *c = (struct service_check){0};
}

void service_check_put_failure(struct bytes *b, const struct service_check *c)
{
    const json_t *result = c->result;
    if (FIELD_HAS(result, health_result, error)) {
        bytes_printf(b, "its check has no result (%s).", FIELD(result, health_result, error));
        return;
    }

    if (FIELD(result, health_result, timed_out)) {
        bytes_printf(b, "its check was killed, because it had not finished after ");
        put_duration(b, FIELD(result, health_result, took_us));
    } else if (FIELD_HAS(result, health_result, signal)) {
        bytes_printf(b, "its check exited because of %s", FIELD(result, health_result, signal));
    } else {
        bytes_printf(b, "its check exited with %" PRId64, FIELD(result, health_result, exit));
    }

    const char *output = FIELD(result, health_result, output);
    bytes_printf(b, *output ? ". The output of the check ends with:" : ". The check has sent no output.");
    for (struct slice rest = slice_str(output), line; text_line(&rest, &line);)
        bytes_printf(b, "\n  | %.*s", SLICE_ARG(line));
}
