/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_TOOL_H
#define MU_TOOLS_COMMON_TOOL_H

/* Tool: what every command of muster shares.
 *
 * One 'struct mu_tool' lives as long as the process: options that any command
 * takes, what the terminal can show, and memory that is released at the end. It
 * knows nothing about clusters.
 *
 * Invariant: a command that does not return 0 has said why on standard error,
 * in one line that names the thing, the reason and the next step. */

#include <jansson.h>
#include <stdbool.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "base/span.h"
#include "base/time.h"
#include "base/vec.h"

/* Starts a line that holds a diagnostic as JSON (RFC 7464). Messages cannot contain it. */
enum { MU_TOOL_RECORD_SEPARATOR = 0x1e };

/* Exit codes of all commands; status uses them in its own way. */
enum mu_tool_exit {
    MU_TOOL_OK = 0,
    MU_TOOL_FAILED = 1,    /* Refused, not there, timed out. */
    MU_TOOL_USAGE = 2,     /* The words make no sense. */
    MU_TOOL_NO_DAEMON = 3, /* The local daemon does not answer. */
    MU_TOOL_WARNED = 4,    /* The command ran and reports findings. */
    MU_TOOL_MOVED = 5,     /* apply, rollback: somebody changed it meanwhile. */
};

struct mu_tool {
    const char *program; /* As called: muster or crm. */
    const char *command; /* Full name of the command that runs. */
    const char *datum;   /* Of its row: tells it apart from others that share a
                            function; or null. */
    const char *file;    /* --file or CIB_file: work on it; else null. */
    const char *shadow;  /* Name of the shadow copy in use; or null. */
    const char *live;    /* What it is a copy of: a file; null: the cluster. */
    const char *editor;  /* Given as an option; else null. */
    const char *script;  /* -f: file with commands; or null. */
    const char *session; /* Folder of the shell that runs this; or null. */
    const char *draft;   /* Folder of what is not committed yet; or null. */
    const char *place;   /* Where the command stands in a script; or null. */
    const char *message; /* -m: why, for the record; or null. */
    const char *line;    /* The command line, for the record; or null. */
    const char *output;  /* Name given to --format. */
    const char *display; /* Name given to --display. */
    bool is_json;        /* --format json */
    bool is_collected;   /* Each error on standard error follows its record; see
                            muster/cli/json_result.h. */
    bool is_forced;      /* -F, --force: do it although it looks wrong. */
    bool is_yes;         /* --yes: do not ask. */
    bool is_dry_run;     /* Show what would be done. */
    bool is_dry_script;  /* --dry-run applies to the whole script or shell. */
    bool is_waiting;     /* -w, --wait: return when the cluster is idle. */
    bool is_full;        /* -v, --full: fold nothing. */
    bool is_watching;    /* --watch */
    bool is_classic;     /* --classic: as crm_mon shows it. */
    bool is_utc;         /* --utc: points in time instead of ages. */
    bool is_following;   /* --follow */
    bool has_help;       /* --help */
    bool has_version;    /* --version */
    bool is_quiet;       /* -q: results only, no remarks. */
    bool is_peer;        /* A command of Pacemaker's, which programs call. */
    bool is_reviewed;    /* The edit is a step of a drain, whose preview has its own review. */
    bool is_refused;     /* Set when the daemon refuses this user. */
    bool is_continuing;  /* Its next revision belongs to the one that it has just made. */
    bool is_partial;     /* Set when ACLs hide a part of the cluster's CIB. */
    bool is_status_hidden; /* Set when that part includes status that a plan needs. */
    bool has_announced_wait;    /* A command can wait often; see mu_live_announce_wait(). */
    bool has_warned_of_fencing; /* That function has reported a failing fencing. */
    struct mu_tool_past *past; /* --at; see tool_past.h. Null: the present. */
    int64_t timeout_ms;  /* --timeout; -1: not given. */
    int64_t started_ms;  /* When the command began, by the wall clock. */
    int rest_count;      /* So many of the words came after "--". */
    unsigned width;      /* Columns of the terminal. */
    bool is_color;
    bool is_unsorted;      /* Objects in the order of the configuration. */
    bool is_ascii;         /* Symbols of one byte only. */
    MU_VEC(struct mu_tool_given) given; /* Options; see arguments.h. */
    MU_VEC(const char *) findings; /* The texts that client/review.h has presented. */
    struct mu_arena arena; /* For texts; released when the process ends. */
};

/* Runs a command. 'argv' holds the arguments after the command's name, without
 * options, ended by a null pointer. Returns an exit code. */
typedef int mu_tool_function(struct mu_tool *tool, int argc, char **argv);

struct mu_tool_command {
    const char *name;    /* "status", "resource start", ... */
    const char *aliases; /* Other words for the last one, or null. */
    mu_tool_function *run;
    const char *synopsis; /* Its arguments; see command.def. */
    const char *summary; /* One line. */
    const char *details; /* Paragraphs and examples, or null. */
    const struct mu_tool_option *options; /* Or null. */
    const char *const *hints; /* Pairs: an option of another tool, and ours. */
    int first_value;     /* From this argument on (1 is the first), "-x" is a value
                            and not an unknown option; 0: never. */
    bool is_statement;   /* Of the crm language: 'argv' begins with its keyword. */
    bool takes_command_line; /* Nothing after "--" is parsed. */
    bool is_stream;      /* With --format json it prints a sequence of documents. */
    int words_min;       /* So many words must follow, */
    int words_max;       /* and so many may. */
    const char *needs;   /* What is said to others; null: that a word is none of
                            this command. */
    const char *datum;   /* Handed to 'run' in the tool, or null. */
    bool has_no_preview; /* It changes files, and no cluster: --dry-run is refused. */
    bool is_read_only;   /* It changes nothing, so it needs no --dry-run. */
    const char *ignored; /* Common options without effect, or null; see command.def. */
};

/* Says "PROGRAM COMMAND: THING: REASON; NEXT" and returns FAILED. 'format' is
 * the whole sentence. */
MU_PRINTF(2, 3)
int mu_tool_fail(const struct mu_tool *tool, const char *format, ...);

/* As above for words that make no sense: adds where help is. */
MU_PRINTF(2, 3)
int mu_tool_usage(const struct mu_tool *tool, const char *format, ...);

/* As mu_tool_fail() or, if 'code' is USAGE, as mu_tool_usage(), for an invalid value of 'field':
 * an option or a parameter, or null if unknown. Returns 'code'. */
MU_PRINTF(4, 5)
int mu_tool_reject(const struct mu_tool *tool, enum mu_tool_exit code, const char *field,
                   const char *format, ...);

/* Says what mu_errbuf holds, with its position if it has one. */
int mu_tool_fail_errbuf(const struct mu_tool *tool, const char *thing,
                        const struct mu_errbuf *err);

/* A remark for people on standard error; nothing with -q or JSON. */
MU_PRINTF(2, 3)
void mu_tool_say(const struct mu_tool *tool, const char *format, ...);

/* A warning: one line on standard error, whatever the format. */
MU_PRINTF(2, 3)
void mu_tool_warn(const struct mu_tool *tool, const char *format, ...);

/* Says what of 'thing' was left out or has no effect, as it was found: the first
 * ones, and how many more there are. */
void mu_tool_warn_all(const struct mu_tool *tool, const char *thing,
                      const char *const *warnings, size_t count);

/* Prints 'answer', whose reference is taken, if it is to be JSON. Returns false
 * when it is the caller's to tell people. */
bool mu_tool_answer(const struct mu_tool *tool, json_t *answer);

/* How a command answers. */
struct mu_tool_voice {
    bool is_json, is_quiet, is_waiting;
};

/* What comes next is only a means: nothing is said of it, and nobody waits for it.
 * Returns what mu_tool_speak() takes afterwards. */
struct mu_tool_voice mu_tool_hush(struct mu_tool *tool);
void mu_tool_speak(struct mu_tool *tool, struct mu_tool_voice voice);

/* Prints 'answer' as JSON and a newline. */
void mu_tool_print_json(const json_t *answer);

/* Asks a question that takes yes or no. Yes with --yes; no when standard
 * input is no terminal. */
bool mu_tool_ask(const struct mu_tool *tool, const char *question);

/* Returns the word of 'words' (ended by null) nearest to 'word', or null when
 * none is near. */
const char *mu_tool_nearest(const char *word, const char *const *words);

/* Reads a whole file, "-" for standard input, onto the tool's arena; it is
 * NUL-terminated. 0 or negative errno. */
MU_NODISCARD int mu_tool_read_file(struct mu_tool *tool, const char *path,
                                   char **ret_text, size_t *ret_size);

/* The same for a text that people or other systems wrote: it comes as UTF-8, see
 * base/encoding.h; a bzip2 file is decompressed.
 * Says itself what is wrong. Returns an exit code. */
MU_NODISCARD int mu_tool_read_text(struct mu_tool *tool, const char *path,
                                   char **ret_text, size_t *ret_size);

/* Puts 'text' into 'path' in one step: a new file beside it, renamed. A link
 * stays one, and the file keeps its owner and mode. 0 or negative errno. */
MU_NODISCARD int mu_tool_write_file(const char *path, const char *text,
                                    size_t size);

/* The same into the file itself, for callers who have it open while it is
 * changed. Room for it is there before anything is lost. */
MU_NODISCARD int mu_tool_write_over(const char *path, const char *text,
                                    size_t size);

/* Looks at the environment and the terminal: width, colour, symbols. */
void mu_tool_look(struct mu_tool *tool);

/* Wall clock in milliseconds since 1970. */
int64_t mu_tool_now_ms(void);

/* The bytes of a string, without its NUL. */
static inline struct mu_span
mu_tool_span(const char *text, size_t size)
{
    return (struct mu_span){(const unsigned char *)text, size};
}

/* Returns --timeout, or 'default_ms' if it was not given. */
static inline int64_t
mu_tool_timeout_ms(const struct mu_tool *tool, int64_t default_ms)
{
    return tool->timeout_ms >= 0 ? tool->timeout_ms : default_ms;
}

/* As mu_tool_write_file(), but reports the error. Returns an exit code. */
MU_NODISCARD int mu_tool_save(const struct mu_tool *tool, const char *path, const char *text,
                              size_t size);

/* Returns a duration as mu_time_span() formats it. */
static inline const char *
mu_tool_format_span(struct mu_arena *arena, int64_t ms)
{
    char *text = mu_arena_new(arena, char, MU_TIME_SIZE);

    mu_time_span(ms, text);
    return text;
}

/* Returns whether 'argument' is exactly one of the space-separated 'keywords'. */
bool mu_tool_is_one_of(const char *argument, const char *keywords);

#endif /* MU_TOOLS_COMMON_TOOL_H */
