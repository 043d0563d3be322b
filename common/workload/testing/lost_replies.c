#include "common/workload/testing/lost_replies.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "proto/reply.h"

enum { MAX_WRITE_SHAPES = 10000 };

static void add_lost_reply(struct injector *in, const struct request *r) {
  struct fault_event e = {
      .kind = FAULT_LOST_REPLY, .moment = BEFORE_REPLY, .target = r->ns ? r->ns : r->db, .detail = r->command->name};
  injector_note_fault(in, r, &e);
}

// A driver retries only once, so no second fault may be aimed at a retry.
bool has_lost_reply(const struct injector *in, const struct request *r) {
  for (size_t i = 0; (r->has_txn_number || r->autocommit_given) && i < REMEMBERED_LOSSES; i++)
    if (has_number(&in->losses[i], r)) return true;
  return false;
}

void remember_loss(struct injector *in, const struct request *r) {
  take_number(&in->losses[in->n_losses++ % REMEMBERED_LOSSES], r);
}

void replace_lost_reply(bson_t *reply, bool retryable) {
  struct error lost;
  error_set(&lost, ERR_HostUnreachable, "The shard's reply was lost. This fault was injected by shardlet --chaos");
  bson_reinit(reply);
  reply_error(reply, &lost);
  if (retryable) BCON_APPEND(reply, "errorLabels", "[", "RetryableWriteError", "]");
}

// Closing the connection would make the driver clear its pool, and that fails the application's other operations,
// including some that drivers never retry. The error therefore says that a shard's reply was lost.
void lose_retried_reply(struct injector *in, const struct request *r, bson_t *reply) {
  remember_loss(in, r);
  add_lost_reply(in, r);
  replace_lost_reply(reply, true);
}

// The application gets an error in any case, so it gets the network error that its own retry code expects.
void lose_connection(struct injector *in, const struct request *r) {
  struct arena *a = r->op->arena;
  add_lost_reply(in, r);
  injector_note_error(in, r,
                      arena_printf(a,
                                   "The write was applied, but its reply was lost at %s. The driver did not retry it.",
                                   time_of_day(a, clock_wall_ms())));
  connection_close(r->conn);
}

bool hits_risky_write(struct injector *in, const struct request *r, const bson_t *reply) {
  bson_t last_error;
  bool changed = doc_doc(reply, "lastErrorObject", &last_error) ? doc_i64(&last_error, "n", 0) > 0
                                                                : doc_i64(reply, "nModified", 0) > 0;
  const char *key = arena_printf(r->op->arena, "%s %s", r->command->name, r->ns ? r->ns : "");
  int64_t *count = map_gets(in->risky_writes, key);
  if (!changed || (!count && map_count(in->risky_writes) == MAX_WRITE_SHAPES)) return false;
  if (!count) (void)map_puts(in->risky_writes, key, count = object_new(sizeof *count));
  int64_t n = ++*count;
  while (n % 10 == 0) n /= 10;
  return n == 1;
}

bool spare_write(struct injector *in, const struct request *r, const bson_t *reply, enum write_risk risk) {
  struct victim victim = victim_of_request(r);
  // Without a current baseline, a spared write uses up its fault, which would otherwise fail another write.
  if (victim.spared && !process_tracker->settings.thorough && risk == WRITE_NOT_IDEMPOTENT)
    (void)hits_risky_write(in, r, reply);
  if (victim.spared)
    victim_note_suspect(process_tracker, &victim, "spared");
  else if (process_tracker->settings.survey != SURVEY_OFF)
    victim_note_error(process_tracker, &victim, r, "If the reply to this write is lost, the driver does not retry it.");
  return victim.spared || process_tracker->settings.survey != SURVEY_OFF;
}

int32_t first_error_code(const bson_t *reply, const struct error *err) {
  bson_iter_t it, code;
  if (err) return err->code;
  if (bson_iter_init(&it, reply) && bson_iter_find_descendant(&it, "writeErrors.0.code", &code))
    return (int32_t)iter_i64(&code);
  if (bson_iter_init(&it, reply) && bson_iter_find_descendant(&it, "writeConcernError.code", &code))
    return (int32_t)iter_i64(&code);
  return doc_i64(reply, "nErrors", 0) > 0 ? ERR_OperationFailed : 0;
}
