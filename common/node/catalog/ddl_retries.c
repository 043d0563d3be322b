// See ddl_retries.h.
#include "common/node/catalog/ddl_retries.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/local.h"

enum {
  KEPT_MS = 10 * 60 * 1000, // much longer than a router keeps retrying
  ONE_IN = 16,              // one in this many commands looks for expired rows
  // The delay on the monotonic clock between marking and deleting rows; it also outlasts a router's retries.
  GRACE_MS = 3 * 60 * 1000,
  AT_ONCE = 1000,
};

bool done_key(const bson_t *body, uint8_t key[16]) {
  return doc_uuid(body, "clientOperationKey", key);
}

bool done_before(struct node *n, struct arena *a, const bson_t *body, bson_t *reply) {
  uint8_t key[16];
  const bson_t *row;
  bson_t answer;
  if (!done_key(body, key)) return false;
  bson_value_t id = value_uuid(key);
  if (!local_find_id(n, a, DONE_NS, &id, &row)) return false;
  if (doc_doc(row, "reply", &answer)) bson_concat(reply, &answer);
  return true;
}

// The first row is the oldest one, unless the clock was set back.
static bool has_overdue_rows(struct node *n, struct arena *a, int64_t now) {
  const bson_t *first;
  bson_iter_t at;
  if (!local_find_one(n, a, DONE_NS, arena_bson(a), &first)) return false;
  int64_t written = doc_get(first, "at", &at) ? bson_iter_date_time(&at) : 0;
  return written < now - KEPT_MS || written > now;
}

// Deletes rows from before that wall time, except those that another write has locked. Returns true if more may remain.
static bool forget_old(struct node *n, struct arena *a, struct write *w, int64_t before_ms) {
  bson_t *filter = arena_bson(a);
  const bson_t **docs;
  BCON_APPEND(filter, "at", "{", "$lt", BCON_DATE_TIME(before_ms), "}");
  size_t old = local_find(n, a, DONE_NS, filter, NULL, AT_ONCE, &docs);
  for (size_t i = 0; i < old; i++) {
    bson_value_t id;
    struct error ignored; // A row that remains is deleted after the next mark.
    if (doc_value(docs[i], "_id", &id)) (void)local_delete(n, w, DONE_NS, &id, &ignored);
  }
  return old == AT_ONCE;
}

// A new row looks old after a step of the clock, or if a primary with another clock has written it. The primary
// therefore first marks the old rows, and deletes them after GRACE_MS in the same term.
static void expire_rows(struct node *n, struct arena *a, struct write *w, int64_t now) {
  struct done_mark *mark = &n->own->done_mark;
  if (mark->term != repl_term(n->repl)) {
    if (has_overdue_rows(n, a, now))
      *mark = (struct done_mark){repl_term(n->repl), now - KEPT_MS, clock_mono_ms() + GRACE_MS};
  } else if (clock_mono_ms() >= mark->due_ms && !forget_old(n, a, w, mark->before_ms)) {
    *mark = (struct done_mark){0};
  }
}

bool done_add(struct node *n, struct arena *a, struct write *w, const uint8_t key[16], const bson_t *reply,
              struct error *err) {
  int64_t now = clock_wall_ms();
  bson_t *row = arena_bson(a);
  doc_append_uuid(row, "_id", key);
  BSON_APPEND_DATE_TIME(row, "at", now);
  if (reply) BSON_APPEND_DOCUMENT(row, "reply", reply);
  // If the clock has been set back, the mark would include the new row.
  if (now < n->own->done_mark.before_ms) n->own->done_mark = (struct done_mark){0};
  if (key[0] % ONE_IN == 0) expire_rows(n, a, w, now);
  return local_put(n, w, DONE_NS, row, err);
}
