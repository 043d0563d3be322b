#include "common/tools/live_view/json.h"

void json_text(struct buf *to, const char *text) {
  if (!text) {
    buf_printf(to, "null");
    return;
  }
  buf_add_byte(to, '"');
  for (const char *p = text; *p; p++) {
    unsigned char c = (unsigned char)*p;
    if (c == '"' || c == '\\')
      buf_printf(to, "\\%c", c);
    else if (c < ' ')
      buf_printf(to, "\\u%04x", c);
    else
      buf_add_byte(to, c);
  }
  buf_add_byte(to, '"');
}

void json_doc(struct buf *to, const bson_t *doc) {
  char *text = bson_as_relaxed_extended_json(doc, NULL);
  buf_printf(to, "%s", text ? text : "{}");
  bson_free(text);
}

void json_fields(struct buf *to, const bson_t *fields) {
  size_t len;
  char *json = bson_empty(fields) ? NULL : bson_as_relaxed_extended_json(fields, &len);
  if (json) buf_printf(to, ",%.*s", (int)len - 2, json + 1); // without the braces
  bson_free(json);
}
