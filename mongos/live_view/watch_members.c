// Watches the members of all replica sets. Each member has its own fiber, so that a silent one delays no other probe.
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/net/address.h"
#include "common/net/remote/realistic.h"
#include "common/service/control/requests.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/faults/holds.h"
#include "mongos/chaos/fault_commands.h"
#include "mongos/live_view/json.h"
#include "mongos/live_view/member_probe.h"

enum {
  LIST_MS = 1000, // how often the sets are looked through for new members
  ASK_MS = 400,   // and each member is asked; with many members they share MOST_A_SECOND
  MOST_A_SECOND = 50,
  ROUND_MS = 100,
};

// --- conclusions from all members ---

static void choose_catalog_host(const struct member_list *l, struct view_survey *s) {
  const struct member_watch *best = NULL;
  bool all_probed = true;
  for (const struct member_watch *m = l->first; m; m = m->next) {
    if (!m->wanted || strcmp(m->set, "config") != 0) continue;
    all_probed &= m->role != NULL;
    if (m->replies && m->status && m->match == CLUSTER_ACCEPTED && member_is_better_informed(m, best)) best = m;
  }
  bson_free(s->catalog_host);
  s->catalog_host = best ? bson_strdup(best->host) : NULL;
  s->config_probed |= all_probed || (best && !strcmp(best->role, "primary"));
}

// After a reconnection, the state lasts until each failure from the time of the disconnection has been checked again.
static void tell_observer(struct member_list *l, struct view *v) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  struct view_survey *s = v->survey;
  bool any_reply = s->routers_replying > 0;
  int64_t oldest_failure_ms = s->routers_failing || !s->routers_probed_ms ? s->routers_probed_ms : INT64_MAX;
  for (const struct member_watch *m = l->first; m; m = m->next) {
    any_reply |= m->wanted && m->replies;
    if (m->wanted && !m->replies) oldest_failure_ms = BSON_MIN(oldest_failure_ms, m->probed_ms);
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
  buf_printf(&text, ",\"reachesNobody\":%s", s->reaches_nobody ? "true" : "false");
  if (realistic_failures) buf_printf(&text, ",\"realistic\":true");
  view_tell_state(v, "observer", &text, &l->observer);
}

static void tell_hold(struct arena *a, struct member_list *l, struct view *v) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  bson_t *hold = arena_bson(a), own;
  bson_iter_t it;
  struct error ignored;
  for (const struct member_watch *m = l->first; m; m = m->next)
    if (m->wanted && m->faults && doc_doc(m->faults, "hold", &own)) cluster_hold_merge(hold, &own, m->set, m->host);
  const struct hold_step *step = hold_step_find(a, doc_str(hold, "operation", ""), doc_str(hold, "step", ""), &ignored);
  if (step) BSON_APPEND_UTF8(hold, "description", step->description);
  if (bson_empty(hold)) BSON_APPEND_UTF8(hold, "state", "none");
  for (bool valid = bson_iter_init(&it, hold); valid && bson_iter_next(&it);) {
    buf_printf(&text, ",\"%s\":", bson_iter_key(&it));
    json_text(&text, bson_iter_utf8(&it, NULL));
  }
  view_tell_state(v, "hold", &text, &l->hold);
}

// --- the fiber of a member ---

static int64_t pause_of(const struct member_list *l) {
  int64_t fair = (int64_t)l->n * 1000 / MOST_A_SECOND;
  return fair > ASK_MS ? fair : ASK_MS;
}

static void ask(struct operation *op, void *arg) {
  struct member_watch *m = arg;
  struct view *v = m->view;
  do {
    member_probe(op, m);
    if (op->killed || !m->wanted) break;
    if (!strcmp(m->set, "config")) choose_catalog_host(m->list, v->survey);
    if (!m->replies) {
      survey_await_cause(op, v, m->failed_ms);
      member_await_peers(op, m);
    }
    if (!member_is_in_transition(m)) member_tell(m);
    // Before the first roster, the member that has the hold may not have replied yet.
    if (m->list->roster.keyframe) tell_hold(op->arena, m->list, v);
  } while (m->wanted && view_pause(op, v, pause_of(m->list)));
  m->wanted = false;
  v->watchers--;
  m->list = NULL; // watch_members() frees it
}

// --- the list of members ---

static void want(struct member_list *l, struct view *v, const char *set, const char *name, const char *host) {
  struct member_watch *m = l->first;
  while (m && (strcmp(m->host, host) != 0 || strcmp(m->set, set) != 0 || !m->list)) m = m->next;
  if (!m) {
    m = object_new(sizeof *m);
    *m = (struct member_watch){.view = v, .list = l, .next = l->first};
    m->set = bson_strdup(set);
    m->host = bson_strdup(host);
    l->first = m;
    l->n++;
    v->watchers++;
    (void)operation_start(v->rt->loop, "viewMember", ask, m);
  }
  bson_free(m->name);
  m->name = bson_strdup(name);
  m->wanted = true;
}

// Returns the best source for the members of a set. It must be in the connection string, because a set can move to other
// hosts.
static const struct member_watch *best_informed(const struct member_list *l, const char *set, const char *connection) {
  const struct member_watch *best = NULL;
  for (const struct member_watch *m = l->first; m; m = m->next) {
    if (!m->status || strcmp(m->set, set) != 0 || !strstr(connection, m->host)) continue;
    if (member_is_better_informed(m, best)) best = m;
  }
  return best;
}

static void want_set(struct operation *op, struct member_list *l, struct view *v, const char *name,
                     const char *connection) {
  const char *set, **hosts;
  size_t n;
  struct error err;
  bson_t peers, peer;
  if (!replica_set_parse(op->arena, connection, &set, &hosts, &n, &err)) return;
  const struct member_watch *informed = best_informed(l, name, connection);
  if (!informed || !doc_doc(informed->status, "members", &peers)) {
    for (size_t i = 0; i < n; i++) want(l, v, name, member_name(op->arena, set, hosts[i], i, n), hosts[i]);
    return;
  }
  // Unlike the connection string, a status includes arbiters and hidden members.
  n = bson_count_keys(&peers);
  for (struct array_reader r = array_at(informed->status, "members"); array_next_doc(&r, &peer);) {
    const char *host = doc_str(&peer, "name", "");
    want(l, v, name, member_name(op->arena, set, host, (size_t)doc_i64(&peer, "_id", 0), n), host);
  }
}

static void drop_ended(struct member_list *l) {
  for (struct member_watch **at = &l->first; *at;) {
    struct member_watch *m = *at;
    if (m->list) {
      at = &m->next;
      continue;
    }
    *at = m->next;
    l->n--;
    member_free(m);
  }
}

// Reports the hosts of all members. Returns false and reports nothing if the state of a member is still missing.
static bool tell_roster(struct arena *a, struct member_list *l, struct view *v) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  size_t n = 0;
  buf_printf(&text, ",\"hosts\":[");
  for (const struct member_watch *m = l->first; m; m = m->next) {
    if (!m->wanted) continue;
    if (m->told.keyframe != v->keyframe) return false;
    if (n++) buf_add_byte(&text, ',');
    json_text(&text, m->host);
  }
  buf_add_byte(&text, ']');
  tell_hold(a, l, v);
  view_tell_state(v, "roster", &text, &l->roster);
  return true;
}

// Without the config servers, the last list remains in use. The first one comes from the router's own cache.
static void read_shards(struct operation *op, struct member_list *l, struct view *v) {
  const bson_t *reply = view_read_catalog(op, v, CATALOG_SHARDS);
  bson_t row;
  if (!l->shards) l->shards = bson_copy(router_discovery_seeds(op, v->rt, false).shards);
  if (!reply) return;
  bson_reinit(l->shards);
  for (struct array_reader r = array_at(reply, "cursor.firstBatch"); array_next_doc(&r, &row);)
    BSON_APPEND_UTF8(l->shards, doc_str(&row, "_id", ""), doc_str(&row, "host", ""));
}

// Returns true if the list is complete and has been reported.
static bool update_list(struct operation *op, struct member_list *l, struct view *v) {
  bool is_current = v->survey->config_probed;
  bson_iter_t it;
  read_shards(op, l, v);
  for (struct member_watch *m = l->first; m; m = m->next) m->wanted = false;
  want_set(op, l, v, "config", replica_set_string(v->rt->config));
  for (bool valid = bson_iter_init(&it, l->shards); valid && bson_iter_next(&it);)
    want_set(op, l, v, bson_iter_key(&it), bson_iter_utf8(&it, NULL));
  drop_ended(l);
  tell_observer(l, v);
  return is_current && tell_roster(op->arena, l, v);
}

void watch_members(struct operation *op, struct view *v) {
  struct member_list l = {0};
  int64_t next_list_ms = 0;
  do {
    bool is_due = loop_now_ms(op->loop) >= next_list_ms || l.roster.keyframe != v->keyframe;
    if (!is_due)
      tell_observer(&l, v);
    else if (update_list(op, &l, v))
      next_list_ms = loop_now_ms(op->loop) + LIST_MS;
  } while (view_pause(op, v, ROUND_MS));
  for (struct member_watch *m = l.first; m; m = m->next) m->wanted = false;
  while (l.first) { // they look at the list until they end, also when this operation was killed
    struct error err;
    drop_ended(&l);
    op->killed = 0;
    if (l.first) (void)op_sleep(op, 10, &err);
  }
  choose_catalog_host(&l, v->survey);
  v->survey->config_probed = v->survey->reaches_nobody = false;
  bson_destroy(l.shards);
  buf_free(&l.roster.fields);
  buf_free(&l.hold.fields);
  buf_free(&l.observer.fields);
}
