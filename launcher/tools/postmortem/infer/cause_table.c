/* The evidence, sentence, advice and fault of each cause. Each setting, metric and ticket is checked against the
 * sources of the releases in its range. */
#include <assert.h>
#include <string.h>

#include "launcher/tools/postmortem/infer/cause.h"

#define ADVICE(...)                                                                                                    \
    .advice = (const struct cause_advice[])                                                                                  \
    {                                                                                                                  \
        __VA_ARGS__,                                                                                                   \
        {                                                                                                              \
            0                                                                                                          \
        }                                                                                                              \
    }

/* clang-format off */
static const struct cause_advice of_pauses[] = {
    {.text = "check the GC log, swapping and CPU throttling. The followers wait for a frozen leader for up to "
             "syncLimit * tickTime"},
    {"set jvm.pause.monitor=true to log JVM pauses", .from = 30510, .needs_unmeasured = true},
    {0}};

#define CHECK_NETWORK \
    {.text = "check the network on the quorum and election ports. The servers close a silent connection after " \
             "syncLimit * tickTime"}

static const struct cause_advice of_disks[] = {
    {.text = "put dataLogDir on a dedicated disk, and monitor the latency of that disk"},
    {"monitor zk_avg_fsynctime and zk_max_fsynctime, which `mntr` reports in 3.6 and later", .from = 30600},
    {0}};

#define COPY_DATA "if the other servers have a leader, move this server's version-2 folders to a backup location. At " \
                  "its next start, the server copies the leader's data"

static const struct cause_advice of_errors[] = {
    {"free disk space, and set autopurge.purgeInterval and autopurge.snapRetainCount", .failure = FAILURE_NO_SPACE},
    {"raise -Xmx, and monitor zk_approximate_data_size and zk_watch_count", .failure = FAILURE_NO_MEMORY},
    {"raise the limit of open files, and monitor zk_open_file_descriptor_count", .failure = FAILURE_NO_FILES},
    {"check the disks and mounts that contain dataDir and dataLogDir. `dmesg` shows disk errors",
     .failure = FAILURE_DEVICE},
    {"use `ss -ltnp` to find the process that listens on this port, for example a ZooKeeper server that is still running",
     .failure = FAILURE_PORT_IN_USE},
    {"check the myid file: with a wrong id, a server tries to listen on the ports of another server",
        .failure = FAILURE_PORT_IN_USE, .needs_ensemble = true},
    {"the server cannot listen on an address that its machine does not have. Check clientPortAddress and the server's "
     "own server.N line. Behind NAT, set quorumListenOnAllIPs=true", .failure = FAILURE_FOREIGN_ADDRESS},
    {"use `ss -ltnp` to find the process that listens on this port. If there is none, check that the machine has the "
     "configured address, and that the user may open the port", .failure = FAILURE_BIND},
    {"the AdminServer needs port 8080 by default. Choose another port with admin.serverPort, or set "
     "admin.enableServer=false", .failure = FAILURE_ADMIN_SERVER},
    {"the user that runs the server must be able to write to dataDir and dataLogDir", .failure = FAILURE_PERMISSION},
    {"the file myid in dataDir must contain a number N, and the configuration must have a line server.N", .failure = FAILURE_MYID},
    {"after an upgrade from 3.4, start the server once with -Dzookeeper.snapshot.trust.empty=true. If there was no "
     "upgrade, either the snapshots were lost, or dataDir and dataLogDir belong to different servers",
        .failure = FAILURE_NO_SNAPSHOT, .from = 30506},
    {COPY_DATA, .failure = FAILURE_CHECKSUM, .needs_ensemble = true},
    {COPY_DATA, .failure = FAILURE_EPOCH_FILE, .needs_ensemble = true},
    {COPY_DATA, .failure = FAILURE_DATABASE, .needs_ensemble = true},
    {"if the server does not start, check whether the newest log.* or snapshot.* file is empty or incomplete. A full "
     "disk can cause this. Back up that file, and move it out of the folder", .failure = FAILURE_CLOSED},
    {"an empty transaction log file can prevent the server from starting (ZOOKEEPER-2332). This is fixed in 3.9.3",
     .failure = FAILURE_CLOSED, .fixed_in = 30903},
    {"the server cannot take part in elections until it is restarted. If the server's host name is not yet in DNS at "
     "startup, set -Dzookeeper.electionPortBindRetry=0 (since 3.5.6, ZOOKEEPER-3320). The server then keeps trying to "
     "bind its election port",
     .failure = FAILURE_LISTENER, .from = 30506},
    {"the server cannot take part in elections until it is restarted", .failure = FAILURE_LISTENER, .fixed_in = 30506},
    {"the ephemeral znode belongs to another session. If a process stops without closing its session, the znode "
     "remains until the old session has expired. Wait for the session timeout, and start the process again. If the "
     "znode still exists, another process uses the same id",
     .failure = FAILURE_OLD_EPHEMERAL},
    {"a watcher of the application has thrown the exception. Use the stack trace to find that watcher. The client "
     "continues, but does not deliver that event again", .failure = FAILURE_WATCHER},
    {0}};

#define RAISE_INIT_LIMIT \
    "a follower must connect, receive a snapshot and store it within initLimit * tickTime. Raise initLimit on all " \
    "servers, or make the snapshot smaller"

#define CHECK_QUORUM "check with `srvr` whether the server is serving. A server without a leader closes each client " \
                     "connection immediately"

static const struct cause_advice of_paused_clients[] = {
    {.text = "check the client's GC log, swapping and CPU throttling, and choose a session timeout above its longest pause"},
    {0}};

static const struct cause_advice of_lost_servers[] = {
    {"list all servers in the connect string, and choose a session timeout well above syncLimit * tickTime",
     .needs_ensemble = true},
    {0}};

static const struct cause_advice of_connections[] = {
    {"check that the server runs, and that the connect string has the right host and port. In a container, localhost is the "
     "container itself", .failure = FAILURE_REFUSED},
    {"check the names in the connect string, and that the client's machine resolves them. On Java 14 and later, "
     "versions 3.4.13 and 3.4.14 of the Java client report this error even for valid names", .failure = FAILURE_UNKNOWN_HOST},
    {"check the route and the firewall between the client and that address", .failure = FAILURE_NO_ROUTE},
    {"check the GC logs of the client and of its server, and the network between them", .failure = FAILURE_TIMEOUT},
    {"check the connect string, and try `echo srvr | nc HOST PORT` on the client's machine", .failure = FAILURE_OTHER},
    {"raise the client's limit of open files, and look for leaked connections", .failure = FAILURE_NO_FILES},
    {"check the unit of the session timeout: in Go, a plain number used as a time.Duration means nanoseconds",
        .failure = FAILURE_NO_TIME},
    {CHECK_QUORUM, .failure = FAILURE_CLOSED},
    {CHECK_QUORUM, .failure = FAILURE_RESET},
    {0}};

static const struct cause_row cause_rows[] = {
    [CAUSE_DIED] = {"died", .rests_on_absence = true, .brief = "exited", .absence = IS_ENDED, .is_own_fault = true, .fault = REPEAT_KILL,
        ADVICE({"restart only one server at a time, and restart the leader last", .needs_ensemble = true},
               {.text = "if `dmesg` shows that the kernel has killed the server, keep the heap (-Xmx) well below the memory limit"})},
    [CAUSE_CRASHED] = {"crashed", .brief = "failed", .absence = IS_ENDED, .is_own_fault = true, .fault = REPEAT_KILL,
        .advice = of_errors},
    [CAUSE_FROZEN] = {"frozen", .rests_on_absence = true, .brief = "frozen", .absence = IS_PAUSED, .is_own_fault = true, .fault = REPEAT_PAUSE,
        .advice = of_pauses},
    [CAUSE_CUT] = {"cut", .rests_on_absence = true, .brief = "lost contact", .absence = IS_CUT_OFF, .fault = REPEAT_ISOLATE, ADVICE(CHECK_NETWORK)},
    [CAUSE_PARTITION] = {"partition", .rests_on_absence = true, .brief = "all servers cut off", .absence = IS_CUT_OFF, .fault = REPEAT_PARTITION,
        ADVICE(CHECK_NETWORK)},
    [CAUSE_SILENT] = {"silent", .is_symptom = true, .rests_on_absence = true, .brief = "lost contact", .absence = IS_UNREACHABLE, .fault = REPEAT_PAUSE},
    [CAUSE_GONE] = {"gone", .is_symptom = true, .rests_on_absence = true, .brief = "disconnected", .absence = IS_UNREACHABLE, .fault = REPEAT_KILL},
    [CAUSE_CLOSED] = {"closed", .is_symptom = true, .rests_on_absence = true, .fault = REPEAT_DROP_LINKS},
    [CAUSE_STEPDOWN] = {"stepdown", .fault = REPEAT_DROP_LINKS,
        ADVICE({"ZOOKEEPER-1277: a leader steps down after 2^32 transactions. To avoid an unplanned election, restart "
                "the leader at a time of low load, before the lower 32 bits of the zxid overflow",
                .failure = FAILURE_ROLLOVER})},
    [CAUSE_NO_QUORUM] = {"no-quorum",
        ADVICE({.text = "set an alert on the leader's zk_synced_followers, so that you detect lost followers before "
                        "the quorum is lost"})},
    [CAUSE_NO_VOTES] = {"no-votes", .rests_on_absence = true,
        ADVICE(CHECK_NETWORK,
               {"the bugs ZOOKEEPER-2164 and ZOOKEEPER-3769 can prevent an election from finishing. They are fixed in "
                "3.5.8 and 3.6.1",
                .from = 30500, .fixed_in = 30508},
               {"the bugs ZOOKEEPER-2164 and ZOOKEEPER-3769 can prevent an election from finishing. They are fixed in 3.6.1",
                .from = 30600, .fixed_in = 30601})},
    [CAUSE_AWAY] = {"away", .rests_on_absence = true, .fault = REPEAT_KILL},
    [CAUSE_NO_DATA] = {"no-data", .is_symptom = true},
    [CAUSE_SLOW] = {"slow", .rests_on_absence = true, .ends_with_line = true, .fault = REPEAT_SLOW_LINKS,
        ADVICE({"check zk_avg_quorum_ack_latency and zk_avg_fsynctime, which `mntr` reports in 3.6 and later", .from = 30600})},
    [CAUSE_UNKNOWN] = {.code = "unknown"},

    [CAUSE_DISK] = {"disk", LINE_FSYNC, "had a slow disk, or its process or machine was paused: an fsync took %d", .is_own_fault = true,
        .ends_with_line = true, .listed = "slow disk or pause", .fault = REPEAT_SLOW_DISK, .advice = of_disks},
    [CAUSE_JVM_PAUSE] = {"jvm-pause", LINE_PAUSE, "was paused for %d, according to its own log", .is_of_clients = true,
        .ends_with_line = true, .fault = REPEAT_SHORT_PAUSE,
        ADVICE({.text = "check the GC log, swapping and CPU throttling of the paused process"})},
    [CAUSE_ERROR] = {"error", LINE_FATAL, "logged %q", .is_of_clients = true, .advice = of_errors},
    [CAUSE_SAME_MYID] = {"same-myid", LINE_SAME_ID, "had the same myid as another server: %q",
        ADVICE({.text = "each server needs its own myid, and its own address in the server.N lines"})},
    [CAUSE_DIGEST] = {"digest-mismatch", LINE_DIGEST,
                      "detected a digest mismatch: its data does not match the checksum that the leader stored in a "
                      "transaction",
        ADVICE({.text = "compare the znodes of the servers. If one server differs, stop it and move its version-2 "
                        "folders to a backup location. Do this only while the other servers have a leader"})},
    [CAUSE_INIT_LIMIT] = {"init-limit", LINE_INIT_LIMIT,
        "was elected leader, but stepped down because too few followers synchronised with it within initLimit",
        ADVICE({.text = RAISE_INIT_LIMIT})},
    [CAUSE_SYNC_FAILED] = {"sync-failed", LINE_SYNC_FAILED, "could not finish its synchronisation with the leader: %f",
        ADVICE({RAISE_INIT_LIMIT, .failure = FAILURE_TIMEOUT})},
    [CAUSE_OLD_EPOCH] = {"old-epoch", LINE_OLD_EPOCH,
        "rejected the leader, because the leader's epoch %e is below this server's epoch %n",
        ADVICE({.text = "back up all servers, and check whether a server has lost its data or has the data of another "
                        "ensemble. Find out which servers have the correct data. Then empty the version-2 folders of "
                        "the other servers"})},
    [CAUSE_NO_LEADER_PORT] = {"no-leader-port", LINE_NO_LEADER_PORT, "could not connect to the elected leader at %t: %f",
        .follows_any_loss = true,
        ADVICE({.text = "check that the elected server is still the leader, and that its quorum port (usually 2888) "
                        "can be reached"})},
    [CAUSE_TLS] = {"tls", LINE_TLS, "logged %q",
        ADVICE({.text = "check that both ends use TLS on this port. Check the dates, names and issuers of their "
                        "certificates"})},
    [CAUSE_SASL] = {"sasl", LINE_SASL, "logged %q", .is_of_clients = true,
        ADVICE({.text = "compare the user, the password or the principal in the JAAS files of both ends"})},
    [CAUSE_TOO_MANY] = {"too-many", LINE_TOO_MANY,
        "rejected connections from %t, because that address already had %n connections", .ends_with_line = true,
        ADVICE({.text = "look for a client that leaks connections, or raise maxClientCnxns if many clients share an address"})},
    [CAUSE_OVERSIZE] = {"oversize", LINE_OVERSIZE,
        "rejected a message or record because its length field had an unacceptable value: %n bytes",
        .is_of_clients = true,
        ADVICE({.text = "if the length is above 100 MB, check whether the other end uses another protocol, such as "
                        "HTTP or TLS. Otherwise make the data or the list of children smaller, or set jute.maxbuffer to "
                        "the same higher value on all servers and clients"})},
    [CAUSE_CLIENT_AHEAD] = {"client-ahead", LINE_CLIENT_AHEAD,
        "refused the client at %t, because the client has seen zxid %z and this server's last zxid is only %Z",
        .ends_with_line = true,
        ADVICE({.text = "if all servers refuse the client, they have lost data or belong to another ensemble. Check "
                        "that dataDir is on persistent storage. The client keeps reconnecting with the same zxid until you restart the "
                        "client"})},
    [CAUSE_LAGGING] = {"lagging", LINE_LAGGING, "dropped a follower, because it had processed no acknowledgement of a write within syncLimit",
        .listed = "no acknowledgement within syncLimit", .fault = REPEAT_DROP_LINKS,
        ADVICE({.text = "look for slow fsyncs and pauses in the logs of the follower and the leader, and check the network between them"})},
    [CAUSE_RESET] = {"reset", LINE_CONNECTION_ERROR, "logged that client connections were reset",
        .follows_any_loss = true, .ends_with_line = true, .fault = REPEAT_DROP_CLIENTS},
    [CAUSE_NO_CHANNEL] = {"no-channel", LINE_NO_CHANNEL, "could not resolve %t",
        ADVICE({"check the names in the server.N lines. In Kubernetes, the headless service needs publishNotReadyAddresses",
                .failure = FAILURE_UNKNOWN_HOST},
               {"releases 3.5.0 to 3.5.3 do not repeat the DNS lookup of the leader's host name (ZOOKEEPER-2982). This "
                "is fixed in 3.5.4", .failure = FAILURE_UNKNOWN_HOST,
                .from = 30500, .fixed_in = 30504},
               {"this release keeps using the old IP address of a server after its DNS record has changed "
                "(ZOOKEEPER-1506). This is fixed in 3.4.7",
                .failure = FAILURE_NO_ROUTE, .fixed_in = 30407},
               {"check that the machine of the unreachable server is up, and that routing and firewalls allow "
                "connections to its election port", .failure = FAILURE_NO_ROUTE},
               {"check that the machine of the unreachable server is up, and that routing and firewalls allow "
                "connections to its election port", .failure = FAILURE_TIMEOUT},
               {"check that the unreachable server is running. In that server's zoo.cfg, the host name in its own "
                "server.N line must not resolve to a loopback address",
                .failure = FAILURE_REFUSED})},
    [CAUSE_NOT_SERVING] = {"not-serving", LINE_NOT_SERVING,
        "rejected clients because it had no leader, or was starting or stopping", .follows_any_loss = true,
        ADVICE({.text = "check that a majority of the servers is running, and search the log for LOOKING and \"Cannot "
     "open channel\"", .needs_ensemble = true})},

    [CAUSE_CLIENT] = {"client", .fault = REPEAT_FOR_CLIENT, .advice = of_connections},
    [CAUSE_NO_CONNECTION] = {"no-connection", .fault = REPEAT_FOR_CLIENT, .advice = of_connections},
    [CAUSE_CLIENT_FROZEN] = {"client-frozen", .fault = REPEAT_FOR_CLIENT, .advice = of_paused_clients},

    [CAUSE_TOLD_EXPIRED] = {"told-expired", .rests_on_absence = true, .advice = of_lost_servers},
    [CAUSE_OUTAGE] = {"outage", .rests_on_absence = true, .advice = of_lost_servers},
    [CAUSE_SERVER_LOST] = {"server-lost", .rests_on_absence = true, .advice = of_lost_servers},
    [CAUSE_SERVER_SLOW] = {.code = "server-slow"},
    [CAUSE_CLIENT_GONE] = {"client-gone", .rests_on_absence = true},
    [CAUSE_CLIENT_SILENT] = {"client-silent", .rests_on_absence = true, .advice = of_paused_clients},
    [CAUSE_CLOSED_BY_OTHER] = {"closed-by-other", .rests_on_absence = true},
};
/* clang-format on */
static_assert(sizeof cause_rows / sizeof *cause_rows == CAUSES, "the last cause has a row");

const char *cause_listed(const char *code)
{
    for (enum cause cause = 0; cause < CAUSES; cause++)
        if (cause_rows[cause].listed && strcmp(cause_rows[cause].code, code) == 0) return cause_rows[cause].listed;
    return code;
}

const struct cause_row *cause_row(enum cause cause)
{
    const struct cause_row *row = &cause_rows[cause];
    assert(row->code && !row->evidence == !row->sentence && !row->absence == !row->brief);
    return row;
}

static bool advice_applies(const struct cause_advice *a, const struct advice_case *c)
{
    return (!a->failure || a->failure == c->failure) && (!c->release || c->release >= a->from) &&
           (!a->fixed_in || (c->release && c->release < a->fixed_in)) && !(a->needs_ensemble && c->is_standalone) &&
           !(a->needs_unmeasured && c->is_measured);
}

json_t *cause_advice(enum cause cause, const struct advice_case *c)
{
    json_t *texts = json_array();
    for (const struct cause_advice *a = cause_row(cause)->advice; a && a->text; a++)
        if (advice_applies(a, c)) json_array_append_new(texts, json_string(a->text));
    return texts;
}
