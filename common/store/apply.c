// Applying entries of the log.
//
// Each database that an entry affects decides from its own applied index whether it already has the entry
// (store_touch()). If not, it is written in its open transaction, and its applied index advances when the entry is
// complete. It is committed in the middle of the entry only if its descriptors are needed for another file (touched.c).

#include "common/base/breath.h"
#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/store/change_reader.h"
#include "common/store/entry_times.h"
#include "common/store/internal.h"
#include "common/store/reads/relocation.h"
#include "common/store/tables/rebuild.h"
#include "common/store/watch.h"

// --- documents ---

static struct key id_key(struct arena *a, const bson_value_t *id) {
  __attribute__((cleanup(buf_cleanup))) struct buf encoded = {0};
  key_append(&encoded, id, false);
  return key_copy(a, &encoded);
}

// Returns true if an index has become multikey since the last generation. Readers need a new generation to learn of
// that.
static bool any_multikey(const struct table *t) {
  for (size_t i = 0; i < t->n_indexes; i++) {
    if (t->indexes[i]->multikey && !t->indexes[i]->multikey_shown) return true;
  }
  return false;
}

static void show_changes(struct store_file *f) {
  core_show_counters(f);
  if (!any_multikey(&f->table)) return;
  for (size_t i = 0; i < f->table.n_indexes; i++) f->table.indexes[i]->multikey_shown = f->table.indexes[i]->multikey;
  core_mark_stale(f->core);
}

// Returns true if the change must enter the history. That applies only to changes that readers can see, and thus not to
// staged files or to the copies of a merge.
static bool has_history(const struct store_file *f, const struct change *c) {
  return f->store->history.on && f->state == FILE_ACTIVE && f->core && core_has_history(f->core) &&
         change_kind_is_write(c->kind);
}

// Returns true if a migration brings the document, and a view must be told that it did not exist here before.
static bool may_be_returning(const struct store_file *f, const struct change *c) {
  return f->state == FILE_STAGED && change_kind_is_write(c->kind) && f->core && departure_is_readable(f->core);
}

static void remember(void *file, int64_t rid, const bson_t *old) {
  const struct store_file *f = file;
  f->core->written = BSON_MAX(f->core->written, f->store->entry_at);
  history_add(&f->store->history, f->store->change_at, f->core->number, rid, old);
}

static void apply_put(struct store *s, const struct change *c) {
  struct store_file *f = file_find(s, c->file);
  if (!f) return;
  s->policy.entry_documents += !f->table.prefixed;
  bool was_there = false;
  if (file_touch(f)) {
    bool recorded = has_history(f, c) || may_be_returning(f, c);
    f->table.bulk = s->policy.bulk_entry && !s->policy.completions && !f->table.prefixed;
    if (f->table.bulk && c->rid >= f->table.next_rid) f->loaded_ms = s->entry_ms;
    watchers_notify(f, VERSION_BEFORE, c->rid);
    was_there = table_put(&f->table, s->arena, c->rid, &c->doc, recorded ? remember : NULL, f);
    file_admit_duplicates(f);
    watchers_notify(f, VERSION_AFTER, c->rid);
    relocation_stored(f, c->rid);
    show_changes(f);
  }
  // An existing document already has its row, because the ids file has also applied the entry that inserted it.
  if (!f->table.own_id && !was_there && ids_touch(f->core))
    ids_put(f->core->ids, id_key(s->arena, &c->id), c->file, c->rid);
}

// The ids file needs no change, because the document keeps its _id and its place.
static void apply_patch(struct store *s, const struct change *c) {
  struct store_file *f = file_find(s, c->file);
  if (!f || !file_touch(f)) return;
  s->policy.entry_documents++;
  s->patched_bytes += patch_new_size(c->patch);
  watchers_notify(f, VERSION_BEFORE, c->rid);
  if (!table_patch(&f->table, s->arena, c->rid, c->patch, has_history(f, c) ? remember : NULL, f))
    log_fatal("STORAGE", "A stored document is not the version that the Raft log updates; exiting",
              "path:s rid:l index:l advice:s", f->table.db->path, c->rid, (int64_t)s->entry,
              "the file is damaged: restore the data directory, or empty it and let this member sync from its set");
  file_admit_duplicates(f);
  watchers_notify(f, VERSION_AFTER, c->rid);
  relocation_stored(f, c->rid);
  show_changes(f);
}

static void apply_delete(struct store *s, const struct change *c) {
  struct store_file *f = file_find(s, c->file);
  if (!f) return;
  s->policy.entry_documents += !f->table.prefixed;
  if (file_touch(f)) {
    if (f->core && c->relocates) relocation_begins(f, c->rid);
    watchers_notify(f, VERSION_BEFORE, c->rid);
    (void)table_remove(&f->table, s->arena, c->rid, has_history(f, c) ? remember : NULL, f);
    core_show_counters(f);
  }
  if (!f->table.own_id && ids_touch(f->core)) ids_erase(f->core->ids, id_key(s->arena, &c->id), c->file, c->rid);
}

// --- slices ---

static void apply_build(struct store *s, const struct change *c) {
  struct store_file *f = file_find(s, c->file);
  if (!f || !file_touch(f)) return;
  table_build(&f->table, c->index_id, c->after_rid, c->count);
  show_changes(f);
}

static void forget_orphan(void *ctx, int64_t rid, const bson_t *doc) {
  const struct store_file *f = ctx;
  departure_remove_document(f->core, rid, doc);
}

static void forget_orphan_and_id(void *ctx, int64_t rid, const bson_t *doc) {
  struct store_file *f = ctx;
  bson_value_t id;
  forget_orphan(f, rid, doc);
  if (doc_value(doc, "_id", &id)) ids_erase(f->core->ids, id_key(f->store->arena, &id), f->table.file, rid);
}

static void apply_range(struct store *s, const struct change *c) {
  struct store_file *f = file_find(s, c->file);
  if (!f || !file_touch(f)) return;
  // Delete the rows of the ids file too, unless that file already has this entry after a crash. Its rows then remain as
  // stale rows, which are harmless.
  bool with_ids = !f->table.own_id && ids_touch(f->core);
  struct slice_result r;
  table_delete_range(&f->table, s->arena, c->min, c->max, c->count, with_ids ? forget_orphan_and_id : forget_orphan, f,
                     &r);
  core_show_counters(f);
  f->core->slice = r;
  f->core->has_slice = true;
}

bool store_last_slice(const struct store *s, const uint8_t uuid[16], struct slice_result *out) {
  const struct collection_core *c = map_get(s->by_uuid, uuid, 16);
  if (!c || !c->has_slice) return false;
  *out = c->slice;
  return true;
}

// --- whether an entry can be applied ---

// Opens the files that the change needs. A file that does not exist yet is skipped, because applying will create it.
static bool try_open(void *store, const struct change *c) {
  struct store *s = store;
  struct store_file *f = c->file ? file_find(s, c->file) : NULL;
  struct collection_core *all = changes_each_file(c) ? map_get(s->by_uuid, c->uuid, 16) : NULL;
  if (f && f->core) {
    (void)file_read(f);
    if (!f->table.own_id) (void)ids_read(f->core);
  }
  for (size_t i = 0; all && i < all->n_files; i++) (void)file_read(all->files[i]);
  return true;
}

bool store_can_apply(struct store *s, const bson_t *entry, struct error *err) {
  enum { ALWAYS_OPEN = 2 };
  if (s->n_known <= s->n_open + ALWAYS_OPEN) return true;
  uint64_t before = s->unread;
  changes_each(entry, try_open, s);
  return store_all_read(s, before, err);
}

// --- entries ---

static void apply_change(struct store *s, const struct change *c) {
  switch (c->kind) {
  case CHANGE_PUT:
  case CHANGE_COPY:
    if (c->patch.data)
      apply_patch(s, c);
    else
      apply_put(s, c);
    break;
  case CHANGE_DELETE:
  case CHANGE_UNCOPY: apply_delete(s, c); break;
  case CHANGE_SESSION: sessions_apply(s, c); break;
  case CHANGE_BUILD: apply_build(s, c); break;
  case CHANGE_RANGE: apply_range(s, c); break;
  case CHANGE_DEPART: departure_apply(s, c); break;
  case CHANGE_NOOP: break;
  case CHANGE_CREATE:
  case CHANGE_DROP:
  case CHANGE_RENAME:
  case CHANGE_OPTIONS:
  case CHANGE_SHARD_KEY:
  case CHANGE_INDEX:
  case CHANGE_READY:
  case CHANGE_RESPEC:
  case CHANGE_UNINDEX:
  case CHANGE_FILE:
  case CHANGE_ADOPT:
  case CHANGE_MERGE:
  case CHANGE_UNFILE:
  case CHANGE_UNKNOWN:
    sessions_end_run(s->sessions);
    if (apply_catalog_change(s, c)) break;
    log_fatal("STORAGE", "The Raft log contains an unknown kind of change; exiting", "kind:s advice:s", c->kind_name,
              "it was written by a newer version: start that one");
  }
}

struct application {
  struct store *store;
  const uint8_t *end; // the end of the entry's list of changes
  struct entry_times times;
};

static bool apply_next(void *ctx, const struct change *c) {
  struct application *a = ctx;
  a->store->last_change = bson_get_data(&c->raw) + c->raw.len >= a->end;
  a->store->change_at = entry_times_advance(&a->times, a->store->change++);
  apply_change(a->store, c);
  arena_reset(a->store->arena);
  breath_pause_if_due();
  return true;
}

static bool is_bulk(const bson_t *list) {
  bson_iter_t it;
  size_t n = 0;
  for (bool valid = bson_iter_init(&it, list); valid && n < (size_t)tunables.bulk_changes && bson_iter_next(&it);) n++;
  return n == (size_t)tunables.bulk_changes;
}

void store_apply(struct store *s, uint64_t index, const bson_t *entry) {
  store_apply_long(s, index, entry, NULL, NULL);
}

void store_apply_long(struct store *s, uint64_t index, const bson_t *entry, void (*pause)(void *ctx), void *ctx) {
  INVARIANT(!s->entry); // entries are applied one at a time
  // The result must not depend on the memory limit of the command whose fiber happens to apply the entry.
  struct memory_account *account = memory_charge_to(NULL);
  if (s->active) scans_save_all(s);
  s->entry = index;
  s->change = 0;
  s->last_ts = entry_ts(entry);
  bool is_commit = doc_timestamp(entry, "at", &s->entry_at);
  if (!is_commit) s->entry_at = s->last_ts;
  if (!doc_timestamp(entry, "prepared", &s->history.prepared_at)) s->history.prepared_at = 0;
  s->in_group = pause && doc_has(entry, "part");
  s->pause = pause;
  s->pause_ctx = ctx;
  bson_iter_t wall;
  s->entry_wall = doc_get(entry, "wall", &wall) && BSON_ITER_HOLDS_DATE_TIME(&wall) ? bson_iter_date_time(&wall) : 0;
  bson_t list;
  int64_t start_us = clock_mono_us();
  struct application a = {.store = s,
                          .times = is_commit ? (struct entry_times){.time = s->entry_at} : entry_times_of(entry)};
  breath = (struct breath){.pause = pause, .ctx = ctx, .since_us = start_us};
  s->policy.entry_bytes = entry->len;
  s->policy.entry_documents = 0;
  s->entry_ms = start_us / 1000;
  if (doc_doc(entry, "c", &list)) a.end = bson_get_data(&list) + list.len - 1;
  s->policy.bulk_entry = a.end && is_bulk(&list);
  changes_each(entry, apply_next, &a);
  sessions_end_run(s->sessions);
  breath = (struct breath){0};
  s->policy.apply_us += clock_mono_us() - start_us;
  s->policy.single_writes += s->policy.entry_documents == 1;
  store_end_entry(s);
  memory_charge_to(account);
}

uint64_t store_applied(const struct store *s) {
  return s->applied;
}

uint64_t store_last_change(const struct store *s) {
  return s->last_change_index;
}

uint64_t store_patched_bytes(const struct store *s) {
  return s->patched_bytes;
}

uint64_t store_replay_target(const struct store *s) {
  return s->replay_target;
}
