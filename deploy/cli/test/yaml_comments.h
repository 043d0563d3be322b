// Finds the comments of a YAML file, which libyaml discards, so that a rewritten file can keep them.
#ifndef SHARDLET_LAUNCHER_YAML_COMMENTS_H
#define SHARDLET_LAUNCHER_YAML_COMMENTS_H

#include "common/base/yaml_text.h"

struct yaml_comment {
  const char *text; // from the # to the end of the line
  size_t line;      // that of the next scalar if the comment is alone, and otherwise its own; counting from 0
  bool is_alone;    // nothing else is on its line
};

// Returns the comments that begin between the offsets `start` and `end` of the UTF-8 text that `y` has parsed. The list
// is in y->arena, and its last element has no text.
const struct yaml_comment *yaml_comments_find(const struct yaml_text *y, const char *text, size_t start, size_t end);

#endif
