// SCRAM (RFC 5802, RFC 7677): both sides of the conversation, as functions of texts. Nothing here waits.
#ifndef SHARDLET_NET_SCRAM_H
#define SHARDLET_NET_SCRAM_H

#include "common/base/error.h"

enum scram_hash { SCRAM_SHA_1, SCRAM_SHA_256, SCRAM_HASHES };
enum { SCRAM_KEY_BYTES = 32, SCRAM_SALT_BYTES = 64 }; // at most

const char *scram_name(enum scram_hash hash); // "SCRAM-SHA-256"
bool scram_by_name(const char *name, enum scram_hash *hash);

// What a password becomes.
struct scram_keys {
  enum scram_hash hash;
  int iterations;
  uint8_t salt[SCRAM_SALT_BYTES];
  size_t salt_len;
  uint8_t stored[SCRAM_KEY_BYTES], server[SCRAM_KEY_BYTES];
  uint8_t client[SCRAM_KEY_BYTES]; // as good as the password: only after scram_derive(), and never stored
};

// The password as a mechanism takes it: MongoDB's digest for SHA-1, SASLprep for SHA-256. NULL: err says why not.
const char *scram_prepare(struct arena *a, enum scram_hash hash, const char *user, const char *password,
                          struct error *err);
void scram_keys_init(struct scram_keys *k, enum scram_hash hash); // a random salt, and MongoDB's count of iterations
// Takes milliseconds on purpose: for the thread pool, or before anybody is served.
void scram_derive(struct scram_keys *k, const char *prepared);
// As a field of a user's `credentials`. false: there is none for that hash that could be used.
void scram_keys_append(struct arena *a, const struct scram_keys *k, bson_t *credentials);
bool scram_keys_read(const bson_t *credentials, enum scram_hash hash, struct scram_keys *k);

// One conversation; all zero at first but for the arena, which takes all texts. A step that returns NULL or false was
// given a message that is malformed or proves nothing.
struct scram {
  struct arena *arena;
  const char *user;
  const char *header, *nonce, *transcript;
};

bool scram_server_begin(struct scram *s, const char *client_first); // sets s->user
const char *scram_server_challenge(struct scram *s, const struct scram_keys *k);
// The server's own proof. May be tried with several keys of the same salt.
const char *scram_server_verify(const struct scram *s, const struct scram_keys *k, const char *client_final);

// For a client that has derived its keys beforehand. user: without ',' and '='.
const char *scram_client_begin(struct scram *s, const char *user);
const char *scram_client_prove(struct scram *s, const struct scram_keys *k, const char *server_first);
bool scram_client_verify(const struct scram *s, const struct scram_keys *k, const char *server_final);

// A message as the field `payload` of a command or a reply. NULL: there is none, or it is no short text.
const char *scram_payload(struct arena *a, const bson_t *doc);
void scram_append_payload(bson_t *doc, const char *message);
// Appends a server's message. It is base64 text if the payload of `command` is, and otherwise binary data.
void scram_append_answer(struct arena *a, bson_t *reply, const bson_t *command, const char *message);

#endif
