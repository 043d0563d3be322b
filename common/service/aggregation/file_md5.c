// See file_md5.h.
#include "common/service/aggregation/file_md5.h"

#include <openssl/evp.h>
#include <string.h>

#include "common/base/hex.h"
#include "common/bson/doc.h"

enum { CHUNKS_OUT_OF_ORDER = 10040, DATA_MISSING = 50848, DATA_NOT_BINARY = 50849 }; // error codes
enum { MD5_BYTES = 16 };

[[nodiscard]] static const char *chunks_collection(const struct request *r, struct error *err) {
  bson_iter_t it;
  uint32_t len = 0;
  if (!doc_get(r->body, "root", &it)) return "fs.chunks";
  const char *root = BSON_ITER_HOLDS_UTF8(&it) ? bson_iter_utf8(&it, &len) : NULL;
  if (root && strlen(root) == len) return arena_printf(r->op->arena, "%s.chunks", len ? root : "fs");
  return error_null(err, ERR_InvalidNamespace, "'root' must be a string without null characters");
}

static const bson_t *chunks_pipeline(const struct request *r) {
  bson_t *stages = arena_bson(r->op->arena), *id = arena_bson(r->op->arena);
  doc_append_iter(id, "$eq", &r->first);
  BCON_APPEND(stages, "0", "{", "$match", "{", "files_id", BCON_DOCUMENT(id), "n", "{", "$gte", BCON_INT32(0), "}", "}",
              "}", "1", "{", "$sort", "{", "files_id", BCON_INT32(1), "n", BCON_INT32(1), "}", "}");
  return stages;
}

[[nodiscard]] static bool digest_failed(struct error *err) {
  return error_set(err, ERR_InternalError, "OpenSSL failed to compute an MD5 digest");
}

[[nodiscard]] static bool add_chunk(EVP_MD_CTX *md5, const bson_t *chunk, int32_t number, struct error *err) {
  bson_value_t data;
  if (doc_i64(chunk, "n", -1) != number)
    return error_set(err, CHUNKS_OUT_OF_ORDER, "The file's chunks are out of order: expected chunk %d", number);
  if (!doc_value(chunk, "data", &data)) return error_set(err, DATA_MISSING, "Chunk %d has no field 'data'", number);
  if (data.value_type != BSON_TYPE_BINARY)
    return error_set(err, DATA_NOT_BINARY, "The field 'data' of chunk %d is not binary data", number);
  return EVP_DigestUpdate(md5, data.value.v_binary.data, data.value.v_binary.data_len) || digest_failed(err);
}

[[nodiscard]] static bool digest_chunks(EVP_MD_CTX *md5, const struct pipeline_host *reads, struct foreign_read *chunks,
                                        bson_t *reply, struct error *err) {
  uint8_t sum[MD5_BYTES];
  char text[2 * MD5_BYTES + 1];
  int32_t n = 0;
  if (!md5 || !EVP_DigestInit_ex(md5, EVP_md5(), NULL)) return digest_failed(err);
  for (const bson_t *chunk;; n++) {
    if (!reads->next(chunks, &chunk, err)) return false;
    if (!chunk) break;
    if (!add_chunk(md5, chunk, n, err)) return false;
  }
  if (!EVP_DigestFinal_ex(md5, sum, NULL)) return digest_failed(err);
  (void)hex_encode(text, sum, sizeof sum, HEX_LOWER);
  BSON_APPEND_INT32(reply, "numChunks", n);
  BSON_APPEND_UTF8(reply, "md5", text);
  return true;
}

bool file_md5_run(struct request *r, const struct pipeline_host *reads, bson_t *reply, struct error *err) {
  struct foreign_read *chunks;
  const char *collection = chunks_collection(r, err);
  if (!collection || !reads->open(reads->ctx, collection, chunks_pipeline(r), NULL, &chunks, err)) return false;
  EVP_MD_CTX *md5 = EVP_MD_CTX_new();
  bool ok = digest_chunks(md5, reads, chunks, reply, err);
  EVP_MD_CTX_free(md5);
  reads->end(chunks);
  return ok;
}
