#include "deploy/cli/cluster/targets.h"

#include "common/bson/doc_array.h"
#include "common/tools/control/target.h"
#include "deploy/cli/cluster/leaders.h"

bool targets_find(struct operation *op, struct fleet *f, const char *what, struct targets *out, struct error *err) {
  struct daemon_list found;
  // Only a role requires the daemons' states, and only a region requires the current configurations.
  if ((target_region(what) || !target_select(fleet_roster(op->arena, f, NULL), what, &found, err)) &&
      !target_select(fleet_look(op, f, NULL), what, &found, err))
    return false;
  *out = (struct targets){.members = arena_alloc(op->arena, found.n * sizeof *out->members), .n = found.n};
  for (size_t i = 0; i < found.n; i++) out->members[i] = found.items[i]->source;
  return true;
}

const char *targets_text(struct arena *a, const struct targets *t) {
  const char *names = "";
  for (size_t i = 0; i < t->n; i++) names = arena_printf(a, "%s%s%s", names, i ? ", " : "", t->members[i]->name);
  return names;
}

void targets_append(const struct targets *t, bson_t *reply) {
  struct bson_array names = BSON_ARRAY_BEGIN(reply, "names");
  for (size_t i = 0; i < t->n; i++) bson_array_add_str(&names, t->members[i]->name);
  bson_array_end(reply, &names);
}
