/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Schedules the requests to the shared disks of hardware.h. A request ends with its process. */

#include "cts/guard/world.h"

static void
exchange_continue(struct machine *machine, struct exchange *exchange)
{
    world_post(exchange->phase == EXCHANGE_RESULT ? EVENT_DISK_RESULT : EVENT_DISK_ACCESS, machine,
               exchange_draw_delay_ms(&machine->paths[exchange->disk], world.now_ms, &world.prng),
               exchange);
}

void
disk_submit(struct machine *machine, const struct mu_guard_disk_request *request)
{
    exchange_continue(machine, exchange_new(&world.arena, request));
}

void
disk_handle(const struct event *event)
{
    struct machine *machine = event->machine;
    struct exchange *exchange = event->data;
    struct shared_disk *disk = &world.disks[exchange->disk];
    enum mu_guard_pill before[NODES_MAX];

    for (uint32_t i = 0; i < NODES_MAX; i++) {
        before[i] = disk->rows[i].pill;
    }
    if (exchange_advance(exchange, disk, world.now_ms < machine->paths[exchange->disk].failing_ms,
                         &world.prng)) {
        machine_step(machine, (struct mu_guard_event){.type = MU_GUARD_EVENT_DISK,
                                                      .disk = exchange->result});
        return;
    }
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        if (disk->rows[i].pill != before[i]) {
            world_trace(machine, "%s n%u on disk %u",
                        disk->rows[i].pill == MU_GUARD_PILL_NONE ? "clears the mailbox of"
                                                                 : "poisons",
                        i + 1, exchange->disk);
        }
    }
    exchange_continue(machine, exchange);
}
