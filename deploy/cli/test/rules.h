// Parses shard key rules, each of which gives a shard key to the namespaces that match a pattern.
#ifndef SHARDLET_LAUNCHER_RULES_H
#define SHARDLET_LAUNCHER_RULES_H

#include "common/base/yaml_text.h"

struct shard_rule {
  const char *pattern; // "shop.*"
  const bson_t *key;   // NULL leaves the collections unsharded
  size_t line;         // where the rule begins in its file, counting from 0
};

struct shard_rules {      // all zero when empty
  struct shard_rule *all; // the first rule that matches applies
  size_t n, cap;
  // The index of the first rule of the source that is being read. A pattern may occur only once in a source. If an
  // earlier source has the pattern, the later rule is ignored.
  size_t source_start;
  bool allows_alternatives; // keeps every rule of a pattern, because `shardlet plan` compares them
};

// Adds a rule of the form `shop.orders={customerId: 1}`. Errors are BadValue and start with `place`.
[[nodiscard]] bool rules_add_text(struct arena *a, struct shard_rules *rules, const char *text, const char *place,
                                  struct error *err);
// Adds the rules of a mapping from patterns to keys, of a string in the form above, or of a list of either.
[[nodiscard]] bool rules_add_yaml(struct shard_rules *rules, const struct yaml_text *y, const yaml_node_t *node,
                                  struct error *err);
// Adds a rule without a key, as an exception to the first rule that covers its pattern, or else as the last rule.
[[nodiscard]] bool rules_add_unsharded(struct arena *a, struct shard_rules *rules, const char *pattern,
                                       const char *place, struct error *err);
bool rules_have_key(const struct shard_rules *rules);
bool rules_pattern_is_valid(const char *pattern);
// Returns whether an option of a configuration file holds rules.
bool rules_option_is(const char *name);

#endif
