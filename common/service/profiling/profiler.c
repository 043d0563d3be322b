// See profiler.h.
#include "common/service/profiling/profiler.h"

#include <stdlib.h>

#include "common/base/budget.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/query/match/match.h"

enum { FILTER_WORK = 10 * BUDGET_ROUND };

struct profiler {
  struct map *by_db; // struct profiled *
};

struct profile_filter {
  struct arena *arena;
  const bson_t *given;
  struct match *match;
  struct budget budget;
};

// --- documents ---

static void remove_oldest(struct profiled *d) {
  bson_t *doc = map_remove(d->documents, &d->first, sizeof d->first);
  d->first++;
  d->bytes -= doc->len;
  bson_destroy(doc);
}

void profiled_add(struct profiled *d, const bson_t *report) {
  bson_t *doc = bson_sized_new(report->len);
  // A command may nest deeper than a document in a reply can.
  if (doc_nests_within(bson_get_data(report), report->len, DOC_MAX_STORED_DEPTH))
    bson_concat(doc, report);
  else
    bson_copy_to_excluding_noinit(report, doc, "command", "originatingCommand", NULL);
  while (d->first < d->end && (d->bytes + doc->len > d->most_bytes || (int64_t)(d->end - d->first) == d->most_count))
    remove_oldest(d);
  (void)map_put(d->documents, &d->end, sizeof d->end, doc);
  d->end++;
  d->bytes += doc->len;
}

const bson_t *profiled_document(const struct profiled *d, uint64_t number) {
  return map_get(d->documents, &number, sizeof number);
}

void profiled_drop(struct profiled *d) {
  while (d->first < d->end) remove_oldest(d);
  d->most_bytes = d->most_count = 0;
}

// --- settings ---

void profiled_set_level(struct profiled *d, int level) {
  d->level = level;
  if (level != PROFILE_OFF && !d->most_bytes) d->most_bytes = PROFILE_BYTES;
}

[[nodiscard]] static bool give_up(struct budget *b, struct error *err) {
  return error_set(err, ERR_BadValue, "the filter takes too long to be asked after every command");
}

[[nodiscard]] static struct profile_filter *filter_new(const bson_t *filter, struct error *err) {
  struct arena *a = arena_new();
  struct profile_filter *f = arena_alloc(a, sizeof *f);
  *f = (struct profile_filter){
      .arena = a, .given = doc_copy(a, filter), .budget = {.left = FILTER_WORK, .look = give_up}};
  f->match = match_parse_without_where(a, filter, &(struct match_options){.budget = &f->budget}, err);
  if (f->match) return f;
  arena_free(a);
  return NULL;
}

bool profiled_set_filter(struct profiled *d, const bson_t *filter, struct error *err) {
  struct profile_filter *f = filter ? filter_new(filter, err) : NULL;
  if (filter && !f) return false;
  if (d->filter) arena_free(d->filter->arena);
  d->filter = f;
  return true;
}

void profiled_append_filter(const struct profiled *d, bson_t *reply) {
  bson_t *filter = DOC_BEGIN(reply, "filter");
  match_describe(d->filter->match, filter);
  bson_append_document_end(reply, filter);
  BSON_APPEND_UTF8(reply, "note", "The filter says what is logged and profiled: slowms and sampleRate do not count.");
}

bool profiled_matches(struct profiled *d, const bson_t *report) {
  struct error ignored = {0};
  d->filter->budget.left = FILTER_WORK;
  bool matches = match_doc(d->filter->match, report);
  // Parse the filter again after a failure, because a matcher that has failed once matches nothing afterwards.
  // If this command lacks the memory for that, the next command tries again.
  if (!match_ok(d->filter->match, NULL)) (void)profiled_set_filter(d, d->filter->given, &ignored);
  return matches;
}

// --- databases ---

struct profiler *profiler_new(void) {
  struct profiler *p = object_new(sizeof *p);
  p->by_db = map_new();
  return p;
}

static void profiled_free(void *value) {
  struct profiled *d = value;
  if (!d) return;
  profiled_drop(d);
  if (d->filter) arena_free(d->filter->arena);
  map_free(d->documents, NULL);
  free(d);
}

void profiler_free(struct profiler *p) {
  map_free(p->by_db, profiled_free);
  free(p);
}

struct profiled *profiler_find(const struct profiler *p, const char *db) {
  return map_count(p->by_db) ? map_gets(p->by_db, db) : NULL;
}

struct profiled *profiler_get(struct profiler *p, const char *db) {
  struct profiled *d = profiler_find(p, db);
  if (d) return d;
  d = object_new(sizeof *d);
  d->documents = map_new();
  (void)map_puts(p->by_db, db, d);
  return d;
}

void profiler_forget(struct profiler *p, const char *db) {
  profiled_free(map_removes(p->by_db, db));
}
