#include "deploy/cli/watch/status_report.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/base/clock.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/control/link_report.h"
#include "common/tools/control/process_advice.h"
#include "common/tools/control/user_commands.h"
#include "common/tools/observer/claims_regions.h"
#include "common/tools/observer/fault_fields.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/output.h"

// --- the document ---

void status_append_conditions(struct arena *a, const struct evidence *e, const struct daemon_state *d, bson_t *row) {
  struct bson_array peers = {.bson = arena_bson(a)}, timers = {.bson = arena_bson(a)};
  struct array_reader r;
  for (size_t i = 0; i < e->n; i++)
    if (daemons_are_cut(d, e->daemons[i])) bson_array_add_str(&peers, e->daemons[i]->name);
  if (peers.n) BSON_APPEND_ARRAY(row, "cutFrom", peers.bson);
  if (!d->row || d->row->pid) faults_copy_own(d->faults, row);
  r.valid = bson_iter_init(&r.it, evidence_timers(a, e, d));
  for (bson_t timer; array_next_doc(&r, &timer);) {
    bson_t *remainder = arena_bson(a);
    int64_t remaining_ms = doc_i64(&timer, "endsAtMs", 0) + e->clock_offset_ms - clock_wall_ms();
    BSON_APPEND_INT64(remainder, "remainingMs", BSON_MAX(remaining_ms, 0));
    bson_array_add(&timers, fields_override(a, &timer, remainder));
  }
  if (timers.n) BSON_APPEND_ARRAY(row, "timers", timers.bson);
}

static const bson_t *set_row(struct arena *a, const struct daemon_state *member, const struct set_health *health,
                             const struct claims *claims) {
  bson_t *row = arena_bson(a);
  const char *text = NULL;
  BSON_APPEND_UTF8(row, "set", !strcmp(member->set, CONFIG_SET) ? member->replica_set : member->set);
  health_append(a, health, row);
  for (size_t i = 0; i < claims->n; i++) {
    const struct claim *c = claims->items[i];
    if (claim_rules[c->kind].place == IN_SET_TEXT && !claim_is_folded(c) &&
        !strcmp(doc_str(c->values, "set", ""), member->set))
      text = join_sentences(a, text, claim_full_text(a, c));
  }
  if (text) BSON_APPEND_UTF8(row, "text", text);
  return row;
}

// Returns true if a router runs. A client cut does not count against that.
static bool note_routers(struct arena *a, const struct evidence *e, const struct claims *claims,
                         struct bson_array *notes, struct bson_array *commands) {
  bool any_runs = false, any_serves = false;
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    bool serves = d->state == DAEMON_ROUTER;
    bson_t cut;
    any_runs |= serves;
    for (struct array_reader r = array_at(d->faults, "clientCuts"); array_next_doc(&r, &cut);)
      serves &= doc_has(&cut, "app");
    any_serves |= serves;
  }
  for (size_t i = 0; i < claims->n; i++) {
    const struct claim *c = claims->items[i];
    if (claim_is_folded(c)) continue;
    if (c->kind == CLAIM_CLIENT_CUT && c->witness->is_router) bson_array_add_str(notes, claim_text(a, c));
    if (c->kind == CLAIM_UNRESPONSIVE && c->witness->is_router && e->observer)
      bson_array_add_str(notes, arena_printf(a, "%s It is unknown whether clients reach it.", claim_text(a, c)));
  }
  if (!any_serves) bson_array_add_str(notes, "No router serves clients.");
  for (size_t i = 0; !any_runs && i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    bool has_own_remedy = d->row && d->row->died;
    const char *command = d->is_router && !has_own_remedy ? process_repair_command(a, d->name, d->state) : NULL;
    if (command) bson_array_add_str(commands, command);
  }
  return any_runs;
}

static const char *silence_note(struct arena *a, const struct claim *c) {
  const char *container = arena_strndup(a, c->witness->id, strcspn(c->witness->id, ":"));
  bson_t *values = doc_of_str(a, "name", c->witness->name);
  if (runs_in_container() && !runs_in_pod() && user_is_plain_word(container))
    BSON_APPEND_UTF8(values, "container", container);
  return claim_phrase(a, "note", claim_kind_name(c->kind), values);
}

static void append_values(struct arena *a, const struct claims *claims, enum claim_kind kind, const char *field,
                          bson_t *status) {
  struct bson_array rows = {.bson = arena_bson(a)};
  for (size_t i = 0; i < claims->n; i++)
    if (claims->items[i]->kind == kind) bson_array_add(&rows, claim_fields(a, claims->items[i]));
  if (rows.n) BSON_APPEND_ARRAY(status, field, rows.bson);
}

bool status_append_claims(struct arena *a, const struct evidence *e, struct bson_array *notes, bson_t *status) {
  struct claims derived = claims_derive(a, e), folded = claims_fold_regions(a, e, &derived);
  struct claims claims = claims_merge(a, &folded, IN_ROW);
  struct bson_array sets = {.bson = arena_bson(a)}, commands = {.bson = arena_bson(a)};
  bool is_known = !evidence_is_blind(e), healthy = is_known;
  const bson_t *hold = evidence_hold(a, e);
  const char *command;
  for (size_t i = 0; is_known && i < e->n; i++) {
    healthy &= !e->daemons[i]->row || !e->daemons[i]->row->died;
    if (!evidence_starts_set(e, i)) continue;
    struct set_health health = evidence_health(a, e, e->daemons[i]->set);
    bson_array_add(&sets, set_row(a, e->daemons[i], &health, &claims));
    healthy &= health.primary != NULL;
  }
  for (size_t i = 0; i < claims.n; i++) {
    const struct claim *c = claims.items[i];
    if (claim_is_folded(c)) continue;
    if ((command = claim_repair_command(a, c))) bson_array_add_str(&commands, command);
    bool is_silent = c->kind == CLAIM_UNREACHABLE || c->kind == CLAIM_UNRESPONSIVE;
    if (is_silent && !c->witness->row && !doc_has(c->values, "timed")) bson_array_add_str(notes, silence_note(a, c));
    bool is_lasting_cut = c->kind == CLAIM_CUT && bson_empty(evidence_timers(a, e, c->witness));
    if (is_lasting_cut && (command = process_repair_command(a, c->witness->name, DAEMON_CUT_OFF)))
      bson_array_add_str(&commands, command);
    if (claim_rules[c->kind].place < IN_NOTES) continue;
    bson_array_add_str(notes, claim_full_text(a, c));
    for (struct array_reader r = array_at(c->values, "commands"); array_next_str(&r, &command);)
      bson_array_add_str(&commands, command);
  }
  if (is_known && !strcmp(e->daemons[0]->set, CONFIG_SET)) healthy &= note_routers(a, e, &claims, notes, &commands);
  BCON_APPEND(status, "sets", BCON_ARRAY(sets.bson), "mode", BCON_UTF8(roster_mode(evidence_roster(a, e, NULL))));
  if (notes->n) BSON_APPEND_ARRAY(status, "notes", notes->bson);
  if (commands.n) BSON_APPEND_ARRAY(status, "commands", commands.bson);
  append_values(a, &claims, CLAIM_REGION, "regionFaults", status);
  append_values(a, &claims, CLAIM_LINK_DELAY, "linkDelays", status);
  if (is_known && !bson_empty(hold)) BSON_APPEND_DOCUMENT(status, "hold", hold);
  if (is_known) fault_copy(e->problems, "problems", status);
  return healthy;
}

// --- the table ---

// Returns true if a sentence about a region covers the row's cut from `peer`. With `timer`, it must also give its end.
static bool is_of_region(const bson_t *status, const bson_t *row, const char *peer, bool timer) {
  const char *name = doc_str(row, "name", "");
  bson_t f;
  for (struct array_reader r = array_at(status, "regionFaults"); array_next_doc(&r, &f);) {
    bool is_near = link_report_lists(&f, "names", name) && link_report_lists(&f, "peers", peer);
    bool is_far = link_report_lists(&f, "peers", name) && link_report_lists(&f, "names", peer);
    if ((is_near || is_far) && (!timer || doc_has(&f, "remainingMs"))) return true;
  }
  return false;
}

static void add_cuts(struct arena *a, const bson_t *status, const bson_t *row, struct buf *to) {
  struct bson_array untimed = {.bson = arena_bson(a)};
  const char *peer;
  bson_t one, timer, cut;
  for (struct array_reader r = array_at(row, "cutFrom"); array_next_str(&r, &peer);)
    if (!array_find_doc(row, "timers", "from", peer, &timer) && !is_of_region(status, row, peer, false))
      bson_array_add_str(&untimed, peer);
  if (untimed.n) buf_printf(to, "; cut from %s", list_text(a, untimed.bson));
  for (struct array_reader r = array_at(row, "clientCuts"); array_next_doc(&r, &one);) {
    buf_printf(to, "; cut from %s (%s)", client_cut_peer(a, &one),
               doc_bool(&one, "close", false) ? "closed" : "silent");
    if (array_find_doc(row, "timers", "from", client_cut_peer(a, &one), &timer))
      buf_printf(to, " ends in %s", duration_text(a, doc_i64(&timer, "remainingMs", 0)));
  }
  for (struct array_reader r = array_at(row, "timers"); array_next_doc(&r, &timer);) {
    bool is_shown = is_of_region(status, row, doc_str(&timer, "from", ""), true);
    for (struct array_reader cuts = array_at(row, "clientCuts"); array_next_doc(&cuts, &cut);)
      is_shown |= !strcmp(client_cut_peer(a, &cut), doc_str(&timer, "from", ""));
    if (!is_shown) buf_printf(to, "; %s", claim_phrase(a, "row", "timer", &timer));
  }
}

static const char *remarks_of(struct arena *a, const bson_t *status, const bson_t *row, bool is_external) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  const char *remarks = claim_phrase(a, "row", "remarks", row);
  bson_t one;
  if (doc_i64(row, "pid", 0)) buf_printf(&text, "; pid %lld", (long long)doc_i64(row, "pid", 0));
  buf_printf(&text, "%s%s", is_external ? "; not started by the launcher" : "", remarks ? remarks : "");
  if (doc_doc(row, "failCommand", &one)) buf_printf(&text, "; failCommand for %s", fail_command_text(a, &one));
  add_cuts(a, status, row, &text);
  return text.len ? arena_strdup(a, buf_str(&text) + strlen("; ")) : "";
}

static void print_sentence(const char *text) {
  output_summary(&(struct output){0}, NULL, text);
}

// Each path has its own line, so that the user can copy it.
static void print_rollbacks(struct arena *a, const bson_t *row) {
  size_t n;
  const bson_t **history = array_docs(a, row, "rollbacks", &n);
  if (!n) return;
  const bson_t *last = history[n - 1];
  char when[32] = "";
  time_t seconds = (time_t)(reply_date(last, "time") / 1000);
  struct tm parts;
  bson_t file;
  if (localtime_r(&seconds, &parts)) (void)strftime(when, sizeof when, "%Y-%m-%d %H:%M:%S", &parts);
  (void)puts("");
  print_sentence(arena_printf(a, "%s rolled back %s at %s.", doc_str(row, "name", ""),
                              text_count(a, doc_i64(last, "writes", 0), "write"), when));
  for (struct array_reader r = array_at(last, "files"); array_next_doc(&r, &file);) {
    print_sentence(claim_phrase(a, "rollback", "before path", &file));
    output_row(arena_printf(a, "  %s", doc_str(&file, "path", "")), "");
  }
  if (doc_has(last, "error")) print_sentence(claim_phrase(a, "rollback", "error", last));
  if (n > 1) print_sentence(arena_printf(a, "'%s' lists its earlier rollbacks.", user_command(a, "status --json")));
}

static void print_rows(struct arena *a, const bson_t *status) {
  static const char *const lists[] = {"members", "externalMembers"};
  int name_width = 0, region_width = 0, host_width = 0;
  bson_t row;
  for (int pass = 0; pass < 4; pass++) { // The first two measure the columns.
    for (struct array_reader r = array_at(status, lists[pass % 2]); array_next_doc(&r, &row);) {
      const char *name = doc_str(&row, pass % 2 ? "set" : "name", ""), *host = doc_str(&row, "host", "");
      const char *remarks = remarks_of(a, status, &row, pass % 2),
                 *set = doc_str(&row, "replicaSet", doc_str(&row, "set", ""));
      // Under Compose and Helm, a name need not reveal its set.
      if (!doc_has(status, "data") && strncmp(name, set, strlen(set)) != 0)
        name = arena_printf(a, "%s (%s)", name, set);
      name_width = BSON_MAX(name_width, (int)strlen(name));
      const char *region = text_plain(a, doc_str(&row, "region", "")); // A tag can have any text.
      if (*region) region_width = BSON_MAX(region_width, (int)strlen(region) + 2);
      host_width = BSON_MAX(host_width, (int)strlen(host));
      if (pass < 2) continue;
      output_row(arena_printf(a, "  %-*s  %-*s%-12s  %-*s", name_width, name, region_width, region,
                              doc_str(&row, "state", ""), *remarks ? host_width : 0, host),
                 remarks);
    }
  }
}

static void print_table(struct arena *a, const bson_t *status, const char *observer) {
  const char *mode = doc_str(status, "mode", "unknown"), *data = doc_str(status, "data", ""), *note;
  bson_t one;
  if (observer)
    output_row(arena_printf(a, "The cluster as %s sees it (%s mode):", observer, mode), "");
  else
    output_row(arena_printf(a, "%s    %s%s%s mode", doc_str(status, "uri", ""), data, *data ? "    " : "", mode), "");
  (void)puts("");
  print_rows(a, status);
  for (struct array_reader r = array_at(status, "notes"); array_next_str(&r, &note);) {
    (void)puts("");
    print_sentence(note);
  }
  if (doc_has(status, "commands")) (void)puts("\nTo repair the cluster, run:");
  output_commands(status);
  for (struct array_reader r = array_at(status, "members"); array_next_doc(&r, &one);) print_rollbacks(a, &one);
  for (struct array_reader r = array_at(status, "problems"); array_next_doc(&r, &one);) {
    (void)puts("");
    print_sentence(doc_str(&one, "text", ""));
    output_commands(&one);
  }
}

int status_print(struct arena *a, const bson_t *status, const char *observer, bool json) {
  if (json)
    output_json(status);
  else
    print_table(a, status, observer);
  return doc_bool(status, "healthy", false) ? 0 : 1;
}
