/* Records in the history what a client of a torture run has received. */
#ifndef LAUNCHER_TORTURE_RECORD_H
#define LAUNCHER_TORTURE_RECORD_H

#include "client/zk.h"
#include "launcher/tools/torture/verdict/history.h"

/* Records that a session has connected to the server with this id. The request was not sent before sent_us. */
void load_record_connect(struct client_history *h, size_t session, const struct zk *zk, int server, int64_t sent_us);
/* Records why the last connection has failed, if the server has violated the protocol. */
void load_record_problem(struct client_history *h, size_t session, const struct zk *zk);
/* Records the reply of this server to an operation. Returns its error; for a multi, the first error of its parts. */
int32_t load_record_reply(struct client_history *h, size_t op, const struct zk_reply *r, int server);
/* Records a watch event. zxid: from its header. */
void load_record_event(struct client_history *h, size_t session, const struct watcher_event *e, int64_t zxid);

#endif
