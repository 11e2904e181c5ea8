/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/load/owner.h"

#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "model/names.h"
#include "sys/cgroup.h"

enum { BUFFER_SIZE = MU_LOAD_OWNER_BUFFER_SIZE };

static const char *
variable_find(const char *environment, ssize_t size, const char *prefix)
{
    for (const char *at = environment; at - environment < size; at += strlen(at) + 1) {
        if (strncmp(at, prefix, strlen(prefix)) == 0) {
            return at + strlen(prefix);
        }
    }
    return NULL;
}

static uint32_t
environment_match(const struct mu_load_targets *targets, const char *directory, char *buffer)
{
    ssize_t size = mu_cgroup_read(directory, "environ", buffer, BUFFER_SIZE);
    const char *id = variable_find(buffer, size, "OCF_RESOURCE_INSTANCE=");

    /* A job that an agent has submitted can have that agent's variables. */
    return id && !variable_find(buffer, size, "MUSTER_JOB_NODE=")
               ? mu_load_targets_find(targets, id)
               : UINT32_MAX;
}

/* Returns whether 'word' is in 'text' between two of 'separators', or the ends of the text. */
static bool
has_token(const char *text, const char *word, const char *separators)
{
    for (const char *at = strstr(text, word); at; at = strstr(at + 1, word)) {
        if ((at == text || strchr(separators, at[-1])) && strchr(separators, at[strlen(word)])) {
            return true;
        }
    }
    return false;
}

static uint32_t
unit_match(const struct mu_load_targets *targets, const char *directory, char *buffer)
{
    bool is_read = false;

    for (uint32_t i = 0; i < targets->count; i++) {
        if (targets->items[i].unit && !is_read) {
            (void)mu_cgroup_read(directory, "cgroup", buffer, BUFFER_SIZE);
            is_read = true;
        }
        if (targets->items[i].unit && has_token(buffer, targets->items[i].unit, "/\n")) {
            return i;
        }
    }
    return UINT32_MAX;
}

/* Writes the command line and the working directory as space-separated tokens. */
static void
command_read(const char *directory, char *buffer)
{
    ssize_t size = mu_cgroup_read(directory, "cmdline", buffer, BUFFER_SIZE / 2);
    char path[MU_CGROUP_PATH_SIZE];
    ssize_t length;

    size = size > 0 ? size + 1 : 0;
    for (ssize_t i = 0; i < size; i++) {
        buffer[i] = (char)(buffer[i] == '\0' ? ' ' : buffer[i]);
    }
    (void)mu_text_format(path, sizeof(path), "%s/cwd", directory);
    length = readlink(path, buffer + size, BUFFER_SIZE / 2 - 1);
    buffer[size + (length > 0 ? length : 0)] = '\0';
}

/* A target with a matching argument wins over one that has none. */
static uint32_t
command_match(const struct mu_load_targets *targets, const struct mu_load_suspect *suspect,
              char *buffer)
{
    uint32_t found = UINT32_MAX;
    bool is_read = false;

    for (uint32_t i = 0; i < targets->count; i++) {
        const struct mu_load_target *target = &targets->items[i];

        if (!target->programs || !mu_names_is_among(suspect->name, target->programs)) {
            continue;
        }
        if (target->argument && !is_read) {
            command_read(suspect->directory, buffer);
            is_read = true;
        }
        if (!target->argument) {
            found = i;
        } else if (has_token(buffer, target->argument, " =,")) {
            return i;
        }
    }
    return found;
}

uint32_t
mu_load_owner_find(const struct mu_load_targets *targets, const struct mu_load_suspect *suspect,
                   char buffer[static MU_LOAD_OWNER_BUFFER_SIZE])
{
    uint32_t found = environment_match(targets, suspect->directory, buffer);

    if (found == UINT32_MAX) {
        found = unit_match(targets, suspect->directory, buffer);
    }
    if (found == UINT32_MAX && suspect->is_daemon) {
        found = command_match(targets, suspect, buffer);
    }
    return found;
}
