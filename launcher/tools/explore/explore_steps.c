/* The protocol of `explore --steps`: a fixture runs the test in its own process, and gets from here the ensembles, the
 * faults and the judgement. Both sides write lines of JSON.
 *
 *   {"run":7, "name":"set /visits:reply lost", "connect":"...", "dir":"...", "env":{...}}
 *                       run the test with this ensemble, which is new; name is null without a fault
 *   {"hang":"..."}      the test hangs: interrupt it. The text says what it waits for
 *   {"name":"...", "result":"handled", "finding":false, ...}
 *                       the result of a fault, as with --json
 *   {"end":"...", "findings":2, "exit":1, ...}
 *                       the summary, and which faults were left out
 *
 *   {"error":null}      the answer: the test has passed, or the text of the exception with all its causes
 *
 * A fault can have several runs. After wrong data, one of them has its name and no fault.
 *
 * With --lanes, several runs overlap. The field "of" in a hang and in an answer is the number of the run.
 *
 * If the fixture closes standard input, everything ends. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "launcher/cli/access.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/explore/report/explore_output.h"

struct step_fields {
    const char *name, *connect, *dir, *lender, *hang;
    int64_t run, faults, of;
    json_t *env;
};

static void set_variable(void *arg, const char *name, const char *value)
{
    json_object_set_new(arg, name, word_json(value));
}

static void steps_begin(void *arg, struct run *r)
{
    struct steps *s = arg;
    const struct point *point = r->point ? r->point : r->checks;
    char *name = point ? point_text(point) : NULL;
    json_t *env = json_object(), *line = OBJECT(step_fields, (run, s->runs + 1));
    r->number = (long)++s->runs;
    access_variables(&(struct access){r->ensemble.dir, r->connect}, set_variable, env);
    json_object_set_new(env, FAULT_VARIABLE, word_json(r->point ? name : ""));
    json_object_set_new(env, MARKS_VARIABLE, word_json(r->ensemble.record));
    FIELDS_SET(line, step_fields, (name, NULL_UNLESS(name, name)), (connect, r->connect), (dir, r->ensemble.dir));
    if (point) FIELD_SET(line, step_fields, faults, s->planned);
    FIELDS_SET(line, step_fields, (lender, r->ensemble.lender), (env, env));
    explore_print_json(line);
    free(name);
}

static void steps_hang(void *arg, struct run *r)
{
    (void)arg;
    struct bytes b = {0};
    finding_put_waiting(&b, &r->log);
    explore_print_json(OBJECT(step_fields, (hang, bytes_text(&b)), (of, r->number)));
    bytes_free(&b);
}

/* Takes a line of the fixture, which ends the run. Returns false if the line is for another run. */
static bool take_line(struct run *r, const char *text, size_t len)
{
    json_error_t error;
    json_t *line = json_loadb(text, len, 0, &error);
    const char *message = json_string_value(json_object_get(line, "error"));
    bool is_own = field_number(line, "of", r->number) == r->number;
    if (is_own) run_finish(r, line ? message : "the test framework has sent a line that is not JSON");
    json_decref(line);
    return is_own;
}

static bool steps_poll(void *arg, struct run *r)
{
    struct steps *s = arg;
    enum { STEP = 16 * 1024 };
    struct pollfd p = {STDIN_FILENO, POLLIN, 0};
    while (r->state == RUN_GOING) {
        struct slice waiting = bytes_slice(&s->in);
        const uint8_t *end = waiting.len > 0 ? memchr(waiting.p, '\n', (size_t)waiting.len) : NULL;
        if (end) {
            if (!take_line(r, (const char *)waiting.p, (size_t)(end - waiting.p)))
                return poll(&p, 1, 0) <= 0 || !(p.revents & POLLHUP);
            bytes_consume(&s->in, (size_t)(end - waiting.p) + 1);
            continue;
        }
        if (poll(&p, 1, 0) <= 0) return true;
        ssize_t n = read(STDIN_FILENO, bytes_room(&s->in, STEP), STEP);
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) return false;
        bytes_grew(&s->in, (size_t)n);
    }
    return true;
}

struct test_runner steps_runner(struct steps *s)
{
    return (struct test_runner){s, STDIN_FILENO, steps_begin, steps_hang, steps_poll};
}
