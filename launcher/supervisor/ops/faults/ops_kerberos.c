/* The operation `kerberos`: stops and starts the KDC, and shifts its clock. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/kdc.h"
#include "launcher/system/text.h"
#include "os/clock.h"

/* Refuses a request that is impossible or has no effect. */
static bool refuses(struct op *o, const json_t *request)
{
    const struct kdc *k = &o->supervisor->kdc;
    const char *mode = FIELD(request, kerberos_request, mode);
    const json_t *faults = o->supervisor->faults.faults[WHOLE_CLUSTER];
    bool down = strcmp(mode, "down") == 0, up = strcmp(mode, "up") == 0, clock = strcmp(mode, "clock") == 0;
    if (!k->port)
        op_refuse(o, EXIT_REFUSED, xstrdup("there is no KDC; start the cluster with `up --kerberos`"));
    else if (!down && !up && !clock)
        op_refuse(o, EXIT_USAGE, xstrdup("use down, up or clock"));
    else if (clock && !kdc_can_shift(o->supervisor))
        op_refuse(o, EXIT_REFUSED,
                  xstrdup("the KDC's clock cannot be shifted: this needs Linux and the library wallclock.so"));
    else if (down && FIELD_HAS(faults, status_faults, kdc_down))
        op_nothing(o, xstrdup("the KDC is down already"));
    else if (up && k->pid)
        op_nothing(o, xstrdup("the KDC is running"));
    else
        return false;
    return true;
}

static bool begin_kerberos(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    if (refuses(o, request)) return false;
    injected_request(&s->faults, o->fault, WHOLE_CLUSTER, request);
    op_injected(o, "", request);
    o->messages.first = s->message_id + 1;
    for (size_t i = 0; i < s->n && FIELD(request, kerberos_request, reconnect); i++)
        if (s->servers[i].channel) server_reset_clients(&s->servers[i]);
    o->messages.last = s->message_id;
    return true;
}

static bool settled(struct op *o)
{
    enum { AGAIN_US = 5000 };
    return kdc_settled(o->supervisor) || op_past(o, clock_us() + AGAIN_US);
}

static bool kerberos_done(struct op *o)
{
    if (!settled(o) || !messages_answered(o->supervisor)) return false;
    if ((o->error = kdc_problem(o->supervisor))) o->exit_code = EXIT_FAILED;
    o->outcome = OUTCOME_DONE;
    return true;
}

const struct op_type kerberos_ops[] = {
    {"kerberos", begin_kerberos, kerberos_done, OP_INJECTING, .apply = kdc_apply, .settled = settled}, {0}};
