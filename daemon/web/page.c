/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/page.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemon/web/console_files.h"

struct library {
    const char *path;
    const char *files[2]; /* A copy in Muster's directory, then the distribution's file. */
};

/* clang-format off */
#define LIBRARY(name, file) {"/library/" name, {LIBRARY_DIRECTORY "/" name, file}}
/* clang-format on */

static const struct library libraries[] = {
    /* The console needs neither of the first two, but release 0.3 served them. */
    LIBRARY("chart.min.js", "/usr/share/javascript/chart.js/chart.min.js"),
    LIBRARY("dagre.min.js", "/usr/share/nodejs/dagre/dist/dagre.min.js"),
    LIBRARY("codemirror.css", "/usr/share/javascript/codemirror/lib/codemirror.css"),
    LIBRARY("codemirror.js", "/usr/share/javascript/codemirror/lib/codemirror.js"),
};

/* With trusted types, the browser refuses to parse a string as markup. */
static const char *const headers[] = {
    "Content-Security-Policy",
    ("default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
     "img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
     "require-trusted-types-for 'script'; trusted-types muster"),
    "Referrer-Policy",
    "no-referrer",
    "Cross-Origin-Opener-Policy",
    "same-origin",
    NULL,
};

static const char *
embedded_file_find(const char *path)
{
    for (const struct mu_web_console_file *file = mu_web_console_files; file->path; file++) {
        if (strcmp(file->path, path) == 0) {
            return file->text;
        }
    }
    return NULL;
}

/* Returns the name of the installed file of a library, or null. */
static const char *
library_find(const char *path)
{
    for (size_t i = 0; i < sizeof(libraries) / sizeof(libraries[0]); i++) {
        for (size_t k = 0; k < 2 && strcmp(libraries[i].path, path) == 0; k++) {
            if (access(libraries[i].files[k], R_OK) == 0) {
                return libraries[i].files[k];
            }
        }
    }
    return NULL;
}

bool
mu_web_page_has_file(const char *path)
{
    return embedded_file_find(path) || library_find(path);
}

static const char *
content_type_of(const char *path)
{
    const char *extension = strrchr(path, '.');

    if (!extension) {
        return "text/html; charset=utf-8";
    }
    return strcmp(extension, ".css") == 0 ? "text/css; charset=utf-8"
                                          : "text/javascript; charset=utf-8";
}

static struct MHD_Response *
library_open(const char *path)
{
    const char *name = library_find(path);
    int fd = name ? open(name, O_RDONLY | O_CLOEXEC) : -1;
    struct MHD_Response *response = NULL;
    struct stat status;

    if (fd >= 0 && fstat(fd, &status) == 0) {
        response = MHD_create_response_from_fd((size_t)status.st_size, fd);
    }
    if (fd >= 0 && !response) {
        (void)close(fd);
    }
    return response;
}

enum MHD_Result
mu_web_page_send_file(const struct mu_web_request *request)
{
    const union {
        const char *text;
        void *buffer; /* The library only reads it. */
    } file = {.text = embedded_file_find(request->path)};
    struct MHD_Response *response =
        file.text ? MHD_create_response_from_buffer(strlen(file.text), file.buffer,
                                                    MHD_RESPMEM_PERSISTENT)
                  : library_open(request->path);

    if (!response) {
        return MHD_NO;
    }
    return mu_web_server_send(
        request, response,
        &(struct mu_web_answer){.status = MHD_HTTP_OK,
                                .type = content_type_of(request->path),
                                .headers = headers,
                                .is_immutable = file.text && strcmp(request->path, "/") != 0});
}
