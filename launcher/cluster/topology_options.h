/* The options of `up` that are stored with the cluster. Each has one row. The help, the parser, the range check, the
 * field in run/topology.json and the notice about kept options all follow from that row. */
#ifndef LAUNCHER_TOPOLOGY_OPTIONS_H
#define LAUNCHER_TOPOLOGY_OPTIONS_H

#include "launcher/cluster/topology.h"

/* A row is ROW(TO, STORAGE, NAME, TYPE, VALUE, HELP...). The last four are as in struct option_row. STORAGE is one of
 * these, which topology_options.c defines:
 *
 *   AS_FLAG(field)                         a bool
 *   AS_NUMBER(field, least, most, takes)   a long, which is 0 without the option. `takes` describes the valid values
 *   AS_TEXT(field, takes)                  a value with two functions, such as parse_tls() and format_tls()
 *   AS_SETTING(function)                   lines of zoo.cfg, which the function adds to `settings`
 *
 * `field` is a member of struct topology, and its key in the file. Members of struct stored_option may follow. */
/* clang-format off */
#define MEMBERS_OPTION_ROWS(ROW, TO)                                                                                   \
    ROW(TO, AS_NUMBER(observers, 0, 60, "a number up to 60", .is_always_stored = true),                                \
        "observers", PARAM_NUMBER, "M", "number of additional observers (default: 0)"),                                \
    ROW(TO, AS_NUMBER(first_port, 1, 65535, "a port from 1 to 65535", .only_moves_ports = true),                       \
        "port", PARAM_NUMBER, "PORT", "client port of zoo1, for example 2181; zoo2 gets PORT+1, and so on"),           \
    ROW(TO, AS_NUMBER(port_step, 1, 65535, "a number from 1 to 65535", .only_moves_ports = true),                      \
        "port-step", PARAM_NUMBER, "N", "with --port: give zoo2 PORT+N, and so on"),                                   \
    ROW(TO, AS_NUMBER(port_base, PORTS_AUTO, 65000, "auto or a port from 1 to 65000", .is_always_stored = true,        \
                      .parse = parse_port_base, .format = format_port_base),                                           \
        "ports", PARAM_TEXT, "BASE|auto",                                                                              \
        "give server N the client port BASE+N, the quorum port BASE+100+N and the election port BASE+200+N; auto "     \
        "chooses free ports"),                                                                                         \
    ROW(TO, AS_FLAG(hostnames),                                                                                        \
        "hostnames", PARAM_FLAG, NULL,                                                                                 \
        "give each server its own host name and loopback address. `restart --new-address` and `drop-name` need "       \
        "this option. To resolve the names, a program needs the variables that `env` prints"),                         \
    ROW(TO, AS_SETTING(add_reconfig),                                                                                  \
        "reconfig", PARAM_FLAG, NULL,                                                                                  \
        "allow membership changes without restarts (reconfigEnabled=true). To run `reconfig`, a client must be a "     \
        "super user, unless you add --set skipACL=yes"),                                                               \
    ROW(TO, AS_TEXT(groups, "server ids such as 1:2:3,4:5:6,7:8:9"),                                                   \
        "groups", PARAM_TEXT, "1:2:3,4:5:6,7:8:9",                                                                     \
        "use hierarchical quorums with these groups of server ids. A quorum needs the votes of more than half of "     \
        "the groups. A group's vote needs more than half of the voting weight in that group"),                         \
    ROW(TO, AS_TEXT(weights, "one weight per server, such as 3,1,1, or ID=WEIGHT pairs, such as 2=0,4=3"),             \
        "weights", PARAM_TEXT, "3,1,1",                                                                                \
        "voting weights of zoo1, zoo2, ..., or ID=WEIGHT pairs such as 2=0,4=3 (default: 1). A server with weight 0 "  \
        "cannot become leader")

/* These rows also suit a single server. TICK is the default that the help names. */
#define SERVER_OPTION_ROWS(ROW, TO, TICK)                                                                              \
    ROW(TO, AS_NUMBER(tick_ms, 1, 60000, "a time from 1ms to 60s", .is_always_stored = true,                           \
                      .parse = parse_milliseconds, .format = format_milliseconds),                                     \
        "tick", PARAM_TIME, "TIME", "set tickTime, for example 200ms (default: " TICK ")"),                            \
    ROW(TO, AS_SETTING(add_line),                                                                                      \
        "set", PARAM_TEXT, "KEY=VALUE",                                                                                \
        "add this line to the zoo.cfg of every server; can be repeated", .repeats = true),                             \
    ROW(TO, AS_SETTING(add_whitelist),                                                                                 \
        "production", PARAM_FLAG, NULL,                                                                                \
        "reject four-letter words such as ruok and mntr, as Apache ZooKeeper does by default. "                        \
        "4lw.commands.whitelist then contains only srvr and the words that the `sessions` command needs. Without "     \
        "this option, all four-letter words are allowed"),                                                             \
    ROW(TO, AS_TEXT(listen, "an address of this machine, or 0.0.0.0 for all of them"),                                 \
        "listen", PARAM_TEXT, "ADDRESS",                                                                               \
        "listen for clients on this address; 0.0.0.0 also accepts clients in containers and on other machines "        \
        "(default: this machine only)"),                                                                               \
    ROW(TO, AS_TEXT(tls, "no value, or the value required", .implied = "optional"),                                    \
        "tls", PARAM_CHOICE, "[=required]",                                                                            \
        "create certificates, and accept clients with and without TLS on the same ports. --tls=required accepts "      \
        "only TLS clients with a certificate. With --set sslQuorum=true, the servers also use TLS with each other. "   \
        "`env --client LANGUAGE` prints the settings of a client", .choices = "required"),                             \
    ROW(TO, AS_FLAG(sasl),                                                                                             \
        "sasl", PARAM_FLAG, NULL,                                                                                      \
        "create the users `client` and `super` for SASL DIGEST-MD5, for ACLs such as sasl:client:cdrwa. `env` prints " \
        "the password of `client`. The servers also authenticate to each other"),                                      \
    ROW(TO, AS_FLAG(kerberos),                                                                                         \
        "kerberos", PARAM_FLAG, NULL,                                                                                  \
        "run a Kerberos KDC for the realm PSEUDO-CLUSTER.TEST, with the principal client@PSEUDO-CLUSTER.TEST. `env` "  \
        "prints the settings of a client. The servers also authenticate to each other. Needs MIT Kerberos (Debian: "   \
        "krb5-admin-server)")

#define PACE_OPTION_ROWS(ROW, TO)                                                                                      \
    ROW(TO, AS_SETTING(add_pace),                                                                                      \
        "pace", PARAM_TEXT, "apache",                                                                                  \
        "slow down startup, elections and joining the leader to the speed of Apache ZooKeeper 3.9.6 "                  \
        "(startWait=1100, electionWait=480, joinWait=300, observerWait=850)")

/* Only `up` has this row. It does not replace the options of the previous `up`. */
#define IMPORT_OPTION_ROWS(ROW, TO)                                                                                    \
    ROW(TO, AS_FLAG(imports, .keeps_previous = true),                                                                  \
        "import", PARAM_FLAG, NULL,                                                                                    \
        "if Apache ZooKeeper has written the dataDirs of your configurations, run zkserver on a converted copy in "    \
        "data/zooN.imported. Apache's files stay unchanged")

/* Create the rows of a command's options, which fill the topology TO. TOPOLOGY_ROW gives one option another help. */
#define TOPOLOGY_ROW(TO, NAME, ...)        {NAME, NULL, __VA_ARGS__, .take = topology_take, .to = (TO)}
#define COMMAND_ROW(TO, STORAGE, ...)      TOPOLOGY_ROW(TO, __VA_ARGS__)
#define MEMBERS_OPTIONS(TO)                MEMBERS_OPTION_ROWS(COMMAND_ROW, TO)
#define SERVER_OPTIONS_WITH_TICK(TO, TICK) SERVER_OPTION_ROWS(COMMAND_ROW, TO, TICK)
#define SERVER_OPTIONS(TO)                 SERVER_OPTIONS_WITH_TICK(TO, "2000ms")
#define PACE_OPTION(TO)                    PACE_OPTION_ROWS(COMMAND_ROW, TO)
#define IMPORT_OPTION(TO)                  IMPORT_OPTION_ROWS(COMMAND_ROW, TO)
/* clang-format on */

/* Parses the value of the option that has the name of this row. Returns NULL, or an error message that the caller
 * frees. */
char *topology_take(const struct option_row *row, const char *value);

/* Returns true if the topology differs from the default in more than --port and --port-step. */
bool topology_exceeds_port(const struct topology *t);

/* Returns the given options without the settings, as a new object. Each key is a name such as "--port", and its value
 * is the text that follows the name in a command line: " 2181", "=required" or "". */
json_t *topology_options_typed(const struct topology *t);

/* Returns the options as they are stored, without the engine and the members; a new reference. */
json_t *topology_options_json(const struct topology *t);
/* Reads such an object into a topology that has the default values. An invalid text is ignored. Returns false, and
 * changes nothing, if a number is out of range. */
[[nodiscard]] bool topology_options_load(struct topology *t, const json_t *stored);

#endif
