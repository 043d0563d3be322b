#include "common/service/parameters/log_parameters.h"

#include <ctype.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/log_levels.h"
#include "common/bson/doc.h"

static const char LEVEL[] = "logLevel", COMPONENTS[] = "logComponentVerbosity";

bool log_parameter_is(const char *name) {
  return !strcmp(name, LEVEL) || !strcmp(name, COMPONENTS);
}

static void append_component(bson_t *to, const char *field, int component) {
  bson_t *doc = DOC_BEGIN(to, field);
  BSON_APPEND_INT32(doc, "verbosity", log_level(component));
  for (int i = component + 1; i < LOG_COMPONENTS; i++)
    if (log_components[i].parent == component) append_component(doc, log_components[i].name, i);
  bson_append_document_end(to, doc);
}

void log_parameter_append(bson_t *to, const char *field, const char *name) {
  if (!strcmp(name, LEVEL))
    BSON_APPEND_INT32(to, field, log_level(0));
  else
    append_component(to, field, 0);
}

static int find_component(int parent, const char *name) {
  int i = parent + 1;
  while (i < LOG_COMPONENTS && (log_components[i].parent != parent || strcmp(log_components[i].name, name) != 0)) i++;
  return i;
}

// Parses a document such as {verbosity: 1, sharding: {migration: {verbosity: 2}}, command: 1}. Sets the entry in
// `levels` of each component that it mentions.
[[nodiscard]] static bool read_levels(bson_iter_t *it, int component, int levels[LOG_COMPONENTS], struct error *err) {
  while (bson_iter_next(it)) {
    const char *name = bson_iter_key(it);
    bool own = !strcmp(name, "verbosity");
    int i = own ? component : find_component(component, name);
    bson_iter_t part;
    if (i == LOG_COMPONENTS)
      return error_set(err, ERR_BadValue, "Invalid component name %s.%s", log_components[component].name, name);
    if (iter_is_number(it)) {
      int64_t level = iter_i64(it);
      levels[i] = level < 0 ? LOG_LEVEL_INHERITED : level > LOG_LEVEL_MOST ? LOG_LEVEL_MOST : (int)level;
    } else if (own || !BSON_ITER_HOLDS_DOCUMENT(it) || !bson_iter_recurse(it, &part)) {
      return error_set(err, ERR_BadValue, "Expected a number for the verbosity of %s", log_components[i].name);
    } else if (!read_levels(&part, i, levels, err)) {
      return false;
    }
  }
  return true;
}

bool log_parameter_set(const char *name, const bson_value_t *v, struct error *err) {
  int levels[LOG_COMPONENTS];
  bson_iter_t it;
  int64_t level;
  if (!strcmp(name, LEVEL)) {
    if (!value_is_number(v) || !value_is_integral(v, &level) || level < 0)
      return error_set(err, ERR_BadValue, "Invalid value for logLevel: it is a whole number from 0 on");
    log_set_level(0, level > LOG_LEVEL_MOST ? LOG_LEVEL_MOST : (int)level);
    return true;
  }
  if (v->value_type != BSON_TYPE_DOCUMENT)
    return error_set(err, ERR_TypeMismatch, "log component verbosity is not a BSON object: %s", COMPONENTS);
  for (int i = 0; i < LOG_COMPONENTS; i++) levels[i] = log_level(i);
  const bson_t *doc = VALUE_DOC(v);
  if (!bson_iter_init(&it, doc) || !read_levels(&it, 0, levels, err)) return false;
  for (int i = 0; i < LOG_COMPONENTS; i++) log_set_level(i, levels[i]);
  return true;
}

bool log_components_set_text(const char *text, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf json = {0};
  // The only strings in such a document are field names, which consist of letters.
  bool in_name = false;
  for (const char *c = text; *c; c++) {
    bool letter = isalpha((unsigned char)*c);
    if (letter != in_name) buf_add_byte(&json, '"');
    in_name = letter;
    if (*c != '"' && *c != '\'') buf_add_byte(&json, (uint8_t)*c);
  }
  bson_t *doc = json.len ? bson_new_from_json(json.data, (ssize_t)json.len, NULL) : NULL;
  if (!doc)
    return error_set(err, ERR_BadValue, "%s must be a document such as {command: 1}, not '%s'", COMPONENTS, text);
  bson_value_t v = value_doc(doc);
  bool ok = log_parameter_set(COMPONENTS, &v, err);
  bson_destroy(doc);
  return ok;
}
