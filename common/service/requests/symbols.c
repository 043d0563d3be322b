#include "common/service/requests/symbols.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/known_fields.h"

// MongoDB requires a string in its other commands, such as renameCollection, killCursors and shardCollection.
static bool accepts_symbol(const char *command, bool on_router) {
  static const char commands[] =
      "aggregate checkMetadataConsistency checkShardingIndex collMod collStats collstats compact convertToCapped "
      "create createIndexes delete deleteIndexes distinct drop dropIndexes find findAndModify findandmodify "
      "getShardVersion insert listIndexes mapReduce mapreduce mergeChunks planCacheClear split splitVector update "
      "validate";
  return known_fields_contain(commands, command) || (!on_router && !strcmp(command, "count"));
}

const struct message *symbols_convert_name(struct arena *a, const struct message *m, bool on_router) {
  bson_iter_t first;
  if (!doc_first(&m->body, &first)) return m;
  if (BSON_ITER_HOLDS_DOCUMENT(&first) && !strcmp(bson_iter_key(&first), "explain")) {
    bson_iter_t explain = first;
    if (!bson_iter_recurse(&explain, &first) || !bson_iter_next(&first)) return m;
  }
  if (!BSON_ITER_HOLDS_SYMBOL(&first) || !accepts_symbol(bson_iter_key(&first), on_router)) return m;
  // A symbol differs from a string only in its type byte, which precedes the field's name.
  const uint8_t *original = bson_get_data(&m->body), *type = (const uint8_t *)bson_iter_key(&first) - 1;
  uint8_t *bytes = arena_memdup(a, original, m->body.len);
  bytes[type - original] = BSON_TYPE_UTF8;
  struct message *copy = arena_memdup(a, m, sizeof *m);
  doc_view(&copy->body, bytes, m->body.len);
  return copy;
}
