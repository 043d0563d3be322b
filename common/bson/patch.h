// Patches, which turn the bytes of one version of a document into those of another. No function here yields.
//
// All numbers are little-endian and have 32 bits:
//
//   patch = old size, new size, CRC-32 of the bytes that the edits remove, edit...
//   edit  = offset in the old version, number of removed bytes, number of added bytes, the added bytes
//
// The edits are in ascending order and do not overlap. Log entries contain patches, so the format must not change.
#ifndef SHARDLET_BSON_PATCH_H
#define SHARDLET_BSON_PATCH_H

#include <bson/bson.h>

#include "common/base/arena.h"

struct patch {
  const uint8_t *data; // NULL = none
  size_t len;
};

struct patch_edit {
  uint32_t at, removed, added;
  const uint8_t *bytes; // the added bytes; NULL before the first edit
};

// Computes the patch between two valid documents, in `a`. Returns false if it would be larger than `max_bytes`.
bool patch_make(struct arena *a, const bson_t *before, const bson_t *after, size_t max_bytes, struct patch *out);
// Returns true if the patch is well formed, and if `old` has the size and the removed bytes that the patch expects.
bool patch_fits(struct patch p, const bson_t *old);
// Returns the new version, in `a`. The patch must fit.
const bson_t *patch_apply(struct arena *a, struct patch p, const bson_t *old);

// Advances to the next edit, or returns false if there is none. Start with an edit that is all zero.
bool patch_next(struct patch p, struct patch_edit *e);
bool patch_is_in_place(struct patch p); // Returns true if every edit adds as many bytes as it removes.
uint32_t patch_new_size(struct patch p);

#endif
