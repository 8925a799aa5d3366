/* The file in which a server counts the requests of its clients (control/usage_record.h). It is created with the first
 * record. Counting a request that has a record takes one lookup in a hash table, and no system call. */
#ifndef FAULTS_COUNT_FILE_H
#define FAULTS_COUNT_FILE_H

#include "base/map.h"
#include "control/usage_record.h"

/* Set `prefix`, and initialise the other members with zeros. */
struct count_file {
    const char *prefix; /* the path of the server's files without the suffix; borrowed */
    int fd;
    uint8_t *mapped;    /* NULL until the file is open */
    size_t used, size;  /* the bytes of the records, and of the file */
    size_t segment_at;  /* the offset of the last segment */
    int64_t marks;      /* the number of marks before that segment */
    bool has_failed;    /* the file is full or cannot be written, so nothing more is counted */
    struct map index;   /* hash of session, type and paths -> the struct usage_record of this process and segment */
    struct bytes paths; /* reused */
};

/* Counts a request. op: see request_op(). Returns its record, which is valid until the file is closed, or NULL if
 * counting has failed. */
struct usage_record *count_file_add_request(struct count_file *f, int64_t session, int32_t op, struct slice frame);
/* Counts the answer to a request in its record. Returns true if it is a success. */
bool count_file_add_result(struct usage_record *request, int32_t error);
/* Appends a record of another kind. */
void count_file_append(struct count_file *f, struct usage_record record, struct slice text);
/* Creates the file USAGE_UNCOUNTED if counting has failed. Returns false with errno if it cannot be created. */
bool count_file_report_failure(struct count_file *f);
void count_file_close(struct count_file *f);

/* Opens the file with this prefix and suffix like open(2), and creates it and USAGE_FOLDER if they are missing. */
int usage_file_open(const char *prefix, const char *suffix, int flags);

#endif
