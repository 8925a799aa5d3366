/* Faults of certificates (ops_certificate.c), and the revocation list (crl.c). */
#ifndef LAUNCHER_SUPERVISOR_CERTIFICATES_H
#define LAUNCHER_SUPERVISOR_CERTIFICATES_H

#include "launcher/cluster/security/security.h"
#include "launcher/supervisor/process/children.h"

/* The injected fault of a certificate. */
enum certificate_fault certificate_of(const struct server *v, enum certificate_use use);

/* Starts to serve the list if the servers have certificates. */
void crl_serve(struct supervisor *s);
/* Writes the list, with the certificates that have been revoked by `certificate`. */
void certificates_revoke(struct supervisor *s);

#endif
