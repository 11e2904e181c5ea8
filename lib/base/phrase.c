/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/phrase.h"

#include <string.h>

#include "base/text.h"

/* A phrase is the fixed part of a message, long enough to be unmistakable. One that
 * contains another comes first. */
static const struct {
    const char *frozen;
    const char *shown;
} phrases[] = {
    /* Fencing reasons. */
    /* Frozen: matches the stored text. */
    {"no fence device can switch it", "no fence device is configured for the node"},
    {"no member can run the fence agent", "no online node can run the fence agent"},
    {"no answer in time", "timed out"},
    {"its executor sent no result", "the node that ran the fence agent sent no result"},
    /* Frozen: matches the stored text. */
    {"it does not say why", "the agent gave no reason"},
    {" lets in only the node that runs it: remove",
     " can only unfence the node that it runs on; remove"},
    {" has several plugs called ", " has several ports named "},
    {": name them all in its pcmk_host_map", "; list them all in its pcmk_host_map"},
    /* Frozen: matches the stored text. */
    {": its list has no such name; pcmk_host_map says what a device calls a node",
     ": the name is not in the device's port list; map the node to a port with pcmk_host_map"},
    /* Frozen: matches the stored text. */
    {" does not say which nodes it knows", " did not return a port list"},
    /* Fencing causes. */
    {"its daemon is no longer there", "its musterd is no longer running"},
    {" is thought to be active there", " might be active on the node"},
    {"it is not known how far it has joined", "its join state is unknown"},
    {"its daemon is unexpectedly down", "its musterd stopped unexpectedly"},
    /* Exit codes of agents, in Pacemaker's terms. */
    {" returned 1, error, ", " failed: "},
    {" returned 1, error", " failed"},
    {" returned 2, wrong arguments, ", " failed (invalid parameter): "},
    {" returned 2, wrong arguments", " failed (invalid parameter)"},
    {" returned 3, not supported, ", " failed (unimplemented feature): "},
    {" returned 3, not supported", " failed (unimplemented feature)"},
    {" returned 4, no permission, ", " failed (insufficient privileges): "},
    {" returned 4, no permission", " failed (insufficient privileges)"},
    {" returned 5, not installed, ", " failed (not installed): "},
    {" returned 5, not installed", " failed (not installed)"},
    {" returned 6, not configured, ", " failed (not configured): "},
    {" returned 6, not configured", " failed (not configured)"},
    {" returned 7, not running, ", " found it not running: "},
    {" returned 7, not running", " found it not running"},
    /* Exit reasons. */
    {"presumed active: removed without a probe",
     "assumed to be active: the resource was deleted before it was probed"},
    {"not done within ", "timed out after "},
    {"could not be killed: a process hangs in the kernel",
     "could not be killed: a process is in uninterruptible sleep"},
    {"its node sent no result", "the node sent no result"},
    {"reported from outside", "failure reported by a user or an external program"},
    {"the target was lost before the move began",
     "the target node was lost before the live migration started"},
    {"an agent of this class is no program", "agents of this class are not executable files"},
    {" (its interpreter)", " (interpreter not found)"},
    {"systemd's answer for ", "systemd's reply for "},
    /* Frozen: matches the stored text. */
    {" makes no sense", " is invalid"},
    {" cannot be the name of a unit", " is not a valid unit name"},
    {" cannot be the name of a secret", " is not a valid secret name"},
    {".sign does not fit it", ".sign does not match it"},
    /* Job results. */
    {"the process that watches it was killed", "its supervisor process was killed"},
    {"; give it the same one everywhere", "; use the same uid on all nodes"},
    /* Frozen: matches the stored text. */
    {"folder /", "working directory /"},
    {"no pipe: ", "cannot create a pipe: "},
    {"no process: ", "cannot create a process: "},
    /* Revision messages. */
    {" ends at its time, and has not come about", " expired before it completed"},
    {" ends at its time", " expired"},
    {" is given up: that node is lost", " failed: the node was lost"},
    /* Frozen: matches the stored text. */
    {" is given up: the cluster is at rest, and it has not come about",
     " failed: the cluster became idle without completing it"},
    {" is stopped and starts again", " has finished its stop phase"},
    {" is where it was to be", " completed"},
    {" overrides are over", " overrides ended"},
    {"the configuration that stays in force", "keep the current configuration"},
};

const char *
mu_phrase_translate(struct mu_arena *arena, const char *text)
{
    for (size_t i = 0; text && i < sizeof(phrases) / sizeof(phrases[0]); i++) {
        struct mu_text_buffer shown;
        const char *rest = text;
        const char *found;

        mu_text_buffer_init(&shown, arena);
        while ((found = strstr(rest, phrases[i].frozen))) {
            mu_text_buffer_add(&shown, "%.*s%s", (int)(found - rest), rest, phrases[i].shown);
            rest = found + strlen(phrases[i].frozen);
        }
        if (rest != text) {
            mu_text_buffer_add(&shown, "%s", rest);
            text = shown.data;
        }
    }
    return text;
}

void
mu_phrase_translate_in(char *text, size_t size)
{
    struct mu_arena arena;
    const char *shown;

    mu_arena_init(&arena, 64 << 20);
    shown = mu_phrase_translate(&arena, text);
    if (strlen(shown) < size) {
        memmove(text, shown, strlen(shown) + 1);
    }
    mu_arena_done(&arena);
}
