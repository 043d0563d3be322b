#include "deploy/cli/plan/input_notes.h"

#include "common/bson/doc.h"
#include "deploy/cli/plan/warnings.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/text.h"

enum { LINE_REASONS = 5, NAMED_FILES = 10, CHUNKS_FOR_AN_EVEN_SHARD = 10 };

// The reasons of entries.h are followed by those of json_records.h.
static const struct {
  const char *name, *phrase;
} reasons[SKIP_REASONS + LINE_REASONS] = {
    [SKIP_NO_QUERY] = {"noQuery", "without a query"},
    [SKIP_INTERNAL] = {"internal", "on internal collections or from the database tools"},
    [SKIP_REPEATED] = {"repeated", "repeating a write"},
    [SKIP_GET_MORE] = {"getMore", "of getMore"},
    [SKIP_VIEW] = {"unknownView", "on views that the dump does not define"},
    [SKIP_TRUNCATED] = {"truncated", "with a truncated command"},
    [SKIP_NO_FILTERS] = {"noFilters", "of writes whose filters are not logged"},
    [SKIP_TOO_MANY_SHAPES] = {"tooManyShapes", "beyond the limit on query shapes"},
    [SKIP_FOREIGN] = {"otherJson", "with JSON of other programs"},
    {"otherText", "with other text"},
    {"oldFormat", "in the format of MongoDB 4.2 or earlier"},
    {"invalid", "with incomplete or invalid JSON"},
    {"encoding", "that are not encoded as UTF-8"},
    {"tooLarge", "too long or too deeply nested"},
};

static void add_source(struct plan *p, const struct query_file *f) {
  const int64_t lines[LINE_REASONS] = {f->lines.other_lines, f->lines.old_log_lines, f->lines.incomplete,
                                       f->lines.not_utf8, f->lines.beyond_limits};
  bson_t *skipped = arena_bson(p->arena);
  for (size_t i = SKIP_NONE + 1; i < SKIP_REASONS + LINE_REASONS; i++) {
    int64_t n = i < SKIP_REASONS ? f->entries.skipped[i] : lines[i - SKIP_REASONS];
    if (n) BSON_APPEND_INT64(skipped, reasons[i].name, n);
  }
  ARENA_PUSH(p->arena, p->sources, p->n_sources, p->sources_cap,
             (struct source_summary){arena_strdup(p->arena, f->name), f->entries.statements, skipped});
}

const char *source_text(struct arena *a, const struct source_summary *s) {
  const char *list = "";
  for (size_t i = SKIP_NONE + 1; i < SKIP_REASONS + LINE_REASONS; i++) {
    int64_t n = doc_i64(s->skipped, reasons[i].name, 0);
    if (n)
      list = arena_printf(a, "%s%s %s %s", list, *list ? "," : " Skipped entries:", text_count(a, n, NULL),
                          reasons[i].phrase);
  }
  return arena_printf(a, "Read %s from %s.%s%s", queries_text(a, s->queries), s->name, list, *list ? "." : "");
}

// The files to which a note applies. Rotated logs share their weaknesses, so each note appears once.
struct affected {
  const char *first, *others;
  int64_t files;
};

static void affect(struct arena *a, struct affected *x, const char *name, bool applies) {
  if (!applies) return;
  if (!x->files++)
    x->first = name;
  else if (x->files <= NAMED_FILES)
    x->others = x->others ? arena_printf(a, "%s, %s", x->others, name) : name;
}

static void note_affected(struct plan *p, const struct affected *x, const char *predicate) {
  const char *more = "";
  if (x->files > NAMED_FILES)
    more = arena_printf(p->arena, " and %s", text_count(p->arena, x->files - NAMED_FILES, "more file"));
  if (x->files == 1) plan_note(p, "%s %s", x->first, predicate);
  if (x->files > 1) plan_note(p, "%s %s This also concerns %s%s.", x->first, predicate, x->others, more);
}

struct weaknesses {
  struct affected slow, partly_slow, filtered, truncated, no_filters, from_shard, no_values, test_report, old_lines,
      cut;
};

static void find_weaknesses(struct arena *a, const struct query_file *f, struct weaknesses *w) {
  const struct entries *e = &f->entries;
  affect(a, &w->slow, f->name, e->slow && e->slow == e->statements);
  affect(a, &w->partly_slow, f->name, e->slow && e->slow < e->statements);
  affect(a, &w->filtered, f->name, e->filtered);
  affect(a, &w->truncated, f->name, e->skipped[SKIP_TRUNCATED]);
  affect(a, &w->no_filters, f->name, e->skipped[SKIP_NO_FILTERS]);
  affect(a, &w->from_shard, f->name, e->of_shard);
  affect(a, &w->no_values, f->name, e->without_values);
  affect(a, &w->test_report, f->name, e->is_test_report);
  affect(a, &w->old_lines, f->name, f->lines.old_log_lines);
  affect(a, &w->cut, f->name, f->is_cut);
}

void note_query_sources(struct plan *p, const struct query_sources *sources) {
  struct weaknesses w = {0};
  for (size_t i = 0; i < sources->n; i++) {
    add_source(p, sources->all[i]);
    find_weaknesses(p->arena, sources->all[i], &w);
  }
  note_affected(p, &w.slow,
                "holds only slow queries, which favours scans and hides cheap targeted queries. They cannot support a "
                "recommendation.");
  note_affected(
      p, &w.partly_slow,
      "has periods in which a threshold selected the queries. Those periods cannot support a recommendation.");
  note_affected(p, &w.filtered, "has queries that a profiler filter selected. They cannot support a recommendation.");
  note_affected(p, &w.truncated,
                "has truncated commands, whose filters are unknown and were not counted. The server parameter "
                "maxLogSizeKB raises the limit.");
  note_affected(p, &w.no_filters,
                "lacks the filters of write commands. mongos does not log the statements of a batch, but mongod does.");
  note_affected(
      p, &w.from_shard,
      "comes from a shard. For a sharded collection, it lacks the queries that went only to other shards, and "
      "the logs of several shards repeat each broadcast.");
  note_affected(p, &w.no_values,
                "has no values, so its queries were classified by shape and a frequently queried value would go "
                "unnoticed.");
  note_affected(p, &w.test_report,
                "has complete shapes only for broadcasts. The other operations are assumed to name only the fields of "
                "the tested key.");
  note_affected(p, &w.old_lines, "also has lines of MongoDB 4.2 or earlier, which cannot be read.");
  note_affected(p, &w.cut, "has compressed data that ends too early, so only its beginning was read.");
}

// --- skipped files ---

struct skipped_files {
  struct plan *plan;
  struct map *by_reason; // -> struct affected
};

static bool group_by_reason(void *skipped, const void *path, size_t len, void *reason) {
  const struct skipped_files *s = skipped;
  struct arena *a = s->plan->arena;
  struct affected *group = map_gets(s->by_reason, reason);
  if (!group) (void)map_puts(s->by_reason, reason, group = arena_zalloc(a, sizeof *group));
  affect(a, group, arena_strndup(a, path, len), true);
  return true;
}

static bool note_group(void *plan, const void *reason, size_t len, void *group) {
  struct plan *p = plan;
  note_affected(p, group, arena_printf(p->arena, "was skipped. It %.*s", (int)len, (const char *)reason));
  return true;
}

void note_skipped_files(struct plan *p, const struct files *files) {
  struct skipped_files s = {p, map_new()};
  map_each(files->skipped, group_by_reason, &s);
  map_each(s.by_reason, note_group, p);
  map_free(s.by_reason, NULL);
}

// --- the collections ---

void note_time_series(struct plan *p, const char *ns) {
  plan_note(p,
            "%s is a time series collection, but the input does not name its timeField and its metaField, so it was "
            "not analyzed. Pass the directory or the archive of mongodump.",
            ns);
}

struct names {
  const char *first;
  int64_t n;
};

static void add_name(struct names *names, bool applies, const struct collection_plan *c) {
  if (applies && !names->n++) names->first = c->ns;
}

static const char *names_text(struct arena *a, const struct names *names) {
  return names->n == 1 ? names->first
                       : arena_printf(a, "%s and %s", names->first, text_count(a, names->n - 1, "other collection"));
}

static void note_unused_rules(struct plan *p) {
  for (size_t i = 0; i < p->settings.requested->n; i++) {
    const char *pattern = p->settings.requested->all[i].pattern;
    size_t j = 0;
    while (j < p->n_collections && !namespace_matches(pattern, p->collections[j].ns)) j++;
    if (j == p->n_collections && p->settings.requested->all[i].key)
      plan_note(p, "The key for %s was not evaluated, because no analyzed collection matches that pattern.", pattern);
  }
}

void note_missing_evidence(struct plan *p) {
  const struct plan_settings *s = &p->settings;
  struct names no_data = {0}, no_queries = {0}, few_queries = {0}, coarse = {0}, enlarged = {0}, shown_enlarged = {0};
  struct names no_indexes = {0}, collated = {0}, balanced = {0};
  struct arena *a = p->arena;
  size_t most_shards = 0;
  for (size_t i = 0; i < s->n_layouts; i++) most_shards = BSON_MAX(most_shards, s->shards[i]);
  for (const struct collection_plan *c = p->collections; p->n_collections && c < p->collections + p->n_collections;
       c++) {
    double chunks = (double)c->bytes * s->growth / (double)s->chunk_bytes;
    add_name(&no_data, !c->has_data, c);
    add_name(&no_indexes, c->has_data && !c->has_indexes && is_worth_comparing(c), c);
    add_name(&collated, c->has_collated_queries && is_worth_comparing(c), c);
    add_name(&no_queries, !c->queries && (c->should_shard || !p->n_sources), c);
    add_name(&few_queries, c->should_shard && c->queries && c->queries < FEW_QUERIES, c);
    add_name(&coarse, c->should_shard && c->has_data && chunks < (double)(CHUNKS_FOR_AN_EVEN_SHARD * most_shards), c);
    add_name(&balanced, c->should_shard && c->documents, c);
    add_name(&enlarged, c->is_enlarged, c);
    add_name(&shown_enlarged, c->is_enlarged && is_worth_comparing(c), c);
  }
  if (!p->n_collections)
    plan_note(p, "The input has no documents and no queries of a collection that can be analyzed.");
  if (no_data.n)
    plan_note(p,
              "The input has no documents of %s, so size, skew, arrays and unique indexes could not be judged. Run "
              "mongodump, and pass its output with --dump.",
              names_text(a, &no_data));
  if (no_indexes.n)
    plan_note(p,
              "The input has no index definitions of %s, so unique indexes could not be judged. MongoDB rejects a key "
              "that is not a prefix of each unique index. The output of mongodump has the definitions.",
              names_text(a, &no_indexes));
  if (collated.n)
    plan_note(p,
              "Queries on %s use a collation, so no key can target them by a string. A query can avoid that with "
              "the collation {locale: \"simple\"}.",
              names_text(a, &collated));
  if (no_queries.n)
    plan_note(p,
              "The input has no queries on %s, so targeting could not be judged. Pass a log that was written with "
              "slowms: 0, or an export of $listSampledQueries, with --queries.",
              names_text(a, &no_queries));
  if (few_queries.n)
    plan_note(p, "The input has fewer than %d queries on %s, so the shares of queries are rough.", FEW_QUERIES,
              names_text(a, &few_queries));
  if (coarse.n)
    plan_note(p,
              "The balancer leaves differences of up to three chunks between shards, so no key distributes %s evenly "
              "at this size.",
              names_text(a, &coarse));
  if (balanced.n > 1)
    plan_note(p, "The shares assume that one collection is balanced at a time. If several are balanced at once, the "
                 "recipients depend on timing, and a shard's share can differ by several percentage points.");
  if (shown_enlarged.n)
    plan_note(
        p, "The balancer would hardly distribute %s. The figures show a much larger collection with the same values.",
        names_text(a, &shown_enlarged));
  if (enlarged.n && enlarged.n == (int64_t)p->n_collections)
    plan_note(
        p, "Every collection fits into a few chunks. To plan for more data, pass the expected factor with --growth.");
  if (s->growth > 1)
    plan_note(p,
              "The data is assumed to grow by a factor of %g. If most recent documents repeat older values of a key, "
              "growth is assumed to make its values larger. Otherwise, it adds more values.",
              s->growth);
  note_unused_rules(p);
}
