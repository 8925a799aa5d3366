/* The meanings of the warnings and errors of Apache ZooKeeper's server, 3.4 to 3.10. meaning.h describes a row. */
#include "launcher/tools/postmortem/meanings/meaning.h"

#define CHECK_EARLIER "read the preceding lines, and check what the other servers logged at that time"
#define REPORT_DEFECT                                                                                                  \
    "keep the logs and a copy of the data, and search the ZooKeeper issue tracker for this message and your release"
#define COPY_DATA                                                                                                      \
    "keep a copy of the data. If the other servers have a leader, move this server's version-2 folders to a backup "   \
    "location, so that this server copies the leader's data at its next start"

/* clang-format off */
const struct meaning server_meanings[] = {
    /* --- the start and the end of the process --- */
    {"failed-start", MEANING_PROBLEM,
     "Unexpected exception, exiting abnormally|Fatal error starting quorum peer|error during server lifecycle",
     "The server has exited because of an exception.", "read the last \"Caused by\" of the stack trace"},
    {"arguments", MEANING_PROBLEM, "Invalid arguments, exiting abnormally|Invalid number of arguments",
     "The server has rejected its command line or a value in its configuration.",
     "pass the path of zoo.cfg as the only argument, and read the exception"},
    {"config", MEANING_PROBLEM, "Invalid config, exiting abnormally|Fail to construct QuorumPeerConfig",
     "The server has exited, because its configuration is unreadable or invalid.",
     "check the path of zoo.cfg, and remove trailing spaces and trailing comments from the lines of that file"},
    {"config-missing", MEANING_PROBLEM,
     "dataDir is not set|clientPort is not set|initLimit is not set|syncLimit is not set|tickTime is not set|"
     "secureClientPort is not set|metrics provider class was not found",
     "A required setting is missing or unusable.",
     "find the name of the setting in the exception, and add that setting to zoo.cfg"},
    {"config-conflict", MEANING_PROBLEM,
     "minSessionTimeout must not be larger|Invalid electionAlg value|Election Algorithm * is not supported|"
     "Unrecognised parameter|Unrecognised peertype|Invalid option * Choose 'true'|in a separate dynamic config file|"
     "dynamic file shouldn't have version|in static config file is * is different|is disabled, so cannot enable|"
     "Multiple address feature is disabled|Multiple addresses should have similar roles",
     "The configuration has a value that this release rejects, or two values that contradict each other.",
     "find the key in the exception, and correct its value in zoo.cfg or in the dynamic configuration file"},
    {"server-line", MEANING_PROBLEM,
     "does not have the form host:port|does not have the form server_config|Address unresolved: |"
     "Missing election port for server|Client and election port must be different|but has no matching ']|"
     "conflicts * of server.",
     "A server.N line is malformed, or uses a port twice.",
     "write server.N=HOST:2888:3888, without a trailing space. Releases before 3.5 reject a client port (\";2181\") "
     "at the end of the line"},
    {"membership", MEANING_PROBLEM,
     "Observers w/o |Every server must be in exactly one group|is in multiple groups|is not in a group|"
     "number of participants should be >0",
     "The servers and groups in the configuration cannot form a quorum.",
     "list at least one participant, and put each participant into exactly one group"},
    {"myid", MEANING_PROBLEM,
     "not in the peer list|myid file is missing|serverid * is not a number|Setting LearnerType to * not in QuorumPeers|"
     "No QuorumServer correspoding",
     "The file myid is missing or invalid, or the id in myid matches no server.N line.",
     "check that the file myid in dataDir contains this server's id N, and that this server's configuration has a "
     "line server.N"},
    {"data-folder", MEANING_PROBLEM,
     "Unable to access datadir|Unable to create data directory|Unable to create snap directory|"
     "Cannot write to data directory|Cannot write to snap directory|Missing data directory|Missing snap directory",
     "The server cannot create or write its data folder.",
     "check the owner, the permissions and the mount of dataDir and dataLogDir"},
    {"swapped-folders", MEANING_PROBLEM, "Log directory has snapshot files|Snapshot directory has log files",
     "Snapshots are in dataLogDir, or transaction logs are in dataDir.",
     "check whether dataLogDir was set or changed after the server had stored data. Stop the server, and move log.* "
     "to dataLogDir/version-2 and snapshot.* to dataDir/version-2"},
    {"thread-died", MEANING_PROBLEM,
     "Severe unrecoverable error|Unexpected exception causing exit|causing CommitProcessor to exit|"
     "Exception thrown by downstream processor|Exception occurred from thread|Thread * died|"
     "Unexpected exception when creating WatchManager",
     "A thread of the server has stopped because of an exception. The server either exits or continues without that "
     "thread.",
     "read the last \"Caused by\" of the stack trace. Remove that cause, and then restart the server"},
    {"exit", MEANING_EFFECT,
     "Exiting JVM with code|JVM should exit with code|QuorumPeer main thread exited|QuorumPeer responder thread exited|"
     "Quorum Peer interrupted|Server interrupted",
     "The server is shutting down, either on request or because of an error.",
     "look for an error before this line"},
    {"standalone", MEANING_HARMLESS, "Either no config or no quorum defined|only one server specified",
     "The configuration lists fewer than two servers, so this server runs alone.",
     "if the server should belong to an ensemble, check that it reads the right zoo.cfg"},
    {"ensemble-size", MEANING_HARMLESS,
     "No server failure will be tolerated|configuration, consider an odd number of servers",
     "The number of voters is even, or less than three. Two voters cannot tolerate any failure, and four voters "
     "tolerate only one.",
     "use 3 or 5 voters"},
    {"default-limit", MEANING_HARMLESS, "maxCnxns is not configured",
     "The total number of connections has no limit, which is the default.", NULL},
    {"relative-path", MEANING_HARMLESS, "is relative. Prepend .",
     "A path in the configuration is relative, so its meaning depends on the server's working directory.",
     "use absolute paths"},
    {"ignored-value", MEANING_HARMLESS,
     "Invalid global session weight|Invalid local session weight|Invalid renew session weight|"
     "is less than the local session weight|Throttle config values * are insane|is not a valid value for preAllocSize|"
     "Invalid autopurge.snapRetainCount|maxCnxns should be greater than|Error parsing zookeeper.* default value|"
     "The configured commitLogCount|is invalid, going to use the default|Invalid large request threshold|"
     "Invalid max bytes for all large requests|Will not change the setting|SnapCount should be 2 or more|"
     "Peer type from servers list",
     "A setting has an invalid value. The server ignores that value and uses a valid one.",
     "correct that setting"},
    {"buffer-size", MEANING_PROBLEM, "Buffer starting size",
     "zookeeper.intBufferStartingSizeBytes is too small, so the server does not start.", "set the property to 32 or more"},
    {"jmx", MEANING_HARMLESS,
     "Failed to register with JMX|Failed to unregister with JMX|Failed to register MBean|Failed to unregister MBean|"
     "Error during unregister of|Unexpected exception during unregister|Invalid name \"*\" for class|"
     "Problems while registering log4j|Unable to register log4j JMX control|Could not register connection|"
     "InstanceAlreadyExistsException|InstanceNotFoundException",
     "A JMX bean could not be added or removed. Only monitoring through JMX is affected.", NULL},
    {"statistics", MEANING_HARMLESS,
     "Not able to get the * file descriptors|Not able to load class or method for com.sun|Error while stopping metrics|"
     "Failed to insert the new request path stats|Unable to get size of most recent snapshot",
     "The server could not collect one of its metrics. Requests are not affected.", NULL},
    {"metrics-provider", MEANING_PROBLEM, "Cannot boot MetricsProvider",
     "The metrics provider could not start, so the server does not start.",
     "check metricsProvider.className and the jar of that class. Check that metricsProvider.httpPort is free"},
    {"audit", MEANING_PROBLEM, "Failed to audit log request",
     "The server could not write a request to the audit log.",
     "read the exception, and check the appender of the audit log"},

    /* --- the AdminServer and four-letter words --- */
    {"admin-server", MEANING_PROBLEM,
     "Unable to start AdminServer|Problem starting AdminServer|Unable to start JettyAdminServer|"
     "Failed to load authentication certificates for admin",
     "The HTTP server for admin commands could not start.",
     "check whether its port (default: 8080) is in use. Choose another port with admin.serverPort, or set "
     "admin.enableServer=false"},
    {"no-jetty", MEANING_HARMLESS, "Unable to load jetty",
     "Jetty is not on the class path, so the server runs without the AdminServer.", NULL},
    {"admin-setup", MEANING_HARMLESS, "Re-registering command * (primary name|Problem stopping AdminServer",
     "The AdminServer logs this message during startup or shutdown.", NULL},
    {"admin-rejected", MEANING_PROBLEM,
     "Auth Id list is empty|Auth info is missing for command|Auth provider not found for schema|Invalid auth info length|"
     "Error occurred during auth for command|InputStream from restore request|Restore command is disabled|"
     "Snapshot command is disabled|command requires serializeLastProcessedZxid|request was rate limited|"
     "Unknown command|not currently serving requests for command",
     "The AdminServer has rejected a command. Clients are not affected.",
     "check the caller's URL and Authorization header, and the admin.* settings"},
    {"admin-failed", MEANING_PROBLEM,
     "Exception occurred when restore snapshot|Exception occurred when taking the snapshot|Snapshot file * is empty|"
     "Exception streaming out data|Exception writing command response",
     "An admin command has failed. A backup or a restore may be incomplete.", "read the exception, and repeat the command"},
    {"four-letter-word", MEANING_EFFECT,
     "Error in running command|Error closing a command socket|Error sending data synchronously|"
     "Error cancelling command selection key",
     "The server could not run a four-letter word, or could not send the reply.",
     "check whether the caller closes its connection before the reply, for example because a health check times out"},
    {"test-controller", MEANING_PROBLEM,
     "Controller is configured to NOT|Failed to start ControllerService|Failed to instantiate CommandListener|"
     "Exception during shutdown CommandListener|Bad argument or command|Failed processing the request|"
     "Failed to get response from server|Unknown exception when sending command|Interrupted while delaying requests|"
     "configFilename is null|Forcing snapshot sync",
     "A test feature is enabled, such as the controller that injects faults.",
     "if this is a production server, check which main class or system property enables the feature"},

    /* --- the data on the disk --- */
    {"slow-fsync", MEANING_PROBLEM, "fsync-ing the write ahead log",
     "An fsync of the transaction log took a long time, because the disk was slow or the process was paused. Writes "
     "wait for the fsync, so sessions or followers can time out.",
     "put dataLogDir on a dedicated disk, and monitor the latency of that disk"},
    {"slow-snapshot", MEANING_PROBLEM, "Too busy to snap",
     "The server has skipped a snapshot, because it was still writing the previous one. A restart must therefore "
     "replay more transactions.",
     "check the size of the data and the speed of the disk that contains dataDir, or raise snapCount"},
    {"database", MEANING_PROBLEM, "Unable to load database on disk|Unable to run quorum server|Error updating DB",
     "The server cannot load its snapshot and its transaction log.", COPY_DATA},
    {"partial-transaction", MEANING_PROBLEM, "Last transaction was partial",
     "A transaction log ends with an incomplete record, which a crash or a full disk can cause.",
     "if the server does not start, back up its data, and check whether the newest log.* file is empty or truncated"},
    {"empty-log", MEANING_HARMLESS, "Delete empty tail log file",
     "The last transaction log was empty, and the server has deleted it.",
     NULL},
    {"damaged-log", MEANING_PROBLEM,
     "CRC check failed|has invalid magic number|Failed to process transaction type|Failed to delete empty tail log",
     "A transaction log is damaged, or is inconsistent with the snapshot.", COPY_DATA},
    {"damaged-snapshot", MEANING_PROBLEM,
     "invalid snapshot|problem reading snap file|CRC corruption|mismatching magic headers|"
     "Not able to find valid snapshots|Read incorrect number of bytes from|Could not delete empty snapshot file",
     "A snapshot is incomplete or damaged. The server tries an older snapshot, and cannot start if no snapshot is "
     "valid.",
     "check the free space of dataDir, and whether the server was killed while it wrote that file"},
    {"unreadable-file", MEANING_PROBLEM, "Unable to open file|Unable to read txnlog from disk",
     "A snapshot or a transaction log could not be read.",
     "check the owner of the files, and whether a cleanup job has deleted them"},
    {"no-snapshot", MEANING_PROBLEM, "No snapshot found, but there are log entries",
     "The server has found transaction logs but no snapshot, and does not start. Release 3.4 can leave its data in this state.",
     "after an upgrade, set -Dzookeeper.snapshot.trust.empty=true for one start (needs 3.5.6 or later). If there was "
     "no upgrade, check whether snapshots are missing from dataDir"},
    {"older-format", MEANING_HARMLESS,
     "Got EOF exception while reading the digest|Got EOFException while reading the last processed zxid|"
     "configuration znode missing (should only|"
     "No snapshot found, but there are log entries. This should only be allowed",
     "The data are in the format of an older release, as is normal at the first start after an upgrade.", NULL},
    {"no-epoch-file", MEANING_HARMLESS, "not found! Creating with a reasonable default",
     "The data folder has no epoch file, so the server creates one. That is normal at the first start.",
     "if this server has run before, check whether dataDir was emptied or points to a different folder"},
    {"empty-tree", MEANING_PROBLEM, "Unexpected empty data tree",
     "The server has no data, and dataDir contains no marker file named `initialize`. The server therefore does not "
     "vote until it has copied the leader's data.",
     "for a new ensemble, run zkServer-initialize.sh. Otherwise check that dataDir is on persistent storage"},
    {"epoch-file", MEANING_PROBLEM, "is older than the last zxid|is less than the current epoch|Found * in *Epoch",
     "The file currentEpoch or acceptedEpoch is inconsistent with the last zxid in the data. A crash during a synchronisation can cause this.",
     COPY_DATA},
    {"file-write", MEANING_PROBLEM,
     "Failed to write new file|Error writing next dynamic config file|Unable to abort file|Unable to delete tmp file|"
     "deleting * failed|Error closing file:",
     "The server could not write, replace or delete a small file, such as an epoch file or the dynamic configuration file.",
     "check the free space and the owner of two folders: dataDir, and the folder that contains zoo.cfg"},
    {"truncation-failed", MEANING_PROBLEM,
     "Not able to truncate the log|Unable to truncate|No log files found to truncate",
     "The server could not remove transactions that the leader does not have.", COPY_DATA},
    {"purge", MEANING_PROBLEM, "Error occured while purging|Error occurred while purging",
     "Old snapshots and logs were not deleted, so the disk can fill up.", "check the owner of the files in version-2"},
    {"purge-state", MEANING_HARMLESS, "Purge task is already running|Purge task not started",
     "The autopurge task was started twice, or was stopped when it was not running.", NULL},
    {"old-upgrade", MEANING_PROBLEM,
     "Failed in backing up|Please take manual steps to sanitize|Upgrade Error: |Usage: UpgradeMain|"
     "backup directory * already exists|Upgrading from an empty snapshot|Zxids not equal *log zxid",
     "The upgrade tool has found a problem while converting data from a release before 3.0.", "keep the original folders"},
    {"digest", MEANING_PROBLEM,
     "Digests are not matching|First digest mismatch on txn|is not covering the snapshot digest zxid",
     "The digest of this server's data differs from the leader's digest, or could not be verified.",
     "compare the znodes of all servers, and replace the data of a server that differs"},
    {"digest-skipped", MEANING_HARMLESS, "Digest version not the same on zxid|of snapshot digest does not exist",
     "The server has skipped a digest check of its data. Either the digest uses a different version of the "
     "algorithm, or the transaction log lacks the zxid that the digest refers to.", NULL},
    {"zxid-order", MEANING_PROBLEM,
     "Current zxid * is <= |higestZxid) >|highestZxid) >|Zxid outstanding|Committed proposal cached out of order|"
     "DIFF sync got proposal|but next pending txn|but next proposal is|but got no proposal|without seeing txn|"
     "Commiting zxid * first!|Committing zxid * not first!|First is |Trying to commit future proposal|"
     "received before ACK for|Unexpected proposal packet on commit ack|Committed request not found on toBeApplied",
     "A transaction, its acknowledgement or its commit was out of order or missing. The data of the servers may differ.",
     "compare the znodes of all servers, and search the ZooKeeper issue tracker for this message and your release"},
    {"first-commit", MEANING_HARMLESS, "Commiting zxid 0x*00000000 from",
     "Old releases log this harmless message when a new leader begins its epoch.", NULL},
    {"first-zxid", MEANING_EFFECT, "First is 0$|First is 0x0$",
     "Old releases log this message when a new leader begins its epoch.", NULL},
    {"tree", MEANING_PROBLEM,
     "ACL not available for long|Failed to set parent cversion|Unexpected extra paths under session|"
     "inconsistent watch table",
     "An internal table of the server, such as the ACL cache or the watch table, is inconsistent with the znodes.", REPORT_DEFECT},
    {"ephemeral-gone", MEANING_HARMLESS, "Ignoring NoNodeException for path",
     "An ephemeral znode was already deleted when its session ended.", NULL},
    {"container", MEANING_PROBLEM, "Could not delete container|Error checking containers",
     "The leader could not delete an empty container znode or an expired TTL znode. The leader retries at its next "
     "periodic cleanup.",
     "if the message repeats, read its exception"},
    {"quota", MEANING_PROBLEM, "Quota exceeded: ",
     "A subtree has more znodes or bytes than its quota. The server rejects writes only if the quota is a hard quota "
     "and quota enforcement is enabled.",
     "run `listquota` on the path of that subtree, and find the client that fills the subtree"},
    {"quota-node", MEANING_PROBLEM,
     "Missing count node for|Missing node for stat|Missing quota node|Missing quota stat node|Missing stat node for|"
     "Missing limit node for quota",
     "A znode below /zookeeper/quota is missing, so the server does not check the quota for the affected path.",
     "run `delquota` and `setquota` on the path"},

    /* --- elections --- */
    {"no-channel", MEANING_EFFECT,
     "Cannot open channel to|Cannot open secure channel to|not reachable anymore, shutting down the SendWorker|"
     "IP address * is unreachable",
     "The election port of another server could not be reached. That is normal while that server is down.",
     "if the other server is up, check that its election port (usually 3888) can be reached. On the other server, "
     "check that its own host name in the server.N lines does not resolve to a loopback address"},
    {"election-link", MEANING_EFFECT,
     "Connection broken for id|Interrupting SendWorker|Send worker leaving thread|Exception when using channel|"
     "Interrupted while waiting for message on queue|Failed to send last message",
     "A connection on the election port has ended. \"Socket closed\" means that this server closed it. EOF means "
     "that the other server or a proxy closed it. That is normal when a server stops, or when a new connection "
     "replaces the old one.",
     "if no leader is elected, read the other server's log, and look for a proxy between the servers. With the sidecar "
     "of a service mesh, set quorumListenOnAllIPs=true"},
    /* These ids are the first eight bytes of a client's request for a session: its length, 44 or 45, and a version. */
    {"client-on-election-port", MEANING_PROBLEM,
     "Connection broken for id 188978561024|Connection broken for id 193273528320",
     "A ZooKeeper client has connected to the election port. The server has read the client's first bytes as a server id.",
     "find the client whose connect string has the election port in place of clientPort"},
    {"smaller-id", MEANING_EFFECT, "Have smaller server identifier",
     "An election connection must be opened by the server with the higher id. This server has the lower id, so it "
     "closes its connection and waits for the other server to connect.",
     "if the message repeats, check that the other server can reach this server's election port. Replace 0.0.0.0 in "
     "the server.N lines with real addresses (ZOOKEEPER-2164, fixed in 3.5.8 and 3.6.1). Restarting the leader can "
     "also help"},
    {"election-handshake", MEANING_EFFECT,
     "Exception reading or writing challenge|Ignoring exception reading or writing challenge|"
     "Exception handling connection, addr|Exception while connecting, id|Error while accessing socket for|"
     "Unable to access socket output stream|Read only * bytes out of",
     "A connection on the election port has failed before the two ends had identified each other.",
     "check whether a health check connects to the election port, and whether all servers have the same TLS and SASL "
     "settings"},
    {"foreign-protocol", MEANING_PROBLEM,
     "Initial message parsing error|Got unrecognized protocol version|Unreasonable buffer length|Badly formed address|"
     "Bad port number|No port number in|Received packet with invalid packet|is not FOLLOWERINFO or OBSERVERINFO|"
     "Got a short response|partial / malformed response|Notification state unrec|Got more than just an xid",
     "The election port or the quorum port has received data that this release cannot parse.",
     "check whether a port scanner or a client connects to that port. Check that all servers have the same sslQuorum "
     "setting, and that they run the same ZooKeeper release"},
    {"unlisted-peer", MEANING_PROBLEM,
     "Invalid server id|Ignoring notification for|Ignoring notification from|Couldn't find the leader with id|"
     "Address is not in the configuration|No such address in the ensemble configuration|OBSERVER elected as leader",
     "An election message refers to a server that is not a voter in this server's configuration.",
     "compare the server.N lines and the myid files of all servers"},
    {"same-myid", MEANING_PROBLEM, "a server with our own ID",
     "Another server uses this server's id, or the server.N line of another server resolves to this server's "
     "address.",
     "compare the myid files, and check the address to which each host name in the server.N lines resolves"},
    {"unresolved-peer", MEANING_PROBLEM,
     "Failed to resolve address|SecurityException in getByName|Election address has not been initialized|"
     "Server address has not been initialized",
     "The name of a server could not be resolved.",
     "check the server.N lines. In Kubernetes, the headless service needs publishNotReadyAddresses"},
    {"election-port", MEANING_PROBLEM,
     "Exception while listening|leaving the listener thread|Leaving listener thread for address",
     "The server could not open its election port, or has stopped accepting connections on that port. Without that "
     "port, the server cannot take part in elections.",
     "check that the host name in the server's own server.N line resolves to the server's machine, and that the port is free"},
    {"accept-timeout", MEANING_HARMLESS, "listening for the election accepted and it timed out",
     "No server has connected to the election port for a long time. The server continues to listen.", NULL},
    {"election-queue", MEANING_EFFECT,
     "No queue for server|No queue of incoming messages|Unable to insert an element in the queue|"
     "Unable to insert element in the recvQueue|Exception while submitting quorum connection request|"
     "Could not insert into receive queue",
     "A vote or a connection attempt was dropped during an election. The server retries automatically.",
     "if no leader is elected, restart this server"},
    {"looking", MEANING_EFFECT, "PeerState set to LOOKING",
     "The server has stopped leading, following or observing, and starts an election.", CHECK_EARLIER},
    {"udp-election", MEANING_PROBLEM,
     "Ack exception|Challenge request exception|Empty ack semaphore|Exception while sending ack|"
     "Exception while sending challenge|Got bad Msg type|Ignoring exception receiving|Incorrect challenge|"
     "No challenge for host|No challenge mutex|No challenge with tag|Received message of incorrect type|"
     "Sending exception|Got bad xid|Ignoring exception while looking for leader|"
     "Socket exception when creating socket for leader election|exception in ResponderThread",
     "An election message sent over UDP was lost or rejected. The UDP-based election algorithms are obsolete.",
     "set electionAlg=3"},
    {"oracle", MEANING_PROBLEM, "Oracle is already set|Oracle is not set",
     "The quorum oracle (oraclePath), which breaks ties in an ensemble of two servers, is not configured or is "
     "configured twice.", "check oraclePath"},

    /* --- changes of the membership --- */
    {"new-config", MEANING_EFFECT,
     "Restarting Leader Election|Clobbering already-set QuorumCnxManager|Suggested leader|"
     "setLastSeenQuorumVerifier called with stale config|not the designated leader|NextQuorumVerifier is initiated",
     "The server has received an ensemble configuration with a different version than its own. The server may "
     "restart the election or change its role.",
     "if nobody ran `reconfig`, compare the server.N lines of all servers"},
    {"config-in-vote", MEANING_PROBLEM, "Something went wrong while processing config",
     "The ensemble configuration that another server sent with its vote could not be parsed.",
     "compare the server.N lines and the releases of both servers"},
    {"reconfig-rejected", MEANING_PROBLEM,
     "Reconfig failed - |reconfig feature is disabled|Incremental reconfiguration requested but",
     "The leader has rejected a `reconfig`. The membership is unchanged.",
     "check that reconfigEnabled=true is set on all servers, and that a majority of the new membership is connected "
     "to the leader. Start new servers before you add them"},
    {"reconfig-open", MEANING_PROBLEM, "skipACL is set, reconfig",
     "Any client may change the membership, because ACLs are not checked.", "remove skipACL"},
    {"client-port", MEANING_PROBLEM,
     "Error reconfiguring client port|Error while reconfiguring|Error joining old acceptThread",
     "After a `reconfig`, the server could not listen on its new client port.", "check that the port is free"},

    /* --- the leader and its learners --- */
    {"lost-leader", MEANING_EFFECT,
     "Exception when following the leader|Exception when observing the leader|Closing connection to leader, exception",
     "This server has lost its connection to the leader, or could not open it. A timeout means that nothing arrived "
     "from the leader in time. EOF means that the connection was closed. A refusal (\"Connection refused\") means "
     "that the leader's quorum port was closed or blocked.",
     CHECK_EARLIER},
    {"lost-learner", MEANING_EFFECT,
     "GOODBYE |Unexpected exception causing shutdown|Unexpected exception in LearnerHandler|"
     "Unexpected exception at |Exception while sending packets in LearnerHandler",
     "A connection on the quorum port has ended. The other end was a follower, an observer, or another program such "
     "as a health check. \"Socket closed\" means that this server closed the connection. EOF means that the other "
     "end or a proxy closed it.",
     "check whether this server gave up its role at that time, and what the other servers logged. If no server lost "
     "its leader, look for a health check of the quorum port, and change it to use the client port"},
    {"message-history", MEANING_EFFECT, "timestamps for messages|sentBuffer to|receivedBuffer from",
     "Because messageTracker.Enabled is set, the server logs the last packets of a quorum connection when that "
     "connection closes.", NULL},
    {"no-leader-port", MEANING_EFFECT,
     "Unexpected exception, tries=|Unexpected exception, retries exceeded|Unexpected exception, initLimit exceeded|"
     "Unexpected exception, connectToLeader exceeded|exceeded on retries|Failed connect to",
     "This server could not connect to the elected leader. The first few attempts can fail even in a healthy "
     "ensemble.",
     "if the message repeats, read the leader's log, and check that its quorum port (usually 2888) can be reached"},
    {"quorum-port", MEANING_PROBLEM, "Couldn't bind to|Leader failed to initialize any of the following sockets",
     "The server was elected, but could not listen on its quorum port.",
     "check that the port is free. Behind NAT, set quorumListenOnAllIPs=true"},
    {"accept-learner", MEANING_EFFECT, "Exception while accepting follower|Exception while connecting to quorum learner",
     "The leader could not accept a connection on its quorum port.", CHECK_EARLIER},
    {"init-limit", MEANING_PROBLEM,
     "Perhaps the initTicks need to be increased|Timeout while waiting for epoch|Timeout while waiting for NEWLEADER",
     "Too few followers have connected to the elected leader and synchronised with it within initLimit * tickTime.",
     "read the logs of the followers. Raise initLimit if the transfer of a snapshot takes longer than initLimit * tickTime"},
    {"lagging", MEANING_PROBLEM, "Closing connection to peer due to transaction timeout",
     "The leader has dropped a follower, because a write was not acknowledged within syncLimit * tickTime.",
     "look for slow fsyncs and pauses in the logs of both servers"},
    {"epoch-conflict", MEANING_PROBLEM,
     "is less than our accepted epoch|is less than accepted epoch|is less than our epoch|Epoch of leader is lower|"
     "Follower is ahead of the leader|is from a different epoch - current",
     "A follower cannot synchronise with the elected leader, because the follower has newer transactions or a different epoch.",
     "if the message repeats, back up the data of all servers, and compare their files acceptedEpoch and "
     "currentEpoch. Check whether a server has lost its data, or has the data of another ensemble"},
    {"first-proposal", MEANING_HARMLESS, "Got zxid * expected 0x1$|DIFF sync got new epoch proposal",
     "The follower has detected a gap in the zxids. This gap is normal, because the proposal is the first after a "
     "synchronisation or the first of a new epoch.", NULL},
    {"proposal-gap", MEANING_EFFECT, "Got zxid * expected",
     "The zxid of a proposal does not directly follow the previous zxid. That is normal when a new epoch begins.",
     "if both zxids have the same epoch (the upper 32 bits), compare the znodes of the servers"},
    {"truncation", MEANING_HARMLESS, "Truncating log to get in sync",
     "The follower has transactions that the new leader does not have, so the follower removes them.",
     "check whether the leader has lost its own data. If so, stop all servers, and back up their data folders. "
     "Otherwise the truncation is normal"},
    {"snapshot-sync", MEANING_HARMLESS,
     "Unable to find proposals from txnlog|Cannot send TRUNC to peer|Unhandled scenario for peer",
     "The leader cannot synchronise a follower with a DIFF, so it sends a snapshot.", NULL},
    {"sync-throttled", MEANING_EFFECT, "too many concurrent s",
     "Too many followers or observers are synchronising at the same time, so a further synchronisation was rejected. "
     "The rejected server will retry.",
     "check leader.maxConcurrentSnapSyncs and leader.maxConcurrentDiffSyncs"},
    {"unexpected-packet", MEANING_PROBLEM,
     "First packet should have been NEWLEADER|Got unexpected packet from leader|Missing signature|is not ACKEPOCH|"
     "Next packet was supposed to be an ACK|unexpected quorum packet|Invalid packet type|Unknown packet type|"
     "Received an UPTODATE message after|Not expecting a sync|Ignoring commit|Ignoring proposal|"
     "Missing session * for validation",
     "A server has received a packet that is invalid for its role or for this phase of the protocol.",
     "check that all servers run the same release and have the same list of observers"},
    {"observer-master", MEANING_EFFECT,
     "No learner master found|requested next learner master|could not find learner master|LearnerHandler is too far behind",
     "An observer could not use a follower as its ObserverMaster, and tries another server.",
     "check observerMasterPort on all servers"},
    {"rollover", MEANING_PROBLEM, "32 bits have rolled over",
     "The leader has used all 2^32 zxids of its epoch, and forces an election.",
     "to avoid an unplanned election, restart the leader at a time of low load, before the lower 32 bits of its zxid overflow"},
    {"read-only", MEANING_EFFECT,
     "FAILED to start ReadOnlyZooKeeperServer|Not starting Read-only server|closeSession request for * in ReadOnly mode",
     "The server has no quorum. Either it could not enter read-only mode, or it could not close a session while in "
     "read-only mode.",
     CHECK_EARLIER},

    /* --- clients --- */
    {"client-left", MEANING_HARMLESS, "caught end of stream exception|Unable to read additional data from client|"
     "Incoming connection has no data",
     "The other end has closed a connection on the client port. Closing a connection does not close its session. The "
     "session id 0x0 means that the connection had no session, as with a health check.",
     NULL},
    {"no-session", MEANING_HARMLESS, "no session established for client",
     "A connection has ended without a session. Health checks, four-letter words such as `ruok`, and rejected "
     "clients all cause this line.",
     NULL},
    {"request-error", MEANING_HARMLESS, "Got user-level KeeperException",
     "The server has returned an error such as NoNode or NodeExists to a client. Kafka, HBase and Curator cause "
     "these errors in normal operation, for example when they try to create a path that already exists.", NULL},
    {"client-connection", MEANING_EFFECT,
     "Close of session|Closing session 0x|Exception causing close of session|CancelledKeyException|"
     "Closing connection to |trying to do i/o on a null socket|channelRead() on a closed|"
     "Exception while establishing session|IO exception while sending response|Unexpected exception in receive|"
     "Failed to close connection for session|Unable to closeSession()",
     "The connection of a client has ended. If the client had a session, it can reconnect to that session until the session expires.",
     "if the message repeats, read the log of that client"},
    {"not-serving", MEANING_EFFECT,
     "ZooKeeperServer not running|server is not running, close the connection|ExecutorService rejected execution|"
     "Exception causing close of session 0x0*ZooKeeperServer not running|IOException: ZK down",
     "The server has no leader, or is starting or stopping, so it has rejected a client or a request.",
     "check that a majority of the servers is running, and search this log for LOOKING and \"Cannot open channel\""},
    {"too-many", MEANING_PROBLEM, "Too many connections from",
     "One client address has reached maxClientCnxns, so the server closes further connections from that address.",
     "look for a client that leaks connections, or raise the limit if many clients share the address"},
    {"too-many-in-all", MEANING_PROBLEM, "Too many connections * - max is",
     "The server has reached maxCnxns, so further connections are closed.", "list the connections with `cons`"},
    {"accept-client", MEANING_PROBLEM, "Error accepting new connection",
     "The server could not accept the connection of a client.",
     "read the exception, and check the limit of open files"},
    {"client-ahead", MEANING_PROBLEM, "Refusing session* as it has seen zxid",
     "The server has refused a client, because the client has seen a zxid that is higher than the server's last zxid.",
     "if all servers refuse the client, they have lost data or belong to another ensemble. Check that dataDir is on persistent storage, and "
     "restart the client"},
    {"dead-watchers", MEANING_PROBLEM, "Waiting for dead watchers cleaning",
     "The server cannot remove the watches of closed connections fast enough, so it waits before it closes more "
     "connections.",
     "look for clients that have many watches and reconnect often"},
    {"old-client", MEANING_HARMLESS, "Connection request from old client",
     "The client's connect request has no readOnly field. This is harmless, and many client libraries omit the "
     "field.", NULL},
    {"session-password", MEANING_PROBLEM, "Incorrect password from",
     "A client tried to reconnect to a session with a wrong session password. The server replies that the session has expired.",
     "check whether the client reuses a session id and password from another ensemble"},
    {"other-ensemble", MEANING_PROBLEM, "Unexpected ensemble name",
     "A client sent an ensemble name that does not match the server's ensembleAuthName, so the server disconnected "
     "the client.",
     "check the client's connect string, and ensembleAuthName on the server"},
    {"unknown-request", MEANING_PROBLEM, "Received packet at server of unknown type|Invalid OpCode|unknown type ",
     "A client has sent a request type that this release does not support.", "compare the releases of the client and the server"},
    {"request-failed", MEANING_PROBLEM,
     "Failed to process |Dumping request buffer|Unable to process request|Error serializing response|FIXMSG|"
     "Error creating upgrade request|Unexpected error in upgrade|Unexpected exception. Destruction averted",
     "A request has failed with an exception in the server, or its reply could not be sent.",
     "read the exception. If a session id is logged, use it to identify the client"},
    {"selector", MEANING_EFFECT,
     "Ignoring IOException while selecting|Ignoring unexpected runtime exception|Ignoring unexpected exception|"
     "Ignoring exception|Selector closing",
     "The server has ignored an exception and continues.",
     "if the message repeats, read its exception"},
    {"no-selector", MEANING_PROBLEM, "Selector failed to open",
     "The server could not create a Java NIO selector for its client connections.", "check the limit of open files"},

    /* --- authentication --- */
    {"auth-failed", MEANING_PROBLEM,
     "Authentication failed for s|Failed to authenticate session|does not match with any of the expected auth|"
     "No certificate chain available|Error getting peer certificates|bad formatting|getData failed",
     "A client has sent no credentials, or the server has rejected them.",
     "compare the client's scheme and credentials with those that the server expects"},
    {"auth-provider", MEANING_PROBLEM,
     "Authentication scheme * is not available|is true * must be *configured|Auth provider not found|"
     "No authentication provider for scheme|Missing AuthenticationProvider|Problems loading|Missing algorithm|"
     "exception from AuthenticationProvider|No auth provider configured|Uncaught exception in authWriteRequest|"
     "unable to set up SslAuthProvider",
     "The provider for an authentication scheme is missing or has failed.",
     "check authProvider.* on all servers, and the scheme that the client uses"},
    {"ip-acl", MEANING_PROBLEM, "Fail to parse * as IPv6|does not resemble an IPv4 or IPv6",
     "An ACL with the scheme `ip` contains an invalid IP address.", "correct that ACL"},
    {"sasl-client", MEANING_PROBLEM,
     "failed to SASL authenticate|Closing client connection due to*SASL|Maintaining client connection despite",
     "SASL authentication of a client has failed, or the client has not used SASL although the server requires it.",
     "compare the user, the password or the principal in the JAAS files of both ends"},
    {"sasl-user", MEANING_PROBLEM, "No password found for user|not found in list of DIGEST-MD5",
     "The server's JAAS section has no password for a user. That user is a client, another server, or this server "
     "during its own Kerberos login.",
     "if the server does not start, check its keytab and its principal. Otherwise check the entries user_NAME in the "
     "sections Server and QuorumServer"},
    {"kerberos-name", MEANING_PROBLEM, "Failed to set name based on Kerberos",
     "No rule converts the principal of a client to a short name.", "check zookeeper.security.auth_to_local"},
    {"sasl-quorum", MEANING_PROBLEM,
     "Failed to authenticate using SASL|Server failed to authenticate quorum learner|is not authorized to connect|"
     "Maintaining learner connection despite|Exception while sending failed status|Unknown status:",
     "SASL authentication between two servers has failed.",
     "compare quorum.auth.* and the JAAS sections QuorumServer and QuorumLearner on all servers"},
    {"sasl-server", MEANING_PROBLEM,
     "entry in this configuration: Server cannot start|failed to create a SaslServer|while creating a SaslServer|"
     "failed to create saslServer object|cnxn.saslServer is null|SaslServer failed to initialize|"
     "server principal name/hostname determination error|Could not configure server because SASL",
     "The server has no usable SASL login, so it cannot authenticate clients or other servers.",
     "check that java.security.auth.login.config points to the JAAS file, and check the section Server in that file"},
    {"sasl-digest", MEANING_HARMLESS, "Using DIGEST-MD5 for quorum authorization",
     "The servers authenticate each other with passwords, and not with Kerberos.", NULL},
    {"port-unification", MEANING_EFFECT, "Socket mode detection timed out|Failed to restore old socket timeout",
     "A connection timed out or was closed before the server could detect whether the peer uses TLS. This port "
     "accepts both TLS and plain text.", NULL},

    /* --- the rest --- */
    {"cleanup", MEANING_HARMLESS,
     "Error closing file iterator|Error closing listen socket|Error closing server socket|Error closing watch service|"
     "Error closing socket for handler|Error while closing server socket|Exception while closing socket|"
     "Ignoring error closing connection to|Ignoring exception closing cnxn|Ignoring unexpected exception during close|"
     "Ignoring unexpected exception during socket close|Ignoring interrupted exception during shutdown|"
     "ignored exception during selector close|Exception while shutting down acceptor|SaslClient dispose() failed|"
     "SaslServer dispose() failed|Exception when shutting down listener|Unable to set socket linger|"
     "not all the * terminated properly|remote address * when removing cnxn|Null listener when initializing",
     "The server could not close an unused socket or file, or could not stop an unused thread.", NULL},
    {"not-closed", MEANING_VAGUE,
     "Error closing|Error while closing|Exception while closing|Exception in closing|Ignoring exception during close|"
     "exception during session close|Exception during shutdown|exception during shutdown",
     "Something could not be closed or stopped. If it was a file, its last writes may be lost.",
     "read the exception and the first lines of its stack trace"},
    {"interrupted", MEANING_EFFECT,
     "Unexpected interruption|Interrupted while|Interrupted exception while|Interrupted Exception while|"
     "Got interrupted before joining",
     "A waiting thread was interrupted. The server interrupts its threads when it stops leading, following or "
     "observing.", NULL},
    {"impossible", MEANING_PROBLEM,
     "This really should be impossible|expired right after being renewed|Null QuorumPeer|Committed a null|"
     "Going to commit null|Going to commmit null|Throttled request |called incorrectly; current|Unexpected ops in|"
     "Attempting to start sending thread after|error getting zxid|Faulty serialization|Got class *Txn|"
     "Unhandled proposal scenario",
     "The server has reached a state that its code does not expect.",
     REPORT_DEFECT},
    {0}};
/* clang-format on */
