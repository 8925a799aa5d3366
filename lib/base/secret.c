/* Comparing and erasing secrets. */
#include "base/secret.h"

#include <string.h>

bool secret_equal(struct slice a, struct slice b)
{
    if (a.len != b.len) return false;
    /* volatile prevents the compiler from stopping at the first difference. */
    volatile unsigned differ = 0;
    for (int32_t i = 0; i < a.len; i++) differ = differ | (unsigned)(a.p[i] ^ b.p[i]);
    return differ == 0;
}

void secret_clear(void *p, size_t len)
{
    /* volatile prevents the compiler from omitting the call for memory that is freed afterwards. */
    static void *(*volatile const fill)(void *, int, size_t) = memset;
    if (len > 0) fill(p, 0, len);
}
