/* The option table of zoo.cfg. */
#include "conf/table.h"

#include <string.h>

#include "base/text/typed.h"
#include "conf/portability.h"
#include "wire/proto.h"
#include "wire/user_digest.h"

#define AT(field) offsetof(struct conf, field)
#define PROPERTY  CONF_PROPERTY
/* Rows without a field. When an option gets an effect, it moves to the rows above. */
#define UNUSED(key, fallback, help)                                                                                    \
    {                                                                                                                  \
        key, CONF_UNUSED, 0, 0, 0, fallback, help, PROPERTY                                                            \
    }
#define APACHE(key, help)                                                                                              \
    {                                                                                                                  \
        key, CONF_APACHE, 0, 0, 0, "", help, PROPERTY                                                                  \
    }

#define REFUSED(key, fallback, help)                                                                                   \
    {                                                                                                                  \
        key, CONF_REFUSED, 0, 0, 0, fallback, help, PROPERTY                                                           \
    }

/* The first matching row is used, so patterns come after the keys that they would match. */
static const struct conf_option options[] = {
    {"tickTime", CONF_INT, AT(core.tick_ms), 1, INT32_MAX, "3000",
     "length of a tick in ms, the unit of initLimit and syncLimit", 0},
    {"initLimit", CONF_INT, AT(core.init_limit), INT32_MIN, INT32_MAX, "",
     "time limit in ticks for a follower or observer to connect to the leader and synchronise; required in an ensemble",
     0},
    {"syncLimit", CONF_INT, AT(core.sync_limit), INT32_MIN, INT32_MAX, "",
     "the leader and a learner close their connection after this many ticks without a message; required in an ensemble",
     0},
    {"dataDir", CONF_STRING, AT(data_dir), 0, 0, "", "folder for snapshots, myid and the pid file; required", 0},
    {"dataLogDir", CONF_STRING, AT(data_log_dir), 0, 0, "", "folder for the transaction log (default: dataDir)", 0},
    {"clientPort", CONF_INT, AT(client_port), 0, UINT16_MAX, "",
     "port for clients; required. With 0, the server selects a free port and logs it", 0},
    {"clientPortAddress", CONF_ADDRESS, AT(client_address), 0, 0, "",
     "address for clients. With a host name, the server listens on all addresses of that name. Default: 127.0.0.1 and "
     "::1 (Apache: all addresses). 0.0.0.0: all addresses",
     0},
    {"extraClientPort", CONF_INT, AT(extra_client_port), 0, UINT16_MAX, "0",
     "additional port for clients; 0: none. If one host name resolves to several servers, give these servers the same "
     "extraClientPort, so that clients can reach each server at one HOST:PORT. The port works like clientPort, but "
     "uses TLS if secureClientPort is set and clientPort is not. Apache ZooKeeper has no such setting",
     0},
    {"maxClientCnxns", CONF_INT, AT(max_client_cnxns), INT32_MIN, INT32_MAX, "60",
     "maximum number of client connections from one address; 0 or less: no limit", 0},
    {"maxCnxns", CONF_INT, AT(max_cnxns), 0, INT32_MAX, "0", "maximum number of client connections; 0: no limit",
     PROPERTY},
    {"globalOutstandingLimit", CONF_INT, AT(outstanding_max), 1, INT32_MAX, "20000",
     "limit for the number of requests in progress. Above the limit, the server delays the clients that already have "
     "requests in progress. In an ensemble of N > 1 voters, the limit of each server is this value divided by N - 1. "
     "Apache's default is 1000",
     PROPERTY},
    {"request_throttle_max_requests", CONF_INT, AT(core.requests.max), 0, INT32_MAX, "0",
     "maximum number of requests in progress, including those for new sessions. Further requests wait in a queue, in "
     "the order of their arrival. 0: no limit",
     PROPERTY},
    {"request_throttle_stall_time", CONF_INT, AT(core.requests.stall_ms), 1, INT32_MAX, "100",
     "maximum time in ms between two checks for stale requests among those that request_throttle_max_requests has "
     "queued",
     PROPERTY},
    {"request_throttle_drop_stale", CONF_BOOL, AT(core.requests.drop_stale), 0, 0, "true",
     "true: drop stale queued requests and close their connections; false: process them", PROPERTY},
    {"request_stale_connection_check", CONF_BOOL, AT(core.requests.stale_connection), 0, 0, "true",
     "true: a queued request is stale if its connection is closed. This rule does not apply to closeSession requests",
     PROPERTY},
    {"request_stale_latency_check", CONF_BOOL, AT(core.requests.stale_latency), 0, 0, "false",
     "true: a queued request is stale when it has waited longer than its session timeout", PROPERTY},
    {"throttled_op_wait_time", CONF_INT, AT(core.requests.op_wait_ms), 0, INT32_MAX, "0",
     "time in ms after which a queued request is rejected with THROTTLEDOP; 0: never", PROPERTY},
    {"connection_throttle_tokens", CONF_INT, AT(core.asked.tokens), 0, INT32_MAX, "0",
     "size of the token bucket that limits the rate of new connections. Opening or resuming a session uses a token. If "
     "the bucket is empty, the connection is closed. 0: no limit",
     PROPERTY | CONF_BOUNDED},
    {"connection_throttle_fill_time", CONF_INT, AT(core.asked.fill_ms), 1, INT32_MAX, "1",
     "time in ms between two refills of the throttling tokens. Each refill adds connection_throttle_fill_count tokens",
     PROPERTY},
    {"connection_throttle_fill_count", CONF_INT, AT(core.asked.fill_count), 0, INT32_MAX, "1",
     "number of tokens that each refill adds to the token bucket for connection throttling", PROPERTY},
    {"connection_throttle_freeze_time", CONF_INT, AT(core.asked.freeze_ms), INT32_MIN, INT32_MAX, "-1",
     "connection throttling can reject new connections at random. This setting is the time in ms between two updates "
     "of the rejection probability; -1: no random rejections",
     PROPERTY},
    {"connection_throttle_drop_increase", CONF_REAL, AT(core.asked.drop_increase), 0, 1, "0.02",
     "increase of the probability that a new connection is rejected. It is applied at each update while the token "
     "bucket is empty",
     PROPERTY},
    {"connection_throttle_drop_decrease", CONF_REAL, AT(core.asked.drop_decrease), 0, 1, "0.002",
     "decrease of the probability that a new connection is rejected. It is applied at each update while few tokens are "
     "in use (see connection_throttle_decrease_ratio)",
     PROPERTY},
    {"connection_throttle_decrease_ratio", CONF_REAL, AT(core.asked.decrease_ratio), 0, 1, "0",
     "if less than this fraction of the throttling tokens is in use, the probability of rejecting a connection falls",
     PROPERTY},
    {"connection_throttle_weight_enabled", CONF_BOOL, AT(core.asked.weighted), 0, 0, "false",
     "true: global, local and resumed sessions use different numbers of tokens (see the next three settings). "
     "The total number of tokens is then connection_throttle_tokens multiplied by "
     "connection_throttle_global_session_weight",
     PROPERTY},
    {"connection_throttle_global_session_weight", CONF_INT, AT(core.asked.weight_global), INT32_MIN, INT32_MAX, "3",
     "number of throttling tokens that a new global session uses. A global session always uses at least as many tokens "
     "as a local session. Values below 1 are replaced by 3",
     PROPERTY},
    {"connection_throttle_local_session_weight", CONF_INT, AT(core.asked.weight_local), INT32_MIN, INT32_MAX, "1",
     "number of throttling tokens that a new local session uses. Values below 1 are replaced by 1", PROPERTY},
    {"connection_throttle_renew_session_weight", CONF_INT, AT(core.asked.weight_renewed), INT32_MIN, INT32_MAX, "2",
     "number of throttling tokens that a resumed session uses. A resumed session always uses at least as many tokens "
     "as a new local session. Values below 1 are replaced by 2",
     PROPERTY},
    {"jute.maxbuffer", CONF_INT, AT(max_buffer), 1, JUTE_MAXBUFFER_MAX, "1048575",
     "maximum size of a client request in bytes, up to 134217728 (128 MiB); must be equal on all servers", PROPERTY},
    {"minSessionTimeout", CONF_INT, AT(core.min_session_ms), INT32_MIN, INT32_MAX, "-1",
     "minimum session timeout in ms; -1: 2 ticks", 0},
    {"maxSessionTimeout", CONF_INT, AT(core.max_session_ms), -1, INT32_MAX, "-1",
     "maximum session timeout in ms; -1: 20 ticks", 0},
    {"localSessionsEnabled", CONF_BOOL, AT(local_sessions), 0, 0, "false",
     "true: new sessions in an ensemble are local to their server and need no transaction", 0},
    {"localSessionsUpgradingEnabled", CONF_BOOL, AT(core.local_sessions_upgrade), 0, 0, "false",
     "true: a local session becomes a global one when it creates an ephemeral znode", 0},
    {"readonlymode.enabled", CONF_BOOL, AT(core.read_only), 0, 0, "false",
     "true: a server without a leader serves clients that allow read-only mode. Read-only mode starts after 2 s or one "
     "tick, whichever is longer. Clients can open new sessions in this mode only with localSessionsEnabled=true",
     PROPERTY},
    {"electionWait", CONF_INT, AT(core.election_wait_ms), 0, 600000, "0",
     "time in ms that an election continues after a quorum has agreed on a leader. Values from 1 to 199 are raised to "
     "200, as in Apache ZooKeeper. `pseudo-cluster up --pace apache` sets electionWait",
     0},
    {"joinWait", CONF_INT, AT(core.join_wait_ms), 0, 600000, "0",
     "time in ms that a server waits before it joins an existing leader. `pseudo-cluster up --pace apache` sets "
     "joinWait",
     0},
    {"observerWait", CONF_INT, AT(core.observer_wait_ms), 0, 600000, "0",
     "time in ms that an observer waits before it connects to a new leader. If this time is not 0 and the connection "
     "to the former leader has timed out, the observer waits initLimit ticks longer, as in Apache ZooKeeper. "
     "`pseudo-cluster up --pace apache` sets observerWait",
     0},
    {"startWait", CONF_INT, AT(start_wait_ms), 0, 600000, "0",
     "time in ms that the server waits before it starts. `pseudo-cluster up --pace apache` sets startWait to the "
     "startup time of a JVM",
     0},
    {"testingonly.initialZxid", CONF_COUNTER, AT(core.initial_counter), 0, 0, "0",
     "start value of the zxid counter (the lower 32 bits) in each epoch. Use it to test a zxid rollover. For example, "
     "with 4294967280 the 15th write of each epoch exhausts the counter and causes an election",
     PROPERTY},
    {"guarantees", CONF_STRING, AT(guarantees), 0, 0, "apache",
     "selects which consistency anomalies of Apache ZooKeeper, such as stale reads, the server reproduces. apache: the "
     "anomalies that appear under faults, and Apache's order of children. strict: none. To enable a single anomaly, "
     "append a comma and its name (see weak-guarantees.md). To disable an anomaly, put a minus sign before its name, "
     "as in `apache,-early-renewal`",
     0},
    {"snapCount", CONF_INT, AT(core.snap_count), 2, INT32_MAX, "100000", "number of transactions between two snapshots",
     PROPERTY},
    {"forceSnapshotSync", CONF_BOOL, AT(core.force_snap), 0, 0, "false",
     "true: the leader synchronises each learner by SNAP, for tests. A new leader still sends DIFF or TRUNC to a "
     "learner with transactions that this leader has logged but not yet applied",
     PROPERTY},
    {"forceSync", CONF_NO, AT(force_sync), 0, 0, "yes",
     "no: acknowledge a transaction without waiting for fsync. Killing the server process then loses no data, but a "
     "power failure or kernel crash loses the last transactions",
     PROPERTY},
    {"fsync.warningthresholdms", CONF_INT, AT(fsync_warning_ms), INT32_MIN, INT32_MAX, "1000",
     "the server logs Apache's warning if an fsync of the transaction log takes longer than this time in ms. "
     "`pseudo-cluster disk all slow 1500ms` causes it",
     PROPERTY},
    {"autopurge.snapRetainCount", CONF_INT, AT(purge_keep), INT32_MIN, INT32_MAX, "3",
     "number of snapshots that a purge keeps; at least 3", 0},
    {"autopurge.purgeInterval", CONF_SPAN, AT(purge_ms), 0, 0, "0",
     "interval between purges of old snapshots and logs: a number of hours, or a time such as 30m, 12h, 1d, 10s or "
     "500ms; 0: never",
     0},
    {"4lw.commands.whitelist", CONF_STRING, AT(whitelist), 0, 0, "srvr",
     "four-letter words that the server answers, separated by commas; *: all", PROPERTY},
    {"admin.enableServer", CONF_FALSE, AT(admin_enabled), 0, 0, "true", "false: no admin pages (HTTP)", PROPERTY},
    {"admin.serverAddress", CONF_ADDRESS, AT(admin_address), 0, 0, "",
     "address of the admin pages. Default: 127.0.0.1 (Apache: all addresses). 0.0.0.0: all addresses", PROPERTY},
    {"admin.serverPort", CONF_INT, AT(admin_port), 0, UINT16_MAX, "8080",
     "port of the admin pages. With 0, the server selects a free port and logs it. If the default port is in use, a "
     "free one is used. If a configured port is in use, the server starts without admin pages",
     PROPERTY | CONF_BOUNDED},
    {"admin.commandURL", CONF_STRING, AT(admin_url), 0, 0, "/commands", "path of the admin pages", PROPERTY},
    {"admin.idleTimeout", CONF_INT, AT(admin_idle_ms), INT32_MIN, INT32_MAX, "30000",
     "time in ms after which an idle connection to the admin pages is closed; 0 or less: never", PROPERTY},
    {"admin.portUnification", CONF_BOOL, AT(admin_unified), 0, 0, "false",
     "true: the port of the admin pages accepts HTTPS and HTTP. HTTPS uses ssl.quorum.keyStore.* and "
     "ssl.quorum.trustStore.*, as in Apache",
     PROPERTY},
    {"admin.forceHttps", CONF_BOOL, AT(admin_https), 0, 0, "false",
     "true: the admin pages accept only HTTPS, which uses ssl.quorum.keyStore.* and ssl.quorum.trustStore.*", PROPERTY},
    {"admin.needClientAuth", CONF_BOOL, AT(admin_client_auth), 0, 0, "false",
     "true: HTTPS clients of the admin pages need a certificate that is trusted by ssl.quorum.trustStore.*. Revocation "
     "is not checked. With admin.portUnification, clients can still use HTTP without a certificate",
     PROPERTY},
    {"IPAuthenticationProvider.usexforwardedfor", CONF_BOOL, AT(forwarded), 0, 0, "false",
     "true: the admin pages use the last address in X-Forwarded-For as the client's address", PROPERTY},
    {"admin.snapshot.enabled", CONF_BOOL, AT(admin_snapshot), 0, 0, "true",
     "false: the admin command `snapshot` is disabled", PROPERTY},
    {"admin.restore.enabled", CONF_BOOL, AT(admin_restore), 0, 0, "true",
     "false: the admin command `restore` is disabled", PROPERTY},
    {"admin.rateLimiterIntervalInMS", CONF_INT, AT(admin_interval), 0, INT32_MAX, "300000",
     "minimum time before the admin command `restore` or `snapshot` can be repeated. As in Apache ZooKeeper, the unit "
     "is ms for `restore`, but microseconds for `snapshot`",
     PROPERTY},
    {"serializeLastProcessedZxid.enabled", CONF_BOOL, AT(admin_zxid), 0, 0, "true",
     "false: the admin commands `snapshot` and `restore` are disabled", PROPERTY},
    {"metricsProvider.className", CONF_STRING, AT(metrics_provider), 0, 0, "",
     "if the value is org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider, the server serves metrics at "
     "http://<metricsProvider.httpHost>:<metricsProvider.httpPort>/metrics. With any other value, metrics are "
     "available only from `mntr` and the admin command `monitor`",
     0},
    {"metricsProvider.httpHost", CONF_ADDRESS, AT(metrics_host), 0, 0, "",
     "address of the metrics page. Default: 127.0.0.1 (Apache: all addresses). 0.0.0.0: all addresses", 0},
    {"metricsProvider.httpPort", CONF_INT, AT(metrics_port), 0, UINT16_MAX, "7000",
     "port of the metrics page. With 0, the server selects a free port and logs it. If the port is in use, the server "
     "logs this and runs without a metrics page",
     CONF_LENIENT},
    {"metricsProvider.httpsPort", CONF_INT, AT(metrics_https_port), -1, UINT16_MAX, "-1",
     "HTTPS port of the metrics page; 0: any free port; -1: no HTTPS. Enabling HTTPS disables HTTP, unless "
     "metricsProvider.httpPort is set. If both settings name the same port, that port accepts HTTP and HTTPS",
     CONF_LENIENT},
    {"metricsProvider.ssl.keyStore.location", CONF_STRING, AT(metrics_tls.key_store), 0, 0, "",
     "PEM, PKCS12 or JKS file with the private key and the certificates of the metrics page; required for HTTPS", 0},
    {"metricsProvider.ssl.keyStore.password", CONF_STRING, AT(metrics_tls.key_password), 0, 0, "",
     "password of this key store", CONF_SECRET},
    {"metricsProvider.ssl.keyStore.type", CONF_STRING, AT(metrics_tls.key_type), 0, 0, "",
     "ignored, as ssl.keyStore.type", 0},
    {"metricsProvider.ssl.trustStore.location", CONF_STRING, AT(metrics_tls.trust_store), 0, 0, "",
     "PEM, PKCS12 or JKS file with the trusted certificates that verify clients of the metrics page", 0},
    {"metricsProvider.ssl.trustStore.password", CONF_STRING, AT(metrics_tls.trust_password), 0, 0, "",
     "password of this trust store", CONF_SECRET},
    {"metricsProvider.ssl.trustStore.type", CONF_STRING, AT(metrics_tls.trust_type), 0, 0, "",
     "ignored, as ssl.keyStore.type", 0},
    {"metricsProvider.ssl.need.client.auth", CONF_BOOL, AT(metrics_client_auth), 0, 0, "true",
     "true: clients of the metrics page need a certificate for HTTPS", CONF_LENIENT},
    {"metricsProvider.ssl.enabledProtocols", CONF_STRING, AT(metrics_tls.protocols), 0, 0, "",
     "TLS versions of the metrics page, in the format of ssl.enabledProtocols", 0},
    {"metricsProvider.ssl.ciphersuites", CONF_STRING, AT(metrics_tls.ciphers), 0, 0, "",
     "cipher suites of the metrics page, in the format of ssl.ciphersuites", 0},
    {"skipACL", CONF_YES, AT(core.skip_acl), 0, 0, "no", "yes: ACLs are not checked", PROPERTY},
    {"DigestAuthenticationProvider.superDigest", CONF_STRING, AT(super_digest), 0, 0, "",
     "digest of the super user, who has all permissions. The format is super:<base64 of the hash of super:password>. "
     "`zkcli digest super:password` prints this value",
     PROPERTY | CONF_SECRET},
    {"DigestAuthenticationProvider.digestAlg", CONF_CHOICE, AT(digest_algorithm), 0, 0, "SHA1",
     USER_DIGEST_ALGORITHMS "; the hash function for passwords in the `digest` authentication scheme, including the "
                            "password of the super user. It must be the same on all servers. ACLs contain "
                            "the hashes, so changing the function locks out the users of existing ACLs",
     PROPERTY},
    {"DigestAuthenticationProvider.enabled", CONF_BOOL, AT(knows_digest), 0, 0, "true",
     "false: the `digest` authentication scheme is not available. Clients cannot authenticate with it, existing ACL "
     "entries of this scheme grant no access, and the super user of superDigest has no permissions",
     PROPERTY},
    {"secureClientPort", CONF_INT, AT(secure_port), 0, UINT16_MAX, "",
     "port for TLS clients. If it is set, clientPort is optional. With 0, the server selects a free port and logs it",
     0},
    {"secureClientPortAddress", CONF_ADDRESS, AT(secure_address), 0, 0, "",
     "address for TLS clients, in the format of clientPortAddress", 0},
    {"client.portUnification", CONF_BOOL, AT(port_unification), 0, 0, "false",
     "true: clientPort accepts TLS clients as well", PROPERTY},
    {"netty.server.outstandingHandshake.limit", CONF_INT, AT(handshakes_max), INT32_MIN, INT32_MAX, "-1",
     "maximum number of TLS handshakes in progress. Further connections are closed. 0 or less: no limit", PROPERTY},
    {"ssl.keyStore.location", CONF_STRING, AT(tls.key_store), 0, 0, "",
     "PEM, PKCS12 or JKS file (up to 4 MiB) with the private key and the certificates of the server; required for TLS",
     PROPERTY},
    {"ssl.keyStore.password", CONF_STRING, AT(tls.key_password), 0, 0, "", "password of the key store",
     PROPERTY | CONF_SECRET},
    {"ssl.keyStore.passwordPath", CONF_STRING, AT(tls.key_password_path), 0, 0, "",
     "file that contains the password of the key store; overrides ssl.keyStore.password", PROPERTY},
    {"ssl.keyStore.type", CONF_STRING, AT(tls.key_type), 0, 0, "",
     "ignored, because zkserver detects the type of a store from the content of its file. Apache ZooKeeper accepts "
     "PEM, PKCS12 or JKS",
     PROPERTY},
    {"ssl.trustStore.location", CONF_STRING, AT(tls.trust_store), 0, 0, "",
     "PEM, PKCS12 or JKS file with the trusted certificates for verifying clients; required for TLS, unless "
     "ssl.clientAuth is none. If the file contains a client's own certificate, that certificate is accepted even after "
     "it has expired",
     PROPERTY},
    {"ssl.trustStore.password", CONF_STRING, AT(tls.trust_password), 0, 0, "", "password of the trust store",
     PROPERTY | CONF_SECRET},
    {"ssl.trustStore.passwordPath", CONF_STRING, AT(tls.trust_password_path), 0, 0, "",
     "file that contains the password of the trust store; overrides ssl.trustStore.password", PROPERTY},
    {"ssl.trustStore.type", CONF_STRING, AT(tls.trust_type), 0, 0, "", "ignored, as ssl.keyStore.type", PROPERTY},
    {"ssl.server.trustStore.location", CONF_STRING, AT(tls.server_trust.location), 0, 0, "",
     "the trust store that verifies clients (default: ssl.trustStore.location)", PROPERTY},
    {"ssl.server.trustStore.password", CONF_STRING, AT(tls.server_trust.password), 0, 0, "",
     "password of this trust store", PROPERTY | CONF_SECRET},
    {"ssl.server.trustStore.passwordPath", CONF_STRING, AT(tls.server_trust.password_path), 0, 0, "",
     "file that contains the password; overrides ssl.server.trustStore.password", PROPERTY},
    {"ssl.server.trustStore.type", CONF_STRING, AT(tls.server_trust.type), 0, 0, "", "ignored, as ssl.keyStore.type",
     PROPERTY},
    {"ssl.clientAuth", CONF_CHOICE, AT(tls.client_auth), 0, 0, "need",
     "need|want|none; whether a client certificate is required (need), optional (want) or not requested (none). The "
     "subject of the certificate is the client's id in x509 ACLs",
     PROPERTY},
    {"ssl.clientHostnameVerification", CONF_BOOL, AT(tls.verify_clients), 0, 0, "false",
     "true: reject clients whose certificate does not list their IP address (subjectAltName)", PROPERTY},
    {"ssl.hostnameVerification", CONF_BOOL, AT(tls.verify_hosts), 0, 0, "true",
     "false: turns off ssl.clientHostnameVerification", PROPERTY},
    {"ssl.authProvider", CONF_CHOICE, AT(tls_provider), 0, 0, "x509", "x509; the only possible value", PROPERTY},
    {"ssl.protocol", CONF_STRING, AT(tls.protocol), 0, 0, "TLS",
     "ignored, as in Apache 3.9.6; ssl.enabledProtocols selects the versions", PROPERTY},
    {"ssl.enabledProtocols", CONF_STRING, AT(tls.protocols), 0, 0, "",
     "TLSv1.2, TLSv1.3 or both, separated by a comma (default: both). Older versions in the list are ignored",
     PROPERTY},
    {"ssl.ciphersuites", CONF_STRING, AT(tls.ciphers), 0, 0, "",
     "cipher suites, by their names in Java or OpenSSL, separated by commas (default: those of OpenSSL)", PROPERTY},
    {"ssl.crl", CONF_BOOL, AT(tls.crl), 0, 0, "false",
     "true: reject clients whose certificate is revoked. The revocation lists are downloaded from the http URLs in the "
     "certificate (CRL distribution points), and each list is cached for 30 s. If there is no valid list, the client "
     "is rejected",
     PROPERTY},
    {"ssl.ocsp", CONF_BOOL, AT(tls.ocsp), 0, 0, "false",
     "true: reject clients whose certificate is revoked, as with ssl.crl. For each connection, the server asks the "
     "certificate's OCSP responder before it tries the revocation lists",
     PROPERTY},
    {"client.certReload", CONF_BOOL, AT(tls.reload), 0, 0, "false",
     "true: reload a key store or trust store within a second after it changes. New connections use the new "
     "certificates",
     PROPERTY},
    {"sslQuorum", CONF_BOOL, AT(ssl_quorum), 0, 0, "false",
     "true: connections between servers use TLS, with the settings ssl.quorum.*. Connections without TLS are rejected, "
     "unless portUnification is true",
     0},
    {"portUnification", CONF_BOOL, AT(quorum_unified), 0, 0, "false",
     "true: accept both TLS and plaintext connections from other servers. To migrate a running ensemble to TLS, start "
     "with portUnification=true and sslQuorum=false. This setting requires ssl.quorum.keyStore.location",
     0},
    {"ssl.quorum.keyStore.location", CONF_STRING, AT(quorum_tls.key_store), 0, 0, "",
     "PEM, PKCS12 or JKS file with the private key and the certificates of the server, which it presents to other "
     "servers; required for TLS between servers",
     PROPERTY},
    {"ssl.quorum.keyStore.password", CONF_STRING, AT(quorum_tls.key_password), 0, 0, "", "password of this key store",
     PROPERTY | CONF_SECRET},
    {"ssl.quorum.keyStore.passwordPath", CONF_STRING, AT(quorum_tls.key_password_path), 0, 0, "",
     "file that contains the password; overrides ssl.quorum.keyStore.password", PROPERTY},
    {"ssl.quorum.keyStore.type", CONF_STRING, AT(quorum_tls.key_type), 0, 0, "", "ignored, as ssl.keyStore.type",
     PROPERTY},
    {"ssl.quorum.trustStore.location", CONF_STRING, AT(quorum_tls.trust_store), 0, 0, "",
     "PEM, PKCS12 or JKS file with the trusted certificates that verify other servers; required for TLS between "
     "servers, unless ssl.quorum.clientAuth is none",
     PROPERTY},
    {"ssl.quorum.trustStore.password", CONF_STRING, AT(quorum_tls.trust_password), 0, 0, "",
     "password of this trust store", PROPERTY | CONF_SECRET},
    {"ssl.quorum.trustStore.passwordPath", CONF_STRING, AT(quorum_tls.trust_password_path), 0, 0, "",
     "file that contains the password; overrides ssl.quorum.trustStore.password", PROPERTY},
    {"ssl.quorum.trustStore.type", CONF_STRING, AT(quorum_tls.trust_type), 0, 0, "", "ignored, as ssl.keyStore.type",
     PROPERTY},
    {"ssl.quorum.client.keyStore.location", CONF_STRING, AT(quorum_tls.client_key.location), 0, 0, "",
     "key store for outgoing connections to other servers (default: ssl.quorum.keyStore.location)", PROPERTY},
    {"ssl.quorum.client.keyStore.password", CONF_STRING, AT(quorum_tls.client_key.password), 0, 0, "",
     "password of this key store", PROPERTY | CONF_SECRET},
    {"ssl.quorum.client.keyStore.passwordPath", CONF_STRING, AT(quorum_tls.client_key.password_path), 0, 0, "",
     "file that contains the password; overrides ssl.quorum.client.keyStore.password", PROPERTY},
    {"ssl.quorum.client.keyStore.type", CONF_STRING, AT(quorum_tls.client_key.type), 0, 0, "",
     "ignored, as ssl.keyStore.type", PROPERTY},
    {"ssl.quorum.server.trustStore.location", CONF_STRING, AT(quorum_tls.server_trust.location), 0, 0, "",
     "trust store for incoming connections from other servers (default: ssl.quorum.trustStore.location)", PROPERTY},
    {"ssl.quorum.server.trustStore.password", CONF_STRING, AT(quorum_tls.server_trust.password), 0, 0, "",
     "password of this trust store", PROPERTY | CONF_SECRET},
    {"ssl.quorum.server.trustStore.passwordPath", CONF_STRING, AT(quorum_tls.server_trust.password_path), 0, 0, "",
     "file that contains the password; overrides ssl.quorum.server.trustStore.password", PROPERTY},
    {"ssl.quorum.server.trustStore.type", CONF_STRING, AT(quorum_tls.server_trust.type), 0, 0, "",
     "ignored, as ssl.keyStore.type", PROPERTY},
    {"ssl.quorum.clientAuth", CONF_CHOICE, AT(quorum_tls.client_auth), 0, 0, "need",
     "need|want|none; whether the certificate of a connecting server is required (need), optional (want) or not "
     "requested (none)",
     PROPERTY},
    {"ssl.quorum.hostnameVerification", CONF_BOOL, AT(quorum_tls.verify_hosts), 0, 0, "true",
     "true: the certificate of a server must contain its address or host name", PROPERTY},
    {"ssl.quorum.clientHostnameVerification", CONF_BOOL, AT(quorum_tls.verify_clients), 0, 0, "true",
     "true: verify host names on incoming connections from other servers. The certificate must contain the connecting "
     "server's address or the host name of a member. false: verify host names only on outgoing connections. Both "
     "checks need ssl.quorum.hostnameVerification=true",
     PROPERTY},
    {"ssl.quorum.allowReverseDnsLookup", CONF_BOOL, AT(quorum_names), 0, 0, "true",
     "selects what the certificate of a connecting server must contain to pass host name verification. false: that "
     "server's IP address. true: that IP address or the host name of a member",
     PROPERTY},
    {"ssl.quorum.handshakeDetectionTimeoutMillis", CONF_INT, AT(quorum_detect_ms), 1, INT32_MAX, "5000",
     "timeout in ms for detecting whether a connecting server uses TLS. If that server sends nothing within this time, "
     "the connection is closed. With portUnification=true, the connection continues without TLS instead",
     PROPERTY},
    {"ssl.quorum.protocol", CONF_STRING, AT(quorum_tls.protocol), 0, 0, "TLS", "ignored, as ssl.protocol", PROPERTY},
    {"ssl.quorum.enabledProtocols", CONF_STRING, AT(quorum_tls.protocols), 0, 0, "",
     "TLS versions between servers, in the format of ssl.enabledProtocols", PROPERTY},
    {"ssl.quorum.ciphersuites", CONF_STRING, AT(quorum_tls.ciphers), 0, 0, "",
     "cipher suites between servers, in the format of ssl.ciphersuites", PROPERTY},
    {"ssl.quorum.crl", CONF_BOOL, AT(quorum_tls.crl), 0, 0, "false",
     "true: reject other servers whose certificate is revoked, like ssl.crl for clients", PROPERTY},
    {"ssl.quorum.ocsp", CONF_BOOL, AT(quorum_tls.ocsp), 0, 0, "false",
     "true: reject servers whose certificate is revoked, as with ssl.quorum.crl. This server asks the certificate's "
     "OCSP responder before it tries the revocation lists",
     PROPERTY},
    {"ssl.quorum.context.supplier.class", CONF_STRING, AT(quorum_supplier), 0, 0, "",
     "not supported for TLS between servers: Java classes cannot be loaded", PROPERTY},
    {"sslQuorumReloadCertFiles", CONF_BOOL, AT(quorum_tls.reload), 0, 0, "false",
     "true: reload a key store or trust store for TLS between servers within a second after it changes. New "
     "connections use the new certificates",
     0},
    {"quorum.auth.enableSasl", CONF_BOOL, AT(quorum_sasl), 0, 0, "false",
     "true: other servers that connect to this server can authenticate with SASL DIGEST-MD5 or Kerberos. The JAAS file "
     "in java.security.auth.login.config then needs the sections QuorumServer and QuorumLearner",
     0},
    {"quorum.auth.learnerRequireSasl", CONF_BOOL, AT(quorum_sasl_learner), 0, 0, "false",
     "true: this server authenticates when it connects to other servers. Those servers need "
     "quorum.auth.enableSasl=true",
     0},
    {"quorum.auth.serverRequireSasl", CONF_BOOL, AT(quorum_sasl_required), 0, 0, "false",
     "true: reject servers that do not authenticate", 0},
    {"quorum.auth.learner.saslLoginContext", CONF_STRING, AT(quorum_login), 0, 0, "QuorumLearner",
     "section of the JAAS file with the username and the password of this server, or with its Kerberos principal", 0},
    {"quorum.auth.server.saslLoginContext", CONF_STRING, AT(quorum_users), 0, 0, "QuorumServer",
     "section of the JAAS file that lists the users of the other servers (user_NAME=\"password\"). With Kerberos, it "
     "contains the principal of this server",
     0},
    {"quorum.auth.kerberos.servicePrincipal", CONF_STRING, AT(quorum_principal), 0, 0, "zkquorum/localhost",
     "Kerberos principal of the other servers. The placeholder _HOST, as in zkquorum/_HOST, stands for the host in the "
     "other server's server.N line. A connecting server is accepted only if the host in its principal is in a server.N "
     "line",
     0},
    {"kerberos.canonicalizeHostNames", CONF_BOOL, AT(canonical_hosts), 0, 0, "false",
     "true: the Kerberos principals of the servers use canonical host names instead of the names in the server.N "
     "lines. This server gets the canonical names by a reverse lookup when it starts",
     PROPERTY},
    {"X509AuthenticationProvider.superUser", CONF_STRING, AT(x509_super), 0, 0, "",
     "subject of a certificate, written as in ACLs: CN=admin,O=Example. A client with this certificate has all "
     "permissions",
     PROPERTY},
    {"java.security.auth.login.config", CONF_STRING, AT(jaas_file), 0, 0, "",
     "JAAS file (up to 1 MiB). Its section Server lists the users for SASL DIGEST-MD5 (DigestLoginModule, "
     "user_NAME=\"password\"). For Kerberos, the section names the keytab and the principal of the server "
     "(Krb5LoginModule with useKeyTab=true, storeKey=true, keyTab and principal)",
     PROPERTY},
    {"java.security.krb5.conf", CONF_STRING, AT(krb5_conf), 0, 0, "",
     "configuration file of Kerberos (default: KRB5_CONFIG, otherwise /etc/krb5.conf)", PROPERTY},
    {"kerberos.removeHostFromPrincipal", CONF_BOOL, AT(remove_host), 0, 0, "false",
     "true: remove /host from a Kerberos principal such as alice/host@REALM to form the SASL user name", PROPERTY},
    {"kerberos.removeRealmFromPrincipal", CONF_BOOL, AT(remove_realm), 0, 0, "false",
     "true: remove @REALM from a Kerberos principal to form the SASL user name", PROPERTY},
    {"security.auth_to_local", CONF_STRING, AT(auth_to_local), 0, 0, "DEFAULT",
     "rules that map the names of Kerberos principals to users, such as RULE:[1:$1@$0](.*@OTHER)s/@.*//. The rules use "
     "POSIX extended regular expressions",
     PROPERTY},
    {"fips-mode", CONF_BOOL, AT(fips_mode), 0, 0, "false",
     "true: reject SASL DIGEST-MD5, for clients and between servers. Apache's default is true", PROPERTY},
    {"sasl.serverconfig", CONF_STRING, AT(jaas_section), 0, 0, "",
     "section of the JAAS file that configures SASL authentication of clients (default: Server)", PROPERTY},
    {"SASLAuthenticationProvider.superPassword", CONF_STRING, AT(super_password), 0, 0, "",
     "password of the SASL user super; overrides the one in the JAAS file", PROPERTY | CONF_SECRET},
    {"superUser", CONF_STRING, AT(sasl_super), 0, 0, "", "SASL user that has all permissions", PROPERTY},
    {"superUser.*", CONF_LIST, AT(sasl_supers), 0, 0, "",
     "further SASL users with all permissions: superUser.1, superUser.2, ...", PROPERTY},
    {"letAnySaslUserDoX", CONF_STRING, AT(any_sasl_user), 0, 0, "",
     "SASL user name that acts as a wildcard: an ACL entry for sasl:<this name> applies to every SASL user", PROPERTY},
    {"authProvider.*", CONF_LIST, AT(providers), 0, 0, "",
     "class of an authentication provider. org.apache.zookeeper.server.auth.SASLAuthenticationProvider enables the "
     "scheme sasl in ACLs. X509AuthenticationProvider enables the scheme x509, which is always enabled with TLS. Other "
     "classes are not supported",
     PROPERTY},
    {"allowSaslFailedClients", CONF_BOOL, AT(core.sasl_failed_stay), 0, 0, "false",
     "true: a client whose SASL authentication fails stays connected, without an identity", PROPERTY},
    {"sessionRequireClientSASLAuth", CONF_BOOL, AT(require_sasl), 0, 0, "false",
     "true: reject all requests of clients without SASL authentication", PROPERTY},
    {"enforce.auth.enabled", CONF_BOOL, AT(enforce_auth), 0, 0, "false",
     "true: reject all requests of clients that have not authenticated with a scheme in enforce.auth.schemes",
     PROPERTY},
    {"enforce.auth.schemes", CONF_STRING, AT(enforce_schemes), 0, 0, "",
     "schemes that enforce.auth.enabled accepts, separated by commas: digest, ip, sasl, x509", PROPERTY},
    {"enforceQuota", CONF_BOOL, AT(core.enforce_quota), 0, 0, "false", "true: enforce the hard limits of quotas",
     PROPERTY},
    {"digest.enabled", CONF_BOOL, AT(digest_enabled), 0, 0, "true",
     "false: do not compute digests of the tree. Servers compare digests to detect that their data differs", PROPERTY},
    {"extendedTypesEnabled", CONF_BOOL, AT(core.extended_types), 0, 0, "false", "true: clients can create TTL znodes",
     PROPERTY},
    {"znode.container.checkIntervalMs", CONF_INT, AT(core.container_check_ms), 0, INT32_MAX, "60000",
     "interval in ms between two searches for empty containers and expired TTL znodes; 0: never", PROPERTY},
    {"znode.container.maxNeverUsedIntervalMs", CONF_INT, AT(core.container_unused_ms), 0, INT32_MAX, "0",
     "time in ms after which a container that never had a child is deleted; 0: never. The default in Apache 3.10 is "
     "300000",
     PROPERTY},
    {"multiRead.maxOps", CONF_INT, AT(core.multi_read_ops), INT32_MIN, INT32_MAX, "1000",
     "maximum number of operations in a multiRead; 0 or less: no limit", PROPERTY},
    {"multiRead.maxResponseBytes", CONF_INT, AT(core.multi_read_bytes), INT32_MIN, INT32_MAX, "67108864",
     "maximum size in bytes of the reply to a multiRead, measured as the sum of znode data and child names; 0 or less: "
     "no limit",
     PROPERTY},
    {"nio.sessionlessCnxnTimeout", CONF_INT, AT(sessionless_ms), INT32_MIN, INT32_MAX, "10000",
     "time in ms after which a new client connection is closed if it has not opened a session; 0 or less: no limit",
     PROPERTY},
    {"peerType", CONF_CHOICE, AT(peer_type), 0, 0, "participant",
     "participant|observer; ignored: the server's own server.N line determines its type. The server warns if the two "
     "differ",
     0},
    {"electionAlg", CONF_INT, AT(election_alg), 3, 3, "3", "3 is the only possible value", 0},
    {"standaloneEnabled", CONF_BOOL, AT(standalone_enabled), 0, 0, "true",
     "true: if the configuration lists only one voter, the server runs in standalone mode. false: it runs as an "
     "ensemble with one member",
     0},
    {"reconfigEnabled", CONF_BOOL, AT(core.reconfig), 0, 0, "false",
     "true: members can be added, removed and changed while the ensemble runs. The server then updates zoo.cfg", 0},
    {"reconfig.rejectSecurePorts", CONF_BOOL, AT(core.no_secure_ports), 0, 0, "false",
     "true: reject a reconfiguration that contains a secure client port (`server.N=...;clientPort;secureClientPort`). "
     "Use true if a member runs Apache ZooKeeper 3.9 or older, because such a reconfiguration makes that member leave "
     "the ensemble permanently. `pseudo-cluster up --engine` sets true when it is needed",
     0},
    {"quorumListenOnAllIPs", CONF_BOOL, AT(quorum_on_all_ips), 0, 0, "false",
     "true: the quorum and election ports listen on all addresses, not only on the address in the server's own "
     "server.N line",
     0},
    {"observerMasterPort", CONF_INT, AT(observer_port), INT32_MIN, UINT16_MAX, "0",
     "port on which followers accept connections from observers; must be equal on all servers. If it is set, observers "
     "connect to a follower instead of the leader. 0 or less: observers connect to the leader",
     0},
    {"cnxTimeout", CONF_INT, AT(connect_ms), INT32_MIN, INT32_MAX, "5000",
     "timeout in ms for connecting to another server; 0 or less: no limit", PROPERTY},

    {"dynamicConfigFile", CONF_STRING, AT(dynamic_file), 0, 0, "",
     "file with the lines server.N, group.N and weight.N, in Apache's format. If dynamicConfigFile is set, zoo.cfg "
     "must not contain such lines",
     0},

    UNUSED("clientPortListenBacklog", "-1", "zkserver always uses the largest backlog that the system allows"),
    UNUSED("connectToLearnerMasterLimit", "0",
           "zkserver always uses initLimit as the timeout for connecting to the leader"),
    UNUSED("syncEnabled", "true", "in zkserver, observers always write the log and snapshots to disk"),
    UNUSED("observer.syncEnabled", "true", "in zkserver, observers always write the log and snapshots to disk"),
    UNUSED("observer.*", "", "in zkserver, observers reconnect and look for the leader without a delay"),
    UNUSED("multiAddress.enabled", "false", "zkserver supports only one address per server"),
    UNUSED("oraclePath", "",
           "zkserver always needs a quorum; it does not support Apache's Oracle Quorum for two-server ensembles"),
    UNUSED("leaderServes", "yes", "in zkserver, the leader always serves clients"),
    UNUSED("tcpKeepAlive", "false", "zkserver detects dead connections with pings instead of TCP keepalive"),
    UNUSED("clientTcpKeepAlive", "false", "zkserver detects dead connections with pings instead of TCP keepalive"),
    UNUSED("emulate353TTLNodes", "false", "zkserver supports only the TTL znode format of ZooKeeper 3.5.4 and later"),
    UNUSED("enableEagerACLCheck", "false", "in zkserver, only the leader checks the ACLs for a write"),
    UNUSED("requireClientAuthScheme", "",
           "zkserver does not read this setting; use enforce.auth.enabled to require authentication"),
    UNUSED("closeSessionTxn.enabled", "true",
           "in zkserver, a closeSession transaction always lists the session's ephemeral znodes"),
    UNUSED("snapshot.trust.empty", "false", "zkserver never starts from a transaction log whose snapshot is missing"),
    UNUSED("datadir.autocreate", "true", "zkserver always creates missing data folders"),
    UNUSED("db.autocreate", "true", "zkserver always starts with an empty tree if its dataDir is empty"),
    UNUSED("request_throttler.shutdownTimeout", "10000",
           "zkserver drops queued requests at once when it stops serving"),
    UNUSED("largeRequestThreshold", "-1", "zkserver limits the size of requests only with jute.maxbuffer"),
    UNUSED("audit.enable", "false", "zkserver has no audit log"),
    UNUSED("znode.container.maxPerMinute", "10000", "zkserver deletes empty containers without a rate limit"),
    UNUSED("ssl.allowReverseDnsLookup", "false",
           "zkserver compares a client's certificate only with its IP address, not with its host name"),

    REFUSED("ssl.context.supplier.class", "", "Java classes cannot be loaded; configure a key store and a trust store"),

    APACHE("ssl.sslProvider", "the TLS library of the JVM"),
    APACHE("ssl.handshakeDetectionTimeoutMillis", "detection of TLS"),
    APACHE("autopurge.*", "purging"),
    APACHE("quorum.cnxn.threads.size", "threads"),
    APACHE("quorumCnxnTimeoutMs", "election connections"),
    APACHE("electionPortBindRetry", "election connections"),
    APACHE("fastleader.*", "election timing"),
    APACHE("multiAddress.*", "several addresses"),
    APACHE("leader.*", "synchronising learners"),
    APACHE("learner.*", "synchronising learners"),
    APACHE("follower.*", "sockets between servers"),
    APACHE("ssl.client.keyStore.*", "certificates of clients"),
    APACHE("metricsProvider.*", "the provider's JVM metrics and threads"),
    APACHE("jvm.pause.*", "monitoring of the JVM"),
    APACHE("log.*", "log files"),
    APACHE("root.logger", "log files"),
    APACHE("snapSizeLimitInKb", "log files"),
    APACHE("preAllocSize", "log files"),
    APACHE("txnLogSizeLimitInKb", "log files"),
    APACHE("commitLogCount", "synchronising learners"),
    APACHE("snapshotSizeFactor", "synchronising learners"),
    APACHE("flushDelay", "batches of the log"),
    APACHE("maxWriteQueuePollTime", "batches of the log"),
    APACHE("maxBatchSize", "batches of the log"),
    APACHE("snapshot.*", "snapshot files"),
    APACHE("maxResponseCacheSize", "caches"),
    APACHE("maxGetChildrenResponseCacheSize", "caches"),
    APACHE("watchManagerName", "classes"),
    APACHE("watcherClean*", "threads"),
    APACHE("maxInProcessingDeadWatchers", "threads"),
    APACHE("bitHashCacheSize", "caches"),
    APACHE("messageTracker.*", "the tracking of messages between servers, for debugging"),
    APACHE("pathStats.*", "statistics of paths"),
    APACHE("observerMaster.sizeLimit", "synchronising learners"),
    APACHE("leaderConnectDelayDuringRetryMs", "sockets between servers"),
    APACHE("forward_learner_requests_to_commit_processor_disabled", "threads"),
    APACHE("test.allowDiscontinuousProposals", "checks of proposals"),
    APACHE("largeRequestMaxBytes", "requests above largeRequestThreshold"),
    APACHE("nio.*", "threads"),
    APACHE("netty.*", "Netty"),
    APACHE("serverCnxnFactory", "classes"),
    APACHE("admin.httpVersion", "Jetty"),
    APACHE("audit.*", "audit log"),
    APACHE("jute.maxbuffer.extrasize", "buffers"),
    APACHE("jaasLoginRenew", "renewal of Kerberos tickets"),
    APACHE("kerberos.minReLoginTimeMs", "renewal of Kerberos tickets"),
    APACHE("kerberos.shutdownTimeoutMs", "renewal of Kerberos tickets"),
    APACHE("kinit", "renewal of Kerberos tickets"),
    APACHE("commitProcessor.*", "threads"),
    APACHE("intBufferStartingSizeBytes", "buffers"),
    APACHE("outstandingChanges.*", "buffers"),
    APACHE("ensembleAuthName", "classes"),
    APACHE("java.*", "the JVM"),
    APACHE("javax.*", "the JVM"),
    APACHE("jdk.*", "the JVM"),
    APACHE("sun.*", "the JVM"),
    APACHE("com.sun.*", "the JVM"),
};
enum { N_OPTIONS = sizeof options / sizeof options[0] };

const struct conf_option *conf_options(size_t *n)
{
    *n = N_OPTIONS;
    return options;
}

const char *conf_similar_key(const char *key)
{
    static const char *const members[] = {"server.N", "group.N", "weight.N"};
    const char *words[N_OPTIONS + 4], *bare = conf_plain_key(key);
    size_t n = 0;
    for (size_t i = 0; i < N_OPTIONS; i++)
        if (!strchr(options[i].key, '*')) words[n++] = options[i].key;
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) words[n++] = members[i];
    words[n] = NULL;
    return nearest_word(bare, words);
}

static bool matches(const char *pattern, const char *key)
{
    if (*pattern != *key && *pattern != '*') return false; /* each line of a file is compared with all patterns */
    size_t n = strlen(pattern);
    return pattern[n - 1] == '*' ? strncmp(pattern, key, n - 1) == 0 : strcmp(pattern, key) == 0;
}

const struct conf_option *conf_option_find(const char *key)
{
    const char *bare = conf_plain_key(key);
    for (size_t i = 0; i < N_OPTIONS; i++)
        if (matches(options[i].key, options[i].flags & PROPERTY ? bare : key)) return &options[i];
    return NULL;
}
