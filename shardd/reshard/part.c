// Creates and ends the participants of this shard. See part.h.
#include "shardd/reshard/part.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/migration/migrations.h"

struct parts *parts_new(void) {
  struct parts *all = object_new(sizeof *all);
  all->retired = map_new();
  return all;
}

void parts_free(struct parts *all) {
  map_free(all->retired, free);
  free(all);
}

void parts_applied(struct parts *all, const bson_t *entry) {
  for (struct reshard_participant *p = all->first; p; p = p->next)
    if (p->donor) donor_applied(p->donor, entry);
}

void parts_wake_janitor(struct parts *all) {
  all->needs_cleanup = true;
  event_signal(&all->changed);
}

struct reshard_participant *participant_new(struct shard *sh, const char *ns, const uint8_t id[16],
                                            const bson_t *request) {
  struct reshard_participant *p = sh->parts->first;
  while (p && strcmp(p->ns, ns) != 0) p = p->next;
  participant_end(p);
  struct arena *a = arena_new();
  p = arena_alloc(a, sizeof *p);
  *p = (struct reshard_participant){.sh = sh,
                                    .arena = a,
                                    .ns = arena_strdup(a, ns),
                                    .coordinator = arena_strdup(a, doc_str(request, "leader", "")),
                                    .owner = ddl_owner(a, KEY_CHANGE, id),
                                    .request = doc_copy(a, request),
                                    .metadata = metadata_ns(sh->metadata, ns),
                                    .next = sh->parts->first};
  memcpy(p->id, id, sizeof p->id);
  metadata_pin(p->metadata);
  sh->parts->first = p;
  parts_wake_janitor(sh->parts);
  return p;
}

struct reshard_participant *participant_find(const struct shard *sh, const uint8_t id[16]) {
  struct reshard_participant *p = sh->parts->first;
  while (p && memcmp(p->id, id, sizeof p->id) != 0) p = p->next;
  return p;
}

void participant_hold_long_writes(struct reshard_participant *p) {
  p->metadata->section.near += !p->holds_long_writes;
  p->holds_long_writes = true;
}

void participant_admit_writes(struct reshard_participant *p) {
  struct critical_section *s = &p->metadata->section;
  s->near -= p->holds_long_writes;
  p->holds_long_writes = s->closed = false;
  s->brake_ms = 0;
  event_signal(&s->changed);
}

void participant_end(struct reshard_participant *p) {
  if (!p) return;
  struct shard *sh = p->sh;
  if (!p->ended) {
    struct reshard_participant **at = &sh->parts->first;
    while (*at != p) at = &(*at)->next;
    *at = p->next;
    p->ended = true;
    participant_admit_writes(p);
  }
  if (p->running_step) {
    operation_kill(p->running_step, ERR_Interrupted);
    return;
  }
  if (p->holds_migrations) migrations_release(sh->migrations, p->ns);
  donor_free(p->donor);
  tally_free(p->received);
  routing_unref(p->routing);
  metadata_unpin(p->metadata);
  arena_free(p->arena);
  parts_wake_janitor(sh->parts);
}
