// Queries the coordinators of the participants, and drops the collections that have a temporary name. See janitor.h.
#include "shardd/reshard/janitor.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/store/catalog/successor.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/peer.h"
#include "shardd/reshard/part.h"

enum {
  INTERVAL_MS = 500,
  QUERY_TIMEOUT_MS = 10000,
  // A replaced collection is kept this long for readers on secondaries, which the primary cannot see. A smaller
  // orphanCleanupDelaySecs shortens the time.
  SECONDARY_READERS_SECS = 10,
};

// A copy of ids and names, which stays valid if the janitor yields between two of them.
struct names {
  struct arena *arena;
  struct named {
    uint8_t id[16];
    const char *name;
  } *list;
  size_t n, cap;
};

static void add_name(struct names *names, const uint8_t id[16], const char *name) {
  names->list = arena_grow(names->arena, names->list, names->n, &names->cap, sizeof *names->list);
  memcpy(names->list[names->n].id, id, 16);
  names->list[names->n++].name = arena_strdup(names->arena, name);
}

static void end_abandoned_participants(struct operation *op, struct shard *sh) {
  struct names attempts = {.arena = op->arena};
  for (const struct reshard_participant *p = sh->parts->first; p; p = p->next)
    add_name(&attempts, p->id, p->coordinator);
  for (size_t i = 0; i < attempts.n; i++) {
    struct error err = {0};
    bson_t *cmd = doc_of_uuid(op->arena, "_shardsvrReshardIsLed", attempts.list[i].id);
    if (!peer_call(op, sh, attempts.list[i].name, "admin", cmd, QUERY_TIMEOUT_MS, true, NULL, &err))
      participant_end(participant_find(sh, attempts.list[i].id));
  }
}

static bool may_have_readers(struct shard *sh, const struct retired *r) {
  int64_t secs = sh->parameters.orphan_cleanup_delay_secs;
  if (loop_now_ms(sh->loop) - r->since_ms < (secs < SECONDARY_READERS_SECS ? secs : SECONDARY_READERS_SECS) * 1000)
    return true;
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, r->ns);
  for (const struct access *u = n ? n->users : NULL; u; u = u->next)
    if (u->token <= r->seq) return true;
  return false;
}

// A copy replaces the collection only on a shard that has logged the critical section, and only a participant logs it
// (rule S2). Without either of them, the copy can therefore be dropped.
static bool is_needed(struct arena *a, struct shard *sh, const struct named *c) {
  const struct retired *r = map_get(sh->parts->retired, c->id, sizeof c->id);
  bson_t *section_filter = doc_of_str(a, "reason.owner", ddl_owner(a, KEY_CHANGE, c->id));
  return participant_find(sh, c->id) || local_count(&sh->node, SECTIONS_NS, section_filter) ||
         (r && may_have_readers(sh, r));
}

static bool add_if_temporary(void *names, struct collection *c) {
  if (namespace_is_aside(c->ns)) add_name(names, c->uuid, c->ns);
  return true;
}

static bool remove_if_dropped(void *shard, const void *uuid, size_t len, void *retired) {
  struct shard *sh = shard;
  if (!store_collection_by_uuid(sh->node.store, uuid)) free(map_remove(sh->parts->retired, uuid, len));
  return true;
}

static void drop_unneeded(struct operation *op, struct shard *sh) {
  struct names temporary = {.arena = op->arena};
  store_each_collection(sh->node.store, add_if_temporary, &temporary);
  sh->parts->needs_cleanup = temporary.n || sh->parts->first;
  for (size_t i = 0; i < temporary.n; i++) {
    const struct named *c = &temporary.list[i];
    struct error err = {0};
    if (!is_needed(op->arena, sh, c) && !local_collection_drop(op, sh, c->name, c->id, &err))
      log_warn("RESHARD", "Failed to drop the temporary collection of a resharding; retrying", "namespace:s error:e",
               c->name, &err);
  }
  map_each(sh->parts->retired, remove_if_dropped, sh);
}

void janitor_run(struct operation *op, void *shard) {
  struct shard *sh = shard;
  struct parts *all = sh->parts;
  do {
    end_abandoned_participants(op, sh);
    drop_unneeded(op, sh);
    arena_reset(op->arena);
  } while ((all->needs_cleanup || event_wait(op, &all->changed, NULL)) && op_sleep(op, INTERVAL_MS, NULL));
  while (all->first) participant_end(all->first);
}
