// Collections in memory. Each has a mutable core, which log entries change, and immutable generations, which readers
// hold.
#include <stdlib.h>
#include <string.h>

#include "common/base/memory.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/query/index/index_form.h"
#include "common/store/internal.h"
#include "common/store/mvcc/floor.h"

struct collection_core *core_of(const struct collection *c) {
  return ((const struct generation *)(const void *)c)->core;
}

bool ns_is_internal(const char *ns) {
  size_t n = strcspn(ns, ".");
  return (n == 6 && memcmp(ns, "config", 6) == 0) ||
         (n == 5 && (memcmp(ns, "admin", 5) == 0 || memcmp(ns, "local", 5) == 0));
}

bool namespace_has_history(const char *ns) {
  return !ns_is_internal(ns) || (!strncmp(ns, "admin.", 6) && strncmp(ns, "admin.system.", 13) != 0);
}

bool core_has_history(const struct collection_core *c) {
  return !c->internal || namespace_has_history(c->ns);
}

// --- the core ---

struct collection_core *core_unlisted(struct store *s, const uint8_t uuid[16], const char *ns, const bson_t *options,
                                      const bson_t *shard_key) {
  struct collection_core *c = object_new(sizeof *c);
  c->store = s;
  memcpy(c->uuid, uuid, 16);
  c->number = ++s->numbers;
  c->ns = string_new("%s", ns);
  c->options = bson_copy(options);
  c->shard_key = bson_copy(shard_key);
  c->internal = ns_is_internal(ns);
  c->next_index = 1;
  c->refs = 1;
  return c;
}

struct collection_core *core_new(struct store *s, const uint8_t uuid[16], const char *ns, const bson_t *options,
                                 const bson_t *shard_key) {
  struct collection_core *c = core_unlisted(s, uuid, ns, options, shard_key);
  (void)map_put(s->by_uuid, uuid, 16, c);
  (void)map_puts(s->by_ns, ns, c);
  return c;
}

void core_unref(struct collection_core *c) {
  if (--c->refs) return;
  for (size_t i = 0; i < c->n_indexes; i++) bson_destroy(c->indexes[i].spec);
  free(c->indexes);
  free(c->files);
  intervals_free(&c->intervals);
  bson_destroy(c->options);
  bson_destroy(c->shard_key);
  free(c->ns);
  free(c);
}

void core_set_dropped(struct collection_core *c) {
  for (struct generation *g = c->generations; g; g = g->next) g->shown.dropped = true;
}

void core_free(struct collection_core *c) {
  if (c->stale) { // Remove it from the list of collections that need a new generation.
    struct collection_core **at = &c->store->stale;
    while (*at != c) at = &(*at)->next_stale;
    *at = c->next_stale;
  }
  (void)map_remove(c->store->by_uuid, c->uuid, 16);
  if (map_gets(c->store->by_ns, c->ns) == c) (void)map_removes(c->store->by_ns, c->ns);
  if (c->newest) {
    struct collection *newest = &c->newest->shown;
    c->newest = NULL;
    collection_unref(newest);
  }
  core_unref(c);
}

struct index_definition *core_index(const struct collection_core *c, uint32_t id) {
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (c->indexes[i].id == id) return &c->indexes[i];
  }
  return NULL;
}

void core_add_index(struct collection_core *c, uint32_t id, const bson_t *spec, bool ready) {
  struct index_definition *grown = realloc(c->indexes, (c->n_indexes + 1) * sizeof *grown);
  if (!grown) memory_exhausted(0);
  c->indexes = grown;
  size_t at = c->n_indexes;
  while (at > 0 && grown[at - 1].id > id) at--;
  memmove(grown + at + 1, grown + at, (c->n_indexes - at) * sizeof *grown);
  grown[at] = (struct index_definition){.id = id, .spec = bson_copy(spec), .ready = ready};
  c->n_indexes++;
  if (id >= c->next_index) c->next_index = id + 1;
}

void core_add_id_index(struct collection_core *c) {
  bson_t collation, clustered;
  bool is_clustered = doc_doc(c->options, "clusteredIndex", &clustered);
  const char *name = is_clustered ? doc_str(&clustered, "name", "_id_") : "_id_";
  bson_t *id_index = BCON_NEW("v", BCON_INT32(2), "key", "{", "_id", BCON_INT32(1), "}", "name", BCON_UTF8(name));
  if (collection_kind_of(c->options) == COLLECTION_TIME_SERIES) BSON_APPEND_BOOL(id_index, "unique", false);
  if (is_clustered) {
    BSON_APPEND_BOOL(id_index, "unique", true);
    if (doc_has(c->options, "expireAfterSeconds"))
      BSON_APPEND_INT32(id_index, "expireAfterSeconds", (int32_t)doc_i64(c->options, "expireAfterSeconds", 0));
    BSON_APPEND_BOOL(id_index, "clustered", true);
  }
  if (doc_doc(c->options, "collation", &collation)) BSON_APPEND_DOCUMENT(id_index, "collation", &collation);
  core_add_index(c, 0, id_index, true);
  bson_destroy(id_index);
}

void core_remove_index(struct collection_core *c, uint32_t id) {
  struct index_definition *i = core_index(c, id);
  if (!i) return;
  bson_destroy(i->spec);
  size_t at = (size_t)(i - c->indexes);
  memmove(i, i + 1, (c->n_indexes - at - 1) * sizeof *i);
  c->n_indexes--;
}

void core_add_file(struct collection_core *c, struct store_file *f) {
  struct store_file **grown = realloc(c->files, (c->n_files + 1) * sizeof(*grown));
  if (!grown) memory_exhausted(0);
  c->files = grown;
  size_t at = c->n_files;
  while (at > 0 && grown[at - 1]->table.file > f->table.file) at--;
  memmove(grown + at + 1, grown + at, (c->n_files - at) * sizeof(*grown));
  grown[at] = f;
  c->n_files++;
}

void core_remove_file(struct collection_core *c, struct store_file *f) {
  for (size_t at = 0; at < c->n_files; at++) {
    if (c->files[at] != f) continue;
    memmove(c->files + at, c->files + at + 1, (c->n_files - at - 1) * sizeof(*c->files));
    c->n_files--;
    return;
  }
}

struct store_file *core_file(const struct collection_core *c, uint32_t id) {
  for (size_t i = 0; i < c->n_files; i++) {
    if (c->files[i]->table.file == id) return c->files[i];
  }
  return NULL;
}

struct store_file *core_lowest_active(const struct collection_core *c) {
  for (size_t i = 0; i < c->n_files; i++) {
    if (c->files[i]->state == FILE_ACTIVE) return c->files[i];
  }
  return NULL;
}

// --- generations ---

static bool is_multikey(const struct collection_core *c, uint32_t id) {
  for (size_t i = 0; i < c->n_files; i++) {
    const struct table_index *t = table_index(&c->files[i]->table, id);
    if (t && t->multikey) return true;
  }
  return false;
}

static const bson_t *view_of(struct arena *a, const bson_t *doc, const char *name) {
  bson_t *view = arena_alloc(a, sizeof *view);
  return doc_doc(doc, name, view) ? view : NULL;
}

static struct index *show_index(const struct collection_core *c, const struct index_definition *d, struct arena *a) {
  struct index *i = arena_zalloc(a, sizeof *i);
  i->id = d->id;
  i->spec = arena_bson_copy(a, bson_get_data(d->spec), d->spec->len);
  i->key = view_of(a, i->spec, "key");
  if (!i->key) i->key = arena_bson(a);
  struct index_form *form = arena_alloc(a, sizeof *form);
  (void)index_form_read(a, i->spec, form, NULL);
  i->form = form;
  i->name = doc_str(i->spec, "name", "");
  i->unique = doc_bool(i->spec, "unique", d->id == 0);
  i->sparse = doc_bool(i->spec, "sparse", false);
  i->prepare_unique = doc_bool(i->spec, "prepareUnique", false);
  i->hidden = doc_bool(i->spec, "hidden", false);
  i->partial_filter = view_of(a, i->spec, "partialFilterExpression");
  i->multikey = is_multikey(c, d->id);
  i->ready = d->ready;
  i->in_ids_file = d->id == 0 && c->ids;
  return i;
}

static void show_files(struct collection_core *c, struct collection *shown, struct arena *a) {
  shown->n_files = c->n_files;
  shown->files = arena_alloc(a, c->n_files * sizeof(*shown->files));
  for (size_t i = 0; i < c->n_files; i++) {
    struct store_file *f = c->files[i];
    struct range_file *r = arena_zalloc(a, sizeof *r);
    *r = (struct range_file){.id = f->table.file, .state = f->state, .collection = shown, .handle = file_ref(f)};
    f->shown = shown->files[i] = r;
    core_show_counters(f);
  }
}

void core_show_counters(struct store_file *f) {
  if (!f->shown) return;
  f->shown->count = f->table.count;
  f->shown->bytes = f->table.bytes;
}

static void show_intervals(const struct collection_core *c, struct collection *shown, struct arena *a) {
  shown->n_intervals = c->intervals.n;
  shown->intervals = arena_alloc(a, c->intervals.n * sizeof *shown->intervals);
  for (size_t i = 0; i < c->intervals.n; i++) {
    const struct owned_interval *o = &c->intervals.list[i];
    shown->intervals[i].min = (struct key){.data = arena_memdup(a, o->min, o->min_len), .len = o->min_len};
    shown->intervals[i].file = o->file;
  }
}

void core_show(struct collection_core *c) {
  struct arena *a = arena_new();
  struct generation *g = arena_zalloc(a, sizeof *g);
  *g = (struct generation){.arena = a, .core = c, .refs = 1, .next = c->generations};
  struct collection *shown = &g->shown;
  memcpy(shown->uuid, c->uuid, 16);
  shown->ns = arena_strdup(a, c->ns);
  size_t db = strcspn(c->ns, ".");
  shown->db = arena_strndup(a, c->ns, db);
  shown->name = shown->ns + db + (c->ns[db] == '.');
  shown->options = arena_bson_copy(a, bson_get_data(c->options), c->options->len);
  shown->kind = collection_kind_of(shown->options);
  shown->traits = collection_kind_traits(shown->kind);
  shown->collation_spec = view_of(a, shown->options, "collation");
  shown->shard_key = arena_bson_copy(a, bson_get_data(c->shard_key), c->shard_key->len);
  shown->internal = c->internal;
  shown->generation = ++c->store->generation;
  shown->n_indexes = c->n_indexes;
  shown->indexes = arena_alloc(a, c->n_indexes * sizeof(*shown->indexes));
  for (size_t i = 0; i < c->n_indexes; i++) shown->indexes[i] = show_index(c, &c->indexes[i], a);
  show_files(c, shown, a);
  show_intervals(c, shown, a);
  shown->store = c->store;
  if (c->generations) c->generations->prev = g;
  c->generations = g;
  c->refs++;
  struct generation *before = c->newest;
  c->newest = g;
  if (before) collection_unref(&before->shown);
}

struct collection *collection_ref(struct collection *c) {
  ((struct generation *)(void *)c)->refs++;
  return c;
}

void collection_unref(struct collection *c) {
  struct generation *g = (struct generation *)(void *)c;
  if (--g->refs) return;
  struct collection_core *core = g->core;
  if (g->next) g->next->prev = g->prev;
  if (g->prev) g->prev->next = g->next;
  if (core->generations == g) core->generations = g->next;
  for (size_t i = 0; i < c->n_files; i++) file_unref(c->files[i]->handle);
  arena_free(g->arena);
  core_unref(core);
}

// --- finding them ---

struct collection *store_collection(struct store *s, const char *ns) {
  struct collection_core *c = map_gets(s->by_ns, ns);
  return c && c->n_indexes ? &c->newest->shown : NULL;
}

struct collection *store_view(struct store *s, const char *ns) {
  struct collection_core *c = map_gets(s->by_ns, ns);
  return c && !c->n_indexes ? &c->newest->shown : NULL;
}

struct collection *store_collection_by_uuid(struct store *s, const uint8_t uuid[16]) {
  struct collection_core *c = map_get(s->by_uuid, uuid, 16);
  for (struct collection_core *d = s->drafts; !c && d; d = d->next_draft)
    if (!memcmp(d->uuid, uuid, sizeof d->uuid)) c = d;
  return c ? &c->newest->shown : NULL;
}

struct collected {
  struct collection **list;
  size_t n;
};

static bool collect(void *ctx, const void *key, size_t len, void *value) {
  struct collected *all = ctx;
  struct collection_core *c = value;
  all->list[all->n++] = collection_ref(&c->newest->shown);
  return true;
}

static int by_ns(const void *a, const void *b) {
  return strcmp((*(struct collection *const *)a)->ns, (*(struct collection *const *)b)->ns);
}

void store_each_collection(struct store *s, bool (*fn)(void *ctx, struct collection *c), void *ctx) {
  struct collected all = {.list = object_new((map_count(s->by_ns) + 1) * sizeof(*all.list))};
  map_each(s->by_ns, collect, &all);
  qsort(all.list, all.n, sizeof(*all.list), by_ns);
  bool more = true;
  for (size_t i = 0; i < all.n; i++) {
    more = more && fn(ctx, all.list[i]);
    collection_unref(all.list[i]);
  }
  free(all.list);
}

void store_each_namespace(struct store *s, bool (*fn)(void *ctx, const void *ns, size_t len, void *unused), void *ctx) {
  map_each(s->by_ns, fn, ctx);
}

const struct index *collection_index(const struct collection *c, const char *name) {
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (strcmp(c->indexes[i]->name, name) == 0) return c->indexes[i];
  }
  return NULL;
}

const struct index *collection_index_by_key(const struct collection *c, const bson_t *key) {
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (doc_compare(c->indexes[i]->key, key) == 0) return c->indexes[i];
  }
  return NULL;
}

struct range_file *collection_file(const struct collection *c, uint32_t id) {
  for (size_t i = 0; i < c->n_files; i++) {
    if (c->files[i]->id == id) return c->files[i];
  }
  return NULL;
}

size_t range_file_mean_bytes(const struct range_file *f) {
  return f->count > 0 ? (size_t)(f->bytes / f->count) : 0;
}

uint32_t collection_file_now(const struct collection *c, uint32_t id) {
  for (size_t i = 0; i < c->n_files; i++) {
    struct store_file *now = file_now(c->files[i]->handle);
    for (struct store_file *f = c->files[i]->handle; f != now; f = f->heir)
      if (f->table.file == id) return now->table.file;
  }
  return id;
}

bool collection_file_whole(const struct collection *c, uint32_t id) {
  const struct range_file *f = collection_file(c, id);
  if (!f) return false;
  const struct table *t = &f->handle->table;
  for (size_t i = 0; i < t->n_indexes; i++)
    if (t->indexes[i]->conflict) return false;
  return true;
}

struct range_file *collection_file_for(const struct collection *c, struct shard_point at) {
  if (!c->n_intervals) return core_of(c)->draft_file.id ? &core_of(c)->draft_file : NULL;
  size_t low = 0, high = c->n_intervals;
  while (high - low > 1) {
    size_t middle = low + (high - low) / 2;
    if (key_compare(c->intervals[middle].min, at.key) <= 0) {
      low = middle;
    } else {
      high = middle;
    }
  }
  return collection_file(c, c->intervals[low].file);
}

bool collection_point_of(const struct collection *c, struct arena *a, const bson_t *doc, struct shard_point *out,
                         struct error *err) {
  return path_shard_point(a, doc, c->shard_key, out, err);
}
