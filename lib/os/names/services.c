/* Queries name servers with the resolver of the C library. */
#ifdef HAVE_CONFIG_H
#include "config.h"
#endif
#include "os/names/services.h"

#include <netdb.h>
#include <netinet/in.h>

#include "os/names/names.h"

#ifdef HAVE_RESOLVER

/* A new call of a function of these headers belongs in the probe of configure.ac. */
#include <arpa/nameser.h>
#include <resolv.h>
#include <string.h>

/* __RES is the revision of the resolver's interface. */
#define HAS_RES_NINIT (__RES >= 19991006)

enum {
    ANSWER_MAX = 65535,
    HEAD = 12,       /* of a message; the numbers of questions and of answers are at 4 and 6 */
    QUESTION = 4,    /* type and class, after the name */
    RECORD_HEAD = 10 /* type, class, time to live and length of the data, after the name */
};

static int error_of(int answer)
{
    return answer == TRY_AGAIN ? EAI_AGAIN : EAI_NONAME;
}

static unsigned number_at(const unsigned char *p)
{
    return (unsigned)p[0] << 8 | p[1];
}

/* Parses the data of an SRV record: priority, weight, port, host. A record without a usable port or host is ignored. */
static void add_server(struct bytes *list, const unsigned char *message, const unsigned char *end,
                       const unsigned char *data, size_t len)
{
    enum { PORT = 4, HOST = 6 };
    char host[NS_MAXDNAME];
    if (len <= HOST || dn_expand(message, end, data + HOST, host, sizeof host) < 0) return;
    unsigned port = number_at(data + PORT);
    if (*host != '\0' && port != 0) bytes_printf(list, "%s%s:%u", list->len > 0 ? "," : "", host, port);
}

static void add_servers(struct bytes *list, const unsigned char *message, const unsigned char *end)
{
    const unsigned char *p = message + HEAD;
    unsigned questions = number_at(message + 4), answers = number_at(message + 6);
    for (unsigned i = 0; i < questions + answers; i++) {
        int name = p < end ? dn_skipname(p, end) : -1, head = i < questions ? QUESTION : RECORD_HEAD;
        if (name < 0 || end - p < name + head) return;
        const unsigned char *fixed = p + name;
        p = fixed + head;
        if (i < questions) continue;
        size_t len = number_at(fixed + RECORD_HEAD - 2);
        if ((size_t)(end - p) < len) return;
        if (number_at(fixed) == ns_t_srv) add_server(list, message, end, p, len);
        p += len;
    }
}

/* Stores the answer and its length. Returns 0, or an error for services_problem(). */
static int query(const char *name, const struct sockaddr_in *from, unsigned char *answer, int *len)
{
#if HAS_RES_NINIT
    struct __res_state resolver;
    memset(&resolver, 0, sizeof resolver);
    if (res_ninit(&resolver) != 0) return EAI_AGAIN;
    if (from) {
        resolver.nsaddr_list[0] = *from;
        resolver.nscount = 1;
    }
    *len = res_nsearch(&resolver, name, ns_c_in, ns_t_srv, answer, ANSWER_MAX);
    int error = resolver.res_h_errno;
    res_nclose(&resolver);
#else
    if (from) return EAI_FAIL;
    *len = res_search(name, ns_c_in, ns_t_srv, answer, ANSWER_MAX);
    int error = h_errno;
#endif
    return *len < 0 ? error_of(error) : 0;
}

bool services_have_full_resolver(void)
{
    return HAS_RES_NINIT;
}

int services_find(struct bytes *list, const char *name, const struct sockaddr_in *from)
{
    static unsigned char answer[ANSWER_MAX];
    int len = 0;
    int error = query(name, from, answer, &len);
    if (error != 0) return error;

    size_t before = list->len;
    if (len >= HEAD && len <= ANSWER_MAX) add_servers(list, answer, answer + len);
    return list->len > before ? 0 : EAI_NONAME;
}

const char *services_problem(int error)
{
    return names_problem(error);
}

#else

bool services_have_full_resolver(void)
{
    return false;
}

int services_find(struct bytes *list, const char *name, const struct sockaddr_in *from)
{
    (void)list, (void)name, (void)from;
    return EAI_FAIL;
}

const char *services_problem(int error)
{
    (void)error;
    return "this build cannot look up SRV records; list the servers as HOST:PORT, or build from source with resolv.h";
}

#endif
