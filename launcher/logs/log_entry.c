/* Finds levels and exceptions in lines. */
#include "launcher/logs/log_entry.h"

#include <assert.h>
#include <ctype.h>

/* In bytes: how far into a line a level, an exception or a stack frame may begin, and the longest exception. */
enum { PREFIX_MOST = 200, EXCEPTION_MOST = 300 };

const uint8_t *slice_find(struct slice text, const char *part)
{
    size_t n = strlen(part);
    for (int32_t at = 0; text.len - at >= (int32_t)n; at++) {
        const uint8_t *first = memchr(text.p + at, part[0], (size_t)(text.len - at) - n + 1);
        if (!first || memcmp(first, part, n) == 0) return first;
        at = (int32_t)(first - text.p);
    }
    return NULL;
}

/* --- levels --- */

static const struct {
    const char *word;
    enum line_level level;
} level_words[] = {{"INFO", LEVEL_INFO},
                   {"WARN", LEVEL_WARNING},
                   {"WARNING", LEVEL_WARNING},
                   {"ERROR", LEVEL_ERROR},
                   {"DEBUG", LEVEL_INFO},
                   {"TRACE", LEVEL_INFO},
                   {"FATAL", LEVEL_FATAL},
                   {"SEVERE", LEVEL_ERROR},
                   {"CRITICAL", LEVEL_FATAL},
                   {"ERR", LEVEL_ERROR},
                   {"<Information>", LEVEL_INFO},
                   {"<Debug>", LEVEL_INFO},
                   {"<Trace>", LEVEL_INFO},
                   {"<Warning>", LEVEL_WARNING},
                   {"<Error>", LEVEL_ERROR},
                   {"<Fatal>", LEVEL_FATAL},
                   {"level=info", LEVEL_INFO},
                   {"level=warn", LEVEL_WARNING},
                   {"level=warning", LEVEL_WARNING},
                   {"level=error", LEVEL_ERROR},
                   {"level=fatal", LEVEL_FATAL}};

enum line_level line_level_in(struct slice line, struct slice *message)
{
    static const bool begins_level[256] = {['I'] = true, ['W'] = true, ['E'] = true, ['D'] = true, ['T'] = true,
                                           ['F'] = true, ['S'] = true, ['C'] = true, ['<'] = true, ['l'] = true};
    *message = line;
    for (int32_t at = 0; at < line.len && at < PREFIX_MOST; at++) {
        if (!begins_level[line.p[at]] || (at > 0 && isalnum(line.p[at - 1]))) continue;
        for (size_t i = 0; i < sizeof level_words / sizeof *level_words; i++) {
            if (level_words[i].word[0] != (char)line.p[at] || !slice_begins(slice_from(line, at), level_words[i].word))
                continue;
            struct slice rest = slice_from(line, at + (int32_t)strlen(level_words[i].word));
            if (rest.len > 0 && (isalnum(rest.p[0]) || rest.p[0] == '_')) continue;
            *message = rest;
            return level_words[i].level;
        }
    }
    return LEVEL_NONE;
}

const char *line_level_name(enum line_level level)
{
    static const char *const names[] = {"none", "info", "warning", "error", "fatal"};
    return names[level];
}

/* --- exceptions --- */

static bool is_of_class_name(uint8_t c)
{
    return isalnum(c) || c == '.' || c == '$' || c == '_';
}

struct slice logger_in(struct slice layout)
{
    for (int32_t from = 0, end; from < layout.len; from = end + 1) {
        int32_t class = 0;
        for (end = from; end < layout.len && is_of_class_name(layout.p[end]); end++)
            if (layout.p[end] == '.') class = end + 1;
        if (class && class < end && islower(layout.p[from]) && isupper(layout.p[class]))
            return slice_head(slice_from(layout, from), end - from);
    }
    return SLICE_OF("");
}

/* A class has a package, or a colon after it. Otherwise it is a word of a sentence, or the name of an option. */
struct slice exception_in(struct slice line)
{
    /* ClickHouse continues a failed attempt to connect with a line of this form for each server. */
    if (slice_begins(line, "Poco::Exception.")) return slice_head(line, EXCEPTION_MOST);

    for (int32_t at = 1; at < line.len && at < PREFIX_MOST + EXCEPTION_MOST; at++) {
        const uint8_t *capital = memchr(line.p + at, 'E', (size_t)(line.len - at));
        if (!capital) break;
        at = (int32_t)(capital - line.p);
        struct slice rest = slice_from(line, at);
        int32_t end = at + (slice_begins(rest, "Exception") ? 9 : slice_begins(rest, "Error") ? 5 : 0), from = at;
        if (end == at || (end < line.len && line.p[end] != ':' && line.p[end] != ' ')) continue;
        while (from > 0 && is_of_class_name(line.p[from - 1])) from--;
        bool has_package = memchr(line.p + from, '.', (size_t)(at - from)) != NULL;
        bool has_colon = from < at && end < line.len && line.p[end] == ':';
        if ((has_package || has_colon) && isalpha(line.p[from]))
            return slice_head(slice_from(line, from), EXCEPTION_MOST);
    }
    return SLICE_OF("");
}

bool is_stack_frame(struct slice line)
{
    int32_t at = 0;
    while (at < line.len && (line.p[at] == '\t' || line.p[at] == ' ')) at++;
    return slice_begins(slice_from(line, at), "at ");
}

/* --- failures --- */

/* The first row with a wording in the text decides. Messages of the system may be in any language, unlike the classes
 * of exceptions and Linux's numbers of errors. */
static const struct failure_row {
    const char *text;
    const char *words[10];
    bool is_of_resource;
} failure_rows[] = {
    [FAILURE_NONE] = {.text = "no reason logged"},
    [FAILURE_TIMEOUT] = {"timeout",
                         .words = {"SocketTimeoutException", "onnection timed out", "ead timed out", "onnect timed out",
                                   "peration timed out", "i/o timeout", "time-out", "ping not received", "errno=110("}},
    [FAILURE_SESSION_TIMEOUT] = {"timeout", .words = {"session timed out"}},
    [FAILURE_CLOSED] = {"connection closed",
                        .words = {"EOF", "roken pipe", "Socket closed", "EndOfStream", "connection broken",
                                  "(Host is down)", "has closed socket", "errno=112("}},
    [FAILURE_RESET] = {"connection reset", .words = {"onnection reset", "forcibly closed", "errno=104("}},
    [FAILURE_REFUSED] = {"connection refused", .words = {"onnection refused", "errno=111("}},
    [FAILURE_NO_ROUTE] = {"no route to host",
                          .words = {"NoRouteToHost", "is unreachable", "o route to host", "Host is down"}},
    [FAILURE_UNKNOWN_HOST] = {"unknown host name",
                              .words = {"UnknownHost", "UnresolvedAddress", "no such host", "not resolvable",
                                        "service not known", "in name resolution"}},
    [FAILURE_NO_SPACE] = {"full disk", {"No space left", "quota exceeded"}, true},
    [FAILURE_NO_MEMORY] = {"out of memory", {"lang.OutOfMemoryError"}, true},
    [FAILURE_NO_FILES] = {"too many open files", {"Too many open files"}, true},
    [FAILURE_DEVICE] = {"disk error", {"Input/output error", "Read-only file system"}, true},
    [FAILURE_PORT_IN_USE] = {"port in use", .words = {"Address already in use", "Address in use"}},
    [FAILURE_FOREIGN_ADDRESS] = {"address of another machine", .words = {"BindException: Cannot assign"}},
    [FAILURE_ADMIN_SERVER] = {"no AdminServer", .words = {"Problem starting AdminServer"}},
    [FAILURE_PERMISSION] = {"permission denied", .words = {"Permission denied", "AccessDeniedException",
                                                           "Unable to create data dir", "Cannot write to"}},
    [FAILURE_BIND] = {"port not available", .words = {"net.BindException"}},
    [FAILURE_MYID] = {"wrong myid", .words = {"not in the peer list", "myid file is missing", "is not a number"}},
    [FAILURE_NO_SNAPSHOT] = {"no snapshot", .words = {"No snapshot found"}},
    [FAILURE_CHECKSUM] = {"wrong checksum", .words = {"CRC check failed", "CRC corruption"}},
    [FAILURE_EPOCH_FILE] = {"old epoch", .words = {"is older than the last zxid", "is less than the current epoch"}},
    [FAILURE_ROLLOVER] = {"exhausted zxids", .words = {"32 bits have rolled over"}},
    [FAILURE_NO_TIME] = {.text = "timeout before the first packet"},
    [FAILURE_DATABASE] = {.text = "unreadable data"},
    [FAILURE_LISTENER] = {.text = "no election port"},
    [FAILURE_OLD_EPHEMERAL] = {.text = "znode of another session"},
    [FAILURE_WATCHER] = {.text = "exception in a watcher"},
    [FAILURE_OTHER] = {.text = "an exception"},
};
static_assert(sizeof failure_rows / sizeof *failure_rows == FAILURES, "each failure has a row");

enum line_failure failure_in(struct slice text)
{
    for (enum line_failure f = FAILURE_NONE; text.len > 0 && f < FAILURES; f++)
        for (const char *const *word = failure_rows[f].words; *word; word++)
            if (slice_find(text, *word)) return f;

    /* Java uses this class for several errors. With a message in another language, it is the most common one. */
    bool is_other_error = slice_find(text, "Cannot assign") || slice_find(text, "Invalid argument");
    return slice_find(text, "ConnectException") && !is_other_error ? FAILURE_REFUSED : FAILURE_NONE;
}

const char *line_failure_text(enum line_failure failure)
{
    return failure_rows[failure].text;
}

bool failure_is_of_resource(enum line_failure failure)
{
    return failure_rows[failure].is_of_resource;
}
