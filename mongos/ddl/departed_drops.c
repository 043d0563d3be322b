// See departed_drops.h.
#include "mongos/ddl/departed_drops.h"

#include <string.h>
#include <utlist.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "mongos/transactions/transaction.h"

enum { RECHECK_MS = 500 }; // an election can end the wait

// A running drop, dropDatabase, dropIndexes or renameCollection. It is allocated in its operation's arena.
struct drop {
  const struct concern_state *state;
  const char *scopes[2]; // namespaces or databases; the second is "" unless the command is a rename
  bool only_indexes;
  int64_t arrived_us;            // clock_mono_us()
  const struct shard_call *call; // the running call to the coordinator, or NULL
  struct event ended;
  struct drop *prev, *next;
};

static struct drop *drops; // the oldest comes first

// Returns the namespace or the database of a request. Commands such as renameCollection name a whole namespace.
static const char *scope_of(const struct request *r) {
  return !r->coll ? r->db : r->command->flags & CMD_ADMIN_ONLY ? r->coll : r->ns;
}

static bool covers(const char *scope, const char *ns) {
  size_t n = strlen(scope);
  return !strncmp(scope, ns, n) && (!ns[n] || (ns[n] == '.' && !strchr(scope, '.')));
}

static bool affects(const struct drop *d, const char *ns) {
  return *ns && (covers(d->scopes[0], ns) || (*d->scopes[1] && covers(d->scopes[1], ns)));
}

static bool affects_bulk_write(const struct drop *d, const struct request *r) {
  struct documents namespaces;
  struct error ignored; // the command's handler reports the error
  if (!request_documents(r, "nsInfo", &namespaces, &ignored)) return false;
  for (bson_t info; documents_next(&namespaces, &info);)
    if (affects(d, doc_str(&info, "ns", ""))) return true;
  return false;
}

static bool could_undo(const struct drop *d, const struct request *r) {
  // An older transaction comes first, because the drop may be waiting for it.
  if (r->transaction && clock_mono_us() - transaction_times_open_us(&r->transaction->times) < d->arrived_us)
    return false;
  if (d->only_indexes && command_is(r->command, TRAIT_WRITES_DOCUMENTS)) return false;
  if (!strcmp(r->command->name, "bulkWrite")) return affects_bulk_write(d, r);
  return affects(d, scope_of(r)) || affects(d, doc_str(r->body, "to", ""));
}

static bool hangs_on_replaced_primary(const struct drop *d, const struct router *rt) {
  const struct replica_set *set =
      d->call && d->call->host ? shard_registry_find(rt->shards, d->call->target.shard) : NULL;
  const char *primary = set ? replica_set_primary(set) : NULL;
  return primary && strcmp(primary, d->call->host) != 0;
}

// Returns a drop for which the request must wait, or NULL. A nested command of a drop waits only for older drops.
static struct drop *find_blocker(const struct request *r) {
  for (struct drop *d = drops; d && d->state != operation_concern(r->op); d = d->next)
    if (d->state->client_has_left && could_undo(d, r) && !hangs_on_replaced_primary(d, router_of(r))) return d;
  return NULL;
}

static void end_drop(void *drop) {
  struct drop *d = drop;
  DL_DELETE(drops, d);
  event_signal(&d->ended);
}

static void register_if_drop(const struct request *r) {
  const char *name = r->command->name;
  bool only_indexes = !strcmp(name, "dropIndexes");
  bool drops_data = !strcmp(name, "drop") || !strcmp(name, "dropDatabase") || !strcmp(name, "renameCollection");
  if (!r->conn || !(only_indexes || drops_data)) return;
  struct drop *d = arena_alloc(r->op->arena, sizeof *d);
  *d = (struct drop){
      .state = operation_concern(r->op),
      .scopes = {arena_strdup(r->op->arena, scope_of(r)), arena_strdup(r->op->arena, doc_str(r->body, "to", ""))},
      .only_indexes = only_indexes,
      .arrived_us = clock_mono_us()};
  DL_APPEND(drops, d);
  arena_on_free(r->op->arena, end_drop, d);
}

bool departed_drops_admit(struct request *r, struct error *err) {
  if ((r->command->flags & (CMD_WRITE | CMD_ENDS_TRANSACTION)) != CMD_WRITE ||
      !operation_concern(r->op)->outlives_client)
    return true;
  register_if_drop(r);
  // A transaction must not wait, because it may hold a lock that the drop needs.
  if (r->transaction)
    return !find_blocker(r) || error_set(err, ERR_LockTimeout,
                                         "Unable to lock %s, because a drop or rename is waiting for it", scope_of(r));
  bool timed_out;
  WAITING(r->op, ddl, "an earlier drop or rename");
  for (struct drop *d; (d = find_blocker(r));)
    if (!event_wait_for(r->op, &d->ended, RECHECK_MS, &timed_out, err) && !timed_out) return false;
  return true;
}

void departed_drops_note_call(struct operation *op, const struct shard_call *call) {
  for (struct drop *d = drops; d; d = d->next)
    if (d->state == operation_concern(op)) d->call = call;
}
