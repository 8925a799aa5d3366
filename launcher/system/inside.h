/* Decides whether a path is inside a folder. */
#ifndef LAUNCHER_INSIDE_H
#define LAUNCHER_INSIDE_H

/* Returns the name of `path` relative to `folder`, after all links and each ".." in both have been resolved. The name
 * of the folder itself is ".". The caller frees the result. A relative `path` begins in `folder`, and its last
 * components may be missing.
 *
 * Returns NULL if the path is outside. A link with a missing target is outside, because it may lead to a disk that is
 * not mounted. */
char *path_inside(const char *folder, const char *path);
/* Returns path_inside(), or else the absolute, resolved path. Returns NULL if the path cannot be resolved. */
char *path_resolved(const char *folder, const char *path);

#endif
