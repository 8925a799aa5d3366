/* The fields of an option or an operand in the output of `help --json` (fields.h). */
#ifndef LAUNCHER_OPTION_FIELDS_H
#define LAUNCHER_OPTION_FIELDS_H

#include "launcher/protocol/fields.h"

struct option_object {
    const char *name, *type;
    bool needed, repeats;
    const char *help, *unit;
    json_t *words;
    bool value_is_optional;
};

#endif
