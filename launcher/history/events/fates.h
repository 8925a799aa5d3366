/* The fate of interrupted writes: which servers had them, whether they survived, and what their clients were told.
 * Pure.
 *
 * A server that stops serving reports the writes that it has not finished (`unfinished`); for a killed one, the
 * supervisor reads them from its log. The next leader reports the end of the history that it was elected with
 * (`inherited`). Its epoch begins with exactly this history, so a write of an earlier epoch survives if its zxid is not
 * above this end. The events of different servers arrive in any order, and a killed server may start again much later,
 * so each event can change what is known about earlier writes. */
#ifndef LAUNCHER_FATES_H
#define LAUNCHER_FATES_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "launcher/history/requests/client_cause.h"
#include "launcher/protocol/event_line.h"

enum fate {
    FATE_OPEN,      /* the next leader decides */
    FATE_SURVIVED,  /* it is committed */
    FATE_DISCARDED, /* it is, or will be, deleted from the logs that have it, or it was not even proposed */
    FATE_REFUSED,   /* it failed, and has changed nothing */
    FATE_UNKNOWN,   /* a server that reports no such events decided it */
    FATE_LOST,      /* a leader had applied it, so it belongs to a loss, and not to the interrupted writes */
    FATES
};

/* What the client received. */
enum fate_reply { REPLY_UNKNOWN, REPLY_SENT, REPLY_CONNECTION_LOSS, REPLIES };

/* The names in --json and in the event log: "survived", "connection-loss", ... The functions for names return the first
 * value if the name is unknown. */
const char *fate_name(enum fate f);
enum fate fate_named(const char *name);
const char *fate_reply_name(enum fate_reply r);
enum fate_reply fate_reply_named(const char *name);

/* A time in the event log: runs are numbered, and each has its own clock. */
struct fate_time {
    int64_t run, at_us; /* run: 0 if it has not happened */
};

struct write_fate {
    int64_t id;             /* its row in the event log; 0 if it has none */
    struct fate_time since; /* the first report about it */
    int64_t zxid;           /* 0: it was not proposed */
    int64_t session;
    int32_t cxid;
    char *type, *path, *error; /* the opcode; path and error can be "" */
    uint8_t on[32];            /* set of ids: the servers that had it in their logs when they stopped */
    enum fate fate;
    enum fate_reply reply;
    struct fate_time decided; /* the event that has decided its fate */
    struct fate_time removed; /* a discarded write: the last deletion from a log */
    /* for fates.c */
    bool interrupted; /* a server that lost its leader reported it */
    bool settled;     /* its fate is final */
    bool changed;
};

static inline bool fate_is_on(const struct write_fate *w, int64_t sid)
{
    return sid >= 0 && sid < 256 && (w->on[sid / 8] >> sid % 8 & 1);
}

/* Returns true if the first report about the write is its deletion. No event then shows which other servers had it. */
static inline bool fate_begins_with_removal(const struct write_fate *w)
{
    return w->removed.run && w->removed.run == w->since.run && w->removed.at_us == w->since.at_us;
}

static inline void fate_set_on(struct write_fate *w, int64_t sid)
{
    if (sid >= 0 && sid < 256) w->on[sid / 8] = (uint8_t)(w->on[sid / 8] | 1 << sid % 8);
}

/* Appends the sentence: "create /lost (0x2900000003) was on zoo1 only, so it was discarded; its client got
 * ConnectionLoss". */
void fate_put(struct bytes *b, const struct write_fate *w);
/* Returns the command of the shell for a type of transaction, such as "set" for "setData", or else the type. */
const char *fate_command_of(const char *type);
/* Returns what the client must handle if it got ConnectionLoss and the fate is known; otherwise CAUSE_NONE. */
enum client_cause fate_cause(const struct write_fate *w);
/* Returns a list of the ids in w->on, and the object that `timeline --json` prints; new references. */
json_t *fate_servers_json(const struct write_fate *w);
json_t *fate_json(const struct write_fate *w);
void fate_free(struct write_fate *w);

/* Append the sentences of the events about interrupted writes, for sentence.c. */
void put_unfinished(struct bytes *b, const json_t *event);
void put_unanswered(struct bytes *b, const json_t *event);
void put_forwarded(struct bytes *b, const json_t *event);
void put_truncated(struct bytes *b, const json_t *event);
void put_discarded_transactions(struct bytes *b, const json_t *event);
void put_inherited(struct bytes *b, const json_t *event);

struct fates;

struct fates *fates_new(void);
void fates_free(struct fates *f);
/* The following events are of this run. */
void fates_begin(struct fates *f, int64_t run);
/* Adds a write of an earlier run whose fate is open, or which has not been deleted yet. Takes ownership of the texts.
 */
void fates_restore(struct fates *f, const struct write_fate *w);
/* Returns whether fates_take() uses events of this kind. */
bool fates_uses(enum trace_kind kind);
void fates_take(struct fates *f, const struct event_line *event);
/* Returns a write that has changed since the last call, or NULL. The caller may set its id. Writes that went as usual
 * are not returned. */
struct write_fate *fates_next_changed(struct fates *f);
/* Marks the stored writes as changed, because a transaction was rolled back. last_id: the highest id that remains. */
void fates_rewind(struct fates *f, int64_t last_id);

#endif
