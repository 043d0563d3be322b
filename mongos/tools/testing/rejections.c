// Recognizes the errors that occur only on sharded collections, by their codes and by the causes in rejection.h.
#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/rejection.h"
#include "mongos/tools/testing/internal.h"

#define ARRAY_IN_KEY                                                                                                   \
  "array-in-key", "The shard key of a document cannot be an array, so the write failed.",                              \
      "Choose a shard key whose fields are never arrays."

static bool converts_to_capped(const struct request *r) {
  return is_command(r, "convertToCapped");
}

static bool renames_across_databases(const struct request *r) {
  return is_command(r, "renameCollection") && r->coll != NULL &&
         strncmp(r->coll, doc_str(r->body, "to", ""), strcspn(r->coll, ".") + 1) != 0;
}

static bool hides_key_index(const struct request *r) {
  bool is_default;
  return is_command(r, "collMod") && r->ns != NULL &&
         doc_bool(part_at(r->op->arena, r->body, "index"), "hidden", false) &&
         rule_for(r->op->arena, testing_of(r), r->ns, &is_default) != NULL;
}

static bool enables_profiler(const struct request *r) {
  return is_command(r, "profile") && doc_i64(r->body, "profile", 0) > 0;
}

// The first entry that matches applies.
static const struct restriction {
  int32_t code;
  unsigned noted;                           // 0 if the code, with `applies`, identifies the restriction
  bool (*applies)(const struct request *r); // may be NULL
  const char *cause, *explanation, *remedy;
} restrictions[] = {
    {ERR_InvalidOptions, REJECTION_MULTI_UPDATE_OF_KEY, NULL, "multi-update-of-key",
     "updateMany cannot change the shard key, so the update failed.",
     "Update the documents one at a time in a transaction, or choose a shard key that does not change."},
    {ERR_IllegalOperation, REJECTION_KEY_UPDATE_WITHOUT_RETRY, NULL, "key-update-without-retry",
     "An update can change the shard key only in a transaction or as a retryable write, so the update failed.",
     "Enable retryWrites, or use a transaction."},
    {ERR_InvalidOptions, REJECTION_KEY_UPDATE_IN_BATCH, NULL, "key-update-in-batch",
     "An update that moves a document to another shard must be the only statement of its batch, so it failed.",
     "Send the update by itself."},
    {ERR_DuplicateKey, REJECTION_KEY_UPDATE_DUPLICATE_ID, NULL, "key-update-duplicate-id",
     "The update moved a document to a shard that already has a document with the same _id, so it failed.",
     "Generate globally unique _id values."},
    {ERR_ShardKeyNotFound, REJECTION_UPSERT_WITHOUT_KEY, NULL, "upsert-without-key",
     "An updateMany with upsert needs an equality condition on the whole shard key, so it failed.",
     "Add the whole shard key to the filter."},
    {ERR_ShardKeyNotFound, 0, NULL, ARRAY_IN_KEY},
    {ERR_NotSingleValueField, REJECTION_ARRAY_IN_KEY, NULL, ARRAY_IN_KEY},
    {ERR_OperationNotSupportedInTransaction, REJECTION_DISTINCT_IN_TRANSACTION, NULL, "distinct-in-transaction",
     "A transaction cannot run distinct on a sharded collection.", "Use an aggregation with $group instead."},
    {ERR_BadValue, REJECTION_WHERE, NULL, "where-without-key",
     "A write of one document cannot use $where unless its filter has the shard key, so it failed.",
     "Add the shard key to the filter, or replace $where with $expr."},
    {ERR_NamespaceCannotBeSharded, 0, converts_to_capped, "capped", "A sharded collection cannot be capped.",
     "Use a TTL index, or leave the collection unsharded."},
    {ERR_NamespaceCannotBeSharded, 0, NULL, "out-to-sharded", "$out cannot replace a sharded collection.",
     "Use $merge, or leave the target collection unsharded."},
    {ERR_CommandFailed, 0, renames_across_databases, "rename-across-databases",
     "A sharded collection cannot be renamed into another database.",
     "Copy the documents with $merge, and drop the source."},
    {ERR_BadValue, 0, enables_profiler, "profiler", "A router has no profiler, so it accepts only the level 0.",
     "Use the command monitoring of the driver, or enable the profiler on each shard."},
    {ERR_CannotDropShardKeyIndex, 0, NULL, KEY_INDEX_REJECTION},
    {ERR_InvalidOptions, 0, hides_key_index, KEY_INDEX_REJECTION},
};

bool describe_rejection(const struct request *r, int32_t code, unsigned noted, struct finding *out) {
  for (const struct restriction *x = restrictions; x < restrictions + sizeof restrictions / sizeof *restrictions; x++) {
    if (x->code != code || (x->noted & ~noted) != 0 || (x->applies != NULL && !x->applies(r))) continue;
    *out = (struct finding){
        .kind = FINDING_REJECTED, .cause = x->cause, .explanation = x->explanation, .remedy = x->remedy};
    return true;
  }
  return false;
}
