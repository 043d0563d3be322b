// Finds the replica sets and members that a fault applies to, and sends commands to them.
#ifndef SHARDLET_MONGOS_CHAOS_MEMBERS_H
#define SHARDLET_MONGOS_CHAOS_MEMBERS_H

#include "mongos/router.h"

struct set_member {
  struct replica_set *set;
  const char *set_name; // the shard's name, or the name of the config servers' replica set
  const char *host;
  const bson_t *reply; // set by members_call(); NULL if the command failed
  struct error error;
};

struct member_list {
  struct set_member *items; // in the operation's arena
  size_t n;
};

// Lists the members of all shards, and of the config servers if `with_config` is set.
bool members_list(struct operation *op, struct router *rt, bool with_config, struct member_list *out,
                  struct error *err);
// Selects the members that `target` names: a set ("sh1"), a role ("sh1-primary", "sh1-secondary") or a "host:port".
// Fails with BadValue if there are none.
bool members_select(struct operation *op, struct router *rt, const char *target, struct member_list *out,
                    struct error *err);
// Sends a command on the database admin to all members at once, and stores each reply or error in the list.
void members_call(struct operation *op, struct router *rt, const struct member_list *members, const bson_t *command);
// Returns false with the first error that members_call() stored. Unreachable members count only if none replied.
bool members_succeeded(const struct member_list *members, struct error *err);

#endif
