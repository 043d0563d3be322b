#include "common/service/control/daemon_controller.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/remote/failover_time.h"
#include "common/service/control/process_advice.h"
#include "common/service/control/requests.h"
#include "common/service/faults/cut_state.h"
#include "common/service/faults/faults.h"

enum { CALL_MS = 10000, POLL_MS = 20 };

// --- cuts ---

static bool isolate(struct operation *op, struct roster_daemon *d, bool isolated, struct error *err) {
  if (!d->responds) return error_set(err, ERR_HostUnreachable, "%s is %s", d->name, d->state);
  bson_t *command = arena_bson(op->arena);
  BSON_APPEND_UTF8(command, "_shardletNetwork", isolated ? "cut" : "join");
  if (!daemon_call(op, d, command, CALL_MS, NULL, err)) return error_prefix(err, "%s", d->name);
  discovery_note_cut(d, isolated);
  return true;
}

// An end that does not respond learns of the change from the other end (cut_state.h).
static bool set_link_end(struct operation *op, struct roster_daemon *d, const struct roster_daemon *peer, bool cut,
                         int64_t version, struct error *err) {
  struct discovered *found = d->source;
  struct link_end near = {d->id, d->is_router}, far = {peer->id, peer->is_router};
  if (!d->responds) return true;
  bool ok = daemon_call(op, d, cut_link_command(op->arena, near, far, cut, version), CALL_MS, NULL, err);
  // A daemon that allows no faults has nothing to repair.
  if (!ok && (cut || err->code != ERR_CommandNotFound)) return error_prefix(err, "%s", d->name);
  (void)(cut ? map_puts(found->cut_from, peer->id, found) : map_removes(found->cut_from, peer->id));
  return true;
}

static int64_t next_link_version(const struct roster_daemon *d) {
  return doc_i64(((const struct discovered *)d->source)->faults, "linkVersion", 0) + 1;
}

static bool set_link(struct operation *op, struct roster_daemon *a, struct roster_daemon *b, bool cut,
                     struct error *err) {
  if (!a->responds && !b->responds)
    return error_set(err, ERR_HostUnreachable, "Neither %s nor %s responds.", a->name, b->name);
  // The clock supersedes the version of an end that does not respond.
  int64_t now = clock_wall_ms(), next = BSON_MAX(next_link_version(a), next_link_version(b)),
          version = BSON_MAX(now, next);
  struct error ignored;
  if (!set_link_end(op, a, b, cut, version, err)) return false;
  if (set_link_end(op, b, a, cut, version, err)) return true;
  if (cut) (void)set_link_end(op, a, b, false, version + 1, &ignored);
  return false;
}

// --- elections ---

// The roster still has the states from before the change.
static const char *former_primary(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  const struct roster_daemon *best = NULL;
  for (size_t i = 0; i < members.n; i++)
    if (daemon_is(members.items[i], "primary") && (!best || members.items[i]->member.term > best->member.term))
      best = members.items[i];
  return best ? best->name : NULL;
}

static void settle(struct operation *op, const struct controller *c, const struct roster_daemon *d, int64_t since_us,
                   struct election *outcome) {
  const struct roster *r = c->roster;
  struct error ignored;
  int64_t after_ms;
  if (!outcome) return;
  const char *former = former_primary(r, d->set);
  do {
    discover_again(op, r, d->set);
    after_ms = (clock_mono_us() - since_us) / 1000;
  } while (!election_primary(r, d->set) && election_is_possible(r, d->set) &&
           after_ms < election_limit_ms(failover_time_ms) && op_sleep(op, POLL_MS, &ignored));
  if (op_check(op, &ignored)) *outcome = election_describe(r, d->set, former, after_ms);
}

// --- holds ---

static void follow_hold(struct operation *op, void *config) {
  struct error ignored;
  struct controller c = {.roster = discover_cluster(op, &(struct discovery_seeds){.config = config}, &ignored)};
  if (c.roster) cluster_hold_follow(op, &c);
  bson_free(config);
}

static struct operation *start_follower(struct loop *l, const struct controller *c) {
  return operation_start(l, "hold", follow_hold, bson_strdup(c->ctx));
}

// --- requests ---

bool daemon_controller_run(struct operation *op, const struct discovery_seeds *seeds, fault_request *run,
                           const bson_t *request, bson_t *reply, struct error *err) {
  struct controller c = {.ctx = seeds->config ? arena_strdup(op->arena, seeds->config) : NULL,
                         .isolate = isolate,
                         .set_link = set_link,
                         .settle = settle,
                         .start_follower = start_follower};
  c.roster = discover_cluster(op, seeds, err);
  return c.roster && run(op, &c, request, reply, err);
}

bool daemon_controller_command(struct request *r, const struct discovery_seeds *seeds, bson_t *reply,
                               struct error *err) {
  const char *name = r->coll;
  if (is_process_command(name)) {
    const struct roster *roster = discover_cluster(r->op, seeds, err);
    return roster && process_advise(roster, name, doc_str(r->body, "what", NULL), err);
  }
  fault_request *run = fault_request_find(name);
  if (!faults_are_allowed()) return error_set(err, ERR_IllegalOperation, "Faults are turned off. " FAULTS_ADVICE);
  if (daemon_controller_run(r->op, seeds, run, r->body, reply, err)) return true;
  // With a member's own code, the client would conclude that this daemon lacks shardletFault.
  if (err->code == ERR_CommandNotFound) err->code = ERR_IllegalOperation;
  return false;
}
