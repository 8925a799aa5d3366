/* Stands in for the header of macOS, which zig lacks. It has only the names that we use. Like Apple's header, it
 * renames each function to one of libresolv. libSystem has older functions with some of the plain names. */
#ifndef MACOS_SDK_RESOLV_H
#define MACOS_SDK_RESOLV_H

#include <netinet/in.h>

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the names are those of the system
#define __RES 19991006

struct __res_state {
    int nscount;
    struct sockaddr_in nsaddr_list[3];
    int res_h_errno;
};
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

#define dn_expand   res_9_dn_expand
#define dn_skipname res_9_dn_skipname
#define res_nclose  res_9_nclose
#define res_ninit   res_9_ninit
#define res_nsearch res_9_nsearch

int dn_expand(const unsigned char *message, const unsigned char *end, const unsigned char *name, char *text, int size);
int dn_skipname(const unsigned char *name, const unsigned char *end);
void res_nclose(struct __res_state *state);
int res_ninit(struct __res_state *state);
int res_nsearch(struct __res_state *state, const char *name, int class, int type, unsigned char *answer, int size);

#endif
