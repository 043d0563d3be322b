// A router's records of failovers, on a virtual clock. common/tools/observer/README.md defines their fields.
#include "common/net/remote/replica_set_internal.h"
#include "tests/unit/tables.h"

static struct replica_set set;
static struct member old_primary, successor;
static int64_t now_ms, last_number;
static const char *run = "";
static bool serves_client;

REPLACE(clock_mono_us, int64_t, void) {
  return now_ms * 1000;
}

REPLACE(operation_serves_client, bool, const struct operation *op) {
  return serves_client;
}

// Returns the records since the last call, without their numbers, their times and their set.
static const char *new_records(void) {
  bson_t *reply = arena_bson(memory), record;
  const char *text = "";
  replica_set_history_reply(JSON("{'run':'%s','after':%lld}", run, (long long)last_number), reply);
  run = doc_str(reply, "run", "");
  for (struct array_reader r = array_at(reply, "records"); array_next_doc(&r, &record);) {
    bson_t *fields = arena_bson(memory);
    bson_copy_to_excluding_noinit(&record, fields, "n", "mono", "set", NULL);
    last_number = doc_i64(&record, "n", 0);
    text = TEXT("%s%s", text, compact(fields));
  }
  return text;
}

static int set_up(void **state) {
  static char name[] = "sh1", hosts[][4] = {"old", "new"};
  set = (struct replica_set){.members = &old_primary, .history.name = name, .election = {0x7f, [10] = 1, 2}};
  old_primary = (struct member){.host = hosts[0], .kind = KIND_PRIMARY, .set = &set, .next = &successor};
  successor = (struct member){.host = hosts[1], .kind = KIND_SECONDARY, .set = &set};
  now_ms = 0;
  serves_client = true;
  (void)new_records();
  return 0;
}

static struct call_trace begin_call(const char *db, enum read_mode mode, const char *body) {
  struct remote_command *command = arena_alloc(memory, sizeof *command);
  *command = (struct remote_command){.db = db, .body = parse_json(body)};
  return call_trace_begin(NULL, &set, mode, command);
}

static void succeed(struct call_trace *t, const char *host, const char *reply) {
  call_trace_sending(t);
  now_ms += 5;
  call_trace_end(t, true, host, parse_json(reply), NULL);
}

static void lose_primary(void) {
  old_primary.kind = KIND_UNKNOWN;
  set_history_primary_lost(&old_primary, "connection");
}

static void find_successor(void) {
  successor.kind = KIND_PRIMARY;
  set_history_primary_found(&successor);
}

#define LOST "{kind:primary_lost,peer:old,reason:connection}"
#define FOUND "{kind:primary_found,peer:new,term:258}"

static void only_an_acknowledged_write_of_a_client_is_the_last_write(void **state) {
  static const struct {
    const char *body, *reply, *db, *host;
    bool is_internal, is_recorded;
  } rows[] = {
      {"{'insert':1}", "{}", "shop", "old", .is_recorded = true},
      {"{'update':1}", "{}", "shop", "old", .is_recorded = true},
      {"{'delete':1}", "{}", "config", "old", .is_recorded = true},
      {"{'findAndModify':1}", "{}", "shop", "old", .is_recorded = true},
      {"{'bulkWrite':1}", "{}", "admin", "old", .is_recorded = true},
      {"{'commitTransaction':1,'autocommit':false}", "{}", "admin", "old", .is_recorded = true},
      {"{'insert':1}", "{}", "live_view", "old", .is_internal = true, .is_recorded = true},
      {"{'insert':1}", "{}", "config", "old", .is_internal = true},
      {"{'insert':1,'autocommit':false}", "{}", "shop", "old"},
      {"{'find':1}", "{}", "shop", "old"},
      {"{'insert':1}", "{'writeErrors':[]}", "shop", "old"},
      {"{'insert':1}", "{'writeConcernError':{}}", "shop", "old"},
      {"{'insert':1}", "{}", "shop", "new"},
  };
  for (size_t i = 0; i < ROWS(rows); i++) {
    (void)set_up(state);
    serves_client = !rows[i].is_internal;
    struct call_trace t = begin_call(rows[i].db, READ_PRIMARY, rows[i].body);
    succeed(&t, rows[i].host, rows[i].reply);
    lose_primary();
    lose_primary();
    assert_int_equal(occurrences(new_records(), "last_write"), rows[i].is_recorded);
  }
}

static void an_outage_is_recorded_once_for_all_its_requests(void **state) {
  struct call_trace before = begin_call("shop", READ_PRIMARY, "{'update':1}");
  succeed(&before, "old", "{'operationTime':{'$timestamp':{'t':7,'i':8}}}");
  struct call_trace sent[3];
  for (size_t i = 0; i < ROWS(sent); i++) {
    sent[i] = begin_call("shop", READ_PRIMARY, "{'insert':1}");
    call_trace_sending(&sent[i]);
  }
  now_ms = 100;
  lose_primary();
  assert_string_equal(new_records(),
                      "{kind:last_write,peer:old,command:update,sentAgo:100.0,repliedAgo:95.0,ts:[7,8]}" LOST);

  struct call_trace held = begin_call("shop", READ_PRIMARY, "{'find':1}");
  struct call_trace unrelated = begin_call("shop", READ_SECONDARY, "{'count':1}");
  const struct error unreachable = {.code = ERR_HostUnreachable}, stale = {.code = ERR_StaleConfig};
  for (int round = 0; round < 2; round++) {
    for (size_t i = 0; i < ROWS(sent); i++) call_trace_interrupted(&sent[i], "old", &unreachable);
    call_trace_waiting(&unrelated);
    call_trace_waiting(&held);
    call_trace_waiting(&sent[0]);
  }
  call_trace_end(&sent[1], false, "old", NULL, &unreachable);
  assert_string_equal(new_records(), "{kind:interrupted,peer:old,command:insert,error:HostUnreachable,sentAgo:95.0}"
                                     "{kind:waiting,command:find}");

  now_ms = 1000;
  find_successor();
  find_successor();
  succeed(&sent[0], "new", "{'operationTime':{'$timestamp':{'t':9,'i':1}}}");
  call_trace_sending(&sent[2]);
  call_trace_sending(&sent[2]);
  call_trace_end(&sent[2], false, "new", JSON("{}"), &stale);
  assert_string_equal(new_records(),
                      FOUND "{kind:resumed,peer:new,command:insert,sentAgo:5.0,waitedMs:1000.0,attempts:2,ts:[9,1]}");
  succeed(&held, "new", "{}");
  assert_string_equal(new_records(), "{kind:settled,held:2,retried:2,failed:1,longestMs:1000.0}");
}

static void the_totals_restart_only_after_all_requests_have_ended(void **state) {
  for (int outage = 0; outage < 2; outage++) {
    struct call_trace t = begin_call("shop", READ_PRIMARY, "{'find':1}");
    call_trace_waiting(&t); // The set still has its primary.
    assert_string_equal(new_records(), "");
    lose_primary();
    call_trace_waiting(&t);
    find_successor();
    lose_primary();
    find_successor();
    succeed(&t, "new", "{}");
    assert_parts(new_records(), LOST "{kind:waiting,command:find}" FOUND LOST FOUND "{kind:resumed|attempts:1}"
                                     "{kind:settled,held:1,retried:0,failed:0,longestMs:5.0}");
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(only_an_acknowledged_write_of_a_client_is_the_last_write),
      cmocka_unit_test_setup(an_outage_is_recorded_once_for_all_its_requests, set_up),
      cmocka_unit_test_setup(the_totals_restart_only_after_all_requests_have_ended, set_up),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
