// The old versions of recently changed documents, from which views (view.h) read the past. They are kept in a ring in
// memory.
//
// Invariant: a reader that sees an applied change also finds its record here, because store_apply() does both in one
// step.
//
// Records are kept for 60 seconds, up to 32 MiB. While a reader needs more, the history grows up to 128 MiB, and beyond
// that the reader is *lost*. The 60 seconds count back from the majority commit point if that trails (floor.h). A small
// container lowers these sizes. The shared index of the records has a limit too, which can shorten the history.
//
// Internal collections have no history, except for users' collections in `admin`. Files that are not active have none
// either, except as departure.h describes.
#ifndef SHARDLET_STORE_HISTORY_H
#define SHARDLET_STORE_HISTORY_H

#include <bson/bson.h>
#include <stddef.h>
#include <stdint.h>

enum { HISTORY_SECONDS = 60 };

struct old_version {
  uint64_t ts;          // the time of the change that replaced this version
  uint64_t prepared_at; // when that change was prepared; 0 = it was not
  int64_t rid;
  uint32_t collection; // collection_core.number
  uint32_t len;        // the length of the document, which follows; 0 = the document did not exist
};

struct history_place { // the position of a record, which stays valid for a reader that is not lost
  uint64_t segment;
  size_t at;
};

struct history_reader { // a reader that needs the records after `from`
  struct history_place from;
  uint64_t shared_time; // the time of a view that shares its versions (shared_versions.h); otherwise 0
  bool lost;            // records that the reader needs have been discarded
  struct history_reader *next, *prev;
};

struct history_segment;

struct history {
  struct history_segment **list; // oldest first
  size_t n, cap, bytes, records;
  size_t index_bytes; // the memory of the shared parts (shared_versions.h)
  uint64_t first;     // the number of list[0]
  bool on;
  uint64_t since;       // the history has every change after this time
  uint64_t kept;        // history_trim() keeps HISTORY_SECONDS before this time; 0 = none
  uint64_t prepared_at; // the prepare time of the entry that is being applied, or 0
  struct history_reader *readers;
};

// Discards all records, and records every change that is applied from now on.
void history_begin(struct history *h, uint64_t since);
void history_free(struct history *h);
// `old` is NULL if the document did not exist.
void history_add(struct history *h, uint64_t ts, uint32_t collection, int64_t rid, const bson_t *old);
// Frees the records that are older than `ts` and that no reader needs.
void history_trim(struct history *h, uint64_t ts);
// Discards the older half of the records. The readers that need them are lost.
void history_halve(struct history *h);
size_t history_index_limit(void); // Returns the limit of `index_bytes`.

// Returns a place before which no record is later than `ts`.
struct history_place history_place_after(const struct history *h, uint64_t ts);
// Opens a reader of all changes after `ts`, or of all future changes if `ts` is 0. Returns false if the history no
// longer reaches back to `ts`.
[[nodiscard]] bool history_open(struct history *h, uint64_t ts, struct history_reader *r);
void history_close(struct history *h, struct history_reader *r); // It is safe to close a reader twice.
// Returns the next record, or NULL at the end. A record stays valid while its time is later than `since`.
const struct old_version *history_next(const struct history *h, struct history_place *at);
static inline const uint8_t *old_version_bytes(const struct old_version *o) {
  return (const uint8_t *)(o + 1);
}

#endif
