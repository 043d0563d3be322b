// A key is read with the YAML parser, which accepts both JSON and the notation of mongosh.
#include "deploy/cli/test/rules.h"

#include <string.h>

#include "common/sharding/shard_key.h"
#include "common/workload/key_traits.h"

bool rules_option_is(const char *name) {
  return !strcmp(name, "shardKeys") || !strcmp(name, "shardKey");
}

// Returns the first `len` bytes of `s` without the characters of `unwanted` at either end.
static const char *trimmed(struct arena *a, const char *s, size_t len, const char *unwanted) {
  while (len && strchr(unwanted, *s)) s++, len--;
  while (len && strchr(unwanted, s[len - 1])) len--;
  return arena_strndup(a, s, len);
}

static const char *pattern_problem(const char *pattern) {
  size_t db_len = strcspn(pattern, ".");
  if (!bson_utf8_validate(pattern, strlen(pattern), false)) return "it is not valid UTF-8";
  if (pattern[db_len] ? !db_len || !pattern[db_len + 1] : !strchr(pattern, '*'))
    return "write DATABASE.COLLECTION, for example shop.orders, shop.* or *.orders";
  if (strstr(pattern, "${")) return "variables are not replaced. For any database, write a pattern such as *.orders";
  if (strcspn(pattern, "/\\ \"$") < db_len) return "a database name cannot contain a space or any of / \\ \" $";
  if (strchr(pattern, '$')) return "a collection name cannot contain $";
  if (!strncmp(pattern, "admin.", 6) || !strncmp(pattern, "config.", 7) || !strncmp(pattern, "local.", 6))
    return "collections in the admin, config and local databases cannot be sharded";
  return NULL;
}

bool rules_pattern_is_valid(const char *pattern) {
  return !pattern_problem(pattern);
}

// Word processors insert these characters, and YAML would silently keep them as part of an unquoted name.
static bool is_plain_with_typography(const yaml_node_t *node, const char *name) {
  static const char *const marks[] = {"\u00a0", "\u2018", "\u2019", "\u201c", "\u201d"};
  for (size_t i = 0; node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE && i < sizeof marks / sizeof *marks; i++) {
    if (strstr(name, marks[i])) return true;
  }
  return false;
}

[[nodiscard]] static bool add_key_field(const struct yaml_text *y, const yaml_node_pair_t *pair, bson_t *key,
                                        struct error *err) {
  const yaml_node_t *name_node = yaml_text_node(y, pair->key);
  const char *name = yaml_text_scalar(name_node), *value = yaml_text_scalar(yaml_text_node(y, pair->value));
  const char *place = yaml_text_place(y, name_node), *colon = name ? strrchr(name, ':') : NULL;
  if (!name) return error_set(err, ERR_BadValue, "%s: a field name of a shard key must be a string.", place);
  if (is_plain_with_typography(name_node, name))
    return error_set(err, ERR_BadValue,
                     "%s: the field name '%s' contains a typographic quote or a no-break space. Replace it, or put the "
                     "name in straight quotes.",
                     place, name);
  if (colon && value && !*value) { // YAML reads {a:1} as the name "a:1" without a value
    value = trimmed(y->arena, colon + 1, strlen(colon + 1), " \"'");
    name = trimmed(y->arena, name, (size_t)(colon - name), " ");
  }
  if (value && (!strcmp(value, "1") || !strcmp(value, "1.0"))) return BSON_APPEND_INT32(key, name, 1);
  if (value && !strcmp(value, "hashed")) return BSON_APPEND_UTF8(key, name, value);
  return error_set(err, ERR_BadValue, "%s: the shard key field '%s' must have the value 1 or \"hashed\"%s.", place,
                   name, value && *value ? arena_printf(y->arena, ", not '%s'", value) : "");
}

[[nodiscard]] static bool read_key(const struct yaml_text *y, const yaml_node_t *node, bson_t *key, struct error *err) {
  struct shard_key parsed;
  struct error why;
  const char *place = node ? yaml_text_place(y, node) : y->name;
  if (!node || node->type != YAML_MAPPING_NODE)
    return error_set(err, ERR_BadValue,
                     "%s: expected a shard key such as {customerId: 1} or {_id: \"hashed\"}, or false for no key.",
                     place);
  for (const yaml_node_pair_t *p = node->data.mapping.pairs.start; p < node->data.mapping.pairs.top; p++) {
    if (!add_key_field(y, p, key, err)) return false;
  }
  return shard_key_parse(y->arena, key, &parsed, &why) || error_set(err, ERR_BadValue, "%s: %s", place, why.message);
}

[[nodiscard]] static bool add_rule(struct shard_rules *rules, const char *pattern, const char *place,
                                   const struct yaml_text *y, const yaml_node_t *key_node, struct error *err) {
  const char *problem = pattern_problem(pattern);
  bson_t *key = arena_bson(y->arena);
  if (problem) return error_set(err, ERR_BadValue, "%s: '%s' is not a valid pattern: %s.", place, pattern, problem);
  const char *word = key_node ? yaml_text_scalar(key_node) : NULL;
  if (word && !strcasecmp(word, "false"))
    key = NULL;
  else if (!read_key(y, key_node, key, err))
    return false;
  for (size_t i = 0; !rules->allows_alternatives && i < rules->n; i++) {
    if (strcmp(rules->all[i].pattern, pattern) != 0) continue;
    return i < rules->source_start ||
           error_set(err, ERR_BadValue, "%s: the pattern '%s' already has a shard key.", place, pattern);
  }
  ARENA_PUSH(y->arena, rules->all, rules->n, rules->cap, (struct shard_rule){arena_strdup(y->arena, pattern), key});
  return true;
}

bool rules_add_text(struct arena *a, struct shard_rules *rules, const char *text, const char *place,
                    struct error *err) {
  struct yaml_text y = {.arena = a, .name = arena_printf(a, "%s '%s'", place, text)};
  const char *equals = strchr(text, '=');
  while (equals && equals[1 + strspn(equals + 1, " ")] != '{') equals = strchr(equals + 1, '=');
  if (!equals)
    return error_set(err, ERR_BadValue, "%s: expected PATTERN=KEY, for example 'shop.orders={customerId: 1}'.", y.name);
  return yaml_text_parse(&y, equals + 1, strlen(equals + 1), err) &&
         add_rule(rules, trimmed(a, text, (size_t)(equals - text), " "), y.name, &y, y.root, err);
}

bool rules_add_unsharded(struct arena *a, struct shard_rules *rules, const char *pattern, const char *place,
                         struct error *err) {
  const char *problem = pattern_problem(pattern);
  size_t at = 0;
  if (problem) return error_set(err, ERR_BadValue, "%s: '%s' is not a valid pattern: %s.", place, pattern, problem);
  while (at < rules->n && !namespace_matches(rules->all[at].pattern, pattern)) at++;
  rules->all = arena_grow(a, rules->all, rules->n, &rules->cap, sizeof *rules->all);
  memmove(rules->all + at + 1, rules->all + at, (rules->n++ - at) * sizeof *rules->all);
  rules->all[at] = (struct shard_rule){pattern, NULL};
  return true;
}

bool rules_have_key(const struct shard_rules *rules) {
  for (size_t i = 0; i < rules->n; i++) {
    if (rules->all[i].key) return true;
  }
  return false;
}

// The rule at `index` does not exist if an earlier source has overridden it.
static void set_line(struct shard_rules *rules, size_t index, const yaml_node_t *node) {
  if (index < rules->n) rules->all[index].line = node->start_mark.line;
}

[[nodiscard]] static bool add_mapping_or_string(struct shard_rules *rules, const struct yaml_text *y,
                                                const yaml_node_t *node, struct error *err) {
  const char *text = yaml_text_scalar(node), *place = yaml_text_place(y, node);
  size_t n = rules->n;
  if (text) {
    if (!rules_add_text(y->arena, rules, text, arena_printf(y->arena, "%s: the rule", place), err)) return false;
    set_line(rules, n, node);
    return true;
  }
  if (node->type != YAML_MAPPING_NODE)
    return error_set(err, ERR_BadValue, "%s: expected a rule such as shop.orders: {customerId: 1}.", place);
  for (const yaml_node_pair_t *p = node->data.mapping.pairs.start; p < node->data.mapping.pairs.top; p++) {
    const yaml_node_t *pattern = yaml_text_node(y, p->key);
    place = yaml_text_place(y, pattern);
    if (!yaml_text_scalar(pattern)) return error_set(err, ERR_BadValue, "%s: a pattern must be a string.", place);
    if (is_plain_with_typography(pattern, yaml_text_scalar(pattern)))
      return error_set(err, ERR_BadValue,
                       "%s: the pattern contains a typographic quote or a no-break space. Replace it, or put the "
                       "pattern in straight quotes.",
                       place);
    if (!add_rule(rules, yaml_text_scalar(pattern), place, y, yaml_text_node(y, p->value), err)) return false;
    set_line(rules, n, pattern);
    n = rules->n;
  }
  return true;
}

bool rules_add_yaml(struct shard_rules *rules, const struct yaml_text *y, const yaml_node_t *node, struct error *err) {
  if (yaml_text_is_null(node)) return true;
  if (node->type != YAML_SEQUENCE_NODE) return add_mapping_or_string(rules, y, node, err);
  for (const yaml_node_item_t *i = node->data.sequence.items.start; i < node->data.sequence.items.top; i++) {
    if (!add_mapping_or_string(rules, y, yaml_text_node(y, *i), err)) return false;
  }
  return true;
}
