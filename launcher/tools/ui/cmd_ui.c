/* Implements `pseudo-cluster ui`. */
#include <stddef.h>

#include "launcher/cli/browse.h"
#include "launcher/cli/command.h"

static struct {
    bool only_url;
} given;

static const struct option_row option_rows[] = {OPT_FLAG("no-browser", &given.only_url, "only print the URL"), {0}};

static int run_ui(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    return browse(g, !given.only_url);
}

const struct command cmd_ui = {
    .name = "ui",
    .args = "[--no-browser]",
    .summary = "Open a live web page of the ensemble, with buttons for faults.",
    .help =
        "Click a server, a link or a service to inject a fault. The bar at the bottom shows the command that a button "
        "runs. You can edit or copy it, or paste another one. The Heal button runs `heal`, then `resume` for paused "
        "servers "
        "and services, and `restart` for servers that are down.\n"
        "\n"
        "The verdict has a line for each service that has lost a connection. If a service lacks the ephemeral znodes "
        "of an expired session 3 s after it has a new session, it stays marked until they are back or it is stopped.\n"
        "\n"
        "The page can replay each incident, such as an election. Press ? to list the keyboard shortcuts. To share "
        "a replay, save the incidents as a file. To open that file at 6.1 ms of incident 2, for example, append "
        "#i2@6.1ms to its URL.\n"
        "\n"
        "The page is served on 127.0.0.1 until `down`. Anyone with the URL can control the cluster, because the "
        "URL contains the secret token. The token changes at each start. From another machine, use `ssh -L "
        "PORT:127.0.0.1:PORT HOST`.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster ui\n"
             "\n"
             "Exit codes: 0 done, 1 failed, 2 usage, 3 the cluster is not running.\n",
    .run = run_ui,
};
