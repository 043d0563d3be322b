#include "common/tools/observer/observer.h"

#include <math.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/net/security/security.h"
#include "common/service/faults/holds.h"
#include "common/tools/control/problems.h"
#include "common/tools/observer/claims_regions.h"

enum { CLOCK_ERROR_MS = 20 }; // another reader can put the launcher's records slightly later

const bson_t *observer_probe(struct operation *op, const struct observer *o, const char *id, bool is_router,
                             const bson_t *body, enum daemon_status *failure) {
  struct probe_target target = {
      .id = id, .is_router = is_router, .timeout_ms = PROBE_SILENT_MS, .call = o->call, .ctx = o->ctx};
  return probe_send(op, &target, body, failure);
}

bson_t *probe_command(struct arena *a, const char *name) {
  return doc_of_int32(a, name, 1);
}

struct span observer_span_since(int64_t sent_us) {
  return (struct span){(int64_t)history_time_ms(sent_us), (int64_t)ceil(history_time_ms(clock_mono_us()))};
}

// Updates *last, and returns true if the event must be published.
static bool is_news(const struct observer *o, const bson_t *fields, struct published_event *last) {
  struct published_event before = *last;
  last->hash = fnv1a_64(FNV1A_64_BASIS, bson_get_data(fields), fields->len);
  last->keyframe = *o->keyframe;
  return last->hash != before.hash || last->keyframe != before.keyframe;
}

void observer_emit(const struct observer *o, const char *type, const bson_t *fields) {
  evidence_add(o->evidence, type, fields);
  if (o->publish) o->publish(o->ctx, type, fields);
}

// --- conclusions ---

static void publish_conclusions(struct observer *o) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct evidence *e = o->evidence;
  if (e->lacks_members || !o->call) return;
  bson_t *problems = arena_bson(a), *hold = evidence_hold(a, e);
  struct roster *r = evidence_roster(a, e, NULL);
  r->security = loop_security(o->loop);
  r->has_login = o->has_login;
  BCON_APPEND(problems, "problems", BCON_ARRAY(problems_find(r)), "mode", BCON_UTF8(roster_mode(r)));
  if (is_news(o, problems, &o->problems)) observer_emit(o, "problems", problems);
  if (!o->log) return;
  const struct hold_step *step =
      hold_step_find(a, doc_str(hold, "operation", ""), doc_str(hold, "step", ""), &(struct error){0});
  if (step) BSON_APPEND_UTF8(hold, "description", step->description);
  if (bson_empty(hold)) BSON_APPEND_UTF8(hold, "state", "none");
  if (is_news(o, hold, &o->hold)) o->publish(o->ctx, "hold", hold);
}

static const bson_t *json_array(struct arena *a, struct claims claims) {
  struct bson_array array = {.bson = arena_bson(a)};
  for (size_t i = 0; i < claims.n; i++) bson_array_add(&array, claim_json(a, claims.items[i]));
  return array.bson;
}

void observer_publish_claims(struct observer *o) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  if (!o->log || !claim_log_current(o->log) || claim_log_awaits_links(o->log, loop_now_ms(o->loop))) return;
  struct claims changes = claim_log_take(o->log, a, loop_now_ms(o->loop));
  const struct claims *current = claim_log_current(o->log);
  struct claims folded = claims_fold_regions(a, o->evidence, current);
  bson_t *fields = ARENA_BCON(a, "now", BCON_ARRAY(json_array(a, claims_merge(a, &folded, IN_ROW))));
  for (size_t i = 0; i < current->n; i++)
    if (claim_rules[current->items[i]->kind].place == IN_SUMMARY)
      BSON_APPEND_UTF8(fields, "summary", claim_text(a, current->items[i]));
  if (!is_news(o, fields, &o->claims) && !changes.n) return;
  BCON_APPEND(fields, "changes", BCON_ARRAY(json_array(a, changes)));
  o->publish(o->ctx, "claims", fields);
}

// --- observations ---

void observer_publish(struct observer *o, const char *type, const bson_t *fields, struct published_event *last) {
  if (!is_news(o, fields, last)) return;
  observer_emit(o, type, fields);
  publish_conclusions(o);
}

void observer_publish_sample(struct observer *o, const char *type, const bson_t *fields, struct span probe,
                             struct published_event *last) {
  // A reader that has joined at a keyframe has doubts from then on.
  if (o->last_keyframe != *o->keyframe) o->keyframe_ms = probe.latest_ms;
  o->last_keyframe = *o->keyframe;
  int64_t doubt_ms = evidence_has_lost_peers(o->evidence, false) ? 2 * DOUBT_MS : 0;
  int64_t since_ms = doubt_ms ? BSON_MAX(o->evidence->changed_ms, o->keyframe_ms) : o->evidence->changed_ms;
  bool is_changed = is_news(o, fields, last);
  if (!is_changed && last->sent_ms > since_ms + doubt_ms + CLOCK_ERROR_MS) return;
  bson_t *event = bson_copy(fields);
  last->sent_ms = probe.earliest_ms;
  BCON_APPEND(event, "sent", BCON_INT64(probe.earliest_ms), "received", BCON_INT64(probe.latest_ms));
  observer_emit(o, type, event);
  bson_destroy(event);
  if (is_changed || doubt_ms) publish_conclusions(o);
}

void observer_publish_records(struct observer *o, const char *type, const char *host, struct history_cursor *cursor,
                              const bson_t *reply, int64_t sent_us) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  bson_t *all = arena_bson(a), record;
  (void)history_take_reply(cursor, reply, history_fetch_since(sent_us), all);
  for (struct array_reader r = array_at(all, "records"); array_next_doc(&r, &record);) {
    bson_t *event = ARENA_BCON(a, "run", BCON_UTF8(cursor->run));
    if (host) BSON_APPEND_UTF8(event, "host", host);
    bson_copy_to_excluding_noinit(&record, event, "mono", NULL);
    observer_emit(o, doc_has(&record, "command") ? "command" : type, event);
  }
}
