#include "deploy/cli/test/keys_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/bson/doc.h"
#include "common/workload/key_traits.h"
#include "common/workload/names.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/test/yaml_comments.h"
#include "deploy/cli/text.h"

static const char introduction[] = "# Shard keys for 'shardlet test --config FILE'. The first matching rule applies.\n"
                                   "# Add 'shardAll: true' to shard all other collections by {_id: \"hashed\"}.\n";

// Ends each comment that this file writes, so that the next update can tell it from the user's comments and replace it.
static const char own_mark[] = " (from --saveKeys)";

// The user's comments on a rule. They move with it, because an update can change the order of the rules.
struct rule_comments {
  struct buf above, beside;
};

// An existing file, split around its rules.
struct existing {
  const char *text;
  size_t rules_start, rules_end; // in bytes
  struct shard_rules rules;
  struct map *comments; // struct rule_comments by pattern; those that belong to no rule have the empty pattern
};

// Returns the offset at which a line starts, counting from 0.
static size_t offset_of_line(const char *text, size_t line) {
  const char *at = text;
  for (; line && *at; line--) at += strcspn(at, "\n") + (strchr(at, '\n') != NULL);
  return (size_t)(at - text);
}

// Returns the offset after the last line before `end` that is neither blank nor a comment.
static size_t before_comments(const char *text, size_t end) {
  while (end) {
    size_t start = end - 1;
    while (start && text[start - 1] != '\n') start--;
    if (!strchr("#\r\n", text[start + strspn(text + start, " \t")])) break;
    end = start;
  }
  return end;
}

[[nodiscard]] static bool cannot_update(const struct output_file *file, const char *why, struct error *err) {
  return error_set(err, ERR_BadValue, "--saveKeys: cannot update %s, because %s. Choose another file.", file->shown,
                   why);
}

static void free_comments(void *comments) {
  buf_free(&((struct rule_comments *)comments)->above);
  buf_free(&((struct rule_comments *)comments)->beside);
}

static struct rule_comments *comments_of(struct arena *a, const struct existing *e, const char *pattern) {
  struct rule_comments *comments = map_gets(e->comments, pattern);
  if (comments) return comments;
  comments = arena_zalloc(a, sizeof *comments);
  arena_on_free(a, free_comments, comments);
  (void)map_puts(e->comments, pattern, comments);
  return comments;
}

static bool is_own(const struct yaml_comment *c) {
  size_t len = strlen(c->text);
  return c->is_alone && len >= strlen(own_mark) && !strcmp(c->text + len - strlen(own_mark), own_mark);
}

// A comment belongs to the last rule that begins on or before its line, as yaml_comments.h defines that.
static void collect_comments(const struct yaml_text *y, struct existing *e) {
  size_t next = 0;
  for (const struct yaml_comment *c = yaml_comments_find(y, e->text, e->rules_start, e->rules_end); c->text; c++) {
    while (next < e->rules.n && e->rules.all[next].line <= c->line) next++;
    struct rule_comments *comments = comments_of(y->arena, e, next ? e->rules.all[next - 1].pattern : "");
    if (!c->is_alone)
      buf_printf(&comments->beside, "  %s", c->text);
    else if (!is_own(c))
      buf_printf(&comments->above, "  %s\n", c->text);
  }
}

[[nodiscard]] static bool find_rules(const struct output_file *file, const struct yaml_text *y, struct existing *e,
                                     struct error *err) {
  const yaml_node_t *root = y->root;
  bool found = false;
  if (root->type != YAML_MAPPING_NODE || root->data.mapping.style == YAML_FLOW_MAPPING_STYLE || root->start_mark.column)
    return cannot_update(file, "it does not have one option on each line", err);
  if (!y->document->end_implicit) return cannot_update(file, "it ends with the marker '...'", err);
  for (const yaml_node_pair_t *p = root->data.mapping.pairs.start; p < root->data.mapping.pairs.top; p++) {
    const yaml_node_t *key = yaml_text_node(y, p->key);
    if (!yaml_text_scalar(key) || !rules_option_is(yaml_text_scalar(key))) continue;
    if (found) return cannot_update(file, "it has rules in two places", err);
    if (!rules_add_yaml(&e->rules, y, yaml_text_node(y, p->value), err)) return false;
    found = true;
    if (p + 1 < root->data.mapping.pairs.top)
      e->rules_end = offset_of_line(e->text, yaml_text_node(y, p[1].key)->start_mark.line);
    e->rules_start = offset_of_line(e->text, key->start_mark.line);
    e->rules_end = before_comments(e->text, e->rules_end);
  }
  collect_comments(y, e);
  return true;
}

static bool has_lone_carriage_return(const char *text) {
  for (const char *c = text; (c = strchr(c, '\r')); c++) {
    if (c[1] != '\n') return true;
  }
  return false;
}

[[nodiscard]] static bool read_existing(struct arena *a, const struct output_file *file, struct existing *e,
                                        struct error *err) {
  struct yaml_text y = {.arena = a, .name = arena_printf(a, "--saveKeys: %s", file->shown), .is_file = true};
  struct stat about;
  size_t len = 0;
  *e = (struct existing){.text = "", .comments = map_in_arena(a)};
  if (stat(file->path, &about) != 0 || !S_ISREG(about.st_mode)) return true;
  e->text = file_contents(a, file->path, &len);
  if (!e->text) return error_set(err, ERR_BadValue, "--saveKeys: cannot read %s: %s.", file->shown, strerror(errno));
  if (strlen(e->text) != len) return cannot_update(file, "it is not UTF-8 text", err);
  if (has_lone_carriage_return(e->text)) return cannot_update(file, "its lines do not end with a line feed", err);
  e->rules_start = e->rules_end = len;
  return yaml_text_parse(&y, e->text, len, err) && (!y.root || find_rules(file, &y, e, err));
}

// Every name is quoted, so that YAML cannot read it as a number, an alias or a comment.
static void add_rule(struct buf *out, const struct shard_rule *rule, struct rule_comments *comments) {
  enum { MAX_SIMPLE_KEY = 1000 }; // YAML requires "? " before a longer name
  __attribute__((cleanup(buf_cleanup))) struct buf name = {0};
  text_add_quoted(&name, rule->pattern);
  buf_printf(out, "%s", buf_str(&comments->above));
  buf_printf(out, name.len > MAX_SIMPLE_KEY ? "  ? %s\n  : " : "  %s: ", buf_str(&name));
  if (!rule->key) {
    buf_printf(out, "false%s\n", buf_str(&comments->beside));
    return;
  }
  buf_printf(out, "{");
  bson_iter_t it = doc_iter(rule->key);
  for (const char *separator = ""; bson_iter_next(&it); separator = ", ") {
    buf_clear(&name);
    text_add_quoted(&name, bson_iter_key(&it));
    buf_printf(out, "%s%s%s: %s", separator, name.len > MAX_SIMPLE_KEY ? "? " : "", buf_str(&name),
               BSON_ITER_HOLDS_UTF8(&it) ? "\"hashed\"" : "1");
  }
  buf_printf(out, "}%s\n", buf_str(&comments->beside));
}

static bool is_exact(const struct shard_rule *rule) {
  return !strchr(rule->pattern, '*');
}

// A longer pattern comes first, because *.files also matches the collections of *.fs.files.
static int specific_first(const void *left, const void *right) {
  const struct shard_rule *x = left, *y = right;
  if (is_exact(x) != is_exact(y)) return is_exact(x) ? -1 : 1;
  if (!is_exact(x) && strlen(x->pattern) != strlen(y->pattern)) return strlen(x->pattern) > strlen(y->pattern) ? -1 : 1;
  return strcmp(x->pattern, y->pattern);
}

static const struct shard_rule *first_match(const struct shard_rule *rules, size_t n, const char *pattern) {
  for (const struct shard_rule *rule = rules; rule < rules + n; rule++) {
    if (namespace_matches(rule->pattern, pattern)) return rule;
  }
  return NULL;
}

// Returns whether a rule for generated names would also apply to another collection, as jobs_* does to jobs_archive.
static bool is_captured(const struct shard_rule *rules, size_t n, const char *pattern) {
  for (const struct shard_rule *rule = rules; rule < rules + n; rule++) {
    if (strchr(namespace_collection(rule->pattern), '*') && namespace_matches(rule->pattern, pattern)) return true;
  }
  return false;
}

static bool is_excluded(const struct shard_rules *rules, const char *pattern) {
  for (const struct shard_rule *rule = rules->all; rule < rules->all + rules->n; rule++) {
    if (!strcmp(rule->pattern, pattern)) return !rule->key;
  }
  return false;
}

// The new rules name single collections, so they come before the existing patterns.
static void add_rules(struct arena *a, struct buf *out, const struct collection_summary *collections, size_t n,
                      const struct existing *e) {
  const struct shard_rules *existing = &e->rules;
  struct rule_comments *general = comments_of(a, e, "");
  struct shard_rule *rules = arena_zalloc(a, (n + existing->n) * sizeof *rules);
  struct map *written = map_in_arena(a);
  size_t n_rules = 0;
  buf_printf(out, "shardKeys:%s\n%s", buf_str(&general->beside), buf_str(&general->above));
  for (const struct collection_summary *c = collections; c < collections + n; c++) {
    const char *pattern = c->pattern ? c->pattern : c->ns;
    if (c->evidence)
      buf_printf(out, "  # %s%s\n", text_plain(a, arena_printf(a, "%s: %s", pattern, c->evidence)), own_mark);
    // A run without --config has not seen the user's decision to leave a collection unsharded.
    if (c->best_key && is_excluded(existing, pattern)) {
      buf_printf(out, "  # %s: delete your rule 'false' to save its key%s\n", text_plain(a, pattern), own_mark);
      continue;
    }
    if ((c->best_key || c->keep_unsharded) && rules_pattern_is_valid(pattern) && !map_puts(written, pattern, written))
      rules[n_rules++] = (struct shard_rule){pattern, c->best_key};
  }
  for (size_t i = 0, advised = n_rules; i < n; i++) {
    const char *pattern = collections[i].pattern ? collections[i].pattern : collections[i].ns;
    if (!is_captured(rules, advised, pattern) || !rules_pattern_is_valid(pattern) ||
        map_puts(written, pattern, written))
      continue;
    const struct shard_rule *current = first_match(existing->all, existing->n, pattern);
    rules[n_rules++] = (struct shard_rule){pattern, current ? current->key : NULL};
  }
  for (size_t i = 0; i < existing->n && is_exact(&existing->all[i]); i++) {
    if (!map_puts(written, existing->all[i].pattern, written)) rules[n_rules++] = existing->all[i];
  }
  qsort(rules, n_rules, sizeof *rules, specific_first);
  for (size_t i = 0; i < existing->n; i++) {
    if (!map_gets(written, existing->all[i].pattern)) rules[n_rules++] = existing->all[i];
  }
  for (size_t i = 0; i < n_rules; i++) add_rule(out, &rules[i], comments_of(a, e, rules[i].pattern));
  if (!n_rules) buf_printf(out, "  {}\n");
}

// Ends all lines of `contents` with CRLF if the user's `text` has such a line.
static void match_line_ends(struct arena *a, const char *text, struct buf *contents) {
  if (!strchr(text, '\r')) return;
  const char *mixed = arena_strdup(a, buf_str(contents));
  buf_clear(contents);
  for (const char *c = mixed; *c; c++) {
    if (*c == '\n') buf_add_byte(contents, '\r');
    if (*c != '\r') buf_add_byte(contents, (uint8_t)*c);
  }
}

bool keys_file_format(struct arena *a, const struct output_file *file, const struct collection_summary *collections,
                      size_t n, struct buf *out, struct error *err) {
  struct existing e;
  if (!read_existing(a, file, &e, err)) return false;
  if (!*e.text) buf_printf(out, "%s", introduction);
  buf_add(out, e.text, e.rules_start);
  if (e.rules_start && e.text[e.rules_start - 1] != '\n') buf_add_byte(out, '\n');
  add_rules(a, out, collections, n, &e);
  buf_printf(out, "%s", e.text + e.rules_end);
  match_line_ends(a, e.text, out);
  return true;
}

bool keys_file_set_shards(struct arena *a, const struct output_file *file, size_t shards, bool replaces,
                          struct buf *contents, struct error *err) {
  struct yaml_text y = {.arena = a, .name = arena_printf(a, "--saveKeys: %s", file->shown), .is_file = true};
  const char *text = arena_strdup(a, buf_str(contents));
  size_t start = contents->len, end = start;
  if (!yaml_text_parse(&y, text, contents->len, err)) return false;
  for (const yaml_node_pair_t *p = y.root->data.mapping.pairs.start; p < y.root->data.mapping.pairs.top; p++) {
    const yaml_node_t *key = yaml_text_node(&y, p->key);
    if (!yaml_text_scalar(key) || strcmp(yaml_text_scalar(key), "shards") != 0) continue;
    if (!replaces) return true;
    if (p + 1 < y.root->data.mapping.pairs.top)
      end = offset_of_line(text, yaml_text_node(&y, p[1].key)->start_mark.line);
    start = offset_of_line(text, key->start_mark.line);
    end = before_comments(text, end);
    break;
  }
  contents->len = start;
  if (start && text[start - 1] != '\n') buf_add_byte(contents, '\n');
  buf_printf(contents, "shards: %zu", shards);
  for (const struct yaml_comment *c = yaml_comments_find(&y, text, start, end); c->text; c++)
    buf_printf(contents, "  %s", c->text);
  buf_printf(contents, "\n%s", text + end);
  match_line_ends(a, text, contents);
  return true;
}
