/* The fields that `zkcli --json` prints for a command (control/field_types.h). */
#ifndef CLIENT_ZKCLI_RESULT_H
#define CLIENT_ZKCLI_RESULT_H

#include "client/shell/zkcli.h"
#include "control/field_types.h"

struct shell_result {
    /* Each command. */
    struct slice command, error, message;
    int64_t status, code;
    struct json_t *notes;

    /* Znodes. */
    struct slice path, data_base64;
    int64_t number, changed, deleted;
    struct json_t *data, *stat, *acl, *children, *paths, *ephemerals, *quota, *usage;

    /* The session and the ensemble. */
    struct slice scheme, id, mode, hosts, config, clients;
    struct json_t *identities;

    /* The shell. */
    struct slice version;
    bool printwatches, redone;
    struct json_t *commands, *lines;
};

/* clang-format off */
/* Adds a field to the result of the current command. Does nothing without --json. A JSON value is stolen. */
#define RESULT_SET(sh, key, value)                                                                                     \
    _Generic(FIELD_MEMBER(shell_result, key),                                                                          \
             struct slice: json_text, int64_t: json_number, bool: json_flag, struct json_t *: json_field)              \
    (sh, #key, FIELD_CHECK_TYPE(shell_result, key, value))
/* clang-format on */

#endif
