/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/mapping.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/panic.h"

struct mu_mapping *
mu_mapping_new(int fd)
{
    off_t size = lseek(fd, 0, SEEK_END);
    char *data =
        size > 0 ? mmap(NULL, (size_t)size, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0) : NULL;
    struct mu_mapping *mapping;

    if (size < 0 || data == MAP_FAILED) {
        return NULL;
    }
    mapping = malloc(sizeof(*mapping));
    mu_assert(mapping);
    *mapping = (struct mu_mapping){data, (size_t)size, 1};
    return mapping;
}

struct mu_mapping *
mu_mapping_ref(struct mu_mapping *mapping)
{
    if (mapping) {
        mapping->references++;
    }
    return mapping;
}

void
mu_mapping_unref(struct mu_mapping *mapping)
{
    if (mapping && --mapping->references == 0) {
        if (mapping->data) {
            (void)munmap(mapping->data, mapping->size);
        }
        free(mapping);
    }
}

struct mu_mapping_text
mu_mapping_ref_tail(struct mu_mapping_text text)
{
    if (!text.mapping || text.size <= MU_MAPPING_HEAD_SIZE) {
        return (struct mu_mapping_text){0};
    }
    return (struct mu_mapping_text){text.data + MU_MAPPING_HEAD_SIZE,
                                    text.size - MU_MAPPING_HEAD_SIZE, mu_mapping_ref(text.mapping)};
}
