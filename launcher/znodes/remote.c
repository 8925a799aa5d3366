/* Opens a client session to a server that another program started, and authenticates it. */
#include "launcher/znodes/remote.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/znodes/remote_inner.h"
#include "os/files/text.h"
#include "wire/membership.h"

enum {
    SESSION_WITHIN_MS = 5000, /* timeout for opening a session */
    SESSION_TIMEOUT_MS = 30000,
    CLOSE_WITHIN_MS = 1000
};

/* --- a session --- */

struct remote *remote_open(const char *name, const char *host, uint16_t port, const struct remote_auth *auth,
                           char **why)
{
    char *address = endpoint_text(host, port);
    const char *wrong;
    struct zk_config config = {.hosts = address, .timeout = SESSION_TIMEOUT_MS, .read_only = true, .own = true};
    struct zk *zk = zk_open(&config, &wrong);
    struct zk_answer granted = {0};
    int32_t err = ZK_BAD_ARGUMENTS;
    if (!zk) *why = xasprintf("%s (%s): %s", name, address, wrong);
    for (size_t i = 0; zk && auth && i < auth->n; i++)
        zk_auth(zk, auth->list[i].scheme, slice_str(auth->list[i].secret), NULL, NULL);
    if (zk) zk_exists(zk, "/", NULL, zk_answer_take, &granted);
    if (zk) err = zk_await_within(zk, &granted, SESSION_WITHIN_MS);
    if (err == ZK_NO_AUTH) err = ZK_OK; /* the ACL of the root is only checked within a session */
    if (zk && err != ZK_OK) {
        if (granted.done) zk_explain_problem(zk);
        const char *problem = zk_problem(zk);
        *why = zk_state(zk) == ZK_STATE_AUTH_FAILED
                   ? xasprintf("%s (%s) rejected a credential of --auth", name, address)
               : *problem && granted.done ? xasprintf("%s cannot be read: %s", name, problem)
                                          : xasprintf("%s (%s) cannot be read: no session could be opened within %d s",
                                                      name, address, SESSION_WITHIN_MS / 1000);
        zk_abandon(zk);
    }
    zk_answer_free(&granted);
    free(address);
    if (err != ZK_OK) return NULL;
    struct remote *r = xcalloc(1, sizeof *r);
    *r = (struct remote){.name = xstrdup(name), .zk = zk};
    return r;
}

void remote_close(struct remote *r)
{
    if (!r) return;
    if (r->zk) zk_close(r->zk, CLOSE_WITHIN_MS);
    free(r->name);
    free(r);
}

char *remote_config(const char *host, uint16_t port)
{
    char *why = NULL, *text = NULL;
    struct remote *r = remote_open("it", host, port, NULL, &why);
    struct zk_answer a = {0};
    free(why);
    if (!r) return NULL;
    zk_get(r->zk, "/zookeeper/config", NULL, zk_answer_take, &a);
    if (zk_await(r->zk, &a) == ZK_OK) text = xasprintf("%.*s", SLICE_ARG(a.reply.data));
    zk_answer_free(&a);
    remote_close(r);
    return text;
}

/* --- credentials --- */

static bool take_credential(struct remote_auth *a, const char *text, size_t len, const char *where, char **why)
{
    const char *colon = memchr(text, ':', len);
    if (!colon || colon == text) {
        *why = xasprintf("%s is not SCHEME:CREDENTIAL, for example digest:joe:secret", where);
        return false;
    }
    a->list = xrealloc(a->list, (a->n + 1) * sizeof *a->list);
    a->list[a->n++] =
        (struct remote_credential){.scheme = xasprintf("%.*s", (int)(colon - text), text),
                                   .secret = xasprintf("%.*s", (int)(len - (size_t)(colon - text) - 1), colon + 1)};
    return true;
}

bool remote_auth_take(struct remote_auth *a, const char *text, char **why)
{
    if (*text != '@') return take_credential(a, text, strlen(text), "the value of --auth", why);
    struct bytes file;
    bool ok = text_read(&file, text + 1, "credentials file", why) == 0;
    struct slice rest = bytes_slice(&file), line;
    for (int number = 1; ok && text_line(&rest, &line); number++) {
        char *where = xasprintf("line %d of %s", number, text + 1);
        if (line.len > 0 && *line.p != '#') ok = take_credential(a, (const char *)line.p, (size_t)line.len, where, why);
        free(where);
    }
    text_free(&file);
    return ok;
}

bool remote_auth_from_env(struct remote_auth *a, char **why)
{
    const char *text = getenv("PSEUDO_CLUSTER_AUTH");
    if (!text || !*text) return true;
    return *text == '@' ? remote_auth_take(a, text, why)
                        : take_credential(a, text, strlen(text), "PSEUDO_CLUSTER_AUTH", why);
}

void remote_auth_free(struct remote_auth *a)
{
    for (size_t i = 0; i < a->n; i++) {
        free(a->list[i].scheme);
        memset(a->list[i].secret, 0, strlen(a->list[i].secret));
        free(a->list[i].secret);
    }
    free(a->list);
    *a = (struct remote_auth){0};
}
