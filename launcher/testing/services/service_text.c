/* Words the verdicts about services. */
#include "launcher/testing/services/service_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/services.h"
#include "launcher/system/exits.h"
#include "launcher/system/text.h"
#include "launcher/testing/services/service_log.h"
#include "os/files/text.h"

#define BEFORE_OUTPUT  " Its output ends with:"
#define WITHOUT_OUTPUT " No output has arrived. It may be buffered"

/* Each line of the output gets a prefix, so that no reader takes it for a message of pseudo-cluster. */
void service_put_output(struct bytes *b, const json_t *service, const json_t *exit)
{
    char *output = FIELD_HAS(exit, TRACE_SERVICE, output) ? xstrdup(FIELD(exit, TRACE_SERVICE, output))
                                                          : service_log_read_end(FIELD(service, status_service, log));
    bytes_printf(b, *output ? BEFORE_OUTPUT : WITHOUT_OUTPUT);
    if (!*output)
        bytes_printf(b, FIELD(service, status_service, drilled) ? "." : ": for Python, set PYTHONUNBUFFERED=1.");
    for (struct slice rest = slice_str(output), line; text_line(&rest, &line);)
        bytes_printf(b, "\n  | %.*s", SLICE_ARG(line));
    free(output);
}

void service_put_headline(struct bytes *b, const char *message)
{
    size_t len = strcspn(message, "\n");
    const char *const sequels[] = {strstr(message, BEFORE_OUTPUT), strstr(message, WITHOUT_OUTPUT)};
    for (size_t i = 0; i < sizeof sequels / sizeof *sequels; i++)
        if (sequels[i] && sequels[i] < message + len) len = (size_t)(sequels[i] - message);
    bytes_put(b, message, len);
}

void service_put_brief(struct bytes *b, const char *message)
{
    static const char timeout[] = "timeout: ";
    service_put_headline(b, message + (strncmp(message, timeout, strlen(timeout)) ? 0 : strlen(timeout)));
    if (b->len > 0 && b->data[b->len - 1] == '.') b->len--;
}

const char *service_advice_verb(const json_t *service)
{
    return FIELD(service, status_service, drilled) ? "use" : "spawn it with";
}

void service_put_crash_advice(struct bytes *b, const json_t *service, const json_t *exit)
{
    if (service_change_of(exit) == CHANGE_LOST) return;

    if (FIELD(exit, TRACE_SERVICE, exit) == EXIT_NO_COMMAND)
        bytes_printf(b, "\nThis status usually means that a program is missing. In a script, check the interpreter "
                        "after #!, and that the lines end with LF, not CRLF");
    else if (FIELD(service, status_service, restart))
        bytes_printf(b, "\n--restart has already started the service again %" PRId64 " times",
                     FIELD(service, status_service, restarts));
    else
        bytes_printf(b, "\nIf production restarts the service after such an exit, %s --restart",
                     service_advice_verb(service));
}

static void put_exit(struct bytes *b, const json_t *service, const struct service_verdict *v)
{
    service_put_event(b, v->exit);
    if (v->fault) {
        bytes_printf(b, ", ");
        put_duration(b, FIELD(v->exit, any_event, t) - v->fault->at_us);
        bytes_printf(b, " after %s%s", v->fault->name, v->session ? " had cut its connection" : "");
    }
    bytes_printf(b, v->finding == FINDING_EXITED_BLOCKED ? ". It has never had a session." : ".");
    service_put_output(b, service, v->exit);

    if (v->finding != FINDING_CRASHED)
        bytes_printf(b, "\nIf the service may finish without a connection, %s --lazy", service_advice_verb(service));
    else
        service_put_crash_advice(b, service, v->exit);
}

static void put_missing_session(struct bytes *b, const json_t *service, const struct service_verdict *v)
{
    bytes_printf(b, "service %s has not %s", FIELD(service, status_service, name),
                 v->session ? "reconnected" : "opened a session");
    if (v->is_final) {
        bytes_printf(b, " within ");
        put_duration(b, v->allowed_ms * US_PER_MS);
    }

    if (v->session && v->fault)
        bytes_printf(b, ", after %s had cut its session 0x%" PRIx64, v->fault->name, (uint64_t)v->session->id);
    else if (v->fault)
        bytes_printf(b, ". The last fault was %s", v->fault->name);
    bytes_printf(b, ".");
    service_put_output(b, service, NULL);
    if (v->has_unfit_sessions)
        bytes_printf(b, "\nIts later sessions do not replace the lost one. They belong to another process, or they "
                        "have been closed without an ephemeral znode or a watch");
    bytes_printf(b, "\nIf the service connects only on demand%s, %s --lazy",
                 v->has_unfit_sessions ? ", or needs no session any more" : "", service_advice_verb(service));
}

void service_put_verdict(struct bytes *b, const json_t *service, const struct service_verdict *verdict)
{
    const char *name = FIELD(service, status_service, name);
    switch (verdict->finding) {
    case FINDING_PASSED:
    case FINDING_WATCHING: break;
    case FINDING_UNDETECTED:
        bytes_printf(b, "the server of service %s has not detected the last fault yet", name);
        break;
    case FINDING_PAUSED:
        bytes_printf(b, "service %s is paused, so only its exits were checked. To check that it reconnects, resume it",
                     name);
        break;
    case FINDING_BLOCKED:
        bytes_printf(b,
                     "no server accepts service %s, so only its exits were checked. To check that it reconnects, end "
                     "the faults with `heal --all`",
                     name);
        break;
    case FINDING_UNPROVEN:
        bytes_printf(b, "service %s keeps failing, and its new process has not yet outlived the last failed one", name);
        break;
    case FINDING_CHANGING:
        bytes_printf(b, "service %s is still %s", name, FIELD(service, status_service, state));
        break;
    case FINDING_NO_SESSION:
    case FINDING_NOT_BACK: put_missing_session(b, service, verdict); break;
    default: put_exit(b, service, verdict); break;
    }
}

void result_add_failure(json_t *end, int exit, const char *lines)
{
    const char *earlier = FIELD(end, result_line, error);
    char *error = xasprintf("%s%s%s", earlier, *earlier ? "\n" : "", lines);
    json_t *all = json_array();
    for (struct slice rest = slice_str(error), line; text_line(&rest, &line);)
        json_array_append_new(all, json_stringn((const char *)line.p, (size_t)line.len));

    FIELDS_SET(end, result_line, (exit, exit), (error, error), (error_lines, all));
    free(error);
}
