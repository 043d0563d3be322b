// Looks for another spelling of a database's name. See database_case.h.
#include "common/node/catalog/database_case.h"

#include <string.h>
#include <strings.h>

struct search {
  const char *db;
  size_t len;
  bool exists;
  const char *other; // the namespace that has another spelling, or NULL
};

static bool is_in_database(const struct search *s, const char *ns, size_t len) {
  return len > s->len && ns[s->len] == '.' && !strncasecmp(ns, s->db, s->len);
}

static void visit_changing(void *ctx, const char *ns, size_t len) {
  struct search *s = ctx;
  if (is_in_database(s, ns, len) && memcmp(ns, s->db, s->len) != 0) s->other = ns;
}

static bool visit_existing(void *ctx, const void *ns, size_t len, void *unused) {
  struct search *s = ctx;
  if (!is_in_database(s, ns, len)) return true;
  s->exists = !memcmp(ns, s->db, s->len);
  if (!s->exists) s->other = ns;
  return !s->exists;
}

bool database_check_case(struct node *n, const char *ns, struct error *err) {
  static const char *const internal[] = {"admin.", "config.", "local."}; // they exist even without collections
  struct search s = {.db = ns, .len = strcspn(ns, ".")};
  for (size_t i = 0; i < sizeof internal / sizeof *internal && !s.exists; i++)
    (void)visit_existing(&s, internal[i], strlen(internal[i]), NULL);
  if (!s.exists) store_each_namespace(n->store, visit_existing, &s);
  if (s.exists) return true;
  if (!s.other) write_each_changing_namespace(n->repl, visit_changing, &s);
  return !s.other || error_set(err, ERR_DatabaseDifferCase,
                               "db already exists with different case already have: [%.*s] trying to create [%.*s]",
                               (int)s.len, s.other, (int)s.len, ns);
}
