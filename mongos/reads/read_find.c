// find. The router either forwards it to one shard, or sends it to several shards and merges their results into one
// cursor.
//
// A single shard gets the original body with the versions added, and its reply is returned with at most the cursor id
// changed. With several shards, each one sorts its documents and returns up to limit + skip of them, and the router
// merges them.
#include "mongos/reads/read_commands.h"
#include "mongos/reads/read_find.h"

#include <stdckdint.h>
#include <string.h>

#include "common/base/memory.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/net/loop/work.h"
#include "common/service/requests/collection_uuid.h"
#include "common/service/requests/known_fields.h"
#include "common/query/match/match.h"
#include "common/query/sort.h"
#include "mongos/cursors/partial_results.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/routing/body.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/shard_list.h"
#include "mongos/routing/snapshot.h"

[[nodiscard]] static bool not_negative(const bson_value_t *v, const char *field, int64_t *out, struct error *err) {
  *out = value_is_number(v) ? value_i64(v) : 0;
  return *out >= 0 || field_below(err, field, 0, *out);
}

static bool has_fields(const bson_value_t *v, bson_t *view) {
  if (v->value_type != BSON_TYPE_DOCUMENT && v->value_type != BSON_TYPE_ARRAY) return false;
  doc_view(view, v->value.v_doc.data, v->value.v_doc.data_len);
  return !bson_empty(view);
}

// Returns true if the filter has $near, which implies a sort by distance. A search of the filter's bytes avoids parsing
// most filters.
static bool is_by_distance(struct operation *op, const bson_value_t *given) {
  bson_t filter;
  if (!has_fields(given, &filter)) return false;
  const uint8_t *data = bson_get_data(&filter);
  if (!memchr(data, '$', filter.len)) return false;
  if (!memmem(data, filter.len, "$near", 5) && !memmem(data, filter.len, "$geoNear", 8)) return false;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const struct match *m =
      match_parse(a, &filter, &(struct match_options){.names_only = true, .budget = work_yielding(op)}, NULL);
  return m && match_near(m);
}

bool find_window_parse(struct operation *op, const bson_t *body, struct find_window *out, struct error *err) {
  enum { SKIP, LIMIT, SORT, PROJECTION, FILTER, FIELDS };
  static const char *const names[FIELDS] = {"skip", "limit", "sort", "projection", "filter"};
  bson_value_t given[FIELDS];
  elements_pick(body, names, FIELDS, given);
  *out = (struct find_window){0};
  if (!not_negative(&given[SKIP], names[SKIP], &out->skip, err) ||
      !not_negative(&given[LIMIT], names[LIMIT], &out->limit, err))
    return false;
  out->has_sort = has_fields(&given[SORT], &out->sort) && !doc_has(&out->sort, "$natural");
  out->has_projection = has_fields(&given[PROJECTION], &out->projection);
  out->by_score = out->has_sort && memmem(bson_get_data(&out->sort), out->sort.len, "$meta", 5);
  if (out->has_sort) return true;
  out->by_distance = is_by_distance(op, &given[FILTER]);
  return op_check(op, err) && memory_check(err); // The shards report other errors in the filter.
}

// Appends a projection that adds $sortKey. The merge needs that key, because the client's projection may remove the
// sort fields.
static void append_projection(bson_t *to, const struct find_window *w) {
  bson_t *with_key = DOC_BEGIN(to, "projection");
  if (w->has_projection) bson_concat(with_key, &w->projection);
  bson_t *meta = DOC_BEGIN(with_key, "$sortKey");
  bson_append_utf8(meta, "$meta", -1, "sortKey", -1);
  bson_append_document_end(with_key, meta);
  bson_append_document_end(to, with_key);
}

bson_t *find_for_shards(struct arena *a, const bson_t *body, const struct find_window *w) {
  static const char *const windowed[] = {"skip", "limit", "singleBatch", "allowPartialResults", NULL};
  static const char *const sorted[] = {"skip", "limit", "singleBatch", "allowPartialResults", "projection", NULL};
  bson_t *to = arena_bson(a);
  bool with_key = w->by_distance || w->by_score || (w->has_sort && w->has_projection);
  forward_fields(to, body, with_key ? sorted : windowed);
  if (with_key) append_projection(to, w);
  int64_t most;
  if (w->limit > 0 && !ckd_add(&most, w->limit, w->skip)) bson_append_int64(to, "limit", -1, most);
  return to;
}

void reply_empty_cursor(bson_t *reply, const char *ns, bool partial) {
  bson_t cursor, batch = BSON_INITIALIZER;
  bson_append_document_begin(reply, "cursor", -1, &cursor);
  bson_append_array(&cursor, "firstBatch", -1, &batch);
  if (partial) bson_append_bool(&cursor, "partialResultsReturned", -1, true);
  bson_append_int64(&cursor, "id", -1, 0);
  bson_append_utf8(&cursor, "ns", -1, ns, -1);
  bson_append_document_end(reply, &cursor);
}

struct find_job {
  struct request *r;
  bson_t filter;
  struct find_window window;
  bson_t *reply;
};

// The router handles this option itself, so it is not forwarded.
static const char *const partial_field[] = {"allowPartialResults", NULL};

static bool allows_partial(const struct find_job *j) {
  return j->r->transaction == NULL && doc_bool(j->r->body, "allowPartialResults", false);
}

// Fails only without the list of shards, because a partial result can omit a shard but not the config servers.
[[nodiscard]] static bool call_shards(const struct find_job *j, struct operation *op, struct shard_call *calls,
                                      size_t n, struct error *err) {
  if (!allows_partial(j)) {
    shard_calls_run(j->r, op, calls, n, CALL_READ);
    return true;
  }
  if (!shard_list_await(op, router_of(j->r), err)) return false;
  int64_t deadline = partial_reserve_time(op);
  shard_calls_run(j->r, op, calls, n, CALL_PARTIAL_READ);
  op->deadline_ms = deadline;
  return true;
}

[[nodiscard]] static bool find_one(struct find_job *j, struct operation *op, struct router *rt,
                                   const struct placement *p, const struct target *target, struct error *err) {
  bool partial = allows_partial(j);
  struct shard_call call = {.target = *target, .body = forward_body(j->r, partial_field)};
  if (!call_shards(j, op, &call, 1, err)) return false;
  if (!call.ok && partial && partial_skips(&call.err)) {
    reply_empty_cursor(j->reply, p->ns, true);
    return true;
  }
  if (!shard_calls_ok(rt, p, &call, 1, err)) return false;
  return cursor_reply_direct(j->r, &call, p->ns, doc_bool(j->r->body, "noCursorTimeout", false), j->reply, err);
}

[[nodiscard]] static bool set_up_merge(struct find_job *j, const struct placement *p, struct router_cursor *c,
                                       struct error *err) {
  struct arena *a = cursor_arena(c);
  const struct find_window *w = &j->window;
  cursor_set_window(c, w->skip, w->limit);
  if (doc_bool(j->r->body, "noCursorTimeout", false)) cursor_set_no_timeout(c);
  if (!w->has_sort && !w->by_distance) return true;
  bson_t *distance = doc_of_int32(a, "distance", 1);
  const bson_t *pattern = w->has_sort ? doc_copy(a, &w->sort) : distance;
  const struct collation *collation;
  struct sort *sort = sort_parse(a, pattern, err);
  if (sort == NULL || !collation_of(a, body_collated(a, p, NULL, j->r->body), &collation, err)) return false;
  sort_collate(sort, collation);
  cursor_set_sort(c, sort, w->has_projection || w->by_distance || w->by_score);
  return true;
}

// Removes the calls to unavailable and late shards, and returns how many calls remain.
static size_t leave_out_absent(struct shard_call *calls, size_t n) {
  size_t kept = 0;
  for (size_t i = 0; i < n; i++)
    if (calls[i].ok || !partial_skips(&calls[i].err)) calls[kept++] = calls[i];
  return kept;
}

[[nodiscard]] static bool find_many(struct find_job *j, struct operation *op, struct router *rt,
                                    const struct placement *p, const struct target *targets, size_t n,
                                    struct error *err) {
  struct request *r = j->r;
  struct router_cursor *c = router_cursor_new(rt, r, p->ns);
  if (!set_up_merge(j, p, c, err)) {
    cursor_discard(c);
    return false;
  }
  struct shard_call *calls = shard_calls_new(op->arena, targets, n, find_for_shards(op->arena, r->body, &j->window));
  if (!call_shards(j, op, calls, n, err)) {
    cursor_discard(c);
    return false;
  }
  if (allows_partial(j)) {
    size_t present = leave_out_absent(calls, n);
    cursor_set_partial(c, present < n);
    n = present;
  }
  bool ok = shard_calls_ok(rt, p, calls, n, err);
  for (size_t i = 0; ok && i < n; i++) ok = cursor_add_shard(c, &calls[i], err);
  if (!ok) {
    cursor_discard(c);
    return false;
  }
  int64_t batch_size = doc_i64(r->body, "batchSize", -1);
  return router_cursor_reply(op, c, true, batch_size, doc_bool(r->body, "singleBatch", false), j->reply, err);
}

[[nodiscard]] static bool find_attempt(struct operation *op, struct router *rt, const struct placement *p, void *ctx,
                                       struct error *err) {
  struct find_job *j = ctx;
  if (p->kind == PLACE_NOWHERE) {
    if (!collection_uuid_check_absent(op->arena, j->r->body, p->ns, err)) return false;
    if (!body_filter_check(j->r, &j->filter, err)) return false;
    if (j->window.has_sort && sort_parse(op->arena, &j->window.sort, err) == NULL) return false;
    reply_empty_cursor(j->reply, p->ns, false);
    return true;
  }
  struct filter_spec f = {.filter = &j->filter, .options = j->r->body, .command = j->r->body, .op = j->r->op};
  struct target *targets;
  size_t n;
  bool exact;
  if (!placement_targets(op->arena, p, &f, &targets, &n, &exact, err)) return false;
  placement_count(rt, TARGETED_FIND, p, n);
  if (n == 1) return find_one(j, op, rt, p, targets, err);
  return find_many(j, op, rt, p, targets, n, err);
}

bool run_find(struct request *r, bson_t *reply, struct error *err) {
  struct find_job j = {.r = r, .reply = reply};
  bson_t checked;
  if (!request_needs_collection(r, err) || !body_document(r, "filter", &j.filter, err) ||
      !body_document(r, "sort", &checked, err) || !body_document(r, "projection", &checked, err) ||
      !find_window_parse(r->op, r->body, &j.window, err)) {
    return false;
  }
  return snapshot_routed_run(r, "find", find_attempt, &j, err);
}
