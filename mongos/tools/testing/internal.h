// The state and the functions that the files of this folder share.
#ifndef SHARDLET_MONGOS_TESTING_INTERNAL_H
#define SHARDLET_MONGOS_TESTING_INTERNAL_H

#include "common/base/buf.h"
#include "common/base/map.h"
#include "common/tools/tracker/occurrences.h"
#include "common/tools/tracker/records.h"
#include "common/tools/tracker/report_parts.h"
#include "common/tools/tracker/requests.h"
#include "common/tools/tracker/sites.h"
#include "mongos/analysis/subject.h"
#include "mongos/routing/placement.h"
#include "mongos/tools/testing/peers.h"
#include "mongos/tools/testing/testing.h"

// The settings are the only document of this collection in the database `config`.
#define SETTINGS_COLLECTION "shardletTesting"

struct testing {
  struct router *rt;
  struct tracker *tracker;
  bool has_rules; // shardAll is on, or there is an explicit rule
  bool active;    // at least one feature needs the hooks

  struct map *views;        // namespace -> bson_t {ns, pipeline}
  struct map *transactions; // session id -> struct observed_transaction (transactions.c)

  const char *set_name;    // the replica set for which the router stands in, or NULL (stand_in.c)
  const char *member_host; // its name in that set; NULL before replSetInitiate

  struct map *creating;      // namespace -> struct claim (rules.c)
  struct event created;      // signalled when an entry leaves `creating`
  struct map *spreads;       // namespace -> struct spread (spread.c)
  struct map *needless_keys; // collection name -> int64_t, the length of its streak (postponed.c)
  struct map *postponed;     // the set of namespaces whose default key is postponed

  int64_t registered_clears; // tracker->clears at the last registration, or -1 (recorders.c)
  int64_t registration_ms;   // the monotonic time at which the registration in progress began, or 0
  bool is_announcing;
  bool has_file; // this process has created the file that stands for a missing registration
};

static inline struct testing *testing_of(const struct request *r) {
  return router_of(r)->testing;
}

static inline bool is_rejected(const struct testing *t, enum finding_kind kind) {
  return t->tracker->settings.reject & 1U << kind;
}

// host.c
struct tracker *router_tracker_new(struct router *rt);

// settings.c
[[nodiscard]] bool run_configure(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_label(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_reload(struct request *r, bson_t *reply, struct error *err);

// recorders.c: the list of the routers that record.
void recorders_announce(struct testing *t, const bson_t *settings); // Takes the stored settings. Does not yield.
void recorders_register(struct request *r);                         // Call it after recording a request. May yield.
// Registers the loss of an earlier process's records, if that process has left a file. May yield.
[[nodiscard]] bool recorders_note_predecessor(struct operation *op, struct testing *t, struct error *err);
// Returns an array in the operation's arena, or NULL after an error. Call it before asking for the records. May yield.
[[nodiscard]] const bson_t *recorders_list(struct operation *op, struct router *rt, struct error *err);
// Notes the routers that have not answered. Does not yield.
void recorders_check(struct report_draft *x, const bson_t *recorders);
// Removes the entries that a cleared report has dealt with. Logs a failure. May yield.
void recorders_clear(struct operation *op, struct router *rt, const struct report_draft *x, const bson_t *recorders);

// inspect.c: questions about a collection. These functions may yield, and allocate from the operation's arena.
// Runs a command in the database of `ns`. Destroys `body`. Returns NULL and sets *err on failure.
[[nodiscard]] const bson_t *command_on(struct operation *op, struct router *rt, const char *ns, bson_t *body,
                                       struct error *err);
// Returns the entry of listCollections, which is empty if the collection does not exist. Returns NULL on failure.
[[nodiscard]] const bson_t *collection_entry(struct operation *op, struct router *rt, const char *ns,
                                             struct error *err);
const bson_t *collection_indexes(struct operation *op, struct router *rt, const char *ns); // empty on failure
// Adds the unique indexes in an array of specifications to a record. Does not yield.
void note_unique_indexes(struct records *all, const char *ns, const bson_t *indexes);
// Returns whether a unique index leaves no ties in the order of a query. `c` may be NULL. Does not yield.
bool has_unique_order(const struct collection_record *c, const struct statement *s);
// Return a specification from an array, or an empty document if none matches. They do not yield.
const bson_t *index_named(struct arena *a, const bson_t *indexes, const char *name);
const bson_t *index_on(struct arena *a, const bson_t *indexes, const bson_t *pattern);
// Counts the _id values that occur more than once. Returns 0 on failure, and for a time series collection.
int64_t count_duplicate_ids(struct operation *op, struct router *rt, const char *ns);
enum reach statement_reach(const struct statement *s, const struct placement *p); // of a sharded collection
bool key_is_only_id(const struct shard_key *key);
// Returns whether equal _id values can be on different shards. `routing` is NULL if the collation is not known.
bool ids_may_repeat(const struct shard_key *key, const struct routing *routing);

// findings.c: the wording of findings. The descriptions are allocated from the arena.
struct finding describe_broadcast(struct arena *a, const struct statement *s, const bson_t *shape,
                                  const struct shard_key *key);
struct finding describe_key_update(struct arena *a, const struct statement *s, const bson_t *shape, const char *path);
struct finding describe_paging(struct arena *a, const struct statement *s, const bson_t *shape);
struct finding describe_unique_conflict(struct arena *a, const char *ns, const bson_t *index, const bson_t *key,
                                        bool index_fails);
struct finding describe_duplicate_ids(struct arena *a, const char *ns, const bson_t *key);
// Records the finding and fails with it, if the setting `reject` contains its kind and the request is not exempt.
[[nodiscard]] bool finding_enforce(const struct request *r, const struct finding *description, struct error *err);

// rejections.c
// The cause, the explanation and the remedy of a rejection that router_limits.c also finds.
#define KEY_INDEX_REJECTION                                                                                            \
  "drop-key-index", "The index that supports the shard key cannot be dropped or hidden.",                              \
      "Declare the index of the shard key in the application's schema, so that it is kept."
// Describes an error that occurs only on sharded collections. `noted` is the result of rejections_take(). Returns false
// for any other error. The caller fills in the namespace, the command, the method and the shape.
bool describe_rejection(const struct request *r, int32_t code, unsigned noted, struct finding *out);

// router_limits.c
// Records a finished request if only a router rejects it. The request may have no command. `is_recorded` is the result
// of recorder_record(), or false if that was not called. Recording must be on. May yield.
void router_limits_observe(struct request *r, const bson_t *reply, const struct error *err, unsigned rejections,
                           bool is_recorded);

// recorder.c
// Returns false if it has recorded nothing, and the request repeats no recorded one. May yield.
bool recorder_record(struct request *r, const bson_t *reply, const struct error *err, unsigned rejections);
[[nodiscard]] bool recorder_enforce(struct request *r, struct error *err); // applies the setting `reject`
// Searches collections for duplicate _id values before they are emptied, and starts their next generation. `scope` is a
// namespace, a database, or NULL for all collections. May yield.
void recorder_before_emptying(struct request *r, const char *scope);

// secondaries.c
void secondaries_observe(struct request *r, const bson_t *reply); // Logs a successful request. May yield.

// field_samples.c
void sample_document(struct records *all, struct collection_record *c, const bson_t *doc);
void sample_update(struct records *all, struct collection_record *c, const struct statement *s, const bson_t *shape);
// The judgements of a field return false if `f` is NULL or if there are too few samples.
bool field_is_monotonic(const struct collection_record *c, const struct field_record *f);
bool field_has_few_values(const struct collection_record *c, const struct field_record *f);

// transactions.c
void transaction_note_statement(const struct request *r);
// Notes that a statement of a transaction has written `n` documents of a sharded collection.
void transaction_note_write(const struct request *r, const struct statement *s, const struct shard_key *key, int64_t n);
[[nodiscard]] bool transaction_enforce(const struct request *r, const struct statement *s, const struct shard_key *key,
                                       struct error *err);
// Remembers a collection that a rule must shard (`created`) or spread when the transaction has committed.
void transaction_defer(const struct request *r, const char *ns, bool created);
void transaction_note_creation(const struct request *r); // a rule has created a collection on its behalf
bool transaction_creates(const struct request *r, const char *ns);
// Forgets a transaction that has ended. After a commit it calls `resume` for each deferred collection, which may yield.
void transaction_note_end(struct request *r, const struct error *err,
                          void (*resume)(struct request *r, const char *ns, bool created));
bool transactions_are_open(struct testing *t);
void observed_transaction_free(void *transaction);

// patterns.c
bool is_temporary_of_out(const char *ns);           // the collection in which $out collects its documents
bool is_gridfs(const char *ns, const char *suffix); // `suffix` is ".files" or ".chunks"
// Returns the pattern of the first entry of an array of rules that matches, or NULL. The result points into `rules`.
const char *first_matching_pattern(const bson_t *rules, const char *ns);
bool rule_leaves_unsharded(const struct testing *t, const char *ns); // the first rule that matches has the key `false`
// Returns the key of the first rule that matches, or NULL. Sets *is_default if the rule is shardAll.
const bson_t *rule_for(struct arena *a, const struct testing *t, const char *ns, bool *is_default);

// key_index.c
const char *default_index_name(struct arena *a, const bson_t *key);
[[nodiscard]] bool key_index_create(struct request *r, const char *ns, const bson_t *key, const char *name,
                                    struct error *err);
// Returns whether the specifications define an index on exactly the key, with an option or with another name.
bool key_index_is_redefined(struct arena *a, const bson_t *indexes, const bson_t *key);
// Replaces the plain index of the key in the request's collection with a substitute. May yield.
[[nodiscard]] bool key_index_make_room(struct request *r, const bson_t *key, struct error *err);
void key_index_drop_substitute(struct request *r);                        // may yield
bool key_index_drop(struct request *r, const char *ns, const char *name); // may yield
// Notes that the application has requested these indexes, so that key_index_drop_added() keeps them. May yield.
void key_index_note_own(struct request *r, const char *ns, const bson_t *indexes);
// Drops the indexes that the default key has added to a collection which is now unsharded. May yield.
void key_index_drop_added(struct request *r, const struct placement *before);

// postponed.c: these functions do not yield.
void postponed_note_needless(struct testing *t, const char *ns); // a unique index has unsharded an empty collection
void postponed_note_needed(struct testing *t, const char *ns);   // a collection had documents before any unique index
// Returns whether a new collection should get the default key only at its first write, and remembers that.
bool postponed_begin(struct testing *t, const char *ns);
bool postponed_end(struct testing *t, const char *ns); // Returns whether the key was postponed.

// requested.c: both functions yield. The numbers are stored.
enum requested { REQUESTED_NOTHING = 0, REQUESTED_INDEX = 1, REQUESTED_KEY = 2 }; // the key includes its index
// Notes that the application has requested the default key, or its index, for an existing collection.
void requested_note(struct request *r, const char *ns, enum requested what);
enum requested requested_of(struct request *r, const struct placement *p); // of a sharded collection

// unshard.c: both functions yield.
// Refreshes the cache and looks up the placement. Another router may have sharded or unsharded the collection.
[[nodiscard]] bool current_placement(struct request *r, const char *ns, struct placement *p, struct error *err);
enum unshard_way {
  UNSHARD_UNNOTICED,  // the collection keeps its UUID and its snapshots if possible
  UNSHARD_FOR_NEW_USE // the next command replaces the collection or its key anyway
};
[[nodiscard]] bool unshard(struct request *r, const struct placement *p, enum unshard_way way, struct error *err);

// rules.c
[[nodiscard]] bool rules_admit(struct request *r, struct error *err);
// Records a failed command if it has requested a unique index that the collection's key forbids. Does nothing if
// rules_admit() has examined the command. May yield.
void rules_note_rejected_index(struct request *r);
void rules_finish(struct request *r, bool succeeded);
void rules_shard_existing(struct request *r, const char *ns); // records a finding if the collection prevents it

// spread.c
// Notes that up to `n` documents were added to a collection. Splits the collection and moves its chunks if it has a
// ranged key from a rule, lies on one shard, and has enough distinct key values. May yield.
void spread_after_write(struct request *r, const char *ns, int64_t n);
void spread_after_command(struct request *r); // does the same for the inserts and upserts of a command

// order.c
void order_admit(struct request *r);
void order_finish(struct request *r, bson_t *reply);

// between_tests.c
[[nodiscard]] bool run_end_survivors(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_reset(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_expire(struct request *r, bson_t *reply, struct error *err);

// report.c
[[nodiscard]] bool run_report(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_export_records(struct request *r, bson_t *reply, struct error *err);

#endif
