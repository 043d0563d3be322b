// Lets a router stand in for the only member of a replica set. STAND_IN_VARIABLE turns this on for a server that a
// suite has started, and the setting `replSet` for any other router.
#ifndef SHARDLET_MONGOS_TESTING_STAND_IN_H
#define SHARDLET_MONGOS_TESTING_STAND_IN_H

#include "mongos/router.h"

// Appends the fields of hello that describe the server's role. Returns false if the router is to appear as a router.
bool stand_in_describe(struct router *rt, const char *primary_field, bson_t *reply);
// Appends the storage engine to serverStatus if the router presents itself as a member, because test suites read its name.
void stand_in_append_status(const struct router *rt, bson_t *reply);
// Answers the commands with which a tool sets up and stops a replica set. Returns false for any other message.
// May yield.
bool stand_in_answer(struct router *rt, struct operation *op, struct connection *c, const struct message *m,
                     bson_t *reply);

#endif
