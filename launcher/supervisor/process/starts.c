/* Connects the starts of servers with their records, and with the commands that print the notices. */
#include "launcher/supervisor/process/starts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/changes/restart.h"
#include "launcher/cluster/setup/read/read.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/protocol/fields.h"
#include "os/files/text.h"

bool notice_has_line(struct slice lines, struct slice wanted)
{
    for (struct slice line; text_line(&lines, &line);)
        if (slice_equal(line, wanted)) return true;
    return false;
}

/* Sends lines to each command that starts the server, and to the log of the supervisor. Frees the lines. */
static void send_notice(const struct server *v, struct bytes *notice)
{
    if (notice->len == 0) return;

    fwrite(notice->data, 1, notice->len, stderr);
    v->of->hooks->notify(v->of, v, bytes_slice(notice));
    bytes_free(notice);
}

void starts_notify_all(struct supervisor *s, char *line)
{
    fprintf(stderr, "%s\n", line);
    s->hooks->notify(s, NULL, slice_str(line));
    free(line);
}

/* Returns true if the command has printed this warning when it read its options. */
static bool is_of_options(const struct topology *t, const char *warning)
{
    static const char option[] = "--set ";
    if (!t->said || strncmp(warning, option, strlen(option)) != 0) return false;

    struct bytes doubts = {0};
    topology_put_doubts(&doubts, t);
    bool is_printed = notice_has_line(bytes_slice(&doubts), slice_str(warning + strlen(option)));
    bytes_free(&doubts);
    return is_printed;
}

bool start_is_edited(const struct server *v)
{
    json_t *now = settings_read(v->member);
    bool is_edited = !json_equal(now, v->tried_settings);
    json_decref(now);
    return is_edited;
}

void start_defer(struct server *v)
{
    v->tried_settings = settings_read(v->member);
}

char *start_prepare(struct server *v)
{
    struct supervisor *s = v->of;
    const struct member *m = v->member;
    if (s->cluster->attached) return NULL;

    /* Before the first start, the plan has checked and written the files. */
    struct failure f = failure_new();
    bool is_planned = !v->tried_settings;
    if (!is_planned) {
        bool is_edited = v->has_bad_source || start_is_edited(v);
        v->has_bad_source = !member_reload(s->cluster, (size_t)(v - s->servers), is_edited, &s->ports, &f);
        if (!v->has_bad_source) member_restore_folders(m, &f);
    }

    json_t *generated = is_planned && m->conf == PLAN_CONF_WRITE ? start_record_settings(s->cluster, m) : NULL;
    json_decref(v->tried_settings);
    v->tried_settings = generated ? json_copy(generated) : settings_read(m);
    if (f.text) return failure_take_message(&f);

    struct bytes notice = {0};
    start_report_changes(&notice, s->cluster, m, v->tried_settings, is_planned);
    send_notice(v, &notice);
    return NULL;
}

void start_take_warning(struct server *v, const char *warning)
{
    struct supervisor *s = v->of;
    char *text = start_report_warning(s->cluster, v->member, warning);

    /* A warning can fail a test. So a temporary ensemble reports only the warnings that are new since its boot. */
    bool is_known = s->booting && is_of_options(&s->cluster->topology, text);
    if (s->ephemeral) {
        if (s->booting) bytes_printf(&s->boot_warnings, "%s\n", text);
        is_known = notice_has_line(bytes_slice(&s->boot_warnings), slice_str(text));
    }

    struct bytes notice = {0};
    if (!is_known) bytes_printf(&notice, "warning: %s\n", text);
    send_notice(v, &notice);
    free(text);
}

void start_keep_record(const struct server *v)
{
    if (v->tried_settings && !v->of->ephemeral) start_record_store(v->of->cluster, v->member->id);
}

void start_succeeded(struct server *v)
{
    if (v->tried_settings) start_record_started(v->of->cluster, v->member, v->tried_settings);
    start_keep_record(v);
}

void starts_report_pending(struct supervisor *s)
{
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        bool has_started = v->state == SERVER_UP || v->state == SERVER_PAUSED;
        struct bytes notice = {0};
        if (has_started && v->member->membership == MEMBER_IN) start_report_pending(&notice, s->cluster, v->member);
        send_notice(v, &notice);
    }
}
