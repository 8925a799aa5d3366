/* Builds the commands that rebuild servers, so that the remaining data win the next election. */
#include "launcher/history/losses/data_choice.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"

/* Stops the servers that have a process. ids: NULL stands for all servers. */
static void add_stop(struct advice *a, const struct data_choice *c, const json_t *ids)
{
    struct bytes targets = {0};
    servers_each(row, c->cluster) {
        bool has_process = !server_is_gone(row) || row->state == SERVER_PAUSED;
        if (has_process && (!ids || numbers_contain(ids, row->id)))
            bytes_printf(&targets, "%szoo%" PRId64, targets.len ? "," : "", row->id);
    }
    if (targets.len) advice_then(a, c->call, "stop %s", ids ? bytes_text(&targets) : "all");
    bytes_free(&targets);
}

static void put_absolute(struct bytes *script, const struct data_choice *c, const char *path)
{
    char *whole = *path == '/' ? xstrdup(path) : xasprintf("%s%s%s", c->cluster->dir, *path ? "/" : "", path);
    put_word(script, whole);
    free(whole);
}

/* zkserver must run in the server's working folder, because the paths in a configuration can be relative to it. */
static void add_zkserver(struct advice *a, const struct data_choice *c, const json_t *ids, const char *verb)
{
    if (json_array_size(ids) == 0) return;

    struct bytes script = {0};
    const char *folder = NULL;
    servers_each(row, c->cluster) {
        if (!numbers_contain(ids, row->id)) continue;
        if (!folder || strcmp(folder, row->working_folder) != 0) {
            bytes_printf(&script, folder ? " && cd " : "cd ");
            folder = row->working_folder;
            put_absolute(&script, c, folder);
        }

        bytes_printf(&script, " && ");
        put_word(&script, c->zkserver);
        bytes_printf(&script, " %s ", verb);
        if (*folder)
            put_absolute(&script, c, row->cfg);
        else
            put_word(&script, row->cfg);
    }
    advice_then(a, "sh", "-c %s", bytes_text(&script));
    bytes_free(&script);
}

static bool has_faults(const struct data_choice *c)
{
    return json_array_size(c->cluster->broken) > 0;
}

/* Unlike `up`, `restart` does not fail for an intended loss. */
static void add_start(struct advice *a, const struct data_choice *c)
{
    if (has_faults(c))
        advice_then(a, c->call, "heal --all");
    else
        advice_then(a, c->call, "restart all");
}

/* Rebuilds all other servers, and starts the ensemble. */
static void add_spreading(struct advice *a, const struct data_choice *c, int64_t source)
{
    json_t *others = json_array();
    servers_each(row, c->cluster)
        if (row->id != source) json_array_append_new(others, json_integer(row->id));
    add_zkserver(a, c, others, "rebuild");
    json_decref(others);
    add_start(a, c);
}

struct advice choice_run_zkserver(const struct data_choice *c, const json_t *ids, const char *verb)
{
    struct advice a = {0};
    add_stop(&a, c, ids);
    add_zkserver(&a, c, ids, verb);
    return a;
}

struct advice choice_return(const struct data_choice *c, int64_t source)
{
    struct advice a = {0};
    add_stop(&a, c, NULL);
    add_spreading(&a, c, source);
    return a;
}

struct advice choice_restore(const struct data_choice *c, const json_t *copy)
{
    struct advice a = {0};
    add_stop(&a, c, NULL);
    advice_then(&a, "sh", "-c %s", FIELD(copy, status_copy, script));
    add_spreading(&a, c, FIELD(copy, status_copy, server));
    return a;
}

char *choice_keep_text(const struct data_choice *c, const json_t *abandoned)
{
    struct advice a = choice_run_zkserver(c, abandoned, "rebuild");
    advice_then(&a, c->call, "heal --all");
    return advice_after(xstrdup("to keep the present history, and move the abandoned one to damaged-N"), a);
}

char *choice_return_text(const struct data_choice *c, int64_t source)
{
    char *effect =
        xasprintf("to return to the history of zoo%" PRId64 ", and move the present one to damaged-N", source);
    return advice_after(effect, choice_return(c, source));
}
