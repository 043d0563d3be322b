// Single-document writes whose filter does not determine the shard. The router first finds a matching document, and
// then writes to its shard. The steps are:
//
//   - Probe. If the write has a txnNumber, the router asks every shard whether it has already executed the statement,
//     because a retry must not choose another document. The probe is the same statement with a filter that matches
//     nothing, so a shard that has the record replies from it. The probe also begins an attempt
//     (common/node/sessions/attempts.h). Earlier attempts that are still running can then change nothing, and must
//     start again.
//   - Find. The router reads the _id and the shard key of one matching document.
//   - Write. It sends the statement to that document's shard, with the client's filter and that _id and key. If the
//     document no longer matches, it repeats the find. two_phase_run.h explains how competing writes make progress.
//   - Upsert. If nothing matches, the router builds the new document and sends it to the shard that owns its key.
//
// If a majority write can wait for lagging secondaries, the first probe must not wait, because the write would not be
// applied meanwhile. If no write follows, a second probe waits for the write concern instead.
#ifndef SHARDLET_MONGOS_TWO_PHASE_H
#define SHARDLET_MONGOS_TWO_PHASE_H

#include "common/query/update/update.h"
#include "mongos/routing/shard_call.h"
#include "mongos/writes/write_target.h"

// The location of one matching document.
struct found_document {
  bool found;
  const bson_t *key;    // {_id: ..., <shard key fields>}
  struct target target; // its shard
  bool is_ordered;      // it is the first of a sort, or the nearest one
  const bson_t *whole;  // the document if the find has sorted by its fields, and otherwise NULL
  // The shards that have a matching document.
  struct target *matching;
  size_t n_matching;
};

// Returns the command that both phases must use. If the filter is random, it is a copy with a seed in its `let`.
const bson_t *two_phase_command(struct arena *a, const bson_t *command, const bson_t *filter);

// Finds one matching document. It is the first in the order `sort`, or any if `sort` is NULL. The find uses the `let`
// of f->command, and the collation and hint of f->options.
[[nodiscard]] bool two_phase_find(struct request *r, const struct placement *p, const struct filter_spec *f,
                                  const bson_t *sort, struct found_document *out, struct error *err);
// Returns the find command that two_phase_find() sends to the shards.
const bson_t *two_phase_find_command(struct arena *a, const struct placement *p, const struct filter_spec *f,
                                     const bson_t *sort);

// Returns the filter of the write: {$and: [filter, {_id: {$eq: ..}, key: {$eq: ..}...}]}.
const bson_t *two_phase_filter(struct arena *a, const bson_t *filter, const struct found_document *d);
// Returns a filter that matches nothing and can replace the client's `filter` in its statement.
const bson_t *two_phase_no_match(struct arena *a, const bson_t *filter);

// Checks that the update in `field` of `holder` is valid. Call it if nothing has matched, because no shard then gets to
// report the error.
[[nodiscard]] bool two_phase_update_check(struct arena *a, const struct filter_spec *f, const bson_t *holder,
                                          const char *field, struct error *err);

// Rejects $where, and $expr in an upsert. No shard can do that, because the first phase is a read, and neither phase sends
// the client's filter together with `upsert`. May yield.
[[nodiscard]] bool two_phase_check_filter(struct arena *a, const struct filter_spec *f, bool upsert, struct error *err);

// The document that an upsert inserts, its filter {_id, shard key}, and the shard that owns it.
struct upsert_document {
  const bson_t *doc, *filter;
  struct target target;
};
[[nodiscard]] bool two_phase_upsert(struct arena *a, const struct placement *p, const struct filter_spec *f,
                                    const bson_value_t *update, const bson_t *array_filters,
                                    struct upsert_document *out, struct error *err);

// Returns true if the shard has replied from its record of an earlier execution of the same statement.
bool reply_is_retried(const bson_t *reply);

// Runs a statement of an update or delete command in two phases, and adds its result to *out. Returns false on failure,
// which may be a stale version error.
[[nodiscard]] bool two_phase_write(struct request *r, const struct write_command *w, size_t op,
                                   const struct placement *p, struct write_result *out, struct error *err);

#endif
