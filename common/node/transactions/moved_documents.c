// See moved_documents.h.
#include "common/node/transactions/moved_documents.h"

#include <string.h>

#include "common/node/transactions/internal.h"
#include "common/store/mvcc/floor.h"

struct moved_namespace {
  const char *ns;
  struct moved_namespace *next;
};

static void forget_moves(void *transaction) {
  ((struct transaction *)transaction)->moved = NULL;
}

void moved_documents_note(struct transaction *t, const char *ns) {
  for (const struct moved_namespace *x = t->moved; x; x = x->next)
    if (!strcmp(x->ns, ns)) return;
  if (!t->moved) arena_on_free(t->arena, forget_moves, t);
  struct moved_namespace *x = arena_alloc(t->arena, sizeof *x);
  *x = (struct moved_namespace){.ns = arena_strdup(t->arena, ns), .next = t->moved};
  t->moved = x;
}

void moved_documents_reveal(const struct transaction *t, uint64_t ts) {
  for (const struct moved_namespace *x = t->moved; x; x = x->next) view_raise_floor(t->node->store, x->ns, ts);
}
