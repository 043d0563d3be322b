#include "mongos/tools/chunks/command.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/control/discovery.h"
#include "mongos/tools/chunks/forecasts.h"
#include "mongos/tools/chunks/listing.h"
#include "mongos/tools/chunks/routers.h"

enum { PAGE_BYTES = 4 << 20 };    // about 20,000 chunks; the rest of a reply is left for the files and the orphans
enum { PAGE_COLLECTIONS = 1000 }; // limits the size of the forecasts

[[nodiscard]] static bool outline_cluster(struct operation *op, struct cluster_outline *c, struct error *err) {
  struct router *rt = c->rt;
  struct discovery_seeds seeds = {.config = arena_strdup(op->arena, replica_set_string(rt->config)),
                                  .with_routers = true,
                                  .own_router = rt->host_port,
                                  .dispatcher = rt->dispatcher};
  if (!catalog_load_shards(op, rt->config, &c->shards, &c->n_shards, err)) return listing_catalog_failed(err);
  c->roster = discover_cluster(op, &seeds, err);
  if (c->roster) c->routers = routers_select(op, c->roster);
  return c->roster != NULL;
}

// Lists the users' sharded collections in the order of their names, starting at `first`.
[[nodiscard]] static bool list_namespaces(struct operation *op, struct router *rt, const char *first,
                                          struct bson_array *names, struct error *err) {
  bson_t *filter = arena_bson(op->arena), *sort = arena_bson(op->arena);
  const bson_t **rows;
  size_t n;
  BCON_APPEND(filter, "_id", "{", "$gte", BCON_UTF8(first), "}");
  BSON_APPEND_INT32(sort, "_id", 1);
  if (!catalog_find(op, rt->config, "collections", filter, sort, 0, &rows, &n, err)) return listing_catalog_failed(err);
  for (size_t i = 0; i < n; i++) {
    const char *ns = doc_str(rows[i], "_id", "");
    if (!doc_bool(rows[i], "unsplittable", false) && strncmp(ns, "config.", strlen("config.")) != 0)
      bson_array_add_str(names, ns);
  }
  return true;
}

// Appends the array `collections`, and adds the balancer's forecast to each sharded one.
static void append_with_forecasts(struct operation *op, struct router *rt, const bson_t *collections, bson_t *reply) {
  const char *first = NULL, *last = NULL;
  for (bson_iter_t it = doc_iter(collections); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    if (doc_bool(doc, "sharded", true)) last = doc_str(doc, "ns", "");
    if (!first) first = last;
  }
  struct forecasts f = first ? forecasts_ask(op, rt, first, last) : (struct forecasts){};
  struct bson_array rows = BSON_ARRAY_BEGIN(reply, "collections");
  for (bson_iter_t it = doc_iter(collections); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    bson_t *row = BSON_ARRAY_BEGIN_DOC(&rows), balancer;
    (void)bson_concat(row, doc);
    if (doc_bool(doc, "sharded", true) &&
        doc_doc(forecasts_row(op->arena, &f, doc_str(doc, "ns", "")), "balancer", &balancer))
      BSON_APPEND_DOCUMENT(row, "balancer", &balancer);
    bson_array_end_doc(&rows, row);
  }
  bson_array_end(reply, &rows);
}

[[nodiscard]] static bool run_chunks(struct request *r, bson_t *reply, struct error *err) {
  struct operation *op = r->op;
  struct cluster_outline cluster = {.rt = router_of(r)};
  struct bson_array names = {.bson = arena_bson(op->arena)}, collections = {.bson = arena_bson(op->arena)};
  bson_t find, from = BSON_INITIALIZER;
  const bson_t *next = NULL;
  const char *first = doc_doc(r->body, "next", &from) ? doc_str(&from, "ns", "") : "";
  bool lists_chunks = !doc_bool(r->body, "balancerOnly", false);
  if (r->coll && !namespace_valid(r->coll, err)) return false;
  if (r->coll) bson_array_add_str(&names, r->coll);
  if ((lists_chunks && !outline_cluster(op, &cluster, err)) ||
      (!r->coll && !list_namespaces(op, cluster.rt, first, &names, err)))
    return false;
  struct listing_request request = {.find = r->coll && doc_doc(r->body, "find", &find) ? &find : NULL};
  bson_iter_t it;
  for ((void)bson_iter_init(&it, names.bson); !next && bson_iter_next(&it);) {
    request.ns = bson_iter_utf8(&it, NULL);
    bson_t *doc = doc_of_str(op->arena, "ns", request.ns);
    if (collections.bytes >= PAGE_BYTES || collections.n == PAGE_COLLECTIONS) {
      next = doc;
      break;
    }
    request.next = !strcmp(request.ns, first) && doc_has(&from, "min") ? &from : NULL;
    request.bytes = PAGE_BYTES - collections.bytes;
    if (!lists_chunks || listing_append(op, &cluster, &request, doc, &next, err))
      bson_array_add(&collections, doc);
    else if (r->coll || err->code != ERR_NamespaceNotFound) // A listed collection can have been dropped since.
      return false;
  }
  if (next) BSON_APPEND_DOCUMENT(reply, "next", next);
  // The command line keeps the fields of a collection's first part.
  if (request.find || (r->coll && request.next)) return BSON_APPEND_ARRAY(reply, "collections", collections.bson);
  append_with_forecasts(op, cluster.rt, collections.bson, reply);
  return true;
}

const struct command router_chunk_list_commands[] = {
    {"_shardletChunks", NULL, CMD_READ | CMD_ADMIN_ONLY | CMD_INTERNAL, run_chunks,
     "Returns the chunks with their files, for shardlet chunks."},
    {0},
};
