#include "deploy/cli/plan/rehearsal/load.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/workload/statements.h"
#include "deploy/cli/plan/rehearsal/spool.h"
#include "deploy/cli/text.h"

enum {
  BATCH_BYTES = 2 << 20,
  BATCH_DOCUMENTS = 10000,
  BATCH_BUCKETS = 50,
  MAX_NEWEST = 1000,
  DOCUMENTS_FOR_A_NEWEST = 20,
  MAX_OTHER_COLLECTIONS = 200,
};

struct age {
  int64_t time, position;
};

struct target {
  const struct spooled_collection *spooled;
  struct rehearsed_collection *rehearsed; // NULL if it stays unsharded
  struct collection_name name;
  bool exists, holds_back;
  struct buf ages; // of its documents, until first_newest is known
  struct age first_newest;
  int64_t position, rejected;
  const char *rejection; // the first error of an insert
};

struct load {
  struct session *session;
  struct spool *spool;
  struct target *targets; // in the order of the spool
  bool wants_newest;
  int64_t total, sent; // documents
  struct target *batch_target;
  struct buf batch;
  size_t batch_count;
};

// --- collections and indexes ---

// Turns the rejection of a definition into a note. Returns false if the error ends the rehearsal.
static bool note_rejection(struct session *s, const char *what, const struct target *t, const struct error *err) {
  if (ends_rehearsal(err)) return false;
  session_note(s, "The cluster rejected %s of %s with %s.", what, t->spooled->ns, session_error_text(s, err));
  return true;
}

// Other options, such as those of a storage engine, do not affect sharding. Validators are added after the documents.
static const bson_t *create_command(struct arena *a, const struct target *t) {
  static const char *const kept[] = {
      "collation", "timeseries", "clusteredIndex", "expireAfterSeconds", "capped", "size", "max", "viewOn", "pipeline"};
  const bson_t *options = part_at(a, t->spooled->metadata, "options");
  bson_t *command = doc_of_str(a, "create", t->name.collection);
  for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
    doc_append_field(command, NULL, options, kept[i]);
  }
  return command;
}

[[nodiscard]] static bool create_collection(struct session *s, struct target *t, struct error *err) {
  const bson_t *place = COMMAND(s, "enableSharding", BCON_UTF8(t->name.db), "primaryShard", "sh1");
  t->exists = session_run(s, "admin", place, err) && session_run(s, t->name.db, create_command(s->op->arena, t), err);
  if (!t->exists && t->rehearsed) t->rehearsed->error = "It could not be created.";
  return t->exists || note_rejection(s, "the name or the options", t, err);
}

[[nodiscard]] static bool create_collections(struct load *l, struct error *err) {
  int64_t others = 0;
  for (struct target *t = l->targets; t < l->targets + l->spool->n; t++) {
    if (!t->rehearsed && ++others > MAX_OTHER_COLLECTIONS) continue;
    if (!create_collection(l->session, t, err)) return false;
  }
  if (others > MAX_OTHER_COLLECTIONS)
    session_note(l->session, "Only %d of the %s without a key were loaded.", MAX_OTHER_COLLECTIONS,
                 text_count(l->session->op->arena, others, "collection"));
  return true;
}

[[nodiscard]] static bool create_index(struct session *s, const struct target *t, const bson_t *dumped,
                                       struct error *err) {
  struct arena *a = s->op->arena;
  const char *name = doc_str(dumped, "name", "");
  if (!strcmp(name, "_id_") || doc_bool(dumped, "clustered", false)) return true;
  bson_t *index = DOC_WITHOUT(a, dumped, "v", "ns", "background", "safe", "dropDups", "storageEngine");
  // A dump omits the simple collation, but a new index would inherit the collection's default.
  if (!doc_has(index, "collation")) BCON_APPEND(index, "collation", "{", "locale", "simple", "}");
  const bson_t *command =
      COMMAND(s, "createIndexes", BCON_UTF8(t->name.collection), "indexes", "[", BCON_DOCUMENT(index), "]");
  show_progress("Building the index %s of %s", name, t->spooled->ns);
  return session_run(s, t->name.db, command, err) || note_rejection(s, arena_printf(a, "the index %s", name), t, err);
}

[[nodiscard]] static bool create_indexes(struct session *s, const struct target *t, struct error *err) {
  for (bson_iter_t it = doc_iter(part_at(s->op->arena, t->spooled->metadata, "indexes")); bson_iter_next(&it);) {
    const bson_t *index = ITER_DOC(&it);
    if (!create_index(s, t, index, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool add_validator(struct session *s, const struct target *t, struct error *err) {
  const bson_t *options = part_at(s->op->arena, t->spooled->metadata, "options");
  const bson_t *validator = part_at(s->op->arena, options, "validator");
  if (bson_empty(validator) || t->spooled->is_time_series) return true;
  const bson_t *command = COMMAND(s, "collMod", BCON_UTF8(t->name.collection), "validator", BCON_DOCUMENT(validator),
                                  "validationLevel", BCON_UTF8(doc_str(options, "validationLevel", "strict")),
                                  "validationAction", BCON_UTF8(doc_str(options, "validationAction", "error")));
  return session_run(s, t->name.db, command, err) || note_rejection(s, "the validator", t, err);
}

// --- the newest documents ---

static struct age next_age(struct target *t, const bson_t *doc) {
  const char *path = t->spooled->has_buckets ? "_id" : t->rehearsed->plan->order_path;
  struct age age = {INT64_MIN, t->position++};
  bson_iter_t it, value;
  if (!path || !bson_iter_init(&it, doc) || !bson_iter_find_descendant(&it, path, &value)) return age;
  if (BSON_ITER_HOLDS_OID(&value)) age.time = bson_oid_get_time_t(bson_iter_oid(&value));
  if (BSON_ITER_HOLDS_DATE_TIME(&value)) age.time = bson_iter_date_time(&value);
  if (iter_is_number(&value)) age.time = iter_i64(&value);
  return age;
}

static int oldest_first(const void *left, const void *right) {
  const struct age *a = left, *b = right;
  if (a->time != b->time) return a->time < b->time ? -1 : 1;
  return (a->position > b->position) - (a->position < b->position);
}

[[nodiscard]] static bool record_age(void *load, const struct spooled_collection *c, const bson_t *doc,
                                     struct error *err) {
  struct load *l = load;
  struct target *t = &l->targets[c->number];
  l->total += t->exists;
  if (!t->rehearsed || !t->rehearsed->key->layouts->shares[MEASURE_INSERTS]) return true;
  struct age age = next_age(t, doc);
  buf_add(&t->ages, &age, sizeof age);
  return true;
}

[[nodiscard]] static bool find_newest(struct load *l, struct error *err) {
  bool ok = spool_each(l->spool, record_age, l, err);
  for (struct target *t = l->targets; t < l->targets + l->spool->n; t++) {
    struct age *ages = (struct age *)t->ages.data;
    size_t n = t->ages.len / sizeof *ages, newest = BSON_MIN(MAX_NEWEST, n / DOCUMENTS_FOR_A_NEWEST);
    t->holds_back = newest > 0;
    if (t->holds_back) {
      qsort(ages, n, sizeof *ages, oldest_first);
      t->first_newest = ages[n - newest];
    }
    buf_free(&t->ages);
  }
  return ok;
}

static bool next_is_newest(struct target *t, const bson_t *doc) {
  if (!t->holds_back) return false;
  struct age age = next_age(t, doc);
  return oldest_first(&age, &t->first_newest) >= 0;
}

// --- inserting ---

static bool count_rejected(struct load *l, struct target *t, int64_t documents, const struct error *err) {
  t->rejected += documents;
  if (!t->rejection) t->rejection = session_error_text(l->session, err);
  return !ends_rehearsal(err);
}

[[nodiscard]] static bool send_batch(struct load *l, struct error *err) {
  struct session *s = l->session;
  struct target *t = l->batch_target;
  struct arena *a = s->op->arena;
  int64_t count = (int64_t)l->batch_count;
  if (!count) return true;
  arena_reset(a);
  const char *name = arena_printf(a, "%s%s", t->spooled->has_buckets ? "system.buckets." : "", t->name.collection);
  struct sequence documents = {"documents", l->batch.data, l->batch.len, l->batch_count};
  struct remote_command command = {.db = t->name.db,
                                   .body = COMMAND(s, "insert", BCON_UTF8(name), "ordered", BCON_BOOL(false)),
                                   .sequences = &documents,
                                   .n_sequences = 1};
  const bson_t *reply = session_send(s, &command, err);
  buf_clear(&l->batch);
  l->batch_count = 0;
  l->sent += count;
  show_progress("Loading documents: %lld%%", (long long)(100 * l->sent / l->total));
  if (!reply) return count_rejected(l, t, count, err);
  const bson_t *errors = part_at(a, reply, "writeErrors"), *first = part_at(a, errors, "0");
  if (t->rehearsed) t->rehearsed->documents += count - bson_count_keys(errors);
  if (bson_empty(errors)) return true;
  (void)error_set(err, (int32_t)doc_i64(first, "code", ERR_OperationFailed), "%s", doc_str(first, "errmsg", ""));
  return count_rejected(l, t, bson_count_keys(errors), err);
}

[[nodiscard]] static bool add_to_batch(void *load, const struct spooled_collection *c, const bson_t *doc,
                                       struct error *err) {
  struct load *l = load;
  struct target *t = &l->targets[c->number];
  if (!t->exists || next_is_newest(t, doc) != l->wants_newest) return true;
  // MongoDB stores invalid UTF-8, for which the router would reject the whole batch.
  if (!doc_validate(bson_get_data(doc), doc->len, err)) return count_rejected(l, t, 1, err);
  bool is_full = l->batch.len >= BATCH_BYTES || l->batch_count >= (c->has_buckets ? BATCH_BUCKETS : BATCH_DOCUMENTS);
  if ((is_full || t != l->batch_target) && !send_batch(l, err)) return false;
  l->batch_target = t;
  l->batch_count++;
  buf_add(&l->batch, bson_get_data(doc), doc->len);
  return true;
}

[[nodiscard]] static bool insert_documents(struct load *l, bool newest, struct error *err) {
  l->wants_newest = newest;
  for (size_t i = 0; i < l->spool->n; i++) l->targets[i].position = 0;
  bool ok = spool_each(l->spool, add_to_batch, l, err) && send_batch(l, err);
  buf_free(&l->batch);
  return ok;
}

static struct load *load_new(struct session *s) {
  struct arena *a = s->plan->arena;
  struct spool *spool = s->plan->spool;
  struct load *l = arena_alloc(a, sizeof *l);
  struct map *rehearsed = map_new();
  *l = (struct load){.session = s, .spool = spool, .targets = arena_alloc(a, spool->n * sizeof *l->targets)};
  for (size_t i = 0; i < s->rehearsal->n_collections; i++)
    (void)map_puts(rehearsed, s->rehearsal->collections[i].plan->ns, &s->rehearsal->collections[i]);
  for (size_t i = 0; i < spool->n; i++) {
    const struct spooled_collection *c = spool->collections[i];
    struct target *t = &l->targets[i];
    *t = (struct target){.spooled = c, .rehearsed = map_gets(rehearsed, c->ns), .name = split_namespace(a, c->ns)};
    if (t->rehearsed) t->rehearsed->sample_rate = spool_rate(spool, c);
  }
  map_free(rehearsed, NULL);
  return l;
}

struct load *load_collections(struct session *s, struct error *err) {
  struct load *l = load_new(s);
  show_progress("Creating the collections");
  if (!create_collections(l, err) || !find_newest(l, err) || !insert_documents(l, false, err)) return NULL;
  for (const struct target *t = l->targets; t < l->targets + l->spool->n; t++) {
    if (t->exists && !t->spooled->is_view && !create_indexes(s, t, err)) return NULL;
  }
  return l;
}

bool load_newest(struct load *l, struct error *err) {
  struct session *s = l->session;
  if (!insert_documents(l, true, err)) return false;
  for (const struct target *t = l->targets; t < l->targets + l->spool->n; t++) {
    if (t->exists && !add_validator(s, t, err)) return false;
    if (t->rejected)
      session_note(s, "The cluster rejected %s of %s. The first error was %s.",
                   text_count(s->op->arena, t->rejected, "document"), t->spooled->ns, t->rejection);
  }
  return true;
}
