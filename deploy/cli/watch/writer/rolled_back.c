// Looks for the missing writes in the members' rollback files. Each member reads its own files, so this also works if
// the cluster runs on another machine.
//
// A file can have one more document than the summary counts, if the writer has repeated an unacknowledged insert on the
// new primary.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/watch/writer/internal.h"

enum { ROUND_PAUSE_MS = 500 };

struct search {
  struct watch_writer *writer;
  struct rollback_search *result;
  struct connections connections; // control connections, which reach a member that is cut off
  struct map *holders;            // a set of ids
  struct bson_array holder_names;
  int64_t until_ms;
};

struct inquiry {
  struct search *search;
  const struct daemon_state *member;
  int64_t next; // the number at which the next batch starts
  int64_t term; // of the member's last applied entry before the first batch, or 0
  bool replied;
};

// Returns the first missing number from `number` on that has not been found, or 0.
static int64_t next_unexplained(const struct rollback_search *s, int64_t number) {
  for (; number < (int64_t)s->missing->len * 8; number++)
    if (numbers_have(s->missing, number) && !numbers_have(&s->found, number)) return number;
  return 0;
}

static void take_ids(struct inquiry *q, const bson_t *ids) {
  struct search *s = q->search;
  for (bson_iter_t it = doc_iter(ids); bson_iter_next(&it);) {
    int64_t number = iter_i64(&it);
    if (number <= 0 || !numbers_have(s->result->missing, number)) continue;
    numbers_add(&s->result->found, number);
    if (map_gets(s->holders, q->member->id)) continue;
    (void)map_puts(s->holders, q->member->id, s);
    bson_array_add_str(&s->holder_names, q->member->name);
  }
}

[[nodiscard]] static bool ask_batch(struct operation *op, void *inquiry, bool *more, struct error *err) {
  struct inquiry *q = inquiry;
  struct search *s = q->search;
  const struct feed *f = s->writer->feed;
  struct bson_array numbers = {.bson = arena_bson(op->arena)};
  for (int64_t number; numbers.n < VERIFY_BATCH && (number = next_unexplained(s->result, q->next));
       q->next = number + 1)
    bson_array_add_value(&numbers, value_int64(number));
  *more = numbers.n == VERIFY_BATCH;
  bson_t *body = arena_bson(op->arena), ids;
  BCON_APPEND(body, "_shardletRolledBack", BCON_UTF8(s->writer->ns), "ids", BCON_ARRAY(numbers.bson));
  if (!f->plain) BSON_APPEND_UTF8(body, "member", q->member->id);
  const char *host = f->plain ? plain_set_address(f->plain, q->member->host) : f->host;
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = READ_MS};
  const bson_t *reply;
  if (!connections_call(op, &s->connections, host, &command, &reply, err)) return false;
  if (!q->term) q->term = doc_i64(reply, "term", 0);
  if (doc_doc(reply, "ids", &ids)) take_ids(q, &ids);
  return true;
}

static void ask_member(struct operation *op, size_t i, void *inquiries) {
  struct inquiry *q = (struct inquiry *)inquiries + i;
  struct error err;
  if (is_probe_failure(q->member->probed)) return;
  q->replied = op_in_batches(op, ask_batch, q, &err);
}

// A member that has applied an entry of its set's newest term has no writes of earlier terms left to roll back.
static bool is_settled(const struct inquiry *all, size_t n, const struct inquiry *q) {
  for (size_t i = 0; i < n; i++)
    if (!strcmp(all[i].member->set, q->member->set) && all[i].term > q->term) return false;
  return q->replied;
}

static const char *obstacle_text(struct arena *a, const struct inquiry *all, size_t n) {
  struct bson_array names = {.bson = arena_bson(a)};
  for (size_t i = 0; i < n; i++)
    if (!is_settled(all, n, &all[i])) bson_array_add_str(&names, all[i].member->name);
  if (!names.n) return NULL;
  return arena_printf(a, "These writes are missing, but %s may still roll them back when %s.", list_text(a, names.bson),
                      names.n > 1 ? "they rejoin their set" : "it rejoins its set");
}

// All shards count, because a range can migrate after a rollback.
[[nodiscard]] static bool ask_all(struct operation *op, void *search, bool *more, struct error *err) {
  struct search *s = search;
  const struct evidence *p = s->writer->feed->evidence;
  struct inquiry *all = arena_zalloc(op->arena, p->n * sizeof *all);
  size_t n = 0;
  for (size_t i = 0; i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (!d->is_router && !d->removed && !d->arbiter && strcmp(d->set, CONFIG_SET) != 0)
      all[n++] = (struct inquiry){.search = s, .member = d, .next = 1};
  }
  if (n) op_parallel(op, n, ask_member, all);
  const char *obstacle = next_unexplained(s->result, 1) ? obstacle_text(op->arena, all, n) : NULL;
  s->result->obstacle = obstacle ? arena_strdup(p->arena, obstacle) : NULL;
  *more = obstacle && clock_mono_ms() < s->until_ms;
  return !*more || op_sleep(op, ROUND_PAUSE_MS, err);
}

void rolled_back_search(struct operation *op, struct watch_writer *w, struct rollback_search *result) {
  struct feed *f = w->feed;
  struct search s = {.writer = w,
                     .result = result,
                     .connections = {.arena = f->arena, .uri = &f->uri},
                     .holders = evidence_new_map(f->evidence),
                     .holder_names.bson = arena_bson(f->arena),
                     .until_ms = clock_mono_ms() + VERIFY_MS};
  struct error ignored;
  result->obstacle = "These writes are missing, and the search in the rollback files was interrupted.";
  // A failure leaves an obstacle in the result, so the missing writes then count as unverified.
  (void)op_in_batches(op, ask_all, &s, &ignored);
  connections_close(&s.connections);
  if (s.holder_names.n) result->holders = list_text(f->arena, s.holder_names.bson);
}
