// Both sides of a SCRAM conversation (RFC 5802, RFC 7677), as functions on the messages' texts. No function here
// yields.
#ifndef SHARDLET_NET_SCRAM_H
#define SHARDLET_NET_SCRAM_H

#include "common/base/error.h"

enum scram_hash { SCRAM_SHA_1, SCRAM_SHA_256, SCRAM_HASHES };
enum { SCRAM_KEY_BYTES = 32, SCRAM_SALT_BYTES = 64 }; // the maximum sizes

const char *scram_name(enum scram_hash hash); // "SCRAM-SHA-256"
bool scram_by_name(const char *name, enum scram_hash *hash);

// The keys that are derived from a password.
struct scram_keys {
  enum scram_hash hash;
  int iterations;
  uint8_t salt[SCRAM_SALT_BYTES];
  size_t salt_len;
  uint8_t stored[SCRAM_KEY_BYTES], server[SCRAM_KEY_BYTES];
  uint8_t client[SCRAM_KEY_BYTES]; // equivalent to the password, so it is never stored; only scram_derive() sets it
};

// Returns the password in the form that the mechanism hashes: MongoDB's digest for SHA-1, and SASLprep for SHA-256.
// Returns NULL if the password is invalid.
[[nodiscard]] const char *scram_prepare(struct arena *a, enum scram_hash hash, const char *user, const char *password,
                                        struct error *err);
void scram_keys_init(struct scram_keys *k, enum scram_hash hash); // Sets a random salt and MongoDB's iteration count.
// Derives the keys. This takes milliseconds by design, so call it in the thread pool or before clients are served.
void scram_derive(struct scram_keys *k, const char *prepared);
// These functions write and read the keys as a field of a user's `credentials`. scram_keys_read() returns false if
// there are no usable keys for that hash.
void scram_keys_append(struct arena *a, const struct scram_keys *k, bson_t *credentials);
bool scram_keys_read(const bson_t *credentials, enum scram_hash hash, struct scram_keys *k);

// One conversation. Initialize it with zeros and an arena, which holds all its texts. A step returns NULL or false if
// its input message is malformed or has a wrong proof.
struct scram {
  struct arena *arena;
  const char *user;
  const char *header, *nonce, *transcript;
};

bool scram_server_begin(struct scram *s, const char *client_first); // sets s->user
const char *scram_server_challenge(struct scram *s, const struct scram_keys *k);
// Verifies the client's proof, and returns the server's own proof. It may be tried with several keys that share a salt.
const char *scram_server_verify(const struct scram *s, const struct scram_keys *k, const char *client_final);

// The steps of a client that has already derived its keys. `user` must contain neither ',' nor '='.
const char *scram_client_begin(struct scram *s, const char *user);
const char *scram_client_prove(struct scram *s, const struct scram_keys *k, const char *server_first);
bool scram_client_verify(const struct scram *s, const struct scram_keys *k, const char *server_final);

// These functions read and write a message as the `payload` field of a command or a reply. scram_payload() returns NULL
// if the field is missing or is not a short text.
const char *scram_payload(struct arena *a, const bson_t *doc);
void scram_append_payload(bson_t *doc, const char *message);
// Appends a server's message. It is base64 text if the payload of `command` is, and otherwise binary data.
void scram_append_answer(struct arena *a, bson_t *reply, const bson_t *command, const char *message);

#endif
