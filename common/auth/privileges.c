// See privileges.h.
#include "common/auth/privileges.h"

#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"

static const char *const action_names[] = {
#include "common/auth/actions.def"
};
enum { ACTIONS = sizeof action_names / sizeof *action_names, NO_ACTION = ACTIONS, COVERING = 5 };

struct privilege {
  const char *resource;
  bool actions[ACTIONS + 1];
};

struct privileges {
  struct arena *arena;
  struct map *by_resource;
  struct privilege **all;
  size_t n, cap;
  size_t any_action;
};

static size_t action_named(const char *name, size_t len) {
  for (size_t from = 0, to = ACTIONS; from < to;) {
    size_t middle = (from + to) / 2;
    int order = strncmp(action_names[middle], name, len);
    if (!order && strlen(action_names[middle]) == len) return middle;
    if (order < 0)
      from = middle + 1;
    else
      to = middle;
  }
  return NO_ACTION;
}

static size_t next_action(const char **words) {
  size_t len = strcspn(*words, " "), action = action_named(*words, len);
  *words += len + strspn(*words + len, " ");
  return action;
}

static void free_privileges(void *arg) {
  map_free(arg, NULL);
}

struct privileges *privileges_new(struct arena *a) {
  struct privileges *p = arena_alloc(a, sizeof *p);
  *p = (struct privileges){.arena = a, .by_resource = map_new(), .any_action = action_named("anyAction", 9)};
  arena_on_free(a, free_privileges, p->by_resource);
  return p;
}

static struct privilege *privilege_on(struct privileges *p, const char *resource) {
  struct privilege *one = map_gets(p->by_resource, resource);
  if (one) return one;
  one = arena_zalloc(p->arena, sizeof *one);
  one->resource = arena_strdup(p->arena, resource);
  (void)map_puts(p->by_resource, resource, one);
  p->all = arena_grow(p->arena, p->all, p->n, &p->cap, sizeof *p->all);
  return p->all[p->n++] = one;
}

void privileges_grant(struct privileges *p, const char *resource, const char *actions) {
  for (struct privilege *one = privilege_on(p, resource); *actions;) one->actions[next_action(&actions)] = true;
}

void privileges_revoke(struct privileges *p, const struct privileges *those) {
  for (size_t i = 0; i < those->n; i++) {
    struct privilege *one = map_gets(p->by_resource, those->all[i]->resource);
    const bool *gone = those->all[i]->actions;
    if (!one) continue;
    // expand anyAction to all actions, so that single ones can be removed.
    if (one->actions[p->any_action]) memset(one->actions, true, ACTIONS);
    one->actions[p->any_action] = false;
    for (size_t k = 0; k < ACTIONS; k++) one->actions[k] = one->actions[k] && !gone[k] && !gone[p->any_action];
  }
}

const char *privileges_resource(const struct privileges *p, size_t i) {
  return i < p->n ? p->all[i]->resource : NULL;
}

// --- checks ---

bool resource_is_ordinary(const char *resource) {
  return strncmp(strchr(resource, '.'), ".system.", 8) != 0 && strncmp(resource, "local.replset.", 14) != 0;
}

const char *resource_database(struct arena *a, const char *resource) {
  const char *dot = strchr(resource, '.');
  return dot && dot > resource ? arena_strndup(a, resource, (size_t)(dot - resource) + 1) : NULL;
}

// Finds the privileges whose resources include this resource. The unused elements of `out` stay NULL.
static void find_covering(const struct privileges *p, const char *resource, const struct privilege *out[COVERING]) {
  const char *dot = strchr(resource, '.');
  out[0] = map_gets(p->by_resource, resource);
  out[1] = map_gets(p->by_resource, RESOURCE_ANY);
  if (!dot || dot == resource) return;
  if (dot[1]) out[2] = map_gets(p->by_resource, dot);
  if (!resource_is_ordinary(resource)) return;
  out[3] = map_get(p->by_resource, resource, (size_t)(dot - resource) + 1);
  if (strncmp(resource, "config.", 7) != 0 && strncmp(resource, "local.", 6) != 0)
    out[4] = map_gets(p->by_resource, RESOURCE_DATABASES);
}

bool privileges_allow(const struct privileges *p, const char *resource, const char *actions) {
  const struct privilege *covering[COVERING] = {0};
  find_covering(p, resource, covering);
  while (*actions) {
    size_t action = next_action(&actions), i = 0;
    while (i < COVERING && !(covering[i] && (covering[i]->actions[action] || covering[i]->actions[p->any_action]))) i++;
    if (i == COVERING || action == NO_ACTION) return false;
  }
  return true;
}

bool privileges_reach(const struct privileges *p, const char *resource) {
  const struct privilege *covering[COVERING] = {0};
  find_covering(p, resource, covering);
  for (size_t i = 0; i < COVERING; i++)
    if (covering[i]) return true;
  return false;
}

// --- as documents ---

static const char *whole_string(const bson_t *doc, const char *field) {
  bson_value_t v;
  bool is = doc_value(doc, field, &v) && v.value_type == BSON_TYPE_UTF8;
  return is && strlen(v.value.v_utf8.str) == v.value.v_utf8.len ? v.value.v_utf8.str : NULL;
}

static const char *parse_resource(struct arena *a, const bson_t *doc) {
  const char *db = whole_string(doc, "db"), *collection = whole_string(doc, "collection");
  uint32_t fields = bson_count_keys(doc);
  if (fields == 1 && doc_bool(doc, RESOURCE_CLUSTER, false)) return RESOURCE_CLUSTER;
  if (fields == 1 && doc_bool(doc, RESOURCE_ANY, false)) return RESOURCE_ANY;
  return fields == 2 && db && collection && !strchr(db, '.') ? arena_printf(a, "%s.%s", db, collection) : NULL;
}

[[nodiscard]] static bool parse_privilege(struct privileges *p, const bson_t *doc, struct error *err) {
  bson_t given, actions;
  if (!doc_doc(doc, "resource", &given) || !doc_doc(doc, "actions", &actions) || bson_count_keys(doc) != 2)
    return error_set(err, ERR_IDLFailedToParse, "A privilege is {resource: {...}, actions: [...]}");
  const char *resource = parse_resource(p->arena, &given);
  if (!resource)
    return error_set(err, ERR_BadValue,
                     "A resource is {db, collection}, {cluster: true} or {anyResource: true}, not %s",
                     doc_text(p->arena, &given));
  for (bson_iter_t it = doc_iter(&actions); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_UTF8(&it)) return error_set(err, ERR_TypeMismatch, "An action is a string");
    uint32_t len;
    const char *name = bson_iter_utf8(&it, &len);
    size_t action = action_named(name, len);
    if (action == NO_ACTION) return error_set(err, ERR_BadValue, "Unrecognized action: %s", name);
    privilege_on(p, resource)->actions[action] = true;
  }
  return !bson_empty(&actions) || error_set(err, ERR_BadValue, "A privilege needs at least one action");
}

bool privileges_parse(struct operation *op, struct privileges *p, const bson_t *array, struct error *err) {
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    if (!parse_privilege(p, doc, err) || (op && !op_yield_if_due(op, err))) return false;
  }
  return true;
}

static void append_privilege(const struct privilege *one, bson_t *doc) {
  const char *dot = strchr(one->resource, '.');
  bson_t *part = DOC_BEGIN(doc, "resource");
  if (dot) {
    bson_append_utf8(part, "db", -1, one->resource, (int)(dot - one->resource));
    BSON_APPEND_UTF8(part, "collection", dot + 1);
  } else {
    BSON_APPEND_BOOL(part, one->resource, true);
  }
  bson_append_document_end(doc, part);
  struct bson_array actions = BSON_ARRAY_BEGIN(doc, "actions");
  for (size_t k = 0; k < ACTIONS; k++)
    if (one->actions[k]) bson_array_add_str(&actions, action_names[k]);
  bson_array_end(doc, &actions);
}

void privileges_append(struct operation *op, const struct privileges *p, bson_t *doc, const char *field) {
  struct bson_array array = BSON_ARRAY_BEGIN(doc, field);
  for (size_t i = 0; i < p->n; i++) {
    if (!memchr(p->all[i]->actions, true, ACTIONS)) continue; // all were revoked
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&array);
    append_privilege(p->all[i], one);
    bson_array_end_doc(&array, one);
    if (op) (void)op_yield_if_due(op, NULL);
  }
  bson_array_end(doc, &array);
}
