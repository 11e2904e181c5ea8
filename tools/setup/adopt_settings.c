/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/adopt_settings.h"

#include <errno.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adopt/cib_review.h"
#include "base/array.h"
#include "sys/settings.h"
#include "tools/common/cli/capture.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/setup/handover.h"

enum { QUERY_MS = 30000, OUTPUT_SIZE_MAX = 1 << 20 };

/* Returns the output of a program, or null if it fails. */
static const char *
program_query(struct mu_tool *tool, const char *const *argv)
{
    const struct mu_capture capture = {.timeout_ms = QUERY_MS, .size_max = OUTPUT_SIZE_MAX};
    char *text = NULL;
    size_t size;

    return mu_capture_run(&tool->arena, &capture, argv, &text, &size) ? NULL : text;
}

/* A missing file is empty. */
static int
file_read(struct mu_tool *tool, const char *path, const char **ret_text)
{
    char *text = NULL;
    size_t size;
    int error = mu_tool_read_file(tool, path, &text, &size);

    *ret_text = error ? "" : text;
    return error && error != -ENOENT ? mu_error_file(tool, "read", path, error) : MU_TOOL_OK;
}

/* ---- Units --------------------------------------------------------------- */

static bool
properties_read(struct mu_tool *tool, const char *unit, const char *names, mu_assignments *list)
{
    const char *text =
        program_query(tool, (const char *[]){"systemctl", "show", "--property", names, unit, NULL});

    mu_assignment_parse_unit(&tool->arena, unit, text ? text : "", list);
    return text != NULL;
}

static int
unit_file_read(struct mu_tool *tool, const char *path, mu_assignments *list)
{
    const char *text;
    int code = file_read(tool, path, &text);

    mu_assignment_parse_unit(&tool->arena, path, text, list);
    return code;
}

/* An administrator can replace the whole unit file by one in /etc. */
static const char *
packaged_unit_find(struct mu_tool *tool, const char *unit, const char *effective)
{
    static const char *const prefixes[] = {"/usr/local", "/usr", ""};

    for (size_t i = 0; i < MU_COUNT(prefixes); i++) {
        const char *path =
            mu_text_make(&tool->arena, "%s/lib/systemd/system/%s", prefixes[i], unit);

        if (access(path, F_OK) == 0) {
            return path;
        }
    }
    return effective;
}

/* 'property' is like "/etc/default/sbd (ignore_errors=yes)", and can have wildcards. */
static int
environment_read(struct mu_tool *tool, const char *property, bool is_new,
                 struct mu_service *service)
{
    char *pattern = mu_arena_strdup(&tool->arena, property);
    char *flags = strrchr(pattern, ' ');
    int code = MU_TOOL_OK;
    glob_t found = {0};

    if (flags) {
        *flags = '\0';
    }
    service->environment_file = service->environment_file ? service->environment_file : pattern;
    (void)glob(pattern, 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc && !code; i++) {
        const char *path = mu_arena_strdup(&tool->arena, found.gl_pathv[i]);
        const char *text;

        code = file_read(tool, path, &text);
        text = is_new ? mu_service_replace_variables(&tool->arena, text, "") : text;
        mu_assignment_parse_environment(&tool->arena, path, text, &service->settings);
    }
    globfree(&found);
    return code;
}

/* Leaves the lists of 'service' empty if systemd does not describe the unit. */
static int
service_read(const struct mu_adopt *adopt, const struct mu_adopt_side *side,
             struct mu_service *service)
{
    struct mu_tool *tool = adopt->tool;
    const char *unit = mu_text_make(&tool->arena, "%s.service", side->manager.service);
    bool is_new = side == &adopt->to;
    mu_assignments files = {0};
    bool is_known =
        properties_read(tool, unit, "FragmentPath,DropInPaths,EnvironmentFiles", &files);
    const char *path = mu_assignment_find_value(&files, "FragmentPath");
    const char *rest = mu_assignment_find_value(&files, "DropInPaths");
    int code;

    service->unit = unit;
    if (!is_known || !properties_read(tool, unit, MU_SERVICE_DEPENDENCIES, &service->properties)) {
        return MU_TOOL_OK;
    }
    code = unit_file_read(tool, packaged_unit_find(tool, unit, path), &service->packaged);
    for (; path && !code; path = mu_assignment_next_token(&tool->arena, &rest)) {
        if (!is_new || !mu_text_equal(path, MU_SERVICE_DROP_IN)) {
            code = unit_file_read(tool, path, &service->settings);
        }
    }
    for (size_t i = 0; i < files.count && !code; i++) {
        if (mu_text_equal(files.items[i].name, "EnvironmentFiles")) {
            code = environment_read(tool, files.items[i].value, is_new, service);
        }
    }
    return code;
}

/* ---- The configuration --------------------------------------------------- */

static struct mu_cib_review_pacemaker
pacemaker_query(struct mu_tool *tool)
{
    /* Red Hat uses the first; Debian and SUSE use the second. */
    static const char *const directories[] = {"/usr/libexec", "/usr/lib", "/usr/lib64"};
    static const char *const daemons[] = {"based", "controld", "schedulerd"};
    const struct mu_setup_manager manager = mu_setup_manager_get(tool, false);
    struct mu_cib_review_pacemaker pacemaker = {0};
    const char *text;

    if (!mu_setup_manager_run_tool(tool, &manager,
                                   (const char *[]){"pacemakerd", "--features", NULL}, &text)) {
        pacemaker.features = text;
    }
    if (!mu_setup_manager_run_tool(tool, &manager,
                                   (const char *[]){"crm_attribute", "--list-options=cluster",
                                                    "--all", "--output-as=xml", NULL},
                                   &text)) {
        mu_cib_review_add_options(&tool->arena, text, &pacemaker);
    }
    /* Before 2.1.8, each daemon lists its own options. */
    for (size_t i = 0; i < MU_COUNT(directories) && pacemaker.options.count == 0; i++) {
        for (size_t k = 0; k < MU_COUNT(daemons); k++) {
            const char *path =
                mu_text_make(&tool->arena, "%s/pacemaker/pacemaker-%s", directories[i], daemons[k]);

            text = program_query(tool, (const char *[]){path, "metadata", NULL});
            mu_cib_review_add_options(&tool->arena, text ? text : "", &pacemaker);
        }
    }
    return pacemaker;
}

int
mu_adopt_settings_review(const struct mu_adopt *adopt, const struct mu_doc *cib,
                         struct mu_adopt_settings *ret_settings)
{
    struct mu_tool *tool = adopt->tool;
    struct mu_service from = {.resource_units = mu_cib_review_list_units(&tool->arena, cib)};
    struct mu_service to = {0};
    struct mu_review *review = &ret_settings->review;
    const char *text;

    *review = (struct mu_review){.arena = &tool->arena, .is_back = !adopt->to.manager.is_ours};
    if (service_read(adopt, &adopt->from, &from) || service_read(adopt, &adopt->to, &to) ||
        file_read(tool, MU_SETTINGS_PATH, &text)) {
        return MU_TOOL_FAILED;
    }
    ret_settings->environment_file = from.settings.count > 0 ? to.environment_file : NULL;
    if (ret_settings->environment_file) {
        ret_settings->copy = mu_service_review(review, &from, &to);
    } else {
        mu_review_warn(
            review,
            "cannot check or copy the variables and drop-ins of %s: systemd reports no unit file or no EnvironmentFile=; compare the output of \"systemctl cat %s %s\"",
            from.unit, from.unit, to.unit);
    }
    mu_service_review_daemon(review, MU_SETTINGS_PATH, text);
    if (adopt->is_first) {
        const struct mu_cib_review_pacemaker pacemaker = pacemaker_query(tool);
        MU_XML_AUTO struct mu_doc *converted = mu_doc_copy(cib);

        if (mu_handover_convert_cib(tool, &adopt->to.manager, &converted, review)) {
            return MU_TOOL_FAILED;
        }
        mu_cib_review_run(review, converted, &pacemaker, mu_tool_now_ms());
    }
    return MU_TOOL_OK;
}

/* ---- Writing ------------------------------------------------------------- */

/* An empty 'text' removes the file. */
static int
file_replace(struct mu_tool *tool, const char *path, const char *text, mode_t mode)
{
    const char *directory =
        mu_arena_strndup(&tool->arena, path, (size_t)(strrchr(path, '/') - path));

    if (*text == '\0') {
        return unlink(path) ? mu_error_file(tool, "remove", path, -errno) : MU_TOOL_OK;
    }
    if (mkdir(directory, 0755) == 0) {
        (void)chmod(directory, 0755);
    }
    /* The new file inherits the mode of the old one. */
    (void)chmod(path, mode);
    if (mu_tool_save(tool, path, text, strlen(text))) {
        return MU_TOOL_FAILED;
    }
    return chmod(path, mode) ? mu_error_file(tool, "write", path, -errno) : MU_TOOL_OK;
}

int
mu_adopt_settings_write(const struct mu_adopt *adopt, const struct mu_adopt_settings *settings)
{
    struct mu_tool *tool = adopt->tool;
    const char *variables;
    const char *drop_in;
    const char *text;

    if (settings->review.is_back || !settings->environment_file) {
        return MU_TOOL_OK;
    }
    if (file_read(tool, settings->environment_file, &variables) ||
        file_read(tool, MU_SERVICE_DROP_IN, &drop_in)) {
        return MU_TOOL_FAILED;
    }
    text = mu_service_replace_variables(&tool->arena, variables, settings->copy.variables);
    /* The variables can be credentials, and only systemd reads the file. */
    if (!mu_text_equal(text, variables) &&
        file_replace(tool, settings->environment_file, text, 0600)) {
        return MU_TOOL_FAILED;
    }
    /* "systemctl enable" reloads the unit before it starts it. */
    return mu_text_equal(drop_in, settings->copy.drop_in)
               ? MU_TOOL_OK
               : file_replace(tool, MU_SERVICE_DROP_IN, settings->copy.drop_in, 0644);
}

void
mu_adopt_settings_print_copies(struct mu_tool *tool)
{
    static const char *const paths[] = {SYSCONFDIR "/default/muster", MU_SERVICE_DROP_IN};

    for (size_t i = 0; i < MU_COUNT(paths); i++) {
        char *text;
        size_t size;

        if (mu_tool_read_file(tool, paths[i], &text, &size) == 0 && mu_service_has_copy(text)) {
            mu_output_format(
                "%s still has settings that were copied from Pacemaker; remove them when musterd no longer needs them.\n",
                paths[i]);
        }
    }
}
