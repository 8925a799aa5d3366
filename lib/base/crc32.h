/* CRC-32 as in zip, gzip and java.util.zip: polynomial 0x04c11db7, reflected. Each write checksums several short
 * pieces. With crc32() of zlib 1.2.13, pipelined writes need 8 % more processor time on x86-64. */
#ifndef BASE_CRC32_H
#define BASE_CRC32_H

#include <stddef.h>
#include <stdint.h>

/* Continues the checksum crc with n more bytes and returns the result. Start with 0: crc32_add(crc32_add(0, a), b) is
 * the checksum of a followed by b. */
uint32_t crc32_add(uint32_t crc, const void *bytes, size_t n);

#endif
