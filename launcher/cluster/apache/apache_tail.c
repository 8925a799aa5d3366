/* Reads the new lines of a member's log. */
#include "launcher/cluster/apache/apache_tail.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cluster/members/adapter.h"
#include "launcher/logs/apache_events.h"
#include "launcher/logs/log_time.h"
#include "os/clock.h"

/* One call reads at most this many bytes, so that a log at the level DEBUG does not block the supervisor. A longer line
 * is skipped. */
enum { READ_MOST = 256 << 10 };

struct apache_tail {
    const char *path;
    off_t offset;    /* of the first line that has not been read */
    int64_t read_us; /* time of the last event, or of the last call if that is later */
    int64_t accepted_us; /* see apache_tail_take_acceptance() */
    bool reports_expiries;
    struct apache_events events;
    struct apache_line waiting; /* a line whose exception is on the next one, or LINE_OTHER; without its text */
};

/* Returns the time of a line by the clock of events. It was written since the last call. So the time of that call is
 * used if the line has no time, or if a fault has shifted the clock of the server. */
static int64_t written_us(const struct apache_tail *t, struct slice line)
{
    enum { TIME_WITHIN = 40 };
    struct timespec wall;
    struct log_time logged;
    int64_t now_us = clock_us();
    clock_gettime(CLOCK_REALTIME, &wall);
    if (!log_time_find(line, TIME_WITHIN, &logged) || !logged.has_date) return t->read_us;
    int64_t at_us = now_us - ((int64_t)wall.tv_sec * US_PER_S + wall.tv_nsec / 1000 - logged.us);
    return at_us < t->read_us || at_us > now_us ? t->read_us : at_us;
}

static void send_line_event(struct apache_tail *t, struct bufferevent *channel, const struct apache_line *line,
                            struct slice text)
{
    json_t *event = apache_events_take(&t->events, line);
    if (line->kind == LINE_EXPIRED && t->reports_expiries)
        event = EVENT_OBJECT(TRACE_SESSION_EXPIRED, (session, line->session), (timeout, line->number),
                             (reason, reason_text(REASON_NONE)));
    if (!event) return;
    t->read_us = written_us(t, text);
    adapter_event_at(channel, event, t->read_us);
}

static void take_tail_line(struct apache_tail *t, struct bufferevent *channel, struct slice text)
{
    struct apache_line line;
    struct line_author author;
    if (t->waiting.kind != LINE_OTHER) {
        apache_line_add_failure(&t->waiting, text);
        send_line_event(t, channel, &t->waiting, text);
        t->waiting.kind = LINE_OTHER;
    }

    if (slice_find(text, "Peer state changed: leading - synchronization")) t->accepted_us = written_us(t, text);
    if (!apache_line_parse(text, &line, &author)) return;
    line.text = SLICE_OF("");
    if (apache_line_awaits_failure(&line))
        t->waiting = line;
    else
        send_line_event(t, channel, &line, text);
}

/* Takes the complete lines, and returns their length. */
static size_t take_tail_lines(struct apache_tail *t, struct bufferevent *channel, const uint8_t *text, size_t len)
{
    size_t at = 0;
    for (const uint8_t *lf; (lf = memchr(text + at, '\n', len - at)); at = (size_t)(lf - text) + 1)
        take_tail_line(t, channel, slice_of(text + at, (size_t)(lf - text) - at));
    return at == 0 && len == READ_MOST ? len : at;
}

struct apache_tail *apache_tail_open(const char *path, int id, bool reports_expiries)
{
    struct stat st;
    struct apache_tail *t = xcalloc(1, sizeof *t);
    *t = (struct apache_tail){.path = path,
                              .offset = stat(path, &st) == 0 ? st.st_size : 0,
                              .read_us = clock_us(),
                              .reports_expiries = reports_expiries,
                              .events.id = id};
    return t;
}

void apache_tail_close(struct apache_tail *t)
{
    free(t);
}

void apache_tail_read(struct apache_tail *t, struct bufferevent *channel, int voters)
{
    struct stat st;
    t->events.voters = voters;
    bool is_there = stat(t->path, &st) == 0 && S_ISREG(st.st_mode);
    if (is_there && st.st_size < t->offset) t->offset = 0; /* the file has been emptied */
    int fd = is_there && st.st_size > t->offset ? open(t->path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd >= 0) {
        uint8_t *text = xmalloc(READ_MOST);
        ssize_t n = pread(fd, text, READ_MOST, t->offset);
        if (n > 0) t->offset += (off_t)take_tail_lines(t, channel, text, (size_t)n);
        free(text);
        close(fd);
    }
    t->read_us = clock_us();
}

int64_t apache_tail_take_acceptance(struct apache_tail *t)
{
    int64_t accepted_us = t->accepted_us;
    t->accepted_us = 0;
    return accepted_us;
}
