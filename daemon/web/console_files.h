/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_CONSOLE_FILES_H
#define MU_DAEMON_WEB_CONSOLE_FILES_H

/* Console files: the directory console/, which the script 'embed' compiles into the program.
 *
 * The path "/" is index.html. All other paths contain a digest of all files, and the style
 * sheets are joined into one. */

struct mu_web_console_file {
    const char *path;
    const char *text;
};

/* Ends with a null path. */
extern const struct mu_web_console_file mu_web_console_files[];

#endif /* MU_DAEMON_WEB_CONSOLE_FILES_H */
