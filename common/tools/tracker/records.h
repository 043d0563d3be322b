// What a router or a member has recorded. The records contain no document values, except for the private extremes in
// struct field_record, which never leave the process. No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_RECORDS_H
#define SHARDLET_WORKLOAD_TESTING_RECORDS_H

#include "common/base/arena_map.h"
#include "common/base/map.h"
#include "common/workload/finding_kinds.h"
#include "common/workload/key_traits.h"
#include "common/workload/shape.h"
#include "common/workload/statements.h"
#include "common/tools/tracker/tally.h"

enum {
  MAX_SHAPES = 10000,
  MAX_SHAPE_BYTES = 4096,
  MAX_COLLECTIONS = 10000,
  MAX_FINDINGS = 20000,
  MAX_FIELDS = 300,   // of one collection
  MAX_NAMES = 50,     // appNames or labels of one finding
  EXTREME_BYTES = 40, // the encoded values of a field are compared up to this length
};

struct names {
  const char **list;
  size_t n, capacity;
};

struct finding {
  enum finding_kind kind;
  const char *ns, *command, *method;
  const bson_t *shape;
  const bson_t *sort; // NULL unless the finding is about paging
  const char *cause;  // distinguishes findings of one kind and shape; may be NULL
  const char *scope;  // the file and the function that start a transaction; may be NULL
  const char *explanation, *remedy;
  uint64_t id; // a hash of all fields before the explanation
  struct tally application, tests;
  // All rejected requests, including those of the other two tallies. If the report omits `application`, it shows these
  // occurrences instead, with the check "rejected-request".
  struct tally optional;
  struct names app_names, labels;
  struct names spares; // the tokens with which chaos avoids the finding (sparing.h)
};

struct shape_record {
  enum method method;
  const bson_t *shape;
  struct tally application, tests;       // without clean-up and without operations that have the comment shardlet:allow
  bool multi_upsert;                     // an updateMany with upsert had this shape, and it needs the whole shard key
  const struct shard_key *classified_by; // the key to which the next two fields refer
  enum reach reach;
  struct finding *broadcast; // NULL until the first occurrence
};

// Statistics of one path, from the sampled documents and from updates.
struct field_record {
  const char *path;
  int64_t samples, arrays, booleans;
  int64_t identifiers;          // samples that are an ObjectId or a UUID
  int64_t phrases;              // samples that are a date, or a string with a space
  int64_t rises, falls, others; // samples above all earlier ones, below all earlier ones, and between them
  int64_t updates, multi_updates;
  const bson_t *multi_shape; // the filter of the first updateMany that changed the field
  size_t distinct;           // counted up to FEW_VALUES + 1
  uint64_t hashes[FEW_VALUES + 1];
  int64_t generation; // of the collection, when the extremes were set
  uint8_t highest[EXTREME_BYTES], lowest[EXTREME_BYTES];
};

struct collection_record {
  const char *ns;
  const struct shard_key *key; // the last known key; NULL if the collection was never seen sharded
  bool sharded;                // the last known state, which a drop does not change
  bool exists;                 // set by the report
  const char *reason;          // why a rule left the collection unsharded; may be NULL
  const char *obstacle;        // why the collection cannot have any key; may be NULL
  const char *meta_field;      // of a time series collection, or "" if it has none; NULL for other collections
  struct tally inserters;      // the documents that the tests have not inserted themselves
  int64_t by_reach[REACHES], inserts, unsharded_operations;
  int64_t added, updates; // documents and statements, counted to choose the samples
  struct map *shapes;     // the method's number and the shape's bytes -> struct shape_record
  struct map *fields;     // path -> struct field_record
  const bson_t **unique;  // the key patterns of the unique indexes
  size_t n_unique, unique_capacity;
  const bson_t **unique_specs; // their specifications, which are not sent to other routers
  size_t n_unique_specs, unique_specs_capacity;
  int64_t unique_read_ms; // when the indexes were last listed
  // A generation ends when the collection is emptied. A suite that inserts the same few documents before each test
  // therefore never has enough documents for a judgement.
  int64_t generation, documents, most_documents;
  int64_t probed_generation; // the generation in which the recorder last asked whether the collection exists
  bool ids_unchecked;        // documents were added since the last search for duplicate _id values
  struct names app_names;
};

struct records {
  struct arena *arena;         // holds all records
  struct map *collections;     // namespace -> struct collection_record
  struct map *findings;        // id -> struct finding
  struct access_log *accesses; // stale_reads.c; NULL until its first entry
  size_t n_shapes;
  int64_t operations, transactions;
  int64_t streams; // the change streams that the application has opened through a router
  // Statements by their origin. Those without a site include neither inserts nor clean-up.
  int64_t from_application, from_tests, without_site, clean_ups;
  int64_t gaps[GAPS]; // statements without a source line
  int64_t overflow;   // operations whose shape was not kept
  int64_t unrecorded; // requests that were served after recording had been turned off
  int64_t firsts;     // the tallies of findings that are not empty; it is not exported
  bool began_late;    // this member has learned late that recording is on
};

struct records *records_new(void);
void records_free(struct records *all); // accepts NULL
bool records_are_empty(const struct records *all);

// These functions find or add a record. They return NULL if the record is new and its limit is reached.
struct collection_record *records_collection(struct records *all, const char *ns);
struct shape_record *records_shape(struct records *all, struct collection_record *c, const uint8_t *key, size_t len);
struct field_record *records_field(struct records *all, struct collection_record *c, const char *path);
// Copies the description, whose id, count and names are ignored.
struct finding *records_finding(struct records *all, const struct finding *description);

void records_set_key(struct records *all, struct collection_record *c, const bson_t *pattern); // NULL: unsharded
void records_add_unique(struct records *all, struct collection_record *c, const bson_t *pattern);
// Notes the meta field if the options of a collection describe a time series. `c` may be NULL.
void records_note_options(struct records *all, struct collection_record *c, const bson_t *options);
void records_add_name(struct records *all, struct names *names, const char *name); // ignores NULL and ""

// Writes the records for another router, which adds them to its own. Sets "truncated" if they exceed one reply.
void records_export(struct records *all, bson_t *out);
// `other_cluster` means that the documents of the records were never in one collection with those of `all`.
void records_import(struct records *all, const bson_t *exported, bool other_cluster);
// Adds a collection's record to the one named `ns`, as if it came from another cluster. Returns the latter, or NULL.
struct collection_record *records_combine(struct records *all, const char *ns, struct collection_record *c);
// Counts the operations of the tests as those of the application.
void records_adopt_tests(struct records *all);

uint64_t finding_id(const struct finding *f);
void names_append(const struct names *names, const char *field, bson_t *out);
// Writes a finding as the report shows it.
void finding_append(const struct finding *f, bson_t *out);

// Returns the length in bytes to which a label is cut. The cut never divides a UTF-8 sequence.
size_t label_length(const char *label);
uint64_t hash_bytes(uint64_t hash, const void *data, size_t len); // continues a hash; the first call passes 0

#endif
