#include "common/tools/tracker/regular_work.h"

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/service/cursors/cursor_id.h"
#include "common/workload/outage_files.h"
#include "common/tools/tracker/sites.h"
#include "common/tools/tracker/tracker.h"

enum {
  MAX_CURSORS = 10000,
  MAX_FILTER_NAMES = 16,
  MAX_NAME_BYTES = 100,
  REPEAT_MS = 100,  // the least time between two events of a kind with the same outcome
  FIRST_EVENTS = 4, // are exempt from REPEAT_MS, so that a burst after a restart is visible
};

struct work_kind {
  int64_t id;
  const char *method, *ns, *fields;
  bool is_stream, is_cursor;
  struct position source; // the first known source line
  int32_t last_code;
  bool last_resumed;
  int64_t last_event_ms, n_events;
};

struct work_table {
  struct arena *arena;
  struct map *kinds;      // id -> struct work_kind
  struct map *followed;   // the id of a change stream's or a tailable cursor -> struct work_kind
  struct map *unfollowed; // the set of the ids of other open cursors
};

struct work_table *work_table_new(void) {
  struct arena *a = arena_new();
  struct work_table *t = arena_alloc(a, sizeof *t);
  *t = (struct work_table){a, map_in_arena(a), map_in_arena(a), map_in_arena(a)};
  return t;
}

void work_table_free(struct work_table *t) {
  arena_free(t->arena);
}

// --- kinds ---

// The names are sorted, because some languages build a filter from a map whose order changes.
struct field_names {
  const char *names[MAX_FILTER_NAMES];
  size_t n;
};

static void add_name(struct field_names *f, const char *name) {
  size_t at = 0;
  while (at < f->n && strcmp(f->names[at], name) < 0) at++;
  if (at == MAX_FILTER_NAMES || (at < f->n && !strcmp(f->names[at], name))) return;
  if (f->n < MAX_FILTER_NAMES) f->n++;
  for (size_t i = f->n - 1; i > at; i--) f->names[i] = f->names[i - 1];
  f->names[at] = name;
}

static void add_names_of(struct field_names *f, const bson_t *filter) {
  bson_t branch;
  for (bson_iter_t it = doc_iter(filter); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (!strcmp(name, "$and") || !strcmp(name, "$or") || !strcmp(name, "$nor")) {
      for (struct array_reader branches = array_at(filter, name); array_next_doc(&branches, &branch);)
        add_names_of(f, &branch);
    } else if (strcmp(name, "$comment") != 0 && strlen(name) <= MAX_NAME_BYTES) {
      add_name(f, name);
    }
  }
}

struct description {
  struct arena *arena;
  struct work_kind kind;
};

static bool describe_first_statement(void *description, const struct statement *s) {
  struct description *d = description;
  struct field_names f = {0};
  d->kind.ns = arena_strdup(d->arena, s->ns);
  if (s->method != METHOD_INSERT && s->filter) add_names_of(&f, s->filter);
  for (size_t i = 0; i < f.n; i++)
    d->kind.fields = arena_printf(d->arena, "%s%s%s", d->kind.fields, i ? ", " : "", f.names[i]);
  return false;
}

// The strings are in the operation's arena.
static struct work_kind describe(const struct request *r) {
  struct arena *a = r->op->arena;
  struct description d = {a, {.method = r->command->name, .ns = r->ns ? r->ns : r->db, .fields = ""}};
  struct work_kind *k = &d.kind;
  k->is_stream = request_opens_stream(r);
  k->is_cursor = k->is_stream || (is_command(r, "find") && doc_bool(r->body, "tailable", false));
  if (k->is_cursor)
    k->method = k->is_stream ? "change stream" : "tailable cursor";
  else
    (void)statements_each(r, describe_first_statement, &d);
  uint64_t hash = hash_bytes(0, k->method, strlen(k->method) + 1);
  hash = hash_bytes(hash, k->ns, strlen(k->ns) + 1);
  k->id = (int64_t)(hash_bytes(hash, k->fields, strlen(k->fields)) >> 1) | 1;
  return *k;
}

struct work_kind *work_kind_of(struct work_table *t, const struct request *r) {
  if (command_counter(r->command) == COUNTER_GETMORE) {
    int64_t cursor = doc_i64(r->body, r->name, 0);
    return map_get(t->followed, &cursor, sizeof cursor);
  }
  struct work_kind described = describe(r), *k = map_get(t->kinds, &described.id, sizeof described.id);
  if (k || map_count(t->kinds) == MAX_KINDS_OF_WORK) return k;
  k = arena_alloc(t->arena, sizeof *k);
  *k = described;
  k->ns = arena_strdup(t->arena, k->ns);
  k->fields = arena_strdup(t->arena, k->fields);
  (void)map_put(t->kinds, &k->id, sizeof k->id, k);
  return k;
}

int64_t work_kind_id(const struct work_kind *k) {
  return k->id;
}

bool work_kind_is_stream(const struct work_kind *k) {
  return k->is_stream;
}

// --- cursors ---

static void forget_cursor(struct work_table *t, int64_t id) {
  (void)map_remove(t->followed, &id, sizeof id);
  (void)map_remove(t->unfollowed, &id, sizeof id);
}

static bool drop_oldest(void *cursors, const void *key, size_t len, void *value) {
  (void)map_remove(cursors, key, len);
  return false;
}

void work_follow_cursors(struct work_table *t, const struct request *r, struct work_kind *k, const bson_t *reply) {
  int64_t id = cursor_id_of_reply(reply);
  if (command_counter(r->command) == COUNTER_GETMORE) {
    if (!id) forget_cursor(t, doc_i64(r->body, r->name, 0));
  } else if (is_command(r, "killCursors")) {
    for (bson_iter_t it = doc_iter(part_at(r->op->arena, r->body, "cursors")); bson_iter_next(&it);)
      forget_cursor(t, iter_i64(&it));
  } else if (id) {
    // A cursor can end without a request, so a full map loses its oldest entry.
    bool is_followed = k && k->is_cursor;
    struct map *cursors = is_followed ? t->followed : t->unfollowed;
    if (map_count(cursors) == MAX_CURSORS) map_each(cursors, drop_oldest, cursors);
    (void)map_put(cursors, &id, sizeof id, is_followed ? (void *)k : (void *)t);
  }
}

static bool end_cursor(void *request, const void *key, size_t len, void *value) {
  int64_t id;
  memcpy(&id, key, sizeof id);
  process_tracker->host.kill_cursor(request, id);
  return true;
}

void work_end_cursors(struct work_table *t, const struct request *r) {
  map_each(t->followed, end_cursor, (void *)r);
  map_each(t->unfollowed, end_cursor, (void *)r);
}

// --- events ---

static bool resumes_stream(const struct request *r) {
  const bson_t *stage = part_at(r->op->arena, r->body, "pipeline.0.$changeStream");
  return doc_has(stage, "resumeAfter") || doc_has(stage, "startAfter") || doc_has(stage, "startAtOperationTime");
}

const bson_t *work_event(struct work_kind *k, const struct request *r, int32_t code) {
  int64_t now = clock_mono_ms();
  bool resumes = k->is_stream && resumes_stream(r);
  bool is_repetition = code == k->last_code && resumes == k->last_resumed && now - k->last_event_ms < REPEAT_MS;
  if (is_repetition && k->n_events >= FIRST_EVENTS) return NULL;
  k->n_events++;
  k->last_resumed = resumes;
  k->last_code = code;
  k->last_event_ms = now;
  if (!k->source.line) {
    struct origin origin = origin_of(r);
    k->source = (struct position){origin.file, origin.line};
  }
  bson_t *event = ARENA_BCON(r->op->arena, "at", BCON_INT64(now), "work", BCON_INT64(k->id), "code", BCON_INT32(code),
                             "method", BCON_UTF8(k->method), "ns", BCON_UTF8(k->ns), "fields", BCON_UTF8(k->fields),
                             "cursor", BCON_BOOL(k->is_cursor), "resumes", BCON_BOOL(resumes));
  if (k->source.file && k->source.line)
    BCON_APPEND(event, "file", BCON_UTF8(k->source.file), "line", BCON_INT32(k->source.line));
  return event;
}
