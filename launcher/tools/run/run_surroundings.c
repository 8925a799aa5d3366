/* Enters the sandbox of `run`, and borrows the server of `explore`. */
#include "launcher/tools/run/run_surroundings.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/system/exits.h"
#include "launcher/system/sandbox.h"
#include "launcher/terminal/talk.h"
#include "os/process/loan.h"

int run_enter_sandbox(struct topology *t)
{
    char *why = NULL;
    if (!t->first_port && !t->port_base) t->first_port = SANDBOX_PORT;
    if (sandbox_probe(&why) == 0 && sandbox_enter_network(&why) == 0) return EXIT_DONE;
    char *message = xasprintf(
        "--sandbox needs Linux namespaces, which are not available here: %s. Use --port %d instead of --sandbox", why,
        SANDBOX_PORT);
    free(why);
    return talk_fail(EXIT_NO_ENSEMBLE, message);
}

/* The server of the run replaces any number of servers and their timing. It cannot replace what a client needs to
 * connect: ports, certificates and users. */
bool run_borrow(struct access *a, const struct topology *t, const char *engine, bool needs_own)
{
    static struct loan loan;
    bool declines = needs_own || (engine && strcmp(engine, "zkserver") != 0) || t->first_port || t->port_base > 0 ||
                    t->listen || t->hostnames || t->tls != TLS_MODE_NONE || t->sasl || t->kerberos;
    if (loan_open(&loan, loan_take_variable(), declines ? LOAN_DECLINED : LOAN_EMPTY, 0) != 0) return false;
    *a = (struct access){loan.folder, loan.address};
    return true;
}
