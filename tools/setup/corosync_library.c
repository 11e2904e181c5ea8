/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Corosync library: defines the functions of Corosync's client libraries that muster-setup calls,
 * and loads each library at its first use. A remote node runs muster-setup without them.
 *
 * If a library is missing, its functions fail as they do when Corosync is not running. The package
 * muster depends on the libraries, because musterd links them. */

#include <corosync/cfg.h>
#include <corosync/cpg.h>
#include <corosync/votequorum.h>
#include <dlfcn.h>
#include <string.h>

#define CFG "libcfg.so.7"
#define COMMON "libcorosync_common.so.4"
#define CPG "libcpg.so.4"
#define VOTEQUORUM "libvotequorum.so.8"

/* Stores the address of the function 'name', or null, in the function pointer at 'ret_function'. */
static void
function_find(const char *library, const char *name, void *ret_function)
{
    void *handle = dlopen(library, RTLD_NOW);
    void *address = handle ? dlsym(handle, name) : NULL;

    memcpy(ret_function, (const void *)&address, sizeof(address));
}

#define FORWARD(library, name, parameters, arguments) \
    cs_error_t name parameters \
    { \
        __typeof__(name) *function; \
        function_find(library, #name, (void *)&function); \
        return function ? function arguments : CS_ERR_LIBRARY; \
    }

FORWARD(CFG, corosync_cfg_initialize,
        (corosync_cfg_handle_t * cfg_handle, const corosync_cfg_callbacks_t *cfg_callbacks),
        (cfg_handle, cfg_callbacks))
FORWARD(CFG, corosync_cfg_reload_config, (corosync_cfg_handle_t handle), (handle))
FORWARD(CFG, corosync_cfg_finalize, (corosync_cfg_handle_t cfg_handle), (cfg_handle))

FORWARD(CPG, cpg_initialize, (cpg_handle_t * handle, cpg_callbacks_t *callbacks),
        (handle, callbacks))
FORWARD(CPG, cpg_model_initialize,
        (cpg_handle_t * handle, cpg_model_t model, cpg_model_data_t *model_data, void *context),
        (handle, model, model_data, context))
FORWARD(CPG, cpg_context_get, (cpg_handle_t handle, void **context), (handle, context))
FORWARD(CPG, cpg_fd_get, (cpg_handle_t handle, int *fd), (handle, fd))
FORWARD(CPG, cpg_local_get, (cpg_handle_t handle, unsigned int *local_nodeid),
        (handle, local_nodeid))
FORWARD(CPG, cpg_join, (cpg_handle_t handle, const struct cpg_name *group), (handle, group))
FORWARD(CPG, cpg_leave, (cpg_handle_t handle, const struct cpg_name *group), (handle, group))
FORWARD(CPG, cpg_dispatch, (cpg_handle_t handle, cs_dispatch_flags_t dispatch_types),
        (handle, dispatch_types))
FORWARD(CPG, cpg_mcast_joined,
        (cpg_handle_t handle, cpg_guarantee_t guarantee, const struct iovec *iovec,
         unsigned int iov_len),
        (handle, guarantee, iovec, iov_len))
FORWARD(CPG, cpg_membership_get,
        (cpg_handle_t handle, struct cpg_name *groupName, struct cpg_address *member_list,
         int *member_list_entries),
        (handle, groupName, member_list, member_list_entries))
FORWARD(CPG, cpg_finalize, (cpg_handle_t handle), (handle))

FORWARD(VOTEQUORUM, votequorum_initialize,
        (votequorum_handle_t * handle, votequorum_callbacks_t *callbacks), (handle, callbacks))
FORWARD(VOTEQUORUM, votequorum_getinfo,
        (votequorum_handle_t handle, unsigned int nodeid, struct votequorum_info *info),
        (handle, nodeid, info))
FORWARD(VOTEQUORUM, votequorum_finalize, (votequorum_handle_t handle), (handle))

const char *
cs_strerror(cs_error_t err)
{
    __typeof__(cs_strerror) *function;

    function_find(COMMON, "cs_strerror", (void *)&function);
    return function ? function(err) : "Corosync's libraries are not installed";
}
