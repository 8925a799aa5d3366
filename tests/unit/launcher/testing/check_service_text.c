/* Records the sentences about services that end-to-end tests expect (tests/support/recorded.py). */
#include <check.h>
#include <stdlib.h>

#include "launcher/protocol/services.h"
#include "launcher/testing/services/service_block.h"
#include "launcher/testing/services/service_text.h"
#include "launcher/tools/watch/watch_keys.h"
#include "os/process/loan.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

CASE("texts", NULL, NULL)

TEST(a_crash_names_the_service_and_its_exit_code)
{
    json_t *event = OBJECT(TRACE_SERVICE, (service, "NAME"), (change, "exited"), (exit, 3));
    struct bytes b = {0};

    service_put_event(&b, event);
    ck_golden("exit code 3", bytes_text(&b));
    bytes_free(&b);
    json_decref(event);
}

TEST(a_service_without_a_server_gets_a_warning)
{
    json_t *service = OBJECT(status_service, (name, "a"));
    struct bytes b = {0};

    service_put_verdict(&b, service, &(struct service_verdict){.finding = FINDING_BLOCKED});
    ck_golden("no server", bytes_text(&b));
    bytes_free(&b);
    json_decref(service);
}

TEST(a_block_begins_with_the_state)
{
    static const struct away_clients nothing;
    json_t *service = OBJECT(status_service, (name, "NAME"), (state, "running"));
    struct bytes b = {0};

    /* The rest of the line depends on the system. */
    service_block_put(&b, service, &nothing, false);
    char *text = bytes_text(&b);
    text[strcspn(text, ",")] = '\0';
    ck_golden("block", text);
    bytes_free(&b);
    json_decref(service);
}

TEST(explore_refuses_a_service)
{
    ck_golden("explore", LOAN_NO_SERVICES);
}

TEST(watch_refuses_to_isolate_a_service)
{
    static const struct watch_model model = {.selected = "service:a"};
    char *why = NULL;

    ck_assert_ptr_null(watch_key_command(&model, 'i', &why));
    ck_golden("key i", why);
    free(why);
}

TEST(a_service_without_a_session_fails)
{
    json_t *service = OBJECT(status_service, (name, "a"));
    struct bytes b = {0};

    service_put_verdict(&b, service, &(struct service_verdict){.finding = FINDING_NO_SESSION});
    char *text = bytes_text(&b);
    text[strcspn(text, ".")] = '\0';
    ck_golden("no session", text);
    bytes_free(&b);
    json_decref(service);
}

TEST(a_silent_server_lists_no_clients)
{
    static const struct server_status server = {.id = 1, .state = SERVER_SILENT};
    static const struct sessions sessions = {.listings = {{&server, .state = LISTING_FAILED}}, .n_listings = 1};

    char *problem = sessions_problem(&sessions);
    ck_golden("silent server", problem);
    free(problem);
}

UNIT("service_text")
