#include "common/service/faults/cut_state.h"

#include <string.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/links.h"
#include "common/net/server/cut.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/faults/fault_records.h"
#include "common/service/faults/fault_timers.h"

enum { MAX_LINKS = 1024, MAX_ID_BYTES = 300, EXCHANGE_MS = 250, REPLY_MS = 1000 };

// A repaired link keeps its record, because the peer may still have the older state.
struct link {
  struct link_end own, peer;
  int64_t version;
  bool cut, exchanging;
};

static struct link *links[MAX_LINKS];
static size_t n_links;

static struct link *find(const char *peer) {
  for (size_t i = 0; i < n_links; i++)
    if (!strcmp(links[i]->peer.id, peer)) return links[i];
  return NULL;
}

static struct link_state state_of(const struct link *l) {
  return (struct link_state){l->cut, l->version, fault_timer_remaining((struct fault_key){"cut", l->peer.id})};
}

static void append_link_state(struct link_state state, bson_t *out) {
  BCON_APPEND(out, "cut", BCON_BOOL(state.cut), "version", BCON_INT64(state.version), "forMs",
              BCON_INT64(state.for_ms));
}

const bson_t *cut_link_command(struct arena *a, struct link_end to, struct link_end peer, struct link_state state) {
  bson_t *command = ARENA_BCON(a, "_shardletLink", BCON_UTF8(to.id), "isRouter", BCON_BOOL(to.is_router), "peer",
                               BCON_UTF8(peer.id), "peerIsRouter", BCON_BOOL(peer.is_router));
  append_link_state(state, command);
  return command;
}

static void append_cuts(bson_t *to) {
  struct bson_array peers = BSON_ARRAY_BEGIN(to, "cutFrom");
  for (size_t i = 0; i < n_links; i++)
    if (links[i]->cut) bson_array_add_str(&peers, links[i]->peer.id);
  bson_array_end(to, &peers);
}

static void change_link(struct arena *a, struct link *l, bool cut, int64_t version) {
  l->version = version;
  if (l->cut == cut) return;
  l->cut = cut;
  link_set_cut(l->peer.id, l->cut);
  fault_record_field("cutFrom", append_cuts);
  if (l->peer.is_router) link_set_cut(router_address(a, l->peer.id), l->cut);
  log_warn("NETWORK", l->cut ? "Cut a link on request" : "Repaired a link on request", "peer:s", l->peer.id);
}

static void end_link_cut(struct operation *op, struct fault_key key) {
  struct link *l = find(key.from);
  change_link(op->arena, l, false, l->version + 1);
}

static void adopt_if_newer(struct operation *op, struct link *l, const bson_t *state) {
  if (doc_i64(state, "version", 0) <= l->version) return;
  change_link(op->arena, l, doc_bool(state, "cut", false), doc_i64(state, "version", 0));
  fault_timer_set(op->loop, (struct fault_key){"cut", l->peer.id}, doc_i64(state, "forMs", 0), end_link_cut);
}

static void exchange_states(struct operation *op, void *arg) {
  struct link *l = arg;
  struct error err = {0};
  while (err.code != ERR_InterruptedAtShutdown && op_sleep(op, EXCHANGE_MS, &err) && l->cut) {
    arena_reset(op->arena);
    const bson_t *reply, *body = cut_link_command(op->arena, l->peer, l->own, state_of(l));
    struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REPLY_MS};
    if (control_call(op, l->peer.id, l->peer.is_router, &command, &reply, &err)) adopt_if_newer(op, l, reply);
    if (reply) err.code = 0; // only the shutdown of this process ends the exchange
  }
  l->exchanging = false;
}

// Returns NULL if the table is full.
static struct link *find_or_add(const struct request *r, const char *peer) {
  struct link *l = find(peer);
  if (l || n_links == MAX_LINKS) return l;
  l = links[n_links++] = object_new(sizeof *l);
  l->own = (struct link_end){bson_strdup(r->coll), doc_bool(r->body, "isRouter", false)};
  l->peer = (struct link_end){bson_strdup(peer), doc_bool(r->body, "peerIsRouter", false)};
  return l;
}

bool cut_run_link(struct request *r, bson_t *reply, struct error *err) {
  const char *peer = doc_str(r->body, "peer", NULL);
  if (!r->coll || !peer || strlen(r->coll) > MAX_ID_BYTES || strlen(peer) > MAX_ID_BYTES ||
      doc_i64(r->body, "version", 0) > INT64_MAX / 2)
    return error_set(err, ERR_BadValue, "%s requires the addresses of two daemons and a version", r->name);
  struct link *l = find_or_add(r, peer);
  if (!l) return error_set(err, ERR_BadValue, "A daemon can be cut from at most %d others.", MAX_LINKS);
  adopt_if_newer(r->op, l, r->body);
  if (l->cut && !l->exchanging) {
    l->exchanging = true;
    (void)operation_start(r->op->loop, "cutLink", exchange_states, l);
  }
  append_link_state(state_of(l), reply);
  return true;
}

static void request_isolation(bool isolated) {
  static bool requested;
  if (requested != isolated) (void)kill(getpid(), isolated ? CUT_SIGNAL : JOIN_SIGNAL);
  if (isolated && !requested) fault_record(BCON_NEW("isolated", BCON_BOOL(true)));
  requested = isolated;
}

static void end_isolation(struct operation *op, struct fault_key key) {
  request_isolation(false);
}

// A signal reaches the event loops of all threads. The wait is limited, because a concurrent request can undo this one.
bool cut_isolate(struct operation *op, bool isolated, int64_t for_ms, struct error *err) {
  fault_timer_set(op->loop, (struct fault_key){"cut"}, for_ms, end_isolation);
  request_isolation(isolated);
  for (int waited_ms = 0; waited_ms < REPLY_MS && cut_is_active(op->loop) != isolated; waited_ms++)
    if (!op_sleep(op, 1, err)) return false;
  return true;
}

void cut_append_state(struct operation *op, bson_t *reply) {
  int64_t version = 0;
  for (size_t i = 0; i < n_links; i++) version = BSON_MAX(version, links[i]->version);
  BCON_APPEND(reply, "isolated", BCON_BOOL(cut_is_active(op->loop)), "linkVersion", BCON_INT64(version));
  append_cuts(reply);
}
