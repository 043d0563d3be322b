#include "common/base/yaml_text.h"

#include <string.h>

#include "common/base/map.h"

static const char *place_of_line(const struct yaml_text *y, size_t line) {
  return y->is_file ? arena_printf(y->arena, "%s, line %zu", y->name, line + 1) : y->name;
}

// libyaml's messages describe its own state, so this names the mistakes that commonly cause them.
static const char *likely_cause(const char *problem, const char *context, const char *text, size_t len) {
  if (strstr(context, "alias") || strstr(problem, "alias")) return " Put a pattern that starts with * in quotes.";
  if (memmem(text, len, "```", 3)) return " Remove the Markdown code fence (```).";
  if (memmem(text, len, "\xc2\xa0", 2)) return " Replace the no-break spaces (U+00A0) with ordinary spaces.";
  return memchr(text, '\t', len) ? " YAML must be indented with spaces, not tabs." : "";
}

[[nodiscard]] static bool syntax_error(const struct yaml_text *y, const yaml_parser_t *p, const char *text, size_t len,
                                       struct error *err) {
  const char *problem = p->problem ? p->problem : "invalid YAML";
  if (p->error == YAML_READER_ERROR) {
    size_t line = 0;
    for (size_t i = 0; i < p->problem_offset && i < len; i++) line += text[i] == '\n';
    return error_set(err, ERR_BadValue, "%s: %s.", place_of_line(y, line), problem);
  }
  const char *context = p->context ? arena_printf(y->arena, " %s", p->context) : "";
  if (p->context && y->is_file && p->context_mark.line != p->problem_mark.line)
    context = arena_printf(y->arena, "%s that starts on line %zu", context, p->context_mark.line + 1);
  return error_set(err, ERR_BadValue, "%s: %s%s.%s", place_of_line(y, p->problem_mark.line), problem, context,
                   likely_cause(problem, context, text, len));
}

static void delete_document(void *document) {
  yaml_document_delete(document);
}

static bool load(const struct yaml_text *y, yaml_parser_t *parser, yaml_document_t **document,
                 const yaml_node_t **root) {
  *document = arena_zalloc(y->arena, sizeof **document);
  if (!yaml_parser_load(parser, *document)) return false;
  arena_on_free(y->arena, delete_document, *document);
  *root = yaml_document_get_root_node(*document);
  if (*root && yaml_text_is_null(*root)) *root = NULL;
  return true;
}

[[nodiscard]] static bool check_keys(const struct yaml_text *y, const yaml_node_t *mapping, struct error *err) {
  struct map *values = map_new();
  bool ok = true;
  for (const yaml_node_pair_t *p = mapping->data.mapping.pairs.start; ok && p < mapping->data.mapping.pairs.top; p++) {
    const yaml_node_t *key = yaml_text_node(y, p->key), *value = yaml_text_node(y, p->value);
    const char *name = yaml_text_scalar(key);
    const yaml_node_t *earlier = name ? map_puts(values, name, (void *)value) : NULL;
    ok = !earlier || (y->has_sections && earlier->type == YAML_MAPPING_NODE && value->type == YAML_MAPPING_NODE) ||
         error_set(err, ERR_BadValue, "%s: the key %s appears twice.", yaml_text_place(y, key), name);
  }
  map_free(values, NULL);
  return ok;
}

// A # in a value starts no comment, so an invalid byte after it has been let through.
[[nodiscard]] static bool check_nodes(const struct yaml_text *y, struct error *err) {
  for (const yaml_node_t *node = y->document->nodes.start; node < y->document->nodes.top; node++) {
    if (node->type == YAML_MAPPING_NODE && !check_keys(y, node, err)) return false;
    if (yaml_text_scalar(node) && strstr(yaml_text_scalar(node), TEXT_INVALID))
      return error_set(err, ERR_BadValue, "%s " TEXT_INVALID_REASON ".", yaml_text_place(y, node));
  }
  return true;
}

// YAML and MongoDB allow tabs on a line that is blank or has only a comment, but libyaml takes them for indentation.
static void replace_insignificant_tabs(char *text) {
  for (char *line = text; *line; line = strchrnul(line, '\n'), line += *line != 0) {
    size_t blanks = strspn(line, " \t");
    if (strchr("#\n", line[blanks])) memset(line, ' ', blanks);
  }
}

bool yaml_text_parse(struct yaml_text *y, const char *bytes, size_t len, struct error *err) {
  char *text = text_from_bytes(y->arena, y->name, bytes, len, TEXT_SETTINGS, err);
  if (!text) return false;
  replace_insignificant_tabs(text);
  len = strlen(text);
  __attribute__((cleanup(yaml_parser_delete))) yaml_parser_t parser;
  yaml_document_t *second;
  const yaml_node_t *second_root;
  if (!yaml_parser_initialize(&parser)) return error_set(err, ERR_ExceededMemoryLimit, "Out of memory");
  yaml_parser_set_input_string(&parser, (const unsigned char *)text, len);
  if (!load(y, &parser, &y->document, &y->root) || !load(y, &parser, &second, &second_root))
    return syntax_error(y, &parser, text, len, err);
  if (!second_root) return check_nodes(y, err);
  return error_set(err, ERR_BadValue, "%s: a second YAML document starts here. Remove the --- line.",
                   yaml_text_place(y, second_root));
}

const yaml_node_t *yaml_text_node(const struct yaml_text *y, int index) {
  return yaml_document_get_node(y->document, index);
}

const char *yaml_text_place(const struct yaml_text *y, const yaml_node_t *node) {
  return place_of_line(y, node->start_mark.line);
}

const char *yaml_text_scalar(const yaml_node_t *node) {
  if (node->type != YAML_SCALAR_NODE) return NULL;
  const char *value = (const char *)node->data.scalar.value;
  return strlen(value) == node->data.scalar.length ? value : NULL;
}

bool yaml_text_is_null(const yaml_node_t *node) {
  const char *value = yaml_text_scalar(node);
  return value && node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
         (!*value || !strcmp(value, "~") || !strcasecmp(value, "null"));
}
