/* The shell's state, its command table, and functions for waiting and output. */
#ifndef CLIENT_ZKCLI_H
#define CLIENT_ZKCLI_H

#include <stdio.h>

#include "client/shell/words.h"
#include "client/zk.h"
#include "client/zk_walk.h"

struct json_t;

struct shell {
    struct zk *zk;           /* NULL after `close` */
    char *hosts;             /* the connection string for `connect` */
    int32_t timeout;         /* session timeout in ms */
    struct secure *secure;   /* TLS and SASL settings */
    struct tls_context *tls; /* created from `secure`; NULL if not configured */
    struct sasl *sasl;
    bool read_only, patient;
    bool interactive; /* standard input is a terminal */
    bool reads_lines; /* commands come from standard input, not from the command line */
    bool json;        /* print one JSON object per line instead of text */
    bool script;      /* called as zkCli.sh: prints what that prints at the start, and returns its exit codes */
    bool print_watches;
    bool quit;
    int status;     /* exit code of the last command */
    char *server;   /* the last server of the session; NULL before the first */
    bool moving;    /* the connection was lost, and no other server is connected */
    bool unknown;   /* the last request was sent, but the connection was lost before the reply */
    char **history; /* all lines including the current one, numbered from 0 */
    size_t history_count;
    struct json_t *result; /* with --json: the output of the current command */
};

/* Exit codes. 1 and 127 are those of Apache's shell, 2 is that of ExitCode.java. 3 means that no server could be
 * reached. As in other shells, 128 is added to the number of a signal. */
enum {
    STATUS_OK = 0,
    STATUS_FAILED = 1,
    STATUS_USAGE = 2,
    STATUS_NO_SERVER = 3,
    STATUS_NO_COMMAND = 127,
    STATUS_SIGNAL = 128
};

/* The parsed arguments of a command. */
struct args {
    bool flag[128];         /* indexed by the option's letter */
    const char *value[128]; /* the values of options; NULL if absent */
    const char *words[4];   /* the arguments without options and command name; NULL beyond count */
    size_t count;
    bool too_few; /* too few words: the error message is the usage */
    bool literal; /* the arguments contain "--", so "@x" and "-" have no special meaning */
};

enum {
    COMMAND_OFFLINE = 1,   /* works without a session */
    COMMAND_OLD = 2,       /* an old name that still works but is not listed */
    COMMAND_OURS = 4,      /* missing in Apache's shell */
    COMMAND_EXPLAINED = 8, /* the usage explains the options */
};

/* One row of the command table. Help, usage and completion are generated from it. */
struct shell_command {
    const char *name;
    const char *usage; /* the arguments */
    /* Like getopt's: "sv:" means -s and -v VALUE. With a name in parentheses, as in "F:(file)", only the name is
     * accepted. Options after "|" exclude each other; "!" makes one of them mandatory. */
    const char *options;
    size_t min_words, max_words;
    unsigned flags;
    int (*run)(struct shell *sh, const struct args *a);
};

/* zkcli_commands.c: the commands, sorted by name and terminated by a NULL name; and the meaning of their options. */
extern const struct shell_command shell_commands[];
const struct shell_command *shell_command_find(const char *name);
/* Returns the usage, which the caller frees. It explains the options if Apache's shell does. */
char *shell_command_usage(const struct shell_command *c);
const char *option_meaning(const struct shell_command *c, char letter);

/* zkcli_args.c: parses arguments. Options may stand before and after the words, but not after "--". Returns NULL, or an
 * error message that the caller frees. Source of the messages: DefaultParser of Apache Commons CLI. */
char *args_take(struct args *a, const struct shell_command *c, char *const *words);

/* zkcli_run.c: run a command given as words, or a whole line. Both set and return sh->status. */
int shell_run(struct shell *sh, char *const *words);
int shell_line(struct shell *sh, const char *line);
/* Prints the list of commands, one per line. */
void shell_usage(struct shell *sh);
/* Opens a session with sh->hosts. Returns false after printing an error if they are malformed. */
bool shell_connect(struct shell *sh);
void shell_disconnect(struct shell *sh);

/* zkcli_input.c: reads and runs lines until the end of the input or `quit`, and keeps the session alive. */
void shell_lines(struct shell *sh);
/* Prints an asynchronous message and restores the prompt after it. */
void shell_print_notice(FILE *to, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Serves the session until standard input is readable. Returns false if the shell is to end or a signal arrived. */
bool shell_await_input(struct shell *sh);
/* Returns the prompt, which the caller frees. */
char *shell_prompt(const struct shell *sh);

/* zkcli_editor.c: the line editor. editor_open() returns false if libedit cannot start. */
[[nodiscard]] bool editor_open(struct shell *sh);
/* Returns the next line, which the caller frees. Returns NULL at the end of the input and after a signal. */
[[nodiscard]] char *editor_read(void);
/* Adds a line to those that the arrow keys recall. */
void editor_remember(const char *line);
/* Returns true while editor_read() shows a prompt. Other output must then be followed by editor_redraw(). */
bool editor_is_reading(void);
void editor_redraw(void);

/* zkcli_history.c: the lines of earlier sessions, stored in $ZKCLI_HISTORY or ~/.zkcli_history. */
enum { HISTORY_LINES_KEPT = 1000 };
void shell_history_load(void);
/* Appends a line to the file. Lines with secrets (addauth, digest) are not stored. */
void shell_history_keep(const char *line);

/* zkcli_complete.c: completion of commands and paths for the line editor. */
struct completion {
    char **choices; /* the commands, or the names of the znodes, that begin with the last word */
    size_t count;
    char *addition; /* the text to insert; "" if the choices have nothing more in common */
};
/* typed: the line up to the cursor. Free the result with completion_free(). */
[[nodiscard]] struct completion completion_new(struct shell *sh, const char *typed);
void completion_free(struct completion *c);
/* Removes the slash that completion has appended to the last path of the line, because a path must not end with one.
 * `create` keeps it, because `create -s /a/` is valid. */
void completion_trim(char *line);

/* zkcli_wait.c: the only functions in which the shell waits. SIGINT ends the current command, or the process if the
 * shell is not interactive. */
void signals_init(const struct shell *sh);
/* Runs one loop iteration: waits at most `most` ms (-1: no limit) for the session, a signal and, if `input`, standard
 * input. Returns true if standard input is readable. */
bool shell_iterate(struct shell *sh, bool input, int most);
/* Returns the last signal since signal_clear(), or 0. */
int signal_seen(void);
void signal_clear(void);
/* Waits for the reply and prints an error if the request failed. path is for the message and may be NULL. Returns a
 * status. */
int shell_await(struct shell *sh, struct zk_answer *answer, const char *path);
/* Like shell_await(), but prints nothing and returns the error code, or ZK_OPERATION_TIMEOUT if a signal ended the
 * wait. */
int32_t shell_answer(struct shell *sh, struct zk_answer *answer);
int shell_report(struct shell *sh, int32_t err, const char *path);

/* zkcli_watch.c: the watcher that prints events, or NULL if not wanted; and the callback for session states. */
const struct zk_watcher *shell_watcher(struct shell *sh, bool wanted);
void session_changed(void *shell, enum zk_state state);

/* zkcli_say.c: the output of commands. Text is printed at once. With --json, fields are collected in sh->result, which
 * shell_run() prints. */
/* Prints to stdout, only without --json. */
void say(struct shell *sh, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Prints a note to stderr, or adds it to the field "notes". */
void print_note(struct shell *sh, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Reports a usage error. lines must not contain untrusted text. */
void print_usage(struct shell *sh, const char *lines);
/* Reports an error: one line on stderr, or the fields "error" (a code for programs) and "message". Returns status. */
int print_error(struct shell *sh, int status, const char *error, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Add a field to the JSON output; they do nothing without --json. json_field() takes over the reference to value. */
void json_field(struct shell *sh, const char *key, struct json_t *value);
void json_text(struct shell *sh, const char *key, struct slice text);
void json_number(struct shell *sh, const char *key, int64_t value);
void json_flag(struct shell *sh, const char *key, bool value);
/* Returns a JSON string. Invalid UTF-8 becomes U+FFFD. */
struct json_t *json_text_of(struct slice text);
/* Returns the value as one line for standard output, which the caller frees. */
char *json_line(const struct json_t *v);
/* Print text, or add fields to the JSON output. */
void print_stat(struct shell *sh, const struct zk_stat *s, bool plain);
void print_data(struct shell *sh, struct slice data);
/* Print the data as base64, which JSON output also contains, or as a hex dump, which exists only as text. */
void print_base64(struct shell *sh, struct slice data);
void print_hex(struct shell *sh, struct slice data);
/* Prints "[a, b]" in the given order, or adds a JSON array. The names stay the caller's. */
void print_names(struct shell *sh, const char *key, char *const *names, size_t count);
/* Returns the strings of a vector, sorted if wanted. Free them with names_free(). */
char **names_of(struct vector names, bool sorted, size_t *count);
void names_free(char **names, size_t count);
/* Check arguments and report errors: a path must be valid for a server, a number must be a decimal from min to max.
 * Return false after an error. */
bool path_check(struct shell *sh, const char *path, bool sequential);
bool number_take(struct shell *sh, const char *text, int64_t min, int64_t max, int64_t *out);
/* Returns the value of -v in *version, or -1 without this option. */
bool version_take(struct shell *sh, const struct args *a, int32_t *version);

/* zkcli_data.c: reads a znode's data. "@file" and "-" (standard input) name its source; any other word is the data.
 * *data points to *held, which the caller frees, or to the word. Returns false after reporting an error. */
bool data_take(struct shell *sh, const struct args *a, const char *word, struct bytes *held, struct slice *data);
/* Decodes base64 data into held. Returns false after reporting an error. */
bool data_decode(struct shell *sh, struct bytes *held, struct slice *data);

/* zkcli_nodes.c */
int cmd_ls(struct shell *sh, const struct args *a);
int cmd_ls2(struct shell *sh, const struct args *a);
int cmd_get(struct shell *sh, const struct args *a);
int cmd_set(struct shell *sh, const struct args *a);
int cmd_create(struct shell *sh, const struct args *a);
int cmd_delete(struct shell *sh, const struct args *a);
int cmd_stat(struct shell *sh, const struct args *a);
int cmd_sync(struct shell *sh, const struct args *a);
int cmd_all_children_number(struct shell *sh, const struct args *a);
int cmd_ephemerals(struct shell *sh, const struct args *a);

/* zkcli_tree.c: commands on a znode and all its descendants. */
/* Lists a subtree. Returns a status and reports errors. The caller frees the walk in both cases. */
int tree_list(struct shell *sh, const char *path, struct zk_walk *out);
int cmd_deleteall(struct shell *sh, const struct args *a);
int cmd_rmr(struct shell *sh, const struct args *a);

/* zkcli_quota.c */
int cmd_setquota(struct shell *sh, const struct args *a);
int cmd_listquota(struct shell *sh, const struct args *a);
int cmd_delquota(struct shell *sh, const struct args *a);

/* zkcli_access.c */
int cmd_getacl(struct shell *sh, const struct args *a);
int cmd_setacl(struct shell *sh, const struct args *a);
int cmd_addauth(struct shell *sh, const struct args *a);
int cmd_digest(struct shell *sh, const struct args *a);
int cmd_whoami(struct shell *sh, const struct args *a);

/* zkcli_members.c */
int cmd_config(struct shell *sh, const struct args *a);
int cmd_reconfig(struct shell *sh, const struct args *a);

/* zkcli_session.c */
int cmd_addwatch(struct shell *sh, const struct args *a);
int cmd_removewatches(struct shell *sh, const struct args *a);
int cmd_printwatches(struct shell *sh, const struct args *a);
int cmd_connect(struct shell *sh, const struct args *a);
int cmd_close(struct shell *sh, const struct args *a);
int cmd_shell_help(struct shell *sh, const struct args *a);
int cmd_history(struct shell *sh, const struct args *a);
int cmd_redo(struct shell *sh, const struct args *a);
int cmd_shell_version(struct shell *sh, const struct args *a);
int cmd_quit(struct shell *sh, const struct args *a);

#endif
