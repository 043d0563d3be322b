// Scans one file after another, each in the order of insertion. The result of a concurrent merge counts as a further
// file. See walk.h.
#include "shardd/reshard/walk.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/node/plans/executor.h"

struct collection *walk_collection(const struct walk *w, struct error *err) {
  struct collection *c = store_collection_by_uuid(w->sh->node.store, w->routing->collection.uuid);
  if (!c) error_set(err, ERR_ConflictingOperationInProgress, "%s was dropped during the operation", w->routing->ns);
  return c;
}

bool walk_owns(const struct walk *w, struct arena *a, const bson_t *doc) {
  return access_owns(&(struct access){.filtered = true, .owner_map = w->routing->chunks, .shard = w->sh->name}, a, doc);
}

void walk_save(struct walk *w) {
  if (w->scan) scan_save(w->scan);
}

static void end_file(struct walk *w) {
  arena_free(w->arena);
  w->arena = NULL;
  w->scan = NULL;
}

void walk_free(struct walk *w) {
  end_file(w);
  id_set_free(&w->visited_files);
  id_set_free(&w->returned);
}

[[nodiscard]] static bool next_file(struct walk *w, struct error *err) {
  struct collection *c = walk_collection(w, err);
  if (!c) return false;
  for (size_t i = 0; i < c->n_files && !w->scan; i++) {
    if (c->files[i]->state != FILE_ACTIVE || !id_set_add(&w->visited_files, c->files[i]->id)) continue;
    w->file = c->files[i]->id;
    w->arena = arena_new();
    w->scan = scan_open(w->arena, c, &(struct scan_spec){.only_file = w->file});
  }
  w->finished = !w->scan;
  return true;
}

// Checks why a file's scan has ended. It is no error if the file was removed, because it then had only orphans or was
// merged into another file.
[[nodiscard]] static bool check_end_of_file(const struct walk *w, struct error *err) {
  if (err->code != ERR_QueryPlanKilled) return !err->code;
  const struct collection *c = walk_collection(w, err);
  return c && !collection_file(c, w->file);
}

bool walk_next(struct operation *op, struct walk *w, double share, struct arena *a, const bson_t **doc,
               struct error *err) {
  struct scan_row row;
  *doc = NULL;
  if (op_yield_due(op)) {
    walk_save(w);
    if (!op_yield(op, err)) return false;
  }
  if (!w->scan) return next_file(w, err);
  if (!scan_next(w->scan, &row, err) || row.rid >= w->end_rid) {
    end_file(w);
    return check_end_of_file(w, err);
  }
  if (share < 1 && (double)(uint32_t)random_u64() >= share * UINT32_MAX) return true;
  const bson_t *found = scan_document(w->scan, &row);
  if (found && walk_owns(w, a, found) && (!w->once || id_set_add(&w->returned, row.rid))) *doc = doc_copy(a, found);
  return true;
}
