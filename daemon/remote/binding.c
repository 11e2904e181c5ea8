/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/remote/binding.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/file.h"
#include "sys/atomic_file.h"
#include "sys/log.h"

static const char name[] = "remote-cluster";

void
mu_remoted_binding_load(struct mu_remoted_binding *binding, const char *directory)
{
    (void)mu_text_format(binding->path, sizeof(binding->path), "%s/%s", directory, name);
    if (!mu_guardd_file_read_line(directory, name, binding->cluster, sizeof(binding->cluster))) {
        binding->cluster[0] = '\0';
    }
}

/* No sync, which could delay heartbeats: an empty file only means that the node binds again. */
void
mu_remoted_binding_store(struct mu_remoted_binding *binding, const char *cluster)
{
    const struct mu_atomic_file file = {
        .directory_fd = AT_FDCWD, .name = binding->path, .mode = 0644, .header = cluster};
    int error = mu_atomic_file_replace(&file, (struct mu_span){(const unsigned char *)"\n", 1});

    (void)mu_text_format(binding->cluster, sizeof(binding->cluster), "%s", error ? "" : cluster);
    if (error) {
        mu_log(MU_TRACE_WARNING,
               "cannot write \"%s\": %s; after a restart, any cluster that has the key can claim "
               "this node",
               binding->path, strerror(-error));
    }
}

bool
mu_remoted_binding_is_deleted(const struct mu_remoted_binding *binding)
{
    return binding->cluster[0] && access(binding->path, F_OK) < 0 && errno == ENOENT;
}
