/* Wall clocks that differ.
 *
 * The wall clock is used only in transactions. A restart resets it. */
#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/operands.h"

static char *take(json_t *request, size_t n, char *const *words)
{
    char *const turned[] = {n == 2 ? words[1] : NULL, n == 2 ? words[0] : NULL};
    if (n == 2 && is_shift(words[0])) words = turned; /* accepts either order */
    if (n < 2) return xstrdup("specify a TARGET and a clock offset, for example `leader +30s` or `leader reset`");
    if (n > 2) return xasprintf("unexpected argument '%s'", words[2]);
    char *why = take_offset(request, words[1]);
    if (why) return why;
    FIELD_SET(request, clock_request, reset, FIELD(request, clock_request, shift_ms) == 0);
    return take_target(request, 1, words);
}

static void store(json_t *faults, const json_t *request)
{
    fault_put_number(faults, FIELD_KEY(status_faults, clock_ms), FIELD(request, clock_request, shift_ms));
}

static void describe(json_t *lines, const json_t *faults)
{
    struct bytes b = {0};
    bytes_printf(&b, "transaction clock ");
    put_shift(&b, FIELD(faults, status_faults, clock_ms));
    fault_line_take(lines, "clock", &b);
    fault_brief(lines, "clock %+g s", (double)FIELD(faults, status_faults, clock_ms) / 1000);
}

static void headline(struct bytes *b, const char *who, const json_t *request)
{
    int64_t ms = FIELD(request, clock_request, shift_ms);
    bytes_printf(b, "transaction clock: %s, %s", who, ms ? "" : "reset");
    if (ms) put_shift(b, ms);
}

static void put(json_t *message, const json_t *faults)
{
    FIELD_SET(message, control_message, shift_ms, FIELD(faults, status_faults, clock_ms));
}

/* --- torture --- */

static void shifts(struct rnd *rnd, json_t *request)
{
    enum { SHIFT_MOST_MS = 3600 * 1000 };
    FIELD_SET(request, clock_request, shift_ms, (int64_t)rnd_below(rnd, 2 * SHIFT_MOST_MS + 1) - SHIFT_MOST_MS);
}

const struct fault fault_clock = {
    .verb = {.name = "clock",
             .operands = "TARGET +TIME|-TIME|reset",
             .take = take,
             .takes = "target shift_ms reset",
             .operand_rows =
                 OPERAND_ROWS(OPERAND("target", PARAM_TARGET), OPERAND("shift", PARAM_SHIFT, .choices = "+30s reset")),
             .summary = "Shift the wall clock that servers use for transactions, until `heal`.",
             .help = "TIME is the offset from the real time. On the leader, the offset changes the ctime and mtime of "
                     "the znodes that are written, and therefore the age of TTL znodes. Timeouts are not affected. A "
                     "restart removes the offset.\n",
             .examples = "clock leader +30s\n"
                         "clock all reset\n",
             VERB_UNTIL_HEAL,
             .buttons = PAGE_BUTTONS({"Disk and clock", "Clock +30 s", "$ +30s", WHEN_ALIVE})},
    .fields = "clock_ms",
    .process_fields = "clock_ms",
    .store = store,
    .describe = describe,
    .headline = headline,
    .none = "there is nothing to reset, because no clock is shifted; to shift a clock",
    .put = put,
    .running = true,
    .needs = ABLE_TO_SHIFT_CLOCK,
    .at_random = RANDOM_FAULTS(
        {"clock", "with a shifted clock", .least_ms = 500, .most_ms = 5000, .words = "reset", .details = shifts}),
};
