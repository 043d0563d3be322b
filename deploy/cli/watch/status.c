// `shardlet status`. If the cluster has no launcher, the states are those that a router or this process observes.
#include <string.h>

#include "common/service/faults/daemon_names.h"
#include "deploy/cli/cluster/ask.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/commands.h"
#include "deploy/cli/watch/feed.h"
#include "deploy/cli/watch/no_router.h"
#include "deploy/cli/watch/status_report.h"

struct status {
  const struct command_line *line;
  struct feed feed;
  struct bson_array notes; // sentences
  const char *uri;
  struct error err;
  bool ok;
};

// Returns true if the set has no visible primary, but a member that the observer cannot reach may have that role.
static bool may_have_unseen_primary(const struct evidence *p, const char *set) {
  for (size_t i = 0; i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (!d->removed && !strcmp(d->set, set) && is_probe_failure(d->state)) return !evidence_primary(p, set);
  }
  return false;
}

// Changes to another router if the current one is on the smaller side of a partition, and notes the primaries that it
// misses. Returns false if the other router then fails.
static bool consult_other_routers(struct operation *op, struct status *s) {
  struct feed *f = &s->feed;
  const struct evidence *p = f->evidence;
  const char *router = p->observer->name, **sets = arena_alloc(f->arena, p->n * sizeof *sets);
  size_t n = 0;
  for (size_t i = 0; i < p->n; i++)
    if (evidence_starts_set(p, i) && may_have_unseen_primary(p, p->daemons[i]->set)) sets[n++] = p->daemons[i]->set;
  if (!n || !feed_find_primaries(op, f)) return true;
  if (!feed_complete(op, f, &s->err)) return false;
  for (size_t i = 0; i < n; i++)
    if (evidence_primary(p, sets[i]))
      bson_array_add_str(&s->notes, arena_printf(f->arena, "The router %s cannot reach the primary of %s.", router,
                                                 set_text(sets[i])));
  return true;
}

static bool is_conclusive(const struct evidence *e) {
  for (size_t i = 0; i < e->n; i++)
    if (evidence_starts_set(e, i) && !evidence_is_settled(e, e->daemons[i]->set, NULL)) return false;
  return !evidence_has_lost_peers(e, true);
}

// A new observer does not know whether a silent peer has only just returned, so such a report must last.
static bool await_conclusions(struct operation *op, struct status *s) {
  struct feed *f = &s->feed;
  for (int64_t waited_ms = 0; waited_ms < 2L * DOUBT_MS && !is_conclusive(f->evidence); waited_ms += FEED_POLL_MS)
    if (!op_sleep(op, FEED_POLL_MS, &s->err) || !feed_poll(op, f, &s->err)) return false;
  return true;
}

static void fetch(struct operation *op, void *ctx) {
  struct status *s = ctx;
  struct feed *f = &s->feed;
  s->ok = feed_open(op, f, &s->err);
  if (s->ok && evidence_is_blind(f->evidence) && feed_improve(op, f)) s->ok = feed_complete(op, f, &s->err);
  if (s->ok && !f->plain && !evidence_is_blind(f->evidence)) s->ok = consult_other_routers(op, s);
  if (s->ok) s->ok = await_conclusions(op, s);
  if (!s->ok)
    explain_no_router(op, s->line, &s->err);
  else if (f->plain)
    s->uri = arena_printf(f->arena, "mongodb://%s/?replicaSet=%s", plain_set_hosts(op->arena, f->plain),
                          plain_set_name(f->plain));
  else
    s->uri = arena_printf(f->arena, "mongodb://%s/", f->host);
}

// A router describes itself by a loopback address, which is wrong outside its container. Under Compose and Helm,
// this command reaches the router of its own container at that address too, but all others use the router's id.
static const char *observer_address(const struct status *s) {
  bool is_own_router = locate_config_servers(s->line, &(struct uri){0}) && is_loopback_host(s->feed.host);
  return is_own_router ? s->feed.router : s->feed.host;
}

static const bson_t *member_row(struct arena *a, const struct status *s, const struct daemon_state *d) {
  const struct evidence *e = s->feed.evidence;
  bool is_known = d == e->observer || !evidence_is_blind(e);
  bson_t *row = ARENA_BCON(a, "name", BCON_UTF8(d->name), "set", BCON_UTF8(d->set), "host",
                           BCON_UTF8(d == e->observer ? observer_address(s) : d->host), "state",
                           BCON_UTF8(daemon_status_name(is_known ? d->state : DAEMON_UNKNOWN)));
  if (!strcmp(d->set, CONFIG_SET)) BSON_APPEND_UTF8(row, "replicaSet", d->replica_set);
  if (d->region) BSON_APPEND_UTF8(row, "region", d->region);
  if (!is_known) return row;
  if (d->term) BSON_APPEND_INT64(row, "term", d->term);
  status_append_conditions(a, e, d, row);
  if (d->lag_seconds) BSON_APPEND_INT64(row, "lagSeconds", d->lag_seconds);
  if (d->peers_see) BSON_APPEND_BOOL(row, "seenOnlyByPeers", true);
  return row;
}

static const bson_t *describe(struct arena *a, struct status *s) {
  const struct evidence *e = s->feed.evidence;
  const char *starting = starting_daemon_text(s->line);
  struct bson_array members = {.bson = arena_bson(a)};
  bson_t *status = arena_bson(a);
  bool lacks_router = false;
  for (size_t i = 0; i < e->n; i++) {
    if (!e->daemons[i]->removed) bson_array_add(&members, member_row(a, s, e->daemons[i]));
    lacks_router |= e->daemons[i]->is_router && e->daemons[i]->state == DAEMON_UNREACHABLE;
  }
  BCON_APPEND(status, "ok", BCON_BOOL(true), "uri", BCON_UTF8(s->uri), "members", BCON_ARRAY(members.bson));
  if (starting) bson_array_add_str(&s->notes, starting);
  if (evidence_is_blind(e))
    BSON_APPEND_BOOL(status, "reachesNobody", true);
  else if (lacks_router && !evidence_primary(e, CONFIG_SET))
    bson_array_add_str(&s->notes, ROUTER_START_TEXT);
  bool healthy = status_append_claims(a, e, &s->notes, status) && !starting;
  BSON_APPEND_BOOL(status, "healthy", healthy);
  return status;
}

int command_status(const char *name, struct command_line *line) {
  struct arena *a = line->arena;
  struct status s = {.line = line, .feed = {.arena = a, .ctx = &s}, .notes = {arena_bson(a)}};
  if (!locate_bypasses_launcher(line))
    return check_daemon_has_started(line, &s.err) ? ask_status(name, line) : print_error(&s.err);
  if (feed_locate(&s.feed, line, &s.err)) feed_run(&s.feed, fetch);
  if (!s.ok) return print_error(&s.err);
  const struct daemon_state *observer = s.feed.evidence->observer;
  return status_print(a, describe(a, &s), observer ? observer->name : NULL, options_has(line->options, "json"));
}
