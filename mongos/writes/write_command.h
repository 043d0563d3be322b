// The router's representation of insert, update and delete. It keeps the statements as raw bytes, and collects their
// results.
#ifndef SHARDLET_MONGOS_WRITE_COMMAND_H
#define SHARDLET_MONGOS_WRITE_COMMAND_H

#include "common/service/requests/bulk_write.h"
#include "mongos/routing/placement.h"
#include "mongos/writes/write_batch.h"

struct write_statement {
  const uint8_t *data; // the document inserted, or {q, u, ...}, or {q, limit}
  uint32_t len;
  int32_t stmt_id;
};

struct write_command {
  enum write_kind kind;
  const char *db, *coll, *ns;
  bool ordered;
  bool creates; // an insert or an upsert is among the statements
  bool alone;   // the client's command has only one statement
  bool follows; // earlier statements of the client's bulkWrite have run
  struct write_statement *statements;
  size_t n;
  const bson_t *base; // the command without its statements, which every child batch repeats
};

struct write_error {
  size_t index;
  struct error error;
  bson_t *causes; // an array if shards have rejected the statement for different reasons; otherwise NULL
};

struct write_concern_error {
  const char *shard;
  int32_t code;
  const bson_t *doc;
};

// The combined result of all child batches. Its lists are allocated in `arena`.
struct write_result {
  struct arena *arena;
  int64_t n, n_modified;
  struct upserted_document {
    size_t index;
    bson_value_t id;
  } *upserted;
  size_t n_upserted, cap_upserted;
  struct write_error *errors;
  size_t n_errors, cap_errors;
  struct map *error_places; // statement -> its index in `errors`
  struct write_concern_error *concern_errors;
  size_t n_concern_errors, cap_concern_errors;
  int32_t *retried;
  size_t n_retried, cap_retried;
};

// Reads a client's command in either form (array or kind-1 section).
[[nodiscard]] bool write_command_parse(struct request *r, enum write_kind kind, struct write_command *out,
                                       struct error *err);

// Routes and executes the statements. Returns false if the command has failed as a whole, in which case *out must not
// be reported.
[[nodiscard]] bool write_execute(struct request *r, const struct write_command *w, struct write_result *out,
                                 struct error *err);

// Returns true if the error fails the whole command, even if some statements were executed. The client of a retryable
// write learns their outcome from its retry, and the client of a killed operation is not waiting for it.
bool write_ends_command(const struct request *r, const struct error *err);

void write_result_init(struct write_result *x, struct arena *a);
// Records a statement's error. If another shard has already reported an error for it, the two are combined unless they
// are equal.
void write_result_error(struct write_result *x, size_t index, const struct error *err);
// Adds a child's successful reply. `ops` has the index in the client's command of each of the child's statements.
void write_result_add(struct write_result *x, const bson_t *reply, const size_t *ops, size_t n_ops, const char *shard);
// Appends the children's writeConcernError, if there is any.
void write_result_append_concern_error(const struct write_result *x, bson_t *reply);
// Takes over the write concern errors of another result in the same arena.
void write_result_take_concern_errors(struct write_result *x, const struct write_result *from);
// Appends the fields of the client's reply in their usual order, without `ok`.
void write_result_append(struct write_result *x, enum write_kind kind, bool ordered, bson_t *reply);

#endif
