/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the configuration test of a well-known server, as the validate-all of its unit. */

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/array.h"
#include "daemon/drill/inventory.h"
#include "model/names.h"

static const struct server {
    const char *program;  /* A pattern for its path. */
    const char *option;   /* Requests the test. */
    const char *kept;     /* The options of the unit's command that select the configuration. */
    const char *accepted; /* A pattern for output that means success despite the exit status. */
    const char *runtime;  /* A directory in /run that the test requires, or null. */
} servers[] = {
    /* After this message, nginx fails to create its PID file, and so never binds its ports. */
    {"*/nginx", "-t", "-c -p", "*syntax is ok*", NULL},
    {"*/haproxy", "-c", "-f -C -L", NULL, NULL},
    {"*/apache?(2)ctl", "-t", "-f -d -D", NULL, "/run/apache2"},
};

/* Makes all file systems read-only for this process, because the tests create logs and PID files.
 */
static bool
sandbox_enter(const struct server *server)
{
#ifdef SYS_mount_setattr
    /* This is struct mount_attr, which glibc has only since 2.36. */
    const uint64_t attributes[] = {MS_RDONLY, 0, MS_SLAVE, 0};

    return unshare(CLONE_NEWNS) == 0 &&
           syscall(SYS_mount_setattr, AT_FDCWD, "/", AT_RECURSIVE, attributes,
                   sizeof(attributes)) == 0 &&
           (!server->runtime ||
            (mount("tmpfs", "/run", "tmpfs", 0, NULL) == 0 && mkdir("/run/lock", 0755) == 0 &&
             mkdir(server->runtime, 0755) == 0));
#else
    (void)server;
    return false;
#endif
}

/* Adds the assignments of 'text', which may be null, without their quotation marks. */
static void
variables_parse(struct mu_agent_env *env, const char *text, char separator)
{
    while (text && *text) {
        struct mu_text_buffer one;
        char quote = '\0';

        mu_text_buffer_init(&one, env->arena);
        for (; *text && *text != '\n' && (quote || *text != separator); text++) {
            if (quote ? *text == quote : *text == '"' || *text == '\'') {
                quote = (char)(quote ? '\0' : *text);
            } else {
                mu_text_buffer_append(&one, text, 1);
            }
        }
        text += *text != '\0';
        if (one.length > 0 && mu_inventory_matches(one.data, "+([A-Za-z0-9_])=*")) {
            *mu_vec_add(env->arena, &env->variables) = one.data;
        }
    }
}

static char **
environment_make(struct mu_inventory *inventory)
{
    struct mu_agent_env env = {.arena = inventory->arena};
    char *files =
        mu_arena_strdup(env.arena, mu_drill_get_text(inventory->unit, "EnvironmentFiles"));

    variables_parse(&env, mu_field_text(inventory->unit, "Environment"), ' ');
    for (char *line; (line = strsep(&files, "\n"));) {
        variables_parse(&env, mu_inventory_read_file(inventory, strsep(&line, " "), NULL), '\n');
    }
    variables_parse(&env, "LC_ALL=C", ' ');
    *mu_vec_add(env.arena, &env.variables) = NULL;
    return mu_spawn_environment(env.arena, env.variables.items);
}

/* Replaces each argument $NAME or ${NAME}. */
static char *
arguments_expand(struct mu_arena *arena, char *arguments, char *const *variables)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (const char *word; (word = strsep(&arguments, " "));) {
        const char *name = word + strspn(word, "${");
        const size_t length = strcspn(name, "}");

        for (char *const *one = variables; *word == '$' && *one; one++) {
            if (strncmp(*one, name, length) == 0 && (*one)[length] == '=') {
                word = mu_text_make(arena, "%s%s", *one + length + 1,
                                    name + length + strspn(name + length, "}"));
            }
        }
        mu_text_buffer_add(&text, "%s ", word);
    }
    return text.data;
}

/* A server continues after these lines, so a path in them does not excuse the failure. */
static const char *
warnings_remove(struct mu_arena *arena, char *output)
{
    static const char warning[] =
        "@(nginx: ?alert? could not open error log|* ?warn]|*:warn]|?WARNING]|?NOTICE]|AH*: Warning:)*";
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (const char *line; (line = strsep(&output, "\n"));) {
        if (*line && !mu_inventory_matches(line, warning)) {
            mu_text_buffer_add(&text, "%s\n", line);
        }
    }
    return text.data ? text.data : "";
}

static void
test_run(struct mu_inventory *inventory, const struct server *server, const char *program,
         char *arguments)
{
    struct mu_arena *arena = inventory->arena;
    json_t *subject =
        mu_inventory_add_subject(inventory, "validate-all", "", MU_DRILL_NEED_REQUIRED);
    char **variables = environment_make(inventory);
    MU_VEC(const char *) argv = {0};
    const char *errors;
    char *output;
    int status;

    *mu_vec_add(arena, &argv) = program;
    *mu_vec_add(arena, &argv) = server->option;
    arguments = arguments_expand(arena, arguments, variables);
    for (const char *word; (word = strsep(&arguments, " "));) {
        if (*word && mu_names_is_among(word, server->kept)) {
            *mu_vec_add(arena, &argv) = word;
            *mu_vec_add(arena, &argv) = strsep(&arguments, " ");
        }
    }
    *mu_vec_add(arena, &argv) = NULL;
    status = mu_inventory_run_program(inventory,
                                      (struct mu_spawn){.argv = argv.items,
                                                        .envp = variables,
                                                        .options.stderr_fd = STDOUT_FILENO},
                                      &output);
    mu_field_set(subject, "exists", json_true());
    if (status == 0 || (server->accepted && mu_inventory_matches(output, server->accepted))) {
        return;
    }
    errors = warnings_remove(arena, output);
    if (status < 0 ||
        mu_inventory_matches(errors, "*@(Read-only file system|[![:alnum:]]?(/var)/run/)*")) {
        mu_drill_set_text(subject, "skipped", "the configuration cannot be tested without a start");
        return;
    }
    mu_drill_set_text(
        subject, "fault",
        mu_text_make(arena, "\"%s %s\" rejects the configuration", program, server->option));
    mu_inventory_set_detail(inventory, subject, errors);
}

void
mu_inventory_add_syntax_test(struct mu_inventory *inventory)
{
    char *command =
        mu_arena_strdup(inventory->arena, mu_drill_get_text(inventory->unit, "ExecStart"));
    const char *program = strsep(&command, "=") && command ? strsep(&command, " ") : "";
    const struct server *server =
        MU_FIND(one, servers, MU_COUNT(servers), mu_inventory_matches(program, one->program));
    const char *obstacle = NULL;

    if (!server || mu_field_is_true(inventory->task, "active")) {
        return;
    }
    if (!mu_field_is_true(inventory->task, "validate")) {
        obstacle = "disabled by drill-accept";
    } else if (inventory->needs_automount) {
        obstacle = "it might trigger an automount";
    } else if (!mu_inventory_matches(mu_drill_get_text(inventory->unit, "User"), "?(root|0)")) {
        /* A configuration can load code, so root must not test that of another user. */
        obstacle = "the unit does not run as root";
    } else if (!sandbox_enter(server)) {
        obstacle = "the file systems cannot be made read-only for the test";
    }
    if (obstacle) {
        mu_inventory_add_skipped(inventory, "validate-all", "", obstacle);
    } else {
        test_run(inventory, server, program, command);
    }
}
