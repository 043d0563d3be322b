// The hooks around a member's requests.
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/operation_time.h"
#include "common/node/tools/internal.h"
#include "common/tools/tracker/aimed.h"
#include "common/tools/tracker/attempts.h"
#include "common/tools/tracker/failed_operations.h"
#include "common/tools/tracker/lost_replies.h"
#include "common/tools/tracker/observation.h"
#include "common/tools/tracker/outage.h"
#include "common/tools/tracker/stale_reads.h"

enum {
  FIRST_TERM = 2, // of the first primary of a new set
  MAX_SESSIONS = 100000,
};

// After an election, the first write of a session may be the driver's only retry of a write that the old primary has
// failed. It must keep its reply.
static void spare_possible_retry(struct member_testing *m, const struct request *r) {
  if (!r->has_txn_number || repl_term(request_node(r)->repl) <= FIRST_TERM || map_count(m->sessions) == MAX_SESSIONS)
    return;
  if (!map_put(m->sessions, r->lsid, sizeof r->lsid, m) && retry_class_of(r) == RETRY_BY_DRIVER)
    remember_loss(m->tracker->injector, r);
}

bool member_testing_admit(struct request *r, struct error *err) {
  struct member_testing *m = request_node(r)->own->testing;
  struct injector *in = m->tracker->injector;
  if (m->tracker->outage && !outage_admit(m->tracker->outage, r, err)) return false;
  if (m->tracker->errors && !failed_operations_admit(m->tracker->errors, r, err)) return false;
  if (m->tracker->settings.strict && testing_is_application(r)) order_vary_groups(r);
  if (!in->kinds || !is_from_application(r)) return true;
  in->operations += testing_is_application(r);
  if (injector_has(in, FAULT_CRASH)) crash_if_selected(m, r);
  spare_possible_retry(m, r);
  return aimed_admit(in, r, err);
}

static bool record_statement(void *observation, const struct statement *s) {
  struct observation *o = observation;
  (void)op_yield_if_due(o->r->op, NULL); // a report may replace the records here
  struct collection_record *c = records_collection(o->t->records, s->ns);
  struct shape_record unkept = {0};
  bson_t filter = BSON_INITIALIZER;
  const bson_t *shape = &filter, *result = indexed_list_entry(&o->errors, s->index);
  observation_count(o, s);
  if (!c) {
    o->t->records->overflow++;
    return true;
  }
  if (s->method == METHOD_INSERT) {
    c->inserts++;
  } else {
    tracker_build_shape(o->t, s, NULL, &filter);
    shape = shape_in_findings(o->r->op->arena, s, NULL, observation_count_shape(o, s, c, &unkept)->shape);
  }
  if (!result || !doc_has(result, "code")) attempts_note_statement(o->r, s, shape, observed_writes(o, s) > 0);
  return true;
}

static void record(struct request *r, const bson_t *reply) {
  struct observation o;
  if (!observation_begin(&o, r, reply)) return;
  (void)statements_each(r, record_statement, &o);
  o.t->records->operations += !o.statements && r->ns;
}

static int64_t members_with_data(const struct request *r) {
  int64_t n = 0;
  for (const bson_t **m = array_docs(r->op->arena, repl_config(request_node(r)->repl), "members", NULL); *m; m++)
    n += !doc_bool(*m, "arbiterOnly", false);
  return n;
}

// A set of one member stands for a set with secondaries in production. It cannot recognize a direct connection.
static enum read_source source_of(const struct request *r) {
  if (r->read_mode == READ_PRIMARY) return SOURCE_PRIMARY;
  if (repl_state(request_node(r)->repl) == MEMBER_SECONDARY) return SOURCE_SECONDARY;
  if (!read_mode_allows_lag(r->read_mode)) return SOURCE_PRIMARY;
  return members_with_data(r) > 1 ? SOURCE_SELECTED : SOURCE_SECONDARY;
}

static void observe_for_stale_reads(const struct request *r, const bson_t *reply) {
  const struct node *n = request_node(r);
  if (n->own->standalone || !repl_config(n->repl)) return;
  if (r->command->flags & CMD_OP_QUERY && client_is_application(r)) stale_reads_note_handshake(r);
  if (!is_from_application(r)) return;
  int64_t acknowledged = acknowledging_members(r->has_write_concern ? &r->write_concern : NULL, reply);
  struct served_request served = {.source = source_of(r),
                                  .on_secondary = repl_state(n->repl) == MEMBER_SECONDARY,
                                  .operation_time = request_operation_time(r, true),
                                  .is_on_all_members = acknowledged && acknowledged >= members_with_data(r)};
  stale_reads_observe(r, reply, &served);
}

// A standalone server has no retryable writes and no transactions, so an application could not protect any write.
static bool may_lose_connection(const struct injector *in, const struct request *r, const bson_t *reply) {
  return injector_has(in, FAULT_LOST_REPLY) && !request_node(r)->own->standalone && testing_is_application(r) &&
         retry_class_of(r) == RETRY_NEVER_WRITE && !first_error_code(reply, NULL);
}

static bool finish(struct member_testing *m, struct request *r, bson_t *reply, const struct error **err) {
  struct injector *in = m->tracker->injector;
  if (!*err) tracker_note_unrecorded(r);
  if (!*err && m->tracker->settings.record) observe_for_stale_reads(r, reply);
  if (!*err && m->tracker->settings.record && testing_is_application(r)) record(r, reply);
  bool is_open = !m->tracker->outage || outage_finish(m->tracker->outage, r, reply, err);
  if (*err && (*err)->code == ERR_Unauthorized) return true;
  attempts_finish(r, *err);
  if (!is_open) return false;
  if (!is_from_application(r)) return true;
  if (m->tracker->errors) failed_operations_finish(m->tracker->errors, r, reply, err);
  if (in->kinds && aimed_finish(in, r, reply, *err)) *err = m->tracker->host.lost_reply;
  bool is_closed = !*err && may_lose_connection(in, r, reply) && lose_risky_reply(in, r, reply);
  m->has_served |= testing_is_application(r);
  m->has_unsaved_records = m->has_served;
  return !is_closed;
}

bool member_testing_finish(struct request *r, bson_t *reply, const struct error **err) {
  struct member_testing *m = request_node(r)->own->testing;
  if (!r->conn || !r->command) return true;
  bool is_open = finish(m, r, reply, err);
  member_secure_evidence(m);
  return is_open;
}
