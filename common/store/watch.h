// Reports the stored versions of a collection's documents while log entries change them. No function here yields.
//
// A watcher sees puts, patches and deletes of single documents. It does not see range deletions, or files that are
// adopted or removed as a whole.
#ifndef SHARDLET_STORE_WATCH_H
#define SHARDLET_STORE_WATCH_H

#include "common/store/store.h"

enum watched_version { VERSION_BEFORE, VERSION_AFTER };

struct store_watcher {
  uint8_t collection[16]; // the UUID
  uint32_t file;          // 0 = all active files; otherwise only this file, even if it is staged
  // Receives the document before a change, unless it is new, and after the change, unless it is deleted. Both versions
  // are read from the file. The function runs while an entry is applied, so it must not yield or use the store.
  void (*see)(void *ctx, enum watched_version version, int64_t rid, const bson_t *doc);
  void *ctx;
  struct store_watcher *next; // private to the store
};

// Registers a watcher, which must stay at its address until store_unwatch().
void store_watch(struct store *s, struct store_watcher *w);
void store_unwatch(struct store *s, struct store_watcher *w);

// Passes a record of the file to its watchers. It is for the store only. The file must be in a transaction.
struct store_file;
void watchers_notify(struct store_file *f, enum watched_version version, int64_t rid);

#endif
