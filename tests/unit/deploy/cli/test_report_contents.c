// The causes of a failed command, the summaries of a run, and the advice on keys.
#include "common/workload/test_run.h"
#include "deploy/cli/test/keys_file.h"
#include "tests/unit/deploy/cli/reports.h"

// --- causes ---

enum source { FINDING, ACCEPTED, SUSPECT, EVENT, SOURCES };

// The rows are in the order of their likelihood. A row without `text` is never a cause.
static const struct {
  enum source source;
  const char *fields, *text;
  const char *needs; // the row is a cause only in a run that has one of these counters, or secondaries
} causes[] = {
    {FINDING, "'kind':'rejected'", "rejects"},
    {FINDING, "'kind':'unique-index-conflict'", "unique index"},
    {EVENT, "'action':'crash'", "was killed"},
    {FINDING, "'kind':'retry-differs'", "loses its write"},
    {SUSPECT, "'cause':'retry-differs'", "loses its write|own code"},
    {EVENT, "'action':'retry','outcome':'not-retried'", "not retried"},
    {FINDING, "'kind':'duplicated-insert'", "twice", "lostReplies failovers"},
    {FINDING, "'kind':'stale-read'", "secondary", "secondaries"},
    {SUSPECT, "'cause':'stale-read'", "secondary|own code", "secondaries"},
    {FINDING, "'kind':'outside-transaction'", "outside"},
    {FINDING, "'kind':'parallel-in-transaction'", "parallel"},
    {ACCEPTED, "'kind':'rejected','cause':'old'", "rejects"},
    {ACCEPTED, "'kind':'unique-index-conflict','cause':'old'", "unique index"},
    {ACCEPTED, "'kind':'stale-read','cause':'old'", "secondary", "secondaries"},
    {SUSPECT, "'cause':'order'", "order"},
    {EVENT, "'action':'conflict','outcome':'retried'", "aborted"},
    {EVENT, "'action':'retry'", "aborted"},
    {SUSPECT, "'cause':'retry'", "aborted"},
    {EVENT, "'action':'stream'", "resumed"},
    {EVENT, "'action':'lost-reply'", "no retry"},
    {EVENT, "'action':'stream','outcome':'retried','detail':'before its first event'", "opened after the write"},
    {SUSPECT, "'cause':'count'", "orphans", "migrations staleRouters"},
    {SUSPECT, "'cause':'test-count'", "orphans", "migrations staleRouters"},
    {SUSPECT, "'cause':'index'", "indexes"},
    {FINDING, "'kind':'broadcast-read'"},
    {FINDING, "'kind':'unique-index-conflict','ns':'shop.plain'"},
    {ACCEPTED, "'kind':'outside-transaction','cause':'old'"},
    {EVENT, "'action':'lost-reply','outcome':'retried'"},
    {EVENT, "'action':'stream','outcome':'retried'"},
    {EVENT, "'action':'failover'"},
    {EVENT, "'action':'of-a-newer-router'"},
};

static void check_causes(const struct combination *c, const char *condition) {
  const char *lists[SOURCES] = {"", "", "", ""}, *expected = "", *text = "";
  for (size_t i = 0; i < c->n; i++) {
    size_t row = c->at[i];
    const char *doc = finding(TEXT("%s," AT("f%zu.js", 1), causes[row].fields, row));
    lists[causes[row].source] = with_item(lists[causes[row].source], doc);
    if (causes[row].source == ACCEPTED) lists[FINDING] = with_item(lists[FINDING], doc);
  }
  struct report_settings settings = failing_on("");
  settings.exit_code = 3;
  settings.baseline = baseline_of(memory, JSON("{'findings':[%s]}", lists[ACCEPTED]));
  const struct report *r = report_of(JSON("{'findings':[%s],'suspects':[%s],'chaos':{'events':[%s],'counts':{'%s':1}},"
                                          "'collections':[{'ns':'shop.orders','key':{'k':1}},{'ns':'shop.plain'}]%s}",
                                          lists[FINDING], lists[SUSPECT], lists[EVENT], condition,
                                          strcmp(condition, "secondaries") ? "" : ",'staleReadsOnSecondaries':true"),
                                     settings);
  for (size_t row = 0; row < ROWS(causes); row++) {
    if (!has_row(c, row)) continue;
    const char *file = TEXT("f%zu.js", row);
    bool is_cause = causes[row].text && (!causes[row].needs || strstr(causes[row].needs, condition));
    expected = TEXT("%s|%s%s", expected, is_cause ? "" : "!", file);
    for (size_t i = 0; is_cause && i < r->n_causes; i++)
      if (strstr(cause_text(memory, &r->causes[i]), file))
        assert_parts(cause_text(memory, &r->causes[i]), causes[row].text);
  }
  for (size_t i = 0; i < r->n_causes; i++) text = with_item(text, cause_text(memory, &r->causes[i]));
  assert_parts(text, expected);
}

static void causes_have_the_same_rank_in_any_combination(void **state) {
  static const char *const conditions[] = {"pauses",     "lostReplies",  "failovers",
                                           "migrations", "staleRouters", "secondaries"};
  for (struct combination c = {ROWS(causes)}; next_combination(&c);)
    for (size_t i = 0; i < ROWS(conditions); i++)
      if (c.n == 1 || i == test_random() % ROWS(conditions)) check_causes(&c, conditions[i]);
}

// --- summaries ---

#define SHARDED "'collections':[{'ns':'a.b','key':{'k':1}}]"
#define CHAOS(counts, fields) "'chaos':{'counts':{" counts "}," fields "}"
#define EVENTS(list) "'events':[" list "]"
#define ABORTED(fields) "{'action':'retry','outcome':'retried'," fields "}"
#define STREAM(detail, line) "{'action':'stream','outcome':'retried','detail':'" detail "'," AT("a.js", line) "}"
#define PROBED(fields) "'collections':[{'ns':'a.b','keySource':'probe'," fields "}]," ONE("broadcast-read", "'count':1")
#define COUNTED "'suspects':[{'cause':'count','ns':'a.b'}]"
#define ONE(kind, fields) "'findings':[{'kind':'" kind "','ns':'a.b'," fields "}]"
#define SPARED "'sparedTransactions':{'baseline':1,'tests':1}"
#define KEY_UPDATE(fields)                                                                                             \
  "'findings':[{'kind':'rejected','ns':'a.b','method':'m'},{'kind':'shard-key-update'," fields "}]"

static const struct {
  int exit_code;
  const char *reply, *terminal, *files, *fail_on;
} summaries[] = {
    {0, SHARDED, "Sharding report|No findings|!Incomplete|!Chaos|!repeat", "a.b", "all"},
    {0, "'collections':[{'ns':'a.b'}]", "No collection stayed", "No collection stayed"},
    {0, "'collections':[{'ns':'a.a'},{'ns':'a.b','key':{'k':1}},{'ns':'a.c'}]", "!Incomplete"},
    {0, "'collections':[{'ns':'a.b'}],'topology':'replicaSet'", "Failover report|!Incomplete", "!sharded"},
    {0, "'collections':[{'ns':'a.b'}],'unmatchedRules':'x.y'", "No rule|x.y|a.b|!Incomplete", "No rule"},
    {0, ONE("stale-read", "'count':1"), "1 finding.|Failed", "Failed", "all"},
    {0, ONE("rejected", "'check':'rejected-request'"), "Failed", NULL, "all"},
    {0, ONE("rejected", "'count':1"), "None fails the run.", NULL, "stale-read"},
    {0, ONE("rejected", "'count':1"), "1 finding.|!None"},
    {1, ONE("rejected", "'count':1"), "exit code 1|!1 finding|!lists", "!None fails", "stale-read"},
    {1, ONE("rejected", "'count':1"), "exit code 1|matches 1 finding|!Other findings", NULL, "all"},
    {0, ONE("unhandled-error", "'count':1"), "Failed: 1 error|!matches|!None", NULL, "all"},
    {0, ONE("broadcast-write", "'method':'deleteMany','shape':{}"), "1 clean-up|!No findings|!Fix first|!empties",
     "empties 1 collection"},
    {0, ONE("broadcast-write", "'method':'deleteMany','shape':{}"), "Fix first|Failed", "!empties", "all"},
    {0, "'notes':['One.','" NOTE_ON_FEW_DOCUMENTS "','Two.'],'chaos':{'notes':['Three.']}", "One.|Two.|!little|!Three",
     "One.|Two.|little|Three"},
    {0, "'withoutLine':{'noSourceMap':2,'noCaller':3}," ONE("rejected", "'count':1"), "2 operations had|!3 op",
     "2 operations had|3 operations had"},
    {0, "'withoutLine':{'nodeHookMissing':2}," ONE("rejected", AT("a.js", 1)), "!source line", "source line"},
    {1, "'withoutLine':{'pythonHookMissing':2}", "Python"},
    {1, "'withoutLine':{'noCaller':2}", "!source line|!fault"},
    {0, CHAOS("'failovers':1,'pauses':2", "'seed':7"), "seed 7|1 failover, 2 pauses. No error", "seed 7"},
    {0, CHAOS("", "'errors':3,'unfinished':1"), "2 errors reached|1 transaction remained|!No error"},
    {0, CHAOS("'lostReplies':2,'retries':1,'conflicts':1,'streams':1", EVENTS("{'outcome':'retried'},{}")),
     "4 faults|!No error"},
    {0, CHAOS("'lostReplies':1", EVENTS("{}")), "1 fault is unknown"},
    {0, CHAOS("'lostReplies':1", EVENTS("{'outcome':'retried'}")), "No error|!unknown"},
    {0, CHAOS("'streams':1", EVENTS("{'outcome':'retried'}")), "!No error"},
    {0, "'transactions':1,'spared':[{'count':2},{'count':3}]," CHAOS("", "'seed':1"), "spared 5|!No error"},
    {0, CHAOS("'crashes':1", EVENTS("{},{'action':'crash'," AT("a.js", 1) "}")), "primary at a.js:1|!No error",
     "primary at"},
    {0, CHAOS("", "'streamsWithoutFaults':1"), "all,streams"},
    {1, CHAOS("", "'streamsWithoutFaults':1"), "no injected fault|!all,streams"},
    {0, "'topology':'replicaSet'," CHAOS("", "'streamsWithoutFaults':1"), "!all,streams"},
    {0, CHAOS("", "'missed':{'crashes':'B','failovers':'A','pauses':'C'}," SPARED),
     "failover|because A|crash|because B|baseline| or test|!because C|!comment", "because B"},
    {0, CHAOS("'pauses':1", "'sparedTransactions':{'comment':1}"), "shardlet:allow"},
    {0, CHAOS("'conflicts':1", SPARED), "!Incomplete"},
    {0, CHAOS("'retries':1", SPARED), "!Incomplete"},
    {1, CHAOS("'migrations':1,'failovers':0,'pauses':1", "'seed':1"), "No fault is known|migrations, pauses."},
    {0, SHARDED "," COUNTED, "too high", "too high"},
    {0, "'collections':[{'ns':'a.b'}]," COUNTED, "!too high"},
    {1, SHARDED "," COUNTED "," CHAOS("'migrations':1", "'seed':1"), "orphans", "!too high"},
    {1,
     CHAOS("", EVENTS(ABORTED(AT("b.js", 7)) "," ABORTED(AT("a.js", 4)) "," ABORTED(AT("a.js", 9)) "," ABORTED(
                   AT("a.js", 9)))),
     "aborted: a.js:9, 4; b.js:7\n"},
    {1,
     ONE("outside-transaction", CALLED("a.js", 2, "a.js", 1)) "," CHAOS(
         "", EVENTS(ABORTED("'ns':'a.b'," AT("a.js", 7)) "," ABORTED(AT("a.js", 1)))),
     "aborted: a.js:7, a.b\n"},
    {1,
     ONE("retry-differs", "'count':1") "," CHAOS("",
                                                 EVENTS(ABORTED("'ns':'a.b'") "," ABORTED("'ns':'a.c','label':'L'"))),
     "aborted: a.c (L)\n"},
    {1, "'suspects':[{'cause':'not-retried'," AT("a.js", 1) "},{'cause':'retry'," AT("a.js", 1) "}]",
     "own code|!aborted"},
    {1, ONE("not-retried", "'count':1") "," CHAOS("", EVENTS("{'action':'retry','outcome':'unfinished'}")),
     "--saveBaseline|!failed a request"},
    {1,
     CHAOS("", EVENTS(STREAM("before its first event", 1) "," STREAM("before its first event",
                                                                     2) "," STREAM("after an event", 1))),
     "waits for: a.js:2|!a.js:1"},
    {1, "'topology':'replicaSet','staleReadsOnSecondaries':true," ONE("stale-read", "'count':1"), "--members 1"},
    {1, "'staleReadsOnSecondaries':true," ONE("stale-read", "'count':1"), "!--members"},
    {1, KEY_UPDATE("'ns':'a.b','method':'m'"), "!Other findings"},
    {1, KEY_UPDATE("'ns':'a.b','method':'m'"), "Other findings", NULL, "all"},
    {1, KEY_UPDATE("'ns':'a.c','method':'m'"), "Other findings"},
    {1, KEY_UPDATE("'ns':'a.b','method':'n'"), "Other findings"},
    {0, "'notes':['A.','B.','C.','D.']", "C.|!D.|!lists|!Shard keys", "D."},
    {0, ONE("rejected", "'labels':['L']"), "in: L"},
    {0, ONE("rejected", "'labels':['L']," AT("a.js", 1)), "!in:", "Labels: L"},
    {0, ONE("rejected", "'count':1"), "!in:|!lists"},
    {0, PROBED("'advice':'no-clear-key'"), "no new key for a.b|1 finding of the default shard key|!No findings"},
    {0,
     "'collections':[{'ns':'a.b','reason':'R'},{'ns':'a.c','key':{'k':1}},{'ns':'a.d','keySource':'none'},{'ns':'a.e','"
     "reason':'R'}]",
     "Not sharded: a.b, a.e (R)|Not sharded: a.d (no rule matches it)|No findings|!a.c"},
    {1, PROBED("'advice':'no-clear-key'"), "!Shard keys"},
    {0, PROBED("'advice':'shard','suggestions':[{}]"), "Shard keys|!no new key"},
    {0, "'errors':{}", "nothing was tested|!No unhandled|!report:", "Failover report|nothing was tested"},
    {0, "'errors':{'accepted':2}", "spared 2|!nothing|!No unhandled"},
    {0, "'errors':{'operations':2,'tried':2,'runs':3,'notes':['One.']}",
     "No unhandled|One.|2 of 2 operations in 3 runs", "One."},
    {0,
     "'errors':{'operations':2,'tried':1,'incomplete':'Partial.','untried':[{'method':'find','ns':'a.b','library':'L'}]"
     "}",
     "Partial.|The tried|find on a.b, through L|1 of 2|!No unhandled", "Partial.|Not tried: find"},
    {0, "'errors':{'untried':[{},{},{},{},{},{},{},{},{},{'ns':'tenth'},{'ns':'last'}]}", "tenth|and 1 more|!last",
     "last"},
    {4, "'errors':{}", "exit code 4"},
    {0,
     "'errors':{'tried':1},'findings':[{'kind':'rejected'},{'kind':'unhandled-error','problem':'P1','code':'f();'},{'"
     "kind':'unhandled-error','problem':'P2'}]",
     "rejects|2 database errors|P1:|f();|P2.|Failed: 2 errors|matches 1|!No unhandled|!2. A", NULL, "all"},
};

static void a_summary_states_only_what_the_run_supports(void **state) {
  for (size_t i = 0; i < ROWS(summaries); i++) {
    struct report_settings settings = failing_on(summaries[i].fail_on ? summaries[i].fail_on : "");
    settings.exit_code = summaries[i].exit_code;
    const struct report *r = report_of(JSON("{%s}", summaries[i].reply), settings);
    assert_parts(formatted(format_terminal, r), summaries[i].terminal);
    assert_parts(formatted(format_terminal, r), "!(null)|! 0 more|! 0 other");
    if (!summaries[i].files) continue;
    assert_parts(formatted(format_html, r), summaries[i].files);
    assert_parts(formatted(format_junit, r), summaries[i].files);
    assert_parts(formatted(format_markdown, r), summaries[i].files);
  }
}

// --- advice ---

#define PROBE "'keySource':'probe','key':{'_id':'hashed'},"
#define CHOSEN "'keySource':'rule','key':{'k':1},"
#define BEST(fields) ",'suggestions':[{" fields ",'key':{'u':1},'targetedShare':0.75}]"
#define CANDIDATE(fields) ",'candidate':{'key':{'u':1},'targetedShare':0.001," fields "}"

static const struct {
  const char *fields, *saved, *text; // `saved` is the key in the file of --saveKeys
  bool on_terminal;
} advice[] = {
    {PROBE "'advice':'shard'" BEST("'sharedBy':2,'warnings':['W.']"), "{\"u\": 1}",
     "75% of 12|2 collections|W.|!current", true},
    {CHOSEN "'advice':'shard'" BEST("'sharedBy':1,'targetedShare':0.999"), "{\"u\": 1}",
     "99%|current key {k: 1} targets 25%|!share", true},
    {PROBE "'advice':'shard'" BEST("'addsFindings':true,'broadcasts':[{" AT("a.go", 9) "}]"), NULL,
     "1 place|a.go:9|omits|add findings", true},
    {PROBE "'advice':'shard-after-change'" BEST("'blockedBy':[{" AT("a.go", 3) "}]"), NULL, "rewrite|a.go:3", true},
    {CHOSEN "'broadcasts':[{" CALLED("w", 1, "x", 1) "},{" CALLED("v", 1, "y", 1) "},{" CALLED("w", 1, "z", 1) "}]",
     "{\"k\": 1}", "3 places|from x:1), v:1, w:1 (called from z"},
    {CHOSEN "'advice':'keep'", "{\"k\": 1}", "{k: 1} targets 25% of 12"},
    {PROBE "'advice':'keep'", "{\"_id\": \"hashed\"}", "targets"},
    {PROBE "'advice':'keep','adviceReason':'R'", NULL, "no rule, because R"},
    {"'keySource':'unsharded'", "false", "stays unsharded"},
    {PROBE "'advice':'leave-unsharded','adviceReason':'R'" CANDIDATE("'blockingIndexes':[{'n':1},{'m':1}]"), NULL,
     "unsharded, because R| 1%|{n: 1} and {m: 1}"},
    {PROBE "'advice':'no-clear-key'" CANDIDATE("'blockingIndexes':[{'n':1}],'doubt':'D'"), NULL,
     "no clear|but D|!unique"},
    {PROBE "'advice':'too-few-operations'" BEST("'doubt':'D'"), NULL, "too few|{u: 1}|but D"},
    {CHOSEN "'advice':'no-clear-key'", "{\"k\": 1}", "no clear"},
};

static const char *saved_keys(const struct report *r, const char *path) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  struct error err;
  assert_true(
      keys_file_format(memory, &(struct output_file){path, path}, r->collections, r->n_collections, &out, &err));
  return arena_strdup(memory, buf_str(&out));
}

static void a_collection_has_the_same_advice_beside_any_others(void **state) {
  for (struct combination c = {ROWS(advice)}; next_combination(&c);) {
    const char *list = "";
    bool saves = false;
    for (size_t i = 0; i < c.n; i++)
      list = with_item(
          list, TEXT("{'ns':'a.c%zu','applicationOperations':{'all':12,'targeted':3},%s}", i, advice[c.at[i]].fields));
    const struct report *r = report_of(JSON("{'collections':[%s]}", list), failing_on(""));
    const char *keys = saved_keys(r, ""), *terminal = formatted(format_terminal, r);
    for (size_t i = 0; i < c.n; i++) {
      const struct collection_summary *s = map_gets(r->collection_of, TEXT("a.c%zu", i));
      const char *text = s->advice, *saved = advice[c.at[i]].saved;
      for (const char **detail = s->details; *detail; detail++) text = with_item(text, *detail);
      assert_parts(with_item(text, s->evidence), advice[c.at[i]].text);
      assert_parts(keys, saved ? TEXT("\"%s\": %s\n", s->ns, saved) : TEXT("# %s: |!\"%s\"", s->ns, s->ns));
      assert_int_equal(occurrences(terminal, TEXT("%s:", s->ns)), advice[c.at[i]].on_terminal);
      saves |= saved && advice[c.at[i]].on_terminal;
    }
    assert_int_equal(occurrences(terminal, "Run with --saveKeys"), saves);
  }
}

static void a_saved_pattern_changes_no_other_collection(void **state) {
  static const char *const rows[][2] = {
      {"'ns':'a.jobs_archive'", "\"a.jobs_archive\": false|\"a.jobs_*\""},
      {"'ns':'a.jobs_failed'", "\"a.jobs_failed\": {\"old\": 1}|\"a.jobs_*\"|\"*failed.x\""},
      {"'ns':'a.jobs_done','key':{'d':1}", "\"a.jobs_done\": {\"d\": 1}|\"a.jobs_*\"|!done\": false"},
      {"'ns':'a.jobs_2_log','pattern':'a.jobs_*_log'", "\"a.jobs_*_log\": false|\"a.jobs_*\""},
      {"'ns':'a.jobs_2','pattern':'a.jobs_*','key':{'k':1}", "\"a.jobs_*\": {\"k\": 1}|!jobs_2"},
      {"'ns':'b1.users','pattern':'*.users','key':{'k':1}", "\"*.users\": {\"k\": 1}"},
      {"'ns':'a.users'", "!\"a.users\""},
  };
  FILE *file = fopen(TEXT("%s/keys.yaml", scratch_folder), "we");
  assert_true(file && fputs("shardKeys:\n  'a.*failed': {old: 1}\n  '*failed.x': false\n", file) >= 0 && !fclose(file));
  for (struct combination c = {ROWS(rows)}; next_combination(&c);) {
    const char *list = "{'ns':'a.jobs_1','pattern':'a.jobs_*','key':{'k':1},'applicationOperations':{'all':1}}";
    for (size_t i = 0; i < c.n; i++)
      list = with_item(list, TEXT("{%s,'applicationOperations':{'all':%zu}}", rows[c.at[i]][0], 2 * i));
    const char *keys =
        saved_keys(report_of(JSON("{'collections':[%s]}", list), failing_on("")), TEXT("%s/keys.yaml", scratch_folder));
    for (size_t i = 0; i < c.n; i++) assert_parts(keys, rows[c.at[i]][1]);
  }
}

static void write_keys(const char *path, const char *text) {
  FILE *file = fopen(path, "we");
  assert_true(file && fputs(text, file) >= 0 && !fclose(file));
}

static void saving_keys_keeps_the_comments_of_the_user(void **state) {
  static const char *const rows[][2] = {
      {"shardKeys: # header\n  # above z\n  a.z: {k: 1} # beside z\n  a.c: {old: 1} # beside c\n  # last\nshards: 2\n",
       "shardKeys:  # header\n|\"a.c\": {\"k\": 1}  # beside c\n  # above z\n  \"a.z\": {\"k\": 1}  # beside z\n  # "
       "last\n"},
      {"\ufeffshardKeys: {\"a.\u00e9\u00e9 #x\": false} # one\r\n", "#x\": false  # one\r\n|!)\n"},
      {"shardKeys:\n  a.c: false # legal\n", "# a.c: delete your rule|\"a.c\": false  # legal\n"},
      {"shardKeys:\n  - a.x={k:1} # x\n\t# y\n  - a.y:\n      k: 1 # first\n      # second\n      m: 1\n  - a.z: "
       "false\n",
       "\"a.x\": {\"k\": 1}  # x\n  # y\n  # second\n  \"a.y\": {\"k\": 1, \"m\": 1}  # first\n"},
      {"shardKeys:\n  # none yet\n  {}\n", "shardKeys:\n  # none yet\n"},
  };
  const char *path = TEXT("%s/commented.yaml", scratch_folder);
  const struct report *r =
      report_of(JSON("{'collections':[{'ns':'a.c','applicationOperations':{'all':1}," CHOSEN "'advice':'keep'},"
                     "{'ns':'a.few','applicationOperations':{'all':1},'advice':'too-few-operations'}]}"),
                failing_on(""));
  for (size_t i = 0; i < ROWS(rows); i++) {
    write_keys(path, rows[i][0]);
    const char *keys = saved_keys(r, path);
    assert_parts(keys, rows[i][1]);
    assert_int_equal(occurrences(keys, "# a.few: "), 1);
    write_keys(path, keys);
    assert_int_equal(strlen(saved_keys(r, path)), strlen(keys)); // No comment is lost or repeated.
  }
  __attribute__((cleanup(buf_cleanup))) struct buf text = {};
  buf_printf(&text, "shards: 2 # agreed\nshardAll: true\n");
  assert_true(keys_file_set_shards(memory, &(struct output_file){path, path}, 3, true, &text, &(struct error){}));
  assert_string_equal(buf_str(&text), "shards: 3  # agreed\nshardAll: true\n");
}

static void accepted_errors_are_not_called_absent(void **state) {
  for (int i = 0; i < 4; i++) {
    const bson_t *reply = JSON("{'errors':{'tried':1},'findings':[%s]}", i / 2 ? "{'kind':'unhandled-error'}" : "");
    struct report_settings settings = failing_on("");
    settings.baseline = baseline_of(memory, reply);
    settings.new_baseline.path = i % 2 ? "b.json" : NULL;
    assert_parts(formatted(format_terminal, report_of(reply, settings)), i == 3 ? "!unhandled" : "No new unhandled");
  }
}

static void an_event_states_its_outcome(void **state) {
  static const char *const rows[][2] = {
      {"'stream'", "may not have resumed"},
      {"'stream','outcome':'retried'", "!resumed"},
      {"'lost-reply','outcome':'not-retried'", "cannot retry"},
      {"'retry','outcome':'unfinished'", "no further attempt"},
      {"'retry','method':'insert','cause':'transaction'", "aborted: commit of the transaction"},
      {"'failover','method':'find','at':{'$date':{'$numberLong':'1005'}}", "00:00:01.005Z|down (sh1): "}};
  for (size_t i = 0; i < ROWS(rows); i++) {
    const char *event = TEXT("{'action':%s,'target':'sh1'}", rows[i][0]);
    struct report_settings settings = failing_on("");
    settings.exit_code = 1;
    const struct report *r = report_of(JSON("{'chaos':{'events':[%s,%s]}}", event, event), settings);
    assert_parts(r->events[1], rows[i][1]);
    assert_true(r->faults[0] && !r->faults[1]);
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(saving_keys_keeps_the_comments_of_the_user),
      cmocka_unit_test(causes_have_the_same_rank_in_any_combination),
      cmocka_unit_test(a_summary_states_only_what_the_run_supports),
      cmocka_unit_test(a_collection_has_the_same_advice_beside_any_others),
      cmocka_unit_test(a_saved_pattern_changes_no_other_collection),
      cmocka_unit_test(accepted_errors_are_not_called_absent),
      cmocka_unit_test(an_event_states_its_outcome),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
