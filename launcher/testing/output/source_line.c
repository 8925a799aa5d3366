/* Reads the frames of stack traces. */
#include "launcher/testing/output/source_line.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/xalloc.h"
#include "os/files/text.h"

/* In bytes. Longer lines are no frames, and larger files are not read. */
enum { FRAME_MOST = 4096, SOURCE_MOST = 4 << 20 };

/* A frame, or a place that a test framework prints. */
struct frame {
    struct source_line place;
    struct slice owner; /* Java: the class and the method; otherwise the file */
    enum {
        FRAME_OUTER_FIRST, /* Python prints the innermost frame last */
        FRAME_INNER_FIRST,
        FRAME_OF_GO /* the same, but a line that is not indented precedes each frame */
    } order;
};

/* --- text --- */

static struct slice text_from(struct slice text, int32_t at)
{
    return slice_of(text.p + at, (size_t)(text.len - at));
}

/* Returns the index of the first occurrence of a word, or -1. */
static int32_t text_index(struct slice text, const char *word)
{
    int32_t len = (int32_t)strlen(word);
    for (int32_t at = 0; at + len <= text.len; at++)
        if (memcmp(text.p + at, word, (size_t)len) == 0) return at;
    return -1;
}

/* Removes a prefix. Returns false if the text does not begin with it. */
static bool text_skip(struct slice *text, const char *prefix)
{
    int32_t len = (int32_t)strlen(prefix);
    if (text->len < len || memcmp(text->p, prefix, (size_t)len) != 0) return false;
    *text = text_from(*text, len);
    return true;
}

static struct slice text_unindented(struct slice text)
{
    while (text.len > 0 && isblank(*text.p)) text = text_from(text, 1);
    return text;
}

/* Returns the number at the beginning of a text; 0 if there is none. */
static long text_number(struct slice text)
{
    long n = 0;
    for (int32_t i = 0; i < text.len && i < 8 && isdigit(text.p[i]); i++) n = 10 * n + (text.p[i] - '0');
    return n;
}

/* --- frames --- */

/* Reads "FILE:NUMBER" at the beginning of a text. endings: of the file, each with the colon; terminated by NULL. */
static bool read_place(struct frame *f, struct slice text, const char *const *endings)
{
    for (; *endings; endings++) {
        int32_t at = text_index(text, *endings), end = at + (int32_t)strlen(*endings);
        if (at <= 0) continue;
        f->place = (struct source_line){slice_of(text.p, (size_t)end - 1), text_number(text_from(text, end))};
        f->owner = f->place.file;
        return f->place.number > 0;
    }
    return false;
}

/* File "FILE", line 15, in pay */
static bool read_python_frame(struct frame *f, struct slice line)
{
    static const char between[] = "\", line ";
    if (text_skip(&line, "| ")) line = text_unindented(line); /* in an exception group */
    int32_t end = text_skip(&line, "File \"") ? text_index(line, between) : -1;
    if (end <= 0) return false;
    f->place.file = f->owner = slice_of(line.p, (size_t)end);
    f->place.number = text_number(text_from(line, end + (int32_t)strlen(between)));
    f->order = FRAME_OUTER_FIRST;
    return f->place.number > 0;
}

/* "FILE:15: in pay". A warning has the same form, and is no frame. */
static bool read_pytest_frame(struct frame *f, struct slice line)
{
    static const char *const endings[] = {".py:", NULL};
    f->order = FRAME_OUTER_FIRST;
    return read_place(f, line, endings) && text_index(f->place.file, " ") < 0 && text_index(line, "Warning: ") < 0;
}

/* at com.example.Pay.main(Pay.java:15), at pay (/app/pay.js:15:9), at /app/pay.js:15:9, at ./src/main.rs:15:9 */
static bool read_at_frame(struct frame *f, struct slice line)
{
    static const char *const of_jvm[] = {".java:", ".kt:", ".scala:", ".groovy:", NULL};
    static const char *const others[] = {".js:", ".mjs:", ".cjs:", ".ts:", ".mts:", ".rs:", NULL};
    if (!text_skip(&line, "at ")) return false;
    text_skip(&line, "async ");
    int32_t bracket = text_index(line, "(");
    struct slice place = text_from(line, bracket + 1);
    text_skip(&place, "file://");
    f->order = FRAME_INNER_FIRST;
    if (bracket <= 0 || !read_place(f, place, of_jvm)) return read_place(f, place, others);
    f->owner = slice_of(line.p, (size_t)bracket);
    for (int32_t slash; (slash = text_index(f->owner, "/")) >= 0;) f->owner = text_from(f->owner, slash + 1);
    return true;
}

/* thread 'main' panicked at src/main.rs:15:9: */
static bool read_rust_panic(struct frame *f, struct slice line)
{
    static const char *const endings[] = {".rs:", NULL};
    static const char word[] = "panicked at ";
    int32_t at = text_index(line, word);
    if (at < 0) return false;
    line = text_from(line, at + (int32_t)strlen(word));
    int32_t quote = text_index(line, "', "); /* before Rust 1.73, the message comes first */
    f->order = FRAME_INNER_FIRST;
    return read_place(f, quote >= 0 && *line.p == '\'' ? text_from(line, quote + 3) : line, endings);
}

/* An indented "/app/pay.go:15 +0x1d" of a panic, or "pay_test.go:15: text" of a test. */
static bool read_go_frame(struct frame *f, struct slice line)
{
    static const char *const endings[] = {".go:", NULL};
    if (!read_place(f, line, endings) || (*line.p != '/' && text_index(f->place.file, " ") >= 0)) return false;
    /* A test logs before it fails, so its last place is the relevant one. */
    f->order = text_index(f->place.file, "/") < 0 ? FRAME_OUTER_FIRST : FRAME_OF_GO;
    return true;
}

static bool read_frame(struct frame *f, struct slice line)
{
    struct slice text = text_unindented(line);
    if (text.len == 0 || text.len > FRAME_MOST) return false;
    if (text.len == line.len) return read_pytest_frame(f, text) || read_rust_panic(f, text);
    return read_python_frame(f, text) || read_at_frame(f, text) || read_go_frame(f, text);
}

/* Returns true if the frame belongs to a library, a test framework or a runtime. */
static bool is_foreign(const struct frame *f)
{
    static const char *const folders[] = {
        "site-packages/", "dist-packages/", "/lib/python",   "/lib64/python", "pseudo_cluster", "node_modules/",
        "/pkg/mod/",      "vendor/",        "/src/runtime/", "/src/testing/", "/usr/lib/go",    "/usr/local/go/",
        "/usr/share/",    "_testmain.go",   "/rustc/",       ".cargo/",       ".rustup/"};
    static const char *const prefixes[] = {"<",
                                           "node:",
                                           "internal/",
                                           "library/",
                                           "java.",
                                           "javax.",
                                           "jdk.",
                                           "sun.",
                                           "com.sun.",
                                           "scala.",
                                           "kotlin.",
                                           "junit.",
                                           "org.junit.",
                                           "org.opentest4j.",
                                           "org.assertj.",
                                           "org.hamcrest.",
                                           "org.testng.",
                                           "org.gradle.",
                                           "org.apache.maven.",
                                           "org.apache.zookeeper.",
                                           "org.apache.curator.",
                                           "org.apache.jute.",
                                           "org.springframework.",
                                           "io.netty.",
                                           "com.google.common.",
                                           "pseudocluster."};
    struct slice owner = f->owner;
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        if (text_index(owner, folders[i]) >= 0) return true;
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (text_skip(&owner, prefixes[i])) return true;
    return false;
}

/* --- public functions --- */

bool source_line_find_call(struct source_line *found, struct source_line *caller, struct slice output)
{
    bool is_innermost = false; /* `found` is the innermost frame of the present trace */
    bool is_go = false;
    *found = *caller = (struct source_line){SLICE_NULL, 0};
    for (struct slice line; text_line(&output, &line);) {
        struct frame f;
        bool is_heading = line.len > 0 && !isblank(*line.p);
        if (is_heading && (!is_go || text_index(line, "panic: ") == 0)) is_innermost = false;
        if (!read_frame(&f, line)) continue;
        is_go = f.order == FRAME_OF_GO;
        if (is_foreign(&f)) continue;
        if (is_innermost && f.order != FRAME_OUTER_FIRST) {
            if (caller->number == 0) *caller = f.place;
            continue;
        }
        *caller = f.order == FRAME_OUTER_FIRST ? *found : (struct source_line){SLICE_NULL, 0};
        *found = f.place;
        is_innermost = f.order != FRAME_OUTER_FIRST;
    }
    return found->number > 0;
}

bool source_line_find(struct source_line *found, struct slice output)
{
    struct source_line caller;
    return source_line_find_call(found, &caller, output);
}

size_t source_line_count(struct slice trace)
{
    struct source_line last = {SLICE_NULL, 0};
    size_t n = 0;
    for (struct slice line; text_line(&trace, &line);) {
        struct frame f;
        if (!read_frame(&f, line)) continue;

        bool is_client = text_index(f.owner, "/kazoo/") >= 0 || text_index(f.owner, "/aiozk/") >= 0;
        bool is_called_package = n > 0 && text_index(f.owner, "-packages/") >= 0;
        if (is_foreign(&f) && (is_client || !is_called_package)) continue;
        n += f.place.number != last.number || !slice_equal(f.place.file, last.file);
        last = f.place;
    }
    return n;
}

/* Returns the path of the file relative to the current folder, which the caller frees; NULL if it is not below it. */
static char *path_below(const struct source_line *l)
{
    char *name = xasprintf("%.*s", SLICE_ARG(l->file)), *path = realpath(name, NULL), *folder = realpath(".", NULL),
         *rest = NULL;
    size_t len = folder ? strlen(folder) : 0;
    if (path && folder && strncmp(path, folder, len) == 0 && path[len] == '/') rest = xstrdup(path + len + 1);
    free(name);
    free(path);
    free(folder);
    return rest;
}

char *source_line_name(const struct source_line *l)
{
    char *path = path_below(l);
    return path ? path : xasprintf("%.*s", SLICE_ARG(l->file));
}

char *source_line_read(const struct source_line *l)
{
    char *path = path_below(l), *why = NULL, *found = NULL;
    struct stat file;
    struct bytes text;
    if (path && stat(path, &file) == 0 && S_ISREG(file.st_mode) && file.st_size <= SOURCE_MOST) {
        struct slice rest = text_read(&text, path, "source", &why) == 0 ? bytes_slice(&text) : SLICE_NULL, line;
        for (long n = 1; !found && text_line(&rest, &line); n++)
            if (n == l->number && line.len <= FRAME_MOST) found = xasprintf("%.*s", SLICE_ARG(text_unindented(line)));
        text_free(&text);
    }
    free(why);
    free(path);
    return found;
}
