/* Checks the files of a stopped server with the functions of the store. */
#include "launcher/disks/diagnosis.h"

#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "store/check/salvage.h"

static json_t *describe(struct store_verdict *v)
{
    json_t *fields = json_object();
    if (v->health == STORE_DAMAGED)
        FIELDS_SET(fields, TRACE_LOAD_FAILED, (part, v->part == STORE_PART_LOG ? "log" : "snapshot"), (file, v->file),
                   (intact, v->intact_zxid > 0 ? v->intact_zxid : 0), (can_salvage, v->can_salvage));
    if (v->health == STORE_DAMAGED && v->may_be_copy) FIELD_SET(fields, TRACE_LOAD_FAILED, may_be_copy, true);
    store_verdict_clear(v);
    return fields;
}

json_t *damage_diagnose(struct disk_place place)
{
    struct store_verdict v = {0};
    if (place.format == DISK_APACHE)
        apache_check(place.data_dir, place.log_dir, NULL, NULL, &v);
    else
        store_check(place.data_dir, place.log_dir, &v);
    return describe(&v);
}

json_t *damage_diagnose_refused(struct disk_place place)
{
    struct store_verdict v = {0};
    const char *refusal = apache_check_refused(place.data_dir, place.log_dir, &v);
    json_t *fields = describe(&v);
    if (refusal) FIELD_SET(fields, TRACE_LOAD_FAILED, refusal, refusal);
    return fields;
}

char *damage_text(const json_t *fields)
{
    const char *part = FIELD(fields, TRACE_LOAD_FAILED, part);
    if (!*part) return xstrdup("it cannot load its data");
    if (*FIELD(fields, TRACE_LOAD_FAILED, refusal)) return xstrdup(FIELD(fields, TRACE_LOAD_FAILED, refusal));
    if (strcmp(part, "snapshot") == 0) return xstrdup("a snapshot that it needs is damaged or missing");

    /* Apache ZooKeeper stores its epochs beside the log, in acceptedEpoch and currentEpoch. */
    const char *name = strrchr(FIELD(fields, TRACE_LOAD_FAILED, file), '/');
    if (name && strstr(name, "Epoch")) return xasprintf("its file %s is damaged", name + 1);

    const char *copy =
        FIELD(fields, TRACE_LOAD_FAILED, may_be_copy) ? ", or was copied while the server was running" : "";
    if (!FIELD(fields, TRACE_LOAD_FAILED, intact)) return xasprintf("its log is damaged%s", copy);
    return xasprintf("its log is damaged after zxid %s%s", FIELD_TEXT(fields, TRACE_LOAD_FAILED, intact), copy);
}
