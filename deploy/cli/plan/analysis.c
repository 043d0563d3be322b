// The order of the steps matters. The dumps' metadata comes first, because queries on views need it. The queries come
// next, because they determine the fields to sample. Each collection is evaluated as soon as its documents end, so that
// only the unfinished collections occupy memory.
#include "deploy/cli/plan/analysis.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/workload/shape.h"
#include "deploy/cli/plan/current_keys.h"
#include "deploy/cli/plan/input/dump.h"
#include "deploy/cli/plan/input_notes.h"
#include "deploy/cli/plan/namespaces.h"
#include "deploy/cli/plan/ranking.h"
#include "deploy/cli/plan/rehearsal/spool.h"
#include "deploy/cli/plan/study.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/test/reading.h"

enum { SAMPLE_MEMORY = 48 << 20, MAX_SAMPLE_BYTES = 12 << 20, MIN_SAMPLE_BYTES = 256 << 10 };

struct member { // a collection of a dump
  struct dumped_name name;
  struct study *study; // NULL before its first document and after its end
  struct query_file *profile;
  struct spooled_collection *spooled; // NULL without a rehearsal
  const bson_t *metadata;             // for the buckets of a time series collection, that of the collection
  bool is_read, is_skipped;
};

struct analysis {
  struct plan *plan;
  struct arena *arena, *scratch;
  struct progress progress;
  struct files *files;
  struct queries *queries;
  struct query_sources sources;
  struct hidden_bias hidden_bias;
  struct member **all;
  size_t n_members, members_cap;
  struct dump **dumps, *current;
  size_t n_dumps, n_collections;
  int64_t open_studies;
  struct map *members, *time_series; // namespace -> struct member
  struct map *dumped_files;          // path -> struct dump_collection
  bool has_late_profile;
};

static bool is_catalog(const struct dump_collection *c) {
  return !strcmp(c->db, "config") && !strcmp(c->name, "collections");
}

// The profile and the catalog determine the candidates of the other collections.
static bool is_read_first(const struct dump_collection *c) {
  return dump_is_profile(c) || is_catalog(c);
}

static bool is_analyzed(const struct dump_collection *c) {
  const struct member *m = c->user;
  return *c->db && !dump_is_profile(c) && !namespace_is_internal(m->name.ns) && !namespace_is_system(m->name.ns) &&
         !dump_is_view(c) && !m->is_skipped;
}

// --- reading documents ---

static bool wants_first(void *ctx, const struct dump_collection *c) {
  return is_read_first(c) && !((const struct member *)c->user)->is_read;
}

static bool wants_any(void *ctx, const struct dump_collection *c) {
  return wants_first(ctx, c) || is_analyzed(c);
}

static struct study *study_of(struct analysis *x, struct dump_collection *c) {
  struct member *m = c->user;
  if (m->study) return m->study;
  int64_t sharing = ++x->open_studies;
  size_t bytes = (size_t)(SAMPLE_MEMORY / BSON_MAX(sharing, x->current->parallel));
  m->study =
      study_begin(x->plan, m->name.ns, m->metadata, BSON_MIN(BSON_MAX(bytes, MIN_SAMPLE_BYTES), MAX_SAMPLE_BYTES));
  m->study->has_data = true;
  return m->study;
}

static void take_document(void *ctx, struct dump_collection *c, const uint8_t *data, size_t len) {
  struct analysis *x = ctx;
  struct member *m = c->user;
  if (m->study || !is_read_first(c)) {
    study_add(study_of(x, c), data, len);
    if (m->spooled) spool_add(x->plan->spool, m->spooled, data, len);
    return;
  }
  const bson_t *entry = DOC_VIEW(data, len);
  if (is_catalog(c)) {
    current_keys_add(x->plan, entry);
    return;
  }
  if (!m->profile) m->profile = query_sources_add(&x->sources, m->name.ns);
  entries_add(&m->profile->entries, entry);
}

static void end_collection(void *ctx, struct dump_collection *c) {
  struct analysis *x = ctx;
  struct member *m = c->user;
  m->is_read = true;
  if (m->profile) entries_finish(&m->profile->entries);
  x->has_late_profile |= m->profile && x->plan->n_collections > 0;
  if (is_read_first(c)) return;
  study_finish(study_of(x, c), x->plan, x->n_collections);
  m->study = NULL;
  x->open_studies--;
}

static bool needs_first_pass(const struct dump *d) {
  for (size_t i = 0; i < d->n; i++) {
    if (is_read_first(&d->collections[i])) return true;
  }
  return false;
}

[[nodiscard]] static bool read_first_pass(struct analysis *x, struct error *err) {
  for (size_t i = 0; i < x->n_dumps; i++) {
    struct dump *d = x->current = x->dumps[i];
    if (d->pipe || !needs_first_pass(d)) continue;
    int64_t before = x->progress.done;
    if (!dump_read(d, &(struct dump_reader){wants_first, take_document, end_collection, x}, err)) return false;
    x->progress.total += x->progress.done - before; // these bytes are read again
  }
  return true;
}

// A pipe comes first, because it may contain a profile, and because its writer is waiting.
[[nodiscard]] static bool read_documents(struct analysis *x, bool from_pipes, struct error *err) {
  for (size_t i = 0; i < x->n_dumps; i++) {
    x->current = x->dumps[i];
    if ((x->current->pipe != NULL) != from_pipes) continue;
    if (!dump_read(x->current, &(struct dump_reader){wants_any, take_document, end_collection, x}, err)) return false;
  }
  return true;
}

// --- the collections of the dumps ---

static void add_member(struct analysis *x, struct dump_collection *c) {
  struct member *m = c->user = arena_alloc(x->arena, sizeof *m);
  const char *ns = arena_printf(x->arena, "%s.%s", c->db, c->name);
  *m = (struct member){.name = {c, ns, ns}, .metadata = c->metadata};
  ARENA_PUSH(x->arena, x->all, x->n_members, x->members_cap, m);
  (void)map_puts(x->dumped_files, c->path, c);
  if (dump_is_time_series(c)) (void)map_puts(x->time_series, ns, m);
}

// A directory lists a time series collection twice: with its metadata, and with its buckets. The buckets take its place.
static void adopt_buckets(struct analysis *x, const struct dump_collection *c) {
  const char *name = time_series_of_buckets(c->name);
  if (!name) return;
  const char *ns = arena_printf(x->arena, "%s.%s", c->db, name);
  struct member *buckets = c->user, *collection = map_gets(x->time_series, ns);
  if (!collection) {
    note_time_series(x->plan, ns);
    return;
  }
  collection->is_skipped = true;
  buckets->name.ns = buckets->name.queried_as = ns;
  buckets->metadata = collection->metadata;
}

[[nodiscard]] static bool open_dumps(struct analysis *x, const char *const *paths, struct error *err) {
  size_t cap = 0;
  bool has_files = false;
  for (size_t i = 0; paths[i]; i++) {
    struct dump *d = dump_open(x->files, paths[i], &x->progress, err);
    if (!d) return false;
    ARENA_PUSH(x->arena, x->dumps, x->n_dumps, cap, d);
    has_files |= map_count(d->by_path) > 0;
    for (size_t j = 0; j < d->n; j++) add_member(x, &d->collections[j]);
  }
  for (size_t i = 0; i < x->n_members; i++) adopt_buckets(x, x->all[i]->name.collection);
  return !paths[0] || has_files || x->n_members ||
         files_none_usable(x->files, paths[0], "no .bson files, no mongodump archive and no .json files", err);
}

// --- the queries ---

// Reads the logs and the profiles. A second call replaces the results of the first.
[[nodiscard]] static bool read_queries(struct analysis *x, const char *const *paths, struct error *err) {
  if (x->queries) queries_free_examples(x->queries);
  x->plan->queries = x->queries = queries_new(x->arena);
  x->sources = (struct query_sources){x->queries, x->scratch, x->files, &x->progress, x->dumped_files, &x->hidden_bias};
  for (size_t i = 0; i < x->n_members; i++) {
    struct member *m = x->all[i];
    const char *ns = m->name.queried_as, *db = arena_strndup(x->arena, ns, strcspn(ns, "."));
    if (m->metadata) queries_declare(x->queries, db, ns, part_at(x->arena, m->metadata, "options"));
    m->is_read = false;
    m->profile = NULL;
  }
  queries_resolve_views(x->queries);
  return query_sources_read(&x->sources, paths, x->n_dumps > 0, err) && read_first_pass(x, err);
}

// Returns whether a view or a default collation was declared under a name that the queries do not use.
static bool has_renamed_definition(const struct analysis *x, const struct dumped_name *name) {
  const struct member *m = name->collection->user;
  if (dump_is_view(name->collection)) return !map_gets(x->queries->views, name->queried_as);
  return m->metadata && is_collated(part_at(x->scratch, m->metadata, "options"), NULL) &&
         !map_gets(x->queries->collations, name->queried_as);
}

[[nodiscard]] static bool match_names(struct analysis *x, const char *const *query_paths, struct error *err) {
  struct dumped_name **names = arena_alloc(x->arena, x->n_members * sizeof(struct dumped_name *));
  size_t n = 0;
  bool must_reread = false, has_pipe = false;
  for (size_t i = 0; i < x->n_members; i++) {
    struct dumped_name *name = &x->all[i]->name;
    if (is_analyzed(name->collection) || dump_is_view(name->collection)) names[n++] = name;
  }
  namespaces_match(x->plan, names, n);
  for (size_t i = 0; i < n; i++) must_reread |= has_renamed_definition(x, names[i]);
  for (size_t i = 0; query_paths[i]; i++) has_pipe |= path_is_pipe(query_paths[i]);
  if (must_reread && has_pipe)
    plan_note(x->plan, "The queries were read before the names were matched, so the dump's views and default "
                       "collations were not applied to them. Pass the queries as a file.");
  bool may_hide_bias = query_sources_may_hide_bias(&x->sources);
  x->plan->may_hide_bias = may_hide_bias && has_pipe;
  return !(must_reread || may_hide_bias) || has_pipe || read_queries(x, query_paths, err);
}

// --- the analysis ---

[[nodiscard]] static bool register_member(struct analysis *x, struct member *m, struct error *err) {
  const struct dump_collection *c = m->name.collection;
  const char *ns = m->name.ns;
  struct queried_collection *queries = queries_find(x->queries, m->name.queried_as);
  if (queries) (void)map_puts(x->queries->by_ns, ns, queries);
  const struct member *earlier = map_puts(x->members, m->name.queried_as, m);
  m->is_skipped = !m->metadata && map_gets(x->queries->time_series, m->name.queried_as); // its fields are unknown
  if (m->is_skipped) note_time_series(x->plan, ns);
  if (x->plan->spool && (is_analyzed(c) || dump_is_view(c)))
    m->spooled = spool_declare(x->plan->spool, ns, m->metadata);
  if (!is_analyzed(c)) return true;
  x->n_collections++;
  return !earlier ||
         error_set(err, ERR_BadValue, "--dump: the input contains %s twice, in %s and %s. Pass each collection once.",
                   ns, earlier->name.collection->path, c->path);
}

static void study_queried_collections(struct analysis *x) {
  for (size_t i = 0; i < x->queries->n; i++) {
    const char *ns = x->queries->collections[i]->ns;
    const struct collection_queries *q = evidence_choose(x->queries, ns, NULL);
    if (!q || !q->count || map_gets(x->members, ns)) continue;
    if (map_gets(x->queries->time_series, ns))
      note_time_series(x->plan, ns);
    else
      study_finish(study_begin(x->plan, ns, NULL, MIN_SAMPLE_BYTES), x->plan, x->n_collections + x->queries->n);
  }
}

[[nodiscard]] static bool run(struct analysis *x, const char *const *dumps, const char *const *query_paths,
                              struct error *err) {
  if (!open_dumps(x, dumps, err) || !read_queries(x, query_paths, err) || !match_names(x, query_paths, err))
    return false;
  for (size_t i = 0; i < x->n_members; i++) {
    if (!x->all[i]->is_skipped && !register_member(x, x->all[i], err)) return false;
  }
  if (!read_documents(x, true, err) || !read_documents(x, false, err)) return false;
  note_skipped_files(x->plan, x->files);
  note_query_sources(x->plan, &x->sources);
  study_queried_collections(x);
  plan_rank(x->plan);
  if (x->has_late_profile)
    plan_note(x->plan, "system.profile came after other collections in the pipe, so those were judged without its "
                       "queries. Pass the archive as a file.");
  note_missing_evidence(x->plan);
  return true;
}

bool plan_analyze(struct plan *p, const char *const *dumps, const char *const *query_files, struct error *err) {
  struct analysis x = {.plan = p,
                       .arena = p->arena,
                       .scratch = arena_new(),
                       .files = files_new(p->arena),
                       .members = map_in_arena(p->arena),
                       .time_series = map_in_arena(p->arena),
                       .dumped_files = map_in_arena(p->arena),
                       .hidden_bias = {.filtered = map_in_arena(p->arena)}};
  progress_start(&x.progress);
  bool ok = run(&x, dumps, query_files, err);
  progress_clear(&x.progress);
  for (size_t i = 0; i < x.n_members; i++) { // after a failure, some collections are unfinished
    if (x.all[i]->study) arena_free(x.all[i]->study->arena);
  }
  arena_free(x.scratch);
  return ok;
}
