/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adopt: a running cluster changes its manager, and no service notices.
 *
 * It is said on each node. Meanwhile the cluster is in maintenance, by a property
 * with an id of ours: whoever comes later sees by it that this has begun, and the
 * last one that nobody else wanted it. What is known of nodes for as long as they
 * run stands in the configuration then, for it would go with them. The last node
 * brings it all to the new manager, which may know nothing before a majority has
 * come. Said again it goes on where it was, whatever stopped it. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/lib/outlet.h"
#include "tools/setup/machine.h"
#include "tools/setup/manager.h"
#include "tools/setup/setup.h"

#define MARK_ID "muster-adopt"
#define KEPT_FOLDER "/var/lib/muster-adopt"

static const char kept_cib[] = KEPT_FOLDER "/cib.xml"; /* As it was when it left. */
static const char judged_cib[] = KEPT_FOLDER "/judged.xml"; /* To ask for a plan. */
static const char kept_configuration[] = KEPT_FOLDER "/configuration.xml";
static const char mark_xml[] =
    "<cluster_property_set id=\"" MARK_ID "\"><nvpair id=\"" MARK_ID
    "-on\" name=\"maintenance-mode\" value=\"true\"/></cluster_property_set>";
static const char mark_end_xml[] = "<cluster_property_set id=\"" MARK_ID "\"/>";

enum { START_MS = 180000, PAUSE_US = 300000 };

struct adopt {
    struct mu_tool *tool;
    struct mu_setup_machine machine;
    struct mu_ringconf conf;
    struct mu_setup_manager from;
    struct mu_setup_manager to;
    const char *again; /* The command, as it is said on the next node. */
};

/* By which a cluster shows that this has begun. */
static const struct mu_doc_element *
mark_find(const struct mu_doc *cib)
{
    return mu_doc_find(mu_doc_root(cib), MARK_ID);
}

/* Newer versions write since when instead of yes. */
static bool
is_yes(const char *value)
{
    return value && (strcmp(value, "true") == 0 ||
                     strcmp(value, "online") == 0 ||
                     (*value > '0' && *value <= '9'));
}

static const struct mu_doc_element *
state_find(const struct mu_doc *cib, const char *node)
{
    const struct mu_doc_element *one = mu_doc_root(cib);

    for (; one; one = mu_doc_walk(one, mu_doc_root(cib))) {
        const char *name = mu_doc_get(one, "uname");

        if (mu_doc_is(one, "node_state") && name && strcmp(name, node) == 0) {
            return one;
        }
    }
    return NULL;
}

/* The nodes of corosync.conf that take part, or those that do not, but for this
 * one, with commas between them. */
static const char *
others_find(const struct adopt *adopt, const struct mu_doc *cib, bool are_there)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &adopt->tool->arena);
    mu_text_buffer_add(&text, "%s", "");
    for (uint32_t i = 0; i < adopt->conf.nodes_count; i++) {
        const char *name = adopt->conf.nodes[i].name;
        const struct mu_doc_element *state = state_find(cib, name);
        bool is_there = state && is_yes(mu_doc_get(state, "in_ccm")) &&
                        is_yes(mu_doc_get(state, "crmd"));

        if (is_there == are_there && strcmp(name, adopt->machine.name) != 0) {
            mu_text_buffer_add(&text, "%s%s", text.length > 0 ? ", " : "", name);
        }
    }
    return text.data;
}

static int
keep(const struct adopt *adopt, const struct mu_doc *cib, const char *path)
{
    struct mu_text_buffer text;
    int error;

    mu_text_buffer_init(&text, &adopt->tool->arena);
    mu_doc_write_file(cib, &text);
    (void)mkdir(KEPT_FOLDER, 0700);
    error = mu_tool_write_file(path, text.data, text.length);
    return error ? mu_tool_fail(adopt->tool, "%s: cannot be written: %s", path,
                                strerror(-error))
                 : MU_TOOL_OK;
}

/* Whether both name the same nodes, and all of them can change. */
static int
nodes_check(const struct adopt *adopt, const struct mu_doc *cib)
{
    const struct mu_doc_element *one = mu_doc_root(cib);

    for (; one; one = mu_doc_walk(one, mu_doc_root(cib))) {
        const char *name = mu_doc_get(one, "uname");
        const char *type = mu_doc_get(one, "type");

        if (!mu_doc_is(one, "node") || !name) {
            continue;
        }
        if (type && strcmp(type, "remote") == 0) {
            return mu_tool_fail(adopt->tool,
                                "%s: is a remote node, which cannot change its "
                                "manager while services run there; take it out "
                                "first",
                                name);
        }
        if (!mu_ringconf_find(&adopt->conf, name)) {
            return mu_tool_fail(adopt->tool,
                                "%s: no node in " MU_SETUP_CONF " has this name; "
                                "write \"name: %s\" there on all nodes, and "
                                "say: corosync-cfgtool -R",
                                name, name);
        }
    }
    return MU_TOOL_OK;
}

static void
plan_show(const char *plan)
{
    if (plan) {
        mu_outlet_write(stderr, plan);
        (void)fputc('\n', stderr);
    }
}

/* Says what speaks against going, before anything is touched. */
static int
first_check(const struct adopt *adopt, const struct mu_doc *cib)
{
    struct mu_tool *tool = adopt->tool;
    const char *absent = others_find(adopt, cib, false);
    const char *plan;
    int code;

    if (*absent) {
        return mu_tool_fail(tool, "%s: not there; all nodes must be, or be "
                                  "taken out of the cluster first",
                            absent);
    }
    code = keep(adopt, cib, judged_cib);
    if (code) {
        return code;
    }
    code = mu_setup_machine_run(
        (const char *[]){"muster", "--file", judged_cib, "verify", NULL}, false);
    if (code != MU_TOOL_OK && code != MU_TOOL_WARNED) {
        return mu_tool_fail(tool, "the configuration cannot be taken over as it "
                                  "is; mend what is said above");
    }
    plan = mu_setup_manager_plan(tool, &adopt->to, judged_cib);
    if (!plan || *plan) {
        plan_show(plan);
        return tool->is_forced && plan
                   ? MU_TOOL_OK
                   : mu_tool_fail(tool,
                                  "%s would not leave everything as it is; "
                                  "wait until the cluster is idle, change what "
                                  "is said above, or say --force",
                                  adopt->to.name);
    }
    return MU_TOOL_OK;
}

static int
check(const struct adopt *adopt, const struct mu_doc *cib)
{
    struct mu_tool *tool = adopt->tool;
    int code = nodes_check(adopt, cib);

    if (code) {
        return code;
    }
    if (!mu_setup_manager_is_installed(tool, &adopt->to)) {
        return mu_tool_fail(tool, "%s is not installed here; install its "
                                  "package, without starting it",
                            adopt->to.name);
    }
    if (mu_setup_machine_run(
            (const char *[]){"systemctl", "-q", "is-active", "sbd", NULL},
            true) == 0) {
        return mu_tool_fail(tool, "sbd watches %s here, and would reset this "
                                  "machine; see muster-setup(7), STORAGE",
                            adopt->from.name);
    }
    return mark_find(cib) ? MU_TOOL_OK
                                          : first_check(adopt, cib);
}

static bool
is_carried(const char *name)
{
    return name && *name != '#' && strcmp(name, "shutdown") != 0 &&
           strcmp(name, "probe_complete") != 0;
}

/* Writes what is known of a node for as long as it runs as a set of the node. */
static void
attributes_write(const struct mu_doc_element *state, struct mu_text_buffer *text)
{
    const struct mu_doc_element *one = state;
    const char *id = mu_doc_get(state, "id");
    unsigned count = 0;

    mu_text_buffer_add(text,
                       "<node id=\"%s\"><instance_attributes id=\"" MARK_ID
                       "-%s\">",
                       id, id);
    for (; one; one = mu_doc_walk(one, state)) {
        if (mu_doc_is(one, "nvpair") && mu_doc_get(one, "value") &&
            is_carried(mu_doc_get(one, "name"))) {
            mu_text_buffer_add(text, "<nvpair id=\"" MARK_ID "-%s-%u\" name=\"",
                               id, count++);
            mu_doc_write_value(mu_doc_get(one, "name"), text);
            mu_text_buffer_add(text, "\" value=\"");
            mu_doc_write_value(mu_doc_get(one, "value"), text);
            mu_text_buffer_add(text, "\"/>");
        }
    }
    mu_text_buffer_add(text, "</instance_attributes></node>");
}

static int
attributes_save(const struct adopt *adopt, const struct mu_doc *cib,
                const char **ret_text)
{
    const struct mu_doc_element *status =
        mu_doc_first_named(mu_doc_root(cib), "status");
    const struct mu_doc_element *state =
        status ? mu_doc_first_named(status, "node_state") : NULL;
    struct mu_text_buffer nodes;

    mu_text_buffer_init(&nodes, &adopt->tool->arena);
    mu_text_buffer_add(&nodes, "<nodes>");
    for (; state; state = mu_doc_next_named(state, "node_state")) {
        if (mu_doc_get(state, "id")) {
            attributes_write(state, &nodes);
        }
    }
    mu_text_buffer_add(&nodes, "</nodes>");
    return mu_setup_manager_run(adopt->tool, &adopt->from,
                                (const char *[]){"cibadmin", "--modify", "-o",
                                                 "nodes", "-X", nodes.data, NULL},
                                ret_text);
}

/* From here on nobody touches a service. */
static int
maintenance_begin(const struct adopt *adopt, const struct mu_doc *cib)
{
    struct mu_tool *tool = adopt->tool;
    const char *text = "";

    if (mark_find(cib)) {
        return MU_TOOL_OK;
    }
    /* It would count more than ours. One that says yes stays, afterwards too. */
    if (mu_setup_manager_run(tool, &adopt->from,
                             (const char *[]){"crm_attribute", "-n",
                                              "maintenance-mode", "-G", "-q",
                                              NULL},
                             &text) == 0 &&
        strncmp(text, "true", 4) != 0) {
        (void)mu_setup_manager_run(tool, &adopt->from,
                                   (const char *[]){"crm_attribute", "-n",
                                                    "maintenance-mode", "-D",
                                                    NULL},
                                   NULL);
    }
    if (attributes_save(adopt, cib, &text) ||
        mu_setup_manager_run(
            tool, &adopt->from,
            (const char *[]){"cibadmin", "--modify", "--allow-create", "-o",
                             "crm_config", "-X",
                             mark_xml,
                             NULL},
            &text) ||
        mu_setup_manager_run(
            tool, &adopt->from,
            (const char *[]){"crm_resource", "--wait", "--timeout=120", NULL},
            &text)) {
        return mu_tool_fail(tool, "%s does not come to rest in maintenance: %s",
                            adopt->from.name, text);
    }
    return MU_TOOL_OK;
}

/* What the new manager knows from an earlier life must not count now. */
static int
state_set_aside(const struct adopt *adopt)
{
    const char *aside =
        mu_text_make(&adopt->tool->arena, KEPT_FOLDER "/%s-%lld",
                     adopt->to.service, (long long)time(NULL));

    (void)mkdir(KEPT_FOLDER, 0700);
    return rename(adopt->to.state, aside) < 0 && errno != ENOENT
               ? mu_tool_fail(adopt->tool, "%s: cannot be moved to %s: %s; move "
                                           "what is in it away",
                              adopt->to.state, aside, strerror(errno))
               : MU_TOOL_OK;
}

static int
service_switch(const struct adopt *adopt, const struct mu_setup_manager *manager,
               const char *verb)
{
    return mu_setup_machine_run((const char *[]){"systemctl", "-q", verb,
                                                 "--now", manager->service,
                                                 NULL},
                                false)
               ? mu_tool_fail(adopt->tool, "systemctl %s --now %s failed; see: "
                                           "journalctl -u %s. Then say this "
                                           "again",
                              verb, manager->service, manager->service)
               : MU_TOOL_OK;
}

static int
leave(const struct adopt *adopt, const struct mu_doc *cib)
{
    struct mu_doc *now = NULL;
    int code = maintenance_begin(adopt, cib);

    if (!code) {
        code = mu_setup_manager_cib(adopt->tool, &adopt->from, &now);
    }
    if (!code) {
        code = keep(adopt, now, kept_cib);
    }
    mu_doc_free(now);
    if (!code) {
        code = state_set_aside(adopt);
    }
    return code ? code : service_switch(adopt, &adopt->from, "disable");
}

/* What was known of nodes for as long as they run. */
static int
attributes_carry(const struct adopt *adopt, const struct mu_doc *kept)
{
    const struct mu_doc_element *top = mu_doc_root(kept);

    for (const struct mu_doc_element *one = top; one;
         one = mu_doc_walk(one, top)) {
        const struct mu_doc_element *set = mu_doc_parent(one);
        const char *id = set ? mu_doc_get(set, "id") : NULL;
        const char *text = "";

        if (mu_doc_is(one, "nvpair") && id &&
            strncmp(id, MARK_ID "-", sizeof(MARK_ID)) == 0 &&
            mu_setup_manager_run(
                adopt->tool, &adopt->to,
                (const char *[]){"crm_attribute", "-l", "reboot", "-N",
                                 mu_doc_get(mu_doc_parent(set), "uname"), "-n",
                                 mu_doc_get(one, "name"), "-v",
                                 mu_doc_get(one, "value"), NULL},
                &text)) {
            return mu_tool_fail(adopt->tool,
                                "%s does not take the attribute %s: %s",
                                adopt->to.name, mu_doc_get(one, "name"), text);
        }
    }
    return MU_TOOL_OK;
}

/* The words that make a ticket what 'state' says. */
static const char *const *
ticket_words(const struct adopt *adopt, const struct mu_doc_element *state)
{
    unsigned count = mu_doc_attributes_count(state);
    const char **words = mu_arena_new(&adopt->tool->arena, const char *,
                                      4 * (size_t)count + 8);
    size_t at = 0;

    words[at++] = "crm_ticket";
    words[at++] = "--force";
    words[at++] = "-t";
    words[at++] = mu_doc_get(state, "id");
    for (unsigned i = 0; i < count; i++) {
        const char *name = mu_doc_attribute_name(state, i);

        if (strcmp(name, "id") != 0 && strcmp(name, "last-granted") != 0) {
            words[at++] = "-S";
            words[at++] = name;
            words[at++] = "-v";
            words[at++] = mu_doc_attribute_value(state, i);
        }
    }
    return words;
}

static int
tickets_carry(const struct adopt *adopt, const struct mu_doc *kept)
{
    const struct mu_doc_element *top = mu_doc_root(kept);

    for (const struct mu_doc_element *one = top; one;
         one = mu_doc_walk(one, top)) {
        const char *text;

        if (mu_doc_is(one, "ticket_state") && mu_doc_get(one, "id") &&
            mu_setup_manager_run(adopt->tool, &adopt->to,
                                 ticket_words(adopt, one), &text)) {
            return mu_tool_fail(adopt->tool, "%s does not take the ticket %s: %s",
                                adopt->to.name, mu_doc_get(one, "id"), text);
        }
    }
    return MU_TOOL_OK;
}

/* The newest configuration, the tickets first: what depends on one would stop
 * without it. */
static int
configuration_carry(const struct adopt *adopt, const struct mu_doc *kept)
{
    const char *text = "";
    int code = tickets_carry(adopt, kept);

    if (!code &&
        mu_setup_manager_run(adopt->tool, &adopt->to,
                             (const char *[]){"cibadmin", "--replace", "--force",
                                              "-o", "configuration", "-x",
                                              kept_configuration,
                                              NULL},
                             &text)) {
        code = mu_tool_fail(adopt->tool,
                            "%s does not take the configuration: %s", adopt->to.name,
                            text);
    }
    return code;
}

/* Removes what stood in the configuration for the way only. */
static void
attributes_strip(struct mu_doc *cib)
{
    const struct mu_doc_element *next = mu_doc_root(cib);

    while (next) {
        const struct mu_doc_element *one = next;
        const char *id = mu_doc_get(one, "id");

        next = mu_doc_walk(one, mu_doc_root(cib));
        if (mu_doc_is(one, "instance_attributes") && id &&
            strncmp(id, MARK_ID "-", sizeof(MARK_ID)) == 0) {
            while (next && mu_doc_parent(next) == one) {
                next = mu_doc_walk(next, mu_doc_root(cib));
            }
            mu_doc_remove(mu_doc_edit(cib, one));
        }
    }
}

static int
kept_read(const struct adopt *adopt, struct mu_doc **ret_kept)
{
    struct mu_text_buffer part;
    struct mu_errbuf err = {0};
    struct mu_doc *bare;
    char *text = NULL;
    size_t size = 0;
    int error = mu_tool_read_file(adopt->tool, kept_cib, &text, &size);

    if (error ||
        mu_doc_parse((struct mu_span){(const unsigned char *)text, size},
                     ret_kept, &err)) {
        return mu_tool_fail(adopt->tool, "%s: cannot be read: %s; load the "
                                         "configuration by hand, see "
                                         "muster-setup(7)",
                            kept_cib, error ? strerror(-error) : err.text);
    }
    mu_text_buffer_init(&part, &adopt->tool->arena);
    bare = mu_doc_copy(*ret_kept);
    attributes_strip(bare);
    mu_doc_write_pretty(mu_doc_first_named(mu_doc_root(bare), "configuration"), 0,
                        &part);
    mu_doc_free(bare);
    error = mu_tool_write_file(kept_configuration, part.data,
                               part.length);
    if (error) {
        mu_doc_free(*ret_kept);
        return mu_tool_fail(adopt->tool, KEPT_FOLDER ": cannot be written: %s",
                            strerror(-error));
    }
    return MU_TOOL_OK;
}

/* Ends the maintenance that this began, if nothing would happen then. */
static int
maintenance_end(const struct adopt *adopt)
{
    struct mu_tool *tool = adopt->tool;
    const struct mu_doc_element *mark;
    struct mu_doc *cib = NULL;
    const char *text = "";
    const char *plan;
    int code;

    (void)mu_setup_manager_run(
        tool, &adopt->to,
        (const char *[]){"crm_resource", "--wait", "--timeout=120", NULL}, NULL);
    code = mu_setup_manager_cib(tool, &adopt->to, &cib);
    mark = code ? NULL : mark_find(cib);
    if (!mark) {
        mu_doc_free(cib);
        return code;
    }
    mu_doc_remove(mu_doc_edit(cib, mark));
    code = keep(adopt, cib, judged_cib);
    mu_doc_free(cib);
    plan = code ? "" : mu_setup_manager_plan(tool, &adopt->to, judged_cib);
    if (!code && (!plan || *plan) && !tool->is_forced) {
        plan_show(plan);
        return mu_tool_fail(tool, "%s would do this when the maintenance ends, "
                                  "so it goes on; say this again later, or with "
                                  "--force",
                            adopt->to.name);
    }
    if (!code && mu_setup_manager_run(
                     tool, &adopt->to,
                     (const char *[]){"cibadmin", "--delete", "-o", "crm_config",
                                      "-X",
                                      mark_end_xml,
                                      NULL},
                     &text)) {
        code = mu_tool_fail(tool, "%s does not end the maintenance: %s",
                            adopt->to.name, text);
    }
    return code;
}

enum progress {
    PROGRESS_UNKNOWN, /* It does not say anything yet. */
    PROGRESS_WAITING, /* For '*ret_absent'. */
    PROGRESS_COMPLETE, /* All are there, and the configuration is not. */
    PROGRESS_DONE,
};

static enum progress
progress_of(const struct adopt *adopt, const char **ret_absent)
{
    const struct mu_doc_element *resources;
    enum progress progress;
    struct mu_doc *cib;

    if (mu_setup_manager_run(adopt->tool, &adopt->to,
                             (const char *[]){"cibadmin", "-Q", NULL}, NULL) ||
        mu_setup_manager_cib(adopt->tool, &adopt->to, &cib)) {
        return PROGRESS_UNKNOWN;
    }
    resources = mu_doc_first_named(
        mu_doc_first_named(mu_doc_root(cib), "configuration"), "resources");
    *ret_absent = others_find(adopt, cib, false);
    progress = resources && mu_doc_first(resources) && !mark_find(cib)
                   ? PROGRESS_DONE
               : **ret_absent ? PROGRESS_WAITING
                              : PROGRESS_COMPLETE;
    mu_doc_free(cib);
    return progress;
}

static int
say_done(const struct adopt *adopt)
{
    (void)unlink(kept_cib);
    mu_outlet_format("%s manages this cluster.\n", adopt->to.name);
    return MU_TOOL_OK;
}

/* The last node brings what all need. */
static int
finish(const struct adopt *adopt, const struct mu_doc *kept)
{
    int64_t end_ms = mu_tool_now_ms() + START_MS;
    enum progress progress = PROGRESS_UNKNOWN;
    const char *absent = "";
    int code;

    while ((progress = progress_of(adopt, &absent)) < PROGRESS_COMPLETE &&
           mu_tool_now_ms() < end_ms && !mu_setup_machine_is_interrupted()) {
        (void)usleep(PAUSE_US);
    }
    if (progress < PROGRESS_COMPLETE) {
        return mu_tool_fail(adopt->tool,
                            "%s does not run on all nodes yet%s%s; see there: "
                            "journalctl -u %s. Then say this again",
                            adopt->to.name, *absent ? ": missing: " : "", absent,
                            adopt->to.service);
    }
    if (progress == PROGRESS_DONE) {
        return say_done(adopt);
    }
    code = attributes_carry(adopt, kept);
    if (!code) {
        code = configuration_carry(adopt, kept);
    }
    if (!code) {
        code = maintenance_end(adopt);
    }
    if (!code) {
        (void)unlink(kept_cib);
        mu_outlet_format("%s manages this cluster now; no service was touched.\n",
                         adopt->to.name);
    }
    return code;
}

static int
arrive(const struct adopt *adopt)
{
    struct mu_doc *kept = NULL;
    const char *absent = "";
    const char *left;
    int code = kept_read(adopt, &kept);

    if (code) {
        return code;
    }
    left = others_find(adopt, kept, true);
    if (!*left) {
        code = finish(adopt, kept);
    } else if (progress_of(adopt, &absent) == PROGRESS_DONE) {
        code = say_done(adopt);
    } else {
        mu_outlet_format("%s runs here, services run on, and the cluster is in "
                         "maintenance until all have changed.\n"
                         "Now say on %s:\n  %s\n",
                         adopt->to.name, *absent ? absent : left, adopt->again);
    }
    mu_doc_free(kept);
    return code;
}

static void
say_plan(const struct adopt *adopt, bool is_begun)
{
    mu_outlet_format("%s takes over from %s on this node:\n", adopt->to.name,
                     adopt->from.name);
    if (!is_begun) {
        mu_outlet_line("  the cluster goes into maintenance: services run on, "
                       "and nobody watches them until all nodes have changed");
    }
    mu_outlet_format("  systemctl disable --now %s\n"
                     "  systemctl enable --now %s\n"
                     "  on the last node: the configuration is handed over, and "
                     "the maintenance ends if nothing would happen then\n",
                     adopt->from.service, adopt->to.service);
}

/* The first half, on a node where the old manager runs. */
static int
go(const struct adopt *adopt, bool *ret_is_enough)
{
    struct mu_doc *cib = NULL;
    int code = mu_setup_manager_cib(adopt->tool, &adopt->from, &cib);

    if (code) {
        return code;
    }
    code = check(adopt, cib);
    if (!code) {
        say_plan(adopt, mark_find(cib));
        *ret_is_enough = adopt->tool->is_dry_run;
        if (!*ret_is_enough) {
            code = mu_setup_confirm(adopt->tool, "Continue?");
        }
    }
    if (!code && !*ret_is_enough) {
        code = leave(adopt, cib);
    }
    mu_doc_free(cib);
    return code;
}

int
mu_setup_adopt_run(struct mu_tool *tool, int argc, char **argv)
{
    bool is_back = mu_tool_take_option(&argc, argv, "--back", NULL);
    struct adopt adopt = {
        .tool = tool,
        .from = mu_setup_manager_get(tool, is_back),
        .to = mu_setup_manager_get(tool, !is_back),
        .again = is_back ? "muster cluster adopt --back" : "muster cluster adopt",
    };
    bool is_enough = false;
    int code;

    if (argc > 0) {
        return mu_tool_usage(tool, "%s: is not expected", argv[0]);
    }
    code = mu_setup_machine_begin(tool, &adopt.machine);
    if (code) {
        return code;
    }
    if (!mu_setup_machine_conf(&adopt.machine)) {
        return mu_tool_fail(tool, "there is no " MU_SETUP_CONF ", so there is no "
                                  "cluster here; for a new one say: muster "
                                  "cluster init");
    }
    mu_ringconf_read(&tool->arena, mu_setup_machine_conf(&adopt.machine),
                     &adopt.conf);
    code = mu_setup_machine_check_ours(&adopt.machine, &adopt.conf);
    if (code) {
        return code;
    }
    if (mu_setup_manager_is_active(&adopt.from)) {
        code = go(&adopt, &is_enough);
    } else if (access(kept_cib, F_OK) < 0) {
        if (mu_setup_manager_is_active(&adopt.to)) {
            mu_outlet_format("%s manages this node already.\n", adopt.to.name);
            return MU_TOOL_OK;
        }
        code = mu_tool_fail(tool, "%s does not run here, so there is nothing to "
                                  "take over; start it first: systemctl start %s",
                            adopt.from.name, adopt.from.service);
    }
    if (code || is_enough) {
        return code;
    }
    code = service_switch(&adopt, &adopt.to, "enable");
    return code ? code : arrive(&adopt);
}
