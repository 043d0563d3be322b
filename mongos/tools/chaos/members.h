// Sends a command to all members of a replica set.
#ifndef SHARDLET_MONGOS_CHAOS_MEMBERS_H
#define SHARDLET_MONGOS_CHAOS_MEMBERS_H

#include "mongos/router.h"

struct set_member {
  const char *host;
  const bson_t *reply; // set by members_call(); NULL if the command failed
  struct error error;
};

struct member_list {
  struct set_member *items; // in the operation's arena
  size_t n;
};

// Lists the members of the set's connection string. Does not yield.
[[nodiscard]] bool members_of(struct arena *a, const struct replica_set *set, struct member_list *out,
                              struct error *err);
// Sends a command on the database admin to all members at once, and stores each reply or error in the list.
void members_call(struct operation *op, struct router *rt, const struct member_list *members, const bson_t *command);

#endif
