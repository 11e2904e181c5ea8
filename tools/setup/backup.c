/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/backup.h"

#include <errno.h>
#include <glob.h>
#include <string.h>
#include <sys/stat.h>

#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/cib_edit.h"
#include "tools/setup/archive.h"
#include "tools/setup/machine.h"
#include "tools/setup/setup.h"

const struct mu_setup_backup_directory mu_setup_backup_directories[] = {
    {"secrets/", "/var/lib/pacemaker/lrm/secrets/", "*/*"},
    {"nssdb/", "/etc/corosync/qdevice/net/nssdb/", "*"},
    {"pacemaker/", "/etc/pacemaker/", "authkey"},
    {NULL, NULL, NULL},
};

static void
archive_file_add(struct mu_tool *tool, struct mu_setup_archive *archive, const char *name,
                 const char *data, size_t size)
{
    *mu_vec_add(&tool->arena, &archive->files) = (struct mu_setup_archive_file){name, data, size};
}

static int
directory_add(struct mu_tool *tool, struct mu_setup_archive *archive,
              const struct mu_setup_backup_directory *directory)
{
    glob_t found = {0};
    int code = MU_TOOL_OK;

    (void)glob(mu_text_make(&tool->arena, "%s%s", directory->path, directory->pattern), 0, NULL,
               &found);
    for (size_t i = 0; i < found.gl_pathc && !code; i++) {
        const char *path = found.gl_pathv[i];
        char *data;
        size_t size;
        int error = mu_tool_read_file(tool, path, &data, &size);

        if (!error) {
            archive_file_add(tool, archive,
                             mu_text_make(&tool->arena, "%s%s", directory->member,
                                          path + strlen(directory->path)),
                             data, size);
        } else if (error != -EISDIR) {
            code = mu_tool_fail(tool, "cannot read \"%s\": %s", path, strerror(-error));
        }
    }
    globfree(&found);
    return code;
}

static int
backup_files_collect(struct mu_tool *tool, const struct mu_setup_machine *machine,
                     struct mu_setup_archive *archive)
{
    const struct mu_setup_file *conf = &machine->files[0];
    const struct mu_setup_file *key = &machine->files[1];
    struct mu_text_buffer xml;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = conf->before ? mu_cib_edit_open(tool, false, &edit)
                            : mu_tool_fail(tool, MU_SETUP_CONF " not found; run the command on a "
                                                               "node of the cluster");

    if (code) {
        return code;
    }
    mu_text_buffer_init(&xml, &tool->arena);
    mu_doc_write_file(edit.doc, &xml);
    archive_file_add(tool, archive, MU_SETUP_BACKUP_CIB, xml.data, xml.length);
    archive_file_add(tool, archive, MU_SETUP_BACKUP_CONF, conf->before, conf->size);
    if (key->before) {
        archive_file_add(tool, archive, MU_SETUP_BACKUP_KEY, key->before, key->size);
    }
    for (size_t i = 0; mu_setup_backup_directories[i].member && !code; i++) {
        code = directory_add(tool, archive, &mu_setup_backup_directories[i]);
    }
    return code;
}

static int
archive_write(struct mu_tool *tool, const struct mu_setup_archive *archive, const char *path)
{
    struct mu_text_buffer bytes;
    struct mu_errbuf err;
    int error;

    mu_text_buffer_init(&bytes, &tool->arena);
    if (mu_setup_archive_pack(archive, &bytes, &err)) {
        return mu_tool_fail(tool, "cannot write \"%s\": %s", path, err.text);
    }
    /* The new file inherits owner and mode from the one that it replaces. */
    error = chmod(path, 0600) < 0 && errno != ENOENT
                ? -errno
                : mu_tool_write_file(path, bytes.data, bytes.length);
    return error ? mu_error_file(tool, "write", path, error) : MU_TOOL_OK;
}

int
mu_setup_backup_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_setup_archive archive = {0};
    struct mu_setup_machine machine = {0};
    struct stat about;
    bool exists;
    int code;

    if (argc != 1 || strcmp(argv[0], "-") == 0) {
        return mu_tool_usage(tool, "expected one argument: FILE");
    }
    exists = stat(argv[0], &about) == 0;
    if (exists && !S_ISREG(about.st_mode)) {
        return mu_tool_fail(tool, "cannot write \"%s\": not a regular file", argv[0]);
    }
    /* An empty file is what mktemp(1) leaves. */
    if (exists && about.st_size > 0 && !tool->is_forced) {
        return mu_tool_fail(tool,
                            "cannot write \"%s\": the file already exists; "
                            "choose another name, or use --force to replace it",
                            argv[0]);
    }
    code = mu_setup_machine_inspect(tool, &machine);
    if (!code) {
        code = backup_files_collect(tool, &machine, &archive);
    }
    if (!code && !tool->is_dry_run) {
        code = archive_write(tool, &archive, argv[0]);
    }
    if (!code && !tool->is_quiet) {
        mu_output_format("%s %s, which contains keys and passwords:\n",
                         tool->is_dry_run ? "Would write" : "Wrote", argv[0]);
        for (size_t i = 0; i < archive.files.count; i++) {
            mu_output_format("  %s\n", archive.files.items[i].name);
        }
    }
    return code;
}
