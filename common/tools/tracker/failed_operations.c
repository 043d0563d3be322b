#include "common/tools/tracker/failed_operations.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/service/cursors/cursor_id.h"
#include "common/workload/error_journal.h"
#include "common/workload/generated_names.h"
#include "common/workload/names.h"
#include "common/tools/tracker/injector.h"
#include "common/tools/tracker/lasting_errors.h"
#include "common/tools/tracker/requests.h"
#include "common/tools/tracker/retries.h"

enum { MAX_ENTRIES = 10000, RETRY_MS = 5000, ACTIVITY_MS = 1000, MARKER_BYTES = 32 };

// An operation in the sense of --errors: a command and the positions that have caused it.
struct candidate {
  struct arena *arena; // NULL if the candidate belongs to the request
  const char *ns, *command, *method;
  const char *library; // may be NULL
  struct call_path path;
  struct position test; // the innermost frame in a test file
  uint64_t token;
  uint64_t spare;  // identifies it in a baseline, and does not depend on line numbers
  uint64_t stream; // for a change stream, the key of the aggregate that would resume it; otherwise 0
};

struct awaited_retry {
  char marker[MARKER_BYTES];
  int64_t remaining, until_ms;
};

// Only the journal changes `injects`, `failures`, `tried`, `unretried` and `retries`, so all daemons agree on them.
struct failed_operations {
  struct error_journal journal;
  bool injects;
  int64_t failures;
  struct map *tried, *unretried, *listed; // sets of tokens
  struct map *retries;                    // key -> struct awaited_retry
  struct map *cursors;                    // cursor id -> struct candidate, for its getMore
  struct map *transactions;               // session id -> struct candidate, for its commit
  int64_t active_ms[2];                   // when the journal was last told of an operation without and with a hook
};

struct failed_operations *failed_operations_new(void) {
  if (!getenv(ERRORS_VARIABLE) || !getenv(RUN_VARIABLE)) return NULL;
  struct failed_operations *f = object_new(sizeof *f);
  *f = (struct failed_operations){.journal.fd = -1,
                                  .tried = map_new(),
                                  .unretried = map_new(),
                                  .listed = map_new(),
                                  .retries = map_new(),
                                  .cursors = map_new(),
                                  .transactions = map_new()};
  return f;
}

void failed_operations_free(struct failed_operations *f) {
  if (!f) return;
  error_journal_close(&f->journal);
  map_free(f->tried, NULL);
  map_free(f->unretried, NULL);
  map_free(f->listed, NULL);
  map_free(f->retries, free);
  map_free(f->cursors, injector_free_entry);
  map_free(f->transactions, injector_free_entry);
  free(f);
}

// --- the journal ---

static const char *hexadecimal(const struct request *r, uint64_t hash) {
  return arena_printf(r->op->arena, "%016" PRIx64, hash);
}

static void take_entry(void *ctx, const bson_t *entry) {
  struct failed_operations *f = ctx;
  const char *failed = doc_str(entry, "failed", NULL), *tried = doc_str(entry, "tried", failed);
  struct awaited_retry *retry = map_gets(f->retries, doc_str(entry, "retried", ""));
  f->injects |= doc_has(entry, "inject");
  f->failures += failed != NULL;
  if (tried) (void)map_puts(f->tried, tried, f);
  if (doc_has(entry, "unretried")) (void)map_puts(f->unretried, doc_str(entry, "unretried", ""), f);
  if (retry) retry->remaining--;
  if (!failed || !doc_i64(entry, "retries", 0)) return;
  retry = object_new(sizeof *retry);
  *retry =
      (struct awaited_retry){.remaining = doc_i64(entry, "retries", 0), .until_ms = doc_i64(entry, "retryUntil", 0)};
  (void)snprintf(retry->marker, sizeof retry->marker, "%s", doc_str(entry, "marker", ""));
  free(map_puts(f->retries, doc_str(entry, "retry", ""), retry));
}

// Returns false if there is no journal. `shardlet test` creates it after the cluster has started.
static bool read_journal(struct failed_operations *f) {
  if (f->journal.fd < 0 && !error_journal_open(&f->journal, getenv(RUN_VARIABLE), false)) return false;
  error_journal_read(&f->journal, take_entry, f);
  return true;
}

static void note_activity(struct failed_operations *f, const struct request *r) {
  bool has_hook = call_path_of(r, false).has_hook;
  int64_t now_ms = clock_wall_ms();
  if (now_ms < f->active_ms[has_hook] + ACTIVITY_MS) return;
  bson_t *entry = ARENA_BCON(r->op->arena, "active", BCON_BOOL(has_hook));
  if (error_journal_append(&f->journal, entry)) f->active_ms[has_hook] = now_ms;
}

static bson_t *entry_for(const struct request *r, const char *type, const struct candidate *c) {
  bson_t *entry = arena_bson(r->op->arena), frame;
  BCON_APPEND(entry, BCON_UTF8(type), BCON_UTF8(hexadecimal(r, c->token)), "ns", BCON_UTF8(c->ns), "command",
              BCON_UTF8(c->command), "method", BCON_UTF8(c->method), "spare", BCON_UTF8(hexadecimal(r, c->spare)));
  if (c->library) BSON_APPEND_UTF8(entry, "library", c->library);
  if (c->test.file) BSON_APPEND_UTF8(entry, "test", arena_printf(r->op->arena, "%s:%d", c->test.file, c->test.line));
  struct bson_array frames = BSON_ARRAY_BEGIN(entry, "frames");
  for (const struct position *p = c->path.frames; p < c->path.frames + c->path.n; p++) {
    bson_array_begin_doc(&frames, &frame);
    BCON_APPEND(&frame, "file", BCON_UTF8(p->file), "line", BCON_INT32(p->line));
    bson_array_end_doc(&frames, &frame);
  }
  bson_array_end(entry, &frames);
  return entry;
}

// --- operations ---

static const bson_t *stream_options(const struct request *r) {
  const bson_t *stage = is_command(r, "aggregate") ? part_at(r->op->arena, r->body, "pipeline.0") : NULL;
  return stage && doc_has(stage, "$changeStream") ? part_at(r->op->arena, stage, "$changeStream") : NULL;
}

static bool is_read(const struct request *r) {
  return command_is(r->command, TRAIT_QUERIES) || is_command(r, "listCollections") || is_command(r, "listIndexes");
}

// A drop is no candidate, because suites use it for their clean-up.
static bool is_candidate(const struct request *r) {
  if (!is_from_application(r) || r->message->flags & MSG_MORE_TO_COME) return false;
  if (request_is_get_more(r) || stream_options(r)) return true; // a stream of the whole cluster uses the database admin
  return testing_is_application(r) &&
         (is_read(r) || command_is(r->command, TRAIT_WRITES_DOCUMENTS) || is_command(r, "commitTransaction") ||
          is_command(r, "create") || is_command(r, "createIndexes") || is_command(r, "collMod"));
}

// A write is applied before it fails, so that a failed clean-up leaves no data behind.
static bool fails_after_running(const struct request *r) {
  enum retry_class class = retry_class_of(r);
  return class != RETRY_NOT_NEEDED && class != RETRY_BY_TRANSACTION;
}

static uint64_t hash_text(uint64_t hash, const char *text) {
  return hash_bytes(hash, text, strlen(text) + 1);
}

static uint64_t token_of(struct arena *a, const struct candidate *c, bool is_stream) {
  uint64_t hash = hash_text(0, is_stream ? "watch" : c->command);
  for (const struct position *p = c->path.frames; p < c->path.frames + c->path.n; p++)
    hash = hash_bytes(hash_text(hash, p->file), &p->line, sizeof p->line);
  if (c->path.n) return hash;
  // Suites generate the names of collections, and each name would otherwise be a new operation.
  for (const char *name = name_with_wildcards(a, collection_name_pattern(a, namespace_collection(c->ns))); *name;
       name++)
    if (!isdigit((unsigned char)*name)) hash = hash_bytes(hash, name, 1);
  return hash_text(hash, c->library ? c->library : "");
}

// A resumption has other options than the first aggregate, and it may have another session and another source line.
static uint64_t stream_key(const struct request *r) {
  uint64_t hash = hash_text(hash_text(0, r->db), r->coll ? r->coll : "");
  const bson_t **stages = array_docs(r->op->arena, r->body, "pipeline", NULL);
  for (size_t i = 1; stages[0] && stages[i]; i++) hash = hash_bytes(hash, bson_get_data(stages[i]), stages[i]->len);
  return hash;
}

static uint64_t spare_of(const struct candidate *c, const struct victim *v) {
  return hash_bytes(hash_text(v->group, "errors"), &c->path.functions, sizeof c->path.functions);
}

// Returns whether the baseline accepts the victim's operation or a command that continues it.
static bool is_in_baseline(void *candidate, const struct victim *v) {
  uint64_t first = spare_of(candidate, v);
  const uint64_t spares[] = {first, hash_text(first, "getMore"), hash_text(first, "commitTransaction")};
  for (size_t i = 0; i < sizeof spares / sizeof *spares; i++) {
    char token[TOKEN_BYTES];
    (void)snprintf(token, sizeof token, "%016" PRIx64, spares[i]);
    if (map_gets(process_tracker->settings.spares, token)) return true;
  }
  return false;
}

// Sets the candidate's token for baselines.
static void find_spare(const struct request *r, struct victim v, struct candidate *c) {
  v.origin.function_hash = 0; // the token covers all functions, and a finding's line may be that of a caller
  // The report lists an accepted operation under the name on which its token rests, so it can be the next baseline.
  if (!is_in_baseline(c, &v) &&
      victim_try_aliases(r->op->arena, &v, is_in_baseline, c, hash_text(c->path.functions, "errors")))
    c->ns = arena_printf(r->op->arena, "%s.%s", r->db, v.alias);
  c->spare = spare_of(c, &v);
}

// Describes a request, or the transaction that it starts. Returns false if that must not fail.
static bool describe(const struct request *r, bool of_transaction, struct candidate *c) {
  struct victim v = of_transaction ? victim_of_transaction(r) : victim_of_request(r);
  *c = (struct candidate){.ns = v.finding.ns,
                          .command = r->command->name,
                          .method = v.finding.method,
                          .library = v.origin.library,
                          .path = call_path_of(r, of_transaction),
                          .test = v.origin.test,
                          .stream = stream_options(r) ? stream_key(r) : 0};
  c->token = token_of(r->op->arena, c, c->stream != 0);
  find_spare(r, v, c);
  return c->path.has_hook && !v.origin.is_test && !request_is_exempt(r);
}

static bool drop_oldest(void *map, const void *key, size_t len, void *value) {
  injector_free_entry(map_remove(map, key, len));
  return false;
}

// Stores the operation that continues `first` with another command.
static void keep_sequel(struct map *map, const void *key, size_t len, const struct candidate *first,
                        const char *command) {
  struct arena *a = arena_new();
  struct candidate *c = arena_memdup(a, first, sizeof *first);
  c->arena = a;
  c->ns = arena_strdup(a, first->ns);
  c->command = command;
  c->method = first->stream ? "getMore of a change stream" : command;
  c->token = hash_text(first->token, command);
  c->spare = hash_text(first->spare, command);
  if (map_count(map) == MAX_ENTRIES) map_each(map, drop_oldest, map);
  injector_free_entry(map_put(map, key, len, c));
}

static bool candidate_of(const struct failed_operations *f, const struct request *r, struct candidate *c) {
  bool is_commit = is_command(r, "commitTransaction");
  if (!is_commit && !request_is_get_more(r)) return describe(r, false, c);
  int64_t id = doc_i64(r->body, r->name, 0);
  const struct candidate *kept =
      is_commit ? map_get(f->transactions, r->lsid, sizeof r->lsid) : map_get(f->cursors, &id, sizeof id);
  if (kept) *c = *kept;
  return kept != NULL;
}

static void follow_transaction(struct failed_operations *f, const struct request *r) {
  struct candidate c;
  injector_free_entry(map_remove(f->transactions, r->lsid, sizeof r->lsid));
  if (describe(r, true, &c)) keep_sequel(f->transactions, r->lsid, sizeof r->lsid, &c, "commitTransaction");
}

// A cursor that ends without a getMore stays in the map until it is the oldest.
static void follow_cursor(struct failed_operations *f, const struct request *r, const bson_t *reply) {
  int64_t open = cursor_id_of_reply(reply), read = request_is_get_more(r) ? doc_i64(r->body, r->name, 0) : 0;
  struct candidate c;
  if (read && !open) injector_free_entry(map_remove(f->cursors, &read, sizeof read));
  if (!read && open && describe(r, false, &c)) keep_sequel(f->cursors, &open, sizeof open, &c, "getMore");
}

// --- errors ---

// Returns a key that a request shares with its retry.
static uint64_t retry_key(const struct request *r) {
  static const char *const fields[] = {"filter", "query", "pipeline"};
  uint64_t hash = hash_bytes(hash_text(0, r->command->name), r->lsid, r->has_lsid ? sizeof r->lsid : 0);
  if (r->has_txn_number || r->autocommit_given) return hash_bytes(hash, &r->txn_number, sizeof r->txn_number);
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
    const bson_t *part = part_at(r->op->arena, r->body, fields[i]);
    hash = hash_bytes(hash, bson_get_data(part), part->len);
  }
  return hash_text(hash, r->ns ? r->ns : r->db);
}

// Returns the number of further requests that a driver sends before it gives up.
static int32_t retries_of(const struct request *r, const struct candidate *c) {
  enum { RESUMPTION_AND_ITS_RETRY = 2 };
  if (r->autocommit_given) return 0;
  if (request_is_get_more(r)) return c->stream ? RESUMPTION_AND_ITS_RETRY : 0;
  return retry_class_of(r) == RETRY_BY_DRIVER || (is_read(r) && !fails_after_running(r));
}

static struct lasting_error error_with(const struct request *r, const char *marker, bool ends_retries) {
  return (struct lasting_error){.cause = ends_retries ? LASTING_TIMEOUT : LASTING_INTERRUPTION,
                                .note = arena_printf(r->op->arena, "(shardlet error %s)", marker)};
}

static bool is_awaited(struct failed_operations *f, const struct request *r, uint64_t key, struct lasting_error *e) {
  const struct awaited_retry *retry = map_gets(f->retries, hexadecimal(r, key));
  if (!retry || retry->remaining <= 0 || (!r->has_txn_number && clock_wall_ms() > retry->until_ms)) return false;
  bson_t *entry = doc_of_str(r->op->arena, "retried", hexadecimal(r, key));
  // With timeoutMS, a driver sends maxTimeMS and retries until that time has expired.
  *e = error_with(r, retry->marker, retry->remaining == 1 && r->max_time_ms);
  return error_journal_append(&f->journal, entry);
}

static bool select_retry(struct failed_operations *f, const struct request *r, struct lasting_error *e) {
  const bson_t *options = stream_options(r);
  bool resumes = options && (doc_has(options, "resumeAfter") || doc_has(options, "startAfter") ||
                             doc_has(options, "startAtOperationTime"));
  return is_awaited(f, r, retry_key(r), e) || (resumes && is_awaited(f, r, stream_key(r), e));
}

// Lists the request's operation. Returns true and sets *e if no run has failed it yet.
static bool select_first(struct failed_operations *f, const struct request *r, struct lasting_error *e) {
  struct candidate c;
  if (!candidate_of(f, r, &c)) return false;
  bool is_accepted = map_gets(process_tracker->settings.spares, hexadecimal(r, c.spare)) != NULL;
  const char *name = hexadecimal(r, is_accepted ? c.spare : c.token);
  if (map_gets(f->tried, name) || map_count(f->listed) == MAX_ENTRIES) return false;
  if (!map_gets(f->listed, name) &&
      error_journal_append(&f->journal, entry_for(r, is_accepted ? "accepted" : "seen", &c)))
    (void)map_puts(f->listed, name, f);
  if (is_accepted || !f->injects) return false;
  const char *port = strrchr(process_tracker->host.host_port, ':') + 1;
  const char *marker = arena_printf(r->op->arena, "%s-%" PRId64, port, f->failures + 1);
  bool reads_stream = request_is_get_more(r) && c.stream, is_unretried = map_gets(f->unretried, name) != NULL;
  int32_t retries = is_unretried ? 0 : retries_of(r, &c);
  bson_t *entry = entry_for(r, "failed", &c);
  BCON_APPEND(entry, "marker", BCON_UTF8(marker), "inTest", BCON_BOOL(c.path.in_test), "retry",
              BCON_UTF8(hexadecimal(r, reads_stream ? c.stream : retry_key(r))), "retries", BCON_INT32(retries),
              "retryUntil", BCON_INT64(clock_wall_ms() + RETRY_MS), "compressed",
              BCON_BOOL(r->message->compressor != COMPRESSOR_NONE));
  *e = error_with(r, marker, is_unretried);
  e->reads_stream = reads_stream;
  return error_journal_append(&f->journal, entry);
}

bool failed_operations_admit(struct failed_operations *f, struct request *r, struct error *err) {
  struct lasting_error e;
  if (!is_candidate(r) || !read_journal(f)) return true;
  if (!request_is_get_more(r)) note_activity(f, r); // a driver polls a change stream even if its test hangs
  if (r->starts_transaction) follow_transaction(f, r);
  bool fails = select_retry(f, r, &e) || (!fails_after_running(r) && select_first(f, r, &e));
  return !fails || lasting_error_reject(r, &e, err);
}

void failed_operations_finish(struct failed_operations *f, const struct request *r, bson_t *reply,
                              const struct error **err) {
  struct lasting_error e;
  if (*err || f->journal.fd < 0 || !is_candidate(r)) return;
  if (fails_after_running(r) && read_journal(f) && select_first(f, r, &e))
    *err = lasting_error_replace(r, &e, reply);
  else
    follow_cursor(f, r, reply);
}
