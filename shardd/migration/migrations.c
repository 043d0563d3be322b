// See migrations.h.
#include "shardd/migration/migrations.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/net/loop/trace.h"
#include "shardd/metadata/metadata.h"
#include "shardd/migration/recipient.h"
#include "shardd/migration/donor.h"

struct hold {
  size_t n;
};

struct migrations *migrations_new(struct shard *sh, void (*left_over)(struct shard *sh)) {
  struct migrations *m = object_new(sizeof *m);
  m->sh = sh;
  m->left_over = left_over;
  m->holds = map_new();
  return m;
}

void migrations_free(struct migrations *m) {
  if (!m) return;
  recipient_unref(m->last_recipient);
  map_free(m->holds, free);
  free(m);
}

static const char *donor_range(struct arena *a, const struct migration_donor *d) {
  const bson_t *min = d->doc.min ? d->doc.min : d->request.min, *max = d->doc.max ? d->doc.max : d->request.max;
  return arena_printf(a, "[%s, %s)", min ? doc_text(a, min) : "", max ? doc_text(a, max) : "");
}

bool migrations_may_start(const struct migrations *m, const char *ns, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const struct migration_donor *d = m->donor;
  const struct migration_recipient *r = m->recipient;
  if (d)
    return error_set(err, ERR_ConflictingOperationInProgress,
                     "Unable to start new balancer operation because this shard is currently donating range '%s' for "
                     "namespace %s to shard %s",
                     donor_range(a, d), d->request.ns, d->request.to);
  if (r)
    return error_set(err, ERR_ConflictingOperationInProgress,
                     "Unable to start new balancer operation because this shard is currently receiving chunk '%s' for "
                     "namespace %s from %s",
                     range_text(a, r->min, r->max), r->ns, r->from_shard);
  if (map_gets(m->holds, ns))
    return error_set(err, ERR_ConflictingOperationInProgress,
                     "Unable to start new balancer operation because the ActiveMigrationsRegistry of this shard is "
                     "temporarily locked");
  // Invariant: no migration starts during a critical section. A DDL operation that holds the section waits for the
  // running migrations, and a new migration would in turn wait for the section.
  const struct ns_metadata *n = metadata_find_ns(m->sh->metadata, ns);
  if (n && n->section.owner)
    return error_set(err, ERR_ConflictingOperationInProgress,
                     "Unable to start new balancer operation because %s is blocked with reason: %s", ns,
                     n->section.reason);
  return true;
}

bool migrations_running(const struct migrations *m, const char *ns) {
  return (m->donor && !strcmp(m->donor->request.ns, ns)) || (m->recipient && !strcmp(m->recipient->ns, ns));
}

static void interrupt_running(struct migrations *m, const char *ns) {
  struct migration_donor *d = m->donor;
  if (d && d->op && !d->in_section && !strcmp(d->request.ns, ns)) operation_kill(d->op, ERR_Interrupted);
  if (m->recipient && !strcmp(m->recipient->ns, ns)) recipient_interrupt(m->recipient);
}

bool migrations_hold(struct operation *op, struct migrations *m, const char *ns, bool interrupt, struct error *err) {
  struct hold *h = map_gets(m->holds, ns);
  if (!h) {
    h = object_new(sizeof *h);
    map_puts(m->holds, ns, h);
  }
  h->n++; // no migration can start from here on
  WAITING(op, work, "{detail}", .detail = "the end of a migration", .on = ns);
  while (migrations_running(m, ns)) {
    if (interrupt) interrupt_running(m, ns);
    if (event_wait(op, &m->changed, err)) continue;
    migrations_release(m, ns);
    return false;
  }
  return true;
}

void migrations_release(struct migrations *m, const char *ns) {
  struct hold *h = map_gets(m->holds, ns);
  if (!h || --h->n > 0) return;
  map_removes(m->holds, ns);
  free(h);
  event_signal(&m->changed);
}

bson_t *migration_about(struct operation *op, const char *command, const char *ns, const bson_t *min, const bson_t *max,
                        const char *from, const char *to, int step, int steps) {
  bson_t *about = arena_bson(op->arena), child;
  BSON_APPEND_UTF8(about, "op", "none");
  BSON_APPEND_UTF8(about, "ns", ns);
  BSON_APPEND_DOCUMENT_BEGIN(about, "command", &child);
  bson_append_utf8(&child, command, -1, ns, -1);
  if (min) BSON_APPEND_DOCUMENT(&child, "min", min);
  if (max) BSON_APPEND_DOCUMENT(&child, "max", max);
  BSON_APPEND_UTF8(&child, "fromShard", from);
  BSON_APPEND_UTF8(&child, "toShard", to);
  bson_append_document_end(about, &child);
  BSON_APPEND_UTF8(about, "msg", arena_printf(op->arena, "step %d of %d", step, steps));
  return about;
}

void migrations_status(const struct migrations *m, bson_t *sharding) {
  const struct migration_donor *d = m->donor;
  const struct migration_recipient *r = m->recipient;
  if (!d && !r) return;
  bson_t *out = DOC_BEGIN(sharding, "migrations");
  BSON_APPEND_UTF8(out, "source", d ? m->sh->name : r->from_shard);
  BSON_APPEND_UTF8(out, "destination", d ? d->request.to : m->sh->name);
  BSON_APPEND_BOOL(out, "isDonorShard", d != NULL);
  const bson_t *min = d ? d->doc.min : r->min, *max = d ? d->doc.max : r->max;
  bson_t *chunk = DOC_BEGIN(out, "chunk");
  if (min) BSON_APPEND_DOCUMENT(chunk, "min", min);
  if (max) BSON_APPEND_DOCUMENT(chunk, "max", max);
  bson_append_document_end(out, chunk);
  BSON_APPEND_UTF8(out, "collection", d ? d->request.ns : r->ns);
  bson_append_document_end(sharding, out);
}
