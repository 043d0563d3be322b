// See pending_versions.h.
#include "common/node/crud/pending_versions.h"

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/base/id_set.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/net/loop/work.h"
#include "common/node/internal.h"

enum {
  MAX_COPIES = 200, // a filter may have to be tested against all of them
  MAX_HASHES = 100000,
  MAX_PATHS = 4,
  MAX_HASHED_BYTES = 4096, // the limit for the size of an embedded document
};

enum hashing {
  HASHING_NOT_BEGUN, // no statement has had usable equality conditions yet
  HASHING_COMPLETE,  // every version with values at all paths has its hash in the set
  HASHING_GIVEN_UP,
};

struct pending_versions {
  struct arena *arena; // holds the copies and the paths
  size_t n_copies;
  bool copies_incomplete;
  enum hashing hashing;
  const char *paths[MAX_PATHS];
  size_t n_paths;
  struct id_set hashes;
  struct buf key;
  const bson_t **copies;
};

static void free_pending(void *arg) {
  struct pending_versions *p = arg;
  id_set_free(&p->hashes);
  buf_free(&p->key);
}

struct pending_versions *pending_new(struct arena *a) {
  struct pending_versions *p = arena_alloc(a, sizeof *p);
  *p =
      (struct pending_versions){.arena = arena_child(a), .copies = arena_alloc(a, MAX_COPIES * sizeof(const bson_t *))};
  arena_on_free(a, free_pending, p);
  return p;
}

void pending_clear(struct pending_versions *p) {
  arena_reset(p->arena);
  id_set_free(&p->hashes);
  p->n_copies = p->n_paths = 0;
  p->copies_incomplete = false;
  p->hashing = HASHING_NOT_BEGUN;
}

// --- hashes ---

// Equal values have equal keys. A collision is harmless, because the filter is then tested against the copies.
static int64_t hash_of_key(const struct buf *key) {
  static uint64_t seed; // random, so that a client cannot choose values that crowd the set
  if (!seed) seed = random_u64() | 1;
  return (int64_t)(fnv1a_64(seed, key->data, key->len) >> 2) + 1; // an id_set holds neither 0 nor -1
}

// Null also matches a missing field, and an array also matches by its elements.
static bool is_usable(const bson_value_t *v) {
  bson_type_t type = v->value_type;
  if (type == BSON_TYPE_DOCUMENT) return v->value.v_doc.data_len <= MAX_HASHED_BYTES;
  return type != BSON_TYPE_NULL && type != BSON_TYPE_UNDEFINED && type != BSON_TYPE_ARRAY;
}

static void add_hash(struct pending_versions *p, const bson_t *doc) {
  buf_clear(&p->key);
  for (size_t i = 0; i < p->n_paths; i++) {
    bson_value_t v;
    bool array, found = path_get_single(doc, p->paths[i], &v, &array);
    if (!found && !array) return; // no usable value matches a missing field
    if (!found || p->hashes.n == MAX_HASHES || (v.value_type == BSON_TYPE_DOCUMENT && !is_usable(&v))) {
      p->hashing = HASHING_GIVEN_UP;
      return;
    }
    key_append(&p->key, &v, false);
  }
  (void)id_set_add(&p->hashes, hash_of_key(&p->key));
}

static bool add_path(void *ctx, const char *path, const bson_value_t *v) {
  struct pending_versions *p = ctx;
  if (is_usable(v)) p->paths[p->n_paths++] = arena_strdup(p->arena, path);
  return p->n_paths < MAX_PATHS;
}

static void begin_hashing(struct pending_versions *p, const struct query *q) {
  match_each_equality(q->match, add_path, p);
  if (!p->n_paths) return;
  p->hashing = HASHING_COMPLETE;
  for (size_t i = 0; i < p->n_copies && p->hashing == HASHING_COMPLETE; i++) add_hash(p, p->copies[i]);
}

// Returns true if the hashes prove that the filter matches no version.
static bool is_excluded(struct pending_versions *p, const struct query *q) {
  if (q->options.collation) return false;
  if (p->hashing == HASHING_NOT_BEGUN && !p->copies_incomplete) begin_hashing(p, q);
  if (p->hashing != HASHING_COMPLETE) return false;
  buf_clear(&p->key);
  for (size_t i = 0; i < p->n_paths; i++) {
    bson_value_t v;
    if (!match_equality(q->match, p->paths[i], &v) || !is_usable(&v)) return false;
    key_append(&p->key, &v, false);
  }
  return !id_set_has(&p->hashes, hash_of_key(&p->key));
}

// --- versions ---

void pending_add(struct pending_versions *p, const bson_t *doc) {
  if (p->hashing == HASHING_COMPLETE) add_hash(p, doc);
  p->copies_incomplete |=
      p->n_copies == MAX_COPIES || arena_bytes(p->arena) + doc->len > (size_t)tunables.pending_copy_bytes;
  if (!p->copies_incomplete) p->copies[p->n_copies++] = doc_copy(p->arena, doc);
}

bool pending_may_match(struct pending_versions *p, const struct operation *op, const struct query *q) {
  if ((!p->n_copies && !p->copies_incomplete) || is_excluded(p, q)) return false;
  bool matches = false, in_or;
  // $text matches nothing until the planner has bound it to its index.
  if (p->copies_incomplete || match_text(q->match, &in_or)) return true;
  work_pauses(op, q->options.budget);
  for (size_t i = 0; i < p->n_copies && !matches; i++)
    matches = match_doc(q->match, p->copies[i]) || q->options.budget->paused || !match_ok(q->match, NULL);
  work_rests(q->options.budget);
  return matches;
}
