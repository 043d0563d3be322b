// See session_index.h.
#include "common/store/session_index.h"

#include <stdlib.h>
#include <string.h>

enum { HALF_UUID = 8 }; // successors share the second half of their UUIDs

static uint64_t last_stamp;

uint64_t session_index_stamp(void) {
  return last_stamp;
}

// --- groups ---

static struct session_group *find_or_add_group(struct map *groups, const void *key, size_t len) {
  struct session_group *g = map_get(groups, key, len);
  if (g) return g;
  g = object_new(sizeof *g + len + 1);
  g->owner = groups;
  g->key_len = len;
  memcpy(g->key, key, len);
  (void)map_put(groups, key, len, g);
  return g;
}

static void unlink_member(struct group_member *m) {
  if (m->older) m->older->newer = m->newer;
  if (m->newer)
    m->newer->older = m->older;
  else
    m->group->newest = m->older;
}

struct group_member *session_membership(const struct session *session, const struct session_group *group) {
  if (!group->newest || group->newest->session == session) return group->newest;
  struct group_member *m = session->memberships;
  while (m && m->group != group) m = m->next;
  return m;
}

static void make_newest(struct session *session, struct session_group *g) {
  struct group_member *m = session_membership(session, g);
  if (m) {
    unlink_member(m);
  } else {
    m = object_new(sizeof *m);
    *m = (struct group_member){.session = session, .group = g, .next = session->memberships};
    session->memberships = m;
  }
  m->stamp = last_stamp;
  m->newer = NULL;
  m->older = g->newest;
  if (m->older) m->older->newer = m;
  g->newest = m;
}

static void free_member(struct group_member *m) {
  struct session_group *g = m->group;
  unlink_member(m);
  free(m);
  if (g->newest) return;
  (void)map_remove(g->owner, g->key, g->key_len);
  map_free(g->delivered, free);
  free(g);
}

static void leave_groups_before(struct session *session, uint64_t stamp) {
  for (struct group_member **at = &session->memberships, *m; (m = *at);) {
    if (m->stamp >= stamp) {
      at = &m->next;
    } else {
      *at = m->next;
      free_member(m);
    }
  }
}

void session_index_note(struct session_index *x, struct session *session, const char *ns, const uint8_t *collection) {
  last_stamp++;
  if (ns) make_newest(session, find_or_add_group(x->by_name, ns, strlen(ns)));
  if (collection) make_newest(session, find_or_add_group(x->by_collection, collection + HALF_UUID, HALF_UUID));
  if (!session->written) leave_groups_before(session, last_stamp);
  session->written = session->several ? session->written + 1 : 1;
}

struct session_group *session_index_collection(const struct session_index *x, const uint8_t collection[16]) {
  return map_get(x->by_collection, collection + HALF_UUID, HALF_UUID);
}

bool session_has_one_name(const struct session_index *x, const struct session *session) {
  int names = 0;
  for (const struct group_member *m = session->memberships; m && names < 2; m = m->next)
    names += m->group->owner == x->by_name;
  return names == 1;
}

// --- sessions ---

struct session *session_index_add(struct session_index *x, const uint8_t lsid[16]) {
  struct session *session = object_new(sizeof *session);
  memcpy(session->lsid, lsid, sizeof session->lsid);
  (void)map_put(x->by_lsid, lsid, sizeof session->lsid, session);
  return session;
}

static void free_session(void *session) {
  leave_groups_before(session, UINT64_MAX);
  free(session);
}

void session_index_remove(struct session_index *x, struct session *session) {
  (void)map_remove(x->by_lsid, session->lsid, sizeof session->lsid);
  free_session(session);
}

void session_index_init(struct session_index *x) {
  *x = (struct session_index){.by_lsid = map_new(), .by_name = map_new(), .by_collection = map_new()};
}

void session_index_free(struct session_index *x) {
  map_free(x->by_lsid, free_session);
  map_free(x->by_name, NULL);
  map_free(x->by_collection, NULL);
}
