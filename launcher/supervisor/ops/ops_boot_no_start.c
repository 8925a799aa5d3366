/* The boot of `up --no-start`: reports the status, and leaves all servers down until another command starts them. */
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/kdc.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/terminal/fields.h"

static bool begin(struct op *o, const json_t *request)
{
    (void)request;
    struct supervisor *s = o->supervisor;
    FIELD_SET(o->fields, result_line, notice, s->cluster->notice);

    usage_clear();
    for (size_t i = 0; i < s->n; i++) start_defer(&s->servers[i]);
    forks_end(s);

    /* No server sends an event that would cause a call of done(). */
    supervisor_end_iteration_soon(s);
    return true;
}

static bool done(struct op *o)
{
    o->error = kdc_problem(o->supervisor);
    if (o->error) o->exit_code = EXIT_FAILED;
    return true;
}

const struct op_type op_boot_no_start = {"up", begin, done, .flags = VERB_STATUS};
