// Enforces unique indexes. It determines the keys that a change adds and removes, and builds the duplicate key error.
//
// Both the added and the removed keys stay locked until the change is applied. A later statement that needs one of them
// therefore learns of the change, and either waits for it or reads it in a speculative view.
#include "common/base/hex.h"
#include "common/bson/doc_array.h"
#include "common/node/crud/write_batch.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/breath.h"
#include "common/base/tunables.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/net/loop/atomic.h"
#include "common/net/loop/work.h"
#include "common/node/indexes/key_owners.h"
#include "common/node/transactions/prepared_wait.h"
#include "common/query/index/index_form.h"
#include "common/query/index/regex_filter.h"
#include "common/query/match/match_path.h"
#include "common/repl/breathe.h"
#include "common/store/catalog/description.h"
#include "common/store/mvcc/view.h"

bool index_keys_in(const struct index *i, struct arena *a, const bson_t *doc, struct index_keys *out,
                   struct error *err) {
  *out = (struct index_keys){0};
  if (!doc) return true;
  return index_form_keys(a, i->form, doc, out, err);
}

struct filter_job *indexes_next_job(struct arena *a, const struct collection *c, const bson_t *doc) {
  struct filter_job *job = NULL;
  for (size_t k = 1; k < c->n_indexes && !job; k++)
    job = filter_job_new(a, c->indexes[k]->form->regex_filter, doc, FILTER_UNLIMITED);
  return job;
}

bool indexes_check_limits(const struct collection *c, const bson_t *doc, struct error *err) {
  for (size_t k = 0; k < c->n_indexes; k++) {
    const struct regex_filter *filter = c->indexes[k]->form->regex_filter;
    bool matches;
    if (filter && !regex_filter_test(filter, doc, &matches, err))
      return error_prefix(err, "Index %s of %s rejects a document", c->indexes[k]->name, c->ns);
    if (!index_form_may_exceed_limit(c->indexes[k]->form, doc)) continue;
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    struct index_keys keys;
    struct error why;
    if (!index_keys_in(c->indexes[k], a, doc, &keys, &why) && keys.bytes > INDEX_KEYS_MAX_BYTES)
      return error_set(err, why.code, "%s (index %s of %s)", why.message, c->indexes[k]->name, c->ns);
  }
  return true;
}

static int compare_keys(const void *a, const void *b) {
  return key_compare(*(const struct key *)a, *(const struct key *)b);
}

static bool contains(const struct index_keys *set, struct key key) {
  return set->n && bsearch(&key, set->keys, set->n, sizeof key, compare_keys);
}

// The search for the value of one field of an index key among the values that a document has at the field's path.
struct value_search {
  const struct collation *collation;
  bool descending;
  struct key rest; // the key from this field on
  struct buf encoded;
  bson_value_t found;
  size_t found_len; // the length of its encoding; 0 if no value has been found
};

// The encoding of a string is a prefix of that of the same string with a zero byte appended, so the longest one counts.
static void try_value(struct value_search *s, const bson_value_t *v) {
  breath_tick();
  buf_clear(&s->encoded);
  key_append_by(s->collation, &s->encoded, v, s->descending);
  size_t len = s->encoded.len;
  if (len <= s->found_len || len > s->rest.len || memcmp(s->encoded.data, s->rest.data, len) != 0) return;
  s->found = *v;
  s->found_len = len;
}

// An index also has the keys of the elements of an array that its path selects by position.
static void try_reached(void *search, const bson_value_t *v) {
  try_value(search, v);
  if (v->value_type != BSON_TYPE_ARRAY) return;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) try_value(search, bson_iter_value(&it));
}

bool index_values_of_key(struct arena *a, const struct collation *c, const bson_t *pattern, const bson_t *doc,
                         struct key key, bson_t *out) {
  struct value_search s = {.collation = c, .rest = key};
  bson_value_t null = value_null();
  for (bson_iter_t field = doc_iter(pattern); bson_iter_next(&field);) {
    s.descending = iter_is_number(&field) && iter_i64(&field) < 0;
    s.found_len = 0;
    try_value(&s, &null);
    match_path_each(match_path_new(a, bson_iter_key(&field), NULL), doc, try_reached, &s);
    if (!s.found_len) break;
    doc_append_value(out, bson_iter_key(&field), &s.found);
    s.rest = (struct key){s.rest.data + s.found_len, s.rest.len - s.found_len};
  }
  buf_free(&s.encoded);
  return s.found_len && !s.rest.len;
}

// Reports a string under a collation by its sort key, because different strings can share that key.
static void add_sort_key(struct arena *a, const struct collation *c, const char *field, const bson_value_t *v,
                         bson_t *shown, bson_t *hex) {
  bson_value_t key = collation_value(a, c, v);
  char *text = arena_alloc(a, 2 * (size_t)key.value.v_utf8.len + 1);
  BSON_APPEND_UTF8(hex, field, hex_encode(text, key.value.v_utf8.str, key.value.v_utf8.len, HEX_LOWER));
  BSON_APPEND_UTF8(shown, field, arena_printf(a, "CollationKey(0x%s)", text));
}

static const bson_t *collated_values(struct arena *a, const struct index *i, const bson_t *values, bson_t *extra) {
  bson_t *shown = arena_bson(a), *hex = arena_bson(a);
  struct bson_array flags = BSON_ARRAY_BEGIN(extra, "hexEncoded");
  for (bson_iter_t it = doc_iter(values); bson_iter_next(&it);) {
    bson_array_add_value(&flags, value_bool(BSON_ITER_HOLDS_UTF8(&it)));
    if (BSON_ITER_HOLDS_UTF8(&it)) {
      add_sort_key(a, i->form->collation, bson_iter_key(&it), bson_iter_value(&it), shown, hex);
    } else {
      doc_append_iter(shown, NULL, &it);
      doc_append_iter(hex, NULL, &it);
    }
  }
  bson_array_end(extra, &flags);
  BSON_APPEND_DOCUMENT(extra, "keyValue", hex);
  BSON_APPEND_DOCUMENT(extra, "collation", collation_spec(a, i->form->collation));
  return shown;
}

bool duplicate_error(struct error *err, struct arena *a, const char *ns, const struct index *i, const bson_t *doc,
                     struct key key) {
  const struct collation *c = i->form->collation;
  bson_t *values = arena_bson(a), *extra = arena_bson(a);
  if (!index_values_of_key(a, c, i->key, doc, key, values)) {
    bson_reinit(values);
    for (bson_iter_t field = doc_iter(i->key); bson_iter_next(&field);) {
      bson_value_t v;
      if (!path_get(doc, bson_iter_key(&field), &v)) v = value_null();
      doc_append_value(values, bson_iter_key(&field), &v);
    }
  }
  BSON_APPEND_DOCUMENT(extra, "keyPattern", i->key);
  if (!c) BSON_APPEND_DOCUMENT(extra, "keyValue", values);
  const bson_t *shown = c ? collated_values(a, i, values, extra) : values;
  error_set(err, ERR_DuplicateKey, "E11000 duplicate key error collection: %s index: %s%s%s dup key: %s", ns, i->name,
            c ? " collation: " : "", c ? doc_text(a, collation_spec(a, c)) : "", doc_text(a, shown));
  return error_extra(err, a, extra);
}

// Finds a stored document with the key that the transaction has not written. An index can have several documents with
// one key after prepareUnique or a library upgrade, and a single lookup may return one that the transaction has changed
// or deleted.
static bool find_unwritten_owner(struct batch *b, struct collection *c, const struct index *i, struct key key,
                                 int64_t *rid) {
  struct scan *s = key_owners_scan(b->scratch, c, i, key);
  struct scan_row row;
  struct error ignored; // as in store_find_unique(), an unreadable file has no rows
  bool found = false;
  while (!found && scan_next(s, &row, &ignored)) found = !view_wrote(b->access->view, c, row.rid);
  if (found) *rid = row.rid;
  scan_close(s);
  return found;
}

// Sets *taken if a document other than `rid` has the key, whose lock the caller holds. The caller reports the
// duplicate. Returns STEP_FAILED with WriteConflict if another write has changed the key since the transaction's
// snapshot.
[[nodiscard]] static enum step find_owner(struct batch *b, struct collection *c, const struct index *i, struct key key,
                                          int64_t rid, bool *taken, struct error *err) {
  struct view *v = b->access->view;
  uint32_t file;
  int64_t applied, seen;
  bool now = store_find_unique(c, i, key, &file, &applied);
  if (!v) {
    *taken = now && applied != rid;
    return STEP_DONE;
  }
  bool then = view_find_unique(v, c, i, key, &seen);
  if (!then && now && (i->id != 0 || i->form->collation) && find_unwritten_owner(b, c, i, key, &applied)) {
    seen = applied;
    then = true;
  }
  // The transaction's own writes can take and free keys without a conflict.
  bool conflict = then ? view_changed(v, c, seen) : now && !view_wrote(v, c, applied);
  *taken = then && seen != rid;
  if (!conflict || !b->transaction) return STEP_DONE; // batch_may_act() notices a change below the overlay
  error_set(err, ERR_WriteConflict,
            "Caused by :: Another operation has changed a key of the unique index %s :: Please retry your operation or "
            "multi-document transaction.",
            i->name);
  return STEP_FAILED;
}

// A delete does not lock the _id that it frees. If a prepared transaction changes the document that has the _id, that
// document's lock is awaited instead.
[[nodiscard]] static enum step await_prepared_owner(struct batch *b, struct collection *c, const bson_value_t *id,
                                                    struct error *err) {
  int64_t rid;
  if (!store_find_id(c, b->scratch, id, NULL, &rid, NULL) || !prepared_changes_document(b->n, c, rid)) return STEP_DONE;
  return batch_lock_document(b, c, rid, err);
}

// Locks and checks the _id. Only an insert needs this, because an _id never changes.
[[nodiscard]] static enum step check_id(struct batch *b, struct collection *c, const bson_t *before,
                                        const bson_t *after, struct error *err) {
  bson_value_t id;
  if (before || !after || !document_id(after, &id)) return STEP_DONE;
  if (!collation_check_available(c->indexes[0]->form->collation, err)) return STEP_FAILED;
  struct buf encoded __attribute__((cleanup(buf_cleanup))) = {0};
  collection_id_key(c, &encoded, &id);
  if (encoded.len > DOC_MAX_BYTES && !indexes_check_limits(c, after, err)) return STEP_FAILED;
  if (!collection_id_is_unique(c)) return STEP_DONE;
  struct key key = {encoded.data, encoded.len};
  if (!write_lock_unique(b->w, c, 0, key)) return STEP_WAIT;
  bool taken;
  if (b->transaction) {
    enum step step = find_owner(b, c, c->indexes[0], key, 0, &taken, err);
    if (step != STEP_DONE) return step;
  } else {
    struct view *v = b->access->view;
    taken =
        v ? view_find_id(v, c, b->scratch, &id, NULL, NULL, NULL) : store_find_id(c, b->scratch, &id, NULL, NULL, NULL);
  }
  if (!taken) return STEP_DONE;
  enum step awaited = await_prepared_owner(b, c, &id, err);
  if (awaited != STEP_DONE) return awaited;
  (void)duplicate_error(err, b->scratch, c->ns, c->indexes[0], after, key);
  return STEP_FAILED;
}

// Returns true if the index accepts the new version, or if it would not accept the old one either. A document that was
// stored before indexes checked their documents thus remains updatable.
[[nodiscard]] static bool is_taken(const struct index *i, const bson_t *before, const bson_t *after,
                                   struct error *err) {
  return index_form_takes(i->form, after, err) || (before && !index_form_takes(i->form, before, NULL));
}

// The check whether an index accepts a large document, such as a geometry with many points. It can be slow, so it runs
// in the thread pool without locks. Its result is used if the document is still the same afterwards.
struct taking {
  struct taking *next;
  const bson_t *spec;
  struct index_form form;
  const bson_t *doc;
  bool taken;
  struct error err;
};

static void take_in_pool(void *arg) {
  struct taking *t = arg;
  t->taken = index_form_takes(&t->form, t->doc, &t->err);
}

static void take_ahead(struct operation *op, void *ctx) {
  op_run_in_pool(op, take_in_pool, ctx);
}

enum { LARGE = 40000 }; // bytes

static bool takes_long(const struct index *i, const bson_t *after) {
  return after->len >= LARGE && i->form->type && i->form->type->takes_long;
}

bool unique_check_takes_long(const struct collection *c, const bson_t *after) {
  for (size_t k = 1; k < c->n_indexes; k++)
    if (takes_long(c->indexes[k], after) || !regex_filter_is_decided(c->indexes[k]->form->regex_filter, after))
      return true;
  return false;
}

[[nodiscard]] static enum step take(struct batch *b, const struct index *i, const bson_t *before, const bson_t *after,
                                    struct error *err) {
  for (const struct taking *t = b->document.takings; t; t = t->next) {
    if (!doc_equal_bytes(t->spec, i->spec)) continue;
    if (t->taken) return STEP_DONE;
    *err = t->err;
    return STEP_FAILED;
  }
  if (!takes_long(i, after)) return is_taken(i, before, after, err) ? STEP_DONE : STEP_FAILED;
  struct arena *a = b->ahead_arena;
  struct taking *t = arena_zalloc(a, sizeof *t);
  *t = (struct taking){.next = b->document.takings, .spec = doc_copy(a, i->spec), .doc = after};
  (void)index_form_read(a, t->spec, &t->form, NULL);
  b->document.takings = t;
  b->work = take_ahead;
  b->work_ctx = t;
  return STEP_LONG;
}

// The next two functions ignore errors. An interrupted batch fails at its next pause, and filter_job_check() reports the
// time limit in the next attempt.
static void run_filter_job(struct operation *op, void *job) {
  struct budget budget;
  struct error ignored;
  work_yields(op, &budget, NULL, NULL);
  (void)filter_job_run(job, &budget, &ignored);
}

static void run_view_work(struct operation *op, void *view) {
  struct budget budget;
  struct error ignored;
  work_yields(op, &budget, NULL, NULL);
  (void)view_work(view, &budget, &ignored);
}

// Returns STEP_LONG if check_index() would need the verdict of a slow partial filter.
[[nodiscard]] static enum step await_verdicts(struct batch *b, const struct collection *c, const struct index *i,
                                              const bson_t *before, const bson_t *after, struct error *err) {
  const struct regex_filter *filter = i->form->regex_filter;
  bool unique = i->unique || i->prepare_unique;
  struct filter_job *job = after ? filter_job_new(b->scratch, filter, after, FILTER_LIMITED) : NULL;
  if (!job && before && unique) job = filter_job_new(b->scratch, filter, before, FILTER_UNLIMITED);
  if (job && !filter_job_check(job, err)) return STEP_FAILED;
  if (!job && !(after && unique && b->transaction && !view_has_rows(b->access->view, c, i))) return STEP_DONE;
  b->work = job ? run_filter_job : run_view_work;
  b->work_ctx = job ? (void *)job : b->access->view;
  return STEP_LONG;
}

enum { KEYS_PER_CHECK = 4096 };

// Reports key number `k` of a loop. Fails if a long loop has been killed or has exceeded its time limit. May pause.
[[nodiscard]] static bool continues(struct batch *b, size_t k, struct error *err) {
  breath_tick();
  return (k + 1) % KEYS_PER_CHECK || op_check(b->op, err);
}

// Locks and checks the change's keys in one index. The keys are allocated from `a`.
[[nodiscard]] static enum step check_index(struct batch *b, struct arena *a, struct collection *c,
                                           const struct index *i, const bson_t *before, const bson_t *after,
                                           int64_t rid, struct error *err) {
  struct index_keys old = {0}, new;
  if (before && after && index_form_untouched(i->form, before, after)) return STEP_DONE;
  if (!index_keys_in(i, a, after, &new, err)) return STEP_FAILED;
  if (new.n >= KEYS_PER_CHECK && !op_check(b->op, err)) return STEP_FAILED;
  enum step step = new.n ? take(b, i, before, after, err) : STEP_DONE;
  if (step != STEP_DONE) return step;
  if (!i->unique && !i->prepare_unique) return STEP_DONE; // a non-unique index only has to accept the document
  if (before && !(i->ready ? index_form_stored_keys : index_form_keys)(a, i->form, before, &old, err))
    return STEP_FAILED;
  for (size_t k = 0; k < old.n; k++) {
    if (!continues(b, k, err)) return STEP_FAILED;
    if (!contains(&new, old.keys[k]) && !write_lock_unique(b->w, c, i->id, old.keys[k])) return STEP_WAIT;
  }
  for (size_t k = 0; k < new.n; k++) {
    if (!continues(b, k, err)) return STEP_FAILED;
    if (contains(&old, new.keys[k])) continue;
    if (!collation_check_available(i->form->collation, err)) return STEP_FAILED;
    if (!write_lock_unique(b->w, c, i->id, new.keys[k])) return STEP_WAIT;
    bool taken;
    step = find_owner(b, c, i, new.keys[k], before ? rid : 0, &taken, err);
    if (step != STEP_DONE) return step;
    if (!taken) continue;
    (void)duplicate_error(err, b->scratch, c->ns, i, after, new.keys[k]);
    return STEP_FAILED;
  }
  return STEP_DONE;
}

enum step unique_check(struct batch *b, struct collection *c, const bson_t *before, const bson_t *after, int64_t rid,
                       struct error *err) {
  enum step step = STEP_DONE;
  for (size_t k = 1; k < c->n_indexes && step == STEP_DONE; k++)
    if (c->indexes[k]->form->regex_filter) step = await_verdicts(b, c, c->indexes[k], before, after, err);
  if (step == STEP_DONE) step = check_id(b, c, before, after, err);
  ATOMIC_SECTION();
  breath = (struct breath){.pause = repl_breathe, .ctx = b->n->repl}; // a document can have millions of keys
  for (size_t k = 1; k < c->n_indexes && step == STEP_DONE; k++) {
    const struct index *i = c->indexes[k];
    if (!i->unique && !i->prepare_unique && (!after || !index_form_may_refuse(i->form, after))) continue;
    // Large keys are freed after each index, so that their memory does not add up.
    struct arena *own __attribute__((cleanup(arena_cleanup))) =
        arena_bytes(b->scratch) > (size_t)tunables.unique_key_bytes ? arena_new() : NULL;
    step = check_index(b, own ? own : b->scratch, c, i, before, after, rid, err);
  }
  breath = (struct breath){0};
  return step;
}
