// Tests whether a document matches a filter. If the test is slow, it is repeated on a copy, with yields allowed.
#ifndef SHARDLET_NODE_DEFERRED_MATCH_H
#define SHARDLET_NODE_DEFERRED_MATCH_H

#include "common/node/plans/query.h"

enum exec_status { EXEC_ROW, EXEC_END, EXEC_PAUSE, EXEC_ERROR };

// If a document has changed this many times during its evaluation, it is not simply evaluated again.
enum { JUDGE_MOST_CHANGES = 2 };

struct judge {
  const struct query *query;
  struct arena *parent;
  struct arena *arena; // holds the copy; NULL until the first copy is made
  const bson_t *doc;   // the copy that is being tested; NULL = none
  int64_t rid;
  bool done, matches;
  bool needs_present; // a write will change the matching document, so the result must be for its current version
  int changed;        // how often the document has changed during its evaluation
};

// Returns EXEC_ROW if the document matches, and EXEC_END if it does not. After EXEC_PAUSE, call judge_work() and then
// call this function again. It never pauses if `op` is NULL.
// The query's budget stays in its pausing mode, so the caller must call work_rests(). If a document keeps changing, the
// result for the copy counts, and *doc is set to that copy.
[[nodiscard]] enum exec_status judge_document(struct judge *j, const struct operation *op, int64_t rid,
                                              const bson_t **doc, struct error *err);
bool judge_has_work(const struct judge *j);
// Tests the copy. The query's budget must allow yields.
[[nodiscard]] bool judge_work(struct operation *op, struct judge *j, struct error *err);

#endif
