/* Reads the end of a server's history from its files. */
#include "launcher/cluster/history_end.h"

#include <stdlib.h>

#include "store/apache/apache_files.h"
#include "store/reader.h"
#include "wire/proto.h"

/* Returns false only if the folder has no such file with a transaction. An empty Apache server writes snapshot.0. */
static bool may_have_apache_file(const char *dir, const char *prefix)
{
    struct apache_files files = {0};
    char *folder = apache_folder(dir);
    bool is_listed = apache_files_find(&files, folder, prefix, NULL) == 0;
    bool has_transaction = files.n > 0 && files.list[files.n - 1].zxid > 0;
    apache_files_free(&files);
    free(folder);
    return has_transaction || !is_listed;
}

static bool has_apache_data(const struct member *m)
{
    if (!store_has_apache(m->data_dir, m->log_dir)) return false;
    return may_have_apache_file(m->data_dir, "snapshot.") || may_have_apache_file(m->log_dir, "log.");
}

struct history_end history_end_read(const struct member *m)
{
    if (!store_has_own(m->data_dir, m->log_dir)) return (struct history_end){.is_unknown = has_apache_data(m)};

    struct store_reader *reader = reader_open(m->data_dir, m->log_dir, NULL);
    if (!reader) return (struct history_end){.is_unknown = true};

    const struct store_extent *e = reader_extent(reader);
    struct history_end end = {.epoch = zxid_epoch(e->last), .zxid = e->last, .committed = e->committed};
    if (e->current_epoch > end.epoch) end.epoch = e->current_epoch;
    reader_close(reader);
    return end;
}

bool history_end_is_newer(struct history_end a, struct history_end b)
{
    return a.epoch != b.epoch ? a.epoch > b.epoch : a.zxid > b.zxid;
}
