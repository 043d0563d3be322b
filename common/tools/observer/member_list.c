#include "common/tools/observer/member_list.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/net/remote/replica_set.h"
#include "common/service/faults/daemon_names.h"

enum { MAX_PROBES_PER_SECOND = 50 };

// A renamed member must be reported again before the list counts as complete. The launcher's name takes precedence,
// because it stays the same when the member gets another _id.
static void set_name(struct member_watch *m, const char *name) {
  const struct launcher_row *row = map_gets(m->list->observer->evidence->launcher_rows, m->host);
  if (row) name = row->name;
  if (m->name && !strcmp(m->name, name)) return;
  bson_free(m->name);
  m->name = bson_strdup(name);
  m->published = (struct published_event){0};
}

// A connection string has no member ids, so a name from it is only a guess until a member of the set has replied.
static void confirm_name(struct arena *a, struct member_watch *m) {
  const struct member_watch *source = member_best_of_set(m);
  bson_t rows, row;
  if (source && doc_doc(source->status, "members", &rows) &&
      array_find_doc(source->status, "members", "name", m->host, &row))
    set_name(m, member_name(a, m->replica_set, m->host, (size_t)doc_i64(&row, "_id", 0), bson_count_keys(&rows)));
}

static void follow_member(struct operation *op, void *arg) {
  struct member_watch *m = arg;
  struct member_list *l = m->list;
  do {
    arena_reset(op->arena);
    member_probe(op, m);
    if (op->killed || !m->wanted) break;
    if (l->on_probe) l->on_probe(op, l->ctx, m);
    if (!m->replies) member_await_peers(op, m);
    if (!m->published.keyframe) confirm_name(op->arena, m);
    member_fetch_history(op, m);
    if (!member_is_in_transition(m)) member_publish(op->arena, m);
  } while (m->wanted && op_sleep(op, BSON_MAX(l->pause_ms, (int64_t)l->n * 1000 / MAX_PROBES_PER_SECOND), NULL));
  m->wanted = false;
  m->op = NULL;
}

static void want(struct member_list *l, const char *set, const char *replica_set, const char *name, const char *host,
                 bool is_guess) {
  struct member_watch *m = l->first;
  while (m && (strcmp(m->host, host) != 0 || strcmp(m->set, set) != 0 || !m->op)) m = m->next;
  if (!m) {
    m = object_new(sizeof *m);
    *m = (struct member_watch){.list = l, .next = l->first};
    m->set = bson_strdup(set);
    m->replica_set = bson_strdup(replica_set);
    m->host = bson_strdup(host);
    l->first = m;
    l->n++;
    m->op = operation_start(l->observer->loop, "viewMember", follow_member, m);
  }
  if (!m->name || !is_guess) set_name(m, name);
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

static void want_set(struct arena *a, struct member_list *l, const char *name, const char *connection) {
  const char *set, **hosts;
  size_t n;
  struct error err;
  bson_t peers, peer;
  if (!replica_set_parse(a, connection, &set, &hosts, &n, &err)) return;
  const struct member_watch *informed = best_informed(l, name, connection);
  if (!informed || !doc_doc(informed->status, "members", &peers)) {
    for (size_t i = 0; i < n; i++) want(l, name, set, member_name(a, set, hosts[i], i, n), hosts[i], true);
    return;
  }
  // Unlike the connection string, a status includes arbiters and hidden members.
  n = bson_count_keys(&peers);
  for (struct array_reader r = array_at(informed->status, "members"); array_next_doc(&r, &peer);) {
    const char *host = doc_str(&peer, "name", "");
    want(l, name, set, member_name(a, set, host, (size_t)doc_i64(&peer, "_id", 0), n), host, false);
  }
}

static void drop_ended(struct member_list *l) {
  for (struct member_watch **at = &l->first; *at;) {
    struct member_watch *m = *at;
    if (m->op) {
      at = &m->next;
      continue;
    }
    *at = m->next;
    l->n--;
    member_free(m);
  }
}

void member_list_update(struct arena *a, struct member_list *l, const bson_t *sets) {
  for (struct member_watch *m = l->first; m; m = m->next) m->wanted = false;
  for (bson_iter_t it = doc_iter(sets); bson_iter_next(&it);)
    want_set(a, l, bson_iter_key(&it), bson_iter_utf8(&it, NULL));
  drop_ended(l);
}

bool member_list_is_published(const struct member_list *l) {
  for (const struct member_watch *m = l->first; m; m = m->next)
    if (m->wanted && m->published.keyframe != *l->observer->keyframe) return false;
  return true;
}

void member_list_publish(struct arena *a, struct member_list *l) {
  bson_t *fields = arena_bson(a);
  struct bson_array hosts = BSON_ARRAY_BEGIN(fields, "hosts");
  for (const struct member_watch *m = l->first; m; m = m->next)
    if (m->wanted) bson_array_add_str(&hosts, m->host);
  bson_array_end(fields, &hosts);
  observer_publish(l->observer, "roster", fields, &l->roster);
}

void member_list_close(struct operation *op, struct member_list *l) {
  for (struct member_watch *m = l->first; m; m = m->next)
    if (m->op) operation_kill(m->op, ERR_Interrupted);
  for (drop_ended(l); l->first; drop_ended(l)) {
    op->killed = 0;
    (void)op_sleep(op, PROBE_POLL_MS, NULL);
  }
}
