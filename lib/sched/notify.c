/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/notify.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "sched/action.h"
#include "sched/bundle.h"
#include "sched/explain.h"
#include "sched/order.h"

/* Around each verb of a clone. */
struct mu_notify_data {
    enum mu_verb verb;
    struct mu_sched_action *pre;
    struct mu_sched_action *pre_done;
    struct mu_sched_action *post;
    struct mu_sched_action *post_done;
};

static struct mu_sched_action *
point_make(struct mu_sched *sched, struct mu_sched_resource *resource,
           const struct mu_sched_action *about, enum mu_notify_when when)
{
    struct mu_sched_action *point =
        mu_action_get_pseudo(sched, resource, mu_key_notify(when, about->verb),
                             !mu_action_has(about, MU_FLAG_OPTIONAL));

    if (when == MU_NOTIFY_POST || when == MU_NOTIFY_CONFIRMED_POST) {
        point->priority = MU_SCORE_INFINITY;
        if (!mu_action_has(about, MU_FLAG_RUNNABLE)) {
            point->flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
        }
    }
    return point;
}

static struct mu_notify_data *
points_make(struct mu_sched *sched, struct mu_sched_resource *resource,
            enum mu_verb verb, struct mu_sched_action *action,
            struct mu_sched_action *complete)
{
    struct mu_notify_data *data =
        mu_arena_new(sched->arena, struct mu_notify_data, 1);

    data->verb = verb;
    if (action) {
        data->pre = point_make(sched, resource, action, MU_NOTIFY_PRE);
        data->pre_done =
            point_make(sched, resource, action, MU_NOTIFY_CONFIRMED_PRE);
        (void)mu_order_edge(sched, data->pre, data->pre_done, MU_ORDER_ORDERED);
        (void)mu_order_edge(sched, data->pre_done, action, MU_ORDER_ORDERED);
    }
    if (complete) {
        data->post = point_make(sched, resource, complete, MU_NOTIFY_POST);
        data->post_done =
            point_make(sched, resource, complete, MU_NOTIFY_CONFIRMED_POST);
        (void)mu_order_edge(sched, complete, data->post,
                            MU_ORDER_FIRST_IMPLIES_THEN);
        (void)mu_order_edge(sched, data->post, data->post_done,
                            MU_ORDER_FIRST_IMPLIES_THEN);
    }
    if (action && complete) {
        (void)mu_order_edge(sched, data->pre_done, data->post,
                            MU_ORDER_ORDERED);
    }
    return data;
}

static void
after(struct mu_sched *sched, const struct mu_notify_data *first,
      const struct mu_notify_data *then)
{
    (void)mu_order_edge(sched, first->post_done, then->pre, MU_ORDER_ORDERED);
}

void
mu_notify_clone_act(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    static const struct {
        enum mu_verb verb;
        size_t place;
    } kinds[] = {
        {MU_VERB_START, offsetof(struct mu_sched_resource, notify_start)},
        {MU_VERB_STOP, offsetof(struct mu_sched_resource, notify_stop)},
        {MU_VERB_PROMOTE, offsetof(struct mu_sched_resource, notify_promote)},
        {MU_VERB_DEMOTE, offsetof(struct mu_sched_resource, notify_demote)},
    };

    if (!clone->traits->is_notify) {
        return;
    }
    for (unsigned i = 0; i < (clone->traits->is_promotable ? 4U : 2U); i++) {
        struct mu_notify_data *data = points_make(
            sched, clone, kinds[i].verb,
            mu_action_find(clone, mu_key(kinds[i].verb), MU_STATE_NONE),
            mu_action_find(clone, mu_key(mu_action_done_verb(kinds[i].verb)),
                           MU_STATE_NONE));

        memcpy((char *)clone + kinds[i].place, &data, sizeof(data));
    }
    after(sched, clone->notify_stop, clone->notify_start);
    if (clone->traits->is_promotable) {
        after(sched, clone->notify_stop, clone->notify_promote);
        after(sched, clone->notify_start, clone->notify_promote);
        after(sched, clone->notify_demote, clone->notify_promote);
        after(sched, clone->notify_demote, clone->notify_start);
        after(sched, clone->notify_demote, clone->notify_stop);
    }
}

/* A notification of the plan before, and who hears it. */
struct hearing {
    const struct mu_status_notice *notice;
    struct mu_sched_resource *resource;
    bool is_there; /* It is still active there, and can hear. */
    bool is_taken; /* The new plan knows of it. */
};

struct hearings {
    struct hearing *items;
    uint32_t count;
};

/* Tells whether 'notice' belongs to what is being told. One that follows
 * something that is still to be done, or to be done again, does not: the new
 * plan makes its own. */
static bool
is_due(const struct mu_status_notice *notice)
{
    return notice->op_id != 0 || !notice->is_post || *notice->news;
}

/* Its monitor found it not running, or got no answer: it is stopped, and is not
 * told of anything before. An agent that asks such a service would wait until
 * its time is up, and the promotion elsewhere with it. */
static bool
is_down(const struct mu_sched_resource *resource)
{
    const struct mu_status_op *failed = resource->failed_op;

    return resource->is_failed && !resource->is_demote_on_fail && failed &&
           failed->task == MU_OP_TASK_MONITOR &&
           (failed->status == MU_OP_STATUS_TIMEOUT ||
            failed->rc == MU_RC_NOT_RUNNING);
}

/* Finds out who hears 'notice'; null: nobody who is known. */
static struct mu_sched_resource *
hearer_find(const struct mu_sched *sched, const struct mu_status_notice *notice,
            bool *ret_is_there)
{
    const struct mu_sched_node *node = &sched->nodes[notice->node];
    uint32_t config;

    *ret_is_there = true;
    for (size_t i = 0; i < node->running.count; i++) {
        if (strcmp(node->running.items[i]->name, notice->resource) == 0) {
            *ret_is_there = !is_down(node->running.items[i]);
            return node->running.items[i];
        }
    }
    *ret_is_there = false;
    config = mu_config_find_primitive(sched->config, notice->resource);
    return config == MU_CONFIG_NONE ? NULL : sched->by_config[config];
}

static struct hearings
hearings_make(struct mu_sched *sched)
{
    const struct mu_status *status = sched->status;
    struct hearings hearings = {
        mu_arena_new(sched->arena, struct hearing, status->notices_count + 1),
        0};

    for (uint32_t i = 0; i < status->notices_count; i++) {
        struct hearing *hearing = &hearings.items[hearings.count];

        if (status->notices[i].node < sched->nodes_count &&
            is_due(&status->notices[i])) {
            hearing->notice = &status->notices[i];
            hearing->resource =
                hearer_find(sched, hearing->notice, &hearing->is_there);
            hearings.count += hearing->resource != NULL;
        }
    }
    return hearings;
}

/* Somebody does something, or is something, somewhere. */
struct mu_news_entry {
    const char *id;
    const char *node; /* Null: nowhere. */
    bool has_begun;   /* Too late to tell of it before. */
    bool has_ended;
};

enum mu_news_list { /* The first four are about what is done. */
                    MU_NEWS_STOP,
                    MU_NEWS_START,
                    MU_NEWS_DEMOTE,
                    MU_NEWS_PROMOTE,
                    MU_NEWS_ACTIVE,
                    MU_NEWS_UNPROMOTED,
                    MU_NEWS_PROMOTED,
                    MU_NEWS_INACTIVE,
                    MU_NEWS_LISTS_COUNT,
};

struct mu_news {
    struct mu_sched *sched;
    struct mu_sched_resource *clone;
    MU_VEC(struct mu_news_entry) lists[MU_NEWS_LISTS_COUNT];
    const struct mu_pair *meta; /* What agents are told, as variables. */
    uint32_t meta_count;
};

/* What was told after the same change to the same clone. */
static bool
is_same_round(const struct hearing *one, const struct hearing *other)
{
    return one->notice->is_post && other->notice->is_post &&
           mu_state_top(one->resource) == mu_state_top(other->resource) &&
           strcmp(one->notice->task, other->notice->task) == 0 &&
           strcmp(one->notice->about, other->notice->about) == 0;
}

/* Whether the first of those who are to hear of something done has been told.
 */
static bool
is_round_begun(const struct hearings *hearings, const struct hearing *hearing)
{
    return MU_ANY(item, hearings->items, hearings->count,
                  item->notice->op_id != 0 && is_same_round(item, hearing));
}

/* What each of the first lists is about. */
static const enum mu_verb verbs[] = {
    [MU_NEWS_STOP] = MU_VERB_STOP,
    [MU_NEWS_START] = MU_VERB_START,
    [MU_NEWS_DEMOTE] = MU_VERB_DEMOTE,
    [MU_NEWS_PROMOTE] = MU_VERB_PROMOTE,
};

/* The list of those who do 'verb', or MU_NEWS_LISTS_COUNT. */
static enum mu_news_list
news_list_of(enum mu_verb verb)
{
    for (unsigned i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        if (verbs[i] == verb) {
            return (enum mu_news_list)i;
        }
    }
    return MU_NEWS_LISTS_COUNT;
}

/* What 'notice' is about, or MU_VERB_NONE. */
static enum mu_verb
news_verb_of(const struct mu_status_notice *notice)
{
    for (unsigned i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        if (strcmp(mu_action_verb_name(verbs[i]), notice->task) == 0) {
            return verbs[i];
        }
    }
    return MU_VERB_NONE;
}

static const char *
word_next(const char *text)
{
    text += strcspn(text, " ");
    return text + strspn(text, " ");
}

/* Instances of an anonymous clone have another number in each plan: what is
 * told of them is told of their nodes. */
static size_t
name_length(const struct mu_news *news, const char *id)
{
    const char *end = strpbrk(id, ":@");

    if (!end || (news->clone->is_unique && *end == ':')) {
        end = id + strcspn(id, "@");
    }
    return (size_t)(end - id);
}

static bool
is_same_name(const struct mu_news *news, const char *id, const char *other)
{
    size_t length = name_length(news, id);

    return length == name_length(news, other) && memcmp(id, other, length) == 0;
}

/* The instance of today that is active on a node that can be trusted, or null.
 */
static const struct mu_sched_resource *
instance_find(const struct mu_news *news, const char *id, const char *node)
{
    uint32_t index = mu_state_find_node(news->sched, node);
    const struct mu_sched_node *found = &news->sched->nodes[index];

    if (index == MU_STATE_NONE || !mu_state_is_well(found)) {
        return NULL;
    }
    for (size_t i = 0; i < found->running.count; i++) {
        if (mu_state_top(found->running.items[i]) == news->clone &&
            is_same_name(news, found->running.items[i]->id, id)) {
            return found->running.items[i];
        }
    }
    return NULL;
}

static struct mu_news_entry *
entry_find(const struct mu_news *news, enum mu_news_list list, const char *id,
           const char *node)
{
    return MU_FIND(entry, news->lists[list].items, news->lists[list].count,
                   entry->node && node && strcmp(entry->node, node) == 0 &&
                       is_same_name(news, entry->id, id));
}

/* Whether 'id' is what somebody is called who has just stopped. */
static bool
is_stopped(const struct mu_news *news, const char *id)
{
    return MU_ANY(entry, news->lists[MU_NEWS_STOP].items, news->lists[MU_NEWS_STOP].count,
                  entry->has_ended && strcmp(entry->id, id) == 0);
}

/* An instance like 'id' that is nowhere, and stands for one that has stopped;
 * or null. Groups in clones are the deepest: the recursion is three deep. */
static const struct mu_sched_resource *
/* NOLINTNEXTLINE(misc-no-recursion) */
idle_find(const struct mu_news *news, const struct mu_sched_resource *resource,
          const char *id)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        const struct mu_sched_resource *found =
            idle_find(news, resource->children[i], id);

        if (found) {
            return found;
        }
    }
    return resource->children_count == 0 && resource->running_on.count == 0 &&
                   is_same_name(news, resource->id, id) &&
                   !is_stopped(news, resource->id)
               ? resource
               : NULL;
}

static void
entry_add(struct mu_news *news, enum mu_news_list list, const char *id,
          const char *node)
{
    *mu_vec_add(news->sched->arena, &news->lists[list]) =
        (struct mu_news_entry){.id = id, .node = node};
}

/* Adds those that 'notice' is about: they are done, and it is to be told. */
static void
news_add_ended(struct mu_news *news, const struct mu_status_notice *notice)
{
    enum mu_news_list list = news_list_of(news_verb_of(notice));

    for (const char *word = notice->news; *word && list != MU_NEWS_LISTS_COUNT;
         word = word_next(word)) {
        size_t length = strcspn(word, "@");
        const char *id = mu_arena_strndup(news->sched->arena, word, length);
        const struct mu_sched_resource *instance;
        const char *node;

        if (word[length] != '@') {
            continue;
        }
        node = mu_arena_strndup(news->sched->arena, word + length + 1,
                                strcspn(word + length + 1, " "));
        instance = instance_find(news, id, node);
        if (!entry_find(news, list, id, node) &&
            (instance != NULL) == (list != MU_NEWS_STOP)) {
            instance = instance ? instance : idle_find(news, news->clone, id);
            entry_add(news, list, instance ? instance->id : id, node);
            entry_find(news, list, id, node)->has_begun = true;
            entry_find(news, list, id, node)->has_ended = true;
        }
    }
}

/* Groups in clones are the deepest: the recursion is three deep. */
static void
/* NOLINTNEXTLINE(misc-no-recursion) */
actions_collect(struct mu_news *news, const struct mu_sched_resource *resource)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        actions_collect(news, resource->children[i]);
    }
    if (resource->children_count > 0) {
        return;
    }
    for (const struct mu_sched_action *action = resource->actions; action;
         action = action->next) {
        enum mu_news_list list = news_list_of(action->verb);
        const struct mu_sched_node *node;
        struct mu_news_entry *entry;

        if (list == MU_NEWS_LISTS_COUNT || action->node == MU_STATE_NONE ||
            mu_action_has(action, MU_FLAG_OPTIONAL)) {
            continue;
        }
        node = &news->sched->nodes[action->node];
        if (!mu_action_has(action, MU_FLAG_RUNNABLE) &&
            !(list == MU_NEWS_STOP && node->is_unclean)) {
            continue;
        }
        entry = entry_find(news, list, resource->id, node->name);
        if (!entry) {
            entry_add(news, list, resource->id, node->name);
            entry = &news->lists[list].items[news->lists[list].count - 1];
        }
        entry->has_begun = action->in_flight != 0;
        entry->has_ended = false;
    }
}

/* Adds what the plan is to do. */
static void
news_add_actions(struct mu_news *news)
{
    actions_collect(news, news->clone);
}

/* The role of an instance before what has begun there. */
static enum mu_role
role_before(const struct mu_news *news,
            const struct mu_sched_resource *resource, const char *node)
{
    static const struct {
        enum mu_news_list list;
        enum mu_role before;
    } changes[] = {{MU_NEWS_START, MU_ROLE_STOPPED},
                   {MU_NEWS_DEMOTE, MU_ROLE_PROMOTED},
                   {MU_NEWS_PROMOTE, MU_ROLE_UNPROMOTED}};

    for (unsigned i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        const struct mu_news_entry *entry =
            entry_find(news, changes[i].list, resource->id, node);

        if (entry && entry->has_begun && resource->role > MU_ROLE_STOPPED) {
            return changes[i].before;
        }
    }
    return resource->role;
}

/* Groups in clones are the deepest: the recursion is three deep. */
static void
/* NOLINTNEXTLINE(misc-no-recursion) */
roles_collect(struct mu_news *news, const struct mu_sched_resource *resource)
{
    uint32_t index = mu_state_current_node(news->sched, resource);
    const char *node =
        index == MU_STATE_NONE ? NULL : news->sched->nodes[index].name;

    for (uint32_t i = 0; i < resource->children_count; i++) {
        roles_collect(news, resource->children[i]);
    }
    if (resource->children_count > 0) {
        return;
    }
    switch (role_before(news, resource, node)) {
    case MU_ROLE_STOPPED:
        if (!is_stopped(news, resource->id)) {
            entry_add(news, MU_NEWS_INACTIVE, resource->id, node);
        }
        break;
    case MU_ROLE_STARTED:
        entry_add(news, MU_NEWS_ACTIVE, resource->id, node);
        break;
    case MU_ROLE_UNPROMOTED:
        entry_add(news, MU_NEWS_UNPROMOTED, resource->id, node);
        entry_add(news, MU_NEWS_ACTIVE, resource->id, node);
        break;
    case MU_ROLE_PROMOTED:
        entry_add(news, MU_NEWS_PROMOTED, resource->id, node);
        entry_add(news, MU_NEWS_ACTIVE, resource->id, node);
        break;
    case MU_ROLE_UNKNOWN:
        break;
    }
}

/* What has just stopped was active before. */
static void
stopped_collect(struct mu_news *news)
{
    for (size_t i = 0; i < news->lists[MU_NEWS_STOP].count; i++) {
        struct mu_news_entry entry = news->lists[MU_NEWS_STOP].items[i];

        if (entry.has_ended) {
            entry_add(news, MU_NEWS_ACTIVE, entry.id, entry.node);
            if (news->clone->traits->is_promotable) {
                entry_add(news, MU_NEWS_UNPROMOTED, entry.id, entry.node);
            }
        }
    }
}

static int
entry_cmp(const void *a, const void *b)
{
    const struct mu_news_entry *left = a;
    const struct mu_news_entry *right = b;
    int order = strcmp(left->id, right->id);

    if (order == 0 && left->node && right->node) {
        order = strcmp(left->node, right->node);
    }
    return order;
}

static const char *
entries_text(const struct mu_news *news, enum mu_news_list list, bool is_nodes,
             bool is_open)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, news->sched->arena);
    for (size_t i = 0; i < news->lists[list].count; i++) {
        const struct mu_news_entry *entry = &news->lists[list].items[i];
        const char *word = is_nodes ? entry->node : entry->id;

        if (word && !(is_open && entry->has_begun)) {
            mu_text_buffer_add(&text, "%s%s", text.data ? " " : "", word);
        }
    }
    return text.data ? text.data : " ";
}

enum {
    SHIFT_MIN = 3,
    SHIFT_MAX = 12,
};

/* The table grows when one slot in sixteen or less is free. */
static uint32_t
shift_for(uint32_t count)
{
    uint32_t shift = SHIFT_MIN;

    while (shift < SHIFT_MAX && (1U << shift) <= count + count / 16) {
        shift++;
    }
    return shift;
}

static uint32_t
text_hash(const char *text)
{
    uint32_t hash = 5381;

    for (; *text; text++) {
        int32_t letter = (unsigned char)*text;

        letter -= letter > 127 ? 256 : 0; /* GLib's letters have a sign. */
        hash = hash * 33 + (uint32_t)letter;
    }
    return hash;
}

/* The prime below each power of two, from 8 on. */
static const uint32_t primes[SHIFT_MAX - SHIFT_MIN + 1] = {
    7, 13, 31, 61, 127, 251, 509, 1021, 2039, 4093};

/* Returns the indexes of all nodes, on the arena of 'sched'. */
static const uint32_t *
peer_order(const struct mu_sched *sched)
{
    uint32_t shift = shift_for(sched->nodes_count);
    uint32_t mask = (1U << shift) - 1;
    uint32_t *slots = mu_arena_new(sched->arena, uint32_t, (size_t)mask + 1);
    uint32_t *order =
        mu_arena_new(sched->arena, uint32_t, (size_t)sched->nodes_count + 1);
    uint32_t count = 0;

    if (sched->nodes_count > mask) { /* No cluster has so many. */
        for (uint32_t i = 0; i < sched->nodes_count; i++) {
            order[i] = i;
        }
        return order;
    }
    for (uint32_t i = 0; i <= mask; i++) {
        slots[i] = MU_STATE_NONE;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_status_node *status = sched->nodes[i].status;
        const char *id = status->id ? status->id : sched->nodes[i].name;
        uint32_t slot = text_hash(id) * 11 % primes[shift - SHIFT_MIN];

        for (uint32_t step = 1; slots[slot] != MU_STATE_NONE; step++) {
            slot = (slot + step) & mask;
        }
        slots[slot] = i;
    }
    for (uint32_t i = mask + 1; i > 0; i--) {
        if (slots[i - 1] != MU_STATE_NONE) {
            order[count++] = slots[i - 1];
        }
    }
    return order;
}

/* The nodes where the clone may have instances, or all of them. */
static const char *
nodes_text(const struct mu_news *news, bool is_all)
{
    const uint32_t *order = peer_order(news->sched);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, news->sched->arena);
    for (uint32_t i = 0; i < news->sched->nodes_count; i++) {
        uint32_t node = is_all ? i : order[i];

        if (is_all || news->clone->scores[node] != MU_SCORE_ABSENT) {
            mu_text_buffer_add(&text, "%s%s", text.data ? " " : "",
                               news->sched->nodes[node].name);
        }
    }
    return text.data ? text.data : " ";
}

/* All nodes, with each guest replaced by its host. */
static const char *
hosts_text(const struct mu_news *news)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, news->sched->arena);
    for (uint32_t i = 0; i < news->sched->nodes_count; i++) {
        uint32_t host = mu_bundle_attribute_node(news->sched, news->clone, i, true);

        mu_text_buffer_add(&text, "%s%s", text.data ? " " : "",
                           news->sched->nodes[host == MU_STATE_NONE ? i : host].name);
    }
    return text.data ? text.data : " ";
}

/* Adds who is what, and puts all into words. Called last. */
static void
news_write(struct mu_news *news)
{
    static const struct {
        enum mu_news_list list;
        bool is_nodes;
        const char *name;
    } keys[] = {
        {MU_NEWS_STOP, false, "notify_stop_resource"},
        {MU_NEWS_STOP, true, "notify_stop_uname"},
        {MU_NEWS_START, false, "notify_start_resource"},
        {MU_NEWS_START, true, "notify_start_uname"},
        {MU_NEWS_DEMOTE, false, "notify_demote_resource"},
        {MU_NEWS_DEMOTE, true, "notify_demote_uname"},
        {MU_NEWS_PROMOTE, false, "notify_promote_resource"},
        {MU_NEWS_PROMOTE, true, "notify_promote_uname"},
        {MU_NEWS_ACTIVE, false, "notify_active_resource"},
        {MU_NEWS_ACTIVE, true, "notify_active_uname"},
        {MU_NEWS_UNPROMOTED, false, "notify_unpromoted_resource"},
        {MU_NEWS_UNPROMOTED, true, "notify_unpromoted_uname"},
        {MU_NEWS_UNPROMOTED, false, "notify_slave_resource"},
        {MU_NEWS_UNPROMOTED, true, "notify_slave_uname"},
        {MU_NEWS_PROMOTED, false, "notify_promoted_resource"},
        {MU_NEWS_PROMOTED, true, "notify_promoted_uname"},
        {MU_NEWS_PROMOTED, false, "notify_master_resource"},
        {MU_NEWS_PROMOTED, true, "notify_master_uname"},
        {MU_NEWS_INACTIVE, false, "notify_inactive_resource"},
    };
    enum { KEYS_COUNT = sizeof(keys) / sizeof(keys[0]) };
    struct mu_pair *meta =
        mu_arena_new(news->sched->arena, struct mu_pair, KEYS_COUNT + 3);

    roles_collect(news, news->clone);
    stopped_collect(news);
    for (unsigned i = 0; i < MU_NEWS_LISTS_COUNT; i++) {
        MU_SORT(news->lists[i].items, news->lists[i].count, entry_cmp);
    }
    for (unsigned i = 0; i < KEYS_COUNT; i++) {
        meta[i] = (struct mu_pair){
            keys[i].name,
            entries_text(news, keys[i].list, keys[i].is_nodes, false)};
    }
    meta[KEYS_COUNT] =
        (struct mu_pair){"notify_available_uname", nodes_text(news, false)};
    meta[KEYS_COUNT + 1] =
        (struct mu_pair){"notify_all_uname", nodes_text(news, true)};
    news->meta = meta;
    news->meta_count = KEYS_COUNT + 2;
    if (news->clone->traits->has_host_attributes) {
        meta[news->meta_count++] = (struct mu_pair){"notify_all_hosts", hosts_text(news)};
    }
}

/* How many of a list have not begun. */
static uint32_t
news_count_open(const struct mu_news *news, enum mu_news_list list)
{
    uint32_t count = 0;

    for (size_t i = 0; i < news->lists[list].count; i++) {
        count += !news->lists[list].items[i].has_begun;
    }
    return count;
}

static void
point_require(struct mu_sched_action *point, bool has_begun)
{
    if (point) {
        mu_action_require(point);
        if (has_begun) {
            point->flags |= MU_FLAG_RUNNABLE;
        }
    }
}

static void
points_require(const struct mu_notify_data *data, const struct mu_news *news)
{
    enum mu_news_list list = news_list_of(data->verb);
    uint32_t open = news_count_open(news, list);
    bool has_begun = open < news->lists[list].count;

    if (open > 0) {
        point_require(data->pre, false);
        point_require(data->pre_done, false);
    }
    if (news->lists[list].count > 0) {
        point_require(data->post, has_begun);
        point_require(data->post_done, has_begun);
    }
}

/* What a notification is about is said as it is asked for and as it is known
 * in the graph, where a start that is over is "running". */
static void
news_tell(const struct mu_news *news, struct mu_sched_action *action,
          enum mu_verb verb, bool is_post)
{
    enum { ABOUT_COUNT = 4 };
    const char *type = is_post ? "post" : "pre";
    enum mu_news_list list = news_list_of(verb);
    struct mu_pair *meta = mu_arena_new(news->sched->arena, struct mu_pair,
                                        (size_t)news->meta_count + ABOUT_COUNT);
    uint32_t count = news->meta_count;

    memcpy(meta, news->meta, count * sizeof(*meta));
    meta[count++] = (struct mu_pair){"notify_type", type};
    meta[count++] =
        (struct mu_pair){"notify_operation", mu_action_verb_name(verb)};
    meta[count++] = (struct mu_pair){"notify_key_type", type};
    meta[count++] = (struct mu_pair){
        "notify_key_operation",
        mu_action_verb_name(is_post ? mu_action_done_verb(verb) : verb)};
    if (!is_post && news_count_open(news, list) < news->lists[list].count) {
        /* As in news_write(): two for each list. */
        struct mu_pair *own = &meta[2 * (size_t)list];

        own[0].value = entries_text(news, list, false, true);
        own[1].value = entries_text(news, list, true, true);
    }
    action->meta = meta;
    action->meta_count = count;
}

static void
notify(const struct mu_news *news, struct mu_sched_resource *resource,
       uint32_t node, const struct mu_notify_data *data, bool is_post)
{
    struct mu_sched *sched = news->sched;
    struct mu_sched_action *point = is_post ? data->post : data->pre;
    struct mu_sched_action *done = is_post ? data->post_done : data->pre_done;
    struct mu_sched_action *action;
    uint64_t key;

    if (!point || !done || !sched->nodes[node].is_online ||
        !mu_action_has(point, MU_FLAG_RUNNABLE)) {
        return;
    }
    if (!is_post && news_count_open(news, news_list_of(data->verb)) == 0) {
        return; /* All of it has begun. */
    }
    key = mu_key_notify(is_post ? MU_NOTIFY_POST : MU_NOTIFY_PRE, data->verb);
    action = mu_action_get(sched, resource, key, node,
                           !mu_action_has(point, MU_FLAG_OPTIONAL));
    action->flags |= MU_FLAG_CAN_FAIL; /* Nobody is asked for permission. */
    if (is_post) {
        action->priority = MU_SCORE_INFINITY;
    }
    news_tell(news, action, data->verb, is_post);
    mu_explain_blame_ordering(sched, action,
                      mu_action_find(mu_state_top(resource), mu_key(data->verb),
                                     MU_STATE_NONE),
                      NULL, !is_post);
    (void)mu_order_edge(sched, point, action, MU_ORDER_ORDERED);
    (void)mu_order_edge(sched, action, done, MU_ORDER_ORDERED);
}

/* Monitors begin when everybody has heard. */
static void
monitors_wait(struct mu_sched *sched, const struct mu_sched_resource *resource,
              const struct mu_notify_data *data)
{
    for (struct mu_sched_action *monitor = resource->actions;
         monitor && data->post_done; monitor = monitor->next) {
        if (monitor->verb == MU_VERB_MONITOR) {
            (void)mu_order_edge(sched, data->post_done, monitor,
                                MU_ORDER_ORDERED);
        }
    }
}

static void
going_notify(const struct mu_news *news, struct mu_sched_resource *resource,
             const struct mu_notify_data *data)
{
    struct mu_sched_action *stop =
        mu_action_find(resource, mu_key(MU_VERB_STOP), MU_STATE_NONE);

    if (is_down(resource)) {
        return;
    }
    for (size_t i = 0; i < resource->running_on.count; i++) {
        uint32_t node = resource->running_on.items[i];

        if (stop && mu_action_has(stop, MU_FLAG_PSEUDO) &&
            (news->sched->nodes[node].is_unclean || news->sched->nodes[node].needs_reset)) {
            continue; /* It is being shot: it hears nothing. */
        }
        notify(news, resource, node, data, false);
        if (data->verb == MU_VERB_DEMOTE || !stop ||
            mu_action_has(stop, MU_FLAG_OPTIONAL)) {
            notify(news, resource, node, data, true);
            monitors_wait(news->sched, resource, data);
        }
    }
}

/* Tells whether 'start' is on a remote node whose connection cannot start. */
static bool
is_unreachable(const struct mu_sched *sched, const struct mu_sched_action *start)
{
    const struct mu_sched_resource *connection =
        start && start->node != MU_STATE_NONE ? sched->nodes[start->node].connection : NULL;
    const struct mu_sched_action *opening =
        connection ? mu_action_find(connection, mu_key(MU_VERB_START), MU_STATE_NONE) : NULL;

    return opening && !mu_action_has(opening, MU_FLAG_RUNNABLE);
}

static void
coming_notify(const struct mu_news *news, struct mu_sched_resource *resource,
              const struct mu_notify_data *data)
{
    struct mu_sched_action *start =
        mu_action_find(resource, mu_key(MU_VERB_START), MU_STATE_NONE);

    if (resource->assigned == MU_STATE_NONE || is_unreachable(news->sched, start)) {
        return;
    }
    if (data->verb != MU_VERB_START || !start ||
        mu_action_has(start, MU_FLAG_OPTIONAL)) {
        notify(news, resource, resource->assigned, data, false);
    }
    notify(news, resource, resource->assigned, data, true);
    monitors_wait(news->sched, resource, data);
}

/* Groups in clones are the deepest: the recursion is three deep. */
static void
resource_notify(const struct mu_news *news, struct mu_sched_resource *resource,
                const struct mu_notify_data *data)
{
    enum mu_news_list list = news_list_of(data->verb);

    for (uint32_t i = 0; i < resource->children_count; i++) {
        resource_notify(news, resource->children[i], data);
    }
    if (resource->children_count > 0) {
        return;
    }
    for (struct mu_sched_action *action = resource->actions; action;
         action = action->next) {
        if (news_list_of(action->verb) != MU_NEWS_LISTS_COUNT &&
            !mu_action_has(action, MU_FLAG_OPTIONAL)) {
            action->meta = news->meta;
            action->meta_count = news->meta_count;
        }
    }
    /* A stop may be implied by fencing: that is not known here. */
    if (data->verb != MU_VERB_STOP && news->lists[list].count == 0) {
        return;
    }
    if (data->verb == MU_VERB_STOP || data->verb == MU_VERB_DEMOTE) {
        if (resource->role != MU_ROLE_STOPPED) {
            going_notify(news, resource, data);
        }
    } else if (resource->next_role != MU_ROLE_STOPPED) {
        coming_notify(news, resource, data);
    }
}

/* A group that can act only in part never completes, so the clone's post-notifications would not
 * wait for the members that do act. Groups in clones are the deepest. */
static void
partial_groups_order(struct mu_sched *sched, const struct mu_sched_resource *clone,
                     const struct mu_notify_data *data)
{
    for (uint32_t i = 0; data->post && i < clone->children_count; i++) {
        const struct mu_sched_resource *group = clone->children[i];
        const struct mu_sched_action *done =
            mu_action_find(group, mu_key(mu_action_done_verb(data->verb)), MU_STATE_NONE);

        for (uint32_t k = 0;
             done && !mu_action_has(done, MU_FLAG_RUNNABLE) && k < group->children_count; k++) {
            struct mu_sched_action *action =
                mu_action_find(group->children[k], mu_key(data->verb), MU_STATE_NONE);

            if (action && mu_action_has(action, MU_FLAG_RUNNABLE) &&
                !mu_action_has(action, MU_FLAG_OPTIONAL)) {
                (void)mu_order_edge(sched, action, data->post, MU_ORDER_ORDERED);
            }
        }
    }
}

static bool
is_round_over(const struct hearings *hearings, const struct hearing *hearing)
{
    return !MU_ANY(other, hearings->items, hearings->count,
                   is_same_round(other, hearing) && !other->notice->has_ended &&
                       (other->is_there || other->notice->op_id != 0));
}

/* The notification as it was made, or begun, under the plan before. */
static struct mu_sched_action *
earlier_take(struct mu_sched *sched, struct hearing *hearing)
{
    static const char prefix[] = "notify_";
    const struct mu_status_notice *notice = hearing->notice;
    struct mu_sched_action *action = mu_action_new(
        sched, hearing->resource,
        mu_key_notify(notice->is_post ? MU_NOTIFY_POST : MU_NOTIFY_PRE,
                      news_verb_of(notice)),
        notice->node);
    struct mu_pair *meta =
        mu_arena_new(sched->arena, struct mu_pair, notice->meta_count + 1);

    for (uint32_t i = 0; i < notice->meta_count; i++) {
        if (strncmp(notice->meta[i].name, prefix, strlen(prefix)) == 0) {
            meta[action->meta_count++] = notice->meta[i];
        }
    }
    action->meta = meta;
    action->in_flight = notice->op_id;
    action->flags |= MU_FLAG_CAN_FAIL;
    action->priority = notice->is_post ? MU_SCORE_INFINITY : 0;
    mu_explain_set_cause(sched, action,
                     notice->op_id ? "the operation is already in progress"
                                   : "a notification of a completed action is "
                                     "outstanding");
    hearing->is_taken = true;
    return action;
}

/* Whether an earlier one of the hearings stands for this one, too: the same is said to
 * the same instance, and neither is being said now. Plans that follow each other while
 * somebody is slow to hear would each add one. */
static bool
is_repeated(const struct hearings *hearings, const struct hearing *hearing)
{
    const struct mu_status_notice *notice = hearing->notice;

    if (notice->op_id != 0 && !notice->has_ended) {
        return false;
    }
    for (const struct hearing *other = hearings->items; other < hearing; other++) {
        if (other->is_taken && other->resource == hearing->resource &&
            other->notice->node == notice->node &&
            other->notice->has_ended == notice->has_ended &&
            (other->notice->op_id == 0) == (notice->op_id == 0) &&
            is_same_round(other, hearing)) {
            return true;
        }
    }
    return false;
}

/* The others have been told of what was done: so are the rest, and only then
 * something new is done. */
static void
round_go_on(const struct mu_news *news, struct hearing *hearing,
            struct mu_notify_data *const *all)
{
    enum mu_verb verb = news_verb_of(hearing->notice);
    struct mu_sched_action *action;

    if (!hearing->is_there && hearing->notice->op_id == 0) {
        return;
    }
    action = earlier_take(news->sched, hearing);
    for (unsigned i = 0; i < 4 && !is_down(hearing->resource); i++) {
        if (all[i] && all[i]->pre) {
            (void)mu_order_edge(news->sched, action, all[i]->pre,
                                MU_ORDER_ORDERED);
        }
        if (all[i] && all[i]->verb == verb && all[i]->post_done) {
            point_require(all[i]->post_done, true);
            (void)mu_order_edge(news->sched, action, all[i]->post_done,
                                MU_ORDER_ORDERED);
            monitors_wait(news->sched, hearing->resource, all[i]);
        }
    }
}

/* Whether 'entry' is what 'word' says, INSTANCE@NODE and perhaps more words. */
static bool
is_entry(const struct mu_news *news, const struct mu_news_entry *entry,
         const char *word)
{
    const char *node = strchr(word, '@') + 1;
    size_t length = strcspn(node, " ");

    return entry->node && strlen(entry->node) == length &&
           memcmp(entry->node, node, length) == 0 &&
           is_same_name(news, entry->id, word);
}

/* Tells whether those of 'list' that have not begun are those of 'notice'. */
static bool
news_is_same(const struct mu_news *news, enum mu_news_list list,
             const struct mu_status_notice *notice)
{
    uint32_t count = 0;

    for (const char *word = notice->news; *word; word = word_next(word)) {
        bool is_found = false;

        for (size_t i = 0; i < news->lists[list].count && !is_found; i++) {
            const struct mu_news_entry *entry = &news->lists[list].items[i];

            is_found = !entry->has_begun && is_entry(news, entry, word);
        }
        if (!is_found) {
            return false;
        }
        count++;
    }
    return count == news_count_open(news, list);
}

/* What was told, or is being told, is not told again. */
static void
hearing_take(const struct mu_news *news, const struct hearings *hearings,
             struct hearing *hearing, struct mu_notify_data *const *all)
{
    const struct mu_status_notice *notice = hearing->notice;
    enum mu_verb verb = news_verb_of(notice);
    struct mu_sched_action *action;

    if (notice->is_post) {
        if (is_round_begun(hearings, hearing) &&
            !is_round_over(hearings, hearing) &&
            !is_repeated(hearings, hearing)) {
            round_go_on(news, hearing, all);
        }
        return;
    }
    action = mu_action_find(hearing->resource,
                            mu_key_notify(MU_NOTIFY_PRE, verb), notice->node);
    if (action && notice->op_id != 0 && !action->in_flight &&
        !mu_action_has(action, MU_FLAG_OPTIONAL) &&
        news_is_same(news, news_list_of(verb), notice)) {
        action->in_flight = notice->op_id;
        hearing->is_taken = true;
    }
}

static void
clone_notify(struct mu_sched *sched, struct mu_sched_resource *clone,
             const struct hearings *hearings)
{
    struct mu_notify_data *const all[] = {
        clone->notify_start, clone->notify_stop, clone->notify_promote,
        clone->notify_demote};
    struct mu_news news = {.sched = sched, .clone = clone};

    for (uint32_t i = 0; i < hearings->count; i++) {
        const struct hearing *hearing = &hearings->items[i];

        if (hearing->notice->is_post && *hearing->notice->news &&
            mu_state_top(hearing->resource) == clone &&
            !is_round_begun(hearings, hearing)) {
            news_add_ended(&news, hearing->notice);
        }
    }
    news_add_actions(&news);
    news_write(&news);
    for (unsigned i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        if (all[i]) {
            points_require(all[i], &news);
            resource_notify(&news, clone, all[i]);
        }
        if (all[i] && !(sched->flags & MU_SCHED_BARE)) {
            partial_groups_order(sched, clone, all[i]);
        }
    }
    for (uint32_t i = 0; i < hearings->count; i++) {
        if (mu_state_top(hearings->items[i].resource) == clone) {
            hearing_take(&news, hearings, &hearings->items[i], all);
        }
    }
}

/* What somebody is being told though it does not hold any more: nothing else is
 * done to who hears it. */
static void
strays_take(struct mu_sched *sched, const struct hearings *hearings)
{
    for (uint32_t i = 0; i < hearings->count; i++) {
        struct hearing *hearing = &hearings->items[i];
        struct mu_sched_action *stray;

        if (hearing->is_taken || hearing->notice->has_ended ||
            hearing->notice->op_id == 0) {
            continue;
        }
        stray = earlier_take(sched, hearing);
        for (struct mu_sched_action *other = stray->next;
             other && !is_down(hearing->resource); other = other->next) {
            if (other->node == stray->node && !other->in_flight) {
                (void)mu_order_edge(sched, stray, other, MU_ORDER_ORDERED);
            }
        }
    }
}

void
mu_notify_run(struct mu_sched *sched)
{
    const struct hearings hearings = hearings_make(sched);

    for (size_t i = 0; i < sched->top.count; i++) {
        struct mu_sched_resource *clone = sched->top.items[i];

        if (mu_state_is_clone(clone) && clone->traits->is_notify) {
            clone_notify(sched, clone, &hearings);
        }
    }
    strays_take(sched, &hearings);
}

/* Adds 'stop', which fencing implies. */
static void
news_add_stop(struct mu_news *news, const struct mu_sched_action *stop)
{
    entry_add(news, MU_NEWS_STOP, stop->resource->id,
              news->sched->nodes[stop->node].name);
}

void
mu_notify_after_fencing(struct mu_sched *sched,
                        const struct mu_sched_action *stop,
                        struct mu_sched_action *fence)
{
    struct mu_sched_resource *clone = mu_state_clone_of(stop->resource);
    struct mu_news news = {.sched = sched, .clone = clone};
    struct mu_notify_data *data;

    if (!clone || !clone->traits->is_notify) {
        return;
    }
    data = points_make(sched, stop->resource, MU_VERB_STOP, NULL, fence);
    news_add_stop(&news, stop);
    news_write(&news);
    resource_notify(&news, clone, data);
}
