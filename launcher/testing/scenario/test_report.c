/* Stores the result of a test until the report is written. */
#include "launcher/testing/scenario/test_report.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/secrets.h"
#include "launcher/testing/output/capture.h"
#include "launcher/testing/scenario/scenario.h"
#include "launcher/znodes/znode_text.h"

enum { LINES = 200 };

static char *path_in(const char *folder)
{
    return xasprintf("%s/run/test.json", folder);
}

void test_command_put(struct bytes *b, char *const *command)
{
    for (char *const *word = command; *word; word++) {
        if (word != command) bytes_u8(b, ' ');
        secrets_put_word(b, word == command ? NULL : word[-1], *word, put_word);
    }
}

static json_t *command_json(char **command)
{
    struct bytes b = {0};
    if (!command) return json_null();
    test_command_put(&b, command);
    json_t *text = text_json(bytes_slice(&b));
    bytes_free(&b);
    return text;
}

/* Returns the last lines of an output as plain text, a new reference. */
static json_t *output_json(const struct bytes *output)
{
    struct bytes plain = {0};
    capture_plain(&plain, output, LINES);
    json_t *text = text_json(slice_of(plain.data, plain.len));
    bytes_free(&plain);
    return text;
}

static json_t *failed_json(const struct test_result *r)
{
    size_t i;
    json_t *one, *all = json_array();
    json_array_foreach(r->assertions, i, one)
    {
        if (r->script_exit && !FIELD(one, scenario_check_object, passed)) json_array_append(all, one);
    }
    return all;
}

/* The field `test` in the data of a report. */
struct page_test {
    json_t *command;
    int64_t exit, took_us;
    json_t *script;
    int64_t script_exit;
    json_t *failed, *output, *script_output, *why, *verdict;
    const char *engine, *services;
    int64_t until_us; /* the log ends here; see test_log_omit_heal() */
};

void test_report_write(const char *folder, const struct test_result *r, json_t *verdict, const struct bytes *why,
                       const char *services)
{
    char *path = path_in(folder);
    json_t *all = OBJECT(page_test, (command, command_json(r->command)), (exit, r->exit), (took_us, r->took_us),
                         (script, NULL_UNLESS(r->script, text_json(slice_str(r->script)))),
                         (script_exit, r->script_exit), (failed, failed_json(r)), (output, output_json(r->output)),
                         (script_output, output_json(r->script_output)), (why, output_json(why)),
                         (verdict, json_incref(verdict)));
    if (r->engine) FIELD_SET(all, page_test, engine, r->engine);
    if (r->heal_us) FIELD_SET(all, page_test, until_us, r->heal_us);
    if (*services) FIELD_SET(all, page_test, services, services);
    if (json_dump_file(all, path, JSON_COMPACT) != 0)
        terminal_line(stderr, "pseudo-cluster: cannot write %s: %s", path, strerror(errno));
    json_decref(all);
    free(path);
}

json_t *test_report_read(const char *folder)
{
    char *path = path_in(folder);
    json_t *all = json_load_file(path, 0, NULL);
    free(path);
    return all;
}

void test_log_omit_heal(struct events_log *log, int64_t heal_us)
{
    for (size_t i = 0; heal_us && i < log->n_events; i++) {
        const struct event_line *event = &log->events[i];
        if (event->at_us < heal_us || strcmp(FIELD(event, any_event, verb), "heal") != 0) continue;
        events_log_cut(log, event->at_us);
        return;
    }
}

void test_report_omit_heal(struct events_log *log, const char *folder)
{
    json_t *test = test_report_read(folder);
    test_log_omit_heal(log, FIELD(test, page_test, until_us));
    json_decref(test);
}
