/* Finds the files in `security` that the launcher has not made.
 *
 * The evidence is the record of created files (records/made.h). That record is lost with run/, and omits a folder
 * behind a link. So a file is also ours if the folder lists it (written_files.h). The list lacks the files of earlier
 * releases and of the programs of Kerberos. So a set of files is ours if its first file is missing from the record, but
 * has our name in its content.
 */
#include "launcher/cluster/security/foreign_files.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/security/kerberos.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/security/written_files.h"
#include "launcher/cluster/setup/records/made.h"
#include "os/files/folder.h"
#include "os/files/text.h"
#include "secure/authority.h"
#include "store/server_files.h"

static bool is_recorded(const struct made_record *record, const char *name)
{
    /* A record of format 1 has only the folder. */
    char *path = xasprintf(SECURITY_FOLDER "/%s", name);
    bool is = made_find(record, ".", path) || made_is(record, ".", MADE_FILLED, SECURITY_FOLDER);
    free(path);
    return is;
}

static bool has_unrecorded_authority(const struct made_record *record)
{
    struct bytes cert;
    bool has = !is_recorded(record, "ca.pem") && text_read(&cert, SECURITY_FOLDER "/ca.pem", "certificate", NULL) == 0;
    if (!has) return false;

    has = authority_has_name(bytes_slice(&cert), AUTHORITY_NAME);
    text_free(&cert);
    return has;
}

static bool has_unrecorded_realm(const struct made_record *record)
{
    struct bytes conf;
    bool has = !is_recorded(record, "krb5.conf") && text_read(&conf, KERBEROS_CONF, "configuration", NULL) == 0;
    if (!has) return false;

    has = strstr(bytes_text(&conf), KERBEROS_REALM) != NULL;
    text_free(&conf);
    return has;
}

/* Returns true for the certificate of a server that is no member, which is not written. */
static bool is_of_other_server(const struct cluster *c, const char *name)
{
    if (!file_name_matches("zoo#*", name)) return false;

    long id = strtol(name + strlen("zoo"), NULL, 10);
    for (size_t i = 0; i < c->n; i++)
        if (c->members[i].id == id) return false;
    return true;
}

/* Appends the paths of the files that match one of the patterns, and that the record and the list lack. */
static void put_unrecorded(struct bytes *b, const struct cluster *c, const struct made_record *record,
                           const char *patterns)
{
    struct folder_list files = folder_list(SECURITY_FOLDER);
    for (size_t i = 0; i < files.n; i++) {
        char *copy = xstrdup(patterns), *rest = copy;
        bool matches = false;
        while (rest && !matches) matches = file_name_matches(strsep(&rest, " "), files.names[i]);
        free(copy);

        if (!matches || is_of_other_server(c, files.names[i])) continue;
        if (!is_recorded(record, files.names[i]) && !written_files_contain(files.names[i]))
            bytes_printf(b, "%s" SECURITY_FOLDER "/%s", b->len ? ", " : "", files.names[i]);
    }
    folder_list_free(&files);
}

bool foreign_files_check(const struct cluster *c, char **why)
{
    const struct topology *t = &c->topology;
    bool writes_files = t->tls || t->sasl || t->kerberos;
    if (!writes_files || access(SECURITY_FOLDER, F_OK) != 0) return true;

    /* A valid authority and complete users are only read, so they can be the user's own. */
    struct bytes paths = {0};
    struct made_record record = made_read(".");
    if (t->tls && !has_unrecorded_authority(&record)) {
        if (!security_has_authority()) put_unrecorded(&paths, c, &record, AUTHORITY_FILES);
        put_unrecorded(&paths, c, &record, CERTIFICATE_FILES);
    }
    if (t->sasl && !security_has_users()) put_unrecorded(&paths, c, &record, SASL_FILES);
    if (t->kerberos && !has_unrecorded_realm(&record)) put_unrecorded(&paths, c, &record, KERBEROS_FILES " kdc");
    made_free(&record);
    if (paths.len == 0) return true;

    *why = xasprintf("--tls, --sasl and --kerberos write their own keys and passwords, and would replace files that "
                     "pseudo-cluster has not made: %s. Move them to another folder, or give the cluster its own folder "
                     "with -C DIR",
                     bytes_text(&paths));
    bytes_free(&paths);
    return false;
}

bool certificate_is_ours(const char *name)
{
    struct made_record record = made_read(".");
    bool is = is_recorded(&record, name) || written_files_contain(name) || has_unrecorded_authority(&record);
    made_free(&record);
    return is;
}
