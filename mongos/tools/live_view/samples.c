// Counts the router's requests for the rates, and reports a sample of them in full.
//
// The sample has about 40 requests per second, and another 10 of the stale, failed and slow ones. Applications have a
// budget of their own that allows a burst, so that a short script is reported completely. The requests of a
// demonstration are always reported.
//
// The page lists a write under its first statement, and it lists neither getMore nor a bulkWrite on admin.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"
#include "common/query/match/bounds.h"
#include "common/query/match/implied.h"
#include "common/tools/tracker/requests.h"
#include "mongos/tools/live_view/describe.h"
#include "mongos/tools/live_view/internal.h"
#include "mongos/tools/live_view/key_json.h"
#include "mongos/tools/live_view/replies.h"
#include "mongos/routing/routing_cache.h"

enum {
  LEGS = 32,
  SAMPLE_US = 25 * 1000,   // between two that are told by chance
  SPECIAL_US = 100 * 1000, // between two of the others
  BURST_US = 2500 * 1000,  // the unused budget that applications can save up
  SLOW_US = 100 * 1000,
  WAITS_US = 150 * 1000, // a write that takes longer waits for something
  MOST_WAITING = 24,     // whose places are told
  TEXT_BYTES = 160,
  PRINTED_BYTES = 4096, // a larger document is neither printed nor parsed as a filter
};

// One call to a shard. The request's trace cannot replace it, because a trace merges the calls that the page draws singly.
struct view_leg {
  char shard[32];
  int64_t began_us, took_us; // took < 0: it runs
  int64_t statements;
  bool writes;
  bool detached;  // no sample contains it, so view_leg_ends() counts and frees it
  const char *ns; // belongs to the request; may be NULL
  const char *result;
  struct view_sample *query; // set if the reply is to be described
};

struct view_sample {
  const struct request *r;
  int64_t began_us;
  struct buf replies; // JSON objects, separated by commas
  size_t n;
  struct view_leg legs[LEGS];
};

struct shard_figures {
  char *name;
  int64_t reads, writes, failed, waiting;
  struct map *collections; // int64_t *: the writes of this tick to each collection that a page has selected
};

struct samples {
  struct view *view;
  struct map *shards; // struct shard_figures *
  int64_t next_us, next_application_us, next_special_us;
};

struct samples *samples_new(struct view *v) {
  struct samples *s = object_new(sizeof *s);
  s->view = v;
  s->shards = map_new();
  return s;
}

static void free_figures(void *value) {
  struct shard_figures *f = value;
  map_free(f->collections, free);
  free(f->name);
  free(f);
}

void samples_free(struct samples *s) {
  map_free(s->shards, free_figures);
  free(s);
}

// --- what runs ---

static const char *demonstration(const struct request *r) {
  static const char mark[] = "live view: ";
  const char *comment = r->body ? doc_str(r->body, "comment", "") : "";
  return strncmp(comment, mark, sizeof mark - 1) ? NULL : comment + sizeof mark - 1;
}

void view_request_begins(struct request *r) {
  struct view_sample *x = r->sample = arena_alloc(r->op->arena, sizeof *x); // its legs are set when they begin
  x->r = r;
  x->began_us = clock_mono_us();
  x->replies = (struct buf){0};
  x->n = 0;
}

struct view_leg *view_leg_begins(const struct request *r, const struct shard_call *call, enum call_kind kind) {
  struct view_sample *x = r->sample;
  if (!call->target.shard) return NULL;
  // The rates must include all round trips of a long ordered write, and the parts of a bulkWrite.
  bool detached = !x || x->n == LEGS;
  struct view_leg *leg = detached ? object_new(sizeof *leg) : &x->legs[x->n++];
  *leg = (struct view_leg){.began_us = clock_mono_us(), .took_us = -1, .statements = 1, .writes = kind == CALL_WRITE};
  leg->detached = detached;
  leg->ns = r->ns;
  // A client can copy a demonstration's comment, but its results must not reach the page.
  if (!detached && kind == CALL_READ && !r->conn && demonstration(r)) leg->query = x;
  if (call->n_sequences) leg->statements = (int64_t)call->sequences[0].count;
  (void)bson_strncpy(leg->shard, call->target.shard, sizeof leg->shard);
  return leg;
}

static struct shard_figures *figures_of(struct samples *s, const char *shard) {
  struct shard_figures *f = map_gets(s->shards, shard);
  if (f) return f;
  f = object_new(sizeof *f);
  f->name = bson_strdup(shard);
  f->collections = map_new();
  map_puts(s->shards, shard, f);
  return f;
}

static void count_writes(const struct view *v, struct shard_figures *f, const struct view_leg *leg, int64_t n) {
  f->writes += n;
  if (!view_is_chosen(v->collections, leg->ns)) return;
  int64_t *count = map_gets(f->collections, leg->ns);
  if (!count) {
    count = object_new(sizeof *count);
    map_puts(f->collections, leg->ns, count);
  }
  *count += n;
}

// A shard reports a statement that has failed or timed out in a successful reply.
static int64_t completed_statements(const struct view_leg *leg, const struct shard_call *call) {
  bson_t errors;
  if (!doc_doc(call->reply, "writeErrors", &errors) || bson_empty(&errors)) return leg->statements;
  if (!doc_bool(call->body, "ordered", true)) return BSON_MAX(0, leg->statements - bson_count_keys(&errors));
  bson_t first;
  return doc_doc(&errors, "0", &first) ? doc_i64(&first, "index", 0) : 0;
}

void view_leg_ends(struct view *v, struct view_leg *leg, const struct shard_call *call) {
  if (!leg) return;
  struct shard_figures *f = figures_of(v->samples, leg->shard);
  leg->took_us = clock_mono_us() - leg->began_us;
  leg->result = call->ok ? "ok" : stale_is(&call->err) ? "stale" : "failed";
  if (!call->ok)
    f->failed += !stale_is(&call->err);
  else if (leg->writes)
    count_writes(v, f, leg, completed_statements(leg, call));
  else
    f->reads++;
  if (leg->query) {
    if (leg->query->replies.len) buf_add_byte(&leg->query->replies, ',');
    reply_describe(&leg->query->replies, leg->query->r, call);
  }
  if (leg->detached) free(leg);
}

// --- where in the key space a request is ---

struct first_statement {
  bson_t *subject;
  bool found, is_document;
};

// The bytes of a filter belong to the message or to the operation's arena, so they outlive the callback. Those of an
// empty filter may not.
static bool take_subject(void *ctx, const struct statement *s) {
  struct first_statement *first = ctx;
  bool is_join = s->method >= METHOD_LOOKUP && s->method < METHOD_INSERT;
  first->found = !is_join;
  first->is_document = s->method == METHOD_INSERT;
  if (bson_empty(s->filter))
    bson_init(first->subject);
  else
    doc_view(first->subject, bson_get_data(s->filter), s->filter->len);
  return false;
}

// Finds the first inserted document or filter. Returns false if the request has none.
static bool subject_of(const struct request *r, bson_t *out, bool *is_document) {
  struct first_statement first = {.subject = out};
  (void)statements_each(r, take_subject, &first);
  *is_document = first.is_document;
  return first.found;
}

// Appends "from" and "to": the same for one key, both null where the request concerns the whole key space.
static void add_bounds(struct buf *to, struct arena *a, const struct shard_key *k, const bson_t *filter) {
  struct match_options o = {0};
  struct error err;
  struct index_bounds bounds;
  struct key_range *ranges;
  const struct match *m = filter->len <= PRINTED_BYTES ? match_parse_for_targeting(a, filter, &o, &err) : NULL;
  if (!m || !bounds_build(a, m, k->pattern, false, &bounds) || !bounds_ranges(a, &bounds, k->pattern, 1, &ranges)) {
    buf_printf(to, ",\"from\":null,\"to\":null");
    return;
  }
  const struct field_bounds *first = &bounds.fields[0];
  buf_printf(to, ",\"from\":");
  json_place(to, a, ranges[0].low, first->n ? &first->intervals[0].low : NULL);
  buf_printf(to, ",\"to\":");
  json_place(to, a, bounds.all_points ? ranges[0].low : ranges[0].high,
             first->n ? &first->intervals[first->n - 1].high : NULL);
}

static void add_place(struct view *v, struct buf *to, struct arena *a, const struct request *r) {
  const struct routing *routing = r->ns ? routing_cache_peek(v->rt->cache, r->ns) : NULL;
  bson_t subject;
  const bson_t *key;
  bool is_document;
  struct error err;
  if (!routing || !routing->tracked || !subject_of(r, &subject, &is_document) || bson_empty(&subject)) {
    buf_printf(to, ",\"from\":null,\"to\":null");
    return;
  }
  const struct shard_key *k = chunk_map_key(routing->chunks);
  if (!is_document) {
    add_bounds(to, a, k, &subject);
  } else if (shard_key_of_document(k, a, &subject, &key, &err)) {
    buf_printf(to, ",\"from\":");
    json_key(to, a, key);
    buf_printf(to, ",\"to\":");
    json_key(to, a, key);
  }
}

// --- what is told ---

static void add_text(struct buf *to, struct arena *a, const struct request *r) {
  bson_t subject;
  bool is_document;
  const char *what = "";
  if (subject_of(r, &subject, &is_document)) what = subject.len > PRINTED_BYTES ? "{ … }" : doc_text(a, &subject);
  size_t len = BSON_MIN(strlen(what), TEXT_BYTES);
  while (len && ((unsigned char)what[len] & 0xc0) == 0x80) len--; // not inside of a character
  buf_printf(to, ",\"op\":");
  json_text(to, r->command->name);
  buf_printf(to, ",\"text\":");
  json_text(to, arena_printf(a, "%.*s%s", (int)len, what, what[len] ? " …" : ""));
}

static bool is_commit(const struct request *r) {
  return r->transaction && r->conn && !strcmp(r->command->name, "commitTransaction");
}

static void tell(struct view *v, const struct view_sample *x, int64_t us, const struct error *error) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const struct request *r = x->r;
  struct buf *to = journal_event(v->journal, "request");
  buf_printf(to, ",\"ns\":");
  json_text(to, r->ns);
  add_text(to, a, r);
  add_place(v, to, a, r);
  if (is_commit(r))
    describe_transaction(to, r->transaction);
  else
    describe_shape(to, v->rt, r);
  buf_printf(to, ",\"listed\":%s", demonstration(r) || testing_is_application(r) ? "true" : "false");
  buf_printf(to, ",\"writes\":%s,\"us\":%lld,\"legs\":[", x->n && x->legs[0].writes ? "true" : "false", (long long)us);
  for (size_t i = 0; i < x->n; i++) {
    const struct view_leg *leg = &x->legs[i];
    buf_printf(to, "%s[", i ? "," : "");
    json_text(to, leg->shard);
    buf_printf(to, ",%lld,%lld,\"%s\"]", (long long)(leg->began_us - x->began_us), (long long)leg->took_us,
               leg->result ? leg->result : "failed");
  }
  buf_add_byte(to, ']');
  if (x->replies.len) buf_printf(to, ",\"replies\":[%s]", buf_str(&x->replies));
  buf_printf(to, ",\"demo\":");
  json_text(to, demonstration(r));
  buf_printf(to, ",\"error\":");
  json_text(to, error ? error_text(error, a) : NULL);
  journal_end(v->journal);
  web_news(v->web);
}

// Reads and writes of documents. What they do on the way to a collection (a refresh, an index) is their own business.
static bool is_shown(const struct request *r) {
  // The statements of a bulkWrite can name several collections, and a sample has only one.
  return r->command && r->body && command_is(r->command, TRAIT_QUERIES | TRAIT_WRITES_DOCUMENTS) &&
         !(r->command->flags & CMD_ADMIN_ONLY);
}

static bool is_special(const struct view_sample *x, int64_t us, const struct error *err) {
  if (err || us > SLOW_US) return true;
  for (size_t i = 0; i < x->n; i++)
    if (x->legs[i].result && strcmp(x->legs[i].result, "ok") != 0) return true;
  return false;
}

static bool is_told(struct samples *s, const struct view_sample *x, int64_t now, const struct error *err) {
  if (demonstration(x->r)) return true;
  int64_t us = now - x->began_us;
  if (is_special(x, us, err) && now >= s->next_special_us) {
    s->next_special_us = now + SPECIAL_US;
    return true;
  }
  int64_t *next = x->r->conn ? &s->next_application_us : &s->next_us, earliest = x->r->conn ? now - BURST_US : now;
  if (now < *next) return false;
  *next = BSON_MAX(*next, earliest) + SAMPLE_US / 2 + (int64_t)(random_u64() % SAMPLE_US);
  return true;
}

void view_request_ends(struct view *v, const struct request *r, const struct error *err) {
  struct samples *s = v->samples;
  struct view_sample *x = r->sample;
  int64_t now = clock_mono_us();
  if ((x->n ? is_shown(r) : is_commit(r)) && is_told(s, x, now, err)) tell(v, x, now - x->began_us, err);
  buf_free(&x->replies);
}

// --- figures ---

struct waiting {
  struct view *view;
  struct arena *arena;
  int64_t now_us;
  struct buf places;
  size_t n;
};

static bool look_at(void *waiting, struct operation *op) {
  struct waiting *w = waiting;
  const struct view_sample *x = operation_request(op) ? operation_request(op)->sample : NULL;
  for (size_t i = 0; x && i < x->n; i++) {
    const struct view_leg *leg = &x->legs[i];
    if (leg->took_us >= 0 || !leg->writes || w->now_us - leg->began_us < WAITS_US) continue;
    figures_of(w->view->samples, leg->shard)->waiting++;
    if (w->n == MOST_WAITING) continue;
    buf_printf(&w->places, "%s{\"shard\":", w->n++ ? "," : "");
    json_text(&w->places, leg->shard);
    buf_printf(&w->places, ",\"ns\":");
    json_text(&w->places, x->r->ns);
    add_place(w->view, &w->places, w->arena, x->r);
    buf_add_byte(&w->places, '}');
  }
  return true;
}

static bool add_collection_writes(void *ctx, const void *ns, size_t len, void *count) {
  struct buf *to = ctx;
  struct buf name __attribute__((cleanup(buf_cleanup))) = {0};
  buf_add(&name, ns, len);
  if (to->data[to->len - 1] != '{') buf_add_byte(to, ',');
  json_text(to, buf_str(&name));
  buf_printf(to, ":%lld", (long long)*(int64_t *)count);
  return true;
}

static bool add_figures(void *ctx, const void *key, size_t len, void *value) {
  struct buf *to = ctx;
  struct shard_figures *f = value;
  buf_printf(to, "%s[", to->data[to->len - 1] == '[' ? "" : ",");
  json_text(to, f->name);
  buf_printf(to, ",%lld,%lld,%lld,%lld,{", (long long)f->reads, (long long)f->writes, (long long)f->waiting,
             (long long)f->failed);
  map_each(f->collections, add_collection_writes, to);
  buf_printf(to, "}]");
  map_free(f->collections, free);
  f->collections = map_new();
  f->reads = f->writes = f->failed = f->waiting = 0;
  return true;
}

void samples_tick(struct operation *op, struct view *v) {
  struct samples *s = v->samples;
  do {
    struct waiting w = {.view = v, .arena = op->arena, .now_us = clock_mono_us()};
    operations_each(op->loop, look_at, &w);
    struct buf *to = journal_event(v->journal, "rate");
    buf_printf(to, ",\"shards\":[");
    map_each(s->shards, add_figures, to);
    buf_printf(to, "],\"waiting\":[%s]", buf_str(&w.places));
    journal_end(v->journal);
    buf_free(&w.places);
    web_news(v->web);
  } while (view_pause(op, v, VIEW_TICK_MS));
}
