// Entry groups in the log. See groups.h.
#include "common/repl/log/groups.h"

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/store/entry_group.h"

static bool read_part(const struct entry *e, struct entry_part *out) {
  bson_t doc;
  *out = (struct entry_part){0};
  if (e->type != ENTRY_COMMAND) return false;
  entry_doc(e, &doc);
  return entry_part_read(&doc, out);
}

bool group_is_part(const struct entry *e, uint32_t *left) {
  struct entry_part part;
  bool found = read_part(e, &part);
  if (left) *left = part.left;
  return found;
}

// Returns a reference to the entry, or NULL.
static struct entry *fetch(struct operation *op, struct raft_log *log, uint64_t index) {
  struct entry *e = raft_log_get(log, index);
  if (e) return entry_ref(e);
  return raft_log_read(op, log, index, 1, 1, &e) == 1 ? e : NULL;
}

// Returns true if `later` is the part that comes `distance` entries after `part`. Equal terms do not prove that,
// because the only voter of a set can resume its term after a restart.
static bool follows(const struct entry *part, const struct entry *later, uint64_t distance) {
  struct entry_part a, b;
  return read_part(part, &a) && read_part(later, &b) && part->term == later->term && a.first == b.first &&
         a.left == b.left + distance;
}

enum group_state group_state(struct operation *op, struct raft_log *log, const struct entry *part, uint64_t index,
                             uint64_t commit) {
  uint32_t left;
  (void)group_is_part(part, &left);
  if (!left) return GROUP_COMPLETE;
  uint64_t distance = commit - index < left ? commit - index : left;
  struct entry *later = fetch(op, log, index + distance);
  if (!later) return GROUP_UNREADABLE;
  bool intact = follows(part, later, distance);
  entry_unref(later);
  return !intact ? GROUP_INCOMPLETE : distance < left ? GROUP_PENDING : GROUP_COMPLETE;
}

struct entry *group_empty_part(const struct entry *part) {
  struct change_list list;
  bson_t doc;
  bson_iter_t wall;
  entry_doc(part, &doc);
  changes_init(&list);
  change_noop(&list);
  const bson_t *empty =
      changes_finish(&list, entry_ts(&doc), doc_get(&doc, "wall", &wall) ? bson_iter_date_time(&wall) : 0);
  struct entry *e = entry_new(ENTRY_COMMAND, part->term, bson_get_data(empty), empty->len);
  changes_cleanup(&list);
  return e;
}

static void release(void *entry) {
  entry_unref(entry);
}

struct entry **group_read(struct operation *op, struct raft_log *log, struct arena *a, uint64_t index, size_t n) {
  struct entry **parts = arena_alloc(a, n * sizeof(struct entry *));
  for (size_t i = 0; i < n; i++) {
    parts[i] = fetch(op, log, index + i);
    if (!parts[i]) return NULL;
    arena_on_free(a, release, parts[i]);
    INVARIANT(follows(parts[0], parts[i], i));
  }
  return parts;
}
