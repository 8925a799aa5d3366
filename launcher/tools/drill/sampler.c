/* Turns the lists of sessions and the counts of requests into samples. */
#include "launcher/tools/drill/sampler.h"

#include <poll.h>
#include <stdlib.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "control/request_trace.h"
#include "launcher/cluster/members/client_processes.h"
#include "launcher/protocol/services.h"
#include "launcher/system/platform.h"
#include "os/clock.h"
#include "wire/proto.h"

#define COUNTS_MARK "drill"

enum {
    /* The pause is a multiple of the time of a look, so that thousands of watches leave the processors to the service.
     */
    PAUSE_LEAST_MS = 200,
    PAUSE_MOST_MS = 1000,
    PAUSE_FACTOR = 8,
    PAUSE_HURRIED_MS = 10,

    SAMPLES_LEAST = 4,
    COUNTERS_MOST = 5000, /* after this number, a new mark makes the following looks cheap again */
    ANSWER_WITHIN_US = 60 * US_PER_S
};

static bool is_ignored(const struct sampler *s, struct slice path)
{
    const json_t *patterns = s->testbed->options->ignored;
    for (size_t i = 0; i < json_array_size(patterns); i++)
        if (wildcard_matches(slice_str(json_string_value(json_array_get(patterns, i))), path)) return true;
    return false;
}

/* --- processes --- */

int sampler_instance_of(const struct sampler *s, int64_t session)
{
    const struct instance *instance = map_get(&s->instances, (uint64_t)session);
    if (instance) return (int)(instance - s->testbed->instances);
    return s->testbed->options->instances == 1 ? 1 : 0;
}

/* Each process of an instance descends from its keeper. */
static void find_instance(struct sampler *s, const struct connection *c, const json_t *services)
{
    for (size_t i = 0; i < json_array_size(services) && !map_get(&s->instances, (uint64_t)c->session); i++) {
        const json_t *service = json_array_get(services, i);
        int instance = testbed_instance_of(s->testbed, FIELD(service, status_service, id));
        if (platform_descends_from(c->pid, (pid_t)FIELD(service, status_service, keeper)))
            map_put(&s->instances, (uint64_t)c->session, &s->testbed->instances[instance]);
    }
}

bool sampler_is_of_load(const struct sampler *s, int64_t session)
{
    return map_get(&s->load, (uint64_t)session) != NULL;
}

/* The counts also have the processes that have exited, which is usual for a load. */
static void find_load(struct sampler *s, const struct sessions *all, const struct request_counts *counts)
{
    struct client_processes load =
        client_processes_find((struct client_word){CLIENT_BY_SERVICE, LOAD_NAME}, all, counts);
    connections_each(c, all)
        if (client_processes_contain(&load, c->pid, "")) map_put(&s->load, (uint64_t)c->session, s);
    usage_each(process, &counts->processes)
        if (client_processes_contain(&load, process->number, "")) map_put(&s->load, (uint64_t)process->session, s);
    client_processes_free(&load);
}

static void take_services(struct sampler *s, const json_t *services)
{
    s->ended = 0;
    for (size_t i = json_array_size(services); i-- > 0;) {
        const json_t *service = json_array_get(services, i);
        int instance = testbed_instance_of(s->testbed, FIELD(service, status_service, id));
        s->is_unsettled |= service_state_of(service) == SERVICE_STARTING;
        if (!instance) continue;

        if (!service_state_is_alive(service_state_of(service))) s->ended = instance;
        pid_t pid = (pid_t)FIELD(service, status_service, pid);
        if (pid && s->pids[instance] && pid != s->pids[instance]) s->restarted_us = s->at_us;
        if (pid) s->pids[instance] = pid;
    }
}

/* --- sessions --- */

/* Fills `connected` with the sessions as keys. */
static void take_connections(struct sampler *s, struct routine_sample *sample, const struct sessions *all,
                             struct map *connected)
{
    struct map earlier = {0};
    struct sampled_session *previous = s->connected;
    for (size_t i = 0; i < s->n_connected; i++) map_put(&earlier, (uint64_t)previous[i].id, &previous[i]);
    s->connected = xmalloc((all->n + 1) * sizeof *s->connected);
    s->n_connected = 0;

    connections_each(c, all) {
        /* A session that moves can be listed by two servers. */
        uint64_t id = (uint64_t)c->session;
        if (sampler_is_of_load(s, c->session) || map_put(connected, id, s)) continue;

        find_instance(s, c, all->services);
        const struct sampled_session *then = map_get(&earlier, id);
        int64_t silent_us = then && then->silent_us ? then->silent_us : s->at_us;
        int instance = sampler_instance_of(s, c->session);
        s->connected[s->n_connected++] =
            (struct sampled_session){c->session, instance, c->pid, .since_us = then ? then->since_us : s->at_us,
                                     .silent_us = c->is_silent ? silent_us : 0};

        /* Each library pings after a third of the timeout. */
        if (c->is_silent && s->at_us - silent_us > c->timeout_ms * US_PER_MS * 2 / 3) s->hung_us = s->at_us;
        if (c->timeout_ms * US_PER_MS > s->timeout_us) s->timeout_us = c->timeout_ms * US_PER_MS;
        s->is_shortened |= c->is_shortened;

        /* Chance decides whether a look meets a session that lasts for one request. */
        if (then) map_put(&s->lasting, id, s);
        if (!map_get(&s->lasting, id)) continue;
        sample_add_session(sample, instance);
        if (c->is_silent) sample_add_silent_session(sample);
        s->is_unsettled |= c->is_silent;
    }
    map_free(&earlier);
    free(previous);

    map_free(&s->live);
    usage_each(item, &all->live) map_put(&s->live, (uint64_t)item->session, s);
    usage_each(item, &all->disconnected) {
        bool owns_znodes = usage_list_of(&all->ephemerals, item->session).n > 0;
        if (!sampler_is_of_load(s, item->session))
            s->is_unsettled |= owns_znodes || map_get(&s->lasting, (uint64_t)item->session);
    }
}

/* The znode of an abandoned session is about to vanish, so it does not count. */
static void take_znodes(struct sampler *s, struct routine_sample *sample, const struct sessions *all,
                        const struct map *connected)
{
    usage_list_free(&s->ephemerals);
    usage_list_free(&s->watches);

    struct map ephemeral_paths = {0};
    usage_each(item, &all->ephemerals) {
        map_put(&ephemeral_paths, hash_bytes(0, item->text.p, (size_t)item->text.len), s);
        bool counts = item->server == all->leader && map_get(connected, (uint64_t)item->session);
        if (!counts || is_ignored(s, item->text)) continue;

        /* Apache ZooKeeper does not report the data. In a mixed ensemble, they would seem lost at an election. */
        bool is_empty = (item->flags & USAGE_WITHOUT_DATA) && !s->has_other_servers;
        usage_list_add(&s->ephemerals, *item);
        sample_add_ephemeral(sample, item->text, sampler_instance_of(s, item->session), is_empty);
    }

    /* An unknown session may have the watch that its instance seems to lack. */
    bool are_known = true;
    for (size_t i = 0; i < s->n_connected; i++) are_known &= s->connected[i].instance != 0;

    /* Apache ZooKeeper lists no child watches. In a mixed ensemble, they would seem lost when their client moves. */
    usage_each(item, &all->watches) {
        bool is_listed_by_all = !s->has_other_servers || item->type != WATCH_KIND_CHILD;
        if (!is_listed_by_all || !map_get(connected, (uint64_t)item->session) || is_ignored(s, item->text)) continue;

        /* The owner of an ephemeral znode, such as a leader, need not watch it. */
        bool is_ephemeral = map_get(&ephemeral_paths, hash_bytes(0, item->text.p, (size_t)item->text.len)) != NULL;
        usage_list_add(&s->watches, *item);
        sample_add_watch(sample, item->text, are_known && !is_ephemeral ? sampler_instance_of(s, item->session) : 0,
                         item->type == WATCH_KIND_CHILD);
    }
    map_free(&ephemeral_paths);
}

/* --- requests --- */

uint64_t sampler_key_of_read(int64_t session, int32_t op, struct slice path)
{
    if (op != OP_GET_DATA && op != OP_EXISTS && op != OP_GET_CHILDREN) return 0;
    return hash_bytes(hash_u64(hash_u64((uint64_t)session) + (op == OP_GET_CHILDREN)), path.p, (size_t)path.len);
}

uint64_t sampler_key_of_watch(const struct usage_item *watch)
{
    return sampler_key_of_read(watch->session, watch->type == WATCH_KIND_CHILD ? OP_GET_CHILDREN : OP_GET_DATA,
                               watch->text);
}

/* Stores the value of a counter, and returns its growth since the last look. */
static int64_t take_growth(struct sampler *s, uint64_t key, uint32_t value)
{
    if (value == 0) return 0;
    void *last = map_put(&s->counts, key, (void *)(uintptr_t)value); /* NOLINT(performance-no-int-to-ptr) */
    return (uint32_t)(value - (uintptr_t)last);
}

static void take_counter(struct sampler *s, struct routine_sample *sample, const struct usage_item *counter)
{
    uint64_t seed = hash_u64((uint64_t)counter->session) + hash_u64((uint64_t)counter->type);
    uint64_t key = hash_bytes(seed, counter->text.p, (size_t)counter->text.len);
    int64_t sent = take_growth(s, key, (uint32_t)counter->number);
    int64_t succeeded = take_growth(s, key + 1, counter->successes);
    if (sent == 0 && succeeded == 0) return;
    s->lacks_requests |= (counter->flags & USAGE_SHORTENED) != 0;

    /* As in request_path(), the first operation that is no check names a multi. */
    struct usage_part part, naming = {OP_CHECK, SLICE_OF("")};
    for (struct slice rest = counter->text; usage_part_next(&rest, counter->type, &part);) {
        if (naming.type == OP_CHECK && (part.type != OP_CHECK || naming.path.len == 0)) naming = part;
        if (sent == 0 || is_ignored(s, part.path)) continue;

        uint64_t read = s->follows_reads ? sampler_key_of_read(counter->session, part.type, part.path) : 0;
        if (read) map_put(&s->reads, read, s);

        sample_add_request(sample, counter->session, part.path);
        if (request_op_writes(part.type))
            sample_add_write(sample, counter->session, sampler_instance_of(s, counter->session), part.path,
                             part.type == OP_CREATE);
    }
    if (!is_ignored(s, naming.path))
        sample_add_results(sample, counter->type, naming.path, sent, succeeded, counter->error);
}

static void set_mark(struct sampler *s)
{
    char *why = NULL;
    if (request_mark_set(s->testbed->ensemble.cluster.dir, COUNTS_MARK, &why) != 0)
        testbed_fail(s->testbed, EXIT_NO_ENSEMBLE, why);
    map_free(&s->counts);
}

static void read_counts(struct sampler *s, struct request_counts *counts)
{
    /* Without exact counts, only the processes of --load are needed, and the counters must not pile up. */
    if (!s->has_baseline || s->lacks_requests) set_mark(s);

    char *why = NULL;
    if (request_counts_read_since(counts, s->testbed->ensemble.cluster.dir, COUNTS_MARK, &why) != 0)
        testbed_fail(s->testbed, EXIT_NO_ENSEMBLE, why);
    s->lacks_requests |= counts->uncounted.n > 0;
}

/* Adds the counters that have grown since the last look. */
static void take_requests(struct sampler *s, struct routine_sample *sample, const struct request_counts *counts)
{
    usage_each(counter, &counts->requests)
        if (!sampler_is_of_load(s, counter->session)) take_counter(s, sample, counter);
    if (counts->requests.n > COUNTERS_MOST) set_mark(s);
}

json_t *sampler_find_set_patterns(const struct sampler *s)
{
    struct request_counts counts;
    char *why = NULL;
    if (request_counts_read_since(&counts, s->testbed->ensemble.cluster.dir, SERVICE_MARK, &why) != 0)
        testbed_fail(s->testbed, EXIT_NO_ENSEMBLE, why);

    json_t *patterns = json_object();
    struct bytes pattern = {0};
    usage_each(counter, &counts.requests) {
        if (sampler_is_of_load(s, counter->session)) continue;

        struct usage_part part;
        for (struct slice rest = counter->text; usage_part_next(&rest, counter->type, &part);) {
            if (part.type != OP_SET_DATA) continue;
            bytes_clear(&pattern);
            path_words_put(&pattern, part.path);
            json_object_set_new_nocheck(patterns, bytes_text(&pattern), json_true());
        }
    }

    bytes_free(&pattern);
    request_counts_free(&counts);
    return patterns;
}

/* --- looks --- */

/* Returns true if each server that has clients has listed them, and the leader has listed the ephemeral znodes. */
static bool have_all_answered(const struct sessions *all)
{
    for (const struct server_listing *l = all->listings; l < all->listings + all->n_listings; l++) {
        bool lacks_watches = l->state == LISTING_WORDS && !l->has_data_watches;
        if (l->state == LISTING_FAILED || l->state == LISTING_PAUSED || lacks_watches) return false;
    }
    return sessions_of_leader(all) != NULL;
}

void sampler_take(struct sampler *s, struct routine_sample sample)
{
    s->valid_us = s->at_us;
    if (!s->has_baseline) {
        s->has_baseline = true;
        sample_free(&sample);
        return;
    }

    s->samples = xrealloc(s->samples, (s->n_samples + 1) * sizeof *s->samples);
    s->samples[s->n_samples++] = sample;

    while (s->n_samples > SAMPLES_LEAST && s->samples[1].at_us <= sample.at_us - ROUTINE_US) {
        sample_free(&s->samples[0]);
        memmove(s->samples, s->samples + 1, --s->n_samples * sizeof *s->samples);
    }
}

static void take_sample(struct sampler *s, const struct sessions *all)
{
    struct routine_sample sample = {.at_us = s->at_us, .instances = (int)s->testbed->options->instances};
    struct map connected = {0};
    struct request_counts counts;
    read_counts(s, &counts);
    if (s->testbed->options->load) find_load(s, all, &counts);
    take_connections(s, &sample, all, &connected);
    take_znodes(s, &sample, all, &connected);
    handovers_take(&s->handovers, &s->ephemerals, s->at_us);
    if (s->has_baseline && !s->lacks_requests) take_requests(s, &sample, &counts);
    request_counts_free(&counts);
    map_free(&connected);
    sampler_take(s, sample);
}

bool sampler_look(struct sampler *s)
{
    int64_t pause_ms = PAUSE_FACTOR * s->took_us / US_PER_MS;
    if (pause_ms < PAUSE_LEAST_MS) pause_ms = PAUSE_LEAST_MS;
    if (s->is_hurried) pause_ms = PAUSE_HURRIED_MS;
    if (s->has_baseline || s->at_us > s->valid_us)
        poll(NULL, 0, pause_ms < PAUSE_MOST_MS ? (int)pause_ms : PAUSE_MOST_MS);

    s->at_us = clock_us();
    if (!s->valid_us) s->valid_us = s->at_us - 1;
    json_t *end = cluster_handle_status(&s->testbed->ensemble);
    if (!end) return testbed_fail(s->testbed, EXIT_NO_ENSEMBLE, xstrdup("the ensemble has stopped"));

    const struct cluster_status status = cluster_status_in(end);
    testbed_check_servers(s->testbed, &status);
    struct sessions sessions;
    sessions_read(&sessions, &s->testbed->ensemble.cluster, &status);
    s->has_other_servers = s->testbed->owner.cluster.apaches != 0;
    s->lacks_requests |= s->has_other_servers;

    bool is_valid = have_all_answered(&sessions);
    s->is_unsettled = !is_valid;
    take_services(s, status.services);
    if (is_valid) take_sample(s, &sessions);

    if (s->at_us - s->valid_us > ANSWER_WITHIN_US) {
        char *problem = sessions_problem(&sessions);
        testbed_fail(s->testbed, EXIT_NO_ENSEMBLE,
                     problem ? problem
                             : xstrdup("the servers have not listed their sessions and watches for a minute"));
    }

    sessions_free(&sessions);
    json_decref(end);
    s->took_us = clock_us() - s->at_us;
    return !s->testbed->problem;
}

void sampler_skip_gap(struct sampler *s)
{
    int64_t gap_us = testbed_now_us(s->testbed) - s->at_us;
    for (size_t i = 0; i < s->n_samples; i++) s->samples[i].at_us += gap_us;
    s->has_baseline = false;
    s->at_us = s->valid_us = s->at_us + gap_us;
}

void sampler_restart(struct sampler *s)
{
    while (s->n_samples > 0) sample_free(&s->samples[--s->n_samples]);
    handovers_clear(&s->handovers);
    map_free(&s->reads);
    s->has_baseline = s->follows_reads = false;
    s->at_us = s->valid_us = 0;
}

bool sampler_is_complete(const struct sampler *s)
{
    bool is_current =
        s->has_baseline && s->n_samples >= SAMPLES_LEAST && s->samples[s->n_samples - 1].at_us == s->at_us;
    return is_current && s->at_us - s->samples[0].at_us >= ROUTINE_US;
}

struct routine sampler_routine(const struct sampler *s)
{
    return s->n_samples > 0 ? routine_of(s->samples, s->n_samples) : (struct routine){0};
}

void sampler_clear(struct sampler *s)
{
    sampler_restart(s);
    free(s->samples);
    free(s->connected);
    usage_list_free(&s->watches);
    usage_list_free(&s->ephemerals);
    map_free(&s->live);
    map_free(&s->lasting);
    map_free(&s->load);
    map_free(&s->instances);
    map_free(&s->counts);
    *s = (struct sampler){.testbed = s->testbed};
}
