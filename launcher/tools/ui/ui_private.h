/* Internals of the web page's server, shared by the files of launcher/tools/ui. */
#ifndef LAUNCHER_UI_PRIVATE_H
#define LAUNCHER_UI_PRIVATE_H

#include <event2/event.h>
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/list.h"

/* --- requests whose response arrives through a descriptor, line by line (visit.c) --- */

enum visit_kind {
    VISIT_EVENTS, /* an endless stream; each line is an event */
    VISIT_ASK,    /* the response is the first line with the field `end` */
    /* The same, but the browser immediately gets 202, and the line is sent as an event to all streams:
     * {"fact":"answer","ticket":...} */
    VISIT_LATER,
};

/* The pending requests of the page. */
struct visits {
    size_t n;
    struct list streams; /* the visits of type VISIT_EVENTS */
    struct list relays;  /* the requests that a command answers */
};

/* Answers req with the data from fd; takes ownership of fd. ask: a request that is written to fd first, or NULL; the
 * reference is stolen. For VISIT_LATER, it contains the ticket. */
void visit_begin(struct event_base *base, struct evhttp_request *req, enum visit_kind kind, int fd, json_t *ask,
                 struct visits *all);

/* --- requests whose response is the output of a command (relay.c) --- */

/* A running command, and the descriptors of its standard output and its standard error. */
struct ui_command {
    pid_t pid;
    int out, err;
};

/* Answers req with the standard output of a command, and takes ownership of its descriptors. If the command fails, the
 * last line is {"end":"failed","exit":...,"error":...}, with the end of its standard error. */
void ui_relay_begin(struct event_base *base, struct evhttp_request *req, struct ui_command command, struct visits *all);
/* Handles the exit of a command. Other processes are ignored. */
void ui_relay_reap(struct visits *all, pid_t pid, int wait_status);

/* --- tabs that find the page again after `down` and `up` (rejoin.c) --- */

enum { REJOIN_BYTES = 16, REJOIN_HEX = 2 * REJOIN_BYTES };

struct rejoin {
    int port;                    /* 0: any free port */
    char secret[REJOIN_HEX + 1]; /* hexadecimal */
};

/* Reads the file of the cluster in this folder. Returns false if there is none, or if it is not valid. */
bool rejoin_read(struct rejoin *r, const char *dir);
/* Replaces the file. Returns false with errno on failure. */
bool rejoin_write(const struct rejoin *r, const char *dir);
/* Returns true if a text is a nonce, a secret or a token: REJOIN_HEX hexadecimal digits. */
bool rejoin_fits(const char *text);
/* Returns the answer to a tab, {"token", "proof"}; a new reference. token is the XOR of the page's token and
 * HMAC-SHA256(secret, "token NONCE"); proof is HMAC-SHA256(secret, "proof NONCE TOKEN"), with the encrypted token. */
json_t *rejoin_answer(const struct rejoin *r, const char *nonce, const char *token);

/* --- commands that read the cluster's files in separate processes (reader.c) --- */

/* Starts the command that the query describes, with --json:
 *
 *   of=tree [path=/app] [at=0x100000004] [server=2]
 *   of=log [since=0x100000004] [server=all] [ends=20]
 *   of=timeline [last=20] [samples=3m]
 *   of=why [about=zoo3 or a session]
 *
 * Returns 0 and sets *started; -1 with *why on failure, which the caller frees. call: the
 * command line prefix for suggested commands. */
int reader_start(struct ui_command *started, const struct evkeyvalq *query, const char *dir, const char *call,
                 char **why);

/* Starts this program with a command line, terminated by NULL. Returns as reader_start() does. */
int reader_run(struct ui_command *started, char **words, const char *call, char **why);

/* Carries out a request of the page: {"open": true} creates an ensemble for lessons with a page of its own, and
 * {"lesson": 2, "part": "prepare" or "act"} runs a part of a lesson on this cluster. Returns as reader_start()
 * does. */
int reader_start_lesson(struct ui_command *started, const json_t *request, const char *dir, const char *call,
                        char **why);

/* Runs the command line in {"words": "..."}, which verb_parse() must have accepted. Returns as reader_start() does. */
int reader_start_verb(struct ui_command *started, const json_t *request, const char *dir, const char *call, char **why);

/* Runs `follow` with the arguments in {"words": [...]}. Options that select another cluster are refused. Returns as
 * reader_start_lesson() does. */
int reader_start_follow(struct ui_command *started, const json_t *request, const char *dir, const char *call,
                        char **why);

/* --- requests to a server's AdminServer (admin.c) --- */

/* Answers req with the response of an AdminServer command. url: prefix of the commands, such as
 * "http://127.0.0.1:8080/commands". *count is the number of pending requests. If the server does not respond in time,
 * the answer has no content. Returns false without an answer if the URL cannot be used. */
bool ui_admin_request(struct event_base *base, struct evhttp_request *req, const char *url, const char *command,
                      size_t *count);

#endif
