/* The boot of `up --no-start`: reports the status, and leaves all servers down until another command starts them. */
#include "launcher/disks/disk_reader.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/kdc.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/system/text.h"

/* Lets the status show the highest zxid in each server's data. Returns the servers that have no transaction. */
static member_set read_zxids(struct supervisor *s)
{
    member_set empty = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct disk_summary disk = disk_summarize(DISK_OF(s->servers[i].member));
        if (!disk_is_known(&disk)) continue;
        s->servers[i].view.zxid = disk.extent.last;
        if (disk.extent.last == 0) empty |= member_bit((int)i);
    }
    return empty;
}

/* The user chooses the order of the starts. A quorum of empty servers would elect a leader without data. */
static void warn_of_empty_quorum(struct supervisor *s, member_set empty)
{
    int ids[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++)
        if (!(empty & member_bit((int)i))) ids[n++] = s->servers[i].member->id;
    if (n == 0 || !is_quorum(&s->cluster->quorum, empty)) return;

    struct bytes b = {0};
    bytes_printf(&b, "warning: the empty servers are a quorum, and a leader among them would delete all znodes; first "
                     "start the servers with data: ");
    put_server_names(&b, ids, n);
    cluster_add_notice(s->cluster, bytes_text(&b));
}

static bool begin(struct op *o, const json_t *request)
{
    (void)request;
    struct supervisor *s = o->supervisor;
    warn_of_empty_quorum(s, read_zxids(s));
    FIELD_SET(o->fields, result_line, notice, s->cluster->notice);

    usage_clear(s);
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
