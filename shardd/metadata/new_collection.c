// See new_collection.h.
#include "shardd/metadata/new_collection.h"

#include <string.h>

#include "common/bson/doc.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/shard.h"

// Returns true if this member leads the database's primary shard, and the name is neither stored nor being changed.
static bool is_unused_name(struct shard *sh, const struct request *r, const struct ns_metadata *n) {
  struct database_version version;
  struct error ignored; // the version check has parsed it already
  if (n->routing || n->base || strstr(n->ns, ".system.") || !repl_is_primary(sh->node.repl) ||
      !r->has_database_version || !database_version_parse(&r->database_version, &version, &ignored))
    return false;
  size_t len = strlen(r->db);
  if (strncmp(n->ns, r->db, len) != 0 || n->ns[len] != '.') return false;
  const struct db_metadata *d = metadata_database(sh->metadata, r->db);
  return d && d->exists && database_version_equal(&d->version, &version) && !strcmp(d->primary, sh->name) &&
         !metadata_database_blocked(sh->metadata, r->db) && !section_blocks(n, true) &&
         !store_collection(sh->node.store, n->ns) && !store_view(sh->node.store, n->ns);
}

static bool config_member_lacks(struct operation *op, struct replica_set *config, const char *ns) {
  bson_t *count = ARENA_BCON(op->arena, "count", "collections", "query", "{", "_id", BCON_UTF8(ns), "}",
                             "$readPreference", "{", "mode", "primaryPreferred", "}");
  struct remote_command cmd = {.db = "config", .body = count, .optional = true};
  const bson_t *reply;
  const char *host;
  struct error ignored; // the refresh reports the failure
  return replica_set_answers(op, config) &&
         replica_set_call(op, config, READ_PRIMARY_PREFERRED, NULL, true, &cmd, &reply, &host, &ignored) &&
         doc_i64(reply, "n", -1) == 0;
}

bool new_collection_admit(struct operation *op, struct shard *sh, const struct request *r, struct ns_metadata *n) {
  if (!is_unused_name(sh, r, n) || !config_member_lacks(op, sh->config, n->ns)) return false;
  // The calls have yielded, so the local proof is repeated in the step that installs the table.
  if (is_unused_name(sh, r, n)) (void)metadata_advance(sh->metadata, n->ns, NULL, routing_new(n->ns));
  return n->routing != NULL;
}
