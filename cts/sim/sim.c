/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs seeds, in as many processes as there are processors, because a core
 * that finds itself wrong aborts. A seed that fails is run again: with fewer
 * and fewer faults as long as it still fails, and then with its story. */

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "cts/sim/sim.h"

enum {
    SEEDS_MAX = 1 << 20,
    RUN_S_MAX = 60,    /* One run may take so long, then it hangs. */
    TWICE_STRIDE = 20, /* One in so many runs twice: same story? */
    FAILURES_SHOWN_MAX = 5,
    THOUSAND_SEED = 6999001,
    TAIL_LINES = 80,
    EXTRA_BATCH = 4, /* Seeds that are added at a time for a rare pair. */
    EXTRA_SEEDS_MAX = 400,
    PREVIEWS_PER_PAIR = 10, /* Times --pairs-min: the required previews with disruptions. */
};

/* Shared by all processes. */
struct board {
    uint32_t next; /* Index of the next seed to take. */
    uint32_t passed;
    uint32_t faults_count; /* Of the newest run alone that came to its end. */
    char failure[512]; /* Likewise. */
    uint64_t virtual_ms, steps, ops, shots, proofs, rings, acked, digests, twice;
    uint32_t previews[MU_CHECK_PREVIEW_RESULTS];
    uint64_t fingerprint; /* Sum of the hashes of all runs. */
    struct mu_sim_feature_pairs pairs;
    unsigned char results[SEEDS_MAX];
    pid_t workers[SEEDS_MAX]; /* Until the seed has passed or its failure is printed. */
};

enum { RESULT_NONE, RESULT_PASSED, RESULT_FAILED };

/* What 'make check' runs: under sanitizers everything takes much longer. */
#ifdef MU_SIM_SANITIZED
static const char default_seeds[] = "1-200";
enum { DEFAULT_PAIRS_MIN = 0 };
#else
static const char default_seeds[] = "1-900";
enum { DEFAULT_PAIRS_MIN = 20 };
#endif

struct run {
    uint64_t seed;
    uint64_t features;
    bool is_pinned; /* Its features are not drawn. */
};

static struct board *board;
static struct run *seeds;
static uint32_t seeds_count;
static struct mu_sim_feature_choice choice;
static uint32_t pairs_min;
static bool is_brief;

static void name_failure(struct run run);

static uint64_t
parse_features(const char *names)
{
    uint64_t set = 0;

    if (!mu_sim_feature_parse(names, &set)) {
        fprintf(stderr, "sim: unknown feature in '%s'; expected 'none' or some of %s\n", names,
                mu_sim_feature_format(UINT64_MAX).text);
        exit(2);
    }
    return set;
}

/* 'features' is null if they are to be drawn. */
static void
add_seed(uint64_t seed, const char *features)
{
    if (seeds_count == SEEDS_MAX) {
        fprintf(stderr, "sim: more than %d seeds\n", SEEDS_MAX);
        exit(2);
    }
    seeds[seeds_count++] =
        (struct run){seed, features ? parse_features(features) : 0, features != NULL};
}

static void
draw_features(struct run *run)
{
    struct mu_sim_feature_choice own = choice;
    uint64_t conflict;

    if (run->is_pinned) {
        own.on |= run->features;
        own.off |= ~run->features;
    }
    conflict = mu_sim_feature_resolve(&own);
    if (conflict != 0) {
        fprintf(stderr, "sim: seed %" PRIu64 " would need '%s' both on and off; see cts/README\n",
                run->seed, mu_sim_feature_format(conflict).text);
        exit(2);
    }
    run->features = mu_sim_feature_draw(run->seed, own);
}

static void
add_range(const char *text)
{
    char *end;
    uint64_t first = strtoull(text, &end, 10);
    uint64_t last = *end == '-' ? strtoull(end + 1, &end, 10) : first;

    if (*end || last < first) {
        fprintf(stderr, "sim: '%s' is not a range of seeds such as 1-1000\n",
                text);
        exit(2);
    }
    for (uint64_t seed = first; seed <= last; seed++) {
        add_seed(seed, NULL);
    }
}

/* A seed per line, then its features and what it found. */
static void
add_file(const char *path)
{
    FILE *file = fopen(path, "re");
    char line[512];

    if (!file) {
        fprintf(stderr, "sim: %s: %s\n", path, strerror(errno));
        exit(2);
    }
    while (fgets(line, sizeof(line), file)) {
        char *end;
        uint64_t seed = strtoull(line, &end, 10);

        if (end != line) {
            add_seed(seed, strtok_r(end, " \n", &end));
        }
    }
    fclose(file);
}

/* Only those seeds stay that play the scene with that number. */
static void
keep_scene(const char *number)
{
    char *end;
    unsigned long scene = strtoul(number, &end, 10);
    uint32_t kept = 0;

    for (uint32_t i = 0; i < seeds_count; i++) {
        struct mu_sim_options options;

        mu_sim_draw_options(seeds[i].seed, seeds[i].features, &options);
        if (options.scene == scene) {
            seeds[kept++] = seeds[i];
        }
    }
    if (kept == 0 || end == number || *end) {
        fprintf(stderr, "sim: none of these seeds plays scene '%s'; name more seeds, or a "
                        "number up to %" PRIu32 "\n",
                number, mu_sim_scenarios_count());
        exit(2);
    }
    seeds_count = kept;
}

static void
add_shape(const char *name)
{
    if (strcmp(name, "thousand") != 0) {
        fprintf(stderr, "sim: unknown shape '%s'; expected 'thousand'\n", name);
        exit(2);
    }
    add_seed(THOUSAND_SEED, "guards,remote,thousand");
}

/* Once all options are read; 'scene' may be null. */
static void
choose_seeds(const char *scene)
{
    if (seeds_count == 0) {
        if ((choice.on | choice.off) == 0) {
            add_file(MU_SIM_SOURCE "/cts/sim/seeds.txt");
            pairs_min = pairs_min > 0 || scene ? pairs_min : DEFAULT_PAIRS_MIN;
        }
        add_range(default_seeds);
    }
    for (uint32_t i = 0; i < seeds_count; i++) {
        draw_features(&seeds[i]);
    }
    if (scene) {
        keep_scene(scene);
    }
}

static struct mu_sim *
make_run(struct run run)
{
    struct mu_sim *sim = calloc(1, sizeof(*sim));

    mu_assert(sim);
    mu_sim_draw_options(run.seed, run.features, &sim->options);
    return sim;
}

static void
count_run(const struct mu_sim *sim)
{
    mu_sim_feature_count_pairs(&board->pairs, sim->active_features);
    __atomic_add_fetch(&board->virtual_ms, (uint64_t)sim->world.now_us / 1000,
                       __ATOMIC_RELAXED);
    __atomic_add_fetch(&board->fingerprint, sim->story.hash, __ATOMIC_RELAXED);
    __atomic_add_fetch(&board->steps, sim->world.done_count, __ATOMIC_RELAXED);
    __atomic_add_fetch(&board->ops, sim->agents.ops_count, __ATOMIC_RELAXED);
    __atomic_add_fetch(&board->shots, sim->agents.shots_count,
                       __ATOMIC_RELAXED);
    for (uint32_t i = 0; i < MU_CHECK_PREVIEW_RESULTS; i++) {
        __atomic_add_fetch(&board->previews[i], sim->checks.previews[i], __ATOMIC_RELAXED);
    }
    __atomic_add_fetch(&board->proofs, sim->lease.proofs_count, __ATOMIC_RELAXED);
    __atomic_add_fetch(&board->rings, sim->ring.reforms_count,
                       __ATOMIC_RELAXED);
    __atomic_add_fetch(&board->acked, sim->clients.acked_count,
                       __ATOMIC_RELAXED);
    __atomic_add_fetch(&board->digests, sim->checks.digests_count,
                       __ATOMIC_RELAXED);
}

static bool
run_seed(struct run run, bool is_twice)
{
    struct mu_sim *sim = make_run(run);
    bool has_passed = mu_sim_run(sim);
    uint64_t hash = sim->story.hash;

    count_run(sim);
    mu_sim_done(sim);
    free(sim);
    if (has_passed && is_twice) {
        sim = make_run(run);
        has_passed = mu_sim_run(sim) && sim->story.hash == hash;
        mu_sim_done(sim);
        free(sim);
        __atomic_add_fetch(&board->twice, 1, __ATOMIC_RELAXED);
    }
    return has_passed;
}

/* CPU time, so that a busy machine fails no run. */
static void
limit_time(struct run run)
{
    const struct itimerval limit = {
        .it_value.tv_sec = run.features >> MU_SIM_THOUSAND & 1 ? 20 * RUN_S_MAX : RUN_S_MAX};

    (void)setitimer(ITIMER_PROF, &limit, NULL);
}

static void
work(void)
{
    /* Otherwise each run returns its memory to the kernel, and faults it in again. */
    (void)mallopt(M_MMAP_THRESHOLD, 16 << 20);
    (void)mallopt(M_TRIM_THRESHOLD, 256 << 20);
    for (;;) {
        uint32_t i = __atomic_fetch_add(&board->next, 1, __ATOMIC_RELAXED);

        if (i >= seeds_count) {
            exit(0);
        }
        board->results[i] = RESULT_FAILED; /* Until it has come through. */
        limit_time(seeds[i]);
        board->workers[i] = getpid();
        if (!run_seed(seeds[i], i % TWICE_STRIDE == 0)) {
            exit(1);
        }
        board->results[i] = RESULT_PASSED;
        board->workers[i] = 0;
    }
}

static pid_t
start_worker(void)
{
    pid_t pid = fork();

    if (pid == 0) {
        if (!freopen("/dev/null", "w", stderr)) {
            exit(3);
        }
        work();
    }
    if (pid < 0) {
        perror("sim: fork");
        exit(3);
    }
    return pid;
}

static void
print_worker_failure(pid_t worker)
{
    for (uint32_t i = 0; i < seeds_count; i++) {
        if (board->workers[i] == worker) {
            board->workers[i] = 0;
            name_failure(seeds[i]);
            fflush(stdout);
        }
    }
}

static void
run_all(unsigned jobs)
{
    int status;
    pid_t worker;

    for (unsigned i = 0; i < jobs; i++) {
        (void)start_worker(); /* Children are waited for by any pid. */
    }
    while ((worker = wait(&status)) > 0) {
        if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
            if (is_brief) {
                print_worker_failure(worker);
            }
            (void)start_worker(); /* It died of its seed: take the next. */
        }
    }
}

/* Runs further seeds in which both features of a rare pair are on. */
static void
run_rare_pairs(unsigned jobs)
{
    for (uint32_t added = 0; added < EXTRA_SEEDS_MAX; added += EXTRA_BATCH) {
        struct mu_sim_feature_choice own = choice;
        const uint64_t pair = mu_sim_feature_find_rare_pair(&board->pairs, pairs_min);

        own.on |= pair;
        if (pair == 0 || mu_sim_feature_resolve(&own) != 0) {
            return;
        }
        board->next = seeds_count;
        for (uint32_t i = 0; i < EXTRA_BATCH; i++) {
            const uint64_t seed = seeds[seeds_count - 1].seed + 1;

            add_seed(seed, NULL);
            seeds[seeds_count - 1].features = mu_sim_feature_draw(seed, own);
        }
        run_all(jobs);
    }
}

/* Runs a seed in a process of its own; 0 when it passes, else what kind of
 * failure it is. The story goes to 'path' if there is one. */
static int
run_alone(struct run run, uint32_t skipped_mask, const char *path, bool detail)
{
    int status;
    pid_t pid;

    fflush(stdout);
    pid = fork();
    if (pid == 0) {
        struct mu_sim *sim = make_run(run);
        bool has_passed;

        limit_time(run);
        sim->faults.skipped_mask = skipped_mask;
        if (path) {
            sim->story.file =
                strcmp(path, "-") == 0 ? stdout : fopen(path, "we");
            sim->story.has_detail = detail;
            if (!sim->story.file ||
                (sim->story.file != stdout && !freopen(path, "ae", stderr))) {
                exit(3);
            }
        } else if (!freopen("/dev/null", "w", stderr)) {
            exit(3);
        }
        has_passed = mu_sim_run(sim);
        board->faults_count = sim->faults.count;
        memcpy(board->failure, sim->failure, sizeof(board->failure));
        /* Failures of another kind have another status: "S1", "I6", ... */
        exit(has_passed ? 0
                        : 2 + (sim->failure[0] * 10 + sim->failure[1]) % 90);
    }
    if (pid < 0 || waitpid(pid, &status, 0) != pid) {
        return -1;
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* Leaves out every fault without which the seed still fails. */
static uint32_t
shrink(struct run run)
{
    uint32_t skipped = 0;
    int kind;

    board->faults_count = MU_SIM_FAULTS_MAX; /* Should it end in an assertion. */
    kind = run_alone(run, 0, NULL, false);
    for (uint32_t i = board->faults_count; i-- > 0;) {
        uint32_t tried = skipped | UINT32_C(1) << i;

        if (run_alone(run, tried, NULL, false) == kind) {
            skipped = tried;
        }
    }
    return skipped;
}

static void
print_tail(const char *path)
{
    FILE *file = fopen(path, "re");
    char line[1024];
    unsigned lines = 0;
    unsigned at = 0;

    if (!file) {
        return;
    }
    while (fgets(line, sizeof(line), file)) {
        lines++;
    }
    rewind(file);
    while (fgets(line, sizeof(line), file)) {
        if (++at + TAIL_LINES > lines) {
            fputs(line, stdout);
        }
    }
    fclose(file);
}

static void
print_commit(void)
{
    char line[64] = "unknown";
    FILE *pipe = popen("git -C " MU_SIM_SOURCE " describe --always --dirty "
                       "2>/dev/null",
                       "re");

    if (pipe) {
        if (!fgets(line, sizeof(line), pipe)) {
            memcpy(line, "unknown", 8);
        }
        pclose(pipe);
    }
    line[strcspn(line, "\n")] = 0;
    printf("commit %s", line);
}

static void
explain(struct run run)
{
    struct mu_sim_options options;
    uint32_t skipped = shrink(run);
    char path[64];

    mu_sim_draw_options(run.seed, run.features, &options);
    (void)mu_text_format(path, sizeof(path), "sim-%" PRIu64 ".story", run.seed);
    (void)run_alone(run, skipped, path, false); /* It is known to fail. */
    printf("---- seed %" PRIu64 ": %" PRIu32 " nodes (%s), %" PRIu32
           " faults of which %d matter, ",
           run.seed, options.nodes_count,
           mu_sim_votes_name(options.ring.votes.kind), board->faults_count,
           (int)board->faults_count - __builtin_popcount(skipped));
    print_commit();
    printf("\nthe end of %s:\n", path);
    print_tail(path);
    printf("again: sim --story --seeds %" PRIu64 " --features %s --skip %#" PRIx32 "\n----\n",
           run.seed, mu_sim_feature_format(run.features).text, skipped);
}

/* One line for a seed that fails, for many of them. */
static void
name_failure(struct run run)
{
    int status;

    memcpy(board->failure, "it aborts", sizeof("it aborts"));
    status = run_alone(run, 0, NULL, false);
    printf("%" PRIu64 ": %s (--features %s)\n", run.seed,
           status == 0 ? "another story the second time" : board->failure,
           mu_sim_feature_format(run.features).text);
}

/* Returns false if a run that must cover the pairs has compared too few previews. */
static bool
report_previews(void)
{
    uint32_t count_min = PREVIEWS_PER_PAIR * pairs_min;
    const uint32_t *counts = board->previews;
    uint32_t disruptive = counts[MU_CHECK_PREVIEW_DISRUPTIVE];

    printf("previews: %" PRIu32 " had to be exact, of which %" PRIu32 " had disruptions; %" PRIu32
           " met a new promotion score, of which %" PRIu32 " left the plan; %" PRIu32
           " met a race, of which %" PRIu32 " left the plan; %" PRIu32
           " were changed by a fault and %" PRIu32 " by a timer\n",
           counts[MU_CHECK_PREVIEW_HARMLESS] + disruptive, disruptive,
           counts[MU_CHECK_PREVIEW_SCORE_EXACT] + counts[MU_CHECK_PREVIEW_SCORE_LOST],
           counts[MU_CHECK_PREVIEW_SCORE_LOST],
           counts[MU_CHECK_PREVIEW_RACE_EXACT] + counts[MU_CHECK_PREVIEW_RACE_LOST],
           counts[MU_CHECK_PREVIEW_RACE_LOST], counts[MU_CHECK_PREVIEW_FAULT],
           counts[MU_CHECK_PREVIEW_TIMER]);
    if (disruptive < count_min) {
        printf("FAILED: fewer than %" PRIu32 " compared previews had disruptions; run more seeds\n",
               count_min);
    }
    return disruptive >= count_min;
}

static int
summarise(int64_t real_ms)
{
    uint32_t failed = 0;
    bool is_covered = (seeds_count == 1 && pairs_min == 0) ||
                      mu_sim_feature_report_pairs(&board->pairs, pairs_min);

    for (uint32_t i = 0; i < seeds_count; i++) {
        if (board->results[i] != RESULT_PASSED) {
            failed++;
            if (!is_brief && failed <= FAILURES_SHOWN_MAX) {
                explain(seeds[i]);
            }
        }
    }
    if (failed > 0) {
        printf("failed seeds:");
        for (uint32_t i = 0; i < seeds_count; i++) {
            if (board->results[i] != RESULT_PASSED) {
                printf(" %" PRIu64, seeds[i].seed);
            }
        }
        printf("\n");
    }
    is_covered &= report_previews();
    printf("%" PRIu32 " seeds in %.1f s: %.1f h of virtual time, %" PRIu64
           " events, %" PRIu64 " rings, %" PRIu64 " operations, %" PRIu64
           " shots, %" PRIu64 " expired leases, %" PRIu64 " configurations acknowledged, %" PRIu64
           " digests compared, %" PRIu64 " run twice; fingerprint %016" PRIx64 "\n",
           seeds_count, (double)real_ms / 1e3,
           (double)board->virtual_ms / 3.6e6, board->steps, board->rings,
           board->ops, board->shots, board->proofs, board->acked, board->digests,
           board->twice, board->fingerprint);
    printf("%" PRIu32 " passed, %" PRIu32 " failed\n", seeds_count - failed,
           failed + !is_covered);
    return failed > 0 || !is_covered ? 1 : 0;
}

static int64_t
real_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static const struct option long_options[] = {
    {"seeds", required_argument, NULL, 's'},
    {"file", required_argument, NULL, 'f'},
    {"shape", required_argument, NULL, 'p'},
    {"scene", required_argument, NULL, 'c'},
    {"with", required_argument, NULL, 'w'},
    {"without", required_argument, NULL, 'o'},
    {"features", required_argument, NULL, 'e'},
    {"pairs-min", required_argument, NULL, 'm'},
    {"jobs", required_argument, NULL, 'j'},
    {"skip", required_argument, NULL, 'k'},
    {"story", no_argument, NULL, 't'},
    {"detail", no_argument, NULL, 'd'},
    {"brief", no_argument, NULL, 'b'},
    {NULL, 0, NULL, 0},
};

/* Handles the options that select runs. Returns false for any other. */
static bool
select_runs(int option, const char *value)
{
    switch (option) {
    case 's':
        add_range(value);
        return true;
    case 'f':
        add_file(value);
        return true;
    case 'p':
        add_shape(value);
        return true;
    case 'w':
        choice.on |= parse_features(value);
        return true;
    case 'o':
        choice.off |= parse_features(value);
        return true;
    case 'e':
        choice.on |= parse_features(value);
        choice.off |= ~parse_features(value);
        return true;
    default:
        return false;
    }
}

int
main(int argc, char **argv)
{
    unsigned jobs = (unsigned)sysconf(_SC_NPROCESSORS_ONLN);
    uint32_t skipped = 0;
    const char *scene = NULL;
    bool has_story = false;
    bool has_detail = false;
    int64_t began_ms = real_ms();
    int option;

    seeds = calloc(SEEDS_MAX, sizeof(*seeds));
    board = mmap(NULL, sizeof(*board), PROT_READ | PROT_WRITE,
                 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    mu_assert(seeds);
    mu_assert(board != MAP_FAILED);
    while ((option = getopt_long(argc, argv, "", long_options, NULL)) != -1) {
        if (select_runs(option, optarg)) {
            continue;
        }
        switch (option) {
        case 'm':
            pairs_min = (uint32_t)strtoul(optarg, NULL, 10);
            break;
        case 'c':
            scene = optarg;
            break;
        case 'j':
            jobs = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 'k':
            skipped = (uint32_t)strtoul(optarg, NULL, 0);
            break;
        case 'd':
            has_detail = true;
            has_story = true;
            break;
        case 'b':
            is_brief = true;
            break;
        case 't':
            has_story = true;
            break;
        default:
            fprintf(stderr, "usage: sim [--jobs N] [--brief] [--seeds A-B]... "
                            "[--file FILE]... [--shape thousand] [--scene N] [--pairs-min N]\n"
                            "       sim --story|--detail --seeds N [--skip MASK]\n"
                            "Both take --with, --without or --features NAME[,NAME]...\n");
            return 2;
        }
    }
    choose_seeds(scene);
    if (has_story) {
        return seeds_count == 1 &&
                       run_alone(seeds[0], skipped, "-", has_detail) == 0
                   ? 0
                   : 1;
    }
    fflush(stdout);
    run_all(jobs > 0 ? jobs : 1);
    run_rare_pairs(jobs > 0 ? jobs : 1);
    return summarise(real_ms() - began_ms);
}
