/* Lets open tabs find the page again after `down` and `up`.
 *
 * The port of the page and a secret remain in run/ui.json, which only the user can read. The token in the address is
 * another one in each run, because a tab that is reloaded after `down` sends it to the port, where another program may
 * listen by then. For the same reason, a tab never sends the secret. It sends a random nonce, and receives the new
 * token encrypted with the secret. */
#include <assert.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/ui/ui_private.h"

enum { SIGNATURE = 32 }; /* bytes of an HMAC-SHA256 */

static char *path_in(const char *dir)
{
    return xasprintf("%s/run/ui.json", dir);
}

bool rejoin_fits(const char *text)
{
    return strlen(text) == REJOIN_HEX && strspn(text, "0123456789abcdef") == REJOIN_HEX;
}

bool rejoin_read(struct rejoin *r, const char *dir)
{
    char *path = path_in(dir);
    json_t *file = json_load_file(path, 0, NULL);
    int64_t port = field_number(file, "port", 0);
    const char *secret = field_string(file, "secret");
    bool ok = port > 0 && port <= UINT16_MAX && rejoin_fits(secret);
    if (ok) {
        r->port = (int)port;
        memcpy(r->secret, secret, sizeof r->secret);
    }
    json_decref(file);
    free(path);
    return ok;
}

bool rejoin_write(const struct rejoin *r, const char *dir)
{
    char *path = path_in(dir);
    unlink(path);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    free(path);
    if (fd < 0) return false;
    bool ok = dprintf(fd, "{\"port\":%d,\"secret\":\"%s\"}\n", r->port, r->secret) > 0;
    return close(fd) == 0 && ok;
}

static void sign(const struct rejoin *r, const char *text, unsigned char signature[SIGNATURE])
{
    unsigned len = 0;
    const unsigned char *done =
        HMAC(EVP_sha256(), r->secret, REJOIN_HEX, (const unsigned char *)text, strlen(text), signature, &len);
    assert(done && len == SIGNATURE);
}

static void put_hex(char *to, const unsigned char *bytes, size_t n)
{
    for (size_t i = 0; i < n; i++) snprintf(to + 2 * i, 3, "%02x", bytes[i]);
}

/* The reply to a page that reconnects. */
struct rejoin_reply {
    const char *token, *proof;
};

json_t *rejoin_answer(const struct rejoin *r, const char *nonce, const char *token)
{
    unsigned char signature[SIGNATURE], hidden[REJOIN_BYTES];
    char hidden_hex[REJOIN_HEX + 1], proof[2 * SIGNATURE + 1];
    assert(rejoin_fits(nonce) && rejoin_fits(token));
    char *text = xasprintf("token %s", nonce);
    sign(r, text, signature);
    free(text);
    for (size_t i = 0; i < sizeof hidden; i++) {
        const char digits[] = {token[2 * i], token[2 * i + 1], '\0'};
        hidden[i] = (unsigned char)(strtoul(digits, NULL, 16) ^ signature[i]);
    }
    put_hex(hidden_hex, hidden, sizeof hidden);
    text = xasprintf("proof %s %s", nonce, hidden_hex);
    sign(r, text, signature);
    free(text);
    put_hex(proof, signature, sizeof signature);
    return OBJECT(rejoin_reply, (token, hidden_hex), (proof, proof));
}
