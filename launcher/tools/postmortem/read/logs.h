/* The lines of interest in a set of log files, by server and in the order of one clock. The steps are:
 *
 *   logs_begin(), then for each file logs_file_begin(), logs_line() and logs_file_end()    logs.c, entries.c
 *   logs_identify()   finds the server or client of each line                              authors.c
 *   logs_align()      corrects the clocks, and sorts the lines                             clocks.c
 *
 * Memory grows with the lines of interest, not with the size of the files. All times are Unix times in microseconds. */
#ifndef LAUNCHER_LOGS_H
#define LAUNCHER_LOGS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/map.h"
#include "launcher/logs/apache_events.h"
#include "launcher/logs/apache_lines.h"
#include "launcher/logs/log_time.h"
#include "launcher/tools/postmortem/infer/windows.h"
#include "launcher/tools/postmortem/meanings/meaning.h"

/* Later than any time in a log, and small enough for sums. */
#define FOREVER (INT64_MAX / 4)

/* Logs without dates are placed on this day, in seconds of the local calendar: 1971-01-01. */
#define UNDATED_DAY_S INT64_C(31536000)

/* Authors below this number are servers, and the others are clients. */
enum { FIRST_CLIENT = APACHE_SIDS };

/* EXCEPTION_KNOWN: at least one exception of a message has a meaning that is not vague. */
enum message_exception { EXCEPTION_NONE, EXCEPTION_UNKNOWN, EXCEPTION_KNOWN };

/* The message of a warning or an error as the log has it, whether or not its wording is known. */
struct record_message {
    const char *text;                   /* private, and belongs to the logs; NULL if the record has no message */
    const struct meaning *meaning;      /* of the message or of its exceptions, or NULL; see record_meaning() */
    uint32_t likeness, reason_likeness; /* text_likeness() of the message and of its innermost exception */
    enum message_exception exception;
};

/* A line without a timestamp is sorted by the time of another line. The list of messages does not print that time. */
enum time_source { TIME_OWN, TIME_OF_EARLIER_LINE, TIME_OF_LATER_LINE };

/* logs_identify() sets unknown servers to 0, and `peer` of a line about a session to the server that has opened it. */
struct log_record {
    int64_t at_us;
    uint32_t order;          /* position in the input, for lines of the same millisecond */
    int32_t author;          /* before logs_identify(): the index of its part. 0 afterwards: the record is left out */
    uint32_t file, number;   /* where it is: the index in `files` of the logs, and the number of the line from 1 */
    uint32_t repeats;        /* further equal warnings in the same second, which have no record */
    uint8_t level;           /* an enum line_level */
    bool has_assumed_level;  /* it is an exception or states a problem, but has no level or follows an INFO line */
    uint8_t time_source;     /* an enum time_source */
    bool names_server;       /* for a wording of any program: it contains the name of a class of the server */
    bool names_id;           /* it contains the id of its server */
    bool has_no_author;      /* one of several processes has written it; it is kept only for the list of messages */
    struct apache_line line; /* its text is printable, ends with a zero, and belongs to the logs */
    const char *reason;      /* the innermost exception of its stack trace, or NULL; belongs to the logs */
    const char *quote;       /* the whole line, or NULL if it is not kept; belongs to the logs */
    struct record_message message;
};

/* The intervals in which an author has written lines of any kind. Short gaps are closed. */
struct log_activity {
    struct log_span {
        int64_t from_us, until_us;
    } * spans;
    size_t n;
};

/* Consecutive lines of one process: a file, or the lines with one prefix in it, until the server starts again or
 * another one continues. */
struct log_part {
    int stream;          /* parts of the same file with the same prefix have the same number */
    const char *name;    /* the file and the prefix, for the answer */
    const char *path;    /* the real name of the file, also if it is hidden; NULL if the lines have a prefix */
    int32_t id, weak_id; /* of its server, or NO_ID; see struct line_author */
    bool is_server, is_client, has_dates, has_fractions;
    bool names_client, names_zookeeper; /* a line contains the name of a client library; of ZooKeeper or its port */
    bool names_server;                  /* a line contains the name of a class of the server */
    bool has_broker_warning;            /* a class of Kafka has logged a warning or an error */
    bool has_server_wording;            /* a line shows that a server has run */
    bool has_client_wording;            /* a line has a wording that other programs may have */
    bool is_foreign;                    /* no line shows which program has written it; it is stored as a client */
    bool is_wrapped;                    /* a terminal or a mail program has broken the lines of its file */
    bool is_timeless;                   /* its lines have no times, so their numbers stand for milliseconds */
    unsigned levels;                    /* one bit for each enum line_level that its lines have */
    struct log_activity activity;
};

/* A server or a client. */
struct log_author {
    char *files; /* their names; NULL if there is no log */
    struct log_activity activity;
    unsigned levels; /* as in a part */
    bool has_dates, has_fractions, is_wrapped, is_timeless, is_foreign;
};

struct logs_options {
    bool hides;  /* story_finish() will hide private values, and the files get numbers as their names */
    bool quotes; /* records keep their lines */
    enum date_order dates;
};

enum log_file_end {
    LOG_FILE_COMPLETE,
    LOG_FILE_OPEN_LINE, /* the last line has no line end; it has been passed on nevertheless */
    LOG_FILE_DAMAGED    /* the data are truncated or wrong; the lines before that have been passed on */
};

struct logs {
    struct logs_options options;
    const char **files; /* their names */
    size_t n_files;
    struct log_record *records;
    size_t n_records;
    struct log_author *authors; /* by id of the server, followed by the clients */
    int n_authors;
    bool is_timeless;  /* no log has times, so nothing is known about durations */
    bool has_conflict; /* the logs of the servers are not of one ensemble and time, as a note says */
    bool has_zkserver; /* a file is the log of a zkserver, whose lines are not understood */
    bool lacks_files;  /* a log of ZooKeeper or a part of one is left out, as a note says */
    json_t *notes;     /* what a reader must know about the input: objects with `note` (a code) and `text` */
    struct log_part *parts;
    size_t n_parts;
    int32_t ids[APACHE_SIDS]; /* by number of a server: its id in the logs, which all output shows */
    struct map texts;         /* by hash */
    struct logs_reader *reader;
};

void logs_begin(struct logs *logs, struct logs_options options);
void logs_file_begin(struct logs *logs, const char *name);
/* Takes a line that is not empty, without its line end. number: its position in the file, from 1. */
void logs_line(struct logs *logs, struct slice line, uint32_t number);
void logs_file_end(struct logs *logs, enum log_file_end end);
void logs_identify(struct logs *logs);
void logs_align(struct logs *logs);
/* Returns true if a log of a server or a client is left. */
bool logs_have_author(const struct logs *logs);
void logs_free(struct logs *logs);

static inline int64_t earlier_us(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline int64_t later_us(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* Returns true if a client has written the line. */
static inline bool is_of_client(const struct log_record *r)
{
    return r->author >= FIRST_CLIENT;
}

/* Returns the meaning of a record, or NULL. An application may use the words of a server for something else. */
static inline const struct meaning *record_meaning(const struct log_record *r)
{
    const struct meaning *m = r->message.meaning;
    return m && is_of_client(r) && meaning_is_of_server(m) ? NULL : m;
}

/* Returns true for a warning or an error whose wording does not show whether a server or a client has logged it. */
static inline bool is_of_any_program(const struct apache_line *l)
{
    return l->kind == LINE_WARNING || (l->kind == LINE_FATAL && l->writer == BY_ANY);
}

/* Returns true if the lines have levels, but none has INFO or a lower one. */
static inline bool author_lacks_info(const struct log_author *a)
{
    return a->levels & ~(1u << LEVEL_NONE) && !(a->levels & 1u << LEVEL_INFO);
}

/* Adds a note, and frees the text. */
void logs_note(struct logs *logs, const char *code, char *text);
/* Returns a printable copy of a text, which belongs to the logs. Equal texts share one copy. */
struct slice logs_text(struct logs *logs, struct slice text);
/* Likewise, and frees the text. */
struct slice logs_take_text(struct logs *logs, char *text);

/* Returns a key that is equal for texts that differ only in words with digits, such as ports and ids. */
uint64_t text_likeness(const char *text);
/* Appends the message of a record as the log has it, as far as the record contains it. */
void record_put(struct bytes *b, const struct logs *logs, const struct log_record *r);

/* Turns a record into a warning without a known wording, from which nothing is inferred. Returns false, and changes
 * nothing, if the record is no warning or error. */
bool record_keep_as_warning(struct log_record *r);

/* Adds an interval. activity_sort() must follow before the first question. */
void activity_add(struct log_activity *a, int64_t from_us, int64_t until_us);
void activity_sort(struct log_activity *a);
void activity_free(struct log_activity *a);
/* Returns the time of the first line from this time on, or FOREVER. */
int64_t activity_next(const struct log_activity *a, int64_t at_us);
/* Returns the time of the last line up to this time, or 0. */
int64_t activity_last(const struct log_activity *a, int64_t at_us);
/* Returns the last time up to this one at which an interval begins or ends, or 0. A line has exactly that time. */
int64_t activity_last_end(const struct log_activity *a, int64_t at_us);

/* Frees a map together with its values. */
void map_free_values(struct map *m);
/* Makes room for element n of an array that grows by one element at a time, and returns the array. */
void *array_room(void *array, size_t n, size_t element_size);

/* Texts for the arguments of one printf(): "12:42:00.507", "2026-01-31 12:42:00", and "10.5 s". date_text() omits the
 * date if the logs have none. */
struct short_text {
    char text[48];
};
struct short_text clock_text(int64_t at_us);
struct short_text date_text(int64_t at_us);
struct short_text span_text(int64_t us);
/* Returns "at 12:42:00.507", or "between 12:42:00.507 and 12:45:10.113" if the time is only bounded. */
struct short_text moment_text(int64_t earliest_us, int64_t latest_us);
/* Returns a difference of two timestamps of an author, no finer than these timestamps. */
struct short_text elapsed_text(const struct log_author *a, int64_t us);
#define MOMENT(earliest_us, latest_us) (moment_text(earliest_us, latest_us).text)
#define CLOCK(at_us) (clock_text(at_us).text)
#define DATE(at_us)  (date_text(at_us).text)
#define SPAN(us)     (span_text(us).text)

/* An element of `notes`. Only a note about a clock has numbers. */
struct note_fields {
    const char *note, *text;
    int64_t server, ahead_us;
};

#endif
