/* Gives the temporary ensemble of `run` or `drill` the members and settings of another one. */
#include "launcher/twin/run_twin.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/system/exits.h"
#include "launcher/terminal/talk.h"
#include "launcher/twin/client_ports.h"
#include "launcher/twin/twin.h"

static void print_rows(const struct twin *t, const struct twin_source *source, enum twin_rows which)
{
    struct bytes b = {0};
    twin_put_summary(&b, t, source);
    twin_put_rows(&b, t, which);
    if (!talk_mark_warning(bytes_text(&b))) {
        char *text = xasprintf("pseudo-cluster: %s", bytes_text(&b));
        terminal_text(stderr, text, strlen(text));
        free(text);
    }
    bytes_free(&b);
}

int run_twin(const struct twin_source *source, struct topology *topology, long *voters, const char *command, bool quiet)
{
    struct original original = {0};
    struct twin twin = {0};
    char *why = NULL;
    bool ok = original_read(&original, source, &why) && twin_plan(&twin, &original, topology, &why);
    if (ok) twin_plan_client_ports(&twin, &original, topology, source->engine);
    char *reason = xasprintf("`%s` skips fsync, unless you add --set forceSync=yes", command);
    if (ok && !topology_sets(topology, "forceSync"))
        twin_note(&twin, TWIN_DIFFERS, xstrdup("default"), xstrdup("forceSync=yes"), xstrdup("no"), reason);
    if (ok && (!quiet || twin.unknown)) print_rows(&twin, source, quiet ? TWIN_ROWS_UNKNOWN : TWIN_ROWS_ALL);
    if (ok) twin_print_warnings(&twin, command);
    *voters = (long)(twin.servers - twin.observers);
    twin_free(&twin);
    original_free(&original);
    free(reason);
    return ok ? 0 : talk_fail(EXIT_NO_ENSEMBLE, why);
}
