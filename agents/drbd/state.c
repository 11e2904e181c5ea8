/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/drbd/state.h"

#include <string.h>

#include "base/array.h"
#include "base/scan.h"
#include "base/text.h"

bool
mu_drbd_state_is_supported(const char *proc)
{
    return mu_scan_has_prefix(proc, "version: 8.4.");
}

static enum mu_drbd_disk
disk_parse(const char *text)
{
    static const struct {
        const char *name;
        enum mu_drbd_disk disk;
    } names[] = {
        {"Diskless", MU_DRBD_DISKLESS},         {"Failed", MU_DRBD_DISKLESS},
        {"Inconsistent", MU_DRBD_INCONSISTENT}, {"Outdated", MU_DRBD_OUTDATED},
        {"Consistent", MU_DRBD_CONSISTENT},     {"UpToDate", MU_DRBD_UP_TO_DATE},
    };

    for (size_t i = 0; i < MU_COUNT(names); i++) {
        if (mu_scan_has_prefix(text, names[i].name)) {
            return names[i].disk;
        }
    }
    return MU_DRBD_UNKNOWN;
}

/* Returns the text after the next 'label' of the same minor, or an empty string. */
static const char *
label_skip(const char *text, const char *label)
{
    const char *next_minor = strstr(text, ": cs:");
    const char *found = strstr(text, label);

    return found && (!next_minor || found < next_minor) ? found + strlen(label) : "";
}

static uint32_t
number_parse(const char *text, const char *label)
{
    const char *at = label_skip(text, label);
    uint32_t number = 0;

    for (at += strspn(at, " "); mu_scan_is_digit(*at); at++) {
        number = number * 10 + (uint32_t)(*at - '0');
    }
    return number;
}

struct mu_drbd_state
mu_drbd_state_parse(const char *proc, int minor)
{
    struct mu_drbd_state state = {.peer_disk = MU_DRBD_UNKNOWN};
    const char *at;
    char start[32];

    (void)mu_text_format(start, sizeof(start), "\n%2d: cs:", minor);
    at = strstr(proc, start);
    state.exists = at && mu_scan_skip_prefix(&at, start);
    if (!state.exists || mu_scan_has_prefix(at, "Unconfigured")) {
        return state;
    }
    /* The kernel knows the role of the peer exactly while it is connected. */
    if (!mu_scan_has_prefix(at, "StandAlone")) {
        state.link = mu_scan_has_prefix(label_skip(at, "/"), "Unknown") ? MU_DRBD_CONNECTING
                                                                        : MU_DRBD_CONNECTED;
    }
    state.is_primary = mu_scan_has_prefix(label_skip(at, " ro:"), "Primary");
    at = label_skip(at, " ds:");
    state.disk = disk_parse(at);
    state.peer_disk = disk_parse(label_skip(at, "/"));
    /* The flags follow the letter of the protocol, which can be a space. */
    at = label_skip(at, " ");
    state.is_suspended = *at && mu_scan_has_prefix(at + 1, " s");
    state.progress = (int)number_parse(at, "sync'ed:");
    state.is_disk_busy = number_parse(at, " lo:") > 0;
    state.disk_activity =
        number_parse(at, " dw:") + number_parse(at, " dr:") + number_parse(at, " bm:");
    return state;
}

/* Warnings can precede the line, so the fields are counted from its end. */
struct mu_drbd_flags
mu_drbd_state_parse_flags(const char *text)
{
    const size_t size = strlen(":1:0:1");
    const char *last = strrchr(text, ':');
    const char *fields = last && (size_t)(last - text) >= size ? last - size : ":1:0:1";

    return (struct mu_drbd_flags){.is_connected = !mu_scan_has_prefix(fields, ":0:"),
                                  .is_peer_outdated = !mu_scan_has_prefix(fields + 4, ":0:")};
}

bool
mu_drbd_state_is_in_sync(const struct mu_drbd_state *state)
{
    return state->link == MU_DRBD_CONNECTED && state->disk == MU_DRBD_UP_TO_DATE &&
           state->peer_disk == MU_DRBD_UP_TO_DATE;
}
