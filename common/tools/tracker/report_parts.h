// The parts of the reply to shardletReport that do not concern sharding. No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_REPORT_PARTS_H
#define SHARDLET_WORKLOAD_TESTING_REPORT_PARTS_H

#include "common/bson/doc_array.h"
#include "common/tools/tracker/tracker.h"

struct report_draft {
  struct arena *arena;
  struct records *all; // a private copy, which stays valid across yields
  struct bson_array notes;
  struct bson_array missing; // sentences, each with one reason why the report may lack findings
  struct map *answered;      // for each daemon that has replied: its name, its tracker's id, and "NAME ID"
};

struct pointers {
  void **list;
  size_t n;
};

struct report_draft report_draft_new(struct arena *a); // The caller frees `all`.
// Notes that the records of a process such as "the router HOST:PORT" are lost or out of reach.
void draft_note_loss(struct report_draft *x, const char *process);
// Returns the records of the collections in the order of their namespaces.
struct pointers draft_collections(const struct report_draft *x);
// Exports this daemon's records, and forgets them if `clear` is set.
void tracker_export(struct tracker *t, bool clear, bson_t *out);
// Adds exported records, and notes their gaps. `process` is a phrase as above. `other_cluster` is as in records_import().
void draft_import(struct report_draft *x, const char *process, const bson_t *exported, bool other_cluster);
// Adds the records with which a daemon has replied. `role` is "router" or "member".
void draft_merge(struct report_draft *x, const char *role, const char *name, const bson_t *exported);
// Appends the totals. Call it before the functions below, because it decides whether the tests are the application.
void draft_append_totals(struct report_draft *x, bson_t *reply);
// Appends `findings`, `suspects` and `spared`. Omits the findings that is_obsolete() selects, unless it is NULL.
// A stale read and an optional rejection do not depend on the shard key, so they are never omitted.
void draft_append_findings(struct report_draft *x, bool (*is_obsolete)(const void *ctx, const struct finding *f),
                           const void *ctx, bson_t *reply);
// Appends `withoutLine` and `testShapes`.
void omissions_append(struct arena *a, struct records *all, bson_t *reply);
// Appends `recording`, `overflow` and `notes`, and `missing` if the report is incomplete.
void draft_append_notes(struct report_draft *x, bson_t *reply);

#endif
