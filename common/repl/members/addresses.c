#include "common/repl/members/addresses.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/repl/consensus/addresses.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"

// --- the list of moves ---

static bool begin_moves(const bson_t *config, bson_iter_t *it) {
  bson_iter_t field;
  return config && doc_get(config, MOVED_FIELD, &field) && BSON_ITER_HOLDS_ARRAY(&field) &&
         bson_iter_recurse(&field, it);
}

static bool next_move(bson_iter_t *it, uint64_t *id, const char **host) {
  if (!bson_iter_next(it) || !BSON_ITER_HOLDS_DOCUMENT(it)) return false;
  const bson_t *move = ITER_DOC(it);
  *id = (uint64_t)doc_i64(move, "id", 0);
  *host = doc_str(move, "host", "");
  return true;
}

const char *addresses_find(const bson_t *config, uint64_t id) {
  bson_iter_t it;
  uint64_t moved;
  const char *host;
  if (!begin_moves(config, &it)) return NULL;
  while (next_move(&it, &moved, &host))
    if (moved == id) return host;
  return NULL;
}

bool addresses_have_moved(const bson_t *config) {
  return config && doc_has(config, MOVED_FIELD);
}

static bool names_host(const bson_t *config, const char *host) {
  struct config_member m;
  return config_find_member(config, host, &m);
}

static bool names_minority(const struct repl *r) {
  const struct members *members = consensus_members(r->consensus);
  size_t kept = 0;
  for (size_t i = 0; i < members->n; i++)
    kept += members->list[i].role == ROLE_VOTER && names_host(r->config, members->list[i].address);
  return 2 * kept <= members_voters(members);
}

bool addresses_are_withheld(const struct repl *r, const char *host) {
  if (r->members.copy) return true;
  return r->members.unwritten && addresses_have_moved(r->config) && !consensus_leader(r->consensus) &&
         !names_host(r->config, host) && names_minority(r);
}

static void append_move(struct bson_array *list, uint64_t id, const char *host) {
  bson_t *move = BSON_ARRAY_BEGIN_DOC(list);
  BSON_APPEND_INT64(move, "id", (int64_t)id);
  BSON_APPEND_UTF8(move, "host", host);
  bson_array_end_doc(list, move);
}

void addresses_append(const struct repl *r, const struct members *moves, bson_t *config) {
  const struct members *members = consensus_members(r->consensus);
  bson_t storage = BSON_INITIALIZER;
  struct bson_array list = {.bson = &storage};
  bson_iter_t it;
  uint64_t id;
  const char *host;
  for (bool any = begin_moves(r->config, &it); any && next_move(&it, &id, &host);) {
    // This member's log may end before the entry that adds a member.
    bool matters = members_find(members, id) || (names_host(config, host) && !members_by_host(members, host));
    if (matters && !members_find(moves, id)) append_move(&list, id, host);
  }
  for (size_t i = 0; i < moves->n; i++) append_move(&list, moves->list[i].id, moves->list[i].address);
  if (list.n) BSON_APPEND_ARRAY(config, MOVED_FIELD, list.bson);
  bson_destroy(&storage);
}

// --- following the configuration ---

void addresses_follow(struct repl *r) {
  struct members moved = {0};
  bson_iter_t it;
  uint64_t id;
  const char *host;
  for (bool any = begin_moves(r->config, &it); any && next_move(&it, &id, &host);)
    members_add(&moved, id, host, ROLE_STANDBY);
  consensus_set_addresses(r->consensus, moved);
  host = addresses_find(r->config, r->id);
  if (!host || !strcmp(host, r->self)) return;
  log_info("REPL", "This member has a new address", "from:s to:s", r->self, host);
  free(r->self);
  r->self = string_new("%s", host);
  r->members.copy = false;
  // After a crash, the store may have an older configuration, in which the member would not find its new address.
  raft_log_note(r->log, CONFIG_NOTE, r->config, NULL, NULL);
  identity_note(r, initial_sync_joining(r));
}
