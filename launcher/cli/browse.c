/* Gets the address of the web page and opens a browser. */
#include "launcher/cli/browse.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/program.h"
#include "launcher/system/spawn.h"
#include "launcher/terminal/talk.h"

/* The answer of the supervisor. */
struct page_answer {
    char *address;
    char *file; /* path of a file that leads to the address, or NULL */
};

static void hear(void *arg, const json_t *line)
{
    struct page_answer *page = arg;
    const char *address = field_string(line, "address"), *file = field_string(line, "file");
    if (!*address || page->address) return;
    page->address = xstrdup(address);
    if (*file) page->file = xstrdup(file);
}

/* Returns the path of the program that opens a file on the desktop, which the caller frees; NULL if there is none. */
static char *find_opener(void)
{
#ifdef __APPLE__
    return program_on_path("open");
#else
    return getenv("DISPLAY") || getenv("WAYLAND_DISPLAY") ? program_on_path("xdg-open") : NULL;
#endif
}

static void open_browser(char *program, char *file)
{
    /* Starts the browser in its own process group, so that it continues when the terminal is closed. */
    const struct spawn browser = {.argv = (char *[]){program, file, NULL},
                                  .in = SPAWN_DEV_NULL,
                                  .out = SPAWN_DEV_NULL,
                                  .err = SPAWN_DEV_NULL,
                                  .own_group = true};
    char *why = NULL;
    if (spawn(&browser, &why) < 0) talk_fail(EXIT_FAILED, why);
}

/* The output of `ui --json`. */
struct browse_line {
    const char *address;
};

int browse(const struct globals *g, bool may_open)
{
    struct cluster_handle ensemble;
    struct page_answer page = {0};
    int exit = cluster_handle_open(&ensemble, g);
    if (exit) return exit;
    const struct event_listener listener = {hear, NULL, &page};
    char *program = may_open && !g->json && isatty(STDOUT_FILENO) ? find_opener() : NULL;
    json_t *request = OBJECT(ui_request, (cmd, "ui"));
    /* Browsers from Snap can read neither hidden folders nor /tmp, but the user's other folders. */
    const char *home = getenv("HOME");
    if (program) FIELD_SET(request, ui_request, folder, home && *home ? home : ".");
    exit = talk_end(cluster_handle_request(&ensemble, request, &listener));
    if (page.address && g->json) {
        json_t *line = OBJECT(browse_line, (address, page.address));
        talk_json(line);
        json_decref(line);
    } else if (page.address) {
        printf("%s\n", page.address);
        fflush(stdout);
    }
    if (program && page.file) open_browser(program, page.file);
    free(program);
    free(page.address);
    free(page.file);
    cluster_handle_close(&ensemble);
    return exit;
}
