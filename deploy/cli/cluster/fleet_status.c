#include "deploy/cli/cluster/fleet_status.h"

#include <sys/wait.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/tools/control/problems.h"
#include "common/tools/observer/launcher_feed.h"
#include "deploy/cli/cluster/cluster_ids.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/membership.h"
#include "deploy/cli/cluster/process_records.h"
#include "deploy/cli/cluster/set_page.h"
#include "deploy/cli/cluster/start_wait.h"
#include "deploy/cli/watch/status_report.h"

static const bson_t *member_row(struct arena *a, const struct evidence *e, const struct roster_daemon *d) {
  const struct member *m = d->source;
  bson_t *row =
      ARENA_BCON(a, "name", BCON_UTF8(d->name), "set", BCON_UTF8(d->set), "host", BCON_UTF8(m->host), "pid",
                 BCON_INT64(m->pid), "state", BCON_UTF8(d->retired ? "removed" : daemon_status_name(d->state)));
  if (daemon_region(d)) BSON_APPEND_UTF8(row, "region", daemon_region(d));
  if (strcmp(d->id, m->host) != 0) BSON_APPEND_UTF8(row, "configuredHost", d->id);
  if (m->failed) BSON_APPEND_BOOL(row, "failed", true);
  if (!m->pid && m->kill_requested && WIFEXITED(m->how) && WEXITSTATUS(m->how) == 0)
    BSON_APPEND_BOOL(row, "shutDown", true);
  status_append_conditions(a, e, map_gets(e->by_id, d->id), row);
  return row;
}

// Marks the members that do not belong to the cluster, and returns false if there are any.
static bool mark_mismatches(struct operation *op, struct fleet *f, const struct roster *r) {
  bool matches = true;
  for (struct set *set = f->sets; set < f->sets + f->n_sets; set++) {
    if (!set_mismatch_text(op->arena, set)) continue;
    (void)fleet_look(op, f, set); // The shard may have been added since the last look.
    struct daemon_list members = roster_set(r, set->name);
    for (size_t i = 0; set_mismatch_text(op->arena, set) && i < members.n; i++) {
      members.items[i]->mismatch = member_mismatch_text(op->arena, members.items[i]->source);
      matches = false;
    }
  }
  return matches;
}

// The launcher is its own observer. It takes its records from before the probes, so that no probe counts as outdated.
static struct evidence *recorded_evidence(struct arena *a, struct fleet *f) {
  struct observer own = {.evidence = evidence_new(a), .keyframe = &(uint64_t){1}};
  bson_t *processes = arena_bson(a);
  int64_t sent_us = clock_mono_us();
  process_records_reply(f, arena_bson(a), processes);
  launcher_feed_publish(&(struct launcher_feed){0}, &own, processes, sent_us);
  own.evidence->own_name = "the launcher";
  own.evidence->realistic = f->settings.realistic;
  return own.evidence;
}

void status_append(struct operation *op, struct fleet *f, bson_t *reply) {
  struct arena *a = op->arena;
  struct evidence *e = recorded_evidence(a, f);
  int64_t now_ms = e->launcher_ms = e->latest_ms;
  struct roster *r = fleet_look(op, f, NULL);
  struct bson_array own = {.bson = arena_bson(a)}, external = {.bson = arena_bson(a)}, notes = {.bson = arena_bson(a)};
  if (f->up) (void)membership_follow_shards(op, f);
  bool intact = mark_mismatches(op, f, r) && f->up && !f->routers_wait;
  for (size_t i = 0; i < r->all.n; i++) {
    struct roster_daemon *d = r->all.items[i];
    const struct member *m = d->source;
    if (!m->removed && m->configured_as) d->id = m->configured_as;
    d->responds =
        !is_failure(d->state); // The launcher's commands keep waiting for a slow process, but a status does not.
    intact &= !m->failed;
    const char *progress = member_progress_text(a, m);
    if (progress) bson_array_add_str(&notes, progress);
  }
  evidence_add_roster(e, r, now_ms);
  for (size_t i = 0; i < r->all.n; i++)
    bson_array_add(r->all.items[i]->external ? &external : &own, member_row(a, e, r->all.items[i]));
  BCON_APPEND(reply, "uri", BCON_UTF8(f->uri), "port", BCON_INT32(f->settings.port), "data",
              BCON_UTF8(f->settings.data), "pid", BCON_INT64(getpid()), "up", BCON_BOOL(f->up), "members",
              BCON_ARRAY(own.bson));
  if (external.n) BSON_APPEND_ARRAY(reply, "externalMembers", external.bson);
  if (set_page_port(f)) BSON_APPEND_INT32(reply, "liveViewPort", set_page_port(f));
  struct roster *all = evidence_roster(a, e, NULL);
  all->security = f->settings.access.security;
  doc_append_array(e->problems, "problems", problems_find(all));
  bool healthy = status_append_claims(a, e, &notes, reply) && intact;
  BCON_APPEND(reply, "intact", BCON_BOOL(intact), "healthy", BCON_BOOL(healthy));
}
