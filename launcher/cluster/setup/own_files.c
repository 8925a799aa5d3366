/* Lists the launcher's files by their names, and deletes them. */
#include "launcher/cluster/setup/own_files.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/dir.h"
#include "store/server_files.h"

/* The patterns are those of file_name_matches(), separated by blanks. A final '/' marks a folder. */
static const struct {
    const char *folder, *names;
} own_files[] = {
    {"logs", "zoo#.log supervisor.log traffic.log kdc.log"},

    {"run", "supervisor.pid up.lock control.sock pids owner made members topology.json attached.json zoo#.started"},
    {"run", "events.db events.db-wal events.db-shm events.db-journal hosts headless ui.json relayed"},
    {"run", "conf-files ledger working-folders reset reset.db replaced.json requests requests.# output service"},
    {"run", "failures report.html report.jsonl scenario.sh verbs.sh test.json why.txt"},
    {"run", "clocks/ confs/ usage/"},
    {"run/clocks", "zoo# kdc wallclock.so"},
    {"run/confs", "zoo#*.cfg zoo#*.cfg.bak zoo#*.cfg.tmp zoo#*.cfg.dynamic*"},
    {"run/usage", "#*.counts #*.uncounted #*.report #*.report.part *.mark *.mark.# awaited"},

    {"saves", "*/"},
    {"saves/*", "save.json snapshot.#.db snapshot.#.db.tmp"},

    {"security", "ca.pem ca.key ca.p12 ca.jks ca.crl ca.crl.pem crl.url"},
    {"security", "client.pem client.crt client.key client.p12 client.jks"},
    {"security", "zoo#.pem zoo#.p12 zoo#.jks zoo#-quorum.pem zoo#-quorum.p12 zoo#-quorum.jks"},
    {"security", "zoo#*-fault.pem zoo#*-fault.p12 zoo#*-fault.jks"},
    {"security", "jaas.conf client-jaas.conf kerberos-jaas.conf client-kerberos-jaas.conf krb5.conf"},
    {"security", "service.keytab quorum.keytab client.keytab client.ccache kdc/"},
    {"security/kdc", "kdc.conf setup.log stash acl principal principal.ok principal.kadm5 principal.kadm5.lock"},
};

/* An interrupted write leaves NAME.new. */
static bool is_among(const char *patterns, const char *name)
{
    bool is = false;
    while (*patterns && !is) {
        int len = (int)strcspn(patterns, " ");
        char *pattern = xasprintf("%.*s", len, patterns), *draft = xasprintf("%s.new", pattern);
        is = file_name_matches(pattern, name) || file_name_matches(draft, name);
        free(pattern);
        free(draft);
        patterns += len + strspn(patterns + len, " ");
    }
    return is;
}

static bool is_own(const char *folder, const char *name, bool is_folder)
{
    bool is = false;
    char *marked = xasprintf("%s%s", name, is_folder ? "/" : "");
    for (size_t i = 0; i < sizeof own_files / sizeof *own_files && !is; i++)
        is = file_name_matches(own_files[i].folder, folder) && is_among(own_files[i].names, marked);
    free(marked);
    return is;
}

int own_files_delete_entry(const char *dir, const char *folder, const char *name, char **why)
{
    struct stat st;
    char *inside = xasprintf("%s/%s", folder, name), *path = xasprintf("%s/%s", dir, inside);
    int rc = 0;
    if (lstat(path, &st) == 0 && is_own(folder, name, S_ISDIR(st.st_mode)))
        rc = S_ISDIR(st.st_mode) ? own_files_delete(dir, inside, why) : dir_remove(path, why);
    free(inside);
    free(path);
    return rc;
}

int own_files_delete(const char *dir, const char *folder, char **why)
{
    struct stat st;
    struct folder_list list = {0};
    char *path = xasprintf("%s/%s", dir, folder);
    int rc = lstat(path, &st) == 0 && S_ISDIR(st.st_mode) ? dir_list(path, &list, why) : 0;

    for (size_t i = 0; i < list.n && rc == 0; i++) rc = own_files_delete_entry(dir, folder, list.names[i], why);
    rmdir(path); /* fails if the folder contains a file of the user */
    folder_list_free(&list);
    free(path);
    return rc;
}
