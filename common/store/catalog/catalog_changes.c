// Applies changes of collections, indexes, files and intervals. Each change updates the memory and catalog.sqlite
// together, and then the files that it affects.
//
// Like any file, the catalog skips the changes that it already has. Each file of a collection decides that separately,
// because after a crash the catalog can be ahead of a file or behind it.
#include <stdlib.h>

#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/store/change_reader.h"
#include "common/store/internal.h"
#include "common/store/tables/rebuild.h"

// Returns true if the catalog lacks the current change.
static bool needed(struct store *s) {
  return store_touch(s, &s->catalog);
}

static struct collection_core *core_by_uuid(struct store *s, const uint8_t uuid[16]) {
  return map_get(s->by_uuid, uuid, 16);
}

static void ignored(const struct change *c, const char *why) {
  log_error("STORAGE", "Skipping a change in the Raft log that cannot be applied", "kind:s why:s change:b",
            c->kind_name, why, &c->raw);
}

// --- files ---

// Builds the definitions with which a new file of the collection starts.
static void definitions_of(const struct collection_core *c, bool own_id, bson_t *out) {
  table_definitions(out, c->uuid, own_id, c->shard_key);
  struct bson_array rows = BSON_ARRAY_BEGIN(out, "x");
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (c->indexes[i].id == 0 && !own_id) continue;
    bson_t *row = BSON_ARRAY_BEGIN_DOC(&rows);
    BSON_APPEND_INT64(row, "id", c->indexes[i].id);
    BSON_APPEND_DOCUMENT(row, "spec", c->indexes[i].spec);
    BSON_APPEND_BOOL(row, "ready", c->indexes[i].ready);
    bson_array_end_doc(&rows, row);
  }
  bson_array_end(out, &rows);
}

static void need_ids(struct collection_core *c) {
  if (c->ids) return;
  c->ids_since = c->store->entry;
  catalog_put_collection(c);
  struct error err = {0};
  if (!ids_load(c, &err)) {
    log_fatal("STORAGE", "Failed to open a data file; exiting", "error:e", &err);
  }
  // An existing ids file that has not reached this entry belongs to an earlier collection with the same UUID
  // (removal.c), so its rows are stale.
  if (c->ids->db.sql && db_newest_entry(&c->ids->db) < c->store->entry) catalog_add_stale_ids(c, 0);
}

static void new_file(struct collection_core *c, uint32_t id, enum file_state state, struct key min, struct key max) {
  struct store *s = c->store;
  // Under a collation, keys depend on the version of ICU. They are therefore stored with the documents, where they can
  // be rebuilt.
  // The ids file requires unique values, which a time series collection does not have.
  bool own_id = c->internal || doc_has(c->options, "collation") || doc_has(c->options, "timeseries") ||
                shard_key_determines_id(c->shard_key);
  struct store_file *f = file_new(c, id, state, s->entry);
  core_add_file(c, f);
  bson_t definitions;
  definitions_of(c, own_id, &definitions);
  catalog_put_file(f, &definitions, min, max);
  if (id >= s->next_file) {
    s->next_file = id + 1;
    catalog_put_next_file(s);
  }
  if (!own_id) need_ids(c);
  // The file may already exist, because after a crash it can be ahead of the catalog.
  struct error err = {0};
  if (!file_load(f, &definitions, &err)) {
    log_fatal("STORAGE", "Failed to open a data file; exiting", "error:e", &err);
  }
  bson_destroy(&definitions);
  core_mark_stale(c);
}

// Creates the files of a `create` or `file` change. This is necessary even if the catalog already has the change,
// because the catalog can be durable without the files.
static void make_files(struct store *s, const struct change *ch) {
  struct store_file *f = file_find(s, ch->file);
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  bool exists = f && f->core;
  if (exists) (void)file_touch(f);
  if (exists && !f->table.own_id) (void)ids_touch(f->core);
  // In a replay, the catalog may have forgotten the range file already. The ids file must exist after this entry
  // nevertheless, because a snapshot or a shutdown can follow before another entry writes to it.
  if (!exists && c && c->ids_since == s->entry) (void)ids_touch(c);
}

// --- collections ---

static void add_first_indexes(struct collection_core *c, const struct change *ch) {
  core_add_id_index(c);
  bson_t rows;
  bson_iter_t it;
  if (!change_doc_view(ch->indexes, &rows) || !bson_iter_init(&it, &rows)) return;
  while (bson_iter_next(&it)) {
    bson_t spec;
    const bson_t *row = ITER_DOC(&it);
    if (doc_doc(row, "spec", &spec)) core_add_index(c, (uint32_t)doc_i64(row, "id", 0), &spec, true);
  }
}

static void create_in_catalog(struct store *s, const struct change *ch) {
  const char *ns = change_ns(ch);
  if (core_by_uuid(s, ch->uuid)) return;
  if (map_gets(s->by_ns, ns)) {
    ignored(ch, "there is another collection of this name");
    return;
  }
  bson_t options, shard_key;
  (void)change_doc_view(ch->options, &options);
  (void)change_doc_view(ch->shard_key, &shard_key);
  struct collection_core *c = core_new(s, ch->uuid, ns, &options, &shard_key);
  // A view can contain the documents of a transaction that was only prepared at the view's time.
  c->created = s->history.prepared_at ? s->history.prepared_at : s->entry_at;
  core_mark_stale(c);
  if (ch->file) add_first_indexes(c, ch); // a view has neither files nor indexes
  catalog_put_collection(c);
  for (size_t i = 0; i < c->n_indexes; i++) catalog_put_index(c, &c->indexes[i]);
  if (!ch->file) return;
  new_file(c, ch->file, FILE_ACTIVE, (struct key){0}, (struct key){0});
  intervals_init(&c->intervals, ch->file);
  catalog_put_intervals(c);
}

static void create(struct store *s, const struct change *ch) {
  if (needed(s)) create_in_catalog(s, ch);
  make_files(s, ch);
}

static void drop_core(struct collection_core *c) {
  struct store *s = c->store;
  store_name_changed(s, c->ns);
  catalog_remove_collection(c);
  core_set_dropped(c);
  bool directory = !c->internal && c->n_files;
  while (c->n_files) {
    struct store_file *f = c->files[c->n_files - 1];
    core_remove_file(c, f);
    file_forget(f, true);
  }
  ids_forget(c);
  if (directory) removal_add(s, c->uuid, NULL, NULL, file_path(s, c->uuid, ""));
  core_free(c);
}

static void drop(struct store *s, const struct change *ch) {
  if (!needed(s)) return;
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  if (c) drop_core(c);
}

static void rename_collection(struct store *s, const struct change *ch) {
  if (!needed(s)) return;
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  const char *ns = change_ns(ch);
  if (ch->drop_target) {
    struct collection_core *t = core_by_uuid(s, ch->drop_target);
    if (t && t != c) drop_core(t);
  }
  if (!c) return;
  struct collection_core *other = map_gets(s->by_ns, ns);
  if ((other && other != c) || ns_is_internal(ns) != c->internal) {
    ignored(ch, other ? "there is another collection of this name"
                      : "config, admin and local keep their collections to themselves");
    return;
  }
  store_name_changed(s, c->ns);
  store_name_changed(s, ns);
  (void)map_removes(s->by_ns, c->ns);
  free(c->ns);
  c->ns = string_new("%s", ns);
  (void)map_puts(s->by_ns, ns, c);
  catalog_put_collection(c);
  core_mark_stale(c);
}

static void set_options(struct store *s, const struct change *ch) {
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  if (!needed(s) || !c) return;
  bson_t options;
  (void)change_doc_view(ch->options, &options);
  bson_destroy(c->options);
  c->options = bson_copy(&options);
  catalog_put_collection(c);
  core_mark_stale(c);
}

// --- changes that affect both the catalog and each file of a collection ---

static void each_file(struct collection_core *c, const struct change *ch,
                      void (*fn)(struct table *t, const struct change *ch)) {
  for (size_t i = 0; i < c->n_files; i++) {
    if (!file_touch(c->files[i])) continue;
    fn(&c->files[i]->table, ch);
    file_admit_duplicates(c->files[i]);
    store_end_file(c->store, c->files[i]->table.db);
  }
}

static void file_shard_key(struct table *t, const struct change *ch) {
  bson_t key;
  (void)change_doc_view(ch->shard_key, &key);
  table_set_shard_key(t, &key);
}

static void set_shard_key(struct store *s, const struct change *ch) {
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  if (!c) return;
  if (needed(s)) {
    bson_t key;
    (void)change_doc_view(ch->shard_key, &key);
    for (uint32_t n = bson_count_keys(c->shard_key); n < bson_count_keys(&key); n++) intervals_extend(&c->intervals);
    sessions_forget_keys(s, c->uuid);
    bson_destroy(c->shard_key);
    c->shard_key = bson_copy(&key);
    catalog_put_collection(c);
    struct store_file *lowest = core_lowest_active(c);
    // Without a shard key, all new documents go to one file.
    if (bson_empty(&key) && lowest) intervals_init(&c->intervals, lowest->table.file);
    catalog_put_intervals(c);
    core_mark_stale(c);
  }
  each_file(c, ch, file_shard_key);
}

static void file_add_index(struct table *t, const struct change *ch) {
  bson_t spec;
  (void)change_doc_view(ch->index_spec, &spec);
  table_add_index(t, ch->index_id, &spec);
}

static void add_index(struct store *s, const struct change *ch) {
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  if (!c) return;
  if (needed(s) && !core_index(c, ch->index_id)) {
    bson_t spec;
    (void)change_doc_view(ch->index_spec, &spec);
    core_add_index(c, ch->index_id, &spec, false);
    catalog_put_index(c, core_index(c, ch->index_id));
    catalog_put_collection(c);
    core_mark_stale(c);
  }
  each_file(c, ch, file_add_index);
}

static void respecify_index(struct store *s, const struct change *ch) {
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  if (!needed(s) || !c) return;
  struct index_definition *i = core_index(c, ch->index_id);
  bson_t spec;
  if (!i || !change_doc_view(ch->index_spec, &spec)) return;
  bson_destroy(i->spec);
  i->spec = bson_copy(&spec);
  catalog_put_index(c, i);
  core_mark_stale(c);
}

static void file_index_ready(struct table *t, const struct change *ch) {
  table_index_ready(t, ch->index_id);
}

static void index_ready(struct store *s, const struct change *ch) {
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  if (!c) return;
  struct index_definition *i = core_index(c, ch->index_id);
  if (needed(s) && i) {
    i->ready = true;
    catalog_put_index(c, i);
    core_mark_stale(c);
  }
  each_file(c, ch, file_index_ready);
}

static void file_remove_index(struct table *t, const struct change *ch) {
  table_remove_index(t, ch->index_id);
}

static void remove_index(struct store *s, const struct change *ch) {
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  if (!c || ch->index_id == 0) return;
  if (needed(s)) {
    core_remove_index(c, ch->index_id);
    catalog_remove_index(c, ch->index_id);
    core_mark_stale(c);
  }
  each_file(c, ch, file_remove_index);
}

// --- staged and active files ---

static void stage_in_catalog(struct collection_core *c, const struct change *ch) {
  if (c->internal || !ch->file || file_find(c->store, ch->file)) {
    ignored(ch, c->internal ? "an internal collection has one file" : "the file is there already");
    return;
  }
  new_file(c, ch->file, FILE_STAGED, ch->min, ch->max);
}

static void stage_file(struct store *s, const struct change *ch) {
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  if (!c) return;
  if (needed(s)) stage_in_catalog(c, ch);
  make_files(s, ch);
}

static void activate(struct store_file *f) {
  f->state = FILE_ACTIVE;
  catalog_set_file_active(f);
  file_admit_duplicates(f);
}

static void adopt_file(struct store *s, const struct change *ch) {
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  if (!needed(s) || !c) return;
  struct store_file *f = core_file(c, ch->file);
  if (!f) return;
  struct key min = ch->min, max = ch->max;
  shard_key_normalize_range(c->shard_key, &min, &max);
  c->adopted = s->last_ts;
  activate(f);
  intervals_set(&c->intervals, min, max, ch->file);
  catalog_put_intervals(c);
  core_mark_stale(c);
}

static void unfile(struct store *s, const struct change *ch) {
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  if (!needed(s) || !c) return;
  struct store_file *f = core_file(c, ch->file);
  if (!f) return;
  bool active = f->state == FILE_ACTIVE;
  core_remove_file(c, f);
  struct store_file *heir = core_lowest_active(c);
  if (active && !heir) {
    core_add_file(c, f);
    ignored(ch, "it is the collection's only active file");
    return;
  }
  if (active) departure_remove_file(f);
  if (heir) intervals_replace(&c->intervals, f->table.file, heir->table.file);
  catalog_remove_file(f);
  if (c->ids && !f->table.own_id) catalog_add_stale_ids(c, f->table.file);
  catalog_put_intervals(c);
  core_mark_stale(c);
  file_forget(f, false);
}

// Removes a merged file, whose documents are now in `heir`. The heir takes over the intervals that the catalog assigns
// to that file at this entry.
static void forget_merged(struct collection_core *c, uint32_t file, struct store_file *heir) {
  struct store_file *f = core_file(c, file);
  if (!f || f == heir) return;
  core_remove_file(c, f);
  intervals_replace(&c->intervals, file, heir->table.file);
  catalog_remove_file(f);
  if (c->ids && !f->table.own_id) catalog_add_stale_ids(c, file);
  file_merged(f, heir);
}

static void merge_files(struct store *s, const struct change *ch) {
  struct collection_core *c = core_by_uuid(s, ch->uuid);
  bson_t from;
  bson_iter_t it;
  if (!needed(s) || !c) return;
  struct store_file *heir = core_file(c, ch->file);
  if (!heir || !change_doc_view(ch->merged_files, &from) || !bson_iter_init(&it, &from)) {
    ignored(ch, "there is no such file");
    return;
  }
  activate(heir);
  while (bson_iter_next(&it)) forget_merged(c, (uint32_t)iter_i64(&it), heir);
  catalog_put_intervals(c);
  core_mark_stale(c);
}

bool apply_catalog_change(struct store *s, const struct change *c) {
  switch (c->kind) {
  case CHANGE_CREATE: create(s, c); break;
  case CHANGE_DROP: drop(s, c); break;
  case CHANGE_RENAME: rename_collection(s, c); break;
  case CHANGE_OPTIONS: set_options(s, c); break;
  case CHANGE_SHARD_KEY: set_shard_key(s, c); break;
  case CHANGE_INDEX: add_index(s, c); break;
  case CHANGE_READY: index_ready(s, c); break;
  case CHANGE_UNINDEX: remove_index(s, c); break;
  case CHANGE_RESPEC: respecify_index(s, c); break;
  case CHANGE_FILE: stage_file(s, c); break;
  case CHANGE_ADOPT: adopt_file(s, c); break;
  case CHANGE_MERGE: merge_files(s, c); break;
  case CHANGE_UNFILE: unfile(s, c); break;
  case CHANGE_PUT:
  case CHANGE_DELETE:
  case CHANGE_COPY:
  case CHANGE_UNCOPY:
  case CHANGE_SESSION:
  case CHANGE_NOOP:
  case CHANGE_BUILD:
  case CHANGE_RANGE:
  case CHANGE_DEPART:
  case CHANGE_UNKNOWN: return false;
  }
  return true;
}

bool changes_each_file(const struct change *c) {
  switch (c->kind) {
  case CHANGE_SHARD_KEY:
  case CHANGE_INDEX:
  case CHANGE_READY:
  case CHANGE_UNINDEX: return true;
  case CHANGE_PUT:
  case CHANGE_DELETE:
  case CHANGE_COPY:
  case CHANGE_UNCOPY:
  case CHANGE_SESSION:
  case CHANGE_NOOP:
  case CHANGE_CREATE:
  case CHANGE_DROP:
  case CHANGE_RENAME:
  case CHANGE_OPTIONS:
  case CHANGE_BUILD:
  case CHANGE_RESPEC:
  case CHANGE_FILE:
  case CHANGE_ADOPT:
  case CHANGE_MERGE:
  case CHANGE_UNFILE:
  case CHANGE_RANGE:
  case CHANGE_DEPART:
  case CHANGE_UNKNOWN: break;
  }
  return false;
}
