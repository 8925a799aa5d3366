/* Names the states of a server, and derives them from its events. */
#include "launcher/cluster/server_state.h"

#include <assert.h>
#include <ctype.h>
#include <signal.h>
#include <string.h>

#include "launcher/protocol/fields.h"

static const char *const names[SERVER_STATES] = {
    [SERVER_DOWN] = "down",
    [SERVER_STARTING] = "starting",
    [SERVER_UP] = "up",
    [SERVER_PAUSED] = "paused",
    [SERVER_STOPPING] = "stopping",
    [SERVER_KILLING] = "killing",
    [SERVER_RESTARTING] = "restarting",
    [SERVER_CRASHED] = "crashed",
    [SERVER_UNREACHABLE] = "unreachable",
    [SERVER_DEFERRED] = "starting",
    [SERVER_ELECTING] = "electing",
    [SERVER_READ_ONLY] = "read-only",
    [SERVER_ELECTED] = "elected",
    [SERVER_SYNCHRONISING] = "synchronising",
    [SERVER_SERVING] = "serving",
    [SERVER_CLIENTS_BLOCKED] = "clients blocked",
    [SERVER_SILENT] = "silent",
};

const char *server_state_name(enum server_state state)
{
    assert(state < SERVER_STATES);
    return names[state];
}

enum server_state server_state_parse(const char *text)
{
    const char *details = strstr(text, " (");
    size_t length = details ? (size_t)(details - text) : strlen(text);
    for (enum server_state state = 0; state < SERVER_STATES; state++)
        if (strlen(names[state]) == length && strncmp(text, names[state], length) == 0) return state;
    return SERVER_STATES;
}

enum server_state server_state_of(const struct view *v)
{
    if (v->serving) return SERVER_SERVING;
    if (v->read_only) return SERVER_READ_ONLY;
    switch (v->role) {
    case ROLE_NONE: return SERVER_STARTING;
    case ROLE_LOOKING: return SERVER_ELECTING;
    case ROLE_LEADER:
    case ROLE_STANDALONE: return SERVER_ELECTED;
    default: return SERVER_SYNCHRONISING;
    }
}

enum server_state server_state_after_exit(const struct event_line *event)
{
    enum server_state state = server_state_parse(FIELD(event, TRACE_EXITED, state));
    return state == SERVER_CRASHED || state == SERVER_STARTING ? state : SERVER_DOWN;
}

bool event_is_crash(const struct event_line *event)
{
    return event->kind == TRACE_EXITED && server_state_after_exit(event) == SERVER_CRASHED;
}

/* Returns true for a line of a log whose level is below ERROR. Such a line begins with its time. */
static bool is_routine_line(const char *line)
{
    static const char *const levels[] = {"FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE"};
    enum { ERROR_LEVELS = 2 };
    if (!isdigit((unsigned char)line[*line == '['])) return false;

    for (const char *word = line; *word; word += strspn(word, " []")) {
        size_t length = strcspn(word, " []");
        for (size_t i = 0; i < sizeof levels / sizeof *levels; i++)
            if (strlen(levels[i]) == length && strncmp(word, levels[i], length) == 0) return i >= ERROR_LEVELS;
        word += length;
    }
    return false;
}

const char *exit_reason(const char *last, const char *signal, int64_t exit)
{
    /* A failed assertion raises SIGABRT, and a full disk can raise SIGBUS. No message announces another signal. */
    bool is_sudden = *signal && strcmp(signal, "SIGABRT") != 0 && strcmp(signal, "SIGBUS") != 0;

    /* A JVM converts these signals to exit codes. */
    enum { BY_SIGNAL = 128 };
    bool is_terminated = exit == BY_SIGNAL + SIGTERM || exit == BY_SIGNAL + SIGINT || exit == BY_SIGNAL + SIGHUP;

    return is_sudden || is_terminated || is_routine_line(last) ? "" : last;
}

const char *exit_reason_in(const json_t *event)
{
    return exit_reason(FIELD(event, TRACE_EXITED, last), FIELD(event, TRACE_EXITED, signal),
                       FIELD(event, TRACE_EXITED, exit));
}
