#include "deploy/cli/test/kinds.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/workload/finding_group.h"
#include "common/workload/names.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/reading.h"

const struct kind finding_kinds[] = {
    {"rejected", "A router rejects an operation", NULL, false, true, "Follow the finding's remedy."},
    {"retry-differs", "A retried transaction loses its write", NULL, false, false,
     "Load documents inside the callback."},
    {"outside-transaction", "A write is outside its transaction", NULL, false, false, "Pass the session."},
    {"parallel-in-transaction", "A transaction runs operations in parallel", NULL, false, false,
     "Await each operation, and do not read a cursor as a stream."},
    {"not-retried", "A fault reaches the application", NULL, false, true, "Use a retryable write or withTransaction."},
    {"duplicated-insert", "A retry can store an insert twice", NULL, false, false, "Let the driver generate _id.",
     .opt_in = true},
    {"stale-read", "A secondary can miss the client's write", NULL, false, false,
     "Read from the primary, or use one causal session for both.", .opt_in = true},
    {"duplicate-id", "Two documents have the same _id", NULL, false, true, "Generate globally unique values."},
    {"unique-index-conflict", "A unique index conflicts with the key", NULL, true, true,
     "Choose a key with which the index starts."},
    {"not-shardable", "A collection cannot be sharded", NULL, true, true, "Leave the collection unsharded."},
    {"shard-key-update", "An update changes the shard key", NULL, true, true, "Choose a key that does not change."},
    {"unstable-paging", "Paging can repeat or miss documents",
     "The query skips documents, but its order is not unique. Add _id as the last field of the sort.", false, true,
     "Add _id to the sort."},
    {"broadcast-write", "A write goes to every shard",
     "The filter does not restrict the shard key. Add the key, or the comment \"shardlet:allow\".", true, true,
     "Add the key to the filter."},
    {"cross-shard-transaction", "A transaction spans shards", NULL, true, true,
     "Give related documents the same key value."},
    {"broadcast-read", "A query goes to every shard",
     "The filter does not restrict the shard key. Add the key, or the comment \"shardlet:allow\".", true, true,
     "Add the key to the filter."},
    {"monotonic-key", "All inserts go to one shard", NULL, true, true, "Hash the key."},
    {"low-cardinality-key", "The key has too few values", NULL, true, true, "Add a field to the key."},
    {UNHANDLED_ERROR, "A database error reaches no handler", NULL, false, false,
     "Await or catch the promise, or handle the error where it ends the process, the thread or the task."},
    {0},
};

bool kind_occurs_on_plain_set(const struct kind *k) {
  static const char *const names[] = {"retry-differs", "outside-transaction", "parallel-in-transaction",
                                      "not-retried",   "stale-read",          UNHANDLED_ERROR};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    if (!strcmp(k->name, names[i])) return true;
  return false;
}

bool report_is_of_plain_set(const bson_t *reply) {
  return !strcmp(doc_str(reply, "topology", ""), "replicaSet");
}

const struct kind *kind_named(struct arena *a, const char *name) {
  for (const struct kind *k = finding_kinds; k->name; k++) {
    if (!strcmp(k->name, name)) return k;
  }
  return arena_memdup(a, &(struct kind){.name = name, .title = name}, sizeof(struct kind));
}

// Timing decides which operation fails first, so the operation counts only if the responsible code is unknown.
static const char *group_of_unhandled_error(struct arena *a, const bson_t *finding) {
  const char *code = doc_str(finding, "code", ""), *dot = strchr(doc_str(finding, "ns", ""), '.');
  if (!*code)
    code = arena_printf(a, "%s %s", collection_name_pattern(a, dot ? dot + 1 : ""), doc_str(finding, "command", ""));
  return arena_printf(a, UNHANDLED_ERROR " %s in %s: %s", doc_str(finding, "cause", ""), doc_str(finding, "scope", ""),
                      code);
}

const char *finding_group(struct arena *a, const bson_t *finding) {
  if (!strcmp(doc_str(finding, "kind", ""), UNHANDLED_ERROR)) return group_of_unhandled_error(a, finding);
  struct finding_subject subject = {.kind = doc_str(finding, "kind", ""),
                                    .ns = doc_str(finding, "ns", ""),
                                    .method = doc_str(finding, "method", ""),
                                    .cause = doc_str(finding, "cause", NULL),
                                    .scope = doc_str(finding, "scope", NULL),
                                    .shape = part_at(a, finding, "shape")};
  const char *group = finding_group_of(a, &subject);
  bson_t sort;
  return doc_doc(finding, "sort", &sort) ? arena_printf(a, "%s %s", group, shape_text(a, &sort)) : group;
}
