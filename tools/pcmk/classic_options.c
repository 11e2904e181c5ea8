/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic options: what a call of crm_mon, or of crm's status, asks for. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "model/names.h"
#include "tools/pcmk/classic.h"
#include "tools/pcmk/dialect.h"

enum { INTERVAL_MS_DEFAULT = 5000, INTERVAL_MS_MIN = 1000 };

enum {
    DEFAULT_PARTS = MU_CLASSIC_SUMMARY | MU_CLASSIC_NODES |
                    MU_CLASSIC_RESOURCES | MU_CLASSIC_FAILURES |
                    MU_CLASSIC_FENCING_FAILED | MU_CLASSIC_FENCING_PENDING
};

struct option {
    const char *name; /* Without dashes. */
    char letter;      /* 0: none. */
    enum { WITHOUT, WITH, MAYBE } value;
};

/* In the order of crm_mon's help. */
static const struct option options[] = {
    {"help", '?', WITHOUT},
    {"help-all", 0, WITHOUT},
    {"version", '$', WITHOUT},
    {"verbose", 'V', WITHOUT},
    {"quiet", 'Q', WITHOUT},
    {"output-as", 0, WITH},
    {"output-to", 0, WITH},
    {"html-cgi", 0, WITHOUT},
    {"html-stylesheet", 0, WITH},
    {"html-title", 0, WITH},
    {"include", 'I', WITH},
    {"exclude", 'U', WITH},
    {"node", 0, WITH},
    {"resource", 0, WITH},
    {"group-by-node", 'n', WITHOUT},
    {"inactive", 'r', WITHOUT},
    {"failcounts", 'f', WITHOUT},
    {"operations", 'o', WITHOUT},
    {"timing-details", 't', WITHOUT},
    {"tickets", 'c', WITHOUT},
    {"fence-history", 'm', MAYBE},
    {"neg-locations", 'L', MAYBE},
    {"show-node-attributes", 'A', WITHOUT},
    {"hide-headers", 'D', WITHOUT},
    {"show-detail", 'R', WITHOUT},
    {"show-description", 0, WITHOUT},
    {"brief", 'b', WITHOUT},
    {"pending", 'j', WITHOUT},
    {"simple-status", 's', WITHOUT},
    {"interval", 'i', WITH},
    {"one-shot", '1', WITHOUT},
    {"daemonize", 'd', WITHOUT},
    {"pid-file", 'p', WITH},
    {"as-html", 'h', WITH},
    {"as-xml", 'X', WITHOUT},
    {"disable-ncurses", 'N', WITHOUT},
    {"web-cgi", 'w', WITHOUT},
    {"external-agent", 'E', WITH},
    {"external-recipient", 'e', WITH},
    {"watch-fencing", 'W', WITHOUT},
    {"text-fancy", 0, WITHOUT},
};

static const struct {
    const char *name;
    unsigned parts;
} sections[] = {
    {"attributes", MU_CLASSIC_ATTRIBUTES},
    {"bans", MU_CLASSIC_BANS},
    {"counts", MU_CLASSIC_COUNTS},
    {"dc", MU_CLASSIC_DC},
    {"failcounts", MU_CLASSIC_FAILCOUNTS},
    {"failures", MU_CLASSIC_FAILURES},
    {"fencing", MU_CLASSIC_FENCING},
    {"fencing-failed", MU_CLASSIC_FENCING_FAILED},
    {"fencing-pending", MU_CLASSIC_FENCING_PENDING},
    {"fencing-succeeded", MU_CLASSIC_FENCING_DONE},
    {"maint-mode", MU_CLASSIC_MAINTENANCE},
    {"nodes", MU_CLASSIC_NODES},
    {"operations", MU_CLASSIC_OPERATIONS},
    {"options", MU_CLASSIC_OPTIONS},
    {"resources", MU_CLASSIC_RESOURCES},
    {"stack", MU_CLASSIC_STACK},
    {"summary", MU_CLASSIC_SUMMARY},
    {"tickets", MU_CLASSIC_TICKETS},
    {"times", MU_CLASSIC_TIMES},
};

/* Words of crm's status, and letters they stand for. */
static const struct {
    const char *word;
    const char *letters;
} words[] = {
    {"bynode", "n"},     {"inactive", "r"}, {"ops", "o"},       {"timing", "t"},
    {"failcounts", "f"}, {"verbose", "V"},  {"quiet", "Q"},     {"xml", "X"},
    {"simple", "s"},     {"tickets", "c"},  {"noheaders", "D"}, {"detail", "R"},
    {"brief", "b"},      {"full", "ncrft"},
};

static void
begin(struct mu_classic_call *call)
{
    *call = (struct mu_classic_call){.interval_ms = INTERVAL_MS_DEFAULT,
                                     .is_repeated = true};
}

/* Notes sections to add or to remove. They are applied once the format is known,
 * because that decides what "all" and "default" mean. */
static void
choose(struct mu_arena *arena, struct mu_classic_call *call, const char *how,
       const char *list)
{
    *mu_vec_add(arena, &call->choices) = (struct mu_pair){how, list};
}

static unsigned
all_parts(const struct mu_classic_call *call)
{
    return call->is_xml || call->is_html ? MU_CLASSIC_ALL
                                         : MU_CLASSIC_ALL & ~MU_CLASSIC_OPTIONS;
}

static unsigned
default_parts(const struct mu_classic_call *call)
{
    return call->is_xml ? MU_CLASSIC_ALL : DEFAULT_PARTS;
}

/* Returns false for an unknown section. */
static bool
section_apply(struct mu_classic_call *call, const char *name, bool is_including)
{
    struct mu_classic_view *view = &call->view;

    if (strcmp(name, "all") == 0 || strcmp(name, "none") == 0) {
        view->parts = (*name == 'a') == is_including ? all_parts(call) : 0;
        return true;
    }
    if (is_including && mu_names_is_among(name, "default defaults")) {
        view->parts |= default_parts(call);
        return true;
    }
    if (is_including && strncmp(name, "bans", 4) == 0) {
        view->ban_prefix = name[4] == ':' ? name + 5 : NULL;
        name = "bans";
    }
    for (size_t i = 0; i < sizeof(sections) / sizeof(sections[0]); i++) {
        if (mu_text_casecmp(sections[i].name, name) == 0) {
            view->parts = is_including ? view->parts | sections[i].parts
                                       : view->parts & ~sections[i].parts;
            return true;
        }
    }
    return false;
}

static void
choices_apply(struct mu_arena *arena, struct mu_classic_call *call)
{
    call->view.parts = default_parts(call) & ~(call->is_quiet ? MU_CLASSIC_TIMES : 0U);
    for (size_t i = 0; i < call->choices.count && !call->trouble; i++) {
        const struct mu_pair *choice = &call->choices.items[i];
        bool is_including = strcmp(choice->name, "include") == 0;

        for (const char *list = choice->value; *list && !call->trouble;) {
            size_t length = strcspn(list, ",");

            if (!section_apply(call, mu_arena_strndup(arena, list, length), is_including)) {
                call->trouble = mu_text_make(
                    arena,
                    "--%s options: all, attributes, bans%s, counts, dc, %sfailcounts, "
                    "failures, fencing, fencing-failed, fencing-pending, "
                    "fencing-succeeded, maint-mode, nodes, none, operations, options, "
                    "resources, stack, summary, tickets, times",
                    choice->name, is_including ? "[:PREFIX]" : "",
                    is_including ? "default, " : "");
            }
            list += length + (list[length] == ',' ? 1 : 0);
        }
    }
}

static void
fence_level(struct mu_arena *arena, struct mu_classic_call *call, const char *value)
{
    int64_t level = 2;

    if (value && (mu_text_parse_int64(value, &level) || level > 3)) {
        call->trouble = "Fence history must be 0-3";
    }
    choose(arena, call, "exclude", "fencing");
    if (level > 0) {
        choose(arena, call, "include",
               level == 1 ? "fencing-failed,fencing-pending" : "fencing");
    }
}

/* Handles a letter that stands for sections; returns false for any other. */
static bool
take_section(struct mu_arena *arena, struct mu_classic_call *call, char letter,
             const char *value)
{
    static const char *const lists[] = {
        ['f'] = "failcounts", ['o'] = "failcounts,operations", ['t'] = "operations",
        ['c'] = "tickets",    ['A'] = "attributes",            ['z'] = NULL};

    call->view.has_timing |= letter == 't';
    if (letter == 'L') {
        choose(arena, call, "include", value ? mu_text_make(arena, "bans:%s", value) : "bans");
    } else if (letter == 'm') {
        fence_level(arena, call, value);
    } else if (letter == 'D') {
        choose(arena, call, "exclude", "summary");
    } else if (letter > 0 && letter <= 'z' && lists[(size_t)letter]) {
        choose(arena, call, "include", lists[(size_t)letter]);
    } else {
        return false;
    }
    return true;
}

/* Options without a value. */
static void
take_letter(struct mu_arena *arena, struct mu_classic_call *call, char letter,
            const char *value)
{
    struct mu_classic_view *view = &call->view;

    if (take_section(arena, call, letter, value)) {
        return;
    }
    switch (letter) {
    case '1':
        call->is_repeated = false;
        break;
    case 'r':
        view->has_inactive = true;
        break;
    case 'n':
        view->is_by_node = true;
        break;
    case 'b':
        view->is_brief = true;
        break;
    case 'Q':
        call->is_quiet = true;
        break;
    case 'R':
        view->is_detailed = true;
        view->has_implicit = true;
        view->has_failure_details = true;
        break;
    case 's':
        call->is_line = true;
        call->is_repeated = false;
        break;
    case 'X':
        call->is_xml = true;
        call->is_html = false;
        view->is_legacy_xml = true;
        break;
    case '$':
        call->is_version = true;
        break;
    case '?':
        call->is_help = true;
        break;
    case 'd':
        call->is_kept = true;
        break;
    case 'w':
        call->is_html = true;
        call->is_xml = false;
        call->has_cgi_head = true;
        break;
    case 'W':
        call->trouble = "-W is not supported; to process events, use \"muster "
                        "events --follow\"";
        break;
    default:
        break; /* -V, -j, -N change nothing here. */
    }
}

static void
take_name(struct mu_arena *arena, struct mu_classic_call *call,
          const char *name, const char *value)
{
    const struct option *one = NULL;

    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        if (strcmp(options[i].name, name) == 0) {
            one = &options[i];
        }
    }
    if (!one) {
        call->trouble =
            mu_text_make(arena, "Unknown option --%s", name);
    } else if (mu_pcmk_dialect_refuses_option("crm_mon", name)) {
        call->trouble = mu_text_make(arena, MU_PCMK_DIALECT_REFUSAL, name);
    } else if (one->value == WITH && !value) {
        call->trouble = mu_text_make(arena, "Missing argument for --%s", name);
    } else if (strcmp(name, "output-as") == 0) {
        call->is_xml = strcmp(value, "xml") == 0;
        call->is_html = strcmp(value, "html") == 0;
        if (!call->is_xml && !call->is_html && strcmp(value, "text") != 0 &&
                   strcmp(value, "console") != 0) {
            call->trouble =
                mu_text_make(arena,
                             "invalid value \"%s\" for --output-as: expected "
                             "console, text, html or xml",
                             value);
        }
    } else if (strcmp(name, "output-to") == 0) {
        call->output = strcmp(value, "-") == 0 ? NULL : value;
    } else if (strcmp(name, "include") == 0 || strcmp(name, "exclude") == 0) {
        choose(arena, call, one->name, value);
    } else if (strcmp(name, "node") == 0) {
        call->view.only_node = value;
    } else if (strcmp(name, "resource") == 0) {
        call->view.only_item = value;
    } else if (strcmp(name, "show-description") == 0) {
        call->view.has_descriptions = true;
    } else if (strcmp(name, "html-cgi") == 0) {
        call->has_cgi_head = true;
    } else if (strcmp(name, "html-title") == 0) {
        call->title = value;
    } else if (strcmp(name, "html-stylesheet") == 0) {
        call->style = value;
    } else if (strcmp(name, "help-all") == 0) {
        call->is_help = true;
    } else if (strcmp(name, "as-html") == 0) {
        call->is_html = true;
        call->is_xml = false;
        call->output = strcmp(value, "-") == 0 ? NULL : value;
    } else if (strcmp(name, "pid-file") == 0) {
        call->pid_file = value;
    } else if (strcmp(name, "external-agent") == 0) {
        call->observer = value;
    } else if (strcmp(name, "interval") == 0) {
        if (mu_text_parse_user_duration(value, &call->interval_ms) < 0) {
            call->trouble =
                mu_text_make(arena, "Invalid value for -i: %s", value);
        }
        call->interval_ms = call->interval_ms < INTERVAL_MS_MIN
                                ? INTERVAL_MS_MIN
                                : call->interval_ms;
    } else {
        take_letter(arena, call, one->letter, value);
    }
}

static const struct option *
find_letter(char letter)
{
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        if (options[i].letter == letter && letter != 0) {
            return &options[i];
        }
    }
    return NULL;
}

static void
finish(struct mu_arena *arena, struct mu_classic_call *call)
{
    if (call->is_xml) {
        call->is_repeated = false;
    }
    call->is_parsed = !call->trouble;
    choices_apply(arena, call);
    if ((call->has_cgi_head || call->title || call->style) && !call->is_html) {
        call->trouble = "the --html-* options require --output-as=html";
    }
    if (call->trouble || !call->is_kept) {
        return;
    }
    if (call->observer) {
        call->trouble = "-E is not supported; to process events, use \"muster "
                        "events --follow\"";
    } else if (!call->output) {
        call->trouble = "-d requires --output-to=FILE";
    } else if (call->is_xml) {
        call->trouble = "-d supports only text and HTML output; for XML, run "
                        "crm_mon without -d";
    }
}

void
mu_classic_options_read(struct mu_arena *arena, int argc,
                        const char *const *argv, struct mu_classic_call *call)
{
    begin(call);
    for (int i = 0; i < argc && !call->trouble; i++) {
        const char *word = argv[i];

        if (word[0] != '-' || word[1] == '\0') {
            call->trouble =
                mu_text_make(arena, "unknown crm_mon option \"%s\"", word);
            break;
        }
        if (word[1] == '-') {
            const char *equals = strchr(word, '=');
            size_t length =
                equals ? (size_t)(equals - word) - 2 : strlen(word) - 2;
            const char *name = mu_arena_strndup(arena, word + 2, length);
            const char *value = equals ? equals + 1 : NULL;

            for (size_t j = 0; j < sizeof(options) / sizeof(options[0]); j++) {
                if (options[j].value != WITHOUT && !value && i + 1 < argc &&
                    (options[j].value == WITH || argv[i + 1][0] != '-') &&
                    strcmp(options[j].name, name) == 0) {
                    value = argv[++i];
                }
            }
            take_name(arena, call, name, value);
            continue;
        }
        for (const char *at = word + 1; *at && !call->trouble; at++) {
            const struct option *one = find_letter(*at);

            if (*at == 'h' && mu_pcmk_dialect_is_forced_v3()) {
                call->is_help = true; /* Pacemaker 3 has no --as-html. */
                return;
            }
            if (one && one->value != WITHOUT) {
                const char *value = at[1] ? at + 1 : NULL;

                if (!value && i + 1 < argc &&
                    (one->value == WITH || argv[i + 1][0] != '-')) {
                    value = argv[++i];
                }
                take_name(arena, call, one->name, value);
                if (!value && one->value == WITH) {
                    call->trouble = mu_text_make(arena, "Missing argument for -%c", *at);
                }
                break;
            }
            if (!one) {
                call->trouble =
                    mu_text_make(arena, "Unknown option -%c", *at);
                break;
            }
            take_name(arena, call, one->name, NULL);
        }
    }
    finish(arena, call);
}

void
mu_classic_options_read_words(struct mu_arena *arena, int argc,
                              const char *const *argv,
                              struct mu_classic_call *call)
{
    begin(call);
    call->view.has_inactive = true;
    for (int i = 0; i < argc && !call->trouble; i++) {
        const char *letters = NULL;

        for (size_t j = 0; j < sizeof(words) / sizeof(words[0]); j++) {
            if (strcmp(words[j].word, argv[i]) == 0) {
                letters = words[j].letters;
            }
        }
        if (!letters && argv[i][0] == '-' && argv[i][1] != '-') {
            letters = argv[i] + 1;
        }
        if (!letters) {
            call->trouble = mu_text_make(
                arena,
                "unexpected argument \"%s\": expected bynode, inactive, ops, "
                "timing, failcounts, verbose, quiet, xml, simple, tickets, "
                "noheaders, detail, brief or full",
                argv[i]);
        }
        for (; letters && *letters; letters++) {
            if (!find_letter(*letters)) {
                call->trouble =
                    mu_text_make(arena, "unknown option \"-%c\"", *letters);
                break;
            }
            take_letter(arena, call, *letters, NULL);
        }
    }
    finish(arena, call);
    if (call->is_kept) {
        call->trouble = "-d is not supported by status; use \"crm_mon -d\"";
    }
    call->is_repeated = false;
}
