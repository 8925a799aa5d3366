/* A time in which a client had no connection, as its own log shows it. clients.c finds the disconnections. Pure. */
#ifndef LAUNCHER_DISCONNECTION_H
#define LAUNCHER_DISCONNECTION_H

#include "launcher/tools/postmortem/infer/story.h"

/* Each record may be NULL, except `first` and `last`. */
struct disconnection {
    const struct log_record *first, *last;
    const struct log_record *loss;    /* the end of its connection; NULL if it had none, or lost it before the log */
    const struct log_record *attempt; /* the last failed attempt to connect; one with a known failure is preferred */
    const struct log_record *end;     /* its next connection, or the end of its session */
    const struct log_record *pause;   /* a pause of the client that is long enough to be the cause */
    const struct log_record *lost_address, *tried_address; /* the lines whose texts are these addresses */
    size_t attempts;
    int64_t session;    /* 0: it had none, or its library does not log it */
    int64_t timeout_us; /* of the session; 0: unknown */
    bool was_accepted;  /* the attempt has opened its TCP connection */
};

/* Returns for how long the client had received nothing when it lost its connection, or 0. */
static inline int64_t silence_before_us(const struct disconnection *d)
{
    return d->loss && d->loss->line.kind == LINE_CLIENT_SILENCE ? d->loss->line.number * 1000 : 0;
}

/* Returns the finding: what the client has experienced. */
struct finding disconnection_finding(const struct story *s, const struct disconnection *d);

#endif
