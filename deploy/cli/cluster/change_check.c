#include "deploy/cli/cluster/change_check.h"

#include "deploy/cli/cluster/checks.h"
#include "deploy/cli/cluster/growth.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/start_wait.h"
#include "deploy/cli/cluster/survey.h"

// The only member of a set is named like the set until a growth renames its directory.
[[nodiscard]] static bool start_existing(struct operation *op, struct fleet *f, struct error *err) {
  const struct cluster_shape *former = &f->settings.former;
  for (struct set *set = f->sets; set <= f->sets + former->shards; set++) {
    struct member *first = fleet_next(f, NULL, set);
    if (set->removed && !f->settings.moves) continue;
    if (former->members == 1) first->name = set->name;
    set->isolated = set->moving = true;
    for (struct member *m = first; m < first + former->members; m++)
      if (!member_start(f, m, err)) return false;
  }
  for (const struct set *set = f->sets; set <= f->sets + former->shards; set++) {
    const struct member *first = fleet_next(f, NULL, set);
    for (const struct member *m = first; set->isolated && m < first + former->members; m++)
      if (!member_await(op, m, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool check_set(struct operation *op, struct set *set, struct error *err) {
  struct fleet *f = set->fleet;
  const struct settings *s = &f->settings;
  struct survey_result found;
  if (!survey_set(op, set, &found, err)) return false;
  if (found.original)
    return error_set(err, ERR_IllegalOperation,
                     "This directory is a copy of the cluster that runs at %s, and both would use the members that "
                     "you added to %s. Stop that cluster first.",
                     found.original, set->name);
  bool needs_primary = s->moves || (set == f->sets && s->shards > s->former.shards);
  if (!found.newest || set->removed || !needs_primary) return true;
  struct error cause;
  if (!check_electable(fleet_roster(op->arena, f, set), set, &cause))
    return error_set(err, cause.code,
                     "%s Start the missing members, or start the cluster as before and remove them with a forced "
                     "reconfiguration.",
                     cause.message);
  return !s->growth.to || growth_check_voters(set, err);
}

[[nodiscard]] static bool check_sets(struct operation *op, struct fleet *f, struct error *err) {
  const struct settings *s = &f->settings;
  for (struct set *set = f->sets; set <= f->sets + s->former.shards; set++)
    if (!check_set(op, set, err)) return false;
  for (int i = 1; i <= s->shards; i++)
    if (!check_ports_unlisted(f, settings_shard_port(s, i), s->members, err)) return false;
  return check_ports_unlisted(f, s->port - settings_ports_below(s), settings_ports(s) - s->shards * s->members, err);
}

bool change_check(struct operation *op, struct fleet *f, struct error *err) {
  const char **names = arena_alloc(op->arena, f->n * sizeof *names);
  struct error cause;
  for (size_t i = 0; i < f->n; i++) names[i] = f->members[i].name;
  f->checking = true;
  bool ok = start_existing(op, f, &cause) && check_sets(op, f, &cause);
  fleet_end(op, f);
  f->checking = false;
  for (size_t i = 0; i < f->n; i++) f->members[i].name = names[i];
  for (struct set *set = f->sets; set < f->sets + f->n_sets; set++) set->isolated = set->moving = false;
  return ok || error_set(err, cause.code, "%s\nThe cluster keeps its ports and its size.", cause.message);
}
