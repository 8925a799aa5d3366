/* SASL DIGEST-MD5 with GNU SASL.
 *
 * GNU SASL is one library with the mechanism built in, a handle for each server, and a session of about a kilobyte for
 * each client during authentication. It accepts hashed passwords: the server stores only H(user:realm:password), and
 * overwrites the rest after it has read the JAAS file. The alternative was Cyrus SASL. It has global state (one
 * `sasl_server_init()` per process, its allocator and mutexes), loads the mechanism at run time as a plugin (Debian's
 * libsasl2-modules, which may be missing; another path under Homebrew), and would ask for plain passwords through
 * auxprop.
 *
 * The server writes the challenge in the form of Java's server (realm, nonce, charset, algorithm, in this order), and
 * checks `digest-uri` and realm. The library does not compare responses in constant time. This is safe, because each
 * response is valid for one nonce only. SASL is optional: a server built with `--without-sasl` reports an error and
 * exits if a JAAS file is configured. */
#ifdef HAVE_CONFIG_H
#include "config.h"
#endif
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/secret.h"
#include "base/xalloc.h"
#include "secure/sasl_mechanism.h"
#include "secure/sasl_message.h"
#include "secure/sasl_users.h"

#ifdef HAVE_GSASL

#include "secure/digest_library.h"

static const char mechanism[] = "DIGEST-MD5";
static struct digest_library gsasl; /* The first call of side_new() fills it. */

struct digest_side {
    Gsasl *lib;
    const struct sasl_names *names;
    bool server;
    struct sasl_users users; /* on a server */
    char *user, *password;   /* on a client */
};

enum digest_step { STEP_BEGIN, STEP_GREETED, STEP_CHALLENGED };

struct digest_exchange {
    const struct digest_side *side;
    Gsasl_session *session; /* NULL: it cannot start */
    enum digest_step step;
};

static void side_free(void *side)
{
    struct digest_side *s = side;
    gsasl.done(s->lib);
    sasl_users_free(&s->users);
    if (s->password) secret_clear(s->password, strlen(s->password));
    free(s->user);
    free(s->password);
    free(s);
}

/* Callback of GNU SASL: provides the property `what`. */
static int answer(Gsasl *lib, Gsasl_session *session, Gsasl_property what)
{
    const struct digest_side *s = gsasl.callback_hook_get(lib);
    const char *user = gsasl.property_fast(session, GSASL_AUTHID), *realm = gsasl.property_fast(session, GSASL_REALM);
    const struct sasl_user *known;
    const char *give = NULL;
    switch (what) {
    case GSASL_REALM: give = s->server ? s->names->host : NULL; break;
    case GSASL_SERVICE: give = s->names->service; break;
    case GSASL_HOSTNAME: give = s->names->host; break;
    case GSASL_AUTHID: give = s->user; break;
    case GSASL_PASSWORD: give = s->password; break;
    case GSASL_DIGEST_MD5_HASHED_PASSWORD:
        if (s->server && user && realm && strcmp(realm, s->names->host) == 0 &&
            (known = sasl_user_find(&s->users, user)))
            give = known->hash;
        break;
    default: break;
    }
    if (!give) return GSASL_NO_CALLBACK;
    (void)gsasl.property_set(session, what, give);
    return GSASL_OK;
}

static struct digest_side *side_new(const struct sasl_names *names, bool server, char **why)
{
    if (!gsasl.init && !digest_library_load(&gsasl, why)) return NULL;

    Gsasl *lib = NULL;
    int rc = gsasl.init(&lib);
    if (rc != GSASL_OK || !(server ? gsasl.server_support_p(lib, mechanism) : gsasl.client_support_p(lib, mechanism))) {
        fail_with(why, "SASL: GNU SASL %s: %s; install a version with DIGEST-MD5", gsasl.check_version(NULL),
                  rc != GSASL_OK ? gsasl.strerror(rc) : "built without DIGEST-MD5");
        if (rc == GSASL_OK) gsasl.done(lib);
        return NULL;
    }
    struct digest_side *s = xcalloc(1, sizeof *s);
    s->lib = lib;
    s->names = names;
    s->server = server;
    gsasl.callback_hook_set(lib, s);
    gsasl.callback_set(lib, answer);
    return s;
}

void *digest_server_new(const struct jaas *section, const struct sasl_names *names, const char *super_password,
                        char **why)
{
    struct digest_side *s = side_new(names, true, why);
    if (!s) return NULL;
    if (sasl_users_take(&s->users, section, names->host, super_password)) return s;
    fail_with(why, "SASL: DIGEST-MD5 requires MD5, which OpenSSL on this system does not provide; disable FIPS mode");
    side_free(s);
    return NULL;
}

void *digest_client_new(const struct jaas *section, const struct sasl_names *names, char **why)
{
    const char *user = jaas_find(section, "username"), *password = jaas_find(section, "password");
    if (!user || !password) {
        fail_with(why, "%s: no username and password; only DigestLoginModule is supported", section->place);
        return NULL;
    }
    struct digest_side *s = side_new(names, false, why);
    if (!s) return NULL;
    s->user = xstrdup(user);
    s->password = xstrdup(password);
    return s;
}

static void *begin(void *side, const char *host)
{
    (void)host;
    struct digest_exchange *x = xcalloc(1, sizeof *x);
    const struct digest_side *s = x->side = side;
    int rc = s->server ? gsasl.server_start(s->lib, mechanism, &x->session)
                       : gsasl.client_start(s->lib, mechanism, &x->session);
    if (rc != GSASL_OK) x->session = NULL;
    return x;
}

/* Runs one step of the library with the message m, which may be NULL, and appends the library's reply to out. */
static int lib_step(struct digest_exchange *x, const struct sasl_message *m, struct bytes *out)
{
    struct bytes tidy = {0};
    char *text = NULL;
    size_t len = 0;
    if (m) sasl_message_put(m, &tidy);
    int rc = gsasl.step(x->session, (const char *)tidy.data, tidy.len, &text, &len);
    if (rc == GSASL_OK || rc == GSASL_NEEDS_MORE) bytes_put(out, text, len);
    gsasl.free(text);
    bytes_free(&tidy);
    return rc;
}

/* Appends the challenge in exactly the form of Java's server. Its other directives are the defaults. */
static enum sasl_result challenge(struct digest_exchange *x, struct bytes *out)
{
    struct bytes text = {0};
    struct sasl_message m = {0};
    bool good = lib_step(x, NULL, &text) == GSASL_NEEDS_MORE && sasl_message_read(&m, bytes_slice(&text)) &&
                m.value[SASL_NONCE].len > 0;
    if (good)
        bytes_printf(out, "realm=\"%s\",nonce=\"%.*s\",charset=utf-8,algorithm=md5-sess", x->side->names->host,
                     SLICE_ARG(m.value[SASL_NONCE]));
    sasl_message_free(&m);
    bytes_free(&text);
    x->step = STEP_CHALLENGED;
    return good ? SASL_CONTINUES : SASL_REFUSED;
}

/* Checks the service and realm of a response, which the library does not do: a response that was made for another
 * service proves nothing here. */
static bool is_for_us(const struct sasl_message *m, const struct sasl_names *names)
{
    char uri[64];
    static const enum sasl_directive needed[] = {SASL_USERNAME, SASL_NONCE, SASL_CNONCE, SASL_NC, SASL_RESPONSE};
    for (size_t i = 0; i < sizeof needed / sizeof needed[0]; i++)
        if (slice_is_null(m->value[needed[i]])) return false;
    snprintf(uri, sizeof uri, "%s/%s", names->service, names->host);
    return slice_equal(m->value[SASL_REALM], slice_str(names->host)) && sasl_message_has(m, SASL_URI, uri) &&
           (slice_is_null(m->value[SASL_QOP]) || sasl_message_has(m, SASL_QOP, "auth")) &&
           (slice_is_null(m->value[SASL_CHARSET]) || sasl_message_has(m, SASL_CHARSET, "utf-8"));
}

static enum sasl_result server_step(struct digest_exchange *x, struct slice token, struct bytes *out,
                                    struct sasl_outcome *outcome)
{
    if (x->step == STEP_BEGIN) return challenge(x, out); /* the client's first token is ignored, as by Java's server */
    struct sasl_message m = {0};
    bool good = sasl_message_read(&m, token) && is_for_us(&m, x->side->names) && lib_step(x, &m, out) == GSASL_OK;
    sasl_message_free(&m);
    if (!good) return SASL_REFUSED;
    const char *name = gsasl.property_fast(x->session, GSASL_AUTHID);
    outcome->user = xstrdup(name ? name : "");
    return SASL_DONE;
}

static enum sasl_result client_step(struct digest_exchange *x, struct slice token, struct bytes *out)
{
    if (x->step == STEP_BEGIN) { /* the server sends the first message with content */
        x->step = STEP_GREETED;
        return SASL_CONTINUES;
    }
    struct sasl_message m = {0};
    int rc = GSASL_AUTHENTICATION_ERROR;
    if (sasl_message_read(&m, token)) {
        bool final = x->step == STEP_CHALLENGED;
        m.value[SASL_QOP] = SLICE_NULL; /* qop auth, which every server supports */
        if (final ? m.value[SASL_RSPAUTH].len > 0
                  : m.value[SASL_NONCE].len > 0 && sasl_message_has(&m, SASL_ALGORITHM, "md5-sess"))
            rc = lib_step(x, &m, out);
        x->step = STEP_CHALLENGED;
    }
    sasl_message_free(&m);
    return rc == GSASL_OK ? SASL_DONE : rc == GSASL_NEEDS_MORE ? SASL_CONTINUES : SASL_REFUSED;
}

static enum sasl_result step(void *exchange, struct slice token, struct bytes *out, struct sasl_outcome *outcome)
{
    struct digest_exchange *x = exchange;
    if (!x->session) return SASL_REFUSED;
    return x->side->server ? server_step(x, token, out, outcome) : client_step(x, token, out);
}

static void end(void *exchange)
{
    struct digest_exchange *x = exchange;
    if (x->session) gsasl.finish(x->session);
    free(x);
}

const struct sasl_mechanism sasl_digest = {
    .free = side_free, .begin = begin, .step = step, .end = end, .doubts = "wrong user or password"};

#else

const struct sasl_mechanism sasl_digest = {0};

static void *not_there(char **why)
{
    fail_with(why,
              "SASL: this program was built without GNU SASL; install the library (Debian: libgsasl-dev, Homebrew: "
              "gsasl) and rebuild");
    return NULL;
}

void *digest_server_new(const struct jaas *section, const struct sasl_names *names, const char *super_password,
                        char **why)
{
    (void)section;
    (void)names;
    (void)super_password;
    return not_there(why);
}

void *digest_client_new(const struct jaas *section, const struct sasl_names *names, char **why)
{
    (void)section;
    (void)names;
    return not_there(why);
}

#endif
