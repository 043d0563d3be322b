// How every member of every replica set is: each is asked by a fiber of its own, so that a silent one holds up nobody.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/service/faults/daemon_names.h"
#include "mongos/live_view/internal.h"
#include "mongos/live_view/json.h"

enum {
  LIST_MS = 1000, // how often the sets are looked through for new members
  ASK_MS = 400,   // and each member is asked; with many members they share MOST_A_SECOND
  MOST_A_SECOND = 50,
  ROSTER_MS = 100, // replaces LIST_MS until every member has been reported
};

struct member_watch {
  struct view *view;
  struct member_list *list;
  char *set, *name, *host; // name: see member_name()
  int64_t answered_ms;     // the wall time of its last reply
  int64_t applied_ms;      // the wall time of the last write that it has applied
  bson_t *peers;           // the array `members` of its last status, or NULL
  bool wanted, primary;
  struct buf told;
  uint64_t keyframe;
  struct member_watch *next;
};

struct member_list {
  struct member_watch *first;
  size_t n;
  struct error last;
};

static const char *role_of(const bson_t *status) {
  switch (doc_i64(status, "myState", 0)) {
  case 0:
  case 5: return "starting";
  case 1: return "primary";
  case 2: return "secondary";
  case 3: return "recovering";
  case 7: return "arbiter";
  default: return "other";
  }
}

// Returns a date from the member's own row of replSetGetStatus, or 0.
static int64_t own_date(const bson_t *status, const char *field) {
  bson_t members, member;
  bson_iter_t it, date;
  if (!doc_doc(status, "members", &members) || !bson_iter_init(&it, &members)) return 0;
  while (bson_iter_next(&it)) {
    iter_doc(&member, &it);
    if (doc_bool(&member, "self", false) && doc_get(&member, field, &date) && BSON_ITER_HOLDS_DATE_TIME(&date))
      return bson_iter_date_time(&date);
  }
  return 0;
}

static bool is_local(const struct router *rt, const char *host) {
  size_t own = strcspn(rt->host_port, ":") + 1;
  return !strncmp(host, "127.", 4) || !strncmp(host, "localhost:", 10) || !strncmp(host, "[::1]:", 6) ||
         !strncmp(host, rt->host_port, own);
}

// Returns how far a member is behind its primary, in whole seconds.
static int64_t lag_of(const struct member_watch *m) {
  for (const struct member_watch *p = m->list->first; p; p = p->next)
    if (p->primary && !strcmp(p->set, m->set)) return BSON_MAX(p->applied_ms - m->applied_ms, 0) / 1000;
  return 0;
}

static void tell(struct member_watch *m, const bson_t *status, const char *failure) {
  struct buf text = {0};
  struct view *v = m->view;
  buf_printf(&text, ",\"set\":");
  json_text(&text, m->set);
  buf_printf(&text, ",\"name\":");
  json_text(&text, m->name);
  buf_printf(&text, ",\"host\":");
  json_text(&text, m->host);
  buf_printf(&text, ",\"local\":%s,\"role\":\"%s\"", is_local(v->rt, m->host) ? "true" : "false",
             status ? role_of(status) : failure);
  if (status) buf_printf(&text, ",\"term\":%lld", (long long)doc_i64(status, "term", 0));
  m->primary = status && doc_i64(status, "myState", 0) == 1;
  if (status) m->applied_ms = own_date(status, "lastAppliedWallTime");
  bool replicates = status && !m->primary && m->applied_ms && strcmp(role_of(status), "arbiter") != 0;
  buf_printf(&text, ",\"lag\":%lld", replicates ? (long long)lag_of(m) : 0);
  size_t lasting = text.len; // what follows changes all the time
  if (status) {
    buf_printf(&text, ",\"elected\":%lld", (long long)own_date(status, "electionDate"));
    m->answered_ms = clock_wall_ms();
  } else {
    buf_printf(&text, ",\"answered\":%lld", (long long)m->answered_ms);
  }
  bool same = m->told.len == lasting && !memcmp(m->told.data, text.data, lasting) && m->keyframe == v->keyframe;
  if (!same) {
    buf_add(journal_event(v->journal, "member"), text.data, text.len);
    journal_end(v->journal);
    web_news(v->web);
  }
  text.len = lasting;
  buf_free(&m->told);
  m->told = text;
  m->keyframe = v->keyframe;
}

static int64_t pause_of(const struct member_list *l) {
  int64_t fair = (int64_t)l->n * 1000 / MOST_A_SECOND;
  return fair > ASK_MS ? fair : ASK_MS;
}

static void ask(struct operation *op, void *arg) {
  struct member_watch *m = arg;
  struct view *v = m->view;
  do {
    const char *failure = "unreachable";
    bson_t *body = arena_bson(op->arena), members;
    BSON_APPEND_INT32(body, "replSetGetStatus", 1);
    const bson_t *status = view_probe(op, v, m->host, body, &failure);
    if (status && !doc_doc(status, "members", &members)) status = NULL;
    if (status) {
      bson_destroy(m->peers);
      m->peers = bson_copy(&members);
    }
    if (!op->killed && m->wanted) tell(m, status, failure);
  } while (m->wanted && view_pause(op, v, pause_of(m->list)));
  m->wanted = false;
  v->watchers--;
  m->list = NULL; // watch_members() frees it
}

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

// Returns the best source for the members of a set: its primary, or else the member that replied last. The source must be in the connection string, because a set can move to other hosts.
static const struct member_watch *best_informed(const struct member_list *l, const char *set, const char *connection) {
  const struct member_watch *best = NULL;
  for (const struct member_watch *m = l->first; m; m = m->next) {
    if (!m->peers || strcmp(m->set, set) != 0 || !strstr(connection, m->host)) continue;
    if (m->primary) return m;
    if (!best || m->answered_ms > best->answered_ms) best = m;
  }
  return best;
}

static void want_set(struct operation *op, struct member_list *l, struct view *v, const char *name,
                     const char *connection) {
  const char *set, **hosts;
  size_t n;
  struct error err;
  bson_iter_t it;
  bson_t peer;
  if (!replica_set_parse(op->arena, connection, &set, &hosts, &n, &err)) return;
  const struct member_watch *informed = best_informed(l, name, connection);
  if (!informed || !bson_iter_init(&it, informed->peers)) {
    for (size_t i = 0; i < n; i++) want(l, v, name, member_name(op->arena, set, hosts[i], i, n), hosts[i]);
    return;
  }
  // Unlike the connection string, a status includes arbiters and hidden members.
  n = bson_count_keys(informed->peers);
  while (bson_iter_next(&it)) {
    iter_doc(&peer, &it);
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
    free(m->set);
    free(m->name);
    free(m->host);
    buf_free(&m->told);
    bson_destroy(m->peers);
    free(m);
  }
}

// Reports the hosts of all members. Returns false and reports nothing if the state of a member is still missing.
static bool tell_roster(const struct member_list *l, struct view *v, struct last_event *last) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  size_t n = 0;
  buf_printf(&text, ",\"hosts\":[");
  for (const struct member_watch *m = l->first; m; m = m->next) {
    if (!m->wanted) continue;
    if (m->keyframe != v->keyframe) return false;
    if (n++) buf_add_byte(&text, ',');
    json_text(&text, m->host);
  }
  buf_add_byte(&text, ']');
  view_tell_state(v, "roster", &text, last);
  return true;
}

// Another router may have added or removed a shard. Without the config servers, the cached list remains in use.
static void refresh_shards(struct operation *op, struct view *v) {
  struct error ignored;
  view_deadline(op, LIST_MS);
  (void)shard_registry_follow(op, v->rt->shards, &ignored);
}

void watch_members(struct operation *op, struct view *v) {
  struct member_list l = {0};
  struct last_event roster = {0};
  uint64_t refreshed_keyframe = 0;
  do {
    struct shard_type *shards;
    size_t n;
    struct error err;
    if (refreshed_keyframe != v->keyframe) {
      refreshed_keyframe = v->keyframe;
      refresh_shards(op, v);
    }
    view_deadline(op, VIEW_SILENT_MS);
    if (!shard_registry_all(op, v->rt->shards, false, &shards, &n, &err)) n = 0;
    for (struct member_watch *m = l.first; m; m = m->next) m->wanted = false;
    want_set(op, &l, v, "config", replica_set_string(v->rt->config));
    for (size_t i = 0; i < n; i++) want_set(op, &l, v, shards[i].name, shards[i].host);
    drop_ended(&l);
  } while (view_pause(op, v, tell_roster(&l, v, &roster) ? LIST_MS : ROSTER_MS));
  buf_free(&roster.fields);
  for (struct member_watch *m = l.first; m; m = m->next) m->wanted = false;
  while (l.first) { // they look at the list until they end, also when this operation was killed
    struct error err;
    drop_ended(&l);
    op->killed = 0;
    if (l.first) (void)op_sleep(op, 10, &err);
  }
}
