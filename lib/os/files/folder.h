/* Lists, creates and deletes folders. */
#ifndef FILES_FOLDER_H
#define FILES_FOLDER_H

#include <stdbool.h>
#include <stddef.h>

/* The names in a folder without "." and "..", in the order of strcmp(). */
struct folder_list {
    char **names; /* names[n] is NULL */
    size_t n;
    int error; /* 0, or the errno with which the listing has failed; the list is then empty */
};

/* Lists a folder. The caller may change the folder while it uses the list, and calls folder_list_free(). */
struct folder_list folder_list(const char *path);
/* Does the same, but fails with E2BIG as soon as it has read more than `most` names. */
struct folder_list folder_list_at_most(const char *path, size_t most);
void folder_list_free(struct folder_list *l);

/* Creates a folder and its missing parents. Returns 0 if the folder then exists, or else -1 with errno. ENOTDIR means
 * that a file has the name of one of them. */
int folder_create(const char *path);
/* Does the same, and calls `created` for each new folder. On failure, *failed is the folder that could not be created,
 * which the caller frees. Both may be NULL. */
int folder_create_noting(const char *path, void (*created)(const char *path), char **failed);

/* Deletes a folder and its content, including read-only folders, without following symbolic links. Returns false with
 * errno on failure. */
bool remove_tree(const char *path);
/* Does the same for a process that is about to exit. The names are deleted immediately, but the file system frees the
 * space when the process has exited. */
bool remove_tree_leaving(const char *path);
/* The same for a folder that is deleted only if it is empty. */
bool remove_folder_leaving(const char *path);

#endif
