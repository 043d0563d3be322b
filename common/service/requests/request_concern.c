// Validates readConcern, writeConcern and $readPreference, which every command may carry. The code that executes the
// command enforces them.
#include <string.h>

#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/service/requests/request.h"

enum {
  NOT_A_RETRYABLE_WRITE_COMMAND = 50768, // error codes
  MOST_MEMBERS = 50,                     // the largest valid w
};

[[nodiscard]] static bool wrong_type(struct error *err, const char *field, const char *expected) {
  return error_set(err, ERR_TypeMismatch, "BSON field '%s' is the wrong type, expected type '%s'", field, expected);
}

// Rejects an unknown field of a concern, because a successful reply would imply a guarantee that was not provided.
[[nodiscard]] static bool unknown_field(struct error *err, const char *where, const char *field) {
  return error_set(err, ERR_IDLUnknownField, "BSON field '%s.%s' is an unknown field.", where, field);
}

// --- read concern ---

[[nodiscard]] static bool check_times(const struct request *r, struct error *err) {
  if (r->after_cluster_time && r->at_cluster_time) {
    return error_set(err, ERR_InvalidOptions,
                     "Specifying a timestamp for readConcern snapshot in a causally consistent session is not allowed");
  }
  if (r->at_cluster_time && r->read_level != LEVEL_SNAPSHOT) {
    return error_set(err, ERR_InvalidOptions, "atClusterTime field can be set only if level is equal to snapshot");
  }
  if (!r->after_cluster_time || r->read_level == LEVEL_LOCAL || r->read_level == LEVEL_MAJORITY ||
      r->read_level == LEVEL_SNAPSHOT) {
    return true;
  }
  return error_set(err, ERR_InvalidOptions,
                   "afterClusterTime field can be set only if level is equal to majority, local, or snapshot");
}

[[nodiscard]] static bool take_level(struct request *r, const bson_iter_t *it, struct error *err) {
  static const char *const names[] = {"local", "available", "majority", "linearizable", "snapshot"};
  if (!BSON_ITER_HOLDS_UTF8(it)) return wrong_type(err, "readConcern.level", "string");
  const char *name = bson_iter_utf8(it, NULL);
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    if (strcmp(name, names[i]) != 0) continue;
    r->read_level = (enum read_level)i;
    return true;
  }
  return error_set(err, ERR_BadValue, "Enumeration value '%s' for field 'readConcern.level' is not a valid value.",
                   name);
}

[[nodiscard]] static bool take_time(const bson_iter_t *it, const char *field, uint64_t *out, struct error *err) {
  if (!BSON_ITER_HOLDS_TIMESTAMP(it)) return wrong_type(err, field, "timestamp");
  *out = iter_timestamp(it);
  return *out || error_set(err, ERR_InvalidOptions, "%s cannot be a null timestamp", bson_iter_key(it));
}

bool request_take_read_concern(struct request *r, const bson_t *concern, struct error *err) {
  bson_iter_t it;
  if (!bson_iter_init(&it, concern)) return true;
  while (bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    if (!strcmp(name, "level")) {
      if (!take_level(r, &it, err)) return false;
      r->has_read_level = true;
    } else if (!strcmp(name, "afterClusterTime")) {
      if (!take_time(&it, "readConcern.afterClusterTime", &r->after_cluster_time, err)) return false;
    } else if (!strcmp(name, "atClusterTime")) {
      if (!take_time(&it, "readConcern.atClusterTime", &r->at_cluster_time, err)) return false;
    } else if (!strcmp(name, "$_guess")) {
      // The guess does not apply to nested commands, such as the reads of a $lookup.
      r->time_is_guess = r->conn && bson_iter_as_bool(&it);
    } else if (!strcmp(name, "afterOpTime")) {
      return error_set(err, ERR_InvalidOptions, "readConcern.afterOpTime is not supported: use afterClusterTime");
    } else if (strcmp(name, "provenance") != 0) {
      return unknown_field(err, "readConcern", name);
    }
  }
  return check_times(r, err);
}

static bool only_reads(const struct command *c) {
  return c->flags & CMD_READ && !(c->flags & CMD_WRITE) && !command_is(c, TRAIT_MAY_WRITE);
}

bool request_check_concerns(const struct request *r, struct error *err) {
  static const char *const levels[] = {"local", "available", "majority", "linearizable", "snapshot"};
  if (r->command->flags & CMD_INTERNAL) return true;
  if (r->has_txn_number && !r->autocommit_given && !command_is(r->command, TRAIT_WRITES_DOCUMENTS)) {
    return error_set(err, NOT_A_RETRYABLE_WRITE_COMMAND,
                     "txnNumber may only be provided for multi-document transactions and retryable write commands. "
                     "autocommit:false was not provided, and %s is not a retryable write command.",
                     r->command->name);
  }
  if (r->has_write_concern && only_reads(r->command))
    return error_set(err, ERR_InvalidOptions, "Command %s does not support writeConcern", r->command->name);
  if (r->autocommit_given || r->read_level == LEVEL_LOCAL) return true;
  if (r->read_level == LEVEL_SNAPSHOT && !(r->command->flags & CMD_WRITE) &&
      !command_is(r->command, TRAIT_SNAPSHOT_READS))
    return error_set(
        err, ERR_InvalidOptions,
        "Command %s does not support { readConcern: { level: \"snapshot\" } } :: caused by :: read concern "
        "snapshot not supported",
        r->command->name);
  if (!(r->command->flags & CMD_WRITE)) return true;
  return error_set(err, ERR_InvalidOptions,
                   "Command %s does not support { readConcern: { level: \"%s\" } } :: caused by :: read concern not "
                   "supported",
                   r->command->name, levels[r->read_level]);
}

// --- write concern ---

[[nodiscard]] static bool check_w(const bson_iter_t *it, struct error *err) {
  bson_iter_t tag;
  if (BSON_ITER_HOLDS_UTF8(it)) return true;
  if (iter_is_number(it)) {
    int64_t n = iter_i64(it);
    if (n >= 0 && n <= MOST_MEMBERS) return true;
    return error_set(err, ERR_FailedToParse, "w has to be a non-negative number and not greater than %d; found: %lld",
                     MOST_MEMBERS, (long long)n);
  }
  if (!BSON_ITER_HOLDS_DOCUMENT(it) || !bson_iter_recurse(it, &tag))
    return error_set(err, ERR_FailedToParse, "w has to be a number, string, or object");
  bool any = false;
  for (; bson_iter_next(&tag); any = true) {
    if (!iter_is_number(&tag))
      return error_set(err, ERR_FailedToParse, "tags must be a single level document with only number values");
  }
  return any || error_set(err, ERR_FailedToParse, "tagged write concern requires tags");
}

[[nodiscard]] static bool check_timeout(const bson_iter_t *it, struct error *err) {
  if (!iter_is_number(it)) return wrong_type(err, "writeConcern.wtimeout", "long");
  return iter_i64(it) <= INT32_MAX || error_set(err, ERR_FailedToParse, "wtimeout must be a 32-bit integer");
}

[[nodiscard]] static bool take_flag(const bson_iter_t *it, const char *field, bool *flag, struct error *err) {
  if (!BSON_ITER_HOLDS_BOOL(it) && !iter_is_number(it)) return wrong_type(err, field, "bool");
  bson_iter_t copy = *it;
  *flag = value_truthy(bson_iter_value(&copy));
  return true;
}

// Returns true for the legacy fields that MongoDB also ignores, and for the provenance that routers add.
static bool is_ignored(const char *field) {
  return STRING_IS_ONE_OF(field, "wElectionId", "wOpTime", "getLastError", "provenance");
}

bool request_check_write_concern(const bson_t *concern, struct error *err) {
  bool fsync = false, journal = false, ok = true;
  bson_iter_t it;
  if (!bson_iter_init(&it, concern)) return true;
  while (ok && bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    if (!strcmp(name, "w"))
      ok = check_w(&it, err);
    else if (!strcmp(name, "wtimeout"))
      ok = check_timeout(&it, err);
    else if (!strcmp(name, "j"))
      ok = take_flag(&it, "writeConcern.j", &journal, err);
    else if (!strcmp(name, "fsync"))
      ok = take_flag(&it, "writeConcern.fsync", &fsync, err);
    else
      ok = is_ignored(name) || unknown_field(err, "writeConcern", name);
  }
  if (ok && fsync && journal) return error_set(err, ERR_FailedToParse, "fsync and j options cannot be used together");
  return ok;
}
