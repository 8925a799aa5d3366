/* A report: the web page with its data inside, as one file that needs no other. */
#ifndef LAUNCHER_REPORT_H
#define LAUNCHER_REPORT_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"
#include "launcher/history/events/events.h"

/* The answer with which a report begins. All fields except the headline are optional. The texts may contain any bytes,
 * and `code` is in backticks. */
struct report_verdict {
    bool is_good;         /* nothing has failed */
    const char *headline; /* the result, in a few words */
    const char *text;     /* sentences: what has happened */
    const char *remedy;   /* sentences: what to change */
    const char *error;    /* the lines of the error, or of wrong data */
    const char *details;  /* lines that are shown as they are */
    struct slice output;  /* of the user's command, in which its own line of code is searched (source_line.h) */
    const char *again;    /* the command line that repeats the result */
    json_t *requests;     /* what request_rows.h returns; the reference is stolen */
    int incident;         /* the number of the incident that the text is about, which the page replays; or 0 */
};

/* Returns the verdict as the page reads it; a new reference. */
json_t *report_verdict_json(const struct report_verdict *v);

/* All fields except the name are optional. They are borrowed. */
struct report {
    const char *name;  /* of the cluster, or another title */
    json_t *verdict;   /* of report_verdict_json() */
    json_t *incidents; /* an array of incident_json(), oldest first */
    json_t *samples;   /* of report_samples() */
    json_t *test;      /* `run`: what test_report_read() returns */
    json_t *explored;  /* `explore`: {"summary", "findings": [verdict], "results": [{"name", "result", "finding"}]} */
    json_t
        *recovery; /* `torture --recovery`: {"steps": {name: state}, "kinds", "cells": [as --json, and "incidents"]} */
};

/* Returns how many seconds the local time zone is ahead of UTC at a Unix time. */
int64_t report_zone_seconds(int64_t at_us);

/* Appends the page. */
void report_page_put(struct bytes *b, const struct report *r);

/* Returns the samples of `traffic` between two Unix times in microseconds, with the fields that the chart uses; a new
 * reference. converted: `t`, `outage_since` and `outage_until` are Unix times, else times by the clock of events. */
json_t *report_samples(const struct events_log *log, int64_t since_us, int64_t until_us, bool converted);

/* The verdict at the top of a report. */
struct page_verdict {
    bool good;
    const char *headline;
    json_t *text, *remedy, *error, *details, *source, *again;
    json_t *requests;
    int64_t incident;
    json_t *outage; /* of `postmortem` */
};

#endif
