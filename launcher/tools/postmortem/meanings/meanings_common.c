/* The meanings of the exceptions and messages that both servers and clients log: those of the system, of TLS and of
 * Kerberos. meaning.h describes a row. */
#include "launcher/tools/postmortem/meanings/meaning.h"

/* clang-format off */
const struct meaning common_meanings[] = {
    {"exception", MEANING_VAGUE,
     "Unexpected exception|Unexpected Exception|Unexpected throwable|Unexpected error|Exception caught|"
     "IO Exception occurred|BufferUnderflowException",
     "This log message reports an exception, but does not state the cause.",
     "read the exception and the first lines of its stack trace"},

    /* --- zkServer.sh and four-letter words --- */
    {"script-no-reply", MEANING_PROBLEM, "Error contacting service. It is probably not running",
     "`zkServer.sh status` could not get the mode (leader, follower or standalone) from the server.",
     "check that the server listens on the clientPort in zoo.cfg and permits `srvr`, and that a majority of the "
     "servers is running. Read this server's log, which `zkServer.sh start-foreground` prints"},
    {"script-failed-start", MEANING_PROBLEM, "FAILED TO START|FAILED TO WRITE PID",
     "The server exited immediately after it was started, or zkServer.sh could not write its pid file.",
     "run `zkServer.sh start-foreground` to see the reason. Check that dataDir is writable, and that the "
     "AdminServer's port (8080) is free"},
    {"no-java", MEANING_PROBLEM, "JAVA_HOME is not set|java: not found|java: command not found",
     "The start script could not find Java.", "install Java, or set JAVA_HOME"},
    {"word-disabled", MEANING_PROBLEM, "is not executed because it is not in the whitelist",
     "The server has rejected a four-letter word. By default, 3.5.3 and later permit only `srvr`.",
     "add the word to 4lw.commands.whitelist in zoo.cfg"},
    {"word-not-serving", MEANING_PROBLEM, "instance is not currently serving requests",
     "The server runs, but has no leader or is still starting.",
     "check that a majority of the servers is running, and that those servers can reach each other's election and "
     "quorum ports"},

    /* --- the network --- */
    {"refused", MEANING_EFFECT, "Connection refused|connection refused|ConnectException",
     "The connection could not be opened. \"Refused\" means that no process listens at that address and port, or that a "
     "firewall rejects the connection.",
     "check that the server runs and listens on that address"},
    {"closed", MEANING_EFFECT,
     "EOFException|Connection reset|connection reset|Broken pipe|Socket closed|Socket is closed|ClosedChannelException|"
     "AsynchronousCloseException|ClosedByInterruptException|ClosedSelectorException|Channel eof|forcibly closed|"
     "EndOfStreamException: channel for sessionid|Connection or outbound has|Connection or inbound has",
     "A connection was closed or reset, or a file ended earlier than expected.",
     "check what the process at the other end of the connection logged at that time"},
    {"timeout", MEANING_EFFECT, "SocketTimeoutException|Connection timed out|connection timed out|i/o timeout",
     "No reply from the other end of the connection was received in time.",
     "look for a pause of either process, and for a firewall that drops packets"},
    {"no-route", MEANING_EFFECT, "NoRouteToHostException|No route to host|Network is unreachable|Host is unreachable",
     "The network could not deliver packets to the remote address.",
     "check the address, the route and the firewall, and that the remote machine is up"},
    {"unknown-host", MEANING_PROBLEM, "UnknownHostException|UnresolvedAddressException|Unresolved address|no such host",
     "A host name could not be resolved.",
     "check that this machine can resolve the name. In Kubernetes, a pod that is not ready has a DNS name only if its "
     "service sets publishNotReadyAddresses"},
    {"port-in-use", MEANING_PROBLEM, "Address already in use|Address in use",
     "The port is already in use, either by another process or by this process.",
     "find the process with `ss -ltnp`. If there is none, check whether the configuration uses the port twice"},
    {"foreign-address", MEANING_PROBLEM,
     "BindException: Cannot assign requested address|net.BindException: Cannot assign requested address",
     "The process tried to listen on an address that its machine does not have.",
     "check clientPortAddress, and the address in the server.N line for this server. Behind NAT, set "
     "quorumListenOnAllIPs=true"},
    {"interfaces", MEANING_HARMLESS, "Failed to list all network interfaces|Unable to set TCP_NODELAY",
     "The process could not list the network interfaces or set a socket option. The only possible effect is lower "
     "performance.",
     NULL},
    /* These lengths are the bytes "HTTP", "GET " and "POST". */
    {"http-peer", MEANING_PROBLEM, "Packet len*1213486160|Len error*1195725856|Len error*1347375956",
     "The other end of the connection uses HTTP. Its first four characters were read as the length of a packet.",
     "correct the port in the connect string, or in the HTTP client or health check. A higher jute.maxbuffer does not help"},
    {"oversize", MEANING_PROBLEM, "Len error|Unreasonable length|Packet len* is out of range",
     "The length field of a packet or a record is negative or exceeds jute.maxbuffer.",
     "for a length above 100 MB, look for a damaged file, or for a peer that uses another protocol, such as HTTP or "
     "TLS. Otherwise make the data smaller, or set jute.maxbuffer to the same higher value on all servers and clients"},

    /* --- the process and its machine --- */
    {"interruption", MEANING_EFFECT, "InterruptedException",
     "A thread was interrupted while it was waiting.",
     NULL},
    {"pause", MEANING_PROBLEM, "Detected pause in JVM or host machine|We slept * instead of|Exceeded deadline by",
     "A thread ran later than planned, because the process was paused or busy, or because its clock jumped. A long "
     "delay causes connections and sessions to time out.",
     "check the GC log, swapping and CPU throttling"},
    {"no-memory", MEANING_PROBLEM, "lang.OutOfMemoryError",
     "The JVM has run out of memory.", "compare -Xmx with the size of the data, and take a heap dump"},
    {"no-threads", MEANING_PROBLEM,
     "unable to create new native thread|unable to create native thread|pthread_create failed",
     "The operating system has refused to create a thread. A larger heap does not help.",
     "check `ulimit -u` and the container's pids.max. If the error is EPERM, check the container's seccomp profile, "
     "and update the container runtime"},
    {"no-files", MEANING_PROBLEM, "Too many open files|too many open files",
     "The process has reached its limit of open files, so it cannot open any more files or connections.",
     "raise `ulimit -n`, and look for leaked connections with `lsof -p`"},
    {"no-space", MEANING_PROBLEM, "No space left on device|IOException: No space|Disk quota exceeded",
     "A disk is full, or a disk quota is used up.", "free disk space. On a server, set autopurge.purgeInterval"},
    {"file-size", MEANING_PROBLEM, "File too large",
     "A file has reached the size limit of the process or of the file system. This error does not indicate a full disk.",
     "check `ulimit -f` and the file system. On a server, check preAllocSize, whose unit is kilobytes"},
    {"device", MEANING_PROBLEM, "Input/output error|Read-only file system",
     "A disk has failed, or is mounted read-only.", "read `dmesg`, and check the mount"},
    /* Programs use these two phrases for other things, so a pattern includes the exception or the command. */
    {"permission", MEANING_PROBLEM,
     "FileNotFoundException*Permission denied|IOException*Permission denied|SocketException*Permission denied|"
     "BindException*Permission denied|net.BindException*Permission denied|"
     "sh: *Permission denied|mkdir: *Permission denied|file.AccessDeniedException",
     "The process has no permission to use a file or a port.",
     "check the owner and the permissions of the file. If the process was once started as root, some files may still "
     "belong to root"},
    {"no-file", MEANING_PROBLEM,
     "FileNotFoundException*No such file|IOException*No such file|sh: *No such file|grep: *No such file|"
     "mkdir: *No such file|NoSuchFileException|IllegalArgumentException: * file is missing",
     "A file or a folder does not exist.",
     "check the path and the mounts"},
    /* The JVM translates the messages of the system. These rows apply if those above find no English message. */
    {"bind", MEANING_PROBLEM, "net.BindException",
     "The process could not open a port. The port is in use, the machine does not have the address, or the process has "
     "no permission.",
     "look for another process on that port with `ss -ltnp`. If there is none, check the address in the configuration"},
    {"file-not-opened", MEANING_PROBLEM, "FileNotFoundException", "A file could not be opened.",
     "check that the file exists, and check its owner and its permissions"},
    {"class-path", MEANING_PROBLEM,
     "NoClassDefFoundError|ClassNotFoundException|NoSuchMethodError|UnsupportedClassVersionError|"
     "Could not find or load main class",
     "A class is missing, or is incompatible with the other jars or with this release of Java.",
     "check the class path and the release of Java. Use the ZooKeeper download with \"-bin\" in its name, because "
     "the source archive contains no jars"},
    {"no-logging", MEANING_PROBLEM, "No appenders could be found for logger|Please initialize the log4j system properly",
     "log4j has found no configuration, so it discards all further messages of this process.",
     "put log4j.properties into the `conf` folder or on the class path, and restart the process"},
    {"jetty", MEANING_HARMLESS, "contextPath ends with|Empty contextPath|has uncovered http methods",
     "Jetty, an embedded web server, logs this message when it starts.", NULL},
    {"property", MEANING_PROBLEM,
     "can not be parsed to long|Error parsing config property|Error while configuration from|is not a valid number|"
     "NumberFormatException|Exception occurred when reading secret from file",
     "A configuration value or a configuration file could not be read.",
     "correct that value, and remove any spaces after it"},
    {"default-property", MEANING_HARMLESS, "Invalid value for * using the default value|into a boolean using default",
     "A property has an invalid value, so the process uses the default value.",
     "correct that property"},

    /* --- TLS --- */
    {"tls", MEANING_PROBLEM, "Unsuccessful handshake|SSLHandshakeException|error in ssl connect",
     "A TLS handshake has failed.", "look for the reason in the exceptions that both ends of the connection have logged"},
    {"tls-plain", MEANING_PROBLEM, "not an SSL/TLS record|Unsupported or unrecognized SSL message|plaintext connection?",
     "One end uses TLS on this port, and the other end does not.",
     "on a client, set zookeeper.client.secure=true for a TLS port, and false for a plain port. Check that all "
     "servers have the same sslQuorum setting. A health check without TLS can also cause this message"},
    {"tls-expired", MEANING_PROBLEM,
     "validity check failed|CertificateExpiredException|CertificateNotYetValidException|certificate_expired|NotAfter: ",
     "A certificate has expired, or is not valid yet.",
     "check the dates of the certificate with `keytool -list -v`, and check the clocks of both machines"},
    {"tls-trust", MEANING_PROBLEM,
     "PKIX path building failed|unable to find valid certification path|Failed to trust certificate|unknown_ca|"
     "certificate_unknown|bad_certificate|does not chain with any of the trust anchors",
     "One end does not accept the certificate of the other end.",
     "check that each trust store contains the issuer of the other end's certificate"},
    {"tls-no-certificate", MEANING_PROBLEM, "Empty client certificate chain|null cert chain|certificate_required",
     "The server requires a certificate, and the client has sent none.",
     "configure a key store on the client, or set ssl.clientAuth=want or ssl.clientAuth=none on the server"},
    {"tls-name", MEANING_PROBLEM,
     "Failed to verify host address|Failed to verify hostname|Failed to verify both host|"
     "match any of the subject alternative names|No subject alternative|doesn't match common name",
     "Host name verification has failed: the peer's certificate contains neither the peer's IP address nor its host name.",
     "issue a certificate that contains the peer's IP address, or the host name that reverse DNS returns for that "
     "address. ssl.hostnameVerification and ssl.quorum.hostnameVerification turn the verification on or off"},
    {"tls-protocol", MEANING_PROBLEM, "no cipher suites in common|No appropriate protocol|alert: protocol_version",
     "The two ends have no TLS version or cipher suite in common.", "compare ssl.enabledProtocols and ssl.ciphersuites"},
    {"tls-store", MEANING_PROBLEM,
     "Failed to create key manager|Failed to create trust manager|No trust manager available|Error creating SSL context|"
     "keystore password was incorrect|Keystore was tampered with|Invalid keystore format|Failed to load CA file|"
     "Failed to load client certificate chain|Failed to load client private key|SSL_CTX_|error creating ssl context",
     "A key store or a trust store could not be loaded.", "check the path, the type and the password of the store"},
    {"tls-no-store", MEANING_HARMLESS,
     "keyStore.location not specified|trustStore.location not specified|"
     "not specified for X509|keystore not specified for client|Truststore not specified for client",
     "The key store or the trust store is not configured. This is a problem only if your TLS setup needs that store.", NULL},
    {"tls-reload", MEANING_PROBLEM,
     "Error from callback|Error in runLoop()|Watch key no longer valid|certificate reload filewatcher",
     "The process cannot reload its certificates when their files change.",
     "check the folder that contains the key store and the trust store, and restart the process before the certificates expire"},

    /* --- SASL and Kerberos --- */
    {"sasl", MEANING_PROBLEM,
     "SASL authentication with Zookeeper Quorum member failed|SASL authentication failed using login context|"
     "occurred when evaluating Zookeeper Quorum Member's|KeeperErrorCode = AuthFailed|state:AuthFailed|"
     "zkClient received AuthFailed|AUTH_FAILED closing|Authentication scheme * failed|Auth failed, initialized=|"
     "zk: client authentication failed|DIGEST-MD5: digest response format violation",
     "The authentication has failed, or could not begin.",
     "compare the user, the password or the principal in the JAAS files of both ends"},
    {"sasl-login", MEANING_PROBLEM,
     "SASL configuration failed|No JAAS configuration section named|Exception while trying to create SASL client|"
     "Cannot add private credential to subject|sasl client was unexpectedly null|saslClient is unexpectedly null",
     "The JAAS configuration contains no usable login section. Without that section, a client connects without SASL, "
     "unless the server requires SASL.",
     "check the login section in the JAAS file. A client that needs no SASL can set zookeeper.sasl.client=false"},
    {"sasl-kafka", MEANING_PROBLEM, "Auth failed. (kafka.",
     "Kafka's ZooKeeper client has not authenticated with SASL. Kafka also logs this message if its JAAS file has no "
     "section Client. The client then connects without SASL.",
     "look for \"SASL configuration failed\" in this log. A client that needs no SASL can set zookeeper.sasl.client=false"},
    {"sasl-fips", MEANING_PROBLEM, "because FIPS mode is enabled|FIPS mode may have blocked",
     "FIPS mode forbids DIGEST-MD5.", "use Kerberos, or set zookeeper.fips-mode=false"},
    {"kerberos-login", MEANING_PROBLEM, "is being asked for a password|Unable to obtain password from user",
     "The Kerberos login has failed, because there is no ticket and no usable keytab.", "check the keytab and the principal with `klist -kt`"},
    {"kerberos-server", MEANING_PROBLEM, "Server not found in Kerberos database",
     "The KDC has no principal for the host name that was used to connect to the server.",
     "compare the principal zookeeper/HOST in the KDC with the forward and reverse DNS of that server"},
    {"kerberos-unreachable", MEANING_PROBLEM,
     "LoginException: ICMP Port Unreachable|LoginException: Receive timed out|Cannot locate KDC",
     "The Kerberos login has failed, because the KDC was not found or did not answer.",
     "check the address of the KDC in krb5.conf, and try `kinit` on this machine"},
    {"kerberos-renewal", MEANING_PROBLEM,
     "Could not refresh TGT|Could not renew TGT|Failed to refresh TGT|Interrupted during login retry|"
     "Interrupted while renewing TGT|The TGT cannot be renewed",
     "The Kerberos ticket was not renewed. After the ticket expires, new connections that need it fail.",
     "check the keytab, the KDC, and the renewable lifetime of the principal"},
    {"kerberos-no-ticket", MEANING_PROBLEM, "No TGT found: will try again",
     "The Kerberos login of this process has no ticket, so the process repeats the login later. A server that only "
     "accepts connections needs no ticket.",
     "if authentication fails, check the keytab or the ticket cache with `klist`"},
    {"kerberos-interval", MEANING_HARMLESS, "Not attempting to re-login since|TGT refresh thread time adjusted",
     "The process postpones its next Kerberos login, because too little time has passed since the previous login.",
     NULL},
    {"kerberos-clock", MEANING_PROBLEM, "may indicate a clock skew problem|is in the past: exiting refresh|Clock skew too great",
     "A Kerberos timestamp does not fit the clock of this machine.",
     "check NTP on this machine and on the KDC, and check the lifetime of the ticket"},
    {0}};
/* clang-format on */
