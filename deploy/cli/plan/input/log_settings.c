#include "deploy/cli/plan/input/log_settings.h"

#include <ctype.h>
#include <string.h>

#include "common/workload/statements.h"
#include "deploy/cli/plan/input/json_dialect.h"
#include "deploy/cli/plan/input/periods.h"
#include "deploy/cli/test/reading.h"

enum { ID_OPTIONS = 21951, ID_PROFILER_SETTINGS = 48742, ID_STATE_TRANSITION = 21358, ID_STATE_AT_ROTATION = 20722 };
enum { DEFAULT_THRESHOLD_MS = 100 };

// Stands for the filter of the server's options in hidden_bias.filtered. No database can have this name.
static const char ALL_DATABASES[] = ".";

// The maps point to these values.
static const enum filter_effect effects[] = {FILTER_UNSTATED, FILTER_NONE, FILTER_NEUTRAL, FILTER_SELECTIVE};

bool log_settings_are_in(int64_t id) {
  return id == ID_OPTIONS || id == ID_PROFILER_SETTINGS || id == ID_STATE_TRANSITION || id == ID_STATE_AT_ROTATION;
}

// --- filters ---

// Returns whether a filter reads a field of the operation other than `ns`.
static bool is_selective(const bson_t *filter) {
  for (bson_iter_t it = doc_iter(filter); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it), *text = BSON_ITER_HOLDS_UTF8(&it) ? bson_iter_utf8(&it, NULL) : "";
    if (!strcmp(name, "ns")) continue;
    const bson_t *inner = ITER_DOC(&it);
    if ((*name != '$' && !isdigit((unsigned char)*name)) || *text == '$' || is_selective(inner)) return true;
  }
  return false;
}

static enum filter_effect effect_of_settings(const bson_t *settings) {
  bson_t filter;
  if (!doc_doc(settings, "filter", &filter)) return FILTER_NONE;
  return is_selective(&filter) ? FILTER_SELECTIVE : FILTER_NEUTRAL;
}

// A configuration file has the filter as a string.
static enum filter_effect effect_of_option(const char *text) {
  if (!text) return FILTER_NONE;
  bson_t *filter = json_to_document(text, strlen(text));
  enum filter_effect effect = !filter || is_selective(filter) ? FILTER_SELECTIVE : FILTER_NEUTRAL;
  bson_destroy(filter);
  return effect;
}

enum filter_effect log_settings_filter(const struct log_settings *s, const char *ns) {
  bool may_be_hidden = !s->has_start && map_count(s->hidden->filtered);
  size_t len = s->filters || may_be_hidden ? strcspn(ns, ".") : 0;
  const enum filter_effect *effect = s->filters ? map_get(s->filters, ns, len) : NULL;
  if (effect) return *effect;
  if (may_be_hidden && map_get(s->hidden->filtered, ns, len)) return FILTER_SELECTIVE;
  if (may_be_hidden && s->default_filter == FILTER_UNSTATED && map_gets(s->hidden->filtered, ALL_DATABASES))
    return FILTER_SELECTIVE;
  return s->default_filter == FILTER_NONE && !s->has_start ? FILTER_UNSTATED : s->default_filter;
}

// --- lines ---

static int64_t threshold_at(const bson_t *doc, const char *name) {
  return BSON_MAX(doc_i64(doc, name, DEFAULT_THRESHOLD_MS), 0);
}

static void record_hidden_bias(struct hidden_bias *hidden, const char *db, int64_t threshold,
                               enum filter_effect filter) {
  // Operations below the assumed threshold count as a fair sample, so only the lowest one is safe to assume.
  if (threshold && threshold < (hidden->threshold_ms ? hidden->threshold_ms : FAST_MS))
    hidden->threshold_ms = threshold;
  if (filter == FILTER_SELECTIVE) (void)map_puts(hidden->filtered, db, hidden);
}

// slowms applies to the whole server, but a filter applies to one database. The profiling level does not affect the log.
static bool apply_change(struct log_settings *s, const bson_t *attr) {
  const char *db = doc_str(attr, "db", "");
  bson_t from, to;
  if (!doc_doc(attr, "to", &to)) return false;
  if (doc_doc(attr, "from", &from))
    record_hidden_bias(s->hidden, db, threshold_at(&from, "slowms"), effect_of_settings(&from));
  record_hidden_bias(s->hidden, db, threshold_at(&to, "slowms"), effect_of_settings(&to));
  if (!s->filters) s->filters = map_in_arena(s->arena);
  (void)map_puts(s->filters, db, (void *)&effects[effect_of_settings(&to)]);
  s->threshold_ms = threshold_at(&to, "slowms");
  s->has_change = true;
  return true;
}

// The server repeats its options after each rotation, from the thread that handles the command or the signal. They are
// then out of date if the settings were changed at run time.
static void apply_options(struct log_settings *s, const bson_t *attr, const char *thread) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const bson_t *profiling = part_at(a, attr, "options.operationProfiling");
  bool is_rotation = !strncmp(thread, "conn", strlen("conn")) || !strcasecmp(thread, "SignalHandler");
  int64_t threshold = threshold_at(profiling, "slowOpThresholdMs");
  s->is_shard = !strcmp(doc_str(part_at(a, attr, "options.sharding"), "clusterRole", ""), "shardsvr");
  s->default_filter = effect_of_option(doc_str(profiling, "filter", NULL));
  record_hidden_bias(s->hidden, ALL_DATABASES, threshold, s->default_filter);
  s->threshold_ms = is_rotation && !threshold ? UNKNOWN_THRESHOLD : threshold;
  s->has_start = !is_rotation;
  s->has_change = false;
  if (is_rotation) return;
  s->filters = NULL;
  s->state = STATE_UNKNOWN;
}

bool log_settings_apply(struct log_settings *s, const bson_t *line) {
  int64_t id = doc_i64(line, "id", 0);
  bson_t attr;
  if (!doc_doc(line, "attr", &attr)) return false;
  if (id == ID_PROFILER_SETTINGS) return apply_change(s, &attr);
  if (id == ID_OPTIONS) {
    apply_options(s, &attr, doc_str(line, "ctx", ""));
    return true;
  }
  const char *state = doc_str(&attr, "newState", doc_str(&attr, "memberState", NULL));
  if (state) s->state = strcmp(state, "PRIMARY") ? STATE_OTHER : STATE_PRIMARY;
  return false;
}
