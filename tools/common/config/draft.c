/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/draft.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/common/cli/error.h"

static const char *
path_of(struct mu_tool *tool, const char *folder, const char *name)
{
    return mu_text_make(&tool->arena, "%s/%s", folder, name);
}

static const char *
mark_path(struct mu_tool *tool, const char *directory, enum mu_draft_mark mark)
{
    return path_of(tool, directory, mark == MU_DRAFT_REPLACED ? "replaced" : "imported");
}

static void
marks_remove(struct mu_tool *tool, const char *directory)
{
    (void)unlink(mark_path(tool, directory, MU_DRAFT_REPLACED));
    (void)unlink(mark_path(tool, directory, MU_DRAFT_IMPORTED));
}

const char *
mu_draft_path(struct mu_tool *tool, const char *folder)
{
    return path_of(tool, folder, "cib.xml");
}

bool
mu_draft_is_open(struct mu_tool *tool, const char *folder)
{
    return access(mu_draft_path(tool, folder), F_OK) == 0;
}

static int
read_one(struct mu_tool *tool, const char *path, const char **ret_text,
         size_t *ret_size)
{
    char *text = NULL;
    int error = mu_tool_read_file(tool, path, &text, ret_size);

    *ret_text = text;
    return error ? mu_error_file(tool, "read", path, error) : MU_TOOL_OK;
}

int
mu_draft_read(struct mu_tool *tool, const char *folder,
              struct mu_draft *ret_draft)
{
    size_t base_size = 0;
    int code = read_one(tool, mu_draft_path(tool, folder), &ret_draft->now,
                        &ret_draft->now_size);

    if (!code) {
        code = read_one(tool, path_of(tool, folder, "before.xml"),
                        &ret_draft->before, &ret_draft->before_size);
    }
    if (!code) {
        code = read_one(tool, path_of(tool, folder, "base"), &ret_draft->base,
                        &base_size);
    }
    ret_draft->is_replaced = access(mark_path(tool, folder, MU_DRAFT_REPLACED), F_OK) == 0;
    ret_draft->is_imported = access(mark_path(tool, folder, MU_DRAFT_IMPORTED), F_OK) == 0;
    if (!code && base_size == 0) {
        ret_draft->base = NULL;
    }
    return code;
}

static int
write_one(struct mu_tool *tool, const char *path, struct mu_span text)
{
    return mu_tool_save(tool, path, (const char *)text.data, text.size);
}

int
mu_draft_begin(struct mu_tool *tool, const char *folder, struct mu_span before,
               const char *base)
{
    const char *name = base ? base : "";
    int code;

    if (mkdir(folder, 0700) && errno != EEXIST) {
        return mu_error_file(tool, "create directory", folder, -errno);
    }
    marks_remove(tool, folder);
    code = write_one(tool, path_of(tool, folder, "base"), mu_tool_span(name, strlen(name)));
    if (!code) {
        code = write_one(tool, path_of(tool, folder, "before.xml"), before);
    }
    /* Last: only then there is a draft. */
    return code ? code : mu_draft_write(tool, folder, before);
}

int
mu_draft_write(struct mu_tool *tool, const char *folder, struct mu_span now)
{
    return write_one(tool, mu_draft_path(tool, folder), now);
}

int
mu_draft_mark(struct mu_tool *tool, const char *directory, enum mu_draft_mark mark)
{
    return write_one(tool, mark_path(tool, directory, mark), mu_tool_span("", 0));
}

void
mu_draft_drop(struct mu_tool *tool, const char *folder)
{
    /* In this order, so that there is never a part of a draft. What cannot be
     * removed is not there. */
    (void)unlink(mu_draft_path(tool, folder));
    (void)unlink(path_of(tool, folder, "before.xml"));
    (void)unlink(path_of(tool, folder, "base"));
    marks_remove(tool, folder);
    (void)rmdir(folder);
}
