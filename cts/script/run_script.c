/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plays scripts on the simulator and compares the story.
 *
 * A script is text: '#' begins a comment, a line that begins with two spaces
 * is what is expected of the command before it, everything else is a command.
 * Nothing is left to chance here. Times are in seconds after the newest
 * command that made something happen. With REWRITE=1 in the environment the
 * expectations are written anew instead of compared.
 *
 *   nodes N [two_node|lms|cloned|watchdog] [guards|stateless]
 *                          a cluster of N machines without power; what runs there
 *                          may run on all of them; each has a watchdog; each has
 *                          a guard, and 192.0.2.100 is a witness; p0 and p1 may run
 *                          twice in a split
 *   boot NODE...|all       they get power
 *   install NODE LEVEL     its next daemon announces that feature level; 0: the newest
 *   crashed NODE COUNT     its next daemon finds so many failures while loading
 *   configure NODE FILE    a client of the node asks for a configuration
 *   set NODE cluster|RESOURCE NAME VALUE
 *                          it asks for the same one with an option more: a
 *                          property, a meta attribute, or pcmk_... of a device
 *   revise NODE COUNT SIZE it makes so many revisions, each with SIZE bytes of padding
 *   agent NODE|all RESOURCE|all OP slow SECONDS|hang|fail [CODE]|missing|disks|ok
 *                          how such operations go from now on; the operation
 *                          "fence" means what a device does to power, or, with
 *                          "disks", to the disks of a node that runs on
 *   cut NODE...|all, kill NODE, freeze NODE, thaw NODE
 *                          power off; kill -9, stop and continue the daemon
 *   fence NODE TARGET [off|reboot]
 *                          a client of the node asks for a fencing
 *   unguard NODE SECONDS   kill -9 of its guard, which is away for so long
 *   leases                 shows what each node reports about its lease
 *   warnings               shows the reported split brains, postponements, unknown remote nodes
 *                          and saved jobs
 *   fencings               shows the fencing history
 *   unfenceable            shows a node whose last fencing has failed
 *   reconnect NODE         its daemon loses Corosync, and has it back at once
 *   kill-corosync NODE     its Corosync dies, and does not return
 *   damage NODE            its disk cannot be read any more
 *   disk NODE full|ok      its disk has no space for configurations; it has again
 *   force NODE             a client of the node asks for a forced start
 *   clearstate NODE TARGET it confirms that a node is off
 *   submit NODE            a client of the node submits a held job
 *   queue                  shows why no task can start, if none can
 *   drill NODE ORIGIN      it starts a live drill that puts a node in standby
 *   abort NODE             it aborts that drill
 *   fork                   the next forced start may lose revisions
 *   unwitness SECONDS      the witness is away for so long
 *   leave NODE, start NODE the daemon is asked to stop; it is started again
 *   leave NODE cluster     it is asked to stop as part of a shutdown of all nodes
 *   cleanup                all that has happened is forgotten
 *   score NODE RESOURCE N  its agent gives this instance a promotion score
 *   refresh RESOURCE NODE  what happened to one resource on one node
 *   split NODE...|all      these no longer hear the others; no node hears another
 *   heal                   all links work
 *   token SECONDS          daemons that start from now on read this token timeout
 *   contest                from now on nodes do not agree on a ring at once, and all
 *                          links seem to work
 *   die RESOURCE NODE      it dies by itself
 *   notice RESOURCE NODE   the daemon sees that one of its processes has exited
 *   degraded               shows the monitors whose result is "degraded"
 *   failures               shows the failures that are on record
 *   loops                  shows the crash loops that are on record
 *   untested               shows the nodes that are untested since a failure
 *   elapse SECONDS [TEXT]  shows what happens, or only the lines that contain the text
 *   messages SECONDS       waits, and shows how many messages were applied meanwhile
 *   settle [SECONDS]       waits, without showing, until nothing is to be done
 *   show                   shows what runs where, in truth
 *   held                   shows what is planned and would not be safe, and why
 *   locks                  shows what waits for a node that has left
 *   ticket TICKET grant|revoke|standby|activate [SECONDS]
 *                          with a lease that ends after so long; NAME=VALUE can follow
 *   await-grant            waits until the first ticket is granted, at most for a second
 *   clock NODE SECONDS     its wall clock is set forward, or back if negative
 *   fill NODE SECONDS      its disk is full for so long
 *   stall NODE SECONDS     its disk is slow for so long
 *   tickets                shows those of this site
 *   rest                   shows what a client that waits hears on each node
 *   members                shows in which view each member joined, and its coordinator
 *   record                 shows who changed the configuration last, and why
 *
 * script_remote.h has the commands for remote nodes.
 *
 * All checks of the simulator hold here as well. */

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "cts/script/script_remote.h"
#include "cts/sim/sim.h"
#include "job/lost.h"
#include "model/failure_mark.h"
#include "model/lease.h"
#include "node/core.h"
#include "replica/job_context.h"
#include "replica/removed.h"
#include "replica/safety.h"
#include "replica/state.h"
#include "sched/damper.h"
#include "show/fence_event.h"

enum { WORDS_MAX = 16, SCRIPT_SIZE_MAX = 1 << 20, SETTLE_S = 120 };

struct script {
    const char *path;
    char folder[512];
    char *config; /* The newest that was asked for. */
    struct mu_sim *sim;
    char *story; /* What has been told so far. */
    size_t story_size;
    size_t story_read; /* So much of it has been shown. */
    int64_t mark_us;   /* When something was made to happen. */
    FILE *out;         /* What the script looks like when played. */
    unsigned line;
};

static struct mu_sim_options calm = {
    .ring = {.detect_us_min = 300000, .detect_us_max = 300000},
};

static void
refuse(const struct script *script, const char *why)
{
    fprintf(stderr, "%s:%u: %s\n", script->path, script->line, why);
    exit(2);
}

static char *
read_file(const char *path, size_t *ret_size)
{
    FILE *file = fopen(path, "re");
    char *text = calloc(1, SCRIPT_SIZE_MAX);

    mu_assert(text);
    if (!file) {
        perror(path);
        exit(2);
    }
    *ret_size = fread(text, 1, SCRIPT_SIZE_MAX - 1, file);
    fclose(file);
    return text;
}

static uint32_t
node_of(const struct script *script, const char *word)
{
    if (word[0] == 'n' && word[1] >= '1' && word[1] <= '7' && !word[2] &&
        (uint32_t)(word[1] - '0') <= script->sim->options.nodes_count) {
        return (uint32_t)(word[1] - '0');
    }
    refuse(script, "a node is n1, n2, ...");
    return 0;
}

/* Returns 0 for "all". */
static uint32_t
node_or_all(const struct script *script, const char *word)
{
    return strcmp(word, "all") == 0 ? 0 : node_of(script, word);
}

static int64_t
seconds_of(const struct script *script, const char *word)
{
    char *end;
    double seconds = strtod(word, &end);

    if (*end || seconds < 0 || seconds > 1e6) {
        refuse(script, "this is no number of seconds");
    }
    return (int64_t)(seconds * 1e6);
}

/* Lines worth comparing: what people would see, not how it came about. */
static bool
is_shown(const char *text)
{
    static const char *const kinds[] = {
        "agent: ",  "loses power", "boots",  "daemon",   "client h",
        "is reset", "FAILED",      "evicts", "corosync", "proves",
    };

    if (strncmp(text, "agent: monitor", 14) == 0) {
        const char *rc = strrchr(text, ' ');

        return !strstr(text, " begins") && strcmp(rc, " 0") != 0 &&
               strcmp(rc, " 7") != 0;
    }
    for (unsigned i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (strncmp(text, kinds[i], strlen(kinds[i])) == 0) {
            return true;
        }
    }
    return strstr(text, " by itself") || mu_script_remote_is_shown(text);
}

/* Shows what was told since the last time; 'is_silent': forgets it. */
static void
show_story(struct script *script, const char *wanted)
{
    char *at;
    char *next;

    fflush(script->sim->story.file);
    for (at = script->story + script->story_read; *at; at = next) {
        double time_s;
        char who[8];
        int used = 0;

        next = strchr(at, '\n');
        mu_assert(next);
        *next++ = 0;
        if (wanted && sscanf(at, "%lf %7s %n", &time_s, who, &used) == 2 &&
            is_shown(at + used) && strstr(at + used, wanted)) {
            fprintf(script->out, "  +%.1f %s %s\n",
                    time_s - (double)script->mark_us / 1e6, who, at + used);
        }
    }
    script->story_read = (size_t)(at - script->story);
}

static bool
is_settled(const struct mu_sim *sim)
{
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        const struct mu_sim_node *self = &sim->nodes[node];

        if (self->is_powered && !self->is_ended &&
            (!self->core || mu_core_get_phase(self->core) != MU_CORE_ACTIVE ||
             !mu_core_is_idle(self->core))) {
            return false;
        }
    }
    return true;
}

static void
settle(struct script *script, int64_t limit_us)
{
    struct mu_sim *sim = script->sim;
    int64_t until_us = sim->world.now_us + limit_us;
    unsigned calm_count = 0;

    while (calm_count < 5 && sim->world.now_us < until_us && !sim->is_failed) {
        mu_sim_run_until(sim, sim->world.now_us + 200000);
        calm_count = is_settled(sim) ? calm_count + 1 : 0;
    }
    show_story(script, NULL);
    if (calm_count < 5) {
        fprintf(script->out, "  not settled\n");
    }
}

static void
show_truth(const struct script *script)
{
    const struct mu_sim *sim = script->sim;

    for (uint32_t i = 0; i < sim->agents.names_count; i++) {
        bool is_anywhere = false;

        for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
            const struct mu_sim_instance *instance =
                &sim->agents.instances[node][i];

            if (instance->is_active || instance->is_starting) {
                fprintf(script->out, "%s%s", is_anywhere ? ", " : "  ",
                        is_anywhere ? "" : sim->agents.names[i]);
                fprintf(script->out, "%s%s%s", is_anywhere ? "" : " on ",
                        sim->nodes[node].name,
                        instance->is_promoted ? " (promoted)"
                        : instance->is_active ? ""
                                              : " (starting)");
                is_anywhere = true;
            }
        }
        if (is_anywhere) {
            fprintf(script->out, "\n");
        }
    }
}

/* Returns the state as a member has it, or null while there is none. */
static const struct mu_state *
state_of_any(const struct mu_sim *sim)
{
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        const struct mu_core *core = sim->nodes[node].core;

        if (core && mu_core_get_phase(core) == MU_CORE_ACTIVE) {
            return mu_core_get_state(core);
        }
    }
    return NULL;
}

static void
show_record(const struct script *script)
{
    const struct mu_state *state = state_of_any(script->sim);
    const struct mu_revision *newest =
        state ? mu_revision_newest(state) : NULL;

    if (newest) {
        fprintf(script->out, "  configuration %" PRId64 " by %s%s%s\n",
                state->config_epoch, newest->author.user,
                *newest->author.message ? ": " : "", newest->author.message);
    }
}

static void
show_rest(const struct script *script)
{
    const struct mu_sim *sim = script->sim;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        const struct mu_core *core = sim->nodes[node].core;

        fprintf(script->out, "  n%" PRIu32 " %s\n", node,
                !core                      ? "is silent"
                : mu_core_is_at_rest(core) ? "is at rest"
                                           : "waits");
    }
}

static void
show_members(const struct script *script)
{
    for (uint32_t id = 1; id <= script->sim->options.nodes_count; id++) {
        const struct mu_core *core = script->sim->nodes[id].core;
        const struct mu_state_node *node =
            core ? mu_state_find_node(mu_core_get_state(core), id) : NULL;

        if (node) {
            fprintf(script->out, "  %s joined in view %" PRIu64 ", and follows n%" PRIu32 "\n",
                    node->name, node->joined_view, mu_core_get_coordinator(core));
        }
    }
}

static void
show_held(const struct script *script)
{
    const struct mu_state *state = state_of_any(script->sim);

    for (uint32_t i = 0; state && i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];
        struct mu_errbuf why;

        if (mu_safety_holds_back(state, action, &why)) {
            fprintf(script->out, "  %s %s on n%" PRIu32 ": %s\n",
                    mu_plan_word(action->task, action->op.name), action->op.resource,
                    action->node_id, why.text);
        }
    }
}

static void
show_locks(const struct script *script)
{
    const struct mu_state *state = state_of_any(script->sim);

    for (uint32_t i = 0; state && i < state->locks_count; i++) {
        const struct mu_state_lock *lock = &state->locks[i];

        fprintf(script->out, "  %s waits for n%" PRIu32 "\n", lock->resource,
                lock->node_id);
    }
}

static void
impair_disk(struct script *script, char **words)
{
    struct mu_sim_disk *disk = &script->sim->nodes[node_of(script, words[1])].disk;
    int64_t *until_us = strcmp(words[0], "fill") == 0 ? &disk->full_until_us : &disk->slow_until_us;

    *until_us = script->sim->world.now_us + seconds_of(script, words[2]);
}

static void
change_ticket(struct script *script, char **words, unsigned count)
{
    struct mu_sim *sim = script->sim;
    const struct mu_state *state = state_of_any(sim);
    const char *changes = words[2];

    if (count > 3 && state) {
        changes = mu_text_make(&sim->world.arena, "%s\nexpires=%lld", changes,
                               state->wall_ms / 1000 + strtoll(words[3], NULL, 10));
    }
    for (unsigned i = 4; i < count; i++) {
        changes = mu_text_make(&sim->world.arena, "%s\n%s", changes, words[i]);
    }
    mu_sim_client_ticket(sim, words[1], changes);
}

static void
await_grant(struct mu_sim *sim)
{
    for (unsigned i = 0; i < 10000; i++) {
        const struct mu_state *state = state_of_any(sim);

        if (state && state->tickets_count > 0 && state->tickets[0].is_granted) {
            return;
        }
        mu_sim_run_until(sim, sim->world.now_us + 100);
    }
}

static void
show_tickets(const struct script *script)
{
    const struct mu_state *state = state_of_any(script->sim);

    for (uint32_t i = 0; state && i < state->tickets_count; i++) {
        const struct mu_status_ticket *ticket = &state->tickets[i];

        fprintf(script->out, "  %s is %s%s\n", ticket->id,
                ticket->is_granted ? "granted" : "revoked",
                ticket->is_standby ? ", standby" : "");
    }
}

static void
show_leases(const struct script *script)
{
    const struct mu_state *state = state_of_any(script->sim);

    for (uint32_t i = 0; state && i < state->nodes_count; i++) {
        const char *lease = mu_state_get_attribute(&state->nodes[i], "#lease");

        fprintf(script->out, "  %s: %s\n", state->nodes[i].name, lease ? lease : "none");
    }
}

static void
show_queue(const struct script *script)
{
    const struct mu_state *state = state_of_any(script->sim);
    const char *why =
        state ? mu_job_context_make(state, NULL, state->wall_ms, &script->sim->world.arena).obstacle
              : NULL;

    fprintf(script->out, "  %s\n", why ? why : "tasks can start");
}

static void
show_warnings(const struct script *script)
{
    const struct mu_state *state = state_of_any(script->sim);

    for (uint32_t i = 0; state && i < state->members_count; i++) {
        const struct mu_state_node *node = mu_state_find_node(state, state->members[i].node_id);
        const struct mu_core *core = script->sim->nodes[node->id].core;
        const struct mu_core_splits *splits = core ? mu_core_get_splits(core) : NULL;
        const char *postponed = mu_state_get_attribute(node, MU_DAMPER_ATTRIBUTE);
        const char *strays = mu_state_get_attribute(node, MU_REMOVED_STRAYS_ATTRIBUTE);
        const char *jobs = mu_state_get_attribute(node, MU_JOB_LOST_ATTRIBUTE);

        for (uint32_t k = 0; splits && k < splits->count; k++) {
            fprintf(script->out, "  %s: split brain with n%" PRIu32 "%s\n", node->name,
                    splits->items[k].node_id, splits->items[k].needs_review ? ", degraded" : "");
        }
        if (postponed) {
            fprintf(script->out, "  %s: %s is postponed\n", node->name, postponed);
        }
        if (jobs) {
            fprintf(script->out, "  %s: saved jobs: %s\n", node->name, jobs);
        }
        if (strays) {
            fprintf(script->out, "  %s: unknown remote nodes: %s\n", node->name, strays);
        }
    }
}

static void
show_fencings(const struct script *script)
{
    static const char *const words[] = {"running", "pausing", "done", "cancelled"};
    const struct mu_state *state = state_of_any(script->sim);

    for (uint32_t i = 0; state && i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        const struct mu_state_node *target = mu_state_find_node(state, fence->target_id);

        fprintf(script->out, "  %s %s with %s: %s%s%s%s\n", fence->action,
                target ? target->name : "(removed)", fence->device, words[fence->state],
                fence->is_by_lease ? " by lease" : "", *fence->reason ? "; " : "", fence->reason);
    }
}

static void
show_unfenceable(const struct script *script)
{
    const struct mu_state *state = state_of_any(script->sim);
    const char *name = state ? mu_fence_event_find_failed_target(state) : NULL;

    fprintf(script->out, "  %s\n", name ? name : "none");
}

static void
show_degraded(const struct script *script)
{
    const struct mu_state *state = state_of_any(script->sim);
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    while (state && (row = mu_state_next_history(state, &cursor))) {
        if (row->rc == MU_RC_DEGRADED || row->rc == MU_RC_DEGRADED_PROMOTED) {
            fprintf(script->out, "  %s: %s\n", row->op.resource, row->exit_reason);
        }
    }
}

static void
show_failures(const struct script *script)
{
    const struct mu_state *state = state_of_any(script->sim);
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    while (state && (row = mu_state_next_history(state, &cursor))) {
        if (row->slot == MU_SLOT_FAILURE) {
            fprintf(script->out, "  %s of %s on n%" PRIu32 "\n", row->op.name, row->op.resource,
                    row->node_id);
        }
    }
}

static void
show_marks(const struct script *script, enum mu_failure_mark_kind kind)
{
    const struct mu_state *state = state_of_any(script->sim);

    for (uint32_t i = 0; state && i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        struct mu_failure_mark mark;
        uint32_t at = 0;

        while (mu_failure_mark_next(node->attributes, node->attributes_count, &at, &mark)) {
            if (mark.kind == kind && kind == MU_MARK_UNTESTED) {
                fprintf(script->out, "  %s on %s%s\n", mark.resource, node->name,
                        mark.until_ms > 0 ? ", expires" : "");
            } else if (mark.kind == kind && mark.is_loop && !mu_failure_mark_is_repaired(&mark)) {
                fprintf(script->out, "  %s on %s\n", mark.resource, node->name);
            }
        }
    }
}

static void
exit_notice(struct script *script, char **words)
{
    const struct mu_event event = {
        .type = MU_EVENT_CHECK,
        .check_resource = mu_arena_strdup(&script->sim->world.arena, words[1])};

    mu_sim_node_push(script->sim, node_of(script, words[2]), &event);
}

static void
make_nodes(struct script *script, char **words, unsigned count)
{
    struct mu_sim *sim = calloc(1, sizeof(*sim));

    mu_assert(sim);
    if (script->sim) {
        refuse(script, "there are nodes already");
    }
    sim->options = calm;
    sim->options.nodes_count = (uint32_t)strtoul(words[1], NULL, 10);
    if (count > 2 && strcmp(words[2], "two_node") == 0) {
        sim->options.ring.votes.kind = MU_SIM_QUORUM_TWO_NODE;
    }
    if (count > 2 && strcmp(words[2], "lms") == 0) {
        sim->options.ring.votes.kind = MU_SIM_QUORUM_LMS;
    }
    sim->options.is_cloned = count > 2 && strcmp(words[count - 1], "cloned") == 0;
    if (count > 2 && strcmp(words[2], "watchdog") == 0) {
        sim->options.watchdog_ms = 10000;
    }
    sim->options.has_guards = strcmp(words[count - 1], "guards") == 0;
    if (strcmp(words[count - 1], "stateless") == 0) {
        sim->options.features |= 1U << MU_SIM_STATELESS;
    }
    if (sim->options.nodes_count < 1 ||
        sim->options.nodes_count > MU_SIM_NODES_MAX) {
        refuse(script, "1 to 7 nodes");
    }
    sim->agents.duration_us_max = 40000;
    sim->story.file = open_memstream(&script->story, &script->story_size);
    mu_assert(sim->story.file);
    fflush(sim->story.file);
    script->sim = sim;
    mu_sim_init(sim);
}

static void
config_send(const struct script *script, uint32_t node)
{
    struct mu_sim *sim = script->sim;
    size_t size = strlen(script->config);

    mu_sim_client_configure(
        sim, node,
        (struct mu_span){mu_arena_copy(&sim->world.arena, script->config, size),
                         size});
}

static void
configure(struct script *script, char **words)
{
    char path[1024];
    size_t size;

    (void)mu_text_format(path, sizeof(path), "%s/%s", script->folder, words[2]);
    free(script->config);
    script->config = read_file(path, &size);
    config_send(script, node_of(script, words[1]));
}

/* Writes 'text' with 'value' as the value of the option 'name', if it has one
 * between 'at' and 'end'; or returns false. */
static bool
value_replace(FILE *out, const char *text, const char *at, const char *end,
              char **option)
{
    const char *value = option[1];
    char pair[128];

    (void)mu_text_format(pair, sizeof(pair), "name=\"%s\" value=\"",
                         option[0]);
    at = strstr(at, pair);
    if (!at || at > end) {
        return false;
    }
    at += strlen(pair);
    fprintf(out, "%.*s%s%s", (int)(at - text), text, value, strchr(at, '"'));
    return true;
}

/* Sets an option of the cluster, or of the primitive that words[2] names. */
static void
set_option(struct script *script, char **words)
{
    bool is_cluster = strcmp(words[2], "cluster") == 0;
    const char *block = is_cluster                           ? NULL
                        : strncmp(words[3], "pcmk_", 5) == 0 ? "instance"
                                                             : "meta";
    char tag[128];
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    const char *at;

    mu_assert(out);
    (void)mu_text_format(tag, sizeof(tag), "<primitive id=\"%s\"", words[2]);
    at = script->config ? strstr(script->config, is_cluster
                                                     ? "<cluster_property_set"
                                                     : tag)
                        : NULL;
    at = at ? strchr(at, '>') : NULL;
    if (!at) {
        refuse(script, "the configuration has no such thing");
        return;
    }
    if (!value_replace(out, script->config, at,
                       strstr(at, is_cluster ? "</cluster_property_set"
                                             : "</primitive"),
                       words + 3)) {
        fprintf(out, "%.*s>", (int)(at - script->config), script->config);
        if (block) {
            fprintf(out, "<%s_attributes id=\"set-%u\">", block, script->line);
        }
        fprintf(out,
                "<nvpair id=\"set-%u-pair\" name=\"%s\" value=\"%s\"/>",
                script->line, words[3], words[4]);
        if (block) {
            fprintf(out, "</%s_attributes>", block);
        }
        fputs(at + 1, out);
    }
    fclose(out);
    free(script->config);
    script->config = text;
    config_send(script, node_of(script, words[1]));
}

static void
revise(struct script *script, char **words)
{
    size_t size = strtoul(words[3], NULL, 10);
    char *value = calloc(1, size + 1);
    char cluster[] = "cluster";
    char timeouts[2][4] = {"61s", "62s"};

    mu_assert(value);
    memset(value, 'x', size);
    set_option(script, (char *[]){words[0], words[1], cluster, (char[]){"padding"}, value});
    /* A change to an unknown property counts as an agent's, which the log drops early. */
    for (unsigned long left = strtoul(words[2], NULL, 10); left > 1; left--) {
        settle(script, (int64_t)SETTLE_S * 1000000);
        set_option(script, (char *[]){words[0], words[1], cluster, (char[]){"stonith-timeout"},
                                      timeouts[left % 2]});
    }
    settle(script, (int64_t)SETTLE_S * 1000000);
    free(value);
}

static void
set_agent(struct script *script, char **words, unsigned count)
{
    struct mu_sim *sim = script->sim;
    struct mu_sim_trouble trouble = {
        .until_us = INT64_MAX,
        .node = node_or_all(script, words[1]),
        .resource = strcmp(words[2], "all") == 0
                        ? UINT32_MAX
                        : mu_sim_agent_resource(sim, words[2]),
    };

    (void)mu_text_format(trouble.op_name, sizeof(trouble.op_name), "%s",
                         words[3]);
    if (strcmp(words[4], "slow") == 0 && count > 5) {
        trouble.kind = MU_SIM_TROUBLE_SLOW;
        trouble.duration_us = seconds_of(script, words[5]);
    } else if (strcmp(words[4], "hang") == 0) {
        trouble.kind = MU_SIM_TROUBLE_HANG;
    } else if (strcmp(words[4], "missing") == 0) {
        trouble.kind = MU_SIM_TROUBLE_MISSING;
    } else if (strcmp(words[4], "fail") == 0) {
        trouble.kind = MU_SIM_TROUBLE_FAIL;
        trouble.rc = count > 5 ? (int32_t)strtol(words[5], NULL, 10) : 0;
    } else if (strcmp(words[4], "disks") == 0) {
        trouble.kind = MU_SIM_TROUBLE_DISKS;
    } else if (strcmp(words[4], "ok") == 0) {
        mu_sim_agent_heal(sim);
        return;
    } else {
        refuse(script, "an agent is slow SECONDS, hangs, fails, takes disks or is ok");
    }
    mu_sim_agent_trouble(sim, &trouble);
}

static void
set_links(struct script *script, char **words, unsigned count)
{
    struct mu_sim *sim = script->sim;
    const bool is_total = count == 2 && strcmp(words[1], "all") == 0;
    uint32_t mask = 0;

    for (unsigned i = 1; !is_total && i < count; i++) {
        mask |= UINT32_C(1) << node_of(script, words[i]);
    }
    for (uint32_t a = 1; a <= sim->options.nodes_count; a++) {
        for (uint32_t b = 1; b <= sim->options.nodes_count; b++) {
            mu_sim_ring_link(sim, a, b, is_total ? a == b : (mask >> a & 1) == (mask >> b & 1));
        }
    }
}

static void
switch_power(struct script *script, char **words, unsigned count,
             void (*action)(struct mu_sim *, uint32_t))
{
    struct mu_sim *sim = script->sim;

    for (unsigned i = 1; i < count; i++) {
        uint32_t only = node_or_all(script, words[i]);

        for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
            if (only == 0 || only == node) {
                action(sim, node);
            }
        }
    }
}

static void
clean(struct script *script)
{
    script->sim->clients.has_cleaned = false;
    mu_sim_client_clean(script->sim);
}

static bool
is_command(char **words, unsigned count, const char *name, unsigned least)
{
    return strcmp(words[0], name) == 0 && count >= least;
}

/* Performs a command that changes the job table. Returns false if 'words' are none. */
static bool
entry_submit(struct script *script, char **words, unsigned count)
{
    static const struct mu_job_entry job = {
        .type = MU_JOB_ENTRY_SUBMIT,
        .job = {.user = "alice", .name = "held", .series = "", .parts = 1, .is_held = true}};

    if (is_command(words, count, "submit", 2)) {
        mu_sim_procedure_submit(script->sim, node_of(script, words[1]), &job);
    } else if (is_command(words, count, "drill", 3)) {
        mu_sim_drill_start(script->sim, node_of(script, words[1]), node_of(script, words[2]));
    } else if (is_command(words, count, "abort", 2)) {
        mu_sim_drill_abort(script->sim, node_of(script, words[1]));
    } else {
        return false;
    }
    return true;
}

/* Commands that make something happen. */
static bool
act(struct script *script, char **words, unsigned count)
{
    struct mu_sim *sim = script->sim;

    script->mark_us = sim->world.now_us;
    if (is_command(words, count, "boot", 2)) {
        switch_power(script, words, count, mu_sim_node_power_on);
    } else if (is_command(words, count, "configure", 3)) {
        configure(script, words);
    } else if (is_command(words, count, "set", 5)) {
        set_option(script, words);
    } else if (is_command(words, count, "agent", 5)) {
        set_agent(script, words, count);
    } else if (is_command(words, count, "cut", 2)) {
        switch_power(script, words, count, mu_sim_node_power_off);
    } else if (is_command(words, count, "install", 3)) {
        sim->nodes[node_of(script, words[1])].feature_level = (uint32_t)strtoul(words[2], NULL, 10);
    } else if (is_command(words, count, "crashed", 3)) {
        sim->nodes[node_of(script, words[1])].crashes_count = (uint32_t)strtoul(words[2], NULL, 10);
    } else if (is_command(words, count, "damage", 2)) {
        mu_sim_disk_damage(sim, node_of(script, words[1]));
    } else if (is_command(words, count, "disk", 3)) {
        sim->nodes[node_of(script, words[1])].disk.full_until_us =
            strcmp(words[2], "full") == 0 ? INT64_MAX : 0;
    } else if (is_command(words, count, "force", 2)) {
        (void)mu_sim_client_ask(sim, node_of(script, words[1]),
                                &(struct mu_event){.request.type = MU_REQUEST_FORCE_START});
    } else if (is_command(words, count, "kill", 2)) {
        mu_sim_node_kill(sim, node_of(script, words[1]));
    } else if (is_command(words, count, "fence", 3)) {
        mu_sim_client_fence(sim, node_of(script, words[1]), node_of(script, words[2]),
                            count > 3 ? words[3] : NULL);
    } else if (is_command(words, count, "unguard", 3)) {
        mu_sim_guard_kill(sim, node_of(script, words[1]), seconds_of(script, words[2]));
    } else if (is_command(words, count, "reconnect", 2)) {
        mu_sim_node_reconnect(sim, node_of(script, words[1]));
    } else if (is_command(words, count, "kill-corosync", 2)) {
        mu_sim_ring_stop(sim, node_of(script, words[1]), false);
    } else if (is_command(words, count, "freeze", 2)) {
        mu_sim_node_freeze(sim, node_of(script, words[1]));
    } else if (is_command(words, count, "thaw", 2)) {
        mu_sim_node_thaw(sim, node_of(script, words[1]));
    } else if (is_command(words, count, "leave", 2)) {
        const struct mu_event leave = {.type = MU_EVENT_SHUTDOWN, .is_cluster_shutdown = count > 2};

        mu_sim_node_push(sim, node_of(script, words[1]), &leave);
    } else if (is_command(words, count, "start", 2)) {
        mu_sim_node_start(sim, node_of(script, words[1]));
    } else if (is_command(words, count, "split", 2) ||
               is_command(words, count, "heal", 1)) {
        set_links(script, words, count);
    } else if (is_command(words, count, "token", 2)) {
        sim->options.token_ms = 1000 * (uint32_t)strtoul(words[1], NULL, 10);
    } else if (is_command(words, count, "contest", 1)) {
        script->sim->ring.options.is_contested = true;
    } else if (is_command(words, count, "die", 3)) {
        mu_sim_agent_die(sim, node_of(script, words[2]),
                         mu_sim_agent_resource(sim, words[1]));
    } else if (is_command(words, count, "notice", 3)) {
        exit_notice(script, words);
    } else if (is_command(words, count, "cleanup", 1)) {
        clean(script);
    } else if (is_command(words, count, "refresh", 3)) {
        mu_sim_client_refresh(sim, words[1], node_of(script, words[2]));
    } else if (is_command(words, count, "score", 4)) {
        mu_sim_client_score(sim, node_of(script, words[1]), words[2],
                            (uint32_t)strtoul(words[3], NULL, 10));
    } else if (is_command(words, count, "clock", 3)) {
        sim->nodes[node_of(script, words[1])].wall_skew_ms += strtoll(words[2], NULL, 10) * 1000;
    } else if (is_command(words, count, "ticket", 3)) {
        change_ticket(script, words, count);
    } else if (is_command(words, count, "clearstate", 3)) {
        (void)mu_sim_client_ask(
            sim, node_of(script, words[1]),
            &(struct mu_event){.request = {.type = MU_REQUEST_CONFIRM,
                                           .node = mu_arena_strdup(&sim->world.arena, words[2])}});
    } else if (is_command(words, count, "fill", 3) || is_command(words, count, "stall", 3)) {
        impair_disk(script, words);
    } else {
        return entry_submit(script, words, count) || mu_script_remote_act(sim, words, count);
    }
    return true;
}

static void
time_advance(struct script *script, const char *seconds)
{
    mu_sim_run_until(script->sim, script->sim->world.now_us + seconds_of(script, seconds));
}

static void
show_messages(struct script *script, const char *seconds)
{
    const struct mu_state *state = state_of_any(script->sim);
    uint64_t before;

    mu_assert(state);
    before = state->position;
    time_advance(script, seconds);
    state = state_of_any(script->sim);
    mu_assert(state);
    fprintf(script->out, "  %" PRIu64 "\n", state->position - before);
}

static void
show_changed(struct script *script)
{
    fprintf(script->out, "  %s\n", script->sim->nodes[1].has_changed ? "yes" : "no");
    script->sim->nodes[1].has_changed = false;
}

static void
play_line(struct script *script, char *line)
{
    char *words[WORDS_MAX];
    unsigned count = 0;
    char *save = NULL;

    for (char *word = strtok_r(line, " \t", &save); word && count < WORDS_MAX;
         word = strtok_r(NULL, " \t", &save)) {
        words[count++] = word;
    }
    if (count == 0) {
        return;
    }
    if (is_command(words, count, "nodes", 2)) {
        make_nodes(script, words, count);
        return;
    }
    if (!script->sim) {
        refuse(script, "begin with 'nodes N'");
    }
    if (is_command(words, count, "elapse", 2)) {
        time_advance(script, words[1]);
        show_story(script, count > 2 ? words[2] : "");
    } else if (is_command(words, count, "messages", 2)) {
        show_messages(script, words[1]);
    } else if (is_command(words, count, "settle", 1)) {
        settle(script, count > 1 ? seconds_of(script, words[1])
                                 : (int64_t)SETTLE_S * 1000000);
    } else if (is_command(words, count, "show", 1)) {
        show_truth(script);
    } else if (is_command(words, count, "rest", 1)) {
        show_rest(script);
    } else if (is_command(words, count, "members", 1)) {
        show_members(script);
    } else if (is_command(words, count, "held", 1)) {
        show_held(script);
    } else if (is_command(words, count, "locks", 1)) {
        show_locks(script);
    } else if (is_command(words, count, "await-grant", 1)) {
        await_grant(script->sim);
    } else if (is_command(words, count, "tickets", 1)) {
        show_tickets(script);
    } else if (is_command(words, count, "leases", 1)) {
        show_leases(script);
    } else if (is_command(words, count, "warnings", 1)) {
        show_warnings(script);
    } else if (is_command(words, count, "queue", 1)) {
        show_queue(script);
    } else if (is_command(words, count, "fork", 1)) {
        mu_sim_survivor_fork(script->sim);
    } else if (is_command(words, count, "unwitness", 2)) {
        mu_sim_guard_kill(script->sim, MU_SIM_WITNESS, seconds_of(script, words[1]));
    } else if (is_command(words, count, "revise", 4)) {
        revise(script, words);
    } else if (is_command(words, count, "fencings", 1)) {
        show_fencings(script);
    } else if (is_command(words, count, "unfenceable", 1)) {
        show_unfenceable(script);
    } else if (is_command(words, count, "degraded", 1)) {
        show_degraded(script);
    } else if (is_command(words, count, "failures", 1)) {
        show_failures(script);
    } else if (is_command(words, count, "loops", 1)) {
        show_marks(script, MU_MARK_SERIES);
    } else if (is_command(words, count, "untested", 1)) {
        show_marks(script, MU_MARK_UNTESTED);
    } else if (is_command(words, count, "record", 1)) {
        show_record(script);
    } else if (is_command(words, count, "changed", 1)) {
        show_changed(script);
    } else if (is_command(words, count, "machines", 1)) {
        mu_script_remote_show(script->sim, state_of_any(script->sim), script->out);
    } else if (!act(script, words, count)) {
        refuse(script, "what is this command?");
    }
    if (script->sim->is_failed) {
        fprintf(script->out, "  FAILED: %s\n", script->sim->failure);
    }
}

/* Plays 'text' and returns what it should look like. */
static char *
play(struct script *script, char *text)
{
    char *result;
    size_t result_size;
    char *save = NULL;

    script->out = open_memstream(&result, &result_size);
    mu_assert(script->out);
    for (char *line = text; line && *line; line = save) {
        script->line++;
        save = strchr(line, '\n');
        if (save) {
            *save++ = 0;
        }
        if (strncmp(line, "  ", 2) == 0) {
            continue; /* Expected; told anew. */
        }
        fprintf(script->out, "%s\n", line);
        if (line[0] != '#') {
            play_line(script, line);
        }
    }
    fclose(script->out);
    return result;
}

static void
print_difference(const char *path, const char *expected, const char *told)
{
    char name[] = "/tmp/muster-script-XXXXXX";
    char command[1200];
    int fd = mkstemp(name);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "w");

    (void)expected;
    if (!file) {
        return;
    }
    fputs(told, file);
    fclose(file);
    (void)mu_text_format(command, sizeof(command), "diff -u '%s' '%s'", path,
                         name);
    fflush(stdout);
    if (system(command) < 0) {
        perror("diff");
    }
    remove(name);
}

static bool
run(const char *path)
{
    struct script script = {.path = path};
    size_t size;
    char *expected = read_file(path, &size);
    char *text = read_file(path, &size);
    const char *slash = strrchr(path, '/');
    char *told;
    bool is_same;

    (void)mu_text_format(script.folder, sizeof(script.folder), "%.*s",
                         slash ? (int)(slash - path) : 1, slash ? path : ".");
    told = play(&script, text);
    is_same = strcmp(told, expected) == 0;
    if (!is_same && getenv("REWRITE")) {
        FILE *file = fopen(path, "we");

        mu_assert(file);
        fputs(told, file);
        fclose(file);
    } else if (!is_same) {
        print_difference(path, expected, told);
    }
    if (script.sim) {
        fclose(script.sim->story.file);
        mu_sim_done(script.sim);
        free(script.sim);
        free(script.story);
    }
    free(script.config);
    free(told);
    free(text);
    free(expected);
    printf("%s %s\n", is_same ? "ok" : "FAIL", path);
    return is_same;
}

static int
is_script(const struct dirent *entry)
{
    const char *dot = strrchr(entry->d_name, '.');

    return dot && strcmp(dot, ".txt") == 0;
}

/* Without arguments all scripts of the tree are played. */
int
main(int argc, char **argv)
{
    unsigned played = 0;
    unsigned passed = 0;
    struct dirent **entries = NULL;
    int count = argc > 1
                    ? 0
                    : scandir(MU_SCRIPT_FOLDER, &entries, is_script, alphasort);

    for (int i = 0; i < count; i++) {
        char path[1024];

        (void)mu_text_format(path, sizeof(path), "%s/%s", MU_SCRIPT_FOLDER,
                             entries[i]->d_name);
        passed += run(path);
        played++;
        free(entries[i]);
    }
    free(entries);
    for (int i = 1; i < argc; i++) {
        passed += run(argv[i]);
        played++;
    }
    printf("%u passed, %u failed\n", passed, played - passed);
    return played > 0 && passed == played ? 0 : 1;
}
