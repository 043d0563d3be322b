// The steps of a shard key change that the coordinator requests from every shard. README.md describes them, and
// switch.h states the safety rules. Start at step_command().
#include <string.h>

#include "common/bson/doc.h"
#include "common/node/transactions/transaction.h"
#include "common/store/catalog/successor.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/ddl/retry_records.h"
#include "shardd/ddl/shard_collection_checks.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/metadata/long_writes.h"
#include "shardd/migration/migrations.h"
#include "shardd/ranges/range_deleter.h"
#include "shardd/ranges/shard_index.h"
#include "shardd/reshard/part.h"
#include "shardd/reshard/recipient.h"
#include "shardd/reshard/swap.h"

enum { POLL_MS = 2 }; // between the checks whether transactions and multi-document writes have finished

// Makes the coordinator try the step again later.
static bool reply_busy(bson_t *reply) {
  return BSON_APPEND_INT32(reply, "busy", 1);
}

// Returns the time that the coordinator allows for the step.
static int64_t time_limit_ms(const struct request *r) {
  return (int32_t)doc_i64(r->body, "millis", INT32_MAX);
}

static struct collection *collection_of(const struct reshard_participant *p) {
  return store_collection_by_uuid(p->sh->node.store, p->routing->collection.uuid);
}

[[nodiscard]] static struct collection *new_collection(const struct reshard_participant *p, struct error *err) {
  struct collection *c = store_collection_by_uuid(p->sh->node.store, p->id);
  if (!c) error_set(err, ERR_ConflictingOperationInProgress, "The copy of %s was dropped", p->ns);
  return c;
}

static bool has_chunks(const struct reshard_participant *p) {
  return chunk_map_shard_count(p->routing->chunks, p->sh->name) > 0;
}

[[nodiscard]] static bool new_key(struct arena *a, const struct reshard_participant *p, struct shard_key *out,
                                  struct error *err) {
  bson_t pattern;
  if (!doc_doc(p->request, "key", &pattern))
    return error_set(err, ERR_NoSuchKey, "The step 'begin' has specified no key");
  return shard_key_parse(a, doc_copy(a, &pattern), out, err);
}

// Checks that the local collection can have the new key, if the change has one. Appends `unindexed` if the copy needs a
// new index on that key.
[[nodiscard]] static bool check_key(struct arena *a, const struct reshard_participant *p, bson_t *reply,
                                    struct error *err) {
  struct buf why __attribute__((cleanup(buf_cleanup))) = {0};
  struct shard_collection x = {.ns = p->ns,
                               .simple_collation = true,
                               .enforce_uniqueness_check = doc_bool(p->request, "enforceUniquenessCheck", true)};
  const struct collection *c = collection_of(p);
  if (!has_chunks(p)) return true;
  if (!c) return error_set(err, ERR_ConflictingOperationInProgress, "%s was dropped during the operation", p->ns);
  if (!doc_has(p->request, "key")) return true;
  if (!new_key(a, p, &x.key, err) || !shard_collection_check_key(a, &x, c, err)) return false;
  if (shard_index_find(c, &x.key, &why)) return true;
  if (doc_bool(p->request, "copies", false)) return BSON_APPEND_INT32(reply, "unindexed", 1);
  return error_set(err, ERR_InvalidOptions,
                   "Please create an index that starts with the proposed shard key before refining it. %s",
                   buf_str(&why));
}

// --- starting an attempt ---

// Stops the collection's migrations. Until the participant ends, no range of it reaches or leaves this shard (rule S5).
[[nodiscard]] static bool stop_migrations(struct operation *op, struct reshard_participant *p, struct error *err) {
  bson_oid_t epoch;
  struct routing *r;
  if (p->routing) return true;
  p->holds_migrations = migrations_hold(op, p->sh->migrations, p->ns, true, err);
  if (!p->holds_migrations || !metadata_load(op, p->sh->metadata, p->ns, &r, err)) return false;
  p->routing = r;
  return (r->tracked && doc_oid(p->request, "epoch", &epoch) && bson_oid_equal(&epoch, &r->collection.epoch)) ||
         error_set(err, ERR_ConflictingOperationInProgress, "%s was dropped and recreated during the operation", p->ns);
}

static bool add_bytes(void *sum, struct collection *c) {
  for (size_t i = 0; !c->internal && i < c->n_files; i++) *(int64_t *)sum += c->files[i]->bytes;
  return true;
}

[[nodiscard]] static bool begin(struct request *r, struct reshard_participant *p, bson_t *reply, struct error *err) {
  int64_t load = 0;
  if (!stop_migrations(r->op, p, err) || !check_key(r->op->arena, p, reply, err)) return false;
  const struct collection *named = store_collection(p->sh->node.store, p->ns);
  if (named && named != collection_of(p) && doc_bool(p->request, "copies", false))
    return error_set(err, ERR_InvalidUUID, "This shard has another collection with the name %s", p->ns);
  store_each_collection(p->sh->node.store, add_bytes, &load);
  BSON_APPEND_INT64(reply, "load", load);
  if (!doc_bool(p->request, "copies", false) || !has_chunks(p)) return true;
  struct collection *c = collection_of(p);
  struct collection_stats stats;
  donor_free(p->donor); // the coordinator repeats this step if any shard was busy
  p->donor = NULL;
  if (index_is_being_built(c)) return reply_busy(reply);
  // The capture starts in the step that describes the collection, so it sees every later change (rule S1).
  p->donor = donor_new(p->sh, c, p->routing);
  collection_plan_append(reply, c);
  collection_stats(c, &stats);
  BSON_APPEND_INT64(reply, "documents", stats.count - range_deleter_orphans(p->sh->deleter, c->uuid));
  BSON_APPEND_INT64(reply, "bytes", stats.bytes);
  return true;
}

// Builds an index on the refined key if this shard has orphans, because the range deleter uses that index. A shard
// without chunks has not received the client's createIndexes.
[[nodiscard]] static bool index_orphans(struct request *r, struct reshard_participant *p, bson_t *reply,
                                        struct error *err) {
  const struct collection *c = collection_of(p);
  struct shard_key key;
  if (!new_key(r->op->arena, p, &key, err)) return false;
  if (!c || !range_deleter_has_any(p->sh->deleter, c->uuid) || shard_index_find(c, &key, NULL)) return true;
  (void)local_create_index(r->op, p->sh, p->ns, key.pattern, false, err); // a failure only slows the deletion down
  return true;
}

// --- copying ---

[[nodiscard]] static bool sample(struct request *r, struct reshard_participant *p, bson_t *reply, struct error *err) {
  struct shard_key key;
  return !p->donor || (new_key(r->op->arena, p, &key, err) &&
                       donor_sample(r->op, p->donor, &key, doc_double(r->body, "share", 1), reply, err));
}

// Sends the records of retryable writes on earlier collections with this name (rule R4 of write_batch.h).
[[nodiscard]] static bool send_earlier_records(struct operation *op, const struct reshard_participant *p,
                                               const bson_t *recipients, struct error *err) {
  struct shard_list to = {.names = arena_alloc(op->arena, (bson_count_keys(recipients) + 1) * sizeof *to.names)};
  for (bson_iter_t it = doc_iter(recipients); bson_iter_next(&it);) to.names[to.n++] = bson_iter_key(&it);
  return retry_records_send_earlier(op, p->sh, p->ns, p->routing->collection.uuid, &to, err);
}

[[nodiscard]] static bool prepare(struct request *r, struct reshard_participant *p, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  struct ddl d = {.op = r->op, .node = &p->sh->node, .quiet = true};
  struct collection_plan plan;
  bson_t recipients, key;
  if (!request_required_doc(r, "recipients", &recipients, err) || !request_required_doc(r, "key", &key, err) ||
      !collection_plan_parse(a, aside_namespace(a, p->ns, p->id), r->body, &plan, err) ||
      (p->donor && !(donor_prepare(p->donor, r->body, err) && send_earlier_records(r->op, p, &recipients, err))))
    return false;
  struct collection_spec spec = {
      .ns = plan.ns, .uuid = p->id, .options = plan.options, .shard_key = &key, .indexes = plan.indexes};
  if (!doc_has(&recipients, p->sh->name)) return true;
  BSON_APPEND_INT32(reply, "receives", 1);
  if (!ddl_create(&d, &spec, err)) return false;
  struct collection *c = new_collection(p, err);
  if (c && !p->received) p->received = tally_new_empty(c, 0);
  return c != NULL;
}

[[nodiscard]] static bool copy(struct request *r, struct reshard_participant *p, bson_t *reply, struct error *err) {
  p->metadata->section.brake_ms = (uint16_t)doc_i64(r->body, "brakeMillis", 0);
  if (!p->donor) return true;
  donor_defer_records(p->donor, doc_bool(r->body, "deferRecords", false));
  return donor_send(r->op, p->donor, ROUND_COPY, time_limit_ms(r), reply, err);
}

// --- entering the critical section ---

// Implements the step "look". Replies `busy` if a transaction or multi-document write has run for longer than the given
// time. It is unlikely to finish soon, so other writes are not held back for it.
[[nodiscard]] static bool check_long_operations(struct request *r, struct reshard_participant *p, bson_t *reply,
                                                struct error *err) {
  int64_t started_by = loop_now_ms(r->op->loop) - time_limit_ms(r);
  return !(long_writes_since(p->sh, p->ns, started_by) ||
           transactions_have_namespace(&p->sh->node, p->ns, started_by)) ||
         reply_busy(reply);
}

[[nodiscard]] static bool await_running_operations(struct request *r, struct reshard_participant *p, bson_t *reply,
                                                   struct error *err) {
  int64_t until = loop_now_ms(r->op->loop) + time_limit_ms(r);
  while (long_writes_since(p->sh, p->ns, INT64_MAX) ||
         (p->metadata->section.closed && transactions_have_namespace(&p->sh->node, p->ns, INT64_MAX))) {
    if (loop_now_ms(r->op->loop) >= until) return reply_busy(reply);
    if (!op_sleep(r->op, POLL_MS, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool await_long_writes(struct request *r, struct reshard_participant *p, bson_t *reply,
                                            struct error *err) {
  participant_hold_long_writes(p);
  return await_running_operations(r, p, reply, err);
}

[[nodiscard]] static bool await_transactions(struct request *r, struct reshard_participant *p, bson_t *reply,
                                             struct error *err) {
  p->metadata->section.closed = true;
  event_signal(&p->metadata->section.changed);
  return await_running_operations(r, p, reply, err);
}

struct block_state {
  struct reshard_participant *p;
  int64_t ms;
  bson_t *reply;
  struct error error; // the first error
};

// Logs the critical section and sends the last changes in parallel, because writes are blocked meanwhile.
static void log_section_or_send(struct operation *op, size_t i, void *ctx) {
  struct block_state *b = ctx;
  const struct reshard_participant *p = b->p;
  struct error err = {0};
  bool ok = i ? donor_send(op, p->donor, ROUND_BLOCKED, b->ms, b->reply, &err)
              : op_check(op, &err) && local_put_now(op, &p->sh->node, SECTIONS_NS,
                                                    section_document(op->arena, p->ns, p->owner, p->owner, true), &err);
  if (!ok && !b->error.code) b->error = err;
}

// Enters and logs the critical section (rule S2). After a reply without `busy`, this shard serves no request for the
// collection until it receives the outcome, even across a failover.
[[nodiscard]] static bool block(struct request *r, struct reshard_participant *p, bson_t *reply, struct error *err) {
  struct block_state b = {.p = p, .ms = time_limit_ms(r), .reply = reply};
  participant_admit_writes(p); // the critical section begins before the waiting writes can run
  if (!section_enter(r->op, p->sh, p->ns, p->owner, p->owner, false, err))
    return err->code == ERR_LockTimeout && reply_busy(reply);
  if (long_writes_since(p->sh, p->ns, INT64_MAX)) return reply_busy(reply);
  if (check_key(r->op->arena, p, reply, &b.error)) op_parallel(r->op, p->donor ? 2 : 1, log_section_or_send, &b);
  section_block_reads(p->sh, p->ns, p->owner);
  if (!b.error.code) return true;
  section_leave(p->sh, p->ns, p->owner);
  *err = b.error;
  return false;
}

[[nodiscard]] static bool send_rejected(struct request *r, struct reshard_participant *p, bson_t *reply,
                                        struct error *err) {
  return !p->donor || donor_send(r->op, p->donor, ROUND_REJECTED, time_limit_ms(r), reply, err);
}

// Reports the checksums that the coordinator compares (rule S3).
[[nodiscard]] static bool report_checksums(struct request *r, struct reshard_participant *p, bson_t *reply,
                                           struct error *err) {
  if (p->donor && !donor_append_checksum(p->donor, reply, err)) return false;
  if (!p->received) return true;
  const struct collection *c = new_collection(p, err);
  if (!c) return false;
  struct collection_stats stats;
  collection_stats(c, &stats);
  checksum_append(reply, "received",
                  (struct checksum){.documents = stats.count, .sum = tally_checksum(p->received).sum});
  return true;
}

// Leaves the critical section after a switch that must be tried again.
[[nodiscard]] static bool reopen(struct request *r, struct reshard_participant *p, bson_t *reply, struct error *err) {
  participant_admit_writes(p);
  return swap_finish(r->op, p->sh, p->ns, p->id, NULL, err);
}

// --- the commands ---

typedef bool (*step_fn)(struct request *r, struct reshard_participant *p, bson_t *reply, struct error *err);

static step_fn find_step(const char *name) {
  static const struct {
    const char *name;
    step_fn run;
  } steps[] = {
      {"begin", begin},
      {"indexOrphans", index_orphans},
      {"sample", sample},
      {"prepare", prepare},
      {"copy", copy},
      {"look", check_long_operations},
      {"awaitLongWrites", await_long_writes},
      {"awaitTransactions", await_transactions},
      {"block", block},
      {"sendRefused", send_rejected},
      {"checksum", report_checksums},
      {"reopen", reopen},
  };
  for (size_t i = 0; i < sizeof steps / sizeof *steps; i++)
    if (!strcmp(steps[i].name, name)) return steps[i].run;
  return NULL;
}

[[nodiscard]] static bool read_attempt(const struct request *r, uint8_t id[16], struct error *err) {
  if (!doc_uuid(r->body, "id", id) || !r->coll)
    return error_set(err, ERR_BadValue, "%s requires a namespace and an id", r->name);
  return shard_require_identity(shard_of(r), err) && namespace_valid(r->coll, err);
}

[[nodiscard]] static bool reject_as_ended(const struct request *r, struct error *err) {
  return error_set(err, ERR_NoSuchReshardCollection, "This shard no longer participates in the shard key change of %s",
                   r->coll);
}

[[nodiscard]] static bool step_command(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  const char *name = doc_str(r->body, "step", "");
  uint8_t id[16];
  if (!read_attempt(r, id, err) || !shard_wait_recovered(r->op, sh, err)) return false;
  struct reshard_participant *p = participant_find(sh, id);
  if (!strcmp(name, "end")) {
    participant_end(p);
    return true;
  }
  step_fn run = find_step(name);
  if (!run) return error_set(err, ERR_BadValue, "Unknown step '%s'", name);
  if (!p && run == begin && !sh->stopping) p = participant_new(sh, r->coll, id, r->body);
  if (!p || p->running_step) return reject_as_ended(r, err);
  p->running_step = r->op;
  bool ok = run(r, p, reply, err);
  p->running_step = NULL;
  if (p->ended) ok = reject_as_ended(r, err);
  if (!ok) participant_end(p);
  return ok;
}

[[nodiscard]] static bool finish(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  uint8_t id[16];
  bson_t outcome;
  if (!read_attempt(r, id, err)) return false;
  participant_end(participant_find(sh, id));
  return swap_finish(r->op, sh, r->coll, id, doc_doc(r->body, "outcome", &outcome) ? &outcome : NULL, err);
}

[[nodiscard]] static bool finish_command(struct request *r, bson_t *reply, struct error *err) {
  return ddl_run(r, finish, reply, err);
}

enum { INTERNAL = CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL };

const struct command shardd_reshard_part_commands[] = {
    {"_shardsvrReshardStep", NULL, INTERNAL, step_command, "Runs one step of a shard key change on this shard."},
    {"_shardsvrReshardReceive", NULL, INTERNAL, recipient_receive,
     "Receives documents of a collection that is being resharded."},
    {"_shardsvrReshardFinish", NULL, INTERNAL, finish_command,
     "Completes or rolls back a shard key change on this shard."},
    {0},
};
