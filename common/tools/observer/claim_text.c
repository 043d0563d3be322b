// Builds claims, and fills the templates of claims.def with their values:
//
//   {name}            a string, a number, or an array as "a, b and c"
//   {name:FORMAT}     `ms` is a duration, `set` the name of a set, `or` an array of alternatives, `count` its length, and
//                     `subject` begins a sentence. `target` is the target of a fault command. Any other format is a table of
//                     phrases, in which the value is the key.
//   {name|one|many}   a word, by a number or by the length of an array
//   {name?} {name!}   nothing, but the value must be present or missing
//   [...]             is left out if one of its values is missing, false or empty
#include <ctype.h>
#include <stdarg.h>
#include <string.h>

#include "common/tools/control/duration.h"
#include "common/tools/control/list_text.h"
#include "common/tools/control/target.h"
#include "common/tools/control/user_commands.h"
#include "common/tools/observer/claims_regions.h"
#include "common/tools/observer/fault_fields.h"

const struct claim_rules claim_rules[CLAIM_KINDS] = {
#define CLAIM(kind, ...) [CLAIM_##kind] = {__VA_ARGS__},
#include "common/tools/observer/claims.def"
};

static const struct {
  const char *table, *key, *text;
} phrases[] = {
#define PHRASE(table, key, text) {table, key, text},
#include "common/tools/observer/claims.def"
};

// --- building ---

void claims_append(struct arena *a, struct claims *to, struct claim *c) {
  to->items = arena_grow(a, to->items, to->n, &to->capacity, sizeof *to->items);
  to->items[to->n++] = c;
}

struct claim *claims_add(struct arena *a, struct claims *to, enum claim_kind kind, const struct daemon_state *witness,
                         const char *key, ...) {
  struct claim *c = arena_alloc(a, sizeof *c);
  va_list arguments;
  va_start(arguments, key);
  const char *family = claim_rules[kind].ending == ENDS_WITH_STATE ? "state" : claim_rules[kind].name;
  *c = (struct claim){.kind = kind, .variant = "", .values = arena_bson(a), .witness = witness};
  c->id = c->key = arena_printf(a, "%s %s", family, arena_vprintf(a, key, arguments));
  va_end(arguments);
  c->run = witness ? witness->run : NULL;
  c->role = witness ? witness->probed : DAEMON_UNKNOWN;
  c->patience_ms = claim_rules[kind].patience_ms;
  claims_append(a, to, c);
  return c;
}

struct claim *claim_copy(struct arena *a, const struct claim *c) {
  struct claim *copy = arena_memdup(a, c, sizeof *c);
  copy->key = arena_strdup(a, c->key);
  copy->variant = arena_strdup(a, c->variant);
  copy->id = arena_strdup(a, c->id);
  copy->values = arena_bson(a);
  (void)bson_concat(copy->values, c->values);
  return copy;
}

void claim_put_text(struct claim *c, const char *field, const char *text) {
  if (text) BSON_APPEND_UTF8(c->values, field, text);
}

void claim_put_number(struct claim *c, const char *field, int64_t number) {
  BSON_APPEND_INT64(c->values, field, number);
}

void claim_put_flag(struct claim *c, const char *field, bool flag) {
  BSON_APPEND_BOOL(c->values, field, flag);
}

void claim_put_array(struct claim *c, const char *field, const bson_t *array) {
  BSON_APPEND_ARRAY(c->values, field, array);
}

void claim_put_names(struct claim *c, const char *field, const struct daemon_list *daemons) {
  struct bson_array names = BSON_ARRAY_BEGIN(c->values, field);
  for (size_t i = 0; i < daemons->n; i++) bson_array_add_str(&names, daemons->items[i]->name);
  bson_array_end(c->values, &names);
}

// --- templates ---

const char *set_text(const char *set) {
  return !strcmp(set, CONFIG_SET) ? "the config servers" : set;
}

// Returns the text for the content of a pair of braces, or NULL if the value is missing.
static const char *value_for(struct arena *a, const bson_t *values,
                             char *spec) { // NOLINT(misc-no-recursion): phrases nest
  size_t length = strcspn(spec, ":|?!");
  char operation = spec[length], *rest = spec + length + !!operation;
  bson_t array;
  spec[length] = 0;
  const char *text = doc_str(values, spec, NULL);
  bool is_array = doc_doc(values, spec, &array);
  int64_t number = is_array ? bson_count_keys(&array) : (int64_t)(doc_double(values, spec, -2) + 0.5);
  bool is_present = text ? *text : is_array ? number : number >= 0 || doc_bool(values, spec, false);
  bson_iter_t it;
  if (doc_get(values, spec, &it) && BSON_ITER_HOLDS_BOOL(&it)) is_present = bson_iter_bool(&it);
  if (operation == '!') return is_present ? NULL : "";
  if (!is_present || operation == '?') return is_present ? "" : NULL;
  if (operation == '|') return number == 1 ? strsep(&rest, "|") : strchr(rest, '|') + 1;
  if (!strcmp(rest, "ms")) return duration_text(a, number);
  if (is_array && strcmp(rest, "count") != 0) return (*rest ? alternatives_text : list_text)(a, &array);
  if (!text) return arena_printf(a, "%lld", (long long)number);
  if (!strcmp(rest, "set")) return set_text(text);
  if (!strcmp(rest, "target"))
    return target_region(text) ? arena_printf(a, "the region %s", target_region(text)) : text;
  if (!strcmp(rest, "subject")) return strchr(text, ' ') ? arena_printf(a, "%c%s", toupper(*text), text + 1) : text;
  return *rest ? claim_phrase(a, rest, text, values) : text;
}

// Returns NULL if the result is empty.
static const char *fill(struct arena *a, const char *form, const bson_t *values) { // NOLINT(misc-no-recursion)
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  size_t optional = 0;
  bool is_missing = false;
  for (const char *c = form; c && *c; c++) {
    if (*c == '[') {
      optional = text.len;
      is_missing = false;
    } else if (*c == ']') {
      if (is_missing) text.len = optional;
    } else if (*c == '{') {
      size_t length = strcspn(++c, "}");
      const char *value = value_for(a, values, arena_strndup(a, c, length));
      is_missing |= !value;
      if (value) buf_add(&text, value, strlen(value));
      c += length;
    } else {
      buf_add_byte(&text, (uint8_t)*c);
    }
  }
  return text.len ? arena_strndup(a, (const char *)text.data, text.len) : NULL;
}

// NOLINTNEXTLINE(misc-no-recursion)
const char *claim_phrase(struct arena *a, const char *table, const char *key, const bson_t *values) {
  for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++)
    if (!strcmp(phrases[i].table, table) && !strcmp(phrases[i].key, key)) return fill(a, phrases[i].text, values);
  return NULL;
}

const char *claim_text(struct arena *a, const struct claim *c) {
  const struct claim_rules *r = &claim_rules[c->kind];
  return fill(a, c->state == CLAIM_HOLDS ? r->holds : c->state == CLAIM_ENDED ? r->ended : r->unknown, c->values);
}

static const char *addition(struct arena *a, const struct claim *c, const char *form) {
  return c->state == CLAIM_HOLDS ? fill(a, form, c->values) : NULL;
}

const char *claim_full_text(struct arena *a, const struct claim *c) {
  const char *text = join_sentences(a, claim_text(a, c), addition(a, c, claim_rules[c->kind].detail));
  text = join_sentences(a, text, addition(a, c, claim_rules[c->kind].remedy));
  bool has_end = claim_rules[c->kind].in_terminal && c->state == CLAIM_HOLDS;
  return has_end ? join_sentences(a, text, claim_phrase(a, "terminal", "end", c->values)) : text;
}

const char *claim_repair_command(struct arena *a, const struct claim *c) {
  const char *words = c->state == CLAIM_HOLDS ? doc_str(c->values, "repair", NULL) : NULL;
  return words && !doc_has(c->values, "remainingMs") ? user_command(a, words) : NULL;
}

// --- documents ---

bson_t *claim_fields(struct arena *a, const struct claim *c) {
  const char *json = c->state == CLAIM_HOLDS ? NULL : claim_rules[c->kind].end_values;
  bson_t *fields = arena_bson(a), *changes = json ? bson_new_from_json((const uint8_t *)json, -1, NULL) : bson_new();
  for (bson_iter_t it = doc_iter(fields_override(a, c->values, changes)); bson_iter_next(&it);)
    if (*bson_iter_key(&it) != '_') doc_append_iter(fields, NULL, &it);
  if (c->state == CLAIM_UNKNOWN) BSON_APPEND_BOOL(fields, "unknown", true);
  bson_destroy(changes);
  return fields;
}

const bson_t *claim_json(struct arena *a, const struct claim *c) {
  static const char *const states[] = {"holds", "ended", "unknown"};
  const struct claim_rules *r = &claim_rules[c->kind];
  const char *texts[][2] = {{"text", claim_text(a, c)},
                            {"detail", addition(a, c, r->detail)},
                            {"remedy", addition(a, c, r->remedy)},
                            {"past", addition(a, c, r->past)},
                            {"step", r->step}};
  bson_t *json = arena_bson(a), commands;
  BCON_APPEND(json, "id", BCON_UTF8(c->id), "kind", BCON_UTF8(r->name), "state", BCON_UTF8(states[c->state]));
  if (c->record_ms > 0)
    BSON_APPEND_DOUBLE(json, "at", c->record_ms);
  else
    BSON_APPEND_INT64(json, "at", c->when.latest_ms);
  if (c->when.earliest_ms) BSON_APPEND_INT64(json, "earliest", c->when.earliest_ms);
  for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
    if (texts[i][1]) BSON_APPEND_UTF8(json, texts[i][0], texts[i][1]);
  if (c->state == CLAIM_HOLDS && doc_doc(c->values, "commands", &commands))
    BSON_APPEND_ARRAY(json, "commands", &commands);
  if (doc_has(c->values, "_firstAt")) BSON_APPEND_INT64(json, "firstAt", doc_i64(c->values, "_firstAt", 0));
  if (claim_is_folded(c)) BSON_APPEND_BOOL(json, "folded", true);
  BCON_APPEND(json, "bad", BCON_BOOL(c->state == CLAIM_HOLDS && r->place >= IN_ROW), "values",
              BCON_DOCUMENT(claim_fields(a, c)));
  return json;
}

static const bson_t *without_list(struct arena *a, const struct claim *c) {
  return DOC_WITHOUT(a, c->values, claim_rules[c->kind].merges, "_witness",
                     c->state == CLAIM_HOLDS ? NULL : "_detached");
}

// Inserts the name of `c` into the sorted names of `first`, if the claims differ in nothing else.
static bool merge(struct arena *a, struct claim *first, const struct claim *c) {
  const char *field = claim_rules[c->kind].merges, *name;
  if (first->kind != c->kind || first->state != c->state || !bson_equal(without_list(a, first), without_list(a, c)))
    return false;
  struct bson_array names = {.bson = arena_bson(a)};
  struct array_reader own = array_at(c->values, field);
  const char *added = "";
  bool is_pending = array_next_str(&own, &added);
  for (struct array_reader r = array_at(first->values, field); array_next_str(&r, &name);) {
    if (is_pending && strverscmp(added, name) < 0) bson_array_add_str(&names, added);
    is_pending &= strverscmp(added, name) > 0;
    bson_array_add_str(&names, name);
  }
  if (is_pending) bson_array_add_str(&names, added);
  bson_t *changes = arena_bson(a);
  BSON_APPEND_ARRAY(changes, field, names.bson);
  first->values = fields_override(a, first->values, changes);
  first->when.latest_ms = BSON_MAX(first->when.latest_ms, c->when.latest_ms);
  return true;
}

struct claims claims_merge(struct arena *a, const struct claims *all, enum claim_place least) {
  struct claims merged = {0};
  for (size_t i = 0; i < all->n; i++) {
    const struct claim *c = all->items[i];
    if (claim_rules[c->kind].place < least || c->continues) continue;
    bool is_merged = false;
    // A claim must not overtake another state of its kind, such as the end of the same fault.
    for (size_t k = merged.n; claim_rules[c->kind].merges && !is_merged && k-- > 0;) {
      if (merged.items[k]->kind == c->kind && merged.items[k]->state != c->state) break;
      is_merged = merge(a, merged.items[k], c);
    }
    if (!is_merged) claims_append(a, &merged, arena_memdup(a, c, sizeof *c));
  }
  return merged;
}
