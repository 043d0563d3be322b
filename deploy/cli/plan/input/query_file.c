#include "deploy/cli/plan/input/query_file.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/text_file.h"
#include "common/bson/doc.h"
#include "deploy/cli/plan/input/archive.h"
#include "deploy/cli/plan/input/json_dialect.h"
#include "deploy/cli/plan/input/unsupported.h"

enum { MAX_FOREIGN_DOCUMENTS = 1000 }; // at the start of a BSON file, which may be a large collection

// Docker's log files and `journalctl -o json` store each line as a string inside their own document.
static const char *wrapped_line(const bson_t *doc) {
  const char *text = doc_str(doc, "log", doc_str(doc, "MESSAGE", doc_str(doc, "message", "")));
  return json_is_log_line(text) ? text : NULL;
}

static void take_entry(void *file, const bson_t *entry) {
  entries_add(&((struct query_file *)file)->entries, entry);
}

static void take_text(void *ctx, const char *text, size_t len);

// Returns false if the document is no reply of getLog, which has an array of lines.
static bool take_log_reply(struct query_file *f, const bson_t *doc) {
  bson_t lines;
  if (!doc_doc(doc, "log", &lines) || !json_is_log_line(doc_str(&lines, "0", ""))) return false;
  for (bson_iter_t it = doc_iter(&lines); bson_iter_next(&it);) {
    const char *line = BSON_ITER_HOLDS_UTF8(&it) ? bson_iter_utf8(&it, NULL) : "";
    take_text(f, line, strlen(line));
  }
  return true;
}

static void take_text(void *ctx, const char *text, size_t len) {
  struct query_file *f = ctx;
  // Most lines of a log are about something else, and parsing them would take most of the time.
  const char *id = json_is_log_line(text) ? strstr(text, "\"id\":") : NULL;
  if (id && !entries_reads_id(strtoll(id + strlen("\"id\":"), NULL, 10)) && !strstr(text, "Slow query")) {
    entries_skip(&f->entries, SKIP_NO_QUERY);
    return;
  }
  bson_t *doc = json_to_document(text, len);
  if (!doc && !f->invalid_date) f->invalid_date = json_invalid_date(text);
  const char *inner = doc ? wrapped_line(doc) : NULL;
  if (inner)
    take_text(f, inner, strlen(inner));
  else if (!doc && !bson_utf8_validate(text, len, true))
    f->lines.not_utf8++;
  else if (!doc)
    f->lines.incomplete++;
  else if (!take_log_reply(f, doc))
    entries_add(&f->entries, doc);
  bson_destroy(doc);
}

static bool has_entries(const struct query_file *f) {
  return f->entries.total > f->entries.skipped[SKIP_FOREIGN];
}

[[nodiscard]] static bool read_documents(struct query_file *f, struct input *s, struct error *err) {
  const uint8_t *data;
  for (size_t len; input_peek(s, 1, &data);) {
    if (f->entries.total == MAX_FOREIGN_DOCUMENTS && !has_entries(f)) break;
    if (!input_read_document(s, &data, &len, err)) return !has_entries(f);
    const bson_t *doc = DOC_VIEW(data, len);
    entries_add(&f->entries, doc);
  }
  return input_ok(s, err);
}

static const char *why_no_entries(const struct query_file *f, const char *guess) {
  if (f->is_empty) return "is empty.";
  if (f->lines.old_log_lines)
    return "is a plain-text log of MongoDB 4.2 or earlier. Only the JSON logs of MongoDB 4.4 and later can be read. "
           "Export system.profile instead.";
  if (f->lines.beyond_limits)
    return "has no usable entry. An entry must have at most 32 MB of text and 3 million values, and fewer than 100 "
           "levels of nesting.";
  if (f->lines.not_utf8) return TEXT_INVALID_REASON ".";
  if (f->invalid_date) return f->invalid_date;
  if (guess) return guess;
  return "has no entries of a JSON log, system.profile, $listSampledQueries, $queryStats or a report of 'shardlet "
         "test'. In mongosh, print entries with EJSON.stringify().";
}

[[nodiscard]] static bool read_text(struct query_file *f, struct input *s, struct error *err) {
  static const struct json_skipped nothing;
  json_scan_log(s, &(struct log_reader){take_entry, take_text, f}, &f->lines);
  f->is_cut = input_is_cut(s);
  f->is_empty = !f->is_cut && !f->entries.total && !memcmp(&f->lines, &nothing, sizeof nothing);
  return f->is_cut || input_ok(s, err);
}

bool query_file_read(struct query_file *f, struct input *s, struct error *err) {
  const char *guess = "is a mongodump archive. Pass it with --dump.";
  if (input_has_document(s)) {
    guess = "has BSON documents that describe no queries. Pass a collection with --dump.";
    if (!read_documents(f, s, err)) return false;
  } else if (!archive_has_signature(s)) {
    input_decode_text(s);
    guess = unsupported_queries(s);
    if (!read_text(f, s, err)) return false;
    if (f->is_cut) guess = "is incomplete, because its compressed data ends before the first entry.";
  }
  entries_finish(&f->entries);
  if (!has_entries(f)) f->unusable = why_no_entries(f, guess);
  return true;
}
