// Whether a document matches, where that may take long: it is then matched in a copy, while others run.
#ifndef SHARDLET_NODE_DEFERRED_MATCH_H
#define SHARDLET_NODE_DEFERRED_MATCH_H

#include "common/node/plans/query.h"

enum exec_status { EXEC_ROW, EXEC_END, EXEC_PAUSE, EXEC_ERROR };

// A document that has changed so often while it was evaluated is not run after any more.
enum { JUDGE_MOST_CHANGES = 2 };

struct judge {
  const struct query *query;
  struct arena *parent;
  struct arena *arena; // of the copy; NULL: there was none yet
  const bson_t *doc;   // NULL: none at the moment
  int64_t rid;
  bool done, matches;
  bool needs_present; // what matches is going to be changed
  int changed;        // how often the document was another one afterwards
};

// EXEC_ROW: it does; EXEC_END: it does not; EXEC_PAUSE (never with op NULL): judge_work(), and ask again. The query's
// budget goes on to pause: the caller puts it to rest. A document that changes all the time counts as it was: *doc is
// the copy then.
enum exec_status judge_document(struct judge *j, const struct operation *op, int64_t rid, const bson_t **doc,
                                struct error *err);
bool judge_has_work(const struct judge *j);
// With a budget that yields.
bool judge_work(struct operation *op, struct judge *j, struct error *err);

#endif
