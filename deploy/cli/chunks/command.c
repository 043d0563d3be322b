#include "deploy/cli/chunks/command.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc_array.h"
#include "common/service/requests/command.h"
#include "deploy/cli/chunks/report.h"
#include "deploy/cli/chunks/shell_document.h"
#include "deploy/cli/direct.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/option_rows.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/connections.h"
#include "deploy/cli/watch/output.h"

static const struct option chunks_options[] = {
    STRING("find", "DOCUMENT",
           "Show the chunk and the file for this shard key, such as '{customerId: 7}', or all chunks for a prefix of "
           "the key."),
    FLAG("all", "List every chunk and file. By default, a collection with more than 40 rows is summarized."),
    {0},
};

const struct option_group chunks_group = {NULL, chunks_options, false};

[[nodiscard]] static bool make_request(const struct command_line *line, bson_t *request, struct error *err) {
  const char *ns = line->n_words ? line->words[0] : NULL, *find = options_string(line->options, "find", NULL);
  if (!ns) {
    BSON_APPEND_INT32(request, "_shardletChunks", 1);
    return !find || error_set(err, ERR_BadValue, "--find needs a collection, as in 'shardlet chunks shop.orders'.");
  }
  if (!bson_utf8_validate(ns, strlen(ns), false) || !strchr(ns, '.') || !namespace_valid(ns, err))
    return error_set(err, ERR_BadValue, "Name the collection with its database, as in 'shardlet chunks shop.orders'.");
  BSON_APPEND_UTF8(request, "_shardletChunks", ns);
  if (!find) return true;
  const bson_t *doc = shell_document_parse(line->arena, find);
  if (!doc) return error_set(err, ERR_BadValue, "--find needs a document, such as '{customerId: 7}'.");
  return BSON_APPEND_DOCUMENT(request, "find", doc);
}

static void explain(struct arena *a, const struct uri *uri, struct error *err) {
  if (explain_login_error(uri, uri->hosts[0], err) || err->code != ERR_CommandNotFound) return;
  struct error ignored;
  bson_t *hello = doc_of_int32(a, "hello", 1);
  const bson_t *reply = direct_command(a, uri, true, hello, &ignored);
  if (reply && strcmp(doc_str(reply, "msg", ""), "isdbgrid") != 0)
    (void)error_set(err, err->code, "Only a sharded cluster has chunks, and this address does not belong to a router.");
}

// Joins the parts of a collection that two replies have divided.
static const bson_t *join_parts(struct arena *a, const bson_t *first, const bson_t *second) {
  bson_t *joined = arena_bson(a), chunk;
  bson_copy_to_excluding_noinit(first, joined, "chunks", NULL);
  struct bson_array chunks = BSON_ARRAY_BEGIN(joined, "chunks");
  for (struct array_reader r = array_at(first, "chunks"); array_next_doc(&r, &chunk);) bson_array_add(&chunks, &chunk);
  for (struct array_reader r = array_at(second, "chunks"); array_next_doc(&r, &chunk);) bson_array_add(&chunks, &chunk);
  bson_array_end(joined, &chunks);
  return joined;
}

[[nodiscard]] static bool fetch(struct arena *a, const struct uri *uri, const bson_t *request,
                                struct bson_array *collections, struct error *err) {
  const bson_t *last = NULL;
  for (const bson_t *command = request; command;) {
    const bson_t *reply = direct_command(a, uri, true, command, err);
    if (!reply) {
      explain(a, uri, err);
      return false;
    }
    for (const bson_t **part = array_docs(a, reply, "collections", NULL); *part; part++) {
      bool continues = last && !strcmp(doc_str(last, "ns", ""), doc_str(*part, "ns", ""));
      if (last && !continues) bson_array_add(collections, last);
      last = continues ? join_parts(a, last, *part) : *part;
    }
    bson_t next, *again = arena_bson(a);
    command = doc_doc(reply, "next", &next) && bson_concat(again, request) && BSON_APPEND_DOCUMENT(again, "next", &next)
                  ? again
                  : NULL;
  }
  if (last) bson_array_add(collections, last);
  return true;
}

static void print_collections(const struct command_line *line, const bson_t *result) {
  char directory[PATH_MAX];
  // Without a launcher, the paths can belong to other machines or containers.
  struct report_style style = {.all = options_has(line->options, "all"),
                               .one_chunk = options_has(line->options, "find"),
                               .base = locate_bypasses_launcher(line) ? NULL : getcwd(directory, sizeof directory)};
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  for (const bson_t **collection = array_docs(line->arena, result, "collections", NULL); *collection; collection++) {
    if (out.len) buf_add_byte(&out, '\n');
    chunk_report_add(&out, *collection, style);
  }
  (void)fputs(out.len ? buf_str(&out) : "No collection is sharded. Use sh.shardCollection() in mongosh.\n", stdout);
}

int command_chunks(const char *name, struct command_line *line) {
  struct arena *a = line->arena;
  struct bson_array collections = {.bson = arena_bson(a)};
  bson_t *request = arena_bson(a), *result = arena_bson(a);
  struct error err;
  struct uri uri;
  if (!make_request(line, request, &err) || !locate_routers(line, &uri, &err) ||
      !fetch(a, &uri, request, &collections, &err))
    return print_error(&err);
  BCON_APPEND(result, "ok", BCON_BOOL(true), "collections", BCON_ARRAY(collections.bson));
  if (options_has(line->options, "json"))
    output_json(result);
  else
    print_collections(line, result);
  return 0;
}
