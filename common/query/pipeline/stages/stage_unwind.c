// $unwind: a document for each element of an array.
#include <string.h>

#include "common/bson/elements.h"
#include "common/bson/path.h"
#include "common/query/path_value.h"
#include "common/query/pipeline/pipeline_internal.h"

struct unwind {
  const char *path, *index_path; // index_path NULL: not wanted
  bool preserve;                 // a document without elements is given once
  // The document being unwound, which stays until the next one is pulled.
  const bson_t *doc;
  uint32_t around[DOC_MAX_DEPTH]; // where the documents begin that the array lies in
  size_t depth;
  uint32_t type_at, value_at; // where the array's field does, and its value
  struct elements at;
  int64_t index;
  bool more;       // `at` stands on an element
  struct buf made; // the document of the element before
  bson_t view;
};

static void free_unwind(void *arg) {
  struct unwind *u = arg;
  buf_free(&u->made);
}

static bool take_path(struct stage_parser *p, struct unwind *u, const bson_value_t *v) {
  if (!value_is_string(v)) {
    return error_set(p->err, 28808, "expected a string as the path for $unwind stage, got %s", value_text(p->arena, v));
  }
  const char *path = v->value.v_utf8.str;
  if (path[0] != '$') {
    return error_set(p->err, 28818, "path option to $unwind stage should be prefixed with a '$': %s", path);
  }
  if (path[1] == '$' || !path[1] || path[1] == '.' || path[strlen(path) - 1] == '.' || strstr(path, "..")) {
    return error_set(p->err, 28818, "path option to $unwind stage is not a valid field path: %s", path);
  }
  u->path = path + 1;
  if (string_has_nul(v)) return error_set(p->err, 16419, "field path must not contain embedded null characters");
  return path_fits(u->path, p->err);
}

static bool take_option(struct stage_parser *p, struct unwind *u, const char *key, const bson_value_t *v) {
  if (strcmp(key, "path") == 0) return take_path(p, u, v);
  if (strcmp(key, "preserveNullAndEmptyArrays") == 0) {
    if (v->value_type != BSON_TYPE_BOOL) {
      return error_set(p->err, 28809,
                       "expected a boolean for the preserveNullAndEmptyArrays option to $unwind stage, got %s",
                       value_text(p->arena, v));
    }
    u->preserve = v->value.v_bool;
    return true;
  }
  if (strcmp(key, "includeArrayIndex") == 0) {
    if (!value_is_string(v) || v->value.v_utf8.len == 0) {
      return error_set(p->err, 28810,
                       "expected a non-empty string for the includeArrayIndex  option to $unwind stage, got %s",
                       value_text(p->arena, v));
    }
    u->index_path = v->value.v_utf8.str;
    if (!path_value_check(v, p->err) || !path_fits(u->index_path, p->err)) return false;
    return u->index_path[0] != '$' ||
           error_set(p->err, 28822, "includeArrayIndex option to $unwind stage should not be prefixed with a '$': %s",
                     u->index_path);
  }
  return error_set(p->err, 28811, "unrecognized option to $unwind stage: %s", key);
}

static bool parse_unwind(struct stage_parser *p, struct stage *s, bool *added) {
  struct unwind *u = arena_zalloc(p->arena, sizeof *u);
  s->state = u;
  arena_on_free(p->arena, free_unwind, u);
  if (value_is_string(&s->spec)) return take_path(p, u, &s->spec);
  if (!value_is_doc(&s->spec)) {
    return error_set(p->err, 15981, "expected either a string or an object as specification for $unwind stage, got %s",
                     value_text(p->arena, &s->spec));
  }
  bson_iter_t it;
  for (value_iter(&s->spec, &it); bson_iter_next(&it);) {
    if (!take_option(p, u, bson_iter_key(&it), bson_iter_value(&it))) return false;
  }
  return u->path || error_set(p->err, 28812, "no path specified to $unwind stage");
}

void append_with(bson_t *out, const uint8_t *data, size_t len, const char *path, const bson_value_t *v) {
  size_t part = strcspn(path, ".");
  bool last = !path[part], found = false;
  bson_iter_t it;
  bson_t inside;
  static const uint8_t empty[] = {5, 0, 0, 0, 0};
  for (bson_iter_init_from_data(&it, data, len); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    const bson_value_t *field = bson_iter_value(&it);
    if (found || strncmp(key, path, part) != 0 || key[part]) {
      doc_append_value(out, key, field);
      continue;
    }
    found = true;
    if (last) {
      if (!value_is_missing(v)) doc_append_value(out, key, v);
      continue;
    }
    bool document = value_is_doc(field);
    bson_append_document_begin(out, key, -1, &inside);
    append_with(&inside, document ? field->value.v_doc.data : empty,
                document ? field->value.v_doc.data_len : sizeof empty, path + part + 1, v);
    bson_append_document_end(out, &inside);
  }
  if (found || value_is_missing(v)) return;
  if (last) {
    doc_append_value(out, path, v);
    return;
  }
  bson_append_document_begin(out, path, (int)part, &inside);
  append_with(&inside, empty, sizeof empty, path + part + 1, v);
  bson_append_document_end(out, &inside);
}

static const bson_t *unwound(struct stage *s, const struct unwind *u, const bson_t *doc, const bson_value_t *v,
                             const bson_value_t *index) {
  if (v) {
    bson_t *out = arena_bson(s->scratch);
    append_with(out, bson_get_data(doc), doc->len, u->path, v);
    doc = out;
  }
  if (!u->index_path) return doc;
  bson_t *numbered = arena_bson(s->scratch);
  append_with(numbered, bson_get_data(doc), doc->len, u->index_path, index);
  return numbered;
}

// The value at the path, which leads through documents only; remembers the way there.
static bson_value_t find_value(struct unwind *u, const bson_t *doc) {
  bson_value_t v = value_doc(doc);
  const uint8_t *data = v.value.v_doc.data;
  u->depth = 0;
  for (const char *at = u->path; value_is_doc(&v); at++) {
    size_t len = (size_t)(strchrnul(at, '.') - at);
    struct elements e = elements_in(v.value.v_doc.data, v.value.v_doc.data_len);
    if (!elements_find(&e, at, len) || !elements_value(&e, &v)) break;
    uint32_t holder = u->around[u->depth++] = (uint32_t)(e.data - data);
    u->type_at = holder + (uint32_t)e.at;
    u->value_at = holder + (uint32_t)e.value;
    at += len;
    if (!*at) return v;
  }
  return value_missing();
}

static void add_to_length(uint8_t *document, uint32_t more) {
  uint32_t len;
  memcpy(&len, document, sizeof len);
  len = BSON_UINT32_TO_LE(BSON_UINT32_FROM_LE(len) + more);
  memcpy(document, &len, sizeof len);
}

// The next element's document: the bytes before the array, the element's, and those behind the array.
static const bson_t *splice_next(struct unwind *u) {
  const uint8_t *array = u->at.data, *value = array + u->at.value;
  uint32_t array_len = (uint32_t)u->at.end + 1, value_len = (uint32_t)(u->at.next - u->at.value);
  if (u->made.len == u->doc->len - array_len + value_len) { // as long as the element before: all else is in its place
    memcpy(u->made.data + u->value_at, value, value_len);
  } else {
    buf_clear(&u->made);
    buf_add(&u->made, array - u->value_at, u->value_at);
    buf_add(&u->made, value, value_len);
    buf_add(&u->made, array + array_len, u->doc->len - u->value_at - array_len);
    for (size_t i = 0; i < u->depth; i++) add_to_length(u->made.data + u->around[i], value_len - array_len);
    doc_view(&u->view, u->made.data, u->made.len);
  }
  u->made.data[u->type_at] = array[u->at.at];
  u->more = elements_next(&u->at);
  return &u->view;
}

static bool next_unwind(struct stage *s, const bson_t **doc, struct error *err) {
  struct unwind *u = s->state;
  bson_value_t null = value_null(), missing = value_missing();
  for (;;) {
    if (u->more) {
      *doc = splice_next(u);
      if (u->index_path) {
        bson_value_t index = value_int64(u->index++);
        arena_reset(s->scratch);
        *doc = unwound(s, u, *doc, NULL, &index);
      }
      return budget_spend(pipeline_budget(s->pipeline), (*doc)->len / 256, err);
    }
    if (!stage_pull(s, doc, err)) return false;
    if (!*doc) return true;
    bson_value_t v = find_value(u, *doc);
    bool none = value_is_nullish(&v);
    if (value_is_array(&v)) {
      u->doc = *doc;
      u->index = 0;
      u->at = elements_in(v.value.v_doc.data, v.value.v_doc.data_len);
      u->more = elements_next(&u->at);
      buf_clear(&u->made);
      if (u->more) continue;
      none = true;
    }
    if (none && !u->preserve) continue;
    // An empty array's field goes; null and missing stay as they are; what is no array is its own only element.
    *doc = unwound(s, u, *doc, value_is_array(&v) ? &missing : NULL, &null);
    return true;
  }
}

bool stage_unwind_of(const struct stage *s, const char **path, const char **index_path, bool *preserve) {
  if (s->type->parse != parse_unwind) return false;
  const struct unwind *u = s->state;
  *path = u->path;
  *index_path = u->index_path;
  *preserve = u->preserve;
  return true;
}

const struct stage_type STAGES_UNWIND[] = {
    {"$unwind", parse_unwind, next_unwind, .on_router = true},
    {NULL},
};
