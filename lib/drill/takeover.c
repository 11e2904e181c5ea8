/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "drill/takeover.h"

#include "base/array.h"
#include "drill/evaluate.h"
#include "drill/json.h"
#include "model/advice.h"
#include "model/device.h"
#include "model/names.h"

enum { SLOW_STOP_MS = 30000 };

void
mu_takeover_add_finding(struct mu_takeover *takeover, enum mu_takeover_level level,
                        const char *option, const char *format, ...)
{
    const char *text;
    va_list args;

    va_start(args, format);
    text = mu_text_vmake(takeover->arena, format, args);
    va_end(args);
    for (size_t i = 0; i < takeover->findings.count; i++) {
        if (mu_text_equal(takeover->findings.items[i].text, text)) {
            return;
        }
    }
    *mu_vec_add(takeover->arena, &takeover->findings) =
        (struct mu_takeover_finding){level, option, text};
}

bool
mu_takeover_has_address(const struct mu_takeover_node *node)
{
    return mu_field_is_true(json_object_get(node->facts, "address"), "assigned");
}

bool
mu_takeover_needs_stop(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
                       const struct mu_takeover_node *node)
{
    if (node != takeover->holder && mu_takeover_is_running(unit, node)) {
        return mu_takeover_runs_any_unit(takeover, takeover->holder) && !node->is_in_maintenance;
    }
    /* With Restart=, a unit that lacks its address is "activating" for ever. */
    return unit->is_new &&
           mu_drill_field_equals(mu_takeover_get_facts(unit, node), "ActiveState", "activating");
}

bool
mu_takeover_needs_address(const struct mu_takeover *takeover)
{
    return takeover->is_address_new && takeover->holder &&
           mu_takeover_runs_any_unit(takeover, takeover->holder) &&
           !mu_takeover_has_address(takeover->holder);
}

bool
mu_takeover_is_essential_unit(const char *unit)
{
    static const char *const prefixes[] = {"systemd-",  "muster", "corosync",
                                           "pacemaker", "dbus",   "ifup@"};

    return MU_ANY(prefix, prefixes, MU_COUNT(prefixes),
                  strncmp(unit, *prefix, strlen(*prefix)) == 0 &&
                      strncmp(unit, "systemd-nspawn@", strlen("systemd-nspawn@")) != 0 &&
                      !mu_text_equal(unit, "muster-web.service")) ||
           mu_names_is_among(unit,
                             "ssh.service sshd.service ssh.socket sshd.socket networking.service "
                             "NetworkManager.service sbd.service");
}

static bool
url_has_host(const char *url, const char *host)
{
    const char *at = *url == '/' ? NULL : strstr(url, "://");
    size_t length;

    if (!at) {
        return false;
    }
    at += strlen("://");
    length = strcspn(at, "@/");
    at += at[length] == '@' ? length + 1 : 0;
    if (*at == '[') {
        length = strcspn(++at, "]");
    } else {
        length = strcspn(at, ":/?");
    }
    return length == strlen(host) && strncmp(at, host, length) == 0;
}

bool
mu_takeover_check_needs_address(const char *check, const char *address)
{
    if (*check == '/') {
        return strstr(check, address) != NULL;
    }
    return !url_has_host(check, "localhost") && !url_has_host(check, "127.0.0.1") &&
           !url_has_host(check, "::1");
}

void
mu_takeover_reject_node(struct mu_takeover *takeover, struct mu_takeover_node *node,
                        const char *option, const char *fault)
{
    bool is_hopeless;

    if (node->fault) {
        return;
    }
    node->fault = fault;
    is_hopeless = !MU_ANY(one, takeover->nodes.items, takeover->nodes.count,
                          !one->fault && !json_object_get(one->facts, "error"));
    if (node->is_banned) {
        mu_takeover_add_finding(takeover, MU_TAKEOVER_WARNING, option,
                                "node \"%s\" stays excluded: %s", node->name, fault);
    } else if (is_hopeless || node == takeover->holder) {
        mu_takeover_add_finding(takeover, MU_TAKEOVER_REFUSAL, option,
                                "%snode \"%s\" cannot run the service: %s",
                                is_hopeless ? "no node is suitable; " : "", node->name, fault);
    } else {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_FORCIBLE, option,
            "node \"%s\" cannot run the service: %s, or use --force to exclude the node",
            node->name, fault);
    }
}

/* A failed stop is answered by a fencing, so systemd or the daemon must be able to kill the
 * service. */
static void
unit_stop_review(struct mu_takeover *takeover, const char *unit, const json_t *facts)
{
    int64_t stop_ms = mu_field_number(facts, "stop_ms");

    if (!mu_field_is_true(facts, "can_be_exclusive") &&
        (stop_ms == 0 || mu_drill_field_equals(facts, "SendSIGKILL", "no") ||
         mu_drill_field_equals(facts, "KillMode", "none"))) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_FORCIBLE, "unit",
            "systemd never kills unit \"%s\", so a hung process would survive a stop or get its "
            "node fenced; set a finite TimeoutStopSec, SendSIGKILL=yes and a KillMode other than "
            "none with \"systemctl edit %s\" on every node, or use --force",
            unit, unit);
    } else if (stop_ms == 0) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_WARNING, "unit",
            "systemd never kills a hung \"%s\", so the cluster waits %d minutes for its stop, and then fences the node; to recover sooner, set TimeoutStopSec in the unit",
            unit, MU_ADVICE_MS_MAX / 60000);
    } else if (stop_ms > SLOW_STOP_MS) {
        mu_takeover_add_finding(takeover, MU_TAKEOVER_WARNING, "unit",
                                "systemd waits %lld s before it kills a hung \"%s\", which delays "
                                "the recovery; to shorten that, lower TimeoutStopSec in the unit",
                                (long long)(stop_ms / 1000), unit);
    }
}

/* To systemd, every request of the cluster is a manual one. */
static void
unit_control_review(struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
                    const json_t *facts)
{
    static const struct mu_pair settings[] = {
        {"RefuseManualStart", "the cluster could not start it"},
        {"RefuseManualStop", "every stop would fail, which gets a healthy node fenced"},
    };

    for (size_t i = 0; i < MU_COUNT(settings); i++) {
        if (mu_drill_field_equals(facts, settings[i].name, "yes")) {
            mu_takeover_add_finding(
                takeover, MU_TAKEOVER_WARNING, "unit",
                "unit \"%s\" has %s=yes, so %s; set it to \"no\" with \"systemctl edit %s\" on every node",
                unit->name, settings[i].name, settings[i].value, unit->name);
        }
    }
}

/* Returns whether a protected service is part of the unit that has these facts. */
static bool
has_protected_part(const struct mu_takeover *takeover, const json_t *facts)
{
    return MU_ANY(unit, takeover->units.items, takeover->units.count,
                  !mu_takeover_is_trigger(unit->name) &&
                      mu_names_is_among(unit->name, mu_drill_get_text(facts, "ConsistsOf")));
}

static void
unit_activation_review(struct mu_takeover *takeover, const char *unit, const json_t *facts,
                       const struct mu_takeover_node *node)
{
    const bool remains = mu_drill_field_equals(facts, "RemainAfterExit", "yes");

    if (mu_drill_field_equals(facts, "Type", "oneshot") && !(remains && takeover->check) &&
        !has_protected_part(takeover, facts)) {
        mu_takeover_add_finding(
            takeover, remains ? MU_TAKEOVER_WARNING : MU_TAKEOVER_REFUSAL, "unit",
            "unit \"%s\" has Type=oneshot and no process to monitor; specify the unit that runs "
            "the server, or see muster-schedule(8) for periodic tasks",
            unit);
    }
    /* A database can be in recovery, with the only current data. A restart loop is no start. */
    if (mu_drill_field_equals(facts, "ActiveState", "deactivating") ||
        (mu_drill_field_equals(facts, "ActiveState", "activating") &&
         mu_drill_field_equals(facts, "NRestarts", "0") &&
         !mu_drill_field_equals(facts, "SubState", "auto-restart"))) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_REFUSAL, "unit",
            "unit \"%s\" is starting or stopping on node \"%s\"; wait until that is complete, or stop it there",
            unit, node->name);
    }
}

static void
unit_role_review(struct mu_takeover *takeover, const char *unit, const json_t *facts)
{
    const char *parts = mu_drill_get_text(facts, "ConsistsOf");

    if (*parts && mu_drill_field_equals(facts, "Type", "oneshot") && !takeover->check &&
        !has_protected_part(takeover, facts)) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_FORCIBLE, "unit",
            "unit \"%s\" only groups other units (%s), and stays active if they fail; specify them too, or use --check",
            unit, parts);
    }
    if (mu_names_is_among("network.target", mu_drill_get_text(facts, "Before")) ||
        mu_names_is_among("network-pre.target", mu_drill_get_text(facts, "Before"))) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_FORCIBLE, "unit",
            "unit \"%s\" sets up the network, and would run on one node only; if the other nodes do not need it, use --force",
            unit);
    }
}

static bool
follows_group(const struct mu_takeover *takeover, const char *name,
              const struct mu_takeover_node *node)
{
    return MU_ANY(unit, takeover->units.items, takeover->units.count,
                  mu_text_equal(unit->name, name) ||
                      mu_names_is_among(
                          name, mu_drill_get_text(mu_takeover_get_facts(unit, node), "Triggers")));
}

/* A unit that starts before the service and stops with it, as nfs-mountd does, is part of it. */
static bool
is_helper(const char *name, const json_t *facts)
{
    return mu_names_is_among(name, mu_drill_get_text(facts, "BoundBy")) &&
           mu_names_is_among(name, mu_drill_get_text(facts, "After"));
}

static void
unit_starter_review(struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
                    const struct mu_takeover_node *node)
{
    char *starters = mu_arena_strdup(
        takeover->arena, mu_drill_get_text(mu_takeover_get_facts(unit, node), "starter"));

    for (const char *starter; (starter = strsep(&starters, " ")) && *starter;) {
        if (follows_group(takeover, starter, node)) {
            continue;
        }
        if (!node->is_remote &&
            mu_field_is_true(mu_takeover_get_facts(unit, node), "can_be_exclusive")) {
            if (is_helper(starter, mu_takeover_get_facts(unit, node))) {
                continue;
            }
            mu_takeover_add_finding(
                takeover, MU_TAKEOVER_WARNING, "unit",
                "\"%s\" depends on unit \"%s\", which runs on one node only; if they belong together, specify both units",
                starter, unit->name);
        } else {
            mu_takeover_add_finding(
                takeover, unit->is_new ? MU_TAKEOVER_FORCIBLE : MU_TAKEOVER_WARNING, "unit",
                "\"%s\" would start unit \"%s\" on node \"%s\" outside the cluster's control, even if it is disabled; specify both units, or remove that dependency (see muster-protect(8))",
                starter, unit->name, node->name);
        }
    }
}

static void
unit_review(struct mu_takeover *takeover, const struct mu_takeover_unit *member,
            struct mu_takeover_node *node)
{
    const json_t *facts = mu_takeover_get_facts(member, node);
    const char *unit = member->name;
    const char *fault = NULL;

    if (mu_drill_field_equals(facts, "LoadState", "not-found")) {
        fault = "not found; check the name and install the service";
    } else if (mu_drill_field_equals(facts, "LoadState", "masked")) {
        fault = mu_text_make(takeover->arena, "is masked; run \"systemctl unmask %s\"", unit);
    } else if (!mu_drill_field_equals(facts, "LoadState", "loaded")) {
        fault =
            mu_text_make(takeover->arena, "cannot be loaded; see \"systemctl status %s\"", unit);
    } else if (mu_drill_field_equals(facts, "Transient", "yes")) {
        fault = "is transient; install a unit file";
    } else if (!mu_drill_field_equals(facts, "Id", unit)) {
        mu_takeover_add_finding(takeover, MU_TAKEOVER_REFUSAL, "unit",
                                "unit \"%s\" is an alias; specify \"%s\"", unit,
                                mu_drill_get_text(facts, "Id"));
    } else if (member->is_new && !mu_takeover_is_trigger(unit)) {
        unit_activation_review(takeover, unit, facts, node);
        unit_role_review(takeover, unit, facts);
        unit_stop_review(takeover, unit, facts);
    }
    unit_control_review(takeover, member, facts);
    unit_starter_review(takeover, member, node);
    if (fault) {
        mu_takeover_reject_node(takeover, node, "unit",
                                mu_text_make(takeover->arena, "unit \"%s\" %s", unit, fault));
    }
}

static void
address_review(struct mu_takeover *takeover, struct mu_takeover_node *node)
{
    const json_t *facts = json_object_get(node->facts, "address");
    const char *address = takeover->address;

    if (mu_field_text(node->facts, "silent_gateway")) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_WARNING, "--gateway",
            "gateway %s does not answer on node \"%s\"; correct --gateway or the network",
            mu_field_text(node->facts, "silent_gateway"), node->name);
    }
    if (mu_field_is_true(facts, "fatal")) {
        mu_takeover_add_finding(takeover, MU_TAKEOVER_REFUSAL, "--ip", "node \"%s\": %s",
                                node->name, mu_drill_get_text(facts, "fault"));
    } else if (mu_field_text(facts, "fault")) {
        mu_takeover_reject_node(takeover, node, "--ip", mu_field_text(facts, "fault"));
    } else if (!takeover->is_address_new || !mu_takeover_has_address(node)) {
        return;
    } else if (takeover->holder && node != takeover->holder) {
        mu_takeover_add_finding(takeover, MU_TAKEOVER_REFUSAL, "--ip",
                                "address %s is in use on node \"%s\", but the service is on node "
                                "\"%s\"; remove the address from \"%s\" with \"ip address del\"",
                                address, node->name, takeover->holder->name, node->name);
    } else {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_WARNING, "--ip", "address %s is already on node \"%s\"; %s",
            address, node->name,
            mu_field_is_true(node->facts, "keepalived")
                ? "remove the address from keepalived's configuration, on that node last"
                : "make sure that no network configuration assigns the address at boot");
    }
}

static void
check_review(struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    const json_t *addresses = json_object_get(node->facts, "addresses");
    bool is_fixed = url_has_host(takeover->check, node->name);

    for (size_t i = 0; i < json_array_size(addresses); i++) {
        const char *one = json_string_value(json_array_get(addresses, i));

        is_fixed |= one && !mu_text_equal_or_null(one, takeover->address) &&
                    url_has_host(takeover->check, one);
    }
    if (is_fixed) {
        mu_takeover_add_finding(takeover, MU_TAKEOVER_FORCIBLE, "--check",
                                "the health check connects to node \"%s\", and would fail after a "
                                "failover; use localhost or the service's address",
                                node->name);
    }
}

/* Sockets and timers are often active on every node, so a running service counts more. */
static int
holder_score(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    int presence =
        8 * mu_takeover_runs_any_unit(takeover, node) + 4 * mu_takeover_has_address(node);

    mu_takeover_foreach_unit(unit, takeover)
    {
        presence +=
            16 * (!mu_takeover_is_trigger(unit->name) && mu_takeover_is_running(unit, node));
    }
    return presence > 0 ? presence + 2 * !node->is_standby + node->is_local : 0;
}

static const struct mu_takeover_node *
instance_find(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit)
{
    return MU_FIND(node, takeover->nodes.items, takeover->nodes.count,
                   mu_takeover_is_running(unit, node));
}

static void
holder_choose(struct mu_takeover *takeover)
{
    struct mu_takeover_node *best = NULL;

    for (size_t i = 0; i < takeover->nodes.count; i++) {
        if (holder_score(takeover, &takeover->nodes.items[i]) >
            (best ? holder_score(takeover, best) : 0)) {
            best = &takeover->nodes.items[i];
        }
    }
    if (!takeover->holder) {
        takeover->holder = best;
    }
    mu_takeover_foreach_unit(unit, takeover)
    {
        const struct mu_takeover_node *other = instance_find(takeover, unit);

        if (unit->is_new && other && takeover->holder &&
            !mu_takeover_is_running(unit, takeover->holder)) {
            mu_takeover_add_finding(
                takeover, MU_TAKEOVER_REFUSAL, "unit",
                "unit \"%s\" runs on node \"%s\", but the rest of the service is on node \"%s\"; first start the unit there, or move a protected group with \"muster resource move\"",
                unit->name, other->name, takeover->holder->name);
        }
    }
}

void
mu_takeover_review_facts(struct mu_takeover *takeover)
{
    holder_choose(takeover);
    for (size_t i = 0; i < takeover->nodes.count; i++) {
        struct mu_takeover_node *node = &takeover->nodes.items[i];
        const char *error = mu_field_text(node->facts, "error");
        const bool is_new =
            takeover->is_unit_new || takeover->is_address_changed || node->was_outside;

        if (error) {
            mu_takeover_add_finding(
                takeover, is_new ? MU_TAKEOVER_FORCIBLE : MU_TAKEOVER_WARNING, NULL,
                "cannot examine node \"%s\": %s; the node might start a second instance at boot; "
                "%srepeat the command when the node is back",
                node->name, error, is_new ? "wait or use --force, and " : "");
            continue;
        }
        if (node->is_in_maintenance && is_new) {
            mu_takeover_add_finding(takeover, MU_TAKEOVER_REFUSAL, NULL,
                                    "node \"%s\" is in maintenance, where the cluster cannot take "
                                    "over a service; end it with \"muster maintenance stop\"",
                                    node->name);
        }
        mu_takeover_foreach_unit(unit, takeover)
        {
            unit_review(takeover, unit, node);
        }
        if (takeover->address) {
            address_review(takeover, node);
        }
        if (takeover->check) {
            check_review(takeover, node);
        }
    }
}

/* Only the active node knows why it needs a subject that this node has not found by itself. */
static bool
is_advisory(const json_t *own, const json_t *active)
{
    return mu_field_is_true(own, "advisory") ||
           (mu_field_number(own, "need") == MU_DRILL_NEED_FOREIGN &&
            mu_field_is_true(active, "advisory"));
}

void
mu_takeover_review_inventory(struct mu_takeover *takeover, struct mu_takeover_node *node,
                             json_t *inventory, json_t *reference, struct mu_drill_site site)
{
    const json_t *checks;
    json_t *result;

    site.node = node->name;
    for (size_t i = 0; i < json_array_size(takeover->directories); i++) {
        *mu_vec_add(takeover->arena, &site.mounts) =
            json_string_value(json_array_get(takeover->directories, i));
    }
    result = mu_drill_evaluate(&site, inventory, reference, takeover->arena);
    checks = json_object_get(result, "checks");
    for (size_t i = 0; i < json_array_size(checks); i++) {
        const json_t *one = json_array_get(checks, i);
        const char *key = mu_text_make(takeover->arena, "%s %s", mu_drill_get_text(one, "check"),
                                       mu_drill_get_text(one, "subject"));
        const char *text =
            mu_text_make(takeover->arena, "%s %s", key, mu_drill_get_text(one, "text"));

        /* The cluster notices by itself when one of these is corrected, so no ban is needed. */
        if (mu_drill_field_equals(one, "result", "failed") &&
            (is_advisory(json_object_get(inventory, key), json_object_get(reference, key)) ||
             mu_drill_field_equals(one, "check", "data") ||
             mu_drill_field_equals(one, "check", "validate-all"))) {
            takeover->lowers_tolerance = true;
            mu_takeover_add_finding(
                takeover, MU_TAKEOVER_WARNING, NULL,
                "node \"%s\" will not count for the failure tolerance: %s; \"muster drill\" then shows the remedies",
                node->name, text);
        } else if (mu_drill_field_equals(one, "result", "failed")) {
            mu_takeover_reject_node(takeover, node, "unit",
                                    mu_text_make(takeover->arena, "%s; correct that", text));
        } else if (mu_drill_field_equals(one, "result", "warning")) {
            mu_takeover_add_finding(takeover, MU_TAKEOVER_WARNING, NULL, "node \"%s\": %s",
                                    node->name, text);
        }
    }
    json_decref(result);
}

void
mu_takeover_review_data(struct mu_takeover *takeover, const char *name, json_t *reference,
                        const struct mu_drill_site *site)
{
    const char *key;
    json_t *subject;

    json_object_foreach(reference, key, subject)
    {
        const char *path = mu_drill_get_text(subject, "name");

        if (mu_field_number(subject, "use") >= MU_DRILL_USE_STATE &&
            (mu_field_number(subject, "files") > 0 || !site->is_stateless) &&
            !mu_drill_is_finding_accepted(site, "data", path)) {
            mu_takeover_add_finding(
                takeover, MU_TAKEOVER_WARNING, NULL,
                "the local data in %s does not move with the service; use --data and --disk or, if each node may have its own, run \"muster resource meta %s set drill-accept %s\" afterwards",
                path, name, path);
        }
    }
}

/* If no instance runs, only the start at boot indicates which node has the data. */
static void
stopped_unit_review(struct mu_takeover *takeover, const struct mu_takeover_unit *unit)
{
    const struct mu_takeover_node *nodes = takeover->nodes.items;
    const struct mu_takeover_node *enabled =
        MU_FIND(one, nodes, takeover->nodes.count, mu_takeover_is_enabled(unit, one));

    if (enabled && MU_ANY(one, nodes, takeover->nodes.count,
                          !one->fault && !mu_takeover_is_enabled(unit, one))) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_REFUSAL, "unit",
            "unit \"%s\" is enabled on node \"%s\" but is not running, so the cluster might start it on a node without its data; first run \"systemctl start %s\" on the node with the data or, if any node will do, disable the unit",
            unit->name, enabled->name, unit->name);
    }
}

static void
instances_review(struct mu_takeover *takeover, const struct mu_takeover_unit *unit)
{
    const struct mu_takeover_node *holder = takeover->holder;

    if (!mu_takeover_is_running(unit, holder)) {
        stopped_unit_review(takeover, unit);
    }
    if (!holder || !MU_ANY(one, takeover->nodes.items, takeover->nodes.count,
                           one != holder && mu_takeover_is_running(unit, one))) {
        return;
    }
    if (holder->is_local || mu_takeover_has_address(holder)) {
        if (json_array_size(takeover->directories) > 0) {
            return;
        }
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_WARNING, "unit",
            "unit \"%s\" runs on several nodes, and Muster copies no data: after a failover, clients get the data of another node than \"%s\"",
            unit->name, holder->name);
    } else {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_REFUSAL, "unit",
            "cannot determine which instance of unit \"%s\" has the current data; stop the others with \"systemctl stop\", or run the command on its node, which must not be in standby",
            unit->name);
    }
}

void
mu_takeover_review_instances(struct mu_takeover *takeover)
{
    mu_takeover_foreach_unit(unit, takeover)
    {
        if (unit->is_new && !mu_takeover_is_trigger(unit->name)) {
            instances_review(takeover, unit);
        }
    }
}

void
mu_takeover_review_fencing(struct mu_takeover *takeover, const struct mu_snapshot *snapshot,
                           bool can_be_stateless)
{
    const struct mu_config *config = snapshot->config;
    const struct mu_params_context context = {.config = config, .now_ms = snapshot->now_ms};

    if (!config->options.fencing_enabled) {
        mu_takeover_add_finding(takeover, MU_TAKEOVER_WARNING, NULL,
                                "fencing is disabled (fencing-enabled=false): a lost node might "
                                "still run the service, which can corrupt its data");
        return;
    }
    if (config->options.self_fencing || config->options.fencing_watchdog_timeout_ms != 0) {
        return;
    }
    for (size_t i = 0; i < takeover->nodes.count; i++) {
        if (mu_device_cover(takeover->arena, &context, takeover->nodes.items[i].name) ==
            MU_DEVICE_KNOWS) {
            return;
        }
    }
    mu_takeover_add_finding(
        takeover, MU_TAKEOVER_REFUSAL, can_be_stateless ? "--stateless" : NULL,
        "the cluster has no fencing, so it could not recover the service; "
        "configure a fence device or self-fencing (see muster-fence(8))%s",
        can_be_stateless ? " or, if two instances at once can do no harm, use --stateless" : "");
}
