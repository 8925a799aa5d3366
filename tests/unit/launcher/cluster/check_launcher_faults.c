/* Tests of the descriptions of the faults: each example of their help, from the command line to the control message. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/cluster/faults/common/injected.h"
#include "launcher/cluster/faults/common/one_client.h"
#include "launcher/protocol/event_line.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

enum { SERVERS = 3, HIT = 1 };

static const int ids[MEMBERS_MOST] = {1, 2, 3};
static struct injected all;
static struct links l = {.n = SERVERS};

static void put_json(struct bytes *b, const char *name, json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);
    bytes_printf(b, "%s %s\n", name, text ? text : "-");
    free(text);
    json_decref(value);
}

/* Returns the request and its fault. */
static json_t *request_of(const char *line, const struct fault **f)
{
    char *why = NULL;
    json_t *request = verb_parse(line, &why);
    ck_assert_msg(request, "%s: %s", line, why);
    *f = fault_find(field_string(request, "cmd"));
    return request;
}

/* Injects the fault, compares all that is derived from it, and removes it. */
static void inject(const char *line)
{
    struct bytes b = {0};
    const struct fault *f;
    json_t *request = request_of(line, &f);
    const struct step_trap trap = at_step_requested(request);
    if (trap.step != STEP_NONE) { /* the supervisor stores the waiting fault instead */
        json_decref(request);
        request = at_step_json(trap);
        f = &fault_at_step;
    }
    if (fault_lasts(f)) {
        fault_headline(&b, f, "zoo2", request);
        injected_request(&all, f, HIT, request);
        bytes_printf(&b, "\n");
        injected_affect(&all, &l);
        put_json(&b, "report", injected_report(&all, &l, ids));
        put_json(&b, "status", injected_status(&all, &l, HIT, ids));
        json_t *message = injected_message(&all, f, HIT, false);
        ck_assert_ptr_null(injected_message(&all, f, HIT, false));
        injected_exited(&all, HIT);
        json_t *again = injected_message(&all, f, HIT, false);
        if (f->process_fields)
            ck_assert_ptr_null(again);
        else
            ck_assert(message == again || json_equal(message, again));
        json_decref(again);
        put_json(&b, "message", message);
        injected_heal(&all, HIT, one_client_is_named(request) && f->clients_field ? "" : f->verb.name);
        put_json(&b, "healed", injected_message(&all, f, HIT, false));
        bytes_u8(&b, 0);
        ck_golden(line, (char *)b.data);
    }
    for (size_t i = 0; i < SERVERS; i++) ck_assert(!injected_any(&all, i));
    bytes_free(&b);
    json_decref(request);
}

CASE("faults", NULL, NULL)

TEST(each_example_is_injected_and_healed)
{
    for (size_t i = 0; fault_list[i]; i++) {
        char *examples = xstrdup(fault_list[i]->verb.examples), *rest = examples;
        for (char *line; (line = strsep(&rest, "\n")) && *line;) {
            line[strcspn(line, "#")] = '\0';
            for (size_t n = strlen(line); n && line[n - 1] == ' ';) line[--n] = '\0';
            inject(line);
        }
        free(examples);
    }
}

TEST(each_option_is_described)
{
    inject("slow-clients 1");
    inject("slow-clients 1 --delay 50ms --late-end 2s");
    inject("slow-clients 1 --delay 50ms --jitter 5ms --requests");
    inject("slow-clients 1 --slice 1 --gap 5ms --break-after 10 --share 30%");
    inject("slow-clients 1 --late-end 1500us --share 30%");
    inject("slow-clients 1 --rate 10KB/s --silent");
    inject("drop-clients 1 --cut");
    inject("drop-clients 1 --cut --share 30%");
}

TEST(each_random_fault_is_a_command)
{
    static const char *const targets[] = {[HITS_SERVER] = "zoo2",  [HITS_ALL] = "all",       [HITS_LEADER] = "",
                                          [HITS_LEADING] = "zoo2", [HITS_SIDES] = "1 / 2,3", [HITS_SESSION] = "0x1"};
    for (size_t i = 0; fault_list[i]; i++)
        for (const struct random_fault *r = fault_list[i]->at_random; r && r->name; r++) {
            const struct fault *f;
            char *line = xasprintf("%s %s %s", fault_list[i]->verb.name, targets[r->hits], r->words ? r->words : "");
            json_decref(request_of(line, &f));
            ck_assert_ptr_eq(f, fault_list[i]);
            free(line);
        }
}

TEST(faults_with_one_message_do_not_replace_each_other)
{
    const struct fault *slow, *drop;
    json_t *first = request_of("slow-clients 2 --delay 20ms", &slow),
           *second = request_of("drop-clients 2 --cut", &drop);
    injected_request(&all, slow, HIT, first);
    injected_request(&all, drop, HIT, second);
    json_t *message = injected_message(&all, slow, HIT, false);
    ck_assert_int_eq(field_number(message, "delay_us", 0), 20000);
    ck_assert_int_eq(field_number(message, "cut_share", 0), 100);
    ck_assert_ptr_null(injected_message(&all, drop, HIT, false));
    injected_heal(&all, HIT, "slow-clients");
    json_decref(message);
    message = injected_message(&all, drop, HIT, false);
    ck_assert_int_eq(field_number(message, "delay_us", 0), 0);
    ck_assert_int_eq(field_number(message, "cut_share", 0), 100);
    injected_heal(&all, HIT, "");
    ck_assert(!injected_any(&all, HIT));
    json_decref(message);
    json_decref(first);
    json_decref(second);
}

UNIT("launcher_faults")
