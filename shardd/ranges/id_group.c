// See id_group.h.
#include "shardd/ranges/id_group.h"

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/store/catalog/description.h"

enum { GROUP_DOCUMENTS = 10000, GROUP_BYTES = 8 << 20 };

// Returns a value under which the _id index has the document. An array is indexed by its elements.
static bson_value_t indexed_value(const bson_value_t *id) {
  if (id->value_type != BSON_TYPE_ARRAY) return *id;
  bson_value_t first;
  const bson_t *array = VALUE_DOC(id);
  return doc_value(array, "0", &first) ? first : (bson_value_t){.value_type = BSON_TYPE_UNDEFINED};
}

struct id_group id_group_open(struct arena *a, struct collection *c, const bson_value_t *id, uint32_t file) {
  bson_value_t indexed = indexed_value(id);
  return (struct id_group){.collection = c, .scan = collection_scan_id(a, c, &indexed, file), .id = *id};
}

const bson_t *id_group_next(struct id_group *g, struct scan_row *row, struct error *err) {
  while (scan_next(g->scan, row, err)) {
    const bson_t *doc = scan_document(g->scan, row);
    bson_value_t id;
    g->examined++;
    if (doc && doc_value(doc, "_id", &id) && value_compare_by(collection_collation(g->collection), &id, &g->id) == 0)
      return doc;
  }
  return NULL;
}

bool id_group_admit(struct id_group *g, size_t bytes, struct error *err) {
  bool fits = !g->sent_bytes || !bytes || g->sent_bytes + bytes <= GROUP_BYTES;
  g->sent_bytes += bytes;
  if (fits && g->examined <= GROUP_DOCUMENTS) return true;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  return error_set(err, ERR_OperationFailed, "Too many measurements of %s have the _id %s, and they are changing",
                   g->collection->ns, value_text(a, &g->id));
}

void id_group_close(struct id_group *g) {
  scan_close(g->scan);
}
