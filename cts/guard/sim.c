/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The simulator of self-fencing: runs lib/guard under the faults that a seed determines. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cts/guard/world.h"

static const char usage[] = "usage: sim [--seeds FIRST[-LAST]] [--story] [--stop]\n"
                            "  --story  print the trace of each run\n"
                            "  --stop   stop at the first seed that fails\n";

struct options {
    unsigned long long first;
    unsigned long long last;
    bool tells_story;
    bool stops;
};

static bool
seeds_parse(const char *text, struct options *options)
{
    char *end;

    options->first = options->last = strtoull(text, &end, 10);
    if (end != text && *end == '-') {
        options->last = strtoull(end + 1, &end, 10);
    }
    return end != text && *end == '\0' && options->first <= options->last;
}

static bool
options_parse(int argc, char **argv, struct options *options)
{
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--story") == 0) {
            options->tells_story = true;
        } else if (strcmp(argv[i], "--stop") == 0) {
            options->stops = true;
        } else if (strcmp(argv[i], "--seeds") != 0 || ++i == argc ||
                   !seeds_parse(argv[i], options)) {
            return false;
        }
    }
    return true;
}

int
main(int argc, char **argv)
{
    struct options options = {.first = 1, .last = 600};
    struct totals totals = {0};
    unsigned long long runs = 0;
    unsigned long long failures = 0;

    if (!options_parse(argc, argv, &options)) {
        (void)fputs(usage, stderr);
        return 2;
    }
    for (; runs <= options.last - options.first && !(options.stops && failures > 0); runs++) {
        world_run(options.first + runs, options.tells_story);
        if (world.failure[0] != '\0') {
            printf("seed %llu: %s\n", options.first + runs, world.failure);
            failures++;
        }
        totals.steps += world.totals.steps;
        totals.proofs += world.totals.proofs;
        totals.resets += world.totals.resets;
        totals.time_ms += world.totals.time_ms;
    }
    printf("%llu seeds, %llu failed; %lld s, %llu steps, %llu proofs, %llu resets\n", runs,
           failures, (long long)(totals.time_ms / 1000), (unsigned long long)totals.steps,
           (unsigned long long)totals.proofs, (unsigned long long)totals.resets);
    return failures == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
