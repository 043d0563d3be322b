#include "common/tools/live_view/region_faults.h"

#include <string.h>

#include "common/tools/control/target.h"

enum { HALT_MS = 20000 }; // outlasts an election in every mode; page/regions.js names this time

static bool is_one_of(const char *name, const char *const *names) {
  while (*names && strcmp(*names, name) != 0) names++;
  return *names;
}

// Returns the region's first daemon, or the first of all if the target is no region. Returns NULL if there is none.
static const struct daemon_state *daemon_of(const struct evidence *e, const char *what) {
  const char *region = target_region(what);
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    if (!d->removed && (!region || (d->region && !strcmp(d->region, region)))) return d;
  }
  return nullptr;
}

const bson_t *region_fault_command(struct arena *a, const struct stage *s, const bson_t *order, struct error *err) {
  const struct evidence *e = s->observer->evidence;
  const char *name = doc_str(order, "name", ""), *what = doc_str(order, "what", ""), *region = target_region(what);
  bool halts = is_one_of(name, (const char *[]){"kill", "pause", nullptr});
  bool slows = is_one_of(name, (const char *[]){"delay", "lag", nullptr});
  if (!halts && !slows && !is_one_of(name, (const char *[]){"cut", "stall", "revive", "continue", "join", nullptr}))
    return error_null(err, ERR_BadValue, "Unknown fault: %s", name);
  const struct daemon_state *d = daemon_of(e, what);
  bool ends_delay = !strcmp(name, "delay") && *what && !doc_i64(order, "ms", 0);
  if (!d || (!region && !ends_delay)) return error_null(err, ERR_BadValue, "The action names no region.");
  bson_t *command = ARENA_BCON(a, "shardletFault", BCON_UTF8(name), "what", BCON_UTF8(what));
  if (slows) BSON_APPEND_INT64(command, "duration", doc_i64(order, "ms", 0));
  if (ends_delay && doc_has(order, "from")) BSON_APPEND_UTF8(command, "from", doc_str(order, "from", ""));
  bool stops_page = e->observer && e->observer->region == d->region;
  if (halts && (stops_page || !stage_is_launched(s, d))) BSON_APPEND_INT64(command, "for", HALT_MS);
  return command;
}

void region_fault_run(struct operation *op, const struct stage *s, const bson_t *command) {
  const struct daemon_state *d = daemon_of(s->observer->evidence, doc_str(command, "what", ""));
  struct error err = {};
  if (!d || s->run_fault(op, s->ctx, d, command, &err)) return;
  web_publish(s->web, "acted", ARENA_BCON(op->arena, "ok", BCON_BOOL(false), "text", BCON_UTF8(err.message)));
}
