// See model.h.
#include "tests/chaos/combinations/model.h"

#include <stdlib.h>
#include <string.h>

#include "tests/chaos/client.h"
#include "tests/chaos/host.h"

enum { PRINTED_PER_KIND = 3, ID_DIGITS = 6 };

struct model *model_of(const struct actor *a) {
  return (struct model *)a->run; // its first member
}

bool collection_has(const struct collection *c, unsigned traits) {
  return (c->description.traits & traits) == traits;
}

void violation(struct actor *a, const struct collection *c, enum violation kind, const char *fmt, ...) {
  static const char *const names[VIOLATION_KINDS] = {
      "lost document",    "duplicated document",  "resurrected document", "wrong document", "wrong reply",
      "half transaction", "duplicate unique key", "wrong stream event",   "read hangs",     "wrong catalog"};
  if (atomic_fetch_add(&model_of(a)->violations[kind], 1) >= PRINTED_PER_KIND) return;
  va_list ap;
  va_start(ap, fmt);
  const char *text = arena_vprintf(a->arena, fmt, ap);
  va_end(ap);
  report_violation(&a->run->report, "%s: %s: %.1500s\n  %s: %s", names[kind], a->name, text, c->ns,
                   description_text(a->arena, &c->description));
}

// --- planning writes ---

struct change change_write(struct actor *a, struct collection *c, int number) {
  struct change change = {c, number, c->documents[number]};
  // A number keeps its key when it is inserted again, so that the insert rarely meets an orphan with the same _id.
  if (!change.next.version) change.next.key = rng_below(&a->rng, KEY_VALUES);
  change.next.present = true;
  change.next.version++;
  change.next.order = 0;
  change.next.expires_ms = 0;
  return change;
}

struct change change_delete(struct collection *c, int number) {
  struct change change = {c, number, c->documents[number]};
  change.next.present = false;
  change.next.twin_of = 0;
  change.next.expires_ms = 0;
  return change;
}

int model_pick(struct actor *a, struct collection *c, bool present, int max, int *numbers) {
  int n = 0, first = rng_below(&a->rng, SLOTS);
  for (int i = 0; i < SLOTS && n < max; i++) {
    int *slot = &c->slots[a->id][(first + i) % SLOTS];
    if (c->documents[*slot].uncertain && c->used[a->id] < NUMBERS_PER_OWNER)
      *slot = a->id * NUMBERS_PER_OWNER + c->used[a->id]++;
    const struct document *d = &c->documents[*slot];
    if (!d->uncertain && !d->expires_ms && d->present == present) numbers[n++] = *slot;
  }
  return n;
}

bool model_settle(const struct change *changes, int n, bool known) {
  for (int i = 0; i < n; i++) {
    struct document *d = &changes[i].collection->documents[changes[i].number];
    if (known)
      *d = changes[i].next;
    else
      d->uncertain = true;
  }
  return known;
}

// --- JSON ---

int payload_value(int number, const struct document *d) {
  return (number + 7 * d->version) % PAYLOAD_VALUES;
}

// Returns the fields that every update sets.
static const char *mutable_fields(struct actor *a, const struct collection *c, int number, const struct document *d) {
  const char *payload = "";
  int value = payload_value(number, d);
  for (int i = 0; i < n_properties; i++) {
    const struct property *p = &properties[i];
    if (description_has(&c->description, i) && p->payload && value >= p->least_value)
      payload = actor_join(a, payload, template_fill(a->arena, p->payload, value));
  }
  const char *expires = d->expires_ms ? TEXT(a, "{'$date':{'$numberLong':'%lld'}}", (long long)d->expires_ms) : "null";
  const char *fields = TEXT(a, "'order':%d,'expires':%s,'p':{%s}", d->order, expires, payload);
  if (!collection_has(c, TRAIT_TIME_SERIES)) return fields;
  return TEXT(a, "%s,'t':{'$date':{'$numberLong':'%d000'}}", fields, number + d->version);
}

static const char *key_json(struct actor *a, const struct collection *c, const struct document *d) {
  return template_fill(a->arena, c->description.key->value, d->twin_of ? c->documents[d->twin_of].key : d->key);
}

static const char *identity_fields(struct actor *a, const struct collection *c, int number, const struct document *d) {
  return TEXT(a, "'_id':%s,'k':%s,'u':%d", template_fill(a->arena, c->description.id->value, number), key_json(a, c, d),
              d->twin_of ? d->twin_of : number);
}

static const char *role_of(int number, const struct document *d) {
  if (number / NUMBERS_PER_OWNER == FIXED_OWNER) return "fixed";
  if (number % NUMBERS_PER_OWNER < ACCOUNTS) return "account";
  return d->twin_of ? "twin" : "plain";
}

const char *document_json(struct actor *a, const struct collection *c, int number, const struct document *d) {
  return TEXT(a, "{%s,'v':%d,'w':%d,'role':'%s','balance':%d,%s}", identity_fields(a, c, number, d), d->version,
              number / NUMBERS_PER_OWNER, role_of(number, d), d->balance, mutable_fields(a, c, number, d));
}

const char *update_json(struct actor *a, const struct change *change) {
  const struct collection *c = change->collection;
  const struct document *now = &c->documents[change->number], *next = &change->next;
  const char *key = next->key == now->key ? "" : TEXT(a, "'k':%s,", key_json(a, c, next));
  return TEXT(a, "{'$inc':{'v':1,'balance':%d},'$set':{%s%s}}", next->balance - now->balance, key,
              mutable_fields(a, c, change->number, next));
}

const char *exact_filter(struct actor *a, const struct collection *c, int number) {
  return TEXT(a, "{%s}", identity_fields(a, c, number, &c->documents[number]));
}

static const char *any_spelling(struct actor *a, const struct collection *c, const struct property *p, int number) {
  bool respell = p->respelled && collection_has(c, TRAIT_CASELESS) && rng_chance(&a->rng, 30);
  return template_fill(a->arena, respell ? p->respelled : p->value, number);
}

const char *random_filter(struct actor *a, const struct collection *c, int number) {
  const char *id = any_spelling(a, c, c->description.id, number);
  const char *key = any_spelling(a, c, c->description.key, c->documents[number].key);
  switch (rng_below(&a->rng, 5)) {
  case 0: return TEXT(a, "{'_id':%s}", id);
  case 1: return TEXT(a, "{'u':%d}", number);
  case 2: return TEXT(a, "{'k':%s,'u':%d}", key, number);
  default: return TEXT(a, "{'_id':%s,'k':%s}", id, key);
  }
}

// --- checking ---

int number_at(struct actor *a, const bson_t *doc, const char *path) {
  const char *id = json_at(a, doc, path);
  if (!id) return -1;
  const char *digits = id + strcspn(id, "0123456789");
  size_t n = strspn(digits, "0123456789");
  long number = n && n <= ID_DIGITS ? strtol(digits, NULL, 10) : -1;
  return number < NUMBERS ? (int)number : -1;
}

static bool same_value(const bson_iter_t *x, const bson_iter_t *y) {
  bson_t first = BSON_INITIALIZER, second = BSON_INITIALIZER;
  doc_append_iter(&first, "", x);
  doc_append_iter(&second, "", y);
  bool same = bson_equal(&first, &second);
  bson_destroy(&first);
  bson_destroy(&second);
  return same;
}

bool model_check_document(struct actor *a, const struct collection *c, int number, const struct document *d,
                          const bson_t *doc, const char *source) {
  const char *text = document_json(a, c, number, d);
  bson_t *expected = json("%s", text);
  bson_iter_t it, actual;
  bool same = bson_count_keys(expected) == bson_count_keys(doc) && bson_iter_init(&it, expected);
  while (same && bson_iter_next(&it)) same = doc_get(doc, bson_iter_key(&it), &actual) && same_value(&it, &actual);
  bson_destroy(expected);
  bool account = !strcmp(role_of(number, d), "account");
  if (!same) {
    violation(a, c, account ? VIOLATION_HALF_TRANSACTION : VIOLATION_CONTENT, "%s returned %s instead of %s", source,
              doc_text(a->arena, doc), text);
  }
  return same;
}

static bool is_selected(const struct collection *c, struct selection s, int number) {
  return (s.owner == EVERY_OWNER || number / NUMBERS_PER_OWNER == s.owner) && (s.number < 0 || number == s.number) &&
         (s.payload < 0 || payload_value(number, &c->documents[number]) == s.payload);
}

// Returns false after reporting a violation.
static bool check_found(struct actor *a, const struct collection *c, struct selection s, int number, const bson_t *doc,
                        const char *source) {
  const struct document *d = &c->documents[number];
  if (d->uncertain) return true;
  if (d->present && is_selected(c, s, number)) return model_check_document(a, c, number, d, doc, source);
  violation(a, c, d->present ? VIOLATION_CONTENT : VIOLATION_RESURRECTED, "%s returned %s, which %s", source,
            doc_text(a->arena, doc), d->present ? "does not match" : "was deleted");
  return false;
}

void model_check(struct actor *a, struct collection *c, struct selection s, const struct documents *found,
                 const char *source) {
  bool *seen = arena_zalloc(a->arena, NUMBERS * sizeof *seen);
  for (size_t i = 0; i < found->n; i++) {
    const bson_t *doc = found->list[i];
    int number = number_at(a, doc, "_id");
    if (number < 0 || (s.owner != EVERY_OWNER && number / NUMBERS_PER_OWNER != s.owner)) {
      violation(a, c, VIOLATION_CONTENT, "%s returned the unrelated document %s", source, doc_text(a->arena, doc));
      continue;
    }
    if (seen[number]) violation(a, c, VIOLATION_DUPLICATED, "%s returned document %d twice", source, number);
    if (!check_found(a, c, s, number, doc, source)) c->documents[number].uncertain = true; // report it only once
    seen[number] = true;
  }
  int first = s.owner == EVERY_OWNER ? 0 : s.owner * NUMBERS_PER_OWNER;
  int end = s.owner == EVERY_OWNER ? NUMBERS : first + NUMBERS_PER_OWNER;
  int64_t now = host_latest_wall_ms();
  for (int number = first; number < end; number++) {
    struct document *d = &c->documents[number];
    bool may_have_expired = d->expires_ms && d->expires_ms <= now;
    if (!d->present || d->uncertain || seen[number] || may_have_expired || !is_selected(c, s, number)) continue;
    violation(a, c, VIOLATION_LOST, "%s did not return document %d with version %d", source, number, d->version);
    d->uncertain = true;
  }
}
