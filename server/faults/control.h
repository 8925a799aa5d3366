/* The control channel to the supervisor: events are sent, control messages are received, both as lines of JSON.
 *
 *   sent:
 *     all events (control/trace_event.h)
 *     "ready" {pid, client}, "status" {...}, "exiting" {exit, text}, "dropped" {lines}
 *     "dying" {at, zxid}: the server ends at a crash point; after a simulated power failure
 *       also {writes, bytes, names, torn, kept, of}
 *   received:
 *     control messages (messages.h), each answered by "answer" {id, ...}
 *
 * Writing never blocks: if the supervisor does not read, lines are dropped and counted. If the supervisor ends, the
 * server exits. */
#ifndef FAULTS_CONTROL_H
#define FAULTS_CONTROL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/slice.h"
#include "base/text/json_writer.h"
#include "control/trace_event.h"
#include "net/loop.h"

struct control_channel;

struct control_user {
    void *arg;
    void (*take)(void *arg, struct slice line); /* handles a control message */
    void (*gone)(void *arg);                    /* the supervisor has ended */
};

/* Opens the channel and takes over fd. */
struct control_channel *control_new(struct loop *l, int fd, int64_t sid, const struct control_user *user);
/* In this and the following functions c may be NULL, which has no effect. */
void control_free(struct control_channel *c);

/* writes: as for trace_json(). */
void control_event(struct control_channel *c, const struct trace_event *f, struct slice writes);
/* Handles all messages that have arrived, without waiting. */
void control_poll(struct control_channel *c);
/* Sets whether the supervisor holds the server back. */
void control_hold(struct control_channel *c, bool on);
/* Like control_poll(), but then handles further messages while the server is held back, for at most 3 s. */
void control_await_release(struct control_channel *c);

/* Returns true if so many lines are waiting that an optional one could displace an event. */
bool control_is_busy(const struct control_channel *c);

/* Begins an event that does not come from the core. The caller adds its fields with FIELD_PUT() and then
 * calls control_end(). Returns NULL, which both accept, if the line is dropped. */
struct json_writer *control_begin(struct control_channel *c, enum trace_kind kind);
void control_end(struct json_writer *line);
/* Sends buffered lines as far as possible without blocking. */
void control_flush(struct control_channel *c);
/* Like control_flush() before the process ends: waits for the supervisor, at most one second after each progress. */
void control_drain(struct control_channel *c);

/* Returns the value of a key in a JSON object as it is written there. Returns null if the key is missing or the line is
 * not an object. */
struct slice control_field(struct slice line, const char *key);
/* Returns an element of a JSON array in the same way. Returns null if there is none with this index. */
struct slice control_element(struct slice array, size_t index);

#endif
