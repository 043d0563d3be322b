#include "deploy/cli/cluster/topology.h"

#include <string.h>

#include "deploy/cli/cluster/shape.h"

#define NEEDS_ROUTER "%s needs a sharded cluster. A plain replica set (--shards 0) has no router and no shards."

static const char *const router_options[] = {"routers", "chunkSize", "shardAll", "unsharded",
                                             "reject",  "saveKeys",  NULL};
static const char *const router_requests[] = {"add-shard", "remove-shard", "hold", "release", NULL};

bool topology_is_plain(const struct options *o) {
  return options_int(o, "shards", 1) == 0;
}

bool topology_reject_option(const struct command_line *line, const char *name, struct error *err) {
  const struct setting *s = command_line_next(line, name, NULL);
  return !s || !options_has(line->options, name) || error_set(err, ERR_BadValue, NEEDS_ROUTER, s->place);
}

[[nodiscard]] static bool check_plain_options(const struct command_line *line, struct error *err) {
  for (const char *const *name = router_options; *name; name++)
    if (!topology_reject_option(line, *name, err)) return false;
  if (line->rules.n) return error_set(err, ERR_BadValue, NEEDS_ROUTER, "A shard key rule");
  struct error cause;
  for (const struct setting *s = NULL; (s = command_line_next(line, "replSet", s));)
    if (!shape_check_set_name(s->text, &cause)) return error_set(err, cause.code, "%s: %s", s->place, cause.message);
  return true;
}

bool topology_select(struct command_line *line, const char *folder, struct error *err) {
  struct cluster_shape kept;
  if (folder && (shape_read(line->arena, folder, &kept) || shape_infer(line->arena, folder, &kept)) && kept.plain_set)
    command_line_default(line, "shards", "0");
  return !topology_is_plain(line->options) || check_plain_options(line, err);
}

bool topology_check_plain_request(const char *name, struct error *err) {
  for (const char *const *request = router_requests; *request; request++)
    if (!strcmp(name, *request)) return error_set(err, ERR_IllegalOperation, "The command " NEEDS_ROUTER, name);
  return true;
}
