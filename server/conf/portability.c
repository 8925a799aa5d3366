/* Decides how Apache ZooKeeper treats a line of zoo.cfg. */
#include "conf/portability.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "conf/table.h"
#include "wire/membership.h"

const char *conf_plain_key(const char *key)
{
    return strncmp(key, CONF_PREFIX, strlen(CONF_PREFIX)) == 0 ? key + strlen(CONF_PREFIX) : key;
}

bool conf_is_bare_property(const char *plain_key)
{
    static const char *const bare[] = {"java.security.auth.login.config",
                                       "java.security.krb5.conf",
                                       "jute.maxbuffer",
                                       "readonlymode.enabled",
                                       "znode.container.checkIntervalMs",
                                       "znode.container.maxNeverUsedIntervalMs"};
    for (size_t i = 0; i < sizeof bare / sizeof *bare; i++)
        if (strcmp(plain_key, bare[i]) == 0) return true;
    return false;
}

char *conf_ignored_by_apache(const char *key)
{
    const char *plain = conf_plain_key(key);
    if (conf_is_bare_property(plain))
        return xasprintf("applied here, but Apache ZooKeeper ignores it; Apache reads only the JVM option -D%s", plain);

    const struct conf_option *o = plain != key ? conf_option_find(plain) : NULL;
    if (!o || o->type >= CONF_UNUSED) return NULL;
    return xstrdup("applied here, but Apache ZooKeeper ignores a key with the prefix \"" CONF_PREFIX
                   "\" in zoo.cfg; remove the prefix");
}

/* --- values --- */

const char *conf_apache_default(const char *plain_key)
{
    if (strcmp(plain_key, "globalOutstandingLimit") == 0) return "1000";
    if (strcmp(plain_key, "fips-mode") == 0) return "true";

    const struct conf_option *o = conf_option_find(plain_key);
    return o ? o->fallback : "";
}

/* Returns the text in the spelling of conf_value(), which the caller frees; NULL if the text is invalid. */
static char *normalised(const struct conf_option *o, const char *text)
{
    /* The default stays in effect if the value of a Java property is no number. */
    struct conf c = {0};
    if (*o->fallback) conf_option_set(&c, o, o->fallback, NULL, NULL);

    struct bytes value = {0};
    const bool is_valid = conf_option_set(&c, o, text, NULL, NULL) == 0 && conf_value(&c, o->key, &value);
    conf_options_free(&c);
    return is_valid ? bytes_text(&value) : NULL;
}

bool conf_same_value(const char *plain_key, const char *a, const char *b)
{
    const struct conf_option *o = conf_option_find(plain_key);
    if (o && o->type == CONF_CHOICE) return strcasecmp(a, b) == 0;
    if (strcmp(a, b) == 0) return true;
    if (!o || o->type >= CONF_STRING) return false;

    char *x = normalised(o, a), *y = normalised(o, b);
    const bool is_same = x && y && strcmp(x, y) == 0;
    free(x);
    free(y);
    return is_same;
}

static bool is_number(const char *value)
{
    char *end = NULL;
    errno = 0;
    (void)strtoll(value, &end, 10); /* NOLINT(readability-magic-numbers): the base */
    return end != value && !*end && errno == 0;
}

static bool is_truth_value(const char *value)
{
    return strcasecmp(value, "true") == 0 || strcasecmp(value, "false") == 0;
}

static bool has_text(const char *value)
{
    return *value != '\0';
}

/* Apache parses these values when it starts. zkserver ignores the setting, or treats an empty value as none. */
static const struct {
    const char *key;
    bool (*is_valid)(const char *value);
    const char *remedy;
} parsed[] = {
    {"clientPortListenBacklog", is_number, "use a number"},
    {"connectToLearnerMasterLimit", is_number, "use a number"},
    {"quorum.cnxn.threads.size", is_number, "use a number"},
    {"jvm.pause.info-threshold.ms", is_number, "use a number"},
    {"jvm.pause.warn-threshold.ms", is_number, "use a number"},
    {"jvm.pause.sleep.time.ms", is_number, "use a number"},
    {"multiAddress.reachabilityCheckTimeoutMs", is_number, "use a number"},
    {"syncEnabled", is_truth_value, "use true or false"},
    {"jvm.pause.monitor", is_truth_value, "use true or false"},
    {"multiAddress.enabled", is_truth_value, "use true or false"},
    {"multiAddress.reachabilityCheckEnabled", is_truth_value, "use true or false"},
    {"dataLogDir", has_text, "set a value, or remove this line"},
    {"dynamicConfigFile", has_text, "set a value, or remove this line"},
    {"secureClientPortAddress", has_text, "set a value, or remove this line"},
    {"metricsProvider.className", has_text, "set a value, or remove this line"},
};

/* Apache splits the whitelist only at commas, and zkserver also at blanks. Source: FourLetterCommands.java. */
static bool has_inner_blank(const char *whitelist)
{
    static const char with_blank[] = "telnet close"; /* the only command whose name has one */
    for (const char *item = whitelist; *item;) {
        item += strspn(item, ", \t");
        size_t len = strcspn(item, ",");
        while (len > 0 && strchr(" \t", item[len - 1])) len--;

        const bool is_command = len == strlen(with_blank) && strncmp(item, with_blank, len) == 0;
        if (!is_command && strcspn(item, ", \t") < len) return true;
        item += len;
    }
    return false;
}

char *conf_rejected_by_apache(const char *key, const char *value)
{
    if (strcmp(key, "4lw.commands.whitelist") == 0 && has_inner_blank(value))
        return xstrdup("applied here, but Apache ZooKeeper ignores words that are not separated by commas; use commas, "
                       "and put a comment on its own line");

    for (size_t i = 0; i < sizeof parsed / sizeof *parsed; i++)
        if (strcmp(key, parsed[i].key) == 0 && !parsed[i].is_valid(value))
            return xasprintf("Apache ZooKeeper does not start with this value; %s", parsed[i].remedy);

    /* Apache takes each key with one of these beginnings for a part of a hierarchical quorum. */
    bool resembles_group = strncmp(key, "group", strlen("group")) == 0 || strncmp(key, "weight", strlen("weight")) == 0;
    if (!resembles_group || membership_groups_key(key)) return NULL;
    return xstrdup(
        "Apache ZooKeeper does not start with an unknown key that begins with \"group\" or \"weight\"; remove "
        "this line");
}
