#include "common/tools/control/problems.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/bson/doc_array.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/control/health.h"
#include "common/tools/control/list_text.h"
#include "common/tools/control/user_commands.h"

// Each of `set`, `name`, `ns` and `command` may be NULL.
struct problem {
  const char *kind, *set, *name, *ns;
  const char *summary, *remedy; // sentences; with a command, the remedy ends with a colon
  const char *command;
};

static void add(struct arena *a, struct bson_array *list, const struct problem *p) {
  bson_t *row = arena_bson(a);
  struct bson_array commands = {.bson = arena_bson(a)};
  char *text = arena_printf(a, "%s %s", p->summary, p->remedy);
  if (p->command)
    bson_array_add_str(&commands, p->command);
  else
    text[strlen(text) - 1] = '.';
  BSON_APPEND_UTF8(row, "kind", p->kind);
  if (p->set) BSON_APPEND_UTF8(row, "set", p->set);
  if (p->name) BSON_APPEND_UTF8(row, "name", p->name);
  if (p->ns) BSON_APPEND_UTF8(row, "ns", p->ns);
  BCON_APPEND(row, "summary", BCON_UTF8(p->summary), "text", BCON_UTF8(text), "commands", BCON_ARRAY(commands.bson));
  bson_array_add(list, row);
}

// --- the balancer and drains (configsvr/balancer/obstacles.h) ---

struct obstacle {
  const struct roster *roster;
  struct arena *arena;
  const bson_t *row;
  const char *shard, *ns, *to, *zone;
  const char *js_shard, *js_ns, *js_to; // the same as JavaScript literals
  bool draining;
};

static const char *on_router(const struct obstacle *o, const char *script) {
  return user_mongosh_command(o->roster, NULL, script);
}

static const char *cannot_drain(const struct obstacle *o, const char *cause) {
  return arena_printf(o->arena, "The drain of %s cannot finish, because %s.", o->shard, cause);
}

// Returns an error message as a sentence.
static const char *error_of(const struct obstacle *o) {
  const char *error = doc_str(o->row, "error", "");
  return arena_printf(o->arena, "%s%s", error, *error && error[strlen(error) - 1] == '.' ? "" : ".");
}

static const char *clock_text(struct arena *a, time_t seconds) {
  char text[64];
  struct tm parts;
  bool is_soon = seconds - time(NULL) < 12L * 3600;
  return localtime_r(&seconds, &parts) && strftime(text, sizeof text, is_soon ? "%T %Z" : "%F %T %Z", &parts)
             ? arena_strdup(a, text)
             : "later";
}

static void word_orphans(const struct obstacle *o, struct problem *p) {
  struct arena *a = o->arena;
  const char *subject = o->draining ? arena_printf(a, "The drain of %s", o->shard) : "The balancer";
  p->summary =
      arena_printf(a, "%s is waiting, because %s cannot receive %s %s from %s while it has orphans in that range.",
                   subject, o->to, o->ns, doc_str(o->row, "range", ""), o->shard);
  if (!doc_has(o->row, "until")) {
    p->remedy =
        arena_printf(a,
                     "%s deletes them when the queries that were running before the range left it have ended. To "
                     "end the wait, close your old cursors on %s.",
                     o->to, o->ns);
    return;
  }
  p->remedy = arena_printf(a, "%s keeps them until %s. To end the wait, turn off its delay for orphans:", o->to,
                           clock_text(a, (time_t)doc_i64(o->row, "until", 0)));
  p->command = user_mongosh_command(o->roster, doc_str(o->row, "toHosts", ""),
                                    "db.adminCommand({setParameter: 1, orphanCleanupDelaySecs: 0})");
}

static void word_jumbo(const struct obstacle *o, struct problem *p) {
  struct arena *a = o->arena;
  if (o->draining) {
    p->summary = cannot_drain(o, arena_printf(a, "it has jumbo chunks of %s", o->ns));
    p->remedy = "A drain moves chunks of any size once you clear their flags:";
    p->command =
        on_router(o, arena_printf(a,
                                  "const c = db.getSiblingDB('config'); c.chunks.find({uuid: "
                                  "c.collections.findOne({_id: %s}).uuid, shard: %s, jumbo: true}).forEach(k => "
                                  "db.adminCommand({clearJumboFlag: %s, bounds: [k.min, k.max]}))",
                                  o->js_ns, o->js_shard, o->js_ns));
    return;
  }
  p->summary = o->zone ? arena_printf(a,
                                      "The balancer cannot move a chunk of %s from %s to the zone %s, because the "
                                      "chunk is jumbo.",
                                      o->ns, o->shard, o->zone)
                       : arena_printf(a,
                                      "The balancer cannot even out %s, because the chunks that it would move off %s "
                                      "are jumbo.",
                                      o->ns, o->shard);
  p->remedy = "To let it split such a chunk, add a field to the shard key with refineCollectionShardKey.";
}

// Returns the name in the recipient's error about a missing index (recipient_collection.c), or NULL.
static const char *missing_index(const struct obstacle *o) {
  static const char before[] = "shard is missing the index ";
  const char *start = strstr(doc_str(o->row, "error", ""), before);
  const char *end = start ? strstr(start += strlen(before), " and has chunks of ") : NULL;
  return end ? arena_strndup(o->arena, start, (size_t)(end - start)) : NULL;
}

static void word_failing_migration(const struct obstacle *o, struct problem *p) {
  struct arena *a = o->arena;
  const char *index = missing_index(o), *dot = strchr(o->ns, '.');
  p->summary = arena_printf(a, "The balancer's last %lld migrations of %s from %s have failed.",
                            (long long)doc_i64(o->row, "failures", 0), o->ns, o->shard);
  if (index && dot) {
    p->remedy = arena_printf(
        a, "%s lacks the index %s. Create that index again through a router, or drop it on all shards:", o->to, index);
    p->command = on_router(o, arena_printf(a, "db.getSiblingDB(%s).getCollection(%s).dropIndex(%s)",
                                           user_js_string(a, arena_strndup(a, o->ns, (size_t)(dot - o->ns))),
                                           user_js_string(a, dot + 1), user_js_string(a, index)));
    return;
  }
  p->remedy = arena_printf(a,
                           "The last one went to %s, and it ended with this error: %s The balancer keeps trying. The "
                           "donor's log has the details:",
                           o->to, error_of(o));
  p->command = user_shardlet_command(o->roster, "logs", o->shard);
}

static void word_failing_round(const struct obstacle *o, struct problem *p) {
  p->summary = "The balancer's last round failed before it moved anything.";
  p->remedy = arena_printf(o->arena, "The error was: %s Balancing continues by itself when you remove that cause.",
                           error_of(o));
}

static void word_further(const struct obstacle *o, struct problem *p) {
  p->set = NULL;
  p->summary = "The balancer has more obstacles than it lists.";
  p->remedy = "Remove these to see the next ones.";
}

static void word_stopped(const struct obstacle *o, struct problem *p) {
  p->summary = cannot_drain(o, "the balancer is stopped");
  p->remedy = "Start the balancer:";
  p->command = on_router(o, "sh.startBalancer()");
}

static void word_window(const struct obstacle *o, struct problem *p) {
  p->summary = arena_printf(o->arena, "The drain of %s is waiting for the balancer's activeWindow.", o->shard);
  p->remedy = "To let the balancer work now, remove the window:";
  p->command =
      on_router(o, "db.getSiblingDB('config').settings.updateOne({_id: 'balancer'}, {\\$unset: {activeWindow: 1}})");
}

static void word_balancing_disabled(const struct obstacle *o, struct problem *p) {
  p->summary = cannot_drain(o, arena_printf(o->arena, "balancing is disabled for %s", o->ns));
  p->remedy = "Enable it:";
  p->command = on_router(o, arena_printf(o->arena, "sh.enableBalancing(%s)", o->js_ns));
}

static void word_migrations_disabled(const struct obstacle *o, struct problem *p) {
  p->summary = cannot_drain(o, arena_printf(o->arena, "migrations are disabled for %s", o->ns));
  p->remedy = "Enable them:";
  p->command = on_router(
      o, arena_printf(o->arena, "db.adminCommand({setAllowMigrations: %s, allowMigrations: true})", o->js_ns));
}

static void word_zone(const struct obstacle *o, struct problem *p) {
  const char *zone = o->zone ? o->zone : "";
  p->summary =
      cannot_drain(o, arena_printf(o->arena, "it has chunks of %s in the zone %s, which no remaining shard belongs to",
                                   o->ns, zone));
  p->remedy = "Add another shard to the zone:";
  p->command =
      on_router(o, arena_printf(o->arena, "sh.addShardToZone(%s, %s)", o->js_to, user_js_string(o->arena, zone)));
}

// Words a step that the launcher's remove-shard takes by itself. It may be running, so the text must not say that the
// drain is stuck. Returns false unless the launcher has started the shard.
static bool word_launcher_step(const struct obstacle *o, struct problem *p, const char *state, const char *step) {
  struct daemon_list members = roster_set(o->roster, o->shard);
  bool is_own = false;
  for (size_t i = 0; i < members.n; i++) is_own |= !members.items[i]->external;
  if (!o->roster->has_launcher || !is_own) return false;
  p->summary = arena_printf(o->arena, "%s is draining, and it %s.", o->shard, state);
  p->remedy = arena_printf(o->arena, "The command remove-shard %s. Run it, unless it is already running:", step);
  p->command = user_shardlet_command(o->roster, "remove-shard", o->shard);
  return true;
}

static void word_unsharded(const struct obstacle *o, struct problem *p) {
  if (word_launcher_step(o, p, arena_printf(o->arena, "still has the unsharded collection %s", o->ns),
                         "moves the collection with moveCollection when all chunks have left"))
    return;
  p->summary = cannot_drain(o, arena_printf(o->arena, "it has the unsharded collection %s", o->ns));
  p->remedy = "The balancer does not move such a collection, so move it yourself:";
  p->command =
      on_router(o, arena_printf(o->arena, "db.adminCommand({moveCollection: %s, toShard: %s})", o->js_ns, o->js_to));
}

static void word_primary_shard(const struct obstacle *o, struct problem *p) {
  if (word_launcher_step(o, p, arena_printf(o->arena, "is still the primary shard of the database %s", o->ns),
                         "moves the database with movePrimary when all chunks have left"))
    return;
  p->summary = cannot_drain(o, arena_printf(o->arena, "it is the primary shard of the database %s", o->ns));
  p->remedy = "The balancer does not move databases, so move it yourself:";
  p->command = on_router(o, arena_printf(o->arena, "db.adminCommand({movePrimary: %s, to: %s})", o->js_ns, o->js_to));
}

static void word_drained(const struct obstacle *o, struct problem *p) {
  if (word_launcher_step(o, p, "has no chunks or databases left", "repeats removeShard until the shard is removed"))
    return;
  p->summary = arena_printf(o->arena, "%s is drained, but it still belongs to the cluster.", o->shard);
  p->remedy = "To remove it, repeat removeShard until its state is 'completed':";
  p->command = on_router(o, arena_printf(o->arena, "db.adminCommand({removeShard: %s})", o->js_shard));
}

static const struct {
  const char *kind;
  void (*word)(const struct obstacle *o, struct problem *p);
} wordings[] = {
    {"orphans", word_orphans},
    {"jumbo", word_jumbo},
    {"failing migration", word_failing_migration},
    {"failing round", word_failing_round},
    {"further obstacles", word_further},
    {"balancer stopped", word_stopped},
    {"balancer window", word_window},
    {"balancing disabled", word_balancing_disabled},
    {"migrations disabled", word_migrations_disabled},
    {"zone", word_zone},
    {"unsharded collection", word_unsharded},
    {"primary shard", word_primary_shard},
    {"drained", word_drained},
};

// Skips a kind that only a later release knows.
static void add_obstacle(const struct roster *r, const bson_t *row, struct bson_array *list) {
  struct arena *a = r->arena;
  struct obstacle o = {r,
                       a,
                       row,
                       doc_str(row, "shard", ""),
                       doc_str(row, "ns", ""),
                       doc_str(row, "to", ""),
                       doc_str(row, "zone", NULL),
                       .draining = doc_bool(row, "draining", false)};
  struct problem p = {
      .kind = doc_str(row, "kind", ""), .set = doc_str(row, "shard", NULL), .ns = doc_str(row, "ns", NULL)};
  o.js_shard = user_js_string(a, o.shard);
  o.js_ns = user_js_string(a, o.ns);
  o.js_to = user_js_string(a, o.to);
  for (size_t i = 0; i < sizeof wordings / sizeof *wordings; i++) {
    if (strcmp(wordings[i].kind, p.kind) != 0) continue;
    wordings[i].word(&o, &p);
    add(a, list, &p);
  }
}

// --- replica sets and daemons ---

// Returns the name of a member's set for the start of a sentence. The observers know the config servers by different names.
static const char *set_subject(const struct roster_daemon *member) {
  return member->is_config ? "The config servers' replica set" : member->set;
}

// Returns an available member with the set's data, preferably one that can be elected. Returns NULL if there is none.
static const struct roster_daemon *find_survivor(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  const struct roster_daemon *best = NULL;
  for (size_t i = 0; i < members.n; i++) {
    const struct roster_daemon *d = members.items[i];
    if (daemon_is(d, DAEMON_SECONDARY) && daemon_is_available(d) && (!best || best->member.passive)) best = d;
  }
  return best;
}

// The emptied members can stay in the configuration, and the new primary then copies its data to them.
static const char *force_command(const struct roster *r, const struct roster_daemon *survivor) {
  static const char electable[] =
      "const c = rs.conf(), me = db.hello().me; Object.assign(c.members.find(m => m.host === me), {votes: 1, priority: "
      "1, hidden: false, secondaryDelaySecs: 0}); rs.reconfig(c, {force: true})";
  return user_mongosh_command(r, survivor->id,
                              survivor->member.passive ? electable : "rs.reconfig(rs.conf(), {force: true})");
}

static void add_lost_majority(const struct roster *r, const char *set, const struct set_health *v,
                              struct bson_array *list) {
  struct arena *a = r->arena;
  const struct roster_daemon *survivor = find_survivor(r, set);
  const char *missing = daemon_list_text(a, &v->missing), *subject = set_subject(v->emptied.items[0]);
  struct problem p = {"lost majority", set};
  if (2 * (v->voters - (int)v->emptied.n) > v->voters) {
    p.kind = "emptied member";
    p.summary = arena_printf(a, "%s can elect a primary only with a member that is missing (%s).", subject, missing);
    p.remedy = "Bring that member back. If its data is lost too, start it with an empty directory, and this "
               "report will show how to force a configuration.";
    add(a, list, &p);
    return;
  }
  p.summary = arena_printf(a, "%s has lost the data of too many members to elect a primary again by itself.", subject);
  const char *first = v->missing.n ? arena_printf(a, "First bring back %s if you can. ", missing) : "";
  if (survivor) {
    p.remedy =
        arena_printf(a,
                     "%sUnless you can restore the members' directories, force a configuration on %s. That loses "
                     "the writes which only the other members had, even if they were acknowledged:",
                     first, survivor->name);
    p.command = force_command(r, survivor);
  } else {
    p.remedy = arena_printf(a, "%sWithout a secondary that has the data, you must restore a backup.", first);
  }
  add(a, list, &p);
}

static void add_mismatch(struct arena *a, const struct roster_daemon *member, struct bson_array *list) {
  add(a, list,
      &(struct problem){
          "mismatched", member->set,
          .summary = arena_printf(a, "%s has no primary that belongs to the cluster.", set_subject(member)),
          .remedy = "Look for a wrong volume or host name, because the cluster recovers by itself when the "
                    "right members return. If the data is gone, restore a backup, or follow 'A replica set "
                    "does not belong to the cluster' in the manual's troubleshooting.md."});
}

static bool may_have_lost_data(const struct roster_daemon *d) {
  return !d->retired && (d->mismatch || doc_has(d->faults, "uninitiated"));
}

// Judges each set at most once, and only if one of its members gives a reason.
static void add_for_set_of(const struct roster *r, size_t index, struct bson_array *list) {
  const struct roster_daemon *d = r->all.items[index];
  if (!may_have_lost_data(d)) return;
  for (size_t i = 0; i < index; i++)
    if (may_have_lost_data(r->all.items[i]) && !strcmp(r->all.items[i]->set, d->set)) return;
  struct set_health v = health_judge(r, d->set);
  if (v.condition == SET_MISMATCHED) add_mismatch(r->arena, d, list);
  if (v.condition == SET_NO_MAJORITY && v.emptied.n) add_lost_majority(r, d->set, &v, list);
}

static void add_death(const struct roster *r, const struct roster_daemon *d, struct bson_array *list) {
  const char *remedy =
      d->retired ? "It no longer belongs to the cluster, but the cluster counts as unhealthy until you start it again:"
                 : arena_printf(r->arena,
                                "'%s' shows its last lines. To start it again, run:", user_command(r->arena, "logs"));
  add(r->arena, list,
      &(struct problem){"died", d->set, d->name,
                        .summary = arena_printf(r->arena, "%s has died unexpectedly.", d->name), .remedy = remedy,
                        .command = user_shardlet_command(r, "revive", d->name)});
}

static void add_sync_without_space(struct arena *a, const struct roster_daemon *d, struct bson_array *list) {
  add(a, list,
      &(struct problem){
          "no space to sync", d->set, d->name,
          .summary = arena_printf(a, "%s needs an initial sync, but its disk lacks the %lld MB that the copy takes.",
                                  d->name, (long long)doc_i64(d->faults, "syncNeedsMB", 0)),
          .remedy = "Free that much space, and it continues by itself. To use the space of its outdated data instead, "
                    "stop it, empty its data directory and start it again while the other members are running."});
}

static struct daemon_list daemons_in_mode(const struct roster *r, const char *mode) {
  struct daemon_list found = {0};
  for (size_t i = 0; i < r->all.n; i++) {
    struct roster_daemon *d = r->all.items[i];
    if (d->responds && !strcmp(doc_str(d->faults, "mode", ""), mode)) daemon_list_add(r->arena, &found, d);
  }
  return found;
}

// Names the daemons that are not in the most frequent mode.
static void add_mixed_mode(const struct roster *r, struct bson_array *list) {
  static const char *const modes[] = {"default", "realistic", "rollbacks"};
  struct arena *a = r->arena;
  const char *usual = modes[0], *clauses = "";
  for (size_t i = 1; i < sizeof modes / sizeof *modes; i++)
    if (daemons_in_mode(r, modes[i]).n > daemons_in_mode(r, usual).n) usual = modes[i];
  for (size_t i = 0; i < sizeof modes / sizeof *modes; i++) {
    struct daemon_list odd = daemons_in_mode(r, modes[i]);
    if (odd.n && modes[i] != usual)
      clauses = arena_printf(a, "%s%s%s %s in %s mode", clauses, *clauses ? ", and " : "", names_text(a, &odd),
                             odd.n > 1 ? "run" : "runs", modes[i]);
  }
  if (!*clauses) return;
  struct problem p = {
      "mixed mode", .summary = arena_printf(a, "%s, but the other daemons run in %s mode.", clauses, usual),
      .remedy = "Restart them with the same parameters realisticFailures and rollbacks as the other daemons."};
  if (runs_in_pod() && getenv(ROUTERS_VARIABLE)) {
    p.remedy = "An upgrade of the chart replaces the pods one by one, so wait until its rollout has finished.";
  } else if (runs_in_container() && getenv(ROUTERS_VARIABLE) && !r->has_launcher) {
    p.remedy = "To apply your current settings to all containers, run this in the folder of the compose file:";
    p.command =
        arena_printf(a, "%s%s up -d --wait", user_compose_command(a), roster_set(r, "sh3").n ? " --profile sh3" : "");
  }
  add(a, list, &p);
}

const bson_t *problems_find(const struct roster *r) {
  struct bson_array list = {.bson = arena_bson(r->arena)};
  bson_t row;
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    if (d->died) add_death(r, d, &list);
    if (doc_has(d->faults, "syncNeedsMB")) add_sync_without_space(r->arena, d, &list);
    add_for_set_of(r, i, &list);
    // A primary without a majority may have a successor, whose balancer knows better.
    if (!doc_has(d->faults, "balancerObstacles") || health_judge(r, d->set).primary != d) continue;
    for (struct array_reader rows = array_at(d->faults, "balancerObstacles"); array_next_doc(&rows, &row);)
      add_obstacle(r, &row, &list);
  }
  add_mixed_mode(r, &list);
  return list.bson;
}
