/* Stores a mark as an object of JSON in USAGE_FOLDER. */
#include "launcher/znodes/history_mark.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/members/committed.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/disks/disk_reader.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "os/files/text.h"
#include "store/applied.h"

enum { ANSWER_WITHIN_MS = 1000 };

struct history_mark_file {
    int64_t at_us;
    struct hex earliest, latest; /* missing if they are unknown */
};

static char *mark_path(const char *dir, const char *name)
{
    return xasprintf("%s/" USAGE_FOLDER "/%s.zxid.mark", dir, name);
}

/* Widens the range to the files of a server. Returns false if they are not those of zkserver, or cannot be read. */
static bool take_files(struct history_mark *mark, const char *data_dir, const char *log_dir)
{
    const struct disk_summary disk = disk_summarize((struct disk_place){data_dir, log_dir, DISK_ANY_FORMAT});
    if (!disk_is_known(&disk) || disk.format == DISK_APACHE) return false;

    const struct store_extent *extent = &disk.extent;
    int64_t applied = applied_read(log_dir).sending;
    if (extent->committed > mark->earliest) mark->earliest = extent->committed;
    if (applied > mark->earliest && applied <= extent->last) mark->earliest = applied;
    if (extent->last > mark->latest) mark->latest = extent->last;
    return true;
}

/* Without a leader, no transaction is committed that is not in a log already. */
static bool find_in_files(struct history_mark *mark, struct cluster *cluster)
{
    char *why = NULL;
    bool is_known = (cluster->n > 0 || cluster_read_members(cluster, &why) == 0) && !cluster->attached;
    free(why);

    for (size_t i = 0; is_known && i < cluster->n; i++) {
        char *data_dir = cluster_path(cluster, cluster->members[i].data_dir);
        char *log_dir = cluster_path(cluster, cluster->members[i].log_dir);
        is_known = take_files(mark, data_dir, log_dir);
        free(data_dir);
        free(log_dir);
    }
    if (mark->latest < mark->earliest) mark->latest = mark->earliest;
    return is_known;
}

static struct history_mark mark_now(struct cluster *cluster)
{
    struct committed now;
    char *why = NULL;
    const struct committed_query query = {"/", .until_us = clock_us() + (int64_t)ANSWER_WITHIN_MS * US_PER_MS};
    enum committed_outcome outcome = committed_read(&now, cluster, query, &why);
    free(why);

    /* The request can reveal an earlier loss of writes, which must precede the mark. */
    struct history_mark mark = {.at_us = clock_us()};
    if (outcome == COMMITTED_READ) return (struct history_mark){mark.at_us, true, now.zxid, now.zxid};
    mark.has_zxids = outcome == COMMITTED_FAILED && find_in_files(&mark, cluster);
    return mark;
}

int history_mark_set(struct cluster *cluster, const char *name, char **why)
{
    const struct history_mark mark = mark_now(cluster);
    json_t *object = OBJECT(history_mark_file, (at_us, mark.at_us));
    if (mark.has_zxids) FIELDS_SET(object, history_mark_file, (earliest, mark.earliest), (latest, mark.latest));

    char *text = json_dumps(object, JSON_COMPACT), *path = mark_path(cluster->dir, name);
    bool is_written = file_replace_concurrently(path, text, strlen(text), 0600);
    if (!is_written) *why = xasprintf("cannot set the mark in %s: %s", path, strerror(errno));
    free(path);
    free(text);
    json_decref(object);
    return is_written ? 0 : -1;
}

int history_mark_delete(const char *dir, const char *name, char **why)
{
    char *path = mark_path(dir, name);
    bool is_gone = unlink(path) == 0 || errno == ENOENT;
    if (!is_gone) *why = xasprintf("cannot delete %s: %s", path, strerror(errno));
    free(path);
    return is_gone ? 0 : -1;
}

int history_mark_read(struct history_mark *mark, const char *dir, const char *name, char **why)
{
    char *path = mark_path(dir, name);
    int error = access(path, R_OK) == 0 ? 0 : errno;
    json_t *object = error ? NULL : json_load_file(path, 0, NULL);
    free(path);
    if (!FIELD_HAS(object, history_mark_file, at_us)) {
        *why = request_mark_problem(name, error ? error : EINVAL);
        json_decref(object);
        return -1;
    }

    *mark = (struct history_mark){.at_us = FIELD(object, history_mark_file, at_us),
                                  .has_zxids = FIELD_HAS(object, history_mark_file, latest),
                                  .earliest = FIELD(object, history_mark_file, earliest),
                                  .latest = FIELD(object, history_mark_file, latest)};
    json_decref(object);
    return 0;
}
