/* Stands in for the header of macOS, which zig lacks. It has only the names that we use. */
#ifndef MACOS_SDK_NAMESER_H
#define MACOS_SDK_NAMESER_H

#define NS_MAXDNAME 1025

enum { ns_c_in = 1 };
enum { ns_t_srv = 33 };

#endif
