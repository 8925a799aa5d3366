/* Combines the checks of the store with the summary of a disk. */
#include "launcher/disks/disk_survey.h"

#include <string.h>

#include "control/ledger.h"
#include "launcher/protocol/fields.h"
#include "store/check/salvage.h"
#include "store/server_files.h"
#include "wire/proto.h"

struct survey_object {
    int64_t state, epoch, zxid;
    json_t *tail; /* a zxid and an id for each transaction */
};

/* A ring of the newest transactions. */
struct tail_ring {
    struct surveyed_txn txns[SURVEY_TAIL];
    size_t n; /* including the overwritten ones */
};

static void add_txn(void *arg, int64_t zxid, struct slice txn)
{
    struct tail_ring *ring = arg;
    ring->txns[ring->n++ % SURVEY_TAIL] = (struct surveyed_txn){zxid, ledger_txn_id(txn)};
}

static void take_tail(struct disk_survey *s, const struct tail_ring *ring)
{
    s->n_tail = ring->n < SURVEY_TAIL ? ring->n : SURVEY_TAIL;
    for (size_t i = 0; i < s->n_tail; i++) s->tail[i] = ring->txns[(ring->n - s->n_tail + i) % SURVEY_TAIL];
}

/* Sets the state, and the part of the history that the check has read. */
static void check_files(struct disk_survey *s, struct disk_place place)
{
    /* The deletion of version-2 leaves broken links, which a start removes before its check. */
    const unsigned kinds = FILES_DATA | FILES_SCRATCH | FILES_APACHE;
    if (!server_files_exist(place.data_dir, kinds) && !server_files_exist(place.log_dir, kinds)) {
        s->state = SURVEY_WHOLE;
        return;
    }

    /* zkserver converts the files of Apache ZooKeeper at its start. */
    bool is_apache = place.format == DISK_APACHE;
    place.format = DISK_ANY_FORMAT;
    is_apache |= disk_find_format(place) == DISK_APACHE;

    struct tail_ring ring = {0};
    struct store_verdict v;
    (is_apache ? apache_check : store_check_records)(place.data_dir, place.log_dir, add_txn, &ring, &v);
    if (v.health != STORE_UNKNOWN) {
        s->state = v.health == STORE_DAMAGED ? SURVEY_DAMAGED : SURVEY_WHOLE;
        s->end = (struct history_end){.epoch = zxid_epoch(v.intact_zxid), .zxid = v.intact_zxid};
        take_tail(s, &ring);
    }
    store_verdict_clear(&v);
}

/* Adds the epoch of a whole disk. The reader also has the transactions that a snapshot covers. */
static void read_end(struct disk_survey *s, struct disk_place place, bool is_loaded)
{
    struct disk_reader reader;
    place.format = DISK_ANY_FORMAT;
    disk_open(&reader, place, DISK_UNBOUNDED, NULL);
    const struct history_end end = history_end_of(&reader.summary);
    if (is_loaded && !end.is_unknown) *s = (struct disk_survey){.state = SURVEY_WHOLE, .end.zxid = end.zxid};
    if (end.epoch > s->end.epoch) s->end.epoch = end.epoch;

    struct tail_ring ring = {0};
    const enum disk_status status = disk_tail(&reader, 0, add_txn, &ring);
    bool is_read = status == DISK_OK || status == DISK_TOO_LARGE;
    if (is_read && end.zxid == s->end.zxid && ring.n > s->n_tail) take_tail(s, &ring);
    disk_close(&reader);
}

void disk_survey_take(struct disk_survey *s, struct disk_place place, bool is_loaded)
{
    memset(s, 0, sizeof *s);
    if (!is_loaded) check_files(s, place);
    if (is_loaded || s->state == SURVEY_WHOLE) read_end(s, place, is_loaded);
}

enum presence disk_survey_find(const struct disk_survey *s, int64_t zxid, uint64_t id)
{
    if (zxid > s->end.zxid) return PRESENCE_NO;

    for (size_t i = s->n_tail; i-- > 0;) {
        if (s->tail[i].zxid == zxid) return s->tail[i].id == id ? PRESENCE_YES : PRESENCE_NO;

        /* A snapshot from a leader can fill the gap between two transactions of Apache's logs. */
        if (s->tail[i].zxid < zxid) break;
    }
    return PRESENCE_UNKNOWN;
}

json_t *disk_survey_json(const struct disk_survey *s)
{
    json_t *tail = json_array();
    for (size_t i = 0; i < s->n_tail; i++) {
        json_array_append_new(tail, json_integer(s->tail[i].zxid));
        json_array_append_new(tail, json_integer((json_int_t)s->tail[i].id));
    }
    return OBJECT(survey_object, (state, (int64_t)s->state), (epoch, s->end.epoch), (zxid, s->end.zxid), (tail, tail));
}

void disk_survey_read(struct disk_survey *s, const json_t *from)
{
    memset(s, 0, sizeof *s);
    const int64_t state = FIELD(from, survey_object, state);
    const json_t *tail = FIELD(from, survey_object, tail);
    if ((state != SURVEY_WHOLE && state != SURVEY_DAMAGED) || json_array_size(tail) / 2 > SURVEY_TAIL) return;

    s->state = (enum survey_state)state;
    s->end = (struct history_end){.epoch = FIELD(from, survey_object, epoch), .zxid = FIELD(from, survey_object, zxid)};
    s->n_tail = json_array_size(tail) / 2;
    for (size_t i = 0; i < s->n_tail; i++) {
        s->tail[i].zxid = json_integer_value(json_array_get(tail, 2 * i));
        s->tail[i].id = (uint64_t)json_integer_value(json_array_get(tail, 2 * i + 1));
    }
}
