/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/manager.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/common/cli/capture.h"
#include "tools/common/cli/output.h"
#include "tools/setup/machine.h"
#include "tools/setup/state.h"

enum { PROGRAM_MS = 300000, PATH_SIZE = 1024 };
#define OUTPUT_SIZE_MAX ((size_t)64 << 20)

struct mu_setup_manager
mu_setup_manager_get(struct mu_tool *tool, bool is_ours)
{
    char directory[PATH_SIZE];
    ssize_t length;

    if (!is_ours) {
        return (struct mu_setup_manager){"Pacemaker", "pacemaker", "/usr/sbin",
                                         "/var/lib/pacemaker/cib", false};
    }
    /* Ours are beside this program. */
    length = readlink("/proc/self/exe", directory, sizeof(directory) - 1);
    directory[length > 0 ? length : 0] = '\0';
    directory[strrchr(directory, '/') ? strrchr(directory, '/') - directory : 0] = '\0';
    return (struct mu_setup_manager){"Muster", "musterd",
                                     mu_text_make(&tool->arena, "%s/pcmk", directory),
                                     mu_setup_state_directory(tool), true};
}

/* With muster-pacemaker-compat, Pacemaker's programs and unit are Muster's. */
static bool
is_compat_alias(const struct mu_setup_manager *manager)
{
    char *target = manager->is_ours ? NULL : realpath("/usr/sbin/cibadmin", NULL);
    bool is_ours = target && strstr(target, "/pcmk/");

    free(target);
    return is_ours;
}

bool
mu_setup_manager_is_installed(struct mu_tool *tool, const struct mu_setup_manager *manager)
{
    return !is_compat_alias(manager) &&
           access(mu_text_make(&tool->arena, "%s/cibadmin", manager->programs), X_OK) == 0 &&
           mu_setup_machine_systemctl("cat", manager->service);
}

bool
mu_setup_manager_is_active(const struct mu_setup_manager *manager)
{
    return !is_compat_alias(manager) && mu_setup_machine_systemctl("is-active", manager->service);
}

static int
tool_run(struct mu_tool *tool, const struct mu_setup_manager *manager, const char *const *words,
         bool with_errors, const char **ret_text)
{
    int rc = -1;
    struct mu_capture capture = {.timeout_ms = PROGRAM_MS,
                                 .size_max = OUTPUT_SIZE_MAX,
                                 .with_errors = with_errors,
                                 .ret_rc = &rc};
    const char **own;
    size_t count = 0;
    size_t size;
    char *text = NULL;

    while (words[count]) {
        count++;
    }
    own = mu_arena_new(&tool->arena, const char *, count + 1);
    memcpy(own, words, count * sizeof(*own));
    own[0] = mu_text_make(&tool->arena, "%s/%s", manager->programs, words[0]);
    if (mu_capture_run(&tool->arena, &capture, own, &text, &size) && rc == 0) {
        rc = -1;
    }
    if (ret_text) {
        *ret_text = text ? text : "";
    }
    return rc;
}

int
mu_setup_manager_run_tool(struct mu_tool *tool, const struct mu_setup_manager *manager,
                          const char *const *words, const char **ret_text)
{
    return tool_run(tool, manager, words, true, ret_text);
}

bool
mu_setup_manager_upgrade_cib(struct mu_tool *tool, const struct mu_setup_manager *manager,
                             const char *path)
{
    char *variables[] = {mu_text_make(&tool->arena, "CIB_file=%s", path), NULL};
    const struct mu_capture capture = {
        .timeout_ms = PROGRAM_MS, .size_max = OUTPUT_SIZE_MAX, .variables = variables};
    const char *argv[] = {mu_text_make(&tool->arena, "%s/cibadmin", manager->programs), "--upgrade",
                          "--force", NULL};
    char *text;
    size_t size;

    return mu_capture_run(&tool->arena, &capture, argv, &text, &size) == 0;
}

struct mu_doc *
mu_setup_manager_try_query_cib(struct mu_tool *tool, const struct mu_setup_manager *manager)
{
    struct mu_errbuf err = {0};
    struct mu_doc *cib = NULL;
    const char *text;

    /* The XML starts after any warning. */
    if (tool_run(tool, manager, (const char *[]){"cibadmin", "-Q", NULL}, true, &text) ||
        !(text = strstr(text, "<cib")) ||
        mu_doc_parse(mu_tool_span(text, strlen(text)), &cib, &err)) {
        return NULL;
    }
    return cib;
}

int
mu_setup_manager_query_cib(struct mu_tool *tool, const struct mu_setup_manager *manager,
                           struct mu_doc **ret_cib)
{
    *ret_cib = mu_setup_manager_try_query_cib(tool, manager);
    return *ret_cib ? MU_TOOL_OK
                    : mu_tool_fail(tool,
                                   "cannot read the CIB of %s; run \"%s/cibadmin "
                                   "-Q\" and \"systemctl status %s\"",
                                   manager->name, manager->programs, manager->service);
}

bool
mu_setup_manager_has_config(struct mu_tool *tool, const struct mu_setup_manager *manager)
{
    return manager->is_ours
               ? mu_setup_state_has_config(tool)
               : access(mu_text_make(&tool->arena, "%s/cib.xml", manager->state), F_OK) == 0;
}

int
mu_setup_manager_verify_cib(struct mu_tool *tool, const struct mu_setup_manager *manager,
                            const char *path)
{
    const char *text;
    int rc;

    if (manager->is_ours) {
        rc = mu_setup_machine_run_program(
            (const char *[]){"muster", "--file", path, "verify", NULL}, false);
        return rc == MU_TOOL_OK || rc == MU_TOOL_WARNED ? MU_TOOL_OK : MU_TOOL_FAILED;
    }
    /* crm_verify also fails for what Pacemaker accepts; a plan needs no more
     * than a CIB that conforms to the schema. */
    if (mu_setup_manager_simulate(tool, manager, path)) {
        return MU_TOOL_OK;
    }
    (void)tool_run(tool, manager, (const char *[]){"crm_verify", "-V", "-x", path, NULL}, true,
                   &text);
    mu_output_write(stderr, text);
    return MU_TOOL_FAILED;
}

const char *
mu_setup_manager_simulate(struct mu_tool *tool, const struct mu_setup_manager *manager,
                          const char *path)
{
    static const char title[] = "Transition Summary:\n";
    const char *text;
    const char *end;
    int rc = tool_run(tool, manager, (const char *[]){"crm_simulate", "-S", "-x", path, NULL},
                      false, &text);

    text = strstr(text, title);
    if (rc || !text) {
        return NULL;
    }
    text += sizeof(title) - 1;
    end = *text == '\n' ? text : strstr(text, "\n\n");
    return end ? mu_text_make(&tool->arena, "%.*s", (int)(end - text), text) : text;
}
