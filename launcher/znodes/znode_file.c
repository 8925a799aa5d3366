/* Exports znodes to a JSON file. */
#include "launcher/znodes/znode_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/system/output_file.h"
#include "launcher/terminal/progress.h"
#include "launcher/znodes/masked_acls.h"
#include "launcher/znodes/sequences.h"
#include "launcher/znodes/znode_text.h"

struct znode_file_writer {
    FILE *f;
    const struct tree *tree;
    const struct state *state;
    bool ephemerals, failed;
    size_t n, left_out, total;
    struct masked_acls *masked;
    const char *unfit; /* description of a text that is not valid UTF-8, or NULL */
};

static bool made_by_servers(struct slice path)
{
    return slice_equal(path, SLICE_OF("/zookeeper")) || slice_equal(path, SLICE_OF("/zookeeper/config")) ||
           slice_equal(path, SLICE_OF("/zookeeper/quota"));
}

static bool is_plain_root(const struct znode *n)
{
    return !n->parent && n->data_len <= 0 && znode_acl_is_open(n);
}

/* Returns false if importing the root's children gives it the right counter, and no name needs it. */
static bool needs_root_sequence(const struct znode *root)
{
    int32_t lasting = -1; /* the counter does not include /zookeeper */
    for (const struct znode *child = znode_first_child(root); child; child = child->sibling_next) {
        if (sequence_is_in_name(znode_name(child), znode_cversion(root))) return true;
        lasting += !znode_is_ephemeral(child);
    }
    return znode_cversion(root) > lasting;
}

static void write_znode(void *arg, const struct znode *n, int depth)
{
    struct znode_file_writer *w = arg;
    struct bytes path = {0};
    (void)depth;
    if (interrupted()) return;
    progress_at(w->n, w->total);
    znode_path(n, &path);
    bool unreadable = state_unreadable(w->state, n); /* the state already has the number of these znodes */
    if (znode_is_ephemeral(n) && !w->ephemerals) {
        w->left_out++;
    } else if (!text_is_utf8(bytes_slice(&path))) {
        w->unfit = "a path";
    } else if (!unreadable && !is_plain_root(n) && !made_by_servers(bytes_slice(&path))) {
        json_t *row = znode_json(w->tree, n);
        fprintf(w->f, "%s\n", w->n++ ? "," : "");
        json_dumpf(row, w->f, JSON_COMPACT);
        json_decref(row);
        if (w->masked) masked_acls_note(w->masked, w->tree, n);
    }
    bytes_free(&path);
}

static void write_all(struct znode_file_writer *w, const struct state *s, const struct znode *top, const char *from)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    fprintf(w->f, "{\"format\": \"" ZNODES_FORMAT "\", \"version\": %d, \"zxid\": \"0x%" PRIx64 "\", \"from\": ",
            ZNODES_VERSION, (uint64_t)s->zxid);
    json_t *name = json_string(from);
    if (name) json_dumpf(name, w->f, JSON_ENCODE_ANY);
    json_decref(name);
    if (is_plain_root(top) && (needs_root_sequence(top) || s->n_unreadable > 0))
        fprintf(w->f, ", \"root_sequence\": %" PRId32, znode_cversion(top));
    fprintf(w->f, ", \"time\": %" PRId64 ", \"znodes\": [", (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000);
    znode_walk(top, write_znode, w);
    fprintf(w->f, "\n]}\n");
}

int znode_file_write(const char *file, const struct state *s, const char *from, const char *path, bool ephemerals,
                     size_t *n, size_t *left_out, struct masked_acls *masked, char **why)
{
    const struct znode *top = tree_find(s->tree, slice_str(path));
    if (!top) {
        *why = xasprintf("%s has no znode %s at 0x%" PRIx64, from, path, (uint64_t)s->zxid);
        return EXIT_REFUSED;
    }
    struct output_file out;
    if (output_file_open(&out, file, OUTPUT_FOLDERS_EXIST, why) != 0)
        return interrupted() ? EXIT_INTERRUPTED : EXIT_FAILED;

    int64_t below = tree_descendants(s->tree, slice_str(path));
    struct znode_file_writer w = {
        .f = out.stream, .tree = s->tree, .state = s, .ephemerals = ephemerals, .masked = masked};
    w.total = below < 0 ? 0 : (size_t)below + 1;
    if (!isatty(fileno(out.stream))) progress_begin("writing %s", strcmp(file, "-") == 0 ? "znodes" : file);
    write_all(&w, s, top, from);
    progress_end();
    *n = w.n;
    *left_out = w.left_out;
    if (!interrupted() && !w.unfit) return output_file_close(&out, why) == 0 ? EXIT_DONE : EXIT_FAILED;

    if (interrupted())
        *why = xasprintf("interrupted; %s", out.target ? "no file was written" : "the output is incomplete");
    else
        *why = xasprintf("%s: %s is not valid UTF-8, so JSON cannot contain it; use --apache for the binary format of "
                         "Apache ZooKeeper",
                         from, w.unfit);
    output_file_discard(&out);
    return interrupted() ? EXIT_INTERRUPTED : EXIT_FAILED;
}
