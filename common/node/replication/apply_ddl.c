// See apply_ddl.h.
#include "common/node/replication/apply_ddl.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/service/requests/guard.h"

struct replay {
  struct request *r;
  struct node *node;
  const struct oplog_operation *o;
  const char *ns; // of the collection that the command names
  replay_command_fn run;
  struct error *err;
};

// A missing collection or index was dropped by a later entry.
static bool apply(const struct replay *x, const bson_t *command) {
  bson_t *reply;
  return x->run(x->r, x->o->db, command, &reply, x->err) || x->err->code == ERR_NamespaceNotFound ||
         x->err->code == ERR_IndexNotFound;
}

static bson_t *without(const struct replay *x, const bson_t *command, const char *field) {
  bson_t *copy = arena_bson(x->r->op->arena);
  bson_copy_to_excluding_noinit(command, copy, field, NULL);
  return copy;
}

static bool apply_create(const struct replay *x) {
  bool existed = store_collection(x->node->store, x->ns) != NULL;
  if (!apply(x, x->o->command)) return x->err->code == ERR_NamespaceExists;
  const struct collection *c = store_collection(x->node->store, x->ns);
  if (c && !existed) recent_put(&x->node->own->replayed, c->uuid, 0, true);
  return true;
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
  bson_t *body = arena_bson(probe.op->arena);
  BCON_APPEND(body, "applyOps", "[", "{", "op", "c", "ns", "admin.$cmd", "o", BCON_DOCUMENT(command), "}", "]");
  probe.body = body;
  return !probe.guard || probe.guard->admit(&probe, &ignored);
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

// A collection can have only one text index.
static bool meets_text_index(const struct replay *x) {
  const struct collection *c = store_collection(x->node->store, x->ns);
  bson_t list, spec;
  if (!c || !doc_doc(x->o->command, "indexes", &list) || !doc_doc(&list, "0", &spec) || !has_text_key(&spec))
    return false;
  for (size_t i = 0; i < c->n_indexes; i++)
    if (has_text_key(c->indexes[i]->spec)) return true;
  return false;
}

// An index that conflicts with the entry's is of a later entry, which has changed or replaced it.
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
  if (!bson_iter_init(&first, o->command) || !bson_iter_next(&first)) return true;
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
