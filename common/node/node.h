// The code that configsvr and shardd share. A node is a replica set member that serves documents. It implements CRUD,
// cursors, sessions, diagnostics and the replSet commands. A function or hook may yield only if it takes an operation.
#ifndef SHARDLET_NODE_NODE_H
#define SHARDLET_NODE_NODE_H

#include "common/base/map.h"
#include "common/service/requests/command.h"
#include "common/service/parameters/parameters.h"
#include "common/net/remote/remote.h"
#include "common/repl/repl.h"
#include "common/repl/writes/write.h"
#include "common/store/reads/scan.h"

struct view; // common/store/mvcc/view.h

enum access_kind {
  ACCESS_CURRENT, // reads the applied data, without a view
  ACCESS_SNAPSHOT,
  ACCESS_TRANSACTION,
  ACCESS_OVERLAY, // reads the applied data and the pending writes (common/repl/overlay/overlay.h)
};

// The result of the version check, which determines the documents that a command may read and write. It is held until
// the command or its cursor ends. Nothing is filtered on a config server or without a shardVersion.
struct access {
  const char *ns;              // set by the node, which keeps it alive
  bool versioned;              // the request carried a shardVersion that was checked
  bool filtered;               // the reader must omit documents that this shard does not own
  struct chunk_map *owner_map; // the routing table for that filter, with a reference; NULL = none
  const char *shard;           // this shard's name in owner_map
  uint64_t token;              // private to the checker; identifies the metadata that it used
  enum access_kind kind;       // set by the node, with `view`
  struct view *view;           // NULL for ACCESS_CURRENT
  bool of_snapshot;            // owner_map has the owners at the time of the view
  // The command's transaction holds the namespace lock. A change of placement waits for the transaction, so the
  // transaction must not wait for that change.
  bool inside;
  bool replaced; // set by the checker if resharding has replaced the collection; readers of the old one continue
  // Set by the checker to an error code that ends the command or cursor at its next step.
  int32_t ended;
  int64_t many_since_ms;      // the loop time at which a running multi-document statement began; 0 = none
  struct access *next, *prev; // the checker's list of users of that metadata
};

enum document_state {
  DOCUMENT_OWNED,         // also if the shard does not know the placement
  DOCUMENT_ORPHAN_IN_USE, // an orphan that a reader with an older routing table may still need
  DOCUMENT_ORPHAN,
};

// The hooks by which a daemon takes part in commands. Each may be NULL. The version check exists only in shardd.
struct node_hooks {
  void *ctx;
  // Checks the request's versions for `ns`. It may wait for a critical section or a refresh. If `write` is set, it also
  // checks that the node may write there. The caller has set out->inside. Fails with StaleConfig or StaleDbVersion.
  bool (*enter)(struct operation *op, void *ctx, const struct request *r, const char *ns, bool write,
                struct access *out, struct error *err);
  // Checks that the result of enter() still holds: the metadata is the same, and there is no critical section. Call it
  // in the uninterrupted step that acts. Fails with StaleConfig.
  bool (*still)(void *ctx, const struct access *a, bool write, struct error *err);
  void (*leave)(void *ctx, struct access *a);
  // many_begin() starts a multi-document statement, in the step in which still() succeeded. It returns false if the
  // statement may not start now. Until many_end(), none of the statement's ranges leaves this shard, so the statement
  // reaches each document once. During that time, still() fails only if the statement has to wait. many_wait() returns
  // when the statement may start or continue.
  bool (*many_begin)(void *ctx, struct access *a);
  void (*many_end)(void *ctx, struct access *a);
  bool (*many_wait)(struct operation *op, void *ctx, const struct access *a, struct error *err);
  // Checks whether an insert, update or upsert may create this database or collection implicitly.
  bool (*may_create)(struct operation *op, void *ctx, const struct request *r, const char *ns, struct error *err);
  // Classifies a document by the routing table that the shard has now. Does not yield.
  enum document_state (*document_state)(void *ctx, const struct collection *c, struct arena *scratch,
                                        const bson_t *doc);
  // Returns true if a range of the collection belongs to another shard and awaits its deletion. Does not yield.
  bool (*has_orphaned_range)(void *ctx, const struct collection *c);
  void (*server_status)(void *ctx, bson_t *reply); // appends sharding and shardingStatistics
  void (*collection_stats)(void *ctx, const struct collection *c, bson_t *storage_stats); // appends numOrphanDocs
  void (*stale_config_seen)(void *ctx); // called for each StaleConfig error in a reply
  // Validates a document that a client is about to store in a config collection. Returns false to reject it with
  // DocumentValidationFailure. If the hook is NULL, all documents are accepted. Does not yield.
  bool (*validate)(void *ctx, const char *ns, const bson_t *doc, struct error *err);
};

struct cursors;      // cursors.h
struct node_private; // internal.h

struct node {
  struct loop *loop;
  const char *program; // "shardd", "configsvr"
  struct store *store;
  struct repl *repl;
  struct remotes *remotes;
  struct cluster_clock clock;
  struct server *server;
  struct dispatcher *dispatcher;
  struct auth *auth;
  struct cursors *cursors;
  struct spill_files *spill_files;
  struct logical_sessions *sessions;
  struct parameters parameters; // a daemon adds its own before node_start()
  struct node_private *own;
  struct node_hooks hooks;
  void *daemon; // struct shard *, struct config_server *
  int64_t started_ms;
  int64_t cursor_timeout_ms; // parameter cursorTimeoutMillis
  // The parameters storeCacheSizeKB and logSizeKB. Tests use small values to exercise all parts of the store and the
  // log.
  int64_t store_cache_kb, log_kb;
  int64_t patch_min_bytes; // updates of smaller documents are logged whole; 0 = log a patch even if it saves nothing
  const char *host_port;   // the address at which other daemons reach this one
};

struct node_options {
  const char *program;
  const struct options *options;       // from the command line
  const struct command *const *tables; // the daemon's command tables, in addition to the node's
  struct node_hooks hooks;
  struct repl_hooks repl_hooks;
  void *daemon;
};

// Opens the data directory, replays the log and starts to listen. The node is ready when it returns. *n must be zeroed,
// except for the parameters that the daemon has added. node_stop() shuts the node down cleanly.
[[nodiscard]] bool node_start(struct operation *op, struct node *n, struct loop *l, const struct node_options *o,
                              struct error *err);
void node_stop(struct operation *op, struct node *n);

// The command tables of every node. A daemon's own tables are searched first, so they can override a command.
extern const struct command node_crud_commands[];  // insert find getMore killCursors update delete findAndModify count
                                                   // distinct aggregate explain
extern const struct command node_ddl_commands[];   // create drop dropDatabase createIndexes dropIndexes listIndexes
                                                   // listCollections listDatabases collMod renameCollection
extern const struct command node_stats_commands[]; // collStats dbStats dataSize validate serverStatus
extern const struct command node_diagnostic_commands[]; // hello isMaster getParameter setParameter listCommands
                                                        // currentOp killOp sessions
extern const struct command node_sync_commands[];       // _initialSync*
extern const struct command node_stream_commands[];     // _reachTime
extern const struct command node_repl_commands[]; // replSetInitiate replSetGetStatus replSetGetConfig replSetReconfig
                                                  // replSetStepDown replSetFreeze

#endif
