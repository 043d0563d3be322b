// Finds out from the log whether an entry group (common/store/entry_group.h) takes effect.
#ifndef SHARDLET_REPL_GROUPS_H
#define SHARDLET_REPL_GROUPS_H

#include "common/repl/log/log.h"

enum group_state {
  GROUP_COMPLETE,   // its last part is committed
  GROUP_INCOMPLETE, // another entry has taken the place of a part, so the group never takes effect
  GROUP_PENDING,    // the committed entries end inside the group
  GROUP_UNREADABLE, // the entry that decides has been removed from the log
};

// Returns true if the entry is a part of a group. If `left` is not NULL, it receives the number of parts that follow.
bool group_is_part(const struct entry *e, uint32_t *left);
// Returns the state of the group of `part`, which is the entry at `index`. `commit` is a committed index, and is at
// least `index`. May yield.
enum group_state group_state(struct operation *op, struct raft_log *log, const struct entry *part, uint64_t index,
                             uint64_t commit);
// Returns a new entry with the term and times of `part` and no changes. It stands for a part of an incomplete group.
struct entry *group_empty_part(const struct entry *part);
// Reads the n entries from `index` on, which must belong to one complete group. The result lives in `a`. Returns NULL
// if an entry cannot be read. May yield.
struct entry **group_read(struct operation *op, struct raft_log *log, struct arena *a, uint64_t index, size_t n);

#endif
