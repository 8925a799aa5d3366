/* Tests of the state table for supervised servers: its invariants for every state and event, and the sequences of
 * typical use. */
#include <check.h>
#include <stdlib.h>

#include "launcher/supervisor/core/supervise.h"
#include "tests/lib/unit.h"

static enum server_state state;

static enum supervise_action after(enum supervise_event e)
{
    struct supervise_move move = supervise_next(state, e);
    state = move.next;
    return move.action;
}

static bool has_process(enum server_state of)
{
    return supervise_alive(of) && of != SERVER_DEFERRED;
}

CASE("all", NULL, NULL)

TEST(every_move_is_sound)
{
    for (enum server_state from = 0; from < SERVER_PROCESS_STATES; from++) {
        for (enum supervise_event e = 0; e < SUPERVISE_EVENTS; e++) {
            struct supervise_move m = supervise_next(from, e);
            if (m.action == ACTION_REFUSE) {
                ck_assert_msg(m.next == from && m.why, "a refusal changes nothing and says why (%d, %d)", from, e);
                ck_assert_msg(e != SUPERVISE_READY && e != SUPERVISE_EXITED && e != SUPERVISE_DYING &&
                                  e != SUPERVISE_LATE && e != SUPERVISE_LOST,
                              "what happens cannot be refused (%d, %d)", from, e);
            } else {
                ck_assert_msg(!m.why, "only refusals have reasons (%d, %d)", from, e);
            }
            /* A process starts only with SPAWN and ends only with EXITED. Only the release of a deferred server spawns.
             */
            bool before = has_process(from) && e != SUPERVISE_EXITED;
            ck_assert_msg(has_process(m.next) == (before || m.action == ACTION_SPAWN), "(%d, %d)", from, e);
            ck_assert_msg((m.action == ACTION_SPAWN) == (from == SERVER_DEFERRED && e == SUPERVISE_RELEASE), "(%d, %d)",
                          from, e);
            ck_assert_msg(m.action != ACTION_SPAWN || !before, "a second process (%d, %d)", from, e);
            /* Signals are only sent to running processes. */
            bool signals = m.action != ACTION_NONE && m.action != ACTION_REFUSE && m.action != ACTION_SPAWN;
            ck_assert_msg(!signals || has_process(from), "(%d, %d)", from, e);
            /* The state PAUSED is equivalent to a stopped process. */
            ck_assert_msg((m.action == ACTION_STOP) == (m.next == SERVER_PAUSED && from != SERVER_PAUSED), "(%d, %d)",
                          from, e);
        }
    }
}

TEST(nothing_that_is_alive_escapes_a_kill)
{
    for (enum server_state from = 0; from < SERVER_PROCESS_STATES; from++) {
        struct supervise_move m = supervise_next(from, SUPERVISE_KILL);
        if (!supervise_alive(from)) ck_assert_int_eq(m.action, ACTION_REFUSE);
        if (from == SERVER_DEFERRED) ck_assert_int_eq(m.next, SERVER_DOWN);
        if (has_process(from) && from != SERVER_KILLING) ck_assert_int_eq(m.action, ACTION_KILL);
    }
}

TEST(one_that_is_watched_from_afar_comes_and_goes)
{
    state = SERVER_DOWN;
    after(SUPERVISE_START);
    ck_assert_int_eq(after(SUPERVISE_RELEASE), ACTION_SPAWN);
    ck_assert_int_eq(after(SUPERVISE_LOST), ACTION_NONE);
    ck_assert_int_eq(state, SERVER_UNREACHABLE);
    ck_assert(supervise_alive(state) && !supervise_running(state));
    after(SUPERVISE_READY);
    ck_assert_int_eq(state, SERVER_UP);
    after(SUPERVISE_LOST);
    ck_assert_int_eq(after(SUPERVISE_STOP), ACTION_TERM);
    after(SUPERVISE_LOST);
    after(SUPERVISE_EXITED);
    ck_assert_int_eq(state, SERVER_DOWN);
}

TEST(a_loss_of_power_becomes_a_kill_when_it_takes_too_long)
{
    state = SERVER_PAUSED;
    ck_assert_int_eq(after(SUPERVISE_POWER_LOSS), ACTION_CUT_POWER);
    ck_assert_int_eq(after(SUPERVISE_DYING), ACTION_NONE);
    ck_assert_int_eq(after(SUPERVISE_LATE), ACTION_KILL);
    after(SUPERVISE_EXITED);
    ck_assert_int_eq(state, SERVER_DOWN);
}

TEST(a_death_that_was_ordered_before_is_no_crash)
{
    state = SERVER_UP;
    ck_assert_int_eq(after(SUPERVISE_DYING), ACTION_NONE);
    ck_assert(supervise_alive(state) && !supervise_running(state));
    after(SUPERVISE_EXITED);
    ck_assert_int_eq(state, SERVER_DOWN);
}

TEST(a_death_unasked_is_a_crash)
{
    static const enum server_state running[] = {SERVER_STARTING, SERVER_UP, SERVER_PAUSED};
    for (size_t i = 0; i < sizeof running / sizeof *running; i++) {
        struct supervise_move m = supervise_next(running[i], SUPERVISE_EXITED);
        ck_assert_int_eq(m.next, SERVER_CRASHED);
        ck_assert_int_eq(m.action, ACTION_NONE); /* there is no restart */
    }
    ck_assert_int_eq(supervise_next(SERVER_STOPPING, SUPERVISE_EXITED).next, SERVER_DOWN);
    ck_assert_int_eq(supervise_next(SERVER_KILLING, SUPERVISE_EXITED).next, SERVER_DOWN);
}

TEST(a_stop_that_takes_too_long_becomes_a_kill)
{
    state = SERVER_UP;
    ck_assert_int_eq(after(SUPERVISE_STOP), ACTION_TERM);
    ck_assert_int_eq(after(SUPERVISE_LATE), ACTION_KILL);
    ck_assert_int_eq(after(SUPERVISE_EXITED), ACTION_NONE);
    ck_assert_int_eq(state, SERVER_DOWN);
}

TEST(a_restart_survives_a_server_that_will_not_stop)
{
    state = SERVER_PAUSED;
    ck_assert_int_eq(after(SUPERVISE_RESTART), ACTION_CONT_TERM);
    ck_assert_int_eq(after(SUPERVISE_LATE), ACTION_KILL);
    after(SUPERVISE_EXITED);
    ck_assert_int_eq(after(SUPERVISE_RELEASE), ACTION_SPAWN);
    ck_assert_int_eq(state, SERVER_STARTING);
    after(SUPERVISE_READY);
    ck_assert_int_eq(state, SERVER_UP);
    ck_assert_int_eq(after(SUPERVISE_LATE), ACTION_NONE); /* a late deadline has no effect */
}

TEST(pause_and_resume)
{
    state = SERVER_UP;
    ck_assert_int_eq(after(SUPERVISE_PAUSE), ACTION_STOP);
    ck_assert(supervise_alive(state) && !supervise_running(state));
    ck_assert_int_eq(after(SUPERVISE_PAUSE), ACTION_REFUSE);
    ck_assert_int_eq(after(SUPERVISE_RESUME), ACTION_CONT);
    ck_assert_int_eq(state, SERVER_UP);
    ck_assert_int_eq(after(SUPERVISE_RESUME), ACTION_REFUSE);
}

UNIT("supervise")
