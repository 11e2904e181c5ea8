/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fence witness: prints the key with which a witness authenticates this cluster's guards.
 *
 * The key is derived from Corosync's files, so the command needs no daemon. */

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "guard/terms.h"
#include "ring/ringconf.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/muster/commands.h"

static const char conf_path[] = "/etc/corosync/corosync.conf";
static const char default_key_path[] = "/etc/corosync/authkey";

static int
derive_key(struct mu_tool *tool, const struct mu_ringconf *conf, char text[MU_DIGEST_TEXT_SIZE])
{
    const bool is_next = mu_arguments_has(tool, "--next");
    const char *path =
        mu_text_make(&tool->arena, "%s%s", conf->key_path ? conf->key_path : default_key_path,
                     is_next ? MU_RINGCONF_NEXT_KEY : "");
    char *authkey = NULL;
    size_t size = 0;
    int error = mu_tool_read_file(tool, path, &authkey, &size);

    if (error == -ENOENT && is_next) {
        return mu_tool_fail(tool, "there is no next key; first run \"muster cluster rotate-keys\"");
    }
    if (error == -ENOENT || (!error && size == 0)) {
        return mu_tool_fail(tool,
                            "cannot derive the witness key: Corosync's key \"%s\" is missing or "
                            "empty; run \"corosync-keygen\" and copy the file to all nodes",
                            path);
    }
    if (error) {
        return mu_error_file(tool, "read", path, error);
    }
    mu_digest_to_text(mu_guard_derive_key((struct mu_span){(unsigned char *)authkey, size}), text);
    return MU_TOOL_OK;
}

int
mu_muster_fence_witness_key(struct mu_tool *tool, int argc, char **argv)
{
    char key[MU_DIGEST_TEXT_SIZE];
    struct mu_ringconf conf;
    char *text = NULL;
    size_t size;
    int code;

    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    if (geteuid() != 0) {
        return mu_tool_fail(tool, "permission denied: this command must be run as root");
    }
    code = mu_tool_read_file(tool, conf_path, &text, &size);
    if (code && code != -ENOENT) {
        return mu_error_file(tool, "read", conf_path, code);
    }
    mu_ringconf_read(&tool->arena, code ? "" : text, &conf);
    if (code || mu_ringconf_is_example(&conf)) {
        return mu_tool_fail(tool, "this machine is not a node of a cluster; run this command "
                                  "on a node, and copy its output to the witness");
    }
    code = derive_key(tool, &conf, key);
    if (!code && !mu_tool_answer(tool, json_pack("{s:s, s:s, s:b}", "cluster", conf.cluster_name,
                                                 "key", key, "changed", 0))) {
        mu_output_line(key);
    }
    return code;
}
