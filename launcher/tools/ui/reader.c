/* Runs commands that read the cluster's files in separate processes, so that they do not block the supervisor. */
#include <errno.h>
#include <event2/http.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/words.h"
#include "launcher/history/cards/card.h"
#include "launcher/protocol/event_line.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/platform.h"
#include "launcher/system/spawn.h"
#include "launcher/tools/ui/ui_private.h"

/* The characters that a value may contain. They exclude file names. */
#define HEX     "0123456789abcdefx"
#define NUMBERS "0123456789"
#define WORDS   "abcdefghijklmnopqrstuvwxyz" NUMBERS
#define TARGETS WORDS "ABCDEFGHIJKLMNOPQRSTUVWXYZ_-:"

static const struct ui_reading {
    const char *of, *key; /* key: NULL if the command has no parameter */
    const char *option;   /* NULL: the value is an argument without an option */
    const char *made_of;  /* NULL: the value must begin with '/' */
} readings[] = {
    {"tree", "path", NULL, NULL},
    {"tree", "at", "--at", HEX},
    {"tree", "server", "--server", WORDS},
    {"log", "since", "--since", HEX},
    {"log", "server", "--server", WORDS},
    {"log", "ends", "--ends", NUMBERS},
    {"timeline", "last", "--last", NUMBERS},
    {"timeline", "samples", "--samples", WORDS},
    {"why", "about", NULL, WORDS},
    {"logs", "target", NULL, TARGETS},
    {"logs", "lines", "--lines", NUMBERS},
    {"sessions", NULL, NULL, NULL},
};
enum { READINGS = sizeof readings / sizeof *readings, WORDS_MOST = 5 + 2 * READINGS + 1 };

static bool fits(const struct ui_reading *r, const char *value)
{
    if (*value == '-') return false; /* an option */
    return r->made_of ? *value && value[strspn(value, r->made_of)] == '\0' : *value == '/';
}

int reader_start(struct ui_command *started, const struct evkeyvalq *query, const char *dir, const char *call,
                 char **why)
{
    const char *of = evhttp_find_header(query, "of");
    const char *words[WORDS_MOST] = {"pseudo-cluster", "-C", dir, "--json", of};
    size_t n = 5;
    bool known = false;
    for (size_t i = 0; of && i < READINGS; i++) {
        const struct ui_reading *r = &readings[i];
        if (strcmp(r->of, of) != 0) continue;
        known = true;
        const char *value = r->key ? evhttp_find_header(query, r->key) : NULL;
        if (!value) continue;
        if (!fits(r, value)) {
            *why = xasprintf("%s: the parameter `%s` has an invalid value", of, r->key);
            return -1;
        }
        if (r->option) words[n++] = r->option;
        words[n++] = value;
    }
    if (known) return reader_run(started, (char **)words, call, why);
    *why = xstrdup("the parameter `of` must be tree, log, logs, timeline, why or sessions");
    return -1;
}

static void set_variables(const void *call)
{
    setenv(CALL_VARIABLE, call, 1);
    setenv(CARDS_VARIABLE, "1", 1);
}

int reader_run(struct ui_command *started, char **words, const char *call, char **why)
{
    int out[2], err[2];
    if (!spawn_pipe(out, why)) return -1;
    if (!spawn_pipe(err, why)) {
        close(out[0]);
        close(out[1]);
        return -1;
    }

    char *program = platform_own_program();
    const struct spawn reader = {.argv = words,
                                 .program = program,
                                 .out = out[1],
                                 .err = err[1],
                                 .ignores_none = true,
                                 .prepare = set_variables,
                                 .arg = call};
    *started = (struct ui_command){spawn(&reader, why), out[0], err[0]};
    free(program);
    close(out[1]);
    close(err[1]);
    if (started->pid >= 0) return 0;

    close(out[0]);
    close(err[0]);
    return -1;
}

int reader_start_lesson(struct ui_command *started, const json_t *request, const char *dir, const char *call,
                        char **why)
{
    char number[24];
    const char *part = field_string(request, "part");
    if (json_is_true(json_object_get(request, "open"))) {
        const char *words[] = {"pseudo-cluster", "--json", "learn", "--page", NULL};
        return reader_run(started, (char **)words, call, why);
    }
    if (strcmp(part, "prepare") != 0 && strcmp(part, "act") != 0) {
        *why = xstrdup("the request body must contain either the field `open`, or the fields `lesson` and `part`; "
                       "`part` must be `prepare` or `act`");
        return -1;
    }
    snprintf(number, sizeof number, "%d", (int)field_number(request, "lesson", 0));
    const char *words[] = {"pseudo-cluster", "-C", dir, "--json", "learn", number, "--part", part, NULL};
    return reader_run(started, (char **)words, call, why);
}

int reader_start_verb(struct ui_command *started, const json_t *request, const char *dir, const char *call, char **why)
{
    enum { FIRST = 4, ARGUMENTS_MOST = 8 };
    const char *words[FIRST + ARGUMENTS_MOST + 1] = {"pseudo-cluster", "-C", dir, "--json"};
    struct words line;
    const char *wrong = words_split(&line, field_string(request, "words"));
    if (wrong) return fail_with(why, "%s", wrong);

    for (size_t i = 0; i < line.count && i < ARGUMENTS_MOST; i++) words[FIRST + i] = line.list[i];
    int result = line.count > ARGUMENTS_MOST ? fail_with(why, "the command has more than %d words", ARGUMENTS_MOST)
                                             : reader_run(started, (char **)words, call, why);
    words_free(&line);
    return result;
}

/* Returns whether the page may pass this argument to `follow`. */
static bool is_follow_argument(const char *word)
{
    static const char *const options[] = {"--through", "--path",     "--session", "--reads", "--kill-at", "--unsent",
                                          "--restart", "--incident", "--timeout", "-s",      "-e"};
    for (size_t i = 0; word && i < sizeof options / sizeof *options; i++)
        if (strcmp(word, options[i]) == 0) return true;
    return word && *word != '-';
}

int reader_start_follow(struct ui_command *started, const json_t *request, const char *dir, const char *call,
                        char **why)
{
    enum { FIRST = 5, ARGUMENTS_MOST = 20 };
    const char *words[FIRST + ARGUMENTS_MOST + 1] = {"pseudo-cluster", "-C", dir, "--json", "follow"};
    const json_t *arguments = json_object_get(request, "words");
    if (!json_is_array(arguments) || json_array_size(arguments) > ARGUMENTS_MOST)
        return fail_with(why, "the request body must contain the field `words`, a list of at most %d command arguments",
                         ARGUMENTS_MOST);
    for (size_t i = 0; i < json_array_size(arguments); i++) {
        const char *word = words[FIRST + i] = json_string_value(json_array_get(arguments, i));
        if (!is_follow_argument(word)) return fail_with(why, "the page does not offer '%s'", word ? word : "");
    }
    return reader_run(started, (char **)words, call, why);
}
