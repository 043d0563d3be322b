// See migration_recovery.h.
#include "shardd/migration/migration_recovery.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "shardd/background.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/metadata/metadata.h"
#include "shardd/migration/recipient.h"
#include "shardd/migration/donor.h"
#include "shardd/ranges/shard_index.h"

enum { RETRY_MS = 1000 }; // between attempts to decide and deliver

// --- coordinator documents ---

// Reads the coordinator documents of `ns`, or of all namespaces if `ns` is NULL. It omits the running migration, which
// its own fiber completes.
static size_t unfinished(struct operation *op, struct shard *sh, const char *ns, struct coordinator_doc **out) {
  bson_t *filter = arena_bson(op->arena);
  if (ns) BSON_APPEND_UTF8(filter, "nss", ns);
  const bson_t **docs;
  size_t n = local_find(&sh->node, op->arena, COORDINATORS_NS, filter, NULL, 0, &docs), found = 0;
  *out = arena_zalloc(op->arena, (n + 1) * sizeof **out);
  const struct migration_donor *running = sh->migrations->donor;
  for (size_t i = 0; i < n; i++) {
    struct error err = {0};
    struct coordinator_doc *d = &(*out)[found];
    if (!coordinator_doc_parse(op->arena, docs[i], d, &err)) {
      log_warn("MIGRATE", "Ignoring a migration coordinator document that cannot be read", "error:e", &err);
      continue;
    }
    if (!running || memcmp(running->doc.id, d->id, 16) != 0) found++;
  }
  return found;
}

// Counts the range's documents on this shard. They are orphans if the migration has committed.
static int64_t count_documents(struct operation *op, struct shard *sh, const struct coordinator_doc *d) {
  struct collection *c = store_collection_by_uuid(sh->node.store, d->collection);
  struct shard_key key;
  struct error err = {0};
  if (!c || !shard_key_parse(op->arena, c->shard_key, &key, &err)) return 0;
  const struct index *i = shard_index_find(c, &key, NULL);
  if (!i) return 0;
  struct key_range range = shard_index_range(op->arena, d->min, d->max);
  collection_ref(c);
  int64_t n = shard_index_count(op, c, i, &range, INT64_MAX, &err);
  collection_unref(c);
  return n > 0 ? n : 0;
}

bool migration_decide_all_of(struct operation *op, struct shard *sh, const char *ns, struct error *err) {
  struct coordinator_doc *docs;
  size_t n = unfinished(op, sh, ns, &docs);
  for (size_t i = 0; i < n; i++) {
    struct coordinator_doc *d = &docs[i];
    if (d->decision != DECISION_NONE) continue;
    log_info("MIGRATE", "Recovering an undecided migration of an earlier primary", "namespace:s range:s", d->ns,
             range_text(op->arena, d->min, d->max));
    if (!decision_find(op, sh, d, err)) return error_prefix(err, "Failed to recover a migration of %s", ns);
    int64_t orphans = d->decision == DECISION_COMMITTED ? count_documents(op, sh, d) : 0;
    if (!decision_write(op, sh, d, orphans, err)) return error_prefix(err, "Failed to recover a migration of %s", ns);
    migration_recover_soon(sh); // delivers the decision
  }
  return true;
}

[[nodiscard]] static bool finish_one(struct operation *op, struct shard *sh, const struct coordinator_doc *d,
                                     struct error *err) {
  // The refresh decides it, and refreshes do not overlap.
  if (d->decision == DECISION_NONE) return metadata_refresh(op, sh->metadata, d->ns, err);
  if (!decision_deliver(op, sh, d, err)) return false;
  // The recovery and a new migration can finish the same document side by side.
  if (memcmp(sh->migrations->recovered, d->id, 16) != 0) donor_log_recovery(op, sh, d);
  memcpy(sh->migrations->recovered, d->id, 16);
  return true;
}

// Advances each unfinished migration by one step. Sets *left to the number that were unfinished at the start.
[[nodiscard]] static bool finish_round(struct operation *op, struct shard *sh, const char *ns, size_t *left,
                                       struct error *err) {
  struct coordinator_doc *docs;
  size_t n = unfinished(op, sh, ns, &docs);
  bool ok = true;
  for (size_t i = 0; i < n; i++) {
    struct error why = {0};
    if (finish_one(op, sh, &docs[i], &why)) continue;
    ok = false;
    error_copy(err, &why, op->arena);
  }
  *left = n;
  return ok;
}

bool migration_finish_earlier(struct operation *op, struct shard *sh, const char *ns, struct error *err) {
  size_t left = 1;
  for (int round = 0; left && round < 3; round++) // the rounds decide, deliver, and find none left
    if (!finish_round(op, sh, ns, &left, err))
      return error_prefix(err, "An earlier migration of %s is not finished", ns);
  return true;
}

// --- Staged files and adopted ranges ---

struct staged {
  struct operation *op;
  struct shard *sh;
  uint8_t (*uuids)[16];
  uint32_t *files;
  const char **namespaces;
  size_t n, cap;
};

static bool collect_staged(void *ctx, struct collection *c) {
  struct staged *s = ctx;
  const struct migration_recipient *running = s->sh->migrations->recipient;
  for (size_t i = 0; i < c->n_files && s->n < s->cap; i++) {
    bool own = running && running->file == c->files[i]->id && !memcmp(running->collection, c->uuid, 16);
    if (c->files[i]->state != FILE_STAGED || own) continue;
    memcpy(s->uuids[s->n], c->uuid, 16);
    s->files[s->n] = c->files[i]->id;
    s->namespaces[s->n++] = arena_strdup(s->op->arena, c->ns);
  }
  return true;
}

[[nodiscard]] static bool drop_staged(struct operation *op, struct shard *sh, struct error *err) {
  enum { AT_ONCE = 64 };
  struct staged s = {.op = op, .sh = sh, .cap = AT_ONCE};
  s.uuids = arena_alloc(op->arena, AT_ONCE * sizeof *s.uuids);
  s.files = arena_alloc(op->arena, AT_ONCE * sizeof *s.files);
  s.namespaces = arena_alloc(op->arena, AT_ONCE * sizeof *s.namespaces);
  do {
    s.n = 0;
    store_each_collection(sh->node.store, collect_staged, &s);
    for (size_t i = 0; i < s.n; i++) {
      static const uint8_t no_task[16] = {0};
      if (!recipient_unstage(op, sh, s.namespaces[i], no_task, s.uuids[i], s.files[i], err)) return false;
      log_info("MIGRATE", "Documents of an unfinished migration were dropped", "namespace:s", s.namespaces[i]);
    }
  } while (s.n == AT_ONCE);
  return true;
}

// Removes the pending range deletions of incoming migrations that have failed. recipient_unstage() checks for an
// adoption again after it has waited for the namespace, because the adoption's entry may not have been applied yet.
[[nodiscard]] static bool drop_tasks(struct operation *op, struct shard *sh, struct error *err) {
  const bson_t **docs;
  size_t n = local_find(&sh->node, op->arena, RANGE_DELETIONS_NS, arena_bson(op->arena), NULL, 0, &docs);
  for (size_t i = 0; i < n; i++) {
    struct range_deletion_doc t;
    const struct migration_recipient *running = sh->migrations->recipient;
    if (!range_deletion_doc_parse(op->arena, docs[i], &t, err) || !t.pending) continue;
    bool received = sh->name && strcmp(t.donor, sh->name) != 0;
    if (!received || (running && !memcmp(running->id, t.id, 16)) || migration_is_adopted(op, sh, t.id)) continue;
    if (!recipient_unstage(op, sh, t.ns, t.id, t.collection, 0, err) && !migration_is_adopted(op, sh, t.id))
      return false;
    *err = (struct error){0};
  }
  return true;
}

// Resumes an adopted range's wait for the donor's decision, which an earlier primary had begun. There is at most one,
// because a shard receives one range at a time.
static void resume_adopted(struct operation *op, struct shard *sh) {
  struct recipient_doc d;
  const bson_t *doc;
  struct error err = {0};
  if (sh->migrations->recipient || !local_find_one(&sh->node, op->arena, RECIPIENTS_NS, arena_bson(op->arena), &doc))
    return;
  struct migration_recipient *r = recipient_new(sh);
  if (!recipient_doc_parse(r->arena, doc, &d, &err)) {
    log_warn("MIGRATE", "Ignoring a migration recipient document that cannot be read", "error:e", &err);
    recipient_unref(r);
    return;
  }
  r->ns = d.ns;
  r->session_id = d.session_id;
  r->from = r->from_shard = d.donor;
  r->min = d.min;
  r->max = d.max;
  r->min_key = bound_key(r->arena, d.min);
  r->max_key = bound_end(r->arena, d.max);
  memcpy(r->id, d.id, 16);
  memcpy(r->lsid, d.lsid, 16);
  r->txn_number = d.txn_number;
  r->state = RECIPIENT_IN_SECTION;
  sh->migrations->recipient = r;
  background_start(sh, "receiveChunk", recipient_resume, r);
}

// --- Running the recovery ---

void migration_restore_sections(struct shard *sh) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t **docs;
  size_t n = local_find(&sh->node, a, SECTIONS_NS, arena_bson(a), NULL, 0, &docs);
  for (size_t i = 0; i < n; i++) {
    bson_t reason;
    const char *ns = doc_str(docs[i], "_id", NULL);
    if (!ns || !doc_doc(docs[i], "reason", &reason)) continue;
    section_restore(sh, ns, doc_str(&reason, "owner", ""), doc_str(&reason, "text", ""),
                    doc_bool(docs[i], "blockReads", false));
  }
}

bool migration_recover_received(struct operation *op, struct shard *sh, struct error *err) {
  if (!drop_staged(op, sh, err) || !drop_tasks(op, sh, err)) return false;
  resume_adopted(op, sh);
  return true;
}

static void recover(struct operation *op, void *shard) {
  struct shard *sh = shard;
  struct migrations *m = sh->migrations;
  struct error err = {0};
  size_t left = 1;
  while (left && op_check(op, &err)) {
    m->recover_again = false;
    bool ok = migration_recover_received(op, sh, &err) && finish_round(op, sh, NULL, &left, &err);
    if (!ok) {
      log_warn("MIGRATE", "Failed to recover migrations; retrying", "error:e", &err);
      (void)op_sleep(op, RETRY_MS, &err);
      left = 1;
    }
    if (m->recover_again) left = 1;
    arena_reset(op->arena);
    err = (struct error){0};
  }
  m->recovering = false;
  // A new term has requested it meanwhile.
  if (m->recover_again && repl_in_office(sh->node.repl)) migration_recover_soon(sh);
}

void migration_recover_soon(struct shard *sh) {
  struct migrations *m = sh->migrations;
  m->recover_again = true;
  // A member that is not primary leaves the work to the next primary, which calls this function when it takes over.
  if (m->recovering || sh->stopping || !repl_in_office(sh->node.repl)) return;
  m->recovering = true;
  background_start(sh, "recoverMigrations", recover, sh);
}
