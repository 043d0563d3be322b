// Parses and formats dates. The input has up to three lines: a date, a format and a time zone.
#include <string.h>

#include "common/bson/doc.h"
#include "common/query/dates.h"
#include "common/query/expression/expression.h"

// Evaluates {<name>: {<field>: "$<field>", format: "$format", timezone: "$zone"}}. The result is not examined.
static void evaluate(struct arena *a, const char *name, const char *field, bool with_format, const bson_t *doc) {
  bson_t *spec = arena_bson(a), arguments;
  BSON_APPEND_DOCUMENT_BEGIN(spec, name, &arguments);
  BSON_APPEND_UTF8(&arguments, field, arena_printf(a, "$%s", field));
  if (with_format) BSON_APPEND_UTF8(&arguments, "format", "$format");
  if (doc_has(doc, "zone")) BSON_APPEND_UTF8(&arguments, "timezone", "$zone");
  bson_append_document_end(spec, &arguments);
  struct error err;
  bson_value_t value = value_doc(spec), result;
  struct expression *e = expression_parse(a, &value, variables_new(a, NULL, 0, &err), &err);
  if (e) (void)expression_eval(e, a, doc, &result, &err);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  char *lines = arena_strndup(a, (const char *)data, size);
  if (!bson_utf8_validate(lines, strlen(lines), false)) return 0;
  const char *text = strsep(&lines, "\n"), *format = lines ? strsep(&lines, "\n") : "";
  int64_t ms = 0;
  if (!date_parse(text, &ms, NULL) && size >= sizeof ms) memcpy(&ms, data + size - sizeof ms, sizeof ms);
  bson_t *doc = arena_bson(a);
  BSON_APPEND_UTF8(doc, "dateString", text);
  BSON_APPEND_DATE_TIME(doc, "date", ms);
  BSON_APPEND_UTF8(doc, "format", format);
  if (lines) BSON_APPEND_UTF8(doc, "zone", lines);
  evaluate(a, "$dateFromString", "dateString", false, doc);
  evaluate(a, "$dateFromString", "dateString", true, doc);
  evaluate(a, "$dateToString", "date", true, doc);
  return 0;
}
