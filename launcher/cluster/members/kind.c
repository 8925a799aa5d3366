/* The table of server kinds, and the kind for zkserver. */
#include "launcher/cluster/members/kind.h"

#include <stdlib.h>
#include <sys/statvfs.h>

#include "base/xalloc.h"
#include "launcher/cluster/apache/apache_member.h"
#include "launcher/cluster/members/foreign_member.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/system/text.h"

static char **own_command(const struct member *m, const char *zkserver, char **why)
{
    (void)why;
    char **command = xcalloc(4, sizeof *command);
    command[0] = xstrdup(zkserver);
    command[1] = xstrdup("start-foreground");
    command[2] = start_place_path(&m->place, m->cfg);
    return command;
}

/* The last line of a log on a full disk is not the last one that the server has tried to write. */
static char *own_last_words(const char *log)
{
    enum { FULL_BYTES = 1024 * 1024 };
    struct statvfs disk;
    bool full = statvfs(log, &disk) == 0 && disk.f_blocks > 0 && (uint64_t)disk.f_bavail * disk.f_frsize < FULL_BYTES;
    return full ? xstrdup("the disk is full; free some space, then start the server again") : last_line(log);
}

static const struct member_kind own_member = {
    .title = "zkserver", .command = own_command, .last_words = own_last_words};

const struct member_kind *member_kind(enum engine e)
{
    static const struct member_kind *const kinds[] = {
        [ENGINE_ZKSERVER] = &own_member, [ENGINE_APACHE] = &apache_member, [ENGINE_FOREIGN] = &foreign_member};
    return kinds[e];
}

char *member_kind_missing(enum engine e, const char *home)
{
    const struct member_kind *kind = member_kind(e);
    return kind->missing ? kind->missing(home) : NULL;
}

bool members_prepare(const struct cluster *c, char **why)
{
    const struct topology *t = &c->topology;
    bool apache = c->apaches != 0;
    if (t->hostnames && !hostnames_are_possible(why)) return false;
    for (size_t i = 0; i < t->n_members; i++) apache |= t->members[i].engine == ENGINE_APACHE && !t->members[i].home;
    if (!apache) return true;
    if (t->release && !engine_use_release(t->release, why)) return false;
    return !(*why = member_kind_missing(ENGINE_APACHE, NULL));
}

void command_free(char **command)
{
    for (size_t i = 0; command && command[i]; i++) free(command[i]);
    free(command);
}
