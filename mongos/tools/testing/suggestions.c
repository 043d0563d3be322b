// Finds candidate shard keys, ranks them, and decides whether the recorded operations support the best one. The
// candidates are the fields of equality conditions and the prefixes of unique indexes.
//
// Candidates are ranked by the shares of the operations and of the source lines that they would target. Test data can
// mislead, so the best candidate is advised only if it meets all of these conditions. An operation fixes a key if it
// would reach one key value, and it restricts the key unless it would be a broadcast. A key is corroborated if it looks
// like an id or an owner, has a unique index, or is used by three collections.
//
// Evidence  It targets ten operations, or six if it names an owner that three collections share. They come from two
//           shapes or source lines, unless the field looks like an id, is unique, or is shared with another collection.
// Meaning   By its English name and its sampled values, it is not a status, a type, free text, a counter or a time. A
//           unique index overrides this, and so does hashing distinct times or numbers. Half of the documents have the
//           field. A collection with a name such as `settings` gets only an owner, and GridFS's .files gets only _id.
// Reach     Half of the operations restrict it, and a quarter fix it. Half must fix it unless it is corroborated. Two
//           thirds must restrict it if the collection is unsharded, and all must if no rule matches the collection.
// Rivals    No candidate that fails only in its meaning targets 20 percentage points more. If the key is not
//           corroborated, any lead of a name or a field with few values counts. A status, a type or a time is a rival
//           only to a key that is not corroborated. Counters and flags are never rivals.
// Gain      It avoids the broadcast of 20% of the operations, unless the current key is monotonic or has few values.
// No harm   It does not raise the number of broadcast shapes, where a write counts twice, and no updateMany would fail.
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/workload/names.h"
#include "mongos/tools/testing/advice.h"

enum {
  MAX_FIELD_CANDIDATES = 12,
  ANALYZED_DOCUMENTS = 1000,
  MIN_GAIN_PERCENT = 5,   // of the operations, to be listed
  MIN_REACH_PERCENT = 20, // of the operations, to be listed
  SUPPORTING_GAIN_PERCENT = 20,
  WIDELY_SHARED = 3,           // families
  ENOUGH_FOR_COMMON_OWNER = 6, // operations
  REPEATING_SAMPLES = 30,      // samples from which few values suggest a category
  FIXED_ROWS = 5,              // documents
};

// These are added to a score between 0 and 1. They decide between keys that target about equally well.
static const double SHARED_BONUS = 0.15, OWNER_BONUS = 0.15, DISTRUST_PENALTY = 0.5;
static const double FAR_BETTER = 0.2; // the difference between the shares that two keys target

struct search {
  const struct advisor *advisor;
  const struct family *family;
  const struct collection_record *c;
  struct arena *arena;
  struct coverage current; // of the current key, or of {_id: "hashed"} if there is none
  int64_t operations;
  struct suggestion *candidates;
  size_t n, capacity;
};

// --- coverage ---

int64_t reach_sum(const int64_t by_reach[REACHES]) {
  return by_reach[REACH_NO_KEY] + by_reach[REACH_SEVERAL_KEYS] + by_reach[REACH_ONE_KEY];
}

struct counting {
  const struct shard_key *key;
  struct shard_key prefix;
  struct coverage coverage;
};

static bool count_reach(void *ctx, const void *key, size_t len, void *value) {
  struct counting *x = ctx;
  const struct shape_record *s = value;
  enum reach reach = shape_reach(s->shape, x->key);
  x->coverage.upsert_fails |= s->multi_upsert && shape_fixed_fields(s->shape, x->key) < x->key->n;
  if (s->application.count == 0) return true;
  if (reach == REACH_SEVERAL_KEYS && shape_reach(s->shape, &x->prefix) == REACH_ONE_KEY) reach = REACH_ONE_KEY;
  x->coverage.operations[reach] += s->application.count;
  x->coverage.places[reach] += s->application.n_sites > 0 ? (int64_t)s->application.n_sites : 1;
  x->coverage.broadcast_shapes += reach == REACH_NO_KEY;
  if (reach == REACH_NO_KEY) x->coverage.broadcast_weight += s->method >= METHOD_INSERT ? 2 : 1;
  return true;
}

struct coverage coverage_of(struct arena *a, const struct collection_record *c, const struct shard_key *key) {
  struct counting x = {.key = key};
  struct error ignored;
  bson_t *pattern = doc_of_str(a, key != NULL ? key->paths[0] : "_id", "hashed");
  if (key == NULL) x.key = &x.prefix;
  if (shard_key_parse(a, pattern, &x.prefix, &ignored)) map_each(c->shapes, count_reach, &x);
  return x.coverage;
}

// --- the fields of filters ---

struct field_use {
  const char *path;
  int64_t count;
};

struct field_uses {
  struct arena *arena;
  struct map *by_path;
  int64_t weight; // of the shape that is being read
  struct field_use best;
};

static void count_use(void *ctx, const char *path) {
  struct field_uses *u = ctx;
  struct field_use *use = map_gets(u->by_path, path);
  if (use == NULL) {
    use = arena_zalloc(u->arena, sizeof *use);
    use->path = arena_strdup(u->arena, path);
    map_puts(u->by_path, path, use);
  }
  use->count += u->weight;
}

static bool count_uses(void *ctx, const void *key, size_t len, void *value) {
  const struct shape_record *s = value;
  ((struct field_uses *)ctx)->weight = s->application.count;
  if (s->application.count > 0) shape_each_equality(s->shape, count_use, ctx);
  return true;
}

static bool count_user(void *ctx, const void *path, size_t len, void *value) {
  count_use(ctx, ((const struct field_use *)value)->path);
  return true;
}

void advisor_count_fields(struct advisor *x, const struct family *f) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct field_uses u = {.arena = scratch, .by_path = map_new()};
  map_each(f->c->shapes, count_uses, &u);
  map_each(u.by_path, count_user,
           &(struct field_uses){.arena = x->families->arena, .by_path = x->field_users, .weight = 1});
  map_free(u.by_path, NULL);
}

static bool find_most_used(void *ctx, const void *key, size_t len, void *value) {
  struct field_uses *u = ctx;
  const struct field_use *use = value;
  if (use->count > u->best.count) u->best = *use;
  return true;
}

// --- the meaning of a field ---

static bool is_unique(const struct collection_record *c, const struct shard_key *key) {
  for (size_t i = 0; i < c->n_unique; i++) {
    if (bson_count_keys(c->unique[i]) == key->n && shard_key_allows_unique(key, c->unique[i])) return true;
  }
  return false;
}

// The values outweigh the name, except that the id of a category has as few values as the category.
static enum field_role role_of(const struct collection_record *c, const char *path) {
  const struct field_record *f = map_gets(c->fields, path);
  enum field_role named = field_role_of(path);
  if (f == NULL || f->samples == 0 || named == ROLE_OWNER) return named;
  if (2 * f->identifiers > f->samples) return named == ROLE_CATEGORY ? named : ROLE_IDENTIFIER;
  if (f->booleans == f->samples) return ROLE_CATEGORY;
  return named == ROLE_UNKNOWN && 2 * f->phrases > f->samples ? ROLE_TEXT : named;
}

bool key_has_few_values(const struct collection_record *c, const struct shard_key *key) {
  size_t combinations = 1;
  for (size_t i = 0; i < key->n && combinations <= FEW_VALUES; i++) {
    const struct field_record *f = map_gets(c->fields, key->paths[i]);
    bool is_boolean = f != NULL && f->booleans > 0 && f->booleans == f->samples;
    if (strcmp(key->paths[i], "_id") == 0 || !(is_boolean || field_has_few_values(c, f))) return false;
    combinations *= f->distinct;
  }
  return combinations <= FEW_VALUES;
}

bool key_may_have_more_values(struct arena *a, const struct collection_record *c, const struct shard_key *key) {
  enum field_role role = role_of(c, key->paths[0]);
  struct coverage v = coverage_of(a, c, key);
  return role_identifies(role) || (role != ROLE_CATEGORY && v.operations[REACH_ONE_KEY] > v.operations[REACH_NO_KEY]);
}

// A hash spreads times that differ from one document to the next, but not a day that many documents share.
static bool hash_spreads(const struct suggestion *s, const struct field_record *f) {
  return s->key.hashed == 0 && f != NULL && 2 * (f->rises + f->falls + f->others) > f->samples;
}

// Returns what the key looks like if it is unlikely to spread production data, or NULL.
static const char *distrust(const struct search *x, const struct suggestion *s) {
  const struct field_record *f = map_gets(x->c->fields, s->key.paths[0]);
  enum field_role role = role_of(x->c, s->key.paths[0]);
  if (role_identifies(role) || (is_unique(x->c, &s->key) && (s->key.n == 1 || role == ROLE_UNKNOWN))) return NULL;
  if (role == ROLE_CATEGORY) return "looks like a status or a type, which has few values";
  if (role == ROLE_TEXT) return "looks like a name or free text, whose values may be few or skewed";
  if (role == ROLE_TIME && !hash_spreads(s, f)) return "looks like a time, so current work would go to one shard";
  if (field_is_counter(s->key.paths[0]) && !hash_spreads(s, f))
    return "looks like a counter, whose low values many documents share";
  bool repeats = f != NULL && f->samples >= REPEATING_SAMPLES && f->distinct <= FEW_VALUES;
  return repeats && s->shared_by < WIDELY_SHARED ? "has few values in the test data" : NULL;
}

// --- candidates ---

static double reach_share(const int64_t by_reach[REACHES]) {
  int64_t all = reach_sum(by_reach);
  return all > 0 ? ((double)by_reach[REACH_ONE_KEY] + (double)by_reach[REACH_SEVERAL_KEYS] / 2) / (double)all : 0;
}

// A loop in one test can dominate the operations, so the number of places in the code counts as much.
static double targeting(const struct suggestion *s) {
  return (reach_share(s->coverage.operations) + reach_share(s->coverage.places)) / 2;
}

// MongoDB also allows the time field, but that would send all inserts to one shard.
static bool suits_time_series(const struct collection_record *c, const struct shard_key *key) {
  return c->meta_field == NULL || (c->meta_field[0] != '\0' && path_starts_with(key->paths[0], c->meta_field));
}

static void add_candidate(struct search *x, const bson_t *pattern) {
  struct suggestion s = {0};
  struct error ignored;
  for (size_t i = 0; i < x->n; i++) {
    if (doc_equal_bytes(x->candidates[i].key.pattern, pattern)) return;
  }
  if (!shard_key_parse(x->arena, pattern, &s.key, &ignored) || !suits_time_series(x->c, &s.key)) return;
  const struct field_use *users = map_gets(x->advisor->field_users, s.key.paths[0]);
  s.shared_by = users != NULL && strcmp(s.key.paths[0], "_id") != 0 ? users->count : 0;
  s.coverage = coverage_of(x->arena, x->c, &s.key);
  s.score = targeting(&s);
  if (distrust(x, &s) != NULL)
    s.score -= DISTRUST_PENALTY;
  else
    s.score += (s.shared_by > 1 ? SHARED_BONUS : 0) + (role_of(x->c, s.key.paths[0]) == ROLE_OWNER ? OWNER_BONUS : 0);
  (void)op_yield_if_due(x->advisor->r->op, &ignored); // the report checks for an interruption after each collection
  x->candidates = arena_grow(x->arena, x->candidates, x->n, &x->capacity, sizeof s);
  size_t at = x->n++;
  for (; at > 0 && x->candidates[at - 1].score < s.score; at--) x->candidates[at] = x->candidates[at - 1];
  x->candidates[at] = s;
}

// A monotonic field is hashed, because all inserts would otherwise go to one chunk. An _id is usually monotonic.
static void append_field(const struct search *x, bson_t *pattern, const char *path) {
  bool hashed =
      bson_empty(pattern) && (strcmp(path, "_id") == 0 || field_is_monotonic(x->c, map_gets(x->c->fields, path)));
  if (hashed)
    BSON_APPEND_UTF8(pattern, path, "hashed");
  else
    BSON_APPEND_INT32(pattern, path, 1);
}

// Every prefix of a unique index is compatible with that index.
static void add_index_candidates(struct search *x, const bson_t *index) {
  bson_t *pattern = arena_bson(x->arena);
  for (bson_iter_t it = doc_iter(index); bson_iter_next(&it);) {
    append_field(x, pattern, bson_iter_key(&it));
    add_candidate(x, doc_copy(x->arena, pattern));
  }
}

static void add_field_candidates(struct search *x) {
  struct field_uses u = {.arena = x->arena, .by_path = map_new()};
  map_each(x->c->shapes, count_uses, &u);
  for (int i = 0; i < MAX_FIELD_CANDIDATES; i++) {
    u.best = (struct field_use){0};
    map_each(u.by_path, find_most_used, &u);
    if (u.best.path == NULL) break;
    bson_t *pattern = arena_bson(x->arena);
    append_field(x, pattern, u.best.path);
    add_candidate(x, pattern);
    map_removes(u.by_path, u.best.path);
  }
  map_free(u.by_path, NULL);
}

// --- the keys that are not worth listing ---

// What the samples say about the fields of a key and the fields that contain them.
struct traits {
  struct suggestion *s;
  bool arrays;
  int64_t documents; // the samples of the most frequent field
};

static bool collect_traits(void *ctx, const void *key, size_t len, void *value) {
  struct traits *t = ctx;
  const struct field_record *f = value;
  if (f->samples > t->documents) t->documents = f->samples;
  for (size_t i = 0; i < t->s->key.n; i++) {
    if (!path_starts_with(t->s->key.paths[i], f->path)) continue;
    t->arrays |= f->arrays > 0;
    t->s->updates += f->updates;
    if (f->multi_shape != NULL) t->s->multi_updated = f;
    break;
  }
  return true;
}

bool keeps_unique_indexes(const struct collection_record *c, const struct shard_key *key) {
  for (size_t i = 0; i < c->n_unique; i++) {
    if (!shard_key_allows_unique(key, c->unique[i])) return false;
  }
  return true;
}

// The samples miss documents that were stored before recording began, so the stored documents are analyzed too.
static bool has_usable_values(const struct search *x, const struct suggestion *s) {
  enum field_role role = role_of(x->c, s->key.paths[0]);
  bool may_be_few = role_identifies(role) || (role == ROLE_UNKNOWN && s->shared_by >= WIDELY_SHARED);
  struct request *r = x->advisor->r;
  struct error err;
  if (!may_be_few && key_has_few_values(x->c, &s->key)) return false;
  if (x->family->existing == NULL) return true;
  bson_t *body =
      BCON_NEW("analyzeShardKey", BCON_UTF8(x->family->existing), "key", BCON_DOCUMENT((bson_t *)s->key.pattern),
               "readWriteDistribution", BCON_BOOL(false), "sampleSize", BCON_INT32(ANALYZED_DOCUMENTS));
  const bson_t *reply = own_command(r->op, router_of(r), "admin", body, &err);
  if (reply == NULL) return err.code != ERR_BadValue; // BadValue reports an array
  const bson_t *found = part_at(x->arena, reply, "keyCharacteristics");
  return may_be_few || !cardinality_is_low(doc_i64(found, "numDistinctValues", 0), doc_i64(found, "numDocsSampled", 0));
}

static bool is_percent_of_operations(const struct search *x, int64_t n, int percent) {
  return 100 * n >= percent * x->operations;
}

static bool current_key_is_bad(const struct search *x) {
  const struct shard_key *key = x->c->key;
  if (!x->c->sharded) return false;
  if (key_has_few_values(x->c, key)) return !key_may_have_more_values(x->arena, x->c, key);
  return key->hashed != 0 && field_is_monotonic(x->c, map_gets(x->c->fields, key->paths[0]));
}

static int64_t avoided_broadcasts(const struct search *x, const struct suggestion *s) {
  return x->current.operations[REACH_NO_KEY] - s->coverage.operations[REACH_NO_KEY];
}

// A key that targets as much as the current one is an improvement only if the current key distributes badly.
static bool improves(const struct search *x, const struct suggestion *s) {
  const int64_t *reach = s->coverage.operations;
  if (reach[REACH_ONE_KEY] == 0) return false;
  if (!x->c->sharded) return true;
  if (shard_key_equal_patterns(s->key.pattern, x->c->key->pattern)) return false;
  if (current_key_is_bad(x)) return avoided_broadcasts(x, s) >= 0 || key_has_few_values(x->c, x->c->key);
  return is_percent_of_operations(x, x->operations - reach[REACH_NO_KEY], MIN_REACH_PERCENT) &&
         is_percent_of_operations(x, avoided_broadcasts(x, s), MIN_GAIN_PERCENT);
}

// --- support ---

static bool ends_with_word(const char *name, const char *word) {
  if (strlen(name) <= strlen(word)) return false;
  const char *end = name + strlen(name) - strlen(word);
  return strcasecmp(end, word) == 0 && (!isalpha((unsigned char)end[-1]) || isupper((unsigned char)end[0]));
}

const char *triviality_of(const struct family *f, const char *path) {
  static const char *const small[] = {"lock", "locks", "leases", "mutexes", "migrations", "counters", "sequences"};
  const struct field_record *field = map_gets(f->c->fields, path);
  bool is_id = strcmp(path, "_id") == 0;
  if (is_gridfs(f->first, ".files") || (!is_id && role_identifies(role_of(f->c, path)))) return NULL;
  for (size_t i = 0; i < sizeof small / sizeof *small; i++) {
    if (ends_with_word(f->first, small[i])) return "a collection with this name usually stays small";
  }
  if (f->c->most_documents == 0) return is_id || f->existing == NULL ? "the run stored no document in it" : NULL;
  bool has_few = f->c->most_documents <= FIXED_ROWS && (field == NULL || field->distinct <= FIXED_ROWS);
  bool repeats_ids = is_id && field != NULL && field->distinct <= FIXED_ROWS;
  // A suite has few users, but a table of fixed rows is read by a name or a code.
  bool names_rows =
      is_id || field_role_of(path) != ROLE_UNKNOWN || strcmp(path, "key") == 0 || strcmp(path, "code") == 0;
  return (names_rows && has_few) || repeats_ids ? "the run stored only a few different documents in it" : NULL;
}

// A key that would make an updateMany fail is worth the rewrite only if it targets most operations.
static bool is_mutable(const struct search *x, const struct suggestion *s) {
  int64_t targeted = x->operations - s->coverage.operations[REACH_NO_KEY];
  return key_is_mutable(s->updates, targeted) || (s->multi_updated != NULL && 2 * targeted < x->operations);
}

// Returns whether anything besides this collection's filters suggests that the key has many values in production.
static bool is_corroborated(const struct search *x, const struct suggestion *s) {
  return role_identifies(role_of(x->c, s->key.paths[0])) || is_unique(x->c, &s->key) || s->shared_by >= WIDELY_SHARED;
}

// Returns whether `rival` may be the right key instead of `s`. Distrust is a guess from a name or from test data, so it
// suffices to withhold the rival, but it is no evidence for the next candidate.
static bool is_overshadowed_by(const struct search *x, const struct suggestion *s, struct suggestion rival) {
  const char *path = rival.key.paths[0];
  double lead = targeting(&rival) - targeting(s);
  if (lead <= 0 || distrust(x, &rival) == NULL || field_is_counter(path)) return false;
  struct traits t = {.s = &rival};
  rival.updates = 0; // judge() may have counted them already
  map_each(x->c->fields, collect_traits, &t);
  if (t.arrays || is_mutable(x, &rival) || !keeps_unique_indexes(x->c, &rival.key)) return false;
  enum field_role role = role_of(x->c, path);
  const struct field_record *f = map_gets(x->c->fields, path);
  // Many applications add a flag or a status to every filter, such as {deletedAt: null}.
  if (role != ROLE_TEXT && (f == NULL || f->distinct <= 2)) return false;
  // If a collection has few queries, a single rare one decides the share of the places.
  bool is_far_better =
      lead >= FAR_BETTER && reach_share(rival.coverage.operations) - reach_share(s->coverage.operations) >= FAR_BETTER;
  if (role == ROLE_CATEGORY || role == ROLE_TIME) return is_far_better && !is_corroborated(x, s);
  return is_far_better || !is_corroborated(x, s);
}

static const char *doubt_about_rivals(const struct search *x, const struct suggestion *s) {
  for (const struct suggestion *rival = x->candidates; rival < x->candidates + x->n; rival++) {
    if (is_overshadowed_by(x, s, *rival))
      return arena_printf(x->arena, "more queries use %s, which %s", rival->key.paths[0], distrust(x, rival));
  }
  return NULL;
}

// Saved keys must not make the next report worse, so a key may not add more to the findings than it removes.
static const char *doubt_about_benefit(const struct search *x, const struct suggestion *s) {
  const struct coverage *v = &s->coverage;
  int64_t restricted = x->operations - v->operations[REACH_NO_KEY];
  // An unsharded collection has no broadcasts, so it needs a better key.
  if (!is_percent_of_operations(x, restricted, x->c->sharded ? SUPPORTING_REACH_PERCENT : CLEAR_REACH_PERCENT) ||
      !is_percent_of_operations(x, 2 * v->operations[REACH_ONE_KEY], SUPPORTING_REACH_PERCENT))
    return "too many operations would still go to every shard";
  if (!is_corroborated(x, s) && !is_percent_of_operations(x, v->operations[REACH_ONE_KEY], SUPPORTING_REACH_PERCENT))
    return "most operations could still go to several shards";
  if (x->family->source == KEY_NONE && v->broadcast_weight > 0)
    return "no rule shards the collection, and some operations would go to every shard";
  if (x->c->sharded && shard_key_equal_patterns(s->key.pattern, x->c->key->pattern))
    return "many operations go to every shard";
  if (x->c->sharded && !current_key_is_bad(x) &&
      !is_percent_of_operations(x, avoided_broadcasts(x, s), SUPPORTING_GAIN_PERCENT))
    return "it is not much better than the current key";
  if (v->broadcast_weight > x->current.broadcast_weight)
    return "more of the application's queries and writes would lack the key than they do now";
  return v->upsert_fails ? "an updateMany with upsert lacks the key, and would fail" : NULL;
}

static const char *doubt_about(const struct search *x, const struct suggestion *s, int64_t documents) {
  const char *path = s->key.paths[0], *looks = distrust(x, s);
  const struct field_record *f = map_gets(x->c->fields, path);
  int64_t targeted = s->coverage.operations[REACH_ONE_KEY];
  enum field_role role = role_of(x->c, path);
  // The other collections are further evidence for a common owner.
  if (targeted < (role == ROLE_OWNER && s->shared_by >= WIDELY_SHARED ? ENOUGH_FOR_COMMON_OWNER : ENOUGH_OPERATIONS))
    return arena_printf(x->arena, "only %" PRId64 " %s it", targeted,
                        targeted == 1 ? "operation uses" : "operations use");
  if (looks != NULL) return arena_printf(x->arena, "%s %s", path, looks);
  if (role != ROLE_OWNER && namespace_suggests_small(x->family->first))
    return "a collection with this name usually stays small";
  if (is_gridfs(x->family->first, ".files") && strcmp(path, "_id") != 0)
    return "drivers read, rename and delete the files of GridFS by _id";
  if (reach_sum(s->coverage.places) < 2 && x->c->most_documents == 0)
    return "the collection has had only one query and no documents";
  if (s->coverage.places[REACH_ONE_KEY] < 2 && s->shared_by < 2 && !role_identifies(role) && !is_unique(x->c, &s->key))
    return "only one query uses it";
  bool is_sampled = strchr(path, '.') == NULL && strcmp(path, "_id") != 0 && map_count(x->c->fields) < MAX_FIELDS;
  if (is_sampled && 2 * (f != NULL ? f->samples : 0) < documents)
    return arena_printf(x->arena, "most documents lack %s", path);
  const char *doubt = doubt_about_benefit(x, s);
  if (doubt == NULL) doubt = doubt_about_rivals(x, s);
  return doubt != NULL ? doubt : triviality_of(x->family, path);
}

// Returns false if the candidate is not worth listing.
static bool judge(const struct search *x, struct suggestion *s) {
  struct traits t = {.s = s};
  map_each(x->c->fields, collect_traits, &t);
  if (!improves(x, s) || t.arrays || is_mutable(x, s) || !keeps_unique_indexes(x->c, &s->key) ||
      !has_usable_values(x, s))
    return false;
  s->doubt = doubt_about(x, s, t.documents);
  s->blocked = s->doubt == NULL && s->multi_updated != NULL;
  if (s->blocked) s->doubt = arena_printf(x->arena, "updateMany changes %s, and would fail", s->multi_updated->path);
  return true;
}

static struct search search_candidates(const struct advisor *advisor, const struct family *f) {
  struct search x = {.advisor = advisor, .family = f, .c = f->c, .arena = advisor->r->op->arena};
  x.current = coverage_of(x.arena, x.c, x.c->sharded ? x.c->key : NULL);
  x.operations = reach_sum(x.current.operations);
  if (f->existing != NULL || x.c->most_documents > 0) add_field_candidates(&x);
  for (size_t i = 0; i < x.c->n_unique; i++) add_index_candidates(&x, x.c->unique[i]);
  return x;
}

bool suggestions_find_candidate(const struct advisor *x, const struct family *f, struct suggestion *out) {
  struct search search = search_candidates(x, f);
  for (size_t i = 0; i < search.n; i++) {
    struct traits t = {.s = out};
    *out = search.candidates[i];
    map_each(f->c->fields, collect_traits, &t);
    if (t.arrays || out->coverage.operations[REACH_ONE_KEY] == 0) continue;
    if (out->multi_updated != NULL)
      out->doubt = "an updateMany changes it, and would fail";
    else if (is_mutable(&search, out))
      out->doubt = "updates often change it";
    else if (!has_usable_values(&search, out))
      out->doubt = "it has too few values, or it contains arrays";
    else
      out->doubt = doubt_about(&search, out, t.documents);
    return true;
  }
  return false;
}

bool unique_indexes_allow_good_key(const struct advisor *advisor, const struct family *f) {
  struct search x = search_candidates(advisor, f);
  for (const struct suggestion *s = x.candidates; s < x.candidates + x.n; s++) {
    int64_t restricted = x.operations - s->coverage.operations[REACH_NO_KEY];
    if (keeps_unique_indexes(x.c, &s->key) && is_percent_of_operations(&x, restricted, CLEAR_REACH_PERCENT))
      return true;
  }
  return false;
}

size_t suggestions_find(const struct advisor *advisor, const struct family *f, struct suggestion out[MAX_SUGGESTIONS]) {
  struct search x = search_candidates(advisor, f);
  size_t n = 0;
  bool decided = false;
  for (size_t i = 0; i < x.n && (n < MAX_SUGGESTIONS || !decided); i++) {
    struct suggestion *s = &x.candidates[i];
    if (!judge(&x, s)) continue;
    bool wins = !decided && (s->doubt == NULL || s->blocked);
    if (!wins && s->doubt == NULL) s->doubt = "another key ranks higher";
    if (!wins && n == MAX_SUGGESTIONS) continue;
    size_t at = n < MAX_SUGGESTIONS ? n++ : n - 1;
    for (; wins && at > 0; at--) out[at] = out[at - 1];
    out[at] = *s;
    decided |= wins;
  }
  return n;
}
