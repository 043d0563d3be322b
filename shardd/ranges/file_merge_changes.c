// See file_merge_changes.h.
#include "shardd/ranges/file_merge_changes.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/store/change_reader.h"

struct noted {
  int64_t rid;
  uint32_t file;
  bson_t *id; // {_id}
};

struct file_changes {
  uint8_t collection[16];
  const uint32_t *files;
  size_t n;
  size_t at; // the position of the copy: the index of its file, and the record id
  int64_t rid;
  struct map *changed; // rid -> struct noted
  bool lost;
};

struct file_changes *file_changes_new(const uint8_t collection[16], const uint32_t *files, size_t n) {
  struct file_changes *c = object_new(sizeof *c);
  memcpy(c->collection, collection, 16);
  c->files = files;
  c->n = n;
  c->changed = map_new();
  return c;
}

static void free_noted(void *p) {
  struct noted *d = p;
  bson_destroy(d->id);
  free(d);
}

void file_changes_free(struct file_changes *c) {
  if (!c) return;
  map_free(c->changed, free_noted);
  free(c);
}

void file_changes_copied(struct file_changes *c, size_t at, int64_t rid) {
  c->at = at;
  c->rid = rid;
}

// --- Recording changes ---

static size_t position(const struct file_changes *c, uint32_t file) {
  size_t i = 0;
  while (i < c->n && c->files[i] != file) i++;
  return i;
}

static void note(struct file_changes *c, const struct change *ch) {
  if (map_get(c->changed, &ch->rid, sizeof ch->rid)) return;
  if (map_count(c->changed) == FILE_CHANGES_MAX) {
    c->lost = true;
    return;
  }
  struct noted *d = object_new(sizeof *d);
  *d = (struct noted){.rid = ch->rid, .file = ch->file, .id = bson_new()};
  doc_append_value(d->id, "_id", &ch->id);
  (void)map_put(c->changed, &d->rid, sizeof d->rid, d);
}

static bool note_change(void *ctx, const struct change *ch) {
  struct file_changes *c = ctx;
  if (memcmp(ch->uuid, c->collection, 16) != 0) return true;
  size_t at = position(c, ch->file);
  if (at == c->n) return true;
  switch (ch->kind) {
  case CHANGE_PUT:
  case CHANGE_DELETE: {
    struct noted *noted = map_get(c->changed, &ch->rid, sizeof ch->rid);
    if (noted) noted->file = ch->file; // a change of its shard key may have moved it to another of the files
    // Invariant: a change is recorded if and only if the copy has already passed the document.
    if (at < c->at || (at == c->at && ch->rid <= c->rid)) note(c, ch);
    break;
  }
  case CHANGE_BUILD: break;
  case CHANGE_COPY:
  case CHANGE_UNCOPY:
  case CHANGE_SESSION:
  case CHANGE_NOOP:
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
  case CHANGE_RANGE:
  case CHANGE_DEPART:
  case CHANGE_UNKNOWN:
    c->lost = true; // for example, a range deletion or the removal of the file
    break;
  }
  return true;
}

void file_changes_entry(struct file_changes *c, const bson_t *entry) {
  if (!c->lost) changes_each(entry, note_change, c);
}

// --- Reading the recorded changes ---

size_t file_changes_count(const struct file_changes *c) {
  return map_count(c->changed);
}

bool file_changes_complete(const struct file_changes *c) {
  return !c->lost;
}

struct each {
  bool (*fn)(void *ctx, const struct changed_document *d);
  void *ctx;
};

static bool call(void *ctx, const void *key, size_t len, void *value) {
  const struct each *e = ctx;
  const struct noted *n = value;
  struct changed_document d = {.rid = n->rid, .file = n->file};
  (void)doc_value(n->id, "_id", &d.id);
  return e->fn(e->ctx, &d);
}

void file_changes_each(struct file_changes *c, bool (*fn)(void *ctx, const struct changed_document *d), void *ctx) {
  struct each e = {.fn = fn, .ctx = ctx};
  map_each(c->changed, call, &e);
}

struct first {
  struct arena *a;
  struct changed_document *out;
  bool found;
};

static bool take_first(void *ctx, const struct changed_document *d) {
  struct first *f = ctx;
  *f->out = *d;
  f->out->id = value_copy(f->a, &d->id);
  f->found = true;
  return false;
}

bool file_changes_take(struct file_changes *c, struct arena *a, struct changed_document *out) {
  struct first f = {.a = a, .out = out};
  file_changes_each(c, take_first, &f);
  if (f.found) free_noted(map_remove(c->changed, &out->rid, sizeof out->rid));
  return f.found;
}
