// bulkWrite, as far as it is the same on routers and members: statements for several collections in one command. Runs
// of the same kind and namespace become ordinary batches; the answer is a cursor of one row a statement.
#ifndef SHARDLET_SERVICE_BULK_WRITE_H
#define SHARDLET_SERVICE_BULK_WRITE_H

#include "common/service/requests/command.h"

enum write_kind { WRITE_INSERT, WRITE_UPDATE, WRITE_DELETE };

const char *write_command_name(enum write_kind kind);     // "insert", "update", "delete"
const char *write_statements_field(enum write_kind kind); // "documents", "updates", "deletes"

struct bulk_op {
  enum write_kind kind;
  int64_t ns;            // number in nsInfo
  const bson_t *as_sent; // the statement as insert, update and delete take it
};

struct bulk {
  struct request *r;
  struct arena *arena; // the request's, of all that is here
  bool ordered, errors_only;
  const char **ns;           // by number
  const bson_t **ns_options; // by number: the fields of nsInfo that each batch repeats
  size_t n_ns;
  struct bulk_op *ops;
  size_t n;
  int64_t inserted, matched, modified, upserted, deleted, errors;
  const bson_t **rows;
  size_t n_rows;
};

bool bulk_parse(struct request *r, struct bulk *out, struct error *err);
// How many statements from here can go as one batch. 0: there are no more, or an error has ended it.
size_t bulk_batch_length(const struct bulk *b, size_t from);
// Takes over the reply to such a batch, which is that of insert, update or delete.
void bulk_add_reply(struct bulk *b, size_t from, size_t n, const bson_t *reply);
// A batch failed as a whole. invariant: what other batches did is not hidden behind that.
void bulk_add_failure(struct bulk *b, size_t from, size_t n, const struct error *why);
int64_t bulk_first_batch(const struct bulk *b); // how many rows the client asks for
void bulk_append_counts(const struct bulk *b, bson_t *reply);

// Explains the bulkWrite `explained` by calling `explain` for the equivalent insert, update or delete. Fails with
// InvalidLength unless it has exactly one statement. Yields if `explain` does.
bool bulk_explain(struct request *r, const bson_t *explained,
                  bool (*explain)(struct request *r, bson_t *reply, struct error *err), bson_t *reply,
                  struct error *err);

#endif
