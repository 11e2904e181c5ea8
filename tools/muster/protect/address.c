/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The target for the virtual address of a group. */

#include "base/array.h"
#include "base/ip.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/muster/protect/protect.h"

int
mu_protect_set_address(struct mu_protect *protect, const char *option, const char *text)
{
    char *rest = mu_arena_strdup(&protect->tool->arena, text);
    int64_t length = 0;

    protect->takeover.address = mu_protect_parse_address(&protect->tool->arena, strsep(&rest, "/"));
    protect->prefix = rest;
    if (!protect->takeover.address ||
        (rest && (mu_text_parse_int64(rest, &length) < 0 || length < 1 ||
                  length > (strchr(text, ':') ? 128 : 32)))) {
        return mu_error_invalid_value(
            protect->tool, text, option,
            rest && strchr(rest, '.')
                ? "a prefix length instead of a netmask, such as /24 for 255.255.255.0"
                : "a unicast address, such as 192.0.2.10 or 2001:db8::10/64");
    }
    return MU_TOOL_OK;
}

/* One node tests the address: simultaneous probes would look like a conflict. */
static bool
is_prober(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    const struct mu_takeover_node *first = takeover->holder;

    for (size_t i = 0; !first && i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *one = &takeover->nodes.items[i];

        first = one->fault || json_object_get(one->facts, "error") ? NULL : one;
    }
    return node == first;
}

int
mu_protect_probe_address(struct mu_protect *protect)
{
    return protect->takeover.is_address_new
               ? mu_protect_run_step(protect, "probe-address", is_prober)
               : MU_TOOL_OK;
}

static bool
adds_address(const struct mu_protect *protect)
{
    return !protect->is_address_replaced && mu_takeover_needs_address(&protect->takeover);
}

static int
address_inspect(struct mu_protect *protect)
{
    const char *address = protect->takeover.address;
    struct mu_tool *tool = protect->tool;
    struct mu_ip ip;

    if (!address) {
        return protect->nic || protect->gateway
                   ? mu_tool_reject(tool, MU_TOOL_USAGE, "--ip", "--nic and --gateway require --ip")
                   : MU_TOOL_OK;
    }
    if (!protect->nic && mu_ip_parse(address, &ip) && mu_ip_is_link_local(&ip)) {
        return mu_tool_reject(tool, MU_TOOL_USAGE, "--nic",
                              "address %s is link-local, and fits every interface; use --nic",
                              address);
    }
    *mu_vec_add(&tool->arena, &protect->members) = (struct mu_protect_member){
        protect->address_id,
        mu_text_make(&tool->arena, "ocf:muster:ip params ip=%s op monitor interval=5s", address)};
    return MU_TOOL_OK;
}

int
mu_protect_write_address(struct mu_protect *protect)
{
    const struct mu_edit_value values[] = {
        {MU_EDIT_PARAMS, "ip", protect->takeover.address},
        {MU_EDIT_PARAMS, "cidr_netmask", protect->prefix},
        {MU_EDIT_PARAMS, "nic", protect->nic},
        {MU_EDIT_PARAMS, "gateway", protect->gateway},
    };
    int code = MU_TOOL_OK;

    for (size_t i = 0; !code && protect->takeover.is_address_changed && i < MU_COUNT(values); i++) {
        code = mu_protect_write_value(protect->edit, protect->address_id, values[i]);
    }
    return code;
}

static int
address_preview(struct mu_protect *protect)
{
    if (adds_address(protect)) {
        mu_protect_announce_step(
            protect, "add-address", mu_protect_is_holder,
            mu_text_make(&protect->tool->arena, "add the address %s", protect->takeover.address));
    }
    return mu_protect_probe_address(protect);
}

static int
address_prepare(struct mu_protect *protect)
{
    return adds_address(protect) ? mu_protect_run_step(protect, "add-address", mu_protect_is_holder)
                                 : MU_TOOL_OK;
}

static int
address_cancel(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;

    if (adds_address(protect) &&
        (protect->is_prepared ||
         mu_protect_run_step(protect, "remove-address", mu_protect_is_holder))) {
        mu_tool_warn(
            protect->tool,
            "address %s might be unmanaged on node \"%s\"; to remove it, run \"ip address flush to %s\" there",
            takeover->address, takeover->holder->name, takeover->address);
    }
    return MU_TOOL_OK;
}

static int
address_preview_undo(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const struct mu_takeover_node *holder = takeover->holder;

    if (holder && mu_takeover_has_address(holder)) {
        const json_t *facts = json_object_get(holder->facts, "address");

        mu_protect_announce_step(
            protect, "keep-address", mu_protect_is_holder,
            mu_text_make(takeover->arena,
                         "keep the address until the next boot or \"ip address del %s/%d dev %s\"",
                         takeover->address, (int)mu_field_number(facts, "prefix"),
                         mu_field_text_or(facts, "nic", "INTERFACE")));
    }
    return MU_TOOL_OK;
}

const struct mu_protect_target mu_protect_address = {{
    [MU_PROTECT_INSPECT] = address_inspect,
    [MU_PROTECT_CONFIGURE] = mu_protect_write_address,
    [MU_PROTECT_PREVIEW] = address_preview,
    [MU_PROTECT_PREPARE] = address_prepare,
    [MU_PROTECT_CANCEL] = address_cancel,
    [MU_PROTECT_UNDO_PREVIEW] = address_preview_undo,
}};
