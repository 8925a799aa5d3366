/* Gives a new file the permissions of the file that it replaces. */
#ifndef FILES_PERMISSIONS_H
#define FILES_PERMISSIONS_H

#include <stdbool.h>

/* Copies the ACL and the other extended attributes of the file `from` to an open file. Removes an ACL that the open
 * file has inherited from its folder. Returns false if an attribute could not be copied. */
bool permissions_copy_extended(const char *from, int to);

#endif
