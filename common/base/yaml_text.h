// Reads YAML with libyaml, and names the line of a node for error messages. All errors are BadValue.
#ifndef SHARDLET_BASE_YAML_TEXT_H
#define SHARDLET_BASE_YAML_TEXT_H

#include <yaml.h>

#include "common/base/text_file.h"

struct yaml_text {
  struct arena *arena; // owns the document
  const char *name;    // the file's name, or the option that supplied the text
  bool is_file;        // only a file's lines are numbered in messages
  bool has_sections;   // a key may be repeated if its values are mappings, as in MongoDB's files
  yaml_document_t *document;
  const yaml_node_t *root; // NULL if the text has no content
};

// Decodes the bytes as text_from_bytes() does, and parses them into y->document and y->root. The caller sets the other
// fields. Rejects a repeated key and a second document.
[[nodiscard]] bool yaml_text_parse(struct yaml_text *y, const char *bytes, size_t len, struct error *err);
const yaml_node_t *yaml_text_node(const struct yaml_text *y, int index);
// Returns "FILE, line N", or the name alone if the text is not a file.
const char *yaml_text_place(const struct yaml_text *y, const yaml_node_t *node);
// Returns the value of a scalar. Returns NULL for a list, a mapping, or a scalar that contains a zero byte.
const char *yaml_text_scalar(const yaml_node_t *node);
bool yaml_text_is_null(const yaml_node_t *node); // whether the value is missing, "null" or "~"

#endif
