/* The part of `up` that concerns a twin (--like). */
#include "launcher/commands/up_private.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/talk.h"

/* The field that --like adds to the status or to the plan. */
struct like_fields {
    json_t *like;
};

/* Returns why the options for a twin do not fit together or with the others, or NULL. */
static const char *conflict_of(const struct twin_setup *twin, const struct up *up)
{
    if (twin->source.n && up->n_paths) return "the files define the servers; leave out --like";
    if (twin->source.n && up->topology.imports) return "--import cannot be combined with --like; use --data";

    const char *conflict = twin_source_conflict(&twin->source, &up->topology, up->boot.n > 0);
    if (conflict) return conflict;

    bool needs_source = twin->data || twin->ephemerals || twin->auth.n;
    if (needs_source && !twin->source.n)
        return "--data, --data-from, --ephemerals and --auth work only with --like SOURCE";
    return twin->ephemerals && !twin->data ? "--ephemerals needs --data" : NULL;
}

int up_take_twin(struct up *up, struct twin_setup *twin, const struct command *self, const struct globals *g)
{
    twin->data |= twin->data_from != NULL;
    const char *conflict = conflict_of(twin, up);
    if (conflict) return command_usage(self, "%s", conflict);
    if (!twin->source.n) return EXIT_DONE;

    twin->data &= !up->is_dry;
    twin->engine = up->boot.engine;
    int exit = twin_setup_prepare(twin, up->boot.cluster);
    if (exit) return exit;

    up->boot.n = twin->twin.servers - twin->twin.observers;
    up->has_source = true;
    twin_print_warnings(&twin->twin, "up");
    if (g->json) {
        up->fields = OBJECT(like_fields, (like, twin_setup_json(twin)));
        return EXIT_DONE;
    }

    struct bytes differences = {0};
    twin_setup_put(&differences, twin);
    talk_print(&differences);
    return EXIT_DONE;
}
