/* Parses targets and selects servers. */
#include "launcher/cluster/targets.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "launcher/cluster/cluster_status.h"

enum { NOT_A_TARGET = -1, NOBODY_NOW = -2 };

static bool number(const char *s, long *v)
{
    if (!isdigit((unsigned char)*s) || strlen(s) > 6) return false;
    char *end;
    *v = strtol(s, &end, 10);
    return *end == '\0';
}

/* Parses "2", "2-4" and "2-zoo4". */
static bool range(const char *text, long *first, long *last)
{
    size_t len = strcspn(text, "-");
    char *begin = xasprintf("%.*s", (int)len, text);
    const char *end = text[len] == '-' ? text + len + 1 : begin;
    if (strncmp(end, "zoo", 3) == 0) end += 3;
    bool ok = number(begin, first) && number(end, last) && *first <= *last;
    free(begin);
    return ok;
}

/* Returns the role of each server, "zoo1 follower, zoo2 leader, zoo3 not running". The caller frees the text. */
static char *who_is_what(const struct candidate *c, size_t n)
{
    struct bytes b = {0};
    for (size_t i = 0; i < n; i++) {
        const char *what = c[i].role == ROLE_NONE ? "not running" : role_name(c[i].role);
        bytes_printf(&b, "%szoo%d %s", i ? ", " : "", c[i].id, what);
    }
    return bytes_text(&b);
}

static int choose_id(const char *word, struct candidate *c, size_t n, char **why)
{
    long first, last;
    if (!range(word, &first, &last)) {
        *why = xasprintf("'%s' is not a server; use an id or zooN, or a range such as zoo2-4", word);
        return NOT_A_TARGET;
    }
    bool has_first = false, has_last = false;
    for (size_t i = 0; i < n; i++) {
        if (c[i].id < first || c[i].id > last) continue;
        c[i].chosen = true;
        has_first |= c[i].id == first;
        has_last |= c[i].id == last;
    }
    if (has_first && has_last) return 0;
    long id = has_first ? last : first; /* a mistyped end must not select fewer servers */
    if (n == 1) {
        *why = xasprintf("there is no zoo%ld; there is only zoo%d", id, c[0].id);
    } else if (n && c[n - 1].id - c[0].id + 1 == (int)n) {
        *why = xasprintf("there is no zoo%ld; the servers are zoo%d to zoo%d", id, c[0].id, c[n - 1].id);
    } else {
        char *who = who_is_what(c, n);
        *why = xasprintf("there is no zoo%ld; the servers are %s", id, who);
        free(who);
    }
    return NOBODY_NOW;
}

/* A standalone server counts as a leader. */
static bool has_role(const struct candidate *c, enum role role)
{
    return c->role == role || (role == ROLE_LEADER && c->role == ROLE_STANDALONE);
}

static int choose_role(enum role role, long which, const char *word, struct candidate *c, size_t n, char **why)
{
    long seen = 0;
    for (size_t i = 0; i < n; i++) {
        if (!has_role(&c[i], role) || ++seen != which) continue;
        c[i].chosen = true;
        return 0;
    }
    char *who = who_is_what(c, n);
    if (seen == 0) {
        *why = xasprintf("there is no %s now: %s", role_name(role), who);
    } else {
        *why = xasprintf("there is no %s: only %ld %s%s: %s", word, seen, role_name(role), plural(seen), who);
    }
    free(who);
    return NOBODY_NOW;
}

static bool has_or_had_role(const struct candidate *c, enum role role)
{
    return c->role == role || c->paused_as == role;
}

/* Selects the servers with the role. If the command is possible for only some of them, selects only these. */
static int choose_each(enum role role, struct candidate *c, size_t n, char **why)
{
    bool any = false, any_is_able = false, any_is_down = false;
    for (size_t i = 0; i < n; i++) {
        any |= has_or_had_role(&c[i], role);
        any_is_able |= has_or_had_role(&c[i], role) && c[i].able;
        any_is_down |= c[i].down;
    }
    for (size_t i = 0; i < n; i++)
        if (has_or_had_role(&c[i], role)) c[i].chosen |= c[i].able || !any_is_able;
    if (any) return 0;

    char *who = who_is_what(c, n);
    *why = xasprintf("there is no %s now: %s%s", role_name(role), who,
                     any_is_down ? "; the TARGET `down` selects the servers that are down" : "");
    free(who);
    return NOBODY_NOW;
}

static int choose_all(struct candidate *c, size_t n, char **why)
{
    bool any = false;
    for (size_t i = 0; i < n; i++) any |= c[i].chosen |= c[i].able;
    if (any) return 0;
    char *who = who_is_what(c, n);
    *why = xasprintf("no server is in a state that allows this command: %s", who);
    free(who);
    return NOBODY_NOW;
}

static int choose_down(struct candidate *c, size_t n, char **why)
{
    bool any = false;
    for (size_t i = 0; i < n; i++) {
        c[i].chosen |= c[i].down;
        any |= c[i].down;
    }
    if (any) return 0;
    *why = xstrdup("no server is down");
    return NOBODY_NOW;
}

static int choose_random(struct candidate *c, size_t n, struct rnd *r, char **why)
{
    size_t able = 0;
    for (size_t i = 0; i < n; i++) able += c[i].able;
    if (able == 0) return choose_all(c, n, why);
    uint64_t which = rnd_below(r, able);
    for (size_t i = 0; i < n; i++) {
        if (c[i].able && which-- == 0) c[i].chosen = true;
    }
    return 0;
}

static int choose_one(const char *word, struct candidate *c, size_t n, struct rnd *r, char **why)
{
    if (strcmp(word, "all") == 0) return choose_all(c, n, why);
    if (strcmp(word, "down") == 0) return choose_down(c, n, why);
    if (strcmp(word, "random") == 0) return choose_random(c, n, r, why);
    if (strcmp(word, "followers") == 0) return choose_each(ROLE_FOLLOWER, c, n, why);
    if (strcmp(word, "observers") == 0) return choose_each(ROLE_OBSERVER, c, n, why);
    if (isdigit((unsigned char)*word)) return choose_id(word, c, n, why);
    if (strncmp(word, "zoo", 3) == 0 && isdigit((unsigned char)word[3])) return choose_id(word + 3, c, n, why);

    char role[16];
    size_t len = strcspn(word, ":");
    long which = 1;
    bool ok = len > 0 && len < sizeof role && (word[len] == '\0' || (number(word + len + 1, &which) && which >= 1));
    if (ok) {
        memcpy(role, word, len);
        role[len] = '\0';
        ok = role_parse(role) != ROLE_NONE;
    }
    if (!ok) {
        *why = xasprintf("'%s' is not a TARGET; use a server id, zooN, `leader`, `follower`, `follower:2`, "
                         "`followers`, `observer`, `random`, `all` or `down`. Separate several targets with commas",
                         word);
        return NOT_A_TARGET;
    }
    return choose_role(role_parse(role), which, word, c, n, why);
}

int targets_choose(const char *text, struct candidate *c, size_t n, struct rnd *r, char **why)
{
    for (size_t i = 0; i < n; i++) c[i].chosen = false;
    char *copy = xstrdup(text), *rest = copy, *word;
    int result = *text ? 0 : NOT_A_TARGET;
    if (result) *why = xstrdup("the TARGET is empty; use for example leader, zoo1 or all");
    while (result == 0 && (word = strsep(&rest, ","))) result = choose_one(word, c, n, r, why);
    free(copy);
    for (size_t i = 0; result && i < n; i++) c[i].chosen = false;
    return result;
}

bool targets_are_plural(const char *text)
{
    static const char *const words[] = {"all", "down", "followers", "observers"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcmp(text, words[i]) == 0) return true;
    return strpbrk(text, ",-") != NULL;
}

int targets_choose_in_status(const char *text, const struct cluster_status *status, struct candidate *c, struct rnd *r,
                             char **why)
{
    size_t n = 0;
    servers_each(server, status) {
        bool is_down = server_is_down(server);
        c[n++] = (struct candidate){.id = (int)server->id, .role = server->role, .able = true, .down = is_down};
    }
    return targets_choose(text, c, n, r, why);
}
