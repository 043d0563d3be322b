// Documents that move to another range file because their shard key changes.
//
// Such a document keeps its record id. A scan reads several files, so it could meet the document in both of them or in
// neither. A scan that follows relocations returns the document once:
//
// - If the scan has passed the old row, it skips the new one.
// - Otherwise an unordered scan returns the document after its last file.
// - Otherwise an ordered scan positions all files at its current key again, as if they were one file.
#ifndef SHARDLET_STORE_RELOCATION_H
#define SHARDLET_STORE_RELOCATION_H

#include "common/store/reads/scan.h"

struct store_file;

// Makes a scan follow relocations until it is closed. Must be called before its first row.
void scan_follow_relocations(struct scan *s);
// Returns true if a document has moved during the scan. The scan may then have returned only some of its keys.
bool scan_met_relocation(const struct scan *s);
// Reads a document by its record id, like store_find_rid(). If the document has moved, or if *file is 0, searches for its
// file and sets *file.
bool store_follow_rid(struct collection *c, struct arena *a, uint32_t *file, int64_t rid, const bson_t **doc);

// --- for the store ---

// Tells the open scans that the document is about to leave the file. All scans must be saved.
void relocation_begins(struct store_file *from, int64_t rid);
bool relocation_hides(const struct scan *s, int64_t rid);   // whether the scan must skip the document's rows
bool relocation_next(struct scan *s, struct scan_row *row); // takes a row that is due after the last file
void relocation_end(struct scan *s);                        // is called when the scan is closed

#endif
