// Each document draws a number between 0 and 1, and it is kept while that number is below its collection's rate.
#include "deploy/cli/plan/rehearsal/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/workload/statements.h"
#include "deploy/cli/plan/hash.h"

enum {
  MIN_DOCUMENT_COST = 256, // loading and indexing a smaller document is hardly faster
  INDEX_ENTRY_COST = 80,
  MAX_FILE_BUDGETS = 3,
};

struct record {
  double draw, cost;
  uint32_t collection, len;
};

[[nodiscard]] static bool file_failed(struct error *err) {
  return error_set(err, ERR_OperationFailed,
                   "Cannot keep the documents in a temporary file: %s. Choose another directory with TMPDIR.",
                   strerror(errno));
}

static FILE *unnamed_file(struct arena *a) {
  const char *directory = getenv("TMPDIR");
  char *path = arena_printf(a, "%s/shardlet-sample.XXXXXX", directory && *directory ? directory : "/tmp");
  int fd = mkostemp(path, O_CLOEXEC);
  if (fd < 0) return NULL;
  (void)unlink(path);
  FILE *file = fdopen(fd, "w+");
  if (!file) (void)close(fd);
  return file;
}

static void close_file(void *spool) {
  (void)fclose(((struct spool *)spool)->file);
}

struct spool *spool_new(struct arena *a, int64_t budget, struct error *err) {
  struct spool *s = arena_alloc(a, sizeof *s);
  *s = (struct spool){.arena = a, .budget = (double)budget, .file = unnamed_file(a)};
  if (!s->file) {
    (void)file_failed(err);
    return NULL;
  }
  arena_on_free(a, close_file, s);
  return s;
}

struct spooled_collection *spool_declare(struct spool *s, const char *ns, const bson_t *metadata) {
  struct spooled_collection *c = arena_alloc(s->arena, sizeof *c);
  if (!metadata) metadata = arena_bson(s->arena);
  const bson_t *options = part_at(s->arena, metadata, "options");
  *c = (struct spooled_collection){.ns = ns, .metadata = metadata, .number = (uint32_t)s->n};
  uint32_t indexes = bson_count_keys(part_at(s->arena, metadata, "indexes"));
  c->min_document_cost = fmax(MIN_DOCUMENT_COST, INDEX_ENTRY_COST * (double)indexes);
  c->is_time_series = doc_has(options, "timeseries");
  c->is_view = doc_has(options, "viewOn") && !c->is_time_series;
  ARENA_PUSH(s->arena, s->collections, s->n, s->cap, c);
  return c;
}

// Each collection is guaranteed an equal part of half of the budget, so that a huge one does not displace the others.
double spool_rate(const struct spool *s, const struct spooled_collection *c) {
  double guaranteed = s->budget / 2 / (double)s->n;
  if (s->cost <= s->budget || c->cost <= guaranteed) return 1;
  return fmax(s->budget / s->cost, guaranteed / c->cost);
}

// --- the file ---

static void write_record(struct spool *s, const struct record *r, const uint8_t *doc) {
  s->file_cost += r->cost;
  if (fwrite(r, sizeof *r, 1, s->file) != 1 || fwrite(doc, r->len, 1, s->file) != 1) (void)file_failed(&s->failure);
}

// Reads the next record that is still in the sample. Returns false at the end or after an error.
static bool read_record(const struct spool *s, FILE *file, struct record *r, struct buf *doc) {
  while (fread(r, sizeof *r, 1, file) == 1 && fread(buf_reserve(doc, r->len), r->len, 1, file) == 1) {
    if (r->draw < spool_rate(s, s->collections[r->collection])) return true;
  }
  return false;
}

static void compact(struct spool *s) {
  __attribute__((cleanup(buf_cleanup))) struct buf doc = {0};
  FILE *old = s->file, *fresh = fseek(old, 0, SEEK_SET) == 0 ? unnamed_file(s->arena) : NULL;
  if (!fresh) {
    (void)file_failed(&s->failure);
    return;
  }
  s->file = fresh;
  s->file_cost = 0;
  for (struct record r; read_record(s, old, &r, &doc);) write_record(s, &r, doc.data);
  if (ferror(old)) (void)file_failed(&s->failure);
  (void)fclose(old);
}

// Returns the number of measurements in a bucket, or 0 if the document is no bucket.
static int64_t measurements_in(const uint8_t *doc, size_t len) {
  bson_t control, data, ids;
  const bson_t *bucket = DOC_VIEW(doc, len);
  if (!doc_doc(bucket, "control", &control) || !doc_doc(bucket, "data", &data)) return 0;
  return doc_i64(&control, "count", doc_doc(&data, "_id", &ids) ? bson_count_keys(&ids) : 1);
}

void spool_add(struct spool *s, struct spooled_collection *c, const uint8_t *doc, size_t len) {
  int64_t measurements = c->is_time_series ? measurements_in(doc, len) : 0; // the cluster stores each one separately
  // The complement makes this sample independent of the one from which the plan predicts.
  struct record r = {.draw = (double)(hash_number(~(uint64_t)c->documents++) >> 11) * 0x1p-53,
                     .cost = fmax((double)len, c->min_document_cost * fmax(1, (double)measurements)),
                     .collection = c->number,
                     .len = (uint32_t)len};
  c->has_buckets |= measurements > 0;
  c->cost += r.cost;
  s->cost += r.cost;
  if (s->failure.code || r.draw >= spool_rate(s, c)) return;
  write_record(s, &r, doc);
  if (s->file_cost > MAX_FILE_BUDGETS * s->budget) compact(s);
}

bool spool_each(struct spool *s, spooled_fn fn, void *ctx, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf bytes = {0};
  if (s->failure.code) return error_set(err, s->failure.code, "%s", s->failure.message);
  if (fseek(s->file, 0, SEEK_SET) != 0) return file_failed(err);
  for (struct record r; read_record(s, s->file, &r, &bytes);) {
    const bson_t *doc = DOC_VIEW(bytes.data, r.len);
    if (!fn(ctx, s->collections[r.collection], doc, err)) return false;
  }
  return !ferror(s->file) || file_failed(err);
}
