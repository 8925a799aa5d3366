/* Fuzzes the parser of the client relay with any bytes in both directions. Its findings must not depend on how the
 * bytes are divided, it must not change them, and it must not keep more than it has received. */
#include <assert.h>
#include <string.h>

#include "launcher/cluster/network/relayed_frames.h"
#include "tests/fuzz/fuzz.h"
#include "wire/client_records.h"
#include "wire/proto.h"

enum direction { OF_CLIENT, OF_SERVER, DIRECTIONS };

static void take(struct relayed_frames *f, enum direction direction, struct slice bytes)
{
    const struct slice copy = exact_copy(bytes);
    if (direction == OF_CLIENT)
        relayed_frames_take_requests(f, copy);
    else
        relayed_frames_take_replies(f, copy);
    assert(slice_equal(copy, bytes));
    exact_free(copy);
}

/* An input is a sequence of steps: a direction, the size of the parts, and a run of bytes. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct relayed_frames whole = {0}, divided = {0};
    for (struct fuzz_script s = script_over(data, size); script_more(&s);) {
        enum direction direction = script_below(&s, DIRECTIONS);
        int32_t part = 1 + (int32_t)script_below(&s, 16);
        const struct slice run = script_run(&s);
        if (run.len <= 0) continue;

        unsigned before = whole.seen;
        take(&whole, direction, run);
        for (int32_t at = 0; at < run.len; at += part)
            take(&divided, direction, slice_of(run.p + at, (size_t)(part < run.len - at ? part : run.len - at)));

        assert(whole.seen == divided.seen && whole.session == divided.session);
        assert(whole.timeout_ms == divided.timeout_ms && (whole.seen & before) == before);
        assert(!(whole.seen & SEEN_ACCEPTANCE) || (whole.session != 0 && !(whole.seen & SEEN_REFUSAL)));
        assert(divided.requests.kept.len + divided.replies.kept.len <= size);
    }
    relayed_frames_free(&whole);
    relayed_frames_free(&divided);
    return 0;
}

/* --- seeds --- */

/* Appends a step with one frame, and empties the frame. */
static void put_step(struct bytes *input, enum direction direction, struct bytes *frame)
{
    bytes_u8(input, (uint8_t)direction);
    bytes_u8(input, 2);
    bytes_u8(input, (uint8_t)(frame->len + 4));
    bytes_i32(input, (int32_t)frame->len);
    bytes_put(input, frame->data, frame->len);
    bytes_clear(frame);
}

static void put_connect(struct bytes *input, struct bytes *frame, int64_t requested, int64_t granted)
{
    const struct slice passwd = SLICE_OF("0123456789abcdef");
    connect_request_put(frame, &(struct connect_request){.timeout = 4000, .session_id = requested, .passwd = passwd});
    put_step(input, OF_CLIENT, frame);
    connect_response_put(
        frame, &(struct connect_response){.timeout = granted ? 4000 : 0, .session_id = granted, .passwd = passwd});
    put_step(input, OF_SERVER, frame);
}

static void put_reply(struct bytes *input, struct bytes *frame, int32_t xid, int32_t error)
{
    reply_header_put(frame, &(struct reply_header){.xid = xid, .err = error});
    put_step(input, OF_SERVER, frame);
}

void fuzz_seeds(seed_fn *add, void *arg)
{
    struct bytes input = {0}, frame = {0};
    put_connect(&input, &frame, 7, 0);
    add(arg, "refusal", &input);

    bytes_clear(&input);
    put_connect(&input, &frame, 0, 7);
    request_header_put(&frame, &(struct request_header){1, OP_GET_DATA});
    path_watch_request_put(&frame, &(struct path_watch_request){SLICE_OF("/a"), true});
    put_step(&input, OF_CLIENT, &frame);
    put_reply(&input, &frame, 1, ZK_NO_NODE);

    request_header_put(&frame, &(struct request_header){2, OP_MULTI});
    multi_header_put(&frame, &(struct multi_header){OP_CREATE, false, -1});
    create_request_put(&frame, &(struct create_request){SLICE_OF("/a"), SLICE_OF("x"), .flags = MODE_EPHEMERAL});
    multi_header_put(&frame, &(struct multi_header){-1, true, -1});
    put_step(&input, OF_CLIENT, &frame);
    put_reply(&input, &frame, 2, ZK_OK);

    request_header_put(&frame, &(struct request_header){3, OP_CLOSE_SESSION});
    put_step(&input, OF_CLIENT, &frame);
    add(arg, "session", &input);

    static const uint8_t word[] = {OF_CLIENT, 0, 4, 's', 'r', 'v', 'r', OF_SERVER, 0, 4, 'Z', 'o', 'o', 'k'};
    bytes_clear(&input);
    bytes_put(&input, word, sizeof word);
    add(arg, "word", &input);
    bytes_free(&input);
    bytes_free(&frame);
}
