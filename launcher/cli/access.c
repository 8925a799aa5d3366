/* Prints the settings with which clients connect to a cluster. */
#include "launcher/cli/access.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/secret.h"
#include "base/xalloc.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/cluster/security/kerberos.h"
#include "launcher/cluster/security/security.h"
#include "launcher/protocol/event_line.h"
#include "launcher/system/plain_path.h"
#include "launcher/terminal/talk.h"
#include "secure/jaas.h"

/* The settings of a client. The paths are absolute. */
struct client_settings {
    const char *connect;
    bool tls, hostnames;
    char *ca, *cert, *key;
    char *user, *password; /* for SASL DIGEST-MD5; otherwise NULL */
    /* For Kerberos; otherwise NULL. service: the principal of the servers. */
    char *krb5_conf, *keys, *tickets, *service;
    char *plain; /* the folder of these files as a path for Java, see plain_path() */
};

/* Reads the user for SASL. A damaged file is reported, and the client then connects without SASL. */
static void read_user(struct client_settings *c, const char *jaas)
{
    char *why = NULL;
    struct jaas j;
    int rc = jaas_read(&j, jaas, "Client", &why);
    const char *user = rc == 0 ? jaas_find(&j, "username") : NULL, *password = user ? jaas_find(&j, "password") : NULL;
    if (password) c->user = xstrdup(user);
    if (password) c->password = xstrdup(password);
    if (rc < 0) talk_fail(EXIT_FAILED, why);
    jaas_free(&j);
}

static void take_kerberos(struct client_settings *c, const char *dir)
{
    c->krb5_conf = xasprintf("%s/" KERBEROS_CONF, dir);
    c->keys = xasprintf("%s/" KERBEROS_KEYS, dir);
    c->tickets = xasprintf("FILE:%s/" KERBEROS_TICKETS, dir);
    c->service = kerberos_service(dir);
}

static struct client_settings client_of(const struct access *a)
{
    struct topology t;
    topology_load(&t, a->dir);
    struct client_settings c = {.connect = a->connect, .tls = t.tls != TLS_MODE_NONE, .hostnames = t.hostnames};
    char *jaas = xasprintf("%s/" SECURITY_FOLDER "/client-jaas.conf", a->dir);
    if (t.sasl) read_user(&c, jaas);
    free(jaas);
    if (t.kerberos) take_kerberos(&c, a->dir);
    topology_free(&t);
    c.ca = xasprintf("%s/" SECURITY_FOLDER "/ca.pem", a->dir);
    c.cert = xasprintf("%s/" SECURITY_FOLDER "/client.crt", a->dir);
    c.key = xasprintf("%s/" SECURITY_FOLDER "/client.key", a->dir);
    if (c.tls || c.user || c.krb5_conf) c.plain = plain_path(a->dir);
    return c;
}

static void client_end(struct client_settings *c)
{
    free(c->ca);
    free(c->cert);
    free(c->key);
    free(c->plain);
    free(c->krb5_conf);
    free(c->keys);
    free(c->tickets);
    free(c->service);
    free(c->user);
    if (c->password) secret_clear(c->password, strlen(c->password));
    free(c->password);
}

/* Passes a property to take() whose value is the path of a file of the cluster. */
static void take_file(const struct client_settings *c, access_variable *take, void *arg, const char *key,
                      const char *name)
{
    char *path = xasprintf("%s/" SECURITY_FOLDER "/%s", c->plain, name);
    take(arg, key, path);
    free(path);
}

/* Passes each system property of Apache's Java client to take(). */
static void java_properties(const struct client_settings *c, access_variable *take, void *arg)
{
    if (c->user) {
        take_file(c, take, arg, "java.security.auth.login.config", "client-jaas.conf");
        take(arg, "zookeeper.fips-mode", "false"); /* otherwise the client refuses DIGEST-MD5 */
    }
    if (c->krb5_conf) {
        take_file(c, take, arg, "java.security.krb5.conf", "krb5.conf");
        take_file(c, take, arg, "java.security.auth.login.config", "client-kerberos-jaas.conf");
        take(arg, "zookeeper.server.principal", c->service);
    }
    if (!c->tls) return;
    take(arg, "zookeeper.client.secure", "true");
    take(arg, "zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
    take_file(c, take, arg, "zookeeper.ssl.trustStore.location", "ca.pem");
    take_file(c, take, arg, "zookeeper.ssl.keyStore.location", "client.pem");
}

void access_properties(const struct access *a, access_variable *take, void *arg)
{
    struct client_settings c = client_of(a);
    java_properties(&c, take, arg);
    client_end(&c);
}

/* --- environment variables --- */

static void put_flag(void *bytes, const char *key, const char *value)
{
    struct bytes *b = bytes;
    bytes_printf(b, "%s-D%s=%s", b->len ? " " : "", key, value);
}

enum { TLS = 1, SASL = 2, KERBEROS = 4 };

/* The variables that depend on the security of a cluster. */
static const struct {
    const char *name;
    unsigned only;
} dependent[] = {
    {"ZOOKEEPER_CA", TLS},          {"ZOOKEEPER_CERT", TLS},
    {"ZOOKEEPER_KEY", TLS},         {"ZOOKEEPER_USER", SASL},
    {"ZOOKEEPER_PASSWORD", SASL},   {"KRB5_CONFIG", KERBEROS},
    {"KRB5CCNAME", KERBEROS},       {"ZOOKEEPER_PRINCIPAL", KERBEROS},
    {"ZOOKEEPER_KEYTAB", KERBEROS}, {"CLIENT_JVMFLAGS", TLS | SASL | KERBEROS},
};

/* Passes the variables that a shell has from the `env` of another cluster, and that this one does not replace. Users
 * may set the same names themselves: a variable is of a cluster if it or CLIENT_JVMFLAGS contains the cluster's path.
 */
static void pass_stale(unsigned replaced, access_variable *take, void *arg)
{
    const char *dir = getenv("PSEUDO_CLUSTER_DIR"), *flags = getenv("CLIENT_JVMFLAGS");
    if (!dir || !*dir) return;
    bool all = flags && plain_path_in(flags, dir);
    for (size_t i = 0; i < sizeof dependent / sizeof *dependent; i++) {
        const char *value = getenv(dependent[i].name);
        if (value && !(dependent[i].only & replaced) && (all || plain_path_in(value, dir)))
            take(arg, dependent[i].name, NULL);
    }
}

static void unset(void *arg, const char *name, const char *value)
{
    (void)arg;
    (void)value;
    unsetenv(name);
}

static void set_variable(void *arg, const char *name, const char *value)
{
    (void)arg;
    if (value)
        setenv(name, value, 1);
    else
        unsetenv(name);
}

void access_export(const struct access *a)
{
    access_variables(a, set_variable, NULL);
}

void access_forget(void)
{
    pass_stale(0, unset, NULL);
}

/* Passes a variable that is a list, with one more element at its end. The user's own elements stay. */
static void pass_extended(const char *name, char separator, const char *element, access_variable *take, void *arg)
{
    const char *before = getenv(name);
    char *value = !before || !*before       ? xstrdup(element)
                  : strstr(before, element) ? xstrdup(before)
                                            : xasprintf("%s%c%s", before, separator, element);
    take(arg, name, value);
    free(value);
}

/* Passes the variables with which programs resolve the names of the servers. They have no effect on other names, so
 * they are not removed for another cluster. */
static void pass_resolver(access_variable *take, void *arg)
{
    char *library = hostnames_library();
    if (library) pass_extended("LD_PRELOAD", ':', library, take, arg);
    pass_extended("GODEBUG", ',', "netdns=cgo", take, arg); /* otherwise Go resolves names without the C library */
    free(library);
}

/* Passes the name for all servers with its port. dir: the cluster's folder; NULL if it has no host names. */
static void pass_headless(const char *dir, access_variable *take, void *arg)
{
    char *headless = dir ? hostnames_read_headless(dir) : NULL;
    if (headless || getenv("ZOOKEEPER_HEADLESS")) take(arg, "ZOOKEEPER_HEADLESS", headless);
    free(headless);
}

void access_variables(const struct access *a, access_variable *take, void *arg)
{
    static const char *const names[] = {"ZOOKEEPER_CONNECT", "ZK_HOSTS", "ZOOKEEPER_HOSTS"};
    struct client_settings c = client_of(a);
    struct bytes flags = {0};
    pass_stale((c.tls ? TLS : 0) | (c.user ? SASL : 0) | (c.krb5_conf ? KERBEROS : 0), take, arg);
    char *connect = c.hostnames ? hostnames_connect(a->connect) : xstrdup(a->connect);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) take(arg, names[i], connect);
    free(connect);
    take(arg, "PSEUDO_CLUSTER_DIR", a->dir);
    if (c.hostnames || getenv("ZOOKEEPER_ADDRESSES")) take(arg, "ZOOKEEPER_ADDRESSES", c.hostnames ? a->connect : NULL);
    pass_headless(c.hostnames ? a->dir : NULL, take, arg);
    if (c.hostnames) pass_resolver(take, arg);
    if (c.tls) {
        take(arg, "ZOOKEEPER_CA", c.ca);
        take(arg, "ZOOKEEPER_CERT", c.cert);
        take(arg, "ZOOKEEPER_KEY", c.key);
    }
    if (c.user) {
        take(arg, "ZOOKEEPER_USER", c.user);
        take(arg, "ZOOKEEPER_PASSWORD", c.password);
    }
    if (c.krb5_conf) {
        take(arg, "KRB5_CONFIG", c.krb5_conf);
        take(arg, "KRB5CCNAME", c.tickets);
        take(arg, "ZOOKEEPER_PRINCIPAL", KERBEROS_CLIENT);
        take(arg, "ZOOKEEPER_KEYTAB", c.keys);
    }
    java_properties(&c, put_flag, &flags);
    if (flags.len) {
        take(arg, "CLIENT_JVMFLAGS", bytes_text(&flags));
    }
    bytes_free(&flags);
    client_end(&c);
}

/* --- snippets --- */

/* Appends a string literal. JSON's syntax is valid in all of these languages. */
static void put_literal(struct bytes *b, const char *text)
{
    json_t *word = word_json(text);
    char *literal = json_dumps(word, JSON_ENCODE_ANY);
    bytes_printf(b, "%s", literal);
    free(literal);
    json_decref(word);
}

/* Appends the servers as elements of a list. */
static void put_servers(struct bytes *b, const char *connect)
{
    char *copy = xstrdup(connect), *rest = copy;
    for (char *server; (server = strsep(&rest, ","));) {
        put_literal(b, server);
        if (rest) bytes_printf(b, ", ");
    }
    free(copy);
}

/* Appends code in which @ca@ and the other names below stand for settings, as string literals. */
static void put_code(struct bytes *b, const struct client_settings *c, const char *code)
{
    const struct {
        const char *name, *value;
    } settings[] = {{"connect@", c->connect}, {"ca@", c->ca},          {"cert@", c->cert},
                    {"key@", c->key},         {"user@", c->user},      {"password@", c->password},
                    {"krb5@", c->krb5_conf},  {"tickets@", c->tickets}};
    enum { SETTINGS = sizeof settings / sizeof *settings };
    for (const char *at; (at = strchr(code, '@')); code = strchr(at + 1, '@') + 1) {
        bytes_put(b, code, (size_t)(at - code));
        size_t i = 0;
        while (i < SETTINGS && strncmp(at + 1, settings[i].name, strlen(settings[i].name)) != 0) i++;
        if (i < SETTINGS)
            put_literal(b, settings[i].value);
        else
            put_servers(b, c->connect); /* @servers@ */
    }
    bytes_printf(b, "%s", code);
}

/* Explains in the code that these clients cannot authenticate with SASL, and names what works. */
static void put_without_user(struct bytes *b, const struct client_settings *c, const char *clients)
{
    if (c->user || c->krb5_conf)
        bytes_printf(b, "// %s not support %s; use the scheme digest in ACLs, or a client for Java or Python.\n",
                     clients, c->krb5_conf ? "Kerberos" : "SASL");
}

static void put_argument(void *bytes, const char *key, const char *value)
{
    bytes_printf(bytes, "-D%s=%s\n", key, value);
}

static void put_java(struct bytes *b, const struct client_settings *c)
{
    bytes_printf(b, "# An argument file for java (java @FILE ...). Connect string: %s\n", c->connect);
    java_properties(c, put_argument, b);
}

static void put_python(struct bytes *b, const struct client_settings *c)
{
    if (c->krb5_conf)
        put_code(b, c, "import os\n\nos.environ[\"KRB5_CONFIG\"] = @krb5@\nos.environ[\"KRB5CCNAME\"] = @tickets@\n\n");
    put_code(b, c, "from kazoo.client import KazooClient\n\nzk = KazooClient(\n    hosts=@connect@,\n");
    if (c->tls) put_code(b, c, "    use_ssl=True,\n    ca=@ca@,\n    certfile=@cert@,\n    keyfile=@key@,\n");
    if (c->user)
        put_code(b, c,
                 "    sasl_options={\"mechanism\": \"DIGEST-MD5\", \"username\": @user@, \"password\": @password@},\n");
    if (c->krb5_conf)
        put_code(b, c, "    sasl_options={\"mechanism\": \"GSSAPI\"},  # needs pure-sasl and the module kerberos\n");
    put_code(b, c, ")\n");
}

static void put_go(struct bytes *b, const struct client_settings *c)
{
    put_without_user(b, c, "go-zookeeper does");
    bytes_printf(b, "import (\n%s\t\"time\"\n\n\t\"github.com/go-zookeeper/zk\"\n)\n\n",
                 c->tls ? "\t\"crypto/tls\"\n\t\"crypto/x509\"\n\t\"net\"\n\t\"os\"\n" : "");
    put_code(b, c, "func connect() (*zk.Conn, <-chan zk.Event, error) {\n");
    if (c->tls)
        put_code(b, c,
                 "\tca, err := os.ReadFile(@ca@)\n"
                 "\tif err != nil {\n\t\treturn nil, nil, err\n\t}\n"
                 "\tcert, err := tls.LoadX509KeyPair(@cert@, @key@)\n"
                 "\tif err != nil {\n\t\treturn nil, nil, err\n\t}\n"
                 "\tauthorities := x509.NewCertPool()\n"
                 "\tauthorities.AppendCertsFromPEM(ca)\n"
                 "\tconfig := &tls.Config{RootCAs: authorities, Certificates: []tls.Certificate{cert}}\n"
                 "\tdial := func(network, address string, timeout time.Duration) (net.Conn, error) {\n"
                 "\t\treturn tls.DialWithDialer(&net.Dialer{Timeout: timeout}, network, address, config)\n"
                 "\t}\n");
    put_code(b, c, "\treturn zk.Connect([]string{@servers@}, 10*time.Second");
    put_code(b, c, c->tls ? ", zk.WithDialer(dial))\n}\n" : ")\n}\n");
}

/* Node's ZooKeeper clients do not support TLS, so the snippet forwards their connections. */
static void put_node(struct bytes *b, const struct client_settings *c)
{
    put_without_user(b, c, "ZooKeeper clients for Node.js do");
    if (!c->tls) {
        put_code(b, c, "const connect = async () => @connect@;\n");
        return;
    }
    put_code(
        b, c,
        "// ZooKeeper clients for Node.js do not support TLS. connect() opens a local port for each server, forwards\n"
        "// its connections through TLS, and returns the connect string for the client.\n"
        "const fs = require('node:fs');\nconst net = require('node:net');\nconst tls = require('node:tls');\n\n"
        "const options = {\n"
        "  ca: fs.readFileSync(@ca@),\n"
        "  cert: fs.readFileSync(@cert@),\n"
        "  key: fs.readFileSync(@key@),\n"
        "};\n\n"
        "const forward = (server) => new Promise((resolve, reject) => {\n"
        "  const { hostname: host, port } = new URL(`tcp://${server}`);\n"
        "  const listener = net.createServer((plain) => {\n"
        "    const secure = tls.connect({ ...options, host: host.replace(/[[\\]]/g, ''), port });\n"
        "    plain.on('error', () => secure.destroy()).on('close', () => secure.destroy());\n"
        "    secure.on('error', () => plain.destroy()).on('close', () => plain.destroy());\n"
        "    plain.pipe(secure).pipe(plain);\n"
        "  });\n"
        "  listener.on('error', reject);\n"
        "  listener.listen(0, '127.0.0.1', () => resolve(`127.0.0.1:${listener.address().port}`));\n"
        "  listener.unref();\n"
        "});\n\n"
        "const connect = async () => (await Promise.all([@servers@].map(forward))).join(',');\n");
}

static const struct {
    const char *language;
    void (*put)(struct bytes *b, const struct client_settings *c);
} snippets[] = {{"java", put_java}, {"python", put_python}, {"go", put_go}, {"node", put_node}};

enum { SNIPPETS = sizeof snippets / sizeof *snippets };

bool access_knows(const char *language)
{
    for (size_t i = 0; i < SNIPPETS; i++)
        if (strcmp(snippets[i].language, language) == 0) return true;
    return false;
}

void access_snippet(struct bytes *b, const struct access *a, const char *language)
{
    struct client_settings c = client_of(a);
    for (size_t i = 0; i < SNIPPETS; i++)
        if (strcmp(snippets[i].language, language) == 0) snippets[i].put(b, &c);
    client_end(&c);
}
