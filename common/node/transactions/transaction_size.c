// The limits on the size of transactions. See transaction_has_room().
//
// The memory limit counts each document twice, its pre-image, and 700 to 800 bytes of overhead. It does not count the
// commit of a cross-shard transaction. On a shard of one member, that commit raised the peak resident memory by 45% for
// 200 MB of 100 KB documents, and by 77% for 100 MB of 1 KB documents. A secondary holds one copy during the commit.
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/node/internal.h"
#include "common/node/transactions/internal.h"

enum {
  DEFAULT_MEMORY_MB = 2048,
  MIN_DEFAULT_MEMORY_MB = 16,
  INTERNAL_BYTES = 16 << 20, // the limit for a router's internal transaction, which is always one entry
  VERSION_BYTES = 96,        // the memory that a view needs for each change outside its arena
  RECOUNT_CHANGES = 64,      // the memory of all transactions is added up after this many changes,
  RECOUNT_BYTES = 1 << 20,   // and when a transaction has grown by this much
  DISK_COPIES = 5,           // the log has the changes up to twice, and the prepare record, WAL and files once each
};

void transactions_add_size_parameters(struct transactions *all, struct parameters *to) {
  int64_t half = (int64_t)(memory_of_process() >> 21);
  all->memory_limit_mb = half < MIN_DEFAULT_MEMORY_MB ? MIN_DEFAULT_MEMORY_MB : half;
  if (all->memory_limit_mb > DEFAULT_MEMORY_MB) all->memory_limit_mb = DEFAULT_MEMORY_MB;
  all->part_bytes = PART_BYTES_DEFAULT;
  // The upper bound keeps the number of changes within the 24 bits that a resume token has for it.
  parameters_add_int(to, "transactionMemoryLimitMB", &all->memory_limit_mb, 1, 4096, true);
  parameters_add_int(to, "transactionPartSizeBytes", &all->part_bytes, PART_BYTES_MIN, PART_BYTES_MAX, true);
}

static size_t memory_of(const struct transaction *t) {
  uint32_t changes = 0;
  size_t bytes = t->write ? write_bytes(t->write, &changes) + write_lock_bytes(t->write) : 0;
  return bytes + (t->view ? arena_bytes(t->view_arena) + (size_t)changes * VERSION_BYTES : 0);
}

static bool add_memory(void *ctx, const void *key, size_t len, void *value) {
  *(size_t *)ctx += memory_of(value);
  return true;
}

static bool add_changes(void *ctx, const void *key, size_t len, void *value) {
  const struct transaction *t = value;
  uint32_t changes;
  if (t->write) *(size_t *)ctx += write_bytes(t->write, &changes);
  return true;
}

// All open transactions count, because they can commit at the same time.
[[nodiscard]] static bool fits_on_disk(const struct transaction *t, struct error *err) {
  size_t bytes = 0;
  if (!write_has_parts(t->write)) return true;
  map_each(t->node->own->transactions->by_lsid, add_changes, &bytes);
  if (store_free_bytes(t->node->store) / DISK_COPIES >= bytes) return true;
  return error_set(err, ERR_OutOfDiskSpace,
                   "The file system of the data directory needs %zu MiB of free space to commit the open transactions",
                   bytes * DISK_COPIES >> 20);
}

bool transaction_has_room(struct transaction *t, struct error *err) {
  const struct transactions *all = t->node->own->transactions;
  uint32_t changes;
  size_t bytes = write_bytes(t->write, &changes), own = memory_of(t), total = 0;
  size_t limit = (size_t)all->memory_limit_mb << 20;
  if (t->for_client && bytes >= INTERNAL_BYTES)
    return error_set(err, ERR_TransactionTooLarge,
                     "Total size of all transaction operations must be less than %d. Actual size is %zu",
                     INTERNAL_BYTES, bytes);
  if (own >= limit)
    return error_set(err, ERR_TransactionTooLargeForCache,
                     "The transaction is too large: it needs more than %zu MiB of memory (transactionMemoryLimitMB)",
                     limit >> 20);
  if (changes % RECOUNT_CHANGES && own < t->counted_bytes + RECOUNT_BYTES) return true;
  t->counted_bytes = own;
  map_each(all->by_lsid, add_memory, &total);
  if (total < limit) return fits_on_disk(t, err);
  return error_set(err, ERR_WriteConflict,
                   "The open transactions take more than %zu MiB of memory. :: Please retry your "
                   "operation or multi-document transaction.",
                   limit >> 20);
}
