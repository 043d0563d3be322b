// Changes of the members' addresses.
//
// A member's Raft id never changes. If a configuration gives a member another address, the stored configuration
// lists the id and the address in the field MOVED_FIELD. Raft's member list stays the same, so a move cannot lose a
// write or create a second majority. A member that has no leader learns such a configuration directly from the others.
//
// A copy of a data directory has the Raft id of its original. If both took part in the set, they could vote twice and
// replicate different logs. A member that finds its original running therefore contacts no other member until it moves.
#ifndef SHARDLET_REPL_ADDRESSES_H
#define SHARDLET_REPL_ADDRESSES_H

#include "common/repl/repl.h"

#define MOVED_FIELD "movedMembers" // [{id, host}], oldest first. replSetGetConfig omits it.

struct identity;
struct members;

// --- addresses.c ---

// Returns the address to which the member has moved, or NULL if it has not moved. The address points into `config`.
const char *addresses_find(const bson_t *config, uint64_t id);
bool addresses_have_moved(const bson_t *config);
// Returns true if this member must not contact `host`, because it is a copy that has not moved, or
// because it is leaving the set with a minority of the voters. The moves of a copy would disable the original's set.
bool addresses_are_withheld(const struct repl *r, const char *host);
// Appends MOVED_FIELD to a normalized configuration, with the earlier moves that still matter and the new `moves`.
void addresses_append(const struct repl *r, const struct members *moves, bson_t *config);
// Passes the addresses of r->config to Raft and updates r->self. Call it whenever r->config changes.
void addresses_follow(struct repl *r);

// --- addresses_change.c ---

// Adopts a configuration that changes addresses. The primary writes it to the log later.
void addresses_adopt(struct repl *r, const bson_t *config);
// Adopts another member's configuration if it has moves, belongs to this set and is newer than this member's.
void addresses_learn(struct repl *r, const bson_t *config);
// Works like addresses_learn() for a configuration that this member has asked for. If it moves this member to an address
// at which its original answers, marks the member as a copy instead. May yield.
void addresses_learn_unless_copy(struct operation *op, struct repl *r, const bson_t *config);
// Marks the member as a copy if another process with its Raft id answers at its configured address. `own` is the
// address that follows from the options. Call it before the member joins its set and before it listens. May yield.
void addresses_find_original(struct operation *op, struct repl *r, const char *own);
// Compares the configured address with `own`, which follows from the options. The only member of a set moves to `own`
// if it is configured under the random name of an earlier container. Any other member logs a warning later if it cannot
// reach itself. Call it once, before the server listens. May yield.
[[nodiscard]] bool addresses_check(struct operation *op, struct repl *r, const char *own, struct error *err);

// --- move.c ---

enum move_result {
  MOVE_NONE,     // no member has a new address, and nothing was changed
  MOVE_ADOPTED,  // the configuration is in force, and it keeps a majority of the voters
  MOVE_MINORITY, // the configuration is in force, but it drops too many voters to elect a primary
};
// Finds the members to which a forced, normalized configuration gives new addresses. If there are any, it completes
// `config`, stores it durably and sends it to the members that answer. May yield.
[[nodiscard]] bool move_members(struct operation *op, struct repl *r, bson_t *config, enum move_result *result,
                                struct error *err);
// Waits while the moved configuration of this version lacks a majority. Returns true if members that have started
// without data make that majority impossible. Yields, and resets the operation's arena.
bool move_await_replacements(struct operation *op, struct repl *r, int64_t version);
// Adds to `moves` the current or removed members that answer at new addresses of a primary's next configuration. Such
// moves need no force, because they take effect when the configuration is applied. May yield.
void move_find_running(struct operation *op, struct repl *r, const bson_t *config, struct members *moves);

// --- raft_id.c, identity.c, membership.c and config.c ---

// Appends the fields of _isSelf that a move needs.
void addresses_describe(const struct repl *r, bson_t *reply);
// Returns true if this process sent the reply to _isSelf.
bool identity_is_this_process(const bson_t *reply);
// Returns the Raft id of the member that sent this reply to _isSelf, or the id that it would get at `host`.
uint64_t identity_raft_id(const bson_t *reply, const char *host);
// Works like identity_ask(), and also sets *id as identity_raft_id() does.
[[nodiscard]] bool identity_ask_id(struct operation *op, struct repl *r, const char *host, struct identity *out,
                                   uint64_t *id, struct error *err);
// Sends the configuration to a member. May yield.
[[nodiscard]] bool membership_tell(struct operation *op, struct repl *r, const char *host, uint64_t id,
                                   struct error *err);
bool config_is_newer(const bson_t *config, const bson_t *than);

#endif
