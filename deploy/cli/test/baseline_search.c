#include "deploy/cli/test/baseline_search.h"

#include <stdio.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/fault_kinds.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/test/publish.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

enum { MAX_RUNS = 100 };

struct baseline_search {
  struct arena *arena;
  const bson_t *configure;
  struct bson_array findings;
  struct bson_array of_tests;   // the suspects that are errors in the tests' own operations
  struct bson_array guesses;    // operations that are spared because the command fails without a finding
  struct map *entries, *tokens; // sets; the first has the results of entry_key()
  enum survey stage;
  int runs, exit_code;
  bool has_chaos, aborts_statements, plain_set, done;
};

struct baseline_search *baseline_search_new(struct arena *a, const bson_t *configure) {
  struct baseline_search *s = arena_alloc(a, sizeof *s);
  const char *faults = joined_strings(a, configure, "chaos", SIZE_MAX);
  *s = (struct baseline_search){.arena = a,
                                .configure = configure,
                                .findings.bson = arena_bson(a),
                                .of_tests.bson = arena_bson(a),
                                .guesses.bson = arena_bson(a),
                                .entries = map_in_arena(a),
                                .tokens = map_in_arena(a),
                                .stage = SURVEY_COMMITS,
                                .has_chaos = *faults != 0};
  for (const struct fault_description *k = fault_kinds; k < fault_kinds + FAULT_KINDS; k++)
    s->aborts_statements |= k->properties & ABORTS_BYSTANDERS && strstr(faults, k->setting);
  return s;
}

// If the command fails although the guesses are spared, they were not the cause.
static bool keeps_guesses(const struct baseline_search *s) {
  return s->guesses.n && !(s->done && s->exit_code);
}

static const bson_t *document_of(const struct baseline_search *s) {
  bson_t *doc =
      ARENA_BCON(s->arena, "findings", BCON_ARRAY(s->findings.bson), "suspects", BCON_ARRAY(s->of_tests.bson));
  if (keeps_guesses(s)) BSON_APPEND_ARRAY(doc, "spared", s->guesses.bson);
  baseline_append_version(doc, s->plain_set);
  return doc;
}

const struct baseline *baseline_search_result(const struct baseline_search *s) {
  return baseline_of(s->arena, document_of(s));
}

const bson_t *baseline_search_next(struct baseline_search *s) {
  static const char *const purposes[] = {[SURVEY_OFF] = "has ordinary chaos",
                                         [SURVEY_COMMITS] = "examines writes and commits, so tests may fail",
                                         [SURVEY_STATEMENTS] =
                                             "examines the statements of transactions, so tests may fail"};
  if (s->done || s->runs == MAX_RUNS) return NULL;
  s->runs++;
  if (s->has_chaos) (void)fprintf(stderr, "shardlet: run %d for the baseline %s\n", s->runs, purposes[s->stage]);
  return configure_command_with(s->arena, s->configure, baseline_search_result(s), s->stage);
}

// Adds the tokens of an entry to a set. Returns whether any was new.
static bool add_tokens(struct arena *a, struct map *set, const bson_t *entry) {
  size_t before = map_count(set);
  for (const char **token = entry_tokens(a, entry); *token; token++) (void)map_puts(set, *token, set);
  return map_count(set) > before;
}

// Returns a text that is equal for the findings that one entry of a baseline accepts. The group is not enough, because an
// entry accepts other generated names only in its own functions, and an entry with a `check` accepts no ordinary finding.
static const char *entry_key(struct arena *a, const bson_t *finding, const char *group) {
  const char *key = arena_printf(a, "%s\n%s\n%s", group, doc_str(finding, "check", ""),
                                 joined_strings(a, finding, "functions", SIZE_MAX));
  for (const bson_t **site = array_docs(a, finding, "sites", NULL); *site; site++)
    key = arena_printf(a, "%s\n%s", key, doc_str(*site, "file", ""));
  return key;
}

// A later run repeats the findings of the earlier ones, possibly under other generated names.
static void add_findings(struct baseline_search *s, const bson_t *report) {
  const struct baseline *earlier = baseline_search_result(s);
  for (const bson_t **f = array_docs(s->arena, report, "findings", NULL); *f; f++) {
    const char *group = finding_group(s->arena, *f);
    bool has_new_token = add_tokens(s->arena, s->tokens, *f);
    if (!has_new_token && baseline_has(earlier, *f, group)) continue;
    if (!map_puts(s->entries, entry_key(s->arena, *f, group), s) || has_new_token) bson_array_add(&s->findings, *f);
  }
}

static void add_suspects(struct baseline_search *s, const bson_t *report, bool guesses) {
  for (const bson_t **x = array_docs(s->arena, report, "suspects", NULL); *x; x++)
    if (suspect_is_guess(*x) == guesses && add_tokens(s->arena, s->tokens, *x))
      bson_array_add(guesses ? &s->guesses : &s->of_tests, *x);
}

// The driver hides a lost reply, but a test can still fail, for example if it counts commands.
static void add_lost_replies(struct baseline_search *s, const bson_t *report) {
  struct arena *a = s->arena;
  for (const bson_t **event = array_docs(a, part_at(a, report, "chaos"), "events", NULL); *event; event++) {
    if (!add_tokens(a, s->tokens, *event)) continue;
    bson_t *guess = ARENA_BCON(a, "cause", BCON_UTF8("lost-reply"));
    bson_copy_to_excluding_noinit(*event, guess, "cause", "at", "action", "target", "detail", "moment", "operation",
                                  "outcome", NULL);
    bson_array_add(&s->guesses, guess);
  }
}

void baseline_search_add(struct baseline_search *s, const bson_t *report, int exit_code) {
  size_t known = map_count(s->tokens);
  const bson_t *counts = part_at(s->arena, report, "chaos.counts");
  bool had_faults = s->stage == SURVEY_OFF || doc_i64(counts, "retries", 0) || doc_i64(counts, "conflicts", 0);
  s->plain_set = report_is_of_plain_set(report);
  s->exit_code = exit_code;
  add_findings(s, report);
  add_suspects(s, report, false);
  if (s->stage == SURVEY_OFF && exit_code && map_count(s->tokens) == known) add_suspects(s, report, true);
  if (s->stage == SURVEY_OFF && exit_code && map_count(s->tokens) == known) add_lost_replies(s, report);
  if (had_faults && map_count(s->tokens) > known) {
    if (s->stage == SURVEY_OFF) s->stage = SURVEY_COMMITS;
    return;
  }
  s->done = s->stage == SURVEY_OFF || !s->has_chaos;
  bool has_transactions = doc_i64(report, "transactions", 0) > 0;
  s->stage = s->stage == SURVEY_COMMITS && s->aborts_statements && has_transactions ? SURVEY_STATEMENTS : SURVEY_OFF;
}

void baseline_search_adopt(struct baseline_search *s, const bson_t *report, int exit_code, int runs) {
  s->runs = runs;
  baseline_search_add(s, report, exit_code);
}

bool baseline_search_save(const struct baseline_search *s, const struct output_file *file) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  struct arena *a = s->arena;
  struct error err = {0};
  const char *guess =
      s->plain_set || configure_command_injects(a, s->configure, "streams") ? "more operation" : "more transaction";
  json_add_report(a, &text, document_of(s));
  if (!publish_file(a, file, &text, &err)) {
    (void)print_error(&err);
    return false;
  }
  (void)fprintf(stderr, "The baseline was written to %s. It results from %s.\n", text_plain(a, file->shown),
                text_count(a, s->runs, "run"));
  if (keeps_guesses(s))
    (void)fprintf(stderr,
                  "The command failed without a finding until chaos spared %s. The file lists them under \"spared\".\n",
                  text_count(a, s->guesses.n, guess));
  if (!s->done)
    (void)fputs("It is incomplete, because the last run still found something new.\n", stderr);
  else if (s->exit_code)
    (void)fputs("It may be incomplete, because the command fails although all findings are accepted.\n", stderr);
  return s->done;
}
