// The format of Raft log entries, and the functions that build them. change_reader.h reads them. No function here yields.
//
// An entry contains effects on files, not requests. The primary builds it, and every member applies it in the same way.
// Field names are short because they are repeated for every written document. Below, "?" marks an optional field.
//
//   {ts: Timestamp, wall: Date, c: [change, ...], at?: Timestamp, prepared?: Timestamp, part?, first?: Timestamp,
//    starts?: Binary}
//
// `at` is the commit time of a cross-shard transaction. Snapshots contain the changes from that time on, although it
// can be earlier than `ts`. `prepared` is the time at which this shard prepared the transaction that the entry commits.
// `part` links the entries of a large transaction (entry_group.h). If an entry has `first`, no other entry has a time
// from `first` to `ts`. `starts` assigns these times to the changes (entry_times.h). Without it, only local.oplog.rs
// uses them.
//
// A change is {k: kind, ...}. In most kinds, `u` is the collection's UUID, `f` is a file id, and `r` is a record id
// (rid). `min` and `max` are encoded shard keys. Any change can have these fields:
//
//   m: true   The change is part of a migration. Only readers of the log use this field.
//   z         The position of the statement in the client's batch, in a router's internal transaction.
//
// Documents
//
//   p         {u, f, r, d: document, o?}  Inserts or replaces a document. `o: true` marks a replacement.
//   d         {u, f, r, i: _id}           Deletes a document.
//   patch     {u, f, r, d, o, w, p}       Updates a document with the patch `p` (common/bson/patch.h). `d` is an excerpt
//                                         of the new version: the _id, the top-level fields that contain the shard key,
//                                         and the values that `w` names. Readers receive the change as a put. It has
//                                         no effect if a range deletion has removed the document, which takes no lock.
//
// In user collections, these kinds have more fields for change streams and local.oplog.rs:
//
//   series    true, beside ns, for a time series collection. Change streams skip its documents.
//   ns, sk    The namespace, and the shard key pattern unless it is _id or empty. They are omitted if they are the last
//             ones that the entry has named. Old entries can lack them (change_names.h).
//   w         The outline of an update (common/query/update/outline.h). Without it, the document was replaced.
//   key       The old document key, if the other fields do not determine it. For a measurement, it is always present and
//             has the _id, the time and a hash (common/node/replication/apply_measurement.h).
//   b         The old version of the document, if the collection keeps pre-images.
//   q: true   The delete belongs to the next put, which stores the document in another file (reads/relocation.h).
//
// Collections. `from` is the old namespace, for readers of the log.
//
//   create    {u, ns, o: options, f: first file, sk: shard key pattern, x: [{id, spec}, ...]}
//   drop      {u, from, view?: true}
//   rename    {u, from, ns, dropTarget?: UUID}
//   options   {u, o}                      Replaces the options (collMod).
//   shardkey  {u, sk}                     Sets the shard key in place. {} makes the collection unsharded.
//
// Indexes
//
//   index     {u, id, x: spec}            Declares an index. Writes maintain it, but it is not ready.
//   build     {u, id, f, a: rid, n}       Adds the next n records after `a` in file f to the index. If n is 0, writes
//                                         rows that earlier slices have buffered (table_build.c).
//   ready     {u, id}                     Makes the index available to reads.
//   respec    {u, id, x: spec}            Changes the specification in the catalog (collMod). The files keep theirs,
//                                         because the change does not affect the keys.
//   unindex   {u, id, from, name}         Drops the index.
//
// Range files
//
//   file      {u, f, min, max}            Creates a staged file.
//   adopt     {u, f, min, max}            Activates a staged file and assigns the interval to it.
//   copy      {u, f, r, d}                Copies a document into the staged file that will replace the document's file.
//                                         It is applied like a put, but it is not a user's write.
//   uncopy    {u, f, r, i}                Deletes a copy whose original has moved or was deleted.
//   merge     {u, f, from: [file, ...]}   Activates a staged file that has the documents of these files under the same
//                                         rids. In the same step, it takes their intervals and they are removed.
//   unfile    {u, f}                      Removes a staged or active file, and unlinks it once that is durable.
//                                         Its intervals go to the collection's active file with the lowest id.
//   range     {u, f, min, max, n}         Deletes up to n documents of the file in [min, max).
//   depart    {u, left: Timestamp}        States that the entry's `range` or `unfile` deletes a range that this shard
//                                         owned until `left` at the latest (mvcc/departure.h).
//
// Records of retryable writes
//
//   session   {l: lsid, t: txnNumber, s: stmtId, r: reply, u?, sk?: encoded shard key}
//
// Changes without an effect on the store
//
//   noop      {periodic?: true}                     Advances the time of the log.
//   noop      {e, u?, from, ns?, dropTarget?}       Reports a DDL event of the whole cluster. See change_tell().
//   noop      {e, u?, from, w: fields}              Reports an expanded event. See change_announce().
//   noop      {u, ns, orphans: [_id, ...]}          Lists the documents that a `range` or an `unfile` deletes.
#ifndef SHARDLET_STORE_CHANGE_H
#define SHARDLET_STORE_CHANGE_H

#include "common/base/buf.h"
#include "common/bson/patch.h"
#include "common/store/store.h"

// The operations of an entry under construction (common/repl/writes/operations.h).
struct change_operations {
  struct buf starts;    // the field `starts`, followed by the starts of the other documents of the current batch
  uint32_t n;           // the entry has the field only if this exceeds 1
  uint32_t batch_room;  // the number of documents that the current batch can still take
  uint32_t after_event; // the number of operations that follow the last one with a change event
};

struct change_list { // an entry under construction
  bson_t finished;   // a view of `entry`
  struct buf entry;  // the first change begins it
  size_t change_at;  // the offset of the newest change
  uint32_t n;
  size_t bytes; // the current size of the entry
  // The size of the stored data that its patches, deletes and updates process without containing it. Applying the entry
  // takes as long as if it were larger by this much.
  size_t stored_bytes;
  uint64_t at;          // the field `at`; 0 = none
  uint64_t prepared_at; // when this shard prepared the transaction that the entry commits; 0 = it did not
  uint64_t first;       // the field `first`; 0 = none
  uint32_t position;    // if not 0, every change gets `z`: the position of its statement in the client's batch
  uint8_t named[16];    // the UUID of the collection that was named last
  bool has_named;
  bool of_move; // the changes belong to a migration, and each gets `m: true`
  struct change_operations operations;
};

void changes_init(struct change_list *l);
void changes_clear(struct change_list *l);
void changes_cleanup(struct change_list *l);
// Sets *array to a view of the changes of an open list that is not empty. The view is valid until the list changes.
void changes_so_far(const struct change_list *l, bson_t *array);
// Closes the list and returns the entry with its times set. The entry is valid until changes_clear() or
// changes_cleanup(), and one of them must be the next call.
const bson_t *changes_finish(struct change_list *l, uint64_t ts, int64_t wall_ms);

void change_put(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid, const bson_t *doc);
// Like change_put(), but marks the change as a replacement, so that local.oplog.rs can distinguish it from an insert.
void change_replace(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid, const bson_t *doc);
void change_delete(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid,
                   const bson_value_t *id);
// change_update() adds a user's update. `outline` describes the changed fields, and is NULL for a replacement. `from`
// is the location of the old version if that is in another file, and NULL otherwise.
struct document_place {
  uint32_t file;
  int64_t rid;
};
void change_update(struct change_list *l, const struct collection *c, struct document_place to, const bson_t *before,
                   const bson_t *after, const bson_t *outline, const struct document_place *from);
// Adds a user's update as a patch. The collection must not be internal, because the daemons read those changes whole.
void change_patch(struct change_list *l, const struct collection *c, struct document_place at, const bson_t *before,
                  const bson_t *excerpt, const bson_t *outline, struct patch patch);
bool collection_keeps_images(const struct collection *c); // Returns whether its changes have the field `b`.
// Adds a user's delete, with the document key and pre-image that change streams need.
void change_remove(struct change_list *l, const struct collection *c, struct document_place at, const bson_t *before);
// Adds the creation of a collection. `indexes` is an array of {id, spec} without the _id index.
void change_create(struct change_list *l, const uint8_t uuid[16], const char *ns, const bson_t *options, uint32_t file,
                   const bson_t *shard_key, const bson_t *indexes);
// In these functions and in change_unindex(), the old names are only for readers of local.oplog.rs.
void change_drop(struct change_list *l, const uint8_t uuid[16], const char *from);
void change_drop_view(struct change_list *l, const uint8_t uuid[16], const char *from);
void change_rename(struct change_list *l, const uint8_t uuid[16], const char *from, const char *ns,
                   const uint8_t *drop_target);
// Adds an event that change streams report only with showExpandedEvents, such as "createIndexes", "dropIndexes",
// "modify" or "shardCollection". `about` has the event's other fields. `uuid` is NULL for a view.
void change_announce(struct change_list *l, const char *what, const uint8_t *uuid, const char *ns, const bson_t *about);
void change_options(struct change_list *l, const uint8_t uuid[16], const bson_t *options);
void change_shard_key(struct change_list *l, const uint8_t uuid[16], const bson_t *key);
void change_index(struct change_list *l, const uint8_t uuid[16], uint32_t id, const bson_t *spec);
void change_index_build(struct change_list *l, const uint8_t uuid[16], uint32_t id, uint32_t file, int64_t after_rid,
                        int32_t n);
void change_index_ready(struct change_list *l, const uint8_t uuid[16], uint32_t id);
void change_respec(struct change_list *l, const uint8_t uuid[16], uint32_t id, const bson_t *spec);
void change_unindex(struct change_list *l, const uint8_t uuid[16], uint32_t id, const char *from, const char *name);
void change_file(struct change_list *l, const uint8_t uuid[16], uint32_t file, struct key min, struct key max);
void change_adopt(struct change_list *l, const uint8_t uuid[16], uint32_t file, struct key min, struct key max);
void change_copy(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid, const bson_t *doc);
void change_uncopy(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid,
                   const bson_value_t *id);
void change_merge(struct change_list *l, const uint8_t uuid[16], uint32_t file, const uint32_t *from, size_t n);
void change_unfile(struct change_list *l, const uint8_t uuid[16], uint32_t file);
void change_range_delete(struct change_list *l, const uint8_t uuid[16], uint32_t file, struct key min, struct key max,
                         int32_t n);
void change_depart(struct change_list *l, const uint8_t uuid[16], uint64_t left_at);
// Lists the documents that a range deletion removes. It must be the last change of its entry, because readers count
// each document as a change.
void change_orphans(struct change_list *l, const struct collection *c, const bson_t *ids);
void change_session(struct change_list *l, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id,
                    const bson_t *reply, const struct collection *c, const struct key *shard_key);
void change_noop(struct change_list *l);
void change_periodic_noop(struct change_list *l);
// Adds an event for a DDL operation that all shards have performed: "drop", "rename" or "dropDatabase". `uuid` is NULL
// for "dropDatabase". `to` is the new name of a renamed collection, and NULL otherwise.
void change_tell(struct change_list *l, const char *what, const uint8_t *uuid, const char *from, const char *to,
                 const uint8_t *drop_target);
void change_again(struct change_list *l, const bson_t *change); // Appends an unmodified change from another list.

struct change; // a decoded change (change_reader.h)
uint64_t entry_ts(const bson_t *entry);

// Returns the index of the last entry that has written to a file in this process, or 0.
uint64_t store_last_change(const struct store *s);

// The result of the last applied `range` change. The primary uses it to pace a range deletion.
struct slice_result {
  int64_t last_rid;
  int64_t n;
  int64_t bytes;
  bool done;
};
bool store_last_slice(const struct store *s, const uint8_t uuid[16], struct slice_result *out);
// Appends to `ids` the _id values that change_range_delete() would delete now. Returns the `n` to pass to that
// function, which is less than the given `n` if the values would make the entry too large, or if the documents would
// take long to delete.
int32_t store_next_slice(struct collection *c, uint32_t file, struct key min, struct key max, int32_t n, bson_t *ids);

#endif
