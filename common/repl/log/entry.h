// An entry of the replicated log in memory: immutable once it is in a log, shared by reference count.
//
// Only the loop's thread changes reference counts. Code that passes an entry to the thread pool holds a reference for
// it.
#ifndef SHARDLET_REPL_ENTRY_H
#define SHARDLET_REPL_ENTRY_H

#include <bson/bson.h>
#include <stddef.h>
#include <stdint.h>

enum entry_type {    // libraft's numbers; kept in raft.sqlite
  ENTRY_COMMAND = 1, // a document of effects, see store/change.h
  ENTRY_BARRIER = 2, // nothing to apply
  ENTRY_CHANGE = 3,  // the members of the set, in libraft's encoding
};

// An entry is sent in one message, and an entry that cannot be sent would block all later ones forever. A larger entry
// is therefore rejected before it enters the log. Receivers accept larger ones (transport.c), because a log can be
// older than this limit.
enum { ENTRY_MOST_BYTES = 64 << 20 };

struct entry {
  uint32_t refs;
  uint32_t len;
  uint64_t term; // set when it is proposed
  uint8_t type;
  alignas(8) uint8_t data[];
};

// Copies the data. If `data` is NULL, the caller fills the entry.
struct entry *entry_new(enum entry_type type, uint64_t term, const void *data, size_t len);
struct entry *entry_ref(struct entry *e);
void entry_unref(struct entry *e);                   // Accepts NULL.
void entry_doc(const struct entry *e, bson_t *view); // Sets *view to the document of an ENTRY_COMMAND.
bool entry_has_effect(const struct entry *e);        // Returns true for a command that has a change other than a no-op.

#endif
