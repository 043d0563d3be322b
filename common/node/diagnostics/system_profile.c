// See system_profile.h.
#include "common/node/diagnostics/system_profile.h"

#include <stdio.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/known_fields.h"
#include "common/service/profiling/profile.h"
#include "common/net/loop/work.h"
#include "common/node/internal.h"

static struct profiler *profiler_of(const struct node *n) {
  return dispatcher_profile(n->dispatcher)->profiler;
}

bool system_profile_is(const char *ns) {
  const char *dot = ns ? strchr(ns, '.') : NULL;
  return dot && !strcmp(dot + 1, PROFILE_COLLECTION);
}

const struct profiled *system_profile(const struct node *n, const char *ns) {
  char db[256];
  if (!system_profile_is(ns)) return NULL;
  (void)snprintf(db, sizeof db, "%.*s", (int)strcspn(ns, "."), ns);
  const struct profiled *d = profiler_find(profiler_of(n), db);
  return d && d->most_bytes ? d : NULL;
}

bool system_profile_create(struct request *r, struct error *err) {
  int64_t size = doc_i64(r->body, "size", 0), count = doc_i64(r->body, "max", 0);
  for (bson_iter_t it = r->first; bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (known_field_is_generic(name) || !strcmp(name, "capped") || !strcmp(name, "size") || !strcmp(name, "max"))
      continue;
    return error_set(err, ERR_InvalidOptions, "%s cannot have the option '%s'", r->ns, name);
  }
  if (!doc_bool(r->body, "capped", false) || size <= 0 || size > PROFILE_MOST_BYTES)
    return error_set(err, ERR_InvalidOptions, "%s is kept in memory: it has to be capped, at %d bytes at most", r->ns,
                     PROFILE_MOST_BYTES);
  struct profiled *d = profiler_get(profiler_of(request_node(r)), r->db);
  if (d->most_bytes && (d->most_bytes != size || d->most_count != count))
    return error_set(err, ERR_NamespaceExists, "Collection %s already exists.", r->ns);
  d->most_bytes = size;
  d->most_count = count;
  return true;
}

bool system_profile_drop(struct request *r, bson_t *reply, struct error *err) {
  struct profiled *d = profiler_find(profiler_of(request_node(r)), r->db);
  if (!d || !d->most_bytes) return true;
  if (d->level != PROFILE_OFF)
    return error_set(err, ERR_IllegalOperation, "turn off profiling before dropping system.profile collection");
  profiled_drop(d);
  BSON_APPEND_INT32(reply, "nIndexesWas", 0);
  BSON_APPEND_UTF8(reply, "ns", r->ns);
  return true;
}

// --- reading ---

struct profile_scan {
  struct node *node;
  const char *ns;
  const struct query *query;
  struct arena *arena, *row;
  uint64_t first, end;   // the numbers of the entries that remain to be read
  struct sorter *sorter; // NULL: not sorted (yet)
};

struct profile_scan *profile_scan_open(struct arena *a, struct node *n, const char *ns, const struct query *q) {
  const struct profiled *d = system_profile(n, ns);
  struct profile_scan *s = arena_alloc(a, sizeof *s);
  *s = (struct profile_scan){.node = n, .ns = ns, .query = q, .arena = a, .row = arena_child(a), .end = d ? d->end : 0};
  return s;
}

static const bson_t *next_as_kept(struct profile_scan *s, bool tails) {
  const struct profiled *d = system_profile(s->node, s->ns);
  bool backward = s->query->natural < 0;
  if (!d) return NULL;
  if (s->first < d->first) s->first = d->first;
  if (s->end > d->end || (tails && !backward)) s->end = d->end;
  if (s->first >= s->end) return NULL;
  arena_reset(s->row);
  return doc_copy(s->row, profiled_document(d, backward ? --s->end : s->first++));
}

[[nodiscard]] static bool sort_all(struct operation *op, struct profile_scan *s, struct error *err) {
  s->sorter = sorter_new(s->arena, s->query->sort, 0);
  for (const bson_t *doc; (doc = next_as_kept(s, false));)
    if (!sorter_add(s->sorter, doc, err) || !op_yield_if_due(op, err)) return false;
  work_yields(op, s->query->options.budget, NULL, NULL);
  return sorter_finish(s->sorter, s->query->options.budget, err);
}

bool profile_scan_next(struct operation *op, struct profile_scan *s, bool tails, const bson_t **doc,
                       struct error *err) {
  if (s->query->sort && tails)
    return error_set(err, ERR_BadValue, "cannot use tailable option with a sort other than {$natural: 1}");
  if (s->query->sort && !s->sorter && !sort_all(op, s, err)) return false;
  *doc = s->sorter ? sorter_next(s->sorter) : next_as_kept(s, tails);
  return true;
}
