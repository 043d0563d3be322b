// Builds the log entry in which a shard switches to the new shard key. See swap.h.
#include "shardd/reshard/swap.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/store/catalog/successor.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/reshard/part.h"

static bool has_section(struct arena *a, struct shard *sh, const char *ns, const char *owner) {
  bson_value_t id = value_str(ns);
  const bson_t *doc;
  bson_t reason;
  return local_find_id(&sh->node, a, SECTIONS_NS, &id, &doc) && doc_doc(doc, "reason", &reason) &&
         !strcmp(doc_str(&reason, "owner", ""), owner);
}

static void log_event(const struct shard *sh, struct write *w, const char *ns, const bson_t *outcome) {
  bson_t event, about;
  uint8_t uuid[16];
  if (doc_doc(outcome, "event", &event) && !strcmp(doc_str(&event, "shard", ""), sh->name) &&
      doc_uuid(&event, "uuid", uuid) && doc_doc(&event, "about", &about))
    change_announce(write_changes(w), doc_str(&event, "type", ""), uuid, ns, &about);
}

// Gives the old collection a temporary name. Its running readers continue, but its writers repeat the version check.
static void retire(struct arena *a, struct shard *sh, struct write *w, const struct collection *old) {
  const char *name = aside_namespace(a, old->ns, old->uuid);
  struct ns_metadata *n = metadata_ns(sh->metadata, old->ns);
  size_t size = strlen(old->ns) + 1;
  struct retired *r = object_new(sizeof *r + size);
  r->seq = n->seq;
  r->since_ms = loop_now_ms(sh->loop);
  memcpy(r->ns, old->ns, size);
  free(map_put(sh->parts->retired, old->uuid, sizeof old->uuid, r));
  for (struct access *u = n->users; u; u = u->next) u->replaced = true;
  change_rename(write_changes(w), old->uuid, old->ns, name, NULL);
}

static void add_outcome(struct arena *a, struct shard *sh, struct write *w, const char *ns, const uint8_t id[16],
                        const bson_t *outcome) {
  const struct collection *old = store_collection(sh->node.store, ns), *view = store_view(sh->node.store, ns),
                          *copy = store_collection_by_uuid(sh->node.store, id);
  bson_t key;
  if (old && !successor_related(old->uuid, id)) old = NULL; // a client created it directly on this shard
  log_event(sh, w, ns, outcome);
  write_of_move(w); // the following changes produce no change events
  if (doc_bool(outcome, "replace", false)) {
    if (old) retire(a, sh, w, old);
    // A view with this name can remain from a time when this shard was the database's primary shard.
    if (copy) change_rename(write_changes(w), id, copy->ns, ns, view ? view->uuid : NULL);
  } else if (old && doc_doc(outcome, "shardKey", &key)) {
    change_shard_key(write_changes(w), old->uuid, &key);
  } else if (old && strcmp(doc_str(outcome, "onlyOn", sh->name), sh->name) != 0) {
    change_drop(write_changes(w), old->uuid, ns);
  }
}

// Locks the critical section's document, and also the namespace if `exclusive` is set.
[[nodiscard]] static bool lock_section(struct operation *op, struct shard *sh, struct write *w, const char *ns,
                                       bool exclusive, struct error *err) {
  bson_value_t section = value_str(ns);
  for (;;) { // a wait for one lock releases the other
    if (!local_lock(op, &sh->node, w, SECTIONS_NS, &section, err)) return false;
    if (!exclusive || write_lock_namespace(w, ns, true)) return true;
    if (!write_wait(op, w, err)) return false;
  }
}

bool swap_finish(struct operation *op, struct shard *sh, const char *ns, const uint8_t id[16], const bson_t *outcome,
                 struct error *err) {
  const char *owner = ddl_owner(op->arena, KEY_CHANGE, id);
  bson_value_t section = value_str(ns);
  struct write *w = write_begin(op, sh->node.repl);
  write_atomic(w);
  if (!lock_section(op, sh, w, ns, outcome && has_section(op->arena, sh, ns, owner), err)) return false;
  // One entry applies the outcome and removes the critical section (rule S2). A repeated request finds no section.
  if (has_section(op->arena, sh, ns, owner)) {
    if (outcome) add_outcome(op->arena, sh, w, ns, id, outcome);
    if (!local_delete(&sh->node, w, SECTIONS_NS, &section, err)) return false;
  } else {
    change_noop(write_changes(w)); // a deposed primary might not know the section, and this entry fails on it
  }
  if (!write_commit(op, w, err)) return false;
  if (outcome) metadata_invalidate(sh->metadata, ns);
  section_leave(sh, ns, owner);
  parts_wake_janitor(sh->parts);
  return true;
}
