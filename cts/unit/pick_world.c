/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/unit/pick_world.h"

#include <check.h>

struct world world;

void
world_setup(void)
{
    world = (struct world){.queue.name = "night", .pick_max = 256};
    mu_arena_init(&world.arena, 1 << 30);
    mu_arena_init(&world.scratch, 1 << 30);
    mu_job_table_init(&world.jobs);
    world.scene = (struct mu_job_context){.jobs = &world.jobs,
                                          .nodes = world.nodes,
                                          .queues = &world.queue,
                                          .queues_count = 1,
                                          .aging_ms = 600000,
                                          .wall_ms = 1000000};
}

void
world_teardown(void)
{
    mu_arena_done(&world.arena);
    mu_arena_done(&world.scratch);
}

void
world_add_node(int32_t cpus)
{
    static const char *const names[WORLD_NODES_MAX] = {"node1", "node2", "node3", "node4"};
    uint32_t i = world.scene.nodes_count++;

    world.rooms[i][0] = (struct mu_job_capacity){.name = "cpu", .capacity = cpus, .left = cpus};
    world.rooms[i][1] = (struct mu_job_capacity){
        .name = "memory", .capacity = WORLD_MEMORY_MIB, .left = WORLD_MEMORY_MIB};
    world.nodes[i] = (struct mu_job_node){
        .id = i + 1, .name = names[i], .life = i + 1, .rooms = world.rooms[i], .rooms_count = 2};
}

struct mu_load *
world_add_measured_node(int32_t capacity_milli, int32_t other_milli)
{
    struct mu_job_node *node = &world.nodes[world.scene.nodes_count];
    struct mu_load *load = &world.loads[world.scene.nodes_count];

    world_add_node((capacity_milli + 999) / 1000);
    *load = mu_load_make_unknown();
    load->cpu_capacity_milli = capacity_milli;
    load->cpu_used_milli = other_milli;
    load->cpu_jobs_milli = 0;
    load->memory_total_mib = WORLD_MEMORY_MIB;
    load->memory_available_mib = WORLD_MEMORY_MIB;
    load->memory_jobs_mib = 0;
    node->load = load;
    node->is_cpu_automatic = true;
    node->is_memory_automatic = true;
    return load;
}

struct mu_job
world_job(const char *user, uint32_t tasks)
{
    return (struct mu_job){.name = "work",
                           .user = user,
                           .queue = "",
                           .node = "",
                           .resource = "",
                           .series = "",
                           .parts = tasks};
}

void
world_add_need(struct mu_job *job, const char *name, int32_t amount)
{
    if (!job->needs) {
        job->needs = mu_arena_new(&world.arena, struct mu_job_need, 2);
    }
    ck_assert_uint_lt(job->needs_count, 2);
    job->needs[job->needs_count++] = (struct mu_job_need){.name = name, .amount = amount};
}

static struct mu_job_answer
apply(struct mu_job_entry entry)
{
    entry.user = "root";
    entry.text = "";
    entry.wall_ms = world.scene.wall_ms;
    entry.has_options = entry.job.has_options;
    return mu_job_table_apply(&world.jobs, &world.arena, &world.scratch, 1, &entry);
}

uint64_t
world_submit(struct mu_job job)
{
    struct mu_job_answer answer;

    job.due_ms = *job.series ? (int64_t)world.jobs.next_job : 0;
    answer = apply((struct mu_job_entry){.type = MU_JOB_ENTRY_SUBMIT, .job = job});
    ck_assert_msg(answer.error == 0, "%s", answer.text);
    return answer.id;
}

uint32_t
world_pick(void)
{
    uint32_t count;

    mu_arena_reset(&world.scratch);
    count = mu_job_pick_next_entries(&world.scene, &world.scratch, world.pick_max, &world.entries);
    for (uint32_t i = 0; i < count; i++) {
        /* The table would ignore a grant that breaks its rules, and the pick would repeat it. */
        if (apply(world.entries[i]).id == 0 && world.entries[i].type == MU_JOB_ENTRY_GRANT) {
            ck_abort_msg("the table ignored a grant");
        }
    }
    return count;
}

void
world_end(uint64_t run, enum mu_job_end_cause how, int32_t rc)
{
    (void)apply((struct mu_job_entry){.type = MU_JOB_ENTRY_END,
                                      .number = run,
                                      .node_id = mu_job_table_find_run(&world.jobs, run)->node_id,
                                      .how = how,
                                      .rc = rc});
}

void
world_finish(uint64_t id, uint32_t count)
{
    for (uint32_t i = world.jobs.runs_count; i > 0 && count > 0; i--) {
        if (world.jobs.runs[i - 1].job == id) {
            world_end(world.jobs.runs[i - 1].number, MU_JOB_EXITED, 0);
            count--;
        }
    }
    ck_assert_uint_eq(count, 0);
}

const struct mu_job *
world_find(uint64_t id)
{
    return mu_job_table_find(&world.jobs, id);
}

uint32_t
world_count_on(uint32_t node_id)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < world.jobs.runs_count; i++) {
        count += world.jobs.runs[i].node_id == node_id;
    }
    return count;
}

const char *
world_why(uint64_t id)
{
    return mu_job_explain_wait(&world.scene, world_find(id), &world.scratch);
}
