// Log entries as MongoDB's oplog documents. See oplog.h.
#include "common/node/replication/oplog.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/service/logical_sessions.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/node/transactions/prepared.h"
#include "common/query/update/outline.h"
#include "common/store/change_names.h"
#include "common/store/change_reader.h"
#include "common/store/entry_group.h"
#include "common/store/entry_times.h"

enum { VERSION = 2 };

struct operation_doc {
  bson_t *doc; // {op, ns, ui, o, o2}
  uint64_t ts;
  int32_t stmt_id;
  bool retryable, of_move;
  struct operation_doc *next;
};

struct conversion {
  struct arena *arena;
  struct store *store;
  const bson_t *entry;
  int64_t term;
  struct operation_doc *first, **end, *last;
  size_t n;
  struct entry_times times;
  uint32_t changes; // the number of changes that have been read
  bool has_starts;  // see entry_times.h
  struct change_names names;
  const char *other; // kind of the last change that is not shown as an operation; NULL = none
  bool of_move;      // the entry has changes that belong to a migration or another move of data
  bool has_session, in_transaction, of_ordered_write;
  bool grouped;           // the entry is a part of an entry group
  struct entry_part part; // zero otherwise
  uint8_t lsid[16];
  int64_t txn_number;
};

// Begins {op, ns, ui}. ns: the collection's, or its database's "$cmd".
static bson_t *begin(struct conversion *x, const char *op, const char *ns, const uint8_t uuid[16]) {
  struct operation_doc *o = arena_zalloc(x->arena, sizeof *o);
  o->doc = arena_bson(x->arena);
  o->ts = x->times.time;
  BSON_APPEND_UTF8(o->doc, "op", op);
  BSON_APPEND_UTF8(o->doc, "ns", ns);
  if (uuid) doc_append_uuid(o->doc, "ui", uuid);
  *x->end = o;
  x->end = &o->next;
  x->last = o;
  x->n++;
  return o->doc;
}

void oplog_append_difference(struct arena *a, const bson_t *outline, const bson_t *after, const char *field,
                             bson_t *doc) {
  bson_t *o = DOC_BEGIN(doc, field);
  BSON_APPEND_INT32(o, "$v", VERSION);
  bson_t *diff = DOC_BEGIN(o, "diff");
  outline_diff(a, outline, after, diff);
  bson_append_document_end(o, diff);
  bson_append_document_end(doc, o);
}

static void add_put(struct conversion *x, const struct change *change) {
  bson_t outline;
  bson_t *doc = begin(x, change->replaces ? "u" : "i", x->names.ns, change->uuid);
  if (change_doc_view(change->outline, &outline))
    oplog_append_difference(x->arena, &outline, &change->doc, "o", doc);
  else
    BSON_APPEND_DOCUMENT(doc, "o", &change->doc);
  change_names_append_key(&x->names, change, "o2", doc);
}

static void add_delete(struct conversion *x, const struct change *change) {
  change_names_append_key(&x->names, change, "o", begin(x, "d", x->names.ns, change->uuid));
}

// Begins the operation for a command on the collection `ns`: {op: "c", ns: "db.$cmd", o: {<command>: <value>, ...}}.
static bson_t *begin_command(struct conversion *x, const struct change *change, const char *ns, const char *command,
                             const char *value, bson_t *o) {
  const char *dot = strchr(ns, '.');
  bson_t *doc = begin(x, "c", arena_printf(x->arena, "%.*s.$cmd", (int)(dot ? dot - ns : 0), ns), change->uuid);
  BSON_APPEND_DOCUMENT_BEGIN(doc, "o", o);
  BSON_APPEND_UTF8(o, command, value);
  return doc;
}

static const char *name_in(const char *ns) {
  const char *dot = strchr(ns, '.');
  return dot ? dot + 1 : ns;
}

// Adds a write to system.views. `definition` is NULL if the view is dropped.
static void add_view(struct conversion *x, const char *op, const char *ns, const bson_t *definition) {
  bson_t *doc = begin(x, op, arena_printf(x->arena, "%.*ssystem.views", (int)(name_in(ns) - ns), ns), NULL), o;
  BSON_APPEND_DOCUMENT_BEGIN(doc, "o", &o);
  BSON_APPEND_UTF8(&o, "_id", ns);
  if (definition) bson_concat(&o, definition);
  bson_append_document_end(doc, &o);
  if (definition) BCON_APPEND(doc, "o2", "{", "_id", BCON_UTF8(ns), "}");
}

void oplog_append_creation(const struct change *create, bson_t *to) {
  bson_t options, collation;
  (void)change_doc_view(create->options, &options);
  bson_concat(to, &options);
  if (!create->file || doc_has(&options, "clusteredIndex")) return;
  bson_t *index = DOC_BEGIN(to, "idIndex");
  BCON_APPEND(index, "v", BCON_INT32(2), "key", "{", "_id", BCON_INT32(1), "}", "name", "_id_");
  if (doc_doc(&options, "collation", &collation)) BSON_APPEND_DOCUMENT(index, "collation", &collation);
  bson_append_document_end(to, index);
}

// A collection that arrives from another shard is created with its indexes.
static void add_first_indexes(struct conversion *x, const struct change *change, const char *ns) {
  bson_t list, spec, o;
  bson_iter_t it;
  for (bool more = change_doc_view(change->indexes, &list) && bson_iter_init(&it, &list);
       more && bson_iter_next(&it);) {
    const bson_t *one = ITER_DOC(&it);
    if (!doc_doc(one, "spec", &spec) || !strcmp(doc_str(&spec, "name", ""), TIME_INDEX_NAME)) continue;
    bson_t *doc = begin_command(x, change, ns, "createIndexes", name_in(ns), &o);
    bson_concat(&o, &spec);
    bson_append_document_end(doc, &o);
  }
}

static void add_create(struct conversion *x, const struct change *change) {
  const char *ns = change_ns(change);
  bson_t o;
  if (!change->file && change_doc_view(change->options, &o)) {
    add_view(x, "i", ns, &o);
    return;
  }
  bson_t *doc = begin_command(x, change, ns, "create", name_in(ns), &o);
  oplog_append_creation(change, &o);
  bson_append_document_end(doc, &o);
  if (change->of_move) add_first_indexes(x, change, ns);
}

static void add_indexes(struct conversion *x, const struct change *change, const char *command, const char *ns,
                        const bson_t *description) {
  bool drops = change->event == CHANGE_EVENT_DROP_INDEXES;
  bson_t o;
  for (bson_iter_t it = doc_children(description, "indexes"); bson_iter_next(&it);) {
    bson_t *doc = begin_command(x, change, ns, command, name_in(ns), &o);
    const bson_t *spec = ITER_DOC(&it);
    if (drops)
      BSON_APPEND_UTF8(&o, "index", doc_str(spec, "name", ""));
    else
      bson_concat(&o, spec);
    bson_append_document_end(doc, &o);
    if (drops) BSON_APPEND_DOCUMENT(doc, "o2", spec);
  }
}

static void add_coll_mod(struct conversion *x, const struct change *change, const char *ns, const bson_t *description,
                         const bson_t *before) {
  bson_t o, *doc = begin_command(x, change, ns, "collMod", name_in(ns), &o);
  bson_concat(&o, description);
  bson_append_document_end(doc, &o);
  BSON_APPEND_DOCUMENT_BEGIN(doc, "o2", &o);
  for (bson_iter_t it = doc_iter(before); bson_iter_next(&it);)
    doc_append_iter(&o, arena_printf(x->arena, "%s_old", bson_iter_key(&it)), &it);
  bson_append_document_end(doc, &o);
}

static void add_conversion(struct conversion *x, const struct change *change, const char *ns,
                           const bson_t *description) {
  bson_t o, *doc = begin_command(x, change, ns, "convertToCapped", name_in(ns), &o);
  bson_concat(&o, description);
  bson_append_document_end(doc, &o);
}

// Adds a no-op that reports an event of sharding or of an index build.
static void add_note(struct conversion *x, const struct change *change, const char *what, const char *ns,
                     const bson_t *description) {
  bson_t o2, *doc = begin(x, "n", ns, change->uuid);
  BCON_APPEND(doc, "o", "{", "msg", "{", BCON_UTF8(what), BCON_UTF8(ns), "}", "}");
  BSON_APPEND_DOCUMENT_BEGIN(doc, "o2", &o2);
  BSON_APPEND_UTF8(&o2, what, ns);
  bson_concat(&o2, description);
  bson_append_document_end(doc, &o2);
}

// See change_announce().
static void add_announced(struct conversion *x, const struct change *change) {
  const char *what = change->event_name, *ns = change->old_ns;
  bson_t about, description, before;
  if (!change_doc_view(change->event_fields, &about) || !doc_doc(&about, "operationDescription", &description)) return;
  if (change->event == CHANGE_EVENT_CREATE_INDEXES || change->event == CHANGE_EVENT_DROP_INDEXES)
    add_indexes(x, change, what, ns, &description);
  else if (change->event == CHANGE_EVENT_CONVERT_TO_CAPPED)
    add_conversion(x, change, ns, &description);
  else if (change->event != CHANGE_EVENT_MODIFY)
    add_note(x, change, what, ns, &description);
  else if (doc_doc(&about, "stateBeforeChange", &before))
    add_coll_mod(x, change, ns, &description, &before);
  else
    add_view(x, "u", ns, &description);
}

static void add_drop(struct conversion *x, const struct change *change) {
  const char *ns = change->old_ns;
  if (change->view) {
    add_view(x, "d", ns, NULL);
    return;
  }
  bson_t o, *doc = begin_command(x, change, ns, "drop", name_in(ns), &o);
  bson_append_document_end(doc, &o);
}

static void add_rename(struct conversion *x, const struct change *change) {
  const char *from = change->old_ns;
  bson_t o, *doc = begin_command(x, change, from, "renameCollection", from, &o);
  BSON_APPEND_UTF8(&o, "to", change_ns(change));
  BSON_APPEND_BOOL(&o, "stayTemp", false);
  if (change->drop_target) doc_append_uuid(&o, "dropTarget", change->drop_target);
  bson_append_document_end(doc, &o);
}

static void add_drop_database(struct conversion *x, const char *db) {
  bson_t *doc = begin(x, "c", arena_printf(x->arena, "%s.$cmd", db), NULL);
  BCON_APPEND(doc, "o", "{", "dropDatabase", BCON_INT32(1), "}");
}

// Returns whether a commit record ends the internal transaction of an ordered write, whose statements MongoDB runs without
// a transaction. Only the stored logs of releases before 0.12 have such records. A change of the shard key has `told`.
static bool commits_ordered_write(const struct change *record) {
  bson_t answer;
  return change_doc_view(record->session.reply, &answer) && doc_bool(&answer, "own", false) &&
         !doc_has(&answer, "told");
}

// Reads a session record. The record of a retryable write follows the change that it belongs to.
static void add_session(struct conversion *x, const struct change *change) {
  int32_t statement = change->session.stmt_id;
  x->of_ordered_write = statement < 0 && commits_ordered_write(change);
  if (x->of_ordered_write) return;
  x->has_session = change->session.lsid != NULL;
  if (x->has_session) memcpy(x->lsid, change->session.lsid, sizeof x->lsid);
  x->txn_number = change->session.txn_number;
  x->in_transaction |= statement < 0;
  // A transaction's record covers all operations. A second record belongs to a statement that changed nothing.
  if (!x->last || statement < 0 || x->last->retryable) return;
  x->last->retryable = true;
  x->last->stmt_id = statement;
}

// Returns false if the no-op reports no event.
static bool convert_event(struct conversion *x, const struct change *change) {
  switch (change->event) {
  case CHANGE_EVENT_NONE: return false;
  case CHANGE_EVENT_DROP: add_drop(x, change); break;
  case CHANGE_EVENT_RENAME: add_rename(x, change); break;
  case CHANGE_EVENT_DROP_DATABASE: add_drop_database(x, change->old_ns); break;
  case CHANGE_EVENT_CREATE_INDEXES:
  case CHANGE_EVENT_DROP_INDEXES:
  case CHANGE_EVENT_MODIFY:
  case CHANGE_EVENT_CONVERT_TO_CAPPED:
  case CHANGE_EVENT_START_INDEX_BUILD:
  case CHANGE_EVENT_ABORT_INDEX_BUILD:
  case CHANGE_EVENT_MIGRATE_LAST_CHUNK:
  case CHANGE_EVENT_OTHER: add_announced(x, change); break;
  }
  return true;
}

// Returns false if MongoDB's oplog has no counterpart of the change.
static bool convert_change(struct conversion *x, const struct change *change) {
  switch (change->kind) {
  case CHANGE_PUT:
  case CHANGE_DELETE:
    if (!change_names_find(&x->names, x->store, x->arena, change)) return false;
    if (!change->relocates) (change->kind == CHANGE_PUT ? add_put : add_delete)(x, change);
    break;
  case CHANGE_SESSION: add_session(x, change); break;
  case CHANGE_CREATE: add_create(x, change); break;
  case CHANGE_DROP: add_drop(x, change); break;
  case CHANGE_RENAME: add_rename(x, change); break;
  case CHANGE_NOOP: return convert_event(x, change);
  case CHANGE_COPY:
  case CHANGE_UNCOPY:
  case CHANGE_OPTIONS:
  case CHANGE_SHARD_KEY:
  case CHANGE_INDEX:
  case CHANGE_BUILD:
  case CHANGE_READY:
  case CHANGE_RESPEC:
  case CHANGE_UNINDEX:
  case CHANGE_FILE:
  case CHANGE_ADOPT:
  case CHANGE_MERGE:
  case CHANGE_UNFILE:
  case CHANGE_RANGE:
  case CHANGE_DEPART:
  case CHANGE_UNKNOWN: return false;
  }
  return true;
}

static bool add_change(void *ctx, const struct change *change) {
  struct conversion *x = ctx;
  struct operation_doc **added = x->end;
  const struct collection *c = store_collection_by_uuid(x->store, change->uuid);
  (void)entry_times_advance(&x->times, x->changes++);
  if (c && !strcmp(c->ns, DONE_NS)) return true; // a record for DDL retries only describes another change of the entry
  if (c && !strcmp(c->ns, PREPARED_PARTS_NS))
    x->other = "prepare";
  else if (c && !strcmp(c->db, "local")) // a replay must not change the configuration of another replica set
    x->other = "local";
  else if (!convert_change(x, change))
    x->other = change->periodic ? "periodic" : arena_strdup(x->arena, change->kind_name);
  for (struct operation_doc *d = *added; change->of_move && d; d = d->next) d->of_move = true;
  x->of_move |= change->of_move;
  return true;
}

static const char *message_of(const char *kind) {
  static const struct {
    const char *kind, *message;
  } messages[] = {{"p", "a document of a collection that was dropped since"},
                  {"d", "a deletion in a collection that was dropped since"},
                  {"options", "options of a collection changed"},
                  {"shardkey", "a collection got a shard key"},
                  {"index", "an index is begun"},
                  {"unindex", "an index was given up"},
                  {"build", "a part of an index was built"},
                  {"ready", "an index is ready"},
                  {"respec", "options of an index changed"},
                  {"file", "a range is being received"},
                  {"adopt", "a range was received"},
                  {"copy", "documents were copied to a file that takes the place of several"},
                  {"uncopy", "documents were taken out of a file that takes the place of several"},
                  {"merge", "files of neighbouring ranges became one"},
                  {"unfile", "a range's file was given up"},
                  {"range", "documents of a range that moved away were deleted"},
                  {"prepare", "a part of a prepared transaction was stored or deleted"},
                  {"local", "the configuration of the replica set changed"},
                  {"periodic", "periodic noop"},
                  {"noop", "nothing: a time is reached"}};
  for (size_t i = 0; kind && i < sizeof messages / sizeof *messages; i++)
    if (!strcmp(messages[i].kind, kind)) return messages[i].message;
  return "the record of a write that changed nothing";
}

static void append_operation(const struct operation_doc *d, bson_t *to) {
  bson_concat(to, d->doc);
  if (d->of_move) BSON_APPEND_BOOL(to, "fromMigrate", true);
  if (d->retryable) BSON_APPEND_INT32(to, "stmtId", d->stmt_id);
}

static void append_apply_ops(const struct conversion *x, const struct operation_doc *from,
                             const struct operation_doc *end, bson_t *out) {
  BSON_APPEND_UTF8(out, "op", "c");
  BSON_APPEND_UTF8(out, "ns", "admin.$cmd");
  bson_t *o = DOC_BEGIN(out, "o");
  struct bson_array list = BSON_ARRAY_BEGIN(o, "applyOps");
  for (const struct operation_doc *d = from; d != end; d = d->next) {
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&list);
    append_operation(d, one);
    bson_array_end_doc(&list, one);
  }
  bson_array_end(o, &list);
  if (x->in_transaction && x->part.left) BSON_APPEND_BOOL(o, "partialTxn", true);
  bson_append_document_end(out, o);
  if (x->has_starts && from ? from->of_move : x->of_move) BSON_APPEND_BOOL(out, "fromMigrate", true);
}

static void append_nothing(const struct conversion *x, bson_t *out) {
  BSON_APPEND_UTF8(out, "op", "n");
  BSON_APPEND_UTF8(out, "ns", "");
  BCON_APPEND(out, "o", "{", "msg", BCON_UTF8(message_of(x->other)), "}");
  if (x->of_move) BSON_APPEND_BOOL(out, "fromMigrate", true);
}

static bool is_of_daemons(const struct operation_doc *d) {
  return !strncmp(doc_str(d->doc, "ns", ""), "config.", 7);
}

// Removes the daemons' internal operations from an entry that also has user operations. Otherwise a single user
// operation would be wrapped in an applyOps command.
static void leave_notes_out(struct conversion *x) {
  const struct operation_doc *users = x->first;
  while (users && is_of_daemons(users)) users = users->next;
  bool chained = x->grouped && x->in_transaction; // the users' operations may be in other parts
  for (struct operation_doc **d = &x->first; (users || chained) && *d;) {
    if (is_of_daemons(*d)) {
      *d = (*d)->next;
      x->n--;
    } else {
      d = &(*d)->next;
    }
  }
}

// Returns the document of the operations from `from` up to, but not including, `end`. Both are NULL if there are none.
static const bson_t *make_document(const struct conversion *x, const struct operation_doc *from,
                                   const struct operation_doc *end, uint64_t ts) {
  bson_t *out = arena_bson(x->arena);
  bool single = from && from->next == end && !x->in_transaction;
  // An eviction from a capped collection does not belong to the session of the insert.
  bool has_session = x->has_session && (!single || from->retryable || !x->has_starts);
  if (has_session) {
    session_append_id(out, "lsid", x->lsid);
    BSON_APPEND_INT64(out, "txnNumber", x->txn_number);
  }
  if (single) {
    append_operation(from, out);
  } else if (from || (x->grouped && x->in_transaction)) {
    append_apply_ops(x, from, end, out);
  } else {
    append_nothing(x, out);
  }
  doc_append_ts(out, "ts", ts);
  BSON_APPEND_INT64(out, "t", x->term);
  BSON_APPEND_INT64(out, "v", VERSION);
  bson_iter_t wall;
  if (doc_get(x->entry, "wall", &wall) && BSON_ITER_HOLDS_DATE_TIME(&wall))
    BSON_APPEND_DATE_TIME(out, "wall", bson_iter_date_time(&wall));
  if (!has_session) return out;
  uint64_t previous = x->part.previous;
  BCON_APPEND(out, "prevOpTime", "{", "ts", BCON_TIMESTAMP((int32_t)(previous >> 32), (int32_t)previous), "t",
              BCON_INT64(previous ? x->term : -1), "}");
  if (from && !single && !x->in_transaction) BSON_APPEND_INT32(out, "multiOpType", 1);
  return out;
}

// Gives each operation of an entry without `starts` its own time, if the entry has reserved enough times. An ordered
// write keeps the one time under which earlier releases show it, because a reader may resume from that time.
static void spread_over_reserved_times(struct conversion *x) {
  uint64_t first, ts = entry_ts(x->entry) - x->n;
  if (!doc_timestamp(x->entry, "first", &first) || first > ts + 1 || x->of_ordered_write) return;
  for (struct operation_doc *d = x->first; d; d = d->next) d->ts = ++ts;
}

void oplog_each_document(struct arena *a, struct store *s, int64_t term, const bson_t *entry,
                         void (*fn)(void *ctx, const bson_t *doc), void *ctx) {
  struct conversion x = {.arena = a, .store = s, .entry = entry, .term = term, .times = entry_times_of(entry)};
  x.has_starts = x.times.left > 0;
  x.end = &x.first;
  x.grouped = entry_part_read(entry, &x.part);
  entry_part_each_record(entry, add_change, &x);
  changes_each_told(entry, add_change, &x);
  leave_notes_out(&x);
  if (!x.first || x.in_transaction) {
    fn(ctx, make_document(&x, x.first, NULL, entry_ts(entry)));
    return;
  }
  if (!x.has_starts) spread_over_reserved_times(&x);
  for (const struct operation_doc *from = x.first, *end = from; from; from = end) {
    while (end && end->ts == from->ts) end = end->next;
    fn(ctx, make_document(&x, from, end, from->ts));
  }
}
