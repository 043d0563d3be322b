// Runs the steps of two_phase.h until the write is done. As on MongoDB, a lost race never fails the write. It means that
// another write has made progress, so only the operation's time limit or a kill ends the repetitions.
//
//   - A sorted write needs the first document of all shards. It applies only if that document's sort fields are
//     unchanged, and the writes of one router take turns at the document (contention.h).
//   - Any other write needs no particular document. If it meets a competitor, it sends the client's own filter to a
//     random shard among those with matches. That shard chooses the document in the step that changes it.
//   - An upsert that gets DuplicateKey searches again, because a competitor may have inserted a matching document.
#ifndef SHARDLET_MONGOS_TWO_PHASE_RUN_H
#define SHARDLET_MONGOS_TWO_PHASE_RUN_H

#include "mongos/writes/two_phase.h"

// The parts that differ between findAndModify and a statement of update or delete. `ctx` is that of the struct two_phase.
struct two_phase_form {
  // Fills the body and the sequences of a call with the client's statement, but with another filter. It is an upsert of
  // the document `inserted`, unless that is NULL.
  void (*build)(void *ctx, const bson_t *filter, const bson_t *inserted, struct shard_call *call);
  // Sends such a call. Returns false if the command or its statement has failed. May yield.
  bool (*send)(void *ctx, struct shard_call *call, struct error *err);
  // Returns true if the reply reports a matched or inserted document.
  bool (*has_matched)(const bson_t *reply);
  // Computes the document that an upsert inserts. May yield.
  bool (*upsert)(void *ctx, const struct placement *p, struct upsert_document *out, struct error *err);
  const char *update_field; // the field of the filter's `options` that has the update
};

struct two_phase {
  struct request *r;
  const struct two_phase_form *form;
  void *ctx;
  struct filter_spec filter; // its `command` comes from two_phase_command()
  const bson_t *sort;        // NULL = any matching document will do
  bool upsert;
  // The result, which lives in the operation's arena. `reply` is NULL if nothing has matched and no shard has anything to report.
  const bson_t *reply;
  const char *shard;
};

// Runs the write. A failure may be a stale version error, and the caller must then route the write again. May yield.
[[nodiscard]] bool two_phase_run(struct two_phase *t, const struct placement *p, struct error *err);

#endif
