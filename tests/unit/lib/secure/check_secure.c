/* Tests of JAAS files, of both sides of a DIGEST-MD5 exchange, and of the format in which Java writes the subjects of
 * certificates. */
#include "config.h" /* HAVE_GSASL */

#include <openssl/x509.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/secure.h"
#include "secure/authority.h"
#include "secure/kerberos_user.h"
#include "secure/sasl.h"
#include "secure/sasl_message.h"
#include "secure/sasl_users.h"
#include "secure/tls_jks.h"
#include "secure/x509_name.h"
#include "tests/lib/unit.h"

/* --- JAAS --- */

static char *why;
static struct jaas j;

static int parse(const char *text)
{
    return jaas_parse(&j, "jaas.conf", "Server", text, strlen(text), &why);
}

CASE("secure", NULL, NULL)

TEST(a_section_is_found_and_read)
{
    ck_assert_int_eq(
        parse("// first\nClient { a.B required x=\"1\"; };\n/* two\n lines */\nServer {\n a.DigestLoginModule "
              "required\n user_bob=\"b o b\"\n user_super=admin\n;\n c.D optional user_eve='\\\"\\n\\101';\n};\n"),
        0);
    ck_assert_str_eq(j.module, "a.DigestLoginModule");
    ck_assert_uint_eq(j.count, 3);
    ck_assert_str_eq(jaas_find(&j, "user_bob"), "b o b");
    ck_assert_str_eq(jaas_find(&j, "user_super"), "admin");
    ck_assert_str_eq(jaas_find(&j, "user_eve"), "\"\nA");
    ck_assert_ptr_null(jaas_find(&j, "x"));
    jaas_free(&j);
}

TEST(a_file_may_lack_the_section)
{
    ck_assert_int_eq(parse(""), 1);
    ck_assert_int_eq(parse("Client { a.B required; };"), 1);
    jaas_free(&j);
}

/* Each error has the line, and none contains a value. */
TEST(what_is_wrong_is_said_without_secrets)
{
    static const struct {
        const char *text, *where;
    } cases[] = {
        {"Server", "jaas.conf:1: "},
        {"Server {", "jaas.conf:1: "},
        {"Server { };", "jaas.conf:1: "},
        {"Server {\n a.B\n x=secret; };", "jaas.conf:3: "},
        {"Server { a.B required x; };", "jaas.conf:1: "},
        {"Server { a.B required x=; };", "jaas.conf:1: "},
        {"Server { a.B required x=\"secret\" }", "jaas.conf:1: "},
        {"Server { a.B required x=\"secret\"; }", "jaas.conf:1: "},
        {"Server { a.B required x=\"secret\n\"; };", "jaas.conf:1: "},
        {"\n\n/* secret", "jaas.conf:3: "},
        {"Server { a.B required x=\"sec${ret}\"; };", "jaas.conf:1: "},
        {"Server { a.B required x=\"secret\"; }; Server { a.B required; };", "jaas.conf:1: "},
        {"Client { a.B required x=%; };", "jaas.conf:1: "},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        ck_assert_msg(parse(cases[i].text) == -1, "%s", cases[i].text);
        ck_assert_msg(strncmp(why, cases[i].where, strlen(cases[i].where)) == 0, "%s: %s", cases[i].text, why);
        ck_assert_ptr_null(strstr(why, "secret"));
        jaas_free(&j);
    }
}

TEST(a_file_that_is_not_there)
{
    ck_assert_int_eq(jaas_read(&j, "/nowhere/jaas.conf", "Server", &why), -1);
    ck_assert_ptr_nonnull(strstr(why, "/nowhere/jaas.conf: "));
    jaas_free(&j);
}

/* --- DIGEST-MD5 --- */

#ifdef HAVE_GSASL
enum { HAS_GSASL = true };
#else
enum { HAS_GSASL = false };
#endif

static struct sasl *server_for(const struct sasl_names *names, const char *options, const char *super_password)
{
    char *text = NULL;
    struct bytes b = {0};
    bytes_printf(&b, "Server { a.DigestLoginModule required %s; };", options);
    bytes_u8(&b, 0);
    text = (char *)b.data;
    ck_assert_int_eq(parse(text), 0);
    struct sasl *s = sasl_server_new(&j, names, super_password, &why);
    jaas_free(&j);
    bytes_free(&b);
    return s;
}

static struct sasl *server_of(const char *options, const char *super_password)
{
    return server_for(&sasl_names_clients, options, super_password);
}

static struct sasl *client_for(const struct sasl_names *names, const char *user, const char *password)
{
    char text[256];
    snprintf(text, sizeof text, "Server { a.DigestLoginModule required username=\"%s\" password=\"%s\"; };", user,
             password);
    ck_assert_int_eq(parse(text), 0);
    struct sasl *s = sasl_client_new(&j, names, NULL, &why);
    jaas_free(&j);
    return s;
}

/* Returns the authenticated user, or NULL if the client was rejected. Client and server must agree. */
static const char *proves_for(const struct sasl_names *names, struct sasl *server, const char *user,
                              const char *password)
{
    static char proven[64];
    struct sasl *client = client_for(names, user, password);
    struct sasl_exchange *s = sasl_exchange_new(server, NULL), *c = sasl_exchange_new(client, NULL);
    struct bytes down = {0}, up = {0};
    ck_assert_int_eq(sasl_exchange_step(c, SLICE_OF(""), &up), SASL_CONTINUES);
    ck_assert_uint_eq(bytes_waiting(&up), 0);
    ck_assert_int_eq(sasl_exchange_step(s, bytes_slice(&up), &down), SASL_CONTINUES);
    ck_assert_int_eq(sasl_exchange_step(c, bytes_slice(&down), &up), SASL_CONTINUES);
    bytes_clear(&down);
    enum sasl_result r = sasl_exchange_step(s, bytes_slice(&up), &down);
    snprintf(proven, sizeof proven, "%s", sasl_exchange_user(s));
    if (r == SASL_DONE) {
        bytes_clear(&up);
        ck_assert_int_eq(sasl_exchange_step(c, bytes_slice(&down), &up), SASL_DONE);
    } else {
        ck_assert_int_eq(r, SASL_REFUSED);
        ck_assert_uint_eq(bytes_waiting(&down), 0);
        ck_assert_str_eq(proven, "");
    }
    ck_assert_int_eq(sasl_exchange_step(s, SLICE_OF(""), &down), SASL_REFUSED); /* a second response is rejected */
    sasl_exchange_free(s);
    sasl_exchange_free(c);
    sasl_free(client);
    bytes_free(&down);
    bytes_free(&up);
    return r == SASL_DONE ? proven : NULL;
}

static const char *proves(struct sasl *server, const char *user, const char *password)
{
    return proves_for(&sasl_names_clients, server, user, password);
}

TEST_IF(the_password_proves_the_user, HAS_GSASL, "the build has no GNU SASL")
{
    struct sasl *s = server_of("user_bob=\"b\" user_super=\"s\" user_eve=\"\" other=\"o\"", "");
    ck_assert_ptr_nonnull(s);
    ck_assert_str_eq(proves(s, "bob", "b"), "bob");
    ck_assert_str_eq(proves(s, "super", "s"), "super");
    ck_assert_ptr_null(proves(s, "bob", "s"));
    ck_assert_ptr_null(proves(s, "other", "o"));
    ck_assert_ptr_null(proves(s, "Bob", "b"));
    sasl_free(s);
    s = server_of("user_bob=\"b\" user_super=\"s\"", "t");
    ck_assert_ptr_null(proves(s, "super", "s"));
    ck_assert_str_eq(proves(s, "super", "t"), "super");
    ck_assert_str_eq(proves(s, "bob", "b"), "bob");
    sasl_free(s);
}

/* A response that was made for one service must not authenticate to the other. */
TEST_IF(clients_and_servers_authenticate_separately, HAS_GSASL, "the build has no GNU SASL")
{
    struct sasl *s = server_for(&sasl_names_quorum, "user_bob=\"b\"", "");
    ck_assert_ptr_nonnull(s);
    ck_assert_str_eq(proves_for(&sasl_names_quorum, s, "bob", "b"), "bob");
    ck_assert_ptr_null(proves(s, "bob", "b"));
    sasl_free(s);
}

TEST_IF(sections_without_a_supported_mechanism, HAS_GSASL, "the build has no GNU SASL")
{
    ck_assert_int_eq(parse("Server { a.B required user_bob=\"b\"; };"), 0);
    ck_assert_ptr_null(sasl_server_new(&j, &sasl_names_clients, "", &why));
    ck_assert(strncmp(why, j.place, strlen(j.place)) == 0);
    ck_assert_ptr_null(sasl_client_new(&j, &sasl_names_clients, NULL, &why));
    ck_assert(strncmp(why, j.place, strlen(j.place)) == 0);
    jaas_free(&j);
}

/* RFC 2831, 2.1.2.1: names that ISO 8859-1 can encode are hashed in that encoding. MD5("\xfc:zk-sasl-md5:\xe9"). */
TEST(names_and_passwords_are_hashed_narrow)
{
    struct sasl_users u;
    ck_assert_int_eq(parse("Server { a.B required user_\xc3\xbc=\"\xc3\xa9\" user_w=\"\xe2\x82\xac\" user_w=\"x\"; };"),
                     0);
    ck_assert(sasl_users_take(&u, &j, "zk-sasl-md5", ""));
    jaas_free(&j);
    ck_assert_str_eq(sasl_user_find(&u, "\xc3\xbc")->hash, "028d703fd4464f730790c2841299c52c");
    ck_assert_ptr_eq(sasl_user_find(&u, "w"), &u.list[2]); /* the later of two entries */
    ck_assert_str_ne(u.list[1].hash, u.list[2].hash);
    ck_assert_ptr_null(sasl_user_find(&u, "v"));
    sasl_users_free(&u);
}

static bool message(struct sasl_message *m, const char *text)
{
    return sasl_message_read(m, slice_str(text));
}

TEST(messages_are_read_and_written_anew)
{
    struct sasl_message m;
    struct bytes out = {0};
    ck_assert(
        message(&m, " ,realm=\"a\", other=\"x,y\",NC = 1 ,username=\"x,\\\"y\\\\z\\q\",realm=\"b\",nonce=\"\",,"));
    ck_slice_eq(m.value[SASL_USERNAME], "x,\"y\\zq");
    ck_slice_eq(m.value[SASL_REALM], "a");
    ck_slice_eq(m.value[SASL_NONCE], "");
    ck_assert(slice_is_null(m.value[SASL_URI]));
    ck_assert(sasl_message_has(&m, SASL_REALM, "A") && !sasl_message_has(&m, SASL_REALM, "b"));
    ck_assert(!sasl_message_has(&m, SASL_URI, ""));
    sasl_message_put(&m, &out);
    ck_slice_eq(bytes_slice(&out), "username=\"x,\\\"y\\\\zq\",realm=\"a\",nonce=\"\",nc=1");
    bytes_free(&out);
    sasl_message_free(&m);
}

/* A fuzzer found a value with characters that need quotes, which was written without them. */
TEST(what_is_no_token_is_quoted)
{
    struct sasl_message m;
    struct bytes out = {0};
    ck_assert(message(&m, "qop=\"auth,auth-int\",algorithm=\"b\\\"\",charset=\"\",nc=\"1\""));
    sasl_message_put(&m, &out);
    ck_slice_eq(bytes_slice(&out), "nc=1,qop=\"auth,auth-int\",charset=\"\",algorithm=\"b\\\"\"");
    bytes_free(&out);
    sasl_message_free(&m);
}

TEST(malformed_messages)
{
    static const char *const bad[] = {"",
                                      "a",
                                      "=a",
                                      "a=",
                                      "a=\"b",
                                      "a=\"b\\",
                                      "a=\"b\"c",
                                      "a=b c",
                                      "a=\"b\n\"",
                                      "nc=1,nc=1",
                                      "a=\"b\"(realm=\"c\"",
                                      "a;b=c",
                                      "a=\x01"};
    struct sasl_message m;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        ck_assert_msg(!message(&m, bad[i]), "%s", bad[i]);
        sasl_message_free(&m);
    }
    struct bytes long_one = {0};
    bytes_printf(&long_one, "a=\"");
    while (bytes_waiting(&long_one) < 4096) bytes_u8(&long_one, 'x');
    long_one.data[4095] = '"';
    ck_assert(sasl_message_read(&m, bytes_slice(&long_one)));
    sasl_message_free(&m);
    bytes_u8(&long_one, ',');
    ck_assert(!sasl_message_read(&m, bytes_slice(&long_one)));
    sasl_message_free(&m);
    bytes_free(&long_one);
}

/* GNU SASL 2.2 would end the process if it parsed this response itself. */
TEST_IF(a_response_without_realm_and_charset, HAS_GSASL, "the build has no GNU SASL")
{
    struct sasl *s = server_of("user_bob=\"b\"", "");
    ck_assert_ptr_nonnull(s);
    struct sasl_exchange *x = sasl_exchange_new(s, NULL);
    struct sasl_message m;
    struct bytes out = {0}, token = {0};
    ck_assert_int_eq(sasl_exchange_step(x, SLICE_OF(""), &out), SASL_CONTINUES);
    ck_assert(sasl_message_read(&m, bytes_slice(&out)));
    bytes_printf(
        &token,
        "username=\"bob\",nonce=\"%.*s\",nc=00000001,cnonce=\"a\",digest-uri=\"zookeeper/zk-sasl-md5\",response=%s",
        SLICE_ARG(m.value[SASL_NONCE]), "0123456789abcdef0123456789abcdef");
    ck_assert_int_eq(sasl_exchange_step(x, bytes_slice(&token), &out), SASL_REFUSED);
    sasl_message_free(&m);
    sasl_exchange_free(x);
    sasl_free(s);
    bytes_free(&out);
    bytes_free(&token);
}

/* --- Kerberos --- */

static void maps(const char *rules, bool without_host, bool without_realm, const char *principal, const char *user)
{
    struct kerberos_rules *r = kerberos_rules_new(rules, "HERE", without_host, without_realm, &why);
    ck_assert_msg(r, "%s", why);
    char *found = kerberos_user(r, principal);
    if (!user)
        ck_assert_ptr_null(found);
    else
        ck_assert_str_eq(found, user);
    free(found);
    kerberos_rules_free(r);
}

TEST(principals_become_users)
{
    maps("DEFAULT", false, false, "bob@HERE", "bob@HERE");
    maps("DEFAULT", true, true, "bob/host@HERE", "bob");
    maps("DEFAULT", true, false, "bob/host@HERE", "bob@HERE");
    maps("DEFAULT", false, true, "bob/host@HERE", "bob/host");
    maps("DEFAULT", true, true, "bob/host@THERE", "bob/host@THERE"); /* no rule applies */
    maps("DEFAULT", true, true, "bob", "bob");
    maps("DEFAULT", true, true, "a/b/c@HERE", NULL);
    maps(" RULE:[1:$1@$0](.*@THERE)s/@.*// DEFAULT", true, true, "bob@THERE", "bob");
    maps("RULE:[2:$1-$2]s/o/0/g", true, true, "bob/hoo@THERE", "b0b-h00");
    maps("RULE:[2:$1-$2]s/o/0/ DEFAULT", true, true, "bob/hoo@THERE", "b0b-hoo");
    maps("RULE:[2:$1](b)", true, true, "bob/host@HERE", "bob/host@HERE"); /* the whole name must match */
    maps("RULE:[1:$1]s/(b)(o)/$2\\$$1/", true, true, "bob@HERE", "o$bb");
    maps("RULE:[1:$1@$0] DEFAULT", true, true, "bob@HERE", "bob@HERE"); /* the result is no simple name */
    maps("RULE:[1:$2] DEFAULT", true, true, "bob@HERE", "bob@HERE");
}

TEST(rules_that_are_malformed)
{
    static const char *const bad[] = {"x",
                                      "RULE:",
                                      "RULE:[a:b]",
                                      "RULE:[1:$1",
                                      "RULE:[1:$1](",
                                      "RULE:[1:$1]((a)s/a/b/",
                                      "RULE:[1:$1]s/a",
                                      "RULE:[1:$1]s/a/b",
                                      "DEFAULT,"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        ck_assert_msg(!kerberos_rules_new(bad[i], "HERE", true, true, &why), "%s", bad[i]);
}

/* Writes a key table with one key for zookeeper/localhost@HERE, and returns a server that uses it. path: a template for
 * mkstemp(). */
static struct sasl *kerberos_server(char *path)
{
    static const uint8_t key[32];
    char text[256];
    struct bytes entry = {0}, file = {0};
    bytes_printf(&entry, "%c%c%c%cHERE%c%czookeeper%c%clocalhost", 0, 2, 0, 4, 0, 9, 0, 9);
    bytes_i32(&entry, 1);                 /* type of the name */
    bytes_i32(&entry, 0);                 /* time */
    bytes_put(&entry, "\1\0\22\0\40", 5); /* version 1, AES-256, 32 bytes */
    bytes_put(&entry, key, sizeof key);
    bytes_put(&file, "\5\2", 2);
    bytes_i32(&file, (int32_t)entry.len);
    bytes_put(&file, entry.data, entry.len);
    int fd = mkstemp(path);
    ck_assert(write(fd, file.data, file.len) == (ssize_t)file.len);
    close(fd);
    snprintf(text, sizeof text,
             "Server { a.Krb5LoginModule required useKeyTab=true storeKey=true keyTab=\"%s\" "
             "principal=\"zookeeper/localhost@HERE\"; };",
             path);
    ck_assert_int_eq(parse(text), 0);
    struct sasl *s = sasl_server_new(&j, &sasl_names_clients, "", &why);
    ck_assert_msg(s || strstr(why, "Debian: lib"), "%s", why);
    jaas_free(&j);
    bytes_free(&entry);
    bytes_free(&file);
    return s;
}

TEST(hostile_tokens_of_kerberos)
{
    static uint8_t large[200000];
    char path[] = "/tmp/check_secure-XXXXXX";
    struct sasl *s = kerberos_server(path);
    const struct slice tokens[] = {SLICE_OF(""), SLICE_OF("x"), SLICE_OF("\x60\x82\xff\xff\x06\x09"),
                                   slice_of(large, 60000), slice_of(large, sizeof large)};
    for (size_t i = 0; s && i < sizeof tokens / sizeof tokens[0]; i++) { /* NULL: the library is missing */
        struct sasl_exchange *x = sasl_exchange_new(s, NULL);
        struct bytes out = {0};
        ck_assert_int_eq(sasl_exchange_step(x, tokens[i], &out), SASL_REFUSED);
        ck_assert_int_eq(sasl_exchange_step(x, tokens[i], &out), SASL_REFUSED);
        ck_assert_uint_eq(bytes_waiting(&out), 0);
        ck_assert_str_ne(sasl_exchange_problem(x), "");
        ck_assert_str_eq(sasl_exchange_user(x), "");
        sasl_exchange_free(x);
        bytes_free(&out);
    }
    sasl_free(s);
    unlink(path);
}

/* --- subjects --- */

static const char *subject(const char *const (*parts)[2], size_t n, int type, int set)
{
    static struct bytes b;
    X509_NAME *name = X509_NAME_new();
    for (size_t i = 0; i < n; i++)
        ck_assert_int_eq(X509_NAME_add_entry_by_txt(name, parts[i][0], type, (const unsigned char *)parts[i][1], -1, -1,
                                                    i > 0 ? set : 0),
                         1);
    bytes_clear(&b);
    ck_assert(x509_name_put(&b, name));
    bytes_u8(&b, 0);
    X509_NAME_free(name);
    return (const char *)b.data;
}

static const char *one(const char *type, const char *value)
{
    const char *const part[][2] = {{type, value}};
    return subject(part, 1, MBSTRING_UTF8, 0);
}

TEST(subjects_as_java_writes_them)
{
    static const char *const some[][2] = {{"C", "US"}, {"O", "Example, Inc"}, {"CN", "alice"}};
    ck_assert_str_eq(subject(some, 3, MBSTRING_UTF8, 0), "CN=alice,O=Example\\, Inc,C=US");
    ck_assert_str_eq(subject(some, 3, MBSTRING_UTF8, -1), "C=US+O=Example\\, Inc+CN=alice");
    ck_assert_str_eq(subject(some, 0, MBSTRING_UTF8, 0), "");
    ck_assert_str_eq(one("CN", " #a=b+c<d>;\"e\\ "), "CN=\\ \\#a\\=b\\+c\\<d\\>\\;\\\"e\\\\\\ ");
    ck_assert_str_eq(one("CN", "  "), "CN=\\ \\ ");
    ck_assert_str_eq(one("CN", "Z\xc3\xbcrich \xf0\x9f\x98\x80"), "CN=Z\xc3\xbcrich \xf0\x9f\x98\x80");
    ck_assert_str_eq(one("UID", "b"), "UID=b");
    ck_assert_str_eq(one("DC", "b"), "DC=b");
    ck_assert_str_eq(one("street", "b"), "STREET=b");
    ck_assert_str_eq(one("serialNumber", "7"), "2.5.4.5=#130137");
    ck_assert_str_eq(one("emailAddress", "a@b"), "1.2.840.113549.1.9.1=#1603614062");
    static const char *const bad[][2] = {{"CN", "a\xff"
                                                "b\xc3"}};
    ck_assert_str_eq(subject(bad, 1, V_ASN1_T61STRING, 0), "CN=a\xef\xbf\xbd"
                                                           "b\xef\xbf\xbd");
}

/* --- JKS --- */

/* Returns the result of reading a store, and how many certificates it has. */
static enum jks_result load(const struct bytes *store, const char *password, int *certs, EVP_PKEY **key)
{
    struct tls_material m = {.certs = sk_X509_new_null()};
    enum jks_result result = jks_load(&m, bytes_slice(store), password);
    *certs = sk_X509_num(m.certs);
    if (m.key) ck_assert_int_eq(X509_check_private_key(sk_X509_value(m.certs, 0), m.key), 1);
    *key = m.key;
    tls_material_free(&m);
    return result;
}

TEST(jks_stores_are_written_and_read)
{
    struct bytes p12 = {0}, trust = {0};
    struct issued i;
    int certs;
    EVP_PKEY *key;
    struct authority *a = authority_new("ca", 1, &why);
    ck_assert_int_eq(authority_put_trust(a, "p\xc3\xa4ss", &p12, &trust, &why), 0);
    ck_assert_int_eq(authority_issue(a, &(struct certificate){.name = "alice", .days = 1}, "p\xc3\xa4ss", &i, &why), 0);
    ck_assert(jks_is(bytes_slice(&i.jks)) && jks_is(bytes_slice(&trust)));
    ck_assert_int_eq(load(&i.jks, "p\xc3\xa4ss", &certs, &key), JKS_READ);
    ck_assert(key && certs == 2);
    ck_assert_int_eq(load(&i.jks, "pass", &certs, &key), JKS_NOT_OPENED);
    ck_assert_int_eq(load(&trust, "p\xc3\xa4ss", &certs, &key), JKS_READ);
    ck_assert(!key && certs == 1);
    issued_free(&i);
    authority_free(a);
    bytes_free(&p12);
    bytes_free(&trust);
}

/* --- client properties --- */

TEST(a_clients_properties)
{
    struct secure *s = zk_secure_new();
    struct tls_context *tls;
    struct sasl *sasl;
    ck_assert(secure_take(s, "zookeeper.ssl.keyStore.location", "/nowhere.pem"));
    ck_assert(!secure_take(s, "zookeeper.ssl.unknown", "x"));
    ck_assert_int_eq(secure_open(s, &tls, &sasl, &why), 0);
    ck_assert(!tls && !sasl); /* the client is not secure, so the properties are ignored */
    secure_take_flags(s, " -Xmx1g  -Dzookeeper.client.secure=TRUE -D -Dx\n-Dclient.secure2=1 ");
    ck_assert_int_eq(secure_open(s, &tls, &sasl, &why), -1);
    ck_assert_ptr_nonnull(strstr(why, "ssl.keyStore.location: /nowhere.pem: "));
    ck_assert_int_eq(secure_take_option(s, "--tls-ca", NULL), -1);
    ck_assert_int_eq(secure_take_option(s, "-tls-ca", "/x"), 2);
    ck_assert_int_eq(secure_take_option(s, "--tls", "/x"), 1);
    ck_assert_int_eq(secure_take_option(s, "-server", "/x"), 0);
    ck_assert_int_eq(secure_take_option(s, "-Dzookeeper.client.secure=false", NULL), 1);
    ck_assert_int_eq(secure_open(s, &tls, &sasl, &why), 0);
    ck_assert_int_eq(secure_take_file(s, "/nowhere", &why), -1);
    zk_secure_free(s);
}

UNIT("secure")
