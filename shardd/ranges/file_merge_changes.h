// Tracks the documents that change while their files are being copied into another file. It reads the applied log
// entries.
//
// The copy reads file by file, in the order of record ids. A change ahead of its position needs no tracking, because
// the copy will read the new version. A change to a document that it has already read is recorded here, and the
// document is copied again.
#ifndef SHARDLET_SHARDD_FILE_MERGE_CHANGES_H
#define SHARDLET_SHARDD_FILE_MERGE_CHANGES_H

#include "common/store/change.h"

enum { FILE_CHANGES_MAX = 100000 }; // the merge is abandoned if more documents have changed

struct changed_document {
  int64_t rid;
  uint32_t file;
  bson_value_t id;
};

struct file_changes;

// `files` is borrowed, and must not change.
struct file_changes *file_changes_new(const uint8_t collection[16], const uint32_t *files, size_t n);
void file_changes_free(struct file_changes *c); // Accepts NULL.

// Records that the copy has read all files before files[at], and that file up to `rid`. Call it in the step that reads
// the document.
void file_changes_copied(struct file_changes *c, size_t at, int64_t rid);
void file_changes_entry(struct file_changes *c, const bson_t *entry); // Call it with each applied entry.

size_t file_changes_count(const struct file_changes *c);
// Removes one changed document from the set, and copies its _id into `a`. Returns false if the set is empty.
bool file_changes_take(struct file_changes *c, struct arena *a, struct changed_document *out);
// Calls fn for each changed document until it returns false. The set stays unchanged. Each `id` is valid only during
// its call.
void file_changes_each(struct file_changes *c, bool (*fn)(void *ctx, const struct changed_document *d), void *ctx);
// Returns false if too many documents have changed, or if a change to the files did not name individual documents.
bool file_changes_complete(const struct file_changes *c);

#endif
