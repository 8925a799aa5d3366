/* The exit codes of a server and their meaning. The codes up to 14 are Apache's. Source: ExitCode.java (3.8.0). */
#ifndef CONTROL_EXIT_CODE_H
#define CONTROL_EXIT_CODE_H

#include <stdbool.h>

#define EXIT_CODES(E)                                                                                                  \
    E(EXIT_FINISHED, 0, "clean shutdown")                                                                              \
    E(EXIT_UNEXPECTED, 1, "unexpected error, or a command found that the server is not running or is already running") \
    E(EXIT_CONF, 2, "invalid arguments, configuration or myid")                                                        \
    E(EXIT_DATA_DIR, 3, "dataDir or dataLogDir is not usable")                                                         \
    E(EXIT_SNAPSHOT_LOAD, 10, "a snapshot or the log is corrupt")                                                      \
    E(EXIT_COMMIT_MISMATCH, 12, "received a COMMIT without its PROPOSAL")                                              \
    E(EXIT_QUORUM_PACKET, 13, "received a transaction that cannot be applied")                                         \
    E(EXIT_PEER_PORT, 14, "cannot listen on the quorum or election port")                                              \
    E(EXIT_CLIENT_PORT, 15, "cannot listen on the client port")                                                        \
    E(EXIT_DISK, 16, "writing the log or a snapshot failed; no later write was acknowledged")                          \
    E(EXIT_ORPHAN, 17, "the supervisor exited")                                                                        \
    E(EXIT_SECURITY, 18, "a key store, trust store or JAAS file is not usable")

#define EXIT_CODE_ENUM(name, number, text) name = number,
enum server_exit { EXIT_CODES(EXIT_CODE_ENUM) };

/* Returns the meaning of a server's exit code. */
const char *server_exit_text(int code);
/* Returns true if the server exited because of its files or its disk. */
bool server_exit_is_disk(int code);

#endif
