/* Reads the file that dynamicConfigFile names. */
#include "conf/dynamic.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/slips.h"
#include "os/files/text.h"
#include "wire/properties.h"

int conf_member_add(struct conf *c, const char *key, const char *value, int line, char **why)
{
    const char *problem;
    int rc = membership_take(&c->membership, key, value, line, &problem);
    if (rc < 0) fail_with(why, "%s:%d: %s: '%s': %s", c->list, line, key, value, problem);
    return rc;
}

/* Returns the version in a name such as "zoo.cfg.dynamic.100000000": the part after the last dot, if it is a
 * hexadecimal number. This is Apache's rule. */
static int64_t version_of(const char *path)
{
    const char *dot = strrchr(path, '.');
    if (!dot || dot[1 + strspn(dot + 1, "0123456789abcdefABCDEF")] != '\0') return 0;
    errno = 0;
    long long version = strtoll(dot + 1, NULL, 16);
    return errno == 0 ? version : 0;
}

int conf_dynamic_read(struct conf *c, char **why)
{
    struct bytes text;
    struct properties props = {0};
    int rc = text_read(&text, c->dynamic_file, "dynamic configuration file", why), bad = 0;
    if (rc == 0) bad = properties_parse(&props, (const char *)text.data + text.head, bytes_waiting(&text));
    for (size_t i = 0; rc == 0 && bad == 0 && i < props.count; i++) {
        const struct property *p = &props.items[i];
        rc = conf_member_add(c, p->key, p->value, p->line, why);
        char *problem = rc != 0 ? conf_invisible_problem(rc == 1 ? p->key : p->value) : NULL;
        if (problem) rc = fail_with(why, "%s:%d: %s", c->dynamic_file, p->line, problem);
        free(problem);
        if (rc != 1) continue;
        rc = fail_with(why, "%s:%d: %s: %s", c->dynamic_file, p->line, p->key,
                       strcmp(p->key, "version") == 0
                           ? "the version of a dynamic configuration belongs in its file name; remove this line"
                           : "only server.N, group.N and weight.N are allowed here; move the line to zoo.cfg");
    }
    if (bad != 0)
        rc = fail_with(why, "%s:%d: \\u: invalid escape sequence; write four hexadecimal digits after \\u",
                       c->dynamic_file, bad);
    if (rc == 0 && c->membership.n_servers == 0)
        rc = fail_with(why, "%s: no server is listed; add server.1=host:2888:3888;2181", c->dynamic_file);
    conf_warn_of_repeats(c, c->dynamic_file, &props);
    c->membership.version = version_of(c->dynamic_file);
    properties_free(&props);
    text_free(&text);
    return rc;
}

int conf_next_read(struct conf *c, char **why)
{
    char *path = xasprintf("%s" CONF_NEXT, c->path);
    struct bytes text = {0};
    struct membership m = {0};
    struct membership_problem wrong;
    bool missing = access(path, F_OK) != 0 && errno == ENOENT;
    int rc = missing ? 0 : text_read(&text, path, "list of members", why);
    if (rc == 0 && !missing && membership_get(&m, bytes_slice(&text), &wrong) != 0)
        rc = fail_with(why, "%s: %s", path, *wrong.text ? wrong.text : "malformed");
    if (rc == 0 && m.version > c->membership.version) {
        size_t mark = strlen(CONF_NEXT_ACTIVE);
        c->core.next_text = membership_text(&m);
        c->core.next_is_active = text.len > mark && memcmp(text.data, CONF_NEXT_ACTIVE, mark) == 0;
    }
    membership_free(&m);
    text_free(&text);
    free(path);
    return rc;
}
