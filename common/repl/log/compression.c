// Compression of log entries. See compression.h.
#include "common/repl/log/compression.h"

#include <stdlib.h>
#include <zstd.h>

#include "common/base/tunables.h"

enum {
  LEVEL = -1,     // negative levels omit the entropy coding of literals, which is the slowest step
  MIN_SAVING = 8, // an entry must shrink by an eighth
};

void compressor_free(struct compressor *c) {
  (void)ZSTD_freeCCtx(c->context);
  c->context = NULL;
}

void *entry_compress(struct compressor *c, const struct entry *e, size_t *len) {
  if (e->type != ENTRY_COMMAND || e->len < (size_t)tunables.log_compress_bytes) return NULL;
  if (!c->context) c->context = ZSTD_createCCtx();
  size_t capacity = e->len - e->len / MIN_SAVING;
  void *data = c->context ? malloc(capacity) : NULL;
  if (!data) return NULL;
  *len = ZSTD_compressCCtx(c->context, data, capacity, e->data, e->len, LEVEL);
  if (!ZSTD_isError(*len)) return data;
  free(data);
  return NULL;
}

struct entry *entry_decompress(uint64_t term, const void *data, size_t len, size_t entry_len) {
  if (ZSTD_getFrameContentSize(data, len) != entry_len) return NULL;
  struct entry *e = entry_new(ENTRY_COMMAND, term, NULL, entry_len);
  if (ZSTD_decompress(e->data, entry_len, data, len) == entry_len) return e;
  entry_unref(e);
  return NULL;
}
