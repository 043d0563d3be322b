#include "common/tools/tracker/settings.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/faults/faults.h"
#include "common/tools/tracker/history.h"
#include "common/tools/tracker/tracker.h"
#include "common/workload/test_run.h"

enum { MAX_RULES = 10000 };

// --- settings in force ---

static const bson_t *array_or_empty(struct arena *a, const bson_t *doc, const char *field) {
  return doc_copy(a, part_at(a, doc, field));
}

static unsigned kinds_mask(const bson_t *names) {
  unsigned mask = 0;
  for (bson_iter_t it = doc_iter(names); bson_iter_next(&it);) {
    enum finding_kind kind;
    if (BSON_ITER_HOLDS_UTF8(&it) && finding_kind_parse(bson_iter_utf8(&it, NULL), &kind)) mask |= 1U << kind;
  }
  return mask;
}

static struct map *set_of(struct arena *a, const bson_t *strings) {
  struct map *set = map_in_arena(a);
  for (bson_iter_t it = doc_iter(strings); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it)) map_puts(set, bson_iter_utf8(&it, NULL), set);
  }
  return set;
}

// A client can also write the stored settings, so the command's own check is not enough.
static bool chaos_is_allowed(struct arena *a, const bson_t *settings) {
  const char *allowed = arena_printf(a, ", %s,", getenv(CHAOS_VARIABLE) ?: ""), *kind;
  for (struct array_reader kinds = array_at(settings, "chaos"); !faults_are_allowed() && array_next_str(&kinds, &kind);)
    if (!strstr(allowed, arena_printf(a, ", %s,", kind))) return false;
  return true;
}

void testing_settings_apply(struct tracker *t, const bson_t *doc) {
  struct arena *a = arena_new();
  struct testing_settings *s = &t->settings;
  *s = (struct testing_settings){.version = doc_i64(doc, "version", 0),
                                 .shard_all = doc_bool(doc, "shardAll", false),
                                 .record = doc_bool(doc, "record", false),
                                 .strict = doc_bool(doc, "strict", false),
                                 .seed = doc_i64(doc, "seed", 0),
                                 .reject = kinds_mask(part_at(a, doc, "reject")),
                                 .shard_keys = array_or_empty(a, doc, "shardKeys"),
                                 .test_files = array_or_empty(a, doc, "testFiles"),
                                 .chaos = chaos_is_allowed(a, doc) ? array_or_empty(a, doc, "chaos") : arena_bson(a),
                                 .spares = set_of(a, part_at(a, doc, "spares")),
                                 .found_aliases = map_in_arena(a),
                                 .survey = (enum survey)doc_i64(doc, "survey", SURVEY_OFF),
                                 .crash_at = doc_i64(doc, "crashAt", 0),
                                 .crash_in_tests = doc_bool(doc, "crashInTests", false),
                                 .repl_set = arena_strdup(a, doc_str(doc, "replSet", "")),
                                 .label = arena_strdup(a, doc_str(doc, "label", ""))};
  t->has_recorded |= s->record;
  arena_free(t->settings_memory);
  t->settings_memory = a;
}

bool testing_chaos_includes(const struct testing_settings *s, const char *kind) {
  for (bson_iter_t it = doc_iter(s->chaos); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it) && strcmp(bson_iter_utf8(&it, NULL), kind) == 0) return true;
  }
  return false;
}

// --- validation ---

[[nodiscard]] static bool wrong_type(const char *field, const char *expected, struct error *err) {
  return error_set(err, ERR_TypeMismatch, "The field '%s' of shardletConfigure must be %s", field, expected);
}

[[nodiscard]] static bool check_rule(struct arena *a, const bson_iter_t *element, struct error *err) {
  bson_iter_t key;
  struct shard_key parsed;
  const bson_t *rule = ITER_DOC(element);
  const char *pattern = doc_str(rule, "pattern", NULL);
  if (!BSON_ITER_HOLDS_DOCUMENT(element) || pattern == NULL || bson_count_keys(rule) != 2 ||
      !doc_get(rule, "key", &key) ||
      !(BSON_ITER_HOLDS_DOCUMENT(&key) || (BSON_ITER_HOLDS_BOOL(&key) && !bson_iter_bool(&key)))) {
    return error_set(err, ERR_BadValue, "shardKeys.%s must have the form {pattern: \"db.collection\", key: {...}}",
                     bson_iter_key(element));
  }
  const char *dot = strchr(pattern, '.');
  if (dot == NULL ? strchr(pattern, '*') == NULL : dot == pattern || dot[1] == '\0') {
    return error_set(err, ERR_BadValue,
                     "The pattern '%s' cannot match a namespace. Write it as db.collection, with * as a wildcard",
                     pattern);
  }
  return BSON_ITER_HOLDS_BOOL(&key) || shard_key_parse(a, part_at(a, rule, "key"), &parsed, err) ||
         error_prefix(err, "The key for the pattern '%s' is not valid", pattern);
}

[[nodiscard]] static bool check_rejected_kind(struct arena *a, const bson_iter_t *element, struct error *err) {
  enum finding_kind kind;
  if (!BSON_ITER_HOLDS_UTF8(element)) return wrong_type("reject", "an array of strings", err);
  const char *name = bson_iter_utf8(element, NULL);
  return finding_kind_parse(name, &kind) || error_set(err, ERR_BadValue, "reject: '%s' is not a kind of finding", name);
}

[[nodiscard]] static bool check_test_files(struct arena *a, const bson_iter_t *element, struct error *err) {
  return BSON_ITER_HOLDS_UTF8(element) || wrong_type("testFiles", "an array of strings", err);
}

[[nodiscard]] static bool check_spare(struct arena *a, const bson_iter_t *element, struct error *err) {
  return BSON_ITER_HOLDS_UTF8(element) || wrong_type("spares", "an array of strings", err);
}

[[nodiscard]] static bool check_fault_kind(struct arena *a, const bson_iter_t *element, struct error *err) {
  if (!BSON_ITER_HOLDS_UTF8(element)) return wrong_type("chaos", "an array of strings", err);
  const char *name = bson_iter_utf8(element, NULL), *known = "";
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++) {
    bool is_possible = process_tracker->host.fault_kinds & 1U << kind;
    if (strcmp(name, fault_kinds[kind].setting) == 0)
      return is_possible ||
             error_set(err, ERR_BadValue, "chaos: '%s' needs %s", name,
                       fault_kinds[kind].not_sharded
                           ? arena_printf(a, "a plain replica set, because %s", fault_kinds[kind].not_sharded)
                           : "a sharded cluster, because a router injects this kind");
    if (is_possible) known = arena_printf(a, "%s%s%s", known, *known ? ", " : "", fault_kinds[kind].setting);
  }
  return error_set(err, ERR_BadValue, "chaos: '%s' is not one of %s", name, known);
}

static const struct setting {
  const char *name;
  bson_type_t type; // BSON_TYPE_INT64 accepts every whole number
  bool (*check_element)(struct arena *a, const bson_iter_t *element, struct error *err);
} settings[] = {
    {"shardAll", BSON_TYPE_BOOL, NULL},
    {"shardKeys", BSON_TYPE_ARRAY, check_rule},
    {"record", BSON_TYPE_BOOL, NULL},
    {"reject", BSON_TYPE_ARRAY, check_rejected_kind},
    {"strict", BSON_TYPE_BOOL, NULL},
    {"seed", BSON_TYPE_INT64, NULL},
    {"chaos", BSON_TYPE_ARRAY, check_fault_kind},
    {"testFiles", BSON_TYPE_ARRAY, check_test_files},
    {"spares", BSON_TYPE_ARRAY, check_spare},
    {"survey", BSON_TYPE_INT64, NULL},
    {"crashAt", BSON_TYPE_INT64, NULL},
    {"crashInTests", BSON_TYPE_BOOL, NULL},
    {"replSet", BSON_TYPE_UTF8, NULL},
};

[[nodiscard]] static bool check_setting(struct arena *a, const struct setting *s, bson_iter_t *given,
                                        struct error *err) {
  int64_t number;
  if (s->type == BSON_TYPE_BOOL) return BSON_ITER_HOLDS_BOOL(given) || wrong_type(s->name, "a boolean", err);
  if (s->type == BSON_TYPE_UTF8) return BSON_ITER_HOLDS_UTF8(given) || wrong_type(s->name, "a string", err);
  if (s->type == BSON_TYPE_INT64)
    return value_is_integral(bson_iter_value(given), &number) || wrong_type(s->name, "an integer", err);
  if (!BSON_ITER_HOLDS_ARRAY(given)) return wrong_type(s->name, "an array", err);
  const bson_t *elements = ITER_DOC(given);
  if (bson_count_keys(elements) > MAX_RULES) return wrong_type(s->name, "an array of at most 10,000 elements", err);
  for (bson_iter_t it = doc_iter(elements); bson_iter_next(&it);) {
    if (!s->check_element(a, &it, err)) return false;
  }
  return true;
}

bool testing_settings_parse(struct arena *a, const bson_t *command, bson_t *changes, struct error *err) {
  for (const struct setting *s = settings; s < settings + sizeof settings / sizeof *settings; s++) {
    bson_iter_t given;
    if (!doc_get(command, s->name, &given)) continue;
    if (!check_setting(a, s, &given, err)) return false;
    doc_append_iter(changes, NULL, &given);
  }
  return chaos_is_allowed(a, changes) || error_set(err, ERR_IllegalOperation, "Faults are turned off. " FAULTS_ADVICE);
}

bool testing_label_parse(const struct request *r, bson_t *changes, struct error *err) {
  if (!BSON_ITER_HOLDS_UTF8(&r->first))
    return error_set(err, ERR_TypeMismatch, "shardletLabel takes a string. An empty string ends the current label");
  const char *label = bson_iter_utf8(&r->first, NULL);
  bson_append_utf8(changes, "label", -1, label, (int)label_length(label));
  return true;
}

void testing_settings_append(struct arena *a, const struct testing_settings *s, bson_t *reply) {
  struct bson_array reject = {.bson = arena_bson(a)};
  for (enum finding_kind kind = 0; kind < FINDING_KINDS; kind++) {
    if (s->reject & 1U << kind) bson_array_add_str(&reject, finding_kind_name(kind));
  }
  BCON_APPEND(reply, "shardAll", BCON_BOOL(s->shard_all), "shardKeys", BCON_ARRAY((bson_t *)s->shard_keys), "record",
              BCON_BOOL(s->record), "reject", BCON_ARRAY(reject.bson), "strict", BCON_BOOL(s->strict), "seed",
              BCON_INT64(s->seed), "chaos", BCON_ARRAY((bson_t *)s->chaos), "testFiles",
              BCON_ARRAY((bson_t *)s->test_files));
  if (s->repl_set[0] != '\0') BSON_APPEND_UTF8(reply, "replSet", s->repl_set);
}
