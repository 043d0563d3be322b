#include "deploy/cli/cluster/port_change.h"

#include <signal.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc_array.h"
#include "deploy/cli/cluster/checks.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/growth.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/membership.h"
#include "deploy/cli/cluster/restart.h"
#include "deploy/cli/cluster/start_wait.h"
#include "deploy/cli/cluster/stored_addresses.h"
#include "deploy/cli/cluster/survey.h"

enum { CALL_MS = 60000 };

static const char MARKER[] = "cluster.moving";

bool port_change_is_pending(struct arena *a, const struct settings *s) {
  return access(arena_printf(a, "%s/%s", s->data, MARKER), F_OK) == 0;
}

bool port_change_begin(struct arena *a, const struct settings *s, struct error *err) {
  static const char text[] = "The next start moves this cluster to other ports.\n";
  if (s->growth.to && !growth_begin(a, s->data, settings_shape(s), &s->growth, err)) return false;
  return file_replace(MARKER, text, sizeof text - 1, true) ||
         error_set(err, ERR_OperationFailed, "Cannot write to %s: %s.", s->shown, strerror(errno));
}

// --- the members of a replica set ---

// Returns the surveyed configuration with the new addresses, or NULL if it has them already.
static const bson_t *moved_config(struct arena *a, const struct set *set) {
  struct bson_array members = {.bson = arena_bson(a)};
  bson_t *config = arena_bson(a), row;
  bool changed = false;
  for (struct array_reader rows = array_at(set->config, "members"); array_next_doc(&rows, &row);) {
    const char *host = doc_str(&row, "host", "");
    const struct member *m = membership_find(set, host);
    bool moves = m && port_of_host(host) != m->port;
    bson_t *member = DOC_WITHOUT(a, &row, "host");
    BSON_APPEND_UTF8(member, "host", moves ? m->host : host);
    bson_array_add(&members, member);
    changed |= moves;
  }
  bson_copy_to_excluding_noinit(set->config, config, "members", NULL);
  BSON_APPEND_ARRAY(config, "members", members.bson);
  return changed ? config : NULL;
}

[[nodiscard]] static bool move_members(struct operation *op, struct set *set, struct error *err) {
  const struct settings *s = &set->fleet->settings;
  struct survey_result found;
  if (!survey_set(op, set, &found, err)) return false;
  if (found.original)
    return error_set(err, ERR_IllegalOperation, "%s is a copy of the set that runs at %s.", set->name, found.original);
  const bson_t *config = found.newest ? moved_config(op->arena, set) : NULL;
  if (config) {
    bson_t *command = ARENA_BCON(op->arena, "replSetReconfig", BCON_DOCUMENT(config), "force", BCON_BOOL(true));
    if (!check_ports_unlisted(set->fleet, fleet_next(set->fleet, NULL, set)->port, s->members, err) ||
        !member_call(op, found.newest, "admin", command, CALL_MS, NULL, err) || !survey_set(op, set, &found, err))
      return false;
  }
  set->moving = false;
  return true;
}

// --- the whole cluster ---

struct progress {       // of one replica set
  struct error problem; // the first one; its code is 0 if there is none
  bool current;         // the set stores no former address of another set
};

static void note_problem(struct progress *p, const struct error *err) {
  if (!p->problem.code) p->problem = *err;
}

[[nodiscard]] static bool grow(struct operation *op, struct set *set, struct error *err) {
  struct error cause;
  if (!set->fleet->settings.growth.to) return true;
  if (!check_set_now(op, set, &cause)) return set->removed || error_set(err, cause.code, "%s", cause.message);
  return growth_add_members(op, set, err);
}

// Takes all possible steps for the unfinished sets, and returns the progress of each set.
static struct progress *advance(struct operation *op, struct fleet *f) {
  size_t n = (size_t)(f->initial_sets_end - f->sets); // the shards follow the first set
  struct progress *all = arena_zalloc(op->arena, n * sizeof *all);
  struct error err;
  for (size_t i = 0; i < n; i++)
    if (f->sets[i].moving && !move_members(op, &f->sets[i], &err)) note_problem(&all[i], &err);
  for (size_t i = 0; i < n; i++)
    if (f->sets[i].unfinished && !f->sets[i].moving && !grow(op, &f->sets[i], &err)) note_problem(&all[i], &err);
  all[0].current = !f->sets[0].moving;
  for (size_t i = 1; i < n; i++) {
    struct set *set = &f->sets[i];
    all[i].current = !set->isolated;
    if (set->moving || f->sets[0].moving) {
      all[0].current = false;
      continue;
    }
    if (set->isolated) all[i].current = stored_update_identity(op, set, &err) || set->removed;
    if (!all[i].current) note_problem(&all[i], &err);
    if (!f->sets[0].isolated || stored_update_shard(op, set, &err)) continue;
    all[0].current = false;
    note_problem(&all[0], &err);
  }
  for (size_t i = 0; i < n; i++) f->sets[i].unfinished = all[i].problem.code || !all[i].current;
  return all;
}

static bool any_unfinished(const struct fleet *f) {
  for (size_t i = 0; i < f->n_sets; i++)
    if (f->sets[i].unfinished) return true;
  return false;
}

[[nodiscard]] static bool remove_markers(struct fleet *f, struct error *err) {
  if (f->settings.growth.to && !growth_end(err)) return false;
  f->settings.growth = (struct growth){0};
  return unlink(MARKER) == 0 ||
         error_set(err, ERR_OperationFailed, "Cannot write to %s: %s.", f->settings.shown, strerror(errno));
}

[[nodiscard]] static bool start_isolated(struct operation *op, struct fleet *f, struct error *err) {
  for (struct member *m = f->members; m < f->initial_members_end; m++) {
    m->set->isolated = m->set->moving = m->set->unfinished = true;
    if (!member_start(f, m, err)) return false;
  }
  for (const struct member *m = f->members; m < f->initial_members_end; m++)
    if (!member_await(op, m, err)) return false;
  return true;
}

bool port_change_run(struct operation *op, struct fleet *f, struct error *err) {
  const struct settings *s = &f->settings;
  if (!s->json && s->growth.to)
    (void)printf("Growing each replica set to %d members ...\n", s->members);
  else if (!s->json)
    (void)printf("Moving the cluster to port %d ...\n", s->port);
  (void)fflush(stdout);
  if (!start_isolated(op, f, err)) return false;
  const struct progress *p = advance(op, f);
  if (f->stopping) return error_set(err, ERR_ShutdownInProgress, "The cluster is shutting down.");
  for (struct set *set = f->sets; set < f->initial_sets_end; set++, p++) {
    set->isolated = !p->current;
    if (!p->problem.code) continue;
    // A set whose members are not at their configured addresses can neither serve nor be repaired as usual.
    if (set->moving || !(s->resumes || s->inferred))
      return error_set(err, p->problem.code, "Cannot change %s: %s\nSee its logs in %s/, and start the cluster again.",
                       set->name, p->problem.message, s->shown);
    (void)fprintf(stderr, "Warning: The change of the ports or members of %s will finish when this is resolved: %s\n",
                  set->name, p->problem.message);
  }
  fleet_end(op, f);
  return any_unfinished(f) || remove_markers(f, err);
}

static void end_isolation(struct operation *op, struct set *set) {
  struct fleet *f = set->fleet;
  struct error ignored; // the member's exit is reported as an event
  set->isolated = false;
  for (struct member *m = NULL; (m = fleet_next(f, m, set));) {
    if (!m->pid || f->stopping) continue;
    member_stop(op, f, m, SIGINT);
    if (!m->pid) (void)member_revive(op, f, m, &ignored);
  }
}

bool port_change_continue(struct operation *op, struct fleet *f) {
  struct error ignored; // the next start repeats the completed steps
  if (!any_unfinished(f)) return true;
  const struct progress *p = advance(op, f);
  for (struct set *set = f->sets; set < f->initial_sets_end; set++, p++)
    if (set->isolated && p->current) end_isolation(op, set);
  if (any_unfinished(f)) return false;
  (void)remove_markers(f, &ignored);
  return true;
}
