/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/address_record.h"

#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"

struct path {
    char text[sizeof(MU_ADDRESS_RECORD_DIRECTORY "/.subnet") + MU_IP_TEXT_SIZE];
};

/* The content of "ADDRESS.subnet". */
struct subnet {
    uint32_t link;
    uint32_t prefix;
};

static struct path
path_make(const struct mu_ip *ip, const char *suffix)
{
    struct path path;

    (void)mu_text_format(path.text, sizeof(path.text), MU_ADDRESS_RECORD_DIRECTORY "/%s%s",
                         mu_ip_format(ip).text, suffix);
    return path;
}

bool
mu_address_record_is_started(const struct mu_ip *ip)
{
    glob_t marks = {0};
    const bool is_found = glob(path_make(ip, "%*").text, GLOB_NOSORT, NULL, &marks) == 0;

    globfree(&marks);
    return is_found;
}

void
mu_address_record_prune(const struct mu_netlink_state *state, const struct mu_ip *ip)
{
    glob_t marks = {0};

    (void)glob(path_make(ip, "%*").text, GLOB_NOSORT, NULL, &marks);
    for (size_t i = 0; i < marks.gl_pathc; i++) {
        const char *path = marks.gl_pathv[i];

        if (!mu_netlink_get_link(state,
                                 (uint32_t)strtoul(path + strcspn(path, "%") + 1, NULL, 10))) {
            (void)unlink(path);
        }
    }
    globfree(&marks);
}

void
mu_address_record_save_choice(const struct mu_ip *ip, struct mu_netlink_choice choice)
{
    const struct subnet subnet = {choice.link->index, choice.prefix};
    const struct path path = path_make(ip, ".subnet");
    int fd;

    (void)mkdir(MU_ADDRESS_RECORD_DIRECTORY, 0755);
    fd = open(path.text, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0) {
        return;
    }
    if (write(fd, &subnet, sizeof(subnet)) != (ssize_t)sizeof(subnet)) {
        (void)unlink(path.text);
    }
    (void)close(fd);
}

struct mu_netlink_choice
mu_address_record_choose(const struct mu_netlink_state *state, const struct mu_ip *ip,
                         const char *nic, unsigned prefix)
{
    const struct mu_netlink_choice choice = mu_netlink_choose(state, ip, nic, prefix);
    const int fd = choice.link && choice.prefix > 0
                       ? -1
                       : open(path_make(ip, ".subnet").text, O_RDONLY | O_CLOEXEC);
    const struct mu_netlink_link *link = NULL;
    struct subnet subnet = {0};

    if (fd < 0) {
        return choice;
    }
    if (read(fd, &subnet, sizeof(subnet)) == (ssize_t)sizeof(subnet)) {
        link = mu_netlink_get_link(state, subnet.link);
    }
    (void)close(fd);
    if (!link || (nic && *nic && link != choice.link) ||
        !mu_netlink_find_lost_carrier(state, link)) {
        return choice;
    }
    return (struct mu_netlink_choice){link, prefix ? prefix : subnet.prefix};
}
