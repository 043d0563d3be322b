// A client thread and its connections to the routers. If the fleet has no routers, the members take their place.
//
// An actor speaks the wire protocol itself. A driver would choose the router, number the transactions and limit the
// retries, and the test must control all three to know the outcome of every write.
//
// Commands are JSON fields without the outer braces, with single quotes for double quotes. Replies and strings are
// allocated in the actor's arena, which is reset after every operation.
#ifndef SHARDLET_CHAOS_ACTOR_H
#define SHARDLET_CHAOS_ACTOR_H

#include "common/base/arena.h"
#include "common/bson/doc.h"
#include "tests/chaos/run.h"

struct session {
  uint64_t id;
  int64_t txn_number; // the last one used
};

struct actor {
  struct run *run;
  char name[16];
  int id;
  struct rng rng;
  struct arena *arena;
  int sockets[MAX_MEMBERS]; // -1 if not connected
  int router;               // receives the next command
  int timeout_ms;           // of the connections that are opened from now on; 0 selects 45 seconds
  int cursor_pause_ms;      // before each getMore of actor_read()
  uint64_t operation_time;  // the latest one in any reply
  uint64_t cluster_time;
  struct session session;
  pthread_t thread;
};

struct documents {
  const bson_t **list;
  size_t n, cap;
};

void actor_init(struct actor *a, struct run *run, const char *role, int id);
void actor_free(struct actor *a);
void actor_switch_router(struct actor *a);
#define TEXT(a, ...) arena_printf((a)->arena, __VA_ARGS__)
#define ONE_OF(a, list) ((list)[rng_below(&(a)->rng, sizeof(list) / sizeof *(list))])
// Returns `list` with `item` appended after a comma, or `item` if the list is empty.
const char *actor_join(struct actor *a, const char *list, const char *item);

// Sends a command once. A network failure is returned as a reply with the code HostUnreachable.
const bson_t *actor_call(struct actor *a, const char *db, const char *command);
// Sends a command until its outcome is known, for a minute at most. Returns NULL if it stays unknown. The outcome is
// known if the command succeeds or fails with `expected_code`. The command must be safe to repeat.
const bson_t *actor_call_until_known(struct actor *a, const char *db, const char *command, int expected_code);
// Runs a find or an aggregate and reads its cursor to the end. Returns the error code, or 0.
int actor_read(struct actor *a, const char *db, const char *command, struct documents *out);
// Appends the documents in a reply's batch to `out`.
void actor_take_batch(struct actor *a, const bson_t *reply, struct documents *out);

// Returns the fields lsid and txnNumber for the session's next retryable write or transaction.
const char *session_next(struct actor *a, struct session *s);
// Returns a readConcern field that includes every write whose reply the actor has received.
const char *actor_read_concern(struct actor *a, const char *level);
// Does the same for the level majority on a primary, and omits afterClusterTime unless such a read can be stale.
const char *actor_majority_read_concern(struct actor *a);
const char *timestamp_json(struct actor *a, uint64_t time);
// Returns the value at a dotted path as JSON, or NULL if there is none.
const char *json_at(struct actor *a, const bson_t *doc, const char *path);
bool find_path(const bson_t *doc, const char *path, bson_iter_t *out);
// Returns the code of the command's error, of its first write error or of its write concern error, or 0.
int reply_code(const bson_t *reply);

#endif
