// The actions that the page of a plain replica set can request. Only the functions that take an operation may yield.
#ifndef SHARDLET_CLI_PAGE_ACTIONS_H
#define SHARDLET_CLI_PAGE_ACTIONS_H

#include "common/tools/live_view/web.h"
#include "deploy/cli/watch/plain_set.h"

struct page_actions;

// The result lives in the arena of the set's picture, and it must be closed before the set. `launcher` is the path
// of the launcher's socket, or NULL, and it must outlive the result.
struct page_actions *page_actions_new(struct plain_set *set, const struct uri *uri, struct web *web,
                                      const char *launcher);
// Ends the writer and a running demonstration. The faults of that demonstration end by their timers.
void page_actions_close(struct operation *op, struct page_actions *x);
// Does the periodic work. Call it several times a second.
void page_actions_tick(struct page_actions *x);
// Appends the array `actions`, which names the repairs that a page can request.
void page_actions_append(bson_t *hello, bool has_launcher);
// Starts an action, whose result becomes events.
[[nodiscard]] bool page_actions_start(struct page_actions *x, const bson_t *order, struct error *err);

#endif
