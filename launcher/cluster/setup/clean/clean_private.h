/* The state of one `down --clean`. */
#ifndef LAUNCHER_CLEAN_PRIVATE_H
#define LAUNCHER_CLEAN_PRIVATE_H

#include "launcher/cluster/setup/clean/clean.h"
#include "launcher/cluster/setup/records/made.h"

/* A recorded file or folder that is to be deleted. */
struct target {
    const struct made_entry *entry;
    char *path; /* absolute */
};

struct cleaning {
    struct cluster last; /* has the members of the last start */
    struct conf_files files;
    struct made_record record;
    struct target *targets;
    size_t n;
    struct failure in_original; /* the result of check_not_in_original() */
    char *warning;              /* empty_servers_warning() after the deletion of the data */
    json_t *kept_paths;         /* its keys are the resolved paths that the report lists as kept */
};

#define cleaning_each(t, w) for (const struct target *t = (w)->targets; t < (w)->targets + (w)->n; t++)

/* The folder run/ contains the record, so it has no entry itself. */
extern const struct made_entry run_entry;

/* Sets the targets (deletion_rule.c). */
void cleaning_choose(struct cleaning *w);
/* Returns true if the launcher writes a file or folder with this name in `folder`, such as "run/usage". */
bool is_launcher_file(const char *folder, const char *name, bool is_folder);

/* Fails if a member has its data in a folder from which the record was copied. */
bool check_not_in_original(const struct made_record *record, const struct cluster *c, struct failure *f);

/* Returns the outermost files and folders that will be cleaned, as a new array. The saves are listed by name. */
json_t *cleaning_list_targets(const struct cleaning *w);
/* Reports the user's edits in the generated configurations that will be deleted. */
void cleaning_report_edits(struct cleaning *w, json_t *notes);
/* Reports the result. targets: cleaning_list_targets() before the deletion. */
void cleaning_report(const struct cleaning *w, const json_t *targets, const struct clean_report *report);

/* Reverts `add` and `remove` in the user's files with reconfigEnabled=true, so that these list the user's servers and
 * no others. Appends a sentence to `notes` if the members have changed. */
bool restore_lists(const struct cluster *c, json_t *notes, struct failure *f);

#endif
