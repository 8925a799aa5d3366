/* The words of other tools, and the commands that do their jobs here. */
#include "launcher/cli/guesses.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cli/command.h"

/* Each list of words contains patterns of the shell, separated by blanks. */

static const struct {
    const char *words, *advice;
} other_commands[] = {
    {"boot launch init new setup deploy cluster serve", "`up 3` starts a cluster of three servers"},
    {"create", "`up 3` starts a cluster, and `cli create /path` creates a znode"},
    {"revive resurrect respawn recover rejoin unkill wake", "`start TARGET` starts servers that are down"},
    {"reboot bounce reload roll rolling* upgrade", "`restart TARGET` restarts servers, one by one with --rolling"},
    {"shutdown halt quit exit teardown terminate stop*all kill*all",
     "`down` stops the cluster, and `stop TARGET` stops single servers"},
    {"purge prune autopurge compact vacuum gc zkcleanup*",
     "`restart all --set autopurge.purgeInterval=1` deletes old snapshots and transactions now and every hour, and "
     "`zkserver purge` does it once for a stopped server"},
    {"clean cleanup clear destroy wipe nuke", "`down --clean` stops the cluster and deletes its data"},
    {"deleteall rmr", "`cli deleteall /path` deletes a znode with its children"},
    {"delete del rm", "`cli delete /path` deletes a znode, `remove TARGET` a server, and `down --clean` the cluster"},
    {"scale resize grow shrink join leave reconfig", "`add` adds a server, and `remove TARGET` removes one"},
    {"shell sh client connect console repl exec zkcli* zk", "`cli` opens a ZooKeeper shell"},
    {"get cat read", "`cli get /path` reads a znode"},
    {"set put write", "`cli set /path VALUE` writes a znode"},
    {"getacl setacl addauth addwatch sync *quota", "`cli COMMAND` runs a command of zkCli.sh"},
    {"stat", "`status` shows the servers, and `cli stat /path` shows a znode"},
    {"ls list", "`status` lists the servers, `ps` the clusters, and `tree` the znodes"},
    {"znodes data dump", "`tree` lists the znodes, and `export` writes them to a file"},
    {"leader leaders follower followers who role roles mode state info show inspect describe nodes servers members "
     "quorum port ports srvr mntr metrics is-active",
     "`status` shows the role, state and ports of each server"},
    {"health check ping ruok doctor diagnose explain debug", "`why` prints each problem with its cause"},
    {"config conf configure settings", "`up --set KEY=VALUE` and `restart all --set KEY=VALUE` change a setting"},
    {"clients connections cons", "`sessions` lists the clients"},
    {"hosts address url", "`env` prints the connect string"},
    {"tail journal", "`logs TARGET -f` prints the log of a server"},
    {"top monitor", "`watch` shows the servers and their events live"},
    {"dashboard web gui open browser", "`ui` shows the ensemble in a browser"},
    {"history events", "`timeline` lists the incidents"},
    {"elect election reelect failover promote demote", "`stepdown` and `kill leader` cause an election"},
    {"crash fail", "`kill TARGET` crashes servers"},
    {"freeze suspend hang", "`pause TARGET` freezes servers"},
    {"unpause unfreeze thaw continue", "`resume` continues paused servers"},
    {"delay latency lag throttle", "`slow TARGET --delay TIME` adds latency"},
    {"cut split netsplit disconnect block", "`isolate TARGET` and `partition 1 / 2,3` cut links"},
    {"mend fix repair undo reconnect unblock unisolate unpartition", "`heal` removes the faults"},
    {"snapshot backup", "`save NAME` keeps a copy of the data"},
    {"restore rollback", "`reset NAME` replaces the data with a copy that `save` has made"},
    {"test", "`run -- COMMAND` runs tests against a temporary ensemble"},
    {"bench benchmark load stress", "`traffic` runs test clients"},
    {"chaos monkey", "`torture` injects random faults, and `every` repeats one"},
    {"tutorial demo lesson lessons", "`learn` runs lessons on a temporary ensemble"},
};

static const struct {
    const char *commands, *words, *advice;
} other_arguments[] = {
    {"status ps timeline", "-w --watch -f --follow", "`watch` shows the servers and their events live"},
    {"log", "-f --follow", "`logs` prints the messages of a server"},
    {"kill", "-15 -TERM -SIGTERM TERM SIGTERM", "`stop TARGET` sends SIGTERM"},
    {"kill", "-19 -STOP -SIGSTOP STOP SIGSTOP", "`pause TARGET` sends SIGSTOP"},
    {"kill", "-18 -SIGCONT CONT SIGCONT", "`resume TARGET` sends SIGCONT"},
    {"kill stop", "-9 -s --signal* -f --force", "`kill TARGET` sends SIGKILL, and `stop TARGET` sends SIGTERM"},
    {"kill stop start restart pause resume logs", "-a --all", "the TARGET `all` selects all servers"},
    {"start stop restart status", "*.cfg", "`up FILE...` runs configuration files, and `zkserver` runs a single one"},
    {"start", "-n --servers --nodes cluster", "`up 3` starts a cluster of three servers"},
    {"up", "-d --detach --daemon", "`up` starts the servers in the background without an option"},
    {"up", "--nodes* --size* --count* --replicas* --scale*", "`up 5` starts five servers"},
    {"down", "-v --volumes --purge --rm", "`down --clean` stops the cluster and deletes its data"},
    {"add", "[0-9] [0-9][0-9] zoo[0-9]*",
     "`add` adds one server with the next free id, and `start TARGET` starts one that is down"},
    {"watch", "/*", "`cli` opens a shell, in which `addWatch /path` watches a znode"},
};

/* A similar spelling is no reason to suggest one of these commands, because they delete data. */
static const char deleting_commands[] = "remove reset lose-data damage import";

static bool is_among(const char *word, const char *patterns)
{
    char *copy = xstrdup(patterns), *rest = copy;
    bool matches = false;
    for (const char *pattern; !matches && (pattern = strsep(&rest, " "));) matches = fnmatch(pattern, word, 0) == 0;
    free(copy);
    return matches;
}

static const char *advice_for_command(const char *word)
{
    for (size_t i = 0; i < sizeof other_commands / sizeof *other_commands; i++)
        if (is_among(word, other_commands[i].words)) return other_commands[i].advice;
    return NULL;
}

/* Returns the command that the word misspells, or NULL. */
static const char *misspelt_command(const char *word)
{
    size_t n = 0;
    while (commands[n]) n++;

    /* A word with another beginning is rarely a typing error: "clean" is only two edits away from "learn". */
    const char **names = xcalloc(n + 1, sizeof *names), **end = names;
    for (size_t i = 0; i < n; i++) {
        const char *name = commands[i]->name;
        if (*word == name[0] || *word == name[1]) *end++ = name;
    }
    const char *near = nearest_word(word, names);
    free(names);

    return near && !is_among(near, deleting_commands) ? near : NULL;
}

char *guess_unknown_command(const char *word)
{
    char *lower = xstrdup(word);
    for (char *p = lower; *p; p++) *p = (char)tolower((unsigned char)*p);
    const char *advice = advice_for_command(lower), *near = misspelt_command(lower);
    free(lower);

    if (advice) return xasprintf("unknown command '%s'; %s", word, advice);
    if (near) return xasprintf("unknown command '%s'; did you mean '%s'?", word, near);
    return xasprintf("unknown command '%s'", word);
}

const char *guess_advice_for_arguments(int argc, char *const *argv)
{
    for (size_t i = 0; i < sizeof other_arguments / sizeof *other_arguments; i++) {
        if (!is_among(argv[0], other_arguments[i].commands)) continue;
        for (int k = 1; k < argc; k++)
            if (is_among(argv[k], other_arguments[i].words)) return other_arguments[i].advice;
    }
    return NULL;
}
