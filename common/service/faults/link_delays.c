#include "common/service/faults/link_delays.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/links.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/faults/fault_records.h"
#include "common/service/faults/fault_timers.h"

#define DELAYS_VARIABLE "SHARDLET_LINK_DELAYS"

static bson_t *table;
static char *own_id;
static bson_t *state;       // the fields for _shardletFaults, or NULL if there have never been any
static int64_t next_end_ms; // the earliest `endsAtMs`, or 0

const bson_t *link_delays_table(void) {
  if (!table) table = bson_new();
  return table;
}

bool link_delays_exist(void) {
  struct array_reader rules = array_at(link_delays_table(), "rules");
  return array_next_doc(&rules, &(bson_t){});
}

const char *link_delays_own_id(void) {
  return own_id ? own_id : "";
}

// --- the meaning of a table ---

bool link_side_has(const bson_t *side, const bson_t *daemon) {
  const char *region = doc_str(side, "region", nullptr), *id;
  if (region) return !strcmp(region, doc_str(daemon, "region", ""));
  for (struct array_reader ids = array_at(side, "ids"); array_next_str(&ids, &id);)
    if (!strcmp(id, doc_str(daemon, "id", ""))) return true;
  return false;
}

static bool is_inside_region(const bson_t *side, const bson_t *a, const bson_t *b) {
  return doc_has(side, "region") && link_side_has(side, a) && link_side_has(side, b);
}

bool link_rule_covers(const bson_t *rule, const bson_t *a, const bson_t *b) {
  bson_t near, far;
  if (!doc_doc(rule, "near", &near) || !strcmp(doc_str(a, "id", ""), doc_str(b, "id", ""))) return false;
  if (!doc_doc(rule, "far", &far)) return link_side_has(&near, a) != link_side_has(&near, b);
  if (is_inside_region(&near, a, b) || is_inside_region(&far, a, b)) return false;
  return (link_side_has(&near, a) && link_side_has(&far, b)) || (link_side_has(&near, b) && link_side_has(&far, a));
}

int64_t link_delays_between(const bson_t *delays, const bson_t *a, const bson_t *b) {
  int64_t ms = 0;
  bson_t rule;
  for (struct array_reader rules = array_at(delays, "rules"); array_next_doc(&rules, &rule);)
    if (doc_i64(&rule, "ms", 0) > ms && link_rule_covers(&rule, a, b)) ms = doc_i64(&rule, "ms", 0);
  return ms;
}

// --- its effect on this daemon ---

static const bson_t *rules_in_words(struct arena *a) {
  struct bson_array rows = {.bson = arena_bson(a)};
  bson_t rule, side;
  for (struct array_reader rules = array_at(table, "rules"); array_next_doc(&rules, &rule);) {
    bson_t *row = BSON_ARRAY_BEGIN_DOC(&rows);
    if (doc_doc(&rule, "near", &side)) doc_append_field(row, "what", &side, "words");
    if (doc_doc(&rule, "far", &side)) doc_append_field(row, "from", &side, "words");
    doc_append_field(row, nullptr, &rule, "ms");
    doc_append_field(row, nullptr, &rule, "endsAtMs");
    bson_array_end_doc(&rows, row);
  }
  return rows.bson;
}

static int64_t longest_delay_ms(void) {
  int64_t ms = 0;
  bson_t rule;
  for (struct array_reader rules = array_at(table, "rules"); array_next_doc(&rules, &rule);)
    ms = BSON_MAX(ms, doc_i64(&rule, "ms", 0));
  return ms;
}

// Sets the round trips of this daemon's connections, and returns them as `delayedLinks`.
static const bson_t *delay_own_links(struct arena *a) {
  struct bson_array rows = {.bson = arena_bson(a)};
  struct link_delay *links = nullptr;
  size_t n = 0, capacity = 0;
  bson_t self, peer;
  bool is_listed = array_find_doc(table, "daemons", "id", own_id, &self);
  for (struct array_reader peers = array_at(table, "daemons"); is_listed && array_next_doc(&peers, &peer);) {
    const char *id = doc_str(&peer, "id", "");
    int64_t ms = link_delays_between(table, &self, &peer);
    if (!ms) continue;
    bson_array_add(&rows, ARENA_BCON(a, "peer", BCON_UTF8(id), "ms", BCON_INT64(ms)));
    const char *other = doc_bool(&peer, "isRouter", false) ? router_address(a, id) : id;
    const char *const names[] = {id, other, doc_str(&peer, "alias", id)};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
      ARENA_PUSH(a, links, n, capacity, (struct link_delay){names[i], ms});
  }
  links_set_delays(links, n, longest_delay_ms());
  return rows.bson;
}

static void publish_state(struct arena *a) {
  const bson_t *rules = rules_in_words(a), *links = delay_own_links(a);
  bson_t *fields = arena_bson(a);
  if (link_delays_exist()) BCON_APPEND(fields, "linkDelays", BCON_ARRAY(rules), "delayedLinks", BCON_ARRAY(links));
  if (state ? doc_equal_bytes(state, fields) : bson_empty(fields)) return;
  bson_destroy(state);
  state = bson_copy(fields);
  fault_record(bson_empty(state) ? BCON_NEW("linkDelays", BCON_NULL, "delayedLinks", BCON_NULL) : bson_copy(state));
  log_warn("NETWORK", "Changed the delays of links on request", "delayedLinks:d", (int)bson_count_keys(links));
}

void link_delays_append_state(bson_t *reply) {
  if (state) (void)bson_concat(reply, state);
}

// --- changes ---

static void end_rules(struct operation *op, struct fault_key key);

// Replaces the table. Adds `shift_ms` to the times, and omits the rules that have ended at `now_ms`.
static void store(struct loop *l, const bson_t *given, int64_t shift_ms, int64_t now_ms) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct bson_array kept = {.bson = arena_bson(a)};
  bson_t rule;
  next_end_ms = 0;
  for (struct array_reader rules = array_at(given, "rules"); array_next_doc(&rules, &rule);) {
    bson_t *copy = DOC_WITHOUT(a, &rule, "endsAtMs");
    if (doc_has(&rule, "endsAtMs")) {
      int64_t end_ms = doc_i64(&rule, "endsAtMs", 0) + shift_ms;
      if (end_ms <= now_ms) continue;
      if (!next_end_ms || end_ms < next_end_ms) next_end_ms = end_ms;
      BSON_APPEND_INT64(copy, "endsAtMs", end_ms);
    }
    bson_array_add(&kept, copy);
  }
  bson_t *next = DOC_WITHOUT(a, given, "rules", "nowMs");
  doc_append_array(next, "rules", kept.bson);
  bson_destroy(table);
  table = bson_copy(next);
  // The owner keeps this timer out of `timers`, because each rule reports its own end.
  fault_timer_set(l, (struct fault_key){"delay", .owner = (void *)&table}, next_end_ms ? next_end_ms - now_ms : 0,
                  end_rules);
  if (own_id) publish_state(a);
}

static void end_rules(struct operation *op, struct fault_key key) {
  store(op->loop, table, 0, BSON_MAX(next_end_ms, clock_wall_ms()));
}

void link_delays_adopt(struct loop *l, const bson_t *given, const char *id) {
  enum { SAME_CLOCK_MS = 2000 }; // Daemons that share a clock then also report the same ends.
  bool is_newer = doc_i64(given, "version", 0) > doc_i64(link_delays_table(), "version", 0);
  bool is_renamed = id && strcmp(id, link_delays_own_id()) != 0;
  if (is_renamed) {
    bson_free(own_id);
    own_id = bson_strdup(id);
  }
  if (!is_newer && !is_renamed) return;
  int64_t now_ms = clock_wall_ms(), shift_ms = is_newer ? now_ms - doc_i64(given, "nowMs", now_ms) : 0;
  store(l, is_newer ? given : table, llabs(shift_ms) > SAME_CLOCK_MS ? shift_ms : 0, now_ms);
}

const bson_t *link_delays_message(struct arena *a) {
  bson_t *message = doc_clone(a, link_delays_table());
  BSON_APPEND_INT64(message, "nowMs", clock_wall_ms());
  return message;
}

// --- the environment ---

void link_delays_export(struct arena *a, const char *id) {
  enum {
    MAX_VARIABLE_BYTES = 100000
  }; // execve() fails if a variable has 128 KiB. The daemon then gets the table later.
  const bson_t *both = ARENA_BCON(a, "id", BCON_UTF8(id), "table", BCON_DOCUMENT(link_delays_table()));
  char *json = link_delays_exist() ? bson_as_relaxed_extended_json(both, nullptr) : nullptr;
  (void)unsetenv(DELAYS_VARIABLE);
  if (json && strlen(json) < MAX_VARIABLE_BYTES) (void)setenv(DELAYS_VARIABLE, json, 1);
  bson_free(json);
}

void link_delays_inherit(struct loop *l) {
  const char *json = getenv(DELAYS_VARIABLE);
  bson_t *both = json ? bson_new_from_json((const uint8_t *)json, -1, nullptr) : nullptr, given;
  if (both && doc_doc(both, "table", &given)) link_delays_adopt(l, &given, doc_str(both, "id", nullptr));
  bson_destroy(both);
}
