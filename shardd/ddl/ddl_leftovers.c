// Releases critical sections that a DDL coordinator has requested here and will never end. This happens if the
// coordinator skipped this shard after its removal from the cluster and the shard was added again, or if the shard ran
// the request after the coordinator had stopped waiting for it.
//
// A coordinator's document exists from before it blocks the first shard until it has unblocked the last one. A critical
// section without such a document has therefore been left behind.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/period.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/peer.h"

enum { LOOK_MS = 2000, ANSWER_MS = 5000 };

// Returns true for an owner such as "dropCollection/<uuid>", and false for a migration's session id.
static bool is_of_ddl(const char *owner) {
  return strchr(owner, '/') != NULL;
}

static bool has_owner(struct arena *a, const bson_t *reply, const char *owner) {
  bson_t cursor, batch, id;
  // Keep the section if the reply is malformed.
  if (!doc_doc(reply, "cursor", &cursor) || !doc_doc(&cursor, "firstBatch", &batch)) return true;
  for (bson_iter_t it = doc_iter(&batch); bson_iter_next(&it);) {
    uint8_t uuid[16];
    const bson_t *doc = ITER_DOC(&it);
    if (doc_uuid(doc, "uuid", uuid) && doc_doc(doc, "_id", &id) &&
        !strcmp(ddl_owner(a, doc_str(&id, "operationType", ""), uuid), owner))
      return true;
  }
  return false;
}

// Sets *held if any shard has the owner's coordinator document. Fails if a shard does not reply.
[[nodiscard]] static bool ask_all(struct operation *op, struct shard *sh, const char *owner, bool *held,
                                  struct error *err) {
  struct shard_list all;
  bson_t *find = ARENA_BCON(op->arena, "find", BCON_UTF8(strchr(DDL_NS, '.') + 1));
  BCON_APPEND(find, "readConcern", "{", "level", "majority", "}"); // a deposed primary's data may be outdated
  // The reply must list all operations, because a missing one loses its critical section.
  BCON_APPEND(find, "projection", "{", "uuid", BCON_INT32(1), "}", "batchSize", BCON_INT32(INT32_MAX), "singleBatch",
              BCON_BOOL(true));
  *held = false;
  if (!ddl_all_shards(op, sh, &all, err)) return false;
  for (size_t i = 0; i < all.n && !*held; i++) {
    const bson_t *reply;
    if (!peer_call(op, sh, all.names[i], "config", find, ANSWER_MS, true, &reply, err)) return false;
    *held = has_owner(op->arena, reply, owner);
  }
  return true;
}

[[nodiscard]] static bool end_leftover(struct operation *op, struct shard *sh, const char *ns, const char *owner,
                                       struct error *err) {
  struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  bson_value_t id = value_str(ns);
  bool held;
  if (!n || !n->section.owner || strcmp(n->section.owner, owner) != 0) return true;
  uint64_t entered = n->section.entered;
  if (!ask_all(op, sh, owner, &held, err)) return false;
  if (held) return true;
  metadata_renew(op, sh->metadata, ns, "a change of the collection that is over");
  struct write *w = write_begin(op, sh->node.repl);
  if (!local_lock(op, &sh->node, w, SECTIONS_NS, &id, err)) return false;
  n = metadata_find_ns(sh->metadata, ns);
  if (!n || n->section.entered != entered || !n->section.owner) { // the section has ended or changed hands meanwhile
    write_abandon(w);
    return true;
  }
  log_warn("SHARDING", "Releasing a critical section left by a finished DDL operation", "namespace:s owner:s", ns,
           owner);
  section_leave(sh, ns, owner);
  return local_delete(&sh->node, w, SECTIONS_NS, &id, err) && write_commit(op, w, err);
}

static void end_leftovers(struct operation *op, struct shard *sh) {
  const bson_t **docs;
  size_t n = local_find(&sh->node, op->arena, SECTIONS_NS, arena_bson(op->arena), NULL, 0, &docs);
  for (size_t i = 0; i < n; i++) {
    bson_t reason;
    struct error err = {0};
    const char *ns = doc_str(docs[i], "_id", NULL),
               *owner = doc_doc(docs[i], "reason", &reason) ? doc_str(&reason, "owner", "") : "";
    if (ns && is_of_ddl(owner) && !end_leftover(op, sh, ns, owner, &err))
      log_debug("SHARDING", "Failed to find out whether a critical section is still needed; retrying",
                "namespace:s error:e", ns, &err);
  }
}

void ddl_end_leftovers(struct operation *op, void *shard) {
  struct shard *sh = shard;
  while (op_sleep_periodic(op, LOOK_MS, NULL)) {
    arena_reset(op->arena);
    if (sh->name) end_leftovers(op, sh);
  }
}
