// See virtual.h.
#include "common/node/catalog/virtual.h"

#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/service/daemon.h"
#include "common/net/loop/work.h"
#include "common/node/catalog/views.h"
#include "common/node/crud/local_database.h"
#include "common/node/diagnostics/system_profile.h"
#include "common/node/internal.h"
#include "common/node/replication/oplog.h"

#define OPLOG_NS "local.oplog.rs"
#define STARTUP_NS "local.startup_log"

enum { MOST_ENTRIES = 64, MOST_BYTES = 1 << 20 };

struct virtual_scan {
  struct node *node;
  const struct query *query;
  struct arena *window; // holds the documents that have been read but not returned yet
  const bson_t **docs;
  size_t n, at, bytes;
  size_t capacity; // the capacity of `docs`, if the scan reads the log
  bool backward;
  uint64_t next, last; // log indexes still to be read: next..last
  // The size of the next window of a backward scan. It starts small, because a reader may want only the newest entry.
  size_t width;
  uint64_t since; // The filter's lower bound on the time, until its position in the log has been found. 0 = none.
  struct sorter *sorter; // sorts into an order other than the log's; NULL if the query needs none
  struct spill spill;
  bool sorted;
  bool done;
  bool tails;
  struct profile_scan *profile; // fills the window instead of the log; NULL unless this is system.profile
};

bool virtual_is(const char *ns) {
  return !strcmp(ns, OPLOG_NS) || !strcmp(ns, STARTUP_NS) || views_is_list(ns) || system_profile_is(ns);
}

bool virtual_is_own(const struct node *n, const char *ns) {
  return !strncmp(ns, "local.", 6) && !virtual_is(ns) && !store_collection(n->store, ns);
}

// --- startup_log ---

static const bson_t *startup_document(const struct node *n, struct arena *a) {
  bson_t *doc = arena_bson(a), child;
  const char *colon = strrchr(n->host_port, ':');
  const char *host = arena_strndup(a, n->host_port, colon ? (size_t)(colon - n->host_port) : strlen(n->host_port));
  int64_t started = n->own->started_wall_ms;
  time_t seconds = (time_t)(started / 1000);
  struct tm tm;
  char text[64];
  (void)localtime_r(&seconds, &tm);
  (void)strftime(text, sizeof text, "%a %b %e %H:%M:%S", &tm);
  BSON_APPEND_UTF8(doc, "_id", arena_printf(a, "%s-%lld", host, (long long)started));
  BSON_APPEND_UTF8(doc, "hostname", host);
  BSON_APPEND_DATE_TIME(doc, "startTime", started);
  BSON_APPEND_UTF8(doc, "startTimeLocal", arena_printf(a, "%s.%03d", text, (int)(started % 1000)));
  BSON_APPEND_DOCUMENT_BEGIN(doc, "cmdLine", &child);
  options_describe(n->own->command_line, &child);
  bson_append_document_end(doc, &child);
  BSON_APPEND_INT64(doc, "pid", getpid());
  BCON_APPEND(doc, "buildinfo", "{", "version", BCON_UTF8(shardlet_version), "gitVersion",
              BCON_UTF8(shardlet_own_version), "}");
  return doc;
}

// --- this member's own documents ---

[[nodiscard]] static bool sort_documents(struct arena *a, const struct query *q, const bson_t **docs, size_t n,
                                         struct error *err) {
  struct sorter *s = sorter_new(a, q->sort, 0);
  for (size_t i = 0; i < n; i++) {
    if (!sorter_add(s, docs[i], err)) return false;
  }
  if (!sorter_finish(s, NULL, err)) return false;
  for (size_t i = 0; i < n; i++) docs[i] = doc_copy(a, sorter_next(s));
  return true;
}

static void turn_around(const bson_t **docs, size_t n) {
  for (size_t i = 0; i < n / 2; i++) {
    const bson_t *other = docs[i];
    docs[i] = docs[n - 1 - i];
    docs[n - 1 - i] = other;
  }
}

[[nodiscard]] static bool open_own(struct virtual_scan *v, struct arena *a, const char *ns, struct error *err) {
  v->n = own_documents_list(v->node, a, ns, &v->docs);
  v->next = 1; // makes next..last empty, so that no log entry is read
  if (v->query->natural < 0) turn_around(v->docs, v->n);
  return !v->query->sort || sort_documents(a, v->query, v->docs, v->n, err);
}

// --- scanning ---

// Returns 1 or -1 if reading the log forwards or backwards gives the query's order, and 0 if neither does.
static int direction(const struct query *q) {
  bson_iter_t it;
  if (!q->sort) return q->natural < 0 ? -1 : 1;
  if (doc_first(q->sort_spec, &it) && !strcmp(bson_iter_key(&it), "ts")) {
    int way = iter_i64(&it) < 0 ? -1 : 1;
    if (!bson_iter_next(&it)) return way;
  }
  return 0;
}

static uint64_t earliest_time(const bson_t *filter) {
  bson_t part;
  uint64_t ts = 0;
  if (doc_timestamp(filter, "ts", &ts) ||
      (doc_doc(filter, "ts", &part) && (doc_timestamp(&part, "$gte", &ts) || doc_timestamp(&part, "$gt", &ts))))
    return ts;
  for (bson_iter_t it = doc_children(filter, "$and"); bson_iter_next(&it);) {
    const bson_t *each = ITER_DOC(&it);
    ts = earliest_time(each);
    if (ts) return ts;
  }
  return 0;
}

[[nodiscard]] static bool open_log(struct virtual_scan *v, struct arena *a, struct error *err) {
  const struct query *q = v->query;
  if (q->hint_name || q->hint_key)
    return error_set(err, ERR_BadValue, "hint provided does not correspond to an existing index");
  v->backward = direction(q) < 0;
  v->width = 1;
  v->since = q->filter ? earliest_time(q->filter) : 0;
  repl_log_bounds(v->node->repl, &v->next, &v->last);
  if (direction(q)) return true;
  v->spill = spill_of(&q->spilling, SPILL_SORT, "Sort", q->options.budget);
  v->sorter = sorter_new(a, q->sort, q->skip ? 0 : (size_t)q->limit);
  sorter_spill_to(v->sorter, &v->spill);
  return true;
}

struct virtual_scan *virtual_open(struct arena *a, struct node *n, const char *ns, const struct query *q,
                                  struct error *err) {
  struct virtual_scan *v = arena_zalloc(a, sizeof *v);
  v->node = n;
  v->query = q;
  if (!virtual_is(ns)) return open_own(v, a, ns, err) ? v : NULL;
  v->window = arena_child(a);
  v->docs = arena_alloc(a, sizeof *v->docs);
  v->next = 1; // makes next..last empty, so that no log entry is read
  if (views_is_list(ns)) {
    v->n = views_list(a, n->store, ns, &v->docs);
    return v;
  }
  if (system_profile_is(ns)) {
    v->profile = profile_scan_open(a, n, ns, q);
    return v;
  }
  if (!strcmp(ns, STARTUP_NS)) {
    v->docs[v->n++] = startup_document(n, a);
    return v;
  }
  return open_log(v, a, err) ? v : NULL;
}

bool virtual_tail(struct virtual_scan *v, struct error *err) {
  v->tails = !v->query->sort && v->query->natural >= 0;
  return v->tails || error_set(err, ERR_BadValue, "cannot use tailable option with a sort other than {$natural: 1}");
}

struct filling {
  struct virtual_scan *v;
  uint64_t until;
};

static void take_document(void *ctx, const bson_t *doc) {
  struct virtual_scan *v = ctx;
  if (v->n == v->capacity) {
    v->capacity = v->n ? 2 * v->n : MOST_ENTRIES;
    const bson_t **larger = arena_alloc(v->window, v->capacity * sizeof *larger);
    memcpy(larger, v->docs, v->n * sizeof *larger);
    v->docs = larger;
  }
  v->docs[v->n++] = doc;
  v->bytes += doc->len;
}

static bool take_entry(void *ctx, uint64_t index, int64_t term, const bson_t *entry) {
  struct filling *f = ctx;
  struct virtual_scan *v = f->v;
  if (index > f->until) return false;
  if (!v->backward) v->next = index + 1;
  oplog_each_document(v->window, v->node->store, term, entry, take_document, v);
  return index < f->until && (v->backward || (v->n < MOST_ENTRIES && v->bytes < MOST_BYTES));
}

[[nodiscard]] static bool read_forward(struct operation *op, struct virtual_scan *v, struct error *err) {
  struct filling f = {.v = v, .until = v->last};
  if (!repl_read_log(op, v->node->repl, v->next, take_entry, &f, err)) return false;
  if (!v->n) v->next = v->last + 1; // the remaining entries produce no documents
  return true;
}

[[nodiscard]] static bool read_backward(struct operation *op, struct virtual_scan *v, struct error *err) {
  uint64_t left = v->last - v->next + 1;
  struct filling f = {.v = v, .until = v->last};
  uint64_t from = v->last - (left < v->width ? left : v->width) + 1;
  v->last = from - 1;
  if (v->width < MOST_ENTRIES) v->width *= 2;
  if (!repl_read_log(op, v->node->repl, from, take_entry, &f, err)) return false;
  turn_around(v->docs, v->n);
  return true;
}

[[nodiscard]] static bool fill(struct operation *op, struct virtual_scan *v, struct error *err) {
  uint64_t first, last;
  v->n = v->at = v->bytes = v->capacity = 0;
  if (v->profile) {
    if (!profile_scan_next(op, v->profile, v->tails, v->docs, err)) return false;
    v->n = v->docs[0] != NULL;
    return true;
  }
  if (v->window) arena_reset(v->window);
  // If the log does not reach back to `since`, the scan reads all of it.
  if (v->since && !repl_find_time(op, v->node->repl, v->since, &v->next, err) && !op_check(op, err)) return false;
  v->since = 0;
  while (!v->n && v->next <= v->last) {
    repl_log_bounds(v->node->repl, &first, &last);
    // A backward scan just ends earlier if the log has been truncated in the meantime.
    if (v->backward && first > v->next) v->next = first;
    if (v->next > v->last) break;
    if (first > v->next)
      return error_set(err, ERR_CappedPositionLost,
                       "CollectionScan died due to position in capped collection being deleted");
    if (!(v->backward ? read_backward : read_forward)(op, v, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool next_matching(struct operation *op, struct virtual_scan *v, const bson_t **doc,
                                        struct error *err) {
  uint64_t first;
  if (v->tails) repl_log_bounds(v->node->repl, &first, &v->last);
  v->done = v->done && !v->tails;
  for (*doc = NULL; !v->done;) {
    if (v->at == v->n && !fill(op, v, err)) return false;
    if (v->at == v->n) {
      v->done = true;
      break;
    }
    const bson_t *next = v->docs[v->at++];
    *err = (struct error){0};
    work_yields(op, v->query->options.budget, NULL, NULL); // Matching may yield, because the scan owns these documents.
    if (match_doc(v->query->match, next)) {
      *doc = next;
      return true;
    }
    if (!match_ok(v->query->match, err) || !op_yield_if_due(op, err)) return false;
  }
  return true;
}

bool virtual_next(struct operation *op, struct virtual_scan *v, const bson_t **doc, struct error *err) {
  if (!v->sorter) return next_matching(op, v, doc, err);
  work_yields(op, v->query->options.budget, NULL, NULL);
  while (!v->sorted) {
    if (!next_matching(op, v, doc, err) || !sorter_work(v->sorter, err)) return false;
    if (!(*doc ? sorter_add(v->sorter, *doc, err) : sorter_finish(v->sorter, v->query->options.budget, err)))
      return false;
    v->sorted = !*doc;
  }
  if (!sorter_work(v->sorter, err)) return false;
  *doc = sorter_next(v->sorter);
  return true;
}

bool virtual_at_end(const struct virtual_scan *v) {
  return !v->tails && !v->sorter && (v->done || (!v->profile && v->at == v->n && v->next > v->last));
}

// --- statistics and listing ---

int64_t virtual_count(const struct node *n, const char *ns) {
  uint64_t first, last;
  const bson_t **docs;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  if (!strcmp(ns, STARTUP_NS)) return 1;
  const struct profiled *profile = system_profile(n, ns);
  if (system_profile_is(ns)) return profile ? (int64_t)(profile->end - profile->first) : 0;
  if (views_is_list(ns)) return (int64_t)views_list(a, n->store, ns, &docs);
  repl_log_bounds(n->repl, &first, &last);
  return first && last >= first ? (int64_t)(last - first + 1) : 0;
}

bool virtual_exists(const struct node *n, const char *ns) {
  const bson_t **docs;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  if (virtual_is_own(n, ns)) return own_documents_list(n, a, ns, &docs) > 0;
  return virtual_is(ns) && (system_profile(n, ns) || virtual_count(n, ns));
}

void virtual_storage_stats(const struct node *n, const char *ns, int64_t scale, bson_t *out) {
  uint64_t bytes = 0, most = 0;
  int64_t count = virtual_count(n, ns);
  if (!strcmp(ns, OPLOG_NS)) repl_log_bytes(n->repl, &bytes, &most);
  const struct profiled *profile = system_profile(n, ns);
  if (profile) {
    bytes = (uint64_t)profile->bytes;
    most = (uint64_t)profile->most_bytes;
  }
  doc_append_num(out, "size", (int64_t)bytes / scale);
  doc_append_num(out, "count", count);
  if (count) doc_append_num(out, "avgObjSize", (int64_t)bytes / count);
  doc_append_num(out, "storageSize", (int64_t)bytes / scale);
  doc_append_num(out, "freeStorageSize", 0);
  BSON_APPEND_BOOL(out, "capped", true);
  doc_append_num(out, "max", profile ? profile->most_count : 0);
  doc_append_num(out, "maxSize", (int64_t)most / scale);
  BSON_APPEND_INT32(out, "nindexes", 0);
  bson_t *sizes = DOC_BEGIN(out, "indexSizes");
  bson_append_document_end(out, sizes);
  doc_append_num(out, "totalIndexSize", 0);
  doc_append_num(out, "totalSize", (int64_t)bytes / scale);
  doc_append_num(out, "scaleFactor", scale);
}

static const bson_t *describe(struct arena *a, const char *name, uint64_t size) {
  bson_t *doc = arena_bson(a), part;
  BSON_APPEND_UTF8(doc, "name", name);
  BSON_APPEND_UTF8(doc, "type", "collection");
  BSON_APPEND_DOCUMENT_BEGIN(doc, "options", &part);
  BSON_APPEND_BOOL(&part, "capped", true);
  doc_append_num(&part, "size", (int64_t)size);
  bson_append_document_end(doc, &part);
  BCON_APPEND(doc, "info", "{", "readOnly", BCON_BOOL(true), "}");
  return doc;
}

struct listing {
  struct arena *arena;
  void (*fn)(void *ctx, const bson_t *doc);
  void *ctx;
};

static const bson_t *describe_own(struct arena *a, const char *name) {
  bson_t *doc = arena_bson(a), part;
  BSON_APPEND_UTF8(doc, "name", name);
  BSON_APPEND_UTF8(doc, "type", "collection");
  BSON_APPEND_DOCUMENT_BEGIN(doc, "options", &part);
  bson_append_document_end(doc, &part);
  BCON_APPEND(doc, "info", "{", "readOnly", BCON_BOOL(false), "}");
  return doc;
}

static void list_own(void *ctx, const char *name) {
  struct listing *l = ctx;
  l->fn(l->ctx, describe_own(l->arena, name));
}

void virtual_list(const struct node *n, struct arena *a, const char *db, void (*fn)(void *ctx, const bson_t *doc),
                  void *ctx) {
  enum { STARTUP_BYTES = 10 * 1024 * 1024 };
  uint64_t bytes = 0, most = 0;
  const char *views = arena_printf(a, "%s.system.views", db);
  if (virtual_count(n, views)) fn(ctx, describe_own(a, "system.views"));
  const struct profiled *profile = system_profile(n, arena_printf(a, "%s." PROFILE_COLLECTION, db));
  if (profile) fn(ctx, describe(a, PROFILE_COLLECTION, (uint64_t)profile->most_bytes));
  if (strcmp(db, "local") != 0) return;
  if (repl_config(n->repl)) {
    repl_log_bytes(n->repl, &bytes, &most);
    fn(ctx, describe(a, "oplog.rs", most));
  }
  fn(ctx, describe(a, "startup_log", STARTUP_BYTES));
  own_documents_each(n, list_own, &(struct listing){.arena = a, .fn = fn, .ctx = ctx});
}
