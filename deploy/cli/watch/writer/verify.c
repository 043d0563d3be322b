// Reads the acknowledged writes back. Each query names the numbers of one shard, so it needs no other shard.
//
// On a plain set, a drop of the collection is noticed only here, and all writes then count as dropped. If the oplog no
// longer has the drop, the missing writes count as lost.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/health.h"
#include "deploy/cli/watch/writer/internal.h"

#define BATCH_VARIABLE "SHARDLET_WATCH_BATCH" // lets a test lower the size of a batch

struct shard_check {
  struct watch_writer *writer;
  const char *shard;
  struct buf numbers;
  struct buf *missing; // a set of numbers, which all checks share
  int64_t next;        // the number at which the next batch starts
  int64_t unverified, lost;
  struct error err;
  const char *obstacle; // a sentence if missing writes count as unverified, and otherwise NULL
};

struct verification {
  struct watch_writer *writer;
  struct shard_check *checks;
  size_t n, capacity;
  struct buf missing;
  const char *holders; // the members whose rollback files have missing writes
};

static int64_t batch_size(void) {
  const char *text = getenv(BATCH_VARIABLE);
  long size = text ? strtol(text, NULL, 10) : 0;
  return size > 0 && size < VERIFY_BATCH ? size : VERIFY_BATCH;
}

static int compare_checks(const void *left, const void *right) {
  return strverscmp(((const struct shard_check *)left)->shard, ((const struct shard_check *)right)->shard);
}

static void group_by_shard(struct verification *v) {
  const struct watch_writer *w = v->writer;
  for (int64_t number = 1; number < (int64_t)w->inserted.len * 8; number++) {
    if (!numbers_have(&w->inserted, number)) continue;
    const char *shard = ranges_owner(w, number);
    size_t i = 0;
    while (i < v->n && strcmp(v->checks[i].shard, shard) != 0) i++;
    if (i == v->n) {
      ARENA_PUSH(w->feed->arena, v->checks, v->n, v->capacity,
                 (struct shard_check){.writer = v->writer, .shard = shard, .missing = &v->missing});
    }
    numbers_add(&v->checks[i].numbers, number);
    v->checks[i].unverified++;
  }
  if (v->n) qsort(v->checks, v->n, sizeof *v->checks, compare_checks);
}

static const bson_t *next_numbers(struct arena *a, struct shard_check *c) {
  struct bson_array numbers = {.bson = arena_bson(a)};
  for (int64_t size = BSON_MIN(batch_size(), c->unverified); numbers.n < size; c->next++)
    if (numbers_have(&c->numbers, c->next)) bson_array_add_value(&numbers, value_int64(c->next));
  return numbers.bson;
}

static void note_missing(struct shard_check *c, const bson_t *numbers, const bson_t *values) {
  __attribute__((cleanup(buf_cleanup))) struct buf present = {0};
  for (bson_iter_t it = doc_iter(values); bson_iter_next(&it);)
    if (numbers_have(&c->numbers, iter_i64(&it))) numbers_add(&present, iter_i64(&it));
  for (bson_iter_t it = doc_iter(numbers); bson_iter_next(&it);) {
    if (numbers_have(&present, iter_i64(&it))) continue;
    numbers_add(c->missing, iter_i64(&it));
    c->lost++;
  }
}

// A deposed primary could miss acknowledged writes, and only the level linearizable makes it fail instead. That level
// would wait for lagging or delayed secondaries, although they store the writes.
static const char *read_level(struct arena *a, const struct shard_check *c) {
  struct set_health v = evidence_health(a, c->writer->feed->evidence, c->shard);
  return v.point.is_on && v.has_write_majority && (v.majority_awaits.n || v.point.age_seconds) ? "local"
                                                                                               : "linearizable";
}

[[nodiscard]] static bool verify_batch(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct shard_check *c = ctx;
  struct watch_writer *w = c->writer;
  const bson_t *numbers = next_numbers(op->arena, c);
  int64_t until = clock_mono_ms() + VERIFY_MS;
  bson_t *body = arena_bson(op->arena), values;
  BCON_APPEND(body, "distinct", BCON_UTF8(w->collection), "key", "_id", "query", "{", "_id", "{", "$in",
              BCON_ARRAY(numbers), "}", "}");
  BCON_APPEND(body, "readConcern", "{", "level", BCON_UTF8(read_level(op->arena, c)), "}", "maxTimeMS",
              BCON_INT32(READ_MS / 2));
  do {
    const bson_t *reply = writer_call(op, w, w->database, body, READ_MS, err);
    if (!reply || !doc_doc(reply, "values", &values)) continue;
    note_missing(c, numbers, &values);
    c->unverified -= bson_count_keys(numbers);
    *more = c->unverified > 0;
    return true;
  } while (clock_mono_ms() < until && op_sleep(op, RETRY_MS, err));
  return false;
}

static void verify_shard(struct operation *op, size_t i, void *ctx) {
  struct shard_check *c = &((struct verification *)ctx)->checks[i];
  // After a failure, the remaining writes still count in c->unverified, and c->err has the cause.
  (void)op_in_batches(op, verify_batch, c, &c->err);
}

// A missing write is no loss if a rollback file has it. It is unverified while a member may still roll it back.
static void account_for_rollbacks(struct operation *op, struct verification *v) {
  struct rollback_search s = {.missing = &v->missing};
  rolled_back_search(op, v->writer, &s);
  v->holders = s.holders;
  for (struct shard_check *c = v->checks; c < v->checks + v->n; c++) {
    int64_t found = 0;
    for (int64_t number = 1; number < (int64_t)s.found.len * 8; number++)
      found += numbers_have(&s.found, number) && numbers_have(&c->numbers, number);
    v->writer->result.rolled_back += found;
    c->lost -= found;
    if (!c->lost || !s.obstacle) continue;
    if (!c->unverified) c->obstacle = s.obstacle;
    c->unverified += c->lost;
    c->lost = 0;
  }
  buf_free(&s.found);
}

// --- the summary ---

static const char *cause_text(struct arena *a, const struct feed *f, const struct shard_check *c) {
  const struct evidence *p = f->evidence;
  const struct daemon_state *recipient = writer_recipient(c->writer);
  const char *fault = f->plain && recipient ? writer_cut_text(a, recipient) : observer_fault_text(a, p);
  if (c->obstacle) return c->obstacle;
  if (!f->connected) return "No router is available.";
  if (*c->shard && !evidence_is_blind(p) && !set_is_writable(p, c->shard))
    return claim_text(a, claims_derive_outage(a, p, c->shard));
  return fault ? arena_printf(a, "%s.", fault) : arena_printf(a, "The last error was: %s", c->err.message);
}

// Describes the writes that could not be read, and adds their fields.
static void add_unverified(struct arena *a, const struct verification *v, struct buf *text, bson_t *fields) {
  const struct watch_writer *w = v->writer;
  struct bson_array shards = {.bson = arena_bson(a)};
  const char *causes = "";
  for (const struct shard_check *c = v->checks; c < v->checks + v->n; c++) {
    if (!c->unverified) continue;
    if (*c->shard) bson_array_add_str(&shards, c->shard);
    const char *cause = cause_text(a, w->feed, c);
    if (!strstr(causes, cause)) causes = arena_printf(a, "%s %s", causes, cause);
  }
  BCON_APPEND(fields, "unverified", BCON_INT64(w->result.unverified), "unverifiedShards", BCON_ARRAY(shards.bson));
  buf_printf(text, " %s%s%s could not be verified, so %s is kept.%s", text_count(a, w->result.unverified, NULL),
             bson_empty(shards.bson) ? "" : " on ", list_text(a, shards.bson), w->ns, causes);
}

static const char *verb(int64_t n, const char *singular, const char *plural) {
  return n == 1 ? singular : plural;
}

// Returns the end of a sentence about the verified writes.
static const char *loss_text(struct arena *a, const struct verification *v) {
  const struct watch_writer *w = v->writer;
  const struct writer_result *r = &w->result;
  const char *lost = text_count(a, r->lost, NULL), *are = verb(r->lost, "is", "are");
  if (!r->rolled_back) return r->lost ? arena_printf(a, "%s %s lost. See %s.", lost, are, w->ns) : "none is lost.";
  const char *others = "No other write is lost.";
  if (r->lost) others = arena_printf(a, "%s more %s lost, and in no rollback file. See %s.", lost, are, w->ns);
  return arena_printf(a, "%s %s rolled back, as the rollback files of %s show. %s", text_count(a, r->rolled_back, NULL),
                      verb(r->rolled_back, "was", "were"), v->holders, others);
}

static void summarize(struct arena *a, const struct verification *v) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  struct watch_writer *w = v->writer;
  struct writer_result *r = &w->result;
  int64_t n = r->acknowledged, checked = n - r->unverified - r->dropped;
  bool verified = n && checked == n;
  const char *loss = loss_text(a, v);
  bson_t *fields =
      ARENA_BCON(a, "ns", BCON_UTF8(w->ns), "acknowledged", BCON_INT64(n), "verified", BCON_BOOL(verified));
  if (verified || r->lost) BSON_APPEND_INT64(fields, "lost", r->lost);
  if (w->concern == WRITER_W1) BSON_APPEND_INT64(fields, "rolledBack", r->rolled_back);
  buf_printf(&text, "%s %s acknowledged", text_count(a, n, "write"), verb(n, "was", "were"));
  if (verified)
    buf_printf(&text, ", and %s", loss);
  else if (checked)
    buf_printf(&text, ". Of the %s that could be verified, %s", text_count(a, checked, NULL), loss);
  else
    buf_printf(&text, n ? "." : ", so nothing was verified.");
  if (r->dropped) {
    BSON_APPEND_INT64(fields, "dropped", r->dropped);
    buf_printf(&text, " %s could not be verified, because another client dropped the collection.",
               text_count(a, r->dropped, NULL));
  }
  if (r->unverified) add_unverified(a, v, &text, fields);
  r->ok = verified && !r->lost && !w->failure.code;
  if (!r->summary) r->summary = arena_strdup(w->feed->arena, buf_str(&text));
  if (w->out) output_summary(w->out, fields, buf_str(&text));
}

void writer_verify(struct operation *op, struct watch_writer *w) {
  struct verification v = {.writer = w};
  struct writer_result *r = &w->result;
  if (w->created && set_is_usable(w->feed->evidence, CONFIG_SET)) ranges_refresh(op, w);
  if (!w->was_dropped) group_by_shard(&v);
  if (v.n) op_parallel(op, v.n, verify_shard, &v);
  if (v.missing.len) ranges_check_drop(op, w);
  // A write that a majority has acknowledged must survive, so no rollback excuses its loss.
  if (v.missing.len && !w->was_dropped && w->concern == WRITER_W1) account_for_rollbacks(op, &v);
  for (size_t i = 0; i < v.n; i++) {
    r->lost += v.checks[i].lost;
    r->unverified += v.checks[i].unverified;
    buf_free(&v.checks[i].numbers);
  }
  buf_free(&v.missing);
  if (w->was_dropped) {
    r->dropped = r->acknowledged;
    r->lost = r->unverified = 0;
  }
  summarize(op->arena, &v);
}
