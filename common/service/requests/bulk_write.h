// The part of bulkWrite that routers and members share. The command has statements for several collections. Consecutive
// statements of the same kind and namespace become an ordinary batch. The reply is a cursor with one row for each
// statement.
#ifndef SHARDLET_SERVICE_BULK_WRITE_H
#define SHARDLET_SERVICE_BULK_WRITE_H

#include "common/service/requests/command.h"

enum write_kind { WRITE_INSERT, WRITE_UPDATE, WRITE_DELETE };

const char *write_command_name(enum write_kind kind);     // "insert", "update", "delete"
const char *write_statements_field(enum write_kind kind); // "documents", "updates", "deletes"

struct bulk_op {
  enum write_kind kind;
  int64_t ns;            // the index of the namespace in nsInfo
  const bson_t *as_sent; // the statement as insert, update and delete take it
};

struct bulk {
  struct request *r;
  struct arena *arena; // the request's arena, which holds everything in this struct
  bool ordered, errors_only;
  const char **ns;           // the namespaces, in the order of nsInfo
  const bson_t **ns_options; // for each namespace, the fields of nsInfo that each batch repeats
  size_t n_ns;
  struct bulk_op *ops;
  size_t n;
  int64_t inserted, matched, modified, upserted, deleted, errors;
  const bson_t **rows;
  size_t n_rows;
};

[[nodiscard]] bool bulk_parse(struct request *r, struct bulk *out, struct error *err);
// Returns how many statements, starting at `from`, can be sent as one batch. Returns 0 if none remain, or if an error
// has ended the command.
size_t bulk_batch_length(const struct bulk *b, size_t from);
// Adds the results of such a batch. `reply` is the reply of an insert, update or delete.
void bulk_add_reply(struct bulk *b, size_t from, size_t n, const bson_t *reply);
// Records that a whole batch has failed. Its statements get error rows, so that the failure does not hide the results
// of other batches.
void bulk_add_failure(struct bulk *b, size_t from, size_t n, const struct error *why);
int64_t bulk_first_batch(const struct bulk *b); // Returns the number of rows that the client wants in the first batch.
void bulk_append_counts(const struct bulk *b, bson_t *reply);

// Explains the bulkWrite `explained` by calling `explain` for the equivalent insert, update or delete. Fails with
// InvalidLength unless it has exactly one statement. Yields if `explain` does.
[[nodiscard]] bool bulk_explain(struct request *r, const bson_t *explained,
                                bool (*explain)(struct request *r, bson_t *reply, struct error *err), bson_t *reply,
                                struct error *err);

#endif
