/* Tests of the event loop: the iterations to which a pause of the process applies. */
#include <signal.h>
#include <unistd.h>

#include "net/loop.h"
#include "tests/lib/unit.h"

static struct loop *loop;
static struct waiter *timer, *reader;
static int ends[2];
static bool read_after_pause;

static void on_timer(void *arg)
{
    (void)arg;
}

static void on_readable(void *arg)
{
    (void)arg;
    char byte;
    ck_assert_int_eq(read(ends[0], &byte, 1), 1);
    read_after_pause = loop_was_stopped(loop) != 0;
}

static void iterate(void)
{
    loop_iterate(loop, true);
    loop_iteration_end(loop);
}

/* Returns whether the loop reports a pause while it reads the next input. */
static bool next_input_follows_pause(void)
{
    ck_assert_int_eq(write(ends[1], "", 1), 1);
    iterate();
    return read_after_pause;
}

static void setup(void)
{
    ck_assert_int_eq(pipe(ends), 0);
    loop = loop_new();
    timer = waiter_timer(loop, on_timer, NULL);
    reader = waiter_read(loop, ends[0], on_readable, NULL);
    waiter_on(reader);
}

static void teardown(void)
{
    waiter_free(timer);
    waiter_free(reader);
    loop_free(loop);
    close(ends[0]);
    close(ends[1]);
}

CASE("pauses", setup, teardown)

TEST(a_pause_applies_to_the_first_input_alone)
{
    ck_assert(!next_input_follows_pause());
    raise(SIGCONT);
    ck_assert(next_input_follows_pause());
    ck_assert(!next_input_follows_pause());
}

TEST(a_due_timer_does_not_hide_a_pause)
{
    waiter_after(timer, 0);
    raise(SIGCONT);
    iterate();
    ck_assert(next_input_follows_pause());
    ck_assert(!next_input_follows_pause());
}

UNIT("loop")
