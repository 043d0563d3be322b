// Updates of single documents. See update_step.h.
#include "common/node/crud/update_step.h"

#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/node/internal.h"
#include "common/query/update/outline.h"
#include "common/sharding/chunk_map.h"
#include "common/sharding/shard_key.h"

static const bson_t *copy_doc(struct arena *a, const bson_t *doc) {
  return doc ? doc_copy(a, doc) : NULL;
}

static const bson_t *answer_of(struct batch *b, const struct update_statement *s, const bson_t *before,
                               const bson_t *after, bool inserted) {
  if (s->answer) return s->answer(b->scratch, s->answer_ctx, before, after, inserted);
  bson_t *answer = arena_bson(b->scratch);
  BSON_APPEND_INT32(answer, "n", 1);
  BSON_APPEND_INT32(answer, "nModified", inserted ? 0 : 1);
  bson_value_t id;
  if (inserted && document_id(after, &id)) doc_append_value(answer, "upserted", &id);
  return answer;
}

// The document's shard key changes to one of another shard: the router deletes it here and inserts it there.
static enum step would_change_shard(struct batch *b, const struct update_statement *s, const bson_t *before,
                                    const bson_t *after, struct error *err) {
  bson_t *extra = arena_bson(b->scratch);
  BSON_APPEND_DOCUMENT(extra, "preImage", before);
  BSON_APPEND_DOCUMENT(extra, "postImage", after);
  BSON_APPEND_BOOL(extra, "shouldUpsert", false);
  error_set(err, ERR_WouldChangeOwningShard,
            "Document shard key value updates that cause the doc to move shards must be "
            "sent with write batch of size 1");
  error_extra(err, b->scratch, extra);
  return STEP_FAILED;
}

struct place {
  uint32_t file;         // the old one when the shard key stays
  struct shard_point at; // only if it changes
  bool elsewhere;        // the router takes the document to another shard; `at` is the old place then
};

static enum step place_update(struct batch *b, const struct update_statement *s, struct collection *c,
                              const bson_t *before, const bson_t *after, struct place *to, struct error *err) {
  if (bson_empty(c->shard_key)) return STEP_DONE;
  if (!shard_key_check_updated(c->shard_key, after, err)) return STEP_FAILED;
  if (index_fields_same(c->shard_key, before, after))
    return collection_point_of(c, b->scratch, after, &to->at, err) ? STEP_DONE : STEP_FAILED;
  struct shard_point old;
  if (!collection_point_of(c, b->scratch, before, &old, err) ||
      !collection_point_of(c, b->scratch, after, &to->at, err)) {
    return STEP_FAILED;
  }
  if (key_compare(old.key, to->at.key) == 0) return STEP_DONE;
  if (b->access->versioned) {
    if (s->multi) {
      error_set(err, ERR_InvalidOptions, "Multi-update operations are not allowed when updating the shard key field.");
      return STEP_FAILED;
    }
    if (!b->retryable && (!b->transaction || b->for_client)) {
      error_set(err, ERR_IllegalOperation,
                "Must run update to shard key field in a multi-statement transaction or with "
                "retryWrites: true.");
      return STEP_FAILED;
    }
    if (!document_is_owned(b, c, after, to->at, err)) {
      if (!b->takes_moved) return would_change_shard(b, s, before, after, err);
      *err = (struct error){0};
      *to = (struct place){.at = old, .elsewhere = true};
      return STEP_DONE;
    }
  }
  to->file = collection_file_for(c, to->at)->id;
  return STEP_DONE;
}

static void add_departure(struct batch *b, struct collection *c, const struct exec_row *row, const bson_t *after,
                          const bson_t *answer, const struct shard_point *at) {
  struct change_list *l = write_changes(b->w);
  change_remove(l, c, (struct document_place){row->file, row->rid}, row->doc);
  batch_wrote(b, c, row->file, row->rid, NULL);
  batch_record(b, l, answer, c, at);
  batch_moved(b, after, answer);
}

// Adds the effect: a new version in place, or a move to the file of its new shard key.
static void add_update(struct batch *b, const struct update_statement *s, struct collection *c,
                       const struct exec_row *row, uint32_t file, const bson_t *after, const bson_t *answer,
                       const struct shard_point *at) {
  struct change_list *l = write_changes(b->w);
  const bson_t *outline = update_outline(s->update, b->scratch, row->doc, after, s->position);
  struct document_place from = {row->file, row->rid};
  if (file == row->file) {
    change_update(l, c, from, row->doc, after, outline, NULL);
    batch_wrote(b, c, file, row->rid, after);
  } else {
    int64_t rid = collection_next_rid(c);
    change_update(l, c, (struct document_place){file, rid}, row->doc, after, outline, &from);
    batch_wrote(b, c, row->file, row->rid, NULL);
    batch_wrote(b, c, file, rid, after);
  }
  batch_record(b, l, answer, c, at);
  batch_remember(b, after);
}

static bool evaluate(struct update_statement *s, struct arena *a, const bson_t *before, const bson_t **after,
                     bool *modified, struct error *err) {
  s->position = -1;
  match_doc_position(s->query.match, before, &s->position);
  return update_apply(s->update, a, before, s->position, s->now_ms, false, after, modified, err);
}

static void evaluate_ahead(struct operation *op, void *ctx) {
  struct update_statement *s = ctx;
  struct update_ahead *x = &s->ahead;
  work_yields(op, s->query.options.budget, NULL, NULL); // the copy and the statement are this command's own
  x->ok = evaluate(s, x->arena, x->before, &x->after, &x->modified, x->err);
  x->done = true;
  work_rests(s->query.options.budget);
}

static enum step evaluate_later(struct batch *b, struct update_statement *s, const bson_t *before) {
  struct update_ahead *x = &s->ahead;
  if (x->arena)
    arena_reset(x->arena);
  else
    x->arena = arena_child(s->arena);
  x->before = doc_copy(x->arena, before);
  x->err = arena_zalloc(x->arena, sizeof *x->err);
  x->done = false;
  b->work = evaluate_ahead;
  b->work_ctx = s;
  return STEP_LONG;
}

// The document's new version. The locks that are held, and effects that are not proposed, allow no yield here: what
// takes long is evaluated ahead, without them, and counts if the document is still the same then.
static enum step new_version(struct batch *b, struct update_statement *s, const bson_t *before, const bson_t **after,
                             bool *modified, struct error *err) {
  enum { MOST_CHANGES = 3 }; // of a document that changes all the time the new version is made while nobody else runs
  struct update_ahead *x = &s->ahead;
  struct budget *budget = s->query.options.budget;
  if (x->before) {
    bool same = x->done && doc_equal_bytes(before, x->before);
    x->changed = same ? 0 : x->changed + 1;
    x->before = NULL;
    if (same && !x->ok) error_copy(err, x->err, b->scratch);
    *after = x->after;
    *modified = x->modified;
    if (same) return x->ok ? STEP_DONE : STEP_FAILED;
  }
  (x->changed < MOST_CHANGES ? work_pauses : work_holds)(b->op, budget);
  bool ok = evaluate(s, b->scratch, before, after, modified, err), paused = budget->paused;
  work_rests(budget);
  if (paused) return evaluate_later(b, s, before);
  return ok ? STEP_DONE : STEP_FAILED;
}

enum step update_document(struct batch *b, void *statement, struct collection *c, const struct exec_row *row,
                          struct error *err) {
  struct update_statement *s = statement;
  enum step locked = batch_lock_document(b, c, row->rid, err);
  if (locked != STEP_DONE) return locked;
  const bson_t *after;
  bool modified;
  enum step evaluated = new_version(b, s, row->doc, &after, &modified, err);
  if (evaluated != STEP_DONE) return evaluated;
  if (modified) {
    struct place to = {.file = row->file};
    enum step step = place_update(b, s, c, row->doc, after, &to, err);
    if (step == STEP_DONE) step = unique_check(b, c, row->doc, to.elsewhere ? NULL : after, row->rid, err);
    if (step == STEP_DONE) step = batch_may_act(b, err);
    if (step != STEP_DONE) return step;
    if (!document_is_valid(b, c, row->doc, after, err)) return STEP_FAILED;
    if (b->retryable && !bson_empty(c->shard_key) && !to.at.key.data)
      collection_point_of(c, b->scratch, after, &to.at, NULL);
    const bson_t *answer = answer_of(b, s, row->doc, after, false);
    if (to.elsewhere)
      add_departure(b, c, row, after, answer, &to.at);
    else
      add_update(b, s, c, row, to.file, after, answer, &to.at);
    s->modified++;
  }
  s->matched++;
  if (!s->multi) {
    s->before = copy_doc(s->arena, row->doc);
    s->after = copy_doc(s->arena, after);
  }
  return STEP_DONE;
}

// The new document may belong to another shard than the filter: the router inserts it there.
static enum step place_upsert(struct batch *b, const struct collection *c, const bson_t *doc, bool *moves,
                              struct error *err) {
  struct shard_point at;
  struct error elsewhere = {0};
  *moves = false;
  if (bson_empty(c->shard_key)) return STEP_DONE;
  if (!shard_key_check_updated(c->shard_key, doc, err) || !collection_point_of(c, b->scratch, doc, &at, err))
    return STEP_FAILED;
  if (document_is_owned(b, c, doc, at, &elsewhere)) return STEP_DONE;
  *moves = b->takes_moved;
  if (*moves) return STEP_DONE;
  if (!b->retryable && (!b->transaction || b->for_client)) {
    error_set(
        err, ERR_IllegalOperation,
        "The upsert document could not be inserted onto the shard targeted by the query, since its shard key "
        "belongs on a different shard. Cross-shard upserts are only allowed when running in a transaction or with "
        "retryWrites: true.");
    return STEP_FAILED;
  }
  bson_t *extra = arena_bson(b->scratch);
  BSON_APPEND_BOOL(extra, "shouldUpsert", true);
  error_set(err, ERR_WouldChangeOwningShard, "The document to upsert belongs to another shard");
  error_extra(err, b->scratch, extra);
  return STEP_FAILED;
}

static enum step leave_insert(struct batch *b, struct collection *c, const bson_t *doc, const bson_t *answer,
                              struct error *err) {
  enum step step = batch_may_act(b, err);
  if (step != STEP_DONE) return step;
  if (!document_is_valid(b, c, NULL, doc, err)) return STEP_FAILED;
  if (b->retryable) batch_record(b, write_changes(b->w), answer, c, NULL);
  batch_moved(b, doc, answer);
  return STEP_DONE;
}

static void make_ahead(struct operation *op, void *ctx) {
  struct update_statement *s = ctx;
  s->made_error = arena_zalloc(s->arena, sizeof *s->made_error);
  work_yields(op, s->query.options.budget, NULL, NULL); // the statement is this command's own
  if (!update_upsert_document(s->update, s->arena, s->query.match, s->now_ms, &s->made, s->made_error)) s->made = NULL;
  work_rests(s->query.options.budget);
}

// What an upsert inserts depends on the statement alone: if it takes long it is made once, while others run.
static enum step make_document(struct batch *b, struct update_statement *s, const bson_t **made, struct error *err) {
  struct budget *budget = s->query.options.budget;
  *made = s->made;
  if (s->made) return STEP_DONE;
  if (s->made_error) {
    error_copy(err, s->made_error, b->scratch);
    return STEP_FAILED;
  }
  work_pauses(b->op, budget);
  bool ok = update_upsert_document(s->update, b->scratch, s->query.match, s->now_ms, made, err),
       paused = budget->paused;
  work_rests(budget);
  if (!paused) return ok ? STEP_DONE : STEP_FAILED;
  b->work = make_ahead;
  b->work_ctx = s;
  return STEP_LONG;
}

enum step update_insert(struct batch *b, struct update_statement *s, struct collection *c, struct error *err) {
  const bson_t *made, *doc;
  enum step step = make_document(b, s, &made, err);
  if (step != STEP_DONE) return step;
  if (!document_for_insert(b->scratch, made, &doc, err)) return STEP_FAILED;
  bool moves;
  step = place_upsert(b, c, doc, &moves, err);
  if (step != STEP_DONE) return step;
  step = (moves ? leave_insert : insert_step)(b, c, doc, answer_of(b, s, NULL, doc, true), err);
  if (step != STEP_DONE) return step;
  batch_remember(b, doc);
  bson_value_t id;
  document_id(doc, &id);
  s->upserted = true;
  s->upserted_id = value_copy(s->arena, &id);
  s->after = copy_doc(s->arena, doc);
  return STEP_DONE;
}

enum step update_evaluate(struct batch *b, void *statement, struct error *err) {
  struct update_statement *s = statement;
  struct collection *c;
  if (!s->multi) { // it may be evaluated anew
    s->matched = 0;
    s->before = s->after = NULL;
  }
  enum step step = batch_collection(b, false, &c, err);
  if (step == STEP_DONE && s->multi) step = batch_many(b, c, err);
  if (step != STEP_DONE) return step;
  if (batch_concerns_pending(b, &s->query)) return STEP_WAIT;
  if (!c) {
    if (!s->upsert) return STEP_DONE;
    step = batch_collection(b, true, &c, err);
    return step == STEP_DONE ? STEP_WAIT : step; // others ran: look for the document again
  }
  if (s->multi) {
    step = target_each(b, c, &s->query, s->only, s->done, update_document, s, err);
  } else {
    struct exec_row row;
    bool found;
    step = target_first(b, &c, &s->query, &row, &found, err);
    if (step == STEP_DONE && found) return update_document(b, s, c, &row, err);
  }
  if (step != STEP_DONE || s->matched || !s->upsert) return step;
  // Others may have run during the search.
  step = batch_collection(b, false, &c, err);
  if (step != STEP_DONE || !c) return step == STEP_DONE ? STEP_WAIT : step;
  return update_insert(b, s, c, err);
}
