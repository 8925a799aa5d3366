/* The functions of GNU SASL that sasl_digest.c calls. */
#ifndef SECURE_DIGEST_LIBRARY_H
#define SECURE_DIGEST_LIBRARY_H

#include <gsasl.h>
#include <stdbool.h>

#define DIGEST_FUNCTIONS(F)                                                                                            \
    F(callback_hook_get)                                                                                               \
    F(callback_hook_set)                                                                                               \
    F(callback_set)                                                                                                    \
    F(check_version)                                                                                                   \
    F(client_start)                                                                                                    \
    F(client_support_p)                                                                                                \
    F(done)                                                                                                            \
    F(finish)                                                                                                          \
    F(free)                                                                                                            \
    F(init)                                                                                                            \
    F(property_fast)                                                                                                   \
    F(property_set)                                                                                                    \
    F(server_start)                                                                                                    \
    F(server_support_p)                                                                                                \
    F(step)                                                                                                            \
    F(strerror)

/* Each field has the name of its function without the prefix of the library. */
struct digest_library {
#define DIGEST_FIELD(name) __typeof__(&gsasl_##name) name;
    DIGEST_FUNCTIONS(DIGEST_FIELD)
};

/* Fills *functions, which stay valid until the process exits. Returns false with *why, which the caller frees, if the
 * library is not installed. *functions is then unchanged. */
bool digest_library_load(struct digest_library *functions, char **why);

#endif
