#include "deploy/launcher/testing/test_settings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"

enum { RANDOM_SEEDS = 999999, FAILOVER_MEMBERS = 3 };

static const char *const finding_kinds[] = {"rejected",
                                            "not-retried",
                                            "duplicate-id",
                                            "unstable-paging",
                                            "shard-key-update",
                                            "unique-index-conflict",
                                            "not-shardable",
                                            "broadcast-write",
                                            "cross-shard-transaction",
                                            "broadcast-read",
                                            "monotonic-key",
                                            "low-cardinality-key",
                                            NULL};
// The router can recognize these kinds while an operation can still be failed.
static const char *const rejectable_kinds[] = {
    "broadcast-read",  "broadcast-write",       "cross-shard-transaction", "shard-key-update",
    "unstable-paging", "unique-index-conflict", "not-shardable",           NULL};
static const char *const fault_kinds[] = {"migrations", "failovers", "lost-replies", "stale-routers", "pauses", NULL};

// --- lists of kinds ---

static size_t position_in(const char *const *list, const char *word) {
  size_t i = 0;
  while (list[i] && strcmp(list[i], word) != 0) i++;
  return i;
}

static bool contains(const char *const *list, const char *word) {
  return list[position_in(list, word)] != NULL;
}

static void add_once(const char **list, const char *word) {
  list[position_in(list, word)] = word;
}

static bool wrong_kind(struct arena *a, const struct setting *s, const char *word, const char *const *valid,
                       struct error *err) {
  const char *list = "";
  for (size_t i = 0; valid[i]; i++) list = arena_printf(a, "%s%s, ", list, valid[i]);
  return error_set(err, ERR_BadValue, "%s: '%s' is not one of the kinds that this option accepts: %sall.", s->place,
                   word, list);
}

// Returns the kinds that an option names, as a list that ends with NULL. Returns NULL after an error.
static const char *const *read_kinds(const struct command_line *line, const char *name, const char *const *valid,
                                     struct error *err) {
  struct arena *a = line->arena;
  const char **kinds = arena_zalloc(a, (position_in(valid, "") + 1) * sizeof *kinds);
  bool is_switch = valid == fault_kinds;
  for (const struct setting *s = NULL; (s = command_line_next(line, name, s));) {
    if (is_switch && !strcmp(s->text, "false")) continue;
    char *rest, *words = arena_strdup(a, is_switch && !strcmp(s->text, "true") ? "all" : s->text);
    const char *word = strtok_r(words, ", ", &rest);
    if (!word && !wrong_kind(a, s, s->text, valid, err)) return NULL;
    for (; word; word = strtok_r(NULL, ", ", &rest)) {
      bool all = !strcmp(word, "all");
      if (!all && !contains(valid, word) && !wrong_kind(a, s, word, valid, err)) return NULL;
      for (size_t i = 0; valid[i]; i++)
        if (all || !strcmp(word, valid[i])) add_once(kinds, valid[i]);
    }
  }
  return kinds;
}

// --- the report ---

// Checks that the file can be written, so that a long test run does not lose its report.
static bool read_output(struct arena *a, const struct setting *s, struct output_file *file, struct error *err) {
  const char *slash = strrchr(s->text, '/'), *name = slash ? slash + 1 : s->text;
  const char *directory = slash ? arena_strndup(a, s->text, (size_t)(name - s->text)) : ".";
  struct stat about;
  char *absolute = realpath(directory, NULL);
  if (!absolute) return error_set(err, ERR_BadValue, "%s: cannot write %s: %s.", s->place, s->text, strerror(errno));
  *file = (struct output_file){.path = arena_printf(a, "%s/%s", absolute, name), .shown = s->text};
  free(absolute);
  bool exists = stat(file->path, &about) == 0;
  if (exists && S_ISDIR(about.st_mode))
    return error_set(err, ERR_BadValue, "%s: '%s' is a directory, not a file.", s->place, s->text);
  return access(exists ? file->path : directory, W_OK) == 0 ||
         error_set(err, ERR_BadValue, "%s: cannot write %s: %s.", s->place, s->text, strerror(errno));
}

static bool read_format(const struct setting *s, enum report_format *format, struct error *err) {
  static const struct {
    const char *extension;
    enum report_format format;
  } formats[] = {{".json", FORMAT_JSON},         {".xml", FORMAT_JUNIT}, {".md", FORMAT_MARKDOWN},
                 {".markdown", FORMAT_MARKDOWN}, {".html", FORMAT_HTML}, {".htm", FORMAT_HTML}};
  const char *extension = strrchr(s->text, '.');
  for (size_t i = 0; extension && i < sizeof formats / sizeof *formats; i++) {
    *format = formats[i].format;
    if (!strcasecmp(extension, formats[i].extension)) return true;
  }
  return error_set(err, ERR_BadValue, "%s: the name '%s' must end with .json, .xml, .md or .html.", s->place, s->text);
}

// libbson would read a shape such as {"$regex": "?"} as Extended JSON, so dollar signs are replaced before parsing.
static const char *without_dollars(struct arena *a, const char *text) {
  char *copy = arena_strdup(a, text);
  for (char *c = copy; (c = strchr(c, '$'));) *c = '_';
  return copy;
}

static void free_baseline(void *baseline) {
  map_free(baseline, NULL);
}

static bool not_a_report(const struct setting *s, const char *why, struct error *err) {
  return error_set(err, ERR_BadValue, "%s: %s is not a JSON report of shardlet: %s.", s->place, s->text, why);
}

static bool read_baseline(struct arena *a, const struct setting *s, struct map **ids, struct error *err) {
  size_t len;
  bson_error_t bad;
  bson_t findings, finding;
  bson_iter_t it;
  const char *text = file_contents(a, s->text, &len);
  if (!text) return error_set(err, ERR_BadValue, "%s: cannot read %s: %s.", s->place, s->text, strerror(errno));
  if (strlen(text) != len) return not_a_report(s, "it is not UTF-8 text", err);
  if (!strncmp(text, "\xef\xbb\xbf", 3)) text += 3; // a byte order mark
  if (text[strspn(text, " \t\r\n")] != '{') return not_a_report(s, "it does not start with {", err);
  bson_t *parsed = bson_new_from_json((const uint8_t *)without_dollars(a, text), -1, &bad);
  if (!parsed) return not_a_report(s, bad.message, err);
  const bson_t *report = doc_copy(a, parsed);
  bson_destroy(parsed);
  if (!doc_doc(report, "findings", &findings) || !bson_iter_init(&it, &findings))
    return not_a_report(s, "it has no findings array", err);
  *ids = map_new();
  arena_on_free(a, free_baseline, *ids);
  while (bson_iter_next(&it)) {
    iter_doc(&finding, &it);
    const char *id = doc_str(&finding, "id", NULL);
    if (!id) return not_a_report(s, "a finding has no id", err);
    (void)map_puts(*ids, id, *ids);
  }
  return true;
}

bool report_settings_read(const struct command_line *line, struct report_settings *r, struct error *err) {
  struct arena *a = line->arena;
  const struct setting *s = NULL;
  *r = (struct report_settings){.files = arena_zalloc(a, line->n_settings * sizeof *r->files)};
  for (const struct option *x = report_group.options; x->name; x++) r->wanted |= options_has(line->options, x->name);
  while ((s = command_line_next(line, "report", s))) {
    struct output_file *file = &r->files[r->n_files++];
    if (!read_output(a, s, file, err) || !read_format(s, &file->format, err)) return false;
  }
  while ((s = command_line_next(line, "saveKeys", s)))
    if (!read_output(a, s, &r->keys, err)) return false;
  while ((s = command_line_next(line, "baseline", s)))
    if (!read_baseline(a, s, &r->baseline, err)) return false;
  r->fail_on = read_kinds(line, "failOn", finding_kinds, err);
  return r->fail_on != NULL;
}

bool report_settings_fails_on(const struct report_settings *s, const char *kind) {
  return contains(s->fail_on, kind);
}

bool report_settings_knows(struct arena *a, const struct report_settings *s, const char *id) {
  return s->baseline && map_gets(s->baseline, without_dollars(a, id));
}

// --- the router's settings ---

static void append_list(struct arena *a, bson_t *command, const char *name, const char *const *words) {
  bson_t array;
  BSON_APPEND_ARRAY_BEGIN(command, name, &array);
  for (size_t i = 0; words[i]; i++) BSON_APPEND_UTF8(&array, arena_printf(a, "%zu", i), words[i]);
  bson_append_array_end(command, &array);
}

static void append_rules(struct arena *a, bson_t *command, const struct shard_rules *rules) {
  bson_t array, rule;
  BSON_APPEND_ARRAY_BEGIN(command, "shardKeys", &array);
  for (size_t i = 0; i < rules->n; i++) {
    BSON_APPEND_DOCUMENT_BEGIN(&array, arena_printf(a, "%zu", i), &rule);
    BSON_APPEND_UTF8(&rule, "pattern", rules->all[i].pattern);
    BSON_APPEND_DOCUMENT(&rule, "key", rules->all[i].key);
    bson_append_document_end(&array, &rule);
  }
  bson_append_array_end(command, &array);
}

static bool wants_recording(const struct command_line *line) {
  static const char *const names[] = {"record", "shardAll", "chaos",    "reject",
                                      "report", "failOn",   "baseline", "saveKeys"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    if (options_has(line->options, names[i])) return true;
  }
  return line->rules.n > 0;
}

static bool wants_configuration(const struct command_line *line) {
  for (const struct option *x = rules_group.options; x->name; x++) {
    if (command_line_next(line, x->name, NULL)) return true;
  }
  return wants_recording(line);
}

// A plain --chaos runs the faults that the cluster's size allows. A request for failovers must not be ignored.
static bool check_failovers(const struct command_line *line, struct error *err) {
  long members = options_int(line->options, "members", FAILOVER_MEMBERS);
  for (const struct setting *s = NULL; members < FAILOVER_MEMBERS && (s = command_line_next(line, "chaos", s));) {
    if (strstr(s->text, "failovers"))
      return error_set(err, ERR_BadValue,
                       "%s: failovers need at least 3 members in each replica set, but --members is %ld.", s->place,
                       members);
  }
  return true;
}

bool configure_command_read(struct command_line *line, const bson_t **command, struct error *err) {
  struct arena *a = line->arena;
  const struct options *o = line->options;
  const char *const *faults = read_kinds(line, "chaos", fault_kinds, err);
  const char *const *rejected = faults ? read_kinds(line, "reject", rejectable_kinds, err) : NULL;
  *command = NULL;
  if (!rejected || !check_failovers(line, err)) return false;
  if (!wants_configuration(line)) return true;
  command_line_default(line, "seed", faults[0] ? arena_printf(a, "%d", (int)(random_u64() % RANDOM_SEEDS) + 1) : "1");
  bson_t *body = arena_bson(a);
  BSON_APPEND_INT32(body, "shardletConfigure", 1);
  BSON_APPEND_BOOL(body, "shardAll", options_has(o, "shardAll"));
  append_rules(a, body, &line->rules);
  BSON_APPEND_BOOL(body, "record", wants_recording(line));
  append_list(a, body, "reject", rejected);
  BSON_APPEND_BOOL(body, "strict", options_has(o, "strict"));
  BSON_APPEND_INT64(body, "seed", options_int(o, "seed", 1));
  append_list(a, body, "chaos", faults);
  *command = body;
  return true;
}
