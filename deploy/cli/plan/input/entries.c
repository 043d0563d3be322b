#include "deploy/cli/plan/input/entries.h"

#include <math.h>
#include <string.h>

#include "common/base/string_list.h"
#include "common/bson/doc.h"

enum { SLOW_QUERY_ID = 51803 };
static const int64_t MAX_COUNT = INT64_C(1) << 40; // keeps sums of the counts in a file from overflowing

struct entry {
  struct entries *all;
  struct arena *arena;
  const char *ns;
  int64_t count;
  bool has_values;
  enum skip_reason result;
};

static int64_t count_at(const bson_t *doc, const char *name) {
  return BSON_MIN(BSON_MAX(doc_i64(doc, name, 0), 0), MAX_COUNT);
}

// Returns the name of a command that can contain a query, and sets *value to its value. Returns "" for other commands.
// The server logs the name first, but a tool that forwards logs may have sorted the fields.
static const char *command_name(const bson_t *command, bson_iter_t *value) {
  static const char *const names[] = {"find",          "aggregate", "count",     "distinct", "findAndModify",
                                      "findandmodify", "mapReduce", "mapreduce", "getMore",  "bulkWrite",
                                      "update",        "delete",    "insert"};
  for (bson_iter_init(value, command); bson_iter_next(value);) {
    if (!BSON_ITER_HOLDS_UTF8(value) && !iter_is_number(value)) continue;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
      if (!strcmp(bson_iter_key(value), names[i])) return names[i];
  }
  return "";
}

static bool is_application_collection(const char *ns) {
  const char *dot = strchr(ns, '.');
  return dot && dot > ns && dot[1] && !strchr(dot, '$') && strcmp(dot, ".###") != 0 && !namespace_is_internal(ns) &&
         !namespace_is_system(ns);
}

// --- commands ---

static bool take_statement(void *ctx, const struct statement *s) {
  struct entry *x = ctx;
  if (!is_application_collection(s->ns)) {
    if (x->result != SKIP_NONE) x->result = SKIP_INTERNAL;
    return true;
  }
  x->result = queries_add(x->all->queries, s, x->count, x->has_values) ? SKIP_NONE : SKIP_TOO_MANY_SHAPES;
  if (x->result != SKIP_NONE) queries_count_unread(x->all->queries, s->ns, UNREAD_TOO_MANY_SHAPES);
  if (x->result != SKIP_NONE || s->method == METHOD_INSERT) return true;
  const struct provenance *from = &x->all->queries->provenance;
  x->all->statements += x->count;
  x->all->filtered += from->is_filtered;
  x->all->slow += from->channel == CHANNEL_SLOW && !from->is_filtered;
  x->all->of_shard += from->channel == CHANNEL_SHARD;
  x->all->without_values += x->has_values ? 0 : x->count;
  return true;
}

static const bson_t *find_view(const void *views, const char *ns) {
  return map_gets(views, ns);
}

static void take_command(struct entry *x, const char *name, const bson_t *body) {
  struct sent_command c = {.arena = x->arena,
                           .name = strcmp(name, "findandmodify") ? strcmp(name, "mapreduce") ? name : "mapReduce"
                                                                 : "findAndModify",
                           .db = arena_strndup(x->arena, x->ns, strcspn(x->ns, ".")),
                           .ns = x->ns,
                           .body = body,
                           .find_view = find_view,
                           .views = x->all->queries->views};
  (void)statements_of_command(&c, take_statement, x);
}

static void take_inserts(struct entry *x, int64_t documents) {
  x->result = queries_add_inserts(x->all->queries, x->ns, documents) ? SKIP_NONE : SKIP_TOO_MANY_SHAPES;
}

// Takes one statement of update or delete, or one operation of bulkWrite. Redaction also hides the field `multi`.
static void take_write(struct entry *x, const bson_t *write) {
  bson_t *s = arena_bson(x->arena);
  bool is_bulk = doc_has(write, "filter"), is_update = doc_has(write, is_bulk ? "updateMods" : "u");
  doc_append_field(s, "q", write, is_bulk ? "filter" : "q");
  doc_append_field(s, "u", write, is_bulk ? "updateMods" : "u");
  doc_append_field(s, "collation", write, "collation");
  if (x->has_values) doc_append_field(s, "multi", write, "multi");
  if (x->has_values) doc_append_field(s, "upsert", write, "upsert");
  (void)statement_of_write(is_update ? WRITE_UPDATE : WRITE_DELETE, x->ns, s, 0, take_statement, x);
}

static void take_bulk(struct entry *x, const bson_t *command) {
  bson_iter_t value;
  for (bson_iter_t it = doc_iter(part_at(x->arena, command, "ops")); bson_iter_next(&it);) {
    const bson_t *op = ITER_DOC(&it);
    const char *name = command_name(op, &value);
    if (!*name || !iter_is_number(&value)) continue;
    x->ns = doc_str(part_at(x->arena, command, arena_printf(x->arena, "nsInfo.%lld", (long long)iter_i64(&value))),
                    "ns", "");
    if (!is_application_collection(x->ns)) continue;
    if (!strcmp(name, "insert"))
      take_inserts(x, 1);
    else
      take_write(x, op);
  }
}

// --- logs and the profiler ---

static bool is_tool(const char *app_name) {
  return STRING_IS_ONE_OF(app_name, "mongodump", "mongorestore", "mongoexport", "mongoimport");
}

static bool is_redacted(const bson_t *command) {
  static const char value[] = "\4\0\0\0###";
  return memmem(bson_get_data(command), command->len, value, sizeof value) != NULL;
}

// The entry of a write looks the same for a time series collection, so any other entry must reveal the kind.
static bool reveals_time_series(const struct entry *x, const bson_t *attr) {
  const char *dot = strchr(x->ns, '.');
  bson_t command, options;
  if (!dot) return false;
  if (time_series_of_buckets(dot + 1) || !strcmp(doc_str(attr, "collectionType", ""), "timeseries")) return true;
  if (doc_doc(attr, "command", &command) && doc_doc(&command, "timeseries", &options) && !bson_empty(&options))
    return true;
  if (!doc_has(attr, "resolvedViews")) return false; // this is much faster than looking up the path
  const bson_t *chain = part_at(x->arena, attr, "resolvedViews.0.dependencyChain"); // a view may also come from $lookup
  const char *below = time_series_of_buckets(doc_str(chain, "1", ""));
  return below && !strcmp(below, dot + 1);
}

static void skip_unread(struct entry *x, enum skip_reason reason) {
  x->result = reason;
  if (is_application_collection(x->ns))
    queries_count_unread(x->all->queries, x->ns, reason == SKIP_TRUNCATED ? UNREAD_TRUNCATED : UNREAD_NO_FILTERS);
}

static bool is_write_statement(const bson_t *attr) {
  const char *type = doc_str(attr, "type", doc_str(attr, "op", ""));
  return !strcmp(type, "update") || !strcmp(type, "remove");
}

// The version of an unsharded collection has an epoch of zeros, and the version of its database accompanies it.
static bool has_sharded_version(const bson_t *command) {
  static const bson_oid_t unsharded;
  bson_t version;
  bson_oid_t epoch;
  if (doc_has(command, "databaseVersion")) return false;
  return !doc_doc(command, "shardVersion", &version) || !doc_oid(&version, "e", &epoch) ||
         !bson_oid_equal(&epoch, &unsharded);
}

static enum server_role role_of_reader(const struct entries *all, const bson_t *command) {
  bson_t preference;
  if (all->is_from_router || all->settings.state == STATE_PRIMARY) return SERVER_PRIMARY;
  if (!doc_doc(command, "$readPreference", &preference)) return SERVER_PRIMARY;
  const char *mode = doc_str(&preference, "mode", "");
  if (!strcmp(mode, "primary")) return SERVER_PRIMARY;
  bool prefers_secondary = !strncmp(mode, "secondary", strlen("secondary"));
  return prefers_secondary || all->settings.state == STATE_OTHER ? SERVER_SECONDARY : SERVER_UNKNOWN;
}

// Completes the provenance of an operation. Many entries do not show the kind of their server, so earlier ones decide.
static void find_server(const struct entry *x, const bson_t *command, bool has_shards, bool is_statement) {
  struct entries *all = x->all;
  struct provenance *from = &all->queries->provenance;
  bool has_version = !has_shards && doc_has(command, "shardVersion");
  all->is_from_shard |= has_version;
  if (has_shards || has_version) all->is_from_router = has_shards;
  bool is_of_shard = (all->is_from_shard || all->settings.is_shard) && (is_statement || !all->is_from_router);
  if (is_of_shard && from->channel == CHANNEL_DIRECT) from->channel = CHANNEL_SHARD;
  from->is_of_mongod |= is_statement && !has_shards;
  from->role = is_statement ? SERVER_PRIMARY : role_of_reader(all, command);
  // The entries of writes have no version, so a profile without reads shows the sharding only in the balancer's requests.
  bool is_sharded = (has_version && has_sharded_version(command)) || doc_has(command, "_shardsvrGetStatsForBalancing");
  if (is_sharded && is_application_collection(x->ns)) queries_mark_sharded(all->queries, x->ns);
}

// mongod logs each statement of a write and then the command. mongos logs only the command, with the field nShards.
static void take_operation(struct entry *x, const bson_t *attr, bool is_truncated) {
  bool has_shards = doc_has(attr, "nShards");
  const bson_t *command = part_at(x->arena, attr, "command");
  bson_iter_t value;
  const char *name = command_name(command, &value),
             *coll = *name && BSON_ITER_HOLDS_UTF8(&value) ? bson_iter_utf8(&value, NULL) : NULL;
  const char *type = doc_str(attr, "type", doc_str(attr, "op", ""));
  bool is_write = !strcmp(name, "update") || !strcmp(name, "delete"), is_insert = !strcmp(name, "insert"),
       is_bulk = !strcmp(name, "bulkWrite");
  x->ns = doc_str(attr, "ns", "");
  const char *dot = strchr(x->ns, '.');
  bool names_database = !dot || !strcmp(dot, ".$cmd");
  bool is_statement = doc_has(command, "q") || !strcmp(type, "update") || !strcmp(type, "remove") ||
                      ((is_write || is_insert) && !strcmp(type, "msg")) || ((is_write || is_insert) && !coll);
  bool repeats = x->all->has_statement_lines && !is_statement && (is_write || is_bulk) && !has_shards;
  x->all->has_statement_lines |= is_statement;
  x->has_values = !is_redacted(command);
  if (names_database && coll && x->has_values)
    x->ns = arena_printf(x->arena, "%.*s.%s", (int)strcspn(x->ns, "."), x->ns, coll);
  find_server(x, command, has_shards, is_statement);
  if (reveals_time_series(x, attr)) queries_mark_time_series(x->all->queries, x->ns);
  if (repeats)
    x->result = SKIP_REPEATED;
  else if (is_tool(doc_str(attr, "appName", "")) ||
           (!is_bulk && (namespace_is_internal(x->ns) || namespace_is_system(x->ns))))
    x->result = SKIP_INTERNAL;
  else if (!strcmp(name, "getMore"))
    x->result = SKIP_GET_MORE;
  else if (!strcmp(doc_str(attr, "collectionType", ""), "view") && !find_view(x->all->queries->views, x->ns))
    x->result = SKIP_VIEW;
  else if (is_insert && is_application_collection(x->ns))
    take_inserts(x, doc_has(attr, "ninserted") ? count_at(attr, "ninserted") : 1);
  else if (is_truncated || doc_has(command, "$truncated"))
    skip_unread(x, SKIP_TRUNCATED);
  else if (is_statement && (doc_has(command, "q") || doc_has(command, "filter")))
    take_write(x, command);
  else if ((is_write && !doc_has(command, "updates") && !doc_has(command, "deletes")) ||
           (is_bulk && !doc_has(command, "ops")))
    skip_unread(x, SKIP_NO_FILTERS);
  else if (is_bulk)
    take_bulk(x, command);
  else if (coll && strcmp(type, "none") != 0)
    take_command(x, name, command);
}

static struct entry begin_entry(struct entries *e) {
  arena_reset(e->scratch);
  e->queries->provenance = (struct provenance){.channel = CHANNEL_DIRECT, .role = SERVER_PRIMARY};
  return (struct entry){.all = e, .arena = e->scratch, .count = 1, .has_values = true, .result = SKIP_NO_QUERY};
}

struct timed_entry { // a line of a log, or an entry of a profile
  bson_t view;
  const bson_t *entry, *attr; // `attr` describes the operation
  bool is_line;
};

// log_line.c lists the fields of a line that are available here.
static void view_timed(struct timed_entry *t, const bson_t *entry) {
  t->is_line = doc_doc(entry, "attr", &t->view);
  t->entry = entry;
  t->attr = t->is_line ? &t->view : entry;
}

static void take_timed(struct entries *e, const struct timed_entry *t, bool is_fair, enum filter_effect filter) {
  struct entry x = begin_entry(e);
  struct provenance *from = &e->queries->provenance;
  bson_t truncated;
  from->channel = is_fair ? CHANNEL_DIRECT : CHANNEL_SLOW;
  from->is_filtered = filter == FILTER_SELECTIVE;
  from->is_of_mongod = !t->is_line;
  take_operation(&x, t->attr,
                 t->is_line && doc_doc(t->entry, "truncated", &truncated) && doc_has(&truncated, "command"));
  e->skipped[x.result]++;
  e->assumes_threshold |= is_fair && x.result == SKIP_NONE && !e->settings.has_start && !e->settings.has_change;
}

// A sample from a higher verbosity of commands lacks the entries of write statements, even if the slow period had some.
static void take_in_period(struct entries *e, const struct timed_entry *t, bool is_fair) {
  if (is_fair && !e->was_fair) e->has_statement_lines = false;
  e->was_fair = is_fair;
  take_timed(e, t, is_fair, FILTER_NONE);
}

static void take_held(void *entries, const bson_t *entry, bool is_fair) {
  struct timed_entry t;
  view_timed(&t, entry);
  take_in_period(entries, &t, is_fair);
}

// Only these entries count as evidence of a period, because servers log some other commands whatever their duration.
static bool is_application_operation(const bson_t *attr) {
  const char *ns = doc_str(attr, "ns", "");
  bson_iter_t value;
  bson_t command;
  if (!doc_doc(attr, "command", &command) || is_tool(doc_str(attr, "appName", ""))) return false;
  const char *name = command_name(&command, &value);
  if (!strcmp(name, "bulkWrite")) return true;
  if (namespace_is_internal(ns) || namespace_is_system(ns) || !strcmp(name, "getMore")) return false;
  return *name || doc_has(&command, "q") || doc_has(&command, "$truncated") || is_write_statement(attr);
}

static void add_timed(struct entries *e, const bson_t *entry) {
  struct timed_entry t;
  view_timed(&t, entry);
  int64_t ms = doc_i64(t.attr, t.is_line ? "durationMillis" : "millis", e->periods.threshold_ms);
  enum filter_effect filter = t.is_line ? log_settings_filter(&e->settings, doc_str(t.attr, "ns", "")) : FILTER_NONE;
  // A rotated log repeats the filter of the server's options, even if that filter was replaced at run time.
  bool is_assumed = filter == FILTER_UNSTATED || (filter == FILTER_NEUTRAL && !e->settings.has_start);
  if (is_assumed && !e->assumes_filter) e->assumes_filter = is_application_operation(t.attr);
  if (filter == FILTER_NEUTRAL || filter == FILTER_SELECTIVE)
    take_timed(e, &t, filter == FILTER_NEUTRAL, filter);
  else if (periods_continues(&e->periods, ms))
    take_in_period(e, &t, periods_is_fair(&e->periods));
  else if (!is_application_operation(t.attr))
    take_timed(e, &t, false, filter);
  else // a higher verbosity of writes adds their statements to the log, but it adds no reads
    periods_add(&e->periods, entry, ms, !e->periods.threshold_ms || !is_write_statement(t.attr));
}

static void start_period(struct entries *e) {
  const struct log_settings *s = &e->settings;
  int64_t threshold = s->threshold_ms, hidden = s->has_start || s->has_change ? 0 : s->hidden->threshold_ms;
  periods_start(&e->periods, hidden && (threshold == UNKNOWN_THRESHOLD || hidden < threshold) ? hidden : threshold);
}

bool entries_reads_id(int64_t id) {
  return id == SLOW_QUERY_ID || log_settings_are_in(id);
}

static void add_log_line(struct entries *e, const bson_t *line) {
  int64_t id = doc_i64(line, "id", 0);
  if (id == SLOW_QUERY_ID || !strcmp(doc_str(line, "msg", ""), "Slow query")) {
    add_timed(e, line);
    return;
  }
  e->skipped[SKIP_NO_QUERY]++;
  if (!log_settings_are_in(id)) return;
  periods_flush(&e->periods); // the held entries belong to the earlier settings
  if (log_settings_apply(&e->settings, line)) start_period(e);
}

// --- samples and statistics ---

// A sampled read has only a filter and a collation, whatever its command was.
static void take_sampled(struct entry *x, const bson_t *sample) {
  const bson_t *command = part_at(x->arena, sample, "cmd");
  const char *name = doc_str(sample, "cmdName", "");
  x->ns = doc_str(sample, "ns", "");
  if (!strcmp(name, "bulkWrite"))
    take_bulk(x, command);
  else
    take_command(x, doc_has(command, "filter") ? "find" : name, command);
}

// Replaces each placeholder for an array with an array, so that $in counts as a list of values.
static void expand_arrays(const bson_t *from, bson_t *to) {
  for (bson_iter_t it = doc_iter(from); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    bool is_array = BSON_ITER_HOLDS_ARRAY(&it);
    if (BSON_ITER_HOLDS_UTF8(&it) && !strncmp(bson_iter_utf8(&it, NULL), "?array", strlen("?array"))) {
      BCON_APPEND(to, BCON_UTF8(name), "[", "?", "?", "]");
    } else if (is_array || BSON_ITER_HOLDS_DOCUMENT(&it)) {
      bson_t copy;
      const bson_t *inner = ITER_DOC(&it);
      (is_array ? bson_append_array_begin : bson_append_document_begin)(to, name, -1, &copy);
      expand_arrays(inner, &copy);
      (is_array ? bson_append_array_end : bson_append_document_end)(to, &copy);
    } else {
      doc_append_iter(to, NULL, &it);
    }
  }
}

static void take_statistics(struct entry *x, const bson_t *entry) {
  bson_t *shape = arena_bson(x->arena);
  expand_arrays(part_at(x->arena, entry, "key.queryShape"), shape);
  const bson_t *target = part_at(x->arena, shape, "cmdNs");
  const char *name = doc_str(shape, "command", "");
  x->ns = arena_printf(x->arena, "%s.%s", doc_str(target, "db", ""), doc_str(target, "coll", ""));
  x->count = count_at(part_at(x->arena, entry, "metrics"), "execCount");
  x->has_values = false;
  if (reveals_time_series(x, part_at(x->arena, entry, "key"))) queries_mark_time_series(x->all->queries, x->ns);
  if (!x->count) return;
  if (doc_has(shape, "q"))
    take_write(x, shape);
  else
    take_command(x, name, shape);
}

// --- the report of `shardlet test` ---

static void add_shape(struct entry *x, const bson_t *shape, int64_t count) {
  if (count <= 0 || !queries_add_shape(x->all->queries, x->ns, shape, count)) return;
  x->all->statements += count;
  x->all->without_values += count;
}

// The report has no shapes for operations that name a key, so their shapes are derived from that key.
static void add_classes(struct entry *x, const bson_t *key, int64_t one_key, int64_t several_keys) {
  bson_t *equalities = arena_bson(x->arena), *list = arena_bson(x->arena);
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    if (bson_empty(list)) BCON_APPEND(list, BCON_UTF8(bson_iter_key(&it)), "{", "$in", "[", "?", "...", "]", "}");
    BSON_APPEND_UTF8(equalities, bson_iter_key(&it), "?");
  }
  add_shape(x, equalities, one_key);
  add_shape(x, list, several_keys);
}

static int64_t part_of(const bson_t *suggestion, const char *share, int64_t total) {
  return llround(fmin(fmax(doc_double(suggestion, share, 0), 0), 1) * (double)total);
}

static void take_reported_collection(struct entry *x, const bson_t *c) {
  struct arena *a = x->arena;
  const bson_t *classes = part_at(a, c, "operations"), *suggestion = part_at(a, c, "suggestions.0");
  int64_t unsharded = count_at(c, "unshardedOperations");
  int64_t one = part_of(suggestion, "targetedShare", unsharded),
          several = part_of(suggestion, "severalKeysShare", unsharded);
  add_classes(x, part_at(a, c, "key"), count_at(classes, "oneKey"), count_at(classes, "severalKeys"));
  add_classes(x, part_at(a, suggestion, "key"), one, several);
  add_shape(x, arena_bson(a), unsharded - one - several);
  (void)queries_add_inserts(x->all->queries, x->ns, count_at(c, "inserts"));
}

static void take_test_report(struct entry *x, const bson_t *report) {
  x->all->queries->provenance.is_of_test_report = true;
  for (bson_iter_t it = doc_iter(part_at(x->arena, report, "collections")); bson_iter_next(&it);) {
    const bson_t *one = ITER_DOC(&it);
    if (is_application_collection(x->ns = doc_str(one, "ns", ""))) take_reported_collection(x, one);
  }
  for (bson_iter_t it = doc_iter(part_at(x->arena, report, "findings")); bson_iter_next(&it);) {
    const bson_t *one = ITER_DOC(&it);
    bool is_broadcast = !strncmp(doc_str(one, "kind", ""), "broadcast-", strlen("broadcast-"));
    if (is_broadcast && is_application_collection(x->ns = doc_str(one, "ns", "")))
      add_shape(x, part_at(x->arena, one, "shape"), count_at(one, "count"));
  }
  x->all->is_test_report = true;
  x->result = SKIP_NONE;
}

void entries_skip(struct entries *e, enum skip_reason reason) {
  e->total++;
  e->skipped[reason]++;
}

static void add_untimed(struct entries *e, const bson_t *entry) {
  struct entry x = begin_entry(e);
  if (doc_has(entry, "cmdName") && doc_has(entry, "cmd"))
    take_sampled(&x, entry);
  else if (!bson_empty(part_at(x.arena, entry, "key.queryShape")))
    take_statistics(&x, entry);
  else if (doc_has(entry, "findings") && doc_has(entry, "collections"))
    take_test_report(&x, entry);
  else
    x.result = SKIP_FOREIGN;
  e->skipped[x.result]++;
}

void entries_add(struct entries *e, const bson_t *entry) {
  e->total++;
  if (doc_has(entry, "msg") && doc_has(entry, "id") && (doc_has(entry, "t") || doc_has(entry, "attr")))
    add_log_line(e, entry);
  else if (doc_has(entry, "op") && doc_has(entry, "ns") && doc_has(entry, "command"))
    add_timed(e, entry);
  else
    add_untimed(e, entry);
}

static void free_held_entries(void *entries) {
  buf_free(&((struct entries *)entries)->periods.held);
}

void entries_begin(struct entries *e, struct queries *q, struct arena *scratch, struct hidden_bias *hidden) {
  *e = (struct entries){.queries = q,
                        .scratch = scratch,
                        .settings = {.arena = q->arena, .hidden = hidden, .threshold_ms = UNKNOWN_THRESHOLD},
                        .periods = {.take = take_held, .ctx = e}};
  arena_on_free(q->arena, free_held_entries, e);
  start_period(e);
}

void entries_finish(struct entries *e) {
  periods_flush(&e->periods);
  free_held_entries(e);
}
