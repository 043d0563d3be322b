// The connection of a rehearsal to its cluster, and the state that its steps share. A function that takes an error
// sends commands, so it yields.
#ifndef SHARDLET_CLI_PLAN_SESSION_H
#define SHARDLET_CLI_PLAN_SESSION_H

#include "common/net/remote/remote.h"
#include "deploy/cli/plan/rehearsal/rehearsal.h"

struct session {
  const struct plan *plan;
  struct rehearsal *rehearsal;
  struct operation *op; // its arena holds the replies, and each step may reset it
  struct remotes *remotes;
  const char *router;
};

struct collection_name {
  const char *db, *collection;
};

struct distribution {
  double bytes[MAX_PLANNED_SHARDS], documents[MAX_PLANNED_SHARDS]; // by shard, without orphans
};

struct collection_name split_namespace(struct arena *a, const char *ns);
// Returns the position of a shard, or 0 if the name is unknown. The primary shard comes first.
size_t shard_position(const struct session *s, const char *name);

// These functions return the reply, or NULL after an error. They fail with Interrupted once a signal has arrived.
[[nodiscard]] const bson_t *session_send(struct session *s, const struct remote_command *command, struct error *err);
[[nodiscard]] const bson_t *session_run(struct session *s, const char *db, const bson_t *body, struct error *err);
// Builds a command in the operation's arena from BCON's arguments.
#define COMMAND(s, ...) session_own((s), BCON_NEW(__VA_ARGS__))
const bson_t *session_own(struct session *s, bson_t *command); // Destroys `command` and returns a copy.
// Returns whether an error ends the rehearsal. Any other error concerns only its command.
bool ends_rehearsal(const struct error *err);
// Describes a command's error. The message can quote a document, so it is included only with --showValues.
const char *session_error_text(const struct session *s, const struct error *err);

[[nodiscard]] bool session_distribution(struct session *s, const char *ns, struct distribution *out, struct error *err);
// Starts or stops the balancer. Stopping waits for its current migrations.
[[nodiscard]] bool session_set_balancer(struct session *s, bool runs, struct error *err);

__attribute__((format(printf, 2, 3))) void session_note(struct session *s, const char *format, ...);
// Replaces the line of progress, if standard error is a terminal. An empty text erases it.
__attribute__((format(printf, 1, 2))) void show_progress(const char *format, ...);

#endif
