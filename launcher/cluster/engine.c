/* Names of server programs, and the selected release of Apache ZooKeeper. */
#include "launcher/cluster/engine.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/apache/release.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/limits.h"
#include "launcher/system/text.h"

static const char *const names[] = {
    [ENGINE_ZKSERVER] = "zkserver", [ENGINE_APACHE] = "apache", [ENGINE_FOREIGN] = "foreign"};

const char *engine_name(enum engine e)
{
    return names[e];
}

enum engine engine_named(const char *name)
{
    return strcmp(name, names[ENGINE_APACHE]) == 0 ? ENGINE_APACHE : ENGINE_ZKSERVER;
}

/* Parses "@RELEASE" and ":N" in any order, each at most once. */
static bool parse_parts(const char *p, long *n, char **release)
{
    bool counted = false, good = true;
    while (*p && good) {
        size_t len = strcspn(p + 1, "@:");
        char *part = xasprintf("%.*s", (int)len, p + 1);
        if (*p == '@' && !*release) {
            *release = part;
            good = release_named(part);
        } else {
            good = *p == ':' && !counted && parse_number(part, 0, MEMBERS_MOST, n);
            counted = true;
            free(part);
        }
        p += 1 + len;
    }
    return good;
}

bool engine_parse(const char *text, int *apaches, char **release, char **why)
{
    static const char apache[] = "apache";
    long n = ENGINE_ALL;
    *release = NULL;
    bool ours = strcmp(text, "zkserver") == 0;
    bool known =
        ours || (strncmp(text, apache, sizeof apache - 1) == 0 && parse_parts(text + sizeof apache - 1, &n, release));
    *apaches = ours ? 0 : (int)n;
    if (known) return true;
    free(*release);
    *release = NULL;
    fail_with(why,
              "--engine takes zkserver, apache, or a release such as apache@3.10.0, not '%s'. To run Apache ZooKeeper "
              "only on the last N servers, add :N, for example apache:2",
              text);
    return false;
}

bool engine_use_release(const char *release, char **why)
{
    char *home = release_home(release, why);
    bool found = home && setenv("ZOOKEEPER_HOME", home, 1) == 0;
    free(home);
    return found;
}

bool engine_add_home(json_t *request, char **why)
{
    const char *engine = FIELD(request, restart_request, engine), *own = getenv("ZOOKEEPER_HOME");
    char *release = NULL;
    int apaches = 0;
    if (*engine && !engine_parse(engine, &apaches, &release, NULL)) return true; /* the supervisor reports it */
    char *home = release ? release_home(release, why) : apaches && own && *own ? realpath(own, NULL) : NULL;
    bool ok = home || !release;
    if (home) FIELD_SET(request, add_request, home, home);
    free(home);
    free(release);
    return ok;
}
