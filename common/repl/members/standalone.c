#include "common/repl/members/standalone.h"

#include "common/base/log.h"
#include "common/repl/repl_internal.h"

static bool is_only_voter(const struct repl *r) {
  const struct members *members = consensus_members(r->consensus);
  const struct member *self = members_find(members, r->id);
  return self && self->role == ROLE_VOTER && members_voters(members) == 1 && r->election.electable;
}

bool standalone_start(struct operation *op, struct repl *r, struct error *err) {
  if (!r->consensus && !repl_initiate(op, r, NULL, err)) return false;
  drive_settle(r);
  if (is_only_voter(r)) return repl_wait_primary(op, r, err);
  if (r->role.state != MEMBER_SECONDARY)
    return error_set(err, ERR_IllegalOperation,
                     "%s belongs to a member of the replica set \"%s\" that was not shut down cleanly as a primary or "
                     "secondary. Start it with --replSet %s. To separate it from the set, then force a configuration "
                     "that has only this member",
                     r->dbpath, r->set_name, r->set_name);
  log_warn("REPL", "This server is read-only and may lack the newest writes, because its replica set has other members",
           "replSet:s", r->set_name);
  return true;
}
