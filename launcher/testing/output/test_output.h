/* Finds out from the output of a command whether it is a test, and whose code has raised an error. Pure. */
#ifndef LAUNCHER_TEST_OUTPUT_H
#define LAUNCHER_TEST_OUTPUT_H

#include <stdbool.h>

#include "base/slice.h"

/* Returns true if the output contains the summary that a test runner prints after its tests have passed. */
bool test_output_has_summary(struct slice output);

enum error_origin {
    ORIGIN_UNKNOWN,     /* the error has no stack trace that shows its caller */
    ORIGIN_APPLICATION, /* code that the test has called, which may be a recipe of the client library */
    ORIGIN_TEST,        /* the test function itself */
    ORIGIN_FIXTURE,     /* its setup or teardown, with all code that they call */
};

/* Returns whose code has raised the error of a failed test. trace: see struct error_text. */
enum error_origin test_output_origin(struct slice trace);

#endif
