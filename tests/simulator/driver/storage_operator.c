// The operators of the storage workload. They maintain the writers' collections and the replica set, and they work on
// scratch collections of their own. Their commands may fail. The writers and the final checks notice any damage.
#include <string.h>

#include "common/base/buf.h"
#include "tests/simulator/driver/driver.h"
#include "tests/simulator/driver/storage.h"

enum { PATIENCE_MS = 90000, RETRY_MS = 200, SCRATCH_NAMES = 2, NO_MEMBER = -1, ONLY_PRIMARY = -2 };

static const char *const indexes[] = {
    "'key':{'tags':1}",
    "'key':{'u':1},'unique':true",
    "'key':{'s':1,'v':-1}",
    "'key':{'s':'text'}",
    "'key':{'u':'hashed'}",
    "'key':{'v':1},'partialFilterExpression':{'v':{'$gt':1}}",
    "'key':{'$**':1},'wildcardProjection':{'pad':0}",
};
enum { INDEXES = sizeof indexes / sizeof *indexes };

static struct fleet *fleet_of(const struct actor *a) {
  return &a->run->fleet;
}

// Returns whether the command has succeeded.
static bool on_member(struct actor *a, int member, const char *name, const char *db, const char *command) {
  int previous = a->router;
  a->router = member;
  bool ok = !reply_code(actor_call(a, db, command));
  a->router = previous;
  report_count(&a->run->report, name, ok ? OUTCOME_OK : OUTCOME_FAILED);
  return ok;
}

// In a sharded cluster, the result selects a router.
static int primary_of(void) {
  const struct member_daemon *primary = observer_last_primary(1);
  return primary && !scenario.config_members ? primary->member : 0;
}

static bool on_primary(struct actor *a, const char *name, const char *command) {
  return on_member(a, primary_of(), name, STORAGE_DB, command);
}

static int any_member(struct actor *a) {
  return rng_below(&a->rng, fleet_entries(fleet_of(a)));
}

static int any_collection(struct actor *a) {
  return rng_below(&a->rng, ((const struct storage_run *)a->run)->collections);
}

// --- the writers' collections ---

static void create_index(struct actor *a, int collection) {
  int i = rng_below(&a->rng, INDEXES);
  (void)on_primary(a, "create index",
                   TEXT(a, "'createIndexes':'c%d','indexes':[{%s,'name':'i%d'}]", collection, indexes[i], i));
}

// The writers create the other collections implicitly.
void operator_create_collections(struct actor *a) {
  static const char *const options[] = {"", ",'clusteredIndex':{'key':{'_id':1},'unique':true}",
                                        ",'changeStreamPreAndPostImages':{'enabled':true}"};
  for (int i = 0; i < 3; i++) {
    (void)on_primary(a, "create", TEXT(a, "'create':'c%d'%s", i, ONE_OF(a, options)));
    for (int n = rng_below(&a->rng, 3); n > 0; n--) create_index(a, i);
  }
}

static void change_indexes(struct actor *a) {
  int collection = any_collection(a), index = rng_below(&a->rng, INDEXES), choice = rng_below(&a->rng, 10);
  if (choice < 6) return create_index(a, collection);
  const char *hidden = rng_chance(&a->rng, 30) ? "true" : "false";
  (void)on_primary(a, "change index",
                   choice < 9
                       ? TEXT(a, "'dropIndexes':'c%d','index':'i%d'", collection, index)
                       : TEXT(a, "'collMod':'c%d','index':{'name':'i%d','hidden':%s}", collection, index, hidden));
}

static void validate(struct actor *a, const char *collection) {
  int previous = a->router;
  a->router = any_member(a);
  const bson_t *reply = actor_call(a, STORAGE_DB, TEXT(a, "'validate':'%s','full':true", collection));
  if (!reply_code(reply) && !doc_bool(reply, "valid", false))
    report_violation(&a->run->report, "validate of %s on member %d replied %s", collection, a->router,
                     doc_text(a->arena, reply));
  a->router = previous;
}

static void inspect(struct actor *a) {
  static const char *const of_collection[] = {"collStats", "listIndexes", "compact", "count", "dataSize"};
  static const char *const of_database[] = {"dbStats", "dbHash", "listCollections"};
  static const char *const of_member[] = {"serverStatus", "replSetGetStatus", "fsync", "currentOp", "replSetGetConfig"};
  static const char *const any = "'$readPreference':{'mode':'nearest'},'maxTimeMS':5000";
  int member = any_member(a);
  switch (rng_below(&a->rng, 5)) {
  case 0: return validate(a, TEXT(a, "c%d", any_collection(a)));
  case 1:
    return (void)on_member(a, member, "inspect", STORAGE_DB,
                           TEXT(a, "'%s':'c%d',%s", ONE_OF(a, of_collection), any_collection(a), any));
  case 2: return (void)on_member(a, member, "inspect", STORAGE_DB, TEXT(a, "'%s':1,%s", ONE_OF(a, of_database), any));
  case 3: return (void)on_member(a, member, "inspect", "admin", TEXT(a, "'%s':1,%s", ONE_OF(a, of_member), any));
  default:
    (void)on_member(
        a, member, "inspect", "local",
        TEXT(a, "'find':'oplog.rs','sort':{'$natural':%d},'limit':20,%s", rng_chance(&a->rng, 50) ? 1 : -1, any));
  }
}

// --- scratch collections ---

// The values of `k` collide now and then.
static void fill_scratch(struct actor *a, const char *name) {
  struct buf list __attribute__((cleanup(buf_cleanup))) = {0};
  int n = (int)draw_magnitude(&a->rng, 1, 100);
  for (int i = 0; i < n; i++)
    buf_printf(&list, "%s{'k':[%d,%d],'t':{'$date':{'$numberLong':'%d'}}}", i ? "," : "",
               rng_below(&a->rng, 20 * n * n), rng_below(&a->rng, 20 * n * n), rng_below(&a->rng, 1000000));
  (void)on_primary(a, "scratch write", TEXT(a, "'insert':'%s','documents':[%s],'ordered':false", name, buf_str(&list)));
}

static void alter_scratch(struct actor *a, const char *name) {
  const char *other = TEXT(a, STORAGE_DB ".scratch%d", rng_below(&a->rng, SCRATCH_NAMES));
  switch (rng_below(&a->rng, 6)) {
  case 0:
    return (void)on_member(a, primary_of(), "scratch rename", "admin",
                           TEXT(a, "'renameCollection':'" STORAGE_DB ".%s','to':'%s','dropTarget':true", name, other));
  case 1:
    return (void)on_primary(a, "scratch write",
                            TEXT(a, "'delete':'%s','deletes':[{'q':{'k':{'$mod':[3,0]}},'limit':0}]", name));
  case 2:
    return (void)on_primary(a, "scratch write",
                            TEXT(a, "'update':'%s','updates':[{'q':{},'u':{'$inc':{'k.0':1}},'multi':true}]", name));
  case 3: return (void)on_primary(a, "scratch convert", TEXT(a, "'convertToCapped':'%s','size':4096", name));
  default:
    (void)on_primary(a, "scratch convert", TEXT(a, "'collMod':'%s','index':{'name':'k','prepareUnique':true}", name));
    if (on_primary(a, "scratch convert", TEXT(a, "'collMod':'%s','index':{'name':'k','unique':true}", name)))
      validate(a, name);
  }
}

static void use_scratch(struct actor *a) {
  static const char *const options[] = {"",
                                        "",
                                        "",
                                        ",'capped':true,'size':4096,'max':30",
                                        ",'timeseries':{'timeField':'t'}",
                                        ",'clusteredIndex':{'key':{'_id':1},'unique':true}"};
  const char *name = TEXT(a, "scratch%d", rng_below(&a->rng, SCRATCH_NAMES));
  if (rng_chance(&a->rng, 50)) {
    (void)on_primary(a, "scratch drop", TEXT(a, "'drop':'%s'", name));
    (void)on_primary(a, "create", TEXT(a, "'create':'%s'%s", name, ONE_OF(a, options)));
    (void)on_primary(a, "create index", TEXT(a, "'createIndexes':'%s','indexes':[{'key':{'k':1},'name':'k'}]", name));
  }
  fill_scratch(a, name);
  alter_scratch(a, name);
}

// --- the replica set ---

// Repeats the command until the member replies, or is down. Either ends the state that the command ends.
static void undo_on_member(struct actor *a, int member, const char *command) {
  int previous = a->router;
  a->router = member;
  while (reply_code(actor_call(a, "admin", command)) == ERR_HostUnreachable &&
         fleet_entry(fleet_of(a), member)->state != STATE_DOWN)
    wait_ms(RETRY_MS);
  a->router = previous;
}

// Only one operator does this, so that the holds do not overlap.
static void hold_member(struct actor *a) {
  int member = any_member(a);
  bool locks = rng_chance(&a->rng, 60);
  (void)on_member(a, member, "hold member", "admin",
                  locks ? "'fsync':1,'lock':true" : "'configureFailPoint':'stopReplProducer','mode':'alwaysOn'");
  wait_ms((int)draw_magnitude(&a->rng, 100, 3000));
  undo_on_member(a, member, locks ? "'fsyncUnlock':1" : "'configureFailPoint':'stopReplProducer','mode':'off'");
}

// Gives the set the members whose bits are set in `members`. The member `preferred` gets a higher priority.
// With ONLY_PRIMARY, all members except `on` get the priority 0.
static bool reconfigure(struct actor *a, int on, unsigned members, int preferred, bool force) {
  struct fleet *f = fleet_of(a);
  const char *list = "";
  for (int m = 0; m < f->plan.members; m++) {
    if (!(members & 1U << m)) continue;
    const char *role = m == preferred ? "'priority':2" : "'priority':1";
    if (preferred == ONLY_PRIMARY && m != on) role = "'priority':0";
    role = TEXT(a, "%s%s", role, fleet_member_tags(f, m));
    if (m == fleet_data_members(f, 1)) role = "'arbiterOnly':true";
    list =
        actor_join(a, list, TEXT(a, "{'_id':%d,'host':'127.0.0.1:%d',%s}", m, fleet_entry(f, m)->process.port, role));
  }
  a->router = on;
  int64_t version = reply_i64(actor_call(a, "admin", "'replSetGetConfig':1"), "config.version");
  return version > 0 && on_member(a, on, force ? "forced reconfiguration" : "reconfiguration", "admin",
                                  TEXT(a,
                                       "'replSetReconfig':{'_id':'sh1','version':%lld,'members':[%s],'settings':"
                                       "{'electionTimeoutMillis':%d}},'force':%s,'maxTimeMS':20000",
                                       (long long)version + 1, list, f->plan.election_ms, force ? "true" : "false"));
}

static unsigned all_members(const struct actor *a) {
  return (1U << fleet_of(a)->plan.members) - 1;
}

// Requests the removal and returns true if the set is healthy. The set could otherwise be left with a wiped member.
static bool try_removal(struct actor *a, int member) {
  struct fleet *f = fleet_of(a);
  if (atomic_exchange(&f->reducing, true)) return false;
  bool healthy = fleet_set_is_well(f, 1);
  if (healthy) (void)reconfigure(a, primary_of(), all_members(a) & ~(1U << member), NO_MEMBER, false);
  atomic_store(&f->reducing, false);
  return healthy;
}

static void change_members(struct actor *a) {
  int choice = rng_below(&a->rng, 4), member = any_member(a);
  if (choice == 0) return (void)on_member(a, member, "freeze", "admin", "'replSetFreeze':2");
  if (choice == 1) return (void)on_member(a, member, "step up", "admin", "'replSetStepUp':1");
  if (choice == 2 && member != primary_of() && try_removal(a, member)) wait_ms((int)draw_magnitude(&a->rng, 10, 3000));
  (void)reconfigure(a, primary_of(), all_members(a), rng_chance(&a->rng, 40) ? member : NO_MEMBER, false);
}

void operator_turn(struct actor *a) {
  int choice = rng_below(&a->rng, 100);
  if (fleet_is_sharded(fleet_of(a)) && (a->id || rng_chance(&a->rng, 70)))
    mover_turn(a);
  else if (choice < 30)
    change_indexes(a);
  else if (choice < 60)
    inspect(a);
  else if (choice < 80 || a->id || fleet_is_sharded(fleet_of(a)))
    use_scratch(a);
  else
    (choice < 90 ? hold_member : change_members)(a);
  arena_reset(a->arena);
}

static bool await_members(struct actor *a, unsigned members) {
  int64_t end = now_ms() + PATIENCE_MS;
  for (; !reconfigure(a, primary_of(), members, NO_MEMBER, false) && now_ms() < end; wait_ms(RETRY_MS)) {
    // A secondary must join a primary and an arbiter without a priority.
    if (fleet_of(a)->plan.arbiter) (void)reconfigure(a, primary_of(), members, ONLY_PRIMARY, false);
    fleet_poll(fleet_of(a));
  }
  if (now_ms() >= end) report_violation(&a->run->report, "the set cannot be reconfigured to the members %#x", members);
  return now_ms() < end;
}

bool operator_restore_members(struct actor *a) {
  if (!await_members(a, all_members(a))) return false;
  int64_t end = now_ms() + PATIENCE_MS;
  for (; !fleet_set_is_well(fleet_of(a), 1) && now_ms() < end; wait_ms(RETRY_MS)) fleet_poll(fleet_of(a));
  if (now_ms() >= end) report_violation(&a->run->report, "not every member has caught up and votes");
  return now_ms() < end;
}

void operator_recover_from_one_member(struct actor *a, int survivor) {
  struct fleet *f = fleet_of(a);
  unsigned members = 1U << survivor;
  if (survivor == fleet_data_members(f, 1)) f->plan.arbiter = false; // the recovery makes it an ordinary member
  observer_forget_history(1);
  daemon_start(f, fleet_entry(f, survivor));
  int64_t end = now_ms() + PATIENCE_MS;
  for (; !fleet_primary(f, 1) && now_ms() < end; wait_ms(RETRY_MS)) {
    (void)reconfigure(a, survivor, members, NO_MEMBER, true);
    fleet_poll(f);
  }
  if (now_ms() >= end)
    return report_violation(&a->run->report, "member %d is not primary after a forced reconfiguration", survivor);
  for (int m = 0; m < f->plan.members; m++) {
    if (m == survivor) continue;
    daemon_wipe(f, fleet_entry(f, m));
    daemon_start(f, fleet_entry(f, m));
    if (!await_members(a, members |= 1U << m)) return;
  }
  (void)operator_restore_members(a);
}
