/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/pick.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "base/vec.h"

/* Parts of a whole that is left. */
enum { SHARE_ALL = 1 << 20 };

/* Whose needs found no place a moment ago need not be tried again: ten thousand that
 * wait for the same cost as much as a few. */
enum { VAIN_MAX = 32 };

struct pick {
    struct mu_job_scene *scene;
    struct mu_arena *arena;
    uint32_t max;
    MU_VEC(struct mu_job_entry) entries;
    uint32_t *queue_runs;      /* Per queue: in all, */
    uint32_t *queue_node_runs; /* and per queue and node. */
    const struct mu_job *vain[VAIN_MAX];
    uint32_t vain_count;
};

static struct mu_job_room *
room_find(const struct mu_job_node *node, const char *name)
{
    for (uint32_t i = 0; i < node->rooms_count; i++) {
        if (mu_text_equal(node->rooms[i].name, name)) {
            return &node->rooms[i];
        }
    }
    return NULL;
}

static uint32_t
queue_find(const struct mu_job_scene *scene, const char *name)
{
    uint32_t i = 0;

    while (i < scene->queues_count && strcmp(scene->queues[i].name, name) != 0) {
        i++;
    }
    return i;
}

static uint32_t
node_find(const struct mu_job_scene *scene, uint32_t id)
{
    uint32_t i = 0;

    while (i < scene->nodes_count && scene->nodes[i].id != id) {
        i++;
    }
    return i;
}

/* The smallest share of anything needed that would be left; below 0: no room. */
static int64_t
share_left(const struct mu_job_node *node, const struct mu_job *job)
{
    int64_t least = SHARE_ALL;

    for (uint32_t i = 0; i < job->needs_count; i++) {
        const struct mu_job_need *need = &job->needs[i];
        const struct mu_job_room *room = room_find(node, need->name);
        int64_t left;

        if (need->amount == 0) {
            continue;
        }
        if (!room || room->capacity <= 0 || room->left < need->amount) {
            return -1;
        }
        left = (int64_t)(room->left - need->amount) * SHARE_ALL / room->capacity;
        least = left < least ? left : least;
    }
    return least;
}

static bool
has_resource(const struct mu_job_node *node, const char *resource)
{
    for (uint32_t i = 0; i < node->resources_count; i++) {
        if (strcmp(node->resources[i], resource) == 0) {
            return true;
        }
    }
    return false;
}

static bool
has_refused(const struct mu_job_node *node, const struct mu_job *job)
{
    for (uint32_t i = 0; i < job->refused_count; i++) {
        if (job->refused[i] == node->id) {
            return true;
        }
    }
    return false;
}

/* Whether a job may be there at all, whatever is free. */
static bool
is_asked_for(const struct mu_job_node *node, const struct mu_job *job)
{
    return !has_refused(node, job) &&
           (!*job->node || strcmp(job->node, node->name) == 0) &&
           (!*job->resource || has_resource(node, job->resource));
}

/* Whether a node would have room if it ran nothing else. What one that is away has is not
 * always known. */
static bool
is_large_enough(const struct mu_job_node *node, const struct mu_job *job)
{
    for (uint32_t i = 0; i < job->needs_count; i++) {
        const struct mu_job_room *room = room_find(node, job->needs[i].name);

        if (room ? room->capacity < job->needs[i].amount
                 : job->needs[i].amount > 0 && !node->obstacle) {
            return false;
        }
    }
    return true;
}

/* Whether nodes have refused the job, and no other can ever take it. */
static bool
is_hopeless(const struct mu_job_scene *scene, const struct mu_job *job)
{
    for (uint32_t i = 0; job->refused_count > 0 && i < scene->nodes_count; i++) {
        if (is_asked_for(&scene->nodes[i], job) &&
            is_large_enough(&scene->nodes[i], job)) {
            return false;
        }
    }
    return job->refused_count > 0;
}

/* Why no part of 'job' may be begun, wherever there is room; null: nothing. */
static const char *
job_obstacle(const struct mu_job_scene *scene, const struct mu_job *job,
             struct mu_arena *arena)
{
    const struct mu_job *before;
    char moment[MU_TIME_SIZE];

    if (job->is_held) {
        return mu_text_make(arena,
                            "held; run \"muster job release %llu\" to "
                            "release it",
                            (unsigned long long)job->id);
    }
    if (job->after_count > 0) {
        before = mu_job_table_find(scene->jobs, job->after[0]);
        return mu_text_make(arena,
                            before && before->ended_ms == 0
                                ? "waiting for job %llu"
                                : "job %llu has not succeeded",
                            (unsigned long long)job->after[0]);
    }
    if (job->not_before_ms > scene->wall_ms) {
        mu_time_format(job->not_before_ms, moment);
        return mu_text_make(arena, "deferred until %s", moment);
    }
    if (scene->obstacle) {
        return scene->obstacle;
    }
    if (job->at_once > 0 && job->running >= job->at_once) {
        return mu_text_make(arena, "limit of %u concurrent tasks reached",
                            job->running);
    }
    return NULL;
}

static bool
queue_has_room(const struct pick *pick, uint32_t queue, uint32_t node)
{
    const struct mu_job_scene *scene = pick->scene;

    if (queue == scene->queues_count) {
        return true;
    }
    return (scene->queues[queue].at_once == 0 ||
            pick->queue_runs[queue] < scene->queues[queue].at_once) &&
           (scene->queues[queue].per_node == 0 ||
            pick->queue_node_runs[queue * scene->nodes_count + node] <
                scene->queues[queue].per_node);
}

/* The node that has the largest share free once 'job' is there, or none. */
static uint32_t
node_choose(const struct pick *pick, const struct mu_job *job)
{
    const struct mu_job_scene *scene = pick->scene;
    uint32_t queue = queue_find(scene, job->queue);
    uint32_t best = scene->nodes_count;
    int64_t best_share = -1;

    for (uint32_t i = 0; i < scene->nodes_count; i++) {
        const struct mu_job_node *node = &scene->nodes[i];
        int64_t share;

        if (node->obstacle || !is_asked_for(node, job) ||
            !queue_has_room(pick, queue, i)) {
            continue;
        }
        share = share_left(node, job);
        if (share > best_share) {
            best_share = share;
            best = i;
        }
    }
    return best;
}

static void
room_take(struct pick *pick, const struct mu_job *job, uint32_t node)
{
    struct mu_job_scene *scene = pick->scene;
    uint32_t queue = queue_find(scene, job->queue);

    for (uint32_t i = 0; i < job->needs_count; i++) {
        struct mu_job_room *room =
            room_find(&scene->nodes[node], job->needs[i].name);

        if (room) {
            room->left -= job->needs[i].amount;
        }
    }
    if (queue < scene->queues_count) {
        pick->queue_runs[queue]++;
        pick->queue_node_runs[queue * scene->nodes_count + node]++;
    }
}

static bool
want_the_same(const struct mu_job *a, const struct mu_job *b)
{
    if (a->refused_count > 0 || b->refused_count > 0 ||
        a->needs_count != b->needs_count || strcmp(a->queue, b->queue) != 0 ||
        strcmp(a->node, b->node) != 0 || strcmp(a->resource, b->resource) != 0) {
        return false;
    }
    for (uint32_t i = 0; i < a->needs_count; i++) {
        if (a->needs[i].amount != b->needs[i].amount ||
            strcmp(a->needs[i].name, b->needs[i].name) != 0) {
            return false;
        }
    }
    return true;
}

static bool
is_in_vain(const struct pick *pick, const struct mu_job *job)
{
    for (uint32_t i = 0; i < pick->vain_count; i++) {
        if (want_the_same(pick->vain[i], job)) {
            return true;
        }
    }
    return false;
}

/* Parts that wait again come first, in their order; then those never begun. */
static uint32_t
part_at(const struct mu_job *job, uint32_t number)
{
    for (uint32_t i = 0; i < job->again.count; i++) {
        if (number < job->again.items[i].count) {
            return job->again.items[i].first + number;
        }
        number -= job->again.items[i].count;
    }
    return job->next + number;
}

static void
job_grant(struct pick *pick, const struct mu_job *job)
{
    const struct mu_job_scene *scene = pick->scene;
    uint32_t waiting = mu_job_waiting(job);

    if (job->at_once > 0 && waiting > job->at_once - job->running) {
        waiting = job->at_once - job->running;
    }
    for (uint32_t i = 0; i < waiting && pick->entries.count < pick->max; i++) {
        uint32_t node = node_choose(pick, job);
        struct mu_job_entry *entry;

        if (node == scene->nodes_count) {
            if (pick->vain_count < VAIN_MAX) {
                pick->vain[pick->vain_count++] = job;
            }
            return;
        }
        room_take(pick, job, node);
        entry = mu_vec_add(pick->arena, &pick->entries);
        entry->type = MU_JOB_ENTRY_GRANT;
        entry->wall_ms = scene->wall_ms;
        entry->id = job->id;
        entry->part = part_at(job, i);
        entry->node_id = scene->nodes[node].id;
        entry->life = scene->nodes[node].life;
    }
}

struct turn {
    const struct mu_job *job;
};

static int
turn_cmp(const void *a, const void *b)
{
    const struct mu_job *one = ((const struct turn *)a)->job;
    const struct mu_job *other = ((const struct turn *)b)->job;

    if (one->priority != other->priority) {
        return one->priority > other->priority ? -1 : 1;
    }
    return one->id < other->id ? -1 : 1;
}

/* What runs takes room; how much is left for others is what the scene says less
 * that. */
static void
runs_count(struct pick *pick)
{
    const struct mu_jobs *jobs = pick->scene->jobs;

    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        const struct mu_job *job = mu_job_table_find(jobs, jobs->runs[i].job);
        uint32_t node = node_find(pick->scene, jobs->runs[i].node_id);

        if (job && node < pick->scene->nodes_count) {
            room_take(pick, job, node);
        }
    }
}

static bool
is_short(const struct mu_job_node *node, const struct mu_job *job)
{
    for (uint32_t i = 0; i < job->needs_count; i++) {
        const struct mu_job_room *room = room_find(node, job->needs[i].name);

        if (job->needs[i].amount > 0 && room && room->left < 0) {
            return true;
        }
    }
    return false;
}

/* Of those that may be begun again, the newest of the lowest priority on 'node' that
 * would make room; null: none. */
static const struct mu_job_run *
victim_find(const struct pick *pick, const struct mu_job_node *node,
            const bool *is_going)
{
    const struct mu_jobs *jobs = pick->scene->jobs;
    const struct mu_job_run *victim = NULL;
    int32_t lowest = INT32_MAX;

    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        const struct mu_job_run *run = &jobs->runs[i];
        const struct mu_job *job = mu_job_table_find(jobs, run->job);

        if (run->node_id == node->id && run->stop == MU_JOB_STOP_NONE &&
            !is_going[i] && !job->is_once && job->priority <= lowest &&
            (node->is_leaving || is_short(node, job))) {
            victim = run;
            lowest = job->priority;
        }
    }
    return victim;
}

static void
room_give_back(struct mu_job_node *node, const struct mu_job *job)
{
    for (uint32_t i = 0; i < job->needs_count; i++) {
        struct mu_job_room *room = room_find(node, job->needs[i].name);

        if (room) {
            room->left += job->needs[i].amount;
        }
    }
}

/* Services come first, and who leaves is to be empty. What is being stopped already
 * counts as gone here, but not as room for others. */
static void
nodes_clear(struct pick *pick)
{
    const struct mu_jobs *jobs = pick->scene->jobs;
    bool *is_going = mu_arena_new(pick->arena, bool, jobs->runs_count + 1);

    for (uint32_t i = 0; i < pick->scene->nodes_count; i++) {
        struct mu_job_node node = pick->scene->nodes[i];
        const struct mu_job_run *run;

        node.rooms = mu_arena_copy(pick->arena, node.rooms,
                                   node.rooms_count * sizeof(*node.rooms));
        for (uint32_t k = 0; k < jobs->runs_count; k++) {
            if (jobs->runs[k].node_id == node.id &&
                jobs->runs[k].stop != MU_JOB_STOP_NONE) {
                room_give_back(&node, mu_job_table_find(jobs, jobs->runs[k].job));
            }
        }
        while (pick->entries.count < pick->max &&
               (run = victim_find(pick, &node, is_going)) != NULL) {
            struct mu_job_entry *entry = mu_vec_add(pick->arena, &pick->entries);

            entry->type = MU_JOB_ENTRY_STOP;
            entry->wall_ms = pick->scene->wall_ms;
            entry->number = run->number;
            entry->stop = MU_JOB_STOP_ROOM;
            is_going[run - jobs->runs] = true;
            room_give_back(&node, mu_job_table_find(jobs, run->job));
        }
    }
}

static struct pick
pick_make(struct mu_job_scene *scene, struct mu_arena *arena, uint32_t max)
{
    struct pick pick = {.scene = scene, .arena = arena, .max = max};

    pick.queue_runs = mu_arena_new(arena, uint32_t, scene->queues_count + 1);
    pick.queue_node_runs = mu_arena_new(
        arena, uint32_t, (size_t)scene->queues_count * scene->nodes_count + 1);
    runs_count(&pick);
    return pick;
}

uint32_t
mu_job_pick(struct mu_job_scene *scene, struct mu_arena *arena, uint32_t max,
            struct mu_job_entry **ret_entries)
{
    const struct mu_jobs *jobs = scene->jobs;
    struct pick pick = pick_make(scene, arena, max);
    struct turn *turns = mu_arena_new(arena, struct turn, jobs->jobs_count + 1);
    uint32_t count = 0;

    nodes_clear(&pick);
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        const struct mu_job *job = &jobs->jobs[i];

        if (job->ended_ms != 0 || mu_job_waiting(job) == 0) {
            continue;
        }
        if (job->begin_by_ms != 0 && job->begin_by_ms <= scene->wall_ms &&
            job->next <= job->parts) {
            struct mu_job_entry *entry = mu_vec_add(arena, &pick.entries);

            entry->type = MU_JOB_ENTRY_EXPIRE;
            entry->wall_ms = scene->wall_ms;
            entry->id = job->id;
        } else if (job_obstacle(scene, job, arena)) {
            continue;
        } else if (is_hopeless(scene, job)) {
            struct mu_job_entry *entry = mu_vec_add(arena, &pick.entries);

            entry->type = MU_JOB_ENTRY_GIVE_UP;
            entry->wall_ms = scene->wall_ms;
            entry->id = job->id;
        } else {
            turns[count++].job = job;
        }
    }
    qsort(turns, count, sizeof(*turns), turn_cmp);
    for (uint32_t i = 0; i < count && pick.entries.count < max; i++) {
        if (!is_in_vain(&pick, turns[i].job)) {
            job_grant(&pick, turns[i].job);
        }
    }
    *ret_entries = pick.entries.items;
    return (uint32_t)pick.entries.count;
}

/* Whether any node says how much of 'name' it has. */
static bool
is_declared(const struct mu_job_scene *scene, const char *name)
{
    for (uint32_t i = 0; i < scene->nodes_count; i++) {
        if (room_find(&scene->nodes[i], name)) {
            return true;
        }
    }
    return false;
}

/* What is in the way on the nodes where 'job' may be: the most that is free of what
 * it needs, or the first obstacle. */
static const char *
node_why(const struct pick *pick, const struct mu_job *job)
{
    const struct mu_job_scene *scene = pick->scene;
    const struct mu_job_node *shut = NULL;
    const struct mu_job_node *most = NULL;
    const struct mu_job_need *need = NULL;
    int32_t left = 0;
    bool is_asked = false;

    for (uint32_t i = 0; i < scene->nodes_count; i++) {
        const struct mu_job_node *node = &scene->nodes[i];

        if (!is_asked_for(node, job)) {
            continue;
        }
        is_asked = true;
        if (node->obstacle) {
            shut = shut ? shut : node;
            continue;
        }
        for (uint32_t k = 0; k < job->needs_count; k++) {
            const struct mu_job_room *room = room_find(node, job->needs[k].name);
            int32_t here = room && room->left > 0 ? room->left : 0;

            if (here < job->needs[k].amount && (!most || here > left)) {
                most = node;
                need = &job->needs[k];
                left = here;
            }
        }
    }
    if (most && !is_declared(scene, need->name)) {
        return mu_text_make(pick->arena,
                            "needs %s=%d, but no node defines "
                            "this capacity; run \"muster node "
                            "utilization %s set %s AMOUNT\"",
                            need->name, need->amount, most->name, need->name);
    }
    if (most) {
        return mu_text_make(pick->arena,
                            "needs %s=%d, but at most %d is free "
                            "(on %s)",
                            need->name, need->amount, left, most->name);
    }
    if (shut) {
        return mu_text_make(pick->arena, "%s: %s%s", shut->name, shut->obstacle,
                            job->refused_count > 0
                                ? ", and the other nodes cannot run "
                                  "the job"
                                : "");
    }
    if (!is_asked && job->refused_count > 0) {
        return "no node can run the job as submitted";
    }
    if (!is_asked && *job->resource) {
        return mu_text_make(pick->arena, "%s is not active%s%s", job->resource,
                            *job->node ? " on " : "", job->node);
    }
    return is_asked
               ? "queued behind other jobs"
               : mu_text_make(pick->arena, "node \"%s\" not found", job->node);
}

const char *
mu_job_why(const struct mu_job_scene *scene, const struct mu_job *job,
           struct mu_arena *arena)
{
    struct mu_job_scene copy = *scene;
    const char *obstacle;
    struct pick pick;
    uint32_t queue;

    if (job->ended_ms != 0 || mu_job_waiting(job) == 0) {
        return NULL;
    }
    obstacle = job_obstacle(scene, job, arena);
    if (obstacle) {
        return obstacle;
    }
    copy.nodes = mu_arena_copy(arena, scene->nodes,
                               scene->nodes_count * sizeof(*scene->nodes));
    for (uint32_t i = 0; i < copy.nodes_count; i++) {
        copy.nodes[i].rooms =
            mu_arena_copy(arena, copy.nodes[i].rooms,
                          copy.nodes[i].rooms_count * sizeof(*copy.nodes[i].rooms));
    }
    pick = pick_make(&copy, arena, 1);
    if (node_choose(&pick, job) < copy.nodes_count) {
        return "queued behind other jobs";
    }
    queue = queue_find(&copy, job->queue);
    for (uint32_t i = 0; queue < copy.queues_count && i <= copy.nodes_count; i++) {
        if (i == copy.nodes_count) {
            return mu_text_make(arena,
                                "queue %s has reached its limit of "
                                "running tasks",
                                job->queue);
        }
        if (queue_has_room(&pick, queue, i)) {
            break;
        }
    }
    return node_why(&pick, job);
}
