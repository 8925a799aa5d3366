/* The lines of zoo.cfg that zkserver accepts, and that Apache ZooKeeper ignores or rejects. A test with such a line can
 * pass here and fail in production. Source: QuorumPeerConfig.java (3.10), which turns each key that it does not know
 * into the system property zookeeper.KEY. docs/reference/differences.md lists the lines. Pure. */
#ifndef SERVER_CONF_PORTABILITY_H
#define SERVER_CONF_PORTABILITY_H

#include <stdbool.h>

#define CONF_PREFIX "zookeeper."

/* These two lines are wrong only together with the rest of their file. */
#define CONF_APACHE_NEEDS_SERVERS                                                                                      \
    "Apache ZooKeeper does not start with standaloneEnabled=false and no server.N line; add the servers, or remove "   \
    "this line"
#define CONF_APACHE_NEEDS_PORT                                                                                         \
    "Apache ZooKeeper does not start with clientPortAddress and no clientPort; add clientPort, or remove this line"

/* Returns the key without CONF_PREFIX, which is a part of `key`. */
const char *conf_plain_key(const char *key);
/* Returns true if the system property of a setting has no CONF_PREFIX, so that no line of zoo.cfg can set it. */
bool conf_is_bare_property(const char *plain_key);

/* Returns a sentence with a remedy if Apache ZooKeeper ignores this key in zoo.cfg, although the setting has an effect
 * in zkserver. Otherwise returns NULL. The caller frees the sentence. */
char *conf_ignored_by_apache(const char *key);
/* Returns the value of a setting in Apache ZooKeeper 3.9 if nothing sets it; "" if the setting is unknown. */
const char *conf_apache_default(const char *plain_key);
/* Returns true if both texts give the setting the same value, such as 0x400 and 1024. */
bool conf_same_value(const char *plain_key, const char *a, const char *b);

/* Returns a sentence like that of conf_ignored_by_apache() if Apache ZooKeeper does not start with this line, although
 * zkserver ignores it, or if Apache ZooKeeper ignores a part of the value. */
char *conf_rejected_by_apache(const char *key, const char *value);

#endif
