// See scram.h.
#include "common/net/security/scram.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <string.h>
#include <unicode/usprep.h>
#include <unicode/ustring.h>

#include "common/base/clock.h"
#include "common/base/hex.h"
#include "common/base/log.h"
#include "common/bson/doc.h"

enum { NONCE_BYTES = 24, PAYLOAD_BYTES = 16 * 1024, PASSWORD_BYTES = 16 * 1024 };

static const struct {
  const char *name;
  const EVP_MD *(*digest)(void);
  size_t key_bytes, salt_bytes;
  int iterations;
} mechanisms[SCRAM_HASHES] = {{"SCRAM-SHA-1", EVP_sha1, 20, 16, 10000}, {"SCRAM-SHA-256", EVP_sha256, 32, 28, 15000}};

const char *scram_name(enum scram_hash hash) {
  return mechanisms[hash].name;
}

bool scram_by_name(const char *name, enum scram_hash *hash) {
  for (*hash = 0; *hash < SCRAM_HASHES; ++*hash)
    if (!strcmp(name, scram_name(*hash))) return true;
  return false;
}

// --- arithmetic ---

// Exits if a hash has failed, because keys that were not computed must never be compared.
static void must(bool done) {
  if (!done) log_fatal("ACCESS", "OpenSSL cannot compute a hash", NULL);
}

static size_t key_bytes(const struct scram_keys *k) {
  return mechanisms[k->hash].key_bytes;
}

static void sign(const struct scram_keys *k, const uint8_t *key, const char *text, uint8_t *out) {
  must(HMAC(mechanisms[k->hash].digest(), key, (int)key_bytes(k), (const uint8_t *)text, strlen(text), out, NULL));
}

static void hash_key(const struct scram_keys *k, const uint8_t *key, uint8_t *out) {
  must(EVP_Digest(key, key_bytes(k), out, NULL, mechanisms[k->hash].digest(), NULL));
}

// XORs `in` with the client's signature. This turns the client key into the proof, and the proof back into the key.
static void mask(const struct scram_keys *k, const char *transcript, const uint8_t *in, uint8_t *out) {
  sign(k, k->stored, transcript, out);
  for (size_t i = 0; i < key_bytes(k); i++) out[i] ^= in[i];
}

static const char *encode(struct arena *a, const void *data, size_t len) {
  uint8_t *text = arena_alloc(a, len / 3 * 4 + 5);
  EVP_EncodeBlock(text, data, (int)len);
  return (const char *)text;
}

// Decodes base64, and returns the number of bytes. Returns 0 if the text is invalid or the bytes exceed `room`.
static size_t decode(const char *text, uint8_t *out, size_t room) {
  size_t len = strlen(text);
  uint8_t padded[PAYLOAD_BYTES];
  if (len < 4 || len > sizeof padded) return 0;
  int n = EVP_DecodeBlock(padded, (const uint8_t *)text, (int)len) - (text[len - 1] == '=') - (text[len - 2] == '=');
  if (n <= 0 || (size_t)n > room) return 0;
  memcpy(out, padded, (size_t)n);
  return (size_t)n;
}

// --- keys ---

static const char *digest_password(struct arena *a, const char *user, const char *password) {
  const char *text = arena_printf(a, "%s:mongo:%s", user, password);
  uint8_t sum[16];
  char *hex = arena_alloc(a, 2 * sizeof sum + 1);
  must(EVP_Digest(text, strlen(text), sum, NULL, EVP_md5(), NULL));
  return hex_encode(hex, sum, sizeof sum, HEX_LOWER);
}

const char *scram_prepare(struct arena *a, enum scram_hash hash, const char *user, const char *password,
                          struct error *err) {
  // normalization expands a character of 3 bytes to at most 18 characters.
  enum { EMPTY = 50687, PROHIBITED = 50692, UNITS_A_BYTE = 6 };
  size_t len = strlen(password);
  if (!len || len > PASSWORD_BYTES)
    return error_null(err, len ? ERR_BadValue : EMPTY, "A password has from 1 to %d bytes", PASSWORD_BYTES);
  if (hash == SCRAM_SHA_1) return digest_password(a, user, password);
  size_t room = len * UNITS_A_BYTE + 1;
  UChar *given = arena_alloc(a, room * sizeof *given), *prepared = arena_alloc(a, room * sizeof *prepared);
  char *text = arena_zalloc(a, 3 * room + 1);
  UErrorCode status = U_ZERO_ERROR; // after a failure the further calls do nothing
  int32_t n = 0;
  UStringPrepProfile *profile = usprep_openByType(USPREP_RFC4013_SASLPREP, &status);
  u_strFromUTF8(given, (int32_t)room, &n, password, -1, &status);
  n = usprep_prepare(profile, given, n, prepared, (int32_t)room, USPREP_DEFAULT, NULL, &status);
  u_strToUTF8(text, (int32_t)(3 * room), NULL, prepared, n, &status);
  usprep_close(profile);
  if (U_SUCCESS(status) && *text) return text;
  return error_null(err, PROHIBITED, "The password has characters that SASLprep (RFC 4013) does not allow");
}

void scram_keys_init(struct scram_keys *k, enum scram_hash hash) {
  *k = (struct scram_keys){
      .hash = hash, .iterations = mechanisms[hash].iterations, .salt_len = mechanisms[hash].salt_bytes};
  random_bytes(k->salt, k->salt_len);
}

void scram_derive(struct scram_keys *k, const char *prepared) {
  uint8_t salted[SCRAM_KEY_BYTES];
  must(PKCS5_PBKDF2_HMAC(prepared, -1, k->salt, (int)k->salt_len, k->iterations, mechanisms[k->hash].digest(),
                         (int)key_bytes(k), salted));
  sign(k, salted, "Client Key", k->client);
  sign(k, salted, "Server Key", k->server);
  hash_key(k, k->client, k->stored);
}

void scram_keys_append(struct arena *a, const struct scram_keys *k, bson_t *credentials) {
  bson_t *doc = DOC_BEGIN(credentials, scram_name(k->hash));
  BSON_APPEND_INT32(doc, "iterationCount", k->iterations);
  bson_append_utf8(doc, "salt", -1, encode(a, k->salt, k->salt_len), -1);
  bson_append_utf8(doc, "storedKey", -1, encode(a, k->stored, key_bytes(k)), -1);
  bson_append_utf8(doc, "serverKey", -1, encode(a, k->server, key_bytes(k)), -1);
  bson_append_document_end(credentials, doc);
}

bool scram_keys_read(const bson_t *credentials, enum scram_hash hash, struct scram_keys *k) {
  bson_t doc;
  if (!doc_doc(credentials, scram_name(hash), &doc)) return false;
  *k = (struct scram_keys){.hash = hash, .iterations = (int)doc_i64(&doc, "iterationCount", 0)};
  k->salt_len = decode(doc_str(&doc, "salt", ""), k->salt, sizeof k->salt);
  return k->iterations > 0 && k->salt_len &&
         decode(doc_str(&doc, "storedKey", ""), k->stored, sizeof k->stored) == key_bytes(k) &&
         decode(doc_str(&doc, "serverKey", ""), k->server, sizeof k->server) == key_bytes(k);
}

// --- messages ---

// Returns the value of "letter=value," at *at, and advances *at past it. Returns NULL if there is no such attribute.
static char *take(struct arena *a, const char **at, char letter) {
  if ((*at)[0] != letter || (*at)[1] != '=') return NULL;
  const char *value = *at + 2;
  size_t len = strcspn(value, ",");
  *at = value + len + (value[len] == ',');
  return len ? arena_strndup(a, value, len) : NULL;
}

static bool unescape_name(char *name) {
  for (const char *at = name; (*name = *at); name++, at++) {
    if (*at != '=') continue;
    if (strncmp(at, "=2C", 3) != 0 && strncmp(at, "=3D", 3) != 0) return false;
    *name = at[1] == '2' ? ',' : '=';
    at += 2;
  }
  return true;
}

static const char *new_nonce(struct arena *a) {
  uint8_t bytes[NONCE_BYTES];
  random_bytes(bytes, sizeof bytes);
  return encode(a, bytes, sizeof bytes);
}

// The client's last message up to its proof.
static const char *final_without_proof(const struct scram *s) {
  return arena_printf(s->arena, "c=%s,r=%s", encode(s->arena, s->header, strlen(s->header)), s->nonce);
}

static const char *server_proof(const struct scram *s, const struct scram_keys *k) {
  uint8_t signature[SCRAM_KEY_BYTES];
  sign(k, k->server, s->transcript, signature);
  return arena_printf(s->arena, "v=%s", encode(s->arena, signature, key_bytes(k)));
}

static void complete_transcript(struct scram *s, const char *server_first) {
  s->transcript = arena_printf(s->arena, "%s,%s,%s", s->transcript, server_first, final_without_proof(s));
}

bool scram_server_begin(struct scram *s, const char *client_first) {
  if (strncmp(client_first, "n,", 2) != 0 && strncmp(client_first, "y,", 2) != 0) return false; // no channel binding
  const char *at = client_first + 2, *acts_as = take(s->arena, &at, 'a');
  if (!acts_as && *at++ != ',') return false;
  s->header = arena_strndup(s->arena, client_first, (size_t)(at - client_first));
  s->transcript = arena_strdup(s->arena, at);
  char *user = take(s->arena, &at, 'n');
  s->nonce = take(s->arena, &at, 'r');
  if (!user || !s->nonce || (acts_as && strcmp(acts_as, user) != 0) || !unescape_name(user)) return false;
  s->user = user;
  return true;
}

const char *scram_server_challenge(struct scram *s, const struct scram_keys *k) {
  struct arena *a = s->arena;
  s->nonce = arena_printf(a, "%s%s", s->nonce, new_nonce(a));
  const char *message = arena_printf(a, "r=%s,s=%s,i=%d", s->nonce, encode(a, k->salt, k->salt_len), k->iterations);
  complete_transcript(s, message);
  return message;
}

const char *scram_server_verify(const struct scram *s, const struct scram_keys *k, const char *client_final) {
  const char *expected = arena_printf(s->arena, "%s,p=", final_without_proof(s));
  uint8_t proof[SCRAM_KEY_BYTES], client[SCRAM_KEY_BYTES], stored[SCRAM_KEY_BYTES];
  size_t len = strlen(expected);
  if (strncmp(client_final, expected, len) != 0 || decode(client_final + len, proof, sizeof proof) != key_bytes(k))
    return NULL;
  mask(k, s->transcript, proof, client);
  hash_key(k, client, stored);
  return CRYPTO_memcmp(stored, k->stored, key_bytes(k)) == 0 ? server_proof(s, k) : NULL;
}

const char *scram_client_begin(struct scram *s, const char *user) {
  s->header = "n,,";
  s->nonce = new_nonce(s->arena);
  s->transcript = arena_printf(s->arena, "n=%s,r=%s", user, s->nonce);
  return arena_printf(s->arena, "%s%s", s->header, s->transcript);
}

const char *scram_client_prove(struct scram *s, const struct scram_keys *k, const char *server_first) {
  const char *at = server_first, *nonce = take(s->arena, &at, 'r');
  uint8_t proof[SCRAM_KEY_BYTES];
  if (!nonce || strncmp(nonce, s->nonce, strlen(s->nonce)) != 0) return NULL;
  s->nonce = nonce;
  complete_transcript(s, server_first);
  mask(k, s->transcript, k->client, proof);
  return arena_printf(s->arena, "%s,p=%s", final_without_proof(s), encode(s->arena, proof, key_bytes(k)));
}

bool scram_client_verify(const struct scram *s, const struct scram_keys *k, const char *server_final) {
  const char *expected = server_proof(s, k);
  return strlen(server_final) == strlen(expected) && CRYPTO_memcmp(server_final, expected, strlen(expected)) == 0;
}

const char *scram_payload(struct arena *a, const bson_t *doc) {
  bson_value_t v;
  uint8_t decoded[PAYLOAD_BYTES];
  if (!doc_value(doc, "payload", &v)) return NULL;
  bool binary = v.value_type == BSON_TYPE_BINARY;
  const char *text = (const char *)(binary ? v.value.v_binary.data : decoded);
  size_t len = binary ? v.value.v_binary.data_len : decode(doc_str(doc, "payload", ""), decoded, sizeof decoded);
  return len && len <= PAYLOAD_BYTES && bson_utf8_validate(text, len, false) ? arena_strndup(a, text, len) : NULL;
}

void scram_append_payload(bson_t *doc, const char *message) {
  BSON_APPEND_BINARY(doc, "payload", BSON_SUBTYPE_BINARY, (const uint8_t *)message, (uint32_t)strlen(message));
}

void scram_append_answer(struct arena *a, bson_t *reply, const bson_t *command, const char *message) {
  if (doc_str(command, "payload", NULL))
    BSON_APPEND_UTF8(reply, "payload", encode(a, message, strlen(message)));
  else
    scram_append_payload(reply, message);
}
