// The model of the combination test: the state that every document must have.
//
// Each document has a number and belongs to one client, which is the only thread that writes it. The client repeats
// every write until it knows the outcome, so its model is exact. If an outcome stays unknown, the client marks the
// document as uncertain and stops using it. An uncertain document must still never appear twice.
#ifndef SHARDLET_COMBINATIONS_MODEL_H
#define SHARDLET_COMBINATIONS_MODEL_H

#include "tests/chaos/actor.h"
#include "tests/chaos/combinations/properties.h"

enum {
  COLLECTIONS = 8,
  DATABASES = 4,
  CLIENTS = 12,
  FIXED_OWNER = CLIENTS, // owns the documents that are never changed
  EVERY_OWNER = -1,
  NUMBERS_PER_OWNER = 1000,
  NUMBERS = (CLIENTS + 1) * NUMBERS_PER_OWNER,
  FIXED_DOCUMENTS = 60,
  ACCOUNTS = 3, // a client's first numbers; only transactions change them, and their balances sum to 0
  SLOTS = 16,   // documents that a client uses at a time, apart from its accounts
  KEY_VALUES = 1000,
  DEFINITION_BYTES = 600,
};

enum violation {
  VIOLATION_LOST,
  VIOLATION_DUPLICATED,
  VIOLATION_RESURRECTED,
  VIOLATION_CONTENT,
  VIOLATION_REPLY,
  VIOLATION_HALF_TRANSACTION,
  VIOLATION_UNIQUE,
  VIOLATION_STREAM,
  VIOLATION_HANG,
  VIOLATION_CATALOG,
  VIOLATION_KINDS,
};

struct document {
  bool present, uncertain;
  int version; // the field v; every insert and update adds 1, and a delete keeps it
  int key;     // the number in the field k
  int balance;
  int order;          // increases along the client's ordered inserts; 0 after any other write
  int twin_of;        // the fixed document whose k and u this one duplicates, or 0
  int64_t expires_ms; // wall clock, or 0; the TTL monitor may delete the document from then on
};

struct past_snapshot { // an earlier read of a whole collection, which all clients repeat until it fails
  uint64_t time;       // 0 if there is none
  size_t count;
  uint64_t digest; // of the documents, in any order
};

struct collection {
  char db[8], name[8], ns[16];
  struct description description;
  char definitions[MAX_PROPERTIES][DEFINITION_BYTES]; // each property's index or option, as first listed
  struct document documents[NUMBERS];
  int slots[CLIENTS][SLOTS]; // the numbers in use
  int used[CLIENTS + 1];     // how many of its numbers each owner has taken
  atomic_bool resharded;     // the last resharding asked for the other key
  atomic_bool moved;         // the placement has changed since the second router was last used
  struct past_snapshot snapshot;
};

// A write that the model has not applied yet.
struct change {
  struct collection *collection;
  int number;
  struct document next;
};

struct model { // the state of a round
  struct run run;
  struct collection collections[COLLECTIONS];
  atomic_int violations[VIOLATION_KINDS];
};

struct model *model_of(const struct actor *a);
bool collection_has(const struct collection *c, unsigned traits);
// Reports a violation. Only the first few of each kind are printed.
void violation(struct actor *a, const struct collection *c, enum violation kind, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

// --- planning writes ---

// Returns the change that inserts an absent document or updates a present one.
struct change change_write(struct actor *a, struct collection *c, int number);
struct change change_delete(struct collection *c, int number);
// Stores up to `max` numbers of the client's present or absent documents and returns how many it found.
int model_pick(struct actor *a, struct collection *c, bool present, int max, int *numbers);
// Applies the changes to the model if `known`, and otherwise marks their documents as uncertain. Returns `known`.
bool model_settle(const struct change *changes, int n, bool known);

// --- JSON ---

const char *document_json(struct actor *a, const struct collection *c, int number, const struct document *d);
// Returns the update operators that turn the current document into the changed one.
const char *update_json(struct actor *a, const struct change *change);
// Returns a filter that names _id and every possible shard key field exactly.
const char *exact_filter(struct actor *a, const struct collection *c, int number);
// Returns one of several filters that match only this document. Some contain no shard key, and some rely on the
// collection's collation.
const char *random_filter(struct actor *a, const struct collection *c, int number);
int payload_value(int number, const struct document *d);

// --- checking ---

// Returns the number in the _id at `path`, or -1 if it is not one of the model's.
int number_at(struct actor *a, const bson_t *doc, const char *path);
// Reports a violation unless `doc` is the document in state `d`. `source` names the operation that returned it.
bool model_check_document(struct actor *a, const struct collection *c, int number, const struct document *d,
                          const bson_t *doc, const char *source);

struct selection {
  int owner;   // or EVERY_OWNER
  int number;  // selects only this document if it is not negative
  int payload; // selects only the documents with this payload value if it is not negative
};
// Reports a violation unless `found` consists of exactly the selected documents.
void model_check(struct actor *a, struct collection *c, struct selection s, const struct documents *found,
                 const char *source);

#endif
