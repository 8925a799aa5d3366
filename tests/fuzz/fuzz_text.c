/* Fuzzes the readers of text: zoo.cfg, the four-letter words, control messages in JSON, targets on the launcher's
 * command line, and files of znodes. */
#include <assert.h>
#include <jansson.h>
#include <stdlib.h>

#include "admin/words.h"
#include "base/rnd.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "faults/control.h"
#include "launcher/cluster/targets.h"
#include "launcher/znodes/znode_file.h"
#include "tests/fuzz/host.h"

enum { CONF, WORDS, CONTROL, TARGET, ZNODES, KINDS };

/* For all groups and weights, an empty set is no quorum, and any two quorums have a voter in common. */
static void try_quorum(const struct conf *c)
{
    struct quorum q;
    int64_t groups[MEMBERS_MAX];
    struct core_peer peers[MEMBERS_MAX];
    if (!c->core.standalone) {
        const struct membership *m = &c->membership;
        quorum_take(m, peers, groups);
        quorum_make(&q, peers, m->n_servers, m->n_groups > 0 ? groups : NULL, m->n_groups);
        assert(!is_quorum(&q, 0) && member_count(q.voters) == (int)membership_voters(m));
        for (member_set some = 0; some < 16; some++) assert(!is_quorum(&q, some) || !is_quorum(&q, ~some));
    }
}

/* Each value must be within the range of its option, and an error must be one line. */
static void try_conf(struct slice text)
{
    struct conf c;
    char *why = NULL;
    int rc = conf_parse(&c, "zoo.cfg", (const char *)text.p, (size_t)text.len, &why);
    if (rc == 0) {
        for (int64_t sid = 0; sid < 4; sid++)
            if (membership_find(&c.membership, sid) || sid == 1) conf_take_id(&c, sid, NULL);
        assert(c.data_dir && c.client_port >= 0 && c.client_port <= 65535 && c.core.tick_ms > 0);
        assert(membership_voters(&c.membership) <= c.membership.n_servers);
        for (size_t i = 0; i < c.membership.n_servers; i++)
            assert(c.membership.servers[i].host && c.membership.servers[i].quorum_port != 0);
        try_quorum(&c);
        for (size_t i = 0; i < c.n_warnings; i++) assert(!strchr(c.warnings[i], '\n'));
    } else {
        assert(strlen(why) > 0 && !strchr(why, '\n'));
    }
    free(why);
    conf_free(&c);
}

static void try_words(struct fuzz_script *s)
{
    struct slice whitelist = script_run(s);
    char *text = whitelist.len > 0 ? xasprintf("%.*s", (int)whitelist.len, (const char *)whitelist.p) : xstrdup("*");
    struct conf c;
    static const char zoo[] = "dataDir=/dev/null/zk\nclientPort=2181\n";
    int rc = conf_parse(&c, "zoo.cfg", zoo, sizeof zoo - 1, NULL);
    assert(rc == 0);
    free(c.whitelist);
    c.whitelist = text;
    struct fuzz_host h;
    host_new(&h, host_config(0));
    if (script_u8(s) & 1) host_start(&h);
    struct admin_state v = {.conf = &c, .core = h.core};
    struct bytes answer = {0};
    while (script_more(s)) {
        static const char known[][5] = {"ruok", "isro", "srst", "crst", "wchs", "envi", "dirs", "conf", "srvr",
                                        "stat", "cons", "mntr", "dump", "wchc", "wchp", "hash", "gtmk", "stmk"};
        uint8_t which = script_u8(s);
        struct slice raw = exact_copy(script_take(s, which & 0x80 ? 4 + (size_t)which % 16 : 0));
        struct slice word = raw.len >= 4 ? raw : slice_of(known[which % 18], 4);
        struct words_answer a = {0};
        bytes_clear(&answer);
        enum net_word said = words_request(&v, word, &answer, &a);
        if (said == WORD_LATER) {
            for (int steps = 0; words_step(&v, &a, &answer); steps++) assert(steps < 1000);
        }
        bool answered = said == WORD_ANSWERED || said == WORD_LATER;
        assert(answered ? !a.report : answer.len == 0);
        exact_free(raw);
    }
    bytes_clear(&answer);
    int64_t total = script_u8(s);
    put_average(&answer, total * total * 1000, script_u8(s));
    bytes_free(&answer);
    host_free(&h);
    conf_free(&c);
}

/* Our JSON reader must return the same values as an independent one for every line that both accept. */
static void try_control(struct slice line)
{
    static const char *const keys[] = {"cmd", "id", "", "a"};
    json_t *object = json_loadb((const char *)line.p, (size_t)line.len, JSON_REJECT_DUPLICATES, NULL);
    bool one_line = !memchr(line.p, '\n', (size_t)line.len);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        struct slice found = control_field(line, keys[i]);
        assert(slice_is_null(found) || (found.p >= line.p && found.p + found.len <= line.p + line.len));
        if (!json_is_object(object) || !one_line || memchr(line.p, '\\', (size_t)line.len)) continue;
        json_t *value = json_object_get(object, keys[i]);
        assert((value != NULL) == !slice_is_null(found));
        json_t *same = value ? json_loadb((const char *)found.p, (size_t)found.len, JSON_DECODE_ANY, NULL) : NULL;
        if (value) assert(json_equal(value, same));
        json_decref(same);
    }
    json_decref(object);
    struct bytes out = {0};
    struct json_writer w = {.to = &out, .compact = true};
    json_put_slice(&w, NULL, line);
    json_t *same = json_loadb((const char *)out.data, out.len, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    assert(json_is_string(same));
    json_decref(same);
    bytes_free(&out);
}

static void try_target(struct fuzz_script *s)
{
    struct candidate c[4];
    size_t n = script_below(s, 5);
    for (size_t i = 0; i < n; i++) {
        uint8_t what = script_u8(s);
        c[i] = (struct candidate){
            .id = (int)i + 1, .role = (enum role)(what % (ROLE_STANDALONE + 1)), .able = what & 0x80};
    }
    struct slice rest = script_take(s, 4096);
    char *text = xasprintf("%.*s", SLICE_ARG(rest)), *why = NULL;
    struct rnd r = {.state = 3};
    int rc = targets_choose(text, c, n, &r, &why);
    size_t chosen = 0;
    for (size_t i = 0; i < n; i++) chosen += c[i].chosen;
    assert(rc == 0 ? !why : (rc == -1 || rc == -2) && why && chosen == 0);
    free(why);
    free(text);
}

/* The reader by rows must accept the same files as a reader of complete files. An error has a line and a column only if
 * the file is not valid JSON. */
static void try_znodes(struct slice text)
{
    struct znode_file f;
    struct bytes copy = {0};
    char *why = NULL;
    json_t *all = json_loadb((const char *)text.p, (size_t)text.len, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
    bytes_put(&copy, text.p, (size_t)text.len);
    int rc = znode_file_parse(&f, "f", &copy, &why);
    if (rc == 0) {
        size_t given = 0;
        for (size_t i = 0; i < f.n; i++) given += !f.list[i].implied;
        assert(!why);
        /* Numbers of any size are allowed in an object of paths, but not for json_loadb(). */
        if (f.form != ZNODES_BY_PATH)
            assert(json_array_size(f.form == ZNODES_LIST ? all : json_object_get(all, "znodes")) == given);
        else if (all)
            assert(json_object_size(all) == given);
        for (size_t i = 0; i < f.n; i++) assert(f.list[i].path[0] == '/' && f.list[i].acl->raw.len > 4);
        znode_file_free(&f);
    } else {
        assert(f.n == 0 && strncmp(why, "f:", 2) == 0);
        if (json_is_object(all)) assert(why[2] == ' ');
    }
    free(why);
    json_decref(all);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_script s = script_over(data, size);
    uint8_t kind = script_u8(&s) % KINDS;
    if (kind == WORDS)
        try_words(&s);
    else if (kind == TARGET)
        try_target(&s);
    else {
        struct slice text = exact_copy(script_take(&s, size));
        if (kind == CONF)
            try_conf(text);
        else if (kind == ZNODES)
            try_znodes(text);
        else
            try_control(text);
        exact_free(text);
    }
    return 0;
}

/* --- seeds --- */

static void put_text(struct bytes *b, uint8_t kind, const char *text)
{
    bytes_clear(b);
    bytes_u8(b, kind);
    bytes_put(b, text, strlen(text));
}

void fuzz_seeds(seed_fn *add, void *arg)
{
    static const char *const confs[] = {
        "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/tmp/z\nclientPort=2181\n",
        "dataDir=/"
        "d\ninitLimit=1\nsyncLimit=1\nserver.1=a:1:2\nserver.2=[::1]:3:4:observer;0.0.0.0:5\nserver.3=h:6:7|i:8:9\n",
        "# c\n! d\ndataDir = /a\\\n  "
        "b\nzookeeper.snapCount:7\nclientPortAddress=localhost\nclientPort=1\npeerType=observer\n",
        "dataDir=/"
        "d\n4lw.commands.whitelist=*\nadmin.enableServer=true\n\\u0061=b\nserver.0=x:1:2:participant;3\nweight.1=3\n",
        "dataDir=/d\nclientPort=1\ninitLimit=1\nsyncLimit=1\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n"
        "group.1=1:2\ngroup.2=3\nweight.1=3\nweight.3=0\n",
    };
    static const char *const lines[] = {
        "{\"cmd\":\"status\",\"id\":7}", "{ \"id\" : {\"a\":[1,\"}\"]} , \"cmd\" : \"x\\\"y\" }", "{}", "[1]",
        "{\"a\":null,\"\":true}",
    };
    static const char *const targets[] = {"all", "zoo1,2,leader", "follower:2,random", "observer", "zoo01", "3x",
                                          ",",   "leader:0"};
    static const char *const znodes[] = {
        ("{\"format\": \"pseudo-cluster znodes\", \"version\": 1, \"znodes\": [\n{\"path\":\"/a\",\"data\":\"x\"},\n"
         "{\"path\":\"/b\",\"base64\":\"AAEC\",\"acl\":[\"digest:joe:x=:r\"],\"kind\":\"ttl\",\"ttl\":5}]}"),
        "{\"znodes\":[], \"version\": 1,\r\n\"format\":\"pseudo-cluster znodes\",\"x\":[{}]}\n",
        "{\"znodes\":{}}",
        "{\"/a/b\": [1, {\"x\": \"}\"}], \"/a\":null,\"/c/d\" : 1.50e1}",
        "[{\"path\":\"/a/b\",\"data\":{\"data\":[ ]}},{\"data\" : true , \"path\":\"/a/c\"}]",
    };
    struct bytes b = {0};
    char name[8] = "?0";
    for (size_t i = 0; i < sizeof znodes / sizeof *znodes; i++) {
        name[0] = 'z';
        name[1] = (char)('0' + i);
        put_text(&b, ZNODES, znodes[i]);
        add(arg, name, &b);
    }
    for (size_t i = 0; i < sizeof confs / sizeof *confs; i++) {
        name[0] = 'c';
        name[1] = (char)('0' + i);
        put_text(&b, CONF, confs[i]);
        add(arg, name, &b);
    }
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        name[0] = 'j';
        name[1] = (char)('0' + i);
        put_text(&b, CONTROL, lines[i]);
        add(arg, name, &b);
    }
    for (size_t i = 0; i < sizeof targets / sizeof *targets; i++) {
        name[0] = 't';
        name[1] = (char)('0' + i);
        bytes_clear(&b);
        bytes_put(&b, (uint8_t[]){TARGET, 3, 0x81, 0x82, 0x81}, 5);
        bytes_put(&b, targets[i], strlen(targets[i]));
        add(arg, name, &b);
    }
    bytes_clear(&b);
    bytes_put(&b, "\1\11ruok,srst\1\0\1\2\3\4\5\6\7\200wchsabcd", 27);
    add(arg, "words", &b);
    bytes_free(&b);
}
