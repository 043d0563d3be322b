// Recognizes a createIndexes command that this router has already seen for the same collection.
//
// Many suites create their indexes again before every test. On a sharded collection, the coordination of such a command
// costs several times as much as asking each shard whether it has the indexes.
#include "common/bson/doc.h"
#include "mongos/tools/testing/internal.h"

bool testing_repeats_indexes(const struct request *r, const struct placement *p) {
  struct testing *t = testing_of(r);
  bson_t indexes;
  if (!t->has_rules || !placement_sharded(p) || !doc_doc(r->body, "indexes", &indexes)) return false;
  uint64_t hash = hash_bytes(0, p->routing->collection.uuid, sizeof p->routing->collection.uuid);
  hash = hash_bytes(hash, bson_get_data(&indexes), indexes.len);
  uint64_t *slot = &t->index_commands[hash % INDEX_COMMAND_SLOTS], previous = *slot;
  *slot = hash;
  return previous == hash;
}
