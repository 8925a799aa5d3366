/* Tab completion: commands for the first word, znodes for a word that begins with '/'. Source:
 * JLineZNodeCompleter.java. */
#ifdef HAVE_CONFIG_H
#include "config.h"
#endif
#include "client/shell/zkcli.h"

#ifdef HAVE_LIBEDIT
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "client/hosts.h"
#include "os/clock.h"

enum { COMPLETION_WAIT = 1000 }; /* ms; a completion must not block the user for longer */

#define WORD_BREAKS " \t\n\"'"

static bool slash_added; /* since the last completion_trim() */

static void offer(struct completion *c, const char *name, const char *typed)
{
    if (strncmp(name, typed, strlen(typed)) != 0 || name[strcspn(name, WORD_BREAKS)] != '\0') return;
    if ((c->count & (c->count - 1)) == 0) /* at each power of two */
        c->choices = xrealloc(c->choices, (2 * c->count + 1) * sizeof *c->choices);
    c->choices[c->count++] = xstrdup(name);
}

static bool answer_wait(struct shell *sh, struct zk_answer *answer)
{
    int64_t until = clock_ms() + COMPLETION_WAIT;
    for (int64_t left = COMPLETION_WAIT; !answer->done && left > 0 && signal_seen() == 0; left = until - clock_ms())
        shell_iterate(sh, false, (int)left);
    if (!answer->done) zk_drop_callbacks(sh->zk, answer);
    return answer->done && answer->reply.err == ZK_OK;
}

/* Offers the siblings of the typed path. name: the part of the path after its last slash. */
static void offer_znodes(struct completion *c, struct shell *sh, const char *path, const char *name)
{
    int len = (int)(name - 1 - path);
    char *folder = len == 0 ? xstrdup("/") : xasprintf("%.*s", len, path), **names = NULL;
    size_t at, count = 0;
    if (!path_problem(folder, false, &at)) {
        struct zk_answer answer = {0};
        zk_children(sh->zk, folder, NULL, zk_answer_take, &answer);
        if (answer_wait(sh, &answer)) names = names_of(answer.reply.names, true, &count);
        zk_answer_free(&answer);
    }

    for (size_t i = 0; i < count; i++) offer(c, names[i], name);
    names_free(names, count);
    free(folder);
}

static bool has_children(struct shell *sh, const char *typed, const char *rest)
{
    struct zk_answer answer = {0};
    char *path = xasprintf("%s%s", typed, rest);
    zk_exists(sh->zk, path, NULL, zk_answer_take, &answer);
    bool found = answer_wait(sh, &answer) && answer.reply.stat.num_children > 0;
    zk_answer_free(&answer);
    free(path);
    return found;
}

/* Returns the number of bytes with which all choices begin. It does not split a character of UTF-8. */
static size_t common_length(const struct completion *c)
{
    const char *first = c->choices[0];
    size_t len = strlen(first);
    for (size_t i = 1; i < c->count; i++) {
        size_t same = 0;
        while (same < len && c->choices[i][same] == first[same]) same++;
        len = same;
    }
    while (len > 0 && first[len] && !utf8_sequence((const uint8_t *)first + len, strlen(first + len))) len--;
    return len;
}

struct completion completion_new(struct shell *sh, const char *typed)
{
    const char *word = typed + strlen(typed);
    while (word > typed && !strchr(WORD_BREAKS, word[-1])) word--;
    bool is_command = typed + strspn(typed, " \t") >= word, is_path = !is_command && *word == '/' && sh->zk;
    const char *name = is_path ? strrchr(word, '/') + 1 : word;

    struct completion c = {0};
    if (is_path) offer_znodes(&c, sh, word, name);
    for (const struct shell_command *command = shell_commands; is_command && command->name; command++)
        if (!(command->flags & COMMAND_OLD)) offer(&c, command->name, name);

    /* A single choice gets the separator that follows it. */
    size_t known = strlen(name), common = c.count ? common_length(&c) : 0;
    const char *rest = common > known ? c.choices[0] + known : "", *separator = "";
    if (c.count == 1) separator = is_path && has_children(sh, word, rest) ? "/" : " ";
    slash_added |= *separator == '/';
    c.addition = xasprintf("%.*s%s", *rest ? (int)(common - known) : 0, rest, separator);
    return c;
}

void completion_free(struct completion *c)
{
    names_free(c->choices, c->count);
    free(c->addition);
}

void completion_trim(char *line)
{
    size_t len = strlen(line);
    const char *command = line + strspn(line, " \t");
    bool path = len > 2 && line[len - 1] == '/' && !strchr(" \t", line[len - 2]);
    if (slash_added && path && strncmp(command, "create", 6) != 0) line[len - 1] = '\0';
    slash_added = false;
}
#endif
