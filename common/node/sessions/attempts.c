// See attempts.h.
#include "common/node/sessions/attempts.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/map.h"
#include "common/bson/doc.h"

enum { MOST = 20000 }; // the table is emptied when it holds this many statements

struct attempts {
  struct map *latest; // struct statement -> number of the last attempt that began
};

struct statement {
  uint8_t lsid[16];
  int64_t txn_number;
  int64_t stmt_id;
};

struct attempts *attempts_new(void) {
  struct attempts *x = object_new(sizeof *x);
  x->latest = map_new();
  return x;
}

void attempts_free(struct attempts *x) {
  if (x) map_free(x->latest, NULL);
  free(x);
}

struct attempt attempt_of(const struct request *r) {
  if (!r->has_shard_version) return (struct attempt){0};
  return (struct attempt){doc_i64(r->body, "attempt", 0), doc_bool(r->body, "attemptBegins", false)};
}

[[nodiscard]] static bool refuse(struct error *err, struct arena *a, int64_t newer) {
  bson_t *extra = arena_bson(a);
  BSON_APPEND_INT64(extra, "newerAttempt", newer);
  error_set(err, ERR_WriteConflict, "another attempt at the same retryable write has begun");
  error_extra(err, a, extra);
  return false;
}

bool attempt_check(struct attempts *x, const struct request *r, const struct attempt *a, int32_t stmt_id,
                   struct error *err) {
  if (!a->number) return true;
  struct statement s = {.txn_number = r->txn_number, .stmt_id = stmt_id};
  memcpy(s.lsid, r->lsid, sizeof s.lsid);
  int64_t latest = (int64_t)(intptr_t)map_get(x->latest, &s, sizeof s);
  if (a->begins ? latest > a->number : latest != a->number) return refuse(err, r->op->arena, latest);
  if (!a->begins) return true;
  if (map_count(x->latest) >= MOST) {
    map_free(x->latest, NULL);
    x->latest = map_new();
  }
  map_put(x->latest, &s, sizeof s, (void *)(intptr_t)a->number);
  return true;
}
