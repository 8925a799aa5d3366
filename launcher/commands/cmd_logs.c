/* Implements `pseudo-cluster logs`. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/rnd.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/control_client.h"
#include "launcher/cluster/targets.h"
#include "launcher/cluster/view.h"
#include "launcher/logs/log_time.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/platform.h"
#include "launcher/system/text.h"
#include "launcher/terminal/talk.h"

/* STAMP: length of the time at the beginning of a line, "2026-11-20 14:28:33.886". */
enum { LINES_DEFAULT = 20, LINES_ALL = -1, CHUNK = 65536, STAMP = 23, RECOGNISED = 64 };
/* A smaller step back is a line that was written late, or a correction of the clock. */
enum { SET_BACK_US = 60 * 1000 * 1000 };

struct log_file {
    int id;
    const char *service; /* its name, or NULL for the log of a server */
    char *path;
    int fd;
    off_t at;             /* position of the next read */
    off_t end;            /* reads stop here, because a service can write without end; 0: they do not */
    struct bytes partial; /* data without a newline at the end */
    struct bytes recent;  /* of a service: the last bytes before `at`, at most RECOGNISED */
    int64_t last_us;      /* the local time of the last line, or 0 */
    int64_t changed_us;   /* the modification time of the file, which no time zone affects */
    int eras;             /* how often the local time goes back in the lines that were read */
};

enum look { LOOK_PLAIN, LOOK_PREFIX, LOOK_JSON };

static struct {
    bool following;
    long lines, tail;
} given = {.lines = LINES_DEFAULT, .tail = -1};

static const struct option_row option_rows[] = {
    OPT_FLAG("f,follow", &given.following, "print new lines until Ctrl-C"),
    OPT_NUMBER("n,lines", "LINES", &given.lines, 0, 999999999,
               "print this many lines from the end of each log; 0 prints all lines (default: 20)"),
    OPT_NUMBER("tail", "LINES", &given.tail, 0, 999999999, "the same as --lines, but 0 prints no old lines"),
    {0}};

static size_t find_logs(const struct cluster *c, struct candidate *all)
{
    size_t n = 0;
    for (int id = 0; id <= SERVER_ID_MOST && n < MEMBERS_MOST; id++) {
        char *path = xasprintf("%s/logs/zoo%d.log", c->dir, id);
        if (access(path, R_OK) == 0) all[n++] = (struct candidate){.id = id, .able = true};
        free(path);
    }
    return n;
}

/* Returns the number of old lines to print from each log, or LINES_ALL. */
static long wanted_lines(void)
{
    if (given.tail >= 0) return given.tail;
    return given.lines ? given.lines : LINES_ALL;
}

/* Opens the log and sets l->at to the beginning of the last `lines` lines; 0 if there are fewer. */
static void open_at_tail(struct log_file *l, long lines)
{
    char block[CHUNK];
    l->fd = open(l->path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    if (l->fd < 0 || fstat(l->fd, &st) != 0) return;
    if (l->service && !given.following) l->end = st.st_size;
    if (lines == LINES_ALL) return;
    l->at = st.st_size;
    if (lines == 0) return;
    /* The newline at the end of the file does not begin another line. */
    for (off_t end = st.st_size; end > 0;) {
        off_t from = end > CHUNK ? end - CHUNK : 0;
        ssize_t n = pread(l->fd, block, (size_t)(end - from), from);
        if (n <= 0) return;
        for (ssize_t i = n - 1; i >= 0; i--) {
            if (block[i] == '\n' && from + i + 1 != st.st_size && --lines == 0) return;
            l->at = from + i;
        }
        end = from;
    }
}

/* Returns the next complete line, including its newline, from the data that was read; null if there is none. It is
 * valid until the next read. */
static struct slice next_line(struct log_file *l)
{
    struct slice s = bytes_slice(&l->partial);
    const uint8_t *end = s.len > 0 ? memchr(s.p, '\n', (size_t)s.len) : NULL;
    if (!end) return SLICE_NULL;
    struct slice line = slice_of(s.p, (size_t)(end - s.p) + 1);
    l->partial.head += (size_t)line.len;
    return line;
}

/* Returns true if the bytes that were read last are no longer at their place. The keeper of a service moves the end of
 * its log to the beginning, and the file can have grown again since. */
static bool has_moved(const struct log_file *l)
{
    uint8_t now[RECOGNISED];
    size_t n = l->recent.len;
    return n > 0 && (pread(l->fd, now, n, l->at - (off_t)n) != (ssize_t)n || memcmp(now, l->recent.data, n) != 0);
}

/* Continues at the end of a service's log, because most lines that it has kept have been printed. */
static void skip_to_end(struct log_file *l, off_t size)
{
    fflush(stdout);
    terminal_line(stderr,
                  "pseudo-cluster: note: lines of service %s may be missing here, because its log was shortened",
                  l->service);
    l->at = size;
    bytes_clear(&l->partial);
}

static bool read_more(struct log_file *l)
{
    struct stat st;
    if (l->fd < 0) l->fd = open(l->path, O_RDONLY | O_CLOEXEC);
    if (l->fd < 0) return false;

    bool is_truncated = fstat(l->fd, &st) == 0 && (st.st_size < l->at || has_moved(l));
    if (is_truncated) {
        l->at = 0;
        bytes_clear(&l->recent);
        if (l->service && st.st_size > CHUNK) skip_to_end(l, st.st_size);
    }
    if (l->end && (is_truncated || l->at >= l->end)) return false;

    bytes_consume(&l->partial, 0);
    size_t most = l->end && l->end - l->at < CHUNK ? (size_t)(l->end - l->at) : CHUNK;
    ssize_t n = pread(l->fd, bytes_room(&l->partial, CHUNK), most, l->at);
    if (n <= 0) return false;
    bytes_grew(&l->partial, (size_t)n);
    l->at += n;
    if (l->service) {
        size_t kept = n < RECOGNISED ? (size_t)n : RECOGNISED;
        bytes_clear(&l->recent);
        bytes_put(&l->recent, l->partial.data + l->partial.len - kept, kept);
    }
    return true;
}

/* A line of a log in the output of --json. */
struct log_line_object {
    int64_t id;
    const char *service;
    json_t *line;
};

/* Prints a line as JSON. Bytes that are not valid UTF-8 are replaced by '?'. */
static void print_object(const struct log_file *l, struct slice line)
{
    size_t len = (size_t)line.len - 1;
    json_t *text = json_stringn((const char *)line.p, len);
    if (!text) {
        char *copy = xcalloc(1, len + 1);
        for (size_t i = 0; i < len; i++) copy[i] = line.p[i] >= 0x80 ? '?' : (char)line.p[i];
        text = json_stringn(copy, len);
        free(copy);
    }
    json_t *object = OBJECT(log_line_object, (id, l->id), (line, text), (service, l->service));
    talk_json(object);
    json_decref(object);
}

static void print_line(const struct log_file *l, struct slice line, enum look look)
{
    if (look == LOOK_JSON) {
        print_object(l, line);
        return;
    }
    if (look == LOOK_PREFIX && l->service) printf("%-5s | ", l->service);
    if (look == LOOK_PREFIX && !l->service) printf("zoo%-2d | ", l->id);
    terminal_write(stdout, line.p, (size_t)line.len);
}

/* A line with its sort key. Lines without a time belong to the previous one. The local time goes back at the end of
 * summer time, and with a change of the time zone. Each such step begins an era, and only times of one era compare. */
struct stamped {
    const struct log_file *log;
    struct slice line;
    int era;
    int64_t us;
    size_t order;
};

struct stamped_lines {
    struct stamped *all;
    size_t n, cap;
};

static int by_stamp(const void *pa, const void *pb)
{
    const struct stamped *a = pa, *b = pb;
    if (a->era != b->era) return a->era < b->era ? -1 : 1;
    if (a->us != b->us) return a->us < b->us ? -1 : 1;
    return a->order < b->order ? -1 : 1;
}

/* Appends the lines of a log with keys that keep their order. */
static void read_stamped(struct stamped_lines *lines, struct log_file *l)
{
    struct stat st;
    while (read_more(l)) continue;
    if (l->fd >= 0 && fstat(l->fd, &st) == 0) l->changed_us = (int64_t)st.st_mtime * US_PER_S;

    for (struct slice line; !slice_is_null(line = next_line(l));) {
        struct log_time t;
        bool has_time = isdigit(line.p[0]) && log_time_find(line, STAMP, &t) && t.has_date;
        bool begins_era = has_time && t.us < l->last_us - SET_BACK_US;
        if (begins_era) l->eras++;
        if (begins_era || (has_time && t.us > l->last_us)) l->last_us = t.us;

        if (lines->n == lines->cap) {
            lines->cap = lines->cap ? lines->cap * 2 : 64;
            lines->all = xrealloc(lines->all, lines->cap * sizeof *lines->all);
        }
        lines->all[lines->n] = (struct stamped){l, line, l->eras, l->last_us, lines->n};
        lines->n++;
    }
}

/* Returns whether a log has ended before the local time went back, because its server has been down or idle since. */
static bool ends_in_earlier_era(const struct log_file *l, const struct log_file *newest)
{
    /* The files of a copied folder have about the same time. */
    if (l->changed_us + US_PER_S >= newest->changed_us) return false;
    return (l->last_us - l->changed_us) - (newest->last_us - newest->changed_us) > SET_BACK_US;
}

/* Prints the existing lines of all logs, sorted by time. */
static void print_tails(struct log_file *logs, size_t n, enum look look)
{
    struct stamped_lines lines = {0};
    const struct log_file *newest = NULL;
    for (size_t i = 0; i < n; i++) {
        read_stamped(&lines, &logs[i]);
        if (logs[i].last_us && (!newest || logs[i].changed_us > newest->changed_us)) newest = &logs[i];
    }

    /* The tails begin at different times, so the eras are counted from the end. */
    for (size_t i = 0; newest && i < lines.n; i++) {
        const struct log_file *l = lines.all[i].log;
        lines.all[i].era -= l->eras + ends_in_earlier_era(l, newest);
    }

    if (lines.n) qsort(lines.all, lines.n, sizeof *lines.all, by_stamp);
    for (size_t i = 0; i < lines.n; i++) print_line(lines.all[i].log, lines.all[i].line, look);
    fflush(stdout);
    free(lines.all);
}

/* Prints new complete lines. Returns true if there were any data. */
static bool print_new(struct log_file *l, enum look look)
{
    bool any = false;
    while (read_more(l)) {
        any = true;
        for (struct slice line; !slice_is_null(line = next_line(l));) print_line(l, line, look);
    }
    fflush(stdout);
    return any;
}

static void follow(const struct cluster *c, struct log_file *logs, size_t n, enum look look)
{
    char *dir = cluster_path(c, "logs");
    int watch = platform_folder_watch(dir);
    free(dir);
    for (;;) {
        bool any = false;
        for (size_t i = 0; i < n; i++) any |= print_new(&logs[i], look);
        if (!any) platform_folder_wait(watch, -1);
    }
}

/* Prints the logs, and frees their content. */
static void print_logs(const struct globals *g, const struct cluster *c, struct log_file *logs, size_t n)
{
    enum look look = g->json ? LOOK_JSON : n > 1 ? LOOK_PREFIX : LOOK_PLAIN;
    if (n > 0 && !logs->service) print_tails(logs, n, look);

    /* The lines of a service need not have times, and its last words need no line feed. */
    for (struct log_file *l = logs; l < logs + n && l->service; l++) {
        print_new(l, look);
        if (given.following || bytes_waiting(&l->partial) == 0) continue;
        bytes_u8(&l->partial, '\n');
        print_line(l, next_line(l), look);
    }

    if (given.following) follow(c, logs, n, look);
    for (size_t i = 0; i < n; i++) {
        close(logs[i].fd);
        free(logs[i].path);
        bytes_free(&logs[i].partial);
        bytes_free(&logs[i].recent);
    }
}

static int show_service_logs(const struct globals *g, const struct cluster *c, const char *target)
{
    char *why = NULL;
    json_t *names = target_service_names(target, &why);
    if (!names) return talk_fail(EXIT_USAGE, why);

    size_t n = json_array_size(names);
    struct log_file *logs = xcalloc(n, sizeof *logs);
    for (size_t i = 0; i < n; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        logs[i] =
            (struct log_file){.id = NO_SERVER, .service = name, .path = xasprintf("%s/" SERVICE_LOG, c->dir, name)};
        open_at_tail(&logs[i], wanted_lines());
        if (logs[i].fd < 0) fail_with(&why, "service %s has no log: %s: %s", name, logs[i].path, strerror(errno));
    }

    if (!why) print_logs(g, c, logs, n);
    for (size_t i = 0; why && i < n; i++) free(logs[i].path);
    free(logs);
    json_decref(names);
    return why ? talk_fail(EXIT_REFUSED, why) : EXIT_DONE;
}

static int show_logs(const struct globals *g, const char *target)
{
    int exit = cluster_refuse_attached(g, "logs");
    if (exit) return exit;
    struct cluster cluster;
    char *why = NULL;
    if (cluster_locate(&cluster, g, &why) != 0) return talk_fail(EXIT_USAGE, why);
    if (target_has_service(target)) {
        exit = show_service_logs(g, &cluster, target);
        cluster_free(&cluster);
        return exit;
    }

    struct candidate all[MEMBERS_MOST];
    size_t n = find_logs(&cluster, all), chosen = 0;
    if (n == 0) return talk_fail(EXIT_FAILED, xasprintf("there are no logs in %s/logs", cluster.dir));
    control_roles(&cluster, all, n);
    struct rnd rnd = {(uint64_t)g->started_us};
    int wrong = targets_choose(target, all, n, &rnd, &why);
    if (wrong) return talk_fail(wrong == -1 ? EXIT_USAGE : EXIT_REFUSED, why);
    struct log_file logs[MEMBERS_MOST];
    for (size_t i = 0; i < n; i++) {
        if (!all[i].chosen) continue;
        logs[chosen] = (struct log_file){
            .id = all[i].id, .path = xasprintf("%s/logs/zoo%d.log", cluster.dir, all[i].id), .fd = -1};
        open_at_tail(&logs[chosen++], wanted_lines());
    }
    print_logs(g, &cluster, logs, chosen);
    cluster_free(&cluster);
    return EXIT_DONE;
}

static int run_logs(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    char *target;
    if (command_parse_target(self, g, argc, argv, &target, &exit)) exit = show_logs(g, target ? target : "all");
    free(target);
    return exit;
}

const struct command cmd_logs = {
    .name = "logs",
    .args = "[TARGET] [-f] [-n LINES]",
    .summary = "Print the log files of the servers.",
    .help = "Without TARGET, all logs are merged by time. If the cluster is down, TARGET must be an id or a name. "
            "service:NAME selects the output of a service of `spawn`.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster logs leader -f\n"
             "  pseudo-cluster logs 1,2 -n 100\n"
             "\n"
             "Exit codes: 0 done, 1 failed, 2 usage, 4 there is no such target.\n",
    .operands = OPERANDS_MANY,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("target", PARAM_TARGET)),
    .run = run_logs,
};
