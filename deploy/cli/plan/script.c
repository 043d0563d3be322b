// A name appears only in a string literal, or in a line comment after text_plain() has escaped its line terminators.
#include "deploy/cli/plan/script.h"

#include <ctype.h>
#include <string.h>

#include "common/bson/doc.h"
#include "deploy/cli/plan/sharding_commands.h"
#include "deploy/cli/plan/warnings.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/text.h"

// --- JavaScript literals ---

static void add_document(struct buf *out, const bson_t *doc);

static bool is_identifier(const char *name) {
  size_t len = 0;
  while (isalnum((unsigned char)name[len]) || name[len] == '_') len++;
  return len && !name[len] && !isdigit((unsigned char)*name);
}

// An object moves its integer names to the front, and JavaScript or the driver gives some other names a meaning.
static bool needs_map(const bson_t *doc) {
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (!name[strspn(name, "0123456789")] || !strcmp(name, "__proto__") || !strcmp(name, "_bsontype")) return true;
  }
  return false;
}

// The commands contain only documents, arrays, strings, booleans and integers.
static void add_value(struct buf *out, const bson_iter_t *it) {
  const bson_t *inner = ITER_DOC(it);
  if (BSON_ITER_HOLDS_DOCUMENT(it)) {
    add_document(out, inner);
  } else if (BSON_ITER_HOLDS_ARRAY(it)) {
    buf_printf(out, "[");
    bson_iter_t element = doc_iter(inner);
    for (const char *comma = ""; bson_iter_next(&element); comma = ", ") {
      buf_printf(out, "%s", comma);
      add_value(out, &element);
    }
    buf_printf(out, "]");
  } else if (BSON_ITER_HOLDS_UTF8(it)) {
    text_add_quoted(out, bson_iter_utf8(it, NULL));
  } else if (BSON_ITER_HOLDS_BOOL(it)) {
    buf_printf(out, "%s", bson_iter_bool(it) ? "true" : "false");
  } else {
    buf_printf(out, "%lld", (long long)iter_i64(it));
  }
}

static void add_document(struct buf *out, const bson_t *doc) {
  bool is_map = needs_map(doc);
  buf_printf(out, is_map ? "new Map([" : "{");
  bson_iter_t it = doc_iter(doc);
  for (const char *comma = ""; bson_iter_next(&it); comma = ", ") {
    buf_printf(out, "%s%s", comma, is_map ? "[" : "");
    if (!is_map && is_identifier(bson_iter_key(&it)))
      buf_printf(out, "%s", bson_iter_key(&it));
    else
      text_add_quoted(out, bson_iter_key(&it));
    buf_printf(out, is_map ? ", " : ": ");
    add_value(out, &it);
    if (is_map) buf_printf(out, "]");
  }
  buf_printf(out, is_map ? "])" : "}");
}

// --- statements ---

static void add_comment(struct arena *a, struct buf *out, const char *text) {
  buf_printf(out, "// %s\n", text_plain(a, text));
}

static void add_index_command(struct buf *out, const char *indent, const struct sharding_commands *s) {
  buf_printf(out, "%sdb.getSiblingDB(", indent);
  text_add_quoted(out, s->db);
  buf_printf(out, ").runCommand(");
  add_document(out, s->index);
  buf_printf(out, ");\n");
}

static void add_shard_command(struct buf *out, const char *indent, const struct sharding_commands *s) {
  buf_printf(out, "%sdb.adminCommand(", indent);
  add_document(out, s->shard);
  buf_printf(out, ");\n");
}

static void add_commands(struct buf *out, const struct sharding_commands *s) {
  if (!s->index_is_fallback) {
    if (s->index) add_index_command(out, "", s);
    add_shard_command(out, "", s);
    return;
  }
  buf_printf(out, "try {\n");
  add_shard_command(out, "  ", s);
  buf_printf(out, "} catch (error) {\n");
  buf_printf(out, "  if (!/" NO_INDEX_MESSAGE "|" NO_VALID_INDEX_MESSAGE "/.test(error.message)) throw error;\n");
  add_index_command(out, "  ", s);
  add_shard_command(out, "  ", s);
  buf_printf(out, "}\n");
}

static void add_warnings(struct arena *a, const struct plan *p, struct buf *out, const struct collection_plan *c,
                         const struct candidate *key) {
  struct warnings w = warnings_of_key(a, p, c, key);
  if (key != c->recommended) add_comment(a, out, "This key was requested. The plan does not recommend it.");
  for (size_t i = 0; i < w.n; i++) add_comment(a, out, arena_printf(a, "Warning: %s", w.all[i].text));
  for (int kind = 0; kind < PROBLEM_KINDS; kind++) {
    if (key->problems[kind]) add_comment(a, out, arena_printf(a, "Warning: %s", key->problems[kind]));
  }
  if (c->has_data && !c->has_indexes)
    add_comment(a, out, "The input has no metadata. Check the names of the database and the collection.");
  if (!c->current_key) return;
  add_comment(a, out, arena_printf(a, "The current key is %s.", pattern_text(a, c->current_key)));
  add_comment(a, out, "Resharding needs space for a copy of the collection, and it briefly blocks writes at its end.");
}

// Returns whether the collection has commands.
static bool add_collection(const struct plan *p, struct buf *out, const struct collection_plan *c) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *why_not;
  const struct candidate *key = key_to_apply(p, c, &why_not);
  if (!key && c->verdict == VERDICT_LEAVE_UNSHARDED && !c->has_requested_key) return false;
  buf_printf(out, "\n");
  if (!key || is_current_key(c, key)) {
    const char *why = key ? "It already has the key." : why_not;
    add_comment(a, out, arena_printf(a, "Collection %s is not changed. %s", c->ns, why));
    if (lacks_fair_sample(c)) add_comment(a, out, verdict_text(a, c));
    if (c->warning) add_comment(a, out, arena_printf(a, "Warning: %s", c->warning));
    return false;
  }
  struct sharding_commands s =
      c->current_key ? commands_to_reshard(a, c, key, c->documents) : commands_to_shard(a, c, key->key);
  add_comment(a, out, arena_printf(a, "Collection %s", c->ns));
  add_warnings(a, p, out, c, key);
  add_comment(a, out, s.index_reason);
  add_commands(out, &s);
  buf_printf(out, "print(");
  text_add_quoted(out, text_plain(a, arena_printf(a, "%s is sharded by %s.", c->ns, key->text)));
  buf_printf(out, ");\n");
  return true;
}

size_t plan_format_script(const struct plan *p, struct buf *out) {
  size_t changed = 0;
  buf_printf(out,
             "// Written by shardlet plan. Review this script, and run it with mongosh on a router (mongos).\n"
             "// It stops at the first error. You can then run it again, because completed steps have no effect.\n");
  for (size_t i = 0; i < p->n_collections; i++) changed += add_collection(p, out, &p->collections[i]);
  if (!changed) buf_printf(out, "\nprint(\"The plan changes no collection.\");\n");
  return changed;
}
