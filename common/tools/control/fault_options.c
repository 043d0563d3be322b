#include "common/tools/control/fault_options.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/control/duration.h"
#include "common/service/faults/client_cut_state.h"
#include "common/service/requests/known_fields.h"

enum { MAX_TEXT_BYTES = 1024, MAX_PEERS = 64 };

// A command that has no election to wait for always replies after its work, so every command accepts `wait`. A new
// field also needs its BSON types in the definition of shardletFault (commands.def).
static const struct {
  const char *name, *fields;
} requests[] = {
    {"kill", "what for clean wait"},
    {"revive", "what wait"},
    {"pause", "what for wait"},
    {"stall", "what for wait"},
    {"continue", "what wait"},
    {"cut", "what from close for wait"},
    {"join", "what from wait"},
    {"delay", "what from duration jitter for wait"},
    {"lag", "what duration for wait"},
    {"hold", "what step wait"},
    {"release", "what step next wait"},
    {"step-down", "what wait"},
    {"restart", "what wait"},
    // Only the launcher has the following requests.
    {"add-shard", "wait"},
    {"remove-shard", "what wait"},
    {"check-restart", "what wait"},
    {"find-target", "what wait"},
};

const char *fault_time_phrase(struct arena *a, int64_t ms) {
  return ms ? arena_printf(a, " for %.10g s", (double)ms / 1000) : "";
}

// --- one field ---

struct reader {
  struct arena *arena;
  const char *name, *fields; // a row of `requests`
  bson_t *out;
  struct error *err;
};

// Returns NULL after an error.
static const char *text_of(const struct reader *r, const char *field, const bson_iter_t *it) {
  uint32_t len = 0;
  const char *text = BSON_ITER_HOLDS_UTF8(it) ? bson_iter_utf8(it, &len) : NULL;
  if (text && len <= MAX_TEXT_BYTES && bson_utf8_validate(text, len, false)) return text;
  return error_null(r->err, ERR_BadValue, "The option '%s' must be a UTF-8 string of at most %d bytes.", field,
                    MAX_TEXT_BYTES);
}

static bool read_time(const struct reader *r, const char *field, bson_iter_t *it) {
  const char *text =
      iter_is_number(it) ? arena_printf(r->arena, "%.10gms", value_double(bson_iter_value(it))) : text_of(r, field, it);
  int64_t ms = 0;
  bool valid = text && duration_parse(text, &ms, r->err);
  if (!ms && !strcmp(field, "for"))
    return error_set(r->err, ERR_BadValue, "The option '%s' takes a time from 1ms to 60m, such as 5s.",
                     bson_iter_key(it));
  return valid && BSON_APPEND_INT64(r->out, field, ms);
}

static bool add_peer(const struct reader *r, const bson_iter_t *it, struct bson_array *peers) {
  const char *peer = text_of(r, "from", it);
  if (!peer || (client_cut_application(peer) && !client_cut_check(peer, r->err))) return false;
  bson_array_add_str(peers, peer);
  return true;
}

static bool read_peers(const struct reader *r, const bson_iter_t *it) {
  struct bson_array peers = {.bson = arena_bson(r->arena)};
  bson_iter_t element;
  bool is_list = BSON_ITER_HOLDS_ARRAY(it) && bson_iter_recurse(it, &element);
  if (!is_list && !add_peer(r, it, &peers)) return false;
  while (is_list && peers.n <= MAX_PEERS && bson_iter_next(&element))
    if (!add_peer(r, &element, &peers)) return false;
  if (!peers.n || peers.n > MAX_PEERS)
    return error_set(r->err, ERR_BadValue, "The option 'from' takes 1 to %d targets.", MAX_PEERS);
  return BSON_APPEND_ARRAY(r->out, "from", peers.bson);
}

static bool read_value(const struct reader *r, const char *field, bson_iter_t *it) {
  if (!strcmp(field, "from")) return read_peers(r, it);
  if (known_fields_contain("for duration jitter", field)) return read_time(r, field, it);
  if (known_fields_contain("what step", field)) {
    const char *text = text_of(r, field, it);
    return text && BSON_APPEND_UTF8(r->out, field, text);
  }
  if (!BSON_ITER_HOLDS_BOOL(it) && !iter_is_number(it))
    return error_set(r->err, ERR_BadValue, "The option '%s' must be true or false.", field);
  return BSON_APPEND_BOOL(r->out, field, value_truthy(bson_iter_value(it)));
}

// A program that has one struct for all requests sends false, 0 or "" in the fields of the other commands.
static bool is_unused(bson_iter_t *it) {
  bool is_zero = BSON_ITER_HOLDS_UTF8(it) ? !*bson_iter_utf8(it, NULL) : !value_truthy(bson_iter_value(it));
  for (size_t i = 0; is_zero && i < sizeof requests / sizeof *requests; i++)
    if (known_fields_contain(requests[i].fields, bson_iter_key(it))) return true;
  return false;
}

static bool read_field(const struct reader *r, bson_iter_t *it) {
  const char *field = bson_iter_key(it);
  // Many languages send null for an option that is not set.
  if (BSON_ITER_HOLDS_NULL(it) || known_field_is_generic(field)) return true;
  if (!known_fields_contain(r->fields, field)) {
    if (is_unused(it)) return true;
    if (strcmp(field, "duration") != 0 || !known_fields_contain(r->fields, "for"))
      return error_set(r->err, ERR_BadValue, "'%s' has no option '%s'. Its options are: %s.", r->name, field,
                       r->fields);
    field = "for"; // This fault has no other time that `duration` could mean.
  }
  if (doc_has(r->out, field))
    return error_set(r->err, ERR_BadValue, "'%s' has two values for the option '%s'.", r->name, field);
  return read_value(r, field, it);
}

// --- combinations ---

[[nodiscard]] static bool check_slowdown(const bson_t *request, struct error *err) {
  if (!doc_has(request, "duration"))
    return error_set(err, ERR_BadValue, "The duration is missing. Examples are 200ms, 5s and 0.");
  return doc_i64(request, "duration", 0) || !(doc_i64(request, "jitter", 0) || doc_has(request, "for")) ||
         error_set(err, ERR_BadValue, "The duration 0 ends the fault, so it cannot have the option 'for' or 'jitter'.");
}

static bool names_only_clients(const bson_t *request) {
  const char *peer;
  for (struct array_reader peers = array_at(request, "from"); array_next_str(&peers, &peer);)
    if (!client_cut_application(peer)) return false;
  return doc_has(request, "from");
}

static bool check_combination(const struct reader *r) {
  if (doc_bool(r->out, "close", false) && !names_only_clients(r->out))
    return error_set(r->err, ERR_BadValue, "The option 'close' requires a cut from 'clients' or from 'app:NAME'.");
  if (*doc_str(r->out, "step", "") && !doc_has(r->out, "what"))
    return error_set(r->err, ERR_BadValue, "The option 'step' requires a kind of operation, such as migration.");
  return !known_fields_contain(r->fields, "duration") || check_slowdown(r->out, r->err);
}

bson_t *fault_options_read(struct arena *a, const char *name, const bson_t *fields, struct error *err) {
  struct reader r = {.arena = a, .name = name, .out = arena_bson(a), .err = err};
  for (size_t i = 0; i < sizeof requests / sizeof *requests; i++)
    if (!strcmp(name, requests[i].name)) r.fields = requests[i].fields;
  if (!r.fields) return error_null(err, ERR_BadValue, "unknown action '%s'", name);
  for (bson_iter_t it = doc_iter(fields); bson_iter_next(&it);)
    if (!read_field(&r, &it)) return NULL;
  return check_combination(&r) ? r.out : NULL;
}
