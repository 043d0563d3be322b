// The finished parts of a write that will be proposed as an entry group (common/store/entry_group.h). No function here
// yields.
#ifndef SHARDLET_REPL_WRITE_PARTS_H
#define SHARDLET_REPL_WRITE_PARTS_H

#include "common/repl/writes/proposal.h"
#include "common/store/change.h"

struct write_part {
  struct entry *entry; // has no times and no field `part` before write_parts_send()
  uint32_t before;     // the number of changes in the preceding parts
};

struct write_parts { // zero-initialized
  struct write_part *list;
  size_t n, cap;
  size_t bytes;
  uint32_t changes;
};

// Moves the changes of `l` into a new part, and leaves `l` empty. Does nothing if `l` has no changes.
void write_parts_add(struct write_parts *parts, struct change_list *l);
void write_parts_clear(struct write_parts *parts);
// Proposes all parts as consecutive entries. The last one becomes the entry of `last`, which holds the locks. `at` and
// `prepared_at` are as in struct change_list. Returns the time of the last entry, or 0 if the group is refused and will
// never take effect. The caller must clear the parts in both cases.
uint64_t write_parts_send(struct write_parts *parts, struct proposals *ps, struct proposal *last, uint64_t at,
                          uint64_t prepared_at);

#endif
