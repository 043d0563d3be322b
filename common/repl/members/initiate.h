// The initiation of a replica set without a configuration. See also repl_initiate().
#ifndef SHARDLET_REPL_INITIATE_H
#define SHARDLET_REPL_INITIATE_H

#include "common/repl/repl.h"

// The field of _isSelf that contains the sender's set name, if a configuration of that set names the receiver.
#define WANTED_IN_FIELD "wantedIn"

// Initiates a set whose only member is this one, under the name `host`. Does not contact that address. May yield.
bool repl_initiate_alone(struct operation *op, struct repl *r, const char *host, struct error *err);

// Appends the part of repl_identity() that a new member reports too.
void repl_identity_without_set(const struct repl *r, bson_t *reply);

#endif
