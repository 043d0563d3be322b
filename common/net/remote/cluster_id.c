#include "common/net/remote/cluster_id.h"

#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"

static const char id_field[] = "shardletClusterId", replaced_field[] = "shardletCatalogReplaced";

// The balancer's thread reads these variables. `own` is written once, before `has_own`.
static bson_oid_t own;
static _Atomic bool has_own, adopted, catalog_empty, has_foreign_caller;

void cluster_id_set(const bson_oid_t *oid) {
  if (has_own) return;
  own = *oid;
  has_own = true;
}

void cluster_id_adopt(const bson_oid_t *oid) {
  if (!has_own) adopted = true;
  cluster_id_set(oid);
}

bool cluster_id_is_adopted(void) {
  return adopted;
}

struct cluster_id cluster_id_own(void) {
  return has_own ? (struct cluster_id){CLUSTER_KNOWN, own} : (struct cluster_id){.state = CLUSTER_NONE};
}

void cluster_id_append(bson_t *doc) {
  if (has_own)
    BSON_APPEND_OID(doc, id_field, &own);
  else
    BSON_APPEND_NULL(doc, id_field);
  if (cluster_id_catalog_is_replaced()) BSON_APPEND_BOOL(doc, replaced_field, true);
}

struct cluster_id cluster_id_read(const bson_t *doc) {
  struct cluster_id id = {.state = bson_has_field(doc, id_field) ? CLUSTER_NONE : CLUSTER_UNREPORTED};
  if (doc_oid(doc, id_field, &id.oid)) id.state = CLUSTER_KNOWN;
  return id;
}

enum cluster_match cluster_id_match(struct cluster_id expected, struct cluster_id found) {
  if (expected.state != CLUSTER_KNOWN || found.state == CLUSTER_UNREPORTED) return CLUSTER_ACCEPTED;
  if (found.state == CLUSTER_NONE) return CLUSTER_MISSING;
  return bson_oid_equal(&expected.oid, &found.oid) ? CLUSTER_ACCEPTED : CLUSTER_FOREIGN;
}

const char *cluster_mismatch_text(struct arena *a, enum cluster_match match, const char *set, const char *host) {
  INVARIANT(match != CLUSTER_ACCEPTED);
  bool foreign = match == CLUSTER_FOREIGN;
  return arena_printf(a,
                      "The replica set %s has lost its data, or its address leads to another %s: %s has %s cluster id",
                      set, foreign ? "cluster" : "set", host, foreign ? "a different" : "no");
}

void cluster_id_set_catalog_empty(bool empty) {
  catalog_empty = empty;
}

void cluster_id_note_caller(struct cluster_id caller) {
  if (!catalog_empty || has_foreign_caller || cluster_id_match(cluster_id_own(), caller) != CLUSTER_FOREIGN) return;
  has_foreign_caller = true;
  log_warn("SHARDING", CATALOG_REPLACED_TEXT, NULL);
}

bool cluster_id_catalog_is_replaced(void) {
  return catalog_empty && has_foreign_caller;
}

bool cluster_id_reports_replaced(const bson_t *reply) {
  return doc_bool(reply, replaced_field, false);
}
