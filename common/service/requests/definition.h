// The properties of a command that are the same in every daemon. commands.def lists them.
#ifndef SHARDLET_SERVICE_DEFINITION_H
#define SHARDLET_SERVICE_DEFINITION_H

enum command_traits {
  TRAIT_STABLE_API = 1 << 0,         // belongs to version 1 of the Stable API
  TRAIT_QUERIES = 1 << 1,            // searches documents without changing them; the default read concern applies
  TRAIT_WRITES_DOCUMENTS = 1 << 2,   // inserts, updates or deletes documents; can be a retryable write
  TRAIT_EXPRESSIONS = 1 << 3,        // can contain expressions, so its system variables must be bound
  TRAIT_SNAPSHOT_READS = 1 << 4,     // accepts the read concern "snapshot" outside a transaction
  TRAIT_MAY_WRITE = 1 << 5,          // is a read that accepts a write concern, because it can contain a write
  TRAIT_DEFAULT_TIME_LIMIT = 1 << 6, // is subject to the cluster parameter defaultMaxTimeMS
  TRAIT_LATE_FIELD_CHECK = 1 << 7,   // an invalid field aborts the router's transaction, as it does in MongoDB
  TRAIT_FOR_TESTS = 1 << 8,          // is hidden like an internal command, but authorized users can run it
};

// The counter of serverStatus, top and the profiler that a command is counted in.
enum command_counter {
  COUNTER_COMMAND,
  COUNTER_QUERY,
  COUNTER_GETMORE,
  COUNTER_INSERT,
  COUNTER_UPDATE,
  COUNTER_DELETE
};

// A list of fields is a string of words separated by spaces. A word is "name", "name:types", or "name:types!" for a
// required field. The word "*" allows other fields. The types are letters: o object, a array, s string, n number,
// b bool or number, B bool, l int64, u UUID, and c {batchSize}. A null value counts as absent unless the types include
// x. The handler checks the type of a field that has none here.
struct command_definition {
  const char *name;
  const char *alias; // a second spelling that explain accepts, or NULL
  unsigned traits;
  enum command_counter counter;
  const char *fields;           // the fields besides the generic ones; NULL allows any field
  const char *statements;       // the name of the array whose documents are checked too, or NULL
  const char *statement_fields; // the fields of those documents
  const char *unstable_fields;  // the fields that are outside the Stable API, or NULL
};

// Returns the definition of the command with this name. An internal or unknown command gets an empty definition.
const struct command_definition *command_definition_of(const char *name);

#endif
