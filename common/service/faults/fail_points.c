#include "common/service/faults/fail_points.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/trace.h"
#include "common/service/faults/holds.h"
#include "common/service/requests/rejection.h"

struct definition {
  const char *name, *alias;
  unsigned roles;
  const char *group, *description;
};

#define DEFINITION(name, alias, roles, group, description) {#name, alias, roles, group, description},
static const struct definition definitions[FAIL_POINTS] = {FAIL_POINT_TABLE(DEFINITION)};

struct mode {
  int64_t skip;  // passes that have no effect yet
  int64_t times; // passes that still take effect; INT64_MAX means all
  double probability;
};

static struct state {
  struct mode mode;
  int64_t entered;
  bson_t *data;
  struct event configured, counted;
} states[FAIL_POINTS];

static bool enabled;
static enum fail_point_role own_role;

void fail_points_init(struct parameters *p, enum fail_point_role role) {
  own_role = role;
  parameters_add_bool(p, "enableTestCommands", &enabled, false);
}

void fail_points_free(void) {
  for (size_t i = 0; i < FAIL_POINTS; i++) {
    bson_destroy(states[i].data);
    states[i].data = NULL;
    states[i].mode = (struct mode){0};
  }
}

bool test_commands_enabled(void) {
  return enabled;
}

const bson_t *fail_point_data(enum fail_point point) {
  return states[point].mode.times ? states[point].data : NULL;
}

double fail_point_probability(enum fail_point point) {
  return states[point].mode.probability;
}

bool fail_point_fires(enum fail_point point) {
  struct state *s = &states[point];
  if (s->mode.times == 0) return false;
  if (s->mode.skip > 0) {
    s->mode.skip--;
    return false;
  }
  if (s->mode.probability < 1 && (double)(random_u64() >> 11) * 0x1p-53 >= s->mode.probability) return false;
  if (s->mode.times != INT64_MAX) s->mode.times--;
  s->entered++;
  event_signal(&s->counted);
  return true;
}

const char *fail_point_name(enum fail_point point) {
  return definitions[point].name;
}

bool fail_point_pause(struct operation *op, enum fail_point point, struct error *err) {
  struct state *s = &states[point];
  if (!hold_pause(op, point, err)) return false;
  WAITING(op, hold, NULL, .detail = fail_point_name(point));
  // An operation that used up {times: n} also waits until the fail point is turned off.
  for (bool on = fail_point_fires(point); on; on = s->mode.times != 0)
    if (!event_wait(op, &s->configured, err)) return false;
  return true;
}

// --- the commands ---

[[nodiscard]] static bool check_enabled(const struct request *r, struct error *err) {
  return enabled || error_set(err, ERR_CommandNotFound,
                              "no such command: '%s'. It requires --setParameter enableTestCommands=1", r->name);
}

[[nodiscard]] static bool find_point(const struct request *r, enum fail_point *point, struct error *err) {
  if (!check_enabled(r, err)) return false;
  if (!r->coll) return error_set(err, ERR_TypeMismatch, "%s takes the name of a fail point", r->name);
  for (*point = 0; *point < FAIL_POINTS; ++*point) {
    const struct definition *d = &definitions[*point];
    if (strcmp(d->name, r->coll) != 0 && (!d->alias || strcmp(d->alias, r->coll) != 0)) continue;
    if (d->roles & own_role) return true;
    if (own_role == ON_ROUTER) rejections_note(r->op, REJECTION_MEMBER_FAIL_POINT);
    return error_set(err, ERR_FailPointSetFailed, "%s has no effect on a %s. Set it on a member of a shard", r->coll,
                     own_role == ON_ROUTER ? "router" : "config server");
  }
  return error_set(err, ERR_FailPointSetFailed, "%s not found", r->coll);
}

[[nodiscard]] static bool read_probability(bson_iter_t *it, struct mode *m, struct error *err) {
  if (!iter_is_number(it)) return error_set(err, ERR_TypeMismatch, "activationProbability must be a number");
  m->probability = value_double(bson_iter_value(it));
  m->times = m->probability > 0 ? INT64_MAX : 0;
  return (m->probability >= 0 && m->probability <= 1) ||
         error_set(err, ERR_BadValue, "activationProbability must be between 0.0 and 1.0; found %g", m->probability);
}

[[nodiscard]] static bool read_mode(const struct request *r, struct mode *m, struct error *err) {
  bson_t mode;
  const char *text = doc_str(r->body, "mode", "");
  *m = (struct mode){.times = !strcmp(text, "alwaysOn") ? INT64_MAX : 0, .probability = 1};
  if (m->times != 0 || !strcmp(text, "off")) return true;
  if (doc_doc(r->body, "mode", &mode)) {
    bson_iter_t it;
    if (!doc_has(&mode, "times") && !doc_has(&mode, "skip") && doc_get(&mode, "activationProbability", &it))
      return read_probability(&it, m, err);
    m->skip = doc_i64(&mode, "skip", -1);
    m->times = m->skip > 0 ? INT64_MAX : doc_i64(&mode, "times", m->skip == 0 ? INT64_MAX : -1);
    if (m->times >= 0) return true;
  }
  return error_set(err, ERR_BadValue,
                   "mode must be 'off', 'alwaysOn', {times: n}, {skip: n} or {activationProbability: p}");
}

// Rejects the fields that take effect on MongoDB but that fail_command.c does not implement. Like MongoDB, a fail point
// ignores all other fields that it does not know.
[[nodiscard]] static bool check_data(enum fail_point point, const bson_t *data, struct error *err) {
  if (point != FAIL_failCommand && point != FAIL_failGetMoreAfterCursorCheckout) return true;
  const char *field = NULL;
  if (doc_has(data, "threadName")) field = "threadName";
  if (doc_bool(data, "failLocalClients", false)) field = "failLocalClients";
  if (point == FAIL_failCommand && doc_has(data, "errorExtraInfo")) field = "errorExtraInfo";
  return !field || error_set(err, ERR_BadValue, "%s: data.%s is not supported", fail_point_name(point), field);
}

[[nodiscard]] static bool configure(struct request *r, bson_t *reply, struct error *err) {
  enum fail_point point = 0;
  struct mode mode;
  bson_t data = BSON_INITIALIZER;
  (void)doc_doc(r->body, "data", &data);
  if (!find_point(r, &point, err) || !read_mode(r, &mode, err) || !check_data(point, &data, err)) return false;
  struct state *s = &states[point];
  s->mode = mode;
  bson_destroy(s->data);
  s->data = bson_copy(&data);
  doc_append_num(reply, "count", s->entered);
  event_signal(&s->configured);
  return true;
}

[[nodiscard]] static bool check_number(const struct request *r, const char *field, struct error *err) {
  bson_iter_t it;
  if (!doc_get(r->body, field, &it))
    return error_set(err, ERR_IDLFailedToParse, "BSON field '%s.%s' is missing but a required field", r->name, field);
  return iter_is_number(&it) || error_set(err, ERR_TypeMismatch, "BSON field '%s.%s' must be a number", r->name, field);
}

[[nodiscard]] static bool wait_until_entered(struct request *r, bson_t *reply, struct error *err) {
  enum fail_point point = 0;
  if (!find_point(r, &point, err) || !check_number(r, "timesEntered", err) || !check_number(r, "maxTimeMS", err))
    return false;
  r->waited = true;
  while (states[point].entered < doc_i64(r->body, "timesEntered", 0))
    if (!event_wait(r->op, &states[point].counted, err)) return false;
  return true;
}

static void describe(const struct definition *d, const struct state *s, bson_t *out) {
  BSON_APPEND_UTF8(out, "name", d->name);
  if (d->alias) BSON_APPEND_UTF8(out, "alias", d->alias);
  BSON_APPEND_BOOL(out, "router", d->roles & ON_ROUTER);
  BSON_APPEND_BOOL(out, "configServer", d->roles & ON_CONFIG);
  BSON_APPEND_BOOL(out, "shard", d->roles & ON_SHARD);
  BSON_APPEND_UTF8(out, "group", d->group);
  BSON_APPEND_UTF8(out, "description", d->description);
  BSON_APPEND_BOOL(out, "on", s->mode.times != 0);
  doc_append_num(out, "count", s->entered);
}

[[nodiscard]] static bool list(struct request *r, bson_t *reply, struct error *err) {
  if (!check_enabled(r, err)) return false;
  struct bson_array all = BSON_ARRAY_BEGIN(reply, "failPoints");
  for (size_t i = 0; i < FAIL_POINTS; i++) {
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&all);
    describe(&definitions[i], &states[i], one);
    bson_array_end_doc(&all, one);
  }
  bson_array_end(reply, &all);
  return true;
}

const struct command fail_point_commands[] = {
    {"configureFailPoint", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, configure,
     "Turns a fail point on or off (tests only)."},
    {"waitForFailPoint", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, wait_until_entered,
     "Waits until a fail point has been entered a number of times (tests only)."},
    {"listFailPoints", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, list,
     "Lists the fail points and their state (tests only)."},
    {0},
};
