/* Compares a plan with the previous start and with the files in confs/. */
#include "launcher/cluster/setup/plan_notice.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/settings.h"
#include "launcher/cluster/setup/start_record.h"
#include "launcher/system/text.h"
#include "os/files/text.h"

/* A twin can have dozens of settings. */
enum { OPTIONS_SHOWN = 8 };

/* --- options --- */

/* Appends the option that has added this setting. The value of --set is left out, because it can be a password. */
static void put_setting(struct bytes *b, struct slice line)
{
    static const struct {
        const char *line, *option;
    } known[] = {{"forceSync=no", "--fast"},
                 {"reconfigEnabled=true", "--reconfig"},
                 {"4lw.commands.whitelist=srvr," SESSION_WORDS, "--production"}};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (!slice_equal(line, slice_str(known[i].line))) continue;
        bytes_printf(b, "%s\n", known[i].option);
        return;
    }

    const uint8_t *equals = memchr(line.p, '=', (size_t)line.len);
    bytes_printf(b, "--set %.*s\n", (int)(equals - line.p), (const char *)line.p);
}

/* Returns the options of a topology, one on each line. A tab separates the name from the value. */
static char *options_of(const struct topology *t)
{
    struct bytes b = {0};
    if (t->observers && !t->n_members) bytes_printf(&b, "--observers\t%ld\n", t->observers);
    if (t->first_port) bytes_printf(&b, "--port\t%ld\n", t->first_port);
    if (t->port_base == PORTS_AUTO) bytes_printf(&b, "--ports\tauto\n");
    if (t->port_base > 0) bytes_printf(&b, "--ports\t%ld\n", t->port_base);
    if (t->tick_ms) bytes_printf(&b, "--tick\t%ldms\n", t->tick_ms);
    if (t->groups) bytes_printf(&b, "--groups\t%s\n", t->groups);
    if (t->weights) bytes_printf(&b, "--weights\t%s\n", t->weights);
    if (t->listen) bytes_printf(&b, "--listen\t%s\n", t->listen);
    if (t->hostnames) bytes_printf(&b, "--hostnames\n");
    if (t->tls) bytes_printf(&b, "--tls%s\n", t->tls == TLS_MODE_REQUIRED ? "=required" : "");
    if (t->sasl) bytes_printf(&b, "--sasl\n");
    if (t->kerberos) bytes_printf(&b, "--kerberos\n");
    if (t->apaches) bytes_printf(&b, "--engine\tapache\n");
    if (t->n_members) bytes_printf(&b, "the changes of `add`, `remove` and `restart`\n");
    for (struct slice rest = bytes_slice(&t->sets), line; text_line(&rest, &line);) put_setting(&b, line);
    return bytes_text(&b);
}

static struct slice name_of(struct slice option)
{
    return slice_of(option.p, strcspn((const char *)option.p, "\t=\n"));
}

static bool has_option(const char *options, struct slice option)
{
    for (struct slice rest = slice_str(options), line; text_line(&rest, &line);)
        if (slice_equal(name_of(line), name_of(option))) return true;
    return false;
}

static void begin_clause(struct bytes *b, const char *words)
{
    bytes_printf(b, "%s%s", b->len ? "; " : "", words);
}

/* Appends a clause with the previous options that are among the present ones, or with those that are not. Returns their
 * number. */
static size_t put_options(struct bytes *b, const char *words, const char *previous, const char *present, bool among)
{
    size_t n = 0;
    for (struct slice rest = slice_str(previous), line; text_line(&rest, &line);) {
        if (has_option(present, line) != among || n++ >= OPTIONS_SHOWN) continue;
        if (n == 1) begin_clause(b, words);
        if (n > 1) bytes_printf(b, ", ");
        for (int32_t i = 0; i < line.len; i++) bytes_u8(b, line.p[i] == '\t' ? ' ' : line.p[i]);
    }
    if (n > OPTIONS_SHOWN) bytes_printf(b, " and %zu more", n - OPTIONS_SHOWN);
    return n;
}

/* --- confs/ --- */

/* Adds the keys that the user has set in the member's source, and that have another value in the plan. generated: the
 * settings that the launcher has written into that file, or NULL. */
static void add_unused(json_t *keys, const struct cluster *c, size_t at, json_t *generated)
{
    json_t *file = settings_read(member_source(&c->members[at]));
    json_t *edited = json_object_size(file) ? settings_edited(generated, file, PART_SETTINGS) : NULL;

    struct bytes text = {0};
    char *why = NULL;
    if (json_object_size(edited) && conf_put(&text, c, at, &why)) {
        json_t *planned = settings_parse(bytes_slice(&text));
        settings_each_key(key, edited)
            if (!settings_agree(file, planned, key)) json_object_set_new(keys, key, json_true());
        json_decref(planned);
    }

    text_free(&text);
    json_decref(edited);
    json_decref(file);
    free(why);
}

/* Frees the keys. */
static void put_keys(struct bytes *b, const char *words, json_t *keys)
{
    if (json_object_size(keys)) begin_clause(b, words);
    settings_put_keys(b, keys);
    json_decref(keys);
}

static void put_confs(struct bytes *b, const struct cluster *c, const struct plan *p)
{
    json_t *overridden = json_object(), *overwritten = json_object();
    bool takes_users = false;
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        takes_users |= m->conf != PLAN_CONF_WRITE;
        json_t *generated = start_record_settings(c, m) ? start_record_of(c, m->id)->generated : NULL;
        if (m->conf == PLAN_CONF_COPY) add_unused(overridden, c, i, NULL);
        if (m->conf == PLAN_CONF_WRITE && generated) add_unused(overwritten, c, i, generated);
    }

    if (!takes_users && site_is_users(p->site, 1)) {
        begin_clause(b, OWN_CONFS "/ is not used, because it describes ");
        bytes_printf(b, "%zu server%s", p->site->listed, plural(p->site->listed));
    }
    put_keys(b, "the options override these settings in " OWN_CONFS "/: ", overridden);
    put_keys(b, "your edits of generated files are overwritten (remove the first line of a file to keep them): ",
             overwritten);
}

void plan_add_notice(struct cluster *c, const struct plan *p)
{
    struct topology former;
    topology_load(&former, ".");
    char *previous = options_of(&former), *present = options_of(&c->topology);

    struct bytes b = {0};
    size_t kept = c->topology.said ? 0 : put_options(&b, "kept from the previous `up`: ", previous, present, true);
    put_options(&b, "dropped from the previous `up`: ", previous, present, false);
    put_confs(&b, c, p);
    if (kept) bytes_printf(&b, "; `up --defaults` starts without the kept options");
    if (b.len) cluster_add_notice(c, bytes_text(&b));

    topology_free(&former);
    free(previous);
    free(present);
}
