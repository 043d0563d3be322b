#include "common/tools/control/link_delay_request.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/service/faults/client_cut_state.h"
#include "common/service/faults/link_delays.h"
#include "common/tools/control/fault_options.h"
#include "common/tools/control/link_delay_spread.h"
#include "common/tools/control/region_reply.h"
#include "common/tools/control/target.h"
#include "common/tools/control/user_commands.h"

enum {
  MAX_RULES = 64,
  RISKY_MS = 1000, // An election needs two round trips within the default election timeout.
};

bool delay_names_links(const bson_t *request) {
  return doc_has(request, "from") || target_region(doc_str(request, "what", nullptr));
}

// --- rules ---

// Returns a side of a rule. If the target is unknown, it fails, and the side has only the words.
[[nodiscard]] static bool select_side(const struct roster *r, const char *words, bson_t **side, struct error *err) {
  struct bson_array ids = {.bson = arena_bson(r->arena)};
  struct daemon_list found;
  *side = doc_of_str(r->arena, "words", words);
  if (client_cut_application(words))
    return error_set(
        err, ERR_BadValue,
        "The option 'from' of delay takes daemons or a region. To slow down the replies to clients, omit it "
        "and name a daemon or a replica set.");
  if (!target_select(r, words, &found, err)) return false;
  if (target_region(words)) return BSON_APPEND_UTF8(*side, "region", target_region(words));
  for (size_t i = 0; i < found.n; i++) bson_array_add_str(&ids, found.items[i]->id);
  return BSON_APPEND_ARRAY(*side, "ids", ids.bson);
}

// Returns a view of a rule's side, or NULL if it has none.
static const bson_t *side_of(struct arena *a, const bson_t *rule, const char *name) {
  bson_t side;
  return doc_doc(rule, name, &side) ? doc_copy(a, &side) : nullptr;
}

// A role can name another daemon by now. A repair then still finds the rule `by_words`.
static bool sides_agree(struct arena *a, const bson_t *x, const bson_t *y, bool by_words) {
  if (!x || !y) return x == y;
  return (by_words && !strcmp(doc_str(x, "words", ""), doc_str(y, "words", ""))) ||
         doc_equal_bytes(DOC_WITHOUT(a, x, "words"), DOC_WITHOUT(a, y, "words"));
}

static bool rule_has_sides(struct arena *a, const bson_t *rule, const bson_t *x, const bson_t *y, bool by_words) {
  const bson_t *near = side_of(a, rule, "near"), *far = side_of(a, rule, "far");
  return (sides_agree(a, near, x, by_words) && sides_agree(a, far, y, by_words)) ||
         (sides_agree(a, near, y, by_words) && sides_agree(a, far, x, by_words));
}

static const char *links_text(struct arena *a, const bson_t *rule) {
  const bson_t *near = side_of(a, rule, "near"), *far = side_of(a, rule, "far");
  if (sides_agree(a, near, far, false)) return arena_printf(a, "within %s", doc_str(near, "words", ""));
  return arena_printf(a, "between %s and %s", doc_str(near, "words", ""),
                      far ? doc_str(far, "words", "") : "the other daemons");
}

// What a rule means for the present daemons.
struct reach {
  size_t links;
  size_t slower;   // the links to which the table gives a longer delay
  int64_t most_ms; // the longest of these delays
  bool replicates; // one of the links is between two voters of a replica set
};

static struct reach reach_of(struct arena *a, const struct roster *r, const bson_t *rule) {
  const bson_t *table = link_delays_table(), **rows = arena_zalloc(a, (r->all.n + 1) * sizeof(const bson_t *));
  struct reach reach = {};
  bson_t row;
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    if (!d->retired && array_find_doc(table, "daemons", "id", d->id, &row)) rows[i] = doc_copy(a, &row);
    for (size_t k = 0; rows[i] && k < i; k++) {
      if (!rows[k] || !link_rule_covers(rule, rows[i], rows[k])) continue;
      const struct roster_daemon *peer = r->all.items[k];
      int64_t ms = link_delays_between(table, rows[i], rows[k]);
      reach.links++;
      reach.slower += ms > doc_i64(rule, "ms", 0);
      reach.most_ms = BSON_MAX(reach.most_ms, ms);
      reach.replicates |= daemon_votes(d) && daemon_votes(peer) && !strcmp(d->set, peer->set);
    }
  }
  return reach;
}

// Describes the other delays on a rule's links, as a further sentence.
static const char *slower_text(struct arena *a, struct reach reach) {
  if (!reach.slower) return "";
  const char *which =
      reach.slower == reach.links ? "them" : arena_printf(a, "%zu of these %zu links", reach.slower, reach.links);
  return arena_printf(a, ". Another delay of up to %lld ms applies to %s", (long long)reach.most_ms, which);
}

// --- the table ---

// Another daemon may have been the controller of the last change.
static void read_table(struct operation *op, const struct roster *r) {
  (void)link_delays_exchange(op, r, &(struct error){}); // A daemon that rejects this also rejects the change.
  link_delays_follow_roster(op, r);
}

[[nodiscard]] static bool write_table(struct operation *op, const struct controller *c, const bson_t *rules,
                                      struct error *err) {
  link_delays_set_rules(op, rules);
  if (c->look) link_delays_keep(op->loop, c->look, c->ctx);
  return link_delays_exchange(op, c->roster, err);
}

static void add_line(struct arena *a, const char **text, const char *line) {
  *text = *text ? arena_printf(a, "%s\n%s", *text, line) : line;
}

// --- repairs ---

static bool request_ends_rule(struct arena *a, const struct roster *r, const bson_t *request, const bson_t *rule) {
  const char *what = doc_str(request, "what", nullptr), *from;
  bson_t *near, *far;
  struct error ignored; // A target that has vanished still ends the rules that have its words.
  if (!what) return true;
  (void)select_side(r, what, &near, &ignored);
  for (struct array_reader peers = array_at(request, "from"); array_next_str(&peers, &from);) {
    (void)select_side(r, from, &far, &ignored);
    if (rule_has_sides(a, rule, near, far, true)) return true;
  }
  return !doc_has(request, "from") &&
         (sides_agree(a, side_of(a, rule, "near"), near, true) || sides_agree(a, side_of(a, rule, "far"), near, true));
}

static void announce(const struct controller *c, const bson_t *request, const char *text) {
  const char *region = target_region(doc_str(request, "what", nullptr));
  if (region)
    region_announce(c, "delay", region, text);
  else
    controller_announce(c, "delay", nullptr, text);
}

static bool knows_of_delays(const struct roster *r) {
  for (size_t i = 0; i < r->all.n; i++)
    if (doc_has(r->all.items[i]->faults, "linkDelays")) return true;
  return link_delays_exist();
}

bool link_delays_end(struct operation *op, const struct controller *c, const bson_t *request, const char **text,
                     struct error *err) {
  struct arena *a = op->arena;
  struct bson_array kept = {.bson = arena_bson(a)}, ended = {.bson = arena_bson(a)};
  bson_t rule;
  *text = nullptr;
  if (!knows_of_delays(c->roster)) return true;
  read_table(op, c->roster);
  for (struct array_reader rules = array_at(link_delays_table(), "rules"); array_next_doc(&rules, &rule);)
    bson_array_add(request_ends_rule(a, c->roster, request, &rule) ? &ended : &kept, &rule);
  if (!ended.n) return true;
  // A daemon that allows no faults has nothing to repair.
  if (!write_table(op, c, kept.bson, err) && err->code != ERR_CommandNotFound) return false;
  for (struct array_reader rules = {doc_iter(ended.bson), true}; array_next_doc(&rules, &rule);) {
    const char *rest = slower_text(a, reach_of(a, c->roster, DOC_WITHOUT(a, &rule, "ms")));
    add_line(a, text, arena_printf(a, "The delay of the links %s has ended%s", links_text(a, &rule), rest));
  }
  announce(c, request, *text);
  return true;
}

// --- requests ---

// Returns one rule for each element of `from`, in a list that ends with NULL. Returns NULL after an error.
[[nodiscard]] static const bson_t **rules_of(struct arena *a, const struct roster *r, const bson_t *request,
                                             struct error *err) {
  struct array_reader peers = array_at(request, "from");
  const bson_t **rules = nullptr;
  size_t n = 0, capacity = 0;
  int64_t for_ms = doc_i64(request, "for", 0), now_ms = clock_wall_ms();
  const char *from = nullptr;
  bson_t *near, *far;
  if (!select_side(r, doc_str(request, "what", ""), &near, err)) return nullptr;
  while (array_next_str(&peers, &from) || !n) {
    bson_t *rule = ARENA_BCON(a, "near", BCON_DOCUMENT(near), "ms", BCON_INT64(doc_i64(request, "duration", 0)));
    if (from && !select_side(r, from, &far, err)) return nullptr;
    if (from) BSON_APPEND_DOCUMENT(rule, "far", far);
    if (for_ms) BSON_APPEND_INT64(rule, "endsAtMs", now_ms + for_ms);
    ARENA_PUSH(a, rules, n, capacity, rule);
  }
  ARENA_PUSH(a, rules, n, capacity, nullptr);
  return rules;
}

static bool is_replaced(struct arena *a, const bson_t *rule, const bson_t **later) {
  for (; *later; later++)
    if (rule_has_sides(a, rule, side_of(a, *later, "near"), side_of(a, *later, "far"), false)) return true;
  return false;
}

[[nodiscard]] static bool add_rules(struct operation *op, const struct controller *c, const bson_t **added,
                                    struct error *err) {
  struct arena *a = op->arena;
  struct bson_array all = {.bson = arena_bson(a)};
  bson_t rule;
  for (struct array_reader rules = array_at(link_delays_table(), "rules"); array_next_doc(&rules, &rule);)
    if (!is_replaced(a, &rule, added)) bson_array_add(&all, &rule);
  for (; *added; added++) {
    if (!reach_of(a, c->roster, *added).links)
      return error_set(err, ERR_BadValue, "There are no links %s that a delay could affect.", links_text(a, *added));
    if (!is_replaced(a, *added, added + 1)) bson_array_add(&all, *added);
  }
  if (all.n > MAX_RULES)
    return error_set(err, ERR_BadValue, "A cluster can have at most %d delays of links.", MAX_RULES);
  return write_table(op, c, all.bson, err) ||
         error_set(err, err->code, "%s\nThe delay remains in effect on the other daemons. See '%s'.",
                   arena_strdup(a, err->message), user_command(a, "status"));
}

static const char *effect_text(struct arena *a, const struct roster *r, const bson_t *request, const bson_t **rules) {
  const char *text = nullptr;
  bool replicates = false;
  for (; *rules; rules++) {
    struct reach reach = reach_of(a, r, *rules);
    replicates |= reach.replicates;
    add_line(a, &text,
             arena_printf(a, "The links %s have a round trip of %lld ms%s%s", links_text(a, *rules),
                          (long long)doc_i64(*rules, "ms", 0), fault_time_phrase(a, doc_i64(request, "for", 0)),
                          slower_text(a, reach)));
  }
  if (replicates && strcmp(roster_mode(r), "rollbacks") != 0)
    text = arena_printf(a, "%s. Without --rollbacks, even a write with w: 1 waits for a majority of its replica set",
                        text);
  if (replicates && doc_i64(request, "duration", 0) >= RISKY_MS)
    text = arena_printf(
        a, "%s. Elections need a round trip of less than half the election timeout, which is 2 s by default", text);
  return text;
}

// Sets *text to the reply's text.
[[nodiscard]] static bool change_rules(struct operation *op, const struct controller *c, const bson_t *request,
                                       const char **text, struct error *err) {
  struct arena *a = op->arena;
  bool repairs = !doc_i64(request, "duration", 0);
  if (repairs && !link_delays_end(op, c, request, text, err)) return false;
  if (*text) return true;
  read_table(op, c->roster);
  const bson_t **rules = rules_of(a, c->roster, request, err);
  if (!rules || (!repairs && !add_rules(op, c, rules, err))) return false;
  for (const bson_t **rule = rules; repairs && *rule; rule++)
    add_line(a, text,
             arena_printf(a, "No command has set a delay for just the links %s%s", links_text(a, *rule),
                          slower_text(a, reach_of(a, c->roster, *rule))));
  if (repairs) return true;
  *text = effect_text(a, c->roster, request, rules);
  announce(c, request, *text);
  return true;
}

bool request_link_delay(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                        struct error *err) {
  const char *what = doc_str(request, "what", nullptr), *text = nullptr;
  struct daemon_list named;
  if (!what) return target_fail_missing(c->roster, "delay", err);
  if (doc_i64(request, "jitter", 0))
    return error_set(err, ERR_BadValue,
                     "The option 'jitter' applies only to replies, and not to the links between daemons.");
  if (!change_rules(op, c, request, &text, err)) return false;
  if (!target_select(c->roster, what, &named, &(struct error){})) named = (struct daemon_list){};
  daemon_list_append(op->arena, &named, "names", reply);
  return BSON_APPEND_UTF8(reply, "text", text);
}
