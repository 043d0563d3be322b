#include "common/tools/tracker/lost_replies.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "proto/reply.h"

enum { MAX_WRITE_SHAPES = 10000, MAX_LOSSES = 10000 };

// The last write or commit of a session that has failed once.
struct loss {
  int64_t txn_number;
  int64_t event; // in the history, or 0
};

static const struct loss *loss_of(const struct injector *in, const struct request *r) {
  bool has_number = r->has_txn_number || r->autocommit_given; // a router clears the former in a transaction
  const struct loss *loss = has_number && r->has_lsid ? map_get(in->losses, r->lsid, sizeof r->lsid) : NULL;
  return loss && loss->txn_number == r->txn_number ? loss : NULL;
}

// A driver retries only once, so no second fault may be aimed at a retry.
bool has_lost_reply(const struct injector *in, const struct request *r) {
  return loss_of(in, r) != NULL;
}

bool is_retried_write(const struct injector *in, const struct request *r, const bson_t *reply) {
  return has_lost_reply(in, r) || doc_has(reply, "retriedStmtIds") || doc_has(reply, "retriedStmtId");
}

static bool drop_oldest(void *losses, const void *key, size_t len, void *value) {
  free(map_remove(losses, key, len));
  return false;
}

static void store_loss(struct injector *in, const uint8_t lsid[16], int64_t txn_number, int64_t event) {
  struct loss *loss = object_new(sizeof *loss);
  *loss = (struct loss){txn_number, event};
  free(map_remove(in->losses, lsid, 16));
  if (map_count(in->losses) == MAX_LOSSES) map_each(in->losses, drop_oldest, in->losses);
  (void)map_put(in->losses, lsid, 16, loss);
}

void remember_loss(struct injector *in, const struct request *r) {
  if (!has_lost_reply(in, r)) store_loss(in, r->lsid, r->txn_number, 0);
}

static struct retry_mark mark_of(const struct request *r) {
  return (struct retry_mark){
      .key = hash_bytes(hash_bytes(0, r->lsid, sizeof r->lsid), &r->txn_number, sizeof r->txn_number)};
}

// If `subject` is NULL, the event describes the request.
static int64_t add_lost_reply(struct injector *in, const struct request *r, const bson_t *subject) {
  struct fault_event e = {.kind = FAULT_LOST_REPLY,
                          .moment = BEFORE_REPLY,
                          .target = r->ns ? r->ns : r->db,
                          .detail = r->command->name,
                          .subject = subject};
  return injector_note_fault(in, r, &e);
}

void replace_lost_reply(bson_t *reply, bool retryable) {
  bson_reinit(reply);
  reply_error(reply, process_tracker->host.lost_reply);
  if (retryable) BCON_APPEND(reply, "errorLabels", "[", "RetryableWriteError", "]");
}

// Closing the connection would make the driver clear its pool, and that fails the application's other operations,
// including some that drivers never retry. The request therefore gets an error on an open connection.
void lose_retried_reply(struct injector *in, const struct request *r, const bson_t *subject, bson_t *reply) {
  int64_t event = add_lost_reply(in, r, subject);
  store_loss(in, r->lsid, r->txn_number, event);
  fault_history_expect_retry(&in->history, event, mark_of(r));
  replace_lost_reply(reply, true);
  // Another router cannot recognize the retry by itself, because the reply shows no retry if it has changed nothing.
  bson_t *news = arena_bson(r->op->arena);
  struct peer_reply *replies;
  size_t n;
  doc_append_uuid(news, "_shardletChaosLoss", r->lsid);
  BSON_APPEND_INT64(news, "number", r->txn_number);
  (void)tracker_call_routers(r, news, &replies, &n);
}

// The application gets an error in any case, so it gets the network error that its own retry code expects.
void lose_connection(struct injector *in, const struct request *r) {
  struct arena *a = r->op->arena;
  fault_history_resolve(&in->history, add_lost_reply(in, r, NULL), OUTCOME_NOT_RETRIED);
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

bool spare_write(const struct request *r) {
  struct victim victim = victim_of_request(r);
  if (victim.spared)
    victim_note_suspect(process_tracker, &victim, "spared");
  else if (process_tracker->settings.survey != SURVEY_OFF)
    victim_note_error(process_tracker, &victim, r, "If the reply to this write is lost, the driver does not retry it.");
  return victim.spared || process_tracker->settings.survey != SURVEY_OFF;
}

int32_t first_error_code(const bson_t *reply, const struct error *err) {
  return err ? err->code : reply_write_error(reply);
}

// --- aimed losses ---

// Returns whether the first retryable write and the first commit of each shape lose their replies. On a router, this
// needs all aimed kinds, so that runs without the later kinds keep their faults.
static bool losses_are_aimed(const struct injector *in) {
  bool has_schedule = process_tracker->host.fault_kinds == fault_kinds_of_topology(false);
  unsigned aimed = fault_kinds_with(IN_GROUP_AIMED);
  return has_schedule ? (in->kinds & aimed) == aimed : injector_has(in, FAULT_LOST_REPLY);
}

void losses_admit(struct injector *in, const struct request *r) {
  const struct loss *loss = loss_of(in, r);
  if (loss && loss->event)
    fault_history_resolve(&in->history, loss->event, OUTCOME_RETRIED);
  else if (loss)
    fault_history_see_retry(&in->history, mark_of(r));
}

bool lose_first_reply(struct injector *in, const struct request *r, bson_t *reply, const struct error *err) {
  if (!losses_are_aimed(in) || retry_class_of(r) != RETRY_BY_DRIVER) return false;
  // A fail point or an election may have used up the driver's retry.
  if (first_error_code(reply, err)) {
    remember_loss(in, r);
    return false;
  }
  if (is_retried_write(in, r, reply) || process_tracker->settings.survey != SURVEY_OFF) {
    fault_chances_note(&in->history.chances, 1U << FAULT_LOST_REPLY, true);
    return false;
  }
  struct victim victim = injector_victim_of(in, r);
  fault_chances_note(&in->history.chances, 1U << FAULT_LOST_REPLY, victim.spared);
  if (victim.spared && !r->autocommit_given) victim_note_suspect(process_tracker, &victim, "spared");
  if (victim.spared || !injector_is_first(in, FAULT_LOST_REPLY, victim_hash(0, &victim))) return false;
  // Nearly every write would be a suspect and displace the others, so the event has the token for a baseline.
  bson_t *subject = doc_clone(r->op->arena, victim_describe(r->op->arena, &victim));
  BCON_APPEND(subject, "spares", "[", BCON_UTF8(victim.token), "]");
  lose_retried_reply(in, r, subject, reply);
  return true;
}

bool run_chaos_loss(struct request *r, bson_t *reply, struct error *err) {
  uint8_t lsid[16];
  if (!doc_uuid(r->body, r->command->name, lsid))
    return error_set(err, ERR_BadValue, "%s needs the UUID of a session", r->command->name);
  store_loss(process_tracker->injector, lsid, doc_i64(r->body, "number", 0), 0);
  return true;
}

bool lose_risky_reply(struct injector *in, const struct request *r, const bson_t *reply) {
  enum write_risk risk = write_risk_of(r);
  if (risk != WRITE_NOT_IDEMPOTENT || spare_write(r) || !hits_risky_write(in, r, reply)) return false;
  lose_connection(in, r);
  return true;
}
