/* The Kerberos KDC of a cluster with --kerberos: a child process of the supervisor. */
#include "launcher/supervisor/process/kdc.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/apache/apache_process.h"
#include "launcher/cluster/network/ports.h"
#include "launcher/cluster/security/kerberos.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "os/names/address.h"
#include "os/process/child.h"

#define KDC_LOG "logs/kdc.log"

/* The clock of the KDC is changed like that of an Apache ZooKeeper server. No server has this id. */
static const struct member clock_owner = {.id = NO_SERVER};

bool kdc_prepare(struct supervisor *s, char **why)
{
    char **command = s->cluster->topology.kerberos ? kerberos_command(NULL, why) : NULL;
    if (!s->cluster->topology.kerberos) return true;
    if (!command) return false;
    command_free(command);
    made_expect(".", KDC_LOG); /* the programs that create the realm write to it */
    s->kdc.port = kerberos_make(s->cluster, &s->ports, why);
    return s->kdc.port != 0;
}

/* The faults of the KDC are fields of the faults that belong to no server (launcher/cluster/faults/kerberos.c). */
static json_t *faults_of(const struct supervisor *s)
{
    return s->faults.faults[WHOLE_CLUSTER];
}

static void set_problem(struct supervisor *s, char *why)
{
    if (!faults_of(s)) s->faults.faults[WHOLE_CLUSTER] = json_object();
    FIELD_SET(faults_of(s), status_faults, kdc_problem, why);
    free(why);
}

static void start(struct supervisor *s)
{
    struct kdc *k = &s->kdc;
    char *variables[2] = {NULL, NULL}, *why = NULL;
    bool shifts = apache_clock_prepare(&clock_owner, variables);
    if (shifts && k->clock_ms) apache_clock_shift(clock_owner.id, k->clock_ms);
    char **command = kerberos_command(shifts ? variables : NULL, &why);
    made_expect(".", KDC_LOG);
    pid_t pid = command ? child_start(command, KDC_LOG, -1, &why) : -1;
    command_free(command);
    free(variables[0]);
    free(variables[1]);
    k->pid = pid > 0 ? pid : 0;
    if (pid <= 0) set_problem(s, why);
}

void kdc_apply(struct supervisor *s)
{
    struct kdc *k = &s->kdc;
    int64_t ms = FIELD(faults_of(s), status_faults, kdc_clock_ms);
    bool runs = k->port && !FIELD_HAS(faults_of(s), status_faults, kdc_down) &&
                !FIELD_HAS(faults_of(s), status_faults, kdc_problem);
    if (ms != k->clock_ms && k->pid) apache_clock_shift(clock_owner.id, ms);
    k->clock_ms = ms;
    if (runs && !k->pid && !s->ending) start(s);
    if (!runs) kdc_stop(s);
}

void kdc_start(struct supervisor *s)
{
    json_object_del(faults_of(s), "kdc_problem");
    kdc_apply(s);
}

void kdc_stop(struct supervisor *s)
{
    if (s->kdc.pid) kill(s->kdc.pid, SIGKILL);
    s->kdc.pid = 0;
}

void kdc_reap(struct supervisor *s, pid_t pid, int status)
{
    struct kdc *k = &s->kdc;
    if (pid != k->pid) return;
    k->pid = 0;
    char *last = last_line(KDC_LOG);
    set_problem(s, WIFSIGNALED(status) ? xasprintf("signal %d (%s)", WTERMSIG(status), strsignal(WTERMSIG(status)))
                                       : xstrdup(last ? last : "its log is empty"));
    free(last);
    supervisor_end_iteration_soon(s);
}

bool kdc_can_shift(const struct supervisor *s)
{
    return !s->kdc.pid || apache_clock_there(clock_owner.id);
}

bool kdc_settled(const struct supervisor *s)
{
    enum { ANSWER_WITHIN_MS = 20 };
    struct address a;
    return !s->kdc.pid || (address_literal(&a, "127.0.0.1", s->kdc.port) && ports_is_accepting(&a, ANSWER_WITHIN_MS));
}

char *kdc_problem(const struct supervisor *s)
{
    const char *problem = FIELD(faults_of(s), status_faults, kdc_problem);
    return *problem ? xasprintf("the Kerberos KDC has exited: %s", problem) : NULL;
}

void kdc_await(struct supervisor *s)
{
    enum { WITHIN_US = 2 * 1000 * 1000 };
    const int64_t deadline_us = clock_us() + WITHIN_US;
    while (clock_us() < deadline_us && !kdc_settled(s)) {
        int status;
        if (child_poll(s->kdc.pid, &status) == s->kdc.pid) kdc_reap(s, s->kdc.pid, status);
        poll(NULL, 0, 1);
    }
}
