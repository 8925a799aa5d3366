/* Expires sessions.
 *
 * Sessions are closed by a transaction, exactly like the leader's own expiry, and the command is complete when that is
 * committed. */
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"
#include "launcher/terminal/operands.h"

static char *take(json_t *request, size_t n, char *const *words)
{
    bool owner = FIELD_JSON(request, expire_request, owner), all = FIELD(request, expire_request, all);
    if (n + owner + all != 1)
        return xstrdup("specify exactly one of these: SESSION, service:NAME, --owner PATH or --all");
    if (n == 0) return NULL;

    if (strcmp(words[0], "all") == 0) {
        FIELD_SET(request, expire_request, all, true);
        return NULL;
    }
    if (strncmp(words[0], SERVICE_PREFIX, strlen(SERVICE_PREFIX)) == 0) {
        const char *name = words[0] + strlen(SERVICE_PREFIX);
        char *problem = service_name_problem(name);
        if (!problem) FIELD_SET(request, service_expiry_request, service, name);
        return problem;
    }
    return take_session_id(request, FIELD_KEY(expire_request, session), words[0]);
}

const struct fault fault_expire = {
    .verb = {.name = "expire",
             .operands = "SESSION | service:NAME | --owner PATH | --all",
             .take = take,
             .takes = "session",
             .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("session", PARAM_SESSION)),
             .summary = "Expire sessions, as if their clients had been silent for too long.",
             .help = "The ephemeral znodes of each session are deleted, and its client gets SessionExpired. The "
                     "command returns when the expiry is committed. SESSION is an id that `sessions` lists, or `all`. "
                     "service:NAME selects each session of a service of `spawn`.\n",
             .examples = "expire 0x100a5c2f3e80000\n"
                         "expire --owner /locks/a       # the client that holds a lock\n",
             .params =
                 PARAMS({"owner", "owner", PARAM_PATH, .value = "PATH",
                         .help = "expire the session that owns this ephemeral znode. If PATH is the parent znode of a "
                                 "lock or an election recipe, expire the session that owns its first sequential child"},
                        {"all", "all", PARAM_FLAG,
                         .help = "expire all sessions, including any that pseudo-cluster has opened"}),
             .buttons =
                 PAGE_BUTTONS({"", "Expire all sessions", "--all", WHEN_ENSEMBLE}, {"", "Expire", "$", WHEN_SESSION}),
             .keys = WATCH_KEYS({'e', "--all", .help = "expire all sessions"}),
             .left = "the request was sent and cannot be undone; `timeline` shows its result",
             .undo = "status"},
    .at_random = RANDOM_FAULTS({"expire", "expiring", .hits = HITS_SESSION}),
};
