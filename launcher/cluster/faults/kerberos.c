/* A Kerberos KDC that is down or has another time. */
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/operands.h"

static char *take(json_t *request, size_t n, char *const *words)
{
    static const char *const modes[] = {"down", "up", "clock", NULL};
    char *const turned[] = {n == 2 ? words[1] : NULL, n == 2 ? words[0] : NULL};
    if (n == 2 && is_shift(words[0])) words = turned; /* accepts either order */
    if (n == 0) return xstrdup("specify an action: down, up or clock");
    size_t m = 0;
    while (modes[m] && strcmp(modes[m], words[0]) != 0) m++;
    if (!modes[m]) return xasprintf("the action must be down, up or clock, not '%s'", words[0]);
    bool clock = strcmp(modes[m], "clock") == 0;
    if (n > 1 + (size_t)clock) return xasprintf("unexpected argument '%s'", words[1 + clock]);
    if (clock && n < 2) return xstrdup("`clock` needs an offset, for example `clock +10m` or `clock reset`");
    FIELD_SET(request, kerberos_request, mode, modes[m]);
    return clock ? take_offset(request, words[1]) : NULL;
}

/* "kdc_problem" is set by the supervisor if the process has exited by itself. */
static void store(json_t *faults, const json_t *request)
{
    const char *mode = FIELD(request, kerberos_request, mode);
    if (strcmp(mode, "down") == 0) FIELD_SET(faults, status_faults, kdc_down, true);
    if (strcmp(mode, "up") == 0) json_object_del(faults, "kdc_down");
    if (strcmp(mode, "up") == 0) json_object_del(faults, "kdc_problem");
    if (strcmp(mode, "clock") == 0)
        fault_put_number(faults, FIELD_KEY(status_faults, kdc_clock_ms), FIELD(request, kerberos_request, shift_ms));
}

static void describe(json_t *lines, const json_t *faults)
{
    const char *problem = FIELD(faults, status_faults, kdc_problem);
    struct bytes b = {0};
    if (FIELD_HAS(faults, status_faults, kdc_down)) {
        fault_line(lines, "kerberos", "the Kerberos KDC is down: clients without a ticket cannot authenticate");
    } else if (*problem) {
        bytes_printf(&b, "the Kerberos KDC has exited: %s", problem);
        fault_line_take(lines, "kerberos", &b);
        FIELD_SET(json_array_get(lines, 0), status_broken, verb, ""); /* no command has caused it */
    } else {
        bytes_printf(&b, "clock of the Kerberos KDC ");
        put_shift(&b, FIELD(faults, status_faults, kdc_clock_ms));
        bytes_printf(&b, ": servers reject tickets if the clock is shifted by more than 5 minutes");
        fault_line_take(lines, "kerberos", &b);
    }
}

static void headline(struct bytes *b, const char *who, const json_t *request)
{
    const char *mode = FIELD(request, kerberos_request, mode);
    int64_t ms = FIELD(request, kerberos_request, shift_ms);
    (void)who;
    bytes_printf(b, "kerberos: %s",
                 strcmp(mode, "down") == 0 ? "the KDC is down"
                 : strcmp(mode, "up") == 0 ? "the KDC is starting"
                 : ms                      ? "clock of the KDC "
                                           : "clock of the KDC, reset");
    if (ms) put_shift(b, ms);
}

const struct fault fault_kerberos = {
    .verb = {.name = "kerberos",
             .operands = "down|up|clock +TIME|-TIME|reset",
             .take = take,
             .takes = "mode shift_ms",
             .operand_rows = OPERAND_ROWS(OPERAND("mode", PARAM_CHOICE, .choices = "down up clock"),
                                          OPTIONAL_OPERAND("shift", PARAM_SHIFT, .choices = "+10m reset")),
             .summary = "Stop the Kerberos KDC, or shift its clock, until `heal`.",
             .help = "  down         stop the KDC\n"
                     "  up           start the KDC\n"
                     "  clock +10m   shift the KDC's clock; servers reject its tickets if the shift exceeds 5 minutes\n"
                     "\n"
                     "Needs `up --kerberos`. During the fault, clients and restarted servers cannot authenticate if "
                     "they need a new ticket.\n",
             .examples = "kerberos down --for 30s\n"
                         "kerberos clock +10m --reconnect   # clients fail at once\n",
             .params =
                 PARAMS({"reconnect", "reconnect", PARAM_FLAG, .help = "also reset the connections of all clients"}),
             VERB_UNTIL_HEAL,
             .buttons = PAGE_BUTTONS({"Clients", "Stop the Kerberos KDC", "down --reconnect", WHEN_KERBEROS})},
    .owner = "the KDC",
    .fields = "kdc_down kdc_problem kdc_clock_ms",
    .store = store,
    .describe = describe,
    .headline = headline,
    .message = "",
};
