/* Disks that are slow, full or failing.
 *
 * A server that exited because of its disk is started again when the disk works. */
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/operands.h"

static char *take(json_t *request, size_t n, char *const *words)
{
    enum { SLOW_MOST_US = 60 * 1000 * 1000 };
    static const char *const modes[] = {"slow", "full", "eio", "ok", NULL};
    int64_t us = 0;
    if (n < 2) return xstrdup("specify a TARGET and a state of the disk: slow TIME, full, eio or ok");
    size_t m = 0;
    while (modes[m] && strcmp(modes[m], words[1]) != 0) m++;
    if (!modes[m]) return xasprintf("a disk can be slow, full, eio or ok, not '%s'", words[1]);
    bool slow = m == 0;
    if (n > 2 + (size_t)slow) return xasprintf("unexpected argument '%s'", words[2 + slow]);
    if (slow && n < 3) return xstrdup("`slow` needs a time, for example `slow 200ms`");
    if (slow && (!parse_duration(words[2], US_PER_MS, &us) || us < US_PER_MS || us > SLOW_MOST_US))
        return xasprintf("`slow` takes a time from 1ms to 60s, not '%s'", words[2]);
    FIELD_SET(request, disk_request, mode, modes[m]);
    FIELD_SET(request, disk_request, slow_us, us);
    return take_target(request, 1, words);
}

static void store(json_t *faults, const json_t *request)
{
    const char *mode = FIELD(request, disk_request, mode);
    json_object_del(faults, "disk");
    if (strcmp(mode, "ok") != 0) FIELD_SET(faults, status_faults, disk, mode);
    fault_put_number(faults, FIELD_KEY(status_faults, disk_slow_us),
                     strcmp(mode, "slow") == 0 ? FIELD(request, disk_request, slow_us) : 0);
}

static void describe(json_t *lines, const json_t *faults)
{
    const char *mode = FIELD(faults, status_faults, disk);
    struct bytes b = {0};
    if (strcmp(mode, "slow") != 0) {
        bool full = strcmp(mode, "full") == 0;
        fault_line(lines, "disk",
                   full ? "disk full: the server exits at its next write"
                        : "disk I/O errors: the server exits at its next write");
        fault_brief(lines, full ? "disk full" : "disk I/O errors");
        return;
    }
    bytes_printf(&b, "slow disk: +");
    put_duration(&b, FIELD(faults, status_faults, disk_slow_us));
    bytes_printf(&b, " per fsync");
    fault_line_take(lines, "disk-slow", &b);
    fault_brief(lines, "disk slow by %g ms", (double)FIELD(faults, status_faults, disk_slow_us) / (double)US_PER_MS);
}

static void headline(struct bytes *b, const char *who, const json_t *request)
{
    const char *mode = FIELD(request, disk_request, mode);
    bool slow = strcmp(mode, "slow") == 0;
    bytes_printf(b, "disk: %s; %s", who,
                 slow                        ? "slow, each fsync takes an additional "
                 : strcmp(mode, "full") == 0 ? "full, the server exits at its next write"
                 : strcmp(mode, "eio") == 0  ? "I/O errors, the server exits at its next write"
                                             : "repaired");
    if (slow) put_duration(b, FIELD(request, disk_request, slow_us));
}

static const char *fatal(const json_t *faults)
{
    const char *mode = FIELD(faults, status_faults, disk);
    return strcmp(mode, "full") == 0 ? "its disk is full" : strcmp(mode, "eio") == 0 ? "its disk fails with EIO" : NULL;
}

/* The control message for the disk of a server. */
struct disk_message {
    const char *mode;
    int64_t ms;
};

static void put(json_t *message, const json_t *faults)
{
    const char *mode = FIELD(faults, status_faults, disk);
    int64_t us = FIELD(faults, status_faults, disk_slow_us);
    FIELD_SET(message, disk_message, mode, *mode ? mode : "ok");
    FIELD_SET(message, disk_message, ms, (int64_t)(us + US_PER_MS - 1) / US_PER_MS);
}

/* --- torture --- */

static void slows_disk(struct rnd *rnd, json_t *request)
{
    enum { DISK_SLOW_MOST_US = 500 * 1000 };
    FIELD_SET(request, disk_request, mode, "slow");
    FIELD_SET(request, disk_request, slow_us, rnd_below(rnd, DISK_SLOW_MOST_US));
}

const struct fault fault_disk = {
    .verb = {.name = "disk",
             .operands = "TARGET slow TIME|full|eio|ok",
             .take = take,
             .takes = "target mode slow_us",
             .operand_rows = OPERAND_ROWS(OPERAND("target", PARAM_TARGET),
                                          OPERAND("mode", PARAM_CHOICE, .choices = "slow full eio ok"),
                                          OPTIONAL_OPERAND("time", PARAM_TIME)),
             .summary = "Make the disks of servers slow, full or failing, until `heal`.",
             .help =
                 "  slow TIME   each fsync takes this much longer, for example 200ms\n"
                 "  full        no more bytes can be written\n"
                 "  eio         each fsync fails with EIO\n"
                 "  ok          repair the disk, and restart a server that has exited\n"
                 "\n"
                 "A server with a full or failing disk exits at its next write, and does not acknowledge that write. "
                 "The fault survives a restart. If a power failure follows eio, the data whose fsync failed is lost.\n",
             .examples = "disk leader full              # it exits at its next write\n"
                         "disk all slow 50ms\n",
             .timeout_s = 60,
             VERB_UNTIL_HEAL,
             .buttons = PAGE_BUTTONS({"Disk and clock", "Disk full", "$ full", WHEN_ALIVE},
                                     {"Disk and clock", "Disk I/O errors", "$ eio", WHEN_ALIVE},
                                     {"Disk and clock", "Slow disk", "$ slow 50ms", WHEN_ALIVE})},
    .fields = "disk disk_slow_us",
    .store = store,
    .describe = describe,
    .headline = headline,
    .fatal = fatal,
    .none = "there is no disk fault to remove; to inject a disk fault",
    .put = put,
    .not_in_apache = "disk faults work only with zkserver; use `pause` to imitate a hanging disk, or `kill` to imitate "
                     "a failing disk",
    .at_random = RANDOM_FAULTS(
        {"disk-slow", "with a slow disk", .least_ms = 200, .most_ms = 4000, .words = "slow 1ms", .details = slows_disk},
        {"disk-full", "with a full disk", .least_ms = 200, .most_ms = 3000, .words = "full"},
        {"disk-eio", "with a failing disk", .least_ms = 200, .most_ms = 3000, .words = "eio"}),
};
