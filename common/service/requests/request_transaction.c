// Checks that a command is allowed in the transaction that its request names.
#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/known_fields.h"
#include "common/service/requests/request.h"

[[nodiscard]] static bool invalid(struct error *err, const char *why) {
  return error_set(err, ERR_InvalidOptions, "%s", why);
}

static bool level_allowed(const struct request *r) {
  return r->read_level == LEVEL_LOCAL || r->read_level == LEVEL_MAJORITY || r->read_level == LEVEL_SNAPSHOT;
}

[[nodiscard]] static bool reject_collection(const struct request *r, struct error *err) {
  return error_set(err, ERR_OperationNotSupportedInTransaction,
                   "Cannot run command against the '%s' collection in a transaction.", r->ns);
}

// Users' collections in `admin` are allowed.
[[nodiscard]] static bool check_place(const struct request *r, struct error *err) {
  if (!strcmp(r->db, "config") || !strcmp(r->db, "local"))
    return error_set(err, ERR_OperationNotSupportedInTransaction,
                     "Cannot run command against the %s database in a transaction.",
                     r->db[0] == 'c' ? "config" : "'local'");
  // A statement on another system collection is rejected later, because it aborts its transaction on MongoDB.
  bool reserved = r->coll && (!strcmp(r->coll, "system.views") || !strcmp(r->coll, "system.profile"));
  return !reserved || reject_collection(r, err);
}

[[nodiscard]] static bool check_command(const struct request *r, struct error *err) {
  const char *name = r->command->name;
  if (!strcmp(name, "count"))
    return error_set(err, ERR_OperationNotSupportedInTransaction,
                     "Cannot run 'count' in a multi-document transaction. Please see "
                     "http://dochub.mongodb.org/core/transaction-count for a recommended alternative.");
  if (!(r->command->flags & CMD_TRANSACTION))
    return error_set(err, ERR_OperationNotSupportedInTransaction, "Cannot run '%s' in a multi-document transaction.",
                     name);
  return !r->starts_transaction || strcmp(name, "killCursors") != 0 ||
         error_set(err, ERR_OperationNotSupportedInTransaction,
                   "Cannot run killCursors as the first operation in a multi-document transaction.");
}

bool request_is_parsed_in_transaction(const struct request *r, bool routes) {
  return r->autocommit_given && command_is(r->command, TRAIT_LATE_FIELD_CHECK) &&
         (routes || !strcmp(r->command->name, "distinct"));
}

bool request_check_statement(const struct request *r, struct error *err) {
  if (!r->autocommit_given) return true;
  if (r->coll && !strncmp(r->coll, "system.", 7)) return reject_collection(r, err);
  if (!strcmp(r->command->name, "findAndModify") && !known_fields_check_modify(r->body, err)) return false;
  if (doc_bool(r->body, "tailable", false)) return invalid(err, "A tailable cursor cannot be opened in a transaction");
  return !doc_bool(r->body, "explain", false) ||
         error_set(err, ERR_OperationNotSupportedInTransaction,
                   "Operation not permitted in transaction :: caused by :: Explain for the aggregate command cannot "
                   "run with a transaction");
}

bool request_check_transaction(const struct request *r, struct error *err) {
  unsigned flags = r->command->flags;
  if (!r->autocommit_given) {
    return !(flags & CMD_ENDS_TRANSACTION) || r->has_txn_number ||
           error_set(err, ERR_CommandFailed, "%s must be run within a transaction", r->command->name);
  }
  if (flags & CMD_ENDS_TRANSACTION) return true;
  if (!check_command(r, err) || !check_place(r, err)) return false;
  if (r->has_write_concern) return invalid(err, "writeConcern is not allowed within a multi-statement transaction");
  if (r->has_read_concern && !r->starts_transaction) {
    return invalid(err, "Only the first command in a transaction may specify a readConcern");
  }
  return level_allowed(r) || invalid(err, "The readConcern level must be either 'local' (default), 'majority' or "
                                          "'snapshot' in order to run in a transaction");
}
