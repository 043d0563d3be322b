#include "common/tools/tracker/stale_reads.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/operation_internal.h"
#include "common/tools/tracker/clients.h"
#include "common/tools/tracker/observation.h"
#include "common/tools/tracker/occurrences.h"
#include "common/tools/tracker/packed.h"

enum {
  MAX_RUNS = 30000, // of one daemon, like the other limits
  MAX_READERS = 2000,
  MAX_SAMPLES = 30000,
  MAX_READER_SAMPLES = 200,
  MAX_TRANSACTIONS = 20000,
  MAX_TRANSACTION_WRITES = 16,
};

enum writer {
  BY_APPLICATION,
  BY_TEST,
  SETTLED, // the write is on all members, or it is a drop; either ends the concern about the earlier writes
};

// The writes of one sender to one collection, during which the daemon has seen no other kind of writer.
struct write_run {
  uint64_t sender, name; // `name` is the hash of a namespace, or of a dropped database
  int64_t first_us, last_us;
  uint64_t first_time, last_time; // operation times
  uint64_t writer;                // enum writer; the struct has no padding, because daemons exchange its bytes
};

// A read that a secondary may serve. If its reader has too many samples, the last one also stands for the reads before it.
struct read_sample {
  uint64_t sender;
  uint64_t program; // 0 unless the source is SOURCE_SELECTED
  uint64_t after_cluster_time;
  int64_t began_us, count;
};

// The reads of one shape from one place.
struct reader {
  struct finding finding; // has the tally `application` of a single read
  bool is_test;
  bool on_secondary; // holds for any of its reads
  struct read_sample *samples;
  size_t n, capacity;
};

struct uncommitted_writes {
  int64_t txn_number;
  size_t n;
  struct uncommitted_write {
    uint64_t name;
    enum writer writer;
  } writes[MAX_TRANSACTION_WRITES];
};

struct access_log {
  struct clients *clients;
  struct write_run *runs;
  size_t n_runs, runs_capacity;
  struct map *last_runs;    // the sender and the name -> size_t, the index of their last run
  size_t writer_since;      // the first of the last runs, which all have the same kind of writer
  int64_t full_us;          // when a write was first left out; INT64_MAX if none was
  struct map *transactions; // sender -> struct uncommitted_writes
  struct reader *readers;
  size_t n_readers, readers_capacity, n_samples;
  struct map *reader_indexes; // a hash of the finding, the origin and the label -> size_t
};

static struct access_log *log_of(struct records *all) {
  struct arena *a = all->arena;
  if (all->accesses != NULL) return all->accesses;
  all->accesses = arena_alloc(a, sizeof *all->accesses);
  *all->accesses = (struct access_log){.clients = clients_new(a),
                                       .last_runs = map_in_arena(a),
                                       .full_us = INT64_MAX,
                                       .transactions = map_in_arena(a),
                                       .reader_indexes = map_in_arena(a)};
  return all->accesses;
}

size_t stale_reads_entries(const struct records *all) {
  return all->accesses != NULL ? all->accesses->n_runs + all->accesses->n_samples : 0;
}

static uint64_t hash_name(const char *name) {
  return hash_bytes(0, name, strlen(name));
}

struct access {
  const struct request *r;
  const struct served_request *served;
  struct records *all;
  struct access_log *log;
  uint64_t sender;
  const char *last_ns; // of the previous statement of a bulkWrite
};

// --- writes ---

int64_t acknowledging_members(const bson_t *concern, const bson_t *reply) {
  int64_t w = concern != NULL ? doc_i64(concern, "w", 0) : 0;
  return w > 1 && !doc_has(reply, "writeConcernError") ? w : 0;
}

static void log_write(const struct access *x, uint64_t name, enum writer writer) {
  struct access_log *log = x->log;
  struct arena *a = x->all->arena;
  const uint64_t key[] = {x->sender, name}, time = x->served->operation_time;
  int64_t now_us = tracker_wall_us();
  if (log->full_us != INT64_MAX) return;
  if (x->served->is_on_all_members) writer = SETTLED;
  if (log->n_runs > 0 && log->runs[log->n_runs - 1].writer != writer) log->writer_since = log->n_runs;
  size_t *last = map_get(log->last_runs, key, sizeof key);
  if (last != NULL && *last >= log->writer_since) {
    log->runs[*last].last_us = now_us;
    log->runs[*last].last_time = time;
  } else if (log->n_runs == MAX_RUNS) {
    log->full_us = now_us;
  } else {
    if (last == NULL) map_put(log->last_runs, key, sizeof key, last = arena_alloc(a, sizeof *last));
    log->runs = arena_grow(a, log->runs, log->n_runs, &log->runs_capacity, sizeof *log->runs);
    *last = log->n_runs++;
    log->runs[*last] = (struct write_run){x->sender, name, now_us, now_us, time, time, writer};
  }
}

static void hold_until_commit(const struct access *x, uint64_t name, enum writer writer) {
  struct uncommitted_writes *held = map_get(x->log->transactions, &x->sender, sizeof x->sender);
  if (held == NULL && map_count(x->log->transactions) == MAX_TRANSACTIONS) return;
  if (held == NULL)
    map_put(x->log->transactions, &x->sender, sizeof x->sender, held = arena_zalloc(x->all->arena, sizeof *held));
  if (held->txn_number != x->r->txn_number) *held = (struct uncommitted_writes){.txn_number = x->r->txn_number};
  size_t i = 0;
  while (i < held->n && held->writes[i].name != name) i++;
  if (i == MAX_TRANSACTION_WRITES) return;
  held->writes[i] = (struct uncommitted_write){name, writer};
  held->n += i == held->n;
}

static void log_commit(const struct access *x) {
  const struct uncommitted_writes *held = map_get(x->log->transactions, &x->sender, sizeof x->sender);
  if (held == NULL || held->txn_number != x->r->txn_number) return;
  for (size_t i = 0; i < held->n; i++) log_write(x, held->writes[i].name, held->writes[i].writer);
}

static void note_write(const struct access *x, const char *ns) {
  enum writer writer = origin_of(x->r).is_test ? BY_TEST : BY_APPLICATION;
  if (x->r->autocommit_given)
    hold_until_commit(x, hash_name(ns), writer);
  else
    log_write(x, hash_name(ns), writer);
}

static bool note_bulk_statement(void *access, const struct statement *s) {
  struct access *x = access;
  if (s->ns != x->last_ns) note_write(x, s->ns);
  x->last_ns = s->ns;
  return true;
}

static bool has_changed_documents(const bson_t *reply) {
  bson_t last;
  if (doc_doc(reply, "lastErrorObject", &last)) return doc_i64(&last, "n", 0) > 0;
  if (doc_i64(reply, "nModified", 0) > 0 || doc_has(reply, "upserted")) return true;
  if (doc_i64(reply, "nInserted", 0) > 0 || doc_i64(reply, "nUpserted", 0) > 0 || doc_i64(reply, "nDeleted", 0) > 0)
    return true;
  return !doc_has(reply, "nModified") && doc_i64(reply, "n", 0) > 0;
}

// --- reads ---

static struct reader *add_reader(struct records *all, const struct finding *subject, bool is_test) {
  struct access_log *log = all->accesses;
  struct arena *a = all->arena;
  log->readers = arena_grow(a, log->readers, log->n_readers, &log->readers_capacity, sizeof *log->readers);
  struct reader *reader = &log->readers[log->n_readers++];
  *reader = (struct reader){.finding = {.kind = FINDING_STALE_READ,
                                        .ns = arena_strdup(a, subject->ns),
                                        .command = arena_strdup(a, subject->command),
                                        .method = arena_strdup(a, subject->method),
                                        .shape = doc_copy(a, subject->shape)},
                            .is_test = is_test};
  return reader;
}

// The strings of an origin have fixed addresses.
static uint64_t hash_position(uint64_t hash, struct position p) {
  return hash_bytes(hash_bytes(hash, (const void *)&p.file, sizeof p.file), &p.line, sizeof p.line);
}

// Returns NULL if the reader is new and the log is full.
static struct reader *reader_of(const struct access *x, const struct finding *subject) {
  struct access_log *log = x->log;
  const char *label = process_tracker->settings.label;
  struct origin origin = origin_of_any_call(x->r);
  uint64_t key = hash_position(finding_id(subject), (struct position){origin.file, origin.line});
  for (size_t i = 0; i < MAX_CALLERS; i++) key = hash_position(key, origin.callers[i]);
  key = hash_bytes(hash_position(key, (struct position){origin.library, 0}), label, strlen(label));
  const size_t *index = map_get(log->reader_indexes, &key, sizeof key);
  if (index != NULL) return &log->readers[*index];
  if (log->n_readers == MAX_READERS) return NULL;
  map_put(log->reader_indexes, &key, sizeof key, arena_memdup(x->all->arena, &log->n_readers, sizeof log->n_readers));
  struct reader *reader = add_reader(x->all, subject, origin.is_test);
  tally_add(x->all->arena, &reader->finding.application, &origin);
  records_add_name(x->all, &reader->finding.app_names, app_name_of(x->r));
  records_add_name(x->all, &reader->finding.labels, label);
  return reader;
}

static bool log_read(void *access, const struct statement *s) {
  const struct access *x = access;
  const struct request *r = x->r;
  struct buf shape __attribute__((cleanup(buf_cleanup))) = {0};
  struct arena *a = r->op->arena;
  shape_append(&shape, s->filter, false);
  struct finding subject =
      describe_statement(FINDING_STALE_READ, s,
                         shape.len > MAX_SHAPE_BYTES ? overflow_shape(a) : arena_bson_view(a, shape.data, shape.len));
  struct reader *reader = reader_of(x, &subject);
  if (reader == NULL) return true;
  reader->on_secondary |= x->served->on_secondary;
  if (reader->n == 0 || (reader->n < MAX_READER_SAMPLES && x->log->n_samples < MAX_SAMPLES)) {
    reader->samples = arena_grow(x->all->arena, reader->samples, reader->n, &reader->capacity, sizeof *reader->samples);
    reader->samples[reader->n++].count = 0;
    x->log->n_samples++;
  }
  // If the process is preempted between the two clocks, the read must not seem to precede the client's earlier write.
  int64_t elapsed_us = clock_mono_us() - operation_started_us(r->op);
  struct read_sample *last = &reader->samples[reader->n - 1];
  *last = (struct read_sample){.sender = x->sender,
                               .program = x->served->source == SOURCE_SELECTED ? client_program(r) : 0,
                               .after_cluster_time = r->after_cluster_time,
                               .began_us = tracker_wall_us() - elapsed_us,
                               .count = last->count + 1};
  return true;
}

// A tailable cursor waits for the write, and a read at a fixed time asks for old data.
static void note_read(struct access *x) {
  const struct request *r = x->r;
  if (r->autocommit_given || r->at_cluster_time != 0 || request_is_exempt(r) || doc_bool(r->body, "tailable", false) ||
      doc_bool(r->body, "explain", false))
    return;
  if (is_estimated_count(r))
    (void)log_read(x, &(struct statement){.method = METHOD_COUNT, .ns = r->ns, .filter = arena_bson(r->op->arena)});
  else
    (void)statements_each(r, log_read, x);
}

void stale_reads_observe(const struct request *r, const bson_t *reply, const struct served_request *served) {
  struct records *all = process_tracker->records;
  struct access x = {.r = r, .served = served, .all = all, .log = log_of(all)};
  x.sender = clients_note_request(x.log->clients, r);
  if (!testing_is_application(r)) return;
  if (is_command(r, "commitTransaction")) {
    log_commit(&x);
  } else if (is_command(r, "dropDatabase") || (is_command(r, "drop") && r->ns != NULL)) {
    log_write(&x, hash_name(r->ns != NULL && is_command(r, "drop") ? r->ns : r->db), SETTLED);
  } else if (!command_is(r->command, TRAIT_WRITES_DOCUMENTS)) {
    if (served->source != SOURCE_PRIMARY) note_read(&x);
  } else if (has_changed_documents(reply)) {
    if (r->ns != NULL) note_write(&x, r->ns);
    if (is_command(r, "bulkWrite")) (void)statements_each(r, note_bulk_statement, &x);
  }
}

void stale_reads_note_handshake(const struct request *r) {
  clients_note_handshake(log_of(process_tracker->records)->clients, r);
}

// --- transfer ---

static void export_reader(const struct reader *reader, struct bson_array *list) {
  const struct finding *f = &reader->finding;
  bson_t *doc = BCON_NEW("ns", BCON_UTF8(f->ns), "command", BCON_UTF8(f->command), "method", BCON_UTF8(f->method),
                         "shape", BCON_DOCUMENT((bson_t *)f->shape), "isTest", BCON_BOOL(reader->is_test));
  BSON_APPEND_BOOL(doc, "onSecondary", reader->on_secondary);
  tally_append(&f->application, doc);
  if (f->app_names.n > 0) BSON_APPEND_UTF8(doc, "appName", f->app_names.list[0]);
  if (f->labels.n > 0) BSON_APPEND_UTF8(doc, "label", f->labels.list[0]);
  packed_append(doc, "samples", reader->samples, reader->n * sizeof *reader->samples);
  bson_array_add(list, doc);
  bson_destroy(doc);
}

void stale_reads_export(struct records *all, bson_t *out) {
  const struct access_log *log = all->accesses;
  if (log == NULL) return;
  bson_t *doc = DOC_BEGIN(out, "accesses");
  clients_export(log->clients, doc);
  packed_append(doc, "runs", log->runs, log->n_runs * sizeof *log->runs);
  BSON_APPEND_INT64(doc, "full", log->full_us);
  struct bson_array readers = BSON_ARRAY_BEGIN(doc, "readers");
  for (size_t i = 0; i < log->n_readers; i++) export_reader(&log->readers[i], &readers);
  bson_array_end(doc, &readers);
  bson_append_document_end(out, doc);
}

static void import_reader(struct records *all, const bson_t *doc) {
  struct finding subject = {.ns = doc_str(doc, "ns", ""),
                            .command = doc_str(doc, "command", ""),
                            .method = doc_str(doc, "method", ""),
                            .shape = part_at(all->arena, doc, "shape")};
  struct reader *reader = add_reader(all, &subject, doc_bool(doc, "isTest", false));
  reader->on_secondary = doc_bool(doc, "onSecondary", false);
  tally_import(all->arena, &reader->finding.application, doc);
  records_add_name(all, &reader->finding.app_names, doc_str(doc, "appName", NULL));
  records_add_name(all, &reader->finding.labels, doc_str(doc, "label", NULL));
  reader->samples = packed_read(all->arena, doc, "samples", sizeof *reader->samples, &reader->n);
}

void stale_reads_import(struct records *all, const bson_t *exported) {
  bson_t doc, readers;
  size_t n;
  if (!doc_doc(exported, "accesses", &doc) || !doc_doc(&doc, "readers", &readers)) return;
  struct access_log *log = log_of(all);
  clients_import(log->clients, &doc);
  log->full_us = BSON_MIN(log->full_us, doc_i64(&doc, "full", INT64_MAX));
  const struct write_run *runs = packed_read(all->arena, &doc, "runs", sizeof *runs, &n);
  for (size_t i = 0; i < n; i++) {
    ARENA_PUSH(all->arena, log->runs, log->n_runs, log->runs_capacity, runs[i]);
  }
  for (bson_iter_t it = doc_iter(&readers); bson_iter_next(&it);) {
    const bson_t *reader = ITER_DOC(&it);
    import_reader(all, reader);
  }
}

// --- the report ---

struct client_run {
  uint64_t client;
  const struct write_run *run;
};

struct judge {
  struct access_log *log;
  struct client_run *runs; // ordered by the client, the name and the start
  struct map *first_runs;  // sender -> its earliest struct write_run
};

static int compare_runs(const void *first, const void *second) {
  const struct client_run *a = first, *b = second;
  if (a->client != b->client) return a->client < b->client ? -1 : 1;
  if (a->run->name != b->run->name) return a->run->name < b->run->name ? -1 : 1;
  return (a->run->first_us > b->run->first_us) - (a->run->first_us < b->run->first_us);
}

// Returns the client's last run on a name that began before a moment, or NULL.
static const struct write_run *run_before(const struct judge *j, uint64_t client, uint64_t name, int64_t moment_us) {
  const struct client_run wanted = {client, &(struct write_run){.name = name, .first_us = moment_us}};
  size_t low = 0;
  for (size_t high = j->log->n_runs; low < high;) {
    size_t middle = low + (high - low) / 2;
    if (compare_runs(&j->runs[middle], &wanted) < 0)
      low = middle + 1;
    else
      high = middle;
  }
  const struct client_run *last = low > 0 ? &j->runs[low - 1] : NULL;
  return last != NULL && last->client == client && last->run->name == name ? last->run : NULL;
}

// A causal session that has written is concerned with its own writes, and not with those of concurrent sessions.
static bool waits_for_write(const struct judge *j, const struct read_sample *read, const struct write_run *run) {
  if (read->after_cluster_time == 0) return false;
  const struct write_run *own = map_get(j->first_runs, &read->sender, sizeof read->sender);
  if (run->sender != read->sender && own != NULL && own->first_us < read->began_us) return true;
  return read->after_cluster_time >= (run->last_us < read->began_us ? run->last_time : run->first_time);
}

// Returns the writer whose write the read may miss, or SETTLED if there is none.
static enum writer missed_writer(const struct judge *j, const char *ns, const struct read_sample *read) {
  struct clients *clients = j->log->clients;
  if (read->began_us > j->log->full_us) return SETTLED;
  if (read->program != 0 && !clients_has_discovered_set(clients, read->program)) return SETTLED;
  uint64_t client = clients_owner(clients, read->sender);
  const struct write_run *run = run_before(j, client, hash_name(ns), read->began_us);
  const struct write_run *drop = run_before(j, client, hash_bytes(0, ns, strcspn(ns, ".")), read->began_us);
  if (run == NULL || (drop != NULL && drop->first_us > run->first_us) || waits_for_write(j, read, run)) return SETTLED;
  return run->writer == BY_APPLICATION ? BY_APPLICATION : run->writer == BY_TEST ? BY_TEST : SETTLED;
}

static void add_occurrences(struct records *all, struct reader *reader, bool of_tests, int64_t count) {
  struct finding *subject = &reader->finding;
  if (count <= 0) return;
  subject->explanation = "The read may go to a secondary that does not have this client's earlier write yet.";
  subject->remedy = "Read from the primary, or use one causally consistent session for the write and the read.";
  struct finding *f = records_finding(all, subject);
  if (f == NULL) return;
  struct tally *one = &subject->application;
  one->count = count;
  if (one->n_sites > 0) one->sites[0].count = count;
  if (one->n_stacks > 0) one->stacks[0].count = count;
  tally_merge(all->arena, of_tests ? &f->tests : &f->application, one);
  if (subject->app_names.n > 0) records_add_name(all, &f->app_names, subject->app_names.list[0]);
  if (subject->labels.n > 0) records_add_name(all, &f->labels, subject->labels.list[0]);
}

bool stale_reads_judge(struct records *all) {
  struct access_log *log = all->accesses;
  if (log == NULL || log->n_readers == 0 || log->n_runs == 0) return false;
  bool may_have_lagged = false;
  struct judge j = {log, arena_alloc(all->arena, log->n_runs * sizeof *j.runs), map_in_arena(all->arena)};
  for (size_t i = 0; i < log->n_runs; i++) {
    struct write_run *run = &log->runs[i];
    const struct write_run *first = map_get(j.first_runs, &run->sender, sizeof run->sender);
    if (first == NULL || run->first_us < first->first_us) map_put(j.first_runs, &run->sender, sizeof run->sender, run);
    j.runs[i] = (struct client_run){clients_owner(log->clients, run->sender), run};
  }
  qsort(j.runs, log->n_runs, sizeof *j.runs, compare_runs);
  for (struct reader *reader = log->readers; reader < log->readers + log->n_readers; reader++) {
    int64_t counts[SETTLED + 1] = {0};
    for (size_t i = 0; i < reader->n; i++)
      counts[missed_writer(&j, reader->finding.ns, &reader->samples[i])] += reader->samples[i].count;
    add_occurrences(all, reader, reader->is_test, counts[BY_APPLICATION]);
    add_occurrences(all, reader, true, counts[BY_TEST]);
    may_have_lagged |= reader->on_secondary && counts[BY_APPLICATION] + counts[BY_TEST] > 0;
  }
  return may_have_lagged;
}
