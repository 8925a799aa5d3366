/* Identifies the present boot of the machine. */
#ifndef PROCESS_BOOT_ID_H
#define PROCESS_BOOT_ID_H

#include <stdint.h>

/* Returns a number that differs after each boot, or 0 if the system provides none. */
uint64_t boot_id(void);

#endif
