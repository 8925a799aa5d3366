/* Provides the functions of GNU SASL. The shared library is loaded on demand, because it needs three others, and they
 * would lengthen the start of each program. If configure has not defined its name, the library is linked. */
#ifdef HAVE_CONFIG_H
#include "config.h"
#endif
#include <dlfcn.h>

#include "base/xalloc.h"

#ifdef HAVE_GSASL

#include "secure/digest_library.h"

#if defined(GSASL_SONAME) && !defined(STATIC_PROGRAM)

bool digest_library_load(struct digest_library *functions, char **why)
{
    struct digest_library found = {0};
    void *library = dlopen(GSASL_SONAME, RTLD_NOW);
    bool is_complete = library != NULL;
#define FIND(name) is_complete = is_complete && (found.name = dlsym(library, "gsasl_" #name)) != NULL;
    DIGEST_FUNCTIONS(FIND)
    if (!is_complete) {
        fail_with(why, "SASL: cannot load GNU SASL: %s; install the library (Debian: libgsasl-dev)", dlerror());
        return false;
    }

    *functions = found;
    return true;
}

#else

bool digest_library_load(struct digest_library *functions, char **why)
{
    (void)why;
#define ADDRESS(name) .name = gsasl_##name,
    *functions = (struct digest_library){DIGEST_FUNCTIONS(ADDRESS)};
    return true;
}

#endif
#endif
