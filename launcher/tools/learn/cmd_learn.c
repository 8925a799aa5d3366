/* Implements `pseudo-cluster learn`: lessons on a temporary ensemble. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/access.h"
#include "launcher/cli/browse.h"
#include "launcher/cli/command.h"
#include "launcher/cli/table.h"
#include "launcher/page/lessons.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/text.h"
#include "launcher/terminal/reflow.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/wrap.h"
#include "launcher/tools/learn/lesson_run.h"
#include "launcher/tools/learn/pager.h"

enum { SERVERS = 3, TICK_MS = 200, ANSWERS_MOST = 9 };

static struct {
    bool page;
    const char *part;
} given;

static const struct option_row option_rows[] = {
    OPT_FLAG("page", &given.page, "show the lessons on a web page; exit when the page is closed"),
    OPT_TEXT("part", "PART", &given.part,
             "run only one part of a lesson: `prepare` (set up the ensemble) or `act` (run the experiment). --page "
             "uses this option internally"),
    {0}};

/* --- output --- */

/* Appends a short prefix and a text, which continues below its own beginning. */
static void put_item(struct bytes *b, const char *prefix, const char *text)
{
    bytes_printf(b, "%s", prefix);
    put_wrapped(b, text, (int)strlen(prefix), (int)strlen(prefix));
}

/* Appends a line of a command's output. It is not indented, because the command has wrapped its prose for the full
 * width. A longer row of columns, such as an event, continues below its last column. */
static void put_output_line(struct bytes *b, const char *line)
{
    enum { HANG_MOST = 40 };
    int hang = 2;
    for (const char *gap = line; (gap = strstr(gap, "  ")) && gap - line < HANG_MOST;) {
        gap += strspn(gap, " ");
        if (gap - line < HANG_MOST) hang = (int)(gap - line) + 2;
    }
    if (!*line) bytes_u8(b, '\n');
    put_wrapped(b, line, 0, hang);
}

/* Prints a step and its output. It has no program name, because a pasted command would address the user's cluster. */
static void print_step(void *pager, const char *command, const char *output, int exit)
{
    (void)exit;
    struct bytes b = {0};
    bool of_client = strncmp(command, "client ", 7) == 0;
    bytes_printf(&b, of_client ? "\n%s: " : "\nstep: %s\n", command);
    while (*output) {
        size_t len = strcspn(output, "\n");
        char *line = xasprintf("%.*s", (int)len, output);
        put_output_line(&b, line);
        free(line);
        output += len + (output[len] == '\n');
    }
    pager_add(pager, &b);
}

/* An element of `steps` in the result of a lesson. */
struct lesson_step_object {
    const char *command, *output;
    int64_t exit;
};

static void keep_step(void *arg, const char *command, const char *output, int exit)
{
    json_array_append_new(arg, OBJECT(lesson_step_object, (command, command), (output, output), (exit, exit)));
}

/* Appends the table. The row that decided is marked. */
static void put_table(struct bytes *b, const json_t *table)
{
    const json_t *head = json_object_get(table, "head"), *rows = json_object_get(table, "rows"), *row, *cell;
    const json_t *decides = json_object_get(table, "decides");
    size_t columns = json_array_size(head) + (decides ? 1 : 0), n = 0, i, j;
    const char **cells = xcalloc((json_array_size(rows) + 1) * columns, sizeof *cells);
    char(*numbers)[24] = xcalloc((json_array_size(rows) + 1) * columns, sizeof *numbers);
    json_array_foreach(head, i, cell) cells[n++] = json_string_value(cell);
    if (decides) cells[n++] = "";
    json_array_foreach(rows, i, row)
    {
        json_array_foreach(row, j, cell)
        {
            if (json_is_integer(cell)) snprintf(numbers[n], sizeof *numbers, "%d", (int)json_integer_value(cell));
            cells[n] = json_is_integer(cell) ? numbers[n] : json_string_value(cell);
            n++;
        }
        if (decides) cells[n++] = (size_t)json_integer_value(decides) == i ? "<- decides" : "";
    }
    table_put(b, cells, columns, json_array_size(rows) + 1);
    free(numbers);
    free(cells);
}

/* --- questions --- */

/* Asks for a number from 1 to `most` until there is one. An empty line means `preset`, unless that is 0. Returns 0 at
 * the end of the input, and for "q". */
static long ask_number(const char *prompt, size_t most, long preset)
{
    long chosen = 0;
    for (char *line; chosen == 0 && (line = pager_ask(prompt));) {
        if (!parse_number(line, 1, (long)most, &chosen)) chosen = *line ? 0 : preset;
        free(line);
    }
    return chosen;
}

static long predict(const json_t *answers)
{
    char prompt[48];
    snprintf(prompt, sizeof prompt, "Your prediction (1 to %zu): ", json_array_size(answers));
    return ask_number(prompt, json_array_size(answers), 0);
}

/* Prints the titles of the lessons, and asks for one. Enter chooses the one after `last`. Returns 0 to quit. */
static long choose_lesson(struct pager *pager, const json_t *all, long last)
{
    char prompt[64];
    const json_t *lesson;
    size_t i, total = json_array_size(all);
    long next = last % (long)total + 1;

    struct bytes menu = {0};
    bytes_printf(&menu, "\nLessons\n");
    json_array_foreach(all, i, lesson) bytes_printf(&menu, "  %zu  %s\n", i + 1, field_string(lesson, "title"));
    if (!pager_finish(pager, &menu, "Press Enter to list the lessons (q: quit): ")) return 0;

    snprintf(prompt, sizeof prompt, "Choose a lesson (Enter: %ld, q: quit): ", next);
    return ask_number(prompt, total, next);
}

/* --- lessons --- */

static void print_question(const json_t *lesson, size_t number, size_t total)
{
    const json_t *answer;
    size_t i;
    struct bytes b = {0};
    bytes_printf(&b, "\nLesson %zu of %zu: %s\n\n", number, total, field_string(lesson, "title"));
    reflow(&b, field_string(lesson, "situation"));
    bytes_u8(&b, '\n');
    reflow(&b, field_string(lesson, "question"));
    json_array_foreach(json_object_get(lesson, "answers"), i, answer)
    {
        char prefix[32];
        snprintf(prefix, sizeof prefix, "  %zu  ", i + 1);
        put_item(&b, prefix, json_string_value(answer));
    }
    talk_print(&b);
}

static void put_result(struct bytes *b, const json_t *lesson, const json_t *result, long predicted)
{
    long right = (long)field_number(lesson, "right", 0);
    const json_t *answers = json_object_get(lesson, "answers");
    char prefix[48];
    bytes_u8(b, '\n');
    if (predicted && predicted != right) bytes_printf(b, "Your prediction (%ld) was wrong.\n", predicted);
    snprintf(prefix, sizeof prefix, "%s%ld  ", predicted == right ? "You were right: " : "Result: ", right);
    put_item(b, prefix, json_string_value(json_array_get(answers, (size_t)right - 1)));
    bytes_u8(b, '\n');

    const json_t *table = json_object_get(result, "table");
    if (json_array_size(json_object_get(table, "rows")) > 0) {
        put_table(b, table);
        bytes_u8(b, '\n');
    }
    reflow(b, field_string(lesson, "because"));
}

/* Runs a lesson with its question. Returns false if the user quits. */
static bool teach(struct pager *pager, const json_t *lesson, size_t number, size_t total, bool asks, bool *as_described)
{
    bool ready = lesson_prepare(lesson, keep_step, NULL);
    print_question(lesson, number, total);
    long predicted = asks ? predict(json_object_get(lesson, "answers")) : 0;
    if (asks && !predicted) return false;

    *pager = (struct pager){0};
    json_t *result = lesson_act(lesson, false, print_step, pager);
    struct bytes text = {0};
    put_result(&text, lesson, result, predicted);
    bool continues = pager_finish(pager, &text, "Press Enter to continue to the result (q: quit): ");

    bool is_expected = FIELD(result, lesson_result, as_described);
    if (!is_expected) {
        terminal_line(stderr, "pseudo-cluster: the result of this run differs from the lesson's description");
        terminal_line(stderr, "the machine may be busy, so try the lesson again");
    }
    *as_described &= ready && is_expected;
    json_decref(result);
    return continues;
}

static void teach_json(const json_t *lesson, size_t number, bool *as_described)
{
    json_t *steps = json_array();
    bool ready = lesson_prepare(lesson, keep_step, steps);
    json_t *result = lesson_act(lesson, true, keep_step, steps);
    FIELD_SET(result, lesson_result, lesson, number);
    FIELD_SET(result, lesson_result, title, json_incref(json_object_get(lesson, "title")));
    FIELD_SET(result, lesson_result, steps, steps);
    if (!ready) FIELD_SET(result, lesson_result, as_described, false);
    *as_described &= json_is_true(json_object_get(result, "as_described"));
    talk_json(result);
    json_decref(result);
}

/* only: the number of one lesson; 0: a menu, or all without a terminal. Returns whether all results were those of the
 * texts. */
static bool teach_all(const struct globals *g, size_t only)
{
    json_t *all = lessons();
    bool as_described = true, asks = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);
    struct pager pager = {0};
    bool has_menu = asks && !g->json && !only;
    size_t total = json_array_size(all), number = has_menu ? (size_t)choose_lesson(&pager, all, 0) : only ? only : 1;
    while (number > 0 && number <= total) {
        const json_t *lesson = json_array_get(all, number - 1);
        if (g->json)
            teach_json(lesson, number, &as_described);
        else if (!teach(&pager, lesson, number, total, asks, &as_described))
            break;
        number = has_menu ? (size_t)choose_lesson(&pager, all, (long)number) : only ? 0 : number + 1;
    }
    json_decref(all);
    return as_described;
}

static void set_variable(void *arg, const char *name, const char *value)
{
    (void)arg;
    setenv(name, value, 1);
}

/* --- the web page --- */

static void count_visitors(void *arg, const json_t *line)
{
    const json_t *visitors = json_object_get(line, "visitors");
    if (visitors) *(int64_t *)arg = json_integer_value(visitors);
}

/* Opens the page, and returns when its last window has been closed. A window that is reloaded is closed for a moment.
 */
static int stay_with_page(const struct globals *g, struct cluster_handle *ensemble)
{
    enum { FIRST_WITHIN_S = 120, CLOSED_FOR_S = 5 };
    int exit = browse(g, true), alone_s = 0;
    if (exit) return exit;
    /* The reader of the address must not wait for the end of this process. */
    if (g->json) dup2(open("/dev/null", O_WRONLY), STDOUT_FILENO);
    for (bool visited = false; alone_s < (visited ? CLOSED_FOR_S : FIRST_WITHIN_S);) {
        int64_t visitors = -1;
        const struct event_listener listener = {count_visitors, NULL, &visitors};
        json_decref(cluster_handle_request(ensemble, OBJECT(ui_request, (cmd, "ui")), &listener));
        if (visitors < 0) return EXIT_FAILED; /* the supervisor has exited */
        visited = visited || visitors > 0;
        alone_s = visitors > 0 ? 0 : alone_s + 1;
        sleep(1);
    }
    return EXIT_DONE;
}

/* Runs a part of a lesson for the page of this cluster. */
static int run_part(const struct globals *g, long number, const char *part)
{
    struct cluster_handle ensemble;
    int exit = cluster_handle_locate(&ensemble, g);
    if (exit) return exit;

    /* A part continues when its page is reloaded, and the new page then requests the next one. */
    int lock = lessons_lock(ensemble.cluster.dir);
    setenv("PSEUDO_CLUSTER_DIR", ensemble.cluster.dir, 1);
    cluster_handle_close(&ensemble);
    if (lock < 0)
        return talk_fail(EXIT_REFUSED,
                         xstrdup("cannot run a lesson on this cluster, because the lesson would replace the cluster's "
                                 "data. Run `pseudo-cluster learn` without --part to use a temporary cluster"));
    json_t *all = lessons(), *steps = json_array();
    const json_t *lesson = json_array_get(all, (size_t)number - 1);
    json_t *result = strcmp(part, "act") == 0
                         ? lesson_act(lesson, true, keep_step, steps)
                         : OBJECT(lesson_result, (as_described, lesson_prepare(lesson, keep_step, steps)));
    close(lock);
    FIELD_SET(result, lesson_result, steps, steps);
    talk_json(result);
    json_decref(result);
    json_decref(all);
    return EXIT_DONE;
}

static int run_learn(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    long only = 0;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    json_t *all = lessons();
    long total = (long)json_array_size(all);
    json_decref(all);
    if (optind < argc && !parse_number(argv[optind], 1, total, &only))
        return command_usage(self, "LESSON is one number from 1 to %ld, not '%s'", total, argv[argc - 1]);
    if (given.part && strcmp(given.part, "prepare") != 0 && strcmp(given.part, "act") != 0)
        return command_usage(self, "--part is prepare or act, not '%s'", given.part);
    if (given.part && !only) return command_usage(self, "--part needs the number of a lesson");
    if (given.page && (given.part || only))
        return command_usage(self, "--page shows all lessons; remove the other arguments");
    if (given.part) return run_part(g, only, given.part);
    if (g->dir || g->name) return command_usage(self, "`learn` creates a temporary cluster; remove -C and --name");

    /* A page that opens the lessons passes its own prefix. A command that is copied from a lesson would then strike the
     * user's cluster. */
    unsetenv(CALL_VARIABLE);
    struct cluster_handle ensemble;
    struct cluster_handle_options options = {.n = SERVERS, .tick_ms = TICK_MS};
    exit = cluster_handle_start(&ensemble, g, &options);
    if (exit) return exit;
    access_variables(&(struct access){ensemble.cluster.dir, ensemble.connect}, set_variable, NULL);
    setenv(CALL_VARIABLE, ensemble.cluster.call, 1); /* for the suggestions in the output of the commands */
    if (given.page)
        exit = lessons_mark(ensemble.cluster.dir) ? stay_with_page(g, &ensemble) : EXIT_FAILED;
    else
        exit = teach_all(g, (size_t)only) ? EXIT_DONE : EXIT_FAILED;
    cluster_handle_close(&ensemble);
    return exit;
}

/* --- the command --- */

const struct command cmd_learn = {
    .name = "learn",
    .args = "[LESSON | --page]",
    .summary = "Learn how ZooKeeper elects, commits and recovers, in seven lessons.",
    .help = "Each lesson asks you to predict a result, and then shows the real result on a temporary ensemble. LESSON "
            "is the number of a lesson. Without LESSON, you choose from a menu. Without a terminal, all lessons run "
            "without questions.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster learn\n"
             "  pseudo-cluster learn 3     # a server missed a write\n"
             "\n"
             "Exit codes: 0 done, 1 a result differs from the lesson's description, 2 usage, 4 the cluster was not "
             "created by `learn`, 125 the ensemble did not start.\n",
    .operands = 1,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("lesson", PARAM_TEXT)),
    .run = run_learn,
};
