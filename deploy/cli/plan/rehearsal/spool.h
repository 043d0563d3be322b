// Keeps the documents for a rehearsal in an unnamed temporary file, so that the dump is read only once and can come from
// a pipe. If the dump is large, the file holds a uniform sample of each collection, in the order of the dump.
#ifndef SHARDLET_CLI_PLAN_SPOOL_H
#define SHARDLET_CLI_PLAN_SPOOL_H

#include <stdio.h>

#include "common/base/error.h"

struct spooled_collection {
  const char *ns;
  const bson_t *metadata; // {options, indexes}; empty if the dump has none
  bool is_view, is_time_series, has_buckets;
  double min_document_cost;
  uint32_t number;   // its position in the spool
  int64_t documents; // in the dump
  double cost;       // of loading all its documents, in bytes
};

struct spool {
  struct arena *arena;
  struct spooled_collection **collections;
  size_t n, cap;
  FILE *file;
  double budget;          // the cost above which the documents are sampled
  double cost, file_cost; // of all documents, and of those in the file
  struct error failure;   // of the first failed write
};

// Returns a spool that the arena owns, or NULL if the file cannot be created.
[[nodiscard]] struct spool *spool_new(struct arena *a, int64_t budget, struct error *err);
// Adds a collection or a view, before the first document. The arguments must outlive the spool.
struct spooled_collection *spool_declare(struct spool *s, const char *ns, const bson_t *metadata);
// Adds a document. spool_each() reports a failure.
void spool_add(struct spool *s, struct spooled_collection *c, const uint8_t *doc, size_t len);
// Returns the share of a collection's documents that is kept. Adding documents never raises it.
double spool_rate(const struct spool *s, const struct spooled_collection *c);

typedef bool (*spooled_fn)(void *ctx, const struct spooled_collection *c, const bson_t *doc, struct error *err);
// Calls fn for each kept document until it fails. Yields only if fn does.
[[nodiscard]] bool spool_each(struct spool *s, spooled_fn fn, void *ctx, struct error *err);

#endif
