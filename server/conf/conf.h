/* The configuration in zoo.cfg: a table of options, the list of servers, and myid. Used by the server and the launcher.
 * Source of the rules: QuorumPeerConfig.java, ServerConfig.java (3.8.0); docs/apache/admin.md 1,
 * docs/apache/election.md 1.
 *
 * The table (table.c) contains the options of zkserver, those that Apache ZooKeeper has and that have no effect here,
 * and those that concern only Apache's program. The parser, `conf`, the admin page of system properties, the sample and
 * the lists in the manual (`make update`) are generated from it. A new option is a row, a field and a line
 * in the sample. */
#ifndef SERVER_CONF_H
#define SERVER_CONF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/membership.h"
#include "zab/config.h"

/* The environment variable with the default address for all ports, for containers whose zoo.cfg cannot be edited. */
#define CONF_LISTEN "ZOO_LISTEN"

/* Environment variables with options for the JVM, as for zkServer.sh: each -Dzookeeper.KEY=VALUE counts as a line of
 * zoo.cfg. The last one takes precedence. */
#define CONF_SERVER_FLAGS "SERVER_JVMFLAGS"
#define CONF_FLAGS        "JVMFLAGS"

/* The values of an option that may be given several times, such as superUser.1, superUser.2. */
struct conf_list {
    char **items; /* terminated by NULL; NULL if the list is empty */
    size_t n;
};

/* A key store or a trust store. */
struct conf_store {
    char *location, *password, *password_path, *type;
};

/* The settings of TLS for clients (ssl.*) or between servers (ssl.quorum.*). Strings are "" if not set. */
struct conf_tls {
    char *key_store, *key_password, *key_password_path, *key_type;
    char *trust_store, *trust_password, *trust_password_path, *trust_type;
    /* Other stores for one direction; "" if they are the same. */
    struct conf_store client_key;   /* presented by this server when it connects */
    struct conf_store server_trust; /* verifies those that connect to this server */
    char *client_auth, *protocol, *protocols, *ciphers;
    bool verify_hosts, verify_clients, reload;
    bool crl, ocsp; /* reject revoked certificates */
};

/* A line that Apache ZooKeeper ignores or rejects (portability.h). Further ones are not reported. */
enum { CONF_DIFFERENCES_MOST = 20 };
struct conf_difference {
    int line;
    char *text; /* "KEY: ...", without a newline */
};

/* The content of a zoo.cfg. Strings are never NULL, except where noted. The conf owns everything. */
struct conf {
    char *path;
    /* The options, one field for each. */
    struct core_config core;       /* the settings of the core; conf owns its texts. init_limit: 0 if missing */
    char *data_dir, *data_log_dir; /* as written; relative paths refer to the current directory */
    int32_t extra_client_port;     /* 0: none */
    int32_t client_port;           /* 0: any free port, or none if !serves_plain */
    char *client_address;          /* "" if not set: loopback only */
    int32_t max_client_cnxns;      /* per client address; below 1: no limit */
    int32_t max_cnxns;             /* all clients; 0: no limit */
    int32_t outstanding_max;       /* limit for requests in progress in the ensemble */
    int32_t max_buffer;            /* largest client frame in bytes */
    int32_t purge_keep;
    int64_t purge_ms; /* 0: never */
    char *whitelist;
    char *guarantees;      /* core.weak as text */
    int32_t start_wait_ms; /* time before the server opens its ports */
    bool force_sync;
    int32_t fsync_warning_ms;
    bool standalone_enabled, quorum_on_all_ips, digest_enabled;
    bool local_sessions; /* core.local_sessions is false if standalone */
    int32_t sessionless_ms;
    char *super_digest; /* "" if not set */
    char *digest_algorithm;
    char *peer_type;
    int peer_type_line; /* 0 or less if the file does not set peerType */
    char *dynamic_file; /* file with the list of servers; "" if they are in zoo.cfg */
    int32_t election_alg;
    int32_t connect_ms;    /* timeout for connecting to another server */
    int32_t observer_port; /* below 1: observers connect to the leader */
    /* TLS and authentication of clients; strings are "" if not set */
    int32_t secure_port; /* 0: any free port, or none if !serves_secure */
    char *secure_address;
    bool port_unification;
    int32_t handshakes_max; /* below 1: no limit */
    struct conf_tls tls;
    char *tls_provider;
    char *x509_super, *jaas_file, *jaas_section, *super_password, *sasl_super, *any_sasl_user;
    struct conf_list sasl_supers, providers;
    bool require_sasl, enforce_auth;
    char *krb5_conf, *auth_to_local;
    bool remove_host, remove_realm; /* from the principals of Kerberos */
    bool fips_mode;                 /* no DIGEST-MD5 */
    char *enforce_schemes;
    /* TLS between servers. quorum_supplier is not supported. */
    struct conf_tls quorum_tls;
    bool ssl_quorum;     /* connect to other servers with TLS */
    bool quorum_unified; /* accept connections of other servers with and without TLS */
    bool quorum_names;   /* a server that connects may have a certificate for the host name of a member */
    int32_t quorum_detect_ms;
    char *quorum_supplier;
    /* SASL between servers */
    bool quorum_sasl;                  /* verify servers that authenticate */
    bool quorum_sasl_learner;          /* authenticate to other servers */
    bool quorum_sasl_required;         /* reject servers that do not authenticate */
    char *quorum_login, *quorum_users; /* sections of the JAAS file */
    char *quorum_principal;            /* Kerberos: that of the other servers */
    bool canonical_hosts;              /* Kerberos: principals contain the names of the other servers' addresses */
    bool admin_enabled, admin_port_given;
    char *admin_address; /* "" if not set */
    int32_t admin_port;  /* 0: any free port */
    char *admin_url;     /* begins with a slash */
    int32_t admin_idle_ms, admin_interval;
    bool admin_unified, admin_https; /* accept HTTPS beside HTTP, or only HTTPS; with the key store of quorum_tls */
    bool admin_client_auth;          /* clients need a certificate for HTTPS */
    bool admin_snapshot, admin_restore, admin_zxid, forwarded;
    char *metrics_provider, *metrics_host; /* "" if not set */
    int32_t metrics_port;                  /* 0: any free port */
    int32_t metrics_https_port;            /* -1: no HTTPS; equal to metrics_port: both at one port */
    bool metrics_port_given;
    struct conf_tls metrics_tls;
    bool metrics_client_auth; /* clients need a certificate for HTTPS */
    /* Derived values. */
    const char *list;             /* the file with the list of servers: path or dynamic_file */
    struct membership membership; /* the list of servers; its version is 0 unless it is part of dynamic_file's name */
    bool serves_plain, serves_secure; /* there is a client port, a TLS client port; conf_take_id() may set them */
    bool knows_digest, knows_sasl, knows_x509; /* the available authentication schemes */
    struct conf_list enforced; /* a client must authenticate by one of these schemes; empty: not required */
    int64_t myid;              /* set by conf_take_id(); 1 if standalone without myid */
    /* This server's entry; NULL before conf_take_id(), and if standalone without an entry. */
    const struct membership_server *self;
    struct membership former; /* contains self if the active configuration does not; see conf/change.h */
    int64_t filed_version;    /* version of the configuration in the files */
    bool client_address_given, secure_address_given; /* zoo.cfg or a server line sets the address for clients */
    bool client_listed, secure_listed;               /* this server's line sets the port */
    char *listen;                                    /* conf_process.listen, or NULL */
    char *text;                                      /* the content of the file, with secrets masked */
    char **warnings; /* ignored settings and their places, one line each, without a newline */
    char **notes;    /* like warnings, but of no interest to most users */
    /* The first of the warnings about a line that is missing from the list of servers, because its key is repeated or
     * contains an invisible character; or NULL. */
    const char *list_slip;
    struct conf_difference differences[CONF_DIFFERENCES_MOST];
    size_t n_warnings, n_notes, n_differences;
};

/* Reads and checks a file. Settings that are missing in the file are taken from the variables CONF_SERVER_FLAGS and
 * CONF_FLAGS. c need not be initialised. Returns 0, or -1 with one line in *why: the place, the cause and the fix.
 * Call conf_free() in both cases. */
int conf_read(struct conf *c, const char *path, char **why);
/* Like conf_read(), for text in memory and without the variables. path names it in messages. */
int conf_parse(struct conf *c, const char *path, const char *text, size_t len, char **why);

/* The surroundings of a server that runs in another process. Each member may be NULL. */
struct conf_process {
    const char *folder;                        /* its current directory, which is put before a relative dynamic_file */
    const char *server_flags, *flags, *listen; /* its variables CONF_SERVER_FLAGS, CONF_FLAGS and CONF_LISTEN */
};

/* These read a file or a text as such a server does. */
int conf_read_for(struct conf *c, const char *path, const struct conf_process *p, char **why);
int conf_parse_for(struct conf *c, const char *path, struct slice text, const struct conf_process *p, char **why);
void conf_free(struct conf *c);

/* Makes c the configuration of server sid. Afterwards client_port and client_address are the ones to listen on, and
 * $ZOO_LISTEN is the default address for clients, TLS clients, admin pages and metrics. Fails if the server is not
 * listed, or if its line contradicts clientPort. Returns 0, or -1 with one line in *why. */
int conf_take_id(struct conf *c, int64_t sid, char **why);
/* Adds a line to the warnings, and takes ownership of it. */
void conf_warn(struct conf *c, char *line);
/* Reads <dataDir>/myid and calls conf_take_id(). A missing file is an error unless standalone. */
int conf_take_myid(struct conf *c, char **why);

/* --- the option table: server/conf/table.c --- */

enum conf_type {
    CONF_INT,     /* a decimal number from min to max */
    CONF_COUNTER, /* a decimal number below 2^32; the field is uint32_t */
    CONF_SPAN,    /* a duration in hours, or with a unit; the field is int64_t, in ms */
    CONF_REAL,    /* a decimal fraction from min to max */
    CONF_BOOL,    /* true or false */
    CONF_FALSE,   /* "false" is false, anything else true */
    CONF_YES,     /* "yes" is true, anything else false */
    CONF_NO,      /* "no" is false, anything else true */
    CONF_STRING,
    CONF_ADDRESS, /* an IP address or a host name; the field has no brackets */
    CONF_CHOICE,  /* one of the words at the beginning of help, separated by '|' */
    CONF_LIST,    /* the key ends with '*': struct conf_list, one value for each key */
    CONF_UNUSED,  /* an option of Apache without effect here; a warning is printed unless the value is fallback */
    CONF_REFUSED, /* an option of Apache that cannot safely be ignored; any value but fallback is an error */
    CONF_APACHE,  /* an internal setting of Apache's server; accepted, and logged at level debug */
};

/* Apache starts with any value of a Java property. Therefore, a value that is not a number means the default, a number
 * outside the range means the nearest one, and a truth value that is not "true" means false. Each causes a warning. */
enum {
    CONF_PROPERTY = 1, /* a Java property in Apache: the key may have the prefix "zookeeper." */
    CONF_SECRET = 2,   /* the value is never shown */
    CONF_BOUNDED = 4,  /* a number outside the range is an error, also for a Java property */
    CONF_LENIENT = 8,  /* any value is accepted like that of a Java property, because Apache often does not use it */
};

struct conf_option {
    const char *key; /* UNUSED and APACHE: a '*' at the end matches any rest */
    enum conf_type type;
    /* In struct conf. Type of the field: int32_t for INT, double for REAL, bool for BOOL, FALSE, YES and NO, char * for
     * STRING, ADDRESS and CHOICE, struct conf_list for LIST. */
    size_t offset;
    int32_t min, max;
    const char *fallback; /* the default value; "" if there is none */
    const char *help;
    int flags;
};

const struct conf_option *conf_options(size_t *n);
/* Returns the row for a key in a file, or NULL if Apache does not have the option either. */
const struct conf_option *conf_option_find(const char *key);
/* Checks a value without the other lines of a file. Returns 0, or -1 with the cause and the fix in *why. */
int conf_option_check(const struct conf_option *o, const char *value, char **why);
/* Appends the value of an option in the syntax of zoo.cfg; nothing if it is not set, "***" for a secret. Returns false
 * if the key has no field. */
bool conf_value(const struct conf *c, const char *key, struct bytes *value);

#endif
