#include "deploy/cli/plan/sharding_commands.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/workload/shape.h"
#include "common/workload/statements.h"

// MongoDB takes the bounds of a resharded collection's first chunks from ten sampled documents for each chunk. It fails
// if two bounds are equal, so each chunk must have room for several of the most common value.
enum { DEFAULT_INITIAL_CHUNKS = 90, VALUES_IN_A_CHUNK = 10, DOCUMENTS_IN_A_CHUNK = 20 };

// --- the key ---

static const struct shard_rule *first_matching_rule(const struct shard_rules *rules, const char *ns) {
  for (size_t i = 0; i < rules->n; i++) {
    if (namespace_matches(rules->all[i].pattern, ns)) return &rules->all[i];
  }
  return NULL;
}

// A pattern can be repeated with several keys, so that the plan compares them.
static const struct candidate *best_of_pattern(const struct shard_rules *rules, const char *pattern,
                                               const struct collection_plan *c) {
  for (size_t i = 0; i < c->n_candidates; i++) {
    const struct candidate *x = &c->candidates[i];
    for (const struct shard_rule *r = rules->all; !x->is_rejected && r < rules->all + rules->n; r++) {
      if (r->key && !strcmp(r->pattern, pattern) && shard_key_equal_patterns(r->key, x->key)) return x;
    }
  }
  return NULL;
}

const struct candidate *key_to_apply(const struct plan *p, const struct collection_plan *c, const char **why_not) {
  const struct shard_rule *rule = first_matching_rule(p->settings.requested, c->ns);
  if (!rule) {
    *why_not = c->verdict == VERDICT_CHOICE ? "The plan offers two keys. Choose one with --shardKey."
                                            : "The plan recommends no key. You can name one with --shardKey.";
    return c->recommended;
  }
  if (!rule->key) {
    *why_not = "A rule leaves it unsharded.";
    return NULL;
  }
  // Saved keys have patterns such as *.orders for test databases, which can also match another database in the log.
  if (!c->has_data && strchr(rule->pattern, '*')) {
    *why_not = "It is not in a dump, and only a wildcard gives it a key. Name it with --shardKey.";
    return NULL;
  }
  *why_not = c->is_capped ? "A capped collection cannot be sharded." : "MongoDB would reject the requested key.";
  return best_of_pattern(p->settings.requested, rule->pattern, c);
}

bool is_current_key(const struct collection_plan *c, const struct candidate *key) {
  return c->current_key && shard_key_equal_patterns(c->current_key, key->key);
}

// --- the supporting index ---

// Returns whether an index has an entry for each document, and whether the entries start with the key's values.
static bool can_support(struct arena *a, const bson_t *index, const bson_t *pattern) {
  struct shard_key key;
  struct error ignored;
  return shard_key_parse(a, pattern, &key, &ignored) && shard_key_leads(&key, part_at(a, index, "key")) &&
         !doc_bool(index, "sparse", false) && !doc_has(index, "partialFilterExpression") && !is_collated(index, NULL);
}

struct existing_indexes {
  const char *exact, *hidden, *longer; // names, or NULL
};

static struct existing_indexes find_indexes(struct arena *a, const struct collection_plan *c, const bson_t *key) {
  struct existing_indexes found = {0};
  for (bson_iter_t it = doc_iter(c->indexes); bson_iter_next(&it);) {
    const bson_t *index = ITER_DOC(&it);
    if (!can_support(a, index, key)) continue;
    const char *name = doc_str(index, "name", "");
    bool is_exact = bson_count_keys(part_at(a, index, "key")) == bson_count_keys(key);
    bool is_hidden = doc_bool(index, "hidden", false);
    if (is_exact && !is_hidden) found.exact = name;
    if (is_exact && is_hidden) found.hidden = name;
    if (!is_exact && !is_hidden) found.longer = name;
  }
  if (!found.exact && bson_count_keys(key) == 1 && doc_i64(key, "_id", 0) == 1) found.exact = "_id_";
  return found;
}

bool has_supporting_index(const struct collection_plan *c, const bson_t *key) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct existing_indexes found = find_indexes(a, c, key);
  return found.exact || found.hidden || found.longer;
}

static bool has_index_named(const struct collection_plan *c, const char *name) {
  for (bson_iter_t it = doc_iter(c->indexes); bson_iter_next(&it);) {
    const bson_t *index = ITER_DOC(&it);
    if (!strcmp(doc_str(index, "name", ""), name)) return true;
  }
  return false;
}

// A partial, sparse or collated index can have the default name, and an application may create such an index later.
static const char *free_index_name(struct arena *a, const struct collection_plan *c, const bson_t *key) {
  const char *name = "";
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    const char *kind = BSON_ITER_HOLDS_UTF8(&it) ? "hashed" : "1";
    name = arena_printf(a, "%s%s%s_%s", name, *name ? "_" : "", bson_iter_key(&it), kind);
  }
  if (!c->has_indexes || is_collated(c->options, NULL)) name = arena_printf(a, "%s_shardKey", name);
  while (has_index_named(c, name)) name = arena_printf(a, "%s_shardKey", name);
  return name;
}

// Without metadata, the collection may have a default collation.
static void append_simple_collation(bson_t *to, const struct collection_plan *c) {
  if (!c->has_indexes || is_collated(c->options, NULL)) BCON_APPEND(to, "collation", "{", "locale", "simple", "}");
}

static const bson_t *create_index(struct arena *a, const struct collection_plan *c, const char *collection,
                                  const bson_t *key) {
  bson_t *index = arena_bson(a), *command = arena_bson(a);
  BSON_APPEND_DOCUMENT(index, "key", key);
  BSON_APPEND_UTF8(index, "name", free_index_name(a, c, key));
  append_simple_collation(index, c);
  BCON_APPEND(command, "createIndexes", BCON_UTF8(collection), "indexes", "[", BCON_DOCUMENT(index), "]");
  return command;
}

static const bson_t *unhide_index(struct arena *a, const char *collection, const char *name) {
  return ARENA_BCON(a, "collMod", BCON_UTF8(collection), "index", "{", "name", BCON_UTF8(name), "hidden",
                    BCON_BOOL(false), "}");
}

// A dump does not say whether an index is multikey, so only the server can decide about a longer index.
static struct sharding_commands index_commands(struct arena *a, const struct collection_plan *c, const bson_t *key) {
  size_t dot = strcspn(c->ns, ".");
  struct sharding_commands s = {.db = arena_strndup(a, c->ns, dot), .collection = c->ns + dot + 1};
  struct existing_indexes found = find_indexes(a, c, key);
  if (found.exact) {
    s.index_reason = arena_printf(a, "The index %s supports the key.", found.exact);
    return s;
  }
  s.index = found.hidden ? unhide_index(a, s.collection, found.hidden) : create_index(a, c, s.collection, key);
  s.index_is_fallback = found.longer || !c->has_indexes || c->is_time_series;
  if (found.longer)
    s.index_reason = arena_printf(a, "The index %s supports the key unless it is multikey.", found.longer);
  else if (found.hidden)
    s.index_reason = arena_printf(a, "The index %s supports the key only if it is not hidden.", found.hidden);
  else if (s.index_is_fallback)
    s.index_reason = "An index is built only if no existing index supports the key.";
  else
    s.index_reason = "The key needs a new index. A descending, partial, sparse or collated index cannot support it.";
  return s;
}

// --- sharding ---

static bson_t *key_command(struct arena *a, const char *name, const struct collection_plan *c, const bson_t *key) {
  bson_t *command = doc_of_str(a, name, c->ns);
  BSON_APPEND_DOCUMENT(command, "key", key);
  append_simple_collation(command, c);
  return command;
}

struct sharding_commands commands_to_shard(struct arena *a, const struct collection_plan *c, const bson_t *key) {
  struct sharding_commands s = index_commands(a, c, key);
  s.shard = key_command(a, "shardCollection", c, key);
  return s;
}

static int64_t possible_initial_chunks(const struct collection_plan *c, const struct candidate *key,
                                       int64_t documents) {
  if (!c->has_data) return DEFAULT_INITIAL_CHUNKS;
  int64_t most_common = key->n_most_common ? BSON_MAX(key->most_common[0].documents, 1) : 1;
  int64_t by_values = c->documents / most_common / VALUES_IN_A_CHUNK;
  return BSON_MAX(1, BSON_MIN(by_values, documents / DOCUMENTS_IN_A_CHUNK));
}

struct sharding_commands commands_to_reshard(struct arena *a, const struct collection_plan *c,
                                             const struct candidate *key, int64_t documents) {
  struct sharding_commands s = index_commands(a, c, key->key);
  bson_t *command = key_command(a, "reshardCollection", c, key->key);
  int64_t chunks = possible_initial_chunks(c, key, documents);
  if (chunks < DEFAULT_INITIAL_CHUNKS) doc_append_num(command, "numInitialChunks", chunks);
  s.shard = command;
  // Resharding would discover an unusable index only after it has copied the collection.
  if (s.index_is_fallback && c->has_indexes && !c->is_time_series) {
    s.index_reason = "The key gets an index of its own, because a longer index may be multikey.";
  } else if (s.index_is_fallback) {
    s.index = NULL;
    s.index_reason = "Resharding builds an index if no existing index supports the key.";
  }
  s.index_is_fallback = false;
  return s;
}
