// Recognizes the requests that a router rejects although a replica set accepts them, and that recorder.c does not
// record. Their findings are optional (records.h), and they change no counter of the report.
//
// A command that members do not support either is not reported, because mongosh and drivers send such commands to
// detect features.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/known_fields.h"
#include "common/service/requests/rejection.h"
#include "common/tools/tracker/attempts.h"
#include "common/tools/tracker/lost_replies.h"
#include "common/service/aggregation/map_reduce.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_call.h"
#include "mongos/tools/testing/internal.h"
#include "mongos/transactions/transaction.h"

enum { MAX_NAME_BYTES = 255 };
enum { MIGRATION_EVENTS = 31123, MERGE_FIELD_MISSING = 51132, MERGE_FIELD_IS_ARRAY = 51185 };

#define ON_A_MEMBER "Send it to a member of each shard, or skip it if the reply to hello has msg: \"isdbgrid\"."
#define MEMBER_COMMAND "member-command", "Only a member of a replica set runs this command.", ON_A_MEMBER
#define SYSTEM_DATABASE                                                                                                \
  "system-database",                                                                                                   \
      "The config servers store the databases 'admin' and 'config', so a router forbids this command there.",          \
      "Keep the collection in an ordinary database."
#define SINGLE_MEMBER                                                                                                  \
  "single-member", "The request needs a secondary, but each shard of this cluster has only one member.",               \
      "Start the cluster with --members 3."
#define MERGE_WITHOUT_KEY                                                                                              \
  "merge-without-key", "$merge into a sharded collection needs a single value of the shard key in each document.",     \
      "Add the shard key to the documents before $merge, or leave the target collection unsharded."

static bool is_compact(const struct request *r, const bson_t *reply) {
  return is_command(r, "compact");
}

static bool writes_admin_and_others(const struct request *r, const bson_t *reply) {
  return r->transaction != NULL && !transaction_can_commit(r->transaction, NULL);
}

static bool is_commit(const struct request *r, const bson_t *reply) {
  return is_command(r, "commitTransaction");
}

// Without `on`, a replica set matches the documents by _id alone.
static bool merges_by_key(const struct request *r, const bson_t *reply) {
  bson_iter_t stage;
  if (!is_command(r, "aggregate") || strstr(doc_str(reply, "errmsg", ""), "'_id'") != NULL) return false;
  for (bson_iter_t it = doc_iter(part_at(r->op->arena, r->body, "pipeline")); bson_iter_next(&it);) {
    if (!first_field(&it, &stage) || strcmp(bson_iter_key(&stage), "$merge") != 0) continue;
    const bson_t *spec = ITER_DOC(&stage);
    return !doc_has(spec, "on");
  }
  return false;
}

static bool hides_index_of_sharded(const struct request *r, const bson_t *reply) {
  if (!is_command(r, "collMod") || r->ns == NULL) return false;
  const struct routing *routing = routing_cache_peek(router_of(r)->cache, r->ns);
  return routing != NULL && routing->tracked && doc_bool(part_at(r->op->arena, r->body, "index"), "hidden", false);
}

// Like the next function, this one may yield.
static bool lacks_secondary(const struct request *r, const bson_t *reply) {
  return r->read_mode == READ_SECONDARY && shards_have_at_most(r->op, router_of(r), 1);
}

static bool lacks_acknowledgers(const struct request *r, const bson_t *reply) {
  enum { USUAL_MEMBERS = 3 };
  int64_t w = r->has_write_concern ? doc_i64(&r->write_concern, "w", 0) : 0;
  return w > 1 && w <= USUAL_MEMBERS && shards_have_at_most(r->op, router_of(r), 1);
}

// The first entry that matches applies.
static const struct limit {
  int32_t code;
  unsigned noted;                                                // 0 if the code, with `applies`, identifies the limit
  bool (*applies)(const struct request *r, const bson_t *reply); // may be NULL
  const char *cause, *explanation, *remedy;
} limits[] = {
    {ERR_IllegalOperation, REJECTION_LOCAL_DATABASE, NULL, "local-database",
     "Each member has its own database 'local', so a router does not serve it.",
     "Use a change stream instead of the oplog, and keep other data in an ordinary database."},
    {ERR_IllegalOperation, REJECTION_SYSTEM_DATABASE, NULL, SYSTEM_DATABASE},
    {ERR_InvalidOptions, REJECTION_SYSTEM_DATABASE, NULL, SYSTEM_DATABASE},
    {ERR_OperationNotSupportedInTransaction, 0, writes_admin_and_others, "admin-in-transaction",
     "A transaction writes both to 'admin' and to another database. MongoDB allows that, but shardlet's router does "
     "not.",
     "Keep the collection in an ordinary database."},
    {ERR_OperationNotSupportedInTransaction, 0, is_commit, "create-in-transaction",
     "A transaction that writes on several shards cannot create a collection.",
     "Create the collection before the transaction."},
    {ERR_InvalidOptions, REJECTION_TRANSACTION_READ_PREFERENCE, NULL, "read-preference-in-transaction",
     "A transaction must read from the primary.", "Give the transaction the read preference primary."},
    {ERR_NamespaceNotFound, REJECTION_TARGET_DATABASE, NULL, "merge-without-database",
     "In a sharded cluster, $merge does not create the database of its target.",
     "Create the target collection before the aggregation."},
    {MERGE_FIELD_MISSING, 0, merges_by_key, MERGE_WITHOUT_KEY},
    {MERGE_FIELD_IS_ARRAY, 0, merges_by_key, MERGE_WITHOUT_KEY},
    {MAP_REDUCE_TARGET_KEY, 0, NULL, "map-reduce-target",
     "mapReduce can write to a sharded collection only if its key is _id.",
     "Leave the target collection unsharded, or shard it by _id."},
    {MIGRATION_EVENTS, 0, NULL, "migration-events", "A change stream on a router cannot show the events of migrations.",
     "Remove the option showMigrationEvents."},
    {ERR_InvalidOptions, REJECTION_USER_WRITE_CONCERN, NULL, "user-write-concern",
     "A router changes users and roles only with the write concern 1 or \"majority\".", "Use w: \"majority\"."},
    {ERR_BadValue, REJECTION_RANGE_OF_OTHER_KEY, NULL, "range-of-other-key",
     "A router measures a range of a sharded collection only by its shard key.",
     "Use the shard key as keyPattern, or sum $bsonSize in an aggregation."},
    {ERR_FailPointSetFailed, REJECTION_MEMBER_FAIL_POINT, NULL, "member-fail-point",
     "Only a member of a replica set has this fail point.", ON_A_MEMBER},
    {ERR_FailedToSatisfyReadPreference, 0, lacks_secondary, SINGLE_MEMBER},
    {ERR_UnsatisfiableWriteConcern, 0, lacks_acknowledgers, SINGLE_MEMBER},
    {ERR_CommandNotSupported, 0, is_compact, MEMBER_COMMAND},
    {ERR_InvalidOptions, 0, hides_index_of_sharded, KEY_INDEX_REJECTION},
};

static void describe_limit(const struct limit *x, struct finding *out) {
  *out =
      (struct finding){.kind = FINDING_REJECTED, .cause = x->cause, .explanation = x->explanation, .remedy = x->remedy};
}

static bool find_limit(const struct request *r, const bson_t *reply, int32_t code, unsigned noted,
                       struct finding *out) {
  for (const struct limit *x = limits; x < limits + sizeof limits / sizeof *limits; x++) {
    if (x->code != code || (x->noted & ~noted) != 0 || (x->applies != NULL && !x->applies(r, reply))) continue;
    describe_limit(x, out);
    return true;
  }
  return false;
}

// A hook reports no line for a commit, so the transaction's start represents it.
static void note(const struct request *r, struct finding *f) {
  const struct attempt *committed = is_command(r, "commitTransaction") ? current_attempt(r) : NULL;
  struct finding subject = describe_request(r, FINDING_REJECTED);
  struct origin origin = committed != NULL ? committed->victim.origin : origin_of_any_call(r);
  f->ns = is_command(r, "renameCollection") && r->coll != NULL                ? r->coll
          : r->command->flags & CMD_ADMIN_ONLY && !is_command(r, "bulkWrite") ? r->db
                                                                              : subject.ns;
  f->command = subject.command;
  f->method = subject.method;
  if (f->shape == NULL) f->shape = subject.shape;
  if (strlen(f->ns) <= MAX_NAME_BYTES) finding_note_optional(r, &origin, f);
}

// --- commands and parameters of members ---

// A suite polls its own server with these commands until it has initiated the set. A member would reject them too.
static bool precedes_initiation(const struct request *r) {
  return getenv(STAND_IN_VARIABLE) != NULL && testing_of(r)->member_host == NULL &&
         strncmp(r->name, "replSet", strlen("replSet")) == 0;
}

// The request has not passed access control, so no text of the client's choice may distinguish its findings.
static void note_member_command(const struct request *r) {
  const char *name = command_definition_of(r->name)->name;
  struct finding f;
  if (name[0] == '\0' || precedes_initiation(r)) return;
  sites_read(process_tracker->sites);
  struct origin origin = origin_of_any_call(r);
  describe_limit(&(struct limit){0, 0, NULL, MEMBER_COMMAND}, &f);
  f.ns = "admin";
  f.command = f.method = name;
  f.shape = arena_bson(r->op->arena);
  finding_note_optional(r, &origin, &f);
}

static bool is_known_parameter(struct request *r, const char *name, bool to_router) {
  const bson_t *reply;
  struct error ignored;
  bson_t *body = ARENA_BCON(r->op->arena, "getParameter", BCON_INT32(1), BCON_UTF8(name), BCON_INT32(1));
  if (to_router)
    return dispatch_local(router_of(r)->dispatcher, r->op, "admin", body, arena_bson(r->op->arena), &ignored);
  return config_call(r->op, router_of(r), "admin", body, true, &reply, &ignored);
}

// A config server has the parameters of any member. Yields.
static void note_member_parameter(struct request *r) {
  bson_iter_t it = r->first;
  while (bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    if (known_field_is_generic(name) || is_known_parameter(r, name, true)) continue;
    if (!is_known_parameter(r, name, false)) return;
    struct finding f;
    bson_t *shape = arena_bson(r->op->arena);
    describe_limit(&(struct limit){0, 0, NULL, "member-parameter", "Only a member of a replica set has this parameter.",
                                   ON_A_MEMBER},
                   &f);
    BSON_APPEND_UTF8(shape, name, "?");
    f.shape = shape;
    note(r, &f);
    return;
  }
}

void router_limits_observe(struct request *r, const bson_t *reply, const struct error *err, unsigned rejections,
                           bool is_recorded) {
  if (r->command == NULL) {
    if (r->name != NULL && err->code == ERR_CommandNotFound && client_is_application(r)) note_member_command(r);
    return;
  }
  if (!is_from_application(r)) return;
  if (err == NULL && is_command(r, "replSetGetStatus") && !doc_bool(reply, "ok", true)) note_member_command(r);
  int32_t code = first_error_code(reply, err);
  if (code == 0) code = (int32_t)doc_i64(reply, "code", 0); // of a command that went to several shards
  struct finding f;
  if (code == 0) return;
  if (describe_rejection(r, code, rejections, &f)) {
    // The commands for administrators have the same codes for their own errors.
    if (!is_recorded && (is_command(r, "aggregate") || is_command(r, "profile"))) note(r, &f);
  } else if (find_limit(r, reply, code, rejections, &f)) {
    note(r, &f);
  } else if (code == ERR_InvalidOptions && (is_command(r, "setParameter") || is_command(r, "getParameter"))) {
    note_member_parameter(r);
  } else if (code == ERR_CannotCreateIndex || code == ERR_InvalidOptions) {
    rules_note_rejected_index(r);
  }
}
