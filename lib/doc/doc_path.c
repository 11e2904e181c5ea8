/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "doc/doc_path.h"

#include <errno.h>
#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <libxml/xpathInternals.h>
#include <string.h>

#include "doc/doc_pattern.h"
#include "doc/doc_private.h"

enum {
    PATH_SIZE_MAX = 16384,
    STEPS_MAX = 50000000, /* Of one evaluation: a second or so. */
    FRUGAL_STEPS_MIN = 200000,
    FRUGAL_STEPS_PER_ELEMENT = 500,
};

/* How libxml2 reports an error; the type changed with its version. */
#if LIBXML_VERSION >= 21200
typedef const xmlError error_type;
#else
typedef xmlError error_type;
#endif

/* It is told where the path is not understood, by the caller. */
static void
silence(void *context, error_type *error)
{
    (void)context;
    (void)error;
}

static xmlNode *
next_element(xmlNode *node)
{
    xmlNode *next = node->children;

    for (;;) {
        while (!next && node) {
            next = node->next;
            node = next ? node : node->parent;
        }
        if (!next || next->type == XML_ELEMENT_NODE) {
            return next;
        }
        node = next;
        next = node->next;
    }
}

/* Returns the document as libxml2 has it, each element with ours behind it; or
 * null. */
static xmlDoc *
tree_make(const struct mu_doc *doc, struct mu_arena *arena)
{
    const struct mu_doc_element *own = mu_doc_root(doc);
    struct mu_text_buffer text;
    xmlNode *node;
    xmlDoc *tree;

    mu_text_buffer_init(&text, arena);
    mu_doc_write_line(own, &text);
    tree = xmlReadMemory(text.data, (int)text.length, NULL, NULL,
                         XML_PARSE_NONET | XML_PARSE_NOERROR |
                             XML_PARSE_NOWARNING | XML_PARSE_HUGE);
    for (node = tree ? xmlDocGetRootElement(tree) : NULL; node && own;
         node = next_element(node)) {
        node->_private = (void *)(uintptr_t)own;
        own = mu_doc_walk(own, mu_doc_root(doc));
    }
    return tree;
}

/* An attribute stands for its element, the document for its root. */
static void
take(struct mu_arena *arena, const xmlNodeSet *nodes, const xmlDoc *tree,
     struct mu_doc_path *found)
{
    size_t count = nodes ? (size_t)nodes->nodeNr : 0;

    found->items =
        mu_arena_new(arena, const struct mu_doc_element *, count + 1);
    for (size_t i = 0; i < count; i++) {
        const xmlNode *node = nodes->nodeTab[i];
        const struct mu_doc_element *own = NULL;

        if (node->type == XML_ATTRIBUTE_NODE || node->type == XML_TEXT_NODE) {
            node = node->parent;
        } else if (node->type == XML_DOCUMENT_NODE) {
            node = xmlDocGetRootElement(tree);
        }
        own = node && node->type == XML_ELEMENT_NODE ? node->_private : NULL;
        if (own &&
            (found->count == 0 || found->items[found->count - 1] != own)) {
            found->items[found->count++] = own;
        }
    }
}

static xmlDoc *
tree_get(struct mu_doc_path_finder *finder, struct mu_arena *arena)
{
    if (!finder->tree) {
        finder->tree = tree_make(finder->doc, arena);
    }
    return finder->tree;
}

static unsigned long
steps_limit(const struct mu_doc_path_finder *finder)
{
    const struct mu_doc_element *root = mu_doc_root(finder->doc);
    unsigned long steps = finder->is_frugal ? FRUGAL_STEPS_MIN : STEPS_MAX;

    for (const struct mu_doc_element *one = root; one && steps < STEPS_MAX;
         one = mu_doc_walk(one, root)) {
        steps += FRUGAL_STEPS_PER_ELEMENT;
    }
    return steps;
}

static int
xpath_run(struct mu_doc_path_finder *finder, const char *path, struct mu_arena *arena,
          struct mu_doc_path *ret_found, struct mu_errbuf *err)
{
    xmlDoc *tree = strlen(path) <= PATH_SIZE_MAX ? tree_get(finder, arena) : NULL;
    xmlXPathContext *context = tree ? xmlXPathNewContext(tree) : NULL;
    xmlXPathObject *object = NULL;
    int error = -EBADMSG;
    int at = 0;

    *ret_found = (struct mu_doc_path){.count = 0};
    if (context) {
        context->error = silence;
        context->opLimit = steps_limit(finder);
        object = xmlXPathEval((const xmlChar *)path, context);
        at = context->lastError.int1;
    }
    if (object && object->type == XPATH_NODESET) {
        xmlXPathNodeSetSort(object->nodesetval);
        take(arena, object->nodesetval, tree, ret_found);
        error = 0;
    } else if (object) {
        mu_errbuf_set(err,
                      "XPath \"%.80s\": character 1: the expression returns a "
                      "value instead of elements",
                      path);
    } else if (context && context->opCount >= context->opLimit) {
        error = finder->is_frugal ? -E2BIG : error;
        mu_errbuf_set(err,
                      "cannot evaluate XPath \"%.80s\": it needs more than %lu steps; simplify "
                      "the expression",
                      path, context->opLimit);
    } else {
        mu_errbuf_set(err,
                      "XPath \"%.80s\": syntax error at character %d "
                      "(\"%.20s\")",
                      path, at + 1,
                      at >= 0 && (size_t)at < strlen(path) ? path + at : "");
    }
    xmlXPathFreeObject(object);
    xmlXPathFreeContext(context);
    return error;
}

int
mu_doc_path_finder_run(struct mu_doc_path_finder *finder, const char *path,
                       struct mu_arena *arena, struct mu_doc_path *ret_found,
                       struct mu_errbuf *err)
{
    struct mu_doc_pattern pattern;

    if (!mu_doc_pattern_supports_doc(finder->doc) || !mu_doc_pattern_parse(arena, path, &pattern)) {
        return xpath_run(finder, path, arena, ret_found, err);
    }
    *ret_found = mu_doc_pattern_find_elements(arena, &pattern, finder->doc);
    return 0;
}

void
mu_doc_path_finder_done(struct mu_doc_path_finder *finder)
{
    xmlFreeDoc(finder->tree);
    finder->tree = NULL;
}

int
mu_doc_path_find(const struct mu_doc *doc, const char *path,
                 struct mu_arena *arena, struct mu_doc_path *ret_found,
                 struct mu_errbuf *err)
{
    struct mu_doc_path_finder finder = {.doc = doc};
    int error = mu_doc_path_finder_run(&finder, path, arena, ret_found, err);

    mu_doc_path_finder_done(&finder);
    return error;
}
