/* Runs a lane of `drill` in virtual time, against generated services whose truth is known. It checks each verdict, the
 * printed time of each recovery, and the duration of each trial. DRILL_SEED=N prints the lines of one seed. */
#include <check.h>
#include <inttypes.h>

#include "base/rnd.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/system/exits.h"
#include "launcher/tools/drill/drill_notes.h"
#include "launcher/tools/drill/testbed_driver.h"
#include "tests/lib/unit.h"
#include "wire/proto.h"

constexpr int64_t MS = US_PER_MS;
constexpr int64_t SECOND = US_PER_S;
constexpr int64_t NEVER = INT64_MAX / 2;
constexpr int64_t WITHIN_US = 12 * SECOND;
constexpr int64_t LOOK_MOST_US = 250 * MS;
constexpr int64_t FROZEN_US = 8 * SECOND;
enum { SEEDS = 100, INSTANCES = 3, TRIALS_MOST = 4 };

/* --- the service --- */

enum defect {
    DEFECT_NONE,
    LOSES_ZNODE,
    LOSES_DATA,
    LOSES_WATCH,
    STOPS_WRITES,
    FAILS_CHECK,
    EXITS,
    LEAKS,
    LEAKS_AT_EACH_LEAD,
    LEAKS_AT_EACH_LOST_LEAD,
    DEFECTS, /* the following one is not generated */
    LOSES_CHILD_WATCH
};

static struct truth {
    int instances;
    int64_t start_us;             /* from the start of a process until its session */
    int64_t register_us;          /* from then until its znode and its watch */
    int64_t writes_us;            /* from then until its regular writes, or NEVER */
    int64_t reconnect_us;         /* from the end of a fault until a session is back */
    int64_t recovery_us;          /* from then until a lost znode is back */
    int64_t retries_us;           /* for this time after an expiry, it repeats a request that fails */
    int64_t job_every_us, job_us; /* a periodic job has an ephemeral znode while it runs; 0: there is none */
    int64_t poll_us;              /* the period of its reads of the watched path, or 0 */
    int64_t lifetime_us;          /* a process exits at this age, or NEVER */
    bool opens_store;             /* an instance opens a second session when it first leads */
    bool lists_members;           /* each instance watches the children of /queue, and owns a sequential znode there */
    const char *sets;             /* the pattern of a `set` at the start, or NULL */
    bool has_check, restarts;

    enum defect defect;
    const char *orphan;   /* a further znode of a damaged process, or NULL */
    const char *weakness; /* the fault that causes it */
    int64_t exit_us;      /* for EXITS: after the end of that fault */
    int64_t leak_us;      /* for LEAKS: after the end of that fault */
    int64_t leak_ends_us; /* the further session closes at this time after the fault, or NEVER */
    int64_t grows_us;     /* after the first leak, a further session follows with this period, or NEVER */
} truth;

struct process {
    int64_t started_us, connected_us, registered_us, writes_us, retries_until_us, exit_us;
    int64_t session; /* the further ones follow it */
    int n_further;
    bool has_store;
    enum defect damage;
};

static struct world {
    struct rnd rnd;
    int64_t now_us, opened_us, struck_us, last_session;
    struct process processes[INSTANCES_MOST + 1];
    int leader, n_opens, n_strikes;

    const char *const *trials; /* the remaining ones, terminated by NULL */
    json_t *lines;
    int64_t back_us[TRIALS_MOST]; /* the true time of each recovery */
    int strikes[TRIALS_MOST], n_results;
    int64_t within_us, look_delay_us, first_leak_us;
    bool is_verbose;
} world;

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t between(int64_t least, int64_t most)
{
    return least + (int64_t)rnd_below(&world.rnd, (uint64_t)(most - least + 1));
}

static bool one_in(int n)
{
    return between(1, n) == 1;
}

static void pass_lead(void)
{
    world.leader = (world.leader % truth.instances) + 1;
    world.processes[world.leader].has_store = truth.opens_store;
}

static void start_process(int instance, int64_t at_us)
{
    int64_t connected_us = at_us + truth.start_us;
    world.processes[instance] = (struct process){at_us,
                                                 connected_us,
                                                 connected_us + truth.register_us,
                                                 connected_us + truth.writes_us,
                                                 .exit_us = at_us + truth.lifetime_us,
                                                 .session = world.last_session += 100};
    if (instance == world.leader) pass_lead();
}

/* Returns true if a periodic event has occurred since the previous look. */
static bool is_due(int64_t period_us, int64_t previous_us)
{
    return world.now_us / period_us > previous_us / period_us;
}

static void add_request(struct routine_sample *sample, int instance, int32_t op, struct slice path, int32_t error)
{
    int64_t session = world.processes[instance].session;
    sample_add_request(sample, session, path);
    if (op != OP_GET_DATA) sample_add_write(sample, session, instance, path, op == OP_CREATE);
    sample_add_results(sample, op, path, 1, error ? 0 : 1, error);
}

/* As in the sampler, a leaked session counts from its second look. */
static int64_t count_further(const struct process *p, int64_t previous_us)
{
    if (p->n_further == 0 || truth.defect != LEAKS) return p->n_further;

    int64_t since_us = previous_us - world.struck_us;
    bool has_last = since_us >= truth.leak_us && since_us < truth.leak_ends_us;
    return p->n_further - !has_last + ((world.now_us - world.first_leak_us) / truth.grows_us);
}

static void observe(struct sampler *s, struct routine_sample *sample, int instance, int64_t previous_us)
{
    const struct process *p = &world.processes[instance];
    for (int i = 0; i <= count_further(p, previous_us) + p->has_store; i++) {
        sample_add_session(sample, instance);
        s->connected[s->n_connected++] = (struct sampled_session){.id = p->session + i, .instance = instance};
        map_put(&s->lasting, (uint64_t)(p->session + i), s);
        map_put(&s->live, (uint64_t)(p->session + i), s);
    }

    char *member = xasprintf("/members/m%d", instance), *beat = xasprintf("/beats/m%d", instance);
    bool is_registered = world.now_us >= p->registered_us;
    bool runs_job =
        truth.job_us && instance == 1 && (world.now_us - world.opened_us) % truth.job_every_us < truth.job_us;
    if (is_registered && p->damage != LOSES_ZNODE)
        sample_add_ephemeral(sample, slice_str(member), instance, p->damage == LOSES_DATA);
    if (truth.orphan && p->damage) sample_add_ephemeral(sample, slice_str(truth.orphan), instance, false);
    if (runs_job) sample_add_ephemeral(sample, SLICE_OF("/job/running"), instance, true);
    if (is_registered && p->damage != LOSES_WATCH) sample_add_watch(sample, SLICE_OF("/config"), instance, false);

    if (world.now_us >= p->writes_us && p->damage != STOPS_WRITES && is_due(500 * MS, previous_us))
        add_request(sample, instance, OP_SET_DATA, slice_str(beat), 0);
    if (world.now_us < p->retries_until_us && is_due(SECOND, previous_us))
        add_request(sample, instance, OP_DELETE, SLICE_OF("/old-lock"), ZK_NO_NODE);

    /* The event of `znode-changes` causes one read at once. */
    bool reads = (truth.poll_us && is_due(truth.poll_us, previous_us)) || world.now_us < world.struck_us + SECOND;
    if (reads && s->follows_reads)
        map_put(&s->reads, sampler_key_of_read(p->session, OP_EXISTS, SLICE_OF("/config")), s);
    free(member);
    free(beat);
}

static void observe_queue(struct routine_sample *sample)
{
    for (int instance = 1; instance <= truth.instances; instance++) {
        char *path = xasprintf("/queue/n-%010d", instance);
        sample_add_ephemeral(sample, slice_str(path), instance, false);
        free(path);
    }

    for (int instance = 1; instance <= truth.instances; instance++)
        if (world.processes[instance].damage != LOSES_CHILD_WATCH)
            sample_add_watch(sample, SLICE_OF("/queue"), instance, true);
}

/* --- the driver --- */

static int64_t now_us(void)
{
    return world.now_us;
}

static void report(json_t *line)
{
    if (world.is_verbose && !FIELD_HAS(line, drill_private_line, waiting)) {
        printf("%.1f s ", (double)world.now_us / (double)SECOND);
        json_dumpf(line, stdout, 0);
        printf("\n");
        fflush(stdout);
    }

    if (FIELD_HAS(line, drill_result_line, trial)) {
        world.strikes[world.n_results] = world.n_strikes;
        for (int instance = 1; instance <= truth.instances; instance++) {
            int64_t back_us = world.processes[instance].registered_us - world.struck_us;
            back_us = later(back_us, world.processes[instance].connected_us - world.struck_us);
            world.back_us[world.n_results] = later(world.back_us[world.n_results], back_us);
        }
        world.n_results++;
        world.n_strikes = 0;
    }
    if (!FIELD_HAS(line, drill_private_line, waiting)) json_array_append(world.lines, line);
    json_decref(line);
}

static bool receive(void *order, size_t len)
{
    struct lane_order *next = order;
    ck_assert_uint_eq(len, sizeof *next);
    if (!*world.trials) return false;

    snprintf(next->trial, sizeof next->trial, "%s", *world.trials++);
    next->is_last = !*world.trials;
    return true;
}

static bool open_testbed(struct testbed *t)
{
    world.n_opens++;
    world.opened_us = world.now_us;
    world.leader = 0;
    for (int instance = 1; instance <= truth.instances; instance++) {
        start_process(instance, world.now_us);
        t->instances[instance].started_us = world.now_us;
    }
    pass_lead();

    t->start_took_us = truth.start_us + (300 * MS);
    world.now_us += t->start_took_us;
    t->is_open = t->has_instances = true;
    return true;
}

static char *close_testbed(struct testbed *t, [[maybe_unused]] bool has_failed)
{
    t->is_open = t->has_instances = false;
    return NULL;
}

static void check_servers([[maybe_unused]] struct testbed *t, [[maybe_unused]] const struct cluster_status *status)
{
}

static bool look(struct sampler *s)
{
    int64_t previous_us = s->has_baseline ? s->at_us : world.now_us;
    if (s->has_baseline) world.now_us += between(200 * MS, LOOK_MOST_US) + world.look_delay_us;
    ck_assert_int_lt(world.now_us, 3600 * SECOND);

    s->at_us = world.now_us;
    s->timeout_us = 4 * SECOND;
    s->is_unsettled = false;
    s->n_connected = 0;
    if (!s->connected) s->connected = xcalloc(100, sizeof *s->connected);
    map_free(&s->live);

    struct routine_sample sample = {.at_us = s->at_us, .instances = truth.instances};
    for (int instance = truth.instances; instance >= 1; instance--) {
        const struct process *p = &world.processes[instance];
        if (world.now_us >= p->exit_us && truth.restarts) start_process(instance, world.now_us);
        if (s->pids[instance] && s->pids[instance] != (pid_t)(p->started_us / MS)) s->restarted_us = s->at_us;
        s->pids[instance] = (pid_t)(p->started_us / MS);

        if (world.now_us >= p->exit_us)
            s->ended = instance;
        else if (world.now_us < p->connected_us)
            s->is_unsettled = true;
        else
            observe(s, &sample, instance, previous_us);
    }
    if (truth.lists_members) observe_queue(&sample);
    sampler_take(s, sample);
    return true;
}

static json_t *find_set_patterns([[maybe_unused]] const struct sampler *s)
{
    return truth.sets ? json_pack("{sb}", truth.sets, true) : json_object();
}

static void review_start([[maybe_unused]] struct testbed *t)
{
}

static void disconnect(int instance, bool expires)
{
    struct process *p = &world.processes[instance];
    p->connected_us = world.now_us + truth.reconnect_us;
    if (!expires) return;

    p->session = world.last_session += 100;
    p->registered_us = later(p->registered_us, p->connected_us + truth.recovery_us);
    p->retries_until_us = world.now_us + truth.retries_us;
    if (instance == world.leader) pass_lead();
}

static void inject(struct strike *s)
{
    const char *fault = s->trial->fault->name;
    if (s->trial->fault->strikes != STRIKES_SERVERS)
        s->instance = s->trial->instance ? s->trial->instance : world.leader;
    s->story = xstrdup("The fault has struck.");
    world.n_strikes++;

    int leader = world.leader;
    if (strcmp(fault, "quick-restart") == 0) {
        start_process(s->instance, world.now_us);
        s->testbed->instances[s->instance].started_us = world.now_us;
    } else if (strcmp(fault, "frozen") == 0) {
        world.now_us += FROZEN_US;
        disconnect(s->instance, true);
    } else if (strcmp(fault, "znode-changes") == 0) {
        usage_list_add(&s->fired,
                       (struct usage_item){.session = world.processes[1].session, .text = SLICE_OF("/config")});
    } else if (strcmp(fault, "request-lost") == 0) {
        /* The simulated service sends no such request after its start. */
        world.now_us += 8 * SECOND;
        free(s->story);
        *s = (struct strike){
            s->testbed, s->sampler, s->routine, s->trial, .omitted = xstrdup("none has come"), .lacks_request = true};
    } else {
        for (int instance = truth.instances; instance >= 1; instance--)
            disconnect(instance, strcmp(fault, "session-expired") == 0);
    }

    world.struck_us = world.now_us;
    if (!truth.weakness || strcmp(fault, truth.weakness) != 0) return;

    struct process *victim = &world.processes[s->instance ? s->instance : 1];
    if (truth.defect == EXITS) victim->exit_us = world.now_us + truth.exit_us;
    if (truth.defect == LEAKS && victim->n_further++ == 0) world.first_leak_us = world.now_us;
    if (truth.defect == LEAKS_AT_EACH_LEAD && world.leader != leader) world.processes[world.leader].n_further++;
    if (truth.defect == LEAKS_AT_EACH_LOST_LEAD && world.leader != leader) world.processes[leader].n_further++;

    /* A registration that is still to come is not affected. */
    bool has_begun = world.now_us >= victim->started_us + truth.start_us + truth.register_us;
    if (has_begun || s->trial->fault->strikes == STRIKES_PROCESS) victim->damage = truth.defect;
}

static void repair([[maybe_unused]] struct testbed *t, [[maybe_unused]] const struct drill_fault *fault)
{
}

static char *describe_exit([[maybe_unused]] struct testbed *t, int instance)
{
    return xasprintf("instance %d exited.", instance);
}

static void take_verdict(struct testbed *t, int64_t until_us, struct trial_judgement *j)
{
    for (int instance = 1; instance <= truth.instances && !j->message; instance++) {
        const struct process *p = &world.processes[instance];
        if (world.now_us >= p->exit_us && !truth.restarts) {
            j->kind = JUDGED_EXITED;
            j->instance = instance;
            j->message = describe_exit(t, instance);
        } else if (until_us && truth.has_check && (p->damage == FAILS_CHECK || p->damage == LOSES_ZNODE)) {
            world.now_us = until_us;
            j->kind = JUDGED_CHECK;
            j->instance = instance;
            j->message = xstrdup("the check has failed.");
        }
    }
    if (until_us) world.now_us += 100 * MS;
}

static struct failure_facts inspect([[maybe_unused]] const struct strike *s,
                                    [[maybe_unused]] const struct trial_judgement *j)
{
    return (struct failure_facts){0};
}

static const struct testbed_driver driver = {
    now_us,       report, receive, open_testbed, close_testbed, check_servers, look, find_set_patterns,
    review_start, inject, repair,  take_verdict, describe_exit, inspect};

/* --- a drill --- */

static void reset(uint64_t seed)
{
    json_decref(world.lines);
    world = (struct world){.rnd = {seed}, .now_us = SECOND, .lines = json_array(), .within_us = WITHIN_US};
    truth = (struct truth){.instances = 1,
                           .start_us = SECOND,
                           .writes_us = NEVER,
                           .reconnect_us = 100 * MS,
                           .lifetime_us = NEVER,
                           .leak_ends_us = NEVER,
                           .grows_us = NEVER};
}

static void setup(void)
{
    reset(1);
}

static void teardown(void)
{
    json_decref(world.lines);
    world.lines = NULL;
}

static void run_drill(const char *const *trials)
{
    /* The plan is not used, and this selection keeps it from reading the files of an ensemble. */
    struct drill_options options = {.instances = truth.instances,
                                    .within_ms = world.within_us / MS,
                                    .only = json_pack("[s]", "outage"),
                                    .again = {.start = "drill", .command = (char *[]){"service", NULL}}};
    options.service.spec.check = truth.has_check ? "check" : NULL;
    options.service.spec.restarts = truth.restarts;
    world.trials = trials;
    lane_run(&options, &driver);
    json_decref(options.only);
    bytes_free(&options.again.options);
}

/* Returns the line with this index among those that have a field, or NULL. */
static const json_t *line_with(const char *field, int index)
{
    for (size_t i = 0; i < json_array_size(world.lines); i++)
        if (json_object_get(json_array_get(world.lines, i), field) && index-- == 0)
            return json_array_get(world.lines, i);
    return NULL;
}

static const char *result_at(int index)
{
    return FIELD(line_with("trial", index), drill_result_line, result);
}

static const char *remedy_at(int index)
{
    return FIELD(line_with("trial", index), drill_result_line, remedy);
}

/* --- generated services --- */

static const char *const usual_trials[] = {"leader-dies", "session-expired", "quick-restart", "frozen", NULL};

static void generate_service(void)
{
    truth.instances = (int)between(1, INSTANCES);
    truth.start_us = between(200 * MS, one_in(4) ? 20 * SECOND : 3 * SECOND);
    truth.register_us = one_in(5) ? between(5 * SECOND, 7 * SECOND) : 0;
    truth.reconnect_us = between(0, one_in(4) ? 10 * SECOND : 2 * SECOND);
    truth.recovery_us = one_in(2) ? between(0, WITHIN_US - (2 * SECOND)) : 0;
    truth.retries_us = one_in(3) ? between(2 * SECOND, 10 * SECOND) : 0;
    if (!one_in(3)) truth.writes_us = one_in(3) ? between(4500 * MS, 5500 * MS) : 0;
    if (one_in(3)) {
        truth.job_every_us = between(3 * SECOND, 9 * SECOND);
        truth.job_us = between(100 * MS, 2 * SECOND);
    }
    truth.opens_store = one_in(3);
    truth.has_check = one_in(3);
    truth.restarts = one_in(3);

    truth.defect = one_in(3) ? DEFECT_NONE : (enum defect)between(1, DEFECTS - 1);
    truth.weakness = usual_trials[between(0, TRIALS_MOST - 1)];
    truth.exit_us = between(0, 3 * SECOND);

    /* A defect needs its occasion. The first fault can precede a late start, which is then not repeated. */
    bool writes_late = truth.writes_us && truth.writes_us != NEVER, is_late = truth.register_us || writes_late;
    if (is_late && truth.weakness == usual_trials[0]) truth.weakness = "session-expired";
    if (truth.defect == STOPS_WRITES && truth.writes_us == NEVER) truth.writes_us = 0;
    if (truth.defect == FAILS_CHECK) truth.has_check = true;

    /* A new process needs only the writes of the first routine, so the next fault can also precede its late writes. */
    if (truth.defect == STOPS_WRITES && writes_late) truth.weakness = "session-expired";

    bool leaks_by_role = truth.defect == LEAKS_AT_EACH_LEAD || truth.defect == LEAKS_AT_EACH_LOST_LEAD;
    if (leaks_by_role) {
        truth.weakness = "frozen";
        truth.instances = (int)between(2, INSTANCES);
    }

    /* A session that is opened only once could balance a leaked one. */
    if (truth.defect == LEAKS || leaks_by_role) truth.opens_store = false;
}

/* Returns the longest time that one strike may take if the service survives it. */
static int64_t allowed_us(const char *trial)
{
    bool is_new = strcmp(trial, "quick-restart") == 0 || truth.defect == EXITS;
    int64_t away_us = truth.reconnect_us + truth.recovery_us;
    if (is_new)
        away_us +=
            truth.exit_us + (2 * truth.start_us) + truth.register_us + (truth.writes_us == NEVER ? 0 : truth.writes_us);

    int64_t total_us = (strcmp(trial, "frozen") == 0 ? FROZEN_US : 0) + away_us + ROUTINE_US + (2 * SECOND);
    if (truth.has_check) total_us += ROUTINE_US;
    if (truth.job_us || truth.opens_store) total_us += WITHIN_US + (2 * ROUTINE_US);
    if (truth.retries_us || (truth.writes_us && truth.writes_us != NEVER)) total_us += 2 * ROUTINE_US;
    return total_us;
}

static void check_trial(uint64_t seed, int index)
{
    const char *trial = usual_trials[index];
    const json_t *line = line_with("trial", index);
    bool is_accepted = truth.defect == DEFECT_NONE || (truth.defect == EXITS && truth.restarts);
    bool must_fail = !is_accepted && strcmp(trial, truth.weakness) == 0;
    ck_assert_msg(strcmp(result_at(index), must_fail ? DRILL_FAILED : DRILL_SURVIVED) == 0,
                  "seed %" PRIu64 ", %s: %s, %s", seed, trial, result_at(index),
                  FIELD(line, drill_result_line, summary));
    if (must_fail) return;

    /* Only a late start and a failure need a run without a fault. */
    if (truth.register_us && world.n_opens > 1) return;
    ck_assert_msg(json_array_size(FIELD(line, drill_result_line, dropped)) == 0, "seed %" PRIu64 ", %s: %s", seed,
                  trial, FIELD(line, drill_result_line, summary));

    int64_t took_us = FIELD(line, drill_result_line, took_us);
    ck_assert_msg(took_us <= world.strikes[index] * allowed_us(trial), "seed %" PRIu64 ", %s: took %" PRId64 " us",
                  seed, trial, took_us);
    ck_assert_int_le(world.strikes[index], truth.opens_store ? truth.instances + 2 : 1);
    if (world.strikes[index] > 1 || truth.register_us) return;

    int64_t error_us = FIELD(line, drill_result_line, back_us) - world.back_us[index];
    ck_assert_msg(error_us >= 0 && error_us <= 2 * LOOK_MOST_US, "seed %" PRIu64 ", %s: %s, but it was %" PRId64 " us",
                  seed, trial, FIELD(line, drill_result_line, summary), world.back_us[index]);
}

CASE("lane", setup, teardown)

TEST(each_generated_service_gets_its_verdicts_and_times)
{
    const char *chosen = getenv("DRILL_SEED"), *count = getenv("DRILL_SEEDS");
    uint64_t first = chosen ? strtoull(chosen, NULL, 10) : 1, n = count ? strtoull(count, NULL, 10) : SEEDS;
    for (uint64_t seed = first; seed < first + (chosen ? 1 : n); seed++) {
        reset(seed);
        world.is_verbose = chosen != NULL;
        generate_service();
        run_drill(usual_trials);

        ck_assert_msg(world.n_results == TRIALS_MOST, "seed %" PRIu64 ": %d results", seed, world.n_results);
        for (int i = 0; i < TRIALS_MOST; i++) check_trial(seed, i);
    }
}

/* --- single rules --- */

TEST(an_exit_by_age_is_no_failure_of_a_fault)
{
    truth.lifetime_us = 8 * SECOND;
    run_drill(usual_trials);
    ck_assert_str_eq(result_at(0), DRILL_OMITTED);
    ck_assert_int_eq(FIELD(line_with("problem", 0), drill_private_line, exit), EXIT_REFUSED);
}

TEST(a_session_that_is_opened_once_gets_a_note_and_a_leak_keeps_its_first_numbers)
{
    truth.instances = 2;
    truth.opens_store = true;
    run_drill((const char *[]){"frozen", NULL});
    ck_assert_str_eq(result_at(0), DRILL_SURVIVED);
    ck_assert_int_eq(FIELD(line_with("topic", 0), drill_private_line, topic), TOPIC_FURTHER_SESSION);

    reset(1);
    truth.defect = LEAKS;
    truth.weakness = "frozen";
    run_drill((const char *[]){"frozen", NULL});
    const json_t *difference = json_array_get(FIELD(line_with("trial", 0), drill_result_line, differences), 0);
    ck_assert_int_eq(FIELD(difference, drill_difference, expected), 1);
    ck_assert_int_eq(FIELD(difference, drill_difference, found), 2);
    ck_assert_ptr_null(line_with("topic", 0));
}

static void reset_with_leak(int64_t within_us)
{
    reset(1);
    world.within_us = within_us;
    truth.defect = LEAKS;
    truth.weakness = "session-expired";
}

/* On a busy machine, the first sample with the further session is long after --within. */
TEST(a_leak_that_begins_within_the_limit_is_found_with_slow_looks)
{
    for (int64_t within_us = SECOND; within_us <= 3 * SECOND; within_us += SECOND) {
        for (int64_t delay_us = 0; delay_us < 2 * SECOND; delay_us += 150 * MS) {
            reset_with_leak(within_us);
            truth.leak_us = within_us - (100 * MS);
            world.look_delay_us = delay_us;
            run_drill((const char *[]){truth.weakness, NULL});
            ck_assert_msg(strcmp(result_at(0), DRILL_FAILED) == 0,
                          "--within %" PRId64 "ms: no failure with looks that take %" PRId64 " ms", within_us / MS,
                          delay_us / MS);
        }
    }
}

TEST(a_job_that_begins_after_the_limit_is_no_leak)
{
    reset_with_leak(2 * SECOND);
    truth.leak_us = 3 * SECOND;
    truth.leak_ends_us = 8 * SECOND;
    run_drill((const char *[]){truth.weakness, NULL});
    ck_assert_str_eq(result_at(0), DRILL_SURVIVED);
    ck_assert_int_eq(world.strikes[0], 1);
}

TEST(sessions_that_keep_growing_are_a_leak)
{
    for (int64_t grows_us = SECOND; grows_us <= 8 * SECOND; grows_us += 500 * MS) {
        reset_with_leak(WITHIN_US);
        truth.grows_us = grows_us;
        run_drill((const char *[]){truth.weakness, NULL});
        ck_assert_msg(strcmp(result_at(0), DRILL_FAILED) == 0, "no failure with a session every %" PRId64 " ms",
                      grows_us / MS);
        ck_assert_ptr_null(line_with("topic", 0));
    }
}

TEST_LOOP(a_repetition_strikes_the_present_leader_until_no_instance_gains_or_one_gains_twice, 2, INSTANCES + 1)
{
    truth.instances = _i;
    truth.opens_store = true;
    run_drill((const char *[]){"frozen", NULL});
    ck_assert_str_eq(result_at(0), DRILL_SURVIVED);
    ck_assert_int_eq(world.strikes[0], truth.instances);

    reset(1);
    truth.instances = _i;
    truth.defect = LEAKS_AT_EACH_LOST_LEAD;
    truth.weakness = "frozen";
    run_drill((const char *[]){"frozen", NULL});
    ck_assert_str_eq(result_at(0), DRILL_FAILED);
    ck_assert_int_eq(world.strikes[0], truth.instances + 1);
}

TEST(a_new_process_needs_the_usual_requests_but_not_the_retries_of_the_old_one)
{
    truth.writes_us = 0;
    truth.retries_us = NEVER;
    run_drill((const char *[]){"session-expired", "quick-restart", NULL});
    ck_assert_str_eq(result_at(1), DRILL_SURVIVED);
    ck_assert_int_lt(FIELD(line_with("trial", 1), drill_result_line, took_us), WITHIN_US);
    ck_assert_int_eq(world.n_opens, 1);

    reset(1);
    truth.writes_us = 0;
    truth.retries_us = NEVER;
    truth.defect = STOPS_WRITES;
    truth.weakness = "quick-restart";
    run_drill((const char *[]){"session-expired", "quick-restart", NULL});
    ck_assert_str_eq(result_at(1), DRILL_FAILED);
}

TEST_LOOP(the_owner_of_the_first_znode_may_lose_its_watch_unless_the_fault_has_fired_it, 0, 3)
{
    static const char *const faults[] = {"leader-dies", "znode-changes", "read-lost"};
    truth.instances = 2;
    truth.lists_members = true;
    truth.defect = LOSES_CHILD_WATCH;
    truth.weakness = faults[_i];
    run_drill((const char *[]){truth.weakness, NULL});
    ck_assert_str_eq(result_at(0), _i == 0 ? DRILL_SURVIVED : DRILL_FAILED);
}

TEST(an_empty_znode_needs_no_wait_if_the_service_has_set_its_pattern)
{
    truth.defect = LOSES_DATA;
    truth.weakness = "session-expired";
    truth.sets = "/members/*";
    run_drill((const char *[]){truth.weakness, NULL});
    ck_assert_str_eq(result_at(0), DRILL_SURVIVED);
    ck_assert_int_lt(FIELD(line_with("trial", 0), drill_result_line, took_us), WITHIN_US);

    truth.sets = "/beats/*";
    run_drill((const char *[]){truth.weakness, NULL});
    ck_assert_str_eq(result_at(1), DRILL_FAILED);
}

TEST(a_poll_at_any_moment_of_within_replaces_a_watch_but_the_read_of_the_event_does_not)
{
    for (int64_t period_us = 0; period_us < WITHIN_US; period_us += 230 * MS) {
        reset(1);
        truth.defect = LOSES_WATCH;
        truth.weakness = "znode-changes";
        truth.poll_us = period_us;
        run_drill((const char *[]){"znode-changes", NULL});
        ck_assert_str_eq(result_at(0), period_us ? DRILL_SURVIVED : DRILL_FAILED);
    }
}

TEST(a_lane_waits_only_once_for_the_requests_of_the_start)
{
    run_drill((const char *[]){"request-lost:create /a", "request-lost:create /b", "request-lost:get /c", NULL});
    ck_assert_ptr_nonnull(line_with("withdrawn", 2));
    for (int i = 0; i < 3; i++) {
        ck_assert_str_eq(result_at(i), DRILL_OMITTED);
        ck_assert_int_eq(world.strikes[i], i == 0);
    }
}

TEST(a_failed_check_shows_the_differences_and_advises_no_wait_for_a_steady_service)
{
    truth.has_check = true;
    truth.defect = LOSES_ZNODE;
    truth.weakness = "session-expired";
    run_drill((const char *[]){"session-expired", NULL});
    ck_assert_uint_eq(json_array_size(FIELD(line_with("trial", 0), drill_result_line, differences)), 1);
    ck_assert_ptr_nonnull(strstr(FIELD(line_with("trial", 0), drill_result_line, evidence), "/members/m1"));
    ck_assert_ptr_null(strstr(remedy_at(0), "--within"));

    /* The znode returns just after the check has failed for the last time. */
    reset(1);
    truth.has_check = true;
    truth.defect = FAILS_CHECK;
    truth.weakness = "session-expired";
    truth.recovery_us = ROUTINE_US + WITHIN_US + (2 * SECOND);
    run_drill((const char *[]){"session-expired", NULL});
    ck_assert_ptr_nonnull(strstr(remedy_at(0), "--within"));
}

TEST_LOOP(a_remedy_names_only_what_has_happened, 0, 4)
{
    bool has_expiry = _i % 2 == 1;
    truth.instances = 1 + (_i / 2);
    truth.defect = LOSES_ZNODE;
    truth.weakness = has_expiry ? "session-expired" : "leader-dies";
    run_drill((const char *[]){truth.weakness, NULL});

    ck_assert_str_eq(result_at(0), DRILL_FAILED);

    /* A further sentence is about the role of one of several instances. */
    const char *of_expiry = has_expiry ? client_causes[CAUSE_LOST_SESSION].remedy : "";
    ck_assert_int_eq(strncmp(remedy_at(0), of_expiry, strlen(of_expiry)), 0);
    ck_assert_int_eq(strlen(remedy_at(0)) > strlen(of_expiry), truth.instances > 1);
}

TEST_LOOP(only_a_sequential_znode_without_an_id_needs_one, 0, 3)
{
    static const char *const orphans[] = {"/lock/n-0000000007", "/lock/_c_5f3a-n-0000000007", "/lock/host-7"};
    truth.orphan = orphans[_i];
    truth.defect = FAILS_CHECK; /* there is no check, so only the znode differs */
    truth.weakness = "leader-dies";
    run_drill((const char *[]){truth.weakness, NULL});

    ck_assert_str_eq(result_at(0), DRILL_FAILED);
    ck_assert_int_eq(strcmp(remedy_at(0), client_causes[CAUSE_SEQUENTIAL].remedy) == 0, _i == 0);
    ck_assert_int_eq(*remedy_at(0) != 0, _i < 2);
}

UNIT("drill_lane")
