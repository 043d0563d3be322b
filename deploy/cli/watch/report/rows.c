#include "deploy/cli/watch/report/rows.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arena_map.h"
#include "common/tools/control/duration.h"
#include "common/tools/control/list_text.h"

enum {
  CLOCK_ERROR_MS = 20,    // between the times of two daemons' records
  NEW_OBSERVER_MS = 5000, // replaces PROBE_MS if this command must first find another router
  FAILED_WORK_MS = 1000,  // A command that fails sooner was only rejected.
};

// The claim that a command normally causes stands for its effect. CLAIM_KINDS means that it changes no subject.
static const struct command_kind {
  const char *name, *kind;
  enum claim_kind effect;
  const char *one, *several; // complete the sentence about its targets
} command_kinds[] = {
    {"kill", "killed", CLAIM_KILLED, "was killed", "were killed"},
    {"kill --clean", "stopping", CLAIM_STOPPING, "was shut down", "were shut down"},
    {"restart", "restart", CLAIM_STOPPING, "was restarted", "were restarted"},
    {"pause", "paused", CLAIM_PAUSED, "was paused", "were paused"},
    {"cut", "isolated", CLAIM_ISOLATED, "was cut off the network", "were cut off the network"},
    {"cut --from", "cut", CLAIM_CUT, "was cut from", "were cut from"},
    {"stall", "stall", CLAIM_STALL, "was stalled", "were stalled"},
    {"delay", "delay", CLAIM_DELAY, "got a reply delay", "got a reply delay"},
    {"delay --from", "link delay", CLAIM_LINK_DELAY},
    {"lag", "lag", CLAIM_LAG, "got a replication lag", "got a replication lag"},
    {"step-down", "handover", CLAIM_PRIMARY, "was asked to step down", "were asked to step down"},
    {"hold", "hold", CLAIM_HOLD, "No operation was seen at the hold"},
    {"add-shard", "add-shard", CLAIM_KINDS, "A shard was added"},
    {"remove-shard", "remove-shard", CLAIM_KINDS, "A shard was drained"},
};

enum part_state { PART_AWAITED, PART_HOLDS, PART_UNKNOWN, PART_OVER };

struct part {
  struct row *row;
  enum claim_kind effect;  // of its command, or the kind of its first claim
  const char *name, *peer; // each may be ""
  int64_t start_ms, end_ms;
  int64_t timer_ms;   // the time at which its timer ends the fault, or 0
  int64_t awaited_ms; // the command cannot have caused a claim that begins later
  enum part_state state;
  enum claim_kind last; // the kind of its latest claim, or CLAIM_KINDS before the first
};

struct builder {
  const struct run_record *record;
  struct arena *arena;
  struct rows rows;
  struct part **parts; // in the order of their start, apart from the failures of the second pass
  size_t n_parts, parts_capacity, rows_capacity;
  struct map *current; // the latest part of each subject
};

static struct row *add_row(struct builder *b, struct row row) {
  b->rows.all = arena_grow(b->arena, b->rows.all, b->rows.n, &b->rows_capacity, sizeof *b->rows.all);
  return b->rows.all[b->rows.n++] = arena_memdup(b->arena, &row, sizeof row);
}

static bool is_open(const struct part *p) {
  return p && (p->state == PART_HOLDS || p->state == PART_UNKNOWN);
}

// A new part replaces the earlier one of its subject. `subject` may be NULL.
static void add_part(struct builder *b, const char *subject, struct part part) {
  b->parts = arena_grow(b->arena, b->parts, b->n_parts, &b->parts_capacity, sizeof *b->parts);
  struct part *p = b->parts[b->n_parts++] = arena_memdup(b->arena, &part, sizeof part);
  struct part *before = subject ? map_puts(b->current, subject, p) : nullptr;
  if (!before) return;
  if (before->timer_ms) before->timer_ms = BSON_MIN(before->timer_ms, p->start_ms);
  if (before->state != PART_HOLDS) return;
  before->end_ms = BSON_MAX(before->end_ms, p->start_ms);
  before->state = PART_OVER;
  p->state = PART_HOLDS; // The repetition of a fault causes no new claim.
}

// --- commands ---

static bool has_failed(const struct kept_command *c) {
  return !doc_bool(c->note, "ok", true);
}

static int64_t done_ms(const struct kept_command *c) {
  return c->start_ms + doc_i64(c->note, "ms", 0);
}

static const struct command_kind *kind_of(struct arena *a, const bson_t *note) {
  const char *name =
      arena_printf(a, "%s%s%s", doc_str(note, "do", ""), doc_bool(note, "clean", false) ? " --clean" : "",
                   doc_has(note, "peers") || doc_has(note, "clients") || doc_has(note, "links") ? " --from" : "");
  for (size_t i = 0; i < sizeof command_kinds / sizeof *command_kinds; i++)
    if (!strcmp(name, command_kinds[i].name)) return &command_kinds[i];
  return nullptr;
}

// A command skips a target that is down or already has the fault, and omits it from its reply.
static bool has_reached(const bson_t *note, const bson_t *target) {
  const char *name;
  for (struct array_reader names = array_at(note, "names"); array_next_str(&names, &name);)
    if (!strcmp(name, doc_str(target, "name", ""))) return true;
  return !doc_has(note, "names");
}

static void add_command_part(struct builder *b, struct row *row, enum claim_kind effect, const char *name,
                             const char *peer) {
  const struct kept_command *c = row->command;
  const char *subject = effect == CLAIM_PRIMARY ? nullptr : subject_of(b->arena, effect, name, peer);
  const struct part *before = subject ? map_gets(b->current, subject) : nullptr;
  int64_t for_ms = has_failed(c) ? 0 : doc_i64(c->note, "for", 0),
          timer_ms = for_ms > 0 ? c->start_ms + BSON_MIN(for_ms, INT32_MAX) : 0;
  bool is_bounded = effect == CLAIM_HOLD ? has_failed(c) : timer_ms || doc_has(c->note, "ok");
  if (before && (before->row == row || (has_failed(c) && before->state != PART_OVER))) return;
  add_part(b, subject,
           (struct part){row, effect, name, peer, c->start_ms, effect == CLAIM_PRIMARY ? done_ms(c) : c->start_ms,
                         timer_ms, is_bounded ? BSON_MAX(timer_ms, done_ms(c)) : b->record->end_ms, PART_AWAITED,
                         CLAIM_KINDS});
}

static void add_cuts(struct builder *b, struct row *row, const char *name) {
  const char *client;
  bson_t peer;
  for (struct array_reader peers = array_at(row->command->note, "peers"); array_next_doc(&peers, &peer);)
    if (strcmp(run_record_name(b->record, &peer), name) != 0)
      add_command_part(b, row, CLAIM_CUT, name, run_record_name(b->record, &peer));
  for (struct array_reader clients = array_at(row->command->note, "clients"); array_next_str(&clients, &client);)
    add_command_part(b, row, CLAIM_CLIENT_CUT, name, client);
}

// Each rule is a part. Returns the sentence about them.
static const char *add_link_delays(struct builder *b, struct row *row) {
  struct bson_array far = {.bson = arena_bson(b->arena)};
  const char *from;
  bson_t links;
  if (!doc_doc(row->command->note, "links", &links) || has_failed(row->command)) return "The command failed.";
  const char *what = doc_str(&links, "what", "");
  for (struct array_reader r = array_at(&links, "from"); array_next_str(&r, &from); bson_array_add_str(&far, from))
    add_command_part(b, row, CLAIM_LINK_DELAY, what, from);
  if (!far.n) add_command_part(b, row, CLAIM_LINK_DELAY, what, "");
  return arena_printf(b->arena, "The links from %s to %s got a round trip of %s.", what,
                      far.n ? list_text(b->arena, far.bson) : "the other daemons",
                      duration_text(b->arena, doc_i64(&links, "duration", 0)));
}

static const char *command_text(const struct builder *b, const struct kept_command *c, const struct command_kind *kind,
                                const struct bson_array *names) {
  struct arena *a = b->arena;
  struct bson_array far = {.bson = arena_bson(a)};
  const char *client;
  bson_t peer;
  if (has_failed(c)) return "The command failed.";
  if (!kind->several && kind->effect == CLAIM_KINDS && !doc_has(c->note, "ok"))
    return "The command was not seen to finish.";
  if (!kind->several) return arena_printf(a, "%s.", kind->one);
  for (struct array_reader peers = array_at(c->note, "peers"); array_next_doc(&peers, &peer);)
    if (names->n != 1 || strcmp(run_record_name(b->record, &peer), doc_str(names->bson, "0", "")) != 0)
      bson_array_add_str(&far, run_record_name(b->record, &peer));
  for (struct array_reader clients = array_at(c->note, "clients"); array_next_str(&clients, &client);)
    bson_array_add_str(&far, client);
  return arena_printf(a, "%s %s%s%s.", names->n ? list_text(a, names->bson) : "No daemon",
                      names->n > 1 ? kind->several : kind->one, far.n ? " " : "", far.n ? list_text(a, far.bson) : "");
}

static void add_command(struct builder *b, const struct kept_command *c) {
  const struct command_kind *kind = kind_of(b->arena, c->note);
  struct bson_array names = {.bson = arena_bson(b->arena)};
  bson_t target;
  if (!kind) return;
  struct row *row = add_row(b, (struct row){c, kind->kind, "", .start_ms = c->start_ms, .end_ms = c->start_ms});
  if (kind->effect == CLAIM_CUT && !doc_has(c->note, "peers")) row->kind = claim_kind_name(CLAIM_CLIENT_CUT);
  if (kind->effect == CLAIM_HOLD) add_command_part(b, row, CLAIM_HOLD, "", "");
  for (struct array_reader targets = array_at(c->note, "targets");
       kind->several && array_next_doc(&targets, &target);) {
    if (!has_reached(c->note, &target)) continue;
    const char *name = run_record_name(b->record, &target), *lane = run_record_lane(b->record, name);
    row->lane = !names.n || !strcmp(row->lane, lane) ? lane : "";
    bson_array_add_str(&names, name);
    if (kind->effect == CLAIM_CUT)
      add_cuts(b, row, name);
    else
      add_command_part(b, row, kind->effect, name, "");
  }
  row->fault = kind->effect == CLAIM_LINK_DELAY ? add_link_delays(b, row) : command_text(b, c, kind, &names);
}

// --- claims ---

static bool is_silence(enum claim_kind kind) {
  return kind == CLAIM_UNREACHABLE || kind == CLAIM_UNRESPONSIVE || kind == CLAIM_UNANSWERED;
}

// These describe a real network failure, but they can also follow from another fault.
static bool is_symptom(enum claim_kind kind) {
  return kind == CLAIM_LOST_LINK || kind == CLAIM_HIDDEN || kind == CLAIM_BLIND;
}

// claims.def lists the injected faults together.
static bool is_fault(enum claim_kind kind) {
  return claim_is_absence(kind) || (kind >= CLAIM_CUT && kind <= CLAIM_HOLD) || kind == CLAIM_LINK_DELAY ||
         kind == CLAIM_DISK;
}

static int64_t earliest_of(const struct kept_claim *k) {
  if (k->when.earliest_ms) return k->when.earliest_ms;
  return k->when.latest_ms - (is_silence(k->kind) ? NEW_OBSERVER_MS : PROBE_MS);
}

// Returns true if an absence can be a phase of the part's fault.
static bool fits(const struct part *p, enum claim_kind kind) {
  if (kind == CLAIM_STARTING || kind == CLAIM_UNRESPONSIVE || kind == CLAIM_UNANSWERED) return true;
  if (p->effect == CLAIM_PAUSED) return kind == CLAIM_PAUSED;
  if (kind == CLAIM_PAUSED) return !p->row->command && is_silence(p->last);
  return p->last != CLAIM_STARTING || kind == CLAIM_RESTARTED; // Otherwise the next process has failed too.
}

static bool belongs_to(const struct part *p, const struct kept_claim *k) {
  bool is_absence = claim_is_absence(k->kind) && k->kind != CLAIM_ISOLATED;
  if (is_absence && !fits(p, k->kind)) return false;
  // A new process is the first sign of a kill that has happened while nobody could probe, however long that lasted.
  if (k->kind == CLAIM_RESTARTED &&
      (p->last == CLAIM_KINDS ? !has_failed(p->row->command) : p->last == CLAIM_UNANSWERED && p->state != PART_OVER))
    return true;
  // A daemon that halts itself does so just after its reply.
  if (p->row->command && p->last == CLAIM_KINDS && earliest_of(k) <= p->awaited_ms + PROBE_MS / 2) return true;
  if (p->state == PART_HOLDS) return claim_is_absence(k->kind) || k->kind == CLAIM_HOLD;
  if (p->state == PART_UNKNOWN)
    return !is_absence || earliest_of(k) <= BSON_MAX(p->end_ms, p->timer_ms) + NEW_OBSERVER_MS;
  // A router answers probes until its shutdown has ended, and the next observer can be the first to see a process return.
  bool may_continue = p->last == CLAIM_STOPPING || p->last == CLAIM_UNANSWERED || k->kind == CLAIM_RESTARTED;
  return is_absence && may_continue &&
         earliest_of(k) <= p->end_ms + (p->last == CLAIM_STOPPING ? p->awaited_ms - p->start_ms : 0);
}

static bool meets_row(const struct builder *b, int64_t at_ms) {
  for (size_t i = 0; i < b->rows.n; i++)
    if (b->rows.all[i]->start_ms <= at_ms && at_ms <= b->rows.all[i]->end_ms) return true;
  return false;
}

static struct row *add_failure(struct builder *b, const struct kept_claim *k) {
  int64_t start_ms = k->when.earliest_ms ? k->when.earliest_ms : k->when.latest_ms;
  return add_row(b, (struct row){nullptr, k->kind_name, k->lane, k->text, start_ms, k->when.latest_ms});
}

static void begin_subjects(struct builder *b, size_t index) {
  const struct kept_claim *k = b->record->claims[index];
  struct row *own = nullptr;
  for (const char **subject = k->subjects; *subject; subject++) {
    struct part *p = map_gets(b->current, *subject);
    if (!p || !belongs_to(p, k)) {
      if (k->kind == CLAIM_LINK_DELAY) continue; // A distance that was set before the run is its normal condition.
      if (k->kind == CLAIM_STARTING || (is_symptom(k->kind) && !own && meets_row(b, k->when.latest_ms))) continue;
      if (!own) own = add_failure(b, k);
      add_part(
          b, *subject,
          (struct part){own, k->kind, k->name, "", own->start_ms, .awaited_ms = own->start_ms, .last = CLAIM_KINDS});
      p = b->parts[b->n_parts - 1];
    }
    if (k->kind == CLAIM_HOLD && p->last == CLAIM_KINDS) {
      p->start_ms = p->row->start_ms = k->when.latest_ms;
      p->row->fault = k->text;
      p->row->lane = k->lane;
    }
    // The launcher's record is more exact than a probe that has preceded it.
    if (!p->row->command && is_silence(p->last) && !is_silence(k->kind) && k->kind != CLAIM_STARTING &&
        k->kind != CLAIM_RESTARTED) {
      p->row->fault = k->text;
      p->row->kind = k->kind_name;
    }
    p->state = k->kind == CLAIM_RESTARTED ? PART_OVER : PART_HOLDS;
    p->end_ms = BSON_MAX(p->end_ms, k->when.latest_ms);
    p->last = k->kind;
    b->rows.owners[index] = p->row;
  }
}

static void end_subjects(struct builder *b, size_t index) {
  const struct kept_claim *k = b->record->claims[index];
  for (const char **subject = k->subjects; *subject; subject++) {
    struct part *p = map_gets(b->current, *subject);
    if (!is_open(p) || (k->kind == CLAIM_UNANSWERED && p->last != CLAIM_UNANSWERED)) continue;
    // Nothing shows that a hold which was no longer reported has kept its operation until now.
    if (p->state == PART_HOLDS || (k->kind != CLAIM_HOLD && k->state != CLAIM_UNKNOWN))
      p->end_ms = BSON_MAX(p->end_ms, k->when.latest_ms);
    p->state = k->state == CLAIM_UNKNOWN ? PART_UNKNOWN : PART_OVER;
    if (!b->rows.owners[index]) b->rows.owners[index] = p->row;
  }
}

static void follow_claim(struct builder *b, size_t index) {
  const struct kept_claim *k = b->record->claims[index];
  if (k->kind == CLAIM_HOLD ? k->holds_operation : k->state == CLAIM_HOLDS)
    begin_subjects(b, index);
  else
    end_subjects(b, index);
}

// --- ends ---

// Decides the end from the part's claims, and else from its timer.
static void close_part(const struct run_record *r, struct part *p) {
  bool has_expired = p->timer_ms && p->timer_ms <= r->end_ms;
  if (p->state == PART_HOLDS) p->end_ms = r->end_ms;
  if (p->timer_ms && (p->state == PART_AWAITED || p->state == PART_UNKNOWN)) {
    p->end_ms = BSON_MAX(p->end_ms, BSON_MIN(p->timer_ms, r->end_ms));
    // A killed daemon may have failed to start.
    if (has_expired && (p->state == PART_AWAITED || p->effect == CLAIM_PAUSED)) p->state = PART_OVER;
    if (!has_expired) p->state = PART_UNKNOWN;
  }
  // The timer also ends the fault of a daemon that can no longer report it.
  if (has_expired && !claim_is_absence(p->effect) && (is_open(p) || p->end_ms > p->timer_ms + PROBE_MS)) {
    p->end_ms = p->timer_ms;
    p->state = PART_OVER;
  }
}

// Returns true if the fault ends with the command.
static bool is_work(const struct row *row) {
  const char *name = row->command ? doc_str(row->command->note, "do", "") : "";
  return !strcmp(name, "restart") || !strcmp(name, "step-down") || strstr(name, "-shard");
}

static void close_rows(struct builder *b, size_t first_row, size_t first_part) {
  for (struct row **row = b->rows.all + first_row; row < b->rows.all + b->rows.n; row++) {
    const struct kept_command *c = (*row)->command;
    (*row)->has_ended = is_work(*row) ? doc_has(c->note, "ok") : !strcmp((*row)->kind, "hold");
    if (is_work(*row)) (*row)->end_ms = (*row)->has_ended ? done_ms(c) : b->record->end_ms;
  }
  for (size_t i = first_part; i < b->n_parts; i++) {
    struct part *p = b->parts[i];
    close_part(b->record, p);
    p->row->end_ms = BSON_MAX(p->row->end_ms, p->end_ms);
    p->row->has_ended |= p->state == PART_OVER && !is_work(p->row);
  }
  for (size_t i = first_part; i < b->n_parts; i++) b->parts[i]->row->has_ended &= !is_open(b->parts[i]);
}

// --- elections ---

// Returns true if the part's fault can make this member lose its role in this way.
static bool can_unseat(const struct builder *b, const struct part *p, const char *member, enum handover handover) {
  if (p->effect == CLAIM_CUT)
    return !handover && (!strcmp(p->name, member) || !strcmp(p->peer, member)) &&
           !strcmp(run_record_lane(b->record, p->name), run_record_lane(b->record, p->peer));
  if (strcmp(p->name, member) != 0 || handover == HANDOVER_OTHER) return false;
  if (p->effect == CLAIM_PRIMARY || p->effect == CLAIM_STOPPING) return true;
  if (handover == HANDOVER_SHUTDOWN) // The probes can miss the shutdown itself.
    return !p->row->command && claim_is_absence(p->effect) && p->effect != CLAIM_PAUSED && p->effect != CLAIM_ISOLATED;
  return !handover && claim_is_absence(p->effect);
}

// `leader` is the last claim that has named the set's primary, and may be NULL.
static struct row *row_of_election(const struct builder *b, const struct kept_claim *k,
                                   const struct kept_claim *leader) {
  const struct part *found = nullptr;
  for (size_t i = 0; (k->former || leader) && i < b->n_parts; i++) {
    const struct part *p = b->parts[i];
    if (!can_unseat(b, p, k->former ? k->former : leader->name, k->handover)) continue;
    // A primary hands over before anyone sees its shutdown.
    if (p->start_ms > k->when.latest_ms && (k->handover != HANDOVER_SHUTDOWN || p->row->command)) continue;
    if (k->former ? p->end_ms < earliest_of(k) : p->start_ms < leader->when.latest_ms) continue;
    if (!found || (found->effect == CLAIM_CUT && p->effect != CLAIM_CUT) || !k->former) found = p;
  }
  return found ? found->row : nullptr;
}

static void add_elections(struct builder *b) {
  struct map *leaders = map_in_arena(b->arena);
  for (size_t i = 0; i < b->record->n_claims; i++) {
    struct kept_claim *k = b->record->claims[i];
    if (k->state != CLAIM_HOLDS || (k->kind != CLAIM_ELECTED && k->kind != CLAIM_PRIMARY)) continue;
    const struct kept_claim *leader = map_gets(leaders, k->lane);
    if (k->kind == CLAIM_ELECTED || !leader || strcmp(leader->name, k->name) != 0) (void)map_puts(leaders, k->lane, k);
    if (k->kind != CLAIM_ELECTED) continue;
    struct row *row = row_of_election(b, k, leader);
    if (!row && k->handover == HANDOVER_REQUESTED) {
      row = add_failure(b, k);
      *row = (struct row){nullptr,       "handover",       k->lane, *k->detail ? k->detail : k->text,
                          row->start_ms, .has_ended = true};
    }
    if (!row) continue;
    b->rows.owners[i] = row;
    row->end_ms = BSON_MAX(row->end_ms, k->when.latest_ms);
    if (!row->command && k->handover && k->when.earliest_ms)
      row->start_ms = BSON_MIN(row->start_ms, k->when.earliest_ms);
  }
}

// --- the result ---

static bool was_rejected(const struct builder *b, const struct row *row) {
  if (!row->command || !has_failed(row->command)) return false;
  for (size_t i = 0; i < b->record->n_claims; i++)
    if (b->rows.owners[i] == row) return false;
  return !is_work(row) || done_ms(row->command) - row->start_ms < FAILED_WORK_MS;
}

static int compare_starts(const void *left, const void *right) {
  const struct row *a = *(struct row *const *)left, *b = *(struct row *const *)right;
  return a->start_ms != b->start_ms ? (a->start_ms < b->start_ms ? -1 : 1) : strcmp(a->fault, b->fault);
}

struct rows rows_build(const struct run_record *r) {
  struct builder b = {r, r->arena, .current = map_in_arena(r->arena)};
  size_t next = 0, kept = 0;
  b.rows.owners = arena_zalloc(r->arena, (r->n_claims + 1) * sizeof *b.rows.owners);
  b.rows.all = arena_grow(r->arena, nullptr, 0, &b.rows_capacity, sizeof *b.rows.all);
  for (size_t i = 0; i < r->n_claims; i++) {
    while (next < r->n_commands && r->commands[next]->start_ms <= r->claims[i]->when.latest_ms + CLOCK_ERROR_MS)
      add_command(&b, r->commands[next++]);
    if (is_fault(r->claims[i]->kind)) follow_claim(&b, i);
  }
  while (next < r->n_commands) add_command(&b, r->commands[next++]);
  close_rows(&b, 0, 0);
  add_elections(&b);
  size_t first_row = b.rows.n, first_part = b.n_parts;
  for (size_t i = 0; i < r->n_claims; i++)
    if (is_symptom(r->claims[i]->kind)) follow_claim(&b, i);
  close_rows(&b, first_row, first_part);
  for (size_t i = 0; i < b.rows.n; i++)
    if (!was_rejected(&b, b.rows.all[i])) b.rows.all[kept++] = b.rows.all[i];
  b.rows.n = kept;
  qsort(b.rows.all, b.rows.n, sizeof *b.rows.all, compare_starts);
  return b.rows;
}
