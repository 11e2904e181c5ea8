/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/schedule_program.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "client/connection.h"
#include "job/shell_words.h"
#include "model/series_name.h"

enum { ANSWER_MS = 3000 };

static bool
is_missing(struct mu_arena *arena, const char *command)
{
    char *program;

    return command && mu_shell_words_next(arena, &command, &program) > 0 && program[0] == '/' &&
           !strpbrk(program, "$`*?[{;&|<>()") && access(program, F_OK) < 0 && errno == ENOENT;
}

/* A null 'value' deletes the attribute. */
static bool
attribute_set(const char *node, const char *name, const char *value)
{
    json_auto_t *request = json_pack("{s:s, s:s, s:s, s:s*}", "request", "attribute", "node", node,
                                     "name", name, "value", value);
    json_auto_t *answer = NULL;
    struct mu_connection *ipc = NULL;
    struct mu_errbuf err = {.text = ""};
    int rc = request ? mu_connection_open(NULL, ANSWER_MS, &ipc, &err) : -EINVAL;

    rc = rc < 0 ? rc : mu_connection_request_json(ipc, request, ANSWER_MS, &answer, &err);
    mu_connection_close(ipc);
    return rc == 0 && json_object_get(answer, "result");
}

void
mu_schedule_program_report(struct mu_arena *arena, const char *id, const char *marker)
{
    const char *node = getenv("OCF_RESKEY_CRM_meta_on_node");
    const char *name = mu_text_make(arena, MU_MISSING_PROGRAM_PREFIX "%s", id);
    const bool runs_here = !mu_text_equal_or_null(getenv("OCF_RESKEY_where"), "best");

    if (runs_here && is_missing(arena, getenv("OCF_RESKEY_command"))) {
        if (mknod(marker, S_IFREG | 0600, 0) == 0 || errno == EEXIST) {
            (void)attribute_set(node, name, "true");
        }
    } else if (access(marker, F_OK) == 0 && attribute_set(node, name, NULL)) {
        (void)unlink(marker);
    }
}
