/* The connections of commands to the supervisor, and the events that they receive. */
#ifndef LAUNCHER_SUPERVISOR_CONTROL_H
#define LAUNCHER_SUPERVISOR_CONTROL_H

#include <event2/bufferevent.h>

#include "launcher/protocol/fields.h"
#include "launcher/supervisor/process/supervisor.h"

/* A command that is connected to the supervisor. */
struct command_client {
    struct list link;
    struct supervisor *of;
    struct bufferevent *wire;
    /* The timer that sends the lines after the command's first kill. It is NULL before that kill. */
    struct event *batch_end;
    /* Reads the lines that follow the request, such as the samples of `traffic`. NULL if there are none. */
    void (*take_lines)(struct command_client *c);
    struct op *op;      /* the operation it waits for, or NULL */
    char *call;         /* the command line prefix there, for suggested commands; NULL: that of the boot */
    bool listening;     /* it receives events */
    bool hears_all;     /* events of sessions included */
    bool hears_samples; /* samples of `traffic` included */
    bool hears_now;     /* events contain the state of their server */
    bool owner;         /* the command that started the supervisor */
    bool keeps_alive;   /* the supervisor exits when this connection ends */
    bool leaving;       /* the connection is freed when all output is sent */
};

/* Takes ownership of a connection. The result is freed when the connection ends. */
struct command_client *client_add(struct supervisor *s, int fd, bool owner);
/* Adds a connection for an operation that no command waits for. Returns NULL if there are no free descriptors. */
struct command_client *client_add_own(struct supervisor *s);
/* Sends a line and steals the reference. */
void client_send(struct command_client *c, json_t *line);
/* Ends the connection after its last line. */
void client_leave(struct command_client *c);
/* Returns 0, or -1 with *why. */
int control_listen(struct supervisor *s, char **why);
/* Creates the socket again if a cleanup of $TMPDIR has deleted it. Ends the supervisor if that fails. */
void control_keep_socket(struct supervisor *s);
/* Records an event and sends it to all commands that listen. */
void tell(struct supervisor *s, const struct event_line *event);
/* The same for an event of the supervisor, which is logged as well. more: its other fields; the reference is stolen. */
void send_own(struct supervisor *s, enum trace_kind kind, int64_t at_us, int64_t sid, json_t *more);
/* Calls send_own() with fields of this kind of event, each given as (key, value). */
#define SEND_EVENT(s, kind, at_us, sid, ...) send_own(s, kind, at_us, sid, OBJECT(kind, __VA_ARGS__))
/* Whether all output has been sent. */
bool control_idle(const struct supervisor *s);

#endif
