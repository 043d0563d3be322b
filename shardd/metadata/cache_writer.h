// Writes a primary's cached metadata to config.cache.databases, config.cache.collections and config.cache.chunks.<ns>.
// Its secondaries read these collections, and users may inspect them. A primary never loads its metadata from them.
#ifndef SHARDLET_SHARDD_CACHE_WRITER_H
#define SHARDLET_SHARDD_CACHE_WRITER_H

#include "shardd/metadata/metadata.h"

#define CACHE_COLLECTIONS_NS "config.cache.collections"
#define CACHE_DATABASES_NS "config.cache.databases"
static inline const char *cache_chunks_ns(struct arena *a, const char *ns) {
  return arena_printf(a, "config.cache.chunks.%s", ns);
}

// Adds the namespace's metadata to a write if it is known and newer than the stored copy. It adds nothing if more than
// a few rows have changed, because cache_flush() writes those in separate entries. Does not yield.
[[nodiscard]] bool cache_add(struct operation *op, struct shard *sh, struct write *w, const char *ns,
                             struct error *err);

// Writes the cached metadata of a namespace, and waits until the write is applied.
[[nodiscard]] bool cache_flush(struct operation *op, struct shard *sh, const char *ns, struct error *err);
// Removes the rows of a dropped or renamed collection. A secondary that applies the removal discards its metadata, and
// asks the primary when it needs it again.
[[nodiscard]] bool cache_forget(struct operation *op, struct shard *sh, const char *ns, struct error *err);
// Flushes the namespace's metadata in the background. Skips a sharded collection whose rows no secondary has asked for
// yet.
void cache_flush_soon(struct shard *sh, const char *ns);
// Writes the cached metadata of a database. If the database is blocked (metadata_block_database()), it writes nothing
// and clears *written.
[[nodiscard]] bool cache_flush_database(struct operation *op, struct shard *sh, const char *db, bool *written,
                                        struct error *err);
// Removes the database's row. Call it while the database is blocked, before it gets another primary shard. A secondary
// that applies the removal discards its metadata, and asks the primary when it needs it again.
[[nodiscard]] bool cache_forget_database(struct operation *op, struct shard *sh, const char *db, struct error *err);

#endif
