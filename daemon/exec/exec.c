/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/exec.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/exec/agent_fence.h"
#include "daemon/exec/agent_paths.h"
#include "daemon/exec/exec_private.h"
#include "daemon/exec/exit_watch.h"
#include "model/health_check.h"
#include "sys/clock.h"
#include "sys/exec_tree.h"
#include "sys/log.h"

/* One command with its environment. */
static const size_t command_size_max = 256 << 20;

static int
config_copy(struct mu_exec_config *copy, const struct mu_exec_config *config)
{
    struct {
        const char **member;
        const char *value;
        const char *otherwise;
    } strings[] = {
        {&copy->run_folder, config->run_folder, "/run/muster"},
        {&copy->host.node_name, config->host.node_name, ""},
        {&copy->host.ocf_root, config->host.ocf_root, "/usr/lib/ocf"},
        {&copy->host.lsb_folder, config->host.lsb_folder, "/etc/init.d"},
        {&copy->host.fence_folder, config->host.fence_folder, "/usr/sbin"},
        {&copy->host.helpers_folder, config->host.helpers_folder, MU_HELPERS_FOLDER},
        {&copy->rsctmp_folder, config->rsctmp_folder, "/run/resource-agents"},
        {&copy->work_folder, config->work_folder,
         "/var/lib/pacemaker/cores"},
        {&copy->host.log_file, config->host.log_file, "/var/log/pacemaker/pacemaker.log"},
        {&copy->host.secrets_folder, config->host.secrets_folder,
         "/var/lib/pacemaker/lrm/secrets"},
        {&copy->bus_address, config->bus_address, ""},
        {&copy->drop_in_folder, config->drop_in_folder, "/run/systemd/system"},
    };
    int rc = 0;

    *copy = *config;
    for (size_t i = 0; i < sizeof(strings) / sizeof(strings[0]); i++) {
        const char *value =
            strings[i].value ? strings[i].value : strings[i].otherwise;

        *strings[i].member = strdup(value);
        if (!*strings[i].member) {
            rc = -ENOMEM;
        }
    }
    return rc;
}

/* Agents that cannot set a score or an attribute seldom say so: what they serve
 * is then never promoted, and nobody knows why. */
static void
helpers_validate(struct mu_exec *exec)
{
    const char *folder = exec->config.host.helpers_folder;

    if (access(mu_text_make(&exec->arena, "%s/crm_attribute", folder), X_OK) <
        0) {
        mu_log(MU_TRACE_WARNING,
               "program crm_attribute not found in \"%s\", so agents cannot "
               "set attributes or promotion scores; install the program in "
               "that directory, or set helpers_directory in muster.conf",
               folder);
    }
}

static int
config_set(const char **member, const char *value)
{
    free((void *)(uintptr_t)*member);
    *member = strdup(value);
    return *member ? 0 : -ENOMEM;
}

static int
folders_make(struct mu_exec *exec, struct mu_errbuf *err)
{
    int rc = 0;
    size_t size = strlen(exec->config.run_folder) + sizeof("/ops");

    exec->ops_folder = malloc(size);
    if (!exec->ops_folder) {
        return -ENOMEM;
    }
    (void)mu_text_format(exec->ops_folder, size, "%s/ops",
                         exec->config.run_folder);
    if (mkdir(exec->ops_folder, 0700) < 0 && errno != EEXIST) {
        int error = errno;

        mu_errbuf_set(err, "cannot create directory \"%s\": %s",
                      exec->ops_folder, strerror(error));
        return -error;
    }
    helpers_validate(exec);
    /* Agents say themselves what is wrong when they need it and it is not
     * there. */
    (void)mkdir(exec->config.rsctmp_folder, 01755);
    if (!mu_agent_paths_create_workdir(exec->config.work_folder)) {
        rc = config_set(&exec->config.work_folder, "/");
    }
    if (rc == 0 && strcmp(exec->config.host.log_file, "none") != 0 &&
        !mu_agent_paths_create_log(exec->config.host.log_file)) {
        rc = config_set(&exec->config.host.log_file, "none");
    }
    return rc;
}

int
mu_exec_new(const struct mu_exec_config *config, struct mu_exec **ret_exec,
            struct mu_errbuf *err)
{
    struct mu_exec *exec = calloc(1, sizeof(*exec));
    char prefix[MU_EXEC_MARKER_SIZE];
    int rc;

    mu_assert(config->loop);
    mu_assert(config->function);
    if (!exec) {
        return -ENOMEM;
    }
    mu_arena_init(&exec->arena, command_size_max);
    rc = config_copy(&exec->config, config);
    if (rc == 0) {
        (void)mu_text_format(prefix, sizeof(prefix), "%" PRId64 ".%d",
                             mu_clock_now().ms, (int)getpid());
        exec->marker_prefix = strdup(prefix);
        rc = exec->marker_prefix ? folders_make(exec, err) : -ENOMEM;
    }
    if (rc == 0) {
        exec->systemd = mu_agent_systemd_new(&(struct mu_agent_systemd_config){
            .loop = exec->config.loop,
            .changed = exec->config.changed,
            .user = exec->config.user,
            .bus_address = exec->config.bus_address,
            .drop_in_folder = exec->config.drop_in_folder});
        rc = exec->systemd ? 0 : -ENOMEM;
    }
    if (rc < 0) {
        mu_exec_free(exec);
        return rc;
    }
    exec->exits = mu_exit_watch_new(&exec->config);
    *ret_exec = exec;
    return 0;
}

void
mu_exec_watchdog_set(struct mu_exec *exec, bool has_watchdog)
{
    exec->config.host.has_watchdog = has_watchdog;
}

void
mu_exec_node_set(struct mu_exec *exec, const char *name, uint32_t node_id)
{
    char *copy = strdup(name);

    mu_assert(copy);
    free((void *)(uintptr_t)exec->config.host.node_name);
    exec->config.host.node_name = copy;
    exec->config.host.node_id = node_id;
}

const struct mu_exec_config *
mu_exec_get_config(const struct mu_exec *exec)
{
    return &exec->config;
}

/* Keeps the live moves among 'records'. */
static void
moved_keep(struct mu_exec *exec, const struct mu_exec_record *records,
           uint32_t count)
{
    free(exec->moved);
    exec->moved = calloc(count + 1, sizeof(*exec->moved));
    mu_assert(exec->moved);
    exec->moved_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (mu_exec_record_is_move(&records[i])) {
            exec->moved[exec->moved_count++] = records[i];
        }
    }
}

/* Whatever is done with 'resource' now is done because all know where it is. */
static void
moved_forget(struct mu_exec *exec, const char *resource)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < exec->moved_count; i++) {
        if (strcmp(exec->moved[i].resource, resource) == 0) {
            mu_exec_record_remove(exec->ops_folder, exec->moved[i].marker);
        } else {
            exec->moved[kept++] = exec->moved[i];
        }
    }
    exec->moved_count = kept;
}

const char *
mu_exec_get_moved(const struct mu_exec *exec, uint32_t index)
{
    return index < exec->moved_count ? exec->moved[index].resource : NULL;
}

static size_t
text_size(const char *text)
{
    return text ? strlen(text) + 1 : 0;
}

static size_t
pairs_size(const struct mu_pair *pairs, uint32_t count)
{
    size_t size = count * sizeof(*pairs);

    for (uint32_t i = 0; i < count; i++) {
        size += text_size(pairs[i].name) + text_size(pairs[i].value);
    }
    return size;
}

static const char *
text_pack(char **at, const char *text)
{
    size_t size = text_size(text);
    char *copy = *at;

    if (!text) {
        return NULL;
    }
    memcpy(copy, text, size);
    *at += size;
    return copy;
}

/* Copies texts of 'pairs' to '*at' and the pairs themselves to 'copies'. */
static void
pairs_pack(struct mu_pair *copies, char **at, const struct mu_pair *pairs,
           uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        copies[i].name = text_pack(at, pairs[i].name);
        copies[i].value = text_pack(at, pairs[i].value);
    }
}

/* Copies the whole request into one piece of memory. */
static void
request_copy(struct mu_exec_op *op, const struct mu_exec_request *request)
{
    struct mu_exec_request *copy = &op->request;
    struct mu_pair *params;
    struct mu_pair *meta;
    size_t size = pairs_size(request->params, request->params_count) +
                  pairs_size(request->meta, request->meta_count) +
                  text_size(request->provider) + text_size(request->type) +
                  text_size(request->op.resource) + text_size(request->op.name) +
                  text_size(request->target) + text_size(request->target_port) +
                  text_size(request->replica_node) + request->replica_key.size;
    char *at;

    mu_assert(request->op.resource);
    mu_assert(request->op.name);
    params = malloc(size);
    mu_assert(params);
    op->memory = params;
    meta = params + request->params_count;
    at = (char *)(meta + request->meta_count);

    *copy = *request;
    copy->params = params;
    copy->meta = meta;
    pairs_pack(params, &at, request->params, request->params_count);
    pairs_pack(meta, &at, request->meta, request->meta_count);
    copy->provider = text_pack(&at, request->provider);
    copy->type = text_pack(&at, request->type);
    copy->op.resource = text_pack(&at, request->op.resource);
    copy->op.name = text_pack(&at, request->op.name);
    copy->target = text_pack(&at, request->target);
    copy->target_port = text_pack(&at, request->target_port);
    copy->replica_node = text_pack(&at, request->replica_node);
    if (request->replica_key.size > 0) {
        copy->replica_key.data = memcpy(at, request->replica_key.data, request->replica_key.size);
        at += request->replica_key.size;
    }
    mu_assert(at == (char *)op->memory + size);
}

static void
on_delay_over(void *user)
{
    mu_exec_op_run(user);
}

static struct mu_exec_op *
op_new(struct mu_exec *exec, const struct mu_exec_request *request)
{
    struct mu_exec_op *op = calloc(1, sizeof(*op));

    /* Without its answer the cluster would hang: rather start again. */
    mu_assert(op);
    op->exec = exec;
    mu_exec_op_init(op);
    op->asked = mu_clock_now();
    op->not_before = mu_instant_after(
        op->asked, request->delay_ms > 0 ? request->delay_ms : 0);
    op->started = MU_INSTANT_NEVER;
    op->started_wall_ms = mu_clock_wall_ms();
    op->tries_left = 1;
    request_copy(op, request);
    mu_loop_timer_init(&op->timer, exec->config.loop, on_delay_over, op);
    exec->ops_count++;
    return op;
}

static struct mu_exec_queue *
queue_get(struct mu_exec *exec, const char *resource)
{
    struct mu_exec_queue *queue = exec->queues;

    while (queue && strcmp(queue->resource, resource) != 0) {
        queue = queue->next;
    }
    if (queue) {
        return queue;
    }
    queue = calloc(1, sizeof(*queue));
    mu_assert(queue);
    queue->resource = strdup(resource);
    mu_assert(queue->resource);
    queue->next = exec->queues;
    exec->queues = queue;
    return queue;
}

static void
queue_append(struct mu_exec_op *op)
{
    char name[MU_NAME_SIZE_MAX + 16]; /* No id has a slash. */
    struct mu_exec_queue *queue;

    (void)mu_text_format(name, sizeof(name), "%s%s", op->request.op.resource,
                         op->request.is_beside ? "/beside" : "");
    queue = queue_get(op->exec, name);
    op->queue = queue;
    if (queue->tail) {
        queue->tail->next = op;
    } else {
        queue->head = op;
    }
    queue->tail = op;
}

static void
queue_detach(struct mu_exec_op *op)
{
    struct mu_exec_queue *queue = op->queue;
    struct mu_exec_op *before = NULL;

    for (struct mu_exec_op *at = queue->head; at != op; at = at->next) {
        before = at;
    }
    if (before) {
        before->next = op->next;
    } else {
        queue->head = op->next;
    }
    if (queue->tail == op) {
        queue->tail = before;
    }
    op->queue = NULL;
    op->next = NULL;
}

static void
op_free(struct mu_exec_op *op)
{
    op->exec->ops_count--;
    mu_loop_timer_disarm(&op->timer);
    mu_exec_op_close(op);
    free(op->memory);
    free(op);
}

/* Lets the oldest operation begin, unless it has already. */
static void
queue_run(struct mu_exec_queue *queue)
{
    struct mu_exec_op *op = queue->head;

    if (op->state != MU_EXEC_OP_QUEUED) {
        return;
    }
    if (op->not_before.ms > mu_clock_now().ms) {
        op->state = MU_EXEC_OP_DELAYED;
        mu_loop_timer_arm(&op->timer, op->not_before);
        return;
    }
    mu_exec_op_run(op);
}

/* Goes on after an operation has left the queue. */
static void
queue_settle(struct mu_exec *exec, struct mu_exec_queue *queue)
{
    struct mu_exec_queue **at = &exec->queues;

    if (queue->head) {
        queue_run(queue);
        return;
    }
    while (*at != queue) {
        at = &(*at)->next;
    }
    *at = queue->next;
    free(queue->resource);
    free(queue);
}

/* Returns whether the operation of the record still runs. */
static bool
recover_one(struct mu_exec *exec, const struct mu_exec_record *record)
{
    struct mu_exec_request request = {.op.resource = record->resource,
                                    .op.name = record->op_name,
                                    .is_beside = strcmp(record->op_name, MU_HEALTH_OP) == 0};
    struct mu_exec_record found = *record;
    struct mu_exec_op *op;

    /* Its number may belong to another process by now. */
    if (!mu_exec_tree_is_leader(found.pid, found.marker, &found.start_ticks)) {
        return false;
    }
    op = op_new(exec, &request);
    op->is_recovered = true;
    op->record = found;
    queue_append(op);
    if (mu_exec_op_adopt(op) < 0) {
        struct mu_exec_queue *queue = op->queue;

        queue_detach(op);
        op_free(op);
        queue_settle(exec, queue);
        return false;
    }
    mu_log_with(MU_TRACE_WARNING,
                &(struct mu_log_fields){.resource = record->resource,
                                        .operation = record->op_name},
                "resource \"%s\": %s operation started by the previous musterd "
                "is still running (pid %d)",
                record->resource, record->op_name, (int)found.pid);
    return true;
}

int
mu_exec_recover(struct mu_exec *exec)
{
    struct mu_exec_record *records = NULL;
    int count = mu_exec_record_load(exec->ops_folder, &records);
    int found = 0;

    moved_keep(exec, records, count > 0 ? (uint32_t)count : 0);
    for (int i = 0; i < count; i++) {
        if (recover_one(exec, &records[i])) {
            found++;
        } else if (!mu_exec_record_is_move(&records[i])) {
            mu_exec_record_remove(exec->ops_folder, records[i].marker);
        }
    }
    free(records);
    return count < 0 ? count : found;
}

static bool
op_is_power(const struct mu_exec_op *op)
{
    return op->request.agent_class == MU_AGENT_FENCE &&
           mu_agent_fence_is_power(&op->request);
}

static uint32_t
queue_count_power(const struct mu_exec_queue *queue)
{
    uint32_t count = 0;

    for (const struct mu_exec_op *op = queue->head; op; op = op->next) {
        count += op_is_power(op);
    }
    return count;
}

/* A device that may switch several nodes at once has a queue for each of them.
 * All but switching stays in the first. */
static struct mu_exec_queue *
queue_choose(const struct mu_exec_op *op)
{
    const char *resource = op->request.op.resource;
    uint32_t limit = op_is_power(op) ? mu_agent_fence_limit(&op->request) : 1;
    struct mu_exec_queue *best = queue_get(op->exec, resource);

    for (uint32_t i = 2; i <= limit && queue_count_power(best) > 0; i++) {
        char name[MU_NAME_SIZE_MAX + 16]; /* No id has a slash. */
        struct mu_exec_queue *queue;

        (void)mu_text_format(name, sizeof(name), "%s/%" PRIu32, resource, i);
        queue = queue_get(op->exec, name);
        if (queue_count_power(queue) < queue_count_power(best)) {
            best = queue;
        }
    }
    return best;
}

static bool
op_has_begun(const struct mu_exec_op *op)
{
    return op->state != MU_EXEC_OP_QUEUED && op->state != MU_EXEC_OP_DELAYED;
}

/* Puts an operation that switches a node before all that only look. */
static void
queue_insert_power(struct mu_exec_op *op)
{
    struct mu_exec_queue *queue = queue_choose(op);
    struct mu_exec_op **at = &queue->head;

    while (*at && (op_has_begun(*at) || op_is_power(*at))) {
        at = &(*at)->next;
    }
    if (*at && *at == queue->head && (*at)->state == MU_EXEC_OP_DELAYED) {
        mu_loop_timer_disarm(&(*at)->timer);
        (*at)->state = MU_EXEC_OP_QUEUED; /* Its turn is over for now. */
    }
    op->queue = queue;
    op->next = *at;
    *at = op;
    if (!op->next) {
        queue->tail = op;
    }
}

/* Ends an operation of a fence device that keeps one waiting which switches a
 * node. What another daemon left running is not run again; also when it switches a
 * node: that was decided by a state that counts no more. */
static void
op_preempt(struct mu_exec_op *op)
{
    if (op->state == MU_EXEC_OP_RUNNING &&
        (op->is_recovered || !mu_agent_fence_is_power(&op->request))) {
        op->is_preempted = !op->is_recovered;
        mu_exec_op_stop(op, MU_OP_END_CANCELLED);
    }
}

static void
op_enqueue(struct mu_exec_op *op)
{
    if (op_is_power(op)) {
        queue_insert_power(op);
        op_preempt(op->queue->head);
    } else {
        queue_append(op);
    }
    queue_run(op->queue);
}

void
mu_exec_start(struct mu_exec *exec, const struct mu_exec_request *request)
{
    struct mu_exec_op *op = op_new(exec, request);

    if (strcmp(request->op.name, "monitor") != 0 && !mu_health_check_is_request(request)) {
        moved_forget(exec, request->op.resource);
    }
    op_enqueue(op);
}

void
mu_exec_start_own(struct mu_exec *exec, const struct mu_exec_request *request)
{
    struct mu_exec_op *op = op_new(exec, request);

    op->is_own = true;
    op_enqueue(op);
}

void
mu_exec_ask(struct mu_exec *exec, const struct mu_exec_request *request,
            mu_exec_function *function, void *user)
{
    struct mu_exec_op *op = op_new(exec, request);

    op->is_own = true;
    op->answer = function;
    op->answer_user = user;
    op_enqueue(op);
}

static struct mu_exec_op *
op_find(struct mu_exec *exec, uint64_t exec_id)
{
    for (struct mu_exec_queue *queue = exec->queues; queue;
         queue = queue->next) {
        for (struct mu_exec_op *op = queue->head; op; op = op->next) {
            if (op->request.exec_id == exec_id && !op->is_recovered &&
                !op->is_own) {
                return op;
            }
        }
    }
    return NULL;
}

void
mu_exec_kill(struct mu_exec *exec, uint64_t exec_id)
{
    struct mu_exec_op *op = op_find(exec, exec_id);

    if (!op) {
        return;
    }
    switch (op->state) {
    case MU_EXEC_OP_QUEUED:
    case MU_EXEC_OP_DELAYED:
        mu_loop_timer_disarm(&op->timer);
        mu_exec_op_result(op, MU_OP_END_CANCELLED, 1);
        mu_exec_op_report_later(op);
        break;
    case MU_EXEC_OP_RUNNING:
        mu_exec_op_stop(op, MU_OP_END_CANCELLED);
        break;
    case MU_EXEC_OP_ENDING:
        op->is_preempted = false;
        break;
    case MU_EXEC_OP_REPORTING:
        break; /* On its way out already. */
    }
}

void
mu_exec_set_unit_permits(struct mu_exec *exec, const struct mu_unit_permit *permits, size_t count)
{
    mu_agent_systemd_set_permits(exec->systemd, permits, count);
}

void
mu_exec_stopping(struct mu_exec *exec)
{
    mu_agent_systemd_stopping(exec->systemd);
}

uint32_t
mu_exec_count(const struct mu_exec *exec)
{
    return exec->ops_count;
}

static void
on_reports(void *user)
{
    struct mu_exec *exec = user;
    struct mu_exec_op *op = exec->reports;

    exec->reports = NULL;
    exec->reports_tail = NULL;
    while (op) {
        struct mu_exec_op *next = op->report_next;

        mu_exec_op_report(op);
        op = next;
    }
}

static void
config_done(struct mu_exec_config *config)
{
    const char *const strings[] = {
        config->run_folder,      config->host.node_name,      config->host.ocf_root,
        config->host.lsb_folder, config->host.fence_folder,   config->host.helpers_folder,
        config->rsctmp_folder,   config->work_folder,         config->bus_address,
        config->drop_in_folder,  config->host.secrets_folder, config->host.log_file,
    };

    for (size_t i = 0; i < sizeof(strings) / sizeof(strings[0]); i++) {
        free((void *)(uintptr_t)strings[i]);
    }
}

void
mu_exec_free(struct mu_exec *exec)
{
    if (!exec) {
        return;
    }
    if (exec->config.loop) {
        mu_loop_job_remove(exec->config.loop, on_reports, exec);
    }
    while (exec->queues) {
        struct mu_exec_queue *queue = exec->queues;

        while (queue->head) {
            struct mu_exec_op *op = queue->head;

            queue_detach(op);
            op_free(op);
        }
        exec->queues = queue->next;
        free(queue->resource);
        free(queue);
    }
    while (exec->lingers) {
        struct mu_exec_linger *linger = exec->lingers;

        exec->lingers = linger->next;
        mu_loop_fd_remove(exec->config.loop, linger->pidfd);
        (void)close(linger->pidfd);
        free(linger);
    }
    mu_exec_fence_clear_cache(exec, NULL);
    mu_exec_ocf_clear_cache(exec);
    for (uint32_t i = 0; i < exec->devices_count; i++) {
        free(exec->devices[i]);
    }
    free(exec->devices);
    free(exec->moved);
    mu_exit_watch_free(exec->exits);
    mu_agent_systemd_free(exec->systemd);
    mu_arena_done(&exec->arena);
    config_done(&exec->config);
    free(exec->ops_folder);
    free(exec->marker_prefix);
    free(exec);
}

void
mu_exec_op_result(struct mu_exec_op *op, enum mu_op_end end, int32_t rc)
{
    op->end = end;
    op->rc = rc;
}

/* Nobody waits for the answer; a node that stays off is worth a word. */
static void
own_tell(const struct mu_exec_op *op)
{
    if (op->request.target && (op->end != MU_OP_END_EXITED || op->rc != 0)) {
        mu_log_with(MU_TRACE_WARNING,
                    &(struct mu_log_fields){.resource = op->request.op.resource,
                                            .node = op->request.target,
                                            .operation = op->request.op.name},
                    "node \"%s\" was powered off and remains off: fence device "
                    "\"%s\" cannot power it on: %s",
                    op->request.target, op->request.op.resource,
                    op->end == MU_OP_END_TIMEOUT ? "timed out" : op->reason);
    }
}

void
mu_exec_op_report(struct mu_exec_op *op)
{
    struct mu_exec *exec = op->exec;
    struct mu_exec_queue *queue = op->queue;
    const struct mu_exec_output *output = op->process.streams;
    struct mu_instant now = mu_clock_now();
    bool has_run = op->started.ms != INT64_MAX;
    struct mu_exec_result result = {
        .exec_id = op->request.exec_id,
        .end = op->end,
        .rc = op->rc,
        .exec_ms = has_run ? now.ms - op->started.ms : 0,
        .queue_ms = (has_run ? op->started.ms : now.ms) - op->asked.ms,
        .started_wall_ms = op->started_wall_ms,
        .exit_reason = op->reason[0] != '\0' ? op->reason : NULL,
    };

    if (output) {
        result.output = (struct mu_span){output->data, output->size};
    }
    mu_exec_ocf_add_reload_params(op, &result);
    queue_detach(op);
    if (op->answer) {
        op->answer(op->answer_user, &result);
    } else if (op->is_own) {
        own_tell(op);
    } else if (!op->is_recovered) {
        exec->config.function(exec->config.user, &result);
    }
    op_free(op);
    queue_settle(exec, queue);
}

void
mu_exec_op_report_later(struct mu_exec_op *op)
{
    struct mu_exec *exec = op->exec;
    int rc;

    op->state = MU_EXEC_OP_REPORTING;
    op->report_next = NULL;
    if (exec->reports) {
        exec->reports_tail->report_next = op;
        exec->reports_tail = op;
        return;
    }
    exec->reports = op;
    exec->reports_tail = op;
    rc = mu_loop_job_add(exec->config.loop, on_reports, exec);
    /* An answer that never comes would hang the cluster. */
    mu_assert(rc == 0);
}

void
mu_exec_op_requeue(struct mu_exec_op *op)
{
    struct mu_exec_queue *queue = op->queue;

    mu_exec_op_close(op);
    mu_loop_timer_init(&op->timer, op->exec->config.loop, on_delay_over, op);
    op->state = MU_EXEC_OP_QUEUED;
    op->is_preempted = false;
    op->reason[0] = '\0';
    op->started = MU_INSTANT_NEVER;
    queue_detach(op);
    queue_insert_power(op);
    queue_run(queue);
}
