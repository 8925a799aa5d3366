/* Detects runs that can reach each other or miss their server, and proposes the option that prevents it. */
#include "launcher/tools/explore/run/surroundings.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/system/sandbox.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/tools/explore/judge/gaps.h"
#include "launcher/tools/explore/report/explore_output.h"
#include "os/clock.h"

/* The searches for ports may take this share of the time of a run. */
enum { SEARCH_SHARE = 20 };

/* --- the options --- */

int surroundings_choose(const struct command *self, struct explore_options *o, struct topology *t)
{
    char *why = NULL;
    if (!o->setup.sandbox) {
        if (t->first_port) o->jobs = 1;
        return EXIT_DONE;
    }
    if (!o->setup.command)
        return command_usage(self, "--sandbox cannot be combined with --steps, because a test framework that is "
                                   "already running cannot be isolated; use --port instead");
    if (!t->first_port) t->first_port = SANDBOX_PORT;
    if (sandbox_probe(&why) == 0) return EXIT_DONE;
    char *message = xasprintf("--sandbox does not work on this system: %s. Use --port %ld instead. With --port, only "
                              "one run executes at a time",
                              why, t->first_port);
    free(why);
    return talk_fail(EXIT_REFUSED, message);
}

/* --- fixed ports --- */

static bool has_port(const struct run_ports *p, uint16_t port)
{
    for (size_t i = 0; i < p->n; i++)
        if (p->list[i] == port) return true;
    return false;
}

/* Searches after new requests, because a service usually listens by the time that it works. */
void run_note_ports(struct run *r)
{
    struct run_ports *p = &r->ports;
    int64_t began_us = clock_us();
    bool is_due = r->state != RUN_GOING || (began_us >= p->next_us && r->log.n > p->requests);
    if (!r->notes_ports || !is_due) return;

    uint16_t seen[RUN_PORTS_MOST];
    size_t n = run_process_ports(&r->service, seen, RUN_PORTS_MOST);
    n += run_process_ports(&r->command, seen + n, RUN_PORTS_MOST - n);
    for (size_t i = 0; i < n && p->n < RUN_PORTS_MOST; i++)
        if (!has_port(p, seen[i])) p->list[p->n++] = seen[i];
    p->requests = r->log.n;
    p->next_us = began_us + SEARCH_SHARE * (clock_us() - began_us);
}

uint16_t runs_fixed_port(const struct run *runs, size_t n)
{
    for (const struct run *a = runs; a < runs + n; a++)
        for (const struct run *b = a + 1; b < runs + n; b++)
            for (size_t i = 0; i < a->ports.n; i++)
                if (has_port(&b->ports, a->ports.list[i])) return a->ports.list[i];
    return 0;
}

bool runs_may_share_port(const struct run *runs, size_t n)
{
    for (size_t i = 1; i < n; i++)
        if (runs[i].ports.n != runs[0].ports.n) return true;
    return runs_fixed_port(runs, n) != 0;
}

/* --- servers that the command starts --- */

/* Returns how many servers of the command have begun without data, apart from the first one. */
static unsigned count_new_servers(const struct run *r)
{
    return r->ensemble.loans.of[LENDER_EMPTIED] + r->ensemble.loans.of[LENDER_REFUSED];
}

/* The first server of the second start is the only one that can make a difference. */
bool run_restarts_empty(const struct run *twice, const struct run *once)
{
    return count_new_servers(twice) > 2 * count_new_servers(once);
}

/* --- messages --- */

#define OWN_SERVER                                                                                                     \
    "a second server that runs while the first is running, or a server that uses TLS, SASL or an engine other than "   \
    "zkserver"

#define IN_SANDBOX                                                                                                     \
    ". With --sandbox, the command has its own network and /tmp, and cannot connect to outside ports. It sees a file " \
    "of the real /tmp only if the file's path appears in the command line or in an environment variable"

/* A command that accepts only one address fails before its first request. */
#define ONE_ADDRESS                                                                                                    \
    ". $ZOOKEEPER_CONNECT lists the address of the server three times; if the command needs one address, use "         \
    "${ZOOKEEPER_CONNECT%%,*} in `sh -c`"

const char *run_advice(const struct run *r)
{
    const unsigned *loans = r->ensemble.loans.of;
    if (loans[LENDER_REFUSED] > 0 && r->log.n == 0)
        return ". The command started its own server, and `explore` cannot inject faults into " OWN_SERVER;
    if (loans[LENDER_LENT] > 0 && r->exit != 0)
        return ". `explore` replaces all servers that the command starts with a single server. Exclude the tests that "
               "need an election or their own server settings";
    if (r->setup->sandbox && r->exit != 0) return r->log.n > 0 ? IN_SANDBOX : IN_SANDBOX ONE_ADDRESS;
    if (r->log.n > 0) return "";
    if (!r->setup->command) return ". The test must connect to the server that `explore` starts for the run";
    if (r->setup->ensemble->topology.first_port) return ONE_ADDRESS ". --port changes the port of the server";
    return ONE_ADDRESS ". If localhost:2181 is hard-coded in the command, add --sandbox";
}

void run_add_gaps(const struct run *r, struct gaps *gaps)
{
    for (unsigned i = 0; i < r->ensemble.loans.of[LENDER_REFUSED]; i++) gaps_add(gaps, GAP_OTHER_SERVER, OWN_SERVER);
    if (r->ensemble.was_restarted) gaps_add(gaps, GAP_OTHER_SERVER, "the server that the test restarted");
}

void runs_print_notes(const struct run *runs, size_t n, bool slowed)
{
    if (!slowed || runs[0].setup->sandbox) return;
    uint16_t port = runs_fixed_port(runs, n);
    progress_end();
    if (port)
        explore_print_message(
            xasprintf("each run listens on port %u, so only one run executes at a time (--jobs 1)", port));
    if (runs[0].setup->command)
        explore_print_message(
            xstrdup("with --sandbox, each run has its own ports and /tmp, so several runs can execute at once"));
}
