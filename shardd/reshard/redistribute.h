// The shard key changes that copy every document. Each function makes one attempt (coordinator.h), and may yield.
#ifndef SHARDLET_SHARDD_RESHARD_REDISTRIBUTE_H
#define SHARDLET_SHARDD_RESHARD_REDISTRIBUTE_H

#include "shardd/reshard/coordinator.h"

[[nodiscard]] bool reshard_attempt(struct operation *op, struct lead *co, struct error *err);
[[nodiscard]] bool unshard_attempt(struct operation *op, struct lead *co, struct error *err);

#endif
