/* Chooses the advice for a failed operation on a file from its errno. */
#ifndef FILES_REMEDY_H
#define FILES_REMEDY_H

/* Returns what the user can do about this errno value, as a clause for the end of a message. */
const char *file_remedy(int error);

#endif
