// Commands and their dispatch.
//
// A command consists of its definition in commands.def, which all daemons share, and a handler that each daemon
// registers in a table of struct command. The dispatcher parses the request, makes the checks that the definition and
// the flags require, calls the handler, and completes the reply. Handlers, dispatch() and dispatch_local() may yield.
#ifndef SHARDLET_SERVICE_COMMAND_H
#define SHARDLET_SERVICE_COMMAND_H

#include "common/net/loop/operation.h"
#include "common/net/remote/read_preference.h"
#include "common/net/security/user.h"
#include "common/net/server/server.h"
#include "common/service/requests/definition.h"
#include "proto/message.h"

enum command_flags {
  CMD_READ = 1,       // may run on a secondary when the read preference allows it
  CMD_WRITE = 2,      // needs a primary
  CMD_ADMIN_ONLY = 4, // runs only on the admin database; otherwise Unauthorized (13)
  CMD_ANY_STATE = 8,  // also runs before replSetInitiate, in RECOVERING and during shutdown
  CMD_NO_METRICS = 16,
  CMD_INTERNAL = 32,     // is used between daemons and omitted from listCommands
  CMD_VERSIONED = 64,    // carries shardVersion or databaseVersion, which the handler checks through the node's hooks
  CMD_OP_QUERY = 128,    // allowed in an OP_QUERY
  CMD_TRANSACTION = 256, // may run in a transaction; otherwise OperationNotSupportedInTransaction (263)
  CMD_ENDS_TRANSACTION = 512, // commits, prepares or aborts a transaction
  CMD_SECRET = 1 << 15,       // carries a password or a proof of one, which only request.sent contains
};

enum read_level { LEVEL_LOCAL, LEVEL_AVAILABLE, LEVEL_MAJORITY, LEVEL_LINEARIZABLE, LEVEL_SNAPSHOT };

#define SHARD_KEY_CHANGED_FIELD "$_shardKeyChanged"

enum { REQUEST_SHARDS = 32, REQUEST_PLANS = 160 };

// A parsed command with its generic arguments. All pointers refer to the message or to the operation's arena.
struct request {
  // Views of generic arguments. Each is valid only if its has_ flag below is set.
  bson_t lsid_doc, read_preference, write_concern, shard_version, database_version;

  struct operation *op;
  void *daemon;            // the server's context, such as a struct node or a struct router
  struct connection *conn; // NULL if the daemon has issued the command itself
  const struct message *message;
  const struct command *command;
  const bson_t *body; // the section of kind 0
  const char *name;   // the command's name as the client sent it
  const char *db;
  const char *coll;  // the first field's value when it is a string, else NULL
  bson_iter_t first; // the first field itself
  const char *ns;    // "db.coll" when coll is set, else NULL

  struct guard *guard;          // guard.h; NULL if the daemon has issued the command itself
  const struct user_name *user; // the user, also if a router has forwarded the command; NULL = none
  const bson_t *sent;           // the body including its secrets; never log or display it

  bool has_lsid, has_txn_number, has_read_preference, has_read_concern, has_write_concern;
  bool has_shard_version, has_database_version;
  bool has_api_field;      // has apiVersion, apiStrict or apiDeprecationErrors, which the dispatcher checks
  bool autocommit_given;   // belongs to a transaction; set only if the command's flags allow that
  bool starts_transaction; // starts that transaction
  uint8_t lsid[16];
  int64_t txn_number;
  enum read_mode read_mode;
  bool needs_confirmed_primary; // a primary has admitted it, and has not yet confirmed its role for the read concern
  enum read_level read_level;
  bool has_read_level;                          // the request specifies the level
  uint64_t after_cluster_time, at_cluster_time; // 0 = none
  bool time_is_guess;    // the router assumes that at_cluster_time is current; a shard with a later write rejects it
  int64_t max_time_ms;   // 0 = none
  const bson_t *comment; // {comment: <any value>}; NULL = none
  struct transaction *transaction; // the daemon's own type, set by its admit hook; NULL outside a transaction
  struct view_sample *sample;      // a router's live view describes the request here; NULL while no page is open

  bool waited; // set by a handler that waited for new data on purpose, so that the command does not count as slow
  bool changed_shard_key;  // an update has changed a shard key value; a shard reports this in SHARD_KEY_CHANGED_FIELD
  uint64_t operation_time; // set by the handler, and reported as operationTime by the finish hook; 0 = unknown

  // Data for the slow command log, set by request_note_plan() and request_note_shard().
  char plans[REQUEST_PLANS];
  const void *shards[REQUEST_SHARDS];
  size_t n_shards; // a value above REQUEST_SHARDS means that the number is unknown
  struct effort effort;
  struct trace *trace;       // the dispatcher's storage for the request's trace, or NULL; others use operation_trace()
  const bson_t *originating; // for a getMore, the command that opened the cursor; NULL = unknown
};

void request_note_plan(struct request *r, const char *plan); // Records a plan summary, such as "IXSCAN { a: 1 }".
// Records that a shard was contacted. `shard` is any pointer that identifies it.
void request_note_shard(struct request *r, const void *shard);

struct command {
  const char *name, *alias; // case-sensitive; alias is a second spelling, such as "isMaster", or NULL
  unsigned flags;
  // Appends the command's fields to *reply. If it returns true, the dispatcher adds ok: 1. If it returns false, err
  // replaces the reply. A handler that needs its own form of ok: 0, such as errmsg without a code, appends that and
  // returns true.
  bool (*run)(struct request *r, bson_t *reply, struct error *err);
  const char *help; // one line
  // Handler tables leave this NULL. The dispatcher sets it in its own copy, to which request.command points.
  const struct command_definition *definition;
};

// Returns true if the command has at least one of the traits.
static inline bool command_is(const struct command *c, unsigned traits) {
  return c->definition && (c->definition->traits & traits) != 0;
}

static inline enum command_counter command_counter(const struct command *c) {
  return c->definition ? c->definition->counter : COUNTER_COMMAND;
}

struct command_metrics {
  int64_t total, failed;
};

struct dispatcher; // a daemon's commands, metrics and hooks

struct dispatch_hooks {
  void *daemon;
  // Runs before the handler, and checks that the member's state allows the command. NULL allows all commands.
  bool (*admit)(void *daemon, struct request *r, struct error *err);
  // Runs for every reply, and appends $clusterTime, operationTime and errorLabels. err is NULL on success. If the
  // request could not be parsed, r->command, name, db and ns may be NULL.
  void (*finish)(void *daemon, struct request *r, bson_t *reply, const struct error *err);
  struct guard *guard; // NULL disables authorization
  bool routes;         // the daemon is a router, which words some errors differently
};

// Creates a dispatcher. `tables` ends with NULL, and each table ends with name == NULL.
struct dispatcher *dispatcher_new(const struct command *const *tables, const struct dispatch_hooks *hooks);
void dispatcher_free(struct dispatcher *d);
struct profile *dispatcher_profile(struct dispatcher *d); // profile.h

// Parses a request, runs its command and builds the reply. The reply is empty if the request has moreToCome.
void dispatch(struct dispatcher *d, struct operation *op, struct connection *conn, const struct message *m,
              bson_t *reply);
// Runs a command in this process as if a client had sent it, for example for explain, bulkWrite and tests.
[[nodiscard]] bool dispatch_local(struct dispatcher *d, struct operation *op, const char *db, const bson_t *body,
                                  bson_t *reply, struct error *err);
// Builds a request without a connection or deadline, for an operation that outlives its client. Fails if a generic
// argument of `body` is invalid, but makes none of the dispatcher's other checks. `body`, `db` and `command` must outlive
// the request.
[[nodiscard]] bool request_detached(struct request *out, struct operation *op, void *daemon,
                                    const struct command *command, const char *db, const bson_t *body,
                                    struct error *err);

void dispatcher_metrics(const struct dispatcher *d, bson_t *out); // Appends metrics.commands of serverStatus.
void dispatcher_list(const struct dispatcher *d, bson_t *out);    // Appends the reply of listCommands.

// Helpers for handlers, which do not yield. The dispatcher has already rejected unknown fields, unless the command
// accepts any field (known_fields.h).
//
// Checks the types and ranges of a write concern's fields. Fails with FailedToParse or TypeMismatch.
[[nodiscard]] bool request_check_write_concern(const bson_t *concern, struct error *err);
// Fails with InvalidNamespace (73) unless the request names a valid collection.
[[nodiscard]] bool request_needs_collection(const struct request *r, struct error *err);
// Fails with IDLFailedToParse if the field is missing, and with TypeMismatch (14) unless it is a document or an array.
[[nodiscard]] bool request_required_doc(const struct request *r, const char *field, bson_t *out, struct error *err);
[[nodiscard]] bool request_required_str(const struct request *r, const char *field, const char **out,
                                        struct error *err);
[[nodiscard]] bool namespace_valid(const char *ns, struct error *err);
const char *namespace_database(struct arena *a, const char *ns); // Returns "db" for "db.coll" and for "db".
// An iterator over the documents of an array field, or of the section of kind 1 with the same name.
struct documents {
  bson_t array;
  const struct sequence *sequence;
  size_t at;
  bson_iter_t it;
  size_t count;
};
// Opens that iterator. Fails with InvalidLength for more than 100,000 documents. The handler must check for an empty
// list.
[[nodiscard]] bool request_documents(const struct request *r, const char *field, struct documents *out,
                                     struct error *err);
bool documents_next(struct documents *d, bson_t *doc);

#endif
