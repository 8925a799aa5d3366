/* Paths of programs, and how to call them in suggested commands.
 *
 * A command that is printed must run unchanged in the folder where it was printed. Its beginning is `call` (cluster.h):
 * the program with the options that select the cluster. The verb follows, then arguments, which put_word() quotes
 * (base/text/quote.h). */
#ifndef LAUNCHER_PROGRAM_H
#define LAUNCHER_PROGRAM_H

/* Stores argv[0] of main(), which is borrowed. */
void program_begin(const char *argv0);

/* Returns the shell word that calls this program or one in the same folder: "zkcli" if PATH finds it, else a path such
 * as "./zkcli". The word is quoted if necessary. The caller frees it. */
char *program_call(const char *name);

/* Return the path of an executable program, which the caller frees, or NULL if there is none. */
char *program_at(const char *path);
char *program_beside(const char *name);
char *program_on_path(const char *name);

/* Returns the path of zkserver, which the caller frees: $PSEUDO_CLUSTER_ZKSERVER, or the program in the folder of this
 * one or on PATH. Returns NULL with *why if there is none. */
char *program_zkserver(char **why);

/* Sets $PSEUDO_CLUSTER to this program, and appends its folder to PATH, for all later children. */
void program_export_own(void);

#endif
