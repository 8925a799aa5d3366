/* Writes and reads the file of `explore --record`. */
#include "launcher/tools/explore/recording.h"

#include <errno.h>
#include <stdlib.h>

#include "base/text/base64.h"
#include "base/xalloc.h"
#include "launcher/protocol/event_line.h"
#include "launcher/system/secrets.h"

/* A replay cannot derive these gaps from the evidence. They come from the plan and from the course of the runs. */
static const enum gap stored_gaps[] = {GAP_OTHER_SERVER, GAP_ONLY_COMBINED, GAP_RARE,    GAP_NOT_CHOSEN, GAP_NO_PLACE,
                                       GAP_SAME_KIND,    GAP_OTHER_SHARD,   GAP_FIXTURE, GAP_OPEN_MARKS};

enum { STORED_GAPS = sizeof stored_gaps / sizeof *stored_gaps };

/* --- writing --- */

static json_t *base64_json(struct slice data)
{
    struct bytes text = {0};
    base64_put(&text, data);
    json_t *value = json_string(bytes_text(&text));
    bytes_free(&text);
    return value;
}

static json_t *text_json(struct slice text)
{
    char *copy = xasprintf("%.*s", SLICE_ARG(text));
    json_t *value = word_json(copy);
    free(copy);
    return value;
}

/* Returns the server's record, and the fields that its reader has added to the log. */
static json_t *log_json(const struct request_log *l, const struct bytes *record)
{
    json_t *sessions = json_array();
    for (size_t i = 0; i < l->n_sessions; i++)
        json_array_append_new(sessions, json_pack("[i, b]", (int)l->sessions[i].client, l->sessions[i].expired));
    return json_pack("{s:o, s:o, s:I, s:I, s:I, s:b}", "record", base64_json(bytes_slice(record)), "sessions", sessions,
                     "nth_most", (json_int_t)l->nth_most, "restart", (json_int_t)l->restart, "ended_us",
                     (json_int_t)l->ended_us, "ignores_marks", l->phase == PHASE_IGNORED);
}

static json_t *contents_json(const struct contents *c)
{
    json_t *list = json_array();
    for (const struct content *x = c->list; x && x < c->list + c->n; x++)
        json_array_append_new(list,
                              json_pack("[o, o, I, b, b, I]", word_json(x->path), base64_json(bytes_slice(&x->data)),
                                        (json_int_t)x->acl, x->is_null, x->is_time, (json_int_t)x->test));
    return list;
}

/* Steals the reference. Only a command and its output are masked, because a replay compares the names of znodes. */
static json_t *masked(json_t *value)
{
    json_t *result = secrets_masked_json(value);
    json_decref(value);
    return result;
}

/* The output of a run that has passed is no evidence, and is left out. */
static json_t *evidence_json(const char *kind, const struct evidence *e)
{
    char *fault = e->point ? point_text(e->point) : xstrdup("");
    json_t *line =
        json_pack("{s:s, s:o, s:i, s:b, s:b, s:b, s:b, s:o, s:o, s:o}", "is", kind, "fault", word_json(fault), "exit",
                  e->exit, "hung", e->hung, "killed", e->killed, "has_service", e->has_service, "of_service",
                  e->of_service, "output", masked(text_json(e->exit != 0 ? bytes_slice(&e->output) : SLICE_OF(""))),
                  "znodes", contents_json(&e->contents), "log", log_json(&e->log, &e->record));
    free(fault);
    return line;
}

/* Steals the reference. Each line is flushed, so that the file of a killed exploration can be replayed. */
static void write_line(struct recorder *r, json_t *line)
{
    json_dumpf(line, r->file, JSON_COMPACT);
    fputc('\n', r->file);
    fflush(r->file);
    json_decref(line);
}

void recorder_add_znodes(struct recorder *r, const struct contents *c)
{
    if (r->file) write_line(r, json_pack("{s:s, s:o}", "is", "znodes", "znodes", contents_json(c)));
}

void recorder_begin(struct recorder *r, const struct explore_options *o, const struct observation *x, size_t requests)
{
    const struct baseline *usual = &x->baseline;
    if (!r->file) return;

    json_t *command = json_array();
    for (char **word = o->setup.command; word && *word; word++) json_array_append_new(command, word_json(*word));
    write_line(r, json_pack("{s:s, s:i, s:o, s:o, s:b, s:b, s:b, s:o, s:o, s:I, s:I}", "is", "recording", "format",
                            RECORDING_FORMAT, "command", masked(command), "options", text_json(o->repeated), "races",
                            o->search == SEARCH_RACES, "strict", usual->is_strict, "test", usual->is_test, "ignored",
                            text_json(usual->ignored), "aliases", word_json(x->aliases), "pause_most_us",
                            (json_int_t)usual->pause_most_us, "requests", (json_int_t)requests));

    for (size_t i = 0; i < usual->n_logs; i++)
        write_line(r, json_pack("{s:s, s:o}", "is", "usual", "log", log_json(&usual->logs[i], &x->runs[i].record)));
    for (size_t i = 0; i < usual->n_contents; i++) recorder_add_znodes(r, &usual->contents[i]);
    if (usual->twice) write_line(r, evidence_json("twice", usual->twice));
}

void recorder_add_run(struct recorder *r, struct evidence *e)
{
    if (!r->file) return;
    e->number = ++r->runs;
    write_line(r, evidence_json("run", e));
    bytes_free(&e->record);
}

void recorder_add_fault(struct recorder *r, const struct point *p, const struct recorded_fault *f)
{
    if (!r->file) return;
    char *name = point_text(p);
    json_t *with = json_array();
    for (size_t i = 0; i < f->n_with; i++) json_array_append_new(with, word_json(f->with[i]));
    write_line(r, json_pack("{s:s, s:o, s:I, s:b, s:b, s:i, s:i, s:o, s:I}", "is", "fault", "fault", word_json(name),
                            "run", (json_int_t)f->run, "shared", f->is_shared, "several", f->needs_several, "runs",
                            f->runs, "failures", f->failures, "with", with, "took_us", (json_int_t)f->took_us));
    free(name);
}

void recorder_add_summary(struct recorder *r, const struct explore_summary *s)
{
    if (!r->file) return;
    struct gaps stored = {0}; /* borrows the names */
    for (size_t i = 0; i < STORED_GAPS; i++) stored.of[stored_gaps[i]] = s->gaps.of[stored_gaps[i]];
    write_line(r, json_pack("{s:s, s:o, s:s, s:b, s:b}", "is", "end", "gaps", gaps_json(&stored), "no_kills",
                            s->no_kills ? s->no_kills : "", "one_order", s->has_one_order, "only", s->is_one_fault));
}

/* --- reading. Each function returns false if its part is malformed. --- */

/* The runs without a fault have got their aliases only after their end, which `renames` repeats. */
static bool read_log(struct request_log *l, json_t *json, const char *aliases, bool renames)
{
    const char *text;
    json_t *sessions;
    json_int_t nth_most, restart, ended_us;
    if (json_unpack(json, "{s:s, s:o, s:I, s:I, s:I}", "record", &text, "sessions", &sessions, "nth_most", &nth_most,
                    "restart", &restart, "ended_us", &ended_us) != 0)
        return false;

    struct bytes record = {0};
    *l = (struct request_log){.aliases = slice_str(renames ? "" : aliases), .nth_most = nth_most, .ended_us = ended_us};
    if (json_is_true(json_object_get(json, "ignores_marks"))) request_log_ignore_marks(l);
    bool is_whole = base64_get(&record, text, strlen(text)) && request_log_add(l, bytes_slice(&record));
    bytes_free(&record);
    if (!is_whole || restart < 0 || (size_t)restart > l->n || json_array_size(sessions) != l->n_sessions) return false;
    if (renames) request_log_rename(l, slice_str(aliases));
    l->restart = (size_t)restart;

    for (size_t i = 0; i < l->n_sessions; i++) {
        int client, expired;
        if (json_unpack(json_array_get(sessions, i), "[i, b]", &client, &expired) != 0) return false;
        if (client < CLIENT_UNNAMED || client > CLIENT_SERVICE) return false;
        request_log_name_client(l, &l->sessions[i], client);
        if (expired) request_log_expire(l, &l->sessions[i]);
    }
    return true;
}

static bool read_contents(struct contents *c, json_t *list, const char *aliases)
{
    *c = (struct contents){.list = xcalloc(json_array_size(list) + 1, sizeof *c->list)};
    while (c->n < json_array_size(list)) {
        const char *path, *data;
        json_int_t acl;
        int is_null, is_time;
        if (json_unpack(json_array_get(list, c->n), "[s, s, I, b, b]", &path, &data, &acl, &is_null, &is_time) != 0)
            return false;
        struct content *x = &c->list[c->n++];
        *x = (struct content){.path = xstrdup(path), .acl = (uint64_t)acl, .is_null = is_null, .is_time = is_time};
        x->test = (size_t)json_integer_value(json_array_get(json_array_get(list, c->n - 1), 5));
        if (!base64_get(&x->data, data, strlen(data))) return false;
    }
    contents_rename(c, slice_str(aliases));
    return json_is_array(list);
}

static bool read_evidence(struct evidence *e, json_t *line, const char *aliases)
{
    const char *output;
    json_t *znodes, *log;
    int hung, killed, has_service, of_service;
    if (json_unpack(line, "{s:i, s:b, s:b, s:b, s:b, s:s, s:o, s:o}", "exit", &e->exit, "hung", &hung, "killed",
                    &killed, "has_service", &has_service, "of_service", &of_service, "output", &output, "znodes",
                    &znodes, "log", &log) != 0)
        return false;
    e->hung = hung;
    e->killed = killed;
    e->has_service = has_service;
    e->of_service = of_service;
    bytes_put(&e->output, output, strlen(output));
    return read_contents(&e->contents, znodes, aliases) && read_log(&e->log, log, aliases, false);
}

static bool read_head(struct recording *r, json_t *line)
{
    const char *ignored;
    json_t *command;
    json_int_t pause_most_us, requests;
    int races, strict, test;

    /* A recording of an earlier release has masks only for some names. */
    json_object_set_new(line, "command", secrets_masked_json(json_object_get(line, "command")));
    json_object_set_new(line, "options", secrets_masked_json(json_object_get(line, "options")));
    if (json_unpack(line, "{s:o, s:s, s:b, s:b, s:b, s:s, s:s, s:I, s:I}", "command", &command, "options", &r->options,
                    "races", &races, "strict", &strict, "test", &test, "ignored", &ignored, "aliases", &r->aliases,
                    "pause_most_us", &pause_most_us, "requests", &requests) != 0)
        return false;
    json_array_append(r->kept, line);
    r->is_of_races = races;
    r->plan.requests = (size_t)requests;
    r->baseline = (struct baseline){
        .ignored = slice_str(ignored), .is_strict = strict, .is_test = test, .pause_most_us = pause_most_us};

    size_t words = json_array_size(command);
    if (words > 0) r->command = xcalloc(words + 1, sizeof *r->command);
    for (size_t i = 0; i < words; i++)
        if (!(r->command[i] = (char *)json_string_value(json_array_get(command, i)))) return false;
    return true;
}

static bool read_usual(struct recording *r, json_t *line)
{
    struct baseline *usual = &r->baseline;
    return usual->n_logs < USUAL_RUNS &&
           read_log(&usual->logs[usual->n_logs++], json_object_get(line, "log"), r->aliases, true);
}

static bool read_znodes(struct recording *r, json_t *line)
{
    struct baseline *usual = &r->baseline;
    usual->contents = xrealloc(usual->contents, (usual->n_contents + 1) * sizeof *usual->contents);
    return read_contents(&usual->contents[usual->n_contents++], json_object_get(line, "znodes"), r->aliases);
}

static bool read_twice(struct recording *r, json_t *line)
{
    if (r->baseline.twice) return false;
    r->baseline.twice = xcalloc(1, sizeof *r->baseline.twice);
    return read_evidence(r->baseline.twice, line, r->aliases);
}

static bool read_run(struct recording *r, json_t *line)
{
    r->runs = xrealloc(r->runs, (r->n_runs + 1) * sizeof *r->runs);
    struct recorded_run *run = &r->runs[r->n_runs++];
    const char *name = json_string_value(json_object_get(line, "fault"));
    *run = (struct recorded_run){0};
    return name && point_parse(name, &run->point) && read_evidence(&run->evidence, line, r->aliases);
}

static bool read_fault(struct recording *r, json_t *line)
{
    struct recorded_fault f = {0};
    const char *name;
    json_t *with;
    json_int_t run, took_us;
    int shared, several;
    if (json_unpack(line, "{s:s, s:I, s:b, s:b, s:i, s:i, s:o, s:I}", "fault", &name, "run", &run, "shared", &shared,
                    "several", &several, "runs", &f.runs, "failures", &f.failures, "with", &with, "took_us",
                    &took_us) != 0)
        return false;
    if (run < 0 || (size_t)run > r->n_runs || json_array_size(with) > COMBINED_MOST) return false;

    json_array_append(r->kept, line);
    f.run = (size_t)run;
    f.is_shared = shared;
    f.needs_several = several;
    f.took_us = took_us;
    for (; f.n_with < json_array_size(with); f.n_with++)
        if (!(f.with[f.n_with] = json_string_value(json_array_get(with, f.n_with)))) return false;

    struct point p;
    if (!point_parse(name, &p)) return false;
    r->faults = xrealloc(r->faults, (r->plan.n + 1) * sizeof *r->faults);
    r->faults[r->plan.n] = f;
    plan_add(&r->plan, &p, NULL, NULL);
    point_free(&p);
    return true;
}

static bool read_end(struct recording *r, json_t *line)
{
    const char *no_kills;
    json_t *gaps;
    int one_order;
    if (json_unpack(line, "{s:o, s:s, s:b}", "gaps", &gaps, "no_kills", &no_kills, "one_order", &one_order) != 0)
        return false;
    json_array_append(r->kept, line);
    r->summary.no_kills = *no_kills ? no_kills : NULL;
    r->summary.has_one_order = one_order;
    const json_t *only = json_object_get(line, "only");
    r->summary.is_one_fault = only ? json_is_true(only) : r->plan.n == 1;
    return gaps_read(&r->summary.gaps, gaps);
}

static bool read_line(struct recording *r, json_t *line)
{
    static const struct {
        const char *kind;
        bool (*read)(struct recording *r, json_t *line);
    } readers[] = {{"usual", read_usual}, {"znodes", read_znodes}, {"twice", read_twice},
                   {"run", read_run},     {"fault", read_fault},   {"end", read_end}};
    const char *kind = json_string_value(json_object_get(line, "is"));
    for (size_t i = 0; kind && i < sizeof readers / sizeof *readers; i++)
        if (strcmp(kind, readers[i].kind) == 0) return readers[i].read(r, line);
    return false;
}

int recording_read(struct recording *r, const char *path, char **why)
{
    *r = (struct recording){.kept = json_array()};
    FILE *file = fopen(path, "r");
    if (!file) {
        *why = xasprintf("cannot read %s: %s", path, strerror(errno));
        return -1;
    }

    char *text = NULL;
    size_t size = 0, number = 0;
    for (ssize_t len; !*why && (len = getline(&text, &size, file)) > 0;) {
        json_t *line = json_loadb(text, (size_t)len, 0, NULL);
        int64_t format = json_integer_value(json_object_get(line, "format"));
        if (++number == 1 && format == 0)
            *why = xasprintf("%s is not a recording; to create a recording, use `explore --record FILE`", path);
        else if (number == 1 && (format < 1 || format > RECORDING_FORMAT))
            *why = xasprintf("%s has a format that this version cannot read; record it again", path);
        else if (!(number == 1 ? read_head : read_line)(r, line))
            *why = xasprintf("%s, line %zu: the recording is damaged; record it again", path, number);
        json_decref(line);
    }
    free(text);
    fclose(file);

    bool has_baseline = r->baseline.n_logs == USUAL_RUNS && r->baseline.n_contents > 0;
    if (!*why && !has_baseline)
        *why = xasprintf("%s is incomplete: it lacks the initial runs without a fault; record it again", path);
    return *why ? -1 : 0;
}

void recording_free(struct recording *r)
{
    for (size_t i = 0; i < r->n_runs; i++) {
        point_free(&r->runs[i].point);
        evidence_free(&r->runs[i].evidence);
    }
    baseline_free(&r->baseline);
    plan_clear(&r->plan);
    explore_summary_free(&r->summary);
    json_decref(r->kept);
    free(r->runs);
    free(r->faults);
    free(r->command);
}
