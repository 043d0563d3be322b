// Puts into words what the report does not cover: operations without a line, those of the tests, and spared ones.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

enum { NAMED_FILES = 2 };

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

static const char **list_gaps(const struct report *r) {
  struct arena *a = r->arena;
  struct sentences gaps = {0};
  for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++) {
    int64_t n = doc_i64(part_at(a, r->source, "withoutLine"), reasons[i][0], 0);
    if (n)
      sentences_add(a, &gaps,
                    arena_printf(a, "%s had no source line, because %s", text_count(a, n, "operation"), reasons[i][1]));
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
  return *text ? arena_printf(a, " The report files list their queries, from %s.", text) : "";
}

void read_omissions(struct report *r) {
  struct arena *a = r->arena;
  int64_t of_tests = doc_i64(r->source, "testOperations", 0);
  const char *rules = doc_str(r->source, "unmatchedRules", NULL);
  r->gaps = list_gaps(r);
  r->of_tests = list_operations(r, "testShapes");
  r->spared = list_operations(r, "spared");
  if (of_tests)
    r->uncounted = arena_printf(a, "Not counted: %s of the tests themselves.%s", text_count(a, of_tests, "operation"),
                                test_files_text(r));
  if (!rules) return;
  const char *example = r->n_collections ? arena_printf(a, " The busiest collection was %s.", r->collections->ns) : "";
  r->warning = arena_printf(a,
                            "No rule matches any collection, so your shard keys were not tested. The rules name %s.%s "
                            "A pattern such as *.orders matches every database.",
                            rules, example);
}
