/* Detects the slips that a zoo.cfg gets when it is copied from a web page: invisible characters, and remarks behind a
 * value. ZooKeeper treats both as ordinary text. Pure. */
#ifndef SERVER_CONF_SLIPS_H
#define SERVER_CONF_SLIPS_H

#include "wire/properties.h"

/* Returns a sentence with a remedy that names the first invisible character beyond ASCII, such as a no-break space.
 * Returns NULL if the text has none. The caller frees the sentence. */
[[nodiscard]] char *conf_invisible_problem(const char *text);
/* Returns the key that a reader sees in the line of this entry. The caller frees it. */
[[nodiscard]] char *conf_visible_key(const struct property *p);

/* Returns the path without a remark behind it, and without invisible characters around it. Returns NULL if the path has
 * neither. The caller frees the result. */
[[nodiscard]] char *conf_intended_path(const char *path);
/* Returns the reason why the path differs from the intended one, as a clause without a remedy. Returns NULL if it does
 * not differ. The caller frees the clause. */
[[nodiscard]] char *conf_path_slip(const char *path);

#endif
