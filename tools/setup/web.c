/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster cluster web": enables, disables and checks the web console of this node.
 *
 * Invariants: "enable" succeeds only if the server has returned the login page with the expected
 * certificate; otherwise the options and the unit are as they were. Metrics and health checks stay
 * configured in every case, because a load balancer can depend on them. */

#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <limits.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "show/show.h"
#include "sys/atomic_file.h"
#include "sys/nss.h"
#include "sys/spawn.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/setup/machine.h"
#include "tools/setup/setup.h"
#include "tools/setup/web_options.h"
#include "tools/setup/web_tls.h"

#define UNIT "muster-web.service"
#define LOGIN_UNIT "muster-web-login.socket"
#define OPTIONS_PATH SYSCONFDIR "/default/muster-web"
#define OWN_CERTIFICATE SYSCONFDIR "/muster/web-self-signed.pem"
#define OWN_KEY SYSCONFDIR "/muster/web-self-signed.key"
#define DEFAULT_PAGE "0.0.0.0:7630"
#define RENEW_MS (INT64_C(30) * 24 * 3600 * 1000)

enum { PROGRAM_MS = 20 * 1000, JOURNAL_SIZE_MAX = 2048, ENVIRONMENT_SIZE_MAX = 64 * 1024 };

struct web {
    struct mu_tool *tool;
    struct mu_arena *arena;
    struct mu_setup_web_options options;
    struct mu_setup_web_certificate certificate;
    uid_t uid; /* The uid of the unit's user. */
    bool is_enabled;
    bool is_active;
    json_t *steps; /* What was done; in a dry run, what would be. */
};

static void
unit_query(struct web *web)
{
    web->is_enabled = mu_setup_machine_systemctl("is-enabled", UNIT);
    web->is_active = mu_setup_machine_systemctl("is-active", UNIT);
}

/* Records a step. Returns whether to take it. */
static bool
step_record(struct web *web, const char *text)
{
    (void)json_array_append_new(web->steps, json_string(text));
    return !web->tool->is_dry_run;
}

static int
file_write(struct web *web, const char *path, const char *text, bool is_secret)
{
    const struct mu_atomic_file_owner owner = {.uid = is_secret ? web->uid : 0};
    const struct mu_atomic_file file = {.directory_fd = AT_FDCWD,
                                        .name = path,
                                        .mode = is_secret ? 0400 : 0644,
                                        .owner = &owner,
                                        .sync = MU_ATOMIC_FILE_SYNC_CONTENT};
    int error = mu_atomic_file_replace(&file, mu_tool_span(text, strlen(text)));

    return error ? mu_error_file(web->tool, "write", path, error) : MU_TOOL_OK;
}

/* An existing file keeps its owner and mode. */
static int
options_store(struct web *web, const char *text)
{
    if (access(OPTIONS_PATH, F_OK) < 0) {
        return file_write(web, OPTIONS_PATH, text, false);
    }
    return mu_tool_save(web->tool, OPTIONS_PATH, text, strlen(text));
}

/* ---- Names ---------------------------------------------------------------------------- */

static const char *
host_name(struct web *web)
{
    char name[HOST_NAME_MAX + 1] = "";

    return gethostname(name, HOST_NAME_MAX) == 0 && name[0] ? mu_arena_strdup(web->arena, name)
                                                            : "localhost";
}

/* Returns the names and addresses of this machine, null-terminated. */
static const char *const *
host_names_list(struct web *web)
{
    const char *name = host_name(web);
    MU_VEC(const char *) names = {0};
    struct addrinfo *found = NULL;
    struct ifaddrs *all = NULL;

    *mu_vec_add(web->arena, &names) = name;
    if (strchr(name, '.')) {
        *mu_vec_add(web->arena, &names) = mu_arena_strndup(web->arena, name, strcspn(name, "."));
    } else if (getaddrinfo(name, NULL, &(struct addrinfo){.ai_flags = AI_CANONNAME}, &found) == 0) {
        if (found->ai_canonname && strchr(found->ai_canonname, '.')) {
            *mu_vec_add(web->arena, &names) = mu_arena_strdup(web->arena, found->ai_canonname);
        }
        freeaddrinfo(found);
    }
    *mu_vec_add(web->arena, &names) = "localhost";
    if (getifaddrs(&all) == 0) {
        for (const struct ifaddrs *one = all; one; one = one->ifa_next) {
            int family = one->ifa_addr ? one->ifa_addr->sa_family : AF_UNSPEC;
            socklen_t size =
                family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
            char text[INET6_ADDRSTRLEN];

            /* A browser cannot use a link-local address, which has a zone. */
            if ((family == AF_INET || family == AF_INET6) &&
                getnameinfo(one->ifa_addr, size, text, sizeof(text), NULL, 0, NI_NUMERICHOST) ==
                    0 &&
                !strchr(text, '%')) {
                *mu_vec_add(web->arena, &names) = mu_arena_strdup(web->arena, text);
            }
        }
        freeifaddrs(all);
    }
    *mu_vec_add(web->arena, &names) = NULL;
    return names.items;
}

/* ---- The report ----------------------------------------------------------------------- */

static json_t *
urls_json(struct web *web)
{
    const char *page = web->options.page;
    const char *scheme = web->options.certificate ? "https" : "http";
    const char *host = page ? mu_setup_web_tls_parse_host(web->arena, page) : NULL;
    const char *address = mu_setup_machine_address(web->tool);
    json_t *urls = json_array();

    if (host && mu_setup_web_tls_is_wildcard(host)) {
        const char *port = strrchr(page, ':');

        (void)json_array_append_new(urls, json_sprintf("%s://%s%s/", scheme, host_name(web), port));
        if (address && !strchr(address, ':')) {
            (void)json_array_append_new(urls, json_sprintf("%s://%s%s/", scheme, address, port));
        }
    } else if (host) {
        (void)json_array_append_new(urls, json_sprintf("%s://%s/", scheme, page));
    }
    return urls;
}

static json_t *
group_members_json(struct web *web, const char *group)
{
    json_t *names = json_array();

    for (const char *const *name = mu_nss_list_members(web->arena, group); *name; name++) {
        if (strcmp(*name, "root") != 0 && strcmp(*name, "muster-web") != 0) {
            (void)json_array_append_new(names, json_string(*name));
        }
    }
    return names;
}

static const char *
strings_join(struct web *web, const json_t *strings)
{
    const char *text = NULL;

    for (size_t i = 0; i < json_array_size(strings); i++) {
        const char *one = json_string_value(json_array_get(strings, i));

        text = text ? mu_text_make(web->arena, "%s, %s", text, one) : one;
    }
    return text ? text : "none";
}

static void
console_details_print(struct web *web, const json_t *report)
{
    mu_output_format("Address:      %s\n", strings_join(web, json_object_get(report, "urls")));
    if (web->certificate.fingerprint) {
        mu_output_format("Certificate:  %s, valid until %.10s\nSHA-256:      %s\n",
                         web->options.certificate, mu_field_text(report, "expires"),
                         web->certificate.fingerprint);
    }
    mu_output_format("Operators:    %s (group muster)\nViewers:      %s (group muster-view)\n",
                     strings_join(web, json_object_get(report, "operators")),
                     strings_join(web, json_object_get(report, "viewers")));
    if (!web->tool->is_quiet) {
        mu_output_print(
            "\nUsers log in with their password on this node; root cannot. To add an operator:\n"
            "  usermod -aG muster USER\n"
            "If the property enable-acl is true, the user muster-web needs a role:\n"
            "  muster configure role look read xpath:/cib\n"
            "  muster configure acl_target muster-web look\n");
    }
}

/* 'problem' is why the console is not available; null if it is, or in a dry run. */
static void
report_print(struct web *web, const char *problem)
{
    const struct mu_setup_web_options *options = &web->options;
    bool is_dry_run = web->tool->is_dry_run && json_array_size(web->steps) > 0;
    json_auto_t *report = json_pack(
        "{s:b, s:b, s:b, s:s?, s:o, s:s?, s:s?, s:o, s:s?, s:o, s:o, s:O}", "enabled",
        web->is_enabled, "active", web->is_active, "responds", !problem && !is_dry_run, "problem",
        problem, "urls", urls_json(web), "certificate", options->certificate, "fingerprint",
        web->certificate.fingerprint, "expires", mu_show_time(web->certificate.expires_ms),
        "metrics", options->metrics, "operators", group_members_json(web, "muster"), "viewers",
        group_members_json(web, "muster-view"), "steps", web->steps);

    (void)json_object_set_new(report, "changed", json_boolean(json_array_size(web->steps) > 0));
    if (mu_tool_answer(web->tool, json_incref(report))) {
        return;
    }
    for (size_t i = 0; is_dry_run && i < json_array_size(web->steps); i++) {
        mu_output_format("Would %s.\n", json_string_value(json_array_get(web->steps, i)));
    }
    if (!is_dry_run) {
        mu_output_format("Web console:  %s\n",
                         problem           ? mu_text_make(web->arena, "not available: %s", problem)
                         : web->is_enabled ? "responds, and starts at boot"
                                           : "responds, but does not start at boot");
    }
    if (options->metrics) {
        mu_output_format("Metrics:      %s\n", options->metrics);
    }
    if (!problem && !is_dry_run) {
        console_details_print(web, report);
    }
}

/* Returns why the console is not available, or null. */
static const char *
console_probe(struct web *web)
{
    if (!web->options.page) {
        return "it is disabled";
    }
    if (!web->is_active) {
        return mu_setup_machine_systemctl("is-failed", UNIT) ? UNIT
                   " has failed (see \"journalctl -u muster-web\")"
                                                             : UNIT " is not running";
    }
    if (!mu_setup_machine_systemctl("is-active", LOGIN_UNIT)) {
        return LOGIN_UNIT " is not running";
    }
    return mu_setup_web_tls_probe(web->arena, web->options.page, web->certificate.fingerprint);
}

static int
status(struct web *web)
{
    const char *path = web->options.certificate;
    const char *problem =
        path ? mu_setup_web_tls_check(web->arena, path, NULL, &web->certificate) : NULL;

    problem = problem ? mu_text_make(web->arena, "certificate \"%s\": %s", path, problem)
                      : console_probe(web);
    report_print(web, problem);
    if (problem) {
        mu_tool_say(web->tool, "to set it up, run \"muster cluster web enable\"");
    }
    return problem ? MU_TOOL_WARNED : MU_TOOL_OK;
}

/* ---- Enabling ------------------------------------------------------------------------- */

/* Fails unless the unit, with its user and its sandbox, can read 'path'. */
static int
path_readable_check(struct web *web, const char *path)
{
    static const char *const hidden[] = {"/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/"};
    /* systemd also gives the user its supplementary groups, such as ssl-cert. */
    const struct mu_spawn test = {.argv = (const char *[]){"setpriv", "--reuid=muster-web",
                                                           "--regid=muster-view", "--init-groups",
                                                           "test", "-r", path, NULL}};
    bool is_hidden = false;

    for (size_t i = 0; i < sizeof(hidden) / sizeof(hidden[0]); i++) {
        is_hidden = is_hidden || strncmp(path, hidden[i], strlen(hidden[i])) == 0;
    }
    if (path[0] != '/' || is_hidden || !mu_setup_web_options_is_safe_arg(path)) {
        return mu_tool_fail(web->tool,
                            "muster-web cannot use \"%s\": expected an absolute path without "
                            "spaces or quotes, outside home and temporary directories; copy the "
                            "file to " SYSCONFDIR "/muster",
                            path);
    }
    if (access(path, F_OK) < 0) {
        return mu_error_file(web->tool, "read", path, -errno);
    }
    if (mu_spawn_run(&test, PROGRAM_MS) != 0) {
        return mu_tool_fail(web->tool,
                            "the user muster-web cannot read \"%s\"; run \"chown muster-web %s\", "
                            "and check the permissions of its directories",
                            path, path);
    }
    return MU_TOOL_OK;
}

static int
given_certificate_check(struct web *web)
{
    const struct mu_setup_web_options *options = &web->options;
    int code = path_readable_check(web, options->certificate);
    const char *problem;

    code = code ? code : path_readable_check(web, options->key);
    if (code) {
        return code;
    }
    problem =
        mu_setup_web_tls_check(web->arena, options->certificate, options->key, &web->certificate);
    return problem ? mu_tool_fail(web->tool,
                                  "cannot use the certificate \"%s\": %s; specify other files "
                                  "with --certificate and --key, or use --self-signed",
                                  options->certificate, problem)
                   : MU_TOOL_OK;
}

/* An existing certificate is kept, because browsers remember it. */
static int
self_signed_cert_ensure(struct web *web)
{
    const char *problem =
        mu_setup_web_tls_check(web->arena, OWN_CERTIFICATE, OWN_KEY, &web->certificate);
    struct mu_setup_web_pem pem;
    int code;

    web->options.certificate = OWN_CERTIFICATE;
    web->options.key = OWN_KEY;
    if (!problem && web->certificate.expires_ms > mu_tool_now_ms() + RENEW_MS &&
        !mu_arguments_has(web->tool, "--self-signed")) {
        return path_readable_check(web, OWN_KEY);
    }
    web->certificate = (struct mu_setup_web_certificate){0};
    if (!step_record(web, "create the self-signed certificate " OWN_CERTIFICATE)) {
        return MU_TOOL_OK;
    }
    problem = mu_setup_web_tls_create(web->arena, host_names_list(web), &pem);
    if (problem) {
        return mu_tool_fail(web->tool,
                            "cannot create a certificate (%s); specify one with "
                            "--certificate and --key",
                            problem);
    }
    code = file_write(web, OWN_KEY, pem.key, true);
    code = code ? code : file_write(web, OWN_CERTIFICATE, pem.certificate, false);
    return code ? code : given_certificate_check(web);
}

/* Sets the options that the command line asks for; what is configured is the default. */
static int
options_choose(struct web *web)
{
    struct mu_tool *tool = web->tool;
    struct mu_setup_web_options *options = &web->options;
    const char *page = mu_arguments_text(tool, "--page");
    const char *certificate = mu_arguments_text(tool, "--certificate");
    const char *key = mu_arguments_text(tool, "--key");
    bool is_self_signed = mu_arguments_has(tool, "--self-signed");

    if (!certificate != !key || (certificate && is_self_signed)) {
        return mu_tool_usage(tool, "specify both --certificate and --key, or neither; "
                                   "--self-signed excludes them");
    }
    /* Without a certificate, the configured address is a loopback address. */
    page = page ? page : options->page && options->certificate ? options->page : DEFAULT_PAGE;
    if (!mu_setup_web_tls_parse_host(web->arena, page)) {
        return mu_error_invalid_value(tool, page, "--page",
                                      "a numeric ADDRESS:PORT, such as 0.0.0.0:7630 or [::]:7630");
    }
    options->page = page;
    if (certificate) {
        options->certificate = certificate;
        options->key = key;
    } else if (is_self_signed || !options->certificate || !options->key ||
               strcmp(options->certificate, OWN_CERTIFICATE) == 0) {
        return self_signed_cert_ensure(web);
    }
    return given_certificate_check(web);
}

static bool
unit_restart(void)
{
    (void)mu_setup_machine_systemctl("reset-failed", UNIT); /* Also resets the limit on starts. */
    return mu_setup_machine_systemctl("restart", UNIT);
}

/* Returns what muster-web has logged since 'since_ms' about its failure. */
static const char *
journal_error_find(struct web *web, int64_t since_ms)
{
    const char *since = mu_text_make(web->arena, "--since=@%lld.%03lld", (long long)since_ms / 1000,
                                     (long long)since_ms % 1000);
    const struct mu_spawn journal = {
        .argv = (const char *[]){"journalctl", "-q", "-ocat", "-n1", "-tmuster-web", since, NULL}};
    const struct mu_spawn_limits limits = {.timeout_ms = PROGRAM_MS, .size_max = JOURNAL_SIZE_MAX};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, web->arena);
    (void)mu_setup_machine_run_program((const char *[]){"journalctl", "--sync", NULL}, true);
    if (mu_spawn_capture(&journal, &limits, &text) != 0 || text.length == 0) {
        return UNIT " did not start";
    }
    return mu_arena_strndup(web->arena, text.data, strcspn(text.data, "\n"));
}

/* Restarts the unit with the options that are stored. On failure, restores the previous ones. */
static int
restart_or_roll_back(struct web *web)
{
    int64_t since_ms = mu_tool_now_ms();
    bool was_active = web->is_active;
    const char *problem;
    bool is_restored;

    web->is_active = unit_restart();
    problem = web->is_active ? console_probe(web) : journal_error_find(web, since_ms);
    if (!problem) {
        return MU_TOOL_OK;
    }
    is_restored = options_store(web, web->options.file) == MU_TOOL_OK &&
                  (was_active ? unit_restart() : mu_setup_machine_systemctl("stop", UNIT));
    return mu_tool_fail(web->tool,
                        "cannot enable the web console: %s; %s; see \"journalctl -u muster-web\"",
                        problem,
                        is_restored ? "the previous options are restored"
                                    : "it does not start with the previous options either");
}

static int
enable(struct web *web)
{
    int code = options_choose(web);
    const char *text = mu_setup_web_options_write(web->arena, &web->options);
    bool is_changed = strcmp(text, web->options.file) != 0;

    if (!code && is_changed &&
        step_record(web, mu_text_make(web->arena,
                                      "set --page %s and the certificate %s in " OPTIONS_PATH,
                                      web->options.page, web->options.certificate))) {
        code = options_store(web, text);
    }
    /* A restart logs all users out and interrupts health checks. */
    if (!code && (json_array_size(web->steps) > 0 || console_probe(web)) &&
        step_record(web, web->is_active ? "restart " UNIT : "start " UNIT)) {
        code = restart_or_roll_back(web);
    }
    if (!code && !web->is_enabled && step_record(web, "enable " UNIT)) {
        web->is_enabled = mu_setup_machine_systemctl("enable", UNIT);
        code = web->is_enabled
                   ? MU_TOOL_OK
                   : mu_tool_fail(web->tool, "the web console runs, but will not start at boot; "
                                             "run \"systemctl enable " UNIT "\"");
    }
    if (!code) {
        report_print(web, NULL);
    }
    return code;
}

/* ---- Disabling ------------------------------------------------------------------------ */

static int
disable(struct web *web)
{
    struct mu_setup_web_options *options = &web->options;
    bool had_page = options->page != NULL;
    bool is_done = true;
    const char *text;
    int code = MU_TOOL_OK;

    options->page = options->certificate = options->key = NULL;
    text = mu_setup_web_options_write(web->arena, options);
    if (strcmp(text, options->file) != 0 &&
        step_record(web, "remove --page, --certificate and --key from " OPTIONS_PATH)) {
        code = options_store(web, text);
    }
    if (code) {
        return code;
    }
    if (options->metrics) {
        if (had_page && web->is_active && step_record(web, "restart " UNIT " for metrics only")) {
            is_done = unit_restart();
        }
    } else if ((web->is_active || web->is_enabled ||
                mu_setup_machine_systemctl("is-active", LOGIN_UNIT)) &&
               step_record(web, "stop and disable " UNIT " and " LOGIN_UNIT)) {
        is_done = mu_setup_machine_systemctl("stop", UNIT) &&
                  mu_setup_machine_systemctl("disable", UNIT) &&
                  mu_setup_machine_systemctl("stop", LOGIN_UNIT) &&
                  mu_setup_machine_systemctl("disable", LOGIN_UNIT);
    }
    if (!is_done) {
        return mu_tool_fail(web->tool, "cannot %s " UNIT "; see \"systemctl status muster-web\"",
                            options->metrics ? "restart" : "stop and disable");
    }
    unit_query(web);
    report_print(web, "it is disabled");
    return MU_TOOL_OK;
}

/* ---- The command ---------------------------------------------------------------------- */

/* Returns the environment that the unit and its drop-ins set, or null. */
static const char *
environment_query(struct web *web)
{
    const struct mu_spawn show = {
        .argv = (const char *[]){"systemctl", "show", "--value", "-pEnvironment", UNIT, NULL}};
    const struct mu_spawn_limits limits = {.timeout_ms = PROGRAM_MS,
                                           .size_max = ENVIRONMENT_SIZE_MAX};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, web->arena);
    return mu_spawn_capture(&show, &limits, &text) == 0 ? text.data : NULL;
}

static int
current_setup_read(struct web *web)
{
    struct mu_tool *tool = web->tool;
    struct mu_nss_user user;
    const char *environment;
    char *text = NULL;
    size_t size;
    gid_t gid;
    int error;

    if (access("/run/systemd/system", F_OK) < 0) {
        return mu_tool_fail(tool, "this command requires systemd; to start muster-web in another "
                                  "way, see muster-web(8)");
    }
    if (!mu_setup_machine_systemctl("cat", UNIT)) {
        return mu_tool_fail(tool, "muster-web is not installed; install the package muster-web");
    }
    if (!mu_nss_find_group("muster-view", &gid) || !mu_nss_find_user("muster-web", &user)) {
        return mu_tool_fail(tool, "the user muster-web or the group muster-view does not exist; "
                                  "reinstall the package muster-web");
    }
    web->uid = user.uid;
    error = mu_tool_read_file(tool, OPTIONS_PATH, &text, &size);
    if (error && error != -ENOENT) {
        return mu_error_file(tool, "read", OPTIONS_PATH, error);
    }
    environment = environment_query(web);
    if (!environment) {
        return mu_tool_fail(tool, "cannot query " UNIT "; see \"systemctl status muster-web\"");
    }
    if (!mu_setup_web_options_read(web->arena, error ? "" : text, environment, &web->options)) {
        return mu_tool_fail(tool, "cannot parse OPTIONS in " OPTIONS_PATH "; write it as "
                                  "OPTIONS=\"--option value ...\", without other quotes");
    }
    unit_query(web);
    return MU_TOOL_OK;
}

int
mu_setup_web_run(struct mu_tool *tool, int argc, char **argv)
{
    static const char *const enable_options[] = {"--page", "--certificate", "--key",
                                                 "--self-signed"};
    const char *verb = argc > 0 ? argv[0] : "status";
    int (*run)(struct web *) = strcmp(verb, "enable") == 0    ? enable
                               : strcmp(verb, "disable") == 0 ? disable
                               : strcmp(verb, "status") == 0  ? status
                                                              : NULL;
    struct web web = {.tool = tool, .arena = &tool->arena};
    int code;

    if (!run) {
        return mu_error_invalid_value(tool, verb, "the subcommand", "enable, disable or status");
    }
    for (size_t i = 0; i < sizeof(enable_options) / sizeof(enable_options[0]); i++) {
        if (run != enable && mu_arguments_has(tool, enable_options[i])) {
            return mu_tool_usage(tool, "option \"%s\" applies only to \"enable\"",
                                 enable_options[i]);
        }
    }
    if (run != status && geteuid() != 0) {
        return mu_tool_fail(tool, "permission denied: \"%s\" requires root", verb);
    }
    web.steps = json_array();
    code = current_setup_read(&web);
    code = code ? code : run(&web);
    json_decref(web.steps);
    return code;
}
