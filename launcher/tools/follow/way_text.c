/* Prints the way of a request for a terminal. Pure. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cli/table.h"
#include "launcher/system/text.h"
#include "launcher/terminal/wrap.h"
#include "launcher/tools/follow/way.h"
#include "launcher/tools/follow/way_fields.h"

enum { SENTENCE_COLUMN = 31 };

/* Most steps take less than a millisecond, so short times have one more digit than elsewhere. */
static void put_short_duration(struct bytes *b, int64_t us)
{
    if (us < 9995)
        bytes_printf(b, "%.2f ms", (double)us / 1e3);
    else
        put_duration(b, us);
}

/* Appends each step, with its sentence wrapped in the last column. Times for which the client does not wait are in
 * parentheses. */
static void put_step_lines(struct bytes *b, const json_t *steps)
{
    const json_t *step;
    size_t i;
    json_array_foreach(steps, i, step)
    {
        struct bytes time = {0};
        bool aside = !FIELD(step, way_step_object, awaited);
        if (*FIELD(step, way_step_object, spent)) {
            bytes_printf(&time, "%s", aside ? "(" : "");
            put_short_duration(&time, FIELD(step, way_step_object, took_us));
            bytes_printf(&time, "%s", aside ? ")" : " ");
        }
        size_t start = b->len;
        bytes_printf(b, "  %-8s %10s %-7s  ", FIELD(step, way_step_object, step), bytes_text(&time),
                     FIELD(step, way_step_object, spent));
        put_wrapped(b, FIELD(step, way_step_object, says), (int)(b->len - start), SENTENCE_COLUMN);
        bytes_free(&time);
    }
}

static void put_copies(struct bytes *b, const json_t *servers)
{
    enum { COLUMNS = 4 };
    const json_t *row;
    size_t i, n = json_array_size(servers);
    const char **cells = xcalloc((n + 1) * COLUMNS, sizeof *cells);
    char **names = xcalloc(n + 1, sizeof *names);
    memcpy(cells, (const char *[]){"SERVER", "ROLE", "AT THE FAILURE", "AFTERWARDS"}, COLUMNS * sizeof *cells);
    json_array_foreach(servers, i, row)
    {
        const char **cell = cells + (i + 1) * COLUMNS;
        cell[0] = names[i] = xasprintf("zoo%d", (int)FIELD(row, way_member_object, id));
        cell[1] = FIELD(row, way_member_object, role);
        cell[2] = FIELD(FIELD(row, way_member_object, before), way_remark_object, says);
        cell[3] = FIELD(FIELD(row, way_member_object, after), way_remark_object, says);
    }
    bytes_printf(b, "\n");
    table_put(b, cells, COLUMNS, n + 1);
    for (i = 0; i < n; i++) free(names[i]);
    free(names);
    free(cells);
}

/* Appends the line with the parts of the latency. */
static void put_spent(struct bytes *b, const json_t *spent)
{
    bytes_printf(b, "network ");
    put_short_duration(b, FIELD(spent, way_spent_object, network_us));
    bytes_printf(b, ", disk ");
    put_short_duration(b, FIELD(spent, way_spent_object, disk_us));
    bytes_printf(b, ", waiting ");
    put_short_duration(b, FIELD(spent, way_spent_object, waiting_us));
    bytes_printf(b, "\n");
}

void way_put_text(struct bytes *b, const json_t *way)
{
    const json_t *servers = FIELD(way, way_object, members), *client = FIELD(way, way_object, client), *note;
    bool interrupted = FIELD(way, way_object, interrupted);
    bool has_latency = !interrupted && strcmp(FIELD(client, way_remark_object, got), fate_reply_name(REPLY_SENT)) == 0;
    struct bytes result = {0};
    size_t i;
    put_step_lines(b, FIELD(way, way_object, steps));
    if (json_is_object(FIELD(json_array_get(servers, 0), way_member_object, before))) put_copies(b, servers);
    bytes_printf(&result, "%s", FIELD(way, way_object, says));
    if (has_latency) {
        bytes_printf(&result, " in ");
        put_short_duration(&result, FIELD(way, way_object, took_us));
        bytes_printf(&result, ":");
    }
    bytes_printf(b, "\n");
    put_wrapped(b, bytes_text(&result), 0, 0);
    bytes_free(&result);
    if (has_latency) put_spent(b, FIELD(way, way_object, spent));
    if (interrupted) put_wrapped(b, FIELD(client, way_remark_object, says), 0, 0);
    json_array_foreach(FIELD(way, way_object, notes), i, note) put_wrapped(b, json_string_value(note), 0, 0);
}
