/* Runs the lessons of `learn`. launcher/page/lessons.json contains their texts, their commands and the expected
 * result, for the terminal, for the web page and for the tests. */
#include "launcher/tools/learn/lesson_run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cluster/cluster.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/harness/worker.h"
#include "os/clock.h"
#include "os/process/child.h"

enum { REPLY_WITHIN_MS = 30000 };

/* The beginning of a step that a client sends. */
#define CLIENT "client "
/* The beginning of a step that follows a write. */
#define FOLLOW "follow "

struct lesson_run {
    const json_t *lesson;
    lesson_heard *heard;
    void *arg;
    struct worker client; /* a shell that stays connected, so that it experiences the faults */
    struct worker beside; /* the command that ended with & */
    const char *beside_line;
    json_t *writes;    /* rows of the table "writes" */
    bool for_programs; /* `follow` runs with --json */
    json_t *way;       /* its output, or NULL */
};

/* --- commands --- */

/* Starts a command line, without its final &. */
static struct worker start_line(const char *line)
{
    struct worker w;
    char *command = xasprintf("%.*s", (int)strcspn(line, "&"), line), *why = NULL;
    if (!worker_begin(&w, &(struct worker_spec){.line = command, .reports_errors = true}, &why))
        exit(talk_fail(EXIT_FAILED, why));
    free(command);
    return w;
}

/* Waits for the end of a command. Returns its exit code, and its output in *said, which may be NULL. */
static int end_line(struct worker *w, struct bytes *said)
{
    worker_dismiss(w);
    while (worker_read(w, WORKER_NO_LIMIT)) continue;
    bytes_u8(&w->unread, 0);
    if (said) {
        *said = w->unread;
        w->unread = (struct bytes){0};
    }
    return child_exit_code(worker_end(w, WORKER_NO_LIMIT));
}

static int run_line(const char *line, struct bytes *said)
{
    struct worker w = start_line(line);
    return end_line(&w, said);
}

/* --- the client --- */

/* Sends a line to the client. Returns its answer, a new reference; NULL if there is none in time. */
static json_t *ask_client(struct worker *client, const char *text)
{
    if (!worker_send(client, text, strlen(text))) return NULL;

    const int64_t until_us = clock_us() + (REPLY_WITHIN_MS * US_PER_MS);
    for (char *one; clock_us() < until_us && (one = worker_line(client, REPLY_WITHIN_MS));) {
        json_t *line = json_loads(one, 0, NULL);
        free(one);
        if (json_object_get(line, "command")) return line;
        json_decref(line); /* events and messages about the connection */
    }
    return NULL;
}

/* Returns the address of a server, which the caller frees. */
static char *address_of(const char *name)
{
    struct bytes said;
    run_line("--json status", &said);
    json_t *status = json_loads((const char *)said.data, JSON_DISABLE_EOF_CHECK, NULL);
    struct cluster_status cluster = cluster_status_of(status);
    const struct server_status *server = cluster_status_server(&cluster, atoi(name + strlen("zoo")));
    char *address = xstrdup(server ? server->client : "");
    json_decref(status);
    bytes_free(&said);
    return address;
}

static void lesson_client_open(struct lesson_run *r)
{
    const char *of = field_string(r->lesson, "client");
    char *address = *of ? address_of(of) : NULL;
    char *line = xasprintf("cli --json -timeout 4000%s%s", address ? " -server " : "", address ? address : "");
    r->client = start_line(line);
    json_decref(ask_client(&r->client, "ls /\n")); /* the first answer shows that it is connected */
    free(line);
    free(address);
}

/* Whether a server has the znode in its files, even if none serves. */
static bool is_stored(const char *path)
{
    char *line = xasprintf("tree %s", path);
    bool stored = run_line(line, NULL) == EXIT_DONE;
    free(line);
    return stored;
}

/* Returns "ConnectionLoss" of "KeeperErrorCode = ConnectionLoss for /a"; the caller frees it. */
static char *error_name(const json_t *answer)
{
    const char *message = field_string(answer, "message"), *name = strstr(message, "= ");
    return name ? xasprintf("%.*s", (int)strcspn(name + 2, " "), name + 2) : xstrdup(message);
}

/* --- steps --- */

/* Reports a command of the launcher. If it has succeeded, the lines that suggest another command are omitted, because
 * the lesson decides what happens next. */
static void report_step(struct lesson_run *r, const char *command, const char *output, int exit)
{
    const char *call = getenv(CALL_VARIABLE);
    struct bytes kept = {0};
    while (*output) {
        size_t len = strcspn(output, "\n");
        len += output[len] == '\n';
        const char *suggested = call ? strstr(output, call) : NULL;
        bool is_advice = exit == EXIT_DONE && suggested && suggested < output + len;
        if (!is_advice) bytes_put(&kept, output, len);
        output += len;
    }
    r->heard(r->arg, command, bytes_text(&kept), exit);
    bytes_free(&kept);
}

static void end_beside(struct lesson_run *r)
{
    if (!r->beside.pid) return;
    struct bytes said;
    int exit = end_line(&r->beside, &said);
    report_step(r, r->beside_line, (const char *)said.data, exit);
    bytes_free(&said);
}

/* Sends a `create` of the client, and adds its reply to the table. */
static void client_create(struct lesson_run *r, const char *line)
{
    char *text = xasprintf("%s\n", line + sizeof CLIENT - 1);
    json_t *answer = ask_client(&r->client, text);
    int status = answer ? (int)field_number(answer, "status", EXIT_FAILED) : EXIT_TIMEOUT;
    char *reply = !answer ? xstrdup("none") : status == EXIT_DONE ? xstrdup("success") : error_name(answer);
    end_beside(r);
    r->heard(r->arg, line, reply, status);
    json_array_append_new(r->writes, json_pack("[s, s]", field_string(answer, "path"), reply));
    free(reply);
    free(text);
    json_decref(answer);
}

/* Runs `follow` with --json, and adds its write to the table. The output of the step consists of its sentences. */
static bool follow_write(struct lesson_run *r, const char *line)
{
    struct bytes said, sentences = {0};
    const json_t *one;
    size_t i;
    char *with_json = xasprintf("--json %s", line);
    int exit = run_line(with_json, &said);
    r->way = json_loads((const char *)said.data, 0, NULL);
    json_array_foreach(json_object_get(r->way, "steps"), i, one)
        bytes_printf(&sentences, "%s\n", field_string(one, "says"));
    bytes_u8(&sentences, 0);
    r->heard(r->arg, line, (const char *)(r->way ? sentences.data : said.data), exit);
    bool lost = strcmp(field_string(json_object_get(r->way, "client"), "got"), "connection-loss") == 0;
    if (r->way)
        json_array_append_new(r->writes,
                              json_pack("[s, s]", field_string(r->way, "path"), lost ? "ConnectionLoss" : "success"));
    bytes_free(&sentences);
    bytes_free(&said);
    free(with_json);
    return exit == EXIT_DONE;
}

/* A step is a command line of pseudo-cluster, or `client` and a command of zkcli. A command line that ends with & runs
 * beside the next step, which begins as soon as its fault is in effect. */
static bool step(struct lesson_run *r, const char *line)
{
    if (strncmp(line, CLIENT, sizeof CLIENT - 1) == 0) {
        client_create(r, line);
        return true;
    }
    if (r->for_programs && strncmp(line, FOLLOW, sizeof FOLLOW - 1) == 0) return follow_write(r, line);
    if (line[strlen(line) - 1] == '&') {
        r->beside_line = line;
        r->beside = start_line(line);
        while (worker_read(&r->beside, WORKER_NO_LIMIT) && !memchr(r->beside.unread.data, '\n', r->beside.unread.len))
            continue;

        /* The first line can appear before the servers apply the fault. They answer `status` only afterwards. */
        run_line("status", NULL);
        return true;
    }
    struct bytes said;
    int exit = run_line(line, &said);
    report_step(r, line, (const char *)said.data, exit);
    bytes_free(&said);
    return exit == EXIT_DONE;
}

static bool run_steps(struct lesson_run *r, const char *part)
{
    const json_t *steps = json_object_get(r->lesson, part), *line;
    size_t i;
    bool done = true, clients = false;
    json_array_foreach(steps, i, line) clients |= strncmp(json_string_value(line), CLIENT, sizeof CLIENT - 1) == 0;
    if (clients) lesson_client_open(r);
    json_array_foreach(steps, i, line) done = step(r, json_string_value(line)) && done;
    worker_end(&r->client, WORKER_NO_LIMIT);
    return done;
}

bool lesson_prepare(const json_t *lesson, lesson_heard *heard, void *arg)
{
    struct lesson_run r = {.lesson = lesson, .heard = heard, .arg = arg, .writes = json_array()};
    /* zoo3 leads in each lesson. `stepdown` fails if it does already. */
    bool done = run_line("reset", NULL) == EXIT_DONE;
    run_line("stepdown --to zoo3", NULL);
    done = run_line("wait serving", NULL) == EXIT_DONE && done; /* then all servers have the same data */
    done = run_line("assert leader = zoo3", NULL) == EXIT_DONE && done;
    done = run_steps(&r, "prepare") && done;
    json_decref(r.writes);
    return done;
}

/* --- results --- */

/* Returns the last event of a kind for each server, by its id. Of the votes, it takes only those of a server for itself,
 * which contain its own data. */
static json_t *last_events(enum trace_kind kind)
{
    struct bytes said;
    json_t *events = json_object(), *incident, *fact;
    run_line("--json timeline --last 4", &said);
    size_t at = 0, i;
    while ((incident = json_loadb((const char *)said.data + at, said.len - at, JSON_DISABLE_EOF_CHECK, NULL))) {
        json_array_foreach(json_object_get(incident, "facts"), i, fact)
        {
            int64_t sid = FIELD(fact, any_event, sid);
            char id[24];
            snprintf(id, sizeof id, "%d", (int)sid);
            bool is_own = kind != TRACE_VOTE || FIELD(fact, TRACE_VOTE, leader) == sid;
            if (strcmp(FIELD(fact, any_event, fact), trace_name(kind)) == 0 && is_own) json_object_set(events, id, fact);
        }
        json_decref(incident);
        const char *next = strchr((const char *)said.data + at, '\n');
        if (!next) break;
        at = (size_t)(next + 1 - (const char *)said.data);
    }
    bytes_free(&said);
    return events;
}

/* The field `table` in the result of a lesson. */
struct lesson_table {
    json_t *head, *rows;
    int64_t decides;
};

/* Returns a table of what counts in an election, the most important row first. candidates: the ids of two servers. */
static json_t *table_of_votes(const json_t *candidates)
{
    json_t *votes = last_events(TRACE_VOTE), *head = json_pack("[s]", ""), *epochs = json_pack("[s]", "epoch"),
           *zxids = json_pack("[s]", "highest zxid"), *ids = json_pack("[s]", "id");
    json_t *rows[] = {epochs, zxids, ids};
    for (size_t i = 0; i < json_array_size(candidates); i++) {
        int id = (int)json_integer_value(json_array_get(candidates, i));
        char key[2] = {(char)('0' + id), '\0'}, name[] = "zoo0";
        const json_t *vote = json_object_get(votes, key);
        name[3] = key[0];
        json_array_append_new(head, json_string(name));
        json_array_append_new(epochs, json_integer(FIELD(vote, TRACE_VOTE, epoch)));
        json_array_append_new(zxids, json_string(FIELD_TEXT(vote, TRACE_VOTE, zxid)));
        json_array_append_new(ids, json_integer(id));
    }
    int decides = 0;
    while (json_equal(json_array_get(rows[decides], 1), json_array_get(rows[decides], 2))) decides++;
    json_decref(votes);
    return OBJECT(lesson_table, (head, head), (rows, json_pack("[o, o, o]", epochs, zxids, ids)), (decides, decides));
}

static json_t *table_of_writes(json_t *writes)
{
    size_t i;
    json_t *row;
    json_array_foreach(writes, i, row)
    {
        bool stored = is_stored(json_string_value(json_array_get(row, 0)));
        json_array_append_new(row, json_string(stored ? "stored" : "not there"));
    }
    return OBJECT(lesson_table, (head, json_pack("[s, s, s]", "write", "reply to the client", "afterwards")),
                  (rows, json_incref(writes)));
}

/* Returns a table of what each server has read from its disk at its last start. */
static json_t *table_of_loads(void)
{
    json_t *loads = last_events(TRACE_LOADED), *rows = json_array();
    for (char id[] = "1"; json_object_get(loads, id); id[0]++) {
        const json_t *loaded = json_object_get(loads, id);
        json_array_append_new(rows, json_pack("[s+, s, I]", "zoo", id, FIELD_TEXT(loaded, TRACE_LOADED, snapshot),
                                              (json_int_t)FIELD(loaded, TRACE_LOADED, transactions)));
    }
    json_decref(loads);
    return OBJECT(lesson_table, (head, json_pack("[s, s, s]", "server", "snapshot", "transactions from the log")),
                  (rows, rows));
}

static json_t *table_of_result(const struct lesson_run *r)
{
    const char *name = field_string(r->lesson, "table");
    if (strcmp(name, "votes") == 0) return table_of_votes(json_object_get(r->lesson, "candidates"));
    return strcmp(name, "loads") == 0 ? table_of_loads() : table_of_writes(r->writes);
}

json_t *lesson_act(const json_t *lesson, bool for_programs, lesson_heard *heard, void *arg)
{
    struct lesson_run r = {
        .lesson = lesson, .heard = heard, .arg = arg, .writes = json_array(), .for_programs = for_programs};
    bool as_described = run_steps(&r, "act");
    const json_t *check;
    size_t i;
    json_array_foreach(json_object_get(lesson, "expect"), i, check)
    {
        as_described = run_line(json_string_value(check), NULL) == EXIT_DONE && as_described;
    }
    json_t *result = OBJECT(lesson_result, (as_described, as_described), (table, table_of_result(&r)));
    if (r.way) FIELD_SET(result, lesson_result, way, r.way);
    json_decref(r.writes);
    return result;
}
