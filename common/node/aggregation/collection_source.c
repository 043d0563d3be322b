// See collection_source.h.
#include "common/node/aggregation/collection_source.h"

#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/bson/edit.h"
#include "common/bson/field_subset.h"
#include "common/node/crud/row_metadata.h"
#include "common/node/internal.h"
#include "common/query/metadata.h"

struct collection_source {
  bson_t view;
  struct reading *reading;
  struct operation *const *op;
  struct arena *row;
  const struct field_subset *fields; // NULL = all
  const bson_t *blank;               // replaces every document if no stage reads a field; otherwise NULL
  struct buf *batch;                 // the documents that were read ahead; NULL if that is not allowed
  size_t waiting, next;              // the number of those that are left, and the offset of the first one
};

static bool is_reduced(const struct collection_source *s, const bson_t *doc) {
  return s->fields && doc->len >= tunables.subset_from_bytes;
}

static bool add_to_batch(void *ctx, const bson_t *doc) {
  struct collection_source *s = ctx;
  s->waiting++;
  if (s->blank) return true;
  if (is_reduced(s, doc)) {
    arena_reset(s->row);
    doc = field_subset_copy(s->fields, s->row, doc);
  }
  writer_span(s->batch, bson_get_data(doc), 0, doc->len);
  return s->batch->len < (size_t)tunables.source_batch_bytes;
}

static const bson_t *take_from_batch(struct collection_source *s) {
  uint32_t len;
  s->waiting--;
  if (s->blank) return s->blank;
  memcpy(&len, s->batch->data + s->next, sizeof len);
  doc_view(&s->view, s->batch->data + s->next, le32toh(len));
  s->next += le32toh(len);
  return &s->view;
}

[[nodiscard]] static bool next_document(void *ctx, const bson_t **doc, struct error *err) {
  struct collection_source *s = ctx;
  if (!s->waiting) {
    if (!reading_next(*s->op, s->reading, doc, err)) return false;
    if (!*doc) {
      if (s->batch) buf_free(s->batch); // free the buffer now, because the cursor can stay open for a long time
      return true;
    }
    if (!s->batch) {
      arena_reset(s->row);
      *doc = s->blank              ? s->blank
             : is_reduced(s, *doc) ? field_subset_copy(s->fields, s->row, *doc)
                                   : doc_copy(s->row, *doc);
      row_describe(s->reading, s->row, *doc);
      return true;
    }
    s->next = s->batch->len = 0;
    if (add_to_batch(s, *doc) &&
        !executor_read_ahead(s->reading->executor, *s->op, (struct row_sink){add_to_batch, s}, err))
      return false;
  }
  *doc = take_from_batch(s);
  return true;
}

struct doc_source collection_source(struct arena *a, struct reading *x, struct operation *const *op,
                                    const struct pipeline_demand *demand) {
  struct collection_source *s = arena_alloc(a, sizeof *s);
  *s = (struct collection_source){.reading = x, .op = op, .row = arena_child(a)};
  if (!metadata_asked(x->query.options.metadata)) { // the metadata are computed from the whole document
    s->fields = demand->fields;
    if (demand->paths && bson_empty(demand->paths)) s->blank = demand->paths;
    if (demand->takes_all && x->executor && !x->plan.index_name) s->batch = arena_buf(a, 0);
  }
  return (struct doc_source){next_document, s};
}
