/* Finds the causes that lines state themselves, such as a slow disk or a rejected client. Each row of cause_table.c
 * with a kind of lines needs no code here, unless its lines can be the effect of another cause. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/postmortem/infer/story.h"

/* Lines of one kind and one key, without a longer gap than EPISODE_GAP_US. */
struct episode {
    const struct log_record *first, *last, *worst; /* worst: the first with the highest number, or with a reason */
    size_t n;
    bool is_mixed; /* its lines differ in the details that a sentence quotes */
    bool is_explained;
};

enum episode_meaning {
    EPISODE_FINDING,
    EPISODE_EFFECT, /* another finding explains it, or it is harmless */
    EPISODE_UNCLEAR /* its warnings are listed as not explained */
};

static void put_sentence(struct bytes *b, const struct story *s, const char *sentence, const struct log_record *r)
{
    const struct apache_line *l = &r->line;
    for (const char *p = sentence; *p; p++) {
        switch (*p == '%' ? *++p : 0) {
        case 0: bytes_u8(b, (uint8_t)*p); break;
        case 'n': bytes_printf(b, "%" PRId64, l->number); break;
        case 'd': bytes_printf(b, "%s", SPAN(l->number * 1000)); break;
        case 'z': bytes_printf(b, "0x%" PRIx64, (uint64_t)l->zxid); break;
        case 'Z': bytes_printf(b, "0x%" PRIx64, (uint64_t)l->number); break;
        case 'e': bytes_printf(b, "%d", l->epoch); break;
        case 't': bytes_printf(b, "%s", QUOTE(s, QUOTE_TEXT, r)); break;
        case 'f': bytes_printf(b, "%s", QUOTE(s, QUOTE_FAILURE, r)); break;
        default: assert(*p == 'q'); bytes_printf(b, "%s", QUOTE(s, QUOTE_ERROR, r));
        }
    }
}

/* --- what an episode means --- */

static bool is_covered_by(const struct story *s, enum cause cause, const struct finding *f)
{
    return story_is_reported(s, cause, f->server, f->since_us - REACTION_US, f->until_us + REACTION_US);
}

static enum episode_meaning judge_delays(const struct story *s, const struct episode *e, struct finding *f)
{
    f->since_us -= e->first->line.number * 1000;
    f->amount_us = e->worst->line.number * 1000;
    if (f->client) return f->amount_us < HARMFUL_PAUSE_US ? EPISODE_EFFECT : EPISODE_FINDING;

    bool is_reported = f->cause == CAUSE_JVM_PAUSE && e->n == 1 && is_covered_by(s, CAUSE_FROZEN, f);
    return is_reported ? EPISODE_EFFECT : EPISODE_FINDING;
}

static enum episode_meaning judge_no_channel(const struct story *s, const struct episode *e, struct finding *f,
                                             struct bytes *text)
{
    const struct apache_line *l = &e->first->line;
    bool is_dns = l->failure == FAILURE_UNKNOWN_HOST;
    if (!l->peer) return is_dns ? EPISODE_FINDING : EPISODE_UNCLEAR;
    f->server = l->peer;
    /* A server that has ended or has not started yet refuses connections. */
    bool is_starting = s->n_terms && !s->terms[0].is_first_known &&
                       f->until_us < earlier_us(s->terms[0].since_us + LATE_START_US, f->since_us + BOOT_US) &&
                       !times_overlap(&s->unavailable, f->since_us, f->until_us);
    if (is_starting || (!is_dns && story_is_reported(s, ANY_CAUSE, l->peer, f->since_us, f->until_us)))
        return EPISODE_EFFECT;
    bytes_printf(text, "could not be reached by zoo%d at %s: %s", story_id(s, e->first->author),
                 QUOTE(s, QUOTE_TEXT, e->first), QUOTE(s, QUOTE_FAILURE, e->first));
    if (!story_has_log(s, l->peer) && !is_dns)
        f->unknown = xasprintf("whether zoo%d was running. To find out, add its log", story_id(s, l->peer));
    return EPISODE_FINDING;
}

static bool is_during_loss(const struct story *s, int server, int64_t at_us)
{
    return times_overlap(&s->disturbed, at_us, at_us) || times_overlap(&s->away[server], at_us - AFTERMATH_US, at_us) ||
           (story_last(s, LINE_START, server, at_us - BOOT_US, at_us) &&
            times_overlap(&s->serves[server], at_us - REACTION_US, at_us + BOOT_US));
}

/* Completes the finding, and may write a text that replaces the sentence of its cause. */
static enum episode_meaning judge_episode(const struct story *s, const struct episode *e, struct finding *f,
                                          struct bytes *text)
{
    /* A follower whose leader is lost during the election tries this often, and then elects another one. */
    enum { TRIES_FOR_ONE_LEADER = 5 };
    bool persists = f->cause == CAUSE_NO_LEADER_PORT && e->n > TRIES_FOR_ONE_LEADER;
    if (cause_row(f->cause)->follows_any_loss && !persists && is_during_loss(s, f->server, f->since_us) &&
        is_during_loss(s, f->server, f->until_us))
        return EPISODE_EFFECT;
    switch (f->cause) {
    case CAUSE_DISK:
    case CAUSE_JVM_PAUSE: return judge_delays(s, e, f);
    case CAUSE_NO_CHANNEL: return judge_no_channel(s, e, f, text);
    case CAUSE_NO_LEADER_PORT:
        /* A follower may try before the leader listens. */
        return !persists && times_overlap(&s->serves[f->server], f->until_us, f->until_us + ELECTION_US)
                   ? EPISODE_EFFECT
                   : EPISODE_FINDING;
    case CAUSE_LAGGING:
        /* A leader that continues after a pause blames its followers for its own silence. */
        return story_is_reported(s, CAUSE_LAGGING, 0, f->since_us - REACTION_US, f->until_us + REACTION_US) ||
                       is_covered_by(s, CAUSE_FROZEN, f) ||
                       times_overlap(&s->deposed[f->server], f->since_us, f->until_us)
                   ? EPISODE_EFFECT
                   : EPISODE_FINDING;
    case CAUSE_RESET:
        if (e->n < 2 || times_overlap(&s->disturbed, f->since_us, f->until_us)) return EPISODE_UNCLEAR;
        f->unknown = xstrdup("what reset the connections. To find out, add the logs of the clients");
        return EPISODE_FINDING;
    default: return EPISODE_FINDING;
    }
}

static void end_episode(struct story *s, enum cause cause, struct episode *e)
{
    struct bytes text = {0};
    int author = e->first->author;
    struct finding f = {
        cause,          is_of_client(e->first) ? 0 : author,           e->first->at_us,
        e->last->at_us, .client = is_of_client(e->first) ? author : 0, .failure = e->first->line.failure};
    if (f.client) bytes_printf(&text, "the client in %s ", s->logs->authors[author].files);
    size_t subject = text.len;
    enum episode_meaning meaning = judge_episode(s, e, &f, &text);
    e->is_explained = meaning != EPISODE_UNCLEAR;
    if (meaning != EPISODE_FINDING) {
        bytes_free(&text);
        return;
    }
    if (text.len == subject) put_sentence(&text, s, cause_row(cause)->sentence, e->worst);
    if (e->n > 1 && f.amount_us)
        bytes_printf(&text, ", the longest of %zu", e->n);
    else if (e->n > 1)
        bytes_printf(&text, e->is_mixed ? ", one of %zu similar events" : ", %zu times", e->n);
    if (e->n > 1 && f.until_us > f.since_us && !s->logs->is_timeless)
        bytes_printf(&text, " from %s to %s", CLOCK(f.since_us), CLOCK(f.until_us));
    f.text = bytes_text(&text);
    cite(&f.evidence, e->first);
    cite(&f.evidence, e->worst);
    cite(&f.evidence, e->last);
    story_add_trouble(s, f);
}

/* --- grouping --- */

/* Lines with the same key can form an episode. Returns 0 for a line that is of no interest. */
static uint64_t episode_key(const struct story *s, const struct log_record *r)
{
    const struct apache_line *l = &r->line;
    uint64_t detail = 0;
    bool is_reported_once = is_of_client(r) || l->kind == LINE_FATAL || l->kind == LINE_FSYNC;
    if (is_reported_once && story_is_explained(s, r)) return 0;

    switch (l->kind) {
    case LINE_NO_CHANNEL: return hash_u64((uint64_t)l->peer << 8 | l->failure) | 1;
    case LINE_CONNECTION_ERROR:
        if (l->failure != FAILURE_RESET) return 0;
        break;
    /* A failed start logs several messages with the same exception. */
    case LINE_FATAL:
        if (is_of_client(r) && l->writer != BY_CLIENT) return 0; /* it need not concern ZooKeeper */
        detail = r->reason ? (uintptr_t)r->reason : (uintptr_t)l->text.p;
        break;
    case LINE_TOO_MANY: detail = (uintptr_t)l->text.p; break;
    default: break;
    }
    return (hash_u64(detail) ^ hash_u64((uint64_t)r->author + 1) * 3) | 1;
}

/* Returns a key that is equal for lines of which a sentence reports the same details. */
static uint64_t details_key(const struct log_record *r, const char *sentence)
{
    const struct apache_line *l = &r->line;
    const uint64_t details[] = {(uint64_t)r->author, (uintptr_t)l->text.p, l->failure, (uint64_t)l->number,
                                text_likeness(r->reason)};
    return strchr(sentence, '%') ? hash_bytes(0, details, sizeof details) : 0;
}

/* Returns true if a line cannot continue an episode. */
static bool follows_end(const struct story *s, const struct episode *e, const struct log_record *r)
{
    /* The attempts to reach the leaders of several elections do not add up to a lasting problem. */
    bool has_found_leader = r->line.kind == LINE_NO_LEADER_PORT && r->author < FIRST_CLIENT &&
                            times_overlap(&s->serves[r->author], e->last->at_us + 1, r->at_us - 1);
    return has_found_leader || r->at_us - e->last->at_us > EPISODE_GAP_US;
}

static void find_episodes(struct story *s, enum cause cause, int authors)
{
    struct record_list lines = story_lines(s, cause_row(cause)->evidence, authors, 0, FOREVER);
    size_t n = 0, *number_of_line = xcalloc(lines.n + 1, sizeof *number_of_line); /* from 1; 0: it is in no episode */
    struct episode *all = NULL;
    struct map open = {0}; /* by key: the number of the last episode */
    for (size_t i = 0; i < lines.n; i++) {
        const struct log_record *r = lines.all[i];
        uint64_t key = episode_key(s, r);
        if (!key) continue;
        size_t number = (size_t)(uintptr_t)map_get(&open, key);
        if (!number || follows_end(s, &all[number - 1], r)) {
            all = array_room(all, n, sizeof *all);
            all[n++] = (struct episode){.first = r, .worst = r};
            map_put(&open, key, (void *)(uintptr_t)(number = n));
        }
        struct episode *e = &all[(number_of_line[i] = number) - 1];
        if (r->reason && !e->worst->reason) e->worst = r;
        /* The count is that of the first message. */
        const char *sentence = cause_row(cause)->sentence;
        if (strstr(sentence, "%q") && r->line.wording != e->first->line.wording) continue;
        e->is_mixed |= details_key(r, sentence) != details_key(e->first, sentence);
        e->last = r;
        e->n += 1 + r->repeats;
        if (r->line.number > e->worst->line.number) e->worst = r;
    }
    for (size_t i = 0; i < n; i++) end_episode(s, cause, &all[i]);
    for (size_t i = 0; i < lines.n; i++)
        if (number_of_line[i] && all[number_of_line[i] - 1].is_explained) story_explain(s, lines.all[i]);
    map_free(&open);
    free(number_of_line);
    free(all);
}

void story_find_episodes(struct story *s)
{
    for (enum cause cause = 0; cause < CAUSES; cause++) {
        if (!cause_row(cause)->evidence) continue;
        story_index_findings(s);
        find_episodes(s, cause, ANY_AUTHOR);
        if (cause_row(cause)->is_of_clients) find_episodes(s, cause, ANY_CLIENT);
    }
    story_index_findings(s);
}
