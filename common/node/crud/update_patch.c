// Updates that are logged as patches. See update_patch.h.
#include "common/node/crud/update_patch.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/query/update/outline.h"
#include "common/repl/overlay/overlay.h"

// Appends the top-level field in which `path` begins, unless the excerpt already has it.
static void append_top_field(struct arena *a, const bson_t *doc, const char *path, bson_t *excerpt) {
  const char *name = arena_strndup(a, path, strcspn(path, "."));
  bson_iter_t it;
  if (!doc_has(excerpt, name) && doc_get(doc, name, &it)) doc_append_iter(excerpt, NULL, &it);
}

// The key fields come first. A lookup therefore finds their whole values even if the outline names a part of them.
static const bson_t *excerpt_of(struct arena *a, const struct collection *c, const bson_t *after,
                                const bson_t *outline) {
  bson_t *excerpt = arena_bson(a);
  append_top_field(a, after, "_id", excerpt);
  for (bson_iter_t it = doc_iter(c->shard_key); bson_iter_next(&it);)
    append_top_field(a, after, bson_iter_key(&it), excerpt);
  outline_excerpt(outline, after, excerpt);
  return excerpt;
}

bool update_log_patch(struct batch *b, struct change_list *l, const struct collection *c, struct document_place at,
                      const bson_t *before, const bson_t *after, const bson_t *outline) {
  int64_t min_bytes = b->n->patch_min_bytes;
  // A transaction's changes are also read from its prepare record, where the old version is not available.
  if (after->len < min_bytes || !outline || b->transaction || c->internal) return false;
  if (overlay_is_enabled(b->n->repl)) return false; // the overlay and the rollback files need whole documents
  size_t max_bytes = min_bytes ? after->len / 2 : DOC_MAX_BYTES;
  const bson_t *excerpt = excerpt_of(b->scratch, c, after, outline);
  struct patch patch;
  if (excerpt->len > max_bytes || !patch_make(b->scratch, before, after, max_bytes - excerpt->len, &patch))
    return false;
  INVARIANT_SLOW(patch_fits(patch, before) && doc_equal_bytes(patch_apply(b->scratch, patch, before), after));
  change_patch(l, c, at, before, excerpt, outline, patch);
  return true;
}
