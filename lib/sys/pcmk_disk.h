/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_PCMK_DISK_H
#define MU_SYS_PCMK_DISK_H

/* Pacemaker's files on disk: writes the copies that pcs and crmsh read.
 *
 * Every function blocks. Files are replaced by a rename, have mode 0600 and
 * belong to hacluster, as Pacemaker's do.
 *
 * Invariant: Pacemaker never starts from a CIB that was written here. It would
 * run the resources a second time, next to Muster's other nodes. Each copy
 * therefore has a signature file that does not match, and Pacemaker's own last
 * CIB is kept as the checkpoint to which it falls back. */

#include <stdint.h>

#include "base/attr.h"
#include "base/span.h"

#define MU_PCMK_DISK_TOP "/var/lib/pacemaker"

/* Result of mu_pcmk_disk_write_cib(): cib.xml had been put there by another
 * program, and is now cib.xml.found. */
enum { MU_PCMK_DISK_FOUND = 255 };

/* Replaces cib/cib.xml under 'top'; the former one becomes a checkpoint.
 * Returns 0, MU_PCMK_DISK_FOUND or a negative errno. */
MU_NODISCARD int mu_pcmk_disk_write_cib(const char *top, struct mu_span xml);

/* Writes pengine/pe-input-NUMBER.bz2, with the program bzip2. Returns 0 or a
 * negative errno; -ENOEXEC if bzip2 fails. */
MU_NODISCARD int mu_pcmk_disk_write_pe_input(const char *top, uint32_t number, struct mu_span xml);

/* Returns the number for the next scheduler input. */
uint32_t mu_pcmk_disk_next_input_number(const char *top);

/* Deletes the copies of the CIB that were written here, and no others. */
void mu_pcmk_disk_remove_cibs(const char *top);

#endif /* MU_SYS_PCMK_DISK_H */
