#include "deploy/cli/plan/wording.h"

#include <math.h>
#include <string.h>

#include "common/bson/doc.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

enum { SHOWN_VALUES = 3, PROMINENT_CANDIDATES = 6 };
static const double NOTABLE_SHARE = 0.005;

const char *size_text(struct arena *a, double bytes) {
  static const char *const units[] = {"bytes", "KB", "MB", "GB", "TB", "PB"};
  size_t unit = 0;
  for (; bytes >= 1000 && unit + 1 < sizeof units / sizeof *units; unit++) bytes /= 1024;
  return arena_printf(a, "%.*f %s", unit && bytes < 9.95, bytes, units[unit]);
}

const char *percent_text(struct arena *a, double share) {
  return isnan(share) ? "-" : arena_printf(a, "%.0f%%", 100 * share);
}

const char *queries_text(struct arena *a, int64_t n) {
  return arena_printf(a, "%s %s", text_count(a, n, NULL), n == 1 ? "query" : "queries");
}

const char *measure_name(enum measure m) {
  static const char *const names[MEASURES] = {"data", "inserts", "queries"};
  return names[m];
}

const char *collection_facts(struct arena *a, const struct collection_plan *c) {
  if (!c->has_data) return arena_printf(a, "%s, no documents in the input", queries_text(a, c->queries));
  return arena_printf(a, "%s, %s%s%s", size_text(a, (double)c->bytes),
                      text_count(a, c->documents, c->has_buckets ? "bucket" : "document"), c->queries ? ", " : "",
                      c->queries ? queries_text(a, c->queries) : "");
}

const char *value_label(struct arena *a, const struct value_size *v) {
  bson_iter_t it;
  if (bson_count_keys(v->value) > 1 || !doc_first(v->value, &it)) return doc_text(a, v->value);
  return value_text(a, bson_iter_value(&it));
}

const char *value_remarks(struct arena *a, const struct plan *p, const struct candidate *c) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  if (p->settings.growth > 1 && c->has_values && c->values_grow)
    buf_printf(&text, " The number of documents for each value is assumed to grow.");
  size_t shown = 0,
         limit = c->largest_value_share >= NOTABLE_SHARE || c->problems[PROBLEM_JUMBO_VALUE] ? SHOWN_VALUES : 0;
  for (; shown < c->n_largest && shown < limit && c->largest[shown].value && c->largest[shown].documents > 1; shown++)
    buf_printf(&text, "%s %s (%s)", shown ? "," : " Largest values:", value_label(a, &c->largest[shown]),
               size_text(a, (double)c->largest[shown].bytes));
  if (shown) buf_add_byte(&text, '.');
  return arena_strdup(a, buf_str(&text) + (text.len > 0));
}

const char *candidate_remarks(struct arena *a, const struct plan *p, const struct candidate *c) {
  const char *text = value_remarks(a, p, c);
  for (int kind = PROBLEM_KINDS; kind--;) {
    if (c->problems[kind]) text = arena_printf(a, "%s%s%s", c->problems[kind], *text ? " " : "", text);
  }
  return text;
}

static bool is_blocked(const struct collection_plan *c, const struct candidate *x) {
  return c->blocked && c->blocked->position == x->position;
}

const struct candidate *separate_blocked_key(const struct collection_plan *c) {
  for (size_t i = 0; i < c->n_candidates; i++) {
    if (is_blocked(c, &c->candidates[i])) return NULL;
  }
  return c->blocked;
}

bool is_prominent(const struct collection_plan *c, size_t position) {
  const struct candidate *x = &c->candidates[position];
  return position < PROMINENT_CANDIDATES || x->is_requested || x == c->current || is_blocked(c, x) ||
         (bson_count_keys(x->key) == 1 && !strcmp(x->first_path, c->candidates[0].first_path));
}

bool is_worth_comparing(const struct collection_plan *c) {
  return (c->n_candidates || c->blocked) &&
         (c->should_shard || c->has_requested_key || (c->has_data && !c->is_enlarged));
}

bool is_empty_collection(const struct collection_plan *c) {
  return c->has_data && !c->documents && !c->has_requested_key;
}

// --- the verdict ---

bool lacks_fair_sample(const struct collection_plan *c) {
  return c->verdict == VERDICT_NOT_ENOUGH_EVIDENCE && c->evidence.bias;
}

size_t featured_keys(const struct collection_plan *c, const struct candidate *out[MAX_FEATURED]) {
  const struct candidate *keys[MAX_FEATURED] = {c->candidates, c->choices[1], c->current, c->blocked};
  size_t n = 0;
  for (size_t i = 0; i < MAX_FEATURED && is_worth_comparing(c); i++) {
    bool is_new = keys[i] != NULL;
    for (size_t j = 0; is_new && j < n; j++) is_new = out[j]->position != keys[i]->position;
    if (is_new) out[n++] = keys[i];
  }
  return n;
}

const char *verdict_text(struct arena *a, const struct collection_plan *c) {
  static const char *const lacks[BIASES] = {[BIAS_NONE] = "Not enough evidence.",
                                            [BIAS_SLOW] = "Not enough evidence. Only slow queries were recorded.",
                                            [BIAS_FILTER] = "Not enough evidence. A filter selected the queries.",
                                            [BIAS_SHARD] = "Not enough evidence. The queries come from shards.",
                                            [BIAS_SECONDARY] =
                                                "Not enough evidence. The queries come from a secondary."};
  switch (c->verdict) {
  case VERDICT_RECOMMENDED:
    if (c->recommended == c->current) return arena_printf(a, "Recommended: keep the current key %s.", c->current->text);
    return arena_printf(a, "Recommended%s %s.", c->current_key ? ": reshard to" : " key:", c->recommended->text);
  case VERDICT_CHOICE: return arena_printf(a, "A choice between %s and %s.", c->choices[0]->text, c->choices[1]->text);
  case VERDICT_NO_GOOD_KEY:
    return c->blocked ? arena_printf(a, "No good key, unless a change allows %s.", c->blocked->text) : "No good key.";
  case VERDICT_NOT_ENOUGH_EVIDENCE: return lacks[c->evidence.bias];
  default: return c->reason;
  }
}

const char *reason_with_remedy(struct arena *a, const struct collection_plan *c) {
  return c->remedy ? arena_printf(a, "%s %s %s", c->reason, c->remedy->instructions, c->remedy->command) : c->reason;
}

const char *verdict_paragraph(struct arena *a, const struct collection_plan *c) {
  const char *text = verdict_text(a, c);
  if (c->verdict != VERDICT_LEAVE_UNSHARDED) add_sentence(a, &text, "%s", c->reason);
  if (c->warning) add_sentence(a, &text, "%s", c->warning);
  if (c->remedy) add_sentence(a, &text, "%s %s", c->remedy->instructions, c->remedy->command);
  return text;
}

const char *small_percent_text(struct arena *a, double share) {
  return share > 0 && share < 0.01 ? "<1%" : percent_text(a, share);
}

const char *mix_text(struct arena *a, const struct collection_plan *c) {
  double all = (double)(c->queries + c->inserts);
  if (all == 0) return "No operations are logged, so the work consists only of inserts.";
  const char *text = arena_printf(a, "Logged mix: %s reads, %s updates and deletes, %s inserts.",
                                  small_percent_text(a, (double)(c->queries - c->writes) / all),
                                  c->writes ? small_percent_text(a, (double)c->writes / all) : "no",
                                  c->inserts ? small_percent_text(a, (double)c->inserts / all) : "no");
  if (c->evidence.ignored_slow)
    add_sentence(a, &text, "Only the fair sample counts, and not the %s that a threshold or a filter selected.",
                 queries_text(a, c->evidence.ignored_slow));
  if (c->evidence.ignored_of_shards)
    add_sentence(a, &text, "The mix omits the %s that shards recorded.",
                 queries_text(a, c->evidence.ignored_of_shards));
  return text;
}

const char *status_text(struct arena *a, const struct collection_plan *c, const struct candidate *x) {
  const char *text = "";
  if (x == c->recommended) text = "Recommended.";
  if (x == c->choices[0] || x == c->choices[1]) text = "One of two choices.";
  if (is_blocked(c, x)) text = "Needs a change.";
  if (x == c->current) add_sentence(a, &text, "Current key.");
  return text;
}

const char *effect_text(enum effect e) {
  static const char *const texts[EFFECTS] = {"rejected", "every shard", "every shard", "several shards"};
  return texts[e];
}

const char *affected_text(struct arena *a, const struct affected_shape *s) {
  return arena_printf(a, "%s %s", s->method, shape_text(a, s->shape));
}

void add_sentence(struct arena *a, const char **text, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  const char *sentence = arena_vprintf(a, format, arguments);
  va_end(arguments);
  *text = *text && **text ? arena_printf(a, "%s%s%s", *text, *sentence ? " " : "", sentence) : sentence;
}

void plan_note(struct plan *p, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  ARENA_PUSH(p->arena, p->notes, p->n_notes, p->notes_cap, arena_vprintf(p->arena, format, arguments));
  va_end(arguments);
}
