// The option --page of `shardlet watch`.
#ifndef SHARDLET_CLI_PAGE_WATCH_PAGE_H
#define SHARDLET_CLI_PAGE_WATCH_PAGE_H

#include "deploy/cli/watch/feed.h"
#include "deploy/cli/watch/output.h"

struct watch_page;

// Starts to serve the page if the command line asks for it, and prints its address. Otherwise sets *page to NULL. The
// feed must be open, and it owns the result. Does not yield.
[[nodiscard]] bool watch_page_open(struct loop *l, const struct command_line *line, const struct feed *f,
                                   const struct output *out, struct watch_page **page, struct error *err);
// `page` may be NULL. May yield.
void watch_page_close(struct operation *op, struct watch_page *page);

#endif
