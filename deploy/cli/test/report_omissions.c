// Puts into words the limits of a run: untested features, and operations that lack a line, are spared or belong to tests.
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

enum { NAMED_FILES = 2, REPAIRABLE_REASONS = 3 }; // the user can remove the first reasons

static const char *const reasons[][2] = {
    {"nodeHookMissing", "Node.js ran without the hook. Remove --sites=false if you use it, and start that process with "
                        "NODE_OPTIONS=\"$SHARDLET_NODE_OPTIONS YOUR_OPTIONS\". The hook does not work in Bun, in Deno "
                        "or through a proxy."},
    {"pythonHookMissing", "Python ran without the hook. Remove --sites=false if you use it, and start that process "
                          "with PYTHONPATH=\"$SHARDLET_PYTHONPATH:YOUR_PATH\" and without -E, -I or -S. With tox, pass "
                          "PYTHONPATH and SHARDLET_*."},
    {"noSourceMap", "the code was transformed. Turn on the compiler's source maps."},
    {"noCaller", "only libraries were on the stack. 'shardlet label' can name the current test."},
    {"otherLanguage",
     "only Node.js and Python have a hook. Add comments of the form FILE:LINE, or the tests' own queries count too."},
    {"noHooks",
     "only 'shardlet test' loads hooks. Add comments of the form FILE:LINE, or the tests' own queries count too."},
};

static const char **list_gaps(struct report *r) {
  struct arena *a = r->arena;
  struct sentences gaps = {0};
  for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++) {
    int64_t n = doc_i64(part_at(a, r->source, "withoutLine"), reasons[i][0], 0);
    if (n)
      sentences_add(a, &gaps,
                    arena_printf(a, "%s had no source line, because %s", text_count(a, n, "operation"), reasons[i][1]));
    if (i < REPAIRABLE_REASONS && gaps.n) r->repairable_gap = gaps.all[0];
  }
  return sentences_finish(a, &gaps);
}

static const char **list_operations(const struct report *r, const char *array) {
  struct arena *a = r->arena;
  struct sentences lines = {0};
  struct map *seen = map_in_arena(a);
  for (const bson_t **doc = array_docs(a, r->source, array, NULL); *doc; doc++) {
    const char *ns = doc_str(*doc, "ns", "");
    const struct collection_summary *c = map_gets(r->collection_of, ns);
    struct sites sites = {0};
    sites_add(a, &sites, *doc);
    const char *callers = all_callers_text(a, *doc);
    const char *place =
        arena_printf(a, "%s%s%s", sites_text(a, &sites, SIZE_MAX), sites.n && *callers ? ", " : "", callers);
    const char *line = arena_printf(a, "%s %s%s%s", c ? c->ns : ns, operation_text(a, *doc), *place ? ": " : "", place);
    if (!map_puts(seen, line, seen)) sentences_add(a, &lines, line);
  }
  return sentences_finish(a, &lines);
}

static const char *test_files_text(const struct report *r) {
  struct arena *a = r->arena;
  struct map *seen = map_in_arena(a);
  const char *text = "";
  for (const bson_t **doc = array_docs(a, r->source, "testShapes", NULL); *doc; doc++) {
    for (const bson_t **site = array_docs(a, *doc, "sites", NULL); *site; site++) {
      const char *file = doc_str(*site, "file", "");
      if (!map_puts(seen, file, seen) && map_count(seen) <= NAMED_FILES)
        text = arena_printf(a, "%s%s%s", text, *text ? ", " : "", file);
    }
  }
  if (map_count(seen) > NAMED_FILES) text = arena_printf(a, "%s and %zu more", text, map_count(seen) - NAMED_FILES);
  return *text ? arena_printf(a, " They come from %s.", text) : "";
}

// --- untested features ---

static void note_unsharded(const struct report *r, struct sentences *out) {
  for (size_t i = 0; i < r->n_collections; i++)
    if (r->collections[i].is_sharded) return;
  if (r->advises_keys && r->n_collections && !r->warning) sentences_add(r->arena, out, "No collection stayed sharded.");
}

// The report files also name the minor kinds that did not occur.
static void note_missed_faults(const struct report *r, struct sentences *out) {
  static const enum fault_kind kinds[] = {FAULT_FAILOVER, FAULT_CRASH};
  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
    const struct fault_description *k = &fault_kinds[kinds[i]];
    const char *reason = doc_str(part_at(r->arena, r->source, "chaos.missed"), k->setting, NULL);
    if (reason) sentences_add(r->arena, out, arena_printf(r->arena, "No %s occurred, because %s.", k->one, reason));
  }
}

static void note_spared_transactions(const struct report *r, struct sentences *out) {
  static const char *const sources[][2] = {{"baseline", "the baseline spared them"},
                                           {"comment", "the comment shardlet:allow spared them"},
                                           {"tests", "test files started them without withTransaction"}};
  const char *why = "";
  if (faults_counted(r, fault_kinds_with(ABORTS_TRANSACTION))) return;
  for (size_t i = 0; i < sizeof sources / sizeof *sources; i++)
    if (doc_i64(part_at(r->arena, r->source, "chaos.sparedTransactions"), sources[i][0], 0))
      why = arena_printf(r->arena, "%s%s%s", why, *why ? " or " : "", sources[i][1]);
  if (*why) sentences_add(r->arena, out, arena_printf(r->arena, "Chaos aborted no transactions, because %s.", why));
}

static const char *untested_text(const struct report *r) {
  struct sentences parts = {0};
  const char *text = "Incomplete test:";
  note_unsharded(r, &parts);
  note_missed_faults(r, &parts);
  note_spared_transactions(r, &parts);
  for (size_t i = 0; i < parts.n; i++) text = arena_printf(r->arena, "%s %s", text, parts.all[i]);
  return parts.n ? text : NULL;
}

static const char *unmatched_rules_text(const struct report *r) {
  struct arena *a = r->arena;
  const char *rules = doc_str(r->source, "unmatchedRules", NULL);
  if (!rules) return NULL;
  const char *example = r->n_collections ? arena_printf(a, " The busiest collection was %s.", r->collections->ns) : "";
  return arena_printf(a,
                      "No rule matches any collection, so your shard keys were not tested. The rules name %s.%s "
                      "A pattern such as *.orders matches every database.",
                      rules, example);
}

bool report_lacks_records(const bson_t *reply) {
  return doc_has(reply, "missing");
}

static const char *missing_text(const struct report *r) {
  const char *text = "Incomplete report:", *reason;
  for (struct array_reader all = array_at(r->source, "missing"); array_next_str(&all, &reason);)
    text = arena_printf(r->arena, "%s %s", text, reason);
  if (!report_lacks_records(r->source)) return NULL;
  return arena_printf(r->arena, "%s On a running cluster, 'shardlet report --clear' begins a new report.", text);
}

void read_omissions(struct report *r) {
  struct arena *a = r->arena;
  int64_t of_tests = doc_i64(r->source, "testOperations", 0);
  r->gaps = list_gaps(r);
  r->of_tests = list_operations(r, "testShapes");
  r->spared = list_operations(r, "spared");
  if (of_tests)
    r->uncounted = arena_printf(a, "Not counted: %s of the tests themselves.%s", text_count(a, of_tests, "operation"),
                                test_files_text(r));
  r->missing = missing_text(r);
  r->warning = unmatched_rules_text(r);
  r->untested = untested_text(r);
}
