/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COPY_COPY_H
#define MU_TOOLS_COPY_COPY_H

/* Copy: makes files on other members equal to those on this node. It requires root.
 *
 * Call _open(), _add_path() for each path, _compare() and then _write() for each node, and always
 * _close(). A function that returns an exit code has printed its error.
 *
 * Invariants: all nodes get the content that _add_path() has read. Content travels only in the node
 * query COPY, which is neither logged nor recorded. */

#include "tools/common/cli/tool.h"
#include "tools/copy/file.h"

struct mu_copy {
    struct mu_tool *tool;
    struct mu_copy_context context;
    struct mu_state *state;
    json_t *cluster;  /* The response to the request "nodes". */
    json_t *files;    /* By path, parents first; main.c describes the fields. */
    json_t *contents; /* By path, in hexadecimal. */
    size_t size;      /* Of all contents, in bytes. */
};

MU_NODISCARD int mu_copy_open(struct mu_tool *tool, struct mu_copy *ret_copy);

/* Reads a file, a symbolic link, or a directory with everything in it. */
MU_NODISCARD int mu_copy_add_path(struct mu_copy *copy, const char *path);

/* Changes nothing. Returns a new report: {"node", "changes": [{"path", "action"}]}, with "error" if
 * the node cannot take the files. */
json_t *mu_copy_compare(struct mu_copy *copy, const char *node);

/* Makes the changes of 'report', if it has any. Afterwards, "changes" lists those that were made.
 * The report can gain an "error", and a "backup": the node's directory with the replaced files. */
void mu_copy_write(struct mu_copy *copy, json_t *report);

void mu_copy_close(struct mu_copy *copy);

#endif /* MU_TOOLS_COPY_COPY_H */
