// The two demonstrations that follow one document, {stock: N}, through a replica set. They send their requests directly
// to the members, and publish each as an event `demo_request`. If the set lacks the necessary mode, the error says how
// to start it. Both may yield.
#ifndef SHARDLET_LIVE_VIEW_STOCK_DEMOS_H
#define SHARDLET_LIVE_VIEW_STOCK_DEMOS_H

#include "common/tools/live_view/stage.h"

// Makes the secondaries lag, and compares a local read with a majority read.
[[nodiscard]] bool stock_demo_lag(struct operation *op, const struct stage *s, const struct daemon_state *primary,
                                  struct error *err);
// Cuts the primary off from its secondaries, and shows that its writes with w: 1 are rolled back.
[[nodiscard]] bool stock_demo_rollback(struct operation *op, const struct stage *s, const struct daemon_state *primary,
                                       struct error *err);

#endif
