// Watches the members of all replica sets of the cluster.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/net/address.h"
#include "common/net/remote/realistic.h"
#include "common/tools/observer/member_list.h"
#include "mongos/tools/chaos/fault_commands.h"
#include "mongos/tools/live_view/daemons.h"

enum {
  LIST_MS = 1000, // how often the sets are looked through for new members
  ASK_MS = 400,   // and each member is asked
  ROUND_MS = 100,
};

// The times are in loop_now_ms() time.
struct cluster_members {
  struct view *view;
  struct member_list list;
  bson_t *shards;         // {NAME: connection string}
  int64_t reconnected_ms; // the first reply since the router reached nobody, or 0
  int64_t recheck_ms;     // the time after that reply from which a failed probe counts, or 0
  struct published_event observer;
};

// --- conclusions from all members ---

static void choose_catalog_host(const struct member_list *l, struct view_survey *s) {
  const struct member_watch *best = NULL;
  bool all_probed = true;
  for (const struct member_watch *m = l->first; m; m = m->next) {
    if (!m->wanted || strcmp(m->set, "config") != 0) continue;
    all_probed &= m->role != DAEMON_UNKNOWN;
    if (m->replies && m->status && m->match == CLUSTER_ACCEPTED && member_is_better_informed(m, best)) best = m;
  }
  bson_free(s->catalog_host);
  s->catalog_host = best ? bson_strdup(best->host) : NULL;
  s->config_probed |= all_probed || (best && best->role == DAEMON_PRIMARY);
}

// After a reconnection, the state lasts until each failure from the time of the disconnection has been checked again.
static void publish_observer(struct cluster_members *l, struct view *v) {
  struct view_survey *s = v->survey;
  bool any_reply = s->routers_replying > 0;
  int64_t oldest_failure_ms = s->routers_failing || !s->routers_probed_ms ? s->routers_probed_ms : INT64_MAX;
  for (const struct member_watch *m = l->list.first; m; m = m->next) {
    any_reply |= m->wanted && m->replies;
    if (m->wanted && !m->replies) oldest_failure_ms = BSON_MIN(oldest_failure_ms, m->probed_ms);
    // A reply is published only after the member's records, and the readers would blame the member until then.
    const struct daemon_state *published = map_gets(s->observer.evidence->by_id, m->host);
    if (m->wanted && m->replies && published && is_probe_failure(published->probed)) oldest_failure_ms = 0;
  }
  if (!any_reply && !oldest_failure_ms) return; // a first probe is still running
  if (!any_reply)
    l->reconnected_ms = l->recheck_ms = 0;
  else if (!l->reconnected_ms)
    l->reconnected_ms = loop_now_ms(v->rt->loop);
  // A name lookup from the time of the disconnection can still make a later probe fail.
  if (any_reply && !l->recheck_ms && !address_lookup_precedes(v->rt->loop, l->reconnected_ms))
    l->recheck_ms = loop_now_ms(v->rt->loop);
  s->reaches_nobody =
      !any_reply || (s->reaches_nobody && oldest_failure_ms < (l->recheck_ms ? l->recheck_ms : INT64_MAX));
  bson_t *fields = BCON_NEW("reachesNobody", BCON_BOOL(s->reaches_nobody));
  if (realistic_failures) BSON_APPEND_BOOL(fields, "realistic", true);
  observer_publish_sample(&s->observer, "observer", fields, observer_span_since(clock_mono_us()), &l->observer);
  bson_destroy(fields);
}

static void on_probe(struct operation *op, void *ctx, const struct member_watch *m) {
  struct cluster_members *l = ctx;
  if (!strcmp(m->set, "config")) choose_catalog_host(&l->list, l->view->survey);
  if (!m->replies) survey_await_cause(op, l->view, m->failed_ms);
}

// --- the list of members ---

// Without the config servers, the last list remains in use. The first one comes from the router's own cache.
static void read_shards(struct operation *op, struct cluster_members *l, struct view *v) {
  const bson_t *reply = view_read_catalog(op, v, CATALOG_SHARDS);
  bson_t row;
  if (!l->shards) l->shards = bson_copy(router_discovery_seeds(op, v->rt, false).shards);
  if (!reply) return;
  bson_reinit(l->shards);
  for (struct array_reader r = array_at(reply, "cursor.firstBatch"); array_next_doc(&r, &row);)
    BSON_APPEND_UTF8(l->shards, doc_str(&row, "_id", ""), doc_str(&row, "host", ""));
}

// Returns true if the list is complete and has been reported.
static bool update_list(struct operation *op, struct cluster_members *l, struct view *v) {
  bool is_current = v->survey->config_probed;
  bson_t *sets = arena_bson(op->arena);
  read_shards(op, l, v);
  BCON_APPEND(sets, "config", BCON_UTF8(replica_set_string(v->rt->config)));
  (void)bson_concat(sets, l->shards);
  member_list_update(op->arena, &l->list, sets);
  publish_observer(l, v);
  if (!is_current || !member_list_is_published(&l->list)) return false;
  member_list_publish(op->arena, &l->list);
  return true;
}

void watch_members(struct operation *op, struct view *v) {
  struct cluster_members l = {v,
                              {.observer = &v->survey->observer, .pause_ms = ASK_MS, .on_probe = on_probe, .ctx = &l}};
  int64_t next_list_ms = 0;
  do {
    bool is_due = loop_now_ms(op->loop) >= next_list_ms || l.list.roster.keyframe != v->keyframe;
    if (!is_due)
      publish_observer(&l, v);
    else if (update_list(op, &l, v))
      next_list_ms = loop_now_ms(op->loop) + LIST_MS;
    observer_publish_claims(&v->survey->observer);
  } while (view_pause(op, v, ROUND_MS));
  member_list_close(op, &l.list);
  claim_log_restart(v->survey->observer.log);
  evidence_await(v->survey->observer.evidence, launcher_there());
  choose_catalog_host(&l.list, v->survey);
  v->survey->config_probed = v->survey->reaches_nobody = false;
  bson_destroy(l.shards);
}
