#include "deploy/cli/test/baseline.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/finding_group.h"
#include "common/workload/names.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/baseline_variants.h"
#include "deploy/cli/test/reading.h"

// libbson would read a shape such as {"$regex": "?"} as Extended JSON, so this character replaces dollar signs during
// parsing. A report contains the character itself only in its escaped form.
enum { HIDDEN_DOLLAR = 0x7f };
enum { MAX_SPARES = 10000 }; // the limit of shardletConfigure

struct accepted {
  struct map *findings; // ids and groups
  struct variants *variants;
};

struct baseline {
  struct accepted ordinary;
  struct accepted optional; // the findings with a `check`, such as the rejected requests of test files
  struct map *tokens;       // the set of the elements of `spares`
  struct map *parallel;     // the set of the tokens of the transactions with parallel statements
  struct bson_array spares;
};

static const char *replaced(struct arena *a, const char *text, char from, char to) {
  char *copy = arena_strdup(a, text);
  for (char *c = copy; (c = strchr(c, from));) *c = to;
  return copy;
}

static const bson_t *with_dollars(struct arena *a, const bson_t *doc) {
  bson_t *copy = arena_bson(a), inner;
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    const char *name = replaced(a, bson_iter_key(&it), HIDDEN_DOLLAR, '$');
    iter_doc(&inner, &it);
    if (BSON_ITER_HOLDS_UTF8(&it))
      BSON_APPEND_UTF8(copy, name, replaced(a, bson_iter_utf8(&it, NULL), HIDDEN_DOLLAR, '$'));
    else if (BSON_ITER_HOLDS_DOCUMENT(&it))
      BSON_APPEND_DOCUMENT(copy, name, with_dollars(a, &inner));
    else if (BSON_ITER_HOLDS_ARRAY(&it))
      BSON_APPEND_ARRAY(copy, name, with_dollars(a, &inner));
    else
      doc_append_iter(copy, name, &it);
  }
  return copy;
}

[[nodiscard]] static const void *not_a_report(const struct setting *s, const char *why, struct error *err) {
  return error_null(err, ERR_BadValue, "%s: %s is not a JSON report of shardlet: %s.", s->place, s->text, why);
}

[[nodiscard]] static const bson_t *parse(struct arena *a, const struct setting *s, struct error *err) {
  bson_error_t bad;
  struct error why;
  const char *text = text_file_read(a, s->text, TEXT_PLAIN, &why);
  if (!text) return error_null(err, ERR_BadValue, "%s: %s.", s->place, why.message);
  if (text[strspn(text, " \t\r\n")] != '{') return not_a_report(s, "it does not start with {", err);
  bson_t *parsed = bson_new_from_json((const uint8_t *)replaced(a, text, '$', HIDDEN_DOLLAR), -1, &bad);
  if (!parsed) return not_a_report(s, bad.message, err);
  const bson_t *report = doc_copy(a, parsed);
  bson_destroy(parsed);
  return report;
}

static void add_spare(struct baseline *b, const char *token) {
  if (!map_puts(b->tokens, token, b)) bson_array_add_str(&b->spares, token);
}

bool suspect_is_guess(const bson_t *suspect) {
  const char *cause = doc_str(suspect, "cause", "");
  return !strcmp(cause, "retry") || !strcmp(cause, "stream");
}

static void add_alias(struct arena *a, struct baseline *b, struct alias alias) {
  if (b->spares.n < MAX_SPARES) add_spare(b, alias_text(a, alias));
}

// Adds the aliases that an entry lists, and one for its own collection in each of its functions.
static void add_aliases(struct arena *a, struct baseline *b, const bson_t *entry) {
  struct sentences spares = {0}, functions = {0};
  struct alias alias;
  sentences_add_array(a, &spares, entry, "spares");
  sentences_add_array(a, &functions, entry, "functions");
  for (size_t i = 0; i < spares.n; i++)
    if (alias_parse(spares.all[i], &alias)) add_alias(a, b, alias);
  if (!functions.n) sentences_add(a, &functions, "0");
  for (size_t i = 0; spares.n && i < functions.n; i++)
    add_alias(
        a, b,
        (struct alias){namespace_collection(doc_str(entry, "ns", "")), (uint32_t)strtoul(functions.all[i], NULL, 16)});
}

const char **entry_tokens(struct arena *a, const bson_t *entry) {
  struct sentences spares = {0}, tokens = {0};
  struct alias ignored;
  sentences_add_array(a, &spares, entry, "spares");
  for (size_t i = 0; i < spares.n; i++)
    if (!alias_parse(spares.all[i], &ignored)) sentences_add(a, &tokens, spares.all[i]);
  return sentences_finish(a, &tokens);
}

static void add_tokens(struct arena *a, struct baseline *b, const bson_t *entry) {
  for (const char **token = entry_tokens(a, entry); *token; token++) add_spare(b, *token);
}

static void each_accepted_entry(struct arena *a, struct baseline *b, const bson_t *report,
                                void (*add)(struct arena *a, struct baseline *b, const bson_t *entry)) {
  static const char *const arrays[] = {"findings", "suspects", "spared"};
  for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++) {
    for (const bson_t **entry = array_docs(a, report, arrays[i], NULL); *entry; entry++)
      if (strcmp(arrays[i], "suspects") != 0 || !suspect_is_guess(*entry)) add(a, b, *entry);
  }
}

static bool is_parallel(const bson_t *finding) {
  return finding_has_kind(finding, FINDING_PARALLEL_IN_TRANSACTION);
}

static void add_parallel(struct arena *a, struct baseline *b, const bson_t *finding) {
  for (const char **token = entry_tokens(a, finding); *token; token++) (void)map_puts(b->parallel, *token, b);
}

static void add_finding(struct baseline *b, const bson_t *finding) {
  __attribute__((cleanup(arena_cleanup))) struct arena *scratch = arena_new();
  const bson_t *restored = with_dollars(scratch, finding);
  const char *group = finding_group(scratch, restored);
  const struct accepted *set = doc_has(finding, "check") ? &b->optional : &b->ordinary;
  variants_add(set->variants, restored);
  (void)map_puts(set->findings, doc_str(finding, "id", ""), b);
  (void)map_puts(set->findings, group, b);
  if (is_parallel(finding)) add_parallel(scratch, b, finding);
  if (finding_has_kind(finding, FINDING_NOT_RETRIED) && !doc_has(finding, "spares")) add_spare(b, group);
}

const struct baseline *baseline_of(struct arena *a, const bson_t *report) {
  struct baseline *b = arena_alloc(a, sizeof *b);
  *b = (struct baseline){.ordinary = {map_in_arena(a), variants_new(a)},
                         .optional = {map_in_arena(a), variants_new(a)},
                         .tokens = map_in_arena(a),
                         .parallel = map_in_arena(a),
                         .spares = {.bson = arena_bson(a)}};
  for (const bson_t **f = array_docs(a, report, "findings", NULL); *f; f++) add_finding(b, *f);
  each_accepted_entry(a, b, report, add_tokens);
  each_accepted_entry(a, b, report, add_aliases);
  return b;
}

const struct baseline *baseline_read(struct arena *a, const struct setting *s, struct error *err) {
  const bson_t *report = parse(a, s, err);
  bson_t findings;
  if (!report) return NULL;
  if (!doc_doc(report, "findings", &findings)) return not_a_report(s, "it has no findings array", err);
  for (const bson_t **f = array_docs(a, report, "findings", NULL); *f; f++) {
    if (!doc_str(*f, "id", NULL)) return not_a_report(s, "a finding has no id", err);
  }
  return baseline_of(a, report);
}

const bson_t *baseline_spares(const struct baseline *b) {
  return b->spares.bson;
}

void baseline_append_version(bson_t *report, bool plain_set) {
  BSON_APPEND_INT32(report, "baselineVersion", BASELINE_VERSION);
  struct bson_array kinds = BSON_ARRAY_BEGIN(report, "kinds");
  for (const struct kind_description *k = finding_kinds; k < finding_kinds + FINDING_KINDS; k++)
    if (!plain_set || (k->properties & KIND_ON_PLAIN_SET)) bson_array_add_str(&kinds, k->name);
  bson_array_end(report, &kinds);
}

static bool has_all_tokens(const struct map *set, const bson_t *finding) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  for (const char **token = entry_tokens(a, finding); *token; token++)
    if (!map_gets(set, *token)) return false;
  return true;
}

static bool is_in(const struct accepted *set, const bson_t *finding, const char *group) {
  return map_gets(set->findings, doc_str(finding, "id", "")) || map_gets(set->findings, group) ||
         variants_cover(set->variants, finding);
}

bool baseline_has(const struct baseline *b, const bson_t *finding, const char *group) {
  // The transactions that share a helper and a first statement have one finding, with a token for each caller.
  bool is_transaction = !strcmp(doc_str(finding, "cause", ""), "transaction");
  if (is_transaction && !has_all_tokens(b->tokens, finding)) return false;
  // Timing decides which statements of a transaction overlap.
  if (is_parallel(finding) && doc_has(finding, "spares") && has_all_tokens(b->parallel, finding)) return true;
  // A test's rejected request must not hide the same mistake in the application.
  return is_in(&b->ordinary, finding, group) || (doc_has(finding, "check") && is_in(&b->optional, finding, group));
}
