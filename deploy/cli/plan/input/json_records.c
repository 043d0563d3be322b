#include "deploy/cli/plan/input/json_records.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/text_file.h"
#include "common/bson/doc.h"
#include "deploy/cli/plan/input/json_dialect.h"
#include "deploy/cli/plan/input/log_line.h"

enum { KEPT_LINE_BYTES = 256, MAX_ORDINARY_LINE_BYTES = 64 << 10 };
enum record { RECORD_COMPLETE, RECORD_INCOMPLETE, RECORD_TOO_LONG, RECORD_TOO_DEEP, RECORD_TOO_MANY_VALUES };

struct scanner {
  struct input *stream;
  const uint8_t *start, *at, *end; // the bytes that the stream has made available
  int64_t line;
  bool is_log;
  struct buf text;
};

static int refill(struct scanner *s) {
  input_skip(s->stream, (size_t)(s->at - s->start));
  size_t n = input_peek(s->stream, 1, &s->start);
  s->at = s->start;
  s->end = s->start + n;
  return n ? *s->at : EOF;
}

static inline int peek(struct scanner *s) {
  return s->at < s->end ? *s->at : refill(s);
}

static bool is_line_end(int c) {
  return c == '\n' || c == '\r';
}

bool json_is_log_line(const char *text) {
  static const char start[] = "{\"t\":{\"$date\"";
  return !strncmp(text, start, sizeof start - 1);
}

// Consumes a line end inside a document, and returns whether the next line can continue the document. A line of a log
// may have been cut, and the lines after it must not be lost.
static bool continues_on_next_line(struct scanner *s) {
  if (s->is_log && json_is_log_line(buf_str(&s->text))) return false;
  while (is_line_end(peek(s))) s->line += *s->at++ == '\n';
  buf_add_byte(&s->text, ' ');
  int c = peek(s);
  return !s->is_log || (c > 0 && strchr(" \t\"}],", c));
}

// Appends the rest of a document to s->text, whose opening brace has been consumed.
static enum record collect(struct scanner *s) {
  bool in_string = false, escaped = false, too_long = false, too_deep = false;
  size_t values = 0;
  for (size_t depth = 1; depth;) {
    int c = peek(s);
    too_long |= s->text.len >= JSON_MAX_BYTES;
    if (too_long && !s->is_log) return RECORD_TOO_LONG;
    if (too_long) s->text.len = KEPT_LINE_BYTES;
    if (c == EOF || (is_line_end(c) && (in_string || !continues_on_next_line(s)))) return RECORD_INCOMPLETE;
    if (is_line_end(c)) continue;
    buf_add_byte(&s->text, *s->at++);
    if (in_string) {
      in_string = escaped || c != '"';
      escaped = !escaped && c == '\\';
    } else if (c == '"') {
      in_string = true;
    } else if (c == '{' || c == '[') {
      too_deep |= ++depth >= JSON_MAX_DEPTH;
      values++;
    } else if (c == ',') {
      values++;
    } else if (c == '}' || c == ']') {
      depth--;
    }
  }
  if (too_long) return RECORD_TOO_LONG;
  return too_deep ? RECORD_TOO_DEEP : values > JSON_MAX_VALUES ? RECORD_TOO_MANY_VALUES : RECORD_COMPLETE;
}

static void begin_record(struct scanner *s) {
  buf_clear(&s->text);
  buf_add_byte(&s->text, *s->at++);
}

// --- exports ---

static const char *read_exported(struct scanner *s, void (*fn)(void *ctx, const bson_t *doc), void *ctx) {
  static const char *const reasons[] = {[RECORD_INCOMPLETE] = "is incomplete",
                                        [RECORD_TOO_LONG] = "has more than 32 MB of text",
                                        [RECORD_TOO_DEEP] = "is nested 100 or more levels deep",
                                        [RECORD_TOO_MANY_VALUES] = "has more than 3 million values"};
  begin_record(s);
  enum record result = collect(s);
  if (result != RECORD_COMPLETE) return reasons[result];
  bson_t *doc = json_to_document(buf_str(&s->text), s->text.len);
  if (!doc && !bson_utf8_validate(buf_str(&s->text), s->text.len, true)) return TEXT_INVALID_REASON;
  const char *invalid_date = doc ? NULL : json_invalid_date(buf_str(&s->text));
  if (!doc) return invalid_date ? invalid_date : "is not valid Extended JSON";
  fn(ctx, doc);
  bson_destroy(doc);
  return NULL;
}

bool json_read_export(struct input *stream, void (*fn)(void *ctx, const bson_t *doc), void *ctx, struct error *err) {
  struct scanner s = {.stream = stream, .line = 1};
  char why[256] = "";
  bool in_array = false;
  int64_t offset = 0;
  for (int c; !*why && (c = peek(&s)) != EOF;) {
    int64_t line = s.line;
    offset = input_offset(stream) + (s.at - s.start);
    if (c == '{') {
      const char *reason = read_exported(&s, fn, ctx);
      if (reason)
        (void)snprintf(why, sizeof why, "the document in line %lld %.*s", (long long)line,
                       (int)(strlen(reason) - (reason[strlen(reason) - 1] == '.')), reason);
      continue;
    }
    if (c == (in_array ? ']' : '['))
      in_array = !in_array;
    else if (!isspace(c) && c != ',')
      (void)snprintf(why, sizeof why, "line %lld is not a JSON document", (long long)line);
    s.line += *s.at++ == '\n';
  }
  buf_free(&s.text);
  if (*why) return input_damaged(stream, offset, why, err);
  return in_array ? input_damaged(stream, input_offset(stream), "the array is not closed", err) : input_ok(stream, err);
}

// --- logs ---

// Before 4.4, a line has the time, the severity and the component (since 3.0), and then the thread in brackets.
static bool is_old_log_line(const char *line) {
  return !fnmatch("*[0-9]T[0-9][0-9]:[0-9][0-9]:[0-9][0-9].[0-9][0-9][0-9][-+Z]* [FEWID][ 1-5]*[-A-Z]* \\[*\\] *", line,
                  0) ||
         !fnmatch("*:[0-9][0-9]* \\[conn[0-9]*\\] *", line, 0) || strstr(line, " [initandlisten] ");
}

// Returns the offset of the last log entry that starts inside the text, or 0. If a server ends in the middle of a line,
// its next entry continues that line. A filter can also start with a date named t, so the severity must follow.
static size_t entry_after_cut(const char *text, size_t len) {
  static const char time[] = "{\"t\":{\"$date\":\"", severity[] = "\"},\"s\":\"";
  for (const char *at = text + len; (at = memrchr(text, '{', (size_t)(at - text)));) {
    if (strncmp(at, time, sizeof time - 1) != 0) continue;
    const char *time_end = strchrnul(at + sizeof time - 1, '"');
    if (!strncmp(time_end, severity, sizeof severity - 1)) return (size_t)(at - text);
  }
  return 0;
}

struct line {
  char text[KEPT_LINE_BYTES]; // the start of the text that belongs to no document
  size_t len;
  bool has_text, has_document;
};

static void end_line(struct line *l, struct json_skipped *skipped) {
  l->text[l->len] = 0;
  if (l->has_text && is_old_log_line(l->text))
    skipped->old_log_lines++;
  else
    skipped->other_lines += l->has_text && !l->has_document;
  l->len = 0;
  l->has_text = l->has_document = false;
}

// Consumes the rest of the line if it is an ordinary entry. A line that is not in the buffer completely is left to
// collect(), which happens once for each block of the input.
static bool take_ordinary_line(struct scanner *s, const struct log_reader *reader) {
  const uint8_t *newline = memchr(s->at, '\n', BSON_MIN((size_t)(s->end - s->at), MAX_ORDINARY_LINE_BYTES));
  if (!newline || !log_line_convert((const char *)s->at, (size_t)(newline - s->at), &s->text)) return false;
  const bson_t *entry = DOC_VIEW(s->text.data, s->text.len);
  reader->entry(reader->ctx, entry);
  s->at = newline;
  return true;
}

void json_scan_log(struct input *stream, const struct log_reader *reader, struct json_skipped *skipped) {
  struct scanner s = {.stream = stream, .is_log = true};
  struct line line = {0};
  for (int c; (c = peek(&s)) != EOF;) {
    if (c != '{') {
      s.at++;
      if (is_line_end(c))
        end_line(&line, skipped);
      else if (c && line.len < sizeof line.text - 1)
        line.text[line.len++] = (char)c;
      line.has_text |= !isspace(c) && !strchr("[],", c);
      continue;
    }
    if (!line.has_document && take_ordinary_line(&s, reader)) {
      line.has_document = true;
      continue;
    }
    begin_record(&s);
    while (isspace(peek(&s))) s.at++;
    if (peek(&s) != '"') {
      line.has_text = true;
      continue;
    }
    enum record result = collect(&s);
    line.has_document = true;
    skipped->incomplete += result == RECORD_INCOMPLETE;
    skipped->beyond_limits += result != RECORD_COMPLETE && result != RECORD_INCOMPLETE;
    if (result == RECORD_COMPLETE) reader->text(reader->ctx, buf_str(&s.text), s.text.len);
    size_t next = result == RECORD_INCOMPLETE ? entry_after_cut(buf_str(&s.text), s.text.len) : 0;
    if (next) reader->text(reader->ctx, buf_str(&s.text) + next, s.text.len - next);
  }
  end_line(&line, skipped);
  buf_free(&s.text);
}
