/* Keeps data and secrets from the other users of the machine. */
#include "launcher/cluster/setup/records/modes.h"

#include <sys/stat.h>

#include "launcher/cluster/setting_map.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/system/secrets.h"
#include "store/server_files.h"

/* A data folder has the kind MADE_FOLDER if the user may have changed its content, so its name is the evidence. */
static bool contains_data(const struct made_entry *e)
{
    static const char *const patterns[] = {"saves", "saves/*", "data/zoo#", "*.previous", "*.imported"};
    if (e->kind != MADE_FOLDER && e->kind != MADE_FILLED) return e->kind == MADE_DATA;

    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (file_name_matches(patterns[i], e->name)) return true;
    return false;
}

static void protect_if_made(const struct made_record *record, const char *folder)
{
    const struct made_entry *e = folder ? made_find(record, ".", folder) : NULL;
    if (e && made_is_folder(e)) chmod(e->name, PRIVATE_FOLDER);
}

void modes_protect_made(const struct member *members, size_t n)
{
    struct made_record record = made_read(".");
    for (const struct made_entry *e = record.entries; e < record.entries + record.n; e++) {
        if (contains_data(e)) chmod(e->name, PRIVATE_FOLDER);
        if (e->kind == MADE_FILE && file_name_matches("logs/service-*.log", e->name)) chmod(e->name, PRIVATE_FILE);
    }
    for (size_t i = 0; i < n; i++) {
        protect_if_made(&record, members[i].data_dir);
        protect_if_made(&record, members[i].log_dir);
    }
    made_free(&record);
}

bool conf_file_write(const char *path, const struct bytes *text, char **why)
{
    struct setting_map settings = {0};
    setting_map_parse(&settings, bytes_slice(text), ORIGIN_FILE, NULL);
    bool has_secret = false;
    for (size_t i = 0; i < settings.n; i++) has_secret |= setting_is_secret(settings.items[i].key);
    setting_map_free(&settings);

    return file_write_with_mode(path, text, has_secret ? PRIVATE_FILE : 0666, why);
}
