// The initiation of a replica set without a configuration. See also repl_initiate().
#ifndef SHARDLET_REPL_INITIATE_H
#define SHARDLET_REPL_INITIATE_H

#include "common/repl/repl.h"

// Initiates a set whose only member is this one, under the name `host`. Does not contact that address. May yield.
[[nodiscard]] bool repl_initiate_alone(struct operation *op, struct repl *r, const char *host, struct error *err);

#endif
