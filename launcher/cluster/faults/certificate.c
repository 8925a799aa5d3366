/* Certificates that clients or other servers reject.
 *
 * The rejected certificate is created beside the server's own one, and the server uses it for new TLS connections.
 * `down` ends this fault. The launcher's connections that monitor the servers accept any certificate. Apache ZooKeeper
 * reads only its configured file, so that file is replaced. The supervisor serves the revocation list
 * (launcher/supervisor/ops/faults/crl.c), if possible on the same port after each start, because the certificates
 * contain the URL.
 */
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/terminal/operands.h"

static const char *check(json_t *request)
{
    bool renewed = strcmp(FIELD_OR(request, certificate_request, mode, NULL), "renewed") == 0;
    return renewed && FIELD(request, any_request, for_ms)
               ? "--for cannot be combined with `renewed`, because a renewed certificate is not a fault"
               : NULL;
}

static char *take(json_t *request, size_t n, char *const *words)
{
    static const char *const modes[] = {"expired", "wrong-host", "unknown-ca", "revoked", "renewed", NULL};
    if (n < 2)
        return xstrdup(
            "specify a TARGET and a kind of certificate: expired, wrong-host, unknown-ca, revoked or renewed");
    if (n > 2) return xasprintf("unexpected argument '%s'", words[2]);
    size_t m = 0;
    while (modes[m] && strcmp(modes[m], words[1]) != 0) m++;
    if (!modes[m])
        return xasprintf("a certificate can be expired, wrong-host, unknown-ca, revoked or renewed, not '%s'",
                         words[1]);
    FIELD_SET(request, certificate_request, mode, modes[m]);
    return take_target(request, 1, words);
}

static void store(json_t *faults, const json_t *request)
{
    const char *mode = FIELD(request, certificate_request, mode);
    const char *field = FIELD(request, certificate_request, quorum) ? "quorum_certificate" : "certificate";
    json_object_del(faults, field);
    if (strcmp(mode, "renewed") != 0) json_object_set_new(faults, field, json_string(mode));
}

static void describe(json_t *lines, const json_t *faults)
{
    static const struct {
        const char *mode, *for_clients, *for_servers;
    } texts[] = {{"expired", "expired certificate: clients that verify certificates cannot reconnect",
                  "expired quorum certificate: other servers reject new connections"},
                 {"wrong-host", "certificate for another host: clients that verify host names cannot reconnect",
                  "certificate for another host: other servers reject new connections"},
                 {"unknown-ca", "certificate of an unknown CA: clients that verify certificates cannot reconnect",
                  "certificate of an unknown CA: other servers reject new connections"},
                 {"revoked", "revoked certificate: clients that check revocation cannot reconnect",
                  "revoked certificate: other servers that check revocation reject new connections"}};
    const char *clients = FIELD(faults, status_faults, certificate),
               *servers = FIELD(faults, status_faults, quorum_certificate);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (strcmp(clients, texts[i].mode) != 0) continue;
        fault_line(lines, "certificate", texts[i].for_clients);
        fault_brief(lines, "certificate: %s", clients);
    }
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (strcmp(servers, texts[i].mode) != 0) continue;
        fault_line(lines, "quorum-certificate", texts[i].for_servers);
        fault_brief(lines, "certificate for servers: %s", servers);
    }
}

static void headline(struct bytes *b, const char *who, const json_t *request)
{
    bool quorum = FIELD(request, certificate_request, quorum);
    bytes_printf(b, "certificate%s: %s; %s", quorum ? " for other servers" : "", who,
                 FIELD(request, certificate_request, mode));
}

const struct fault fault_certificate = {
    .verb = {.name = "certificate",
             .operands = "TARGET expired|wrong-host|unknown-ca|revoked|renewed",
             .take = take,
             .takes = "target mode",
             .operand_rows = OPERAND_ROWS(
                 OPERAND("target", PARAM_TARGET),
                 OPERAND("mode", PARAM_CHOICE, .choices = "expired wrong-host unknown-ca revoked renewed")),
             .summary = "Give servers invalid certificates, which clients reject, until `heal`.",
             .help = "  expired      expired yesterday\n"
                     "  wrong-host   for another host name\n"
                     "  unknown-ca   issued by an untrusted CA\n"
                     "  revoked      listed in security/ca.crl.pem, which most clients do not check\n"
                     "  renewed      a new, valid certificate, which removes the fault\n"
                     "\n"
                     "Needs `up --tls`. Clients that verify the certificate cannot reconnect. With `up "
                     "--tls=required`, this includes the `cli` command. The fault survives a restart.\n"
                     "\n"
                     "--quorum needs `up --tls --set sslQuorum=true`. To make servers check revocation, add --set "
                     "ssl.quorum.crl=true.\n",
             .examples = "certificate all expired --reconnect   # clients fail at once\n"
                         "certificate zoo2 renewed              # valid, from the same CA\n"
                         "certificate zoo2 expired --quorum     # other servers reject it\n",
             .params = PARAMS(
                 {"reconnect", "reconnect", PARAM_FLAG,
                  .help = "also reset the open connections, so that the new certificate takes effect at once"},
                 {"quorum", "quorum", PARAM_FLAG,
                  .help = "replace the certificate for connections between servers, instead of the one for clients"}),
             .check = check,
             VERB_UNTIL_HEAL,
             .buttons = PAGE_BUTTONS(
                 {"Clients", "Expired certificate", "$ expired --reconnect", WHEN_ALIVE | WHEN_TLS},
                 {"Clients", "Revoked certificate", "$ revoked --reconnect", WHEN_ALIVE | WHEN_TLS},
                 {"Clients", "Certificate of an unknown CA", "$ unknown-ca --reconnect", WHEN_ALIVE | WHEN_TLS})},
    .fields = "certificate quorum_certificate",
    .store = store,
    .describe = describe,
    .headline = headline,
    .message = "",
};
