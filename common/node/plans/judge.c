#include "common/node/plans/judge.h"

#include "common/bson/compare.h"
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

enum exec_status judge_document(struct judge *j, const struct operation *op, const bson_t *doc, struct error *err) {
  enum { MOST_CHANGES = 3 }; // a document that changes all the time is judged while nobody else runs
  struct budget *b = j->query->options.budget;
  if (j->doc) {
    bool same = j->done && doc_equal_bytes(doc, j->doc);
    j->changed = same ? 0 : j->changed + 1;
    j->doc = NULL;
    if (same) return j->matches ? EXEC_ROW : EXEC_END;
  }
  if (op && j->changed < MOST_CHANGES && match_measures_long(j->query->match, doc)) {
    judge_later(j, doc);
    return EXEC_PAUSE;
  }
  if (op && j->changed < MOST_CHANGES)
    work_pauses(op, b);
  else if (op)
    work_holds(op, b);
  if (match_doc(j->query->match, doc)) return EXEC_ROW;
  if (b->paused) {
    judge_later(j, doc);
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
    work_rests(j->query->options.budget); // there nobody waits for it
    op_run_in_pool(op, match_copy, j);
  } else {
    match_copy(j);
  }
  j->done = true;
  return match_ok(j->query->match, err);
}
