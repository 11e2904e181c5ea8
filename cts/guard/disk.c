/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared disks. A request writes, reads and returns at three different times, and each
 * machine's path to a disk can be slow, hang or fail. A request ends with its process. */

#include "cts/guard/world.h"

struct exchange {
    uint32_t disk;
    struct mu_guard_disk_request request; /* Its pointers are void. */
    enum mu_guard_pill pills[NODES_MAX];
    struct mu_guard_disk_result result;
    struct mu_guard_disk_row rows[NODES_MAX];
};

static void
exchange_continue(enum event_type type, struct machine *machine, struct exchange *exchange)
{
    const struct trouble *path = &machine->paths[exchange->disk];
    int64_t delay_ms = world_between(0, world.now_ms < path->slow_ms ? 600 : 2);

    if (world.now_ms < path->hung_ms) {
        delay_ms += path->hung_ms - world.now_ms;
    }
    world_post(type, machine, delay_ms, exchange);
}

/* Disks are named "/d0" and so on, and nodes "n1". */
void
disk_submit(struct machine *machine, const struct mu_guard_disk_request *request)
{
    struct exchange *exchange = mu_arena_new(&world.arena, struct exchange, 1);

    exchange->disk = (uint32_t)(request->path[2] - '0');
    exchange->request = *request;
    exchange->result =
        (struct mu_guard_disk_result){.number = request->number,
                                      .uuid = {(uint8_t)(exchange->disk + 1)},
                                      .sender = "a guard",
                                      .is_from_guard = true,
                                      .rows = exchange->rows};
    for (uint32_t i = 0; i < request->pills_count; i++) {
        exchange->pills[request->pills[i].node[1] - '1'] = request->pills[i].pill;
    }
    exchange_continue(EVENT_DISK_WRITE, machine, exchange);
}

static void
exchange_write(const struct machine *machine, const struct exchange *exchange)
{
    struct mu_guard_disk_row *rows = world.disks[exchange->disk];

    if (exchange->request.has_heartbeat) {
        rows[machine->index].heartbeat = exchange->request.heartbeat;
    }
    if (exchange->request.clears_mailbox) {
        world_tell(machine, "clears its mailbox on disk %u", exchange->disk);
        rows[machine->index].pill = MU_GUARD_PILL_NONE;
    }
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        if (exchange->pills[i] != MU_GUARD_PILL_NONE) {
            world_tell(machine, "poisons n%u on disk %u", i + 1, exchange->disk);
            rows[i].pill = exchange->pills[i];
        }
    }
}

static void
exchange_read(const struct machine *machine, struct exchange *exchange)
{
    const struct mu_guard_disk_row *rows = world.disks[exchange->disk];

    exchange->result.pill = rows[machine->index].pill;
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        if (rows[i].heartbeat.node_id != 0) {
            exchange->rows[exchange->result.rows_count++] = rows[i];
        }
    }
}

void
disk_handle(const struct event *event)
{
    struct machine *machine = event->machine;
    struct exchange *exchange = event->data;

    if (world.now_ms < machine->paths[exchange->disk].failing_ms) {
        exchange->result.fault = "input/output error";
    }
    if (event->type == EVENT_DISK_WRITE) {
        /* A write that has failed might have reached the disk. */
        if (!exchange->result.fault || world_chance(10)) {
            exchange_write(machine, exchange);
        }
        exchange_continue(EVENT_DISK_READ, machine, exchange);
    } else if (event->type == EVENT_DISK_READ) {
        exchange_read(machine, exchange);
        exchange_continue(EVENT_DISK_RESULT, machine, exchange);
    } else {
        machine_step(machine, (struct mu_guard_event){.type = MU_GUARD_EVENT_DISK,
                                                      .disk = exchange->result});
    }
}
