/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "base/array.h"
#include "base/size.h"
#include "daemon/services/pcmk_files.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "doc/doc.h"
#include "replica/body.h"
#include "replica/state.h"
#include "show/show.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/pcmk_disk.h"
#include "sys/spawn.h"
#include "wire/msg.h"

enum {
    CIB_WRITER = 0,
    INPUT_WRITER = 1,
    WRITERS_COUNT = 2,
    INPUTS_MAX = 16, /* More inputs than these, or their size, are left out while a writer runs. */
    INPUTS_SIZE_MAX = 16 << 20,
    REAP_MS = 200, /* Also the time for which a file waits for the actions of a plan. */
    WRITER_SECONDS_MAX = 120,
    WRITER_PRIORITY = 10,
    EXIT_WAIT_MS = 3000,
    EXIT_PAUSE_US = 5000,
};
#define ARENA_SIZE_MAX MU_SIZE_GIB(4)

/* A copy of the state is cheaper than a fork, which would delay the plan. */
struct input {
    unsigned char *copy; /* The encoded state, on the heap. */
    size_t size;
    struct mu_status_context context;
    uint32_t number;
};

struct mu_pcmk_files {
    const struct mu_core *core;
    struct mu_loop_timer timer;
    pid_t writers[WRITERS_COUNT];    /* 0: free. */
    struct mu_digest digest;         /* The digest of the configuration in cib.xml. */
    int64_t epoch;                   /* The epoch of the configuration in cib.xml. */
    struct input inputs[INPUTS_MAX]; /* Not yet given to a writer. */
    size_t inputs_count;
    size_t inputs_size;
    uint32_t next_input;
    int cib_error; /* The last results, so that each is logged once. */
    int input_error;
    bool has_plan;       /* The current step has sent a plan, */
    bool has_actions;    /* and the plan has actions. */
    uint64_t open_plan;  /* The saved plan whose end is not logged; 0: none. */
    uint32_t open_input; /* The number of its input. */
};

/* Like Pacemaker's, cib.xml has nothing that changes between configurations. */
static struct mu_span
status_strip(struct mu_arena *arena, struct mu_span xml)
{
    static const char *const names[] = {"execution-date", "dc-uuid", "have-quorum",
                                        "no-quorum-panic"};
    struct mu_errbuf err = {0};
    struct mu_text_buffer text;
    struct mu_doc_element *root;
    struct mu_doc *doc;

    if (mu_doc_parse(xml, &doc, &err) < 0) {
        return xml;
    }
    root = mu_doc_edit(doc, mu_doc_root(doc));
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        mu_doc_unset(root, names[i]);
    }
    mu_doc_set(root, "num_updates", "0");
    (void)mu_doc_add(root, "status");
    mu_text_buffer_init(&text, arena);
    mu_doc_write_file(doc, &text);
    mu_doc_free(doc);
    return (struct mu_span){(const unsigned char *)text.data, text.length};
}

static struct mu_status_context
context_make(const struct mu_pcmk_files *files)
{
    return (struct mu_status_context){
        .state = mu_core_get_state(files->core),
        .phase = mu_core_get_phase(files->core),
        .coordinator = mu_core_get_coordinator(files->core),
        .is_quorate = mu_core_is_quorate(files->core),
        .wall_ms = mu_clock_wall_ms(),
    };
}

static int
input_write(const struct input *input)
{
    struct mu_status_context context = input->context;
    struct mu_span xml = {0};
    struct mu_arena arenas[3];
    struct mu_state state;
    int error;

    for (size_t i = 0; i < MU_COUNT(arenas); i++) {
        mu_arena_init(&arenas[i], ARENA_SIZE_MAX);
    }
    mu_state_init(&state, &arenas[0], &arenas[1]);
    error = mu_state_decode(&state, (struct mu_span){input->copy, input->size});
    if (!error) {
        context.state = &state;
        context.snapshot =
            mu_state_make_snapshot(&state, context.coordinator, context.wall_ms, &arenas[2]);
        json_decref(mu_show_cib_apart(&context, true, &arenas[2], &xml));
        error = mu_pcmk_disk_write_pe_input(MU_PCMK_DISK_TOP, input->number, xml);
    }
    for (size_t i = 0; i < MU_COUNT(arenas); i++) {
        mu_arena_done(&arenas[i]);
    }
    return error;
}

/* Runs in the child. Returns its exit status: 0, an errno, or
 * MU_PCMK_DISK_FOUND. */
static int
writer_run(const struct mu_pcmk_files *files, size_t writer)
{
    const struct mu_status_context context = context_make(files);
    struct mu_span xml = {0};
    struct mu_arena arena;
    int error = 0;

    if (writer == INPUT_WRITER) {
        for (size_t i = 0; !error && i < files->inputs_count; i++) {
            error = input_write(&files->inputs[i]);
        }
        return abs(error);
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    json_decref(mu_show_cib_apart(&context, false, &arena, &xml));
    return abs(mu_pcmk_disk_write_cib(MU_PCMK_DISK_TOP, status_strip(&arena, xml)));
}

static void
result_log(struct mu_pcmk_files *files, size_t writer, int result)
{
    int *last = writer == CIB_WRITER ? &files->cib_error : &files->input_error;

    if (result == MU_PCMK_DISK_FOUND) {
        mu_log(MU_TRACE_WARNING,
               "another program, such as \"pcs config restore\", has replaced "
               "cib.xml, which Muster does not read; to use that "
               "configuration, run \"muster configure load replace "
               "%s/cib/cib.xml.found\"",
               MU_PCMK_DISK_TOP);
    } else if (result && result != *last) {
        mu_log(MU_TRACE_WARNING, "cannot write %s: %s; %s",
               writer == CIB_WRITER ? MU_PCMK_DISK_TOP "/cib/cib.xml"
                                    : "to " MU_PCMK_DISK_TOP "/pengine",
               result == ENOEXEC ? "bzip2 is missing or has failed" : strerror(result),
               writer == CIB_WRITER ? "until this is fixed, \"pcs config backup\" saves an "
                                      "outdated configuration"
                                    : "to disable saving scheduler inputs, set "
                                      "pe-input-series-max=0");
    }
    *last = result;
}

static void
timer_arm(struct mu_pcmk_files *files)
{
    if (files->timer.deadline.ms == INT64_MAX) {
        mu_loop_timer_arm(&files->timer, mu_instant_after(mu_clock_now(), REAP_MS));
    }
}

static void
writer_start(struct mu_pcmk_files *files, size_t writer)
{
    pid_t pid =
        mu_spawn_fork_confined((struct mu_spawn_worker){.name = "muster-files",
                                                        .timeout_s = WRITER_SECONDS_MAX,
                                                        .options.niceness = WRITER_PRIORITY});

    if (pid == 0) {
        _exit(writer_run(files, writer));
    }
    if (pid < 0) {
        result_log(files, writer, -pid);
        return;
    }
    files->writers[writer] = pid;
    timer_arm(files);
}

/* Returns whether a writer is still running. */
static bool
writers_reap(struct mu_pcmk_files *files)
{
    bool is_running = false;

    for (size_t i = 0; i < WRITERS_COUNT; i++) {
        int status = 0;

        if (files->writers[i] && waitpid(files->writers[i], &status, WNOHANG) != 0) {
            files->writers[i] = 0;
            result_log(files, i, WIFEXITED(status) ? WEXITSTATUS(status) : ETIMEDOUT);
        }
        is_running |= files->writers[i] != 0;
    }
    return is_running;
}

static bool
is_cib_outdated(const struct mu_pcmk_files *files)
{
    const struct mu_state *state = mu_core_get_state(files->core);

    return state && state->config &&
           (state->config_epoch != files->epoch ||
            !mu_digest_is_equal(state->config_digest, files->digest));
}

static void
cib_update(struct mu_pcmk_files *files)
{
    const struct mu_state *state = mu_core_get_state(files->core);

    if (!files->writers[CIB_WRITER] && is_cib_outdated(files)) {
        files->epoch = state->config_epoch;
        files->digest = state->config_digest;
        writer_start(files, CIB_WRITER);
    }
}

static void
inputs_drop(struct mu_pcmk_files *files)
{
    while (files->inputs_count > 0) {
        free(files->inputs[--files->inputs_count].copy);
    }
    files->inputs_size = 0;
}

static void
inputs_flush(struct mu_pcmk_files *files)
{
    if (!files->writers[INPUT_WRITER] && files->inputs_count > 0) {
        writer_start(files, INPUT_WRITER);
        inputs_drop(files);
    }
}

static void
pe_input_save(struct mu_pcmk_files *files)
{
    const struct mu_state *state = mu_core_get_state(files->core);
    int64_t count_max = state->config ? state->config->options.inputs_max : 0;
    struct input *input = &files->inputs[files->inputs_count];
    struct mu_arena arena;
    struct mu_span encoded;

    if (count_max == 0 || files->inputs_count == INPUTS_MAX ||
        files->inputs_size > INPUTS_SIZE_MAX) {
        return;
    }
    if (count_max > 0 && files->next_input >= count_max) {
        files->next_input = 0;
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    encoded = mu_state_encode(state, &arena);
    *input =
        (struct input){malloc(encoded.size), encoded.size, context_make(files), files->next_input};
    mu_assert(input->copy);
    memcpy(input->copy, encoded.data, encoded.size);
    mu_arena_done(&arena);
    files->inputs_count++;
    files->inputs_size += input->size;
    timer_arm(files);
    /* "crm history" finds transitions by this form. */
    if (!files->input_error) {
        files->open_plan = state->plan_number + 1;
        files->open_input = files->next_input;
        mu_log(MU_TRACE_INFO,
               "pengine: calculated transition %llu, saving inputs in "
               "%s/pengine/pe-input-%u.bz2",
               (unsigned long long)files->open_plan, MU_PCMK_DISK_TOP, files->next_input);
    }
    files->next_input++;
}

/* "crm history" finds the end of a transition by this form, and its result by the last
 * "Complete" or "Stopped" in the line. */
static void
transition_end_log(struct mu_pcmk_files *files)
{
    const struct mu_state *state = mu_core_get_state(files->core);
    uint32_t finished = 0;

    if (state->plan_number == files->open_plan) {
        for (uint32_t i = 0; i < state->actions_count; i++) {
            finished +=
                state->actions[i].run == MU_RUN_DONE || state->actions[i].run == MU_RUN_FAILED;
        }
        mu_log(MU_TRACE_INFO,
               "crmd: Transition %llu (Complete=%u, Incomplete=%u, "
               "Source=%s/pengine/pe-input-%u.bz2): %s (for \"crm history\": the scheduler's "
               "plan %s)",
               (unsigned long long)files->open_plan, finished, state->actions_count - finished,
               MU_PCMK_DISK_TOP, files->open_input,
               finished == state->actions_count ? "Complete" : "Stopped",
               finished == state->actions_count ? "has finished"
                                                : "ended before all of its actions had finished");
    }
    files->open_plan = 0;
}

static void
on_timer(void *user)
{
    struct mu_pcmk_files *files = user;

    if (writers_reap(files)) {
        timer_arm(files);
    }
    cib_update(files);
    inputs_flush(files);
}

struct mu_pcmk_files *
mu_pcmk_files_new(struct mu_loop *loop, const struct mu_core *core)
{
    struct mu_pcmk_files *files = calloc(1, sizeof(*files));

    mu_assert(files);
    files->core = core;
    files->next_input = mu_pcmk_disk_next_input_number(MU_PCMK_DISK_TOP);
    mu_loop_timer_init(&files->timer, loop, on_timer, files);
    return files;
}

void
mu_pcmk_files_free(struct mu_pcmk_files *files)
{
    struct mu_instant end = mu_instant_after(mu_clock_now(), EXIT_WAIT_MS);

    if (!files) {
        return;
    }
    while (!mu_instant_is_due(end, mu_clock_now())) {
        bool is_running = writers_reap(files);

        cib_update(files);
        inputs_flush(files);
        if (!is_running && !files->writers[CIB_WRITER] && !files->writers[INPUT_WRITER]) {
            break;
        }
        (void)usleep(EXIT_PAUSE_US);
    }
    inputs_drop(files);
    mu_loop_timer_disarm(&files->timer);
    free(files);
}

void
mu_pcmk_files_track_effect(struct mu_pcmk_files *files, const struct mu_effect *effect)
{
    struct mu_body_decide decide = {0};
    struct mu_arena arena;
    struct mu_msg msg;

    if (effect->type != MU_EFFECT_SEND || effect->send.lane != MU_LANE_DECIDE ||
        mu_msg_decode(effect->send.bytes, &msg) < 0 || msg.type != MU_MSG_DECIDE ||
        msg.offset > 0) {
        return;
    }
    files->has_plan = true;
    if (msg.total > msg.body.size) {
        files->has_actions = true; /* It is the first part of a long plan. */
        return;
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    (void)mu_body_decode(&arena, msg.body, mu_body_decide, &decide);
    mu_arena_done(&arena);
    files->has_actions = decide.actions_count > 0;
}

void
mu_pcmk_files_update(struct mu_pcmk_files *files)
{
    if (files->open_plan &&
        (files->has_plan || (mu_core_get_state(files->core)->plan_number >= files->open_plan &&
                             mu_core_is_idle(files->core)))) {
        transition_end_log(files);
    }
    if (files->has_actions) {
        pe_input_save(files);
    }
    files->has_plan = false;
    files->has_actions = false;
    /* The copy must not delay the actions that a change causes. */
    if (is_cib_outdated(files) && mu_core_is_idle(files->core)) {
        cib_update(files);
    } else if (is_cib_outdated(files)) {
        timer_arm(files);
    }
}
