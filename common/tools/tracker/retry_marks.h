// Finds the retries that have reached another daemon than the one that injected the fault.
//
// A driver may retry on another router, and it must retry on the new primary after an election. A daemon therefore keeps
// a mark for each retry that it expects, and one for each request that may be a retry. The report pairs the marks of all
// daemons. No function here yields.
//
//   Fault                 Its retry on another daemon
//   lost reply            a request with the same session and transaction number
//   aborted transaction   the session's first transaction on the new primary, if the same function starts it
//   interrupted stream    a later aggregate that resumes a stream with the same namespace and pipeline shape
#ifndef SHARDLET_WORKLOAD_TESTING_RETRY_MARKS_H
#define SHARDLET_WORKLOAD_TESTING_RETRY_MARKS_H

#include <bson/bson.h>

struct retry_mark {
  uint64_t key;     // a hash of the properties that a request shares with its retry
  uint64_t site;    // a hash of the source line, which decides between several faults with the same key
  int64_t position; // a time or a transaction number; a retry cannot have a lower one than the fault's mark
  size_t event;     // only for an expected retry: the index of the fault's event
};

struct retry_marks { // all zero: empty
  struct retry_mark *list;
  size_t n, capacity;
};

void retry_marks_add(struct retry_marks *marks, struct retry_mark mark);
void retry_marks_export(const struct retry_marks *marks, const char *field, bson_t *out);
// Adds the marks of another daemon, and increases their `event` by `first_event`.
void retry_marks_import(struct retry_marks *marks, const bson_t *exported, const char *field, size_t first_event);
// Pairs each seen mark with at most one expected mark, and calls `found` with the event of the latter. Both lists
// can only be freed afterwards.
void retry_marks_match(struct retry_marks *expected, struct retry_marks *seen, void (*found)(void *ctx, size_t event),
                       void *ctx);

#endif
