#include "deploy/cli/plan/rehearsal/rehearsal.h"

#include <math.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/security/root_variables.h"
#include "deploy/cli/plan/rehearsal/balance.h"
#include "deploy/cli/plan/rehearsal/load.h"
#include "deploy/cli/plan/rehearsal/spool.h"
#include "deploy/cli/plan/rehearsal/targeting.h"
#include "deploy/cli/plan/sharding_commands.h"
#include "deploy/cli/test/child.h"
#include "deploy/cli/text.h"

enum { SIGNAL_POLL_US = 100000, MAX_NAMED_OMISSIONS = 10 };

// --- choosing the collections ---

static void add_collection(struct rehearsal *r, const struct collection_plan *c, const struct candidate *key) {
  r->collections[r->n_collections++] = (struct rehearsed_collection){
      .plan = c, .key = key, .measured = {.shards = r->shards, .largest = {NAN, NAN, NAN}, .targeted = NAN}};
}

static void choose_collections(struct session *s) {
  const struct plan *p = s->plan;
  struct rehearsal *r = s->rehearsal;
  int64_t omitted = 0;
  r->collections = arena_alloc(p->arena, p->n_collections * sizeof *r->collections);
  for (size_t i = 0; i < p->n_collections; i++) {
    const struct collection_plan *c = &p->collections[i];
    const char *why_not;
    const struct candidate *key = key_to_apply(p, c, &why_not);
    bool is_expected = c->has_requested_key || (c->documents && c->verdict != VERDICT_LEAVE_UNSHARDED);
    if (key && c->documents)
      add_collection(r, c, key);
    else if ((key || is_expected) && ++omitted <= MAX_NAMED_OMISSIONS)
      session_note(s, "%s was not rehearsed. %s", c->ns, key ? "The dump has none of its documents." : why_not);
  }
  if (omitted > MAX_NAMED_OMISSIONS)
    session_note(s, "The rehearsal omits %s.", text_count(p->arena, omitted - MAX_NAMED_OMISSIONS, "more collection"));
  if (!r->n_collections && !omitted)
    session_note(s, "No collection of the dump needs a shard key. To rehearse one, add --shardKey or --growth.");
  if (r->n_collections && p->settings.n_layouts > 1)
    session_note(s, "Only the first number of --shards was rehearsed.");
  if (r->n_collections && p->spool->cost > p->spool->budget)
    session_note(s, "The dump is large, so the cluster has a random sample of it. --trySize raises the limit.");
}

// --- the steps ---

static void set_shares(struct arena *a, struct layout *l, enum measure m, const double *amounts) {
  double total = 0;
  for (size_t i = 0; i < l->shards; i++) total += amounts[i];
  if (total <= 0) return;
  l->shares[m] = arena_alloc(a, l->shards * sizeof(double));
  for (size_t i = 0; i < l->shards; i++) {
    l->shares[m][i] = amounts[i] / total;
    l->largest[m] = fmax(l->largest[m], l->shares[m][i]);
  }
}

// A shard can only estimate its size while it has orphans, so each migration waits for their deletion.
[[nodiscard]] static bool prepare_balancer(struct session *s, struct error *err) {
  const bson_t *wait = COMMAND(s, "findAndModify", "settings", "query", "{", "_id", "balancer", "}", //
                               "update", "{", "$set", "{", "_waitForDelete", BCON_BOOL(true), "}", "}");
  return session_set_balancer(s, false, err) && session_run(s, "config", wait, err);
}

// The collections are balanced one at a time, as the prediction assumes.
[[nodiscard]] static bool balance_all(struct session *s, struct error *err) {
  for (size_t i = 0; i < s->rehearsal->n_collections; i++) {
    struct rehearsed_collection *c = &s->rehearsal->collections[i];
    if (!c->error && !c->documents) c->error = "None of its documents was loaded.";
    if (c->error || shard_and_balance(s, c, err)) continue;
    if (ends_rehearsal(err)) return false;
    c->error = arena_printf(s->plan->arena, "Sharding failed with %s.", session_error_text(s, err));
  }
  return true;
}

[[nodiscard]] static bool measure_all(struct session *s, struct load *load, struct error *err) {
  struct rehearsal *r = s->rehearsal;
  struct arena *a = s->plan->arena;
  struct distribution *before = arena_alloc(a, r->n_collections * sizeof *before), after;
  for (size_t i = 0; i < r->n_collections; i++) {
    if (!session_distribution(s, r->collections[i].plan->ns, &before[i], err)) return false;
  }
  if (!load_newest(load, err)) return false;
  for (size_t i = 0; i < r->n_collections; i++) {
    struct rehearsed_collection *c = &r->collections[i];
    if (c->error) continue;
    if (!session_distribution(s, c->plan->ns, &after, err) || !measure_targeting(s, c, err)) return false;
    for (size_t shard = 0; shard < r->shards; shard++) after.documents[shard] -= before[i].documents[shard];
    set_shares(a, &c->measured, MEASURE_DATA, before[i].bytes);
    set_shares(a, &c->measured, MEASURE_INSERTS, after.documents);
  }
  return true;
}

struct attempt {
  struct session *session;
  struct error *err;
  bool succeeded;
};

static void run_steps(struct operation *op, void *attempt) {
  struct attempt *x = attempt;
  struct session *s = x->session;
  s->op = op;
  struct load *load = prepare_balancer(s, x->err) ? load_collections(s, x->err) : NULL;
  x->succeeded =
      load && balance_all(s, x->err) && measure_all(s, load, x->err) && session_set_balancer(s, true, x->err);
  remotes_close(s->remotes);
  loop_stop(op->loop);
}

[[nodiscard]] static bool run_on_cluster(struct session *s, struct error *err) {
  struct attempt x = {s, err};
  if (!log_open("/dev/null", true, err)) return false;
  struct loop *loop = loop_new();
  s->remotes = remotes_new(loop, "shardlet plan");
  (void)operation_start(loop, "rehearsal", run_steps, &x);
  loop_run(loop);
  loop_free(loop);
  return x.succeeded;
}

// --- the cluster ---

static struct options *cluster_options(struct arena *a, size_t shards) {
  // The TTL monitor would delete the documents of an old dump. The other parameters remove pauses.
  static const char *const parameters[] = {"ttlMonitorEnabled=false", "balancerMigrationsThrottlingMs=0",
                                           "balancerRoundIntervalMs=200", "orphanCleanupDelaySecs=0",
                                           "rangeDeleterBatchDelayMS=0"};
  static const struct option_group *const groups[] = {&up_group, &cluster_group, &rules_group, &security_group, NULL};
  const struct option *table = NULL;
  struct error ignored; // there are no arguments
  for (size_t i = 0; groups[i]; i++) table = options_join(a, table, groups[i]->options);
  struct options *o = options_parse(a, table, 0, NULL, &ignored);
  options_set(o, "port", "0");
  options_set(o, "shards", arena_printf(a, "%zu", shards));
  for (size_t i = 0; i < sizeof parameters / sizeof *parameters; i++) options_set(o, "setParameter", parameters[i]);
  return o;
}

static const char *router_of(const struct test_cluster *c) {
  return arena_printf(c->arena, "127.0.0.1:%d", (int)doc_i64(c->description, "port", 0));
}

static int start_cluster(struct arena *a, struct rehearsal *r) {
  r->cluster = (struct test_cluster){.arena = a, .options = cluster_options(a, r->shards), .run = "rehearsal"};
  struct error err;
  if (!root_variables_check(a, r->cluster.options, ENTRY_REHEARSAL, false, &err)) return print_error(&err);
  (void)fflush(NULL); // the launcher is a fork, which would write the buffered bytes again
  int code = test_cluster_start(&r->cluster);
  r->is_running = code == 0;
  if (r->is_running && isatty(STDERR_FILENO))
    (void)fprintf(stderr, "\nWatch the rehearsal at http://%s/\n", router_of(&r->cluster));
  return code;
}

static int rehearse_collections(struct session *s) {
  struct error err = {0};
  int code = start_cluster(s->plan->arena, s->rehearsal);
  if (code) return code;
  s->router = router_of(&s->rehearsal->cluster);
  bool ok = run_on_cluster(s, &err);
  show_progress("%s", "");
  if (child_caught_signal()) return EXIT_SIGNAL_BASE + child_caught_signal();
  if (!ok) (void)fprintf(stderr, "The rehearsal failed. %s\n", text_plain(s->plan->arena, err.message));
  return ok ? 0 : 1;
}

int rehearsal_run(struct plan *p, struct rehearsal *r) {
  struct session s = {.plan = p, .rehearsal = r};
  *r = (struct rehearsal){.shards = p->settings.shards[0]};
  choose_collections(&s);
  int code = r->n_collections ? rehearse_collections(&s) : 0;
  if (code) return code;
  p->rehearsal = r;
  for (size_t i = 0; i < r->n_collections; i++) {
    if (r->collections[i].error) return 1;
  }
  return 0;
}

static void keep_open(struct rehearsal *r) {
  const char *router = router_of(&r->cluster);
  (void)printf("\nThe cluster stays open:\n  mongosh mongodb://%s/\n  Live view: http://%s/\n"
               "Press Ctrl-C to stop it and delete its data.\n",
               router, router);
  (void)fflush(stdout);
  while (r->is_running && !child_caught_signal()) {
    (void)usleep(SIGNAL_POLL_US);
    r->is_running = waitpid(r->cluster.launcher, NULL, WNOHANG) == 0; // `shardlet down` also stops it
  }
}

void rehearsal_end(struct rehearsal *r, bool waits) {
  if (r->is_running && waits) keep_open(r);
  if (r->is_running) test_cluster_stop(&r->cluster);
  r->is_running = false;
}
