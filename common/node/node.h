// What configsvr and shardd share: a replica-set member that serves documents. CRUD, cursors, sessions, diagnostics,
// replSet*.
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

// What a command may see and do in a collection: the outcome of the version check. Held from the check to the command's
// (or cursor's) end. On a configsvr, or without a shardVersion, nothing is filtered.
struct access {
  const char *ns;              // set by the node, which keeps it alive
  bool versioned;              // the request carried a shardVersion that was checked
  bool filtered;               // rows that this shard does not own must be left out
  struct chunk_map *owner_map; // for the filter, referenced; NULL = none
  const char *shard;           // this shard's name in owner_map
  uint64_t token;              // the checker's own: which metadata this was checked against
  struct view *view; // the collection as of a time, with a transaction's own changes; NULL: as it is. Set by the node
  // The command's transaction has the namespace's lock: whatever changes the placement waits for it, so that it must
  // not wait for that.
  bool inside;
  bool replaced; // set by the checker: the name is a resharded collection's by now. Who reads the old one goes on
  int32_t ended; // set by the checker: the command or cursor ends with this code (QueryPlanKilled) at its next step
  int64_t many_since_ms;      // a statement that changes many documents is at work since then (loop time); 0 = none is
  struct access *next, *prev; // the checker's list of users of that metadata
};

enum document_state {
  DOCUMENT_OWNED,         // also if the shard does not know the placement
  DOCUMENT_ORPHAN_IN_USE, // an orphan that a reader with an older routing table may still need
  DOCUMENT_ORPHAN,
};

struct node_hooks { // of shardd; a configsvr has none (all NULL)
  void *ctx;
  // Checks the request's versions for `ns`, waits for a critical section or a refresh where that is the rule (so it may
  // yield). write: also that the node may write there. out->inside is set. err StaleConfig, StaleDbVersion.
  bool (*enter)(struct operation *op, void *ctx, const struct request *r, const char *ns, bool write,
                struct access *out, struct error *err);
  // In the uninterrupted step that acts: is what enter() said still so? (Same metadata, no critical section.) false:
  // StaleConfig.
  bool (*still)(void *ctx, const struct access *a, bool write, struct error *err);
  void (*leave)(void *ctx, struct access *a);
  // A statement that changes many documents begins, in the step in which still() held: until it ends, no range leaves
  // this shard of those that it was let in for, so that it reaches each document once. still() is false for it only
  // while it has to wait; many_wait() returns when it may begin, or go on. many_begin() false: it may not just now.
  bool (*many_begin)(void *ctx, struct access *a);
  void (*many_end)(void *ctx, struct access *a);
  bool (*many_wait)(struct operation *op, void *ctx, const struct access *a, struct error *err);
  // An insert, update or upsert is about to create this database or collection implicitly.
  bool (*may_create)(struct operation *op, void *ctx, const struct request *r, const char *ns, struct error *err);
  // Classifies a document by the routing table that the shard has now. Does not yield.
  enum document_state (*document_state)(void *ctx, const struct collection *c, struct arena *scratch,
                                        const bson_t *doc);
  void (*server_status)(void *ctx, bson_t *reply); // sharding, shardingStatistics
  void (*collection_stats)(void *ctx, const struct collection *c, bson_t *storage_stats); // numOrphanDocs
  void (*stale_config_seen)(void *ctx); // called by the node for each StaleConfig that goes out in a reply
  // A client's insert, update or upsert is about to store `doc` in a config.* collection: false refuses it
  // (DocumentValidationFailure). NULL = anything goes. Does not yield.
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
  // Parameters storeCacheSizeKB and logSizeKB, for tests: small ones bring every part of a store and a log to work.
  int64_t store_cache_kb, log_kb;
  const char *host_port; // as others reach it
};

struct node_options {
  const char *program;
  const struct options *options;       // from the command line
  const struct command *const *tables; // the daemon's own, besides the node's
  struct node_hooks hooks;
  struct repl_hooks repl_hooks;
  void *daemon;
};

// Opens the directory, replays, listens; ready to serve when it returns. node_stop undoes all of it, orderly. *n is all
// zero before, but for parameters that the daemon has added.
bool node_start(struct operation *op, struct node *n, struct loop *l, const struct node_options *o, struct error *err);
void node_stop(struct operation *op, struct node *n);

// The commands every node has: crud, ddl (create, drop, createIndexes, ...), diagnostics, replSet*. A daemon's own
// table comes first in the search, so that it can replace one.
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
