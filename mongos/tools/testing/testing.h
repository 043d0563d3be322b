// Testing an application against sharding: shard key rules, the report, strict mode, and the commands for use between
// tests. README.md in this folder describes the design.
#ifndef SHARDLET_MONGOS_TESTING_H
#define SHARDLET_MONGOS_TESTING_H

#include "common/tools/tracker/settings.h"
#include "mongos/router.h"

struct placement;
struct resolved_view;

struct testing *testing_new(struct router *rt);
void testing_free(struct testing *t); // accepts NULL
// Reads the settings from the config servers and puts them into force.
[[nodiscard]] bool testing_load(struct operation *op, struct router *rt, struct error *err);

const struct testing_settings *testing_settings(const struct router *rt);
// Returns whether the cluster has shards, and none has more members than this. Returns false on failure. May yield.
bool shards_have_at_most(struct operation *op, struct router *rt, int64_t members);

// --- Hooks in the router. Each returns at once if the feature that it serves is off. ---

// Prepares a command after transactions_enter(). May yield and may replace r->body. Fails if the setting `reject`
// applies to the command.
[[nodiscard]] bool testing_admit(struct request *r, struct error *err);
// Records a command and completes its shard key rule, before transactions_leave(). Must be called for every request,
// whether or not it was admitted. May yield, and may reorder the documents in the reply.
void testing_finish(struct request *r, bson_t *reply, const struct error *err);
// Creates the collection of *p as a sharded collection if it does not exist and a rule matches it. Sets *changed if the
// caller must look up the placement again.
[[nodiscard]] bool testing_before_creation(struct operation *op, struct router *rt, const struct placement *p,
                                           bool *changed, struct error *err);
// Calls the handler of createIndexes or collMod. If it fails because of a rule's default key or of orphans, removes
// that obstacle and calls the handler again.
[[nodiscard]] bool testing_run_index_change(struct request *r,
                                            bool (*run)(struct request *r, bson_t *reply, struct error *err),
                                            bson_t *reply, struct error *err);
// Returns whether testing_before_creation() has created a collection for the request's transaction.
bool testing_created_for_transaction(const struct request *r);
// Returns whether the operation or an ancestor is applying a shard key rule, which blocks other requests. Never yields.
bool testing_holds_claim(const struct router *rt, const struct operation *op);
// Returns whether a rule's collection is stale for another reason than a migration. Never yields.
bool testing_excuses_stale(const struct request *r, const struct error *err);
// Notes that the request's namespace is a view. May yield. Fails if the setting `reject` applies to the resolved read.
[[nodiscard]] bool testing_note_view(struct request *r, const struct resolved_view *view, struct error *err);

extern const struct command router_testing_commands[];

#endif
