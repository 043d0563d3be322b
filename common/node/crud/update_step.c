// Updates of single documents. See update_step.h.
#include "common/node/crud/update_step.h"

#include <string.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/crud/capped.h"
#include "common/node/crud/orphans.h"
#include "common/node/crud/preparation.h"
#include "common/node/crud/update_patch.h"
#include "common/node/crud/upsert_race.h"
#include "common/node/internal.h"
#include "common/node/plans/ownership.h"
#include "common/query/update/outline.h"
#include "common/repl/writes/dependencies.h"
#include "common/repl/writes/operations.h"
#include "common/service/requests/oplog_operation.h"
#include "common/service/requests/rejection.h"
#include "common/sharding/shard_key.h"
#include "common/store/catalog/description.h"

// An upsert that yields during its search repeats it this often after a duplicate key. The search cannot find every holder
// of the key, because its hint may name a partial index, and because the holder may be an orphan.
enum { MAX_SEARCHES = 100 };

static const bson_t *copy_doc(struct arena *a, const bson_t *doc) {
  return doc ? doc_copy(a, doc) : NULL;
}

static const bson_t *answer_of(void *statement, struct arena *a, const bson_t *before, const bson_t *after) {
  const struct update_statement *s = statement;
  bool inserted = !before;
  if (s->answer) return s->answer(a, s->answer_ctx, before, after, inserted);
  bson_t *answer = arena_bson(a);
  BSON_APPEND_INT32(answer, "n", 1);
  BSON_APPEND_INT32(answer, "nModified", inserted ? 0 : 1);
  bson_value_t id;
  if (inserted && document_id(after, &id)) doc_append_value(answer, "upserted", &id);
  return answer;
}

// Fails with WouldChangeOwningShard, because the document's new shard key belongs to another shard. The router must
// delete the document here and insert it there.
[[nodiscard]] static enum step would_change_shard(struct batch *b, const struct update_statement *s,
                                                  const bson_t *before, const bson_t *after, struct error *err) {
  bson_t *extra = arena_bson(b->scratch);
  BSON_APPEND_DOCUMENT(extra, "preImage", before);
  BSON_APPEND_DOCUMENT(extra, "postImage", after);
  BSON_APPEND_BOOL(extra, "shouldUpsert", false);
  rejections_note(b->r->op, REJECTION_KEY_UPDATE_IN_BATCH);
  error_set(err, ERR_WouldChangeOwningShard,
            "Document shard key value updates that cause the doc to move shards must be "
            "sent with write batch of size 1");
  error_extra(err, b->scratch, extra);
  return STEP_FAILED;
}

[[nodiscard]] static bool check_no_array_in_key(struct batch *b, const struct collection *c, const bson_t *doc,
                                                struct error *err) {
  if (shard_key_check_updated(c->shard_key, doc, err)) return true;
  rejections_note(b->r->op, REJECTION_ARRAY_IN_KEY);
  return false;
}

struct place {
  uint32_t file; // the document's new file, which is the old one if the shard key does not change
  // The old shard key. The record for retries uses it, because a retry is routed by the filter, which matched the old
  // version.
  struct shard_point at;
  bool elsewhere; // the router takes the document to another shard
};

[[nodiscard]] static enum step place_update(struct batch *b, const struct update_statement *s, struct collection *c,
                                            const bson_t *before, const bson_t *after, struct place *to,
                                            struct error *err) {
  if (bson_empty(c->shard_key)) return STEP_DONE;
  if (index_fields_same(c->shard_key, before, after))
    return collection_point_of(c, b->scratch, after, &to->at, err) ? STEP_DONE : STEP_FAILED;
  if (!check_no_array_in_key(b, c, after, err)) return STEP_FAILED;
  struct shard_point old;
  if (!collection_point_of(c, b->scratch, before, &old, err) ||
      !collection_point_of(c, b->scratch, after, &to->at, err)) {
    return STEP_FAILED;
  }
  if (key_compare(old.key, to->at.key) == 0) return STEP_DONE;
  if (b->access->versioned) {
    if (s->multi) {
      rejections_note(b->r->op, REJECTION_MULTI_UPDATE_OF_KEY);
      error_set(err, ERR_InvalidOptions, "Multi-update operations are not allowed when updating the shard key field.");
      return STEP_FAILED;
    }
    if (!b->retryable && (!b->transaction || b->for_client)) {
      rejections_note(b->r->op, REJECTION_KEY_UPDATE_WITHOUT_RETRY);
      error_set(err, ERR_IllegalOperation,
                "Must run update to shard key field in a multi-statement transaction or with "
                "retryWrites: true.");
      return STEP_FAILED;
    }
    b->r->changed_shard_key = true;
    if (!document_is_owned(b, c, after, to->at, err)) {
      if (!b->takes_moved) return would_change_shard(b, s, before, after, err);
      *err = (struct error){0};
      *to = (struct place){.at = old, .elsewhere = true};
      return STEP_DONE;
    }
  }
  to->file = collection_file_for(c, to->at)->id;
  to->at = old;
  return STEP_DONE;
}

static void add_departure(struct batch *b, struct collection *c, const struct exec_row *row, const bson_t *after,
                          const bson_t *answer, const struct shard_point *at) {
  struct change_list *l = write_changes(b->w);
  write_begin_operation(b->w);
  change_remove(l, c, (struct document_place){row->file, row->rid}, row->doc);
  batch_wrote(b, c, row->file, row->rid, NULL);
  batch_record(b, l, answer, c, at);
  batch_moved(b, after, answer);
}

// Adds the effect: a new version in place, or a move to the file of its new shard key. The document keeps its record
// id, by which locks, views and scans identify it (common/store/reads/relocation.h).
static void add_update(struct batch *b, struct collection *c, const struct exec_row *row, uint32_t file,
                       const struct preparation *p, const struct shard_point *at) {
  const bson_t *after = p->after, *outline = p->outline, *answer = p->answer;
  write_expect(b->w, after->len);
  struct change_list *l = write_changes(b->w);
  struct document_place from = {row->file, row->rid};
  INVARIANT_SLOW(access_owns(b->access, b->scratch, row->doc)); // a routed write never changes an orphan
  l->of_move = orphan_is_written(b, c, row->doc) && orphan_is_written(b, c, after);
  write_begin_operation(b->w);
  if (file == row->file) {
    if (!update_log_patch(b, l, c, from, row->doc, after, outline))
      change_update(l, c, from, row->doc, after, outline, NULL);
  } else {
    change_update(l, c, (struct document_place){file, row->rid}, row->doc, after, outline, &from);
  }
  l->of_move = false;
  batch_wrote(b, c, file, row->rid, after);
  capped_note_change(b, c, row->doc, after);
  batch_record(b, l, answer, c, at);
  batch_remember(b, after);
}

// applyOps can meet a later document whose _id is equal to the operation's but not identical because of a
// collation. Its pipeline therefore runs again without the old _id, and check_same_id() compares the two. The change has no
// outline, so it is logged as a replacement.
[[nodiscard]] static bool replace_with_id(const struct update_statement *s, struct arena *a, const bson_t *before,
                                          struct preparation *out, struct error *err) {
  bson_t *anonymous = DOC_WITHOUT(a, before, "_id");
  *err = (struct error){0};
  bool ok = update_apply(s->update, a, anonymous, -1, s->now_ms, false, &out->after, &out->modified, err);
  out->modified = true;
  return ok;
}

[[nodiscard]] static bool check_same_id(struct batch *b, const struct collection *c, const bson_t *before,
                                        const bson_t *after, struct error *err) {
  struct buf was __attribute__((cleanup(buf_cleanup))) = {0}, is __attribute__((cleanup(buf_cleanup))) = {0};
  bson_value_t id;
  if (document_id(before, &id)) collection_id_key(c, &was, &id);
  bool has_id = document_id(after, &id);
  if (has_id) collection_id_key(c, &is, &id);
  return (has_id && was.len == is.len && !memcmp(was.data, is.data, is.len)) ||
         error_set(err, ERR_ImmutableField,
                   "After applying the update, the (immutable) field '_id' was found to have been altered to _id: %s",
                   has_id ? value_text(b->scratch, &id) : "(removed)");
}

[[nodiscard]] static bool make_version(void *statement, struct arena *a, const bson_t *before, struct preparation *out,
                                       struct error *err) {
  struct update_statement *s = statement;
  const bson_t *made;
  if (!before && s->supplied) return document_for_insert(a, s->supplied, &out->after, err);
  if (!before)
    return update_upsert_document(s->update, a, s->query.match, s->now_ms, &made, err) &&
           document_for_insert(a, made, &out->after, err);
  s->position = -1;
  match_doc_position(s->query.match, before, &s->position);
  if (!update_apply(s->update, a, before, s->position, s->now_ms, false, &out->after, &out->modified, err))
    return s->replays && err->code == ERR_ImmutableField && replace_with_id(s, a, before, out, err);
  if (out->modified) out->outline = update_outline(s->update, a, before, out->after, s->position);
  return budget_check(s->query.options.budget, err);
}

[[nodiscard]] static enum step prepare(struct batch *b, struct update_statement *s, const struct collection *c,
                                       const struct exec_row *row, struct preparation *out, struct error *err) {
  return prepare_document(b, c, row, &(struct recipe){make_version, answer_of, s, s->query.options.budget}, out, err);
}

enum step update_document(struct batch *b, void *statement, struct collection *c, const struct exec_row *row,
                          struct error *err) {
  struct update_statement *s = statement;
  enum step locked = batch_lock_document(b, c, row->rid, err);
  if (locked != STEP_DONE) return locked;
  struct preparation p;
  enum step evaluated = prepare(b, s, c, row, &p, err);
  if (evaluated != STEP_DONE) return evaluated;
  const bson_t *after = p.after;
  if (p.modified) {
    if (s->replays && !check_same_id(b, c, row->doc, after, err)) return STEP_FAILED;
    struct place to = {.file = row->file};
    enum step step = place_update(b, s, c, row->doc, after, &to, err);
    if (step == STEP_DONE) step = unique_check(b, c, row->doc, to.elsewhere ? NULL : after, row->rid, err);
    if (step == STEP_DONE) step = batch_may_act(b, err);
    if (step != STEP_DONE) return step;
    if (!document_is_valid(b, &p, err)) return STEP_FAILED;
    if (to.elsewhere)
      add_departure(b, c, row, after, p.answer, &to.at);
    else
      add_update(b, c, row, to.file, &p, &to.at);
    s->modified++;
  }
  s->matched++;
  if (s->answer) {
    s->before = copy_doc(s->arena, row->doc);
    s->after = copy_doc(s->arena, after);
  }
  return STEP_DONE;
}

// Checks whether an upsert's document belongs to another shard than the one that its filter was routed to. In that case
// the router must insert it there.
[[nodiscard]] static enum step place_upsert(struct batch *b, const struct collection *c, const bson_t *doc, bool *moves,
                                            struct error *err) {
  struct shard_point at;
  struct error elsewhere = {0};
  *moves = false;
  if (bson_empty(c->shard_key)) return STEP_DONE;
  if (!check_no_array_in_key(b, c, doc, err) || !collection_point_of(c, b->scratch, doc, &at, err)) return STEP_FAILED;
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

[[nodiscard]] static enum step leave_insert(struct batch *b, struct collection *c, const struct preparation *p,
                                            struct error *err) {
  enum step step = batch_may_act(b, err);
  if (step != STEP_DONE) return step;
  if (!document_is_valid(b, p, err)) return STEP_FAILED;
  if (b->retryable) batch_record(b, write_changes(b->w), p->answer, c, NULL);
  batch_moved(b, p->after, p->answer);
  return STEP_DONE;
}

// Returns whether the filter of an upsert certainly matches the inserted document. If it does not, a retry may be routed
// to a chunk other than the document's.
static bool is_found_again(struct batch *b, const struct update_statement *s, const bson_t *doc) {
  if (match_runs_scripts(s->query.match)) return false;
  work_pauses(b->op, s->query.options.budget);
  bool found = match_doc(s->query.match, doc);
  work_rests(s->query.options.budget);
  return found;
}

// Returns true if an upsert that has failed with `err` must search again (upsert_race.h).
static bool is_retried(struct batch *b, const struct update_statement *s, const bson_t *doc, const struct error *err) {
  return err->code == ERR_DuplicateKey && !s->multi && upsert_is_retried(b->scratch, &s->query, doc, err);
}

// Returns true if the upsert has met a write that was concurrent with it. An unawaited write has replied before this command
// began, so it is no rival. The daemons' own upserts rely on always searching again.
static bool has_rival(const struct batch *b, const struct collection *c) {
  return write_competes_for_key(b->w) && !b->view.unawaited_ts && !b->transaction && !c->internal &&
         !doc_has(b->r->body, REPLAY_FIELD);
}

// Fails with DuplicateKey if the rival of the last attempt has taken a key, and MongoDB would not retry the upsert.
// Otherwise the statement searches again, so that it never inserts on the strength of an old search.
[[nodiscard]] static enum step settle_race(struct batch *b, struct update_statement *s, struct collection *c,
                                           struct error *err) {
  struct preparation p;
  enum step step = prepare(b, s, c, NULL, &p, err);
  if (step == STEP_DONE) step = insert_claim_keys(b, c, p.after, err);
  if (step != STEP_DONE && step != STEP_FAILED) return step;
  s->raced = false;
  if (step == STEP_FAILED && err->code == ERR_DuplicateKey && !is_retried(b, s, p.after, err)) return STEP_FAILED;
  *err = (struct error){0};
  return STEP_DONE;
}

// `searched_at` is the applied index at the start of the search.
[[nodiscard]] static enum step update_insert(struct batch *b, struct update_statement *s, struct collection *c,
                                             uint64_t searched_at, struct error *err) {
  struct preparation p;
  enum step step = prepare(b, s, c, NULL, &p, err);
  if (step != STEP_DONE) return step;
  const bson_t *doc = p.after;
  bool moves;
  step = place_upsert(b, c, doc, &moves, err);
  if (step != STEP_DONE) return step;
  b->unkeyed_record = !moves && b->retryable && !bson_empty(c->shard_key) && !is_found_again(b, s, doc);
  step = (moves ? leave_insert : insert_step)(b, c, &p, err);
  b->unkeyed_record = false;
  s->raced = step == STEP_WAIT && has_rival(b, c);
  bool is_overtaken = step == STEP_FAILED && !b->transaction && searched_at != repl_last_applied(b->n->repl).index;
  if (is_overtaken && is_retried(b, s, doc, err) && s->searches++ < MAX_SEARCHES) return STEP_WAIT;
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
  if (!s->multi) { // reset the results of an earlier attempt
    s->matched = 0;
    s->before = s->after = NULL;
  }
  enum step step = batch_await_prepared(b, &s->query, err);
  if (step == STEP_DONE) step = batch_collection(b, false, &c, err);
  if (step == STEP_DONE && s->multi) step = batch_many(b, c, err);
  if (step != STEP_DONE) return step;
  struct time_series series;
  if (collection_time_series(c, &series) &&
      !time_series_check_update(&series, s->query.filter, s->change, s->multi, s->upsert, err))
    return STEP_FAILED;
  if (batch_concerns_pending(b, &s->query)) return STEP_WAIT;
  if (!c) {
    if (!s->upsert) return STEP_DONE;
    step = batch_collection(b, true, &c, err);
    return step == STEP_DONE ? STEP_WAIT : step; // the creation may have yielded, so search for the document again
  }
  if (s->raced && (step = settle_race(b, s, c, err)) != STEP_DONE) return step;
  uint64_t searched_at = repl_last_applied(b->n->repl).index;
  if (s->multi) {
    step = target_each(b, c, &s->query, s->only, s->done, update_document, s, err);
  } else {
    struct exec_row row;
    bool found;
    step = target_first(b, &c, &s->query, &row, &found, err);
    if (step == STEP_DONE && found) return update_document(b, s, c, &row, err);
  }
  if (step != STEP_DONE || s->matched || !s->upsert) return step;
  // The search may have yielded, so look up the collection again.
  step = batch_collection(b, false, &c, err);
  if (step != STEP_DONE || !c) return step == STEP_DONE ? STEP_WAIT : step;
  return update_insert(b, s, c, searched_at, err);
}
