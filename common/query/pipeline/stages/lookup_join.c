// Joining by equal fields, a batch at a time. See lookup_join.h.
#include "common/query/pipeline/stages/lookup_join.h"

#include "common/base/map.h"
#include "common/base/memory.h"
#include "common/base/memory_shares.h"
#include "common/base/tunables.h"
#include "common/bson/doc_array.h"
#include "common/bson/elements.h"
#include "common/bson/key.h"
#include "common/bson/path.h"
#include "common/query/match/match_path.h"
#include "common/query/pipeline/stages/foreign.h"

enum {
  FIRST_BATCH = 100,
  LARGEST_BATCH = 1600,
  // A batch also reads partners beyond the limit. For each document, it may read this much extra, which costs about as
  // much as a separate query.
  SPARE_PARTNERS = 8,
  SPARE_BYTES = 32768,
};

// --- values ---

static void add_last(struct bson_array *l, const bson_value_t *v) {
  if (!value_is_array(v)) {
    bson_array_add_value(l, *v);
    return;
  }
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) bson_array_add_value(l, *bson_iter_value(&it));
}

// The first component is always a field name, even if it is a number. Later components can also be array indexes.
static void collect(struct bson_array *l, const uint8_t *data, size_t len, const char *path) {
  size_t part = path_part_length(path, len);
  bson_iter_t it;
  bson_value_t v;
  struct elements e = elements_in(data, len);
  if (!elements_find(&e, path, part) || !elements_value(&e, &v)) return;
  for (path += part;
       *path == '.' && value_is_array(&v) && path_part_is_digits(path + 1, path_part_length(path + 1, len));) {
    part = path_part_length(++path, len);
    if (!value_iter(&v, &it) || !bson_iter_find_w_len(&it, path, (int)part)) return;
    v = *bson_iter_value(&it);
    path += part;
  }
  if (!*path) {
    add_last(l, &v);
  } else if (value_is_doc(&v)) {
    collect(l, v.value.v_doc.data, v.value.v_doc.data_len, path + 1);
  } else if (value_is_array(&v)) {
    for (value_iter(&v, &it); bson_iter_next(&it);) {
      const bson_value_t *inner = bson_iter_value(&it);
      if (value_is_doc(inner)) collect(l, inner->value.v_doc.data, inner->value.v_doc.data_len, path + 1);
    }
  }
}

const bson_t *path_values(struct arena *a, const bson_t *doc, const char *path) {
  struct bson_array l = {.bson = arena_bson(a)};
  collect(&l, bson_get_data(doc), doc->len, path);
  return l.bson;
}

const bson_t *join_values(struct arena *a, const bson_t *doc, const char *path) {
  const bson_t *values = path_values(a, doc, path);
  if (!bson_empty(values)) return values;
  bson_t *null = arena_bson(a);
  bson_append_null(null, "0", 1);
  return null;
}

static bool has_regex(const bson_t *values) {
  for (bson_iter_t it = doc_iter(values); bson_iter_next(&it);)
    if (BSON_ITER_HOLDS_REGEX(&it)) return true;
  return false;
}

const bson_t *join_filter(struct arena *a, const char *path, const bson_t *values, struct error *err) {
  bson_t *filter = arena_bson(a), condition, list;
  if (!has_regex(values)) {
    bson_append_document_begin(filter, path, -1, &condition);
    doc_append_array(&condition, "$in", values);
    bson_append_document_end(filter, &condition);
    return filter;
  }
  // Use $eq, because $in would treat a regular expression as a pattern.
  bson_append_array_begin(filter, "$or", -1, &list);
  for (bson_iter_t it = doc_iter(values); bson_iter_next(&it) && memory_check(NULL);) {
    bson_t *one = DOC_BEGIN(&list, bson_iter_key(&it));
    bson_append_document_begin(one, path, -1, &condition);
    doc_append_iter(&condition, "$eq", &it);
    bson_append_document_end(one, &condition);
    bson_append_document_end(&list, one);
  }
  bson_append_array_end(filter, &list);
  return memory_check(err) ? filter : NULL;
}

// --- a batch ---

// Documents with the same values have the same partners.
struct probe {
  const struct match *match;
  const bson_t *filter;
  size_t *partners; // indexes into join.partners
  size_t n, cap;
};

// The probes that look for one value. They are only candidates. Each probe's match decides whether a document with that
// value is its partner, because nulls and paths through arrays have special rules.
struct asking {
  struct probe **probes;
  size_t n, cap;
};

struct local_doc {
  const bson_t *doc, *metadata;
  struct probe *probe;
};

struct join {
  struct stage *stage;
  const char *collection, *local, *foreign;
  struct match_path *foreign_path;
  const bson_t *restriction; // may be NULL
  int64_t limit;             // the most partners for one document, or 0
  struct arena *arena;       // holds the current batch
  struct map *probes;        // by their values' keys
  struct map *asking;        // by a value's key
  struct bson_array values;
  struct asking nulls;
  struct local_doc *docs;
  size_t n_docs, cap_docs, at;
  const bson_t **partners;
  size_t n_partners, cap_partners, partner_bytes;
  size_t next_partner;
  struct buf key;
  size_t want;
  bool source_ended;
  bool apart;                // the batch has too many partners, so each document runs its own query
  struct foreign_read *read; // the current query
};

static void end_read(struct join *j) {
  if (j->read) stage_host(j->stage)->end(j->read);
  j->read = NULL;
}

static void free_join(void *arg) {
  struct join *j = arg;
  end_read(j);
  map_free(j->probes, NULL);
  map_free(j->asking, NULL);
  buf_free(&j->key);
  arena_free(j->arena);
}

struct join *join_new(struct stage *s, const char *collection, const char *local, const char *foreign) {
  struct arena *a = s->pipeline->arena;
  struct join *j = arena_zalloc(a, sizeof *j);
  *j = (struct join){.stage = s, .collection = collection, .local = local, .foreign = foreign, .want = FIRST_BATCH};
  j->arena = arena_new();
  j->foreign_path = match_path_new(a, foreign, pipeline_budget(s->pipeline));
  arena_on_free(a, free_join, j);
  return j;
}

void join_restrict(struct join *j, const bson_t *filter, int64_t limit) {
  j->restriction = filter;
  j->limit = BSON_MIN(limit, INT32_MAX);
}

static void ask(struct join *j, struct asking *x, struct probe *p) {
  if (x->n && x->probes[x->n - 1] == p) return; // the probe repeats a value, as in [1, 1]
  ARENA_PUSH(j->arena, x->probes, x->n, x->cap, p);
}

static struct asking *asking_for(const struct join *j, const bson_value_t *v, struct buf *key) {
  buf_clear(key);
  key_append_by(pipeline_collation(j->stage->pipeline), key, v, false);
  return map_get(j->asking, key->data, key->len);
}

[[nodiscard]] static bool continues(const struct join *j, struct error *err) {
  return budget_check(pipeline_budget(j->stage->pipeline), err);
}

[[nodiscard]] static bool ask_for_values(struct join *j, const bson_t *values, struct probe *p, struct error *err) {
  for (bson_iter_t it = doc_iter(values); bson_iter_next(&it);) {
    if (!continues(j, err)) return false;
    const bson_value_t *v = bson_iter_value(&it);
    if (value_is_nullish(v)) ask(j, &j->nulls, p);
    struct asking *x = asking_for(j, v, &j->key);
    if (!x) {
      x = arena_zalloc(j->arena, sizeof *x);
      (void)map_put(j->asking, j->key.data, j->key.len, x);
      bson_array_add_value(&j->values, *v);
    }
    ask(j, x, p);
  }
  return true;
}

[[nodiscard]] static struct probe *probe_of(struct join *j, const bson_t *doc, struct error *err) {
  const bson_t *values = join_values(j->arena, doc, j->local);
  buf_clear(&j->key);
  key_append_doc(&j->key, values, NULL);
  struct probe *p = map_get(j->probes, j->key.data, j->key.len);
  if (p) return p;
  p = arena_zalloc(j->arena, sizeof *p);
  (void)map_put(j->probes, j->key.data, j->key.len, p);
  p->filter = join_filter(j->arena, j->foreign, values, err);
  if (!p->filter) return NULL;
  struct match_options o = {.collation = pipeline_collation(j->stage->pipeline),
                            .budget = pipeline_budget(j->stage->pipeline)};
  p->match = match_parse(j->arena, p->filter, &o, err);
  return p->match && ask_for_values(j, values, p, err) ? p : NULL;
}

static void begin_batch(struct join *j) {
  end_read(j);
  map_free(j->probes, NULL);
  map_free(j->asking, NULL);
  j->probes = map_new();
  j->asking = map_new();
  arena_reset(j->arena);
  j->values = (struct bson_array){.bson = arena_bson(j->arena)};
  j->nulls = (struct asking){0};
  j->docs = NULL;
  j->partners = NULL;
  j->n_docs = j->cap_docs = j->at = j->n_partners = j->cap_partners = j->partner_bytes = 0;
  // With a limit, keep the separate queries, because another batch could examine many documents that they would not
  // need.
  j->apart &= j->limit > 0;
}

[[nodiscard]] static bool take_docs(struct join *j, struct error *err) {
  for (size_t bytes = 0; j->n_docs < j->want && bytes < memory_for_batch((size_t)tunables.join_batch_bytes);) {
    const bson_t *doc;
    if (!stage_pull(j->stage, &doc, err)) return false;
    if (!doc) {
      j->source_ended = true;
      return true;
    }
    bytes += doc->len;
    doc = arena_bson_copy(j->arena, bson_get_data(doc), doc->len);
    struct probe *p = probe_of(j, doc, err);
    if (!p) return false;
    ARENA_PUSH(j->arena, j->docs, j->n_docs, j->cap_docs,
               (struct local_doc){doc, metadata_written(pipeline_metadata(j->stage->pipeline), j->arena), p});
  }
  if (j->want < LARGEST_BATCH) j->want *= 2;
  return true;
}

// --- their partners ---

struct offer { // offers one foreign document to the probes
  struct join *j;
  const bson_t *doc;
  size_t place;
  bool taken;
};

static void offer_to(struct offer *o, const struct asking *x) {
  for (size_t i = 0; x && i < x->n; i++) {
    struct probe *p = x->probes[i];
    if ((p->n && p->partners[p->n - 1] == o->place) || !match_doc(p->match, o->doc)) continue;
    ARENA_PUSH(o->j->arena, p->partners, p->n, p->cap, o->place);
    o->taken = true;
  }
}

static void offer_value(void *ctx, const bson_value_t *v) {
  struct offer *o = ctx;
  offer_to(o, asking_for(o->j, v, &o->j->key));
}

// Assigns a foreign document to the probes that it matches. If the budget ends the work, the caller's next spending
// fails.
static void add_partner(struct join *j, const bson_t *doc) {
  doc = doc_copy(j->arena, doc); // matching may yield
  j->partner_bytes += doc->len;
  struct offer o = {.j = j, .doc = doc, .place = j->n_partners};
  offer_to(&o, &j->nulls);
  match_path_each(j->foreign_path, doc, offer_value, &o);
  if (!o.taken) return; // no probe matches, so the document has changed since it was found
  ARENA_PUSH(j->arena, j->partners, j->n_partners, j->cap_partners, doc);
}

[[nodiscard]] static bool open_read(struct join *j, const bson_t *filter, int64_t limit, struct error *err) {
  const struct pipeline_host *host = stage_host(j->stage);
  const bson_t *stages = match_stages(j->arena, filter);
  if (j->restriction) stages = stages_with_match(j->arena, stages, j->restriction);
  struct bson_array all = bson_array_resume(doc_clone(j->arena, stages));
  if (j->limit) bson_array_add(&all, ARENA_BCON(j->arena, "$limit", BCON_INT64(limit)));
  return host->open(host->ctx, j->collection, all.bson, j->restriction ? stage_let(j->stage) : NULL, &j->read, err);
}

[[nodiscard]] static bool take_partners(struct join *j, struct error *err) {
  const struct pipeline_host *host = stage_host(j->stage);
  const bson_t *filter = join_filter(j->arena, j->foreign, j->values.bson, err);
  int64_t left = j->limit ? (j->limit + SPARE_PARTNERS) * (int64_t)j->n_docs : INT64_MAX;
  size_t most_bytes = BSON_MIN((size_t)tunables.join_cache_bytes, j->limit ? SPARE_BYTES * j->n_docs : SIZE_MAX);
  if (!filter || !open_read(j, filter, left, err)) return false;
  while (!j->apart) {
    const bson_t *doc;
    if (!host->next(j->read, &doc, err)) return false;
    if (!doc) break;
    size_t work = 20 + doc->len / 64;
    add_partner(j, doc);
    if (!budget_spend(pipeline_budget(j->stage->pipeline), work, err)) return false;
    j->apart = --left == 0 || j->partner_bytes > memory_for_buffer(most_bytes);
  }
  end_read(j);
  return true;
}

bool join_next(struct join *j, const bson_t **doc, struct error *err) {
  *doc = NULL;
  if (j->at == j->n_docs) {
    if (j->source_ended) return true;
    begin_batch(j);
    if (!take_docs(j, err)) return false;
    if (!j->n_docs) return true;
    // A small batch with a limit uses separate queries, because without an index only those can end their scans early.
    j->apart |= j->limit && j->n_docs < SPARE_PARTNERS;
    if (!j->apart && !take_partners(j, err)) return false;
  }
  const struct local_doc *next = &j->docs[j->at++];
  *doc = next->doc;
  metadata_read(pipeline_metadata(j->stage->pipeline), next->metadata);
  j->next_partner = 0;
  if (!j->apart) return true;
  end_read(j);
  return open_read(j, next->probe->filter, j->limit, err);
}

bool join_partner(struct join *j, const bson_t **partner, struct error *err) {
  if (j->apart) return stage_host(j->stage)->next(j->read, partner, err);
  const struct probe *p = j->docs[j->at - 1].probe;
  bool has_more = j->next_partner < p->n && (!j->limit || (int64_t)j->next_partner < j->limit);
  *partner = has_more ? j->partners[p->partners[j->next_partner++]] : NULL;
  return true;
}
