/* Translates the causes of one outage into faults. All faults begin at once and run in the background. A command with a
 * hyphen is an alias, which a shell does not expand in the arguments of a function, so the script calls the function
 * behind it: drop_clients. */
#include "launcher/tools/postmortem/answer/outage_script.h"

#include <inttypes.h>

/* A fault lasts at most this much longer than the servers need to detect it. That is enough for sessions to expire. */
#define FAULT_MOST_US SESSION_US
/* After the end of a fault, its command waits this long for the ensemble. */
#define RECOVERY_US (60 * SECOND_US)

/* Returns the id of a server in the script's ensemble, which numbers its voters from 1 and then its observers. */
static int script_id(const struct story *s, int server)
{
    int id = s->is_observer[server] ? story_voters(s) : 0;
    for (int other = 1; other <= server; other++)
        id += s->is_member[other] && s->is_observer[other] == s->is_observer[server];
    return id;
}

static void put_target(struct bytes *b, const struct story *s, const struct finding *f)
{
    if (f->server)
        bytes_printf(b, " %d", script_id(s, f->server));
    else
        bytes_printf(b, f->was_leader ? " leader" : " follower");
}

static void put_seconds(struct bytes *b, const char *before, int64_t us, const char *unit)
{
    int64_t ms = later_us(1, earlier_us(us, DAY_US) / 1000);
    bytes_printf(b, "%s%" PRId64 ".%03d%s", before, ms / 1000, (int)(ms % 1000), unit);
}

static void put_partition(struct bytes *b, const struct story *s)
{
    bytes_printf(b, "partition 1");
    for (int id = 2; id <= story_voters(s); id++) bytes_printf(b, " / %d", id);
}

static void put_lasting(struct bytes *b, int64_t us)
{
    put_seconds(b, " --for ", us, "s");
    put_seconds(b, " --timeout ", us + RECOVERY_US, "s");
}

/* Returns true if a fault has the effect of this finding, and the finding is not the effect of another one. */
static bool is_repeatable(const struct story *s, const struct finding *f)
{
    enum cause_fault fault = cause_row(f->cause)->fault;
    if (f->is_effect) return false;
    if (f->client) return fault == REPEAT_FOR_CLIENT && !s->has_servers && f->failure != FAILURE_UNKNOWN_HOST;
    if (fault == REPEAT_DROP_LINKS && f->was_leader) return f->outage != 0;
    return fault != REPEAT_NOTHING;
}

/* Returns true if a finding has begun its outage. Later ones are effects, or belong to the repair. */
static bool has_begun_outage(const struct story *s, const struct finding *f)
{
    if (!f->outage) return false;

    const struct outage *o = &s->outages[f->outage - 1];
    bool withholds_vote = cause_row(f->cause)->absence || f->cause == CAUSE_AWAY || f->cause == CAUSE_DISK;
    bool is_at_begin = f->since_us <= o->sure_us + REACTION_US && f->until_us >= o->since_us;
    return (withholds_vote || f->was_leader) && is_at_begin && f->cause != CAUSE_JVM_PAUSE && is_repeatable(s, f);
}

/* Appends the fault that gives all clients the experience of one. */
static void put_client_fault(struct bytes *b, const struct finding *f, int64_t lasted_us)
{
    if (f->has_expired || !f->failure) {
        bytes_printf(b, f->has_expired ? "expire --all" : "drop_clients all");
        return;
    }
    bool is_silent = f->failure == FAILURE_TIMEOUT || f->failure == FAILURE_NO_ROUTE;
    bytes_printf(b, "drop_clients all %s", is_silent ? "--cut" : "--refuse");
    put_lasting(b, lasted_us);
}

/* Appends a line with the fault for a finding. is_alone: it is the only cause of an outage of this length. */
static void put_fault(struct bytes *b, const struct story *s, const struct finding *f, int64_t lasted_us, bool is_alone)
{
    static const char *const verbs[] = {[REPEAT_KILL] = "kill",
                                        [REPEAT_PAUSE] = "pause",
                                        [REPEAT_SHORT_PAUSE] = "pause",
                                        [REPEAT_ISOLATE] = "isolate",
                                        [REPEAT_DROP_LINKS] = "drop_links",
                                        [REPEAT_SLOW_DISK] = "disk",
                                        [REPEAT_DROP_CLIENTS] = "drop_clients",
                                        [REPEAT_FOR_CLIENT] = NULL};
    enum cause_fault fault = cause_row(f->cause)->fault;
    int64_t detected_us = s->timeout_us + s->tick_ms * 1000, most_us = detected_us + FAULT_MOST_US;
    lasted_us = earlier_us(lasted_us, most_us);

    bytes_printf(b, "fault ");
    if (fault == REPEAT_DROP_LINKS && f->was_leader) {
        bytes_printf(b, "stepdown");
    } else if (verbs[fault]) {
        bytes_printf(b, "%s", verbs[fault]);
        put_target(b, s, f);
    }
    switch (fault) {
    case REPEAT_FOR_CLIENT: put_client_fault(b, f, later_us(SECOND_US, lasted_us)); break;
    case REPEAT_KILL:
        if (is_alone && s->quorum > 1 && f->was_leader) put_seconds(b, " --outage ", lasted_us, "s");
        put_lasting(b, lasted_us);
        break;
    case REPEAT_PARTITION:
        put_partition(b, s);
        put_lasting(b, later_us(lasted_us, detected_us));
        break;
    case REPEAT_PAUSE:
    case REPEAT_ISOLATE: put_lasting(b, later_us(lasted_us, detected_us)); break;
    case REPEAT_SHORT_PAUSE: put_lasting(b, earlier_us(f->amount_us, most_us)); break;
    case REPEAT_SLOW_DISK:
        put_seconds(b, " slow ", earlier_us(f->amount_us, FAULT_MOST_US), "s");
        put_lasting(b, lasted_us);
        break;
    case REPEAT_SLOW_LINKS:
        put_seconds(b, "slow leader --delay ", s->timeout_us * 2 / 5, "s");
        put_lasting(b, lasted_us);
        break;
    default: break;
    }
    bytes_printf(b, "  # %s\n", cause_row(f->cause)->code);

    /* An election takes milliseconds here. If it took a noticeable part of the outage, a partition delays it. */
    enum { VOTES_AWAITED_US = 200000 }; /* an election waits this long for a voter that does not answer */
    bool is_silent_leader = is_alone && f->was_leader && (fault == REPEAT_PAUSE || fault == REPEAT_ISOLATE);
    if (!is_silent_leader || lasted_us - s->timeout_us < lasted_us / 16) return;
    bytes_printf(b, "fault ");
    put_partition(b, s);
    put_lasting(b, lasted_us - VOTES_AWAITED_US);
    bytes_printf(b, "  # the election was slow\n");
}

static void put_head(struct bytes *b, const struct story *s, const char *subject, int64_t at_us)
{
    bytes_printf(b, "# Repeats the %s that `pseudo-cluster postmortem` has found", subject);
    if (!s->logs->is_timeless) bytes_printf(b, " at %s", CLOCK(at_us));
    bytes_printf(b, ". Run it with:\n#   ");
    outage_script_command(b, s);
    bytes_printf(b, "\nfault() { \"$@\" & faults=\"$faults $!\"; }\n"
                    "faults=\n");

    int leader = story_leader_at(s, at_us);
    if (leader && s->quorum > 1)
        bytes_printf(b, "try wait role %d leader --timeout 50ms >/dev/null 2>&1 || stepdown --to %d\n",
                     script_id(s, leader), script_id(s, leader));
    bytes_printf(b, "sleep 2  # the tests start\n");
}

/* Appends one fault for each server that has caused the outage. Returns the length of the outage. */
static int64_t put_outage_faults(struct bytes *b, const struct story *s, size_t number)
{
    const struct outage *o = &s->outages[number - 1];
    const struct finding *causes[APACHE_SIDS] = {NULL};
    size_t n = 0;
    for (const struct finding *f = s->findings; f < s->findings + s->n_findings; f++) {
        if (f->outage != number || causes[f->server] || !has_begun_outage(s, f)) continue;
        causes[f->server] = f;
        n++;
    }

    int64_t lasted_us = later_us(outage_length_us(s, o), ONE_ACTION_US);
    put_head(b, s, "outage", o->since_us);
    for (int id = 0; id < APACHE_SIDS; id++)
        if (causes[id]) put_fault(b, s, causes[id], lasted_us, n == 1);
    return lasted_us;
}

size_t outage_script_choice(const struct story *s)
{
    size_t best = 0;
    int64_t longest_us = -1;
    for (size_t i = 0; i < s->n_findings; i++) {
        const struct finding *f = &s->findings[i];
        if (!has_begun_outage(s, f)) continue;
        const struct outage *o = &s->outages[f->outage - 1];
        int64_t lasted_us = outage_length_us(s, o);
        if (lasted_us <= longest_us || !story_is_asked(s, o->since_us, o->until_us)) continue;
        best = f->outage;
        longest_us = lasted_us;
    }
    return best;
}

bool outage_script(struct bytes *b, const struct story *s)
{
    size_t outage = outage_script_choice(s);
    const struct finding *first = NULL;
    for (size_t i = 0; i < s->n_findings && !outage; i++) {
        const struct finding *f = &s->findings[i];
        if (!is_repeatable(s, f) || !story_is_asked(s, f->since_us, f->until_us)) continue;
        if (!first || f->since_us < first->since_us) first = f;
    }
    if (!outage && !first) return false;

    int64_t lasted_us = 10 * SECOND_US; /* for a log without times */
    if (outage) {
        lasted_us = put_outage_faults(b, s, outage);
    } else {
        if (!s->logs->is_timeless)
            lasted_us =
                earlier_us(first->until_us, s->end_us) - first->since_us + (first->client ? first->amount_us : 0);
        put_head(b, s, "problem", first->since_us);
        put_fault(b, s, first, lasted_us, false);
    }

    put_seconds(b, "sleep ", earlier_us(lasted_us, s->timeout_us + FAULT_MOST_US), "\n");
    bytes_printf(b, "for pid in $faults; do command wait \"$pid\"; done\nwait serving\n");
    return true;
}

void outage_script_command(struct bytes *b, const struct story *s)
{
    bytes_printf(b, "pseudo-cluster run -n %d", story_voters(s));
    if (s->observers) bytes_printf(b, " --observers %d", s->observers);
    bytes_printf(b, " --tick %" PRId64 "ms --set syncLimit=%" PRId64 " --faults outage.sh -- ./my-tests", s->tick_ms,
                 s->sync_limit);
}
