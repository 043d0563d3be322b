// The rehearsal of `shardlet plan --try` applies the keys on a temporary cluster and measures the predicted figures.
//
// It loads the dump with its indexes, but holds back the newest 5% of each collection, up to 1,000 documents. It
// balances one collection at a time, inserts the newest documents, and counts them on each shard. It then asks the
// router to explain about 2,000 logged filters per collection. For a sample or for --growth, it scales the chunk size
// so that the number of chunks matches the plan, up to about 1,200 in total.
#ifndef SHARDLET_CLI_PLAN_REHEARSAL_H
#define SHARDLET_CLI_PLAN_REHEARSAL_H

#include "common/base/buf.h"
#include "deploy/cli/plan/plan.h"
#include "deploy/cli/test/test_cluster.h"

struct rehearsed_collection {
  const struct collection_plan *plan;
  const struct candidate *key; // its first layout is the prediction
  const char *error;           // NULL if the collection was sharded and measured
  int64_t documents;           // the number that was loaded
  double sample_rate;
  int64_t chunk_bytes, chunks, jumbo_chunks;
  struct layout measured; // only `shards`, `shares`, `largest` and `targeted` are set
};

struct rehearsal {
  size_t shards;
  struct rehearsed_collection *collections;
  size_t n_collections;
  const char **notes;
  size_t n_notes, notes_cap;
  struct test_cluster cluster;
  bool is_running; // the cluster has not been stopped
};

// rehearsal.c
// Rehearses a plan that has a spool, and leaves the cluster running. Prints errors, and shows its progress if standard
// error is a terminal. Sets p->rehearsal unless the whole rehearsal fails. Returns the exit code.
[[nodiscard]] int rehearsal_run(struct plan *p, struct rehearsal *r);
// Stops the cluster if it runs. If `waits` is true, first prints its addresses and waits for a signal.
void rehearsal_end(struct rehearsal *r, bool waits);

// formats.c
// Each function appends the rehearsal's part of a report, or nothing if p->rehearsal is NULL.
void rehearsal_format_terminal(const struct plan *p, struct buf *out);
void rehearsal_format_markdown(const struct plan *p, struct buf *out);
void rehearsal_format_html(const struct plan *p, struct buf *out);
void rehearsal_format_json(const struct plan *p, struct buf *out); // a comma and the field "rehearsal"

#endif
