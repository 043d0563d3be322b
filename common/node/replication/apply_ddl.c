// See apply_ddl.h.
#include "common/node/replication/apply_ddl.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/service/requests/guard.h"

enum { UUID_IN_OTHER_DATABASE = 40655 }; // an error code

struct replay {
  struct request *r;
  struct node *node;
  const struct oplog_operation *o;
  const char *ns; // the namespace of the collection that the command names
  replay_command_fn run;
  struct error *err;
};

// Runs the command. A missing collection or index is not an error, because a later entry has dropped it.
static bool apply(const struct replay *x, const bson_t *command) {
  bson_t *reply;
  return x->run(x->r, x->o->db, command, &reply, x->err) || x->err->code == ERR_NamespaceNotFound ||
         x->err->code == ERR_IndexNotFound;
}

static bson_t *without(const struct replay *x, const bson_t *command, const char *field) {
  return DOC_WITHOUT(x->r->op->arena, command, field);
}

// If the replay has created the source, the source has its whole history, and an existing target is the result of this
// very entry. Any other source may be a later collection of the same name, which must not replace the target.
static bool repeats_rename(const struct replay *x) {
  struct store *s = x->node->store;
  const struct collection *source = store_collection(s, doc_str(x->o->command, "renameCollection", ""));
  return source && recent_get(&x->node->own->replayed, source->uuid, 0) &&
         store_collection(s, doc_str(x->o->command, "to", ""));
}

// Returns whether the user may send an applyOps with this command. May yield.
static bool is_authorized(const struct replay *x, const bson_t *command) {
  struct request probe = *x->r;
  struct error ignored = {0};
  bson_t *body = ARENA_BCON(probe.op->arena, "applyOps", "[", "{", "op", "c", "ns", "admin.$cmd", "o",
                            BCON_DOCUMENT(command), "}", "]");
  probe.body = body;
  return !probe.guard || probe.guard->admit(&probe, &ignored);
}

// Fails in a sharded cluster, because a member cannot know whether a collection on another shard has the UUID. May
// yield.
static bool check_plain_set(const struct replay *x) {
  bson_t *count = arena_bson(x->r->op->arena), *reply;
  BCON_APPEND(count, "count", "system.version", "query", "{", "_id", "shardIdentity", "}");
  if (!x->run(x->r, "admin", count, &reply, x->err)) return false;
  return (!doc_i64(reply, "n", 0) && strcmp(x->node->program, "configsvr") != 0) ||
         error_set(x->err, ERR_CommandNotSupported,
                   "In a sharded cluster, applyOps cannot create a collection with a given UUID");
}

static bool rename_for_create(const struct replay *x, const char *from, const char *to) {
  bson_t *command = arena_bson(x->r->op->arena), *reply;
  BCON_APPEND(command, "renameCollection", BCON_UTF8(from), "to", BCON_UTF8(to));
  if (!is_authorized(x, command))
    return error_set(x->err, ERR_Unauthorized, "To create %s with its UUID, applyOps must be allowed to rename %s",
                     x->ns, from);
  BSON_APPEND_BOOL(command, REPLAY_FIELD, true);
  return x->run(x->r, "admin", command, &reply, x->err);
}

// Resolves conflicts before a collection is created with a given UUID. As in MongoDB, another collection with the
// entry's name is renamed, and an existing collection with the entry's UUID receives that name.
static bool make_way_for_uuid(const struct replay *x, const uint8_t uuid[16]) {
  struct store *s = x->node->store;
  const struct collection *owner = store_collection_by_uuid(s, uuid), *there = store_collection(s, x->ns);
  if (owner && strcmp(owner->db, x->o->db) != 0)
    return error_set(x->err, UUID_IN_OTHER_DATABASE, "The UUID for %s belongs to a collection of another database",
                     x->ns);
  if (owner == there) return true;
  const char *aside = arena_printf(x->r->op->arena, "%s.tmp%05x.create", x->o->db, (unsigned)(random_u64() >> 44));
  if (there && !rename_for_create(x, x->ns, aside)) return false;
  owner = store_collection_by_uuid(s, uuid);
  return !owner || rename_for_create(x, arena_strdup(x->r->op->arena, owner->ns), x->ns);
}

static bool apply_create(const struct replay *x) {
  uint8_t uuid[16];
  bool has_uuid = doc_uuid(x->o->command, GIVEN_UUID_FIELD, uuid);
  if (has_uuid && !(check_plain_set(x) && make_way_for_uuid(x, uuid))) return false;
  bool existed = store_collection(x->node->store, x->ns) != NULL;
  bool applied = apply(x, x->o->command);
  if (!applied && x->err->code != ERR_NamespaceExists) return false;
  const struct collection *c = store_collection(x->node->store, x->ns);
  if (has_uuid && c && memcmp(c->uuid, uuid, sizeof uuid) != 0)
    return error_set(x->err, ERR_NamespaceExists, "Another client has just created %s with another UUID", x->ns);
  if (applied && c && !existed) recent_put(&x->node->own->replayed, c->uuid, 0, true);
  return true;
}

// The request was authorized for the entry as it is, so dropping a target without `dropTarget` needs another check.
static bool apply_rename(const struct replay *x) {
  bson_t *dropping = without(x, x->o->command, "dropTarget");
  BSON_APPEND_BOOL(dropping, "dropTarget", true);
  bool drops = repeats_rename(x) && is_authorized(x, dropping);
  bson_t *command = without(x, drops ? dropping : x->o->command, REPLAY_FIELD);
  BSON_APPEND_BOOL(command, REPLAY_FIELD, true);
  return apply(x, command);
}

static bool apply_conversion(const struct replay *x) {
  bson_t *command = without(x, x->o->command, REPLAY_FIELD);
  BSON_APPEND_BOOL(command, REPLAY_FIELD, true);
  return apply(x, command);
}

static bool has_text_key(const bson_t *spec) {
  bson_t key;
  return doc_doc(spec, "key", &key) && doc_has(&key, "_fts");
}

// Returns true if the entry creates a text index and the collection already has one, which is the most that it can
// have.
static bool meets_text_index(const struct replay *x) {
  const struct collection *c = store_collection(x->node->store, x->ns);
  bson_t list, spec;
  if (!c || !doc_doc(x->o->command, "indexes", &list) || !doc_doc(&list, "0", &spec) || !has_text_key(&spec))
    return false;
  for (size_t i = 0; i < c->n_indexes; i++)
    if (has_text_key(c->indexes[i]->spec)) return true;
  return false;
}

// A conflicting index is accepted, because it comes from a later entry that has changed or replaced this one.
static bool apply_indexes(const struct replay *x) {
  bson_t list;
  if (apply(x, x->o->command)) return true;
  int32_t code = x->err->code;
  bool single = doc_doc(x->o->command, "indexes", &list) && bson_count_keys(&list) == 1;
  return single && (code == ERR_IndexOptionsConflict || code == ERR_IndexKeySpecsConflict ||
                    (code == ERR_CannotCreateIndex && meets_text_index(x)));
}

// If a later entry has dropped the index, or has made the granularity coarser, the other options must still be applied.
static bool apply_coll_mod(const struct replay *x, const bson_t *command) {
  bson_t *reply;
  if (x->run(x->r, x->o->db, command, &reply, x->err)) return true;
  const struct collection *c = store_collection(x->node->store, x->ns);
  int32_t code = x->err->code;
  if (code == ERR_IndexNotFound && doc_has(command, "index")) return apply_coll_mod(x, without(x, command, "index"));
  if (code == ERR_InvalidOptions && doc_has(command, "timeseries") && c && c->kind == COLLECTION_TIME_SERIES)
    return apply_coll_mod(x, without(x, command, "timeseries"));
  return code == ERR_NamespaceNotFound;
}

bool apply_ddl(struct request *r, const struct oplog_operation *o, replay_command_fn run, struct error *err) {
  bson_iter_t first;
  if (!doc_first(o->command, &first)) return true;
  const char *name = bson_iter_key(&first);
  const char *ns = arena_printf(r->op->arena, "%s.%s", o->db, doc_str(o->command, name, ""));
  const struct replay x = {r, request_node(r), o, ns, run, err};
  if (!strcmp(name, "renameCollection")) return apply_rename(&x);
  // A later entry has replaced the view with a collection, or the collection with a view.
  bool fits_view = !strcmp(name, "drop") || doc_has(o->command, "viewOn") || doc_has(o->command, "pipeline");
  if (o->action == OPLOG_VIEW && store_collection(x.node->store, ns)) return true;
  if (!fits_view && store_view(x.node->store, ns)) return true;
  if (!strcmp(name, "create")) return apply_create(&x);
  if (!strcmp(name, "createIndexes")) return apply_indexes(&x);
  if (!strcmp(name, "collMod")) return apply_coll_mod(&x, o->command);
  if (!strcmp(name, "convertToCapped")) return apply_conversion(&x);
  return apply(&x, o->command);
}
