// The means with which a demonstration acts on a replica set. A router provides them for its cluster, and
// `shardlet watch --page` for a plain set. Only the functions and hooks that take an operation may yield.
//
// Every fault of these demonstrations has a timer, and none is repaired by a command. A fault therefore ends even if
// this process dies. If the user injects the same fault meanwhile, that removes the timer, so the user's fault stays.
#ifndef SHARDLET_LIVE_VIEW_STAGE_H
#define SHARDLET_LIVE_VIEW_STAGE_H

#include "common/tools/live_view/web.h"
#include "common/tools/observer/observer.h"

enum {
  STAGE_POLL_MS = 100,
  STAGE_OUTAGE_MS = 5000, // the duration of a kill or a pause, unless elections are slow
};

struct stage {
  struct web *web;
  struct observer *observer;
  void *ctx;
  // Runs a command shardletFault. If possible, it uses a daemon that outlasts a fault of `target` and of its region.
  bool (*run_fault)(struct operation *op, void *ctx, const struct daemon_state *target, const bson_t *command,
                    struct error *err);
  // Starts the page's writer, and waits for a limited time until the set has acknowledged some inserts.
  bool (*start_writer)(struct operation *op, void *ctx, const char *set, struct error *err);
  void (*suspend_writer)(void *ctx, bool suspended);
  // Returns the address at which a client reaches a member. If the hook is NULL, that is the member's host.
  const char *(*address_of)(void *ctx, const char *host);
  // Returns the name of a database that is stored on the set, or NULL after an error.
  const char *(*own_database)(struct operation *op, void *ctx, const char *set, struct error *err);
};

// Publishes the event `demo`. `set` and `error` may be NULL.
void stage_tell_demo(const struct stage *s, const char *name, const char *state, const char *set, const char *error);
// Publishes the event `progress`, which says what the demonstration is waiting for. `set` may be NULL.
void stage_tell_progress(const struct stage *s, const char *set, const char *text);

// Returns true if the picture has the current state of every member. It does not while no page is open.
bool stage_knows_members(const struct stage *s);
bool stage_is_sharded(const struct stage *s);

// Runs a command on a member through a control connection. *reply is in op's arena.
[[nodiscard]] bool stage_call(struct operation *op, const struct stage *s, const struct daemon_state *d, const char *db,
                              const bson_t *body, const bson_t **reply, struct error *err);
// Returns the `state` of a member's reply to _shardletHistory, or an empty document.
const bson_t *stage_log_state(struct operation *op, const struct stage *s, const struct daemon_state *d);
// Returns the time for which the primary must be absent, so that the other members replace it.
int64_t stage_outage_ms(struct operation *op, const struct stage *s, const struct daemon_state *primary);

// Returns true if a launcher has started the member.
bool stage_is_launched(const struct stage *s, const struct daemon_state *d);
// Returns the word that names the member in a fault command.
const char *stage_target(const struct stage *s, const struct daemon_state *d);
// Returns the command that makes a daemon crash or stall itself, allocated in `a`. Does not yield.
const bson_t *stage_halt_command(struct arena *a, bool kills, int64_t pause_ms);
// Injects a fault that ends after `for_ms`. `options` has further fields of shardletFault, and may be NULL. Without a
// launcher, a pause returns only when it has ended, and only a container's restart policy ends a kill.
[[nodiscard]] bool stage_inject(struct operation *op, const struct stage *s, const char *action,
                                const struct daemon_state *d, const bson_t *options, int64_t for_ms, struct error *err);

// Returns true if the member has a fault that a restart of its process would end, such as a delay.
bool stage_has_own_fault(const struct daemon_state *d);
// Returns true if a set elects a primary, if a member starts, or if a timer ends a fault within a few seconds.
// If `set` is NULL, it considers all sets.
bool stage_is_recovering(const struct stage *s, const char *set);
// Waits for a limited time while stage_is_recovering(). Fails only if the operation has ended.
[[nodiscard]] bool stage_await_recovery(struct operation *op, const struct stage *s, const char *set,
                                        struct error *err);

#endif
