/* Reads and rewrites the list of written_files.h. */
#include "launcher/cluster/security/written_files.h"

#include <jansson.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/modes.h"
#include "os/files/file.h"
#include "os/files/text.h"

#define LIST_PATH SECURITY_FOLDER "/" WRITTEN_FILES_LIST
constexpr int LIST_FORMAT = 1;
constexpr size_t CONTENT_MOST = 1 << 20; /* bytes; the launcher writes no larger file there */

/* Returns the digest in hexadecimal, as a new reference. */
static json_t *digest_of(struct slice content)
{
    unsigned char digest[SHA256_DIGEST_LENGTH];
    if (!SHA256(content.p, (size_t)content.len, digest)) return nullptr;

    struct bytes hex = {0};
    for (size_t i = 0; i < sizeof digest; i++) bytes_printf(&hex, "%02x", digest[i]);
    json_t *text = json_string(bytes_text(&hex));
    bytes_free(&hex);
    return text;
}

/* Returns the object `files`, as a new reference. It is empty if the list is missing, damaged or of another format. */
static json_t *read_files(void)
{
    json_t *list = json_load_file(LIST_PATH, 0, nullptr), *files = json_object_get(list, "files");
    bool is_valid = json_integer_value(json_object_get(list, "format")) == LIST_FORMAT && json_is_object(files);
    files = is_valid ? json_incref(files) : json_object();
    json_decref(list);
    return files;
}

void written_files_add(const char *name, struct slice content)
{
    json_t *files = read_files();
    json_object_set_new(files, name, digest_of(content));
    json_t *list = json_pack("{si so}", "format", LIST_FORMAT, "files", files);
    char *text = json_dumps(list, JSON_INDENT(2) | JSON_SORT_KEYS);

    made_expect(".", LIST_PATH);
    if (text) file_replace_concurrently(LIST_PATH, text, strlen(text), PRIVATE_FILE);
    free(text);
    json_decref(list);
}

bool written_files_contain(const char *name)
{
    json_t *files = read_files(), *listed = json_object_get(files, name), *present = nullptr;
    char *path = xasprintf(SECURITY_FOLDER "/%s", name);
    struct bytes content = {0};
    if (listed && file_read(&content, path, CONTENT_MOST) == 0) present = digest_of(bytes_slice(&content));
    bool is_unchanged = json_equal(listed, present);

    text_free(&content);
    free(path);
    json_decref(present);
    json_decref(files);
    return is_unchanged;
}
