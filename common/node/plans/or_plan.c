// See or_plan.h.
#include "common/node/plans/or_plan.h"

#include "common/node/plans/index_ranking.h"
#include "common/query/index/index_form.h"
#include "common/query/match/intervals.h"
#include "common/query/match/match_branches.h"
#include "common/query/text/text.h"

enum {
  MOST_ORS = 4,   // the number of $or operators of one conjunction that are considered
  MOST_DEPTH = 8, // the levels of nested $or operators that are split
  // The conditions outside the $or are analysed again for each branch, without yielding. This limits their total size.
  MOST_BYTES = 4 << 20,
  MOST_RIVALS = 256,      // for all branches of a plan
  MOST_SOURCES = 16384,   // limits those rivals times the collection's files, because each rival opens its scans
  MOST_STATEMENTS = 1000, // the SQL statements that a merge may keep open
};

// The state while one plan is built.
struct builder {
  const struct planning *g;
  bool tries;
  bool sorted; // the scans are merged, so each must give the sort
  bool deep;   // a nested $or is split even if an index serves the branch that contains it
  struct plan *scans;
  size_t n, room;
  size_t branches_left, rivals_left;
  size_t rivals_each; // the most rivals of one branch
  bool left_whole;    // a branch with a nested $or was not split
};

// --- one branch ---

// Returns true if the branch `bare` narrows the scan by itself. If only the conditions outside the $or did so, every
// branch would read the same keys again.
static bool narrows(const struct planning *g, const struct match *bare, const struct candidate *c, bool hinted) {
  const struct plan *p = &c->plan;
  if (!c->constrained) {
    const char *first = p->bounds.fields[0].path;
    if (g->whole_indexes && match_admits_whole_index(bare, first)) return true;
    // A hinted index is a candidate even if it lacks some of the matching documents.
    return p->plain && !hinted && (p->partial || (p->sparse && match_demands_field(bare, first)));
  }
  if (!p->plain || p->partial) return true;
  struct index_bounds b;
  (void)bounds_build_for(g->arena, bare, &(struct bounds_index){c->index->key, c->index->form->collation, p->arrays},
                         &b);
  // Bounds behind an unbounded field count too, because the scan skips the keys outside them.
  for (size_t i = 0; i < b.n_fields; i++)
    if (!intervals_is_all(&(struct interval_set){b.fields[i].intervals, b.fields[i].n})) return true;
  return false;
}

// Ranks the indexes that can serve a branch.
static void rank_branch(const struct builder *b, struct match_branch branch, struct ranking *r) {
  struct query q = *b->g->query;
  struct planning g = *b->g;
  bool hinted = q.hint_name || q.hint_key;
  const struct index *index;
  r->n = 0;
  q.match = branch.whole;
  q.distinct = NULL;
  q.limit = 0; // the limit applies to all branches together
  g.query = &q;
  if (!hinted)
    rank_indexes(&g, b->tries, r);
  else if (hinted_index(g.arena, g.collection, &q, &index, NULL))
    rank_index(&g, index, true, false, r);
  size_t kept = 0;
  for (struct candidate *c = r->list; c < r->list + r->n; c++) {
    if ((b->sorted && (!c->plan.gives_sort || !c->plan.plain)) || !narrows(&g, branch.bare, c, hinted)) continue;
    if (!b->sorted) {
      c->plan.gives_sort = c->plan.backward = false;
      c->split = 0;
    }
    r->list[kept++] = *c;
    if (!c->split && (!b->tries || (kept == 1 && candidate_is_clear(c, false)))) break;
  }
  r->n = kept;
}

// Adds the scans of an index that gives the sort only in parts, with one part for each value of an $in.
static bool add_parts(struct builder *b, const struct candidate *c) {
  struct plan whole;
  plan_use(b->g->arena, c, &whole);
  size_t n = b->n + whole.n_branches;
  if (n > PLAN_MAX_BRANCHES || n * b->g->collection->n_files > MOST_STATEMENTS) return false;
  for (size_t i = 0; i < whole.n_branches; i++) ARENA_PUSH(b->g->arena, b->scans, b->n, b->room, whole.branches[i]);
  if (whole.empty) ARENA_PUSH(b->g->arena, b->scans, b->n, b->room, whole);
  return true;
}

// Adds the scan of a branch, with its rivals. Returns false if no index serves the branch.
static bool add_scan(struct builder *b, struct match_branch branch) {
  struct arena *a = b->g->arena;
  struct ranking r;
  struct plan plans[1 + PLAN_MAX_RIVALS];
  size_t n = 0, most = 1 + BSON_MIN(b->rivals_each, b->rivals_left);
  rank_branch(b, branch, &r);
  for (size_t i = 0; i < r.n && n < most && !(n && match_planning_is_late(branch.whole)); i++)
    if (!r.list[i].split) plan_use(a, &r.list[i], &plans[n++]);
  if (!n) return r.n && add_parts(b, r.list);
  if (n > 1) {
    const struct match *own = match_comparisons(a, branch.bare);
    for (size_t i = 0; i < n; i++) plans[i].branch_filter = own;
    plans->n_rivals = n - 1;
    plans->rivals = arena_memdup(a, plans + 1, (n - 1) * sizeof *plans);
    b->rivals_left -= n - 1;
  }
  ARENA_PUSH(a, b->scans, b->n, b->room, plans[0]);
  return true;
}

// --- all branches ---

static bool has_or(const struct builder *b, struct match_branch from, size_t which) {
  return match_split(b->g->arena, from, which, 0, NULL) > 0;
}

// Adds the scans for one $or of `from`. If a branch has no index, it adds nothing and returns false.
static bool add_or(struct builder *b, struct match_branch from, size_t which, int depth) {
  struct match_branch *branches;
  // The branches of a filter that is only an $or share no conditions, so their size needs no limit.
  size_t most = !from.bare && match_is_or(from.whole) ? PLAN_MAX_BRANCHES : b->branches_left;
  size_t before = b->n, n = depth < MOST_DEPTH ? match_split(b->g->arena, from, which, most, &branches) : 0;
  if (!n || n > most) return false;
  b->branches_left -= BSON_MIN(n, b->branches_left);
  if (!from.bare) b->rivals_each = BSON_MAX(MOST_RIVALS / n, 1);
  for (struct match_branch *one = branches; one < branches + n; one++) {
    bool added = !b->deep && add_scan(b, *one);
    b->left_whole |= added && has_or(b, *one, 0);
    for (size_t i = 0; !added && i < MOST_ORS; i++) added = add_or(b, *one, i, depth + 1);
    if (added || (b->deep && add_scan(b, *one))) continue;
    b->n = before;
    return false;
  }
  return true;
}

// Builds one plan. *left_whole tells whether `deep` could give another one.
static bool build(struct builder b, size_t which, struct plan *out, bool *left_whole) {
  const struct query *q = b.g->query;
  size_t by_size = MOST_BYTES / q->filter->len, files = BSON_MAX(b.g->collection->n_files, 1);
  b.branches_left = BSON_MIN(PLAN_MAX_BRANCHES, by_size);
  b.rivals_left = b.tries ? BSON_MIN(BSON_MIN(MOST_RIVALS, by_size / 2), MOST_SOURCES / files) : 0;
  if (!add_or(&b, (struct match_branch){q->match}, which, 0)) return false;
  *out = (struct plan){.branches = b.scans, .n_branches = b.n, .gives_sort = b.sorted};
  plan_join_branches(out);
  *left_whole = b.left_whole;
  return true;
}

static struct plan without_rivals(struct arena *a, struct plan p) {
  p.branches = arena_memdup(a, p.branches, p.n_branches * sizeof *p.branches);
  for (size_t i = 0; i < p.n_branches; i++) p.branches[i].n_rivals = 0;
  return p;
}

// Appends the merged or the sequential plans of one $or to the `n` plans of `out`, and returns the new number.
static size_t add_plans(struct builder b, size_t which, struct plan *out, size_t n) {
  size_t most = b.tries ? OR_MAX_PLANS : 1, scans = 0;
  for (bool more = true; more && n < most; b.deep = true) {
    struct plan p;
    if (!build(b, which, &p, &more) || p.n_branches == scans) break;
    more &= !b.deep;
    scans = p.n_branches;
    // A merge reads each branch only up to the last row that is needed, whereas a branch's trial may read much further.
    // The merge of the indexes that the rules prefer therefore starts at once.
    if (b.sorted && plan_has_trial(&p)) out[n++] = without_rivals(b.g->arena, p);
    if (n < most) out[n++] = p;
  }
  return n;
}

size_t or_plans(const struct planning *g, bool tries, struct plan *out) {
  const struct query *q = g->query;
  struct builder sequential = {g, tries}, merged = {g, tries, .sorted = true};
  bool in_or;
  size_t n = 0;
  if (match_near(q->match) || match_text(q->match, &in_or)) return 0;
  for (size_t i = 0; i < MOST_ORS && has_or(&sequential, (struct match_branch){q->match}, i); i++) {
    if (q->sort) n = add_plans(merged, i, out, n);
    n = add_plans(sequential, i, out, n);
  }
  return n;
}
