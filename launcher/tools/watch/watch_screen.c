/* Draws the screen of `watch` with ncurses and handles keys. Without ncurses, `watch` prints lines. */
#include "launcher/protocol/outcome.h"
#include "launcher/terminal/advice.h"
#include "launcher/tools/watch/watch.h"

#ifdef HAVE_CONFIG_H
#include "config.h"
#endif

#ifndef HAVE_NCURSES

bool watch_screen_possible(void)
{
    return false;
}

int watch_screen(struct cluster_handle *ensemble, char **why)
{
    (void)ensemble;
    (void)why;
    return EXIT_FAILED;
}

#else

#include <curses.h>
#include <errno.h>
#include <fcntl.h>
#include <langinfo.h>
#include <locale.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cli/recorded.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/verb.h"
#include "launcher/testing/harness/worker.h"
#include "launcher/tools/watch/watch_keys.h"
#include "launcher/tools/watch/watch_logs.h"
#include "launcher/tools/watch/watch_services.h"
#include "os/clock.h"

/* Maximum interval between two updates of the screen, in milliseconds. It is shorter during an outage, to show its
 * length. */
enum { DRAW_IDLE_MS = 1000, DRAW_STOPPED_MS = 50, VERBS_AT_ONCE = 8 };

/* A key that is pressed again within this time, or held down, has no second effect. In microseconds. */
enum { KEY_AGAIN_US = 600 * 1000 };

/* The commands of the keys w and t. The znode of the write is deleted when its session ends. */
#define WRITE_COMMAND   "cli create -e -s /watch-"
#define TRAFFIC_COMMAND "traffic --quiet --rate 200"
enum { CHILD_WRITE, CHILD_TRAFFIC, CHILDREN };

/* A request that a key has sent, on its own connection. */
struct running_verb {
    struct cluster_handle ensemble;
    bool open;
    const char *what;
};

struct screen {
    struct cluster_handle *ensemble;
    struct watch_model model;
    struct running_verb running_verbs[VERBS_AT_ONCE];
    struct worker children[CHILDREN];
    struct watch_log_reader logs;
    struct watch_services services;
    SCREEN *terminal;
    struct cells shown;         /* the content of the terminal */
    struct watch_layout layout; /* of `shown` */
    int last_key;
    int64_t last_key_us;
    bool ascii, over;
    int exit;
    char *why;
};

static int wake_pipe[2];

/* --- terminal --- */

static void on_signal(int signal)
{
    int before = errno;
    char c = (char)signal;
    if (write(wake_pipe[1], &c, 1) < 0) errno = before;
    errno = before;
}

static void take_signals(void)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    struct sigaction action = {.sa_handler = on_signal};
    if (pipe(wake_pipe) != 0) wake_pipe[0] = wake_pipe[1] = -1;
    for (int i = 0; i < 2 && wake_pipe[i] >= 0; i++) {
        fcntl(wake_pipe[i], F_SETFL, O_NONBLOCK);
        fcntl(wake_pipe[i], F_SETFD, FD_CLOEXEC);
    }
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++) sigaction(signals[i], &action, NULL);
}

/* A non-empty NO_COLOR disables colours (no-color.org). */
static bool use_colours(void)
{
    const char *none = getenv("NO_COLOR");
    return has_colors() && !(none && *none);
}

static void make_colours(void)
{
    static const short pairs[STYLES] = {
        [STYLE_GOOD] = COLOR_GREEN, [STYLE_WARN] = COLOR_YELLOW, [STYLE_BAD] = COLOR_RED, [STYLE_LEAD] = COLOR_CYAN};
    start_color();
    use_default_colors();
    for (short i = 0; i < STYLES; i++) init_pair((short)(i + 1), pairs[i] ? pairs[i] : -1, -1);
    init_pair(STYLE_ALARM + 1, COLOR_WHITE, COLOR_RED);
}

static bool begin(struct screen *s)
{
    struct timespec now;
    setlocale(LC_ALL, "");
    s->ascii = strcmp(nl_langinfo(CODESET), "UTF-8") != 0;
    s->terminal = newterm(NULL, stdout, stdin);
    if (!s->terminal) return false;
    take_signals(); /* after ncurses has installed its own handlers */
    if (use_colours()) make_colours();
    cbreak();
    noecho();
    keypad(stdscr, TRUE);
    nodelay(stdscr, TRUE);
    curs_set(0);
    set_escdelay(25);
    clock_gettime(CLOCK_REALTIME, &now);
    s->model.wall_offset_us = (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000 - clock_us();
    return true;
}

static void finish(struct screen *s)
{
    endwin();
    delscreen(s->terminal);
    for (size_t i = 0; i < CHILDREN; i++) {
        enum { EXIT_WITHIN_MS = 3000 }; /* `traffic` closes its sessions, and deletes its znodes */
        worker_stop(&s->children[i]);
        worker_end(&s->children[i], EXIT_WITHIN_MS);
    }
    for (size_t i = 0; i < VERBS_AT_ONCE; i++)
        if (s->running_verbs[i].open) cluster_handle_close(&s->running_verbs[i].ensemble);
    watch_logs_end(&s->logs);
    cells_free(&s->shown);
    watch_model_free(&s->model);
    close(wake_pipe[0]);
    close(wake_pipe[1]);
}

static attr_t look_of(enum style style)
{
    static const attr_t looks[STYLES] = {[STYLE_DIM] = A_DIM,    [STYLE_STRONG] = A_BOLD, [STYLE_BAR] = A_REVERSE,
                                         [STYLE_ALARM] = A_BOLD, [STYLE_LEAD] = A_BOLD,   [STYLE_BAD] = A_BOLD};
    bool coloured =
        use_colours() && style != STYLE_BAR && style != STYLE_PLAIN && style != STYLE_DIM && style != STYLE_STRONG;
    return looks[style] | (coloured ? COLOR_PAIR((short)(style + 1)) : style == STYLE_ALARM ? A_REVERSE : 0);
}

static bool are_same_cells(const struct cell *a, const struct cell *b, int n)
{
    for (int i = 0; i < n; i++)
        if (a[i].style != b[i].style || memcmp(a[i].ch, b[i].ch, sizeof a[i].ch) != 0) return false;
    return true;
}

/* Draws the rows that have changed. Omits the lower right corner, because writing there scrolls some terminals. */
static void draw(struct screen *s)
{
    struct cells c;
    cells_init(&c, COLS, LINES);
    c.ascii = s->ascii;
    s->model.now_us = clock_us();
    watch_history_update(&s->model.history);
    s->layout = watch_render(&s->model, &c);

    bool has_same_size = c.width == s->shown.width && c.height == s->shown.height;
    for (int row = 0; row < c.height; row++) {
        const struct cell *cells = &c.at[row * c.width];
        if (has_same_size && are_same_cells(cells, &s->shown.at[row * c.width], c.width)) continue;
        for (int column = 0; column < c.width - (row == c.height - 1); column++) {
            attrset(look_of(cells[column].style));
            mvaddstr(row, column, cells[column].ch);
        }
    }
    refresh();
    cells_free(&s->shown);
    s->shown = c;
}

/* --- events --- */

static void wait_a_while(struct screen *s)
{
    struct pollfd fds[VERBS_AT_ONCE + CHILDREN + 4] = {
        {s->ensemble->control.fd, POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}, {wake_pipe[0], POLLIN, 0}};
    nfds_t n = 3;
    for (size_t i = 0; i < VERBS_AT_ONCE; i++)
        if (s->running_verbs[i].open) fds[n++] = (struct pollfd){s->running_verbs[i].ensemble.control.fd, POLLIN, 0};
    for (size_t i = 0; i < CHILDREN; i++)
        if (s->children[i].pid) fds[n++] = (struct pollfd){s->children[i].fd, POLLIN, 0};
    if (s->logs.child.pid) fds[n++] = (struct pollfd){s->logs.child.fd, POLLIN, 0};
    poll(fds, n, s->model.stopped_us ? DRAW_STOPPED_MS : DRAW_IDLE_MS);
    char signals[16];
    if (read(wake_pipe[0], signals, sizeof signals) > 0) s->over = true;
    if (fds[1].revents & (POLLHUP | POLLERR | POLLNVAL)) s->over = true;
}

static void take_lines(struct screen *s)
{
    bool timed_out = false;
    for (json_t *line; !s->over && (line = cluster_handle_next(s->ensemble, 0, &timed_out)); json_decref(line)) {
        if (!FIELD_HAS(line, result_line, end)) {
            if (watch_services_take(&s->services, line)) watch_model_take(&s->model, line);
            continue;
        }
        s->over = true;
        s->exit = (int)FIELD_OR(line, result_line, exit, EXIT_FAILED);
        if (*FIELD(line, result_line, error)) s->why = xstrdup(FIELD(line, result_line, error));
    }
    if (s->over || timed_out) return;
    s->over = true;
    s->why = xstrdup("the cluster was stopped");
}

static void take_connections(struct screen *s)
{
    json_t *derived = watch_services_derive(&s->services);
    for (size_t i = 0; i < json_array_size(derived); i++) watch_model_take(&s->model, json_array_get(derived, i));
    json_decref(derived);
}

static void take_answers(struct screen *s)
{
    for (size_t i = 0; i < VERBS_AT_ONCE; i++) {
        struct running_verb *o = &s->running_verbs[i];
        bool timed_out = false;
        while (o->open && !timed_out) {
            json_t *line = cluster_handle_next(&o->ensemble, 0, &timed_out);
            bool end = line && FIELD_HAS(line, result_line, end);
            bool idle = end && op_outcome_in(line) == OUTCOME_NOTHING;
            const char *said = field_string(line, idle ? "note" : "error");
            if (end && *said) watch_model_note(&s->model, said);
            json_decref(line);
            if (!end && (line || timed_out)) continue;
            cluster_handle_close(&o->ensemble);
            o->open = false;
        }
    }
}

static void take_output(struct screen *s)
{
    s->model.now_us = clock_us();
    for (struct worker *child = s->children; child < s->children + CHILDREN; child++) {
        for (char *line; (line = worker_line(child, 0)); free(line)) watch_model_note(&s->model, line);
        if (child->has_closed) worker_end(child, 0);
    }
    watch_logs_poll(&s->logs, &s->model, s->ensemble->cluster.dir, s->layout.has_logs);
}

/* --- keys --- */

/* Starts the command of the key w or t. A second t stops the traffic. */
static void take_client_key(struct screen *s, int key)
{
    if (s->model.attached) {
        watch_model_note(&s->model, "`watch` does not write to an attached ensemble");
        return;
    }

    bool is_write = key == 'w';
    struct worker *child = &s->children[is_write ? CHILD_WRITE : CHILD_TRAFFIC];
    if (child->pid && is_write) {
        watch_model_note(&s->model, "key w: the previous write still waits for its reply");
        return;
    }
    if (child->pid) {
        watch_model_note(&s->model, "key t: stop the traffic");
        worker_stop(child);
        return;
    }

    const char *line = is_write ? WRITE_COMMAND : TRAFFIC_COMMAND;
    char *why = NULL, *text = xasprintf("key %c: %s", key, line);
    watch_model_note(&s->model, text);
    const struct worker_spec command = {.line = line, .dir = s->ensemble->cluster.dir, .reports_errors = true};
    if (!worker_begin(child, &command, &why)) watch_model_note(&s->model, why);
    free(text);
    free(why);
}

/* Executes a command line. Its effects arrive with the other events. */
static void give(struct screen *s, int key, const char *line)
{
    struct running_verb *o = NULL;
    for (size_t i = 0; i < VERBS_AT_ONCE; i++)
        if (!s->running_verbs[i].open) o = &s->running_verbs[i];
    char *why = NULL, *text = xasprintf("key %c: %s", key, line);
    watch_history_note(&s->model.history, s->model.now_us, text, true);
    free(text);
    json_t *request = verb_parse(line, &why);
    if (!o) {
        watch_model_note(&s->model, "too many commands at once; wait until the previous ones are done");
        json_decref(request);
    } else if (!request || cluster_handle_open_folder(&o->ensemble, s->ensemble->cluster.dir, &why) != 0) {
        watch_model_note(&s->model, why);
        json_decref(request);
    } else {
        o->open = cluster_handle_send(&o->ensemble, request);
        if (!o->open) cluster_handle_close(&o->ensemble);
    }
    free(why);
}

static void take_verb_key(struct screen *s, int key)
{
    char *why = NULL, *line = watch_key_command(&s->model, key, &why);
    if (line) give(s, key, line);
    if (why) watch_model_note(&s->model, why);
    free(why);
    free(line);
}

static void take_list_key(struct screen *s, enum list_key key)
{
    s->model.help = false;
    watch_history_update(&s->model.history);
    watch_list_press(&s->model.list, &s->model.history, &s->layout.list, key);
}

/* Closes the help, or else clears both selections. */
static void take_escape(struct watch_model *m)
{
    if (!m->help) {
        m->list = (struct watch_list){0};
        m->selected[0] = '\0';
    }
    m->help = false;
}

/* Handles a key that changes only the screen. Returns false for other keys. */
static bool take_view_key(struct screen *s, int key)
{
    enum { CTRL_L = 12, ESCAPE = 27 };
    switch (key) {
    case KEY_UP: take_list_key(s, LIST_UP); break;
    case KEY_DOWN: take_list_key(s, LIST_DOWN); break;
    case KEY_PPAGE: take_list_key(s, LIST_PAGE_UP); break;
    case KEY_NPAGE: take_list_key(s, LIST_PAGE_DOWN); break;
    case '\n':
    case '\r':
    case KEY_ENTER: take_list_key(s, LIST_ENTER); break;
    case KEY_LEFT:
    case KEY_RIGHT: watch_select_next(&s->model, key == KEY_RIGHT); break;
    case ESCAPE: take_escape(&s->model); break;
    case '?': s->model.help = !s->model.help; break;
    case CTRL_L: clearok(stdscr, TRUE); break;
    case KEY_RESIZE: s->shown.width = 0; break; /* ncurses may have lost content, so all rows are drawn again */
    default: return false;
    }
    return true;
}

/* Returns true if the key was already pressed just before. Otherwise, two presses of `k` would kill two leaders. */
static bool is_pressed_again(struct screen *s, int key)
{
    bool again = key == s->last_key && s->model.now_us - s->last_key_us < KEY_AGAIN_US;
    s->last_key = key;
    s->last_key_us = s->model.now_us;
    return again;
}

static void take_keys(struct screen *s)
{
    s->model.now_us = clock_us();
    for (int key; !s->over && (key = getch()) != ERR;) {
        bool is_again = is_pressed_again(s, key);
        if (take_view_key(s, key) || is_again) continue;
        switch (key) {
        case 'q':
        case 'Q': s->over = true; break;
        case 'w':
        case 't': take_client_key(s, key); break;
        default: take_verb_key(s, key);
        }
    }
}

/* Fills the timeline with the recorded events of this run. The supervisor sends the later ones. */
static void take_past(struct screen *s)
{
    struct events_log log;
    char *why = NULL;
    if (recorded_read_aside(&log, &s->ensemble->cluster, (struct recorded_query){0}, &why) && log.flushed) {
        watch_history_load(&s->model.history, &log);
    } else {
        s->model.now_us = clock_us();
        watch_model_note(&s->model, "the earlier events cannot be read; `timeline` gives the reason");
        events_log_free(&log);
    }
    free(why);
}

/* --- public functions --- */

bool watch_screen_possible(void)
{
    const char *term = getenv("TERM");
    return isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) && term && *term && strcmp(term, "dumb") != 0;
}

int watch_screen(struct cluster_handle *ensemble, char **why)
{
    struct screen s = {.ensemble = ensemble, .services.cluster = &ensemble->cluster};
    take_past(&s);
    if (!begin(&s)) {
        watch_model_free(&s.model);
        *why = advice_after(xasprintf("unknown terminal type %s; set TERM, or run", getenv("TERM")),
                            advice_new(ensemble->cluster.call, "watch --lines"));
        return EXIT_FAILED;
    }
    while (!s.over) {
        draw(&s);
        wait_a_while(&s);
        take_lines(&s);
        take_connections(&s);
        take_answers(&s);
        take_output(&s);
        take_keys(&s);
    }
    finish(&s);
    watch_services_free(&s.services);
    *why = s.why;
    return s.exit;
}

#endif
