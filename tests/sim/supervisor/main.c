/* Runs seeds of the simulator of the supervisor's core: sim_supervisor [--first SEED] [--seeds N] [--trace]
 *
 * Exits with 0, with 1 after a violation, or with 2 for a wrong command line. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/sim/supervisor/model.h"

int main(int argc, char **argv)
{
    uint64_t first = 1, seeds = 1000;
    bool traces = false, keeps_going = false;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--first") == 0 && i + 1 < argc) {
            first = strtoull(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--seeds") == 0 && i + 1 < argc) {
            seeds = strtoull(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--trace") == 0) {
            traces = true;
        } else if (strcmp(argv[i], "--keep-going") == 0) {
            keeps_going = true;
        } else {
            fprintf(stderr, "usage: sim_supervisor [--first SEED] [--seeds N] [--trace] [--keep-going]\n");
            return 2;
        }
    }

    uint64_t runs = 0, violations = 0;
    for (; runs < seeds && (keeps_going || !violations); runs++) {
        const char *violation = model_run(first + runs, traces);
        if (!violation) continue;
        printf("seed %" PRIu64 ": %s\n", first + runs, violation);
        violations++;
    }
    printf("runs %" PRIu64 ", violations %" PRIu64 "\n", runs, violations);
    return violations > 0;
}
