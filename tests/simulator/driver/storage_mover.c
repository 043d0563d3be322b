// The operators of the storage workload in a sharded cluster. They split, move and merge the chunks of the writers'
// collections. Their commands may fail.
#include "tests/simulator/driver/driver.h"
#include "tests/simulator/driver/storage.h"

enum { FIRST_SPLITS = 6, SETUP_ATTEMPTS = 100, RETRY_MS = 100 };

static const struct storage_run *run_of(const struct actor *a) {
  return (const struct storage_run *)a->run;
}

static bool administer(struct actor *a, const char *name, const char *command) {
  bool ok = !reply_code(actor_call(a, "admin", command));
  report_count(&a->run->report, name, ok ? OUTCOME_OK : OUTCOME_FAILED);
  if (!ok) actor_switch_router(a);
  return ok;
}

static int any_id(struct actor *a) {
  return rng_below(&a->rng, STORAGE_WRITERS) * IDS_PER_WRITER + rng_below(&a->rng, run_of(a)->slots);
}

static int any_shard(struct actor *a) {
  return rng_between(&a->rng, 1, a->run->fleet.plan.shards);
}

static bool is_hashed(const struct actor *a, int collection) {
  return (a->run->seed + (uint64_t)collection) % 3 == 0;
}

static void split(struct actor *a, int collection) {
  (void)administer(a, "split",
                   TEXT(a, "'split':'" STORAGE_DB ".c%d','%s':{'_id':%d}", collection,
                        is_hashed(a, collection) ? "find" : "middle", any_id(a)));
}

void mover_shard_collections(struct actor *a) {
  for (int i = 0; i < run_of(a)->collections; i++) {
    const char *shard =
        TEXT(a, "'shardCollection':'" STORAGE_DB ".c%d','key':{'_id':%s}", i, is_hashed(a, i) ? "'hashed'" : "1");
    for (int n = 0; n < SETUP_ATTEMPTS && !administer(a, "shard", shard); n++) wait_ms(RETRY_MS);
    for (int n = 0; n < FIRST_SPLITS && !is_hashed(a, i); n++) split(a, i);
  }
}

// One of the shards owns the chunk already, so two of them are tried.
static void move(struct actor *a, int collection) {
  int id = any_id(a), first = any_shard(a);
  for (int i = 0; i < 2; i++) {
    if (!administer(a, "move",
                    TEXT(a, "'moveChunk':'" STORAGE_DB ".c%d','find':{'_id':%d},'to':'sh%d','maxTimeMS':3000",
                         collection, id, 1 + (first + i) % a->run->fleet.plan.shards)))
      return;
    if (rng_chance(&a->rng, 50)) id = any_id(a);
  }
}

void mover_turn(struct actor *a) {
  int collection = rng_below(&a->rng, run_of(a)->collections), choice = rng_below(&a->rng, 100);
  if (choice < 80)
    move(a, collection);
  else if (choice < 95)
    split(a, collection);
  else
    (void)administer(a, "merge",
                     TEXT(a, "'mergeAllChunksOnShard':'" STORAGE_DB ".c%d','shard':'sh%d'", collection, any_shard(a)));
}
