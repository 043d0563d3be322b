// The common part of everything that reads a collection: version check, plan, execution with pauses.
#ifndef SHARDLET_NODE_READING_H
#define SHARDLET_NODE_READING_H

#include "common/node/catalog/virtual.h"
#include "common/node/plans/executor.h"
#include "common/node/plans/query.h"

struct reading {
  struct node *node;
  const char *ns;
  struct query query; // filled by the caller before reading_open()
  struct access *access;
  struct collection *collection; // NULL if the collection does not exist, in which case nothing is read
  struct plan plan;
  int64_t planning_us;       // for explain, the trial included
  struct executor *executor; // NULL without a collection
  // replaces the plan and the executor for a virtual collection (catalog/virtual.h); otherwise NULL.
  struct virtual_scan *virtual;
};

// Waits for the read concern, checks the versions, chooses a plan and opens it. Lives in `a`.
[[nodiscard]] bool reading_open(struct request *r, struct arena *a, const char *ns, struct reading *out,
                                struct error *err);
// Sets *doc to the next document, or to NULL at the end. May yield.
[[nodiscard]] bool reading_next(struct operation *op, struct reading *x, const bson_t **doc, struct error *err);
void reading_save(struct reading *x);
bool reading_at_end(const struct reading *x); // Returns true if it is known that no document follows.

// --- find, as the find command and explain use it (crud_find.c) ---
struct find;
[[nodiscard]] bool find_open(struct request *r, struct arena *a, const bson_t *command, const char *ns,
                             struct find **out, struct error *err);
[[nodiscard]] bool find_next(struct operation *op, void *ctx, const bson_t **doc, struct error *err);
struct reading *find_reading(struct find *f);
struct tree_shape;
void find_shape(const struct find *f, struct tree_shape *shape); // projection, skip and limit, for explain

// --- count and distinct (count_distinct.c) ---
[[nodiscard]] bool count_open(struct request *r, struct arena *a, const bson_t *command, const char *ns,
                              struct reading *out, struct error *err);
bool count_is_known(const struct reading *x); // Returns true if the statistics can supply the count.
[[nodiscard]] bool count_rows(struct operation *op, struct reading *x, int64_t *n, struct error *err);
[[nodiscard]] bool distinct_open(struct request *r, struct arena *a, const bson_t *command, const char *ns,
                                 struct reading *out, const char **key, struct error *err);
[[nodiscard]] bool distinct_values(struct operation *op, struct reading *x, const char *key, bson_t *values,
                                   struct error *err);

// --- aggregate (aggregate.c) ---
struct pipeline;
struct aggregation;
[[nodiscard]] bool aggregation_open(struct request *r, struct arena *a, const bson_t *command, const char *ns,
                                    struct aggregation **out, struct error *err);
[[nodiscard]] bool aggregation_next(struct operation *op, void *ctx, const bson_t **doc, struct error *err);
struct reading *aggregation_reading(struct aggregation *g);
struct pipeline *aggregation_pipeline(struct aggregation *g);

#endif
