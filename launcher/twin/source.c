/* Parses and checks the options that select the original of a twin. */
#include "launcher/twin/source.h"

#include "base/xalloc.h"

char *twin_source_take(const struct option_row *row, const char *value)
{
    struct twin_source *s = row->to;
    if (s->n == TWIN_PATHS_MOST) return xasprintf("--like takes at most %d files", TWIN_PATHS_MOST);
    s->paths[s->n++] = value;
    return NULL;
}

const char *twin_source_conflict(const struct twin_source *s, const struct topology *t, bool counted)
{
    if (!s->n) return s->service ? "--service needs --like" : NULL;
    if (counted || t->observers || topology_has_groups(t))
        return "--like copies the servers, observers, groups and weights of the given ensemble; leave out the number "
               "of servers and the options --observers, --groups and --weights";
    return NULL;
}

char *twin_source_name(const struct twin_source *s)
{
    struct bytes b = {0};
    for (size_t i = 0; i < s->n; i++) bytes_printf(&b, "%s%s", i ? " + " : "", s->paths[i]);
    return bytes_text(&b);
}
