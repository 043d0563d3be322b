// Asking leaders, and dropping collections that stand aside.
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
  LOOK_MS = 500,
  ANSWER_MS = 10000,
  SECONDARIES_SECS = 10, // for their readers, of which nothing is known here; orphanCleanupDelaySecs where that is less
};

struct names { // copied, for others run between two of them
  struct arena *arena;
  struct named {
    uint8_t id[16];
    const char *name;
  } * list;
  size_t n, cap;
};

static void add_name(struct names *l, const uint8_t id[16], const char *name) {
  l->list = arena_grow(l->arena, l->list, l->n, &l->cap, sizeof *l->list);
  memcpy(l->list[l->n].id, id, 16);
  l->list[l->n++].name = arena_strdup(l->arena, name);
}

static void end_leaderless(struct operation *op, struct shard *sh) {
  struct names leaders = {.arena = op->arena};
  for (const struct part *p = sh->parts->first; p; p = p->next) add_name(&leaders, p->id, p->leader);
  for (size_t i = 0; i < leaders.n; i++) {
    struct error err = {0};
    bson_t *cmd = arena_bson(op->arena);
    doc_append_uuid(cmd, "_shardsvrReshardIsLed", leaders.list[i].id);
    if (!peer_call(op, sh, leaders.list[i].name, "admin", cmd, ANSWER_MS, true, NULL, &err))
      part_end(part_find(sh, leaders.list[i].id));
  }
}

static bool is_read(struct shard *sh, const struct retired *r) {
  int64_t secs = sh->parameters.orphan_cleanup_delay_secs;
  if (loop_now_ms(sh->loop) - r->since_ms < (secs < SECONDARIES_SECS ? secs : SECONDARIES_SECS) * 1000) return true;
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, r->ns);
  for (const struct access *u = n ? n->users : NULL; u; u = u->next)
    if (u->token <= r->seq) return true;
  return false;
}

// invariant: a copy takes over only where its section is in the log, and only a part puts it there.
static bool is_needed(struct arena *a, struct shard *sh, const struct named *c) {
  const struct retired *r = map_get(sh->parts->retired, c->id, sizeof c->id);
  bson_t *its_section = arena_bson(a);
  BSON_APPEND_UTF8(its_section, "reason.owner", ddl_owner(a, KEY_CHANGE, c->id));
  return part_find(sh, c->id) || local_count(&sh->node, SECTIONS_NS, its_section) || (r && is_read(sh, r));
}

static bool add_if_aside(void *names, struct collection *c) {
  if (namespace_is_aside(c->ns)) add_name(names, c->uuid, c->ns);
  return true;
}

static bool forget_if_dropped(void *shard, const void *uuid, size_t len, void *retired) {
  struct shard *sh = shard;
  if (!store_collection_by_uuid(sh->node.store, uuid)) free(map_remove(sh->parts->retired, uuid, len));
  return true;
}

static void drop_unneeded(struct operation *op, struct shard *sh) {
  struct names aside = {.arena = op->arena};
  store_each_collection(sh->node.store, add_if_aside, &aside);
  sh->parts->untidy = aside.n || sh->parts->first;
  for (size_t i = 0; i < aside.n; i++) {
    const struct named *c = &aside.list[i];
    struct error err = {0};
    if (!is_needed(op->arena, sh, c) && !local_collection_drop(op, sh, c->name, c->id, &err))
      log_warn("RESHARD", "Failed to drop the temporary collection of a resharding; retrying", "namespace:s error:e",
               c->name, &err);
  }
  map_each(sh->parts->retired, forget_if_dropped, sh);
}

void janitor_run(struct operation *op, void *shard) {
  struct shard *sh = shard;
  struct parts *all = sh->parts;
  do {
    end_leaderless(op, sh);
    drop_unneeded(op, sh);
    arena_reset(op->arena);
  } while ((all->untidy || event_wait(op, &all->changed, NULL)) && op_sleep(op, LOOK_MS, NULL));
  while (all->first) part_end(all->first);
}
