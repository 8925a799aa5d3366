/* The operation `certificate`: replaces the certificate that servers send to clients or to other servers. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/members/kind.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/faults/certificates.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/system/text.h"

/* Creates the certificates of all targets. Returns false if the operation was refused. */
static bool issue_all(struct op *o, enum certificate_use use, enum certificate_fault f)
{
    struct supervisor *s = o->supervisor;
    char *why = NULL;
    bool ok = true;
    for (size_t i = 0; i < s->n && ok; i++) ok = !o->target[i] || security_issue(s->servers[i].member, use, f, &why);
    if (!ok) op_refuse(o, EXIT_FAILED, why);
    return ok;
}

/* --- revocation --- */

static bool checks_servers(const struct member *m)
{
    struct conf conf;
    bool checks = start_place_read(&m->place, &conf, m->run_cfg ? m->run_cfg : m->cfg, NULL) == 0 && conf.ssl_quorum &&
                  (conf.quorum_tls.crl || conf.quorum_tls.ocsp);
    conf_free(&conf);
    return checks;
}

/* Returns true if another server than this one has a revoked certificate. */
static bool meets_target(const struct op *o, size_t i)
{
    for (size_t k = 0; k < o->supervisor->n; k++)
        if (o->target[k] && k != i) return true;
    return false;
}

/* Reports which servers check revocation, and which accept the certificate. */
static void put_servers(struct op *o, struct bytes *b)
{
    struct supervisor *s = o->supervisor;
    int ids[2][MEMBERS_MOST] = {{0}}; /* by whether they check revocation */
    size_t n[2] = {0};
    for (size_t i = 0; i < s->n; i++) {
        const struct member *m = s->servers[i].member;
        if (m->membership == MEMBER_GONE || !meets_target(o, i)) continue;
        bool checks = checks_servers(m);
        if (checks) json_array_append_new(FIELD(o->fields, result_line, checking), json_integer(m->id));
        ids[checks][n[checks]++] = m->id;
    }
    put_server_names(b, ids[true], n[true]);
    if (n[true])
        bytes_printf(b, " will reject the certificate, because ssl.quorum.crl or ssl.quorum.ocsp is enabled%s",
                     n[false] ? "; " : "");
    put_server_names(b, ids[false], n[false]);
    if (n[false])
        bytes_printf(b,
                     " will accept the certificate; to enable revocation checks, use `up --set ssl.quorum.crl=true`");
}

/* Reports which servers and clients check revocation. Servers connect only to the ports for servers. */
static void put_checking(struct op *o, enum certificate_use use)
{
    struct bytes b = {0};
    FIELD_SET(o->fields, result_line, checking, json_array());
    if (use == CERTIFICATE_FOR_SERVERS)
        put_servers(o, &b);
    else
        bytes_printf(&b, "clients will reject the certificate only if they check revocation (in Java: "
                         "zookeeper.ssl.crl=true); other clients can reconnect");
    o->note = bytes_text(&b);
}

/* --- control messages: they name a file --- */

/* Returns the message, and records that the server gets it. */
static json_t *message_for(struct server *v, enum certificate_use use)
{
    v->told_certificate[use] = certificate_of(v, use);
    char *file = security_fault_file(v->member, use, v->told_certificate[use]);

    /* An adapter opens the file in the supervisor, but a server opens it in its working folder. */
    if (*file && !member_kind(v->member->engine)->speak) {
        char *inside = file;
        file = start_place_path(&v->member->place, inside);
        free(inside);
    }

    json_t *message =
        OBJECT(control_message, (cmd, "certificate"), (file, file), (quorum, use == CERTIFICATE_FOR_SERVERS));
    free(file);
    return message;
}

static void put_messages(struct bytes *b, struct server *v, bool starts)
{
    for (enum certificate_use use = 0; use < CERTIFICATE_USES; use++) {
        if (starts) v->told_certificate[use] = CERTIFICATE_RENEWED;
        if (certificate_of(v, use) != v->told_certificate[use]) server_put_message(b, v, message_for(v, use));
    }
}

/* --- the operation --- */

static bool refuse_without_tls(struct op *o, enum certificate_use use)
{
    const struct topology *t = &o->supervisor->cluster->topology;
    bool covers_quorum = security_covers_quorum(t, cluster_first(o->supervisor->cluster));
    if (use == CERTIFICATE_FOR_SERVERS ? covers_quorum : t->tls != TLS_MODE_NONE) return false;
    op_refuse(o, EXIT_REFUSED,
              xstrdup(use == CERTIFICATE_FOR_SERVERS
                          ? "the servers do not use TLS between each other; start the cluster with `up --tls --set "
                            "sslQuorum=true`"
                          : "the servers have no certificates; start the cluster with `up --tls`"));
    return true;
}

/* Disconnects the clients or the other servers. */
static void disconnect(struct server *v, enum certificate_use use)
{
    if (v->channel && use == CERTIFICATE_FOR_CLIENTS) server_reset_clients(v);
    if (v->channel && use == CERTIFICATE_FOR_SERVERS) server_message(v, OBJECT(control_message, (cmd, "links")));
}

static bool begin_certificate(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    bool reconnect = FIELD(request, certificate_request, reconnect);
    enum certificate_use use =
        FIELD(request, certificate_request, quorum) ? CERTIFICATE_FOR_SERVERS : CERTIFICATE_FOR_CLIENTS;
    enum certificate_fault f = CERTIFICATE_RENEWED;
    while (f < CERTIFICATE_FAULTS && strcmp(certificate_fault_name(f), FIELD(request, certificate_request, mode)) != 0)
        f++;
    if (f == CERTIFICATE_FAULTS) {
        op_refuse(o, EXIT_USAGE,
                  xstrdup("specify the kind of certificate: expired, wrong-host, unknown-ca, revoked or renewed"));
        return false;
    }
    if (refuse_without_tls(o, use)) return false;
    if (!op_begin_targets(o, request) || !issue_all(o, use, f)) return false;
    o->messages.first = s->message_id + 1;
    op_inject(o, request);
    certificates_revoke(s);
    for (size_t i = 0; i < s->n; i++) {
        /* The other servers drop the revocation list that they have downloaded. */
        bool downloads = f == CERTIFICATE_REVOKED && use == CERTIFICATE_FOR_SERVERS;
        if (s->servers[i].channel && (o->target[i] || downloads))
            server_message(&s->servers[i], message_for(&s->servers[i], use));
    }
    for (size_t i = 0; i < s->n && reconnect; i++)
        if (o->target[i]) disconnect(&s->servers[i], use);
    char *who = op_targets_text(o);
    op_injected(o, who, request);
    free(who);
    if (f == CERTIFICATE_REVOKED) put_checking(o, use);
    return true;
}

const struct op_type certificate_ops[] = {
    {"certificate", begin_certificate, op_fault_done, OP_INJECTING, .put_messages = put_messages}, {0}};
