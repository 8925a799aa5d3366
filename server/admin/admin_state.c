/* Statistics, data about the machine, and Java's formats. */
#include "admin/admin_state.h"

#include <inttypes.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "admin/version.h"
#include "base/xalloc.h"
#include "os/files/folder.h"
#include "store/layout.h"
#include "store/server_files.h"
#include "wire/proto.h"

/* --- machine and process --- */

/* A link is not counted, because its file is. */
static int64_t files_size(const char *path)
{
    int64_t size = 0;
    struct folder_list files = folder_list(path);
    for (size_t i = 0; i < files.n; i++) {
        struct stat st;
        char *file = xasprintf("%s/%s", path, files.names[i]);
        bool is_file = lstat(file, &st) == 0 && S_ISREG(st.st_mode);
        if (is_file && strcmp(files.names[i], WAL_LINK) != 0) size += st.st_size;
        free(file);
    }
    folder_list_free(&files);
    return size;
}

int64_t dir_size(const char *path)
{
    char *inner = layout_folder(path);
    int64_t size = files_size(path) + files_size(inner);
    free(inner);
    return size;
}

int64_t files_max(void)
{
    struct rlimit r;
    return getrlimit(RLIMIT_NOFILE, &r) == 0 ? (int64_t)r.rlim_cur : -1;
}

void put_full_path(struct bytes *b, const char *path)
{
    char *full = realpath(path, NULL);
    bytes_printf(b, "%s", full ? full : path);
    free(full);
}

enum memory { MEMORY_FREE, MEMORY_MAX, MEMORY_TOTAL };

static void put_memory(char *text, size_t size, enum memory which)
{
    struct rusage use;
    int64_t bytes = -1;
    if (which == MEMORY_MAX) bytes = (int64_t)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE);
#ifdef _SC_AVPHYS_PAGES
    if (which == MEMORY_FREE) bytes = (int64_t)sysconf(_SC_AVPHYS_PAGES) * sysconf(_SC_PAGESIZE);
#endif
#ifdef __APPLE__
    if (which == MEMORY_TOTAL && getrusage(RUSAGE_SELF, &use) == 0) bytes = use.ru_maxrss;
#else
    if (which == MEMORY_TOTAL && getrusage(RUSAGE_SELF, &use) == 0) bytes = (int64_t)use.ru_maxrss * 1024;
#endif
    if (bytes >= 0)
        snprintf(text, size, "%" PRId64 "MB", bytes / 1024 / 1024);
    else
        snprintf(text, size, "<NA>");
}

/* Missing values are "<NA>", as in Apache. memory.free and max are the machine's memory, total is the peak usage of
 * this process. */
void environment_each(void (*fn)(void *arg, const char *key, const char *value), void *arg)
{
    static const char *const java[] = {"java.version",      "java.vendor",    "java.home",    "java.class.path",
                                       "java.library.path", "java.io.tmpdir", "java.compiler"};
    /* The names up to 3.9, and those from 3.10 on. */
    static const char *const owners[] = {"os", "jvm"};
    static const char *const sizes[] = {[MEMORY_FREE] = "free", [MEMORY_MAX] = "max", [MEMORY_TOTAL] = "total"};
    struct utsname u;
    char dir[PATH_MAX], text[32], key[32];
    const struct passwd *user = getpwuid(getuid());
    if (uname(&u) != 0) memset(&u, 0, sizeof u);
    fn(arg, "zookeeper.version", version_text());
    fn(arg, "host.name", u.nodename);
    for (size_t i = 0; i < sizeof java / sizeof *java; i++) fn(arg, java[i], "<NA>");
    fn(arg, "os.name", u.sysname);
    fn(arg, "os.arch", u.machine);
    fn(arg, "os.version", u.release);
    fn(arg, "user.name", user ? user->pw_name : "?");
    fn(arg, "user.home", user ? user->pw_dir : "?");
    fn(arg, "user.dir", getcwd(dir, sizeof dir) ? dir : "?");
    for (size_t i = 0; i < sizeof owners / sizeof *owners; i++) {
        for (enum memory k = MEMORY_FREE; k <= MEMORY_TOTAL; k++) {
            snprintf(key, sizeof key, "%s.memory.%s", owners[i], sizes[k]);
            put_memory(text, sizeof text, k);
            fn(arg, key, text);
        }
    }
}

/* --- formatting --- */

/* Returns the average in units of 0.1 us, rounded. */
static int64_t tenths_of_us(int64_t total_us, int64_t count)
{
    return count == 0 ? 0 : (total_us * 10 + count / 2) / count;
}

void put_average(struct bytes *b, int64_t total_us, int64_t count)
{
    int64_t n = tenths_of_us(total_us, count);
    if (n > 0 && n < 10) {
        bytes_printf(b, "%" PRId64 ".0E-4", n);
        return;
    }
    char decimals[8];
    snprintf(decimals, sizeof decimals, "%04d", (int)(n % 10000));
    for (size_t len = 4; len > 1 && decimals[len - 1] == '0'; len--) decimals[len - 1] = '\0';
    bytes_printf(b, "%" PRId64 ".%s", n / 10000, decimals);
}

void admin_put_date(struct bytes *b, int64_t wall_ms)
{
    char text[64] = "";
    time_t at = (time_t)(wall_ms / 1000);
    struct tm tm;
    if (localtime_r(&at, &tm)) strftime(text, sizeof text, "%a %b %d %H:%M:%S %Z %Y", &tm);
    bytes_printf(b, "%s", text);
}

const char *op_name(int32_t type)
{
    static const struct {
        int32_t type;
        const char *name;
    } names[] = {
        {OP_ERROR, "null"}, /* no request was answered */
        {OP_PING, "PING"},
        {OP_CREATE_SESSION, "SESS"},
        {OP_MULTI, "MULT"},
        {OP_MULTI_READ, "MLTR"},
        {OP_CREATE, "CREA"},
        {OP_CREATE2, "CREA"},
        {OP_CREATE_CONTAINER, "CREA"},
        {OP_CREATE_TTL, "CREA"},
        {OP_DELETE, "DELE"},
        {OP_SET_DATA, "SETD"},
        {OP_RECONFIG, "RECO"},
        {OP_SET_ACL, "SETA"},
        {OP_CLOSE_SESSION, "CLOS"},
        {OP_SYNC, "SYNC"},
        {OP_CHECK, "CHEC"},
        {OP_EXISTS, "EXIS"},
        {OP_GET_DATA, "GETD"},
        {OP_SET_WATCHES, "SETW"},
        {OP_SET_WATCHES2, "STW2"},
        {OP_ADD_WATCH, "ADDW"},
        {OP_GET_ACL, "GETA"},
        {OP_GET_CHILDREN, "GETC"},
        {OP_GET_CHILDREN2, "GETC"},
        {OP_GET_ALL_CHILDREN_NUMBER, "GETACN"},
        {OP_CHECK_WATCHES, "CHKW"},
        {OP_REMOVE_WATCHES, "REMW"},
        {OP_WHO_AM_I, "HOMI"},
        {OP_GET_EPHEMERALS, "GETE"},
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (names[i].type == type) return names[i].name;
    return "NA";
}

/* --- the state of the server --- */

static const char *mode_of(const struct core_status *s)
{
    if (s->standalone) return "standalone";
    if (s->service == SERVICE_READ_ONLY) return "read-only";
    if (s->state == PEER_LEADING) return "leader";
    return s->observer ? "observer" : "follower";
}

void admin_state_figures(const struct admin_state *v, struct figures *f)
{
    core_status(v->core, &f->s);
    f->mode = mode_of(&f->s);
    f->received = f->s.received + v->received;
    f->sent = f->s.sent + v->sent;
    f->connections = v->net ? (int64_t)net_client_count(v->net) : f->s.connections;
    f->latency_avg_ms = (double)tenths_of_us(f->s.latency_total_us, f->s.latency_count) / 10000;
}

void admin_state_reset(struct admin_state *v)
{
    struct summary forgotten[2];
    core_reset_stats(v->core);
    if (v->store) store_figures(v->store, &forgotten[0], &forgotten[1], true);
    if (v->loop) loop_load_reset(v->loop);
    v->received = v->sent = v->snapshots.failed = v->snapshots.too_soon = 0;
    v->restores.failed = v->restores.too_soon = 0;
    v->restore_time = (struct summary){0};
}

void admin_state_reset_connections(struct admin_state *v)
{
    core_reset_client_stats(v->core);
}

bool admin_state_shows_ensemble(const struct core_status *s)
{
    return !s->standalone && s->service != SERVICE_READ_ONLY;
}

const char *admin_state_zab_state(const struct core_status *s)
{
    if (s->standalone) return "";
    if (s->service == SERVICE_FULL) return "broadcast";
    return s->state == PEER_LOOKING ? "election" : "discovery";
}

void admin_state_peer_state(const struct admin_state *v, const struct core_status *s, struct bytes *b)
{
    (void)v;
    bytes_printf(b, "%s - %s", peer_state_name(s->state), admin_state_zab_state(s));
}
