// See create_log.h.
#include "shardd/ddl/create_log.h"

#include "common/bson/doc.h"

void create_log_start(struct operation *op, struct shard *sh, const char *what, const char *ns, const bson_t *key) {
  bson_t *details = ARENA_BCON(op->arena, "shardKey", BCON_DOCUMENT(key), "collection", BCON_UTF8(ns), "primary",
                               BCON_UTF8(sh->name));
  log_change_later(op, sh, what, ns, details);
}

void create_log_end(struct operation *op, struct shard *sh, const char *what, const char *ns, const uint8_t uuid[16],
                    const struct chunk_version *v, bool empty, size_t n_chunks) {
  bson_t *details = arena_bson(op->arena);
  char epoch[25];
  bson_oid_to_string(&v->epoch, epoch);
  doc_append_uuid(details, "uuid", uuid);
  BSON_APPEND_UTF8(details, "placementVersion",
                   arena_printf(op->arena, "||%u|%u||%s||Timestamp(%u, %u)", v->major, v->minor, epoch,
                                (uint32_t)(v->timestamp >> 32), (uint32_t)v->timestamp));
  BSON_APPEND_BOOL(details, "empty", empty);
  doc_append_num(details, "numChunks", (int64_t)n_chunks);
  log_change(op, sh, what, ns, details);
}
