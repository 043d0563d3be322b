// Documents that move to another range file because their shard key changes.
//
// Such a document keeps its record id. A scan reads several files, so it could meet the document in both of them or in
// neither. A scan that follows relocations returns the document once:
//
// - If the scan has passed the old row, it skips the new one.
// - Otherwise it also skips the new row, and keeps the document in a list. An unordered scan returns that list after its
//   last file, and an ordered scan merges it with its files.
//
// After a merge of files, a scan continues over their old rows. An ordered scan therefore also lists the unread
// documents that change in the merged file, because their keys may have changed.
#ifndef SHARDLET_STORE_RELOCATION_H
#define SHARDLET_STORE_RELOCATION_H

#include "common/store/reads/scan.h"

struct source;
struct store_file;

// Makes a scan follow relocations until it is closed. Must be called before its first row.
void scan_follow_relocations(struct scan *s);
// Returns true if a document has moved during the scan. The scan may then have returned only some of its keys.
bool scan_met_relocation(const struct scan *s);
// Reads a document by its record id, like store_find_rid(). If the document has moved, or if *file is 0, searches for its
// file and sets *file.
bool store_follow_rid(struct collection *c, struct arena *a, uint32_t *file, int64_t rid, const bson_t **doc);

// --- for the store ---

// Notifies the open scans that the document is about to leave the file. All scans must be saved.
void relocation_begins(struct store_file *from, int64_t rid);
// Notifies them that the document has been stored in the file, or changed there.
void relocation_stored(struct store_file *in, int64_t rid);
bool relocation_hides(const struct scan *s, int64_t rid); // whether the scan must skip the document's rows
// Returns true, and fills in the row, if a relocated document is due before the current row of `next`. That row is then
// read again later. `next` is NULL if the sources have ended.
bool relocation_next(struct scan *s, struct source *next, struct scan_row *row);
void relocation_end(struct scan *s); // Call it when the scan is closed.

#endif
