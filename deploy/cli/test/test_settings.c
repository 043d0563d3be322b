#include "deploy/cli/test/test_settings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/fault_kinds.h"
#include "common/workload/statements.h"
#include "common/workload/test_run.h"
#include "deploy/cli/cluster/topology.h"
#include "deploy/cli/test/reading.h"

enum { RANDOM_SEEDS = 999999, FAILOVER_MEMBERS = 3 };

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

[[nodiscard]] static bool wrong_kind(struct arena *a, const struct setting *s, const char *word,
                                     const char *const *valid, struct error *err) {
  const char *list = "";
  for (size_t i = 0; valid[i]; i++) list = arena_printf(a, "%s%s, ", list, valid[i]);
  return error_set(err, ERR_BadValue, "%s: '%s' is not one of the kinds that this option accepts: %sall.", s->place,
                   word, list);
}

// Returns the kinds that an option names, as a list that ends with NULL. Returns NULL after an error. The word "all"
// stands for every valid kind.
[[nodiscard]] static const char *const *read_kinds(const struct command_line *line, const char *name,
                                                   const char *const *valid, struct error *err) {
  struct arena *a = line->arena;
  const char **kinds = arena_zalloc(a, (position_in(valid, "") + 1) * sizeof *kinds);
  for (const struct setting *s = NULL; (s = command_line_next(line, name, s));) {
    char *rest, *words = arena_strdup(a, s->text);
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

[[nodiscard]] static const char *const *read_rejected(const struct command_line *line, struct error *err) {
  struct sentences names = {0};
  for (const struct kind_description *k = finding_kinds; k < finding_kinds + FINDING_KINDS; k++)
    if (k->properties & KIND_REJECTABLE) sentences_add(line->arena, &names, k->name);
  return read_kinds(line, "reject", sentences_finish(line->arena, &names), err);
}

// A group runs the faults that the cluster allows, but a kind that the user has named must not be ignored.
[[nodiscard]] static bool check_named_fault(const struct options *o, const struct setting *s,
                                            const struct fault_description *k, struct error *err) {
  long members = options_int(o, "members", FAILOVER_MEMBERS);
  if (topology_is_plain(o) && k->not_plain)
    return error_set(err, ERR_BadValue, "%s: the kind %s needs a sharded cluster. A plain replica set (--shards 0) %s.",
                     s->place, k->setting, k->not_plain);
  if (!topology_is_plain(o) && k->not_sharded)
    return error_set(err, ERR_BadValue, "%s: the kind %s needs a plain replica set (--shards 0), because %s.", s->place,
                     k->setting, k->not_sharded);
  return !(k->properties & NEEDS_ELECTION) || members >= FAILOVER_MEMBERS ||
         error_set(err, ERR_BadValue, "%s: %s need at least 3 members in each replica set, but --members is %ld.",
                   s->place, k->setting, members);
}

// Adds the kinds for which one word of --chaos stands.
[[nodiscard]] static bool add_faults(const struct command_line *line, const struct setting *s, const char *word,
                                     const char **kinds, struct error *err) {
  const char *valid[FAULT_KINDS + 2] = {[FAULT_KINDS] = "aimed"};
  unsigned group = !strcmp(word, "aimed") ? IN_GROUP_AIMED : 0;
  if (!strcmp(word, "all")) group = topology_is_plain(line->options) ? IN_GROUP_AIMED : IN_GROUP_ALL;
  for (size_t i = 0; i < FAULT_KINDS; i++) {
    const struct fault_description *k = &fault_kinds[i];
    bool named = !strcmp(word, k->setting);
    if (named && !check_named_fault(line->options, s, k, err)) return false;
    if (named || k->properties & group) add_once(kinds, k->setting);
    valid[i] = k->setting;
  }
  return group || contains(valid, word) || wrong_kind(line->arena, s, word, valid, err);
}

// Returns the kinds of --chaos, as read_kinds() does for other options.
[[nodiscard]] static const char *const *read_faults(const struct command_line *line, struct error *err) {
  const char **kinds = arena_zalloc(line->arena, (FAULT_KINDS + 1) * sizeof *kinds);
  for (const struct setting *s = NULL; (s = command_line_next(line, "chaos", s));) {
    if (!strcmp(s->text, "false")) continue;
    char *rest, *words = arena_strdup(line->arena, !strcmp(s->text, "true") ? "all" : s->text);
    const char *first = strtok_r(words, ", ", &rest);
    for (const char *word = first ? first : s->text; word; word = strtok_r(NULL, ", ", &rest))
      if (!add_faults(line, s, word, kinds, err)) return NULL;
  }
  return kinds;
}

// --- the report ---

// Checks that the file can be written, so that a long test run does not lose its report.
bool output_file_read(struct arena *a, const struct setting *s, struct output_file *file, struct error *err) {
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

[[nodiscard]] static bool read_format(const struct setting *s, enum report_format *format, struct error *err) {
  static const struct {
    const char *extension;
    enum report_format format;
  } formats[] = {{".json", FORMAT_JSON},         {".xml", FORMAT_JUNIT}, {".md", FORMAT_MARKDOWN},
                 {".markdown", FORMAT_MARKDOWN}, {".html", FORMAT_HTML}, {".htm", FORMAT_HTML},
                 {".sarif", FORMAT_SARIF}};
  const char *extension = strrchr(s->text, '.');
  for (size_t i = 0; extension && i < sizeof formats / sizeof *formats; i++) {
    *format = formats[i].format;
    if (!strcasecmp(extension, formats[i].extension)) return true;
  }
  return error_set(err, ERR_BadValue, "%s: the name '%s' must end with .json, .xml, .md, .html or .sarif.", s->place,
                   s->text);
}

bool report_check_extensions(const struct command_line *line, bool has_junit, struct error *err) {
  enum report_format format;
  for (const struct setting *s = NULL; (s = command_line_next(line, "report", s));)
    if (!read_format(s, &format, err) || (format == FORMAT_JUNIT && !has_junit) || format == FORMAT_SARIF)
      return error_set(err, ERR_BadValue, "%s: the name '%s' must end with .json,%s .md or .html.", s->place, s->text,
                       has_junit ? " .xml," : "");
  return true;
}

[[nodiscard]] static const char *const *read_fail_on(const struct command_line *line, struct error *err) {
  struct sentences names = {0};
  for (const struct kind_description *k = finding_kinds; k < finding_kinds + FINDING_KINDS; k++)
    sentences_add(line->arena, &names, k->name);
  sentences_add(line->arena, &names, REJECTED_REQUEST);
  return read_kinds(line, "failOn", sentences_finish(line->arena, &names), err);
}

bool report_settings_read(const struct command_line *line, struct report_settings *r, struct error *err) {
  struct arena *a = line->arena;
  const struct setting *s = NULL;
  *r = (struct report_settings){.files = arena_zalloc(a, line->n_settings * sizeof *r->files)};
  for (const struct option *x = report_group.options; x->name; x++) r->wanted |= options_has(line->options, x->name);
  while ((s = command_line_next(line, "report", s))) {
    struct output_file *file = &r->files[r->n_files++];
    if (!output_file_read(a, s, file, err) || !read_format(s, &file->format, err)) return false;
  }
  while ((s = command_line_next(line, "saveKeys", s)))
    if (!output_file_read(a, s, &r->keys, err)) return false;
  while ((s = command_line_next(line, "saveBaseline", s)))
    if (!output_file_read(a, s, &r->new_baseline, err)) return false;
  while (!r->new_baseline.path && (s = command_line_next(line, "baseline", s)))
    if (!(r->baseline = baseline_read(a, s, err))) return false;
  r->fail_on = read_fail_on(line, err);
  return r->fail_on != NULL;
}

bool report_settings_fails_on(const struct report_settings *s, const char *kind) {
  return contains(s->fail_on, kind);
}

// --- the daemons' settings ---

static void append_list(bson_t *command, const char *name, const char *const *words) {
  struct bson_array array = BSON_ARRAY_BEGIN(command, name);
  for (size_t i = 0; words[i]; i++) bson_array_add_str(&array, words[i]);
  bson_array_end(command, &array);
}

static void append_rules(bson_t *command, const struct shard_rules *rules) {
  struct bson_array array = BSON_ARRAY_BEGIN(command, "shardKeys");
  for (size_t i = 0; i < rules->n; i++) {
    bson_t *rule = BSON_ARRAY_BEGIN_DOC(&array);
    BSON_APPEND_UTF8(rule, "pattern", rules->all[i].pattern);
    if (rules->all[i].key)
      BSON_APPEND_DOCUMENT(rule, "key", rules->all[i].key);
    else
      BSON_APPEND_BOOL(rule, "key", false);
    bson_array_end_doc(&array, rule);
  }
  bson_array_end(command, &array);
}

// Expands the first pair of braces, as a shell does: *.{js,ts} stands for *.js and *.ts.
static void append_globs(struct arena *a, struct bson_array *array, const char *glob) {
  enum { MAX_GLOBS = 1000 };
  const char *close = strchr(glob, '}'), *open = close ? memrchr(glob, '{', (size_t)(close - glob)) : NULL;
  if (!open) bson_array_add_str(array, glob);
  for (const char *start = open; start && start < close && array->n < MAX_GLOBS;) {
    int len = (int)strcspn(++start, ",}");
    append_globs(a, array, arena_printf(a, "%.*s%.*s%s", (int)(open - glob), glob, len, start, close + 1));
    start += len;
  }
}

bool options_imply_recording(const struct command_line *line) {
  static const char *const names[] = {"record", "shardAll", "chaos",    "reject",
                                      "report", "failOn",   "baseline", "saveKeys"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    if (options_has(line->options, names[i])) return true;
  }
  return line->rules.n > 0;
}

static bool wants_configuration(const struct command_line *line) {
  if (topology_is_plain(line->options)) return options_has(line->options, "strict") || options_imply_recording(line);
  for (const struct option *x = rules_group.options; x->name; x++) {
    if (command_line_next(line, x->name, NULL)) return true;
  }
  return options_imply_recording(line);
}

[[nodiscard]] static bool append_replica_set(const struct command_line *line, bson_t *body, struct error *err) {
  const char *name = "";
  for (const struct setting *s = NULL; (s = command_line_next(line, "replSet", s));) {
    name = s->text;
    if (!*name || !bson_utf8_validate(name, strlen(name), false))
      return error_set(err, ERR_BadValue, "%s: expected the name of a replica set.", s->place);
    if (options_int(line->options, "routers", 1) > 1)
      return error_set(err, ERR_BadValue, "%s: a replica set has one primary, so --routers must be 1.", s->place);
  }
  return BSON_APPEND_UTF8(body, "replSet", name);
}

bool configure_command_injects(struct arena *a, const bson_t *command, const char *kind) {
  bson_iter_t it;
  for (bool any = command && bson_iter_init(&it, part_at(a, command, "chaos")); any && bson_iter_next(&it);)
    if (BSON_ITER_HOLDS_UTF8(&it) && !strcmp(bson_iter_utf8(&it, NULL), kind)) return true;
  return false;
}

const bson_t *configure_command_with(struct arena *a, const bson_t *command, const struct baseline *baseline,
                                     enum survey survey) {
  bson_t *body = DOC_WITHOUT(a, command, "spares", "survey");
  BSON_APPEND_ARRAY(body, "spares", baseline ? baseline_spares(baseline) : arena_bson(a));
  BSON_APPEND_INT32(body, "survey", (int32_t)survey);
  return body;
}

bool configure_command_read(struct command_line *line, const struct baseline *baseline, const bson_t **command,
                            struct error *err) {
  struct arena *a = line->arena;
  const struct options *o = line->options;
  const char *const *faults = read_faults(line, err);
  const char *const *rejected = faults ? read_rejected(line, err) : NULL;
  struct bson_array test_files = {.bson = arena_bson(a)};
  *command = NULL;
  if (!rejected) return false;
  for (const struct setting *s = NULL; (s = command_line_next(line, "unsharded", s));)
    if (!rules_add_unsharded(a, &line->rules, s->text, s->place, err)) return false;
  for (const struct setting *s = NULL; (s = command_line_next(line, "testFiles", s));)
    append_globs(a, &test_files, s->text);
  if (!wants_configuration(line)) return true;
  command_line_default(line, "seed", faults[0] ? arena_printf(a, "%d", (int)(random_u64() % RANDOM_SEEDS) + 1) : "1");
  bson_t *body = doc_of_int32(a, "shardletConfigure", 1);
  BSON_APPEND_BOOL(body, "shardAll", options_has(o, "shardAll"));
  append_rules(body, &line->rules);
  BSON_APPEND_BOOL(body, "record", options_imply_recording(line));
  append_list(body, "reject", rejected);
  BSON_APPEND_BOOL(body, "strict", options_has(o, "strict"));
  BSON_APPEND_INT64(body, "seed", options_int(o, "seed", 1));
  append_list(body, "chaos", faults);
  (void)setenv(CHAOS_VARIABLE, joined_strings(a, body, "chaos", SIZE_MAX), 1);
  BSON_APPEND_ARRAY(body, "testFiles", test_files.bson);
  if (!topology_is_plain(o) && !append_replica_set(line, body, err)) return false;
  *command = configure_command_with(a, body, baseline, SURVEY_OFF);
  return true;
}
