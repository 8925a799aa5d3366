/* Selects the headline and the remedy from the judgement, the fault, and the facts that the lane has collected. */
#include "launcher/tools/drill/remedy.h"

#include <string.h>

#include "base/text/quote.h"
#include "control/znode_owner.h"
#include "launcher/testing/output/client_error.h"
#include "launcher/tools/drill/routine_text.h"
#include "os/files/text.h"
#include "wire/proto.h"

#define LOST_DELETE "request-lost:delete "

enum { IGNORES_SHOWN = 3, SEQUENCE_DIGITS = 10 };

/* A mistake of the service: what it does wrong, and what to change. The remedy is NULL if no fact supports one. */
struct diagnosis {
    const char *headline, *remedy;
};

static const struct diagnosis hang = {
    "the client hangs after it has connected",
    "Do not wait for a reply in a listener or a watcher. Send the request from another thread."};

/* --- remedies that need a fact --- */

/* Returns true if the service has ephemeral znodes, but the servers do not report its requests for them. */
static bool may_hide_ephemeral(const struct trial_record *r)
{
    return r->facts->lacks_requests && routine_total(r->before, RULE_EPHEMERALS) > 0;
}

/* Returns the remedy of a cause that the fault suggests, or NULL if the facts contradict it. */
static const char *remedy_of_cause(const struct trial_record *r, enum client_cause cause)
{
    bool has_met_ephemeral = r->facts->has_hit_ephemeral || r->facts->has_read_ephemeral || may_hide_ephemeral(r);
    if ((cause == CAUSE_LOST_SESSION || cause == CAUSE_NO_NEW_SESSION) && !r->has_lost_session) return NULL;
    if (cause == CAUSE_OLD_EPHEMERAL && !has_met_ephemeral) return NULL;
    if (cause == CAUSE_NONE) return "Pass all servers of $ZOOKEEPER_CONNECT to the client.";
    return client_causes[cause].remedy;
}

static const char *remedy_for_error(const struct trial_record *r, int32_t error)
{
    bool is_new = r->fault->strikes == STRIKES_PROCESS;
    switch (error) {
    case ZK_NO_AUTH: return "Send the credentials on each new connection, and give them to each new client.";
    case ZK_NO_NODE:
        return r->has_lost_session ? "Handle NoNode. Another session or an earlier attempt can have deleted the znode, "
                                     "and so can an expiry."
                                   : "Handle NoNode. Another session or an earlier attempt can have deleted the znode.";
    case ZK_BAD_VERSION: return "Read the version again after a write whose result is unknown, and after BadVersion.";
    case ZK_NODE_EXISTS:
        if (r->facts->has_hit_ephemeral) return client_causes[is_new ? CAUSE_OLD_EPHEMERAL : CAUSE_NODE_EXISTS].remedy;
        if (may_hide_ephemeral(r)) return client_causes[CAUSE_NODE_EXISTS].remedy;
        return "Handle NodeExists. An earlier process or an earlier attempt can have created the znode.";
    default: return "Handle this error, instead of sending the same request again.";
    }
}

/* Returns the remedy for more ephemeral znodes under a parent than before, which depends on their names. */
static const char *remedy_for_surplus(const struct trial_record *r, const struct routine_difference *d)
{
    const struct routine *after = &r->judgement->after;
    for (const struct routine_item *name = after->items; name < after->items + after->n; name++) {
        if (name->rule != RULE_NAME || !routine_is_child(name->key, d->item->key)) continue;
        if (znode_sequence(slice_str(name->example), CREATED_UNKNOWN) == NO_SEQUENCE) continue;

        /* An id has a digit before those of the sequence number. */
        const char *base = strrchr(name->example, '/');
        bool has_id = strcspn(base, "0123456789") + SEQUENCE_DIGITS < strlen(base);
        return has_id ? "Before you repeat a create, call `sync` and search the children for the id in its name. "
                        "Delete each znode that you abandon."
                      : client_causes[CAUSE_SEQUENTIAL].remedy;
    }
    return NULL;
}

/* --- the diagnosis --- */

static bool lacks_ephemeral(const struct routine_difference *d)
{
    return (d->item->rule == RULE_EPHEMERALS || d->item->rule == RULE_NAME) && d->found < d->expected;
}

static struct diagnosis diagnose_difference(const struct trial_record *r, const struct routine_difference *d)
{
    bool is_new = r->fault->strikes == STRIKES_PROCESS;
    switch (d->item->rule) {
    case RULE_SILENT: return hang;
    case RULE_SESSIONS:
        if (d->found < d->expected)
            return (struct diagnosis){"the service does not reconnect", remedy_of_cause(r, r->fault->after_absence)};
        return (struct diagnosis){
            "the service keeps more sessions than before",
            r->has_leak
                ? "Keep one client, which reconnects by itself, or close the old client before you create a new one."
                : NULL};
    case RULE_NAME:
    case RULE_EPHEMERALS:
        if (!lacks_ephemeral(d))
            return (struct diagnosis){"the service keeps more ephemeral znodes than before", remedy_for_surplus(r, d)};
        return (struct diagnosis){"the service does not restore its ephemeral znode",
                                  remedy_of_cause(r, is_new ? CAUSE_OLD_EPHEMERAL : CAUSE_LOST_SESSION)};
    case RULE_EMPTY:
        return (struct diagnosis){"the service does not restore the data of its ephemeral znode",
                                  "Pass the data with each create of the znode."};
    case RULE_RESULTS:
        return (struct diagnosis){"the requests of the service are refused", remedy_for_error(r, d->error)};
    case RULE_WATCH:
    case RULE_WATCHERS:
        return (struct diagnosis){"the service does not set its watch again", client_causes[CAUSE_LOST_WATCH].remedy};
    case RULE_TURNS:
        return (struct diagnosis){"two instances do the work of one", client_causes[CAUSE_TWO_OWNERS].remedy};
    default:
        return (struct diagnosis){"the service does not resume its regular work",
                                  client_causes[CAUSE_NOT_CAUGHT].remedy};
    }
}

/* There is at least one difference. */
static struct diagnosis diagnose_routine(const struct trial_record *r)
{
    const struct routine_differences *d = &r->judgement->differences;
    struct diagnosis found = diagnose_difference(r, &d->all[0]);

    bool is_lack = !d->all[0].error && d->all[0].found <= d->all[0].expected;
    if (r->fault->remedy && is_lack) found.remedy = r->fault->remedy;
    if (strncmp(r->strike->trial->name, LOST_DELETE, strlen(LOST_DELETE)) == 0)
        found.remedy = client_causes[CAUSE_KEPT_LOCK].remedy;

    /* A client without its credentials cannot restore anything else. */
    for (size_t i = 0; i < d->n; i++)
        if (d->all[i].error == ZK_NO_AUTH) found = diagnose_difference(r, &d->all[i]);
    return found;
}

static const char *remedy_for_exit(const struct trial_record *r)
{
    /* The last error in the output counts: a rejection by the server, or a lost connection. */
    static const int32_t codes[] = {ZK_NODE_EXISTS, ZK_NO_NODE, ZK_BAD_VERSION};
    int32_t rejection = 0;
    bool names_loss = false;
    for (struct slice rest = slice_str(r->judgement->output ? r->judgement->output : ""), line;
         text_line(&rest, &line);) {
        struct slice type = slice_of(line.p, 0);
        while (type.len < line.len && line.p[type.len] != ':') type.len++;
        if (client_error_of_type(type) || client_error_of_text(line)) {
            rejection = 0;
            names_loss = true;
        }
        for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
            if (client_error_is_rejection(line, codes[i])) rejection = codes[i];
    }

    if (rejection) return remedy_for_error(r, rejection);
    if (r->fault->remedy) return r->fault->remedy;
    if (r->fault->after_exit == CAUSE_NOT_CAUGHT && !names_loss)
        return "The client reconnects by itself, so keep running after a lost connection.";
    return remedy_of_cause(r, r->fault->after_exit);
}

static struct diagnosis diagnose(const struct trial_record *r)
{
    const struct trial_judgement *j = r->judgement;
    switch (j->kind) {
    case JUDGED_EXITED: return (struct diagnosis){"the service exits", remedy_for_exit(r)};
    case JUDGED_HUNG: return hang;
    case JUDGED_ROUTINE: return diagnose_routine(r);
    case JUDGED_CHECK:
        return (struct diagnosis){"the check of the service fails",
                                  j->differences.n > 0 ? diagnose_routine(r).remedy : NULL};
    default:
        return (struct diagnosis){"the service does not reconnect",
                                  r->fault->remedy ? r->fault->remedy : remedy_of_cause(r, r->fault->after_absence)};
    }
}

/* --- the text --- */

static void add_sentence(struct bytes *b, const char *sentence)
{
    bytes_printf(b, "%s%s", b->len > 0 ? " " : "", sentence);
}

/* Appends the options with which the user can declare the behaviour as intended. */
static void put_options(struct bytes *b, const struct trial_record *r)
{
    const struct trial_judgement *j = r->judgement;
    const struct service_spec *spec = &r->options->service.spec;
    if (j->kind == JUDGED_EXITED && !spec->restarts)
        add_sentence(b, "If production restarts the service after such an exit, use --restart.");
    if (j->kind == JUDGED_ABSENT && !spec->is_lazy)
        add_sentence(b, "If the service connects only on demand, use --lazy.");

    if (j->kind == JUDGED_CHECK && j->is_changing)
        add_sentence(b, "The service was still changing. If it needs more time to recover, use --within.");

    /* --ignore would also hide the other differences under its path. */
    bool are_watches = j->kind == JUDGED_ROUTINE;
    for (size_t i = 0; i < j->differences.n; i++)
        are_watches &=
            j->differences.all[i].item->rule == RULE_WATCH || j->differences.all[i].item->rule == RULE_WATCHERS;
    if (!are_watches) return;

    /* A line that begins with a blank is not wrapped. */
    add_sentence(b, "If the service sets a watch only on demand, as for a cache, use:\n ");
    for (size_t i = 0; i < j->differences.n && i < IGNORES_SHOWN; i++) {
        /* In --ignore, a '*' matches any text, so this pattern would match the paths of other rules. */
        const struct routine_item *item = j->differences.all[i].item;
        bytes_printf(b, " --ignore ");
        put_word(b, strncmp(item->key, "/*", 2) == 0 ? item->example : item->key);
    }
}

const char *remedy_put(struct bytes *b, const struct trial_record *r)
{
    const struct diagnosis diagnosis = diagnose(r);
    if (diagnosis.remedy) add_sentence(b, diagnosis.remedy);

    /* An instance that has lost the znode of its role can still act in that role, beside its successor. */
    bool lacks_znode = false;
    for (size_t i = 0; i < r->judgement->differences.n; i++)
        lacks_znode |= lacks_ephemeral(&r->judgement->differences.all[i]);
    if (lacks_znode && r->options->instances > 1)
        add_sentence(b, "If the missing znode marks a role, such as that of a leader, stop the work first.");

    put_options(b, r);
    return diagnosis.headline;
}
