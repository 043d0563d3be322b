// The validate command. By default, it counts the documents that each index leads to. With `full: true`, it compares
// every index key with the documents (index_check.h).
#include "common/base/log.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/catalog/virtual.h"
#include "common/node/commands.h"
#include "common/node/diagnostics/index_check.h"
#include "common/node/internal.h"
#include "common/node/transactions/creations.h"
#include "common/query/index/wildcard.h"
#include "common/service/faults/fail_points.h"
#include "common/store/tables/rebuild.h"

struct validation {
  struct arena *arena;
  const struct collection *c; // NULL for a virtual collection
  int64_t records;
  bson_t *keys_per_index, *details;
  struct bson_array warnings, errors;
  const bson_t *missing, *extra;
};

static struct validation validation_begin(struct arena *a, struct collection *c) {
  return (struct validation){.arena = a,
                             .c = c ? collection_hold(a, c) : NULL,
                             .keys_per_index = arena_bson(a),
                             .details = arena_bson(a),
                             .warnings = {.bson = arena_bson(a)},
                             .errors = {.bson = arena_bson(a)},
                             .missing = arena_bson(a),
                             .extra = arena_bson(a)};
}

// Counts the documents that the index leads to, or all documents if `i` is NULL. The index is scanned directly, because
// the planner uses neither a hidden index nor a whole wildcard index.
[[nodiscard]] static bool count_by_index(struct request *r, struct collection *c, const struct index *i, int64_t *n,
                                         struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct scan *s = scan_open(a, c, &(struct scan_spec){.index = i});
  struct scan_row row;
  for (*n = 0; scan_next(s, &row, err);) {
    *n += scan_document(s, &row) != NULL;
    if (!op_yield_due(r->op) && !fail_point_data(FAIL_hangDuringValidationScan)) continue;
    scan_save(s);
    if (!fail_point_pause(r->op, FAIL_hangDuringValidationScan, err) || !op_yield(r->op, err)) return false;
  }
  return !err->code;
}

// Reports an index. `consistent` is false if the caller has already added an error about it.
static void report_index(struct validation *v, const struct index *i, int64_t keys, bool consistent) {
  struct error problem;
  bool usable = collation_check_available(i->form->collation, &problem) && index_check_rebuilt(v->c, i, &problem);
  if (!usable) bson_array_add_str(&v->errors, problem.message);
  doc_append_num(v->keys_per_index, i->name, keys);
  BCON_APPEND(v->details, BCON_UTF8(i->name), "{", "valid", BCON_BOOL(usable && consistent), "}");
}

[[nodiscard]] static bool attempt_counts(struct request *r, struct collection *c, struct validation *v,
                                         struct error *err) {
  uint64_t from = store_last_change(c->store);
  if (!count_by_index(r, c, NULL, &v->records, err)) return false;
  for (size_t i = 0; i < c->n_indexes; i++) {
    const struct index *x = c->indexes[i];
    int64_t keys;
    if (!x->ready) continue;
    if (!count_by_index(r, c, x, &keys, err)) return false;
    bool plausible = x->form->sparse || x->partial_filter || x->form->type == &wildcard_type || keys == v->records;
    // The counts were taken at different times, so they are comparable only if nothing was written in between.
    bool comparable = store_last_change(c->store) == from;
    report_index(v, x, keys, plausible || !comparable);
    if (plausible) continue;
    bson_array_add_str(comparable ? &v->errors : &v->warnings,
                       arena_printf(v->arena, "index %s gives %lld of %lld documents%s", x->name, (long long)keys,
                                    (long long)v->records, comparable ? "" : ", counted while others wrote"));
  }
  return true;
}

// Starts again if a merge or a range deletion removes a file during a scan.
[[nodiscard]] static bool count_documents(struct request *r, struct collection *c, struct validation *v,
                                          struct error *err) {
  enum { ATTEMPTS = 5 };
  for (int n = 1; !attempt_counts(r, c, v, err); n++) {
    c = store_collection_by_uuid(c->store, c->uuid);
    if (err->code != ERR_QueryPlanKilled || !c || n == ATTEMPTS) return false;
    err->code = 0;
    *v = validation_begin(v->arena, c);
  }
  return true;
}

static void warn_of_entries(struct validation *v, const char *kind, int64_t n, const struct bson_array *listed) {
  if (n)
    bson_array_add_str(&v->warnings, arena_printf(v->arena, "Detected %lld %s index entries.", (long long)n, kind));
  if (n > listed->n)
    bson_array_add_str(
        &v->errors,
        arena_printf(v->arena, "Not all %s index entry inconsistencies are listed due to size limitations.", kind));
}

[[nodiscard]] static bool compare_keys(struct request *r, struct collection *c, struct validation *v,
                                       struct error *err) {
  struct index_check check;
  int64_t missing = 0, extra = 0;
  if (!index_check_run(r->op, c, &check, err)) return false;
  v->c = check.collection;
  v->records = check.records;
  v->missing = check.missing.bson;
  v->extra = check.extra.bson;
  for (const struct index_findings *f = check.indexes; f < check.indexes + check.n_indexes; f++) {
    const char *name = f->index->name;
    missing += f->missing;
    extra += f->extra;
    if (f->missing || f->extra)
      bson_array_add_str(&v->errors, arena_printf(v->arena, "Index with name '%s' has inconsistencies.", name));
    if (f->duplicates)
      bson_array_add_str(
          &v->errors, arena_printf(v->arena, "Unique index '%s' has duplicate key: %s (duplicates in this index: %lld)",
                                   name, f->first_duplicate, (long long)f->duplicates));
    report_index(v, f->index, f->keys, !f->missing && !f->extra && !f->duplicates);
  }
  warn_of_entries(v, "missing", missing, &check.missing);
  warn_of_entries(v, "extra", extra, &check.extra);
  return true;
}

static void append_result(const struct validation *v, const char *ns, bson_t *reply) {
  bool valid = bson_empty(v->errors.bson);
  BSON_APPEND_UTF8(reply, "ns", ns);
  if (v->c) doc_append_uuid(reply, "uuid", v->c->uuid);
  doc_append_num(reply, "nInvalidDocuments", 0);
  doc_append_num(reply, "nrecords", v->records);
  BSON_APPEND_INT32(reply, "nIndexes", v->c ? (int32_t)v->c->n_indexes : 0);
  BSON_APPEND_DOCUMENT(reply, "keysPerIndex", v->keys_per_index);
  BSON_APPEND_DOCUMENT(reply, "indexDetails", v->details);
  BSON_APPEND_BOOL(reply, "valid", valid);
  BSON_APPEND_BOOL(reply, "repaired", false);
  BSON_APPEND_ARRAY(reply, "warnings", v->warnings.bson);
  BSON_APPEND_ARRAY(reply, "errors", v->errors.bson);
  BSON_APPEND_ARRAY(reply, "extraIndexEntries", v->extra);
  BSON_APPEND_ARRAY(reply, "missingIndexEntries", v->missing);
  BSON_APPEND_ARRAY(reply, "corruptRecords", arena_bson(v->arena));
  if (valid) return;
  BSON_APPEND_UTF8(
      reply, "advice",
      "Remove any duplicates, and drop and recreate the affected indexes. Alternatively, empty this member's "
      "data directory and let it sync from a member whose collection is valid.");
  log_warn("STORAGE", "Validation found errors", "namespace:s errors:b", ns, v->errors.bson);
}

bool validate_run(struct request *r, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  struct access *access;
  bool full = doc_bool(r->body, "full", false);
  if (full && doc_bool(r->body, "background", false))
    return error_set(err, ERR_InvalidOptions, "validate takes 'background' or 'full', not both");
  if (!request_needs_collection(r, err) || !node_enter(r, a, r->ns, false, &access, err)) return false;
  struct collection *c = request_collection(r, r->ns);
  if (store_view(request_node(r)->store, r->ns))
    return error_set(err, ERR_CommandNotSupportedOnView, "Cannot validate a view");
  if (!c && !virtual_exists(request_node(r), r->ns))
    return error_set(err, ERR_NamespaceNotFound, "Collection '%s' does not exist to validate.", r->ns);
  struct validation v = validation_begin(a, c);
  if (c && !(full ? compare_keys : count_documents)(r, c, &v, err)) return false;
  // A virtual collection, such as system.views, has no index that could disagree with its documents.
  if (!c) v.records = virtual_count(request_node(r), r->ns);
  append_result(&v, r->ns, reply);
  return true;
}
