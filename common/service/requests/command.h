// Commands and their dispatch.
//
// A command consists of its definition in commands.def, which all daemons share, and a handler that each daemon
// registers in a table of struct command. The dispatcher parses the request, makes the checks that the definition and
// the flags require, calls the handler, and completes the reply.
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
  CMD_ADMIN_ONLY = 4, // only on the admin database: else Unauthorized 13
  CMD_ANY_STATE = 8,  // before replSetInitiate, in RECOVERING, while shutting down
  CMD_NO_METRICS = 16,
  CMD_INTERNAL = 32,          // between daemons; left out of listCommands
  CMD_VERSIONED = 64,         // carries shardVersion/databaseVersion, checked by the handler through the node's hooks
  CMD_OP_QUERY = 128,         // allowed in an OP_QUERY
  CMD_TRANSACTION = 256,      // may be a statement of a transaction: else OperationNotSupportedInTransaction 263
  CMD_ENDS_TRANSACTION = 512, // commits, prepares or aborts one
  CMD_SECRET = 1 << 15,       // carries a password or a proof of one, which is in request.sent only
};

enum read_level { LEVEL_LOCAL, LEVEL_AVAILABLE, LEVEL_MAJORITY, LEVEL_LINEARIZABLE, LEVEL_SNAPSHOT };

#define SHARD_KEY_CHANGED_FIELD "$_shardKeyChanged"

enum { REQUEST_SHARDS = 32, REQUEST_PLANS = 160 };

// The envelope of one command, parsed once. Everything points into the message or the operation's arena.
struct request {
  // Documents of the envelope: views that are filled when their has_... below is set.
  bson_t lsid_doc, read_preference, write_concern, shard_version, database_version;

  struct operation *op;
  void *daemon;            // struct node *, struct router *...: the server's ctx
  struct connection *conn; // NULL for commands that a daemon gives itself
  const struct message *message;
  const struct command *command;
  const bson_t *body; // the kind-0 document
  const char *name;   // as sent
  const char *db;
  const char *coll;  // the first field's value when it is a string, else NULL
  bson_iter_t first; // the first field itself
  const char *ns;    // "db.coll" when coll is set, else NULL

  struct guard *guard;          // guard.h; NULL for commands that a daemon gives itself
  const struct user_name *user; // on whose behalf it runs, also behind a router; NULL = nobody's
  const bson_t *sent;           // the body with its secrets: never to be shown

  bool has_lsid, has_txn_number, has_read_preference, has_read_concern, has_write_concern;
  bool has_shard_version, has_database_version;
  bool has_api_field;      // apiVersion, apiStrict or apiDeprecationErrors: dispatch checks them
  bool autocommit_given;   // part of a transaction: only commands whose flags allow it see one
  bool starts_transaction; // ... which begins here
  uint8_t lsid[16];
  int64_t txn_number;
  enum read_mode read_mode;
  enum read_level read_level;
  bool has_read_level;                          // it was given, not the default
  uint64_t after_cluster_time, at_cluster_time; // 0 = none
  bool time_is_guess;              // a router takes at_cluster_time for the present: who has a later write refuses it
  int64_t max_time_ms;             // 0 = none
  const bson_t *comment;           // {comment: <any value>}; NULL = none
  struct transaction *transaction; // the daemon's own, set by its admit hook; NULL outside of one

  bool waited;             // a handler's to set: it slept until there was something to say, and is not slow for that
  bool changed_shard_key;  // an update has changed a shard key value; a shard reports this in SHARD_KEY_CHANGED_FIELD
  uint64_t operation_time; // a handler's to set: what the daemon's finish hook answers as operationTime; 0 = unknown

  // For the log of slow commands, by the functions below.
  char plans[REQUEST_PLANS];
  const void *shards[REQUEST_SHARDS];
  size_t n_shards; // more than REQUEST_SHARDS: not known
  struct effort effort;
  const bson_t *originating; // of a getMore: the command that opened its cursor; NULL = not known
};

void request_note_plan(struct request *r, const char *plan);   // "IXSCAN { a: 1 }"
void request_note_shard(struct request *r, const void *shard); // it was asked; anything that stands for it

struct command {
  const char *name, *alias; // alias: a second spelling or NULL ("isMaster"); command names are case-sensitive
  unsigned flags;
  // Appends its fields to *reply; true: ok 1 is added. false: the reply is replaced by err. A handler that answers ok:0
  // with a form of its own (errmsg without code) appends that itself and returns true.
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

struct dispatcher; // a daemon's table, metrics and hooks

struct dispatch_hooks {
  void *daemon;
  // Before the handler: may the command run now (member state, shutdown)? NULL = always.
  bool (*admit)(void *daemon, struct request *r, struct error *err);
  // After the handler, on every reply: $clusterTime, operationTime, errorLabels. err is NULL on success. When the
  // envelope is refused, r->command, name, db and ns may be NULL.
  void (*finish)(void *daemon, struct request *r, bson_t *reply, const struct error *err);
  struct guard *guard; // NULL = everybody may do everything
  bool routes;         // a router, which words some errors in its own way
};

struct dispatcher *
dispatcher_new(const struct command *const *tables,
               const struct dispatch_hooks *hooks); // tables end with NULL; each table ends with name == NULL
void dispatcher_free(struct dispatcher *d);
struct profile *dispatcher_profile(struct dispatcher *d); // profile.h

// The server's handler: parses the envelope, runs the command, builds the reply. No reply for moreToCome requests.
void dispatch(struct dispatcher *d, struct operation *op, struct connection *conn, const struct message *m,
              bson_t *reply);
// Runs a command inside this process, as if it came from a client: for explain, bulkWrite and tests.
bool dispatch_local(struct dispatcher *d, struct operation *op, const char *db, const bson_t *body, bson_t *reply,
                    struct error *err);
// The request that `body` makes (one that dispatch let in before), for an operation that outlives its client: without
// the connection and the deadline. body, db and command must live as long as it is used.
void request_detached(struct request *out, struct operation *op, void *daemon, const struct command *command,
                      const char *db, const bson_t *body);

void dispatcher_metrics(const struct dispatcher *d, bson_t *out); // metrics.commands of serverStatus
void dispatcher_list(const struct dispatcher *d, bson_t *out);    // listCommands

// Helpers for handlers. Unknown fields were refused before (known_fields.h), but for commands that take any.
// The types and ranges of a writeConcern's fields: FailedToParse, TypeMismatch.
bool request_check_write_concern(const bson_t *concern, struct error *err);
bool request_needs_collection(const struct request *r,
                              struct error *err); // coll given and a valid name: InvalidNamespace 73
bool request_required_doc(const struct request *r, const char *field, bson_t *out,
                          struct error *err); // IDLFailedToParse when missing, 14 when neither document nor array
bool request_required_str(const struct request *r, const char *field, const char **out, struct error *err);
bool namespace_valid(const char *ns, struct error *err);
const char *namespace_database(struct arena *a, const char *ns); // "db" of "db.coll"; also of "db" alone
// The documents of an array field or of the kind-1 section with this name: the same command in both forms.
struct documents {
  bson_t array;
  const struct sequence *sequence;
  size_t at;
  bson_iter_t it;
  size_t count;
};
// At most 100,000 (InvalidLength); that there is one at all is the handler's to check.
bool request_documents(const struct request *r, const char *field, struct documents *out, struct error *err);
bool documents_next(struct documents *d, bson_t *doc);

#endif
