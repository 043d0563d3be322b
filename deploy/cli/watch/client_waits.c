#include "deploy/cli/watch/client_waits.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/watch/health.h"
#include "deploy/cli/watch/output.h"

const char *client_wait_name(enum client_wait kind) {
  static const char *const names[CLIENT_WAITS] = {"frozen", "majority", "index"};
  return names[kind];
}

static bool stores_data(const struct daemon_state *d, const char *set) {
  return !d->removed && !d->is_router && !strcmp(d->set, set) && !d->arbiter;
}

// A member that was killed or cut off has closed its connections, so no request waits for it.
static bool is_frozen(const struct daemon_state *d) {
  return !strcmp(d->state, "paused") || !strcmp(d->state, "unresponsive");
}

static bool is_missing(const struct daemon_state *d, const struct daemon_state *primary) {
  return failure_text(d->state) || daemons_are_cut(d, primary);
}

static bool lags(const struct daemon_state *d, const struct daemon_state *primary) {
  return d != primary && (d->slowdown_ms[SLOWDOWN_LAG] || d->lag_seconds >= BEHIND_SECONDS);
}

const bson_t *client_wait_members(struct arena *a, const struct picture *p, const char *set, enum client_wait kind) {
  struct bson_array names = {.bson = arena_bson(a)};
  if (!p->realistic) return names.bson;
  struct set_health h = set_health(p, set);
  if (kind != CLIENT_WAIT_FROZEN && (!h.is_writable || !strcmp(set, CONFIG_SET))) return names.bson;
  size_t voters = 0, current = 0;
  for (size_t i = 0; i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (!stores_data(d, set)) continue;
    if (kind == CLIENT_WAIT_FROZEN && is_frozen(d)) bson_array_add_str(&names, d->name);
    if (kind == CLIENT_WAIT_FROZEN || !d->votes) continue;
    bool missing = is_missing(d, h.primary), lagging = !missing && lags(d, h.primary);
    voters++;
    current += !missing && !lagging;
    if (lagging || (missing && kind == CLIENT_WAIT_INDEX)) bson_array_add_str(&names, d->name);
  }
  if (kind == CLIENT_WAIT_MAJORITY && current >= BSON_MIN(h.voters / 2 + 1, voters)) bson_reinit(names.bson);
  return names.bson;
}

static const char *lag_clause(struct arena *a, const bson_t *members) {
  return arena_printf(a, "%s %s", list_text(a, members), bson_count_keys(members) > 1 ? "lag" : "lags");
}

const char *client_wait_text(struct arena *a, const char *set, enum client_wait kind, const bson_t *members) {
  const char *names = list_text(a, members), *name = set_text(set);
  bool ended = bson_empty(members);
  if (kind == CLIENT_WAIT_FROZEN)
    return ended ? arena_printf(a, "No member of %s is frozen any more.", name)
                 : arena_printf(a,
                                "A request that has reached %s waits until that member resumes or the request's time "
                                "limit ends, even if another member is the primary.",
                                names);
  if (kind == CLIENT_WAIT_MAJORITY)
    return ended ? arena_printf(a, "Majority writes to %s no longer wait for lagging members.", name)
                 : arena_printf(a, "Majority writes to %s wait, because %s.", name, lag_clause(a, members));
  return ended ? arena_printf(a, "An index build on %s no longer waits for a member.", name)
               : arena_printf(a, "An index build over existing documents on %s waits for %s.", name, names);
}

// A write that began after the election went to the new primary.
static const struct daemon_state *frozen_recipient(const struct picture *p, const char *set, int64_t waited_ms) {
  const struct daemon_state *primary = picture_primary(p, set), *recipient = NULL;
  if (primary && primary->elected_ms < clock_wall_ms() - waited_ms) return NULL;
  for (size_t i = 0; i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (stores_data(d, set) && is_frozen(d) && d->replied_as_primary && (!recipient || d->term > recipient->term))
      recipient = d;
  }
  return recipient;
}

const char *client_wait_of_write(struct arena *a, const struct picture *p, const char *set, int64_t waited_ms) {
  const struct daemon_state *recipient = p->realistic ? frozen_recipient(p, set, waited_ms) : NULL;
  if (recipient) return arena_printf(a, "%s was frozen while it was the primary", recipient->name);
  const bson_t *lagging = client_wait_members(a, p, set, CLIENT_WAIT_MAJORITY);
  return bson_empty(lagging) ? NULL : lag_clause(a, lagging);
}
