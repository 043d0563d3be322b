// A list of members, and its encoding in the log.
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/repl/consensus/consensus_internal.h"

void members_add(struct members *m, uint64_t id, const char *address, enum member_role role) {
  struct member *list = realloc(m->list, (m->n + 1) * sizeof *list);
  char *copy = strdup(address);
  if (!list || !copy) log_fatal("REPL", "Out of memory for a list of members", NULL);
  m->list = list;
  m->list[m->n++] = (struct member){id, copy, role};
}

const struct member *members_find(const struct members *m, uint64_t id) {
  for (size_t i = 0; i < m->n; i++)
    if (m->list[i].id == id) return &m->list[i];
  return NULL;
}

const struct member *members_by_host(const struct members *m, const char *address) {
  for (size_t i = 0; i < m->n; i++)
    if (!strcmp(m->list[i].address, address)) return &m->list[i];
  return NULL;
}

size_t members_voters(const struct members *m) {
  size_t n = 0;
  for (size_t i = 0; i < m->n; i++) n += m->list[i].role == ROLE_VOTER;
  return n;
}

void members_free(struct members *m) {
  for (size_t i = 0; i < m->n; i++) free(m->list[i].address);
  free(m->list);
  *m = (struct members){0};
}

struct entry *members_encode(const struct members *m) {
  struct raft_configuration c;
  struct raft_buffer b = {0};
  raft_configuration_init(&c);
  int rv = 0;
  for (size_t i = 0; i < m->n && !rv; i++)
    rv = raft_configuration_add(&c, m->list[i].id, m->list[i].address, (int)m->list[i].role);
  if (!rv) rv = raft_configuration_encode(&c, &b);
  if (rv) log_fatal("REPL", "A list of members cannot be written", "reason:s", raft_strerror(rv));
  struct entry *e = entry_new(ENTRY_CHANGE, 0, b.base, b.len);
  raft_free(b.base);
  raft_configuration_close(&c);
  return e;
}

// libraft's format: u8 1, u64 n, n times {u64 id, zero-terminated address, u8 role}, zeros up to a multiple of 8;
// little-endian.
bool members_decode(const uint8_t *data, size_t len, struct members *out) {
  *out = (struct members){0};
  uint64_t n;
  if (len < 9 || data[0] != 1) return false;
  memcpy(&n, data + 1, 8);
  if (n == 0 || n > CONSENSUS_MAX_MEMBERS) return false;
  size_t at = 9;
  for (uint64_t i = 0; i < n; i++) {
    uint64_t id;
    if (len - at < 10) break;
    memcpy(&id, data + at, 8);
    const uint8_t *address = data + at + 8, *end = memchr(address, 0, len - at - 9);
    if (!id || !end || end[1] > ROLE_SPARE || members_find(out, id)) break;
    members_add(out, id, (const char *)address, (enum member_role)end[1]);
    at = (size_t)(end + 2 - data);
  }
  if (out->n == n) return true;
  members_free(out);
  return false;
}
