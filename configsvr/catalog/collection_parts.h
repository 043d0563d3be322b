// The building blocks of the commits that change a whole collection. They write its document, its initial chunks and
// its zones.
#ifndef SHARDLET_CONFIGSVR_COLLECTION_PARTS_H
#define SHARDLET_CONFIGSVR_COLLECTION_PARTS_H

#include "configsvr/catalog/catalog_read.h"
#include "configsvr/catalog/chunk_table.h"

// The most documents of config.chunks that one log entry deletes. Such an entry has about 1 MB.
enum { CHUNKS_PER_ENTRY = 10000 };

struct new_chunk {
  const bson_t *min, *max;
  const char *shard;
};

// Parses the request's field `chunks`, an array of {min, max, shard} in key order. The chunks must cover the whole key
// space.
[[nodiscard]] bool parse_new_chunks(struct request *r, struct arena *a, const bson_t *pattern, struct new_chunk **out,
                                    size_t *n, struct error *err);
// Writes the collection's document, its chunks with the versions 1|0, 1|1 and so on, and its placement history. The
// caller must have set the UUID, the epoch and the timestamp.
[[nodiscard]] bool put_collection(struct commit *c, const struct collection_type *coll, const struct new_chunk *chunks,
                                  size_t n, struct chunk_version *version, struct error *err);
// Deletes up to `limit` chunks, and sets *more if others remain. If `more` is NULL, remaining chunks are an error.
[[nodiscard]] bool delete_some_chunks(struct commit *c, const uint8_t uuid[16], size_t limit, bool *more,
                                      struct error *err);
[[nodiscard]] bool delete_tag(struct commit *c, const struct tag_type *tag, struct error *err);
[[nodiscard]] bool delete_tags(struct commit *c, const char *ns, struct error *err);
[[nodiscard]] bool delete_tags_of_database(struct commit *c, const char *db, struct error *err);
[[nodiscard]] bool rename_tags(struct commit *c, const char *from, const char *to, struct error *err);

#endif
