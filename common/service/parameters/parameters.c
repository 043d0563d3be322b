// The settings of a process (parameters.h).
#include "common/service/parameters/parameters.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/map.h"
#include "common/base/string_list.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/steps.h"
#include "common/service/requests/known_fields.h"
#include "common/service/parameters/fraction_parameter.h"
#include "common/service/parameters/ignored_parameters.h"
#include "common/service/parameters/log_parameters.h"

struct parameter {
  int64_t *number; // one of these four is set
  double *fraction;
  bool *flag;
  struct name_set *list;
  int64_t min, max;
  bool settable;
  bool unlisted; // is omitted from the list of all parameters
};

static void add(struct parameters *all, const char *name, const struct parameter *p) {
  if (!all->by_name) all->by_name = map_new();
  struct parameter *own = object_new(sizeof *own);
  *own = *p;
  free(map_puts(all->by_name, name, own));
}

void parameters_add_int(struct parameters *p, const char *name, int64_t *value, int64_t min, int64_t max,
                        bool settable) {
  add(p, name, &(struct parameter){.number = value, .min = min, .max = max, .settable = settable});
}

void parameters_add_bool(struct parameters *p, const char *name, bool *value, bool settable) {
  add(p, name, &(struct parameter){.flag = value, .settable = settable});
}

void parameters_add_fraction(struct parameters *p, const char *name, double *value) {
  add(p, name, &(struct parameter){.fraction = value, .settable = true});
}

void parameters_add_names(struct parameters *p, const char *name, struct name_set *value) {
  add(p, name, &(struct parameter){.list = value});
}

bool name_set_has(const struct name_set *set, const char *name) {
  for (unsigned i = 0; set->names[i]; i++)
    if (!strcmp(set->names[i], name)) return set->selected & 1U << i;
  return false;
}

void parameters_add_cursor_timeout(struct parameters *p, int64_t *value) {
  *value = 10 * 60 * 1000;
  parameters_add_int(p, "cursorTimeoutMillis", value, 1, INT64_MAX, true);
}

void parameters_add_slow_step(struct parameters *p) {
  parameters_add_int(p, "slowStepThresholdMS", &steps_threshold_ms, 1, INT32_MAX, true);
}

void parameters_free(struct parameters *p) {
  map_free(p->by_name, free);
  p->by_name = NULL;
}

static struct parameter *find(const struct parameters *p, const char *name) {
  return p->by_name ? map_gets(p->by_name, name) : NULL;
}

// Returns true if MongoDB reports the parameter as a 64-bit integer even if its value is small.
static bool is_int64(const char *name) {
  return STRING_IS_ONE_OF(name, "cursorTimeoutMillis", "internalDocumentSourceGroupMaxMemoryBytes",
                          "internalDocumentSourceSetWindowFieldsMaxMemoryBytes",
                          "internalQuerySpillingMinAvailableDiskSpaceBytes");
}

// Appends the value of the parameter `name` as `field`.
static void append_value(bson_t *to, const char *field, const char *name, const struct parameter *p) {
  if (p->list) {
    struct bson_array array = BSON_ARRAY_BEGIN(to, field);
    for (unsigned i = 0; p->list->names[i]; i++) {
      if (!(p->list->selected & 1U << i)) continue;
      bson_array_add_str(&array, p->list->names[i]);
    }
    bson_array_end(to, &array);
  } else if (p->flag) {
    BSON_APPEND_BOOL(to, field, *p->flag);
  } else if (p->fraction) {
    BSON_APPEND_DOUBLE(to, field, *p->fraction);
  } else if (is_int64(name)) {
    BSON_APPEND_INT64(to, field, *p->number);
  } else {
    doc_append_num(to, field, *p->number);
  }
}

[[nodiscard]] static bool set_fraction(const char *name, struct parameter *p, double value, struct error *err) {
  if (!(value >= 0 && value <= 1))
    return error_set(err, ERR_BadValue, "Invalid value for parameter %s: it is a number from 0 to 1", name);
  *p->fraction = value;
  return true;
}

[[nodiscard]] static bool set_value(const char *name, struct parameter *p, const bson_value_t *v, struct error *err) {
  if (p->fraction) return set_fraction(name, p, value_is_number(v) ? value_double(v) : -1, err);
  if (p->flag) {
    if (v->value_type != BSON_TYPE_BOOL && !value_is_number(v)) {
      return error_set(err, ERR_BadValue, "Invalid value for parameter %s: it is true or false", name);
    }
    *p->flag = value_truthy(v);
    return true;
  }
  int64_t number;
  if (!value_is_number(v) || !value_is_integral(v, &number)) {
    return error_set(err, ERR_BadValue, "Invalid value for parameter %s: it is a whole number", name);
  }
  if (number < p->min || number > p->max) {
    return error_set(err, ERR_BadValue, "Invalid value for parameter %s: %lld is not within %lld to %lld", name,
                     (long long)number, (long long)p->min, (long long)p->max);
  }
  *p->number = number;
  return true;
}

[[nodiscard]] static bool set_names(struct arena *a, const char *parameter, struct name_set *set, const char *text,
                                    struct error *err) {
  char *rest = arena_strdup(a, text);
  set->selected = 0;
  for (const char *name; (name = strsep(&rest, ", "));) {
    unsigned i = 0;
    while (set->names[i] && strcmp(set->names[i], name) != 0) i++;
    if (set->names[i])
      set->selected |= 1U << i;
    else if (*name)
      return error_set(err, ERR_BadValue, "--setParameter %s: %s is not supported", parameter, name);
  }
  return true;
}

static void log_ignored(const char *name) {
  log_info("CONTROL", "Ignoring a parameter that has no effect in this daemon", "name:s", name);
}

[[nodiscard]] static bool set_text(struct parameters *all, const char *assignment, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *equals = strchr(assignment, '=');
  if (!equals) return error_set(err, ERR_BadValue, "--setParameter %s: expected name=value", assignment);
  const char *name = arena_strndup(a, assignment, (size_t)(equals - assignment));
  struct parameter *p = find(all, name);
  const char *obstacle = p ? NULL : parameter_obstacle(name, equals + 1);
  if (obstacle) return error_set(err, ERR_BadValue, "--setParameter %s is not supported. %s", name, obstacle);
  if (!p && (parameter_is_ignored(name) || parameter_belongs_to_one_role(name))) {
    log_ignored(name);
    return true;
  }
  if (p && p->list) return set_names(a, name, p->list, equals + 1, err);
  if (!strcmp(name, "logComponentVerbosity")) return log_components_set_text(equals + 1, err);
  if (!p && !log_parameter_is(name))
    return error_set(err, ERR_BadValue, "--setParameter %s: there is no such parameter", name);
  char *end;
  if (p && p->fraction) {
    double fraction = strtod(equals + 1, &end);
    return set_fraction(name, p, end == equals + 1 || *end ? -1 : fraction, err);
  }
  errno = 0;
  long long number = strtoll(equals + 1, &end, strncasecmp(equals + 1, "0x", 2) != 0 ? 10 : 16);
  bson_value_t v = value_int64(number);
  if (!strcmp(equals + 1, "true") || !strcmp(equals + 1, "false")) {
    v = value_bool(equals[1] == 't');
  } else if (end == equals + 1 || *end || errno) {
    return error_set(err, ERR_BadValue, "--setParameter %s: '%s' is not a number, true or false", name, equals + 1);
  }
  return p ? set_value(name, p, &v, err) : log_parameter_set(name, &v, err);
}

// Prints the assignments whose parameters this process has, and exits. Returns only if a value is invalid.
[[nodiscard]] static bool print_accepted(struct parameters *p, const char *const *assignments, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  for (; *assignments; assignments++) {
    const char *name = arena_strndup(a, *assignments, strcspn(*assignments, "="));
    bool known = find(p, name) || log_parameter_is(name);
    if (!known && !parameter_is_ignored(name)) continue;
    if (!set_text(p, *assignments, err)) return false;
    (void)puts(*assignments);
  }
  (void)fflush(stdout);
  _exit(0);
}

static void add_tunables(struct parameters *p) {
  for (const struct tunable *t = tunable_table; t->name; t++) {
    if (t->value)
      add(p, t->name, &(struct parameter){.number = t->value, .min = t->min, .max = t->max, .unlisted = true});
  }
}

static bool uses_system_authorities;

// The system's certificate authorities issue certificates to anybody, so they are never trusted by default.
[[nodiscard]] static bool check_authorities(const struct options *o, struct error *err) {
  bool has_file = options_has(o, "tlsCAFile");
  if (!strcmp(options_string(o, "tlsMode", "disabled"), "disabled") || has_file != uses_system_authorities) return true;
  return error_set(err, ERR_InvalidOptions, "TLS needs either --tlsCAFile or --setParameter tlsUseSystemCA=true%s",
                   has_file ? ", but not both" : "");
}

bool parameters_from_options(struct parameters *p, const struct options *o, struct error *err) {
  size_t n;
  add_tunables(p);
  parameters_add_bool(p, "tlsUseSystemCA", &uses_system_authorities, false);
  const char *const *list = options_list(o, "setParameter", &n);
  if (options_has(o, "checkParameters")) return print_accepted(p, list, err);
  for (size_t i = 0; i < n; i++)
    if (!set_text(p, list[i], err)) return false;
  return check_authorities(o, err);
}

// --- the commands ---

static void append_feature_version(bson_t *to) {
  BCON_APPEND(to, "featureCompatibilityVersion", "{", "version", BCON_UTF8("8.0"), "}");
}

static bool append_one(void *ctx, const void *key, size_t len, void *value) {
  char name[128];
  if (len >= sizeof name || ((const struct parameter *)value)->unlisted) return true;
  memcpy(name, key, len);
  name[len] = '\0';
  append_value(ctx, name, name, value);
  return true;
}

[[nodiscard]] static bool append_requested(const struct parameters *p, const struct request *r, bson_t *reply,
                                           struct error *err) {
  bson_iter_t it = r->first;
  bson_t details;
  bool all = BSON_ITER_HOLDS_UTF8(&it) && !strcmp(bson_iter_utf8(&it, NULL), "*");
  if (doc_doc(r->body, r->name, &details)) all = doc_bool(&details, "allParameters", false);
  if (all) {
    append_feature_version(reply);
    log_parameter_append(reply, "logLevel", "logLevel");
    log_parameter_append(reply, "logComponentVerbosity", "logComponentVerbosity");
    if (p->by_name) map_each(p->by_name, append_one, reply);
    return true;
  }
  size_t found = 0;
  while (bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    const struct parameter *one = find(p, name);
    if (one) {
      append_value(reply, name, name, one);
    } else if (log_parameter_is(name)) {
      log_parameter_append(reply, name, name);
    } else if (!strcmp(name, "featureCompatibilityVersion")) {
      append_feature_version(reply);
    } else {
      continue;
    }
    found++;
  }
  return found || error_set(err, ERR_InvalidOptions, "no option found to get");
}

bool parameters_get(const struct parameters *p, const struct request *r, bson_t *reply, struct error *err) {
  bson_t options;
  if (!doc_doc(r->body, r->name, &options) || !doc_bool(&options, "showDetails", false))
    return append_requested(p, r, reply, err);
  bson_t *values = arena_bson(r->op->arena), details;
  if (!append_requested(p, r, values, err)) return false;
  for (bson_iter_t it = doc_iter(values); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    const struct parameter *one = find(p, name);
    BSON_APPEND_DOCUMENT_BEGIN(reply, name, &details);
    doc_append_iter(&details, "value", &it);
    BSON_APPEND_BOOL(&details, "settableAtRuntime", one ? one->settable : log_parameter_is(name));
    BSON_APPEND_BOOL(&details, "settableAtStartup", one || log_parameter_is(name));
    bson_append_document_end(reply, &details);
  }
  return true;
}

bool parameters_set(struct parameters *p, const struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it = r->first;
  size_t found = 0;
  while (bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    if (known_field_is_generic(name)) continue;
    struct parameter *one = find(p, name);
    if (log_parameter_is(name)) {
      if (!found++) log_parameter_append(reply, "was", name);
      if (!log_parameter_set(name, bson_iter_value(&it), err)) return false;
      log_info("CONTROL", "Parameter set", "name:s", name);
      continue;
    }
    const char *obstacle = one || !bson_iter_as_bool(&it) ? NULL : parameter_obstacle(name, NULL);
    if (obstacle) return error_set(err, ERR_InvalidOptions, "The parameter %s is not supported. %s", name, obstacle);
    if (!one && parameter_is_ignored(name)) {
      log_ignored(name);
      found++;
      continue;
    }
    if (!one)
      return error_set(err, ERR_InvalidOptions,
                       "attempted to set unrecognized parameter [%s], use help:true to see options", name);
    if (!one->settable) return error_set(err, ERR_IllegalOperation, "not allowed to change [%s] at runtime", name);
    if (!found++) append_value(reply, "was", name, one);
    if (!set_value(name, one, bson_iter_value(&it), err)) return false;
    log_info("CONTROL", "Parameter set", "name:s", name);
  }
  return found || error_set(err, ERR_InvalidOptions, "no option found to set, use help:true to see options ");
}
