#include "common/node/plans/deferred_match.h"

#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/node/internal.h"
#include "common/query/geo/near.h"

static void judge_later(struct judge *j, const bson_t *doc) {
  if (j->arena)
    arena_reset(j->arena);
  else
    j->arena = arena_child(j->parent);
  j->doc = doc_copy(j->arena, doc);
  j->done = false;
}

enum exec_status judge_document(struct judge *j, const struct operation *op, int64_t rid, const bson_t **doc,
                                struct error *err) {
  struct budget *b = j->query->options.budget;
  const bson_t *judged = j->done && j->rid == rid ? j->doc : NULL;
  j->doc = NULL;
  j->rid = rid;
  if (judged && doc_equal_bytes(*doc, judged)) return j->matches ? EXEC_ROW : EXEC_END;
  j->changed = judged ? j->changed + 1 : 0;
  if (j->changed >= JUDGE_MOST_CHANGES && !(j->needs_present && j->matches)) {
    *doc = judged;
    return j->matches ? EXEC_ROW : EXEC_END;
  }
  bool later = op && match_measures_long(j->query->match, *doc);
  if (op) work_pauses(op, b);
  if (!later && match_doc(j->query->match, *doc)) return EXEC_ROW;
  if (later || b->paused) {
    judge_later(j, *doc);
    return EXEC_PAUSE;
  }
  return match_ok(j->query->match, err) ? EXEC_END : EXEC_ERROR;
}

bool judge_has_work(const struct judge *j) {
  return j->doc && !j->done;
}

static void match_copy(void *arg) {
  struct judge *j = arg;
  j->matches = match_doc(j->query->match, j->doc);
}

bool judge_work(struct operation *op, struct judge *j, struct error *err) {
  if (match_measures_long(j->query->match, j->doc)) {
    work_off_loop(op, j->query->options.budget);
    op_run_in_pool(op, match_copy, j);
    work_rests(j->query->options.budget);
  } else {
    match_copy(j);
  }
  j->done = true;
  return match_ok(j->query->match, err);
}
