/* The messages about the folders of a server. Each command in them stands between backticks, works in any current
 * folder, and deletes no data. tests/e2e/recovery/test_habits.py runs these commands. */
#ifndef STORE_ADVICE_H
#define STORE_ADVICE_H

#include "base/bytes.h"
#include "store/start/survey.h"

/* These functions append the cause and the remedies of a refusal in cases.c. */
void advise_on_log_in_both(struct bytes *b, const struct folder_survey *s);
void advise_on_log_in_data_dir(struct bytes *b, const struct folder_survey *s);
void advise_on_snapshots_in_log_dir(struct bytes *b, const struct folder_survey *s);
void advise_on_missing_snapshots(struct bytes *b, const struct folder_survey *s);
void advise_on_unusable_name(struct bytes *b, const struct folder_survey *s);
void advise_on_interrupted_move(struct bytes *b, const struct folder_survey *s);
void advise_on_two_snapshots(struct bytes *b, const struct folder_survey *s);
void advise_on_open_log(struct bytes *b, const struct folder_survey *s);
void advise_on_linked_log(struct bytes *b, const struct folder_survey *s);
void advise_on_two_logs(struct bytes *b, const struct folder_survey *s);
void advise_on_lone_inner_wal(struct bytes *b, const struct folder_survey *s);
void advise_on_no_database(struct bytes *b, const struct folder_survey *s);
void advise_on_lone_wal(struct bytes *b, const struct folder_survey *s);

/* Appends the refusal of a folder in which Apache's files are newer than their import, with a command for each choice.
 * import: the command that imports them. */
void advise_on_newer_apache(struct bytes *b, const char *data_dir, const char *log_dir, const char *import);
/* Appends the command that moves the files of zkserver away, and leaves those of Apache ZooKeeper. */
void advise_on_moving_own(struct bytes *b, const char *data_dir, const char *log_dir);

/* Appends a sentence on how to restore the copy of this log in `folder`, which is a replaced-N. */
void advise_on_restoring(struct bytes *b, const char *data_dir, const char *log_dir, const char *folder,
                         const struct log_files *log);

/* Returns that command alone, without backticks, for a replaced-N or a damaged-N. The caller frees it. base: that of
 * the copied log. Returns NULL if the folder lacks a necessary snapshot. */
char *restoring_script(const char *data_dir, const char *log_dir, const char *folder, int64_t base);

#endif
