// Writes every kind of change with every field, and compares all members of the decoded changes.
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "common/store/change.h"
#include "common/store/change_reader.h"

static const uint8_t UUID[16] = "uuid", OTHER[16] = "other";
static const struct key LOW = {(const uint8_t *)"low", 3}, HIGH = {(const uint8_t *)"high", 4};

struct row {
  enum change_kind kind;
  const char *text; // the stored name, and each member that is not zero
};

struct table {
  struct row rows[64];
  size_t n, read;
};

// --- the text of a decoded change ---

static void show_number(struct buf *b, const char *name, int64_t n) {
  if (n) buf_printf(b, " %s=%lld", name, (long long)n);
}

static void show_bytes(struct buf *b, const char *name, const void *data, size_t max) {
  if (data && *(const char *)data) buf_printf(b, " %s=%.*s", name, (int)max, (const char *)data);
}

static void show_doc(struct buf *b, const char *name, struct change_doc field) {
  bson_t doc;
  if (!change_doc_view(field, &doc) || bson_empty(&doc)) return;
  char *json = bson_as_relaxed_extended_json(&doc, NULL);
  buf_printf(b, " %s=", name);
  for (const char *at = json; *at; at++)
    if (*at != ' ' && *at != '"') buf_printf(b, "%c", *at);
  bson_free(json);
}

#define NUMBER(member) show_number(b, #member, (int64_t)c->member)
#define TEXT(member) show_bytes(b, #member, c->member, 16)
#define BYTES(member) show_bytes(b, #member, c->member.data, c->member.len)
#define DOC(member) show_doc(b, #member, c->member)

static void show(struct buf *b, const struct change *c) {
  buf_printf(b, "%s", c->kind_name);
  TEXT(uuid);
  NUMBER(file);
  NUMBER(rid);
  show_number(b, "id", c->id.value.v_int32);
  show_doc(b, "doc", (struct change_doc){bson_get_data(&c->doc), c->doc.len});
  TEXT(session.lsid);
  NUMBER(session.txn_number);
  NUMBER(session.stmt_id);
  DOC(session.reply);
  BYTES(session.shard_key);
  NUMBER(of_move);
  NUMBER(replaces);
  NUMBER(relocates);
  NUMBER(time_series);
  NUMBER(view);
  NUMBER(periodic);
  NUMBER(position);
  TEXT(ns);
  TEXT(old_ns);
  BYTES(patch);
  DOC(outline);
  DOC(document_key);
  DOC(before);
  DOC(shard_key);
  DOC(options);
  DOC(indexes);
  DOC(index_spec);
  DOC(merged_files);
  DOC(orphans);
  TEXT(drop_target);
  BYTES(min);
  BYTES(max);
  NUMBER(after_rid);
  NUMBER(count);
  NUMBER(left_at);
  NUMBER(has_left_at);
  NUMBER(index_id);
  TEXT(event_name);
  DOC(event_fields);
}

static bool check_row(void *table, const struct change *c) {
  struct table *t = table;
  struct buf text = {0};
  assert_true(t->read < t->n);
  show(&text, c);
  assert_string_equal(buf_str(&text), t->rows[t->read].text);
  assert_int_equal(c->kind, t->rows[t->read++].kind);
  assert_int_equal(c->stored_uuid ? c->stored_uuid[0] : 0, c->uuid[0]);
  assert_int_equal(c->event != CHANGE_EVENT_NONE, c->event_name != NULL);
  buf_free(&text);
  return true;
}

// --- the rows ---

static const bson_t *json(struct arena *a, const char *text) {
  char *quoted = arena_strdup(a, text);
  for (char *at = quoted; *at; at++)
    if (*at == '\'') *at = '"';
  bson_t *parsed = bson_new_from_json((const uint8_t *)quoted, -1, NULL);
  assert_non_null(parsed);
  const bson_t *doc = arena_bson_copy(a, bson_get_data(parsed), parsed->len);
  bson_destroy(parsed);
  return doc;
}

#define ROW(write, kind, text) ((write), t->rows[t->n++] = (struct row){(kind), (text)})

static void write_documents(struct arena *a, struct change_list *l, struct table *t) {
  const bson_t *old = json(a, "{'_id':1,'k':2}"), *doc = json(a, "{'_id':1}"), *outline = json(a, "{'w':1}");
  const struct collection c = {.uuid = "uuid",
                               .ns = "d.c",
                               .shard_key = json(a, "{'k':1}"),
                               .options = json(a, "{'changeStreamPreAndPostImages':{'enabled':true}}")};
  const struct collection series = {.uuid = "other", .ns = "d.s", .kind = COLLECTION_TIME_SERIES, .shard_key = doc};
  const bson_value_t id = {.value_type = BSON_TYPE_INT32, .value.v_int32 = 7};
  const struct document_place at = {3, 4}, from = {5, 6};
  const struct patch patch = {(const uint8_t *)"twelve-bytes", 12};
  ROW(change_put(l, &c, 3, 4, doc), CHANGE_PUT, "p uuid=uuid file=3 rid=4 id=1 doc={_id:1} ns=d.c shard_key={k:1}");
  ROW(change_put(l, &c, 3, 5000000000, doc), CHANGE_PUT, "p uuid=uuid file=3 rid=5000000000 id=1 doc={_id:1}");
  ROW(change_replace(l, &c, 3, 4, doc), CHANGE_PUT, "p uuid=uuid file=3 rid=4 id=1 doc={_id:1} replaces=1");
  ROW(change_update(l, &c, at, old, doc, outline, &from), CHANGE_DELETE, "d uuid=uuid file=5 rid=6 id=1 relocates=1");
  ROW((void)0, CHANGE_PUT,
      "p uuid=uuid file=3 rid=4 id=1 doc={_id:1} replaces=1 outline={w:1} document_key={k:2,_id:1} before={_id:1,k:2}");
  ROW(change_patch(l, &c, at, doc, doc, outline, patch), CHANGE_PUT,
      "p uuid=uuid file=3 rid=4 id=1 doc={_id:1} replaces=1 patch=twelve-bytes outline={w:1} before={_id:1}");
  ROW(change_remove(l, &c, at, old), CHANGE_DELETE,
      "d uuid=uuid file=3 rid=4 id=1 document_key={k:2,_id:1} before={_id:1,k:2}");
  ROW(change_delete(l, &c, 3, 4, &id), CHANGE_DELETE, "d uuid=uuid file=3 rid=4 id=7");
  ROW(change_put(l, &series, 3, 4, doc), CHANGE_PUT, "p uuid=other file=3 rid=4 id=1 doc={_id:1} time_series=1 ns=d.s");
  ROW(change_copy(l, &c, 3, 4, doc), CHANGE_COPY, "copy uuid=uuid file=3 rid=4 id=1 doc={_id:1}");
  ROW(change_uncopy(l, &c, 3, 4, &id), CHANGE_UNCOPY, "uncopy uuid=uuid file=3 rid=4 id=7");
  ROW(change_session(l, OTHER, 8, -1, doc, &c, &LOW), CHANGE_SESSION,
      "session uuid=uuid session.lsid=other session.txn_number=8 session.stmt_id=-1 session.reply={_id:1} "
      "session.shard_key=low");
  ROW(change_session(l, OTHER, 0, 0, doc, NULL, NULL), CHANGE_SESSION,
      "session session.lsid=other session.reply={_id:1}");
  ROW(change_orphans(l, &c, json(a, "[9]")), CHANGE_NOOP, "noop uuid=uuid ns=d.c orphans={0:9}");
}

static void write_catalog(struct arena *a, struct change_list *l, struct table *t) {
  const bson_t *x = json(a, "{'x':1}"), *key = json(a, "{'k':1}");
  const uint32_t files[] = {1, 2};
  ROW(change_create(l, UUID, "d.c", x, 3, key, json(a, "[9]")), CHANGE_CREATE,
      "create uuid=uuid file=3 ns=d.c shard_key={k:1} options={x:1} indexes={0:9}");
  ROW(change_drop_view(l, UUID, "d.v"), CHANGE_DROP, "drop uuid=uuid view=1 old_ns=d.v");
  ROW(change_drop(l, UUID, "d.c"), CHANGE_DROP, "drop uuid=uuid old_ns=d.c");
  ROW(change_rename(l, UUID, "d.a", "d.b", OTHER), CHANGE_RENAME,
      "rename uuid=uuid ns=d.b old_ns=d.a drop_target=other");
  ROW(change_options(l, UUID, x), CHANGE_OPTIONS, "options uuid=uuid options={x:1}");
  ROW(change_shard_key(l, UUID, key), CHANGE_SHARD_KEY, "shardkey uuid=uuid shard_key={k:1}");
  ROW(change_index(l, UUID, 2, x), CHANGE_INDEX, "index uuid=uuid index_spec={x:1} index_id=2");
  ROW(change_index_build(l, UUID, 2, 3, 4, 5), CHANGE_BUILD, "build uuid=uuid file=3 after_rid=4 count=5 index_id=2");
  ROW(change_index_ready(l, UUID, 2), CHANGE_READY, "ready uuid=uuid index_id=2");
  ROW(change_respec(l, UUID, 2, x), CHANGE_RESPEC, "respec uuid=uuid index_spec={x:1} index_id=2");
  ROW(change_unindex(l, UUID, 2, "d.c", "x_1"), CHANGE_UNINDEX, "unindex uuid=uuid old_ns=d.c index_id=2");
  ROW(change_file(l, UUID, 3, LOW, HIGH), CHANGE_FILE, "file uuid=uuid file=3 min=low max=high");
  ROW(change_adopt(l, UUID, 3, LOW, HIGH), CHANGE_ADOPT, "adopt uuid=uuid file=3 min=low max=high");
  ROW(change_merge(l, UUID, 3, files, 2), CHANGE_MERGE, "merge uuid=uuid file=3 merged_files={0:1,1:2}");
  ROW(change_unfile(l, UUID, 3), CHANGE_UNFILE, "unfile uuid=uuid file=3");
  ROW(change_range_delete(l, UUID, 3, LOW, HIGH, 5), CHANGE_RANGE, "range uuid=uuid file=3 min=low max=high count=5");
  ROW(change_depart(l, UUID, 5000000000), CHANGE_DEPART, "depart uuid=uuid left_at=5000000000 has_left_at=1");
  ROW(change_periodic_noop(l), CHANGE_NOOP, "noop periodic=1");
  ROW(change_tell(l, "rename", UUID, "d.a", "d.b", OTHER), CHANGE_NOOP,
      "noop uuid=uuid ns=d.b old_ns=d.a drop_target=other event_name=rename");
  ROW(change_announce(l, "modify", NULL, "d.v", x), CHANGE_NOOP,
      "noop old_ns=d.v event_name=modify event_fields={x:1}");
  l->of_move = true;
  l->position = 6;
  ROW(change_noop(l), CHANGE_NOOP, "noop of_move=1 position=6");
}

static void write_damaged(struct arena *a, struct change_list *l, struct table *t) {
  ROW(change_again(l, json(a, "{'k':'sessions','f':3,'y':1,'newer':1}")), CHANGE_UNKNOWN, "sessions file=3");
  ROW(change_again(l, json(a, "{'k':'patch','p':1}")), CHANGE_UNKNOWN, "patch");
  ROW(change_again(l, json(a, "{'k':'p','u':1,'f':'3','d':1,'ns':1,'w':1,'m':false}")), CHANGE_PUT, "p");
  ROW(change_again(l, json(a, "{'k':1,'left':1,'min':1,'e':1,'from':1,'dropTarget':1,'l':1}")), CHANGE_UNKNOWN, "");
  ROW(change_again(l, json(a, "{}")), CHANGE_UNKNOWN, "");
}

// All rows share one entry, so a member that keeps the value of the previous change fails too.
static void test_every_kind_and_field(void **state) {
  struct arena *a = arena_new();
  struct table t = {0};
  struct change_list l;
  changes_init(&l);
  write_documents(a, &l, &t);
  write_catalog(a, &l, &t);
  write_damaged(a, &l, &t);
  changes_each(changes_finish(&l, 1, 1), check_row, &t);
  assert_int_equal(t.read, t.n);
  uint64_t kinds = 0;
  for (size_t i = 0; i < t.n; i++) kinds |= 1ULL << t.rows[i].kind;
  assert_int_equal(kinds, (2ULL << CHANGE_UNKNOWN) - 1);
  changes_cleanup(&l);
  arena_free(a);
}

static bool read_event(void *event, const struct change *c) {
  *(enum change_event *)event = c->event;
  return true;
}

static void test_every_event(void **state) {
  static const char *const names[CHANGE_EVENT_OTHER + 1] = {NULL,
                                                            "drop",
                                                            "rename",
                                                            "dropDatabase",
                                                            "createIndexes",
                                                            "dropIndexes",
                                                            "modify",
                                                            "convertToCapped",
                                                            "startIndexBuild",
                                                            "abortIndexBuild",
                                                            "migrateLastChunkFromShard",
                                                            "shardCollection"};
  for (enum change_event expected = CHANGE_EVENT_DROP; expected <= CHANGE_EVENT_OTHER; expected++) {
    enum change_event event = CHANGE_EVENT_NONE;
    struct change_list l;
    changes_init(&l);
    change_tell(&l, names[expected], UUID, "d.c", NULL, NULL);
    changes_each(changes_finish(&l, 1, 1), read_event, &event);
    assert_int_equal(event, expected);
    changes_cleanup(&l);
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(test_every_kind_and_field), cmocka_unit_test(test_every_event)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
