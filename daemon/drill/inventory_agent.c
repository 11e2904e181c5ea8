/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Examines an agent and what its parameters refer to, and runs its validate-all. */

#include <errno.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemon/drill/inventory.h"
#include "daemon/exec/agent_unit.h"
#include "doc/doc.h"
#include "model/ip_params.h"
#include "model/names.h"
#include "sys/agent.h"
#include "sys/agent_secret.h"

static const struct mu_pair *
pairs_read(struct mu_arena *arena, json_t *object, uint32_t *ret_count)
{
    struct mu_pair *pairs = mu_arena_new(arena, struct mu_pair, json_object_size(object) + 1);
    const char *name;
    json_t *value;

    *ret_count = 0;
    json_object_foreach(object, name, value)
    {
        pairs[(*ret_count)++] = (struct mu_pair){name, json_string_value(value)};
    }
    return pairs;
}

static void
parameter_add(struct mu_inventory *inventory, const char *name, const char *value,
              enum mu_drill_need need)
{
    /* The start creates what the last three name. */
    if (!value || !*value || mu_names_is_secret(name, strlen(name)) ||
        mu_names_is_among(name, "state link tmpdir")) {
        return;
    }
    if (mu_names_is_among(name, "user pgdba run_as tomcat_user named_user")) {
        mu_inventory_add_account(inventory, "user", value, need);
    } else if (mu_text_equal(name, "group")) {
        mu_inventory_add_account(inventory, "group", value, need);
    } else if (mu_text_equal(name, "nic")) {
        if (need == MU_DRILL_NEED_DIRECT &&
            !*mu_drill_get_text(json_object_get(inventory->task, "params"), "network_namespace")) {
            mu_inventory_add_interface(inventory, value);
        }
    } else if (mu_names_is_among(name, "binary binfile") && !strchr(value, ' ')) {
        mu_inventory_add_program(inventory, value, need);
    } else if (*value == '/' && fnmatch("*conf?(ig)?(?(_)file)", name, FNM_EXTMATCH) == 0) {
        (void)mu_inventory_add_file(inventory, value, need, true);
    } else {
        mu_inventory_add_paths(inventory, value, need);
    }
}

/* Adds the defaults of the parameters that are not set. Returns false if the agent's meta-data
 * are readable and have no validate-all. */
static bool
default_parameters_add(struct mu_inventory *inventory, const struct mu_agent_command *command)
{
    const json_t *params = json_object_get(inventory->task, "params");
    const struct mu_doc_element *list;
    struct mu_errbuf err;
    struct mu_doc *doc;
    bool can_validate;
    char *xml;

    (void)mu_inventory_run_program(
        inventory,
        (struct mu_spawn){.argv = (const char *[]){command->path, "meta-data", NULL},
                          .envp = command->envp},
        &xml);
    xml = strstr(xml, "<resource-agent");
    if (!xml ||
        mu_doc_parse((struct mu_span){(const unsigned char *)xml, strlen(xml)}, &doc, &err) < 0) {
        return true;
    }
    list = mu_doc_first_named(mu_doc_root(doc), "parameters");
    for (const struct mu_doc_element *one = list ? mu_doc_first(list) : NULL; one;
         one = mu_doc_next(one)) {
        const struct mu_doc_element *content = mu_doc_first_named(one, "content");
        const char *name = mu_doc_get(one, "name");

        if (name && content && !json_object_get(params, name)) {
            parameter_add(inventory, name, mu_doc_get(content, "default"), MU_DRILL_NEED_POSSIBLE);
        }
    }
    list = mu_doc_first_named(mu_doc_root(doc), "actions");
    can_validate = list && mu_doc_first_with(list, "action", "name", "validate-all");
    mu_doc_free(doc);
    return can_validate;
}

/* In resource-agents 4.12, anything creates directories, slapd changes owners, pgsql with
 * replication edits postgresql.conf, and rabbitmq-server-ha rewrites the Erlang cookie. */
static bool
validation_has_side_effects(const struct mu_exec_request *request)
{
    const char *mode = mu_agent_get_param(request, "rep_mode");

    return mu_names_is_among(request->type, "anything rabbitmq-server-ha slapd") ||
           (mu_text_equal(request->type, "pgsql") && mode && !mu_text_equal(mode, "none"));
}

/* OCF 1.1 validates the host only at check level 10. Without a log, agents print their errors. */
static char **
validation_environment(const struct mu_agent_context *context, char **variables)
{
    struct mu_agent_env env = {.arena = context->arena};

    for (; *variables; variables++) {
        *mu_vec_add(env.arena, &env.variables) = *variables;
    }
    mu_agent_env_put(&env, "OCF_CHECK_LEVEL", "10");
    mu_agent_env_put(&env, "HA_LOGFACILITY", "none");
    /* The nginx agent rejects its own default for this URL, which only a monitor requests. */
    if (mu_text_equal(context->request->type, "nginx") &&
        !mu_agent_get_param(context->request, "status10url")) {
        mu_agent_env_put_param(&env, "status10url", "http://localhost/");
    }
    return mu_agent_env_finish(&env);
}

static void
validation_run(struct mu_inventory *inventory, const struct mu_agent_context *context,
               const struct mu_agent_command *command)
{
    struct mu_arena *arena = inventory->arena;
    json_t *subject =
        mu_inventory_add_subject(inventory, "validate-all", "", MU_DRILL_NEED_REQUIRED);
    char *output;
    int status = mu_inventory_run_program(
        inventory,
        (struct mu_spawn){.argv = mu_spawn_const_argv(command->argv),
                          .envp = validation_environment(context, command->envp),
                          .options.stderr_fd = STDOUT_FILENO},
        &output);
    int rc = mu_spawn_exit_status(status);

    mu_field_set(subject, "exists", json_true());
    if (rc == MU_RC_UNIMPLEMENTED) {
        mu_drill_set_text(subject, "skipped", "the agent does not implement it");
    } else if (status == -ETIMEDOUT) {
        mu_drill_set_text(subject, "fault",
                          mu_text_make(arena, "timed out after %lld s",
                                       (long long)context->request->timeout_ms / 1000));
    } else if (rc != MU_RC_OK) {
        mu_drill_set_text(subject, "fault",
                          rc < 0 ? "the agent did not start or was killed"
                                 : mu_text_make(arena, "exit status %d (%s)", rc, mu_names_rc(rc)));
        /* For the same error, the start of nginx exits with 5, which excludes only this node. */
        mu_field_set(subject, "fatal",
                     json_boolean(rc == MU_RC_NOT_CONFIGURED &&
                                  !mu_text_equal(context->request->type, "nginx")));
        mu_agent_secret_hide(context, output);
        mu_inventory_set_detail(inventory, subject, output);
    }
}

/* Without backup_suffix, the symlink agent replaces nothing. */
static void
symlink_add(struct mu_inventory *inventory, const json_t *params)
{
    const char *path = mu_drill_get_text(params, "link");
    struct stat status;
    json_t *subject;

    if (mu_field_is_true(inventory->task, "active") ||
        *mu_drill_get_text(params, "backup_suffix") ||
        mu_inventory_skip_automount(inventory, "file", path) || lstat(path, &status) < 0) {
        return;
    }
    subject = mu_inventory_add_subject(inventory, "file", path, MU_DRILL_NEED_REQUIRED);
    mu_field_set(subject, "exists", json_true());
    mu_drill_set_text(subject, S_ISLNK(status.st_mode) ? "risk" : "fault",
                      "already exists, although the resource is not active here");
}

static void
ocf_add(struct mu_inventory *inventory, const struct mu_agent_context *context,
        const struct mu_agent_command *command)
{
    const struct mu_exec_request *request = context->request;
    const json_t *params = json_object_get(inventory->task, "params");
    const char *obstacle = NULL;

    if (mu_text_equal(request->type, "Filesystem")) {
        mu_inventory_add_mount(inventory, params);
    } else if (mu_drill_is_volume(request->provider, request->type)) {
        /* The directories exist only where the volume is active. */
        mu_inventory_add_paths(inventory, mu_drill_get_text(params, "device"),
                               MU_DRILL_NEED_REQUIRED);
    } else {
        for (uint32_t i = 0; i < request->params_count; i++) {
            parameter_add(inventory, request->params[i].name, request->params[i].value,
                          MU_DRILL_NEED_DIRECT);
        }
        obstacle =
            default_parameters_add(inventory, command) ? NULL : "the agent does not implement it";
    }
    /* This agent's meta-data do not state the default. */
    if (mu_text_equal(request->type, "nginx") && !mu_agent_get_param(request, "configfile")) {
        mu_inventory_add_path(inventory, "/etc/nginx/nginx.conf", MU_DRILL_NEED_POSSIBLE);
    }
    if (mu_ip_params_is_address_type(request->type) && json_object_get(params, "ip") &&
        !*mu_drill_get_text(params, "network_namespace")) {
        mu_inventory_add_address(inventory, mu_drill_get_text(params, "ip"),
                                 mu_drill_get_text(params, "nic"));
    }
    if (mu_text_equal(request->type, "symlink")) {
        symlink_add(inventory, params);
    }
    mu_inventory_add_referenced(inventory);
    if (mu_field_is_true(inventory->task, "active")) {
        obstacle = "it is not run beside an active instance";
    } else if (inventory->needs_automount) {
        obstacle = "it might trigger an automount";
    } else if (validation_has_side_effects(request)) {
        obstacle = "this agent would change files";
    } else if (!mu_field_is_true(inventory->task, "validate")) {
        obstacle = "disabled by drill-accept";
    }
    if (obstacle) {
        mu_inventory_add_skipped(inventory, "validate-all", "", obstacle);
    } else {
        validation_run(inventory, context, command);
    }
}

struct mu_agent_host
mu_inventory_read_host(const json_t *task)
{
    const json_t *places = json_object_get(task, "host");

    return (struct mu_agent_host){.ocf_root = mu_drill_get_text(places, "ocf"),
                                  .lsb_folder = mu_drill_get_text(places, "lsb"),
                                  .helpers_folder = mu_drill_get_text(places, "helpers"),
                                  .secrets_folder = mu_drill_get_text(places, "secrets"),
                                  .log_file = "none",
                                  .node_name = mu_drill_get_text(task, "node"),
                                  .node_id = (uint32_t)mu_field_number(places, "id")};
}

void
mu_inventory_add_agent(struct mu_inventory *inventory)
{
    const json_t *task = inventory->task;
    const struct mu_agent_host host = mu_inventory_read_host(task);
    struct mu_exec_request request = {
        .op = {mu_drill_get_text(task, "resource"), "validate-all", 0},
        .agent_class = mu_drill_field_equals(task, "class", "ocf") ? MU_AGENT_OCF : MU_AGENT_LSB,
        .provider = mu_drill_get_text(task, "provider"),
        .type = mu_drill_get_text(task, "type"),
        .timeout_ms = mu_field_number(task, "timeout_ms")};
    const struct mu_agent_context context = {inventory->arena, &host, &request, NULL, "drill"};
    struct mu_agent_command command;
    struct mu_errbuf err;
    json_t *subject;

    if (mu_drill_field_equals(task, "class", "systemd") ||
        (mu_drill_field_equals(task, "class", "service") && mu_agent_unit_exists(request.type))) {
        mu_inventory_add_unit(inventory);
        return;
    }
    request.params =
        pairs_read(context.arena, json_object_get(task, "params"), &request.params_count);
    request.meta = pairs_read(context.arena, json_object_get(task, "meta"), &request.meta_count);
    subject = mu_inventory_add_subject(inventory, "agent", request.type, MU_DRILL_NEED_REQUIRED);
    mu_field_set(subject, "exists", json_true());
    if ((request.agent_class == MU_AGENT_OCF
             ? mu_agent_ocf_command(&context, &command, &err)
             : mu_agent_lsb_command(&context, &command, &err)) < 0) {
        mu_drill_set_text(subject, "fault", err.text);
        return;
    }
    mu_inventory_add_program(inventory, command.path, MU_DRILL_NEED_REQUIRED);
    mu_inventory_record_run_dirs(inventory, mu_inventory_read_file(inventory, command.path, NULL));
    if (request.agent_class == MU_AGENT_OCF) {
        ocf_add(inventory, &context, &command);
    } else {
        mu_inventory_add_script_paths(inventory, command.path);
        mu_inventory_add_skipped(inventory, "validate-all", "",
                                 "an init script has no such action");
    }
}
