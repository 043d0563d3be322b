#include "common/tools/tracker/clients.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/tools/tracker/packed.h"
#include "common/tools/tracker/tracker.h"

enum { MAX_SENDERS = 20000, MAX_PROGRAMS = 1000 };

// An entry of a map. Its key is the first field, and daemons exchange the entries as bytes.
struct pair {
  uint64_t key, value;
};

static const uint64_t several_members = 0;

struct clients {
  struct arena *arena;
  struct map *parents;  // a union-find forest of the senders, in which a root has no entry
  struct map *programs; // the value is a hash of the only member that the program has contacted, or several_members
};

struct clients *clients_new(struct arena *a) {
  return arena_memdup(a, &(struct clients){a, map_in_arena(a), map_in_arena(a)}, sizeof(struct clients));
}

static struct pair *pair_of(const struct map *m, uint64_t key) {
  return map_get(m, &key, sizeof key);
}

static void add_pair(struct clients *all, struct map *m, struct pair p) {
  map_put(m, &p.key, sizeof p.key, arena_memdup(all->arena, &p, sizeof p));
}

static uint64_t hash_text(uint64_t hash, const char *text) {
  return hash_bytes(hash, text, strlen(text) + 1);
}

// --- sessions and connections ---

uint64_t clients_owner(struct clients *all, uint64_t sender) {
  for (struct pair *p; (p = pair_of(all->parents, sender)) != NULL; sender = p->value) {
    const struct pair *next = pair_of(all->parents, p->value);
    if (next != NULL) p->value = next->value; // halves the path
  }
  return sender;
}

static void join(struct clients *all, struct pair senders) {
  struct pair roots = {clients_owner(all, senders.key), clients_owner(all, senders.value)};
  if (roots.key != roots.value && map_count(all->parents) < MAX_SENDERS) add_pair(all, all->parents, roots);
}

// A client that closes lists its sessions, including those that have used only the connections to one member.
static void join_ended_sessions(struct clients *all, const struct request *r, uint64_t connection) {
  uint8_t lsid[16];
  for (bson_iter_t it = doc_iter(part_at(r->op->arena, r->body, "endSessions")); bson_iter_next(&it);) {
    const bson_t *session = ITER_DOC(&it);
    if (doc_uuid(session, "id", lsid)) join(all, (struct pair){hash_bytes(0, lsid, sizeof lsid), connection});
  }
}

uint64_t clients_note_request(struct clients *all, const struct request *r) {
  uint64_t id = connection_id(r->conn), connection = hash_bytes(hash_text(0, process_tracker->id), &id, sizeof id);
  if (is_command(r, "endSessions")) join_ended_sessions(all, r, connection);
  if (!r->has_lsid) return connection;
  uint64_t session = hash_bytes(0, r->lsid, sizeof r->lsid);
  join(all, (struct pair){session, connection});
  return session;
}

// --- programs ---

uint64_t client_program(const struct request *r) {
  const bson_t *metadata = connection_client(r->conn);
  if (metadata == NULL) return 0;
  uint64_t hash = hash_text(0, doc_str(part_at(r->op->arena, metadata, "application"), "name", ""));
  // A library may append its name to that of the driver after the first connections are open.
  const char *driver = doc_str(part_at(r->op->arena, metadata, "driver"), "name", "");
  const char *platform = doc_str(metadata, "platform", "");
  return hash_bytes(hash_bytes(hash, driver, strcspn(driver, "|")), platform, strcspn(platform, "|"));
}

static void add_contact(struct clients *all, struct pair contact) {
  struct pair *known = pair_of(all->programs, contact.key);
  if (known == NULL && map_count(all->programs) < MAX_PROGRAMS) add_pair(all, all->programs, contact);
  if (known != NULL && known->value != contact.value) known->value = several_members;
}

void clients_note_handshake(struct clients *all, const struct request *r) {
  add_contact(all, (struct pair){client_program(r), hash_text(0, process_tracker->host.host_port)});
}

bool clients_has_discovered_set(const struct clients *all, uint64_t program) {
  const struct pair *known = pair_of(all->programs, program);
  return known != NULL && known->value == several_members;
}

// --- transfer ---

static bool export_pair(void *bytes, const void *key, size_t len, void *pair) {
  buf_add(bytes, pair, sizeof(struct pair));
  return true;
}

static void export_pairs(struct map *m, const char *field, bson_t *out) {
  struct buf bytes __attribute__((cleanup(buf_cleanup))) = {0};
  map_each(m, export_pair, &bytes);
  packed_append(out, field, bytes.data, bytes.len);
}

void clients_export(struct clients *all, bson_t *out) {
  export_pairs(all->parents, "parents", out);
  export_pairs(all->programs, "programs", out);
}

void clients_import(struct clients *all, const bson_t *exported) {
  size_t n;
  const struct pair *pairs = packed_read(all->arena, exported, "parents", sizeof *pairs, &n);
  for (size_t i = 0; i < n; i++) join(all, pairs[i]);
  pairs = packed_read(all->arena, exported, "programs", sizeof *pairs, &n);
  for (size_t i = 0; i < n; i++) add_contact(all, pairs[i]);
}
