// See key_batch.h.
#include "common/store/tables/key_batch.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/tunables.h"
#include "common/bson/doc.h"

enum {
  BATCH_BYTES = 128 << 10, // the size of a batch's documents; the last one may exceed it
  MAX_DOCUMENT_BYTES = 256 << 10,
  MAX_KEY_BYTES = 4 << 20, // the limit on a batch's keys, counted like index_keys.bytes
  MAX_PENDING = 16,        // the limit on the batches of all builds together
};

static size_t pending_of_all;

bool key_batch_suits(const struct index_form *form, int64_t documents, int64_t bytes) {
  return bytes >= tunables.threaded_build_bytes && bytes <= documents * BATCH_BYTES &&
         index_form_is_thread_safe(form) && compute_threads() > 0;
}

struct key_batch *key_batch_new(const struct index_form *form, int64_t after_rid) {
  struct key_batch *b = object_new(sizeof *b);
  b->form = form;
  b->done_rid = b->last_rid = after_rid;
  return b;
}

void key_batch_add(struct key_batch *b, int64_t rid, struct key document) {
  b->last_rid = rid;
  b->full = b->documents.len + document.len >= BATCH_BYTES;
  if (document.len > MAX_DOCUMENT_BYTES) return;
  buf_add(&b->documents, &rid, sizeof rid);
  buf_add(&b->documents, document.data, document.len);
}

void key_batch_free(struct key_batch *b) {
  buf_free(&b->documents);
  build_run_free(&b->run);
  free(b);
}

// --- the job ---

// Returns false, and adds nothing, if the keys need more than *allowance bytes.
static bool add_keys(struct key_batch *b, struct arena *a, int64_t rid, const bson_t *doc, size_t *allowance) {
  struct index_keys keys;
  struct error err;
  if (!index_form_keys_within(a, b->form, doc, allowance, &keys, &err)) {
    if (err.code == ERR_CannotBuildIndexKeys) return false;
    if (!b->failed) b->failed = err.code;
    return true;
  }
  if (!b->failed && keys.n && !index_form_takes(b->form, doc, &err)) b->failed = err.code;
  b->summary.multikey |= keys.multikey;
  key_traits_add(&b->summary.traits, &keys.traits);
  build_run_add(&b->run, &keys, rid, doc->len);
  return true;
}

static void compute_batch(void *arg) {
  struct key_batch *b = arg;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  size_t allowance = MAX_KEY_BYTES;
  for (size_t at = 0; at < b->documents.len;) {
    int64_t rid;
    uint32_t len;
    memcpy(&rid, b->documents.data + at, sizeof rid);
    at += sizeof rid;
    memcpy(&len, b->documents.data + at, sizeof len);
    const bson_t *doc = DOC_VIEW(b->documents.data + at, BSON_UINT32_FROM_LE(len));
    at += doc->len;
    if (!add_keys(b, a, rid, doc, &allowance)) break;
    b->done_rid = rid;
  }
  build_run_sort(&b->run);
}

// --- the queue ---

void key_batches_start(struct key_batches *q, struct key_batch *b) {
  *(q->n ? &q->newest->next : &q->oldest) = b;
  q->newest = b;
  q->n++;
  pending_of_all++;
  compute_start(&b->job, compute_batch, b);
}

// Two batches for each thread, including the event loop's, keep all of them busy.
bool key_batches_are_many(const struct key_batches *q) {
  return q->n > 2 * (compute_threads() + 1) || (q->n && pending_of_all > MAX_PENDING);
}

static struct key_batch *remove_oldest(struct key_batches *q) {
  struct key_batch *b = q->oldest;
  q->oldest = b->next;
  q->n--;
  pending_of_all--;
  return b;
}

struct key_batch *key_batches_take(struct key_batches *q) {
  compute_finish(&q->oldest->job);
  return remove_oldest(q);
}

void key_batches_discard(struct key_batches *q) {
  while (q->n) {
    compute_cancel(&q->oldest->job);
    key_batch_free(remove_oldest(q));
  }
}
