#include "deploy/cli/watch/report/comparison.h"

#include <errno.h>
#include <string.h>

#include "common/base/text_file.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/text.h"

bool comparison_read(const struct command_line *line, const bson_t **earlier, struct error *err) {
  struct arena *a = line->arena;
  const char *path = options_string(line->options, "compare", nullptr);
  size_t len;
  bson_t part;
  *earlier = nullptr;
  if (!path) return true;
  const char *shown = text_plain(a, path), *text = file_contents(a, path, &len);
  if (!text) return error_set(err, ERR_BadValue, "--compare: cannot read %s: %s.", shown, strerror(errno));
  bson_t *parsed = len ? bson_new_from_json((const uint8_t *)text, (ssize_t)len, nullptr) : nullptr;
  const bson_t *report = parsed ? doc_copy(a, parsed) : nullptr;
  bson_destroy(parsed);
  if (!report || !doc_doc(report, "incidents", &part) || !doc_doc(report, "outside", &part))
    return error_set(err, ERR_BadValue,
                     "--compare: %s is no JSON report of a game day. Write one with --report FILE.json.", shown);
  if (!doc_doc(report, "verdict", &part))
    return error_set(err, ERR_BadValue,
                     "--compare: %s is from an older version, which did not measure calls. Write a new report.", shown);
  *earlier = report;
  return true;
}

const bson_t *comparison_incident(struct arena *a, const bson_t *earlier, const char *words, size_t occurrence) {
  const bson_t *found = nullptr;
  for (const bson_t **x = array_docs(a, earlier, "incidents", nullptr); *x; x++) {
    if (strcmp(doc_str(*x, "command", ""), words) != 0) continue;
    found = *x;
    if (!occurrence--) break;
  }
  return found;
}

// The file may have been edited, so only known numbers are copied.
static void copy_numbers(const bson_t *from, const char *const *fields, bson_t *to) {
  for (; *fields; fields++)
    if (doc_i64(from, *fields, -1) >= 0) BSON_APPEND_INT64(to, *fields, doc_i64(from, *fields, 0));
}

void comparison_append(const bson_t *earlier, const char *app, bson_t *to) {
  bson_t figures, silences;
  if (!earlier || !array_find_doc(earlier, "applications", "app", app, &figures)) return;
  bson_t *before = DOC_BEGIN(to, "before");
  copy_numbers(&figures, (const char *const[]){"calls", "failed", "retried", "inDoubt", "longestMs", nullptr}, before);
  bson_t *silent = DOC_BEGIN(before, "silentMs");
  if (doc_doc(&figures, "silentMs", &silences))
    copy_numbers(&silences, (const char *const[]){"reads", "writes", "events", "commands", nullptr}, silent);
  bson_append_document_end(before, silent);
  bson_append_document_end(to, before);
}
