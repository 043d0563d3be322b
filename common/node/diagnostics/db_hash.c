// See db_hash.h.
#include "common/node/diagnostics/db_hash.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/hex.h"
#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/catalog/virtual.h"
#include "common/node/internal.h"
#include "common/node/plans/reading.h"
#include "common/store/catalog/successor.h"

enum { MD5_BYTES = 16, MD5_TEXT = 2 * MD5_BYTES + 1 };

static void md5_free(void *md5) {
  EVP_MD_CTX_free(md5);
}

[[nodiscard]] static EVP_MD_CTX *md5_begin(struct arena *a, struct error *err) {
  EVP_MD_CTX *md5 = EVP_MD_CTX_new();
  arena_on_free(a, md5_free, md5);
  if (md5 && EVP_DigestInit_ex(md5, EVP_md5(), NULL)) return md5;
  return error_null(err, ERR_OperationFailed, "this system's OpenSSL has no MD5");
}

static void md5_end(EVP_MD_CTX *md5, char text[MD5_TEXT]) {
  uint8_t hash[MD5_BYTES] = {0};
  (void)EVP_DigestFinal_ex(md5, hash, NULL);
  (void)hex_encode(text, hash, MD5_BYTES, HEX_LOWER);
}

[[nodiscard]] static bool hash_collection(struct request *r, const char *name, char text[MD5_TEXT], struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  EVP_MD_CTX *md5 = md5_begin(a, err);
  bson_t *command = arena_bson(a);
  const bson_t *doc = NULL;
  struct find *f;
  BCON_APPEND(command, "find", BCON_UTF8(name), "sort", "{", "_id", BCON_INT32(1), "}");
  bool ok = md5 && find_open(r, a, command, arena_printf(a, "%s.%s", r->db, name), &f, err);
  while (ok && (ok = find_next(r->op, f, &doc, err)) && doc) (void)EVP_DigestUpdate(md5, bson_get_data(doc), doc->len);
  if (ok)
    md5_end(md5, text);
  else if (err->extra)
    error_extra(err, r->op->arena, err->extra);
  return ok;
}

struct hashed {
  struct request *r;
  struct map *wanted; // the names of the requested collections; empty = all
  const char **names;
  size_t n, cap;
  bson_t *uuids;
  struct bson_array capped;
};

static bool add_name(struct hashed *h, const char *name) {
  if (map_count(h->wanted) && !map_gets(h->wanted, name)) return false;
  ARENA_PUSH(h->r->op->arena, h->names, h->n, h->cap, arena_strdup(h->r->op->arena, name));
  return true;
}

static bool add_collection(void *ctx, struct collection *c) {
  struct hashed *h = ctx;
  if (strcmp(c->db, h->r->db) != 0 || !c->traits->stored || namespace_is_aside(c->ns) || !add_name(h, c->name))
    return true;
  doc_append_uuid(h->uuids, c->name, c->uuid);
  if (c->traits->capped) bson_array_add_str(&h->capped, c->name);
  return true;
}

[[nodiscard]] static bool choose(struct hashed *h, struct error *err) {
  struct node *n = request_node(h->r);
  for (bson_iter_t it = doc_children(h->r->body, "collections"); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_UTF8(&it)) return error_set(err, ERR_BadValue, "collections entries have to be strings");
    (void)map_puts(h->wanted, bson_iter_utf8(&it, NULL), h);
    if (!op_yield_if_due(h->r->op, err)) return false;
  }
  store_each_collection(n->store, add_collection, h);
  if (virtual_count(n, arena_printf(h->r->op->arena, "%s.system.views", h->r->db))) (void)add_name(h, "system.views");
  if (h->n) qsort(h->names, h->n, sizeof *h->names, string_list_compare);
  return true;
}

bool db_hash_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  struct arena *a = r->op->arena;
  int64_t from = clock_mono_ms();
  struct hashed h = {.r = r, .wanted = map_in_arena(a), .uuids = arena_bson(a), .capped = {.bson = arena_bson(a)}};
  EVP_MD_CTX *whole = md5_begin(a, err);
  if (!whole || !node_await_times(r, err) || !choose(&h, err)) return false;
  const struct view *view = view_begin(a, n->store, r->at_cluster_time, err);
  if (!view) return false;
  r->read_level = LEVEL_SNAPSHOT;
  r->operation_time = r->at_cluster_time = view_time(view);
  bson_t *hashes = arena_bson(a);
  char text[MD5_TEXT];
  for (size_t i = 0; i < h.n; i++) {
    if (!hash_collection(r, h.names[i], text, err) || !op_yield_if_due(r->op, err)) return false;
    BSON_APPEND_UTF8(hashes, h.names[i], text);
    (void)EVP_DigestUpdate(whole, text, MD5_TEXT - 1);
  }
  md5_end(whole, text);
  BSON_APPEND_UTF8(reply, "host", n->host_port);
  BSON_APPEND_DOCUMENT(reply, "collections", hashes);
  BSON_APPEND_ARRAY(reply, "capped", h.capped.bson);
  BSON_APPEND_DOCUMENT(reply, "uuids", h.uuids);
  BSON_APPEND_UTF8(reply, "md5", text);
  doc_append_num(reply, "timeMillis", clock_mono_ms() - from);
  return true;
}
