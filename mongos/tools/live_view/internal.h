// What the files of the live view share.
#ifndef SHARDLET_MONGOS_LIVE_VIEW_INTERNAL_H
#define SHARDLET_MONGOS_LIVE_VIEW_INTERNAL_H

#include "common/base/map.h"
#include "common/tools/control/launcher_client.h"
#include "common/tools/live_view/stage.h"
#include "mongos/tools/live_view/live_view.h"

enum {
  VIEW_WATCHERS = 11,
  VIEW_SILENT_MS = 2000,        // a daemon that takes longer to reply is unresponsive
  VIEW_TICK_MS = 250,           // rates, and looks at the map
  VIEW_KEYFRAME_MS = 60 * 1000, // everything is told again, for pages that open later
  VIEW_CHOICES = 8,             // the collections that are watched at once, and likewise the sets
  VIEW_LINGER_MS = 5000,        // watching goes on that long without a page: it may be loading anew
};

enum { WRITER_POLL_MS = 20, WRITER_PATIENCE_MS = 15000 }; // for a demonstration that waits for the writer

enum view_lookup { LOOKUP_REPORT, LOOKUP_COLLECTIONS, LOOKUPS };
enum walk_request { WALK_STAY, WALK_NEXT, WALK_FINISH };

struct samples;
struct map_watch;
struct writer;

// A collection or a replica set that a page shows. The page repeats its choice every few seconds.
struct view_choice {
  char *name;    // NULL for a free slot
  int64_t at_ms; // the last repetition, in loop time
  int64_t chunk; // the index of the selected chunk, or -1
};

struct view {
  struct router *rt;
  struct journal *journal;
  struct web *web;
  struct samples *samples;
  struct map_watch *maps;
  struct view_survey *survey;
  struct writer *writer;
  struct stage stage;
  uint8_t own_orders[16];   // the UUID of VIEW_ORDERS when it was last known to be a demonstration's
  bool demonstrates;        // one demonstration at a time
  size_t pages;             // that listen to the stream
  int64_t left_ms;          // when the last one went (loop time)
  int64_t polled_ms;        // the last request of `shardlet watch` (loop time)
  size_t watchers;          // operations that run because somebody looks
  bool runs[VIEW_WATCHERS]; // which of them
  uint64_t keyframe;        // grows when everything is to be told again
  int64_t keyframe_ms;      // when it last did
  struct view_choice collections[VIEW_CHOICES], sets[VIEW_CHOICES];
  bool reshards;                   // a resharding may be running
  int64_t next_lookup_ms[LOOKUPS]; // the earliest start of the next lookup, on the monotonic clock
  enum walk_request walk_request;  // a page's request that the step-through has not carried out yet
};

// --- live_view.c ---
// Keeps the watchers running for VIEW_LINGER_MS, for a client that polls. Does not yield.
void view_keep_watching(struct view *v);

// --- daemons.c ---
struct last_event {
  struct buf fields; // the caller frees it
  uint64_t keyframe;
};
// Adds an event if its fields differ from those of the last one, or if a keyframe is due.
void view_tell_state(struct view *v, const char *type, const struct buf *fields, struct last_event *last);

// --- audience.c ---
// Whether anybody looks, or did a moment ago. A watcher ends when not.
bool view_watched(const struct view *v);
// Returns true if a page is open, or was a moment ago. The actions of pages end with the last page, even if `shardlet
// watch` keeps the watchers running.
bool view_has_page(const struct view *v);
// Adds a name to v->collections or v->sets, or renews it. If the list is full, the oldest choice is replaced.
struct view_choice *view_choose(struct view *v, struct view_choice *list, const char *name);
// Frees the slots that no page has renewed lately. The latest choice stays, so that its history has no gap.
void view_expire_choices(struct view *v, struct view_choice *list);
void view_forget_choices(struct view_choice *list);
bool view_is_chosen(const struct view_choice *list, const char *name);
// Advances *turn to the next chosen collection, and returns its name in `a`. Returns "" if none is chosen.
const char *view_next_collection(struct arena *a, const struct view *v, size_t *turn);
bool view_shows_set(void *view, const char *set);
// Ends a round of a watcher: forgets its memory, waits. false: the watcher ends.
bool view_pause(struct operation *op, struct view *v, int64_t ms);
// For the calls of one round; restored by view_pause().
void view_deadline(struct operation *op, int64_t ms);

// --- samples.c: the router's requests ---
struct samples *samples_new(struct view *v);
void samples_free(struct samples *s);
void samples_tick(struct operation *op, struct view *v); // a watcher

// --- watch_map.c, watch_members.c, watch_routers.c, watch_sizes.c ---
struct map_watch *map_watch_new(struct view *v);
void map_watch_free(struct map_watch *m);
void map_watch_renew(struct map_watch *m); // makes the next recording begin with the recent changes
void watch_map(struct operation *op, struct view *v);
struct routing *map_watch_truth(const struct view *v, const char *ns); // NULL: not known; not referenced
void watch_members(struct operation *op, struct view *v);
void watch_routers(struct operation *op, struct view *v);
void watch_own_rejections(struct operation *op, struct view *v);
void watch_sizes(struct operation *op, struct view *v);
void watch_totals(struct operation *op, struct view *v);

// --- rejections.c ---
// Returns an array of the stale requests whose `id` is above `after`. The ids also increase across restarts. An element is
// {id, time, error, command, ns, shard, sent, wanted, reason, retriedOn, failure}, where the versions and `failure` are
// optional, or {id, time, omitted}. It appears half a second after its request has ended or has run for two more seconds.
// If that request has not been retried yet, the element also has `waiting: true`. When the request ends, a second element
// repeats the first with the outcome, with the first one's id as `outcomeOf`, and with the time since `time` as `afterMs`.
// The array is in op's arena. May yield.
const bson_t *rejections_after(struct operation *op, struct router *rt, int64_t after);

// --- watch_cluster.c, watch_migrations.c, lookups.c ---
void watch_migrations(struct operation *op, struct view *v);
void watch_cluster(struct operation *op, struct view *v);
// Starts a lookup, whose result becomes an event. Does nothing if the same lookup is running or ran a moment ago.
void lookup_start(struct view *v, enum view_lookup which);

// --- writer.c: numbered orders, and whether all that were acknowledged are there ---
#define VIEW_DB "live_view"
#define VIEW_ORDERS VIEW_DB ".orders"
#define VIEW_HASHED VIEW_DB ".hashed"
struct writer *writer_new(struct view *v);
void writer_free(struct writer *w);
// Starts or stops the writer. If the user has already started it, `for_lesson` has no effect.
void writer_switch(struct writer *w, bool on, bool for_lesson);
// Stops the writer if it was started for a lesson.
void writer_end_lesson(struct writer *w);
// Makes the writer start no further order while `suspended` is true.
void writer_suspend(struct writer *w, bool suspended);
// Returns true if the writer has begun an order that is neither acknowledged nor abandoned.
bool writer_is_inserting(const struct writer *w);
// Keeps away from two shards, so that they tell nobody how old the router's map is; NULL, NULL: from none.
void writer_avoid(struct writer *w, const char *one, const char *other);
bool writer_touches(const struct writer *w); // something that began before is still on its way to them
// Returns the number of acknowledged orders on a shard, or on all shards if `shard` is NULL.
int64_t writer_acknowledged(const struct writer *w, const char *shard);

// --- demos.c: what there is to try, on the real cluster, in collections of its own ---
// `set` selects the replica set of a demonstration of set_demos.h, and may be NULL.
[[nodiscard]] bool demo_start(struct view *v, const char *name, const char *set, struct error *err);

// --- sample.c and sample_mark.c ---
enum { SAMPLE_BATCH = 1000, SAMPLE_RANGE = 100 }; // the orders of one insert, and the customers of a chunk at first
// Creates a collection in VIEW_DB with the mark of the demonstrations, unless it exists with that mark. Fails with
// NamespaceExists if it belongs to a user. A demonstration must call it before it changes or drops the collection.
[[nodiscard]] bool sample_claim(struct operation *op, struct view *v, const char *collection, struct error *err);
// Claims VIEW_ORDERS, whose UUID the caller has read, and sets v->own_orders. Asks no daemon if that is set already.
[[nodiscard]] bool sample_recognize_orders(struct operation *op, struct view *v, const uint8_t uuid[16],
                                           struct error *err);
// Creates VIEW_ORDERS or VIEW_HASHED unless it exists, and makes the pages select it.
[[nodiscard]] bool sample_have_orders(struct operation *op, struct view *v, struct error *err);
[[nodiscard]] bool sample_have_hashed(struct operation *op, struct view *v, struct error *err);
// Drops VIEW_ORDERS with its orphans, and creates it again.
[[nodiscard]] bool sample_renew_orders(struct operation *op, struct view *v, struct error *err);
// Inserts SAMPLE_BATCH orders with the IDs from `first` on. If `customer` is negative, their customers are random.
[[nodiscard]] bool sample_insert_orders(struct operation *op, struct view *v, int64_t first, int customer,
                                        struct error *err);

// --- router_stage.c ---
struct stage router_stage(struct view *v); // requires v->web and v->survey

// --- walk.c, demo_*.c ---
struct walk {
  const char *kind;        // "migration" or "commit", as shardletHold names them
  const char *from, *to;   // the donor and the recipient, or the coordinator and the other participant
  const bson_t *min, *max; // the chunk of a migration; NULL for a commit
  int customers[2];        // for a commit, a shard key value on each of the two shards
  // Runs the operation to its end, and returns a description of the outcome.
  const char *(*run)(struct operation *op, struct view *v, const struct walk *walk);
};
// Runs the operation under a hold that follows v->walk_request, and returns when it has ended. Fails only if the hold
// cannot be set.
[[nodiscard]] bool walk_run(struct operation *op, struct view *v, const struct walk *walk, struct error *err);
const char *demo_commit(struct operation *op, struct view *v, const struct walk *walk);
[[nodiscard]] bool demo_bulk(struct operation *op, struct view *v, struct error *err); // VIEW_HASHED must exist
// Inserts a fixed number of orders with increasing customer IDs into a collection of VIEW_DB, and suspends the writer
// meanwhile.
[[nodiscard]] bool demo_inserts(struct operation *op, struct view *v, const char *collection, struct error *err);
// `shard` must own the shard key value `customer`. Repairs the members that it has stopped.
[[nodiscard]] bool demo_secondary(struct operation *op, struct view *v, const char *shard, int customer,
                                  struct error *err);

// --- command.c ---
// Runs a command as a client would; fmt is JSON with printf's placeholders, single quotes standing for double ones.
[[nodiscard]] bool demo_command(struct operation *op, struct view *v, const char *db, const bson_t **reply,
                                struct error *err, const char *fmt, ...) __attribute__((format(printf, 6, 7)));
// Runs a command on a shard's primary, unaffected by an injected delay. Returns the reply in op's arena, or NULL if the
// command fails. It does not wait for an election, and it clears op's deadline. May yield.
const bson_t *view_ask_primary(struct operation *op, struct view *v, const char *shard, const char *db,
                               const bson_t *body, int64_t timeout_ms);
// Reports that an action has failed. Does not yield.
void view_report_failure(struct view *v, const struct error *err);

// --- launcher.c: who started this cluster, when it can be asked ---
// Sends a request and waits. Returns the reply in op's arena, or NULL if the launcher does not respond.
// If `for_ms` is not 0, the fault ends after that time.
const bson_t *launcher_call(struct operation *op, const char *what, const char *member, int64_t for_ms);
// Sends a request in the background. The reply becomes an event.
void launcher_order(struct view *v, const char *what, const char *member, int64_t for_ms);
void watch_launcher(struct operation *op, struct view *v);

// --- direct_faults.c: faults without a launcher ---
// Starts "kill", "pause" (for five seconds), "cut", "join", "stall" or "continue" on a daemon. A failure becomes an
// event. Does not yield.
void direct_fault_start(struct view *v, const char *action, const char *id);

// --- actions.c: what a page may ask for ---
// err: why not. What comes of it is told by events.
[[nodiscard]] bool view_act(struct view *v, const bson_t *order, struct error *err);
// Appends the array `actions`, which names the faults that a page can inject into a daemon.
void view_append_actions(bson_t *hello);

#endif
