#include "deploy/cli/test/baseline_variants.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/generated_names.h"
#include "common/workload/names.h"
#include "deploy/cli/test/reading.h"

// So many names practically always include a variant of any other name with their pattern.
enum { MAX_SAMPLES = 16 };

struct variant {
  struct sentences collections; // its own, or those that a transaction writes
  struct sentences files;       // of its sites
  struct sentences functions;   // the hashes for these sites; may be shorter
  const struct variant *next;
};

struct variants {
  struct arena *arena;
  struct map *lists;   // the result of nameless_group() -> struct variant
  struct map *samples; // that group with the text of append_family() -> size_t, the number of such variants in the list
};

static bool is_transaction(const bson_t *finding) {
  return !strcmp(doc_str(finding, "method", ""), "transaction");
}

static const char *nameless_group(struct arena *a, const bson_t *finding) {
  bson_t *nameless = DOC_WITHOUT(a, finding, "ns", is_transaction(finding) ? "shape" : NULL);
  return finding_group(a, nameless);
}

// The result points into the finding.
static struct variant variant_of(struct arena *a, const bson_t *finding) {
  struct variant v = {0};
  bson_t shape;
  sentences_add(a, &v.collections, doc_str(finding, "ns", ""));
  if (is_transaction(finding) && doc_doc(finding, "shape", &shape))
    sentences_add_array(a, &v.collections, &shape, "writes");
  for (size_t i = 0; i < v.collections.n; i++) v.collections.all[i] = namespace_collection(v.collections.all[i]);
  for (const bson_t **site = array_docs(a, finding, "sites", NULL); *site; site++)
    sentences_add(a, &v.files, doc_str(*site, "file", ""));
  sentences_add_array(a, &v.functions, finding, "functions");
  return v;
}

struct variants *variants_new(struct arena *a) {
  return arena_memdup(a, &(struct variants){a, map_in_arena(a), map_in_arena(a)}, sizeof(struct variants));
}

// Appends a text that is equal for the variants that differ only in generated parts of their names.
static void append_family(struct arena *a, const struct variant *v, struct buf *out) {
  for (size_t i = 0; i < v->collections.n; i++) buf_printf(out, "\n%s", name_with_wildcards(a, v->collections.all[i]));
  for (size_t i = 0; i < v->files.n; i++) buf_printf(out, "\n%s", v->files.all[i]);
  for (size_t i = 0; i < v->functions.n; i++) buf_printf(out, "\n%s", v->functions.all[i]);
}

// A search reads a whole list, so the list keeps only samples of the thousands of names that a suite can generate.
void variants_add(struct variants *all, const bson_t *finding) {
  __attribute__((cleanup(buf_cleanup))) struct buf family = {0};
  struct arena *a = all->arena;
  struct variant v = variant_of(a, doc_copy(a, finding));
  const char *group = nameless_group(a, finding);
  buf_printf(&family, "%s", group);
  append_family(a, &v, &family);
  size_t *samples = map_gets(all->samples, buf_str(&family));
  if (!samples) (void)map_puts(all->samples, buf_str(&family), samples = arena_zalloc(a, sizeof *samples));
  if (++*samples > MAX_SAMPLES) return;
  v.next = map_gets(all->lists, group);
  (void)map_puts(all->lists, group, arena_memdup(a, &v, sizeof v));
}

static bool has_variant_of_each(const struct sentences *names, const struct sentences *wanted) {
  for (size_t i = 0; i < wanted->n; i++) {
    size_t j = 0;
    while (j < names->n && !names_are_variants(names->all[j], wanted->all[i])) j++;
    if (j == names->n) return false;
  }
  return true;
}

static const char *function_at(const struct variant *v, size_t site) {
  return site < v->functions.n && strcmp(v->functions.all[site], "0") != 0 ? v->functions.all[site] : NULL;
}

static bool covers_site(const struct variant *accepted, const struct variant *found, size_t site) {
  if (!accepted->files.n || !found->files.n) return true;
  for (size_t i = 0; i < accepted->files.n; i++) {
    const char *left = function_at(accepted, i), *right = function_at(found, site);
    if (!strcmp(accepted->files.all[i], found->files.all[site]) && (!left || !right || !strcmp(left, right)))
      return true;
  }
  return false;
}

static bool covers(const struct variant *accepted, const struct variant *found, size_t site) {
  return covers_site(accepted, found, site) && has_variant_of_each(&accepted->collections, &found->collections) &&
         has_variant_of_each(&found->collections, &accepted->collections);
}

bool variants_cover(const struct variants *all, const bson_t *finding) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct variant found = variant_of(a, finding), *first = map_gets(all->lists, nameless_group(a, finding));
  for (size_t site = 0; site == 0 || site < found.files.n; site++) {
    const struct variant *accepted = first;
    while (accepted && !covers(accepted, &found, site)) accepted = accepted->next;
    if (!accepted) return false;
  }
  return true;
}
