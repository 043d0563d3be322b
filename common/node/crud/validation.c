// Checks new and updated documents with their collection's validator. See validation.h.
//
// A parsed validator is cached until the collection's catalog entry changes, because the next insert needs it again. A
// validator that refers to the current time is parsed for each use.
#include "common/node/crud/validation.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/map.h"
#include "common/base/memory_budget.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/query/schema/validator.h"

enum { MOST_KEPT = 200 };

static const char *const fields[] = {"validator", "validationLevel", "validationAction"};
enum { N_FIELDS = sizeof fields / sizeof *fields };

// --- options ---

[[nodiscard]] static bool one_of(const bson_t *command, const char *field, const char *const *values,
                                 struct error *err) {
  const char *value = doc_str(command, field, NULL);
  bool known = !value;
  for (size_t i = 0; values[i]; i++) known |= !known && !strcmp(values[i], value);
  return known ||
         error_set(err, ERR_BadValue, "Enumeration value '%s' for field '%s' is not a valid value.", value, field);
}

bool validation_check(struct arena *a, const char *ns, const bson_t *command, struct error *err) {
  static const char *const levels[] = {"off", "strict", "moderate", NULL}, *const actions[] = {"error", "warn", NULL};
  bson_t filter;
  if (!one_of(command, "validationLevel", levels, err) || !one_of(command, "validationAction", actions, err))
    return false;
  if (!doc_doc(command, "validator", &filter) || bson_empty(&filter)) return true;
  const char *db = namespace_database(a, ns);
  if (!strcmp(db, "admin") || !strcmp(db, "config") || !strcmp(db, "local"))
    return error_set(err, ERR_InvalidOptions,
                     "Document validators are not allowed on collection %s in the %s internal database", ns, db);
  return validator_parse(a, &filter, &(struct match_options){.budget = memory_budget_new(a)}, err) != NULL;
}

const bson_t *validation_options(struct arena *a, const bson_t *options, const bson_t *command, bool modifies) {
  static const char *const defaults[] = {NULL, "strict", "error"};
  bson_t *out = arena_bson(a), filter;
  bool any = false;
  bson_iter_t it;
  for (size_t i = 0; i < N_FIELDS; i++) any |= doc_get(command, fields[i], &it) && !BSON_ITER_HOLDS_NULL(&it);
  if (!any) return options;
  bson_copy_to_excluding_noinit(options, out, fields[0], fields[1], fields[2], NULL);
  for (size_t i = 0; i < N_FIELDS; i++) {
    bool given = doc_get(command, fields[i], &it) && !BSON_ITER_HOLDS_NULL(&it);
    if (!given && !doc_get(options, fields[i], &it)) {
      if (modifies && defaults[i]) BSON_APPEND_UTF8(out, fields[i], defaults[i]);
      continue;
    }
    if (i == 0) iter_doc(&filter, &it);
    if (i > 0 || !bson_empty(&filter)) doc_append_iter(out, NULL, &it); // an empty validator is omitted
  }
  return out;
}

// --- the cache of parsed validators ---

struct kept {
  uint64_t generation; // the collection's generation when the validator was parsed
  struct arena *arena;
  struct match *match;  // NULL if parsing was interrupted, or if a validator that was once accepted now fails to parse
  struct budget budget; // the match's budget, which holds a copy of the current user's budget
  bool of_now;
};

struct validators {
  struct map *by_uuid;
};

struct validators *validators_new(void) {
  struct validators *v = object_new(sizeof *v);
  v->by_uuid = map_new();
  return v;
}

static void free_kept(void *p) {
  struct kept *k = p;
  arena_free(k->arena);
  free(k);
}

void validators_free(struct validators *v) {
  if (!v) return;
  map_free(v->by_uuid, free_kept);
  free(v);
}

static bool speaks_of_time(const bson_t *filter) {
  static const char now[] = "$$NOW";
  return memmem(bson_get_data(filter), filter->len, now, sizeof now - 1) != NULL;
}

// Takes the validator out of the cache, or parses it. A match can have only one user at a time, and that user may
// yield, so it stays out of the cache until give_back().
static struct kept *borrow(struct validators *v, const struct validated *c, const bson_t *filter,
                           const struct budget *budget) {
  struct kept *k = map_remove(v->by_uuid, c->uuid, VALIDATED_UUID_BYTES);
  if (k && k->generation == c->generation) {
    k->budget = *budget;
    return k;
  }
  if (k) free_kept(k);
  k = object_new(sizeof *k);
  *k = (struct kept){
      .generation = c->generation, .arena = arena_new(), .budget = *budget, .of_now = speaks_of_time(filter)};
  struct match_options o = {.budget = &k->budget};
  if (collation_of(k->arena, c->options, &o.collation, NULL)) k->match = validator_parse(k->arena, filter, &o, NULL);
  return k;
}

static void give_back(struct validators *v, const struct validated *c, struct kept *k, struct budget *budget) {
  *budget = k->budget;
  if (k->of_now || !k->match || !validator_is_usable(k->match) || map_get(v->by_uuid, c->uuid, VALIDATED_UUID_BYTES)) {
    free_kept(k);
    return;
  }
  if (map_count(v->by_uuid) == MOST_KEPT) { // start again, because some entries may belong to dropped collections
    map_free(v->by_uuid, free_kept);
    v->by_uuid = map_new();
  }
  (void)map_put(v->by_uuid, c->uuid, VALIDATED_UUID_BYTES, k);
}

// --- documents ---

static const bson_t *refusal(struct arena *a, const struct validated *c, const bson_t *filter, const bson_t *doc,
                             struct budget *budget) {
  bson_t *extra = arena_bson(a), info;
  BSON_APPEND_DOCUMENT_BEGIN(extra, "errInfo", &info);
  struct match_options o = {.budget = budget};
  if (collation_of(a, c->options, &o.collation, NULL)) validator_explain(a, filter, &o, doc, &info);
  bson_append_document_end(extra, &info);
  return extra;
}

// A filter that cannot be evaluated does not match.
static bool matches(struct validators *v, const struct validated *c, const bson_t *filter, const bson_t *doc,
                    struct budget *budget) {
  struct kept *k = borrow(v, c, filter, budget);
  bool yes = k->match && match_doc(k->match, doc);
  give_back(v, c, k, budget);
  return yes;
}

struct validity validation_judge(struct validators *v, struct arena *a, const struct validated *c, const bson_t *before,
                                 const bson_t *doc, struct budget *budget) {
  const struct validity valid = {0};
  bson_t filter;
  if (!doc_doc(c->options, "validator", &filter)) return valid;
  const char *level = doc_str(c->options, "validationLevel", "strict");
  if (!strcmp(level, "off") || matches(v, c, &filter, doc, budget)) return valid;
  // At the level `moderate`, a document that was already invalid may stay invalid.
  if (before && !strcmp(level, "moderate") && !matches(v, c, &filter, before, budget)) return valid;
  bool warns = !strcmp(doc_str(c->options, "validationAction", "error"), "warn");
  return (struct validity){.invalid = true, .refusal = warns ? NULL : refusal(a, c, &filter, doc, budget)};
}

bool validation_enforce(struct arena *a, const char *ns, const bson_t *doc, struct validity v, struct error *err) {
  bson_value_t id;
  if (v.refusal) {
    error_set(err, ERR_DocumentValidationFailure, "Document failed validation");
    return error_extra(err, a, v.refusal);
  }
  if (v.invalid)
    log_warn("STORAGE", "Document would fail validation", "namespace:s id:s", ns,
             doc_value(doc, "_id", &id) ? value_text(a, &id) : "");
  return true;
}
