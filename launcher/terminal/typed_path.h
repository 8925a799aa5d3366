/* Checks the path of a znode that the user has typed. control/request_trace.h compares paths. */
#ifndef LAUNCHER_TYPED_PATH_H
#define LAUNCHER_TYPED_PATH_H

enum path_use {
    PATH_OF_ZNODE,
    PATH_AS_PREFIX /* a filter; it may end with slashes */
};

/* Returns NULL if the path is valid. Otherwise returns an error message, which the caller frees. */
char *typed_path_check(const char *path, enum path_use use);

#endif
