/* Samples of the traffic of a client program, and its outages as the clients see them. docs/reference/events.md
 * describes the fields. Pure. */
#ifndef LAUNCHER_SAMPLE_H
#define LAUNCHER_SAMPLE_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* --- a histogram of latencies, from which quantiles are computed with an error of at most 3 % (latency.c) --- */

enum { LATENCY_STEPS = 32, LATENCY_BUCKETS = 36 * LATENCY_STEPS };

/* Zero-initialised is valid and empty. */
struct latencies {
    uint32_t counts[LATENCY_BUCKETS];
    int64_t n, max_us;
};

/* Adds one latency in microseconds. Latencies above 12 days are counted as 12 days. */
void latencies_add(struct latencies *l, int64_t us);
/* Adds all latencies of another histogram. */
void latencies_merge(struct latencies *l, const struct latencies *more);
/* Returns the latency in microseconds that `permille` of 1000 requests do not exceed, or -1 if there are none. */
int64_t latencies_quantile(const struct latencies *l, int permille);

/* --- samples --- */

enum { SAMPLE_EVERY_US = 100000, SAMPLE_ERRORS_MOST = 16 };

/* An interval in which a client got no successful response, although it sent requests. Times by the clock of events. */
struct client_outage {
    int64_t since_us, until_us; /* 0: none */
};

/* The results of all clients in an interval. Zero-initialised is valid and empty. */
struct sample {
    int64_t since_us, at_us;      /* begin and end of the interval */
    int64_t reads, writes, locks; /* successful operations */
    int64_t notifications;        /* of watches */
    struct latencies latencies;   /* of the successful operations */
    struct {
        int32_t err; /* enum zk_error */
        int64_t n;
    } errors[SAMPLE_ERRORS_MOST]; /* by kind; the last one also counts those that have no place */
    size_t n_errors;
    int64_t waiting_us;          /* the longest time for which a client is without a successful response at the end */
    struct client_outage outage; /* the longest one that ended in the interval */
};

void sample_add_error(struct sample *s, int32_t err);
/* Stores the outage if it is longer than the present one. */
void sample_add_outage(struct sample *s, struct client_outage o);
/* Adds the results of a later interval. */
void sample_merge(struct sample *s, const struct sample *more);
int64_t sample_operations(const struct sample *s);
/* Returns the number of errors of all kinds. */
int64_t sample_errors(const struct sample *s);

/* Returns the sample as the event `sample`; a new reference. client: the id of the process. */
json_t *sample_json(const struct sample *s, int64_t client);

#endif
