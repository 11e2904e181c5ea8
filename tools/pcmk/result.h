/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_RESULT_H
#define MU_TOOLS_PCMK_RESULT_H

/* Pcmk result: the options and the output that Pacemaker's commands share.
 *
 * A command parses its options with mu_pcmk_result_getopt(), prints its answer
 * on standard output (for XML: elements of depth 1), reports failures with
 * mu_pcmk_result_error() and returns its exit code. This module redirects the
 * output and prints the <pacemaker-result> around it. Like getopt(), it keeps
 * its state for the life of the process. */

#include <getopt.h>
#include <stdbool.h>

#include "base/text.h"
#include "tools/common/cli/tool.h"

enum {
    MU_PCMK_RESULT_OUTPUT_AS = 0x1000,
    MU_PCMK_RESULT_OUTPUT_TO,
    MU_PCMK_RESULT_FANCY,
    MU_PCMK_RESULT_LEGACY,
    MU_PCMK_RESULT_IGNORED,
};

/* Rows for the option table of every command, */
#define MU_PCMK_COMMON_OPTIONS \
    {"verbose", no_argument, NULL, 'V'}, \
    { \
        "version", no_argument, NULL, '$' \
    }

/* and instead for that of a command with --output-as. */
#define MU_PCMK_RESULT_OPTIONS \
    {"output-as", required_argument, NULL, MU_PCMK_RESULT_OUTPUT_AS}, \
        {"output-to", required_argument, NULL, MU_PCMK_RESULT_OUTPUT_TO}, \
        {"text-fancy", no_argument, NULL, MU_PCMK_RESULT_FANCY}, \
        {"xml-legacy", no_argument, NULL, MU_PCMK_RESULT_LEGACY}, \
        {"xml-simple-list", no_argument, NULL, MU_PCMK_RESULT_IGNORED}, \
        {"xml-substitute", no_argument, NULL, MU_PCMK_RESULT_IGNORED}, MU_PCMK_COMMON_OPTIONS

/* Returns the next option as getopt_long() does, with the short options taken
 * from 'options'. An optional value may be the next argument. The rows above
 * are handled here and never returned. Before it returns -1, it opens the
 * output. After '?' the command must return at once: the message is printed,
 * and mu_pcmk_result_finish() supplies the exit code. */
int mu_pcmk_result_getopt(struct mu_tool *tool, int argc, char **argv,
                          const struct option *options);

/* Sets the format as --output-as does, for options such as --as-xml; with
 * 'is_legacy' the root element is <crm_mon>. Call it while parsing options. */
void mu_pcmk_result_set_format(const char *format, bool is_legacy);

/* Returns the value of --output-as, "text" by default. */
const char *mu_pcmk_result_get_format(void);
bool mu_pcmk_result_wants_xml(void);
bool mu_pcmk_result_is_fancy(void);

/* Returns how often -V was given. */
unsigned mu_pcmk_result_verbosity(void);

/* Reports "PROGRAM: MESSAGE", on standard error or in <errors>. Returns 'code'.
 */
MU_PRINTF(3, 4)
int mu_pcmk_result_error(struct mu_tool *tool, int code, const char *format, ...);

/* The same without the program's name. */
MU_PRINTF(2, 3)
void mu_pcmk_result_error_unprefixed(struct mu_tool *tool, const char *format, ...);

/* Prints a line in text output only. */
MU_PRINTF(2, 3)
void mu_pcmk_result_info(struct mu_tool *tool, const char *format, ...);

/* Prints one element of depth 1; arguments as for mu_pcmk_result_add_element(). */
void mu_pcmk_result_print_element(struct mu_tool *tool, const char *tag, const char *const *pairs,
                                  const char *content);

/* For main(): notes the command line before the command runs, and completes the
 * output afterwards. Returns the exit code of the process. */
void mu_pcmk_result_start(struct mu_tool *tool, int argc, char **argv);
int mu_pcmk_result_finish(struct mu_tool *tool, int code);

/* Opens the root element, for a command that calls getopt_long() itself. */
void mu_pcmk_result_open_root(struct mu_tool *tool);

/* Appends <TAG NAME="VALUE">, without a newline: 'pairs' are names and values,
 * ended by a null name; null values are left out. */
void mu_pcmk_result_open_element(struct mu_text_buffer *text, unsigned depth, const char *tag,
                                 const char *const *pairs);

/* Likewise, a whole element in a line of its own with 'content', or empty when
 * that is null. */
void mu_pcmk_result_add_element(struct mu_text_buffer *text, unsigned depth, const char *tag,
                                const char *const *pairs, const char *content);

#endif /* MU_TOOLS_PCMK_RESULT_H */
