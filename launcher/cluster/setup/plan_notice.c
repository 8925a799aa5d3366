/* Compares a plan with the previous start and with the files in confs/. */
#include "launcher/cluster/setup/plan_notice.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/system/text.h"
#include "os/files/text.h"

#ifdef __APPLE__
#define st_mtim st_mtimespec
#endif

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

/* Returns true if a generated file was changed after the launcher had last written it. */
static bool is_edited(const char *cfg)
{
    struct stat file, note;
    if (stat(cfg, &file) != 0 || stat(TOPOLOGY_NOTE, &note) != 0) return false;
    return file.st_mtim.tv_sec != note.st_mtim.tv_sec ? file.st_mtim.tv_sec > note.st_mtim.tv_sec
                                                      : file.st_mtim.tv_nsec > note.st_mtim.tv_nsec;
}

/* Appends the settings in this file that the planned configuration of the member lacks. */
static void put_unused(struct bytes *lines, const struct cluster *c, size_t at, const char *path)
{
    struct bytes planned = {0}, settings = {0};
    char *text = conf_text(path), *why = NULL;
    conf_put_part(&settings, slice_str(text), PART_SETTINGS);
    if (conf_put(&planned, c, at, &why)) conf_put_differing(lines, bytes_slice(&settings), bytes_slice(&planned));
    text_free(&planned);
    text_free(&settings);
    free(text);
    free(why);
}

static void put_keys(struct bytes *b, const char *words, struct bytes *lines)
{
    if (lines->len) begin_clause(b, words);
    conf_put_keys(b, bytes_slice(lines));
    text_free(lines);
}

static void put_confs(struct bytes *b, const struct cluster *c, const struct plan *p, const struct topology *former)
{
    /* With these options, the generated files change while the cluster runs. */
    bool changes_itself = topology_reconfigures(former) || former->hostnames;
    struct bytes overridden = {0}, overwritten = {0};
    bool takes_users = false;
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        takes_users |= m->conf != PLAN_CONF_WRITE;
        if (m->conf == PLAN_CONF_COPY) put_unused(&overridden, c, i, m->own);
        if (m->conf == PLAN_CONF_WRITE && !changes_itself && is_edited(m->cfg)) put_unused(&overwritten, c, i, m->cfg);
    }

    if (!takes_users && site_is_users(p->site, 1)) {
        begin_clause(b, OWN_CONFS "/ is not used, because it describes ");
        bytes_printf(b, "%zu server%s", p->site->listed, plural(p->site->listed));
    }
    put_keys(b, "the options override these settings in " OWN_CONFS "/: ", &overridden);
    put_keys(b, "your edits of generated files are overwritten (remove the first line of a file to keep them): ",
             &overwritten);
}

void plan_add_notice(struct cluster *c, const struct plan *p)
{
    struct topology former;
    topology_load(&former, ".");
    char *previous = options_of(&former), *present = options_of(&c->topology);

    struct bytes b = {0};
    size_t kept = c->topology.said ? 0 : put_options(&b, "kept from the previous `up`: ", previous, present, true);
    put_options(&b, "dropped from the previous `up`: ", previous, present, false);
    put_confs(&b, c, p, &former);
    if (kept) bytes_printf(&b, "; `up --defaults` starts without the kept options");
    if (b.len) cluster_add_notice(c, bytes_text(&b));

    topology_free(&former);
    free(previous);
    free(present);
}
