// The rules for the commands that write documents, or that create and change collections.
#include <string.h>

#include "common/auth/rules/rules.h"
#include "common/bson/doc.h"

// --- writes ---

// Returns true if any `upsert` field is true, because the statement may have several.
static bool upserts(const bson_t *statement) {
  bson_iter_t it;
  for (bson_iter_init(&it, statement); bson_iter_find(&it, "upsert");)
    if (value_truthy(bson_iter_value(&it))) return true;
  return false;
}

// Reads the documents of a field of c->body, which may be an explained command.
static bool documents_of(struct check *c, const char *field, struct documents *out) {
  struct request holder = {.name = doc_first_key(c->body), .message = c->r->message, .body = c->body};
  return request_documents(&holder, field, out, c->err);
}

bool check_insert(struct check *c) {
  return need_to_write(c, c->resource, "insert");
}

bool check_update(struct check *c) {
  if (!need_to_write(c, c->resource, "update")) return false;
  if (may(c, c->resource, "insert")) return true;
  struct documents statements;
  bson_t one;
  if (!documents_of(c, "updates", &statements)) return false;
  while (documents_next(&statements, &one))
    if (upserts(&one)) return need(c, c->resource, "insert");
  return true;
}

bool check_find_and_modify(struct check *c) {
  bool removes = doc_bool(c->body, "remove", false);
  return (!removes || need(c, c->resource, "remove")) && (!upserts(c->body) || need(c, c->resource, "insert")) &&
         ((removes && !doc_has(c->body, "update")) || need_to_write(c, c->resource, "update"));
}

enum { INSERTS = 1, UPDATES = 2, REMOVES = 4 };

// Records which kinds of write the operations perform on each namespace.
static bool note_bulk_ops(struct check *c, uint8_t *kinds, size_t n) {
  struct documents ops;
  bson_t op;
  if (!documents_of(c, "ops", &ops)) return false;
  while (documents_next(&ops, &op)) {
    const char *name = doc_first_key(&op);
    int64_t at = doc_i64(&op, name, -1);
    uint8_t kind = !strcmp(name, "insert") ? INSERTS : !strcmp(name, "update") ? UPDATES : REMOVES;
    if (at < 0 || (size_t)at >= n)
      return error_set(c->err, ERR_BadValue, "BulkWrite ops entry has an invalid nsInfo index");
    kinds[at] |= kind;
    if (upserts(&op)) kinds[at] |= INSERTS;
  }
  return true;
}

bool check_bulk_write(struct check *c) {
  struct documents namespaces;
  bson_t one;
  if (!documents_of(c, "nsInfo", &namespaces)) return false;
  uint8_t *kinds = arena_zalloc(c->arena, namespaces.count);
  if (!note_bulk_ops(c, kinds, namespaces.count)) return false;
  for (; documents_next(&namespaces, &one); kinds++) {
    const char *ns = namespace_resource(c, name_in(c, &one, "ns", NULL));
    if (!ns || !fields_differ(c, &one) || (*kinds & INSERTS && !need_to_write(c, ns, "insert")) ||
        (*kinds & UPDATES && !need_to_write(c, ns, "update")) || (*kinds & REMOVES && !need(c, ns, "remove")))
      return false;
  }
  return true;
}

bool check_map_reduce(struct check *c) {
  static const char *const modes[][2] = {
      {"replace", "insert remove"}, {"merge", "insert update"}, {"reduce", "insert update"}};
  bson_t out;
  if (!doc_doc(c->body, "out", &out))
    return need_to_write(c, collection_resource(c, c->r->db, name_in(c, c->body, "out", NULL)), modes[0][1]);
  const char *db = name_in(c, &out, "db", c->r->db);
  for (size_t i = 0; i < sizeof modes / sizeof *modes; i++)
    if (doc_has(&out, modes[i][0]) &&
        !need_to_write(c, collection_resource(c, db, name_in(c, &out, modes[i][0], NULL)), modes[i][1]))
      return false;
  return fields_differ(c, &out);
}

bool check_file_md5(struct check *c) {
  const char *root = *doc_str(c->body, "root", "fs") ? name_in(c, c->body, "root", "fs") : "fs";
  return root && need(c, collection_resource(c, c->r->db, arena_printf(c->arena, "%s.chunks", root)), "find");
}

// --- collections ---

// A user who may read the view must also be allowed to read its sources. Otherwise, defining a view would give access
// to data that the user cannot read.
bool check_view(struct check *c) {
  bool source = doc_has(c->body, "viewOn"), stages = doc_has(c->body, "pipeline");
  if (source != stages && !strcmp(doc_first_key(c->body), "collMod"))
    return error_set(c->err, ERR_InvalidOptions,
                     "With access control a view is changed by both 'viewOn' and 'pipeline'");
  return !source || !may(c, c->resource, "find") || check_reading(c, c->body, "viewOn");
}

bool check_create(struct check *c) {
  if (doc_bool(c->body, "capped", false) && !need(c, c->resource, "convertToCapped")) return false;
  // An insert would create the collection too.
  if (!doc_has(c->body, "viewOn") && may(c, c->resource, "insert")) return true;
  return need(c, c->resource, "createCollection") && check_view(c);
}

bool check_rename(struct check *c) {
  const char *from = c->resource, *to = namespace_resource(c, name_in(c, c->body, "to", NULL));
  if (!to || (doc_bool(c->body, "dropTarget", false) && !need(c, to, "dropCollection"))) return false;
  const char *db = resource_database(c->arena, from);
  bool within = !strncmp(to, db, strlen(db)) && resource_is_ordinary(from) && resource_is_ordinary(to);
  bool reveals = may(c, to, "find") && !may(c, from, "find");
  if (within && !reveals && may(c, db, "renameCollectionSameDB")) return true;
  return need(c, from, "find dropCollection") && need(c, to, "insert createIndex");
}

bool check_profile(struct check *c) {
  bool asks = doc_double(c->body, "profile", 0) == -1 && !doc_has(c->body, "slowms") &&
              !doc_has(c->body, "sampleRate") && !doc_has(c->body, "filter");
  return (asks && may(c, collection_resource(c, c->r->db, "system.profile"), "find")) ||
         need(c, c->resource, "enableProfiler");
}

bool check_zones(struct check *c) {
  if (may(c, RESOURCE_CLUSTER, "enableSharding")) return true;
  if (strcmp(c->r->command->name, "updateZoneKeyRange") != 0) return need(c, "config.shards", "update");
  return need(c, "config.shards", "find") && need(c, "config.tags", "find update remove");
}

bool check_fault(struct check *c) {
  const char *fault = name_in(c, c->body, "shardletFault", NULL);
  if (fault && c->hooks->fault_controls_process(fault)) return need(c, RESOURCE_CLUSTER, "shutdown");
  return fault && (strcmp(fault, "step-down") != 0 || need(c, RESOURCE_CLUSTER, "replSetStateChange"));
}
