// See entry_cost.h.
#include "common/store/entry_cost.h"

#include "common/base/tunables.h"
#include "common/store/change_reader.h"
#include "common/store/internal.h"
#include "common/store/lookahead.h"

enum { KEY_BYTES = 8 }; // an array element or a word takes about this much of a document

struct estimate {
  struct store *store;
  int64_t keys;
  bool searches; // a partial filter may have to search a document for a regular expression
};

// Returns how many keys the indexes have beyond one for each document. One stored document can have all of them.
static int64_t surplus_keys(const struct table *t) {
  int64_t keys = 0;
  for (size_t n = 0; n < t->n_indexes; n++)
    if (t->indexes[n]->entries > t->count) keys += t->indexes[n]->entries - t->count;
  return keys;
}

static bool add_change(void *ctx, const struct change *c) {
  struct estimate *e = ctx;
  // An entry that creates an index or finishes its build can also index documents, so check whether that index may have
  // a partial filter with a regular expression.
  if (!c->file && (c->kind == CHANGE_INDEX || c->kind == CHANGE_READY)) {
    bson_t spec;
    (void)change_doc_view(c->index_spec, &spec);
    e->searches |= lookahead_may_concern(&spec);
  }
  const struct store_file *f = c->file ? file_find(e->store, c->file) : NULL;
  if (!f) return true;
  e->searches |= table_has_regex_filter(&f->table);
  const struct table *t = &f->table;
  int64_t bytes = c->patch.data ? (int64_t)patch_new_size(c->patch) : c->raw.len;
  int64_t indexes = (int64_t)t->n_indexes - t->own_id; // an _id has one key
  e->keys += c->kind == CHANGE_BUILD ? t->bytes / KEY_BYTES : bytes / KEY_BYTES * indexes;
  if (c->rid < t->next_rid) e->keys += surplus_keys(t); // it may replace or delete stored documents
  return e->keys <= tunables.long_entry_keys;
}

bool store_may_take_long(struct store *s, const bson_t *entry) {
  struct estimate e = {.store = s};
  changes_each(entry, add_change, &e);
  return e.searches || e.keys > tunables.long_entry_keys;
}
