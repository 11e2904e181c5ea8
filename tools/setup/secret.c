/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/secret.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/encoding.h"
#include "base/text.h"
#include "sys/clock.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/setup/channel.h"
#include "tools/setup/machine.h"

#define SOCKET_UNIT "muster-join.socket"
#define SERVICE_UNIT "muster-join.service"
/* A remote secret is this prefix and the remote key in hexadecimal. */
#define REMOTE_PREFIX "muster-remote-join:"

enum { FILE_SIZE_MAX = 4096, READ_MS = 60000, POLL_MS = 200 };

/* A pipe might never be closed. Returns the size, or a negative errno. */
static ssize_t
bytes_read(int fd, char buffer[FILE_SIZE_MAX], int64_t end_ms)
{
    size_t size = 0;

    while (size < FILE_SIZE_MAX) {
        ssize_t count;

        if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, POLL_MS) > 0) {
            count = read(fd, buffer + size, FILE_SIZE_MAX - size);
            if (count <= 0) {
                return count < 0 ? -errno : (ssize_t)size;
            }
            size += (size_t)count;
        } else if (mu_clock_now().ms > end_ms) {
            return -ETIMEDOUT;
        }
    }
    return -EFBIG;
}

static int
file_read(struct mu_tool *tool, char buffer[FILE_SIZE_MAX], size_t *ret_size)
{
    const char *path = mu_arguments_text(tool, "--secret-file");
    int fd =
        strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    ssize_t size = fd < 0 ? -errno : -ENOTTY;
    struct stat status;

    if (fd >= 0) {
        if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && (status.st_mode & S_IROTH)) {
            mu_tool_warn(tool, "all users may read the secret file; set its mode to 0600");
        }
        if (!isatty(fd)) {
            size = bytes_read(fd, buffer, mu_clock_now().ms + mu_tool_timeout_ms(tool, READ_MS));
        }
        (void)close(fd);
    }
    if (size < 0) {
        /* The path is left out, because a user might have put the secret in its place. */
        return mu_tool_fail(tool,
                            "cannot read the file of --secret-file: %s; specify a file that "
                            "contains the secret, or \"-\" for a pipe",
                            size == -ENOTTY      ? "a terminal would display the secret"
                            : size == -ETIMEDOUT ? "timed out waiting for the end of the input"
                                                 : strerror((int)-size));
    }
    *ret_size = (size_t)size;
    return MU_TOOL_OK;
}

static int
remote_key_parse(struct mu_tool *tool, const char *hex, struct mu_tls_key *ret_key,
                 bool *ret_is_remote)
{
    size_t size = sizeof(ret_key->bytes);

    if (!ret_is_remote) {
        return mu_tool_fail(tool, "this secret admits only remote nodes; join with --remote, or "
                                  "use the secret of the cluster nodes");
    }
    if (strlen(hex) != 2 * size || gnutls_hex2bin(hex, strlen(hex), ret_key->bytes, &size) < 0 ||
        size != sizeof(ret_key->bytes)) {
        return mu_tool_fail(tool, "invalid secret: the remote secret is damaged; copy it again "
                                  "from \"muster cluster add --print-remote-secret\"");
    }
    *ret_is_remote = true;
    return MU_TOOL_OK;
}

static int
key_derive(struct mu_tool *tool, struct mu_span text, struct mu_tls_key *ret_key,
           bool *ret_is_remote)
{
    struct mu_errbuf ignored;
    const char *problem;
    char *secret;

    if (mu_encoding_decode(&tool->arena, text, &text, &ignored) ||
        mu_encoding_check(text, &ignored) || memchr(text.data, '\0', text.size)) {
        return mu_tool_fail(tool, "invalid secret: the file is not text; create a secret with "
                                  "\"openssl rand -hex 16\"");
    }
    while (text.size > 0 && isspace(text.data[text.size - 1])) {
        text.size--;
    }
    secret = mu_arena_strndup(&tool->arena, (const char *)text.data, text.size);
    secret += strspn(secret, " \t\r\n");
    if (strncmp(secret, REMOTE_PREFIX, strlen(REMOTE_PREFIX)) == 0) {
        return remote_key_parse(tool, secret + strlen(REMOTE_PREFIX), ret_key, ret_is_remote);
    }
    problem = mu_invite_check_secret(secret);
    if (!problem && mu_setup_channel_derive_key(secret, ret_key)) {
        problem = "GnuTLS cannot derive a key from it";
    }
    explicit_bzero(secret, strlen(secret));
    return problem ? mu_tool_fail(tool,
                                  "invalid secret: %s; create a secret with \"openssl rand -hex "
                                  "16\"",
                                  problem)
                   : MU_TOOL_OK;
}

int
mu_setup_secret_read(struct mu_tool *tool, struct mu_tls_key *ret_key, bool *ret_is_remote)
{
    char *buffer = mu_arena_new(&tool->arena, char, FILE_SIZE_MAX);
    size_t size = 0;
    int code = file_read(tool, buffer, &size);

    if (ret_is_remote) {
        *ret_is_remote = false;
    }
    code = code ? code : key_derive(tool, mu_tool_span(buffer, size), ret_key, ret_is_remote);
    explicit_bzero(buffer, FILE_SIZE_MAX);
    return code;
}

bool
mu_setup_secret_load(struct mu_tool *tool, struct mu_tls_key *ret_key)
{
    char *bytes;
    size_t size;

    if (mu_tool_read_file(tool, MU_SETUP_SECRET_PATH, &bytes, &size) ||
        size != sizeof(ret_key->bytes)) {
        return false;
    }
    memcpy(ret_key->bytes, bytes, size);
    explicit_bzero(bytes, size);
    return true;
}

int
mu_setup_secret_print_remote(struct mu_tool *tool)
{
    const char *text = REMOTE_PREFIX;
    struct mu_tls_key remote;
    struct mu_tls_key key;

    if (mu_arguments_has(tool, "--secret-file")) {
        if (mu_setup_secret_read(tool, &key, NULL)) {
            return MU_TOOL_FAILED;
        }
    } else if (!mu_setup_secret_load(tool, &key)) {
        return mu_tool_fail(tool, "cannot read " MU_SETUP_SECRET_PATH "; run this command as root "
                                  "on a node that accepts a secret, or use --secret-file");
    }
    if (mu_setup_channel_derive_remote_key(&key, &remote)) {
        return mu_tool_fail(tool, "cannot derive the remote secret: GnuTLS lacks HMAC-SHA256");
    }
    for (size_t i = 0; i < sizeof(remote.bytes); i++) {
        text = mu_text_make(&tool->arena, "%s%02x", text, remote.bytes[i]);
    }
    mu_output_line(text);
    mu_result_add(tool, json_pack("{s:s}", "remote_secret", text));
    return MU_TOOL_OK;
}

int
mu_setup_secret_enable(struct mu_tool *tool, const struct mu_tls_key *key)
{
    struct mu_tls_key stored;

    if (mu_setup_secret_load(tool, &stored) && memcmp(&stored, key, sizeof(stored)) == 0 &&
        mu_setup_machine_systemctl("is-enabled", SOCKET_UNIT) &&
        mu_setup_machine_systemctl("is-active", SOCKET_UNIT)) {
        return MU_TOOL_OK;
    }
    mu_result_set_changed(tool, true);
    if (!tool->is_dry_run) {
        if (mkdir("/etc/muster", 0755) == 0) {
            (void)chmod("/etc/muster", 0755);
        }
        if (mu_tool_save(tool, MU_SETUP_SECRET_PATH, (const char *)key->bytes,
                         sizeof(key->bytes))) {
            return MU_TOOL_FAILED;
        }
        (void)chmod(MU_SETUP_SECRET_PATH, 0600);
        if (mu_setup_machine_run_program(
                (const char *[]){"systemctl", "enable", "--now", SOCKET_UNIT, NULL}, true) ||
            !mu_setup_machine_systemctl("is-active", SOCKET_UNIT)) {
            return mu_tool_fail(tool,
                                "cannot start " SOCKET_UNIT "; see \"systemctl status " SOCKET_UNIT
                                "\", then run this command again");
        }
    }
    mu_output_format("This node %s machines that have the secret, on TCP port %d.\n",
                     tool->is_dry_run ? "would admit" : "now admits", MU_SETUP_SECRET_PORT);
    return MU_TOOL_OK;
}

int
mu_setup_secret_disable(struct mu_tool *tool)
{
    if (access(MU_SETUP_SECRET_PATH, F_OK) < 0) {
        return MU_TOOL_OK;
    }
    mu_result_set_changed(tool, true);
    if (tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    (void)mu_setup_machine_run_program(
        (const char *[]){"systemctl", "disable", "--now", SOCKET_UNIT, SERVICE_UNIT, NULL}, true);
    return unlink(MU_SETUP_SECRET_PATH) < 0
               ? mu_error_file(tool, "delete", MU_SETUP_SECRET_PATH, -errno)
               : MU_TOOL_OK;
}
