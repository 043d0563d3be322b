// Lets a member learn that the set has continued without it. Raft sends nothing to a removed member, so a member that
// was down during its removal would serve its old data forever. The members that a forced reconfiguration has excluded
// (force_reconfig.c) may also form a majority of their old configuration, and they must not continue as a second set.
//
// A member therefore queries all others once before it stands for election, and it queries the silent ones
// periodically.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/period.h"
#include "common/repl/members/addresses.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/transport.h"

enum {
  FIRST_MS = 1000, // the timeout of the queries before the first election
  LOOK_MS = 2000,
  ASK_MS = 2000,
  FORGOTTEN_MS = 5000, // a member is queried after a silence of this length
};

static bool ask(struct operation *op, struct repl *r, const char *host, const char *command, int64_t ms,
                const bson_t **reply) {
  struct error err;
  bson_t *body = doc_of_int32(op->arena, command, 1);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = ms};
  return remote_call(op, r->remotes, host, &cmd, reply, &err);
}

static void note_left_behind(struct repl *r, const char *host) {
  bson_t note = BSON_INITIALIZER;
  bson_oid_t id;
  if (r->forced.left_behind || !config_set_id(r->config, &id)) return;
  r->forced.left_behind = true;
  BSON_APPEND_OID(&note, "id", &id);
  raft_log_note(r->log, LEFT_BEHIND_NOTE, &note, NULL, NULL);
  bson_destroy(&note);
  log_warn("REPL",
           "A forced configuration has excluded this member, and writes that only it has are lost. To rejoin, add it "
           "with rs.add(), and empty its data directory if that is requested",
           "toldBy:s", host);
  standing_update(r);
  drive_settle(r);
}

static void look(struct operation *op, struct repl *r, const char *host, int64_t ms) {
  const bson_t *reply;
  bson_t config;
  if (addresses_are_withheld(r, host) || !ask(op, r, host, "_isSelf", ms, &reply)) return;
  if (survivors_left_behind(r, reply)) {
    note_left_behind(r, host);
    return;
  }
  struct error other;
  if (!identity_same_set(r, reply, host, &other)) return;
  if (doc_doc(reply, "config", &config)) { // it has moves, which replSetGetConfig would omit
    addresses_learn_unless_copy(op, r, &config);
    return;
  }
  if (!ask(op, r, host, "replSetGetConfig", ms, &reply)) return;
  if (doc_doc(reply, "config", &config) && config_learn_removal(r, &config))
    log_warn("REPL", "This member was removed from its replica set while it was down", "toldBy:s configVersion:l", host,
             doc_i64(r->config, "version", 0));
}

struct others {
  struct repl *r;
  const char **hosts;
  size_t n;
};

static struct others others_of(struct operation *op, struct repl *r) {
  struct config_walk walk = {0};
  struct config_member m;
  struct others o = {r, arena_alloc(op->arena, (config_members(r->config) + 1) * sizeof *o.hosts), 0};
  while (config_next_member(r->config, &walk, &m))
    if (strcmp(m.host, r->self) != 0) o.hosts[o.n++] = arena_strdup(op->arena, m.host);
  return o;
}

static void look_first(struct operation *op, size_t i, void *ctx) {
  const struct others *o = ctx;
  look(op, o->r, o->hosts[i], FIRST_MS);
}

static bool is_silent(const struct repl *r, const char *host) {
  const struct member *m = members_by_host(consensus_members(r->consensus), host);
  int64_t heard = m ? transport_heard(r->transport, m->id) : -1;
  return loop_now_ms(r->loop) - (heard < 0 ? r->started_ms : heard) >= FORGOTTEN_MS;
}

// Returns true if no leader has sent anything to this member for long. Either there is no leader, or this member is cut
// off or has been removed.
static bool is_left_alone(const struct repl *r) {
  int64_t since = r->role.led_ms > r->started_ms ? r->role.led_ms : r->started_ms;
  return !r->role.leading && loop_now_ms(r->loop) - since >= FORGOTTEN_MS;
}

static void removal_fiber(struct operation *op, void *arg) {
  struct repl *r = arg;
  if (r->forced.asking) {
    struct others o = others_of(op, r);
    if (o.n) op_parallel(op, o.n, look_first, &o);
    r->forced.asking = false;
    standing_update(r);
    drive_settle(r);
  }
  for (size_t turn = 0; op_sleep_periodic(op, LOOK_MS, NULL); turn++) {
    arena_reset(op->arena);
    if (r->members.removed) continue;
    struct others o = others_of(op, r);
    const char *host = o.n ? o.hosts[turn % o.n] : NULL;
    if (host && (is_left_alone(r) || is_silent(r, host))) look(op, r, host, ASK_MS);
  }
  if (!r->shutdown.stopping) removal_start(r); // Restart the fiber if its operation was killed.
}

void removal_start(struct repl *r) {
  if (r->remotes) (void)repl_job(r, "replRemoval", removal_fiber, r);
}
