#include "common/service/control/fault_options.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/control/duration.h"
#include "common/service/faults/client_cut_state.h"

// Many languages send null for an option that is not set.
static bool is_given(const bson_t *request, const char *field) {
  bson_iter_t it;
  return doc_get(request, field, &it) && !BSON_ITER_HOLDS_NULL(&it);
}

static bool read_ms(struct arena *a, const bson_t *request, const char *field, int64_t *ms, struct error *err) {
  bson_iter_t it;
  *ms = 0;
  if (!doc_get(request, field, &it) || BSON_ITER_HOLDS_NULL(&it)) return true;
  const char *text = iter_is_number(&it) ? arena_printf(a, "%.10gms", bson_iter_as_double(&it)) : "";
  return duration_parse(doc_str(request, field, text), ms, err);
}

int64_t fault_option_ms(struct arena *a, const bson_t *request, const char *field) {
  struct error ignored;
  int64_t ms;
  return read_ms(a, request, field, &ms, &ignored) ? ms : 0;
}

const char *fault_time_phrase(struct arena *a, int64_t ms) {
  return ms ? arena_printf(a, " for %.10g s", (double)ms / 1000) : "";
}

static bool check_absent(const char *name, const bson_t *request, const char *field, struct error *err) {
  return !is_given(request, field) || error_set(err, ERR_BadValue, "'%s' has no option '%s'.", name, field);
}

bool fault_options_check_target_only(const char *name, const bson_t *request, struct error *err) {
  return check_absent(name, request, "from", err) && check_absent(name, request, "duration", err) &&
         check_absent(name, request, "step", err) && check_absent(name, request, "next", err);
}

static bool check_time_limit(struct arena *a, const char *name, const bson_t *request, struct error *err) {
  static const char *const timed[] = {"kill", "pause", "cut", "delay", "lag", "stall", NULL};
  const char *const *fault = timed;
  int64_t ms;
  while (*fault && strcmp(*fault, name) != 0) fault++;
  if (!*fault) return check_absent(name, request, "for", err);
  return !is_given(request, "for") || (read_ms(a, request, "for", &ms, err) && ms) ||
         error_set(err, ERR_BadValue, "The option 'for' takes a time from 1ms to 60m, such as 5s.");
}

static bool check_slowdown(struct arena *a, const bson_t *request, struct error *err) {
  int64_t ms, jitter_ms;
  if (!is_given(request, "duration"))
    return error_set(err, ERR_BadValue, "The duration is missing. Examples are 200ms, 5s and 0.");
  if (!read_ms(a, request, "duration", &ms, err) || !read_ms(a, request, "jitter", &jitter_ms, err)) return false;
  return ms || !(jitter_ms || is_given(request, "for")) ||
         error_set(err, ERR_BadValue, "The duration 0 ends the fault, so it cannot have the option 'for' or 'jitter'.");
}

static bool check_clients(const char *name, const bson_t *request, struct error *err) {
  const char *from = doc_str(request, "from", NULL);
  bool cuts = !strcmp(name, "cut"), names_clients = client_cut_application(from) != NULL;
  bson_iter_t close;
  if (doc_get(request, "close", &close) && !BSON_ITER_HOLDS_NULL(&close)) {
    if (!BSON_ITER_HOLDS_BOOL(&close) && !iter_is_number(&close))
      return error_set(err, ERR_BadValue, "The option 'close' must be true or false.");
    if (bson_iter_as_bool(&close) && !(cuts && names_clients))
      return error_set(err, ERR_BadValue, "The option 'close' requires a cut from 'clients' or from 'app:NAME'.");
  }
  if (!names_clients) return true;
  return cuts || !strcmp(name, "join") ? client_cut_check(from, err) : check_absent(name, request, "from", err);
}

bool fault_options_check(struct arena *a, const char *name, const bson_t *request, struct error *err) {
  bool delays = !strcmp(name, "delay");
  if (!delays && !check_absent(name, request, "jitter", err)) return false;
  if ((delays || !strcmp(name, "lag")) && !check_slowdown(a, request, err)) return false;
  if (!strcmp(name, "stall") && !fault_options_check_target_only(name, request, err)) return false;
  return check_time_limit(a, name, request, err) && check_clients(name, request, err);
}
