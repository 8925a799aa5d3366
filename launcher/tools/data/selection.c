/* Opens the sources of a data command. */
#include "launcher/tools/data/selection.h"

#include "launcher/history/disks/member_disks.h"
#include "launcher/system/exits.h"

int selection_open(struct selection *s, const struct globals *g, char **why)
{
    bool folders = s->n > 0;
    for (size_t i = 0; i < s->n; i++) folders = folders && s->names[i] && source_is_folder(s->names[i]);
    if (!folders && sources_with_lineage(&s->sources, g, why) != 0) return EXIT_FAILED;
    for (size_t i = 0; i < s->sources.n; i++) s->sources.list[i].top = s->top;
    int exit = s->auth ? sources_authenticate(&s->sources, s->auth, why) : 0;
    for (size_t i = 0; i < s->n && !exit; i++) {
        if (s->names[i] || s->sources.attached)
            exit = sources_choose(&s->sources, s->names[i], &s->from[i], &s->folders[i], why);
        else if (s->sources.n == 1 && s->use == DISK_TO_SHOW)
            s->from[i] = &s->sources.list[0]; /* a damaged disk can still show its earlier part */
        else if (!(s->from[i] = sources_newest(&s->sources, s->use, s->use != DISK_TO_SHOW, why)))
            exit = EXIT_FAILED;
    }
    return exit;
}

int selection_confirm(const struct selection *s, char **why)
{
    /* The source of a copy has been chosen from a quorum of intact disks. */
    bool is_unproven = !s->names[0] && !s->sources.attached && s->use == DISK_TO_SHOW && s->sources.n > 1;
    return is_unproven && !sources_confirm_newest(&s->sources, s->from[0], why) ? EXIT_FAILED : 0;
}

int selection_read(struct selection *s, int64_t at, char **why)
{
    if (at == STATE_NEWEST && selection_confirm(s, why) != 0) return EXIT_FAILED;

    bool is_default = !s->names[0] && !s->sources.attached;
    if (is_default && at != STATE_NEWEST) s->from[0] = sources_covering(&s->sources, s->from[0], at);

    /* With a zxid, the user can still copy the part before a damage. */
    const struct source *from = s->from[0];
    bool is_new = s->sources.may_lack_files && from->id != NO_SERVER && !source_has_files(from);
    bool needs_check = s->use != DISK_TO_SHOW && !is_default && at == STATE_NEWEST && !is_new;
    int exit = needs_check ? source_check(s->from[0], why) : 0;
    bool is_default_copy = s->use != DISK_TO_SHOW && is_default && at == STATE_NEWEST;
    if (!exit && is_default_copy)
        exit = state_read_committed(&s->states[0], &s->sources, from, why);
    else if (!exit)
        exit = state_read(&s->states[0], from, at, why);
    if (exit == EXIT_FAILED) source_advise_repair(from, why);

    /* A zxid that this disk lacks may be on a damaged one. */
    return exit == EXIT_REFUSED && selection_confirm(s, why) != 0 ? EXIT_FAILED : exit;
}

void selection_close(struct selection *s)
{
    for (size_t i = 0; i < s->n; i++) {
        state_free(&s->states[i]);
        source_free(&s->folders[i]);
    }
    sources_free(&s->sources);
    if (s->auth) remote_auth_free(s->auth);
}
