/* The settings with which clients connect to a cluster, as environment variables and as code for each language. */
#ifndef LAUNCHER_ACCESS_H
#define LAUNCHER_ACCESS_H

#include "base/bytes.h"

/* dir: the cluster's folder. connect: its connect string. Both are borrowed. */
struct access {
    const char *dir, *connect;
};

typedef void access_variable(void *arg, const char *name, const char *value);
/* Passes each environment variable to take(). The values exist only during the call. The value is NULL if this process
 * has the variable from another cluster, and it has to be removed. */
void access_variables(const struct access *a, access_variable *take, void *arg);
/* Sets and removes these variables in this process. */
void access_export(const struct access *a);

/* Removes the variables from this process that `env` has set for a cluster with TLS, SASL or Kerberos. */
void access_forget(void);

/* Passes each system property of Apache's Java client to take(). */
void access_properties(const struct access *a, access_variable *take, void *arg);

/* The languages, for messages. */
#define ACCESS_LANGUAGES "java, python, go or node"
bool access_knows(const char *language);
/* Appends the snippet for one of these languages. */
void access_snippet(struct bytes *b, const struct access *a, const char *language);

#endif
