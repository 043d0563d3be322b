// Decides the order in which the tools take part in a request and in a call to a shard.
#include "mongos/tools/hooks.h"

#include "common/bson/doc.h"
#include "common/service/requests/rejection.h"
#include "common/sharding/chunk_moves.h"
#include "common/tools/control/fault_command.h"
#include "common/tools/tracker/failed_operations.h"
#include "common/tools/tracker/outage.h"
#include "common/tools/tracker/tracker.h"
#include "common/sharding/tool_fields.h"
#include "mongos/tools/chaos/chaos.h"
#include "mongos/tools/live_view/live_view.h"
#include "mongos/tools/testing/stand_in.h"
#include "mongos/tools/testing/testing.h"

static void request_begins(struct request *r) {
  struct router *rt = router_of(r);
  if (rt->watched) view_request_begins(r);
}

[[nodiscard]] static bool admit(struct request *r, struct error *err) {
  return (!process_tracker->outage || outage_admit(process_tracker->outage, r, err)) &&
         (!process_tracker->errors || failed_operations_admit(process_tracker->errors, r, err)) &&
         testing_admit(r, err) && chaos_admit(r, err);
}

static void request_ends(struct request *r, const struct error *err) {
  struct router *rt = router_of(r);
  if (r->sample) view_request_ends(rt->view, r, err);
}

static bool finish(struct request *r, bson_t *reply, const struct error **err) {
  bool connected = chaos_finish(r, reply, *err);
  if (process_tracker->outage && !outage_finish(process_tracker->outage, r, reply, err)) connected = false;
  if (process_tracker->errors) failed_operations_finish(process_tracker->errors, r, reply, err);
  return connected;
}

static void *call_begins(struct request *r, struct shard_call *call, enum call_kind kind) {
  struct router *rt = router_of(r);
  if (kind == CALL_WRITE && call->target.versioned && testing_created_for_transaction(r))
    BSON_APPEND_BOOL(call->body, CREATED_BY_RULE_FIELD, true);
  if (kind == CALL_WRITE && call->target.routing != NULL && chaos_migrates(rt))
    BSON_APPEND_BOOL(call->body, REPLACES_ORPHANS_FIELD, true);
  return rt->watched ? view_leg_begins(r, call, kind) : NULL;
}

static void call_ends(struct request *r, struct operation *op, const struct shard_call *call, enum call_kind kind,
                      void *leg) {
  struct router *rt = router_of(r);
  if (leg != NULL) view_leg_ends(rt->view, leg, call);
  if (kind != CALL_WRITE || !testing_settings(rt)->record) return;
  if (call->ok) r->changed_shard_key |= doc_has(call->reply, SHARD_KEY_CHANGED_FIELD);
  if (call->reply != NULL) rejections_note(op, (unsigned)doc_i64(call->reply, REJECTIONS_FIELD, 0));
}

const struct router_hooks tool_hooks = {
    .answer = stand_in_answer,
    .request_begins = request_begins,
    .request_arrives = tracker_arrive,
    .admit = admit,
    .request_ends = request_ends,
    .record = testing_finish,
    .finish = finish,
    .before_creation = testing_before_creation,
    .holds_claim = testing_holds_claim,
    .call_begins = call_begins,
    .call_ends = call_ends,
    .excuses_stale = testing_excuses_stale,
    .note_view = testing_note_view,
    .run_index_change = testing_run_index_change,
    .is_displaced = chaos_displaced,
    .describe_role = stand_in_describe,
    .server_status = stand_in_append_status,
    .fault_controls_process = fault_controls_process,
    .load_settings = testing_load,
};
